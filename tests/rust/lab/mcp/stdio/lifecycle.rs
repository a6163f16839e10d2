//! The stdio proxy with servers that misbehave, written as shell scripts.

use std::process::Stdio;
use std::time::{Duration, Instant};
use std::{fs, thread};

use serde_json::json;

use super::{Lab, PATIENCE, TempDir, acme, lab, wait_for_responses};

/// A killed process lingers until it is scheduled.
fn wait_until_gone(pid: &str, name: &str) {
    let stat = format!("/proc/{}/stat", pid.trim());
    let began = Instant::now();
    while fs::read_to_string(&stat).is_ok_and(|stat| !stat.contains(") Z ")) {
        assert!(began.elapsed() < PATIENCE, "a process survived: {name}");
        thread::sleep(Duration::from_millis(5));
    }
}

/// The client gets an error whether or not its request was intercepted, and shutdown stays quick.
#[test]
#[ignore = "slow: the lab waits several seconds for the missing response"]
fn oversized_and_missing_responses_are_reported() {
    let dir = TempDir::new("long");
    let long = r#"read line; printf '{"result":"'; head -c 4300000 /dev/zero | tr '\0' x; echo "\",\"id\":$0}";"#;
    let script = format!("{} {} cat >/dev/null", long.replace("$0", "7"), long.replace("$0", "1"));
    let mut lab = Lab::start(&dir, &["--", "sh", "-c", &script]);
    lab.send(r#"{"jsonrpc":"2.0","id":7,"method":"resources/read"}"#);
    let response = lab.receive();
    assert_eq!((&response["id"], &response["error"]["code"]), (&json!(7), &json!(-32_600)), "{response}");
    let response = lab.request("tools/call", &acme());
    assert!(response["result"]["isError"] == true && response.to_string().contains("no usable response"), "{response}");
    lab.call("tools/call", &acme());
    let began = Instant::now();
    let output = lab.end().1;
    assert!(began.elapsed() < PATIENCE, "the lab kept waiting for the response: {output}");
    assert!(output.contains("had not responded to 1 request"), "{output}");
}

#[test]
#[ignore = "slow: the lab gives a server several seconds to exit"]
fn a_server_that_does_not_exit_is_killed() {
    let dir = TempDir::new("killed");
    // One server ignores SIGTERM, and the other leaves a child behind.
    for (name, script) in [
        ("deaf", "trap '' TERM; echo $$ >&3; while :; do sleep 1; done"),
        ("left", "sleep 600 & echo $! >&3; exec cat"),
    ] {
        let pid = dir.0.join(name);
        let lab = Lab::start(&dir, &["--", "sh", "-c", &format!("exec 3>{}; {script}", pid.display())]);
        while !fs::read_to_string(&pid).is_ok_and(|pid| pid.ends_with('\n')) {
            thread::sleep(Duration::from_millis(5));
        }
        assert_eq!(lab.end().0, Some(0));
        wait_until_gone(&fs::read_to_string(&pid).unwrap(), name);
    }
}

#[test]
fn the_server_is_killed_if_the_lab_cannot_start() {
    let dir = TempDir::new("refused");
    let pid = dir.0.join("pid");
    let out = dir.0.join("out.json");
    fs::write(&out, "").unwrap();
    let script = format!("echo $$ > {}; exec sleep 600", pid.display());
    let args = ["--mcp-stdio", "--out", out.to_str().expect("UTF-8"), "--", "sh", "-c", &script];
    let mut lab = lab(&dir, &args);
    // A surviving server would keep a pipe open.
    let errors = dir.0.join("errors");
    lab.stdin(Stdio::null()).stdout(Stdio::null()).stderr(fs::File::create(&errors).unwrap());
    assert_eq!(lab.status().unwrap().code(), Some(2));
    let errors = fs::read_to_string(errors).unwrap();
    assert!(errors.contains("out.json: the file already exists"), "{errors}");

    // A surviving server would have written its pid by now.
    thread::sleep(Duration::from_millis(300));
    // The file is empty if the server was killed before writing it.
    let pid = fs::read_to_string(&pid).unwrap_or_default();
    if pid.ends_with('\n') {
        wait_until_gone(&pid, "the server");
    }
}

#[test]
fn a_server_that_exits_or_does_not_exist_is_an_error() {
    let dir = TempDir::new("gone");
    let mut lab = Lab::start(&dir, &["--", "sh", "-c", "read line; exit 3"]);
    lab.send(r#"{"jsonrpc":"2.0","id":1,"method":"ping"}"#);
    assert!(lab.lines.recv_timeout(PATIENCE).is_err(), "it closes its output");
    let (code, output) = lab.end();
    assert!(code == Some(2) && output.contains("the MCP server exited unexpectedly"), "{output}");
    for (args, output) in [
        (&["--mcp-stdio", "--", "/no/such/server"][..], "/no/such/server cannot be started: there is no such program"),
        (&["--match", "create_*"], "--match: allowed with --upstream, --any-path, or --mcp-stdio and a server"),
    ] {
        let out = self::lab(&dir, args).stdin(Stdio::null()).output().unwrap();
        let err = String::from_utf8(out.stderr).expect("UTF-8");
        assert!(out.status.code() == Some(2) && err.contains(output), "{err}");
    }
}

#[test]
fn a_call_and_its_cancellation_reach_the_server_unchanged_and_in_order() {
    let dir = TempDir::new("cancel");
    let record = dir.0.join("run.json");
    // `cat` echoes what it receives, so the test writes the server's response too.
    let args = ["--count-command", "echo 0", "--settle", "10ms", "--out", record.to_str().expect("UTF-8"), "--", "cat"];
    let mut lab = Lab::start(&dir, &args);
    let call = r#"{"id": 1, "jsonrpc":"2.0","method":"tools/call","params":{"name":"a","arguments":{"n":1735126000123456789}}}"#;
    let cancel = r#"{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":1}}"#;
    lab.send(&format!("{call}\n{cancel}"));
    assert_eq!([(); 2].map(|()| lab.lines.recv_timeout(PATIENCE).unwrap()), [call, cancel]);
    lab.send(r#"{"jsonrpc":"2.0","id":1,"result":{"content":[]}}"#);
    wait_for_responses(&record, 1);
    let (code, output) = lab.end();
    assert!(code == Some(0) && output.contains("Intercepted 1 call"), "{output}");
}
