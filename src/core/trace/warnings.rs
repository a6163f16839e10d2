//! Warnings that need the finished run. A run proves nothing about a fault that was never injected.

use super::{Charge, Event, EventKind, Message, Payload, Refusal, Trace, steps};
use crate::model::fault::{
    CallFault, LookupFault, LookupOutcome, MessageDelivery, Outage, Pause, RequestDelivery, ServiceOutcome,
};
use crate::model::number;
use crate::model::strategy::{Crash, Jitter};
use crate::model::{AgentId, Time};

impl Trace {
    /// Warns about unused faults, and about a charge whose arguments differ from its task's.
    pub fn run_warnings(&self) -> Vec<String> {
        let mut warnings = self.unused_faults();
        let is_other =
            |charge: &&Charge| charge.task.is_some() && *self.args(charge.args) != self.task_of(charge.agent).args;
        // A real client chooses its own arguments.
        if self.observed().is_some() {
            return warnings;
        }
        let other = self.ledger().iter().find(is_other);
        let id = other.map(|charge| self.effect_id(charge.id));
        warnings.extend(id.map(|id| format!("The arguments of {id} differ from those of its task.")));
        warnings
    }

    /// One sentence for each planned fault or agent crash that never happened.
    pub fn unused_faults(&self) -> Vec<String> {
        let plan = &self.scenario().fault.plan;
        let calls = plan.calls.iter().filter_map(|fault| self.unused_call(fault));
        // In traffic to a real service, lookups cannot be distinguished from other reads.
        let lookups = if self.knows_contract() { plan.lookups.as_slice() } else { &[] };
        let lookups = lookups.iter().filter_map(|fault| self.unused_lookup(fault));
        let outages = plan.outages.iter().filter_map(|outage| self.unused_outage(outage));
        let crashes = self.agents().flat_map(|agent| self.unused_crashes(agent));
        let pauses = plan.pauses.iter().filter_map(|pause| self.unused_pause(pause));
        calls.chain(lookups).chain(outages).chain(pauses).chain(crashes).collect()
    }

    fn unused_pause(&self, plan: &Pause) -> Option<String> {
        let is_drawn = |pair: &&[Event]| {
            let [before, event] = pair else { return false };
            let strategy = self.strategy_of(event.agent);
            let backoff = match event.what {
                // A backoff that continues after a crash is not drawn again.
                EventKind::Paused { .. } if matches!(before.what, EventKind::HarnessResumed { .. }) => return false,
                EventKind::Paused { .. } => Some(&strategy.backoff),
                EventKind::Resending { .. } => strategy.transport.as_ref().map(|transport| &transport.backoff),
                _ => None,
            };
            backoff.is_some_and(|backoff| backoff.jitter != Jitter::None)
        };
        let drawn = self.events().windows(2).filter(is_drawn).count();
        let is_unused = plan.pause.get() as usize > drawn;
        let unused = || format!("The entry for pause {} is never used", plan.pause);
        is_unused.then(|| format!("{}: the run has {} with jitter.", unused(), counted(drawn, "backoff")))
    }

    fn unused_call(&self, fault: &CallFault) -> Option<String> {
        let n = fault.call.get();
        let is_target = |message: &Message| matches!(message.payload, Payload::Request { call, .. } if call == n);
        let is_copied = |message: &Message| {
            is_target(message) && matches!(message.payload, Payload::Request { copy_of: Some(_), .. })
        };
        let has_request_fault = fault.request != RequestDelivery::default();
        let has_service_fault = fault.service != ServiceOutcome::Works;
        let has_response_fault = fault.response != MessageDelivery::Delivered;
        // The client gets a connection error, so the service sends no response.
        let breaks = matches!(fault.request, RequestDelivery::Refused | RequestDelivery::Once(MessageDelivery::Reset));
        let why = if *fault == CallFault::none(fault.call) {
            None
        } else if !self.messages().any(is_target) {
            // Copies do not count as calls.
            let sent = |message: &&Message| matches!(message.payload, Payload::Request { copy_of: None, .. });
            Some((WHOLE, format!("the run makes {}", counted(self.messages().filter(sent).count(), "call"))))
        } else if has_service_fault && self.knows_ledger() && !self.has_service_error(is_target) {
            // This needs the ledger: an unobserved service may have failed unnoticed.
            let why = if self.reaches(is_target) {
                "the service never processes it"
            } else {
                "its request never reaches a running service"
            };
            Some((subject(has_request_fault || has_response_fault && self.is_answered(is_target)), why.to_owned()))
        } else if has_response_fault && self.observed().is_none() && (breaks || !self.is_answered(is_target)) {
            // Only for simulated runs: an unobserved response may have been lost.
            Some((subject(has_request_fault || has_service_fault), "there is no response to it".to_owned()))
        } else if matches!(fault.request, RequestDelivery::Leased { .. })
            && *fault == (CallFault { request: fault.request, ..CallFault::none(fault.call) })
            && !self.messages().any(is_copied)
        {
            Some((WHOLE, "it is acknowledged within its lease".to_owned()))
        } else {
            None
        };
        why.map(|(what, why)| format!("{what} on call {n} is never injected: {why}."))
    }

