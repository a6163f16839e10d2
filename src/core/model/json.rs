//! Strict reading of JSON, with errors that say where, what was found and what is allowed, all of a file together.
//!
//! `serde_json` reads the text; what stands here is what it does not do. A [`Document`] refuses what I-JSON ([RFC 7493])
//! does not allow and could hide a mistake: doubled names, half characters, whole numbers that double precision does not
//! hold. Reading a type from it never takes an array for a struct, says every problem in one form of words, and goes on
//! after one as long as what it finds then is true. A type needs no more than `#[derive(Deserialize)]` with
//! `deny_unknown_fields`:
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
//! What does not hold for a value is said with `serde::de::Error::invalid_value(Unexpected::Str(text), &"what is allowed")`,
//! which quotes the text safely, with `serde::de::Error::custom`, or with the helpers [`whole`], [`text_or`] and
//! [`preset_or`]; path and place are added on the way up.
//!
//! `serde_path_to_error` would track the path, and no more: its errors keep `serde_json`'s words, which say `u8` and
//! `struct Policy` to whoever wrote a file, and an array still stands for a struct. With a deserializer of our own for
//! those two, the path is two lines of it.
//!
//! [RFC 7493]: https://www.rfc-editor.org/rfc/rfc7493

mod de;
mod document;
mod error;
mod forms;

pub use de::described;
pub use document::{BYTES_MAX, DEPTH_MAX, Document, WHOLE_MAX, utf8};
pub use error::{Error, Errors, one_of, quote};
pub use forms::{preset_or, text, text_or, whole};

use serde::de::DeserializeOwned;
use serde_json::Value;

/// Reads a `T` from a JSON text, or says all that is wrong with the values in it.
pub fn from_str<T: DeserializeOwned>(text: &str) -> Result<T, Errors> {
    Document::parse(text)?.read()
}

/// The same for a type that `check` holds to more than its fields say; what that finds gets its place in the text.
pub fn checked<T: DeserializeOwned>(text: &str, check: impl Fn(&T) -> Result<(), Errors>) -> Result<T, Errors> {
    let document = Document::parse(text)?;
    let value = document.read()?;
    check(&value).map_err(|errors| document.placed(errors)).map(|()| value)
}

/// A value as it stands in a file; a word without its quotes.
pub fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
