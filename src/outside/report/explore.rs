//! The output of `retryscope explore`, which searches for faults that break a retry policy, as text, `JUnit` and JSON.
//!
//! The search simulates every *plan* within its *bounds*, such as 4 calls and 3 faults. A plan is one combination of
//! faults, such as a lost response and then a late request.
//!
//! The search also makes *extra runs*, for events that plans do not cover. The event of such a run is its *trigger*:
//! for example a crash, or an "ordinary event" such as a 503.
//!
//! | Verdict | Condition | Followed by |
//! |---|---|---|
//! | `FAIL` | A run ends in an outcome that the user has ruled out with `--forbid`. | An example run and a fix |
//! | `FAIL` | The service rejects every request, so the client never works. | The same |
//! | `UNKNOWN` | No run has failed, but the search is incomplete. | The counts so far |
//! | `pass` | Otherwise | The counts, which are labelled as a *certificate* |
//!
//! The second row applies if both duplicates and false successes are forbidden, as they are by default. A user who
//! passes only `--forbid duplicate` is not asking whether the client works.

use retryscope_core::internal::assumption::{Assumptions, PERSON_MUST_WAIT_SENTENCE, describe_harm};
use retryscope_core::internal::coverage::{
    ExtraRunOutcome, describe_bounds, describe_ordinary_events, describe_trigger, describe_untested, extra_run_outcomes,
};
use retryscope_core::internal::outcome;
use retryscope_core::internal::recipe::fix::Changes;
use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::model::number::counted;
use retryscope_core::search::explore::Exploration;
use retryscope_core::search::fix::is_wrong;
use retryscope_core::search::safety::{Failure, Trigger};
use retryscope_core::search::{Delays, FaultKind};
use retryscope_core::trace::OutcomeKind;
use serde_json::{Value, json};

use super::fix::ClientFix;
use super::json::{line, object_by_outcome, pretty};
use super::junit::{Case, Found};
use super::outline::{Outline, ReportLength};
use super::{assumptions, excerpt, fix, thousands, truncated_name};

const NEVER_TAKES_EFFECT: &str = "it never takes effect, even without a fault";

const FAILS_WITHOUT_FAULT: &str = "It fails without any fault. To find its other weaknesses, pass --faults 1 or more.";

const NO_COPIES_HINT: &str = "Without keys, no client survives a request that the network copies. To test only what \
                              the client can prevent, add --no-copies.";

/// The verdict with its assumptions, the run that proves it and the fix, followed by the bounds and the counts.
pub fn text(file: Option<&str>, search: &Exploration<'_>) -> String {
    text_of_length(file, search, ReportLength::Full)
}

pub(crate) fn text_of_length(file: Option<&str>, search: &Exploration<'_>, length: ReportLength) -> String {
    let failure = search.failure();
    let mut report = Outline::default();
    add_verdict(&mut report, &subject(file, search), search, failure.as_ref());
    report.add_line(format!("Setup: {}.", search.spec().describe_setup()));
    let client_fix = match &failure {
        Some(failure) => add_example_and_fix(&mut report, search, failure),
        None => ClientFix::NotNeeded,
    };

    report.add_blank_line();
    add_bounds(&mut report, search);
    report.add_to_full_report_only(plans_per_outcome(search));
    add_extra_runs(&mut report, search, failure.is_some());
    report.add_to_full_report_only([String::new()]);

    let summary = summary_line(search);
    if let Some(failure) = &failure {
        report.add_to_full_report_only([summary, format!("Forbidden: {}.", describe_forbidden_runs(search, failure))]);
    } else if first_coverage_gap(search).is_none() {
        report.add_line(format!("Certificate: {summary}"));
    } else {
        report.add_line(summary);
    }
    let shown_only_with_details = "the ordinary events, and the number of plans per outcome";
    fix::add_footer(&mut report, client_fix, shown_only_with_details);
    report.text(length)
}

