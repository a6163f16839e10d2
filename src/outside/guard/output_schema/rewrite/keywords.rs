//! Translates one keyword of a JSON schema from a [`Dialect`] into draft 2020-12.
//!
//! Most keywords are copied as they are. But to the TypeScript SDK, for example, `"type": "string"` beside `"nullable":
//! true` means `"type": ["string", "null"]`. The *shape* is a lenient dialect that checks only required fields and
//! types.
//!
//! A value is *undecidable* if the guard cannot predict whether the SDK accepts it. Unless a function says otherwise,
//! `None` means that the schema cannot be used.

use percent_encoding::percent_decode_str;
use serde_json::{Value, json};

use super::{Rewriter, SchemaCopy, reference};
use crate::guard::output_schema::dialect::{Dialect, KeywordKind};
use crate::guard::output_schema::pattern::Pattern;
use crate::guard::output_schema::validator::undecidable_unless;
use crate::guard::output_schema::{formats, quirks};

impl<'a> Rewriter<'a> {
    /// Adds one keyword of `schema` to its copy. `None` means that the whole rewrite fails.
    pub(super) fn copy_keyword(
        &mut self,
        schema: &'a Value,
        keyword: &str,
        value: &'a Value,
        depth: usize,
        copy: &mut SchemaCopy,
    ) -> Option<()> {
        let Some(kind) = KeywordKind::of(keyword) else { return Some(()) };
        let is_shape = self.dialect == Dialect::Shape;
        let is_tuple = schema["items"].is_array();
        // OpenAPI's `nullable` is not part of JSON Schema, and the Python SDK ignores it.
        let is_nullable = schema["nullable"] == true && !matches!(self.dialect, Dialect::Python(_));

        self.has_negation |= matches!(keyword, "not" | "oneOf" | "if" | "maxContains");
        copy.preconditions.extend(quirks::predictable_values(self.dialect, keyword, value));

        match keyword {
            "$ref" | "$dynamicRef" | "$recursiveRef" => match self.resolve_reference(value) {
                Some(target) => copy.extra_schemas.push(self.copy_schema(target, depth + 1)?),
                // The rest of the shape can still show a missing field or a wrong type.
                None if is_shape => {}
                None => return None,
            },
            // The alternatives may differ only in keywords that the shape leaves out, so several of them may match.
            "oneOf" if is_shape => {
                copy.extra_schemas.push(json!({ "anyOf": self.copy_keyword_value(kind, value, depth)? }));
            }
            "type" if is_nullable => copy.set(keyword, with_null(self.copy_literal(value)?)),
            "format" => self.copy_format(value.as_str()?, copy),
            "pattern" => copy.extra_schemas.push(self.pattern_reference(value.as_str()?)?),
            // An object is undecidable if the regex engines may disagree about the name of one of its members.
            "patternProperties" => {
                for source in value.as_object()?.keys() {
                    let disputed = self.parse_pattern(source)?.disputed_text_schema();
                    copy.preconditions.push(json!({ "propertyNames": { "not": disputed } }));
                }
                copy.set(keyword, self.copy_keyword_value(kind, value, depth)?);
            }
            // Older drafts write a tuple with `items: [..]` and `additionalItems`. Draft 2020-12 calls these
            // `prefixItems` and `items`.
            "items" if is_tuple => {
                if !is_shape {
                    copy.set("prefixItems", self.copy_keyword_value(kind, value, depth)?);
                }
            }
            "additionalItems" => {
                if is_tuple {
                    copy.set("items", self.copy_keyword_value(kind, value, depth)?);
                }
            }
            _ => copy.set(keyword, self.copy_keyword_value(kind, value, depth)?),
        }
        Some(())
    }

    /// `None` unless the reference is a JSON pointer into this schema. Nothing is ever fetched.
    fn resolve_reference(&self, reference: &Value) -> Option<&'a Value> {
        let pointer = percent_decode_str(reference.as_str()?.strip_prefix('#')?).decode_utf8().ok()?;
        self.root.pointer(&pointer)
    }

    /// The guard knows only the usual values of a format. The SDK may accept more, so any other value is undecidable. A
    /// format that the SDK does not check is left out.
    fn copy_format(&mut self, name: &str, copy: &mut SchemaCopy) {
        if let Some(accepted) = formats::accepted_values(name) {
            self.named_definitions.insert(name.to_owned(), undecidable_unless(&accepted));
            copy.extra_schemas.push(reference(name));
        }
    }

    /// A reference to the definition of a pattern. `None` if the pattern cannot be used.
    fn pattern_reference(&mut self, source: &'a str) -> Option<Value> {
        let next_number = self.pattern_numbers.len();
        let name = format!("pattern-{}", self.pattern_numbers.entry(source).or_insert(next_number));
        if !self.named_definitions.contains_key(&name) {
            let schema = self.parse_pattern(source)?.to_schema();
            self.named_definitions.insert(name.clone(), schema);
        }
        Some(reference(&name))
    }

    fn parse_pattern(&mut self, source: &str) -> Option<Pattern> {
        let pattern = Pattern::parse(source)?;
        self.pattern_bytes_left = self.pattern_bytes_left.checked_sub(pattern.compiled_bytes()?)?;
        Some(pattern)
    }
}

/// Adds `null` to the value of `type`.
fn with_null(types: Value) -> Value {
    let mut types = match types {
        Value::Array(types) => types,
        single => vec![single],
    };
    if !types.iter().any(|name| name == "null") {
        types.push("null".into());
    }
    types.into()
}
