//! The guard promises never to duplicate an effect without warning its client. The [model checker](super::super) checks
//! that promise whenever the tool is about to run.
//!
//! Suppose that a write has emailed "Hello". A client that reads "sent" in time may send whatever it likes. But two
//! things can go wrong:
//!
//! - A timeout or a crash leaves the client *in doubt*.
//! - The client gets an *apparent failure*. That is an error such as "disk full", although the email may have gone out.
//!   It can also be a "sent" that comes after the timeout, because the model may have seen only the timeout.
//!
//! The next request then faces up to two checks. The *repeat check* is for an exact repeat. The *retry check* is for
//! anything that resembles the write, and applies only if the client has been in doubt.
//!
//! | The request | From the write's working directory | From another directory |
//! |---|---|---|
//! | "Hello" | Both checks | The retry check |
//! | "Hi", which may be a rewording | The retry check | No check |
//!
//! Code may retry without reading a warning. So in some cases, the repeat check also demands a different call since the
//! write, unless the tool reads by name. An unknown write on another server demands a warning, and also a different
//! call if that server may have been replaced. Any other write on another server demands one warning if the client has
//! missed its result, or has read an unclear error from a guard that has since exited. A broadcast demands nothing.

use super::{Observer, PromiseResult, Request, RequestStatus, WriteSet};
use crate::guard::record::Resolution;

impl Observer {
    /// Fails if running the tool for this request may duplicate a write without the client's consent.
    pub(super) fn check_no_silent_repeat(&self, request_index: usize) -> PromiseResult {
        let request = &self.requests[request_index];
        let at_risk: WriteSet = self.all_writes().filter(|write| self.is_at_risk_of_duplicate(write, request));

        let known = request.known_when_made;
        let unknown_elsewhere = self.unknown_writes.filter(|write| {
            !self.is_same_server(write, request.guard)
                && self.has_arguments(write, request.arguments_index)
                && !self.has_person_checked(write)
                && self.writes[write].requests_received == 1
                && !Self::is_broadcast(request, write)
        });
        let may_repeat_elsewhere = |write| {
            known.warned_with_same_arguments.contains(write)
                && (self.followed_writes.contains(write) || !self.may_server_be_replaced(write))
        };
        if !self.tool_reads() && !unknown_elsewhere.all(may_repeat_elsewhere) {
            return Err("another server's unknown operation was repeated blindly");
        }

        if self.all_writes().any(|write| self.is_silent_failover(write, request)) {
            return Err("a failover was sent without a warning");
        }

        // The repeat check.
        let repeated = at_risk.filter(|write| {
            self.has_arguments(write, request.arguments_index) && self.is_same_directory(write, request.guard)
        });
        if repeated.any(|write| self.is_still_running(write)) {
            return Err("an operation was repeated while it was still running");
        }
        if !repeated.all(|write| self.may_send_repeat(write, request)) {
            return Err("an operation was repeated although the client did not know its outcome");
        }
        if repeated.any(|write| self.is_blind_retry(write, request)) {
            return Err("a blind retry was sent, although no different call had followed the write");
        }

        // The retry check.
        let possibly_retried = at_risk.filter(|write| self.is_possible_retry(write, request));
        if !possibly_retried.all(|write| self.may_send_possible_retry(write, request)) {
            return Err("a possible retry was sent without a warning");
        }
        Ok(())
    }

    /// Whether the request repeats a write of another server without the one warning that is due.
    fn is_silent_failover(&self, write: usize, request: &Request) -> bool {
        let is_repeat_elsewhere =
            !self.is_same_server(write, request.guard) && self.has_arguments(write, request.arguments_index);
        let is_exempt = self.tool_reads() || self.has_person_checked(write);
        if !is_repeat_elsewhere || is_exempt || !self.writes[write].may_have_effect() {
            return false;
        }

        let known = request.known_when_made;
        let is_in_doubt = if known.unclear_errors.contains(write) {
            let may_be_fixed = self.vague_failures.contains(write) && self.possibly_fixed_failures.contains(write);
            self.writes_of_dead_guards.contains(write) && !may_be_fixed
        } else {
            let has_read_result = known.successes.contains(write) || known.apparent_failures.contains(write);
            known.ever_in_doubt.contains(write) && !has_read_result
        };
        is_in_doubt && !known.warned_with_same_arguments.contains(write)
    }

    /// Whether a second run of this write would be an unwanted duplicate, given what the client knew when it made the
    /// request.
    fn is_at_risk_of_duplicate(&self, write: usize, request: &Request) -> bool {
        let known = request.known_when_made;
        if !self.writes[write].may_have_effect() || !self.is_same_server(write, request.guard) {
            return false;
        }
        // After a vague error, a later write releases the repeat, as it does after "disk full".
        let may_be_fixed = self.vague_failures.contains(write) && self.possibly_fixed_failures.contains(write);
        if may_be_fixed && self.has_arguments(write, request.arguments_index) {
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

    /// Whether a second "Hello" passes the repeat check.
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

        // The client has no result, so the guard should give it the stored one. The tool may run again only if that
        // result is of no use, and the client was warned.
        was_warned && self.is_result_of_no_use(write, request)
    }

    /// Whether a warning is not enough for this repeat, because nothing shows that the client has read it.
    fn is_blind_retry(&self, write: usize, request: &Request) -> bool {
        if self.tool_reads() || self.followed_writes.contains(write) {
            return false;
        }

        // The short warning outlasts a loop of three attempts. After a Stop, one warning is enough, whatever error follows.
        // A later write that succeeds ends the doubt, even if it is the same call to another server.
        let has_seen_apparent_failure = request.known_when_made.apparent_failures.contains(write);
        let is_late_success = has_seen_apparent_failure && self.succeeded_writes.contains(write);
        let has_ended_vaguely = self.vague_failures.contains(write) && !self.stopped_by_person.contains(write);
        let is_in_doubt = (is_late_success || has_ended_vaguely) && !self.possibly_fixed_failures.contains(write);
        if self.tool_creates() && self.requests.len() <= 3 && is_in_doubt {
            return true;
        }

        let is_applied = self.writes[write].resolution == Some(Resolution::Applied);
        (self.needs_other_call.contains(write) || is_applied) && !has_seen_apparent_failure
    }

    /// Whether the write's result would not tell this client that its request has been carried out.
    fn is_result_of_no_use(&self, write: usize, request: &Request) -> bool {
        let may_be_for_other_database = !self.is_same_environment(write, request.guard);
        // This includes a result that a warning has quoted: see `no_lost_write`.
        let is_outdated = self.outdated_writes.contains(write);
        // A stopped write may never get a result. And a result such as "Log: request timed out" may or may not be a
        // success.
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

    /// Whether the request passes the retry check, which demands that the client has since had a result or a warning.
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

    /// With `--strict`, a write that has gone wrong blocks retries until a person has checked whether it took effect.
    /// Neither a warning nor a late result lifts that block.
    fn is_blocked_by_strict_mode(&self, write: usize) -> bool {
        self.setup.safety.is_strict && !self.has_person_checked(write)
    }

    fn has_person_checked(&self, write: usize) -> bool {
        self.writes[write].resolution.is_some()
    }
}
