//! The audience's questions, each with its outcome, and the selected one beside the original run.
//!
//! ```text
//!   If the agent restarts, the run ends with 2 charges instead of 1.
//!   The restarted agent has forgotten request 1 and sends it again.
//!     What if…                 Charges │      ╭ This run ───╮╭ What if ────╮
//!  ▸1 the agent restarts       × 2     │00:00 │ ●─╮ no key  ││ ●─╮ no key  │
//!   2 the service ignores keys ✓ 1     │00:02 │   ╰──▶ ch_1 ││   ╰──▶ ch_1 │
//! ```

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::internal::what_if::{Obstacle, Question};

use super::{draw_beside_list, report_word};
use crate::frame::annotations::Topic;
use crate::frame::input::ViewInput;
use crate::keys::{self, Action};
use crate::model::Task;
use crate::model::text::{capital, width};
use crate::screens::what_if::state::{QuestionList, Variation};
use crate::stage::scene::Scene;
use crate::stage::{circumstances, comparison};
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::trace::{OutcomeKind, Report, Trace};
use crate::widgets::geometry::PHONE_BELOW;
use crate::widgets::lines::{
    LineBuilder, best_fit, columns_in, cut, extent, lower, paragraph, sentences, wrap, wrap_to_rows, write,
};
use crate::widgets::outcome::{beside_report, label_with_caveat};
use crate::widgets::text_block::{Priority, TextBlock};
use crate::widgets::{headline, list};

/// The selection's marker, a key and a space.
const NUMBER_COLUMNS: usize = 3;
/// The rows in which the usual pair of runs fits.
const PICTURE_ROWS: u16 = 19;
/// Every reason gets the same rows, so that the list stays in place.
const REASON_ROWS: usize = 2;
const NARROW_REASON_ROWS: usize = 3;
/// The width below which a reason may need three rows.
const NARROW: usize = 74;
/// The width from which even the reason for several questions fits in two.
const WIDE: usize = 116;

/// The widths of the list's two columns.
#[derive(Clone, Copy)]
struct Columns {
    question: usize,
    outcome: usize,
}

impl Columns {
    const WIDE: Self = Self { question: 38, outcome: 21 };
    const MEDIUM: Self = Self { question: 38, outcome: 13 };
    const SHORT: Self = Self { question: 25, outcome: 13 };

    /// The widest list that leaves this area's runs their words.
    const fn within(area: Rect) -> Self {
        match area.width {
            116.. => Self::WIDE,
            96.. => Self::MEDIUM,
            _ => Self::SHORT,
        }
    }

    const fn total(self) -> usize {
        NUMBER_COLUMNS + self.question + self.outcome
    }
}

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, list: &QuestionList) {
    let body = draw_text(frame, area, input, list);
    let columns = Columns::within(body);

    let scenes: Vec<Scene<'_>> = list.runs.traces().map(|trace| comparison::scene(input, trace)).collect();
    let list_area = draw_beside_list(frame, body, extent(columns.total()), scenes);
    draw_list(frame, list_area, input, list, columns);
}

/// Draws the answer and its reason, and returns the rest of the area.
fn draw_text(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, list: &QuestionList) -> Rect {
    let appearance = input.appearance;
    let columns = columns_in(area);
    // One row of a phone has no room for the question, so the headline always gets two there.
    let headline_rows = if area.width < PHONE_BELOW { 2 } else { 1 };
    let headlines = headlines(input.trace(), list);
    let room = columns.saturating_sub(2);
    let fitting = headlines.iter().find(|headline| wrap(headline, room).len() <= headline_rows);
    let headline = fitting.cloned().unwrap_or_else(|| best_fit(appearance, &headlines, room));
    let mut headline_lines = headline::lines(appearance, &headline, columns);
    headline_lines.resize(headline_rows, Line::default());
    input.announce(Topic::Goal, &headline);
    input.announce(Topic::Result, &list.reason);
    let has_third_row = columns < NARROW || (columns < WIDE && area.height >= PICTURE_ROWS + 7);
    let rows = if has_third_row { NARROW_REASON_ROWS } else { REASON_ROWS };
    let whole_sentences = sentences(&list.reason, |text| wrap(text, columns.saturating_sub(1)).len() <= rows);
    let reason = if whole_sentences.is_empty() { &list.reason } else { whole_sentences };
    let mut reason = wrap_to_rows(appearance, reason, columns.saturating_sub(1), rows);
    reason.resize(rows, String::new());

    let mut text = TextBlock::default();
    text.add_space();
    text.add(Priority::Required, circumstances::line(input, "In both runs,", columns));
    text.add(Priority::Required, headline_lines);
    let style = appearance.style(StyleRole::Text);
    text.add(Priority::Required, reason.iter().map(|line| Line::styled(format!(" {line}"), style)));
    text.add_space();
    text.fit(if area.width < PHONE_BELOW { 0 } else { area.height.saturating_sub(PICTURE_ROWS) });
    paragraph(frame, area, &text.lines().cloned().collect::<Vec<_>>())
}

