//! `retryscope lesson`, which generates and checks lessons, and the commands that present one.

use std::fs::File;

use insta::assert_snapshot;
use retryscope::model::Scenario;
use serde_json::{Value, json};

use super::{Output, Rejection, capture, file, parsed, program, run, stdout_of};
use crate::support::text::{assert_contains, assert_ends_with, assert_lacks};

/// Generates the full lesson about a scenario.
fn generate(test: &str, scenario: &Value) -> Output {
    run(["lesson", "new", "--full", "--scenario", &file(test, "task.json", scenario.to_string())])
}

/// The full lesson about a scenario that must cause no warning.
#[track_caller]
fn lesson_about(test: &str, scenario: &Value) -> String {
    stdout_of(["lesson", "new", "--full", "--scenario", &file(test, "task.json", scenario.to_string())])
}

const BODY_WITH_HIDDEN_CHARACTERS: &str = "Hello \u{202e}\u{9b}2J \u{e0001}there";

fn post_message(body: &str) -> Value {
    let task = json!({ "id": "t-1", "tool": "post_message", "args": { "body": body } });
    json!({ "task": task })
}

#[test]
fn the_full_lesson_is_about_a_charge_by_default() {
    assert_contains(&stdout_of(["lesson", "new", "--full"]), "create_charge");
}

#[test]
fn the_full_lesson_is_printed_about_a_scenarios_task() {
    let lesson = lesson_about("full-lesson", &post_message(BODY_WITH_HIDDEN_CHARACTERS));
    let check = run(["lesson", "check", &file("full-lesson", "mine.json", &lesson)]);

    assert_eq!(parsed(&lesson)["task"]["args"]["body"], BODY_WITH_HIDDEN_CHARACTERS);
    assert_lacks(&lesson, "charge");
    assert_lacks(&lesson, "acme");
    check.assert_status(0);
    assert_contains(&check.stdout, "valid");
}

#[test]
fn a_whole_scenario_gives_the_same_lesson_as_its_task() {
    let lesson = lesson_about("whole-scenario", &post_message(BODY_WITH_HIDDEN_CHARACTERS));
    let whole = json!({ "task": parsed(&lesson)["task"], "strategy": "naive-retry", "fault": "none" });

    assert_eq!(lesson_about("whole-scenario", &whole), lesson);
}

