//! The result of `retryscope explore` as a JSON document.
//!
//! [`super`] defines plans, bounds, extra runs and triggers.

use serde_json::{Value, json};

use super::forbidden_outcomes;
use super::verdict::SearchVerdict;
use crate::report::assumptions;
use crate::report::json::{line, object_by_outcome, pretty};
use crate::search::Delays;
use crate::search::assumption::relies_on_permanent_keys;
use crate::search::coverage::extra_run_outcomes;
use crate::search::explore::Exploration;
use crate::search::safety::assumed::{Assumptions, crash_hint};
use crate::search::safety::{Failure, Trigger};
use crate::trace::OutcomeKind;

/// The result as JSON, indented unless `one_line` is set.
pub fn json(file: Option<&str>, search: &Exploration, one_line: bool) -> String {
    let scenario = search.scenario();
    let findings = search.findings();
    let bounds = search.bounds();
    let verdict = SearchVerdict::of(search);
    let failure = verdict.failure();
    let delays = match &bounds.delays {
        // The search has tried every delay at which the order of events changes.
        Delays::Critical => "critical".into(),
        Delays::Listed(delays) => json!(delays),
    };
    // A failing extra run is not a plan, but a script that reads this count must not see 0 after a failure.
    let forbidden_count = if failure.is_some() { findings.forbidden.max(1) } else { findings.forbidden };
    // `by_faults[n]` is the number of plans with n faults. Trailing zeros are left out.
    let used_length = findings.by_faults.iter().rposition(|plans| *plans > 0).map_or(0, |last| last + 1);

    let mut document = json!({
        "strategy": scenario.strategy.name,
        "contract": scenario.contract.name,
        "setup": search.spec().describe_setup(),
        "bounds": {
            "calls": bounds.calls, "faults": bounds.faults, "outcomes": bounds.names(), "delays": delays,
        },
        "forbid": forbidden_outcomes(search),
        // This only says that the search was not interrupted. `certificate` also needs no failed or skipped run.
        "complete": search.is_done(),
        "plans": findings.plans(),
        "plansByFaults": findings.by_faults[..used_length],
        // The redundant plans, in which a fault has no effect.
        "leftOut": findings.idle,
        "tooLong": findings.too_long,
        "outcomes": object_by_outcome(|kind| findings.counts.of(kind)),
        "duplicates": findings.duplicates,
        "missing": findings.missing.all(),
        "forbidden": forbidden_count,
        "extraRuns": extra_runs_json(search),
        "certificate": matches!(verdict, SearchVerdict::Pass),
        "assumptions": assumptions::json(&Assumptions::of_exploration(search)),
        "assumesKeysNeverExpire": relies_on_permanent_keys(search.spec()),
        "counterexample": failure.map(|failure| counterexample_json(failure, search)),
    });
    if scenario.has_jitter() {
        // With jitter, each wait before a retry has a random length. The search varies the first `pauses` waits, and
        // takes the lengths of later waits from the seed.
        document["bounds"]["pauses"] = bounds.pauses.into();
        document["bounds"]["seed"] = scenario.seed.into();
    }
    if let Some(file) = file {
        document["file"] = file.into();
    }
    if one_line { line(&document) } else { pretty(&document) }
}

fn counterexample_json(failure: &Failure, search: &Exploration) -> Value {
    let example = &failure.counterexample;
    let trigger = match failure.trigger {
        Trigger::Crash(_) => "agent-crash",
        Trigger::Exhaustion => "every-attempt-failing",
        Trigger::Rewording => "reworded-retry",
        Trigger::SecondOperation => "second-operation",
        Trigger::ServiceCrash => "service-crash",
        Trigger::LateRestart(_) => "late-restart",
        Trigger::LateRequests => "every-request-late",
        Trigger::OrdinaryEvent => "ordinary-event",
        Trigger::Witness => "witness",
        Trigger::Faults => "faults",
    };
    json!({
        "faults": example.plan.len(), "settledAtMs": example.at, "forbidden": example.forbidden.name(),
        "outcome": example.kind.name(), "plan": failure.describe(), "scenario": failure.spec(),
        "trigger": trigger, "hint": crash_hint(failure, search.spec()),
    })
}

/// The worst outcome of each kind of extra run.
fn extra_runs_json(search: &Exploration) -> Value {
    let extra = search.extra_runs();
    let outcomes = extra_run_outcomes(extra);
    let worst_after = |trigger| {
        outcomes.iter().find(|outcome| outcome.trigger == trigger).map(|outcome| outcome.worst_outcome.name())
    };
    let late_restart = outcomes.iter().find(|outcome| matches!(outcome.trigger, Trigger::LateRestart(_)));

    json!({
        "agentCrash": extra.after_crash().map(OutcomeKind::name),
        "everyAttemptFailing": extra.after_exhaustion().map(OutcomeKind::name),
        "rewordedRetry": worst_after(Trigger::Rewording),
        "secondOperation": worst_after(Trigger::SecondOperation),
        "serviceCrash": worst_after(Trigger::ServiceCrash),
        "lateRestart": late_restart.map(|outcome| outcome.worst_outcome.name()),
        "everyRequestLate": worst_after(Trigger::LateRequests),
        "ordinaryEvents": worst_after(Trigger::OrdinaryEvent),
        "witnesses": worst_after(Trigger::Witness),
        "complete": !extra.is_partial(),
    })
}
