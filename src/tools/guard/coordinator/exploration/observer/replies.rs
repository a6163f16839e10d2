//! Checks each reply of a guard in the [model checker](super::super), and notes what the client learns from it. That
//! knowledge decides whether the guard may send the client's next request.
//!
//! For example, a client asks for the email "Hello". The tool runs, and the guard replies "sent":
//!
//! | Arrival of the reply | The client's knowledge | The normal answer to a second "Hello" |
//! |---|---|---|
//! | In time | The write has succeeded. | A new email |
//! | After the timeout, but read | The write has succeeded, but the model may not know. | A warning |
//! | After the timeout, and unread | The outcome is in doubt. | The first write's result |

use super::{ClientKnowledge, Observer, PromiseResult, Request, RequestStatus, ResponseKind, WriteSet};
use crate::guard::coordinator::{BlockingCall, ReplyContent};
use crate::guard::decision::WithheldUntil;
use crate::guard::record::{Resolution, SECOND, State, Timestamp};
use crate::guard::tool_kind::ToolKind;

impl Observer {
    /// The guard replies to the request at `index`. Fails if the reply breaks one of the guard's promises.
    pub(in super::super) fn reply(&mut self, index: usize, reply: &ReplyContent, now: Timestamp) -> PromiseResult {
        let asks_person = reply.call_to_ask_about().is_some();
        if asks_person {
            self.check_asking_person_is_justified()?;
        }
        self.check_no_lost_write(index, reply)?;
        self.check_no_result_from_other_environment(index, reply)?;
        self.check_other_servers_cause_only_warnings(index, reply)?;
        self.check_repeated_warnings_are_justified(index, reply)?;

        // The guard must stop reusing a result once a warning has quoted it, even though it cannot be sure whether the
        // warning was read.
        self.outdated_writes.extend(self.results_quoted_in_warning(index, reply));

        let mut learned_if_read = self.knowledge_from_reply(index, reply)?;
        let may_time_out_early = self.setup.may_time_out_early && !self.setup.safety.is_strict && !self.tool_reads();
        let request = &mut self.requests[index];
        // Such a client may have reported a timeout to its model instead of the success.
        if may_time_out_early && now >= request.made_at + 5 * SECOND {
            learned_if_read.apparent_failures.extend(std::mem::take(&mut learned_if_read.successes));
        }
        match request.status {
            RequestStatus::Waiting => {
                request.knowledge_gained = learned_if_read;
                request.status = RequestStatus::JustAnswered;
            }
            // By default, the guard does not know the client's real timeout, and may assume that a late result is read.
            RequestStatus::TimedOut if self.setup.assumes_late_replies_are_read => {
                request.learn_from_late_reply(learned_if_read);
            }
            // The reply is unread. After a timeout, the client keeps the doubt that was noted when it timed out.
            RequestStatus::TimedOut | RequestStatus::JustAnswered | RequestStatus::Done => {}
        }
        self.forget_missed_writes(index);
        Ok(())
    }

    /// A write no longer counts as missed once the latest request for it has read a response.
    fn forget_missed_writes(&mut self, answered_index: usize) {
        let known = self.requests[answered_index].knowledge_gained;
        let later_requests = &self.requests[answered_index + 1..];
        self.missed_writes = self.missed_writes.filter(|write| {
            let was_read =
                [known.successes, known.apparent_failures, known.unclear_errors].iter().any(|set| set.contains(write));
            !was_read || later_requests.iter().any(|request| self.is_identical(write, request))
        });
    }

    /// Fails if the reply quotes a server that was started with other environment variables. The client of the
    /// production database must not read "inserted" from staging.
    fn check_no_result_from_other_environment(&self, request_index: usize, reply: &ReplyContent) -> PromiseResult {
        for blocking in blocking_calls(reply) {
            let quotes_response = blocking.payload.response.is_some();
            if quotes_response && self.is_from_other_environment(blocking, request_index) {
                return Err("a result from another environment was quoted");
            }
        }
        Ok(())
    }

    /// Fails if the client gets the short or the repeated warning, although a weaker one would do.
    fn check_repeated_warnings_are_justified(&self, request_index: usize, reply: &ReplyContent) -> PromiseResult {
        let guard = self.requests[request_index].guard;
        let justifies_repeated = |write| {
            if !self.is_same_server(write, guard) {
                return self.may_server_be_replaced(write);
            }
            (self.needs_other_call.contains(write) && self.may_have_lost_request())
                || self.writes[write].resolution == Some(Resolution::Applied)
                || (self.setup.stops_through_sdk && self.stopped_by_person.contains(write))
                || (self.setup.timeout_response == ResponseKind::HiddenCause
                    && self.writes_that_read_like_timeout.contains(write))
                || (self.copied_writes.contains(write) && self.tool_creates())
        };
        let justifies_short = |write: usize| match self.setup.tool_kind {
            ToolKind::Protected | ToolKind::Creates => {
                let is_applied = self.writes[write].resolution == Some(Resolution::Applied);
                self.vague_failures.contains(write) || self.succeeded_writes.contains(write) || is_applied
            }
            ToolKind::Other => self.copied_writes.contains(write),
            ToolKind::Takes | ToolKind::Reads => false,
        };

        for blocking in blocking_calls(reply) {
            let writes = self.writes_of_call(blocking.earlier.record.id);
            let is_justified = match blocking.reason.withheld_until {
                WithheldUntil::OtherCallSent => !self.tool_reads() && writes.any(justifies_repeated),
                WithheldUntil::MoreWarnings(_) => writes.any(justifies_short),
                _ => true,
            };
            if !is_justified {
                return Err("a warning was repeated although one would do");
            }
        }
        Ok(())
    }

