//! Runs `boon` on a rewritten schema, with a deadline and a way to say "this cannot be decided".
//!
//! Both are custom formats, because a format is the only place in which `boon` calls our code.

use std::cell::Cell;
use std::error::Error;
use std::time::{Duration, Instant};

use boon::{Compiler, Draft, Format, SchemaIndex, Schemas, SchemeUrlLoader};
use serde_json::{Value, json};

use super::pattern::Pattern;

/// Fails once the time is up. Each copied schema is skipped from then on, which ends the validation.
pub(super) const TIME_CHECK: &str = "time-check";
/// Fails for a value that [contains a large number](has_large_number).
pub(super) const SMALL_NUMBERS: &str = "small-numbers";
/// Fails for a whole number that is written like `1.0`.
pub(super) const PLAIN_INTEGER: &str = "plain-integer";
/// Fails for a string that JavaScript may not accept as a regular expression.
pub(super) const PORTABLE_PATTERN: &str = "portable-pattern";
const DOUBT: &str = "doubt";

/// From 2⁵³ on, JavaScript rounds integers, and Python does not.
pub(super) const LARGE_NUMBER: f64 = 9_007_199_254_740_992.0;
/// For one pass over the content. A result takes at most three.
const TIME_MAX: Duration = Duration::from_secs(1);

// A format has no state of its own.
thread_local! {
    /// The end of the current pass. It is `None` once that has passed.
    static DEADLINE: Cell<Option<Instant>> = const { Cell::new(None) };
    static HAS_DOUBT: Cell<bool> = const { Cell::new(false) };
}

/// A schema for a value that an SDK may or may not accept. It fails, and the validator notes that this was a guess.
pub(super) fn doubt() -> Value {
    json!({ "format": DOUBT })
}

/// A schema that accepts the values that fit `condition`, and doubts all others.
pub(super) fn doubt_unless(condition: &Value) -> Value {
    json!({ "if": condition, "else": doubt() })
}

/// A schema in draft 2020-12 that refers only to itself.
#[derive(PartialEq, Eq)]
pub(super) struct BoundedSchema {
    pub schema: Value,
    /// Whether the failure of a part can make the whole valid, as under `not` or `oneOf`.
    pub has_negation: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Validity {
    Valid,
    Invalid,
    Undecided,
}

pub(super) struct Validator {
    schemas: Schemas,
    root: SchemaIndex,
    has_negation: bool,
}

impl Validator {
    /// `None` if the schema is invalid.
    pub(super) fn compile(source: BoundedSchema) -> Option<Self> {
        const LOCATION: &str = "urn:retryscope:output-schema";
        let mut compiler = Compiler::new();
        compiler.set_default_draft(Draft::V2020_12);
        // A loader without schemes keeps the validator from reading files.
        compiler.use_loader(Box::new(SchemeUrlLoader::new()));
        compiler.enable_format_assertions();
        for format in FORMATS {
            compiler.register_format(format);
        }
        compiler.add_resource(LOCATION, source.schema).ok()?;

        let mut schemas = Schemas::new();
        let root = compiler.compile(LOCATION, &mut schemas).ok()?;
        Some(Self { schemas, root, has_negation: source.has_negation })
    }

    pub(super) fn validate(&self, content: &Value) -> Validity {
        DEADLINE.set(Some(Instant::now() + TIME_MAX));
        HAS_DOUBT.set(false);
        let is_valid = self.schemas.validate(content, self.root).is_ok();

        // Without a negation, content that is valid although a doubted part failed is also valid if that part passes.
        let depends_on_doubt = HAS_DOUBT.get() && (self.has_negation || !is_valid);
        if DEADLINE.get().is_none() || depends_on_doubt {
            Validity::Undecided
        } else if is_valid {
            Validity::Valid
        } else {
            Validity::Invalid
        }
    }
}

const FORMATS: [Format; 5] = [
    Format { name: TIME_CHECK, func: check_time },
    Format { name: DOUBT, func: note_doubt },
    Format { name: SMALL_NUMBERS, func: |value| require(!has_large_number(value)) },
    Format { name: PLAIN_INTEGER, func: |value| require(!is_whole_float(value)) },
    Format { name: PORTABLE_PATTERN, func: |value| require(value.as_str().is_none_or(is_ascii_pattern)) },
];

type FormatResult = Result<(), Box<dyn Error>>;

fn require(is_met: bool) -> FormatResult {
    if is_met { Ok(()) } else { Err("the value does not have the format".into()) }
}

fn check_time(_: &Value) -> FormatResult {
    if DEADLINE.get().is_some_and(|deadline| Instant::now() < deadline) {
        return Ok(());
    }
    DEADLINE.set(None);
    Err("out of time".into())
}

fn note_doubt(_: &Value) -> FormatResult {
    HAS_DOUBT.set(true);
    Err("an SDK may reject the value".into())
}

pub(super) fn has_large_number(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().any(has_large_number),
        Value::Object(members) => members.values().any(has_large_number),
        other => other.as_f64().is_some_and(|number| number.abs() >= LARGE_NUMBER),
    }
}

fn is_whole_float(value: &Value) -> bool {
    value.is_f64() && value.as_f64().is_some_and(|number| number.fract() == 0.0)
}

fn is_ascii_pattern(text: &str) -> bool {
    text.is_ascii() && Pattern::parse(text).is_some()
}
