//! `advise`: the questions, the verdict, the fix and the saved files.

use std::sync::LazyLock;

use rayon::prelude::*;
use retryscope::model::by_name::Preset;
use retryscope::model::circumstance::CircumstanceKind;
use retryscope::model::contract::{InProgress, Retention};
use retryscope::model::spec::RunSpec;
use retryscope::model::strategy::{Attempts, OnExhausted, Reaction, SuccessCache, Verify};
use retryscope::model::{Contract, Fault, Scenario, SimDuration, Strategy, gallery};
use retryscope::search::fix::{NEVER, is_unsafe};
use retryscope::search::{Bounds, Forbid};
use retryscope::sim::simulate;
use retryscope::trace::{OutcomeKind, Payload};
use retryscope_core::advise::questionnaire::{
    all_questions, answer_index_in, answer_text_in, is_same_service, spec_with_answers,
};
use retryscope_core::advise::{self, Advice, Question, Remedy, default_scenario};
use retryscope_core::report::advise as advice_report;
use retryscope_core::report::outline::ReportLength;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::keys::{Action, Direction};
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::theme::Appearance;
use retryscope_screen::widgets::picture::Picture;
use serde_json::json;

use crate::support::{self, effort};

fn advise(scenario: &Scenario) -> Advice {
    Advice::advise(&RunSpec::from_scenario(scenario.clone()), &NEVER)
}

fn judge(scenario: &Scenario) -> Advice {
    Advice::judge(&RunSpec::from_scenario(scenario.clone()), &NEVER)
}

/// Advice whose results were not searched for this scenario.
fn without_remedy(stand_in: &Advice, scenario: Scenario) -> Advice {
    let mut advice = stand_in.for_equivalent_run(RunSpec::from_scenario(scenario));
    advice.remedy = Remedy::None;
    advice
}

/// The recommended strategy, which must be enough to make the client safe.
fn fixed_strategy(advice: &Advice) -> Strategy {
    assert!(matches!(advice.remedy, Remedy::Policy(_)), "{}", fix_summary(advice));
    advice.recommended_spec().settings().strategy.clone()
}

fn with_fixed_service(advice: &Advice) -> RunSpec {
    advice.changes().expect("changes").spec_with_all_changes()
}

fn is_safe_when_judged_again(advice: &Advice) -> bool {
    Advice::judge(&advice.recommended_spec(), &NEVER).is_safe()
}

fn verdict(advice: &Advice) -> String {
    advice.verdict_lines().join(" ")
}

fn fix_summary(advice: &Advice) -> String {
    advice.ticket().fix_lines("").join(" ")
}

/// The questions without the answer `pinned`, which `Answer::apply` only approximates.
fn questions() -> Vec<Question> {
    let mut questions = all_questions();
    for question in &mut questions {
        question.answers.retain(|answer| answer.id.as_str() != "pinned");
    }
    questions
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
    applied(given, scenario).expect("a valid answer")
}

/// The answer counts as a known fact, so a changed service cites no source and has no guessed retention.
fn applied(answer: &advise::Answer, scenario: &Scenario) -> Option<Scenario> {
    let run = spec_with_answers(&RunSpec::from_scenario(scenario.clone()), &[answer]).ok()?;
    let mut changed = run.base_scenario().clone();
    let is_unchanged = is_same_service(&changed.contract, &scenario.contract);
    changed.contract.source = scenario.contract.source.clone().filter(|_| is_unchanged);
    Some(changed)
}

fn recommended(advice: &Advice) -> Scenario {
    advice.recommended_spec().settings().clone()
}

/// The index of the first item of the checklist that has these words.
fn position(advice: &Advice, words: &str) -> Option<usize> {
    advice.ticket().checklist().iter().position(|item| item.contains(words))
}

#[test]
fn every_answer_reads_back_as_given_under_every_contract() {
    let all = questions();
    assert_eq!(all.len(), 10);
    for contract in effort::sampled(Contract::all(), 4) {
        for question in &all {
            for (n, answer) in question.answers.iter().enumerate() {
                let applied = applied(answer, &default_scenario(contract.clone()));
                if (question.id.as_str(), answer.id.as_str()) == ("verify", "by-key") {
                    assert!(applied.is_none(), "a client without a key cannot look it up");
                    continue;
                }
                let run = RunSpec::from_scenario(applied.expect("a valid answer"));
                assert_eq!(answer_index_in(question, &run), Some(n), "{} {} {}", contract.name, question.id, answer.id);
            }
        }
    }
}