/// The file, or else the names of the strategy and the contract.
fn subject(file: Option<&str>, search: &Exploration<'_>) -> String {
    let scenario = search.scenario();
    match file {
        Some(file) => file.to_owned(),
        None => {
            format!("{} under {}", truncated_name(&scenario.strategy.name), truncated_name(&scenario.contract.name))
        }
    }
}

/// Why a search that has found no failure still proves nothing.
enum CoverageGap {
    Interrupted,
    /// Some plans were skipped, because their runs have too many events.
    RunsTooLong {
        plans: u64,
    },
    /// A circumstance, such as `second-worker`, was not simulated, because it needs more agents than a run can have.
    UnsimulatedCircumstance,
    /// An extra run, such as the one in which every attempt fails, was skipped because it has too many events.
    ExtraRunsTooLong,
}

const SHORTER_RUNS_HINT: &str = "For a verdict, lower maxAttempts or list fewer agents in others.";

fn first_coverage_gap(search: &Exploration<'_>) -> Option<CoverageGap> {
    if !search.is_done() {
        return Some(CoverageGap::Interrupted);
    }
    let too_long = search.findings().too_long;
    if too_long > 0 {
        return Some(CoverageGap::RunsTooLong { plans: too_long });
    }
    if !search.spec().unsimulated_circumstances().is_empty() {
        return Some(CoverageGap::UnsimulatedCircumstance);
    }
    if search.extra_runs().is_partial() {
        return Some(CoverageGap::ExtraRunsTooLong);
    }
    None
}

fn add_verdict(report: &mut Outline, subject: &str, search: &Exploration<'_>, failure: Option<&Failure>) {
    let assumed = Assumptions::of_exploration(search);
    if let Some(failure) = failure {
        let problem = if failure_kind(failure) == FailureKind::AlwaysRejected {
            NEVER_TAKES_EFFECT.to_owned()
        } else {
            format!("it can {}", describe_harm(failure))
        };
        report.add_line(format!("FAIL {subject}: {problem}."));
        assumptions::add_failed(report, &assumed);
        let has_searched_without_faults = search.bounds().faults == 0;
        if has_searched_without_faults {
            report.add_line(FAILS_WITHOUT_FAULT);
        }
        return;
    }

    let forbidden = forbidden_outcomes(search).join(" or ");
    if first_coverage_gap(search).is_some() {
        let verdict = format!("UNKNOWN {subject}: no plan so far ends in {forbidden}, but the search is incomplete.");
        report.add_line(verdict);
        if search.extra_runs().is_partial() {
            report.add_line(SHORTER_RUNS_HINT);
        }
    } else if assumed.service_always_rejects_client() {
        // The user forbids less than the default, so this client passes. Warn that it achieves nothing.
        report.add_line(format!("pass {subject}: no plan ends in {forbidden}, but {NEVER_TAKES_EFFECT}."));
    } else {
        let claim = format!("pass {subject}: within the bounds below, no plan ends in {forbidden}");
        assumptions::add_claim(report, &claim, &assumed.relied_on);
        report.add_lines(assumed.pinned_key_recommendation());
        if search.findings().counts.of(OutcomeKind::HonestUnknown) > 0 {
            report.add_line(PERSON_MUST_WAIT_SENTENCE);
        }
    }
}

#[derive(PartialEq, Eq)]
enum FailureKind {
    /// These are the outcomes that `is_wrong` calls *wrong*.
    DuplicateOrFalseReport,
    /// The service rejects every request, for example because a required key is missing.
    AlwaysRejected,
    /// The user has forbidden an outcome in which the client did nothing wrong, such as a truthful "unknown".
    ForbiddenButHonest,
}

fn failure_kind(failure: &Failure) -> FailureKind {
    if is_wrong(failure.counterexample.kind) {
        FailureKind::DuplicateOrFalseReport
    } else if failure.trigger == Trigger::Witness {
        // Only one witness can fail without a duplicate or a false report: the run in which the service rejects every
        // request, and the agent truthfully reports "failed".
        FailureKind::AlwaysRejected
    } else {
        FailureKind::ForbiddenButHonest
    }
}

