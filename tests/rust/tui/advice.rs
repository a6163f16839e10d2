//! The advice screen, and the marks on the code of the pinned key.

use retryscope::model::Contract;
use retryscope_core::advise::default_scenario;
use retryscope_core::{lesson, recipe};
use retryscope_screen::app::{App, Screen};
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::theme::Appearance;

use crate::support::effort;
use crate::tui::paint::{open_file, opened, paint, press, screen, text, words};

const SIZES: [(u16, u16); 4] = [(60, 18), (80, 24), (120, 40), (200, 55)];

fn flat(app: &mut App, size: (u16, u16)) -> String {
    app.finish_tasks();
    words(&text(&paint(app, size)))
}

#[test]
#[ignore = "slow: it waits for two searches"]
fn enter_leads_through_the_questions_to_the_advice_and_the_recipe() {
    let mut app = opened();
    press(&mut app, "y");
    for number in 1..=10 {
        assert!(screen(&app).contains(&format!("question {number} of 10")), "{}", screen(&app));
        // Only an answer that the user has selected states the retention.
        press(&mut app, if number == 2 { "← → Enter" } else { "Enter" });
    }
    // The last size is that of a phone 360 px wide.
    for size in SIZES.into_iter().chain([(48, 25)]) {
        let shown = flat(&mut app, size);
        for part in [
            "can charge a customer twice",
            "Example: the first request",
            "Ledger",
            "1. Before sending",
            "a send count of 0",
        ] {
            assert!(shown.contains(part), "{part}\n{shown}");
        }
        let fits_all_steps = size == (200, 55);
        assert_eq!(shown.contains(" 7. Report"), fits_all_steps, "{shown}");
        assert_eq!(shown.contains("Enter shows all 7 steps."), !fits_all_steps, "{shown}");
        assert!(!shown.contains("Not tested"), "{shown}");
        assert_eq!(shown.contains("under 23 hours old"), size.0 >= 80, "{shown}");
    }
    press(&mut app, "Enter");
    let shown = flat(&mut app, (200, 55));
    for part in ["sends no key", "tested library", "Waits 1 hour", "keys never expire", "Not tested:"] {
        assert!(shown.contains(part), "{part}\n{shown}");
    }
    press(&mut app, "Enter");
    for size in SIZES {
        let shown = flat(&mut app, size);
        assert!(shown.contains("def once(") && shown.contains(recipe::COMMAND), "{shown}");
    }
    press(&mut app, "Esc Esc Esc");
    assert!(screen(&app).contains("question 10 of 10"), "{}", screen(&app));
    press(&mut app, "Esc");
    assert_eq!(app.drawn_screen(), Screen::Run);
}

#[test]
fn the_advice_sends_once_until_the_retention_is_stated() {
    for (keys, heading) in effort::sampled(
        [("y = =", "(send once)"), ("y = ← =", "(pin the key)"), ("y Tab 2 4 h Enter =", "(pin the key)")],
        2,
    ) {
        let mut app = opened();

        press(&mut app, keys);

        let shown = flat(&mut app, (120, 40));
        assert!(shown.contains(heading), "{keys}\n{shown}");
    }
}

#[test]
fn one_key_previews_the_fix_from_any_page_of_the_advice() {
    for keys in effort::sampled(["=", "Enter =", "Enter Enter ="], 3) {
        let mut app = opened();
        press(&mut app, "y = ← → =");
        assert!(flat(&mut app, (120, 40)).contains("= preview"), "{}", screen(&app));

        press(&mut app, keys);

        for size in effort::sampled(SIZES, 4) {
            let shown = flat(&mut app, size);
            assert!(shown.contains("Preview with the fix: safe, if"), "{keys}\n{shown}");
            assert!(!shown.contains("= preview"), "{keys}\n{shown}");
        }
    }
}

#[test]
#[ignore = "slow: it waits for two searches"]
fn a_preview_that_shows_a_duplicate_says_that_the_fix_does_not_cover_it() {
    let mut app = opened();
    press(&mut app, "1 y ← =");
    app.finish_tasks();

    press(&mut app, "=");

    for size in SIZES {
        let shown = flat(&mut app, size);
        assert!(shown.contains("a risk remains") && shown.contains("The fix does not cover this case: "), "{shown}");
    }
}

#[test]
#[ignore = "slow: it judges a client"]
fn going_back_from_the_preview_restores_the_advice_and_the_answers() {
    // The second service takes no keys.
    for (answers, back) in [("y = ← ←", "Esc"), ("1 y ←", "←")] {
        let mut app = opened();
        press(&mut app, answers);
        press(&mut app, "=");
        let own_advice = flat(&mut app, (120, 40));
        let own_answers = app.advice_state().unwrap().spec().base_scenario().clone();
        press(&mut app, "=");
        assert!(flat(&mut app, (120, 40)).contains("Preview with the fix"), "{}", screen(&app));

        press(&mut app, back);

        assert_eq!(words(&text(&paint(&app, (120, 40)))), own_advice, "no search is needed");
        assert_eq!(app.advice_state().unwrap().spec().base_scenario(), &own_answers);
    }
}

#[test]
#[ignore = "slow: it judges a client"]
fn skipping_to_the_advice_asks_once_about_key_retention() {
    let mut app = opened();
    press(&mut app, "y =");
    assert!(screen(&app).contains("How long does the service keep a key?"), "{}", screen(&app));
    press(&mut app, "← ← Enter Enter");
    assert!(flat(&mut app, (200, 55)).contains("takes over 1 hour"), "{}", screen(&app));
    press(&mut app, "Esc Esc → → ↓ = Enter");
    assert!(flat(&mut app, (200, 55)).contains("keys never expire"), "{}", screen(&app));
}

