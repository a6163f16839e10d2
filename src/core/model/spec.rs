//! The complete input of a run: a [`Scenario`] and its circumstances.

mod check;
pub(crate) mod conversion;
mod describe;
pub(crate) mod file;
mod inlining;
mod parts;
mod pin;

mod presets;
#[cfg(feature = "schema")]
pub(crate) mod schema;

use std::ops::Deref;
use std::sync::Arc;

pub use describe::SetupDescription;
pub(crate) use inlining::rename_changed_presets;
pub use parts::SpecParts;
pub use pin::PinOptions;

use super::circumstance::{Circumstance, Rewording};
use super::strategy::KeySource;
use super::{AgentId, Fault, Scenario, SimDuration, Strategy};

/// A scenario, the source of each agent's key, and the circumstances. Cloning is cheap.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunSpec {
    /// The scenario with the circumstances applied.
    settings: EffectiveSettings,
    /// The user's choices: the base scenario, the circumstances, and the pinned or hashed keys.
    ///
    /// `None` for a *bare scenario*, which has no circumstance and no such key. Its two views are equal, so `settings`
    /// serves as both. That saves a copy, and lets the scenario be changed in place.
    parts: Option<Arc<SpecParts>>,
}

/// A run's scenario with its circumstances applied, for reading only. Simulating it would lose a pinned key, so this
/// wrapper ensures that `.clone()` does not give a [`Scenario`] by accident.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EffectiveSettings(Arc<Scenario>);

impl Deref for EffectiveSettings {
    type Target = Scenario;

    #[inline]
    fn deref(&self) -> &Scenario {
        &self.0
    }
}

/// Gives our crates the spec of a public type, without adding a public method to it.
pub trait HasSpec {
    /// The complete input of the run.
    fn spec(&self) -> &RunSpec;
}

impl RunSpec {
    /// A spec with this scenario, and nothing else. To vary a run, use [`RunSpec::edited`].
    pub fn from_scenario(scenario: impl Into<Arc<Scenario>>) -> Self {
        let scenario = scenario.into();
        let parts =
            (!scenario.has_plain_keys()).then(|| Arc::new(SpecParts::from_scenario(Scenario::clone(&scenario))));
        Self { settings: EffectiveSettings(scenario), parts }
    }

    /// Derives the settings from parts that were just read or edited.
    fn of_parts(mut parts: SpecParts) -> Self {
        // The preset `pinned-intent-key` needs a record once the model rewords, to resend its first arguments.
        parts.upgrade_pinned_intent_key_if_reworded();

        if parts.circumstances.is_empty() {
            return Self::from_scenario(parts.base_scenario);
        }
        let settings = parts.apply_circumstances().scenario;
        Self { settings: EffectiveSettings(Arc::new(settings)), parts: Some(Arc::new(parts)) }
    }

    /// A copy with some parts changed, and its settings derived again.
    pub fn edited(&self, change: impl FnOnce(&mut SpecParts)) -> Self {
        let mut parts = match self.parts() {
            Some(parts) => parts.clone(),
            None => SpecParts::from_scenario(self.base_scenario().clone()),
        };
        change(&mut parts);
        Self::of_parts(parts)
    }

    /// A copy under another fault.
    pub fn with_fault(&self, fault: Fault) -> Self {
        self.edited(|parts| parts.base_scenario.fault = fault)
    }

    /// A copy that waits long enough after the last report (its *horizon*) for a message with this delay to arrive.
    pub fn with_horizon_for(&self, longest_delay: SimDuration) -> Self {
        self.edited(|parts| parts.base_scenario.horizon = parts.base_scenario.horizon.max(longest_delay))
    }

    /// The scenario as its file states it, without the circumstances.
    pub fn base_scenario(&self) -> &Scenario {
        self.parts().map_or(&self.settings, |parts| &parts.base_scenario)
    }

