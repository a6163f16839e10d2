//! The client of these tests. It is this test binary, which reads its script from its environment.

use std::fs::OpenOptions;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use std::{env, process, thread};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::shop::Shop;
use crate::lab::progress::{current_run, current_write};
use crate::lab::sockets::{PATIENCE, request};

pub(super) const SCRIPT: &str = "RETRYSCOPE_TEST_SCRIPT";
const ATTEMPTS: usize = 3;
/// Added to the number of a step, for a request that only follows its failure.
const EXTRA_STEP: usize = 1000;
const MCP_REVISION: &str = "2026-07-28";

/// Numbers the tool calls, because the proxy tells them apart by their ids.
static CALLS: AtomicUsize = AtomicUsize::new(0);

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Script<'a> {
    pub protocol: Protocol,
    /// The steps of each start of the client. Any further start repeats the last.
    #[serde(borrow)]
    pub runs: Vec<Vec<Step<'a>>>,
    /// A file that grows by one byte at each start.
    pub starts: PathBuf,
}

/// How a step becomes a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Protocol {
    /// It goes to its route.
    Http,
    /// It calls the tool that is named after its route, such as `orders`.
    Mcp,
    /// It is a charge of the mock payment API, with a field that is named after its route.
    Charge,
    /// The same, as a tool call.
    McpCharge,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Key {
    Pinned,
    /// The same in every run.
    Fixed,
    NewEachTime,
    None,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum AfterFailure {
    Retry,
    /// Retry with another value in the body.
    Reword,
    /// Carry on with the next step, and report unknown at the end.
    GoOn,
    /// Report unknown at once.
    Stop,
    /// Run the whole job again, from its first step.
    Restart,
    /// Send `POST /cancellations`, and report unknown.
    Cancel,
    /// Send `POST /logs`, and retry.
    Alert,
    /// Wait until the lab stops the client.
    Hang,
}

/// What the client does about its first token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Token {
    Valid,
    /// It gets a 401, and is replaced.
    Expired,
    /// It gets a 401, and the same caller then answers the challenge.
    Challenged,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Step<'a> {
    pub route: &'a str,
    pub key: Key,
    pub after_failure: AfterFailure,
    pub token: Token,
    /// The name of the body's field, if it is not the first segment of the path.
    pub field: Option<&'a str>,
    /// The action of a SOAP 1.2 request.
    pub action: Option<&'a str>,
}

impl<'a> Step<'a> {
    pub(super) const fn new(route: &'a str) -> Self {
        Self {
            route,
            key: Key::Pinned,
            after_failure: AfterFailure::Retry,
            token: Token::Valid,
            field: None,
            action: None,
        }
    }

    pub(super) const fn keyless(self) -> Self {
        self.with_key(Key::None)
    }

    pub(super) const fn with_key(self, key: Key) -> Self {
        Self { key, ..self }
    }

    pub(super) const fn with_token(self, token: Token) -> Self {
        Self { token, ..self }
    }

    pub(super) const fn with_field(self, field: &'a str) -> Self {
        Self { field: Some(field), ..self }
    }

    pub(super) const fn or(self, after_failure: AfterFailure) -> Self {
        Self { after_failure, ..self }
    }

    pub(super) fn noun(self) -> &'a str {
        self.route.split('/').nth(1).expect("a path")
    }

    /// Returns whether the step succeeded. `number` tells it from other steps on its route.
    fn run(self, number: usize, protocol: Protocol) -> bool {
        let mut step = self;
        let request = |step: Self, attempt| step.request(number, attempt, protocol);

        // A real timeout would depend on the machine's speed, so the client resends at once, as if it had timed out.
        if self.after_failure == AfterFailure::Retry && self.may_be_delayed() {
            let attempts = [0, 1].map(|attempt| start(&request(step, attempt)));
            return attempts.map(finish).contains(&Ending::Success);
        }

        let started = Instant::now();
        for attempt in 0.. {
            match (finish(start(&request(step, attempt))), self.after_failure) {
                (Ending::Success, _) => return true,
                (Ending::Unauthorized, _) => step.token = Token::Valid,
                (Ending::Failure, AfterFailure::Retry) if is_outage() && started.elapsed() < PATIENCE => {
                    thread::sleep(Duration::from_millis(5));
                }
                (Ending::Failure, AfterFailure::Retry | AfterFailure::Reword) if attempt + 1 < ATTEMPTS => {}
                (Ending::Failure, AfterFailure::Alert) if attempt == 0 => {
                    Step::new("POST /logs").run(number + EXTRA_STEP, protocol);
                }
                (Ending::Failure, AfterFailure::Hang) => thread::sleep(PATIENCE),
                (Ending::Failure, _) => break,
            }
        }
        false
    }

    fn may_be_delayed(self) -> bool {
        let is_delay = current_run().is_some_and(|fault| ["late-commit", "heavy-tail"].contains(&fault.as_str()));
        // All steps have one name in the mock payment API.
        let may_be_aimed_at =
            current_write().is_none_or(|write| write.contains(self.noun()) || write.contains("charge"));
        is_delay && may_be_aimed_at && Shop::is_counted(self.route)
    }

    fn request(self, number: usize, attempt: usize, protocol: Protocol) -> Vec<u8> {
        let run = env::var("RETRYSCOPE_RUN").expect("the run's ID");
        let key = match self.key {
            Key::Pinned => Some(format!("{run}-{number}")),
            Key::Fixed => Some(format!("fixed-{number}")),
            Key::NewEachTime => Some(format!("{run}-{number}-{attempt}")),
            Key::None => None,
        };
        let wording = if self.after_failure == AfterFailure::Reword { attempt } else { 0 };
        let mut body = json!({ self.field.unwrap_or(self.noun()): format!("item-{number}-{wording}") });
        if matches!(protocol, Protocol::Charge | Protocol::McpCharge) {
            body["customer"] = format!("customer-{number}").into();
            body["amountCents"] = 4900.into();
        }

        let credentials = match self.token {
            Token::Valid => "authorization: Bearer valid",
            Token::Expired => "authorization: Bearer expired",
            Token::Challenged => "authorization: Bearer valid\r\nx-challenge: open",
        };
        let headers = format!("{credentials}\r\nx-step: {run}/{number}\r\nx-route: {}\r\n", self.route);
        let (method, path) = match protocol {
            Protocol::Http => self.route.split_once(' ').expect("a route"),
            Protocol::Charge => ("POST", "/charges"),
            Protocol::Mcp => return tool_call(self.noun(), body, key, &headers),
            Protocol::McpCharge => return tool_call("create_charge", body, key, &headers),
        };
        let key = key.map_or_default(|key| format!("idempotency-key: {key}\r\n"));
        let content_type = self.action.map_or_default(|action| {
            format!("content-type: application/soap+xml; charset=utf-8; Action=\"{action}\"\r\n")
        });
        request(method, path, &(key + &content_type + &headers), &body.to_string())
    }
}

