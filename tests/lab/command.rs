//! A client of one's own under `retryscope lab`: the table, its forms, the exit status, and how all of it ends.
//!
//! The client is this very program, told by its environment what to do.

use std::collections::BTreeSet;
use std::env;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Command, Output, Stdio};
use std::thread;
use std::time::Instant;

use retryscope::lab::child;
use retryscope::lab::save::RecordFile;
use retryscope::lab::session::{Session, SessionOptions};
use retryscope::model::Span;
use rustix::process::{Pid, Signal, kill_process, test_kill_process};
use serde_json::Value;

use crate::wire::{PATIENCE, charges, connect, open, request, setup, until};

/// What tells the client how it retries: a word in its environment.
const MANNER: &str = "RETRYSCOPE_TEST_MANNER";

/// How many requests a hasty client makes.
const HASTY: u64 = 500;

/// Not a test of its own: the client. It tries three times, and says by its exit status whether it was paid.
#[test]
#[ignore = "the client that the other tests start"]
fn client() {
    let Ok(manner) = env::var(MANNER) else { return };
    let address = env::var("RETRYSCOPE_URL").expect("the lab's address");
    if manner == "unreadable" {
        return assert!(!sends(address.trim_start_matches("http://"), "", r#"{"amountCents":0}"#));
    }
    if manner == "hasty" {
        // It waits for no answer, not even to its report.
        let address = address.trim_start_matches("http://");
        let says = |path: &str, body: &str| {
            let mut stream = TcpStream::connect(address).expect("the lab serves");
            write!(stream, "POST {path} HTTP/1.1\r\nhost: lab\r\ncontent-length: {}\r\n\r\n{body}", body.len())
                .expect("it takes the request");
            stream
        };
        let _open: Vec<_> = (0..HASTY).map(|_| says("/charges", r#"{"customer":"acme","amountCents":4900}"#)).collect();
        _ = says("/report", "unknown");
        let said = "a line\n".repeat(5_000) + "the last\n";
        std::io::stdout().write_all(said.as_bytes()).expect("it is read");
        std::process::exit(0);
    }
    if manner == "busy" {
        let run = env::var("RETRYSCOPE_RUN").expect("the run's name");
        loop {
            sends(address.trim_start_matches("http://"), "", &format!(r#"{{"customer":"{run}","amountCents":1}}"#));
        }
    }
    for attempt in 1..=3 {
        let key = match manner.as_str() {
            "naive" => String::new(),
            "new-key" => format!("idempotency-key: order-7-{attempt}\r\n"),
            _ => "idempotency-key: order-7\r\n".to_owned(),
        };
        if pays(address.trim_start_matches("http://"), &key) {
            if manner == "hangs" {
                thread::sleep(PATIENCE);
            }
            return;
        }
    }
    panic!("out of attempts");
}

fn pays(address: &str, key: &str) -> bool {
    sends(address, key, r#"{"customer":"acme","amountCents":4900}"#)
}

fn sends(address: &str, key: &str, body: &str) -> bool {
    let mut stream = TcpStream::connect(address).expect("the lab serves");
    stream.set_read_timeout(Some(PATIENCE)).expect("a timeout");
    let head = format!("POST /charges HTTP/1.1\r\nhost: lab\r\nconnection: close\r\n{key}");
    write!(stream, "{head}content-length: {}\r\n\r\n{body}", body.len()).expect("it takes the request");
    let mut answer = String::new();
    stream.read_to_string(&mut answer).is_ok() && answer.starts_with("HTTP/1.1 201")
}

/// The lab with such a client.
fn lab(options: &[&str], manner: &str) -> Output {
    let own = env::current_exe().expect("this program");
    let mut command = Command::new(env!("CARGO_BIN_EXE_retryscope"));
    command.args(["lab", "--port", "0", "--lost", "reset", "--time-scale", "0.01"]).args(options).arg("--");
    command.arg(own).args(["--ignored", "--exact", "command::client"]).env(MANNER, manner);
    command.stdin(Stdio::null()).output().expect("the lab runs")
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// Of each run: fault, charges, outcome, attempts, use of keys.
fn facts(table: &Value) -> Vec<(&str, u64, &str, u64, &str)> {
    let runs = table["runs"].as_array().expect("runs").iter();
    runs.map(|run| {
        let said = |name: &str| run[name].as_str().unwrap_or_default();
        let counted = |name: &str| run[name].as_u64().unwrap_or(u64::MAX);
        (said("fault"), counted("charges"), said("outcome"), counted("attempts"), said("keyUse"))
    })
    .collect()
}

const FAULTS: &str = "none,lost-ack,error-after,unavailable";

#[test]
fn the_table_says_what_a_client_did_under_each_fault() {
    for (manner, status, expected) in [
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
        let ran = lab(&["--faults", FAULTS, "--format", "json"], manner);
        let table: Value = serde_json::from_slice(&ran.stdout).expect("JSON");
        assert_eq!(facts(&table), expected, "{manner}");
        assert_eq!(ran.status.code(), Some(status), "{manner}: {}", text(&ran.stderr));
        assert_eq!(table["quietDuplicates"], if status == 0 { 0 } else { 2 });
    }
}

#[test]
fn the_table_is_read_by_people_pages_and_build_servers() {
    let told = text(&lab(&["--faults", "none,lost-ack"], "new-key").stdout);
    let rows: Vec<&str> = told.lines().skip(2).take(3).map(|row| row.get(..72).unwrap_or(row).trim_end()).collect();
    insta::assert_snapshot!(rows.join("\n"), @r"
      fault         charges  report     outcome         attempts  keys
      none                1  completed  right                  1  1 same
    ! lost-ack            2  completed  quiet duplicate        2  2 new each
    ");
    assert!(told.lines().skip(1).all(|line| line.len() <= 80), "{told}");
    let page = text(&lab(&["--faults", "lost-ack", "--format", "markdown"], "naive").stdout);
    assert!(page.contains("| lost-ack | 2 | duplicate | completed | quiet duplicate | 2 | 0 (no key) | "), "{page}");
    let xml = text(&lab(&["--faults", FAULTS, "--format", "junit"], "naive").stdout);
    assert!(xml.contains("<testsuite name=\"retryscope lab\" tests=\"4\" failures=\"2\" errors=\"0\">"), "{xml}");
    let why = "<failure message=\"duplicate, charges=2, client said: completed (quiet duplicate)\"/>";
    assert_eq!(xml.matches(why).count(), 2, "{xml}");
}

/// A request that is refused before it is a call is in no event and no row.
#[test]
fn what_the_service_could_not_read_is_told() {
    let table = text(&lab(&["--faults", "none,lost-ack"], "unreadable").stdout);
    assert!(table.contains("The service refused 2 requests, the last: amountCents"), "{table}");
    let story = text(&lab(&[], "unreadable").stdout);
    assert_eq!(story.matches("The service refused 1 request: amountCents").count(), 2, "{story}");
}

/// What it would have done nobody knows: it may have paid once more.
#[test]
fn a_client_that_the_lab_has_to_end_has_not_passed() {
    let ended = |more: &[&str]| {
        let ran = lab(&[&["--for", "1s"], more].concat(), "hangs");
        assert_eq!(ran.status.code(), Some(1), "{}", text(&ran.stderr));
        text(&ran.stdout)
    };
    let xml = ended(&["--faults", "none", "--format", "junit"]);
    assert!(xml.contains("<error message=\"the client did not end within 1."), "{xml}");
    let table = ended(&["--faults", "none"]);
    assert!(table.contains("! none ") && table.contains("Mind, under none: The lab ended the client"), "{table}");
    assert!(ended(&[]).contains("The lab ended the client, which had not come to its end"));
}

#[test]
fn a_client_that_is_being_ended_does_not_reach_the_fresh_ledger() {
    let lab = open(setup("none"));
    // It does not hear that it is to end, and so has its two seconds.
    let script = format!("trap '' TERM; {MANNER}=busy exec \"$0\" --ignored --exact command::client");
    let client = ["sh".into(), "-c".into(), script.into(), env::current_exe().expect("this program").into()].to_vec();
    let terms = SessionOptions { within: Some(Span::ms(1)), client, until_report: false };
    let mut session = Session::start(&lab, terms, child::Output::Kept).expect("a client");
    until(&lab, |lab| charges(lab) > 0);
    assert!(!session.poll_ended() && session.is_ending());
    session.restart();
    until(&lab, |lab| charges(lab) > 20);
    let whose = lab.engine.inspect(|live, _| {
        let args = live.charges().iter().filter_map(|entry| live.charge(entry.charge)).map(|charge| charge.args);
        args.map(|args| args.customer().map(|customer| customer.to_string())).collect::<BTreeSet<_>>()
    });
    assert_eq!(whose.len(), 1, "{whose:?}");
}

/// Before its first request a client only starts.
#[test]
fn the_time_of_a_run_begins_with_its_first_request() {
    let lab = open(setup("none"));
    let script = format!("sleep 1; {MANNER}=pinned exec \"$0\" --ignored --exact command::client");
    let client = ["sh".into(), "-c".into(), script.into(), env::current_exe().expect("this program").into()].to_vec();
    let began = Instant::now();
    let terms = SessionOptions { client, ..SessionOptions::default() };
    let mut session = Session::start(&lab, terms, child::Output::Kept).expect("a client");
    while !session.poll_ended() {
        thread::yield_now();
    }
    let result = session.end();
    let all = began.elapsed().as_millis();
    assert!(result.charges == 1 && u128::from(result.wall_ms) + 1_000 <= all, "{} of {all} ms", result.wall_ms);
}

/// Also what happened since the lab last looked, and what still landed in the end.
#[test]
fn the_record_of_each_run_is_whole() {
    let lab = open(setup("late-commit"));
    let name = format!("retryscope-whole-{}", std::process::id());
    let records = ["", "-2"].map(|number| env::temp_dir().join(format!("{name}{number}.json")));
    let mut session = Session::start(&lab, SessionOptions::default(), child::Output::Kept).expect("no client");
    session.save = Some(RecordFile::begin(&records[0], &lab.engine).expect("a file"));
    let pay = || {
        let mut stream = connect(&lab);
        let body = r#"{"customer":"acme","amountCents":4900}"#;
        stream.write_all(&request("POST", "/charges", "", body)).expect("it takes the request");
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

/// Whatever it had sent and said by then counts, though the lab comes to it later.
#[test]
fn a_client_that_waits_for_nothing_is_heard_to_its_end() {
    let ran = lab(&["--format", "json"], "hasty");
    let told = text(&ran.stdout);
    let result: Value = serde_json::from_str(told.lines().last().expect("a line")).expect("JSON");
    let result = &result["result"];
    assert_eq!((result["attempts"].as_u64(), result["report"].as_str()), (Some(HASTY), Some("unknown: escalate")));
    assert_eq!(told.matches(r#""reported""#).count(), 1, "it reported once");
    assert!(text(&ran.stderr).ends_with("the last\n"));
}

#[test]
fn each_run_has_a_value_for_keys_of_its_own() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_retryscope"));
    command.args(["lab", "--port", "0", "--faults", "none,lost-ack", "--", "sh", "-c", "echo run=$RETRYSCOPE_RUN >&2"]);
    let said = text(&command.stdin(Stdio::null()).output().expect("the lab runs").stderr);
    let runs: Vec<&str> = said.lines().filter_map(|line| line.strip_prefix("run=")).collect();
    assert!(runs.len() == 2 && runs[0] != runs[1] && runs.iter().all(|run| run.len() > 9), "{said}");
}

#[test]
fn no_proxy_stands_between_a_client_and_the_lab() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_retryscope"));
    command.args(["lab", "--port", "0", "--", "sh", "-c", "echo $no_proxy $NO_PROXY >&2"]);
    let said = text(&command.env_remove("no_proxy").env("NO_PROXY", "internal").output().expect("the lab runs").stderr);
    assert!(said.contains("internal,127.0.0.1 internal,127.0.0.1\n"), "{said}");
}

#[test]
fn one_run_tells_its_events_and_ends_with_its_result() {
    let ran = lab(&["--fault", "lost-ack", "--format", "json"], "pinned");
    assert_eq!(ran.status.code(), Some(0), "{}", text(&ran.stderr));
    let lines: Vec<Value> =
        text(&ran.stdout).lines().map(|line| serde_json::from_str(line).expect("a line of JSON")).collect();
    let [first, events @ .., last] = lines.as_slice() else { panic!("{lines:?}") };
    assert!(first["serves"].as_str().is_some_and(|url| url.starts_with("http://127.0.0.1:")), "{first}");
    assert!(events.iter().all(|event| event["atMs"].is_u64()), "{events:?}");
    assert_eq!((&last["result"]["charges"], &last["result"]["replays"]), (&1.into(), &1.into()));
    let story = text(&lab(&["--fault", "lost-ack"], "naive").stdout);
    assert!(story.starts_with("The lab serves on http://127.0.0.1:"), "{story}");
    assert!(story.contains("Charges: 2 (duplicate). Report: completed (quiet duplicate). Attempts: 2"), "{story}");
}

#[test]
fn a_file_says_what_its_client_must_come_to() {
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
        let ran = lab(&["--scenario", &file.to_string_lossy()], "naive");
        assert_eq!(ran.status.code(), Some(status), "{outcome}: {}", text(&ran.stderr));
        std::fs::remove_file(file).expect("it was there");
    }
}

#[test]
fn what_cannot_be_done_is_refused_in_a_sentence() {
    let refused = |args: &[&str], says: &str| {
        let ran = Command::new(env!("CARGO_BIN_EXE_retryscope")).arg("lab").args(args).output().expect("it runs");
        let said = text(&ran.stderr);
        assert_eq!(ran.status.code(), Some(2), "{args:?}: {said}");
        assert!(said.contains(says), "{args:?}: {said}");
    };
    refused(&["--port", "0", "--", "/no/such/client"], "/no/such/client cannot be started: there is no such program");
    refused(&["--port", "0", "--format", "junit"], "allowed without it: text, json");
    refused(&["--faults", "all"], "COMMAND");
    // Nothing would be done about them.
    for alone in ["--mcp-stdio", "--watch"] {
        for option in ["--count=GET /orders", "--key=id"] {
            refused(&[alone, option], "cannot be used with");
        }
    }
    // 1 would say that the client was tried, and charged twice.
    let taken = TcpListener::bind("127.0.0.1:0").and_then(|taken| taken.local_addr().map(|at| (at.port(), taken)));
    let (port, _taken) = taken.expect("a port");
    refused(&["--port", &port.to_string(), "--", "true"], "the port is taken");
}

/// macOS allows 256 files, and a hall of phones or a load test are more.
#[test]
fn where_few_files_may_be_open_it_asks_for_as_many_as_it_has_connections() {
    let script = "ulimit -Sn 64; exec \"$0\" lab --port 0 -- sh -c 'echo allowed=$(ulimit -Sn) >&2'";
    let ran = Command::new("sh").args(["-c", script, env!("CARGO_BIN_EXE_retryscope")]).output().expect("it runs");
    let said = text(&ran.stderr);
    let allowed = said.lines().find_map(|line| line.strip_prefix("allowed=")?.parse::<u32>().ok());
    assert!(allowed.is_some_and(|allowed| allowed > 64), "{said}");
}

/// Some programs ignore the end of their children, and hand that on to whatever they start.
#[test]
fn the_end_of_a_client_is_heard_whoever_started_the_lab() {
    let script = "trap '' CHLD; exec \"$0\" lab --port 0 --for 20s -- true";
    let ran = Command::new("sh").args(["-c", script, env!("CARGO_BIN_EXE_retryscope")]).output().expect("it runs");
    assert!(text(&ran.stdout).contains("Report: completed"), "{}", text(&ran.stdout));
}

/// What a client comes to stands in the exit status, whether or not anyone reads the lines.
#[test]
fn a_reader_who_goes_away_ends_no_client() {
    let (reader, writer) = std::io::pipe().expect("a pipe");
    drop(reader);
    let mut lab = Command::new(env!("CARGO_BIN_EXE_retryscope"));
    let ran = lab.args(["lab", "--port", "0", "--", "sh", "-c", "sleep 0.2; echo ended >&2"]).stdout(writer).output();
    let ran = ran.expect("it runs");
    assert_eq!((ran.status.code(), text(&ran.stderr).as_str()), (Some(1), "ended\n"));
}

/// A disk that is full, or a file that may not grow, is no reason to end a client.
#[test]
fn a_record_that_cannot_be_written_any_more_ends_no_client() {
    let file = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("too-long.json");
    _ = std::fs::remove_file(&file);
    let requests = r#"for n in 1 2 3 4 5 6 7 8 9; do RETRYSCOPE_TEST_MANNER=naive "$CLIENT" --ignored client; done >&2; echo ended >&2"#;
    let script = format!("ulimit -f 8; exec \"$0\" lab --port 0 --out \"$1\" -- sh -c '{requests}'");
    let mut lab = Command::new("sh");
    lab.args(["-c", &script, env!("CARGO_BIN_EXE_retryscope")]).arg(&file);
    let ran = lab.env("CLIENT", env::current_exe().expect("this program")).output().expect("it runs");
    let said = text(&ran.stderr);
    assert!(said.contains("ended\n"), "{said}");
    assert!(said.contains("too-long.json: it cannot be written: File too large"), "{said}");
    assert_eq!(ran.status.code(), Some(2));
}

/// Whether a process runs: one that has ended and that nobody has asked after does not.
fn runs(process: Pid) -> bool {
    let stat = std::fs::read_to_string(format!("/proc/{}/stat", process.as_raw_nonzero())).unwrap_or_default();
    test_kill_process(process).is_ok() && !stat.contains(") Z ")
}

#[test]
fn a_signal_ends_the_lab_and_the_client_and_all_that_it_started() {
    let mut lab = Command::new(env!("CARGO_BIN_EXE_retryscope"))
        .args(["lab", "--port", "0", "--", "sh", "-c", "sleep 1000 & echo client $! >&2; wait"])
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the lab runs");
    let mut lines = BufReader::new(lab.stderr.take().expect("its errors")).lines();
    let line =
        lines.find_map(|line| line.ok()?.strip_prefix("client ").map(str::to_owned)).expect("it says its number");
    let below = Pid::from_raw(line.trim().parse().expect("a number")).expect("a process");
    assert!(runs(below), "it runs");
    let own = Pid::from_raw(i32::try_from(lab.id()).expect("a number")).expect("a process");
    kill_process(own, Signal::TERM).expect("it is told to end");
    let status = lab.wait().expect("it ends");
    assert_eq!(status.code(), Some(128 + 15));
    let asked = Instant::now();
    while runs(below) {
        assert!(asked.elapsed() < PATIENCE, "what the client started still runs");
        thread::yield_now();
    }
    let mut told = String::new();
    lab.stdout.take().expect("its output").read_to_string(&mut told).expect("text");
    assert!(told.contains("Charges: 0 (missing). Report: none seen"), "{told}");
}

#[test]
fn a_signal_gives_its_status_where_there_is_no_client_too() {
    let mut lab = Command::new(env!("CARGO_BIN_EXE_retryscope"));
    let mut lab = lab.args(["lab", "--port", "0"]).stdout(Stdio::piped()).spawn().expect("the lab runs");
    let mut lines = BufReader::new(lab.stdout.take().expect("its output")).lines();
    assert!(lines.next().is_some_and(|line| line.is_ok()), "it serves");
    kill_process(Pid::from_child(&lab), Signal::TERM).expect("it is told to end");
    assert_eq!(lab.wait().expect("it ends").code(), Some(128 + 15));
}
