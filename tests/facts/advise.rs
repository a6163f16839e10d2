//! Advice about one's own service and client: questions, verdict, mend, and what is saved.

use std::process::Command;

use retryscope::advise::prevent::{Prevention, prevent};
use retryscope::advise::{self, Remedy, advise, begun, checklist, questions};
use retryscope::model::by_name::Preset;
use retryscope::model::contract::Retention;
use retryscope::model::strategy::{KeyPolicy, Verify};
use retryscope::model::{Contract, Fault, Scenario, Span, Strategy, gallery};
use retryscope::report;
use retryscope::search::mend::{Mend, NEVER, is_unsafe};
use retryscope::search::{Bounds, Exploration, Forbid};
use retryscope::sim::simulate;
use retryscope::trace::Kind;
use retryscope::tui::app::{App, Screen};
use retryscope::tui::keys::{Action, Direction};
use retryscope::tui::lesson::LessonState;
use retryscope::tui::picture::Picture;
use retryscope::tui::theme::Look;
use serde_json::json;

fn opened(strategy: &str, fault: &str) -> App {
    let strategy = Strategy::preset(strategy).expect("a strategy");
    let scenario = Scenario::new(strategy, Fault::preset(fault).expect("a fault"));
    App::new(&scenario, LessonState::built_in(), Look::default()).expect("a short run")
}

fn answered(scenario: &Scenario, question: &str, answer: &str) -> Scenario {
    let asked = questions().into_iter().find(|asked| asked.id == question).expect("a question");
    let given = asked.answers.iter().find(|given| given.id == answer).expect("an answer");
    given.apply(scenario).expect("an answer that makes sense")
}

/// Ten questions; each answer makes sense under every service with a name, and is read back as given.
#[test]
fn each_answer_is_read_back_as_it_was_given() {
    let all = questions();
    assert_eq!(all.len(), 10);
    for contract in Contract::all() {
        for question in &all {
            for (n, answer) in question.answers.iter().enumerate() {
                let applied = answer.apply(&begun(contract.clone()));
                if (question.id.as_str(), answer.id.as_str()) == ("looks", "by-key") {
                    assert!(applied.is_err(), "a client without a key has none to look for");
                    continue;
                }
                let scenario = applied.expect("an answer that makes sense");
                assert_eq!(question.given(&scenario), Some(n), "{} {} {}", contract.name, question.id, answer.id);
            }
        }
    }
}

#[test]
fn a_service_with_a_name_prefills_and_keeps_its_name_until_it_is_another() {
    let stripe = begun(Contract::preset("stripe-v1").expect("a preset"));
    assert_eq!(questions()[1].said(&stripe), "24 hours");
    let other = answered(&stripe, "kept", "30d");
    assert_eq!((other.contract.name.as_str(), other.contract.source.is_none()), ("your-service", true));
    // Turned on and back, it is that service again.
    let mut app = App::new(&stripe, LessonState::built_in(), Look::default()).expect("a short run");
    app.update(Some(Action::Advise));
    let named = |app: &App| app.advising().expect("open").scenario().contract == stripe.contract;
    for (key, is_named) in [(Direction::Down, true), (Direction::Right, false), (Direction::Left, true)] {
        app.update(Some(Action::Move(key)));
        assert_eq!(named(&app), is_named, "{key:?}");
    }
    // 31 days are none of the answers.
    let adyen = begun(Contract::preset("adyen").expect("a preset"));
    assert_eq!(questions()[1].said(&adyen), "31 days");
}

