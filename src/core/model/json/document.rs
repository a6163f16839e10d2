//! A parsed JSON document that can map a path back to a line and column.

use serde::de::DeserializeOwned;
use serde_json::Value;
use serde_json::value::RawValue;

use super::de::StrictDeserializer;
use super::error::{Error, Errors, field_segment};
use super::order::FieldOrder;
use super::path;
use super::source::{FieldPart, SourceText};
use super::syntax::{self, line_and_column};

/// The maximum nesting depth.
pub const DEPTH_MAX: usize = 64;
/// The maximum size of a document: 1 MiB.
pub const BYTES_MAX: usize = 1 << 20;
/// The largest safe integer in double precision: 2^53 - 1 (RFC 7493, section 2.2).
pub const WHOLE_MAX: u64 = (1 << 53) - 1;
/// The maximum number of errors reported per document.
const ERRORS_MAX: usize = 20;
/// The top-level field that tells an editor where the file's JSON Schema is.
pub(crate) const SCHEMA_FIELD: &str = "$schema";

/// A parsed JSON value together with its source text.
#[derive(Clone, Debug)]
pub struct Document<'a> {
    text: &'a str,
    value: Value,
    /// The order of the fields in `text`, which `value` does not keep.
    order: FieldOrder,
}

impl<'a> Document<'a> {
    /// Parses JSON (RFC 8259) as I-JSON (RFC 7493), skipping a byte order mark.
    ///
    /// # Errors
    ///
    /// Invalid syntax, more than [`BYTES_MAX`] bytes or [`DEPTH_MAX`] levels, duplicate fields (RFC 7493, section 2.3),
    /// lone surrogates (2.1), and integers that double precision would round (2.2).
    pub fn parse(text: &'a str) -> Result<Self, Error> {
        if text.len() > BYTES_MAX {
            return Err(Error::unexpected_value(
                format_args!("{} bytes", text.len()),
                format_args!("at most {BYTES_MAX} bytes"),
            ));
        }
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        // Validate the whole text first, so that syntax errors have absolute positions.
        let raw: &RawValue = serde_json::from_str(text).map_err(|error| syntax::explain(text, &error))?;
        let (value, order) = SourceText { text }.parse_root(raw)?;
        Ok(Self { text, value, order })
    }

    /// Parses a scenario, a lesson or a challenge. Its `$schema` is only for the author's editor, so it is left out.
    pub(crate) fn parse_authored(text: &'a str) -> Result<Self, Errors> {
        let mut document = Self::parse(text)?;
        if document.value.get(SCHEMA_FIELD).is_some() {
            let path = field_segment(SCHEMA_FIELD);
            document.read_at::<String>(&path)?;
            path::remove_field(&mut document.value, &path);
        }
        Ok(document)
    }

    /// Deserializes the whole document, converts it, and adds positions to the errors of the conversion.
    pub(crate) fn convert<Parsed: DeserializeOwned, T>(
        &self,
        convert: impl FnOnce(Parsed) -> Result<T, Errors>,
    ) -> Result<T, Errors> {
        convert(self.read()?).map_err(|errors| {
            // Limit the number of errors first, because finding each position reads the whole text.
            let first_errors: Vec<Error> = errors.into_iter().take(ERRORS_MAX).collect();
            self.placed(first_errors.into())
        })
    }

    /// Deserializes the whole document.
    pub fn read<T: DeserializeOwned>(&self) -> Result<T, Errors> {
        self.read_at("")
    }

