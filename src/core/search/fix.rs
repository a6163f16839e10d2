//! Finds the smallest change that fixes a retry policy.
//!
//! A *sweep* runs one policy under every plan within the bounds, such as at most 3 faults in 4 calls. The policy
//! *passes* if it works without faults, and no plan has a forbidden outcome. The caller says which outcomes are
//! forbidden, such as a duplicate, with the function `is_forbidden`.
//!
//! [`smallest_fix`] sweeps many *candidates*: variants of the policy with another key, lookup, number of attempts or
//! final report. For example, a candidate that only adds a key beats one that also adds a lookup, if both pass.
//! If none passes, [`least_wrong`] picks the candidate that does the least harm.
//!
//! A `stop` flag cancels a search, whose result must then be discarded. Runs beyond the bounds, such as an agent crash,
//! are in [`safety`](super::safety).

mod candidates;

use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};

use rayon::prelude::*;

pub(crate) use self::candidates::candidates;
use super::bounds::Bounds;
use super::walk::{Target, every_plan_while};
use crate::model::number::thousands;
use crate::model::spec::RunSpec;
use crate::model::strategy::KeyPolicy;
use crate::model::{FaultPlan, Scenario, Strategy};
use crate::trace::{Event, OutcomeKind, Verdict};

/// A policy's results over all plans. The field names are released, and cannot change.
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

    /// If the policy *gives up* (reports "failed" or unknown) even without faults, the outcome of that run.
    pub never_works: Option<OutcomeKind>,
    /// Whether some task has no effect in the ledger, even without faults.
    pub does_nothing: bool,

    /// The number of plans with a forbidden outcome.
    pub wrongs: u64,
    /// One of those plans to show to the user, with its outcome.
    pub wrong: Option<(FaultPlan, OutcomeKind)>,
}

/// How a policy does without any fault, from best to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Baseline {
    Works,
    /// The operation takes effect, but the agent asks a person.
    Escalates,
    DoesHarmOrNothing,
}

impl SweepResult {
    /// A sort key that puts the best baseline first, and then the fewest plans with a forbidden outcome.
    fn harm(&self) -> (Baseline, u64) {
        (self.baseline(), self.wrongs)
    }

    fn baseline(&self) -> Baseline {
        let does_harm_without_faults = self.example_failure().is_some_and(|(plan, _)| plan.is_empty());
        if does_harm_without_faults {
            return Baseline::DoesHarmOrNothing;
        }
        let Self { never_works: gave_up_with, does_nothing: lacks_effect, .. } = *self;
        match gave_up_with {
            // The policy does not give up, and forbidden outcomes were handled above.
            None => Baseline::Works,
            Some(OutcomeKind::HonestUnknown) if !lacks_effect => Baseline::Escalates,
            Some(_) => Baseline::DoesHarmOrNothing,
        }
    }

    /// A sentence for the user, if the policy gives up even without faults.
    pub fn baseline_problem(&self) -> Option<&'static str> {
        self.never_works.map(|kind| match kind {
            OutcomeKind::HonestUnknown => "It escalates to a person even without faults.",
            OutcomeKind::FalseFailure => "It reports a false failure even without faults.",
            _ => "It never works: the task fails even without faults.",
        })
    }

    /// Whether the policy passes. An inconclusive sweep is not a pass.
    pub(crate) const fn passes(&self) -> bool {
        self.example_failure().is_none() && self.too_long == 0 && self.never_works.is_none()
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
    pub(super) fn count_plan(&mut self, calls: u32, has_outcome: impl Fn(OutcomeKind) -> bool) {
        self.plans += 1;
        self.calls = self.calls.max(calls);
        self.escalations += u64::from(has_outcome(OutcomeKind::HonestUnknown));
        self.false_failures += u64::from(has_outcome(OutcomeKind::FalseFailure));
    }
}

/// Whether the outcome is a duplicate or a false success. This is one choice for `is_forbidden`.
pub const fn is_unsafe(kind: OutcomeKind) -> bool {
    matches!(kind, OutcomeKind::QuietDuplicate | OutcomeKind::LoudDuplicate | OutcomeKind::FalseSuccess)
}

/// Whether the outcome is a duplicate, a false success or a false failure. This is a stricter choice for
/// `is_forbidden`.
pub const fn is_wrong(kind: OutcomeKind) -> bool {
    !kind.is_honest()
}

