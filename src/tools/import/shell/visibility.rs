//! Decides whether a command line prints the end of a command's output, where curl puts the HTTP status.
//!
//! `curl -w '%{http_code}'` prints the response's body and then its status, so the import looks for a number at the end
//! of the output. But after `curl ... > out; head -5 out`, such a number may be a part of the body.

use super::syntax::{Command, Separator};
use crate::evidence::words;

const HEAD_DEFAULT_LINES: usize = 10;

/// How much of a command's output the command line prints, from least to most.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::import) enum OutputVisibility {
    /// `curl ... > out`
    Hidden,
    /// `curl ... > out; head -5 out`
    FirstLines(usize),
    /// `curl ...`, or `curl ... > out; cat out`
    #[default]
    PrintedToEnd,
}

impl OutputVisibility {
    /// `printed_file` is the file that the command line prints at its end, as with `cat out`.
    pub(super) fn of(command: &Command, printed_file: Option<&PrintedFile>) -> Self {
        // curl can also redirect by itself, with `-w '%output{file}%{http_code}'`.
        if command.words.iter().any(|word| word.contains("%output{")) {
            return Self::Hidden;
        }
        let Some(output_file) = &command.final_output_file else { return Self::PrintedToEnd };
        match printed_file {
            Some(file) if file.name == output_file.trim_start_matches("./") => file.visibility,
            _ => Self::Hidden,
        }
    }

    /// Whether a number at the end of `printed` can be taken for curl's status.
    pub(in crate::import) fn shows_status_in(self, printed: &str) -> bool {
        match self {
            Self::Hidden => false,
            Self::FirstLines(limit) => head_seems_to_show_status(printed, limit),
            Self::PrintedToEnd => true,
        }
    }
}

/// What a line may print besides the output of a write, from least to most.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::import) enum OtherOutput {
    #[default]
    Nothing,
    /// Text such as that of `echo "Try $i"`, which is no JSON.
    Messages,
    Anything,
}

impl OtherOutput {
    /// What a command may print. It is no wrapper.
    pub(super) fn of(command: &Command) -> Self {
        const SILENT_PROGRAMS: &str =
            "sleep wait true false : test [ [[ break continue exit return shift read let set cd mkdir rm done fi esac";
        let program = &command.words[0];
        if command.is_substituted
            || command.final_output_file.is_some()
            || words::list_contains(SILENT_PROGRAMS, program)
        {
            return Self::Nothing;
        }
        // A substitution may hold the response to another request.
        let may_be_json = |word: &String| word.starts_with(['{', '$']) || word.contains("{\"") || word.contains("$(");
        let is_message = matches!(program.as_str(), "echo" | "printf") && !command.words.iter().any(may_be_json);
        if is_message { Self::Messages } else { Self::Anything }
    }
}

/// Guesses whether the output of `head` ends with curl's status. For `head -3`:
///
/// | Printed lines | Status? | Why |
/// |---|---|---|
/// | `404` | Yes | A lone number is assumed to be a status without a body. |
/// | `Not found`, `404` | Yes | `head` stopped before its limit, so it reached the end. |
/// | `Orders`, `403`, `404` | No | `head` reached its limit, so the body may go on. |
/// | `Order 404` | No | `head` may also have printed two blank lines, which the harness trimmed. |
fn head_seems_to_show_status(printed: &str, line_limit: usize) -> bool {
    let is_number = |text: &str| text.trim().parse::<u16>().is_ok();
    if is_number(printed) {
        return true;
    }

    let stopped_before_limit = printed.lines().count() < line_limit;
    let is_last_line_only_number = printed.trim_end().lines().next_back().is_some_and(is_number);
    stopped_before_limit && is_last_line_only_number
}

/// The file that a command line prints last, such as `out` in `curl ... > out; cat out | head`.
pub(super) struct PrintedFile {
    name: String,
    visibility: OutputVisibility,
}

impl PrintedFile {
    pub(super) fn at_end_of(commands: &[Command]) -> Option<Self> {
        let mut from_end = commands.iter().rev().skip_while(|command| prints_no_text(command));
        let last = from_end.next()?;
        let visibility = visibility_through(last)?;
        if let Some(name) = file_argument(last) {
            return Some(Self { name, visibility });
        }

        // In `cat out | head`, the command before the pipe names the file.
        let source = from_end.next()?;
        if last.separator_before != Separator::Pipe || visibility_through(source)? != OutputVisibility::PrintedToEnd {
            return None;
        }
        Some(Self { name: file_argument(source)?, visibility })
    }
}

/// How much of its input a command prints. `None` if that is unknown.
fn visibility_through(command: &Command) -> Option<OutputVisibility> {
    let words: Vec<&str> = command.words.iter().map(String::as_str).collect();
    match words[..] {
        // `tail` omits the start, but only the end matters here.
        ["cat" | "tail", ..] => Some(OutputVisibility::PrintedToEnd),
        ["head", ref arguments @ ..] => lines_printed_by_head(arguments).map(OutputVisibility::FirstLines),
        _ => None,
    }
}

fn lines_printed_by_head(arguments: &[&str]) -> Option<usize> {
    match arguments {
        // A second option, such as `-c 29`, may cut the output sooner.
        [_, rest @ ..] if rest.iter().any(|word| word.starts_with('-')) => None,
        // `head -n 5`
        ["-n", lines, ..] => lines.parse().ok(),
        // `head -5` or `head -n5`
        [option, ..] if option.starts_with('-') => option[1..].trim_start_matches('n').parse().ok(),
        // `head` or `head out`
        [] | [_] => Some(HEAD_DEFAULT_LINES),
        // `head a b` prints several files.
        _ => None,
    }
}

/// The last argument, unless it is an option or an option's value, like the `5` in `head -n 5`.
fn file_argument(command: &Command) -> Option<String> {
    let [.., previous, last] = command.words.as_slice() else { return None };
    let is_option_value = previous.starts_with('-') && last.parse::<usize>().is_ok();
    (!last.starts_with('-') && !is_option_value).then(|| last.trim_start_matches("./").to_owned())
}

/// True for the commands that often tidy up at the end of a command line: `rm out`, and an `echo` without text.
fn prints_no_text(command: &Command) -> bool {
    let program = &command.words[0];
    program == "rm" || (program == "echo" && command.words[1..].iter().all(String::is_empty))
}
