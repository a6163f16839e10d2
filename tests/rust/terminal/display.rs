//! Colours, character sets, resizing, playback and idle cost.

use std::thread;
use std::time::Duration;

use rustix::process::Signal;

use crate::terminal::session::{FRAME, FRAME_END, RIGHT, SPACE, Session, each_at_once, wait_for};

#[test]
fn without_colours_reverse_and_bold_stay() {
    let session = Session::new().env("NO_COLOR", "1").start();
    let attributes = session.attributes();
    assert!(attributes.bold && attributes.inverse, "{attributes:?}");
    assert!(!attributes.colours, "{attributes:?}");
    // Under NO_COLOR, crossterm would write these resets, which also end reverse and bold.
    assert_eq!(session.count(b"\x1b[m") + session.count(b"\x1b[;m"), 0);
}

#[test]
fn an_empty_no_color_counts_as_unset() {
    let with = |session: Session| {
        let session = session.start();
        session.attributes()
    };
    let unset = with(Session::new());
    assert_eq!(with(Session::new().env("NO_COLOR", "")), unset);
    assert!(unset.colours, "{unset:?}");
}

#[test]
fn wide_ambiguous_characters_select_ascii() {
    // The cursor position reply, after a narrow or a wide test character.
    for (position, is_wide) in [(b"\x1b[1;2R", false), (b"\x1b[1;3R", true)] {
        let mut session = Session::new().start();
        assert_eq!(session.count("\r·\x1b[6n".as_bytes()), 1);
        session.send(position);
        session.step();
        wait_for("the character set", || session.screen().is_ascii() == is_wide);
    }
}

#[test]
fn the_linux_console_starts_in_ascii() {
    assert!(Session::new().env("TERM", "linux").start().screen().is_ascii());
}

const LIGHT_REPLY: &[u8] = b"\x1b]11;rgb:ffff/ffff/ffff\x07";
const DARK_BACKGROUND: &[u8] = b"48;5;234m";
const LIGHT_BACKGROUND: &[u8] = b"48;5;231m";

#[test]
fn the_theme_is_dark_until_the_terminal_reports_a_light_background() {
    let mut session = Session::new().start();
    assert_eq!(session.count(b"\x1b]11;?\x1b\\"), 1);
    assert_eq!((session.count(DARK_BACKGROUND) > 0, session.count(LIGHT_BACKGROUND)), (true, 0));
    session.send(LIGHT_REPLY);
    wait_for("the light theme", || session.count(LIGHT_BACKGROUND) > 0);
}

#[test]
fn a_named_theme_ignores_the_terminals_background() {
    let mut session = Session::new().arg("--theme=dark").start();
    session.send(LIGHT_REPLY);
    session.step();
    assert_eq!((session.count(DARK_BACKGROUND) > 0, session.count(LIGHT_BACKGROUND)), (true, 0));
}

#[test]
fn a_terminal_with_16_colours_keeps_its_palette() {
    let session = Session::new().env("TERM", "xterm-16color").start();
    assert!(session.attributes().colours);
    assert_eq!(session.count(DARK_BACKGROUND), 0);
}

#[test]
fn the_default_theme_has_dark_text_on_a_light_background() {
    let mut session = Session::new().arg("--theme=default").start();
    let [palette, dark] = [&b"38;5;2;"[..], b"38;5;28;"];
    assert_eq!((session.count(palette) > 0, session.count(dark)), (true, 0));
    session.send(LIGHT_REPLY);
    wait_for("a dark colour", || session.count(dark) > 0);
    assert_eq!(session.count(LIGHT_BACKGROUND), 0, "the background stays the terminal's");
}

#[test]
fn a_burst_of_resizes_is_drawn_once() {
    let mut session = Session::new().start();
    session.signal(Signal::STOP);
    wait_for("it to stop", || session.state() == Some('T'));
    let frames = session.count(FRAME);
    for step in 0..30 {
        session.resize(60 + step, 20 + step / 3);
    }
    session.resize(100, 30);
    session.signal(Signal::CONT);
    session.wait_for_full_frame();
    session.step();
    // One frame for the key, and one or two for the resume and the resizes.
    let drawn = session.count(FRAME) - frames;
    assert!((2..=3).contains(&drawn), "{drawn} frames");
    session.send(b"q");
    session.assert_exit(0);
}

