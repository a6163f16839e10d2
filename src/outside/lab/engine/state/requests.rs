//! Admits a *call*, which is one write request, into the current run.
//!
//! The call goes to `live`, the simulator that injects the faults, and to the `Ledger`, which decides the verdict. The
//! ledger groups calls into tasks by their *identity*: the caller, route, key and payload.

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
    /// Accepts a call, whose result is later sent through `responder`. Returns `Full` if the run takes no more calls,
    /// because it is ending or has reached a size limit.
    pub(in crate::lab::engine) fn add_call(
        &mut self,
        mut call: Call,
        hooks: CallHooks,
        responder: Responder,
    ) -> Result<Ticket, Full> {
        // This comes first, because `next_substitute` reads the fault for the next call, and sending uses it up.
        let mut waiter = Waiter {
            responder,
            hooks,
            sent_at: self.live.now(),
            substitute: self.next_substitute(),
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
        if let Some(key) = call.found_key.take() {
            self.current.key_places.add(key);
        }
        self.aim_fault_and_assign_task(&call);
        let number = self.send_to_simulator(call, &waiter.hooks)?;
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

    /// Returns the call's number.
    fn send_to_simulator(&mut self, call: Call, hooks: &CallHooks) -> Result<u32, Full> {
        // A repeated `PUT /files/a` only overwrites the file. To see that, the mock must know which URL a call changes.
        if let Some(UrlWrite::Resource(write)) = call.url_write {
            declare_next_write(&mut self.live, write);
        }

        let CallHooks { in_hand: on_arrival, .. } = hooks;
        let number = self.live.request(AgentId::default(), call.key.as_deref(), call.args, on_arrival.is_some())?;

        // A PUT with a query may append instead, so a repeat counts twice. Remember it, so that the report can say why.
        if let Some(UrlWrite::PutWithQuery(request)) = call.url_write {
            self.current.puts_with_query.insert(number, request);
        }
        Ok(number)
    }

    /// Tells the simulator whether its next call gets the fault, and to which task that call belongs.
    fn aim_fault_and_assign_task(&mut self, call: &Call) {
        let write_detection = self.write_detection();
        // If only `--match` could show that this is a write, and it does not, the report may have to warn of that.
        if write_detection == WriteDetection::OnlyMatchOption && !call.identity.is_declared_write() {
            self.current.assumed_write_kinds.insert(call.identity.kind());
        }

        if let Some(evidence) = &mut self.evidence {
            // An *aimed* fault is meant for the first real write, and skips a login that comes before it.
            if aim::is_aimed(&self.setup) {
                self.current.aim.before_call(&call.identity, write_detection, &evidence.ledger, &mut self.live);
            }
            self.live.assign_next_call(evidence.ledger.add_call(&call.identity));

            // The number of tasks that the trace may show depends on the effects so far.
            evidence.sync_mock_effects(&self.live);
            self.live.limit_tasks(self.task_limit());
        }
    }

    /// The payment mock also stores the unmasked arguments, and fails if that store is full.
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

    const fn is_payment_mock(&self) -> bool {
        self.upstream.is_none() && !self.is_any_path
    }
}
