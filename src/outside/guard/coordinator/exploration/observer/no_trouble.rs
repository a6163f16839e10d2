//! The guard's model checker, a test that tries every order of a few events, checks this promise: if nothing has gone
//! wrong, a request is forwarded at once, and no person is needed. For example, a client that has read "sent" can send
//! the same email again without delay.
//!
//! *Trouble* is a timeout, an ambiguous error, a crash or a person's resolution. With `--strict`, the guard does not
//! make this promise.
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
    /// Whether the guard would have no excuse for delaying a new request with these arguments.
    pub(in super::super) fn must_forward_at_once(&self, guard: usize, arguments: usize) -> bool {
        // A person's Stop, or a result whose text merely mentions a timeout, justifies a warning. Neither counts as
        // trouble, because neither justifies asking a person.
        let has_doubtful_write = self.stopped_by_person != NO_WRITES || self.writes_that_read_like_timeout != NO_WRITES;
        if self.has_had_trouble || has_doubtful_write || self.promised.policy.is_strict {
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
        let failed = repeated & self.knowledge(guard).errors;
        // Only a warning to this client counts as that one warning.
        let own_requests = self.requests.iter().filter(|request| request.guard == guard);
        let warned = own_requests.fold(NO_WRITES, |warned, request| warned | request.learned.repeat_warnings);
        let may_cause_warning = failed & !self.possibly_fixed & !warned;
        may_cause_warning == NO_WRITES
    }

    /// Called when the guard needs a person to check a write. Fails if nothing justifies that.
    pub(in super::super) const fn check_person_may_be_needed(&self) -> Checked {
        let is_excused = self.has_had_trouble || self.promised.policy.is_strict;
        if is_excused { Ok(()) } else { Err("a person was needed although nothing had gone wrong") }
    }
}
