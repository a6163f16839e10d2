//! The guard promises not to run a tool again unless the client has had the earlier result or a warning. The guard's
//! model checker, a test with simulated clients, checks that promise whenever the tool is about to run.
//!
//! A *write* is one execution of the tool. For example, write 0 emails "Hello", and its client times out. If the client
//! now asks for "Hello" or "Hi", the guard must not simply send a second email. It can answer with a *warning*, "write
//! 0 may have taken effect", and send the request if the client tries again.
//!
//! Each client has its own guard. The two guards may differ in their working *directory*, as for two projects, or in
//! their *environment* variables, as for two databases.
//!
//! Below, `write` is always the earlier "Hello", and `request` is the new request for which the tool is about to run.

use super::{Checked, Observer, Request, Status};

impl Observer {
    /// Fails if running the tool for this request may duplicate a write without the client's consent.
    pub(super) fn check_no_silent_repeat(&self, request_index: usize) -> Checked {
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

        // A write from another environment is normally someone else's. But if it went wrong and nobody waits for it any
        // more, its client may have restarted with other variables, and be retrying now.
        let went_wrong = known.unknown_outcomes.contains(write) || known.apparent_failures.contains(write);
        let is_awaited =
            self.requests.iter().any(|other| other.status == Status::Waiting && self.is_identical(write, other));
        went_wrong && !is_awaited
    }

    /// A *repeat* is "Hello" again, from the same directory.
    fn is_repeat(&self, write: usize, request: &Request) -> bool {
        self.has_arguments(write, request.arguments) && self.is_same_directory(write, request.guard)
    }

    /// A write counts as over once a person has checked its effect, or has pressed Stop in the client.
    fn is_still_running(&self, write: usize) -> bool {
        self.running.contains(write) && !self.has_person_checked(write) && !self.stopped_by_person.contains(write)
    }

    fn may_send_repeat(&self, write: usize, request: &Request) -> bool {
        let known = request.known_when_made;
        if self.must_wait_for_person(write) {
            return false;
        }
        // The email failed with "no such contact", and another write, such as "add contact", has succeeded since.
        if known.apparent_failures.contains(write) && self.possibly_fixed.contains(write) {
            return true;
        }
        // Otherwise the client must already have asked for "Hello" again, and got a warning.
        if !known.warned_about_on_repeat.contains(write) {
            return false;
        }

        // Even after a warning, the guard must answer with the stored "sent" if it can. These are the cases in which it
        // cannot. A result is `stale` if, for example, a later write may have undone it.
        let is_success_in_doubt = known.apparent_failures.contains(write)
            || self.stopped_by_person.contains(write)
            || self.writes_that_read_like_timeout.contains(write);
        is_success_in_doubt || self.stale.contains(write) || !self.is_same_environment(write, request.guard)
    }

    /// Once a client has been left without an outcome, as after a timeout, a repeat is not the only *possible retry*.
    /// The client may also reword the email as "Hi", or ask for "Hello" from another directory.
    fn is_possible_retry(&self, write: usize, request: &Request) -> bool {
        let is_similar = self.is_same_directory(write, request.guard) || self.has_arguments(write, request.arguments);
        is_similar && request.known_when_made.unknown_outcomes.contains(write)
    }

    fn may_send_possible_retry(&self, write: usize, request: &Request) -> bool {
        let known = request.known_when_made;
        if self.must_wait_for_person(write) {
            return false;
        }
        // The client has got a result after all, such as "no such contact", so its request may be a correction.
        if known.apparent_failures.contains(write) {
            return true;
        }
        // The client has already asked for "Hello" again, and got a warning.
        if known.warned_about_on_repeat.contains(write) {
            return true;
        }
        // In the write's own directory, a warning in reply to "Hi" is enough too.
        self.is_same_directory(write, request.guard) && known.warned_about.contains(write)
    }

    /// With `--strict`, no retry may be sent until a person has checked whether the write took effect.
    fn must_wait_for_person(&self, write: usize) -> bool {
        self.setup.safety.is_strict && !self.has_person_checked(write)
    }

    fn has_person_checked(&self, write: usize) -> bool {
        self.writes[write].resolution.is_some()
    }
}
