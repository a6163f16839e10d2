//! The keys and circumstances that the simulator evaluates as it runs, with every set of arguments numbered.
//!
//! A call's arguments can change in two ways. Under a *rewording*, the model uses other words after an operation's
//! first call. A strategy's *drift* changes them from a given attempt on. So an agent has up to four sets of arguments.
//! For example, with a drift that adds a timestamp:
//!
//! | | First call | Later call |
//! |---|---|---|
//! | Before the drift | "March invoice" | "Bill for March" |
//! | After the drift | "March invoice", timestamp | "Bill for March", timestamp |

use super::{AgentId, AgentSpec, ArgsId, IdTable, TaskId};
use crate::model::circumstance::Circumstance;
use crate::model::spec::{KeySource, Parts};
use crate::model::strategy::Crash;
use crate::model::task::Args;
use crate::model::{Scenario, SimDuration, Time};

/// The keys and circumstances of a run that its scenario cannot state, in the form that the simulator reads.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the rules are independent")]
pub(crate) struct RunRules<'a> {
    agents: Vec<AgentRules<'a>>,
    /// Indexed by [`ArgsId`].
    args: Vec<(TaskId, Args)>,
    /// Whether some agent derives its key by hashing the operation ID and the call. A pinned key is usually that same
    /// hash, so it must then be made differently, or the service would take the two agents' requests for repeats.
    pub(crate) is_intent_key_taken: bool,
    /// Every response is lost.
    pub(crate) loses_responses: bool,
    /// The first request that takes effect gets HTTP 500.
    pub(crate) fails_first_effect: bool,
    /// Every request gets HTTP 402, and nothing takes effect.
    pub(crate) rejects_requests: bool,
    /// The earliest time at which the first agent runs its operation again.
    pub(crate) turn_repeats_at: Option<Time>,
    /// How long a person waits after a report of unknown, if one decides.
    pub(crate) person_waits: Option<SimDuration>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct AgentRules<'a> {
    pub(crate) key: &'a KeySource,
    /// `agent-restarts` normally sets `strategy.crash`. If that holds a crash at another time, the restart goes here.
    pub(crate) circumstance_crash: Option<&'a Crash>,
    /// The first attempt to which the strategy's own `drift` applies.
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

impl<'a> RunRules<'a> {
    /// `parts` has the user's keys and circumstances, and `settings` is the scenario with the circumstances applied.
    /// Adds the reworded arguments to `table`.
    pub(super) fn new(parts: &'a Parts, settings: &Scenario, table: &mut IdTable<'_>) -> Self {
        let specs = table.agents.clone();
        let agents: Vec<AgentRules<'a>> = specs
            .iter()
            .enumerate()
            .map(|(index, spec)| AgentRules::new(parts, settings, index, spec, table))
            .collect();
        let is_intent_key_taken = agents
            .iter()
            .any(|agent| matches!(agent.key, KeySource::PerIntent | KeySource::HashedWithId | KeySource::AfterFirst));

        let mut rules = Self {
            is_intent_key_taken,
            agents,
            args: table.args.clone(),
            loses_responses: false,
            fails_first_effect: false,
            rejects_requests: false,
            turn_repeats_at: None,
            person_waits: None,
        };
        for circumstance in &parts.circumstances {
            rules.add(circumstance);
        }
        rules
    }

    fn add(&mut self, circumstance: &Circumstance) {
        match circumstance {
            Circumstance::NoResponses => self.loses_responses = true,
            Circumstance::ErrorAfterEffect => self.fails_first_effect = true,
            Circumstance::Rejected => self.rejects_requests = true,
            Circumstance::TurnRepeats(after) => self.turn_repeats_at = Some(Time::ZERO + *after),
            Circumstance::PersonDecides(after) => self.person_waits = Some(*after),
            // `AgentRules` holds a rewording and a second crash. The other circumstances only change scenario fields.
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

    /// Whether a person can decide in this run. A person resolves a record, which only a pinned key has.
    pub(super) fn has_person(&self) -> bool {
        self.person_waits.is_some() && self.agents.iter().any(|agent| agent.key.pin().is_some())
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
    fn new(parts: &'a Parts, settings: &Scenario, index: usize, spec: &AgentSpec<'_>, table: &mut IdTable<'_>) -> Self {
        let key = parts.key_of(index);
        let strategy = spec.strategy;
        let drift = strategy.drift.as_ref();

        // `per-intent` alone does not say whether new words change the key, so `RunSpec::check` rejects it under a
        // rewording. If such a run is simulated anyway, the agent keeps its first arguments.
        let reworded = match parts.rewording() {
            Some(rewording) if key.defines_reworded_retry(strategy) => {
                table.intern_patched(spec.args, rewording.retry())
            }
            _ => spec.args,
        };
        // The drift is applied last, so that a rewording of the same argument does not cancel it.
        let reworded_and_drifted = match drift {
            Some(drift) => table.intern_patched(reworded, &drift.args),
            None => reworded,
        };

        Self {
            key,
            circumstance_crash: parts
                .circumstances
                .iter()
                .find_map(|circumstance| circumstance.second_crash_of(index, settings)),
            drifts_from: drift.map(|drift| drift.from_attempt.get()),
            before_drift: Wordings { first: spec.args, later: reworded },
            after_drift: Wordings { first: spec.drifted, later: reworded_and_drifted },
        }
    }

    /// The arguments that the model writes for the agent's `nth` attempt, from 1. `is_repeat` says whether any agent
    /// has called this operation before.
    pub(crate) fn args_for_attempt(self, nth: u32, is_repeat: bool) -> ArgsId {
        let has_drifted = self.drifts_from.is_some_and(|from| nth >= from);
        let wordings = if has_drifted { self.after_drift } else { self.before_drift };
        if is_repeat { wordings.later } else { wordings.first }
    }
}
