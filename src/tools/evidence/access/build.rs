//! The one definition of a build or a test, which is safe to run again.
//!
//! | Command | A build | Why |
//! |---|---|---|
//! | `./run_tests.sh`, `npm run lint-css` | Yes | A name starts or ends with a word that has no other meaning |
//! | `./check.sh`, `npm run dev:web` | Yes | A word with other meanings is the whole name, or precedes a colon |
//! | `./check_out.sh`, `make deploy-dev` | No | Such a word is only a part of the name |
//! | `./payroll.sh dev` | No | Such a word is an operand of the user's own script |

use super::stem;
use crate::evidence::words;

const UNAMBIGUOUS_WORDS: &str =
    "test tests spec e2e build compile lint typecheck fmt tsc pytest unittest jest vitest eslint playwright rspec tox";
const WHOLE_NAMES: &str = "check dev package ci format vet install download assemble";
const BUILD_PROGRAMS: &str = "cc gcc g++ clang clang++ rustc javac cmake ninja meson configure mypy pyright";
const PACKAGE_MANAGERS: &str = "npm pnpm yarn bun";
/// How many operands after the program may name a build.
const OPERANDS_MAX: usize = 2;

/// The program of a command or one of its operands, without a directory.
#[derive(Clone, Copy)]
pub(crate) struct CommandWord<'a> {
    pub(crate) name: &'a str,
    /// Whether it is a script that the user wrote, so that the operands after it may be any data.
    pub(crate) is_own_script: bool,
}

/// `command` is a program and its operands, without options.
pub(crate) fn is_build(command: &[CommandWord<'_>]) -> bool {
    let mut follows_own_script = false;
    for word in command.iter().take(1 + OPERANDS_MAX) {
        let is_named = if follows_own_script { has_unambiguous_word(word.name) } else { names_build(word.name) };
        if is_named {
            return true;
        }
        follows_own_script |= word.is_own_script;
    }

    let names: Vec<&str> = command.iter().map(|word| word.name).collect();
    match names[..] {
        // A number is the value of `-j`.
        ["make", ref targets @ ..] => {
            targets.iter().all(|target| matches!(*target, "all" | "clean") || target.parse::<u32>().is_ok())
        }
        [manager, ref operands @ ..] if words::list_contains(PACKAGE_MANAGERS, manager) => match operands {
            // These install packages.
            [] | ["i" | "add", ..] => true,
            ["run" | "run-script", script, ..] | [script, ..] => {
                words::split(script).first().is_some_and(|word| word == "check")
            }
        },
        // A compiler's name may end with its version, as `gcc-14` does.
        [program, ..] => {
            let is_version = |letter: char| letter.is_ascii_digit() || matches!(letter, '.' | '-');
            words::list_contains(BUILD_PROGRAMS, program.trim_end_matches(is_version))
        }
        [] => false,
    }
}

/// Whether a program, a script or a task is named like a build or a test.
pub(super) fn names_build(name: &str) -> bool {
    let before_colon = stem(name).split(':').next().unwrap_or_default();
    words::list_contains(WHOLE_NAMES, before_colon) || has_unambiguous_word(name)
}

fn has_unambiguous_word(name: &str) -> bool {
    let words = words::split(stem(name));
    // Together, the words of `type-check` are `typecheck`.
    let whole = words.concat();
    let mut candidates = [words.first(), words.last(), Some(&whole)].into_iter().flatten();
    candidates.any(|word| words::list_contains(UNAMBIGUOUS_WORDS, word))
}
