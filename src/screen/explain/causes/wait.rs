//! Why a request brought its agent no success.
//!
//! The agent's wait ends with a bad response, a crash or a timeout. After a timeout, the obstacle is the last place
//! that the request or its response reached, as in `response 1 was lost, so the agent timed out`.
//!
//! An explanation never tells what happens after the time on screen.

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::names::{NO_CONNECTION, RESET, UNAVAILABLE, refusal_clause};
use retryscope_core::trace::{Event, EventKind, Message, Payload, Refusal, Response};

use super::{Cause, RunHistory, StageAnchor};
use crate::explain::wording::{agent_name, message_name};

/// What stood between a request and a successful response.
pub(super) struct RequestObstacle {
    at: Time,
    anchor: StageAnchor,
    pub(super) kind: ObstacleKind,
    /// Such as `response 1 was lost`.
    pub(super) clause: String,
    /// Such as `the agent` or `the SDK`. `None` if the wait ended with a response or a crash.
    who_timed_out: Option<String>,
}

/// An obstacle in a form that can be compared: `response 1 was lost` and `response 2 was lost` have the same kind.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ObstacleKind {
    AgentCrashed,
    StoredError,
    ErrorAfterEffect,
    Error,
    NoConnection,
    Reset,
    RefusedInOutage,
    Refused(Refusal),
    ServiceCrashed,
    DroppedInOutage,
    /// The service had not finished at the timeout. There is a `request_delay` if the request also arrived late.
    StillWorking {
        request_delay: Option<SimDuration>,
    },
    Lost(MessageLeg),
    /// The message was not delayed, but the timeout came before it arrived.
    StillInFlight(MessageLeg),
    /// The delay is known once the message has arrived.
    Delayed(MessageLeg, Option<SimDuration>),
    Unexplained,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum MessageLeg {
    Request,
    Response,
}

impl RequestObstacle {
    const fn new(at: Time, anchor: StageAnchor, kind: ObstacleKind, clause: String) -> Self {
        Self { at, anchor, kind, clause, who_timed_out: None }
    }

    /// The cause for an SDK's last resend, whose error hides what became of the earlier requests.
    pub(super) fn cause_of_last_resend(&self) -> Cause {
        if !matches!(self.kind, ObstacleKind::NoConnection | ObstacleKind::Refused(_)) {
            return self.cause();
        }
        Cause::new(self.at, self.anchor, &format!("{}, and the SDK passed on only that error", self.clause))
    }

    pub(super) fn cause(&self) -> Cause {
        match &self.who_timed_out {
            Some(who) => Cause::new(self.at, self.anchor, &format!("{}, so {who} timed out", self.clause)),
            None => Cause::new(self.at, self.anchor, &self.clause),
        }
    }
}