/// The verdict is that of the search, and what mends a policy is right by the same search.
#[test]
fn verdict_and_mend_are_those_of_the_search() {
    let explored = |scenario: &Scenario| {
        let bounds = Bounds { calls: 3, faults: 2, ..Bounds::default() };
        Exploration::new(scenario, bounds, Forbid::USUAL.to_vec()).finish()
    };
    for (contract, answers) in [
        ("keyed", &[("client-key", "none")][..]),
        ("stripe-v1", &[("client-key", "per-attempt"), ("tries", "three-asks")]),
        ("keyed", &[("client-key", "per-intent")]),
        ("keyed", &[("client-key", "per-run"), ("above", "restart")]),
        ("github-create-issue", &[("looks", "alike")]),
    ] {
        let scenario = begun(Contract::preset(contract).expect("a preset"));
        let scenario = answers.iter().fold(scenario, |scenario, (ask, say)| answered(&scenario, ask, say));
        let advice = advise(&scenario, &NEVER);
        let found = explored(&scenario);
        assert_eq!(advice.is_safe(), found.forbidden == 0, "{contract} {answers:?}");
        assert_eq!(advice.now.plans, found.plans());
        if let Some(wrong) = advice.counterexample() {
            let run = retryscope::sim::simulate(&wrong).expect("a short run");
            assert!(run.kinds().into_iter().any(is_unsafe));
            assert_eq!(Some(wrong.fault.plan.len()), found.smallest.map(|smallest| smallest.plan.len()));
        }
        match &advice.mend {
            Remedy::Policy(mend) => {
                let found = explored(&advice.mended());
                assert_eq!((found.forbidden, found.plans()), (0, mend.swept.plans), "{}", advice.mend_told());
            }
            Remedy::Answers { scenario, mend, .. } => {
                let found = explored(&Scenario { strategy: mend.strategy.clone(), ..(**scenario).clone() });
                assert_eq!((found.forbidden, found.plans()), (0, mend.swept.plans), "{}", advice.mend_told());
            }
            Remedy::Unneeded => assert!(advice.is_safe()),
            Remedy::None => panic!("{contract} {answers:?}: {}", advice.mend_told()),
        }
    }
}

/// A library that sends again stands two lost answers: that is no safety where the client then tries with a new key. And the
/// line for a build holds, as far as was judged.
#[test]
fn a_library_that_sends_again_hides_nothing() {
    for (waits, key, is_safe) in
        [("sdk-key", "per-attempt", false), ("sdk-no-key", "per-attempt", false), ("sdk-key", "per-intent", true)]
    {
        let scenario = begun(Contract::preset("keyed").expect("a preset"));
        let advice = advise(&answered(&answered(&scenario, "client-key", key), "waits", waits), &NEVER);
        assert_eq!(advice.is_safe(), is_safe, "{waits} {key}: {}", advice.told());
        let Remedy::Policy(Mend { strategy, .. }) = &advice.mend else { continue };
        assert_eq!(strategy.key, KeyPolicy::PerIntent, "{waits}: {}", advice.mend_told());
        let found = Exploration::new(&advice.mended(), Bounds::default(), Forbid::USUAL.to_vec()).finish();
        assert_eq!(found.forbidden, 0, "further than was judged: {}", advice.mend_told());
    }
}

/// One change is the whole mend where it is enough, and a look that finds another order's equal charge is none.
#[test]
fn the_mend_is_the_smallest_change_of_ones_own_policy_and_no_look_alike() {
    for (verify, changed) in [("none", 1), ("look-alike", 2)] {
        let file = serde_json::json!({
            "strategy": { "name": "mine", "key": "per-attempt", "verify": verify, "maxAttempts": 4, "timeout": "10s",
                "backoff": "1s", "onRefused": "fail", "onExhausted": "escalate" },
            "fault": "none", "contract": "stripe-v1",
        });
        let advice = advise(&Scenario::from_json(&file.to_string()).expect("a scenario"), &NEVER);
        let Remedy::Policy(mend) = &advice.mend else { panic!("{}", advice.mend_told()) };
        let changes = advise::changes(&advice.scenario, mend);
        assert_eq!(changes.len(), changed, "{changes:?}");
        assert!(changes[0].starts_with("key sent: a pinned intent key"), "{changes:?}");
        assert_eq!((mend.strategy.verify, mend.strategy.max_attempts.get()), (Verify::None, 4));
    }
}

/// What prevents it, for runs that go wrong.
fn prevented(run: &Scenario) -> Option<Prevention> {
    assert!(!simulate(run).expect("a short run").worst().is_honest(), "{}", run.name);
    prevent(run, &NEVER)
}

