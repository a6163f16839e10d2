//! Starts guards, and lets a test send and receive the messages of both sides. No test depends on a race.

use std::io::{BufRead as _, BufReader, Read, Write as _};
use std::net::Shutdown;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use std::{fs, process, thread};

use serde_json::{Value, json};

use crate::support;

/// Only stops a hang.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(120);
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
}

impl Setup {
    pub(crate) fn new() -> Self {
        static NEXT: AtomicU32 = AtomicU32::new(0);
        let name = format!("guard-{}-{}", process::id(), NEXT.fetch_add(1, Ordering::Relaxed));
        let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
        _ = fs::remove_dir_all(&directory);
        fs::create_dir_all(directory.join("retryscope")).unwrap();
        Self { directory }
    }

    pub(crate) fn journal(&self) -> PathBuf {
        self.directory.join("retryscope/guard.db")
    }

    pub(crate) fn program(&self) -> Command {
        let mut program = support::program();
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

    pub(crate) fn pass_minutes(&self, minutes: i64) {
        self.pass_seconds(minutes * 60);
    }

    /// Makes the calls in the journal older, with their warnings.
    pub(crate) fn pass_seconds(&self, seconds: i64) {
        let statement = "UPDATE calls SET started_at = started_at - ?1, requested_at = requested_at - ?1, \
            replay_until = replay_until - ?1, seen_at = seen_at - ?1, \
            held_until = held_until - ?1, task_expires_at = task_expires_at - ?1, deadline = max(0, deadline - ?1), \
            warnings = (SELECT json_group_array(json_set(value, '$.at', value ->> 'at' - ?1)) \
                FROM json_each(warnings))";
        rusqlite::Connection::open(self.journal()).unwrap().execute(statement, [seconds * 1_000_000]).unwrap();
    }

    /// Lets every call have been requested this long ago, and changes none of its other times.
    pub(crate) fn set_age_of_calls(&self, seconds: i64) {
        let now = i64::try_from(UNIX_EPOCH.elapsed().unwrap().as_micros()).unwrap();
        let statement = "UPDATE calls SET requested_at = ?1 WHERE requested_at < ?2";
        let journal = rusqlite::Connection::open(self.journal()).unwrap();
        journal.execute(statement, [now - seconds * 1_000_000, now]).unwrap();
    }

    /// Waits until every call in the journal meets an SQL condition.
    pub(crate) fn wait_until(&self, condition: &str) {
        let journal = rusqlite::Connection::open(self.journal()).unwrap();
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

    /// Waits until every client timeout in the journal has expired.
    pub(crate) fn wait_until_deadlines_pass(&self) {
        let journal = rusqlite::Connection::open(self.journal()).unwrap();
        let last_micros: i64 = journal.query_row("SELECT max(deadline) FROM calls", [], |row| row.get(0)).unwrap();
        let last = UNIX_EPOCH + Duration::from_micros(last_micros.cast_unsigned());
        while let Ok(left) = last.duration_since(SystemTime::now()) {
            thread::sleep(left);
        }
    }

    /// The exit status, standard output and standard error of a command.
    pub(crate) fn run(&self, arguments: &[&str]) -> (i32, String, String) {
        let output = self.program().args(arguments).stdin(Stdio::null()).output().unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        (output.status.code().unwrap(), text(output.stdout), text(output.stderr))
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
        let (client_lines, _) = lines(process.stdout.take().unwrap());
        let (server_lines, log_lines) = lines(socket.try_clone().unwrap());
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
        self.result_of(id)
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
        self.client_sends(r#"{"method":"marker"}"#);
        assert_eq!(self.server_receives()["method"], "marker", "the call was sent");
        self.result_of(id)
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

/// The lines of a stream until the relay's input is closed: the messages, and the guard's log.
fn lines(input: impl Read + Send + 'static) -> (Receiver<String>, Receiver<String>) {
    let [(messages, message_lines), (log, log_lines)] = [channel(), channel()];
    let lines = BufReader::new(input).lines().map_while(Result::ok).take_while(|line| line != "closed");
    thread::spawn(move || {
        for line in lines {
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
