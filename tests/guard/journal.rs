//! The journal file: its failures, its privacy and its stored format.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use rusqlite::Connection;
use serde_json::json;

use crate::harness::{Guard, Setup, assert_error, assert_replay, failure, mail, success};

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
        (|path| execute(path, "PRAGMA user_version = 2"), "newer retryscope"),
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
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let unseen = guard.times_out("send", &mail("hi"));
    let (id, awaited) = guard.forwarded("order", &mail("hi"));
    let other = Connection::open(setup.journal()).unwrap();
    other.execute_batch("BEGIN IMMEDIATE").unwrap();
    guard.respond(&unseen, &success("sent"));
    guard.respond(&awaited, &success("ordered"));
    assert_eq!(guard.result_of(id), success("ordered"));
    assert_error(&guard.intercepted("pay", &json!({})), &["not sent", "locked"]);
    drop(other);
    assert_replay(&guard.intercepted("send", &mail("hi")), "sent");
    assert_eq!(setup.unresolved().len(), 0);
}

#[test]
fn a_journal_that_cannot_grow_refuses_writes_and_keeps_its_calls() {
    let setup = with_unknown_call();
    let mut limited = Command::new("sh");
    limited.args(["-c", r#"ulimit -f 400; exec "$0" guard "$@""#, env!("CARGO_BIN_EXE_retryscope")]);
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
    let eight_days_pass = "UPDATE calls SET expires_at = expires_at - 8 * 86400 * 1000000";
    Connection::open(setup.journal()).unwrap().execute_batch(eight_days_pass).unwrap();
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

    Check whether each call took effect, then run: retryscope guard resolve ID --applied|--not-applied
    "#);
}

/// The fixture was written by the first release of the guard. Never regenerate it.
#[test]
fn a_version_1_journal_still_guards_its_calls() {
    let fixture = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/guard/fixtures/journal-v1.db");
    let options = ["--identity", "order=to", "--trust-keys"];
    let payment = json!({ "amount": 49.5, "idempotency_key": "first" });
    let setup = Setup::new();
    fs::copy(fixture, setup.journal()).unwrap();
    // The retention has ended since the fixture was written.
    let postpone = "UPDATE calls SET expires_at = 1 << 62 WHERE expires_at IS NOT NULL";
    Connection::open(setup.journal()).unwrap().execute_batch(postpone).unwrap();

    let calls: Vec<_> =
        setup.unresolved().iter().map(|call| json!([call["id"], call["state"], call["arguments"]])).collect();
    assert_eq!(calls, [json!(["2", "unknown", payment]), json!(["4", "unknown", mail("running")])]);
    let mut guard = setup.start(&options);
    assert_replay(&guard.intercepted("order", &mail("reworded")), "ordered");
    assert_eq!(guard.completes("pay", &json!({ "amount": 49.5 }), &success("paid")), payment);
    assert_replay(&guard.intercepted("send", &mail("unseen")), "sent");
    assert_error(&guard.intercepted("send", &mail("running")), &["unknown: escalate"]);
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
    Connection::open(setup.journal())
        .unwrap()
        .execute_batch("PRAGMA secure_delete = ON; UPDATE calls SET expires_at = 1")
        .unwrap();
    setup.unresolved();
    for name in ["guard.db", "guard.db-wal"] {
        let bytes = fs::read(setup.journal().with_file_name(name)).unwrap();
        assert!(!String::from_utf8_lossy(&bytes).contains("secret"), "{name}");
    }
}
