//! Pausing a page, and stepping it with the arrows.

use std::time::Duration;

use ratatui::layout::Size;
use retryscope::model::{TICK, Time};
use retryscope_screen::app::{App, Screen};
use retryscope_screen::terminal::Program;
use retryscope_screen::terminal::runtime::Runtime;
use retryscope_screen::theme::Appearance;
use serde_json::json;

use super::playback::{playing_page, state};
use super::{each_page, first_question, is_question, lesson, page, page_named, play_out, present, start};
use crate::support::effort;
use crate::tui::paint::{
    SIZE, find, key, open_at, paint, press, press_in_vain, press_unchecked, row, screen, secs, text, words,
};

const SECOND: Duration = Duration::from_secs(1);
/// More steps than any page of these tests has.
const STEPS_MAX: usize = 400;

fn key_bar(app: &App) -> String {
    screen(app).lines().last().expect("a row").to_owned()
}

/// Repeats a key as slowly as a held key may.
fn hold(app: &mut App, name: &str) {
    for _ in 0..STEPS_MAX {
        app.timed_key(key(name), Some(Duration::from_millis(100)));
    }
}

/// Calls `visit` on each page of the built-in lesson that can play, paused a second after its start.
fn each_paused_page(mut visit: impl FnMut(&mut App)) {
    let mut count = 0;
    each_page(lesson(), |tour| {
        let mut app = start(tour.lesson_state().clone());
        press_unchecked(&mut app, "r");
        app.advance(SECOND);
        if app.player().playing {
            press_unchecked(&mut app, "space");
            visit(&mut app);
            count += 1;
        }
    });
    assert!(count > 40, "only {count} pages play");
}

#[test]
fn the_arrows_step_one_tick_after_each_key_that_pauses() {
    for pause in ["space", ">", "<"] {
        let mut app = playing_page();
        app.advance(2 * SECOND);
        press(&mut app, pause);
        let paused_at = app.clock_time();
        assert!(key_bar(&app).starts_with(" ←→ tick  [] event  space play  1-4 strategy"), "{}", key_bar(&app));

        press(&mut app, "→");
        assert_eq!(app.clock_time(), paused_at + TICK, "{pause}");

        press(&mut app, "←");
        assert_eq!(app.clock_time(), paused_at, "{pause}");
    }
}

#[test]
fn the_arrows_step_after_a_click_on_the_axis() {
    let mut app = playing_page();
    play_out(&mut app);
    let label = find(&screen(&app), "00:00");
    let mut runtime = Runtime::new(app, |_, _| Ok(String::new()));
    runtime.resized(Size::new(SIZE.0, SIZE.1));

    runtime.click(label);
    press(runtime.app_mut(), "→");

    assert_eq!(secs(runtime.app_mut()), 1);
}

#[test]
fn the_other_forward_keys_play_on() {
    for pause in ["space", ">"] {
        for forward in ["PgDn", "↓", "Enter"] {
            let mut app = playing_page();

            press(&mut app, &format!("{pause} {forward}"));

            assert_eq!(state(&app), (2, "setup".to_owned(), true), "{pause} {forward}");
        }
    }
}

#[test]
fn a_finished_page_that_was_stepped_back_plays_on_or_turns_back() {
    for (name, expected_page) in [("PgDn", 2), ("PgUp", 1)] {
        let mut app = playing_page();

        press(&mut app, &format!("→ → → < {name}"));

        assert_eq!(page(&app), expected_page, "{name}");
    }
}

#[test]
fn a_held_arrow_passes_the_stop_and_ends_at_the_end_until_it_is_released() {
    let mut app = playing_page();
    press(&mut app, "space");

    hold(&mut app, "→");
    assert_eq!(state(&app), (2, "conclusion".to_owned(), false));
    assert!(key_bar(&app).contains("Release the key"), "{}", key_bar(&app));

    app.timed_key(key("→"), Some(Duration::from_millis(101)));
    assert_eq!(page(&app), 3);
}

#[test]
fn the_arrow_turns_a_page_that_is_paused_at_its_end() {
    let mut app = playing_page();
    press(&mut app, "→ → → < >");
    assert!(key_bar(&app).starts_with(" → next  ← tick"), "{}", key_bar(&app));

    press(&mut app, "→");

    assert_eq!(page(&app), 3);
}

