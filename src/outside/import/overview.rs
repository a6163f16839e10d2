//! The text output of `retryscope import`: a summary, the warnings, the numbered findings and the doubts.
//!
//! A [`Finding`] is printed as a headline, followed by labelled [details](Detail) such as "Where" and "Call 1".

use std::fmt::{self, Display};

use retryscope_core::model::Text;
use retryscope_core::model::number::{counted, thousands};
use retryscope_core::model::text::{fit, width, wrap};
use serde_json::Value;

use super::analysis::{Analysis, Summary};
use super::doubt::Doubt;
use super::finding::{ChangedArgument, Finding, FindingCall, FindingKind};

/// How many findings are printed in full. The rest take one line each.
const DETAILED_MAX: usize = 10;
/// How many of a finding's calls are printed.
const CALLS_MAX: usize = 6;
const CHANGED_ARGUMENTS_MAX: usize = 6;
const ARGUMENT_COLUMNS: usize = 160;
/// The width of a finding, unless the format string gives one, as in `{analysis:80}`.
const DEFAULT_COLUMNS: usize = 100;
const MASKING_NOTE: &str = "Secrets are masked on a best-effort basis. Read this output before you share it.";

/// One labelled line of a finding's description. Safe to print.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Detail {
    pub label: String,
    pub text: String,
}

impl Finding {
    /// The tool, attempts and key behaviour: `POST /orders, 2 attempts, no key`.
    pub fn headline(&self) -> String {
        format!("{}, {}, {}", self.tool, counted(self.attempts, "attempt"), self.key)
    }

    /// The file, line and trace: `spans.json:12, trace 4bf92f35`.
    pub fn location(&self) -> String {
        let line = self.line.map(|line| format!(":{line}")).unwrap_or_default();
        format!("{}{line}{}", self.file, trace_suffix(self.trace.as_ref()))
    }

    /// The evidence, the calls, and what the client did about them.
    pub fn details(&self) -> Vec<Detail> {
        [self.location_detail()].into_iter().chain(self.details_after_location()).collect()
    }

    fn location_detail(&self) -> Detail {
        Detail { label: "Where".to_owned(), text: self.location() }
    }

    fn details_after_location(&self) -> Vec<Detail> {
        let mut details = Vec::new();
        let mut add = |label: &str, text: String| details.push(Detail { label: label.to_owned(), text });

        add("Evidence", self.evidence.to_string());
        if let Some(first) = self.calls.first().filter(|call| !call.arguments.is_null()) {
            add("Arguments", arguments_text(&first.arguments));
        }
        for (index, call) in self.calls.iter().enumerate().take(CALLS_MAX) {
            add(&format!("Call {}", index + 1), call.to_string());
        }
        // A finding keeps only its first calls, but `call_count` counts them all.
        if self.call_count > CALLS_MAX {
            add("", format!("and {} more", self.call_count - CALLS_MAX));
        }

        // "Changed" and "Checked" describe what happened between calls.
        if self.calls.len() > 1 {
            // If the log lacks a call's arguments, an empty list of changes does not show that none changed.
            let are_arguments_logged = self.calls.iter().all(|call| call.arguments.is_object());
            if are_arguments_logged && self.changed_arguments.is_empty() {
                add("Changed", "no argument".to_owned());
            }
            for change in self.changed_arguments.iter().take(CHANGED_ARGUMENTS_MAX) {
                add("Changed", change.to_string());
            }
            if self.changed_arguments.len() > CHANGED_ARGUMENTS_MAX {
                add("", format!("and {} more", self.changed_arguments.len() - CHANGED_ARGUMENTS_MAX));
            }
            add("Checked", join_or(&self.checks, "no read in between"));
        }

        match &self.reported {
            Some(text) => add("Reported", format!("\"{text}\"")),
            None => add("Reported", "not in the log".to_owned()),
        }
        // "Next" says how to find out what happened. "Fix" says how to keep it from happening again.
        if let Some(how_to_settle) = &self.remedy {
            add("Next", how_to_settle.to_string());
        }
        if let Some(prevention) = &self.prevention {
            add("Fix", prevention.clone());
        }
        details
    }
}

impl Doubt {
    /// `possible retry: log.jsonl, lines 3 and 5, trace 7f3a91c2`.
    fn headline(&self) -> String {
        let lines = match self.calls.each_ref().map(|doubted| doubted.call.line) {
            [Some(first), Some(second)] if first == second => format!(", line {first}"),
            [Some(first), Some(second)] => format!(", lines {first} and {second}"),
            _ => String::new(),
        };
        format!("{}: {}{lines}{}", self.kind, self.file, trace_suffix(self.trace.as_ref()))
    }

