//! Infers the scenario that explains a task, and says how certain each of its settings is.

mod contract;
mod faults;
mod strategy;

use std::fmt::Display;

use super::format::Format;
use super::input::time::MILLISECOND_NS;
use super::run::scenario_args;
use super::task::{Call, Evidence, Key, Task};
use crate::model::fault::LookupOutcome;
use crate::model::number::counted;
use crate::model::scenario::Network;
use crate::model::task::Name;
use crate::model::{Contract, Fault, FaultPlan, Scenario, SimDuration, Strategy, Text};

/// The name of an inferred strategy, fault or contract.
const INFERRED_NAME: &str = "as-seen";

/// A scenario that explains an imported task.
#[derive(Clone, Debug)]
pub struct Proposal {
    pub scenario: Scenario,
    /// One line per setting: its path in the scenario file, its value, its certainty and the reason.
    pub parts: Vec<Text>,
}

#[derive(Clone, Copy, Debug, strum::Display)]
#[strum(serialize_all = "lowercase")]
enum Certainty {
    Observed,
    /// The best explanation of what was observed.
    Inferred,
    /// The log says nothing about it.
    Default,
}

/// `recorded` is the scenario of a record, which knows the task and perhaps the service.
pub(super) fn propose(task: &Task, recorded: Option<&Scenario>) -> Proposal {
    let call_count = task.calls.len();
    let task = &merge_redeliveries(task.clone());
    let strategy = Strategy { name: Text::new(INFERRED_NAME), ..Strategy::presets()[0].clone() };
    let fault = Fault { name: Text::new(INFERRED_NAME), plan: FaultPlan::default() };
    let mut proposal = Proposal { scenario: Scenario::new(strategy, fault), parts: Vec::new() };
    proposal.name_task(task, recorded);
    proposal.infer_strategy(task);
    if let Some(recorded) = recorded.filter(|recorded| is_fully_recorded(&recorded.contract)) {
        proposal.copy_service(recorded);
    } else {
        proposal.infer_contract(task);
        proposal.infer_latency(task);
    }
    proposal.infer_faults(task, task.calls.len() < call_count);
    proposal
}

/// A call that follows a success, or overlaps the one before, is no retry: a queue redelivered its job. The simulator
/// models that as one request that arrives again.
fn merge_redeliveries(mut task: Task) -> Task {
    task.calls.dedup_by(|next, call| {
        let is_redelivery = call.ended_at().is_some_and(|at| call.succeeded() || at > next.sent_at)
            && !(next.is_resend || call.deliveries.is_empty() || next.deliveries.is_empty());
        if is_redelivery {
            // To the service, a new key for each run is as good as none.
            if call.key.text().is_some() && call.key != next.key {
                call.key = Key::Absent;
            }
            call.deliveries.append(&mut next.deliveries);
        }
        is_redelivery
    });
    task
}

/// For a service behind the lab's proxy, a record has only a name.
fn is_fully_recorded(contract: &Contract) -> bool {
    let default = Contract::default();
    *contract == default || *contract != Contract { name: contract.name.clone(), ..default }
}

/// Rounds nanoseconds to 1 ms, or to about two significant digits if they are longer.
fn rounded(ns: u64) -> SimDuration {
    let ms = ns.saturating_add(MILLISECOND_NS / 2) / MILLISECOND_NS;
    let step = match ms {
        0..=99 => 1,
        100..=999 => 10,
        1_000..=9_999 => 100,
        _ => 1_000,
    };
    SimDuration::ms(((ms + step / 2) / step * step).min(SimDuration::MAX.as_ms()))
}

impl Proposal {
    fn explain(&mut self, field: &str, value: impl Display, certainty: Certainty, reason: impl Display) {
        self.parts.push(Text::new(&format!("{field} = {value} ({certainty}: {reason})")));
    }

    fn name_task(&mut self, task: &Task, recorded: Option<&Scenario>) {
        let placeholder = Name::new("seen").expect("a valid name");
        let name = Name::new(&Text::new(&task.operation)).unwrap_or_else(|_| placeholder.clone());
        let scenario = &mut self.scenario;
        let caveat = if task.is_timed { "" } else { " (order only, no timestamps)" };
        scenario.name = Text::new(&format!("as seen: {}{caveat}", task.operation));
        // An event log names the task. All other formats name the tool.
        (scenario.task.id, scenario.task.tool) =
            if task.format == Format::EventLog { (name, placeholder) } else { (placeholder, name) };
        scenario.task.args = scenario_args(task.calls[0].argument_map());
        if let Some(recorded) = recorded {
            scenario.task.id = recorded.task.id.clone();
            scenario.task.effect.clone_from(&recorded.task.effect);
        }
    }

