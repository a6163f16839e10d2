//! The result of a *sweep*, which runs one retry policy under every plan of faults within some bounds.
//!
//! The policy *passes* unless one of these applies:
//!
//! - A plan is a *failure*: its run has an outcome that the caller forbids, such as a duplicate.
//! - The policy *gives up* (reports "failed" or unknown) in every run without faults.
//! - The sweep is *inconclusive*, because it had to skip a run.

use crate::model::FaultPlan;
use crate::trace::OutcomeKind;

/// A policy's results over all plans.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SweepResult {
    /// The number of plans run.
    pub plans: u64,
    /// Plans that escalate to a person.
    pub escalations: u64,
    /// Plans that report a failure although the effect happened.
    pub false_failures: u64,
    /// The most calls in any plan, including transport retries.
    pub calls: u32,
    /// How many runs had too many events or agents to simulate. If there are any, the result is inconclusive.
    pub too_long: u64,

    /// If the policy *gives up* (reports "failed" or unknown) in every run without faults, the last such outcome.
    pub never_works: Option<OutcomeKind>,
    /// Whether any run without faults leaves a task with no effect in the ledger.
    pub does_nothing: bool,

    /// The number of plans with a forbidden outcome.
    pub wrongs: u64,
    /// One of those plans to show to the user, with its outcome.
    pub wrong: Option<(FaultPlan, OutcomeKind)>,
}

impl SweepResult {
    pub(crate) const fn passes(&self) -> bool {
        self.rules_out_failure() && self.outcome_if_always_giving_up().is_none()
    }

    /// Whether the policy passes. An inconclusive sweep is not a pass.
    pub const fn is_right(&self) -> bool {
        self.passes()
    }

    pub(crate) const fn rules_out_failure(&self) -> bool {
        self.example_failure().is_none() && !self.is_inconclusive()
    }

    /// A sentence for the user, if the policy gives up even without faults.
    pub fn baseline_problem(&self) -> Option<&'static str> {
        self.outcome_if_always_giving_up().map(|kind| match kind {
            OutcomeKind::HonestUnknown => "It escalates to a person even without faults.",
            OutcomeKind::FalseFailure => "It reports a false failure even without faults.",
            _ => "It never works: the task fails even without faults.",
        })
    }

    /// A sort key for policies that do not pass. The best baseline comes first, and then the fewest failures.
    pub(super) fn severity(&self) -> (Baseline, u64) {
        (self.baseline(), self.failure_count())
    }

    fn baseline(&self) -> Baseline {
        let example_needs_no_fault = self.example_failure().is_some_and(|(plan, _)| plan.is_empty());
        if example_needs_no_fault {
            return Baseline::Broken;
        }
        match self.outcome_if_always_giving_up() {
            None => Baseline::DoesNotGiveUp,
            Some(OutcomeKind::HonestUnknown) if self.takes_effect_without_faults() => Baseline::TakesEffectButEscalates,
            Some(_) => Baseline::Broken,
        }
    }
}

/// How a policy does without any fault, from best to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Baseline {
    /// The effect may still be missing, for example if the caller allows a false report of "completed".
    DoesNotGiveUp,
    TakesEffectButEscalates,
    Broken,
}

// Access to the released fields.
impl SweepResult {
    const fn is_inconclusive(&self) -> bool {
        self.too_long > 0
    }

    const fn outcome_if_always_giving_up(&self) -> Option<OutcomeKind> {
        self.never_works
    }

    const fn takes_effect_without_faults(&self) -> bool {
        !self.does_nothing
    }

    pub(super) const fn set_baseline(&mut self, runs: &FaultlessRuns) {
        self.never_works = if runs.any_completed { None } else { runs.gave_up_with };
        self.does_nothing = runs.any_lacks_effect;
    }

    const fn failure_count(&self) -> u64 {
        self.wrongs
    }

    /// The plan that is shown to the user as an example of a forbidden outcome, with that outcome.
    pub(crate) const fn example_failure(&self) -> Option<&(FaultPlan, OutcomeKind)> {
        self.wrong.as_ref()
    }

    pub(crate) fn set_example_failure(&mut self, plan: &FaultPlan, outcome: OutcomeKind) {
        self.wrong = Some((plan.clone(), outcome));
    }

    pub(super) const fn set_skipped_runs(&mut self, count: u64) {
        self.too_long = count;
    }

    /// Notes that a run was too long to simulate.
    pub(crate) const fn mark_inconclusive(&mut self) {
        self.too_long += 1;
    }

    pub(crate) const fn count_failing_plan(&mut self) {
        self.wrongs += 1;
    }

    /// Counts one plan, with its calls and any escalation or false failure. A run can have several agents, and
    /// `has_outcome` says whether any of them has a given outcome.
    pub(in crate::search) fn count_plan(&mut self, calls: u32, has_outcome: impl Fn(OutcomeKind) -> bool) {
        self.plans += 1;
        self.calls = self.calls.max(calls);
        self.escalations += u64::from(has_outcome(OutcomeKind::HonestUnknown));
        self.false_failures += u64::from(has_outcome(OutcomeKind::FalseFailure));
    }
}

/// What a sweep has seen in its runs without faults. There can be several such runs, because a backoff with jitter is
/// tried at several lengths.
#[derive(Default)]
pub(super) struct FaultlessRuns {
    any_completed: bool,
    any_lacks_effect: bool,
    /// The outcome of the latest run in which an agent gave up.
    gave_up_with: Option<OutcomeKind>,
}

impl FaultlessRuns {
    pub(super) const fn add_run(&mut self, gave_up_with: Option<OutcomeKind>, lacks_effect: bool) {
        match gave_up_with {
            Some(outcome) => self.gave_up_with = Some(outcome),
            None => self.any_completed = true,
        }
        self.any_lacks_effect |= lacks_effect;
    }
}
