//! Reduces the settings of one agent and its service to the facts that matter for safety.
//!
//! For example, an agent is `Keyless` if it sends no key, or if the service ignores keys. From that fact, `table.rs`
//! derives the [assumption](super) "the network never delivers a request twice".

use std::collections::BTreeSet;
use std::mem::discriminant;

use super::client_profile::ClientProfile;
use super::key_scope::KeyScope;
use super::service_profile::ServiceProfile;
use crate::model::circumstance::Rewording;
use crate::model::spec::{PinOptions, RunSpec};
use crate::model::strategy::{Crash, KeySource};
use crate::model::task::Args;
use crate::model::wording::{drift_changes_operation, model_changes_operation};
use crate::model::{AgentId, Scenario, SimDuration, Strategy, Task};
use crate::search::extra::crash;

/// One agent of a scenario file.
#[derive(Debug)]
pub(super) struct AgentProfile {
    pub(super) spec_with_all_agents: RunSpec,
    /// The run from which witnesses are built: this agent alone, without crashes or circumstances. Values that a
    /// circumstance has set, such as a shorter retention, remain.
    ///
    /// A witness injects a fault by number, such as into call 2. Other agents and restarts would add calls, and so
    /// change which call has that number.
    pub(super) spec_of_agent_alone: RunSpec,
    pub(super) client: ClientProfile,
    pub(super) service: ServiceProfile,
    /// The requests that the service recognises as repeats, such as those of one attempt.
    pub(super) key_scope: KeyScope,
    /// What survives a restart. If the strategy does not say, this is [`crash::DEFAULT_CRASH`], in which nothing does.
    pub(super) crash: Crash,
    /// How the model rewords a retry, if the file says so.
    pub(super) stated_rewording: Option<Rewording>,
    /// How long a person waits before deciding an unknown outcome. `None` without a person, or without a pinned key.
    pub(super) person_wait_time: Option<SimDuration>,
    /// Whether another agent runs the same operation with another source of keys, such as `per-run` beside `pinned`.
    /// The service then sees two different keys, and cannot recognise the repeat.
    pub(super) other_worker_makes_key_differently: bool,
}

impl AgentProfile {
    /// The profiles of all agents. Agents with the same task, policy and crash share one profile.
    pub(super) fn all_in(spec: &RunSpec) -> Vec<Self> {
        let mut all: Vec<Self> = Vec::new();
        for profile in spec.agent_ids().map(|agent| Self::of(spec, agent)) {
            let is_same =
                |known: &Self| known.spec_of_agent_alone == profile.spec_of_agent_alone && known.crash == profile.crash;
            if !all.iter().any(is_same) {
                all.push(profile);
            }
        }
        all
    }

    fn of(spec: &RunSpec, agent: AgentId) -> Self {
        let settings = spec.settings();
        let (task, strategy, _starts_at) = settings.agent_settings(agent.index());
        let source = spec.key_source_of(agent);
        let service = ServiceProfile::of(&settings.contract);
        let key_scope = KeyScope::of(source, settings.contract.keys);

        let shares_task_with_other_key_source = |other: AgentId| {
            let (other_task, other_strategy, _starts_at) = settings.agent_settings(other.index());
            let has_same_kind = discriminant(&other_strategy.key) == discriminant(source)
                && other_strategy.hashes_arguments() == strategy.hashes_arguments();
            other_task.id == task.id && !has_same_kind
        };
        Self {
            spec_with_all_agents: spec.clone(),
            spec_of_agent_alone: run_of_one_agent(spec, agent),
            client: ClientProfile::of(strategy, &service, key_scope),
            service,
            key_scope,
            crash: strategy.crash.clone().unwrap_or(crash::DEFAULT_CRASH),
            stated_rewording: spec.rewording().cloned(),
            person_wait_time: if source.pin_options().is_some() { spec.person_wait_time() } else { None },
            other_worker_makes_key_differently: spec.agent_ids().any(shares_task_with_other_key_source),
        }
    }

    fn task(&self) -> &Task {
        &self.spec_of_agent_alone.settings().task
    }

    pub(super) fn strategy(&self) -> &Strategy {
        &self.spec_of_agent_alone.settings().strategy
    }

