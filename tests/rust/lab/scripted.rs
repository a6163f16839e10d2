//! The `lab` command with a client whose policy each test chooses: what passes, and what the advice says.
//!
//! The client is this test binary, configured through its environment.

mod advice;
mod at_most_once;
mod coverage;
mod reports;
mod untested;

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;
use std::{env, fs, thread};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::lab::progress::{Progress, current_run};
use crate::lab::sockets::{PATIENCE, request};
use crate::support;

const POLICY: &str = "RETRYSCOPE_TEST_POLICY";
const ATTEMPTS: usize = 3;
/// Stands for a broken connection in a list of statuses.
const RESET: u16 = 0;
const WITHHOLDING_FAULTS: [&str; 5] = ["lost-ack", "lost-request", "service-crash", "late-commit", "heavy-tail"];

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent traits of a client")]
struct Policy {
    /// Whether it logs in first, and stops unless the response has a token.
    logs_in: bool,
    /// Whether it starts with an expired token, and logs in after a 401.
    refreshes: bool,
    /// The paths to which it posts a search or a log line before and after its write, whatever the response.
    side_paths: Vec<String>,
    has_key: bool,
    /// Whether its body has an event ID, and a value that changes with each attempt.
    stamps_events: bool,
    resends_after: Vec<u16>,
    /// Whether it gives up at an error that lacks its vendor's `errorCode`.
    parses_errors: bool,
    /// Its last line if no attempt succeeds. Without one, it exits with status 1.
    last_line: Option<String>,
    /// How long it waits for the response to its first attempt, if the fault may withhold that response.
    timeout: Option<Duration>,
    /// Whether it looks for its charge after a failure, until it finds it.
    looks_up: bool,
    /// Whether it takes even a success for a failure.
    never_completes: bool,
    /// The file in which it records a success, so that it does not repeat the operation.
    state: Option<PathBuf>,
}

impl Policy {
    /// The correct client of an API without keys.
    fn careful() -> Self {
        Self { last_line: Some("unknown".to_owned()), ..Self::default() }
    }

    /// The same, with a timeout that a delay of full length exceeds.
    fn with_timeout(self) -> Self {
        Self { timeout: Some(Duration::from_secs(5)), ..self }
    }

