//! Interprets a tool call or request body: its idempotency key, its arguments, and whether it writes.
//!
//! | The tool | Example | It is judged by |
//! |---|---|---|
//! | A *runner* runs a command or code, which is its *source* | `Bash` | each write in that source |
//! | A *gateway* passes the call on to another tool, its *action* | `execute_action` | that other tool |
//! | Any other | `create_issue` | its HTTP request or statement, or else its name |
//!
//! [`ToolUses::of_call`] is the entry point. A call is one *use* of its tool, except that a runner has one for each
//! write: `Bash` with `curl -d a=1 URL; curl -d b=2 URL` gives two uses, which are both named `Bash: curl`.

mod classify;
mod runner;

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::de::IgnoredAny;
use serde_json::{Map, Value};

use self::classify::classify_tool;
use super::access::{self, Access};
use super::failure::command::PlaceInCommand;
use super::limit::Limit;
use super::options::TrackedOptions;
use super::shell::{self, Source, Writes};
use super::task::Key;
use super::tool_kind::ToolKind;
use super::unmatched::OptionValue;
use crate::evidence::arguments::Arguments;
use crate::evidence::{self, Fingerprint, fields, json_size, payload, spelling, words};

/// A gateway's name ends with one of these verbs and any number of `GATEWAY_NOUNS`, as `execute_action` does.
const GATEWAY_VERBS: &str = "execute exec run call invoke use dispatch perform gateway";
const GATEWAY_NOUNS: &str = "action tool operation function method mcp api";

/// One use of a tool, or one write in the source that it runs.
#[derive(Debug)]
pub(super) struct ToolUse {
    /// The tool's name. For a shell or a gateway, also what it runs: `Bash: curl`.
    pub operation: String,
    pub kind: ToolKind,
    pub access: Access,
    pub payload: Payload,
    /// Its place in the command line, which decides whether the line's error is its own. `None` unless the tool runs a
    /// command or code.
    pub place_in_command: Option<PlaceInCommand>,
    /// Whether `--write-tool` or `--read-tool` decided its access.
    pub is_access_from_user: bool,
}

/// Everything that one tool call does.
#[derive(Debug)]
pub(super) struct ToolUses {
    /// One use for each write in a command line, or else a single one.
    pub uses: Vec<ToolUse>,
    /// The parsing limits that the call reached. It may have further writes beyond them.
    pub limits: BTreeSet<Limit>,
}

impl ToolUses {
    pub(super) fn of_call(tool: &str, input: Map<String, Value>, options: &TrackedOptions) -> Self {
        let base_name = access::base_name(tool);
        let source = runner::source(base_name, &input);
        let action = if source.is_none() { gateway_action(base_name, &input) } else { None };

        // `--write-tool` and `--read-tool` override every guess below.
        let names = [Some(tool), Some(base_name), source.as_ref().map(Source::text), action.as_deref()];
        let names: Vec<&str> = names.into_iter().flatten().collect();
        let declared = options.declared_access(&names);
        let is_declared_read = declared == Some(Access::Read);

        let mut limits = BTreeSet::new();
        if !is_declared_read && has_unparsed_json(&input) {
            limits.insert(Limit::ArgumentSize);
        }

        let mut uses = match (&source, &action) {
            (None, None) => vec![ToolUse::direct(tool, input, options)],
            (None, Some(action)) => vec![ToolUse::through_gateway(tool, action, input, options)],
            (Some(source), _) => {
                let mut found = if is_declared_read { Writes::default() } else { source.writes() };
                limits.extend(found.limits);
                // Every call has at least one use, so a source without a known write becomes a single read.
                if found.writes.is_empty() {
                    found.writes.push(shell::Write { access: Access::Read, ..source.as_one_write() });
                }
                found.writes.into_iter().map(|write| ToolUse::in_source(tool, write, &input, options)).collect()
            }
        };

        if let Some(access) = declared {
            for tool_use in &mut uses {
                tool_use.access = access;
                tool_use.is_access_from_user = true;
            }
        }
        Self { uses, limits }
    }
}

impl ToolUse {
    /// Whether the tool runs a shell command or code.
    pub(super) const fn is_command(&self) -> bool {
        self.place_in_command.is_some()
    }

    fn in_source(tool: &str, mut write: shell::Write, input: &Map<String, Value>, options: &TrackedOptions) -> Self {
        let key = match take_key(&mut write, options) {
            // Each expansion of `$(uuidgen)` differs, and the value of `$KEY` is not in the log.
            Some(key) if key.contains(['$', '`']) => Key::Unknown,
            Some(key) => Key::new(&key),
            None => Key::Absent,
        };
        let arguments = Arguments::from_payload(input.clone()).identified_by(&write.operation, &write.identity);
        Self {
            operation: format!("{tool}: {}", write.program),
            kind: write.tool_kind,
            access: write.access,
            payload: Payload { key, arguments: Some(Arc::new(arguments)), task_name: None },
            place_in_command: Some(write.place_in_command),
            is_access_from_user: false,
        }
    }

