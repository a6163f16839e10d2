//! What a tool brings about, in words: a charge, an e-mail, or whatever a task says. The one place that knows the nouns.

use std::sync::LazyLock;

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

use super::args::{Args, money};
use super::number::thousands;
use super::text::{Text, capital, fit};

/// How much of an argument is shown, in columns.
const SHOWN_COLUMNS: usize = 60;
/// How many arguments are shown where a task does not say which.
const SHOWN_MAX: usize = 3;

/// What a tool brings about: what it is called, what of its arguments is shown, and which of them tell one from another.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Effect {
    /// What stands in the ledger, such as `charge` or `e-mail`.
    #[serde(deserialize_with = "word")]
    #[cfg_attr(feature = "schema", schemars(length(min = 1, max = 24)))]
    pub noun: Text,
    /// Several of them, such as `charges` or `e-mails`.
    #[serde(deserialize_with = "word")]
    #[cfg_attr(feature = "schema", schemars(length(min = 1, max = 24)))]
    pub plural: Text,
    /// What the service does, such as `charges` or `sends`.
    #[serde(deserialize_with = "word")]
    #[cfg_attr(feature = "schema", schemars(length(min = 1, max = 24)))]
    pub verb: Text,
    /// What has been done then, such as `charged` or `sent`.
    #[serde(deserialize_with = "word")]
    #[cfg_attr(feature = "schema", schemars(length(min = 1, max = 24)))]
    pub done: Text,
    /// The arguments that a look-alike has in common; where it is empty, customer and amountCents, or else all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub alike: Vec<Text>,
    /// The arguments that are shown; where it is empty, customer and amountCents, or else the first three.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub shows: Vec<Text>,
}

/// What a payment brings about.
static CHARGE: LazyLock<Effect> = LazyLock::new(|| Effect::of(["charge", "charges", "charges", "charged"]));
/// What any other tool brings about, where its task gives it no name.
static EFFECT: LazyLock<Effect> = LazyLock::new(|| Effect::of(["effect", "effects", "makes", "made"]));

impl Effect {
    pub const WORD_MAX: usize = 24;

    fn of(words: [&str; 4]) -> Self {
        let [noun, plural, verb, done] = words.map(Text::new);
        Self { noun, plural, verb, done, alike: Vec::new(), shows: Vec::new() }
    }