#[test]
fn extreme_sizes_do_not_crash_it() {
    let mut session = Session::new().start();
    for (columns, rows) in [(0, 0), (1, 0), (0, 1), (1, 1), (2, 1), (1, 50), (9, 3)] {
        let frames = session.count(FRAME_END);
        let before = session.received();
        session.resize(columns, rows);
        session.send(RIGHT);
        // Even the smallest screen is cleared.
        wait_for("a frame", || session.count(FRAME_END) > frames);
        if (columns, rows) == (0, 0) {
            wait_for("a frame at the default size", || session.received() - before > 1_000);
        }
    }
    let before = session.received();
    session.resize(u16::MAX, u16::MAX);
    session.wait_for_full_frame();
    let frame = session.received() - before;
    assert!(frame < 500 * 200 * 8, "{frame} bytes for one frame");
    session.resize(80, 24);
    session.wait_for_full_frame();
    session.quit_and_confirm();
    session.assert_exit(0);
}

#[test]
fn a_page_turn_overwrites_stray_output_without_erasing_the_screen() {
    const ERASE: &[u8] = b"\x1b[2J";
    let mut session = Session::new().start();
    let erased = session.count(ERASE);
    // Neither page has anything in this cell.
    session.print_stray_output(b"\x1b7\x1b[2;70H@\x1b8");
    wait_for("the stray output", || session.screen().contains('@'));
    session.send(RIGHT);
    wait_for("a clean page", || session.title_bar().contains(" 2/") && !session.screen().contains('@'));
    assert_eq!(session.count(ERASE), erased);
}

#[test]
fn an_idle_screen_neither_wakes_nor_writes() {
    // The first page, the second, and free exploration.
    each_at_once(0..3, |steps| {
        let mut session = Session::new().start();
        if steps >= 1 {
            // Turning the page starts an animation and the talk timer.
            session.send(RIGHT);
            let has_ended = || session.title_bar().contains("2/") && session.screen().contains("completed");
            wait_for("the animation to end", has_ended);
        }
        if steps >= 2 {
            session.send(b"m\x1b[B\r");
            wait_for("free exploration", || session.screen().contains("space play"));
        }
        assert_idle(&session);
    });
}

/// Checks that the event loop neither wakes nor writes, for longer than the period of any of its timers.
///
/// On a busy machine, the last frame or a background task can come late. Only a loop that keeps waking fails.
fn assert_idle(session: &Session) {
    let activity = || (session.state(), session.context_switches(), session.received());
    let is_idle_for = |period| {
        let before = activity();
        thread::sleep(period);
        before.0 == Some('S') && activity() == before
    };
    wait_for("a time without wake-ups and output", || {
        is_idle_for(Duration::from_millis(100)) && is_idle_for(Duration::from_millis(1_200))
    });
}

#[test]
fn playing_moves_and_can_be_paused() {
    let mut session = Session::new().arg("--strategy=naive-retry").arg("--fault=late-commit").start();
    let before = session.screen();
    session.send(SPACE);
    session.wait_for_change(&before);
    session.send(SPACE);
    wait_for("the pause", || session.screen().contains("paused"));
    let before = session.screen();
    thread::sleep(Duration::from_millis(600));
    assert_eq!(session.screen(), before, "playback would have taken two steps");
    session.send(SPACE);
    session.wait_for_change(&before);
}

#[test]
fn the_summary_has_only_the_strategies_and_faults_that_were_named() {
    let cases = [
        ("--faults=none,lost-ack", "the 8 runs", "late-commit"),
        ("--strategies=sdk-retries,naive-retry,hashed-key", "the 12 runs", "verify"),
    ];
    for (option, title, default) in cases {
        let mut session = Session::new().arg("--matrix").arg(option).start();

        wait_for("the summary", || session.title_bar().contains(title));

        assert!(!session.screen().contains(default), "{}", session.screen());
        session.send(b"q");
        session.assert_exit(0);
    }
}
