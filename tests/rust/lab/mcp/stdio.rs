//! `lab --mcp-stdio` as the mock server.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::support;

#[cfg(unix)]
mod lifecycle;
mod proxy;
#[cfg(unix)]
mod watch;

/// Only stops a hang.
const PATIENCE: Duration = Duration::from_secs(60);

/// A temporary folder, removed on drop.
struct TempDir(PathBuf);

impl TempDir {
    fn new(name: &str) -> Self {
        let path = std::env::temp_dir().join(format!("retryscope-{name}-{}", std::process::id()));
        fs::create_dir_all(&path).unwrap();
        Self(path)
    }
}

impl Drop for TempDir {
    fn drop(&mut self) {
        _ = fs::remove_dir_all(&self.0);
    }
}

/// The lab, started by its client.
struct Lab {
    process: Child,
    to: Option<ChildStdin>,
    lines: Receiver<String>,
    ids: u32,
}

fn lab(dir: &TempDir, args: &[&str]) -> Command {
    let mut command = support::program();
    command.arg("lab").args(args).env("XDG_RUNTIME_DIR", &dir.0).stderr(Stdio::piped());
    command
}

/// Reads a process's output lines on a thread.
fn lines_of(out: impl Read + Send + 'static) -> Receiver<String> {
    let (sender, lines) = channel();
    thread::spawn(move || {
        for line in BufReader::new(out).lines() {
            if sender.send(line.expect("UTF-8")).is_err() {
                return;
            }
        }
    });
    lines
}

impl Lab {
    fn start(dir: &TempDir, args: &[&str]) -> Self {
        let mut command = lab(dir, &[&["--mcp-stdio"], args].concat());
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let to = process.stdin.take();
        let out = process.stdout.take().unwrap();
        Self { process, to, lines: lines_of(out), ids: 0 }
    }

    fn initialized(dir: &TempDir, args: &[&str]) -> Self {
        let mut lab = Self::start(dir, args);
        let params = json!({ "protocolVersion": "2025-06-18", "capabilities": {} });
        assert_eq!(lab.request("initialize", &params)["result"]["protocolVersion"], "2025-06-18");
        lab.send(&json!({ "jsonrpc": "2.0", "method": "notifications/initialized" }).to_string());
        lab
    }

    fn send(&mut self, line: &str) {
        let to = self.to.as_mut().expect("open");
        writeln!(to, "{line}").and_then(|()| to.flush()).unwrap();
    }

    /// The next message.
    fn receive(&self) -> Value {
        serde_json::from_str(&self.lines.recv_timeout(PATIENCE).unwrap()).unwrap()
    }

    fn call(&mut self, method: &str, params: &Value) -> u32 {
        self.ids += 1;
        let message = json!({ "jsonrpc": "2.0", "id": self.ids, "method": method, "params": params });
        self.send(&message.to_string());
        self.ids
    }

    fn request(&mut self, method: &str, params: &Value) -> Value {
        let id = self.call(method, params);
        let response = self.receive();
        assert_eq!(response["id"], id, "{response}");
        response
    }

    /// Closes the lab's input. Returns its exit code and standard error.
    fn end(mut self) -> (Option<i32>, String) {
        drop(self.to.take());
        let mut output = String::new();
        self.process.stderr.take().unwrap().read_to_string(&mut output).expect("UTF-8");
        let status = self.process.wait().unwrap();
        assert_eq!(self.lines.try_iter().count(), 0, "unexpected output");
        (status.code(), output)
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        _ = self.process.kill();
        _ = self.process.wait();
    }
}

/// Waits until a lab's record has this many responses. An ending lab would give its server only 2 s to send them.
fn wait_for_responses(record: &Path, count: usize) {
    let began = Instant::now();
    while fs::read_to_string(record).unwrap().matches(r#""payload":{"response":"#).count() < count {
        assert!(began.elapsed() < PATIENCE, "{}", fs::read_to_string(record).unwrap());
        thread::sleep(Duration::from_millis(5));
    }
}

fn acme() -> Value {
    json!({ "name": "create_charge", "arguments": { "customer": "acme", "amountCents": 4_900 } })
}

fn charge_count(lab: &mut Lab) -> Value {
    let all = json!({ "name": "list_charges", "arguments": {} });
    lab.request("tools/call", &all)["result"]["structuredContent"]["count"].clone()
}

#[test]
fn charges_lists_and_reports() {
    let dir = TempDir::new("goes");
    let mut lab = Lab::start(&dir, &[]);
    assert_eq!(lab.request("ping", &json!({}))["result"], json!({}));
    assert_eq!(lab.request("tools/list", &json!({}))["error"]["code"], -32_600, "initialize comes first");
    drop(lab);
    let mut lab = Lab::initialized(&dir, &[]);
    let made = lab.request("tools/call", &acme());
    assert_eq!(made["result"]["structuredContent"]["id"], "ch_1");
    assert_eq!(charge_count(&mut lab), 1);
    let report = json!({ "name": "report_status", "arguments": { "status": "completed" } });
    assert_eq!(lab.request("tools/call", &report)["result"]["isError"], false);
    let (code, output) = lab.end();
    assert!(code == Some(0) && output.contains("Charges: 1 (exactly-once). Report: completed"), "{output}");
}

