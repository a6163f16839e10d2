//! A speaker's own talk: the built-in lesson about their task.

use std::time::Duration;

use retryscope::model::{Scenario, Task};
use retryscope_core::challenge::Challenge;
use retryscope_core::lesson::retelling::quiz_about;
use retryscope_core::lesson::{Lesson, full_text, quizzes};
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::screens::challenges::state::Challenges;
use retryscope_screen::terminal::notes_window;
use retryscope_screen::theme::Appearance;
use serde_json::json;

use super::navigation::QUIZ;
use super::{each_page, is_question, start, turn_until};
use crate::tui::paint::{SIZE, built_in_lesson, open_file, paint, press, sampled, screen, text, words};
use crate::tui::stage::Stage;

const EMAIL: &str = include_str!("../../../../assets/scenario-email.json");
const TICKET: &str = r#"{
    "task": {
        "id": "case-9", "tool": "create_ticket", "args": { "title": "Printer is jammed", "priority": 2 },
        "effect": { "noun": "support ticket", "plural": "support tickets", "verb": "opens", "done": "opened" }
    },
    "strategy": "naive-retry", "fault": "lost-ack"
}"#;

/// Opens a scenario as the command line does, and presses `l`.
fn lesson_from(scenario: &Scenario, state: LessonState) -> App {
    let mut app = App::new(scenario, state, Appearance::default()).expect("a short run");
    press(&mut app, "l");
    app
}

fn assert_no_payment(app: &App, size: (u16, u16)) {
    let notes = notes_window::lines(Some(&app.presenter_notes()), 200);
    let notes: Vec<String> = notes.into_iter().map(|(_, line)| line).collect();
    let shown = format!("{}\n{}", text(&paint(app, size)), notes.join("\n")).to_lowercase();
    for word in ["acme", "charg", "ch_", "$49", "task-42", "{{"] {
        assert!(!shown.contains(word), "{word}\n{shown}");
    }
}

#[test]
#[ignore = "slow: it retells the talk, and draws every page"]
fn no_page_about_another_task_mentions_the_payment() {
    for file in [EMAIL, TICKET] {
        let scenario = Scenario::from_json(file).expect("a scenario");
        let mut all = String::new();
        each_page(lesson_from(&scenario, built_in_lesson()), |app| {
            // A real incident stays what it was.
            if app.lesson_state().staging().source.is_some() {
                return;
            }
            all += &text(&paint(app, (120, 40)));
            for size in [SIZE, (120, 40), (200, 55)] {
                assert_no_payment(app, size);
            }
            if is_question(app.lesson_state()) {
                press(app, "1 PgDn");
                while let Some(wait) = app.time_to_next_advance() {
                    assert_no_payment(app, SIZE);
                    app.advance(wait.max(Duration::from_millis(500)));
                }
                press(app, "PgUp");
            }
        });
        let task = &scenario.task;
        for part in [&*task.tool, &*task.effect().plural, &task.effect().id(2), "Q&A: "] {
            assert!(all.contains(part), "{part}");
        }
    }
}

fn own_talk(scenario: &str) -> App {
    let task = Scenario::from_json(scenario).expect("a scenario").task;
    start(LessonState::new(Lesson::from_json(&full_text(&task)).expect("a lesson")))
}

#[test]
fn the_quiz_uses_the_task_of_the_lesson() {
    let mut app = own_talk(TICKET);
    press(&mut app, QUIZ);
    each_page(app, |app| {
        assert_eq!(&*app.trace().scenario().task.tool, "create_ticket");
        assert_no_payment(app, SIZE);
        let options = app.lesson_state().beat().question.iter().flat_map(|question| &question.options);
        assert!(options.into_iter().all(|option| !option.why.contains("charge") && !option.why.contains("ch_")));
    });
    assert_eq!(quiz_about(&Task::default(), None), Lesson::from_json(quizzes()[0]).expect("a quiz"));
}

#[test]
fn the_screens_over_a_page_use_the_task_of_the_lesson() {
    for keys in sampled(["m ↓ Enter", "m ↓ Enter End", "s", "y", "e", "j", "j Enter", "j Enter Enter 1 Enter"], 5) {
        let mut app = own_talk(TICKET);
        press(&mut app, keys);
        app.finish_tasks();
        assert_no_payment(&app, (120, 40));
    }
}

