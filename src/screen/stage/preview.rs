//! Draws a small picture of a run inside another screen. The picture has the stage and, if there is room, the
//! [`status`].

use ratatui::Frame;
use ratatui::layout::{Rect, Size};
use ratatui::text::Line;
use retryscope_core::trace::Trace;

use super::scene::Scene;
use super::sequence::{Stage, StageHeights};
use super::status;
use crate::theme::Appearance;
use crate::widgets::geometry;
use crate::widgets::lines::{skip_rows, write_paragraph};

/// The height from which the status is shown below the stage.
const STATUS_FROM_HEIGHT: u16 = 9;
const STATUS_ROWS: u16 = 1;
/// The area that a finished run needs to be worth showing.
pub(crate) const FINISHED_MIN: Size = Size::new(54, 7);
/// The most rows that a preview uses.
const ROWS_MAX: u16 = 30;

/// Draws a finished run, if the area has room for one.
pub(crate) fn draw_finished(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, trace: &Trace) {
    if area.height >= FINISHED_MIN.height && area.width >= FINISHED_MIN.width {
        draw_at_clock_time(frame, area, &Scene::at_end_of_run(appearance, trace));
    }
}

/// Draws text, and a finished run below it.
pub(crate) fn draw_text_and_run(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    text: &[Line<'_>],
    trace: Option<&Trace>,
) {
    let below_text = write_paragraph(frame, area, text);
    if let Some(trace) = trace {
        draw_finished(frame, skip_rows(below_text, 1), appearance, trace);
    }
}

/// The rows that a finished run needs, with its status:
///
/// - `whole_run` shows every event.
/// - `up_to_outcome` stops at the last effect if the run has a duplicate. Otherwise it equals `whole_run`.
///
/// A run that is too long to measure gets `ROWS_MAX` for both heights.
pub(crate) fn heights(scene: &Scene<'_>) -> StageHeights {
    let stage =
        Stage::heights(scene, ROWS_MAX).unwrap_or(StageHeights { up_to_outcome: ROWS_MAX, whole_run: ROWS_MAX });
    let with_status = |rows: u16| (rows + STATUS_ROWS).clamp(STATUS_FROM_HEIGHT, ROWS_MAX);
    StageHeights { up_to_outcome: with_status(stage.up_to_outcome), whole_run: with_status(stage.whole_run) }
}

pub(crate) fn draw_at_clock_time(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    let area = geometry::content_area(Rect { height: area.height.min(ROWS_MAX), ..area });
    let stage_height = if area.height >= STATUS_FROM_HEIGHT { area.height - STATUS_ROWS } else { area.height };
    let stage = Stage::new(Rect { height: stage_height, ..area }, scene);
    let was_drawn = stage.draw(frame);
    if was_drawn {
        // This area is empty if the stage has taken every row.
        let status_area = skip_rows(area, stage_height.into());
        status::draw(frame, status_area, stage.columns(), scene, status::StatusSize::Bar);
    }
}
