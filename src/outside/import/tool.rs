//! Interprets a tool call or request body: its idempotency key, its arguments, and whether it writes.
//!
//! | The tool | Example | It is judged by |
//! |---|---|---|
//! | A *runner* runs a command or code, which is its *source* | `Bash` | each write in that source |
//! | A *gateway* passes the call on to another tool, its *action* | `execute_action` | that other tool |
//! | Any other | `create_issue` | its HTTP request or statement, or else its name |

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::de::IgnoredAny;
use serde_json::{Map, Value};

use super::access::{self, Access};
use super::failure::command::Step;
use super::limit::Limit;
use super::options::TrackedOptions;
use super::query;
use super::shell::{self, Source, Writes};
use super::spans::sql::{self, Statement};
use super::task::Key;
use super::tool_kind::ToolKind;
use super::unmatched::OptionValue;
use super::write_kind::WriteKind;
use crate::evidence::arguments::Arguments;
use crate::evidence::{self, Fingerprint, fields, json_size, payload, spelling, words};

/// The built-in tools of coding agents that only change the workspace or the agent's own state.
const LOCAL_TOOLS: &str = "write edit multiedit notebookedit todowrite task agent skill bashoutput killshell killbash \
    taskoutput taskstop taskcreate taskupdate tasklist enterplanmode exitplanmode applypatch applydiff updateplan \
    writestdin writefile editfile createfile createdirectory replace strreplace strreplaceeditor strreplacebasededittool writetodos \
    savememory reportintent attemptcompletion askuser askuserquestion askfollowupquestion";
/// Tools of widely used MCP servers that only read, although their names have no verb that says so.
const KNOWN_READS: &str = "gitstatus gitlog gitdiff gitdiffstaged gitdiffunstaged browsersnapshot takesnapshot \
    browserconsolemessages browsernetworkrequests browserwaitfor directorytree conversationshistory resolvelibraryid \
    sequentialthinking whoami";
/// Words in the names of tools that run a command or code.
const RUNNER_WORDS: &str = "bash shell sh terminal powershell cmd command exec execute execution run eval evaluate repl \
    python ipython js interpreter sandbox ssh process";
/// What such tools run, and where.
const RUNNER_OBJECTS: &str = "code script cell file snippet commands in on remote local async sync background safe \
    unsafe tool javascript container pod";
/// The words of `RUNNER_WORDS` that name a shell beyond doubt.
const SHELL_WORDS: &str = "bash shell sh terminal powershell cmd exec";
/// The words of `RUNNER_WORDS` that name an interpreter of another language.
const INTERPRETER_WORDS: &str = "python ipython js repl";
/// The arguments in which such tools take their source.
const COMMAND_FIELDS: [&str; 4] = ["command", "cmd", "commands", "input"];
const CODE_FIELDS: [&str; 6] = ["code", "script", "expression", "function", "source", "cell_source"];
/// The words of a tool that edits local files, such as `write_to_file`.
const FILE_TOOL_WORDS: &str = "write edit replace create insert append patch delete move search find to in and into new text \
    string content multi file files directory";
const HTTP_WORDS: &str = "http fetch request api curl";

/// The names of tools that only pass a call on, such as `execute_action`: one of these verbs, and then only these
/// nouns.
const GATEWAY_VERBS: &str = "execute exec run call invoke use dispatch perform gateway";
/// Their argument for the real tool is named after one of the nouns too, as `action_name` is, or is `name`.
const GATEWAY_NOUNS: &str = "action tool operation function method mcp api";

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
        let value = Value::Object(fields);
        let key = match &options.given.selection.key {
            Some(name) => payload::find_field(&value, name),
            None => payload::find_key(&value),
        };
        if key.is_some() && options.given.selection.key.is_some() {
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
            arguments: (!fields.is_empty()).then(|| Arc::new(Arguments::of_operation(operation, fields))),
            task_name: task_name.map(|name| Fingerprint::of(spelling::unified(&name))),
        }
    }
}

