//! Chooses which rows are in view if the diagram of a run is taller than the stage.
//!
//! The view normally follows the clock. For example, if the clock has passed 30 rows of a long diagram and 20 rows fit,
//! the view has rows 12 to 31, of which the last two are still to come.
//!
//! A run is *growing* if more events may be added to it, as in a game or a live run.

use retryscope_core::model::Time;

use super::diagram::Diagram;
use super::is_growing;
use crate::stage::scene::Scene;

/// The rows that stay free below the clock when scrolling: for an entry's second line, and for a coming timeout.
pub(super) const ROWS_AHEAD: usize = 2;

/// Scrolls so that the time `scroll_to` is in the middle of the view. Without one, the clock stays near the bottom.
pub(super) fn first_row_in_view(diagram: &Diagram, scene: &Scene<'_>, height: usize, scroll_to: Option<Time>) -> usize {
    // In a short view, the rows below the clock take at most a quarter of the height.
    let rows_ahead = ROWS_AHEAD.min(height / 4);
    let wanted_bottom = match scroll_to {
        Some(scroll_to) => diagram.first_unfinished_row(scroll_to) + height / 2,
        None => diagram.first_unfinished_row(scene.snapshot.at) + rows_ahead,
    };
    let first_row_in_view = wanted_bottom.min(scroll_limit(diagram, scene)).saturating_sub(height);
    if !scene.keeps_effects_in_view {
        return first_row_in_view;
    }

    // `keeps_effects_in_view` is set when a challenge ends in a duplicate. If all effects fit in the view, scroll back
    // to the first effect. Otherwise show the last effect.
    let effect_rows = diagram.rows_of_effects();
    if effect_rows.len() <= height { first_row_in_view.min(effect_rows.start) } else { effect_rows.end - height }
}

/// The number of rows beyond which the stage does not scroll. There is no limit if the run is growing, or if the
/// diagram leaves out the end of a long run.
fn scroll_limit(diagram: &Diagram, scene: &Scene<'_>) -> usize {
    if diagram.ends_midway || is_growing(scene) {
        return usize::MAX;
    }
    // A lesson page plays its run only up to the time `page_end`, so scrolling stops there. If there is no page, or the
    // speaker has stepped beyond that time, scrolling stops at the end of the whole picture, `scene.picture_end`.
    let end = match scene.page_end {
        Some(page_end) if scene.snapshot.at <= page_end => page_end,
        _ => scene.picture_end,
    };
    diagram.height_needed_at(end)
}
