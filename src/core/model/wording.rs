//! How a simulated model words a retry differently.
//!
//! The model changes one argument with *free text*, which is prose that it need not repeat exactly. The argument's name
//! tells whether that text is a *message* or a *heading*:
//!
//! | Argument | Kind | First attempt | Retry |
//! |---|---|---|---|
//! | `body` | Message | Your order has shipped | Please note: your order has shipped |
//! | `title` | Heading | Printer is jammed | Jammed printer |
//!
//! Generated wordings differ in their first word, because only a few words fit on the stage. Wordings from a user's
//! file may differ anywhere, so the stage shows an [`excerpt`].
//!
//! This file also recognises the rewordings in a user's file. [`Wordings::in_drift`] picks one from a strategy's drift,
//! and accepts nearly any changed text. [`is_rewording`] decides whether the meaning can be the same, so it also
//! rejects a `date` that changes from "3 March" to "4 March".

use serde_json::{Map, Value};

use crate::model::Task;
use crate::model::text::{capital, fit, width};

/// An argument holds a message if its name ends with one of these, as `emailBody` does.
const MESSAGE_NAMES: [&str; 7] = ["body", "text", "message", "content", "comment", "instructions", "prompt"];
/// An argument holds a heading if its name ends with one of these. Both lists are heuristics.
const HEADING_NAMES: [&str; 12] = [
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
const ADDED_ARGUMENT_NAME: &str = "description";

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

    /// The longest rewording in a strategy's `drift`: the arguments that a scenario file changes in a retry, such as
    /// `{"description": "Bill for March"}`.
    pub(crate) fn in_drift(task: &Task, drift: &Map<String, Value>) -> Option<Self> {
        let rewordings = drift.iter().filter_map(|(name, retry)| Self::of_change(task, name, retry.as_str()?));
        rewordings.max_by_key(|rewording| rewording.retry.len())
    }

    /// The two wordings if a retry sets the argument `name` to `retry`. `None` if that change is not a rewording.
    fn of_change(task: &Task, name: &str, retry: &str) -> Option<Self> {
        // Charging another customer or amount is a different payment, not the same payment in other words.
        let makes_another_payment = ["customer", "currency", "amountCents"].contains(&name);
        if makes_another_payment {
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

/// Whether an argument is prose. A space is not enough evidence, because dates, addresses and queries have spaces too.
pub(crate) fn is_free_text(name: &str, text: &str) -> bool {
    text.contains(' ') && is_message_or_heading(name)
}

/// Whether a new value for an argument can mean the same as its old value. Any new text counts for a message or a
/// heading. For other arguments, the text must look like prose, and its digits must stay the same.
pub(crate) fn is_rewording(name: &str, old: &Value, new: &Value) -> bool {
    let (Some(old), Some(new)) = (old.as_str(), new.as_str()) else { return false };
    if is_message_or_heading(name) {
        return true;
    }
    // "3 March" and "4 March" have spaces like prose, but other digits give another meaning.
    let digits = |text: &str| text.chars().filter(char::is_ascii_digit).collect::<String>();
    let may_be_prose = old.contains(' ') || new.contains(' ');
    // "Ann Lee" and "Bob Lee" also look like prose, but are different customers.
    let identifies_payment = ["customer", "currency"].contains(&name);
    may_be_prose && digits(old) == digits(new) && !identifies_payment
}

fn is_message_or_heading(name: &str) -> bool {
    ends_with_any(name, &MESSAGE_NAMES) || ends_with_any(name, &HEADING_NAMES)
}

fn ends_with_any(name: &str, endings: &[&str]) -> bool {
    let name = name.to_lowercase();
    endings.iter().any(|ending| name.ends_with(ending))
}

/// The same text in other words, or with a greeting or a label in front of it. `name` is the argument's name, and
/// `noun` is the word for the task's effect, such as `ticket`.
///
/// The first rule that applies, and changes how the text starts, wins:
///
/// | Kind | Text | Result |
/// |---|---|---|
/// | Any | Hi, Sam | Greetings, Sam |
/// | Any | It has shipped. Thank you. | Thank you. It has shipped. |
/// | Message | See you soon | Hello! See you soon |
/// | Heading | Printer is jammed | Jammed printer |
/// | Heading | Chairs for the Berlin office | Berlin office: chairs |
/// | Heading | Slow login | Ticket: Slow login (a `subject` gets "Regarding:") |
/// | Any | Help me (a message, which starts like "Hello!") | FYI: Help me |
fn reworded(name: &str, text: &str, noun: &str) -> String {
    let mut candidates = vec![with_other_opening(text), with_sentences_swapped(text)];
    if ends_with_any(name, &MESSAGE_NAMES) {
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

/// `Hi, Sam` becomes `Greetings, Sam`.
fn with_other_opening(text: &str) -> Option<String> {
    let (opening, rest) = text.split_once(' ')?;
    let word = opening.trim_end_matches([',', '!']);
    let (_, other) = OPENINGS.iter().find(|(known, _)| known.eq_ignore_ascii_case(word))?;
    let punctuation = &opening[word.len()..];
    // The text's own punctuation replaces that of the new opening.
    let other = if punctuation.is_empty() { other } else { other.trim_end_matches([',', ':']) };
    Some(format!("{other}{punctuation} {rest}"))
}

/// `It has shipped. Thank you.` becomes `Thank you. It has shipped.`
fn with_sentences_swapped(text: &str) -> Option<String> {
    let (first, second) = text.split_once(". ")?;
    // A single word before a full stop is an abbreviation, as in "Dr. Lee".
    let are_sentences = first.contains(' ') && second.ends_with('.');
    let changes_opening = !second.starts_with(first);
    (are_sentences && changes_opening).then(|| format!("{} {first}.", capital(second)))
}

/// `Chairs for the Berlin office` becomes `Berlin office: chairs`.
fn with_parts_swapped(heading: &str) -> Option<String> {
    let (subject, detail) = [" for ", ", ", " - "].into_iter().find_map(|separator| heading.split_once(separator))?;
    let detail = detail.strip_prefix("the ").unwrap_or(detail).trim_end_matches('.');
    let is_reordered = !detail.is_empty() && !subject.is_empty() && !detail.starts_with(subject);
    is_reordered.then(|| format!("{}: {}", capital(detail), lowercase_unless_name(subject)))
}

/// The text without its capital, unless it may be a name or an acronym.
fn lowercase_unless_name(text: &str) -> String {
    if text.chars().skip(1).any(char::is_uppercase) { text.to_owned() } else { text.to_lowercase() }
}

/// `Printer is jammed` becomes `Jammed printer`, and `Invoice for March` becomes `March invoice`.
fn as_noun_phrase(heading: &str) -> Option<String> {
    let words: Vec<&str> = heading.split_whitespace().collect();
    let (noun, details, modifier) = match words[..] {
        // In `Printer on floor 2 is jammed`, the details are `on floor 2`. They stay after the noun.
        [noun, ref details @ .., "is" | "are", state] if state.ends_with("ed") || state == "broken" => {
            (noun, details, state)
        }
        [noun, "for", purpose] => (noun, &[][..], purpose),
        _ => return None,
    };
    let opening = format!("{} {}", capital(modifier), lowercase_unless_name(noun));
    Some([&[opening.as_str()], details].concat().join(" "))
}
