//! A limit that could hide a duplicate is reported, and never passes `--check`.

use std::fmt::Write as _;

use serde_json::{Value, json};

use crate::import::harness::{analyze, analyze_with, assert_contains, import_json, retryscope, verdicts};
use crate::import::spans::{INSERT, Span, log, lost_ack, otlp, query, span, success, tool};
use crate::import::transcripts::{TIMEOUT, call, chat};

const WRITE: &str = "gh issue create --title Fence";

fn bash(line: &str, result: &str) -> Vec<Value> {
    call("Bash", &json!({"command": line}), result)
}

/// `line` times out, and the agent then runs its write alone.
fn retried(line: &str) -> String {
    chat(&[bash(line, TIMEOUT), bash(WRITE, "Created issue 7")])
}

fn numbered(count: usize, before: &str, after: &str) -> String {
    (0..count).fold(String::new(), |mut text, number| {
        write!(text, "{before}{number}{after}").unwrap();
        text
    })
}

#[track_caller]
fn assert_found(log: &str) {
    let analysis = analyze(log);
    assert!(analysis.has_duplicates() && !analysis.summary.is_incomplete(), "{analysis}");
}

#[track_caller]
fn assert_reaches(log: &str, limit: &str) {
    let analysis = analyze(log);
    assert!(analysis.summary.is_incomplete(), "{analysis}");
    assert_contains(&analysis.to_string(), &["Not checked in full", &format!("reached the limit of {limit}")]);
}

#[test]
fn a_write_is_found_up_to_each_limit_of_a_command_and_reported_beyond_it() {
    type Line = fn(usize) -> String;
    let cases: [(Line, usize, &str); 6] = [
        (|count| format!("{}{WRITE}", "env ".repeat(count)), 8, "8 nested wrappers"),
        (|count| format!("{}{WRITE}", "eval ".repeat(count)), 8, "8 nested wrappers"),
        (|count| format!("{}{WRITE}{}", "echo \"$(".repeat(count), ")\"".repeat(count)), 8, "8 nested wrappers"),
        (|count| format!("{}{WRITE}", numbered(count - 1, "gh issue comment ", " -b hi; ")), 16, "16 writes"),
        (|count| format!("chronic {}{WRITE}", "--tag wget ".repeat(count - 1)), 12, "12 client programs"),
        (|count| format!("A=x; {}G=gh; $G issue create --title Fence", "A=$A$A; ".repeat(count)), 11, "variables"),
    ];
    for (line, most, limit) in cases {
        assert_found(&retried(&line(most)));
        assert_reaches(&retried(&line(most + 1)), limit);
    }
}

#[test]
fn an_incomplete_check_fails_and_names_the_option_that_settles_it() {
    let log = retried(&format!("{}{WRITE}", "env ".repeat(9)));
    let output = retryscope(&["import", "-", "--check"], &log);
    assert_eq!(output.status, 2);
    assert_contains(&output.stdout, &[":1: Not checked in full: 1 call reached the limit of 8 nested", "--read-tool"]);
    assert_contains(&output.stderr, &["the check is incomplete"]);
    assert_eq!(import_json(&log)["summary"]["limitsReached"], 1);
    assert_eq!(retryscope(&["import", "-", "--check", "--read-tool", "env env *"], &log).status, 0);
}

#[test]
fn a_call_that_is_not_selected_reaches_no_limit() {
    let log = chat(&[bash(&"env ".repeat(20), "done"), call("pay", &json!({"order": 1}), "done")]);
    assert!(analyze(&log).summary.is_incomplete());
    let selected = analyze_with(&log, |options| options.selection.calls = vec!["pay".parse().unwrap()]);
    assert!(!selected.summary.is_incomplete());
}

#[test]
#[ignore = "slow: it reads commands of 300,000 characters"]
fn long_commands_are_read_in_full() {
    assert_found(&retried(&format!("echo {}{}; {WRITE}", "x".repeat(150_000), "|cat".repeat(37_500))));
    assert_found(&retried(&format!("chronic {}{WRITE}", "--flag ".repeat(100))));
    assert_found(&retried(&format!("A={}; echo $A $A; G=gh; $G issue create --title Fence", "x".repeat(300_000))));
    let script = format!("psql -c '{}INSERT INTO t VALUES (1)'", "SELECT a, b FROM t; ".repeat(1_000));
    assert_found(&chat(&[bash(&script, TIMEOUT), bash(&script, "INSERT 0 1")]));
}

#[test]
#[ignore = "slow: it reads a line up to the limit of 500,000 words"]
fn too_many_words_are_reported() {
    assert_reaches(&retried(&format!("echo {}; {WRITE}", "x ".repeat(500_000))), "500,000 words");
}

#[test]
#[ignore = "slow: it reads a long script until the limit is reached"]
fn too_many_reruns_of_a_script_are_reported() {
    let copies = numbered(100, "|cat >", ".sh");
    let line = format!("echo '{}'{copies}; {}", "ls; ".repeat(1_000), numbered(100, "sh ", ".sh; "));
    assert_reaches(&retried(&line), "variables and scripts");
}

