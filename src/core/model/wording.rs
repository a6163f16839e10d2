//! How a simulated model words a retry differently.
//!
//! Generated wordings differ in their first word, because only a few words fit on the stage. An author's may differ
//! anywhere, so the stage gets an [`excerpt`].

use serde_json::{Map, Value};

use crate::model::Task;
use crate::model::text::{capital, fit, width};

/// Endings of the names of arguments that hold a message, and of those that hold a heading or a remark.
const MESSAGES: [&str; 7] = ["body", "text", "message", "content", "comment", "instructions", "prompt"];
const HEADINGS: [&str; 12] = [
    "title",
    "subject",
    "summary",
    "description",
    "note",
    "notes",
    "reason",
    "memo",
    "instruction",
    "remarks",
    "details",
    "comments",
];

/// The argument that a task without free text gets.
const ADDED_NAME: &str = "description";

/// Opening words that can be exchanged without changing the meaning. Each pair differs in its first letter and in its
/// length, so that the two look different even on a distant projector.
const OPENINGS: [(&str, &str); 13] = [
    ("Your", "Please note: your"),
    ("The", "Please note: the"),
    ("This", "Please note: this"),
    ("Our", "Please note: our"),
    ("Please", "We ask that you"),
    ("Hi", "Greetings"),
    ("Hello", "Greetings"),
    ("Dear", "Greetings,"),
    ("Thanks", "Many thanks"),
    ("Reminder:", "Don't forget:"),
    ("Here", "Please note: here"),
    ("Cannot", "Unable to"),
    ("Can't", "Unable to"),
];

/// The two wordings of an argument that the model changes when it retries.
pub(crate) struct Wordings {
    pub(crate) name: String,
    pub(crate) first: String,
    pub(crate) retry: String,
}

impl Wordings {
    /// Varies the task's longest free text. A task without any gets a description.
    pub(crate) fn of(task: &Task, is_payment: bool) -> Self {
        let Some((name, text)) = longest_free_text(task) else { return Self::added(task, is_payment) };
        Self { name: name.clone(), first: text.to_owned(), retry: reworded(name, text, last_word(&task.effect().noun)) }
    }

    /// The name of the argument that [`Self::of`] varies.
    pub(crate) fn name_for(task: &Task) -> &str {
        longest_free_text(task).map_or(ADDED_NAME, |(name, _)| name)
    }

    /// Two wordings of a description that the task lacks.
    fn added(task: &Task, is_payment: bool) -> Self {
        let noun = last_word(&task.effect().noun);
        let values = texts(task).filter(|(name, text)| !text.is_empty() && *name != "currency");
        // The subject is a name or a title if the task has one (`false` sorts first), and else its first text.
        let (first, retry) = match values.min_by_key(|(name, _)| !ends_with_any(name, &["name", "title"])) {
            _ if is_payment => ("March invoice".to_owned(), "Bill for March".to_owned()),
            Some((_, subject)) => (format!("{subject} {noun}"), format!("{} for {subject}", capital(noun))),
            None => (format!("New {noun}"), format!("Requested {noun}")),
        };
        Self { name: ADDED_NAME.to_owned(), first, retry }
    }

    /// The longest text that `drift` changes, which holds the arguments that a file sets for a retry. Another customer
    /// or currency is no rewording.
    pub(crate) fn in_drift(task: &Task, drift: &Map<String, Value>) -> Option<Self> {
        let rewording = |(name, retry): (&String, &Value)| {
            let first = match task.args.map().get(name) {
                Some(first) => first.as_str()?.to_owned(),
                None => Self::added(task, task.args.customer().is_some() && task.args.amount_cents().is_some()).first,
            };
            let retry = retry.as_str()?.to_owned();
            let is_text = !["customer", "currency", "amountCents"].contains(&name.as_str());
            let is_usable = is_text && first != retry && !first.trim().is_empty() && !retry.trim().is_empty();
            is_usable.then(|| Self { name: name.clone(), first, retry })
        };
        drift.iter().filter_map(rewording).max_by_key(|rewording| rewording.retry.len())
    }

    /// The change to the arguments that sets this one to `text`.
    pub(crate) fn patch(&self, text: &str) -> Map<String, Value> {
        Map::from_iter([(self.name.clone(), Value::from(text))])
    }
}

/// At most `columns` of a wording. If it or the `other` wording is longer, it starts at the first word that differs.
pub(crate) fn excerpt(text: &str, other: &str, columns: usize) -> String {
    let [text, other] = [text, other].map(str::trim);
    if width(text).max(width(other)) <= columns {
        return text.to_owned();
    }
    // A last word has no space after it, so neither excerpt is empty.
    let words = text.split_inclusive(' ').zip(other.split_inclusive(' '));
    let shared = words.take_while(|(own, other)| own == other && own.ends_with(' '));
    match shared.map(|(word, _)| word.len()).sum() {
        0 => fit(text, columns, "…"),
        start => fit(&format!("…{}", &text[start..]), columns, "…"),
    }
}

