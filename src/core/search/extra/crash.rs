//! The runs in which an agent crashes at the worst moment: its request has taken effect, and it has no response yet.
//!
//! For example, the charge is made at 1 s, the agent crashes at once, and at 6 s it restarts and charges again.
//!
//! A strategy's `crash` field says when the agent crashes, how long the restart takes, and whether its key and its
//! progress (the attempts so far) survive. These runs replace the time with the worst moment, and keep the other
//! settings. If the strategy has no `crash` field, nothing survives.
//!
//! A run can have several agents. An agent without a strategy of its own *inherits* the first agent's strategy,
//! including the `crash` field. Such agents can also share a [`second`] crash, from the circumstance `agent-restarts`.
//!
//! If a run goes wrong, [`describe`] puts its crash into words for the report.

mod hint;
mod second;

pub(in crate::search) use self::hint::hint;
use self::second::{agents_sharing_second_crash, with_shared_strategy};
use super::with_fault_plan;
use crate::model::by_name::Preset;
use crate::model::fault::{Call, CallFault, MessageDelivery};
use crate::model::spec::RunSpec;
use crate::model::strategy::{Crash, KeyPolicy, Survival};
use crate::model::{AgentId, FaultPlan, Scenario, SimDuration, Strategy, Text, Time};
use crate::sim::TooManyEvents;
use crate::trace::{EventKind, Payload, Trace};

/// The crash of a strategy that states none.
pub(in crate::search) const DEFAULT_CRASH: Crash =
    Crash { at: SimDuration::ZERO, resume_after: SimDuration::secs(5), key: Survival::Lost, progress: Survival::Lost };

/// Which agents crash at the worst moment.
#[derive(Clone, Copy, PartialEq, Eq)]
enum CrashScope {
    /// One agent. It gets its own copy of the strategy, so that the other agents do not inherit the new crash.
    OneAgent,
    /// The first agent, and all that inherit its strategy. The simulator passes a second crash only to agents that
    /// inherit, so `OneAgent` would never test those agents with both crashes.
    SharedStrategy,
}

/// The runs in which each agent crashes in turn. An agent that causes no effect has no worst moment, and is skipped.
pub(in crate::search) fn runs(spec: &RunSpec) -> Vec<(AgentId, Result<Trace, TooManyEvents>)> {
    // Only `base_scenario()`, the scenario before its circumstances, can be edited. But `second-worker` adds an agent,
    // which has to crash too. So write the circumstances into the base scenario, which then has the same agents and
    // strategies as `settings()`. Whatever no field can hold, such as a second crash, remains a circumstance.
    let spec = &spec.with_circumstances_inlined();

    let mut runs = Vec::new();
    for (agent, scope) in crash_cases(spec) {
        match crash_at_worst_moment(spec, agent, scope) {
            Ok(Some(run)) => runs.push((agent, Ok(run))),
            Ok(None) => {}
            Err(error) => runs.push((agent, Err(error))),
        }
    }
    runs
}

/// Simulates a crash at the time of the agent's first effect. Returns `None` if the agent causes no effect.
fn crash_at_worst_moment(spec: &RunSpec, agent: AgentId, scope: CrashScope) -> Result<Option<Trace>, TooManyEvents> {
    // Simulate the agent without its crash, to learn when its request takes effect.
    let faultless = with_fault_plan(spec, FaultPlan::default());
    let uninterrupted = with_crash(&faultless, agent, scope, None).simulate()?;
    let Some((effect_at, call)) = first_effect(&uninterrupted, agent) else { return Ok(None) };

    let scenario = spec.settings();
    let crash_settings = strategy_of(scenario, agent).crash.clone().unwrap_or(DEFAULT_CRASH);
    let mut crash = Crash { at: effect_at.since(Time::ZERO), ..crash_settings };
    let mut plan = FaultPlan::default();
    // Without latency there is no moment between the effect and its response, so the agent would report before
    // it crashes. Lose the response instead, and crash 1 ms after the effect, while the agent is still waiting.
    if scenario.network.latency.is_zero() {
        // The extra millisecond must not exceed the longest time that a scenario may state.
        crash.at = (crash.at + SimDuration::ms(1)).min(SimDuration::MAX);
        plan.calls.push(CallFault { response: MessageDelivery::Lost, ..CallFault::none(call) });
    }
    with_crash(&with_fault_plan(spec, plan), agent, scope, Some(crash)).simulate().map(Some)
}

