//! Describes a shell line without a recognised write, so that a second run of it is still noticed.
//!
//! A retry often has a *prefix* that the first attempt lacks. So a line is split into these parts:
//!
//! | Part | In `sleep 5 && cd shop && ORDER=7 timeout 60 python run.py` | Compared |
//! |---|---|---|
//! | Waits, messages and time limits | `sleep 5`, `timeout 60` | No |
//! | The *setting*: directories, variables and other wrappers | `cd shop`, `ORDER=7` | A retry may add one, but another value means another task |
//! | The rest | `python run.py` | Yes |

use std::collections::HashSet;
use std::rc::Rc;

use serde_json::Value;

use super::arguments::ComparedArguments;
use super::programs::add_standard_input;
use super::scripts::base_name;
use super::syntax::{Command, Parser, Separator, StandardInput};
use super::wrappers::{InnerSource, WrappedCommand, wrapped_command};
use super::{CommandWrite, ProgramKind, SourceText, purpose, write_list};
use crate::evidence::access::Access;
use crate::evidence::words;
use crate::import::failure::command::PlaceInCommand;
use crate::import::limit::SHELL_DEPTH_MAX;
use crate::import::purpose::Purpose;
use crate::import::tool_kind::ToolKind;

/// The wrappers that change only how long or how fast a command runs.
const TIMING_WRAPPERS: &str = "timeout gtimeout time nice nohup";

/// Describes a source such as `cargo test` as one command that reads. It still needs arguments to compare, because
/// `--write-tool` may declare it a write.
pub(super) fn as_one_read(source: &SourceText) -> CommandWrite {
    // The line is parsed to find the program, because its first word may be a secret: `TOKEN="a b" deploy`.
    let mut parser = Parser::with_budget_for(source.text());
    let mut commands = outer_commands(&mut parser, source.text());

    let mut setting = ComparedArguments::default();
    let compared = if matches!(source, SourceText::Shell(_)) && !commands.is_empty() {
        remove_prefix(&mut commands, &mut setting);
        for (name, value) in parser.variables() {
            setting.add(name, value.into());
        }
        arguments_of(&commands)
    } else {
        ComparedArguments::of_arguments(&source.text().split_whitespace().map(str::to_owned).collect::<Vec<_>>())
    };

    let mut compared_arguments = write_list::json_for_comparison("", "", &compared.fields);
    if !setting.fields.is_empty() {
        compared_arguments["setting"] = Value::Object(setting.fields);
    }
    let program = commands.first().map(|command| base_name(&command.words[0]));
    CommandWrite {
        program: program.filter(|name| looks_like_program_name(name)).unwrap_or("command").to_owned(),
        subcommand: String::new(),
        operation: String::new(),
        tool_kind: ToolKind::Command,
        access: Access::Read,
        compared_arguments,
        key: compared.key.or(setting.key),
        key_name: compared.key_name.or(setting.key_name),
        credential_headers: compared.credential_headers,
        place_in_command: PlaceInCommand::new(ProgramKind::Client),
        origin: None,
        later_tries: Vec::new(),
    }
}

/// The words of a line after its prefix, so that the pattern `python run.py*` matches `sleep 5 && python run.py`.
pub(super) fn without_prefix(line: &str) -> String {
    let mut commands = outer_commands(&mut Parser::with_budget_for(line), line);
    remove_prefix(&mut commands, &mut ComparedArguments::default());
    commands.into_iter().flat_map(|command| command.words).collect::<Vec<_>>().join(" ")
}

/// Leaves out the commands inside `$(...)`.
fn outer_commands(parser: &mut Parser, line: &str) -> Vec<Command> {
    parser.parse(line).into_iter().filter(|command| !command.is_substituted).collect()
}

/// Never removes the last command.
fn remove_prefix(commands: &mut Vec<Command>, setting: &mut ComparedArguments) {
    // In `echo 7 | pay` and `echo 7 > order; pay`, the first command supplies data.
    let is_prefix = |pair: &&[Command]| {
        let supplies_data = pair[1].separator_before == Separator::Pipe
            || pair[0].final_output_file.as_deref().is_some_and(|file| file != "/dev/null");
        purpose::of(&pair[0]) == Purpose::Idle && !supplies_data
    };
    let prefix_length = commands.windows(2).take_while(is_prefix).count();
    for command in commands.drain(..prefix_length).filter(|command| matches!(&*command.words[0], "cd" | "pushd")) {
        setting.add("directory", command.words[1..].join(" ").into());
    }

    let Some(first) = commands.first_mut() else { return };
    for _ in 0..SHELL_DEPTH_MAX {
        let Some(WrappedCommand { target, inner: InnerSource::Command(inner) }) = wrapped_command(first) else { break };
        if inner.is_empty() || !target.is_empty() {
            break;
        }
        if !words::list_contains(TIMING_WRAPPERS, base_name(&first.words[0])) {
            for word in &first.words[..first.words.len() - inner.len()] {
                setting.add("wrapper", word.as_str().into());
            }
        }
        first.words = inner;
    }
}

fn arguments_of(commands: &[Command]) -> ComparedArguments {
    let words: Vec<String> = commands.iter().flat_map(|command| command.words.clone()).collect();
    let mut compared = ComparedArguments::of_arguments(&words);

    // In `echo text | cat | cat`, the commands share one text. A copy for each would take quadratic memory.
    let mut added = HashSet::new();
    let mut is_new = |text: &Rc<str>| added.insert(Rc::as_ptr(text));
    for command in commands {
        match &command.input {
            Some(StandardInput::Text(text) | StandardInput::File(text)) if !is_new(text) => {}
            input => add_standard_input(&mut compared, input.as_ref()),
        }
        if let Some(file) = command.final_output_file.as_ref().filter(|file| is_new(file)) {
            compared.add("output file", (**file).into());
        }
    }
    compared
}

fn looks_like_program_name(word: &str) -> bool {
    word.chars().all(|letter| letter.is_alphanumeric() || "._-+".contains(letter))
}
