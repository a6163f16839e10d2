//! The What if screen: questions such as "What if the agent restarts?" or, after Tab, other fates of one message.

mod messages;
mod questions;

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};

use super::state::QuestionList;
use crate::frame::input::ViewInput;
use crate::frame::{chrome, titles};
use crate::runs::message_faults::WhatIf;
use crate::stage::circumstances;
use crate::stage::scene::Scene;
use crate::stage::sequence::narrow;
use crate::theme::{Glyph, StyleRole};
use crate::widgets::geometry;
use crate::widgets::pane::fill;

const TITLES: [&str; 2] = ["This run", "What if"];
/// The heights of the list and the runs on a phone, where the runs are below the list.
const LIST_ROWS_MIN: u16 = 7;
const PICTURE_ROWS: u16 = 14;

/// `faults` takes the place of the list, if Tab has opened a message.
pub(crate) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    list: Option<&QuestionList>,
    faults: Option<&WhatIf>,
    input: &ViewInput<'_>,
) {
    let title = format!("What if  {}", circumstances::run_name(input));
    let body = geometry::content(chrome::page(frame, area, input, &title, &titles::status(input, area.width)));
    if let Some(what_if) = faults {
        messages::draw(frame, body, input, what_if);
    } else if let Some(list) = list {
        questions::draw(frame, body, input, list);
    }
}

/// Draws the original run and the changed one beside or below a list of this width, and returns the area of the list.
/// If only one run fits, it is the changed one. Beside the list, a run fits only if all its ledger entries are visible.
fn draw_beside_list(frame: &mut Frame<'_>, area: Rect, list_columns: u16, scenes: Vec<Scene<'_>>) -> Rect {
    let [list, picture] = geometry::split(area, list_columns + 1);
    let is_stacked = narrow::capacity(picture.width) == 0 && area.height >= LIST_ROWS_MIN + PICTURE_ROWS;
    let [list, picture] = if is_stacked {
        Layout::vertical([Constraint::Fill(1), Constraint::Length(PICTURE_ROWS)]).areas(area)
    } else {
        [list, picture]
    };

    let hidden = scenes.len().saturating_sub(narrow::capacity(picture.width).into());
    let titled = scenes.into_iter().zip(TITLES).skip(hidden);
    let runs: Vec<_> = titled
        .map(|(scene, title)| narrow::Run { titles: vec![title.to_owned()], is_selected: false, scene })
        .collect();

    // On a phone, draw the runs even if they must scroll. Hiding them would resize the list between two taps.
    if is_stacked {
        narrow::draw(frame, picture, &runs);
        return list;
    }

    let mut choices = (0..runs.len()).map(|first| &runs[first..]);
    let Some(runs @ [first, ..]) = choices.find(|runs| narrow::shows_every_effect(picture.height, runs)) else {
        return area;
    };
    narrow::draw(frame, picture, runs);

    // Without a line, the times of the axis would read as those of the list.
    let [list, divider] = geometry::split(list, list_columns);
    let appearance = first.scene.appearance;
    fill(frame, divider, appearance.glyph(Glyph::Vertical), appearance.style(StyleRole::Dim));
    list
}
