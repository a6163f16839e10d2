//! May the tool run after an earlier write was left in doubt? The guard's model checker, a test with simulated clients,
//! fails if the guard sends such a *possible retry* without a warning.
//!
//! A *write* is one execution of the tool. Suppose that a write emails "Hello", and its client times out. If the client
//! now asks for "Hi", the model may only have reworded its email. So "Hi" may run only after a warning about the write.

use super::{Observer, PromiseResult, Request, WriteSet};

impl Observer {
    /// `at_risk` holds the earlier writes that may have taken effect without the client's knowledge.
    pub(super) fn check_possible_retries(&self, at_risk: WriteSet, request: &Request) -> PromiseResult {
        let possibly_retried = at_risk.filter(|write| self.is_possible_retry(write, request));
        if !possibly_retried.all(|write| self.may_send_possible_retry(write, request)) {
            return Err("a possible retry was sent without a warning");
        }
        Ok(())
    }

    fn is_possible_retry(&self, write: usize, request: &Request) -> bool {
        if !request.known_when_made.ever_in_doubt.contains(write) {
            return false;
        }
        // In the write's working directory, both "Hello" and "Hi" are suspected. In another directory, only "Hello" is.
        self.is_same_directory(write, request.guard) || self.has_arguments(write, request.arguments_index)
    }

    fn may_send_possible_retry(&self, write: usize, request: &Request) -> bool {
        let known = request.known_when_made;
        if self.is_blocked_by_strict_mode(write) {
            return false;
        }
        // A result has arrived since the timeout, so "Hi" needs no warning. This set holds errors such as "disk full",
        // and also a late "sent". A second "Hello" must still pass the separate check for repeats.
        if known.apparent_failures.contains(write) {
            return true;
        }
        if self.is_same_directory(write, request.guard) {
            // Any warning about the write will do, even one that answered a reworded request.
            known.warned_about.contains(write)
        } else {
            // In another directory, only "Hello" is suspected, so the warning must have answered a "Hello".
            known.warned_with_same_arguments.contains(write)
        }
    }
}
