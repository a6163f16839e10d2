//! A column of the grid of runs: a strategy, and how it makes its key.
//!
//! A column has one run for each fault. Usually all those runs make their key in the same way, and the column stores
//! that `KeySource`.
//!
//! The preset `pinned-key` is the exception. Its `KeySource` says which arguments are material,
//! and that depends on the run. For example, an e-mail's subject is not material if the model rewords it. So this
//! column stores only the marker `PinnedKeyPreset`, and each run works out its own material arguments.

use retryscope_core::internal::spec::{KeySource, Policy, RunSpec, SpecParts};
use retryscope_core::model::{SimDuration, Strategy};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct StrategyColumn {
    pub(super) strategy: Strategy,
    pub(super) key: ColumnKey,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ColumnKey {
    /// The preset `pinned-key`. Each run works out its own material arguments.
    PinnedKeyPreset,
    /// Any other strategy, including one that pins its key with the user's own options.
    Source(KeySource),
}

impl StrategyColumn {
    /// The column of a user's run. It counts as `pinned-key` only if both the strategy and the key match that preset.
    pub(super) fn of_spec(spec: &RunSpec) -> Self {
        let Policy { strategy, key } = spec.policy();
        if is_pinned_key_preset_apart_from_timeout(&strategy) && has_default_pin_options(spec) {
            return Self { strategy, key: ColumnKey::PinnedKeyPreset };
        }
        Self { strategy, key: ColumnKey::Source(key) }
    }

    pub(super) fn of_preset(strategy: &Strategy) -> Self {
        // Look up the built-in policy with this strategy, to learn how it makes its key.
        let Policy { strategy, key } = Policy::restored_from(strategy);
        if Policy::is_pinned_key_preset(&strategy) {
            return Self { strategy, key: ColumnKey::PinnedKeyPreset };
        }
        Self { strategy, key: ColumnKey::Source(key) }
    }

    pub(super) fn hashed() -> Self {
        let Policy { strategy, key } = Policy::hashed_key_preset();
        Self { strategy, key: ColumnKey::Source(key) }
    }

    /// Replaces the strategy's timeout. A strategy that calls through a retrying SDK (`transport`) is left unchanged,
    /// because the harness must wait long enough for all of the SDK's retries.
    pub(super) fn with_timeout(mut self, timeout: Option<SimDuration>) -> Self {
        if let Some(timeout) = timeout
            && self.strategy.transport.is_none()
        {
            self.strategy.timeout = timeout;
        }
        self
    }

    pub(super) fn is_hashed(&self) -> bool {
        matches!(&self.key, ColumnKey::Source(key) if key.is_hashed())
    }

    /// Whether the strategy leaves open which key a reworded retry carries. If a `per-intent` key is neither hashed nor
    /// pinned, the harness could resend its first key, or compute another from the new words.
    pub(super) fn is_ambiguous_under_rewording(&self) -> bool {
        matches!(&self.key, ColumnKey::Source(key) if !key.is_known_after_rewording(&self.strategy))
    }
}

/// The timeout is ignored, because a grid can give the user's timeout to all its presets.
fn is_pinned_key_preset_apart_from_timeout(strategy: &Strategy) -> bool {
    let pinned_key_preset = Policy::pinned_key_preset();
    let with_preset_timeout = Strategy { timeout: pinned_key_preset.strategy.timeout, ..strategy.clone() };
    Policy::is_pinned_key_preset(&with_preset_timeout)
}

/// Whether the key is pinned, and the user has changed none of its options, such as its lifetime.
fn has_default_pin_options(spec: &RunSpec) -> bool {
    // `pin_key` replaces any existing options with the defaults.
    let copy_pinned_with_defaults = spec.edited(SpecParts::pin_key);
    spec.key_source() == copy_pinned_with_defaults.key_source()
}