    fn check_other_servers_cause_only_warnings(&self, request_index: usize, reply: &ReplyContent) -> PromiseResult {
        let guard = self.requests[request_index].guard;
        for blocking in blocking_calls(reply) {
            let is_on_other_server =
                self.writes_of_call(blocking.earlier.record.id).any(|write| !self.is_same_server(write, guard));
            let needs_person = blocking.reason.withheld_until == WithheldUntil::ResolvedByPerson;
            if is_on_other_server && self.tool_reads() {
                return Err("another server's call held back a tool that reads");
            }
            if is_on_other_server && (needs_person || blocking.payload.response.is_some()) {
                return Err("another server's call caused a refusal, or was quoted");
            }

            let request = &self.requests[request_index];
            let writes = self.writes_of_call(blocking.earlier.record.id);
            let is_resolved = writes.any(|write| self.writes[write].resolution.is_some());
            if !is_resolved && writes.all(|write| Self::is_broadcast(request, write)) {
                return Err("a broadcast was withheld");
            }

            // An unknown or resolved call, and any call under `--strict`, can cause more than this one warning.
            let is_unknown = blocking.earlier.current_state == State::Unknown;
            if !is_on_other_server || is_unknown || is_resolved || self.setup.safety.is_strict {
                continue;
            }
            if blocking.reason.withheld_until > WithheldUntil::ClientWarnedTwice
                || !writes.any(|write| self.may_warn_about_failover(write, request))
            {
                return Err("another server's call caused a needless warning");
            }
        }
        Ok(())
    }

    /// Whether the client may lack the outcome of this write on another server.
    fn may_warn_about_failover(&self, write: usize, request: &Request) -> bool {
        let known = request.known_when_made;
        let has_read_result = known.successes.contains(write) || known.apparent_failures.contains(write);
        request.missed_writes.contains(write) || (self.writes_of_dead_guards.contains(write) && !has_read_result)
    }

    /// The writes whose result the client learns from a warning, as in "Not sent, because call 7 succeeded".
    fn results_quoted_in_warning(&self, request_index: usize, reply: &ReplyContent) -> WriteSet {
        let mut quoted = WriteSet::NONE;
        for blocking in blocking_calls(reply) {
            // The guard also hides a result from another working directory, which may belong to another project.
            let is_result_hidden =
                blocking.reason.relation.is_from_elsewhere() || self.is_from_other_environment(blocking, request_index);
            if blocking.earlier.current_state.has_replayable_result() && !is_result_hidden {
                quoted.extend(self.writes_of_call(blocking.earlier.record.id));
            }
        }
        quoted
    }

    fn is_from_other_environment(&self, blocking: &BlockingCall, request_index: usize) -> bool {
        let guard = self.requests[request_index].guard;
        self.writes_of_call(blocking.earlier.record.id).any(|write| !self.is_same_environment(write, guard))
    }
}

impl Request {
    /// The client reads a reply after its timeout. By then, it may already have reported that timeout to its model.
    fn learn_from_late_reply(&mut self, learned: ClientKnowledge) {
        // The timeout has left the client without an outcome. `ever_in_doubt` keeps that fact even after a reply.
        let mut ever_in_doubt = self.knowledge_gained.ever_in_doubt;
        ever_in_doubt.extend(learned.ever_in_doubt);

        // To a model that has seen only the timeout, even a write that returned "sent" looks like a failure.
        let mut apparent_failures = learned.apparent_failures;
        apparent_failures.extend(learned.successes);

        // A late warning is dropped. If the model missed it, the next retry would be a silent duplicate, so the guard
        // must warn again.
        self.knowledge_gained = ClientKnowledge {
            apparent_failures,
            ever_in_doubt,
            unclear_errors: learned.unclear_errors,
            successes: WriteSet::NONE,
            warned_about: WriteSet::NONE,
            warned_with_same_arguments: WriteSet::NONE,
        };
    }
}

fn blocking_calls(reply: &ReplyContent) -> &[BlockingCall] {
    match reply {
        ReplyContent::WithheldWithWarning(blocking_calls) => blocking_calls,
        ReplyContent::RefusedUntilResolved(blocking) => std::slice::from_ref(blocking.as_ref()),
        _ => &[],
    }
}
