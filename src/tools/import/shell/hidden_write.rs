//! Decides whether a command without a recognised write may still make one, and recognises a second run of it.
//!
//! `./payroll.sh` may hide a write, but `npm test` and `tar` are assumed not to. Each command of a line is compared
//! alone, so `git status && bash payroll.sh 2>&1 | tail` runs `./payroll.sh` again.

use super::arguments::ComparedArguments;
use super::programs::LOCAL_UTILITIES;
use super::purpose;
use super::scripts::{base_name, has_script_extension, is_script_runner, without_version};
use super::syntax::Command;
use super::wrappers::skip_options;
use crate::evidence::{Fingerprint, payload, words};
use crate::import::purpose::Purpose;

/// A command with one of these words in its name or its first two operands builds or tests.
const BUILD_WORDS: &str = "test tests spec e2e build compile lint check typecheck fmt format vet install \
    tsc pytest unittest jest vitest eslint playwright rspec tox ci package assemble dev";
const BUILD_PROGRAMS: &str = "cc gcc g++ clang clang++ rustc javac cmake ninja meson configure mypy pyright";
/// These prepare the shell or the machine for the next command.
const SETUP_PROGRAMS: &str =
    "export unset shopt ulimit umask trap exit kill pkill killall chmod chown ln tar unzip gzip apt apt-get nvm";

/// `command` is no wrapper, and runs no inline code.
pub(super) fn is_possible_in(command: &Command) -> bool {
    let Some((path, arguments)) = command.words.split_first() else { return false };
    let program = base_name(path);
    purpose::of(command) == Purpose::MayAct && !is_local(program, arguments) && !builds_or_tests(program, arguments)
}

fn is_local(program: &str, arguments: &[String]) -> bool {
    match program {
        // These run a program of the user's.
        "cargo" if arguments.iter().find(|word| !word.starts_with(['-', '+'])).is_some_and(|it| it == "run") => false,
        "docker" | "podman" if words::list_contains_any("run", arguments) => false,
        // A file such as `.env` or `bin/activate` only sets variables.
        "source" | "." => !arguments.first().is_some_and(|file| has_script_extension(file)),
        _ => words::list_contains(LOCAL_UTILITIES, program) || words::list_contains(SETUP_PROGRAMS, program),
    }
}

fn builds_or_tests(program: &str, arguments: &[String]) -> bool {
    let operands = arguments.iter().filter(|word| !word.starts_with('-'));
    let mut names = [program].into_iter().chain(operands.take(2).map(|word| base_name(word)));
    if names.any(|name| words::list_contains_any(BUILD_WORDS, &words::split(name))) {
        return true;
    }

    match program {
        "make" => {
            // The number in `-j 8` is optional, so it is not skipped with its option.
            let targets = skip_options(arguments, |option| matches!(option, "-C" | "-f"));
            targets.iter().all(|word| {
                word.starts_with('-') || word.parse::<u32>().is_ok() || words::list_contains("all clean", word)
            })
        }
        // These install packages.
        "npm" | "pnpm" | "yarn" => arguments.first().is_none_or(|verb| words::list_contains("i add", verb)),
        _ => words::list_contains(BUILD_PROGRAMS, without_version(program)),
    }
}

/// Equal for two runs of a command on one `target`, such as the host after `ssh`.
pub(super) fn fingerprint(command: &Command, target: &str) -> Fingerprint {
    // `python3 -u run.py` runs the same script as `./run.py`.
    let words = match command.words.split_first() {
        Some((program, arguments)) if is_script_runner(base_name(program)) => {
            let from_operand = skip_options(arguments, |_| false);
            if from_operand.first().is_some_and(|it| has_script_extension(it)) { from_operand } else { &command.words }
        }
        _ => &command.words,
    };
    let arguments = ComparedArguments::of_arguments(words).fields.into();
    // The `stable` hash ignores fields that change by themselves, such as a timestamp.
    Fingerprint::of((target, payload::fingerprints(&arguments).stable, &command.input))
}
