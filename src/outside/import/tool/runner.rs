//! Recognises a *runner*, which is a tool that runs a shell command or code, and extracts that *source*.
//!
//! | Tool | Arguments | Source |
//! |---|---|---|
//! | `Bash` | `{"command": "ls"}` | A shell line |
//! | `run_python` | `{"code": "print(1)"}` | Code |
//! | `execute_trade` | `{"code": "ACME"}` | None, because a trade is not a program |

use serde_json::{Map, Value};

use super::{first_text, is_upper_case};
use crate::evidence::words;
use crate::import::access::Access;
use crate::import::shell::SourceText;

/// Words in the names of tools that run a command or code.
const RUNNER_WORDS: &str = "bash shell sh terminal powershell cmd command exec execute execution run eval evaluate repl \
    python ipython js interpreter sandbox ssh process";
/// The other words that may follow in a runner's name, as in `run_code` and `exec_in_pod`.
const RUNNER_SUFFIX_WORDS: &str = "code script cell file snippet commands in on remote local async sync background safe \
    unsafe tool javascript container pod";
/// The words of `RUNNER_WORDS` that name a shell. `exec` may also run code, depending on its arguments.
const SHELL_WORDS: &str = "bash shell sh terminal powershell cmd exec";
/// The words of `RUNNER_WORDS` that name an interpreter of another language.
const INTERPRETER_WORDS: &str = "python ipython js repl";
/// The arguments in which runners take their source.
const COMMAND_FIELDS: [&str; 4] = ["command", "cmd", "commands", "input"];
const CODE_FIELDS: [&str; 6] = ["code", "script", "expression", "function", "source", "cell_source"];

/// The command or code that a tool runs. `None` for any other tool.
pub(super) fn source_text(tool: &str, input: &Map<String, Value>) -> Option<SourceText> {
    let name_words = words::split(tool);
    let runner_word_index = words::first_listed(RUNNER_WORDS, &name_words)?;
    // `save_command` and `create_run` store their argument.
    if Access::name_suggests_write(tool) {
        return None;
    }

    let is_shell_tool = words::list_contains_any(SHELL_WORDS, &name_words);
    let is_interpreter = words::list_contains_any(INTERPRETER_WORDS, &name_words);
    // `process_transaction` and `execute_trade` are not runners, even if they have a `command` or a `code`.
    let has_unrelated_word = name_words[runner_word_index..]
        .iter()
        .any(|word| !words::list_contains(RUNNER_WORDS, word) && !words::list_contains(RUNNER_SUFFIX_WORDS, word));
    // A name with a shell or an interpreter, such as `bash_session`, may have any other words.
    if has_unrelated_word && !is_shell_tool && !is_interpreter {
        return None;
    }

    if let Some(source) = source_in_code_field(&name_words, input) {
        return Some(source);
    }
    let field = COMMAND_FIELDS.into_iter().find(|field| input.contains_key(*field))?;
    match (field, &input[field]) {
        // In Codex's code mode, `exec` takes JavaScript that calls `tools.NAME(...)`.
        ("input", Value::String(code)) if code.contains("tools.") || is_interpreter => {
            Some(SourceText::Code(code.clone()))
        }
        // For a tool that is not certainly a shell, `input` may be any data.
        ("input", _) if !is_shell_tool => None,
        // A command in capitals, such as `SET a 1`, is for Redis, a game or a device.
        (_, Value::String(line)) if !is_shell_tool && line.split(' ').next().is_some_and(is_upper_case) => None,
        ("commands", Value::Array(lines)) => {
            Some(SourceText::Shell(lines.iter().filter_map(Value::as_str).collect::<Vec<_>>().join("\n")))
        }
        (_, command) => SourceText::shell(command),
    }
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
fn source_in_code_field(name_words: &[String], input: &Map<String, Value>) -> Option<SourceText> {
    let name_has = |wanted: &str| name_words.iter().any(|word| word == wanted);
    let code = first_text(input, &CODE_FIELDS)?;
    // A single word may be the name of a script or a function, unless the tool is named like `run_code`.
    let is_single_word = !code.contains([' ', '(', '\n']);
    if is_single_word && !name_has("code") {
        return None;
    }

    let is_shell_code = if let Some(language) = first_text(input, &["language", "lang"]) {
        // Shells have too many names to list, such as `gitbash` and `pwsh7`. C#, F# and Java's `jshell` are not shells.
        let language = language.to_lowercase();
        language.contains("sh") && !language.contains("sharp") && language != "jshell"
    } else {
        // `exec` alone names no language, as in `exec_code`.
        let names_shell = words::list_contains_any(SHELL_WORDS, name_words) && !name_has("exec");
        names_shell || (name_has("script") && starts_like_command(code))
    };
    Some(if is_shell_code { SourceText::Shell(code.to_owned()) } else { SourceText::Code(code.to_owned()) })
}

/// Whether a script starts with a shell, such as `#!/bin/sh` or `bash`, or with a program and an option.
fn starts_like_command(script: &str) -> bool {
    let mut words = script.split_whitespace();
    let first = words.next().unwrap_or_default();
    let is_call_or_assignment = first.contains(['(', '=']);
    let starts_with_shell = first.ends_with("sh");
    starts_with_shell || (!is_call_or_assignment && words.take(3).any(|word| word.starts_with('-')))
}
