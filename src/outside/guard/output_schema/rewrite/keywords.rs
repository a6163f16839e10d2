//! A client's MCP SDK throws if a tool's result does not fit the tool's JSON schema, and the model may then retry a
//! call that succeeded. To predict that, the guard validates the result too. But each SDK reads a schema in its own
//! way, its [`Dialect`]. So the guard makes a copy that says in draft 2020-12 what the schema means to that SDK. This
//! file copies the keywords, one at a time.
//!
//! Most keywords are copied as they are. These examples, for the TypeScript SDK, show the copy's three parts:
//!
//! | Source | Copy | Part of [`SchemaCopy`] |
//! |---|---|---|
//! | `"type": "string"` with `"nullable": true` | `"type": ["string", "null"]` | Its own keywords |
//! | `"$ref": "#/$defs/id"` | The schema that it points to | `all_of`: further schemas that a value must fit |
//! | `"multipleOf": 5` | The same, but only for numbers below 2⁵³, as JavaScript rounds larger ones | The limit goes into `decidable_if` |
//!
//! A value that fails `decidable_if` is *undecidable*: the guard cannot predict the SDK's verdict.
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

        // The validator must know whether the schema has a keyword like `not`.
        self.has_negation |= can_pass_because_part_fails(keyword);
        // This adds limits such as the one for `multipleOf` in the table above.
        copy.decidable_if.extend(quirks::predictable_values(self.dialect, keyword, value));

        match keyword {
            "$ref" | "$dynamicRef" | "$recursiveRef" => match self.resolve_reference(value) {
                Some(target) => copy.all_of.push(self.copy_schema(target, depth + 1)?),
                // The rest of the shape can still show a missing field or a wrong type.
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
            // An object is undecidable if the regex engines may disagree about the name of one of its members.
            "patternProperties" => {
                for source in value.as_object()?.keys() {
                    let disputed = self.parse_pattern(source)?.disputed_text_schema();
                    copy.decidable_if.push(json!({ "propertyNames": { "not": disputed } }));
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

    /// The guard knows only the usual values of a format. The SDK may accept more, so any other value is undecidable. A
    /// format that the SDK does not check is left out.
    fn copy_format(&mut self, name: &str, copy: &mut SchemaCopy) {
        if let Some(accepted) = formats::accepted_values(name) {
            // This has the purpose of `decidable_if`, but all uses of the format share one definition.
            self.named_definitions.insert(name.to_owned(), undecidable_unless(&accepted));
            copy.all_of.push(reference(name));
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

    /// `None` if the pattern cannot be used, or exceeds the memory budget that all the schema's patterns share.
    fn parse_pattern(&mut self, source: &str) -> Option<Pattern> {
        let pattern = Pattern::parse(source)?;
        self.pattern_bytes_left = self.pattern_bytes_left.checked_sub(pattern.compiled_bytes()?)?;
        Some(pattern)
    }
}

/// Whether the keyword can act as a negation. For example, `oneOf` passes only because all alternatives but one fail.
/// The validator counts an undecidable part as failing, which is normally the cautious guess. Under these keywords that
/// guess can cause a pass, so `has_negation` tells the validator to distrust such a pass.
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
