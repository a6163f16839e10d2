//! The guard promises not to run a tool again unless the client has had the earlier result or a warning. The guard's
//! model checker, a test with simulated clients, checks that promise whenever the tool is about to run.
//!
//! There are up to two clients, each with its own guard. They may differ in their working directory, as for two
//! projects. Independently, they may differ in their environment variables, as for two databases.
//!
//! A *write* is one execution of the tool. A new request can duplicate an earlier write in two ways. Each has its own
//! check, and a request that fits both descriptions must pass both:
//!
//! - A *repeat* has the same arguments and the same directory as the write.
//! - A *possible retry* follows a write that was left in doubt, as by a timeout. It has the same directory or the same
//!   arguments, or both.
//!
//! Suppose that write 0 emails "Hello":
//!
//! | The client got | The new request | It is | The tool normally may run |
//! |---|---|---|---|
//! | "sent" | Anything | A new operation | At once |
//! | "no such contact" | "Hi" | A new operation | At once |
//! | "no such contact" | "Hello" | A repeat | After a warning |
//! | A timeout | "Hi" | A possible retry | After a warning |
//! | A timeout | "Hello" | A repeat and a possible retry | Not even after a warning |
//! | A timeout | "Hello", from another directory | A possible retry | After a warning |
//! | A timeout | "Hi", from another directory | A new operation | At once |
//!
//! Below, `write` is always the earlier write, and `request` is the new request. `request.known_when_made` holds the
//! outcomes that either client had got before that request, and the warnings that its own client may have got.

use super::{Observer, PromiseResult, Request, RequestStatus, WriteSet};

impl Observer {
    /// Fails if running the tool for this request may duplicate a write without the client's consent.
    pub(super) fn check_no_silent_repeat(&self, request_index: usize) -> PromiseResult {
        let request = &self.requests[request_index];
        let at_risk: WriteSet = self.all_writes().filter(|write| self.is_at_risk_of_duplicate(write, request));

        let repeated: WriteSet = at_risk.filter(|write| self.is_repeat(write, request));
        if repeated.any(|write| self.is_still_running(write)) {
            return Err("an operation was repeated while it was still running");
        }
        if !repeated.all(|write| self.may_send_repeat(write, request)) {
            return Err("an operation was repeated although the client did not know its outcome");
        }

        let possibly_retried: WriteSet = at_risk.filter(|write| self.is_possible_retry(write, request));
        if !possibly_retried.all(|write| self.may_send_possible_retry(write, request)) {
            return Err("a possible retry was sent without a warning");
        }
        Ok(())
    }

    /// Whether the write needs checking at all, whatever the arguments of the request.
    fn is_at_risk_of_duplicate(&self, write: usize, request: &Request) -> bool {
        let known = request.known_when_made;
        if !self.writes[write].may_have_effect() {
            return false;
        }
        // A client that has read "sent", and asks again, wants a second email.
        if known.successes.contains(write) {
            return false;
        }
        if self.has_same_env_vars(write, request.guard) {
            return true;
        }

        // A write with other environment variables is normally someone else's. The exception is a client that has
        // restarted with new variables, and is now retrying. That is possible if the write went wrong, and nobody still
        // waits for it.
        let went_wrong = known.ever_in_doubt.contains(write) || known.apparent_failures.contains(write);
        let is_awaited =
            self.requests.iter().any(|other| other.status == RequestStatus::Waiting && self.is_identical(write, other));
        went_wrong && !is_awaited
    }

    fn is_repeat(&self, write: usize, request: &Request) -> bool {
        self.has_arguments(write, request.arguments_index) && self.is_same_directory(write, request.guard)
    }

    /// Whether the server has yet to respond, and no person has ended the wait by checking the effect or pressing Stop.
    fn is_still_running(&self, write: usize) -> bool {
        self.running_writes.contains(write)
            && !self.has_person_checked(write)
            && !self.stopped_by_person.contains(write)
    }

    fn may_send_repeat(&self, write: usize, request: &Request) -> bool {
        let known = request.known_when_made;
        if self.must_wait_for_person(write) {
            return false;
        }
        // A failed write may be repeated at once if a later write may have fixed the cause, as "add contact" does for
        // the error "no such contact".
        if known.apparent_failures.contains(write) && self.possibly_fixed_failures.contains(write) {
            return true;
        }
        // Any other repeat needs a warning first, and that warning must have answered an identical request.
        known.warned_about_on_repeat.contains(write) && self.is_warning_enough_for_repeat(write, request)
    }

    /// Whether the tool may run again for a repeat whose client has been warned. It may only if the guard cannot
    /// usefully answer with the earlier write's result.
    fn is_warning_enough_for_repeat(&self, write: usize, request: &Request) -> bool {
        // The client cannot be given the write's result, which may be for another database.
        if !self.has_same_env_vars(write, request.guard) {
            return true;
        }
        // The result is out of date, for example because a later write may have undone the effect.
        if self.outdated_writes.contains(write) {
            return true;
        }
        // The client already has a result, such as "no such contact", and wants another try.
        if request.known_when_made.apparent_failures.contains(write) {
            return true;
        }
        // There may never be a clear result: a person has pressed Stop, or the response mentions a timeout without
        // being marked as an error.
        if self.stopped_by_person.contains(write) || self.writes_that_read_like_timeout.contains(write) {
            return true;
        }
        // This is "Hello" after a timeout. The guard must answer with the write's result, or else ask a person.
        false
    }

    fn is_possible_retry(&self, write: usize, request: &Request) -> bool {
        if !request.known_when_made.ever_in_doubt.contains(write) {
            return false;
        }
        // In the write's directory, any arguments are suspected. In another directory, only identical ones are.
        self.is_same_directory(write, request.guard) || self.has_arguments(write, request.arguments_index)
    }

    fn may_send_possible_retry(&self, write: usize, request: &Request) -> bool {
        let known = request.known_when_made;
        if self.must_wait_for_person(write) {
            return false;
        }
        // The write was in doubt, but a result such as "no such contact" has arrived since. The request may be a
        // correction, so this check demands no warning.
        if known.apparent_failures.contains(write) {
            return true;
        }
        if self.is_same_directory(write, request.guard) {
            // Any warning about the write will do, even one that answered a reworded request.
            known.warned_about.contains(write)
        } else {
            // In another directory, only "Hello" is suspected, so the warning must have answered a "Hello".
            known.warned_about_on_repeat.contains(write)
        }
    }

    /// With `--strict`, no retry may be sent until a person has checked whether the write took effect.
    fn must_wait_for_person(&self, write: usize) -> bool {
        self.setup.safety.is_strict && !self.has_person_checked(write)
    }

    fn has_person_checked(&self, write: usize) -> bool {
        self.writes[write].resolution.is_some()
    }
}
