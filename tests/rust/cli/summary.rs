//! `retryscope summary`, which is also the program's output if there is no terminal.

use insta::assert_snapshot;
use serde_json::{Value, json};

use super::{file, parsed, run, stdout_of};
use crate::support::text::{assert_contains, assert_starts_with};

#[test]
fn summary_prints_the_16_runs() {
    assert_snapshot!(stdout_of(["summary"]), @r#"
    none: nothing goes wrong
      naive retry          charges=1  ok         agent said: completed
      verify then retry    charges=1  ok         agent said: completed
      new key per attempt  charges=1  ok         agent said: completed
      pinned intent key    charges=1  ok         agent said: completed

    lost-ack: call 1: the response is lost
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
fn summary_json_matches_the_reference_runs() {
    let reference = parsed(include_str!("../../data/runs.json"));

    let summary = parsed(&stdout_of(["summary", "--format", "json"]));

    assert_eq!(summary["duplicates"], 7);
    assert_eq!(summary["quietDuplicates"], 7);
    assert_eq!(
        summary["keyReuse"],
        json!({"amountsCents": [4900, 9900], "charges": 1, "refusal": "idempotency key reused with different parameters"})
    );
    let runs = summary["runs"].as_array().unwrap();
    assert_eq!(runs.len(), 16);
    for (run, right) in runs.iter().zip(reference["runs"].as_array().unwrap()) {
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
    assert_contains(&page, "| late-commit | verify then retry | 2 | **DUPLICATE** | completed |");
    assert_contains(&page, "| $99.00 | refused: idempotency key reused with different parameters |");
}

/// The file's strategy adds a row and its fault adds a group. Its other settings apply to all runs.
fn own_scenario(test: &str) -> String {
    let own = json!({"name": "ours", "strategy": {"name": "mine", "key": "none", "verify": "none", "maxAttempts": 1},
        "fault": {"name": "my day", "plan": [{"call": 1, "request": "lose"}]}, "contract": "github-create-issue"});
    file(test, "mine.json", own.to_string())
}

#[test]
fn the_table_includes_the_files_strategy_and_fault() {
    let path = own_scenario("own-table");

    let summary = stdout_of(["summary", "--scenario", &path]);

    let rows = summary.lines().filter(|line| line.starts_with("  mine "));
    assert_eq!(rows.count(), 5, "{summary}");
    assert_contains(&summary, "\nmy day: call 1: the request is lost\n");
    assert_contains(&summary, "of 25 runs");
    assert_starts_with(&summary, "Contract github-create-issue: ");
    assert_eq!(stdout_of(["--matrix", "--scenario", &path]), summary);
}

#[test]
fn json_includes_the_files_strategy_and_fault() {
    let path = own_scenario("own-json");

    let json = parsed(&stdout_of(["summary", "--scenario", &path, "--format", "json"]));

    assert_eq!(json["runs"].as_array().unwrap().len(), 25);
    assert_eq!(json["runs"][24]["scenario"].get("name"), None, "the name is that of the file's own run");
}

#[test]
fn markdown_includes_the_files_strategy_and_fault() {
    let path = own_scenario("own-markdown");

    let page = stdout_of(["summary", "--scenario", &path, "--format", "markdown"]);

    assert_contains(&page, "| my day | mine | 0 |");
}

#[test]
fn a_row_has_the_charges_of_each_task_and_the_report_of_each_agent() {
    let table = stdout_of(["summary", "--scenario", "tests/data/scenarios/two-tasks.json"]);

    assert_contains(
        &table,
        "Charges are listed for task-42 / task-43. Reports are listed for agent 1 on task-42 / agent 2 on task-43.",
    );
    assert_contains(&table, "charges=1/1  ok         agent said: completed / completed");
    assert_contains(&table, "charges=2/1  DUPLICATE  agent said: completed / completed");
}

#[test]
fn summary_aligns_a_name_with_wide_characters() {
    let scenario = r#"{"strategy": {"name": "再試行", "key": "none", "verify": "none"}, "fault": "none"}"#;
    let path = file("wide-name", "wide-name.json", scenario);

    let table = stdout_of(["summary", &path]);

    assert_contains(&table, &format!("  再試行{} charges=1", " ".repeat(14)));
}

#[test]
#[ignore = "slow: it writes JSON up to the limit of 64 MiB"]
fn a_summary_in_json_that_would_be_huge_is_refused() {
    let scenario = json!({
        "task": {"id": "t", "tool": "send", "args": {"text": "x".repeat(900_000)}},
        "strategy": {"key": "none", "maxAttempts": 300, "timeout": "1s"}, "fault": "none",
    });
    let path = file("huge_summary", "scenario.json", scenario.to_string());

    let output = run(["summary", &path, "--format", "json"]);

    output.assert_rejected();
    assert_contains(&output.stderr, "larger than the limit of 64 MiB");
}

#[test]
fn without_a_terminal_the_summary_is_printed() {
    let summary = stdout_of(["summary"]);

    assert_eq!(stdout_of::<&str>([]), summary);
    assert_eq!(
        stdout_of(["--strategy", "naive-retry", "--fault", "none", "--theme", "mono", "--ascii", "--at", "00:37"]),
        summary
    );
}

#[test]
fn without_a_terminal_the_summary_uses_the_files_contract() {
    let scenario = r#"{"strategy": "pinned-intent-key", "fault": "lost-ack", "contract": "github-create-issue"}"#;
    let path = file("own-contract", "scenario.json", scenario);

    let shown = stdout_of(["--scenario", &path]);

    assert_eq!(shown, stdout_of(["summary", "--contract", "github-create-issue"]));
    assert_ne!(shown, stdout_of(["summary"]));
}

#[cfg(unix)]
#[test]
fn a_dumb_terminal_gets_the_summary() {
    use portable_pty::{CommandBuilder, PtySize, native_pty_system};
    use std::io::Read;

    let pair = native_pty_system().openpty(PtySize::default()).unwrap();
    let mut command = CommandBuilder::new(crate::support::PROGRAM);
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
fn the_legend_names_the_crash_of_a_strategy() {
    let output = run(["summary", "--strategies", "resume-without-key,resume-with-key,naive-retry", "--faults", "none"]);

    let legend = "resume without key: key per run, no verify, crashes after 3 s and restarts with a new key\n\
                  resume with key: key per intent, no verify, crashes after 3 s and restarts\n\
                  naive retry: no key, no verify\n";
    assert_contains(&output.stdout, legend);
}