#[test]
fn a_safe_policy_shows_its_assumptions_and_a_run_that_it_survives() {
    let mut app = open_file(r#"{"strategy": "pinned-intent-key", "contract": "paypal", "fault": "none"}"#);
    press(&mut app, "y =");
    for size in SIZES.into_iter().chain([(48, 25)]) {
        let shown = flat(&mut app, size);
        for part in ["PayPal: safe, if all of these hold:", "exact arguments", "within the 6 hours for which", "Ledger"]
        {
            assert!(shown.contains(part), "{part}\n{shown}");
        }
        assert!(!shown.contains("= preview"), "there is no fix to preview\n{shown}");
    }
    press(&mut app, "space");
    assert_eq!((app.trace().tally().replays, app.trace().ledger().len()), (1, 1));
}

#[test]
fn a_contradictory_answer_is_skipped_without_field_names() {
    let mut app = opened();
    press(&mut app, "1 y 7 ←");
    let shown = flat(&mut app, (80, 24));
    assert!(shown.contains("contradicts your other answers") && !shown.contains("strategy."), "{shown}");
}

#[test]
#[ignore = "slow: it judges a client"]
fn a_service_without_keys_gets_no_question_about_keys_and_is_told_to_send_once() {
    let mut app = opened();
    press(&mut app, "1 y ← Enter");
    let shown = flat(&mut app, (80, 24));
    assert!(shown.contains("question 2 of 6") && shown.contains("Can a client look up"), "{shown}");
    assert!(
        !shown.contains("Key retention") && !shown.contains("Client key") && !shown.contains("Not safe"),
        "{shown}"
    );
    // Without a lookup, the client's use of one is no question either.
    press(&mut app, "→ → Enter");
    assert!(flat(&mut app, (80, 24)).contains("question 3 of 5"), "{}", screen(&app));
    press(&mut app, "Enter Enter Enter");
    for size in SIZES {
        let shown = flat(&mut app, size);
        assert!(shown.contains("(send once): 1. Before sending") && !shown.contains("Resend"), "{shown}");
    }
    press(&mut app, "Enter Enter");
    assert!(flat(&mut app, (80, 24)).contains("until the service takes keys"), "{}", screen(&app));
}

#[test]
#[ignore = "slow: it judges a client"]
fn any_retention_can_be_typed() {
    let mut app = opened();
    press(&mut app, "y =");
    assert!(screen(&app).contains("another time: Tab on a keyboard"), "{}", screen(&app));
    // While typing, q and m are text.
    press(&mut app, "Tab 7 q Enter");
    assert!(flat(&mut app, (60, 18)).contains("Type a whole number and a unit"), "{}", screen(&app));
    press(&mut app, "Back m Enter");
    assert!(screen(&app).contains("(x) 7 min"), "{}", screen(&app));
    press(&mut app, "Tab 9 Esc Enter");
    assert!(flat(&mut app, (80, 24)).contains("under 6 minutes old"), "{}", screen(&app));
}

#[test]
fn a_files_record_and_circumstances_reach_the_advice_and_the_saved_file() {
    let mut app = open_file(
        r#"{"strategy": {"name": "mine", "key": "pinned", "onExhausted": "escalate"}, "fault": "lost-ack",
            "whatIf": ["key-expires", "turn-repeats"]}"#,
    );
    press(&mut app, "y");
    let shown = flat(&mut app, (120, 40));
    assert!(
        ["Key retention 20 s", "Client key a pinned key", "Not safe"].iter().all(|part| shown.contains(part)),
        "{shown}"
    );
    press(&mut app, "=");
    let shown = flat(&mut app, (80, 24));
    assert!(shown.contains("(send once)") && shown.contains("Save the key that step 3 sends"), "{shown}");

    let saved = app.advice_to_save().expect("advice").recommended_spec();
    assert!(
        saved.key_source().pin_options().is_some_and(|pin| pin.key_lifetime.is_zero())
            && saved.circumstances().len() >= 2
    );
    press(&mut app, "space");
    assert!(app.trace().spec().key_source().pin_options().is_some() && !app.trace().worst().is_honest());
}

#[test]
fn the_answer_that_an_sdk_repeats_its_key_leaves_the_clients_key_as_it_was() {
    let mut app = opened();

    press(&mut app, "1 y 8 ← 9 → →");

    let shown = flat(&mut app, (120, 40));
    assert!(
        shown.contains("Client key none") && shown.contains("(x) 10 s, 2 SDK retries with the same key"),
        "{shown}"
    );
    assert!(shown.contains("Example: the agent crashes"), "{shown}");
}

#[test]
fn from_a_quiz_the_advice_starts_from_its_defaults() {
    let quiz = LessonState::quiz(lesson::Lesson::from_json(lesson::quizzes()[1]).unwrap());
    let mut app = App::with_lesson(quiz, Appearance::default()).unwrap();
    press(&mut app, &format!("v{} → →", " 1 →".repeat(6)));

    press(&mut app, "m y");

    assert_eq!(app.advice_state().expect("open").spec().base_scenario(), &default_scenario(Contract::default()));
}

#[test]
fn the_questionnaire_marks_the_guess_and_the_defaults_in_a_probes_scenario() {
    let source =
        r#"{"address": "POST http://localhost/orders", "read": "2027-01-03", "unsaid": ["key retention (a guess)"]}"#;
    let file = format!(r#"{{"strategy": "pinned-intent-key", "fault": "none", "contract": {{"source": {source}}}}}"#);
    let mut app = open_file(&file);

    press(&mut app, "y");

    let shown = words(&screen(&app));
    assert!(shown.contains("Key support yes, optional Key retention forever (a guess)"), "{shown}");
    assert!(shown.contains("immediately (assumed)"), "{shown}");
    assert!(shown.contains("The answers about the service are from your file."), "{shown}");
}
