//! Errors with a path, a position and the allowed values:
//!
//! ```text
//! maxAttempts: found 300, allowed: a whole number from 0 to 255 (line 1, column 35)
//! ```

use std::fmt::{self, Display};

use serde::de::{self, Expected, Unexpected};

use crate::model::text::{Text, fit};

/// The maximum width of quoted user text, in columns.
const QUOTE_COLUMNS: usize = 60;
/// The longest unknown name for which a spelling is suggested.
const MISSPELLING_CHARS_MAX: usize = 60;
/// How many characters are kept at each end of a long path.
const PATH_END_CHARS: usize = 100;

/// What serde says that it expects in place of a `Vec`.
const SERDE_ARRAY: &str = "a sequence";

/// One error in a JSON document. All its text is safe to print.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// The path of the value, such as `fault[0].request.delay`. Empty for the root.
    pub path: String,
    /// Line and column in the text, each counted from 1, the column in characters.
    pub at: Option<(usize, usize)>,
    /// The problem and the allowed values.
    pub message: String,
    pub(super) kind: ErrorKind,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ErrorKind {
    WrongValue,
    /// Keeps the value, so that [`with_schema_hints`] can write a better message.
    NotAnArray {
        found: String,
    },
    MissingField,
    UnknownField {
        suggestion: Option<&'static str>,
        allowed: &'static [&'static str],
    },
}

/// The errors of a document, sorted by position. Displays one per line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Errors(Vec<Error>);

impl Error {
    /// An error about the current value. Callers add its path and position as it propagates.
    pub(super) fn new(message: impl Into<String>) -> Self {
        Self::at_path("", message)
    }

    /// An error about the value at `path`, without a position.
    pub fn at_path(path: impl Into<String>, message: impl Into<String>) -> Self {
        Self { path: path.into(), at: None, message: message.into(), kind: ErrorKind::WrongValue }
    }

    /// For example, `found a plain string, allowed: an object`.
    pub(super) fn unexpected_value(found: impl Display, allowed: impl Display) -> Self {
        Self::new(format!("found {found}, allowed: {allowed}"))
    }

    /// `found "x" (did you mean "b"?), allowed: a, b or c`. `other_choice`, such as "an object", ends the list.
    pub fn unknown_name(name: &str, allowed: &[&str], other_choice: Option<&str>) -> Self {
        let choice = one_of(&[allowed, other_choice.as_slice()].concat());
        Self::new(format!("found {}{}, allowed: {choice}", quote(name), did_you_mean(similar_name(name, allowed))))
    }

    /// Whether a required field is missing.
    pub fn is_missing(&self) -> bool {
        self.kind == ErrorKind::MissingField
    }

    pub(super) const fn is_unknown_field(&self) -> bool {
        matches!(self.kind, ErrorKind::UnknownField { .. })
    }

    /// Prefixes the error's path with `path`. Under `fault`, `name` becomes `fault.name` and `[0]` becomes `fault[0]`.
    pub(super) fn prefixed_with_path(mut self, path: &str) -> Self {
        let needs_dot = !path.is_empty() && !self.path.is_empty() && !self.path.starts_with('[');
        let separator = if needs_dot { "." } else { "" };
        self.path = format!("{path}{separator}{}", self.path);
        self
    }

    #[cold]
    pub(super) fn prefixed_with_field(self, name: &str) -> Self {
        self.prefixed_with_path(&field_segment(name))
    }

    /// Whether this error reports a misspelling of the field at `path`, such as `strategy.kye` for `strategy.key`.
    pub(super) fn is_misspelling_of(&self, path: &str) -> bool {
        let ErrorKind::UnknownField { suggestion: Some(suggestion), .. } = self.kind else { return false };
        match (self.path.rsplit_once('.'), path.rsplit_once('.')) {
            (Some((error_object, _)), Some((object, name))) => error_object == object && suggestion == name,
            // Both are fields of the root.
            (None, None) => suggestion == path,
            _ => false,
        }
    }

    pub(super) fn with_position_if_missing(mut self, position: impl FnOnce() -> (usize, usize)) -> Self {
        self.at = self.at.or_else(|| Some(position()));
        self
    }
}

