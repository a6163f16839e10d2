//! The JSON Lines event log.

use retryscope_screen::screens::why::state::Why;
use serde_json::{Value, json};

use crate::import::harness::{
    analyze, analyze_with, assert_contains, call, calls, import_json, keyed_calls, lost_responses, retryscope, text,
    verdicts,
};
use crate::support::effort;

#[test]
fn without_effect_events_the_responses_count() {
    let answered = "1000 sent, 1020 received, 1040 answered 200";
    let lost = "0 sent, 20 received, 900 timed-out";
    assert_eq!(verdicts(&calls(&[answered])), "1 once");
    assert_eq!(verdicts(&calls(&[lost])), "1 unknown");
    assert_contains(&text(calls(&[lost, answered])), &["1 possible duplicate", "Ledger: at least 1 effect."]);
    assert_eq!(verdicts(&calls(&["0 sent, 10 replied 200 replayed, 20 answered"])), "1 unknown");
}

#[test]
fn a_success_without_an_effect_is_a_replay_only_under_the_same_key() {
    let retry_with = |first, second| {
        let retry = "1000 sent, 1010 replied 200, 1020 answered 200";
        verdicts(&keyed_calls(&[(first, "0 sent, 10 effect, 900 timed-out"), (second, retry)]))
    };
    assert_eq!(retry_with("k", "k"), "1 once");
    assert_eq!(retry_with("k", "l"), "1 possible");
    assert_eq!(retry_with("", ""), "1 possible");
    let twice = |second| verdicts(&keyed_calls(&[("k", "0 sent, 10 replied 200"), ("k", second)]));
    assert_eq!(twice("1000 sent, 1010 replied 200"), "1 unknown");
    assert_eq!(twice("1000 sent, 1010 replied 200 replayed"), "1 once");
}

#[test]
fn a_client_may_get_a_gateways_response_instead_of_the_services() {
    for steps in ["2420 effect, 2430 replied 200, 2000 answered 504", "20 effect, 30 replied 200, 2000 answered 502"] {
        let text = text(calls(&[&format!("0 sent, 10 received, {steps}")]));
        assert_contains(&text, &["Ledger: 1 effect.", "fault = call 1: the service fails after the commit"]);
        assert!(!text.contains("clock"), "{text}");
    }
    assert_contains(&text(calls(&["0 sent, 30 answered, 20 replied 500"])), &["server error"]);
    assert_contains(
        &text(calls(&["0 sent, 10 received, 20 replied 200, 30 answered, 900 effect"])),
        &["ef_1 at 00:00.900"],
    );
}

#[test]
fn a_redirect_that_is_followed_at_once_is_no_retry() {
    let attempts =
        |second| import_json(calls(&["0 sent, 200 answered 307", second]))["attempts"].as_array().unwrap().len();
    assert_eq!(attempts("210 sent, 310 answered 200"), 1);
    assert_eq!(attempts("1200 sent, 1300 answered 200"), 2);
}

#[test]
fn redacted_keys_are_not_known_to_be_equal() {
    for key in ["[REDACTED]", "<redacted>", "[Filtered]", "****", "xxxxxxxx", "order-***"] {
        assert_contains(&text(lost_responses(2, key)), &["key not recorded", "contract = keyed (default"]);
    }
    assert_contains(&text(lost_responses(2, "order-xx")), &["same key", "contract.keys = ignored (observed"]);
    let trace = analyze(&lost_responses(2, "***")).run(0).unwrap().trace;
    let causes: String = Why::new(&trace, trace.end()).links.into_iter().map(|link| link.sentence).collect();
    assert_contains(&causes, &["does not show whether the keys were the same"]);
    assert!(!causes.contains("***"), "{causes}");
}

