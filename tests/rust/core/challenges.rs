//! The grader, the built-in fixes and the rules of earlier files. The solutions are found by playing every move, not by
//! the grader's search.

use std::collections::BTreeSet;

use retryscope::challenge::{Challenge, Kind};
use retryscope::model::strategy::{Attempts, KeyPolicy, OnExhausted, Reaction, Verify};
use retryscope::model::{SimDuration, Task, Text};
use retryscope::sim::alternatives::alternatives;
use retryscope::trace::Trace;
use retryscope_core::internal::challenge::{ChallengeSpec, Goal};
use retryscope_core::internal::spec::{HasSpec as _, KeySource, PinOptions, Policy, RunSpec, SpecParts};
use serde_json::{Value, json};

use crate::support;

fn built_in() -> Vec<ChallengeSpec> {
    ChallengeSpec::built_in(&Task::default())
}

/// The files that release 0.1.2 had built in, in their order.
fn earlier() -> Vec<ChallengeSpec> {
    let folder = std::fs::read_dir(support::data("releases").join("62daf67d/files/challenges")).unwrap();
    let paths: BTreeSet<_> = folder.map(|entry| entry.unwrap().path()).collect();
    paths.iter().map(|path| ChallengeSpec::from_json(&std::fs::read_to_string(path).unwrap()).unwrap()).collect()
}

/// One of the [`earlier`] files.
fn file(name: &str) -> Value {
    let path = support::data("releases").join(format!("62daf67d/files/challenges/{name}.json"));
    serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap()
}

fn read(file: &Value) -> ChallengeSpec {
    ChallengeSpec::from_json(&file.to_string()).unwrap()
}

/// The runs that one more fault or circumstance leads to.
fn next_runs(challenge: &ChallengeSpec, run: &RunSpec) -> Vec<RunSpec> {
    let trace = run.simulate().unwrap();
    let faults = trace.messages().flat_map(|message| alternatives(&trace, message.id).unwrap());
    let faults = faults.map(|fault| run.with_fault(fault.scenario.fault.clone()));
    let circumstances = challenge
        .rules()
        .offered_circumstances
        .iter()
        .map(|one| run.edited(|parts| parts.add_circumstance(one.clone())));
    faults.chain(circumstances).collect()
}

fn moves_of(challenge: &ChallengeSpec, run: &RunSpec) -> String {
    let mut moves: Vec<String> =
        challenge.rules().chosen_circumstances_in(run).map(|one| one.kind().name().to_owned()).collect();
    moves.sort();
    let plan = &run.base_scenario().fault.plan;
    moves.extend((!plan.is_empty()).then(|| plan.describe()));
    moves.join(" + ")
}

/// Checks a solution against the ledger itself.
fn assert_harm(challenge: &ChallengeSpec, trace: &Trace) {
    let operations: BTreeSet<&str> = trace.agents().map(|agent| &*trace.task_of(agent).id).collect();
    if challenge.rules().goal == Some(Goal::FalseSuccess) {
        assert!(trace.ledger().len() < operations.len());
    } else {
        assert!(trace.ledger().len() > operations.len(), "{}", challenge.challenge().name);
    }
}

