//! Applies a shell line's redirections to its commands, while the line is being parsed.
//!
//! It matters where a command's output goes, because a log has only what was printed. One `>` can capture the output
//! of a whole pipeline, or of a whole [`Group`]:
//!
//! | Line | Commands whose output ends up in `out` |
//! |---|---|
//! | `a; b > out` | `b` |
//! | `a; b \| c > out` | `b` and `c` |
//! | `a; { b; c; } > out` | `b` and `c` |

use std::rc::Rc;

use super::{PartialLine, StandardInput};
use crate::evidence::Fingerprint;

/// A subshell, a loop, a branch or `{ ... }`.
pub(super) struct Group {
    /// The index of the first command whose output goes into the group's output. That is `a` in both `{ a; b; }` and
    /// `a | { b; }`.
    first_command: usize,
    closing_token: &'static str,
}

impl PartialLine {
    /// Handles the operator of a redirection, such as `<`. Its file name is still to come.
    pub(super) fn start_redirection(&mut self, operator: &'static str) {
        // In `mail < <(render)`, `mail` reads the output of `render`. The tokenizer yields two `<` in a row for that.
        let is_process_substitution = self.pending_redirection == Some("<");
        if is_process_substitution {
            // Known limit: the inner command is not hashed, so `< <(render)` and `< <(date)` count as the same input.
            let placeholder = Fingerprint::of(operator);
            self.current.input = Some(StandardInput::Piped(placeholder));
        }
        self.pending_redirection = Some(operator);
        self.current.is_redirected = true;
    }

    /// Applies a redirection such as `< note.txt`.
    pub(super) fn finish_redirection(&mut self, operator: &str, word: String) {
        let redirects_output = matches!(operator, ">" | ">>" | ">|" | "&>" | "&>>");
        // Output that goes to `/dev/stdout` or `/dev/stderr` is still printed.
        if redirects_output && !word.starts_with("/dev/std") {
            self.set_final_output_file(&word);
        }
        match operator {
            "<<<" => self.current.input = Some(StandardInput::Text(word.into())),
            "<" if word == "/dev/null" => self.current.input = None,
            "<" => self.current.input = Some(StandardInput::File(word.into())),
            ">" => self.current.overwritten_file = Some(word),
            _ => {}
        }
    }

    /// Notes `file` in the current command, and in the earlier commands whose output also ends up there.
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
    fn first_command_covered_by_redirection(&self) -> usize {
        let may_follow_group = match self.current.words.first() {
            // In `{ a; b; } > out`, the `}` is read as the first word of another command.
            Some(word) => matches!(word.as_str(), "}" | "done" | "fi" | "esac"),
            // In `(a; b) > out`, the `)` is an operator, so the current command has no words.
            None => true,
        };
        let follows_group = may_follow_group && self.current.line_has_nesting;
        if !follows_group {
            // `a | b > out`
            return self.pipeline_start;
        }
        match &self.last_closed_group {
            Some(group) => group.first_command,
            // The group's start is unknown. Cover the whole line, so that no redirected output is taken for printed.
            None => 0,
        }
    }

    pub(super) fn open_or_close_group(&mut self, token: &str) {
        match token {
            "(" => self.open_group(")"),
            "{" => self.open_group("}"),
            "if" => self.open_group("fi"),
            "for" | "while" | "until" => self.open_group("done"),
            "case" => self.open_group("esac"),
            ")" | "}" | "fi" | "done" | "esac" => {
                // A group ends only at its own closing token. The `)` in `case x in a) b;; esac` closes nothing.
                self.last_closed_group = self.open_groups.pop_if(|group| group.closing_token == token);
            }
            _ => {}
        }
    }

    fn open_group(&mut self, closing_token: &'static str) {
        self.open_groups.push(Group { first_command: self.pipeline_start, closing_token });
    }
}
