//! The editable form of a run's input: a scenario, its circumstances, and its pinned or hashed keys.
//!
//! A strategy [cannot express](super::policy) a pinned or a hashed key, so [`SpecParts`] stores those two sources
//! beside the scenario.
//!
//! An agent *owns* its policy if it is the first, or has a strategy of its own. Every other agent shares the first
//! one's strategy and key. With `"others": [{}, {"strategy": "naive-retry"}]`, agents 0 and 2 own their policies, and
//! agent 1 shares that of agent 0.

use std::collections::BTreeMap;

use super::{KeySource, Policy};
use crate::model::circumstance::{Circumstance, Rewording};
use crate::model::{Scenario, Strategy};

/// The user's choices for a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SpecParts {
    /// The scenario without the circumstances. To replace a pinned or hashed key, call [`SpecParts::set_key_source`] or
    /// [`SpecParts::set_policy`]. Editing `strategy.key` here is not enough.
    pub base_scenario: Scenario,
    /// In the order in which they were added, which does not affect the run.
    pub circumstances: Vec<Circumstance>,
    /// Maps the index of an agent that owns a policy to its key, if that key is hashed or pinned.
    hashed_or_pinned_keys: BTreeMap<usize, KeySource>,
}

/// The result of [`SpecParts::apply_circumstances`].
pub(super) struct AppliedCircumstances<'a> {
    pub(super) scenario: Scenario,
    /// The circumstances that would have added an agent beyond [`Scenario::AGENTS_MAX`].
    pub(super) unsimulated: Vec<&'a Circumstance>,
}

impl SpecParts {
    pub(super) const fn from_scenario(base_scenario: Scenario) -> Self {
        Self { base_scenario, circumstances: Vec::new(), hashed_or_pinned_keys: BTreeMap::new() }
    }

    /// Where the first agent gets its key.
    pub fn key_source(&self) -> &KeySource {
        self.key_source_of(0)
    }

    /// Replaces the first agent's key.
    pub fn set_key_source(&mut self, key: KeySource) {
        self.set_key_source_of(0, key);
    }

    /// Replaces the first agent's strategy and its key.
    pub fn set_policy(&mut self, policy: Policy) {
        self.base_scenario.strategy = policy.strategy;
        self.set_key_source(policy.key);
    }

    /// Adds a circumstance, which replaces an earlier one of its kind.
    pub fn add_circumstance(&mut self, added: Circumstance) {
        self.circumstances.retain(|other| other.kind() != added.kind());
        self.circumstances.push(added);
    }

    /// The strategy and the key of each agent that owns a policy.
    pub(crate) fn policies(&self) -> impl Iterator<Item = (&Strategy, &KeySource)> {
        self.agents_with_own_policy().into_iter().map(|agent| (self.strategy_of(agent), self.key_source_of(agent)))
    }

    /// Calls `change` on the strategy and the key source of each agent that owns a policy.
    ///
    /// To replace a key, `change` should edit the [`KeySource`], which works for every kind of key.
    pub(crate) fn change_policies(&mut self, mut change: impl FnMut(&mut Strategy, &mut KeySource)) {
        for agent in self.agents_with_own_policy() {
            let old_key = self.key_source_of(agent).clone();
            let mut key = old_key.clone();
            change(self.ensure_own_strategy(agent), &mut key);
            // Setting the source also writes to the strategy, which `change` may have edited. So do it only if needed.
            if key != old_key {
                self.set_key_source_of(agent, key);
            }
        }
    }

    /// Makes the agent the owner of its policy, and returns its strategy for editing.
    ///
    /// An agent that shared the first agent's policy gets a copy of the strategy and the key. The edit therefore does
    /// not affect the first agent.
    pub(crate) fn ensure_own_strategy(&mut self, agent: usize) -> &mut Strategy {
        if !self.owns_policy(agent) {
            let key_of_first_agent = self.key_source().clone();
            self.store_or_clear_key(agent, key_of_first_agent);
        }
        let Scenario { strategy: first, others, .. } = &mut self.base_scenario;
        if agent == 0 { first } else { others[agent - 1].strategy.get_or_insert_with(|| first.clone()) }
    }

