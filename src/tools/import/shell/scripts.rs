//! Finds what a shell command runs: which program, and which script file or inline code.
//!
//! For example, `/usr/bin/python3 pay.py` runs the file `pay.py`, and `python -c 'pay()'` runs the code `pay()`.

use super::syntax::Command;
use crate::evidence::words;

const INTERPRETERS: &str = "python py node deno bun tsx ts-node ruby php perl bash sh zsh pwsh go mongosh mongo";
/// Programs that run a named script or task of a project.
const TASK_RUNNERS: &str = "npm pnpm yarn make just task rake rails java dotnet mix cargo";
const SCRIPT_EXTENSIONS: &str = "sh bash py js mjs cjs ts mts rb php pl ps1";

/// The name of the file that a command runs: `pay.py` for both `./pay.py` and `python pay.py`. `None` for a runner that
/// names no script file, as in `npm test`.
pub(super) fn script_file(command: &Command) -> Option<&str> {
    let (program, arguments) = command.words.split_first()?;
    let path = if is_script_runner(base_name(program)) {
        arguments.iter().find(|word| has_script_extension(word))?
    } else {
        program
    };
    Some(base_name(path))
}

/// The code that an interpreter gets as an argument or on its standard input.
pub(super) fn inline_code(command: &Command) -> Option<&str> {
    let (program, arguments) = command.words.split_first()?;
    if !is_interpreter(base_name(program)) {
        return None;
    }

    // `python -c CODE`. In `python app.py -c config`, however, the option belongs to the script.
    if let Some(option) = words::first_listed("-c -e -p --eval eval", arguments)
        && !arguments[..option].iter().any(|word| has_script_extension(word))
    {
        return arguments.get(option + 1).map(String::as_str);
    }
    // `python` and `python -` run their input, but for `python -m json.tool` it is data.
    let runs_input = arguments.first().is_none_or(|first| first.starts_with('-') && first != "-m");
    if runs_input { command.input.as_ref()?.text() } else { None }
}

pub(super) fn is_script_runner(program: &str) -> bool {
    is_interpreter(program) || is_task_runner(program)
}

pub(super) fn is_interpreter(program: &str) -> bool {
    words::list_contains(INTERPRETERS, without_version(program))
}

pub(super) fn is_task_runner(program: &str) -> bool {
    words::list_contains(TASK_RUNNERS, program)
}

pub(super) fn has_script_extension(path: &str) -> bool {
    path.rsplit_once('.').is_some_and(|(_, extension)| words::list_contains(SCRIPT_EXTENSIONS, extension))
}

/// A program's name without its directory and `.exe`.
pub(super) fn base_name(path: &str) -> &str {
    let name = path.rsplit(['/', '\\']).next().unwrap_or(path);
    name.strip_suffix(".exe").unwrap_or(name)
}

/// `python` for `python3.12`, and `tsx` for `tsx@latest`.
pub(super) fn without_version(program: &str) -> &str {
    let program = program.split('@').next().unwrap_or(program);
    program.trim_end_matches(|letter: char| letter.is_ascii_digit() || letter == '.')
}
