//! Warnings that need the finished run. A run proves nothing about a fault that was never injected.
//!
//! For example: "The fault on call 3 is never injected: the run makes 2 calls." A fault has up to three parts, for the
//! request, the service and the response. If only some are injected, the warning starts with "Part of the fault".
//!
//! A run that was [observed](crate::trace) on real systems may lack events, so some checks are skipped for it.

use super::{ChargeId, Event, EventKind, Message, Payload, Refusal, Trace, steps};
use crate::model::fault::{
    CallFault, LookupFault, LookupOutcome, MessageDelivery, Outage, Pause as FixedBackoff, RequestDelivery,
    ServiceOutcome,
};
use crate::model::number;
use crate::model::strategy::{Crash, Jitter};
use crate::model::{AgentId, Time};

const WHOLE_FAULT: &str = "The fault";

/// The call or lookup for which a fault is planned, by its number.
#[derive(Clone, Copy)]
enum Target {
    Call(u32),
    Lookup(u32),
}

impl Target {
    /// Whether a message is the target's request, or a copy of that request.
    const fn has_request(self, message: &Message) -> bool {
        match (self, message.payload) {
            (Self::Call(n), Payload::Request { call, .. }) => call == n,
            (Self::Lookup(n), Payload::Lookup { number, .. }) => number == n,
            _ => false,
        }
    }
}

pub(crate) fn other_arguments_warning(run: &Trace, charge: ChargeId) -> String {
    format!("The arguments of {} differ from those of its task.", run.effect_id(charge))
}

impl Trace {
    /// Warns about unused faults, and about a charge whose arguments differ from its task's.
    pub fn run_warnings(&self) -> Vec<String> {
        let mut warnings = self.unused_faults();
        // A real client chooses its own arguments.
        if self.observed().is_some() {
            return warnings;
        }

        // A charge without a task was in the ledger before the run.
        let mut new_charges = self.ledger().iter().filter(|charge| charge.task.is_some());
        if let Some(charge) = new_charges.find(|charge| *self.args(charge.args) != self.task_of(charge.agent).args) {
            warnings.push(other_arguments_warning(self, charge.id));
        }
        warnings
    }

    /// One sentence for each planned fault or agent crash that never happened.
    pub fn unused_faults(&self) -> Vec<String> {
        let plan = &self.scenario().fault.plan;
        let mut warnings: Vec<String> = plan.calls.iter().filter_map(|fault| self.unused_call_fault(fault)).collect();
        // Lookups can be told from other reads only if the contract is known, which a real service's is not.
        if self.knows_contract() {
            warnings.extend(plan.lookups.iter().filter_map(|fault| self.unused_lookup_fault(fault)));
        }
        warnings.extend(plan.outages.iter().filter_map(|outage| self.unused_outage(outage)));
        warnings.extend(plan.pauses.iter().filter_map(|pause| self.unused_pause(pause)));
        warnings.extend(self.agents().flat_map(|agent| self.unused_crashes(agent)));
        warnings
    }

