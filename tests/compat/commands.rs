//! Options, exit codes and JSON output.

use clap::CommandFactory as _;
use retryscope::cli::Cli;
use serde::Deserialize;
use serde_json::Value;

use crate::json::differences;
use crate::{FIRST, RELEASES, SECOND, program, read, read_lines, stdout_of};

#[derive(Deserialize)]
struct Invocation {
    args: Vec<String>,
    status: i32,
    /// `null` if the output is not JSON.
    json: Value,
}

/// Intended differences, as the release, a part of the command, and the changed fields.
const CORRECTIONS: [(&str, &str, &[&str]); 9] = [
    // The two releases spell this value differently in their output. Both spellings are still read.
    (FIRST, "", &[r#".onExhausted: was "failed", is "fail""#]),
    // The second release judges each task separately.
    (FIRST, "/19-", &["exit code", ".outcome", ".verdict"]),
    // The second release does not back off after the last attempt.
    (FIRST, "/04-", &[".reportedAtMs"]),
    (FIRST, "/18-", &[".reportedAtMs", ".endedAtMs"]),
    // The second release also counts requests that arrive after the horizon.
    (FIRST, "odds", &[".probability: was", ".low: was", ".high: was", ".error: was", "AfterMs: was", ".runs: was"]),
    // With several agents, the second release left these fields null. They have the first release's values again.
    (SECOND, "/17-", &[": was null"]),
    (SECOND, "/19-", &[": was null"]),
    (SECOND, "/21-", &[": was null"]),
    // The advice also covers plans that exhaust the policy's attempts.
    (SECOND, "advise", &[".checklist: was", ".falseFailures: was", ".plans: was", ".onExhausted: was"]),
];

fn is_correction(release: &str, command: &str, change: &str) -> bool {
    CORRECTIONS.iter().any(|(corrected, part, fields)| {
        *corrected == release && command.contains(part) && fields.iter().any(|field| change.contains(field))
    })
}

#[test]
fn commands_options_and_their_values_still_exist() {
    let root = Cli::command();
    for release in RELEASES {
        for line in read(release, "options.txt").lines() {
            let (path, option) = line.split_once("--").unwrap_or((line, ""));
            let command = path.split_whitespace().try_fold(&root, |command, name| command.find_subcommand(name));
            let command = command.unwrap_or_else(|| panic!("{release}: {line}"));
            if option.is_empty() || option == "version" {
                continue;
            }
            let (name, value) = option.split_once('=').unwrap_or((option, ""));
            let argument = command.get_arguments().find(|argument| argument.get_long() == Some(name));
            let values = argument.unwrap_or_else(|| panic!("{release}: {line}")).get_possible_values();
            assert!(value.is_empty() || values.iter().any(|known| known.matches(value, false)), "{release}: {line}");
        }
    }
}

#[test]
fn exit_codes_and_json_fields_are_unchanged() {
    let mut breaks = Vec::new();
    for release in RELEASES {
        for released in read_lines::<Invocation>(release, "commands.jsonl") {
            let output = program(release).args(&released.args).output().unwrap();
            let mut changes = Vec::new();
            if output.status.code() != Some(released.status) {
                changes.push(format!("exit code was {}, is {}", released.status, output.status));
            }
            if !released.json.is_null() {
                let current = serde_json::from_slice(&output.stdout).unwrap_or_default();
                changes.extend(differences("", &released.json, &current));
            }
            let command = released.args.join(" ");
            changes.retain(|change| !is_correction(release, &command, change));
            breaks.extend(changes.iter().map(|change| format!("{release} {command}: {change}")));
        }
    }
    assert!(breaks.is_empty(), "{}", breaks.join("\n"));
}

#[test]
fn the_text_of_summary_is_unchanged() {
    assert_eq!(stdout_of(program(SECOND).arg("summary")), read(SECOND, "summary.txt"));
}

/// `expect.charges` became a count per task, and this file gives the total of two tasks.
#[test]
fn a_total_in_expect_charges_is_explained() {
    let output = program(FIRST).args(["check", "files/cases/19-second-payment-swallowed.json"]).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert_eq!(output.status.code(), Some(1));
    assert!(text.contains(r#""tasks": {"task-42":1,"task-43":0}"#), "{text}");
}
