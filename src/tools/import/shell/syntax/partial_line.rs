//! Holds the commands of a line while it is parsed, and applies each redirection to the commands that it covers.

use std::ops::Range;
use std::rc::Rc;

use super::command::{Command, ErrorStream, StandardInput, Streams};
use super::loops::Value;
use crate::evidence::Fingerprint;
use crate::import::shell::tokens;

/// The line as parsed so far. Words and redirections collect in `current`, until an operator such as `;`, `|` or `)`
/// moves that command to `finished`.
#[derive(Default)]
pub(super) struct PartialLine {
    pub finished: Vec<Command>,
    pub current: Command,
    /// An operator such as `>`, which is waiting for its file name.
    pub pending_redirection: Option<&'static str>,
    /// The index in `finished` at which the current pipeline starts.
    pub pipeline_start: usize,
    /// The subshells, loops, branches and braces that have not ended yet. The innermost comes last.
    pub open_groups: Vec<Group>,
    /// The group to which the redirection in `(a; b) > out` applies. `None` if the latest closing token, such as `)`,
    /// matched no open group.
    pub last_closed_group: Option<Group>,
    /// The pipe and the redirections of the current command, or of the group that has just ended.
    pub streams: Streams,
    /// The ranges of `finished` that have such streams of their own. A range comes after those inside it.
    pub diversions: Vec<(Range<usize>, Streams)>,
    /// The outputs of the finished commands.
    pub outputs: Vec<Value>,
}

/// Groups are tracked because one redirection can apply to a whole group, as in `{ a; b; } > out`.
pub(super) struct Group {
    /// The index of the first command whose output goes into the group's output. That is `a` in `{ a; b; }`. It is
    /// also `a` in `a | { b; }`, because a command in a pipeline is assumed to pass its input on.
    pub first_command: usize,
    pub closing_token: &'static str,
    /// How many loops were open before it.
    pub loop_depth: usize,
    /// Whether the commands that it gets from now on run only after a failure.
    pub follows_failure: bool,
    /// Whether it is an `if` whose condition has a `!`.
    pub is_negated: bool,
}

impl PartialLine {
    /// Handles the operator of a redirection, such as `<`. Its file name is still to come.
    pub(super) fn start_redirection(&mut self, operator: &'static str) {
        // `mail < <(render)` pipes the output of `render` to `mail`. Its tokens are `mail`, `<`, `<`, `(`, `render` and
        // `)`. No file name will follow, so the input is set at the second `<`.
        let follows_input_operator = self.pending_redirection == Some("<");
        if follows_input_operator {
            // Piped input is identified by a hash. `render` has not been read yet, so a placeholder is used.
            // Known limit: `< <(render)` and `< <(date)` therefore count as the same input.
            let placeholder = Fingerprint::of(operator);
            self.current.input = Some(StandardInput::Piped(placeholder));
        }
        self.pending_redirection = Some(operator);
        self.current.is_redirected = true;
    }

    /// Applies a redirection such as `< note.txt`.
    pub(super) fn finish_redirection(&mut self, operator: &str, word: String) {
        // `2> err` is not among these, because the tokenizer gives other streams an operator of their own.
        let redirects_output = matches!(operator, ">" | ">>" | ">|" | "&>" | "&>>");
        // Output that goes to `/dev/stdout` or `/dev/stderr` is still printed.
        if redirects_output && !word.starts_with("/dev/std") {
            self.set_final_output_file(&word);
        }
        match (operator, word.as_str()) {
            (">&", "1") | (tokens::OTHER_STREAM, "/dev/stdout") => self.streams.errors = ErrorStream::JoinsOutput,
            (">&", "2") | (_, "/dev/stdout" | "/dev/stderr") => {}
            (tokens::OTHER_STREAM, _) => self.streams.errors = ErrorStream::Diverted,
            ("&>" | "&>>" | ">&", _) => self.streams = Streams { diverts_output: true, errors: ErrorStream::Diverted },
            _ => self.streams.diverts_output |= redirects_output,
        }

        match operator {
            "<<<" => self.current.input = Some(StandardInput::Text(word.into())),
            "<" if word == "/dev/null" => self.current.input = None,
            "<" => self.current.input = Some(StandardInput::File(word.into())),
            // After `echo hi > out`, the file's whole content is known. After `>>`, it is not.
            // Known limit: `>|` and `&>` also overwrite a file, but its content is not remembered.
            ">" => self.current.overwritten_file = Some(word),
            _ => {}
        }
    }

