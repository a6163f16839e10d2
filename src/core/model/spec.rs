//! The complete input of a run: a released [`Scenario`], plus what that type cannot hold.
//!
//! A [`RunSpec`] adds how each harness makes its key, and the circumstances. For example, this file pins the key and
//! restarts the agent:
//!
//! ```json
//! { "strategy": { "key": "pinned" }, "fault": "lost-ack", "whatIf": ["agent-restarts"] }
//! ```
//!
//! Its *plain* scenario has the key `per-intent` and no crash. Its *nearest* scenario also has the crash. Neither has
//! the record, so simulating either alone can give another run. That is why a spec does not convert to a scenario.

mod check;
pub(crate) mod file;
mod key;
pub(crate) mod released;
#[cfg(feature = "schema")]
pub(crate) mod schema;

use std::sync::Arc;

pub use key::{KeySource, Pin, Policy};

use super::by_name::Preset;
use super::circumstance::{Circumstance, Rewording};
use super::number::WholeNumber;
use super::strategy::{Drift, KeyPolicy};
use super::{AgentId, Fault, Scenario, SimDuration, Strategy, Text};

/// A scenario, the source of each agent's key, and the circumstances. Cloning is cheap.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunSpec {
    /// Derived from `parts`, if there are any.
    nearest: Arc<Scenario>,
    /// `None` if a released scenario says everything.
    parts: Option<Arc<Parts>>,
}

/// What the user chose.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parts {
    /// The scenario without the circumstances.
    pub plain: Scenario,
    /// The key of the first agent, and of every agent without a strategy of its own.
    pub key: KeySource,
    /// The key of each of `plain.others` that has its own strategy, by its index there.
    pub other_keys: Vec<KeySource>,
    /// In the order in which they were added, which does not affect the run.
    pub circumstances: Vec<Circumstance>,
}

/// Gives our crates the spec of a released type, without adding a public method to it.
pub trait HasSpec {
    /// The complete input of the run.
    fn spec(&self) -> &RunSpec;
}

impl RunSpec {
    /// A released scenario, and nothing else.
    pub fn of(scenario: impl Into<Arc<Scenario>>) -> Self {
        Self { nearest: scenario.into(), parts: None }
    }

    /// A copy with some parts changed. This is the only way to vary a run.
    pub fn with(&self, change: impl FnOnce(&mut Parts)) -> Self {
        let mut parts = self.parts.as_deref().map_or_else(|| Parts::of(Scenario::clone(&self.nearest)), Parts::clone);
        change(&mut parts);
        parts.into_spec()
    }

    /// A copy under another fault.
    pub fn under(&self, fault: Fault) -> Self {
        self.with(|parts| parts.plain.fault = fault)
    }

    /// A copy whose horizon is long enough for a message delayed by `latest` to arrive.
    pub fn with_horizon_for(&self, latest: SimDuration) -> Self {
        self.with(|parts| parts.plain.horizon = parts.plain.horizon.max(latest))
    }

    /// The same run, with the settings of its circumstances in its plain scenario, where they can be varied one by one.
    pub fn flattened(&self) -> Self {
        let Some(parts) = self.parts() else { return self.clone() };
        let mut plain = parts.with_settings();
        rename_changed_presets(&mut plain);
        let other_keys = (1..=plain.others.len()).map(|agent| parts.key_of(agent).clone()).collect();
        let circumstances = parts.circumstances.iter().filter(|one| one.is_rule()).cloned().collect();
        Parts { plain, key: parts.key.clone(), other_keys, circumstances }.into_spec()
    }

    /// The scenario without the circumstances.
    pub fn plain(&self) -> &Scenario {
        self.parts().map_or(&self.nearest, |parts| &parts.plain)
    }

    /// The settings in force, to read. Simulating them alone may give another run.
    pub fn nearest(&self) -> &Scenario {
        &self.nearest
    }

    /// The scenario, if it says everything about the run.
    pub fn as_scenario(&self) -> Option<&Scenario> {
        self.parts.is_none().then_some(&self.nearest)
    }

    /// The first agent's strategy without the circumstances, and its key.
    pub fn policy(&self) -> Policy {
        Policy { strategy: self.plain().strategy.clone(), key: self.key().clone() }
    }

    /// Where the first agent gets its key.
    pub fn key(&self) -> &KeySource {
        self.key_of(AgentId::default())
    }

    /// Where an agent gets its key.
    pub fn key_of(&self, agent: AgentId) -> &KeySource {
        self.parts().map_or(&KeySource::Strategy, |parts| parts.key_of(agent.index()))
    }

    /// The circumstances, in the order in which they were added.
    pub fn circumstances(&self) -> &[Circumstance] {
        self.parts().map_or(&[], |parts| &parts.circumstances)
    }

    /// How the model rewords its later calls, if it does.
    pub fn rewording(&self) -> Option<&Rewording> {
        self.parts()?.rewording()
    }

    pub(crate) fn parts(&self) -> Option<&Parts> {
        self.parts.as_deref()
    }

    /// Changes the scenario in place. A live run does that for every request, and is always plain.
    pub(crate) fn change_scenario(&mut self, change: impl FnOnce(&mut Scenario)) {
        if self.parts.is_some() {
            *self = self.with(|parts| change(&mut parts.plain));
        } else {
            change(Arc::make_mut(&mut self.nearest));
        }
    }
}

