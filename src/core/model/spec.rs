//! A [`Scenario`] that is ready to run: its circumstances have been applied.
//!
//! For example, this file restarts the agent, and loses every response:
//!
//! ```json
//! { "strategy": "pinned-key", "fault": "none", "whatIf": ["agent-restarts", "no-responses"] }
//! ```
//!
//! Its [`RunSpec`] has two scenarios, which give the same run:
//!
//! | Scenario | Is | In the example |
//! |---|---|---|
//! | [`RunSpec::base_scenario`] | As its file states it | The strategy has no `crash`. Both circumstances are listed. |
//! | [`RunSpec::settings`] | With the circumstances applied | The strategy has a `crash`. Only `no-responses` is listed. |

mod check;
mod describe;
pub(crate) mod file;
mod inference;
mod inlining;

mod pin;
mod presets;
#[cfg(feature = "schema")]
pub mod schema;

use std::sync::Arc;

pub use describe::SetupDescription;

pub use pin::PinOptions;

use super::circumstance::{Circumstance, Rewording};
use super::strategy::KeySource;
use super::{AgentId, Fault, Scenario, SimDuration, Strategy};

/// A scenario, and the settings that result from its circumstances. Cloning is cheap.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunSpec {
    settings: Arc<Scenario>,
    /// `None` if the scenario has no circumstance, and so equals `settings`. That saves a copy, and lets the scenario
    /// be changed in place.
    base: Option<Arc<Scenario>>,
    /// [`Scenario::is_bare`], which every simulation asks several times.
    is_bare: bool,
}

impl RunSpec {
    /// Applies the scenario's circumstances.
    pub fn from_scenario(scenario: impl Into<Arc<Scenario>>) -> Self {
        let mut scenario = scenario.into();
        if scenario.contract.has_unresolved_notes() {
            Arc::make_mut(&mut scenario).contract.resolve_notes();
        }
        if scenario.circumstances.is_empty() {
            return Self { is_bare: scenario.is_bare(), settings: scenario, base: None };
        }

        // The preset `pinned-intent-key` needs a record once the model rewords, to resend its first arguments.
        Arc::make_mut(&mut scenario).upgrade_pinned_intent_key_if_reworded();
        let (settings, _left_out) = scenario.apply_circumstances();
        Self { settings: Arc::new(settings), base: Some(scenario), is_bare: false }
    }

    /// A copy with a changed base scenario, whose circumstances are applied again.
    pub fn edited(&self, change: impl FnOnce(&mut Scenario)) -> Self {
        let mut scenario = self.base_scenario().clone();
        change(&mut scenario);
        Self::from_scenario(scenario)
    }

    /// A copy under another fault.
    pub fn with_fault(&self, fault: Fault) -> Self {
        self.edited(|scenario| scenario.fault = fault)
    }

    /// A copy that waits long enough after the last report (its *horizon*) for a message with this delay to arrive.
    pub fn with_horizon_for(&self, longest_delay: SimDuration) -> Self {
        self.edited(|scenario| scenario.horizon = scenario.horizon.max(longest_delay))
    }

    /// The scenario as its file states it. Its circumstances have not been applied.
    pub fn base_scenario(&self) -> &Scenario {
        self.base.as_ref().unwrap_or(&self.settings)
    }

    /// The scenario with its circumstances applied. It lists only those that no field can express.
    #[inline]
    pub fn settings(&self) -> &Scenario {
        &self.settings
    }

    /// Whether the base scenario is [bare](Scenario::is_bare).
    #[inline]
    pub const fn is_bare_scenario(&self) -> bool {
        self.is_bare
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
        &self.base_scenario().circumstances
    }

    /// The circumstances that are not simulated, because they would add an agent beyond [`Scenario::AGENTS_MAX`], as
    /// `second-worker` does in a file that has that many. Such a run never counts as a pass.
    pub fn unsimulated_circumstances(&self) -> Vec<&Circumstance> {
        let is_full = self.settings.others.len() + 1 >= Scenario::AGENTS_MAX;
        if !is_full {
            return Vec::new();
        }
        let (_settings, left_out) = self.base_scenario().apply_circumstances();
        left_out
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
        self.base_scenario().rewording()
    }

    /// Like [`Self::edited`], but in place. A run against a real client does this for every request.
    pub(crate) fn change_scenario(&mut self, change: impl FnOnce(&mut Scenario)) {
        if self.base.is_some() {
            *self = self.edited(change);
        } else {
            change(Arc::make_mut(&mut self.settings));
            self.is_bare = self.settings.is_bare();
        }
    }
}
