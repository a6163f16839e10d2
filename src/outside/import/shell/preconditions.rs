//! Finds the signs by which the output of a failed shell line shows that one of its commands never ran.
//!
//! In `cd app && make && echo built && curl ...`, curl has two *preconditions*: the shell enters `app`, and it prints
//! the *marker* "built". If the output has an error from `cd`, or lacks "built", no request was sent.

use std::sync::Arc;

use super::syntax::{Command, Separator};

/// A longer output may have been shortened by the harness.
const OUTPUT_BYTES_MAX: usize = 4_000;

#[derive(Clone, Debug, Default)]
pub(in crate::import) struct Preconditions {
    /// A constant that the shell prints before the command.
    marker: Option<Arc<str>>,
    /// A directory that the shell must enter before the command.
    directory: Option<Arc<str>>,
}

impl Preconditions {
    /// Whether the whole output of a failed line shows that the command did not run.
    pub(in crate::import) fn are_unmet(&self, output: &str) -> bool {
        // A marker that is missing from shortened output may only have been cut out.
        let is_whole = output.len() <= OUTPUT_BYTES_MAX && !output.contains("truncated");
        if is_whole && self.marker.as_deref().is_some_and(|marker| !output.contains(marker)) {
            return true;
        }
        // For example, `bash: cd: app: No such file or directory`.
        self.directory.as_deref().is_some_and(|directory| output.contains(&format!(" cd: {directory}: ")))
    }
}

/// The preconditions of each command. There are none if a missing marker would prove nothing:
///
/// - In a line with branches, loops or subshells, a later command may run although an `echo` was skipped.
/// - After `exec >log`, the output no longer shows what the line prints.
pub(super) fn of_commands(commands: &[Command]) -> Vec<Preconditions> {
    if commands.iter().any(|command| command.line_has_nesting || command.words[0] == "exec") {
        return vec![Preconditions::default(); commands.len()];
    }

    // A *chain* is a series of commands joined by `&&`. In `echo start; make && echo built && curl ...; git push`, the
    // marker "built" is a precondition only of curl, the rest of its chain. "start" is always printed, so it is a
    // precondition even of `git push`.
    let mut for_rest_of_chain = Preconditions::default();
    let mut for_rest_of_line = Preconditions::default();
    let mut chain_follows_or = false;
    let mut by_command = Vec::new();

    for (index, command) in commands.iter().enumerate() {
        // Phase 1: record this command's preconditions, which come from earlier commands.

        // A command inside `$(...)` is not treated as part of the chain, and its output is not printed.
        if command.is_substituted {
            by_command.push(for_rest_of_line.clone());
            continue;
        }
        // `SequenceButMayNotRun` is the `; A=$(login) &&` in `make; A=$(login) && curl ...`, where the assignment can
        // fail. An assignment is not listed as a command, so curl starts the chain.
        let starts_chain =
            matches!(command.separator_before, Separator::Sequence | Separator::SequenceButMayNotRun | Separator::Or);
        if starts_chain {
            for_rest_of_chain = for_rest_of_line.clone();
            chain_follows_or = command.separator_before == Separator::Or;
        }
        by_command.push(for_rest_of_chain.clone());

        // Phase 2: if this command is an `echo` or `cd`, make it a precondition of later commands.

        // In `make || echo failed && curl ...`, curl may run although `echo` did not.
        if chain_follows_or {
            continue;
        }
        // A pipe or a redirection may hide the marker.
        // In a pipeline or after `&`, a failed `cd` need not stop the chain.
        let next = commands[index + 1..].iter().find(|next| !next.is_substituted);
        let is_in_pipeline = command.separator_before == Separator::Pipe
            || next.is_some_and(|next| next.separator_before == Separator::Pipe);
        if is_in_pipeline || command.is_detached || command.is_redirected {
            continue;
        }

        match command.words.as_slice() {
            [program, text] if program == "echo" && is_constant(text) => {
                for_rest_of_chain.marker = Some(text.trim().into());
                // An `echo` at the start or after `;` always runs, so its marker precedes every later command.
                if command.separator_before == Separator::Sequence {
                    for_rest_of_line.marker.clone_from(&for_rest_of_chain.marker);
                }
            }
            [program, directory] if program == "cd" => for_rest_of_chain.directory = Some(directory.as_str().into()),
            _ => {}
        }
    }
    by_command
}

/// Whether `echo` prints this text as it is: the shell expands nothing in it, and it is not an option such as `-n`.
fn is_constant(text: &str) -> bool {
    !text.contains(['$', '`', '\\', '*', '?', '[', '{', '~']) && !text.starts_with('-')
}
