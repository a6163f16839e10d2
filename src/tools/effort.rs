//! How many cases the slow unit tests run. `cargo test` runs a sample, and `cargo thorough` runs them all.

pub(crate) fn is_thorough() -> bool {
    std::env::var_os("RETRYSCOPE_THOROUGH").is_some_and(|value| !value.is_empty() && value != "0")
}

/// Every item in a thorough run, otherwise every `step`-th.
pub(crate) fn sampled<T>(items: impl IntoIterator<Item = T>, step: usize) -> impl Iterator<Item = T> {
    items.into_iter().step_by(if is_thorough() { 1 } else { step })
}
