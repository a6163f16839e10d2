//! Probes a test service and reads the report, either on a simulated clock or by running the program.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, thread};

use clap::Parser;
use retryscope::trace::record;
use retryscope_tools::probe::{Format, MemoryNetwork, Options, Probe};
use serde_json::Value;

use crate::probe::connection::Connection;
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

/// On the real clock, the probe waits for each response and for each lock, however slow the machine is.
pub(crate) const NO_DEADLINES: &[&str] = &["--timeout=1h", "--lock-wait=1m"];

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

/// Runs the program's probe, with JSON output unless `args` has a `--format`. The service must have been started.
pub(crate) fn probe_command(service: &Service, args: &[&[&str]]) -> Run {
    let mut args = args.concat();
    if !args.contains(&"--format") {
        args.push("--format=json");
    }
    retryscope(service, &[&["probe", &service.url], NO_DEADLINES, &args[..]].concat())
}

/// The arguments that a simulated probe takes.
#[derive(Parser)]
struct Arguments {
    #[command(flatten)]
    options: Options,
    #[arg(long, default_value = "json")]
    format: Format,
    #[arg(long)]
    out: Option<PathBuf>,
    #[arg(long)]
    scenario_out: Option<PathBuf>,
}

/// Probes the service on a simulated clock. Files are in the service's directory.
pub(crate) fn probe(service: &Arc<Service>, args: &[&[&str]]) -> Run {
    let mut arguments = Arguments::try_parse_from([&["probe", &service.url], &args.concat()[..]].concat()).unwrap();
    if let Some(command) = &mut arguments.options.restart_command {
        *command = command.replace("restarted", &format!("\"{}\"", service.dir.join("restarted").display()));
    }
    arguments.out = arguments.out.map(|dir| service.dir.join(dir));
    arguments.scenario_out = arguments.scenario_out.map(|file| service.dir.join(file));

    let service = Arc::clone(service);
    simulate_with(arguments, move |connection| Arc::clone(&service).serve(connection))
}

/// Probes any service on a simulated clock. `serve` handles one connection.
pub(crate) fn simulate<F>(args: &[&str], serve: impl Fn(Connection) -> F + Send + Sync + 'static) -> Run
where
    F: Future<Output = ()> + Send + 'static,
{
    simulate_with(Arguments::try_parse_from([&["probe", "http://127.0.0.1:1/orders"], args].concat()).unwrap(), serve)
}

fn simulate_with<F>(arguments: Arguments, serve: impl Fn(Connection) -> F + Send + Sync + 'static) -> Run
where
    F: Future<Output = ()> + Send + 'static,
{
    let network = MemoryNetwork(Arc::new(move || {
        let (probe_end, service_end) = tokio::io::duplex(1 << 20);
        tokio::spawn(serve(Connection::new(service_end)));
        probe_end
    }));
    let probe = Probe::new(Options { network: Some(network), ..arguments.options }).unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();

    let report = runtime.block_on(probe.run_async()).unwrap();

    if let Some(dir) = arguments.out {
        for (check, trace) in report.traces() {
            fs::write(dir.join(format!("{check}.jsonl")), record::to_text(&trace)).unwrap();
        }
    }
    if let Some(file) = arguments.scenario_out {
        fs::write(file, serde_json::to_string_pretty(&report.scenario()).unwrap()).unwrap();
    }
    Run { code: i32::from(!report.passed()), stdout: report.render(arguments.format), stderr: String::new() }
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

/// Runs all cases at once.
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
