//! Opens and closes the levels of the game, which the code also calls challenges.
//!
//! A player can leave a level with half a fix, and finds that edit again on coming back.

use crate::app::{App, PlaceView};
use crate::screens::challenges::state::Challenges;
use crate::screens::editor::state::Edit;

impl App {
    /// Makes the list of challenges the first screen.
    pub fn show_challenges(&mut self, challenges: Challenges) {
        self.reset_stack_to(PlaceView::Levels);
        *self.analysis.challenges = challenges;
    }

    /// Opens the selected challenge at its start. Then restores any unfinished edit (the *draft*) or game.
    pub(in crate::app) fn open_challenge(&mut self) {
        let challenges = &mut *self.analysis.challenges;
        let start = challenges.selected_spec().initial_run();
        let editable_part = challenges.selected_spec().challenge().open_part();
        let draft = challenges.take_draft();

        self.open_run(self.view_of_challenge(), &start);
        self.set_clock(self.trace().end());
        self.analysis.edit = Some(Edit::from_spec(&start, editable_part));
        // This also resumes any unfinished game.
        self.analysis.challenges.open_selected(&self.spawner);

        if draft.is_some() {
            self.analysis.edit = draft;
            self.show_run_from_editor();
        }
        // A restored game already has moves, so bring its grade up to date.
        if self.challenges().game_on_screen().is_some() {
            self.analysis.challenges.record_game_grade();
        }
    }

    /// Keeps any unfinished work on the challenge whose screen has been closed.
    pub(in crate::app) fn close_challenge(&mut self) {
        if let Some(edit) = self.analysis.edit.take() {
            self.analysis.challenges.keep_draft(edit);
        }
        self.analysis.challenges.close();
    }
}
