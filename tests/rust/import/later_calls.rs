//! What may follow an open call or an error: a possible repeat, a lookup, a wait, or a retry behind a prefix.

use serde_json::{Value, json};

use crate::import::harness::{analyze, assert_contains, calls, import_json, retryscope, strict_status};
use crate::import::spans::{otlp, tool};
use crate::import::transcripts::{TIMEOUT, call, chat};
use crate::support::effort;

const DONE: &str = r#"{"id":"re_2"}"#;
const WRITE_TOOL: [&str; 2] = ["--write-tool", "*run.py*"];
const PREFIXES: [&str; 7] = [
    "sleep 5 && ",
    "cd /srv/shop && ",
    "timeout 120 ",
    "WAIT=120 ",
    "env WAIT=120 ",
    "export WAIT=120; ",
    "echo again; sleep 5; cd shop && WAIT=1 timeout 9 ",
];

fn status(log: &str, options: &[&str]) -> i32 {
    retryscope(&[&["import", "-", "--check"], options].concat(), log).status
}

fn refund(result: &str) -> Vec<Value> {
    call("mcp__shop__create_refund", &json!({"order": 1042}), result)
}

fn bash(line: &str, result: &str) -> Vec<Value> {
    call("Bash", &json!({"command": line}), result)
}

fn flagged(text: &str) -> String {
    json!({"content": [{"type": "text", "text": text}], "isError": true}).to_string()
}

/// The same two calls as a transcript and as a trace.
fn logs_of_refund_then(name: &str, input: &Value) -> [String; 2] {
    let timed_out = tool("a1", "mcp__shop__create_refund", &json!({"order": 1042}), 0..100).failed(TIMEOUT);
    [chat(&[refund(TIMEOUT), call(name, input, DONE)]), otlp(&[timed_out, tool("a2", name, input, 200..300)])]
}

#[test]
fn an_open_call_fails_the_check_if_a_later_call_may_have_repeated_it() {
    let lines = [
        "curl -d amount=4900 https://shop.test/orders/1042/refund",
        "curl -X PUT https://shop.test/refunds/1042",
        "python run.py 1042",
        "gh issue list && ./again",
        "gh issue close 7 --comment list",
        "psql -f again.sql",
        "ssh shop < again.sh",
        "find . -exec ./again {} +",
    ];
    let commands = lines.map(|line| ("Bash", json!({"command": line})));
    for (name, input) in effort::sampled(
        commands.into_iter().chain([("frobnicate", json!({})), ("Task", json!({"prompt": "Again"}))]),
        8,
    ) {
        for log in logs_of_refund_then(name, &input) {
            assert_eq!(status(&log, &[]), 2, "{log}");
            assert_eq!(status(&log, &["--match", "*create_refund"]), 2, "{log}");
            assert_eq!(status(&log, &["--read-tool", name]), 0, "{log}");
        }
    }
}

#[test]
fn an_agent_that_only_looks_after_an_open_call_fails_only_a_strict_check() {
    let lines = [
        "sleep 3",
        "curl -s https://shop.test/refunds | jq length",
        "cd shop && timeout 9 gh -R acme/shop issue list | head",
        "psql -c 'SELECT * FROM refunds'",
        "git --no-pager log",
        "grep 1042 shop.log",
    ];
    let commands = lines.map(|line| ("Bash", json!({"command": line})));
    let tools = ["mcp__shop__list_refunds", "TodoWrite", "AskUserQuestion"].map(|name| (name, json!({})));
    for (name, input) in effort::sampled(commands.into_iter().chain(tools), 6) {
        for log in logs_of_refund_then(name, &input) {
            assert_eq!(status(&log, &[]), 0, "{log}");
            assert_eq!(strict_status(&log, &[]), 2, "{log}");
        }
    }
}