impl Parts {
    const fn of(plain: Scenario) -> Self {
        Self { plain, key: KeySource::Strategy, other_keys: Vec::new(), circumstances: Vec::new() }
    }

    /// Replaces the first agent's strategy and its key.
    pub fn set_policy(&mut self, policy: Policy) {
        self.plain.strategy = policy.strategy;
        self.key = policy.key;
    }

    /// Adds a circumstance, which replaces an earlier one of its kind.
    pub fn add(&mut self, added: Circumstance) {
        self.circumstances.retain(|other| other.kind() != added.kind());
        self.circumstances.push(added);
    }

    /// The first agent's strategy and key, and then those of each other agent that has its own.
    pub(crate) fn policies_mut(&mut self) -> impl Iterator<Item = (&mut Strategy, &mut KeySource)> {
        self.other_keys.resize(self.plain.others.len(), KeySource::Strategy);
        let others = self.plain.others.iter_mut().zip(&mut self.other_keys);
        let others = others.filter_map(|(other, key)| Some((other.strategy.as_mut()?, key)));
        std::iter::once((&mut self.plain.strategy, &mut self.key)).chain(others)
    }

    /// The index in `plain.others` of an agent that has its own strategy there.
    fn own_index(&self, agent: usize) -> Option<usize> {
        let index = agent.checked_sub(1)?;
        self.plain.others.get(index)?.strategy.as_ref().map(|_| index)
    }

    pub(super) fn key_of(&self, agent: usize) -> &KeySource {
        self.own_index(agent).map_or(&self.key, |index| self.other_keys.get(index).unwrap_or(&KeySource::Strategy))
    }

    /// An agent's strategy without the circumstances. An agent that a circumstance adds has the first one's.
    pub(super) fn strategy_of(&self, agent: usize) -> &Strategy {
        self.plain.agent_settings(self.own_index(agent).map_or(0, |index| index + 1)).1
    }

    pub(crate) fn rewording(&self) -> Option<&Rewording> {
        self.circumstances.iter().find_map(|circumstance| match circumstance {
            Circumstance::Rewording(rewording) => Some(rewording),
            _ => None,
        })
    }

    fn into_spec(mut self) -> RunSpec {
        // A change of the strategy's key, such as to `none`, also ends the pinning or the hashing.
        for (_, key) in self.policies_mut().filter(|(strategy, _)| strategy.key != KeyPolicy::PerIntent) {
            *key = KeySource::Strategy;
        }
        let mut keys = std::iter::once(&self.key).chain(&self.other_keys);
        if self.circumstances.is_empty() && keys.all(|key| *key == KeySource::Strategy) {
            return RunSpec::of(self.plain);
        }
        RunSpec { nearest: Arc::new(self.nearest()), parts: Some(Arc::new(self)) }
    }

    /// The plain scenario with the settings of the circumstances.
    fn with_settings(&self) -> Scenario {
        let mut in_order: Vec<&Circumstance> = self.circumstances.iter().collect();
        in_order.sort_by_key(|circumstance| circumstance.kind());

        let mut scenario = self.plain.clone();
        for circumstance in in_order {
            circumstance.apply_settings(&mut scenario);
        }
        scenario
    }

    /// Adds the `drift` that comes closest to a hash and to a rewording, for readers of the released type. The
    /// simulator does not read it.
    fn nearest(&self) -> Scenario {
        let mut scenario = self.with_settings();
        let others = scenario.others.iter_mut().map(|other| other.strategy.as_mut());
        for (agent, strategy) in std::iter::once(Some(&mut scenario.strategy)).chain(others).enumerate() {
            let Some(strategy) = strategy else { continue };
            let is_hashed = *self.key_of(agent) == KeySource::Hashed;
            let sends_new_words = is_hashed || strategy.key != KeyPolicy::PerIntent || strategy.drift.is_some();
            let new_words = self.rewording().filter(|_| sends_new_words && self.key_of(agent).pin().is_none());
            if !is_hashed && new_words.is_none() {
                continue;
            }

            let unchanged =
                || Drift { from_attempt: WholeNumber::new(2), args: serde_json::Map::new(), key_follows: false };
            let drift = strategy.drift.get_or_insert_with(unchanged);
            drift.key_follows |= is_hashed;
            if let Some(rewording) = new_words.filter(|_| drift.args.is_empty()) {
                drift.args.clone_from(rewording.retry());
            }
        }
        scenario
    }
}

impl Scenario {
    /// The first agent's strategy, and that of each other agent that has its own.
    pub(crate) fn strategies_mut(&mut self) -> impl Iterator<Item = &mut Strategy> {
        let others = self.others.iter_mut().filter_map(|other| other.strategy.as_mut());
        std::iter::once(&mut self.strategy).chain(others)
    }
}

/// A changed preset must not pass for the original in a saved file. Screens still show a strategy's usual title.
fn rename_changed_presets(scenario: &mut Scenario) {
    fn is_changed_preset<T: Preset>(value: &T) -> bool {
        T::named(value.name()).is_some_and(|preset| preset != *value)
    }

    for strategy in scenario.strategies_mut().filter(|strategy| is_changed_preset(&**strategy)) {
        let title = strategy.title();
        strategy.name = Text::new(&if title == *strategy.name { format!("changed {title}") } else { title });
    }
    if is_changed_preset(&scenario.contract) {
        scenario.contract.name = Text::new(&format!("{}-changed", scenario.contract.name));
    }
}
