//! Grades a *fix*: the retry policy that a player submits in a `mend` challenge.
//!
//! A challenge's `rules` list the *moves* that can be made against a fix. A move injects a fault, or adds an optional
//! circumstance, such as a restart.
//!
//! A fix solves the challenge if it is correct under all moves, survives an agent crash, and asks a person after its
//! last attempt. For the *best mark*, it must also:
//!
//! - Stop resending a safe margin before its key expires. If keys are kept for 24 h, it may resend for 23 h.
//! - Survive the *ordinary events*: everyday faults such as a reset connection, a 503 or a 429.
//! - Ask a person as rarely as the *reference fix*, and make as few calls. To find the reference fix, the grader tries
//!   standard policies, with each usual key, lookup and number of attempts, and takes the best.

use std::cmp::Reverse;

use rayon::prelude::*;

use super::{Grade, GradedSubmission, Score, harm};
use crate::challenge::search::MoveSearch;
use crate::challenge::spec::ChallengeSpec;
use crate::model::Strategy;
use crate::model::number::{counted, thousands};
use crate::model::spec::RunSpec;
use crate::model::strategy::OnExhausted;
use crate::recipe::lifetime;
use crate::search::bounds::{Bounds, Forbid};
use crate::search::coverage;
use crate::search::safety::{ExtraRuns, Failure, Trigger};
use crate::trace::OutcomeKind;

const NO_MARGIN: &str = "But its key lifetime leaves no margin: a slow resend would arrive after the key has expired.";

/// How well one of the standard policies fixes a challenge.
#[derive(Clone, Copy)]
struct RatedFix {
    score: Score,
    survives_ordinary_events: bool,
}

/// Why a correct fix does not get the best mark.
enum Shortfall {
    NoMargin,
    FailsOrdinaryEvent(Box<Failure>),
    WorseThanReference(Score),
}

impl ChallengeSpec {
    pub(super) fn judge_fix(&self, submitted: &RunSpec) -> GradedSubmission {
        // Keep only the circumstances that apply to every run. The search adds the optional ones as moves.
        let spec = &submitted.edited(|parts| parts.circumstances = self.initial_run().circumstances().to_vec());
        if !self.keeps_crash_of_challenge(spec) {
            return Grade::unsolved("The crash is part of the challenge. Restore its timing.".to_owned()).into();
        }

        let MoveSearch { run_count, skipped_runs, problem_without_moves, shortest_failure } =
            self.search_all_moves(spec);
        if let Some((moves, outcome)) = shortest_failure {
            let feedback =
                format!("This run ends in {} ({}).", harm(outcome), moves.describe(&spec.base_scenario().task));
            let grade = Grade { counterexample: Some(moves.plan.clone()), ..Grade::unsolved(feedback) };
            return GradedSubmission { grade, failing_moves: Some(moves), failure_outside_moves: None };
        }
        // A skipped run might have failed.
        if skipped_runs > 0 {
            return Grade::inconclusive(skipped_runs).into();
        }
        // A policy can be safe but useless. For example, it may ask a person even though nothing went wrong.
        if let Some(problem) = problem_without_moves {
            return Grade::unsolved(problem.to_owned()).into();
        }

        // The extra runs go beyond the moves. They try an agent crash, and *exhaustion*, in which every attempt fails.
        // Only one failure is returned. Those that the client can prevent come first, and among equals, the crashes.
        let extra_runs = self.crash_and_exhaustion_runs(spec);
        let (crash_failure, exhaustion_failure) = match find_failure(&extra_runs) {
            Some(failure) if is_crash(&failure) => (Some(failure), None),
            other => (None, other),
        };
        if let Some(failure) = crash_failure {
            let outcome = harm(failure.counterexample.kind);
            let grade = Grade::unsolved(format!("If {}, it ends in {outcome}.", failure.describe()));
            return GradedSubmission { grade, failing_moves: None, failure_outside_moves: Some(failure) };
        }

        // The fix must ask a person after the last timeout, because "failed" or "completed" would be a guess.
        if !ends_by_asking_person(&spec.settings().strategy) {
            return Grade::unsolved(why_ask_a_person(spec).to_owned()).into();
        }

        let has_skipped_long_runs = extra_runs.is_partial() || self.ordinary_runs(spec).is_partial();
        if has_skipped_long_runs {
            return Grade::unsolved("Unknown: some runs had too many events. Allow fewer attempts.".to_owned()).into();
        }

        // A failure under exhaustion is only mentioned in the feedback. The fix still counts as correct, because
        // making every attempt fail can take more faults than the challenge allows.
        self.grade_correct_fix(spec, run_count, exhaustion_failure)
    }

    /// If the challenge has a crash, the player must not pass by removing it, or by moving it to a harmless moment.
    fn keeps_crash_of_challenge(&self, fix: &RunSpec) -> bool {
        let Some(given) = &self.spec.settings().strategy.crash else { return true };
        let Some(submitted) = &fix.settings().strategy.crash else { return false };
        submitted.at == given.at && submitted.resume_after == given.resume_after
    }

