//! May the tool run for a *repeat*: a request with the same arguments and working directory as an earlier write? The
//! guard's model checker, a test with simulated clients, fails if the guard sends a repeat too readily.
//!
//! A *write* is one execution of the tool. Suppose that a write has emailed "Hello", and the client asks for it again:
//!
//! | The client got | May the tool run? |
//! |---|---|
//! | An *apparent failure*: "disk full", or "sent" after its timeout | After a warning, as the email may have gone out |
//! | Only a timeout | Normally not. The repeat must get the first write's result instead. |

use super::{Observer, PromiseResult, Request, WriteSet};

impl Observer {
    /// `at_risk` holds the earlier writes that may have taken effect without the client's knowledge.
    pub(super) fn check_repeats(&self, at_risk: WriteSet, request: &Request) -> PromiseResult {
        let repeated = at_risk.filter(|write| {
            self.has_arguments(write, request.arguments_index) && self.is_same_directory(write, request.guard)
        });
        if repeated.any(|write| self.is_still_running(write)) {
            return Err("an operation was repeated while it was still running");
        }
        if !repeated.all(|write| self.may_send_repeat(write, request)) {
            return Err("an operation was repeated although the client did not know its outcome");
        }
        Ok(())
    }

    /// A write counts as running until the server responds, a person checks its effect, or a person presses Stop.
    fn is_still_running(&self, write: usize) -> bool {
        self.running_writes.contains(write)
            && !self.has_person_checked(write)
            && !self.stopped_by_person.contains(write)
    }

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

        // The client has no result, so a warning alone is not enough. If a crash has left the outcome unknown, for
        // example, the guard must ask a person.
        was_warned && self.is_result_of_no_use(write, request)
    }

    /// Whether the guard is excused from answering the repeat with the earlier write's result.
    fn is_result_of_no_use(&self, write: usize, request: &Request) -> bool {
        let may_be_for_other_database = !self.is_same_environment(write, request.guard);
        // Another call may have undone the write, or a warning has already quoted its result.
        let is_outdated = self.outdated_writes.contains(write);
        // A person has pressed Stop, or the response mentions a timeout without being marked as an error.
        let may_never_be_clear =
            self.stopped_by_person.contains(write) || self.writes_that_read_like_timeout.contains(write);
        may_be_for_other_database || is_outdated || may_never_be_clear
    }
}
