//! Copies a schema into a form that is safe to validate with.
//!
//! The copy is in draft 2020-12, and has only the keywords of one [`Scope`]. A `$ref` is replaced with its target, so a
//! circular or explosive one reaches a limit here. The schema of each member or item becomes a numbered definition, so
//! a recursive type still works. For example,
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

use std::collections::HashMap;
use std::ptr;

use percent_encoding::percent_decode_str;
use regex::RegexBuilder;
use serde_json::{Map, Value, json};

/// The format that fails once the time is up. Each copied schema is skipped from then on, which ends the validation.
pub(super) const TIME_CHECK: &str = "time-check";

/// The validator takes quadratic time to compile them.
const SUBSCHEMAS_MAX: usize = 4_000;
const TEXT_BYTES_MAX: usize = 1024 * 1024;
/// How many schemas may be nested that apply to the same value.
const DEPTH_MAX: usize = 16;
const PATTERNS_MAX: usize = 128;
const PATTERN_BYTES_MAX: usize = 1024;
const COMPILED_PATTERN_BYTES_MAX: usize = 256 * 1024;

/// The formats of JSON Schema that the TypeScript SDK checks, except `regex`, whose check takes quadratic time.
const FORMATS: &str = "date time date-time duration email hostname ipv4 ipv6 uri uri-reference uri-template uuid \
    json-pointer relative-json-pointer";

/// Which keywords a copy has. Each scope includes the ones before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Scope {
    /// Required fields and types.
    Shape,
    /// Without the keywords that become stricter if a part of the schema is left out, such as `not`.
    Monotonic,
    Whole,
}

/// What a keyword's value is.
#[derive(Clone, Copy, Debug)]
enum Form {
    Literal,
    /// A schema or a list of schemas for the same value.
    Schemas,
    /// The same by the name of a member, or else a list of required names.
    Dependencies,
    /// A schema or a list of schemas for members or items.
    Children,
    NamedChildren,
}

/// The form of a keyword, and the first scope that has it. `None` for an annotation, and for the keywords that
/// [`Rewriter::copy_keyword`] handles itself.
fn describe(keyword: &str) -> Option<(Form, Scope)> {
    Some(match keyword {
        "type" | "required" => (Form::Literal, Scope::Shape),
        "allOf" | "anyOf" => (Form::Schemas, Scope::Shape),
        "items" | "prefixItems" | "additionalProperties" => (Form::Children, Scope::Shape),
        "properties" => (Form::NamedChildren, Scope::Shape),

        "enum" | "const" | "minimum" | "maximum" | "exclusiveMinimum" | "exclusiveMaximum" | "multipleOf"
        | "minLength" | "maxLength" | "pattern" | "format" | "minItems" | "maxItems" | "uniqueItems"
        | "minContains" | "minProperties" | "maxProperties" | "dependentRequired" => (Form::Literal, Scope::Monotonic),
        "dependencies" | "dependentSchemas" => (Form::Dependencies, Scope::Monotonic),
        "contains" | "propertyNames" => (Form::Children, Scope::Monotonic),
        "patternProperties" => (Form::NamedChildren, Scope::Monotonic),

        "maxContains" => (Form::Literal, Scope::Whole),
        "oneOf" | "not" | "if" | "then" | "else" => (Form::Schemas, Scope::Whole),
        "unevaluatedItems" | "unevaluatedProperties" => (Form::Children, Scope::Whole),
        _ => return None,
    })
}

/// `None` if the schema exceeds a limit.
pub(super) fn rewrite(root: &Value, scope: Scope) -> Option<Value> {
    let mut rewriter = Rewriter::new(root, scope);
    let entry = rewriter.child(root)?;
    let mut definitions = Map::new();
    while let Some(schema) = rewriter.children.get(definitions.len()) {
        definitions.insert(definitions.len().to_string(), rewriter.copy(schema, 0)?);
    }

    if scope == Scope::Whole && rewriter.has_omission {
        return rewrite(root, Scope::Monotonic);
    }
    // Under `not`, the validator only decides, and does not collect a description of every error.
    Some(json!({ "$defs": definitions, "not": { "not": entry } }))
}

struct Rewriter<'a> {
    root: &'a Value,
    scope: Scope,
    /// The source of each definition, and the number of each source.
    children: Vec<&'a Value>,
    numbers: HashMap<*const Value, usize>,
    subschemas_left: usize,
    text_bytes_left: usize,
    patterns_left: usize,
    /// Whether a reference or a pattern was left out.
    has_omission: bool,
}

/// The copy of one schema.
#[derive(Default)]
struct Keywords {
    copied: Map<String, Value>,
    /// Further schemas for `allOf`.
    also: Vec<Value>,
}

