//! Starts guards, and lets a test send and receive the messages of both sides.
//!
//! No test depends on the machine's speed. The guards of a [`Setup`] read a stopped clock, which only
//! [`Setup::pass`] advances, and none of their waits for a pipe or a lock runs out.

use std::io::{BufRead as _, BufReader, Read, Write as _};
use std::net::Shutdown;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant};
use std::{fs, io, process, thread};

use rusqlite::Connection;
use serde_json::{Value, json};

use super::stopped_clock::{StoppedClock, skip_runner_output};
use crate::support;

/// Only stops a hang.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(120);
/// How long a possible retry waits for the end of a running call.
const WAIT_FOR_RUNNING_CALL: Duration = Duration::from_secs(4);
/// The end of a warning after which the call is sent.
pub(crate) const ONCE: &str = "call the tool again, and it will be sent";
/// Part of the repeated warning, after which the call is still withheld.
pub(crate) const REPEATED: &str = "a repeat gets this warning again";
/// Part of the short warning, after which the call is withheld at least once more.
pub(crate) const SHORT: &str = "call the tool again. At most";
/// The advice for a person who is about to look for an effect.
pub(crate) const WAIT: &str = "wait for slow requests and for the service's search";
/// A server that relays to the test, through the socket that it inherits as standard error.
const RELAY: &str = "cat <&2 & exec >&2; cat; echo closed";

/// A directory with a journal, removed on drop.
pub(crate) struct Setup {
    pub(crate) directory: PathBuf,
    /// `None` for the installed program, which reads the system's clock.
    clock: Option<StoppedClock>,
}

impl Setup {
    pub(crate) fn new() -> Self {
        let mut setup = Self::with_system_clock();
        setup.clock = Some(StoppedClock::create(setup.directory.join("clock")));
        setup
    }

    /// For a test in which a wait for a pipe or a lock must run out. It must pass however long each step takes.
    pub(crate) fn with_system_clock() -> Self {
        static NEXT: AtomicU32 = AtomicU32::new(0);
        let name = format!("guard-{}-{}", process::id(), NEXT.fetch_add(1, Ordering::Relaxed));
        let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
        _ = fs::remove_dir_all(&directory);
        fs::create_dir_all(directory.join("retryscope")).unwrap();
        Self { directory, clock: None }
    }

    pub(crate) fn journal(&self) -> PathBuf {
        self.directory.join("retryscope/guard.db")
    }

    pub(crate) fn open_journal(&self) -> Connection {
        let connection = Connection::open(self.journal()).unwrap();
        connection.busy_timeout(TIMEOUT).unwrap();
        connection
    }

    pub(crate) fn program(&self) -> Command {
        let mut program = self.clock.as_ref().map_or_else(support::program, StoppedClock::program);
        program.arg("guard").env("XDG_STATE_HOME", &self.directory).current_dir(&self.directory);
        program
    }

    /// Starts a guard whose client has listed the tools.
    pub(crate) fn start(&self, options: &[&str]) -> Guard {
        Guard::spawn(self.program(), options, "server").listed()
    }

    /// The same in another working directory.
    pub(crate) fn start_in(&self, project: &str, options: &[&str]) -> Guard {
        let mut program = self.program();
        fs::create_dir_all(self.directory.join(project)).unwrap();
        program.current_dir(self.directory.join(project));
        Guard::spawn(program, options, "server").listed()
    }

    /// The same with the environment variable `DATABASE`.
    pub(crate) fn start_for(&self, database: &str, options: &[&str]) -> Guard {
        let mut program = self.program();
        program.env("DATABASE", database);
        Guard::spawn(program, options, "server").listed()
    }

    /// The same for a server whose command has this name in it.
    pub(crate) fn start_server(&self, name: &str, options: &[&str]) -> Guard {
        Guard::spawn(self.program(), options, name).listed()
    }

    pub(crate) fn pass_minutes(&self, minutes: u64) {
        self.pass(Duration::from_mins(minutes));
    }

    pub(crate) fn pass_seconds(&self, seconds: u64) {
        self.pass(Duration::from_secs(seconds));
    }

    /// Advances the clock. A message that no guard has handled yet may count as later, so call [`Guard::sync`] first.
    pub(crate) fn pass(&self, duration: Duration) {
        self.pause_guards_for(duration, || ());
    }

    /// Advances the clock. Until `meanwhile` has returned, each guard is stuck as soon as it reads that clock.
    pub(crate) fn pause_guards_for(&self, duration: Duration, meanwhile: impl FnOnce()) {
        let micros = i64::try_from(duration.as_micros()).unwrap();
        self.clock.as_ref().unwrap().update(|time| {
            meanwhile();
            time + micros
        });
    }

