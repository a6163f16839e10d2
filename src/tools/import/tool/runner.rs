//! Recognises a [runner](super), and extracts the shell command or code that it runs.
//!
//! | Tool | Arguments | Source |
//! |---|---|---|
//! | `Bash` | `{"command": "ls"}` | A shell line |
//! | `run_python` | `{"code": "print(1)"}` | Code |
//! | `execute_trade` | `{"code": "ACME"}` | None, because a trade is not a program |

mod name;

use std::collections::HashSet;

use serde_json::{Map, Value};

use self::name::RunnerName;
use super::{first_text, is_upper_case};
use crate::evidence::arguments::is_attempt_counter;
use crate::evidence::fields;
use crate::import::shell::{self, SourceText};

const CODE_FIELDS: [&str; 6] = ["code", "script", "expression", "function", "source", "cell_source"];
const COMMAND_FIELDS: [&str; 4] = ["command", "cmd", "commands", "input"];

/// The command or code that a tool runs. `None` for any other tool.
pub(super) fn source_text(tool: &str, input: &Map<String, Value>) -> Option<SourceText> {
    let name = RunnerName::parse(tool)?;
    source_in_code_field(&name, input).or_else(|| source_in_command_field(&name, input))
}

/// The source in an argument such as `code` or `script`.
///
/// | Tool | Arguments | Source |
/// |---|---|---|
/// | `run_code` | `{"code": "ls -l", "language": "bash"}` | Shell, by its language |
/// | `run_shell` | `{"code": "ls -l"}` | Shell, by the tool's name |
/// | `run_script` | `{"script": "ls -l"}` | Shell, by the script's first words |
/// | `run_code` | `{"code": "ls -l"}` | Code, by default |
/// | `run_script` | `{"script": "deploy"}` | None |
fn source_in_code_field(name: &RunnerName, input: &Map<String, Value>) -> Option<SourceText> {
    let code = first_text(input, &CODE_FIELDS)?;
    // A single word may be the name of a script or a function, unless the tool is named like `run_code`.
    let is_single_word = !code.contains([' ', '(', '\n']);
    if is_single_word && !name.has_word("code") {
        return None;
    }

    let is_shell_code = match first_text(input, &["language", "lang"]) {
        Some(language) => is_shell_language(language),
        None => name.runs_only_shell() || (name.has_word("script") && starts_like_command(code)),
    };
    Some(if is_shell_code { SourceText::Shell(code.to_owned()) } else { SourceText::Code(code.to_owned()) })
}

/// The source in an argument such as `command`. It is normally taken for a shell line, even for `run_python`.
fn source_in_command_field(name: &RunnerName, input: &Map<String, Value>) -> Option<SourceText> {
    let field = COMMAND_FIELDS.into_iter().find(|field| input.contains_key(*field))?;
    match (field, &input[field]) {
        ("input", value) => source_in_input_field(name, value),
        ("commands", Value::Array(lines)) => Some(shell_lines(lines)),
        // A command in capitals, such as `SET a 1`, is for Redis, a game or a device.
        (_, Value::String(line)) if !name.suggests_shell() && line.split(' ').next().is_some_and(is_upper_case) => None,
        (_, command) => SourceText::shell(command),
    }
}

/// An argument named `input` may hold any data, so it counts as source only with further evidence.
fn source_in_input_field(name: &RunnerName, value: &Value) -> Option<SourceText> {
    if let Value::String(text) = value {
        // The Codex agent can run JavaScript that calls `tools.NAME(...)`.
        let is_codex_script = text.contains("tools.");
        if is_codex_script || name.suggests_interpreter() {
            return Some(SourceText::Code(text.clone()));
        }
    }
    if name.suggests_shell() { SourceText::shell(value) } else { None }
}

/// The part of a runner's input that makes its write number `index`.
///
/// A report passes the input after its secrets have been masked, so that no part of a secret can be in the result.
pub(in crate::import) fn text_of_write(input: &Value, index: usize) -> Option<String> {
    let value = CODE_FIELDS.iter().chain(&COMMAND_FIELDS).find_map(|field| input.get(field))?;
    let sources = match (input.get("commands"), value.as_str()) {
        (Some(Value::Array(lines)), _) => [Some(shell_lines(lines)), None],
        (_, text) => {
            let (shell, code) = (SourceText::shell(value), text.map(|text| SourceText::Code(text.to_owned())));
            let is_command = input.get("command").or(input.get("cmd")).is_some();
            if is_command { [shell, None] } else { [code, shell] }
        }
    };
    let writes =
        sources.iter().flatten().map(|source| source.find_writes(false).writes).find(|writes| !writes.is_empty())?;
    Some(writes.get(index)?.origin.as_ref()?.text())
}

fn shell_lines(lines: &[Value]) -> SourceText {
    SourceText::Shell(lines.iter().filter_map(Value::as_str).collect::<Vec<_>>().join("\n"))
}

/// Shells have too many names to list, such as `gitbash` and `pwsh7`. C#, F# and Java's `jshell` are not shells.
fn is_shell_language(language: &str) -> bool {
    let language = language.to_lowercase();
    language.contains("sh") && !language.contains("sharp") && language != "jshell"
}

/// Whether a script starts with a shell, such as `#!/bin/sh` or `bash`, or with a program and an option.
fn starts_like_command(script: &str) -> bool {
    let mut words = script.split_whitespace();
    let first = words.next().unwrap_or_default();
    let is_call_or_assignment = first.contains(['(', '=']);
    let starts_with_shell = first.ends_with("sh");
    starts_with_shell || (!is_call_or_assignment && words.take(3).any(|word| word.starts_with('-')))
}

/// Whether two inputs of a runner, whose writes have equal arguments, are the same command.
///
/// A write also depends on its surroundings: `TO=ann ./send.sh` and `TO=bob ./send.sh` differ. So the second input may
/// add words or drop them, but must not replace any. Flags, attempt counters, options such as `--max-time 30` and the
/// filters of the output, such as `| jq .id`, may change freely.
pub(in crate::import) fn is_same_command(first: &Map<String, Value>, second: &Map<String, Value>) -> bool {
    let [first, second] = [first, second].map(significant_words);
    first.is_subset(&second) || second.is_subset(&first)
}

fn significant_words(input: &Map<String, Value>) -> HashSet<&str> {
    let arguments = input.iter().filter(|(name, _)| !fields::is_free_text(name)).map(|(_, value)| value);
    let texts = arguments.flat_map(|value| value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice));
    let lines = texts.filter_map(Value::as_str).map(without_output_filters);
    let ends_word = |letter: char| letter.is_whitespace() || "'\"\\;:,&?{}".contains(letter);
    let mut words = lines.flat_map(|line| line.split(ends_word)).filter(|word| !word.is_empty());

    let mut significant = HashSet::new();
    while let Some(word) = words.next() {
        let name = word.split('=').next().unwrap_or(word);
        let has_own_value = word.contains('=');
        if is_attempt_counter(name) || shell::is_ignored_option(name) {
            if !has_own_value {
                words.next();
            }
        } else if has_own_value || !word.starts_with('-') {
            significant.insert(word);
        }
    }
    significant
}

/// Cuts a line at the first pipe or redirection of its last statement.
fn without_output_filters(line: &str) -> &str {
    let last_statement = line.rfind([';', '\n']).max(line.rfind("&&")).unwrap_or(0);
    let filter = [" | ", " >", " 2>"].iter().filter_map(|operator| line[last_statement..].find(operator)).min();
    filter.map_or(line, |start| &line[..last_statement + start])
}
