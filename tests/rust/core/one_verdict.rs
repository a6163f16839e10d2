//! Every command and screen gives a run the same verdict.

use std::sync::atomic::AtomicBool;

use proptest::prelude::*;
use proptest::sample::select;
use retryscope::export::{mermaid, otlp};
use retryscope::model::Text;
use retryscope::model::spec::RunSpec;
use retryscope::search::bounds::{Bounds, Forbid};
use retryscope::search::chances::Chances;
use retryscope::sim::{Simulator, key_reuse_under};
use retryscope::trace::{OutcomeKind, Report, Tally, Trace, Verdict};
use retryscope_core::judgement::{self, caveat};
use retryscope_core::report::check::CheckResult;
use retryscope_core::report::outline::ReportLength;
use retryscope_core::report::{explore, json, markdown, summary};
use serde_json::{Value, json};

use crate::support::generators::{any_spec, times_or};

fn spec(file: &Value) -> RunSpec {
    RunSpec::from_json(&file.to_string()).expect("a valid file")
}

/// Any file. In most, a retry changes an argument, or the first request is lost or has a late copy.
fn spec_with_changes_and_late_copies() -> impl Strategy<Value = RunSpec> {
    let drift = |args| json!({ "fromAttempt": 2, "args": args, "keyFollows": false });
    let drifts = vec![Value::Null, drift(json!({ "amountCents": 9_999 })), drift(json!({ "description": "again" }))];
    let first_request = |request| json!([{ "call": 1, "request": request }]);
    let faults = vec![
        Value::Null,
        json!("lost-request"),
        first_request(json!({ "delay": "2h" })),
        first_request(json!({ "copies": 2, "apart": "25h" })),
    ];
    (any_spec(), select(drifts), select(faults)).prop_filter_map("makes no sense together", |(spec, drift, fault)| {
        let mut file = spec.to_expanded_json();
        if !drift.is_null() {
            file["strategy"]["drift"] = drift;
        }
        if !fault.is_null() {
            file["fault"] = fault;
        }
        RunSpec::from_json(&file.to_string()).ok()
    })
}

/// Each agent's outcome, from the ledger's entries alone. The generated files change no operation but by its amount.
fn outcomes_by_ledger(run: &Trace) -> Vec<OutcomeKind> {
    let outcome_of = |(agent, report): (_, Option<Report>)| {
        let charges = run.ledger().iter().filter(|charge| charge.task == Some(run.task_id_of(agent)));
        let amounts: Vec<_> = charges.map(|charge| run.args_of(charge).amount_cents()).collect();
        let is_other_amount = amounts.len() == 1 && amounts[0] != run.task_of(agent).args.amount_cents();
        if is_other_amount && report == Some(Report::Completed) {
            return OutcomeKind::FalseSuccess;
        }
        OutcomeKind::of(Verdict::of(amounts.len().try_into().unwrap()), report)
    };
    run.agents().zip(run.tally().reports).map(outcome_of).collect()
}

fn written(write: impl FnOnce(&mut Vec<u8>) -> std::io::Result<()>) -> Value {
    let mut bytes = Vec::new();
    write(&mut bytes).unwrap();
    serde_json::from_slice(&bytes).unwrap()
}

/// The attribute `outcome` of each task's span.
fn otlp_outcomes(run: &Trace) -> Vec<Value> {
    let export: Value = serde_json::from_str(&otlp::trace(run)).unwrap();
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let scopes = list(&export["resourceSpans"]).into_iter().flat_map(|resource| list(&resource["scopeSpans"]));
    let attributes = scopes.flat_map(|scope| list(&scope["spans"])).flat_map(|span| list(&span["attributes"]));
    let outcomes = attributes.filter(|attribute| attribute["key"].as_str().unwrap().ends_with("outcome"));
    outcomes.map(|attribute| attribute["value"]["stringValue"].clone()).collect()
}

