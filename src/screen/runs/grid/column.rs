//! A column of the grid of runs: a strategy, and how it makes its key.
//!
//! The *pinned preset* is the built-in strategy `pinned-key`, also under its older name `pinned-intent-key`.
//! `Policy::recipe()` returns it.

use retryscope_core::internal::spec::{KeySource, Parts, Policy, RunSpec};
use retryscope_core::model::{SimDuration, Strategy};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Column {
    pub(super) strategy: Strategy,
    pub(super) key: ColumnKey,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ColumnKey {
    /// The key of the pinned preset. Each run chooses its material arguments anew, because an argument that the model
    /// rewords in that run must not be material.
    PinnedPreset,
    /// Every run of the column makes its key in this way.
    Fixed(KeySource),
}

impl Column {
    pub(super) fn of_spec(spec: &RunSpec) -> Self {
        let Policy { strategy, key } = spec.policy();
        // The pinned preset may have another timeout. Any other change, such as a custom key lifetime, makes it a
        // custom strategy.
        let with_usual_timeout = Strategy { timeout: Policy::recipe().strategy.timeout, ..strategy.clone() };
        let is_pinned_preset = Policy::is_pinned_key_preset(&with_usual_timeout) && has_default_pinned_key(spec);
        let key = if is_pinned_preset { ColumnKey::PinnedPreset } else { ColumnKey::Fixed(key) };
        Self { strategy, key }
    }

    pub(super) fn of_preset(strategy: &Strategy) -> Self {
        // Look up the built-in policy with this strategy, to learn how it makes its key.
        let Policy { strategy, key } = Policy::restored_from(strategy);
        let key = if Policy::is_pinned_key_preset(&strategy) { ColumnKey::PinnedPreset } else { ColumnKey::Fixed(key) };
        Self { strategy, key }
    }

    pub(super) fn hashed() -> Self {
        let Policy { strategy, key } = Policy::hashed();
        Self { strategy, key: ColumnKey::Fixed(key) }
    }

    /// Replaces the timeout, unless the strategy has SDK retries (`transport`), which its own timeout has to outlast.
    pub(super) fn with_timeout(mut self, timeout: Option<SimDuration>) -> Self {
        if let Some(timeout) = timeout
            && self.strategy.transport.is_none()
        {
            self.strategy.timeout = timeout;
        }
        self
    }

    /// Whether both columns are the pinned preset, and have the same timeout.
    pub(super) fn is_same_pinned_preset(&self, other: &Self) -> bool {
        let both_are_pinned_preset = self.key == ColumnKey::PinnedPreset && other.key == ColumnKey::PinnedPreset;
        both_are_pinned_preset && self.strategy.timeout == other.strategy.timeout
    }

    pub(super) fn is_hashed(&self) -> bool {
        matches!(&self.key, ColumnKey::Fixed(key) if key.is_hashed())
    }

    /// Whether the strategy leaves open which key a reworded retry carries. If a `per-intent` key is neither hashed nor
    /// pinned, the harness could resend its first key, or compute another from the new words.
    pub(super) fn is_ambiguous_under_rewording(&self) -> bool {
        matches!(&self.key, ColumnKey::Fixed(key) if !key.defines_reworded_retry(&self.strategy))
    }
}

/// Whether pinning the key with the default options would change nothing.
fn has_default_pinned_key(spec: &RunSpec) -> bool {
    let with_default_pin = spec.with(Parts::pin_key);
    spec.key() == with_default_pin.key()
}
