//! The audience's questions, each with its outcome, and the selected one beside the original run.
//!
//! ```text
//!   If the agent restarts, there are 2 charges instead of 1.
//!   The restarted agent has forgotten request 1 and sends it again.
//!     What if…                 Outcome         │      ╭ This run ───╮╭ What if ────╮
//!  ▸1 the agent restarts       × 2 charges     │00:00 │ ●─╮ no key  ││ ●─╮ no key  │
//!   2 we never retry           ◆ asks a person │00:02 │   ╰──▶ ch_1 ││   ╰──▶ ch_1 │
//! ```
//!
//! The first line is the selected question's answer, or *headline*, and the second is its *reason*. If the list does
//! not fit, it scrolls. On a seat, it has pages instead, with a link such as "6 more below".

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::model::text::width;
use retryscope_core::trace::Trace;
use retryscope_core::what_if::{NoRunReason, WhatIfQuestion};

use super::draw_runs;
use crate::explain::what_if::answer::{self, RunEnding};
use crate::frame::annotations::AnnouncementTopic;
use crate::frame::input::ViewInput;
use crate::keys::{self, Action};
use crate::screens::what_if::state::QuestionList;
use crate::stage::scene::Scene;
use crate::stage::{circumstances, comparison};
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::geometry::DESKTOP_COLUMNS_MIN;
use crate::widgets::lines::{
    LineBuilder, best_fit, capped_u16, fitting_sentences, skip_rows, width_inside_margins, wrap, wrap_to_rows,
    write_line, write_paragraph,
};
use crate::widgets::outcome::{label_with_caveat, merge_duplicate_kinds};
use crate::widgets::text_block::{SectionPriority, TextBlock};
use crate::widgets::{headline, list};

/// The selection's marker, a key and a space.
const NUMBER_COLUMNS: usize = 3;
/// An outcome's glyph and a space.
const GLYPH_COLUMNS: usize = 2;
/// The rows in which the usual pair of runs fits.
const PICTURE_ROWS: u16 = 19;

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
    /// The width from which the long questions leave enough space for two runs with their labels.
    const LONG_QUESTIONS_WIDTH_MIN: u16 = 110;

    fn within(area: Rect) -> Self {
        let question =
            if area.width >= Self::LONG_QUESTIONS_WIDTH_MIN { Self::LONG_QUESTION } else { Self::SHORT_QUESTION };
        let rest = usize::from(area.width).saturating_sub(NUMBER_COLUMNS + question);
        Self { question, outcome: rest.min(Self::OUTCOME) }
    }

    const fn total(self) -> usize {
        NUMBER_COLUMNS + self.question + self.outcome
    }
}

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, questions: &QuestionList) {
    let headline = fitting_headline(input, questions, area);
    input.announce_to_screen_reader(AnnouncementTopic::Goal, &headline);
    input.announce_to_screen_reader(AnnouncementTopic::Result, &questions.reason);

    // The text's height decides how many runs fit. Their number then changes only its words.
    let text_above = |run_count| answer_lines(area, input, &headline, questions, run_count);
    let body = skip_rows(area, text_above(0).len());
    let columns = Columns::within(body);

    let scenes: Vec<Scene<'_>> = questions.runs.traces().map(|trace| comparison::scene(input, trace)).collect();
    let runs = draw_runs(frame, body, input, capped_u16(columns.total()), scenes);
    write_paragraph(frame, area, &text_above(runs.count));
    draw_list(frame, runs.area_left_for_list, input, questions, columns);
}

/// The answer as a headline, with any circumstances above and its reason below.
///
/// Both texts are padded to a fixed height, so that the list stays in place when the selection moves.
fn answer_lines(
    area: Rect,
    input: &ViewInput<'_>,
    headline: &str,
    questions: &QuestionList,
    run_count: usize,
) -> Vec<Line<'static>> {
    let columns = width_inside_margins(area);
    let is_phone = area.width < DESKTOP_COLUMNS_MIN;

    let mut headline_lines = headline::lines(input.appearance, headline, columns);
    headline_lines.resize(headline_rows(area), Line::default());
    let scope = match run_count {
        0 => "In each case,",
        1 => "In this run,",
        _ => "In both runs,",
    };
    // If only one run fits, it is the last.
    let runs: Vec<&Trace> = questions.runs.traces().collect();
    let drawn_runs = &runs[runs.len().saturating_sub(run_count)..];

    let mut text = TextBlock::default();
    text.add_optional_space();
    text.add(SectionPriority::Required, circumstances::line_about(drawn_runs, input, scope, columns));
    text.add(SectionPriority::Required, headline_lines);
    text.add(SectionPriority::Required, reason_lines(input.appearance, &questions.reason, area));
    text.add_optional_space();

    // `fit_to_height` always keeps the required lines, so a budget of 0 drops only the blank rows.
    let row_budget = if is_phone { 0 } else { area.height.saturating_sub(PICTURE_ROWS) };
    text.fit_to_height(row_budget);
    text.lines().cloned().collect()
}

/// The headline repeats the question, for which a phone needs a second row.
const fn headline_rows(area: Rect) -> usize {
    if area.width < DESKTOP_COLUMNS_MIN { 2 } else { 1 }
}

/// The longest form of the selected question's answer that fits. If none does, the answer is cut to one row.
fn fitting_headline(input: &ViewInput<'_>, questions: &QuestionList, area: Rect) -> String {
    let forms = answer::headlines(questions.question(), input.trace(), questions.ending(questions.selected));
    // A headline has a space on each side.
    let text_columns = width_inside_margins(area).saturating_sub(2);
    match forms.iter().find(|form| wrap(form, text_columns).len() <= headline_rows(area)) {
        Some(form) => form.clone(),
        None => best_fit(input.appearance, &forms, text_columns),
    }
}

