//! Passes what the simulator (`live`) emits to the real clients: a response, or the loss of one.
//!
//! A *call* is one write request. The simulator numbers calls from 1, and the ledger from 0. A *waiter* is the client
//! that waits for a call's response. Dropping a waiter without a response resets the client's connection.
//!
//! For example, the fault `broken-response` takes these steps:
//!
//! 1. The simulator emits `Lost`. `break_response` saves the lost response as the waiter's `partial_response`, arranges
//!    for its HTTP body to end early, and resets the simulated connection.
//! 2. The simulator emits an `Answer` of `Broken`. `respond` sends the saved response, of which the client gets a part.
//!
//! `respond` also records facts in `current`, the state of this run, for the final report:
//!
//! | Field | What the report learns from it |
//! |---|---|
//! | `aim` | The client has had a success since the fault chose its target. |
//! | `key_refusal` | The mock refused the client's idempotency key, which may explain a failed run. |
//! | `outlasted_delays` | The client waited for a delayed call to the end, instead of timing out. |
//! | `last_error_call` | If this is the run's last call, the client stopped after an error. |

use hyper::StatusCode;
use retryscope_core::internal::live::{fail_at_gateway, lost_response};
use retryscope_core::sim::live::Outgoing;
use retryscope_core::trace::{Refusal, Response};

use super::State;
use crate::lab::config::faults::LostResponseSubstitute;
use crate::lab::engine::reach::is_delayed;
use crate::lab::engine::{CallError, CallHooks, Dispatch, LossMode};

const BROKEN_RESPONSE: &str =
    "The service sent a broken response: its connection ended within the body. The lab passed on the part that it got.";

impl State {
    /// Acts on everything that the simulator has emitted.
    pub(in crate::lab::engine) fn deliver_outgoing(&mut self) {
        while let Some(outgoing) = self.live.take_outgoing() {
            match outgoing {
                Outgoing::Answer { call, answer, .. } => self.respond(call, answer),
                Outgoing::Found { lookup, found, .. } => {
                    if let Some(respond) = self.current.lookups.remove(&lookup) {
                        let charges =
                            |first_page: Vec<_>| first_page.into_iter().filter_map(|id| self.charge(id)).collect();
                        _ = respond.send(found.map(|matches| (matches.count, charges(matches.first))));
                    }
                }
                // The request has reached the service.
                Outgoing::InHand { call } => {
                    if let Some(on_arrival) = self.hooks(call).and_then(|hooks| hooks.in_hand.take()) {
                        on_arrival();
                    }
                }
                Outgoing::Lost { call } => self.lose_response(call),
                // With `--lost hold`, the connection stays open until the client times out.
                Outgoing::LookupLost { .. } if self.setup.lost == LossMode::Hold => {}
                Outgoing::LookupLost { lookup } => {
                    self.live.reset_lookup_connection(lookup);
                    self.current.lookups.remove(&lookup);
                }
                // A proxy forwards the request to the real service once per delivery, until the call is over.
                Outgoing::Work { call, request } => {
                    if let Some(forward) = self.current.forwarders.get(&call) {
                        forward(Dispatch { run: self.run, call, request });
                    }
                }
                Outgoing::Over { call } => _ = self.current.forwarders.remove(&call),
            }
        }
    }

    fn respond(&mut self, call: u32, answer: Response) {
        if let (Response::Refused(_), Some(ledger)) = (answer, self.ledger()) {
            ledger.reject_call(call as usize - 1);
        }
        // A response after the client has finished acknowledges nothing, even if the connection is still open.
        let has_client_finished = self.current.is_closed;
        let succeeded = matches!(answer, Response::Success { .. }) && !has_client_finished;
        self.end_call(call, succeeded);

        let Some(waiter) = self.current.waiters.remove(&call) else { return };
        match answer {
            Response::Success { .. } => self.current.aim.record_success(),
            Response::Refused(
                refusal @ (Refusal::KeyMissing | Refusal::KeyReused | Refusal::KeyNotTaken | Refusal::AlreadyUsed),
            ) => self.current.key_refusal = Some(refusal),
            _ => {}
        }
        if !self.current.is_closed && is_delayed(&self.live, call) {
            self.current.outlasted_delays.insert(call, self.live.now().since(waiter.sent_at));
        }

        // `Broken` does not say whether the client gets part of a response first. `partial_response` decides that.
        let to_send = match (answer, waiter.partial_response) {
            (Response::Broken { .. }, Some(partial)) => partial,
            // Dropping the waiter resets its connection.
            (Response::Broken { .. }, None) => return,
            (whole, _) => whole,
        };
        let charge = match to_send {
            Response::Broken { .. } => None,
            Response::Success { charge, .. } => charge.and_then(|charge| self.charge(charge)),
            _ => {
                self.current.last_error_call = Some(call);
                None
            }
        };
        _ = waiter.respond.send(Ok((to_send, charge)));
    }

    fn hooks(&mut self, call: u32) -> Option<&mut CallHooks> {
        self.current.waiters.get_mut(&call).map(|waiter| &mut waiter.hooks)
    }

    /// Shows a client that it will get no response, in the way that the fault or else `--lost` asks for.
    fn lose_response(&mut self, call: u32) {
        // The fault also loses any partial response from the real service.
        if let Some(waiter) = self.current.waiters.get_mut(&call) {
            waiter.partial_response = None;
        }

        let substitute = self.current.waiters.get(&call).and_then(|waiter| waiter.substitute);
        match substitute {
            Some(LostResponseSubstitute::GatewayError(status)) => self.fail_at_gateway(call, status),
            Some(LostResponseSubstitute::BrokenResponse) => self.break_response(call),
            // The connection stays open until the client times out.
            None if self.setup.lost == LossMode::Hold => {}
            None => self.end_connection(call),
        }
    }

    /// Resets the simulated connection. If the client can resume its event stream, only that stream is cut, and the
    /// call stays open.
    fn end_connection(&mut self, call: u32) {
        match self.hooks(call).and_then(|hooks| hooks.cut.take()) {
            Some(cut_resumable_stream) => cut_resumable_stream(),
            None => self.live.reset_connection(call),
        }
    }

    fn fail_at_gateway(&mut self, call: u32, status: StatusCode) {
        fail_at_gateway(&mut self.live, call);
        if let Some(waiter) = self.current.waiters.remove(&call) {
            self.current.last_error_call = Some(call);
            _ = waiter.respond.send(Err(CallError::Gateway(status)));
        }
    }

    /// Cuts the response short. Tripping the `breaker` makes an HTTP body end early. An event stream that has already
    /// begun has no breaker, and ending its connection is enough.
    fn break_response(&mut self, call: u32) {
        if let Some(waiter) = self.current.waiters.get_mut(&call)
            && let Some(breaker) = &waiter.breaker
        {
            breaker.trip();
            waiter.partial_response = lost_response(&self.live, call);
        }
        self.end_connection(call);
    }

    /// Lets a client have the part of its response that the upstream sent.
    pub(in crate::lab::engine) fn pass_on_broken_response(&mut self, call: u32) {
        if let Some(waiter) = self.current.waiters.get_mut(&call) {
            waiter.partial_response = Some(Response::Broken { refused: false });
        }
        self.live.warn(BROKEN_RESPONSE);
    }
}
