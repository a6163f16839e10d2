//! A strict JSON reader for retryscope's own files. It reports errors with their path, position and allowed values.
//!
//! This is a diagnostics layer over `serde_json`. A [`Document`] enforces I-JSON ([RFC 7493]): no duplicate fields,
//! lone surrogates, or integers beyond double precision. Deserializing never accepts an array for a struct, and
//! continues after an error. A type only needs `#[derive(Deserialize)]` with `deny_unknown_fields`:
//!
//! ```
//! use retryscope_core::model::json;
//!
//! #[derive(Debug, serde::Deserialize)]
//! #[serde(rename_all = "camelCase", deny_unknown_fields)]
//! struct Policy {
//!     max_attempts: u8,
//! }
//!
//! let errors = json::from_str::<Policy>(r#"{ "maxAttemps": 3, "maxAttempts": 300 }"#).unwrap_err();
//! assert_eq!(
//!     errors.to_string(),
//!     "maxAttemps: unknown field (did you mean \"maxAttempts\"?); allowed: maxAttempts (line 1, column 3)\n\
//!      maxAttempts: found 300, allowed: a whole number from 0 to 255 (line 1, column 35)",
//! );
//! ```
//!
//! To reject a value, use `serde::de::Error::invalid_value` (which quotes text safely), `serde::de::Error::custom`, or
//! the helpers [`whole`], [`text_or`] and [`preset_or`]. The path and position are added automatically.
//!
//! `serde_path_to_error` would only add the path: its messages still show users Rust names such as `u8`, and it still
//! accepts an array for a struct.
//!
//! [RFC 7493]: https://www.rfc-editor.org/rfc/rfc7493

mod de;
mod deprecated;
mod document;
pub(crate) mod error;
mod helpers;
mod order;
mod path;
mod source;
mod syntax;

pub use de::described;
#[allow(deprecated, reason = "kept at its released path")]
pub use deprecated::{Kind, Member, Node, Number, parse};
pub use document::{BYTES_MAX, DEPTH_MAX, Document, WHOLE_MAX};
pub use error::{Error, Errors, one_of, quote};
pub use helpers::{preset_or, text, text_or, whole};
pub use syntax::utf8;

use serde::de::DeserializeOwned;
use serde_json::Value;

#[expect(deprecated, reason = "keeps the released path")]
pub use super::deprecated::plain;

/// Deserializes a `T`, or returns all the errors found.
pub fn from_str<T: DeserializeOwned>(text: &str) -> Result<T, Errors> {
    Document::parse(text)?.read()
}

/// Like [`from_str`], then validates with `check` and adds positions to its errors.
pub fn checked<T: DeserializeOwned>(text: &str, check: impl Fn(&T) -> Result<(), Errors>) -> Result<T, Errors> {
    parse_and_convert(text, |value: T| check(&value).map(|()| value))
}

/// Like [`checked`], for a check that also converts the value.
pub(crate) fn parse_and_convert<Parsed: DeserializeOwned, T>(
    text: &str,
    convert: impl FnOnce(Parsed) -> Result<T, Errors>,
) -> Result<T, Errors> {
    let document = Document::parse(text)?;
    convert(document.read()?).map_err(|errors| {
        // Limit the number of errors first, because finding each position reads the whole text.
        let first_errors: Vec<Error> = errors.into_iter().take(document::ERRORS_MAX).collect();
        document.placed(first_errors.into())
    })
}

/// Formats a value as JSON, but a string without its quotes.
pub fn unquoted_text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
