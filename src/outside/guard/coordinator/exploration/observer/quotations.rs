//! Which earlier results does a warning or a refusal reveal? The guard's model checker, a test with simulated clients,
//! asks this about every reply.
//!
//! For example, the guard answers a request with "Not sent, because call 7 succeeded: inserted". Call 7 is the
//! *blocking call*. The client now knows the result of that call's *writes*, its executions of the tool.

use super::{Observer, PromiseResult, WriteSet};
use crate::guard::coordinator::{BlockingCall, ReplyContent};
use crate::guard::decision::RelationToEarlierCall;

impl Observer {
    /// Fails if the reply quotes a server that was started with other environment variables. The client of the
    /// production database must not read "inserted" from staging.
    pub(super) fn check_no_result_from_other_environment(
        &self,
        request_index: usize,
        reply: &ReplyContent,
    ) -> PromiseResult {
        for blocking in blocking_calls(reply) {
            let quotes_response = blocking.payload.response.is_some();
            if quotes_response && self.is_from_other_environment(blocking, request_index) {
                return Err("a result from another environment was quoted");
            }
        }
        Ok(())
    }

    /// The writes whose result the client learns from a warning, as in "Not sent, because call 7 succeeded".
    pub(super) fn results_quoted_in_warning(&self, request_index: usize, reply: &ReplyContent) -> WriteSet {
        let mut quoted = WriteSet::NONE;
        for blocking in blocking_calls(reply) {
            // The guard also hides a result from another working directory, which may belong to another project.
            let is_from_other_directory = blocking.reason.relation == RelationToEarlierCall::RepeatInOtherDirectory;
            let is_result_hidden = is_from_other_directory || self.is_from_other_environment(blocking, request_index);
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

fn blocking_calls(reply: &ReplyContent) -> &[BlockingCall] {
    match reply {
        ReplyContent::WithheldWithWarning(blocking_calls) => blocking_calls,
        ReplyContent::RefusedUntilResolved(blocking) => std::slice::from_ref(blocking.as_ref()),
        _ => &[],
    }
}
