//! Prepares the [rules](crate::model#terms) of a run.
//!
//! For example, `key-expires` needs no rule, because it only shortens the retention in the service's contract. But no
//! field can say `no-responses`, so the simulator checks [`RunRules::loses_responses`] as it runs.
//!
//! Other rules differ between agents, and are in [`AgentRules`]. For example, one agent may pin its key while another
//! hashes its arguments.

use super::{AgentId, AgentSpec, ArgsId, IdTable, TaskId};
use crate::model::circumstance::{Circumstance, Rewording};
use crate::model::strategy::{Crash, KeySource};
use crate::model::task::Args;
use crate::model::{Scenario, SimDuration, Time};

#[derive(Clone, Debug)]
pub(crate) struct RunRules<'a> {
    agents: Vec<AgentRules<'a>>,
    /// Every set of arguments that a call can have. An [`ArgsId`] is an index into this list.
    args: Vec<(TaskId, Args)>,
    pub(crate) loses_responses: bool,
    /// The first request that takes effect gets HTTP 500.
    pub(crate) fails_first_effective_request: bool,
    /// Every request gets HTTP 402, and nothing takes effect.
    pub(crate) rejects_requests: bool,
    /// Under the circumstance `turn-repeats`, the first agent finishes its operation and then runs it again. The second
    /// turn starts no earlier than this time.
    pub(crate) turn_repeats_at: Option<Time>,
    /// How long after a report of unknown a person looks in the ledger. `None` if no person takes part.
    pub(crate) person_wait_time: Option<SimDuration>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct AgentRules<'a> {
    pub(crate) key_source: &'a KeySource,
    /// A strategy can hold only one crash. If the circumstance `agent-restarts` adds a second, it is stored here.
    pub(crate) additional_restart: Option<&'a Crash>,
    attempt_args: AttemptArgs,
}

impl<'a> RunRules<'a> {
    /// Collects the rules from the keys and circumstances in `settings`.
    ///
    /// `id_table` numbers the run's agents, tasks and arguments. If the model rewords its retry, the reworded arguments
    /// are added to that table.
    pub(super) fn new(settings: &'a Scenario, id_table: &mut IdTable<'_>) -> Self {
        // The clone lets `AgentRules::new` borrow `id_table` mutably.
        let agent_specs = id_table.agents.clone();
        let agents: Vec<AgentRules<'a>> = agent_specs
            .iter()
            .enumerate()
            .map(|(agent_index, agent)| AgentRules::new(settings, agent_index, agent, id_table))
            .collect();

        let mut rules = Self {
            agents,
            args: id_table.args.clone(),
            loses_responses: false,
            fails_first_effective_request: false,
            rejects_requests: false,
            turn_repeats_at: None,
            person_wait_time: None,
        };
        for circumstance in &settings.circumstances {
            rules.add(circumstance);
        }
        rules
    }

    fn add(&mut self, circumstance: &Circumstance) {
        match circumstance {
            Circumstance::NoResponses => self.loses_responses = true,
            Circumstance::ErrorAfterEffect => self.fails_first_effective_request = true,
            Circumstance::Rejected => self.rejects_requests = true,
            Circumstance::TurnRepeats(since_start) => self.turn_repeats_at = Some(Time::ZERO + *since_start),
            Circumstance::PersonDecides(wait) => self.person_wait_time = Some(*wait),
            // These need no rule for the whole run. They change fields of the scenario, or `AgentRules::new` handles
            // them for each agent.
            Circumstance::LongerTimeout(_)
            | Circumstance::NoRetry
            | Circumstance::Rewording(_)
            | Circumstance::IgnoredKeys
            | Circumstance::KeyExpiry(_)
            | Circumstance::SlowService(_)
            | Circumstance::SecondWorker(_)
            | Circumstance::SecondOperation(_)
            | Circumstance::Restart { .. } => {}
        }
    }

    /// Whether a person can settle a report of unknown. The decision is saved in the operation's record, and only an
    /// agent with a pinned key keeps a record.
    pub(super) fn can_person_decide(&self) -> bool {
        self.person_wait_time.is_some() && self.key_sources().any(|key| key.pin_options().is_some())
    }

