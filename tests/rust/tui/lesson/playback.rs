//! The clock in a lesson.

use std::time::Duration;

use retryscope::model::{SimDuration, Time};
use retryscope_screen::app::{App, Screen};
use retryscope_screen::keys::Context;
use retryscope_screen::lesson::state::PageKind;
use retryscope_screen::theme::Appearance;
use serde_json::json;

use super::{first_question, is_question, lesson, page, play_out, present, question};
use crate::tui::paint::{
    find, key, open_file, opened, paint, press, press_in_vain, press_unchecked, row, sampled, screen, text, words,
};

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);

/// Three pages, of which the second has a setup and a stop, and has been playing for a second.
pub(super) fn playing_page() -> App {
    let slide = json!({ "screen": "text", "title": "A slide" });
    let beat = json!({
        "run": { "strategy": "naive-retry", "fault": "lost-ack" }, "at": "end", "headline": "The conclusion.",
        "say": ["The details."], "setup": "The setup.", "stop": { "at": { "event": "timed-out" }, "say": "The stop." }
    });
    let mut app = present(&json!([slide, beat, slide]), Appearance::default());
    press(&mut app, "PgDn");
    app.advance(SECOND);
    app
}

/// The page, the one sentence that it shows, and whether it moves.
pub(super) fn state(app: &App) -> (usize, String, bool) {
    let shown = screen(app);
    let sentences = ["setup", "stop", "conclusion"].into_iter().filter(|word| shown.contains(&format!("The {word}.")));
    (page(app), sentences.collect(), app.player().playing)
}

#[test]
fn every_kind_of_clicker_follows_the_table_of_playback() {
    let stories = [
        ("", 2, "setup", true),
        ("space", 2, "setup", false),
        ("space space", 2, "setup", true),
        ("NEXT", 2, "stop", false),
        ("NEXT NEXT", 2, "stop", true),
        ("NEXT space", 2, "stop", true),
        ("NEXT NEXT NEXT", 2, "conclusion", false),
        ("NEXT NEXT NEXT r", 2, "setup", true),
        ("NEXT NEXT NEXT NEXT", 3, "", false),
        ("NEXT NEXT NEXT space", 3, "", false),
        ("BACK", 1, "", false),
        ("NEXT BACK", 1, "", false),
        ("NEXT NEXT NEXT BACK", 1, "", false),
        ("NEXT NEXT NEXT NEXT BACK", 2, "conclusion", false),
        ("NEXT NEXT NEXT NEXT BACK BACK", 1, "", false),
        ("BACK NEXT NEXT", 2, "stop", false),
        ("NEXT x Esc", 2, "stop", false),
    ];
    for (next, back) in sampled([("→", "←"), ("PgDn", "PgUp"), ("↓", "↑"), ("Enter", "Back")], 2) {
        for (keys, page, sentence, moves) in stories {
            let mut app = playing_page();
            let keys = keys.replace("NEXT", next).replace("BACK", back);
            press_unchecked(&mut app, &keys);
            assert_eq!(state(&app), (page, sentence.to_owned(), moves), "{keys}");
        }
    }
}

#[test]
fn a_page_does_no_work_at_its_stop_or_while_paused_and_steps_from_the_time_on_screen() {
    let mut app = playing_page();
    app.advance(2 * SECOND);
    let at = app.clock_time();
    press(&mut app, ">");
    assert_eq!((app.clock_time().since(at), app.time_to_next_advance()), (SimDuration::secs(1), None));
    press(&mut app, "space");
    app.advance(MINUTE);
    assert_eq!((app.clock_time(), app.time_to_next_advance()), (Time::from_ms(30_000), None));
}

#[test]
fn the_sentence_of_a_stop_turns_grey_when_the_run_plays_on() {
    let style = |app: &App, words: &str| {
        let picture = paint(app, (80, 24));
        picture[find(&text(&picture), words)].style()
    };
    let mut app = playing_page();
    let setup = style(&app, "The setup.");
    app.advance(MINUTE);
    press(&mut app, "space");
    app.advance(SECOND / 10);

    assert_ne!(style(&app, "The stop."), setup);
    assert_eq!(style(&app, "The stop."), style(&app, "attempt 1"));
}

