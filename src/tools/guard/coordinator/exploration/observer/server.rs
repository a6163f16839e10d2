//! The simulated server of the [model checker](super::super). It has no real tool, and only notes the facts by which
//! the guard is judged, such as which writes are [outdated](crate::guard).

use super::{Observer, Request, RequestStatus, Write, WriteSet};
use crate::guard::record::{CallId, SECOND};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in super::super) enum ResponseKind {
    Success,
    /// An error before any effect, such as invalid arguments.
    Rejection,
    /// An error such as "no such folder", which may have followed an effect.
    OrdinaryError,
    /// A result that mentions a timeout but is not marked as an error, such as "Saved the note 'Request timed out'".
    ReadsLikeTimeout,
    /// An error such as "Error executing tool".
    HiddenCause,
    /// An error such as "Function failed".
    VagueError,
    /// An error such as "timed out", which leaves the outcome unknown.
    AmbiguousError,
}

impl Observer {
    /// The server receives a request, which the guard's journal lists as `call`. Returns the index of the write that
    /// will answer it, or fails if running the tool may cause an unwanted duplicate.
    pub(in super::super) fn server_receives(
        &mut self,
        request: usize,
        call: CallId,
        key: Option<String>,
    ) -> Result<usize, &'static str> {
        let Request { guard, arguments_index, .. } = self.requests[request];
        self.send_other_call(guard, Some(arguments_index));
        if let Some(write) = self.write_recognised_by_key(key.as_deref(), self.environment(guard)) {
            self.writes[write].requests_received += 1;
            // The tool does not run again. But the guard cannot see that, and must assume that other calls may have
            // been undone.
            self.mark_other_calls_outdated(self.writes[write].call);
            return Ok(write);
        }