#[test]
fn a_preset_contract_keeps_its_name_until_an_answer_changes_it() {
    let stripe = default_scenario(Contract::preset("stripe-v1").expect("a preset"));
    assert_eq!(questions()[1].answer_text(&stripe), "24 hours");
    let other = answered(&stripe, "retention", "30d");
    assert_eq!(other.contract.name.as_str(), "your-service");
    // Changing an answer and changing it back restores the name.
    let mut app = App::new(&stripe, LessonState::built_in(), Appearance::default()).expect("a short run");
    app.perform(Action::Advise);
    let named = |app: &App| app.advice_state().expect("open").spec().base_scenario().contract == stripe.contract;
    for (key, is_named) in [(Direction::Down, true), (Direction::Right, false), (Direction::Left, true)] {
        app.perform(Action::Move(key));
        assert_eq!(named(&app), is_named, "{key:?}");
    }
    // 7 days is not among the choices.
    let adyen = default_scenario(Contract::preset("adyen").expect("a preset"));
    assert_eq!(questions()[1].answer_text(&adyen), "7 days");
}

#[test]
#[ignore = "slow: it runs two exhaustive searches for each case"]
fn the_verdict_and_the_fix_agree_with_a_deeper_exhaustive_search() {
    let explored = |spec: &RunSpec| {
        let bounds = Bounds { calls: 3, faults: 3, ..Bounds::default() };
        spec.exploration(bounds, [&Forbid::USUAL[..], &[Forbid::Kind(OutcomeKind::FalseFailure)]].concat()).finish()
    };
    let cases = [
        ("keyed", &[("client-key", "none")][..]),
        ("stripe-v1", &[("client-key", "per-attempt"), ("attempts", "3-then-escalate")]),
        ("keyed", &[("client-key", "per-intent")]),
        ("keyed", &[("client-key", "per-run"), ("restarts", "state-lost")]),
        ("github-create-issue", &[("verify", "by-arguments")]),
    ];
    for (contract, answers) in cases {
        let scenario = default_scenario(Contract::preset(contract).expect("a preset"));
        let scenario = answers.iter().fold(scenario, |scenario, (ask, text)| answered(&scenario, ask, text));
        let advice = advise(&scenario);
        let found = explored(advice.spec());
        assert_eq!(advice.is_safe(), found.forbidden == 0, "{contract} {answers:?}");
        if let Some(wrong) = advice.counterexample() {
            let run = wrong.simulate().expect("a short run");
            assert!(!run.worst().is_honest());
            assert_eq!(Some(wrong.settings().fault.plan.len()), found.smallest.map(|smallest| smallest.plan.len()));
        }
        match &advice.remedy {
            Remedy::Policy(_) => {
                let found = explored(&advice.recommended_spec());
                assert_eq!(found.forbidden, 0, "{}", fix_summary(&advice));
            }
            Remedy::Service => {
                let found = explored(&with_fixed_service(&advice));
                assert_eq!(found.forbidden, 0, "{}", fix_summary(&advice));
            }
            Remedy::Unneeded => assert!(advice.is_safe()),
            Remedy::None => panic!("{contract} {answers:?}: {}", fix_summary(&advice)),
        }
    }
}

/// An SDK absorbs two lost responses, after which the client still retries with a new key.
#[test]
fn sdk_retries_do_not_hide_an_unsafe_client() {
    let cases = [
        ("sdk-retries-with-key", "per-attempt", false),
        ("sdk-retries-without-key", "per-attempt", false),
        ("sdk-retries-with-key", "per-intent", true),
    ];
    for (waits, key, is_safe) in effort::sampled(cases, 2) {
        let scenario = default_scenario(Contract::preset("keyed").expect("a preset"));
        let scenario = answered(&scenario, "attempts", "3-then-escalate");
        let advice = advise(&answered(&answered(&scenario, "client-key", key), "timeout", waits));
        assert_eq!(advice.is_safe(), is_safe, "{waits} {key}: {}", verdict(&advice));
        if is_safe {
            continue;
        }
        assert!(fixed_strategy(&advice).key.pin_options().is_some(), "{waits}: {}", fix_summary(&advice));
        let bounds = Bounds { faults: if effort::is_thorough() { 3 } else { 2 }, ..Bounds::default() };
        let found = advice.recommended_spec().exploration(bounds, Forbid::USUAL.to_vec()).finish();
        assert_eq!(found.forbidden, 0, "the deeper search disagrees: {}", fix_summary(&advice));
    }
}

#[test]
fn the_fix_keeps_the_attempts_and_avoids_look_alike_lookups() {
    for verify in ["none", "look-alike"] {
        let file = serde_json::json!({
            "strategy": { "name": "mine", "key": "per-attempt", "verify": verify, "maxAttempts": 4, "timeout": "10s",
                "backoff": "1s", "onRefused": "fail", "onExhausted": "escalate" },
            "fault": "none", "contract": "stripe-v1",
        });
        let advice = advise(&Scenario::from_json(&file.to_string()).expect("a scenario"));
        let fixed = fixed_strategy(&advice);
        let steps = advice.ticket().checklist();
        assert!(steps[0].starts_with("1. Before sending"), "{steps:?}");
        assert_eq!((fixed.verify, fixed.max_attempts.get()), (Verify::None, 4));
    }
}

