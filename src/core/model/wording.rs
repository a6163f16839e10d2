//! Chooses the argument that a simulated model words differently in a retry, and its two wordings.
//!
//! The model changes one argument with [free text](mod@free_text). For example, a ticket's `title` is "Printer is
//! jammed" in the first attempt, and "Jammed printer" in the retry.
//!
//! The retry's words are either generated from the task, or taken from a user's file.
//!
//! [`changes`] tells a rewording from a change that asks for another operation, using the lists in [`names`].

mod changes;
mod free_text;
pub mod names;
mod rephrase;
mod unintended;

pub use changes::drift_changes_operation;
pub(crate) use changes::{is_drift_rewording, model_changes_operation};
use free_text::ends_with_any;
pub(crate) use free_text::{is_free_text, is_rewording};
use rephrase::reworded;
use serde_json::{Map, Value};

use crate::model::Task;
use crate::model::text::{capital, fit, width};

/// If a task has no free text, this argument is added, so that the model has something to reword.
const ADDED_ARGUMENT_NAME: &str = "description";

/// The two wordings of an argument that the model changes when it retries.
pub(crate) struct Wordings {
    pub(crate) name: String,
    pub(crate) first: String,
    pub(crate) retry: String,
}

impl Wordings {
    /// Varies the task's longest free text. A task without any gets a description.
    pub(crate) fn for_task(task: &Task, is_payment: bool) -> Self {
        let Some((name, text)) = longest_free_text(task) else { return Self::invented_description(task, is_payment) };
        Self { name: name.clone(), first: text.to_owned(), retry: reworded(name, text, last_word(&task.effect().noun)) }
    }

    /// The name of the argument that [`Self::for_task`] varies.
    pub(crate) fn free_text_argument(task: &Task) -> &str {
        longest_free_text(task).map_or(ADDED_ARGUMENT_NAME, |(name, _)| name)
    }

    /// Two wordings of a description that the task lacks, such as `Lisbon booking` and `Booking for Lisbon`.
    fn invented_description(task: &Task, is_payment: bool) -> Self {
        let noun = last_word(&task.effect().noun);
        let (first, retry) = if is_payment {
            ("March invoice".to_owned(), "Bill for March".to_owned())
        } else if let Some(subject) = subject_of(task) {
            (format!("{subject} {noun}"), format!("{} for {subject}", capital(noun)))
        } else {
            (format!("New {noun}"), format!("Requested {noun}"))
        };
        Self { name: ADDED_ARGUMENT_NAME.to_owned(), first, retry }
    }

    /// Takes the wordings from `drift`, the arguments that a user's file changes in a retry, such as
    /// `{"description": "Bill for March"}`. The user chose these words, so their meaning is not compared.
    pub(crate) fn of_longest_changed_text(task: &Task, drift: &Map<String, Value>) -> Option<Self> {
        let changes = drift.iter().filter_map(|(name, retry)| Self::of_changed_text(task, name, retry.as_str()?));
        changes.max_by_key(|wordings| wordings.retry.len())
    }

    /// The two wordings if a retry sets the argument `name` to `retry`. `None` if the change is not a usable example.
    fn of_changed_text(task: &Task, name: &str, retry: &str) -> Option<Self> {
        // Charging another customer or amount is a different payment, not the same payment in other words.
        if names::identifies_payment(name) {
            return None;
        }
        let first = if let Some(first) = task.args.map().get(name) {
            first.as_str()?.to_owned()
        } else {
            // Only the retry has this argument, so the first attempt needs an invented wording.
            let is_payment = task.args.customer().is_some() && task.args.amount_cents().is_some();
            Self::invented_description(task, is_payment).first
        };
        if first == retry || first.trim().is_empty() || retry.trim().is_empty() {
            return None;
        }
        Some(Self { name: name.to_owned(), first, retry: retry.to_owned() })
    }

    /// A map with only the reworded argument, as the first call has it.
    pub(crate) fn first_arguments(&self) -> Map<String, Value> {
        Map::from_iter([(self.name.clone(), Value::from(self.first.as_str()))])
    }

    /// A map with only the reworded argument, as the retry has it.
    pub(crate) fn retry_arguments(&self) -> Map<String, Value> {
        Map::from_iter([(self.name.clone(), Value::from(self.retry.as_str()))])
    }
}

fn longest_free_text(task: &Task) -> Option<(&String, &str)> {
    string_arguments(task).filter(|(name, text)| is_free_text(name, text)).max_by_key(|(_, text)| text.len())
}

/// The text that says what a task is about: a name or a title if the task has one, and otherwise its first text.
fn subject_of(task: &Task) -> Option<&str> {
    let candidates = || string_arguments(task).filter(|(name, text)| !text.is_empty() && *name != "currency");
    let name_or_title = candidates().find(|(name, _)| ends_with_any(name, &["name", "title"]));
    let (_, subject) = name_or_title.or_else(|| candidates().next())?;
    Some(subject)
}

/// The name and the trimmed value of each argument that is a string.
fn string_arguments(task: &Task) -> impl Iterator<Item = (&String, &str)> {
    task.args.map().iter().filter_map(|(name, value)| Some((name, value.as_str()?.trim())))
}

/// `order` for `purchase order`.
pub(crate) fn last_word(words: &str) -> &str {
    words.split_whitespace().next_back().unwrap_or_default()
}

/// Shortens `text` to `columns`. If `text` or the `other` wording is too wide, the excerpt starts at the first word
/// that differs. Beside `Your order has left`, the text `Your order has shipped` becomes `…shipped`.
pub(crate) fn excerpt(text: &str, other: &str, columns: usize) -> String {
    let [text, other] = [text, other].map(str::trim);
    if width(text).max(width(other)) <= columns {
        return text.to_owned();
    }
    // Only words with a space after them are skipped. The last word therefore stays, and the excerpt is not empty.
    let words = text.split_inclusive(' ').zip(other.split_inclusive(' '));
    let shared = words.take_while(|(word, other_word)| word == other_word && word.ends_with(' '));
    match shared.map(|(word, _)| word.len()).sum() {
        0 => fit(text, columns, "…"),
        start => fit(&format!("…{}", &text[start..]), columns, "…"),
    }
}
