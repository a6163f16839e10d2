//! A file or a command line names the strategy `pinned-intent-key`. This file decides when that means `pinned-key`.
//!
//! `pinned-intent-key` is an older, simpler form of the recipe: it sends the same key on every attempt, but saves no
//! record. It gets a record, and so behaves like `pinned-key`, in two cases:
//!
//! - The model rewords "March invoice" as "Invoice for March". Only a record lets the harness resend the first words.
//! - It is shown in a *summary*, such as the table of 16 runs. There, both names share the column "pinned key".
//!
//! Both strategies are built-in *presets*. A `Strategy` is recognised as a preset if all its fields are equal to the
//! preset's, including the name. So these rules do not apply to a copy that the user has edited.

use super::PINNED_INTENT_KEY_INDEX;
use crate::model::Strategy;
use crate::model::by_name::Preset;
use crate::model::circumstance::Circumstance;
use crate::model::spec::{KeySource, PinOptions, Policy, RunSpec, SpecParts};

fn is_pinned_intent_key(strategy: &Strategy) -> bool {
    *strategy == Strategy::known()[PINNED_INTENT_KEY_INDEX]
}

impl SpecParts {
    /// If the model rewords its call, gives a record to each agent that runs `pinned-intent-key`.
    pub(in crate::model::spec) fn upgrade_pinned_intent_key_if_reworded(&mut self) {
        if self.rewording().is_none() {
            return;
        }
        // Agents without a policy of their own share the first agent's strategy and key.
        for agent in self.agents_with_own_policy() {
            let lacks_record = *self.key_source_of(agent) == KeySource::PerIntent;
            if lacks_record && is_pinned_intent_key(self.strategy_of(agent)) {
                self.set_key_source_of(agent, KeySource::Pinned(PinOptions::recommended_for(self)));
            }
        }
    }
}

impl RunSpec {
    /// Gives `pinned-intent-key` its record in advance, if the circumstances that may be added `later` include a
    /// rewording.
    pub(crate) fn with_record_if_needed_by(&self, later: &[Circumstance]) -> Self {
        self.edited(|parts| {
            // The upgrade reads the rewording to choose the material arguments, so add `later` just for that call.
            let original_count = parts.circumstances.len();
            parts.circumstances.extend_from_slice(later);
            parts.upgrade_pinned_intent_key_if_reworded();
            parts.circumstances.truncate(original_count);
        })
    }

    /// The same run with another strategy, as a summary shows it. `pinned-intent-key` gets a record.
    pub fn with_strategy_adding_record(&self, strategy: &Strategy) -> Self {
        let run = self.with_strategy_and_its_key(strategy);
        // `pinned-key` has a record already, so pinning it again does no harm.
        if Policy::is_pinned_key_preset(strategy) { run.edited(SpecParts::pin_key) } else { run }
    }
}

impl Policy {
    /// Whether a strategy is one of the presets `pinned-key` and `pinned-intent-key`.
    pub fn is_pinned_key_preset(strategy: &Strategy) -> bool {
        *strategy == Self::pinned_key_preset().strategy || is_pinned_intent_key(strategy)
    }

    /// Whether a summary has one column for both strategies.
    pub fn is_same_strategy(one: &Strategy, other: &Strategy) -> bool {
        one == other || (Self::is_pinned_key_preset(one) && Self::is_pinned_key_preset(other))
    }

    /// Whether `name` selects the summary's column for `strategy`. For example, the name `pinned-key` also selects the
    /// column for `pinned-intent-key`.
    pub fn name_selects_column(name: &str, strategy: &Strategy) -> bool {
        *name == *strategy.name
            || Self::named(name).is_some_and(|preset| Self::is_same_strategy(&preset.strategy, strategy))
    }
}