#[test]
fn a_retold_challenge_has_the_same_solution_and_no_payment() {
    let task = Scenario::from_json(TICKET).expect("a scenario").task;
    let solution =
        |challenge: &Challenge| (challenge.best_moves().map(|moves| moves.count()), challenge.best_fix_score());
    let originals = Challenge::built_in(&Task::default());
    let retellings = Challenge::built_in(&task);
    for (original, retold) in sampled(originals.iter().zip(&retellings), 5) {
        assert_eq!(solution(retold), solution(original));
    }

    for retold in &retellings {
        assert_eq!(retold.initial_run().base_scenario().task, task);
        let texts = retold;
        let words = format!("{:?}", (&texts.name, &texts.ask, &texts.hints, retold.notes(), retold.moral()));
        assert!(["acme", "charg", "pay", "paid", "purchase"].iter().all(|word| !words.contains(word)), "{words}");
    }
}

#[test]
fn a_retold_challenge_keeps_its_progress() {
    let mut app = own_talk(TICKET);
    app.load_challenges_with(|| Challenges::new(Vec::new(), [("The missing charge".to_owned(), true)].into()));
    press(&mut app, "j");
    let solved = app.challenges().iter_with_status().filter(|(_, status)| status.is_some());
    assert_eq!(solved.map(|(challenge, _)| &*challenge.name).collect::<Vec<_>>(), ["The missing support ticket"]);
}

#[test]
fn the_lesson_and_what_if_use_the_verb_of_the_task() {
    let task = Scenario::from_json(TICKET).expect("a scenario").task;
    let mut words = full_text(&task);
    for (number, fault) in [(1, "none"), (6, "lost-ack"), (8, "none"), (12, "lost-ack")] {
        let mut app = open_file(&TICKET.replace("lost-ack", fault));
        press(&mut app, &format!("x {}", "↓ ".repeat(number - 1)));
        words += &text(&paint(&app, (200, 55)));
    }

    let generic =
        regex_lite::Regex::new(r"(?i)(create|make|made)s? (a second|another|the only|\d+) ?(support|ticket|one|\.)");
    assert_eq!(generic.expect("a pattern").find(&words).map(|found| found.as_str()), None);
    for phrase in ["opens a second support", "Open a second support", "opens another support ticket", "opens the only"]
    {
        assert!(words.contains(phrase), "{phrase}");
    }
}

fn task_with_words([noun, plural, verb, done]: [&str; 4]) -> Task {
    let effect = json!({ "noun": noun, "plural": plural, "verb": verb, "done": done });
    let args = json!({ "customer": "acme", "amountCents": 4900 });
    serde_json::from_value(json!({ "id": "case-7", "tool": "act", "args": args, "effect": effect })).expect("a task")
}

#[test]
fn the_first_page_has_another_verb_only_if_the_tasks_own_repeats_its_noun() {
    for (effect, request, records) in [
        (["refund", "refunds", "refunds", "refunded"], "Please create a refund for", "Refunds created"),
        (["full refund", "full refunds", "refunds", "refunded"], "Please create a full refund", "Full refunds created"),
        (["e-mail", "e-mails", "emails", "emailed"], "Please create an e-mail for", "E-mails created"),
        (["reply", "replies", "replies", "replied"], "Please create a reply for", "Replies created"),
        (["top-up", "top-ups", "tops up", "topped up"], "Please create a top-up for", "Top-ups created"),
        (["refund", "refunds", "issues", "issued"], "Please issue a refund for", "Refunds issued"),
        (["postcard", "postcards", "posts", "posted"], "Please post a postcard for", "Postcards posted"),
    ] {
        let talk = Lesson::about(&task_with_words(effect)).expect("a lesson");

        let shown = text(&paint(&start(LessonState::new(talk)), (120, 40)));

        assert!(shown.contains(request) && shown.contains(records), "{shown}");
    }
}

#[test]
fn no_page_refunds_a_refund() {
    let task = task_with_words(["refund", "refunds", "refunds", "refunded"]);
    let mut all = full_text(&task);

    each_page(start(LessonState::new(Lesson::about(&task).expect("a lesson"))), |app| {
        all += &retryscope_core::report::story::text(app.trace());
    });

    let repeated = r"(?i)refund(s|ed)? (a|a second|another|the|the only) refund|refunds? (\w+ ){0,2}refunded";
    let found = regex_lite::Regex::new(repeated).expect("a pattern").find(&all).map(|found| found.as_str());
    assert_eq!(found, None);
    assert!(all.contains("Refunded twice") && all.contains("The service creates a refund (acme"));
}

