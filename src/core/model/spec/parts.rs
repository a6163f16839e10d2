//! The editable form of a run's input: a scenario and its circumstances.

use crate::model::circumstance::{Circumstance, Rewording};
use crate::model::{Scenario, Strategy};

/// The user's choices for a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SpecParts {
    /// The scenario without the circumstances.
    pub base_scenario: Scenario,
    /// In the order in which they were added, which does not affect the run.
    pub circumstances: Vec<Circumstance>,
}

/// The result of [`SpecParts::apply_circumstances`].
pub(super) struct AppliedCircumstances<'a> {
    pub(super) scenario: Scenario,
    /// The circumstances that would have added an agent beyond [`Scenario::AGENTS_MAX`].
    pub(super) unsimulated: Vec<&'a Circumstance>,
}

impl SpecParts {
    pub(super) const fn from_scenario(base_scenario: Scenario) -> Self {
        Self { base_scenario, circumstances: Vec::new() }
    }

    /// Calls `change` on the first agent's strategy, and on that of each other agent that has its own.
    pub(crate) fn change_strategies(&mut self, change: impl FnMut(&mut Strategy)) {
        self.base_scenario.strategies_mut().for_each(change);
    }

    /// Adds a circumstance, which replaces an earlier one of its kind.
    pub fn add_circumstance(&mut self, added: Circumstance) {
        self.circumstances.retain(|other| other.kind() != added.kind());
        self.circumstances.push(added);
    }

    /// An agent's strategy, for editing. An agent that shared the first agent's strategy gets a copy of its own.
    pub(crate) fn ensure_own_strategy(&mut self, agent: usize) -> &mut Strategy {
        let Scenario { strategy: first, others, .. } = &mut self.base_scenario;
        if agent == 0 { first } else { others[agent - 1].strategy.get_or_insert_with(|| first.clone()) }
    }

    pub(crate) fn rewording(&self) -> Option<&Rewording> {
        self.circumstances.iter().find_map(|circumstance| match circumstance {
            Circumstance::Rewording(rewording) => Some(rewording),
            _ => None,
        })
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