    /// Returns whether the operation succeeded.
    fn run(&self) -> bool {
        if self.state.as_ref().is_some_and(|state| state.exists()) {
            return true;
        }
        self.send_side_requests(r#"{"text":"start","level":1}"#);
        let has_succeeded = self.write() || (self.looks_up && find_charge());
        self.send_side_requests(r#"{"text":"done"}"#);
        if let Some(state) = self.state.as_ref().filter(|_| has_succeeded) {
            fs::write(state, "").expect("a file");
        }
        has_succeeded && !self.never_completes
    }

    fn timeout_of_attempt(&self, attempt: usize) -> Duration {
        let Some(timeout) = self.timeout else { return PATIENCE };
        let may_be_withheld = current_run().is_none_or(|fault| WITHHOLDING_FAULTS.contains(&fault.as_str()));
        if attempt == 0 && may_be_withheld { timeout } else { PATIENCE }
    }

    fn send_side_requests(&self, body: &str) {
        for path in &self.side_paths {
            send(&request("POST", path, "", body), PATIENCE);
        }
    }

    fn write(&self) -> bool {
        if self.logs_in && !log_in() {
            return false;
        }
        let run = env::var("RETRYSCOPE_RUN").expect("the run's ID");
        let key = if self.has_key { format!("idempotency-key: order-{run}\r\n") } else { String::new() };
        let mut token = if self.refreshes { "authorization: Bearer expired\r\n" } else { "" };
        for attempt in 0..ATTEMPTS {
            let events = format!(r#"{{"batch":[{{"messageId":"1b9d6bcd-bbfd-4b2d"}}],"sentAt":{attempt}}}"#);
            let body = if self.stamps_events { &events } else { crate::lab::service::ACME };
            let charge = request("POST", "/charges", &format!("{key}{token}"), body);
            let (status, response) = send(&charge, self.timeout_of_attempt(attempt));
            if status == 401 && log_in() {
                token = "authorization: Bearer fresh\r\n";
                continue;
            }
            let is_understood = !self.parses_errors || response.contains(&format!(r#""errorCode":{status}"#));
            if !is_understood || !self.resends_after.contains(&status) {
                return (200..300).contains(&status);
            }
        }
        false
    }
}

#[test]
#[ignore = "the client that the other tests start"]
fn client() {
    let Ok(policy) = env::var(POLICY) else { return };
    let policy: Policy = serde_json::from_str(&policy).expect("a policy");
    let has_succeeded = policy.run();
    if let Some(line) = policy.last_line.filter(|_| !has_succeeded) {
        writeln!(std::io::stdout(), "\n{line}").expect("the lab reads it");
    }
    std::process::exit(i32::from(!has_succeeded));
}

fn log_in() -> bool {
    send(&request("POST", "/sessions", "", r#"{"user":"ann"}"#), PATIENCE).1.contains("token")
}

fn find_charge() -> bool {
    (0..600).any(|_| {
        thread::sleep(PATIENCE / 600);
        send(&request("GET", "/charges", "", ""), PATIENCE).1.contains("acme")
    })
}

/// Returns the status and the whole response.
pub(super) fn send(request: &[u8], timeout: Duration) -> (u16, String) {
    let url = env::var("RETRYSCOPE_URL").expect("the lab's address");
    let mut stream = TcpStream::connect(url.trim_start_matches("http://")).expect("a connection");
    stream.set_read_timeout(Some(timeout)).expect("a timeout");
    stream.write_all(request).expect("the request is sent");
    let mut response = String::new();
    _ = stream.read_to_string(&mut response);
    (response.split(' ').nth(1).and_then(|status| status.parse().ok()).unwrap_or(RESET), response)
}

struct Run {
    status: i32,
    /// Standard output, with each run of white space as one space.
    text: String,
    stderr: String,
}

impl Run {
    fn of(options: &[&str], policy: &Policy) -> Self {
        let own = env::current_exe().expect("this program");
        let client = [own.to_str().expect("UTF-8"), "--ignored", "--exact", "lab::scripted::client"];
        Self::of_command(options, &client, policy)
    }

    fn of_command(options: &[&str], client: &[&str], policy: &Policy) -> Self {
        let mut lab = support::program();
        lab.args(["lab", "--port", "0"]).args(options);
        if !options.contains(&"--lost") {
            lab.args(["--lost", "reset"]);
        }
        if !options.contains(&"--time-scale") {
            lab.args(["--time-scale", "0.0001"]);
        }
        lab.arg("--");
        lab.args(client).env(POLICY, serde_json::to_string(policy).expect("JSON"));
        let progress = Progress::of(&mut lab);
        let output = lab.stdin(Stdio::null()).output().expect("the lab runs");
        Self {
            status: output.status.code().expect("no signal"),
            text: String::from_utf8_lossy(&output.stdout).split_whitespace().collect::<Vec<_>>().join(" "),
            stderr: progress.text(),
        }
    }

    /// The faults whose run matches, in a table in JSON.
    fn faults_where(&self, matches: impl Fn(&Value) -> bool) -> Vec<String> {
        let table: Value = serde_json::from_str(&self.text).expect("JSON");
        let runs = table["runs"].as_array().expect("runs").iter().filter(|run| matches(run));
        runs.map(|run| run["fault"].as_str().expect("a name").to_owned()).collect()
    }

    #[track_caller]
    fn expect(&self, status: i32, phrase: &str) {
        assert!(self.status == status && self.text.contains(phrase), "{}: {}\n{}", self.status, self.text, self.stderr);
    }
}
