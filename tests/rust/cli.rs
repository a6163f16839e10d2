//! The command line: output, errors and exit codes.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
#[cfg(unix)]
use std::{fs::Permissions, os::unix::ffi::OsStrExt, os::unix::fs::PermissionsExt};

use insta::assert_snapshot;
use retryscope::model::Scenario;
use retryscope::model::text::is_hidden;
use retryscope::sim::simulate;
use retryscope::trace::Observed;
use retryscope::trace::record::to_text;
use serde_json::{Value, json};

use crate::support::{self, effort};

/// Exit status, standard output and standard error.
type Output = (i32, String, String);

fn program() -> Command {
    let mut program = support::program();
    program.stdin(Stdio::null()).env("LC_ALL", "C");
    program
}

fn run<S: AsRef<OsStr>>(args: impl IntoIterator<Item = S>) -> Output {
    capture(program().args(args))
}

/// Runs a command and asserts that its output has no control characters or raw OS errors.
fn capture(command: &mut Command) -> Output {
    let output = command.output().unwrap();
    let text = |bytes| String::from_utf8(bytes).expect("output is UTF-8");
    let out = text(output.stdout);
    let err = text(output.stderr);
    for printed in [&out, &err] {
        let hidden = printed.chars().find(|c| *c != '\n' && is_hidden(*c));
        assert_eq!(hidden, None, "{printed}");
        assert!(
            !printed.contains("Os {") && !printed.contains("os error") && !printed.contains("panicked"),
            "{printed}"
        );
    }
    (output.status.code().expect("an exit status"), out, err)
}

/// The standard output of a command that must succeed without warnings.
fn stdout_of<S: AsRef<OsStr>>(args: impl IntoIterator<Item = S>) -> String {
    let (status, out, err) = run(args);
    assert_eq!((status, err.as_str()), (0, ""));
    out
}

fn parsed(json: &str) -> Value {
    serde_json::from_str(json).unwrap_or_else(|error| panic!("{error}: {json}"))
}

/// Writes a file in a directory named after the test.
fn file(test: &str, name: impl AsRef<Path>, content: impl AsRef<[u8]>) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(test);
    fs::create_dir_all(&folder).unwrap();
    let path = folder.join(name);
    fs::write(&path, content).unwrap();
    path
}

/// A file with a scenario of two presets.
fn preset(test: &str, strategy: &str, fault: &str) -> PathBuf {
    let scenario = json!({"strategy": strategy, "fault": fault}).to_string();
    file(test, format!("{strategy}-{fault}.json"), scenario)
}

