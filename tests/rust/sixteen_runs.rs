//! `examples/sixteen_runs.rs`, and the workshop's exercise with it.
//!
//! These tests use the file as a reader does: they edit a copy, build it with `rustc` alone, and read what it prints.

use std::fs;
use std::path::Path;
use std::process::Command;

use regex_lite::Regex;
use retryscope::model::spec::RunSpec;
use retryscope::model::{Fault, Scenario};
use retryscope::trace::Report;
use serde_json::{Value, json};

use crate::support;

const STRATEGIES: [&str; 4] = ["naive retry", "verify then retry", "new key per attempt", "pinned key"];

const REWORDING: &str = "The model calls again in other words";
const OTHER_AMOUNT: &str = "The model calls again with another amount";
const SECOND_INVOICE: &str = "A second invoice has the same arguments";
const OUTAGE: &str = "No request ever arrives, which the agent cannot know";

/// One printed result.
#[derive(Debug)]
struct Row {
    case: String,
    is_ok: bool,
    charges: usize,
    report: String,
}

fn read(path: &str) -> String {
    fs::read_to_string(support::repository(path)).unwrap().replace("\r\n", "\n")
}

fn source() -> String {
    read("examples/sixteen_runs.rs")
}

fn exercise() -> String {
    read("docs/guides/write-a-strategy.md")
}

/// The exercise's code blocks in one language.
fn blocks(language: &str) -> Vec<String> {
    let opening = format!("```{language}\n");
    exercise().split(&opening).skip(1).map(|rest| rest.split("```").next().unwrap().trim().to_owned()).collect()
}

fn replace_once(source: &str, old: &str, new: &str) -> String {
    assert_eq!(source.matches(old).count(), 1, "{old}");
    source.replace(old, new)
}