#[test]
fn requests_sent_before_eof_get_responses() {
    let dir = TempDir::new("piped");
    let mut lab = Lab::initialized(&dir, &[]);
    let ids: Vec<u32> = (0..40).map(|_| lab.call("tools/call", &acme())).collect();
    drop(lab.to.take());
    let answered: Vec<Value> = ids.iter().map(|_| lab.receive()["id"].clone()).collect();
    assert_eq!(answered, ids.iter().map(|id| json!(id)).collect::<Vec<_>>());
    assert!(lab.end().1.contains("Charges: 40"));
}

#[test]
fn a_lost_response_is_withheld_or_ends_the_session() {
    let dir = TempDir::new("held");
    let mut held = Lab::initialized(&dir, &["--fault", "lost-ack"]);
    let id = held.call("tools/call", &acme());
    assert_eq!(charge_count(&mut held), 1, "charged, with the response withheld");
    let cancel = json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": { "requestId": id } });
    held.send(&cancel.to_string());
    assert_eq!(held.request("tools/call", &acme())["result"]["structuredContent"]["id"], "ch_2");
    assert!(held.end().1.contains("Charges: 2 (duplicate)"));
    let looks = dir.0.join("looks.json");
    fs::write(&looks, r#"{"strategy": "naive-retry", "fault": [{"lookup": 1, "response": "lose"}]}"#).unwrap();
    let list = json!({ "name": "list_charges", "arguments": {} });
    for (fault, call, charges) in
        [(["--fault", "lost-ack"], acme(), 1), (["--scenario", looks.to_str().expect("UTF-8")], list, 0)]
    {
        let mut dropped = Lab::initialized(&dir, &[&fault[..], &["--lost", "session"]].concat());
        dropped.call("tools/call", &call);
        assert!(dropped.lines.recv_timeout(PATIENCE).is_err(), "it closes its output, and says nothing");
        let (_, output) = dropped.end();
        assert!(output.contains(&format!("Charges: {charges}")), "{output}");
    }
}

#[test]
fn invalid_lines_get_errors() {
    let dir = TempDir::new("nonsense");
    let mut lab = Lab::initialized(&dir, &[]);
    for (line, code) in [
        ("{".to_owned(), -32_700),
        ("[]".to_owned(), -32_600),
        ("x".repeat(3_000_000), -32_600),
        (r#"{"jsonrpc":"2.0","id":1,"method":"\u001b[2J"}"#.to_owned(), -32_601),
        (json!({ "jsonrpc": "2.0", "id": 1, "method": "initialize", "params": {} }).to_string(), -32_600),
    ] {
        lab.send(&line);
        let response = lab.receive();
        assert_eq!(response["error"]["code"], code, "{response}");
        assert!(!response.to_string().contains('\u{1b}'));
    }
    lab.send("\n  \r\n");
    assert_eq!(lab.request("tools/call", &acme())["result"]["isError"], false);
    // The last line needs no line feed.
    lab.to.take().expect("open").write_all(br#"{"jsonrpc":"2.0","id":9,"method":"ping"}"#).unwrap();
    assert_eq!(lab.receive()["id"], 9);
}

/// A proxy whose server is a second lab.
fn start_proxy(dir: &TempDir, args: &[&str], server: &[&str]) -> Lab {
    let program = support::PROGRAM;
    Lab::initialized(dir, &[args, &["--", program, "lab", "--mcp-stdio"], server].concat())
}

#[test]
fn strict_sets_the_exit_status_for_the_mock_and_the_proxy() {
    let dir = TempDir::new("strict");
    let record = dir.0.join("run.json");
    let args = ["--strict", "--fault", "redelivery", "--time-scale", "0.01", "--out", record.to_str().expect("UTF-8")];
    // No key is a duplicate. With two customers, no fault touches the second.
    for (customers, is_keyed, expected) in [(&["a"][..], true, 0), (&["a"], false, 1), (&["a", "b"], true, 1)] {
        for is_proxy in [false, true] {
            let mut lab = if is_proxy { start_proxy(&dir, &args, &[]) } else { Lab::initialized(&dir, &args) };
            for customer in customers {
                let arguments =
                    json!({ "customer": customer, "amountCents": 1, "idempotencyKey": is_keyed.then_some(customer) });
                lab.request("tools/call", &json!({ "name": "create_charge", "arguments": arguments }));
            }
            wait_for_responses(&record, customers.len() + 1);
            let (code, output) = lab.end();
            assert_eq!(code, Some(expected), "{output}");
            fs::remove_file(&record).unwrap();
        }
    }
}

#[test]
fn options_that_cannot_work_are_refused() {
    let dir = TempDir::new("options");
    for args in [
        &["--errors", "http", "--mcp-stdio"][..],
        &["--errors", "http", "--lost", "resume"],
        &["--count-tool", "count"],
    ] {
        let output = lab(&dir, args).args(["--port", "0", "--for", "1s"]).output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{args:?}");
        assert!(String::from_utf8_lossy(&output.stderr).contains(args[0]));
    }
}
