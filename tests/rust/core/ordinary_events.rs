//! The ordinary events, the bounds of a counterexample, and whether a report's advice can be followed.

use retryscope::model::Contract;
use retryscope::model::by_name::Preset as _;
use retryscope::model::spec::RunSpec;
use retryscope::search::{Bounds, Forbid};
use retryscope::trace::OutcomeKind;
use serde_json::{Value, json};

use crate::support::{effort, run_on_file};

const EXPLORE: &str = "explore --calls 2 --faults 2";

fn merged(mut object: Value, fields: &Value) -> Value {
    object.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    object
}

/// A sound policy with some other settings.
fn policy(settings: &Value, contract: &Value) -> Value {
    let strategy = merged(json!({ "key": "per-intent", "onExhausted": "escalate" }), settings);
    json!({ "strategy": strategy, "contract": contract, "fault": "none" })
}

/// The JSON output of a command, without the warnings that follow it.
fn json_of(command: &str, file: &Value) -> Value {
    let (_, output) = run_on_file(&format!("{command} --format json"), file);
    serde_json::Deserializer::from_str(&output).into_iter().next().unwrap().unwrap()
}

/// The file after pasting the fix from the first 20 lines of a report.
fn with_pasted_fix(file: &Value, report: &str) -> Value {
    let below = report.lines().take(20).skip_while(|line| !line.starts_with("Fix:")).skip(1);
    let fields: String = below.take_while(|line| !line.is_empty()).collect();
    merged(file.clone(), &serde_json::from_str(&format!("{{{fields}}}")).unwrap_or_else(|_| panic!("{report}")))
}

#[test]
fn the_recipe_and_the_intent_key_pass_on_every_preset_that_takes_keys() {
    let contracts: Vec<Contract> = Contract::all().into_iter().filter(Contract::stores_keys).collect();
    assert_eq!(contracts.len(), 13);
    for contract in contracts {
        let file = json!({ "strategy": "pinned-intent-key", "contract": contract.name, "fault": "none" });
        let preset = RunSpec::from_json(&file.to_string()).unwrap();
        for spec in [preset.with_pinned_key(), preset] {
            let failure = spec.run_ordinary_events(&Bounds::default()).failure(&OutcomeKind::ALL.map(Forbid::Kind));
            assert_eq!(failure.map(|failure| failure.describe()), None, "{}", contract.name);
        }
    }
}

#[test]
fn the_ordinary_events_obey_the_bounds_which_name_them() {
    let sound = policy(&json!({}), &json!("keyed"));
    for (options, runs) in [
        ("--faults 2", 159),
        ("--faults 1", 75),
        ("--calls 1", 51),
        ("--faults 2 --no-copies", 147),
        ("--delays 5s,9s", 195),
    ] {
        let (status, output) = run_on_file(&format!("explore {options}"), &sound);
        assert!(status == 0 && output.contains(&format!(" {runs} ordinary events.")), "{options}: {output}");
        let not_tested = output.lines().find(|line| line.starts_with("Not tested")).unwrap();
        assert_eq!(not_tested.contains("copied requests"), options.contains("--no-copies"));
    }
    let (_, narrow) = run_on_file("explore --outcomes response-lost --details", &sound);
    assert!(!narrow.contains("rdinary") && narrow.contains("a 503") && narrow.contains("a slow service"), "{narrow}");

    // Only a request that arrives after its key has expired breaks this policy.
    let forgetful = policy(&json!({ "maxAttempts": 2 }), &json!({ "retention": "50s" }));
    assert_eq!(["3s", "90s"].map(|delay| run_on_file(&format!("{EXPLORE} --delays {delay}"), &forgetful).0), [0, 1]);
}

#[test]
fn only_a_forbidden_outcome_of_an_ordinary_event_fails() {
    let file = policy(&json!({ "onReset": "fail" }), &json!("keyed"));
    let (status, output) = run_on_file(&format!("{EXPLORE} --forbid duplicate"), &file);
    assert!(status == 0 && output.contains("an ordinary event: false failure. To fail on it"), "{output}");
    assert_eq!(json_of(EXPLORE, &file)["counterexample"]["trigger"], "ordinary-event");
}

#[test]
fn a_slow_service_stays_below_a_lock_only_if_the_contract_states_its_processing_time() {
    let (status, output) = run_on_file("advise", &policy(&json!({}), &json!({ "lock": "10s", "processing": "1s" })));
    assert!(status == 0 && output.contains("work that outlasts the lock of 10 s"), "{output}");
    let (status, output) = run_on_file("advise", &policy(&json!({}), &json!({ "lock": "10s" })));
    assert!(status == 1 && output.contains("owner to hold its lock"), "{output}");
}

