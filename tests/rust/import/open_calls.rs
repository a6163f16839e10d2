//! Every call whose outcome a log leaves open is shown. It fails `--check` if a later call may have repeated it.

use serde_json::{Value, json};

use crate::import::harness::{
    Scratch, analyze, assert_contains, assert_refused, calls, import_json, retryscope, stdout, strict_status,
};
use crate::import::spans::{log, lost_ack, otlp, span, success, tool};
use crate::import::transcripts::{TIMEOUT, call, chat};

const DONE: &str = r#"{"id":"job_81"}"#;
const SQL: &str = "SELECT process(id) FROM orders";
const KEY_NOTE: &str = "assumes that the service honoured";

fn open_count(log: &str) -> u64 {
    json!(analyze(log).summary)["openCalls"].as_u64().unwrap()
}

fn backup(host: &str, result: &str) -> Vec<Value> {
    call("create_backup", &json!({"host": host, "name": "nightly"}), result)
}

fn pay(key: &str, result: &str) -> Vec<Value> {
    call("pay", &json!({"cents": 5, "idempotency_key": key}), result)
}

fn query(sql: &str, result: &str) -> Vec<Value> {
    call("query", &json!({ "sql": sql }), result)
}

#[test]
fn the_report_shows_the_call_and_the_next_write() {
    let log = chat(&[backup("db-1", TIMEOUT), call("list_hosts", &json!({}), "[]"), backup("db-2", DONE)]);

    let report = stdout(&["import", "-"], log);

    assert_eq!(report.lines().next(), Some("1 call has an unknown outcome. Look it up at the service."));
    assert_contains(
        &report,
        &["unknown outcome: create_backup, timed out", "db-1", TIMEOUT, "Then      create_backup at", "db-2"],
    );
}

#[test]
fn only_a_strict_check_fails_on_an_open_call_that_nothing_follows() {
    let log = chat(&[backup("db-1", TIMEOUT)]);

    assert_eq!(retryscope(&["import", "-", "--check"], &log).status, 0);
    assert_eq!(strict_status(&log, &[]), 2);
    assert_eq!(strict_status(&log, &["--read-tool", "create_*"]), 0);
    assert_eq!(strict_status(&log, &["--read-tool", "create_*", "--match", "create_*"]), 0);
    assert_eq!(strict_status(&log, &["--read-tool", "*", "--write-tool", "create_*"]), 2);
    assert_eq!(strict_status(&chat(&[backup("db-1", DONE)]), &[]), 0);
    assert_refused(&retryscope(&["import", "-", "--strict"], &log), "--check");
}

#[test]
fn a_call_in_a_finding_is_not_listed_again() {
    let log = chat(&[backup("db-1", TIMEOUT), backup("db-1", DONE), pay("k1", TIMEOUT)]);

    assert_eq!(open_count(&log), 1);
    assert_eq!(strict_status(&log, &[]), 1);
}

/// The service honours keys, and applies each call that it does not refuse. The task is one backup.
#[test]
fn no_log_with_a_second_effect_after_a_timeout_passes_strictly() {
    for (first_key, retry_key) in [("", ""), ("k1", "k1"), ("k1", "k2"), ("", "k1"), ("k1", "")] {
        for (retry_tool, host) in [("create_backup", "db-1"), ("create_backup", "db-2"), ("archive", "eu")] {
            for result in [DONE, TIMEOUT] {
                let effects = if first_key == "k1" && retry_key == "k1" { 1 } else { 2 };
                let log = chat(&[
                    call("create_backup", &json!({"host": "db-1", "idempotency_key": first_key}), TIMEOUT),
                    call(retry_tool, &json!({"host": host, "idempotency_key": retry_key}), result),
                ]);

                let passes = !analyze(&log).has_duplicates() && open_count(&log) == 0;

                assert_eq!(passes, effects == 1 && result == DONE && retry_tool == "create_backup", "{log}");
            }
        }
    }
}

#[test]
fn a_pass_that_rests_on_a_key_says_so() {
    let report = |log: String| analyze(&log).to_string();

    assert_contains(&report(chat(&[pay("k1", TIMEOUT), pay("k1", DONE)])), &["No duplicates found", KEY_NOTE]);
    assert!(!report(chat(&[pay("k1", DONE)])).contains(KEY_NOTE));
    let shown_by_service = [lost_ack("a1", 0).key("k"), success("a2", 2_000).key("k").running(&[])];
    assert!(!report(log(&shown_by_service, &[])).contains(KEY_NOTE));
}

