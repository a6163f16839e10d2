//! Extends the bounded search with fault plans that exhaust a policy's attempts.
//!
//! Two faults never reach the report that follows a third failed attempt, and an exhaustive search with one fault per
//! attempt grows exponentially. These plans cover the gap for any number of attempts: the first call gets one fault, and
//! all later calls get another.

use std::sync::atomic::{AtomicBool, Ordering};

use crate::model::fault::{Call, MessageDelivery};
use crate::model::{Fault, FaultPlan, Scenario, SimDuration, Time};
use crate::search::Bounds;
use crate::search::bounds::FaultKind::{self, ErrorAfter, LookupLost, RequestLate, RequestLost, ResponseLost};
use crate::search::fix::{self, Fix, SweepResult};
use crate::sim::{TooManyEvents, simulate};
use crate::trace::{OutcomeKind, Payload, Trace};

/// The faults after which a client cannot tell whether its call took effect.
const AMBIGUOUS: [FaultKind; 3] = [ResponseLost, RequestLost, ErrorAfter];

/// The outcomes of all plans within `bounds` and of the exhausting plans.
pub(super) fn sweep(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> SweepResult {
    let mut outcomes = fix::sweep(scenario, bounds, is_forbidden, stop);
    add_outcomes(&mut outcomes, scenario, bounds, is_forbidden, stop);
    outcomes
}

/// The variants of the scenario's policy that have no forbidden outcome in either set of plans.
pub(super) fn safe_policies(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> Vec<Fix> {
    let mut policies = fix::all_right(scenario, bounds, is_forbidden, stop);
    policies.retain_mut(|policy| {
        let scenario = Scenario { strategy: policy.strategy.clone(), ..scenario.clone() };
        add_outcomes(&mut policy.swept, &scenario, bounds, is_forbidden, stop);
        policy.swept.is_right()
    });
    policies
}

fn add_outcomes(
    outcomes: &mut SweepResult,
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) {
    if stop.load(Ordering::Relaxed) {
        return;
    }
    let Ok(runs) = exhausting_runs(scenario) else {
        outcomes.too_long += 1;
        return;
    };
    for run in runs {
        let plan = &run.scenario().fault.plan;
        // The bounded search has counted these.
        if plan.len() <= bounds.faults as usize && plan.lookups.is_empty() {
            continue;
        }
        let kinds = run.kinds();
        outcomes.plans += 1;
        outcomes.calls = outcomes.calls.max(MessageCount::of(&run).calls);
        outcomes.escalations += u64::from(kinds.contains(&OutcomeKind::HonestUnknown));
        outcomes.false_failures += u64::from(kinds.contains(&OutcomeKind::FalseFailure));
        if let Some(kind) = kinds.into_iter().find(|kind| is_forbidden(*kind)) {
            outcomes.wrongs += 1;
            if outcomes.wrong.as_ref().is_none_or(|(smallest, _)| plan.len() < smallest.len()) {
                outcomes.wrong = Some((plan.clone(), kind));
            }
        }
    }
}

fn exhausting_runs(scenario: &Scenario) -> Result<Vec<Trace>, TooManyEvents> {
    let mut runs: Vec<Trace> = Vec::new();
    for loses_lookups in [false, true] {
        for later in AMBIGUOUS {
            let lost = Pattern { first: RequestLost, later, loses_lookups, delay: SimDuration::ZERO };
            // A late first request arrives just after the client has given up.
            let delay = lost.run(scenario)?.end().since(Time::ZERO) + SimDuration::secs(1);
            for first in AMBIGUOUS.into_iter().chain([RequestLate]) {
                let run = Pattern { first, delay: delay.min(SimDuration::MAX), ..lost }.run(scenario)?;
                if runs.iter().all(|known| known.scenario().fault != run.scenario().fault) {
                    runs.push(run);
                }
            }
        }
    }
    Ok(runs)
}

/// A rule that assigns a fault to every call.
#[derive(Clone, Copy)]
struct Pattern {
    first: FaultKind,
    later: FaultKind,
    loses_lookups: bool,
    /// The delay of a late request.
    delay: SimDuration,
}

impl Pattern {
    /// Simulates the pattern with a plan that lists exactly the messages that the run sends.
    fn run(self, scenario: &Scenario) -> Result<Trace, TooManyEvents> {
        let under = |count| {
            let fault = Fault { name: scenario.fault.name.clone(), plan: self.plan(count) };
            simulate(&Scenario { fault, ..scenario.clone() })
        };
        // More faults cause more retries, so double the plan until it covers them. The event limit bounds this loop.
        let mut covered = 4;
        loop {
            let sent = MessageCount::of(&under(MessageCount { calls: covered, lookups: covered })?);
            if sent.calls.max(sent.lookups) <= covered {
                return under(sent);
            }
            covered *= 2;
        }
    }

    fn plan(self, count: MessageCount) -> FaultPlan {
        let late = MessageDelivery::Delayed(self.delay);
        let call = |n| if n == 1 { self.first } else { self.later }.of_call(Call::new(n), late, SimDuration::ZERO);
        let lost_lookups = if self.loses_lookups { count.lookups } else { 0 };
        FaultPlan {
            calls: (1..=count.calls).map(call).collect(),
            lookups: (1..=lost_lookups).map(|n| LookupLost.of_lookup(Call::new(n), late)).collect(),
            ..FaultPlan::default()
        }
    }
}

#[derive(Clone, Copy, Default)]
struct MessageCount {
    calls: u32,
    lookups: u32,
}

impl MessageCount {
    fn of(run: &Trace) -> Self {
        let mut count = Self::default();
        for message in run.messages() {
            match message.payload {
                Payload::Request { call, .. } => count.calls = count.calls.max(call),
                Payload::Lookup { number, .. } => count.lookups = count.lookups.max(number),
                _ => {}
            }
        }
        count
    }
}
