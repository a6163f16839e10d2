//! The Agent, In flight and Ledger panes, side by side.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::lines::{lower, paragraph};
use super::pane::{self, Border};
use super::{Scene, agent, in_flight, ledger};
use crate::lesson::Pane;
use crate::tui::theme::StyleRole;

/// Panes with fewer rows have no bottom border of their own.
pub(super) const CLOSED_MIN: u16 = 7;
/// The inner height from which a pane has a subtitle.
const SUBTITLE_MIN: u16 = 11;

pub(super) fn draw(
    frame: &mut Frame<'_>,
    [left, middle, right]: [Rect; 3],
    scene: &Scene<'_>,
    highlighted: Option<Pane>,
) {
    let mut draw_border = |area: Rect, pane, title, subtitle| {
        let is_highlighted = highlighted == Some(pane);
        let border =
            Border { is_highlighted, is_open: area.height < CLOSED_MIN, ..Border::new(scene.appearance, title) };
        let inner = pane::padded(border.draw(frame, area));
        if inner.height < SUBTITLE_MIN {
            return inner;
        }
        lower(paragraph(frame, inner, &[Line::styled(subtitle, scene.appearance.style(StyleRole::Dim))]), 1)
    };
    let left = draw_border(left, Pane::Agent, "Agent", "What the agent can know");
    let middle = draw_border(middle, Pane::Wire, "In flight", "Messages on the network");
    let right = draw_border(right, Pane::Ledger, "Ledger", "What the service really did");
    agent::draw(frame, left, scene);
    in_flight::draw(frame, middle, scene);
    ledger::draw(frame, right, scene);
}