#[test]
fn the_recommended_client_prevents_all_seven_duplicates() {
    let is_duplicate = |run: &Scenario| simulate(run).expect("a short run").worst() == OutcomeKind::QuietDuplicate;
    let all: Vec<Scenario> = Scenario::presets().filter(is_duplicate).collect();
    assert_eq!(all.len(), 7);
    for run in effort::sampled(all, 7) {
        let fixed = advise(&run).recommended_spec().with_fault(run.fault.clone());

        assert_eq!(fixed.simulate().expect("a short run").worst(), OutcomeKind::Right, "{}", run.name);
    }
}

#[test]
#[ignore = "slow: it gives advice for three policies"]
fn a_policy_that_is_always_refused_is_not_safe() {
    let scenario = default_scenario(Contract::preset("keyed").expect("a preset"));
    let scenario = answered(&answered(&scenario, "keys", "required"), "client-key", "none");
    let advice = advise(&scenario);
    assert!(!advice.is_safe() && advice.current.never_works.is_some(), "{}", verdict(&advice));
    let fixed = fixed_strategy(&advice);
    assert!(fixed.key.pin_options().is_some());
    // Nor is it the least harmful policy.
    let both = [
        ("keys", "required"),
        ("concurrent", "both-run"),
        ("lookup", "no"),
        ("repeat", "conflict"),
        ("restarts", "state-lost"),
    ];
    let summary = |answers: &[(&str, &str)]| {
        let scenario =
            answers.iter().fold(default_scenario(Contract::default()), |of, (ask, answer)| answered(&of, ask, answer));
        advise(&narrowed(scenario))
    };
    let advice = summary(&both);
    assert!(!advice.is_recommendation_safe());
    assert_ne!(
        advice.recommended_spec().simulate().expect("a short run").tally().charges,
        0,
        "{}",
        fix_summary(&advice)
    );
    // The output names what the CI check leaves out.
    let text =
        advice_report::text(&summary(&[("keys", "no"), ("restarts", "state-lost")]), "mine.json", ReportLength::Full);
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
    let judged = judge(&Scenario::from_json(&text).expect("a scenario"));
    assert!(judged.is_safe() && judged.current.escalations > 0, "{}", verdict(&judged));
    assert!(verdict(&judged).contains("Not tested: more faults, other crashes"), "{}", verdict(&judged));
}

#[test]
#[ignore = "slow: it judges a client"]
fn lookup_by_key_is_only_recommended_if_the_service_supports_it() {
    for contract in effort::sampled(Contract::all(), 5) {
        let by_key = contract.reads.by_key;
        let advice = advise(&default_scenario(contract));
        let fixed = recommended(&advice);
        assert!(by_key || fixed.strategy.verify != Verify::ByKey, "{}: {}", fixed.contract.name, fix_summary(&advice));
    }
}

#[test]
fn a_service_side_fix_comes_with_the_recipe_for_today() {
    for (contract, request, lifetime) in [
        ("github-create-issue", "add support for idempotency keys", "0s"),
        ("qonto", "keep keys for at least 2 hours", "1725s"),
    ] {
        let contract = Contract::preset(contract).expect("a preset");
        let advice = advise(&answered(&default_scenario(contract.clone()), "client-key", "per-attempt"));
        let summary = fix_summary(&advice);
        assert!(matches!(advice.remedy, Remedy::Service) && position(&advice, request) > Some(0), "{summary}");
        assert!(Advice::judge(&with_fixed_service(&advice), &NEVER).is_safe());

        // Today's scenario keeps the service unchanged.
        let today = advice.recommended_spec();
        assert_eq!(today.key_source().pin_options().map(|pin| pin.key_lifetime), lifetime.parse().ok());
        assert!(today.settings().contract == contract && !advice.is_recommendation_safe());
        assert!(advice.stopgap.as_ref().is_some_and(|today| today.wrongs < advice.current.wrongs), "{summary}");
        assert_eq!(
            advice.counterexample().expect("a run").settings().fault.plan,
            Fault::preset("lost-ack").expect("a preset").plan
        );
    }
}

#[test]
fn a_client_that_times_out_too_soon_gets_a_longer_timeout() {
    let mut scenario = default_scenario(Contract::preset("stripe-v1").expect("a preset"));
    scenario.contract.processing = SimDuration::secs(100);
    let advice = advise(&narrowed(scenario));
    assert!(position(&advice, "Raise the timeout to 3 minutes 20 seconds").is_some(), "{}", fix_summary(&advice));
    assert!(advice.is_recommendation_safe() && is_safe_when_judged_again(&advice));
    assert!(advice.stopgap.is_none(), "a client-side fix exists");
}