    fn copy_service(&mut self, recorded: &Scenario) {
        self.scenario.contract = recorded.contract.clone();
        self.scenario.horizon = recorded.horizon;
        self.scenario.network = recorded.network;
        self.explain("contract", &recorded.contract.name, Certainty::Observed, "from the record");
        self.explain("network.latency", recorded.network.latency.human(), Certainty::Observed, "from the record");
    }

    fn infer_latency(&mut self, task: &Task) {
        let calls = || task.calls.iter().filter(|call| call.has_client && task.is_timed);
        // Faults only add time, so the shortest trip is the normal one. A request that outlived its timeout had a fault.
        let one_way = calls().filter_map(|call| {
            let first = call.deliveries.first().filter(|first| !first.is_from_response)?;
            if call.timed_out_at().is_some_and(|at| first.arrived_at >= at) {
                return None;
            }
            let back = call.status().and(call.ended_at()).and_then(|at| at.checked_sub(first.responded_at?));
            Some(first.arrived_at.saturating_sub(call.sent_at).min(back.unwrap_or(u64::MAX)))
        });
        let successes = calls().filter(|call| call.succeeded());
        let round_trips = successes.filter_map(|call| Some(call.ended_at()?.saturating_sub(call.sent_at)));
        let (latency, certainty, reason) = match (one_way.min(), round_trips.min()) {
            (Some(shortest), _) => (rounded(shortest), Certainty::Observed, "the shortest one-way trip"),
            (None, Some(shortest)) => (rounded(shortest / 2), Certainty::Inferred, "half the shortest round trip"),
            (None, None) => (SimDuration::ms(50), Certainty::Default, "no trip was timed"),
        };
        self.scenario.network = Network { latency };
        self.explain("network.latency", latency.human(), certainty, reason);
    }

    fn infer_faults(&mut self, task: &Task, was_redelivered: bool) {
        let mut calls = faults::of_calls(task, &self.scenario);
        let lookups = faults::of_lookups(task, &self.scenario);
        let fault_count = calls.len();
        calls.truncate(Fault::LONGEST_PLAN);
        let is_truncated = fault_count > calls.len();

        // A request that arrived very late must land in the simulation too.
        let last_arrival = task.deliveries().map(|delivery| delivery.arrived_at).max();
        let last_end = task.calls.iter().filter_map(Call::ended_at).max();
        let lateness =
            last_arrival.zip(last_end).map_or(SimDuration::ZERO, |(arrival, end)| rounded(arrival.saturating_sub(end)));
        if lateness >= self.scenario.horizon && lateness > SimDuration::ZERO {
            self.scenario.horizon = (lateness + SimDuration::hours(1)).min(SimDuration::MAX);
        }
        self.scenario.fault.plan = FaultPlan { calls, lookups, ..FaultPlan::default() };
        faults::add_stale_lookups(task, &mut self.scenario);

        let FaultPlan { calls, lookups, .. } = &self.scenario.fault.plan;
        let has_all_ends = task.calls.iter().rev().skip(1).all(|call| call.end.is_some());
        let (certainty, reason) = if is_truncated {
            let reason =
                format!("truncated: {} had a fault, and a plan holds {}", counted(fault_count, "call"), calls.len());
            (Certainty::Inferred, reason)
        } else if was_redelivered {
            (Certainty::Inferred, "a call followed one that had not failed, as when a queue redelivers a job".into())
        } else if fault_count > 0 && task.calls.iter().any(timed_out_during_processing) {
            (
                Certainty::Inferred,
                "the client timed out during processing, which looks like a slow request to it".into(),
            )
        } else if lookups.iter().any(|lookup| matches!(lookup.service, LookupOutcome::Lag(_))) {
            (Certainty::Inferred, "the client retried after a read, so the read is assumed to be stale".into())
        } else if has_all_ends && task.evidence == Evidence::Observed {
            (Certainty::Observed, "from both sides of each call".into())
        } else {
            (Certainty::Inferred, "from the part of each call that was logged".into())
        };
        self.explain("fault", self.scenario.fault.plan.describe(), certainty, reason);
        if self.scenario.fault.plan.is_empty() {
            self.scenario.fault = Fault::presets()[0].clone();
        }
    }
}

fn timed_out_during_processing(call: &Call) -> bool {
    let Some((at, first)) = call.timed_out_at().zip(call.deliveries.first()) else { return false };
    first.arrived_at < at && first.effects.first().is_some_and(|effect| *effect > at)
}
