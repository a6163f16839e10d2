//! Vocabulary for a tool's side effect: a charge, an e-mail, or whatever the task defines.
//!
//! An [`Effect`] also says which arguments identify it, such as customer and amount. A *look-alike lookup* searches the
//! ledger for an effect with the same values in those arguments.
//!
//! These fields and methods of an `Effect` supply the parts of sentences about it:
//!
//! | Field or method | For a charge | For an e-mail |
//! |---|---|---|
//! | `done` | (the customer is) `charged` | `sent` |
//! | `made` | (the charge is) `made` | `sent` |
//! | `action_phrase` | `charges acme $49.00` | `sends an e-mail (Invoice 7)` |
//! | `asked` | `charge acme $49.00` | `an e-mail (Invoice 7)` |
//! | `args_suffix` | `: acme, $49.00` | `: Invoice 7` |
//! | `whole`, of one argument | `$49.00` | `Invoice 7` |
//!
//! A *payment* is a call with the argument `amountCents`, which selects the defaults. A *charge* is an effect whose
//! noun is "charge", which selects the grammar. A task with the noun "refund" can be a payment, but is not a charge.

mod grammar;

pub mod argument;

use std::fmt::Write as _;
use std::sync::LazyLock;

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

use super::args::{Args, money};
use super::currency::Currency;
use super::number::thousands;
use super::text::{Text, capital, fit};
use super::wording::is_free_text;
use grammar::{article, infinitive, replace_phrases};

/// The maximum display width of an argument, in columns.
const SHOWN_COLUMNS: usize = 60;
/// How many arguments are shown by default.
const SHOWN_MAX: usize = 3;
/// The arguments of a payment that are shown and compared by default.
const PAYMENT_ARGUMENTS: [&str; 2] = ["customer", "amountCents"];

/// A tool's side effect: its name, the arguments to show, and the arguments that identify it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Effect {
    /// The name of a ledger entry, such as `charge` or `e-mail`.
    #[serde(deserialize_with = "word")]
    #[cfg_attr(feature = "schema", schemars(length(min = 1, max = 24)))]
    pub noun: Text,
    /// The plural, such as `charges` or `e-mails`.
    #[serde(deserialize_with = "word")]
    #[cfg_attr(feature = "schema", schemars(length(min = 1, max = 24)))]
    pub plural: Text,
    /// The verb in the present tense, such as `charges` or `sends`.
    #[serde(deserialize_with = "word")]
    #[cfg_attr(feature = "schema", schemars(length(min = 1, max = 24)))]
    pub verb: Text,
    /// The past participle, such as `charged` or `sent`.
    #[serde(deserialize_with = "word")]
    #[cfg_attr(feature = "schema", schemars(length(min = 1, max = 24)))]
    pub done: Text,
    /// The arguments that a look-alike lookup compares. By default customer and amountCents if present, otherwise all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub alike: Vec<Text>,
    /// The arguments to show. By default customer and amountCents if present, otherwise the first three.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub shows: Vec<Text>,
}

/// The default vocabulary for payments.
static CHARGE: LazyLock<Effect> = LazyLock::new(|| Effect::from_words(["charge", "charges", "charges", "charged"]));
/// The default vocabulary for other tools.
static EFFECT: LazyLock<Effect> = LazyLock::new(|| Effect::from_words(["effect", "effects", "makes", "made"]));

impl Effect {
    /// The maximum length of each word, in characters.
    pub const WORD_MAX: usize = 24;

    fn from_words(words: [&str; 4]) -> Self {
        let [noun, plural, verb, done] = words.map(Text::new);
        Self { noun, plural, verb, done, alike: Vec::new(), shows: Vec::new() }
    }

