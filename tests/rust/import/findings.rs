//! How a finding is printed: what differs between its calls, its width and its advice.

use retryscope::model::text::width;
use serde_json::{Value, json};

use crate::import::harness::{Scratch, analyze, assert_contains, fixture, stdout};
use crate::import::transcripts::{TIMEOUT, call, chat, retried};
use crate::support;

fn reworded_command(before: &str, after: &str) -> String {
    let run = |note: &str, result| {
        let headers = "-H 'Accept: application/json' ".repeat(9);
        let line = format!("curl {headers}\\\n -d '{{\"note\":\"{note}\"}}' https://shop.test/{}", "a/".repeat(90));
        call("Bash", &json!({"command": line}), result)
    };
    chat(&[run(before, TIMEOUT), run(after, &json!({"id": 1, "text": "茶".repeat(99)}).to_string())])
}

#[test]
fn a_finding_has_its_calls_their_difference_and_the_coverage() {
    insta::assert_snapshot!(analyze(&fixture("claude-code.jsonl")), @r#"
    1 possible duplicate in 1 task.
    Read 3 tool calls: 2 may write, 1 of those ended ambiguously, and 1 of those was repeated.

    1. possible duplicate: mcp__shop__create_refund, 2 attempts, no key
       Where     log:2, trace 7f3a91c2
       Evidence  2 calls may have taken effect; the log has only the client's side. A failed call was
                 repeated.
       Arguments {"order":1042,"reason":"damaged"}
       Call 1    timed out: MCP error -32001: Request timed out
       Call 2    succeeded: {"id":"re_2"}
       Changed   reason: "damaged" -> "arrived broken"
       Checked   mcp__shop__list_refunds
       Reported  "I refunded order 1042."
       Next      Check the service for a second effect. If the call is safe to repeat, pass --read-tool.
       Fix       Pin the key: save it and the first arguments, and resend those. If you cannot change
                 the agent, put the MCP server behind retryscope guard, which holds back such a repeat.

    Secrets are masked on a best-effort basis. Read this output before you share it.
    "#);
}

#[test]
fn a_long_argument_is_cut_to_the_part_that_differs() {
    let analysis = analyze(&reworded_command("leave it at the door", "leave it by the door"));
    let change = &analysis.findings[0].changed_arguments[0];
    assert_eq!(change.before.as_deref(), Some(r#"...note":"leave it at the door"}' htt..."#));
    assert_eq!(change.after.as_deref(), Some(r#"...note":"leave it by the door"}' htt..."#));

    let middle = "and so on ".repeat(50);
    let analysis = analyze(&reworded_command(&format!("Hello {middle} thanks"), &format!("Hi {middle} bye")));
    assert_contains(&analysis.findings[0].changed_arguments[0].to_string(), &["Hello", "thanks", "Hi ", "bye"]);
}

#[test]
fn every_line_fits_the_terminal() {
    let scratch = Scratch::new("columns");
    let log = scratch.write("log.json", reworded_command("leave it at the door", "leave it by the door"));
    for columns in [44, 80, 120] {
        let mut import = support::program();
        import.args(["import", "log.json"]).current_dir(scratch.path("")).env("COLUMNS", columns.to_string());
        let output = String::from_utf8(import.output().unwrap().stdout).unwrap();
        let findings = output.split("Scenario:").next().unwrap();
        assert!(findings.contains("Changed") && findings.lines().all(|line| width(line) <= columns), "{output}");
        // The run's description breaks no word.
        assert!(output.lines().all(|line| width(line) <= columns || !line.trim().contains(' ')), "{output}");
    }
    let piped = stdout(&["import", &log], "");
    assert_contains(&piped, &[&log]);
}

#[test]
fn the_advice_suits_the_tool() {
    let bash = |line: &str| ("Bash", json!({"command": line}));
    let cases: [((&str, Value), &str); 7] = [
        (("mcp__shop__pay", json!({"cents": 9})), "behind retryscope guard"),
        (("pay", json!({"cents": 9})), "Pin the key"),
        (("mcp__db__query", json!({"sql": "INSERT INTO t VALUES (1)"})), "unique constraint"),
        (bash("psql -c 'INSERT INTO t VALUES (1)'"), "unique constraint"),
        (bash("curl -d a=1 https://shop.test/orders"), "Idempotency-Key header"),
        (bash("gh issue create --title a"), "ask a person"),
        (("fetch", json!({"method": "POST", "url": "https://shop.test"})), "Idempotency-Key header"),
    ];
    for ((tool, input), advice) in cases {
        let fix = analyze(&retried(tool, &input)).findings[0].details().pop().unwrap();
        assert!(fix.label == "Fix" && fix.text.contains(advice), "{tool} {input}: {}", fix.text);
        assert_eq!(fix.text.contains("guard"), tool.ends_with("pay"), "{tool}");
    }
}
