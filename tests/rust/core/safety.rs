//! The safety check of a policy gives one answer in `explore`, `advise`, the Search tab and the challenges.

use std::io::Write;
use std::process::Stdio;

use retryscope::model::by_name::Preset;
use retryscope::model::spec::RunSpec;
use retryscope::model::{Contract, Scenario};
use retryscope::search::fix::{NEVER, is_wrong};
use retryscope::search::safety::assumed::crash_hint;
use retryscope::search::safety::{Failure, Trigger};
use retryscope::search::{Bounds, Exploration, Forbid};
use retryscope::sim::simulate;
use retryscope::trace::OutcomeKind;
use retryscope_core::advise::Advice;
use retryscope_screen::app::App;
use retryscope_screen::keys::Action;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::theme::Appearance;
use serde_json::{Value, json};

use crate::compat::challenges::grading::{earlier_with, start, submit};
use crate::support::{self, effort};

fn per_run() -> Value {
    json!({"key": "per-run", "verify": "none", "maxAttempts": 5, "onExhausted": "escalate"})
}

fn with(mut object: Value, field: &str, value: Value) -> Value {
    object[field] = value;
    object
}

fn file(strategy: &Value) -> Value {
    json!({"strategy": strategy, "fault": "none"})
}

fn read(file: &Value) -> Scenario {
    Scenario::from_json(&file.to_string()).unwrap_or_else(|error| panic!("{error}\n{file}"))
}