impl<'a> RunHistory<'a> {
    /// The event that ended the wait for a request: a response, a timeout or a crash.
    pub(super) fn end_of_wait(self, request: &'a Message) -> Option<&'a Event> {
        // An SDK can send several requests within one attempt, each with its own `call` number. `Resending` means that
        // the SDK has given up on one of them.
        let Payload::Request { attempt: own_attempt, call: own_call, .. } = request.payload else { return None };
        self.events_after(request).find(|event| match event.what {
            EventKind::TimedOut { attempt } | EventKind::Resending { attempt, .. } => attempt == own_attempt,
            EventKind::HarnessCrashed { .. } => true,
            EventKind::Arrived(id) => {
                matches!(self.trace.message(id).payload, Payload::Response { call, .. } if call == own_call)
            }
            _ => false,
        })
    }

    /// `None` if the request succeeded, or if the end of its wait is not known.
    pub(super) fn obstacle(self, request: &'a Message) -> Option<RequestObstacle> {
        let end = self.end_of_wait(request)?;
        let agent = agent_name(self.trace, request.agent);
        match end.what {
            EventKind::Arrived(id) => self.obstacle_in_response(self.trace.message(id), end.at),
            EventKind::HarnessCrashed { .. } => {
                let clause = format!("{agent} crashed while it waited for a response");
                Some(RequestObstacle::new(end.at, StageAnchor::Agent(*end), ObstacleKind::AgentCrashed, clause))
            }
            EventKind::Resending { .. } => Some(self.obstacle_at_timeout(request, end, "the SDK".to_owned())),
            _ => Some(self.obstacle_at_timeout(request, end, agent)),
        }
    }

    /// `None` if the response is a success.
    fn obstacle_in_response(self, response: &Message, arrived_at: Time) -> Option<RequestObstacle> {
        let Payload::Response { answer, to: request_id, .. } = response.payload else { return None };
        // Name the message that this response answers. If the network delivered the request twice, the copy may have
        // been refused while the original succeeded.
        let name = message_name(self.trace, self.trace.message(request_id));
        let events = self.trace.events_at(response.sent_at).iter().map(|event| event.what);
        let mut events_about_request = events.filter(|what| what.message() == Some(request_id));
        let took_effect = events_about_request.clone().any(|what| matches!(what, EventKind::Committed { .. }));

        let (kind, clause) = match answer {
            Response::Success { .. } => return None,
            Response::Error { replayed: true } => {
                (ObstacleKind::StoredError, format!("the service returned a stored error for {name}"))
            }
            Response::Error { .. } if took_effect => {
                (ObstacleKind::ErrorAfterEffect, format!("the service ran {name} but returned an error"))
            }
            Response::Error { .. } => (ObstacleKind::Error, format!("the service returned an error for {name}")),
            Response::Broken { refused: true } => {
                (ObstacleKind::NoConnection, format!("{name} got {}", NO_CONNECTION.long))
            }
            Response::Broken { refused: false } => {
                (ObstacleKind::Reset, format!("the connection for {name} was {}", RESET.long))
            }
            Response::Refused(_) if self.arrived_during_outage(request_id) => {
                (ObstacleKind::RefusedInOutage, format!("the service was {} when {name} arrived", UNAVAILABLE.long))
            }
            Response::Refused(refusal) => (ObstacleKind::Refused(refusal), refusal_clause(refusal, &name)),
        };

        // Point at the service's failure or refusal. If there is no such event, as in a recording that shows only the
        // response, point at the response's arrow.
        let has_service_event =
            events_about_request.any(|what| matches!(what, EventKind::Failed { .. } | EventKind::Refused { .. }));
        let (at, anchor) = if has_service_event {
            (response.sent_at, StageAnchor::Service(request_id))
        } else {
            (arrived_at, StageAnchor::Arrow(response.id))
        };
        Some(RequestObstacle::new(at, anchor, kind, clause))
    }

    /// Why no response to a request had arrived when `who` timed out.
    fn obstacle_at_timeout(self, request: &'a Message, timeout: &Event, who: String) -> RequestObstacle {
        let obstacle = self.furthest_obstacle(request, timeout).unwrap_or_else(|| {
            let clause = format!("{} got no response", message_name(self.trace, request));
            RequestObstacle::new(timeout.at, StageAnchor::Agent(*timeout), ObstacleKind::Unexplained, clause)
        });
        RequestObstacle { who_timed_out: Some(who), ..obstacle }
    }

    /// Follows a request to the service and back, as far as it got by the timeout. `None` if no cause is visible there.
    fn furthest_obstacle(self, request: &'a Message, timeout: &Event) -> Option<RequestObstacle> {
        let deadline = timeout.at;
        let name = message_name(self.trace, request);
        let waited = deadline.since(request.sent_at).human();
        let at_service = StageAnchor::Service(request.id);

        // Only the last place that the request reached counts, so each later step overwrites `obstacle`.
        let arrived_in_time = request.arrives_at().is_some_and(|at| at <= deadline);
        let mut obstacle = if arrived_in_time { None } else { self.obstacle_in_network(request, request, timeout) };
        for event in self.events_after(request).take_while(|event| event.at <= deadline) {
            let is_about_request = event.what.message() == Some(request.id);
            obstacle = match event.what {
                EventKind::Sent(response) if response.answers() == Some(request.id) => {
                    self.obstacle_in_network(&response, request, timeout)
                }
                EventKind::ServiceCrashed { .. } if is_about_request => {
                    let took_effect = self.trace.events_at(event.at).iter().any(|other| {
                        matches!(other.what, EventKind::Committed { .. }) && other.what.message() == Some(request.id)
                    });
                    let clause = if took_effect {
                        format!("the service crashed after {name} took effect")
                    } else {
                        "the service crashed before it responded".to_owned()
                    };
                    Some(RequestObstacle::new(event.at, at_service, ObstacleKind::ServiceCrashed, clause))
                }
                EventKind::DroppedInOutage { .. } if is_about_request => {
                    let clause = format!("the service was down when {name} arrived");
                    Some(RequestObstacle::new(event.at, at_service, ObstacleKind::DroppedInOutage, clause))
                }
                EventKind::Began { .. } | EventKind::Held { .. } if is_about_request => {
                    Some(self.still_working(request, timeout, &name, &waited))
                }
                _ => continue,
            };
        }

        obstacle
    }

    /// The obstacle of a request that the service had not finished at the timeout. It also names a late arrival.
    fn still_working(self, request: &Message, timeout: &Event, name: &str, waited: &str) -> RequestObstacle {
        let delay = match request.arrives_at() {
            Some(arrival) if !self.trace.is_on_time(request) => Some(arrival.since(request.sent_at)),
            _ => None,
        };
        let clause = match delay {
            Some(delay) => format!("{name} took {} to arrive, and the service was still working on it", delay.human()),
            None => format!("the service was still working on {name} after {waited}"),
        };
        let kind = ObstacleKind::StillWorking { request_delay: delay };
        RequestObstacle::new(timeout.at, StageAnchor::Agent(*timeout), kind, clause)
    }

    /// What kept `message`, which is the `request` or its response, from arriving before the `timeout`. `None` if a log
    /// does not show that.
    fn obstacle_in_network(self, message: &Message, request: &Message, timeout: &Event) -> Option<RequestObstacle> {
        if self.trace.is_unseen(message.id) {
            return None;
        }

        let name = message_name(self.trace, message);
        let leg = if message.is_outbound() { MessageLeg::Request } else { MessageLeg::Response };
        let (kind, clause) = match message.arrives_at() {
            None => (ObstacleKind::Lost(leg), format!("{name} was lost")),
            // The message has the normal latency, but the timeout came first.
            Some(_) if self.trace.is_on_time(message) => {
                let waited = timeout.at.since(request.sent_at).human();
                (ObstacleKind::StillInFlight(leg), format!("{name} was still in flight after {waited}"))
            }
            Some(at) => {
                let delay = at.since(message.sent_at);
                let shown_delay = self.has_arrived_on_screen(message).then_some(delay);
                let own_clause = match shown_delay {
                    Some(delay) => format!("{name} took {} to arrive", delay.human()),
                    None => format!("{name} was delayed"),
                };
                let earlier = self.earlier_delays(message, delay, request, timeout).join(", ");
                let clause = if earlier.is_empty() { own_clause } else { format!("{earlier}, and {own_clause}") };
                (ObstacleKind::Delayed(leg, shown_delay), clause)
            }
        };
        Some(RequestObstacle::new(message.sent_at, StageAnchor::Arrow(message.id), kind, clause))
    }

    /// A clause for each time that had passed before a `late` message left, unless its own `delay` exceeds the timeout.
    ///
    /// For example, a response that takes 5 s misses a timeout of 30 s only because the service took 25 s, and the
    /// request 2 s.
    fn earlier_delays(self, late: &Message, delay: SimDuration, request: &Message, timeout: &Event) -> Vec<String> {
        // An attempt's timeout also covers the earlier requests of its SDK, whereas the SDK's own timeout does not.
        let strategy = self.trace.strategy_of(request.agent);
        let waited = timeout.at.since(request.sent_at);
        let is_sdk_still_waiting = strategy.transport.as_ref().is_some_and(|sdk| sdk.timeout > waited);
        let has_attempt_ended = matches!(timeout.what, EventKind::TimedOut { .. }) && self.trace.observed().is_none();
        let limit = if has_attempt_ended && is_sdk_still_waiting { strategy.timeout } else { waited };
        if delay > limit {
            return Vec::new();
        }

        let mut clauses = Vec::new();
        if limit > waited {
            let earlier_requests = SimDuration::ms(limit.as_ms() - waited.as_ms());
            clauses.push(format!("the SDK resent after {}", earlier_requests.human()));
        }
        if !late.is_outbound()
            && let Some(arrival) = request.arrives_at()
        {
            let transit = arrival.since(request.sent_at);
            let work = late.sent_at.since(arrival);
            let needs_transit = work + delay <= waited;
            if needs_transit {
                clauses.push(format!("{} took {}", message_name(self.trace, request), transit.human()));
            }
            if !work.is_zero() {
                clauses.push(format!("the service took {}", work.human()));
            }
        }
        clauses
    }
}
