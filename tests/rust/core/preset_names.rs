//! `pinned-key` and `hashed-key` work wherever a strategy is named, and `pinned-intent-key` keeps its results.

use retryscope::model::by_name::Preset as _;
use retryscope::model::spec::RunSpec;
use retryscope::model::strategy::KeySource;
use retryscope::model::{Fault, Strategy};
use retryscope_core::challenge::Challenge;
use serde_json::{Value, json};

use crate::support;

fn spec(file: &Value) -> RunSpec {
    RunSpec::from_json(&file.to_string()).unwrap_or_else(|errors| panic!("{errors}"))
}

/// The exit code and the output of a command.
fn run(command: &str) -> (i32, String) {
    let output = support::program().args(command.split(' ')).output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

/// The strategies in the rows of a summary under one fault.
fn summarised(strategies: &str) -> Vec<String> {
    let (_, text) = run(&format!("summary --format json --faults lost-ack --strategies {strategies}"));
    let summary: Value = serde_json::from_str(&text).unwrap();
    summary["runs"].as_array().unwrap().iter().map(|run| run["strategy"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn a_reworded_retry_charges_twice_only_with_the_hashed_key() {
    for (name, charges) in [("pinned-key", 1), ("pinned-intent-key", 1), ("hashed-key", 2)] {
        let spec = spec(&json!({"strategy": name, "fault": "lost-ack", "whatIf": ["model-rewords"]}));
        let run = spec.simulate().unwrap();
        assert_eq!(
            (run.ledger().len(), run.tally().report().unwrap().1.to_string()),
            (charges, "completed".to_owned()),
            "{name}"
        );
        assert_eq!(RunSpec::from_json(&json!(spec).to_string()).unwrap(), spec, "{name} is saved whole");
    }
}

#[test]
fn the_older_name_has_a_record_only_under_a_rewording() {
    for fault in Fault::all() {
        let file = |name, what_if: &[&str]| {
            spec(&json!({"strategy": name, "fault": fault.name, "whatIf": what_if, "others": [{"strategy": name}]}))
        };
        assert_eq!(*file("pinned-intent-key", &["agent-restarts"]).key_source(), KeySource::PerIntent);

        let older = file("pinned-intent-key", &["model-rewords"]).simulate().unwrap();
        let newer = file("pinned-key", &["model-rewords"]).simulate().unwrap();
        assert_eq!(older.events(), newer.events(), "{}", fault.name);
    }
}

#[test]
fn the_older_name_has_a_record_from_the_start_of_a_challenge_that_offers_a_rewording() {
    for (offered, has_record) in [("model-rewords", true), ("agent-restarts", false)] {
        let scenario = json!({"strategy": "pinned-intent-key", "fault": "none"});
        let rules = json!({"circumstances": [offered]});
        let file = json!({"name": "x", "kind": "break", "ask": "x", "rules": rules, "scenario": scenario});
        let start = Challenge::from_json(&file.to_string()).unwrap().initial_run();
        assert_eq!((start.key_source().pin_options().is_some(), start.circumstances().len()), (has_record, 0));
    }
}

#[test]
fn every_argument_of_every_agent_is_material_except_for_free_text() {
    let refund = json!({"id": "r", "tool": "refund", "args": {"order": "o-1", "reason": "It arrived too late"}});
    let file = json!({"strategy": "pinned-key", "fault": "none", "others": [{"task": refund}]});
    assert_eq!(json!(spec(&file))["strategy"]["material"], json!(["amountCents", "customer", "order"]));
}

#[test]
fn a_flag_and_a_file_give_the_same_run() {
    for name in ["pinned-key", "hashed-key"] {
        let from_flag = run(&format!("run --format json --fault late-commit --strategy {name}"));
        let from_file = support::run_on_file("run --format json", &json!({"strategy": name, "fault": "late-commit"}));
        assert_eq!(from_flag.0, 0, "{}", from_flag.1);
        assert_eq!(from_flag, from_file);
    }
}

#[test]
fn explore_and_odds_use_the_presets_own_key() {
    for (key, expected_status) in [("pinned", 0), ("hashed", 1)] {
        let (status, report) = run(&format!("explore --faults 1 --strategy {key}-key"));
        assert!(status == expected_status && report.contains(&format!("Setup: {key} key")), "{report}");

        let (_, odds) = run(&format!("odds --samples 10 --format json --strategy {key}-key"));
        assert!(odds.contains(&format!("key {key}")), "{odds}");
    }
}

#[test]
fn a_summary_has_them_if_they_are_named_and_last_of_all() {
    assert_eq!(summarised("pinned-key,hashed-key"), ["pinned-key", "hashed-key"]);
    assert_eq!(summarised("hashed-key,naive-retry"), ["hashed-key", "naive-retry"]);
    assert_eq!(
        summarised("all"),
        Strategy::plain_presets().map(Strategy::name).chain(["pinned-key", "hashed-key"]).collect::<Vec<_>>()
    );
    assert_eq!(Strategy::plain_presets().count(), 16);
}

#[test]
fn on_screen_the_pinned_key_is_the_fourth_of_four_strategies() {
    let summary = |name| run(&format!("export --format txt --screen summary --strategy {name}")).1;
    assert!(summary("pinned-key").contains("only the pinned key survives"));
    assert_eq!(summary("pinned-key"), summary("pinned-intent-key"));
}

#[test]
fn a_summary_with_the_hashed_key_says_how_it_fails() {
    let (_, summary) = run("export --format txt --screen summary --strategy hashed-key --size 80x24");
    assert!(summary.lines().any(|line| line.contains("rewords") && line.contains("2 CHARGES")), "{summary}");
}

#[test]
fn the_schema_the_help_and_the_completions_offer_them() {
    for command in ["schema", "fields strategy", "run --help", "summary --help", "completions bash"] {
        let (_, text) = run(command);
        assert!(text.contains("pinned-key") && text.contains("hashed-key"), "{command}");
    }
}

#[test]
fn a_lesson_runs_them_and_marks_the_pinned_key_by_either_name() {
    for (own, marked) in
        [("pinned-key", "pinned-intent-key"), ("hashed-key", "pinned-key"), ("hashed-key", "hashed-key")]
    {
        let page = json!({
            "run": {"strategy": own, "fault": "lost-ack"}, "screen": "summary", "say": ["Look."],
            "mark": [{"strategy": marked, "fault": "lost-ack"}],
        });
        let lesson = json!({"title": "Keys", "about": "Keys.", "chapters": [{"title": "Keys", "beats": [page]}]});
        let (status, text) = support::run_on_file("lesson check", &lesson);
        assert!(status == 0 && !text.contains("mark"), "{text}");
    }
}
