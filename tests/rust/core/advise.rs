//! `advise`: the questions, the verdict, the fix and the saved files.

use std::sync::LazyLock;

use rayon::prelude::*;
use retryscope::advise::prevent::Prevention;
use retryscope::advise::{self, Remedy, advise, checklist, default_scenario, questions};
use retryscope::model::by_name::Preset;
use retryscope::model::contract::{InProgress, Retention};
use retryscope::model::strategy::{Attempts, KeyPolicy, OnExhausted, Reaction, SuccessCache, Verify};
use retryscope::model::{Contract, Fault, Scenario, SimDuration, Strategy, gallery};
use retryscope::report;
use retryscope::search::fix::{Fix, NEVER, is_unsafe};
use retryscope::search::{Bounds, Exploration, Forbid};
use retryscope::sim::simulate;
use retryscope::trace::{OutcomeKind, Payload};
use retryscope::tui::app::{App, Screen};
use retryscope::tui::keys::{Action, Direction};
use retryscope::tui::lesson::LessonState;
use retryscope::tui::picture::Picture;
use retryscope::tui::theme::Appearance;
use retryscope_core::internal::advise::SpecAdvice;
use retryscope_core::internal::circumstance::CircumstanceKind;
use retryscope_core::internal::spec::RunSpec;
use serde_json::json;

use crate::support::{self, effort};

const SAVE_AND_RESEND: &str = "Pin the key: save it and the first arguments, and resend those";

fn recommended_spec(advice: &advise::Advice) -> RunSpec {
    SpecAdvice::from(advice).recommended_spec()
}

/// In a quick run, the client makes two attempts, which leaves the search far fewer orders of events to try.
fn narrowed(mut scenario: Scenario) -> Scenario {
    if !effort::is_thorough() {
        scenario.strategy.max_attempts = Attempts::new(scenario.strategy.max_attempts.get().min(2));
    }
    scenario
}

fn opened(strategy: &str, fault: &str) -> App {
    let strategy = Strategy::preset(strategy).expect("a strategy");
    let scenario = Scenario::new(strategy, Fault::preset(fault).expect("a fault"));
    App::new(&scenario, LessonState::built_in(), Appearance::default()).expect("a short run")
}

fn answered(scenario: &Scenario, question: &str, answer: &str) -> Scenario {
    let asked = questions().into_iter().find(|asked| asked.id == question).expect("a question");
    let given = asked.answers.iter().find(|given| given.id == answer).expect("an answer");
    given.apply(scenario).expect("a valid answer")
}

/// The index of the first item of the checklist that has these words.
fn position(advice: &advise::Advice, words: &str) -> Option<usize> {
    checklist::of(advice).iter().position(|item| item.contains(words))
}

#[test]
fn every_answer_reads_back_as_given_under_every_contract() {
    let all = questions();
    assert_eq!(all.len(), 10);
    for contract in effort::sampled(Contract::all(), 4) {
        for question in &all {
            for (n, answer) in question.answers.iter().enumerate() {
                let applied = answer.apply(&default_scenario(contract.clone()));
                if (question.id.as_str(), answer.id.as_str()) == ("looks", "by-key") {
                    assert!(applied.is_err(), "a client without a key cannot look it up");
                    continue;
                }
                let scenario = applied.expect("a valid answer");
                assert_eq!(question.given(&scenario), Some(n), "{} {} {}", contract.name, question.id, answer.id);
            }
        }
    }
}

#[test]
fn a_preset_contract_keeps_its_name_until_an_answer_changes_it() {
    let stripe = default_scenario(Contract::preset("stripe-v1").expect("a preset"));
    assert_eq!(questions()[1].answer_text(&stripe), "24 hours");
    let other = answered(&stripe, "kept", "30d");
    assert_eq!((other.contract.name.as_str(), other.contract.source.is_none()), ("your-service", true));
    // Changing an answer and changing it back restores the name.
    let mut app = App::new(&stripe, LessonState::built_in(), Appearance::default()).expect("a short run");
    app.update(Some(Action::Advise));
    let named = |app: &App| app.advising().expect("open").scenario().contract == stripe.contract;
    for (key, is_named) in [(Direction::Down, true), (Direction::Right, false), (Direction::Left, true)] {
        app.update(Some(Action::Move(key)));
        assert_eq!(named(&app), is_named, "{key:?}");
    }
    // 7 days is not among the choices.
    let adyen = default_scenario(Contract::preset("adyen").expect("a preset"));
    assert_eq!(questions()[1].answer_text(&adyen), "7 days");
}

#[test]
fn the_verdict_and_the_fix_agree_with_a_deeper_exhaustive_search() {
    let explored = |scenario: &Scenario| {
        let bounds = Bounds { calls: 3, faults: 3, ..Bounds::default() };
        Exploration::new(scenario, bounds, [&Forbid::USUAL[..], &[Forbid::Kind(OutcomeKind::FalseFailure)]].concat())
            .finish()
    };
    let cases = [
        ("keyed", &[("client-key", "none")][..]),
        ("stripe-v1", &[("client-key", "per-attempt"), ("tries", "three-asks")]),
        ("keyed", &[("client-key", "per-intent")]),
        ("keyed", &[("client-key", "per-run"), ("above", "restart")]),
        ("github-create-issue", &[("looks", "alike")]),
    ];
    for (contract, answers) in effort::sampled(cases, 5) {
        let scenario = default_scenario(Contract::preset(contract).expect("a preset"));
        let scenario = answers.iter().fold(scenario, |scenario, (ask, text)| answered(&scenario, ask, text));
        let advice = advise(&scenario, &NEVER);
        let found = explored(&scenario);
        assert_eq!(advice.is_safe(), found.forbidden == 0, "{contract} {answers:?}");
        if let Some(wrong) = advice.counterexample() {
            let run = retryscope::sim::simulate(&wrong).expect("a short run");
            assert!(!run.worst().is_honest());
            assert_eq!(Some(wrong.fault.plan.len()), found.smallest.map(|smallest| smallest.plan.len()));
        }
        match &advice.mend {
            Remedy::Policy(_) => {
                let found = explored(&advice.recommended());
                assert_eq!(found.forbidden, 0, "{}", advice.fix_summary());
            }
            Remedy::Answers { scenario, mend: fix, .. } => {
                let found = explored(&Scenario { strategy: fix.strategy.clone(), ..(**scenario).clone() });
                assert_eq!(found.forbidden, 0, "{}", advice.fix_summary());
            }
            Remedy::Unneeded => assert!(advice.is_safe()),
            Remedy::None => panic!("{contract} {answers:?}: {}", advice.fix_summary()),
        }
    }
}