    /// The default vocabulary: "charge" if the arguments have an amount, otherwise "effect".
    pub fn default_for(args: &Args) -> &'static Self {
        if is_payment(args) { &CHARGE } else { &EFFECT }
    }

    /// A count with its noun: `no charge`, `1 charge`, `2 charges`.
    pub fn counted(&self, n: impl TryInto<u64>) -> String {
        match n.try_into().unwrap_or(u64::MAX) {
            0 => format!("no {}", self.noun),
            1 => format!("1 {}", self.noun),
            n => format!("{} {}", thousands(n), self.plural),
        }
    }

    /// Counts per task: `1 / 0 charges`. The same as [`Effect::counted`] for a single task.
    pub fn counted_each(&self, each: &[u32]) -> String {
        match each {
            [one] => self.counted(*one),
            several => {
                format!("{} {}", several.iter().map(u32::to_string).collect::<Vec<_>>().join(" / "), self.plural)
            }
        }
    }

    /// The noun with its article: `a charge`, `an e-mail`.
    pub fn noun_with_article(&self) -> String {
        format!("{} {}", article(&self.noun), self.noun)
    }

    /// The verb's base form: `charge`, `send`.
    pub fn infinitive(&self) -> String {
        infinitive(&self.verb)
    }

    /// The id shown for the ledger's `number`-th entry, from 1: `ch_1` for a charge, `em_1` for an e-mail.
    pub fn id(&self, number: u32) -> String {
        let mut id = self.id_prefix();
        write!(id, "_{number}").expect("writing to a String cannot fail");
        id
    }

    /// The start of the noun's last word: `em` for an e-mail, `cha` for a chat.
    /// Falls back to "id" if that start is not all ASCII letters.
    fn id_prefix(&self) -> String {
        let word = self.noun.split_whitespace().next_back().unwrap_or_default();
        let letters = word.chars().filter(|c| c.is_alphanumeric()).map(|c| c.to_ascii_lowercase());
        // `ch_1` would make a chat or a change look like a charge, so such a noun gets a third letter.
        let is_confusable = !word.eq_ignore_ascii_case("charge") && letters.clone().take(2).eq(['c', 'h']);

        // The spare capacity lets `id` append the number without reallocating. One frame can show hundreds of IDs.
        let mut prefix = String::with_capacity(16);
        prefix.extend(letters.take(if is_confusable { 3 } else { 2 }));
        let is_usable = !prefix.is_empty() && prefix.bytes().all(|byte| byte.is_ascii_alphabetic());
        if is_usable { prefix } else { "id".to_owned() }
    }

    /// The participle that goes with the noun, as in "an e-mail is sent". It differs from [`Effect::done`] if that would
    /// repeat the noun: a customer is `charged` or `refunded`, but a charge is `made`, and a refund is `created`.
    pub fn made(&self) -> &str {
        if self.is_charge() {
            "made"
        } else if self.verb_repeats_noun() {
            "created"
        } else {
            &self.done
        }
    }

    /// The verb that takes the noun as its object: a service `sends` an e-mail, but `creates` a refund.
    pub(crate) fn verb_before_noun(&self) -> &str {
        if self.verb_repeats_noun() { "creates" } else { &self.verb }
    }

    /// The base form of [`Self::verb_before_noun`].
    pub(crate) fn infinitive_before_noun(&self) -> String {
        infinitive(self.verb_before_noun())
    }

    /// Whether the verb and the noun are one word, as in "refunds a partial refund" or "emails an e-mail".
    fn verb_repeats_noun(&self) -> bool {
        let letters = |words: &str| words.replace(|c: char| !c.is_alphanumeric(), "").to_lowercase();
        let last_word = self.noun.split_whitespace().next_back().unwrap_or_default();
        [&self.noun, last_word].map(letters).contains(&letters(&self.infinitive()))
    }

    /// The service's action: `charges acme $49.00`, `sends an e-mail (ann@example.com, Invoice 7)`.
    pub fn action_phrase(&self, args: &Args) -> String {
        let verb = if self.has_charge_as_noun_and_verb() { &self.verb } else { self.verb_before_noun() };
        format!("{verb} {}", self.object_of_verb(args))
    }

    /// The requested action: `charge acme $49.00`, `an e-mail (ann@example.com)`.
    pub fn asked(&self, args: &Args) -> String {
        let what = self.object_of_verb(args);
        if self.has_charge_as_noun_and_verb() { format!("{} {what}", self.noun) } else { what }
    }

    /// The object of the verb: the displayed arguments, preceded by the noun unless this is a charge.
    fn object_of_verb(&self, args: &Args) -> String {
        match self.argument_texts(args).as_slice() {
            shown if self.has_charge_as_noun_and_verb() => shown.join(" "),
            [] => self.noun_with_article(),
            shown => format!("{} ({})", self.noun_with_article(), shown.join(", ")),
        }
    }

    /// The displayed arguments, each truncated and sanitised: `acme`, `$49.00`.
    pub fn argument_texts(&self, args: &Args) -> Vec<String> {
        let names = self.displayed_argument_names(args);
        names.iter().map(|name| Self::truncated_value(name, args, SHOWN_COLUMNS)).collect()
    }

    /// The names of the arguments to show. By default, a payment shows its amount, and its customer if it has one.
    pub(crate) fn displayed_argument_names<'a>(&'a self, args: &'a Args) -> Vec<&'a str> {
        let map = args.map();
        if !self.shows.is_empty() {
            return self.shows.iter().map(Text::as_str).filter(|name| map.contains_key(*name)).collect();
        }
        if is_payment(args) {
            return PAYMENT_ARGUMENTS.into_iter().filter(|name| map.contains_key(*name)).collect();
        }
        // A run that was recorded from real calls stores the tool's name among the arguments.
        args.names().filter(|name| *name != "tool").take(SHOWN_MAX).collect()
    }

    /// Like [`Self::argument_texts`], for the middle of a sentence. Words get quotes, so that they do not read as a part of
    /// it: `+15550100`, `"Your parcel is here"`.
    pub(crate) fn argument_texts_in_sentence(&self, args: &Args) -> Vec<String> {
        let texts = self.displayed_argument_names(args).into_iter().zip(self.argument_texts(args));
        let quoted = texts.map(|(name, text)| {
            let is_words = args.map()[name].is_string() && (text.contains(' ') || is_free_text(name, &text));
            if is_words { format!("\"{text}\"") } else { text }
        });
        quoted.collect()
    }

    /// The displayed arguments as a sentence suffix, such as `: acme, $49.00`. Empty if there are none.
    pub fn args_suffix(&self, args: &Args) -> String {
        let shown = self.argument_texts(args).join(", ");
        if shown.is_empty() { shown } else { format!(": {shown}") }
    }

    /// The whole text of one argument: sanitised, but not truncated. An amount is always shown in dollars, because this
    /// function does not see the `currency` argument.
    pub fn whole(name: &str, value: &Value) -> String {
        match (name, value) {
            ("amountCents", Value::Number(cents)) => money(cents.as_u64().unwrap_or_default()),
            (_, Value::String(text)) => Text::new(text).to_string(),
            (_, other) => Text::new(&other.to_string()).to_string(),
        }
    }

    /// The value of one argument, sanitised and cut to `columns`. Unlike [`Effect::whole`], this shows an amount in the
    /// call's currency. It runs on every frame, so it does not read a long value to its end.
    fn truncated_value(name: &str, args: &Args, columns: usize) -> String {
        let value = &args.map()[name];
        let text = if name == "amountCents"
            && let Some(amount) = args.amount_cents()
        {
            Currency::of_call(args).format(amount)
        } else if value.is_number() {
            value.to_string()
        } else {
            argument::leading_text(value, columns)
        };
        fit(&text, columns, "...")
    }

    /// The arguments that a look-alike lookup compares, with their values. The field `alike` only lists names. If that
    /// list is empty, a payment with a customer compares customer and amount, and any other call compares everything.
    pub fn alike<'a>(&self, args: &'a Args) -> Vec<(&'a String, &'a Value)> {
        let map = args.map();
        if !self.alike.is_empty() {
            return map.iter().filter(|(name, _)| self.alike.iter().any(|listed| listed.as_str() == *name)).collect();
        }
        // The amount alone is not enough, because it would match a payment of the same amount to someone else.
        if PAYMENT_ARGUMENTS.iter().all(|name| map.contains_key(*name)) {
            return map.iter().filter(|(name, _)| PAYMENT_ARGUMENTS.contains(&name.as_str())).collect();
        }
        map.iter().collect()
    }

    /// Rewrites a built-in sentence about charges in this vocabulary. Do not pass user text.
    ///
    /// For an e-mail, "finds a charge" becomes "finds an e-mail". "charge" and "charges" are always taken as nouns.
    pub fn substitute_nouns(&self, sentence: &str) -> String {
        // Even for a charge, "customer and amount" must be replaced if the task lists its own arguments to compare.
        if self.is_charge() && self.alike.is_empty() {
            return sentence.to_owned();
        }

        let compared_names: Vec<&str> = self.alike.iter().map(Text::as_str).collect();
        let compared = if compared_names.is_empty() { "arguments".to_owned() } else { compared_names.join(" and ") };
        // Only whole words match, so the entry "charge" leaves "charges" alone. The prefix `ch_` is the exception.
        let replacements = [
            ("of the same customer and amount", format!("with the same {compared}")),
            ("customer and amount", compared),
            ("for another amount", "with other arguments".to_owned()),
            ("a charge", self.noun_with_article()),
            ("A charge", capital(&self.noun_with_article())),
            ("charge", self.noun.to_string()),
            ("Charge", capital(&self.noun)),
            ("charges", self.plural.to_string()),
            ("Charges", capital(&self.plural)),
            ("charged", self.done.to_string()),
            ("Charged", capital(&self.done)),
            ("ch_", format!("{}_", self.id_prefix())),
        ];
        replace_phrases(sentence, &replacements)
    }

    /// Like [`Self::substitute_nouns`], for a sentence that also has "charge" as a verb, or an example from payments.
    pub(crate) fn substitute_words(&self, sentence: &str) -> String {
        if self.is_charge() {
            return self.substitute_nouns(sentence);
        }
        let replacements = [
            ("charge again", "take effect again"),
            ("charges again", "takes effect again"),
            ("charge twice", "take effect twice"),
            ("charges twice", "takes effect twice"),
            ("charged twice", "took effect twice"),
            ("would charge", "would take effect"),
            ("have charged", "have taken effect"),
            ("it charged", "it took effect"),
            ("this customer and amount", "the same customer and amount"),
            ("another amount", "other arguments"),
            ("changed, such as the amount", "changed"),
            ("another order's", "another task's"),
            ("other orders", "other tasks"),
            ("which order", "which task"),
            ("invoice-7", "job-7"),
            ("declined", "rejected"),
            ("To charge", "To try again"),
        ];
        self.substitute_nouns(&replace_phrases(sentence, &replacements.map(|(old, new)| (old, new.to_owned()))))
    }

    /// Whether a phrase must omit the noun: `charges acme $49.00`, not `charges a charge (acme, $49.00)`. With another
    /// verb, the noun is needed: `creates a charge (acme, $49.00)`.
    fn has_charge_as_noun_and_verb(&self) -> bool {
        self.is_charge() && &*self.verb == "charges"
    }

    pub(crate) fn is_charge(&self) -> bool {
        &*self.noun == "charge"
    }
}

fn is_payment(args: &Args) -> bool {
    args.amount_cents().is_some()
}

/// Reads a word of the vocabulary: 1 to [`Effect::WORD_MAX`] characters.
fn word<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Text, D::Error> {
    let text = Text::deserialize(deserializer)?;
    match text.chars().count() {
        1..=Effect::WORD_MAX => Ok(text),
        n => Err(serde::de::Error::custom(format!("found {n} characters, allowed: 1 to {}", Effect::WORD_MAX))),
    }
}
