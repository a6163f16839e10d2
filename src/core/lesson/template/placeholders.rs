//! The words and tasks that the placeholders of the built-in lesson stand for.
//!
//! The lesson is about a payment, but a speaker can replace that with their own task, such as sending an e-mail. So the
//! lesson file has placeholders. For example, the entry `("noun", words("charge"))` turns every `{{noun}}` into
//! `charge`. A speaker's words can have any length, so `fit` cuts them to size.
//!
//! The values come from the lesson's [`TalkSubject`]: the speaker's task or the default payment, and variations on it.

use serde::ser::SerializeMap as _;
use serde::{Serialize, Serializer};
use serde_json::{Map, Value, json};

use super::subject::{TalkSubject, operation_id, payer};
use crate::model::effect::argument::DisplayedArgument;
use crate::model::spec::Policy;
use crate::model::task::{Args, Name};
use crate::model::text::{capital, fit, width};
use crate::model::wording::{Wordings, excerpt, last_word};
use crate::model::{Task, Text};
use crate::recipe;

/// The width of the arguments in a sentence.
const SENTENCE_COLUMNS: usize = 56;
/// The width of the request in the opening chat, which fits on two lines.
const REQUEST_COLUMNS: usize = 88;
/// The width of the model's words in the widest Agent column.
const WORDING_COLUMNS: usize = 44;
/// The width of an ID in a sentence.
const ID_COLUMNS: usize = 24;
/// The width that the arguments in the opening request get, however long its other words are.
const REQUEST_VALUES_COLUMNS_MIN: usize = 16;
/// The width of the name of a customer or an argument.
const NAME_COLUMNS: usize = 16;
/// The width of a noun or a verb in a sentence.
const WORD_COLUMNS: usize = 14;
/// The width of an argument's name in the title of a chapter.
const TITLE_NAME_COLUMNS: usize = 11;
/// The width of a function's name, and of a comment, in a listing.
const CODE_COLUMNS: usize = 28;

