//! Copies a schema into a form that is safe to validate with.
//!
//! The copy is in draft 2020-12, and means what the source means in one [`Dialect`]. A `$ref` is replaced with its
//! target, so a circular or explosive one reaches a limit here. The schema of each member or item becomes a numbered
//! definition, so a recursive type still works. For example,
//!
//! ```json
//! {"title": "Node", "required": ["id"], "properties": {"next": {"$ref": "#"}}}
//! ```
//!
//! becomes these two definitions, apart from the time checks:
//!
//! ```json
//! {"0": {"required": ["id"], "properties": {"next": {"$ref": "#/$defs/1"}}},
//!  "1": {"allOf": [{"required": ["id"], "properties": {"next": {"$ref": "#/$defs/1"}}}]}}
//! ```
//!
//! A *time check* skips a schema once the validator's deadline has passed. To *doubt* a value is to fail it, and note
//! that an SDK might accept it. The `Shape` dialect keeps only required fields and types.

use std::collections::HashMap;
use std::ptr;

use percent_encoding::percent_decode_str;
use serde_json::{Map, Value, json};

use super::dialect::{Dialect, Form};
use super::pattern::Pattern;
use super::validator::{BoundedSchema, TIME_CHECK, doubt, doubt_unless};
use super::{formats, quirks};

/// The validator takes quadratic time to compile them.
const SUBSCHEMAS_MAX: usize = 4_000;
const TEXT_BYTES_MAX: usize = 1024 * 1024;
/// How many schemas may be nested that apply to the same value.
const DEPTH_MAX: usize = 16;
/// For all compiled patterns. It allows 128 of the usual size.
const PATTERN_BYTES_MAX: usize = 32 * 1024 * 1024;

/// `None` if the schema exceeds a limit, or has a reference or a pattern that the dialect needs and we cannot use.
pub(super) fn rewrite(root: &Value, dialect: Dialect) -> Option<BoundedSchema> {
    let mut rewriter = Rewriter::new(root, dialect);
    let entry = rewriter.child(root)?;
    let mut definitions = Map::new();
    while let Some(schema) = rewriter.children.get(definitions.len()) {
        definitions.insert(definitions.len().to_string(), rewriter.copy(schema, 0)?);
    }
    definitions.extend(rewriter.shared);

    // Under `not`, the validator only decides, and does not collect a description of every error.
    let schema = json!({ "$defs": definitions, "not": { "not": entry } });
    Some(BoundedSchema { schema, has_negation: rewriter.has_negation })
}

struct Rewriter<'a> {
    root: &'a Value,
    dialect: Dialect,
    /// The source of each definition, and the number of each source.
    children: Vec<&'a Value>,
    numbers: HashMap<*const Value, usize>,
    subschemas_left: usize,
    text_bytes_left: usize,
    pattern_bytes_left: usize,
    /// The definitions of formats and patterns, each of which is compiled only once.
    shared: Map<String, Value>,
    pattern_numbers: HashMap<&'a str, usize>,
    has_negation: bool,
}

/// The copy of one schema.
#[derive(Default)]
struct Keywords {
    copied: Map<String, Value>,
    /// Further schemas for `allOf`.
    also: Vec<Value>,
    /// A value that does not fit all of these schemas is doubted instead of validated.
    preconditions: Vec<Value>,
}

impl Keywords {
    fn set(&mut self, keyword: &str, value: Value) {
        self.copied.insert(keyword.to_owned(), value);
    }
}

impl<'a> Rewriter<'a> {
    fn new(root: &'a Value, dialect: Dialect) -> Self {
        Self {
            root,
            dialect,
            children: Vec::new(),
            numbers: HashMap::new(),
            subschemas_left: SUBSCHEMAS_MAX,
            text_bytes_left: TEXT_BYTES_MAX,
            pattern_bytes_left: PATTERN_BYTES_MAX,
            shared: Map::new(),
            pattern_numbers: HashMap::new(),
            has_negation: false,
        }
    }

    /// A reference to the definition that will hold the copy of a member's or an item's schema.
    fn child(&mut self, schema: &'a Value) -> Option<Value> {
        self.subschemas_left = self.subschemas_left.checked_sub(1)?;
        let number = *self.numbers.entry(ptr::from_ref(schema)).or_insert(self.children.len());
        if number == self.children.len() {
            self.children.push(schema);
        }
        Some(reference(&number.to_string()))
    }

    fn copy(&mut self, schema: &'a Value, depth: usize) -> Option<Value> {
        self.subschemas_left = self.subschemas_left.checked_sub(1)?;
        if depth > DEPTH_MAX {
            return None;
        }
        let Some(source) = schema.as_object() else {
            return Some(Value::Bool(self.dialect == Dialect::Shape || schema.as_bool()?));
        };

        let is_only_reference = source.contains_key("$ref") && self.dialect.ignores_keywords_beside_ref();
        let mut keywords = Keywords::default();
        for (keyword, value) in source {
            if self.dialect.has(keyword) && (keyword == "$ref" || !is_only_reference) {
                self.copy_keyword(schema, keyword, value, depth, &mut keywords)?;
            }
        }
        let Keywords { mut copied, mut also, preconditions } = keywords;

        // Without its patterns, `additionalProperties` would apply to the members that match them.
        if source.contains_key("patternProperties") && !copied.contains_key("patternProperties") {
            copied.remove("additionalProperties");
        }
        if !also.is_empty() {
            also.extend(copied.remove("allOf").map(|parts| json!({ "allOf": parts })));
            copied.insert("allOf".to_owned(), also.into());
        }

        let takes_constant_time = copied.keys().all(|keyword| keyword == "type");
        let mut copy = Value::Object(copied);
        if !preconditions.is_empty() {
            copy = json!({ "if": { "allOf": preconditions }, "then": copy, "else": doubt() });
        }
        Some(if takes_constant_time { copy } else { json!({ "if": { "format": TIME_CHECK }, "then": copy }) })
    }