    fn direct(tool: &str, input: Map<String, Value>, options: &TrackedOptions) -> Self {
        let (access, kind) = classify_tool(tool, &input);
        Self {
            operation: tool.to_owned(),
            kind,
            access,
            payload: Payload::new(access::base_name(tool), input, options),
            place_in_command: None,
            is_access_from_user: false,
        }
    }

    fn through_gateway(tool: &str, action: &str, mut input: Map<String, Value>, options: &TrackedOptions) -> Self {
        // A gateway often takes the real arguments as JSON in a string.
        let is_small =
            !json_size::is_too_large(input.values().filter_map(Value::as_str).collect::<String>().as_bytes());
        if is_small {
            for value in input.values_mut() {
                if let Some(parsed) = value.as_str().and_then(json_size::parse::<Map<_, _>>) {
                    *value = parsed.into();
                }
            }
        }

        // The action's own arguments are one level down, as in `{"action": "pay", "params": {"amount": 5}}`.
        let inner = input.values().filter_map(Value::as_object).flatten();
        let inner = inner.map(|(name, value)| (name.clone(), value.clone())).collect();
        // With a prefix, an action such as `write` is not taken for one of the agent's own file tools.
        let (access, kind) = classify_tool(&format!("{tool}__{action}"), &inner);
        let payload = Payload::new(action, input, options);
        Self {
            operation: format!("{tool}: {action}"),
            kind,
            access,
            payload,
            place_in_command: None,
            is_access_from_user: false,
        }
    }
}

/// A payload, split into its idempotency key and the rest.
#[derive(Debug, Default)]
pub(super) struct Payload {
    pub key: Key,
    pub arguments: Option<Arc<Arguments>>,
    /// The value of `--task-field`.
    pub task_name: Option<Fingerprint>,
}

impl Payload {
    pub(super) fn new(operation: &str, fields: Map<String, Value>, options: &TrackedOptions) -> Self {
        if fields.is_empty() {
            return Self::default();
        }

        // An option that finds its field is marked as matched, so that the import does not warn about it.
        let value = Value::Object(fields);
        let key = match &options.given.selection.key {
            Some(name) => payload::find_field(&value, name),
            None => payload::find_key(&value),
        };
        if key.is_some() && options.has_key_option() {
            options.matched.add(OptionValue::KeyAttribute);
        }
        let task_name = options.given.task_field.as_ref().and_then(|name| payload::find_field(&value, name));
        if task_name.is_some() {
            options.matched.add(OptionValue::TaskField);
        }

        let Value::Object(mut fields) = value else { unreachable!("it was made from an object") };
        if let Some(name) = &options.given.selection.key {
            remove_field(&mut fields, name);
        }
        fields.retain(|name, _| !fields::is_key(name));
        Self {
            key: key.map_or(Key::Absent, |key| Key::new(&key)),
            arguments: (!fields.is_empty()).then(|| Arc::new(Arguments::from_payload_of_tool(operation, fields))),
            task_name: task_name.map(|name| Fingerprint::of(spelling::unified(&name))),
        }
    }
}

/// Takes the idempotency key out of a command. With `--key-attribute`, only the place with that name counts.
fn take_key(write: &mut shell::Write, options: &TrackedOptions) -> Option<String> {
    let Some(name) = &options.given.selection.key else { return write.key.take() };
    let names_usual_key = write.key_name.as_ref().is_some_and(|usual| usual.eq_ignore_ascii_case(name));
    let key = if names_usual_key { write.key.take()? } else { payload::find_field(&write.identity, name)? };
    options.matched.add(OptionValue::KeyAttribute);

    // A retry with a new key must keep its identity.
    if let Value::Object(fields) = &mut write.identity {
        remove_field(fields, name);
    }
    Some(key)
}

/// Removes a field at any depth. `name` may be a dotted path.
fn remove_field(fields: &mut Map<String, Value>, name: &str) {
    let last = name.rsplit('.').next().unwrap_or(name);
    fields.retain(|field, _| !field.eq_ignore_ascii_case(name) && !field.eq_ignore_ascii_case(last));
    fields.values_mut().filter_map(Value::as_object_mut).for_each(|inner| remove_field(inner, name));
}

/// Whether [`named_arguments`] left JSON in a string unparsed because of its depth or size.
fn has_unparsed_json(input: &Map<String, Value>) -> bool {
    let json = input.get("input").and_then(Value::as_str).filter(|text| text.trim_start().starts_with('{'));
    // `json_size::parse` refuses JSON that is too large or deep. `IgnoredAny` accepts any valid JSON.
    json.is_some_and(|json| {
        json_size::parse::<Value>(json).is_none() && serde_json::from_str::<IgnoredAny>(json).is_ok()
    })
}