/// Removes a field at any depth. `name` may be a dotted path.
fn remove_field(fields: &mut Map<String, Value>, name: &str) {
    let last = name.rsplit('.').next().unwrap_or(name);
    fields.retain(|field, _| !field.eq_ignore_ascii_case(name) && !field.eq_ignore_ascii_case(last));
    fields.values_mut().filter_map(Value::as_object_mut).for_each(|inner| remove_field(inner, name));
}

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
    pub step: Option<Step>,
    /// Whether `--write-tool` or `--read-tool` decided its access.
    pub is_declared: bool,
}

/// Everything that one tool call does.
#[derive(Debug)]
pub(super) struct ToolUses {
    /// One use for each write in a command line, or else a single one.
    pub uses: Vec<ToolUse>,
    /// The limits that may hide further writes.
    pub limits: BTreeSet<Limit>,
}

impl ToolUse {
    pub(super) fn all(tool: &str, input: Map<String, Value>, options: &TrackedOptions) -> ToolUses {
        let base_name = access::base_name(tool);
        let source = source(base_name, &input);
        let action = if source.is_none() { gateway_action(base_name, &input) } else { None };

        // `--write-tool` and `--read-tool` override every guess below.
        let names = [Some(tool), Some(base_name), source.as_ref().map(Source::text), action.as_deref()];
        let names: Vec<&str> = names.into_iter().flatten().collect();
        let declared = options.declares_write(&names).map(|writes| if writes { Access::Create } else { Access::Read });
        let is_declared_read = declared == Some(Access::Read);

        let mut limits = BTreeSet::new();
        if !is_declared_read && has_unparsed_json(&input) {
            limits.insert(Limit::ArgumentSize);
        }

        let mut uses = match (&source, &action) {
            (None, None) => vec![Self::direct(tool, input, options)],
            (None, Some(action)) => vec![Self::through_gateway(tool, action, input, options)],
            (Some(source), _) => {
                let mut found = if is_declared_read { Writes::default() } else { source.writes() };
                limits.extend(found.limits);
                // Every call has at least one use, so a source without a known write becomes a single read.
                if found.writes.is_empty() {
                    found.writes.push(shell::Write { access: Access::Read, ..source.as_one_write() });
                }
                found.writes.into_iter().map(|write| Self::in_source(tool, write, &input, options)).collect()
            }
        };

        if let Some(access) = declared {
            for tool_use in &mut uses {
                tool_use.access = access;
                tool_use.is_declared = true;
            }
        }
        ToolUses { uses, limits }
    }

    fn in_source(tool: &str, write: shell::Write, input: &Map<String, Value>, options: &TrackedOptions) -> Self {
        let arguments = Arguments::from_payload(input.clone()).identified_by(&write.operation, &write.identity);
        // `write.key` was found by the usual names, which `--key-attribute` replaces.
        let found_key = if options.given.selection.key.is_some() { None } else { write.key };
        let key = match found_key {
            // Each expansion of `$(uuidgen)` differs, and the value of `$KEY` is not in the log.
            Some(key) if key.contains(['$', '`']) => Key::Unknown,
            Some(key) => Key::new(&key),
            None => Key::Absent,
        };
        Self {
            operation: format!("{tool}: {}", write.program),
            kind: write.tool_kind,
            access: write.access,
            payload: Payload { key, arguments: Some(Arc::new(arguments)), task_name: None },
            step: Some(write.step),
            is_declared: false,
        }
    }

