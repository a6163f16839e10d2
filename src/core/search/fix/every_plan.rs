//! Runs a [sweep](crate::search#terms) of one retry policy. The [parent module](super) says when a policy passes.
//!
//! A sweep counts the *failures*, which are the plans with an outcome that `is_forbidden`, and keeps one as an example.
//! If duplicates are forbidden, "response 1 is lost" is a failure of a naive retry.

use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};

use crate::model::FaultPlan;
use crate::model::spec::RunSpec;
use crate::search::bounds::Bounds;
use crate::search::walk::{Target, every_plan_while};
use crate::trace::{Event, OutcomeKind, Verdict};

/// How far a sweep goes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum SweepUntil {
    /// Every plan is run.
    LastPlan,
    /// Stops at the first plan with a forbidden outcome.
    FirstFailure,
}

/// Runs a candidate under the plans within `bounds`.
pub fn run_plans(
    spec: &RunSpec,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    until: SweepUntil,
    stop: &AtomicBool,
) -> SweepResult {
    let equal_rank = |_: &FaultPlan, _| 0;
    run_ranked_plans(spec, bounds, is_forbidden, until, || stop.load(Ordering::Relaxed), equal_rank)
}

/// Like [`run_plans`], but the caller has a say in which failure is shown.
///
/// The failure with the lowest `rank` is shown. For example, a caller can give a duplicate a lower rank than a false
/// report of "failed". Among equal ranks, the fewest faults win, and then the shortest description.
///
/// `should_stop` is called once for each plan.
pub(in crate::search) fn run_ranked_plans<R: Ord>(
    spec: &RunSpec,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    until: SweepUntil,
    should_stop: impl Fn() -> bool,
    rank: impl Fn(&FaultPlan, OutcomeKind) -> R,
) -> SweepResult {
    let participants = spec.participants();
    let mut results = SweepResult::default();
    let mut faultless = FaultlessRuns::default();

    let skipped_plans = every_plan_while(&participants, bounds, |plan, totals, events| {
        if should_stop() {
            return ControlFlow::Break(());
        }

        let agent_outcomes = || totals.kinds(&participants);
        let has_outcome = |outcome| agent_outcomes().any(|kind| kind == outcome);
        results.count_plan(count_calls(events), has_outcome);

        if plan.is_empty() {
            let gave_up_with = agent_outcomes().find(|kind| gives_up(*kind));
            let lacks_effect = participants.agents().any(|agent| totals.verdict_of(agent.task) == Verdict::Missing);
            faultless.add_run(gave_up_with, lacks_effect);
        }

        let forbidden = agent_outcomes().filter(|kind| is_forbidden(*kind)).min_by_key(|kind| rank(plan, *kind));
        let Some(outcome) = forbidden else { return ControlFlow::Continue(()) };
        results.count_failing_plan();

        let sort_key = |plan: &FaultPlan, kind| (rank(plan, kind), plan.len(), plan.describe().len());
        if results.example_failure().is_none_or(|(shown, kind)| sort_key(plan, outcome) < sort_key(shown, *kind)) {
            results.set_example_failure(plan, outcome);
        }
        if until == SweepUntil::FirstFailure { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });

    // A circumstance such as `second-worker` is skipped if the run would have too many agents. Like a skipped plan,
    // that makes the result inconclusive.
    let skipped_circumstances = spec.unsimulated_circumstances().len() as u64;
    let outcome_if_always_giving_up = if faultless.any_completed { None } else { faultless.gave_up_with };
    SweepResult {
        too_long: skipped_plans + skipped_circumstances,
        never_works: outcome_if_always_giving_up,
        does_nothing: faultless.any_lacks_effect,
        ..results
    }
}

/// The number of requests that the client sends in a run, not counting lookups.
fn count_calls(events: &[Event]) -> u32 {
    let calls_and_lookups = events.iter().filter_map(Target::sent_in);
    let calls = calls_and_lookups.filter(|message| !message.is_lookup());
    u32::try_from(calls.count()).unwrap_or(u32::MAX)
}

/// Whether the agent reports "failed" or unknown, without having caused a duplicate.
const fn gives_up(kind: OutcomeKind) -> bool {
    matches!(kind, OutcomeKind::HonestFailure | OutcomeKind::HonestUnknown | OutcomeKind::FalseFailure)
}

/// What a sweep has seen in its runs without faults. There can be several such runs, because a backoff with jitter is
/// tried at several lengths.
#[derive(Default)]
struct FaultlessRuns {
    any_completed: bool,
    any_lacks_effect: bool,
    /// The outcome of the latest run in which an agent gave up.
    gave_up_with: Option<OutcomeKind>,
}

impl FaultlessRuns {
    const fn add_run(&mut self, gave_up_with: Option<OutcomeKind>, lacks_effect: bool) {
        match gave_up_with {
            Some(outcome) => self.gave_up_with = Some(outcome),
            None => self.any_completed = true,
        }
        self.any_lacks_effect |= lacks_effect;
    }
}

/// A policy's results over all plans.
///
/// The policy *passes* unless one of these applies:
///
/// - A plan is a *failure*: its run has an outcome that the caller forbids, such as a duplicate.
/// - The policy *gives up* (reports "failed" or unknown) in every run without faults.
/// - The sweep is *inconclusive*, because it had to skip a run.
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

    /// If the policy gives up in every run without faults, the last such outcome.
    pub never_works: Option<OutcomeKind>,
    /// Whether any run without faults leaves a task with no effect in the ledger.
    pub does_nothing: bool,

    /// The number of plans with a forbidden outcome.
    pub wrongs: u64,
    /// One of those plans to show to the user, with its outcome.
    pub wrong: Option<(FaultPlan, OutcomeKind)>,
}

impl SweepResult {
    /// Whether the task can complete, and every run was simulated and had an allowed outcome.
    pub const fn passes(&self) -> bool {
        let always_gives_up = self.never_works.is_some();
        self.is_harmless() && !always_gives_up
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