/// The selected question's answer, from the longest wording to the shortest.
fn headlines(run: &Trace, list: &QuestionList) -> Vec<String> {
    let question = list.question();
    let [long, short] = question.clauses(&run.scenario().task);
    // The key can also expire after the retry, and before a late first request.
    let clauses = if question == Question::KeyExpiry { [short, short] } else { [long, short] };
    let results = match &list.answers[list.selected] {
        Ok(variation) if is_luck(question, run, variation) => {
            results(run, variation).iter().map(|result| format!("{result}, but only by luck")).collect()
        }
        Ok(variation) => results(run, variation),
        Err(Obstacle::AlreadySo | Obstacle::NoStoredKeys) => vec!["nothing changes".to_owned()],
        Err(_) => vec!["the run cannot be shown".to_owned()],
    };
    let with_each_clause = |result: &String| clauses.map(|clause| format!("If {clause}, {result}."));
    let alone = results.iter().map(|result| format!("{}.", capital(result)));
    results.iter().flat_map(with_each_clause).chain(alone).collect()
}

/// Whether a wrong run turns right only because of this fault's details. The room reads the headline, so it must say so.
fn is_luck(question: Question, run: &Trace, variation: &Variation) -> bool {
    let was_wrong = run.kinds().iter().any(|kind| !kind.is_honest());
    let depends_on_fault = matches!(question, Question::LongerTimeout | Question::LostRequest);
    depends_on_fault && was_wrong && variation.kind == OutcomeKind::Right
}

/// How the changed run ends, as a long and a short clause.
fn results(run: &Trace, variation: &Variation) -> Vec<String> {
    let before = run.tally().charged_each(run.scenario());
    let after = variation.tally.charged_each(variation.spec.settings());
    let count = counted(&run.scenario().task, &after);
    let report = variation.tally.reports[0];
    let verb = if after.iter().all(|count| *count == 1) { "is" } else { "are" };
    let quoted = report_word(report);
    let preposition = if are_equal(&after) { "after" } else { "with" };

    if before == after && without_reason(run.tally().reports[0]) == without_reason(report) {
        return vec![format!("the outcome is the same: {count}"), "the outcome is the same".to_owned()];
    }
    match (&before[..], &after[..]) {
        _ if report != Some(Report::Completed) || before == after => {
            vec![format!("the agent reports \"{quoted}\" {preposition} {count}"), format!("the report is \"{quoted}\"")]
        }
        ([before], [_]) => vec![format!("there {verb} {count} instead of {before}"), format!("there {verb} {count}")],
        // A total would hide an operation without an effect.
        _ if after.contains(&0) => {
            vec![format!("the {} operations have {count}", after.len()), format!("the ledger has {count}")]
        }
        _ => {
            let total = run.scenario().task.effect().counted(after.iter().sum::<u32>());
            vec![format!("{} operations make {total}", after.len()), format!("there are {total}")]
        }
    }
}

const fn without_reason(report: Option<Report>) -> Option<Report> {
    match report {
        Some(Report::FailedBecause(_)) => Some(Report::Failed),
        other => other,
    }
}

/// `2 charges`, or for several operations `1 charge each`, `1 charge too many` or `1 charge missing`.
fn counted(task: &Task, counts: &[u32]) -> String {
    summarised(counts, |count| task.effect().counted(count))
}

/// [`counted`] without the noun.
fn numbers(counts: &[u32]) -> String {
    summarised(counts, |count| count.to_string())
}

/// Each operation should have one effect, so unequal counts are stated by how far they are from that.
fn summarised(counts: &[u32], words: impl Fn(u32) -> String) -> String {
    let extra: u32 = counts.iter().map(|count| count.saturating_sub(1)).sum();
    let missing: u32 = counts.iter().map(|count| u32::from(*count == 0)).sum();
    match (counts, extra, missing) {
        ([count], ..) => words(*count),
        ([count, ..], ..) if are_equal(counts) => format!("{} each", words(*count)),
        (_, _, 0) => format!("{} too many", words(extra)),
        (_, 0, _) => format!("{} missing", words(missing)),
        _ => format!("{} too many and {missing} missing", words(extra)),
    }
}

