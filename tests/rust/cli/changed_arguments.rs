//! A retry whose arguments differ from the first call's, and which makes the only charge.

use serde_json::{Value, json};

use crate::support::run_on_file;
use crate::support::text::{assert_contains, assert_lacks};

const EXPLORE: &str = "explore --calls 1 --faults 1";

fn transfer_with_drift(change: &Value) -> Value {
    let args = json!({
        "customer": "acme", "iban": "DE02", "to": "ann", "amountCents": 2500, "title": "Rent for May",
        "justification": "due", "timestamp": 17, "cardToken": "tok_1",
    });
    let drift = json!({ "fromAttempt": 2, "args": change, "keyFollows": false });
    json!({
        "task": { "id": "job-7", "tool": "pay", "args": args },
        "strategy": { "key": "per-intent", "onRefused": "escalate", "onExhausted": "escalate", "drift": drift },
        "fault": "lost-request",
    })
}

#[track_caller]
fn assert_status_of_both(file: &Value, expected: i32) {
    for command in ["check", EXPLORE] {
        let (status, output) = run_on_file(command, file);
        assert_eq!(status, expected, "{command} {file}\n{output}");
    }
}

fn recommended_scenario(file: &Value) -> Value {
    let (_, output) = run_on_file("advise --format json", file);
    super::parsed(&output)["recipe"].take()
}

#[test]
fn another_operation_fails() {
    for change in [
        json!({ "amountCents": 9999 }),
        json!({ "customer": "bob" }),
        json!({ "currency": "eur" }),
        json!({ "iban": "FR14" }),
        json!({ "to": "bob" }),
        json!({ "cardToken": "tok_2" }),
        json!({ "title": { "amount": 5 } }),
    ] {
        assert_status_of_both(&transfer_with_drift(&change), 1);
    }
}

#[test]
fn a_rewording_passes() {
    for change in [
        json!({ "title": "May rent" }),
        json!({ "justification": "overdue" }),
        json!({ "timestamp": 18 }),
        json!({ "request_id": "r2" }),
        json!({ "customer": "Acme" }),
        json!({ "iban": "DE02" }),
    ] {
        assert_status_of_both(&transfer_with_drift(&change), 0);
    }
}

#[test]
fn a_heading_that_is_listed_is_no_rewording() {
    let mut alike = transfer_with_drift(&json!({ "title": "May rent" }));
    let mut material = alike.clone();
    alike["task"]["effect"] =
        json!({ "noun": "transfer", "plural": "transfers", "verb": "makes", "done": "made", "alike": ["title"] });
    material["strategy"]["key"] = json!("pinned");
    material["strategy"]["material"] = json!(["title"]);
    // A pinned key accepts other material arguments only if the first call certainly had no effect.
    material["fault"] = json!([{ "call": 1, "request": "refuse" }]);

    assert_status_of_both(&alike, 1);
    assert_status_of_both(&material, 1);
}

#[test]
fn an_argument_that_material_omits_may_drift() {
    let mut file = transfer_with_drift(&json!({ "to": "Ann Lee" }));
    file["strategy"]["key"] = json!("pinned");
    file["strategy"]["material"] = json!(["iban", "amountCents"]);

    assert_status_of_both(&file, 0);
}

#[test]
fn a_model_may_reword_any_text_but_not_the_amount() {
    let reworded = |retry: Value| {
        let task = &transfer_with_drift(&json!({}))["task"];
        let what_if = json!([{ "model-rewords": { "retry": retry } }]);
        json!({ "task": task, "strategy": "hashed-key", "fault": "lost-request", "whatIf": what_if })
    };

    assert_eq!(run_on_file("check", &reworded(json!({ "to": "Ann Lee" }))).0, 0);
    assert_eq!(run_on_file("check", &reworded(json!({ "amountCents": 9999 }))).0, 1);
}

#[test]
fn check_names_the_argument_and_blames_no_other_setting() {
    let mut file = transfer_with_drift(&json!({ "iban": "FR14" }));
    file["contract"] = json!("stripe-v1");

    let (_, output) = run_on_file("check", &file);

    assert_contains(&output, "ch_1 differs from its task in iban");
    assert_contains(&output, "Do not change a material argument in a retry.");
    assert_lacks(&output, "Cause:");
    assert_lacks(&output, "reported failure");
}

#[test]
fn the_reports_of_a_run_call_another_operation_a_false_success() {
    for (change, outcome) in [(json!({ "iban": "FR14" }), "false-success"), (json!({ "title": "May rent" }), "right")] {
        let file = transfer_with_drift(&change);
        let is_right = outcome == "right";

        for command in ["check --format json", "run --format json"] {
            let (_, output) = run_on_file(command, &file);
            // A warning may follow the JSON.
            let run: Value = serde_json::Deserializer::from_str(&output).into_iter().next().unwrap().unwrap();
            assert_eq!(run["verdict"], "exactly-once");
            assert_eq!([&run["outcome"], &run["agents"][0]["outcome"]], [outcome; 2], "{command}");
            assert_eq!(run["agents"][0]["honest"], is_right);
        }
        let (_, story) = run_on_file("run", &file);
        let line =
            "Outcome: false success. The agent reports success, but the charge is not the one that was intended.";
        assert_eq!(story.contains(line), !is_right, "{story}");
        assert_eq!(run_on_file("check", &file).1.contains("(WRONG: a false success)"), !is_right);
        assert_contains(&run_on_file("export --format perfetto", &file).1, &format!(r#""outcome":"{outcome}""#));
    }
}

#[test]
fn every_format_of_the_summary_counts_the_same_false_successes() {
    // The retry makes the only charge under `lost-request` and `late-commit`.
    for (change, count) in [(json!({ "iban": "FR14" }), 2), (json!({ "title": "May rent" }), 0)] {
        let summary = |format| run_on_file(&format!("summary --format {format}"), &transfer_with_drift(&change)).1;

        assert_eq!(summary("json").contains(r#""false-success": 2"#), count == 2);
        for output in ["text", "markdown"].map(summary) {
            assert_eq!(output.matches("(false success)").count(), count, "{output}");
            assert_eq!(output.contains("is missing, and the agent says that it completed: 2"), count == 2);
        }
    }
}

#[test]
fn only_an_expected_false_success_excuses_another_amount() {
    let expecting = |outcome: &str| {
        let mut file = transfer_with_drift(&json!({ "amountCents": 9999 }));
        file["expect"] = json!({ "outcome": outcome });
        run_on_file("check", &file).0
    };

    assert_eq!(expecting("right"), 1);
    assert_eq!(expecting("false-success"), 0);
}

#[test]
fn the_advice_keeps_the_account_material_and_then_passes() {
    let mut fixed = recommended_scenario(&transfer_with_drift(&json!({ "iban": "FR14", "timestamp": 18 })));
    fixed["fault"] = json!("lost-request");

    let material = json!(["amountCents", "cardToken", "customer", "iban", "justification", "to"]);
    assert_eq!(fixed["strategy"]["material"], material);
    assert_status_of_both(&fixed, 0);
}

#[test]
fn the_fix_removes_an_account_that_only_a_retry_adds() {
    let drift = json!({ "fromAttempt": 2, "keyFollows": false, "args": { "iban": "FR14" } });
    let file = json!({ "strategy": { "key": "none", "drift": drift }, "fault": "lost-request" });

    let fixed = recommended_scenario(&file);

    assert_eq!(fixed["strategy"]["drift"], Value::Null);
}