    /// What a tool with these arguments brings about, where its task does not say: a charge where they hold an amount.
    pub fn usual(args: &Args) -> &'static Self {
        if args.amount_cents().is_some() { &CHARGE } else { &EFFECT }
    }

    /// How many there are: `no charge`, `1 charge`, `2 charges`.
    pub fn counted(&self, n: impl TryInto<u64>) -> String {
        match n.try_into().unwrap_or(u64::MAX) {
            0 => format!("no {}", self.noun),
            1 => format!("1 {}", self.noun),
            n => format!("{} {}", thousands(n), self.plural),
        }
    }

    /// How many there are of each of several tasks: `1 / 0 charges`; as [`Effect::counted`] where there is one task.
    pub fn counted_each(&self, each: &[u32]) -> String {
        match each {
            [one] => self.counted(*one),
            several => {
                format!("{} {}", several.iter().map(u32::to_string).collect::<Vec<_>>().join(" / "), self.plural)
            }
        }
    }

    /// One of them: `a charge`, `an e-mail`.
    pub fn one(&self) -> String {
        let article = if self.noun.starts_with(['a', 'e', 'i', 'o', 'A', 'E', 'I', 'O']) { "an" } else { "a" };
        format!("{article} {}", self.noun)
    }

    /// What becomes of one: it is made, or sent.
    pub fn made(&self) -> &str {
        if self.is_charge() { "made" } else { &self.done }
    }

    /// What the service does with these arguments: `charges acme $49.00`, `sends an e-mail (ann@acme.example, Invoice 7)`.
    pub fn does(&self, args: &Args) -> String {
        format!("{} {}", self.verb, self.with(args))
    }

    /// What the service is asked to do with these arguments: `charge acme $49.00`, `e-mail (ann@acme.example)`.
    pub fn asked(&self, args: &Args) -> String {
        let what = self.with(args);
        if self.charges_somebody() { format!("{} {what}", self.noun) } else { what }
    }

    /// What is shown of the arguments; of anything but a charge, after what it is.
    fn with(&self, args: &Args) -> String {
        match self.shown(args).as_slice() {
            shown if self.charges_somebody() => shown.join(" "),
            [] => self.one(),
            shown => format!("{} ({})", self.one(), shown.join(", ")),
        }
    }

    /// What is shown of arguments, part by part, each cut and safe to print: `acme`, `$49.00`.
    pub fn shown(&self, args: &Args) -> Vec<String> {
        let map = args.map();
        let usual = ["customer", "amountCents"].into_iter().filter(|name| map.contains_key(*name));
        let names: Vec<&str> = match self.shows.as_slice() {
            [] if map.contains_key("amountCents") => usual.collect(),
            // The tool is no argument, even where it stands among them.
            [] => map.keys().map(String::as_str).filter(|name| *name != "tool").take(SHOWN_MAX).collect(),
            shows => shows.iter().map(|name| &**name).filter(|name| map.contains_key(*name)).collect(),
        };
        names.iter().map(|name| Self::part(name, &map[*name])).collect()
    }

    /// What is shown of arguments at the end of a sentence, `: acme, $49.00`; nothing where nothing is.
    pub fn in_detail(&self, args: &Args) -> String {
        let shown = self.shown(args).join(", ");
        if shown.is_empty() { shown } else { format!(": {shown}") }
    }

    /// An argument, whole and safe to print.
    pub fn whole(name: &str, value: &Value) -> String {
        match (name, value) {
            ("amountCents", Value::Number(cents)) => money(cents.as_u64().unwrap_or_default()),
            (_, Value::String(text)) => Text::new(text).to_string(),
            (_, other) => Text::new(&other.to_string()).to_string(),
        }
    }

    fn part(name: &str, value: &Value) -> String {
        fit(&Self::whole(name, value), SHOWN_COLUMNS, "...")
    }

    /// What a look-alike of these arguments has in common with them.
    pub fn alike<'a>(&self, args: &'a Args) -> Vec<(&'a String, &'a Value)> {
        let map = args.map();
        let usual = ["customer", "amountCents"];
        let names: Vec<&str> = match self.alike.as_slice() {
            [] if usual.iter().all(|name| map.contains_key(*name)) => usual.to_vec(),
            names => names.iter().map(|name| &**name).collect(),
        };
        map.iter().filter(|(name, _)| names.is_empty() || names.contains(&name.as_str())).collect()
    }

    /// One of our own sentences, which speak of charges, about this instead. Never for a text from a file.
    pub fn say(&self, sentence: &str) -> String {
        if self.is_charge() && self.alike.is_empty() {
            return sentence.to_owned();
        }
        let alike: Vec<&str> = self.alike.iter().map(|name| &**name).collect();
        let alike = if alike.is_empty() { "arguments".to_owned() } else { alike.join(" and ") };
        let sentence = sentence
            .replace("customer and amount", &alike)
            .replace("for another amount", "with other arguments")
            .replace("a charge", &self.one())
            .replace("A charge", &capital(&self.one()));
        let mut said = String::new();
        for word in sentence.split_inclusive(|c: char| !c.is_alphanumeric()) {
            let bare = word.trim_end_matches(|c: char| !c.is_alphanumeric());
            let new: &str = match bare {
                "charge" => &self.noun,
                "charges" => &self.plural,
                "charged" => &self.done,
                _ => bare,
            };
            said.push_str(new);
            said.push_str(&word[bare.len()..]);
        }
        said
    }

    /// Whether its arguments say who is charged: `charges acme $49.00`, where others make one.
    fn charges_somebody(&self) -> bool {
        self.is_charge() && &*self.verb == "charges"
    }

    fn is_charge(&self) -> bool {
        &*self.noun == "charge"
    }
}

/// Reads a word of the vocabulary: 1 to [`Effect::WORD_MAX`] characters.
fn word<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Text, D::Error> {
    let text = Text::deserialize(deserializer)?;
    match text.chars().count() {
        1..=Effect::WORD_MAX => Ok(text),
        n => Err(serde::de::Error::custom(format!("found {n} characters, allowed: 1 to {}", Effect::WORD_MAX))),
    }
}
