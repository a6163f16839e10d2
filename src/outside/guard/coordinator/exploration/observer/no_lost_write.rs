//! The guard's second promise: a new write is not mistaken for a retry, and answered with an old result.
//!
//! For example, after `set_light(on)` and `set_light(off)`, the first result is *stale*. If it answered another
//! `set_light(on)`, the light would stay off.
//!
//! A *write* is one execution of the tool. Sets of writes are bit masks: `a & b` is the intersection, and `a & !b` the
//! difference.

use super::{Checked, NO_WRITES, Observer, Response};
use crate::guard::coordinator::Answer;
use crate::guard::decision::Relation;

impl Observer {
    /// A request may get a success only if the tool ran for it, or if the success is from an identical write that was
    /// not stale when the request was made.
    pub(super) fn check_no_lost_write(&self, index: usize, answer: &Answer) -> Checked {
        let answering_call = match answer {
            Answer::Response(text) | Answer::Joined(_, text) | Answer::Replay(_, Some(text)) => {
                // A guessed timeout may be a success that quotes stored data.
                let (Response::Success | Response::GuessedTimeout, write) = Response::parse(text) else {
                    return Ok(());
                };
                self.writes[write].call
            }
            // The guard says that the call took effect, as a person confirmed.
            Answer::Replay(citation, None) => citation.call,
            _ => return Ok(()),
        };
        let request = &self.requests[index];
        let shareable = self.writes_of_call(answering_call) & self.matching_writes(index) & !request.stale_when_made;
        if request.has_executed || shareable != NO_WRITES {
            Ok(())
        } else {
            Err("a write was lost, because another call's result answered it")
        }
    }

    /// If a request is not sent, its reply describes the earlier calls that are in the way, the *obstacles*. It must
    /// not quote a result from another environment. Any other result that it shows becomes stale, because a client that
    /// reads it and calls again means a new write.
    pub(super) fn check_and_note_quotes(&mut self, request: usize, answer: &Answer) -> Checked {
        let obstacles = match answer {
            Answer::Withheld(obstacles) => obstacles.as_slice(),
            Answer::Refused(obstacle) => std::slice::from_ref(obstacle.as_ref()),
            _ => &[],
        };
        let foreign = self.foreign_writes(self.requests[request].guard);
        for obstacle in obstacles {
            let writes = self.writes_of_call(obstacle.earlier.record.id);
            if obstacle.payload.response.is_some() && writes & foreign != NO_WRITES {
                return Err("a result from another environment was quoted");
            }
            // A result can be shown without a response to quote, as when a person has confirmed the effect. So every
            // result from the client's own directory and environment counts as shown.
            let is_shown = obstacle.doubt.relation != Relation::SameOperationElsewhere && writes & foreign == NO_WRITES;
            if is_shown && obstacle.earlier.state.has_result() {
                self.stale |= writes;
            }
        }
        Ok(())
    }
}
