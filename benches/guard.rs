//! What the guard adds to a call, compared in one run with a direct connection and with bare `SQLite` commits.
//!
//! It also shows whether the time stays flat as failed calls pile up and with 100,000 calls in the journal, and memory
//! over 100,000 calls. `cargo test --bench guard` runs a small version.

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::path::{Path, PathBuf};
use std::process::{self, Child, ChildStdout, Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, fs};

use rusqlite::Connection;
use serde_json::{Value, json};

/// How many calls are in flight in the memory run.
const BATCH: usize = 20;
/// An ordinary error, one that hides its cause, and one that leaves the outcome unknown.
const ERRORS: [&str; 3] = ["file not found", "Error executing tool write", "502 Bad Gateway"];

fn main() {
    let has = |flag: &str| env::args().any(|argument| argument == flag);
    if has("--serve") {
        return serve();
    }
    let (rounds, calls) = if has("--bench") { (1_000, 100_000) } else { (50, 1_000) };
    let disk = Scratch::new(Path::new(env!("CARGO_TARGET_TMPDIR")));
    latency(&disk.0, rounds);
    // Flushing to a disk 100,000 times can take minutes, and would hide the time of the queries.
    let shared_memory = Path::new("/dev/shm");
    let fast = if shared_memory.is_dir() { Scratch::new(shared_memory) } else { disk };
    failed_calls(&fast.0, rounds);
    full_journal(&fast.0, rounds, calls);
    memory(&fast.0, calls);
}

fn latency(directory: &Path, rounds: usize) {
    let mut direct = Client::start(server());
    let mut guarded = Client::start(guard(&directory.join("latency.db")));
    let bare = Connection::open(directory.join("bare.db")).expect("a database");
    let setup =
        "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA fullfsync = ON; CREATE TABLE calls (text)";
    bare.execute_batch(setup).expect("a table");
    let mut insert = bare.prepare("INSERT INTO calls VALUES ('a call')").expect("a statement");

    let mut samples = [const { Vec::new() }; 6];
    for _ in 0..rounds {
        let times = [
            time(|| direct.call("read", 1)),
            time(|| guarded.call("read", 1)),
            time(|| direct.call("write", 1)),
            // The guard records the delivery after it has replied. The read waits for that, so it is counted here.
            time(|| {
                guarded.call("write", 1);
                guarded.call("read", 1);
            }),
            time(|| {
                guarded.call("write_with_schema", 1);
                guarded.call("read", 1);
            }),
            time(|| (0..2).for_each(|_| _ = insert.execute([]).expect("a commit"))),
        ];
        for (sample, time) in samples.iter_mut().zip(times) {
            sample.push(time);
        }
    }
    let [direct_read, read, direct_write, write_and_read, validated_and_read, commits] = samples.map(median_ms);
    let added = write_and_read - read - direct_write;
    println!("medians of {rounds} interleaved rounds");
    println!("a read adds   {:.3} ms", read - direct_read);
    println!("a write adds  {added:.3} ms: {:.2} times two durable commits ({commits:.3} ms)", added / commits);
    let validation = validated_and_read - write_and_read;
    println!("a schema adds {validation:.3} ms to that: {:.2} times as much", validation / added);
}

/// Compares a write to a journal with many failed calls of the same tool, and to one with few.
fn failed_calls(directory: &Path, rounds: usize) {
    let counts = [rounds / 50, rounds * 3];
    for (index, error) in ERRORS.into_iter().enumerate() {
        let clients = counts.map(|count| {
            let mut client = Client::start(guard(&directory.join(format!("failed-{index}-{count}.db"))));
            (0..count).for_each(|_| client.fail(error));
            // The last failure may cause a warning, which is not what this measures.
            client.fail("no such folder");
            client
        });

        let ratio = ratio_of_writes(clients, rounds);
        let [few, many] = counts;
        println!("a write after {many} times {error:?} takes {ratio:.2} times as long as after {few}");
    }
}

/// Compares a write to a journal with this many failed calls of the same tool, half of them on other servers, and to an
/// empty one.
fn full_journal(directory: &Path, rounds: usize, calls: usize) {
    // Making every call would take minutes, so a few real ones are copied, each with other arguments. An ordinary
    // error is not, because the next success deletes it.
    const COPY_CALLS: &str = "CREATE TEMP TABLE copies AS SELECT calls.* FROM \
        (WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers LIMIT ?1) SELECT n FROM numbers) \
        CROSS JOIN calls WHERE state IN ('hidden-cause', 'unknown') LIMIT ?1";
    const INSERT_COPIES: &str = "UPDATE copies SET id = NULL, operation = hex(randomblob(16)), \
        server = iif(random() > 0, server, hex(randomblob(1))); \
        INSERT INTO calls SELECT * FROM copies";

    let path = directory.join("full.db");
    let mut full = Client::start(guard(&path));
    for error in ERRORS.into_iter().chain(["no such folder"]) {
        full.fail(error);
    }
    full.call("write", 1);
    full.call("read", 1);
    let journal = Connection::open(&path).expect("a journal");
    journal.execute(COPY_CALLS, [i64::try_from(calls).expect("a count")]).expect("copies");
    journal.execute_batch(INSERT_COPIES).expect("a full journal");

    let ratio = ratio_of_writes([Client::start(guard(&directory.join("empty.db"))), full], rounds);
    let stored: i64 = journal.query_row("SELECT count(*) FROM calls", [], |row| row.get(0)).expect("a count");
    assert!(usize::try_from(stored).is_ok_and(|stored| stored >= calls), "only {stored} calls were kept");
    println!("a write with {stored} calls in the journal takes {ratio:.2} times as long as with an empty one");
}