        self.check_no_silent_repeat(request)?;
        Ok(self.run_tool(request, call, key))
    }

    /// Finds the earlier write with this idempotency key in the same database. A write without an effect does not
    /// count, because it has not used up its key. The server honours keys only in the tests of `--trust-keys`.
    fn write_recognised_by_key(&self, key: Option<&str>, environment: usize) -> Option<usize> {
        if !self.setup.safety.trust_keys {
            return None;
        }
        self.writes.iter().rposition(|write| {
            write.key.as_deref() == key && write.environment == environment && write.may_have_effect()
        })
    }

    /// Returns the index of the new write.
    fn run_tool(&mut self, request: usize, call: CallId, key: Option<String>) -> usize {
        let Request { arguments_index, guard, .. } = self.requests[request];
        let earlier_writes = self.all_writes();
        let new_write = self.writes.len();
        self.running_writes.insert(new_write);
        self.requests[request].has_executed = true;

        // An identical request may be waiting already. It is no retry of this one if it came first, or at the same time.
        let is_copy = |(index, other): (usize, &Request)| {
            let is_no_later = index < request || (index > request && self.setup.has_simultaneous_requests);
            let is_unanswered = matches!(other.status, RequestStatus::Waiting | RequestStatus::TimedOut);
            is_no_later && is_unanswered && other.arguments_index == arguments_index
        };
        if self.requests.iter().enumerate().any(is_copy) {
            self.copied_writes.insert(new_write);
        }

        // A request for another server that is still waiting cannot be a retry of this write.
        if self.setup.has_two_servers {
            let made_at = self.requests[request].made_at;
            for other in self.requests.iter_mut().filter(|other| other.guard != guard && !other.has_executed) {
                if other.made_at < made_at + SECOND {
                    other.parallel_writes.insert(new_write);
                }
            }
        }

        // Only the newest write is now up to date. It may undo the writes of other calls, and it replaces any earlier
        // write of its own call.
        self.outdated_writes = earlier_writes;

        // This write may fix a failure that the client has seen in the same project, as "create folder" does for "write
        // file". If it succeeds, the failed write may be repeated without a warning.
        let known = self.client_knowledge(guard);
        let mut failures = known.apparent_failures;
        failures.extend(self.vague_failures.filter(|write| known.ever_in_doubt.contains(write)));
        let failures_it_may_fix = failures.filter(|write| self.is_same_directory(write, guard));

        self.writes.push(Write {
            call,
            resolution: None,
            arguments_index,
            guard,
            directory: self.directory(guard),
            environment: self.environment(guard),
            key,
            requests_received: 1,
            is_rejected: false,
            failures_it_may_fix,
        });

        // A request may time out before its guard sends it, or lets it join a call.
        let has_timed_out =
            |other: &Request| other.status == RequestStatus::TimedOut && self.is_identical(new_write, other);
        if self.requests.iter().any(has_timed_out) {
            self.note_missed(WriteSet::only(new_write));
        }
        new_write
    }

    /// The server responds to the write at `index`. Returns the text of the response.
    pub(in super::super) fn respond(&mut self, index: usize, response: ResponseKind) -> String {
        // Only a call that comes after the end of a write counts. A Stop or a person may have ended this one before.
        let has_ended_before = self.stopped_by_person.contains(index) || self.writes[index].resolution.is_some();
        let is_first_end = !has_ended_before
            && self.writes_of_call(self.writes[index].call).all(|write| write == index)
            && self.writes[index].requests_received == 1;
        if is_first_end {
            self.followed_writes.remove(index);
            if response == ResponseKind::AmbiguousError {
                self.unknown_writes.insert(index);
            }
        }
        if response == ResponseKind::Success || (is_first_end && response == ResponseKind::HiddenCause) {
            self.needs_other_call.insert(index);
        }

        self.running_writes.remove(index);
        // The write may have taken effect only now, and so have undone calls that started after it.
        self.mark_other_calls_outdated(self.writes[index].call);

        let write = &mut self.writes[index];
        // If the server has received two requests with this key and rejects one, the other may still take effect.
        let is_only_request = write.requests_received == 1;
        write.is_rejected = response == ResponseKind::Rejection && is_only_request;
        match response {
            ResponseKind::Success => {
                self.possibly_fixed_failures.extend(write.failures_it_may_fix);
                self.succeeded_writes.insert(index);
            }
            // The guard may warn about this write, but needs no person.
            ResponseKind::ReadsLikeTimeout | ResponseKind::HiddenCause => {
                self.writes_that_read_like_timeout.insert(index);
            }
            ResponseKind::VagueError => {
                self.writes_that_read_like_timeout.insert(index);
                self.vague_failures.insert(index);
            }
            // The outcome is unknown. From now on, the checker allows the guard to delay requests and to ask a person.
            ResponseKind::AmbiguousError => self.has_had_trouble = true,
            ResponseKind::Rejection | ResponseKind::OrdinaryError => {}
        }
        response.text(index)
    }

    /// Marks the writes of all other calls as outdated.
    ///
    /// The writes of `call` itself are spared, because the guard stores one result for all of them. If call 7 has
    /// writes 0 and 1, a late response to write 0 leaves write 1 up to date.
    fn mark_other_calls_outdated(&mut self, call: CallId) {
        self.outdated_writes.extend(self.all_writes().filter(|write| self.writes[write].call != call));
    }
}

impl ResponseKind {
    const ALL: [Self; 7] = [
        Self::Success,
        Self::Rejection,
        Self::OrdinaryError,
        Self::ReadsLikeTimeout,
        Self::HiddenCause,
        Self::VagueError,
        Self::AmbiguousError,
    ];

    /// The text of a response is one digit for its kind and one for its write. "02" is the success of write 2.
    fn text(self, write: usize) -> String {
        format!("{}{write}", self as u8)
    }

    /// The inverse of [`Self::text`].
    pub(super) fn parse(text: &str) -> (Self, usize) {
        let &[kind, write] = text.as_bytes() else { panic!("expected two digits: {text}") };
        (Self::ALL[usize::from(kind - b'0')], usize::from(write - b'0'))
    }
}
