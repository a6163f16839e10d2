//! Finds the par of a challenge, and grades a finished game against it.
//!
//! The player's goal is to cause harm, such as a duplicate, or to reproduce an incident. If a challenge lists the
//! tricks that it offers, the grade counts the tricks played. In any other challenge, the grade
//! counts the faults and circumstances of the finished run.

use super::game::Game;
use super::game::search::GameSearchResult;
use super::spec::ChallengeSpec;
use super::{Grade, Score};

impl ChallengeSpec {
    /// The par. `None` if the task is to fix a strategy, or if no search finds a solution.
    ///
    /// A challenge that lists its tricks gets the better result of two searches. Simulating fault plans, which are
    /// fixed before the run, tries more delays. Playing every game tries more moments for a crash or a second worker.
    pub fn fewest_tricks(&self) -> Option<usize> {
        let by_plans = self.best_moves().map(|moves| moves.count());
        if !self.rules.lists_tricks() {
            return by_plans;
        }
        let by_games =
            if let GameSearchResult::Winnable { tricks } = self.play_every_game() { Some(tricks) } else { None };
        [by_plans, by_games].into_iter().flatten().min()
    }

    /// Grades a finished game against `par`:
    ///
    /// - If it reaches the goal, it gets a grade.
    /// - If it does another harm, such as a false success instead of a duplicate, it is graded as unsolved.
    /// - Otherwise the result is `None`.
    pub fn judge_game(&self, game: &Game, par: Option<usize>) -> Option<Grade> {
        let trace = game.trace();
        if !self.rules.lists_tricks() {
            return self.judge_run_against(trace, || par);
        }

        let tricks = game.trick_count();
        match self.describe_success(trace, tricks) {
            Some(feedback) => Some(Grade::solved(Score::with_cost(tricks), feedback, tricks, par)),
            None => self.judge_missed_goal(trace),
        }
    }
}