    /// Notes `file` in the current command, and in the earlier commands whose output also ends up there. That
    /// matters because a log has only the output that was printed.
    ///
    /// | Line | Commands whose output ends up in `out` |
    /// |---|---|
    /// | `a; b > out` | `b` |
    /// | `a; b \| c > out` | `b` and `c` |
    /// | `a; { b; c; } > out` or `a; (b; c) > out` | `b` and `c` |
    fn set_final_output_file(&mut self, file: &str) {
        /// Without this limit, a long line with many redirections would take quadratic time.
        const EARLIER_COMMANDS_MAX: usize = 64;

        let start = self.first_command_covered_by_redirection();
        let earlier = &mut self.finished[start..];
        let file = Rc::from(file);
        for command in earlier.iter_mut().rev().take(EARLIER_COMMANDS_MAX).chain([&mut self.current]) {
            command.final_output_file.get_or_insert_with(|| Rc::clone(&file));
        }
    }

    /// The index in `finished` of the first command whose output a redirection at this point captures.
    pub(super) fn first_command_covered_by_redirection(&self) -> usize {
        if !self.is_just_after_group() {
            // `a | b > out` redirects the pipeline.
            return self.pipeline_start;
        }
        match &self.last_closed_group {
            // `{ a; b; } > out` redirects the group.
            Some(group) => group.first_command,
            // No opening token matched. Cover the whole line, so that no redirected output is taken for printed.
            None => 0,
        }
    }

    /// Whether a group seems to have just ended, with no new program since.
    pub(super) fn is_just_after_group(&self) -> bool {
        if !self.current.line_has_nesting {
            return false;
        }
        match self.current.words.first() {
            // At the `>` of `{ a; b; } > out`, the only word since the last `;` is `}`.
            Some(word) => matches!(word.as_str(), "}" | "done" | "fi" | "esac"),
            // At the `>` of `(a; b) > out`, there are no words, because `)` is an operator that finishes a command.
            None => true,
        }
    }

    /// Whether a command at this point runs only after a failure.
    pub(super) fn follows_failure(&self, command: &Command) -> bool {
        command.follows_failure || self.open_groups.last().is_some_and(|group| group.follows_failure)
    }

    /// Follows the reserved words of an `if`. In `if ! a; then b; else c; fi`, only `b` follows a failure.
    pub(super) fn enter_branch(&mut self, word: &str) {
        let Some(group) = self.open_groups.last_mut().filter(|group| group.closing_token == "fi") else { return };
        match word {
            "!" => group.is_negated = true,
            "then" => group.follows_failure = group.is_negated,
            "else" | "elif" => group.follows_failure = !std::mem::take(&mut group.is_negated),
            _ => {}
        }
    }

    /// Goes through the commands from last to first, so that each is visited once, however many ranges cover it.
    pub(super) fn apply_diversions(&mut self) {
        self.diversions.sort_by_key(|(range, _)| range.end);
        // Where each range around the command starts, and its streams within those further out.
        let mut around: Vec<(usize, Streams)> = Vec::new();
        for (index, command) in self.finished.iter_mut().enumerate().rev() {
            loop {
                while around.pop_if(|(start, _)| *start > index).is_some() {}
                let outer = around.last().map_or_default(|(_, streams)| *streams);
                let Some((range, streams)) = self.diversions.pop_if(|(range, _)| range.end > index) else {
                    command.streams = command.streams.within(outer);
                    break;
                };
                around.push((range.start, streams.within(outer)));
            }
        }
    }
}