proptest! {
    #![proptest_config(times_or(3_000, 40))]

    #[test]
    fn every_output_agrees_with_the_ledger(spec in spec_with_changes_and_late_copies()) {
        let Ok(run) = spec.simulate() else { return Ok(()) };
        let outcomes = outcomes_by_ledger(&run);
        let worst = *outcomes.iter().max().unwrap();
        let caveat_label = caveat::of_run(&run).map(|caveat| caveat.long_and_short_label()[0]);
        let stated = |kind: OutcomeKind| (kind != OutcomeKind::Right || caveat_label.is_none()).then(|| kind.name());

        // The screens.
        prop_assert_eq!(&run.kinds(), &outcomes);
        prop_assert_eq!(judgement::outcome_of_run(&run), caveat_label.is_none().then_some(worst));

        // `explore` counts the events, and `odds` and the summary screen count without any.
        if caveat_label.is_none() {
            prop_assert_eq!(Tally::of(run.events()).worst(&spec.participants()), worst);
            prop_assert_eq!(spec.outcome_with(&mut Simulator::default()).unwrap().1, worst);
        }

        // `run`, `check` and `summary` as JSON.
        let checked = CheckResult::of(Text::new("file"), run.clone(), false);
        let runs = std::slice::from_ref(&run);
        let key_reuse = key_reuse_under(&run.scenario().contract);
        let totals: Value = serde_json::from_str(&json::summary_within(runs, &key_reuse, usize::MAX).unwrap()).unwrap();
        let of_run = written(|out| json::write_run(&run, out));
        for document in [&of_run, &written(|out| checked.write_json("file", out)), &totals["runs"][0]] {
            prop_assert_eq!(document["outcome"].as_str(), stated(worst));
            for (agent, kind) in outcomes.iter().enumerate() {
                prop_assert_eq!(document["agents"][agent]["outcome"].as_str(), stated(*kind));
            }
        }
        prop_assert_eq!(&totals["outcomes"], &stated(worst).map_or_else(|| json!({}), |name| json!({ name: 1 })));

        // `check` passes every run that is "ok", and no wrong one.
        let is_ok = run.verdict() == Verdict::ExactlyOnce && worst.is_honest() && caveat_label.is_none();
        prop_assert_eq!(summary::text(runs, &key_reuse).contains("  ok  "), is_ok);
        prop_assert_eq!(markdown::summary(runs, &key_reuse).contains("| ok "), is_ok);
        prop_assert!(checked.passed() || !is_ok, "{:?}", checked.why);
        prop_assert!(worst.is_honest() || !checked.passed());

        // The exports.
        let labels: Vec<Value> = outcomes.iter().map(|kind| json!(stated(*kind).or(caveat_label))).collect();
        prop_assert_eq!(otlp_outcomes(&run), labels);
        let conclusion = format!(": {}\n", caveat_label.unwrap_or(worst.words()));
        prop_assert!(mermaid::diagram(&run).contains(&conclusion));
    }
}

fn chances(file: &Value) -> Chances {
    Chances::from_json(&file.to_string()).unwrap()
}

#[test]
fn odds_counts_a_retry_with_another_amount_as_a_false_success() {
    let drift = json!({ "fromAttempt": 2, "args": { "amountCents": 9_999 }, "keyFollows": false });
    let strategy = json!({ "key": "per-intent", "onRefused": "escalate", "onExhausted": "escalate", "drift": drift });
    let run = spec(&json!({ "strategy": strategy, "fault": "none" }));
    let chances = chances(&json!({ "calls": { "request-lost": 0.5 } }));

    let odds = run.odds_within_work_limit(&chances, 1e-12, &AtomicBool::new(false)).unwrap().unwrap();

    assert!((odds.of(OutcomeKind::FalseSuccess) - 0.375).abs() < 1e-9, "{odds:?}");
    assert!((odds.of(OutcomeKind::Right) - 0.5).abs() < 1e-9, "{odds:?}");
}

#[test]
fn odds_counts_a_copy_however_late_it_is() {
    let run = spec(&json!({ "strategy": "naive-retry", "fault": "none" }));
    let never = AtomicBool::new(false);
    for apart in ["1s", "2h", "3h", "25h"] {
        let chances = chances(&json!({ "calls": { "copied": 0.5 }, "copiesApart": apart }));

        let exact = run.odds_within_work_limit(&chances, 1e-12, &never).unwrap().unwrap();
        let sampled = run.sample(&chances, 1_000, 1, &never);

        assert!((exact.of(OutcomeKind::QuietDuplicate) - 0.5).abs() < 1e-9, "{apart}");
        assert!((400..600).contains(&sampled.counts.duplicates()), "{apart}");
    }
}

#[test]
fn explore_leads_with_the_gravest_harm_and_states_it_once() {
    for (contract, harm) in [
        (json!({ "recorded": "after" }), "a duplicate"),
        (json!({ "recorded": "before", "unfinished": "success" }), "nothing took effect"),
        (json!({}), "report \"failed\""),
    ] {
        let run = spec(&json!({ "strategy": { "key": "per-intent" }, "contract": contract, "fault": "lost-ack" }));
        let bounds = Bounds { calls: 2, faults: 1, ..Bounds::default() };
        let mut search = run.exploration(bounds, Forbid::USUAL.to_vec());
        while !search.is_done() {
            search.advance(usize::MAX, || false);
        }

        for length in [ReportLength::Short { other_lines: 0 }, ReportLength::Full] {
            let text = explore::text(None, &search, length);
            let lines: Vec<&str> = text.lines().collect();
            assert!(lines[0].contains(harm), "{text}");
            assert!(!lines[1].starts_with("It can report \"failed\""), "{text}");
        }
    }
}
