//! The runs in which an agent crashes at the worst moment: its request has taken effect, and it has no response yet.
//!
//! A strategy's own `crash` says what survives and how long the restart takes. Its time is ignored here, because nobody
//! chooses when to crash. Without one, nothing survives.

use super::under;
use crate::model::by_name::Preset;
use crate::model::fault::{Call, CallFault, MessageDelivery};
use crate::model::spec::RunSpec;
use crate::model::strategy::{Crash, KeyPolicy, Survival};
use crate::model::{AgentId, FaultPlan, Scenario, SimDuration, Strategy, Text, Time};
use crate::search::fix::is_wrong;
use crate::sim::TooManyEvents;
use crate::trace::{EventKind, Payload, Trace};

/// The crash of a strategy that states none.
pub(in crate::search) const ASSUMED: Crash =
    Crash { at: SimDuration::ZERO, resume_after: SimDuration::secs(5), key: Survival::Lost, progress: Survival::Lost };

/// One run for each agent that commits an effect when nothing goes wrong.
pub(in crate::search) fn runs(spec: &RunSpec) -> Result<Vec<(AgentId, Trace)>, TooManyEvents> {
    // A restart among the circumstances becomes the crash of its strategy, whose time is varied here.
    let spec = &spec.flattened();
    let scenario = spec.settings();
    let faultless = under(spec, FaultPlan::default());
    let mut runs = Vec::new();
    for agent in spec.agents() {
        let uninterrupted = with_crash(&faultless, agent, None).simulate()?;
        let Some((committed_at, call)) = first_commit(&uninterrupted, agent) else { continue };
        let stated = strategy_of(scenario, agent).crash.clone().unwrap_or(ASSUMED);
        let mut crash = Crash { at: committed_at.since(Time::ZERO), ..stated };
        let mut plan = FaultPlan::default();
        // Without latency there is no moment between the commit and its response, so the response is lost.
        if scenario.network.latency.is_zero() {
            crash.at = SimDuration::ms(crash.at.as_ms() + 1).min(SimDuration::MAX);
            plan.calls.push(CallFault { response: MessageDelivery::Lost, ..CallFault::none(call) });
        }
        runs.push((agent, with_crash(&under(spec, plan), agent, Some(crash)).simulate()?));
    }
    Ok(runs)
}

/// The crash of an agent that restarts after the service has forgotten its key, as a clause.
pub(in crate::search) fn describe_late_restart(run: &Scenario, agent: AgentId) -> String {
    let down = strategy_of(run, agent).crash.as_ref().unwrap_or(&ASSUMED).resume_after.human();
    let subject = subject(run, agent);
    format!("{subject} crashes after its first request, and resends an expired key {down} later")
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

/// Replaces one agent's crash. Agents that shared its strategy keep the original.
fn with_crash(spec: &RunSpec, agent: AgentId, crash: Option<Crash>) -> RunSpec {
    let own = strategy_of(spec.plain(), agent);
    let mut strategy = Strategy { crash, ..own.clone() };
    // A preset's name on other settings would be misleading.
    if own.known_as().is_some() && strategy != *own {
        strategy.name = Text::new(&format!("{}-with-crash", own.name));
    }

    spec.with(|parts| {
        if agent == AgentId::default() {
            for other in 1..=parts.plain.others.len() {
                parts.unshare(other);
            }
        }
        *parts.unshare(agent.index()) = strategy;
    })
}

/// The crash of a run from [`runs`], as a clause.
pub(in crate::search) fn describe(run: &Scenario, agent: AgentId) -> String {
    let strategy = strategy_of(run, agent);
    let crash = strategy.crash.as_ref().unwrap_or(&ASSUMED);
    let restart = match (strategy.key, crash.key, crash.progress) {
        (KeyPolicy::PerRun, Survival::Lost, _) => "restarts with a new key",
        (_, _, Survival::Lost) => "starts over",
        (_, _, Survival::Kept) => "resumes",
    };
    run.task.effect().reword(&format!("{} crashes after the charge, and {restart}", subject(run, agent)))
}

/// The least saved state that makes a run from [`runs`] end well, with the JSON that states it.
pub(in crate::search) fn hint(spec: &RunSpec, agent: AgentId) -> Option<String> {
    let run = spec.settings();
    let strategy = strategy_of(run, agent);
    let crash = strategy.crash.as_ref()?;
    let ends_well = |progress: &Survival| {
        let saved = Crash { key: Survival::Kept, progress: *progress, ..crash.clone() };
        with_crash(spec, agent, Some(saved)).simulate().is_ok_and(|run| !run.kinds().into_iter().any(is_wrong))
    };
    let progress = [crash.progress, Survival::Kept].into_iter().find(ends_well)?;
    let saves = match strategy.key {
        KeyPolicy::PerRun if progress == crash.progress => "saves its key before the first request",
        KeyPolicy::PerRun => "saves its key and each attempt before sending",
        _ => "saves each attempt before sending",
    };
    // The suggested JSON needs a crash time, which applies to every run of the file. With saved progress, a crash long
    // after the report changes none of them. An earlier one would use up an attempt in each.
    let earliest = if progress == Survival::Kept { SimDuration::hours(1) } else { crash.at };
    // Other agents may share the strategy, and a crash before an agent's start is invalid.
    let at = run.all_agent_settings().map(|(_, _, starts_at)| starts_at).fold(earliest, SimDuration::max);
    Some(format!(
        r#"If {} {saves}, state that in its strategy: "crash": {{"at": "{at}", "resumeAfter": "{}", "key": "kept", "progress": "{}"}}"#,
        subject(run, agent),
        crash.resume_after,
        if progress == Survival::Kept { "kept" } else { "lost" },
    ))
}

fn subject(run: &Scenario, agent: AgentId) -> String {
    if run.others.is_empty() { "the agent".to_owned() } else { agent.to_string() }
}
