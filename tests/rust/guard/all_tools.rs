//! One table of responses goes through the lab, the probe, the guard and the importer, which must agree on each.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Command, Stdio};
use std::{fs, thread};

use retryscope_tools::evidence::{Outcome, Response};
use serde_json::{Value, json};

use crate::guard::harness::{Setup, failure, mail, success};
use crate::support::{self, effort};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Success,
    Pending,
    Rejection,
    Ordinary,
    /// An error without a cause, after which `send` gets the guard's short warning.
    Vague,
    /// An ambiguous error that nothing reports as an error.
    Guess,
    Ambiguous,
}

fn table() -> Vec<(Value, Kind)> {
    let user_errors = r#"{"data":{"orderCreate":{"order":null,"userErrors":[{"message":"No stock"}]}}}"#;
    vec![
        (success("sent"), Kind::Success),
        (success("Created ticket: Login timed out"), Kind::Success),
        (success(r#"{"id":7,"title":"Connection reset by peer","errors":[]}"#), Kind::Success),
        (success(r#"{"status":"processing"}"#), Kind::Pending),
        (success("The transfer is still running"), Kind::Pending),
        (failure("Input validation error: 'to' is a required property"), Kind::Rejection),
        (failure("ENOENT: no such file or directory"), Kind::Ordinary),
        (failure("2 tests ran\nRequest timed out\n1 failed"), Kind::Ordinary),
        (success(r#"Database error: near "VALUE": syntax error"#), Kind::Ordinary),
        (success(r#"{"status":"failed"}"#), Kind::Vague),
        (success(r#"{"status":"failure"}"#), Kind::Vague),
        (failure("The mail was sent, but its label is invalid"), Kind::Vague),
        (success(user_errors), Kind::Ordinary),
        (success("Error: timed out"), Kind::Ambiguous),
        (success("504 Gateway Timeout"), Kind::Guess),
        (success(r#"{"status":"timeout"}"#), Kind::Ambiguous),
        (success(r#"{"timed_out":true}"#), Kind::Ambiguous),
        (success("Request timed out"), Kind::Guess),
        (success("Connection reset by peer"), Kind::Guess),
        (success("The upstream request timed out after 30s"), Kind::Guess),
        (failure("Connection timeout to upstream after 30s"), Kind::Ambiguous),
        (failure("Error 502 from upstream"), Kind::Ambiguous),
        (success(r#"{"status":"unknown"}"#), Kind::Ambiguous),
        (success(&format!("{}1{}", r#"{"result":"#.repeat(40), "}".repeat(40))), Kind::Guess),
        (failure("Command killed by signal 9"), Kind::Ambiguous),
    ]
}

/// A stdio server with the tool `send`, which always returns `$RESULT`.
const SERVER: &str = r#"
while read -r line; do
    id=$(printf '%s\n' "$line" | sed -nE 's/.*"id":("[^"]*"|[0-9]+).*/\1/p')
    case $line in
        *tools/call*) result=$RESULT ;;
        *tools/list*) result='{"tools":[{"name":"send","inputSchema":{"properties":{"idempotencyKey":{}}}}]}' ;;
        *) result='{"protocolVersion":"2025-11-25","capabilities":{"tools":{}}}' ;;
    esac
    [ -z "$id" ] || printf '{"jsonrpc":"2.0","id":%s,"result":%s}\n' "$id" "$result"
done"#;

fn retryscope(setup: &Setup, arguments: &[&str]) -> Command {
    let mut program = support::program();
    program.args(arguments).current_dir(&setup.directory).env("XDG_STATE_HOME", &setup.directory);
    program.env("XDG_RUNTIME_DIR", &setup.directory).stdout(Stdio::piped()).stderr(Stdio::piped());
    program
}

/// Whether the lab passes one call with this result, without a count of effects.
fn lab_passes(setup: &Setup, result: &Value) -> bool {
    let mut lab = retryscope(setup, &["lab", "--mcp-stdio", "--fault=none", "--expect=1", "--", "sh", "-c", SERVER]);
    let mut lab = lab.env("RESULT", result.to_string()).stdin(Stdio::piped()).spawn().unwrap();
    let call = json!({ "jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": { "name": "send" } });
    writeln!(lab.stdin.as_mut().unwrap(), "{call}").unwrap();
    BufReader::new(lab.stdout.as_mut().unwrap()).read_line(&mut String::new()).unwrap();
    let output = lab.wait_with_output().unwrap();
    assert!(matches!(output.status.code(), Some(0 | 1)), "{output:?}");
    output.status.success()
}

/// Whether the probe takes this result for an accepted first request.
fn probe_accepts(setup: &Setup, result: &Value) -> bool {
    let skip = "--skip=concurrent,disconnect,new-key,volatile-headers,missing-key,reordered-json,history";
    let mut probe =
        retryscope(setup, &["probe", "--tool=send", "--data={}", "--timeout=2m", skip, "--", "sh", "-c", SERVER]);
    let output = probe.env("RESULT", result.to_string()).output().unwrap();
    let is_refused = output.status.code() == Some(2);
    assert_eq!(is_refused, String::from_utf8_lossy(&output.stderr).contains("must succeed"), "{output:?}");
    !is_refused
}

/// How many of two repeats the guard holds back: none, one with a warning, or both.
fn guard_holds(setup: &Setup, result: &Value) -> usize {
    let mut guard = setup.start(&[]);
    guard.completes("send", &mail("hi"), result);
    (0..2).take_while(|_| !guard.forwards("send", &mail("hi"))).count()
}

/// The exit code of `import --check` if the same call follows, and succeeds.
fn import_exit_code(setup: &Setup, result: &Value) -> Option<i32> {
    let call = |result: &Value| {
        [
            json!({ "type": "function_call", "call_id": "c", "name": "send", "arguments": mail("hi").to_string() }),
            json!({ "type": "function_call_output", "call_id": "c", "output": result.to_string() }),
        ]
    };
    let log = json!([call(result), call(&success("sent"))].concat());
    fs::write(setup.directory.join("log.json"), log.to_string()).unwrap();
    let output = retryscope(setup, &["import", "log.json", "--check"]).output().unwrap();
    assert!(!output.stdout.is_empty(), "{output:?}");
    output.status.code()
}

fn check(result: &Value, kind: Kind) {
    let setup = Setup::new();
    let is_settled = matches!(kind, Kind::Success | Kind::Rejection);
    assert_eq!(lab_passes(&setup, result), kind == Kind::Success, "lab: {result}");
    assert_eq!(probe_accepts(&setup, result), matches!(kind, Kind::Success | Kind::Pending), "probe: {result}");
    let exit_code = match kind {
        Kind::Rejection => 0,
        // Two successes without a key are no finding, but they leave the check incomplete.
        Kind::Success => 2,
        _ => 1,
    };
    assert_eq!(import_exit_code(&setup, result), Some(exit_code), "import: {result}");
    let held = usize::from(!is_settled) + usize::from(matches!(kind, Kind::Vague | Kind::Ambiguous));
    assert_eq!(guard_holds(&setup, result), held, "guard: {result}");

    // The lab and the probe read the same text alike in the body of an HTTP response.
    if result["isError"] != true {
        let body = result["content"][0]["text"].as_str().unwrap();
        let expected = match kind {
            Kind::Success => Outcome::Success,
            Kind::Pending => Outcome::Accepted,
            _ => Outcome::Ambiguous,
        };
        assert_eq!(Response::http(200, [], Some(body.as_bytes())).outcome, expected, "HTTP: {body}");
    }
}

#[test]
fn the_four_tools_read_each_response_alike() {
    let mut table = table();
    if !effort::is_thorough() {
        // The sample is the first response of every other kind.
        table.sort_by_key(|(_, kind)| *kind);
        table.dedup_by_key(|(_, kind)| *kind);
        table = effort::sampled(table, 2).collect();
    }

    thread::scope(|scope| {
        for rows in table.chunks(5).map(<[_]>::to_vec) {
            scope.spawn(move || rows.iter().for_each(|(result, kind)| check(result, *kind)));
        }
    });
}