#[test]
fn keys_that_are_read_together_are_separate_presses_unless_the_key_was_held() {
    for (first_gap_ms, expected_page) in [(500, 3), (30, 2)] {
        let mut app = playing_page();

        for gap_ms in [first_gap_ms, 0, 0, 0] {
            app.timed_key(key("→"), Some(Duration::from_millis(gap_ms)));
        }

        assert_eq!(page(&app), expected_page, "{first_gap_ms}");
    }
}

#[test]
fn the_bar_of_a_finished_page_keeps_compare_at_every_width() {
    let mut app = playing_page();
    play_out(&mut app);

    for (columns, middle) in [
        (100, "r replay  c compare  x what if  1-4 strategy"),
        (80, "r replay  c compare  x what if"),
        (60, "c compare"),
    ] {
        let expected = format!(" → next  ← page  <[ step back  {middle}  m menu  ? help");
        assert_eq!(row(&paint(&app, (columns, 24)), 23), expected);
    }
}

#[test]
fn every_finished_page_with_a_run_offers_compare_unless_it_asks_a_question() {
    each_page(lesson(), |app| {
        let has_run = app.drawn_screen() == Screen::Run && app.slide().is_none();
        let offers_compare = has_run && !super::is_question(app.lesson_state());
        // The opening page needs a narrow bar for its ways to start.
        let widths: &[u16] = if app.lesson_state().is_title_page() { &[120] } else { &[60, 80, 120] };
        for columns in effort::sampled(widths, 3) {
            let bar = row(&paint(app, (*columns, 24)), 23);
            assert_eq!(bar.contains("c compare"), offers_compare, "{}\n{bar}", screen(app));
        }
    });
}

#[test]
fn a_moment_is_kept_across_strategies_faults_and_the_comparison() {
    for to_timeout in ["→", "→ [ ]", "→ m ↓ Enter"] {
        for switches in ["1 2 3 4", "f", "c", "2 c", "F f"] {
            let mut app = playing_page();
            press(&mut app, to_timeout);

            press_unchecked(&mut app, switches);

            assert!(app.lesson().is_none(), "{to_timeout} {switches}");
            assert_eq!((secs(&app), app.player().playing), (30, false), "{to_timeout} {switches}");
        }
    }
}

#[test]
fn the_bar_says_where_the_arrow_leads_from_a_run_that_ends_before_the_kept_moment() {
    for switches in ["F", "1 F"] {
        let mut app = playing_page();
        press(&mut app, &format!("→ {switches}"));
        assert!(key_bar(&app).starts_with(" → lesson  "), "{}", key_bar(&app));

        press(&mut app, "→");

        assert!(app.lesson().is_some(), "{switches}");
    }
}

#[test]
fn the_opening_page_comes_back_finished_from_a_run() {
    for visit in ["2", "f", "c", "m ↓ Enter"] {
        let mut app = lesson();
        let finished = screen(&app);

        press(&mut app, &format!("r {visit} Esc"));

        assert_eq!(screen(&app), finished, "{visit}");
    }
}

#[test]
fn a_jump_plays_a_chapter_until_it_has_been_seen() {
    for jump in ["}", "m → ↓ Enter"] {
        let mut app = lesson();

        press(&mut app, jump);
        assert!(app.is_animating(), "{jump}");

        play_out(&mut app);
        press(&mut app, &format!("Home {jump}"));
        assert!(!app.is_animating(), "{jump}");
    }
}

#[test]
fn the_notes_of_a_paused_page_quote_only_what_is_on_screen() {
    each_page(lesson(), |tour| {
        let mut app = start(tour.lesson_state().clone());
        press_unchecked(&mut app, "<");
        let shown = words(&text(&paint(&app, (200, 55))));
        if shown.contains("paused") && app.drawn_screen() == Screen::Run {
            for sentence in app.presenter_notes().say {
                assert!(shown.contains(&sentence.replace('`', "")), "{sentence}\n{}", screen(&app));
            }
        }
    });
}

