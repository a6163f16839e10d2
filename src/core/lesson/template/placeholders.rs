//! The words and tasks that the placeholders of the built-in lesson stand for.

use serde::ser::SerializeMap as _;
use serde::{Serialize, Serializer};
use serde_json::{Map, Value, json};

use crate::model::effect::argument::Argument;
use crate::model::spec::Policy;
use crate::model::task::{Args, Name, successor};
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
/// The width to which the name of a customer or an argument is cut.
const VALUE_MIN: usize = 16;
/// The width of a noun or a verb in a sentence, and of an argument's name in the title of a chapter.
const WORD_COLUMNS: usize = 14;
const FIELD_COLUMNS: usize = 11;

/// What a placeholder stands for.
#[derive(Serialize)]
#[serde(untagged)]
pub(super) enum Filling {
    /// A part of a string.
    Words(String),
    Task(#[serde(serialize_with = "task_as_written")] Task),
    Args(Args),
    Json(Value),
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

pub(super) type Placeholders = Vec<(&'static str, Filling)>;

/// Without a rewording of the author's `own`, the task gets a generated one.
pub(super) fn placeholders(task: &Task, own: Option<Wordings>) -> Placeholders {
    let steps = ["step 2", "step 3", "step 4"].into_iter().zip(recipe::STEPS[1..].iter().map(|step| words(step)));
    let example = format!("{}, such as {}.", recipe::STEPS[0].trim_end_matches('.'), short_id(&operation_id(task)));
    let steps = steps.chain([("step 1", words(&example))]).collect();
    let varied = &own.unwrap_or_else(|| Wordings::of(task, payer(task).is_some()));
    [
        vocabulary(task),
        story(task),
        rewording(task, varied),
        operations(task, varied),
        material_change(task, varied),
        pinned_key(task, varied),
        steps,
    ]
    .into_iter()
    .flatten()
    .collect()
}

/// A word of the task's vocabulary, short enough for every sentence: `shipping label request` becomes `request`.
fn brief(words: &str) -> String {
    fit(if width(words) <= WORD_COLUMNS { words } else { last_word(words) }, WORD_COLUMNS, "…")
}

/// A user's text as part of a sentence, in which backticks would start or end highlighting.
fn words(text: &str) -> Filling {
    Filling::Words(Text::new(text).replace('`', "'"))
}

fn vocabulary(task: &Task) -> Placeholders {
    let effect = task.effect();
    // Nobody "charges a charge".
    let [creates, create] = if effect.is_charge() {
        ["creates", "create"].map(str::to_owned)
    } else {
        [effect.verb.to_string(), effect.infinitive()]
    };
    vec![
        ("task", Filling::Task(Task { id: operation_id(task), ..task.clone() })),
        ("earlier entry", Filling::Args(task.args.clone())),
        ("noun", words(&brief(&effect.noun))),
        ("nouns", words(&brief(&effect.plural))),
        ("a noun", words(&effect.one())),
        ("creates", words(&fit(&creates, WORD_COLUMNS, "…"))),
        ("Create", words(&capital(&fit(&create, WORD_COLUMNS, "…")))),
        ("made", words(&brief(effect.made()))),
        ("Done", words(&capital(&effect.done))),
        ("id 1", words(&effect.id(1))),
    ]
}

/// The phrases that a payment has its own words for.
fn story(task: &Task) -> Placeholders {
    let effect = task.effect();
    let [noun, plural, made] = [&*effect.noun, &*effect.plural, effect.made()].map(brief);
    let shown = Argument::texts(effect, &task.args);
    let id = short_id(&operation_id(task));
    let phrases = if let Some(customer) = payer(task) {
        let what = fit(&shown.join(" "), SENTENCE_COLUMNS, "…");
        [
            format!("Please charge {what} for {id}."),
            format!("Done! I've charged {what}."),
            format!("Card statement of {customer}"),
            format!("{customer} pays twice"),
        ]
    } else {
        let request = format!("Please {} {} for {id}", effect.infinitive(), effect.one());
        let room = REQUEST_COLUMNS.saturating_sub(width(&request) + 2).max(VALUE_MIN);
        [
            if shown.is_empty() { request + "." } else { format!("{request}: {}", listed(&shown, room)) },
            format!("Done! The {noun} was {made}."),
            format!("{} {made}", capital(&plural)),
            format!("there are two {plural}"),
        ]
    };
    let names = ["request", "reply", "records", "harm"];
    names.into_iter().zip(phrases).map(|(name, phrase)| (name, words(&phrase))).collect()
}

/// As many whole values as fit in `columns`. Only the first is ever cut.
fn listed(values: &[String], columns: usize) -> String {
    let mut lists = (1..=values.len()).rev().map(|count| values[..count].join(", "));
    lists.find(|list| width(list) <= columns).unwrap_or_else(|| fit(&values[0], columns, "…"))
}

/// The customer, if the task is a charge.
fn payer(task: &Task) -> Option<String> {
    let customer = task.args.customer().filter(|name| !name.trim().is_empty())?;
    task.effect().is_charge().then(|| fit(&customer, VALUE_MIN, "…"))
}

/// `create_charge(acme, $49.00, description: "March invoice")`. The argument that is later `reworded` comes `last`.
fn tool_call(task: &Task, reworded: &str, last: String) -> String {
    let effect = task.effect();
    let shown = effect.shown_names(&task.args).into_iter().zip(Argument::texts(effect, &task.args));
    let others = shown.filter(|(name, _)| *name != reworded).map(|(_, text)| text);
    format!("{}({})", task.tool, others.chain([last]).collect::<Vec<_>>().join(", "))
}

/// The task in two wordings, for the pages on which the model retries.
fn rewording(task: &Task, rewording: &Wordings) -> Placeholders {
    let patch = |text: &str| Args::new(rewording.patch(text)).expect("free text is neither customer nor amount");
    let name = fit(&rewording.name, VALUE_MIN, "…");
    let quoted = |text: &str, other: &str| format!("\"{}\"", excerpt(text, other, WORDING_COLUMNS));
    let first = quoted(&rewording.first, &rewording.retry);
    let retry = quoted(&rewording.retry, &rewording.first);
    vec![
        ("task with free text", Filling::Task(Task { id: operation_id(task), ..with_free_text(task, rewording) })),
        ("call", words(&tool_call(task, &rewording.name, format!("{name}: {first}")))),
        ("reworded args", Filling::Args(patch(&rewording.retry))),
        ("reworded field", words(&format!("\"{name}\""))),
        ("first argument", words(&format!("{name}: {first}"))),
        ("reworded argument", words(&format!("{name}: {retry}"))),
        ("reworded words", words(&retry)),
    ]
}

/// The recipe's policy. Every argument is material, except for the one that the model rewords.
fn pinned_key(task: &Task, rewording: &Wordings) -> Placeholders {
    let material: Vec<&str> = task.args.names().filter(|name| *name != rewording.name).collect();
    let column = &Policy::recipe().strategy;
    let strategy = json!({
        "name": column.name, "key": "pinned", "material": material,
        "onRefused": column.on_refused, "onExhausted": column.on_exhausted,
    });
    vec![("pinned key", Filling::Json(strategy)), ("material", Filling::Json(json!(material)))]
}

/// The task with the argument that the model rewords, which it may have lacked.
fn with_free_text(task: &Task, rewording: &Wordings) -> Task {
    let args = task.args.patched(&rewording.patch(&rewording.first)).expect("free text is neither customer nor amount");
    Task { args, ..task.clone() }
}

/// The task's own ID. The default task has a number that means nothing to an audience, so it becomes an invoice.
fn operation_id(task: &Task) -> Name {
    if *task == Task::default() { Name::new("invoice-7").expect("a short name") } else { task.id.clone() }
}

fn short_id(id: &Name) -> String {
    fit(id, ID_COLUMNS, "…")
}

/// The task under its operation ID, and the next operation, whose arguments differ at most in that ID.
fn operations(task: &Task, rewording: &Wordings) -> Placeholders {
    let first = Task { id: operation_id(task), ..with_free_text(task, rewording) };
    let second = first.next_operation();
    let job = if *task == Task::default() { "invoice" } else { "operation" };
    let second_id = short_id(&second.id);
    let [reason, result] = if second.args == first.args {
        [
            format!("Because a second {job} can have exactly the same arguments."),
            format!("Here {second_id} is reported as completed, and never sent."),
        ]
    } else {
        [
            "Here the arguments hold the ID, so a second operation looks different.".to_owned(),
            "But so does a reworded retry, and this rule would send it.".to_owned(),
        ]
    };
    // The harness that skips equal calls sends the second one only if its arguments differ.
    let second_call = if second.args == first.args {
        json!({ "event": "call-skipped" })
    } else {
        json!({ "event": "attempt-started", "nth": 2 })
    };
    vec![
        ("second call", Filling::Json(second_call)),
        ("job", words(job)),
        ("operation ID", words(&short_id(&first.id))),
        ("second ID", words(&second_id)),
        ("why not skip", words(&reason)),
        ("result of skipping", words(&result)),
        ("operation", Filling::Task(first)),
        ("second operation", Filling::Task(second)),
    ]
}

/// The task with another value for an argument that matters, such as the amount.
fn material_change(task: &Task, rewording: &Wordings) -> Placeholders {
    let (name, value) = changed_argument(task, &rewording.name);
    let field = if name == "amountCents" { "amount".to_owned() } else { field_in_words(name) };
    let fields = if payer(task).is_some() { format!("{field} or customer") } else { field.clone() };
    let change = Map::from_iter([(name.to_owned(), value)]);
    let change = Args::new(change).expect("a customer stays a string, and an amount in range");
    vec![
        ("material field", words(&field)),
        ("material fields", words(&fields)),
        ("changed args", Filling::Args(change)),
    ]
}

/// The amount, or else a number, or else the first argument that the model does not reword, with a plausible new value.
fn changed_argument<'a>(task: &'a Task, reworded: &str) -> (&'a str, Value) {
    if let Some(cents) = task.args.amount_cents() {
        let other = if cents + 5_000 <= Args::AMOUNT_MAX { cents + 5_000 } else { cents - 5_000 };
        return ("amountCents", other.into());
    }
    let args = task.args.map();
    let names = task.args.names().filter(|name| *name != reworded);
    let name = names.min_by_key(|name| !args[*name].is_number()).unwrap_or("target");
    let other = match args.get(name) {
        Some(Value::Number(number)) => number.as_u64().and_then(|n| n.checked_mul(2)).map_or(1, |n| n.max(1)).into(),
        Some(Value::Bool(value)) => (!value).into(),
        Some(Value::String(text)) => match text.split_once('@') {
            Some((user, domain)) => format!("{}@{domain}", successor(user)).into(),
            None => successor(text).into(),
        },
        Some(Value::Array(items)) if !items.is_empty() => items[1..].into(),
        _ => "other".into(),
    };
    (name, other)
}

/// An argument's name as a noun: `"unit price"` for `unitPrice`. The quotes keep a name such as `service` apart from
/// the lesson's own words.
fn field_in_words(name: &str) -> String {
    let spaced = |c: char| if c.is_uppercase() { format!(" {}", c.to_lowercase()) } else { c.to_string() };
    let words: String = name.replace(['_', '-'], " ").chars().map(spaced).collect();
    match words.trim() {
        "to" | "cc" => "recipient".to_owned(),
        words @ ("amount" | "customer") => words.to_owned(),
        words if (3..=FIELD_COLUMNS).contains(&width(words)) && !words.contains("  ") => format!("\"{words}\""),
        _ => "content".to_owned(),
    }
}
