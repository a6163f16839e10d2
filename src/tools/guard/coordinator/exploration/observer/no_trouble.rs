//! The guard promises not to interfere if nothing has gone wrong. For example, a client that has read "sent" can send
//! the same email again without delay. The [model checker](super::super) checks two rules:
//!
//! 1. No person is needed, unless there has been *trouble*. Trouble is a timeout, an ambiguous error, a crash, or a
//!    person recording whether a call took effect.
//! 2. A request is sent at once, unless there has been trouble, or the guard has one of the five excuses in
//!    [`Observer::must_send_at_once`].
//!
//! Neither rule applies with `--strict`, which tells the guard to ask a person whenever it is in doubt.

use super::{Observer, PromiseResult, RequestStatus};
use crate::guard::tool_kind::ToolKind;

impl Observer {
    /// Rule 1. Called when the guard needs a person to check a write. Fails if nothing justifies that.
    pub(in super::super) const fn check_asking_person_is_justified(&self) -> PromiseResult {
        let is_excused = self.has_had_trouble || self.setup.safety.is_strict;
        if is_excused { Ok(()) } else { Err("a person was needed although nothing had gone wrong") }
    }

    /// Rule 2. Whether the guard would have no excuse for delaying a new request with these arguments.
    pub(in super::super) fn must_send_at_once(&self, guard: usize, arguments_index: usize) -> bool {
        if self.has_had_trouble || self.setup.safety.is_strict {
            return false;
        }

        // Excuse 1: The guard may warn after a person has pressed the client's Stop button, as the write may have taken
        // effect.
        if !self.stopped_by_person.is_empty() {
            return false;
        }

        // Excuse 2: The guard may warn after a result whose text mentions a timeout, as the model may be retrying.
        if !self.writes_that_read_like_timeout.is_empty() {
            return false;
        }

        // Excuse 3: The guard may let two identical requests wait for one result. Two environments never share a
        // result. A request for another server may wait to see whether it is a failover, unless its tool reads.
        let is_identical_request_waiting = self.requests.iter().any(|request| {
            let may_wait = if self.setup.has_two_servers && request.guard != guard {
                !self.tool_reads()
            } else {
                self.directory(request.guard) == self.directory(guard)
                    && self.environment(request.guard) == self.environment(guard)
            };
            may_wait && request.status == RequestStatus::Waiting && request.arguments_index == arguments_index
        });
        if is_identical_request_waiting {
            return false;
        }

        // Excuse 4: The guard may repeat the warning that an identical, simultaneous request has got, unless
        // such requests are normal for the tool.
        let is_repeated = |write| self.has_arguments(write, arguments_index);
        if self.setup.has_simultaneous_requests
            && !matches!(self.setup.tool_kind, ToolKind::Takes | ToolKind::Reads)
            && self.client_knowledge(guard).warned_with_same_arguments.any(is_repeated)
        {
            return false;
        }

        // Excuse 5 is an earlier write that the client has seen fail. A success that came after the timeout also
        // looks like a failure.
        let failures = self.client_knowledge(guard).apparent_failures;
        !failures.any(|write| self.may_warn_about_failure(write, guard, arguments_index))
    }

    /// Whether a new request may get a warning about a failed write, such as a "write file" that got "no such folder".
    fn may_warn_about_failure(&self, write: usize, guard: usize, arguments_index: usize) -> bool {
        // The environment is not compared, because the client may have restarted with other variables before retrying.
        let is_repeat = self.has_arguments(write, arguments_index)
            && self.is_same_directory(write, guard)
            && self.is_same_server(write, guard);
        if !is_repeat {
            return false;
        }
        // The guard must not warn if a later write, such as "create folder", may have fixed the cause of the failure.
        // With two servers, that write may be a parallel call that has waited, and is no fix.
        if self.possibly_fixed_failures.contains(write) && !self.setup.has_two_servers {
            return false;
        }
        // A slow success of a tool that creates gets the short warning.
        if self.tool_creates() && self.succeeded_writes.contains(write) {
            return true;
        }
        // Otherwise each client may be warned only once.
        let was_already_warned = self.requests.iter().any(|request| {
            request.guard == guard && request.knowledge_gained.warned_with_same_arguments.contains(write)
        });
        !was_already_warned
    }
}
