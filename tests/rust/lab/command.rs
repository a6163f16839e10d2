//! `retryscope lab -- COMMAND`: the fault table, output formats, exit statuses and shutdown.
//!
//! The client is this test binary, configured through its environment.

#[cfg(unix)]
mod unix;

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::process::{self, Output, Stdio};
use std::time::Duration;
use std::{env, thread};

use retryscope_tools::lab::save::RecordFile;
use retryscope_tools::lab::session::{Session, SessionOptions, child};
use serde_json::{Value, json};

use crate::lab::mcp::client::Client;
use crate::lab::progress::{Progress, current_run};
use crate::lab::sockets::{PATIENCE, connect, open, request, setup, until};
use crate::support;

/// The environment variable that selects the client's behaviour.
const BEHAVIOUR: &str = "RETRYSCOPE_TEST_BEHAVIOUR";

/// The environment variable that names the run in which a reset must come.
const RESET_RUN: &str = "RETRYSCOPE_TEST_RESET_RUN";

/// How many requests a hasty client makes.
const HASTY: u64 = 500;

/// The client. It makes up to three attempts, and exits 0 if one succeeds.
#[test]
#[ignore = "the client that the other tests start"]
fn client() {
    let Ok(behaviour) = env::var(BEHAVIOUR) else { return };
    let address = env::var("RETRYSCOPE_URL").expect("the lab's address");
    if behaviour == "unreadable" {
        return assert!(!sends(address.trim_start_matches("http://"), "", r#"{"amountCents":0}"#));
    }
    if behaviour == "hasty" {
        // Never reads a response.
        let address = address.trim_start_matches("http://");
        let says = |path: &str, body: &str| {
            let mut stream = TcpStream::connect(address).expect("a connection");
            write!(stream, "POST {path} HTTP/1.1\r\nhost: lab\r\ncontent-length: {}\r\n\r\n{body}", body.len())
                .expect("the request is sent");
            stream
        };
        let _open: Vec<_> = (0..HASTY).map(|_| says("/charges", r#"{"customer":"acme","amountCents":4900}"#)).collect();
        _ = says("/report", "unknown");
        let printed = "a line\n".repeat(5_000) + "the last\n";
        std::io::stdout().write_all(printed.as_bytes()).expect("it is read");
        process::exit(0);
    }
    if behaviour == "resends-on-reset" {
        let is_reset = || {
            let mut stream = TcpStream::connect(address.trim_start_matches("http://")).expect("a connection");
            stream.set_read_timeout(Some(wait_for_reset())).expect("a timeout");
            stream.write_all(&request("POST", "/charges", "", crate::lab::service::ACME)).expect("the request is sent");
            stream.read(&mut [0]).is_err_and(|error| error.kind() == std::io::ErrorKind::ConnectionReset)
        };
        _ = is_reset() && is_reset();
        return;
    }
    if behaviour == "resends-before-stream" {
        return call_tool_until_a_response_begins(address.trim_start_matches("http://").parse().expect("an address"));
    }
    if behaviour == "busy" {
        let run = env::var("RETRYSCOPE_RUN").expect("the run's name");
        loop {
            sends(address.trim_start_matches("http://"), "", &format!(r#"{{"customer":"{run}","amountCents":1}}"#));
        }
    }
    for attempt in 1..=3 {
        let key = match behaviour.as_str() {
            "naive" => String::new(),
            "new-key" => format!("idempotency-key: order-7-{attempt}\r\n"),
            _ => "idempotency-key: order-7\r\n".to_owned(),
        };
        if pays(address.trim_start_matches("http://"), &key) {
            if behaviour == "hangs" {
                thread::sleep(PATIENCE);
            }
            return;
        }
    }
    panic!("out of attempts");
}

/// A reset that must come is awaited. Nothing announces a silent loss, so other runs give up, and pass whenever they
/// do.
fn wait_for_reset() -> Duration {
    let name = current_run().expect("the lab names each run before it starts the client");
    if name == env::var(RESET_RUN).expect("a name") { PATIENCE } else { Duration::from_secs(2) }
}

fn pays(address: &str, key: &str) -> bool {
    sends(address, key, r#"{"customer":"acme","amountCents":4900}"#)
}

fn sends(address: &str, key: &str, body: &str) -> bool {
    let mut stream = TcpStream::connect(address).expect("a connection");
    stream.set_read_timeout(Some(PATIENCE)).expect("a timeout");
    let head = format!("POST /charges HTTP/1.1\r\nhost: lab\r\nconnection: close\r\n{key}");
    write!(stream, "{head}content-length: {}\r\n\r\n{body}", body.len()).expect("the request is sent");
    let mut response = String::new();
    stream.read_to_string(&mut response).is_ok() && response.starts_with("HTTP/1.1 201")
}

/// Runs the lab with that client.
fn lab(options: &[&str], behaviour: &str) -> Output {
    let own = env::current_exe().expect("this program");
    let mut command = support::program();
    command.args(["lab", "--port", "0", "--lost", "reset", "--time-scale", "0.01"]).args(options).arg("--");
    command.arg(own).args(["--ignored", "--exact", "lab::command::client"]).env(BEHAVIOUR, behaviour);
    command.stdin(Stdio::null()).output().expect("the lab runs")
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// Of each run: fault, charges, outcome, attempts, use of keys.
fn facts(table: &Value) -> Vec<(&str, u64, &str, u64, &str)> {
    let runs = table["runs"].as_array().expect("runs").iter();
    runs.map(|run| {
        let printed = |name: &str| run[name].as_str().unwrap_or_default();
        let counted = |name: &str| run[name].as_u64().unwrap_or(u64::MAX);
        (printed("fault"), counted("charges"), printed("outcome"), counted("attempts"), printed("keyUse"))
    })
    .collect()
}

const FAULTS: &str = "none,lost-ack,error-after,unavailable";

#[test]
fn the_table_has_one_row_per_fault() {
    for (behaviour, status, expected) in [
        (
            "naive",
            1,
            [
                ("none", 1, "right", 1, "none"),
                ("lost-ack", 2, "quiet-duplicate", 2, "none"),
                ("error-after", 2, "quiet-duplicate", 2, "none"),
                ("unavailable", 1, "right", 2, "none"),
            ],
        ),
        (
            "new-key",
            1,
            [
                ("none", 1, "right", 1, "same"),
                ("lost-ack", 2, "quiet-duplicate", 2, "new-each-time"),
                ("error-after", 2, "quiet-duplicate", 2, "new-each-time"),
                ("unavailable", 1, "right", 2, "new-each-time"),
            ],
        ),
        (
            "pinned",
            0,
            [
                ("none", 1, "right", 1, "same"),
                ("lost-ack", 1, "right", 2, "same"),
                ("error-after", 1, "right", 2, "same"),
                ("unavailable", 1, "right", 2, "same"),
            ],
        ),
    ] {
        let output = lab(&["--faults", FAULTS, "--format", "json"], behaviour);
        let table: Value = serde_json::from_slice(&output.stdout).expect("JSON");
        assert_eq!(facts(&table), expected, "{behaviour}");
        assert_eq!(output.status.code(), Some(status), "{behaviour}: {}", text(&output.stderr));
        assert_eq!(table["quietDuplicates"], if status == 0 { 0 } else { 2 });
    }
}

#[test]
#[ignore = "slow: its client waits for timeouts in two tables of all faults"]
fn all_faults_include_resets_unless_lost_is_given() {
    let runs = |options: &[&str], reset_run: &str| {
        let mut lab = support::program();
        let _progress = Progress::of(lab.env(RESET_RUN, reset_run));
        lab.args(["lab", "--port", "0", "--time-scale", "0.0001", "--faults", "all", "--format", "json"]).args(options);
        lab.arg("--").arg(env::current_exe().expect("this program")).args([
            "--ignored",
            "--exact",
            "lab::command::client",
        ]);
        let output = lab.env(BEHAVIOUR, "resends-on-reset").output().expect("the lab runs");
        let table: Value = serde_json::from_slice(&output.stdout).expect("JSON");
        let runs =
            table["runs"].as_array().expect("runs").iter().filter(|run| run["fault"].to_string().contains("lost-ack"));
        runs.map(|run| (run["fault"].as_str().expect("a name").to_owned(), run["charges"].as_u64())).collect::<Vec<_>>()
    };
    assert_eq!(
        runs(&[], "lost-ack (reset)"),
        [("lost-ack".to_owned(), Some(1)), ("lost-ack (reset)".to_owned(), Some(2))]
    );
    assert_eq!(runs(&["--lost", "reset"], "lost-ack"), [("lost-ack".to_owned(), Some(2))]);
}

/// An MCP client that gives up once a response has begun, and resends otherwise.
fn call_tool_until_a_response_begins(address: SocketAddr) {
    let client = Client::begin(address);
    let arguments = json!({ "customer": "acme", "amountCents": 4900 });
    let params = json!({ "name": "create_charge", "arguments": arguments });
    let call = json!({ "jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params });
    let response = (0..2).find_map(|_| client.post(&call, "application/json, text/event-stream").ok());
    // The result is of no interest, but leaving at once would cancel the call.
    _ = response.map(|mut response| response.event());
}

#[test]
fn all_faults_reset_an_mcp_call_both_after_and_before_its_headers() {
    let mut lab = support::program();
    lab.args([
        "lab",
        "--port",
        "0",
        "--time-scale",
        "0.0001",
        "--faults",
        "all",
        "--lost",
        "reset",
        "--format",
        "text",
    ]);
    lab.arg("--").arg(env::current_exe().expect("this program")).args(["--ignored", "--exact", "lab::command::client"]);
    let table = text(&lab.env(BEHAVIOUR, "resends-before-stream").output().expect("the lab runs").stdout);

    let rows: Vec<Vec<&str>> = table.lines().map(|line| line.split_whitespace().collect()).collect();
    let lost_ack = rows.iter().position(|row| row.starts_with(&["lost-ack", "1"])).unwrap_or_else(|| panic!("{table}"));
    assert!(rows[lost_ack + 1].starts_with(&["!", "early", "reset", "2"]), "{table}");
}

#[test]
fn help_is_short_and_leads_with_the_main_options() {
    let help = text(&lab(&["--help"], "").stdout);
    let options: Vec<&str> = help.lines().filter_map(|line| line.strip_prefix("      --")?.split(' ').next()).collect();
    assert_eq!(options[..5], ["faults", "expect", "upstream", "count", "match"]);
    assert!(help.lines().count() < 80, "{help}");
    assert!(retryscope_tools::lab::faults::names().all(|name| help.contains(name)), "{help}");
}

#[test]
fn the_table_renders_as_text_markdown_and_junit() {
    let stdout = text(&lab(&["--faults", "none,lost-ack"], "new-key").stdout);
    let rows: Vec<&str> = stdout.lines().skip(2).take(3).map(|row| row.get(..72).unwrap_or(row).trim_end()).collect();
    insta::assert_snapshot!(rows.join("\n"), @r"
      fault         charges  report     outcome         attempts  keys
      none                1  completed  right                  1  1 same
    ! lost-ack            2  completed  quiet duplicate        2  2 new each
    ");
    assert!(stdout.lines().skip(1).all(|line| line.len() <= 80), "{stdout}");
    let page = text(&lab(&["--faults", "lost-ack", "--format", "markdown"], "naive").stdout);
    assert!(page.contains("| lost-ack | 2 | duplicate | completed | quiet duplicate | 2 | 0 (no key) | "), "{page}");
    let xml = text(&lab(&["--faults", FAULTS, "--format", "junit"], "naive").stdout);
    assert!(xml.contains("<testsuite name=\"retryscope lab\" tests=\"4\" failures=\"2\" errors=\"0\">"), "{xml}");
    let why = "<failure message=\"duplicate, charges=2, client reported: completed (quiet duplicate); fault injected \
        into POST /charges\"/>";
    assert_eq!(xml.matches(why).count(), 2, "{xml}");
}

/// A request that is refused before it is a call is in no event and no row.
#[test]
fn invalid_requests_are_reported() {
    let table = text(&lab(&["--faults", "none,lost-ack"], "unreadable").stdout);
    assert!(table.contains("The lab refused 2 requests, the last: amountCents"), "{table}");
    let story = text(&lab(&[], "unreadable").stdout);
    assert_eq!(story.matches("The lab refused 1 request: amountCents").count(), 2, "{story}");
}

/// It might have retried.
#[test]
fn a_client_that_is_cut_off_fails() {
    let ended = |more: &[&str]| {
        let output = lab(&[&["--for", "1s"], more].concat(), "hangs");
        assert_eq!(output.status.code(), Some(1), "{}", text(&output.stderr));
        text(&output.stdout)
    };
    let xml = ended(&["--faults", "none", "--format", "junit"]);
    assert!(xml.contains("<error message=\"the client did not finish within ") && !xml.contains("within 0."), "{xml}");
    let table = ended(&["--faults", "none"]);
    assert!(table.contains("! none ") && table.contains("Warning (none): The lab stopped the client"), "{table}");
    assert!(ended(&[]).contains("The lab stopped the client before it finished"));
}

/// Including the events since the last poll, and those that land at the end.
#[test]
fn each_run_has_a_complete_record() {
    let lab = open(setup("late-commit"));
    let name = format!("retryscope-whole-{}", std::process::id());
    let records = ["", "-2"].map(|number| env::temp_dir().join(format!("{name}{number}.json")));
    let mut session = Session::start(&lab, SessionOptions::default(), child::Output::Kept).expect("no client");
    session.save = Some(RecordFile::begin(&records[0], &lab.engine).expect("a file"));
    let pay = || {
        let mut stream = connect(&lab);
        let body = r#"{"customer":"acme","amountCents":4900}"#;
        stream.write_all(&request("POST", "/charges", "", body)).expect("the request is sent");
        until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 1);
        stream
    };
    let _first = pay();
    session.restart();
    let _second = pay();
    assert_eq!(session.end().charges, 1);
    for (path, last) in records.iter().zip(["sent", "ended"]) {
        let record = std::fs::read_to_string(path).expect("a record");
        assert!(record.lines().last().is_some_and(|line| line.contains(&format!("{last:?}"))), "{record}");
        std::fs::remove_file(path).expect("to tidy up");
    }
}

#[test]
fn requests_sent_just_before_exit_are_counted() {
    let output = lab(&["--format", "json"], "hasty");
    let stdout = text(&output.stdout);
    let result: Value = serde_json::from_str(stdout.lines().last().expect("a line")).expect("JSON");
    let result = &result["result"];
    assert_eq!((result["attempts"].as_u64(), result["report"].as_str()), (Some(HASTY), Some("unknown: escalate")));
    assert_eq!(stdout.matches(r#""reported""#).count(), 1, "it reported once");
    assert!(text(&output.stderr).ends_with("the last\n"));
}

#[test]
fn a_single_run_prints_events_and_then_the_result() {
    let output = lab(&["--fault", "lost-ack", "--format", "json"], "pinned");
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    let lines: Vec<Value> =
        text(&output.stdout).lines().map(|line| serde_json::from_str(line).expect("a line of JSON")).collect();
    let [first, events @ .., last] = lines.as_slice() else { panic!("{lines:?}") };
    assert!(first["serves"].as_str().is_some_and(|url| url.starts_with("http://127.0.0.1:")), "{first}");
    assert!(events.iter().all(|event| event["atMs"].is_u64()), "{events:?}");
    assert_eq!((&last["result"]["charges"], &last["result"]["replays"]), (&1.into(), &1.into()));
    let story = text(&lab(&["--fault", "lost-ack"], "naive").stdout);
    assert!(story.starts_with("The lab serves on http://127.0.0.1:"), "{story}");
    assert!(story.contains("Charges: 2 (duplicate). Report: completed (quiet duplicate). Attempts: 2"), "{story}");
}

#[test]
fn a_scenario_can_expect_an_outcome() {
    let expecting = |test: &str, outcome: &str| {
        let path = env::temp_dir().join(format!("retryscope-{}-{test}.json", std::process::id()));
        let scenario = format!(
            r#"{{"strategy": "naive-retry", "fault": "lost-ack", "network": {{"latency": "0s"}},
                "expect": {{"outcome": "{outcome}"}}}}"#
        );
        std::fs::write(&path, scenario).expect("a file");
        path
    };
    for (outcome, status) in [("quiet-duplicate", 0), ("right", 1)] {
        let file = expecting(outcome, outcome);
        let output = lab(&["--scenario", &file.to_string_lossy()], "naive");
        assert_eq!(output.status.code(), Some(status), "{outcome}: {}", text(&output.stderr));
        std::fs::remove_file(file).expect("it was there");
    }
}

#[test]
fn invalid_options_exit_with_status_2() {
    let refused = |args: &[&str], says: &str| {
        let output = support::program().arg("lab").args(args).output().expect("it runs");
        let printed = text(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{args:?}: {printed}");
        assert!(printed.contains(says), "{args:?}: {printed}");
    };
    refused(&["--port", "0", "--", "/no/such/client"], "/no/such/client cannot be started: there is no such program");
    refused(&["--port", "0", "--format", "junit"], "allowed without it: text, json");
    refused(&["--faults", "all"], "COMMAND");
    refused(&["--any-path", "--keep-host"], "cannot be used with");
    refused(&["--any-path", "--count", "GET /n"], "cannot be used with");
    for options in [["--mcp-stdio", "--count=GET /orders"], ["--watch", "--count=GET /orders"], ["--watch", "--key=id"]]
    {
        refused(&options, "cannot be used with");
    }
    refused(&["--https", "--mcp-stdio"], "cannot be used with");
    refused(&["--count-command", "echo 1"], "allowed with --upstream");
    refused(&["--error-body", "{}"], "allowed with --upstream or --any-path");
    refused(&["--any-path", "--error-body", "@/no/such/error.json"], "/no/such/error.json");
    refused(&["--settle", "1s"], "--count");
    // Status 1 would mean that the client was tested and failed.
    let taken = TcpListener::bind("127.0.0.1:0").and_then(|taken| taken.local_addr().map(|at| (at.port(), taken)));
    let (port, _taken) = taken.expect("a port");
    refused(&["--port", &port.to_string(), "--", "true"], "the port is taken");
}