/// An SDK absorbs two lost responses, after which the client still retries with a new key.
#[test]
fn sdk_retries_do_not_hide_an_unsafe_client() {
    let cases =
        [("sdk-key", "per-attempt", false), ("sdk-no-key", "per-attempt", false), ("sdk-key", "per-intent", true)];
    for (waits, key, is_safe) in effort::sampled(cases, 3) {
        let scenario = default_scenario(Contract::preset("keyed").expect("a preset"));
        let scenario = answered(&scenario, "tries", "three-asks");
        let advice = advise(&answered(&answered(&scenario, "client-key", key), "waits", waits), &NEVER);
        assert_eq!(advice.is_safe(), is_safe, "{waits} {key}: {}", advice.verdict());
        let Remedy::Policy(Fix { strategy, .. }) = &advice.mend else { continue };
        assert_eq!(strategy.key, KeyPolicy::PerIntent, "{waits}: {}", advice.fix_summary());
        let bounds = Bounds { faults: if effort::is_thorough() { 3 } else { 2 }, ..Bounds::default() };
        let found = Exploration::new(&advice.recommended(), bounds, Forbid::USUAL.to_vec()).finish();
        assert_eq!(found.forbidden, 0, "the deeper search disagrees: {}", advice.fix_summary());
    }
}

#[test]
fn the_fix_is_the_smallest_change_and_avoids_look_alike_lookups() {
    for (verify, changed) in [("none", 1), ("look-alike", 2)] {
        let file = serde_json::json!({
            "strategy": { "name": "mine", "key": "per-attempt", "verify": verify, "maxAttempts": 4, "timeout": "10s",
                "backoff": "1s", "onRefused": "fail", "onExhausted": "escalate" },
            "fault": "none", "contract": "stripe-v1",
        });
        let advice = advise(&Scenario::from_json(&file.to_string()).expect("a scenario"), &NEVER);
        let Remedy::Policy(fix) = &advice.mend else { panic!("{}", advice.fix_summary()) };
        let changes = advise::changes(&advice.scenario, fix);
        assert_eq!(changes.len(), changed, "{changes:?}");
        assert!(changes[0].starts_with(SAVE_AND_RESEND), "{changes:?}");
        assert_eq!((fix.strategy.verify, fix.strategy.max_attempts.get()), (Verify::None, 4));
    }
}

/// The prevention for a run with a bad outcome.
#[expect(deprecated, reason = "a released function")]
fn prevented(run: &Scenario) -> Option<Prevention> {
    assert!(!simulate(run).expect("a short run").worst().is_honest(), "{}", run.name);
    advise::prevent::prevent(run, &NEVER)
}

#[test]
fn the_pinned_key_alone_prevents_all_seven_duplicates() {
    let is_duplicate = |run: &Scenario| simulate(run).expect("a short run").worst() == OutcomeKind::QuietDuplicate;
    let all: Vec<Scenario> = Scenario::presets().filter(is_duplicate).collect();
    assert_eq!(all.len(), 7);
    for run in effort::sampled(all, 3) {
        let Prevention { changes, run: fixed, swept } = prevented(&run).expect("the key");
        let strategy = Strategy { key: KeyPolicy::PerIntent, ..run.strategy.clone() };
        let same = Strategy { name: fixed.scenario().strategy.name.clone(), ..strategy };
        assert_eq!((&fixed.scenario().strategy, fixed.worst()), (&same, OutcomeKind::Right));
        assert!(changes.len() == 1 && changes[0].starts_with(SAVE_AND_RESEND), "{changes:?}");
        assert!(swept.is_right());
    }
}

/// Covers more faults than the bounds allow, a racy service, and a run too long to search.
#[test]
fn a_prevention_fixes_the_given_run() {
    let lost = |calls: u32| (1..=calls).map(|call| json!({"call": call, "response": "lose"})).collect::<Vec<_>>();
    let strategy = |key: &str, attempts: u32| json!({"key": key, "maxAttempts": attempts, "timeout": "10s"});
    let beneath = json!({"retries": 100, "timeout": "5s", "backoff": "1s", "repeatsKey": false});
    let endless = json!({"key": "none", "maxAttempts": 1000, "transport": beneath});
    let key = SAVE_AND_RESEND;
    for (run, change, summary) in effort::sampled(
        [
            (json!({"strategy": strategy("none", 6), "fault": lost(5)}), key, "1 charge. No duplicates in"),
            (
                json!({"strategy": strategy("none", 3), "fault": lost(2), "contract": {"inProgress": "both-run"}}),
                "Ask the service owner to claim the key",
                "1 charge. That is safe in all",
            ),
            (json!({"strategy": endless, "fault": "lost-ack"}), key, "1 charge. Other faults were not tried"),
        ],
        2,
    ) {
        let run = Scenario::from_json(&run.to_string()).expect("a scenario");
        let found = prevented(&run).expect("a change");
        assert!(
            found.changes[0].starts_with(change) && found.summary().contains(summary),
            "{:?} {}",
            found.changes,
            found.summary()
        );
        assert!(found.run.scenario().fault == run.fault && found.run.worst().is_honest());
    }
}

