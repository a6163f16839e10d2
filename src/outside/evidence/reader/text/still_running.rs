//! A tool's response reports no error. Does it say that the work has not finished?
//!
//! `Status: pending` does. `#1 [pending] Paint the fence` does not, because that is the state of a listed item.

use super::cleaned_lines;
use super::data::{is_short_enough_for_status, own_outer_lines};
use crate::evidence::reader::context::Context;
use crate::evidence::reader::lines::{FirstAndLastLine, QuotesToRemove, mask_quotations, split_first_sentence};
use crate::evidence::reader::opening::{Opening, before_colon, opening};
use crate::evidence::reader::phrases::{PhraseList, PhraseMatches};

pub(super) fn says_still_running(text: &str, lines: &FirstAndLastLine, context: Context<'_>) -> bool {
    opens_with_running_status(lines) || has_running_process(text, context)
}

/// Whether the first sentence is like "Queued" or "The order is still processing".
fn opens_with_running_status(lines: &FirstAndLastLine) -> bool {
    let (sentence, _) = split_first_sentence(&lines.first);
    is_short_enough_for_status(sentence)
        && PhraseMatches::new(sentence).has(PhraseList::Running)
        && !is_checklist(lines)
}

/// Whether a text lists items with their states, as in `#1 [pending] Paint the fence`. Those are not the call's state.
fn is_checklist(lines: &FirstAndLastLine) -> bool {
    let Some((before, _)) = lines.first.split_once(['[', '(']) else { return false };
    // `#1` marks an item, but `# ` starts a heading.
    let starts_with_marker = before.starts_with(['#', '-', '*', '+', '•']) && !before.starts_with("# ");
    let is_numbered =
        before.starts_with(|letter: char| letter.is_ascii_digit()) && !before.contains(char::is_alphabetic);
    // `last` is empty if the text has only one line.
    let has_several_states = lines.first.contains('[') && lines.last.contains('[');
    starts_with_marker || is_numbered || has_several_states
}

/// Whether a line near the start or the end says that the tool's process has not finished:
///
/// ```text
/// Compiling 12 files
/// Process is running
/// ```
fn has_running_process(text: &str, context: Context<'_>) -> bool {
    own_outer_lines(text).any(|line| {
        let line = cleaned_lines(line, context).first;
        // "Created ticket: Backup job still running" describes the ticket.
        let describes_object = opening(&line) == Opening::Confirmation;
        let statement = if describes_object { before_colon(&line) } else { &line };
        let matches = PhraseMatches::new(&mask_quotations(statement, QuotesToRemove::All));
        // A negation in the same clause cancels the phrase: "No process is still running".
        matches.has(PhraseList::RunningProcess)
            && !matches.has_both_in_one_clause(PhraseList::RunningProcess, PhraseList::Negation)
    })
}
