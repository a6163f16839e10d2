//! Interprets a tool call or request body: its idempotency key, its arguments, and whether it writes.

use std::sync::Arc;

use serde_json::{Map, Value};

use super::access::{self, Access};
use super::options::Options;
use super::shell;
use super::spans::sql::{self, Statement};
use super::task::{Key, WriteKind};
use crate::evidence::arguments::Arguments;
use crate::evidence::{self, Fingerprint, fields, payload, words};

/// The built-in tools of coding agents that only change the workspace or the agent's own state.
const LOCAL_TOOLS: &str = "write edit multiedit notebookedit todowrite task agent skill bashoutput killshell killbash \
    taskoutput exitplanmode applypatch updateplan writestdin writefile editfile createfile createdirectory replace \
    strreplace strreplaceeditor strreplacebasededittool writetodos savememory reportintent";
const SHELL_TOOLS: &str = "bash shell sh terminal powershell localshell shellcommand runshellcommand execcommand \
    commandexecution executecommand executebash runcommand runterminalcmd runinterminal containerexec exec";
const HTTP_WORDS: &str = "http fetch request api curl";

/// A payload, split into its idempotency key and the rest.
#[derive(Debug, Default)]
pub(super) struct Payload {
    pub key: Key,
    pub arguments: Option<Arc<Arguments>>,
    /// The value of `--task-field`.
    pub task_name: Option<Fingerprint>,
}

impl Payload {
    pub(super) fn new(mut fields: Map<String, Value>, options: &Options) -> Self {
        if fields.is_empty() {
            return Self::default();
        }
        let value = Value::Object(fields.clone());
        let key = match &options.selection.key {
            Some(name) => {
                remove_field(&mut fields, name);
                payload::find_field(&value, name)
            }
            None => payload::find_key(&value),
        };
        fields.retain(|name, _| !fields::is_key(name));
        let task_name = options.task_field.as_ref().and_then(|name| payload::find_field(&value, name));
        Self {
            key: key.map_or(Key::Absent, |key| Key::new(&key)),
            arguments: (!fields.is_empty()).then(|| Arc::new(Arguments::from_payload(fields))),
            task_name: task_name.map(Fingerprint::of),
        }
    }
}

/// Removes a field at any depth. `name` may be a dotted path.
fn remove_field(fields: &mut Map<String, Value>, name: &str) {
    let last = name.rsplit('.').next().unwrap_or(name);
    fields.retain(|field, _| !field.eq_ignore_ascii_case(name) && !field.eq_ignore_ascii_case(last));
    fields.values_mut().filter_map(Value::as_object_mut).for_each(|inner| remove_field(inner, name));
}

/// One use of a tool.
#[derive(Debug)]
pub(super) struct ToolUse {
    /// The tool's name. For a shell, also the program: `Bash: curl`.
    pub operation: String,
    pub access: Access,
    pub payload: Payload,
}

impl ToolUse {
    pub(super) fn new(tool: &str, input: Map<String, Value>, options: &Options) -> Self {
        let base_name = access::base_name(tool);
        let letters = words::split(base_name).concat();
        let command = if words::lists(SHELL_TOOLS, &letters) { shell::command_line(&input) } else { None };
        let names: Vec<&str> = [tool, base_name].into_iter().chain(command.as_deref()).collect();
        let declared = options.declares_write(&names).map(|writes| if writes { Access::Create } else { Access::Read });
        if let Some(command) = &command {
            return Self::of_shell(tool, input, command, declared, options);
        }
        let guess = || {
            // An MCP server's `edit` or `write` may well be remote.
            let is_local = words::lists(LOCAL_TOOLS, &letters) && (base_name == tool || letters.contains("file"));
            if is_local { Some(Access::Idempotent) } else { by_input(base_name, &input).or(Access::of_name(base_name)) }
        };
        let access = declared.or_else(guess).unwrap_or(Access::MayWrite);
        Self { operation: tool.to_owned(), access, payload: Payload::new(input, options) }
    }

    fn of_shell(
        tool: &str,
        input: Map<String, Value>,
        line: &str,
        declared: Option<Access>,
        options: &Options,
    ) -> Self {
        let write = shell::find_write(line);
        let access = declared.or(write.as_ref().map(|write| write.access)).unwrap_or(Access::Read);
        let write = write.unwrap_or_else(|| shell::Write::whole(line));
        let arguments = Arguments::from_payload(input).identified_by(&write.words.into());
        let key = if options.selection.key.is_some() { None } else { write.key };
        let key = key.map_or(Key::Absent, |key| {
            // Each expansion of `$(uuidgen)` differs, and the value of `$KEY` is not in the log.
            if key.contains(['$', '`']) { Key::Unknown } else { Key::new(&key) }
        });
        let payload = Payload { key, arguments: Some(Arc::new(arguments)), task_name: None };
        Self { operation: format!("{tool}: {}", write.program), access, payload }
    }
}

/// Classifies a general HTTP, SQL or GraphQL tool by what it is asked to do.
fn by_input(tool: &str, input: &Map<String, Value>) -> Option<Access> {
    let text = |name: &str| input.get(name)?.as_str();
    let has_word = |list| words::split(tool).iter().any(|word| words::lists(list, word));
    if let Some(method) = text("method")
        && (input.contains_key("url") || has_word(HTTP_WORDS))
    {
        return Some(Access::of_method(method));
    }
    let query = text("sql").or(text("query")).or(text("statement"))?;
    if has_word("graphql") || query.trim_start().starts_with("mutation") {
        return Access::of_payload(&Value::Object(input.clone()));
    }
    if !input.contains_key("sql") && !has_word("sql query db database postgres mysql sqlite") {
        return None;
    }
    match sql::classify(query)? {
        Statement::Write(WriteKind::Insert) => Some(Access::Create),
        Statement::Write(_) => Some(Access::MayWrite),
        Statement::Read | Statement::Transaction(_) => Some(Access::Read),
    }
}

/// A tool's input as named arguments. JSON in a string is parsed, and any other value is named `input`.
pub(super) fn named_arguments(input: Value) -> Map<String, Value> {
    let input = match input {
        Value::String(text) if text.trim().is_empty() => Value::Null,
        Value::String(text) => serde_json::from_str(&text).unwrap_or(Value::String(text)),
        other => other,
    };
    let mut fields = match input {
        Value::Object(fields) => fields,
        Value::Null => return Map::new(),
        other => return Map::from_iter([("input".to_owned(), other)]),
    };
    // Python decorators record `args` and `kwargs`. LangChain puts `inputs` beside fields that change with each run.
    let wrapper = if fields.contains_key("input_str") { "inputs" } else { "kwargs" };
    let has_positional = fields.get("args").and_then(Value::as_array).is_some_and(|args| !args.is_empty());
    match fields.get_mut(wrapper) {
        Some(Value::Object(named)) if !has_positional => std::mem::take(named),
        _ => fields,
    }
}

/// The evidence in a successful result, if it identifies the object that the call made.
pub(super) fn identified_result(result: &str) -> Option<Box<evidence::Response>> {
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
    let has_digit = |word: &&str| word.contains(|letter: char| letter.is_ascii_digit());
    let has_prefix = |word: &&str| word.starts_with(|letter: char| letter.is_alphabetic() || letter == '#');
    if result.len() > CONFIRMATION_BYTES_MAX {
        return None;
    }
    let words = result.split_whitespace().map(|word| word.trim_matches(|letter: char| ".,;()\"'".contains(letter)));
    let ids: Vec<&str> = words.filter(has_digit).filter(has_prefix).collect();
    (!ids.is_empty()).then(|| serde_json::json!({ "id": ids }))
}
