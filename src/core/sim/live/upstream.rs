//! A run between real clients and a real service, the *upstream*. The run injects the faults. Its caller forwards the
//! requests, and reports their effects and responses.

use std::collections::BTreeMap;

use super::{Live, Outgoing};
use crate::model::AgentId;
use crate::model::fault::ServiceOutcome;
use crate::trace::{ChargeId, EventKind, MessageId, Refusal, Response};

/// How the upstream responded to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpstreamOutcome {
    /// A success with an effect.
    Done,
    /// A success with a response that this task has not had before.
    New,
    /// A success that does not show whether there was an effect.
    Unclear,
    /// The replay of an earlier response.
    Replayed,
    /// A rejection.
    Refused(Refusal),
    /// An error, or no response.
    Failed,
}

impl UpstreamOutcome {
    /// Whether it is a success other than a replay.
    pub const fn is_success(self) -> bool {
        matches!(self, Self::Done | Self::New | Self::Unclear)
    }

    /// The response in the trace. Only a success names `charge`.
    pub(super) const fn response(self, charge: Option<ChargeId>, replayed: bool) -> Response {
        match self {
            Self::Done | Self::New | Self::Unclear | Self::Replayed => Response::Success { charge, replayed },
            Self::Refused(refusal) => Response::Refused(refusal),
            Self::Failed => Response::Error { replayed: false },
        }
    }
}

impl Live {
    /// Replaces the mock service with an upstream, which receives requests through [`Outgoing::Work`].
    #[must_use]
    pub fn with_upstream(mut self) -> Self {
        self.journal.trace.amend(|observed| observed.promise_known = false);
        Self { upstream: Some(BTreeMap::new()), ..self }
    }

    /// The number of requests that the upstream is handling.
    pub fn upstream_in_flight(&self) -> usize {
        self.upstream.as_ref().map_or(0, BTreeMap::len)
    }

    /// Records an effect of a forwarded request. `earlier` means that it happened unseen, before this request.
    pub fn commit_upstream(&mut self, request: MessageId, call: u32, earlier: bool) {
        let pending = self.state.calls[call as usize - 1];
        self.journal.earlier = earlier;
        self.step(call, |run| _ = run.commit(AgentId::default(), request, pending));
        self.upstream_charges.extend(self.journal.charges.last().map(|entry| ((entry.task, entry.key), entry.charge)));
    }

    /// Records a further effect of a bulk request, as a task of its own.
    pub fn commit_upstream_item(&mut self, request: MessageId, call: u32) {
        self.is_next_charge_separate = true;
        self.commit_upstream(request, call, false);
        self.is_next_charge_separate = false;
    }

    /// Records the upstream's response. Returns whether the client gets it instead of an injected error or crash.
    pub fn respond_upstream(&mut self, request: MessageId, outcome: UpstreamOutcome) -> bool {
        let Some(call) = self.upstream.as_mut().and_then(|in_flight| in_flight.remove(&request.number())) else {
            return false;
        };
        let key = self.state.calls[call as usize - 1].key;
        let charge = match (outcome, self.charged_task(call)) {
            (UpstreamOutcome::Done | UpstreamOutcome::Replayed, Some(task)) => {
                self.upstream_charges.get(&(task, key)).copied()
            }
            _ => None,
        };
        let replayed = outcome == UpstreamOutcome::Replayed && charge.is_some();
        self.send_upstream_response(request, call, outcome.response(charge, replayed))
    }

    /// Sends `response`, unless a fault replaces it. Returns whether it was sent.
    pub(super) fn send_upstream_response(&mut self, request: MessageId, call: u32, response: Response) -> bool {
        let agent = AgentId::default();
        let pending = self.state.calls[call as usize - 1];
        let mut is_forwarded = false;
        self.step(call, |run| {
            let fault = run.service_outcome(pending);
            is_forwarded = !matches!(fault, ServiceOutcome::Crash | ServiceOutcome::ErrorAfter);
            match (fault, response) {
                (ServiceOutcome::Crash, _) => {
                    run.record(agent, EventKind::ServiceCrashed { request, key_recorded: false });
                }
                (ServiceOutcome::ErrorAfter, _) | (_, Response::Error { .. }) => {
                    run.record(agent, EventKind::Failed { request, replayed: false });
                    run.send_response(agent, request, pending, Response::Error { replayed: false });
                }
                (_, Response::Refused(refusal)) => run.refuse(agent, request, call, refusal),
                (_, Response::Success { charge, replayed: true }) => {
                    run.record(agent, EventKind::Replayed { charge, request });
                    run.send_response(agent, request, pending, response);
                }
                _ => run.send_response(agent, request, pending, response),
            }
        });
        self.land(self.now);
        self.emit_if_complete(call);
        is_forwarded
    }

    /// Forwards a request that has arrived, unless a fault intercepts it.
    pub(super) fn forward(&mut self, agent: AgentId, message: MessageId, call: u32) {
        let pending = self.state.calls[call as usize - 1];
        let mut is_forwarded = false;
        self.step(call, |run| {
            run.record(agent, EventKind::Arrived(message));
            let outcome = run.service_outcome(pending);
            if run.reject_if_unavailable(agent, message, pending, outcome) {
                return;
            }
            if outcome == ServiceOutcome::ErrorBefore {
                run.record(agent, EventKind::Failed { request: message, replayed: false });
                return run.send_response(agent, message, pending, Response::Error { replayed: false });
            }
            is_forwarded = true;
        });
        if is_forwarded && let Some(upstream) = &mut self.upstream {
            upstream.insert(message.number(), call);
            self.remember_forwarding(message, call);
            self.outgoing.push_back(Outgoing::Work { call, request: message });
        }
        self.emit_if_complete(call);
    }

    /// Whether any message of a call is in flight or being processed.
    pub(super) fn is_in_flight(&self, call: u32) -> bool {
        self.state.queue.holds_call(call) || self.upstream.as_ref().is_some_and(|at| at.values().any(|of| *of == call))
    }

    /// Emits [`Outgoing::Over`] if an upstream call is complete.
    pub(super) fn emit_if_complete(&mut self, call: u32) {
        if self.upstream.is_some() && !self.open.contains_key(&call) && !self.is_in_flight(call) {
            self.outgoing.push_back(Outgoing::Over { call });
        }
    }
}
