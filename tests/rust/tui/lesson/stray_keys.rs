//! One stray key costs nothing: Esc or a page key returns to the page.

use std::fmt::Debug;
use std::time::Duration;

use retryscope_screen::app::{App, Screen};
use retryscope_screen::keys::ControlFlow;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::theme::Appearance;
use serde_json::json;

use super::navigation::QUIZ;
use super::{EXPLORE, each_page, first_question, forward, is_question, lesson, page, play_out, present};
use crate::tui::paint::{paint, press, press_in_vain, press_unchecked, row, sampled, screen, text};
use crate::tui::sample::staggered;

const NAMED: &str =
    "→ ← ↑ ↓ PgUp PgDn Home End Enter Esc Tab BackTab Del Back space F1 F2 F3 F4 F5 F8 F9 F12 Ctrl-L Ctrl-S";

/// The lesson on a page, which is counted from 1.
fn on_page(number: usize) -> App {
    let mut app = lesson();
    (1..number).for_each(|_| forward(&mut app));
    app
}

/// A new app on the same page, which is quicker than turning to it.
fn reopened(app: &App) -> App {
    App::with_lesson(app.lesson_state().clone(), app.appearance()).expect("short runs")
}

/// The title bar without its clock. It names the page, and also any screen or list that covers it.
fn place(app: &App) -> String {
    screen(app).lines().next().expect("a title").split("──").next().expect("a title").to_owned()
}

#[test]
fn after_any_key_esc_or_a_page_key_returns_to_the_page() {
    let characters = ('!'..='~').filter(|key| !key.is_ascii_uppercase() || "CFPZ".contains(*key)).map(String::from);
    let keys: Vec<String> = NAMED.split(' ').map(str::to_owned).chain(characters).collect();
    for (round, number) in sampled(1..=lesson().lesson_state().page_number_and_count().1, 14).enumerate() {
        let page = on_page(number);
        for key in staggered(&keys, 7, round) {
            let returns_with = |way: &str| {
                let mut app = reopened(&page);
                // On the first and the last page, q quits at once.
                let has_quit = press_unchecked(&mut app, key) != ControlFlow::Continue;
                press_unchecked(&mut app, way);
                has_quit || (app.lesson().is_some() && place(&app) == place(&page))
            };
            assert!(["", "Esc", "PgUp", "PgDn"].into_iter().any(returns_with), "{key} on page {number}");
        }
    }
}

const SECOND: Duration = Duration::from_secs(1);
const NOWHERE_TO_GO: &str = " Nothing to go back to. m opens the menu.";

/// Everything that Esc and F5 must leave alone. Only the key bar may differ.
fn page_clock_and_votes(app: &App) -> impl PartialEq + Debug + use<> {
    let shown = screen(app);
    let (above_key_bar, _) = shown.trim_end().rsplit_once('\n').expect("a key bar");
    let votes: Vec<_> =
        app.lesson_state().questions_with_polls().map(|(.., poll)| (poll.picked, poll.hands.clone())).collect();
    (app.lesson().map(LessonState::page), app.clock_time(), app.player(), votes, above_key_bar.to_owned())
}

#[test]
fn esc_and_f5_in_any_order_leave_every_page_its_clock_and_its_votes_alone() {
    // These have all eight orders of three presses.
    let presses = "Esc Esc Esc F5 Esc F5 F5 F5 Esc Esc".split(' ');
    let mut playing_pages = 0;
    let mut visits = 0;
    let mut check = |app: &mut App| {
        playing_pages += usize::from(app.is_animating());
        visits += 1;
        if !crate::support::effort::is_thorough() && visits % 13 != 0 {
            return;
        }
        let before = page_clock_and_votes(app);
        for key in presses.clone() {
            assert_eq!(press_unchecked(app, key), ControlFlow::Continue);
            assert_eq!(page_clock_and_votes(app), before, "{key}");
        }
    };

    let mut app = lesson();
    app.enable_animation();
    loop {
        // The page plays for the first time, waits at any stop, has finished, and is paused.
        app.advance(SECOND / 2);
        check(&mut app);
        app.advance(60 * SECOND);
        check(&mut app);
        play_out(&mut app);
        if is_question(app.lesson_state()) {
            let counts_hands =
                app.lesson_state().questions_with_polls().any(|(.., poll)| poll.turnout_this_round() > 0);
            press(&mut app, if counts_hands { "1 2 2" } else { "v 1 2 2" });
        }
        check(&mut app);
        press_unchecked(&mut app, "<");
        check(&mut app);

        press_unchecked(&mut app, ">");
        app.advance(SECOND);
        if app.lesson_state().is_at_end() {
            break;
        }
        press(&mut app, "PgDn");
    }
    assert_eq!(page(&app), 27);
    assert!(playing_pages > 20, "{playing_pages}");
}