#[test]
fn each_built_in_duplicate_is_prevented_by_the_pinned_intent_key_alone() {
    let is_duplicate = |run: &Scenario| simulate(run).expect("a short run").worst() == Kind::QuietDuplicate;
    let all: Vec<Scenario> = Scenario::presets().filter(is_duplicate).collect();
    assert_eq!(all.len(), 7);
    for run in all {
        let Prevention { changes, run: mended, swept } = prevented(&run).expect("the key");
        let strategy = Strategy { key: KeyPolicy::PerIntent, ..run.strategy.clone() };
        let same = Strategy { name: mended.scenario().strategy.name.clone(), ..strategy };
        assert_eq!((&mended.scenario().strategy, mended.worst()), (&same, Kind::Right));
        assert!(changes.len() == 1 && changes[0].starts_with("key sent: a pinned intent key"), "{changes:?}");
        assert!(swept.is_right());
    }
}

/// More faults strike than the search places, the service answers at once what is taken to last 2 s, and the runs are so long that
/// no other fault is tried.
#[test]
fn what_prevents_it_puts_this_very_run_right() {
    let lost = |calls: u32| (1..=calls).map(|call| json!({"call": call, "response": "lose"})).collect::<Vec<_>>();
    let strategy = |key: &str, attempts: u32| json!({"key": key, "maxAttempts": attempts, "timeout": "10s"});
    let beneath = json!({"retries": 100, "timeout": "5s", "backoff": "1s", "repeatsKey": false});
    let endless = json!({"key": "none", "maxAttempts": 1000, "transport": beneath});
    let key = "key sent: a pinned intent key";
    for (run, change, told) in [
        (json!({"strategy": strategy("none", 6), "fault": lost(5)}), key, "1 charge. Right under all"),
        (
            json!({"strategy": strategy("none", 3), "fault": lost(2), "contract": {"inProgress": "both-run"}}),
            "Ask whoever runs the service to claim the key",
            "1 charge. Right under all",
        ),
        (json!({"strategy": endless, "fault": "lost-ack"}), key, "1 charge. Not all other faults were tried"),
    ] {
        let run = Scenario::from_json(&run.to_string()).expect("a scenario");
        let found = prevented(&run).expect("a change");
        assert!(
            found.changes[0].starts_with(change) && found.told().contains(told),
            "{:?} {}",
            found.changes,
            found.told()
        );
        assert!(found.run.scenario().fault == run.fault && found.run.worst().is_honest());
    }
}

/// Of agents with policies of their own, the one that is struck is mended, or all are.
#[test]
fn it_is_said_whose_policy_is_changed() {
    let task = |id: &str| json!({"id": id, "tool": "t", "args": {}});
    let fault = json!([{"call": 2, "response": "lose"}, {"call": 3, "response": "lose"}]);
    for (first, changes) in [("pinned-intent-key", 1), ("naive-retry", 2)] {
        let others = ["b", "c"].map(|id| json!({"strategy": "naive-retry", "task": task(id)}));
        let run = json!({"strategy": first, "fault": fault, "others": others});
        let found = prevented(&Scenario::from_json(&run.to_string()).expect("a scenario")).expect("a change");
        assert_eq!(found.changes[0], "Have every agent retry as the first one does");
        assert_eq!((found.changes.len(), found.run.worst()), (changes, Kind::Right), "{:?}", found.changes);
        assert!(found.told().contains("1 / 1 / 1 charges. "), "{}", found.told());
    }
    let other = json!({"strategy": "pinned-intent-key", "task": task("b")});
    let run = json!({"strategy": "naive-retry", "fault": "lost-ack", "others": [other]});
    let found = prevented(&Scenario::from_json(&run.to_string()).expect("a scenario")).expect("a change");
    assert!(found.changes[0].starts_with("agent 1: key sent: a pinned intent key"), "{:?}", found.changes);
}

