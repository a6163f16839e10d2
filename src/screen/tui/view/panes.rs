//! The Agent, In flight and Ledger panes, side by side.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::emphasis::Emphasis;
use super::lines::{lower, paragraph, wrapped};
use super::pane::{self, Border};
use super::{Scene, agent, in_flight, ledger};
use crate::lesson::Pane;
use crate::tui::theme::StyleRole;

/// Panes with fewer rows have no bottom border of their own.
pub(super) const CLOSED_MIN: u16 = 7;
/// The inner height from which a pane has a subtitle.
const SUBTITLE_MIN: u16 = 11;

type DrawContents = fn(&mut Frame<'_>, Rect, &Scene<'_>);

pub(super) fn draw(frame: &mut Frame<'_>, areas: [Rect; 3], scene: &Scene<'_>, emphasis: &Emphasis) {
    draw_each(frame, areas, scene, emphasis, [agent::draw, in_flight::draw, ledger::draw]);
}

/// Draws only how the run turned out, without the events that explain it.
pub(super) fn draw_outcome(frame: &mut Frame<'_>, areas: [Rect; 3], scene: &Scene<'_>, emphasis: &Emphasis) {
    draw_each(
        frame,
        areas,
        scene,
        emphasis,
        [draw_report, |frame, area, scene| draw_text(frame, area, scene, "?"), draw_ids],
    );
}

fn draw_each(
    frame: &mut Frame<'_>,
    areas: [Rect; 3],
    scene: &Scene<'_>,
    emphasis: &Emphasis,
    contents: [DrawContents; 3],
) {
    let panes = [
        (Pane::Agent, "Agent", "What the agent can know"),
        (Pane::Wire, "In flight", "Messages on the network"),
        (Pane::Ledger, "Ledger", "What the service really did"),
    ];
    for (((pane, title, subtitle), area), draw_contents) in panes.into_iter().zip(areas).zip(contents) {
        let is_highlighted = emphasis.is_on(pane);
        let border =
            Border { is_highlighted, is_open: area.height < CLOSED_MIN, ..Border::new(scene.appearance, title) };
        let mut inner = pane::padded(border.draw(frame, area));
        if inner.height >= SUBTITLE_MIN {
            inner =
                lower(paragraph(frame, inner, &[Line::styled(subtitle, scene.appearance.style(StyleRole::Dim))]), 1);
        }
        draw_contents(frame, inner, scene);
        emphasis.dim_pane(frame, area, pane);
    }
}

fn draw_report(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    let report = scene.world.report.map_or_else(|| "?".to_owned(), |(_, report)| report.to_string());
    draw_text(frame, area, scene, &report);
}

fn draw_ids(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    let entries = scene.world.ledger.iter().take(area.height.into());
    let lines: Vec<_> = entries.map(|entry| Line::raw(scene.trace.effect_id(entry.id))).collect();
    paragraph(frame, area, &lines);
}

fn draw_text(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>, text: &str) {
    paragraph(frame, area, &wrapped(scene.appearance, StyleRole::Text, text, area.width.saturating_sub(1).into()));
}
