//! The assumptions of a verdict: which fail, which are named, and how the reports state them.

mod adversary;

use retryscope::model::by_name::Preset as _;
use retryscope::model::spec::RunSpec;
use retryscope::model::{Contract, Strategy};
use retryscope::search::assumption::{self, AssumptionKind};
use retryscope::search::fix::NEVER;
use retryscope_core::advise::Advice;
use serde_json::{Value, json};
use strum::VariantArray as _;

use crate::support::{effort, run_on_file};

const EXPLORE: &str = "explore --calls 2 --faults 1";

/// A file whose client asks a person after its last attempt, unless `strategy` says otherwise.
fn file(mut strategy: Value, contract: Value) -> Value {
    strategy.as_object_mut().unwrap().entry("onExhausted").or_insert(json!("escalate"));
    let mut file = json!({ "fault": "none" });
    file["strategy"] = strategy;
    file["contract"] = contract;
    file
}

fn client(strategy: Value) -> Value {
    file(strategy, json!("keyed"))
}

fn service(contract: Value) -> Value {
    file(json!({ "key": "pinned" }), contract)
}

fn with(mut file: Value, field: &str, value: Value) -> Value {
    file[field] = value;
    file
}

fn read(file: &Value) -> RunSpec {
    RunSpec::from_json(&file.to_string()).unwrap_or_else(|errors| panic!("{file}: {errors}"))
}

fn json_of(command: &str, file: &Value) -> Value {
    let (_, output) = run_on_file(&format!("{command} --format json"), file);
    serde_json::Deserializer::from_str(&output).into_iter().next().unwrap().unwrap()
}

fn sdk() -> Value {
    json!({ "retries": 1, "timeout": "10s", "backoff": "1s", "repeatsKey": true })
}

fn other_amount() -> Value {
    json!({ "fromAttempt": 2, "keyFollows": false, "args": { "amountCents": 490_000 } })
}

/// Policies with an assumption that an ordinary witness breaks.
fn failing() -> Vec<(&'static str, Value)> {
    let rival = json!([{ "startsAt": "1m", "strategy": { "key": "per-attempt", "maxAttempts": 1 } }]);
    vec![
        ("requests-accepted", file(json!({ "key": "none" }), json!("square"))),
        ("no-hidden-effect", client(json!({ "key": "per-attempt" }))),
        ("started-once", client(json!({ "key": "per-run" }))),
        ("no-copies", file(json!({ "key": "pinned", "keyLifetime": "0s" }), json!({ "keys": "ignored" }))),
        ("same-arguments", client(json!({ "key": "hashed" }))),
        ("change-intended", client(json!({ "key": "pinned", "drift": other_amount() }))),
        ("unique-arguments", client(json!({ "key": "pinned", "verify": "look-alike-since" }))),
        ("completed-is-true", client(json!({ "key": "pinned", "onRefused": "completed" }))),
        ("failed-is-true", client(json!({ "key": "per-intent", "onUnavailable": "fail" }))),
        ("resends-connect", client(json!({ "key": "pinned", "transport": sdk() }))),
        ("one-key-source", with(service(json!("keyed")), "others", rival)),
        ("person-waits", with(service(json!("keyed")), "whatIf", json!(["person-decides"]))),
        ("request-time", file(json!({ "key": "pinned", "keyLifetime": "21590s" }), json!("paypal"))),
        ("key-retention", service(json!("paypal"))),
        ("no-overlap", service(json!({ "inProgress": "both-run" }))),
        ("lock-holds", service(json!({ "lock": "10s" }))),
        ("no-service-crash", service(json!({ "recorded": "after" }))),
    ]
}

/// Safe policies with an assumption that only an unusual witness breaks.
fn named() -> Vec<(&'static str, Value)> {
    let saved_key = json!({ "at": "1h", "resumeAfter": "5s", "key": "kept", "progress": "kept" });
    let patient_person = json!([{ "person-decides": { "after": "2h" } }]);
    let material = json!(["amountCents", "customer"]);
    vec![
        ("started-once", client(json!({ "key": "per-run", "crash": saved_key }))),
        ("same-arguments", client(json!({ "key": "per-intent" }))),
        ("resends-connect", file(json!({ "key": "pinned", "material": material, "transport": sdk() }), json!("adyen"))),
        ("failed-is-final", client(json!({ "key": "pinned", "onExhausted": "fail" }))),
        ("person-waits", with(service(json!("keyed")), "whatIf", patient_person)),
        ("request-time", service(json!("stripe-v1"))),
        ("key-retention", file(json!({ "key": "per-intent" }), json!("paypal"))),
        ("lock-holds", service(json!({ "lock": "1m" }))),
    ]
}

