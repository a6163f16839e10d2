//! The grader, the built-in fixes and the rules of a file. The solutions are found by playing every move, not by the
//! grader's search. `compat::challenges` covers the challenges of earlier releases.

use std::collections::BTreeSet;

use retryscope::model::spec::{PinOptions, RunSpec};
use retryscope::model::strategy::{Attempts, KeySource, OnExhausted, Reaction, Verify};
use retryscope::model::{Scenario, SimDuration, Task};
use retryscope::sim::alternatives::alternatives;
use retryscope::trace::Trace;
use retryscope_core::challenge::rules::Goal;
use retryscope_core::challenge::{Challenge, Grade, Kind};
use serde_json::{Value, json};

use crate::support::text::assert_contains;

fn built_in() -> Vec<Challenge> {
    Challenge::built_in(&Task::default())
}

fn level(name: &str) -> Challenge {
    built_in().into_iter().find(|level| &*level.name == name).expect(name)
}

/// The grade that a challenge has earned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mark {
    Unsolved,
    /// Solved, but a better solution exists.
    Solved,
    Best,
}

#[track_caller]
pub(crate) fn assert_grade(grade: &Grade, expected: Mark) {
    assert_eq!(grade.score.is_some(), expected != Mark::Unsolved, "expected {expected:?}: {}", grade.feedback);
    assert_eq!(grade.at_par, expected == Mark::Best, "expected {expected:?}: {}", grade.feedback);
}

pub(crate) fn read(file: &Value) -> Challenge {
    Challenge::from_json(&file.to_string()).unwrap()
}

/// The runs that one more fault or circumstance leads to.
fn next_runs(challenge: &Challenge, run: &RunSpec) -> Vec<RunSpec> {
    let trace = run.simulate().unwrap();
    let faults = trace.messages().flat_map(|message| alternatives(&trace, message.id).unwrap());
    let faults = faults.map(|fault| run.with_fault(fault.scenario.fault.clone()));
    let circumstances = challenge
        .rules()
        .offered_circumstances
        .iter()
        .map(|one| run.edited(|scenario| scenario.add_circumstance(one.clone())));
    faults.chain(circumstances).collect()
}

fn moves_of(challenge: &Challenge, run: &RunSpec) -> String {
    let mut moves: Vec<String> =
        challenge.rules().chosen_circumstances_in(run).map(|one| one.kind().name().to_owned()).collect();
    moves.sort();
    let plan = &run.base_scenario().fault.plan;
    moves.extend((!plan.is_empty()).then(|| plan.describe()));
    moves.join(" + ")
}

/// Checks a solution against the ledger itself.
fn assert_harm(challenge: &Challenge, trace: &Trace) {
    let operations: BTreeSet<&str> = trace.agents().map(|agent| &*trace.task_of(agent).id).collect();
    if challenge.rules().goal == Some(Goal::FalseSuccess) {
        assert!(trace.ledger().len() < operations.len());
    } else {
        assert!(trace.ledger().len() > operations.len(), "{}", challenge.name);
    }
}

/// The fewest moves that earn the best mark, and every way to make them.
pub(crate) fn best_solutions(challenge: &Challenge) -> Option<(u32, BTreeSet<String>)> {
    let mut runs = vec![challenge.initial_run()];
    assert_eq!(challenge.judge_run(&runs[0].simulate().unwrap()), None, "it starts unsolved");
    for moves in 1..=challenge.rules().move_limit {
        runs = runs.iter().flat_map(|run| next_runs(challenge, run)).collect();
        let mut seen = BTreeSet::new();
        runs.retain(|run| seen.insert(moves_of(challenge, run)));

        let mut solutions = BTreeSet::new();
        for run in &runs {
            let trace = run.simulate().unwrap();
            if challenge.judge_run(&trace).is_some_and(|grade| grade.at_par) {
                assert_harm(challenge, &trace);
                solutions.insert(moves_of(challenge, run));
            }
        }
        if !solutions.is_empty() {
            return Some((moves, solutions));
        }
    }
    None
}

