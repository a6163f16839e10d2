//! The "What if" screen: questions such as "What if the agent restarts?" or, after Tab, other faults for one message.

mod messages;
mod questions;

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};

use super::state::WhatIf;
use crate::frame::input::ViewInput;
use crate::frame::{chrome, titles};
use crate::stage::circumstances;
use crate::stage::scene::Scene;
use crate::stage::sequence::narrow;
use crate::theme::{Glyph, StyleRole};
use crate::widgets::geometry;
use crate::widgets::pane::fill;

/// The heights of the list and the runs on a phone, where the runs are below the list.
const LIST_ROWS_MIN: u16 = 7;
const PICTURE_ROWS: u16 = 14;

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, state: &WhatIf, input: &ViewInput<'_>) {
    let title = format!("What if  {}", circumstances::run_name(input));
    let status = titles::status_label(input, area.width);
    let body = geometry::content_area(chrome::draw_title_and_footer(frame, area, input, &title, &status));
    match &state.message_faults {
        Some(faults) => messages::draw(frame, body, input, faults),
        None => questions::draw(frame, body, input, &state.questions),
    }
}

struct DrawnRuns {
    count: usize,
    area_left_for_list: Rect,
}

/// Draws the original run and the changed run (the `scenes`).
///
/// Both submodules use this layout. The runs are to the right of the list, or below it on a phone. If only one run
/// fits, it is the changed run.
fn draw_runs(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &ViewInput<'_>,
    list_columns: u16,
    scenes: Vec<Scene<'_>>,
) -> DrawnRuns {
    let [list_and_divider, beside_list] = geometry::split_at_column(area, list_columns + 1);
    let fits_beside = narrow::runs_that_fit(beside_list.width) > 0;
    let fits_below = area.height >= LIST_ROWS_MIN + PICTURE_ROWS;
    if !fits_beside && fits_below {
        // On a phone, draw the runs even if they must scroll. Hiding them for some questions would resize the list
        // under the user's finger.
        let [list, below_list] = Layout::vertical([Constraint::Fill(1), Constraint::Length(PICTURE_ROWS)]).areas(area);
        let runs = runs_within(below_list.width, input, scenes);
        narrow::draw(frame, below_list, &runs);
        return DrawnRuns { count: runs.len(), area_left_for_list: list };
    }

    // Beside the list, every ledger entry must be visible. Otherwise drop the original run, and then the changed run.
    let mut runs = runs_within(beside_list.width, input, scenes);
    while !runs.is_empty() && !narrow::shows_every_effect(beside_list.height, &runs) {
        runs.remove(0);
    }
    let Some(first_run) = runs.first() else { return DrawnRuns { count: 0, area_left_for_list: area } };
    narrow::draw(frame, beside_list, &runs);

    // Without a divider, the labels of the runs' time axis would seem to belong to the list.
    let [list, divider] = geometry::split_at_column(list_and_divider, list_columns);
    let appearance = first_run.scene.appearance;
    fill(frame, divider, appearance.glyph(Glyph::Vertical), appearance.style(StyleRole::Dim));
    DrawnRuns { count: runs.len(), area_left_for_list: list }
}

/// Gives the runs their titles, and drops runs from the front until the others fit side by side.
fn runs_within<'a>(columns: u16, input: &ViewInput<'_>, scenes: Vec<Scene<'a>>) -> Vec<narrow::NarrowRun<'a>> {
    let titles_of_original = if input.covers_slide {
        // The audience has not seen that run, so it needs its name.
        vec![circumstances::run_name(input), titles::client_name(input, input.trace())]
    } else {
        vec!["This run".to_owned()]
    };

    let dropped = scenes.len().saturating_sub(narrow::runs_that_fit(columns).into());
    let titled = scenes.into_iter().zip([titles_of_original, vec!["What if".to_owned()]]).skip(dropped);
    titled.map(|(scene, titles)| narrow::NarrowRun { titles, is_selected: false, scene }).collect()
}
