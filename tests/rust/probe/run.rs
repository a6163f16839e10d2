//! Runs the program against a test service and reads its report.

use std::path::Path;
use std::thread;

use serde_json::Value;

use crate::probe::service::Service;
use crate::support;
use crate::support::effort::is_thorough;

pub(crate) const DATA: &[&str] = &["-d", r#"{"item":"book {{unique}}"}"#];
pub(crate) const COUNT: &[&str] = &["--count", "GET /orders"];
/// Enables every optional check but `retention`.
pub(crate) const OPTIONAL: &[&str] = &[
    "--header=Authorization: Bearer token-of-ann",
    "--other-user=Authorization: Bearer token-of-bob",
    r#"--other-data={"item":"lamp {{unique}}"}"#,
    "--other-url=/refunds",
    r#"--failing-data={"item":"boom"}"#,
    "--restart-command=echo x > restarted",
];

#[derive(Debug)]
pub(crate) struct Run {
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

/// Runs the program in the service's directory.
pub(crate) fn retryscope(service: &Service, args: &[&str]) -> Run {
    program(args, &service.dir)
}

pub(crate) fn program(args: &[&str], dir: impl AsRef<Path>) -> Run {
    let output = support::program().args(args).current_dir(dir).output().unwrap();
    let [stdout, stderr] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    Run { code: output.status.code().unwrap(), stdout, stderr }
}

/// Probes the service, with JSON output unless `args` has a `--format`.
pub(crate) fn probe(service: &Service, args: &[&[&str]]) -> Run {
    let mut args = args.concat();
    if !args.contains(&"--format") {
        args.push("--format=json");
    }
    if !is_thorough() {
        args.push("--lock-wait=500ms");
    }
    retryscope(service, &[&["probe", &service.url], &args[..]].concat())
}

/// Skips the checks that take longest, except those named in `needed`.
pub(crate) fn skip_slow(needed: &str) -> String {
    let slow = ["concurrent", "disconnect", "history"].into_iter().filter(|slow| !needed.contains(slow));
    format!("--skip={}", slow.collect::<Vec<_>>().join(","))
}

/// Skips `disconnect` and `history`, except in a thorough run.
pub(crate) fn skip_slowest() -> &'static [&'static str] {
    if is_thorough() { &[] } else { &["--skip=disconnect,history"] }
}

/// All cases in a thorough run, and otherwise the first `quick` of them.
pub(crate) fn quick_cases<T>(quick: usize, cases: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
    cases.into_iter().take(if is_thorough() { usize::MAX } else { quick })
}

/// Runs all cases at once, since a probe mostly waits.
pub(crate) fn in_parallel<T: Send>(cases: impl IntoIterator<Item = T>, test: impl Fn(T) + Sync) {
    thread::scope(|scope| {
        for case in cases {
            scope.spawn(|| test(case));
        }
    });
}

impl Run {
    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|_| panic!("{self:?}"))
    }

    pub(crate) fn checks(&self) -> Vec<Value> {
        self.json()["checks"].as_array().unwrap().clone()
    }

    /// The ids of the checks with this status, separated by spaces.
    pub(crate) fn with_status(&self, status: &str) -> String {
        let checks = self.checks();
        let ids = checks.iter().filter(|check| check["status"] == status).map(|check| check["id"].as_str().unwrap());
        ids.collect::<Vec<_>>().join(" ")
    }

    pub(crate) fn check(&self, id: &str) -> Value {
        self.checks().into_iter().find(|check| check["id"] == id).unwrap()
    }

    /// One line per check, for assertion messages.
    pub(crate) fn summary(&self) -> String {
        let line = |check: &Value| format!("{} {} {}", check["id"], check["status"], check["summary"]);
        self.checks().iter().map(line).collect::<Vec<_>>().join("\n")
    }

    /// Compares every trial's effects with the rows that the service wrote under that trial's keys.
    pub(crate) fn assert_effects_match(&self, service: &Service) {
        let rows = service.rows.lock();
        for check in self.checks() {
            for trial in check["trials"].as_array().unwrap() {
                let requests = trial["requests"].as_array().unwrap();
                let keys: Vec<_> = requests.iter().map(|request| request["key"].as_str().unwrap_or_default()).collect();
                assert_eq!(
                    trial["effects"],
                    rows.iter().filter(|row| keys.contains(&row.key.as_str())).count(),
                    "{check}"
                );
            }
        }
        let report = self.json();
        assert_eq!(report["effects"], rows.len());
        assert!(Some(*service.writes_received.lock()) <= report["requests"].as_u64());
        assert!(report["requests"].as_u64() <= report["requestsMax"].as_u64());
    }
}
