//! The exit status of a lab whose client the user starts.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::process::Stdio;

use serde_json::{Value, json};

use crate::lab::service::ACME;
use crate::lab::sockets::request;
use crate::support;

/// Sends the requests to a new lab, ends its run with a report, and returns its exit status.
fn status_after(options: &[&str], requests: &[&[u8]]) -> i32 {
    let mut command = support::program();
    command.args(["lab", "--port", "0", "--lost", "reset", "--until-report", "--format", "json"]).args(options);
    let mut lab = command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().expect("the lab starts");
    let mut lines = BufReader::new(lab.stdout.take().expect("a pipe")).lines();
    let address: Value = serde_json::from_str(&lines.next().expect("a line").expect("UTF-8")).expect("JSON");
    let address = address["serves"].as_str().expect("a URL").trim_start_matches("http://");

    for request in requests.iter().copied().chain([&request("POST", "/report", "", "completed")[..]]) {
        let mut stream = TcpStream::connect(address).expect("a connection");
        stream.write_all(request).expect("the request is sent");
        _ = stream.read_to_end(&mut Vec::new());
    }

    lines.for_each(drop);
    lab.wait().expect("the lab exits").code().expect("no signal")
}

fn payment(headers: &str) -> Vec<u8> {
    request("POST", "/charges", headers, ACME)
}

#[test]
fn only_a_duplicate_fails_unless_an_option_asks_for_the_verdict() {
    let [keyless, keyed] = [payment(""), payment("idempotency-key: k\r\n")];

    assert_eq!(status_after(&["--fault", "lost-ack"], &[&keyless, &keyless]), 1);
    assert_eq!(status_after(&["--fault", "lost-ack"], &[&keyed, &keyed]), 0);
    assert_eq!(status_after(&["--fault", "lost-request"], &[&keyless]), 0);
    assert_eq!(status_after(&["--fault", "lost-request", "--expect", "1"], &[&keyless]), 1);
}

#[test]
fn a_scenario_can_expect_the_duplicate() {
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("without-client-{}.json", std::process::id()));
    for (outcome, status) in [("quiet-duplicate", 0), ("right", 1)] {
        let scenario = json!({ "strategy": "naive-retry", "fault": "lost-ack", "network": { "latency": "0s" }, "expect": { "outcome": outcome } });
        fs::write(&file, scenario.to_string()).expect("a file");

        let options = ["--scenario", file.to_str().expect("UTF-8")];

        assert_eq!(status_after(&options, &[&payment(""), &payment("")]), status, "{outcome}");
    }
}

#[test]
fn a_duplicate_of_a_test_suite_fails_unless_a_test_has_read_it() {
    let control = |line: &str| {
        format!("{line} HTTP/1.1\r\nhost: 127.0.0.1\r\nconnection: close\r\ncontent-length: 0\r\n\r\n").into_bytes()
    };
    let [reset, read] = [control("POST /retryscope/reset"), control("GET /retryscope/result")];
    let pay = payment("");

    assert_eq!(status_after(&["--fault", "lost-ack"], &[&reset, &pay, &pay]), 1);
    assert_eq!(status_after(&["--fault", "lost-ack"], &[&reset, &pay, &pay, &reset]), 1);
    assert_eq!(status_after(&["--fault", "lost-ack"], &[&reset, &pay, &pay, &read]), 0);
}