#[test]
#[ignore = "slow: it gives advice for three policies"]
fn races_restarts_and_sdk_retries_are_taken_into_account() {
    let advice = |answers: &[(&str, &str)]| {
        let scenario = default_scenario(Contract::preset("keyed").expect("a preset"));
        advise(&narrowed(answers.iter().fold(scenario, |scenario, (ask, text)| answered(&scenario, ask, text))))
    };
    let racing = advice(&[("concurrent", "both-run"), ("client-key", "per-intent")]);
    assert!(!racing.is_safe(), "{}", verdict(&racing));
    let keyed = [("repeat", "conflict"), ("client-key", "per-intent")];
    let restarted = advice(
        &[&keyed[..], &[("lookup", "no"), ("restarts", "state-lost"), ("attempts", "3-then-escalate")]].concat(),
    );
    assert_ne!(
        Advice::judge(&restarted.recommended_spec(), &NEVER).current.never_works,
        Some(retryscope::trace::OutcomeKind::FalseFailure)
    );
    let resent = advice(
        &[&keyed[..], &[("timeout", "sdk-retries-without-key"), ("lookup", "no"), ("attempts", "1-then-escalate")]]
            .concat(),
    );
    let summary = fix_summary(&resent);
    assert!(summary.contains("Turn off the SDK's retries"), "{summary}");
}

#[test]
fn a_recommendation_works_without_faults_and_adds_no_restarts() {
    let answers = [
        ("timeout", "sdk-retries-without-key"),
        ("restarts", "state-lost"),
        ("restarts", "queue"),
        ("attempts", "1-then-fail"),
    ];
    let cases = ["stripe-v1", "github-create-issue"].map(|contract| answers.map(|answer| (contract, answer)));
    for (contract, (asked, answer)) in effort::sampled(cases.into_iter().flatten().rev(), 8) {
        let contract = Contract::preset(contract).expect("a preset");
        let scenario = answered(&default_scenario(contract.clone()), asked, answer);
        let advice = advise(&scenario);
        let fixed = recommended(&advice);
        let summary = fix_summary(&advice);
        let named = format!("{}, {asked}={answer}: {summary}", contract.name);
        let run = advice.recommended_spec().simulate().expect("a short run");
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
        let advice = advise(&run);
        let fixed = recommended(&advice);
        let summary = fix_summary(&advice);
        let change = [(5, "(pin the key)"), (12, "Report the saved outcome"), (19, "Drop the cache")]
            .map(|(of, change)| if of == case { change } else { "" })
            .concat();
        assert!(matches!(advice.remedy, Remedy::Policy(_)) && summary.contains(&change), "{case}: {summary}");
        let Strategy { key, on_timeout, memo, .. } = &fixed.strategy;
        assert!(
            key.pin_options().is_some() && *on_timeout != Reaction::Completed && *memo != SuccessCache::ByArguments,
            "{case}"
        );
        let others = &advice.recommended_spec().base_scenario().others.clone();
        assert_eq!((others, &fixed.strategy.crash), (&run.others, &None), "{case}: {summary}");
        assert!(is_safe_when_judged_again(&advice), "{case}: {summary}");
    }
}

#[test]
fn key_settings_of_a_service_without_keys_do_not_hide_the_fix() {
    let scenario = default_scenario(Contract::preset("github-create-issue").expect("a preset"));
    let scenario = answered(&answered(&scenario, "retention", "not-sure"), "concurrent", "both-run");
    let advice = advise(&scenario);
    assert!(position(&advice, "add support for idempotency keys").is_some(), "{}", fix_summary(&advice));
    assert_eq!(
        recommended(&advice).contract.retention,
        scenario.contract.retention,
        "the file stays true to the service"
    );
}

#[test]
fn a_fix_can_need_two_service_changes() {
    let scenario =
        answered(&answered(&default_scenario(Contract::default()), "retention", "not-sure"), "concurrent", "both-run");
    let advice = advise(&scenario);
    let summary = fix_summary(&advice);
    let items = advice.ticket().checklist();
    let first = position(&advice, "keep keys for at least 2 hours").expect("a request to the service");
    assert!(items[first + 1].contains("owner to lock the key"), "{summary}");
    assert!(summary.contains(&items[first..first + 2].join(" ")) && !advice.is_recommendation_safe(), "{summary}");
}

