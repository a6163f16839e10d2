//! Passes what the simulator emits to the real clients and to the real service.
//!
//! While a call passes through the simulated network, its real client is stored as a *waiter*. For example, a client
//! sends `POST /orders` through the lab's proxy:
//!
//! 1. When the simulated request arrives, the simulator announces that with `InHand`. It then emits `Work`, which tells
//!    the proxy to forward the real request.
//! 2. The service's response goes into the simulator, which emits `Answer`, or `Lost` if a fault loses the response.
//! 3. Once no further copy of the request can arrive, the simulator emits `Over`.
//!
//! Without a real service, the simulator itself plays a mock payment API, so there is no `Work`.
//!
//! That mock also answers lookups, such as `GET /charges`. A lookup has no waiter, only a channel in
//! `lookup_responders`, and ends with `Found` or `LookupLost`.

use retryscope_core::model::Time;
use retryscope_core::sim::live::Outgoing;
use retryscope_core::trace::{Refusal, Response};

use super::EngineState;
use super::losses::OnConnectionBreak;
use crate::lab::engine::shortfall::is_delayed;
use crate::lab::engine::{CallHooks, Dispatch, LossMode, call_index};

impl EngineState {
    /// Acts on everything that the simulator has emitted. `Engine::update` calls this after each change.
    pub(in crate::lab::engine) fn deliver_outgoing(&mut self) {
        while let Some(outgoing) = self.simulator.take_outgoing() {
            match outgoing {
                Outgoing::Answer { call, answer, .. } => self.respond(call, answer),
                // The response to a lookup, such as `GET /charges`.
                Outgoing::Found { lookup, found, .. } => {
                    let Some(client) = self.current_run.lookup_responders.remove(&lookup) else { continue };
                    // `found` has the matching charges, or is `None` if the mock answered with an error.
                    let response = found.map(|matches| {
                        // The simulator holds the arguments with secrets masked, but the client needs the real values.
                        let first_page = matches.first.into_iter().filter_map(|id| self.unmasked_charge(id)).collect();
                        let total_matches = matches.count;
                        (total_matches, first_page)
                    });
                    _ = client.send(response);
                }
                // The arrival hook sends a progress notification to an MCP client that has asked for one.
                Outgoing::InHand { call } => {
                    if let Some(arrival_hook) = self.hooks(call).and_then(CallHooks::take_arrival_hook) {
                        arrival_hook();
                    }
                }
                Outgoing::Lost { call } => self.show_loss_to_client(call),
                // With `--lost hold`, the connection stays open until the client times out.
                Outgoing::LookupLost { .. } if self.setup.lost == LossMode::Hold => {}
                Outgoing::LookupLost { lookup } => {
                    self.simulator.reset_lookup_connection(lookup);
                    // Dropping the responder resets the real connection too.
                    self.current_run.lookup_responders.remove(&lookup);
                }
                Outgoing::Work { call, request } => {
                    if let Some(forward) = self.current_run.forwarders.get(&call) {
                        forward(Dispatch { run: self.run_number, call, request });
                    }
                }
                Outgoing::Over { call } => _ = self.current_run.forwarders.remove(&call),
            }
        }
    }

    /// Passes a response to the mock or proxy that submitted the call, which then writes it to the real client.
    fn respond(&mut self, call: u32, simulated: Response) {
        self.record_call_result(call, simulated);
        let Some(waiter) = self.current_run.waiters.remove(&call) else { return };
        self.record_seen_by_client(call, simulated, waiter.sent_at);

        // `Broken` means that the simulated connection broke. The waiter says how to show that to the real client.
        let response = match simulated {
            Response::Broken { .. } => match waiter.on_connection_break {
                // Dropping the waiter without a response resets the client's connection.
                OnConnectionBreak::Reset => return,
                // Under the fault `broken-response`, the lab's HTTP server takes the whole response, and sends a part.
                OnConnectionBreak::SendUntilCut(whole_response) => whole_response,
                // A real service broke off its own response, and the proxy relays the part that arrived. `refused` is
                // false because the service did accept the connection.
                OnConnectionBreak::RelayUpstreamBytes => Response::Broken { refused: false },
            },
            intact => intact,
        };

        // This is kept for the report, which checks whether the last call ended in an error.
        let is_error_response = !matches!(response, Response::Success { .. } | Response::Broken { .. });
        if is_error_response {
            self.current_run.last_error_call = Some(call);
        }

        let charge = match response {
            Response::Success { charge: Some(id), .. } => self.unmasked_charge(id),
            _ => None,
        };
        _ = waiter.responder.send(Ok((response, charge)));
    }

    /// Records whether the call was rejected, succeeded, or left its effect unknown, even if its client has left. The
    /// lab needs to know, because a request that follows a failure may be a retry.
    fn record_call_result(&mut self, call: u32, simulated: Response) {
        // A run is closed once its client has finished. A success after that comes too late for the client to see.
        let succeeded = matches!(simulated, Response::Success { .. }) && !self.current_run.is_closed;
        let ledger = self.ledger_mut();
        if matches!(simulated, Response::Refused(_)) {
            ledger.reject_call(call_index(call));
        } else {
            // If `succeeded` is false, as after a 500, the effect is unknown.
            ledger.end_call(call_index(call), succeeded);
        }
    }

    /// Records that a response has reached a client that was still connected.
    fn record_seen_by_client(&mut self, call: u32, simulated: Response, sent_at: Time) {
        match simulated {
            // The lab can inject its fault again if the first injection only hit a login. A success tells it that the
            // client has got past that login, so that the next request may be the write to test.
            Response::Success { .. } => self.current_run.fault_aim.record_client_saw_success(),
            // A refused idempotency key may explain a failed run.
            Response::Refused(
                refusal @ (Refusal::KeyMissing | Refusal::KeyReused | Refusal::KeysUnsupported | Refusal::AlreadyUsed),
            ) => self.current_run.key_refusal = Some(refusal),
            Response::Refused(Refusal::Status { status: 400 | 412 | 422 }) => {
                self.current_run.last_invalid_call = Some(call);
            }
            _ => {}
        }

        // If a fault delayed this call, record how long the client waited. The client did not time out, so the report
        // may say that the delay was too short.
        if !self.current_run.is_closed && is_delayed(&self.simulator, call) {
            self.current_run.waits_for_delayed_responses.insert(call, self.simulator.now().since(sent_at));
        }
    }

    pub(super) fn hooks(&mut self, call: u32) -> Option<&mut CallHooks> {
        self.current_run.waiters.get_mut(&call).map(|waiter| &mut waiter.hooks)
    }
}
