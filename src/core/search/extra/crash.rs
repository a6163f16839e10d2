//! The runs in which an agent crashes at the worst moment: its request has taken effect, and it has no response yet.
//!
//! For example, the charge is made at 1 s, the agent crashes at once, and at 6 s it restarts and charges again.
//!
//! A strategy's `crash` field says when the agent crashes, how long the restart takes, and whether its key and its
//! progress (the attempts so far) survive. These runs replace the time with the worst moment, and keep the other
//! settings. If the strategy has no `crash` field, nothing survives.

mod hint;
mod shared;
mod text;

pub(in crate::search) use self::hint::hint;
pub(in crate::search) use self::text::{describe, describe_late_restart};
use super::with_fault_plan;
use crate::model::by_name::Preset;
use crate::model::fault::{Call, CallFault, MessageDelivery};
use crate::model::spec::RunSpec;
use crate::model::strategy::{Crash, Survival};
use crate::model::{AgentId, FaultPlan, Scenario, SimDuration, Strategy, Text, Time};
use crate::sim::TooManyEvents;
use crate::trace::{EventKind, Payload, Trace};

/// The crash of a strategy that states none.
pub(in crate::search) const DEFAULT_CRASH: Crash =
    Crash { at: SimDuration::ZERO, resume_after: SimDuration::secs(5), key: Survival::Lost, progress: Survival::Lost };

/// An agent, and the run with a crash at that agent's worst moment.
type CrashRun = (AgentId, Result<Trace, TooManyEvents>);

/// The runs in which each agent crashes in turn. Two agents normally give two runs, but an agent that causes no effect
/// has no worst moment, and is skipped.
pub(in crate::search) fn runs(spec: &RunSpec) -> Vec<CrashRun> {
    // Apply the circumstances to the scenario first. For example, `second-worker` becomes an ordinary agent, whose
    // strategy can then be given a crash.
    let spec = &spec.with_circumstances_inlined();

    let mut runs = Vec::new();
    for agent in spec.agent_ids() {
        if let Some(run) = crash_at_worst_moment(spec, agent, with_own_crash).transpose() {
            runs.push((agent, run));
        }
    }

    // In one rare case, agents that share a strategy must also crash together. The module `shared` describes it.
    runs.extend(shared::runs(spec));
    runs
}

/// Simulates a crash at the time of the agent's first effect. Returns `None` if the agent causes no effect.
///
/// `with_crash` returns a copy of a spec with the agent's `crash` field replaced, as [`with_own_crash`] does.
fn crash_at_worst_moment(
    spec: &RunSpec,
    agent: AgentId,
    with_crash: fn(&RunSpec, AgentId, Option<Crash>) -> RunSpec,
) -> Result<Option<Trace>, TooManyEvents> {
    // Simulate the agent without its crash, to learn when its request takes effect.
    let faultless = with_fault_plan(spec, FaultPlan::default());
    let uninterrupted = with_crash(&faultless, agent, None).simulate()?;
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
    with_crash(&with_fault_plan(spec, plan), agent, Some(crash)).simulate().map(Some)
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

/// Replaces one agent's crash, or removes it if `crash` is `None`. The other agents keep their `crash` fields.
fn with_own_crash(spec: &RunSpec, agent: AgentId, crash: Option<Crash>) -> RunSpec {
    let new_strategy = strategy_with_crash(spec, agent, crash);
    spec.edited(|parts| {
        // An agent without a strategy of its own shares the first agent's, and would get the new crash too. So give
        // each such agent a copy of the unchanged strategy first.
        let is_first_agent = agent.index() == 0;
        if is_first_agent {
            for other in 1..=parts.base_scenario.others.len() {
                parts.ensure_own_strategy(other);
            }
        }
        *parts.ensure_own_strategy(agent.index()) = new_strategy;
    })
}

/// A copy of the agent's strategy, with its `crash` field replaced.
fn strategy_with_crash(spec: &RunSpec, agent: AgentId, crash: Option<Crash>) -> Strategy {
    let original = strategy_of(spec.base_scenario(), agent);
    let mut strategy = Strategy { crash, ..original.clone() };
    // If the strategy was a preset such as `naive-retry`, the changed strategy must not keep that name.
    let was_preset = original.known_as().is_some();
    if was_preset && strategy != *original {
        strategy.name = Text::new(&format!("{}-with-crash", original.name));
    }
    strategy
}