#[test]
fn every_assumption_has_a_witness_that_breaks_some_policy() {
    let failing = failing().into_iter().map(|(name, file)| (name, file, true));
    let examples: Vec<_> = failing.chain(named().into_iter().map(|(name, file)| (name, file, false))).collect();
    for kind in AssumptionKind::VARIANTS {
        assert!(examples.iter().any(|(name, ..)| *name == kind.name()), "{}", kind.name());
    }

    for (name, file, fails) in effort::sampled(examples, 19) {
        let advice = json_of("advise", &file);
        let entry = advice["assumptions"].as_array().unwrap().iter().find(|entry| entry["name"] == name);
        let entry = entry.unwrap_or_else(|| panic!("{name}: {file}"));
        assert_eq!((&entry["failed"], &advice["safe"]), (&json!(fails), &json!(!fails)), "{name}: {file}");

        assert!(!entry["witness"].is_null(), "{name}: {file}");
        let run = read(&entry["witness"]).simulate().unwrap();
        let is_broken =
            if name == "requests-accepted" { run.ledger().is_empty() } else { adversary::harm(&run).is_some() };
        assert!(is_broken, "{name}: {}", entry["witness"]);
    }
}

#[test]
fn the_reference_has_a_row_for_every_assumption() {
    let page = std::fs::read_to_string(crate::support::repository("docs/reference/explore.md")).unwrap();
    for kind in AssumptionKind::VARIANTS {
        assert!(page.contains(&format!("\n| `{}` |", kind.name())), "{}", kind.name());
    }
}

#[test]
fn the_recommended_policy_passes_if_the_client_can_remove_the_assumption() {
    let of_client = ["requests-accepted", "change-intended", "unique-arguments", "resends-connect", "request-time"];
    let cases = failing().into_iter().filter(|(name, _)| of_client.contains(name));
    for (name, file) in effort::sampled(cases, 9) {
        let advice = json_of("advise", &file);
        assert_eq!(advice["mendedBy"], "policy", "{name}: {}", advice["mend"]);
        assert_eq!(run_on_file(EXPLORE, &advice["recipe"]).0, 0, "{name}");
    }
}

#[test]
fn the_recipe_and_the_intent_key_keep_their_verdicts_on_every_preset() {
    for contract in effort::sampled(Contract::all(), 3) {
        let preset = read(&json!({ "strategy": "pinned-intent-key", "contract": contract.name, "fault": "none" }));
        let is_weak = ["qonto", "github-create-issue"].contains(&contract.name.as_str());
        // The default key lifetime exceeds the 6 h of this service.
        let needs_lifetime = contract.name.as_str() == "paypal";
        for (spec, is_safe) in [(preset.with_pinned_key(), !is_weak && !needs_lifetime), (preset, !is_weak)] {
            assert_eq!(Advice::judge(&spec, &NEVER).is_safe(), is_safe, "{}", contract.name);
            assert!(assumption::of(&spec).len() <= 3, "{}", contract.name);
        }
    }
}

#[test]
fn a_pass_names_its_assumptions_at_its_start_in_every_format() {
    let one = file(json!({ "key": "pinned", "keyLifetime": "5h" }), json!("paypal"));
    let (_, text) = run_on_file("advise", &one);
    assert!(text.starts_with("PayPal: safe, if every request finishes within 1 hour\n"), "{text}");

    let three = file(json!({ "key": "per-intent" }), json!({ "retention": "24h", "lock": "2m" }));
    let clauses = [
        "first call's exact arguments",
        "within the 24 hours for which keys are kept",
        "outlasts its lock of 2 minutes",
    ];
    for command in effort::sampled(["advise", EXPLORE], 2) {
        let (status, text) = run_on_file(command, &three);
        let lines = text.lines().skip(1);
        assert!(status == 0 && lines.zip(clauses).all(|(line, clause)| line.contains(clause)), "{text}");
    }
    let commands = [
        "explore --faults 0 --format json",
        "explore --faults 0 --format junit",
        "advise --format json",
        "advise --format markdown",
    ];
    for command in effort::sampled(commands, 4) {
        let (status, text) = run_on_file(command, &three);
        assert!(status == 0 && clauses[1..].iter().all(|clause| text.contains(clause)), "{command}: {text}");
    }
    assert!(run_on_file("advise", &service(json!("keyed"))).1.contains(": safe, if keys never expire\n"));
}

#[test]
fn a_failure_begins_with_the_assumption_that_the_files_own_fault_shows() {
    let weak = service(json!({ "retention": "5m", "lock": "10s", "recorded": "before", "unfinished": "success" }));
    let weak = with(weak, "strategy", json!({ "key": "pinned", "keyLifetime": "270s", "onExhausted": "escalate" }));
    let late_copy = json!([{ "call": 1, "request": { "copies": 2, "apart": "10m" } }]);
    let cases = [
        (json!("service-crash"), "no-service-crash", "nothing took effect"),
        (late_copy, "request-time", "cause a duplicate"),
    ];
    for (fault, first, harm) in effort::sampled(cases, 2) {
        let file = with(weak.clone(), "fault", fault);
        for command in ["advise", EXPLORE] {
            let report = json_of(command, &file);
            let failed = report["assumptions"].as_array().unwrap().iter().filter(|entry| entry["failed"] == true);
            let names: Vec<&Value> = failed.map(|entry| &entry["name"]).collect();
            assert!(names.len() == 3 && names[0] == first, "{command}: {names:?}");
        }
        let file = with(file, "contract", json!({ "retention": "5m", "recorded": "before", "unfinished": "success" }));
        for command in ["advise", EXPLORE] {
            let (_, text) = run_on_file(command, &file);
            let verdict = text.lines().next().unwrap().replace("charge a customer twice", "cause a duplicate");
            assert!(verdict.contains(harm), "{text}");
        }
    }
}

