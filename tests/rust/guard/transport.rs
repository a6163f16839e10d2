//! Large messages, and what the server leaves behind.

use std::io::{Read as _, Write as _};
use std::process::Stdio;
use std::time::{Duration, Instant};
use std::{fs, thread};

use serde_json::json;

use crate::guard::harness::{Setup, TIMEOUT, assert_replay, mail, success};
use crate::guard::stopped_clock::skip_runner_output;

const MIB: usize = 1024 * 1024;

/// As the TypeScript SDK writes it, with the id last.
fn large_result(id: &serde_json::Value, bytes: usize) -> String {
    format!(
        r#"{{"result":{{"content":[{{"type":"text","text":"{}"}}]}},"jsonrpc":"2.0","id":{id}}}"#,
        "x".repeat(bytes)
    )
}

#[test]
#[ignore = "slow: it passes 64 MiB through the guard"]
fn a_large_read_passes_unchanged_without_being_held() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let (id, _) = guard.forwarded("read", &json!({}));
    let line = large_result(&id.into(), 64 * MIB);
    guard.server_sends(&line);
    assert_eq!(guard.client_line(), line);
    if let Ok(status) = fs::read_to_string(format!("/proc/{}/status", guard.process.id())) {
        let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap();
        assert!(peak.trim_end_matches("kB").trim().parse::<usize>().unwrap() * 1024 < 48 * MIB, "{peak}");
    }
}

#[test]
fn a_large_read_passes_while_a_write_is_running_and_a_large_write_is_recorded() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let write = guard.times_out("send", &mail("hi"));
    for bytes in [MIB, 17 * MIB] {
        let (id, _) = guard.forwarded("read", &json!({}));
        let line = large_result(&id.into(), bytes);
        guard.server_sends(&line);
        assert_eq!(guard.client_line(), line);
    }
    guard.server_sends(&large_result(&write["id"], MIB));
    guard.assert_quiet();
    assert_replay(&guard.intercepted("send", &mail("hi")), &"x".repeat(MIB));
    guard.completes("send", &mail("hi"), &success("sent"));
}

#[test]
fn a_background_job_outlives_a_clean_exit() {
    for redirection in [">/dev/null", ""] {
        let setup = Setup::new();
        let server = format!("(while [ ! -e go ]; do sleep 0.05; done; touch done) {redirection} & cat");
        let mut program = setup.program();
        program.args(["--", "sh", "-c", &server]).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut guard = program.spawn().unwrap();
        // The server echoes a message, which shows that it has started its job.
        writeln!(guard.stdin.as_mut().unwrap(), r#"{{"method":"marker"}}"#).unwrap();
        skip_runner_output(guard.stdout.as_mut().unwrap()).read_exact(&mut [0]).unwrap();
        guard.stdin = None;
        assert_eq!(guard.wait().unwrap().code(), Some(0));
        fs::write(setup.directory.join("go"), "").unwrap();
        let started = Instant::now();
        while !setup.directory.join("done").exists() {
            assert!(started.elapsed() < TIMEOUT, "the job was killed");
            thread::sleep(Duration::from_millis(20));
        }
    }
}

#[test]
fn a_server_that_ignores_the_end_of_its_input_is_terminated() {
    let setup = Setup::with_system_clock();
    // The output only ends when every process that holds it has gone.
    let output = setup.program().args(["--", "sh", "-c", "sleep 1000; :"]).stdin(Stdio::null()).output().unwrap();
    assert_eq!(output.status.code(), Some(0));
}
