//! A speaker's press that was meant to skip a run, and lands just after that run has stopped by itself.

use std::num::NonZero;
use std::time::Duration;

use retryscope_screen::app::App;

use super::lesson;
use crate::tui::paint::{press_unchecked, screen};

const FRAME: Duration = Duration::from_millis(20);
/// With the rest of the last [`FRAME`], this is still within the 0.3 s.
const JUST_AFTER: Duration = Duration::from_millis(250);
const FORWARD_KEYS: [&str; 6] = ["PgDn", "Ctrl-D", "→", "↓", "Enter", "space"];

#[derive(Clone, Copy, Debug)]
enum Rest {
    Stop,
    End,
}

/// Page 5, which has a stop, while it moves towards `rest`.
fn moving_to(rest: Rest, keys: &str) -> App {
    let mut app = lesson();
    app.enable_animation();
    app.continue_talk_at(NonZero::new(5).unwrap());
    if matches!(rest, Rest::End) {
        press_unchecked(&mut app, "→ →");
    }
    press_unchecked(&mut app, keys);
    assert!(app.is_animating());
    app
}

fn stopped_by_itself(rest: Rest, keys: &str) -> App {
    let mut app = moving_to(rest, keys);
    while app.is_animating() {
        app.advance(FRAME);
    }
    app
}

fn goes_on(app: &mut App, name: &str) -> bool {
    let page = app.lesson_state().page();
    press_unchecked(app, name);
    app.is_animating() || app.lesson_state().page() != page
}

#[test]
fn a_clickers_press_is_ignored_for_a_moment() {
    for (rest, name) in [(Rest::Stop, "PgDn"), (Rest::Stop, "Ctrl-D"), (Rest::End, "PgDn"), (Rest::End, "Ctrl-D")] {
        let mut app = stopped_by_itself(rest, "");
        app.advance(JUST_AFTER);
        let conclusion = screen(&app);

        assert!(!goes_on(&mut app, name), "{name} at {rest:?}");
        assert_eq!(screen(&app), conclusion);
        app.advance(Duration::from_millis(50));
        assert!(goes_on(&mut app, name), "{name} at {rest:?}");
    }
}

#[test]
fn only_the_lock_makes_the_other_forward_keys_wait() {
    for (rest, name) in [Rest::Stop, Rest::End].into_iter().flat_map(|rest| FORWARD_KEYS.map(|name| (rest, name))) {
        let is_page_down = matches!(name, "PgDn" | "Ctrl-D");

        assert!(!goes_on(&mut stopped_by_itself(rest, "Ctrl-L"), name), "{name} at {rest:?}");
        assert_eq!(goes_on(&mut stopped_by_itself(rest, ""), name), !is_page_down, "{name} at {rest:?}");
    }
}

#[test]
fn no_press_waits_after_a_skip() {
    for (rest, keys) in [(Rest::Stop, ""), (Rest::Stop, "Ctrl-L"), (Rest::End, ""), (Rest::End, "Ctrl-L")] {
        let mut app = moving_to(rest, keys);
        press_unchecked(&mut app, "PgDn");
        app.advance(FRAME);

        assert!(goes_on(&mut app, "PgDn"), "{rest:?} after {keys:?}");
    }
}

#[test]
fn a_skip_to_the_end_ends_the_wait_of_the_stop() {
    let mut app = stopped_by_itself(Rest::Stop, "");

    press_unchecked(&mut app, "→ →");

    assert!(goes_on(&mut app, "PgDn"));
}

#[test]
fn the_wait_counts_from_the_stop_and_not_from_a_late_frame() {
    for rest in [Rest::Stop, Rest::End] {
        let mut app = moving_to(rest, "");
        let mut played = Duration::ZERO;
        let mut twin = moving_to(rest, "");
        while twin.is_animating() {
            twin.advance(FRAME);
            played += FRAME;
        }

        app.advance(played + Duration::from_millis(300));

        assert!(goes_on(&mut app, "PgDn"), "{rest:?}");
    }
}

/// The event loop measures time only while the app asks to be woken.
#[test]
fn the_wait_ends_without_any_input() {
    let mut app = stopped_by_itself(Rest::End, "");

    app.advance(app.time_to_next_advance().unwrap());

    assert_eq!(app.time_to_next_advance(), None);
    assert!(goes_on(&mut app, "PgDn"));
}

#[test]
fn the_opening_page_still_turns_at_the_first_press() {
    let mut app = lesson();
    app.enable_animation();
    while app.is_animating() {
        app.advance(FRAME);
    }

    assert!(goes_on(&mut app, "PgDn"));
}