fn longest_free_text(task: &Task) -> Option<(&String, &str)> {
    texts(task).filter(|(name, text)| is_free_text(name, text)).max_by_key(|(_, text)| text.len())
}

/// The arguments that are strings.
fn texts(task: &Task) -> impl Iterator<Item = (&String, &str)> {
    task.args.map().iter().filter_map(|(name, value)| Some((name, value.as_str()?.trim())))
}

/// `order` for `purchase order`.
pub(crate) fn last_word(words: &str) -> &str {
    words.split_whitespace().next_back().unwrap_or_default()
}

/// Only an argument's name tells prose from a date, an address or a query, which a model has to repeat exactly.
pub(crate) fn is_free_text(name: &str, text: &str) -> bool {
    text.contains(' ') && (ends_with_any(name, &MESSAGES) || ends_with_any(name, &HEADINGS))
}

/// Whether a new value for an argument can mean the same as its old one. Only prose can, so another amount, customer or
/// identifier never does.
pub(crate) fn is_rewording(name: &str, old: &Value, new: &Value) -> bool {
    let (Some(old), Some(new)) = (old.as_str(), new.as_str()) else { return false };
    if ends_with_any(name, &MESSAGES) || ends_with_any(name, &HEADINGS) {
        return true;
    }
    // "3 March" and "4 March" have spaces like prose, but other digits give another meaning.
    let digits = |text: &str| text.chars().filter(char::is_ascii_digit).collect::<String>();
    let is_prose = old.contains(' ') || new.contains(' ');
    is_prose && digits(old) == digits(new) && !["customer", "currency"].contains(&name)
}

fn ends_with_any(name: &str, endings: &[&str]) -> bool {
    let name = name.to_lowercase();
    endings.iter().any(|ending| name.ends_with(ending))
}

/// The same text in other words, or with a greeting or a label in front of it.
fn reworded(name: &str, text: &str, noun: &str) -> String {
    let mut candidates = vec![with_other_opening(text), with_sentences_swapped(text)];
    if ends_with_any(name, &MESSAGES) {
        candidates.push(Some(format!("Hello! {text}")));
    } else {
        let label = if ends_with_any(name, &["subject"]) { "Regarding".to_owned() } else { capital(noun) };
        candidates.extend([as_noun_phrase(text), with_parts_swapped(text), Some(format!("{label}: {text}"))]);
    }

    let distinct = candidates.into_iter().flatten().find(|other| !starts_alike(text, other));
    distinct.unwrap_or_else(|| format!("FYI: {text}"))
}

/// Whether two texts look the same from a distance, as `Reminder` and `Remember` do.
fn starts_alike(text: &str, other: &str) -> bool {
    text.chars().take(2).eq(other.chars().take(2))
}

fn with_other_opening(text: &str) -> Option<String> {
    let (opening, rest) = text.split_once(' ')?;
    let word = opening.trim_end_matches([',', '!']);
    let (_, other) = OPENINGS.iter().find(|(known, _)| known.eq_ignore_ascii_case(word))?;
    Some(format!("{other}{} {rest}", &opening[word.len()..]))
}

fn with_sentences_swapped(text: &str) -> Option<String> {
    let (first, second) = text.split_once(". ")?;
    // A single word before a full stop is an abbreviation, as in "Dr. Lee".
    let are_sentences = first.contains(' ') && second.ends_with('.') && !second.starts_with(first);
    are_sentences.then(|| format!("{} {first}.", capital(second)))
}

/// `Chairs for the Berlin office` becomes `Berlin office: chairs`.
fn with_parts_swapped(heading: &str) -> Option<String> {
    let (subject, detail) = [" for ", ", ", " - "].into_iter().find_map(|joint| heading.split_once(joint))?;
    let detail = detail.strip_prefix("the ").unwrap_or(detail).trim_end_matches('.');
    let is_reordered = !detail.is_empty() && !subject.is_empty() && !detail.starts_with(subject);
    is_reordered.then(|| format!("{}: {}", capital(detail), within_sentence(subject)))
}

/// The text without its capital, unless it may be a name or an acronym.
fn within_sentence(text: &str) -> String {
    if text.chars().skip(1).any(char::is_uppercase) { text.to_owned() } else { text.to_lowercase() }
}

/// `Printer is jammed` becomes `Jammed printer`, and `Invoice for March` becomes `March invoice`.
fn as_noun_phrase(heading: &str) -> Option<String> {
    let words: Vec<&str> = heading.split_whitespace().collect();
    let (noun, details, modifier) = match words[..] {
        [noun, ref details @ .., "is" | "are", state] if state.ends_with("ed") || state == "broken" => {
            (noun, details, state)
        }
        [noun, "for", purpose] => (noun, &[][..], purpose),
        _ => return None,
    };
    let noun = within_sentence(noun);
    Some([&[&*capital(modifier), &noun], details].concat().join(" "))
}