/// Returns whether the client needs a fix, which decides what the report's footer suggests.
fn add_example_and_fix(report: &mut Outline, search: &Exploration<'_>, failure: &Failure) -> ClientFix {
    excerpt::add_example(report, failure);
    if failure_kind(failure) == FailureKind::ForbiddenButHonest {
        return ClientFix::NotNeeded;
    }

    let changes = Changes::to_pass_safety_check(search.spec());
    let client_fix = fix::add_changes(report, &changes, vec![fix::sufficiency_remark(&changes, failure.spec())]);
    let can_network_copy_requests = search.bounds().kinds.contains(&FaultKind::Copied);
    if can_network_copy_requests && !search.scenario().contract.stores_keys() {
        report.add_line(NO_COPIES_HINT);
    }
    report.add_lines(failure.hint());
    client_fix
}

fn add_bounds(report: &mut Outline, search: &Exploration<'_>) {
    let findings = search.findings();
    let redundant_plans = findings.idle;
    let extra = search.extra_runs();
    report.add_line(format!("Bounds: {}.", describe_bounds(search.spec(), search.bounds(), extra)));
    report.add_line(format!("Not tested: {}.", describe_untested(search.spec(), search.bounds(), extra)));
    report.add_to_full_report_only(describe_ordinary_events(search.spec(), extra));
    report.add_to_full_report_only([
        "Each plan is one combination of faults, such as a lost response and then a late request.".to_owned(),
        format!("Skipped: {} redundant plans, in which a fault has no effect.", thousands(redundant_plans)),
    ]);

    if !search.is_done() {
        let (done, chunks) = search.progress();
        report.add_line(format!("PARTIAL: interrupted after {done} of {chunks} chunks of work."));
    }
    let mut not_searched = describe_unsimulated_circumstances(search);
    if findings.too_long > 0 {
        not_searched.push(format!("{} plans whose runs have too many events", thousands(findings.too_long)));
    }
    if extra.is_partial() {
        not_searched.push("extra runs that have too many events".to_owned());
    }
    if !not_searched.is_empty() {
        report.add_line(format!("NOT SEARCHED: {}.", not_searched.join("; ")));
    }
}

fn describe_unsimulated_circumstances(search: &Exploration<'_>) -> Vec<String> {
    search.spec().describe_setup().left_out
}

fn plans_per_outcome(search: &Exploration<'_>) -> Vec<String> {
    let mut lines = vec![String::new(), "Plans per outcome (for probabilities, use retryscope odds):".to_owned()];
    for kind in OutcomeKind::ALL {
        let count = thousands(search.findings().counts.of(kind));
        lines.push(format!("  {:<16}{count:>12}  {}", kind.words(), outcome::outcome_words(kind).short_meaning));
    }
    let has_several_agents = !search.scenario().others.is_empty();
    if has_several_agents {
        lines.push(
            "Each plan counts under its worst outcome. A forbidden outcome of any agent fails the search.".to_owned(),
        );
    }
    lines
}

/// Adds the worst outcome of each kind of extra run. These lines are normally printed only with `--details`. But if
/// `--forbid` has let a wrong outcome pass, its line is always printed, so that the user does not miss it.
fn add_extra_runs(report: &mut Outline, search: &Exploration<'_>, has_failed: bool) {
    for ExtraRunOutcome { trigger_text, worst_outcome, .. } in extra_run_outcomes(search.extra_runs()) {
        let line = format!("Worst outcome of {trigger_text}: {worst_outcome}.");
        if is_wrong(worst_outcome) && !has_failed {
            report.add_line(format!("{line} To fail on it, add {} to --forbid.", worst_outcome.name()));
        } else {
            report.add_to_full_report_only([line]);
        }
    }
}

