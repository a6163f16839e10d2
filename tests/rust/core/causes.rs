//! Reports on generated incidents name the real cause, show the harm, and give advice that can work.

use proptest::prelude::*;
use proptest::sample::select;
use proptest::strategy::ValueTree as _;
use proptest::test_runner::TestRunner;
use retryscope::model::Text;
use retryscope::model::spec::RunSpec;
use retryscope::search::safety::assumed::Assumptions;
use retryscope::search::{Bounds, Forbid, assumption};
use retryscope::trace::{OutcomeKind, Payload, Trace};
use retryscope_core::recipe::fix::Changes;
use retryscope_core::report;
use retryscope_core::report::check::CheckResult;
use retryscope_core::report::outline::ReportLength;
use serde_json::{Value, json};

use crate::support::{effort, run_on_file};

fn read(file: &Value) -> RunSpec {
    RunSpec::from_json(&file.to_string()).unwrap_or_else(|errors| panic!("{file}: {errors}"))
}

fn one_of(values: &Value) -> impl Strategy<Value = Value> + use<> {
    select(values.as_array().unwrap().clone())
}

fn lease(time: &str) -> Value {
    json!([{ "call": 1, "request": { "lease": time, "deliveries": 3 } }])
}

fn workers(starts: &[&str]) -> Value {
    starts.iter().map(|start| json!({ "startsAt": start })).collect()
}

/// Files with short timeouts, long backoffs, leases and several workers.
fn incidents(count: usize) -> Vec<Value> {
    let strategy = (
        one_of(&json!(["none", "none", "per-attempt", "per-run", "per-intent", "pinned"])),
        one_of(&json!(["3s", "30s", "10m"])),
        one_of(&json!(["1s", "10m"])),
        one_of(&json!([1, 3, 6])),
    )
        .prop_map(|(key, timeout, backoff, attempts)| json!({ "key": key, "timeout": timeout, "backoff": backoff, "maxAttempts": attempts }));
    let contract = one_of(&json!([
        "keyed",
        { "processing": "100s" },
        { "keys": "ignored", "processing": "100s" },
        { "retention": "5m" },
        { "inProgress": "both-run", "processing": "100s", "retention": "5m" },
        { "lock": "10s", "processing": "100s" },
    ]));
    let fault = one_of(&json!(["none", "none", "lost-ack", "late-commit", "redelivery", lease("1s"), lease("30s")]));
    let others = one_of(&json!([[], [], workers(&["1s"]), workers(&["20m", "2s"]), workers(&["0s"; 4])]));
    let what_if = one_of(&json!([[], [], [], ["agent-restarts"]]));

    let files = (strategy, contract, fault, others, what_if).prop_map(|(strategy, contract, fault, others, what_if)| {
        json!({ "strategy": strategy, "contract": contract, "fault": fault, "others": others, "whatIf": what_if })
    });
    let mut random = TestRunner::deterministic();
    (0..effort::count(count)).map(|_| files.new_tree(&mut random).unwrap().current()).collect()
}

/// The assumptions that can explain the run's second effect, read from the two requests alone.
fn possible_causes(run: &Trace) -> &'static [&'static str] {
    let [first, second, ..] = run.ledger() else { return &["failed-is-true", "failed-is-final"] };
    let [one, other] = [first, second].map(|effect| match run.message(effect.request.unwrap()).payload {
        Payload::Request { call, key, .. } => (call, key.map(|key| run.key_text(key))),
        _ => panic!("only a request has an effect"),
    });

    if run.scenario().contract.stores_keys() && one.1.is_some() && one.1 == other.1 {
        &["key-retention", "no-overlap", "lock-holds"]
    } else if one.0 == other.0 {
        &["no-copies"]
    } else if first.agent != second.agent {
        &["started-once"]
    } else if run.scenario().strategy.crash.is_none() {
        &["no-hidden-effect"]
    } else {
        &["no-hidden-effect", "started-once"]
    }
}