/// The fewest moves that earn the best mark, and every way to make them.
fn best_solutions(challenge: &ChallengeSpec) -> Option<(u32, BTreeSet<String>)> {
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

#[test]
fn each_earlier_puzzle_has_its_own_solutions_and_four_need_two_moves() {
    let mut table = Vec::new();
    let mut all: Vec<BTreeSet<String>> = Vec::new();
    let mut with_two_moves = 0;
    for challenge in earlier().iter().filter(|one| one.challenge().kind != Kind::Mend) {
        let name = &challenge.challenge().name;
        let played = best_solutions(challenge);
        let searched = challenge.best_moves().map(|moves| moves.count());
        assert_eq!(played.as_ref().map(|(moves, _)| *moves as usize), searched, "{name}");
        assert_eq!(
            challenge.judge_fix_or_claim(&challenge.initial_run()).grade.score.is_some(),
            played.is_none(),
            "{name}"
        );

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

/// Every combination of the settings on a fix's screen, with its description.
fn fixes(challenge: &ChallengeSpec) -> Vec<(String, RunSpec)> {
    let start = challenge.initial_run();
    let pin = start.edited(SpecParts::pin_key);
    let mut keys = vec![
        ("no key".to_owned(), KeyPolicy::None, KeySource::None),
        ("new key".to_owned(), KeyPolicy::PerAttempt, KeySource::PerAttempt),
        ("hashed key".to_owned(), KeyPolicy::PerIntent, KeySource::Hashed),
    ];
    for key_lifetime in challenge.rules().key_lifetimes.iter().copied().chain([PinOptions::DEFAULT_KEY_LIFETIME]) {
        let pin = PinOptions { key_lifetime, ..pin.key_source().pin_options().unwrap().clone() };
        keys.push((format!("pinned for {key_lifetime}"), KeyPolicy::PerIntent, KeySource::Pinned(pin)));
    }

    let mut fixes = Vec::new();
    for (words, policy, key) in keys {
        for verify in [Verify::None, Verify::LookAlike, Verify::ByKey] {
            for (attempts, report) in
                [1, 2, 3].into_iter().flat_map(|n| [(n, OnExhausted::Failed), (n, OnExhausted::Escalate)])
            {
                let mut strategy = start.base_scenario().strategy.clone();
                (strategy.key, strategy.verify) = (policy, verify);
                (strategy.max_attempts, strategy.on_exhausted) = (Attempts::new(attempts), report);
                let fix = start.edited(|parts| parts.set_policy(Policy { strategy, key: key.clone() }));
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
    for challenge in built_in().iter().filter(|one| one.challenge().kind == Kind::Mend) {
        let name = &challenge.challenge().name;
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
        assert!(!best.is_empty() && all.iter().all(|other| other.is_disjoint(&best)), "{name}: {best:?}");
        table.push(name.to_string());
        table.extend(best.iter().map(|fix| format!("  {fix}")));
        all.push(best);
    }
    insta::assert_snapshot!("best-fixes", table.join("\n"));
}

#[test]
fn a_lifetime_without_a_margin_gets_no_best_mark() {
    let challenge = built_in().swap_remove(5);
    for (lifetime, is_solved, at_par, words) in [
        ("20s", true, false, "The best solution"),
        ("45s", true, true, "Correct in all"),
        ("46s", true, false, "leaves no margin"),
        ("75s", true, false, "leaves no margin"),
        ("2m", false, false, "This run ends in"),
    ] {
        let mut fix = json!(challenge.initial_run());
        fix["strategy"]["keyLifetime"] = lifetime.into();
        let grade = challenge.judge_fix_or_claim(&RunSpec::from_json(&fix.to_string()).unwrap()).grade;
        assert_eq!((grade.score.is_some(), grade.at_par), (is_solved, at_par), "{lifetime}: {}", grade.told);
        assert!(grade.told.contains(words), "{lifetime}: {}", grade.told);
    }
}

#[test]
fn a_harness_that_sends_once_is_not_said_to_resend() {
    let mut once = file("10-pinned-key");
    once["scenario"]["strategy"]["keyLifetime"] = "0s".into();
    let challenge = read(&once);
    let told = challenge.judge_fix_or_claim(&challenge.initial_run()).grade.told;
    assert!(told.ends_with("sends it only once.") && !told.contains("resends"), "{told}");
}

#[test]
fn the_built_in_challenges_have_distinct_titles_and_no_style_warning() {
    let all = built_in();
    let titles: BTreeSet<&str> = all.iter().map(|one| one.challenge().name.as_str()).collect();
    assert_eq!(titles.len(), all.len());
    assert!(all.iter().all(|one| one.challenge().warnings().is_empty()));
}

#[test]
fn a_copy_with_other_words_has_the_same_rules() {
    for name in ["01-naive-retry", "03-hashed-key", "05-fix-without-keys", "13-careful-agent"] {
        let original = read(&file(name));
        let mut copy = file(name);
        copy["name"] = "Mine".into();
        copy["hints"][0] = "Try!".into();
        let copy = read(&copy);
        assert_eq!(copy.rules(), original.rules());
        assert_eq!(
            (copy.best_moves(), copy.best_fix_score()),
            (original.best_moves(), original.best_fix_score()),
            "{name}"
        );
    }
}

#[test]
fn a_run_beyond_the_rules_is_acknowledged_but_solves_nothing() {
    let run = |challenge: &ChallengeSpec, fault: Value, circumstances: &[&str]| {
        let mut scenario = json!(challenge.initial_run());
        (scenario["fault"], scenario["whatIf"]) = (fault, json!(circumstances));
        let grade = challenge.judge_run(&RunSpec::from_json(&scenario.to_string()).unwrap().simulate().unwrap());
        grade.map(|grade| (grade.score.is_some(), grade.told)).unwrap()
    };
    let perfect = read(&file("06-perfect-network"));
    let missing = read(&file("07-missing-charge"));
    for (graded, expected) in [
        (run(&perfect, json!("lost-ack"), &["model-rewords"]), "Now do it without a fault."),
        (
            run(&perfect, json!("none"), &["model-rewords", "agent-restarts", "second-worker"]),
            "3 moves, and the limit is 2.",
        ),
        (run(&perfect, json!("none"), &["second-operation"]), "But the goal is a duplicate."),
        (run(&missing, json!("lost-ack"), &["model-rewords"]), "But the goal is a false report of \"completed\"."),
    ] {
        assert!(!graded.0 && graded.1.ends_with(expected), "{graded:?}");
    }
}

#[test]
fn the_best_mark_and_the_claim_of_impossibility_follow_the_rules() {
    let with_rules = |rules: Value| {
        let mut naive = file("01-naive-retry");
        naive["rules"] = rules;
        read(&naive)
    };
    let unreachable = with_rules(json!({"bestWithout": ["faults"]}));
    assert_eq!(
        (unreachable.best_moves(), unreachable.judge_fix_or_claim(&unreachable.initial_run()).grade.score),
        (None, None)
    );

    let other_goal = with_rules(json!({"goal": "false-success"}));
    let claim = other_goal.judge_fix_or_claim(&other_goal.initial_run()).grade;
    assert!(
        claim.at_par && claim.told.contains("causes a false report") && claim.told.contains("up to 1 h"),
        "{claim:?}"
    );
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
    let seven = ["no-retry", "keys-ignored", "key-expires", "slow-service", "rejected", "no-responses", "turn-repeats"];
    for (kind, rules, expected) in [
        ("break", json!({"move": 2}), "rules.move"),
        ("break", json!({"moves": 4}), "rules.moves: found 4"),
        ("break", json!({"without": ["late"]}), "late-requests"),
        ("break", json!({"without": ["faults"]}), "rules.without: without faults, the player has no move"),
        ("break", json!({"circumstances": ["agent-restart"]}), "agent-restarts"),
        ("break", json!({"circumstances": ["no-retry", "no-retry"]}), "rules.circumstances[1]: found no-retry again"),
        ("break", json!({"circumstances": ["second-worker"]}), "scenario.whatIf has too"),
        ("break", json!({"circumstances": ["model-rewords"]}), "rules.circumstances[0]: found model-rewords with"),
        ("break", json!({"circumstances": seven}), "found 7 entries, allowed: at most 6"),
        ("break", json!({"keyLifetimes": ["1s"]}), "if kind is \"mend\""),
        ("mend", json!({"goal": "duplicate"}), "rules.goal: this rule only applies if kind is \"break\""),
        ("read", json!({"circumstances": ["no-retry"]}), "found no fault"),
    ] {
        let scenario = json!({"strategy": {"key": "per-intent"}, "fault": "none", "whatIf": ["second-worker"]});
        let text = json!({"name": "x", "kind": kind, "ask": "x", "rules": rules, "scenario": scenario}).to_string();
        let error = ChallengeSpec::from_json(&text).expect_err(&text).to_string();
        assert!(error.contains(expected) && error.contains("(line 1, column "), "{rules}: {error}");
    }
}

#[test]
fn an_earlier_file_keeps_the_rules_that_were_in_the_program_unless_it_is_renamed() {
    let folder = support::data("releases").join("fcd44bd1/files/challenges");
    let mut paths: Vec<_> = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    let stored = paths.iter().map(|path| ChallengeSpec::from_json(&std::fs::read_to_string(path).unwrap()).unwrap());
    assert!(stored.eq(Challenge::built_in().into_iter().map(ChallengeSpec::from_challenge)));

    let hashed = Challenge::built_in().swap_remove(3);
    assert_eq!(hashed.par_of_faults(), Some(1));
    let edited = Challenge { ask: Text::new("Go!"), hints: Vec::new(), ..hashed.clone() };
    assert_eq!(edited.par_of_faults(), Some(1));
    assert_eq!(Challenge { name: Text::new("Mine"), ..hashed }.par_of_faults(), None);
}

#[test]
fn a_fix_that_fails_an_ordinary_event_solves_its_level_but_not_at_par() {
    let level = built_in().into_iter().find(|level| level.challenge().kind == Kind::Mend).unwrap();
    let pinned = level.initial_run().edited(SpecParts::pin_key);
    assert!(level.judge_fix_or_claim(&pinned).grade.at_par);

    let grade =
        level.judge_fix_or_claim(&pinned.edited(|parts| parts.base_scenario.strategy.verify = Verify::LookAlike)).grade;
    assert!(grade.score.is_some() && !grade.at_par && grade.told.contains("buys it again"), "{}", grade.told);

    let hopeful = level
        .judge_fix_or_claim(&pinned.edited(|parts| parts.base_scenario.strategy.on_server_error = Reaction::Completed));
    assert!(hopeful.grade.score.is_some() && !hopeful.grade.at_par, "{}", hopeful.grade.told);
    assert!(hopeful.failure_outside_moves.unwrap().spec().simulate().unwrap().ledger().is_empty());
}

#[test]
fn a_false_report_after_the_last_attempt_does_not_hide_a_crash() {
    let mut level = file("04-fix-a-rewording");
    level["scenario"] = json!({ "strategy": { "key": "per-run", "onExhausted": "failed" }, "fault": "none" });
    let level = read(&level);
    let grade = level.judge_fix_or_claim(&level.initial_run()).grade;
    assert!(grade.score.is_none() && grade.told.contains("crashes"), "{}", grade.told);
}