    fn direct(tool: &str, input: Map<String, Value>, options: &TrackedOptions) -> Self {
        let (access, kind) = guess(tool, &input);
        Self {
            operation: tool.to_owned(),
            kind,
            access,
            payload: Payload::new(access::base_name(tool), input, options),
            step: None,
            is_declared: false,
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

        let inner = input.values().filter_map(Value::as_object).flatten();
        let inner = inner.map(|(name, value)| (name.clone(), value.clone())).collect();
        // With a prefix, an action such as `write` is not taken for one of the agent's own file tools.
        let (access, kind) = guess(&format!("{tool}__{action}"), &inner);
        let payload = Payload::new(action, input, options);
        Self { operation: format!("{tool}: {action}"), kind, access, payload, step: None, is_declared: false }
    }
}

/// Whether [`named_arguments`] left JSON in a string unparsed because of its depth or size.
fn has_unparsed_json(input: &Map<String, Value>) -> bool {
    let json = input.get("input").and_then(Value::as_str).filter(|text| text.trim_start().starts_with('{'));
    // Skipping a value has no limits, so it fails only if the text is not JSON.
    json.is_some_and(|json| {
        json_size::parse::<Value>(json).is_none() && serde_json::from_str::<IgnoredAny>(json).is_ok()
    })
}

/// The tool that a gateway is asked to call. `None` if `tool` is no gateway.
fn gateway_action(tool: &str, input: &Map<String, Value>) -> Option<String> {
    let name = words::split(tool);
    let verb = name.iter().rposition(|word| !words::lists(GATEWAY_NOUNS, word))?;
    if !words::lists(GATEWAY_VERBS, &name[verb]) || Access::of_name(tool).is_some() {
        return None;
    }

    let mut actions = input.iter().filter(|(field, _)| names_action(field)).filter_map(|(_, value)| value.as_str());
    let action = actions.next()?;
    // With two candidates, the one that reads may be the wrong one.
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
        [word] => word == "name" || words::lists(GATEWAY_NOUNS, word),
        [noun, word] => words::lists(GATEWAY_NOUNS, noun) && words::lists("name slug id", word),
        _ => false,
    }
}

/// The command or code that a tool runs. `None` for any other tool.
fn source(tool: &str, input: &Map<String, Value>) -> Option<Source> {
    let name = words::split(tool);
    let runner_word = words::first_listed(RUNNER_WORDS, &name)?;
    // `save_command` and `create_run` store their argument.
    if Access::name_writes(tool) {
        return None;
    }

    let is_shell = words::lists_any(SHELL_WORDS, &name);
    let is_interpreter = words::lists_any(INTERPRETER_WORDS, &name);
    // `process_transaction` and `execute_trade` are no runners, even if they have a `command` or a `code`.
    let has_other_object =
        name[runner_word..].iter().any(|word| !words::lists(RUNNER_WORDS, word) && !words::lists(RUNNER_OBJECTS, word));
    if has_other_object && !is_shell && !is_interpreter {
        return None;
    }

    if let Some(source) = source_in_code_field(&name, input) {
        return Some(source);
    }
    let field = COMMAND_FIELDS.into_iter().find(|field| input.contains_key(*field))?;
    match (field, &input[field]) {
        // In Codex's code mode, `exec` takes JavaScript.
        ("input", Value::String(code)) if code.contains("tools.") || is_interpreter => Some(Source::Code(code.clone())),
        // For a tool that is not certainly a shell, `input` may be any data.
        ("input", _) if !is_shell => None,
        // Redis, a game or a device has commands too.
        (_, Value::String(line)) if !is_shell && line.split(' ').next().is_some_and(is_upper_case) => None,
        ("commands", Value::Array(lines)) => {
            Some(Source::Shell(lines.iter().filter_map(Value::as_str).collect::<Vec<_>>().join("\n")))
        }
        (_, command) => Source::shell(command),
    }
}

/// The source in an argument such as `code` or `script`. `name` has the words of the tool's name.
fn source_in_code_field(name: &[String], input: &Map<String, Value>) -> Option<Source> {
    let code = first_text(input, &CODE_FIELDS)?;
    // A single word may be the name of a script or a function.
    let is_single_word = !code.contains([' ', '(', '\n']);
    if is_single_word && !words::lists_any("code", name) {
        return None;
    }

    let is_shell = if let Some(language) = first_text(input, &["language", "lang"]) {
        language.to_lowercase().contains("sh")
    } else {
        // `exec` alone names no language, as in `exec_code`.
        let names_shell = words::lists_any(SHELL_WORDS, name) && !words::lists_any("exec", name);
        names_shell || (words::lists_any("script", name) && starts_like_command(code))
    };
    Some(if is_shell { Source::Shell(code.to_owned()) } else { Source::Code(code.to_owned()) })
}

/// The first of these arguments that is a string.
fn first_text<'a>(input: &'a Map<String, Value>, fields: &[&str]) -> Option<&'a str> {
    fields.iter().find_map(|field| input.get(*field)?.as_str())
}

