//! The built-in lesson about any task.
//!
//! `assets/lesson.json` is a lesson file with `{{placeholders}}`. They are filled in as text, which keeps the file's
//! layout for the speaker who edits the result.

use serde_json::{Map, Value, json};

use crate::model::key::{canonical, fingerprint, intent_key};
use crate::model::text::{capital, fit, is_hidden, width};
use crate::model::{Effect, Task, Text};

const TEMPLATE: &str = include_str!("../assets/lesson.json");

/// The width of a tool call or a key in a sentence.
const SENTENCE_COLUMNS: usize = 56;
/// The width of a line in the Code pane.
const CODE_COLUMNS: usize = 47;
/// The width to which an argument may be cut.
const VALUE_MIN: usize = 16;

/// The file of the built-in lesson, with `task` in every run, sentence and question.
pub fn full_text(task: &Task) -> String {
    let mut values = vocabulary(task);
    values.extend(story(task));
    values.extend(Rewording::of(task).values(task));
    fill(TEMPLATE, &values)
}

type Placeholders = Vec<(&'static str, Value)>;

/// Replaces each placeholder in one pass, so that braces in a value stay as they are. An object also replaces the
/// quotes around its placeholder.
fn fill(template: &str, values: &Placeholders) -> String {
    let mut text = String::with_capacity(template.len());
    let mut rest = template;
    while let Some((before, after)) = rest.split_once("{{") {
        let (name, after) = after.split_once("}}").expect("a placeholder is closed");
        let (_, value) = values.iter().find(|(known, _)| *known == name).expect("a placeholder has a value");
        if value.is_string() {
            let quoted = value.to_string();
            text.extend([before, &quoted[1..quoted.len() - 1]]);
            rest = after;
        } else {
            text.push_str(before.trim_end_matches('"'));
            let line = text.rsplit('\n').next().unwrap_or_default();
            let indent = " ".repeat(line.len() - line.trim_start().len());
            text.push_str(&printable(value).replace('\n', &format!("\n{indent}")));
            rest = after.trim_start_matches('"');
        }
    }
    text + rest
}

/// Indented JSON in which characters that could disturb a terminal are escaped.
fn printable(value: &Value) -> String {
    let escape = |c: char| match c {
        c if c == '\n' || !is_hidden(c) => c.to_string(),
        c => c.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("\\u{unit:04x}")).collect::<Vec<_>>().concat(),
    };
    format!("{value:#}").chars().map(escape).collect()
}

/// A user's text as part of a sentence, in which backticks would start or end highlighting.
fn words(text: &str) -> Value {
    Text::new(text).replace('`', "'").into()
}

fn vocabulary(task: &Task) -> Placeholders {
    let effect = task.effect();
    let key = intent_key(&task.id, &task.tool, &task.args.to_value());
    vec![
        ("task", json!(task)),
        ("earlier entry", task.args.to_value()),
        ("call", words(&tool_call(task))),
        ("key", words(&fit(&key, SENTENCE_COLUMNS, "…"))),
        ("noun", words(&effect.noun)),
        ("nouns", words(&effect.plural)),
        ("a noun", words(&effect.one())),
        ("made", words(effect.made())),
        ("Done", words(&capital(&effect.done))),
        ("id 1", words(&effect.id(1))),
        ("id 2", words(&effect.id(2))),
    ]
}

/// The phrases that a payment has its own words for.
fn story(task: &Task) -> Placeholders {
    let effect = task.effect();
    let Effect { noun, plural, .. } = effect;
    let shown = effect.shown(&task.args);
    let phrases = if let Some(customer) = payer(task) {
        let what = fit(&shown.join(" "), SENTENCE_COLUMNS, "…");
        [
            format!("Please charge {what}."),
            format!("Done! I've charged {what}."),
            format!("Card statement of {customer}"),
            format!("{customer} pays twice"),
            "One charge".to_owned(),
        ]
    } else {
        let what = fit(&effect.args_suffix(&task.args), SENTENCE_COLUMNS, "…");
        [
            format!("Please {} {}{what}", effect.infinitive(), effect.one()),
            format!("Done! The {noun} was {}.", effect.made()),
            format!("{} {}", capital(plural), effect.made()),
            format!("there are two {plural}"),
            "One task".to_owned(),
        ]
    };
    let names = ["request", "reply", "records", "harm", "One task"];
    names.into_iter().zip(phrases).map(|(name, phrase)| (name, words(&phrase))).collect()
}