#[test]
fn a_report_has_its_verdict_its_run_and_a_working_fix_in_20_lines() {
    let keyed = json!("keyed");
    let with_person = |settings| merged(policy(&settings, &keyed), &json!({ "whatIf": ["person-decides"] }));
    let files = [
        policy(&json!({ "key": "none", "verify": "look-alike", "onReset": "fail", "memo": "by-arguments" }), &keyed),
        policy(&json!({ "maxAttempts": 9, "onExhausted": "completed" }), &keyed),
        policy(&json!({ "onServerError": "completed" }), &keyed),
        policy(&json!({ "key": "pinned" }), &json!("paypal")),
        policy(&json!({ "key": "pinned", "keyLifetime": "21601s" }), &json!("paypal")),
        with_person(json!({ "key": "pinned" })),
        with_person(json!({ "key": "pinned", "maxAttempts": 1 })),
    ];
    for file in effort::sampled(files, 7) {
        let service = if file["contract"] == keyed { "Your service" } else { "PayPal: " };
        for (command, verdict) in [(EXPLORE, "FAIL "), ("advise --details", service)] {
            let (status, report) = run_on_file(command, &file);
            assert!(
                status == 1 && report.starts_with(verdict) && report.contains("  00:00  Attempt 1"),
                "{file}\n{report}"
            );
            let (status, after) = run_on_file(command, &with_pasted_fix(&file, &report));
            assert!(status == 0, "{report}\n{after}");
            assert!(["def once(", "For tested code", "guard"].iter().all(|tool| !after.contains(tool)), "{after}");
        }
    }
}

#[test]
fn without_keys_the_example_is_the_clients_own_mistake() {
    let keyless = json!({ "keys": "ignored" });
    for (attempts, trigger) in effort::sampled([(3, "faults"), (1, "agent-crash")], 2) {
        let file = policy(&json!({ "key": "none", "maxAttempts": attempts }), &keyless);
        let example = &json_of(EXPLORE, &file)["counterexample"];
        assert!(example["trigger"] == trigger && !example.to_string().contains("copies"), "{example}");
        assert!(!json_of("advise", &file)["counterexample"].to_string().contains("copies"));

        let (_, report) = run_on_file(EXPLORE, &file);
        assert!(report.contains("add --no-copies"), "{report}");
        let fixed = with_pasted_fix(&file, &report);
        assert_eq!([&file, &fixed].map(|file| run_on_file("explore --faults 2 --no-copies", file).0), [1, 0]);
        assert_eq!(run_on_file(EXPLORE, &fixed).0, 1);
    }
}

#[test]
fn the_ci_commands_pass_the_recommended_policy_and_fail_the_faulty_one() {
    let cases = [
        (json!("github-create-issue"), "copied requests"),
        (json!({ "retention": "20s" }), "copied requests"),
        (json!("qonto"), "delays over 1 minute 15 seconds"),
        (json!({ "retention": "70s" }), "delays over 30 seconds"),
        (json!({ "inProgress": "both-run" }), "copied requests"),
        (json!({ "recorded": "after" }), "copied requests"),
    ];
    for (contract, left_out) in effort::sampled(cases, 6) {
        let faulty = policy(&json!({ "key": "per-attempt" }), &contract);
        let (_, text) = run_on_file("advise", &faulty);
        assert!(text.contains(&format!("The search leaves out {left_out}")), "{text}");

        let advice = json_of("advise", &faulty);
        let regressed = merged(advice["recipe"].clone(), &json!({ "strategy": faulty["strategy"] }));
        let commands = advice["ci"].as_str().unwrap().replace("retryscope ", "").replace(" retries.json", "");
        for command in commands.split(" && ") {
            assert_eq!(
                [&advice["recipe"], &regressed].map(|file| run_on_file(command, file).0),
                [0, 1],
                "{contract}: {command}"
            );
        }
    }
}

#[test]
fn check_fails_and_advises_unless_the_file_expects_the_harm() {
    let file = json!({ "strategy": { "key": "per-intent" }, "contract": "stripe-v1", "fault": "error-after" });
    let expecting = |outcome| merged(file.clone(), &json!({ "expect": { "outcome": outcome } }));
    let (status, output) = run_on_file("check", &file);
    assert!(status == 1 && output.contains("report unknown instead"), "{output}");
    assert_eq!(run_on_file("check --strict", &expecting("false-failure")).0, 0);
    let (status, output) = run_on_file("check", &expecting("right"));
    assert!(status == 1 && output.contains("Your client needs"), "{output}");
}

#[test]
fn an_unknown_retention_allows_no_resend() {
    let file = policy(&json!({ "key": "pinned" }), &json!("keyed"));
    assert_eq!(json_of("advise --answer retention=not-sure", &file)["recipe"]["strategy"]["keyLifetime"], "0s");
}
