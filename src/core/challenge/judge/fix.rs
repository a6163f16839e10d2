//! Grades a *fix*: the retry policy that a player submits in a `mend` challenge.
//!
//! A challenge's `rules` list the *moves* that can be made against a fix. A move injects a fault, or adds an optional
//! circumstance, such as a restart. A fix solves the challenge if it is correct under all moves, passes a test with
//! agent crashes, and asks a person after its last attempt. It must also keep any crash that the challenge sets, and
//! work when nothing goes wrong. If a run is too long to simulate, the challenge stays unsolved.
//!
//! For example, a naive retry fails under a single move, and the player sees a run in which it charges twice.
//!
//! The grader also tries *exhaustion*, in which every attempt fails. That can take more faults than the challenge
//! allows, so a failure under exhaustion does not reject the fix. It only adds a warning to the feedback.
//!
//! If a fix solves the challenge, [`best_mark`] decides whether it also earns the best mark.

mod best_mark;

use super::{Grade, GradedSubmission, harm};
use crate::challenge::search::MoveSearch;
use crate::challenge::spec::ChallengeSpec;
use crate::model::Strategy;
use crate::model::spec::RunSpec;
use crate::model::strategy::OnExhausted;
use crate::search::bounds::{Bounds, Forbid};
use crate::search::coverage;
use crate::search::safety::{ExtraRuns, Failure, Trigger};
use crate::trace::OutcomeKind;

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

        let extra_runs = self.crash_and_exhaustion_runs(spec);
        let mut extra_failure = main_failure(&extra_runs);
        // A failure after a crash rejects the fix. A failure under exhaustion does not.
        if let Some(failure) = extra_failure.take_if(|failure| is_after_crash(failure)) {
            let outcome = harm(failure.counterexample.kind);
            let grade = Grade::unsolved(format!("If {}, it ends in {outcome}.", failure.describe()));
            return GradedSubmission { grade, failing_moves: None, failure_outside_moves: Some(failure) };
        }
        let exhaustion_failure = extra_failure;

        // Whatever the runs have shown, "failed" or "completed" after the last timeout would be a guess.
        if !ends_by_asking_person(&spec.settings().strategy) {
            return Grade::unsolved(why_ask_a_person(spec).to_owned()).into();
        }

        // The best mark also depends on runs with everyday faults, such as a 503, so those must be complete too.
        let has_skipped_long_runs = extra_runs.is_partial() || self.ordinary_runs(spec).is_partial();
        if has_skipped_long_runs {
            return Grade::unsolved("Unknown: some runs had too many events. Allow fewer attempts.".to_owned()).into();
        }

        self.grade_correct_fix(spec, run_count, exhaustion_failure)
    }

    /// If the challenge has a crash, the player must not pass by removing it, or by moving it to a harmless moment.
    fn keeps_crash_of_challenge(&self, fix: &RunSpec) -> bool {
        let Some(given) = &self.spec.settings().strategy.crash else { return true };
        let Some(submitted) = &fix.settings().strategy.crash else { return false };
        submitted.at == given.at && submitted.resume_after == given.resume_after
    }

    /// The runs that go beyond the moves: agent crashes and exhaustion.
    fn crash_and_exhaustion_runs(&self, spec: &RunSpec) -> ExtraRuns {
        ExtraRuns::for_challenge(spec, &self.search_bounds())
    }

    /// The runs with everyday faults, such as a reset connection, a 503 or a 429, unless the rules exclude them.
    fn ordinary_runs(&self, spec: &RunSpec) -> ExtraRuns {
        let mut bounds = Bounds::default();
        bounds.kinds.retain(|kind| !self.rules.forbidden_faults.iter().any(|exclusion| exclusion.covers(*kind)));
        if !self.rules.allows_faults() {
            bounds.faults = 0;
        }
        spec.run_ordinary_events(&bounds)
    }

    /// What the grading of a fix has not tested, such as "more faults, other crashes, reworded retries".
    pub fn describe_untested(&self, fix: &RunSpec) -> String {
        let mut untested: Vec<String> =
            self.rules.forbidden_faults.iter().map(|excluded| excluded.name_in_untested_list().to_owned()).collect();
        let bounds = self.search_bounds();

        // Every optional circumstance counts as tested, because the moves have tried it.
        let fix_with_all_circumstances = self.in_circumstances(fix, &self.rules.offered_circumstances);
        let extra_runs = ExtraRuns::for_challenge(fix, &bounds);
        untested.push(coverage::untested_in_brief(&fix_with_all_circumstances, &bounds, &extra_runs));
        untested.join(", ")
    }
}

/// Picks one run that ends in a duplicate or a false report. A failure after a crash has priority over a failure under
/// exhaustion.
fn main_failure(runs: &ExtraRuns) -> Option<Failure> {
    use OutcomeKind::{FalseFailure, FalseSuccess, LoudDuplicate, QuietDuplicate};
    runs.failure(&[QuietDuplicate, LoudDuplicate, FalseSuccess, FalseFailure].map(Forbid::Kind))
}

const fn is_after_crash(failure: &Failure) -> bool {
    matches!(failure.trigger, Trigger::Crash(_))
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