/// Builds and runs a version of the file with the exercise's own commands, in a folder called `name`.
fn output_of(name: &str, source: &str) -> String {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("sixteen-runs").join(name);
    fs::create_dir_all(folder.join("examples")).unwrap();
    fs::write(folder.join("examples/sixteen_runs.rs"), source).unwrap();

    let commands = &blocks("sh")[0];
    let (build, run) = commands.split_once('\n').unwrap();
    let arguments = build.strip_prefix("rustc ").unwrap().split(' ');
    let compiler = Command::new("rustc").args(arguments).current_dir(&folder).output().unwrap();
    assert!(compiler.status.success() && compiler.stderr.is_empty(), "{}", String::from_utf8_lossy(&compiler.stderr));

    let output = Command::new(folder.join(run.trim())).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// A strategy's results under the four faults, and then in the four checks.
fn rows(output: &str, strategy: &str) -> Vec<Row> {
    let pattern = Regex::new(&format!(r"(ok|WRONG) +{strategy} +charges: (\d+) +report: (\w+)")).unwrap();
    let mut rows = Vec::new();
    for paragraph in output.split("\n\n") {
        let Some(found) = pattern.captures(paragraph) else { continue };
        rows.push(Row {
            case: paragraph.lines().next().unwrap().to_owned(),
            is_ok: &found[1] == "ok",
            charges: found[2].parse().unwrap(),
            report: found[3].to_owned(),
        });
    }
    assert_eq!(rows.len(), 8, "{strategy}\n{output}");
    rows
}

fn failed_cases(output: &str, strategy: &str) -> Vec<String> {
    rows(output, strategy).into_iter().filter(|row| !row.is_ok).map(|row| row.case).collect()
}

/// Compares the printed runs with the simulator's, after `change`. Returns the number of quiet duplicates.
fn compare_with_simulator(output: &str, change: impl Fn(&mut Scenario)) -> usize {
    let mut quiet_duplicates = 0;
    for strategy in STRATEGIES {
        for (fault, row) in Fault::presets().iter().zip(rows(output, strategy)) {
            let file = json!({"strategy": strategy.replace(' ', "-"), "fault": fault.name});
            let spec = RunSpec::from_json(&file.to_string()).unwrap().edited(|scenario| change(scenario));
            let run = spec.simulate().unwrap();
            let report = match run.tally().report().unwrap().1 {
                Report::Completed => "Completed",
                Report::UnknownEscalate => "AskAPerson",
                _ => "Failed",
            };

            assert_eq!((row.charges, &*row.report), (run.ledger().len(), report), "{file}");
            assert_eq!(row.is_ok, row.charges == 1 && report == "Completed", "{file}");
            quiet_duplicates += usize::from(row.charges > 1 && report == "Completed");
        }
    }
    assert!(output.contains(&format!("\n{quiet_duplicates} of 16 runs are quiet duplicates")), "{output}");
    quiet_duplicates
}

#[test]
fn its_runs_are_the_simulators_and_the_pinned_key_passes_every_check() {
    let output = output_of("unchanged", &source());
    assert_eq!(compare_with_simulator(&output, |_| {}), 7);

    let checks = rows(&output, "pinned key").split_off(4);
    let results: Vec<_> = checks.iter().map(|row| (&*row.case, row.charges, &*row.report, row.is_ok)).collect();
    let expected = [
        (REWORDING, 1, "Completed", true),
        (OTHER_AMOUNT, 1, "AskAPerson", true),
        (SECOND_INVOICE, 2, "Completed", true),
        (OUTAGE, 0, "AskAPerson", true),
    ];
    assert_eq!(results, expected);
}

/// The response to the late request arrives after 92 s.
#[test]
fn a_timeout_that_is_long_enough_waits_for_the_late_request() {
    for (seconds, quiet_duplicates) in [(91, 6), (92, 4)] {
        let source = replace_once(&source(), "TIMEOUT: Seconds = 30", &format!("TIMEOUT: Seconds = {seconds}"));
        let output = output_of("timeout", &source);
        let timeout = retryscope::model::SimDuration::secs(seconds);
        assert_eq!(compare_with_simulator(&output, |scenario| scenario.strategy.timeout = timeout), quiet_duplicates);
    }
}

#[test]
#[ignore = "slow: it compiles the example twice, and runs a search"]
fn the_exercises_wait_and_lookup_passes_the_four_faults_but_explore_refutes_it() {
    let list = "const STRATEGIES: &[(&str, Strategy)] = &[";
    let source = replace_once(&source(), list, &format!("{list} (\"mine\", mine),")) + &blocks("rust")[0];
    let output = output_of("mine", &source);
    assert_eq!(failed_cases(&output, "mine"), [REWORDING, OTHER_AMOUNT, OUTAGE]);
    assert!(output.contains("7 of 20 runs"), "{output}");

    assert_eq!(blocks("sh")[1], "cargo run -- explore wait-and-look.json");
    let file: Value = serde_json::from_str(&blocks("json")[0]).unwrap();
    let (status, report) = support::run_on_file("explore", &file);
    assert!(status == 1 && report.contains("the first request takes 122.001 s to arrive"), "{report}");

    assert!(exercise().contains("`LATE_DELAY` to 200"));
    let later = output_of("mine", &replace_once(&source, "DELAY: Seconds = 90", "DELAY: Seconds = 200"));
    assert!(failed_cases(&later, "mine")[0].starts_with("Late commit"), "{later}");
    assert!(failed_cases(&later, "pinned key").is_empty(), "{later}");
}

#[test]
fn the_exercises_wrong_keys_pass_the_four_faults_and_fail_a_check() {
    let keys: [(&str, &str, &[&str]); 3] = [
        ("constant", r#"String::from("my-key")"#, &[REWORDING, SECOND_INVOICE]),
        ("fresh", "world.new_key()", &[REWORDING, OTHER_AMOUNT]),
        ("hashed", r#"format!("{:?}", call.args)"#, &[REWORDING, OTHER_AMOUNT, SECOND_INVOICE]),
    ];
    let record = "Record { key: KEY, args: call.args }";
    assert!(exercise().contains(record));

    let original = source();
    let pinned = original[original.find("fn pinned_key").unwrap()..].split_inclusive("\n}\n").next().unwrap();
    let mut source = original.clone();
    for (name, key, _) in keys {
        assert!(exercise().contains(&format!("`{key}`")), "{key}");
        source = replace_once(&source, "pinned_key),", &format!("pinned_key), ({name:?}, {name}),"));
        source += &replace_once(pinned, "pin(world, call)", &record.replace("KEY", key)).replace("pinned_key", name);
    }

    let output = output_of("wrong-keys", &source);
    for (name, _, caught_by) in keys {
        assert_eq!(failed_cases(&output, name), caught_by, "{name}");
    }
}

#[test]
fn always_reporting_completed_is_caught() {
    let source = replace_once(&source(), "pinned_key),", r#"pinned_key), ("optimist", optimist),"#)
        + "fn optimist(world: &mut World, call: ToolCall) -> Report { pinned_key(world, call); Report::Completed }";
    assert_eq!(failed_cases(&output_of("optimist", &source), "optimist"), [OTHER_AMOUNT, OUTAGE]);
}

/// No printed case has a refusal, so this service refuses every repeat of a key.
#[test]
fn the_pinned_key_asks_a_person_about_a_refusal_after_a_timeout() {
    let output = output_of("refusal", &replace_once(&source(), "Answer::Charged; // Replay", "Answer::Refused; //"));
    let lost_ack = &rows(&output, "pinned key")[1];
    assert_eq!((lost_ack.charges, &*lost_ack.report), (1, "AskAPerson"));
}