#[test]
fn the_key_bar_says_for_a_moment_that_esc_has_nothing_to_go_back_to() {
    for open in [lesson, || on_page(5), first_question] {
        let mut app = open();
        let before = screen(&app);

        press_unchecked(&mut app, "Esc");
        app.advance(SECOND);
        assert_eq!(screen(&app).lines().last().map(str::trim_end), Some(NOWHERE_TO_GO));

        app.advance(app.time_to_next_advance().expect("a timer"));
        assert_eq!(screen(&app), before);
        assert_eq!(app.time_to_next_advance(), None);
    }
}

#[test]
fn a_later_message_does_not_go_with_that_of_esc() {
    let mut app = on_page(5);

    press_unchecked(&mut app, "Esc q");
    app.advance(60 * SECOND);

    assert!(screen(&app).contains("Press q again"), "{}", screen(&app));
}

#[test]
fn a_clicker_leaves_a_run_that_was_opened_from_a_page_however_it_was_used() {
    for opening in ["2", "f", EXPLORE] {
        for using in sampled(["", "space", "3 f ] <"], 2) {
            for way_back in ["PgDn", "PgUp", "F5", "Esc", "End →"] {
                let mut app = on_page(5);
                let before = screen(&app);

                press_unchecked(&mut app, &format!("{opening} {using}"));
                assert!(app.page_keys_resume(), "{opening} {using}");
                press_unchecked(&mut app, way_back);

                assert_eq!(screen(&app), before, "{opening} {using} {way_back}");
            }
        }
    }
}

#[test]
fn arrows_on_the_run_of_a_page_never_show_the_ending() {
    let mut pages = 0;
    each_page(lesson(), |page| {
        let (number, all) = page.lesson_state().page_number_and_count();
        if number == 1 || number == all || page.lesson_state().is_advanced() || page.drawn_screen() != Screen::Run {
            return;
        }
        let mut app = reopened(page);
        press(&mut app, EXPLORE);
        while app.lesson().is_none() {
            assert_eq!(app.drawn_screen(), Screen::Run, "page {number}");
            press_unchecked(&mut app, "→");
        }
        assert_eq!(app.lesson_state().page_number_and_count().0, number);
        pages += 1;
    });
    assert!(pages > 16);
}

#[test]
fn a_clicker_leaves_what_if() {
    for key in ["PgDn", "PgUp"] {
        let mut app = on_page(5);
        let page = screen(&app);
        press(&mut app, &format!("x ↓ {key}"));
        assert_eq!(screen(&app), page);
    }
}

#[test]
fn a_clicker_leaves_every_screen_that_a_stray_key_opens() {
    let either_key = ["j", "o", "j o", "w", "e", "y"].into_iter().flat_map(|stray| [(stray, "PgDn"), (stray, "PgUp")]);
    let with_own_pages = ["m", "d", "?"].into_iter().flat_map(|stray| [(stray, "PgUp"), (stray, "PgDn PgUp PgUp")]);
    for (stray, clicks) in sampled(either_key.chain(with_own_pages), 3) {
        for number in [5, lesson().lesson_state().page_number_and_count().1] {
            let mut app = on_page(number);
            // The summary has no one run to explain.
            if stray == "w" && app.drawn_screen() == Screen::Summary {
                continue;
            }
            let page = place(&app);
            press(&mut app, &format!("{stray} {clicks}"));
            assert_eq!(place(&app), page, "{stray} {clicks}");
        }
    }
}

#[test]
fn esc_undoes_a_jump_after_keys_that_only_move_the_clock_or_the_cursor_or_are_refused() {
    let reflexes =
        ["End", "End →", "End ↓ 2", "End PgDn", "End End", "End → End", "End Del", "End r < [", "} space", "} >"];
    let jumps_in_a_row = ["} }", "} } {", "} End", "End Home", "Ctrl-L }", "Ctrl-L } }"];
    for keys in reflexes.into_iter().chain(jumps_in_a_row) {
        let mut app = on_page(7);
        let clock = app.clock_time();

        press_unchecked(&mut app, &format!("{keys} Esc"));

        assert_eq!((page(&app), app.clock_time()), (7, clock), "{keys}");
    }
}

