//! The output of `retryscope explore`.

use std::fmt::Write as _;

use serde_json::json;

use super::json::{by_name, line, pretty};
use super::junit::{Case, Found};
use retryscope_core::internal::coverage::{
    ExtraOutcome, describe_bounds, describe_ordinary_events, event_of, extra_outcomes, untested,
};
use retryscope_core::internal::outcome;
use retryscope_core::internal::spec::HasSpec as _;

use super::{excerpt, fix, shown, thousands, written};
use crate::model::number::counted;
use crate::search::explore::Exploration;
use crate::search::fix::is_wrong;
use crate::search::safety::{Failure, Trigger};
use crate::search::{Delays, FaultKind};
use crate::trace::OutcomeKind;

const NO_COPIES: &str = "Without keys, no client survives a request that the network copies. To test only what the \
                         client can prevent, add --no-copies.";

/// The verdict, the run that proves it and the fix, followed by the bounds and the counts.
pub fn text(file: Option<&str>, search: &Exploration<'_>) -> String {
    let failure = search.failure();
    written(|out| {
        writeln!(out, "{}", verdict(&subject(file, search), search, failure.as_ref()))?;
        writeln!(out, "Setup: {}.", search.spec().setup())?;
        match &failure {
            Some(failure) => example_and_fix(out, search, failure)?,
            None => writeln!(out, "Not tested: {}.", untested(search.spec(), search.bounds(), search.extra_runs()))?,
        }

        writeln!(out)?;
        bounds(out, search)?;
        counts(out, search)?;
        extra_runs(out, search, failure.is_some())?;

        let label = if failure.is_none() && is_complete(search) { "Certificate: " } else { "" };
        writeln!(out, "\n{label}{}", summary_line(search))?;
        failure.as_ref().map_or(Ok(()), |failure| writeln!(out, "Forbidden: {}.", forbidden_runs(search, failure)))
    })
}

/// The file, or else the names of the strategy and the contract.
fn subject(file: Option<&str>, search: &Exploration<'_>) -> String {
    let scenario = search.scenario();
    let policy = || format!("{} under {}", shown(&scenario.strategy.name), shown(&scenario.contract.name));
    file.map_or_else(policy, str::to_owned)
}

/// Whether every plan within the bounds was simulated, with all of the file's agents.
fn is_complete(search: &Exploration<'_>) -> bool {
    search.is_done() && search.findings().too_long == 0 && search.spec().left_out().is_empty()
}

fn verdict(subject: &str, search: &Exploration<'_>, failure: Option<&Failure>) -> String {
    let forbidden = forbidden(search).join(" or ");
    match failure {
        Some(failure) => format!("FAIL {subject}: it can {}.", outcome::words(failure.counterexample.kind).action),
        None if is_complete(search) => format!("pass {subject}: within the bounds below, no plan ends in {forbidden}."),
        None => format!("UNKNOWN {subject}: no plan so far ends in {forbidden}, but the search is incomplete."),
    }
}

fn example_and_fix(out: &mut String, search: &Exploration<'_>, failure: &Failure) -> std::fmt::Result {
    writeln!(out, "\n{}", excerpt::text(failure))?;
    // A user can also forbid an honest outcome, which needs no fix.
    if !is_wrong(failure.counterexample.kind) {
        return Ok(());
    }
    writeln!(out, "\n{}", fix::for_file(search.spec(), failure.spec()))?;
    if !search.scenario().contract.stores_keys() && search.bounds().kinds.contains(&FaultKind::Copied) {
        writeln!(out, "{NO_COPIES}")?;
    }
    failure.hint().map_or(Ok(()), |hint| writeln!(out, "{hint}"))
}

fn bounds(out: &mut String, search: &Exploration<'_>) -> std::fmt::Result {
    let found = search.findings();
    writeln!(out, "Bounds: {}.", describe_bounds(search.spec(), search.bounds(), search.extra_runs()))?;
    if let Some(events) = describe_ordinary_events(search.spec(), search.extra_runs()) {
        writeln!(out, "{events}")?;
    }
    writeln!(out, "Each plan is one combination of faults, such as a lost response and then a late request.")?;
    if !search.is_done() {
        let (done, chunks) = search.progress();
        writeln!(out, "PARTIAL: interrupted after {done} of {chunks} chunks of work.")?;
    }
    writeln!(out, "Skipped: {} redundant plans, in which a fault has no effect.", thousands(found.idle))?;
    if found.too_long > 0 {
        writeln!(out, "NOT SEARCHED: {} plans whose runs have too many events.", thousands(found.too_long))?;
    }
    search.spec().setup().left_out.iter().try_for_each(|clause| writeln!(out, "NOT SEARCHED: {clause}."))
}

fn counts(out: &mut String, search: &Exploration<'_>) -> std::fmt::Result {
    writeln!(out, "\nPlans per outcome (for probabilities, use retryscope odds):")?;
    for kind in OutcomeKind::ALL {
        let count = thousands(search.findings().counts.of(kind));
        writeln!(out, "  {:<16}{count:>12}  {}", kind.words(), outcome::words(kind).phrase)?;
    }
    if !search.scenario().others.is_empty() {
        writeln!(out, "Each plan counts under its worst outcome. A forbidden outcome of any agent fails the search.")?;
    }
    Ok(())
}

/// The worst outcome of each kind of extra run.
fn extra_runs(out: &mut String, search: &Exploration<'_>, has_failed: bool) -> std::fmt::Result {
    let extra = search.extra_runs();
    for ExtraOutcome { event, worst, .. } in extra_outcomes(extra) {
        write!(out, "Worst outcome of {event}: {worst}.")?;
        if is_wrong(worst) && !has_failed {
            write!(out, " To fail on it, add {} to --forbid.", worst.name())?;
        }
        writeln!(out)?;
    }
    if extra.is_partial() {
        writeln!(out, "NOT SEARCHED: extra runs that have too many events.")?;
    }
    Ok(())
}

