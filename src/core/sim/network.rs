//! The simulated network. A message's delivery is decided when it is sent.
//!
//! For example, a request that is sent at 00:00 with a latency of 2 s puts `Step::Request` into the queue for 00:02.
//! The event loop then passes that to `dispatch`. A lost message is recorded as sent, but nothing is queued for it.
//!
//! A *leased* request comes through a message queue, which delivers it again unless a response arrives in time.

use super::Run;
use super::queue::{LookupQuery, LookupResult, PendingCall, ScheduledEvent, Step};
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
            Step::Request(call) | Step::Again(call) | Step::Done(call) => {
                if let Step::Request(_) = what {
                    self.record(agent, EventKind::Arrived(message));
                }
                let is_processed = matches!(what, Step::Done(_));
                self.serve(agent, message, call, is_processed);
            }
            Step::Response { call, answer } => {
                self.acknowledge(call, answer);
                self.on_response(message, call, answer);
            }
            Step::Lookup(number) => self.serve_lookup(agent, message, number),
            Step::Finding { to, result } => self.on_lookup_result(message, to, result),
            Step::LeaseEnds { call, left } => self.deliver_again(agent, message, call, left),
            Step::PersonLooks => self.let_person_decide(),
        }
    }

    /// A response acknowledges a leased request and stops its redelivery. A connection error does not.
    #[inline]
    pub(super) fn acknowledge(&mut self, call: u32, answer: Response) {
        // The empty queue is only a shortcut: it holds no lease to end.
        if self.state.queue.is_empty() || matches!(answer, Response::Broken { .. }) {
            return;
        }
        let fault = self.faults.call_at_index(self.pending(call).fault);
        if fault.is_some_and(|fault| matches!(fault.request, RequestDelivery::Leased { .. })) {
            self.state.queue.end_lease(call);
        }
    }

    /// Redelivers a request whose lease expired, with a new lease if deliveries are left.
    #[cold]
    fn deliver_again(&mut self, agent: AgentId, original: MessageId, call: u32, left: u32) {
        let PendingCall { attempt, call, key, args, fault } = self.pending(call);
        let arrives = self.now + self.scenario.network.latency;
        let copy = Payload::Request { attempt, call, copy_of: Some(original), key, args };
        self.send(agent, copy, Delivery::Arrives(arrives), Step::Request(call));
        if let Some(RequestDelivery::Leased { lease, .. }) = self.faults.call_at_index(fault).map(|fault| fault.request)
            && left > 1
        {
            let what = Step::LeaseEnds { call, left: left - 1 };
            self.state.queue.push(ScheduledEvent { at: arrives + lease, agent, message: original, what });
        }
    }

    /// Sends the client a connection error instead of a response. The connection was either `refused`, which the client
    /// learns after a round trip, or else reset.
    #[cold]
    fn send_connection_error(&mut self, agent: AgentId, to: MessageId, call: u32, refused: bool) {
        let attempt = self.pending(call).attempt;
        let latency = self.scenario.network.latency;
        let arrives = if refused { self.now + latency + latency } else { self.now + latency };
        let answer = Response::Broken { refused };
        let payload = Payload::Response { to, attempt, call, answer };
        self.send(agent, payload, Delivery::Arrives(arrives), Step::Response { call, answer });
    }

    #[inline]
    pub(super) fn pending(&self, call: u32) -> PendingCall {
        self.state.calls[call as usize - 1]
    }

    #[expect(clippy::inline_always, reason = "events that a recorder ignores are optimised away: twice as fast")]
    #[inline(always)]
    fn send(&mut self, agent: AgentId, payload: Payload, delivery: Delivery, what: Step) -> MessageId {
        let id = MessageId::from_index(self.messages);
        self.messages += 1;
        if let Delivery::Arrives(at) = delivery {
            self.state.queue.push(ScheduledEvent { at, agent, message: id, what });
        }
        self.record(agent, EventKind::Sent(Message { id, agent, sent_at: self.now, delivery, payload }));
        id
    }

    #[expect(clippy::inline_always, reason = "hot path with few callers")]
    #[inline(always)]
    pub(super) fn send_request(&mut self, agent: AgentId, pending: PendingCall) {
        let delivery = match self.faults.call_at_index(pending.fault).map(|fault| fault.request) {
            None => MessageDelivery::Delivered,
            Some(RequestDelivery::Once(delivery)) if delivery != MessageDelivery::Reset => delivery,
            Some(delivery) => return self.send_faulty_request(agent, pending.call, delivery),
        };
        let PendingCall { attempt, call, key, args, .. } = pending;
        let request = Payload::Request { attempt, call, copy_of: None, key, args };
        let delivery = self.delivery(delivery, Stream::Request, call);
        self.send(agent, request, delivery, Step::Request(call));
    }

    /// The slow path: a request that is copied, leased, reset or refused.
    #[inline(never)]
    fn send_faulty_request(&mut self, agent: AgentId, call: u32, delivery: RequestDelivery) {
        let PendingCall { attempt, key, args, .. } = self.pending(call);
        let on_time = self.now + self.scenario.network.latency;
        let request = |copy_of| Payload::Request { attempt, call, copy_of, key, args };
        // Here, `Once` always means a reset connection: `send_request` has handled its other cases.
        let first = match delivery {
            RequestDelivery::Once(_) | RequestDelivery::Refused => Delivery::Lost,
            RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. } => Delivery::Arrives(on_time),
        };
        let original = self.send(agent, request(None), first, Step::Request(call));

        match delivery {
            RequestDelivery::Copied { copies, apart } => {
                let mut behind = SimDuration::ZERO;
                for _ in 1..copies.get() {
                    behind = behind + apart;
                    let delivery = Delivery::Arrives(on_time + behind);
                    self.send(agent, request(Some(original)), delivery, Step::Request(call));
                }
            }
            RequestDelivery::Leased { lease, deliveries } => {
                let what = Step::LeaseEnds { call, left: deliveries.get() - 1 };
                self.state.queue.push(ScheduledEvent { at: on_time + lease, agent, message: original, what });
            }
            RequestDelivery::Once(_) => self.send_connection_error(agent, original, call, false),
            RequestDelivery::Refused => self.send_connection_error(agent, original, call, true),
        }
    }

    #[expect(clippy::inline_always, reason = "hot path with few callers")]
    #[inline(always)]
    pub(super) fn send_response(&mut self, agent: AgentId, to: MessageId, pending: PendingCall, answer: Response) {
        let PendingCall { attempt, call, fault, .. } = pending;
        let delivery = self.faults.call_at_index(fault).map_or(MessageDelivery::Delivered, |fault| fault.response);
        let delivery = self.unless_all_are_lost(delivery);
        if delivery == MessageDelivery::Reset {
            return self.send_connection_error(agent, to, call, false);
        }
        let delivery = self.delivery(delivery, Stream::Response, to.number());
        let payload = Payload::Response { to, attempt, call, answer };
        self.send(agent, payload, delivery, Step::Response { call, answer });
    }

    pub(super) fn send_lookup(&mut self, agent: AgentId, attempt: u32, query: LookupQuery) -> MessageId {
        self.state.queries.push(query);
        let number = u32::try_from(self.state.queries.len()).unwrap_or(u32::MAX);
        let delivery = self.faults.lookup(number).map_or(MessageDelivery::Delivered, |fault| fault.request);
        let is_reset = delivery == MessageDelivery::Reset;
        let delivery = if is_reset { Delivery::Lost } else { self.delivery(delivery, Stream::Lookup, number) };
        let to = self.send(agent, Payload::Lookup { attempt, number }, delivery, Step::Lookup(number));
        if is_reset {
            let delivery = Delivery::Arrives(self.now + self.scenario.network.latency);
            let what = Step::Finding { to, result: LookupResult::Failed };
            self.send(agent, Payload::LookupFailed { to }, delivery, what);
        }
        to
    }

    /// Sends a lookup's result or error.
    pub(super) fn send_lookup_result(&mut self, agent: AgentId, to: MessageId, number: u32, result: LookupResult) {
        let delivery = self.faults.lookup(number).map_or(MessageDelivery::Delivered, |fault| fault.response);
        let delivery = self.unless_all_are_lost(delivery);
        // To the client, a reset result is a failed lookup.
        let (delivery, result) = match delivery {
            MessageDelivery::Reset => (MessageDelivery::Delivered, LookupResult::Failed),
            delivery => (delivery, result),
        };
        let delivery = self.delivery(delivery, Stream::Finding, number);
        let payload = match result {
            LookupResult::Saw(found) => Payload::Finding { to, found, more: false },
            LookupResult::Failed => Payload::LookupFailed { to },
        };
        self.send(agent, payload, delivery, Step::Finding { to, result });
    }

    /// The delivery of a response: as `planned`, unless the circumstance `no-responses` loses them all.
    #[inline]
    fn unless_all_are_lost(&self, planned: MessageDelivery) -> MessageDelivery {
        if self.rules.is_some_and(|rules| rules.loses_responses) { MessageDelivery::Lost } else { planned }
    }

    /// When a message that is sent now arrives. `stream` and `number` select the draw for a random delay.
    #[inline]
    fn delivery(&self, delivery: MessageDelivery, stream: Stream, number: u32) -> Delivery {
        match delivery {
            MessageDelivery::Delivered | MessageDelivery::Reset => {
                Delivery::Arrives(self.now + self.scenario.network.latency)
            }
            MessageDelivery::Delayed(delay) => Delivery::Arrives(self.now + delay),
            MessageDelivery::Drawn { from, to } => self.drawn(stream, number, from, to),
            MessageDelivery::Lost => Delivery::Lost,
        }
    }

    #[cold]
    fn drawn(&self, stream: Stream, number: u32, from: SimDuration, to: SimDuration) -> Delivery {
        let delay = draw::log_uniform(draw::bits(self.seed, stream, u64::from(number)), from, to);
        Delivery::Arrives(self.now + delay)
    }
}