#[test]
fn a_report_without_a_task_belongs_to_the_only_one_in_progress() {
    let sent = |task: &str, at: u32| call(task, &json!({"task": task}), &format!("{at} sent"));
    let report = call("", &Value::Null, "50 reported failed");
    let reported = |second_start| {
        let log = [sent("seven", 0), sent("eight", second_start), report.clone()].concat();
        let analysis = analyze_with(&log, |options| options.selection.trace = Some("seven".into()));
        (analysis.run(0).unwrap().trace.knows_report(), analysis.warnings.len())
    };
    assert_eq!(reported(60), (true, 0));
    assert_eq!(reported(10), (false, 1));
}

#[test]
fn an_unlogged_report_is_unknown() {
    let json = import_json(lost_responses(2, ""));
    assert_eq!((&json["charges"], &json["verdict"]), (&2.into(), &"duplicate".into()));
    for field in [&json["outcome"], &json["quiet"], &json["agents"][0]["honest"], &json["agents"][0]["outcome"]] {
        assert_eq!(field, &Value::Null);
    }
}

#[test]
fn layout_order_and_repeated_lines_change_nothing() {
    let log = lost_responses(1, "");
    let expected = text(&log);
    assert_eq!(text(log.lines().rev().collect::<Vec<_>>().join("\n")), expected);
    assert_eq!(text(format!("[{}]", log.trim_end().replace('\n', ","))), expected);
    assert_eq!(text(log.replace(",\"call\"", ".3,\"call\"")), expected);
    assert_eq!(text(log.repeat(2)), expected);
    // Two effects at one instant differ in a field that is not read.
    let effect = |id: u32| call("0", &json!({"id": id}), "25 effect");
    assert_eq!(analyze(&[effect(1), effect(2), effect(2)].concat()).findings[0].effects_min, 2);
}

#[test]
fn other_fields_never_hide_an_event() {
    for name in
        effort::sampled(["data", "log", "result", "messages", "spans", "batches", "type", "role", "run", "resource"], 3)
    {
        for value in [json!({"spans": [1], "entries": 2}), json!([{"row": 1}]), json!("text")] {
            let line = format!("{{\"{name}\":{value},\"event\":\"effect\",\"at\":30,\"call\":\"0\"}}\n");
            assert_eq!(import_json(line + &lost_responses(1, ""))["verdict"], "duplicate", "{name}: {value}");
        }
    }
}

#[test]
fn a_line_that_is_no_event_is_refused() {
    let output = retryscope(&["import", "-"], lost_responses(1, "") + "{\"evnt\":\"effect\",\"at\":30}\n");
    assert_eq!(output.status, 2);
    assert_contains(&output.stderr, &["keys evnt, at", "line 5"]);
}

#[test]
fn calls_without_a_task_name_are_grouped_like_spans() {
    let order = |id: &str, customer: &str, key: &str, steps| {
        call(id, &json!({"args": {"customer": customer}, "key": key}), steps)
    };
    let second = "60000 sent, 60025 effect, 60050 answered 200";
    let answered = order("a", "acme", "k1", "0 sent, 25 effect, 50 answered");
    let lost = order("a", "acme", "k1", "0 sent, 25 effect, 5000 timed-out");
    let followed_by = |first: &str, customer| verdicts(&[first, &order("b", customer, "k2", second)].concat());
    assert_eq!(followed_by(&answered, "acme"), "2 once");
    assert_eq!(followed_by(&lost, "acme"), "1 duplicate");
    assert_eq!(followed_by(&lost, "acme inc"), "1 possible");
    assert_eq!(followed_by(&lost, "bolt"), "2 once");
}

#[test]
fn at_most_one_side_is_called_the_only_one() {
    let only =
        |steps| ["client", "service"].map(|side| text(calls(&[steps])).contains(&format!("only the {side}'s side")));
    assert_eq!(only("0 timed-out"), [true, false]);
    assert_eq!(only("0 received"), [false, true]);
    assert_eq!(only("0 received, 20 answered"), [false, false]);
}

#[test]
fn status_300_is_a_refusal_in_a_services_log_too() {
    let retry_after =
        |status| verdicts(&calls(&[&format!("0 received, 10 replied {status}"), "1000 received, 1010 replied 201"]));
    assert_eq!(retry_after(300), retry_after(400));
}
