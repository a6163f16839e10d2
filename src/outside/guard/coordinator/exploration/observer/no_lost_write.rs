//! The guard promises never to answer a new request with a result that may no longer be true.
//!
//! For example, after `set_light(on)` and `set_light(off)`, the first result is *stale*. If it answered another
//! `set_light(on)`, the light would stay off.
//!
//! The guard's model checker, a test with simulated clients, uses this file to check each reply against that promise.
//! The file also examines the old results that a reply quotes when the guard declines to send a request.
//!
//! - A *request* is one message from a client.
//! - A *write* is one execution of the tool.
//! - A *call* is an entry in the guard's journal, and usually has one write. It gets a second write if a person finds
//!   that the first had no effect, and the client asks again.
//!
//! Each client has its own guard, number 0 or 1. The two may differ in their working *directory*, as for two projects,
//! or in their *environment* variables, as for two databases. A write is *identical* to a request only if these match,
//! as well as the arguments.
//!
//! Sets of writes are bit masks: `a & b` is the intersection, and `a & !b` the difference.

use super::{Checked, NO_WRITES, Observer, Response, Writes};
use crate::guard::coordinator::{Answer, Obstacle};
use crate::guard::decision::Relation;

impl Observer {
    /// A request may get a success only if the tool ran for it, or if the success is from an identical write that was
    /// not stale when the request was made.
    pub(super) fn check_no_lost_write(&self, request_index: usize, answer: &Answer) -> Checked {
        let answering_call = match answer {
            // The server's response to this request, to a running call that it waited for, or to a finished call.
            Answer::Response(text) | Answer::Joined(_, text) | Answer::Replay(_, Some(text)) => {
                // The simulated server puts the number of the write into each response.
                let (response, write) = Response::parse(text);
                // `ReadsLikeTimeout` is a result whose text mentions a timeout. It may well be a success, such as
                // "Saved the note 'Request timed out'".
                let may_be_success = matches!(response, Response::Success | Response::ReadsLikeTimeout);
                if !may_be_success {
                    return Ok(());
                }
                self.writes[write].call
            }
            // The guard says that the call took effect, as a person confirmed.
            Answer::Replay(label, None) => label.call,
            _ => return Ok(()),
        };
        let request = &self.requests[request_index];
        let shareable =
            self.writes_of_call(answering_call) & self.writes_identical_to(request_index) & !request.stale_when_made;
        if request.has_executed || shareable != NO_WRITES {
            Ok(())
        } else {
            Err("a write was lost, because another call's result answered it")
        }
    }

    /// A warning or a refusal can quote an earlier call's response. That response must not be from another environment:
    /// the client of the production database must not read "inserted" from staging.
    pub(super) fn check_no_result_leaks(&self, request_index: usize, answer: &Answer) -> Checked {
        for obstacle in obstacles(answer) {
            let quotes_response = obstacle.payload.response.is_some();
            if quotes_response && self.is_from_other_environment(obstacle, request_index) {
                return Err("a result from another environment was quoted");
            }
        }
        Ok(())
    }

    /// The writes whose result the client learns from a warning, as in "Not sent, because call 7 succeeded". These
    /// results become stale too, because a client that reads the warning and still asks again wants a new write.
    pub(super) fn results_shown_in_warning(&self, request_index: usize, answer: &Answer) -> Writes {
        let mut shown = NO_WRITES;
        for obstacle in obstacles(answer) {
            let is_from_other_directory = obstacle.reason.relation == Relation::SameOperationInOtherDirectory;
            let is_result_hidden = is_from_other_directory || self.is_from_other_environment(obstacle, request_index);
            if obstacle.earlier.state.has_result() && !is_result_hidden {
                shown |= self.writes_of_call(obstacle.earlier.record.id);
            }
        }
        shown
    }

    fn is_from_other_environment(&self, obstacle: &Obstacle, request_index: usize) -> bool {
        let guard = self.requests[request_index].guard;
        self.writes_of_call(obstacle.earlier.record.id) & self.writes_in_other_environment(guard) != NO_WRITES
    }
}

/// The earlier calls that a warning (`Withheld`) or a refusal names as its reason for not sending the request.
fn obstacles(answer: &Answer) -> &[Obstacle] {
    match answer {
        Answer::Withheld(obstacles) => obstacles,
        Answer::Refused(obstacle) => std::slice::from_ref(obstacle.as_ref()),
        _ => &[],
    }
}
