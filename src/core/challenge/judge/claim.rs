//! Grades a player's claim that nothing breaks the strategy of a challenge.
//!
//! The claim is right if no search finds a way. The first search simulates each *plan* of faults, with each set of
//! offered circumstances at their default times. Each fault or circumstance is one *move*. If the challenge lists its
//! tricks, the player can also pick the moment of a crash, so a second search plays every possible game.

use super::{Grade, Score};
use crate::challenge::game::search::GameSearchResult;
use crate::challenge::search::MoveSearch;
use crate::challenge::spec::ChallengeSpec;
use crate::model::number::{counted, thousands};
use crate::model::spec::{KeySource, Pin, RunSpec};

impl ChallengeSpec {
    pub(super) fn judge_claim(&self, spec: &RunSpec) -> Grade {
        let by_plans = self.judge_claim_by_plans(spec);
        if !self.rules.lists_tricks() {
            return by_plans;
        }

        let is_rejected_by_plans = by_plans.score.is_none();
        // One game that is won refutes the claim. The claim holds only if every game is lost.
        match self.play_every_game() {
            GameSearchResult::Won { tricks } => {
                Grade::unsolved(format!("Keep trying: {} can do it.", counted(tricks, "trick")))
            }
            GameSearchResult::Incomplete | GameSearchResult::Lost { .. } if is_rejected_by_plans => by_plans,
            GameSearchResult::Incomplete => {
                Grade::unsolved("Unknown: there are too many games to try them all.".to_owned())
            }
            GameSearchResult::Lost { games } => {
                let games = thousands(games);
                let limit = counted(self.rules.move_limit, "trick");
                let feedback = format!("None of the {games} games with up to {limit} wins. {}", by_plans.told);
                Grade { told: feedback, ..by_plans }
            }
        }
    }

    fn judge_claim_by_plans(&self, spec: &RunSpec) -> Grade {
        let MoveSearch { run_count, skipped_runs, shortest_failure, .. } = self.search_all_moves(spec);
        if let Some((moves, _outcome)) = shortest_failure {
            return Grade::unsolved(format!("Keep trying: {} can break it.", self.moves_text(moves.count())));
        }
        if skipped_runs > 0 {
            return Grade::inconclusive(skipped_runs);
        }

        let scenario = spec.settings();
        // The search bounds count only faults, so they would understate a search that also adds circumstances.
        let bounds = if self.rules.circumstances.is_empty() {
            self.search_bounds().brief(scenario)
        } else {
            format!("at most {}", self.moves_text(self.rules.move_limit as usize))
        };
        let does_harm = match self.rules.goal {
            Some(goal) => format!("causes {}", goal.describe()),
            None => "breaks it".to_owned(),
        };
        let runs = thousands(run_count);
        let horizon = scenario.horizon.human();

        let mut feedback = format!("None of {runs} simulated runs {does_harm} ({bounds}, delays up to {horizon}).");
        if let Some(reason) = why_unbreakable(spec) {
            feedback.push(' ');
            feedback.push_str(reason);
        }
        Grade::best(Score::with_cost(0), feedback)
    }
}

/// Explains why a strategy has survived the search, if the reason is a pinned key.
fn why_unbreakable(spec: &RunSpec) -> Option<&'static str> {
    let scenario = spec.settings();
    if spec.key().pin().is_some_and(Pin::sends_once) {
        return Some("The harness saves the call, and sends it only once.");
    }

    // A key that is derived from the task is as good as pinned, unless a `drift` changes the arguments of a retry.
    let derives_same_key = *spec.key() == KeySource::PerIntent && scenario.strategy.drift.is_none();
    let has_one_key = spec.key().pin().is_some() || derives_same_key;
    let retries = scenario.strategy.max_attempts.get() > 1;
    if has_one_key && retries && scenario.contract.stores_keys() {
        return Some("The key is pinned: every attempt resends it with the first arguments.");
    }
    None
}
