//! Finds the setting that explains a run's first duplicate or false report. This affects the wording, but no verdict.
//!
//! A run can fail without any lost message. For example, if a response takes 45 s and the timeout is 30 s, a naive
//! retry charges twice, and the *culprit* is the timeout. The other culprits are a second agent and a short
//! [lease](crate::model#terms).

use super::duplicate::{self, DuplicateOrigin};
use crate::model::fault::RequestDelivery;
use crate::model::spec::RunSpec;
use crate::model::{AgentId, Scenario, SimDuration};
use crate::trace::{OutcomeKind, Trace};

/// A setting that led to a duplicate or a false report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CulpritSetting {
    /// A queue's lease of this length expired.
    ExpiredLease(SimDuration),
    /// These two agents ran the same operation, or one's effect led to the other's false report.
    ConflictingAgents(AgentId, AgentId),
    /// This agent gives up before any response can arrive.
    TimeoutTooShort(AgentId),
}

impl CulpritSetting {
    /// The setting behind the outcome `harm` of a simulated run. `None` if no setting is shown to be the cause:
    /// a fault, a restart or a person explains the harm, or the cause cannot be isolated.
    ///
    /// If the run has a duplicate, this explains the first duplicate, whatever `harm` is.
    pub(crate) fn find(run: &Trace, harm: OutcomeKind) -> Option<Self> {
        let Some(first) = duplicate::all_in(run).into_iter().next() else { return Self::of_false_report(run, harm) };
        match first.origin {
            DuplicateOrigin::ExpiredLease(lease) => Some(Self::ExpiredLease(lease)),
            DuplicateOrigin::Workers(one, other) => Some(Self::ConflictingAgents(one, other)),
            DuplicateOrigin::Retry(agent) => Self::timeout_if_too_short(run.spec().settings(), agent),
            DuplicateOrigin::NetworkCopy | DuplicateOrigin::Restart | DuplicateOrigin::Person => None,
        }
    }

    /// The setting behind a false report, in a run without a duplicate. The first row that applies decides:
    ///
    /// | Condition | Culprit |
    /// |---|---|
    /// | A round trip takes longer than the timeout of the agent that made the report. | `TimeoutTooShort` |
    /// | The run has a lease, and the harm disappears without leases. | `ExpiredLease` |
    /// | The run has no faults, another agent had an effect, and the harm disappears if the agent runs alone. | `ConflictingAgents` |
    fn of_false_report(run: &Trace, harm: OutcomeKind) -> Option<Self> {
        let spec = run.spec();
        let outcome_per_agent = run.kinds();
        let (agent, _) = run.agents().zip(outcome_per_agent).find(|(_, outcome)| *outcome == harm)?;
        if let Some(timeout) = Self::timeout_if_too_short(spec.settings(), agent) {
            return Some(timeout);
        }

        if let Some(lease) = run.messages().find_map(|message| run.lease_of(message))
            && !ends_in(&without_leases(spec), harm)
        {
            return Some(Self::ExpiredLease(lease));
        }

        // Calls are numbered across all agents. Without the other agents, a fault on "call 2" would hit a different
        // request, so a run with faults cannot be compared.
        let has_faults = !spec.base_scenario().fault.plan.is_empty();
        if has_faults {
            return None;
        }
        let goes_wrong_alone = ends_in(&without_other_agents(spec, agent), harm);
        if goes_wrong_alone {
            return None;
        }

        // An effect without a task was in the ledger before the run.
        let others_effect = run.ledger().iter().find(|effect| effect.task.is_some() && effect.agent != agent)?;
        Some(Self::ConflictingAgents(others_effect.agent, agent))
    }

    fn timeout_if_too_short(settings: &Scenario, agent: AgentId) -> Option<Self> {
        if round_trip(settings) > timeout_of(settings, agent) { Some(Self::TimeoutTooShort(agent)) } else { None }
    }

    /// Whether the culprit exists only because of a circumstance, such as a slow service or a second worker.
    pub(super) fn comes_from_circumstance(self, spec: &RunSpec) -> bool {
        let without_circumstances = spec.base_scenario();
        match self {
            // A lease is part of the run's fault plan.
            Self::ExpiredLease(_) => false,
            Self::ConflictingAgents(one, other) => {
                // An agent that a circumstance adds is numbered after those that the file states.
                let stated_agents = 1 + without_circumstances.others.len();
                one.max(other).index() >= stated_agents
            }
            Self::TimeoutTooShort(agent) => {
                // If the response would normally arrive in time, a circumstance must have slowed it.
                let actual_timeout = timeout_of(spec.settings(), agent);
                round_trip(without_circumstances) <= actual_timeout
            }
        }
    }

    /// A clause such as "a response takes 45 s, but the client waits only 30 s".
    pub(crate) fn describe(self, spec: &RunSpec) -> String {
        let settings = spec.settings();
        match self {
            Self::ExpiredLease(lease) => describe_lease(lease, settings.contract.processing),
            Self::ConflictingAgents(one, other) => describe_agents(settings, one, other),
            Self::TimeoutTooShort(agent) => {
                let timeout = timeout_of(settings, agent).readable();
                format!("a response takes {}, but the client waits only {timeout}", round_trip(settings).readable())
            }
        }
    }
}

fn describe_lease(lease: SimDuration, work: SimDuration) -> String {
    let problem = if lease < work {
        format!("is shorter than the {} of work", work.readable())
    } else {
        "expires before a response arrives".to_owned()
    };
    format!("the lease of {} {problem}, so the queue delivers the request again", lease.readable())
}

fn describe_agents(settings: &Scenario, one: AgentId, other: AgentId) -> String {
    let (task, _strategy, start) = settings.agent_settings(one.index());
    let (other_task, _strategy, other_start) = settings.agent_settings(other.index());
    let event = if task.id == other_task.id { "a second agent runs the same task" } else { "another operation starts" };

    let gap = SimDuration::ms(start.as_ms().abs_diff(other_start.as_ms()));
    if gap.is_zero() { format!("{event} at the same time") } else { format!("{event} {} later", gap.readable()) }
}

fn round_trip(settings: &Scenario) -> SimDuration {
    settings.network.latency + settings.contract.processing + settings.network.latency
}

/// The timeout of the agent or of its SDK, whichever is shorter.
fn timeout_of(settings: &Scenario, agent: AgentId) -> SimDuration {
    let (_task, strategy, _start) = settings.agent_settings(agent.index());
    strategy.transport.as_ref().map_or(strategy.timeout, |sdk| sdk.timeout.min(strategy.timeout))
}

fn ends_in(spec: &RunSpec, harm: OutcomeKind) -> bool {
    spec.simulate().is_ok_and(|run| run.kinds().contains(&harm))
}

fn without_leases(spec: &RunSpec) -> RunSpec {
    spec.edited(|scenario| {
        for fault in &mut scenario.fault.plan.calls {
            if let RequestDelivery::Leased { .. } = fault.request {
                fault.request = RequestDelivery::default();
            }
        }
    })
}

/// The run with this agent's policy, and no other agent.
fn without_other_agents(spec: &RunSpec, agent: AgentId) -> RunSpec {
    let (_task, strategy, _start) = spec.settings().agent_settings(agent.index());
    // Inline the circumstances, so that an agent which they add is removed too.
    spec.with_circumstances_inlined().edited(|scenario| {
        scenario.others.clear();
        scenario.strategy = strategy.clone();
    })
}
