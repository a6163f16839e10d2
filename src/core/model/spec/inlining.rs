//! Turns a run's circumstances into ordinary fields of its scenario, so that they can be varied like any other field.
//!
//! For example, a run has the circumstances `key-expires` and `no-responses`. The first becomes a `retention` of 20 s
//! in the service's contract. No field can express the second, so it stays a circumstance.

use super::RunSpec;
use crate::model::by_name::Preset as _;
use crate::model::{Scenario, Text};

impl RunSpec {
    /// The same run, with its circumstances written into its base scenario as far as possible.
    pub fn with_circumstances_inlined(&self) -> Self {
        if self.is_bare_scenario() {
            return self.clone();
        }

        let mut inlined = self.settings().clone();
        inlined.rename_changed_presets();
        Self::from_scenario(inlined)
    }
}

impl Scenario {
    /// Renames presets whose fields have changed, so that a saved file does not pass them off as the originals.
    /// The strategy `naive-retry` becomes `naive retry`, and the contract `keyed` becomes `keyed-changed`.
    pub(crate) fn rename_changed_presets(&mut self) {
        for strategy in self.strategies_mut().filter(|strategy| strategy.is_changed_preset()) {
            // The title is the name with spaces for hyphens. That would not change a name such as `guard`, which gets a
            // prefix instead.
            let title = strategy.title();
            strategy.name = Text::new(&if title == *strategy.name { format!("changed {title}") } else { title });
        }
        if self.contract.is_changed_preset() {
            self.contract.name = Text::new(&format!("{}-changed", self.contract.name));
        }
    }
}
