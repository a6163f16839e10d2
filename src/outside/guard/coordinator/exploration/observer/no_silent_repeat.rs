//! The guard's model checker, a test that tries every order of a few events, checks this promise whenever the tool is
//! about to run: it does not run again for a client that has had neither its result nor a warning.
//!
//! For example, write 0 emails "Hello", and its client times out. The next request can duplicate it in two ways:
//!
//! - A *repeat* emails "Hello" again, from the same directory. The guard must answer with write 0's success if it can.
//! - A *possible retry* also includes "Hi" from the same directory, and "Hello" from another. The guard must first
//!   answer with a *warning*, "write 0 may have taken effect", and may send the request if the client tries again.
//!
//! A warning puts write 0 into the client's `warnings`. If the warned request said "Hello", it goes into
//! `repeat_warnings` too. Throughout, `known` is what the client knew when it made the request.
//!
//! Each client has its own guard, number 0 or 1. The two may differ in their working *directory*, as for two projects,
//! or in their *environment* variables, as for two databases.
//!
//! A *write* is one execution of the tool. Sets of writes are bit masks: `a & b` is the intersection, and `a & !b` the
//! difference.

use super::{ALL_WRITES, Checked, Knowledge, NO_WRITES, Observer, Request, Status, Write, Writes};

impl Observer {
    /// Fails if running the tool for this request may duplicate a write without the client's consent.
    pub(super) fn check_no_silent_repeat(&self, request: usize) -> Checked {
        let Request { arguments, guard, known_when_made: known, .. } = self.requests[request];
        let at_risk = self.writes_at_risk(guard, known);
        let same_arguments = self.writes_with_arguments(arguments);
        let same_directory = self.writes_in_directory(guard);

        let repeated = at_risk & same_arguments & same_directory;
        let still_running = self.running & !self.resolved_by_person() & !self.stopped_by_person;
        if repeated & still_running != NO_WRITES {
            return Err("an operation was repeated while it was still running");
        }
        if repeated & !self.may_be_repeated(guard, known) != NO_WRITES {
            return Err("an operation was repeated although the client did not know its outcome");
        }

        // A client that lacks an outcome may also retry in other words, or from another working directory.
        let possibly_retried = at_risk & known.unknown_outcomes & (same_directory | same_arguments);
        if possibly_retried & !self.may_be_retried(guard, known) != NO_WRITES {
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
        let abandoned = (known.unknown_outcomes | known.errors_or_late) & !awaited;
        let same_environment = !self.writes_in_other_environment(guard);
        unconfirmed & (same_environment | abandoned)
    }

    /// The writes that an identical request may run again.
    fn may_be_repeated(&self, guard: usize, known: Knowledge) -> Writes {
        // A warning is enough only if the guard has no success to answer with. Either the client got no clear success,
        // or the success is of no use: it is stale, as after a later write that may have undone it, or it may be for
        // another database.
        let without_success = known.errors_or_late | self.stopped_by_person | self.read_like_timeout;
        let unshareable = self.stale | self.writes_in_other_environment(guard);
        let warned = (without_success | unshareable) & known.repeat_warnings;

        // "Write file" fails and "create folder" succeeds, so the repeat needs no warning.
        let fixed = known.errors_or_late & self.followed_by_success;
        (warned | fixed) & self.allowed_by_policy()
    }

    /// The writes that a possible retry may follow. The client must have been warned, except after an error or a late
    /// result: other arguments then count as a correction or a new write.
    fn may_be_retried(&self, guard: usize, known: Knowledge) -> Writes {
        // "Hello" times out in `/a`. From `/b`, only another "Hello" counts as its retry, so only a warning to that
        // request lets it through. Within `/a`, any warning about the write does.
        let warned = (known.warnings & self.writes_in_directory(guard)) | known.repeat_warnings;
        (warned | known.errors_or_late) & self.allowed_by_policy()
    }

    /// With `--strict`, no write may be retried until a person has checked its effect.
    fn allowed_by_policy(&self) -> Writes {
        if self.promised.policy.is_strict { self.resolved_by_person() } else { ALL_WRITES }
    }

    fn resolved_by_person(&self) -> Writes {
        self.writes_where(|write| write.resolution.is_some())
    }
}
