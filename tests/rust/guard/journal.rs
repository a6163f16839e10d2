//! The journal file: its failures, its privacy and its stored format.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};
use std::{fs, thread};

use rusqlite::Connection;
use serde_json::json;

use crate::guard::harness::{
    Guard, ONCE, REPEATED, Setup, TIMEOUT, assert_error, assert_replay, failure, mail, success,
};
use crate::support;

/// Leaves a closed journal with one unknown call.
fn with_unknown_call() -> Setup {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    guard.completes("send", &mail("hi"), &failure("timed out"));
    guard.close();
    setup
}

#[test]
fn an_unusable_journal_refuses_writes_passes_reads_and_stays_unchanged() {
    fn execute(path: &Path, statement: &str) {
        Connection::open(path).unwrap().execute_batch(statement).unwrap();
    }
    fn edit(path: &Path, change: fn(&mut Vec<u8>)) {
        let mut bytes = fs::read(path).unwrap();
        change(&mut bytes);
        fs::write(path, bytes).unwrap();
    }
    type Damage = fn(&Path);
    let cases: [(Damage, &str); 6] = [
        (|path| execute(path, "PRAGMA user_version = 6"), "newer retryscope"),
        (|path| execute(path, "PRAGMA application_id = 0"), "not a guard journal"),
        (|path| fs::write(path, "x").unwrap(), "not a guard journal"),
        (|path| fs::write(path, "notes\n".repeat(100)).unwrap(), "not a guard journal"),
        (|path| edit(path, |bytes| bytes[4_096..].fill(0x55)), "corrupt"),
        (|path| edit(path, |bytes| bytes.truncate(6_000)), "corrupt"),
    ];
    for (damage, problem) in cases {
        let setup = with_unknown_call();
        damage(&setup.journal());
        let before = fs::read(setup.journal()).unwrap();
        let mut guard = setup.start(&[]);
        assert_error(&guard.intercepted("order", &mail("new")), &["not sent", "guard.db", problem]);
        guard.completes("read", &json!({}), &success("fine"));
        guard.close();
        let (status, _, errors) = setup.run(&["list"]);
        assert!(status == 2 && errors.contains(problem), "{errors}");
        assert!(fs::read(setup.journal()).unwrap() == before, "{problem}");
    }
}