#[test]
fn a_shortened_name_never_turns_its_joiner_into_an_escape() {
    for padding in 0..4 {
        let name = format!("{0}{1}{0}", "ب".repeat(padding), "ی\u{200c}رب".repeat(20));
        let args = json!({ "customer": name, "amountCents": 4900 });
        let task =
            serde_json::from_value(json!({ "id": name, "tool": "create_charge", "args": args })).expect("a task");

        let text = full_text(&task);

        assert_eq!(text.lines().find(|line| line.contains("u{200c}")), None);
    }
}

#[test]
fn a_changed_number_has_its_name_and_a_value_that_fits_is_whole() {
    const AMBULANCE: &str = r#"{"task": {"id": "call-311", "tool": "dispatch_ambulance",
        "args": {"address": "12 Elm Street", "priority": 2, "note": "Elderly man fell on the stairs"},
        "effect": {"noun": "ambulance", "plural": "ambulances", "verb": "dispatches", "done": "dispatched"}},
        "strategy": "naive-retry", "fault": "lost-ack"}"#;
    let mut pages = 0;
    each_page(own_talk(AMBULANCE), |app| {
        let drift = &app.trace().scenario().strategy.drift;
        if !drift.as_ref().is_some_and(|drift| drift.args.contains_key("priority")) {
            return;
        }
        for size in [SIZE, (120, 40)] {
            let shown = text(&paint(app, size));
            assert!(shown.contains("priority: 4"), "{shown}");
            assert!(size == SIZE || shown.contains("12 Elm Street"), "{shown}");
        }
        pages += 1;
    });
    assert_eq!(pages, 1);
}

fn sms(body: &str) -> Task {
    let effect = json!({ "noun": "SMS", "plural": "SMSes", "verb": "sends", "done": "sent" });
    let args = json!({ "to": "+15550100", "body": body });
    serde_json::from_value(json!({ "id": "order-7", "tool": "send_sms", "args": args, "effect": effect }))
        .expect("a task")
}

fn shows_reworded_retry(app: &App) -> bool {
    let run = app.trace();
    run.spec().rewording().is_some() && run.tally().timeouts > 0 && app.clock_time() == run.end()
}

#[test]
fn the_rewording_of_an_sms_is_visible_and_no_field_is_cut_to_a_stub() {
    for body in [
        "Your parcel arrives today between 9 and 11.",
        "Code 4821 is valid for ten minutes",
        "Delivery failed. We will try again on Monday.",
    ] {
        let mut reworded = 0;
        each_page(start(LessonState::new(Lesson::from_json(&full_text(&sms(body))).expect("a lesson"))), |app| {
            let is_reworded = shows_reworded_retry(app);
            for size in [SIZE, (120, 40)].into_iter().filter(|_| is_reworded) {
                let stage = Stage::of(app, size);
                let agent = stage.agent();
                let (errors, others): (Vec<_>, Vec<_>) = agent.iter().partition(|entry| entry.contains("timed out"));
                assert_eq!(errors.len(), 1, "{}", stage.screen);
                let quoted = others.iter().filter_map(|entry| entry.split_once('"')?.1.split(['"', '…', '┃']).next());
                // The last row of a wrapped wording has no words after its quotation mark.
                let quoted = quoted.filter(|text| text.contains(char::is_alphanumeric)).map(str::trim_end);
                let (first, retry) = match quoted.collect::<Vec<_>>()[..] {
                    [first, retry] => (first, retry),
                    // A pinned key resends the words that it saved.
                    [first, saved, retry, resent] if saved == resent && body.starts_with(saved) => (first, retry),
                    _ => panic!("{}", stage.screen),
                };
                assert!(!first.starts_with(retry) && !retry.starts_with(first), "{}", stage.screen);
                let entries = [agent.clone(), stage.ledger()].concat();
                let cut = entries.iter().filter_map(|entry| entry.split_once('…')?.0.split_once(' '));
                assert!(cut.into_iter().all(|(_, kept)| kept.chars().count() >= 6), "{}", stage.screen);
                reworded += 1;
            }
        });
        assert!(reworded > 0);
    }
}

