//! The advice screen. It has four pages: the questions, the advice, its details, and the recipe as code.

mod details;
mod questions;
mod recipe;
mod verdict;

pub(super) use details::first_sentence_of_next_screen;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::advise::TOO_LONG;
use retryscope_core::internal::advise::SpecAdvice;
use retryscope_core::internal::recipe::fix::FixLine;
use retryscope_core::model::number::counted;

use super::state::{AdviceState, Page};
use crate::explain::wording;
use crate::frame::annotations::Topic;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::runs::task::AnyTask as _;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::{self, LineBuilder, columns_in, skip_rows, write_paragraph};

/// Sentences that are longer than this are hard to read, however wide the terminal is.
const COLUMNS_MAX: u16 = 120;

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, advising: &AdviceState, input: &ViewInput<'_>) {
    let appearance = input.appearance;
    let title = match advising.page() {
        Page::Questions => format!("Advice  question {} of {}", advising.cursor + 1, advising.questions.len()),
        Page::Advice => "Advice".to_owned(),
        Page::Details => "Advice  details".to_owned(),
        Page::Recipe => "Advice  the recipe".to_owned(),
    };
    let service = format!("service: {}", wording::service(&advising.scenario().contract));
    let body = chrome::draw_title_and_footer(frame, area, input, &title, &service);

    let width = body.width.min(COLUMNS_MAX);
    let body = Rect { x: body.x + (body.width - width) / 2, width, ..body };
    match advising.page() {
        Page::Questions => questions::draw(frame, body, input, advising),
        Page::Advice => draw_when_ready(frame, body, input, advising, verdict::draw),
        Page::Details => draw_when_ready(frame, body, input, advising, details::draw),
        Page::Recipe => recipe::draw(frame, body, appearance, advising),
    }
}

/// Draws a page that needs the complete advice, or the progress of its search.
fn draw_when_ready(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &ViewInput<'_>,
    advising: &AdviceState,
    draw_page: fn(&mut Frame<'_>, Rect, &ViewInput<'_>, &AdviceState, &SpecAdvice),
) {
    if let Some(results) = advising.completed_advice() {
        return draw_page(frame, area, input, advising, &advising.spec_advice_from(results));
    }
    let status = search_status(input.appearance, advising, columns_in(area));
    input.announce_lines(Topic::Prompt, &status);
    write_paragraph(frame, skip_rows(area, 1), &status);
}

/// Wraps and styles one sentence of a fix. Only a step has a bullet, so "2 changes" is followed by two bullets.
fn wrap_sentence(appearance: Appearance, sentence: &FixLine, columns: usize) -> Vec<Line<'static>> {
    match sentence {
        FixLine::Heading(heading) => lines::wrapped(appearance, StyleRole::Text, &format!("{heading}:"), columns),
        FixLine::Step(step) => lines::wrap_beside_heading(
            LineBuilder::new(appearance).text(StyleRole::Key, "- "),
            2,
            StyleRole::Title,
            step,
            columns,
        ),
        FixLine::Remark(remark) => lines::wrapped(appearance, StyleRole::Text, remark, columns),
    }
}

/// Draws what Enter does in the last row, and returns the area above it.
fn draw_prompt(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, text: &str) -> Rect {
    let height = area.height.saturating_sub(1);
    let last_row = skip_rows(area, height.into());
    write_paragraph(frame, last_row, &lines::wrapped(appearance, StyleRole::Key, text, columns_in(area)));
    Rect { height, ..area }
}

/// Why there is no result to show: the search is still running, or it would take too long.
fn search_status(appearance: Appearance, advising: &AdviceState, columns: usize) -> Vec<Line<'static>> {
    let search = advising.search();
    if !search.is_running() && !search.is_due() {
        return lines::wrapped(appearance, StyleRole::Late, &format!("Not checked: {TOO_LONG}."), columns);
    }
    let pending_save = if advising.saves { ", then saving" } else { "" };
    let state = match advising.simulated_runs() {
        0 => "waiting to start".to_owned(),
        runs => format!("{} so far", counted(runs, "run")),
    };
    let text = format!("Simulating faults{pending_save}: {state}{}", search.dots());
    lines::wrapped(appearance, StyleRole::Text, &text, columns)
}