/// To be refused always is no safety.
#[test]
fn a_policy_that_never_works_is_not_called_safe() {
    let scenario = begun(Contract::preset("keyed").expect("a preset"));
    let scenario = answered(&answered(&scenario, "keys", "required"), "client-key", "none");
    let advice = advise(&scenario, &NEVER);
    assert!(!advice.is_safe() && advice.told().starts_with("It never works"), "{}", advice.told());
    let Remedy::Policy(mend) = &advice.mend else { panic!("{}", advice.mend_told()) };
    assert_eq!(mend.strategy.key, KeyPolicy::PerIntent);
    // Nor is it the least harm where no policy is safe.
    let both =
        [("keys", "required"), ("running", "both"), ("lookup", "no"), ("repeat", "conflict"), ("above", "restart")];
    let told = |answers: &[(&str, &str)]| {
        let scenario = answers.iter().fold(begun(Contract::default()), |of, (ask, answer)| answered(&of, ask, answer));
        self::advise(&scenario, &NEVER)
    };
    let advice = told(&both);
    assert!(!advice.is_safe_when_mended());
    assert_ne!(simulate(&advice.mended()).expect("a short run").tally().charges, 0, "{}", advice.mend_told());
    // What then fails in a build is said to.
    let text = report::advise::text(&told(&[("keys", "no"), ("above", "restart")]), "mine.json");
    assert!(text.ends_with("goes wrong even without a fault.\n"), "{text}");
}