/// The names of the forbidden outcomes.
fn forbidden(search: &Exploration<'_>) -> Vec<&'static str> {
    search.forbid().iter().map(|forbid| forbid.name()).collect()
}

/// The counts in a line: `1,296 of 1,296 plans, at most 4 calls and 3 faults: 0 duplicates, 0 missing, 12 honest unknown.`
fn summary_line(search: &Exploration<'_>) -> String {
    let found = search.findings();
    let bounds = search.bounds();
    let plans = thousands(found.plans());
    let of = match (search.is_done(), found.too_long) {
        (false, _) => format!("{plans} plans so far"),
        (true, too_long) => format!("{plans} of {} plans", thousands(found.plans() + too_long)),
    };
    format!("{of}, {}: {}.", bounds.brief(search.scenario()), found.summary())
}

/// The part of the check that has failed.
fn forbidden_runs(search: &Exploration<'_>, failure: &Failure) -> String {
    let found = search.findings();
    let example = &failure.counterexample;
    if failure.trigger != Trigger::Faults {
        return format!("a run with {}, which ends at {}", event_of(failure.trigger), example.at);
    }
    let faults = if example.plan.is_empty() { "no fault".to_owned() } else { counted(example.plan.len(), "fault") };
    let [forbidden, plans] = [found.forbidden, found.plans()].map(thousands);
    format!("{forbidden} of {plans} plans. The example has {faults} and ends at {}", example.at)
}

/// A `JUnit` test case. A counterexample is a failure, and an incomplete search is an error.
pub fn case(file: Option<&str>, search: &Exploration<'_>) -> Case {
    let found = search.findings();
    let judged = match search.failure() {
        Some(failure) => Found::Failure(format!("{}: {}", failure.counterexample.kind, failure.describe())),
        None if !search.is_done() => Found::Error("interrupted before all plans were searched".to_owned()),
        None if found.too_long > 0 => {
            Found::Error(format!("{} plans have runs with too many events", thousands(found.too_long)))
        }
        None if !search.spec().left_out().is_empty() => Found::Error(search.spec().setup().left_out.join("; ")),
        None => Found::Passed,
    };
    Case { name: subject(file, search), found: judged, out: text(file, search), err: String::new() }
}

/// The result as JSON, indented unless `one_line` is set.
pub fn json(file: Option<&str>, search: &Exploration<'_>, one_line: bool) -> String {
    let scenario = search.scenario();
    let found = search.findings();
    let bounds = search.bounds();
    let extra = search.extra_runs();
    let failure = search.failure();
    let counterexample = failure.as_ref().map(|failure| {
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
            _ => "faults",
        };
        json!({
            "faults": example.plan.len(), "settledAtMs": example.at, "forbidden": example.forbidden.name(),
            "outcome": example.kind.name(), "plan": failure.describe(), "scenario": failure.spec(),
            "trigger": trigger, "hint": failure.hint(),
        })
    });
    let delays = match &bounds.delays {
        Delays::Critical => "critical".into(),
        Delays::Listed(delays) => json!(delays),
    };
    let most = found.by_faults.iter().rposition(|plans| *plans > 0).map_or(0, |last| last + 1);
    let setup = search.spec().setup();
    let outcomes = extra_outcomes(extra);
    let worst_after = |trigger| outcomes.iter().find(|one| one.trigger == trigger).map(|one| one.worst.name());
    let late_restart = outcomes.iter().find(|one| matches!(one.trigger, Trigger::LateRestart(_)));
    let mut document = json!({
        "strategy": scenario.strategy.name,
        "contract": scenario.contract.name,
        "setup": setup,
        "bounds": {
            "calls": bounds.calls, "faults": bounds.faults, "outcomes": bounds.names(), "delays": delays,
        },
        "forbid": forbidden(search),
        // Whether all plans within the bounds were searched.
        "complete": search.is_done(),
        "plans": found.plans(),
        "plansByFaults": found.by_faults[..most],
        "leftOut": found.idle,
        "tooLong": found.too_long,
        "outcomes": by_name(|kind| found.counts.of(kind)),
        "duplicates": found.duplicates,
        "missing": found.missing.all(),
        // A failing extra run is no plan, but a script that reads this count must not see 0.
        "forbidden": found.forbidden.max(failure.is_some().into()),
        "extraRuns": {
            "agentCrash": extra.after_crash().map(OutcomeKind::name),
            "everyAttemptFailing": extra.after_exhaustion().map(OutcomeKind::name),
            "rewordedRetry": worst_after(Trigger::Rewording),
            "secondOperation": worst_after(Trigger::SecondOperation),
            "serviceCrash": worst_after(Trigger::ServiceCrash),
            "lateRestart": late_restart.map(|one| one.worst.name()),
            "everyRequestLate": worst_after(Trigger::LateRequests),
            "ordinaryEvents": worst_after(Trigger::OrdinaryEvent),
            "complete": !extra.is_partial(),
        },
        "certificate": is_complete(search) && failure.is_none(),
        "counterexample": counterexample,
    });
    if scenario.has_jitter() {
        document["bounds"]["pauses"] = bounds.pauses.into();
        document["bounds"]["seed"] = scenario.seed.into();
    }
    if let Some(file) = file {
        document["file"] = file.into();
    }
    if one_line { line(&document) } else { pretty(&document) }
}