/// The crashes to try. In each case, the given agent's first effect sets the time of the crash.
///
/// Every agent crashes alone. An agent that shares a second crash is also tried together with the others.
fn crash_cases(spec: &RunSpec) -> Vec<(AgentId, CrashScope)> {
    let alone = spec.agent_ids().map(|agent| (agent, CrashScope::OneAgent));
    let together = agents_sharing_second_crash(spec).into_iter().map(|agent| (agent, CrashScope::SharedStrategy));
    alone.chain(together).collect()
}

/// The time and the call of the agent's first effect.
fn first_effect(run: &Trace, agent: AgentId) -> Option<(Time, Call)> {
    run.events().iter().filter(|event| event.agent == agent).find_map(|event| {
        let EventKind::Committed { request, .. } = event.what else { return None };
        let Payload::Request { call, .. } = run.message(request).payload else { return None };
        Some((event.at, Call::new(call)))
    })
}

fn strategy_of(scenario: &Scenario, agent: AgentId) -> &Strategy {
    let (_, strategy, _) = scenario.agent_settings(agent.index());
    strategy
}

/// Replaces an agent's crash, or removes it if `crash` is `None`. Agents outside `scope` keep the original.
fn with_crash(spec: &RunSpec, agent: AgentId, scope: CrashScope, crash: Option<Crash>) -> RunSpec {
    let original = strategy_of(spec.base_scenario(), agent);
    let mut strategy = Strategy { crash, ..original.clone() };
    // If the strategy was a preset such as `naive-retry`, the changed strategy must not keep that name.
    let was_preset = original.known_as().is_some();
    if was_preset && strategy != *original {
        strategy.name = Text::new(&format!("{}-with-crash", original.name));
    }

    match scope {
        CrashScope::OneAgent => with_strategy_of_one_agent(spec, agent, strategy),
        // In this scope, `agent` is the first agent or inherits from it, so its strategy is the shared one.
        CrashScope::SharedStrategy => with_shared_strategy(spec, strategy),
    }
}

fn with_strategy_of_one_agent(spec: &RunSpec, agent: AgentId, new_strategy: Strategy) -> RunSpec {
    spec.edited(|parts| {
        // Other agents can inherit the first agent's strategy, so give them their own copies before it changes.
        let is_first_agent = agent.index() == 0;
        if is_first_agent {
            for other in 1..=parts.base_scenario.others.len() {
                parts.ensure_own_strategy(other);
            }
        }
        *parts.ensure_own_strategy(agent.index()) = new_strategy;
    })
}

/// Describes a run from [`runs`], for example as "the agent crashes after the charge, and starts over".
pub(in crate::search) fn describe(scenario: &Scenario, agent: AgentId) -> String {
    let strategy = strategy_of(scenario, agent);
    let crash = strategy.crash.as_ref().unwrap_or(&DEFAULT_CRASH);
    let Crash { key: key_survival, progress: progress_survival, .. } = crash;
    let restart = match (strategy.key, key_survival, progress_survival) {
        // Only a `PerRun` key, which is random and held in memory, can be lost.
        (KeyPolicy::PerRun, Survival::Lost, _) => "restarts with a new key",
        (_, _, Survival::Lost) => "starts over",
        (_, _, Survival::Kept) => "resumes",
    };
    let clause = format!("{} crashes after the charge, and {restart}", agent_name(scenario, agent));
    // If the task is not a payment, replace the word "charge".
    scenario.task.effect().substitute_nouns(&clause)
}

/// Describes another kind of crash, in which the agent stays down until the service has forgotten its key. That run is
/// a witness, and is built in `search::assumption`.
pub(in crate::search) fn describe_late_restart(scenario: &Scenario, agent: AgentId) -> String {
    let downtime = strategy_of(scenario, agent).crash.as_ref().unwrap_or(&DEFAULT_CRASH).resume_after.human();
    let agent_name = agent_name(scenario, agent);
    format!("{agent_name} crashes after its first request, and resends an expired key {downtime} later")
}

fn agent_name(scenario: &Scenario, agent: AgentId) -> String {
    if scenario.others.is_empty() { "the agent".to_owned() } else { agent.to_string() }
}