    /// Deserializes the value at `path`, such as `chapters[2].beats[0]`.
    ///
    /// Serde stops at the first error. To find the others, this removes the invalid field from a copy of the document,
    /// and deserializes again. For `{"seed": -1, "horizon": true}`, the first pass reports `seed`, and the second pass
    /// sees only `{"horizon": true}` and reports `horizon`.
    pub fn read_at<T: DeserializeOwned>(&self, path: &str) -> Result<T, Errors> {
        let mut error = match deserialize(&self.value, &self.order, path) {
            Ok(value) => return Ok(value),
            Err(error) => error,
        };

        let mut search = ErrorSearch { remaining: self.value.clone(), removed_fields: Vec::new(), errors: Vec::new() };
        loop {
            let field = search.field_to_remove(&error);
            search.report(error);
            let is_whole_value_invalid = !path::is_strictly_inside(&field, path);
            if is_whole_value_invalid || search.errors.len() >= ERRORS_MAX {
                break;
            }
            let was_removed = search.remove(field);
            if !was_removed {
                break;
            }

            match deserialize::<T>(&search.remaining, &self.order, path) {
                Ok(_) => break,
                Err(next) => error = next,
            }
        }

        let with_position = |error: Error| Error { at: Some(self.position_of(&error)), ..error };
        Err(search.errors.into_iter().map(with_position).collect::<Vec<_>>().into())
    }

    /// The line and column (from 1, in characters) of the value at `path`, or of its field name if `of_name`. For a
    /// missing value, the position of its parent.
    pub fn place(&self, path: &str, of_name: bool) -> (usize, usize) {
        let part = if of_name { FieldPart::Name } else { FieldPart::Value };
        let source = SourceText { text: self.text };
        let offset = serde_json::from_str(self.text).map(|root| source.offset_of_path(root, path, part));
        line_and_column(self.text, offset.unwrap_or_default())
    }

    /// Adds a position to each error. [`Errors`] keeps itself sorted by position.
    pub fn placed(&self, errors: Errors) -> Errors {
        errors.map(|error| Error { at: error.at.or_else(|| Some(self.position_of(&error))), ..error })
    }

    /// The error for an unknown field points at its name. Any other error points at the value.
    fn position_of(&self, error: &Error) -> (usize, usize) {
        self.place(&error.path, error.is_unknown_field())
    }
}

/// Deserializes the value at `path`, or null if there is none. The error's path starts at `root`.
fn deserialize<T: DeserializeOwned>(root: &Value, order: &FieldOrder, path: &str) -> Result<T, Error> {
    let value = path::find(root, path).unwrap_or(&Value::Null);
    // Unlike `serde_json`, `StrictDeserializer` gives each error a path, and does not accept an array for a struct.
    T::deserialize(StrictDeserializer { value, order: order.at_path(path) })
        .map_err(|error| error.prefixed_with_path(path))
}

/// The state of the search for further errors in [`Document::read_at`].
struct ErrorSearch {
    /// The document without the fields that are known to be invalid.
    remaining: Value,
    /// The paths of those fields.
    removed_fields: Vec<String>,
    errors: Vec<Error>,
}

impl ErrorSearch {
    fn is_missing(&self, path: &str) -> bool {
        path::find(&self.remaining, path).is_none()
    }

    /// The field that holds the invalid value. If a required field is missing, its whole object is invalid.
    ///
    /// An array is removed as a whole, because removing one item would renumber the others.
    fn field_to_remove(&self, error: &Error) -> String {
        let field = path::without_trailing_indices(&error.path);
        let removed = if self.is_missing(&error.path) { path::parent_field(field) } else { field };
        removed.to_owned()
    }

    /// Adds an error, unless it only follows from an earlier one.
    fn report(&mut self, error: Error) {
        // Removing `strategy.key` can cause an error at that path, or at an enclosing one such as `strategy`.
        let is_caused_by_removal = self.removed_fields.iter().any(|field| path::starts_with(field, &error.path));
        // After `unknown field "titel"`, there is no need to say that `title` is missing.
        let is_misspelled =
            self.is_missing(&error.path) && self.errors.iter().any(|earlier| earlier.is_misspelling_of(&error.path));
        if !is_caused_by_removal && !is_misspelled {
            self.errors.push(error);
        }
    }

    /// Returns whether the field existed.
    fn remove(&mut self, field: String) -> bool {
        let existed = path::remove_field(&mut self.remaining, &field);
        self.removed_fields.push(field);
        existed
    }
}
