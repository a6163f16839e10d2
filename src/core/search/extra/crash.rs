//! The runs in which an agent crashes at the worst moment: its request has taken effect, and it has no response yet.
//!
//! For example, the charge is made at 1 s, the agent crashes at once, and at 6 s it restarts and charges again.
//!
//! A strategy's `crash` field says whether its key and its progress (the attempts so far) survive, and how long the
//! restart takes. The time in that field is ignored here, because nobody chooses when to crash. If the strategy has no
//! such field, nothing survives.

mod hint;

pub(in crate::search) use self::hint::hint;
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

/// The agents that get a new crash.
#[derive(Clone, Copy, PartialEq, Eq)]
enum CrashScope {
    OneAgent,
    /// The first agent, and all that inherit its strategy.
    SharedStrategy,
}

/// One run for each of the [`cases`] whose agent commits an effect when nothing goes wrong.
pub(in crate::search) fn runs(spec: &RunSpec) -> Result<Vec<(AgentId, Trace)>, TooManyEvents> {
    // Flattening turns the circumstance `agent-restarts` into a `crash` field, so both are handled alike.
    let spec = &spec.flattened();
    let scenario = spec.settings();
    let faultless = with_fault_plan(spec, FaultPlan::default());

    let mut runs = Vec::new();
    for (agent, scope) in cases(spec) {
        let uninterrupted = with_crash(&faultless, agent, scope, None).simulate()?;
        let Some((committed_at, call)) = first_commit(&uninterrupted, agent) else { continue };

        let crash_settings = strategy_of(scenario, agent).crash.clone().unwrap_or(DEFAULT_CRASH);
        let mut crash = Crash { at: committed_at.since(Time::ZERO), ..crash_settings };
        let mut plan = FaultPlan::default();
        // Without latency there is no moment between the commit and its response, so the agent would report before
        // it crashes. Lose the response instead, and crash 1 ms after the commit, while the agent is still waiting.
        if scenario.network.latency.is_zero() {
            crash.at = SimDuration::ms(crash.at.as_ms() + 1).min(SimDuration::MAX);
            plan.calls.push(CallFault { response: MessageDelivery::Lost, ..CallFault::none(call) });
        }
        runs.push((agent, with_crash(&with_fault_plan(spec, plan), agent, scope, Some(crash)).simulate()?));
    }
    Ok(runs)
}

/// Each agent crashes alone, which takes a strategy of its own. But a second crash from `agent-restarts` reaches other
/// agents only while they share the first strategy. So agents that share a second crash also crash together.
fn cases(spec: &RunSpec) -> Vec<(AgentId, CrashScope)> {
    let has_second_crash = |agent: &AgentId| {
        spec.circumstances().iter().any(|restart| restart.second_crash_of(agent.index(), spec.settings()).is_some())
    };
    let restarting: Vec<AgentId> = spec.agents().filter(has_second_crash).collect();

    let mut cases: Vec<_> = spec.agents().map(|agent| (agent, CrashScope::OneAgent)).collect();
    if restarting.len() > 1 {
        cases.extend(restarting.into_iter().map(|agent| (agent, CrashScope::SharedStrategy)));
    }
    cases
}

/// The time and the call of the agent's first effect.
fn first_commit(run: &Trace, agent: AgentId) -> Option<(Time, Call)> {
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

/// Replaces an agent's crash. Agents outside `scope` keep the original.
fn with_crash(spec: &RunSpec, agent: AgentId, scope: CrashScope, crash: Option<Crash>) -> RunSpec {
    let original = strategy_of(spec.base_scenario(), agent);
    let mut strategy = Strategy { crash, ..original.clone() };
    // A preset's name on other settings would be misleading.
    if original.known_as().is_some() && strategy != *original {
        strategy.name = Text::new(&format!("{}-with-crash", original.name));
    }

    if scope == CrashScope::SharedStrategy {
        return spec.with(|parts| {
            // An agent cannot crash before it starts, so a later one keeps a copy of the original.
            for (index, other) in spec.base_scenario().others.iter().enumerate() {
                if strategy.crash.as_ref().is_some_and(|crash| crash.at < other.starts_at) {
                    parts.own_strategy_mut(index + 1);
                }
            }
            parts.base_scenario.strategy = strategy;
        });
    }
    spec.with(|parts| {
        // Other agents can inherit the first agent's strategy, so give them their own copies before it changes.
        let is_first_agent = agent == AgentId::default();
        if is_first_agent {
            for other in 1..=parts.base_scenario.others.len() {
                parts.own_strategy_mut(other);
            }
        }
        *parts.own_strategy_mut(agent.index()) = strategy;
    })
}

/// The crash of a run from [`runs`], as a clause.
pub(in crate::search) fn describe(scenario: &Scenario, agent: AgentId) -> String {
    let strategy = strategy_of(scenario, agent);
    let crash = strategy.crash.as_ref().unwrap_or(&DEFAULT_CRASH);
    let restart = match (strategy.key, crash.key, crash.progress) {
        // Only a `PerRun` key, which is random and held in memory, can be lost.
        (KeyPolicy::PerRun, Survival::Lost, _) => "restarts with a new key",
        (_, _, Survival::Lost) => "starts over",
        (_, _, Survival::Kept) => "resumes",
    };
    // `substitute_nouns` replaces "charge" if the task has another kind of effect.
    scenario
        .task
        .effect()
        .substitute_nouns(&format!("{} crashes after the charge, and {restart}", agent_name(scenario, agent)))
}

/// The crash of an agent that restarts after the service has forgotten its key, as a clause. That run is built in
/// `assumption/witnesses/service.rs`.
pub(in crate::search) fn describe_late_restart(scenario: &Scenario, agent: AgentId) -> String {
    let downtime = strategy_of(scenario, agent).crash.as_ref().unwrap_or(&DEFAULT_CRASH).resume_after.human();
    let agent_name = agent_name(scenario, agent);
    format!("{agent_name} crashes after its first request, and resends an expired key {downtime} later")
}

fn agent_name(scenario: &Scenario, agent: AgentId) -> String {
    if scenario.others.is_empty() { "the agent".to_owned() } else { agent.to_string() }
}
