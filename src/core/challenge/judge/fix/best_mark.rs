//! Decides whether a player's correct retry policy, the *fix*, also earns the best mark. For that, it must:
//!
//! - Stop resending a safe margin before its key expires. If keys are kept for 24 h, it may resend for 23 h.
//! - Survive the *ordinary events*: everyday faults such as a reset connection, a 503 or a 429.
//! - Ask a person as rarely as the *reference fix*, the best policy that the grader can find, and make as few calls.

use super::find_failure;
use crate::challenge::judge::{Grade, GradedSubmission, Score, harm};
use crate::challenge::spec::ChallengeSpec;
use crate::model::number::{counted, thousands};
use crate::model::spec::RunSpec;
use crate::recipe::lifetime;
use crate::search::safety::Failure;

const NO_MARGIN: &str = "But its key lifetime leaves no margin: a slow resend would arrive after the key has expired.";

/// Why a correct fix does not get the best mark.
enum Shortfall {
    NoMargin,
    FailsOrdinaryEvent(Box<Failure>),
    WorseThanReference(Score),
}

impl ChallengeSpec {
    /// Grades a fix that was correct in `run_count` runs. `exhaustion_failure` is a wrong run in which every attempt
    /// fails. The feedback mentions that run, but the grade does not depend on it.
    pub(super) fn grade_correct_fix(
        &self,
        spec: &RunSpec,
        run_count: u64,
        exhaustion_failure: Option<Failure>,
    ) -> GradedSubmission {
        let score = self.score(spec);
        let shortfall = self.find_shortfall(spec, score);

        let mut feedback =
            vec![format!("Correct in all {} runs. It {}.", thousands(run_count), self.describe_score(score))];
        if let Some(shortfall) = &shortfall {
            feedback.push(self.describe_shortfall(shortfall));
        }
        if let Some(failure) = exhaustion_failure {
            feedback.push(format!("But if every attempt fails, it ends in {}.", harm(failure.counterexample.kind)));
        }
        let feedback = feedback.join(" ");

        let grade =
            if shortfall.is_none() { Grade::best(score, feedback) } else { Grade::short_of_best(score, feedback) };
        let failure_outside_moves = match shortfall {
            Some(Shortfall::FailsOrdinaryEvent(failure)) => Some(*failure),
            _ => None,
        };
        GradedSubmission { grade, failing_moves: None, failure_outside_moves }
    }

    /// The first requirement of the best mark that a correct fix misses.
    fn find_shortfall(&self, spec: &RunSpec, score: Score) -> Option<Shortfall> {
        if self.lacks_margin_by_choice(spec) {
            return Some(Shortfall::NoMargin);
        }

        // In the other two requirements, the player only has to do as well as the reference fix.
        let reference = self.reference_fix()?;
        if reference.survives_ordinary_events
            && let Some(failure) = self.ordinary_failure(spec)
        {
            return Some(Shortfall::FailsOrdinaryEvent(Box::new(failure)));
        }
        // A lower score is better. Scores compare by how often a person is asked, and then by the number of calls.
        if reference.score < score {
            return Some(Shortfall::WorseThanReference(reference.score));
        }
        None
    }

    fn describe_shortfall(&self, shortfall: &Shortfall) -> String {
        match shortfall {
            Shortfall::NoMargin => NO_MARGIN.to_owned(),
            Shortfall::FailsOrdinaryEvent(failure) => {
                let outcome = harm(failure.counterexample.kind);
                format!("But an ordinary event ends in {outcome} ({}).", failure.describe())
            }
            Shortfall::WorseThanReference(better) => format!("The best solution {}.", self.describe_score(*better)),
        }
    }

    /// Whether the player chose an unsafe *key lifetime*, although the challenge offers a safe one. The lifetime is how
    /// long the harness may resend a pinned key.
    ///
    /// For example, keys are kept for 24 h, and the player chooses 24 h instead of 23 h. A slow resend could then
    /// arrive after the expiry. This needs its own check, because a challenge may forbid the moves that show it.
    pub(super) fn lacks_margin_by_choice(&self, spec: &RunSpec) -> bool {
        let Some(longest_safe) = lifetime::longest_safe_resend_period(spec) else { return false };
        let offers_safe_lifetime = self.rules.key_lifetimes.iter().any(|offered| *offered <= longest_safe);
        offers_safe_lifetime && lifetime::key_lifetime_lacks_margin(spec)
    }

    /// A wrong run among the ordinary events that the rules do not exclude.
    pub(super) fn ordinary_failure(&self, spec: &RunSpec) -> Option<Failure> {
        find_failure(&self.ordinary_runs(spec))
    }

    /// The score of a policy, such as "never asks a person, and makes at most 3 calls".
    fn describe_score(&self, score: Score) -> String {
        // Both words mean one simulated run. Challenges with circumstances or key lifetimes call it a "case".
        let unit = if self.rules.offers_circumstances_or_lifetimes() { "case" } else { "run" };
        let Score { escalations, cost: most_calls } = score;
        let asks = match escalations {
            0 => "never asks a person".to_owned(),
            count => format!("asks a person in {}", counted(count, unit)),
        };
        format!("{asks}, and makes at most {}", counted(most_calls, "call"))
    }
}