#[test]
fn esc_undoes_a_jump_after_any_visit_that_leaves_the_lesson_as_it_is() {
    let popups = ["b b", ". Esc", "? Esc", "? → ? ", "m Esc", "m ↓ m", "d Esc", "A Esc", "a Esc", "} Esc", "q Esc"];
    let screens = ["Enter Esc", "Enter 2 f End Esc", "Enter l", "x PgUp", "z Esc", "o Esc", "Enter w Esc Esc"];
    let page_7 = on_page(7);
    for keys in popups.into_iter().chain(screens).chain(["t", "g", "n", "l", "k"]) {
        let mut app = reopened(&page_7);
        press(&mut app, "[");
        let clock = app.clock_time();

        press_unchecked(&mut app, &format!("End {keys} Esc"));

        assert_eq!((app.lesson().map(|_| page(&app)), app.clock_time()), (Some(7), clock), "{keys}");
    }
}

#[test]
fn an_answer_a_count_or_a_change_of_the_vote_ends_the_offer_to_undo_a_jump() {
    let question = first_question();
    for (before, keys) in [("", "1"), ("", "↓"), ("", "v"), ("", "v v"), ("", "V Esc"), ("v", "1"), ("v", "Tab")] {
        let mut app = reopened(&question);
        press_unchecked(&mut app, &format!("{before} PgUp }}"));
        play_out(&mut app);
        assert!(is_question(app.lesson_state()) && screen(&app).contains("Esc back"), "{}", screen(&app));

        press_unchecked(&mut app, &format!("{keys} Esc Esc Esc"));

        assert_eq!(page(&app), 3, "{before} {keys}");
    }
}

#[test]
fn a_quiz_that_is_opened_after_a_jump_is_never_overwritten() {
    let mut app = on_page(7);
    press(&mut app, &format!("End {QUIZ} 1"));

    press_unchecked(&mut app, "Esc");
    assert!(screen(&app).contains("Press Esc again to leave the quiz"), "{}", screen(&app));

    press_unchecked(&mut app, "Esc Esc Esc");
    assert_eq!(page(&app), 27);
}

#[test]
fn listing_the_prepared_answers_on_a_playing_summary_is_no_jump() {
    let mut app = on_page(26);
    press(&mut app, "PgDn } Esc");
    app.advance(SECOND);
    let before = page_clock_and_votes(&app);

    press_unchecked(&mut app, "Esc");

    assert_eq!(page_clock_and_votes(&app), before);
}

#[test]
fn a_page_turn_f5_the_lock_and_another_part_of_the_talk_end_the_offer_to_undo_a_jump() {
    let next_page = format!("}}{}", " PgDn".repeat(12));
    let page_keys = ["End PgUp", "End PgUp PgDn", "End b b PgUp", &next_page];
    let f5_and_lock = ["End F5", "End b F5", "End Enter F5", "End Ctrl-L", "End Ctrl-L Ctrl-L", "Ctrl-L } >"];
    let other_parts = ["End j Esc", "End A 3 Esc", "End A } Esc", "Home m → Enter"];
    let page_7 = on_page(7);
    for keys in page_keys.into_iter().chain(f5_and_lock).chain(other_parts) {
        let mut app = reopened(&page_7);
        press_unchecked(&mut app, keys);
        let reached = page(&app);

        press_unchecked(&mut app, "Esc Esc");

        assert_ne!(reached, 7, "{keys}");
        assert_eq!(page(&app), reached, "{keys}");
    }
}

#[test]
fn a_jump_after_another_key_is_undone_alone() {
    let mut app = on_page(7);
    press(&mut app, "} >");
    let before = page(&app);

    press(&mut app, "End Esc");
    press_in_vain(&mut app, "Esc");

    assert_eq!(page(&app), before);
}

#[test]
fn jumps_in_a_row_from_a_prepared_answer_lead_back_to_the_talk() {
    let mut app = on_page(5);

    press(&mut app, "A 3 Home } Esc");

    assert_eq!(page(&app), 5);
    assert!(!app.lesson_state().is_advanced());
}

#[test]
fn no_undo_brings_cleared_answers_back() {
    for keys in ["Home Home", "End Home Home", "Home Home End"] {
        let mut app = first_question();
        press(&mut app, "1");

        press_unchecked(&mut app, &format!("{keys} Esc Esc"));

        assert!(app.lesson_state().questions_with_polls().all(|(.., poll)| poll.picked.is_none()), "{keys}");
    }
}

fn at_stop_of_page_5() -> App {
    let mut app = on_page(4);
    press(&mut app, "PgDn PgDn");
    assert!(screen(&app).contains("play on"), "{}", screen(&app));
    app
}