#[test]
fn an_unusable_scenario_gives_no_lesson() {
    // A lesson repeats its task on many pages, so the shorter text is too long as well.
    let word_count = if crate::support::effort::is_thorough() { 100_000 } else { 20_000 };
    let huge = file("no-lesson", "huge.json", post_message(&"word ".repeat(word_count)).to_string());
    let typo = file("no-lesson", "typo.json", r#"{"tasc": {}}"#);
    let no_tool = file("no-lesson", "no-tool.json", r#"{"task": {"id": "a", "args": {}}}"#);
    for Rejection { args, error } in [
        Rejection {
            args: &["lesson", "new", "--full", "--scenario", &huge],
            error: "huge.json: the task does not fit in a lesson",
        },
        Rejection { args: &["lesson", "new", "--full", "--scenario", &typo], error: "did you mean \"task\"?" },
        Rejection { args: &["lesson", "new", "--full", "--scenario", &no_tool], error: "task.tool: missing field" },
        Rejection {
            args: &["lesson", "new", "--full", "--scenario", "missing.json"],
            error: "missing.json: there is no such file",
        },
        Rejection { args: &["lesson", "new", "--scenario", &huge], error: "--full" },
    ] {
        let output = run(args);

        output.assert_rejected();
        assert_contains(&output.stderr, error);
    }
}

#[test]
fn a_generated_lesson_has_the_authors_rewording_and_no_warnings() {
    let nouns = [("purchase order", "placed"), ("international wire order", "counter-acknowledged"), ("W", "x")];
    for (noun, done) in nouns {
        let effect = json!({ "noun": noun, "plural": noun, "verb": "places", "done": done });
        let args = json!({ "supplierAccountName": "Initech", "quantity": 40, "memo": "Chairs for Berlin" });
        let task = json!({ "id": "requisition-2026-0000042-abc", "tool": "order", "args": args, "effect": effect });
        let own = json!({ "task": task, "strategy": { "drift": { "args": { "memo": "Seating, Berlin office" } } } });

        let lesson = lesson_about("own-rewording", &own);

        assert_contains(&lesson, "Seating, Berlin office");
        assert_lacks(&lesson, "Berlin: chairs");
        assert_contains(&lesson, r#"The argument \"quantity\" has changed"#);
        assert_contains(&lesson, "\"quantity\": 80");
        stdout_of(["lesson", "check", &file("own-rewording", "lesson.json", lesson)]);
    }
}

#[test]
fn a_rewording_that_changes_the_amount_gets_a_warning() {
    let task = Scenario::presets().next().unwrap().task;
    let scenario = json!({ "strategy": { "drift": { "args": { "amountCents": 1 } } }, "task": task });

    let output = generate("reworded-amount", &scenario);

    output.assert_status(0);
    assert_contains(&output.stderr, "strategy.drift.args.amountCents");
}

#[test]
fn a_drift_to_another_recipient_is_not_taught_as_a_rewording() {
    let task = json!({ "id": "parcel-7", "tool": "send_sms", "args": { "to": "+15550100", "text": "On its way" } });
    let scenario = json!({ "strategy": { "drift": { "args": { "to": "+15550199" } } }, "task": task });

    let output = generate("other-recipient", &scenario);

    output.assert_status(0);
    assert_contains(&output.stderr, "strategy.drift.args.to");
    assert!(!output.stdout.contains("+15550199"));
}

/// A scenario with two rewordings: a drift, and `model-rewords` with these words.
fn reworded_email(words: &Value) -> Value {
    let task =
        json!({ "id": "ticket-981", "tool": "send_email", "args": { "to": "ana@example.com", "subject": "Refund" } });
    let drift = json!({ "drift": { "args": { "subject": "From the drift" } } });
    json!({ "task": task, "strategy": drift, "whatIf": ["rejected", { "model-rewords": words }] })
}

#[test]
fn a_generated_lesson_has_the_words_of_model_rewords() {
    let retry = json!({ "subject": "We refunded you", "priority": 2 });
    let scenario = reworded_email(&json!({ "first": { "subject": "Your refund" }, "retry": retry }));

    let output = generate("model-rewords", &scenario);

    output.assert_status(0);
    assert_contains(&output.stdout, "We refunded you");
    assert_contains(&output.stdout, "Your refund");
    for ignored in ["whatIf[1].model-rewords.retry.priority", "strategy.drift.args.subject"] {
        assert_contains(&output.stderr, ignored);
    }
}

#[test]
fn an_invalid_rewording_is_rejected_with_its_position() {
    let output = generate("invalid-rewording", &reworded_email(&json!({ "again": {} })));

    output.assert_rejected();
    assert_contains(&output.stderr, "whatIf[1].model-rewords");
    assert_contains(&output.stderr, "line 1");
}

#[test]
fn the_starter_lesson_is_valid() {
    let good = file("starter-lesson", "good.json", stdout_of(["lesson", "new"]));

    let message = stdout_of(["lesson", "check", &good]);

    assert_ends_with(&message, "good.json: valid, chapters=2, beats=8, questions=1\n");
}

#[test]
fn lesson_check_reports_all_errors() {
    let broken = file(
        "lesson",
        "broken.json",
        r#"{ "title": "\u001b[2J", "about": "", "chapters": [
  { "title": "One", "beats": [
    { "at": "90m", "run": { "strategy": "naive-retry", "fault": "none" }, "say": [] }
  ] } ] }"#,
    );
    let stdin = File::open(broken).unwrap();

    let output = capture(program().args(["lesson", "check", "-"]).stdin(stdin));

    output.assert_status(1);
    assert_eq!(output.stderr, "");
    assert_snapshot!(output.stdout, @r"
    standard input: about: found no words, allowed: text (line 1, column 34)
    standard input: chapters[0].beats[0].at: found 1:30:00, allowed: from 00:00 to 00:04, where the run ends (line 3, column 13)
    standard input: chapters[0].beats[0].say: found no sentences, allowed: one or two (line 3, column 82)
    ");
}

#[test]
fn lesson_check_rejects_a_missing_file() {
    let output = run(["lesson", "check", "no-such-file"]);

    output.assert_rejected();
    assert_eq!(output.stderr, "error: no-such-file: there is no such file\n");
}

#[test]
fn a_short_talk_needs_a_required_chapter() {
    let all_extra = stdout_of(["lesson", "new"]).replace(r#""beats": ["#, r#""extra": true, "beats": ["#);

    let output = run(["--short", "--lesson", &file("short-talk", "extra.json", all_extra)]);

    output.assert_rejected();
    assert_contains(&output.stderr, "--short leaves nothing to show");
}

#[cfg(unix)]
#[test]
fn notes_reports_an_unusable_runtime_directory() {
    file("notes", "retryscope", "");

    let output = capture(program().arg("notes").env("XDG_RUNTIME_DIR", super::folder("notes")));

    output.assert_status(1);
    assert_contains(&output.stderr, "must be a directory that only this user can open");
}
