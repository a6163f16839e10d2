//! Grades a game. A *level* is a challenge with `rules.tricks`; any other is graded by its finished run alone.
//!
//! Two searches look for a solution. The *grader's* simulates lists of faults that are fixed before the run. The one
//! over *stops* plays the game, and tries every move at each instant at which a player has a choice.

use super::game::Game;
use super::game::search::Games;
use super::judge::harm;
use super::spec::ChallengeSpec;
use super::{Grade, Kind, Score, facts};
use crate::model::number::{counted, thousands};

impl ChallengeSpec {
    /// The par: the fewest tricks that earn the best mark. `None` for a fix, and if no search finds a solution.
    ///
    /// A level gets the better result of two searches. The grader's tries more delays, and the one over stops tries
    /// more moments for a crash or a worker.
    pub fn fewest_tricks(&self) -> Option<usize> {
        let of_grader = self.best_moves().map(|moves| moves.count());
        if !self.rules.is_level() {
            return of_grader;
        }
        let of_games = if let Games::Won { tricks } = self.play_every_game() { Some(tricks) } else { None };
        of_grader.into_iter().chain(of_games).min()
    }

    /// Grades a finished game against `par`. `None` if it does no harm, or differs from the target.
    pub fn judge_game(&self, game: &Game, par: Option<usize>) -> Option<Grade> {
        let trace = game.trace();
        if !self.rules.is_level() {
            return self.judge_run_against(trace, || par);
        }

        let tricks = game.tricks();
        let told = match self.challenge.kind {
            Kind::Break => {
                let kinds = trace.kinds();
                let Some(caused) = kinds.iter().copied().filter(|kind| self.forbidden()(*kind)).max() else {
                    return self.missed_goal(&kinds);
                };
                format!("You caused {}.", harm(caused))
            }
            Kind::Read if tricks > 0 && facts(trace) == facts(&self.truth()?) => {
                "You reproduced the incident.".to_owned()
            }
            Kind::Read | Kind::Mend => return None,
        };
        let score = Score { escalations: 0, cost: u32::try_from(tricks).unwrap_or(u32::MAX) };
        let (at_par, told) = match par.filter(|par| *par < tricks) {
            Some(par) => (false, format!("{told} It can be done with {par}.")),
            None => (true, told),
        };
        Some(Grade { score: Some(score), at_par, told, counterexample: None })
    }

    /// Grades the claim that a level is impossible. `of_grader` is the grade that the grader's search gives it.
    pub(super) fn judge_claim_by_games(&self, of_grader: Grade) -> Grade {
        match self.play_every_game() {
            Games::Won { tricks } => Grade::unsolved(format!("Keep trying: {} can do it.", counted(tricks, "trick"))),
            // No game wins, but the grader's search has rejected the claim.
            Games::Incomplete | Games::Lost { .. } if of_grader.score.is_none() => of_grader,
            Games::Incomplete => Grade::unsolved("Unknown: there are too many games to try them all.".to_owned()),
            Games::Lost { games } => {
                let limit = counted(self.rules.moves, "trick");
                let told =
                    format!("None of the {} games with up to {limit} wins. {}", thousands(games), of_grader.told);
                Grade { told, ..of_grader }
            }
        }
    }
}