    /// Where each agent gets its key.
    pub(crate) fn key_sources(&self) -> impl Iterator<Item = &KeySource> {
        self.agents.iter().map(|agent| agent.key_source)
    }

    pub(crate) fn for_agent(&self, agent: AgentId) -> AgentRules<'a> {
        self.agents[agent.index()]
    }

    pub(crate) fn args(&self, id: ArgsId) -> &Args {
        let (_task, args) = &self.args[id.index()];
        args
    }
}

impl<'a> AgentRules<'a> {
    fn new(settings: &'a Scenario, agent_index: usize, agent: &AgentSpec<'_>, id_table: &mut IdTable<'_>) -> Self {
        let (_task, strategy, _starts_at) = settings.agent_settings(agent_index);
        let additional_restart = settings
            .circumstances
            .iter()
            .find_map(|circumstance| circumstance.additional_restart_of(agent_index, settings));

        // An agent rewords only if its strategy defines the key of a reworded retry. A custom strategy with only
        // `"key": "per-intent"` does not. `RunSpec::check` rejects that, but this spec may not have been checked.
        let defines_key_of_reworded_retry = agent.strategy.is_key_known_after_rewording();
        let rewording = if defines_key_of_reworded_retry { settings.rewording() } else { None };
        Self {
            key_source: &strategy.key,
            additional_restart,
            attempt_args: AttemptArgs::new(agent, rewording, id_table),
        }
    }

    /// The arguments that the model writes for an attempt, counted from 1. `is_repeat` says whether any agent
    /// has called this operation before, because only such a repeat is reworded.
    pub(crate) fn args_for_attempt(self, attempt: u32, is_repeat: bool) -> ArgsId {
        self.attempt_args.for_attempt(attempt, is_repeat)
    }
}

/// The arguments that an agent's model writes for each attempt. They are prepared before the run, and each set gets a
/// number, its [`ArgsId`].
///
/// A call's arguments can change in two ways. Under a *rewording*, the model uses other words after an operation's
/// first call. A strategy's *drift* changes them from a given attempt on. So an agent has up to four sets of arguments.
/// For example, with a drift that adds a timestamp:
///
/// | | First call | Later call |
/// |---|---|---|
/// | Before the drift | "March invoice" | "Bill for March" |
/// | After the drift | "March invoice", timestamp | "Bill for March", timestamp |
#[derive(Clone, Copy, Debug)]
struct AttemptArgs {
    /// The first attempt to which the drift applies. `None` if the strategy has no drift.
    drifts_from: Option<u32>,
    before_drift: Wordings,
    after_drift: Wordings,
}

/// The arguments of an operation's first call, and of any later one. They differ only under a rewording.
#[derive(Clone, Copy, Debug)]
struct Wordings {
    first: ArgsId,
    later: ArgsId,
}

impl AttemptArgs {
    /// The column "First call" above is already numbered, as `agent.args` and `agent.drifted`. This adds the column
    /// "Later call" to `table`.
    fn new(agent: &AgentSpec<'_>, rewording: Option<&Rewording>, table: &mut IdTable<'_>) -> Self {
        let drift = agent.strategy.drift.as_ref();
        let reworded = match rewording {
            Some(rewording) => table.intern_patched(agent.args, rewording.retry_arguments()),
            None => agent.args,
        };
        // The drift is applied last, so that a rewording of the same argument does not cancel it.
        let reworded_and_drifted = match drift {
            Some(drift) => table.intern_patched(reworded, &drift.args),
            None => reworded,
        };

        Self {
            drifts_from: drift.map(|drift| drift.from_attempt.get()),
            before_drift: Wordings { first: agent.args, later: reworded },
            after_drift: Wordings { first: agent.drifted, later: reworded_and_drifted },
        }
    }

    /// `attempt` counts from 1 for each agent. `is_repeat` says whether any agent has called the operation before.
    fn for_attempt(self, attempt: u32, is_repeat: bool) -> ArgsId {
        let has_drifted = self.drifts_from.is_some_and(|from| attempt >= from);
        let wordings = if has_drifted { self.after_drift } else { self.before_drift };
        if is_repeat { wordings.later } else { wordings.first }
    }
}
