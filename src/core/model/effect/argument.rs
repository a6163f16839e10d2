//! An effect's arguments as an audience reads them. `acme` and `$49.00` stand alone, but `1` needs its name:
//! `quantity 1`.

use std::fmt;

use serde_json::Value;

use super::{Effect, SHOWN_COLUMNS};
use crate::model::Text;
use crate::model::task::Args;
use crate::model::text::{fit, width};

/// A text of at most this width, such as `XL`, says as little as a number.
const CODE_COLUMNS: usize = 2;

/// A displayed argument.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Argument {
    /// `None` if the value can stand alone.
    pub name: Option<String>,
    /// Shortened, and safe to print.
    pub value: String,
}

impl Argument {
    /// The arguments of [`Effect::shown`]. If several are phrases, they get quotes, so that they do not read as one.
    pub fn all(effect: &Effect, args: &Args) -> Vec<Self> {
        Self::within(effect, args, SHOWN_COLUMNS)
    }

    /// The same, with at most `columns` for each value.
    pub fn within(effect: &Effect, args: &Args, columns: usize) -> Vec<Self> {
        let names = effect.shown_names(args);
        let is_phrase = |name: &str| args.map()[name].is_string() && Effect::part(name, args).contains(' ');
        let has_several_phrases = names.iter().filter(|name| is_phrase(name)).count() > 1;

        let mut arguments = Vec::with_capacity(names.len());
        for name in names {
            let value = Effect::part_within(name, args, columns);
            let value = if has_several_phrases && is_phrase(name) { format!("\"{value}\"") } else { value };
            let needs_name = match &args.map()[name] {
                Value::Number(_) | Value::Bool(_) | Value::Null => name != "amountCents",
                Value::String(text) => !text.is_empty() && text.len() <= CODE_COLUMNS && name != "customer",
                Value::Array(_) | Value::Object(_) => false,
            };
            let name = if needs_name { Some(fit(&Text::new(name), SHOWN_COLUMNS, "...")) } else { None };
            arguments.push(Self { name, value });
        }
        arguments
    }

    /// The same, as texts.
    pub fn texts(effect: &Effect, args: &Args) -> Vec<String> {
        Self::all(effect, args).iter().map(Self::to_string).collect()
    }

    /// Whether the value is worth showing if there is no room for its name: `5521` is, but `1` and `true` are not.
    pub fn is_recognisable(&self) -> bool {
        self.name.is_none() || (width(&self.value) > CODE_COLUMNS && !self.value.starts_with(char::is_alphabetic))
    }
}

impl fmt::Display for Argument {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.name {
            Some(name) => write!(f, "{name} {}", self.value),
            None => f.write_str(&self.value),
        }
    }
}
