//! The open challenge: its view, its hints and its grade.
//!
//! A fix-it challenge (`Kind::Fix`) shows a short list of settings, and the other kinds show a game. In both, Tab
//! switches to the *field editor*, which edits the run's fields directly.
//!
//! If the player leaves a challenge unsolved, their moves stay in `games`, and their edits in `drafts`. The key of both
//! is the challenge's index, which is `choice` for the selected challenge.
//!
//! | The player | Method | The grade comes |
//! |---|---|---|
//! | Makes a move in a game | `record_game_grade` | At once, if the game is over |
//! | Sets a run's faults in the editor, instead of making moves | `grade_run` | At once |
//! | Submits a fix, or claims that no faults can break the strategy | `submit` | After a background search |
//!
//! Each grade ends up in `record_grade`. Whether a win is [optimal](super) depends on the par, which another background
//! search finds.

use retryscope_core::challenge::game::Game;
use retryscope_core::challenge::trick::Trick;
use retryscope_core::challenge::{Challenge, Grade, Kind};
use retryscope_core::model::spec::RunSpec;
use retryscope_core::trace::Trace;

use super::grading::Grading;
use super::{Challenges, OpenChallenge};
use crate::runs::task::Spawner;
use crate::screens::challenges::settings::FixSetting;
use crate::screens::editor::state::Edit;
use crate::screens::game::state::GameState;

/// Before claiming that a built-in challenge is impossible, the player must finish a game with at least this many
/// tricks.
const BUILT_IN_TRICKS_BEFORE_CLAIM: usize = 1;

/// The tricks of a challenge that does not list any.
const DEFAULT_TRICKS: &[Trick] = &[Trick::Lose, Trick::Hold, Trick::Copy];