#[test]
fn a_success_in_another_file_settles_only_the_same_key() {
    let scratch = Scratch::new("open-calls");
    let crashed = scratch.write("crashed.json", chat(&[pay("k1", TIMEOUT)]));

    assert_eq!(strict_status(&chat(&[pay("k1", DONE)]), &[&crashed]), 0);
    assert_eq!(strict_status(&chat(&[pay("k2", DONE)]), &[&crashed]), 2);
}

#[test]
fn a_rejection_settles_itself_but_no_earlier_timeout() {
    assert_eq!(open_count(&chat(&[pay("k1", "Error: invalid amount")])), 0);
    assert_eq!(open_count(&chat(&[pay("k1", TIMEOUT), pay("k1", "Error: rate limit exceeded")])), 1);
}

#[test]
fn sql_that_looks_like_a_read_is_open_if_it_is_repeated_after_a_timeout() {
    for (name, arguments) in [
        ("query", json!({ "sql": SQL })),
        ("query", json!({"query": "SELECT pay(nolock)"})),
        ("query", json!({"sql": "SELECT 1; CHECKPOINT SET @a = dbo.pay(1)"})),
        ("execute_action", json!({"action": "run_sql", "params": {"sql": SQL}})),
        ("http_request", json!({"method": "POST", "url": "https://db.test", "body": {"query": SQL}})),
        ("Bash", json!({"command": format!("docker exec db psql -c '{SQL}'")})),
        ("Bash", json!({"command": "psql -f seed.sql"})),
        ("Bash", json!({"command": format!("curl -d '{SQL}' db.test")})),
        ("Bash", json!({"command": format!("python -c \"db.execute('{SQL}')\"")})),
    ] {
        let ending = |result| call(name, &arguments, result);

        assert_eq!(open_count(&chat(&[ending(TIMEOUT), ending(DONE)])), 1, "{arguments}");
        assert_eq!(open_count(&chat(&[ending(DONE), ending(TIMEOUT)])), 0, "{arguments}");
    }
}

#[test]
fn only_the_same_statement_repeats_sql() {
    let followed_by = |sql| chat(&[query(SQL, TIMEOUT), query(sql, DONE)]);
    let search = |result| call("query_docs", &json!({"query": "find the refund policy"}), result);

    assert_eq!(open_count(&followed_by("SET statement_timeout = 0;\n-- again\nselect process(id)\nfrom orders;")), 1);
    assert_eq!(open_count(&followed_by("SELECT count(*) FROM orders")), 0);
    assert_eq!(open_count(&chat(&[search(TIMEOUT), search(DONE)])), 0);
    assert_eq!(strict_status(&followed_by(SQL), &["--read-tool", "query"]), 0);
}

#[test]
fn repeated_sql_is_open_in_a_trace_too() {
    let run = |id, times| tool(id, "query", &json!({ "sql": SQL }), times);
    let first = run("a1", 0..900).failed("timed out");

    assert_eq!(open_count(&otlp(&[first.clone(), run("b1", 1_000..1_100)])), 1);
    assert_eq!(open_count(&otlp(&[first, run("a2", 1..899).under("a1")])), 0, "one call that is logged twice");
}

#[test]
fn the_service_settles_a_call_only_if_it_shows_the_effect() {
    assert_eq!(open_count(&otlp(&[lost_ack("a1", 0).client])), 1);
    assert_eq!(open_count(&log(&[lost_ack("a1", 0)], &[])), 0);
    assert_eq!(open_count(&log(&[success("a1", 0).status(500)], &[])), 1);
    assert_eq!(open_count(&otlp(&success("a1", 0).status(500).service_side())), 1);
    assert_eq!(open_count(&calls(&["0 sent"])), 1);
    assert_eq!(open_count(&calls(&["0 sent, 5 effect, 900 timed-out"])), 0);
    assert_eq!(open_count(&calls(&["0 sent, 900 timed-out, 950 answered 201"])), 0);
}

#[test]
fn the_spans_of_another_host_settle_nothing() {
    let unanswered = lost_ack("a1", 0).with("server.address", "eu.test").client;

    let log = log(&[success("a2", 2_000).with("server.address", "us.test")], &[unanswered]);

    assert_ne!(strict_status(&log, &[]), 0);
}

