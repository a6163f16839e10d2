//! The lab's control API, with the mock service and with an upstream.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::process::{Child, Stdio};

use serde_json::{Value, json};

use crate::probe::service::Service;
use crate::support;

struct Lab {
    process: Child,
    host: String,
}

impl Lab {
    fn start(args: &[&str]) -> Self {
        let mut command = support::program();
        command.args(["lab", "--port=0", "--format=json", "--lost=reset"]).args(args).stdout(Stdio::piped());
        let mut process = command.spawn().unwrap();
        let mut lines = BufReader::new(process.stdout.take().unwrap()).lines();
        let address = lines.next().unwrap().unwrap();
        let host = address.split("http://").nth(1).unwrap().split(['"', '/']).next().unwrap().to_owned();
        std::thread::spawn(move || lines.map_while(Result::ok).count());
        Self { process, host }
    }

    /// The status and body; status 0 if the connection was reset.
    fn send(&self, route: &str, header: &str, body: &str) -> (u16, Value) {
        let mut stream = TcpStream::connect(&self.host).unwrap();
        let host = if header.starts_with("host:") { String::new() } else { format!("host: {}\r\n", self.host) };
        let length = body.len();
        let request = format!(
            "{route} HTTP/1.1\r\n{host}{header}\r\nconnection: close\r\ncontent-length: {length}\r\n\r\n{body}"
        );
        stream.write_all(request.as_bytes()).unwrap();
        let mut response = String::new();
        _ = stream.read_to_string(&mut response);
        let Some((head, body)) = response.split_once("\r\n\r\n") else { return (0, Value::Null) };
        (head[9..12].parse().unwrap(), serde_json::from_str(body).unwrap_or_default())
    }

    fn post(&self, route: &str, body: &str) -> (u16, Value) {
        self.send(&format!("POST /retryscope/{route}"), "accept: */*", body)
    }

    fn result(&self) -> Value {
        self.send("GET /retryscope/result", "accept: */*", "").1
    }

    /// A client that tries three times.
    fn pay(&self, customer: &str, key: Option<&str>) {
        let header = key.map_or("accept: */*".to_owned(), |key| format!("idempotency-key: {key}"));
        let body = json!({ "customer": customer, "amountCents": 1, "item": "book" }).to_string();
        assert!((0..3).any(|_| (200..300).contains(&self.send("POST /charges", &header, &body).0)));
    }

    #[track_caller]
    fn assert_result(&self, passed: bool, charges: usize, attempts: usize) {
        let result = self.result();
        assert!(
            result["passed"] == passed && result["charges"] == charges && result["attempts"] == attempts,
            "{result}"
        );
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        _ = self.process.kill();
        _ = self.process.wait();
    }
}

