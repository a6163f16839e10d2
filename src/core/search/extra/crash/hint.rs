//! The safety check has found that the user's agent goes wrong after a crash, for example by charging again with a new
//! key. This file says what the agent has to save, with JSON to paste into the scenario file.
//!
//! An agent can save its key, and its *progress*: the attempts so far. The crash is simulated again to see which helps.

use super::{CrashScope, agent_name, cases, strategy_of, with_crash};
use crate::model::spec::RunSpec;
use crate::model::strategy::{Crash, KeyPolicy, Survival};
use crate::model::{AgentId, Scenario, SimDuration};
use crate::search::fix::is_wrong;

/// The hint for a run that went wrong because `agent` crashed. `None` if saving does not help.
pub(in crate::search) fn hint(crashed_run: &RunSpec, agent: AgentId) -> Option<String> {
    let scenario = crashed_run.settings();
    let strategy = strategy_of(scenario, agent);
    let crash = strategy.crash.as_ref()?;

    let saving_key = Crash { key: Survival::Kept, ..crash.clone() };
    let saving_both = Crash { progress: Survival::Kept, ..saving_key.clone() };
    let key_is_enough = survives(crashed_run, agent, &saving_key);
    if !key_is_enough && !survives(crashed_run, agent, &saving_both) {
        return None;
    }
    let advised = if key_is_enough { saving_key } else { saving_both };

    // Only a `PerRun` key, which is random and held in memory, can be lost. No other key is worth mentioning.
    let saves = match strategy.key {
        KeyPolicy::PerRun if key_is_enough => "saves its key before the first request",
        KeyPolicy::PerRun => "saves its key and each attempt before sending",
        _ => "saves each attempt before sending",
    };
    let at = suggested_crash_time(scenario, &advised);
    Some(format!(
        r#"If {} {saves}, state that in its strategy: "crash": {{"at": "{at}", "resumeAfter": "{}", "key": "kept", "progress": "{}"}}"#,
        agent_name(scenario, agent),
        advised.resume_after,
        if advised.progress == Survival::Kept { "kept" } else { "lost" },
    ))
}

/// A file can state what an agent saves only inside a `crash`, which needs a time. This picks one at which the crash
/// does not make the user's scenario fail.
fn suggested_crash_time(scenario: &Scenario, crash: &Crash) -> SimDuration {
    let preferred = match crash.progress {
        // Saved progress counts an interrupted attempt, so an early crash could use up the only attempt. After an
        // hour, the agent has normally reported. `explore` still adds its own crash at the worst moment.
        Survival::Kept => SimDuration::hours(1),
        Survival::Lost => crash.at,
    };
    // Other agents may share the strategy, and a crash before an agent's start is invalid.
    let latest_start = scenario.all_agent_settings().map(|(_, _, starts_at)| starts_at).max().unwrap_or_default();
    preferred.max(latest_start)
}

/// Whether the run has no wrong outcome if the agent crashes in this way.
fn survives(spec: &RunSpec, agent: AgentId, crash: &Crash) -> bool {
    // Agents that have crashed together must do so in the trial too.
    let scope = if cases(spec).contains(&(agent, CrashScope::SharedStrategy)) {
        CrashScope::SharedStrategy
    } else {
        CrashScope::OneAgent
    };
    let trial = with_crash(spec, agent, scope, Some(crash.clone())).simulate();
    trial.is_ok_and(|trace| !trace.kinds().into_iter().any(is_wrong))
}
