//! Mending: what a policy comes to under every plan within bounds, and the smallest change that is right under all of them.

use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};

use rayon::prelude::*;

use super::Bounds;
use super::explore::every_plan_while;
use super::walk::Place;
use crate::model::number::thousands;
use crate::model::strategy::{Attempts, KeyPolicy, Memo, OnExhausted, Reaction, Transport, Verify};
use crate::model::{FaultPlan, Participants, Scenario, Strategy};
use crate::trace::{Kind, Verdict};

/// What a policy comes to under every plan.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Swept {
    pub plans: u64,
    /// How many of them leave a person to look.
    pub escalations: u64,
    pub false_failures: u64,
    /// The most calls of any plan, what a transport sends again among them.
    pub calls: u32,
    /// How many plans could not be run to their end: where there are any, nothing is certain.
    pub too_long: u64,
    /// What it comes to even where nothing goes wrong, if that is a failure or leaves a person to look, however long the pauses
    /// are that are left to chance: such a policy is safe only because nobody can rely on it.
    pub never_works: Option<Kind>,
    /// Whether some task is not done even then.
    pub does_nothing: bool,
    /// How many plans it does not stand.
    pub wrongs: u64,
    /// The one of them with the fewest faults that is told in the fewest words, and what comes of it.
    pub wrong: Option<(FaultPlan, Kind)>,
}

impl Swept {
    /// The same as a sentence; none where it works.
    pub fn idle(&self) -> Option<&'static str> {
        self.never_works.map(|kind| match kind {
            Kind::HonestUnknown => "Even where nothing goes wrong, a person has to look.",
            Kind::FalseFailure => "Even where nothing goes wrong, it reports a failure that was none.",
            _ => "It never works: even where nothing goes wrong, the task fails.",
        })
    }

    pub const fn is_right(&self) -> bool {
        self.wrong.is_none() && self.too_long == 0 && self.never_works.is_none()
    }
}

/// Whether an outcome is what must not happen: what no report makes good.
pub const fn is_unsafe(kind: Kind) -> bool {
    matches!(kind, Kind::QuietDuplicate | Kind::LoudDuplicate | Kind::FalseSuccess)
}

/// The same, and a failure that was none.
pub const fn is_wrong(kind: Kind) -> bool {
    is_unsafe(kind) || matches!(kind, Kind::FalseFailure)
}

