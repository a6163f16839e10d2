//! Shows a run that was edited or reloaded, and keeps Esc from returning to screens about its old version.
//!
//! Suppose that the user opens a run, then "Why", then the editor, and changes the timeout. The two covered screens
//! still describe the old timeout. So they are closed, and Esc leads from the editor to the edited run.

use retryscope_core::sim::TooManyEvents;

use super::{App, Place, PlaceOrigin, PlaceView};
use crate::screens::reply::SaveRequest;

impl App {
    /// Runs the edited scenario, keeping the clock. An edit that exceeds the event limit is undone.
    pub(super) fn show_run_from_editor(&mut self) {
        // The editor displays any error itself.
        _ = self.try_show_run_from_editor();
    }

    pub(super) fn try_show_run_from_editor(&mut self) -> Result<(), TooManyEvents> {
        let Some(spec) = self.editor_state().map(|edit| edit.spec().clone()) else { return Ok(()) };
        let was_at_end = self.clock_time() >= self.end_of_run();
        if let Err(error) = self.replace_current_run(&spec) {
            if let Some(edit) = &mut self.analysis.edit {
                edit.undo();
                edit.refused = Some(format!("{error}."));
            }
            return Err(error);
        }

        if self.is_in_level() {
            // The stack stays as it is, because the player edits the run on the level's own screen.
            self.grade_edit_and_show_ending();
        } else {
            if was_at_end {
                self.set_clock(self.end_of_run());
            }
            self.rebuild_stack_for_changed_run(self.depth_below_analysis_screens(), PlaceOrigin::Edit);
        }
        Ok(())
    }

    fn grade_edit_and_show_ending(&mut self) {
        let has_new_progress = self.analysis.challenges.grade_run(self.place.grid.current_run());
        if has_new_progress {
            self.save_request = Some(SaveRequest::Progress);
        }
        self.set_clock(self.trace().end());
    }

    /// After a reload, every covered screen is about the old scenario. So the stack is rebuilt from its root.
    pub(super) fn make_escape_lead_to_reloaded_run(&mut self) {
        let root_depth = 0;
        self.rebuild_stack_for_changed_run(root_depth, PlaceOrigin::Ordinary);
    }

    /// The depth of the highest place that does not edit or analyse a run, or 0 (the root) if there is none.
    fn depth_below_analysis_screens(&self) -> usize {
        let is_analysis = |view| {
            matches!(
                view,
                PlaceView::Editor | PlaceView::Why | PlaceView::WhatIf | PlaceView::Search | PlaceView::Advice
            )
        };
        self.places().rposition(|place| !is_analysis(place.view())).unwrap_or(0)
    }

    /// The *base* is the place at `base_depth`. Every place between the base and the top is closed, and a run screen
    /// with the new run is inserted there. If the base or the top is itself a run screen, the new run screen replaces
    /// it.
    ///
    /// | Stack before, from the base up | Stack after |
    /// |---|---|
    /// | Summary, Why, Editor | Summary, new Run, Editor |
    /// | old Run, Why, Editor | new Run, Editor |
    /// | Summary, Compare, Run | Summary, new Run |
    fn rebuild_stack_for_changed_run(&mut self, base_depth: usize, origin: PlaceOrigin) {
        // The root covers no screens, so none can be out of date.
        if self.place_below().is_none() {
            return;
        }
        let new_run = Place::new(PlaceView::Run, self.grid().clone(), self.clock_time()).opened_by(origin);
        let top = Place::new(self.active_view(), self.grid().clone(), self.clock_time());

        // Closing places can reset the editor's state, so set that aside meanwhile.
        let edit = self.analysis.edit.take();
        self.close_screens_above(base_depth);
        let is_base_a_run = self.active_view() == PlaceView::Run;
        if is_base_a_run {
            self.replace_top(new_run);
        } else {
            self.push_place(new_run);
        }
        // Reopen the user's screen. A user who was on a run screen is already back on one.
        if top.view() != PlaceView::Run {
            self.push_place(top);
        }
        self.analysis.edit = edit;
    }

    /// Whether going back to this depth would discard an edited run.
    pub(super) fn has_edits_above(&self, depth: usize) -> bool {
        self.places().skip(depth + 1).any(|place| matches!(place.origin, PlaceOrigin::Edit))
    }
}
