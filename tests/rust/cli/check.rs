//! `retryscope check`, which passes or fails scenarios and recorded runs.

use std::fs::{self, File};

use retryscope::model::Scenario;
use retryscope::sim::simulate;
use retryscope::trace::Observed;
use retryscope::trace::record::to_text;
use serde_json::{Value, json};

use super::{Output, capture, file, parsed, preset, program, run, stdout_of};
use crate::support::text::{assert_contains, assert_lacks, assert_starts_with};

/// A scenario whose only request is lost.
fn never_charged(test: &str) -> String {
    let lost = json!({"strategy": {"key": "none", "verify": "none", "maxAttempts": 1, "timeout": "1s", "backoff": "0s",
        "onRefused": "fail", "onExhausted": "failed"}, "fault": [{"call": 1, "request": "lose"}]});
    file(test, "never.json", lost.to_string())
}

#[test]
fn a_passing_file_gets_one_line() {
    let good = preset("check-one", "pinned-intent-key", "late-commit");

    let line = stdout_of(["check", &good]);

    assert_eq!(line, format!("pass {good}: exactly-once, charges=1, agent reported: completed\n"));
}

#[test]
fn check_prints_a_line_per_file_and_fails_on_any_failure() {
    let good = preset("check", "pinned-intent-key", "late-commit");
    let twice = preset("check", "verify-then-retry", "late-commit");
    let never = never_charged("check");

    let output = run(["check", &twice, &good, &never]);

    output.assert_status(1);
    let lines = [
        format!(
            "FAIL {twice}: duplicate, charges=2, agent reported: completed (WRONG: a quiet duplicate). Why: expected exactly-once"
        ),
        format!("pass {good}: exactly-once, charges=1, agent reported: completed"),
        format!("FAIL {never}: missing, charges=0, agent reported: failed. Why: expected exactly-once"),
    ];
    assert_eq!(output.stdout.lines().collect::<Vec<_>>(), lines);
    assert_starts_with(&output.stderr, &format!("\nhelp: {twice} has a quiet duplicate. More than one charge"));
    assert_contains(&output.stderr, "Pin the key: save it and the first arguments");
    assert_contains(&output.stderr, "retryscope starter");
}

#[test]
fn json_has_a_row_for_each_file() {
    let never = never_charged("check-json");
    let good = preset("check-json", "pinned-intent-key", "late-commit");

    let output = run(["check", "--format", "json", &never, &good]);

    output.assert_status(1);
    let rows: Vec<Value> = output.stdout.lines().map(parsed).collect();
    let [failing, passing] = &rows[..] else { panic!("expected two rows: {rows:?}") };
    assert_eq!(failing["file"], never);
    assert_eq!(failing["verdict"], "missing");
    assert_eq!(failing["charges"], 0);
    assert_eq!(failing["passed"], false);
    assert_eq!(failing["why"], json!(["task-42 is missing, charges=0, expected exactly-once"]));
    assert_eq!(failing["scenario"]["fault"], json!({"name": "custom", "plan": [{"call": 1, "request": "lose"}]}));
    assert_eq!(passing["file"], good);
    assert_eq!(passing["verdict"], "exactly-once");
    assert_eq!(passing["passed"], true);
    assert_eq!(passing["why"], json!([]));
    assert_eq!(passing["warnings"], json!([]));
}