#[test]
fn a_wrong_run_names_its_first_cause_first_and_every_worker_and_lease_that_did_harm() {
    for file in incidents(3_000) {
        let run = read(&file).simulate().unwrap();
        let shown = assumption::contradicted_by(&run);
        let names: Vec<&str> = shown.iter().map(|assumption| assumption.kind.name()).collect();
        if run.worst().is_honest() {
            assert!(names.is_empty(), "{file}: {names:?}");
            continue;
        }
        assert!(names.first().is_some_and(|name| possible_causes(&run).contains(name)), "{file}: {names:?}");

        if file["strategy"]["key"] == "none" {
            let has_two_workers = run.ledger().iter().any(|effect| effect.agent != run.ledger()[0].agent);
            assert!(!has_two_workers || names.contains(&"started-once"), "{file}: {names:?}");

            let has_copy = run.messages().any(|one| matches!(one.payload, Payload::Request { copy_of: Some(_), .. }));
            let names_lease = shown.iter().any(|assumption| assumption.clause.contains("lease of"));
            assert_eq!(names_lease, has_copy && file["fault"].is_array(), "{file}");
        }
    }
}

#[test]
fn a_search_names_the_cause_of_its_example_first() {
    for file in incidents(100) {
        let spec = read(&file);
        let mut search = spec.exploration(Bounds { calls: 1, faults: 1, ..Bounds::default() }, Forbid::USUAL.to_vec());
        while search.advance(512, || false) {}
        let Some(example) = search.failure() else { continue };

        let run = example.spec().simulate().unwrap();
        let first = Assumptions::of_exploration(&search).failed[0].assumption.kind.name();
        assert!(possible_causes(&run).contains(&first), "{file}: {first}");
        if example.counterexample.plan.is_empty() && run.scenario().strategy.crash.is_none() {
            let is_race = run.ledger()[0].agent != run.ledger()[1].agent;
            assert_eq!(example.describe().contains("second agent"), is_race, "{file}: {}", example.describe());
        }
    }
}

#[test]
fn json_also_begins_with_the_cause_of_its_counterexample() {
    let (_, text) =
        run_on_file("explore --faults 1 --format json", &json!({ "strategy": "naive-retry", "fault": "none" }));
    let report: Value = serde_json::from_str(&text).unwrap();
    assert_eq!(report["counterexample"]["scenario"]["fault"]["plan"][0]["request"]["copies"], 2);

    let names: Vec<&Value> = report["assumptions"].as_array().unwrap().iter().map(|entry| &entry["name"]).collect();
    assert_eq!(names, ["no-copies", "no-hidden-effect", "started-once", "failed-is-true"]);
}

#[test]
fn an_example_of_any_length_keeps_the_harm() {
    for file in incidents(300) {
        let run = read(&file).simulate().unwrap();
        let harm = if run.ledger().len() > 1 { "This is charge number 2." } else { "reports: failed" };
        if run.worst().is_honest() {
            continue;
        }
        let checked = [CheckResult::of(Text::new("file"), run, true)];
        for other_lines in [0, 10, 30] {
            let Some(text) = report::check::advice(&checked, ReportLength::Short { other_lines }) else { continue };
            assert!(text.contains(harm), "{file}\n{text}");
        }
    }
}

#[test]
fn check_states_the_cause_in_the_files_numbers() {
    let once = json!({ "key": "per-intent", "timeout": "10m", "maxAttempts": 1 });
    let short_lease = "the lease of 30 s is shorter than the 100 s of work";
    for (strategy, contract, fault, others, cause) in [
        (once.clone(), json!({ "keys": "ignored", "processing": "100s" }), lease("30s"), json!([]), short_lease),
        (once.clone(), json!({ "inProgress": "both-run", "processing": "100s" }), lease("30s"), json!([]), short_lease),
        (once, json!({ "processing": "100s" }), lease("30s"), json!([]), short_lease),
        (
            json!("naive-retry"),
            json!("keyed"),
            json!("lost-ack"),
            workers(&["20m", "2s"]),
            "a second agent runs the same task 2 s later",
        ),
        (
            json!({ "key": "none", "timeout": "3s" }),
            json!("keyed"),
            json!("none"),
            workers(&["20m"]),
            "a response takes 4 s, but the client waits only 3 s",
        ),
    ] {
        let file = json!({ "strategy": strategy, "contract": contract, "fault": fault, "others": others });
        let (_, text) = run_on_file("check --strict", &file);
        assert!(text.contains(&format!("\nCause: {cause}")), "{text}");
    }
}

#[test]
fn ignored_keys_are_a_cause_only_if_a_key_was_sent() {
    let sdk = json!({ "retries": 1, "timeout": "5s", "backoff": "1s", "repeatsKey": true });
    for (strategy, cause) in [
        (json!({ "key": "pinned", "keyLifetime": "0s", "transport": sdk }), "the SDK resends on its own"),
        (json!({ "key": "pinned", "transport": sdk }), "the service ignores keys"),
    ] {
        let file = json!({ "strategy": strategy, "fault": "lost-ack", "contract": { "keys": "ignored" } });

        let (_, text) = run_on_file("check", &file);

        assert!(text.contains(&format!("\nCause: {cause}")), "{text}");
    }
}