/// Every combination of the settings on a fix's screen, with its description.
fn fixes(challenge: &Challenge) -> Vec<(String, RunSpec)> {
    let start = challenge.initial_run();
    let pin = start.edited(Scenario::pin_key);
    let mut keys = vec![
        ("no key".to_owned(), KeySource::None),
        ("new key".to_owned(), KeySource::PerAttempt),
        ("hashed key".to_owned(), KeySource::Hashed),
    ];
    for key_lifetime in challenge.rules().key_lifetimes.iter().copied().chain([PinOptions::DEFAULT_KEY_LIFETIME]) {
        let pin = PinOptions { key_lifetime, ..pin.key_source().pin_options().unwrap().clone() };
        keys.push((format!("pinned for {key_lifetime}"), KeySource::Pinned(pin)));
    }

    let mut fixes = Vec::new();
    for (words, key) in keys {
        for verify in [Verify::None, Verify::LookAlike, Verify::ByKey] {
            for (attempts, report) in
                [1, 2, 3].into_iter().flat_map(|n| [(n, OnExhausted::Failed), (n, OnExhausted::Escalate)])
            {
                let mut strategy = start.base_scenario().strategy.clone();
                (strategy.key, strategy.verify) = (key.clone(), verify);
                (strategy.max_attempts, strategy.on_exhausted) = (Attempts::new(attempts), report);
                let fix = start.edited(|scenario| scenario.strategy = strategy);
                if fix.check().is_ok() {
                    fixes.push((format!("{words}, lookup {verify:?}, {attempts} attempts, {report:?}"), fix));
                }
            }
        }
    }
    fixes
}

#[test]
#[ignore = "slow: its snapshot needs a search for every fix of every challenge"]
fn every_best_fix_pins_the_key_and_no_two_challenges_share_one() {
    let mut table = Vec::new();
    let mut all: Vec<BTreeSet<String>> = Vec::new();
    for challenge in built_in().iter().filter(|one| one.kind == Kind::Fix) {
        let name = &challenge.name;
        assert!(!challenge.initial_run().simulate().unwrap().worst().is_honest(), "{name} starts with its duplicate");

        let mut best = BTreeSet::new();
        for (words, fix) in fixes(challenge) {
            let submission = challenge.judge_fix_or_claim(&fix);
            if let Some(moves) = &submission.failing_moves {
                let worst = challenge.run_with_moves(&fix, moves).simulate().unwrap().worst();
                assert!(!worst.is_honest(), "{name}, {words}: the counterexample ends in {worst}");
            }
            if submission.grade.at_par {
                // The margin is one timeout here.
                let timeout = fix.base_scenario().strategy.timeout.as_ms();
                let retention = fix.base_scenario().contract.retention.limit();
                let true_lifetime =
                    retention.map_or(PinOptions::DEFAULT_KEY_LIFETIME, |kept| SimDuration::ms(kept.as_ms() - timeout));
                let true_lifetime =
                    if fix.base_scenario().contract.stores_keys() { true_lifetime } else { SimDuration::ZERO };
                assert_eq!(
                    fix.key_source().pin_options().map(|pin| pin.key_lifetime),
                    Some(true_lifetime),
                    "{name}: {words}"
                );
                best.insert(words);
            }
        }

        assert!(!best.is_empty(), "{name} has no best fix");
        assert!(all.iter().all(|other| other.is_disjoint(&best)), "{name} repeats a fix: {best:?}");
        table.push(name.to_string());
        table.extend(best.iter().map(|fix| format!("  {fix}")));
        all.push(best);
    }
    insta::assert_snapshot!("best-fixes", table.join("\n"));
}

#[test]
fn a_lifetime_without_a_margin_gets_no_best_mark() {
    struct Case {
        lifetime: &'static str,
        mark: Mark,
        feedback: &'static str,
    }

    let challenge = level("Pinned, but charged twice");
    for Case { lifetime, mark, feedback } in [
        Case { lifetime: "20s", mark: Mark::Solved, feedback: "The best solution" },
        Case { lifetime: "45s", mark: Mark::Best, feedback: "Correct in all" },
        Case { lifetime: "46s", mark: Mark::Solved, feedback: "leaves no margin" },
        Case { lifetime: "75s", mark: Mark::Solved, feedback: "leaves no margin" },
        Case { lifetime: "2m", mark: Mark::Unsolved, feedback: "This run ends in" },
    ] {
        let mut fix = json!(challenge.initial_run());
        fix["strategy"]["keyLifetime"] = lifetime.into();

        let grade = challenge.judge_fix_or_claim(&RunSpec::from_json(&fix.to_string()).unwrap()).grade;

        assert_grade(&grade, mark);
        assert_contains(&grade.feedback, feedback);
    }
}