#[test]
#[ignore = "slow: it judges a client"]
fn a_slow_service_calls_for_a_longer_timeout_or_escalation() {
    let slow = narrowed(default_scenario(Contract { processing: SimDuration::secs(45), ..Contract::default() }));
    let waits = advise(&slow);
    let items = waits.ticket().checklist();
    assert!(items.iter().any(|item| item.contains("Raise the timeout to 2 min")), "{items:?}");
    assert_eq!(recommended(&waits).strategy.verify, Verify::None, "{}", fix_summary(&waits));
    assert_eq!(items.iter().filter(|item| item.contains("SDK")).count(), 1, "summary once: {items:?}");
    let lock = Retention::For(SimDuration::secs(30));
    let advice = advise(&Scenario { contract: Contract { lock, ..slow.contract.clone() }, ..slow });
    let summary = fix_summary(&advice);
    assert!(summary.contains("Raise the timeout") && !summary.contains("Do not retry"), "{summary}");
}

#[test]
fn the_checklist_omits_items_that_do_not_apply() {
    let scenario = default_scenario(Contract::preset("stripe-v1").expect("a preset"));
    let once = answered(&answered(&scenario, "attempts", "1-then-escalate"), "client-key", "per-intent");
    let items = advise(&once).ticket().checklist().join(" ");
    // Even with one attempt, a restart sends the key again. A procedure that resends allows two sends.
    assert!(items.contains("under 23 hours old") && items.contains("Send at most 2 times in"), "{items}");
    assert!(!items.contains("owner"), "{items}");
    // File names are quoted for the shell.
    let report = advice_report::markdown(&advise(&once), "my retries.json");
    assert!(report.contains("retryscope check 'my retries.json'"), "{report}");
}

#[test]
#[ignore = "slow: it waits for a search after each answer"]
fn the_screen_can_answer_judge_fix_and_play() {
    let mut app = opened("naive-retry", "none");
    app.perform(Action::Advise);
    let is_safe = |app: &mut App| {
        app.finish_tasks();
        app.advice_state().expect("open").search.latest.as_ref().expect("it is known").advice.is_safe()
    };
    assert!(!is_safe(&mut app));
    for _ in 0..5 {
        app.perform(Action::Move(Direction::Down));
    }
    // Escalate after the last attempt, then return to the key.
    for direction in [Direction::Down, Direction::Down, Direction::Right, Direction::Up, Direction::Up] {
        app.perform(Action::Move(direction));
    }
    // From none to per-attempt, per-run, hashed, per-intent; and back to per-run.
    for _ in 0..4 {
        app.perform(Action::Move(Direction::Right));
    }
    assert!(is_safe(&mut app));
    app.perform(Action::Move(Direction::Left));
    app.perform(Action::Move(Direction::Left));
    assert!(!is_safe(&mut app));
    // The advice follows the question on key retention.
    app.perform(Action::Check);
    app.perform(Action::Move(Direction::Left));
    app.perform(Action::Open);
    app.finish_tasks();
    let summary = Picture::of(&app, (100, 30)).text();
    assert!(summary.contains("Change the client (pin the key)"), "{summary}");
    // With the fix applied, it is safe.
    app.perform(Action::Check);
    assert!(is_safe(&mut app));
    // Back at the key: on to none, and to per-attempt.
    app.perform(Action::Nth(5));
    for _ in 0..2 {
        app.perform(Action::Move(Direction::Right));
    }
    assert!(!is_safe(&mut app));
    app.perform(Action::Play);
    assert!(app.trace().kinds().into_iter().any(is_unsafe));
    assert!(app.player().playing, "and is played");
    app.perform(Action::Close);
    assert!(!is_safe(&mut app) && app.drawn_screen() == Screen::Advice, "the answers are still there");
    // Opening another run prefills the answers from it.
    app.reload_spec(Ok(opened("pinned-intent-key", "lost-ack").trace().spec().clone()));
    assert_eq!(app.advice_state().expect("open").spec().base_scenario().strategy.name.as_str(), "pinned-intent-key");
    assert!(is_safe(&mut app));
}

fn retryscope(args: &[&str]) -> (String, String, Option<i32>) {
    let out = support::program().args(args).output().expect("a program");
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("text");
    (text(out.stdout), text(out.stderr), out.status.code())
}

