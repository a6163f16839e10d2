//! Options, exit codes and JSON output.

use serde::Deserialize;
use serde_json::Value;

use crate::compat::json::differences;
use crate::compat::{program, read, read_lines, stdout_of};
use crate::support::effort::sampled;
use crate::support::{self, releases};

#[derive(Deserialize)]
struct Invocation {
    args: Vec<String>,
    status: i32,
    /// `null` if the output is not JSON.
    json: Value,
}

/// Intended differences, as the release, a part of the command, and the changed fields.
const CORRECTIONS: [(&str, &str, &[&str]); 7] = [
    // Since 7bc0d075, the output spells this value differently. Both spellings are still read.
    ("bb32724", "", &[r#".onExhausted: was "failed", is "fail""#]),
    // Since 7bc0d075, each task is judged separately.
    ("bb32724", "/19-", &["exit code", ".outcome", ".verdict"]),
    // Since 7bc0d075, no backoff follows the last attempt.
    ("bb32724", "/04-", &[".reportedAtMs"]),
    ("bb32724", "/18-", &[".reportedAtMs", ".endedAtMs"]),
    // With several agents, 7bc0d075 left these fields null. They have the values of bb32724 again.
    ("7bc0d075", "/17-", &[": was null"]),
    ("7bc0d075", "/19-", &[": was null"]),
    ("7bc0d075", "/21-", &[": was null"]),
];

fn is_correction(release: &str, command: &str, change: &str) -> bool {
    CORRECTIONS.iter().any(|(corrected, part, fields)| {
        *corrected == release && command.contains(part) && fields.iter().any(|field| change.contains(field))
    })
}

/// The parser reads arguments in order, so it rejects an unknown one before it reaches `--help`. An option that accepts
/// any text takes the first `--help` as its value.
fn is_accepted(line: &str) -> bool {
    let output = support::program().args(line.split_whitespace()).args(["--help", "--help"]).output().unwrap();
    // The fixtures give no value for an option that takes free text.
    output.status.success() || String::from_utf8_lossy(&output.stderr).contains("a value is required")
}

#[test]
fn commands_options_and_their_values_still_exist() {
    for unknown in ["summery", "run --no-such-option", "run --format=xml", "lesson old"] {
        assert!(!is_accepted(unknown), "{unknown}");
    }
    let listing = read(releases::latest(), "options.txt");
    let rejected: Vec<&str> = sampled(listing.lines(), 47).filter(|line| !is_accepted(line)).collect();
    assert_eq!(rejected, [""; 0]);
}

#[test]
fn exit_codes_and_json_fields_are_unchanged() {
    let mut breaks = Vec::new();
    // A quick run takes some commands of the latest release and of the first.
    let releases = releases::all();
    for release in sampled(releases.iter().rev(), releases.len() - 1) {
        for released in sampled(read_lines::<Invocation>(release, "commands.jsonl"), 13) {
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

/// The original article prints these lines.
#[test]
fn summary_keeps_its_16_results_and_its_two_totals() {
    let results = |text: &str| -> Vec<String> {
        let is_result = |line: &&str| line.contains("charges=") || line.starts_with("Duplicates");
        text.lines().filter(is_result).map(str::to_owned).collect()
    };
    let release = releases::latest();

    let current = results(&stdout_of(program(release).arg("summary")));

    assert_eq!(current.len(), 18);
    assert_eq!(current, results(&read(release, "summary.txt")));
}

/// `expect.charges` became a count per task, and this file gives the total of two tasks.
#[test]
fn a_total_in_expect_charges_is_explained() {
    let output = program("bb32724").args(["check", "files/cases/19-second-payment-swallowed.json"]).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert_eq!(output.status.code(), Some(1));
    assert!(text.contains(r#""tasks": {"task-42":1,"task-43":0}"#), "{text}");
}