    /// The indices of the agents that own a policy.
    pub(super) fn agents_with_own_policy(&self) -> Vec<usize> {
        (0..=self.base_scenario.others.len()).filter(|agent| self.owns_policy(*agent)).collect()
    }

    /// Whether the agent is the first, or has its own strategy in the base scenario. This is false for an agent that
    /// a circumstance adds, such as a second worker.
    fn owns_policy(&self, agent: usize) -> bool {
        agent == 0 || self.base_scenario.others.get(agent - 1).is_some_and(|other| other.strategy.is_some())
    }

    fn policy_owner_of(&self, agent: usize) -> usize {
        if self.owns_policy(agent) { agent } else { 0 }
    }

    pub(crate) fn key_source_of(&self, agent: usize) -> &KeySource {
        self.hashed_or_pinned_keys
            .get(&self.policy_owner_of(agent))
            .unwrap_or_else(|| KeySource::of_strategy(self.strategy_of(agent)))
    }

    /// Replaces an agent's key. An agent that shared a policy owns a copy afterwards.
    pub(super) fn set_key_source_of(&mut self, agent: usize, key: KeySource) {
        key.write_to_strategy(self.ensure_own_strategy(agent));
        self.store_or_clear_key(agent, key);
    }

    /// Clears the agent's entry if its strategy can express `key`. Otherwise, stores the key there.
    fn store_or_clear_key(&mut self, agent: usize, key: KeySource) {
        if key.is_expressible_in_strategy() {
            self.hashed_or_pinned_keys.remove(&agent);
        } else {
            self.hashed_or_pinned_keys.insert(agent, key);
        }
    }

    /// An agent's strategy without the circumstances.
    pub(super) fn strategy_of(&self, agent: usize) -> &Strategy {
        let (_, strategy, _) = self.base_scenario.agent_settings(self.policy_owner_of(agent));
        strategy
    }

    pub(crate) fn rewording(&self) -> Option<&Rewording> {
        self.circumstances.iter().find_map(|circumstance| match circumstance {
            Circumstance::Rewording(rewording) => Some(rewording),
            _ => None,
        })
    }

    /// Makes the stored keys and `base_scenario` agree again, after an edit that replaced strategies or removed agents.
    ///
    /// For each pinned or hashed key, it sets the owner's `strategy.key` back to `per-intent`. If the agent no longer
    /// exists, or no longer owns a policy, the key is dropped.
    pub(super) fn reapply_keys_to_strategies(&mut self) {
        for (agent, key) in std::mem::take(&mut self.hashed_or_pinned_keys) {
            if self.owns_policy(agent) {
                self.set_key_source_of(agent, key);
            }
        }
    }

    /// Whether `base_scenario` alone describes the whole run.
    pub(super) fn is_bare_scenario(&self) -> bool {
        self.circumstances.is_empty() && self.hashed_or_pinned_keys.is_empty()
    }

    /// Applies the circumstances to a copy of the base scenario. They are applied in the order in which
    /// `CircumstanceKind` lists them. For example, a second worker is added before a restart selects who crashes.
    pub(super) fn apply_circumstances(&self) -> AppliedCircumstances<'_> {
        let mut in_order: Vec<&Circumstance> = self.circumstances.iter().collect();
        in_order.sort_by_key(|circumstance| circumstance.kind());

        let mut scenario = self.base_scenario.clone();
        let mut unsimulated = Vec::new();
        for circumstance in in_order {
            if let Err(_too_many_agents) = circumstance.apply_settings(&mut scenario, &self.base_scenario) {
                unsimulated.push(circumstance);
            }
        }
        AppliedCircumstances { scenario, unsimulated }
    }
}
