//! The Events pane of a very wide terminal: the run so far, oldest first.

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use ratatui::text::Line;

use super::Scene;
use super::lines::{LineBuilder, beside, lower, write, write_all};
use super::pane::Border;
use crate::model::SimDuration;
use crate::trace::story;
use crate::tui::theme::StyleRole;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    if area.is_empty() {
        return;
    }
    let appearance = scene.appearance;
    let inner = lower(Border::new(appearance, "Events").draw(frame, area).inner(Margin::new(1, 0)), 1);
    // The sentences explain as well as describe, which could give an answer away.
    if !scene.beliefs {
        return write(frame, inner, &Line::styled("Hidden during a question.", appearance.style(StyleRole::Dim)));
    }
    let now = scene.world.at;
    let instants =
        std::iter::successors(scene.trace.event_before(now + SimDuration::ms(1)), |at| scene.trace.event_before(*at));
    let mut lines = Vec::new();
    for at in instants.take(inner.height.into()) {
        let time = LineBuilder::new(appearance).text(StyleRole::Dim, at.to_string());
        let indent = time.width() + 2;
        let role = if at == now { StyleRole::Text } else { StyleRole::Dim };
        let entry = beside(time, indent, role, &story::headline(scene.trace, at), inner.width.into());
        if !lines.is_empty() && lines.len() + entry.len() > inner.height.into() {
            break;
        }
        lines.splice(..0, entry);
    }
    write_all(frame, inner, lines);
}
