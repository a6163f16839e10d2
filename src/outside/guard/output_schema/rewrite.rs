//! Copies a tool's output schema, which may be huge or circular, into a form that is safe to validate with.
//!
//! The guard predicts whether a client's SDK will reject a result, and the SDKs read a schema differently. So each copy
//! says, in draft 2020-12, what the source means in one [`Dialect`]. Besides the SDKs' dialects there is the lenient
//! *shape*, which keeps only the required fields and the types.
//!
//! A `$ref` is replaced with its target, so a circular or explosive one reaches a limit here. A *child*, which is the
//! schema of a member or an item, becomes a numbered definition instead, so a recursive type still works. For example,
//!
//! ```json
//! {"title": "Node", "required": ["id"], "properties": {"next": {"$ref": "#"}}}
//! ```
//!
//! becomes, in essence, these two definitions:
//!
//! ```json
//! {"0": {"required": ["id"], "properties": {"next": {"$ref": "#/$defs/1"}}},
//!  "1": {"allOf": [{"required": ["id"], "properties": {"next": {"$ref": "#/$defs/1"}}}]}}
//! ```

use std::collections::HashMap;
use std::ptr;

use percent_encoding::percent_decode_str;
use serde_json::{Map, Value, json};

use super::dialect::{Dialect, KeywordKind};
use super::pattern::Pattern;
use super::validator::{BoundedSchema, TIME_CHECK, undecidable, undecidable_unless};
use super::{formats, quirks};

/// The validator's compile time grows with the square of the number of subschemas.
const SUBSCHEMAS_MAX: usize = 4_000;
/// For all copied names and literals, such as the values of an `enum`.
const TEXT_BYTES_MAX: usize = 1024 * 1024;
/// How many schemas may be nested that apply to the same value.
const DEPTH_MAX: usize = 16;
/// For all compiled patterns. It allows 128 of the usual size.
const PATTERN_BYTES_MAX: usize = 32 * 1024 * 1024;

/// `None` if the schema exceeds a limit, or has a reference or a pattern that the dialect needs and we cannot use.
pub(super) fn rewrite(root: &Value, dialect: Dialect) -> Option<BoundedSchema> {
    let mut rewriter = Rewriter::new(root, dialect);
    let root_reference = rewriter.child_reference(root)?;

    // The sources are a work list, which grows whenever a copied schema has new children.
    let mut definitions = Map::new();
    while let Some(source) = rewriter.definition_sources.get(definitions.len()) {
        let number = definitions.len();
        definitions.insert(number.to_string(), rewriter.copy_schema(source, 0)?);
    }
    definitions.extend(rewriter.named_definitions);

    // The two `not`s cancel out. They keep the validator from collecting a description of every error.
    let schema = json!({ "$defs": definitions, "not": { "not": root_reference } });
    Some(BoundedSchema { schema, has_negation: rewriter.has_negation })
}

struct Rewriter<'a> {
    root: &'a Value,
    dialect: Dialect,
    /// Whether the failure of a copied part can make the whole valid, as under `not` or `oneOf`.
    has_negation: bool,

    /// The root and the children found so far. The copy of the schema at index 1 is `#/$defs/1`.
    definition_sources: Vec<&'a Value>,
    /// The index of each of those schemas, by its address.
    definition_numbers: HashMap<*const Value, usize>,
    /// The definitions of formats and patterns, such as `email` and `pattern-0`. Each is compiled only once.
    named_definitions: Map<String, Value>,
    pattern_numbers: HashMap<&'a str, usize>,

    // The rewrite fails if one of these budgets runs out.
    subschemas_left: usize,
    text_bytes_left: usize,
    pattern_bytes_left: usize,
}

/// The parts from which the copy of one schema is assembled.
#[derive(Default)]
struct SchemaCopy {
    keywords: Map<String, Value>,
    /// Schemas that a value must fit too, such as the target of a `$ref`.
    extra_schemas: Vec<Value>,
    /// A value that fails one of these schemas is *undecidable*: the SDK's verdict on it cannot be predicted.
    preconditions: Vec<Value>,
}

impl SchemaCopy {
    fn set(&mut self, keyword: &str, value: Value) {
        self.keywords.insert(keyword.to_owned(), value);
    }

    fn assemble(self) -> Value {
        let Self { mut keywords, mut extra_schemas, preconditions } = self;
        if !extra_schemas.is_empty() {
            // A schema has room for only one `allOf`, so the source's is nested in ours.
            if let Some(source_parts) = keywords.remove("allOf") {
                extra_schemas.push(json!({ "allOf": source_parts }));
            }
            keywords.insert("allOf".to_owned(), extra_schemas.into());
        }

        let takes_constant_time = keywords.keys().all(|keyword| keyword == "type");
        let schema = if preconditions.is_empty() {
            Value::Object(keywords)
        } else {
            json!({ "if": { "allOf": preconditions }, "then": keywords, "else": undecidable() })
        };
        // Nothing fits the format `TIME_CHECK` after the validator's deadline, so the remaining work is skipped.
        if takes_constant_time { schema } else { json!({ "if": { "format": TIME_CHECK }, "then": schema }) }
    }
}