#[test]
fn a_digit_on_the_paused_summary_says_why_it_does_nothing() {
    let mut app = lesson();
    press(&mut app, "End [");

    press_in_vain(&mut app, "2");

    assert!(key_bar(&app).contains("only at the end"), "{}", key_bar(&app));
}

#[test]
fn the_main_keys_of_a_page_fit_on_the_first_page_of_the_smallest_help() {
    for open in [lesson, first_question, playing_page, || page_named("Summary")] {
        for keys in ["", "r", "<", "< >"] {
            let mut app = open();

            press_unchecked(&mut app, &format!("{keys} ?"));

            let help = text(&paint(&app, (60, 18)));
            assert!(help.contains("q quit"), "{keys}\n{help}");
        }
    }
}

#[test]
fn the_left_arrow_stays_at_the_start_and_names_the_key_that_turns_back() {
    let mut app = playing_page();
    press(&mut app, "> >");
    hold(&mut app, "←");

    press_in_vain(&mut app, "← [ ←");

    assert_eq!(app.clock_time(), Time::ZERO);
    assert!(key_bar(&app).contains("PgUp turns back."), "{}", key_bar(&app));
}

#[test]
fn a_bracket_pauses_at_the_stop_and_the_stop_has_its_sentence_only_at_its_time() {
    let mut app = playing_page();

    press(&mut app, "→ ]");
    assert_eq!(secs(&app), 31);
    assert_eq!(state(&app), (2, "setup".to_owned(), false));
    assert!(screen(&app).contains("The agent tries again."), "{}", screen(&app));

    press(&mut app, "←");
    assert!(words(&screen(&app)).contains("The setup. The stop."), "{}", screen(&app));

    press(&mut app, "←");
    assert_eq!(state(&app), (2, "setup".to_owned(), false));
}

#[test]
fn playback_does_not_wait_at_a_stop_that_a_step_has_reached() {
    let mut app = playing_page();

    press(&mut app, "→ [ ] space");
    app.advance(60 * SECOND);

    assert_eq!(state(&app), (2, "conclusion".to_owned(), false));
}

#[test]
fn a_forward_press_just_after_the_stop_plays_on() {
    let mut app = playing_page();
    while app.is_animating() {
        app.advance(SECOND / 10);
    }

    press(&mut app, "→");
    assert!(app.is_animating());
}

#[test]
fn stepping_lands_on_an_end_between_two_ticks() {
    let slide = json!({ "screen": "text", "title": "A slide" });
    let run =
        json!({ "run": { "strategy": "naive-retry", "fault": "lost-ack" }, "at": "10500ms", "say": ["It waits."] });
    let mut app = present(&json!([slide, run, slide]), Appearance::default());
    press(&mut app, "→ space");

    hold(&mut app, "→");

    assert_eq!(app.clock_time(), Time::from_ms(10_500));
}

#[test]
fn the_arrows_step_after_another_screen_or_a_jump() {
    for keys in ["x Esc", "space x Esc", "space m ↓ Enter Esc", "End Esc", "space Home Esc", "2 Esc", "space F5"] {
        let mut app = playing_page();
        let left_at = app.clock_time();
        press_unchecked(&mut app, keys);

        press(&mut app, "→");

        assert_eq!(app.clock_time(), left_at + TICK, "{keys}");
        assert_eq!(state(&app), (2, "setup".to_owned(), false), "{keys}");
    }
}

#[test]
fn the_arrows_do_not_step_under_the_lock() {
    for keys in ["space Ctrl-L", "Ctrl-L >"] {
        let mut app = playing_page();
        press(&mut app, keys);
        assert!(key_bar(&app).contains("<> tick"), "{keys}: {}", key_bar(&app));

        press(&mut app, "→");

        assert!(app.is_animating(), "{keys}");
    }
}

#[test]
fn the_paused_opening_page_steps_and_plays_on_like_any_other() {
    let mut app = lesson();
    let finished = screen(&app);

    press(&mut app, "r space →");
    assert_eq!(secs(&app), 1);

    press(&mut app, "PgDn");
    play_out(&mut app);
    assert_eq!(screen(&app), finished);
}