    fn details(&self) -> Vec<Detail> {
        let mut details = Vec::new();
        let mut add = |label: &str, text: String| details.push(Detail { label: label.to_owned(), text });

        add("Evidence", self.evidence.to_owned());
        for (index, doubted) in self.calls.iter().enumerate() {
            add(&format!("Call {}", index + 1), format!("{}, {}", doubted.tool, doubted.call));
            if !doubted.call.arguments.is_null() {
                add("", arguments_text(&doubted.call.arguments));
            }
        }
        add("Next", self.remedy.to_owned());
        details
    }
}

fn trace_suffix(trace: Option<&Text>) -> String {
    trace.map(|trace| format!(", trace {}", fit(trace, 80, "..."))).unwrap_or_default()
}

/// Shows a command line as text, and other arguments as JSON: `{"command": "git push"}` becomes `git push`.
///
/// A single word does not count as a command line, so `{"command": "create", "path": "a.txt"}` keeps its path.
fn arguments_text(arguments: &Value) -> String {
    let command = ["command", "cmd"].iter().find_map(|name| arguments[name].as_str());
    let text = match command {
        Some(line) if line.contains(' ') => line.split_whitespace().collect::<Vec<_>>().join(" "),
        _ => arguments.to_string(),
    };
    fit(&Text::new(&text), ARGUMENT_COLUMNS, "...")
}

fn join_or(items: &[impl Display], if_empty: &str) -> String {
    if items.is_empty() {
        if_empty.to_owned()
    } else {
        items.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ")
    }
}

/// The call's key, its outcome and its result.
impl Display for FindingCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(key) = &self.key {
            write!(f, "with key {} ", fit(key, 80, "..."))?;
        }
        f.write_str(&self.outcome)?;
        self.result.as_ref().map_or(Ok(()), |result| write!(f, ": {result}"))
    }
}

/// `note: "March invoice" -> "Invoice for March"`, or `note: absent -> "urgent"`.
impl Display for ChangedArgument {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value =
            |value: &Option<Text>| value.as_ref().map_or_else(|| "absent".to_owned(), |text| format!("\"{text}\""));
        write!(f, "{}: {} -> {}", fit(&self.path, 60, "..."), value(&self.before), value(&self.after))
    }
}

/// `1 duplicate and 2 possible duplicates in 40 tasks (30 exactly-once, 7 unknown)`.
impl Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.tasks == 0 {
            return f.write_str("No duplicates found");
        }

        let mut problems: Vec<String> =
            [(self.duplicates, FindingKind::Duplicate), (self.possible_duplicates, FindingKind::PossibleDuplicate)]
                .iter()
                .filter(|(count, _)| *count > 0)
                .map(|(count, kind)| counted(*count, &kind.to_string()))
                .collect();
        if self.doubts > 0 {
            problems.push(counted(self.doubts, "suspected repeat"));
        }
        let headline = match problems.as_slice() {
            [] => "No duplicates found".to_owned(),
            [only] if self.doubts > 0 => format!("Incomplete check: {only}"),
            [only] => only.clone(),
            [earlier @ .., last] => format!("{} and {last}", earlier.join(", ")),
        };
        write!(f, "{headline} in {}", counted(self.tasks, "task"))?;
        if self.files > 1 {
            write!(f, " from {}", counted(self.files, "file"))?;
        }

        let others = [(self.exactly_once, "exactly-once"), (self.missing, "missing"), (self.unknown, "unknown")];
        let others = others.iter().filter(|(count, _)| *count > 0);
        let others: Vec<String> =
            others.map(|(count, verdict)| format!("{} {verdict}", thousands(*count as u64))).collect();
        if others.is_empty() { Ok(()) } else { write!(f, " ({})", others.join(", ")) }
    }
}

impl Summary {
    /// `Read 40 tool calls: 6 may write, 2 of those ended ambiguously, and 1 of those was repeated`.
    fn coverage(&self) -> String {
        let number = |count: usize| thousands(count as u64);

        // After a number of spans, the writes need their own unit: "Read 90 spans: 6 calls may write".
        let writes = if self.spans == 0 { number(self.writes) } else { counted(self.writes, "call") };
        let input = self.describe_input();
        format!(
            "Read {input}: {writes} may write, {} of those ended ambiguously, and {} of those {} repeated",
            number(self.ambiguous_writes),
            number(self.repeated_writes),
            if self.repeated_writes == 1 { "was" } else { "were" }
        )
    }