fn forbidden_outcomes(search: &Exploration<'_>) -> Vec<&'static str> {
    search.forbid().iter().map(|forbid| forbid.name()).collect()
}

/// The counts in a line:
/// `1,296 of 1,296 plans, at most 4 calls and 3 faults: 0 duplicates, 0 missing, 12 honest unknown.`
fn summary_line(search: &Exploration<'_>) -> String {
    let findings = search.findings();
    let bounds = search.bounds();
    let plans = thousands(findings.plans());
    let coverage = if search.is_done() {
        format!("{plans} of {} plans", thousands(findings.plans() + findings.too_long))
    } else {
        format!("{plans} plans so far")
    };
    format!("{coverage}, {}: {}.", bounds.brief(search.scenario()), findings.summary())
}

/// Says which extra run, or how many plans, ended in a forbidden outcome.
fn describe_forbidden_runs(search: &Exploration<'_>, failure: &Failure) -> String {
    let findings = search.findings();
    let example = &failure.counterexample;
    let is_extra_run = failure.trigger != Trigger::Faults;
    if is_extra_run {
        return format!("a run with {}, which ends at {}", describe_trigger(failure.trigger), example.at);
    }
    let faults = if example.plan.is_empty() { "no fault".to_owned() } else { counted(example.plan.len(), "fault") };
    let [forbidden, plans] = [findings.forbidden, findings.plans()].map(thousands);
    format!("{forbidden} of {plans} plans. The example has {faults} and ends at {}", example.at)
}

/// A `JUnit` test case. A counterexample is a failure, and an incomplete search is an error.
pub fn case(file: Option<&str>, search: &Exploration<'_>) -> Case {
    let result = match search.failure() {
        Some(failure) if failure_kind(&failure) == FailureKind::AlwaysRejected => {
            Found::Failure(NEVER_TAKES_EFFECT.to_owned())
        }
        Some(failure) => Found::Failure(format!("{}: {}", failure.counterexample.kind, failure.describe())),
        None => match first_coverage_gap(search) {
            Some(CoverageGap::Interrupted) => Found::Error("interrupted before all plans were searched".to_owned()),
            Some(CoverageGap::RunsTooLong { plans }) => {
                Found::Error(format!("{} plans have runs with too many events", thousands(plans)))
            }
            Some(CoverageGap::UnsimulatedCircumstance) => {
                Found::Error(describe_unsimulated_circumstances(search).join("; "))
            }
            Some(CoverageGap::ExtraRunsTooLong) => {
                Found::Error(format!("extra runs have too many events. {SHORTER_RUNS_HINT}"))
            }
            None => Found::Passed,
        },
    };
    Case { name: subject(file, search), found: result, out: text(file, search), err: String::new() }
}

/// The result as JSON, indented unless `one_line` is set.
pub fn json(file: Option<&str>, search: &Exploration<'_>, one_line: bool) -> String {
    let scenario = search.scenario();
    let findings = search.findings();
    let bounds = search.bounds();
    let failure = search.failure();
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
        // This only says that the search was not interrupted. `certificate` also rules out the other gaps.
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
        "certificate": first_coverage_gap(search).is_none() && failure.is_none(),
        "assumptions": assumptions::json(&Assumptions::of_exploration(search)),
        "counterexample": failure.as_ref().map(counterexample_json),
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

fn counterexample_json(failure: &Failure) -> Value {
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
        // `Trigger::Faults`, which is a plan. The enum is non-exhaustive, so the match needs a wildcard.
        _ => "faults",
    };
    json!({
        "faults": example.plan.len(), "settledAtMs": example.at, "forbidden": example.forbidden.name(),
        "outcome": example.kind.name(), "plan": failure.describe(), "scenario": failure.spec(),
        "trigger": trigger, "hint": failure.hint(),
    })
}

/// The worst outcome of each kind of extra run.
fn extra_runs_json(search: &Exploration<'_>) -> Value {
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
