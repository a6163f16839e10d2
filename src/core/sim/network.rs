//! The simulated network. A message's delivery is decided when it is sent.
//!
//! For example, a request that is sent at 00:00 with a latency of 2 s queues `ScheduledAction::Request` for 00:02.
//! The event loop then passes that to `dispatch`. A lost message is recorded as sent, but nothing is queued for it.
//!
//! Three types describe how a message travels:
//!
//! - A `MessageDelivery` is what the fault plan asks for, such as "delayed by 90 s".
//! - A `RequestDelivery` is the plan for a request. It is usually `Once`, which wraps a `MessageDelivery`. A request
//!   can also be refused, copied or [leased](crate::model#terms).
//! - A `Delivery` is the result for a message that has been sent, such as "arrives at 01:30".

use super::Run;
use super::queue::{LookupQuery, LookupResult, ScheduledAction, ScheduledEvent, SentCall};
use crate::model::draw::{self, Stream};
use crate::model::fault::{MessageDelivery, RequestDelivery};
use crate::model::{AgentId, SimDuration};
use crate::trace::{Delivery, EventKind, Message, MessageId, Payload, Recorder, Response};

impl<R: Recorder> Run<'_, R> {
    /// Handles the next item from the queue.
    #[inline]
    pub(super) fn dispatch(&mut self, due: ScheduledEvent) {
        let ScheduledEvent { agent, message, what, .. } = due;
        match what {
            // The service looks at a request when it arrives, when an earlier request with its key has ended, and when
            // its own processing ends. One arm handles all three, so that `serve` is inlined only once.
            ScheduledAction::Request { call }
            | ScheduledAction::KeyWaitEnds { call }
            | ScheduledAction::ProcessingEnds { call } => {
                if let ScheduledAction::Request { .. } = what {
                    self.log_event(agent, EventKind::Arrived(message));
                }
                let has_finished_processing = matches!(what, ScheduledAction::ProcessingEnds { .. });
                self.serve(agent, message, call, has_finished_processing);
            }
            ScheduledAction::Response { call, answer } => {
                self.acknowledge(call, answer);
                self.on_response(message, call, answer);
            }
            ScheduledAction::Lookup { number } => self.serve_lookup(agent, message, number),
            ScheduledAction::LookupResult { to: in_reply_to, result } => {
                self.on_lookup_result(message, in_reply_to, result);
            }
            ScheduledAction::LeaseEnds { call, deliveries_left } => {
                self.deliver_again(agent, message, call, deliveries_left);
            }
            ScheduledAction::PersonChecksLedger => self.let_person_decide(),
        }
    }

    #[inline]
    pub(super) fn sent_call(&self, call: u32) -> SentCall {
        self.state.calls[call as usize - 1]
    }

    #[expect(clippy::inline_always, reason = "events that a recorder ignores are optimised away: twice as fast")]
    #[inline(always)]
    fn send(&mut self, agent: AgentId, payload: Payload, delivery: Delivery, on_arrival: ScheduledAction) -> MessageId {
        let id = MessageId::from_index(self.message_count);
        self.message_count += 1;
        if let Delivery::Arrives(at) = delivery {
            self.state.queue.push(ScheduledEvent { at, agent, message: id, what: on_arrival });
        }
        self.log_event(agent, EventKind::Sent(Message { id, agent, sent_at: self.now, delivery, payload }));
        id
    }

    #[expect(clippy::inline_always, reason = "hot path with few callers")]
    #[inline(always)]
    pub(super) fn send_request(&mut self, agent: AgentId, sent: SentCall) {
        let planned = match self.faults.call_at_index(sent.fault_index).map(|fault| fault.request) {
            None => MessageDelivery::Delivered,
            Some(RequestDelivery::Once(single)) if single != MessageDelivery::Reset => single,
            Some(unusual) => return self.send_repeated_or_broken_request(agent, sent.call, unusual),
        };
        let SentCall { attempt, call, key, args, .. } = sent;
        let request = Payload::Request { attempt, call, copy_of: None, key, args };
        let delivery = self.delivery(planned, Stream::Request, call);
        self.send(agent, request, delivery, ScheduledAction::Request { call });
    }

    #[expect(clippy::inline_always, reason = "hot path with few callers")]
    #[inline(always)]
    pub(super) fn send_response(&mut self, agent: AgentId, in_reply_to: MessageId, sent: SentCall, answer: Response) {
        let SentCall { attempt, call, fault_index, .. } = sent;
        let planned = self.faults.call_at_index(fault_index).map_or(MessageDelivery::Delivered, |fault| fault.response);
        let planned = self.unless_all_responses_are_lost(planned);
        if planned == MessageDelivery::Reset {
            return self.send_connection_error(agent, in_reply_to, call, ConnectionError::Reset);
        }
        let delivery = self.delivery(planned, Stream::Response, in_reply_to.number());
        let payload = Payload::Response { to: in_reply_to, attempt, call, answer };
        self.send(agent, payload, delivery, ScheduledAction::Response { call, answer });
    }

    pub(super) fn send_lookup(&mut self, agent: AgentId, attempt: u32, query: LookupQuery) -> MessageId {
        self.state.lookups.push(query);
        let number = u32::try_from(self.state.lookups.len()).unwrap_or(u32::MAX);
        let planned = self.faults.lookup(number).map_or(MessageDelivery::Delivered, |fault| fault.request);
        let is_reset = planned == MessageDelivery::Reset;
        let delivery = if is_reset { Delivery::Lost } else { self.delivery(planned, Stream::Lookup, number) };
        let lookup =
            self.send(agent, Payload::Lookup { attempt, number }, delivery, ScheduledAction::Lookup { number });

        // After a reset, the service never sees the lookup, and the client gets an error.
        if is_reset {
            let delivery = Delivery::Arrives(self.now + self.scenario.network.latency);
            let what = ScheduledAction::LookupResult { to: lookup, result: LookupResult::Failed };
            self.send(agent, Payload::LookupFailed { to: lookup }, delivery, what);
        }
        lookup
    }

    /// Sends a lookup's result or error.
    pub(super) fn send_lookup_result(
        &mut self,
        agent: AgentId,
        in_reply_to: MessageId,
        number: u32,
        result: LookupResult,
    ) {
        let planned = self.faults.lookup(number).map_or(MessageDelivery::Delivered, |fault| fault.response);
        let planned = self.unless_all_responses_are_lost(planned);
        // To the client, a reset result is a failed lookup.
        let (planned, result) = match planned {
            MessageDelivery::Reset => (MessageDelivery::Delivered, LookupResult::Failed),
            _ => (planned, result),
        };
        let delivery = self.delivery(planned, Stream::LookupResult, number);
        let payload = match result {
            // Only a real client learns whether there are `more` matches.
            LookupResult::Saw(found) => Payload::LookupResult { to: in_reply_to, found, more: false },
            LookupResult::Failed => Payload::LookupFailed { to: in_reply_to },
        };
        self.send(agent, payload, delivery, ScheduledAction::LookupResult { to: in_reply_to, result });
    }

    /// The delivery of a response: as `planned`, unless the circumstance `no-responses` loses them all.
    #[inline]
    fn unless_all_responses_are_lost(&self, planned: MessageDelivery) -> MessageDelivery {
        if self.rules.is_some_and(|rules| rules.loses_responses) { MessageDelivery::Lost } else { planned }
    }

    /// When a message that is sent now arrives.
    ///
    /// Each kind of message has its own `stream` of random numbers. A random delay uses the entry at position `number`.
    #[inline]
    fn delivery(&self, planned: MessageDelivery, stream: Stream, number: u32) -> Delivery {
        match planned {
            // `Reset` never gets here, because each caller handles it first.
            MessageDelivery::Delivered | MessageDelivery::Reset => {
                Delivery::Arrives(self.now + self.scenario.network.latency)
            }
            MessageDelivery::Delayed(delay) => Delivery::Arrives(self.now + delay),
            MessageDelivery::Drawn { from, to } => self.random_delivery(stream, number, from, to),
            MessageDelivery::Lost => Delivery::Lost,
        }
    }

    #[cold]
    fn random_delivery(&self, stream: Stream, number: u32, from: SimDuration, to: SimDuration) -> Delivery {
        let delay = draw::log_uniform(draw::bits(self.seed, stream, u64::from(number)), from, to);
        Delivery::Arrives(self.now + delay)
    }

    // ── Copies, leases and broken connections ────────────────────────────────────────────────────

    /// The slow path: a request that is repeated (copied or leased), or whose connection is reset or refused.
    #[inline(never)]
    fn send_repeated_or_broken_request(&mut self, agent: AgentId, call: u32, planned: RequestDelivery) {
        let SentCall { attempt, key, args, .. } = self.sent_call(call);
        let on_time = self.now + self.scenario.network.latency;
        let request = |copy_of| Payload::Request { attempt, call, copy_of, key, args };
        // Here, `Once` always means a reset connection: `send_request` has handled its other cases.
        let first_delivery = match planned {
            RequestDelivery::Once(_) | RequestDelivery::Refused => Delivery::Lost,
            RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. } => Delivery::Arrives(on_time),
        };
        let original = self.send(agent, request(None), first_delivery, ScheduledAction::Request { call });

        match planned {
            RequestDelivery::Copied { copies, apart } => {
                let mut delay = SimDuration::ZERO;
                for _ in 1..copies.get() {
                    delay = delay + apart;
                    let delivery = Delivery::Arrives(on_time + delay);
                    self.send(agent, request(Some(original)), delivery, ScheduledAction::Request { call });
                }
            }
            RequestDelivery::Leased { lease, deliveries } => {
                let what = ScheduledAction::LeaseEnds { call, deliveries_left: deliveries.get() - 1 };
                self.state.queue.push(ScheduledEvent { at: on_time + lease, agent, message: original, what });
            }
            // As above, `Once` means a reset connection.
            RequestDelivery::Once(_) => self.send_connection_error(agent, original, call, ConnectionError::Reset),
            RequestDelivery::Refused => self.send_connection_error(agent, original, call, ConnectionError::Refused),
        }
    }

    /// A response acknowledges a leased request and stops its redelivery. A connection error does not.
    #[inline]
    pub(super) fn acknowledge(&mut self, call: u32, answer: Response) {
        // An empty queue holds no lease. Testing that first saves reading the fault plan.
        if self.state.queue.is_empty() || matches!(answer, Response::Broken { .. }) {
            return;
        }
        let fault = self.faults.call_at_index(self.sent_call(call).fault_index);
        if fault.is_some_and(|fault| matches!(fault.request, RequestDelivery::Leased { .. })) {
            self.state.queue.end_lease(call);
        }
    }

    /// Redelivers a request whose lease expired, with a new lease if deliveries are left.
    #[cold]
    fn deliver_again(&mut self, agent: AgentId, original: MessageId, call: u32, deliveries_left: u32) {
        let SentCall { attempt, call, key, args, fault_index } = self.sent_call(call);
        let arrives = self.now + self.scenario.network.latency;
        let copy = Payload::Request { attempt, call, copy_of: Some(original), key, args };
        self.send(agent, copy, Delivery::Arrives(arrives), ScheduledAction::Request { call });

        if let Some(fault) = self.faults.call_at_index(fault_index)
            && let RequestDelivery::Leased { lease, .. } = fault.request
            && deliveries_left > 1
        {
            let what = ScheduledAction::LeaseEnds { call, deliveries_left: deliveries_left - 1 };
            self.state.queue.push(ScheduledEvent { at: arrives + lease, agent, message: original, what });
        }
    }

    /// Sends the client a connection error instead of a response.
    #[cold]
    fn send_connection_error(&mut self, agent: AgentId, in_reply_to: MessageId, call: u32, error: ConnectionError) {
        let attempt = self.sent_call(call).attempt;
        let latency = self.scenario.network.latency;
        let arrives = match error {
            // The client learns of a refusal only after a round trip.
            ConnectionError::Refused => self.now + latency + latency,
            ConnectionError::Reset => self.now + latency,
        };
        let answer = Response::Broken { refused: error == ConnectionError::Refused };
        let payload = Payload::Response { to: in_reply_to, attempt, call, answer };
        self.send(agent, payload, Delivery::Arrives(arrives), ScheduledAction::Response { call, answer });
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ConnectionError {
    Refused,
    Reset,
}