/// A field name as a path segment: `delay`, or `["a b"]` if it needs quoting.
pub(super) fn field_segment(name: &str) -> String {
    let is_identifier = !name.is_empty() && name.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'_' || b == b'-');
    if is_identifier { fit(name, QUOTE_COLUMNS, "…") } else { format!("[{}]", quote(name)) }
}

impl Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let length = self.path.chars().count();
        if length > 2 * PATH_END_CHARS {
            let head: String = self.path.chars().take(PATH_END_CHARS).collect();
            let tail: String = self.path.chars().skip(length - PATH_END_CHARS).collect();
            write!(f, "{head}…{tail}: ")?;
        } else if length > 0 {
            write!(f, "{}: ", self.path)?;
        }
        f.write_str(&self.message)?;
        match self.at {
            Some((line, column)) => write!(f, " (line {line}, column {column})"),
            None => Ok(()),
        }
    }
}

impl std::error::Error for Error {}

impl Errors {
    pub(super) fn map(self, change: impl Fn(Error) -> Error) -> Self {
        self.0.into_iter().map(change).collect::<Vec<_>>().into()
    }

    /// Prefixes each error's path with `path`.
    pub fn under(self, path: &str) -> Self {
        self.map(|error| error.prefixed_with_path(path))
    }

    /// Removes the positions, for generated text that the user never sees.
    pub fn without_lines(self) -> Self {
        self.map(|error| Error { at: None, ..error })
    }

    /// Moves the errors to line `line` (from 1), for a document that is one line of a file.
    pub fn on_line(self, line: usize) -> Self {
        self.map(|error| Error { at: Some((line, error.at.map_or(1, |(_, column)| column))), ..error })
    }
}

impl Display for Errors {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lines: Vec<String> = self.0.iter().map(Error::to_string).collect();
        f.write_str(&lines.join("\n"))
    }
}

impl std::error::Error for Errors {}

impl From<Error> for Errors {
    fn from(error: Error) -> Self {
        Self(vec![error])
    }
}

impl From<Vec<Error>> for Errors {
    fn from(mut errors: Vec<Error>) -> Self {
        errors.sort_by_key(|error| error.at);
        Self(errors)
    }
}

impl IntoIterator for Errors {
    type Item = Error;
    type IntoIter = std::vec::IntoIter<Error>;
    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl de::Error for Error {
    fn custom<T: Display>(message: T) -> Self {
        Self::new(Text::new(&message.to_string()).as_str())
    }

    fn invalid_type(found: Unexpected<'_>, allowed: &dyn Expected) -> Self {
        let found = describe_found(&found);
        let allowed = allowed.to_string();
        let error = Self::unexpected_value(&found, describe_expected(&allowed));
        if allowed == SERDE_ARRAY { Self { kind: ErrorKind::NotAnArray { found }, ..error } } else { error }
    }

    fn invalid_value(found: Unexpected<'_>, allowed: &dyn Expected) -> Self {
        Self::invalid_type(found, allowed)
    }

    fn invalid_length(length: usize, allowed: &dyn Expected) -> Self {
        Self::unexpected_value(format_args!("{length} items"), allowed)
    }

    fn unknown_variant(variant: &str, allowed: &'static [&'static str]) -> Self {
        Self::unknown_name(variant, allowed, None)
    }

    fn unknown_field(field: &str, allowed: &'static [&'static str]) -> Self {
        let suggestion = similar_name(field, allowed);
        let message = format!("unknown field{}; allowed: {}", did_you_mean(suggestion), field_list(allowed));
        Self { kind: ErrorKind::UnknownField { suggestion, allowed }, ..Self::at_path(field_segment(field), message) }
    }

    fn missing_field(field: &'static str) -> Self {
        Self { kind: ErrorKind::MissingField, ..Self::at_path(field, "missing field") }
    }
}

