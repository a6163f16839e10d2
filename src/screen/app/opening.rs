//! Opens a screen. The open screens form a stack of places, and each place has its own grid of runs. Opening a screen
//! either pushes a new place, or returns to a place that already shows that screen.
//!
//! A new screen usually starts on the *focused* run, the run that the user is looking at. For example, "Why" explains
//! the run under the cursor if it is opened from the summary.

mod focus;
mod levels;
mod preparation;
mod run;
mod shortcuts;
mod summary;

use super::{App, Place, PlaceView};
use crate::runs::grid::Grid;

impl App {
    /// Opens the screen that `view` names, or returns to that screen if it is open already.
    pub(super) fn open_view(&mut self, view: PlaceView) {
        let new_place = match view {
            // Every place needs a grid. These two lists are not about the focused run, so any grid will do.
            PlaceView::Incidents | PlaceView::Levels => Place::new(view, self.grid().clone(), self.clock_time()),
            _ => self.new_place_for_focused_run(view),
        };

        // The new place is not needed if an open one shows the same thing.
        if let Some(depth) = self.depth_of_reusable_place(view, &new_place.grid) {
            return self.close_screens_above(depth);
        }
        self.push_place(new_place);
        self.prepare_screen_state();
    }

    /// The stack index of an open place to return to, instead of opening `view` on the current run of `grid`.
    fn depth_of_reusable_place(&self, view: PlaceView, grid: &Grid) -> Option<usize> {
        // These screens are reused whichever run they were opened from. Others, such as "Why", must show the same run.
        let is_same_for_any_run =
            matches!(view, PlaceView::Incidents | PlaceView::Levels | PlaceView::Search | PlaceView::Advice);
        let depth = self.places().rposition(|open| {
            open.view() == view && (is_same_for_any_run || open.grid.current_spec() == grid.current_spec())
        })?;

        // The list of levels must never be open twice.
        if view == PlaceView::Levels {
            return Some(depth);
        }
        // Returning to a place closes the places above it. If that would discard the user's edits of a run, open a
        // second copy of the screen instead.
        if self.has_edits_above(depth) { None } else { Some(depth) }
    }

    /// Opens a screen, or closes it if it is on top.
    pub(super) fn toggle_view(&mut self, view: PlaceView) {
        if self.active_view() == view { self.close_screen() } else { self.open_view(view) }
    }

    /// Makes this screen the only open one, with the current runs.
    pub(super) fn reset_stack_to(&mut self, view: PlaceView) {
        let root = Place::new(view, self.grid().clone(), self.clock_time());
        self.close_screens_above_root();
        self.replace_top(root);
    }
}