    pub(crate) fn set_time(&self, unix_micros: i64) {
        self.clock.as_ref().unwrap().update(|_| unix_micros);
    }

    /// Waits until every call in the journal meets an SQL condition.
    pub(crate) fn wait_until(&self, condition: &str) {
        let journal = self.open_journal();
        let began = Instant::now();
        while journal.prepare(&format!("SELECT 1 FROM calls WHERE NOT ({condition})")).unwrap().exists([]).unwrap() {
            assert!(began.elapsed() < TIMEOUT, "a call never had {condition}");
            thread::sleep(Duration::from_millis(5));
        }
    }

    /// Waits until the journal shows that the client of every call has given up or left.
    pub(crate) fn wait_until_no_client_waits(&self) {
        self.wait_until("deadline = 0");
    }

    /// The exit status, standard output and standard error of a command.
    pub(crate) fn run(&self, arguments: &[&str]) -> (i32, String, String) {
        let output = self.program().args(arguments).stdin(Stdio::null()).output().unwrap();
        let printed = io::read_to_string(skip_runner_output(&output.stdout[..])).unwrap();
        (output.status.code().unwrap(), printed, String::from_utf8(output.stderr).unwrap())
    }

    pub(crate) fn unresolved(&self) -> Vec<Value> {
        let (status, output, errors) = self.run(&["list", "--format", "json"]);
        assert_eq!(status, 0, "{errors}");
        serde_json::from_str::<Value>(&output).unwrap()["calls"].as_array().unwrap().clone()
    }

    /// Resolves the only unresolved call.
    pub(crate) fn resolve(&self, finding: &str) {
        let [call] = &self.unresolved()[..] else { panic!("{:?}", self.unresolved()) };
        assert_eq!(self.run(&["resolve", call["id"].as_str().unwrap(), finding]).0, 0);
        assert_eq!(self.unresolved(), [] as [Value; 0]);
    }
}

impl Drop for Setup {
    fn drop(&mut self) {
        _ = fs::remove_dir_all(&self.directory);
    }
}

pub(crate) struct Guard {
    pub(crate) process: Child,
    pub(crate) socket: UnixStream,
    pub(crate) client_lines: Receiver<String>,
    pub(crate) server_lines: Receiver<String>,
    log_lines: Receiver<String>,
    last_id: u64,
}

impl Guard {
    /// `name` is part of the server's command line.
    pub(crate) fn spawn(mut program: Command, options: &[&str], name: &str) -> Self {
        let (socket, inherited) = UnixStream::pair().unwrap();
        program.args(options).args(["--", "sh", "-c", RELAY, name]);
        program.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(OwnedFd::from(inherited));
        let mut process = program.spawn().unwrap();
        let output = process.stdout.take().unwrap();
        let (client_lines, _) = lines(move || skip_runner_output(output));
        let relay = socket.try_clone().unwrap();
        let (server_lines, log_lines) = lines(move || relay);
        Self { process, socket, client_lines, server_lines, log_lines, last_id: 0 }
    }

    pub(crate) fn listed(mut self) -> Self {
        self.request("tools/list", &json!({}));
        let request = self.server_receives();
        self.respond(&request, &tools());
        self.client_receives();
        self
    }

    pub(crate) fn client_sends(&mut self, line: &(impl ToString + ?Sized)) {
        self.process.stdin.as_mut().unwrap().write_all((line.to_string() + "\n").as_bytes()).unwrap();
    }

    pub(crate) fn server_sends(&self, line: &(impl ToString + ?Sized)) {
        (&self.socket).write_all((line.to_string() + "\n").as_bytes()).unwrap();
    }

    pub(crate) fn client_line(&self) -> String {
        self.client_lines.recv_timeout(TIMEOUT).unwrap()
    }

    pub(crate) fn server_line(&self) -> String {
        self.server_lines.recv_timeout(TIMEOUT).unwrap()
    }

    pub(crate) fn log_line(&self) -> String {
        self.log_lines.recv_timeout(TIMEOUT).unwrap()
    }

    pub(crate) fn client_receives(&self) -> Value {
        serde_json::from_str(&self.client_line()).unwrap()
    }

    pub(crate) fn server_receives(&self) -> Value {
        serde_json::from_str(&self.server_line()).unwrap()
    }

    pub(crate) fn request(&mut self, method: &str, params: &Value) -> u64 {
        self.last_id += 1;
        self.client_sends(&json!({ "jsonrpc": "2.0", "id": self.last_id, "method": method, "params": params }));
        self.last_id
    }