#[test]
fn a_nested_call_is_open_with_the_next_write_of_its_own_service_and_trace() {
    let by_shop = |id, name, times| span("client", id, name, times).under("a1s").service("shop");
    let others = [
        by_shop("a2", "POST /charges", 20..40).failed("timed out"),
        span("client", "b1", "POST /other", 41..42).service("shop").status(201),
        by_shop("a3", "POST /mails", 50..60).status(201),
    ];

    let report = import_json(log(&[success("a1", 0)], &others));

    assert_eq!(report["openCalls"][0]["tool"], "POST /charges");
    assert_eq!(report["openCalls"][0]["nextWrite"]["tool"], "POST /mails");
}

#[test]
fn text_has_ten_open_calls_and_json_has_all() {
    let steps: Vec<_> = (0..120).map(|number| call(&format!("send_{number}"), &json!({}), TIMEOUT)).collect();

    let text = analyze(&chat(&steps)).to_string();

    assert_eq!(text.matches("?  unknown outcome").count(), 10);
    assert_contains(&text, &["120 calls have an unknown outcome", "110 more calls"]);
    assert_eq!(import_json(chat(&steps))["openCalls"].as_array().unwrap().len(), 120);
}

#[test]
fn an_open_call_shows_neither_secrets_nor_control_characters() {
    let log = chat(&[
        call("send\u{1b}[2J", &json!({"password": "hunter22", "to": "\u{9b}2J"}), "Error: hunter22\u{1b}[2J timed out"),
        call("create_user\u{1b}[2J", &json!({"apiKey": "swordfish9"}), DONE),
    ]);

    let text = analyze(&log).to_string();

    assert!(!text.contains(['\u{1b}', '\u{9b}']), "{text:?}");
    for output in [text, import_json(&log)["openCalls"].to_string()] {
        assert_contains(&output, &["[secret-1]", "[secret-2]"]);
        assert!(!output.contains("hunter22") && !output.contains("swordfish9"), "{output}");
    }
}

#[test]
fn an_incomplete_check_says_so_in_its_first_line() {
    let log = calls(&["0 sent, 5 answered 201"]);

    assert!(stdout(&["import", "-"], format!("{log}{{\"event\":\n")).starts_with("Incomplete check: a part"));
    assert!(retryscope(&["import", "-", "absent.json"], log).stdout.starts_with("Incomplete check: 1 file"));
}

#[test]
fn an_effect_that_its_client_never_saw_is_open_if_another_write_follows() {
    let unseen = || lost_ack("a1", 0).key("k");
    let retry = || success("a2", 2_000).key("k").running(&[]);
    let other = |id| success(id, 4_000).path("/purchases");
    for (case, attempts, expected) in [
        ("another route", vec![unseen(), other("a3")], 1),
        ("a trace for each call", vec![unseen(), other("b3")], 1),
        ("after a refused retry", vec![unseen(), retry().status(409), other("a3")], 1),
        ("no other write", vec![unseen(), retry().status(409)], 0),
        ("after a replay", vec![unseen(), retry(), other("a3")], 0),
        ("no failure", vec![success("a1", 0), other("a3")], 0),
    ] {
        assert_eq!(open_count(&log(&attempts, &[])), expected, "{case}");
    }
}

#[test]
fn an_unseen_effect_in_an_event_log_is_open_too() {
    let events = |name, steps| crate::import::harness::call(name, &json!({ "task": name }), steps);
    let unseen = events("a", "0 sent, 10 received, 20 effect, 1000 timed-out");
    let next = events("b", "2000 sent, 2010 received, 2020 effect, 2030 answered 201");

    assert_eq!(open_count(&unseen), 0);
    assert_eq!(open_count(&(unseen + &next)), 1);
}

#[test]
fn a_traced_tool_that_creates_twice_needs_an_id_of_its_own() {
    for (result, expected) in [(r#"{"issue_id":"ENG-142"}"#, 1), (DONE, 0)] {
        let comment = |id, at| {
            tool(id, "add_comment", &json!({"issue_id": "ENG-142"}), at..at + 50)
                .with("gen_ai.tool.call.result", result)
        };

        assert_eq!(open_count(&otlp(&[comment("a1", 0), comment("a2", 500)])), expected, "{result}");
    }
}