    /// The settings in force.
    #[inline]
    pub const fn settings(&self) -> &EffectiveSettings {
        &self.settings
    }

    /// Whether the spec is only a scenario: it has no circumstance, and no `pinned` or `hashed` key.
    #[inline]
    pub const fn is_bare_scenario(&self) -> bool {
        self.parts.is_none()
    }

    /// Where the first agent gets its key.
    pub fn key_source(&self) -> &KeySource {
        &self.settings.strategy.key
    }

    /// Where an agent gets its key.
    pub fn key_source_of(&self, agent: AgentId) -> &KeySource {
        &self.strategy_of(agent).key
    }

    /// An agent's strategy, with the circumstances applied.
    pub fn strategy_of(&self, agent: AgentId) -> &Strategy {
        let (_, strategy, _) = self.settings.agent_settings(agent.index());
        strategy
    }

    /// The IDs of all agents, including those that a circumstance adds.
    pub fn agent_ids(&self) -> impl Iterator<Item = AgentId> + use<> {
        let count = Scenario::AGENTS_MAX.min(1 + self.settings.others.len());
        (0..=u8::MAX).map(AgentId).take(count)
    }

    /// The circumstances, in the order in which they were added.
    pub fn circumstances(&self) -> &[Circumstance] {
        self.parts().map_or(&[], |parts| &parts.circumstances)
    }

    /// The circumstances that are not simulated, because they would add an agent beyond [`Scenario::AGENTS_MAX`], as
    /// `second-worker` does in a file that has that many. Such a run never counts as a pass.
    pub fn unsimulated_circumstances(&self) -> Vec<&Circumstance> {
        let is_full = self.settings.others.len() + 1 >= Scenario::AGENTS_MAX;
        match self.parts() {
            Some(parts) if is_full => parts.apply_circumstances().unsimulated,
            _ => Vec::new(),
        }
    }

    /// How long after a report of unknown a person looks in the ledger. `None` if no person takes part.
    pub fn person_wait_time(&self) -> Option<SimDuration> {
        self.circumstances().iter().find_map(|circumstance| match circumstance {
            Circumstance::PersonDecides(after) => Some(*after),
            _ => None,
        })
    }

    /// How the model rewords its later calls, if it does.
    pub fn rewording(&self) -> Option<&Rewording> {
        self.parts()?.rewording()
    }

    pub(crate) fn parts(&self) -> Option<&SpecParts> {
        self.parts.as_deref()
    }

    /// Changes the scenario in place. A run against a real client does that for every request. Such a run has no
    /// `parts`, so its spec is not rebuilt each time.
    pub(crate) fn change_scenario(&mut self, change: impl FnOnce(&mut Scenario)) {
        if self.parts.is_some() {
            *self = self.edited(|parts| change(&mut parts.base_scenario));
        } else {
            change(Arc::make_mut(&mut self.settings.0));
        }
    }
}

impl Scenario {
    /// The first agent's strategy, and that of each other agent that has its own.
    pub(crate) fn strategies(&self) -> impl Iterator<Item = &Strategy> {
        std::iter::once(&self.strategy).chain(self.others.iter().filter_map(|other| other.strategy.as_ref()))
    }

    pub(crate) fn has_plain_keys(&self) -> bool {
        self.strategies().all(|strategy| strategy.key.is_plain())
    }

    /// A copy with `per-intent` in place of each pinned or hashed key.
    pub(crate) fn with_plain_keys(&self) -> Self {
        let mut copy = self.clone();
        copy.strategies_mut().for_each(|strategy| *strategy = strategy.with_plain_key());
        copy
    }

    /// The first agent's strategy, and that of each other agent that has its own.
    pub(crate) fn strategies_mut(&mut self) -> impl Iterator<Item = &mut Strategy> {
        let others = self.others.iter_mut().filter_map(|other| other.strategy.as_mut());
        std::iter::once(&mut self.strategy).chain(others)
    }
}