    fn unused_lookup(&self, fault: &LookupFault) -> Option<String> {
        let n = fault.lookup.get();
        let is_target = |message: &Message| matches!(message.payload, Payload::Lookup { number, .. } if number == n);
        let has_request_fault = fault.request != MessageDelivery::Delivered;
        let has_service_fault = fault.service != LookupOutcome::Works;
        let has_response_fault = fault.response != MessageDelivery::Delivered;
        let why = if *fault == LookupFault::none(fault.lookup) {
            None
        } else if !self.messages().any(is_target) {
            let sent = |message: &&Message| matches!(message.payload, Payload::Lookup { .. });
            Some((WHOLE, format!("the run makes {}", counted(self.messages().filter(sent).count(), "lookup"))))
        } else if has_service_fault && !self.reaches(is_target) {
            let injected = has_request_fault || has_response_fault && self.is_answered(is_target);
            Some((subject(injected), "it never reaches a running service".to_owned()))
        } else if has_response_fault && (fault.request == MessageDelivery::Reset || !self.is_answered(is_target)) {
            Some((subject(has_request_fault || has_service_fault), "there is no response to it".to_owned()))
        } else {
            None
        };
        why.map(|(what, why)| format!("{what} on lookup {n} is never injected: {why}."))
    }

    fn unused_outage(&self, outage: &Outage) -> Option<String> {
        let from = outage.from;
        let until = outage.until;
        let within = |event: &&Event| (Time::ZERO + from..Time::ZERO + until).contains(&event.at);
        // Check the service's events rather than arrivals, because held requests are affected too.
        let injected = self.events().iter().filter(within).any(|event| {
            let refused = matches!(event.what, EventKind::Refused { refusal: Refusal::Unavailable, .. });
            refused || matches!(event.what, EventKind::Unheard { .. } | EventKind::ReadFailed { .. })
        });
        (!injected).then(|| {
            let from = from.human();
            let until = until.human();
            format!("The outage from {from} to {until} has no effect: nothing reaches the service in that time.")
        })
    }

    fn unused_crashes(&self, agent: AgentId) -> impl Iterator<Item = String> {
        let second =
            self.spec.circumstances().iter().filter_map(move |one| one.second_crash_of(agent.index(), self.scenario()));
        self.strategy_of(agent).crash.iter().chain(second).filter_map(move |crash| self.unused_crash(agent, crash))
    }

    fn unused_crash(&self, agent: AgentId, crash: &Crash) -> Option<String> {
        let crashed = |event: &Event| match event.what {
            // A recorded crash is never exactly on time.
            EventKind::HarnessCrashed { .. } if self.spec.is_plain() => event.agent == agent,
            EventKind::HarnessCrashed { .. } => {
                let mut steps = steps::at(self, agent, Time::ZERO + crash.at);
                steps.any(|step| step.what == steps::StepKind::Restarts)
            }
            _ => false,
        };
        if self.events().iter().any(crashed) {
            return None;
        }
        let whose = if self.agents().len() == 1 { String::new() } else { format!(" of {agent}") };
        let reported = |event: &&Event| event.agent == agent && matches!(event.what, EventKind::Reported(_));
        let over = self.events().iter().find(reported).map_or(self.end(), |event| event.at).since(Time::ZERO).human();
        Some(format!("The crash{whose} at {} never happens: the agent is done after {over}.", crash.at.human()))
    }

    /// Whether a matching message arrives outside an outage.
    fn reaches(&self, is_target: impl Fn(&Message) -> bool) -> bool {
        let up = |at| self.scenario().fault.plan.outage(at).is_none();
        self.events()
            .iter()
            .any(|event| matches!(event.what, EventKind::Arrived(id) if is_target(self.message(id)) && up(event.at)))
    }

    /// Whether a service fault other than an outage hits a matching request.
    fn has_service_error(&self, is_target: impl Fn(&Message) -> bool) -> bool {
        let up = |at| self.scenario().fault.plan.outage(at).is_none();
        self.events().iter().any(|event| match event.what {
            EventKind::Failed { request, replayed: false } | EventKind::ServiceCrashed { request, .. } => {
                is_target(self.message(request))
            }
            EventKind::Refused { refusal: Refusal::Unavailable | Refusal::RateLimited { .. }, request } => {
                up(event.at) && is_target(self.message(request))
            }
            _ => false,
        })
    }

    fn is_answered(&self, is_target: impl Fn(&Message) -> bool) -> bool {
        self.messages().filter_map(Message::answers).any(|asked| is_target(self.message(asked)))
    }
}

const WHOLE: &str = "The fault";

/// The subject of the warning, depending on whether another part of the fault was injected.
const fn subject(injected: bool) -> &'static str {
    if injected { "Part of the fault" } else { WHOLE }
}

fn counted(n: usize, what: &str) -> String {
    match n {
        0 => format!("no {what}"),
        n => number::counted(n, what),
    }
}