#[test]
#[ignore = "slow: it gives advice five times, and runs its commands for CI"]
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
        "restarts=state-lost",
        "--answer",
        "lookup=no",
        "--format",
        "markdown",
    ]);
    assert!(text.contains("The search leaves out copied requests"), "{text}");
    // The order of the answers does not matter.
    let answers =
        ["--answer", "verify=by-key", "--answer", "client-key=per-intent", "--answer", "attempts=3-then-escalate"];
    let (json, _, status) = retryscope(&[&["advise", "--format", "json"], &answers[..]].concat());
    let form: serde_json::Value = serde_json::from_str(&json).expect("JSON");
    assert_eq!((status, &form["safe"], &form["answers"]["client-key"]), (Some(0), &true.into(), &"per-intent".into()));
    // Assumed answers never fail the command.
    let (text, _, status) = retryscope(&["advise"]);
    assert!(status == Some(0) && text.contains("twice\nNo answers were given"), "{text}");
    assert!(text.contains("retryscope check retries.json"), "the text has the CI command, too: {text}");
    let (_, err, _) = retryscope(&["advise", "--answer", "verify=by-key"]);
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
            let advice = judge(&scenario);
            let outcome = advice.counterexample().map(|run| run.simulate().expect("a short run").worst());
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
        4,
    ) {
        let advice = advise(&with_strategy(&strategy));
        let run = advice.counterexample().expect("a counterexample").simulate().expect("a short run");
        assert!(!run.worst().is_honest(), "{strategy}");
        assert!(is_safe_when_judged_again(&advice), "{strategy}");
    }
}

#[test]
fn saving_after_previewing_the_fix_keeps_the_original_answers() {
    let mut app = opened("naive-retry", "none");
    for action in [Action::Advise, Action::Check, Action::Open, Action::Check, Action::Save] {
        app.perform(action);
        app.finish_tasks();
    }
    let advice = app.advice_to_save().expect("advice");
    let fixed = recommended(&advice).strategy;
    assert!(fixed.key.pin_options().is_some());
    assert_eq!(fixed.on_exhausted, OnExhausted::Escalate);
    let markdown = advice_report::markdown(&advice, "retries.json");
    for part in ["- [ ] 1. Before sending, insert", "Report the saved outcome", "Your client sends no key."] {
        assert!(markdown.contains(part), "{part}\n{markdown}");
    }
}

#[test]
fn the_screen_lists_every_choice_of_the_current_question() {
    let mut app = opened("naive-retry", "none");
    app.perform(Action::Advise);
    app.finish_tasks();
    assert!(!Picture::of(&app, (200, 55)).text().contains("Not safe"), "nothing has been answered");
    for action in [Action::Nth(5), Action::Open, Action::Nth(0)] {
        app.perform(action);
    }
    for question in questions() {
        for size in effort::sampled([(60, 18), (80, 24), (200, 55)], 3) {
            let screen = Picture::of(&app, size).text();
            assert!(question.answers.iter().all(|answer| screen.contains(&format!(") {}", answer.say))), "{screen}");
            assert!(screen.contains("Not safe"), "{screen}");
        }
        app.perform(Action::Move(Direction::Down));
    }
}

#[test]
fn a_key_hashed_from_reworded_arguments_is_not_safe_and_gets_the_recipe() {
    let start = answered(&default_scenario(Contract::default()), "attempts", "3-then-escalate");
    let hashed = answered(&start, "client-key", "hashed");
    let advice = advise(&hashed);
    assert_eq!(advice.counterexample().expect("a run").simulate().expect("a short run").ledger().len(), 2);
    let fixed = fixed_strategy(&advice);
    assert!(fixed.key.pin_options().is_some());
    // A saved file may state the same answer as a drift, which any other answer about the key takes back.
    let drift = json!({ "fromAttempt": 2, "args": { "description": "reworded by the model" }, "keyFollows": true });
    let saved = json!({ "strategy": { "key": "per-intent", "drift": drift }, "fault": "none" });
    let saved = RunSpec::from_json(&saved.to_string()).expect("a valid file");
    let question = questions().into_iter().find(|question| question.id == "client-key").expect("a question");
    assert_eq!(answer_text_in(&question, &saved), "a hash of the model's arguments");
    let hashed = saved.base_scenario().clone();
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
        let advice = advise(&answers.iter().fold(start, |of, (ask, answer)| answered(&of, ask, answer)));
        if advice.is_safe() { verdict(&advice) } else { fix_summary(&advice) }
    };
    let same_arguments = "Safe, if every retry has the first call's exact arguments";
    for (answers, parts) in [
        (&[][..], ["a restart and a reworded retry", "assumes that keys never expire."]),
        (&[("retention", "24h")], ["a restart and a reworded retry", "takes over 1 hour can outlive its key"]),
        (
            &[("client-key", "per-intent"), ("attempts", "3-then-escalate")],
            [same_arguments, "other crashes, reworded retries"],
        ),
        (
            &[("client-key", "per-intent"), ("attempts", "1-then-escalate")],
            [same_arguments, "other crashes, reworded retries"],
        ),
        (
            &[("client-key", "per-run"), ("attempts", "3-then-escalate"), ("restarts", "state-saved")],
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
    let advise = ["", " --details", " --format markdown"].map(|option| format!("advise --contract stripe-v1{option}"));
    for args in advise.iter().map(String::as_str).chain(["explore --faults 1", "key --help"]) {
        let (text, ..) = retryscope(&args.split(' ').collect::<Vec<_>>());
        let arguments = if args.starts_with("advise") { "the saved arguments" } else { "the first arguments" };
        assert!(text.contains(arguments) && text.contains("`retryscope starter"), "{args}: {text}");
        assert_eq!(text.contains("def once("), args.contains("v1 --"), "{args}: {text}");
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
        let answers = |scenario| question.answers.iter().filter_map(move |answer| applied(answer, scenario));
        scenarios.iter().flat_map(answers).collect()
    })
}