    /// Decides whether a fix that solves the challenge also earns the best mark, and writes its feedback.
    fn grade_correct_fix(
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
    fn lacks_margin_by_choice(&self, spec: &RunSpec) -> bool {
        let Some(longest_safe) = lifetime::longest_safe_resend_period(spec) else { return false };
        let offers_safe_lifetime = self.rules.key_lifetimes.iter().any(|offered| *offered <= longest_safe);
        offers_safe_lifetime && lifetime::key_lifetime_lacks_margin(spec)
    }

    fn crash_and_exhaustion_runs(&self, spec: &RunSpec) -> ExtraRuns {
        ExtraRuns::for_challenge(spec, &self.search_bounds())
    }

    /// A wrong run among the ordinary events that the rules do not exclude.
    fn ordinary_failure(&self, spec: &RunSpec) -> Option<Failure> {
        find_failure(&self.ordinary_runs(spec))
    }

    fn ordinary_runs(&self, spec: &RunSpec) -> ExtraRuns {
        let mut bounds = Bounds::default();
        bounds.kinds.retain(|kind| !self.rules.forbidden_faults.iter().any(|exclusion| exclusion.covers(*kind)));
        if !self.rules.allows_faults() {
            bounds.faults = 0;
        }
        spec.run_ordinary_events(&bounds)
    }

    /// The score of the reference fix. `None` if no standard policy is correct.
    pub fn best_fix_score(&self) -> Option<Score> {
        self.reference_fix().map(|best| best.score)
    }

    /// The best standard policy that is correct. Policies that survive the ordinary events rank first, and then those
    /// with a lower score.
    fn reference_fix(&self) -> Option<RatedFix> {
        let policies = self.standard_policies().into_par_iter();
        let mut rated: Vec<(RatedFix, RunSpec)> = policies.filter_map(|spec| Some((self.rate(&spec)?, spec))).collect();
        rated.sort_by_key(|(fix, _)| (Reverse(fix.survives_ordinary_events), fix.score));

        // The full search is slow, so it starts with the best policy and stops at the first correct one.
        for (fix, spec) in rated {
            let extra_runs = self.crash_and_exhaustion_runs(&spec);
            let has_skipped_long_runs = extra_runs.is_partial();
            if has_skipped_long_runs {
                continue;
            }
            let fails_after_crash = find_failure(&extra_runs).as_ref().is_some_and(is_crash);
            if !fails_after_crash && self.is_correct(&spec) {
                return Some(fix);
            }
        }
        None
    }

    /// Rates a standard policy. `None` if a quick check shows that it cannot be the reference fix.
    fn rate(&self, spec: &RunSpec) -> Option<RatedFix> {
        let strategy = &spec.base_scenario().strategy;
        // A lookup by arguments can find another task's charge, so a challenge may bar it from the reference fix.
        let looks_up_by_arguments = strategy.verify.looks_alike();
        let has_excluded_lookup = self.rules.reference_fix_avoids_lookup_by_arguments && looks_up_by_arguments;
        if has_excluded_lookup || !ends_by_asking_person(strategy) {
            return None;
        }
        if self.lacks_margin_by_choice(spec) || !self.survives_one_move(spec) {
            return None;
        }
        Some(RatedFix { score: self.score(spec), survives_ordinary_events: self.ordinary_failure(spec).is_none() })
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

    /// What the grading of a fix has not tested, such as "more faults, other crashes, reworded retries".
    pub fn describe_untested(&self, fix: &RunSpec) -> String {
        let mut hazards: Vec<String> =
            self.rules.forbidden_faults.iter().map(|excluded| excluded.name_in_untested_list().to_owned()).collect();
        let bounds = self.search_bounds();

        // Every optional circumstance counts as tested, because the moves have tried it.
        let fix_with_all_circumstances = self.in_circumstances(fix, &self.rules.offered_circumstances);
        let extra_runs = ExtraRuns::for_challenge(fix, &bounds);
        hazards.push(coverage::untested_in_brief(&fix_with_all_circumstances, &bounds, &extra_runs));
        hazards.join(", ")
    }
}

/// Finds a run that ends in a duplicate or a false report.
fn find_failure(runs: &ExtraRuns) -> Option<Failure> {
    use OutcomeKind::{FalseFailure, FalseSuccess, LoudDuplicate, QuietDuplicate};
    runs.failure(&[QuietDuplicate, LoudDuplicate, FalseSuccess, FalseFailure].map(Forbid::Kind))
}

fn ends_by_asking_person(strategy: &Strategy) -> bool {
    strategy.on_exhausted == OnExhausted::Escalate
}

/// The feedback on a fix that guesses the outcome after its last attempt.
fn why_ask_a_person(fix: &RunSpec) -> &'static str {
    // A pinned key's record shows that an attempt may have taken effect, so the harness turns "failed" into unknown.
    let is_overruled =
        fix.key_source().pin_options().is_some() && fix.settings().strategy.on_exhausted == OnExhausted::Failed;
    if is_overruled {
        "If every attempt times out, \"failed\" may be false, so the harness overrules it. Choose to ask a person."
    } else {
        "If every attempt times out, the outcome is unknown. Report that, and let a person decide."
    }
}

const fn is_crash(failure: &Failure) -> bool {
    matches!(failure.trigger, Trigger::Crash(_))
}