#[test]
fn a_retry_is_advised_exactly_if_it_can_complete_the_task() {
    let contracts = [
        json!({ "processing": "40s" }),
        json!({ "repeat": "conflict", "inProgress": "wait" }),
        json!({ "stores": "everything" }),
        json!({ "retention": "5m" }),
    ];
    let events = [
        ("onTimeout", json!([{ "call": 1, "request": "lose" }])),
        ("onReset", json!([{ "call": 1, "request": "reset" }])),
        ("onServerError", json!([{ "call": 1, "service": "error-before" }])),
        ("onConflict", json!("lost-ack")),
    ];
    for contract in &contracts {
        for (field, fault) in &events {
            for (timeout, backoff) in [("30s", "1s"), ("3s", "1s"), ("30s", "10m")] {
                let mut strategy = json!({ "key": "per-intent", "timeout": timeout, "backoff": backoff });
                strategy[field] = json!("fail");
                let file = json!({ "strategy": strategy, "contract": contract, "fault": fault });

                let mut fixed = Changes::for_run(&read(&file)).spec_with_client_changes().to_expanded_json();
                let advised = std::mem::replace(&mut fixed["strategy"][field], json!("retry"));
                let retry_completes = read(&fixed).simulate().unwrap().worst() == OutcomeKind::Right;
                assert_eq!(advised != "escalate", retry_completes, "{file}");
            }
        }
    }
}

#[test]
fn not_tested_is_set_apart_from_what_the_file_has() {
    let strategy = json!({ "key": "pinned", "onExhausted": "escalate", "maxAttempts": 1 });
    let file = json!({ "strategy": strategy, "fault": lease("1s"), "others": workers(&["1m"]) });
    for (command, entry) in [
        ("advise", "a queue's redelivery beyond the file's own, additional workers"),
        ("explore --faults 1", "a queue's redelivery (`retryscope check` runs the file's own), additional workers"),
    ] {
        let (_, text) = run_on_file(command, &file);
        let line = text.lines().find(|line| line.starts_with("Not tested")).unwrap();
        assert!(line.contains(entry) && line.matches("queue").count() == 1, "{line}");
    }
}

#[test]
fn explore_stops_at_a_failure_without_a_fault_unless_more_is_asked_for() {
    let crowd = json!({ "strategy": "naive-retry", "fault": "none", "others": workers(&["1s", "2s", "3s"]) });
    let (status, text) = run_on_file("explore", &crowd);
    assert!(status == 1 && text.contains("fails without any fault") && text.contains("and 0 faults"), "{text}");

    let pair = json!({ "strategy": { "key": "none", "maxAttempts": 1 }, "fault": "none", "others": workers(&["1s"]) });
    let options = [
        "--faults 3",
        "--calls 4",
        "--pauses 4",
        "--delays 5s",
        "--no-copies",
        "--outcomes copied",
        "--details",
        "--format junit",
    ];
    for option in effort::sampled(options, 4) {
        let (status, text) = run_on_file(&format!("explore {option}"), &pair);
        assert!(status == 1 && text.contains("at most 4 calls and 3 faults"), "{option}: {text}");
    }
    assert!(run_on_file("explore --format json", &pair).1.contains(r#""faults": 3"#));
}

#[test]
fn a_pass_that_assumes_unchanged_arguments_points_to_the_pinned_key() {
    let pinned = json!({ "key": "pinned", "onExhausted": "escalate" });
    for (strategy, is_told) in [(json!("pinned-intent-key"), true), (pinned, false)] {
        for command in ["explore --faults 1", "advise --format json"] {
            let (status, text) = run_on_file(command, &json!({ "strategy": strategy, "fault": "none" }));
            assert_eq!((status, text.contains("save the first ones and resend those")), (0, is_told), "{text}");
        }
    }
}

#[test]
fn a_retry_after_only_a_503_is_not_blamed_for_a_copy() {
    let file = json!({ "strategy": "escalate-at-once", "fault": "none", "contract": "github-create-issue" });

    let (status, output) = run_on_file("explore", &file);

    assert_eq!(status, 1, "{output}");
    assert!(!output.to_lowercase().contains("a retry after a timeout"), "{output}");
}
