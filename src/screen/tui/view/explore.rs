//! The evidence screen: four tabs about the open run's strategy, contract and network.
//!
//! ```text
//! │ evidence: verify then retry under keyed                          all searched │ bar
//! │ 1 Search   2 Map   3 Policies   4 Odds                                        │ tabs
//! │                                                                               │ tab
//! ├─ Enter opens this run ────────────────────────────────────────────────────────┤
//! │                                                                               │ preview
//! │ Tab tab   ] calls   + faults   f forbid   Enter open   Esc back   …         │ footer
//! ```

mod chance;
mod heat;
mod policy;
mod search;

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};

use super::lines::{LineBuilder, lower};
use super::{chrome, preview, write};
use crate::tui::app::App;
use crate::tui::maps::Tab;
use crate::tui::theme::{Appearance, Glyph, StyleRole};

/// The minimum height of the selected run's preview.
const RUN_MIN: u16 = 3;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) {
    let appearance = app.appearance();
    let evidence = &app.evidence;
    let scenario = app.trace().scenario();
    let (what, contract) = match evidence.tab {
        Tab::Policies => ("all policies".to_owned(), evidence.policy.contracts.get(evidence.policy.page)),
        Tab::Odds => ("all strategies".to_owned(), evidence.chance.under()),
        Tab::Search | Tab::Map => (scenario.strategy.title(), None),
    };
    let title = format!("evidence: {what} under {}", contract.unwrap_or(&scenario.contract).name);
    let body = chrome::page(frame, area, app, &title, &evidence.task().says());
    let [tabs, tab] = Layout::vertical([Constraint::Length(1), Constraint::Fill(1)]).areas(body);
    draw_tabs(frame, tabs, appearance, evidence.tab);
    let rest = match evidence.tab {
        Tab::Search => search::draw(frame, tab, app),
        Tab::Map => return heat::draw(frame, tab, app),
        Tab::Policies => policy::draw(frame, tab, app),
        Tab::Odds => chance::draw(frame, tab, app),
    };
    if rest.height > RUN_MIN
        && let Some(run) = app.evidence_run()
    {
        chrome::rule(frame, Rect { height: 1, ..rest }, appearance, &[(0, "Enter opens this run")], Glyph::TeeDown);
        preview::draw(frame, lower(rest, 1), appearance, &run);
    }
}

fn draw_tabs(frame: &mut Frame<'_>, row: Rect, appearance: Appearance, open: Tab) {
    let mut words = LineBuilder::new(appearance);
    for (tab, n) in Tab::ALL.into_iter().zip(1..) {
        let roles = if tab == open { [StyleRole::Cursor; 2] } else { [StyleRole::Key, StyleRole::Dim] };
        words = words
            .text(roles[0], format!(" {n}"))
            .text(roles[1], format!(" {} ", tab.into_str()))
            .text(StyleRole::Text, " ");
    }
    write(frame, Rect { x: row.x + 1, width: row.width.saturating_sub(1), ..row }, &words.line());
}