impl<'a> Rewriter<'a> {
    fn new(root: &'a Value, scope: Scope) -> Self {
        Self {
            root,
            scope,
            children: Vec::new(),
            numbers: HashMap::new(),
            subschemas_left: SUBSCHEMAS_MAX,
            text_bytes_left: TEXT_BYTES_MAX,
            patterns_left: PATTERNS_MAX,
            has_omission: false,
        }
    }

    /// A reference to the definition that will hold the copy of a member's or an item's schema.
    fn child(&mut self, schema: &'a Value) -> Option<Value> {
        self.subschemas_left = self.subschemas_left.checked_sub(1)?;
        let number = *self.numbers.entry(ptr::from_ref(schema)).or_insert(self.children.len());
        if number == self.children.len() {
            self.children.push(schema);
        }
        Some(json!({ "$ref": format!("#/$defs/{number}") }))
    }

    fn copy(&mut self, schema: &'a Value, depth: usize) -> Option<Value> {
        self.subschemas_left = self.subschemas_left.checked_sub(1)?;
        if depth > DEPTH_MAX {
            return None;
        }
        let Some(source) = schema.as_object() else {
            return Some(Value::Bool(*schema != false || self.scope == Scope::Shape));
        };

        let mut keywords = Keywords::default();
        for (keyword, value) in source {
            self.copy_keyword(schema, keyword, value, depth, &mut keywords)?;
        }
        let Keywords { mut copied, mut also } = keywords;

        // Without its patterns, `additionalProperties` would apply to the members that match them.
        if source.contains_key("patternProperties") && !copied.contains_key("patternProperties") {
            copied.remove("additionalProperties");
        }
        if !also.is_empty() {
            also.extend(copied.remove("allOf").map(|parts| json!({ "allOf": parts })));
            copied.insert("allOf".to_owned(), also.into());
        }

        let takes_constant_time = copied.keys().all(|keyword| keyword == "type");
        let copy = Value::Object(copied);
        Some(if takes_constant_time { copy } else { json!({ "if": { "format": TIME_CHECK }, "then": copy }) })
    }

    /// Adds one keyword of `schema` to its copy, if the scope has it and the validator can use it.
    fn copy_keyword(
        &mut self,
        schema: &'a Value,
        keyword: &str,
        value: &'a Value,
        depth: usize,
        keywords: &mut Keywords,
    ) -> Option<()> {
        let is_tuple = schema["items"].is_array();
        let keyword = match keyword {
            "$ref" | "$dynamicRef" | "$recursiveRef" => {
                match self.target(value) {
                    Some(target) => keywords.also.push(self.copy(target, depth + 1)?),
                    None => self.has_omission = true,
                }
                return Some(());
            }
            "oneOf" if self.scope < Scope::Whole => {
                keywords.also.push(json!({ "anyOf": self.copy_value(Form::Schemas, value, depth)? }));
                return Some(());
            }
            // Before draft 2020-12, a tuple has other keywords.
            "items" | "additionalItems" if is_tuple && self.scope == Scope::Shape => return Some(()),
            "items" if is_tuple => "prefixItems",
            "additionalItems" if is_tuple => "items",
            other => other,
        };

        let Some((form, scope)) = describe(keyword) else { return Some(()) };
        if scope > self.scope || !self.can_use(keyword, value) {
            return Some(());
        }
        let mut copy = self.copy_value(form, value, depth)?;
        // `nullable` comes from OpenAPI, and the TypeScript SDK's validator honours it.
        if keyword == "type" && schema["nullable"] == true {
            copy = with_null(copy);
        }
        keywords.copied.insert(keyword.to_owned(), copy);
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

    /// A single format or pattern that the validator cannot take must not make the whole schema unusable. Zod's pattern
    /// for an email address has a lookahead, for example.
    fn can_use(&mut self, keyword: &str, value: &Value) -> bool {
        match (keyword, value) {
            ("format", name) => FORMATS.split_ascii_whitespace().any(|format| name == format),
            ("pattern", Value::String(pattern)) => self.can_use_pattern(pattern),
            ("patternProperties", Value::Object(members)) => members.keys().all(|name| self.can_use_pattern(name)),
            _ => true,
        }
    }

    fn can_use_pattern(&mut self, pattern: &str) -> bool {
        let is_within_limits = self.patterns_left > 0 && pattern.len() <= PATTERN_BYTES_MAX;
        self.patterns_left = self.patterns_left.saturating_sub(1);
        let compiles = || {
            // In JSON Schema these classes have only ASCII characters. Those of Unicode would soon exceed the limit.
            let pattern = pattern.replace(r"\d", "[0-9]").replace(r"\w", "[0-9A-Za-z_]");
            RegexBuilder::new(&pattern).size_limit(COMPILED_PATTERN_BYTES_MAX).build().is_ok()
        };
        let can_use = is_within_limits && compiles();
        self.has_omission |= !can_use;
        can_use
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
