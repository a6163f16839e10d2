//! The runs in which an agent crashes at the worst moment: its request has taken effect, and it has no response yet.
//!
//! For example, the charge is made at 1 s, the agent crashes at once, and at 6 s it restarts and charges again.
//!
//! A strategy's `crash` field says when the agent crashes, how long the restart takes, and whether its key and its
//! [progress](crate::model#terms) survive. These runs replace the time with the worst moment, and keep the other
//! settings. If the strategy has no `crash` field, nothing survives.

mod hint;

pub(in crate::search) use self::hint::hint;
use super::with_fault_plan;
use crate::model::fault::{Call, CallFault, MessageDelivery};
use crate::model::spec::RunSpec;
use crate::model::strategy::{Crash, KeySource, Survival};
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

    runs.extend(shared_crash_runs(spec));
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
    spec.edited(|scenario| {
        // An agent without a strategy of its own shares the first agent's, and would get the new crash too. So give
        // each such agent a copy of the unchanged strategy first.
        let is_first_agent = agent.index() == 0;
        if is_first_agent {
            for other in 1..=scenario.others.len() {
                scenario.ensure_own_strategy(other);
            }
        }
        *scenario.ensure_own_strategy(agent.index()) = new_strategy;
    })
}

/// A copy of the agent's strategy, with its `crash` field replaced.
fn strategy_with_crash(spec: &RunSpec, agent: AgentId, crash: Option<Crash>) -> Strategy {
    let original = strategy_of(spec.base_scenario(), agent);
    let mut strategy = Strategy { crash, ..original.clone() };
    // If the strategy was a preset such as `naive-retry`, the changed strategy must not keep that name.
    let was_preset = original.is_plain_preset();
    if was_preset && strategy != *original {
        strategy.name = Text::new(&format!("{}-with-crash", original.name));
    }
    strategy
}

/// One run for each agent that shares a strategy and also crashes under `agent-restarts`. The shared crash comes just
/// after that agent's charge.
///
/// Suppose that agent B uses the strategy of the first agent, A. Its `crash` field says 20 s, and `agent-restarts`
/// crashes both agents at 60 s. The safety check wants B to crash at 1 s, just after its charge:
///
/// | The check edits the `crash` field of | A crashes at | B crashes at |
/// |---|---|---|
/// | Nothing | 20 s and 60 s | 20 s and 60 s |
/// | A copy of the strategy for B, as it normally does | 20 s and 60 s | 1 s |
/// | The shared strategy, as these runs do | 1 s and 60 s | 1 s and 60 s |
///
/// The copy loses the crash at 60 s, because only the first agent's strategy can crash twice in the simulator. That
/// would hide any harm that needs both of B's crashes, so the check tries both edits.
fn shared_crash_runs(spec: &RunSpec) -> Vec<CrashRun> {
    let mut runs = Vec::new();
    for agent in agents_sharing_two_crashes(spec) {
        if let Some(run) = crash_at_worst_moment(spec, agent, with_shared_crash).transpose() {
            runs.push((agent, run));
        }
    }
    runs
}

/// The agents that crash twice on one shared strategy, like A and B above. Most runs have none.
fn agents_sharing_two_crashes(spec: &RunSpec) -> Vec<AgentId> {
    let crashing_twice: Vec<AgentId> = spec.agent_ids().filter(|agent| crashes_twice(spec, *agent)).collect();
    let is_strategy_shared = crashing_twice.len() > 1;
    if is_strategy_shared { crashing_twice } else { Vec::new() }
}

/// Whether `agent-restarts` crashes the agent, in addition to the `crash` field of its strategy.
fn crashes_twice(spec: &RunSpec, agent: AgentId) -> bool {
    let mut circumstances = spec.circumstances().iter();
    circumstances.any(|circumstance| circumstance.additional_restart_of(agent.index(), spec.settings()).is_some())
}

/// Replaces the `crash` field of the first agent's strategy, which `agent` must own or share. If `crash` is `None`,
/// only the crash from `agent-restarts` remains.
fn with_shared_crash(spec: &RunSpec, agent: AgentId, crash: Option<Crash>) -> RunSpec {
    let new_strategy = strategy_with_crash(spec, agent, crash);
    spec.edited(|scenario| {
        // An agent cannot crash before it starts. An agent that starts after the new crash therefore keeps a copy of
        // the original strategy. As with any copy, that agent then crashes only once.
        for (agent_index, other) in (1..).zip(&spec.base_scenario().others) {
            let starts_after_crash = new_strategy.crash.as_ref().is_some_and(|crash| other.starts_at > crash.at);
            if starts_after_crash {
                scenario.ensure_own_strategy(agent_index);
            }
        }
        scenario.strategy = new_strategy;
    })
}

/// Describes a crash just after the effect: "the agent crashes after the charge, and starts over".
pub(in crate::search) fn describe(scenario: &Scenario, agent: AgentId) -> String {
    let strategy = strategy_of(scenario, agent);
    let crash = strategy.crash.as_ref().unwrap_or(&DEFAULT_CRASH);
    let Crash { key: key_survival, progress: progress_survival, .. } = crash;
    let restart = match (&strategy.key, key_survival, progress_survival) {
        // Only a `PerRun` key, which is random and held in memory, can be lost.
        (KeySource::PerRun, Survival::Lost, _) => "restarts with a new key",
        (_, _, Survival::Lost) => "starts over",
        (_, _, Survival::Kept) => "resumes",
    };
    let clause = format!("{} crashes after the charge, and {restart}", agent_name(scenario, agent));
    scenario.task.effect().substitute_nouns(&clause)
}

/// Describes another kind of crash, in which the agent stays down until the service has forgotten its key.
pub(in crate::search) fn describe_late_restart(scenario: &Scenario, agent: AgentId) -> String {
    let downtime = strategy_of(scenario, agent).crash.as_ref().unwrap_or(&DEFAULT_CRASH).resume_after.readable();
    let agent_name = agent_name(scenario, agent);
    format!("{agent_name} crashes after its first request, and resends an expired key {downtime} later")
}

fn agent_name(scenario: &Scenario, agent: AgentId) -> String {
    if scenario.others.is_empty() { "the agent".to_owned() } else { agent.to_string() }
}
