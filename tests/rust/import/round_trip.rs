//! Simulated runs that are exported as spans or saved as records, and imported again.

use proptest::prelude::*;
use proptest::strategy::{Strategy as _, ValueTree as _};
use proptest::test_runner::{RngAlgorithm, TestRng, TestRunner};
use retryscope::export::otlp;
use retryscope::model::by_name::Preset as _;
use retryscope::model::contract::Keys;
use retryscope::model::strategy::Attempts;
use retryscope::model::{Contract, Fault, FaultPlan, Scenario, SimDuration, Strategy, Text};
use retryscope::trace::record::to_text;
use retryscope::trace::{EventKind, Observed, Trace};
use retryscope_tools::import::{Analysis, Importer, Options};
use serde_json::Value;

use crate::import::harness::{
    analyze, analyze_with, assert_contains, assert_refused, import_json, retryscope, stdout, tally, text,
};
use crate::support::effort;
use crate::support::generators::{run, sensible};

fn preset(strategy: &str, fault: &str) -> Scenario {
    Scenario::new(Strategy::preset(strategy).unwrap(), Fault::preset(fault).unwrap())
}

fn import_record(record: &Trace) -> Analysis {
    let mut importer = Importer::new(Options::default());
    importer.add_record("record", record.clone());
    importer.finish()
}

#[test]
fn each_of_the_16_runs_keeps_its_result() {
    for strategy in ["naive-retry", "verify-then-retry", "new-key-per-attempt", "pinned-intent-key"] {
        for fault in ["none", "lost-ack", "late-commit", "redelivery"] {
            let trace = run(&preset(strategy, fault));
            let original: Value = crate::support::run_json(&trace);
            let imported = import_json(otlp::trace(&trace));
            for field in ["charges", "verdict", "outcome", "report", "replays"] {
                assert_eq!(imported[field], original[field], "{strategy} under {fault}: {field}");
            }
            assert_eq!(imported["summary"]["tasks"], 1);
        }
    }
}

proptest! {
    #![proptest_config(crate::support::generators::times(300))]

    #[test]
    fn any_run_keeps_its_effects(scenario in sensible().prop_filter("one task", |scenario| scenario.tasks().len() == 1)) {
        let effect_times = |trace: &Trace| {
            let own = trace.ledger().iter().filter(|charge| charge.request.is_some());
            let times: Vec<u64> = own.map(|charge| charge.at.as_ms()).collect();
            times.iter().map(|at| at - times[0]).collect::<Vec<_>>()
        };
        let trace = run(&scenario);
        let analysis = analyze(&otlp::trace(&trace));
        prop_assert_eq!(analysis.summary.duplicates, usize::from(effect_times(&trace).len() > 1));
        // An agent that crashed early may have sent nothing.
        if let Some(imported) = analysis.run(0) {
            prop_assert!(imported.trace.knows_ledger());
            prop_assert_eq!(effect_times(&imported.trace), effect_times(&trace));
        }
    }
}

