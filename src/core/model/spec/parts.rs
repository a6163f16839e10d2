//! The editable form of a run's input: a scenario, its circumstances, and its pinned or hashed keys. *Plain* means
//! without the last two. A *policy* is a strategy with the source of its key.
//!
//! An agent *owns* its policy if it is the first, or has a strategy of its own. Every other agent shares the first
//! one's strategy and key.

use std::collections::BTreeMap;

use super::{KeySource, Policy};
use crate::model::circumstance::{Circumstance, Rewording};
use crate::model::{Scenario, Strategy};

/// What the user chose.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parts {
    /// The scenario without the circumstances. Editing it never removes a record or a hash: only
    /// [`Parts::set_key`] and [`Parts::set_policy`] do.
    pub plain: Scenario,
    /// In the order in which they were added, which does not affect the run.
    pub circumstances: Vec<Circumstance>,
    /// The keys that a `Strategy` cannot state, by the index of the agent that owns them.
    keys: BTreeMap<usize, KeySource>,
}

impl Parts {
    pub(super) const fn of(plain: Scenario) -> Self {
        Self { plain, circumstances: Vec::new(), keys: BTreeMap::new() }
    }

    /// Where the first agent gets its key.
    pub fn key(&self) -> &KeySource {
        self.key_of(0)
    }

    /// Replaces the first agent's key.
    pub fn set_key(&mut self, key: KeySource) {
        self.set_key_of(0, key);
    }

    /// Replaces the first agent's strategy and its key.
    pub fn set_policy(&mut self, policy: Policy) {
        self.plain.strategy = policy.strategy;
        self.set_key(policy.key);
    }

    /// Adds a circumstance, which replaces an earlier one of its kind.
    pub fn add(&mut self, added: Circumstance) {
        self.circumstances.retain(|other| other.kind() != added.kind());
        self.circumstances.push(added);
    }

    /// The strategy and the key of each agent that owns a policy.
    pub(crate) fn policies(&self) -> impl Iterator<Item = (&Strategy, &KeySource)> {
        self.owners().into_iter().map(|agent| (self.strategy_of(agent), self.key_of(agent)))
    }

    /// Edits each of [`Parts::policies`], in that order.
    pub(crate) fn change_policies(&mut self, mut change: impl FnMut(&mut Strategy, &mut KeySource)) {
        for agent in self.owners() {
            let before = self.key_of(agent).clone();
            let mut key = before.clone();
            change(self.own_strategy_mut(agent), &mut key);
            if key != before {
                self.set_key_of(agent, key);
            }
        }
    }

    /// Gives an agent its own copy of the policy that it has shared until now, and returns its strategy.
    pub(crate) fn unshare(&mut self, agent: usize) -> &mut Strategy {
        if self.owner_of(agent) != agent {
            self.set_key_of(agent, self.key().clone());
        }
        self.own_strategy_mut(agent)
    }

    /// The indices of the agents that own a policy.
    pub(super) fn owners(&self) -> Vec<usize> {
        (0..=self.plain.others.len()).filter(|agent| self.owner_of(*agent) == *agent).collect()
    }

    /// The agent whose policy this one has. An agent that a circumstance adds has the first one's.
    fn owner_of(&self, agent: usize) -> usize {
        let other = agent.checked_sub(1).and_then(|index| self.plain.others.get(index));
        if other.is_some_and(|other| other.strategy.is_some()) { agent } else { 0 }
    }

    pub(crate) fn key_of(&self, agent: usize) -> &KeySource {
        self.keys.get(&self.owner_of(agent)).unwrap_or_else(|| KeySource::of(self.strategy_of(agent)))
    }

    /// The agent owns its policy afterwards.
    pub(super) fn set_key_of(&mut self, agent: usize, key: KeySource) {
        key.state_in(self.own_strategy_mut(agent));
        if key.is_plain() {
            self.keys.remove(&agent);
        } else {
            self.keys.insert(agent, key);
        }
    }

    /// An agent's strategy without the circumstances.
    pub(super) fn strategy_of(&self, agent: usize) -> &Strategy {
        let (_, strategy, _) = self.plain.agent_settings(self.owner_of(agent));
        strategy
    }

    fn own_strategy_mut(&mut self, agent: usize) -> &mut Strategy {
        let Scenario { strategy: first, others, .. } = &mut self.plain;
        match agent.checked_sub(1) {
            Some(index) => others[index].strategy.get_or_insert_with(|| first.clone()),
            None => first,
        }
    }

    pub(crate) fn rewording(&self) -> Option<&Rewording> {
        self.circumstances.iter().find_map(|circumstance| match circumstance {
            Circumstance::Rewording(rewording) => Some(rewording),
            _ => None,
        })
    }

    /// After an edit of `plain`, gives each strategy its agent's key again. The keys of removed agents go too.
    pub(super) fn align_strategies(&mut self) {
        for (agent, key) in std::mem::take(&mut self.keys) {
            if self.owner_of(agent) == agent {
                self.set_key_of(agent, key);
            }
        }
    }

    pub(super) fn is_plain(&self) -> bool {
        self.circumstances.is_empty() && self.keys.is_empty()
    }

    /// The plain scenario with the settings of the circumstances, and the circumstances for which it has no room.
    pub(super) fn settings(&self) -> (Scenario, Vec<&Circumstance>) {
        let mut in_order: Vec<&Circumstance> = self.circumstances.iter().collect();
        in_order.sort_by_key(|circumstance| circumstance.kind());

        let mut scenario = self.plain.clone();
        let mut left_out = Vec::new();
        for circumstance in in_order {
            if circumstance.apply_settings(&mut scenario, &self.plain).is_err() {
                left_out.push(circumstance);
            }
        }
        (scenario, left_out)
    }
}
