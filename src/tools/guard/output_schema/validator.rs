//! Runs the JSON Schema validator `boon`, to predict whether an MCP SDK will accept a tool's result.
//!
//! `boon` never gets the tool's own schema. The module `rewrite` first makes a copy, and inserts the *formats* that
//! this file defines: custom values of the JSON Schema keyword `format`. A format is the only place in which `boon`
//! calls our code, so formats supply two features that `boon` lacks:
//!
//! - A deadline. The copy wraps its subschemas in `{"if": {"format": "time-check"}, "then": ...}`, so they are skipped
//!   once the time is up.
//! - A third answer besides valid and invalid. For example, only some SDKs match `é` with the pattern `\w`. So the copy
//!   says "if the string is not ASCII, apply [`undecidable`]". That schema always fails, and sets a flag to note that
//!   the failure was a guess.
//!
//! Three more formats detect values on which the SDKs may disagree: large numbers, whole numbers that are written like
//! `1.0`, and some regular expressions.

use std::cell::Cell;
use std::error::Error;
use std::time::{Duration, Instant};

use boon::{Compiler, Draft, Format, SchemaIndex, Schemas, SchemeUrlLoader};
use serde_json::{Value, json};

use super::pattern::Pattern;

/// Fails once the time is up.
pub(super) const TIME_CHECK: &str = "time-check";
/// Fails for a value that [contains a large number](has_large_number).
pub(super) const SMALL_NUMBERS: &str = "small-numbers";
/// Fails for a whole number that is written like `1.0`.
pub(super) const NO_WHOLE_FLOAT: &str = "no-whole-float";
/// Fails for a string that JavaScript may not accept as a regular expression.
pub(super) const PORTABLE_PATTERN_FORMAT: &str = "portable-pattern";
/// Always fails, and sets [`HAS_UNDECIDABLE_VALUE`].
const UNDECIDABLE: &str = "undecidable";

/// From 2⁵³ on, JavaScript rounds integers, and Python does not.
pub(super) const TWO_TO_THE_53: f64 = 9_007_199_254_740_992.0;

// A format is a plain function pointer, so the state of the current validation has to live here.
thread_local! {
    static DEADLINE: Cell<Option<Instant>> = const { Cell::new(None) };
    static HAS_TIMED_OUT: Cell<bool> = const { Cell::new(false) };
    static HAS_UNDECIDABLE_VALUE: Cell<bool> = const { Cell::new(false) };
}

/// A schema for a value that an SDK may or may not accept. It fails, and the validator notes that this was a guess.
pub(super) fn undecidable() -> Value {
    json!({ "format": UNDECIDABLE })
}

/// A schema that accepts the values that fit `condition`, and finds all others undecidable.
pub(super) fn undecidable_unless(condition: &Value) -> Value {
    json!({ "if": condition, "else": undecidable() })
}

/// A schema in draft 2020-12 that refers only to itself, and whose size and depth are limited.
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
    Undecidable,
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

    /// The content is `Undecidable` if the validation takes longer than `time_max`.
    pub(super) fn validate(&self, content: &Value, time_max: Duration) -> Validity {
        DEADLINE.set(Some(Instant::now() + time_max));
        HAS_TIMED_OUT.set(false);
        HAS_UNDECIDABLE_VALUE.set(false);
        let is_valid = self.schemas.validate(content, self.root).is_ok();

        // Subschemas were skipped after the deadline, so `is_valid` proves nothing.
        if HAS_TIMED_OUT.get() {
            return Validity::Undecidable;
        }
        if !HAS_UNDECIDABLE_VALUE.get() {
            return if is_valid { Validity::Valid } else { Validity::Invalid };
        }

        // An undecidable value was counted as failing. If the content is valid anyway, as through another branch of
        // `anyOf`, that guess did not matter. But under a negation, the failure may be the reason why it is valid.
        if is_valid && !self.has_negation { Validity::Valid } else { Validity::Undecidable }
    }
}

const FORMATS: [Format; 5] = [
    Format { name: TIME_CHECK, func: check_time },
    Format { name: UNDECIDABLE, func: note_undecidable },
    Format { name: SMALL_NUMBERS, func: |value| require(!has_large_number(value)) },
    Format { name: NO_WHOLE_FLOAT, func: |value| require(!is_whole_float(value)) },
    Format { name: PORTABLE_PATTERN_FORMAT, func: |value| require(value.as_str().is_none_or(is_portable_pattern)) },
];

type FormatResult = Result<(), Box<dyn Error>>;

fn require(is_met: bool) -> FormatResult {
    if is_met { Ok(()) } else { Err("the value does not have the format".into()) }
}

fn check_time(_: &Value) -> FormatResult {
    if DEADLINE.get().is_some_and(|deadline| Instant::now() < deadline) {
        return Ok(());
    }
    HAS_TIMED_OUT.set(true);
    Err("out of time".into())
}

fn note_undecidable(_: &Value) -> FormatResult {
    HAS_UNDECIDABLE_VALUE.set(true);
    Err("an SDK may reject the value".into())
}

pub(super) fn has_large_number(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().any(has_large_number),
        Value::Object(members) => members.values().any(has_large_number),
        other => other.as_f64().is_some_and(|number| number.abs() >= TWO_TO_THE_53),
    }
}

fn is_whole_float(value: &Value) -> bool {
    value.is_f64() && value.as_f64().is_some_and(|number| number.fract() == 0.0)
}

fn is_portable_pattern(text: &str) -> bool {
    text.is_ascii() && Pattern::parse(text).is_some()
}