#[test]
fn each_test_gets_its_own_fault_and_ledger() {
    let service = Service::start(&[]);
    let upstream = ["--upstream", service.url.trim_end_matches("/orders"), "--count=GET /orders"];
    for args in [&[][..], &upstream] {
        let lab = Lab::start(args);
        for (key, charges) in [(Some("a"), 1), (None, 2), (Some("b"), 1)] {
            assert_eq!(lab.post("reset", r#"{"fault":"lost-ack"}"#), (200, json!({ "fault": "lost-ack" })));
            lab.pay("acme", key);
            lab.assert_result(charges == 1, charges, 2);
        }
        // The client is done before the copy arrives.
        lab.post("reset", r#"{"fault":"redelivery"}"#);
        lab.pay("acme", None);
        lab.assert_result(false, 2, 1);
    }
    assert_eq!(service.rows.lock().len(), 6);
}

#[test]
fn a_reset_restores_the_command_line_fault_and_clears_an_armed_one() {
    let lab = Lab::start(&["--fault=lost-ack"]);
    lab.post("reset", r#"{"fault":"none"}"#);
    lab.pay("acme", None);
    lab.assert_result(true, 1, 1);
    lab.post("fault", r#"{"fault":"concurrent"}"#);
    lab.post("reset", "");
    lab.pay("acme", None);
    lab.assert_result(false, 2, 2);
}

#[test]
fn plans_and_later_faults_can_be_armed() {
    let lab = Lab::start(&[]);
    let plan = r#"{"fault":[{"call":1,"response":"lose"},{"call":2,"response":"lose"}]}"#;
    assert_eq!(lab.post("fault", plan).0, 200);
    lab.pay("ann", Some("a"));
    lab.assert_result(true, 1, 3);
    assert_eq!(lab.post("fault", plan).0, 409);
    lab.post("fault", r#"{"fault":"lost-ack"}"#);
    lab.pay("bob", None);
    lab.assert_result(false, 3, 5);
}

#[test]
fn every_named_fault_counts_as_injected() {
    let lab = Lab::start(&["--time-scale=0.0001"]);
    for fault in retryscope_tools::lab::faults::names() {
        assert_eq!(lab.post("reset", &json!({ "fault": fault }).to_string()).0, 200);
        let pay = || lab.send("POST /charges", "idempotency-key: a", r#"{"customer":"acme","amountCents":1}"#).0;
        assert!((0..1_000).any(|_| (200..300).contains(&pay())), "{fault}");
        assert_eq!(lab.result()["failure"], Value::Null, "{fault}");
    }
}

#[test]
fn an_untested_run_does_not_pass() {
    let lab = Lab::start(&[]);
    lab.assert_result(false, 0, 0);
    lab.pay("acme", None);
    lab.post("fault", r#"{"fault":"lost-ack"}"#);
    lab.assert_result(false, 1, 1);
    lab.post("reset", r#"{"fault":[{"call":2,"response":"lose"}]}"#);
    lab.pay("acme", None);
    assert_eq!(lab.result()["failure"], "the fault was never injected, so nothing was tested");
}

#[test]
fn bad_input_names_the_field_and_changes_nothing() {
    let lab = Lab::start(&[]);
    lab.pay("acme", None);
    let cases = [
        ("fault", "", "fault"),
        ("reset", r#"{"fault":"lost-akc"}"#, "fault"),
        ("reset", r#"{"fault":7}"#, "fault"),
        ("reset", r#"{"falut":"none"}"#, "falut"),
        ("fault", r#"{"fault":[{"call":0}]}"#, "fault[0].call"),
        ("reset", "{", "body"),
        ("reset?fault=lost-ack", "", "fault"),
    ];
    for (route, body, field) in cases {
        let (status, error) = lab.post(route, body);
        assert!(status == 400 && error["field"] == field, "{body}: {status} {error}");
    }
    assert_eq!([lab.post("result", "").0, lab.post("rest", "").0], [405, 404]);
    lab.assert_result(true, 1, 1);
}

#[test]
fn cross_origin_requests_are_refused() {
    let lab = Lab::start(&[]);
    lab.pay("acme", None);
    for header in ["origin: http://page.invalid", "origin: null", "sec-fetch-site: same-site", "host: page.invalid"] {
        for route in ["POST /retryscope/reset", "GET /retryscope/result", "OPTIONS /retryscope/fault"] {
            assert_eq!(lab.send(route, header, "").0, 403, "{route} {header}");
        }
    }
    lab.assert_result(true, 1, 1);
    assert_eq!(lab.send("POST /retryscope/reset", &format!("origin: http://{}", lab.host), "").0, 200);
}

#[cfg(unix)]
#[test]
fn a_reset_cannot_hide_a_failure_from_the_exit_status() {
    for (reads_result, suite_status, expected) in [(true, "0", 0), (true, "1", 1), (false, "0", 1)] {
        // The test command waits for its exit status, while this test makes its requests.
        let status_file = Service::start(&[]).dir.join("status");
        let script =
            r#"touch "$0.ready"; until [ -s "$0" ]; do kill -0 $PPID || exit; sleep 0.05; done; exit $(cat "$0")"#;
        let mut lab = Lab::start(&["--fault=lost-ack", "--", "sh", "-c", script, status_file.to_str().unwrap()]);
        while !status_file.with_extension("ready").exists() {
            assert!(lab.process.try_wait().unwrap().is_none());
            std::thread::sleep(std::time::Duration::from_millis(10));
        }
        for key in [None, Some("a")] {
            lab.post("reset", "");
            lab.pay("acme", key);
            if reads_result {
                assert_eq!(lab.result()["passed"], key.is_some());
            }
        }
        std::fs::write(status_file, suite_status).unwrap();
        assert_eq!(lab.process.wait().unwrap().code(), Some(expected), "{reads_result} {suite_status}");
    }
}