#[test]
fn the_changed_words_of_a_long_rewording_are_visible() {
    let opening = "Your parcel has left our warehouse in Rotterdam and will be delivered";
    let drift = serde_json::Map::from_iter([("body".to_owned(), format!("{opening} within a day").into())]);
    let own = retryscope_core::lesson::template::full_text_with_rewording(&sms(&format!("{opening} tomorrow")), &drift);
    let mut pages = 0;
    each_page(start(LessonState::new(Lesson::from_json(&own.text).expect("a lesson"))), |app| {
        if shows_reworded_retry(app) {
            let shown = screen(app);
            assert!(shown.contains("…tomorrow") && shown.contains("…within a day"), "{shown}");
            pages += 1;
        }
    });
    assert!(pages >= 2);
}

#[test]
fn the_printed_lesson_is_the_one_that_l_opens() {
    let scenario = Scenario::from_json(EMAIL).expect("a scenario");
    let printed = Lesson::from_json(&full_text(&scenario.task)).expect("a valid lesson");
    for (state, talk) in [(LessonState::built_in(), printed.clone()), (LessonState::built_in_short(), printed.short())]
    {
        let opened = lesson_from(&scenario, state);
        assert_eq!(opened.lesson_state().lesson, talk);
        let from_file = start(LessonState::new(talk));
        // The key bars differ in where Esc leads.
        assert!(screen(&opened).lines().take(23).eq(screen(&from_file).lines().take(23)));
    }
}

#[test]
fn a_lesson_file_keeps_its_own_task() {
    let scenario = Scenario::from_json(EMAIL).expect("a scenario");
    let app = lesson_from(&scenario, LessonState::new(Lesson::built_in()));
    assert!(screen(&app).contains("acme"));
}

#[test]
fn an_sms_is_whole_on_the_first_page_and_is_saved_with_its_recipient() {
    let task = sms("Reminder: your dentist appointment is tomorrow at 10:30. Reply C to cancel.");
    let mut app = start(LessonState::new(Lesson::about(&task).expect("a lesson")));
    for size in [SIZE, (120, 40)] {
        let shown = text(&paint(&app, size));
        assert_eq!(shown.matches("cancel.").count(), 2, "{shown}");
    }

    turn_until(&mut app, |lesson| &*lesson.beat().title == "Pin the key");
    for size in [SIZE, (120, 40)] {
        let shown = text(&paint(&app, size));
        let record = shown.split(['┏', '┗']).nth(1).expect("a box");
        for part in [" +15550100", "\"Reminder:", "cancel.\""] {
            assert!(record.contains(part), "{part}\n{shown}");
        }
    }
}

#[test]
fn the_menu_opens_the_chosen_chapter_of_a_talk_that_lacks_others() {
    let mut app = open_file(&TICKET.replace("Printer is", "The printer of case-9 is"));
    press(&mut app, "m → End ↑ ↑ Enter");
    assert!(screen(&app).contains("Q&A: Doesn't MCP handle this?"), "{}", screen(&app));
}

#[test]
fn a_resent_call_has_one_verb_on_a_page_that_compares_keys() {
    for strategy in ["new-key-per-attempt", "hashed-key"] {
        let beats = json!([{
            "run": { "strategy": strategy, "fault": "lost-ack" },
            "at": { "event": "reported" },
            "compare": "keys",
            "model": ["Pay", "Pay again"],
            "say": ["Compare the keys."],
        }]);
        let shown = text(&paint(&super::present(&beats, Appearance::default()), (120, 40)));
        assert!(words(&shown).contains("harness resends key"), "{shown}");
    }
}

#[test]
fn a_run_without_a_name_takes_the_title_of_its_chapter() {
    let strategy = json!({ "key": "none", "timeout": "10s", "maxAttempts": 2 });
    let faults =
        [(json!([{ "call": 1, "response": { "delay": "40s" } }]), "All "), (json!("lost-ack"), "All × lost-ack")];
    for (fault, name) in faults {
        let beats = json!([{ "run": { "strategy": strategy, "fault": fault }, "at": "end", "say": "It happened." }]);
        for (key, screen_name) in [("x", "What if"), ("w", "Why"), ("d", "Details")] {
            let mut app = super::present(&beats, Appearance::default());

            press(&mut app, key);

            let shown = screen(&app);
            let title = shown.lines().next().expect("a title bar");
            assert!(title.contains(&format!("{screen_name}  {name}")) && !title.contains("custom"), "{title}");
        }
    }
}
