//! Validates the structured content of a result against its tool's `outputSchema`.
//!
//! The server writes both the schema and the content, and the validator has no limits of its own. So it only gets a copy
//! of the schema that [`rewrite`] has bounded, and it runs on a thread with a known stack and a deadline.

mod rewrite;
#[cfg(test)]
mod tests;

use std::cell::Cell;
use std::error::Error;
use std::sync::OnceLock;
use std::time::{Duration, Instant};
use std::{fmt, thread};

use boon::{Compiler, Draft, Format, SchemaIndex, Schemas, SchemeUrlLoader};
use serde_json::Value;

use self::rewrite::{Scope, TIME_CHECK, rewrite};

/// For one pass over the content. A result takes at most two.
const TIME_MAX: Duration = Duration::from_secs(1);
/// Enough for the deepest JSON under the deepest schema that [`rewrite`] accepts. Only the used part takes memory.
const STACK_BYTES: usize = 128 * 1024 * 1024;

thread_local! {
    /// The end of the current pass. It is `None` once that has passed. The validator gives a format no state of its own.
    static DEADLINE: Cell<Option<Instant>> = const { Cell::new(None) };
}

/// How clients will take a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Conformance {
    /// The content is valid, or the schema cannot be used.
    Accepted,
    /// The content breaks a keyword that only some SDKs check, or could not be validated in time.
    Disputed,
    /// The content lacks a required field or has a wrong type, on which SDKs throw.
    Rejected,
}

/// A tool's schema. Each validator is compiled when it is first needed, and is `None` if the schema cannot be used.
pub(super) struct OutputSchema {
    source: Value,
    whole: OnceLock<Option<Validator>>,
    shape: OnceLock<Option<Validator>>,
}

impl fmt::Debug for OutputSchema {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.source.fmt(f)
    }
}

impl OutputSchema {
    pub(super) const fn new(source: Value) -> Self {
        Self { source, whole: OnceLock::new(), shape: OnceLock::new() }
    }

    pub(super) fn check(&self, content: &Value) -> Conformance {
        let checked = thread::scope(|scope| {
            let builder = thread::Builder::new().name("output schema".to_owned()).stack_size(STACK_BYTES);
            builder.spawn_scoped(scope, || self.check_on_this_thread(content)).ok()?.join().ok()
        });
        checked.unwrap_or(Conformance::Disputed)
    }

    fn check_on_this_thread(&self, content: &Value) -> Conformance {
        let validate = |validator: &OnceLock<Option<Validator>>, scope| {
            let validator = validator.get_or_init(|| Validator::compile(&self.source, scope));
            validator.as_ref().map(|validator| validator.validate(content))
        };
        let whole = validate(&self.whole, Scope::Whole);
        if whole == Some(Validity::Valid) {
            return Conformance::Accepted;
        }

        match (whole, validate(&self.shape, Scope::Shape)) {
            (_, Some(Validity::Invalid)) => Conformance::Rejected,
            (Some(_), _) => Conformance::Disputed,
            (None, _) => Conformance::Accepted,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Validity {
    Valid,
    Invalid,
    OutOfTime,
}

struct Validator {
    schemas: Schemas,
    root: SchemaIndex,
}

impl Validator {
    /// `None` if the schema is invalid, circular or too large.
    fn compile(source: &Value, scope: Scope) -> Option<Self> {
        const LOCATION: &str = "urn:retryscope:output-schema";
        let mut compiler = Compiler::new();
        compiler.set_default_draft(Draft::V2020_12);
        // The copy refers only to itself. A loader without schemes also keeps the validator from reading files.
        compiler.use_loader(Box::new(SchemeUrlLoader::new()));
        compiler.enable_format_assertions();
        compiler.register_format(Format { name: TIME_CHECK, func: has_time_left });
        compiler.add_resource(LOCATION, rewrite(source, scope)?).ok()?;

        let mut schemas = Schemas::new();
        let root = compiler.compile(LOCATION, &mut schemas).ok()?;
        Some(Self { schemas, root })
    }

    fn validate(&self, content: &Value) -> Validity {
        DEADLINE.set(Some(Instant::now() + TIME_MAX));
        let is_valid = self.schemas.validate(content, self.root).is_ok();
        match DEADLINE.get() {
            None => Validity::OutOfTime,
            Some(_) if is_valid => Validity::Valid,
            Some(_) => Validity::Invalid,
        }
    }
}

/// The format [`TIME_CHECK`].
fn has_time_left(_: &Value) -> Result<(), Box<dyn Error>> {
    if DEADLINE.get().is_some_and(|deadline| Instant::now() < deadline) {
        return Ok(());
    }
    DEADLINE.set(None);
    Err("out of time".into())
}
