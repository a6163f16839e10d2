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
use crate::model::strategy::{Crash, KeySource, Survival};
use crate::model::{AgentId, Scenario, SimDuration};
use crate::search::fix::is_duplicate_or_false_report;
use crate::trace::Trace;

/// The hint for a run of `file` that went wrong because `agent` crashed. `None` if saving does not help, or if the
/// pasted JSON would spoil the file's own run. Without a file, that is the same run without the crash.
pub(in crate::search) fn hint(crashed_run: &RunSpec, agent: AgentId, file: Option<&RunSpec>) -> Option<String> {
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
        KeySource::PerRun if key_is_enough => "saves its key before the first request",
        KeySource::PerRun => "saves its key and each attempt before sending",
        _ => "saves each attempt before sending",
    };
    let file = file.cloned().unwrap_or_else(|| with_own_crash(crashed_run, agent, None));
    let at = harmless_crash_time(&file, agent, &advised)?;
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
/// whenever the user runs the scenario. Choose a time at which that crash happens, and changes no result of `check`.
fn harmless_crash_time(file: &RunSpec, agent: AgentId, crash: &Crash) -> Option<SimDuration> {
    let before = file.simulate().ok()?;
    // Other agents may share the strategy, and a crash before an agent's start is invalid.
    let latest_start = file.settings().all_agent_settings().map(|(_, _, starts_at)| starts_at).max()?;

    // An agent that saves its attempts could restart with none left, and give up. It cannot if it crashes at its start.
    [crash.at.max(latest_start), latest_start].into_iter().find(|at| {
        let pasted = with_pasted_crash(file, agent, Crash { at: *at, ..crash.clone() });
        pasted.check().is_ok() && pasted.simulate().is_ok_and(|after| is_no_worse(&after, &before))
    })
}

/// The file with this crash in the strategy that the agent uses, which may be the first agent's.
fn with_pasted_crash(file: &RunSpec, agent: AgentId, crash: Crash) -> RunSpec {
    file.edited(|scenario| {
        let Scenario { strategy: first, others, .. } = scenario;
        let own = agent.index().checked_sub(1).and_then(|index| others.get_mut(index)?.strategy.as_mut());
        own.unwrap_or(first).crash = Some(crash);
    })
}

fn is_no_worse(after: &Trace, before: &Trace) -> bool {
    after.kinds().into_iter().zip(before.kinds()).all(|(new, old)| new <= old)
        && after.unmet_expectations().len() <= before.unmet_expectations().len()
        && after.unused_faults().len() <= before.unused_faults().len()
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
