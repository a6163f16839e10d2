//! Checks whether a wrong guess about the cause of an effect could hide a duplicate.
//!
//! For example, an order for a book has taken effect, and is sent again. This *repeat* runs at the same time as an
//! order for a lamp, and the service's count of effects rises by one. The lab credits that effect to the lamp, which
//! has none yet. But the service may equally have ordered a second book, and lost the lamp.

mod credited_task;
mod repeat;

use super::judge::Judge;
use super::{Delivery, ReturnedObject};
use crate::evidence::Outcome;

impl Judge<'_> {
    /// The lab trusts its guesses, unless it finds a sign against them.
    pub(super) fn may_have_credited_repeat_to_other_task(&self) -> bool {
        self.has_sign_that_repeat_wrote() || self.has_sign_that_credited_task_did_not_write()
    }

    /// The repeats that may have written again. These are the deliveries that were credited with no effect, in a task
    /// that has one. A delivery is left out if its response rules out a write, as a rejection or a replay does.
    fn uncredited_repeats(&self) -> impl Iterator<Item = &Delivery> {
        self.ledger.deliveries.iter().filter(|delivery| {
            let task_has_effect = self.ledger.has_effect(delivery.task);
            task_has_effect && delivery.may_have_uncredited_effect() && !looks_like_replay(delivery)
        })
    }
}

/// Whether the response is marked as a replay, or returns an object that its task has received before.
fn looks_like_replay(delivery: &Delivery) -> bool {
    delivery.response.outcome == Outcome::Replay || delivery.returned_object == ReturnedObject::SameAsEarlier
}
