//! The audience's questions, each with its outcome, and the selected one beside the original run.
//!
//! ```text
//!   If the agent restarts, there are 2 charges instead of 1.
//!   The restarted agent has forgotten request 1 and sends it again.
//!     What if…                 Outcome         │      ╭ This run ───╮╭ What if ────╮
//!  ▸1 the agent restarts       × 2 charges     │00:00 │ ●─╮ no key  ││ ●─╮ no key  │
//!   2 we never retry           ◆ asks a person │00:02 │   ╰──▶ ch_1 ││   ╰──▶ ch_1 │
//! ```

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::internal::what_if::{Obstacle, Question};
use retryscope_core::model::text::width;

use super::draw_beside_list;
use crate::explain::what_if::answer::{self, Ending};
use crate::frame::annotations::Topic;
use crate::frame::input::ViewInput;
use crate::keys::{self, Action};
use crate::screens::what_if::state::QuestionList;
use crate::stage::scene::Scene;
use crate::stage::{circumstances, comparison};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::geometry::PHONE_BELOW;
use crate::widgets::lines::{
    LineBuilder, best_fit, capped_u16, columns_in, paragraph, sentences, skip_rows, wrap, wrap_to_rows, write,
};
use crate::widgets::outcome::{beside_report, label_with_caveat};
use crate::widgets::text_block::{Priority, TextBlock};
use crate::widgets::{headline, list};

/// The selection's marker, a key and a space.
const NUMBER_COLUMNS: usize = 3;
/// An outcome's glyph and a space.
const GLYPH_COLUMNS: usize = 2;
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
    const LONG_QUESTION: usize = 38;
    const SHORT_QUESTION: usize = 25;
    const OUTCOME: usize = 20;
    /// The width from which two runs keep their words beside the long questions.
    const LONG_FROM: u16 = 110;

    fn within(area: Rect) -> Self {
        let question = if area.width >= Self::LONG_FROM { Self::LONG_QUESTION } else { Self::SHORT_QUESTION };
        let rest = usize::from(area.width).saturating_sub(NUMBER_COLUMNS + question);
        Self { question, outcome: rest.min(Self::OUTCOME) }
    }

    const fn total(self) -> usize {
        NUMBER_COLUMNS + self.question + self.outcome
    }
}

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, list: &QuestionList) {
    let body = draw_text(frame, area, input, list);
    let columns = Columns::within(body);

    let scenes: Vec<Scene<'_>> = list.runs.traces().map(|trace| comparison::scene(input, trace)).collect();
    let list_area = draw_beside_list(frame, body, capped_u16(columns.total()), scenes);
    draw_list(frame, list_area, input, list, columns);
}

/// Draws the answer and its reason, and returns the rest of the area.
fn draw_text(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, list: &QuestionList) -> Rect {
    let appearance = input.appearance;
    let columns = columns_in(area);
    // One row of a phone has no room for the question, so the headline always gets two there.
    let headline_rows = if area.width < PHONE_BELOW { 2 } else { 1 };
    let headlines = answer::headlines(list.question(), input.trace(), list.ending(list.selected));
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

fn draw_list(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, list: &QuestionList, columns: Columns) {
    let appearance = input.appearance;
    let task = &input.trace().scenario().task;
    let heading = LineBuilder::new(appearance)
        .pad_to(NUMBER_COLUMNS)
        .text(StyleRole::Title, format!("What if{}", appearance.glyph(Glyph::Ellipsis)))
        .pad_to(NUMBER_COLUMNS + columns.question)
        .text(StyleRole::Title, "Outcome");
    let rows_with_heading = capped_u16(Question::ALL.len() + 1);
    // If the rows are scarce, the headline names the question.
    let has_heading = area.height >= rows_with_heading;
    if has_heading {
        write(frame, area, &heading.line());
    }

    let rows = skip_rows(area, has_heading.into());
    let pitch = if usize::from(rows.height) > 2 * Question::ALL.len() + 1 { 2 } else { 1 };
    let shown = if input.is_seat() && (2..Question::ALL.len()).contains(&rows.height.into()) {
        draw_page_turn(frame, rows, input, list.selected)
    } else {
        list::window(list.selected, Question::ALL.len(), rows.height / pitch)
    };
    for (index, row) in shown.zip(skip_rows(rows, usize::from(pitch - 1)).rows().step_by(pitch.into())) {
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
        let outcome = outcome(input, list.ending(index), columns.outcome);
        write(frame, row, &line.pad_to(NUMBER_COLUMNS + columns.question).append(outcome).line());
        input.add_target(row, if is_selected { Action::Open } else { Action::Nth(index) });
    }
}

/// Draws the row that turns the page of a seat's list, and returns the questions above it. A list that scrolled would
/// move between the tap that selects a question and the one that opens it.
fn draw_page_turn(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, selected: usize) -> Range<usize> {
    let count = Question::ALL.len();
    let each = usize::from(area.height) - 1;
    let start = selected / each * each;
    let end = count.min(start + each);

    let row = skip_rows(area, each);
    let text = LineBuilder::new(input.appearance).pad_to(NUMBER_COLUMNS);
    write(frame, row, &text.text(StyleRole::Dim, list::beyond(start, count - end)).line());
    input.add_target(row, Action::Nth(end % count));
    start..end
}

/// The answer's phrase. One that has a run also has the glyph and the colour of its outcome.
fn outcome(input: &ViewInput<'_>, answer: Result<&Ending, Obstacle>, columns: usize) -> LineBuilder {
    let appearance = input.appearance;
    let phrases = answer::phrases(answer, input.trace().scenario().task.effect());
    match answer {
        Ok(ending) => {
            let phrase = best_fit(appearance, &phrases, columns.saturating_sub(GLYPH_COLUMNS));
            label_with_caveat(appearance, beside_report(ending.kind), ending.caveat, phrase)
        }
        Err(_) => LineBuilder::new(appearance).text(StyleRole::Dim, best_fit(appearance, &phrases, columns)),
    }
}
