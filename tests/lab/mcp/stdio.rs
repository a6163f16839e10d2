//! The lab as an agent meets it that starts its server: JSON-RPC on standard input and output, and nothing else there;
//! and the same lab watched from another terminal.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::thread;
use std::time::{Duration, Instant};

use retryscope::cli::input;
use retryscope::tui::app::App;
use retryscope::tui::keys::Action;
use retryscope::tui::lesson::LessonState;
use retryscope::tui::picture::Picture;
use retryscope::tui::theme::Look;
use serde_json::{Value, json};

/// Far longer than anything here takes: a test that waits so long has failed.
const PATIENCE: Duration = Duration::from_secs(60);

/// A folder that is gone in the end.
struct Room(PathBuf);

impl Room {
    fn new(name: &str) -> Self {
        let path = std::env::temp_dir().join(format!("retryscope-{name}-{}", std::process::id()));
        fs::create_dir_all(&path).expect("a folder");
        Self(path)
    }
}

impl Drop for Room {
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

fn lab(room: &Room, args: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_retryscope"));
    command.arg("lab").args(args).env("XDG_RUNTIME_DIR", &room.0).stderr(Stdio::piped());
    command
}

/// The lines that a process writes, as they come.
fn lines_of(out: impl Read + Send + 'static) -> Receiver<String> {
    let (tell, lines) = channel();
    thread::spawn(move || {
        for line in BufReader::new(out).lines() {
            if tell.send(line.expect("UTF-8")).is_err() {
                return;
            }
        }
    });
    lines
}

impl Lab {
    fn start(room: &Room, args: &[&str]) -> Self {
        let mut command = lab(room, &[&["--mcp-stdio"], args].concat());
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("it starts");
        let to = process.stdin.take();
        let out = process.stdout.take().expect("a pipe");
        Self { process, to, lines: lines_of(out), ids: 0 }
    }

    fn begun(room: &Room, args: &[&str]) -> Self {
        let mut lab = Self::start(room, args);
        let params = json!({ "protocolVersion": "2025-06-18", "capabilities": {} });
        assert_eq!(lab.ask("initialize", &params)["result"]["protocolVersion"], "2025-06-18");
        lab.send(&json!({ "jsonrpc": "2.0", "method": "notifications/initialized" }).to_string());
        lab
    }

    fn send(&mut self, line: &str) {
        let to = self.to.as_mut().expect("open");
        writeln!(to, "{line}").and_then(|()| to.flush()).expect("it reads");
    }

    /// The next message.
    fn hear(&self) -> Value {
        serde_json::from_str(&self.lines.recv_timeout(PATIENCE).expect("a line")).expect("a message")
    }

    fn call(&mut self, method: &str, params: &Value) -> u32 {
        self.ids += 1;
        let message = json!({ "jsonrpc": "2.0", "id": self.ids, "method": method, "params": params });
        self.send(&message.to_string());
        self.ids
    }

    fn ask(&mut self, method: &str, params: &Value) -> Value {
        let id = self.call(method, params);
        let answer = self.hear();
        assert_eq!(answer["id"], id, "{answer}");
        answer
    }

