//! The guard promises never to lose a write by answering its request with an old result. The
//! [model checker](super::super) uses this file to check the old results in each reply.
//!
//! For example, a client requests `set_light(on)`, `set_light(off)` and `set_light(on)`. If the first success answered
//! the third request, the light would stay off. So a result is *outdated*, and must not answer a new request, once
//! another call has started or ended. It is also outdated once a warning has quoted it, because a client that knows the
//! result and still asks again wants a new write.

use super::{Observer, PromiseResult, ResponseKind};
use crate::guard::coordinator::ReplyContent;
use crate::guard::record::CallId;

impl Observer {
    /// Fails if the reply reports a success, although the requested write may not be in effect.
    pub(super) fn check_no_lost_write(&self, request_index: usize, reply: &ReplyContent) -> PromiseResult {
        let Some(answering_call) = self.call_whose_success_is_reported(reply) else { return Ok(()) };

        let request = &self.requests[request_index];
        // The tool has run for this very request, so nothing is lost.
        if request.has_executed {
            return Ok(());
        }

        // Requests at one moment are no retries, so each success needs its own effect, unless a request was lost.
        // A tool that reads has no effect to lose.
        if self.setup.has_simultaneous_requests && !self.may_have_lost_request() && !self.tool_reads() {
            return Err("a write was lost, because one effect answered two simultaneous requests");
        }

        // The guard has reused the success of an earlier call. That is right only if the call has an identical write,
        // whose result was not yet outdated when the client made this request.
        //
        // A call can have two writes, as when it is sent again after a person has found no effect. Either will do,
        // because the journal keeps one result for the whole call.
        let justifies_reply =
            |write| self.is_identical(write, request) && !request.writes_already_outdated.contains(write);
        if self.writes_of_call(answering_call).any(justifies_reply) {
            return Ok(());
        }
        Err("a write was lost, because another call's result answered it")
    }

    fn call_whose_success_is_reported(&self, reply: &ReplyContent) -> Option<CallId> {
        match reply {
            ReplyContent::ServerResponse(text)
            | ReplyContent::JoinedCallResponse(_, text)
            | ReplyContent::Replay(_, Some(text)) => {
                // The simulated server puts the number of the write into each response.
                let (response, write) = ResponseKind::parse(text);
                // `ReadsLikeTimeout` is a result whose text mentions a timeout. It may well be a success, such as
                // "Saved the note 'Request timed out'".
                let may_be_success = matches!(
                    response,
                    ResponseKind::Success | ResponseKind::ReadsLikeTimeout | ResponseKind::VagueError
                );
                if may_be_success { Some(self.writes[write].call) } else { None }
            }
            // No response is stored (`None`), so the guard reports that a person has confirmed the effect.
            ReplyContent::Replay(label, None) => Some(label.call),
            // A warning or an error does not claim that this request was carried out.
            _ => None,
        }
    }
}
