//! Says a text again in other words, as a model might in a retry.
//!
//! The result starts differently, because only a few words fit on the stage. The rules depend on whether the text is a
//! *message*, such as an e-mail's body, or a *heading*, such as a ticket's title.

use super::free_text::{ends_with_any, is_message};
use crate::model::text::capital;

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

/// The same text in other words, or with a greeting or a label in front of it. `name` is the argument's name, and
/// `noun` is the word for the task's effect, such as `ticket`.
///
/// The first rule that applies, and changes the text's first two letters, wins:
///
/// | Kind | Text | Result |
/// |---|---|---|
/// | Any | Hi, Sam | Greetings, Sam |
/// | Any | It has shipped. Thank you. | Thank you. It has shipped. |
/// | Message | See you soon | Hello! See you soon |
/// | Heading | Printer is jammed | Jammed printer |
/// | Heading | Chairs for the Berlin office | Berlin office: chairs |
/// | Heading | Slow login | Ticket: Slow login (a `subject` gets "Regarding:") |
/// | Fallback | Help me (a message, for which "Hello!" would keep the "He") | FYI: Help me |
pub(super) fn reworded(name: &str, text: &str, noun: &str) -> String {
    let mut candidates = vec![with_other_opening(text), with_sentences_swapped(text)];
    if is_message(name) {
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
