//! Without a room, a new question ignores a speaker's second press, but not that of a reader who skims.

use std::num::NonZero;
use std::time::Duration;

use retryscope_screen::app::App;

use super::{is_question, lesson};
use crate::tui::paint::{key, press_unchecked};

const DOUBLE_PRESS: Duration = Duration::from_millis(250);
const NEW_FOR: Duration = Duration::from_millis(700);
const FORWARD_KEYS: [&str; 6] = ["PgDn", "Ctrl-D", "→", "↓", "Enter", "space"];

/// The first question, while its run is moving, after these keys.
fn moving_question(keys: &str) -> App {
    let mut app = lesson();
    app.enable_animation();
    app.continue_talk_at(NonZero::new(3).unwrap());
    press_unchecked(&mut app, keys);
    assert!(is_question(app.lesson_state()) && app.is_animating());
    app
}

/// Repeats a key after a gap, and returns whether that has turned the question.
fn turns_after(app: &mut App, gap: Duration, name: &str) -> bool {
    app.advance(gap);
    app.timed_key(key(name), Some(gap));
    !is_question(app.lesson_state())
}

#[test]
fn a_clickers_double_press_stops_at_the_question_until_it_is_no_longer_new() {
    for name in ["PgDn", "Ctrl-D"] {
        let mut app = moving_question("");
        press_unchecked(&mut app, name);

        assert!(!turns_after(&mut app, DOUBLE_PRESS, name), "{name}");
        assert!(!turns_after(&mut app, DOUBLE_PRESS, name), "{name}");
        assert!(turns_after(&mut app, DOUBLE_PRESS, name), "{name} needs no pause of its own");
    }
}

#[test]
fn the_key_bar_returns_by_itself_after_an_ignored_press() {
    let mut app = moving_question("");
    press_unchecked(&mut app, "PgDn PgDn");
    assert!(app.status_message().is_some());

    app.advance(Duration::from_secs(3));

    assert!(app.status_message().is_none());
}

#[test]
fn under_the_lock_a_new_question_ignores_every_forward_key() {
    for name in FORWARD_KEYS {
        let mut app = moving_question("Ctrl-L");
        press_unchecked(&mut app, "PgDn");

        assert!(!turns_after(&mut app, DOUBLE_PRESS, name), "{name}");
        assert!(turns_after(&mut app, NEW_FOR, name), "{name}");
    }
}

#[test]
fn a_reader_who_skims_with_the_arrow_is_never_held_up() {
    let mut app = lesson();
    app.enable_animation();

    while !app.lesson_state().is_at_end() {
        app.advance(DOUBLE_PRESS);
        app.timed_key(key("→"), Some(DOUBLE_PRESS));

        assert!(app.status_message().is_none(), "{}", app.lesson_state().title());
    }
}

#[test]
fn a_question_is_also_new_if_its_run_has_stopped_by_itself() {
    let mut app = moving_question("");
    while app.is_animating() {
        app.advance(DOUBLE_PRESS);
    }

    assert!(!turns_after(&mut app, DOUBLE_PRESS, "PgDn"));
    assert!(turns_after(&mut app, NEW_FOR, "PgDn"));
}

#[test]
fn a_new_question_lets_the_speaker_go_back() {
    let mut app = moving_question("Ctrl-L");
    press_unchecked(&mut app, "PgDn");

    assert!(turns_after(&mut app, DOUBLE_PRESS, "PgUp"));
}

#[test]
fn counting_hands_makes_a_question_new_again() {
    let mut app = moving_question("");
    press_unchecked(&mut app, "PgDn");
    app.advance(NEW_FOR);

    press_unchecked(&mut app, "v →");

    assert!(is_question(app.lesson_state()));
}
