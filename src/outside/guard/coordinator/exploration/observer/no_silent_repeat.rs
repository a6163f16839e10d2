//! The guard promises not to run a tool again unless the client has had the earlier result or a warning. The guard's
//! model checker, a test with simulated clients, checks that promise whenever the tool is about to run.
//!
//! A *write* is one execution of the tool. For example, write 0 emails "Hello", and its client times out. There are two
//! rules for the client's next request:
//!
//! 1. "Hello" again is a *repeat*. The guard must *replay* the stored result, "sent", if it can. Otherwise it must give
//!    a *warning*, "write 0 may have taken effect", and may send the repeat only if the client then tries again.
//! 2. After a timeout, any similar request is a *possible retry*, even if it is reworded as "Hi". It must not be sent
//!    without a warning either.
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

        // A repeat can be a possible retry too, and must then pass both checks.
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
        !self.must_replay(write, request) && known.warned_about_on_repeat.contains(write)
    }

    fn must_replay(&self, write: usize, request: &Request) -> bool {
        // The result may be for another database.
        if !self.is_same_environment(write, request.guard) {
            return false;
        }
        // The result is no longer usable, for example because a later write may have undone it.
        if self.stale.contains(write) {
            return false;
        }
        // There may be no "sent" to replay.
        let is_success_in_doubt = request.known_when_made.apparent_failures.contains(write)
            || self.stopped_by_person.contains(write)
            || self.writes_that_read_like_timeout.contains(write);
        !is_success_in_doubt
    }

    /// A similar request is "Hello" or "Hi" from the write's directory, or "Hello" from another directory.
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
        // A warning in reply to "Hi" lets "Hi" through. That matters only in the write's own directory, because from
        // anywhere else, only "Hello" is a possible retry.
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