#[test]
fn the_policy_of_a_record_reproduces_it() {
    let plans = [
        r#""request":"reset""#,
        r#""request":"refuse""#,
        r#""request":{"delay":"20s"}"#,
        r#""response":"reset""#,
        r#""response":{"delay":"20s"}"#,
        r#""response":{"delay":"40s"}"#,
    ];
    let faults = plans.map(|plan| {
        let calls = vec![serde_json::from_str(&format!(r#"{{"call":1,{plan}}}"#)).unwrap()];
        Fault { name: Text::new(plan), plan: FaultPlan { calls, ..FaultPlan::default() } }
    });
    let no_retry = Strategy { max_attempts: Attempts::nearest(1), ..Strategy::presets()[0].clone() };
    for strategy in Strategy::presets()[..4].iter().chain([&no_retry]) {
        for fault in Fault::all().iter().chain(&faults) {
            let mut scenario = Scenario::new(strategy.clone(), fault.clone());
            scenario.network.latency = SimDuration::ms(70);
            let record = run(&scenario);
            let inferred = import_record(&record).run(0).unwrap().proposal.scenario;
            assert_eq!(inferred.network, scenario.network);
            let result = |trace: &Trace| (trace.ledger().len(), trace.kinds(), trace.events().len());
            assert_eq!(result(&run(&inferred)), result(&record), "{} under {}", strategy.name, fault.name);
        }
    }
}

/// The rest are clients that crash, and contracts that no log reveals.
#[test]
fn the_policy_of_nine_in_ten_random_runs_reproduces_them() {
    let result = |trace: &Trace| {
        let attempts = trace.events().iter().filter(|event| matches!(event.what, EventKind::AttemptStarted { .. }));
        (trace.tally().charges, attempts.count(), trace.kinds())
    };
    let mut runner =
        TestRunner::new_with_rng(ProptestConfig::default(), TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let scenarios = std::iter::repeat_with(|| sensible().new_tree(&mut runner).unwrap().current());
    let traces = scenarios.filter(|scenario| scenario.others.is_empty()).map(|scenario| run(&scenario));
    let runs = effort::count(500);
    let mut from_records = 0;
    let mut from_spans = 0;
    for (record, trace) in traces.filter_map(|trace| Some((import_record(&trace).run(0)?, trace))).take(runs) {
        from_records += usize::from(result(&run(&record.proposal.scenario)) == result(&trace));
        let spans = analyze(&otlp::trace(&trace)).run(0).unwrap();
        from_spans += usize::from(result(&run(&spans.proposal.scenario)) == result(&spans.trace));
    }
    assert!(10 * from_records.min(from_spans) >= 9 * runs, "{from_records} and {from_spans} of {runs}");
}

/// Copy 2 waits for the key, and is then dropped. Meanwhile, copy 3 finds the key expired, and charges again.
#[test]
fn an_outage_that_drops_a_waiting_copy_keeps_the_effect_of_a_later_copy() {
    let scenario = r#"{
        "strategy": "pinned-intent-key",
        "contract": { "inProgress": "wait", "processing": "10s", "retention": "3s" },
        "fault": [ { "call": 1, "request": { "copies": 3, "apart": "2s" } },
                   { "down": { "from": "9s", "until": "13s", "sees": "nothing" } } ]
    }"#;
    let record = to_text(&run(&Scenario::from_json(scenario).unwrap()));
    assert_eq!(retryscope(&["import", "-", "--check"], record).status, 1);
}

#[test]
fn a_record_is_shown_as_it_is() {
    let record = to_text(&run(&preset("verify-then-retry", "lost-ack")));
    assert_contains(
        &text(&record),
        &["(1 exactly-once)", "strategy.verify = look-alike", "contract = keyed (observed"],
    );
    // The lab was killed while the client was waiting.
    let unfinished: Vec<&str> = record.lines().take_while(|line| !line.contains("timedOut")).collect();
    assert_contains(&text(unfinished.join("\n")), &["fault = call 1: the response is lost"]);
    let future = retryscope(&["import", "-"], record.replace("\"version\":1", "\"version\":7"));
    assert_eq!(future.status, 2);
    assert_contains(&future.stderr, &["run.version: found 7, allowed: 1"]);
    assert_refused(&retryscope(&["import", "-", "--trace", "2"], &record), "found no call that --trace selects");
}

#[test]
fn the_contract_of_a_proxied_service_is_inferred() {
    let mut scenario = preset("pinned-intent-key", "lost-ack");
    scenario.contract = Contract { name: Text::new("elsewhere"), keys: Keys::Ignored, ..Contract::default() };
    let record = to_text(&run(&scenario));
    assert_contains(&text(&record), &["contract = elsewhere (observed: from the record)"]);
    let name_only = record.replacen(",\"keys\":\"ignored\"", "", 1);
    assert_contains(
        &text(name_only),
        &["contract.keys = ignored (observed", "reproduces the log: 2 charges in 2 attempts"],
    );
}

#[test]
fn a_read_before_the_first_call_is_no_verification() {
    let sent = |id: u32, payload: &str| {
        format!(
            r#"{{"event":{{"at":0,"agent":0,"what":{{"sent":{{"id":{id},"agent":0,"sentAt":0,"fate":"lost","payload":{payload}}}}}}}}}"#
        )
    };
    let lines = [
        r#"{"run":{"version":1,"scenario":{"strategy":"naive-retry","fault":"none"},"observed":null}}"#.to_owned(),
        sent(1, r#"{"lookup":{"attempt":0,"number":1}}"#),
        sent(2, r#"{"request":{"attempt":1,"call":1,"copyOf":null,"key":null,"args":0}}"#),
    ];
    assert_contains(&text(lines.join("\n") + "\n"), &["strategy.verify = none"]);
}

#[test]
fn an_observed_record_gets_the_inferred_strategy() {
    let mut trace = run(&preset("new-key-per-attempt", "lost-ack"));
    trace.set_strategy(Strategy::preset("naive-retry").unwrap());
    trace.observe(Observed::whole(Text::new("a client")));
    assert_eq!(import_json(to_text(&trace))["scenario"]["strategy"]["key"], "per-attempt");
}

#[test]
fn the_tasks_of_several_agents_stay_separate() {
    let scenario = r#"{"strategy":"pinned-intent-key","fault":[{"call":1,"request":"lose"},{"call":2,"request":"lose"},
        {"call":4,"request":{"copies":2,"apart":"1s"}}],"others":[{"startsAt":"5m","strategy":"naive-retry",
        "task":{"id":"order-8","tool":"pay","args":{"customer":"b","amountCents":1}}}]}"#;
    let trace = run(&Scenario::from_json(scenario).unwrap());
    let record = import_record(&trace);
    assert_eq!((tally(&record).as_str(), record.findings[0].trace.as_deref()), ("1 duplicate, 1 once", Some("2")));
    let spans = otlp::trace(&trace);
    assert_eq!(tally(&analyze(&spans)), "1 duplicate, 1 once");
    let one =
        analyze_with(&spans, |options| options.selection.calls = vec!["retryscope.task=order-8".parse().unwrap()]);
    assert_eq!(tally(&one), "1 duplicate");
}

#[test]
fn two_agents_that_each_do_one_task_once_are_a_duplicate() {
    let trace =
        run(&Scenario::from_json(r#"{"strategy":"naive-retry","fault":"none","others":[{"startsAt":"1s"}]}"#).unwrap());
    assert_eq!(tally(&import_record(&trace)), "1 duplicate");
    assert_eq!(tally(&analyze(&otlp::trace(&trace))), "1 duplicate");
}

#[test]
fn a_task_that_made_no_call_is_reported() {
    let spans = stdout(&["export", "--format", "otlp", "--case", "19"], "");
    assert_contains(&text(spans), &["1 task made no call; 1 of them reported success."]);
}
