//! Grades a player's claim that nothing breaks the strategy of a challenge.
//!
//! To test the claim, up to two searches try to break the strategy:
//!
//! - The search *by plans* simulates every combination of the [moves](crate::challenge#terms) that the challenge
//!   offers. Each circumstance, such as a crash, happens at one fixed time.
//! - If the challenge lists its tricks, a crash is played during the run, at a moment that the player chooses. So a
//!   second search plays every possible game. A game is *won* if it breaks the strategy.
//!
//! The claim is accepted only if each search finishes without breaking the strategy.

use super::{Grade, Score};
use crate::challenge::Challenge;
use crate::challenge::game::search::GameSearchResult;
use crate::challenge::search::MoveSearch;
use crate::model::number::{counted, thousands};
use crate::model::spec::{PinOptions, RunSpec};
use crate::model::strategy::KeySource;

impl Challenge {
    pub(super) fn judge_claim(&self, spec: &RunSpec) -> Grade {
        let by_plans = self.judge_claim_by_plans(spec);
        if !self.rules.lists_tricks() {
            return by_plans;
        }

        match self.play_every_game() {
            GameSearchResult::Winnable { tricks } => {
                Grade::unsolved(format!("Keep trying: {} can do it.", counted(tricks, "trick")))
            }
            // No game was won, but the search by plans has broken the strategy, or failed to finish.
            GameSearchResult::Incomplete | GameSearchResult::Unwinnable { .. } if !by_plans.is_solved() => by_plans,
            GameSearchResult::Incomplete => {
                Grade::unsolved("Unknown: there are too many games to try them all.".to_owned())
            }
            GameSearchResult::Unwinnable { games } => {
                let games = thousands(games);
                let trick_limit = counted(self.rules.move_limit, "trick");
                let plans_feedback = &by_plans.feedback;
                let feedback = format!("None of the {games} games with up to {trick_limit} wins. {plans_feedback}");
                Grade { feedback, ..by_plans }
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
        // Tell the player how far the search went. `search_bounds` describes only faults, so it is used only if the
        // challenge offers no circumstances.
        let bounds = if self.rules.offered_circumstances.is_empty() {
            self.search_bounds().brief(scenario)
        } else {
            format!("at most {}", self.moves_text(self.rules.move_limit as usize))
        };
        let harm_phrase = match self.rules.goal {
            Some(goal) => format!("causes {}", goal.describe()),
            None => "breaks it".to_owned(),
        };
        let runs = thousands(run_count);
        let horizon = scenario.horizon.human();

        let mut feedback = format!("None of {runs} simulated runs {harm_phrase} ({bounds}, delays up to {horizon}).");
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
    if spec.key_source().pin_options().is_some_and(PinOptions::sends_once) {
        return Some("The harness saves the call, and sends it only once.");
    }

    // A `PerIntent` key acts like a pinned key as long as every retry has the same arguments. A strategy with a `drift`
    // changes the arguments of its retries.
    let derives_same_key = *spec.key_source() == KeySource::PerIntent && scenario.strategy.drift.is_none();
    let has_one_key = spec.key_source().pin_options().is_some() || derives_same_key;
    let retries = scenario.strategy.max_attempts.get() > 1;
    if has_one_key && retries && scenario.contract.stores_keys() {
        return Some("The key is pinned: every attempt resends it with the first arguments.");
    }
    None
}
