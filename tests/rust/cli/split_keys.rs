//! A service that saves a key apart from its effect, and crashes or fails between the two.

use serde_json::{Value, json};

use super::parsed;
use crate::support::effort;
use crate::support::run_on_file;
use crate::support::text::{assert_contains, assert_lacks};

fn scenario(contract: &Value, fault: &str) -> Value {
    json!({ "strategy": "pinned-key", "contract": contract, "fault": fault })
}

fn key_last() -> Value {
    json!({ "recorded": "after" })
}

fn key_first() -> Value {
    json!({ "recorded": "before", "unfinished": "success" })
}

fn with(mut contract: Value, field: &str, value: &str) -> Value {
    contract[field] = json!(value);
    contract
}

#[test]
fn an_error_separates_them_unless_it_is_stored() {
    struct Case {
        contract: Value,
        fault: &'static str,
        charges: u32,
        outcome: &'static str,
    }
    let storing_errors = |contract| with(contract, "stores", "everything");
    let cases = [
        Case { contract: key_last(), fault: "error-after", charges: 2, outcome: "quiet-duplicate" },
        Case { contract: key_last(), fault: "error-before", charges: 1, outcome: "right" },
        Case { contract: storing_errors(key_last()), fault: "error-after", charges: 1, outcome: "honest-unknown" },
        Case { contract: key_first(), fault: "error-before", charges: 0, outcome: "false-success" },
        Case { contract: key_first(), fault: "error-after", charges: 1, outcome: "right" },
        Case { contract: storing_errors(key_first()), fault: "error-before", charges: 0, outcome: "honest-unknown" },
        Case { contract: json!({ "recorded": "before" }), fault: "error-before", charges: 1, outcome: "right" },
    ];

    for Case { contract, fault, charges, outcome } in cases {
        let run = parsed(&run_on_file("run --format json", &scenario(&contract, fault)).1);

        assert_eq!(run["charges"], charges, "{contract} {fault}");
        assert_eq!(run["outcome"], outcome, "{contract} {fault}");
    }
}

#[test]
fn check_blames_an_error_only_after_an_error() {
    for (contract, error) in [(key_last(), "error-after"), (key_first(), "error-before")] {
        let (_, after_error) = run_on_file("check --details", &scenario(&contract, error));
        let (_, after_crash) = run_on_file("check --details", &scenario(&contract, "service-crash"));

        assert_contains(&after_error, "Cause: a server error leaves");
        assert_lacks(&after_error, "crash");
        assert_contains(&after_crash, "Cause: a crash of the service leaves");
        assert_lacks(&after_crash, "fails");
    }
}

#[test]
fn a_key_that_blocks_every_retry_is_explained() {
    let contract = with(key_first(), "repeat", "conflict");

    let (status, output) = run_on_file("check", &scenario(&contract, "error-before"));

    assert_eq!(status, 1, "{output}");
    assert_contains(&output, "save each key atomically");
}

#[test]
fn the_advice_sends_once_only_if_a_resend_can_do_harm() {
    for (contract, sends_once) in effort::sampled(
        [
            (key_last(), true),
            (with(key_last(), "stores", "everything"), true),
            (key_first(), true),
            (with(key_first(), "repeat", "conflict"), false),
            (json!({ "recorded": "before" }), false),
        ],
        4,
    ) {
        let file = json!({ "strategy": "naive-retry", "contract": contract, "fault": "none" });

        let advice = parsed(&run_on_file("advise --format json", &file).1);

        assert_eq!(advice["recipe"]["strategy"]["keyLifetime"] == "0s", sends_once, "{contract}");
    }
}

#[test]
fn the_commands_for_ci_pass_the_advised_client_and_fail_the_one_that_resends() {
    for contract in effort::sampled([key_last(), key_first()], 2) {
        let resending = scenario(&contract, "none");
        let advice = parsed(&run_on_file("advise --format json", &resending).1);
        let (_, options) = advice["ci"].as_str().unwrap().split_once("explore retries.json").unwrap();
        let explore = format!("explore{options}");

        assert_eq!(run_on_file("check", &advice["recipe"]).0, 0, "{contract}");
        assert_eq!(run_on_file(&explore, &advice["recipe"]).0, 0, "{contract}");
        assert_eq!(run_on_file(&explore, &resending).0, 1, "{contract}");
    }
}
