//! Recognises *free text*: prose that a model can word differently without asking for something else.
//!
//! For example, a `description` can change from "March invoice" to "Bill for March", and still mean the same. A `date`
//! that changes from "3 March" to "4 March" does not. The main evidence is the argument's name.

use serde_json::Value;

/// An argument holds a message if its name ends with one of these, as `emailBody` does.
const MESSAGE_NAMES: [&str; 7] = ["body", "text", "message", "content", "comment", "instructions", "prompt"];
/// An argument holds a heading if its name ends with one of these. Both kinds are free text.
///
/// The line between the two lists is rough, as `comment` and `comments` show. It affects only the style of a generated
/// retry: a message may get a greeting, and a heading a label.
const HEADING_NAMES: [&str; 13] = [
    "title",
    "subject",
    "summary",
    "description",
    "note",
    "notes",
    "reason",
    "justification",
    "memo",
    "instruction",
    "remarks",
    "details",
    "comments",
];

/// Whether an argument is prose. A space is not enough evidence, because dates, addresses and queries have spaces too.
pub(crate) fn is_free_text(name: &str, text: &str) -> bool {
    text.contains(' ') && is_message_or_heading(name)
}

/// Whether a model's new value for an argument can mean the same as its old value. Any new text counts for a message or a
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

pub(super) fn is_message_or_heading(name: &str) -> bool {
    is_message(name) || ends_with_any(name, &HEADING_NAMES)
}

pub(super) fn is_message(name: &str) -> bool {
    ends_with_any(name, &MESSAGE_NAMES)
}

pub(super) fn ends_with_any(name: &str, endings: &[&str]) -> bool {
    let name = name.to_lowercase();
    endings.iter().any(|ending| name.ends_with(ending))
}
