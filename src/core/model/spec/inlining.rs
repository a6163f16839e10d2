//! Turns a run's circumstances into ordinary fields of its scenario, so that they can be varied like any other field.
//!
//! For example, a run has the circumstances `key-expires` and `no-responses`. The first becomes a `retention` of 20 s
//! in the service's contract. No field can express the second, so it stays a circumstance.

use super::{RunSpec, SpecParts};
use crate::model::by_name::Preset as _;
use crate::model::circumstance::Circumstance;
use crate::model::{Scenario, Text};

impl RunSpec {
    /// The same run, with its circumstances written into its base scenario as far as possible.
    pub fn with_circumstances_inlined(&self) -> Self {
        if self.is_bare_scenario() {
            return self.clone();
        }

        // The settings have the circumstances applied already, so they become the new base scenario.
        let mut inlined = SpecParts::from_scenario(Scenario::clone(&self.settings));
        rename_changed_presets(&mut inlined.base_scenario);

        inlined.circumstances = self.circumstances_beyond_settings();
        Self::of_parts(inlined)
    }

    /// The circumstances that the settings do not fully express. Either the simulator must apply them, or they would
    /// add an agent to a run that already has the maximum number.
    ///
    /// Some of them have also set a field, as `model-rewords` sets the words of the first call. Applying them again
    /// writes the same value.
    fn circumstances_beyond_settings(&self) -> Vec<Circumstance> {
        let unsimulated = self.unsimulated_circumstances();
        self.circumstances()
            .iter()
            .filter(|circumstance| {
                circumstance.needs_simulator_rule(&self.settings) || unsimulated.contains(circumstance)
            })
            .cloned()
            .collect()
    }
}

/// Renames presets whose fields have changed, so that a saved file does not pass them off as the originals.
/// The strategy `naive-retry` becomes `naive retry`, and the contract `keyed` becomes `keyed-changed`.
pub(crate) fn rename_changed_presets(scenario: &mut Scenario) {
    for strategy in scenario.strategies_mut().filter(|strategy| strategy.is_changed_preset()) {
        // The title is the name with spaces for hyphens. That would not change a name such as `guard`, which gets a
        // prefix instead.
        let title = strategy.title();
        strategy.name = Text::new(&if title == *strategy.name { format!("changed {title}") } else { title });
    }
    if scenario.contract.is_changed_preset() {
        scenario.contract.name = Text::new(&format!("{}-changed", scenario.contract.name));
    }
}