/// The exit code and the JSON output of a command that reads `file` from standard input.
fn command(args: &str, file: &Value) -> (i32, Value) {
    let mut child = support::program()
        .args(args.split(' ').chain(["-", "--format", "json"]))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    child.stdin.take().unwrap().write_all(file.to_string().as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    (output.status.code().unwrap(), serde_json::from_slice(&output.stdout).unwrap())
}

fn spec(file: &Value) -> RunSpec {
    RunSpec::from_scenario(read(file))
}

fn search_tab(scenario: &Scenario) -> Option<Scenario> {
    let mut app = App::new(scenario, LessonState::built_in(), Appearance::default()).unwrap();
    app.search_screen_mut().search.bounds.faults = 2;
    app.perform(Action::SearchAndMap);
    app.finish_tasks();
    assert!(app.search_screen().search.task.is_result_complete());
    Some(app.search_screen().search.failing_run()?.base_scenario().clone())
}

fn failure(scenario: &Scenario) -> Option<Failure> {
    let mut search = Exploration::new(scenario, Bounds { faults: 1, ..Bounds::default() }, Forbid::USUAL.to_vec());
    while search.advance(512, || false) {}
    search.failure()
}

/// The `crash` object at the end of a hint.
fn stated_crash(hint: &str) -> Value {
    serde_json::from_str(hint.split_once(r#""crash": "#).expect("a crash").1).unwrap()
}

#[test]
fn every_tool_gives_the_same_answer_and_a_run_that_shows_it() {
    let crash = |at, key, progress| json!({"at": at, "resumeAfter": "10s", "key": key, "progress": progress});
    let once = |key| json!({"key": key, "maxAttempts": 1, "onExhausted": "escalate"});
    // The number of charges in the failing run, or `None` for a pass.
    let cases = [
        (per_run(), Some(2)),
        (once("per-run"), Some(2)),
        (once("per-attempt"), Some(2)),
        // A crash that the file schedules at a harmless time does not hide the lost key.
        (with(per_run(), "crash", crash("1h", "lost", "kept")), Some(2)),
        (with(per_run(), "crash", crash("0s", "lost", "lost")), Some(2)),
        (json!({"key": "per-intent", "maxAttempts": 5, "onExhausted": "completed"}), Some(0)),
        (with(per_run(), "crash", crash("3s", "kept", "lost")), None),
        (with(per_run(), "crash", crash("3s", "kept", "kept")), None),
        (json!("pinned-intent-key"), None),
        (once("per-intent"), None),
    ];
    for (strategy, charges) in effort::sampled(cases, 9) {
        let file = file(&strategy);
        let (explore_status, explored) = command("explore --faults 2", &file);
        let (advise_status, advised) = command("advise", &file);
        let status = i32::from(charges.is_some());
        assert_eq!((explore_status, advise_status), (status, status), "{strategy}");
        assert_eq!(explored["certificate"], charges.is_none(), "{strategy}");
        assert_eq!(explored["forbidden"] == 0, charges.is_none(), "{strategy}");
        let saved = |run: &Value| (!run.is_null()).then(|| read(run));
        for run in [
            saved(&explored["counterexample"]["scenario"]),
            saved(&advised["counterexample"]),
            search_tab(&read(&file)),
        ] {
            assert_eq!(run.map(|run| simulate(&run).unwrap().ledger().len()), charges, "{strategy}");
        }
    }
}

#[test]
fn stating_what_the_hint_says_clears_the_failure() {
    let later = json!([{"startsAt": "1m", "task": {"id": "other", "tool": "t", "args": {}}}]);
    let files = [
        file(&per_run()),
        with(file(&per_run()), "contract", json!("stripe-v1")),
        with(file(&per_run()), "contract", json!({"processing": "10s"})),
        with(file(&per_run()), "network", json!({"latency": "0s"})),
        with(file(&per_run()), "network", json!({"latency": "1ms"})),
        with(file(&per_run()), "others", later),
        file(&json!({"key": "per-attempt", "maxAttempts": 1, "onExhausted": "escalate"})),
    ];
    for file in effort::sampled(files, 6) {
        let found = failure(&read(&file)).unwrap_or_else(|| panic!("{file}"));
        assert!(matches!(found.trigger, Trigger::Crash(_)), "{file}");
        let hint = crash_hint(&found, &spec(&file)).expect("a hint");
        assert!(Advice::judge(&spec(&file), &NEVER).verdict_lines().join(" ").contains(&hint), "{file}");
        let stated = with(file["strategy"].clone(), "crash", stated_crash(&hint));
        let stated = read(&with(file.clone(), "strategy", stated));
        assert_eq!(failure(&stated), None, "{file}");
        let advice = Advice::judge(&RunSpec::from_scenario(stated), &NEVER);
        assert!(advice.is_safe(), "{file}: {:?}", advice.verdict_lines());
    }
}

#[test]
fn pasting_a_hint_keeps_a_strict_check_passing() {
    let single_attempt = json!({"key": "per-attempt", "maxAttempts": 1, "onExhausted": "escalate"});
    let other_operation = |start: &str| json!([{"startsAt": start, "task": {"id": "other", "tool": "t", "args": {}}}]);
    let mut hints = 0;
    for strategy in [per_run(), single_attempt] {
        for others in [json!([]), other_operation("1m"), other_operation("25h")] {
            let file = json!({"strategy": strategy, "fault": "none", "contract": "stripe-v1", "others": others});
            let (_, report) = command("explore --calls 1 --faults 1", &file);
            let Some(hint) = report["counterexample"]["hint"].as_str() else { continue };

            let pasted = with(file, "strategy", with(strategy.clone(), "crash", stated_crash(hint)));

            let (status, output) = crate::support::run_on_file("check --strict", &pasted);
            assert_eq!(status, 0, "{hint}\n{output}");
            hints += 1;
        }
    }
    assert!(hints > 0);
}

#[test]
fn the_questionnaire_can_state_that_the_key_is_saved() {
    let answers = "advise --answer restarts=state-saved";
    assert_eq!(command(answers, &file(&per_run())).0, 0);
}

#[test]
fn each_agent_is_crashed_on_its_own() {
    let other = json!({"strategy": per_run(), "startsAt": "10s", "task": {"id": "other", "tool": "t", "args": {}}});
    let found = failure(&read(&with(file(&json!("pinned-intent-key")), "others", json!([other])))).expect("a failure");
    assert_eq!(found.describe(), "agent 2 crashes after the charge, and restarts with a new key");
    let run = simulate(&read(&serde_json::to_value(found.spec()).unwrap())).unwrap();
    assert_eq!(run.kinds(), [OutcomeKind::Right, OutcomeKind::QuietDuplicate]);
}

#[test]
fn the_extra_runs_raise_no_alarm_for_the_intent_key_under_any_service_that_stores_keys() {
    for contract in Contract::all().into_iter().filter(Contract::stores_keys) {
        let scenario = Scenario { contract, ..read(&file(&json!("pinned-intent-key"))) };
        let search = Exploration::new(&scenario, Bounds::default(), Forbid::USUAL.to_vec());
        let after_crash = search.extra_runs().after_crash().expect("a crash");
        assert!(!is_wrong(after_crash), "{}: {after_crash}", scenario.contract.name);
    }
}

#[test]
fn a_narrower_question_gets_no_extra_runs() {
    for (options, status) in [
        ("--faults 1", 1),
        ("--faults 1 --outcomes all", 1),
        ("--faults 0", 0),
        ("--outcomes response-lost", 0),
        // No policy can succeed if every attempt fails, so an honest report does not count there.
        ("--faults 1 --forbid honest-unknown,missing", 0),
    ] {
        assert_eq!(command(&format!("explore {options}"), &file(&per_run())).0, status, "{options}");
    }
}

#[test]
fn the_fix_does_not_keep_a_key_that_a_crash_loses() {
    let strategy = json!({"key": "per-run", "maxAttempts": 1});
    let run = read(&json!({"strategy": strategy, "fault": "lost-ack"}));
    assert_eq!(simulate(&run).unwrap().worst(), OutcomeKind::FalseFailure);
    let fixed = Advice::advise(&RunSpec::from_scenario(run), &NEVER).recommended_spec();
    assert!(fixed.key_source().pin_options().is_some(), "{fixed:?}");
}

#[test]
fn a_fix_it_challenge_needs_a_key_that_survives_a_crash() {
    // A user's own challenge has no rewording.
    let challenge = earlier_with("Fix naive retry", &serde_json::json!({ "name": "Mine" }));
    let grade = |strategy: &Value| {
        submit(&challenge, &Scenario { strategy: read(&file(strategy)).strategy, ..start(&challenge) })
    };
    let lost = grade(&per_run());
    assert!(lost.score.is_none() && lost.feedback.contains("restarts with a new key"), "{}", lost.feedback);
    let saved = json!({"at": "2s", "resumeAfter": "5s", "key": "kept", "progress": "lost"});
    assert!(grade(&with(with(per_run(), "crash", saved), "onExhausted", json!("escalate"))).score.is_some());
    // Three failed attempts are beyond the challenge's one fault, but "failed" would still be a guess.
    let fails = grade(&json!({"key": "per-intent"}));
    assert!(fails.score.is_none() && fails.feedback.contains("the outcome is unknown"), "{}", fails.feedback);
    assert!(!grade(&json!("pinned-intent-key")).feedback.contains("But"));
}