    /// How much was read, such as `40 tool calls and 90 spans`.
    fn describe_input(&self) -> String {
        // Traces are measured in spans, and transcripts in tool calls. An event log has neither, so its calls are
        // counted only in `writes`. There can therefore be more writes than tool calls.
        let seems_to_be_only_transcripts = self.transcripts > 0 && self.tool_calls >= self.writes;
        match (self.tool_calls, self.spans) {
            (tool_calls, 0) if seems_to_be_only_transcripts => counted(tool_calls, "tool call"),
            // An event log was read, alone or with transcripts. The larger number avoids "Read 0 calls: 6 may write".
            (tool_calls, 0) => counted(tool_calls.max(self.writes), "call"),
            (0, spans) => counted(spans, "span"),
            (tool_calls, spans) => format!("{} and {}", counted(tool_calls, "tool call"), counted(spans, "span")),
        }
    }
}

/// The summary, the warnings and the numbered findings. With a width, as in `{analysis:80}`, every line fits it.
impl Display for Analysis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let columns = f.width().unwrap_or(DEFAULT_COLUMNS);
        // Without a width, as in a file or a pipe, do not wrap lines with a file path, which a program may read.
        let columns_or_unlimited = f.width().unwrap_or(usize::MAX);

        for paragraph in self.introduction() {
            write_wrapped(f, "", &paragraph, columns_or_unlimited)?;
        }

        for (index, finding) in self.findings.iter().enumerate() {
            let number = format!("{}. ", index + 1);
            let headline = format!("{}: {}", finding.kind, finding.headline());
            if index < DETAILED_MAX {
                writeln!(f)?;
                write_wrapped(f, &number, &headline, columns)?;
                write_detail(f, &finding.location_detail(), columns_or_unlimited)?;
                for detail in finding.details_after_location() {
                    write_detail(f, &detail, columns)?;
                }
            } else {
                if index == DETAILED_MAX {
                    writeln!(f)?;
                }
                write_wrapped(f, &number, &format!("{headline} ({})", finding.location()), columns_or_unlimited)?;
            }
        }

        for (index, doubt) in self.doubts.iter().enumerate() {
            if index <= DETAILED_MAX {
                writeln!(f)?;
            }
            write_wrapped(f, "?  ", &doubt.headline(), columns_or_unlimited)?;
            if index < DETAILED_MAX {
                for detail in doubt.details() {
                    write_detail(f, &detail, columns)?;
                }
            }
        }
        if self.summary.doubts > self.doubts.len() {
            writeln!(f, "   and {} more", thousands((self.summary.doubts - self.doubts.len()) as u64))?;
        }

        if self.is_masked && self.findings.len() + self.doubts.len() > 0 {
            writeln!(f)?;
            write_wrapped(f, "", MASKING_NOTE, columns)?;
        }
        Ok(())
    }
}

impl Analysis {
    fn introduction(&self) -> Vec<String> {
        let mut paragraphs = vec![format!("{}.", self.summary), format!("{}.", self.summary.coverage())];
        if self.summary.rerun_commands > 0 {
            let commands = counted(self.summary.rerun_commands, "other command");
            paragraphs.push(format!(
                "Not checked: {commands} timed out and ran again. Pass --write-tool for any that write."
            ));
        }
        paragraphs.extend(self.warnings.iter().map(|warning| format!("Warning: {warning}")));
        paragraphs
    }
}

fn write_detail(f: &mut fmt::Formatter<'_>, Detail { label, text }: &Detail, columns: usize) -> fmt::Result {
    write_wrapped(f, &format!("   {label:<9} "), text, columns)
}

/// Writes `text` beside `label`. A word that is wider than a line, as JSON often is, is broken.
fn write_wrapped(f: &mut fmt::Formatter<'_>, label: &str, text: &str, columns: usize) -> fmt::Result {
    const TEXT_COLUMNS_MIN: usize = 10;
    let text_columns = columns.saturating_sub(label.len()).max(TEXT_COLUMNS_MIN);
    let lines = if width(text) <= text_columns { vec![text.to_owned()] } else { wrap(text, text_columns) };

    let indent = label.len();
    let mut prefix = label;
    for line in &lines {
        let mut unwritten = line.as_str();
        while !unwritten.is_empty() {
            let fitting = fit(unwritten, text_columns, "");
            // If nothing fits, the line overflows, so that the loop ends.
            let length = if fitting.is_empty() { unwritten.len() } else { fitting.len() };
            writeln!(f, "{prefix:<indent$}{}", &unwritten[..length])?;
            unwritten = &unwritten[length..];
            prefix = "";
        }
    }
    Ok(())
}
