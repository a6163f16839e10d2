//! Samples for the tests that draw many frames for each case.

use crate::support::effort::{is_thorough, sampled};

/// Like `sampled`, but each `round` of an outer loop starts one item later, so `step` rounds cover every item.
pub(crate) fn staggered<T>(items: impl IntoIterator<Item = T>, step: usize, round: usize) -> impl Iterator<Item = T> {
    let items: Vec<T> = items.into_iter().collect();
    assert!(step <= items.len(), "some rounds would have no item");

    let start = if is_thorough() { 0 } else { round % step };
    sampled(items.into_iter().skip(start), step)
}