/// Whether a script starts with a shebang for a shell, or with a program and an option.
fn starts_like_command(script: &str) -> bool {
    let mut words = script.split_whitespace();
    let first = words.next().unwrap_or_default();
    first.ends_with("sh") || (!first.contains(['(', '=']) && words.take(3).any(|word| word.starts_with('-')))
}

fn is_upper_case(word: &str) -> bool {
    word.chars().all(|letter| letter.is_ascii_uppercase())
}

fn guess(tool: &str, input: &Map<String, Value>) -> (Access, ToolKind) {
    let base_name = access::base_name(tool);
    let name = words::split(base_name);
    let letters = name.concat();
    let is_built_in = base_name == tool;

    // An MCP server's `edit` or `write` may well be remote, and `task_create` is not Claude Code's `TaskCreate`.
    let is_listed = words::lists(LOCAL_TOOLS, &letters)
        && (is_built_in || letters.contains("file"))
        && !base_name.starts_with("task_");

    // Harnesses put the name of an MCP server before those of its tools.
    let kind = if is_built_in { ToolKind::Other } else { ToolKind::Mcp };
    let kind = if name.iter().any(|word| word == "sql") { ToolKind::Sql } else { kind };
    if is_listed || (is_built_in && edits_file(&name, input)) {
        (Access::Idempotent, kind)
    } else if words::lists(KNOWN_READS, &letters) {
        (Access::Read, kind)
    } else {
        by_input(base_name, input).unwrap_or_else(|| (Access::of_name(base_name).unwrap_or(Access::MayWrite), kind))
    }
}

/// Whether a tool is named like `write_to_file`, and is given a path.
fn edits_file(name: &[String], input: &Map<String, Value>) -> bool {
    name.iter().all(|word| words::lists(FILE_TOOL_WORDS, word))
        && input.keys().any(|field| field.to_lowercase().contains("path") || field.ends_with("file"))
}

/// Classifies a general HTTP, SQL or GraphQL tool by what it is asked to do.
fn by_input(tool: &str, input: &Map<String, Value>) -> Option<(Access, ToolKind)> {
    let has_word = |list| words::lists_any(list, &words::split(tool));

    let url = first_text(input, &["url"]);
    let method = match first_text(input, &["method"]) {
        // As in `fetch(url, options)`.
        None if url.is_some() => input.values().find_map(|options| options["method"].as_str()),
        method => method,
    };
    if let Some(method) = method
        && (input.contains_key("url") || has_word(HTTP_WORDS))
    {
        let body = ["body", "json", "data"].iter().find_map(|name| input.get(*name)).cloned().unwrap_or_default();
        let access = query::of_request(method, url.unwrap_or_default(), &named_arguments(body).into());
        return Some((access, ToolKind::Http));
    }

    let query = first_text(input, &["sql", "query", "statement", "stmt", "q", "text"])?;
    if has_word("graphql") || query.trim_start().starts_with("mutation") {
        return Some((Access::of_payload(&Value::Object(input.clone()))?, ToolKind::Other));
    }

    if !input.contains_key("sql") && !has_word("sql query db database postgres mysql sqlite") {
        return None;
    }
    let access = match sql::classify(query) {
        Some(Statement::Write(WriteKind::Insert)) => Access::Create,
        Some(Statement::Read | Statement::Transaction(_)) if sql::is_understood(query) => Access::Read,
        Some(_) => Access::MayWrite,
        None => Access::of_name(tool).unwrap_or(Access::MayWrite),
    };
    Some((access, ToolKind::Sql))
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
    if result.len() > CONFIRMATION_BYTES_MAX {
        return None;
    }
    let words = result.split_whitespace().map(|word| word.trim_matches(|letter: char| ".,;()\"'".contains(letter)));
    let ids: Vec<&str> = words.filter(|word| looks_like_id(word)).collect();
    if ids.is_empty() { None } else { Some(serde_json::json!({ "id": ids })) }
}

/// `T-102` and `#7` do, but a bare number may be a count or an amount.
fn looks_like_id(word: &str) -> bool {
    let has_prefix = word.starts_with(|letter: char| letter.is_alphabetic() || letter == '#');
    has_prefix && word.contains(|letter: char| letter.is_ascii_digit())
}
