//! Warns about a run's input that is valid, but probably not what its author meant.
//!
//! For example, a file adds the circumstance `person-decides`, but no agent has a record for that person to resolve.

use super::{KeySource, PinOptions, RunSpec, SpecParts};
use crate::model::text::capital;
use crate::model::{Scenario, Text};

const NO_RECORD_TO_RESOLVE: &str =
    "The circumstance person-decides has no effect: only the key \"pinned\" has a record for a person to resolve.";

impl RunSpec {
    /// One sentence for each setting that is valid but probably a mistake, and for each circumstance that is not
    /// simulated because the run already has the maximum number of agents.
    pub fn warnings(&self) -> Vec<String> {
        // A spec has `parts` only if it has circumstances, or a pinned or hashed key.
        let Some(parts) = self.parts() else { return self.settings().warnings() };
        let mut warnings = parts.scenario_without_unsent_keys().warnings();
        let unsimulated_circumstances = self.describe_setup().left_out;
        warnings.extend(unsimulated_circumstances.iter().map(|clause| capital(clause) + "."));

        let has_person_decides = self.person_wait_time().is_some();
        if has_person_decides && !self.participants().can_person_decide() {
            warnings.push(NO_RECORD_TO_RESOLVE.to_owned());
        }
        warnings
    }
}

impl SpecParts {
    /// A copy of the scenario in which a strategy has no key if its harness never sends that key.
    ///
    /// A harness with a pinned key can be configured to send each call only once. If the service stores no keys, such
    /// a harness leaves the key out of its request. It must not get the warning "The strategy sends an idempotency key,
    /// but the service ignores it."
    fn scenario_without_unsent_keys(&self) -> Scenario {
        if self.base_scenario.contract.stores_keys() {
            return self.base_scenario.clone();
        }

        let mut copy = self.clone();
        for agent in self.agents_with_own_policy() {
            if self.key_source_of(agent).pin_options().is_some_and(PinOptions::sends_once) {
                let strategy = copy.ensure_own_strategy(agent);
                // Without its key, a strategy that is named after a preset would get a warning that it differs from it.
                strategy.name = Text::default();
                KeySource::None.write_to_strategy(strategy);
            }
        }
        copy.base_scenario
    }
}
