//! The guard promises not to run a tool again unless the client has had the earlier result or a warning. The guard's
//! model checker, a test with simulated clients, checks that promise whenever the tool is about to run.
//!
//! A *write* is one execution of the tool. For example, write 0 emails "Hello", and its client times out. If the client
//! now asks for "Hello" or "Hi", the guard must not simply send a second email. It can answer with a *warning*, "write
//! 0 may have taken effect", and send the request if the client tries again.
//!
//! The rules depend on `known`, which is what the client knew when it made the request:
//!
//! | Write 0 is in | If the client |
//! |---|---|
//! | `successes` | has read "sent" |
//! | `unknown_outcomes` | was at some point left without a clear result, as after a timeout |
//! | `errors_or_late_successes` | has read an error such as "disk full", or may have read "sent" after its timeout |
//! | `warned_about` | has read a warning about write 0 |
//! | `warned_about_on_repeat` | got that warning for a request with the same arguments as write 0 |
//!
//! Each client has its own guard, number 0 or 1. The two may differ in their working *directory*, as for two projects,
//! or in their *environment* variables, as for two databases.
//!
//! Sets of writes are bit masks: `a & b` is the intersection, and `a & !b` the difference.

use super::{ALL_WRITES, Checked, Knowledge, NO_WRITES, Observer, Request, Status, Write, Writes};

impl Observer {
    /// Fails if running the tool for this request may duplicate a write without the client's consent.
    pub(super) fn check_no_silent_repeat(&self, request: usize) -> Checked {
        let Request { arguments, guard, known_when_made: known, .. } = self.requests[request];
        let at_risk = self.writes_at_risk(guard, known);
        let same_arguments = self.writes_with_arguments(arguments);
        let same_directory = self.writes_in_directory(guard);

        // A *repeat* is "Hello" again from the same directory.
        let repeated = at_risk & same_arguments & same_directory;
        self.check_repeat(repeated, guard, known)?;

        // If the client was left without an outcome, more requests are *possible retries*: besides a repeat, "Hi" from
        // the same directory, and "Hello" from another directory.
        let possibly_retried = at_risk & known.unknown_outcomes & (same_directory | same_arguments);
        self.check_possible_retry(possibly_retried, guard, known)
    }

    /// The writes that a retry could duplicate: they may have had an effect, and the client has not seen them succeed.
    fn writes_at_risk(&self, guard: usize, known: Knowledge) -> Writes {
        let unconfirmed = self.writes_where(Write::may_have_effect) & !known.successes;

        // A write from another environment is normally someone else's. But if it went wrong and nobody waits for it any
        // more, its client may have restarted with other variables, and be retrying now.
        let waiting = (0..self.requests.len()).filter(|index| self.requests[*index].status == Status::Waiting);
        let awaited = waiting.fold(NO_WRITES, |writes, index| writes | self.writes_identical_to(index));
        let abandoned = (known.unknown_outcomes | known.errors_or_late_successes) & !awaited;
        let same_environment = !self.writes_in_other_environment(guard);
        unconfirmed & (same_environment | abandoned)
    }

    /// A repeat may run only after the `repeated` writes are over. Even then, each of them needs one of two excuses:
    ///
    /// - The guard has no usable success to answer the repeat with, and has warned the client.
    /// - The write failed, and a different write has succeeded since. That may have fixed the cause, as "create folder"
    ///   does for a failed "write file".
    fn check_repeat(&self, repeated: Writes, guard: usize, known: Knowledge) -> Checked {
        // A write counts as over once a person has checked its effect, or has pressed Stop in the client.
        let still_running = self.running & !self.resolved_by_person() & !self.stopped_by_person;
        if repeated & still_running != NO_WRITES {
            return Err("an operation was repeated while it was still running");
        }

        // A result such as "Request timed out" is not a clear success, even if the server does not flag it as an error.
        let no_clear_success =
            known.errors_or_late_successes | self.stopped_by_person | self.writes_that_read_like_timeout;
        // A success is of no use if a later write may have undone it (`stale`), or if it is for another database.
        let no_usable_success = no_clear_success | self.stale | self.writes_in_other_environment(guard);
        let warned = no_usable_success & known.warned_about_on_repeat;
        let fixed = known.errors_or_late_successes & self.possibly_fixed;

        let excused = (warned | fixed) & self.allowed_by_policy();
        if !is_subset(repeated, excused) {
            return Err("an operation was repeated although the client did not know its outcome");
        }
        Ok(())
    }

    /// A possible retry may run only if each of the `possibly_retried` writes has one of two excuses:
    ///
    /// - The client has been warned about the write.
    /// - The client has since got an error or a late success for the write. The guard then promises only to catch
    ///   repeats. It takes other arguments for a correction, and a request from another directory for a new write.
    fn check_possible_retry(&self, possibly_retried: Writes, guard: usize, known: Knowledge) -> Checked {
        // In the write's own directory, any warning about the write will do. From another directory, only "Hello" is a
        // possible retry, so the warning must have answered a "Hello".
        let warned = (known.warned_about & self.writes_in_directory(guard)) | known.warned_about_on_repeat;

        let excused = (warned | known.errors_or_late_successes) & self.allowed_by_policy();
        if !is_subset(possibly_retried, excused) {
            return Err("a possible retry was sent without a warning");
        }
        Ok(())
    }

    /// With `--strict`, an excuse counts only if a person has also checked whether the write took effect.
    fn allowed_by_policy(&self) -> Writes {
        if self.setup.safety.is_strict { self.resolved_by_person() } else { ALL_WRITES }
    }

    fn resolved_by_person(&self) -> Writes {
        self.writes_where(|write| write.resolution.is_some())
    }
}

const fn is_subset(part: Writes, whole: Writes) -> bool {
    part & whole == part
}
