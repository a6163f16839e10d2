//! How many effects did a task have, if its responses are the only evidence?
//!
//! The successes `{"id": 1}` and `{"id": 2}` prove two effects. Status 504 followed by `{"id": 1}` means one or two.

use std::collections::HashSet;

use super::{Outcome, Response};

/// Bounds on the number of effects of one task.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct EffectRange {
    pub min: u32,
    pub max: u32,
}

/// Bounds the effects of one task from its responses alone.
pub fn estimate<'a>(responses: impl IntoIterator<Item = &'a Response>) -> EffectRange {
    let mut range = EffectRange::default();
    let mut first_success = None;
    let mut counted_objects = HashSet::new();
    let mut was_replayed = false;
    for response in responses {
        match response.outcome {
            Outcome::Success => {
                // Any success may be an effect, even with the same id: adding a book to cart 7 twice returns 7 twice.
                range.max += 1;

                // The first success proves an effect. A later one must clearly describe another object, which "Already
                // done" after "Created order 1" does not.
                let may_repeat_first = first_success.is_some_and(|first| !response.is_distinct_from(first));
                if may_repeat_first {
                    continue;
                }
                first_success.get_or_insert(response);

                // Each object counts once, so the orders 1, 2 and 2 prove two effects.
                if counted_objects.insert(response.object_fingerprint()) {
                    range.min += 1;
                }
            }
            // A replayed 202 only shows that the work was queued.
            Outcome::Replay => was_replayed |= response.status != Some(202),
            Outcome::Accepted | Outcome::Ambiguous | Outcome::Unreadable => range.max += 1,
            Outcome::Interim | Outcome::Rejected => {}
        }
    }

    // A replay shows that some earlier request took effect.
    if was_replayed { EffectRange { min: range.min.max(1), max: range.max.max(1) } } else { range }
}
