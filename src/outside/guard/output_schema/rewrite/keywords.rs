//! A client's MCP SDK throws if a tool's result does not fit the tool's JSON schema, and the model may then retry a
//! call that succeeded. To predict that, the guard validates the result too. But each SDK reads a schema in its own
//! way, its [`Dialect`]. So the guard makes a copy that says in draft 2020-12 what the schema means to that SDK. This
//! file copies the keywords, one at a time.
//!
//! For some values, the guard cannot predict the SDK's verdict. Such a value is *undecidable*. An example is a number
//! above 2⁵³ under `multipleOf`, because JavaScript rounds it. To be cautious, the guard makes an undecidable value
//! fail the part of the schema that cannot judge it.
//!
//! The copy, a [`SchemaCopy`], has three parts:
//!
//! - `keywords` holds ordinary keywords. Most are copied unchanged.
//! - `all_of` holds further schemas that are applied to the value. Each can pass it, fail it or find it undecidable.
//! - `decidable_if` holds conditions. If a value fails one of them, it is undecidable, and the other two parts are
//!   skipped.
//!
//! For example, for the TypeScript SDK:
//!
//! | Source | Part | What is added to that part |
//! |---|---|---|
//! | `"type": "string", "nullable": true` | `keywords` | `"type": ["string", "null"]` |
//! | `"$ref": "#/$defs/id"` | `all_of` | A copy of the schema `id` |
//! | `"multipleOf": 5` | `keywords` | `"multipleOf": 5` |
//! | | `decidable_if` | `{"exclusiveMinimum": -2⁵³, "exclusiveMaximum": 2⁵³}` |
//! | `"format": "email"` | `all_of` | A reference to the shared definition `email` |
//!
//! A *shared definition* is a named schema that checks one format or pattern. It is compiled only once, however often
//! the source uses that format or pattern.
//!
//! [`Dialect::Shape`] belongs to no SDK. It finds plainly wrong results, by checking only required fields and types.

use percent_encoding::percent_decode_str;
use serde_json::{Value, json};

use super::{Rewriter, SchemaCopy, reference};
use crate::guard::output_schema::dialect::{Dialect, KeywordKind};
use crate::guard::output_schema::pattern::Pattern;
use crate::guard::output_schema::validator::undecidable_unless;
use crate::guard::output_schema::{formats, quirks};

impl<'a> Rewriter<'a> {
    /// Adds one keyword of `schema` to its copy. The caller has already left out the keywords that the dialect ignores,
    /// such as `format`, `pattern` and `additionalItems` for `Shape`. `None` means that the schema cannot be used.
    pub(super) fn copy_keyword(
        &mut self,
        schema: &'a Value,
        keyword: &str,
        value: &'a Value,
        depth: usize,
        copy: &mut SchemaCopy,
    ) -> Option<()> {
        // Annotations, such as `title`, and unknown keywords are dropped.
        let Some(kind) = KeywordKind::of(keyword) else { return Some(()) };
        let is_shape = self.dialect == Dialect::Shape;
        let is_tuple = schema["items"].is_array();
        // OpenAPI's `nullable` is not part of JSON Schema, and the Python SDK ignores it.
        let is_nullable = schema["nullable"] == true && !matches!(self.dialect, Dialect::Python(_));

        // Under `{"not": {"multipleOf": 5}}`, an undecidable number fails the inner schema, and so passes the whole.
        // `has_negation` tells the validator to distrust that pass.
        self.has_negation |= can_pass_because_part_fails(keyword);
        // This adds limits such as the one for `multipleOf` in the table above.
        copy.decidable_if.extend(quirks::decidable_values(self.dialect, keyword, value));

        match keyword {
            "$ref" | "$dynamicRef" | "$recursiveRef" => match self.resolve_reference(value) {
                Some(target) => copy.all_of.push(self.copy_schema(target, depth + 1)?),
                // `Shape` skips a broken reference, because the other keywords can still reveal a wrong result.
                None if is_shape => {}
                None => return None,
            },
            // Two alternatives may differ only in a `pattern`, which `Shape` ignores. A valid value would then match
            // both, and fail `oneOf`. So any match is enough.
            "oneOf" if is_shape => {
                copy.all_of.push(json!({ "anyOf": self.copy_keyword_value(kind, value, depth)? }));
            }
            "type" if is_nullable => copy.set_keyword(keyword, with_null(self.copy_literal(value)?)),
            "format" => self.copy_format(value.as_str()?, copy),
            "pattern" => copy.all_of.push(self.pattern_reference(value.as_str()?)?),
            // An object is undecidable if the name of one of its members is. For example, `\w` matches the name `é` in
            // Python, but not in JavaScript.
            "patternProperties" => {
                for source in value.as_object()?.keys() {
                    let undecidable_names = self.parse_pattern(source)?.undecidable_text_schema();
                    copy.decidable_if.push(json!({ "propertyNames": { "not": undecidable_names } }));
                }
                copy.set_keyword(keyword, self.copy_keyword_value(kind, value, depth)?);
            }
            // Older drafts write a tuple with `items: [..]` and `additionalItems`. Draft 2020-12 calls these
            // `prefixItems` and `items`. Not every SDK reads the old form, so the lenient `Shape` skips it.
            "items" if is_tuple => {
                if !is_shape {
                    copy.set_keyword("prefixItems", self.copy_keyword_value(kind, value, depth)?);
                }
            }
            "additionalItems" => {
                if is_tuple {
                    copy.set_keyword("items", self.copy_keyword_value(kind, value, depth)?);
                }
            }
            _ => copy.set_keyword(keyword, self.copy_keyword_value(kind, value, depth)?),
        }
        Some(())
    }

    /// `None` unless the reference is a JSON pointer into this schema. Nothing is ever fetched.
    fn resolve_reference(&self, reference: &Value) -> Option<&'a Value> {
        let pointer = percent_decode_str(reference.as_str()?.strip_prefix('#')?).decode_utf8().ok()?;
        self.root.pointer(&pointer)
    }

    /// Copies a `format`, such as `email`. A format that the SDK does not check is left out.
    fn copy_format(&mut self, name: &str, copy: &mut SchemaCopy) {
        if let Some(usual_values) = formats::accepted_values(name) {
            // The guard knows only the usual values of the format, and the SDK may accept more. So an unusual value is
            // undecidable, and not simply invalid.
            self.shared_definitions.insert(name.to_owned(), undecidable_unless(&usual_values));
            copy.all_of.push(reference(name));
        }
    }

    /// A reference to the shared definition of a pattern. `None` if the pattern cannot be used.
    fn pattern_reference(&mut self, source: &'a str) -> Option<Value> {
        let next_number = self.pattern_numbers.len();
        let name = format!("pattern-{}", self.pattern_numbers.entry(source).or_insert(next_number));
        if !self.shared_definitions.contains_key(&name) {
            let schema = self.parse_pattern(source)?.to_schema();
            self.shared_definitions.insert(name.clone(), schema);
        }
        Some(reference(&name))
    }

    /// `None` if the pattern cannot be used, or exceeds the memory budget that all the schema's patterns share.
    fn parse_pattern(&mut self, source: &str) -> Option<Pattern> {
        let pattern = Pattern::parse(source)?;
        self.pattern_bytes_left = self.pattern_bytes_left.checked_sub(pattern.compiled_bytes()?)?;
        Some(pattern)
    }
}

/// Whether the keyword can act as a negation. For example, `oneOf` passes only because all alternatives but one fail.
fn can_pass_because_part_fails(keyword: &str) -> bool {
    matches!(keyword, "not" | "oneOf" | "if" | "maxContains")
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