impl Challenges {
    /// Opens the selected challenge, with any unfinished game.
    pub(crate) fn open_selected(&mut self, spawner: &Spawner) {
        self.open = Some(OpenChallenge::default());
        self.selected_setting_index = 0;
        self.failure_outside_level_rules = None;
        self.dismissed_hint = None;
        self.grading = Grading::start(self.selected_spec(), &self.grade_cache, spawner);
        self.shows_field_editor = false;

        let needs_new_game = self.selected_challenge().kind != Kind::Fix && !self.games.contains_key(&self.choice);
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
        self.open.is_some() && self.selected_challenge().kind == Kind::Fix && !self.shows_field_editor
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

    /// `None` if the selected challenge cannot be played move by move. The player then gets the field editor.
    fn new_game(&self) -> Option<GameState> {
        let game = Game::new(self.selected_spec()).ok()?;
        // On a network without latency, the player cannot stop any message, so the game is over before the first move.
        if game.is_over() {
            return None;
        }

        // A challenge from the user's files may offer no playable trick, so it requires none.
        let tricks_before_claim = if self.is_from_user_files { 0 } else { BUILT_IN_TRICKS_BEFORE_CLAIM };
        Some(GameState::new(game, self.new_tricks(), tricks_before_claim))
    }

    /// The tricks of the selected challenge that no earlier one has.
    ///
    /// For example, if this challenge offers `Lose` and `Hold`, and the earlier ones offer only `Lose`, then `Hold` is
    /// new.
    fn new_tricks(&self) -> Vec<Trick> {
        let rules = self.selected_spec().rules();
        let earlier = &self.all[..self.choice.min(self.all.len())];
        let offered = if rules.lists_tricks() { &rules.tricks[..] } else { DEFAULT_TRICKS };

        let mut new_tricks = offered.to_vec();
        // A `Fix` challenge is solved by changing settings, so it introduces no tricks.
        for earlier_game in earlier.iter().filter(|other| other.kind != Kind::Fix) {
            new_tricks.retain(|trick| !earlier_game.rules().offers_trick(*trick));
        }
        new_tricks
    }

    // ── Hints and grades, which replace the instructions ─────────────────────────────────────────

    /// Shows the next hint. With two hints, the cycle is hint 1, hint 2, the instructions.
    ///
    /// If a move has dismissed a hint, the instructions are already on screen. The cycle then skips them, and
    /// hint 1 follows a dismissed hint 2.
    ///
    /// `open.hints` is the number of the hint on screen, counted from 1. It is 0 while there is none. `open.judged` is
    /// the grade.
    pub(crate) fn next_hint(&mut self) {
        let hint_count = self.selected_challenge().hints.len();
        let Some(open) = &mut self.open else { return };
        open.judged = None;

        // If the last hint was dismissed, the remainder is 0, and hint 1 is next.
        let resume_after = self.dismissed_hint.take().and_then(|dismissed| dismissed.checked_rem(hint_count));
        let previous_hint = resume_after.unwrap_or(open.hints);
        let cycle_length = hint_count + 1;
        open.hints = (previous_hint + 1) % cycle_length;
    }

    /// Removes the hint and the grade, and stops any grading.
    pub(crate) fn clear_feedback(&mut self) {
        self.grading.cancel_submission();
        if let Some(open) = &mut self.open {
            open.judged = None;
            let shows_hint = open.hints > 0;
            if shows_hint {
                self.dismissed_hint = Some(open.hints);
            }
            open.hints = 0;
        }
    }

    /// Grades the game after a move. Returns whether progress needs saving.
    pub(crate) fn record_game_grade(&mut self) -> bool {
        self.clear_feedback();
        self.record_grade(self.current_game_grade())
    }

    /// The grade of the game on screen, if it is over and has done harm, such as a duplicate charge.
    pub(crate) fn current_game_grade(&self) -> Option<Grade> {
        let game = self.game_on_screen()?.game();
        if !game.is_over() {
            return None;
        }
        let grade = self.selected_spec().judge_game(game, self.grading.par)?;
        // No win counts as optimal until the search for the par has ended.
        Some(Grade { at_par: grade.at_par && !self.grading.awaits_par(), ..grade })
    }

    /// Grades the run that an edit has produced, such as a run with a new fault. Returns whether progress needs saving.
    ///
    /// In a fix-it challenge, an edit only clears the previous grade, because a fix has to be submitted.
    pub(crate) fn grade_run(&mut self, trace: &Trace) -> bool {
        self.grading.cancel_submission();
        self.failure_outside_level_rules = None;

        // For a fix-it challenge, both judges return `None`.
        let spec = self.selected_spec();
        let grade = match self.grading.par {
            Some(par) => {
                let find_par = || Some(par);
                spec.judge_run_against(trace, find_par)
            }
            // The background search has given no par. If the run wins, `judge_run` may search for the par itself.
            None => spec.judge_run(trace),
        };
        self.record_grade(grade)
    }

    /// Starts a background search that grades the player's fix, or their claim that no faults can break the strategy.
    /// `App::collect_grades` polls the search, and passes its grade to [`Self::record_grade`].
    pub(in crate::screens::challenges) fn submit(&mut self, run: RunSpec, spawner: &Spawner) {
        self.clear_feedback();
        let spec = self.selected_spec().clone();
        self.grading.submit(&spec, run, &self.grade_cache, spawner);
    }

    /// Records a grade, or clears the previous grade if given `None`. Returns whether progress improved and needs
    /// saving.
    pub(crate) fn record_grade(&mut self, grade: Option<Grade>) -> bool {
        let Some(open) = &mut self.open else { return false };
        open.judged = grade;
        let Some(&Grade { at_par, .. }) = open.winning_grade() else { return false };

        // A later, worse solution does not replace an optimal one.
        let key = &self.progress_keys[self.selected_index()];
        let has_improved = match self.progress.get(key) {
            None => true,
            Some(was_at_par) => at_par && !was_at_par,
        };
        if has_improved {
            self.progress.insert(key.clone(), at_par);
        }
        let saves_to_disk = self.is_kept;
        has_improved && saves_to_disk
    }
}