/// In how many plans a person has to look, in words.
pub fn looks(escalations: u64) -> String {
    match escalations {
        0 => "nobody has to look".to_owned(),
        n => format!("a person looks in {}", thousands(n)),
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Mend {
    pub strategy: Strategy,
    pub swept: Swept,
}

/// For whoever waits until it is done: nobody raises it.
pub static NEVER: AtomicBool = AtomicBool::new(false);

/// What it comes to under every plan. Where `stop` is raised before the end, here and below, what comes back is worth nothing.
pub fn sweep(scenario: &Scenario, bounds: &Bounds, is_wrong: fn(Kind) -> bool, stop: &AtomicBool) -> Swept {
    swept(scenario, bounds, is_wrong, false, stop)
}

/// `first`: nobody wants to know more of it once it does not stand a plan.
fn swept(scenario: &Scenario, bounds: &Bounds, is_wrong: fn(Kind) -> bool, first: bool, stop: &AtomicBool) -> Swept {
    let participants = Participants::new(scenario);
    let mut swept = Swept::default();
    let mut works = false;
    let too_long = every_plan_while(scenario, bounds, |plan, tally, events| {
        if stop.load(Ordering::Relaxed) {
            return ControlFlow::Break(());
        }
        swept.plans += 1;
        let calls = events.iter().filter_map(Place::sent).filter(|place| !place.of_lookup);
        swept.calls = swept.calls.max(u32::try_from(calls.count()).unwrap_or(u32::MAX));
        let kinds = || tally.kinds(&participants);
        swept.escalations += u64::from(kinds().any(|kind| kind == Kind::HonestUnknown));
        swept.false_failures += u64::from(kinds().any(|kind| kind == Kind::FalseFailure));
        if plan.is_empty() {
            let idle = |kind: &Kind| matches!(kind, Kind::HonestFailure | Kind::HonestUnknown | Kind::FalseFailure);
            swept.never_works = kinds().find(idle);
            swept.does_nothing |= participants.agents().any(|spec| tally.verdict_of(spec.task) == Verdict::Missing);
            works |= swept.never_works.is_none();
        }
        let Some(outcome) = kinds().find(|kind| is_wrong(*kind)) else { return ControlFlow::Continue(()) };
        swept.wrongs += 1;
        let size = |plan: &FaultPlan| (plan.len(), plan.describe().len());
        if swept.wrong.as_ref().is_none_or(|(smallest, _)| size(plan) < size(smallest)) {
            swept.wrong = Some((plan.clone(), outcome));
        }
        if first { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    Swept { too_long, never_works: swept.never_works.filter(|_| !works), ..swept }
}

/// The smallest change of the scenario's policy that is right under every plan, then the one that leaves the smallest share
/// of them to a person, then with the fewest calls; none where none is right. What looks alike may be another task's
/// charge, which no plan puts into the ledger: such a look is taken only where nothing else is right.
pub fn mend(scenario: &Scenario, bounds: &Bounds, is_wrong: fn(Kind) -> bool, stop: &AtomicBool) -> Option<Mend> {
    let right = all_right(scenario, bounds, is_wrong, stop).into_iter();
    right.min_by_key(|mend| (mend.strategy.verify.looks_alike(), mend.size(&scenario.strategy)))
}

impl Mend {
    /// How much it changes of a policy, and what it then leaves to a person and to the wire: the least comes first.
    pub fn size(&self, own: &Strategy) -> impl Ord + use<> {
        let Self { strategy, swept } = self;
        // Fewer attempts have fewer plans. Who is told of a failure that was none looks, too.
        let looks = (swept.escalations + swept.false_failures) * 1_000_000 / swept.plans.max(1);
        (differences(strategy, own), forgetful(strategy), looks, swept.calls)
    }
}

/// The policies made of the usual parts, and of the scenario's own, that are right under every plan.
pub fn all_right(scenario: &Scenario, bounds: &Bounds, is_wrong: fn(Kind) -> bool, stop: &AtomicBool) -> Vec<Mend> {
    let few = Bounds { faults: bounds.faults.min(1), ..bounds.clone() };
    let tried = |strategy: Strategy| {
        let scenario = Scenario { strategy: strategy.clone(), ..scenario.clone() };
        // Most policies fall to one fault: the many plans are left for those that do not.
        let swept = [&few, bounds].into_iter().try_fold(Swept::default(), |_, bounds| {
            let swept = swept(&scenario, bounds, is_wrong, true, stop);
            swept.is_right().then_some(swept)
        });
        swept.map(|swept| Mend { strategy, swept })
    };
    policies(scenario).into_par_iter().filter_map(tried).collect()
}

/// The policy made of the usual parts that goes wrong under the fewest plans of one fault, then under the fewest of all, and then
/// costs least: one fault is likelier than two.
pub fn least_wrong(
    scenario: &Scenario,
    bounds: &Bounds,
    is_wrong: fn(Kind) -> bool,
    stop: &AtomicBool,
) -> Option<Mend> {
    let with = |strategy: &Strategy| Scenario { strategy: strategy.clone(), ..scenario.clone() };
    let few = Bounds { faults: bounds.faults.min(1), ..bounds.clone() };
    let under_few = |strategy: Strategy| (harm(&sweep(&with(&strategy), &few, is_wrong, stop)), strategy);
    let mut policies: Vec<(u64, Strategy)> = policies(scenario).into_par_iter().map(under_few).collect();
    let least = policies.iter().map(|(harm, _)| *harm).min()?;
    policies.retain(|(harm, _)| *harm == least);
    let tried = policies.into_par_iter().map(|(_, strategy)| {
        let swept = sweep(&with(&strategy), bounds, is_wrong, stop);
        Mend { strategy, swept }
    });
    tried.min_by_key(|Mend { strategy, swept }| {
        let differences = differences(strategy, &scenario.strategy);
        (harm(swept), swept.escalations, swept.calls, differences, forgetful(strategy))
    })
}

/// How much harm a policy does: whether it does so always, then under how many plans.
fn harm(swept: &Swept) -> u64 {
    u64::from(always(swept)) << 56 | swept.wrongs
}

/// To ask a person always is bad, to do harm or nothing always is worse.
fn always(swept: &Swept) -> u8 {
    let is_wrong_always = swept.wrong.as_ref().is_some_and(|(plan, _)| plan.is_empty());
    match swept.never_works {
        None if !is_wrong_always => 0,
        Some(Kind::HonestUnknown) if !is_wrong_always && !swept.does_nothing => 1,
        _ => 2,
    }
}

/// Of keys that do as well within the bounds, one that outlives more comes first: beyond them it does better.
const fn forgetful(strategy: &Strategy) -> u8 {
    match strategy.key {
        KeyPolicy::PerIntent => 0,
        KeyPolicy::PerRun | KeyPolicy::AfterFirst => 1,
        KeyPolicy::None | KeyPolicy::PerAttempt => 2,
    }
}

fn differences(one: &Strategy, other: &Strategy) -> usize {
    let Strategy { key, verify, max_attempts, on_exhausted, on_unverified, transport, .. } = one.clone();
    let parts = [
        key != other.key,
        verify != other.verify,
        max_attempts != other.max_attempts,
        on_exhausted != other.on_exhausted,
        on_unverified != other.on_unverified,
        transport != other.transport,
        *one != Strategy { key, verify, max_attempts, on_exhausted, on_unverified, transport, ..other.clone() },
    ];
    parts.into_iter().filter(|differs| *differs).count()
}

/// A policy without what no key makes good: trouble that is reported as success, equal arguments that are taken for the same
/// task, and arguments that change.
fn honest(own: &Strategy) -> Strategy {
    let mut honest = own.clone();
    let Strategy { on_refused, on_timeout, on_server_error, on_reset, on_conflict, on_unavailable, .. } = &mut honest;
    for reaction in [on_refused, on_timeout, on_server_error, on_reset, on_conflict, on_unavailable] {
        if *reaction == Reaction::Completed {
            *reaction = Reaction::Retry;
        }
    }
    if honest.on_unverified == Reaction::Completed {
        honest.on_unverified = Reaction::Escalate;
    }
    if honest.memo == Memo::ByArguments {
        honest.memo = Memo::ByTask;
    }
    Strategy { drift: None, ..honest }
}

/// The policies that are tried: the scenario's own, also without what no key makes good, and with every key, every verify, one
/// to three attempts, and both honest ends; where a transport beneath sends again, also with the same key, and not at all.
fn policies(scenario: &Scenario) -> Vec<Strategy> {
    let own = &scenario.strategy;
    let mut all = vec![own.clone()];
    if let Some(transport) = &own.transport {
        let repeats = Transport { repeats_key: true, ..transport.clone() };
        let others = [Some(repeats), None].map(|transport| Strategy { transport, ..own.clone() });
        all.extend(others.into_iter().filter(|other| other != own));
    }
    vary(&mut all, &[()], |policy, ()| *policy = honest(policy));
    vary(&mut all, &[KeyPolicy::None, KeyPolicy::PerAttempt, KeyPolicy::PerIntent], |policy, key| policy.key = key);
    vary(&mut all, &[Verify::None, Verify::LookAlike, Verify::ByKey], |policy, verify| {
        if verify != Verify::None && verify != policy.verify {
            policy.on_unverified = Reaction::Escalate;
        }
        policy.verify = verify;
    });
    vary(&mut all, &[1, 2, 3].map(Attempts::new), |policy, attempts| policy.max_attempts = attempts);
    vary(&mut all, &[OnExhausted::Failed, OnExhausted::Escalate], |policy, end| policy.on_exhausted = end);
    // Without a key there is none to look for, nor where the service finds nothing by one.
    let by_key = scenario.contract.reads.by_key;
    all.retain(|policy| policy.verify != Verify::ByKey || (policy.key != KeyPolicy::None && by_key) || policy == own);
    all
}

/// Adds to the policies those that differ from one of them in a part.
fn vary<T: Copy>(all: &mut Vec<Strategy>, values: &[T], set: fn(&mut Strategy, T)) {
    for (policy, value) in all.clone().iter().flat_map(|policy| values.iter().map(move |value| (policy, *value))) {
        let mut other = policy.clone();
        set(&mut other, value);
        if !all.contains(&other) {
            all.push(other);
        }
    }
}
