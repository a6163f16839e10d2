//! The challenge files of earlier releases keep their rules and their solutions.

pub(crate) mod grading;
mod screen;

use std::collections::BTreeSet;
use std::fs;

use retryscope::model::spec::RunSpec;
use retryscope_core::challenge::{Challenge, Grade, Kind};
use serde_json::{Value, json};

use crate::compat::{self, FIRST_WITH_RULES, fixtures};
use crate::core::challenges::{Mark, assert_grade, best_solutions, read};
use crate::support::text::{assert_contains, assert_ends_with, assert_lacks};
use crate::support::{folders, repository};

/// The challenges that a release had built in, in their order.
fn challenges_of(release: &str) -> Vec<Challenge> {
    let paths = folders::entries(fixtures(release).join("files/challenges"));
    paths.iter().map(|path| Challenge::from_json(&fs::read_to_string(path).unwrap()).unwrap()).collect()
}

fn stored_text(release: &str, name: &str) -> String {
    compat::read(release, &format!("files/challenges/{name}.json"))
}

/// One of the files that release 0.1.2 had built in.
fn file(name: &str) -> Value {
    serde_json::from_str(&stored_text(FIRST_WITH_RULES, name)).unwrap()
}

/// Submits a challenge as it starts. In a game, this claims that the level cannot be won.
fn submit_unchanged(challenge: &Challenge) -> Grade {
    challenge.judge_fix_or_claim(&challenge.initial_run()).grade
}

#[test]
fn an_earlier_file_keeps_the_rules_that_were_in_the_program() {
    let built_in: Vec<_> = folders::entries(repository("src/core/assets/earlier-challenges"))
        .iter()
        .map(|path| Challenge::from_json(&fs::read_to_string(path).unwrap()).unwrap())
        .collect();

    assert_eq!(challenges_of("fcd44bd1"), built_in);
}

#[test]
#[ignore = "slow: it searches every plan of a challenge"]
fn each_earlier_puzzle_has_its_own_solutions_and_four_need_two_moves() {
    let mut table = Vec::new();
    let mut all: Vec<BTreeSet<String>> = Vec::new();
    let mut with_two_moves = 0;
    for challenge in challenges_of(FIRST_WITH_RULES).iter().filter(|one| one.kind != Kind::Fix) {
        let name = &challenge.name;
        let played = best_solutions(challenge);
        let searched = challenge.best_moves().map(|moves| moves.count());
        assert_eq!(played.as_ref().map(|(moves, _)| *moves as usize), searched, "{name}");
        assert_eq!(submit_unchanged(challenge).score.is_some(), played.is_none(), "{name}");

        let (moves, solutions) = played.unwrap_or_default();
        assert!(all.iter().all(|other| other.is_disjoint(&solutions)), "{name} repeats a solution: {solutions:?}");
        with_two_moves += usize::from(moves >= 2);
        table.push(name.to_string());
        table.extend(solutions.iter().map(|solution| format!("  {solution}")));
        all.push(solutions);
    }

    insta::assert_snapshot!("solutions", table.join("\n"));
    assert!(with_two_moves >= 4, "{with_two_moves}");
}

#[test]
fn a_harness_that_sends_once_is_not_said_to_resend() {
    let mut once = file("10-pinned-key");
    once["scenario"]["strategy"]["keyLifetime"] = "0s".into();

    let feedback = submit_unchanged(&read(&once)).feedback;

    assert_ends_with(&feedback, "sends it only once.");
    assert_lacks(&feedback, "resends");
}

#[test]
fn a_copy_with_other_words_has_the_same_rules() {
    for name in ["01-naive-retry", "03-hashed-key", "05-fix-without-keys", "13-careful-agent"] {
        let original = read(&file(name));
        let mut copy = file(name);
        copy["name"] = "Mine".into();
        copy["hints"][0] = "Try!".into();

        let copy = read(&copy);

        assert_eq!(copy.rules(), original.rules(), "{name}");
        assert_eq!(copy.best_moves(), original.best_moves(), "{name}");
        assert_eq!(copy.best_fix_score(), original.best_fix_score(), "{name}");
    }
}

#[test]
fn a_run_beyond_the_rules_is_acknowledged_but_solves_nothing() {
    struct Case<'a> {
        challenge: &'a Challenge,
        fault: &'a str,
        what_if: &'a [&'a str],
        feedback: &'a str,
    }

    let perfect = read(&file("06-perfect-network"));
    let missing = read(&file("07-missing-charge"));
    for Case { challenge, fault, what_if, feedback } in [
        Case {
            challenge: &perfect,
            fault: "lost-ack",
            what_if: &["model-rewords"],
            feedback: "Now do it without a fault.",
        },
        Case {
            challenge: &perfect,
            fault: "none",
            what_if: &["model-rewords", "agent-restarts", "second-worker"],
            feedback: "3 moves, and the limit is 2.",
        },
        Case {
            challenge: &perfect,
            fault: "none",
            what_if: &["second-operation"],
            feedback: "But the goal is a duplicate.",
        },
        Case {
            challenge: &missing,
            fault: "lost-ack",
            what_if: &["model-rewords"],
            feedback: "But the goal is a false report of \"completed\".",
        },
    ] {
        let mut scenario = json!(challenge.initial_run());
        scenario["fault"] = json!(fault);
        scenario["whatIf"] = json!(what_if);
        let run = RunSpec::from_json(&scenario.to_string()).unwrap().simulate().unwrap();

        let grade = challenge.judge_run(&run).expect(feedback);

        assert_grade(&grade, Mark::Unsolved);
        assert_ends_with(&grade.feedback, feedback);
    }
}

fn naive_retry_with(rules: Value) -> Challenge {
    let mut naive = file("01-naive-retry");
    naive["rules"] = rules;
    read(&naive)
}

#[test]
fn an_unreachable_best_mark_does_not_make_a_level_impossible() {
    let challenge = naive_retry_with(json!({"bestWithout": ["faults"]}));

    let claim = submit_unchanged(&challenge);

    assert_eq!(challenge.best_moves(), None);
    assert_grade(&claim, Mark::Unsolved);
}

#[test]
fn the_claim_of_impossibility_follows_the_goal() {
    let challenge = naive_retry_with(json!({"goal": "false-success"}));

    let claim = submit_unchanged(&challenge);

    assert_grade(&claim, Mark::Best);
    assert_contains(&claim.feedback, "causes a false report");
    assert_contains(&claim.feedback, "up to 1 h");
}

#[test]
fn a_false_report_after_the_last_attempt_does_not_hide_a_crash() {
    let mut level = file("04-fix-a-rewording");
    level["scenario"] = json!({ "strategy": { "key": "per-run", "onExhausted": "failed" }, "fault": "none" });

    let grade = submit_unchanged(&read(&level));

    assert_grade(&grade, Mark::Unsolved);
    assert_contains(&grade.feedback, "crashes");
}
