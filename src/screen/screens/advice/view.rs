//! The advice screen. It has three pages: the questions, the advice, and the recipe as code.

mod questions;
mod result;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::state::{AdviceState, Page};
use crate::advise::TOO_LONG;
use crate::explain::wording;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::model::number::counted;
use crate::runs::task::AnyTask as _;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines;

pub(super) use result::continuation;

/// Sentences that are longer than this are hard to read, however wide the terminal is.
const COLUMNS_MAX: u16 = 120;

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, advising: &AdviceState, input: &ViewInput<'_>) {
    let appearance = input.appearance;
    let title = match advising.page() {
        Page::Questions => format!("Advice  question {} of {}", advising.cursor + 1, advising.questions.len()),
        Page::Advice => "Advice".to_owned(),
        Page::Recipe => "Advice  the recipe".to_owned(),
    };
    let service = format!("service: {}", wording::service(&advising.scenario().contract));
    let body = chrome::page(frame, area, input, &title, &service);
    let width = body.width.min(COLUMNS_MAX);
    let body = Rect { x: body.x + (body.width - width) / 2, width, ..body };
    match advising.page() {
        Page::Questions => questions::draw(frame, body, input, advising),
        Page::Advice => result::draw_advice(frame, body, input, advising),
        Page::Recipe => result::draw_recipe(frame, body, appearance, advising),
    }
}

/// Why there is no result to show: the search is still running, or it would take too long.
fn progress(appearance: Appearance, advising: &AdviceState, columns: usize) -> Vec<Line<'static>> {
    let search = advising.search();
    if !search.is_running() && !search.is_due() {
        return lines::wrapped(appearance, StyleRole::Late, &format!("Not checked: {TOO_LONG}."), columns);
    }
    let then = if advising.saves { ", then saving" } else { "" };
    let state = match advising.simulated_runs() {
        0 => "waiting to start".to_owned(),
        runs => format!("{} so far", counted(runs, "run")),
    };
    lines::wrapped(appearance, StyleRole::Text, &format!("Simulating faults{then}: {state}{}", search.dots()), columns)
}
