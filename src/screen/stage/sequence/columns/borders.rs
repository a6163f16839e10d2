//! Draws the borders and titles of the stage's columns, with notes on the rows that have scrolled out of view.
//!
//! ```text
//! ╭ Agent ─── ▲ 2 earlier ╮  In flight  ╭ Ledger ─────╮
//! │                       │             │      ?      │   a lesson page hides this column
//! ╰───────────────────────╯   ▼ more    ╰─────────────╯
//! ```

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use retryscope_core::lesson::Pane;
use retryscope_core::model::number::counted;
use retryscope_core::model::text::width;

use super::ColumnAreas;
use crate::stage::scene::Scene;
use crate::theme::symbols::{DOWN, UP};
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::letters::{self, FULL_LETTER_SIZE, QUARTER_LETTER_SIZE};
use crate::widgets::lines::{capped_u16, first_fitting, skip_rows, write_centered, write_clipped};
use crate::widgets::pane::PaneBorder;

/// The cells that a title takes on a top border.
const TITLE_WIDTH: u16 = 13;

impl ColumnAreas {
    /// Draws the borders and titles, and a question mark in each hidden column. `Pane::Wire` is In flight.
    pub(crate) fn draw(&self, frame: &mut Frame<'_>, scene: &Scene<'_>) {
        let appearance = scene.appearance;
        for (pane, title, area) in [(Pane::Agent, "Agent", self.agent), (Pane::Ledger, "Ledger", self.ledger)] {
            PaneBorder { is_highlighted: scene.is_pane_highlighted(pane), ..PaneBorder::new(appearance, title) }
                .draw(frame, area);
        }
        if scene.is_pane_highlighted(Pane::Wire) && self.in_flight.width >= TITLE_WIDTH {
            let title = format!(" {} In flight ", appearance.glyph(Glyph::Chosen));
            write_centered(frame, self.in_flight, &title, appearance.filled(StyleRole::HIGHLIGHT));
        } else {
            write_centered(frame, self.in_flight, "In flight", appearance.style(StyleRole::Title));
        }
        for (pane, area) in [(Pane::Agent, self.agent), (Pane::Wire, self.in_flight), (Pane::Ledger, self.ledger)] {
            if scene.staging.hide.contains(&pane) {
                draw_question_mark(frame, area.inner(Margin::new(1, 1)), appearance);
            }
        }
    }

    /// Writes on the top borders how many attempts and effects are above the view.
    pub(in crate::stage::sequence) fn draw_earlier(
        &self,
        frame: &mut Frame<'_>,
        scene: &Scene<'_>,
        attempts: usize,
        effects: usize,
    ) {
        let arrow = scene.appearance.arrowhead(UP);
        let texts = |with_noun: String, count| {
            [format!("{arrow} {with_noun} earlier"), format!("{arrow} {count} earlier"), format!("{arrow} {count}")]
        };
        if attempts > 0 {
            write_on_top_border(frame, self.agent, scene.appearance, &texts(counted(attempts, "attempt"), attempts));
        } else {
            write_on_top_border(frame, self.agent, scene.appearance, &[format!("{arrow} earlier"), arrow.to_owned()]);
        }
        if effects > 0 {
            let with_noun = scene.trace.scenario().task.effect().counted(effects);
            write_on_top_border(frame, self.ledger, scene.appearance, &texts(with_noun, effects));
        }
    }

    /// Says, between the bottom borders, that the run goes on below the view.
    pub(in crate::stage::sequence) fn draw_later(&self, frame: &mut Frame<'_>, appearance: Appearance) {
        let row = skip_rows(self.in_flight, usize::from(self.in_flight.height) - 1);
        write_centered(frame, row, &format!("{} more", appearance.arrowhead(DOWN)), appearance.style(StyleRole::Text));
    }
}

/// Writes the first of the alternative `texts` that fits, at the right end of a column's top border.
fn write_on_top_border(frame: &mut Frame<'_>, column: Rect, appearance: Appearance, texts: &[String]) {
    let room = usize::from(column.width.saturating_sub(TITLE_WIDTH));
    if let Some(text) = first_fitting(texts, room) {
        let corner_x = column.right() - 1;
        let padded_width = capped_u16(width(text)) + 2;
        let x = corner_x - padded_width;
        write_clipped(frame, (x, column.y), &format!(" {text} "), room + 2, appearance.style(StyleRole::Text));
    }
}

/// Draws a question mark in the middle of an area, in the largest font that takes at most half of the height.
pub(crate) fn draw_question_mark(frame: &mut Frame<'_>, area: Rect, appearance: Appearance) {
    let centered_area = |rows: u16| skip_rows(area, usize::from(area.height.saturating_sub(rows) / 2));
    let style = appearance.style(StyleRole::Unknown);
    let sizes = [FULL_LETTER_SIZE, QUARTER_LETTER_SIZE];
    match sizes.into_iter().find(|size| 2 * size.height <= area.height && size.width <= area.width) {
        Some(size) if !appearance.ascii => {
            letters::draw_centered(frame, centered_area(size.height), appearance, size, "?", style);
        }
        _ => write_centered(frame, centered_area(1), "?", style),
    }
}
