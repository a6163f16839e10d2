//! The guard promises never to duplicate an effect without its client's consent. The guard's model checker, a test with
//! simulated clients, checks that promise whenever the tool is about to run.
//!
//! A *write* is one execution of the tool. Suppose that a write has emailed "Hello", and that the client has not read
//! "sent". A new request must pass two independent checks:
//!
//! - [`repeats`]: does it ask for "Hello" again?
//! - [`possible_retries`]: does it follow a timeout? Even "Hi" may then be the same email in other words.

mod possible_retries;
mod repeats;

use super::{Observer, PromiseResult, Request, RequestStatus, WriteSet};

impl Observer {
    /// Fails if running the tool for this request may duplicate a write without the client's consent.
    pub(super) fn check_no_silent_repeat(&self, request_index: usize) -> PromiseResult {
        let request = &self.requests[request_index];
        let at_risk: WriteSet = self.all_writes().filter(|write| self.is_at_risk_of_duplicate(write, request));
        self.check_repeats(at_risk, request)?;
        self.check_possible_retries(at_risk, request)
    }

    /// Whether doing the write again could give this client an unwanted duplicate. The arguments are not compared yet.
    fn is_at_risk_of_duplicate(&self, write: usize, request: &Request) -> bool {
        let known = request.known_when_made;
        if !self.writes[write].may_have_effect() {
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

    /// With `--strict`, no retry may be sent until a person has checked whether the write took effect.
    fn is_blocked_by_strict_mode(&self, write: usize) -> bool {
        self.setup.safety.is_strict && !self.has_person_checked(write)
    }

    fn has_person_checked(&self, write: usize) -> bool {
        self.writes[write].resolution.is_some()
    }
}