#[test]
#[ignore = "slow: searches the faults of up to three agents"]
fn a_prevention_names_the_agents_that_change() {
    let task = |id: &str| json!({"id": id, "tool": "t", "args": {}});
    let fault = json!([{"call": 2, "response": "lose"}, {"call": 3, "response": "lose"}]);
    for (first, changes) in [("pinned-intent-key", 1), ("naive-retry", 3)] {
        let others = ["b", "c"].map(|id| json!({"strategy": "naive-retry", "task": task(id)}));
        let run = json!({"strategy": first, "fault": fault, "others": others});
        let found = prevented(&Scenario::from_json(&run.to_string()).expect("a scenario")).expect("a change");
        assert_eq!(found.changes[0], "Give every agent the first agent's retry policy");
        assert_eq!((found.changes.len(), found.run.worst()), (changes, OutcomeKind::Right), "{:?}", found.changes);
        assert!(found.summary().contains("1 / 1 / 1 charges. "), "{}", found.summary());
    }
    let other = json!({"strategy": "pinned-intent-key", "task": task("b")});
    let run = json!({"strategy": "naive-retry", "fault": "lost-ack", "others": [other]});
    let found = prevented(&Scenario::from_json(&run.to_string()).expect("a scenario")).expect("a change");
    assert!(found.changes[0].starts_with(&format!("agent 1: {SAVE_AND_RESEND}")), "{:?}", found.changes);
}

#[test]
fn a_policy_that_is_always_refused_is_not_safe() {
    let scenario = default_scenario(Contract::preset("keyed").expect("a preset"));
    let scenario = answered(&answered(&scenario, "keys", "required"), "client-key", "none");
    let advice = advise(&scenario, &NEVER);
    assert!(!advice.is_safe() && advice.now.never_works.is_some(), "{}", advice.verdict());
    let Remedy::Policy(fix) = &advice.mend else { panic!("{}", advice.fix_summary()) };
    assert_eq!(fix.strategy.key, KeyPolicy::PerIntent);
    // Nor is it the least harmful policy.
    let both =
        [("keys", "required"), ("running", "both"), ("lookup", "no"), ("repeat", "conflict"), ("above", "restart")];
    let summary = |answers: &[(&str, &str)]| {
        let scenario =
            answers.iter().fold(default_scenario(Contract::default()), |of, (ask, answer)| answered(&of, ask, answer));
        self::advise(&narrowed(scenario), &NEVER)
    };
    let advice = summary(&both);
    assert!(!advice.is_recommendation_safe());
    assert_ne!(simulate(&advice.recommended()).expect("a short run").tally().charges, 0, "{}", advice.fix_summary());
    // The output names what the CI check leaves out.
    let text = report::advise::text(&summary(&[("keys", "no"), ("above", "restart")]), "mine.json");
    assert!(text.contains("The search leaves out copied requests"), "{text}");
}

