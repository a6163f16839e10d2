//! The details page: a run's settings and outcome, in paragraphs.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::lines::{LineBuilder, beside, columns_in};
use super::{chrome, preview, run};
use crate::tui::app::App;
use crate::tui::theme::StyleRole;

const HEADINGS: usize = 11;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, first: usize) {
    let appearance = app.appearance();
    let trace = app.detailed_run();
    let body = chrome::page(frame, area, app, &format!("Details  {}", run::name(appearance, trace)), "");
    let columns = columns_in(body);
    let lines = app.details().into_iter().map(|(heading, text)| {
        let role = if heading == "Warning" { StyleRole::Late } else { StyleRole::Text };
        beside(LineBuilder::new(appearance).text(StyleRole::Title, heading), HEADINGS, role, &text, columns)
    });
    let lines: Vec<Vec<Line<'static>>> = lines.collect();
    // Scrolling stops at the last paragraph.
    let first = first.min(lines.len().saturating_sub(1));
    let mut rest: Vec<Line<'static>> = lines.into_iter().skip(first).flatten().collect();
    let hidden = rest.len().saturating_sub(body.height.into());
    if hidden > 0 {
        rest.truncate(usize::from(body.height) - 1);
        rest.push(Line::styled(format!("{} more lines", hidden + 1), appearance.style(StyleRole::Key)));
    }
    preview::below(frame, body, appearance, &rest, (hidden == 0 && app.details_show_outcome()).then_some(trace));
}
