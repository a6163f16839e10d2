//! Opens, grades and closes the levels of the game, which the code also calls challenges.

use std::cell::LazyCell;

use super::App;
use super::place::{PlaceOrigin, ScreenState};
use crate::screens::challenges::actions::{self as challenges, GradeAndRun};
use crate::screens::challenges::state::Challenges;
use crate::screens::reply::SaveRequest;

impl App {
    /// Makes the list of challenges the first screen.
    pub fn show_challenges(&mut self, challenges: Challenges) {
        self.reset_stack_to(ScreenState::Levels);
        *self.challenges = challenges;
    }

    /// Sets how the challenges and the saved progress are loaded, on first use.
    pub fn load_challenges_with(&mut self, load: fn() -> Challenges) {
        self.challenges = LazyCell::new(load);
    }

    /// Opens the selected challenge at its start. Then restores any unfinished edit (the *draft*) or game.
    ///
    /// A player can leave a level with half a fix, and finds that edit again on coming back.
    pub(super) fn open_challenge(&mut self) {
        let start = self.challenges.selected_spec().initial_run();
        let draft = self.challenges.take_draft();

        self.open_run(self.new_level_state(), PlaceOrigin::Ordinary, &start);
        self.set_clock(self.trace().end());
        // This also resumes any unfinished game.
        self.challenges.open_selected(&self.spawner);

        if let (Some(draft), Some(editor)) = (draft, self.editor_state_mut()) {
            *editor = draft;
            self.show_run_from_editor();
        }
        // A restored game already has moves, so bring its grade up to date.
        if self.challenges().game_on_screen().is_some() {
            self.challenges.record_game_grade();
        }
    }
}

// Grades.
impl App {
    /// Whether the level on screen waits for a search, which either grades a submission or finds the level's par.
    pub(super) fn awaits_grade_or_par(&self) -> bool {
        self.is_in_level() && self.challenges().grading.awaits_result()
    }

    /// Whether a search is grading the player's submission.
    pub(super) fn is_grading_submission(&self) -> bool {
        self.challenges().grading.runs_graded_so_far().is_some()
    }

    /// Records the results of the level's searches that have ended.
    pub(super) fn collect_grades(&mut self) {
        while self.awaits_grade_or_par()
            && let Some(finished) = self.challenges.grading.poll()
        {
            if let ScreenState::Game(editor) | ScreenState::Fix(editor) = &mut self.places.top_mut().state
                && let Some(graded) = challenges::apply_finished_search(&mut self.challenges, editor, finished)
            {
                self.apply_grade(graded);
            }
        }
    }

    /// Records a grade. If the player has submitted a fix that still fails, this also shows the failing run.
    fn apply_grade(&mut self, graded: GradeAndRun) {
        let GradeAndRun { grade, is_failing_run_in_editor, failing_run_outside_editor } = graded;

        // The fix fails under a fault that the level offers, such as a lost response. `apply_finished_search` has
        // already added that fault to the scenario in the editor.
        if is_failing_run_in_editor {
            self.show_run_from_editor();
        }

        // The fix fails under a fault that the level does not offer, such as a 503. This fault stays out of the editor,
        // where it would become a part of the player's next submission.
        if let Some(failing_run) = failing_run_outside_editor
            && self.replace_current_run(failing_run.spec()).is_ok()
        {
            self.pause_at(self.trace().end());
            self.challenges.failure_outside_level_rules = Some(failing_run);
        }

        // Showing a failing run clears the level's grade, so record the new grade last.
        let has_new_progress = self.challenges.record_grade(Some(grade));
        if has_new_progress {
            self.save_request = Some(SaveRequest::Progress);
        }
    }

    pub(super) fn grade_edit_and_show_ending(&mut self) {
        let has_new_progress = self.challenges.grade_run(self.places.top().grid().current_run());
        if has_new_progress {
            self.save_request = Some(SaveRequest::Progress);
        }
        self.set_clock(self.trace().end());
    }
}
