//! A client under `retryscope lab` has sent a write request, or *call*. This file admits it into the current run.
//!
//! Suppose that the client sends `POST /orders` under `--fault lost-ack`:
//!
//! 1. Its secrets are masked, because the run's trace can be shown and saved.
//! 2. The lab decides whether this call gets the fault.
//! 3. The ledger assigns the call to a task by its *identity*: the caller, route, key and payload.
//! 4. The call goes to `live`, the simulator that injects the faults and records the trace.
//! 5. The client is stored as a [`Waiter`], until the simulator delivers or loses its response.

use retryscope_core::internal::live::declare_next_write;
use retryscope_core::model::AgentId;
use retryscope_core::sim::live::Full;

use super::State;
use super::waiter::{Responder, Waiter};
use crate::evidence::Counting;
use crate::http::broken::Breaker;
use crate::lab::engine::aim::{self, WriteDetection};
use crate::lab::engine::call::Call;
use crate::lab::engine::{CallHooks, Ticket, UrlWrite, ledger_index};

impl State {
    /// Accepts a call, whose result is later sent through `responder`. `hooks` are callbacks for events on its way.
    ///
    /// Returns the call's ID, or `Full` if the run is ending or has reached a size limit.
    pub(in crate::lab::engine) fn add_call(
        &mut self,
        mut call: Call,
        hooks: CallHooks,
        responder: Responder,
    ) -> Result<Ticket, Full> {
        // Some faults send a *substitute* for a lost response, such as a gateway's 502. Sending the call uses up its
        // fault, so read the substitute first.
        let mut waiter = Waiter {
            responder,
            hooks,
            sent_at: self.live.now(),
            substitute: self.next_substitute(),
            // Lets a fault cut off the body of this request's response.
            breaker: Breaker::current(),
            partial_response: None,
        };

        if self.current.is_closed {
            return Err(Full);
        }
        let masking = self.mask_secrets(&mut call);
        let is_over_limit = masking.is_err() || !self.live.accepts(call.key.as_deref());
        if is_over_limit {
            if let Some(ledger) = self.ledger() {
                ledger.record_dropped_write();
            }
            return Err(Full);
        }

        self.start_clock();
        // The report says where the client puts its keys, such as in the header `Idempotency-Key`.
        if let Some(key) = call.found_key.take() {
            self.current.key_places.add(key);
        }
        self.record_if_assumed_write(&call);

        self.aim_fault(&call);
        self.assign_task(&call);
        self.update_task_limit();
        let number = self.send_to_simulator(call, &waiter.hooks)?;
        // `attempts` already has the HTTP request, to compare it with its retries. Link that request to this call.
        self.current.attempts.assign_call(ledger_index(number));

        // Keep the client and its hooks until the simulator emits something for them.
        let ticket = Ticket { run: self.run, call: number };
        _ = waiter.hooks.ticket.set(ticket);
        if let Some(forward_to_real_service) = waiter.hooks.work.take() {
            self.current.forwarders.insert(number, forward_to_real_service);
        }
        self.current.waiters.insert(number, waiter);
        Ok(ticket)
    }

    /// Without a count or `--match`, the lab only assumes that a request such as `POST /login` is a write. The report
    /// warns if it has assumed that of several kinds of request.
    fn record_if_assumed_write(&mut self, call: &Call) {
        let needs_match_option = self.write_detection() == WriteDetection::OnlyMatchOption;
        let is_selected_by_match_option = call.identity.is_declared_write();
        if needs_match_option && !is_selected_by_match_option {
            self.current.assumed_write_kinds.insert(call.identity.kind());
        }
    }

    /// A fault that is meant for the first write would be wasted on a login before it. So `aim` tells the simulator
    /// whether this call gets the fault.
    fn aim_fault(&mut self, call: &Call) {
        // `evidence` holds the ledger. Only the deprecated `Engine::work_elsewhere` runs without one.
        let Some(evidence) = &self.evidence else { return };
        if aim::is_aimed(&self.setup) {
            let write_detection = self.write_detection();
            self.current.aim.before_call(&call.identity, write_detection, &evidence.ledger, &mut self.live);
        }
    }

    /// Adds the call to the ledger, and tells the simulator which task the ledger chose.
    fn assign_task(&mut self, call: &Call) {
        let Some(ledger) = self.ledger() else { return };
        let task = ledger.add_call(&call.identity);
        self.live.assign_next_call(task);
    }

    /// Under `--expect 2`, the trace marks the effect of a third task as a duplicate. If a reworded retry has taken
    /// effect meanwhile, that mark could hit an innocent task. So compute the limit anew from the effects so far.
    fn update_task_limit(&mut self) {
        let Some(evidence) = &mut self.evidence else { return };
        evidence.sync_mock_effects(&self.live);
        self.live.limit_tasks(self.task_limit());
    }

    /// Returns the call's number, counted from 1.
    fn send_to_simulator(&mut self, call: Call, hooks: &CallHooks) -> Result<u32, Full> {
        // A repeated `PUT /files/a` only overwrites the file. To see that, the mock must know which URL a call changes.
        if let Some(UrlWrite::Resource(write)) = call.url_write {
            declare_next_write(&mut self.live, write);
        }

        // The hook `in_hand` sends an MCP client a progress notification when its request reaches the service.
        let wants_progress = hooks.in_hand.is_some();
        let number = self.live.request(AgentId::default(), call.key.as_deref(), call.args, wants_progress)?;

        // A PUT with a query may append, so the mock counts its repeat as a second effect. The report explains that.
        if let Some(UrlWrite::PutWithQuery(request)) = call.url_write {
            self.current.puts_with_query.insert(number, request);
        }
        Ok(number)
    }

    /// The payment mock echoes the real arguments to its client, so it stores them. That fails if its store is full.
    fn mask_secrets(&mut self, call: &mut Call) -> Result<(), Full> {
        if self.is_payment_mock() {
            return self.current.secrets.mask_payment(call);
        }
        self.current.secrets.mask_call(call);
        Ok(())
    }

    /// How the lab can tell a write, such as `POST /orders`, from another request, such as `POST /login`.
    fn write_detection(&self) -> WriteDetection {
        if self.is_payment_mock() {
            WriteDetection::PaymentApiRoutes
        } else if self.upstream.as_ref().is_some_and(|link| link.counting == Counting::Total) {
            WriteDetection::Count
        } else {
            WriteDetection::OnlyMatchOption
        }
    }

    /// The lab mocks a payment API, unless the user has passed `--upstream` or `--any-path`.
    const fn is_payment_mock(&self) -> bool {
        self.upstream.is_none() && !self.is_any_path
    }
}