    /// Warns of the first part of a call's fault that was never injected. `None` if the fault is empty, if all of it
    /// was injected, or if an observed run cannot show otherwise.
    ///
    /// | The fault asks for | But | The warning ends with |
    /// |---|---|---|
    /// | Anything on call 3 | There is no third call | "the run makes 2 calls" |
    /// | A server error | The request is lost | "its request never reaches a running service" |
    /// | A server error | The request arrives, and causes no error | "the service never processes it" |
    /// | A lost response | The request is lost | "there is no response to it" |
    /// | Only a redelivery after a lease | A real service responds in time | "it is acknowledged within its lease" |
    fn unused_call_fault(&self, fault: &CallFault) -> Option<String> {
        if *fault == CallFault::none(fault.call) {
            return None;
        }
        let n = fault.call.get();
        let warning = |subject: &str, why: &str| format!("{subject} on call {n} is never injected: {why}.");

        let target = Target::Call(n);
        if !self.messages().any(|message| target.has_request(message)) {
            // Copies do not count as calls.
            let calls = self.messages().filter(|sent| matches!(sent.payload, Payload::Request { copy_of: None, .. }));
            return Some(warning(WHOLE_FAULT, &format!("the run makes {}", counted(calls.count(), "call"))));
        }

        let has_request_fault = fault.request != RequestDelivery::default();
        let has_service_fault = fault.service != ServiceOutcome::Works;
        let has_response_fault = fault.response != MessageDelivery::Delivered;

        // Check the service's part only if the ledger is known. Otherwise the service may have failed unnoticed.
        if has_service_fault && self.knows_ledger() && !self.has_service_error(target) {
            let why = if self.reaches_running_service(target) {
                "the service never processes it"
            } else {
                "its request never reaches a running service"
            };
            let is_partly_injected = has_request_fault || (has_response_fault && self.is_answered(target));
            return Some(warning(warning_subject(is_partly_injected), why));
        }

        // In an observed run, a response may exist without being logged, so check only simulated runs.
        if has_response_fault && self.observed().is_none() {
            // The trace logs a connection error as a response, but the response's fault does not apply to it.
            let gets_connection_error =
                matches!(fault.request, RequestDelivery::Refused | RequestDelivery::Once(MessageDelivery::Reset));
            if gets_connection_error || !self.is_answered(target) {
                let is_partly_injected = has_request_fault || has_service_fault;
                return Some(warning(warning_subject(is_partly_injected), "there is no response to it"));
            }
        }

        // In a scenario, a lease that outlasts the work is a fix. But a test of a real system that causes no redelivery
        // has tested nothing.
        let is_only_leased =
            matches!(fault.request, RequestDelivery::Leased { .. }) && !has_service_fault && !has_response_fault;
        let is_redelivery =
            |message: &Message| matches!(message.payload, Payload::Request { call, copy_of: Some(_), .. } if call == n);
        if is_only_leased && self.observed().is_some() && !self.messages().any(is_redelivery) {
            return Some(warning(WHOLE_FAULT, "it is acknowledged within its lease"));
        }
        None
    }

    /// Like `unused_call_fault`, but a lookup has no lease. Its fault at the service can be a read lag, which causes no
    /// error. So that fault counts as injected as soon as the lookup reaches a running service.
    fn unused_lookup_fault(&self, fault: &LookupFault) -> Option<String> {
        if *fault == LookupFault::none(fault.lookup) {
            return None;
        }
        let n = fault.lookup.get();
        let warning = |subject: &str, why: &str| format!("{subject} on lookup {n} is never injected: {why}.");

        let target = Target::Lookup(n);
        if !self.messages().any(|message| target.has_request(message)) {
            let lookups = self.messages().filter(|sent| matches!(sent.payload, Payload::Lookup { .. }));
            return Some(warning(WHOLE_FAULT, &format!("the run makes {}", counted(lookups.count(), "lookup"))));
        }

        let has_request_fault = fault.request != MessageDelivery::Delivered;
        let has_service_fault = fault.service != LookupOutcome::Works;
        let has_response_fault = fault.response != MessageDelivery::Delivered;

        if has_service_fault && !self.reaches_running_service(target) {
            let is_partly_injected = has_request_fault || (has_response_fault && self.is_answered(target));
            return Some(warning(warning_subject(is_partly_injected), "it never reaches a running service"));
        }
        // A reset lookup is answered by a connection error, to which the response's fault does not apply.
        if has_response_fault && (fault.request == MessageDelivery::Reset || !self.is_answered(target)) {
            let is_partly_injected = has_request_fault || has_service_fault;
            return Some(warning(warning_subject(is_partly_injected), "there is no response to it"));
        }
        None
    }

    fn unused_outage(&self, outage: &Outage) -> Option<String> {
        let period = Time::ZERO + outage.from..Time::ZERO + outage.until;
        // Look for the service's reactions and not for arrivals, because an outage also hits a request that arrived
        // earlier and was held.
        let was_injected = self.events().iter().filter(|event| period.contains(&event.at)).any(|event| {
            matches!(
                event.what,
                EventKind::Refused { refusal: Refusal::Unavailable, .. }
                    | EventKind::DroppedInOutage { .. }
                    | EventKind::ReadFailed { .. }
            )
        });
        if was_injected {
            return None;
        }

        let from = outage.from.human();
        let until = outage.until.human();
        Some(format!("The outage from {from} to {until} has no effect: nothing reaches the service in that time."))
    }

