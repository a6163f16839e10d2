//! A speaker who has only a clicker in their hand gets back to the page.

use ratatui::layout::Size;
use retryscope_screen::app::{App, Screen};

use crate::tui::lesson::{each_page, is_question, lesson, page_named};
use crate::tui::paint::{SIZE, press, press_unchecked, screen, secs};
use crate::tui::sample::staggered;

/// Presses a key until a page is on screen.
#[track_caller]
fn click_back(app: &mut App, key: &str) {
    /// More than the events or the seconds of any run in the lesson.
    const PRESSES_MAX: usize = 1_000;

    for _ in 0..PRESSES_MAX {
        if app.lesson().is_some() {
            return;
        }
        press_unchecked(app, key);
    }
    panic!("{key} does not lead back\n{}", screen(app));
}

#[test]
fn every_key_of_a_clicker_leads_back_from_compare_and_what_if_on_every_page() {
    let trips = ["c", "x"].into_iter().flat_map(|opens| ["PgDn", "PgUp", "→", "←"].map(|returns| (opens, returns)));
    each_page(lesson(), |app| {
        if is_question(app.lesson_state()) {
            return;
        }
        let page = screen(app);
        for (opens, returns) in staggered(trips.clone(), 8, app.lesson_state().page_number_and_count().0) {
            press_unchecked(app, opens);
            // A slide has no run to compare, and only says so.
            if app.lesson().is_some() {
                assert_eq!(opens, "c", "{page}");
                app.clear_message();
            }

            click_back(app, returns);

            assert_eq!(screen(app), page, "{opens}, then {returns}");
        }
    });
}

#[test]
fn the_forward_key_plays_what_is_left_of_a_comparison_and_then_returns() {
    let mut app = page_named("Naive retry");
    press(&mut app, "c Home");
    assert!(!screen(&app).contains("→ lesson"), "{}", screen(&app));

    press(&mut app, "PgDn");
    assert_eq!((app.drawn_screen(), secs(&app)), (Screen::Compare, 2));

    press(&mut app, "End");
    assert!(screen(&app).contains("→ lesson"), "{}", screen(&app));

    press(&mut app, "PgDn");
    assert!(app.lesson().is_some());
}

#[test]
fn the_forward_key_leads_back_from_deeper_screens_without_showing_the_summary() {
    for keys in ["c Enter", "x Enter", "w Enter", "x Enter c", "x Enter x", "x Enter w", "2 c", "m i"] {
        let mut app = page_named("Naive retry");
        let page = screen(&app);
        press(&mut app, keys);

        for _ in 0..50 {
            if app.lesson().is_none() {
                press_unchecked(&mut app, "PgDn");
                assert_ne!(app.drawn_screen(), Screen::Summary, "{keys}");
            }
        }

        assert_eq!(screen(&app), page, "{keys}");
    }
}

#[test]
fn the_forward_key_closes_the_help_and_the_details_after_their_last_page() {
    for (opens, last_page) in [("?", "Help  symbols"), ("d", "Details")] {
        let mut app = page_named("Naive retry");
        app.set_terminal_size(Size::new(SIZE.0, SIZE.1));
        let page = screen(&app);
        press(&mut app, opens);

        let mut screens = vec![screen(&app)];
        while screens.len() < 10 && screens.last() != Some(&page) {
            press_unchecked(&mut app, "PgDn");
            screens.push(screen(&app));
        }

        assert_eq!(screens.pop(), Some(page), "{opens}");
        assert!(screens[screens.len() - 1].contains(last_page), "{screens:#?}");
    }
}

#[test]
fn end_shows_the_finished_summary() {
    for keys in ["s", "s <", "s r"] {
        let mut app = lesson();
        press(&mut app, keys);

        press_unchecked(&mut app, "End");

        assert!(screen(&app).contains("7 end in a duplicate"), "{keys}\n{}", screen(&app));
    }
}