#[test]
fn deeply_nested_arguments_and_results_are_reported() {
    let nested = |depth| (0..depth).fold(json!(1), |inner, _| json!([inner]));
    let with_nesting = |depth| call("Bash", &json!({"command": WRITE, "env": nested(depth)}), TIMEOUT);
    assert_found(&chat(&[with_nesting(126), bash(WRITE, "done")]));
    assert_reaches(&chat(&[with_nesting(127), bash(WRITE, "done")]), "127 levels");

    let wrapped = |depth| (0..depth).fold(json!(TIMEOUT), |inner, _| json!({"output": inner})).to_string();
    assert_found(&chat(&[bash(WRITE, &wrapped(8)), bash(WRITE, "done")]));
    assert_reaches(&chat(&[bash(WRITE, &wrapped(9)), bash(WRITE, "done")]), "8 wrappers around a result");
    let in_span = tool("a1", "pay", &json!({"order": 1}), 0..10).with("gen_ai.tool.call.result", wrapped(9));
    assert_reaches(&otlp(&[in_span]), "8 wrappers around a result");
}

#[test]
fn a_reworded_retry_is_found_or_the_search_is_reported_as_incomplete() {
    let send = |to: usize, body: &str, result: &str| call("send_email", &json!({"to": to, "body": body}), result);
    let after_failures = |count: usize, error: &str| {
        let mut steps: Vec<_> = (0..count).map(|to| send(to, "Your parcel has left.", error)).collect();
        steps.push(send(0, "Good news: your parcel has left.", "Sent"));
        chat(&steps)
    };
    assert_found(&after_failures(8, TIMEOUT));
    assert_reaches(&after_failures(9, TIMEOUT), "the search for a retry");
    assert_reaches(&after_failures(40, TIMEOUT), "the search for a retry");
    // A refused call had no effect, so its retry does not matter.
    assert!(!analyze(&after_failures(40, "Error: recipient not found")).summary.is_incomplete());

    let named = analyze_with(&after_failures(40, TIMEOUT), |options| options.task_field = Some("to".to_owned()));
    assert!(named.has_duplicates() && !named.summary.is_incomplete());

    let long = |greeting: &str, result: &str| {
        call("post_report", &json!({"board": 1, "page": format!("{} {greeting}", "a b ".repeat(5_000))}), result)
    };
    assert_reaches(&chat(&[long("Bye", TIMEOUT), long("Regards", "Posted")]), "the search for a retry");
}

#[test]
fn a_retry_may_reorder_a_long_list() {
    let invite = |people: Vec<u32>, result| call("send_invites", &json!({"people": people}), result);
    assert_found(&chat(&[invite((0..100).collect(), TIMEOUT), invite((0..100).rev().collect(), "Sent")]));
}

#[test]
fn a_span_with_several_writes_is_reported_if_a_command_failed() {
    let command = |id, line: &str, at| tool(id, "Bash", &json!({"command": line}), at..at + 10);
    let both = || command("a1", &format!("gh pr comment 8 -b hi; {WRITE}"), 0);
    assert_reaches(&otlp(&[both().failed("timed out"), command("a2", WRITE, 20)]), "one write in the command line");
    assert!(!analyze(&otlp(&[both()])).summary.is_incomplete());
    assert_reaches(&otlp(&[command("a1", &format!("{}{WRITE}", "env ".repeat(9)), 0)]), "8 nested wrappers");
}

#[test]
fn the_limits_of_spans_are_reported() {
    let nested = |depth: usize| {
        let wrapper = |level: usize| span("client", &format!("a{level}"), "POST /pay", 0..100).status(201);
        let inner = (1..=depth).map(|level| wrapper(level).under(&format!("a{}", level - 1)));
        otlp(&[wrapper(0)].into_iter().chain(inner).collect::<Vec<_>>())
    };
    assert!(!analyze(&nested(16)).summary.is_incomplete());
    assert_reaches(&nested(17), "16 nested spans");

    let with_attributes = |ending: &str| {
        let pay = span("client", "a1", "POST /pay", 0..100).status(201);
        otlp(&[(0..41).fold(pay, |pay, number| pay.with(&format!("part{number}.{ending}"), number))])
    };
    assert!(!analyze(&with_attributes("colour")).summary.is_incomplete());
    assert_reaches(&with_attributes("id"), "40 identifying attributes");

    // The first call has no server span, and the write's own parent is not in the log.
    let answered: Vec<_> = (1..=32).map(|number| success(&format!("a{number}"), number * 2_000)).collect();
    let others = [lost_ack("a0", 0).client, query("aq", "amissing", INSERT, 70_000)];
    assert_reaches(&log(&answered, &others), "32 possible callers");
}

#[test]
fn a_write_before_very_many_savepoints_is_not_taken_for_committed() {
    let mut statements = vec!["BEGIN", INSERT];
    statements.extend(["SAVEPOINT s"; 201]);
    statements.push("ROLLBACK");
    let attempt = success("a1", 0).both(|span| Span { times: span.times.start..1_000, ..span });
    assert_eq!(verdicts(&log(&[attempt.running(&statements)], &[])), "1 unknown");
}
