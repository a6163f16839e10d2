//! Tests that need signals or a POSIX shell.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader};
use std::process::Command;
use std::time::Instant;

use retryscope::model::SimDuration;
use rustix::process::{Pid, Signal, kill_process, test_kill_process};

use super::*;
use crate::lab::sockets::charges;
use crate::support;

#[test]
fn a_stopping_client_cannot_write_to_the_next_run() {
    let lab = open(setup("none"));
    // Ignores SIGTERM, so it keeps running through the grace period.
    let script = format!("trap '' TERM; {BEHAVIOUR}=busy exec \"$0\" --ignored --exact lab::command::client");
    let client = ["sh".into(), "-c".into(), script.into(), env::current_exe().expect("this program").into()].to_vec();
    let terms = SessionOptions { within: Some(SimDuration::ms(1)), client, until_report: false };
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

#[test]
fn the_time_of_a_run_begins_with_its_first_request() {
    let lab = open(setup("none"));
    let script = format!("sleep 1; {BEHAVIOUR}=pinned exec \"$0\" --ignored --exact lab::command::client");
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

#[test]
fn each_run_has_a_unique_id() {
    let mut command = support::program();
    command.args(["lab", "--port", "0", "--faults", "none,lost-ack", "--", "sh", "-c", "echo run=$RETRYSCOPE_RUN >&2"]);
    let printed = text(&command.stdin(Stdio::null()).output().expect("the lab runs").stderr);
    let runs: Vec<&str> = printed.lines().filter_map(|line| line.strip_prefix("run=")).collect();
    assert!(runs.len() == 2 && runs[0] != runs[1] && runs.iter().all(|run| run.len() > 9), "{printed}");
}

#[test]
fn the_client_bypasses_http_proxies() {
    let mut command = support::program();
    command.args(["lab", "--port", "0", "--", "sh", "-c", "echo \"$no_proxy $NO_PROXY\" >&2"]);
    let printed =
        text(&command.env_remove("no_proxy").env("NO_PROXY", "internal").output().expect("the lab runs").stderr);
    assert!(printed.contains("internal,127.0.0.1 internal,127.0.0.1\n"), "{printed}");
    command.env("NO_PROXY", "*");
    assert!(text(&command.output().expect("the lab runs").stderr).contains("* *\n"), "a wildcard must stand alone");
}

/// The default limit on macOS is 256.
#[test]
fn the_open_file_limit_is_raised() {
    let script = "ulimit -Sn 64; exec \"$0\" lab --port 0 -- sh -c 'echo allowed=$(ulimit -Sn) >&2'";
    let output = Command::new("sh").args(["-c", script, support::PROGRAM]).output().expect("it runs");
    let printed = text(&output.stderr);
    let allowed = printed.lines().find_map(|line| line.strip_prefix("allowed=")?.parse::<u32>().ok());
    assert!(allowed.is_some_and(|allowed| allowed > 64), "{printed}");
}

/// An ignored SIGCHLD is inherited from the parent.
#[test]
fn client_exit_is_detected_when_sigchld_is_ignored() {
    let script = "trap '' CHLD; exec \"$0\" lab --port 0 --for 2m -- true";
    let output = Command::new("sh").args(["-c", script, support::PROGRAM]).output().expect("it runs");
    assert!(text(&output.stdout).contains("Report: completed"), "{}", text(&output.stdout));
}

/// The exit status matters even without a reader.
#[test]
fn closing_standard_output_does_not_stop_the_client() {
    let (reader, writer) = std::io::pipe().expect("a pipe");
    drop(reader);
    let mut lab = support::program();
    let output =
        lab.args(["lab", "--port", "0", "--", "sh", "-c", "sleep 0.2; echo ended >&2"]).stdout(writer).output();
    let output = output.expect("it runs");
    assert_eq!((output.status.code(), text(&output.stderr).as_str()), (Some(1), "ended\n"));
}

#[test]
fn a_failed_record_write_does_not_stop_the_client() {
    let file = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("too-long.json");
    _ = std::fs::remove_file(&file);
    let requests = r#"for n in 1 2 3 4 5 6 7 8 9; do RETRYSCOPE_TEST_BEHAVIOUR=naive "$CLIENT" --ignored lab::command::client; done >&2; echo ended >&2"#;
    let script = format!("ulimit -f 8; exec \"$0\" lab --port 0 --out \"$1\" -- sh -c '{requests}'");
    let mut lab = Command::new("sh");
    lab.args(["-c", &script, support::PROGRAM]).arg(&file);
    let output = lab.env("CLIENT", env::current_exe().expect("this program")).output().expect("it runs");
    let printed = text(&output.stderr);
    assert!(printed.contains("ended\n"), "{printed}");
    assert!(printed.contains("too-long.json: it cannot be written: File too large"), "{printed}");
    assert_eq!(output.status.code(), Some(2));
}

/// Whether a process exists and is not a zombie.
fn runs(process: Pid) -> bool {
    let stat = std::fs::read_to_string(format!("/proc/{}/stat", process.as_raw_nonzero())).unwrap_or_default();
    test_kill_process(process).is_ok() && !stat.contains(") Z ")
}

#[test]
fn a_signal_stops_the_client_and_its_children() {
    let mut lab = support::program()
        .args(["lab", "--port", "0", "--", "sh", "-c", "sleep 1000 & echo client $! >&2; wait"])
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the lab runs");
    let mut lines = BufReader::new(lab.stderr.take().expect("its errors")).lines();
    let line =
        lines.find_map(|line| line.ok()?.strip_prefix("client ").map(str::to_owned)).expect("it says its number");
    let grandchild = Pid::from_raw(line.trim().parse().expect("a number")).expect("a process");
    assert!(runs(grandchild), "it runs");
    let own = Pid::from_raw(i32::try_from(lab.id()).expect("a number")).expect("a process");
    kill_process(own, Signal::TERM).expect("it is stdout to end");
    let status = lab.wait().expect("it ends");
    assert_eq!(status.code(), Some(128 + 15));
    let started = Instant::now();
    while runs(grandchild) {
        assert!(started.elapsed() < PATIENCE, "what the client started still runs");
        thread::yield_now();
    }
    let mut stdout = String::new();
    lab.stdout.take().expect("its output").read_to_string(&mut stdout).expect("text");
    assert!(stdout.contains("Charges: 0 (missing). Report: none seen"), "{stdout}");
}

#[test]
fn a_signal_sets_the_exit_status_without_a_client() {
    let mut lab = support::program();
    let mut lab = lab.args(["lab", "--port", "0"]).stdout(Stdio::piped()).spawn().expect("the lab runs");
    let mut lines = BufReader::new(lab.stdout.take().expect("its output")).lines();
    assert!(lines.next().is_some_and(|line| line.is_ok()), "it serves");
    kill_process(Pid::from_child(&lab), Signal::TERM).expect("it is stdout to end");
    assert_eq!(lab.wait().expect("it ends").code(), Some(128 + 15));
}
