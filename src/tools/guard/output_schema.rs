//! Predicts whether an official MCP SDK throws on the structured content of a result, given the tool's `outputSchema`.
//! If it does, the model sees an error, and may retry a call that succeeded.
//!
//! The SDKs read a schema differently, so the content is validated in the [`Dialect`] of each. For example, only
//! Python rejects a `null` under `"nullable": true`, and only TypeScript rejects the path `/orders/1` under
//! `"format": "uri"`. Content is accepted only if Python's SDK and both major versions of TypeScript's certainly accept
//! it. `.ci/guard` compares this prediction with the real SDKs.
//!
//! The server writes both the schema and the content, and the validation library has no limits of its own. So the
//! library only gets a copy of the schema, whose size and depth [`rewrite()`] has limited. It runs on a thread with a
//! large stack. Our wrapper, [`Validator`], adds a deadline.
//!
//! A value is *undecidable* if the guard cannot tell what an SDK does with it. The guard then assumes that the SDK may
//! throw.
//!
//! Content that is not accepted gets a second check, of its *shape*: its required fields and types. A malformed date
//! still counts as a success, but a result without its required `id` does not prove one.

mod dialect;
mod formats;
pub(super) mod pattern;
mod quirks;
mod rewrite;
mod survey;
#[cfg(test)]
mod tests;
mod validator;

use std::sync::OnceLock;
use std::time::Duration;
use std::{fmt, thread};

use serde_json::Value;

use self::dialect::{Dialect, Draft};
use self::rewrite::rewrite;
use self::validator::{Validator, Validity};
use super::clock::Clock;

/// Enough for the deepest JSON under the deepest schema that [`rewrite()`] accepts. Only the used part takes memory.
const STACK_BYTES: usize = 128 * 1024 * 1024;
/// The time limit of each validator.
const TIME_MAX: Duration = Duration::from_secs(1);
/// Under a recursive schema, Python may run out of stack on deeper content.
const CONTENT_DEPTH_MAX: usize = 24;

/// Whether the TypeScript and Python SDKs will accept a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Conformance {
    /// No SDK throws.
    AllSdksAccept,
    /// An SDK throws, or that cannot be ruled out.
    SdkMayThrow,
    /// The content lacks a required field or has a wrong type, on which SDKs throw.
    WrongShape,
}

/// A tool's schema. Validators are compiled when they are first needed, and are `None` if the schema cannot be used.
pub(super) struct OutputSchema {
    source: Value,
    /// Imitate the TypeScript and Python SDKs. Content that passes all of them is `AllSdksAccept`.
    sdk_validators: OnceLock<Option<Vec<Validator>>>,
    /// Checks only required fields and types. Content that fails even this is `WrongShape`.
    shape_validator: OnceLock<Option<Validator>>,
}

impl fmt::Debug for OutputSchema {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.source.fmt(f)
    }
}

impl OutputSchema {
    pub(super) const fn new(source: Value) -> Self {
        Self { source, sdk_validators: OnceLock::new(), shape_validator: OnceLock::new() }
    }

    /// A schema whose `$id` another schema may have taken. The TypeScript SDK would validate with that other one, so no
    /// content counts as `AllSdksAccept`.
    pub(super) fn with_conflicting_id(source: Value) -> Self {
        Self { source, sdk_validators: OnceLock::from(None), shape_validator: OnceLock::new() }
    }

    /// The content is `SdkMayThrow` if the validation thread cannot start, or panics.
    pub(super) fn check(&self, content: &Value, clock: &dyn Clock) -> Conformance {
        self.check_within(content, clock.timeout(TIME_MAX))
    }

    fn check_within(&self, content: &Value, time_max: Duration) -> Conformance {
        let checked = thread::scope(|scope| {
            let builder = thread::Builder::new().name("output schema".to_owned()).stack_size(STACK_BYTES);
            builder.spawn_scoped(scope, || self.check_on_this_thread(content, time_max)).ok()?.join().ok()
        });
        checked.unwrap_or(Conformance::SdkMayThrow)
    }

    fn check_on_this_thread(&self, content: &Value, time_max: Duration) -> Conformance {
        if nesting_depth(content) <= CONTENT_DEPTH_MAX
            && let Some(validators) = self.sdk_validators.get_or_init(|| compile_for_sdks(&self.source))
            && validators.iter().all(|validator| validator.validate(content, time_max) == Validity::Valid)
        {
            return Conformance::AllSdksAccept;
        }

        let validator =
            self.shape_validator.get_or_init(|| Validator::compile(rewrite(&self.source, Dialect::ShapeOnly)?));
        match validator.as_ref().map(|validator| validator.validate(content, time_max)) {
            Some(Validity::Invalid) => Conformance::WrongShape,
            Some(Validity::Valid | Validity::Undecidable) | None => Conformance::SdkMayThrow,
        }
    }
}

/// One validator for each SDK, or a single one if they read the schema alike. `None` if the guard cannot imitate them
/// for this schema.
fn compile_for_sdks(source: &Value) -> Option<Vec<Validator>> {
    let draft = Draft::chosen_by_python(source)?;
    // The whole schema, even an unused definition, must be valid and have a known meaning to both SDKs.
    if !survey::is_supported(source, draft) {
        return None;
    }

    let mut copies = vec![rewrite(source, Dialect::TypeScript(Draft::V7))?];
    if let Some(draft) = Draft::chosen_by_typescript_2(source) {
        copies.push(rewrite(source, Dialect::TypeScript(draft))?);
    }
    copies.push(rewrite(source, Dialect::Python(draft))?);
    copies.dedup();
    copies.into_iter().map(Validator::compile).collect()
}

fn nesting_depth(value: &Value) -> usize {
    match value {
        Value::Array(items) => 1 + items.iter().map(nesting_depth).max().unwrap_or(0),
        Value::Object(members) => 1 + members.values().map(nesting_depth).max().unwrap_or(0),
        _ => 0,
    }
}
