//! The guard promises not to run a tool again unless the client has had the earlier result or a warning. The guard's
//! model checker, a test with simulated clients, checks that promise whenever the tool is about to run.
//!
//! A *write* is one execution of the tool. Suppose that write 0 emails "Hello". Two kinds of request are checked:
//!
//! - A *repeat* asks for "Hello" again, before the client has read "sent".
//! - A *possible retry* asks for "Hello" or a reworded "Hi", after write 0 has timed out.
//!
//! So "Hello" after a timeout is both, and must pass both checks.
//!
//! There are up to two clients, each with its own guard. They may differ in their working directory, as for two
//! projects, or in their environment variables, as for two databases.
//!
//! Below, `write` is always the earlier write, and `request` is the new request for which the tool is about to run.

use super::{Observer, PromiseResult, Request, RequestStatus};

impl Observer {
    /// Fails if running the tool for this request may duplicate a write without the client's consent.
    pub(super) fn check_no_silent_repeat(&self, request_index: usize) -> PromiseResult {
        let request = &self.requests[request_index];
        let at_risk = self.all_writes().filter(|write| self.is_at_risk_of_duplicate(write, request));

        let repeated = at_risk.filter(|write| self.is_repeat(write, request));
        if repeated.any(|write| self.is_still_running(write)) {
            return Err("an operation was repeated while it was still running");
        }
        if !repeated.all(|write| self.may_send_repeat(write, request)) {
            return Err("an operation was repeated although the client did not know its outcome");
        }

        let possibly_retried = at_risk.filter(|write| self.is_possible_retry(write, request));
        if !possibly_retried.all(|write| self.may_send_possible_retry(write, request)) {
            return Err("a possible retry was sent without a warning");
        }
        Ok(())
    }

    fn is_at_risk_of_duplicate(&self, write: usize, request: &Request) -> bool {
        let known = request.known_when_made;
        if !self.writes[write].may_have_effect() {
            return false;
        }
        // A client that has read "sent", and asks again, wants a second email.
        if known.successes.contains(write) {
            return false;
        }
        if self.is_same_environment(write, request.guard) {
            return true;
        }

        // A write from another environment is at risk only if it went wrong, and nobody waits for it any more. Its
        // client may then have restarted with other variables, and be retrying now.
        let went_wrong = known.unknown_outcomes.contains(write) || known.apparent_failures.contains(write);
        let is_awaited =
            self.requests.iter().any(|other| other.status == RequestStatus::Waiting && self.is_identical(write, other));
        went_wrong && !is_awaited
    }

    fn is_repeat(&self, write: usize, request: &Request) -> bool {
        self.has_arguments(write, request.arguments_index) && self.is_same_directory(write, request.guard)
    }

    /// A write counts as over once a person has checked its effect, or has pressed Stop in the client.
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

    /// A warning is enough only if the guard cannot settle the repeat by giving it the write's result.
    fn is_warning_enough_for_repeat(&self, write: usize, request: &Request) -> bool {
        // The client cannot be given the write's result, which may be for another database.
        if !self.is_same_environment(write, request.guard) {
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
        // An ordinary timeout ends up here. The guard must answer with the write's result, or ask a person if there is
        // no result.
        false
    }

    fn is_possible_retry(&self, write: usize, request: &Request) -> bool {
        if !request.known_when_made.unknown_outcomes.contains(write) {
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
        // A write stays in `unknown_outcomes` even if a result arrives later. If the client has since got an error,
        // such as "no such contact", its request may be a correction.
        if known.apparent_failures.contains(write) {
            return true;
        }
        if self.is_same_directory(write, request.guard) {
            // Any warning about the write will do, even one that answered a reworded request.
            known.warned_about.contains(write)
        } else {
            // In another directory, the warning must have answered a request with identical arguments.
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
