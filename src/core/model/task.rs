//! The task: the intent that should take effect exactly once.

use std::ops::Range;

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

pub use super::args::{Args, money, payee};
use super::by_name::{present, schema};
pub use super::deprecated::Cents;
use super::effect::Effect;
use super::text::Text;

/// A tool call that an agent was asked to make, and that should take effect exactly once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Task {
    /// The operation's id, the same for every attempt.
    pub id: Name,
    /// The name of the tool.
    pub tool: Name,
    /// The tool's arguments.
    pub args: Args,
    /// Vocabulary for the side effect. Defaults to "charge" if the arguments have `amountCents`, otherwise "effect".
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(with = "Effect"))]
    pub effect: Option<Effect>,
}

impl Task {
    /// The vocabulary for this task's side effect, with the default applied.
    pub fn effect(&self) -> &Effect {
        self.effect.as_ref().unwrap_or_else(|| Effect::default_for(&self.args))
    }

    /// Whether another value for this argument would be more than a rewording: it is no text, or it names the customer
    /// or the currency, or it identifies the effect.
    pub(crate) fn is_material(&self, name: &str) -> bool {
        self.args.map().get(name).is_some_and(|value| !value.is_string())
            || ["customer", "currency"].contains(&name)
            || self.effect().alike.iter().any(|alike| &**alike == name)
    }
}

/// A task id or tool name: sanitised text of 1 to [`Name::LONGEST`] characters.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(transparent)]
pub struct Name(Text);

impl Name {
    /// The maximum length, in characters.
    pub const LONGEST: usize = 200;

    /// Sanitises a name. Fails if the result is empty or too long.
    pub fn new(name: &str) -> Result<Self, String> {
        // Measure after sanitising, so that any name we write can be read back.
        let name = Text::new(name);
        match name.chars().count() {
            0 => Err(format!("found an empty name, allowed: 1 to {} characters", Self::LONGEST)),
            n if n > Self::LONGEST => Err(format!("found {n} characters, allowed: 1 to {}", Self::LONGEST)),
            _ => Ok(Self(name)),
        }
    }
}

impl std::ops::Deref for Name {
    type Target = str;
    fn deref(&self) -> &str {
        &self.0
    }
}

impl std::fmt::Display for Name {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.pad(&self.0)
    }
}

impl<'de> Deserialize<'de> for Name {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        Self::new(&text).map_err(serde::de::Error::custom)
    }
}

schema!(Name, |_| schemars::json_schema!({ "type": "string", "minLength": 1, "maxLength": Self::LONGEST }));

impl Default for Task {
    /// Charge `acme` $49.00.
    fn default() -> Self {
        let name = |text| Name::new(text).expect("a short name");
        Self { id: name("task-42"), tool: name("create_charge"), args: Args::of("acme", 4_900), effect: None }
    }
}

/// The name after this one: `invoice-8` after `invoice-7`, and `renewal-2` after `renewal`.
pub(crate) fn successor(name: &str) -> String {
    let stem = name.trim_end_matches(|c: char| c.is_ascii_digit());
    let digits = &name[stem.len()..];
    match digits.parse::<u64>() {
        Ok(number) => format!("{stem}{:01$}", u128::from(number) + 1, digits.len()),
        Err(_) => format!("{name}-2"),
    }
}

impl Task {
    /// The operation after this one. It has the next ID, also in each argument that holds the ID.
    pub(crate) fn next_operation(&self) -> Self {
        let id = Name::new(&successor(&self.id)).or_else(|_| Name::new("next-operation")).expect("a short name");
        // An amount of 4900 is not the ID, even in the operation `invoice-4900`.
        let arguments = self.args.map().iter().filter(|(name, _)| *name != "amountCents");
        let changes = arguments.filter_map(|(name, value)| Some((name.clone(), self.with_next_id(value)?))).collect();
        Self { args: self.args.patched(&changes).unwrap_or_else(|_| self.args.clone()), id, ..self.clone() }
    }

    /// Like [`Self::next_operation`], but a text that only mentions the ID, such as `/orders/5521/ship`, changes too.
    /// That is a guess, which suits a lesson. A check must not make it, because equal arguments are the harder case.
    pub(crate) fn next_operation_with_mentions(&self) -> Self {
        let next = self.next_operation();
        let mut args = next.args.map().clone();
        for value in args.values_mut() {
            self.advance_mentions(value);
        }
        args.retain(|name, value| next.args.map()[name] != *value);
        Self { args: next.args.patched(&args).unwrap_or(next.args), ..next }
    }

    fn advance_mentions(&self, value: &mut Value) {
        match value {
            Value::String(text) => {
                if let Some(mention) = self.mention_in(text) {
                    let next = successor(&text[mention.clone()]);
                    text.replace_range(mention, &next);
                }
            }
            Value::Array(items) => items.iter_mut().for_each(|item| self.advance_mentions(item)),
            Value::Object(fields) => fields.values_mut().for_each(|field| self.advance_mentions(field)),
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }

    /// Where a text has the ID, or its last part, as a whole word. Without a digit, that could be an ordinary word.
    fn mention_in(&self, text: &str) -> Option<Range<usize>> {
        let endings = self.id.char_indices().map(|(start, _)| &self.id[start..]);
        for part in endings.filter(|part| self.is_id(part) && part.contains(|c: char| c.is_ascii_digit())) {
            for (start, _) in text.match_indices(part) {
                let end = start + part.len();
                let is_inside_word =
                    text[..start].ends_with(char::is_alphanumeric) || text[end..].starts_with(char::is_alphanumeric);
                if !is_inside_word && text != successor(part) {
                    return Some(start..end);
                }
            }
        }
        None
    }

    /// Whether this is another operation with the arguments of `first`, or those of the operation after it.
    pub(crate) fn is_second_operation_of(&self, first: &Self) -> bool {
        let has_same_arguments = self.args == first.args
            || self.args == first.next_operation().args
            || self.args == first.next_operation_with_mentions().args;
        self.id != first.id && self.tool == first.tool && has_same_arguments
    }

    /// `None` if the value does not hold the ID.
    fn with_next_id(&self, value: &Value) -> Option<Value> {
        let changed = |value: &Value| self.with_next_id(value).unwrap_or_else(|| value.clone());
        let next = match value {
            Value::String(text) if self.is_id(text) => successor(text).into(),
            Value::Number(number) if self.is_id(&number.to_string()) => number.as_u64()?.checked_add(1)?.into(),
            Value::Array(items) => items.iter().map(changed).collect(),
            Value::Object(fields) => fields.iter().map(|(name, value)| (name.clone(), changed(value))).collect(),
            _ => return None,
        };
        Some(next).filter(|next| next != value)
    }

    /// Whether the text is the ID, or its last part: `5521` and `order-5521` both are for `ship:order-5521`.
    fn is_id(&self, text: &str) -> bool {
        /// A shorter part, such as a quantity, could match by chance.
        const PART_MIN: usize = 3;
        self.id.strip_suffix(text).is_some_and(|start| {
            start.is_empty() || (text.len() >= PART_MIN && !start.ends_with(char::is_alphanumeric))
        })
    }
}
