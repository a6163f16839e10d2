//! The guard promises never to duplicate an effect without its client's consent. The guard's model checker, a test with
//! simulated clients, checks that promise whenever the tool is about to run.
//!
//! A *write* is one execution of the tool. Suppose that a write has emailed "Hello". May the tool run again?
//!
//! | The client got | For "Hello", a *repeat* | For "Hi", which may be a reworded retry |
//! |---|---|---|
//! | "Sent" | Yes | Yes |
//! | "Disk full" | After a warning, as the email may have gone out | Yes |
//! | A timeout, and then a late "sent" | After a warning, as the model may have seen only the timeout | Yes |
//! | Only a timeout | Normally not. It must get the first write's result. | After a warning |
//!
//! "Disk full" and a late "sent" are *apparent failures*. A timeout or a crash leaves the client *in doubt*. With
//! `--strict`, a warning alone is never enough: a person must first check the write.
//!
//! There may be a second client, with another working *directory* (another project) or other *environment* variables
//! (another database). Its "Hello" can look like a retry too.

use super::{Observer, PromiseResult, Request, RequestStatus, WriteSet};

impl Observer {
    /// Fails if running the tool for this request may duplicate a write without the client's consent.
    pub(super) fn check_no_silent_repeat(&self, request_index: usize) -> PromiseResult {
        let request = &self.requests[request_index];
        let at_risk: WriteSet = self.all_writes().filter(|write| self.is_at_risk_of_duplicate(write, request));

        // First, check the writes that the request repeats exactly.
        let repeated = at_risk.filter(|write| {
            self.has_arguments(write, request.arguments_index) && self.is_same_directory(write, request.guard)
        });
        if repeated.any(|write| self.is_still_running(write)) {
            return Err("an operation was repeated while it was still running");
        }
        if !repeated.all(|write| self.may_send_repeat(write, request)) {
            return Err("an operation was repeated although the client did not know its outcome");
        }

        // Then check the writes that have left the client in doubt. The request may retry such a write with either
        // "Hello" or "Hi", so a second "Hello" may have to pass both checks.
        let possibly_retried = at_risk.filter(|write| self.is_possible_retry(write, request));
        if !possibly_retried.all(|write| self.may_send_possible_retry(write, request)) {
            return Err("a possible retry was sent without a warning");
        }
        Ok(())
    }

    /// Whether a second run of this write would be an unwanted duplicate, given what the client knew when it made the
    /// request.
    fn is_at_risk_of_duplicate(&self, write: usize, request: &Request) -> bool {
        let known = request.known_when_made;
        if !self.writes[write].may_have_effect() {
            return false;
        }
        // A client that has read "sent", and asks again, wants a second email. A "sent" that came after the client's
        // timeout is not in `successes`, because the model may have seen only the timeout.
        if known.successes.contains(write) {
            return false;
        }
        self.is_same_environment(write, request.guard) || self.may_be_retry_after_restart(write, request)
    }

    /// A write with other environment variables is normally another client's. But a client may time out, restart with
    /// new variables, and retry. That is possible only if the write went wrong, and nobody still waits for it.
    fn may_be_retry_after_restart(&self, write: usize, request: &Request) -> bool {
        let known = request.known_when_made;
        let went_wrong = known.ever_in_doubt.contains(write) || known.apparent_failures.contains(write);
        let is_awaited =
            self.requests.iter().any(|other| other.status == RequestStatus::Waiting && self.is_identical(write, other));
        went_wrong && !is_awaited
    }

    /// A write counts as running until the server responds, a person checks its effect, or a person presses Stop.
    fn is_still_running(&self, write: usize) -> bool {
        self.running_writes.contains(write)
            && !self.has_person_checked(write)
            && !self.stopped_by_person.contains(write)
    }

    fn may_send_repeat(&self, write: usize, request: &Request) -> bool {
        if self.is_blocked_by_strict_mode(write) {
            return false;
        }

        let known = request.known_when_made;
        // Only a warning in reply to "Hello" counts, and not one in reply to another email.
        let was_warned = known.warned_with_same_arguments.contains(write);
        if known.apparent_failures.contains(write) {
            // No warning is needed if a later write may have fixed the cause, as "empty trash" does for "disk full".
            return was_warned || self.possibly_fixed_failures.contains(write);
        }

        // The client has no result, and should get the first write's. A warning is enough only if that result is of no
        // use.
        was_warned && self.is_result_of_no_use(write, request)
    }

    /// Whether the write's result would not tell this client that its request has been carried out.
    fn is_result_of_no_use(&self, write: usize, request: &Request) -> bool {
        let may_be_for_other_database = !self.is_same_environment(write, request.guard);
        // Another call may have undone the write, or a warning has already quoted its result.
        let is_outdated = self.outdated_writes.contains(write);
        // A person has pressed Stop, or the response mentions a timeout without being marked as an error.
        let may_never_be_clear =
            self.stopped_by_person.contains(write) || self.writes_that_read_like_timeout.contains(write);
        may_be_for_other_database || is_outdated || may_never_be_clear
    }

    /// Whether the write has ever left the client in doubt, and the request resembles that write.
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
        // The client has since read "disk full" or a late "sent", which has ended its doubt.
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

    /// With `--strict`, no retry may be sent until a person has checked whether the write took effect.
    fn is_blocked_by_strict_mode(&self, write: usize) -> bool {
        self.setup.safety.is_strict && !self.has_person_checked(write)
    }

    fn has_person_checked(&self, write: usize) -> bool {
        self.writes[write].resolution.is_some()
    }
}
