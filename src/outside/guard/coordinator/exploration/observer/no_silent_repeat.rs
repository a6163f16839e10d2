//! The guard's first promise: the tool does not run again for a client that has had neither its result nor a warning.
//!
//! A *write* is one execution of the tool. Sets of writes are bit masks: `a & b` is the intersection, and `a & !b` the
//! difference.

use super::{ALL_WRITES, Checked, Knowledge, NO_WRITES, Observer, Request, Status, Write, Writes};

impl Observer {
    /// Fails if running the tool for this request may duplicate a write without the client's consent.
    pub(super) fn check_no_silent_repeat(&self, request: usize) -> Checked {
        let Request { arguments, guard, known_when_made: known, .. } = self.requests[request];
        let at_risk = self.writes_at_risk(guard, known);

        let repeated = at_risk & self.writes_with_arguments(guard, arguments);
        let still_running = self.running & !self.resolved_by_person() & !self.stopped;
        if repeated & still_running != NO_WRITES {
            return Err("an operation was repeated while it was still running");
        }
        if repeated & !self.may_be_repeated(guard, known) != NO_WRITES {
            return Err("an operation was repeated although the client did not know its outcome");
        }

        // A client that lacks an outcome may also retry in other words, or from another working directory.
        let same_arguments = self.writes_where(|write| write.arguments == arguments);
        let possibly_retried = at_risk & known.unknown_outcomes & (self.writes_in_directory(guard) | same_arguments);
        if possibly_retried & !self.may_be_retried(guard, known) != NO_WRITES {
            return Err("a possible retry was sent without a warning");
        }
        Ok(())
    }

    /// The writes that a retry could duplicate: they may have had an effect, and the client has not seen them succeed.
    fn writes_at_risk(&self, guard: usize, known: Knowledge) -> Writes {
        let unconfirmed = self.writes_where(Write::may_have_effect) & !known.successes;

        // A write from another environment counts only if it went wrong, and its own client no longer waits for it.
        let waiting = (0..self.requests.len()).filter(|index| self.requests[*index].status == Status::Waiting);
        let awaited = waiting.fold(NO_WRITES, |writes, index| writes | self.matching_writes(index));
        let abandoned = (known.unknown_outcomes | known.errors) & !awaited;
        let same_environment = !self.foreign_writes(guard);
        unconfirmed & (same_environment | abandoned)
    }

    /// The writes that an identical request may run again.
    fn may_be_repeated(&self, guard: usize, known: Knowledge) -> Writes {
        // A guard that can answer with the first success must do so. A warning is enough only if there is no clear
        // success, or if that is out of date or may belong to another account.
        let without_success = known.errors | self.stopped | self.guessed_timeouts;
        let unshareable = self.stale | self.foreign_writes(guard);
        let warned = (without_success | unshareable) & known.repeat_warnings;

        // "Write file" fails and "create folder" succeeds, so the repeat needs no warning.
        let fixed = known.errors & self.possibly_fixed;
        (warned | fixed) & self.allowed_by_policy()
    }

    /// The writes that a possible retry may follow, because the client has had a warning or an error about them.
    fn may_be_retried(&self, guard: usize, known: Knowledge) -> Writes {
        // Only an identical request can retry a write from another directory, so only a warning to such a request
        // counts there.
        let warned = (known.warnings & self.writes_in_directory(guard)) | known.repeat_warnings;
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