#[test]
fn a_later_call_counts_only_if_it_was_sent() {
    let credit = |result: &str| call("create_credit", &json!({"cents": 5}), result);
    for unsent in [flagged("The user doesn't want to proceed with this tool use."), flagged("connect ECONNREFUSED")] {
        assert_eq!(status(&chat(&[refund(TIMEOUT), credit(&unsent)]), &[]), 0, "{unsent}");
        assert_eq!(status(&chat(&[refund(TIMEOUT), credit(&unsent), bash("./again", "")]), &[]), 2, "{unsent}");
    }
    assert_eq!(status(&chat(&[credit(DONE), refund(TIMEOUT)]), &[]), 0);
}

#[test]
fn an_open_call_in_an_event_log_fails_the_check_only_if_another_call_follows() {
    assert_eq!(status(&calls(&["0 sent, 900 timed-out"]), &[]), 0);
    assert_ne!(status(&calls(&["0 sent, 900 timed-out", "1000 sent, 1100 answered 201"]), &[]), 0);
}

#[test]
fn the_report_names_a_later_call_that_is_no_recognised_write() {
    let output = retryscope(&["import", "-", "--check"], chat(&[refund(TIMEOUT), bash("python run.py", DONE)]));

    assert_contains(&output.stdout, &["Then      a call at", "that is no recognised read"]);
    assert_contains(&output.stderr, &["a later call may have repeated", "--read-tool"]);
}

#[test]
fn a_named_command_is_retried_behind_a_prefix() {
    let timeout = flagged("TimeoutError: timed out");
    for prefix in PREFIXES {
        let log =
            chat(&[bash("python run.py --order 7", &timeout), bash(&format!("{prefix}python run.py --order 7"), DONE)]);

        assert_eq!(status(&log, &WRITE_TOOL), 1, "{prefix}");
        assert_eq!(status(&log, &["--write-tool", "python run.py*"]), 1, "{prefix}");
    }
}

#[test]
fn a_prefix_does_not_hide_the_rerun_of_an_unrecognised_command() {
    let step = |id: &str, line: &str, result: &str, is_error: bool| {
        vec![
            json!({"role": "assistant", "content": [{"type": "tool_use", "id": id, "name": "Bash", "input": {"command": line}}]}),
            json!({"role": "user", "content": [{"type": "tool_result", "tool_use_id": id, "content": result, "is_error": is_error}]}),
        ]
    };
    let reports_rerun = |second: &str| {
        let steps = [step("a", "python run.py 7", "Command timed out", true), step("b", second, "Paid", false)];
        analyze(&Value::from(steps.concat()).to_string()).to_string().contains("This command ran again")
    };

    for prefix in PREFIXES {
        assert!(reports_rerun(&format!("{prefix}python run.py 7")), "{prefix}");
        assert!(!reports_rerun(&format!("{prefix}python run.py 8")), "{prefix}");
    }
}

#[test]
fn a_named_command_with_another_setting_or_input_is_another_task() {
    for line in [
        "ORDER=N python run.py",
        "env ORDER=N python run.py",
        "cd shopN && python run.py",
        "echo N | python run.py",
        "echo N > order; python run.py",
        "python run.py < orderN.json",
        "python run.py <<EOF\nN\nEOF",
    ] {
        let run = |order: &str| bash(&line.replace('N', order), &json!({"id": order}).to_string());

        assert_eq!(status(&chat(&[run("7"), run("8")]), &WRITE_TOOL), 0, "{line}");
    }
}

#[test]
fn a_wait_is_no_lookup() {
    for (between, checks) in [
        (bash("sleep 3", ""), json!([])),
        (bash("echo waiting; sleep 3", "waiting"), json!([])),
        (call("sleep", &json!({"seconds": 3}), ""), json!([])),
        (bash("sleep 3 && gh issue list", ""), json!(["Bash: gh"])),
    ] {
        let report = import_json(chat(&[refund(TIMEOUT), between, refund(DONE)]));

        assert_eq!(report["findings"][0]["checks"], checks);
    }
}
