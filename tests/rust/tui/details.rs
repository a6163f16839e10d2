//! The details page.

use insta::assert_snapshot;
use retryscope::model::{Scenario, Text, json};
use retryscope::trace::Observed;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::theme::Appearance;

use crate::tui::lesson::{EXPLORE, each_page, is_question, lesson, present};
use crate::tui::paint::{at_end, built_in_lesson, case, open, open_file, opened, paint, press, screen, text, words};
use crate::tui::stage::Stage;

#[test]
fn the_details_list_all_parameters() {
    let mut app = open(&case("after-the-keys-day"), Appearance::default());
    press(&mut app, "d");
    assert_snapshot!("details-80x24", screen(&app));
    let first = screen(&app);
    press(&mut app, "↓");
    assert_ne!(screen(&app), first);
    press(&mut app, "Home");
    assert_eq!(screen(&app), first);
    press(&mut app, "s");
    assert_eq!(
        (app.drawn_screen(), app.overlay()),
        (Screen::Summary, None),
        "another key closes the details and takes effect"
    );
}

/// In a list, the details describe the selection and not the run behind it.
#[test]
fn the_details_are_those_of_the_chosen_run() {
    for (keys, run) in [("o ↓ ↓ ↓ d", "naive retry × none"), ("s → ↓ d", "new key per attempt × redelivery")]
    {
        let mut app = opened();
        press(&mut app, keys);
        let shown = screen(&app);
        assert!(shown.contains(&format!("Details  {run}")) && shown.contains("Outcome"), "{shown}");
    }
    let mut app = opened();
    press(&mut app, "c ↑ d");
    assert!(screen(&app).contains("Details  naive retry"));
    let two = r#"{"strategy": "naive-retry", "fault": "none", "others": [{"strategy": "escalate-at-once"}]}"#;
    let mut app = open(&json::from_str(two).expect("a scenario"), Appearance::default());
    press(&mut app, "d");
    assert!(screen(&app).contains("Strategy  Agent 2: Escalate at once."), "{}", screen(&app));
}

#[test]
fn the_details_do_not_reveal_an_answer() {
    each_page(lesson(), |app| {
        if is_question(app.lesson_state()) {
            press(app, "d");
            assert!(!screen(app).contains("Outcome") && !screen(app).contains("Fault"), "{}", screen(app));
            press(app, "Esc");
        }
    });
}

#[test]
fn the_details_of_every_other_page_describe_the_fault() {
    each_page(lesson(), |app| {
        if !is_question(app.lesson_state()) {
            assert!(app.details().iter().any(|(topic, _)| topic.heading() == "Fault"), "{}", screen(app));
        }
    });
}

#[test]
fn the_details_of_the_16_runs_fit_and_hold_their_numbers() {
    for scenario in Scenario::presets() {
        let mut app = at_end(&scenario);
        press(&mut app, "d");
        let shown = words(&screen(&app));
        for fact in ["Fault ", "Outcome ", "waits 30 s", "At most 3", "backoff is 1 s", "2 s each way", "it is refused"]
        {
            assert_eq!(shown.matches(fact).count(), 1, "{fact}\n{}", screen(&app));
        }
        assert!(!shown.contains("more lines"), "{}", screen(&app));
    }
}

#[test]
fn the_details_describe_the_fault_before_it_happens() {
    let run = serde_json::json!({ "strategy": "verify-then-retry", "fault": "late-commit" });
    let beats = serde_json::json!([{ "run": run, "at": "start", "say": ["A request will be late."] }]);
    let mut app = present(&beats, Appearance::default());
    press(&mut app, &format!("{EXPLORE} d"));
    let shown = words(&screen(&app));
    assert!(shown.contains("Fault On call 1, the request") && shown.contains("90 s"), "{shown}");
    assert!(!shown.contains("Outcome"), "{shown}");
}

#[test]
fn each_badge_of_the_stage_stands_beside_its_full_key() {
    let badge = regex_lite::Regex::new("key ([0-9A-F]{4})").expect("a pattern");
    for key in ["pinned", "hashed", "per-attempt"] {
        let mut app = open_file(&format!(r#"{{"strategy": {{"key": "{key}"}}, "fault": "lost-ack"}}"#));
        press(&mut app, "End");
        let ledger = Stage::of(&app, (120, 40)).ledger().join(" ");
        let mut badges = badge.captures_iter(&ledger);

        press(&mut app, "d");
        let details = words(&screen(&app));
        for effect in app.trace().ledger() {
            let full = app.trace().key_text(effect.key.expect("a key"));
            let sentence = format!("{} stands for {full}.", &badges.next().expect("a badge")[1]);
            assert!(details.contains(&sentence), "{sentence}\n{details}");
        }
    }
}

#[test]
fn the_details_of_a_recorded_run_state_its_goal() {
    let mut trace = opened().trace().clone();
    trace.observe(Observed::whole(Text::new("a file")));
    let mut app = App::showing(trace, built_in_lesson(), Appearance::default());
    press(&mut app, "d");
    assert!(screen(&app).contains("The goal: exactly one charge per task."), "{}", screen(&app));
}

#[test]
fn a_key_that_follows_the_arguments_is_not_made_from_the_first_ones() {
    let scenario = r#"{
        "strategy": {"key": "per-intent", "drift": {"fromAttempt": 2, "args": {"memo": "again"}, "keyFollows": true}},
        "fault": "lost-ack"
    }"#;
    let mut app = open(&json::from_str(scenario).expect("a scenario"), Appearance::default());
    press(&mut app, "d");
    let shown = words(&text(&paint(&app, (120, 40))));
    assert!(shown.contains("a hash of each call's arguments") && !shown.contains("first arguments"), "{shown}");
}