#[test]
fn a_lists_the_prepared_answers_wherever_the_capital_does() {
    let at_stop = at_stop_of_page_5();
    for way_there in ["", "End", "Home", "s", "2", "x", "Ctrl-L", "} } }"] {
        let [lower, capital] = ["a", "A"].map(|key| {
            let mut app = reopened(&at_stop);
            press_unchecked(&mut app, &format!("{way_there} {key}"));
            (screen(&app), app.is_autoplaying())
        });

        assert!(capital.0.contains("Questions from the audience"), "{way_there}\n{}", capital.0);
        assert_eq!(lower, capital, "{way_there}");
    }
}

#[test]
fn a_stray_a_at_a_stop_gives_nothing_away() {
    let mut app = at_stop_of_page_5();
    let before = screen(&app);

    press(&mut app, "a");
    app.advance(60 * SECOND);
    press(&mut app, "Esc");

    assert_eq!(screen(&app), before);
}

#[test]
fn only_after_loop_does_a_start_autoplay_and_the_help_says_so() {
    let help_of = |app: &mut App| {
        press(app, "? →");
        let help = text(&paint(app, (200, 60)));
        press(app, "Esc");
        help
    };
    let mut app = lesson();
    assert!(!help_of(&mut app).contains("autoplay"));

    app.start_loop();
    press(&mut app, "PgDn");
    assert!(help_of(&mut app).contains("start autoplay again"));
    press(&mut app, "A Esc");
    assert!(!app.is_autoplaying());
    press(&mut app, "a");
    assert!(app.is_autoplaying());
}

#[test]
fn every_page_shows_the_mark_of_autoplay_whether_it_plays_waits_or_has_finished() {
    let run = json!({ "strategy": "naive-retry", "fault": "lost-ack" });
    let options = json!([{ "text": "One", "why": "No." }, { "text": "Two", "right": true, "why": "Yes." }]);
    let question = json!({ "ask": "How many?", "options": options, "reveal": { "say": "Two." } });
    let stop = json!({ "at": { "event": "timed-out" }, "say": "What now?" });
    let beats = json!([
        { "screen": "text", "title": "Hello" },
        { "run": run, "at": "end", "setup": "A run.", "stop": stop, "say": ["It ends."] },
        { "run": run, "at": "start", "question": question },
        { "run": run, "at": "end", "screen": "compare-strategies", "say": ["All four."] },
        { "run": run, "at": "end", "screen": "summary", "say": ["All runs."] },
    ]);
    let mut app = present(&beats, Appearance::default());
    app.start_loop();

    let mut pages = Vec::new();
    while pages.len() < 7 {
        let title_bar = row(&paint(&app, (60, 18)), 0);
        assert!(title_bar.contains("▶ auto"), "{title_bar}");
        pages.push(page(&app));
        pages.dedup();
        app.advance(SECOND);
    }
    assert_eq!(pages, [1, 2, 3, 4, 5, 6, 1]);
}

#[test]
fn autoplay_starts_where_the_clock_is_and_waits_before_it_plays_on() {
    let mut app = at_stop_of_page_5();
    let stop = app.clock_time();

    app.start_loop();
    app.advance(SECOND);
    assert_eq!((app.clock_time(), app.is_animating()), (stop, false));

    app.advance(60 * SECOND);
    assert_eq!((page(&app), app.is_animating()), (5, true));
}

#[test]
fn autoplay_plays_the_rest_of_a_page_that_was_stepped_back() {
    let mut app = on_page(5);

    press(&mut app, "[ [");
    app.start_loop();
    app.advance(60 * SECOND);

    assert_eq!((page(&app), app.is_animating()), (5, true));
}

#[test]
fn what_if_opens_on_its_last_row_until_the_page_is_turned() {
    for leaving in ["Enter Esc", "Esc"] {
        let mut app = on_page(9);
        press(&mut app, "x");
        let on_first_row = screen(&app);
        press(&mut app, "7");
        let on_seventh_row = screen(&app);

        press(&mut app, &format!("{leaving} x"));
        assert_eq!(screen(&app), on_seventh_row, "{leaving}");

        press(&mut app, "Esc PgDn PgUp x");
        assert_eq!(screen(&app), on_first_row, "{leaving}");
    }
}

#[test]
fn the_notes_of_a_prepared_answer_announce_the_page_to_which_it_returns() {
    let text_of_page = on_page(5).presenter_notes().say;
    let mut app = at_stop_of_page_5();
    press(&mut app, "A 3");

    let mut announced = Vec::new();
    while app.lesson_state().is_advanced() {
        announced = app.presenter_notes().next;
        press(&mut app, "PgDn");
    }

    assert_eq!((page(&app), announced), (5, text_of_page));
}