#[test]
fn the_sentence_of_a_stop_gives_way_to_the_caption_in_the_frame_of_the_next_effect() {
    let mut app = playing_page();
    app.advance(MINUTE);
    press(&mut app, "space");

    let mut frames_with_duplicate = 0;
    while app.is_animating() {
        let shown = screen(&app);
        let has_duplicate = shown.contains("ch_2");
        assert_eq!(shown.contains("The stop."), !has_duplicate, "{shown}");
        assert!(!shown.contains("The setup."), "{shown}");
        let sentence = if has_duplicate { "The service charges acme $49.00 for request 2: ch_2." } else { "The stop." };
        assert!(shown.contains(sentence), "{shown}");
        assert_eq!(&*app.presenter_notes().say[0], sentence);
        frames_with_duplicate += usize::from(has_duplicate);
        app.advance(SECOND / 10);
    }
    assert!(frames_with_duplicate > 0);
}

#[test]
fn no_page_plays_for_long_or_moves_its_stage_or_has_more_than_nine_keys() {
    let mut app = lesson();
    let stage_row = |shown: &str| shown.lines().position(|line| line.contains('╭'));
    while !app.lesson_state().is_at_end() {
        press_unchecked(&mut app, "PgDn");
        let start = screen(&app);
        let is_answer = app.is_playing_answer();
        // The incident has no stop, and plays on until its slow response has arrived. Any page ends within 14 s.
        let is_incident = app.lesson_state().staging().source.is_some();
        app.advance(if is_incident { 14 * SECOND } else { 9 * SECOND });
        assert!(!app.is_animating(), "{start}");
        assert_eq!(app.time_to_next_advance(), None, "{start}");
        play_out(&mut app);
        let end = screen(&app);
        assert!(is_answer || stage_row(&start) == stage_row(&end), "{start}\n{end}");
        assert!(!app.has_user_moved_clock(), "{end}");
        let bar = row(&paint(&app, (120, 24)), 23);
        assert!(bar.trim().split("  ").count() <= 9, "{end}");
    }
}

#[test]
fn the_opening_page_plays_and_turns_at_the_first_press() {
    let mut app = lesson();
    let finished = screen(&app);
    app.enable_animation();
    assert_ne!(screen(&app), finished);
    app.advance(3 * SECOND);
    assert_eq!(screen(&app), finished);
    press(&mut app, "r →");
    assert_eq!(page(&app), 2);
}

#[test]
fn the_summary_plays_only_if_the_talk_leads_there() {
    let mut app = lesson();
    press(&mut app, "End");
    assert!(app.drawn_screen() == Screen::Summary && !app.is_animating());
    // F5 ends the offer to undo the jump.
    press_unchecked(&mut app, "F5");
    let finished = screen(&app);

    press(&mut app, "← →");
    app.advance(MINUTE);
    let shown = words(&screen(&app));
    assert!(shown.contains("00:39") && shown.contains("Completed: 16 Duplicates: 4"), "{}", screen(&app));
    press(&mut app, ">");
    assert!(screen(&app).contains("00:40"), "{}", screen(&app));
    press(&mut app, "PgDn PgDn");
    assert_eq!(screen(&app), finished);
    press(&mut app, "←");
    assert_ne!(app.drawn_screen(), Screen::Summary);
}

#[test]
fn a_held_key_stops_on_the_outcome_and_at_the_question_of_a_room() {
    let is_dropped = |app: &mut App, ms| {
        let before = (app.drawn_screen(), page(app), app.clock_time());
        app.timed_key(key("→"), Some(Duration::from_millis(ms)));
        (app.drawn_screen(), page(app), app.clock_time()) == before
    };
    let mut app = opened();
    assert!(!is_dropped(&mut app, 30));
    press(&mut app, "End");
    let outcome = screen(&app);
    app.timed_key(key("→"), Some(Duration::from_millis(30)));
    assert!(screen(&app).contains("The run has ended."), "{}", screen(&app));
    assert!(is_dropped(&mut app, 30) && !is_dropped(&mut app, 300));
    press(&mut app, "←");
    assert_eq!(screen(&app), outcome);

    assert!(!is_dropped(&mut first_question(), 300));
    let mut app = first_question();
    press(&mut app, "v");
    assert!(is_dropped(&mut app, 660) && !is_dropped(&mut app, 700));
}

