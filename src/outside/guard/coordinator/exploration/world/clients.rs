//! Plays the clients in the guard's model checker, a test that tries every order of a few events.
//!
//! For example, a client makes request 0, cancels it at its timeout, and makes request 1 with reworded arguments. The
//! requests go to a real guard. The `observer`, which is the checker's referee, keeps the list of all requests.

use super::{ARGUMENTS, GuardIndex, PromiseResult, RequestIndex, World, request_id};
use crate::guard::coordinator::{CancellationReason, ProxyAction};
use crate::guard::decision::NewRequest;

impl World {
    pub(super) fn make_request(&mut self, guard: GuardIndex, arguments_index: usize) -> PromiseResult {
        // Advance the clock before and after the request, so that no other event has the same time. The guard compares
        // times to tell whether a reply came before the request or after it.
        let made_at = self.now + 1;
        self.now = made_at + 1;
        let must_send = self.observer.must_send_at_once(guard, arguments_index);
        self.observer.make_request(guard, arguments_index, made_at);
        let action = self.submit(self.observer.requests.len() - 1);
        if must_send && !matches!(action, Some(ProxyAction::Send { .. })) {
            return Err("a call was delayed although nothing had gone wrong");
        }
        self.perform(guard, action)
    }

    /// Hands the request to its guard. Returns `None` if the guard lets the request wait.
    pub(super) fn submit(&mut self, index: RequestIndex) -> Option<ProxyAction<RequestIndex>> {
        let request = &self.observer.requests[index];
        // Each request has its own idempotency key, as if a language model had made one up each time.
        let key = Some(index.to_string());
        let arguments_digest = ARGUMENTS[request.arguments_index].into();
        let incoming = NewRequest { arguments_digest, key, arrived_at: request.made_at, ..NewRequest::default() };
        let client_message = index;
        self.guards[request.guard].submit(&mut self.journal, request_id(index), client_message, incoming, self.now)
    }

    pub(super) fn cancel(&mut self, request: RequestIndex, reason: CancellationReason) {
        // Close any form that the guard is showing to a person for this request.
        self.question.take_if(|question| question.request == request);
        let guard = self.observer.requests[request].guard;
        self.guards[guard].cancel(&mut self.journal, &request_id(request), reason, self.now);
    }
}