/// The tool that a gateway is asked to call. `None` if `tool` is no gateway.
fn gateway_action(tool: &str, input: &Map<String, Value>) -> Option<String> {
    let name = words::split(tool);
    let verb_index = name.iter().rposition(|word| !words::list_contains(GATEWAY_NOUNS, word))?;
    // A name that itself says whether the tool reads or writes, such as `create_run`, is not a gateway's.
    if !words::list_contains(GATEWAY_VERBS, &name[verb_index]) || Access::of_name(tool).is_some() {
        return None;
    }

    let mut actions = input.iter().filter(|(field, _)| names_action(field)).filter_map(|(_, value)| value.as_str());
    let action = actions.next()?;
    // If two arguments could name the action, choosing the wrong one could make a write look like a read.
    if actions.next().is_some() {
        return None;
    }

    let is_identifier = action.chars().all(|letter| letter.is_alphanumeric() || "_-./:".contains(letter));
    // An HTTP method such as `POST` is judged with its URL instead.
    if is_identifier && !is_upper_case(action) { Some(action.to_owned()) } else { None }
}

/// Whether a gateway's argument is named like `action`, `name` or `tool_slug`.
fn names_action(field: &str) -> bool {
    match words::split(field).as_slice() {
        [word] => word == "name" || words::list_contains(GATEWAY_NOUNS, word),
        [noun, word] => words::list_contains(GATEWAY_NOUNS, noun) && words::list_contains("name slug id", word),
        _ => false,
    }
}

/// The first of these arguments that is a string.
fn first_text<'a>(input: &'a Map<String, Value>, fields: &[&str]) -> Option<&'a str> {
    fields.iter().find_map(|field| input.get(*field)?.as_str())
}

fn is_upper_case(word: &str) -> bool {
    word.chars().all(|letter| letter.is_ascii_uppercase())
}

/// A tool's input as named arguments. JSON in a string is parsed, and any other value is named `input`.
pub(super) fn named_arguments(input: Value) -> Map<String, Value> {
    let input = match input {
        Value::String(text) if text.trim().is_empty() => Value::Null,
        Value::String(text) => json_size::parse(&text).unwrap_or(Value::String(text)),
        other => other,
    };
    let mut fields = match input {
        Value::Object(fields) => fields,
        Value::Null => return Map::new(),
        other => return Map::from_iter([("input".to_owned(), other)]),
    };

    // Tracers may wrap the real arguments: a Python decorator as `{"args": [], "kwargs": {...}}`, and LangChain as
    // `{"input_str": "...", "inputs": {...}}`, beside fields that change with each run.
    let wrapper = if fields.contains_key("input_str") { "inputs" } else { "kwargs" };
    let has_positional = fields.get("args").and_then(Value::as_array).is_some_and(|args| !args.is_empty());
    match fields.get_mut(wrapper) {
        Some(Value::Object(named)) if !has_positional => std::mem::take(named),
        _ => fields,
    }
}

/// Reads a successful result as a response. `None` unless it has the id of an object, as `{"id": "ch_1"}` does.
pub(super) fn response_with_object_id(result: &str) -> Option<Box<evidence::Response>> {
    let body = payload::parse(result.as_bytes()).filter(Value::is_object).or_else(|| id_in_text(result))?;
    evidence::object_id(&body)?;
    let is_replay =
        body.as_object()?.iter().any(|(name, value)| name.to_lowercase().contains("replay") && *value == true);
    let outcome = if is_replay { evidence::Outcome::Replay } else { evidence::Outcome::Success };
    Some(Box::new(evidence::Response::new(outcome).with_body(&body)))
}

/// The ids in a short confirmation such as `Created ticket T-102`.
fn id_in_text(result: &str) -> Option<Value> {
    const CONFIRMATION_BYTES_MAX: usize = 200;
    if result.len() > CONFIRMATION_BYTES_MAX {
        return None;
    }
    let words = result.split_whitespace().map(|word| word.trim_matches(|letter: char| ".,;()\"'".contains(letter)));
    let ids: Vec<&str> = words.filter(|word| looks_like_id(word)).collect();
    if ids.is_empty() { None } else { Some(serde_json::json!({ "id": ids })) }
}

/// Accepts `T-102` and `#7`, but not a bare number, which may be a count or an amount.
fn looks_like_id(word: &str) -> bool {
    let has_prefix = word.starts_with(|letter: char| letter.is_alphabetic() || letter == '#');
    has_prefix && word.contains(|letter: char| letter.is_ascii_digit())
}