/// As many whole sentences of the reason as fit, indented by a space. If not even the first sentence fits, it is cut.
fn reason_lines(appearance: Appearance, reason: &str, area: Rect) -> impl Iterator<Item = Line<'static>> {
    /// Below this width, a reason may need three rows.
    const NARROW: usize = 74;
    /// From this width, even the longest reason fits in two rows. In between, a third row is used if there is room.
    const WIDE: usize = 116;
    /// The rows to allow for all the text above the runs, if the reason has three rows.
    const TEXT_ROWS: u16 = 7;

    let has_spare_row = area.height >= PICTURE_ROWS + TEXT_ROWS;
    let rows = match width_inside_margins(area) {
        0..NARROW => 3,
        NARROW..WIDE if has_spare_row => 3,
        _ => 2,
    };
    let columns = width_inside_margins(area).saturating_sub(1);

    let whole_sentences = fitting_sentences(reason, |text| wrap(text, columns).len() <= rows);
    let text = if whole_sentences.is_empty() { reason } else { whole_sentences };
    let mut lines = wrap_to_rows(appearance, text, columns, rows);
    lines.resize(rows, String::new());
    lines.into_iter().map(move |line| Line::styled(format!(" {line}"), appearance.style(StyleRole::Text)))
}

fn draw_list(frame: &mut Frame<'_>, mut area: Rect, input: &ViewInput<'_>, questions: &QuestionList, columns: Columns) {
    let count = WhatIfQuestion::ALL.len();

    // The column titles get a row only if all questions still fit.
    if usize::from(area.height) > count {
        let titles = LineBuilder::new(input.appearance)
            .pad_to(NUMBER_COLUMNS)
            .text(StyleRole::Title, format!("What if{}", input.appearance.glyph(Glyph::Ellipsis)))
            .pad_to(NUMBER_COLUMNS + columns.question)
            .text(StyleRole::Title, "Outcome");
        write_line(frame, area, &titles.into_line());
        area = skip_rows(area, 1);
    }

    // In a tall list, each question has a blank row above it, and at least two rows stay free at the bottom.
    let height = usize::from(area.height);
    let is_double_spaced = height >= 2 * count + 2;
    let rows_per_question = if is_double_spaced { 2 } else { 1 };
    let from_first_question = if is_double_spaced { skip_rows(area, 1) } else { area };

    // On a seat, one tap selects a question and a second tap opens it. A list that scrolled would move between the
    // taps, so it is split into pages. A page needs at least two rows: a question, and the link to the next page.
    let is_paged = input.is_seat() && height < count && height >= 2;
    let visible = if is_paged {
        let page_size = height - 1;
        let start = questions.selected / page_size * page_size;
        let page = start..count.min(start + page_size);
        draw_next_page_link(frame, skip_rows(area, page_size), input, &page);
        page
    } else {
        list::visible_range(questions.selected, count, area.height / rows_per_question)
    };

    for (index, row) in visible.zip(from_first_question.rows().step_by(rows_per_question.into())) {
        write_line(frame, row, &question_line(input, questions, index, columns));
        input.add_click_target(row, if index == questions.selected { Action::Open } else { Action::Nth(index) });
    }
}

/// Draws a link such as "6 more below". On the last page, it leads back to the first.
fn draw_next_page_link(frame: &mut Frame<'_>, row: Rect, input: &ViewInput<'_>, page: &Range<usize>) {
    let count = WhatIfQuestion::ALL.len();
    let next_page_start = if page.end < count { page.end } else { 0 };
    let indent = LineBuilder::new(input.appearance).pad_to(NUMBER_COLUMNS);
    let link = indent.text(StyleRole::Dim, list::hidden_items_label(page.start, count - page.end)).into_line();
    write_line(frame, row, &link);
    input.add_click_target(row, Action::Nth(next_page_start));
}

fn question_line(input: &ViewInput<'_>, questions: &QuestionList, index: usize, columns: Columns) -> Line<'static> {
    let appearance = input.appearance;
    let shortcut = format!("{} ", keys::digit_for_index(index));
    // One column stays blank before the outcome.
    let text_columns = columns.question - 1;
    let question =
        best_fit(appearance, &WhatIfQuestion::ALL[index].clauses(&input.trace().scenario().task), text_columns);

    let is_selected = index == questions.selected;
    let line = LineBuilder::list_row(appearance, is_selected);
    let line = if is_selected {
        let padding = " ".repeat(text_columns.saturating_sub(width(&question)));
        line.styled_text(format!("{shortcut}{question}{padding}"), appearance.filled(StyleRole::Highlight))
    } else {
        line.text(StyleRole::Highlight, shortcut).text(StyleRole::Text, question)
    };
    let outcome = outcome(input, questions.ending(index), columns.outcome);
    line.pad_to(NUMBER_COLUMNS + columns.question).append(outcome).into_line()
}

/// A question's outcome, such as `× 2 charges`, or else the reason why it has no run.
fn outcome(input: &ViewInput<'_>, ending: Result<&RunEnding, NoRunReason>, columns: usize) -> LineBuilder {
    let appearance = input.appearance;
    let phrases = answer::phrases(ending, input.trace().scenario().task.effect());
    match ending {
        Ok(ending) => {
            let phrase = best_fit(appearance, &phrases, columns.saturating_sub(GLYPH_COLUMNS));
            // A duplicate gets the same label whatever the agent reported.
            label_with_caveat(appearance, merge_duplicate_kinds(ending.kind), ending.caveat, phrase)
        }
        Err(_) => LineBuilder::new(appearance).text(StyleRole::Dim, best_fit(appearance, &phrases, columns)),
    }
}