#[test]
fn the_help_of_a_paused_page_lists_the_keys_as_they_work_there() {
    let mut app = playing_page();

    press(&mut app, "space ?");
    assert!(screen(&app).contains("→ one tick forward"), "{}", screen(&app));

    press(&mut app, "→");
    let more_keys = text(&paint(&app, (120, 40)));
    assert!(more_keys.contains("Enter play on"), "{more_keys}");
    assert!(!more_keys.contains("same as →"), "{more_keys}");
}

#[test]
fn the_run_screen_says_why_a_step_does_not_move_its_clock() {
    for (second, name, reason) in
        [(0, "←", "the start of the run"), (0, "[", "the start of the run"), (60, "]", "has ended")]
    {
        let mut app = open_at("naive-retry", "lost-ack", second);

        press_in_vain(&mut app, name);

        assert!(key_bar(&app).contains(reason), "{name}: {}", key_bar(&app));
    }
}

#[test]
fn stepping_ends_at_every_question_before_its_answer() {
    each_paused_page(|app| {
        if !is_question(app.lesson_state()) {
            return;
        }
        let question = app.lesson_state().page();

        hold(app, "→");

        assert_eq!(app.lesson_state().page(), question);
        assert_eq!(app.clock_time(), app.lesson_state().beat().at, "{question:?}");
        assert!(!app.shows_future(), "{question:?}");
    });
}

#[test]
fn a_clicker_can_leave_every_paused_page() {
    for name in effort::sampled(["PgDn", "→", "PgUp"], 2) {
        each_paused_page(|app| {
            let lesson = app.lesson_state();
            let paused_page = lesson.page();
            let is_at_edge = if matches!(name, "→" | "PgDn") { lesson.is_at_end() } else { lesson.is_title_page() };
            if is_at_edge || (name == "→" && is_question(lesson)) {
                return;
            }

            let has_left = (0..STEPS_MAX).any(|_| {
                app.timed_key(key(name), Some(SECOND));
                app.lesson_state().page() != paused_page
            });

            assert!(has_left, "{name}\n{}", screen(app));
        });
    }
}

#[test]
fn a_summary_that_was_stepped_to_its_end_selects_with_the_arrows() {
    let mut app = lesson();
    press(&mut app, "End <");
    let cursor = app.grid().choice;
    assert!(key_bar(&app).contains("←→ tick"), "{}", key_bar(&app));

    hold(&mut app, "→");
    assert!(!screen(&app).contains("paused"), "{}", screen(&app));

    press(&mut app, "↓");
    assert_eq!(app.grid().choice.fault, cursor.fault + 1);
}

#[test]
fn a_digit_on_an_answer_page_says_whether_the_user_can_still_vote() {
    let mut app = first_question();

    press_unchecked(&mut app, "→ 3");
    assert!(key_bar(&app).contains("PgUp returns to the question."), "{}", key_bar(&app));

    play_out(&mut app);
    press_unchecked(&mut app, "3");
    assert!(key_bar(&app).contains("The vote has closed. To try a strategy, first pause with <."), "{}", key_bar(&app));
}

#[test]
fn a_prepared_answer_with_a_stop_plays_up_to_it() {
    let mut app = lesson();

    press(&mut app, "A 7");
    app.advance(60 * SECOND);

    assert!(key_bar(&app).starts_with(" → play on"), "{}", screen(&app));
}

#[test]
fn only_the_digit_of_the_offered_fix_plays_its_run() {
    for (digit, plays) in [("4", true), ("3", false)] {
        let mut app = open_at("naive-retry", "lost-ack", 60);

        press(&mut app, digit);

        assert_eq!(app.player().playing, plays, "{digit}");
    }
}

#[test]
fn the_first_question_of_a_quiz_is_timed_from_its_appearance() {
    let quiz = retryscope_core::lesson::Lesson::from_json(retryscope_core::lesson::quizzes()[0]).unwrap();
    let mut app = start(retryscope_screen::lesson::state::LessonState::quiz(quiz));
    app.enable_animation();
    // The event loop reports only the time that the app has asked for.
    app.advance(app.time_to_next_advance().expect("a timer"));

    press(&mut app, "1 Enter");

    assert_eq!(page(&app), 2);
}
