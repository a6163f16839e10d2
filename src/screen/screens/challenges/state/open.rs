//! Opens and closes a challenge, and says which of its views is on screen.
//!
//! A fix-it challenge (`Kind::Mend`) shows a short list of settings, and the other kinds show a game. In both, Tab
//! switches to the *field editor*, which edits the run's fields directly.
//!
//! If the player leaves a challenge unsolved, their moves stay in `games`, and their edits in `drafts`. The key of both
//! is the challenge's index, which is `choice` for the selected challenge.

use retryscope_core::challenge::{Challenge, Kind};

use super::grading::Grading;
use super::{Challenges, OpenChallenge};
use crate::runs::task::Spawner;
use crate::screens::challenges::settings::FixSetting;
use crate::screens::editor::state::Edit;
use crate::screens::game::state::GameState;

impl Challenges {
    /// Opens the selected challenge, with any unfinished game.
    pub(crate) fn open_selected(&mut self, spawner: &Spawner) {
        self.open = Some(OpenChallenge::default());
        self.selected_setting_index = 0;
        self.failure_outside_level_rules = None;
        self.dismissed_hint = None;
        self.grading = Grading::start(self.selected_spec(), &self.grade_cache, spawner);
        self.shows_field_editor = false;

        let needs_new_game = self.selected_challenge().kind != Kind::Mend && !self.games.contains_key(&self.choice);
        if needs_new_game && let Some(game) = self.new_game() {
            self.games.insert(self.choice, game);
        }
    }

    pub fn opened(&self) -> Option<(&Challenge, &OpenChallenge)> {
        self.open.as_ref().map(|open| (self.selected_challenge(), open))
    }

    /// Closes the open challenge and, if it was solved, selects the next unsolved one. Returns whether one was open.
    pub fn close(&mut self) -> bool {
        let Some(open) = self.open.take() else { return false };
        self.grading = Grading::default();
        if open.is_solved() {
            self.games.remove(&self.choice);
            self.choice = self.next_unsolved(self.choice).unwrap_or(self.choice);
        }
        true
    }

    /// Keeps the work on the open challenge until it is opened again, unless it is solved.
    pub(crate) fn keep_draft(&mut self, edit: Edit) {
        if self.open.as_ref().is_some_and(|open| !open.is_solved()) {
            self.drafts.insert(self.choice, edit);
        }
    }

    /// The unfinished work on the selected challenge.
    pub(crate) fn take_draft(&mut self) -> Option<Edit> {
        self.drafts.remove(&self.choice)
    }

    pub(crate) fn game_on_screen(&self) -> Option<&GameState> {
        if self.open.is_some() && !self.shows_field_editor { self.games.get(&self.choice) } else { None }
    }

    pub(crate) fn game_mut(&mut self) -> Option<&mut GameState> {
        self.game_on_screen()?;
        self.games.get_mut(&self.choice)
    }

    /// Whether a fix-it challenge is open and shows its short list of settings.
    pub(crate) fn shows_fix_it_view(&self) -> bool {
        self.open.is_some() && self.selected_challenge().kind == Kind::Mend && !self.shows_field_editor
    }

    pub(crate) fn shows_solved_fix(&self) -> bool {
        self.shows_fix_it_view() && self.open.as_ref().is_some_and(OpenChallenge::is_solved)
    }

    pub(crate) fn selected_setting(&self) -> FixSetting {
        FixSetting::offered_by(self.selected_spec())[self.selected_setting_index]
    }

    /// Switches between the challenge's usual view and the field editor.
    pub(crate) const fn toggle_field_editor(&mut self) {
        self.shows_field_editor = !self.shows_field_editor;
    }
}