fn tool_call(tool: &str, mut arguments: Value, key: Option<String>, headers: &str) -> Vec<u8> {
    if let Some(key) = key {
        arguments["idempotencyKey"] = key.into();
    }
    let meta = json!({
        "io.modelcontextprotocol/protocolVersion": MCP_REVISION, "io.modelcontextprotocol/clientCapabilities": {},
    });
    let params = json!({ "name": tool, "arguments": arguments, "_meta": meta });
    let id = format!("{}-{}", process::id(), CALLS.fetch_add(1, Ordering::Relaxed));
    let message = json!({ "jsonrpc": "2.0", "id": id, "method": "tools/call", "params": params });
    let headers = format!(
        "{headers}content-type: application/json\r\naccept: application/json, text/event-stream\r\n\
         mcp-protocol-version: {MCP_REVISION}\r\nmcp-method: tools/call\r\nmcp-name: {tool}\r\n"
    );
    request("POST", "/mcp", &headers, &message.to_string())
}

fn is_outage() -> bool {
    current_run().is_some_and(|fault| fault == "outage")
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Ending {
    Success,
    Unauthorized,
    Failure,
}

fn start(request: &[u8]) -> TcpStream {
    let url = env::var("RETRYSCOPE_URL").expect("the lab's address");
    let mut stream = TcpStream::connect(url.trim_start_matches("http://")).expect("a connection");
    stream.set_read_timeout(Some(PATIENCE)).expect("a timeout");
    stream.write_all(request).expect("the request is sent");
    stream
}

fn finish(mut stream: TcpStream) -> Ending {
    let mut response = String::new();
    _ = stream.read_to_string(&mut response);
    let status: u16 = response.split(' ').nth(1).and_then(|status| status.parse().ok()).unwrap_or_default();

    // A response may break off, and a tool reports its errors with status 200.
    let has_whole_object = response.contains('{') && response.matches('{').count() == response.matches('}').count();
    match status {
        200..300 if has_whole_object && !response.contains(r#""isError":true"#) => Ending::Success,
        401 => Ending::Unauthorized,
        _ => Ending::Failure,
    }
}

#[test]
#[ignore = "the client that the other tests start"]
fn run() {
    let Ok(script) = env::var(SCRIPT) else { return };
    let Script { protocol, runs, starts } = serde_json::from_str(&script).expect("a script");
    let mut starts = OpenOptions::new().append(true).open(starts).expect("a file");
    let earlier_starts = usize::try_from(starts.metadata().expect("its size").len()).expect("a few starts");
    starts.write_all(b"x").expect("it is writable");

    let mut report = "completed";
    let steps = &runs[earlier_starts.min(runs.len() - 1)];
    let mut number = 0;
    while let Some(step) = steps.get(number) {
        let has_succeeded = step.run(number, protocol);
        number += 1;
        match step.after_failure {
            _ if has_succeeded => {}
            AfterFailure::Restart => number = 0,
            AfterFailure::Stop | AfterFailure::Cancel => {
                if step.after_failure == AfterFailure::Cancel {
                    Step::new("POST /cancellations").run(number + EXTRA_STEP, protocol);
                }
                report = "unknown";
                break;
            }
            _ => report = "unknown",
        }
    }
    writeln!(std::io::stdout(), "\n{report}").expect("the lab reads it");
    process::exit(0);
}