fn may_resend_to(contract: &Contract) -> bool {
    contract.stores_keys() && contract.in_progress != InProgress::BothRun
}

static SERVICES: LazyLock<Vec<Scenario>> = LazyLock::new(|| {
    combinations(default_scenario(Contract::default()), &["keys", "retention", "repeat", "concurrent", "lookup"])
});
static CLIENTS: LazyLock<Vec<Scenario>> = LazyLock::new(|| {
    combinations(default_scenario(Contract::default()), &["client-key", "verify", "attempts", "timeout", "restarts"])
});

/// Every service with every client. The recipe does not depend on a search, so one result stands in for all, and each
/// recipe is simulated once.
#[test]
#[ignore = "slow: it checks thousands of answers"]
fn for_all_answers_the_recipe_pins_the_key_and_survives_a_rewording_and_a_restart() {
    let services = &*SERVICES;
    let clients = &*CLIENTS;
    let stand_in = judge(&default_scenario(Contract::default()));
    let lost = Fault::preset("lost-ack").expect("a fault");

    let is_valid = |index: &usize| {
        let contract = services[index / clients.len()].contract.clone();
        let scenario = Scenario { contract: contract.clone(), ..clients[index % clients.len()].clone() };
        if scenario.check().is_err() {
            return false;
        }
        let advice = without_remedy(&stand_in, scenario);
        let recipe = advice.recommended_spec();
        let lifetime = recipe.key_source().pin_options().expect("a pinned key").key_lifetime;
        let is_in_time = contract.retention.limit().is_none_or(|kept| lifetime <= kept);
        assert!(is_in_time && lifetime.is_zero() != may_resend_to(&contract), "{:?}", advice.spec());

        let restarted = recipe.with_fault(lost.clone()).edited(|scenario| {
            scenario.add_circumstance(CircumstanceKind::Restart.with_default_options(scenario));
        });
        let run = restarted.simulate().expect("a short run");
        assert!(recipe.rewording().is_some() && run.ledger().len() == 1, "{:?}", advice.spec());
        assert!(run.worst().is_honest(), "{:?}", advice.spec());
        true
    };
    let tried = (0..services.len() * clients.len()).into_par_iter().filter(is_valid).count();
    assert!(tried > 300_000, "{tried}");
}

/// Every kind of service, each with other clients, and the real search. A quick run takes a sample.
#[test]
#[ignore = "slow: it confirms each advice by a search"]
fn advice_is_the_recipe_for_every_service_and_an_independent_search_confirms_it() {
    let services = &*SERVICES;
    let clients = &*CLIENTS;
    assert!(services.len() > 300 && clients.len() > 1_000);
    let mut confirmed = 0;
    for (index, service) in services.iter().enumerate().step_by(5) {
        let contract = service.contract.clone();
        let scenario = Scenario { contract: contract.clone(), ..clients[index * 379 % clients.len()].clone() };
        if scenario.check().is_err() || !Advice::is_affordable(&RunSpec::from_scenario(scenario.clone())) {
            continue;
        }
        let advice = advise(&scenario);
        let summary = fix_summary(&advice);
        if advice.is_safe() {
            continue;
        }

        let recipe = advice.recommended_spec();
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
        let is_never_wrong = advice.stopgap.as_ref().is_some_and(|today| today.wrong.is_none());
        assert!(is_never_wrong || !matches!(advice.remedy, Remedy::None), "{scenario:?}\n{summary}");

        let forbid = [&Forbid::USUAL[..], &[Forbid::Kind(OutcomeKind::FalseFailure)]].concat();
        let mut search = recipe.exploration(advise::bounds(recipe.base_scenario()), forbid);
        while search.advance(32, || false) {}
        assert!(!advice.is_recommendation_safe() || search.failure().is_none(), "{summary}");
        confirmed += 1;
    }
    assert!(confirmed > 0);
}

