//! A run between real clients and a real service, the *upstream*. The run injects the faults. Its caller forwards the
//! requests, and reports their effects and responses.
//!
//! A client's *call* is one request, or several if the network copies it. This is a call under `lost-ack`:
//!
//! 1. `forward` emits `Outgoing::Work`, and the caller sends the request to the upstream.
//! 2. The caller sees that it took effect, and calls `commit_upstream`.
//! 3. The caller passes the response to `respond_upstream`, and the simulated network loses it.
//! 4. The client disconnects. Nothing of its call is left, so the run emits `Outgoing::Over`.
//!
//! `Live::upstream` maps each request between steps 1 and 3 to its call. It is `None` if the service is the mock.

use std::collections::BTreeMap;

use super::{Journal, Live, Outgoing};
use crate::model::AgentId;
use crate::model::fault::ServiceOutcome;
use crate::sim::Run;
use crate::sim::queue::SentCall;
use crate::trace::{ChargeId, EventKind, MessageId, Refusal, Response};

const SERVER_ERROR: Response = Response::Error { replayed: false };

/// How the upstream responded to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpstreamOutcome {
    /// A success with an effect.
    Done,
    /// A success that is no replay, because its response is new to the task. Its effect may not be visible yet.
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
            Self::Failed => SERVER_ERROR,
        }
    }
}

impl Live {
    /// Replaces the mock service with an upstream, which receives requests through [`Outgoing::Work`].
    #[must_use]
    pub fn with_upstream(mut self) -> Self {
        // The scenario's contract describes only the mock, so note in the trace that the real contract is unknown.
        self.journal.trace.amend(|observed| observed.promise_known = false);
        Self { upstream: Some(BTreeMap::new()), ..self }
    }

    /// The number of requests that the upstream is handling.
    pub fn upstream_in_flight(&self) -> usize {
        self.upstream.as_ref().map_or(0, BTreeMap::len)
    }

    /// Forwards a request that has arrived, unless a fault intercepts it.
    pub(super) fn forward(&mut self, agent: AgentId, request: MessageId, call: u32) {
        let sent = self.sent_call(call);
        let is_forwarded = self.run_step(call, |run| {
            run.log_event(agent, EventKind::Arrived(request));
            let outcome = run.planned_outcome(sent);
            if run.reject_if_unavailable(agent, request, sent, outcome) {
                return false;
            }
            if outcome == ServiceOutcome::ErrorBefore {
                run.log_and_respond(agent, request, sent, SERVER_ERROR);
                return false;
            }
            true
        });

        if is_forwarded && let Some(calls_by_request) = &mut self.upstream {
            calls_by_request.insert(request.number(), call);
            self.remember_forwarding(request, call);
            self.outgoing.push_back(Outgoing::Work { call, request });
        }
        self.emit_if_complete(call);
    }

    /// Records an effect of a forwarded request. `earlier` means that it happened unseen, before this request: for
    /// example, the upstream replays its response to a key from before the run.
    pub fn commit_upstream(&mut self, request: MessageId, call: u32, earlier: bool) {
        let sent = self.sent_call(call);
        // The journal copies this flag into the `Committed` event that the next line causes.
        self.journal.is_earlier_charge = earlier;
        self.run_step(call, |run| run.commit(AgentId::default(), request, sent));
        if let Some(entry) = self.journal.charges.last() {
            self.upstream_charges.insert((entry.task, entry.key), entry.charge);
        }
    }

    /// Records a further effect of a bulk request, as a task of its own so that it does not count as a duplicate.
    pub fn commit_upstream_item(&mut self, request: MessageId, call: u32) {
        // Without this flag, the commit would add the charge to the task that the call has charged already.
        self.is_next_charge_separate = true;
        let earlier = false;
        self.commit_upstream(request, call, earlier);
        self.is_next_charge_separate = false;
    }

    /// Records the upstream's response. Returns whether the client gets it instead of an injected error or crash.
    pub fn respond_upstream(&mut self, request: MessageId, outcome: UpstreamOutcome) -> bool {
        let Some(call) = self.end_forwarding(request) else { return false };

        // A success with an effect, or its replay, names the task's latest charge under this key.
        let key = self.sent_call(call).key;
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
        let sent = self.sent_call(call);
        let is_sent = self.run_step(call, |run| match run.planned_outcome(sent) {
            ServiceOutcome::Crash => {
                run.log_event(agent, EventKind::ServiceCrashed { request, key_recorded: false });
                false
            }
            ServiceOutcome::ErrorAfter => {
                run.log_and_respond(agent, request, sent, SERVER_ERROR);
                false
            }
            _ => {
                run.log_and_respond(agent, request, sent, response);
                true
            }
        });
        // Without latency, the response arrives at once.
        self.land(self.now);
        self.emit_if_complete(call);
        is_sent
    }

    /// Removes a request from those that the upstream is handling. Returns its call, if it was among them.
    pub(super) fn end_forwarding(&mut self, request: MessageId) -> Option<u32> {
        self.upstream.as_mut()?.remove(&request.number())
    }

    /// Whether any message of a call is in flight or being processed.
    pub(super) fn is_in_flight(&self, call: u32) -> bool {
        let mut forwarded_calls = self.upstream.iter().flat_map(BTreeMap::values);
        self.state.queue.holds_call(call) || forwarded_calls.any(|forwarded| *forwarded == call)
    }

    /// Emits [`Outgoing::Over`] if an upstream call is complete.
    pub(super) fn emit_if_complete(&mut self, call: u32) {
        if self.upstream.is_none() {
            return;
        }
        let is_client_waiting = self.open_calls.contains_key(&call);
        if !is_client_waiting && !self.is_in_flight(call) {
            self.outgoing.push_back(Outgoing::Over { call });
        }
    }
}

impl Run<'_, Journal> {
    /// Logs the failure, refusal or replay that a response shows, and sends the response.
    fn log_and_respond(&mut self, agent: AgentId, request: MessageId, sent: SentCall, response: Response) {
        match response {
            Response::Error { replayed } => self.log_event(agent, EventKind::Failed { request, replayed }),
            Response::Refused(refusal) => self.log_event(agent, EventKind::Refused { refusal, request }),
            Response::Success { charge, replayed: true } => {
                self.log_event(agent, EventKind::Replayed { charge, request });
            }
            Response::Success { replayed: false, .. } | Response::Broken { .. } => {}
        }
        self.send_response(agent, request, sent, response);
    }
}
