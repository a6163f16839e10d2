//! Grades the player's solution to the open challenge, and updates their progress.
//!
//! | The player | Method | The grade comes |
//! |---|---|---|
//! | Makes a move in a game | `record_game_grade` | At once, if the game is over |
//! | Sets a run's faults in the editor, instead of making moves | `grade_run` | At once |
//! | Submits a fix, or claims that no faults can break the strategy | `submit` | After a background search |
//!
//! Each grade ends up in `record_grade`. A win is *optimal* if it is at par, which another background search finds.

use retryscope_core::challenge::Grade;
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::trace::{MessageId, Trace};

use super::Challenges;
use crate::runs::message_faults::WhatIf;
use crate::runs::task::Spawner;

impl Challenges {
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
    pub fn grade_run(&mut self, trace: &Trace) -> bool {
        self.grading.cancel_submission();
        self.failure_outside_level_rules = None;
        self.update_deprecated_fault_picker(trace);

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
    pub fn record_grade(&mut self, grade: Option<Grade>) -> bool {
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

    /// The released field `placing` may hold a fault picker, which no screen shows. This moves that picker to a new
    /// run, in which it keeps its selected message.
    fn update_deprecated_fault_picker(&mut self, trace: &Trace) {
        if let Some(picker) = self.open.as_mut().and_then(|open| open.placing.as_mut()) {
            let selected = picker.selected_message().map_or(MessageId::from_index(0), |message| message.id);
            *picker = WhatIf::for_fault_picker(trace, selected);
        }
    }
}