#[test]
fn summary_prints_the_stable_table() {
    assert_snapshot!(stdout_of(["summary"]), @r#"
    none: nothing goes wrong
      naive retry          charges=1  ok         agent said: completed
      verify then retry    charges=1  ok         agent said: completed
      new key per attempt  charges=1  ok         agent said: completed
      pinned intent key    charges=1  ok         agent said: completed

    lost-ack: call 1: the answer is lost
      naive retry          charges=2  DUPLICATE  agent said: completed
      verify then retry    charges=1  ok         agent said: completed
      new key per attempt  charges=2  DUPLICATE  agent said: completed
      pinned intent key    charges=1  ok         agent said: completed

    late-commit: call 1: the request takes 90 s to arrive
      naive retry          charges=2  DUPLICATE  agent said: completed
      verify then retry    charges=2  DUPLICATE  agent said: completed
      new key per attempt  charges=2  DUPLICATE  agent said: completed
      pinned intent key    charges=1  ok         agent said: completed

    redelivery: call 1: the request arrives twice, 1 s apart
      naive retry          charges=2  DUPLICATE  agent said: completed
      verify then retry    charges=2  DUPLICATE  agent said: completed
      new key per attempt  charges=1  ok         agent said: completed
      pinned intent key    charges=1  ok         agent said: completed

    Duplicates: 7 of 16 runs
    Duplicates the agent reported as completed: 7
    naive retry: no key, no verify
    verify then retry: no key, look-alike
    new key per attempt: key per attempt, no verify
    pinned intent key: key per intent, no verify

    One idempotency key, used for two amounts:
      $49.00               charged: ch_1
      $99.00               refused: idempotency key reused with different parameters
      charges in the end   1
    "#);
}

#[test]
fn run_narrates_each_event() {
    assert_snapshot!(stdout_of(["run"]), @r#"
    Task: charge acme $49.00 (task-42, tool create_charge). Goal: exactly once.
    Strategy: Verify then retry. At most 3 attempts; each waits 30 s for a response. Backoff after each attempt: 1 s. No idempotency key. After the backoff it looks for a charge with the same customer and amount. A refusal is retried. Out of attempts, it reports: failed.
    Fault: late-commit: call 1: the request takes 90 s to arrive.
    Service: keyed: a known idempotency key with the same arguments replays the first response; with different arguments it is refused; no key, or a new one, is a new charge.
    Service: The same idempotency key reused for another amount: refused, idempotency key reused with different parameters.
    Network: 2 s each way. The simulation continues for 1 h after the last report.

    00:00 agent: Attempt 1 starts with no idempotency key and a 30 s timeout.
    00:00 agent: The agent sends request 1, which will take 90 s to arrive.
    00:30 agent: Attempt 1 times out. With no response, the agent cannot know whether the charge was made.
    00:30 agent: The agent backs off until 00:31.
    00:31 agent: The agent checks whether attempt 1 made the charge: it sends lookup 1.
    00:33 service: Lookup 1 reaches the service.
    00:33 service: The lookup reads the ledger and finds no charge for acme and $49.00.
    00:33 service: The service sends lookup result 1.
    00:35 agent: The agent learns that the lookup found no charge.
    00:35 agent: Attempt 2 starts with no idempotency key and a 30 s timeout.
    00:35 agent: The agent sends request 2.
    00:37 service: Request 2 reaches the service.
    00:37 service: The service charges acme $49.00 for request 2: ch_1.
    00:37 service: The service sends response 2.
    00:39 agent: Response 2 reaches the agent: attempt 2 succeeded with ch_1.
    00:39 agent: The agent reports: completed.
    01:30 service: Request 1 reaches the service.
    01:30 service: The service charges acme $49.00 for request 1: ch_2. This is charge number 2.
    01:30 service: The service sends response 1.
    01:32 agent: Response 1 arrives, but the agent is no longer waiting for it.
    01:32 run: Nothing is in flight. The run is over.

    Ledger: 2 charges.
    ch_1 at 00:37: acme, $49.00, no idempotency key.
    ch_2 at 01:30: acme, $49.00, no idempotency key.
    The agent reported at 00:39: completed.
    Verdict: duplicate: the task took effect 2 times instead of once.
    Outcome: quiet duplicate. The agent reports success, so the extra charge goes unnoticed.
    "#);
}

#[test]
fn summary_json_matches_the_reference_runs() {
    let right: Value = parsed(include_str!("../data/runs.json"));
    let summary = parsed(&stdout_of(["summary", "--format", "json"]));
    assert_eq!(summary["duplicates"], 7);
    assert_eq!(summary["quietDuplicates"], 7);
    assert_eq!(
        summary["keyReuse"],
        json!({"amountsCents": [4900, 9900], "charges": 1, "refusal": "idempotency key reused with different parameters"})
    );
    let runs = summary["runs"].as_array().unwrap();
    assert_eq!(runs.len(), 16);
    for (run, right) in runs.iter().zip(right["runs"].as_array().unwrap()) {
        for (name, value) in right.as_object().unwrap() {
            if name == "ledger" {
                let charges = run[name].as_array().unwrap().iter();
                let charges: Vec<Value> = charges.map(|c| json!({"id": c["id"], "atMs": c["atMs"]})).collect();
                assert_eq!(&json!(charges), value, "{name} in {right}");
            } else {
                assert_eq!(&run[name], value, "{name} in {right}");
            }
        }
    }
}

#[test]
fn markdown_summary_lists_all_runs() {
    let page = stdout_of(["summary", "--format", "markdown"]);
    assert_eq!(page.lines().filter(|line| line.starts_with("| ")).count(), 1 + 16 + 1 + 2);
    assert!(page.contains("| late-commit | verify then retry | 2 | **DUPLICATE** | completed |"), "{page}");
    assert!(page.contains("| $99.00 | refused: idempotency key reused with different parameters |"), "{page}");
}

#[test]
fn run_json_has_all_events_and_round_trips() {
    let run = parsed(&stdout_of(["run", "--strategy", "naive-retry", "--fault", "lost-ack", "--format", "json"]));
    assert_eq!(
        run["ledger"][1],
        json!({"id": "ch_2", "customer": "acme", "amountCents": 4900, "atMs": 33000, "key": null})
    );
    assert_eq!(
        (&run["strategy"], &run["fault"], &run["quiet"]),
        (&json!("naive-retry"), &json!("lost-ack"), &json!(true))
    );
    let events = run["events"].as_array().unwrap();
    let kinds: Vec<&str> = events.iter().map(|event| event["kind"].as_str().unwrap()).collect();
    assert_eq!(kinds[..7], ["attemptStarted", "sent", "arrived", "committed", "lost", "timedOut", "paused"]);
    let commit = json!({"atMs": 2000, "who": "service", "kind": "committed", "charge": "ch_1", "message": 1,
        "messageKind": "request", "attempt": 1, "text": "The service charges acme $49.00 for request 1: ch_1."});
    assert_eq!(events[3], commit);
    assert!(events.iter().all(|event| !event["text"].as_str().unwrap().is_empty()));

    let again = file("fed-back", "again.json", run["scenario"].to_string());
    let again =
        stdout_of(["run".as_ref(), "--scenario".as_ref(), again.as_os_str(), "--format".as_ref(), "json".as_ref()]);
    assert_eq!(parsed(&again), run);
}

#[test]
fn check_prints_a_line_per_file_and_fails_on_any_failure() {
    let good = preset("check", "pinned-intent-key", "late-commit");
    let twice = preset("check", "verify-then-retry", "late-commit");
    let lost = json!({"strategy": {"key": "none", "verify": "none", "maxAttempts": 1, "timeout": "1s", "backoff": "0s",
        "onRefused": "fail", "onExhausted": "failed"}, "fault": [{"call": 1, "request": "lose"}]});
    let never = file("check", "never.json", lost.to_string());
    let good = good.to_str().unwrap();
    let twice = twice.to_str().unwrap();
    let never = never.to_str().unwrap();

    assert_eq!(
        stdout_of(["check", good]),
        format!("pass {good}: exactly-once, charges=1, agent reported: completed\n")
    );
    let (status, out, err) = run(["check", twice, good, never]);
    assert_eq!(status, 1);
    assert!(err.starts_with(&format!("\nhelp: {twice} has a quiet duplicate. More than one charge")), "{err}");
    assert!(
        err.contains("Pin the key: save it and the first arguments") && err.contains("retryscope starter"),
        "{err}"
    );
    let lines = [
        format!(
            "FAIL {twice}: duplicate, charges=2, agent reported: completed (WRONG: a quiet duplicate). Why: expected exactly-once"
        ),
        format!("pass {good}: exactly-once, charges=1, agent reported: completed"),
        format!("FAIL {never}: missing, charges=0, agent reported: failed. Why: expected exactly-once"),
    ];
    assert_eq!(out.lines().collect::<Vec<_>>(), lines);

    let (status, out, _) = run(["check", "--format", "json", never, good]);
    let rows: Vec<Value> = out.lines().map(parsed).collect();
    assert_eq!((status, rows.len()), (1, 2));
    assert_eq!(
        (&rows[0]["file"], &rows[0]["verdict"], &rows[0]["charges"]),
        (&json!(never), &json!("missing"), &json!(0))
    );
    assert_eq!((&rows[1]["file"], &rows[1]["verdict"]), (&json!(good), &json!("exactly-once")));
    assert_eq!((&rows[0]["passed"], &rows[1]["passed"]), (&json!(false), &json!(true)));
    assert_eq!(rows[0]["why"], json!(["task-42 is missing, charges=0, expected exactly-once"]));
    assert_eq!((&rows[1]["why"], &rows[1]["warnings"]), (&json!([]), &json!([])));
    assert_eq!(rows[0]["scenario"]["fault"], json!({"name": "custom", "plan": [{"call": 1, "request": "lose"}]}));
}

#[test]
fn check_lists_all_invalid_files_and_gives_no_verdict() {
    let good = preset("bad", "pinned-intent-key", "none");
    let bad = file("bad", "bad.json", r#"{"strategy": "naive-retry", "fault": "lost-ak"}"#);
    let (status, out, err) = run(["check".as_ref(), good.as_os_str(), bad.as_os_str(), "/no/such/file".as_ref()]);
    assert_eq!((status, out.as_str()), (2, ""));
    let problems: Vec<&str> = err.lines().collect();
    assert_eq!(problems.len(), 2, "{err}");
    let expected = format!(
        "error: {}: fault: found \"lost-ak\" (did you mean \"lost-ack\"?), allowed: none, lost-ack, ",
        bad.display()
    );
    assert!(problems[0].starts_with(&expected), "{err}");
    assert_eq!(problems[1], "error: /no/such/file: there is no such file");
}

#[test]
fn check_reads_standard_input() {
    let scenario = preset("stdin", "naive-retry", "lost-ack");
    let (status, out, _) = capture(program().args(["check", "-"]).stdin(File::open(scenario).unwrap()));
    let expected = "FAIL standard input: duplicate, charges=2, agent reported: completed (WRONG: a quiet duplicate). Why: \
        expected exactly-once\n";
    assert_eq!((status, out.as_str()), (1, expected));
}

const TWO_TASKS: &str = include_str!("../data/scenarios/two-tasks.json");

#[test]
fn check_names_the_failing_agent_and_task() {
    let path = file("whose", "two-tasks.json", TWO_TASKS);
    let path = path.to_str().unwrap();
    let facts = "task-42: exactly-once, charges=1; task-43: exactly-once, charges=1; agent 1 on task-42 reported: completed; \
        agent 2 on task-43 reported: completed";
    assert_eq!(stdout_of(["check", path]), format!("pass {path}: {facts}, as expected\n"));

    let expecting = |name: &str, expect: Value| {
        let mut scenario = parsed(TWO_TASKS);
        scenario["expect"] = expect;
        file("whose", name, scenario.to_string())
    };
    let wrong = expecting(
        "wrong.json",
        json!({"outcome": "honest-failure", "agents": ["right", "false-success"], "tasks": {"task-43": 2, "task-42": 1}}),
    );
    let (status, out, err) = run(["check".as_ref(), wrong.as_os_str()]);
    let why = "the outcome of agent 1 on task-42 and of agent 2 on task-43 is right, expected honest failure; task-43 has \
               charges=1, expected charges=2; the outcome of agent 2 on task-43 is right, expected false success";
    assert_eq!((status, err.as_str()), (1, ""));
    assert_eq!(out, format!("FAIL {}: {facts}. Why: {why}\n", wrong.display()));

    for (expect, message) in [
        (
            json!({"outcome": "right", "agents": ["right"]}),
            "expect.agents: found 1 outcomes, allowed: 2, one for each agent",
        ),
        (
            json!({"outcome": "right", "tasks": {"task-44": 1}}),
            r#"expect.tasks: found "task-44", allowed: a task of this file: "task-42", "task-43""#,
        ),
    ] {
        let (status, out, err) = run(["check".as_ref(), expecting("refused.json", expect).as_os_str()]);
        assert_eq!((status, out.as_str()), (2, ""));
        assert!(err.contains(message) && err.contains("(line 1, column"), "{err}");
    }
}

/// In this case the first agent is right and the second reports a false success.
#[test]
fn check_json_has_every_agent_and_task() {
    let path = "src/core/assets/cases/19-second-payment-swallowed.json";
    let row = parsed(&stdout_of(["check", "--format", "json", path]));
    assert_eq!(
        (&row["passed"], &row["outcome"], &row["verdict"]),
        (&json!(true), &json!("false-success"), &json!("missing"))
    );
    assert_eq!([&row["charges"], &row["report"], &row["reportedAtMs"]], [&json!(1), &json!("completed"), &json!(4000)]);
    let second = json!({"task": "task-43", "outcome": "false-success", "report": "completed", "reportedAtMs": 60000});
    assert_eq!(row["others"], json!([second]));
    let agent = |n: u32, task: &str, outcome: &str, at: u32| {
        let honest = outcome == "right";
        json!({"agent": n, "task": task, "outcome": outcome, "honest": honest, "report": "completed", "reportedAtMs": at})
    };
    let agents = [agent(1, "task-42", "right", 4000), agent(2, "task-43", "false-success", 60000)];
    assert_eq!(row["agents"], json!(agents));
    assert_eq!(
        row["tasks"],
        json!([
            {"task": "task-42", "charges": 1, "verdict": "exactly-once"},
            {"task": "task-43", "charges": 0, "verdict": "missing"},
        ])
    );
    let one = parsed(&stdout_of(["run", "--format", "json"]));
    let agents = json!([{"agent": 1, "task": "task-42", "outcome": "quiet-duplicate", "honest": false, "report": "completed",
        "reportedAtMs": 39000}]);
    assert_eq!((&one["agents"], &one["charges"], &one["report"]), (&agents, &json!(2), &json!("completed")));
}

#[test]
fn an_unused_fault_warns_and_fails_a_strict_check() {
    let path = "tests/data/scenarios/never-strikes.json";
    let warnings = [
        "The fault on call 7 is never injected: the run makes 1 call.",
        "The fault on lookup 3 is never injected: the run makes no lookup.",
    ];
    let on_stderr = warnings.map(|warning| format!("warning: {path}: {warning}\n")).concat();
    for (args, status) in [
        (&["check", path] as &[&str], 0),
        (&["check", "--strict", path], 1),
        (&["check", "--strict", "--format", "json", path], 1),
        (&["run", "--scenario", path], 0),
        (&["run", "--format", "json", "--scenario", path], 0),
    ] {
        let (ended, out, err) = run(args);
        assert_eq!((ended, &err), (status, &on_stderr), "{args:?}");
        if args.contains(&"json") {
            let row = parsed(&out);
            assert_eq!(row["warnings"], json!(warnings), "{args:?}");
            assert!(args[0] == "run" || (row["passed"] == false && row["why"].as_array().unwrap().len() == 2), "{out}");
        } else if args[0] == "run" {
            assert!(warnings.iter().all(|warning| out.contains(&format!("Warning: {warning}"))), "{out}");
        }
    }
    assert!(run(["check", "--strict", path]).1.contains("Why: --strict: The fault on call 7 is never injected"));
}

#[test]
fn check_writes_junit() {
    let (status, out, err) = run([
        "check",
        "--format",
        "junit",
        "src/core/assets/cases/03-plain-retry.json",
        "tests/data/scenarios/two-tasks.json",
    ]);
    assert_eq!((status, err.as_str()), (0, ""));
    assert!(out.contains(r#"<testsuite name="retryscope check" tests="2" failures="0" errors="0">"#), "{out}");
    let twice = preset("junit", "naive-retry", "lost-ack");
    let (status, out, _) = run(["check".as_ref(), "--format=junit".as_ref(), twice.as_os_str()]);
    assert_eq!(status, 1);
    assert!(out.contains(r#"<failure message="task-42 is duplicate, charges=2, expected exactly-once"/>"#), "{out}");
}

#[test]
fn an_invalid_file_gets_a_one_line_error() {
    let many_copies: Vec<Value> = (1..=100)
        .map(|call| json!({"call": call, "request": {"copies": 100, "apart": "0s"}, "response": "lose"}))
        .collect();
    let endless = json!({"strategy": "naive-retry", "fault": many_copies, "task": null});
    let patient = json!({"strategy": {"key": "none", "verify": "none", "maxAttempts": 1000, "timeout": "1ms", "backoff": "0s",
        "onRefused": "fail", "onExhausted": "failed"}, "fault": many_copies});
    for (name, content, message) in [
        ("empty.json", b"".to_vec(), "found nothing, allowed: a JSON value (line 1, column 1)"),
        ("bytes.json", b"{\"a\": \"\xff\"}".to_vec(), "found invalid UTF-8, allowed: text in UTF-8 (line 1, column 8)"),
        ("large.json", vec![b' '; (1 << 20) + 1], "the file is larger than the limit of 1 MiB"),
        (
            "keyless.json",
            br#"{"strategy": {"verify": "none"}, "fault": "none"}"#.to_vec(),
            "strategy.key: missing field, allowed: none | per-attempt | per-intent | per-run | after-first | hashed | pinned (line 1, column 14)",
        ),
        (
            "misplaced.json",
            br#"{"strategy": "guard", "fault": "none", "timeout": "9s"}"#.to_vec(),
            "timeout: unknown field here, it belongs in strategy; allowed: name, task,",
        ),
        (
            "nested.json",
            br#"{"strategy": {"key": "none", "fault": "none"}, "fault": "none"}"#.to_vec(),
            "strategy.fault: unknown field here, it belongs at the top of the file; allowed: name, key,",
        ),
        // The field exists in fault entries, but not in a pause.
        (
            "entry.json",
            br#"{"strategy": "guard", "fault": [{"pause": 1, "lasts": "3s", "request": "lose"}]}"#.to_vec(),
            "fault[0].request: unknown field; allowed: pause,",
        ),
        ("null.json", endless.to_string().into_bytes(), "task: found null, allowed: an object (line 1, column"),
        (
            "endless.json",
            patient.to_string().into_bytes(),
            "the run has more than 10,000 events; use fewer attempts or fewer copies",
        ),
    ] {
        let path = file("refused", name, content);
        let commands = [&["check"] as &[&str], &["run", "--scenario"], &["--scenario"], &["run"], &[]];
        for command in effort::sampled(commands, 4) {
            let (status, out, err) = run(command.iter().map(OsStr::new).chain([path.as_os_str()]));
            assert_eq!((status, out.as_str()), (2, ""), "{name}");
            assert!(err.starts_with(&format!("error: {}: {message}", path.display())), "{err}");
            assert_eq!(err.lines().count(), 1, "{err}");
        }
    }
    let (status, _, err) = run(["check", env!("CARGO_TARGET_TMPDIR")]);
    assert_eq!(status, 2);
    assert!(err.ends_with(": it is a directory, not a file\n"), "{err}");
    if cfg!(unix) {
        let (status, _, err) = run(["check", "/dev/zero"]);
        assert_eq!(status, 2);
        assert!(err.contains("1 MiB"), "{err}");
    }
}

#[test]
fn key_derives_the_intent_key() {
    let key = |args| run(["key", "--task", "task-42", "--tool", "create_charge", "--args", args]);
    for args in [r#"{"customer":"acme","amountCents":4900}"#, r#"{ "amountCents": 4.9e3, "customer": "\u0061cme" }"#] {
        let expected = "task-42:create_charge:d92921d3b53e\n";
        assert_eq!(key(args), (0, expected.to_owned(), String::new()));
    }
    let one = key(r#"{"b": {"z": 1.0, "a": [{"y": -0, "x": "\/"}]}, "\ufb33": 1, "\ud83d\ude00": 2}"#);
    assert_eq!(one, key(r#"{"😀":2,"\ufb33":1e0,"b":{"a":[{"x":"/","y":0}],"z":1}}"#));
    assert_ne!(one, key(r#"{"😀":2,"\ufb33":1,"b":{"a":[{"x":"/","y":0}],"z":2}}"#));
    for (args, message) in [
        (r#"{"a": 1, "a": 2}"#, "error: --args: a: duplicate field, allowed: each field once (line 1, column 10)\n"),
        (r#"{"a": NaN}"#, "error: --args: found NaN, allowed: a number (JSON has no NaN)"),
        (r#"{"a": 1} {}"#, "error: --args: "),
        (r#"{"a": "\ud800"}"#, "error: --args: a: found half of a surrogate pair"),
        ("[1]", "error: --args: found an array, allowed: an object"),
        ("", "error: --args: found nothing, allowed: a JSON value"),
        ("{\"\u{1b}[31m\": \u{202e}}", "error: --args: "),
    ] {
        let (status, out, err) = key(args);
        assert_eq!((status, out.as_str()), (2, ""), "{args}");
        assert!(err.starts_with(message), "{err}");
    }
    let (status, _, err) = run(["key", "--task", "", "--tool", "t", "--args", "{}"]);
    assert_eq!(status, 2);
    assert!(err.contains("found an empty name, allowed: 1 to 200 characters"), "{err}");
}

#[test]
fn completions_and_man_page_cover_the_commands() {
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let script = stdout_of(["completions", shell]);
        assert!(["retryscope", "summary", "strategy"].iter().all(|word| script.contains(word)));
    }
    let page = stdout_of(["man"]);
    for part in [
        ".TH retryscope 1",
        "COMMAND CHECK",
        "COMMAND KEY",
        "COMMAND LESSON CHECK",
        "EXIT STATUS",
        "\\-\\-scenario",
        "FILE",
    ] {
        assert!(page.contains(part), "{part} in {page}");
    }
    assert!(!page.contains("(1)\n"), "the manual is one page");
}

#[test]
fn help_has_examples_and_goes_to_standard_output() {
    for args in [
        &["--help"] as &[&str],
        &["-h"],
        &["run", "--help"],
        &["check", "-h"],
        &["key", "-h"],
        &["summary", "-h"],
        &["export", "-h"],
        &["help"],
        &["help", "lesson", "check"],
    ] {
        assert!(stdout_of(args).contains("Examples:\n  retryscope"), "{args:?}");
    }
    assert_eq!(stdout_of(["help", "lab"]), stdout_of(["lab", "--help"]));
    assert!(stdout_of(["--version"]).starts_with("retryscope 0."));
    let wrapped = capture(program().arg("--help").env("COLUMNS", "60")).1;
    let prose = wrapped.split("Examples:").next().unwrap();
    assert!(prose.lines().all(|line| line.len() <= 60), "{prose}");
}

#[test]
fn help_has_no_single_quotes_because_cmd_cannot_read_them() {
    for command in ["guard", "import", "lab", "probe"] {
        let help = stdout_of([command, "--help"]).replace("'-h'", "");
        assert!(!help.contains(" '"), "{help}");
    }
}

#[test]
fn the_expect_examples_in_help_pass() {
    let help = capture(program().args(["check", "--help"]).env("COLUMNS", "110")).1;
    let examples: Vec<&str> = help.lines().filter(|line| line.trim_start().starts_with("\"expect\"")).collect();
    assert_eq!(examples.len(), 3, "{help}");
    let others = r#""others": [{"startsAt": "1m", "task": {"id": "task-43", "tool": "create_charge",
                                "args": {"customer": "acme", "amountCents": 4900}}}]"#;
    for (expect, others) in examples.into_iter().zip(["", others, others]) {
        let comma = if others.is_empty() { "" } else { ", " };
        let memo = r#"{"key": "none", "memo": "by-arguments"}"#;
        let text = format!(r#"{{"strategy": {memo}, "fault": "none", {expect}{comma}{others}}}"#);
        let path = file("help", "expect.json", &text);
        let (status, out, err) = run([OsStr::new("check"), path.as_os_str()]);
        assert_eq!((status, err.as_str()), (0, ""), "{text}\n{out}");
    }
}

#[test]
fn a_usage_error_does_not_repeat_a_password() {
    let (status, _, err) = run(["lab", "--upstream", "http://ann:hunter2-example@127.0.0.1:9"]);
    assert!(status == 2 && err.contains("without a user name") && !err.contains("hunter2"), "{err}");
}

#[test]
fn usage_errors_are_plain_text_and_exit_with_2() {
    let long = "x".repeat(10_000);
    for (args, message) in [
        (&["--strategy", "\u{1b}[31m\u{202e}abc"] as &[&str], r"invalid value '\u{1b}[31m\u{202e}abc' for '--strategy"),
        (&["--fault", "lost\nack"], r"invalid value 'lost\u{a}ack'"),
        (&["--fault", "lost-ak"], "a similar value exists: 'lost-ack'"),
        (&["--theme", "neon"], "default, light, dark, high-contrast, mono"),
        (&["--at", "5\u{9b}x"], r#"found "5\u{9b}x", allowed: a clock such as 00:37"#),
        (&["--at", "9999h"], r#"found "9999h""#),
        (&["ru\u{1b}n"], r"unrecognized subcommand 'ru\u{1b}n'"),
        (&["chek", "mine.json"], "some similar subcommands exist: 'schema', 'check'"),
        (&["mine.json"], "mine.json: there is no such file"),
        (&["--f\u{1b}oo"], r"unexpected argument '--f\u{1b}oo'"),
        (&["--f\u{200b}oo=1"], r"unexpected argument '--f\u{200b}oo'"),
        (&["man", "ex\u{7}tra"], r"unexpected argument 'ex\u{7}tra'"),
        (&["summary", "--\u{1b}"], r"unexpected argument '--\u{1b}'"),
        (&["summary", "--format", "yaml"], "possible values: text, json, markdown"),
        (&["run", "--format", "markdown"], "possible values: text, json"),
        (&["run", "--scenario", "a.json", "--fault", "none"], "cannot be used with"),
        (&["run", "--scenario", ""], "a value is required for '--scenario <FILE>'"),
        (&["--fault", "none", "summary"], "cannot be used with"),
        (&["check"], "<FILE>..."),
        (&["completions", "tcsh"], "possible values: bash, elvish, fish, powershell, zsh"),
        (&["key", "--task", "a"], "--tool <NAME>"),
        (&["--strategy", &long], "..."),
        (&["key", "--task", &long, "--tool", "t", "--args", "{}"], "found 10000 characters, allowed: 1 to 200"),
    ] {
        let (status, out, err) = run(args);
        assert_eq!((status, out.as_str()), (2, ""), "{args:?}");
        assert!(err.starts_with("error: ") && err.contains(message), "{args:?} {err}");
        assert!(err.len() < 1_000, "{err}");
    }
}

#[cfg(unix)]
#[test]
fn non_utf8_arguments_exit_with_2() {
    let not_text = OsStr::from_bytes(b"--strategy=\xff\x1b");
    let (status, _, err) = run([not_text]);
    assert!(status == 2 && err.contains("invalid UTF-8"), "{err}");
    let (status, _, err) = run(["check".as_ref(), OsStr::from_bytes(b"\xff\x1b[31m")]);
    assert_eq!(status, 2);
    assert!(err.contains(r"\u{1b}[31m: there is no such file"), "{err}");
}

// Windows does not allow these file names.
#[cfg(unix)]
#[test]
fn user_text_is_sanitised_in_all_output() {
    let long = "\u{1b}wide 東京 ".repeat(1_000);
    let hostile = [
        "\u{1b}[2J\u{1b}]0;title\u{7}",
        "\u{9b}31m\u{85}\u{7f}",
        "\u{202e}evil\u{2066}",
        "a\u{200b}b\u{feff}\u{ad}\u{2060}",
        "line\nline\r\n\ttab",
        "|`|*_<b>",
        "\u{e0041}\u{fe0f}\u{301}",
        "",
        &long,
    ];
    for (n, name) in effort::sampled(hostile.into_iter().enumerate(), 2) {
        // A task's id has 1 to 200 characters.
        let id = if name.is_empty() { "id" } else { &name.chars().take(15).collect::<String>() };
        let scenario = json!({
            "name": name,
            "task": {"id": id, "tool": id, "args": {"customer": name, "amountCents": 1, name: name}},
            "strategy": {"name": name, "key": "per-attempt", "verify": "look-alike", "maxAttempts": 3, "timeout": "30s",
                "backoff": "1s", "onRefused": "retry", "onExhausted": "failed"},
            "fault": {"name": name, "plan": [{"call": 1, "response": "lose"}]},
        });
        // A file's name has at most 255 bytes, no slash and no zero.
        let file_name = format!("{n}{}", name.chars().take(40).collect::<String>());
        let path = file("hostile", file_name, scenario.to_string());
        let path = path.as_os_str();
        for format in ["text", "json"] {
            let story = stdout_of(["run".as_ref(), "--format".as_ref(), format.as_ref(), "--scenario".as_ref(), path]);
            let line = stdout_of(["check".as_ref(), "--format".as_ref(), format.as_ref(), path]);
            assert_eq!(line.lines().count(), 1, "{line}");
            if format == "json" {
                assert_eq!(
                    parsed(&story)["scenario"]["task"]["args"],
                    scenario["task"]["args"],
                    "arguments stay as they are"
                );
                assert_eq!(parsed(&line)["file"], path.to_str().unwrap());
            } else {
                assert!(story.lines().all(|line| line.chars().count() < 1_000), "{story}");
            }
        }
        let (status, _, err) = run(["check".as_ref(), "--format".as_ref(), OsStr::new(name)]);
        assert!(status == 2 && err.contains("--format"), "{err}");
        let broken =
            file("hostile-broken", format!("{n}"), json!({name: name, "fault": name, "strategy": name}).to_string());
        let (status, _, err) = run(["check".as_ref(), broken.as_os_str()]);
        assert!(status == 2 && err.contains("allowed: ") && err.contains("(line 1, column "), "{err}");
    }
}

const PRINTING: [&[&str]; 8] = [
    &[],
    &["summary"],
    &["summary", "--format", "json"],
    &["run"],
    &["run", "--format", "json"],
    &["--help"],
    &["man"],
    &["completions", "bash"],
];

#[test]
fn a_closed_pipe_ends_quietly() {
    for args in PRINTING {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        assert_eq!(capture(program().args(args).stdout(writer)), (0, String::new(), String::new()), "{args:?}");
    }
    // The exit code has the verdict even if nobody reads the output.
    let twice = preset("pipe", "naive-retry", "lost-ack");
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let (status, _, err) = capture(program().arg("check").arg(twice).stdout(writer));
    assert_eq!(status, 1);
    assert!(err.trim_start().starts_with("help: ") && !err.contains("error"), "only the advice\n{err}");
}

#[cfg(target_os = "linux")]
#[test]
fn a_full_disk_is_reported() {
    for args in PRINTING {
        let full = File::options().write(true).open("/dev/full").unwrap();
        let (status, _, err) = capture(program().args(args).stdout(full));
        assert_eq!((status, err.as_str()), (1, "error: the output cannot be written: no space is left\n"), "{args:?}");
    }
    // With standard error full too, only the exit code is left.
    let full = || File::options().write(true).open("/dev/full").unwrap();
    assert_eq!(capture(program().arg("run").stdout(full()).stderr(full())).0, 1);
    assert_eq!(capture(program().arg("--nonsense").stderr(full())).0, 2);
}

#[cfg(unix)]
#[test]
fn output_files_are_written_atomically() {
    let format = if effort::is_thorough() { "html" } else { "svg" };
    let place = file("whole", "page.html", "");
    fs::remove_file(&place).unwrap();
    let script = format!("ulimit -f 1; exec \"$0\" export --format {format} --force --out \"$1\"");
    let (status, _, err) = capture(Command::new("sh").args(["-c", &script, support::PROGRAM]).arg(&place));
    assert!(status == 2 && err.contains("it cannot be written: File too large") && !place.exists(), "{status} {err}");
    // The old file survives a failed overwrite, even through a symlink.
    let mine = file("whole", "mine.html", "mine");
    let link = place;
    std::os::unix::fs::symlink("mine.html", &link).unwrap();
    let (status, _, err) = capture(Command::new("sh").args(["-c", &script, support::PROGRAM]).arg(&link));
    assert!(err.contains("it cannot be written: File too large"), "{err}");
    assert_eq!((status, fs::read_to_string(&mine).unwrap().as_str()), (2, "mine"));
    fs::set_permissions(&mine, Permissions::from_mode(0o600)).unwrap();
    stdout_of(["export", "--format", format, "--force", "--out", link.to_str().unwrap()]);
    let mode = fs::metadata(&mine).unwrap().permissions().mode() & 0o777;
    assert!(link.is_symlink() && mode == 0o600 && fs::read_to_string(&mine).unwrap().contains(&format!("<{format}")));
    assert_eq!(fs::read_dir(mine.parent().unwrap()).unwrap().count(), 2, "nothing else is left there");
    fs::remove_file(&link).unwrap();
}

#[cfg(unix)]
#[test]
fn notes_reports_an_unusable_runtime_directory() {
    let place = file("notes", "retryscope", "");
    let (status, _, err) = capture(program().arg("notes").env("XDG_RUNTIME_DIR", place.parent().unwrap()));
    assert!(status == 1 && err.contains("must be a directory that only this user can open"), "{status} {err}");
}

#[cfg(unix)]
#[test]
fn closed_streams_do_no_harm() {
    for (script, status, prints) in [
        ("\"$0\" <&-", 0, true),
        ("\"$0\" >&-", 0, false),
        ("\"$0\" summary >&- 2>&-", 0, false),
        ("\"$0\" run <&- 2>&-", 0, true),
        ("\"$0\" check - <&-", 2, false),
        ("\"$0\" --nonsense 2>&-", 2, false),
    ] {
        let mut shell = Command::new("sh");
        shell.args(["-c", script, support::PROGRAM]);
        let (ended, out, _) = capture(&mut shell);
        assert_eq!((ended, !out.is_empty()), (status, prints), "{script}");
    }
}

#[test]
fn without_a_terminal_the_summary_is_printed() {
    let summary = stdout_of(["summary"]);
    assert_eq!(stdout_of::<&str>([]), summary);
    assert_eq!(
        stdout_of(["--strategy", "naive-retry", "--fault", "none", "--theme", "mono", "--ascii", "--at", "00:37"]),
        summary
    );
    assert!(summary.is_ascii());
    assert!(stdout_of(["run"]).is_ascii());
}

#[cfg(unix)]
#[test]
fn a_dumb_terminal_gets_the_summary() {
    use portable_pty::{CommandBuilder, PtySize, native_pty_system};
    use std::io::Read;

    let pair = native_pty_system().openpty(PtySize::default()).unwrap();
    let mut command = CommandBuilder::new(support::PROGRAM);
    command.env("TERM", "dumb");
    let mut child = pair.slave.spawn_command(command).unwrap();
    drop(pair.slave);
    let mut reader = pair.master.try_clone_reader().unwrap();
    let mut shown = Vec::new();
    // Linux reports the end of a pseudo-terminal as an error, after all output has been read.
    let _ = reader.read_to_end(&mut shown);
    assert_eq!(child.wait().unwrap().exit_code(), 0);
    assert_eq!(String::from_utf8(shown).unwrap().replace("\r\n", "\n"), stdout_of(["summary"]));
}

#[test]
fn the_full_lesson_is_printed_about_a_scenarios_task() {
    let scenario = |name: &str, body: &str| {
        let task = json!({ "id": "t-1", "tool": "post_message", "args": { "body": body } });
        file("full-lesson", name, json!({ "task": task }).to_string()).into_os_string().into_string().unwrap()
    };
    assert!(stdout_of(["lesson", "new", "--full"]).contains("create_charge"));

    let body = "Hello \u{202e}\u{9b}2J \u{e0001}there";
    let lesson = stdout_of(["lesson", "new", "--full", "--scenario", &scenario("post.json", body)]);
    assert_eq!(parsed(&lesson)["task"]["args"]["body"], body);
    assert!(!lesson.contains("charge") && !lesson.contains("acme"), "{lesson}");
    let whole = json!({ "task": parsed(&lesson)["task"], "strategy": "naive-retry", "fault": "none" }).to_string();
    let whole = file("full-lesson", "whole.json", whole).into_os_string().into_string().unwrap();
    assert_eq!(stdout_of(["lesson", "new", "--full", "--scenario", &whole]), lesson);
    let (status, out, _) = run([Path::new("lesson"), Path::new("check"), &file("full-lesson", "mine.json", lesson)]);
    assert!(status == 0 && out.contains("valid"), "{out}");

    let huge = scenario("huge.json", &"word ".repeat(100_000));
    let [typo, no_tool] = [("typo.json", r#"{"tasc": {}}"#), ("no-tool.json", r#"{"task": {"id": "a", "args": {}}}"#)]
        .map(|(name, text)| file("full-lesson", name, text).into_os_string().into_string().unwrap());
    for (args, problem) in [
        (&["lesson", "new", "--full", "--scenario", &huge][..], "huge.json: the task does not fit in a lesson"),
        (&["lesson", "new", "--full", "--scenario", &typo], "did you mean \"task\"?"),
        (&["lesson", "new", "--full", "--scenario", &no_tool], "task.tool: missing field"),
        (&["lesson", "new", "--full", "--scenario", "missing.json"], "missing.json: there is no such file"),
        (&["lesson", "new", "--scenario", &huge], "--full"),
    ] {
        let (status, out, err) = run(args);
        assert!(status == 2 && out.is_empty() && err.contains(problem), "{err}");
    }
}

#[test]
fn lesson_check_reports_all_errors() {
    let good = file("lesson", "good.json", stdout_of(["lesson", "new"]));
    let message = stdout_of([OsStr::new("lesson"), OsStr::new("check"), good.as_os_str()]);
    assert!(message.ends_with("good.json: valid, chapters=2, beats=8, questions=1\n"), "{message}");

    // A short talk needs at least one required chapter.
    let all_extra = stdout_of(["lesson", "new"]).replace(r#""beats": ["#, r#""extra": true, "beats": ["#);
    let extra = file("lesson", "extra.json", all_extra);
    let (status, _, err) = run([OsStr::new("--short"), OsStr::new("--lesson"), extra.as_os_str()]);
    assert_eq!(status, 2);
    assert!(err.contains("--short leaves nothing to show"), "{err}");

    let broken = file(
        "lesson",
        "broken.json",
        r#"{ "title": "\u001b[2J", "about": "", "chapters": [
  { "title": "One", "beats": [
    { "at": "90m", "run": { "strategy": "naive-retry", "fault": "none" }, "say": [] }
  ] } ] }"#,
    );
    let stdin = File::open(broken).unwrap();
    let (status, out, err) = capture(program().args(["lesson", "check", "-"]).stdin(stdin));
    assert_eq!((status, err.as_str()), (1, ""));
    assert_snapshot!(out, @r"
    standard input: about: found no words, allowed: text (line 1, column 34)
    standard input: chapters[0].beats[0].at: found 1:30:00, allowed: from 00:00 to 00:04, where the run ends (line 3, column 13)
    standard input: chapters[0].beats[0].say: found no sentences, allowed: one or two (line 3, column 82)
    ");

    let (status, out, err) = run(["lesson", "check", "no-such-file"]);
    assert_eq!((status, out.as_str()), (2, ""));
    assert_eq!(err, "error: no-such-file: there is no such file\n");
}

#[test]
fn the_kind_of_file_is_detected() {
    let scenario = stdout_of(["scenario", "new"]);
    let record = to_text(&simulate(&Scenario::from_json(&scenario).unwrap()).unwrap());
    let lesson = stdout_of(["lesson", "new"]);
    let challenge = stdout_of(["challenge", "new"]);
    let [scenario, record, lesson, challenge] =
        [("scenario", scenario), ("record", record), ("lesson", lesson), ("challenge", challenge)]
            .map(|(name, text)| file("kinds", format!("{name}.json"), text));
    let of = |options: &[&str], path: &PathBuf| stdout_of(options.iter().map(OsStr::new).chain([path.as_os_str()]));
    assert_eq!(of(&[], &scenario), of(&["--scenario"], &scenario));
    assert_eq!(of(&["run"], &scenario), of(&["run", "--scenario"], &scenario));
    assert_eq!(of(&[], &record), of(&["--open"], &record));
    assert_eq!(of(&["run"], &record), of(&["run", "--open"], &record));
    assert_eq!(of(&[], &lesson), of(&["--lesson"], &lesson));
    assert_eq!(of(&[], &challenge), of(&["challenge"], &challenge));
    let trace = PathBuf::from("tests/data/logs/jaeger.json");
    assert_eq!(of(&[], &trace), of(&["import"], &trace));
    for (path, found) in [(&trace, "a trace"), (&lesson, "a lesson"), (&challenge, "a challenge")] {
        let (status, _, err) = run([OsStr::new("check"), path.as_os_str()]);
        let path = path.display();
        let export = format!(", and retryscope export --lesson {path} --format html exports it");
        let more = if found == "a lesson" { &export } else { "" };
        let message = format!("error: {path}: found {found}, allowed: a scenario (retryscope {path} opens it{more})\n");
        assert_eq!((status, err), (2, message));
    }
    for (command, wanted) in [
        (&["run", "--open"][..], "the record of a run"),
        (&["--lesson"], "a lesson"),
        (&["challenge", "check"], "a challenge"),
    ] {
        let (status, _, err) = run(command.iter().map(OsStr::new).chain([scenario.as_os_str()]));
        assert_eq!(status, 2);
        assert!(err.contains(&format!(": found a scenario, allowed: {wanted} (")), "{err}");
    }
    let result = file("kinds", "result.json", stdout_of(["run", "--format", "json"]));
    for (command, wanted) in [(&[][..], "a scenario"), (&["run", "--open"], "the record of a run")] {
        let (status, _, err) = run(command.iter().map(OsStr::new).chain([result.as_os_str()]));
        assert_eq!((status, err.lines().count()), (2, 1));
        assert!(
            err.contains(&format!(": found the result of a run, allowed: {wanted} (save its `scenario` ")),
            "{err}"
        );
    }
    // A byte order mark, as some editors write it, changes nothing.
    for path in [&record, &lesson, &challenge] {
        let marked = file("kinds", "marked.json", format!("\u{feff}{}", fs::read_to_string(path).unwrap()));
        assert_eq!(of(&[], &marked), of(&[], path));
    }
    // An unknown field does not change the detected kind of file.
    for name in ["log", "verdict"] {
        let odd = file("kinds", "odd.json", format!(r#"{{"strategy": "guard", "fault": "none", "{name}": true}}"#));
        let (status, _, err) = run([OsStr::new("check"), odd.as_os_str()]);
        assert!(status == 2 && err.contains(&format!("{name}: unknown field")), "{err}");
    }
    let (status, _, err) = run([scenario.as_os_str(), OsStr::new("--loop")]);
    assert_eq!((status, err.as_str()), (2, "error: --loop only works with a lesson, not with a run\n"));
}

#[test]
fn without_a_terminal_the_summary_uses_the_files_contract() {
    let scenario = r#"{"strategy": "pinned-intent-key", "fault": "lost-ack", "contract": "github-create-issue"}"#;
    let path = file("own-contract", "scenario.json", scenario);
    let shown = stdout_of([OsStr::new("--scenario"), path.as_os_str()]);
    assert_eq!(shown, stdout_of(["summary", "--contract", "github-create-issue"]));
    assert_ne!(shown, stdout_of(["summary"]));
}

#[cfg(unix)]
#[test]
fn export_only_overwrites_with_force() {
    let mine = file("export", "mine.mmd", "mine");
    let out = mine.to_str().unwrap();
    let asked = ["export", "--format", "mermaid", "--out", out];
    let (status, printed, err) = run(asked);
    assert_eq!((status, printed.as_str()), (2, ""));
    assert_eq!(err, format!("error: {out}: the file already exists; pass --force to overwrite it\n"));
    assert_eq!(fs::read_to_string(&mine).unwrap(), "mine");
    assert_eq!(stdout_of(asked.iter().chain(&["--force"])), format!("Written to {out}\n"));
    assert_eq!(fs::read_to_string(&mine).unwrap(), stdout_of(["export", "--format", "mermaid"]));

    // A dangling symlink is followed.
    let [link, new] = ["link.mmd", "new.mmd"].map(|name| mine.with_file_name(name));
    // Clean up after an earlier run.
    for left in [&link, &new] {
        let _ = fs::remove_file(left);
    }
    std::os::unix::fs::symlink("new.mmd", &link).unwrap();
    stdout_of(["export", "--format", "mermaid", "--force", "--out", link.to_str().unwrap()]);
    assert_eq!(fs::read_to_string(&new).unwrap(), fs::read_to_string(&mine).unwrap());
}

/// `-` means standard input elsewhere, so it is never meant as a file name.
#[test]
fn a_hyphen_is_rejected_as_an_output_file() {
    let scenario = preset("hyphen", "naive-retry", "lost-ack");
    let lines = file("hyphen", "lines.jsonl", "{\"event\":\"received\",\"at\":0,\"call\":\"a\"}");
    let folder = lines.parent().unwrap();
    let scenario = scenario.to_str().unwrap();
    let lines = lines.to_str().unwrap();
    for asked in [
        &["export", "--format", "txt", "--out", "-"][..],
        &["export", "--format", "txt", "--force", "--out", "-"],
        &["import", lines, "--out", "-"],
        &["import", lines, "--scenario-out", "-"],
        &["advise", scenario, "--scenario-out", "-"],
        &["explore", scenario, "--out", "-"],
        &["lab", "--out", "-", "--", "true"],
    ] {
        let (status, out, err) = capture(program().current_dir(folder).args(asked));
        assert_eq!((status, out.as_str()), (2, ""), "{asked:?}: {err}");
        assert_eq!(err, "error: -: not a valid file name; for a file named -, write ./-\n", "{asked:?}");
        assert!(!folder.join("-").exists(), "{asked:?}");
    }
}

#[test]
fn an_exported_map_fills_its_picture() {
    for (size, columns, rows) in [("60x18", 50, 8), ("90x40", 80, 28)] {
        let picture = stdout_of(["export", "--format", "txt", "--screen", "map", "--size", size]);
        let is_of_map = |line: &&str| line.matches(['✓', '×', '‡', '●']).count() == columns;
        assert_eq!(picture.lines().filter(is_of_map).count(), rows, "{picture}");
    }
}

#[test]
fn export_refuses_a_screen_that_it_cannot_draw() {
    let record = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/releases/4187fa44/files/record.json");
    let export = |screen| run(["export", record, "--format", "txt", "--screen", screen]);
    for screen in ["what-if", "search", "map"] {
        let (status, out, err) = export(screen);
        assert_eq!((status, out.as_str()), (2, ""), "{screen}");
        assert!(err.contains(&format!("--screen {screen} cannot be drawn")) && err.contains("recorded run"), "{err}");
    }
    let (_, run_screen, _) = export("run");
    for screen in ["big", "summary", "why", "compare", "details", "cases"] {
        let (status, out, err) = export(screen);
        assert!(status == 0 && out != run_screen, "{screen}: {err}");
    }
}

#[test]
fn export_rejects_options_that_do_not_apply() {
    for (args, message) in [
        (&["--format", "html", "--at", "3s"] as &[&str], "found --at with --format html, allowed: with svg, txt, ansi"),
        (&["--format", "csv", "--size", "80x24"], "found --size with --format csv, allowed: with svg, txt, ansi, cast"),
        (&["--format", "txt", "--theme", "dark"], "found --theme with --format txt, allowed: with svg, ansi, cast"),
        (&["--format", "otlp", "--matrix"], "found --matrix with --format otlp, allowed: with html, svg, txt, ansi"),
        (&["--format", "svg", "--lesson"], "found --lesson with --format svg, allowed: with html"),
        (&["--format", "svg", "--size", "20x5"], "allowed: columns x rows from 44x16 to 400x150, such as 100x30"),
        (&["--format", "csv", "--case", "26"], "26 is not in 1..=25"),
        (&["--format", "html", "--case", "1", "--matrix"], "cannot be used with"),
        (&["--fault", "none"], "--format <FORMAT>"),
    ] {
        let (status, out, err) = run(["export"].iter().chain(args));
        assert_eq!((status, out.as_str()), (2, ""), "{args:?}");
        assert!(err.contains(message), "{args:?}: {err}");
    }
}

#[test]
fn starter_scenarios_fail_until_their_suggested_fix_is_applied() {
    for (asked, says, from, to) in [
        (&["scenario", "new"] as &[_], "strategy.key to per-intent", r#""key": "none""#, r#""key": "per-intent""#),
        (
            &["scenario", "new", "--email"],
            "strategy to verify-then-retry",
            r#""naive-retry""#,
            r#""verify-then-retry""#,
        ),
    ] {
        let starter = stdout_of(asked);
        let file = file("starter", "starter.json", &starter);
        let (status, message, _) = run(["check".as_ref(), file.as_os_str()]);
        assert!(status == 1 && message.contains("a quiet duplicate"), "{message}");
        assert!(starter.contains(&format!("Change {says} to make it pass")), "{starter}");
        std::fs::write(&file, starter.replace(from, to)).unwrap();
        stdout_of(["check".as_ref(), file.as_os_str()]);
    }
}

#[test]
fn a_delay_beyond_the_horizon_is_searched() {
    let asked = ["explore", "--strategy", "naive-retry", "--outcomes", "request-late", "--delays", "90m", "--details"];
    let (status, message, _) = run(asked);
    assert!(status == 1 && message.contains("3 duplicates"), "{message}");
}

#[test]
fn every_field_has_a_line() {
    let all = stdout_of(["fields"]);
    for line in [
        "strategy.key: Which idempotency key an attempt carries. Values: none | per-attempt | per-intent | per-run | \
         after-first | hashed | pinned. Required.",
        "strategy.onExhausted: The status to report when no attempts are left. Values: fail | escalate | completed. \
         Default: fail.",
        "horizon: How long messages can still arrive after the last report. Work in progress at that point still \
         finishes. Values: a duration such as 90s. Default: 1h.",
        "strategy.timeout: How long an attempt or lookup waits for a response; at least 1 ms. Values: a duration such \
         as 90s. Default: 30s.",
    ] {
        assert!(all.lines().any(|one| one == line), "{line}\n{all}");
    }
    assert!(all.lines().all(|line| line.ends_with('.') && line.contains(": ")), "{all}");
    let one = stdout_of(["fields", "retryAfter"]);
    assert!(one.lines().count() == 1 && one.starts_with("fault[].service.rate-limited.retryAfter: "), "{one}");
    assert!(stdout_of(["fields", "strategy"]).lines().all(|line| line.contains("strategy")));
    let (status, _, err) = run(["fields", "nobody\u{1b}knows"]);
    assert_eq!(status, 2);
    assert!(err.contains("allowed: a field such as strategy.key"), "{err}");
}

/// The file's strategy adds a row and its fault adds a group. Its other settings apply to all runs.
#[test]
fn summary_includes_the_files_strategy_and_fault() {
    let own = json!({"name": "ours", "strategy": {"name": "mine", "key": "none", "verify": "none", "maxAttempts": 1},
        "fault": {"name": "my day", "plan": [{"call": 1, "request": "lose"}]}, "contract": "github-create-issue"});
    let path = file("own-policy", "mine.json", own.to_string());
    let path = path.to_str().unwrap();
    let summary = stdout_of(["summary", "--scenario", path]);
    let rows = summary.lines().filter(|line| line.starts_with("  mine "));
    assert_eq!(rows.count(), 5, "{summary}");
    assert!(summary.contains("\nmy day: call 1: the request is lost\n") && summary.contains("of 25 runs"), "{summary}");
    assert!(summary.starts_with("Contract github-create-issue: "), "{summary}");
    assert_eq!(stdout_of(["--matrix", "--scenario", path]), summary);
    let json = parsed(&stdout_of(["summary", "--scenario", path, "--format", "json"]));
    assert_eq!(json["runs"].as_array().unwrap().len(), 25);
    assert_eq!(json["runs"][24]["scenario"].get("name"), None, "the name is that of the file's own run");
    assert!(stdout_of(["summary", "--scenario", path, "--format", "markdown"]).contains("| my day | mine | 0 |"));

    let two = stdout_of(["summary", "--scenario", "tests/data/scenarios/two-tasks.json"]);
    assert!(two.contains(
        "Charges are told of task-42 / task-43. Reports are told of agent 1 on task-42 / agent 2 on task-43."
    ));
    assert!(two.contains("charges=1/1  ok         agent said: completed / completed"), "{two}");
    assert!(two.contains("charges=2/1  DUPLICATE  agent said: completed / completed"), "{two}");
}

#[test]
fn check_explains_how_to_replace_a_total_in_expect_charges() {
    let check = |counts: &str| {
        let mut scenario = parsed(include_str!("../../src/core/assets/cases/19-second-payment-swallowed.json"));
        scenario["expect"] = parsed(&format!(r#"{{"outcome": "false-success", {counts}}}"#));
        capture(program().arg("check").arg(file("total", "case.json", scenario.to_string())))
    };
    let (status, out, _) = check(r#""charges": 1"#);
    assert_eq!(status, 1);
    let (_, replacement) = out.split_once(r#"replace "charges": 1 with "#).expect(&out);
    assert_eq!(check(replacement).0, 0);

    let (status, out, _) = check(r#""charges": 2"#);
    assert!(status == 1 && !out.contains("replace"), "{out}");
}

/// The record of a lost-ack run, as if it had been observed.
fn observed_record(strategy: &str, expect: &Value, evidence: impl FnOnce(&mut Observed)) -> String {
    let mut scenario = Scenario::from_json(&json!({"strategy": strategy, "fault": "lost-ack"}).to_string()).unwrap();
    scenario.expect = serde_json::from_value(expect.clone()).unwrap();
    let mut trace = simulate(&scenario).unwrap();
    trace.amend(evidence);
    to_text(&trace)
}

#[test]
fn check_only_passes_a_record_that_proves_its_verdict() {
    let once = observed_record("pinned-intent-key", &Value::Null, |_| {});
    let twice = observed_record("naive-retry", &Value::Null, |_| {});
    let partial = |observed: &mut Observed| observed.ledger_known = false;
    let unknown = json!({"outcome": "honest-unknown"});
    let duplicate = json!({"outcome": "quiet-duplicate", "charges": 2});
    let unreported = |record: &str| record.split_inclusive('\n').filter(|line| !line.contains("reported")).collect();
    let first_charge_only = twice.split_inclusive('\n').take_while(|line| !line.contains("timedOut")).collect();
    for (record, expected_status, verdict) in [
        (once.clone(), 0, Some("exactly-once")),
        (unreported(&once), 0, Some("exactly-once")),
        (twice, 1, Some("duplicate")),
        (first_charge_only, 1, None),
        (once + "{\"observed\":{", 1, None),
        (observed_record("guard", &Value::Null, partial), 1, None),
        (observed_record("guard", &unknown, partial), 1, None),
        (observed_record("guard", &Value::Null, |observed| observed.tasks_missing = 1), 1, Some("missing")),
        (unreported(&observed_record("naive-retry", &unknown, |_| {})), 1, Some("duplicate")),
        (observed_record("naive-retry", &duplicate, |_| {}), 0, Some("duplicate")),
        (observed_record("naive-retry", &duplicate, partial), 1, Some("duplicate")),
    ] {
        let path = file("records", "run.jsonl", &record);
        let (status, out, err) = capture(program().args(["check", "--format", "json"]).arg(&path));
        assert_eq!((status, parsed(&out)["verdict"].as_str()), (expected_status, verdict), "{err}{record}");
        let (status, out, _) = capture(program().args(["check", "-"]).stdin(File::open(path).unwrap()));
        assert_eq!((status, out.contains("verdict unknown")), (expected_status, verdict.is_none()), "{out}");
    }
}

/// `summaries.json` has scenarios that use every kind of fault, contract clause and warning, with their released
/// output.
#[test]
fn summary_wording_is_stable_for_all_settings() {
    for case in parsed(include_str!("../data/scenarios/summaries.json")).as_array().unwrap() {
        let path = file("wording", "scenario.json", case["scenario"].to_string());
        let out = stdout_of(["summary", "--strategies", "naive-retry", "--faults", "none", path.to_str().unwrap()]);
        assert_eq!(json!(out.lines().collect::<Vec<_>>()), case["lines"]);
    }
}

/// The text as Windows saves it: with CRLF and a byte order mark, in UTF-8 and in both byte orders of UTF-16.
fn windows_encodings(text: &str) -> [Vec<u8>; 3] {
    let text = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let utf16 = |order: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(order).collect();
    [utf16(u16::to_le_bytes), utf16(u16::to_be_bytes), text.clone().into_bytes()]
}

#[test]
fn files_and_standard_input_are_read_as_windows_saves_them() {
    let scenario = stdout_of(["scenario", "new"]);
    let record = to_text(&simulate(&Scenario::from_json(&scenario).unwrap()).unwrap());
    let lesson = stdout_of(["lesson", "new", "--full"]);
    let challenge = stdout_of(["challenge", "new"]);
    // PowerShell 5.1 decodes redirected output with the console's code page, which would garble other characters.
    assert!([&scenario, &lesson, &challenge, &stdout_of(["lesson", "new"])].iter().all(|text| text.is_ascii()));
    for (command, text) in [
        ("run FILE", scenario.as_str()),
        ("check FILE", &scenario),
        ("check -", &scenario),
        ("run FILE", &record),
        ("check -", &record),
        ("lesson check FILE", &lesson),
        ("challenge check FILE", &challenge),
        ("key --task order-7 --tool pay --args @FILE", "{\"customer\": \"Zo\u{eb} \u{1f511}\"}\n"),
    ] {
        let output = |bytes: &[u8]| {
            let path = file("encodings", "mine.json", bytes);
            let args = command.split(' ').map(|arg| arg.replace("FILE", path.to_str().unwrap()));
            capture(program().args(args).stdin(File::open(&path).unwrap()))
        };
        let expected = output(text.as_bytes());
        assert!(expected.0 < 2 && !expected.1.is_empty(), "{command}: {expected:?}");
        for bytes in windows_encodings(text) {
            assert_eq!(output(&bytes), expected, "{command}");
        }
    }
}

#[test]
fn import_finds_the_home_directory_without_a_unix_shell() {
    let log = file("home", "log.jsonl", include_str!("../data/logs/claude-code.jsonl"));
    let home = log.parent().unwrap();
    let from_home = capture(program().args(["import", "~/log.jsonl"]).env("HOME", home).env("USERPROFILE", home));
    assert_eq!(from_home.0, 0, "{from_home:?}");
    assert_eq!(from_home, capture(program().arg("import").arg(&log)));
}

#[test]
#[ignore = "slow: it writes JSON up to the limit of 64 MiB"]
fn a_summary_in_json_that_would_be_huge_is_refused() {
    let scenario = json!({
        "task": {"id": "t", "tool": "send", "args": {"text": "x".repeat(900_000)}},
        "strategy": {"key": "none", "maxAttempts": 300, "timeout": "1s"}, "fault": "none",
    });
    let path = file("huge_summary", "scenario.json", scenario.to_string());
    let (status, out, err) = run(["summary", path.to_str().unwrap(), "--format", "json"]);
    assert!(status == 2 && out.is_empty() && err.contains("larger than the limit of 64 MiB"), "{err}");
}

/// Windows PowerShell 5.1 reads `> file` through a pipe, and decodes it with a code page.
#[test]
fn files_that_are_printed_into_a_pipe_are_ascii() {
    let text = "d\u{e9}j\u{e0} \u{1f511}";
    let task = json!({"task": {"id": "t", "tool": "send_sms", "args": {"text": text}}});
    let path = file("piped_files", "sms.json", task.to_string());
    let lesson = stdout_of(["lesson", "new", "--full", "--scenario", path.to_str().unwrap()]);
    assert!(lesson.is_ascii() && parsed(&lesson).to_string().contains(text));
    for args in [&["quiz"][..], &["quiz", "--form", "b", "--answers"], &["scenario", "new"], &["challenge", "new"]] {
        assert!(stdout_of(args).is_ascii(), "{args:?}");
    }
}

#[test]
fn check_fails_on_a_request_beyond_the_default_horizon_and_warns_beyond_a_stated_one() {
    let check = |more: Value, strict: bool| {
        let fault = json!([{ "call": 1, "request": { "copies": 2, "apart": "25h" } }]);
        let mut scenario = json!({ "strategy": "pinned-intent-key", "contract": "stripe-v1", "fault": fault });
        scenario.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        let path = file("beyond-horizon", "late.json", scenario.to_string());
        let (status, out, err) = capture(program().arg("check").args(strict.then_some("--strict")).arg(path));
        let advice = "would cause a duplicate. Set \"horizon\": \"25h\"";
        (status, out.contains(advice), err.contains(advice))
    };
    assert_eq!(check(json!({}), false), (1, true, false));
    for stated in [json!({ "horizon": "1h" }), json!({ "horizon": "2h" }), json!({ "expect": { "outcome": "right" } })]
    {
        assert_eq!(check(stated.clone(), false), (0, false, true), "{stated}");
        assert_eq!(check(stated.clone(), true), (1, true, true), "{stated}");
    }
    assert_eq!(check(json!({ "horizon": "25h" }), false), (1, false, false), "the duplicate itself");
    assert_eq!(check(json!({ "contract": "keyed" }), true), (0, false, false), "a replay changes nothing");
}

#[test]
fn a_generated_lesson_has_the_authors_rewording_and_no_warnings() {
    let nouns = [("purchase order", "placed"), ("international wire order", "counter-acknowledged"), ("W", "x")];
    for (noun, done) in nouns {
        let effect = json!({ "noun": noun, "plural": noun, "verb": "places", "done": done });
        let args = json!({ "supplierAccountName": "Initech", "quantity": 40, "memo": "Chairs for Berlin" });
        let task = json!({ "id": "requisition-2026-0000042-abc", "tool": "order", "args": args, "effect": effect });
        let own = json!({ "task": task, "strategy": { "drift": { "args": { "memo": "Seating, Berlin office" } } } });
        let own = file("own-rewording", "task.json", own.to_string());
        let lesson = stdout_of(["lesson", "new", "--full", "--scenario", own.to_str().unwrap()]);
        assert!(lesson.contains("Seating, Berlin office") && !lesson.contains("Berlin: chairs"), "{lesson}");
        assert!(lesson.contains(r#"The argument \"quantity\" is"#) && lesson.contains("\"quantity\": 80"), "{lesson}");
        stdout_of(["lesson", "check", file("own-rewording", "lesson.json", lesson).to_str().unwrap()]);
    }
    let amount = json!({ "strategy": { "drift": { "args": { "amountCents": 1 } } }, "task": Scenario::presets().next().unwrap().task });
    let amount = file("own-rewording", "amount.json", amount.to_string());
    let (status, _, err) = run(["lesson", "new", "--full", "--scenario", amount.to_str().unwrap()]);
    assert!(status == 0 && err.contains("strategy.drift.args.amountCents"), "{err}");
}

#[test]
fn a_generated_lesson_has_the_words_of_model_rewords() {
    let task =
        json!({ "id": "ticket-981", "tool": "send_email", "args": { "to": "ana@example.com", "subject": "Refund" } });
    let generate = |words: Value| {
        let drift = json!({ "drift": { "args": { "subject": "From the drift" } } });
        let own = json!({ "task": task, "strategy": drift, "whatIf": ["rejected", { "model-rewords": words }] });
        run([
            "lesson",
            "new",
            "--full",
            "--scenario",
            file("model-rewords", "task.json", own.to_string()).to_str().unwrap(),
        ])
    };

    let retry = json!({ "subject": "We refunded you", "priority": 2 });
    let (status, lesson, warnings) = generate(json!({ "first": { "subject": "Your refund" }, "retry": retry }));
    assert!(status == 0 && lesson.contains("We refunded you") && lesson.contains("Your refund"), "{warnings}");
    for ignored in ["whatIf[1].model-rewords.retry.priority", "strategy.drift.args.subject"] {
        assert!(warnings.contains(ignored), "{warnings}");
    }

    let (status, _, error) = generate(json!({ "again": {} }));
    assert!(status == 2 && error.contains("whatIf[1].model-rewords") && error.contains("line 1"), "{error}");
}

#[test]
fn summary_aligns_a_name_with_wide_characters() {
    let scenario = r#"{"strategy": {"name": "再試行", "key": "none", "verify": "none"}, "fault": "none"}"#;
    let file = concat!(env!("CARGO_TARGET_TMPDIR"), "/wide-name.json");
    fs::write(file, scenario).unwrap();
    let table = stdout_of(["summary", file]);
    assert!(table.contains(&format!("  再試行{} charges=1", " ".repeat(14))), "{table}");
}

#[test]
fn the_man_page_says_when_the_id_of_a_record_counts_as_a_key() {
    assert!(stdout_of(["man"]).contains(r"only if you pass \-\-contract keyed explicitly"));
}
