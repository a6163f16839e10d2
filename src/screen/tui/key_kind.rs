//! Tells a pinned key from a hashed one. Both are intent keys, and only a strategy's `drift` makes the difference.

pub(super) use retryscope_core::internal::circumstance::is_hashed;

use crate::model::Strategy;
use crate::model::strategy::KeyPolicy;

/// Whether a retry has other arguments than the first call.
pub(super) fn rewords(strategy: &Strategy) -> bool {
    strategy.drift.as_ref().is_some_and(|drift| !drift.args.is_empty())
}

/// Whether the strategy resends its first key with its first arguments.
pub(super) fn is_pinned(strategy: &Strategy) -> bool {
    strategy.key == KeyPolicy::PerIntent && !is_hashed(strategy) && !rewords(strategy)
}
