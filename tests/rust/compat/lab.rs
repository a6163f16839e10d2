//! The lab's routes and its JSON result.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::process::{Child, ChildStdout, Stdio};
use std::time::Duration;

use serde::Deserialize;
use serde_json::Value;

use crate::compat::json::differences;
use crate::compat::{program, read_lines};
use crate::support::releases;

const PAYMENT: &str = r#"{"customer":"acme","amountCents":4900}"#;

#[derive(Deserialize)]
struct Exchange {
    method: String,
    path: String,
    headers: BTreeMap<String, String>,
    body: String,
    status: u16,
    /// `null` if the response is not JSON.
    json: Value,
}

struct Lab {
    process: Child,
    output: BufReader<ChildStdout>,
    address: String,
}

impl Lab {
    fn start(options: &[&str]) -> Self {
        let mut command = program(releases::latest());
        command.args(["lab", "--port", "0", "--for", "10m", "--format", "json"]).args(options);
        let mut process = command.stdout(Stdio::piped()).spawn().unwrap();
        let mut output = BufReader::new(process.stdout.take().unwrap());
        let mut line = String::new();
        output.read_line(&mut line).unwrap();
        let first: Value = serde_json::from_str(&line).unwrap();
        let address = first["serves"].as_str().unwrap().trim_start_matches("http://").to_owned();
        Self { process, output, address }
    }

    /// Sends a request, and returns the raw response or `None` if the connection was reset.
    fn send(&self, target: &str, headers: &BTreeMap<String, String>, body: &str) -> Option<String> {
        let mut stream = TcpStream::connect(&self.address).unwrap();
        stream.set_read_timeout(Some(Duration::from_mins(1))).unwrap();
        let mut lines = vec![format!("{target} HTTP/1.1"), format!("Host: {}", self.address)];
        lines.extend(headers.iter().map(|(name, value)| format!("{name}: {value}")));
        lines.push(format!("Content-Length: {}\r\nConnection: close\r\n\r\n{body}", body.len()));
        stream.write_all(lines.join("\r\n").as_bytes()).unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).ok().map(|_| response)
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        _ = self.process.kill();
        _ = self.process.wait();
    }
}

#[test]
fn routes_respond_as_before() {
    let release = releases::latest();
    let lab = Lab::start(&[]);
    let mut changes = Vec::new();
    for released in read_lines::<Exchange>(release, "routes.jsonl") {
        let target = format!("{} {}", released.method, released.path);
        let response = lab.send(&target, &released.headers, &released.body).unwrap();
        assert!(response.starts_with(&format!("HTTP/1.1 {} ", released.status)), "{target}: {response}");
        if !released.json.is_null() {
            let (_, body) = response.split_once("\r\n\r\n").unwrap();
            changes.extend(differences(&target, &released.json, &serde_json::from_str(body).unwrap_or_default()));
        }
    }
    // The mock's MCP server states the program's version.
    let version = format!(r#", is "{}""#, env!("CARGO_PKG_VERSION"));
    changes.retain(|change| !(change.contains(".serverInfo.version: was") && change.ends_with(&version)));
    assert!(changes.is_empty(), "{}", changes.join("\n"));
}

#[test]
fn the_result_keeps_its_fields() {
    let release = releases::latest();
    let mut lab = Lab::start(&["--fault", "lost-ack", "--lost", "reset", "--until-report"]);
    for (target, body) in [("POST /charges", PAYMENT), ("POST /charges", PAYMENT), ("POST /report", "completed")] {
        lab.send(target, &BTreeMap::new(), body);
    }
    let last = (&mut lab.output).lines().last().unwrap().unwrap();
    let released = &read_lines::<Value>(release, "lab-result.json")[0];
    assert_eq!(differences("", released, &serde_json::from_str(&last).unwrap()), [""; 0]);
}

/// Checks may be added, so each released check is compared with the one of the same ID.
#[test]
fn the_probe_report_keeps_its_fields() {
    let lab = Lab::start(&[]);
    let mut probe = program(releases::latest());
    probe.args(["probe", &format!("http://{}/charges", lab.address), "--data", PAYMENT, "--format", "json"]);
    probe.args(crate::probe::run::NO_DEADLINES);
    let output = probe.args(["--count", "GET /charges", "--pointer", "/charges"]).output().unwrap();
    let release = releases::latest();
    let mut current: Value = serde_json::from_slice(&output.stdout).unwrap();
    let released = &read_lines::<Value>(release, "probe-result.json")[0];
    let released_checks = released["checks"].as_array().unwrap();
    let checks = current["checks"].as_array_mut().unwrap();
    checks.retain(|check| released_checks.iter().any(|old| old["id"] == check["id"]));
    // The fixture keeps the first request of each check's first trial.
    for trials in checks.iter_mut().map(|check| check["trials"].as_array_mut().unwrap()) {
        trials.truncate(1);
        for trial in trials {
            trial["requests"].as_array_mut().unwrap().truncate(1);
        }
    }
    assert_eq!(differences("", released, &current), [""; 0]);
}