/// The median time of the second client's write, divided by that of the first.
fn ratio_of_writes(mut clients: [Client; 2], rounds: usize) -> f64 {
    let mut samples = [Vec::new(), Vec::new()];
    for _ in 0..rounds {
        for (client, sample) in clients.iter_mut().zip(&mut samples) {
            sample.push(time(|| {
                client.call("write", 1);
                client.call("read", 1);
            }));
        }
    }
    let [first, second] = samples.map(median_ms);
    second / first
}

fn memory(directory: &Path, calls: usize) {
    let mut client = Client::start(guard(&directory.join("memory.db")));
    for tenth in 1..=10 {
        (0..calls / 10 / BATCH).for_each(|_| client.call("write", BATCH));
        if [1, 5, 10].contains(&tenth) {
            let status = fs::read_to_string(format!("/proc/{}/status", client.process.id())).unwrap_or_default();
            let resident = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
            println!("memory after {:>6} writes: {}", calls / 10 * tenth, resident.map_or("needs Linux", str::trim));
        }
    }
}

fn time(work: impl FnOnce()) -> Duration {
    let started = Instant::now();
    work();
    started.elapsed()
}

fn median_ms(mut times: Vec<Duration>) -> f64 {
    times.sort();
    times[times.len() / 2].as_secs_f64() * 1_000.0
}

fn server() -> Command {
    let mut command = Command::new(env::current_exe().expect("this program's path"));
    command.arg("--serve");
    command
}

fn guard(journal: &Path) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_retryscope"));
    command.args(["guard", "--journal"]).arg(journal).arg("--").arg(server().get_program()).args(server().get_args());
    // The guard logs each of the thousands of calls that it withholds.
    command.stderr(Stdio::null());
    command
}

/// An MCP server that responds at once.
fn serve() {
    let fields =
        json!({ "id": { "type": "string", "pattern": "^o_\\d+$" }, "at": { "type": "string", "format": "date-time" } });
    let schema = json!({ "type": "object", "properties": fields, "required": ["id"], "additionalProperties": false });
    let tools = json!({ "tools": [
        { "name": "read", "annotations": { "readOnlyHint": true } },
        { "name": "write" },
        { "name": "write_with_schema", "outputSchema": schema },
    ] });
    let order = json!({ "id": "o_7", "at": "2026-03-02T10:00:00Z" });
    let done = json!({ "content": [{ "type": "text", "text": "done" }], "structuredContent": order });
    for line in io::stdin().lines().map_while(Result::ok) {
        let request: Value = serde_json::from_str(&line).expect("a request");
        // The error is not among the arguments, because the guard ignores words that merely quote those.
        let error = request["params"]["_meta"]["error"].as_str();
        let failure = error.map(|text| json!({ "content": [{ "type": "text", "text": text }], "isError": true }));
        let result = if request["method"] == "tools/list" { &tools } else { failure.as_ref().unwrap_or(&done) };
        let response = format!("{}\n", json!({ "jsonrpc": "2.0", "id": request["id"], "result": result }));
        io::stdout().write_all(response.as_bytes()).expect("a client");
    }
}

struct Client {
    process: Child,
    output: BufReader<ChildStdout>,
    last_id: u64,
}

impl Client {
    fn start(mut command: Command) -> Self {
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("a process");
        let output = BufReader::new(process.stdout.take().expect("a pipe"));
        Self { process, output, last_id: 0 }
    }

    /// Makes `count` different calls, and waits for their results.
    fn call(&mut self, tool: &str, count: usize) {
        for _ in 0..count {
            self.send(&json!({ "name": tool, "arguments": { "order": self.last_id, "item": "book" } }));
        }
        for _ in 0..count {
            let line = self.receive();
            assert!(line.contains(r#""done""#) && !line.contains("idempotentReplayed"), "{line}");
        }
    }

    /// Makes a new write that returns `error`. After a warning about an earlier failure, it asks again.
    fn fail(&mut self, error: &str) {
        let params = json!({ "name": "write", "arguments": { "order": self.last_id }, "_meta": { "error": error } });
        let is_sent = (0..2).any(|_| {
            self.send(&params);
            !self.receive().contains("not sent")
        });
        assert!(is_sent, "{error}");
    }

    fn send(&mut self, params: &Value) {
        self.last_id += 1;
        let request = json!({ "jsonrpc": "2.0", "id": self.last_id, "method": "tools/call", "params": params });
        let input = self.process.stdin.as_mut().expect("a pipe");
        input.write_all(format!("{request}\n").as_bytes()).expect("a server");
    }

    fn receive(&mut self) -> String {
        let mut line = String::new();
        self.output.read_line(&mut line).expect("a response");
        line
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        // Waiting closes its input first.
        _ = self.process.wait();
    }
}

struct Scratch(PathBuf);

impl Scratch {
    fn new(parent: &Path) -> Self {
        let directory = parent.join(format!("retryscope-guard-bench-{}", process::id()));
        fs::create_dir_all(&directory).expect("a directory");
        Self(directory)
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        _ = fs::remove_dir_all(&self.0);
    }
}