#[test]
fn a_witness_that_the_bounds_leave_out_changes_no_exit_code() {
    let sent_once = file(json!({ "key": "pinned", "keyLifetime": "0s" }), json!({ "keys": "ignored" }));
    let twin = client(json!({ "key": "pinned", "verify": "look-alike-since" }));
    let small_margin = file(json!({ "key": "pinned", "keyLifetime": "21590s" }), json!("paypal"));
    for (file, options, clause) in [
        (&sent_once, "--faults 1 --no-copies", "never delivers a request twice"),
        (&twin, "--faults 0", "no other operation has the same arguments"),
        (&twin, "--outcomes request-lost", "no other operation has the same arguments"),
        (&twin, "--faults 1 --forbid duplicate", "no other operation has the same arguments"),
        (&small_margin, "--faults 1 --delays 5s", "within 10 seconds"),
    ] {
        assert_eq!(run_on_file(EXPLORE, file).0, 1, "{file}");
        let (status, text) = run_on_file(&format!("explore {options}"), file);
        let verdict = text.split("Setup:").next().unwrap().to_lowercase();
        assert!(status == 0 && verdict.contains(clause), "{options}: {text}");
    }
}

#[test]
fn a_client_that_never_takes_effect_fails_unless_less_is_forbidden() {
    let refused = file(json!({ "key": "none" }), json!("square"));
    for (options, expected) in [
        ("--faults 1", 1),
        ("--faults 0", 1),
        ("--faults 1 --forbid duplicate,false-success,false-failure", 1),
        ("--faults 1 --forbid duplicate", 0),
    ] {
        let (status, text) = run_on_file(&format!("explore {options}"), &refused);
        assert!(status == expected && text.lines().next().unwrap().contains("never takes effect"), "{options}: {text}");
    }
}

#[test]
fn a_wrong_amount_is_a_false_success() {
    let file = client(json!({ "key": "per-intent", "onRefused": "escalate", "drift": other_amount() }));
    assert_eq!(json_of(EXPLORE, &file)["counterexample"]["outcome"], "false-success");
    for command in ["advise", EXPLORE] {
        let (status, text) = run_on_file(command, &file);
        assert!(
            status == 1 && text.contains(" can take effect with other arguments") && text.contains("$4,900"),
            "{text}"
        );
    }
}

#[test]
fn a_report_keeps_to_its_line_limit_and_details_lose_nothing() {
    let worst = json!({
        "strategy": {
            "key": "per-attempt", "verify": "look-alike", "memo": "by-arguments", "onTimeout": "fail", "onReset": "completed",
            "onRefused": "completed", "drift": other_amount(), "maxAttempts": 2,
            "transport": { "retries": 1, "timeout": "10s", "backoff": "1s", "repeatsKey": false },
        },
        "contract": { "retention": "5m", "inProgress": "both-run", "lock": "10s", "recorded": "after", "processing": "15s" },
        "fault": (1..20).map(|call| json!({ "call": call, "response": "lose" })).collect::<Value>(),
        "whatIf": ["person-decides"],
    });
    let presets = Strategy::names().into_iter().flat_map(|strategy| {
        ["keyed", "qonto", "github-create-issue"]
            .map(|contract| json!({ "strategy": strategy, "contract": contract, "fault": "lost-ack" }))
    });
    let step = regex_lite::Regex::new(r"(?m)^(?:-|\d+\.) (.*)$").unwrap();
    for file in effort::sampled([worst].into_iter().chain(presets), 43) {
        for (command, lines_max) in effort::sampled([("check", 30), ("advise", 36), (EXPLORE, 30)], 3) {
            let (status, short) = run_on_file(command, &file);
            let (same_status, full) = run_on_file(&format!("{command} --details"), &file);
            assert!(short.lines().count() <= lines_max && status == same_status, "{command} {file}\n{short}");
            assert!(step.captures_iter(&full).all(|found| short.contains(&found[1])), "{short}\n{full}");
        }
    }
}

#[test]
fn check_says_if_its_fix_needs_another_expectation() {
    let fault = json!([{ "call": 1, "request": "lose" }, { "call": 2, "response": "lose" }]);
    let file = json!({ "strategy": "naive-retry", "contract": "github-create-issue", "fault": fault });
    let (_, text) = run_on_file("check", &file);
    let fields: String = text.lines().skip_while(|line| !line.starts_with("Fix:")).skip(1).take(2).collect();
    let expectation = text.split("also needs ").nth(1).and_then(|rest| rest.split(".\n").next()).expect("a remark");

    let pasted: Value = serde_json::from_str(&format!("{{{fields}, {expectation}}}")).unwrap();
    let fixed = with(file, "strategy", pasted["strategy"].clone());
    assert_eq!(run_on_file("check", &fixed).0, 1);
    assert_eq!(run_on_file("check", &with(fixed, "expect", pasted["expect"].clone())).0, 0);
}
