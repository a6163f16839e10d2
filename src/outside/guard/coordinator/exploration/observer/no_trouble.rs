//! The guard promises not to interfere if nothing has gone wrong. For example, a client that has read "sent" can send
//! the same email again without delay. The guard's model checker, a test with simulated clients, checks two rules:
//!
//! 1. No person is needed, unless there has been *trouble*. Trouble is a timeout, an ambiguous error, a crash, or a
//!    person recording whether a call took effect.
//! 2. A request is forwarded at once, unless there has been trouble, or the guard has one of the lesser excuses in
//!    [`Observer::must_forward_at_once`].
//!
//! Neither rule applies with `--strict`, which tells the guard to ask a person whenever it is in doubt.
//!
//! A *warning* is an error that the guard returns instead of forwarding a request: "this may repeat an earlier call".
//!
//! Each client has its own guard, and `guard` is its index, 0 or 1. The two guards may differ in their working
//! *directory* or their *environment* variables. `arguments` is an index too, and selects one of two sets of arguments.
//!
//! A *write* is one execution of the tool. Sets of writes are bit masks: `a & b` is the intersection, and `a & !b` the
//! difference.

use super::{Checked, NO_WRITES, Observer, Status};

impl Observer {
    /// Rule 1. Called when the guard needs a person to check a write. Fails if nothing justifies that.
    pub(in super::super) const fn check_person_may_be_needed(&self) -> Checked {
        let is_excused = self.has_had_trouble || self.setup.safety.is_strict;
        if is_excused { Ok(()) } else { Err("a person was needed although nothing had gone wrong") }
    }

    /// Rule 2. Whether the guard would have no excuse for delaying a new request with these arguments.
    pub(in super::super) fn must_forward_at_once(&self, guard: usize, arguments: usize) -> bool {
        if self.has_had_trouble || self.setup.safety.is_strict {
            return false;
        }

        // The guard may warn after a person has pressed the client's Stop button, as the write may have taken effect.
        if self.stopped_by_person != NO_WRITES {
            return false;
        }

        // The guard may warn after a result whose text mentions a timeout, as the model may be retrying.
        if self.writes_that_read_like_timeout != NO_WRITES {
            return false;
        }

        // The guard may let two identical requests wait for one result.
        let is_identical_request_waiting = self.requests.iter().any(|request| {
            request.status == Status::Waiting
                && request.arguments == arguments
                && self.directory(request.guard) == self.directory(guard)
                && self.environment(request.guard) == self.environment(guard)
        });
        if is_identical_request_waiting {
            return false;
        }

        // The guard may warn once about the repeat of a failed write. It must not warn if a later success has possibly
        // fixed the cause, as "create folder" does for a failed "write file".
        let repeated = self.writes_with_arguments(arguments) & self.writes_in_directory(guard);
        // Nothing has timed out, so there are no late successes among these writes.
        let failed = repeated & self.knowledge(guard).errors_or_late_successes;
        // Only a warning to this client counts as that one warning.
        let own_requests = self.requests.iter().filter(|request| request.guard == guard);
        let warned = own_requests.fold(NO_WRITES, |warned, request| warned | request.learned.warned_about_on_repeat);
        let may_cause_warning = failed & !self.possibly_fixed & !warned;
        may_cause_warning == NO_WRITES
    }
}
