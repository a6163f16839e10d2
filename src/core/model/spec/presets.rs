//! Puts a built-in strategy into a run, as for `--strategy pinned-key`.
//!
//! A preset cannot know the names of a task's arguments, so `pinned-key` gets its material arguments from the run.
//!
//! `pinned-intent-key` is an older, simpler form of the recipe: it sends the same key on every attempt, but saves no
//! record. It gets a record, and so behaves like `pinned-key`, in two cases:
//!
//! - The model rewords "March invoice" as "Invoice for March". Only a record lets the harness resend the first words.
//! - It is shown in a *summary*, such as the table of 16 runs. There, both names share the column "pinned key".
//!
//! A `Strategy` is recognised as a preset if all its fields are equal to the preset's, including the name. So these
//! rules do not apply to a copy that the user has edited.

use super::{PinOptions, RunSpec};
use crate::model::circumstance::Circumstance;
use crate::model::strategy::KeySource;
use crate::model::{Scenario, Strategy};

impl RunSpec {
    /// The run of a scenario that was put together from the command line.
    pub fn from_command_line(scenario: Scenario) -> Self {
        let strategy = scenario.strategy.clone();
        Self::from_scenario(scenario).with_strategy(&strategy)
    }

    /// The same run with another strategy.
    pub fn with_strategy(&self, strategy: &Strategy) -> Self {
        self.edited(|scenario| {
            scenario.strategy = strategy.clone();
            if strategy == Strategy::pinned_key_preset() {
                scenario.pin_key();
            }
        })
    }

    /// Gives `pinned-intent-key` its record in advance, if the circumstances that may be added `later` include a
    /// rewording.
    pub(crate) fn with_record_if_needed_by(&self, later: &[Circumstance]) -> Self {
        self.edited(|scenario| {
            // The upgrade reads the rewording to choose the material arguments, so add `later` just for that call.
            let original_count = scenario.circumstances.len();
            scenario.circumstances.extend_from_slice(later);
            scenario.upgrade_pinned_intent_key_if_reworded();
            scenario.circumstances.truncate(original_count);
        })
    }

    /// The same run with another strategy, as a summary shows it. `pinned-intent-key` gets a record.
    pub fn with_strategy_adding_record(&self, strategy: &Strategy) -> Self {
        let run = self.with_strategy(strategy);
        // `pinned-key` has a record already, so pinning it again does no harm.
        if strategy.is_pinned_key_preset() { run.edited(Scenario::pin_key) } else { run }
    }
}

impl Scenario {
    /// If the model rewords its call, gives a record to each agent that runs `pinned-intent-key`.
    pub(super) fn upgrade_pinned_intent_key_if_reworded(&mut self) {
        let lacks_record = |strategy: &Strategy| strategy == Strategy::pinned_intent_key_preset();
        if self.rewording().is_none() || !self.strategies().any(lacks_record) {
            return;
        }
        let pin = PinOptions::recommended_for(self);
        for strategy in self.strategies_mut().filter(|strategy| lacks_record(strategy)) {
            strategy.key = KeySource::Pinned(pin.clone());
        }
    }
}