#[test]
fn the_built_in_challenges_have_distinct_titles() {
    let all = built_in();

    let titles: BTreeSet<&str> = all.iter().map(|one| one.name.as_str()).collect();

    assert_eq!(titles.len(), all.len());
}

#[test]
fn the_built_in_challenges_have_no_style_warning() {
    for level in built_in() {
        assert!(level.warnings().is_empty(), "{}", level.name);
    }
}

#[test]
fn a_circumstance_can_be_the_solution_of_a_diagnosis() {
    let challenge = read(&json!({
        "name": "x", "kind": "read", "ask": "x", "faults": 1,
        "rules": {"circumstances": ["second-worker", "agent-restarts"]},
        "scenario": {"strategy": "naive-retry", "fault": "none", "whatIf": [{"agent-restarts": {"at": "3s", "resumeAfter": "9s"}}]},
    }));

    assert_eq!(challenge.initial_run().circumstances(), []);
    assert_eq!(best_solutions(&challenge), Some((1, BTreeSet::from(["agent-restarts".to_owned()]))));
}

#[test]
fn invalid_rules_are_rejected_with_their_position() {
    struct Case {
        kind: &'static str,
        rules: Value,
        problem: &'static str,
    }

    let seven = ["no-retry", "keys-ignored", "key-expires", "slow-service", "rejected", "no-responses", "turn-repeats"];
    for Case { kind, rules, problem } in [
        Case { kind: "break", rules: json!({"move": 2}), problem: "rules.move" },
        Case { kind: "break", rules: json!({"moves": 4}), problem: "rules.moves: found 4" },
        Case { kind: "break", rules: json!({"without": ["late"]}), problem: "late-requests" },
        Case {
            kind: "break",
            rules: json!({"without": ["faults"]}),
            problem: "rules.without: without faults, the player has no move",
        },
        Case { kind: "break", rules: json!({"circumstances": ["agent-restart"]}), problem: "agent-restarts" },
        Case {
            kind: "break",
            rules: json!({"circumstances": ["no-retry", "no-retry"]}),
            problem: "rules.circumstances[1]: found no-retry again",
        },
        Case { kind: "break", rules: json!({"circumstances": ["second-worker"]}), problem: "scenario.whatIf has too" },
        Case {
            kind: "break",
            rules: json!({"circumstances": ["model-rewords"]}),
            problem: "rules.circumstances[0]: found model-rewords with",
        },
        Case { kind: "break", rules: json!({"circumstances": seven}), problem: "found 7 entries, allowed: at most 6" },
        Case { kind: "break", rules: json!({"keyLifetimes": ["1s"]}), problem: "if kind is \"mend\"" },
        Case {
            kind: "mend",
            rules: json!({"goal": "duplicate"}),
            problem: "rules.goal: this rule only applies if kind is \"break\"",
        },
        Case { kind: "read", rules: json!({"circumstances": ["no-retry"]}), problem: "found no fault" },
    ] {
        let scenario = json!({"strategy": {"key": "per-intent"}, "fault": "none", "whatIf": ["second-worker"]});
        let text = json!({"name": "x", "kind": kind, "ask": "x", "rules": rules, "scenario": scenario}).to_string();

        let error = Challenge::from_json(&text).expect_err(&text).to_string();

        assert_contains(&error, problem);
        assert_contains(&error, "(line 1, column ");
    }
}

#[test]
fn a_fix_that_fails_an_ordinary_event_solves_its_level_but_not_at_par() {
    let level = level("Fix a reworded retry");
    let pinned = level.initial_run().edited(Scenario::pin_key);
    let with_lookup = pinned.edited(|scenario| scenario.strategy.verify = Verify::LookAlike);
    let hopeful = pinned.edited(|scenario| scenario.strategy.on_server_error = Reaction::Completed);

    let [pinned, with_lookup, hopeful] = [pinned, with_lookup, hopeful].map(|fix| level.judge_fix_or_claim(&fix));

    assert_grade(&pinned.grade, Mark::Best);
    assert_grade(&with_lookup.grade, Mark::Solved);
    assert_contains(&with_lookup.grade.feedback, "buys it again");
    assert_grade(&hopeful.grade, Mark::Solved);
    assert_eq!(hopeful.failure_outside_moves.unwrap().spec().simulate().unwrap().ledger(), []);
}
