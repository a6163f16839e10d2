//! Challenge files without `rules`: how they are read and graded, and the 17 that release 0.1.1 had built in.

use std::fs;

use retryscope::model::spec::RunSpec;
use retryscope::model::strategy::{KeySource, OnExhausted};
use retryscope::model::{Fault, Scenario, Strategy};
use retryscope::search::Bounds;
use retryscope::search::explore::every_plan;
use retryscope::sim::simulate;
use retryscope_core::challenge::{Challenge, Grade, Kind, facts};
use serde_json::{Value, json};

use super::stored_text;
use crate::compat::fixtures;
use crate::core::challenges::{Mark, assert_grade};
use crate::support::folders;
use crate::support::text::{assert_contains, assert_starts_with};

pub(super) fn all_earlier() -> Vec<Challenge> {
    let paths = folders::entries(fixtures("fcd44bd1").join("files/challenges"));
    paths.iter().map(|path| Challenge::from_json(&fs::read_to_string(path).unwrap()).unwrap()).collect()
}

pub(crate) fn start(challenge: &Challenge) -> Scenario {
    challenge.initial_run().base_scenario().clone()
}

pub(crate) fn submit(challenge: &Challenge, scenario: &Scenario) -> Grade {
    challenge.judge_fix_or_claim(&RunSpec::from_scenario(scenario.clone())).grade
}

fn fewest_faults_by_search(challenge: &Challenge) -> Option<u32> {
    u32::try_from(challenge.best_moves()?.plan.len()).ok()
}

/// One of [`all_earlier`]. Today's level with the same name may differ.
pub(crate) fn earlier(name: &str) -> Challenge {
    all_earlier().into_iter().find(|challenge| &*challenge.name == name).expect("a challenge")
}

/// The file of [`earlier`] with other values for some of its fields.
pub(crate) fn earlier_with(name: &str, fields: &Value) -> Challenge {
    let paths = folders::entries(fixtures("fcd44bd1").join("files/challenges"));
    let mut files = paths.iter().map(|path| serde_json::from_str::<Value>(&fs::read_to_string(path).unwrap()).unwrap());
    let mut file = files.find(|file| file["name"] == name).expect("a challenge");
    file.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    Challenge::from_json(&file.to_string()).expect("a challenge")
}

pub(super) fn earlier_of_kind(kind: Kind) -> Vec<Challenge> {
    let all: Vec<_> = all_earlier().into_iter().filter(|challenge| challenge.kind == kind).collect();
    assert!(!all.is_empty(), "no challenge has the kind {kind:?}");
    all
}

