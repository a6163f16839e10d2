//! Files that earlier releases judged wrongly. They still open, and get the corrected verdict.

use serde_json::{Value, json};

use crate::support::{effort, run_on_file};

const EXPLORE: &str = "explore --calls 2 --faults 1 --details";

fn crash(at: &str, down: &str, progress: &str) -> Value {
    json!({ "at": at, "resumeAfter": down, "key": "kept", "progress": progress })
}

/// Each false pass of 0.1.2 as the command, the file, and a part of the new output.
fn false_passes_of_0_1_2() -> Vec<(&'static str, Value, &'static str)> {
    let old_hash = json!({ "key": "per-intent", "drift": { "fromAttempt": 2, "args": {}, "keyFollows": true } });
    let third_wording = json!({ "fromAttempt": 3, "args": { "description": "Third try" }, "keyFollows": true });
    let two_losses = json!([{ "call": 1, "request": "lose" }, { "call": 2, "response": "lose" }]);
    vec![
        (EXPLORE, json!({ "strategy": { "key": "hashed" }, "fault": "none" }), "a run with a reworded retry"),
        (EXPLORE, json!({ "strategy": old_hash, "fault": "none" }), "a run with a reworded retry"),
        (
            EXPLORE,
            json!({ "strategy": { "key": "pinned" }, "fault": "none", "contract": { "recorded": "after" } }),
            "the service crashes at the commit",
        ),
        (
            "check",
            json!({
                "strategy": { "key": "pinned", "crash": crash("10s", "5m", "lost") }, "fault": "lost-ack",
                "contract": { "retention": "1m" }, "whatIf": ["agent-restarts"],
            }),
            "charges=2",
        ),
        (
            "check",
            json!({
                "strategy": { "key": "per-run", "crash": crash("3s", "5s", "lost") }, "fault": "none",
                "whatIf": ["agent-restarts"],
            }),
            "charges=2",
        ),
        (
            "check",
            json!({
                "strategy": "remember-successes", "fault": "none", "others": [{ "startsAt": "1m" }],
                "whatIf": ["second-worker"],
            }),
            "charges=2",
        ),
        (
            "check",
            json!({
                "strategy": { "key": "hashed", "drift": third_wording }, "fault": two_losses,
                "whatIf": ["model-rewords"],
            }),
            "charges=2",
        ),
        (
            "check",
            json!({
                "strategy": { "key": "per-intent" }, "fault": "none", "others": vec![json!({ "startsAt": "1m" }); 7],
                "whatIf": ["second-worker"],
            }),
            "second-worker is left out",
        ),
    ]
}

fn false_passes_of_0_1_3() -> Vec<(&'static str, Value, &'static str)> {
    let with = |field: &str, value: Value| json!({ "strategy": { "key": "per-intent", "onExhausted": "escalate", field: value }, "fault": "none" });
    let pinned = |field: &str, value: Value| json!({ "strategy": { "key": "pinned", "onExhausted": "escalate" }, "fault": "none", field: value });
    let sdk = json!({ "retries": 1, "timeout": "10s", "backoff": "1s", "repeatsKey": false, "retryOn": ["reset"] });
    let stored_error = json!({ "strategy": { "key": "per-intent" }, "contract": "stripe-v1", "fault": "error-after" });
    let no_record = json!({ "strategy": "pinned-intent-key", "fault": "none", "whatIf": ["person-decides"] });
    vec![
        (EXPLORE, with("onServerError", json!("completed")), "the service fails before the commit"),
        (EXPLORE, with("transport", sdk), "the connection is reset"),
        (EXPLORE, with("verify", json!("look-alike")), "the customer buys it again"),
        (EXPLORE, with("memo", json!("by-arguments")), "the customer buys it again"),
        (EXPLORE, pinned("contract", json!({ "inProgress": "both-run" })), "Example: the service takes 45 s"),
        (EXPLORE, pinned("contract", json!("paypal")), "resends an expired key 6 h later"),
        ("advise", with("onReset", json!("fail")), "the connection is reset"),
        ("advise", with("onConflict", json!("fail")), "Example: the service takes 45 s"),
        ("advise", pinned("whatIf", json!(["person-decides"])), "A person decides too early"),
        ("check", stored_error, "reported failure, but its task took effect"),
        ("check --strict", no_record, "person-decides has no effect"),
    ]
}

fn false_passes_of_0_1_4() -> Vec<(&'static str, Value, &'static str)> {
    let pinned = |field: &str, value: Value| json!({ "strategy": { "key": "pinned", "onExhausted": "escalate", field: value }, "fault": "none" });
    let against = |contract: Value, mut file: Value| {
        file["contract"] = contract;
        file
    };
    let other_amount = json!({ "fromAttempt": 2, "keyFollows": false, "args": { "amountCents": 490_000 } });
    let sdk = json!({ "retries": 1, "timeout": "10s", "backoff": "1s", "repeatsKey": true });
    let one_attempt = || pinned("maxAttempts", json!(1));
    vec![
        (EXPLORE, json!({ "strategy": "guard", "fault": "none" }), "mistake another order's charge"),
        ("advise", pinned("verify", json!("look-alike-since")), "mistake another order's charge"),
        ("advise", pinned("drift", other_amount), "take effect with other arguments"),
        ("advise", pinned("onRefused", json!("completed")), "the service rejects every request"),
        ("advise", pinned("transport", sdk), "can hide an earlier charge"),
        ("advise", against(json!("paypal"), pinned("keyLifetime", json!("21590s"))), "takes over 10 seconds"),
        (EXPLORE, against(json!({ "lock": "10s" }), one_attempt()), "lock of 10 seconds"),
        (EXPLORE, against(json!({ "keys": "refused" }), one_attempt()), "never takes effect"),
    ]
}

/// Under "delays up to 1 h", 0.1.3 failed this file with a delay of more than a day.
#[test]
fn a_failure_beyond_the_printed_bounds_now_passes() {
    let strategy = json!({ "key": "pinned", "maxAttempts": 1, "onExhausted": "escalate" });
    let file = json!({ "strategy": strategy, "fault": "none", "whatIf": [{ "person-decides": { "after": "24h" } }] });
    let (status, output) = run_on_file(EXPLORE, &file);
    assert!(status == 0 && output.contains("delays up to 1 h, "), "{output}");
}

#[test]
fn a_false_pass_now_fails() {
    let cases = [false_passes_of_0_1_2(), false_passes_of_0_1_3(), false_passes_of_0_1_4()].concat();
    for (command, file, reason) in effort::sampled(cases, 8) {
        let (status, output) = run_on_file(command, &file);
        assert!(status == 1 && output.contains(reason), "{command} {file}: exit {status}\n{output}");
    }
}

#[test]
fn a_list_of_outcomes_need_not_cover_the_agent_that_a_circumstance_adds() {
    let file = json!({
        "strategy": { "key": "pinned" }, "fault": "none", "others": [{ "startsAt": "1m" }], "whatIf": ["second-worker"],
        "expect": { "outcome": "right", "agents": ["right", "right"] },
    });
    let (status, output) = run_on_file("check", &file);
    assert!(status == 0 && output.contains("agent 3"), "{output}");
}
