//! To predict whether a client's SDK accepts a tool's result, the guard validates the result against a copy of the
//! tool's JSON schema. This file assembles that copy, with two markers by which our validator learns that it cannot
//! decide:
//!
//! - [`undecidable`] is a schema that no value fits. It is applied if an SDK's verdict on a value cannot be predicted.
//! - [`TIME_CHECK`] stops a slow validation. It is a custom format that fits every value until the validator's
//!   deadline, and none afterwards.
//!
//! The validator notices if either marker rejects a value. If that may have changed the verdict, the validator reports
//! `Undecided`.

use serde_json::{Map, Value, json};

use crate::guard::output_schema::validator::{TIME_CHECK, undecidable};

/// The parts from which the copy of one schema is assembled.
#[derive(Default)]
pub(super) struct SchemaCopy {
    pub(super) keywords: Map<String, Value>,
    /// Schemas that a value must fit too, such as the target of a `$ref`.
    pub(super) all_of: Vec<Value>,
    /// A value that fails one of these schemas is *undecidable*: the SDK's verdict on it cannot be predicted. An
    /// example is a number so large that JavaScript rounds it.
    pub(super) decidable_if: Vec<Value>,
}

impl SchemaCopy {
    pub(super) fn set_keyword(&mut self, keyword: &str, value: Value) {
        self.keywords.insert(keyword.to_owned(), value);
    }

    pub(super) fn assemble(self) -> Value {
        let Self { mut keywords, mut all_of, decidable_if } = self;
        if !all_of.is_empty() {
            // A schema has room for only one `allOf`, so the source's is nested in ours.
            if let Some(source_parts) = keywords.remove("allOf") {
                all_of.push(json!({ "allOf": source_parts }));
            }
            keywords.insert("allOf".to_owned(), all_of.into());
        }

        // A schema that only checks a type needs no deadline.
        let takes_constant_time = keywords.keys().all(|keyword| keyword == "type");
        let schema = if decidable_if.is_empty() {
            Value::Object(keywords)
        } else {
            json!({ "if": { "allOf": decidable_if }, "then": keywords, "else": undecidable() })
        };
        // After the deadline, the `if` fails and the work is skipped. The value then passes, but the validator discards
        // that verdict.
        if takes_constant_time { schema } else { json!({ "if": { "format": TIME_CHECK }, "then": schema }) }
    }
}
