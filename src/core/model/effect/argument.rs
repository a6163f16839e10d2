//! An effect's arguments as an audience reads them. `acme` and `$49.00` stand alone, but `1` needs its name:
//! `quantity 1`.

use std::fmt;
use std::io::Cursor;

use serde_json::Value;

use super::{Effect, SHOWN_COLUMNS};
use crate::model::Text;
use crate::model::task::Args;
use crate::model::text::{fit, width};
use crate::model::wording::is_free_text;

/// A text of at most this width, such as `XL`, means nothing without the name of its argument.
const SHORT_CODE_COLUMNS: usize = 2;

/// One argument, such as `quantity 1`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DisplayedArgument {
    /// `None` if the value can stand alone.
    pub name: Option<String>,
    /// Shortened, and safe to print.
    pub value: String,
    /// Whether the value is prose, such as a message, and not a name or an address.
    pub is_free_text: bool,
}

impl DisplayedArgument {
    /// The arguments that the effect shows. If several values contain spaces, they get quotes to keep them
    /// apart: `"Ann Lee", "March invoice"`.
    pub fn all_for(effect: &Effect, args: &Args) -> Vec<Self> {
        Self::all_truncated_to(effect, args, SHOWN_COLUMNS)
    }

    /// Like [`Self::all_for`], with at most `columns` for each value.
    pub fn all_truncated_to(effect: &Effect, args: &Args, columns: usize) -> Vec<Self> {
        let names = effect.displayed_argument_names(args);
        let has_several_phrases = names.iter().filter(|name| is_phrase(name, args)).count() > 1;

        let mut arguments = Vec::with_capacity(names.len());
        for name in names {
            let value = Effect::truncated_value(name, args, columns);
            let is_free_text = is_free_text(name, &value);
            let value = if has_several_phrases && is_phrase(name, args) { format!("\"{value}\"") } else { value };
            let name = if needs_name(name, args) { Some(fit(&Text::new(name), SHOWN_COLUMNS, "...")) } else { None };
            arguments.push(Self { name, value, is_free_text });
        }
        arguments
    }

    /// Like [`Self::all_for`], as texts.
    pub fn texts(effect: &Effect, args: &Args) -> Vec<String> {
        Self::all_for(effect, args).iter().map(Self::to_string).collect()
    }

    /// Like [`Self::texts`], with the name of each argument: `("amountCents", "$49.00")`.
    pub fn names_and_texts<'a>(effect: &'a Effect, args: &'a Args) -> impl Iterator<Item = (&'a str, String)> {
        effect.displayed_argument_names(args).into_iter().zip(Self::texts(effect, args))
    }

    /// Whether the value is worth showing if there is no room for its name: `5521` is, but `1` and `true` are not.
    pub fn is_useful_without_name(&self) -> bool {
        if self.name.is_none() {
            return true;
        }
        // A value that needs its name is a short code, a number, or one of the words `true`, `false` and `null`.
        let is_word = self.value.starts_with(char::is_alphabetic);
        width(&self.value) > SHORT_CODE_COLUMNS && !is_word
    }
}

/// Whether an argument is a string with a space in its visible part.
fn is_phrase(name: &str, args: &Args) -> bool {
    args.map()[name].is_string() && Effect::truncated_value(name, args, SHOWN_COLUMNS).contains(' ')
}

/// Whether an argument's value is unclear on its own. A customer is always clear. So is an amount, because it is shown
/// as `$49.00`.
fn needs_name(name: &str, args: &Args) -> bool {
    match &args.map()[name] {
        Value::Number(_) | Value::Bool(_) | Value::Null => name != "amountCents",
        Value::String(text) => (1..=SHORT_CODE_COLUMNS).contains(&text.len()) && name != "customer",
        Value::Array(_) | Value::Object(_) => false,
    }
}

impl fmt::Display for DisplayedArgument {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.name {
            Some(name) => write!(f, "{name} {}", self.value),
            None => f.write_str(&self.value),
        }
    }
}

/// A string's text, or any other value's JSON, sanitised. A long value breaks off well beyond `columns`, so that the
/// caller sees that it does not fit, cuts it to size and adds "...".
///
/// An argument can be huge, so only about as much is read as can be shown.
pub(super) fn leading_text(value: &Value, columns: usize) -> String {
    // A character has up to 4 bytes. Sanitising drops some characters, so the limit doubles until it is enough.
    let mut limit = 4 * columns.max(1);
    loop {
        let bytes = first_bytes(value, limit);
        let whole_characters = bytes.utf8_chunks().next().map_or("", |chunk| chunk.valid());
        let text = Text::new(whole_characters);
        let is_complete = bytes.len() < limit;
        let is_clearly_too_wide = width(&text) > 2 * columns;
        if is_complete || is_clearly_too_wide {
            return text.as_str().to_owned();
        }
        limit *= 2;
    }
}

/// At most `limit` bytes, which may end within a character.
fn first_bytes(value: &Value, limit: usize) -> Vec<u8> {
    if let Value::String(text) = value {
        return text.as_bytes()[..text.len().min(limit)].to_vec();
    }
    let mut bytes = vec![0; limit];
    let mut cursor = Cursor::new(&mut bytes[..]);
    // Writing fails when the buffer is full, which ends the walk through the value.
    _ = serde_json::to_writer(&mut cursor, value);
    let written = usize::try_from(cursor.position()).unwrap_or(limit);
    bytes.truncate(written);
    bytes
}
