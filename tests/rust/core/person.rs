//! The person who resolves a record after a report of unknown.

use retryscope::model::spec::RunSpec;
use retryscope::trace::steps::{self, StepKind};
use retryscope::trace::{Report, Trace};
use serde_json::{Value, json};

/// A harness that sends once to a service without keys. The person waits for `after`.
fn file(fault: &Value, after: &str) -> Value {
    json!({
        "strategy": { "key": "pinned", "keyLifetime": "0s", "onRefused": "fail", "onExhausted": "escalate" },
        "fault": fault,
        "contract": { "keys": "ignored" },
        "whatIf": [{ "person-decides": { "after": after } }],
    })
}

fn spec(file: &Value) -> RunSpec {
    RunSpec::from_json(&file.to_string()).unwrap_or_else(|errors| panic!("{file}: {errors}"))
}

fn simulate(file: &Value) -> Trace {
    spec(file).simulate().unwrap()
}

/// Each decision, as its second, whether the person found an effect, and whether the record accepted it.
fn decisions(run: &Trace) -> Vec<(u64, bool, bool)> {
    let decision = |step: &steps::HarnessStep| match step.kind {
        StepKind::PersonDecides { found, is_accepted } => Some((step.at.as_ms() / 1000, found.is_some(), is_accepted)),
        _ => None,
    };
    steps::all(run).iter().filter_map(decision).collect()
}

fn last_report(run: &Trace) -> Report {
    run.agent_results()[0].report.expect("a report").1
}

#[test]
fn a_person_who_looks_before_a_late_request_causes_a_duplicate() {
    let run = simulate(&file(&json!("late-commit"), "10s"));
    assert_eq!((decisions(&run), run.ledger().len()), (vec![(41, false, true)], 2));
    assert_eq!(last_report(&run), Report::Completed);
}

#[test]
fn a_person_who_waits_finds_the_charge_and_the_report_stays_unknown() {
    let run = simulate(&file(&json!("late-commit"), "90s"));
    assert_eq!((decisions(&run), run.ledger().len()), (vec![(121, true, true)], 1));
    assert_eq!(last_report(&run), Report::UnknownEscalate);
}

#[test]
fn a_lost_request_is_sent_again_and_the_person_decides_only_once() {
    let lost = |call: u32| json!({ "call": call, "request": "lose" });
    let once = simulate(&file(&json!([lost(1)]), "10s"));
    assert_eq!((once.ledger().len(), last_report(&once)), (1, Report::Completed));

    let twice = simulate(&file(&json!([lost(1), lost(2)]), "10s"));
    assert_eq!((decisions(&twice).len(), twice.ledger().len(), last_report(&twice)), (1, 0, Report::UnknownEscalate));
}

#[test]
fn without_a_record_there_is_nothing_to_decide() {
    let mut file = file(&json!("lost-ack"), "10s");
    file["strategy"] = json!({ "key": "none", "maxAttempts": 1, "onExhausted": "escalate" });
    let run = simulate(&file);
    assert_eq!((decisions(&run), last_report(&run)), (vec![], Report::UnknownEscalate));
}