    pub(super) fn key_source(&self) -> &KeySource {
        self.spec_of_agent_alone.key_source()
    }

    /// Whether the client sends keys, and the service stores them.
    pub(super) fn uses_keys(&self) -> bool {
        self.key_scope != KeyScope::Keyless
    }

    pub(super) fn pin_options(&self) -> Option<&PinOptions> {
        self.key_source().pin_options()
    }

    /// Whether the key is pinned, and its time limit for resends is zero. The harness then does not resend after a
    /// timeout.
    pub(super) fn sends_once(&self) -> bool {
        self.pin_options().is_some_and(PinOptions::sends_once)
    }

    /// Whether the harness takes a 429 as proof that nothing took effect. Only a harness that sends once does so. It
    /// cannot retry after an unclear result, so every rate limit would otherwise need a person.
    pub(super) fn treats_429_as_no_effect(&self) -> bool {
        self.sends_once()
    }

    pub(super) fn latency(&self) -> SimDuration {
        self.spec_of_agent_alone.settings().network.latency
    }

    /// Whether changed arguments get another key.
    pub(super) fn key_follows_arguments(&self) -> bool {
        // An `AfterFirst` key, which only retries carry, is computed from the original arguments by default. With the
        // option `drift.keyFollows`, it is computed from the changed ones.
        if *self.key_source() == KeySource::AfterFirst {
            return self.client.drift.as_ref().is_some_and(|drift| drift.key_follows);
        }
        self.strategy().hashes_arguments()
    }

    /// The file's own rewording, or else one that is generated from the task.
    pub(super) fn rewording_or_default(&self) -> Rewording {
        self.stated_rewording.clone().unwrap_or_else(|| Rewording::default_for(self.task()))
    }

    /// The changes that a retry makes through drift or rewording, one argument at a time.
    ///
    /// For example, a new amount yields the name `amountCents`, and the task's arguments with only that amount changed.
    fn retry_changes(&self) -> impl Iterator<Item = (&String, Args)> {
        let drifted = self.client.drift.iter().flat_map(|drift| &drift.args);
        let reworded = self.stated_rewording.iter().flat_map(Rewording::retry_arguments);
        drifted.chain(reworded).filter_map(|(name, value)| {
            let patch = serde_json::Map::from_iter([(name.clone(), value.clone())]);
            Some((name, self.task().args.patched(&patch).ok()?))
        })
    }

    /// Whether a retry changes an argument that the user has declared material.
    pub(super) fn changes_material_argument(&self, pin: &PinOptions) -> bool {
        self.retry_changes().any(|(name, retry_args)| retry_args != self.task().args && pin.is_material(name))
    }

    /// The arguments whose change in a retry asks for another operation, such as the amount.
    pub(super) fn arguments_changed_beyond_wording(&self) -> BTreeSet<&String> {
        let task = self.task();
        let material = self.key_source().listed_material();
        let drifted = self.client.drift.iter().flat_map(|drift| &drift.args);
        let by_drift = drifted.filter(|(name, value)| drift_changes_operation(task, material, name, value));
        let reworded = self.stated_rewording.iter().flat_map(Rewording::retry_arguments);
        let by_model = reworded.filter(|(name, value)| model_changes_operation(task, name, Some(value)));
        by_drift.chain(by_model).map(|(name, _)| name).collect()
    }
}

/// The file's run with only this agent, and without its crash, the circumstances or the expected outcome.
fn run_of_one_agent(spec: &RunSpec, agent: AgentId) -> RunSpec {
    let settings = spec.settings();
    let (task, strategy, _starts_at) = settings.agent_settings(agent.index());
    spec.edited(|scenario| {
        *scenario = Scenario { task: task.clone(), others: Vec::new(), expect: None, ..settings.clone() };
        scenario.strategy = Strategy { crash: None, ..strategy.clone() };
        // If the settings no longer match their preset, they must not keep its name.
        scenario.rename_changed_presets();
        // `settings` already has the values that circumstances set, such as a shorter retention. If a witness needs an
        // event, such as a restart, it adds that itself.
        scenario.circumstances.clear();
    })
}