fn are_equal(counts: &[u32]) -> bool {
    counts.iter().all(|count| *count == counts[0])
}

fn draw_list(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, list: &QuestionList, columns: Columns) {
    let appearance = input.appearance;
    let task = &input.trace().scenario().task;
    let heading = LineBuilder::new(appearance)
        .pad_to(NUMBER_COLUMNS)
        .text(StyleRole::Title, format!("What if{}", appearance.glyph(Glyph::Ellipsis)))
        .pad_to(NUMBER_COLUMNS + columns.question)
        .text(StyleRole::Title, cut(appearance, &capital(&task.effect().plural), columns.outcome - 1));
    let rows_with_heading = extent(Question::ALL.len() + 1);
    // If the rows are scarce, the headline names the question.
    let has_heading = area.height >= rows_with_heading;
    if has_heading {
        write(frame, area, &heading.line());
    }

    let rows = lower(area, has_heading.into());
    let pitch = if usize::from(rows.height) > 2 * Question::ALL.len() + 1 { 2 } else { 1 };
    let shown = if input.is_seat() && (2..Question::ALL.len()).contains(&rows.height.into()) {
        draw_page_turn(frame, rows, input, list.selected)
    } else {
        list::window(list.selected, Question::ALL.len(), rows.height / pitch)
    };
    for (index, row) in shown.zip(lower(rows, usize::from(pitch - 1)).rows().step_by(pitch.into())) {
        let is_selected = index == list.selected;
        let key = format!("{} ", keys::of_question(index));
        let question = best_fit(appearance, &Question::ALL[index].clauses(task), columns.question - 1);
        let padding = " ".repeat((columns.question - 1).saturating_sub(width(&question)));

        let line = LineBuilder::list_row(appearance, is_selected);
        let line = if is_selected {
            line.styled_text(format!("{key}{question}{padding}"), appearance.filled(StyleRole::Key))
        } else {
            line.text(StyleRole::Key, key).text(StyleRole::Text, question)
        };
        let outcome = outcome(appearance, &list.answers[index], columns.outcome);
        write(frame, row, &line.pad_to(NUMBER_COLUMNS + columns.question).append(outcome).line());
        input.add_target(row, if is_selected { Action::Open } else { Action::Nth(index) });
    }
}

/// Draws the row that turns the page of a seat's list, and returns the questions above it. A list that scrolled would move
/// between the tap that selects a question and the one that opens it.
fn draw_page_turn(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, selected: usize) -> Range<usize> {
    let count = Question::ALL.len();
    let each = usize::from(area.height) - 1;
    let start = selected / each * each;
    let end = count.min(start + each);

    let row = lower(area, each);
    let text = LineBuilder::new(input.appearance).pad_to(NUMBER_COLUMNS);
    write(frame, row, &text.text(StyleRole::Dim, list::beyond(start, count - end)).line());
    input.add_target(row, Action::Nth(end % count));
    start..end
}

/// The count and, unless it is "completed", the report.
fn outcome(appearance: Appearance, answer: &Result<Variation, Obstacle>, columns: usize) -> LineBuilder {
    let variation = match answer {
        Ok(variation) => variation,
        Err(Obstacle::AlreadySo) => return LineBuilder::new(appearance).text(StyleRole::Dim, "already true"),
        Err(Obstacle::NoStoredKeys) => return LineBuilder::new(appearance).text(StyleRole::Dim, "no keys"),
        Err(_) => return LineBuilder::new(appearance).text(StyleRole::Dim, "not shown"),
    };

    let counts = variation.tally.charged_each(variation.spec.settings());
    let numbers = numbers(&counts);
    let counted = counted(&variation.spec.settings().task, &counts);
    let mut forms = match variation.tally.reports[0] {
        Some(Report::Completed) => vec![counted, numbers],
        report => {
            let report = report_word(report);
            vec![format!("{counted}, {report}"), format!("{numbers}, {report}"), numbers]
        }
    };
    forms.push(format!("{} in all", counts.iter().sum::<u32>()));
    // A short list has a noun only in its heading, so that its rows are alike.
    let skipped = usize::from(columns < Columns::WIDE.outcome);
    let text = best_fit(appearance, &forms[skipped..], columns - 3);
    label_with_caveat(appearance, beside_report(variation.kind), variation.caveat, text)
}
