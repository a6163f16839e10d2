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
        let always_gives_up = self.never_works.is_some();
        self.is_harmless() && !always_gives_up
    }

    /// Whether the policy passes. An inconclusive sweep is not a pass.
    pub const fn is_right(&self) -> bool {
        self.passes()
    }

    /// Whether every run was simulated, and none is a failure. A policy that always gives up can still be harmless.
    pub(crate) const fn is_harmless(&self) -> bool {
        let has_failure = self.wrong.is_some();
        let is_inconclusive = self.too_long > 0;
        !has_failure && !is_inconclusive
    }

    /// A sentence for the user, if the policy gives up even without faults.
    pub fn baseline_problem(&self) -> Option<&'static str> {
        self.never_works.map(|kind| match kind {
            OutcomeKind::HonestUnknown => "It escalates to a person even without faults.",
            OutcomeKind::FalseFailure => "It reports a false failure even without faults.",
            _ => "It never works: the task fails even without faults.",
        })
    }

    /// The plan that is shown to the user as an example of a forbidden outcome, with that outcome.
    pub(crate) const fn example_failure(&self) -> Option<&(FaultPlan, OutcomeKind)> {
        self.wrong.as_ref()
    }

    pub(crate) fn set_example_failure(&mut self, plan: &FaultPlan, outcome: OutcomeKind) {
        self.wrong = Some((plan.clone(), outcome));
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
