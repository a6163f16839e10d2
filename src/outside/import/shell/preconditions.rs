//! Finds what a line's output must show if one of its commands ran. `make && echo built && curl ...` prints "built"
//! first.

use std::sync::Arc;

use super::syntax::{Command, Separator};

/// A longer output may have been shortened by the harness.
const OUTPUT_BYTES_MAX: usize = 4_000;

#[derive(Clone, Debug, Default)]
pub(in crate::import) struct Preconditions {
    /// A constant that the shell prints before the command.
    marker: Option<Arc<str>>,
    /// A directory that it must enter first.
    directory: Option<Arc<str>>,
}

impl Preconditions {
    /// Whether the whole output of a failed line shows that the command did not run.
    pub(in crate::import) fn are_unmet(&self, output: &str) -> bool {
        let is_whole = output.len() <= OUTPUT_BYTES_MAX && !output.contains("truncated");
        self.marker.as_deref().is_some_and(|marker| is_whole && !output.contains(marker))
            || self.directory.as_deref().is_some_and(|directory| output.contains(&format!(" cd: {directory}: ")))
    }
}

/// The preconditions of each command. There are none in a line with branches, loops or subshells.
pub(super) fn of_commands(commands: &[Command]) -> Vec<Preconditions> {
    // After `exec >log`, the output no longer shows what the line prints.
    let is_straight = commands.iter().all(|command| !command.is_nested && command.words[0] != "exec");
    // What holds for every later command, and what holds until the current `&&` chain ends.
    let mut always = Preconditions::default();
    let mut chain = Preconditions::default();
    let mut follows_alternative = false;
    let mut all = Vec::new();

    for (index, command) in commands.iter().enumerate() {
        if command.is_substituted || !is_straight {
            all.push(always.clone());
            continue;
        }
        if matches!(command.follows, Separator::Sequence | Separator::FirstAnd | Separator::Or) {
            chain = always.clone();
            follows_alternative = command.follows == Separator::Or;
        }
        all.push(chain.clone());

        // A command is evidence for later ones only if it must have run, in this shell and with its output visible.
        let next = commands[index + 1..].iter().find(|next| !next.is_substituted).map(|next| next.follows);
        let is_in_pipeline = command.follows == Separator::Pipe || next == Some(Separator::Pipe);
        if follows_alternative || is_in_pipeline || command.is_detached || command.is_redirected {
            continue;
        }

        match command.words.as_slice() {
            [program, text] if program == "echo" && is_constant(text) => {
                chain.marker = Some(text.trim().into());
                if command.follows == Separator::Sequence {
                    always.marker.clone_from(&chain.marker);
                }
            }
            [program, directory] if program == "cd" => chain.directory = Some(directory.as_str().into()),
            _ => {}
        }
    }
    all
}

/// Whether `echo` prints this text as it is: the shell expands nothing in it, and it is no option such as `-n`.
fn is_constant(text: &str) -> bool {
    !text.contains(['$', '`', '\\', '*', '?', '[', '{', '~']) && !text.starts_with('-')
}