#[test]
fn junit_counts_the_files() {
    let files = ["src/core/assets/cases/03-plain-retry.json", "tests/data/scenarios/two-tasks.json"];

    let report = stdout_of(["check", "--format", "junit"].iter().chain(&files));

    assert_contains(&report, r#"<testsuite name="retryscope check" tests="2" failures="0" errors="0">"#);
}

#[test]
fn junit_gives_the_reason_for_a_failure() {
    let twice = preset("junit", "naive-retry", "lost-ack");

    let output = run(["check", "--format=junit", &twice]);

    output.assert_status(1);
    assert_contains(&output.stdout, r#"<failure message="task-42 is duplicate, charges=2, expected exactly-once"/>"#);
}

#[test]
fn check_lists_all_invalid_files_and_gives_no_verdict() {
    let good = preset("bad", "pinned-intent-key", "none");
    let bad = file("bad", "bad.json", r#"{"strategy": "naive-retry", "fault": "lost-ak"}"#);

    let output = run(["check", &good, &bad, "/no/such/file"]);

    output.assert_rejected();
    let problems: Vec<&str> = output.stderr.lines().collect();
    assert_eq!(problems.len(), 2, "{problems:?}");
    assert_starts_with(
        problems[0],
        &format!("error: {bad}: fault: found \"lost-ak\" (did you mean \"lost-ack\"?), allowed: none, lost-ack, "),
    );
    assert_eq!(problems[1], "error: /no/such/file: there is no such file");
}

#[test]
fn check_reads_standard_input() {
    let scenario = preset("stdin", "naive-retry", "lost-ack");

    let output = capture(program().args(["check", "-"]).stdin(File::open(scenario).unwrap()));

    output.assert_status(1);
    let expected = "FAIL standard input: duplicate, charges=2, agent reported: completed (WRONG: a quiet duplicate). Why: \
        expected exactly-once\n";
    assert_eq!(output.stdout, expected);
}

#[test]
fn starter_scenarios_fail_until_their_suggested_fix_is_applied() {
    struct Case {
        args: &'static [&'static str],
        advice: &'static str,
        from: &'static str,
        to: &'static str,
    }

    for Case { args, advice, from, to } in [
        Case {
            args: &["scenario", "new"],
            advice: "strategy.key to pinned",
            from: r#""key": "none""#,
            to: r#""key": "pinned""#,
        },
        Case {
            args: &["scenario", "new", "--email"],
            advice: "strategy to verify-then-retry",
            from: r#""naive-retry""#,
            to: r#""verify-then-retry""#,
        },
    ] {
        let starter = stdout_of(args);
        let path = file("starter", "starter.json", &starter);

        let before = run(["check", &path]);
        fs::write(&path, starter.replace(from, to)).unwrap();
        let after = run(["check", &path]);

        assert_contains(&starter, &format!("Change {advice} to make it pass"));
        before.assert_status(1);
        assert_contains(&before.stdout, "a quiet duplicate");
        after.assert_status(0);
        assert_eq!(after.stderr, "");
    }
}

const TWO_TASKS: &str = include_str!("../../data/scenarios/two-tasks.json");
const TWO_TASKS_RESULT: &str = "task-42: exactly-once, charges=1; task-43: exactly-once, charges=1; \
    agent 1 on task-42 reported: completed; agent 2 on task-43 reported: completed";

fn two_tasks_expecting(test: &str, expect: Value) -> String {
    let mut scenario = parsed(TWO_TASKS);
    scenario["expect"] = expect;
    file(test, "two-tasks.json", scenario.to_string())
}

#[test]
fn a_pass_names_every_agent_and_task() {
    let path = file("whose", "two-tasks.json", TWO_TASKS);

    let line = stdout_of(["check", &path]);

    assert_eq!(line, format!("pass {path}: {TWO_TASKS_RESULT}, as expected\n"));
}

#[test]
fn check_names_the_failing_agent_and_task() {
    let path = two_tasks_expecting(
        "wrong-expectation",
        json!({"outcome": "honest-failure", "agents": ["right", "false-success"], "tasks": {"task-43": 2, "task-42": 1}}),
    );

    let output = run(["check", &path]);

    output.assert_status(1);
    let why = "the outcome of agent 1 on task-42 and of agent 2 on task-43 is right, expected honest failure; task-43 has \
               charges=1, expected charges=2; the outcome of agent 2 on task-43 is right, expected false success";
    assert_eq!(output.stdout, format!("FAIL {path}: {TWO_TASKS_RESULT}. Why: {why}\n"));
    assert_eq!(output.stderr, "");
}

#[test]
fn an_expectation_must_match_the_files_agents_and_tasks() {
    struct Case {
        expect: Value,
        error: &'static str,
    }

    for Case { expect, error } in [
        Case {
            expect: json!({"outcome": "right", "agents": ["right"]}),
            error: "expect.agents: found 1 outcomes, allowed: 2, one for each agent",
        },
        Case {
            expect: json!({"outcome": "right", "tasks": {"task-44": 1}}),
            error: r#"expect.tasks: found "task-44", allowed: a task of this file: "task-42", "task-43""#,
        },
    ] {
        let output = run(["check", &two_tasks_expecting("invalid-expectation", expect)]);

        output.assert_rejected();
        assert_contains(&output.stderr, error);
        assert_contains(&output.stderr, "(line 1, column");
    }
}

/// In this case the first agent is right and the second reports a false success.
#[test]
fn check_json_has_every_agent_and_task() {
    let path = "src/core/assets/cases/19-second-payment-swallowed.json";

    let row = parsed(&stdout_of(["check", "--format", "json", path]));

    assert_eq!(row["passed"], true);
    assert_eq!(row["outcome"], "false-success");
    assert_eq!(row["verdict"], "missing");
    assert_eq!(row["charges"], 1);
    assert_eq!(row["report"], "completed");
    assert_eq!(row["reportedAtMs"], 4000);
    let second = json!({"task": "task-43", "outcome": "false-success", "report": "completed", "reportedAtMs": 60000});
    assert_eq!(row["others"], json!([second]));
    let agents = json!([
        {"agent": 1, "task": "task-42", "outcome": "right", "honest": true, "report": "completed", "reportedAtMs": 4000},
        {"agent": 2, "task": "task-43", "outcome": "false-success", "honest": false, "report": "completed",
            "reportedAtMs": 60000},
    ]);
    assert_eq!(row["agents"], agents);
    assert_eq!(
        row["tasks"],
        json!([
            {"task": "task-42", "charges": 1, "verdict": "exactly-once"},
            {"task": "task-43", "charges": 0, "verdict": "missing"},
        ])
    );
}

/// Checks a run with two tasks and one charge in total. `counts` is a field of its `expect`.
fn check_counts(test: &str, counts: &str) -> Output {
    let mut scenario = parsed(include_str!("../../../src/core/assets/cases/19-second-payment-swallowed.json"));
    scenario["expect"] = parsed(&format!(r#"{{"outcome": "false-success", {counts}}}"#));
    run(["check", &file(test, "case.json", scenario.to_string())])
}

#[test]
fn check_explains_how_to_replace_a_total_in_expect_charges() {
    let output = check_counts("total", r#""charges": 1"#);

    output.assert_status(1);
    let (_, replacement) = output.stdout.split_once(r#"replace "charges": 1 with "#).expect(&output.stdout);
    check_counts("total", replacement).assert_status(0);
}

#[test]
fn a_wrong_total_in_expect_charges_gets_no_replacement() {
    let output = check_counts("wrong-total", r#""charges": 2"#);

    output.assert_status(1);
    assert_lacks(&output.stdout, "replace");
}

const UNUSED_FAULT_WARNINGS: [&str; 2] = [
    "The fault on call 7 is never injected: the run makes 1 call.",
    "The fault on lookup 3 is never injected: the run makes no lookup.",
];

/// Runs a command on a scenario with unused faults, and asserts that standard error has exactly their warnings.
#[track_caller]
fn run_with_unused_faults(args: &[&str]) -> Output {
    let path = "tests/data/scenarios/never-strikes.json";
    let output = capture(program().args(args).arg(path));
    assert_eq!(output.stderr, UNUSED_FAULT_WARNINGS.map(|warning| format!("warning: {path}: {warning}\n")).concat());
    output
}

#[test]
fn an_unused_fault_is_only_a_warning() {
    run_with_unused_faults(&["check"]).assert_status(0);
}

#[test]
fn an_unused_fault_fails_a_strict_check() {
    let output = run_with_unused_faults(&["check", "--strict"]);

    output.assert_status(1);
    assert_contains(&output.stdout, "Why: --strict: The fault on call 7 is never injected");
}

#[test]
fn each_unused_fault_is_a_reason_in_the_json_of_a_strict_check() {
    let output = run_with_unused_faults(&["check", "--strict", "--format", "json"]);

    output.assert_status(1);
    let row = parsed(&output.stdout);
    assert_eq!(row["warnings"], json!(UNUSED_FAULT_WARNINGS));
    assert_eq!(row["passed"], false);
    assert_eq!(row["why"].as_array().unwrap().len(), 2, "{row}");
}

#[test]
fn run_warns_of_the_same_unused_faults_as_check() {
    let text = run_with_unused_faults(&["run", "--scenario"]);
    let json = run_with_unused_faults(&["run", "--format", "json", "--scenario"]);

    text.assert_status(0);
    for warning in UNUSED_FAULT_WARNINGS {
        assert_contains(&text.stdout, &format!("Warning: {warning}"));
    }
    json.assert_status(0);
    assert_eq!(parsed(&json.stdout)["warnings"], json!(UNUSED_FAULT_WARNINGS));
}

const HORIZON_ADVICE: &str = "would cause a duplicate. Set \"horizon\": \"25h\"";

/// A scenario in which a copy of the request arrives after its key has expired. `more` adds or replaces fields.
fn late_copy(test: &str, more: &Value) -> String {
    let fault = json!([{ "call": 1, "request": { "copies": 2, "apart": "25h" } }]);
    let mut scenario = json!({ "strategy": "pinned-intent-key", "contract": "stripe-v1", "fault": fault });
    scenario.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    file(test, "late.json", scenario.to_string())
}

#[test]
fn a_duplicate_beyond_the_default_horizon_fails_even_if_the_file_spells_it_out() {
    for default in [json!({}), json!({ "horizon": "1h" }), json!({ "horizon": "60m" })] {
        let output = run(["check", &late_copy("beyond-horizon", &default)]);

        output.assert_status(1);
        assert_contains(&output.stdout, HORIZON_ADVICE);
        assert_lacks(&output.stderr, HORIZON_ADVICE);
    }
}

#[test]
fn a_duplicate_beyond_a_stated_horizon_warns_and_fails_only_a_strict_check() {
    let with_expect = json!({ "horizon": "2h", "expect": { "outcome": "right" } });
    for stated in [json!({ "horizon": "59m" }), json!({ "horizon": "2h" }), with_expect] {
        let path = late_copy("stated-horizon", &stated);

        let lenient = run(["check", &path]);
        let strict = run(["check", "--strict", &path]);

        assert_eq!(lenient.status, 0, "{stated}");
        assert_lacks(&lenient.stdout, HORIZON_ADVICE);
        assert_contains(&lenient.stderr, HORIZON_ADVICE);
        assert_eq!(strict.status, 1, "{stated}");
        assert_contains(&strict.stdout, HORIZON_ADVICE);
        assert_contains(&strict.stderr, HORIZON_ADVICE);
    }
}

#[test]
fn an_expectation_does_not_excuse_a_duplicate_beyond_the_default_horizon() {
    for expect in [json!({ "outcome": "right" }), json!({ "outcome": "right", "charges": 1 })] {
        let output = run(["check", &late_copy("expects-one", &json!({ "expect": expect }))]);

        output.assert_status(1);
        assert_contains(&output.stdout, HORIZON_ADVICE);
    }
}

#[test]
fn with_an_expectation_any_other_late_request_only_warns() {
    let copies = json!([{ "call": 1, "request": { "copies": 3, "apart": "45m" } }]);
    let expects_duplicate = json!({ "outcome": "quiet-duplicate", "charges": 2 });
    let slow_request = json!([{ "call": 1, "request": { "delay": "3h" } }]);
    for more in [
        json!({ "strategy": "naive-retry", "fault": copies, "expect": expects_duplicate }),
        json!({ "strategy": "escalate-at-once", "fault": slow_request, "expect": { "outcome": "honest-unknown" } }),
    ] {
        let output = run(["check", &late_copy("expects-other", &more)]);

        output.assert_status(0);
        assert_contains(&output.stderr, "still in flight at the horizon");
    }
}

#[test]
fn a_duplicate_within_the_horizon_fails_without_advice_on_the_horizon() {
    let output = run(["check", &late_copy("within-horizon", &json!({ "horizon": "25h" }))]);

    output.assert_status(1);
    assert_lacks(&output.stdout, HORIZON_ADVICE);
    assert_lacks(&output.stderr, HORIZON_ADVICE);
}

#[test]
fn a_replay_beyond_the_horizon_passes_a_strict_check() {
    let output = run(["check", "--strict", &late_copy("late-replay", &json!({ "contract": "keyed" }))]);

    output.assert_status(0);
    assert_lacks(&output.stdout, HORIZON_ADVICE);
    assert_lacks(&output.stderr, HORIZON_ADVICE);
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
    struct Case {
        record: String,
        status: i32,
        verdict: Option<&'static str>,
    }

    let once = observed_record("pinned-intent-key", &Value::Null, |_| {});
    let twice = observed_record("naive-retry", &Value::Null, |_| {});
    let partial = |observed: &mut Observed| observed.ledger_known = false;
    let unknown = json!({"outcome": "honest-unknown"});
    let duplicate = json!({"outcome": "quiet-duplicate", "charges": 2});
    let unreported = |record: &str| record.split_inclusive('\n').filter(|line| !line.contains("reported")).collect();
    let first_charge_only = twice.split_inclusive('\n').take_while(|line| !line.contains("timedOut")).collect();
    for Case { record, status, verdict } in [
        Case { record: once.clone(), status: 0, verdict: Some("exactly-once") },
        Case { record: unreported(&once), status: 0, verdict: Some("exactly-once") },
        Case { record: twice, status: 1, verdict: Some("duplicate") },
        Case { record: first_charge_only, status: 1, verdict: None },
        Case { record: once + "{\"observed\":{", status: 1, verdict: None },
        Case { record: observed_record("guard", &Value::Null, partial), status: 1, verdict: None },
        Case { record: observed_record("guard", &unknown, partial), status: 1, verdict: None },
        Case {
            record: observed_record("guard", &Value::Null, |observed| observed.tasks_missing = 1),
            status: 1,
            verdict: Some("missing"),
        },
        Case {
            record: unreported(&observed_record("naive-retry", &unknown, |_| {})),
            status: 1,
            verdict: Some("duplicate"),
        },
        Case { record: observed_record("naive-retry", &duplicate, |_| {}), status: 0, verdict: Some("duplicate") },
        Case { record: observed_record("naive-retry", &duplicate, partial), status: 1, verdict: Some("duplicate") },
    ] {
        let path = file("records", "run.jsonl", &record);

        let json = run(["check", "--format", "json", &path]);
        let text = capture(program().args(["check", "-"]).stdin(File::open(path).unwrap()));

        assert_eq!(json.status, status, "{}{record}", json.stderr);
        assert_eq!(parsed(&json.stdout)["verdict"].as_str(), verdict, "{record}");
        text.assert_status(status);
        assert_eq!(text.stdout.contains("verdict unknown"), verdict.is_none(), "{}", text.stdout);
    }
}
