//! The guard promises never to duplicate an effect without its client's consent. The guard's model checker, a test with
//! simulated clients, checks that promise whenever the tool is about to run.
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
//! Suppose that a write has emailed "Hello":
//!
//! | The client got | It now asks for | May the tool run? | Because |
//! |---|---|---|---|
//! | "sent" | Anything | Yes | The client wants a second email. |
//! | "disk full" | "Hi" | Yes | This is neither a repeat nor a possible retry. |
//! | "disk full" | "Hello" | After a warning | This is a repeat, and the first email may have gone out. |
//! | A timeout | "Hi" | After a warning | This is a possible retry: "Hi" may be a rewording. |
//! | A timeout | "Hello" | Normally not | This repeat must get the first write's result instead. |
//!
//! Below, `write` is always the earlier write, and `request` is the new request. `request.known_when_made` says what
//! the client is taken to have known when it made that request. It consists of these sets of writes:
//!
//! | Set | Contains the write if the client has got |
//! |---|---|
//! | `successes` | "sent" |
//! | `apparent_failures` | An error such as "disk full", or a result after its timeout |
//! | `ever_in_doubt` | A timeout, even if a result has followed |
//! | `warned_about` | A warning about the write, in reply to "Hello" or "Hi" |
//! | `warned_with_same_arguments` | A warning about the write, in reply to "Hello" |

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

    /// Whether doing the write again could give this client an unwanted duplicate. The arguments are not compared yet.
    fn is_at_risk_of_duplicate(&self, write: usize, request: &Request) -> bool {
        let known = request.known_when_made;
        if !self.writes[write].may_have_effect() {
            return false;
        }
        // A client that has read "sent", and asks again, wants a second email.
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

    fn is_repeat(&self, write: usize, request: &Request) -> bool {
        self.has_arguments(write, request.arguments_index) && self.is_same_directory(write, request.guard)
    }

    /// A write counts as running until the server responds, a person checks its effect, or a person presses Stop.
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
        // A failed write may be repeated at once if a later write may have fixed the cause, as "empty trash" does for
        // the error "disk full".
        if known.apparent_failures.contains(write) && self.possibly_fixed_failures.contains(write) {
            return true;
        }
        // Any other repeat needs a warning first, and that warning must have answered a "Hello".
        known.warned_with_same_arguments.contains(write) && self.is_warning_enough_for_repeat(write, request)
    }

    /// A repeat should normally get the earlier write's result. In the four cases below, that result is of no use, so
    /// the tool may run again after a warning.
    fn is_warning_enough_for_repeat(&self, write: usize, request: &Request) -> bool {
        // The client cannot be given the write's result, which may be for another database.
        if !self.is_same_environment(write, request.guard) {
            return true;
        }
        // A result is outdated once another call has started or ended, or a warning has quoted that result.
        if self.outdated_writes.contains(write) {
            return true;
        }
        // The client already has a result, such as "disk full", and wants another try.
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
        // In the write's directory, both "Hello" and "Hi" are suspected. In another directory, only "Hello" is.
        self.is_same_directory(write, request.guard) || self.has_arguments(write, request.arguments_index)
    }

    fn may_send_possible_retry(&self, write: usize, request: &Request) -> bool {
        let known = request.known_when_made;
        if self.must_wait_for_person(write) {
            return false;
        }
        // A result such as "disk full" has arrived since the timeout, so this check demands no warning.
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
    fn must_wait_for_person(&self, write: usize) -> bool {
        self.setup.safety.is_strict && !self.has_person_checked(write)
    }

    fn has_person_checked(&self, write: usize) -> bool {
        self.writes[write].resolution.is_some()
    }
}
