//! Grades the [fix](crate::challenge#terms) that a player submits in a `mend` challenge.
//!
//! A fix solves the challenge if it is correct under all moves, passes a test with agent crashes, and asks a person
//! after its last attempt. It must also keep any crash that the challenge sets, and work when nothing goes wrong. If a
//! run is too long to simulate, the challenge stays unsolved.
//!
//! For example, a naive retry fails under a single move, and the player sees a run in which it charges twice.
//!
//! The grader also tries [exhaustion](crate::search#terms). That can take more faults than the challenge allows, so a
//! failure under exhaustion does not reject the fix. It only adds a warning to the feedback.
//!
//! To earn the best mark as well, a fix must:
//!
//! - Stop resending a safe margin before its key expires. If keys are kept for 24 h, it may resend for 23 h.
//! - Survive the [ordinary events](crate::search#terms).
//! - Ask a person as rarely as the reference fix, and make as few calls.
//!
//! The first rule applies only if the challenge offers such a margin, and the second only if the reference fix meets
//! it.

use std::cmp::Reverse;

use rayon::prelude::*;

use super::{Grade, GradedSubmission, Score, harm};
use crate::challenge::Challenge;
use crate::challenge::search::MoveSearch;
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

/// Why a correct fix does not get the best mark.
enum Shortfall {
    NoMargin,
    FailsOrdinaryEvent(Box<Failure>),
    WorseThanReference(Score),
}

/// How well a candidate for the reference fix does. The candidates are the [standard
/// policies](Challenge::standard_policies).
#[derive(Clone, Copy)]
struct RatedFix {
    score: Score,
    survives_ordinary_events: bool,
}

impl Challenge {
    pub(super) fn judge_fix(&self, submitted: &RunSpec) -> GradedSubmission {
        // Keep only the circumstances that apply to every run. The search adds the optional ones as moves.
        let spec = &submitted.edited(|scenario| scenario.circumstances = self.initial_run().circumstances().to_vec());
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

    // ── The best mark ────────────────────────────────────────────────────────────────────────────

    /// Grades a fix that was correct in `run_count` runs.
    ///
    /// `exhaustion_failure` adds a warning without lowering the grade.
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
        // No move breaks a correct fix. If an ordinary event does, return that run with the grade.
        let failure_outside_moves = match shortfall {
            Some(Shortfall::FailsOrdinaryEvent(failure)) => Some(*failure),
            _ => None,
        };
        GradedSubmission { grade, failing_moves: None, failure_outside_moves }
    }

    /// The first requirement of the best mark that a correct fix misses.
    fn find_shortfall(&self, spec: &RunSpec, score: Score) -> Option<Shortfall> {
        if self.has_needlessly_unsafe_lifetime(spec) {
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

    /// Whether the player chose an unsafe [key lifetime](crate::recipe#terms), although the challenge offers a safe
    /// one.
    ///
    /// For example, keys are kept for 24 h, and the player chooses 24 h instead of 23 h. A slow resend could then
    /// arrive after the expiry. This needs its own check, because a challenge may forbid the moves that show it.
    fn has_needlessly_unsafe_lifetime(&self, spec: &RunSpec) -> bool {
        let Some(longest_safe) = lifetime::longest_safe_resend_period(spec) else { return false };
        let offers_safe_lifetime = self.rules.key_lifetimes.iter().any(|offered| *offered <= longest_safe);
        offers_safe_lifetime && lifetime::key_lifetime_lacks_margin(spec)
    }

    /// A run in which an ordinary event causes a duplicate or a false report.
    fn ordinary_failure(&self, spec: &RunSpec) -> Option<Failure> {
        main_failure(&self.ordinary_runs(spec))
    }

    /// The score of a policy, such as "never asks a person, and makes at most 3 calls".
    fn describe_score(&self, score: Score) -> String {
        let word_for_run = if self.rules.offers_circumstances_or_lifetimes() { "case" } else { "run" };
        let Score { escalations, cost: most_calls } = score;
        let asks = match escalations {
            0 => "never asks a person".to_owned(),
            count => format!("asks a person in {}", counted(count, word_for_run)),
        };
        format!("{asks}, and makes at most {}", counted(most_calls, "call"))
    }

    // ── The reference fix ────────────────────────────────────────────────────────────────────────

    /// The score of the reference fix. `None` if no standard policy is correct.
    pub fn best_fix_score(&self) -> Option<Score> {
        self.reference_fix().map(|best| best.score)
    }

    /// The best standard policy that solves the challenge: it survives the offered moves and agent crashes, and asks a
    /// person after its last attempt. Those that survive the ordinary events rank first, and then the score decides.
    fn reference_fix(&self) -> Option<RatedFix> {
        let policies = self.standard_policies().into_par_iter();
        let mut rated: Vec<(RatedFix, RunSpec)> = policies.filter_map(|spec| Some((self.rate(&spec)?, spec))).collect();
        rated.sort_by_key(|(fix, _)| (Reverse(fix.survives_ordinary_events), fix.score));

        // Trying all moves is slow, so start with the best policy, and stop at the first correct one.
        for (fix, spec) in rated {
            if self.survives_crashes(&spec) && self.is_correct_under_all_moves(&spec) {
                return Some(fix);
            }
        }
        None
    }

    /// Applies the same crash test as for a player's fix. A policy does not pass if a run was too long to simulate.
    fn survives_crashes(&self, spec: &RunSpec) -> bool {
        let extra_runs = self.crash_and_exhaustion_runs(spec);
        let has_skipped_long_runs = extra_runs.is_partial();
        if has_skipped_long_runs {
            return false;
        }
        // `main_failure` gives priority to crashes, so no other failure can hide one.
        let fails_after_crash = main_failure(&extra_runs).is_some_and(|failure| is_after_crash(&failure));
        !fails_after_crash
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
        if self.has_needlessly_unsafe_lifetime(spec) || !self.survives_one_move(spec) {
            return None;
        }
        Some(RatedFix { score: self.score(spec), survives_ordinary_events: self.ordinary_failure(spec).is_none() })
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