/// Where it depends on a pause that is left to chance whether the task is done, it is not said never to be.
#[test]
fn a_policy_that_works_after_some_pauses_is_not_said_never_to_work() {
    let transport =
        r#"{"retries": 1, "timeout": "5s", "backoff": {"first": "1m", "jitter": "full"}, "repeatsKey": true}"#;
    let strategy =
        format!(r#"{{"key": "per-intent", "maxAttempts": 1, "onExhausted": "escalate", "transport": {transport}}}"#);
    let contract = r#"{"processing": "5s", "inProgress": "wait"}"#;
    let text = format!(r#"{{"strategy": {strategy}, "fault": "none", "contract": {contract}}}"#);
    let judged = advise::judge(&Scenario::from_json(&text).expect("a scenario"), &NEVER);
    assert!(judged.is_safe() && judged.now.escalations > 0, "{}", judged.told());
}

#[test]
fn nobody_is_told_to_look_by_key_where_the_service_finds_nothing_by_one() {
    for contract in Contract::all() {
        let by_key = contract.reads.by_key;
        let advice = advise(&begun(contract), &NEVER);
        let mended = advice.mended();
        assert!(by_key || mended.strategy.verify != Verify::ByKey, "{}: {}", mended.contract.name, advice.mend_told());
    }
}

/// No client is safe against a service that takes no key, or soon forgets it: what the service has to do is said, and what
/// can be done until then holds against the service as it is.
#[test]
fn where_no_policy_helps_the_service_is_asked_and_the_file_stays_true_to_it() {
    for (contract, todo) in [("github-create-issue", "for idempotency keys"), ("qonto", "to keep its keys for 6 hours")]
    {
        let contract = Contract::preset(contract).expect("a preset");
        let advice = advise(&begun(contract.clone()), &NEVER);
        let Remedy::Answers { answers, scenario, mend } = &advice.mend else { panic!("{}", advice.mend_told()) };
        assert!(
            answers.len() == 1 && answers[0].is_of_service() && checklist::of(&advice)[0].contains(todo),
            "{}",
            advice.mend_told()
        );
        // With it nothing goes wrong, not even a report.
        let asked = Scenario { strategy: mend.strategy.clone(), ..(**scenario).clone() };
        assert_eq!(advise::judge(&asked, &NEVER).now.false_failures, 0);
        // Until then there is a least evil, and the file does not promise what the service does not.
        let least = advice.meanwhile.as_ref().expect("a policy");
        assert!(least.swept.wrongs > 0 && least.swept.wrongs < advice.now.wrongs, "{}", advice.mend_told());
        assert_eq!((&advice.mended().contract, &advice.mended().strategy), (&contract, &least.strategy));
        assert!(!advice.is_safe_when_mended());
        assert!(advice.mend_told().contains("tries: once, then a person looks"), "{}", advice.mend_told());
        assert!(checklist::of(&advice).iter().all(|item| !item.contains("6 h have passed")), "30 min are kept");
        // The plan that is shown is the one that is told in the fewest words.
        assert!(advice.told().contains("call 1: the answer is lost"), "{}", advice.told());
    }
}

/// Where the service takes longer than its client waits, no key and no number of tries helps: waiting longer does.
#[test]
fn a_client_that_gives_up_too_soon_is_told_to_wait() {
    let mut scenario = begun(Contract::preset("stripe-v1").expect("a preset"));
    scenario.contract.processing = Span::secs(100);
    let advice = advise(&scenario, &NEVER);
    assert!(checklist::of(&advice)[0].contains("Wait 2 minutes"), "{}", advice.mend_told());
    assert!(advice.is_safe_when_mended() && advise::judge(&advice.mended(), &NEVER).is_safe());
    assert!(advice.meanwhile.is_none(), "it can be done today");
}

/// Both requests run where the first takes its time; and nobody is told to report a failure that was none, or to keep a
/// library that sends again without the key.
#[test]
fn what_is_judged_is_what_was_asked() {
    let advice = |answers: &[(&str, &str)]| {
        let scenario = begun(Contract::preset("keyed").expect("a preset"));
        advise(&answers.iter().fold(scenario, |scenario, (ask, say)| answered(&scenario, ask, say)), &NEVER)
    };
    let racing = advice(&[("running", "both"), ("client-key", "per-intent")]);
    assert!(!racing.is_safe(), "{}", racing.told());
    let keyed = [("repeat", "conflict"), ("client-key", "per-intent")];
    let restarted = advice(&[&keyed[..], &[("lookup", "no"), ("above", "restart"), ("tries", "three-asks")]].concat());
    assert_ne!(advise::judge(&restarted.mended(), &NEVER).now.never_works, Some(retryscope::trace::Kind::FalseFailure));
    let resent = advice(&[&keyed[..], &[("waits", "sdk-no-key"), ("lookup", "no"), ("tries", "once-asks")]].concat());
    let told = resent.mend_told();
    assert!(told.contains("turn off what the library") || told.contains("same key"), "{told}");
}

/// Whatever is answered, what is advised works where nothing goes wrong, and asks for no new trouble.
#[test]
fn no_advice_is_worse_than_what_it_mends() {
    for contract in ["ietf-draft", "github-create-issue"] {
        let contract = Contract::preset(contract).expect("a preset");
        for (asked, answer) in [("waits", "sdk-no-key"), ("above", "restart"), ("above", "queue"), ("tries", "once")] {
            let scenario = answered(&begun(contract.clone()), asked, answer);
            let advice = advise(&scenario, &NEVER);
            let mended = advice.mended();
            let told = advice.mend_told();
            let named = format!("{}, {asked}={answer}: {told}", contract.name);
            let judged = advise::judge(&mended, &NEVER);
            assert_eq!(judged.now.never_works, None, "{named}");
            assert!(mended.strategy.crash.is_none() || scenario.strategy.crash.is_some(), "{named}");
            assert!(mended.others.len() <= scenario.others.len(), "{named}");
            assert_eq!(judged.is_safe(), advice.is_safe_when_mended(), "{named}");
        }
    }
}

/// What no key, look or number of tries makes good is taken out of the policy. No crash is invented for it, and no second
/// payment left out.
#[test]
fn what_a_policy_does_wrong_by_itself_is_mended_there() {
    for (case, told) in [
        (5, "no longer: From attempt 2 on the arguments are other"),
        (12, "no longer: A timeout ends the task as completed"),
        (19, "no longer: The client remembers which arguments are done"),
    ] {
        let run = advise::about(&gallery::cases().nth(case - 1).expect("a case").1);
        let advice = advise(&run, &NEVER);
        let mended = advice.mended();
        let said = advice.mend_told();
        assert!(matches!(advice.mend, Remedy::Policy(_)) && said.contains(told), "{case}: {said}");
        assert_eq!((&mended.others, &mended.strategy.crash), (&run.others, &None), "{case}: {said}");
        assert!(advise::judge(&mended, &NEVER).is_safe(), "{case}: {said}");
    }
}

/// A service that takes no keys is asked for them, whatever was said of how it keeps them.
#[test]
fn what_is_said_of_keys_that_are_not_taken_hides_no_mend() {
    let scenario = begun(Contract::preset("github-create-issue").expect("a preset"));
    let scenario = answered(&answered(&scenario, "kept", "30m"), "running", "both");
    let advice = advise(&scenario, &NEVER);
    assert!(checklist::of(&advice)[0].contains("for idempotency keys"), "{}", advice.mend_told());
    assert_eq!(advice.mended().contract.retention, scenario.contract.retention, "the file stays true to the service");
}

/// A service that lets two requests run at once, and soon forgets their key, has to mend both.
#[test]
fn a_service_is_asked_for_two_things_where_one_is_not_enough() {
    let scenario = answered(&answered(&begun(Contract::default()), "kept", "30m"), "running", "both");
    let advice = advise(&scenario, &NEVER);
    let told = advice.mend_told();
    let items = checklist::of(&advice);
    assert!(items[0].contains("to claim the key") && items[1].contains("to keep its keys for 6 hours"), "{told}");
    assert!(told.contains(&items[..2].join(" ")) && !advice.is_safe_when_mended(), "{told}");
}

/// Waiting for as long as the service takes is better than a look that may find another order's charge; and where nothing helps,
/// what asks a person each time is better than what charges twice each time, or never.
#[test]
fn a_slow_service_is_waited_for_or_a_person_asked() {
    let slow = begun(Contract { processing: Span::secs(45), ..Contract::default() });
    let waits = advise(&slow, &NEVER);
    let items = checklist::of(&waits);
    assert!(items[0].contains("Wait 2 minutes"), "{items:?}");
    assert_eq!(waits.mended().strategy.verify, Verify::None, "{}", waits.mend_told());
    assert_eq!(items.iter().filter(|item| item.contains("beneath")).count(), 1, "said once: {items:?}");
    let lock = Retention::For(Span::secs(30));
    let advice = advise(&Scenario { contract: Contract { lock, ..slow.contract.clone() }, ..slow }, &NEVER);
    let told = advice.mend_told();
    assert!(told.contains("once, then a person looks") && !told.contains("Until then"), "{told}");
}

/// Who sends a key once has no repeats to see to, and who never asks a person has nothing to tell one.
#[test]
fn nothing_is_left_to_do_that_does_not_apply() {
    let scenario = begun(Contract::preset("stripe-v1").expect("a preset"));
    let once = answered(&answered(&scenario, "tries", "once-asks"), "client-key", "per-intent");
    let items = checklist::of(&advise(&once, &NEVER)).join(" ");
    assert!(!items.contains("repeat") && !items.contains("409") && items.contains("Tell a person"), "{items}");
    let items =
        checklist::of(&advise(&answered(&begun(Contract::default()), "client-key", "per-intent"), &NEVER)).join(" ");
    assert!(items.contains("409") && !items.contains("Tell a person"), "{items}");
    // The line for a build is one for a shell.
    let line = report::advise::ci_line(&advise(&once, &NEVER), "my retries.json");
    assert!(line.starts_with("retryscope check 'my retries.json' && "), "{line}");
}

#[test]
fn on_the_screen_answers_are_turned_judged_mended_and_played() {
    let mut app = opened("naive-retry", "none");
    app.update(Some(Action::Advise));
    let is_safe = |app: &mut App| {
        app.settle();
        app.advising().expect("open").told.latest.as_ref().expect("it is known").advice.is_safe()
    };
    assert!(!is_safe(&mut app));
    for _ in 0..5 {
        app.update(Some(Action::Move(Direction::Down)));
    }
    // From none to per-attempt, per-run, per-intent; and back to per-run.
    for _ in 0..3 {
        app.update(Some(Action::Move(Direction::Right)));
    }
    assert!(is_safe(&mut app));
    app.update(Some(Action::Move(Direction::Left)));
    app.update(Some(Action::Move(Direction::Left)));
    assert!(!is_safe(&mut app));
    app.update(Some(Action::Judge));
    app.settle();
    let told = Picture::of(&app, (100, 30)).text();
    assert!(told.contains("The smallest mend: key sent: a pinned intent key, made from the task"), "{told}");
    // Taken on, it is safe.
    app.update(Some(Action::Judge));
    assert!(is_safe(&mut app));
    // On to none, and to per-attempt.
    for _ in 0..2 {
        app.update(Some(Action::Move(Direction::Right)));
    }
    assert!(!is_safe(&mut app));
    app.update(Some(Action::Open));
    assert!(app.trace().kinds().into_iter().any(is_unsafe));
    assert!(app.player.playing, "and is played");
    app.update(Some(Action::Close));
    assert!(!is_safe(&mut app) && app.screen == Screen::Advice, "the answers are still there");
    // Another run has answers of its own, as on the command line.
    app.reload(Ok(opened("pinned-intent-key", "lost-ack").trace().scenario().clone()));
    assert_eq!(app.advising().expect("open").scenario().strategy.name.as_str(), "pinned-intent-key");
    assert!(is_safe(&mut app));
}

fn retryscope(args: &[&str]) -> (String, String, Option<i32>) {
    let out = Command::new(env!("CARGO_BIN_EXE_retryscope")).args(args).output().expect("a program");
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("text");
    (text(out.stdout), text(out.stderr), out.status.code())
}

#[test]
fn printed_it_is_a_checklist_with_the_run_the_file_and_the_line_for_a_build() {
    let file = std::env::temp_dir().join(format!("retryscope-advise-{}.json", std::process::id()));
    let place = file.to_str().expect("a plain path");
    let args = ["advise", "--answer", "client-key=per-attempt", "--format", "markdown", "--scenario-out", place];
    let (text, err, status) = retryscope(&args);
    assert_eq!((status, err.as_str()), (Some(1), ""));
    for part in ["- [ ] ", "## How it goes wrong", "quiet duplicate", "```json", "retryscope explore"] {
        assert!(text.contains(part), "{part}: {text}");
    }
    // The line for a build holds of the file.
    assert_eq!(retryscope(&["check", place]).2, Some(0));
    let (_, explore) = text.split_once("&& retryscope ").expect("a line for a build");
    let explore = explore.lines().next().expect("a line");
    assert_eq!(explore, format!("explore {place} --calls 3 --faults 2"));
    assert_eq!(retryscope(&explore.split(' ').collect::<Vec<_>>()).2, Some(0));
    let (_, err, status) = retryscope(&args);
    assert_eq!(status, Some(2), "not written over: {err}");
    std::fs::remove_file(&file).expect("the file");
    // Where nothing helps, the line is not said to prove anything.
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
    assert!(text.contains("It fails until the service has changed"), "{text}");
    // In whichever order they are given, answers go together.
    let answers = ["--answer", "looks=by-key", "--answer", "client-key=per-intent"];
    let (json, _, status) = retryscope(&[&["advise", "--format", "json"], &answers[..]].concat());
    let form: serde_json::Value = serde_json::from_str(&json).expect("JSON");
    assert_eq!((status, &form["safe"], &form["answers"]["client-key"]), (Some(0), &true.into(), &"per-intent".into()));
    // What nobody has answered is no verdict on anybody.
    let (text, _, status) = retryscope(&["advise"]);
    assert!(status == Some(0) && text.starts_with("Nobody has answered, so these answers are assumed."), "{text}");
    assert!(text.contains("retryscope check retries.json"), "the text has the line for a build, too: {text}");
    let (_, err, _) = retryscope(&["advise", "--answer", "looks=by-key"]);
    assert!(err.contains("it goes with --answer client-key=per-intent"), "{err}");
    let (_, err, status) = retryscope(&["advise", "--answer", "client-key=\u{1b}[31m"]);
    assert_eq!(status, Some(2));
    assert!(err.contains("allowed: none, per-attempt, per-run, per-intent") && !err.contains('\u{1b}'), "{err}");
}
