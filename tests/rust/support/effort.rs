//! How many cases the slow tests run. `cargo test` runs a sample, and `cargo thorough` runs them all.

use std::ops::Div;

pub(crate) fn is_thorough() -> bool {
    std::env::var_os("RETRYSCOPE_THOROUGH").is_some_and(|value| !value.is_empty() && value != "0")
}

/// `all` in a thorough run, otherwise a tenth of it.
pub(crate) fn count<N: Div<Output = N> + From<u8>>(all: N) -> N {
    if is_thorough() { all } else { all / N::from(10) }
}

/// `all` in a thorough run, otherwise `sample`.
pub(crate) fn either<T>(all: T, sample: T) -> T {
    if is_thorough() { all } else { sample }
}

/// Every item in a thorough run, otherwise every `step`-th, from the first.
///
/// If the items have opposite results, such as a pass and a failure, choose a step that keeps one of each.
pub(crate) fn sampled<T>(items: impl IntoIterator<Item = T>, step: usize) -> impl Iterator<Item = T> {
    items.into_iter().step_by(either(1, step))
}