/// Improves an error's message with facts from the file's schema.
///
/// `valid_values` describes the values at the error's path, and is `None` if the schema lacks that path. `proper_place`
/// completes the sentence "it belongs …", for a mistake such as writing `maxAttempts` outside `strategy`.
pub fn with_schema_hints(mut error: Error, valid_values: Option<&str>, proper_place: Option<&str>) -> Error {
    error.message = match (&error.kind, valid_values, proper_place) {
        (ErrorKind::MissingField, Some(allowed), _) => format!("{}, allowed: {allowed}", error.message),
        (ErrorKind::NotAnArray { found }, Some(allowed), _) => Error::unexpected_value(found, allowed).message,
        // The field is misplaced: it resembles no field here, and the schema has it only elsewhere.
        (ErrorKind::UnknownField { suggestion: None, allowed: fields }, None, Some(proper_place)) => {
            format!("unknown field here, it belongs {proper_place}; allowed: {}", field_list(fields))
        }
        _ => return error,
    };
    error
}

fn field_list(fields: &[&str]) -> String {
    if fields.is_empty() { "none".to_owned() } else { fields.join(", ") }
}

/// Quotes user text for an error message, sanitised and truncated to 60 columns.
pub fn quote(raw: &str) -> String {
    // Avoid escaping a megabyte to show 60 columns of it. The factor leaves room for characters without width.
    let head: String = raw.chars().take(4 * QUOTE_COLUMNS).collect();
    let safe = Text::new(&head).replace('"', "\\\"");
    format!("\"{}\"", fit(&safe, QUOTE_COLUMNS, "…"))
}

/// `a`, `a or b`, `a, b or c`.
pub fn one_of(choice: &[&str]) -> String {
    match choice {
        [] => "nothing".to_owned(),
        [only] => (*only).to_owned(),
        [most @ .., last] => format!("{} or {last}", most.join(", ")),
    }
}

fn did_you_mean(suggestion: Option<&str>) -> String {
    suggestion.map_or_default(|name| format!(" (did you mean \"{name}\"?)"))
}

/// The allowed name that `name` probably misspells: `maxAttempts` for `maxAttemps`.
fn similar_name<'a>(name: &str, allowed: &[&'a str]) -> Option<&'a str> {
    let length = name.chars().count();
    // Computing an edit distance takes quadratic time, and no allowed name is anywhere near as long.
    if length > MISSPELLING_CHARS_MAX {
        return None;
    }
    let lower = name.to_lowercase();
    // Allow one typing error for every three characters, and at least one.
    let near = allowed
        .iter()
        .map(|candidate| (strsim::damerau_levenshtein(&lower, &candidate.to_lowercase()), candidate))
        .filter(|(distance, candidate)| *distance <= (length.min(candidate.len()) / 3).max(1))
        .min_by_key(|(distance, _)| *distance);
    near.map(|(_, candidate)| *candidate)
}

/// Translates serde's expectation, such as `u8`, for the file's author.
fn describe_expected(allowed: &str) -> String {
    match allowed {
        "a boolean" => "true or false".to_owned(),
        SERDE_ARRAY => "an array".to_owned(),
        "f32" | "f64" => "a number".to_owned(),
        // An enum variant without data is written as its name alone.
        "unit" => "a plain string".to_owned(),
        _ => match allowed.strip_prefix('u').and_then(|bits| bits.parse::<u32>().ok()) {
            // Even a `u64` is limited to 53 bits, beyond which double precision rounds integers.
            Some(bits) => format!("a whole number from 0 to {}", (1_u64 << bits.min(53)) - 1),
            None => allowed.to_owned(),
        },
    }
}

fn describe_found(found: &Unexpected<'_>) -> String {
    match found {
        Unexpected::Str(text) => quote(text),
        Unexpected::Bool(value) => value.to_string(),
        Unexpected::Unsigned(number) => number.to_string(),
        Unexpected::Signed(number) => number.to_string(),
        Unexpected::Float(number) => format!("{number:?}"),
        Unexpected::Unit | Unexpected::Option => "null".to_owned(),
        Unexpected::Seq => "an array".to_owned(),
        Unexpected::Map => "an object".to_owned(),
        other => Text::new(&other.to_string()).to_string(),
    }
}