    /// A fault can set the length of the n-th random backoff. An entry for the third is unused if the run has only two.
    fn unused_pause(&self, entry: &FixedBackoff) -> Option<String> {
        let events = self.events();
        let neighbours = events.iter().zip(events.iter().skip(1));
        let random_backoffs =
            neighbours.filter(|(previous, event)| self.starts_random_backoff(previous, event)).count();
        if entry.pause.get() as usize <= random_backoffs {
            return None;
        }
        let backoffs = counted(random_backoffs, "backoff");
        Some(format!("The entry for pause {} is never used: the run has {backoffs} with jitter.", entry.pause))
    }

    fn starts_random_backoff(&self, previous: &Event, event: &Event) -> bool {
        let strategy = self.strategy_of(event.agent);
        match event.what {
            // The harness backs off.
            EventKind::Paused { .. } => {
                // A backoff that continues after a crash keeps the length that it had.
                let is_continued = matches!(previous.what, EventKind::HarnessResumed { .. });
                !is_continued && strategy.backoff.jitter != Jitter::None
            }
            // The transport backs off.
            EventKind::Resending { .. } => {
                strategy.transport.as_ref().is_some_and(|transport| transport.backoff.jitter != Jitter::None)
            }
            _ => false,
        }
    }

    /// Checks the crash in the agent's strategy, and a second one if `agent-restarts` adds it at another time.
    fn unused_crashes(&self, agent: AgentId) -> impl Iterator<Item = String> {
        let additional_restarts = self
            .spec
            .circumstances()
            .iter()
            .filter_map(move |circumstance| circumstance.additional_restart_of(agent.index(), self.scenario()));
        self.strategy_of(agent)
            .crash
            .iter()
            .chain(additional_restarts)
            .filter_map(move |crash| self.unused_crash(agent, crash))
    }

    fn unused_crash(&self, agent: AgentId, crash: &Crash) -> Option<String> {
        let has_happened = if self.spec.is_bare_scenario() {
            // Without circumstances, an agent has at most one planned crash, so any crash of it counts. The times are
            // not compared, because a recording of a real client never crashes at exactly the planned time.
            let mut own_events = self.events().iter().filter(|event| event.agent == agent);
            own_events.any(|event| matches!(event.what, EventKind::HarnessCrashed { .. }))
        } else {
            // With circumstances, a `HarnessCrashed` event is ambiguous. The agent may have two planned crashes, and
            // the circumstance `turn-repeats` logs that event too. But such a run has a second log, of the harness's
            // *steps*. A `Restarts` step at the planned time shows that this very crash happened.
            steps::at(self, agent, Time::ZERO + crash.at).any(|step| step.kind == steps::StepKind::Restarts)
        };
        if has_happened {
            return None;
        }

        let whose = if self.agents().len() == 1 { String::new() } else { format!(" of {agent}") };
        let report =
            self.events().iter().find(|event| event.agent == agent && matches!(event.what, EventKind::Reported(_)));
        let done_at = report.map_or(self.end(), |event| event.at);
        let duration = done_at.since(Time::ZERO).human();
        Some(format!("The crash{whose} at {} never happens: the agent is done after {duration}.", crash.at.human()))
    }

    fn is_service_running(&self, at: Time) -> bool {
        self.scenario().fault.plan.outage(at).is_none()
    }

    fn reaches_running_service(&self, target: Target) -> bool {
        self.events().iter().any(|event| match event.what {
            EventKind::Arrived(id) => target.has_request(self.message(id)) && self.is_service_running(event.at),
            _ => false,
        })
    }

    /// Whether a service fault other than an outage hits the target's request.
    fn has_service_error(&self, target: Target) -> bool {
        self.events().iter().any(|event| match event.what {
            // A replayed error comes from an earlier request's fault.
            EventKind::Failed { request, replayed: false } | EventKind::ServiceCrashed { request, .. } => {
                target.has_request(self.message(request))
            }
            EventKind::Refused { refusal: Refusal::Unavailable | Refusal::RateLimited { .. }, request } => {
                self.is_service_running(event.at) && target.has_request(self.message(request))
            }
            _ => false,
        })
    }

    fn is_answered(&self, target: Target) -> bool {
        self.messages().filter_map(Message::answers).any(|request| target.has_request(self.message(request)))
    }
}

const fn warning_subject(is_partly_injected: bool) -> &'static str {
    if is_partly_injected { "Part of the fault" } else { WHOLE_FAULT }
}

fn counted(n: usize, what: &str) -> String {
    match n {
        0 => format!("no {what}"),
        n => number::counted(n, what),
    }
}