    /// Adds one keyword of `schema` to its copy.
    fn copy_keyword(
        &mut self,
        schema: &'a Value,
        keyword: &str,
        value: &'a Value,
        depth: usize,
        keywords: &mut Keywords,
    ) -> Option<()> {
        let Some(form) = Form::of(keyword) else { return Some(()) };
        let is_shape = self.dialect == Dialect::Shape;
        let is_tuple = schema["items"].is_array();
        let is_nullable = schema["nullable"] == true && !matches!(self.dialect, Dialect::Python(_));

        self.has_negation |= matches!(keyword, "not" | "oneOf" | "if" | "maxContains");
        keywords.preconditions.extend(quirks::predictable_values(self.dialect, keyword, value));

        match keyword {
            "$ref" | "$dynamicRef" | "$recursiveRef" => match self.target(value) {
                Some(target) => keywords.also.push(self.copy(target, depth + 1)?),
                None if is_shape => {}
                None => return None,
            },
            // The alternatives may differ only in keywords that the shape leaves out.
            "oneOf" if is_shape => keywords.also.push(json!({ "anyOf": self.copy_value(form, value, depth)? })),
            "type" if is_nullable => keywords.set(keyword, with_null(self.copy_literal(value)?)),
            "format" => keywords.also.extend(self.format(value.as_str()?)),
            "pattern" => keywords.also.push(self.pattern(value.as_str()?)?),
            "patternProperties" => {
                for source in value.as_object()?.keys() {
                    let disputed = self.parse_pattern(source)?.disputed_text();
                    keywords.preconditions.push(json!({ "propertyNames": { "not": disputed } }));
                }
                keywords.set(keyword, self.copy_value(form, value, depth)?);
            }
            // Before draft 2020-12, a tuple has other keywords.
            "items" if is_tuple => {
                if !is_shape {
                    keywords.set("prefixItems", self.copy_value(form, value, depth)?);
                }
            }
            "additionalItems" => {
                if is_tuple {
                    keywords.set("items", self.copy_value(form, value, depth)?);
                }
            }
            _ => keywords.set(keyword, self.copy_value(form, value, depth)?),
        }
        Some(())
    }

    fn copy_value(&mut self, form: Form, value: &'a Value, depth: usize) -> Option<Value> {
        match (form, value) {
            (Form::Schemas | Form::Children, Value::Array(schemas)) => {
                schemas.iter().map(|schema| self.copy_schema(form, schema, depth)).collect()
            }
            (Form::Schemas | Form::Children, schema) => self.copy_schema(form, schema, depth),
            (Form::Dependencies | Form::NamedChildren, Value::Object(members)) => {
                let mut copy = Map::new();
                for (name, member) in members {
                    self.spend_text(name)?;
                    copy.insert(name.clone(), self.copy_schema(form, member, depth)?);
                }
                Some(copy.into())
            }
            (Form::Literal | Form::Dependencies | Form::NamedChildren, literal) => self.copy_literal(literal),
        }
    }

    fn copy_schema(&mut self, form: Form, schema: &'a Value, depth: usize) -> Option<Value> {
        match form {
            Form::Children | Form::NamedChildren => self.child(schema),
            Form::Dependencies if schema.is_array() => self.copy_literal(schema),
            Form::Literal | Form::Schemas | Form::Dependencies => self.copy(schema, depth + 1),
        }
    }

    fn copy_literal(&mut self, value: &Value) -> Option<Value> {
        self.spend_text(&value.to_string())?;
        Some(value.clone())
    }

    fn spend_text(&mut self, text: &str) -> Option<()> {
        self.text_bytes_left = self.text_bytes_left.checked_sub(text.len())?;
        Some(())
    }

    /// `None` unless the reference is a JSON pointer into this schema. Nothing is ever fetched.
    fn target(&self, reference: &Value) -> Option<&'a Value> {
        let pointer = percent_decode_str(reference.as_str()?.strip_prefix('#')?).decode_utf8().ok()?;
        self.root.pointer(&pointer)
    }

    /// A reference to the definition of a format. `None` if the format is only an annotation.
    fn format(&mut self, name: &str) -> Option<Value> {
        let accepted = formats::accepted_values(name)?;
        self.shared.insert(name.to_owned(), doubt_unless(&accepted));
        Some(reference(name))
    }

    /// A reference to the definition of a pattern. `None` if the pattern cannot be used.
    fn pattern(&mut self, source: &'a str) -> Option<Value> {
        let next = self.pattern_numbers.len();
        let name = format!("pattern-{}", self.pattern_numbers.entry(source).or_insert(next));
        if !self.shared.contains_key(&name) {
            let schema = self.parse_pattern(source)?.to_schema();
            self.shared.insert(name.clone(), schema);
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