fn with_plan(challenge: &Challenge, plan: &str) -> Scenario {
    let read = Scenario::from_json(&format!(r#"{{"strategy": "naive-retry", "fault": {plan}}}"#)).expect("a plan");
    Scenario { fault: Fault { plan: read.fault.plan, ..start(challenge).fault }, ..start(challenge) }
}

fn with_every_circumstance(challenge: &Challenge) -> RunSpec {
    challenge.initial_run().edited(|scenario| scenario.circumstances = challenge.possible_circumstances())
}

fn judge_plan(challenge: &Challenge, plan: &str) -> Option<Grade> {
    challenge.judge_run(&simulate(&with_plan(challenge, plan)).expect("a run"))
}

fn judge_hashed(challenge: &Challenge) -> Grade {
    challenge
        .judge_fix_or_claim(
            &challenge.initial_run().edited(|scenario| scenario.strategy = Strategy::hashed_key_preset().clone()),
        )
        .grade
}

/// Tries every plan within the challenge's limits. `None` if nothing breaks it.
fn fewest_breaking_faults(challenge: &Challenge) -> Option<u32> {
    let calls = if challenge.spec().base_scenario().others.is_empty() { 2 } else { 3 };
    let bounds = Bounds { calls, faults: challenge.faults.get(), ..Bounds::default() };
    let start = with_every_circumstance(challenge);

    let mut fewest: Option<u32> = None;
    every_plan(start.settings(), &bounds, |plan, _, _| {
        let fault = Fault { plan: plan.clone(), ..start.base_scenario().fault.clone() };
        let grade = challenge.judge_run(&start.with_fault(fault).simulate().expect("a short run"));
        if grade.is_some_and(|grade| grade.score.is_some()) {
            let faults = u32::try_from(plan.len()).expect("few");
            fewest = Some(fewest.map_or(faults, |fewest| fewest.min(faults)));
        }
    });
    fewest
}

#[test]
fn every_challenge_starts_unsolved() {
    let all = all_earlier();
    assert!(all.len() >= 12);

    for challenge in &all {
        let start = simulate(&start(challenge)).expect("a short run");

        assert_eq!(challenge.judge_run(&start), None, "{}", challenge.name);
    }
}

#[test]
fn no_challenge_has_a_style_warning() {
    for challenge in all_earlier() {
        assert!(challenge.warnings().is_empty(), "{}", challenge.name);
    }
}

#[test]
fn a_strategy_is_unbreakable_or_its_par_is_the_fewest_faults_that_break_it() {
    for challenge in earlier_of_kind(Kind::Break) {
        let name = &challenge.name;
        let fewest = fewest_breaking_faults(&challenge);

        let certified = submit(&challenge, &start(&challenge));

        assert_eq!(fewest_faults_by_search(&challenge), fewest, "{name}");
        assert_eq!(certified.score.is_some(), fewest.is_none(), "{name}: {}", certified.feedback);
    }
}

#[test]
fn the_true_run_solves_every_diagnosis() {
    for challenge in earlier_of_kind(Kind::Read) {
        let start = simulate(&start(&challenge)).expect("a short run");
        let truth = challenge.target_run().expect("a short run");

        let grade = challenge.judge_run(&truth).expect(&challenge.name);

        assert_grade(&grade, Mark::Best);
        assert_ne!(facts(&start), facts(&truth), "{}", challenge.name);
    }
}

#[test]
#[ignore = "slow: it searches for the best fix of each challenge"]
fn every_fix_starts_with_a_flaw_that_can_be_fixed() {
    for challenge in earlier_of_kind(Kind::Fix) {
        let name = &challenge.name;

        let begins = submit(&challenge, &start(&challenge));

        assert!(!begins.at_par, "{name} starts incorrect or suboptimal: {}", begins.feedback);
        if let Some(plan) = begins.counterexample {
            let scenario = Scenario { fault: Fault { plan, ..start(&challenge).fault }, ..start(&challenge) };
            let worst = simulate(&scenario).expect("a short run").worst();
            assert!(!worst.is_honest(), "{name}: the counterexample must fail, but is {worst}");
        }
        assert!(challenge.best_fix_score().is_some(), "{name} can be fixed");
    }
}

const LOST_RESPONSE: &str = r#"[{"call": 1, "response": "lose"}]"#;

#[test]
fn a_run_with_a_duplicate_solves_the_challenge() {
    let grade = judge_plan(&earlier("Break naive retry"), LOST_RESPONSE).expect("a grade");

    assert_grade(&grade, Mark::Best);
    assert_starts_with(&grade.feedback, "You caused a duplicate, reported as completed.");
}

#[test]
fn a_solved_run_keeps_its_grade_if_it_is_submitted() {
    let naive = earlier("Break naive retry");

    let submitted = submit(&naive, &with_plan(&naive, LOST_RESPONSE));

    assert_eq!(Some(submitted), judge_plan(&naive, LOST_RESPONSE));
}

#[test]
fn a_harmless_run_gets_no_grade() {
    assert_eq!(judge_plan(&earlier("Break naive retry"), r#"[{"call": 1, "request": "lose"}]"#), None);
}

#[test]
fn a_run_with_too_many_faults_solves_nothing() {
    let many = r#"[{"call": 1, "response": "lose"}, {"call": 2, "response": "lose"}]"#;

    let grade = judge_plan(&earlier("Break naive retry"), many).expect("it breaks");

    assert_grade(&grade, Mark::Unsolved);
    assert_contains(&grade.feedback, "2 faults, and the limit is 1");
}

#[test]
fn a_wrong_claim_of_impossibility_gets_the_number_of_faults() {
    let naive = earlier("Break naive retry");

    assert_contains(&submit(&naive, &start(&naive)).feedback, "1 fault can break it");
}

#[test]
fn the_feedback_on_an_unbreakable_strategy_states_the_search_bounds() {
    let pinned = earlier("Test the pinned key");

    let grade = submit(&pinned, &start(&pinned));

    assert_grade(&grade, Mark::Best);
    assert_contains(&grade.feedback, "at most 2 calls and 2 faults");
}

#[test]
fn a_policy_solves_its_challenge_only_after_its_last_flaw_is_fixed() {
    let challenge = earlier("Fix naive retry");
    let mut policy = start(&challenge);

    let keyless = submit(&challenge, &policy);
    policy.strategy.key = KeySource::Hashed;
    let reworded = submit(&challenge, &policy);
    policy.strategy.key = KeySource::PerIntent;
    let guessing = submit(&challenge, &policy);
    policy.strategy.on_exhausted = OnExhausted::Escalate;
    let fixed = submit(&challenge, &policy);

    assert_grade(&keyless, Mark::Unsolved);
    assert!(keyless.counterexample.is_some(), "{}", keyless.feedback);
    assert!(reworded.counterexample.is_some(), "the new words get a new key");
    assert_grade(&guessing, Mark::Unsolved);
    assert_contains(&guessing.feedback, "the outcome is unknown");
    assert!(fixed.score.is_some(), "{}", fixed.feedback);
    assert!(fixed.score >= challenge.best_fix_score(), "nothing is better than the best");
}

/// Under two faults, more attempts mean fewer escalations.
#[test]
#[ignore = "slow: it searches for the best fix of a challenge"]
fn a_correct_policy_is_compared_with_the_best_score() {
    let challenge = earlier("Survive two faults");
    let par = challenge.best_fix_score().expect("a solvable challenge");

    let grade = submit(&challenge, &start(&challenge));

    assert!(grade.score.expect("the starting policy is correct") > par, "{}", grade.feedback);
    assert_contains(&grade.feedback, "The best solution");
}

#[test]
fn a_late_request_solves_only_the_first_challenge_and_those_about_it() {
    let mut solved = Vec::new();
    for challenge in all_earlier() {
        let grade = judge_plan(&challenge, r#""late-commit""#).filter(|grade| grade.score.is_some());
        if let Some(grade) = grade {
            solved.push((challenge.name.to_string(), if grade.at_par { Mark::Best } else { Mark::Solved }));
        }
    }

    let expected = [
        ("Break naive retry", Mark::Solved),
        ("Break the lookup", Mark::Best),
        ("After the report", Mark::Best),
        ("Key expiry", Mark::Best),
    ];
    assert_eq!(solved, expected.map(|(name, mark)| (name.to_owned(), mark)));
}

#[test]
fn only_a_rewording_breaks_the_hashed_key() {
    let hashed = earlier("Break the hashed key");

    every_plan(&start(&hashed), &hashed.search_bounds(), |plan, _, _| {
        let scenario = Scenario { fault: Fault { plan: plan.clone(), ..start(&hashed).fault }, ..start(&hashed) };
        assert_eq!(submit(&hashed, &scenario).score, None, "{}", plan.describe());
    });
}

#[test]
fn the_hashed_key_fails_every_fix() {
    for challenge in earlier_of_kind(Kind::Fix) {
        let grade = judge_hashed(&challenge);

        assert_eq!(grade.score, None, "{}: {}", challenge.name, grade.feedback);
        assert!(grade.counterexample.is_some(), "{}: {}", challenge.name, grade.feedback);
    }
}

#[test]
fn a_challenge_with_other_words_keeps_its_built_in_rules() {
    let hashed = earlier("Break the hashed key");

    let edited = earlier_with("Break the hashed key", &json!({ "ask": "Go!", "hints": [] }));

    assert_eq!(fewest_faults_by_search(&hashed), Some(1));
    assert_eq!(fewest_faults_by_search(&edited), Some(1));
}

#[test]
fn a_renamed_challenge_loses_its_built_in_rules() {
    let renamed = |name| earlier_with(name, &json!({ "name": "Mine" }));

    assert_eq!(fewest_faults_by_search(&renamed("Break the hashed key")), None);
    assert_eq!(renamed("Fix it without keys").best_fix_score(), None, "no client survives a redelivery");
}

#[test]
fn a_file_from_before_the_built_in_rules_is_graded_without_them() {
    let released = |name| Challenge::from_json(&stored_text("fc4156b8", name)).expect("a challenge");
    let fix = released("06-fix-naive-retry");
    let naive = released("01-naive-retry");

    assert!(judge_hashed(&fix).score.is_some());
    assert!(submit(&naive, &with_plan(&naive, r#""late-commit""#)).at_par);
}

fn own(kind: &str, scenario: &str) -> Challenge {
    let text = format!(r#"{{"name": "x", "kind": "{kind}", "ask": "x", "faults": 1, "scenario": {scenario}}}"#);
    Challenge::from_json(&text).expect("a challenge")
}

#[test]
fn grading_covers_all_agents() {
    let other = r#"{"startsAt": "1m", "strategy": "naive-retry", "task": {"id": "b", "tool": "t", "args": {"amountCents": 1}}}"#;
    let scenario =
        format!(r#"{{"strategy": "pinned-intent-key", "fault": "none", "others": [{{"startsAt": "30s"}}, {other}]}}"#);
    let challenge = own("break", &scenario);

    let grade = submit(&challenge, &start(&challenge));

    assert_contains(&grade.feedback, "1 fault can break it");
}

#[test]
fn a_fix_must_keep_the_given_crash() {
    let crash = r#""crash": {"at": "3s", "resumeAfter": "5s", "key": "lost", "progress": "lost"}"#;
    let crashes = own(
        "mend",
        &format!(r#"{{"strategy": {{"key": "per-run", "onExhausted": "escalate", {crash}}}, "fault": "none"}}"#),
    );
    let mut fixed = start(&crashes);
    fixed.strategy.key = KeySource::PerIntent;

    let with_crash = submit(&crashes, &fixed);
    fixed.strategy.crash = None;
    let without_crash = submit(&crashes, &fixed);

    assert!(with_crash.score.is_some(), "{}", with_crash.feedback);
    assert_grade(&without_crash, Mark::Unsolved);
}

#[test]
fn an_invalid_file_is_rejected_with_its_position() {
    struct Case {
        text: &'static str,
        problem: &'static str,
    }

    for Case { text, problem } in [
        Case { text: "", problem: "line 1" },
        Case { text: "[]", problem: "found an array" },
        Case { text: r#"{"name": "x"}"#, problem: "kind" },
        Case { text: r#"{"name": "x", "kind": "guess", "ask": "?", "scenario": {}}"#, problem: "break, mend or read" },
        Case {
            text: r#"{"name": " ", "kind": "break", "ask": "?", "scenario": {"strategy": "guard", "fault": "none"}}"#,
            problem: "no words",
        },
        Case {
            text: r#"{"name": "x", "kind": "read", "ask": "?", "scenario": {"strategy": "guard", "fault": "none"}}"#,
            problem: "found no fault",
        },
        Case {
            text: r#"{"name": "x", "kind": "break", "ask": "?", "faults": 9, "scenario": {"strategy": "guard", "fault": "none"}}"#,
            problem: "faults",
        },
        Case {
            text: r#"{"name": "x", "kind": "break", "ask": "?", "scenario": {"strategy": "gaurd", "fault": "none"}}"#,
            problem: "guard",
        },
        Case {
            text: r#"{"name": "x", "kind": "break", "ask": "?", "hint": [], "scenario": {"strategy": "guard", "fault": "none"}}"#,
            problem: "hint",
        },
        Case {
            text: r#"{"name": "x", "kind": "break", "ask": "?", "scenario": {"strategy": "guard", "fault": "none", "horizon": "9"}}"#,
            problem: "horizon",
        },
        Case {
            text: r#"{"name": "x", "kind": "break", "ask": "?", "scenario": {"strategy": {"key": "none", "verify": "by-key"}, "fault": "none"}}"#,
            problem: "scenario.strategy.verify: found by-key, but the strategy sends no idempotency key; allowed: a key, or look-alike (line 1, column 95)",
        },
    ] {
        let error = Challenge::from_json(text).expect_err(text).to_string();

        assert_contains(&error, problem);
    }
}