    /// What it writes for people, once it has ended; whether it ended in order.
    fn end(mut self) -> (bool, String) {
        drop(self.to.take());
        let mut told = String::new();
        self.process.stderr.take().expect("a pipe").read_to_string(&mut told).expect("UTF-8");
        let status = self.process.wait().expect("it ends");
        assert_eq!(self.lines.try_iter().count(), 0, "nothing more was said");
        (status.success(), told)
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        _ = self.process.kill();
        _ = self.process.wait();
    }
}

fn acme() -> Value {
    json!({ "name": "create_charge", "arguments": { "customer": "acme", "amountCents": 4_900 } })
}

fn listed(lab: &mut Lab) -> Value {
    let all = json!({ "name": "list_charges", "arguments": {} });
    lab.ask("tools/call", &all)["result"]["structuredContent"]["count"].clone()
}

#[test]
fn a_client_that_starts_its_server_charges_lists_and_goes() {
    let room = Room::new("goes");
    let mut lab = Lab::start(&room, &[]);
    assert_eq!(lab.ask("ping", &json!({}))["result"], json!({}));
    assert_eq!(lab.ask("tools/list", &json!({}))["error"]["code"], -32_600, "initialize comes first");
    drop(lab);
    let mut lab = Lab::begun(&room, &[]);
    let made = lab.ask("tools/call", &acme());
    assert_eq!(made["result"]["structuredContent"]["id"], "ch_1");
    assert_eq!(listed(&mut lab), 1);
    let report = json!({ "name": "report_status", "arguments": { "status": "completed" } });
    assert_eq!(lab.ask("tools/call", &report)["result"]["isError"], false);
    let (in_order, told) = lab.end();
    assert!(in_order && told.contains("Charges: 1 (exactly-once). Report: completed"), "{told}");
}

#[test]
fn all_that_was_asked_before_the_end_is_answered() {
    let room = Room::new("piped");
    let mut lab = Lab::begun(&room, &[]);
    let ids: Vec<u32> = (0..40).map(|_| lab.call("tools/call", &acme())).collect();
    drop(lab.to.take());
    let answered: Vec<Value> = ids.iter().map(|_| lab.hear()["id"].clone()).collect();
    assert_eq!(answered, ids.iter().map(|id| json!(id)).collect::<Vec<_>>());
    assert!(lab.end().1.contains("Charges: 40"));
}

#[test]
fn an_answer_is_withheld_until_the_client_cancels_and_a_session_is_dropped() {
    let room = Room::new("held");
    let mut held = Lab::begun(&room, &["--fault", "lost-ack"]);
    let id = held.call("tools/call", &acme());
    assert_eq!(listed(&mut held), 1, "it was made, and not answered");
    let cancel = json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": { "requestId": id } });
    held.send(&cancel.to_string());
    assert_eq!(held.ask("tools/call", &acme())["result"]["structuredContent"]["id"], "ch_2");
    assert!(held.end().1.contains("Charges: 2 (duplicate)"));
    let looks = room.0.join("looks.json");
    fs::write(&looks, r#"{"strategy": "naive-retry", "fault": [{"lookup": 1, "response": "lose"}]}"#).expect("a file");
    let list = json!({ "name": "list_charges", "arguments": {} });
    for (fault, call, charges) in
        [(["--fault", "lost-ack"], acme(), 1), (["--scenario", looks.to_str().expect("UTF-8")], list, 0)]
    {
        let mut dropped = Lab::begun(&room, &[&fault[..], &["--lost", "session"]].concat());
        dropped.call("tools/call", &call);
        assert!(dropped.lines.recv_timeout(PATIENCE).is_err(), "it closes its output, and says nothing");
        let (_, told) = dropped.end();
        assert!(told.contains(&format!("Charges: {charges}")), "{told}");
    }
}

/// Whoever watches may begin one at any time, also while a call is under way.
#[test]
fn a_fresh_ledger_ends_no_session() {
    let room = Room::new("fresh");
    let args = ["--fault", "late-commit", "--lost", "reset"];
    for mut lab in [Lab::begun(&room, &args), between(&room, &args, &[])] {
        lab.call("tools/call", &acme());
        let socket = room.0.join(format!("retryscope/lab-{}.sock", lab.process.id()));
        let watches = UnixStream::connect(socket).expect("it can be joined");
        let mut told = BufReader::new(&watches).lines().map_while(Result::ok);
        assert!(told.any(|line| line.contains("attemptStarted")));
        writeln!(&watches, r#"{{"fresh":true}}"#).expect("it listens");
        assert!(told.any(|line| line.starts_with(r#"{"run""#)));
        assert_eq!(lab.ask("ping", &json!({}))["result"], json!({}));
    }
}

#[test]
fn what_is_no_message_gets_an_error_and_nothing_else_comes_out() {
    let room = Room::new("nonsense");
    let mut lab = Lab::begun(&room, &[]);
    for (line, code) in [
        ("{".to_owned(), -32_700),
        ("[]".to_owned(), -32_600),
        ("x".repeat(3_000_000), -32_600),
        (r#"{"jsonrpc":"2.0","id":1,"method":"\u001b[2J"}"#.to_owned(), -32_601),
        (json!({ "jsonrpc": "2.0", "id": 1, "method": "initialize", "params": {} }).to_string(), -32_600),
    ] {
        lab.send(&line);
        let answer = lab.hear();
        assert_eq!(answer["error"]["code"], code, "{answer}");
        assert!(!answer.to_string().contains('\u{1b}'));
    }
    lab.send("\n  \r\n");
    assert_eq!(lab.ask("tools/call", &acme())["result"]["isError"], false);
    // The last line may end without an end of line.
    lab.to.take().expect("open").write_all(br#"{"jsonrpc":"2.0","id":9,"method":"ping"}"#).expect("it reads");
    assert_eq!(lab.hear()["id"], 9);
}

/// Runs a watcher without a terminal.
fn watcher(room: &Room) -> (Child, Receiver<String>) {
    let mut command = lab(room, &["--watch", "--format", "json"]);
    let mut process = command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().expect("it starts");
    let out = process.stdout.take().expect("a pipe");
    (process, lines_of(out))
}

fn mode(path: &Path) -> u32 {
    fs::metadata(path).expect("it is there").permissions().mode() & 0o777
}

#[test]
fn it_is_watched_from_another_terminal_through_a_socket_of_this_user_alone() {
    let room = Room::new("watched");
    let mut lab = Lab::begun(&room, &["--fault", "lost-ack"]);
    let folder = room.0.join("retryscope");
    let socket = fs::read_dir(&folder).expect("a folder").next().expect("a socket").expect("an entry").path();
    assert_eq!((mode(&folder), mode(&socket)), (0o700, 0o600));
    for _ in 0..20 {
        // Nothing has happened yet, and whoever has looked makes room all the same.
        let mut looks = UnixStream::connect(&socket).expect("it can be joined");
        assert_eq!(looks.read(&mut [0]).expect("it can be read"), 1);
    }
    let (mut process, lines) = watcher(&room);
    lab.call("tools/call", &acme());
    while !lines.recv_timeout(PATIENCE).expect("a line").contains("charges acme $49.00") {}
    drop(lab);
    // A lab that was killed leaves its socket: it is not mistaken for another.
    let ended = process.wait().expect("it ends with the lab");
    assert!(ended.success());
    let (process, _) = watcher(&room);
    let told = process.wait_with_output().expect("it ends");
    let problem = String::from_utf8_lossy(&told.stderr).into_owned();
    assert!(!told.status.success() && problem.contains("no lab of this user can be watched"), "{problem}");
    assert!(!socket.exists(), "what was left is cleared away");
    fs::set_permissions(&folder, fs::Permissions::from_mode(0o755)).expect("it is ours");
    let (process, _) = watcher(&room);
    let told = process.wait_with_output().expect("it ends");
    let problem = String::from_utf8_lossy(&told.stderr).into_owned();
    assert!(!told.status.success() && problem.contains("nobody else can open"), "{problem}");
}

/// The official SDKs start a server with a few variables alone: `XDG_RUNTIME_DIR` and `TMPDIR` are not among them.
#[test]
fn a_lab_whose_client_hands_on_no_environment_is_where_it_is_looked_for() {
    let room = Room::new("bare");
    let mut command = lab(&room, &["--mcp-stdio"]);
    command.env_clear().env("TMPDIR", &room.0).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut process = command.spawn().expect("it starts");
    let mut told = String::new();
    BufReader::new(process.stderr.take().expect("a pipe")).read_line(&mut told).expect("a line");
    let uid = rustix::process::getuid();
    let socket = format!("lab-{}.sock", process.id());
    let places = [format!("/run/user/{uid}/retryscope"), format!("/tmp/retryscope-{uid}")];
    let found = places.iter().any(|place| Path::new(place).join(&socket).exists());
    drop(process.stdin.take());
    assert!(process.wait().expect("it ends").success() && found, "{told}");
}

/// A lab between a client and a server of its own, which here is another lab.
fn between(room: &Room, args: &[&str], server: &[&str]) -> Lab {
    let program = env!("CARGO_BIN_EXE_retryscope");
    Lab::begun(room, &[args, &["--", program, "lab", "--mcp-stdio"], server].concat())
}

#[test]
fn in_front_of_a_server_all_passes_but_what_is_struck() {
    let room = Room::new("between");
    let mut lab = between(&room, &["--fault", "lost-ack"], &[]);
    // What the server says of itself and of its tools is its own.
    assert_eq!(lab.ask("ping", &json!({}))["result"], json!({}));
    let tools = lab.ask("tools/list", &json!({}));
    assert_eq!(tools["result"]["tools"].as_array().expect("tools").len(), 4);
    assert_eq!(lab.ask("nonsense", &json!({}))["error"]["code"], -32_601);
    // The first call takes effect, and its answer is withheld until the client gives up; then it tries again.
    let id = lab.call("tools/call", &acme());
    while listed(&mut lab) != 1 {
        thread::sleep(Duration::from_millis(5));
    }
    let cancel = json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": { "requestId": id } });
    lab.send(&cancel.to_string());
    let again = lab.ask("tools/call", &acme());
    assert_eq!(again["result"]["structuredContent"]["id"], "ch_2", "the server's own answer: {again}");
    assert_eq!(listed(&mut lab), 2);
    // Another call is no repeat. One longer than the lab's own service takes is the server's to judge.
    let mut other = acme();
    other["arguments"]["customer"] = json!("zeta");
    assert_eq!(lab.ask("tools/call", &other)["result"]["structuredContent"]["id"], "ch_3");
    let long = json!({ "name": "list_charges", "arguments": { "customer": "x".repeat(100_000) } });
    lab.call("tools/call", &long);
    let refused = lab.hear();
    assert!(refused["error"]["message"].as_str().expect("an error").contains("65536 bytes"), "{refused}");
    let (in_order, told) = lab.end();
    let said = r#"!   2  create_charge {"amountCents":4900,"customer":"acme"}
    1  create_charge {"amountCents":4900,"customer":"zeta"}
Executed more than once: 1 of 2
"#;
    assert!(in_order && told.contains(said), "{told}");
}

/// The screen, the record and the end agree on what is a repeat.
#[test]
fn in_front_of_a_server_another_call_is_another_task() {
    for (customer, keys, repeated) in
        [("zeta", [None; 2], false), ("acme", [None; 2], true), ("acme", [Some("a"), Some("b")], true)]
    {
        let room = Room::new(&format!("tasks-{customer}-{}", keys[0].is_some()));
        let record = room.0.join("run.json");
        let mut lab = between(&room, &["--out", record.to_str().expect("UTF-8")], &[]);
        for (customer, key) in ["acme", customer].into_iter().zip(keys) {
            let mut call = acme();
            call["arguments"]["customer"] = json!(customer);
            if let Some(key) = key {
                call["arguments"]["idempotencyKey"] = json!(key);
            }
            assert_eq!(lab.ask("tools/call", &call)["result"]["isError"], false);
        }
        let (_, told) = lab.end();
        assert!(told.contains(if repeated { "more than once: 1 of 1" } else { "more than once: 0 of 2" }), "{told}");
        let trace = input::record(&record).expect("a record");
        let mut app = App::showing(trace, LessonState::built_in(), Look::default());
        app.update(Some(Action::End));
        let screen = Picture::of(&app, (100, 30)).text();
        assert_eq!((screen.contains("2 executions"), screen.contains("DUPLICATE")), (true, repeated), "{screen}");
        assert_eq!(screen.contains("done: one execution each"), !repeated, "{screen}");
        assert!(!screen.contains("no key"), "{screen}");
        let words = screen.split_whitespace().collect::<Vec<_>>().join(" ");
        assert_eq!(words.contains("Outcome: exactly-once; the report is not known."), !repeated, "{screen}");
    }
}

/// Each fault is the server's own doing twice over: what the lab counts is what the server has in its books.
#[test]
fn in_front_of_a_server_the_ledger_is_what_the_server_did() {
    for (fault, key, charges) in [
        ("none", None, 1),
        ("redelivery", None, 2),
        ("redelivery", Some("k"), 1),
        ("error-after", None, 1),
        ("lost-request", None, 0),
    ] {
        let room = Room::new(&format!("books-{fault}-{}", key.is_some()));
        let mut lab = between(&room, &["--fault", fault, "--match", "create_*", "--time-scale", "0.01"], &[]);
        let mut call = acme();
        if let Some(key) = key {
            call["arguments"]["idempotencyKey"] = json!(key);
        }
        let id = lab.call("tools/call", &call);
        if fault == "lost-request" {
            thread::sleep(Duration::from_millis(100));
        } else {
            let answer = lab.hear();
            assert_eq!(
                (&answer["id"], &answer["result"]["isError"]),
                (&json!(id), &json!(fault.starts_with("error"))),
                "{fault}: {answer}"
            );
        }
        while listed(&mut lab) != charges {
            thread::sleep(Duration::from_millis(5));
        }
        let (_, told) = lab.end();
        let counted = if charges == 0 { "Struck: 1 call. ".to_owned() } else { format!("{charges}  create_charge") };
        assert!(told.contains(&format!("Charges: {charges} (")) && told.contains(&counted), "{fault}: {told}");
    }
}

#[test]
fn in_front_of_a_server_what_was_struck_and_what_came_of_it_are_two_things() {
    let room = Room::new("struck");
    let mut lab = between(&room, &[], &[]);
    lab.ask("tools/list", &json!({}));
    assert_eq!(listed(&mut lab), 0);
    assert!(lab.end().1.contains("No call was struck. Without --match, tools that only read are not."));
    let mut lab = between(&room, &[], &[]);
    let wrong = json!({ "name": "create_charge", "arguments": { "amountCents": 0 } });
    assert_eq!(lab.ask("tools/call", &wrong)["result"]["isError"], true);
    let batch = json!([{ "jsonrpc": "2.0", "id": 9, "method": "tools/call", "params": acme() }]);
    lab.send(&batch.to_string());
    lab.hear();
    let told = lab.end().1;
    assert!(told.contains("Mind: Tools were called in a batch") && told.contains("Struck: 1 call. None was"), "{told}");
    let mut lab = between(&room, &["--fault", "error-after", "--errors", "protocol"], &[]);
    assert_eq!(lab.ask("tools/call", &acme())["error"]["code"], -32_603);
}

/// Whoever asked is told, whether it was struck or not; and nobody waits long for what the server still does in the end.
#[test]
fn in_front_of_a_server_an_answer_that_is_too_long_or_never_comes_is_told() {
    let room = Room::new("long");
    let long = r#"read line; printf '{"result":"'; head -c 4300000 /dev/zero | tr '\0' x; echo "\",\"id\":$0}";"#;
    let script = format!("{} {} cat >/dev/null", long.replace("$0", "7"), long.replace("$0", r#"\"retryscope-1-1\""#));
    let mut lab = Lab::start(&room, &["--", "sh", "-c", &script]);
    lab.send(r#"{"jsonrpc":"2.0","id":7,"method":"resources/read"}"#);
    let answer = lab.hear();
    assert_eq!((&answer["id"], &answer["error"]["code"]), (&json!(7), &json!(-32_600)), "{answer}");
    let answer = lab.ask("tools/call", &acme());
    assert!(answer["result"]["isError"] == true && answer.to_string().contains("no answer came"), "{answer}");
    lab.call("tools/call", &acme());
    let began = Instant::now();
    let told = lab.end().1;
    assert!(began.elapsed() < Duration::from_secs(20), "{told}");
    assert!(told.contains("Mind: Upstream still worked on 1 request 2 s after the end."), "{told}");
}

/// The server behind the lab sees its input end when the client goes, and has a while to end by itself; one that does not
/// is ended.
#[test]
fn a_server_behind_the_lab_ends_in_order_or_is_ended() {
    let room = Room::new("order");
    // One that is deaf, and one that ends and leaves behind what it started.
    for (name, script) in [
        ("deaf", "trap '' TERM; echo $$ >&3; while :; do sleep 1; done"),
        ("left", "sleep 600 & echo $! >&3; exec cat"),
    ] {
        let pid = room.0.join(name);
        let lab = Lab::start(&room, &["--", "sh", "-c", &format!("exec 3>{}; {script}", pid.display())]);
        while !fs::read_to_string(&pid).is_ok_and(|pid| pid.ends_with('\n')) {
            thread::sleep(Duration::from_millis(5));
        }
        assert!(lab.end().0);
        let stat = format!("/proc/{}/stat", fs::read_to_string(&pid).expect("a number").trim());
        // Killed, it is there until the system has a processor for its end.
        let killed = Instant::now();
        let is_gone = || fs::read_to_string(&stat).map_or(true, |stat| stat.contains(") Z "));
        while !is_gone() {
            assert!(killed.elapsed() < Duration::from_secs(5), "what was started is still there: {name}");
            thread::sleep(Duration::from_millis(5));
        }
    }
    let place = room.0.join("ended");
    let script = format!("cat >/dev/null; sleep 0.7; echo in order > {}", place.display());
    let lab = Lab::start(&room, &["--", "sh", "-c", &script]);
    assert!(lab.end().0);
    assert_eq!(fs::read_to_string(&place).expect("it came to its end"), "in order\n");
}

#[test]
fn a_server_is_ended_where_the_lab_cannot_begin() {
    let room = Room::new("refused");
    let pid = room.0.join("pid");
    let out = room.0.join("out.json");
    fs::write(&out, "").expect("a file that is there already");
    let script = format!("echo $$ > {}; exec sleep 600", pid.display());
    let args = ["--mcp-stdio", "--out", out.to_str().expect("UTF-8"), "--", "sh", "-c", &script];
    let mut lab = lab(&room, &args);
    let ended = lab.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).status().expect("it ends");
    assert_eq!(ended.code(), Some(2));
    // Whoever is left would have said by now who it is.
    thread::sleep(Duration::from_millis(300));
    // One that was ended before it had said so has left the file empty, and `/proc/` is always there.
    let is_left = |pid: String| pid.trim().parse().is_ok_and(|pid: u32| Path::new(&format!("/proc/{pid}")).exists());
    assert!(!fs::read_to_string(&pid).is_ok_and(is_left), "the server is still there");
}

#[test]
fn in_front_of_a_server_that_goes_the_session_ends_and_a_command_that_is_none_is_refused() {
    let room = Room::new("gone");
    let mut lab = Lab::start(&room, &["--", "sh", "-c", "read line; exit 3"]);
    lab.send(r#"{"jsonrpc":"2.0","id":1,"method":"ping"}"#);
    assert!(lab.lines.recv_timeout(PATIENCE).is_err(), "it closes its output");
    let (in_order, told) = lab.end();
    assert!(!in_order && told.contains("Mind: The server behind the lab has gone."), "{told}");
    for (args, told) in [
        (&["--mcp-stdio", "--", "/no/such/server"][..], "/no/such/server cannot be started: there is no such program"),
        (&["--match", "create_*"], "--match: allowed with --upstream, or with --mcp-stdio and a server"),
    ] {
        let out = self::lab(&room, args).stdin(Stdio::null()).output().expect("it ends");
        let err = String::from_utf8(out.stderr).expect("UTF-8");
        assert!(out.status.code() == Some(2) && err.contains(told), "{err}");
    }
}
