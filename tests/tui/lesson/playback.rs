//! The clock in a lesson, and the way into and out of the main part.

use std::time::Duration;

use retryscope::lesson::Lesson;
use retryscope::model::Time;
use retryscope::tui::app::{App, Screen};
use retryscope::tui::keys::KeyContext;
use retryscope::tui::lesson::LessonState;
use retryscope::tui::theme::Appearance;

use super::{first_question, forward, lesson, page};
use crate::paint::press;

#[test]
fn page_turns_animate_briefly_and_answers_pause_at_each_event() {
    let mut app = lesson();
    assert_eq!(app.wake(), None);
    while !app.lesson_state().is_at_end() {
        press(&mut app, "PgDn");
        assert_eq!(app.is_animating(), app.screen == Screen::Run && app.slide().is_none(), "page {}", page(&app));
        let is_answer = app.is_playing_answer();
        let start = app.at();
        let mut elapsed = Duration::ZERO;
        while let Some(wait) = app.wake() {
            let is_event = app.at() > start && !app.trace().events_at(app.at()).is_empty();
            assert!(!(is_answer && is_event) || wait >= Duration::from_secs(1), "page {}", page(&app));
            elapsed += wait;
            app.advance(wait);
        }
        assert!(!app.is_stepped(), "page {} stops at its moment", page(&app));
        assert!(elapsed <= Duration::from_secs(if is_answer { 11 } else { 2 }), "page {}: {elapsed:?}", page(&app));
    }
}

#[test]
fn any_key_skips_an_animation_and_stays_on_the_page() {
    for key in ["→", "space", "z", "2", "f", "Esc", "?", ".", "t"] {
        for (open, expected_page, ms) in [(lesson as fn() -> App, 2, 1_000), (first_question, 7, 35_000)] {
            let mut app = open();
            press(&mut app, "PgDn");
            assert!(app.is_animating());
            press(&mut app, key);
            assert_eq!((page(&app), app.at(), app.wake()), (expected_page, Time::from_ms(ms), None), "{key}");
            assert!(app.lesson().is_some(), "{key}");
        }
    }
}

#[test]
fn ticks_move_the_clock_but_not_past_a_question() {
    let mut app = first_question();
    for (keys, seconds) in [("< <", 28), (">", 29), ("> > >", 30), ("← > >", 6)] {
        press(&mut app, keys);
        assert_eq!(app.at(), Time::from_ms(seconds * 1_000), "{keys}");
    }
    assert!(app.is_stepped());
    press(&mut app, "→");
    assert_eq!(app.at(), Time::from_ms(6_000), "the animation continues from the stepped clock");
}

#[test]
fn a_strategy_and_fault_can_be_picked_from_the_title_page() {
    let mut app = lesson();
    press(&mut app, "Esc 2 f");
    let scenario = app.trace().scenario();
    assert_eq!((&*scenario.strategy.name, &*scenario.fault.name), ("verify-then-retry", "late-commit"));
    assert_eq!((app.key_context(), app.at()), (KeyContext::Run, Time::ZERO));
}

#[test]
fn paging_stops_on_the_summary_which_links_to_the_advanced_chapters() {
    let unstaged = LessonState::with_advanced_chapters(Lesson::built_in());
    for (state, pages) in [(LessonState::built_in(), 27), (LessonState::built_in_short(), 23), (unstaged, 27)] {
        let mut app = App::with_lesson(state, Appearance::default()).expect("short runs");
        for _ in 0..30 {
            forward(&mut app);
        }
        assert_eq!((app.screen, app.lesson_state().progress()), (Screen::Summary, (pages, pages)));
        let link = app.lesson_state().links()[0];
        press(&mut app, link.key);
        assert_eq!(app.lesson_state().title(), "Advanced 1/16 Key retention");
        press(&mut app, "←");
        assert_eq!((app.screen, page(&app)), (Screen::Summary, pages));
    }
}
