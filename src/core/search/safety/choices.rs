//! The runs that try the event which one of the file's own choices is about.
//!
//! For example, a hashed key survives every fault as long as the model repeats its words exactly. Only a run in which
//! it does not can show what that choice costs.

use super::{crash, exhaustion, under};
use crate::model::circumstance::{Circumstance, CircumstanceKind};
use crate::model::contract::KeyRecording;
use crate::model::fault::Call;
use crate::model::spec::{HasSpec as _, Policy, RunSpec};
use crate::model::{AgentId, FaultPlan, SimDuration, Time};
use crate::search::hazard::single_fault;
use crate::search::{Delays, FaultKind};
use crate::sim::TooManyEvents;
use crate::trace::Trace;

/// The runs in which an agent with a hashed key repeats its call in other words, for whichever reason.
pub(super) fn reworded_retries(spec: &RunSpec, delays: &Delays) -> Result<Vec<Trace>, TooManyEvents> {
    // The rest of the check already runs under the file's own rewording.
    if spec.rewording().is_some() {
        return Ok(Vec::new());
    }

    let mut runs = Vec::new();
    for hashing in hashing_agents(spec) {
        let reworded = hashing.with(|parts| {
            parts.plain.expect = None;
            parts.add(CircumstanceKind::Rewording.usual(&parts.plain));
        });
        // A task may have no room for another argument, or another agent's key may not say what becomes of it.
        if reworded.check().is_err() {
            continue;
        }
        let late = delays.nearest(reworded.settings().strategy.timeout.scaled(3, 1), spec);
        for kind in [FaultKind::ResponseLost, FaultKind::RequestLate, FaultKind::ErrorAfter] {
            runs.push(under(&reworded, single_fault(kind, Call::new(1), late)).simulate()?);
        }
        runs.extend(crash::runs(&reworded)?.into_iter().map(|(_, run)| run));
        runs.extend(exhaustion::runs(&reworded, delays)?);
    }
    Ok(runs)
}

/// The runs in which an agent with a hashed key is followed by another operation with the same arguments.
pub(super) fn second_operations(spec: &RunSpec) -> Result<Vec<Trace>, TooManyEvents> {
    let mut runs = Vec::new();
    for hashing in hashing_agents(spec) {
        let first = under(&hashing, FaultPlan::default()).simulate()?;
        // The earlier starts find a key that the service keeps only briefly.
        let right_after = Circumstance::SecondOperation(first.end().since(Time::ZERO).min(SimDuration::MAX));
        let at_once = Circumstance::SecondOperation(SimDuration::ZERO);
        for second in [CircumstanceKind::SecondOperation.usual(hashing.plain()), right_after, at_once] {
            runs.push(first.spec().with(|parts| parts.add(second)).simulate()?);
        }
    }
    Ok(runs)
}

/// The runs in which a service that stores its key apart from the effect crashes between the two.
pub(super) fn service_crashes(spec: &RunSpec) -> Result<Vec<Trace>, TooManyEvents> {
    let contract = &spec.settings().contract;
    if !contract.stores_keys() || contract.recorded == KeyRecording::WithEffect {
        return Ok(Vec::new());
    }

    let faultless = under(spec, FaultPlan::default()).simulate()?;
    let calls = spec.agents().filter_map(|agent| crash::first_commit(&faultless, agent));
    calls.map(|(_, call)| under(spec, single_fault(FaultKind::Crash, call, SimDuration::ZERO)).simulate()).collect()
}

/// The runs in which to try a hashed key. Beside other agents, each hashing one is also tried alone, because another
/// may hide its flaw, use up the room for a second operation, or have a key that says nothing about new words.
fn hashing_agents(spec: &RunSpec) -> Vec<RunSpec> {
    let mut runs = Vec::new();
    for agent in spec.agents().filter(|agent| spec.key_of(*agent).is_hashed()) {
        let run = alone(spec, agent);
        if !runs.contains(&run) {
            runs.push(run);
        }
    }
    if !runs.is_empty() && !runs.contains(spec) {
        runs.push(spec.clone());
    }
    runs
}

fn alone(spec: &RunSpec, agent: AgentId) -> RunSpec {
    if spec.settings().others.is_empty() {
        return spec.clone();
    }
    let flat = spec.flattened();
    let (task, strategy, _) = flat.plain().agent_settings(agent.index());
    flat.with(|parts| {
        parts.set_policy(Policy { strategy: strategy.clone(), key: spec.key_of(agent).clone() });
        parts.plain.task = task.clone();
        parts.plain.others.clear();
    })
}
