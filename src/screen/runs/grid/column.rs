//! A column of the grid of runs: a strategy, and how it makes its key.
//!
//! "Recipe" here means the preset that follows the recipe: `pinned-key`, also under its older name `pinned-intent-key`.

use retryscope_core::internal::spec::{KeySource, Parts, Policy, RunSpec};
use retryscope_core::model::{SimDuration, Strategy};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Column {
    pub(super) strategy: Strategy,
    pub(super) key: ColumnKey,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ColumnKey {
    /// The recipe's key. Each run sets it up anew, because its material arguments depend on what the model rewords.
    Recipe,
    /// Every run of the column makes its key in this way.
    Given(KeySource),
}

impl Column {
    pub(super) fn of_spec(spec: &RunSpec) -> Self {
        let Policy { strategy, key } = spec.policy();
        // A strategy still counts as the recipe with another timeout, but not with a custom key lifetime or the like.
        let with_usual_timeout = Strategy { timeout: Policy::recipe().strategy.timeout, ..strategy.clone() };
        let is_recipe = Policy::stands_for_recipe(&with_usual_timeout) && has_default_pinned_key(spec);
        let key = if is_recipe { ColumnKey::Recipe } else { ColumnKey::Given(key) };
        Self { strategy, key }
    }

    pub(super) fn of_preset(strategy: &Strategy) -> Self {
        // A bare strategy does not say whether its key is hashed or pinned, so look up its whole policy.
        let Policy { strategy, key } = Policy::restored_from(strategy);
        let key = if Policy::stands_for_recipe(&strategy) { ColumnKey::Recipe } else { ColumnKey::Given(key) };
        Self { strategy, key }
    }

    pub(super) fn hashed() -> Self {
        let Policy { strategy, key } = Policy::hashed();
        Self { strategy, key: ColumnKey::Given(key) }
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

    /// Whether both columns are the recipe, and have the same timeout.
    pub(super) fn is_same_recipe(&self, other: &Self) -> bool {
        let both_are_recipe = self.key == ColumnKey::Recipe && other.key == ColumnKey::Recipe;
        both_are_recipe && self.strategy.timeout == other.strategy.timeout
    }

    pub(super) fn is_hashed(&self) -> bool {
        matches!(&self.key, ColumnKey::Given(key) if key.is_hashed())
    }

    /// Whether the strategy leaves open which key a reworded retry carries. With a bare `per-intent` key, the harness
    /// could resend its first key, or compute another from the new words.
    pub(super) fn is_ambiguous_under_rewording(&self) -> bool {
        matches!(&self.key, ColumnKey::Given(key) if !key.defines_reworded_retry(&self.strategy))
    }
}

/// Whether pinning the key with the default options would change nothing.
fn has_default_pinned_key(spec: &RunSpec) -> bool {
    let with_default_pin = spec.with(Parts::pin_key);
    spec.key() == with_default_pin.key()
}