#[test]
fn a_move_of_a_game_travels_for_less_than_a_second_and_delays_no_key() {
    let mut still = opened();
    let mut moving = opened();
    moving.enable_animation();
    for keys in ["j Enter Enter", "1 Enter"] {
        for app in [&mut still, &mut moving] {
            press_unchecked(app, keys);
            app.finish_tasks();
        }
        assert_ne!(screen(&moving), screen(&still));
        moving.advance(Duration::from_millis(999));
        assert_eq!((screen(&moving), moving.time_to_next_advance()), (screen(&still), None));
    }
}

#[test]
fn no_pause_and_no_stray_key_reveals_an_answer() {
    for keys in ["space", "z", "2", ">", "? Esc", ". .", "t", "Esc Esc", "+"] {
        let mut app = first_question();
        press_unchecked(&mut app, &format!("PgDn {keys}"));
        assert!(app.is_playing_answer() && words(&screen(&app)).contains(&*question(&app).ask), "{keys}");
    }
}

#[test]
fn the_question_stays_up_while_its_answer_plays() {
    let mut app = lesson();
    while !app.lesson_state().is_at_end() {
        let is_asked = is_question(app.lesson_state());
        press_unchecked(&mut app, "PgDn");
        if is_asked {
            assert!(app.lesson_state().page().kind == PageKind::Answer && app.is_playing_answer());
            let shown = words(&screen(&app));
            let headline = app.lesson_state().staging().headline.as_ref().expect("a headline");
            assert!(shown.contains(&*question(&app).ask) && !shown.contains(&**headline), "{}", screen(&app));
            assert!(!shown.contains(&format!("✓ {} ", question(&app).right + 1)), "{}", screen(&app));
        }
        play_out(&mut app);
    }
}

#[test]
fn ticks_move_the_clock_but_not_past_a_question() {
    let mut app = first_question();
    let asked_at = app.clock_time();
    for (keys, seconds_before) in [("< <", 2), (">", 1), (">", 0)] {
        press(&mut app, keys);
        assert_eq!(app.clock_time(), asked_at.back(SimDuration::secs(seconds_before)), "{keys}");
    }
    press_in_vain(&mut app, ">");
    assert!(screen(&app).contains("The page ends here, at the question."), "{}", screen(&app));
}

#[test]
fn a_page_continues_from_the_moment_of_the_previous_page() {
    let run = json!({ "strategy": "naive-retry", "fault": "lost-ack" });
    let beats = json!([{ "run": run, "at": "4s", "say": ["One."] }, { "at": "end", "say": ["Two."] }]);
    let mut app = present(&beats, Appearance::default());
    press(&mut app, "< <");
    assert!(app.has_user_moved_clock());
    press(&mut app, "PgDn PgDn");
    assert_eq!((app.clock_time(), app.is_animating()), (Time::from_ms(4_000), true));
}

#[test]
fn a_strategy_and_fault_can_be_picked_from_the_title_page() {
    let mut app = lesson();
    press(&mut app, "2 ↓");
    let scenario = app.trace().scenario();
    assert_eq!((&*scenario.strategy.name, &*scenario.fault.name), ("verify-then-retry", "late-commit"));
    assert_eq!(app.active_key_context(), Context::Run);
}

#[test]
fn a_setup_stays_for_long_enough_to_be_read() {
    let mut app = lesson();
    while !app.lesson_state().is_at_end() {
        press_unchecked(&mut app, "PgDn");
        let has_setup = app.is_animating() && !app.is_playing_answer();
        app.advance(Duration::from_millis(2_900));
        assert!(!has_setup || app.is_animating(), "{}", screen(&app));
        play_out(&mut app);
    }
}

#[test]
fn the_status_names_no_operation_before_it_has_begun() {
    let mut app = open_file(r#"{"strategy": "naive-retry", "fault": "none", "whatIf": ["second-operation"]}"#);
    press(&mut app, "]");
    assert!(screen(&app).contains("1 charge so far") && !screen(&app).contains("2 operations"), "{}", screen(&app));
    press(&mut app, "End");
    assert!(screen(&app).contains("2 operations"), "{}", screen(&app));
}
