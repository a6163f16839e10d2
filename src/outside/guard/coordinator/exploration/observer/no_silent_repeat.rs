//! The guard's model checker, a test that tries every order of a few events, checks this promise whenever the tool is
//! about to run: it does not run again for a client that has had neither its result nor a warning.
//!
//! A *write* is one execution of the tool.
//!
//! For example, write 0 emails "Hello", and its client times out. There are three rules for the next request:
//!
//! 1. A *repeat*, "Hello" again from the same directory, is not sent while write 0 runs.
//! 2. Afterwards, a repeat must get write 0's success. If the guard has none to give, it answers with a *warning*,
//!    "write 0 may have taken effect", and may send the request if the client tries again.
//! 3. If the client has read neither a success nor an error for write 0, any *possible retry* needs a warning before it
//!    is sent. A possible retry is a repeat, or "Hi" from the same directory, or "Hello" from another directory.
//!
//! The rules depend on `known`, which is what the client knew when it made the request:
//!
//! | Write 0 is in | If |
//! |---|---|
//! | `successes` | the client has read "sent" |
//! | `unknown_outcomes` | the client was left without a clear result, as after a timeout |
//! | `errors` | it has read an error such as "disk full". |
//! | `warnings` | it has read a warning about write 0 |
//! | `repeat_warnings` | that warning answered a request with the same arguments as write 0 |
//!
//! These sets can overlap. If the client times out and its retry then reads "disk full", write 0 is in both
//! `unknown_outcomes` and `errors`.
//!
//! `errors` also holds a success that the guard passed on after the client's timeout. The guard cannot tell whether the
//! client read that success, and promises the same caution as after an error. With `--client-timeout` or `--strict`, a
//! late success simply counts as unread.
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

        // Rule 1. A write counts as over once a person has checked its effect, or has pressed Stop in the client.
        let repeated = at_risk & same_arguments & same_directory;
        let still_running = self.running & !self.resolved_by_person() & !self.stopped_by_person;
        if repeated & still_running != NO_WRITES {
            return Err("an operation was repeated while it was still running");
        }

        // Rule 2.
        if !is_subset(repeated, self.open_to_identical_repeat(guard, known)) {
            return Err("an operation was repeated although the client did not know its outcome");
        }

        // Rule 3.
        let possibly_retried = at_risk & known.unknown_outcomes & (same_directory | same_arguments);
        if !is_subset(possibly_retried, self.open_to_possible_retry(guard, known)) {
            return Err("a possible retry was sent without a warning");
        }
        Ok(())
    }

    /// The writes that a retry could duplicate: they may have had an effect, and the client has not seen them succeed.
    fn writes_at_risk(&self, guard: usize, known: Knowledge) -> Writes {
        let unconfirmed = self.writes_where(Write::may_have_effect) & !known.successes;

        // A write from another environment is normally someone else's. But if it went wrong and nobody waits for it any
        // more, its client may have restarted with other variables, and be retrying now.
        let waiting = (0..self.requests.len()).filter(|index| self.requests[*index].status == Status::Waiting);
        let awaited = waiting.fold(NO_WRITES, |writes, index| writes | self.writes_identical_to(index));
        let abandoned = (known.unknown_outcomes | known.errors) & !awaited;
        let same_environment = !self.writes_in_other_environment(guard);
        unconfirmed & (same_environment | abandoned)
    }

    /// The writes that rule 2 allows a repeat to run again.
    fn open_to_identical_repeat(&self, guard: usize, known: Knowledge) -> Writes {
        // A result such as "Request timed out" is not a clear success, even if the server does not flag it as an error.
        let no_clear_success = known.errors | self.stopped_by_person | self.writes_that_read_like_timeout;
        // A success is of no use if it is stale, as when a later write may have undone it, or is for another database.
        let no_usable_success = no_clear_success | self.stale | self.writes_in_other_environment(guard);
        let warned = no_usable_success & known.repeat_warnings;

        // As an exception, if "write file" fails and "create folder" then succeeds, the repeat needs no warning.
        let fixed = known.errors & self.possibly_fixed;
        (warned | fixed) & self.allowed_by_policy()
    }

    /// The writes that rule 3 allows a possible retry to follow.
    fn open_to_possible_retry(&self, guard: usize, known: Knowledge) -> Writes {
        // In the write's own directory, any warning about it will do. From another directory, only the same arguments
        // count as a retry, so the warning must have answered those.
        let warned = (known.warnings & self.writes_in_directory(guard)) | known.repeat_warnings;

        // After an error, the guard promises only to catch repeats, which rule 2 has checked. Other arguments are taken
        // for a correction, and a request from another directory for a new write.
        (warned | known.errors) & self.allowed_by_policy()
    }

    /// With `--strict`, no write may be retried until a person has checked its effect.
    fn allowed_by_policy(&self) -> Writes {
        if self.promised.policy.is_strict { self.resolved_by_person() } else { ALL_WRITES }
    }

    fn resolved_by_person(&self) -> Writes {
        self.writes_where(|write| write.resolution.is_some())
    }
}

const fn is_subset(part: Writes, whole: Writes) -> bool {
    part & whole == part
}
