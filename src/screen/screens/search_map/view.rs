//! Draws the [Search and Map tabs](super::state).
//!
//! ```text
//! ─ Many runs  verify then retry ───────────────────────────── 40 %, Esc stops ─  bar
//!   1 Search   2 Map                                                              tabs
//!                                                                                 tab
//! ─ Enter opens this run ───────────────────────────────────────────────────────
//!                                                                                 preview
//!  ↓ setting  → value  Enter open  1-2 tab  Esc back  ? help  q quit              footer
//! ```

mod heat;
mod search;

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use retryscope_core::trace::names;

use super::state::SearchScreen;
use crate::explain::wording;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::keys::Tab;
use crate::stage::{circumstances, preview};
use crate::theme::StyleRole;
use crate::widgets::lines::{LineBuilder, skip_rows, write_line};

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, state: &SearchScreen, input: &ViewInput<'_>) {
    let appearance = input.appearance;
    let scenario = input.trace().scenario();
    let title = format!(
        "Many runs  {}  service: {}",
        names::strategy_title(&scenario.strategy),
        wording::service_name(&scenario.contract)
    );
    let progress = state.task().progress_text();
    let body = chrome::draw_title_and_footer(frame, area, input, &title, &progress);

    let [tab_bar, tab] = Layout::vertical([Constraint::Length(1), Constraint::Fill(1)]).areas(body);
    draw_tabs(frame, tab_bar, input, state.tab);
    let free_area = if state.tab == Tab::Map {
        heat::draw(frame, tab, state, input)
    } else {
        search::draw(frame, tab, &state.search, input)
    };

    // If the tab leaves enough space, the selected run is previewed there.
    if free_area.height > preview::FINISHED_MIN.height
        && free_area.width >= preview::FINISHED_MIN.width
        && let Some(run) = state.selected_trace(input.spec())
    {
        chrome::draw_rule(frame, Rect { height: 1, ..free_area }, appearance, "Enter opens this run");
        preview::draw_finished(frame, skip_rows(free_area, 1), appearance, &run);
    }
}

/// The tabs, and the circumstances beside them.
fn draw_tabs(frame: &mut Frame<'_>, row: Rect, input: &ViewInput<'_>, open: Tab) {
    let appearance = input.appearance;
    let mut tab_labels = LineBuilder::new(appearance);
    for (tab, n) in Tab::SHOWN.into_iter().zip(1..) {
        let name = format!(" {} ", tab.into_str());
        tab_labels = if tab == open {
            tab_labels.styled_text(format!(" {n}{name}"), appearance.filled(StyleRole::Highlight))
        } else {
            tab_labels.text(StyleRole::Highlight, format!(" {n}")).text(StyleRole::Text, name)
        };
        tab_labels = tab_labels.text(StyleRole::Text, " ");
    }

    let mut line = tab_labels.into_line();
    // Map cannot say "In each run": if the circumstance is a longer timeout, an axis may vary that very timeout.
    let lead_in = if open == Tab::Map { "In the open run," } else { "In each run," };
    let columns = usize::from(row.width).saturating_sub(line.width() + 1);
    line.extend(circumstances::line(input, lead_in, columns).into_iter().flatten());
    write_line(frame, Rect { x: row.x + 1, width: row.width.saturating_sub(1), ..row }, &line);
}