#[test]
fn a_locked_journal_refuses_writes_and_loses_no_result() {
    let setup = Setup::with_system_clock();
    let mut guard = setup.start(&["--client-timeout", "1h"]);
    let (id, awaited) = guard.forwarded("order", &mail("hi"));
    let unseen = guard.times_out("send", &mail("hi"));
    let other = setup.open_journal();
    other.execute_batch("BEGIN IMMEDIATE").unwrap();
    guard.respond(&awaited, &success("ordered"));
    assert_eq!(guard.result_of(id), success("ordered"));
    guard.respond(&unseen, &success("sent"));
    guard.assert_quiet();
    assert_error(&guard.intercepted("pay", &json!({})), &["not sent", "locked"]);
    drop(other);
    // The order ended after this call was sent, so its result is shown and not replayed.
    assert_error(&guard.intercepted("send", &mail("hi")), &["succeeded", r#"data: "sent""#]);
    // The list would wait only 5 s for a transaction of the guard.
    guard.close();
    assert_eq!(setup.unresolved().len(), 0);
}

#[test]
fn a_journal_that_cannot_grow_refuses_writes_and_keeps_its_calls() {
    let setup = with_unknown_call();
    let mut limited = Command::new("sh");
    limited.args(["-c", r#"ulimit -f 400; exec "$0" guard "$@""#, support::PROGRAM]);
    limited.env("XDG_STATE_HOME", &setup.directory).current_dir(&setup.directory);
    let mut guard = Guard::spawn(limited, &[], "server").listed();
    assert_error(&guard.intercepted("order", &mail(&"x".repeat(1_000_000))), &["not sent", "disk is full"]);
    guard.close();
    assert_eq!(setup.unresolved().len(), 1);
}

#[test]
fn the_journal_is_private_and_forgets_delivered_calls() {
    let setup = Setup::new();
    let mut guard = setup.start(&["--journal", "new/calls.db"]);
    guard.completes("send", &mail("secret argument"), &success("secret result"));
    let directory = setup.directory.join("new");
    let entries = fs::read_dir(&directory).unwrap().map(|entry| entry.unwrap().path());
    for path in entries.chain([directory.clone()]) {
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777 & !0o700, 0, "{}", path.display());
    }
    guard.close();
    assert!(!String::from_utf8_lossy(&fs::read(directory.join("calls.db")).unwrap()).contains("secret"));
    assert!(!directory.join("calls.db-wal").exists());
}

#[test]
fn only_calls_with_a_known_outcome_expire() {
    let setup = with_unknown_call();
    let mut guard = setup.start(&["--identity", "order=to"]);
    guard.completes("order", &mail("hi"), &success("ordered"));
    guard.close();
    setup.pass_minutes(8 * 24 * 60);
    let mut guard = setup.start(&["--identity", "order=to"]);
    guard.completes("order", &mail("hi"), &success("ordered"));
    assert_error(&guard.intercepted("send", &mail("hi")), &["unknown: escalate"]);
}

#[test]
fn the_list_shows_a_call_as_safe_text() {
    let setup = Setup::new();
    assert_eq!(setup.run(&["list"]).1, "No unresolved calls.\n");
    assert!(!setup.journal().exists());
    setup.start(&[]).completes("pay", &json!({ "idempotency_key": "k\u{202e}" }), &failure("timed out\u{1b}[2J"));
    let sent_at = setup.unresolved()[0]["sentAt"].as_str().unwrap().to_owned();
    insta::assert_snapshot!(setup.run(&["list"]).1.replace(&sent_at, "TIME"), @r#"
    1  unknown  pay (sh)  TIME
        arguments: {"idempotency_key":"k\u{202e}"}
        key: "k\u{202e}"
        response: timed out\u{1b}[2J

    Stop the agent if it is still running, and list the calls again.
    Then wait for slow requests and for the service's search to catch up, and look.
    For each call, record whether it took effect: retryscope guard resolve ID... --applied|--not-applied
    "#);
}

#[test]
fn a_suggested_command_names_the_journal() {
    let setup = with_unknown_call();
    let journal = setup.directory.join("my journal.db");
    setup.start(&["--journal", "my journal.db"]).completes("send", &mail("hi"), &failure("timed out"));

    let (_, list, _) = setup.run(&["list", "--journal", "my journal.db"]);
    let (_, _, error) = setup.run(&["resolve", "9", "--applied", "--journal", "my journal.db"]);

    assert!(list.contains(&format!("guard resolve ID... --journal \"{}\" --applied", journal.display())), "{list}");
    assert!(error.contains(&format!("guard list --journal \"{}\"", journal.display())), "{error}");
}

const FORMAT: &str = "SELECT name || type FROM pragma_table_info('calls') UNION SELECT name FROM sqlite_schema";

const INDEXES: &str = "SELECT sql FROM sqlite_schema WHERE type = 'index' ORDER BY name";

/// Earlier releases did not record environments, so their results are neither shared nor quoted.
const NOT_SHOWN: &str = "its response is not shown";

#[track_caller]
fn assert_identity_is_kept(guard: &mut Guard) {
    for _ in 0..2 {
        assert_error(&guard.intercepted("order", &mail("reworded")), &["succeeded", NOT_SHOWN, "Do not send it again"]);
    }
}

fn with_fixture(name: &str) -> Setup {
    let setup = Setup::new();
    fs::copy(support::data("journals").join(name), setup.journal()).unwrap();
    // The retention has ended since the fixture was written.
    let postpone = "UPDATE calls SET expires_at = 1 << 62 WHERE expires_at IS NOT NULL";
    setup.open_journal().execute_batch(postpone).unwrap();
    setup
}

/// The first column of each row.
fn query(setup: &Setup, statement: &str) -> Vec<String> {
    let connection = setup.open_journal();
    let mut statement = connection.prepare(statement).unwrap();
    statement.query_map([], |row| row.get(0)).unwrap().map(Result::unwrap).collect()
}

/// Release c1799591 wrote the fixture, with a call in each state, and was then killed. Never regenerate it.
#[test]
fn a_journal_with_calls_in_every_state_is_upgraded_whole() {
    const CALLS: &str = "SELECT json_array(id, server, server_name, tool, operation, identity, key, state, is_strict, \
        started_at, task, sender, send, is_resent, overdue_at, waiter, attempt, deadline, was_abandoned, seen_at, \
        relevant_until, expires_at, arguments, response) FROM calls";
    let setup = with_fixture("journal-c1799591.db");
    let before = query(&setup, CALLS);
    assert_eq!(query(&setup, "SELECT DISTINCT state FROM calls").len(), 8);
    let listed: Vec<_> = setup.unresolved().iter().map(|call| format!("{} {}", call["id"], call["state"])).collect();
    assert_eq!(
        listed.join(", ").replace('"', ""),
        "1 unseen, 3 unknown, 4 unknown, 10 unknown, 12 unknown, 13 unknown"
    );
    assert_eq!(query(&setup, CALLS), before);
    assert_eq!(query(&setup, FORMAT), query(&with_unknown_call(), FORMAT));
    assert_eq!(query(&setup, "SELECT warnings FROM calls WHERE warnings != '[]'").len(), 6);

    // The old calls have no directory, so they count in any. Calls 4 and 13 would be ordinary errors today.
    let mut guard = setup.start_in("project", &["--identity", "order=to"]);
    guard.completes("set", &json!({}), &success("a later write"));
    for text in ["ambiguous", "ordinary", "task", "running", "blamed"].repeat(2) {
        assert_error(&guard.intercepted("send", &mail(text)), &["unknown: escalate"]);
    }
    // Calls 3 and 4 have had their warning.
    let warning = guard.intercepted("send", &mail("seen"));
    assert_error(&warning, &["Call 13 ", "Call 12 ", "Call 10 "]);
    assert!(!warning.to_string().contains("Call 4 "), "{warning}");
    assert_error(&guard.intercepted("send", &mail("unseen")), &["succeeded", NOT_SHOWN]);
    assert_error(&guard.intercepted("send", &mail("applied")), &["took effect"]);
    assert_identity_is_kept(&mut guard);
    assert_error(&guard.intercepted("pay", &json!({ "amount": 1 })), &["succeeded", NOT_SHOWN]);
    assert_eq!(guard.completes("pay", &json!({ "amount": 2 }), &success("paid"))["idempotency_key"], "input");
    for text in ["seen", "rejected", "not applied"] {
        guard.completes("send", &mail(text), &success("sent"));
    }
    assert_eq!(setup.unresolved().len(), 6);
}

/// Release 6debba20 wrote the fixture in the directory `/`, with a call in each state. Never regenerate it.
#[test]
fn a_version_2_journal_is_upgraded_whole() {
    const CALLS: &str = "SELECT json_array(id, server, server_name, tool, operation, identity, key, directory, state, \
        is_strict, started_at, task, sender, send, is_resent, overdue_at, waiter, attempt, deadline, was_abandoned, \
        seen_at, held_until, warnings, relevant_until, expires_at, arguments, response) FROM calls";
    let setup = with_fixture("journal-6debba20.db");
    let before = query(&setup, CALLS);
    assert_eq!(query(&setup, "SELECT DISTINCT state FROM calls").len(), 11);
    let listed: Vec<_> = setup.unresolved().iter().map(|call| call["id"].clone()).collect();
    assert_eq!(listed, ["1", "2", "9"]);
    assert_eq!(query(&setup, CALLS), before);
    assert_eq!(query(&setup, FORMAT), query(&with_unknown_call(), FORMAT));

    let mut guard = setup.start_in("/", &["--identity", "order=to"]);
    for text in ["ambiguous", "running", "task"] {
        assert_error(&guard.intercepted("send", &mail(text)), &["unknown: escalate"]);
    }
    assert_error(&guard.intercepted("send", &mail("unseen")), &["succeeded", NOT_SHOWN]);
    assert_error(&guard.intercepted("send", &mail("stopped")), &["was stopped"]);
    assert_error(&guard.intercepted("log", &mail("applied")), &["took effect"]);
    assert_identity_is_kept(&mut guard);
    assert_eq!(guard.completes("pay", &json!({ "amount": 2 }), &success("paid"))["idempotency_key"], "input");
    assert!(guard.forwards("log", &mail("not applied")));
}

/// Release 761dcb7d wrote the fixture in the directory `/`, with a call in each state, and was then killed. Never
/// regenerate it.
#[test]
fn a_version_3_journal_is_upgraded_whole() {
    const CALLS: &str = "SELECT json_array(id, server, server_name, tool, operation, identity, key, directory, state, \
        is_strict, started_at, task, sender, send, is_resent, overdue_at, waiter, attempt, deadline, was_abandoned, \
        seen_at, held_until, replay_until, warnings, relevant_until, expires_at, arguments, response) FROM calls";
    let setup = with_fixture("journal-761dcb7d.db");
    // Only its missing environment may keep the last result from being replayed.
    let postpone = "UPDATE calls SET replay_until = 1 << 62 WHERE replay_until IS NOT NULL";
    assert_eq!(setup.open_journal().execute(postpone, []), Ok(1));
    let before = query(&setup, CALLS);
    assert_eq!(query(&setup, "SELECT DISTINCT state FROM calls").len(), 12);
    let listed: Vec<_> = setup.unresolved().iter().map(|call| format!("{} {}", call["id"], call["state"])).collect();
    assert_eq!(listed.join(", ").replace('"', ""), "1 unknown, 2 unknown, 10 unknown, 11 unknown");
    assert_eq!(query(&setup, CALLS), before);
    assert_eq!(query(&setup, FORMAT), query(&with_unknown_call(), FORMAT));

    let mut guard = setup.start_in("/", &["--identity", "order=to", "--trust-keys"]);
    let warning = guard.intercepted("send", &mail("unseen"));
    assert_error(&warning, &["Call 15 ", "succeeded", NOT_SHOWN]);
    assert!(!warning.to_string().contains("private result"), "{warning}");
    for text in ["ambiguous", "running", "task"] {
        assert_error(&guard.intercepted("send", &mail(text)), &["unknown: escalate"]);
    }
    assert_error(&guard.intercepted("pay", &json!({ "amount": 1 })), &["unknown: escalate"]);
    assert_error(&guard.intercepted("send", &mail("stopped")), &["was stopped"]);
    assert_error(&guard.intercepted("send", &mail("applied")), &["took effect"]);
    assert_identity_is_kept(&mut guard);
    for (amount, key) in [(2, "input"), (3, "not applied")] {
        assert_eq!(guard.completes("pay", &json!({ "amount": amount }), &success("paid"))["idempotency_key"], key);
    }
    guard.completes("send", &mail("rejected"), &success("sent"));
    guard.exchange("tasks/result", &json!({ "taskId": "t" }), &success("sent"));
    assert_eq!(setup.unresolved().len(), 3);
}

/// Release fc4156b8 wrote the fixture in the directory `/` with only the variable `PATH`, with a call in each state,
/// and was then killed. Never regenerate it.
#[test]
fn a_version_4_journal_is_upgraded_whole() {
    const CALLS: &str = "SELECT json_array(id, server, server_name, tool, operation, identity, key, directory, state, \
        is_strict, started_at, task, sender, send, is_resent, overdue_at, waiter, attempt, deadline, was_abandoned, \
        seen_at, held_until, replay_until, environment_salt, environment_hash, inputs, has_failed_key, task_expires_at, \
        was_shown, warnings, relevant_until, expires_at, arguments, response) FROM calls";
    let setup = with_fixture("journal-fc4156b8.db");
    let postpone = "UPDATE calls SET replay_until = 1 << 62 WHERE replay_until IS NOT NULL";
    assert_eq!(setup.open_journal().execute(postpone, []), Ok(1));
    let before = query(&setup, CALLS);
    assert_eq!(query(&setup, "SELECT DISTINCT state FROM calls").len(), 13);
    let listed: Vec<_> = setup.unresolved().iter().map(|call| call["id"].clone()).collect();
    assert_eq!(listed, ["1", "2", "10", "12"]);
    assert_eq!(query(&setup, CALLS), before);
    assert_eq!(query(&setup, FORMAT), query(&with_unknown_call(), FORMAT));

    let mut guard = start_like_fixture(&setup, &["--identity", "order=to"], "server");
    assert_replay(&guard.intercepted("send", &mail("unseen")), "sent");
    assert_replay(&guard.intercepted("order", &mail("reworded")), "ordered");
    for text in ["ambiguous", "running", "task"] {
        assert_error(&guard.intercepted("send", &mail(text)), &["unknown: escalate"]);
    }
    // Other calls have had a warning about each of these.
    for (text, words) in [("hidden", "hides its cause"), ("guessed", "like a timeout"), ("stopped", "was stopped")] {
        assert_error(&guard.intercepted("send", &mail(text)), &[words]);
    }
    for (amount, key) in [(2, "input"), (3, "not applied")] {
        assert_eq!(guard.completes("pay", &json!({ "amount": amount }), &success("paid"))["idempotency_key"], key);
    }
    guard.completes("send", &mail("hidden"), &success("sent"));
}

/// Release 0.1.13 wrote the fixture in the directory `/` with only the variable `PATH`, and was then killed. Never
/// regenerate it.
#[test]
fn the_calls_of_the_last_version_4_release_hold_back_their_repeats() {
    let setup = with_fixture("journal-c728acd9.db");
    let listed: Vec<_> = setup.unresolved().iter().map(|call| call["id"].clone()).collect();
    assert_eq!(listed, ["1", "5"]);
    assert_eq!(query(&setup, FORMAT), query(&with_unknown_call(), FORMAT));
    assert_eq!(query(&setup, INDEXES), query(&with_unknown_call(), INDEXES));
    // These two have caused their warning, so calls with other arguments no longer load them.
    assert_eq!(query(&setup, "SELECT '' || id FROM calls WHERE others_until < started_at + 60000000"), ["1", "3"]);
    let [mut same, mut next_release] = ["server", "next release"].map(|server| start_like_fixture(&setup, &[], server));

    assert_error(&same.intercepted("send", &mail("ambiguous")), &["unknown: escalate"]);
    for _ in 0..2 {
        assert_error(&next_release.intercepted("send", &mail("ambiguous")), &[REPEATED]);
        assert_error(&next_release.intercepted("log", &mail("running")), &[REPEATED]);
    }
    assert_error(&same.intercepted("send", &mail("hidden")), &["hides its cause", ONCE]);
    assert_error(&same.intercepted("note", &mail("other")), &["was stopped"]);
    same.completes("read", &json!({}), &success("no mail"));
    for (tool, text) in [("send", "hidden"), ("order", "warned")] {
        same.completes(tool, &mail(text), &success("sent"));
    }
}

/// The fixture as it was written, at a time 5 s after the start of its last call.
fn with_recent_fixture(name: &str) -> Setup {
    let setup = Setup::new();
    fs::copy(support::data("journals").join(name), setup.journal()).unwrap();
    setup.set_time(setup.open_journal().query_row("SELECT max(started_at) FROM calls", [], |row| row.get(0)).unwrap());
    setup.pass_seconds(5);
    setup
}

/// A guard in the directory and the environment in which the later fixtures were written.
fn start_like_fixture(setup: &Setup, options: &[&str], server: &str) -> Guard {
    let mut program = setup.program();
    program.current_dir("/").env_clear().env("PATH", "/usr/bin:/bin").arg("--journal").arg(setup.journal());
    Guard::spawn(program, options, server).listed()
}

/// Release 0.2.0 wrote the fixture in the directory `/` with only the variable `PATH`, and was then killed. It had given
/// the repeated warning about calls 3 to 5. Never regenerate it.
#[test]
fn a_version_5_journal_keeps_its_format_and_its_warnings() {
    const SCHEMA: &str = "SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL UNION ALL SELECT '' || user_version FROM pragma_user_version";
    let setup = with_recent_fixture("journal-a3f025d90.db");
    let schema = query(&setup, SCHEMA);
    let mut guard = start_like_fixture(&setup, &[], "server");

    assert_error(&guard.intercepted("log", &mail("ambiguous")), &["unknown: escalate"]);
    assert_error(&guard.intercepted("send", &mail("hidden")), &["hides its cause", REPEATED]);
    assert_error(&guard.intercepted("export", &mail("copied")), &["exported", REPEATED]);
    // The export has succeeded since this call's vague error.
    guard.completes("order", &mail("vague"), &success("ordered"));
    // A name that reads needs no more than the one warning that it has had.
    guard.completes("build", &mail("hidden"), &success("built"));

    assert_eq!(query(&setup, SCHEMA), schema);
}

/// Release 0.2.1 wrote the fixture in the directory `/` with only the variable `PATH`, and was then killed. It added the
/// short warning, the count of withheld repeats, and the hold on a copy's retry. Never regenerate it.
#[test]
fn the_short_warnings_and_the_copies_of_a_released_journal_go_on_where_they_stopped() {
    const CALLS: &str = "SELECT json_array(id, tool, state, arguments, response, warnings, expires_at) FROM calls";
    let setup = with_recent_fixture("journal-53ded694e.db");
    let before = query(&setup, CALLS);
    assert_eq!(before.len(), 5);
    let listed: Vec<_> = setup.unresolved().iter().map(|call| call["id"].clone()).collect();
    assert_eq!(listed, ["1"]);
    let mut guard = start_like_fixture(&setup, &[], "server");
    assert_eq!(query(&setup, CALLS), before);
    assert_eq!(query(&setup, FORMAT), query(&with_unknown_call(), FORMAT));

    assert_error(&guard.intercepted("log", &mail("ambiguous")), &["unknown: escalate", "502 Bad Gateway"]);
    assert_error(&guard.intercepted("export", &mail("copied")), &["exported", "same moment", "At most 1 more"]);
    // The short warning has withheld one repeat of the first call, and two of the second.
    assert_error(&guard.intercepted("send", &mail("vague")), &["Function failed", ONCE]);
    guard.completes("pay", &json!({ "amount": 5 }), &success("paid"));
    // That different call releases the retry of a copy only 10 s after its warning.
    assert_error(&guard.intercepted("order", &mail("copied")), &["ordered", REPEATED, "in the first 10 s"]);
    setup.pass_seconds(10);
    assert!(guard.forwards("order", &mail("copied")));
}

/// Release 0.2.2 wrote the fixture in the directory `/` with only the variable `PATH`, and was then killed. Both of its
/// calls succeeded after a timeout, and it had warned about the second on another server. Never regenerate it.
#[test]
fn a_released_journal_remembers_which_failover_has_had_its_warning() {
    const CALLS: &str = "SELECT json_array(id, tool, state, arguments, response, warnings, expires_at) FROM calls";
    let setup = with_recent_fixture("journal-aefa62ed9.db");
    let before = query(&setup, CALLS);
    assert_eq!(before.len(), 2);

    let mut second = start_like_fixture(&setup, &[], "second");

    assert_eq!(query(&setup, CALLS), before);
    assert_eq!(query(&setup, FORMAT), query(&with_unknown_call(), FORMAT));
    assert_error(&second.intercepted("order", &mail("unwarned")), &["a server with another command", ONCE]);
    assert!(second.forwards("send", &mail("warned")));
}

/// Release 6a7b9910 wrote the fixture in the directory `/` with only the variable `PATH`. The result of its one call
/// has a field that the tool's output schema forbids. Never regenerate it.
#[test]
fn a_disputed_call_in_a_released_journal_withholds_its_repeat_once() {
    let setup = with_fixture("journal-6a7b9910.db");
    let postpone = "UPDATE calls SET held_until = 1 << 62, relevant_until = 1 << 62, replay_until = 1 << 62";
    assert_eq!(setup.open_journal().execute(postpone, []), Ok(1));
    assert_eq!(setup.unresolved(), [] as [serde_json::Value; 0]);
    assert_eq!(query(&setup, "SELECT state FROM calls"), ["disputed"]);
    assert_eq!(query(&setup, FORMAT), query(&with_unknown_call(), FORMAT));

    let mut guard = start_like_fixture(&setup, &[], "server");
    assert_error(&guard.intercepted("file", &mail("disputed")), &["succeeded", "may have seen an error", "filed"]);
    assert!(guard.forwards("file", &mail("disputed")));
}

/// The fixture was written by the first release of the guard. Never regenerate it.
#[test]
fn a_version_1_journal_still_guards_its_calls() {
    let options = ["--identity", "order=to", "--trust-keys"];
    let payment = json!({ "amount": 49.5, "idempotency_key": "first" });
    let setup = with_fixture("journal-v1.db");

    let calls: Vec<_> =
        setup.unresolved().iter().map(|call| json!([call["id"], call["state"], call["arguments"]])).collect();
    assert_eq!(calls, [json!(["2", "unknown", payment]), json!(["4", "unknown", mail("running")])]);
    let mut guard = setup.start(&options);
    assert_identity_is_kept(&mut guard);
    assert_error(&guard.intercepted("pay", &json!({ "amount": 49.5 })), &["unknown: escalate"]);
    assert_error(&guard.intercepted("send", &mail("unseen")), &["succeeded", NOT_SHOWN]);
    assert_error(&guard.intercepted("send", &mail("running")), &["unknown: escalate"]);
    assert_eq!(setup.run(&["resolve", "2", "--not-applied"]).0, 0);
    assert_eq!(guard.completes("pay", &json!({ "amount": 49.5 }), &success("paid")), payment);
}

#[test]
fn a_deleted_journal_refuses_writes() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    fs::remove_file(setup.journal()).unwrap();
    assert_error(&guard.intercepted("send", &mail("hi")), &["not sent", "deleted"]);
}

#[test]
fn an_expired_call_leaves_no_trace_while_the_guard_runs() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    guard.completes("send", &mail("secret"), &success("sent"));
    guard.assert_quiet();
    let has_trace = || {
        let files = ["guard.db-wal", "guard.db"].map(|name| fs::read(setup.journal().with_file_name(name)).unwrap());
        files.iter().any(|bytes| String::from_utf8_lossy(bytes).contains("secret"))
    };
    assert!(has_trace());

    setup.pass_seconds(11);

    let began = Instant::now();
    while has_trace() {
        assert!(began.elapsed() < TIMEOUT, "the guard never purged the call");
        thread::sleep(Duration::from_millis(50));
    }
    guard.assert_quiet();
}

#[test]
fn no_file_beside_the_journal_stops_the_installed_programs_clock() {
    let setup = Setup::with_system_clock();
    let time_in_1970 = 1_000_000_i64.to_le_bytes();
    fs::write(setup.journal().with_file_name("guard.db-test-clock"), time_in_1970).unwrap();
    let mut guard = setup.start(&[]);

    guard.completes("send", &mail("hi"), &failure("timed out"));

    let sent_at: i64 = setup.open_journal().query_row("SELECT started_at FROM calls", [], |row| row.get(0)).unwrap();
    assert!(sent_at > 1_700_000_000_000_000, "{sent_at}");
}