impl<'a> Rewriter<'a> {
    fn new(root: &'a Value, dialect: Dialect) -> Self {
        Self {
            root,
            dialect,
            definition_sources: Vec::new(),
            definition_numbers: HashMap::new(),
            subschemas_left: SUBSCHEMAS_MAX,
            text_bytes_left: TEXT_BYTES_MAX,
            pattern_bytes_left: PATTERN_BYTES_MAX,
            named_definitions: Map::new(),
            pattern_numbers: HashMap::new(),
            has_negation: false,
        }
    }

    /// A reference to the definition that will hold the copy of a member's or an item's schema.
    fn child_reference(&mut self, schema: &'a Value) -> Option<Value> {
        self.subschemas_left = self.subschemas_left.checked_sub(1)?;
        let number = self.definition_numbers.entry(ptr::from_ref(schema)).or_insert_with(|| {
            self.definition_sources.push(schema);
            self.definition_sources.len() - 1
        });
        Some(reference(&number.to_string()))
    }

    fn copy_schema(&mut self, schema: &'a Value, depth: usize) -> Option<Value> {
        self.subschemas_left = self.subschemas_left.checked_sub(1)?;
        if depth > DEPTH_MAX {
            return None;
        }
        let Some(source) = schema.as_object() else {
            // The schema is `true` or `false`. Neither names a required field or a type, so the shape allows anything.
            let allows_anything = self.dialect == Dialect::Shape || schema.as_bool()?;
            return Some(Value::Bool(allows_anything));
        };

        let only_reference_counts = source.contains_key("$ref") && self.dialect.ignores_keywords_beside_ref();
        let mut copy = SchemaCopy::default();
        for (keyword, value) in source {
            let is_hidden_by_reference = only_reference_counts && keyword != "$ref";
            if self.dialect.applies_keyword(keyword) && !is_hidden_by_reference {
                self.copy_keyword(schema, keyword, value, depth, &mut copy)?;
            }
        }

        // The shape drops `patternProperties`. `additionalProperties` would then wrongly apply to the matching members.
        if source.contains_key("patternProperties") && !copy.keywords.contains_key("patternProperties") {
            copy.keywords.remove("additionalProperties");
        }
        Some(copy.assemble())
    }

    /// Adds one keyword of `schema` to its copy. `None` means that the whole rewrite fails.
    fn copy_keyword(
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
            "format" => copy.extra_schemas.extend(self.format_reference(value.as_str()?)),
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

    fn copy_keyword_value(&mut self, kind: KeywordKind, value: &'a Value, depth: usize) -> Option<Value> {
        match (kind, value) {
            (KeywordKind::SameValueSchemas | KeywordKind::ChildSchemas, Value::Array(schemas)) => {
                schemas.iter().map(|schema| self.copy_subschema(kind, schema, depth)).collect()
            }
            (KeywordKind::SameValueSchemas | KeywordKind::ChildSchemas, schema) => {
                self.copy_subschema(kind, schema, depth)
            }
            (KeywordKind::Dependencies | KeywordKind::NamedChildSchemas, Value::Object(members)) => {
                let mut copy = Map::new();
                for (name, member) in members {
                    self.spend_text_budget(name)?;
                    copy.insert(name.clone(), self.copy_subschema(kind, member, depth)?);
                }
                Some(copy.into())
            }
            (KeywordKind::Literal | KeywordKind::Dependencies | KeywordKind::NamedChildSchemas, literal) => {
                self.copy_literal(literal)
            }
        }
    }

    fn copy_subschema(&mut self, kind: KeywordKind, schema: &'a Value, depth: usize) -> Option<Value> {
        match kind {
            KeywordKind::ChildSchemas | KeywordKind::NamedChildSchemas => self.child_reference(schema),
            // A list of required names, as in `"dependencies": {"a": ["b"]}`.
            KeywordKind::Dependencies if schema.is_array() => self.copy_literal(schema),
            KeywordKind::Literal | KeywordKind::SameValueSchemas | KeywordKind::Dependencies => {
                self.copy_schema(schema, depth + 1)
            }
        }
    }

    fn copy_literal(&mut self, value: &Value) -> Option<Value> {
        self.spend_text_budget(&value.to_string())?;
        Some(value.clone())
    }

    fn spend_text_budget(&mut self, text: &str) -> Option<()> {
        self.text_bytes_left = self.text_bytes_left.checked_sub(text.len())?;
        Some(())
    }

    /// `None` unless the reference is a JSON pointer into this schema. Nothing is ever fetched.
    fn resolve_reference(&self, reference: &Value) -> Option<&'a Value> {
        let pointer = percent_decode_str(reference.as_str()?.strip_prefix('#')?).decode_utf8().ok()?;
        self.root.pointer(&pointer)
    }

    /// A reference to the definition of a format. `None` if the format is only an annotation.
    fn format_reference(&mut self, name: &str) -> Option<Value> {
        let accepted = formats::accepted_values(name)?;
        self.named_definitions.insert(name.to_owned(), undecidable_unless(&accepted));
        Some(reference(name))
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

fn reference(definition: &str) -> Value {
    json!({ "$ref": format!("#/$defs/{definition}") })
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
