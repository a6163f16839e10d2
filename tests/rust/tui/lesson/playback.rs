//! The clock in a lesson.

use std::time::Duration;

use retryscope::model::{SimDuration, Time};
use retryscope::tui::app::{App, Screen};
use retryscope::tui::keys::KeyContext;
use retryscope::tui::lesson::PageKind;
use retryscope::tui::theme::Appearance;
use serde_json::json;

use super::{first_question, forward, is_question, lesson, page, present, question};
use crate::tui::paint::{press, press_in_vain, press_unchecked, screen, words};

#[test]
fn page_turns_animate_briefly_and_pause_at_each_event() {
    let mut app = lesson();
    assert_eq!(app.wake(), None);
    while !app.lesson_state().is_at_end() {
        let before = app.lesson_state().beat().clone();
        press_unchecked(&mut app, "PgDn");
        // A question can be about the very moment of the page before it.
        let beat = app.lesson_state().beat();
        let stays = is_question(app.lesson_state()) && (&beat.scenario, beat.at) == (&before.scenario, before.at);
        assert_eq!(
            app.is_animating(),
            app.screen == Screen::Run && app.slide().is_none() && !stays,
            "page {}",
            page(&app)
        );
        let start = app.at();
        let mut elapsed = Duration::ZERO;
        let mut since_step = Duration::ZERO;
        while let Some(wait) = app.wake() {
            let at = app.at();
            app.advance(wait);
            elapsed += wait;
            since_step += wait;
            if app.at() != at {
                let is_event = at > start && !app.trace().events_at(at).is_empty();
                assert!(!is_event || since_step >= Duration::from_millis(100), "page {} at {at}", page(&app));
                since_step = Duration::ZERO;
            }
        }
        assert!(!app.is_stepped(), "page {} stops at its moment", page(&app));
        assert!(elapsed <= Duration::from_secs(7), "page {}: {elapsed:?}", page(&app));
    }
}

#[test]
fn any_other_key_skips_an_animation_and_stays_on_the_page() {
    for open in [lesson as fn() -> App, first_question] {
        let mut finished = open();
        forward(&mut finished);
        for key in ["z", "2", "f", "Esc", "?", ".", "t"] {
            let mut app = open();
            press_unchecked(&mut app, "PgDn");
            assert!(app.is_animating());
            press(&mut app, key);
            assert_eq!((page(&app), app.at(), app.wake()), (page(&finished), finished.at(), None), "{key}");
            assert!(app.lesson().is_some(), "{key}");
        }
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
    }
}

#[test]
fn ticks_move_the_clock_but_not_past_a_question() {
    let mut app = first_question();
    let asked_at = app.at();
    for (keys, seconds_before) in [("< <", 2), (">", 1), (">", 0)] {
        press(&mut app, keys);
        assert_eq!(app.at(), asked_at.back(SimDuration::secs(seconds_before)), "{keys}");
    }
    press_in_vain(&mut app, ">");
    assert!(screen(&app).contains("Make your prediction"), "{}", screen(&app));
}

#[test]
fn an_animation_continues_from_the_stepped_clock() {
    let run = json!({ "strategy": "naive-retry", "fault": "lost-ack" });
    let beats = json!([{ "run": run, "at": "4s", "say": ["One."] }, { "at": "end", "say": ["Two."] }]);
    let mut app = present(&beats, Appearance::default());
    press(&mut app, "> >");
    assert!(app.is_stepped());
    press(&mut app, "→");
    assert_eq!((app.at(), app.is_animating()), (Time::from_ms(6_000), true));
}

#[test]
fn a_strategy_and_fault_can_be_picked_from_the_title_page() {
    let mut app = lesson();
    press(&mut app, "Esc 2 f");
    let scenario = app.trace().scenario();
    assert_eq!((&*scenario.strategy.name, &*scenario.fault.name), ("verify-then-retry", "late-commit"));
    assert_eq!(app.key_context(), KeyContext::Run);
}