/// A phrase such as "escalates in 12", which means that 12 plans end by asking a person.
pub fn describe_escalations(escalations: u64) -> String {
    match escalations {
        0 => "never escalates".to_owned(),
        n => format!("escalates in {}", thousands(n)),
    }
}

/// A candidate policy and its results.
#[derive(Clone, Debug, PartialEq)]
pub struct Fix {
    /// The changed policy.
    pub strategy: Strategy,
    /// Its results over all plans.
    pub swept: SweepResult,
}

/// A `stop` flag for callers that never cancel.
pub static NEVER: AtomicBool = AtomicBool::new(false);

/// How far a sweep goes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum SweepUntil {
    LastPlan,
    /// Stops at the first plan with a forbidden outcome.
    FirstFailure,
}

/// Runs the scenario's policy under every plan within `bounds`.
pub fn sweep(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> SweepResult {
    run_plans(&RunSpec::from_scenario(scenario.clone()), bounds, is_forbidden, SweepUntil::LastPlan, stop)
}

/// Like [`sweep`], for a [`RunSpec`].
pub(crate) fn run_plans(
    spec: &RunSpec,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    until: SweepUntil,
    stop: &AtomicBool,
) -> SweepResult {
    let equal_rank = |_: &FaultPlan, _| 0;
    run_ranked_plans(spec, bounds, is_forbidden, until, || stop.load(Ordering::Relaxed), equal_rank)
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

/// Like [`run_plans`], but the caller has a say in which failure is shown.
///
/// The failure with the lowest `rank` is shown. For example, a caller can give a duplicate a lower rank than a false
/// report of "failed". Among equal ranks, the fewest faults win, and then the shortest description.
///
/// `should_stop` is called once for each plan.
pub(super) fn run_ranked_plans<R: Ord>(
    spec: &RunSpec,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    until: SweepUntil,
    should_stop: impl Fn() -> bool,
    rank: impl Fn(&FaultPlan, OutcomeKind) -> R,
) -> SweepResult {
    let participants = spec.participants();
    let mut swept = SweepResult::default();
    let mut faultless = FaultlessRuns::default();

    // The closure gets each plan with its simulated run. `totals` holds the run's effect counts and reports.
    let skipped_plans = every_plan_while(&participants, bounds, |plan, totals, events| {
        if should_stop() {
            return ControlFlow::Break(());
        }

        let agent_outcomes = || totals.kinds(&participants);
        let has_outcome = |outcome| agent_outcomes().any(|kind| kind == outcome);
        swept.count_plan(count_calls(events), has_outcome);

        if plan.is_empty() {
            let gave_up_with = agent_outcomes().find(|kind| gives_up(*kind));
            let lacks_effect = participants.agents().any(|agent| totals.verdict_of(agent.task) == Verdict::Missing);
            faultless.add_run(gave_up_with, lacks_effect);
        }

        let forbidden = agent_outcomes().filter(|kind| is_forbidden(*kind)).min_by_key(|kind| rank(plan, *kind));
        let Some(outcome) = forbidden else { return ControlFlow::Continue(()) };
        swept.count_failing_plan();

        let sort_key = |plan: &FaultPlan, kind| (rank(plan, kind), plan.len(), plan.describe().len());
        if swept.example_failure().is_none_or(|(shown, kind)| sort_key(plan, outcome) < sort_key(shown, *kind)) {
            swept.set_example_failure(plan, outcome);
        }
        if until == SweepUntil::FirstFailure { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });

    swept.never_works = if faultless.any_completed { None } else { faultless.gave_up_with };
    swept.does_nothing = faultless.any_lacks_effect;

    // A circumstance such as `second-worker` is skipped if the run would have too many agents. Like a skipped plan,
    // that makes the result inconclusive.
    let skipped_circumstances = spec.unsimulated_circumstances().len() as u64;
    swept.too_long = skipped_plans + skipped_circumstances;
    swept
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

/// The passing candidate that is smallest by [`Fix::size`], if any.
///
/// A lookup that compares arguments (`looks_alike`) is the last resort. In real use, it could mistake another
/// operation's effect for its own, and no plan tests that.
pub fn smallest_fix(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> Option<Fix> {
    let passing_fixes = passing_candidates(scenario, bounds, is_forbidden, stop);
    passing_fixes.into_iter().min_by_key(|fix| (fix.strategy.verify.looks_alike(), fix.size(&scenario.strategy)))
}

impl Fix {
    /// A sort key that puts the best fix first. It prefers, in this order: fewer settings changed from `original`, a
    /// longer-lived key, a smaller share of plans that need a person, and fewer calls.
    pub fn size(&self, original: &Strategy) -> impl Ord + use<> {
        let Self { strategy, swept } = self;
        let plans_needing_person = swept.escalations + swept.false_failures;
        // Compare shares instead of counts, because a policy with fewer attempts has fewer plans in total.
        let share_per_million = plans_needing_person * 1_000_000 / swept.plans.max(1);
        (changed_settings(strategy, original), key_rank(strategy), share_per_million, swept.calls)
    }
}

pub(crate) fn passing_candidates(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> Vec<Fix> {
    let one_fault = Bounds { faults: bounds.faults.min(1), ..bounds.clone() };
    let passing_fixes = candidates(scenario).into_par_iter().filter_map(|strategy| {
        let candidate = RunSpec::from_scenario(Scenario { strategy: strategy.clone(), ..scenario.clone() });
        // One fault breaks most policies, so try that before the full search.
        if !run_plans(&candidate, &one_fault, is_forbidden, SweepUntil::FirstFailure, stop).passes() {
            return None;
        }
        let swept = run_plans(&candidate, bounds, is_forbidden, SweepUntil::FirstFailure, stop);
        swept.passes().then_some(Fix { strategy, swept })
    });
    passing_fixes.collect()
}

/// The least harmful candidate, as a fallback if no candidate passes.
pub fn least_wrong(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> Option<Fix> {
    let try_policy = |strategy: Strategy, bounds: &Bounds| {
        let candidate = Scenario { strategy: strategy.clone(), ..scenario.clone() };
        Fix { strategy, swept: sweep(&candidate, bounds, is_forbidden, stop) }
    };

    // Round 1: sweep all candidates with at most one fault, and keep those that tie for the least harm.
    let one_fault = Bounds { faults: bounds.faults.min(1), ..bounds.clone() };
    let mut best: Vec<Fix> =
        candidates(scenario).into_par_iter().map(|policy| try_policy(policy, &one_fault)).collect();
    let least_harm = best.iter().map(|fix| fix.swept.harm()).min()?;
    best.retain(|fix| fix.swept.harm() == least_harm);

    // Round 2: sweep those with the full bounds. The least harm wins, and the later criteria break ties.
    let fully_searched = best.into_par_iter().map(|fix| try_policy(fix.strategy, bounds));
    fully_searched.min_by_key(|Fix { strategy, swept }| {
        let changed_settings = changed_settings(strategy, &scenario.strategy);
        (swept.harm(), swept.escalations, swept.calls, changed_settings, key_rank(strategy))
    })
}

/// A sort key that puts longer-lived keys first. They do better in cases that a sweep does not try, such as a crash.
const fn key_rank(strategy: &Strategy) -> u8 {
    match strategy.key {
        KeyPolicy::PerIntent => 0,
        KeyPolicy::PerRun | KeyPolicy::AfterFirst => 1,
        KeyPolicy::None | KeyPolicy::PerAttempt => 2,
    }
}

/// The number of settings that differ. All settings beyond the six named here count as one.
fn changed_settings(one: &Strategy, other: &Strategy) -> usize {
    let Strategy { key, verify, max_attempts, on_exhausted, on_unverified, transport, .. } = one.clone();
    // Copy these six into `other`. If the two strategies still differ, they do so in a further setting.
    let differs_elsewhere =
        *one != Strategy { key, verify, max_attempts, on_exhausted, on_unverified, transport, ..other.clone() };
    let differences = [
        key != other.key,
        verify != other.verify,
        max_attempts != other.max_attempts,
        on_exhausted != other.on_exhausted,
        on_unverified != other.on_unverified,
        one.transport != other.transport,
        differs_elsewhere,
    ];
    differences.into_iter().filter(|differs| *differs).count()
}

// The released names of two functions above.

impl SweepResult {
    /// Whether the policy passes. An inconclusive sweep is not a pass.
    pub const fn is_right(&self) -> bool {
        self.passes()
    }
}

/// Every candidate that passes.
pub fn all_right(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> Vec<Fix> {
    passing_candidates(scenario, bounds, is_forbidden, stop)
}
