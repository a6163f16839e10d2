//! The safety check has found that the user's agent goes wrong after a crash, for example by charging again with a new
//! key. This file says what the agent has to save, with JSON to paste into the scenario file.
//!
//! An agent can save its key, and its [progress](crate::model#terms). The run is simulated again with the key saved,
//! and if that is not enough, with the progress saved too. A finished hint looks like this:
//!
//! ```text
//! If the agent saves its key before the first request, state that in its strategy:
//! "crash": {"at": "2s", "resumeAfter": "5s", "key": "kept", "progress": "lost"}
//! ```

use super::{agent_name, agents_sharing_two_crashes, strategy_of, with_own_crash, with_shared_crash};
use crate::model::spec::RunSpec;
use crate::model::strategy::{Crash, KeyPolicy, Survival};
use crate::model::{AgentId, Scenario, SimDuration};
use crate::search::fix::is_duplicate_or_false_report;

/// The hint for a run that went wrong because `agent` crashed. `None` if saving does not help.
pub(in crate::search) fn hint(crashed_run: &RunSpec, agent: AgentId) -> Option<String> {
    let scenario = crashed_run.settings();
    let strategy = strategy_of(scenario, agent);
    let crash = strategy.crash.as_ref()?;

    let saving_key = Crash { key: Survival::Kept, ..crash.clone() };
    let saving_both = Crash { progress: Survival::Kept, ..saving_key.clone() };
    let key_is_enough = is_harmless(crashed_run, agent, &saving_key);
    let advised = if key_is_enough {
        saving_key
    } else if is_harmless(crashed_run, agent, &saving_both) {
        saving_both
    } else {
        return None;
    };

    // A `PerRun` key is random and held in memory, so it has to be saved. No other kind of key is lost in a crash, so
    // with any other key, the harm came from forgetting the attempts.
    let saves = match strategy.key {
        KeyPolicy::PerRun if key_is_enough => "saves its key before the first request",
        KeyPolicy::PerRun => "saves its key and each attempt before sending",
        _ => "saves each attempt before sending",
    };
    let at = suggested_crash_time(scenario, &advised);
    let who = agent_name(scenario, agent);
    let downtime = advised.resume_after;
    let progress = if advised.progress == Survival::Kept { "kept" } else { "lost" };
    Some(format!(
        r#"If {who} {saves}, state that in its strategy: "crash": {{"at": "{at}", "resumeAfter": "{downtime}", "key": "kept", "progress": "{progress}"}}"#
    ))
}

/// The value of `at` in the JSON that the user will paste.
///
/// A strategy can declare what the agent saves only as part of a crash. So the pasted JSON also makes the agent crash
/// whenever the user runs the scenario. Choose a time at which the agent can still complete its operation.
fn suggested_crash_time(scenario: &Scenario, crash: &Crash) -> SimDuration {
    let preferred = match crash.progress {
        // An agent that saves its attempts could restart with none left, and give up. So put the crash an hour into the
        // run, when the agent has normally finished.
        Survival::Kept => SimDuration::hours(1),
        // The agent forgets its attempts, and can use them all again after the restart. So the time can stay.
        Survival::Lost => crash.at,
    };
    // Other agents may share the strategy, and a crash before an agent's start is invalid.
    let latest_start = scenario.all_agent_settings().map(|(_, _, starts_at)| starts_at).max().unwrap_or_default();
    preferred.max(latest_start)
}

/// Whether the run ends without a duplicate or a false report if the agent crashes in this way. False if the
/// run is too long to simulate, because the hint is then untested.
fn is_harmless(spec: &RunSpec, agent: AgentId, crash: &Crash) -> bool {
    // Normally only this agent gets the crash, in its own copy of the strategy. But agents that share a strategy may
    // also have a second crash, from the circumstance `agent-restarts`. A copy loses that crash in the simulator, which
    // could make the hint look harmless. So for those agents, change the shared strategy.
    let with_hint = if agents_sharing_two_crashes(spec).contains(&agent) {
        with_shared_crash(spec, agent, Some(crash.clone()))
    } else {
        with_own_crash(spec, agent, Some(crash.clone()))
    };
    with_hint.simulate().is_ok_and(|trace| !trace.kinds().into_iter().any(is_duplicate_or_false_report))
}