/// What a placeholder stands for.
#[derive(Serialize)]
#[serde(untagged)]
pub(super) enum PlaceholderValue {
    /// A part of a string.
    Words(String),
    Task(#[serde(serialize_with = "task_as_written")] Task),
    Args(Args),
    Json(Value),
}

pub(super) type Placeholders = Vec<(&'static str, PlaceholderValue)>;

pub(super) fn placeholders(subject: &TalkSubject<'_>) -> Placeholders {
    let groups = [
        vocabulary(subject.task),
        match payer(subject.task) {
            Some(customer) => payment_story(subject.task, &customer),
            None => general_story(subject.task),
        },
        examples(subject.task),
        service(subject),
        rewording(subject),
        operations(subject),
        material_change(subject),
        pinned_key(subject),
    ];
    groups.into_iter().flatten().collect()
}

/// A word of the task's vocabulary, short enough for every sentence: `shipping label request` becomes `request`.
fn short_word(words: &str) -> String {
    fit(if width(words) <= WORD_COLUMNS { words } else { last_word(words) }, WORD_COLUMNS, "…")
}

/// A text as part of a sentence. Backticks are replaced, because a lesson uses them for highlighting.
fn words(text: &str) -> PlaceholderValue {
    PlaceholderValue::Words(Text::new(text).replace('`', "'"))
}

fn vocabulary(task: &Task) -> Placeholders {
    let effect = task.effect();
    // Most effects use their own verb, as in "sends an e-mail". But "charges a charge" reads badly, so a charge gets
    // whichever verb suits the sentence.
    let create = if effect.is_charge() { "create".to_owned() } else { effect.infinitive() };
    let creates = if effect.is_charge() { "creates" } else { &*effect.verb };
    let makes = if effect.is_charge() { "makes" } else { &*effect.verb };
    vec![
        // The task of the opening run. `operation_id` keeps a speaker's ID, but calls the default task `invoice-7`.
        ("task", PlaceholderValue::Task(Task { id: operation_id(task), ..task.clone() })),
        // A look-alike effect that is in the ledger before the run.
        ("earlier entry", PlaceholderValue::Args(task.args.clone())),
        ("noun", words(&short_word(&effect.noun))),
        ("nouns", words(&short_word(&effect.plural))),
        ("a noun", words(&effect.noun_with_article())),
        // As in: The service creates a second charge.
        ("creates", words(&fit(creates, WORD_COLUMNS, "…"))),
        // As in: The service sees two keys, so it makes two charges.
        ("makes", words(&fit(makes, WORD_COLUMNS, "…"))),
        // As in: Create a second charge
        ("Create", words(&capital(&fit(&create, WORD_COLUMNS, "…")))),
        // As in: No e-mail was sent.
        ("made", words(&short_word(effect.made()))),
        // As in the title: Charged twice
        ("Done", words(&capital(&effect.done))),
        // The ID of the first effect in the ledger.
        ("id 1", words(&effect.id(1))),
    ]
}

/// The opening chat and the outcomes of the runs, for a task that charges a customer.
fn payment_story(task: &Task, customer: &str) -> Placeholders {
    let id = short_id(&operation_id(task));
    let customer = fit(customer, NAME_COLUMNS, "…");
    let arguments = fit(&DisplayedArgument::texts(task.effect(), &task.args).join(" "), SENTENCE_COLUMNS, "…");
    vec![
        ("request", words(&format!("Please charge {arguments} for {id}."))),
        ("reply", words(&format!("Done! I've charged {arguments}."))),
        ("records", words(&format!("Card statement of {customer}"))),
        ("harm", words(&format!("{customer} pays twice"))),
        ("no harm", words(&format!("{customer} pays once"))),
        // As in: The agent reports "completed", but invoice-8 is never charged.
        ("is left out", words("is never charged")),
    ]
}

/// The placeholders of [`payment_story`], for any other task.
fn general_story(task: &Task) -> Placeholders {
    let effect = task.effect();
    let [noun, plural, made] = [&*effect.noun, &*effect.plural, effect.made()].map(short_word);
    let id = short_id(&operation_id(task));
    let arguments = DisplayedArgument::texts(effect, &task.args);

    let opening = format!("Please {} {} for {id}", effect.infinitive(), effect.noun_with_article());
    let request = if arguments.is_empty() {
        format!("{opening}.")
    } else {
        let columns = REQUEST_COLUMNS.saturating_sub(width(&opening) + ": ".len()).max(REQUEST_VALUES_COLUMNS_MIN);
        format!("{opening}: {}", list_within(&arguments, columns))
    };
    vec![
        ("request", words(&request)),
        ("reply", words(&format!("Done! The {noun} was {made}."))),
        ("records", words(&format!("{} {made}", capital(&plural)))),
        ("harm", words(&format!("there are two {plural}"))),
        ("no harm", words(&format!("there is only one {noun}"))),
        ("is left out", words(&format!("never gets its {noun}"))),
    ]
}

/// As many whole values as fit in `columns`. Only the first is ever cut.
fn list_within(values: &[String], columns: usize) -> String {
    let mut lists = (1..=values.len()).rev().map(|count| values[..count].join(", "));
    lists.find(|list| width(list) <= columns).unwrap_or_else(|| fit(&values[0], columns, "…"))
}

/// The examples that complete these two sentences of the lesson:
///
/// - "Some services store a rejection under its key, such as {{a rejection}}."
/// - "Equal arguments are common: {{equal operations}}." For instance, buying two seats makes two equal charges.
fn examples(task: &Task) -> Placeholders {
    let [rejection, equal_operations] = if task.effect().is_charge() {
        ["a declined card", "two seats, or a monthly bill"]
    } else {
        ["an exceeded quota", "a job that runs daily, or a user who wants two"]
    };
    vec![("a rejection", words(rejection)), ("equal operations", words(equal_operations))]
}

/// The words for how the service stores a key, as in "The service claims the key {{and acts}}."
///
/// A charge is a row in a database, so one transaction can save both the charge and its key. The sentence becomes "The
/// service claims the key and acts in one atomic step."
///
/// An e-mail cannot be rolled back, so it cannot be part of a transaction. The sentence then becomes "The service
/// claims the key before it acts."
fn service(subject: &TalkSubject<'_>) -> Placeholders {
    if subject.can_roll_back() {
        vec![
            ("keeps the key", words("saves key and charge together")),
            ("and acts", words("and acts in one atomic step")),
            ("what a transaction covers", words("One transaction saves the charge and its key.")),
        ]
    } else {
        vec![
            ("keeps the key", words("remembers each key")),
            ("and acts", words("before it acts")),
            ("what a transaction covers", words("A rollback cannot undo an effect in another system.")),
        ]
    }
}

/// The task in two wordings, for the pages on which the model retries.
fn rewording(subject: &TalkSubject<'_>) -> Placeholders {
    let TalkSubject { task, rewording, task_with_free_text, .. } = subject;
    // `Args::new` checks the customer and the amount, and the model rewords neither.
    let reworded_args = Args::new(rewording.retry_arguments()).expect("free text is neither customer nor amount");
    let name = fit(&rewording.name, NAME_COLUMNS, "…");
    // If the wordings are long, each excerpt starts at the first word that differs from the other.
    let first = format!("\"{}\"", excerpt(&rewording.first, &rewording.retry, WORDING_COLUMNS));
    let retry = format!("\"{}\"", excerpt(&rewording.retry, &rewording.first, WORDING_COLUMNS));

    // If the task has no text to reword, the talk adds an argument. It mentions that only for a speaker's own task,
    // because the default payment is not "your tool".
    let is_argument_added = !task.args.map().contains_key(&rewording.name);
    let is_speakers_task = **task != Task::default();
    let what_it_rewords = if is_argument_added && is_speakers_task {
        format!("The talk adds a \"{name}\" to your tool to show this.")
    } else {
        format!("It may reword any free text, such as the \"{name}\".")
    };
    vec![
        // Like `{{task}}`, but it includes any added argument.
        ("task with free text", PlaceholderValue::Task(task_with_free_text.clone())),
        ("call", words(&tool_call(task, &rewording.name, format!("{name}: {first}")))),
        ("reworded args", PlaceholderValue::Args(reworded_args)),
        ("what it rewords", words(&what_it_rewords)),
        ("first argument", words(&format!("{name}: {first}"))),
        ("reworded argument", words(&format!("{name}: {retry}"))),
        ("reworded words", words(&retry)),
    ]
}

/// The model's first call: `create_charge(acme, $49.00, description: "March invoice")`. The argument that the retry
/// rewords comes last, and is written as `last_argument`.
fn tool_call(task: &Task, reworded_name: &str, last_argument: String) -> String {
    let effect = task.effect();
    let shown = DisplayedArgument::names_and_texts(effect, &task.args);
    let others = shown.filter(|(name, _)| *name != reworded_name).map(|(_, text)| text);
    format!("{}({})", task.tool, others.chain([last_argument]).collect::<Vec<_>>().join(", "))
}

/// The recipe's policy, and the names in its code.
fn pinned_key(subject: &TalkSubject<'_>) -> Placeholders {
    let material = subject.material_argument_names();
    let preset = &Policy::pinned_key_preset().strategy;

    // The pinned key must accept the talk's reworded call as a retry. The preset lets a retry reword one argument: the
    // task's longest free text, such as an e-mail's body. It treats every other argument as material.
    let preset_allows_rewording = subject.rewording.name == Wordings::free_text_argument(subject.task);
    let strategy = if preset_allows_rewording {
        json!(preset.name)
    } else {
        // The speaker rewords another argument, such as the e-mail's title. `material` leaves that argument out.
        json!({
            "name": preset.name, "key": "pinned", "material": material,
            "onRefused": preset.on_refused, "onExhausted": preset.on_exhausted,
        })
    };
    vec![
        ("pinned key", PlaceholderValue::Json(strategy)),
        ("material", PlaceholderValue::Json(json!(material))),
        ("function", words(&function_name(subject.task))),
        // Completes this line of the talk's Python code, which compares a call's material arguments with the record:
        // `if terms(args) != terms(op.args):  # {{terms}}`
        ("terms", words(&material_comment(&material))),
    ]
}

/// A Python name for the function that calls the tool.
fn function_name(task: &Task) -> String {
    if task.effect().is_charge() {
        return "charge".to_owned();
    }

    // The suffix keeps a tool such as `send` or `import` apart from the listing's other names and from keywords.
    let name = task.tool.replace(|c: char| !c.is_ascii_alphanumeric(), "_") + "_once";
    let is_usable = name.starts_with(char::is_alphabetic) && name.len() <= CODE_COLUMNS;
    if is_usable { name } else { "call_once".to_owned() }
}

/// The material arguments as a comment, such as `customer and amount`. A list that is too wide is not cut,
/// but replaced by a general phrase.
fn material_comment(material: &[&str]) -> String {
    const UNNAMED: &str = "all but the wording";
    let list = match material {
        [] => UNNAMED.to_owned(),
        ["amountCents", "customer"] | ["customer", "amountCents"] => "customer and amount".to_owned(),
        names => format!("compares \"{}\"", names.join("\", \"")),
    };
    if width(&list) <= CODE_COLUMNS { list } else { UNNAMED.to_owned() }
}

fn short_id(id: &Name) -> String {
    fit(id, ID_COLUMNS, "…")
}

/// The words for two separate operations, such as charging `invoice-7` and then `invoice-8`.
///
/// Both charges have the same arguments. But if a speaker's task has its ID in an argument, as in
/// `"order": "order-7"`, the arguments of its two operations differ. Two sentences depend on which case applies.
fn operations(subject: &TalkSubject<'_>) -> Placeholders {
    let TalkSubject { task_with_free_text: first_task, second_task, .. } = subject;
    let job = if *subject.task == Task::default() { "invoice" } else { "operation" };

    // The talk shows that a reworded retry changes a hashed key. `why_not_hash_less` is the presenter's answer to the
    // obvious objection: why not leave the reworded argument out of the hash?
    let (two_operations, why_not_hash_less) = if subject.operations_have_same_arguments() {
        (
            format!("The same two {job}s, now with pinned keys."),
            "Hashing fewer arguments does not help, because two real operations can then get the same key.",
        )
    } else {
        (
            format!("Now there are two {job}s, each with a pinned key."),
            "Hashing only the ID would keep the key, but many services refuse a known key with new words.",
        )
    };
    vec![
        ("job", words(job)),
        ("two operations", words(&two_operations)),
        ("why not hash less", words(why_not_hash_less)),
        ("operation ID", words(&short_id(&first_task.id))),
        ("second ID", words(&short_id(&second_task.id))),
        ("operation", PlaceholderValue::Task(first_task.clone())),
        ("second operation", PlaceholderValue::Task(second_task.clone())),
    ]
}

/// The words and arguments for a retry that changes a material argument, such as the amount.
///
/// The words complete sentences such as "If the {{material field}} changes, ask a person."
fn material_change(subject: &TalkSubject<'_>) -> Placeholders {
    let Some((name, value)) = subject.material_change() else {
        // The task has no material argument. The page that uses "changed args" is then left out.
        return vec![
            ("material field", words("rest of the call")),
            ("material fields", words("rest of the call")),
            ("a material change", words("an added argument")),
        ];
    };

    let field = if name == "amountCents" { "amount".to_owned() } else { field_in_words(name) };
    let also_names_customer = payer(subject.task).is_some() && name != "customer";
    let fields = if also_names_customer { format!("{field} or customer") } else { field.clone() };
    let change = Map::from_iter([(name.to_owned(), value)]);
    let change = Args::new(change).expect("a customer stays a string, and an amount in range");
    vec![
        ("material field", words(&field)),
        ("material fields", words(&fields)),
        ("a material change", words(&format!("a changed {field}"))),
        ("changed args", PlaceholderValue::Args(change)),
    ]
}

/// An argument's name as a noun: `"unit price"` for `unitPrice`. The quotes keep a name such as `service` apart from
/// the lesson's own words.
fn field_in_words(name: &str) -> String {
    let spaced = |c: char| if c.is_uppercase() { format!(" {}", c.to_lowercase()) } else { c.to_string() };
    let phrase: String = name.replace(['_', '-'], " ").chars().map(spaced).collect();
    match phrase.trim() {
        "to" | "cc" => "recipient".to_owned(),
        noun @ ("amount" | "customer") => noun.to_owned(),
        noun if (3..=TITLE_NAME_COLUMNS).contains(&width(noun)) && !noun.contains("  ") => format!("\"{noun}\""),
        // The name would read badly: `id` is too short, `a__b` leaves a double space, and others are too long.
        _ => "content".to_owned(),
    }
}

/// The placeholders in a lesson file that a user copied from an earlier release. Such a copy is always about the
/// default task.
pub(super) fn of_earlier_releases() -> Placeholders {
    vec![
        // This step is written out, because it names the ID of the default task.
        ("step 1", words("Name the operation with an ID from your own data, such as invoice-7.")),
        ("step 2", words(recipe::STEPS[1])),
        ("step 3", words(recipe::STEPS[2])),
        ("step 4", words(recipe::STEPS[3])),
        ("reworded field", words("\"description\"")),
        // A moment in a run: the harness skips the call for invoice-8, because invoice-7 had the same arguments.
        ("second call", PlaceholderValue::Json(json!({ "event": "call-skipped" }))),
        ("why not skip", words("Because a second invoice can have exactly the same arguments.")),
        ("result of skipping", words("Here invoice-8 is reported as completed, and never sent.")),
    ]
}

/// Writes a task with its arguments in the order of its file. Its own serialisation sorts them.
fn task_as_written<S: Serializer>(task: &Task, serializer: S) -> Result<S::Ok, S::Error> {
    struct AsWritten<'a>(&'a Args);
    impl Serialize for AsWritten<'_> {
        fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            serializer.collect_map(self.0.names().map(|name| (name, &self.0.map()[name])))
        }
    }
    let Task { id, tool, args, effect } = task;
    let mut fields = serializer.serialize_map(None)?;
    fields.serialize_entry("id", id)?;
    fields.serialize_entry("tool", tool)?;
    fields.serialize_entry("args", &AsWritten(args))?;
    if let Some(effect) = effect {
        fields.serialize_entry("effect", effect)?;
    }
    fields.end()
}