#[test]
#[ignore = "slow: it checks thousands of answers"]
fn a_service_without_keys_is_sent_to_once_until_it_has_changed() {
    let keyless = answered(&default_scenario(Contract::default()), "keys", "no");
    let services = combinations(keyless, &["lookup"]);
    let pairs = services.iter().flat_map(|service| {
        CLIENTS.iter().map(|client| Scenario { contract: service.contract.clone(), ..client.clone() })
    });
    let all: Vec<Scenario> = pairs.filter(|scenario| scenario.check().is_ok()).collect();
    assert!(all.len() > 3_000, "{}", all.len());
    // The steps for today do not depend on the results of a search. So one result stands in for all.
    let judged = judge(&all[0]);
    let faults = ["none", "lost-ack", "late-commit", "lost-request", "error-after", "unavailable"];
    let faults = faults.map(|name| Fault::preset(name).expect("a fault"));
    for scenario in all {
        let mut advice = without_remedy(&judged, scenario);
        advice.stopgap = Some(judged.current.clone());
        let steps = advice.ticket().checklist();
        assert!(steps.iter().any(|step| step.contains("add support for idempotency keys")), "{steps:?}");
        assert!(steps.last().is_some_and(|step| step.ends_with("before you turn on retries.")), "{steps:?}");
        assert!(steps[1].starts_with("2. If that record already exists, send nothing"), "{steps:?}");
        assert!(!steps.concat().replace("ever resend", "").contains("esend"), "{steps:?}");
        let recipe = advice.recommended_spec();
        for fault in &faults {
            let run = recipe.with_fault(fault.clone()).simulate().expect("a short run");
            let requests = run.messages().filter(|message| matches!(message.payload, Payload::Request { .. }));
            assert_eq!((requests.count(), run.worst().is_honest()), (1, true), "{:?}", run.scenario());
        }
    }
}

#[test]
fn a_correct_client_keeps_its_key_and_its_retries_if_keys_expire_early() {
    let answers = [("retention", "not-sure"), ("client-key", "per-intent"), ("attempts", "3-then-escalate")];
    let start = default_scenario(Contract::default());
    let advice = advise(&answers.iter().fold(start, |of, (ask, answer)| answered(&of, ask, answer)));
    let lines = advice.ticket().fix_lines("- ");
    assert!(lines[1] == "Change the client (pin the key):" && lines[4].contains("under 28 minutes old"), "{lines:?}");
    assert!(lines.iter().any(|line| line.contains("keep keys for at least 2 hours")), "{lines:?}");
    assert_eq!(recommended(&advice).strategy.max_attempts.get(), 3);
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
    let all = combinations(default_scenario(Contract::default()), &["client-key", "retention"]);
    for scenario in effort::sampled(all, 11) {
        let advice = advise(&scenario);
        let items = advice.ticket().checklist();
        assert_eq!(items.iter().filter(|item| item.starts_with("1. Before sending")).count(), 1, "{items:?}");

        for report in
            [advice_report::text(&advice, "a.json", ReportLength::Full), advice_report::markdown(&advice, "a.json")]
        {
            for step in advice.ticket().procedure.client_steps {
                assert!(items.iter().any(|item| item.ends_with(&step)), "{step}\n{items:?}");
                assert_eq!(report.matches(&step).count(), 1, "{step}\n{report}");
            }
        }
    }
}

#[test]
fn judging_an_unsafe_policy_gives_no_safe_recommendation() {
    let naive = Scenario::from_json(r#"{"strategy": "naive-retry", "fault": "none"}"#).unwrap();
    assert!(!judge(&naive).is_recommendation_safe());
}

#[test]
fn the_advice_names_the_services_fix_if_the_files_own_fault_leaves_a_key_locked() {
    struct Case {
        key: &'static str,
        recorded: &'static str,
        fault: &'static str,
        requests: usize,
    }
    let stand_in = judge(&default_scenario(Contract::default()));
    for Case { key, recorded, fault, requests } in [
        Case { key: "per-intent", recorded: "before", fault: "service-crash", requests: 1 },
        Case { key: "pinned", recorded: "before", fault: "service-crash", requests: 1 },
        // Only the recommended client finds the key locked.
        Case { key: "per-attempt", recorded: "before", fault: "service-crash", requests: 1 },
        Case { key: "per-intent", recorded: "after", fault: "service-crash", requests: 1 },
        Case { key: "per-intent", recorded: "before", fault: "lost-ack", requests: 0 },
        Case { key: "per-intent", recorded: "with-effect", fault: "service-crash", requests: 0 },
    ] {
        let file = json!({ "strategy": { "key": key }, "contract": { "recorded": recorded }, "fault": fault });
        let run = RunSpec::from_json(&file.to_string()).unwrap();

        let text = stand_in.for_equivalent_run(run).ticket().text();

        assert_eq!(text.matches("save each key atomically with its effect").count(), requests, "{file}\n{text}");
    }
}