/// The customer, if the task is a charge.
fn payer(task: &Task) -> Option<String> {
    let customer = task.args.customer().filter(|name| !name.trim().is_empty())?;
    (&*task.effect().noun == "charge").then(|| fit(&customer, VALUE_MIN, "…"))
}

/// `create_charge(amountCents=4900, customer="acme")`, with as many arguments as fit in a sentence. Short ones go first.
fn tool_call(task: &Task) -> String {
    let tool = fit(&task.tool, SENTENCE_COLUMNS / 2, "…");
    let mut arguments: Vec<String> =
        task.args.map().iter().map(|(name, value)| argument(name, value, SENTENCE_COLUMNS / 2)).collect();
    arguments.sort_by_key(|argument| width(argument));
    let call = |count: usize| {
        let omitted = (count < arguments.len()).then(|| "…".to_owned());
        let shown: Vec<String> = arguments[..count].iter().cloned().chain(omitted).collect();
        format!("{tool}({})", shown.join(", "))
    };
    let fitting = (1..=arguments.len()).map(call).take_while(|call| width(call) <= SENTENCE_COLUMNS);
    fitting.last().unwrap_or_else(|| call(0))
}

/// `name="value"`, with the value cut so that the whole is about `columns` wide.
fn argument(name: &str, value: &Value, columns: usize) -> String {
    let name = fit(name, VALUE_MIN, "…");
    let room = columns.saturating_sub(width(&name) + "=\"\"".len()).max(VALUE_MIN);
    match value {
        Value::String(text) => format!("{name}=\"{}\"", fit(text, room, "…")),
        other => format!("{name}={}", fit(&other.to_string(), room, "…")),
    }
}

/// An argument that the model words differently when it retries.
struct Rewording {
    name: String,
    first: String,
    retry: String,
}

impl Rewording {
    /// Varies the task's longest free text. A task without any gets a description.
    fn of(task: &Task) -> Self {
        let texts = task.args.map().iter().filter_map(|(name, value)| Some((name, value.as_str()?)));
        let free_texts = texts.filter(|(name, text)| *name != "customer" && text.trim().contains(' '));
        if let Some((name, text)) = free_texts.max_by_key(|(_, text)| text.len()) {
            return Self { name: name.clone(), first: text.to_owned(), retry: format!("Note: {text}") };
        }
        let [first, retry] =
            if payer(task).is_some() { ["March invoice", "Bill for March"] } else { ["As requested", "As you asked"] };
        Self { name: "description".to_owned(), first: first.to_owned(), retry: retry.to_owned() }
    }

    fn values(&self, task: &Task) -> Placeholders {
        let patch = |text: &str| Map::from_iter([(self.name.clone(), Value::from(text))]);
        let call = |text: &str| {
            let room = CODE_COLUMNS.saturating_sub(width(&task.tool) + "(_, )".len());
            words(&format!("{}(…, {})", task.tool, argument(&self.name, &text.into(), room)))
        };
        let args = |text: &str| task.args.patched(&patch(text)).expect("free text is neither customer nor amount");
        let key = |text: &str| words(&format!("…:{}", fingerprint(canonical(&args(text).to_value()).as_bytes())));
        vec![
            ("task with free text", json!(Task { args: args(&self.first), ..task.clone() })),
            ("reworded args", patch(&self.retry).into()),
            ("first call", call(&self.first)),
            ("reworded call", call(&self.retry)),
            ("first key", key(&self.first)),
            ("reworded key", key(&self.retry)),
        ]
    }
}