#[test]
fn a_policy_that_depends_on_jitter_is_not_reported_as_never_working() {
    let transport =
        r#"{"retries": 1, "timeout": "5s", "backoff": {"first": "1m", "jitter": "full"}, "repeatsKey": true}"#;
    let strategy =
        format!(r#"{{"key": "per-intent", "maxAttempts": 1, "onExhausted": "escalate", "transport": {transport}}}"#);
    let contract = r#"{"processing": "5s", "inProgress": "wait"}"#;
    let text = format!(r#"{{"strategy": {strategy}, "fault": "none", "contract": {contract}}}"#);
    let judged = advise::judge(&Scenario::from_json(&text).expect("a scenario"), &NEVER);
    assert!(judged.is_safe() && judged.now.escalations > 0, "{}", judged.verdict());
    assert!(judged.verdict().contains("Not tested: more faults, other crashes"), "{}", judged.verdict());
}

#[test]
#[ignore = "slow: it judges a client"]
fn lookup_by_key_is_only_recommended_if_the_service_supports_it() {
    for contract in effort::sampled(Contract::all(), 5) {
        let by_key = contract.reads.by_key;
        let advice = advise(&default_scenario(contract), &NEVER);
        let fixed = advice.recommended();
        assert!(by_key || fixed.strategy.verify != Verify::ByKey, "{}: {}", fixed.contract.name, advice.fix_summary());
    }
}

#[test]
fn a_service_side_fix_comes_with_the_recipe_for_today() {
    for (contract, request, lifetime) in [
        ("github-create-issue", "add support for idempotency keys", "0s"),
        ("qonto", "keep keys for at least 2 hours", "1725s"),
    ] {
        let contract = Contract::preset(contract).expect("a preset");
        let advice = advise(&answered(&default_scenario(contract.clone()), "client-key", "per-attempt"), &NEVER);
        let summary = advice.fix_summary();
        let Remedy::Answers { answers, scenario, mend: fix } = &advice.mend else { panic!("{summary}") };
        assert!(answers.len() == 1 && answers[0].is_of_service() && position(&advice, request) > Some(0), "{summary}");
        assert!(advise::is_same_service(
            &answers[0].apply(&advice.scenario).expect("valid").contract,
            &scenario.contract
        ));
        assert!(advise::judge(&Scenario { strategy: fix.strategy.clone(), ..(**scenario).clone() }, &NEVER).is_safe());

        // Today's scenario keeps the service unchanged.
        let today = recommended_spec(&advice);
        assert_eq!(today.key_source().pin_options().map(|pin| pin.key_lifetime), lifetime.parse().ok());
        assert!(today.settings().contract == contract && !advice.is_recommendation_safe());
        assert!(advice.meanwhile.as_ref().is_some_and(|today| today.swept.wrongs < advice.now.wrongs), "{summary}");
        assert_eq!(
            advice.counterexample().expect("a run").fault.plan,
            Fault::preset("lost-ack").expect("a preset").plan
        );
    }
}

#[test]
fn a_client_that_times_out_too_soon_gets_a_longer_timeout() {
    let mut scenario = default_scenario(Contract::preset("stripe-v1").expect("a preset"));
    scenario.contract.processing = SimDuration::secs(100);
    let advice = advise(&narrowed(scenario), &NEVER);
    assert!(position(&advice, "Raise the timeout to 3 minutes 20 seconds").is_some(), "{}", advice.fix_summary());
    assert!(advice.is_recommendation_safe() && advise::judge(&advice.recommended(), &NEVER).is_safe());
    assert!(advice.meanwhile.is_none(), "a client-side fix exists");
}

#[test]
fn races_restarts_and_sdk_retries_are_taken_into_account() {
    let advice = |answers: &[(&str, &str)]| {
        let scenario = default_scenario(Contract::preset("keyed").expect("a preset"));
        advise(&narrowed(answers.iter().fold(scenario, |scenario, (ask, text)| answered(&scenario, ask, text))), &NEVER)
    };
    let racing = advice(&[("running", "both"), ("client-key", "per-intent")]);
    assert!(!racing.is_safe(), "{}", racing.verdict());
    let keyed = [("repeat", "conflict"), ("client-key", "per-intent")];
    let restarted = advice(&[&keyed[..], &[("lookup", "no"), ("above", "restart"), ("tries", "three-asks")]].concat());
    assert_ne!(
        advise::judge(&restarted.recommended(), &NEVER).now.never_works,
        Some(retryscope::trace::OutcomeKind::FalseFailure)
    );
    let resent = advice(&[&keyed[..], &[("waits", "sdk-no-key"), ("lookup", "no"), ("tries", "once-asks")]].concat());
    let summary = resent.fix_summary();
    assert!(summary.contains("Turn off the SDK's retries"), "{summary}");
}

#[test]
fn a_recommendation_works_without_faults_and_adds_no_restarts() {
    let answers = [("waits", "sdk-no-key"), ("above", "restart"), ("above", "queue"), ("tries", "once")];
    let cases = ["stripe-v1", "github-create-issue"].map(|contract| answers.map(|answer| (contract, answer)));
    for (contract, (asked, answer)) in effort::sampled(cases.into_iter().flatten().rev(), 6) {
        let contract = Contract::preset(contract).expect("a preset");
        let scenario = answered(&default_scenario(contract.clone()), asked, answer);
        let advice = advise(&scenario, &NEVER);
        let fixed = advice.recommended();
        let summary = advice.fix_summary();
        let named = format!("{}, {asked}={answer}: {summary}", contract.name);
        let run = recommended_spec(&advice).simulate().expect("a short run");
        assert!(run.tally().by_task[0] == 1 && run.worst().is_honest(), "{named}");
        assert!(fixed.strategy.crash.is_none() || scenario.strategy.crash.is_some(), "{named}");
        assert!(fixed.others.len() <= scenario.others.len(), "{named}");
        assert_eq!(contract.stores_keys(), advice.is_recommendation_safe(), "{named}");
    }
}

#[test]
fn harmful_policy_behavior_is_removed() {
    for case in effort::sampled([5, 12, 19], 3) {
        let run = advise::without_fault(&gallery::cases().nth(case - 1).expect("a case").1);
        let advice = advise(&run, &NEVER);
        let fixed = advice.recommended();
        let summary = advice.fix_summary();
        let change = [(5, "(pin the key)"), (12, "Report the saved outcome"), (19, "Drop the cache")]
            .map(|(of, change)| if of == case { change } else { "" })
            .concat();
        assert!(matches!(advice.mend, Remedy::Policy(_)) && summary.contains(&change), "{case}: {summary}");
        let Strategy { drift, on_timeout, memo, .. } = &fixed.strategy;
        assert!(drift.is_none() && *on_timeout != Reaction::Completed && *memo != SuccessCache::ByArguments, "{case}");
        assert_eq!((&fixed.others, &fixed.strategy.crash), (&run.others, &None), "{case}: {summary}");
        assert!(advise::judge(&fixed, &NEVER).is_safe(), "{case}: {summary}");
    }
}

#[test]
fn key_settings_of_a_service_without_keys_do_not_hide_the_fix() {
    let scenario = default_scenario(Contract::preset("github-create-issue").expect("a preset"));
    let scenario = answered(&answered(&scenario, "kept", "30m"), "running", "both");
    let advice = advise(&scenario, &NEVER);
    assert!(position(&advice, "add support for idempotency keys").is_some(), "{}", advice.fix_summary());
    assert_eq!(
        advice.recommended().contract.retention,
        scenario.contract.retention,
        "the file stays true to the service"
    );
}

#[test]
fn a_fix_can_need_two_service_changes() {
    let scenario = answered(&answered(&default_scenario(Contract::default()), "kept", "30m"), "running", "both");
    let advice = advise(&scenario, &NEVER);
    let summary = advice.fix_summary();
    let items = checklist::of(&advice);
    let first = position(&advice, "keep keys for at least 2 hours").expect("a request to the service");
    assert!(items[first + 1].contains("owner to lock the key"), "{summary}");
    assert!(summary.contains(&items[first..first + 2].join(" ")) && !advice.is_recommendation_safe(), "{summary}");
}

#[test]
#[ignore = "slow: it judges a client"]
fn a_slow_service_calls_for_a_longer_timeout_or_escalation() {
    let slow = narrowed(default_scenario(Contract { processing: SimDuration::secs(45), ..Contract::default() }));
    let waits = advise(&slow, &NEVER);
    let items = checklist::of(&waits);
    assert!(items.iter().any(|item| item.contains("Raise the timeout to 2 min")), "{items:?}");
    assert_eq!(waits.recommended().strategy.verify, Verify::None, "{}", waits.fix_summary());
    assert_eq!(items.iter().filter(|item| item.contains("SDK")).count(), 1, "summary once: {items:?}");
    let lock = Retention::For(SimDuration::secs(30));
    let advice = advise(&Scenario { contract: Contract { lock, ..slow.contract.clone() }, ..slow }, &NEVER);
    let summary = advice.fix_summary();
    assert!(summary.contains("Raise the timeout") && !summary.contains("Do not retry"), "{summary}");
}

#[test]
fn the_checklist_omits_items_that_do_not_apply() {
    let scenario = default_scenario(Contract::preset("stripe-v1").expect("a preset"));
    let once = answered(&answered(&scenario, "tries", "once-asks"), "client-key", "per-intent");
    let items = checklist::of(&advise(&once, &NEVER)).join(" ");
    // Even with one attempt, a restart sends the key again. A procedure that resends allows two sends.
    assert!(items.contains("under 23 hours old") && items.contains("Send at most 2 times in"), "{items}");
    assert!(!items.contains("owner"), "{items}");
    // File names are quoted for the shell.
    let line = report::advise::ci_line(&advise(&once, &NEVER), "my retries.json");
    assert!(line.starts_with("retryscope check 'my retries.json' && "), "{line}");
}

#[test]
fn the_screen_can_answer_judge_fix_and_play() {
    let mut app = opened("naive-retry", "none");
    app.update(Some(Action::Advise));
    let is_safe = |app: &mut App| {
        app.finish_tasks();
        app.advising().expect("open").told.latest.as_ref().expect("it is known").advice.is_safe()
    };
    assert!(!is_safe(&mut app));
    for _ in 0..5 {
        app.update(Some(Action::Move(Direction::Down)));
    }
    // Escalate after the last attempt, then return to the key.
    for direction in [Direction::Down, Direction::Down, Direction::Right, Direction::Up, Direction::Up] {
        app.update(Some(Action::Move(direction)));
    }
    // From none to per-attempt, per-run, hashed, per-intent; and back to per-run.
    for _ in 0..4 {
        app.update(Some(Action::Move(Direction::Right)));
    }
    assert!(is_safe(&mut app));
    app.update(Some(Action::Move(Direction::Left)));
    app.update(Some(Action::Move(Direction::Left)));
    assert!(!is_safe(&mut app));
    // The advice follows the question on key retention.
    app.update(Some(Action::Judge));
    app.update(Some(Action::Open));
    app.finish_tasks();
    let summary = Picture::of(&app, (100, 30)).text();
    assert!(summary.contains("Change the client (pin the key)"), "{summary}");
    // With the fix applied, it is safe.
    app.update(Some(Action::Judge));
    assert!(is_safe(&mut app));
    // Back at the key: on to none, and to per-attempt.
    app.update(Some(Action::Nth(5)));
    for _ in 0..2 {
        app.update(Some(Action::Move(Direction::Right)));
    }
    assert!(!is_safe(&mut app));
    app.update(Some(Action::Play));
    assert!(app.trace().kinds().into_iter().any(is_unsafe));
    assert!(app.player.playing, "and is played");
    app.update(Some(Action::Close));
    assert!(!is_safe(&mut app) && app.screen == Screen::Advice, "the answers are still there");
    // Opening another run prefills the answers from it.
    app.reload(Ok(opened("pinned-intent-key", "lost-ack").trace().scenario().clone()));
    assert_eq!(app.advising().expect("open").scenario().strategy.name.as_str(), "pinned-intent-key");
    assert!(is_safe(&mut app));
}

fn retryscope(args: &[&str]) -> (String, String, Option<i32>) {
    let out = support::program().args(args).output().expect("a program");
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("text");
    (text(out.stdout), text(out.stderr), out.status.code())
}

#[test]
fn the_printed_advice_has_a_checklist_a_counterexample_and_a_working_ci_command() {
    let file = std::env::temp_dir().join(format!("retryscope-advise-{}.json", std::process::id()));
    let index = file.to_str().expect("a plain path");
    let args = ["advise", "--answer", "client-key=per-attempt", "--format", "markdown", "--scenario-out", index];
    let (text, err, status) = retryscope(&args);
    assert_eq!((status, err.as_str()), (Some(1), ""));
    for part in ["- [ ] ", "## Counterexample", "quiet duplicate", "```json", "retryscope explore"] {
        assert!(text.contains(part), "{part}: {text}");
    }
    // The CI command passes for the saved file.
    let statuses = || -> Vec<_> {
        let commands = text.lines().filter_map(|line| line.strip_prefix("retryscope "));
        commands.map(|command| retryscope(&command.split(' ').collect::<Vec<_>>()).2).collect()
    };
    assert_eq!(statuses(), [Some(0); 2]);
    // It fails if the policy goes back to reporting "failed".
    std::fs::write(&file, r#"{"strategy": {"key": "per-intent"}, "fault": "none"}"#).expect("a file");
    assert_eq!(statuses(), [Some(0), Some(1)]);
    let (_, err, status) = retryscope(&args);
    assert!(status == Some(2) && err.contains("the file already exists"), "{err}");
    std::fs::remove_file(&file).expect("the file");
    // Without a client-side fix, the CI command comes with a warning.
    let (text, ..) = retryscope(&[
        "advise",
        "--answer",
        "keys=no",
        "--answer",
        "above=restart",
        "--answer",
        "lookup=no",
        "--format",
        "markdown",
    ]);
    assert!(text.contains("The search leaves out copied requests"), "{text}");
    // The order of the answers does not matter.
    let answers = ["--answer", "looks=by-key", "--answer", "client-key=per-intent", "--answer", "tries=three-asks"];
    let (json, _, status) = retryscope(&[&["advise", "--format", "json"], &answers[..]].concat());
    let form: serde_json::Value = serde_json::from_str(&json).expect("JSON");
    assert_eq!((status, &form["safe"], &form["answers"]["client-key"]), (Some(0), &true.into(), &"per-intent".into()));
    // Assumed answers never fail the command.
    let (text, _, status) = retryscope(&["advise"]);
    assert!(status == Some(0) && text.contains("twice\nNo answers were given"), "{text}");
    assert!(text.contains("retryscope check retries.json"), "the text has the CI command, too: {text}");
    let (_, err, _) = retryscope(&["advise", "--answer", "looks=by-key"]);
    assert!(err.contains("try adding --answer client-key=pinned"), "{err}");
    let (_, err, status) = retryscope(&["advise", "--answer", "client-key=\u{1b}[31m"]);
    assert_eq!(status, Some(2));
    assert!(
        err.contains("allowed: none, per-attempt, per-run, hashed, per-intent") && !err.contains('\u{1b}'),
        "{err}"
    );
}

fn with_strategy(strategy: &serde_json::Value) -> Scenario {
    Scenario::from_json(&json!({ "strategy": strategy, "fault": "none" }).to_string()).expect("a scenario")
}

#[test]
fn the_report_after_the_last_attempt_is_checked_for_any_number_of_attempts() {
    for attempts in effort::sampled([1, 2, 3, 5, 10, 20], 3) {
        for (report, expected) in [
            ("fail", Some(OutcomeKind::FalseFailure)),
            ("completed", Some(OutcomeKind::FalseSuccess)),
            ("escalate", None),
        ] {
            let scenario =
                with_strategy(&json!({ "key": "per-intent", "maxAttempts": attempts, "onExhausted": report }));
            let advice = advise::judge(&scenario, &NEVER);
            let outcome = advice.counterexample().map(|run| simulate(&run).expect("a short run").worst());
            assert_eq!((outcome, advice.is_safe()), (expected, expected.is_none()), "{attempts} then {report}");
        }
    }
}

#[test]
fn problems_that_need_many_faults_or_another_reaction_are_found_and_fixed() {
    let drift = json!({ "fromAttempt": 5, "keyFollows": true, "args": { "amountCents": 1 } });
    for strategy in effort::sampled(
        [
            json!({ "key": "per-intent", "maxAttempts": 5, "onExhausted": "escalate", "drift": drift }),
            json!({ "key": "per-intent", "onExhausted": "escalate", "verify": "look-alike", "onUnverified": "completed" }),
            json!({ "key": "per-intent", "onExhausted": "escalate", "onTimeout": "fail" }),
            json!({ "key": "per-intent", "verify": "look-alike", "onUnverified": "escalate" }),
        ],
        2,
    ) {
        let advice = advise(&with_strategy(&strategy), &NEVER);
        let run = simulate(&advice.counterexample().expect("a counterexample")).expect("a short run");
        assert!(!run.worst().is_honest(), "{strategy}");
        assert!(advise::judge(&advice.recommended(), &NEVER).is_safe(), "{strategy}");
    }
}

#[test]
fn saving_after_previewing_the_fix_keeps_the_original_answers() {
    let mut app = opened("naive-retry", "none");
    for action in [Action::Advise, Action::Judge, Action::Open, Action::Judge, Action::Export] {
        app.update(Some(action));
        app.finish_tasks();
    }
    let advice = app.advising().expect("open").advice_to_save().expect("advice");
    let fixed = advice.recommended().strategy;
    assert_eq!((fixed.key, fixed.on_exhausted), (KeyPolicy::PerIntent, OnExhausted::Escalate));
    let markdown = report::advise::markdown(advice, "retries.json");
    for part in ["- [ ] 1. Before sending, insert", "Report the saved outcome", "Your client sends no key."] {
        assert!(markdown.contains(part), "{part}\n{markdown}");
    }
}

#[test]
fn the_screen_lists_every_choice_of_the_current_question() {
    let mut app = opened("naive-retry", "none");
    app.update(Some(Action::Advise));
    app.finish_tasks();
    assert!(!Picture::of(&app, (200, 55)).text().contains("Not safe"), "nothing has been answered");
    for action in [Action::Nth(5), Action::Open, Action::Nth(0)] {
        app.update(Some(action));
    }
    for question in questions() {
        for size in effort::sampled([(60, 18), (80, 24), (200, 55)], 3) {
            let screen = Picture::of(&app, size).text();
            assert!(question.answers.iter().all(|answer| screen.contains(&format!(") {}", answer.say))), "{screen}");
            assert!(screen.contains("Not safe"), "{screen}");
        }
        app.update(Some(Action::Move(Direction::Down)));
    }
}

#[test]
fn a_key_hashed_from_reworded_arguments_is_not_safe_and_gets_the_recipe() {
    let start = answered(&default_scenario(Contract::default()), "tries", "three-asks");
    let hashed = answered(&start, "client-key", "hashed");
    let advice = advise(&hashed, &NEVER);
    assert_eq!(simulate(&advice.counterexample().expect("a run")).expect("a short run").ledger().len(), 2);
    let Remedy::Policy(fix) = &advice.mend else { panic!("{}", advice.fix_summary()) };
    assert_eq!(advise::changes(&hashed, fix), [SAVE_AND_RESEND, "A refusal ends the task as failed"]);
    // Any other answer about the key takes the rewording back.
    for key in ["none", "per-attempt", "per-run", "per-intent"] {
        assert_eq!(answered(&hashed, "client-key", key).strategy.drift, None, "{key}");
    }
    // A file's own changing arguments stay.
    let own = advise::without_fault(&gallery::cases().nth(4).expect("a case").1);
    assert!(answered(&own, "client-key", "per-intent").strategy.drift.is_some());
    assert_eq!(questions()[5].answer_text(&own), "a hash of arguments that change");
}

#[test]
fn a_claim_of_safety_names_a_reworded_retry_and_the_key_retention() {
    let summary = |answers: &[(&str, &str)]| {
        let start = default_scenario(Contract::default());
        let advice = advise(&answers.iter().fold(start, |of, (ask, answer)| answered(&of, ask, answer)), &NEVER);
        if advice.is_safe() { advice.verdict() } else { advice.fix_summary() }
    };
    let same_arguments = "Safe, if every retry has the first call's exact arguments";
    for (answers, parts) in [
        (&[][..], ["a restart and a reworded retry", "assumes that keys never expire."]),
        (&[("kept", "24h")], ["a restart and a reworded retry", "takes over 1 hour can outlive its key"]),
        (&[("client-key", "per-intent"), ("tries", "three-asks")], [same_arguments, "other crashes, reworded retries"]),
        (&[("client-key", "per-intent"), ("tries", "once-asks")], [same_arguments, "other crashes, reworded retries"]),
        (
            &[("client-key", "per-run"), ("tries", "three-asks"), ("above", "resume")],
            ["Safe, if no second worker", "never expire"],
        ),
    ] {
        let text = summary(answers);
        assert!(parts.iter().all(|part| text.contains(part)), "{text}");
    }
}

#[test]
#[ignore = "slow: it judges a client"]
fn every_command_that_recommends_a_fix_leads_to_the_starter() {
    for args in ["advise", "advise --details", "advise --format markdown", "explore --faults 1", "key --help"] {
        let (text, ..) = retryscope(&args.split(' ').collect::<Vec<_>>());
        let arguments = if args.starts_with("advise") { "the saved arguments" } else { "the first arguments" };
        assert!(text.contains(arguments) && text.contains("`retryscope starter"), "{args}: {text}");
        assert_eq!(text.contains("def once("), args.starts_with("advise --"), "{args}: {text}");
        assert!(!text.contains("fault plans") && !text.contains("derived"), "{args}: {text}");
    }
    // The recipe is not promised for a run that it does not correct.
    let (text, ..) = retryscope(&["explore", "--faults", "1", "--contract", "github-create-issue"]);
    assert!(text.contains("The service must honour idempotency keys"), "{text}");
    let lost = ["explore", "--outcomes", "response-lost", "--strategy", "naive-retry"];
    let (text, ..) = retryscope(&[&lost[..], &["--contract", "github-create-issue"]].concat());
    assert!(text.contains("send it once.") && !text.contains("Pin the key"), "{text}");
}

/// Every valid combination of the answers to these questions.
fn combinations(start: Scenario, ids: &[&str]) -> Vec<Scenario> {
    let asked = questions().into_iter().filter(|question| ids.contains(&question.id.as_str()));
    asked.fold(vec![start], |scenarios, question| {
        let answers = |scenario| question.answers.iter().filter_map(move |answer| answer.apply(scenario).ok());
        scenarios.iter().flat_map(answers).collect()
    })
}

fn may_resend_to(contract: &Contract) -> bool {
    contract.stores_keys() && contract.in_progress != InProgress::BothRun
}

static SERVICES: LazyLock<Vec<Scenario>> = LazyLock::new(|| {
    combinations(default_scenario(Contract::default()), &["keys", "kept", "repeat", "running", "lookup"])
});
static CLIENTS: LazyLock<Vec<Scenario>> = LazyLock::new(|| {
    combinations(default_scenario(Contract::default()), &["client-key", "looks", "tries", "waits", "above"])
});

/// Every service with every client. The recipe does not depend on a search, so one result stands in for all, and each
/// recipe is simulated once. A quick run takes a sample.
#[test]
fn for_all_answers_the_recipe_pins_the_key_and_survives_a_rewording_and_a_restart() {
    let services = &*SERVICES;
    let clients = &*CLIENTS;
    let now = advise::judge(&default_scenario(Contract::default()), &NEVER).now;
    let lost = Fault::preset("lost-ack").expect("a fault");

    let is_valid = |index: &usize| {
        let contract = services[index / clients.len()].contract.clone();
        let scenario = Scenario { contract: contract.clone(), ..clients[index % clients.len()].clone() };
        if scenario.check().is_err() {
            return false;
        }
        let advice = advise::Advice { scenario, now: now.clone(), mend: Remedy::None, meanwhile: None };
        let recipe = recommended_spec(&advice);
        let lifetime = recipe.key_source().pin_options().expect("a pinned key").key_lifetime;
        let is_in_time = contract.retention.limit().is_none_or(|kept| lifetime <= kept);
        assert!(is_in_time && lifetime.is_zero() != may_resend_to(&contract), "{:?}", advice.scenario);

        let restarted = recipe.with_fault(lost.clone()).edited(|parts| {
            parts.add_circumstance(CircumstanceKind::Restart.with_default_options(&parts.base_scenario));
        });
        let run = restarted.simulate().expect("a short run");
        assert!(recipe.rewording().is_some() && run.ledger().len() == 1, "{:?}", advice.scenario);
        assert!(run.worst().is_honest(), "{:?}", advice.scenario);
        true
    };
    let step = if effort::is_thorough() { 1 } else { 6_337 };
    let tried = (0..services.len() * clients.len()).into_par_iter().step_by(step).filter(is_valid).count();
    assert!(tried * step > 300_000, "{tried}");
}

/// Every kind of service, each with other clients, and the real search. A quick run takes a sample.
#[test]
fn advice_is_the_recipe_for_every_service_and_an_independent_search_confirms_it() {
    let services = &*SERVICES;
    let clients = &*CLIENTS;
    assert!(services.len() > 300 && clients.len() > 1_000);
    let step = if effort::is_thorough() { 5 } else { 503 };
    let mut confirmed = 0;
    for (index, service) in services.iter().enumerate().step_by(step) {
        let contract = service.contract.clone();
        let scenario = Scenario { contract: contract.clone(), ..clients[index * 379 % clients.len()].clone() };
        if scenario.check().is_err() || !advise::is_affordable(&scenario) {
            continue;
        }
        let advice = advise(&scenario, &NEVER);
        let summary = advice.fix_summary();
        if advice.is_safe() {
            continue;
        }

        let recipe = recommended_spec(&advice);
        let kept = if contract.stores_keys() { contract.retention.limit() } else { Some(SimDuration::ZERO) };
        let lifetime = recipe.key_source().pin_options().expect("a pinned key").key_lifetime;
        assert!(
            kept.is_none_or(|kept| lifetime <= kept) && lifetime.is_zero() != may_resend_to(&contract),
            "{summary}"
        );
        let strategy = &recipe.base_scenario().strategy;
        // A harness that resends gets the attempts of its SDK.
        let sdk = scenario.strategy.transport.as_ref().filter(|_| !lifetime.is_zero());
        let attempts = scenario.strategy.max_attempts.get() * sdk.map_or(1, |sdk| sdk.retries.get() + 1);
        assert!(strategy.max_attempts.get() == attempts && !strategy.verify.looks_alike(), "{summary}");
        assert!(!summary.contains("nothing goes wrong") && summary.matches(" runs").count() <= 2, "{summary}");
        let is_never_wrong = advice.meanwhile.as_ref().is_some_and(|today| today.swept.wrong.is_none());
        assert!(is_never_wrong || !matches!(advice.mend, Remedy::None), "{scenario:?}\n{summary}");

        let forbid = [&Forbid::USUAL[..], &[Forbid::Kind(OutcomeKind::FalseFailure)]].concat();
        let mut search = recipe.exploration(advise::bounds(recipe.base_scenario()), forbid);
        while search.advance(32, || false) {}
        assert!(!advice.is_recommendation_safe() || search.failure().is_none(), "{summary}");
        confirmed += 1;
    }
    assert!(confirmed > 0);
}

#[test]
fn a_service_without_keys_is_sent_to_once_until_it_has_changed() {
    let keyless = answered(&default_scenario(Contract::default()), "keys", "no");
    let services = combinations(keyless, &["lookup"]);
    let pairs = services.iter().flat_map(|service| {
        CLIENTS.iter().map(|client| Scenario { contract: service.contract.clone(), ..client.clone() })
    });
    let all: Vec<Scenario> = pairs.filter(|scenario| scenario.check().is_ok()).collect();
    assert!(all.len() > 3_000, "{}", all.len());
    // The steps for today do not depend on the results of a search. So one result stands in for all.
    let judged = advise::judge(&all[0], &NEVER);
    let faults = ["none", "lost-ack", "late-commit", "lost-request", "error-after", "unavailable"];
    let faults = faults.map(|name| Fault::preset(name).expect("a fault"));
    for scenario in effort::sampled(all, 397) {
        let meanwhile = Some(Fix { strategy: scenario.strategy.clone(), swept: judged.now.clone() });
        let advice = advise::Advice { scenario, now: judged.now.clone(), mend: Remedy::None, meanwhile };
        let steps = checklist::of(&advice);
        assert!(steps.iter().any(|step| step.contains("add support for idempotency keys")), "{steps:?}");
        assert!(steps.last().is_some_and(|step| step.ends_with("before you turn on retries.")), "{steps:?}");
        assert!(steps[1].starts_with("2. If that record already exists, send nothing"), "{steps:?}");
        assert!(!steps.concat().replace("ever resend", "").contains("esend"), "{steps:?}");
        let recipe = recommended_spec(&advice);
        for fault in &faults {
            let run = recipe.with_fault(fault.clone()).simulate().expect("a short run");
            let requests = run.messages().filter(|message| matches!(message.payload, Payload::Request { .. }));
            assert_eq!((requests.count(), run.worst().is_honest()), (1, true), "{:?}", run.scenario());
        }
    }
}

#[test]
fn a_correct_client_keeps_its_key_and_its_retries_if_keys_expire_early() {
    let answers = [("kept", "30m"), ("client-key", "per-intent"), ("tries", "three-asks")];
    let start = default_scenario(Contract::default());
    let advice = advise(&answers.iter().fold(start, |of, (ask, answer)| answered(&of, ask, answer)), &NEVER);
    let lines = advice.fix_lines();
    assert!(lines[1] == "Change the client (pin the key):" && lines[4].contains("under 28 minutes old"), "{lines:?}");
    assert!(lines.iter().any(|line| line.contains("keep keys for at least 2 hours")), "{lines:?}");
    assert_eq!(advice.recommended().strategy.max_attempts.get(), 3);
}

fn explored(name: &str, scenario: &serde_json::Value, options: &[&str]) -> (String, String, Option<i32>) {
    let file = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    std::fs::write(&file, scenario.to_string()).expect("a file");
    retryscope(&[&["explore", file.to_str().expect("a plain path")], options].concat())
}

#[test]
fn explore_names_the_scenarios_own_crash() {
    let crash = json!({ "at": "5s", "resumeAfter": "3h", "key": "kept", "progress": "lost" });
    let strategy = json!({ "key": "per-intent", "onExhausted": "escalate", "crash": crash });
    let file = json!({ "strategy": strategy, "fault": "none", "contract": { "retention": "15m" } });
    let (text, _, status) = explored("own-crash.json", &file, &["--calls", "2", "--faults", "1"]);
    assert!(status == Some(1) && text.contains("the agent crashes after 5 s and restarts 3 h later"), "{text}");
}

#[test]
fn explore_reports_a_known_duplicate_although_the_whole_search_is_too_large() {
    let strategy = json!({ "key": "per-intent", "maxAttempts": 5, "backoff": "5s", "onExhausted": "escalate" });
    let contract = json!({ "processing": "60s", "lock": "10s", "retention": "1h" });
    let (text, _, status) =
        explored("too-large.json", &json!({ "strategy": strategy, "fault": "none", "contract": contract }), &[]);
    assert!(
        status == Some(1)
            && text.contains("a response takes 64 s, but the client waits only 30 s")
            && text.contains("duplicate"),
        "{text}"
    );
}

#[test]
#[ignore = "slow: it judges a client"]
fn the_printed_advice_says_to_pin_the_key_once_and_repeats_no_line() {
    let all = combinations(default_scenario(Contract::default()), &["client-key", "kept"]);
    for scenario in effort::sampled(all, 11) {
        let advice = advise(&scenario, &NEVER);
        let items = checklist::of(&advice);
        assert_eq!(items.iter().filter(|item| item.starts_with("1. Before sending")).count(), 1, "{items:?}");

        for report in [report::advise::text(&advice, "a.json"), report::advise::markdown(&advice, "a.json")] {
            for step in SpecAdvice::from(&advice).ticket().procedure.client_steps {
                assert!(items.iter().any(|item| item.ends_with(&step)), "{step}\n{items:?}");
                assert_eq!(report.matches(&step).count(), 1, "{step}\n{report}");
            }
        }
    }
}

#[test]
fn judging_an_unsafe_policy_gives_no_safe_recommendation() {
    let naive = Scenario::from_json(r#"{"strategy": "naive-retry", "fault": "none"}"#).unwrap();
    assert!(!advise::judge(&naive, &NEVER).is_recommendation_safe());
}