    pub(crate) fn call(&mut self, tool: &str, arguments: &Value) -> u64 {
        self.request("tools/call", &json!({ "name": tool, "arguments": arguments }))
    }

    /// Cancels a request as a client does at its timeout.
    pub(crate) fn cancel(&mut self, id: u64) {
        self.cancel_because(id, "Request timed out");
    }

    pub(crate) fn cancel_without_reason(&mut self, id: u64) {
        self.client_sends(
            &json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": { "requestId": id } }),
        );
    }

    pub(crate) fn cancel_because(&mut self, id: u64, reason: &str) {
        let params = json!({ "requestId": id, "reason": reason });
        self.client_sends(&json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": params }));
    }

    pub(crate) fn respond(&self, request: &Value, result: &Value) {
        self.server_sends(&json!({ "jsonrpc": "2.0", "id": request["id"], "result": result }));
    }

    /// Waits until the guard has handled the client's messages so far, and has recorded its replies so far. Asserts
    /// that the server has received nothing meanwhile.
    #[track_caller]
    pub(crate) fn sync(&mut self) {
        self.client_sends(r#"{"method":"marker"}"#);
        let message = self.server_receives();
        assert_eq!(message["method"], "marker", "the server received {message}");
    }

    /// Asserts that neither side has received anything. The guard handles messages in order, so a ping shows that.
    #[track_caller]
    pub(crate) fn assert_quiet(&mut self) {
        let id = self.request("ping", &json!({}));
        let ping = self.server_receives();
        assert_eq!(ping["method"], "ping", "the server received {ping}");
        self.respond(&ping, &json!({}));
        assert_eq!(self.client_receives(), json!({ "jsonrpc": "2.0", "id": id, "result": {} }));
    }

    /// Makes a call that must reach the server. Returns the client's id, and the request that the server received.
    #[track_caller]
    pub(crate) fn forwarded(&mut self, tool: &str, arguments: &Value) -> (u64, Value) {
        let id = self.call(tool, arguments);
        self.client_sends(r#"{"method":"marker"}"#);
        let request = self.server_receives();
        assert_eq!(request["params"]["name"], tool, "not sent: {:?}", self.client_lines.try_recv());
        self.server_receives();
        (id, request)
    }

    /// Makes a call that must reach the server, which returns `result`. Returns the arguments that it received.
    #[track_caller]
    pub(crate) fn completes(&mut self, tool: &str, arguments: &Value, result: &Value) -> Value {
        let (id, request) = self.forwarded(tool, arguments);
        self.respond(&request, result);
        assert_eq!(self.client_receives(), json!({ "jsonrpc": "2.0", "id": id, "result": result }));
        self.sync();
        request["params"]["arguments"].clone()
    }

    /// Calls a tool that only reads, which ends the repeated warning.
    #[track_caller]
    pub(crate) fn reads(&mut self) {
        self.completes("read", &json!({}), &success("nothing"));
    }

    /// Sends a request that must reach the server, which returns `result`. Returns what the client receives.
    pub(crate) fn exchange(&mut self, method: &str, params: &Value, result: &Value) -> Value {
        let id = self.request(method, params);
        self.respond(&self.server_receives(), result);
        let received = self.result_of(id);
        self.sync();
        received
    }

    /// Makes a call, and returns whether it reaches the server at once.
    pub(crate) fn forwards(&mut self, tool: &str, arguments: &Value) -> bool {
        let id = self.call(tool, arguments);
        self.client_sends(r#"{"method":"marker"}"#);
        let is_sent = self.server_receives()["method"] == "tools/call";
        if is_sent {
            self.server_receives();
        } else {
            self.result_of(id);
        }
        is_sent
    }

    /// Makes a call, and cancels it once the server has it.
    #[track_caller]
    pub(crate) fn times_out(&mut self, tool: &str, arguments: &Value) -> Value {
        let (id, request) = self.forwarded(tool, arguments);
        self.cancel(id);
        self.assert_quiet();
        request
    }

    /// Makes a call that the guard must answer by itself. Returns the result.
    #[track_caller]
    pub(crate) fn intercepted(&mut self, tool: &str, arguments: &Value) -> Value {
        let id = self.call(tool, arguments);
        self.sync();
        self.result_of(id)
    }

    /// The same for a call that must first wait in vain for the end of a running call.
    #[track_caller]
    pub(crate) fn intercepted_after_wait(&mut self, setup: &Setup, tool: &str, arguments: &Value) -> Value {
        let id = self.call(tool, arguments);
        self.assert_quiet();
        setup.pass(WAIT_FOR_RUNNING_CALL);
        let result = self.result_of(id);
        self.sync();
        result
    }

    #[track_caller]
    pub(crate) fn result_of(&self, id: u64) -> Value {
        let response = self.client_receives();
        assert_eq!(response["id"], id, "{response}");
        response["result"].clone()
    }

    pub(crate) fn kill(mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }

    /// Closes the guard's input, and returns its exit status.
    pub(crate) fn close(mut self) -> Option<i32> {
        self.process.stdin = None;
        assert_eq!(self.server_lines.recv_timeout(TIMEOUT), Err(RecvTimeoutError::Disconnected));
        _ = self.socket.shutdown(Shutdown::Both);
        self.process.wait().unwrap().code()
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        _ = self.process.kill();
        _ = self.process.wait();
        _ = self.socket.shutdown(Shutdown::Both);
    }
}

/// The lines of a stream until the relay's input is closed: the messages, and the guard's log. `open` may block.
fn lines<R: Read>(open: impl FnOnce() -> R + Send + 'static) -> (Receiver<String>, Receiver<String>) {
    let [(messages, message_lines), (log, log_lines)] = [channel(), channel()];
    thread::spawn(move || {
        for line in BufReader::new(open()).lines().map_while(Result::ok).take_while(|line| line != "closed") {
            _ = if line.starts_with("retryscope guard:") { log.send(line) } else { messages.send(line) };
        }
    });
    (message_lines, log_lines)
}

pub(crate) fn tools() -> Value {
    let plain = json!({ "type": "object", "properties": { "to": {}, "text": {} } });
    let keyed = json!({ "type": "object", "properties": { "amount": {}, "idempotency_key": { "type": "string" } } });
    let wrapped = json!({ "type": "object", "properties": { "result": { "type": "string" } }, "required": ["result"] });
    let closed = json!({ "type": "object", "properties": { "id": {} }, "additionalProperties": false });
    json!({ "tools": [
        { "name": "send", "inputSchema": plain },
        { "name": "pay", "inputSchema": keyed, "annotations": { "idempotentHint": true } },
        { "name": "order", "inputSchema": plain },
        { "name": "report", "inputSchema": plain, "outputSchema": { "type": "object", "required": ["id"] } },
        { "name": "file", "inputSchema": plain, "outputSchema": closed },
        { "name": "log", "inputSchema": plain, "outputSchema": { "type": "object" } },
        { "name": "note", "inputSchema": plain, "outputSchema": wrapped },
        { "name": "pop", "inputSchema": plain, "outputSchema": { "type": ["string", "null"] } },
        { "name": "next_task", "inputSchema": plain },
        { "name": "export", "inputSchema": plain },
        { "name": "query", "inputSchema": plain },
        { "name": "build", "inputSchema": plain },
        { "name": "get_job", "inputSchema": plain },
        { "name": "get_page", "inputSchema": plain, "annotations": { "idempotentHint": true } },
        { "name": "list_item", "inputSchema": plain, "annotations": { "readOnlyHint": false } },
        { "name": "list_car", "inputSchema": plain, "annotations": { "destructiveHint": true } },
        { "name": "list_cars", "inputSchema": plain, "annotations": { "destructiveHint": false } },
        { "name": "peek", "inputSchema": plain, "annotations": { "readOnlyHint": true, "destructiveHint": true } },
        { "name": "read", "inputSchema": plain, "annotations": { "readOnlyHint": true } },
        { "name": "set", "inputSchema": plain, "annotations": { "idempotentHint": true } },
    ] })
}

pub(crate) fn mail(text: &str) -> Value {
    json!({ "to": "ada", "text": text })
}

pub(crate) fn success(text: &str) -> Value {
    json!({ "content": [{ "type": "text", "text": text }] })
}

pub(crate) fn failure(text: &str) -> Value {
    json!({ "content": [{ "type": "text", "text": text }], "isError": true })
}

#[track_caller]
pub(crate) fn assert_error(result: &Value, parts: &[&str]) {
    let text = result["content"][0]["text"].as_str().unwrap_or_default();
    assert!(result["isError"] == true && parts.iter().all(|part| text.contains(part)), "{result}");
}

#[track_caller]
pub(crate) fn assert_replay(result: &Value, text: &str) {
    assert_ne!(result["isError"], true, "{result}");
    assert_eq!(result["content"][0]["text"], text);
    assert_eq!(result["_meta"]["idempotentReplayed"], true);
}
