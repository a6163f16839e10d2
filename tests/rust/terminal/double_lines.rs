//! Headlines in double size: the probe, and that no doubled row is ever left behind.

use rustix::process::Signal;

use crate::support::effort;
use crate::terminal::session::{CTRL_C, CTRL_Z, FRAME_END, Session, each_at_once, wait_for};

/// The replies of a terminal with this name, whose line in double size ends in this one of 120 columns.
fn replies(name: &str, last_column: u16) -> Vec<u8> {
    format!("\x1b[1;2R\x1bP>|{name}\x1b\\\x1b[1;120R\x1b[1;{last_column}R").into_bytes()
}

/// Starts the lesson at 120x40, where the headline of its first page fits in double size.
fn start(session: Session) -> Session {
    session.resize(120, 40);
    session.start()
}

fn start_in_double_size(session: Session) -> Session {
    let mut session = start(session);
    session.send(&replies("Konsole 22.12.3", 60));
    wait_for_double_size(&session);
    session
}

/// Waits for two doubled rows, which must be the halves of one line and have the same text. Returns that text.
fn wait_for_double_size(session: &Session) -> String {
    wait_for("a line in double size", || session.doubled_rows().len() == 2);
    let [(upper, '3'), (lower, '4')] = session.doubled_rows()[..] else { panic!("{:?}", session.doubled_rows()) };
    let output = session.lock();
    let screen = output.terminal.screen();
    let columns = screen.size().1.get();
    let rows: Vec<String> = screen.rows(0, columns).map(|row| row.trim_end().to_owned()).collect();
    let text = &rows[usize::from(upper)];
    assert_eq!((lower, &rows[usize::from(lower)]), (upper + 1, text));
    assert!((1..usize::from(columns / 2)).contains(&text.chars().count()), "{text}");
    text.trim().to_owned()
}

fn wait_for_normal_size(session: &Session) {
    wait_for("every row to be of normal size", || session.doubled_rows().is_empty());
}

/// Sends a key that always changes the screen, and waits for a frame.
fn press(session: &mut Session, key: &[u8]) {
    let frames = session.count(FRAME_END);
    session.send(key);
    wait_for("a frame", || session.count(FRAME_END) > frames);
}

#[test]
fn the_first_frame_does_not_wait_for_the_probe_and_its_reply_enlarges_the_headline() {
    let mut session = start(Session::new());
    assert_eq!(session.count(b"\x1b#3\r\x1b[999C\x1b[6n\x1b#5"), 1);
    assert_eq!(session.doubled_rows(), []);
    let before = session.screen();

    session.send(&replies("Konsole 22.12.3", 60));
    let headline = wait_for_double_size(&session);
    let others = |screen: &str| -> Vec<(usize, String)> {
        let rows = screen.lines().map(str::to_owned).enumerate();
        rows.filter(|(_, row)| !row.is_empty() && row.trim() != headline).collect()
    };
    assert_eq!(others(&session.screen()), others(&before), "nothing else moves");
}

#[test]
fn other_terminals_keep_the_headline_in_normal_size() {
    let terminals = [
        (Session::new(), replies("tmux 3.3a", 120)),
        (Session::new(), replies("XTerm(379)", 60)),
        (Session::new().env("XTERM_VERSION", "XTerm(330)"), replies("", 60)),
    ];
    each_at_once(terminals, |(session, replies)| {
        let mut session = start(session);
        let before = session.screen();
        session.send(&replies);
        // Another theme redraws the same text.
        press(&mut session, b"t");
        assert_eq!((session.count(b"\x1b#4"), session.screen()), (0, before));
    });
}

#[test]
fn g_switches_the_size() {
    let mut session = start_in_double_size(Session::new());
    let headline = wait_for_double_size(&session);
    press(&mut session, b"g");
    wait_for_normal_size(&session);
    assert_eq!(session.screen().lines().filter(|row| row.trim() == headline).count(), 1);
    press(&mut session, b"g");
    assert_eq!(wait_for_double_size(&session), headline);
}

#[test]
fn another_page_or_screen_leaves_no_doubled_row_behind() {
    let mut session = start_in_double_size(Session::new());
    let headline = wait_for_double_size(&session);
    for key in effort::sampled([b"?", b".", b"m"], 3) {
        press(&mut session, key);
        wait_for_normal_size(&session);
        press(&mut session, key);
        assert_eq!(wait_for_double_size(&session), headline);
    }

    for page in 2..=effort::either(5, 3) {
        // The steps reach the end of the page, where space turns it.
        session.send(&[b']'; 20]);
        session.send(b" ");
        wait_for("the next page", || session.title_bar().contains(&format!(" {page}/")));
        if !session.doubled_rows().is_empty() {
            assert_ne!(wait_for_double_size(&session), headline);
        }
    }
}

#[test]
fn a_resize_decides_again_whether_the_headline_fits() {
    let session = start_in_double_size(Session::new());
    session.resize(44, 24);
    wait_for_normal_size(&session);
    session.resize(161, 50);
    wait_for_double_size(&session);
}

#[test]
fn suspending_resets_the_line_and_resuming_doubles_it_again() {
    let mut session = start_in_double_size(Session::new().job_control());
    session.send(CTRL_Z);
    session.wait_until_suspended();
    assert_eq!(session.doubled_rows(), []);
    session.resume();
    wait_for_double_size(&session);
}

#[test]
#[cfg_attr(not(debug_assertions), ignore = "injecting a panic needs debug assertions, which `cargo thorough` has")]
fn every_exit_resets_the_line() {
    type Exit = fn(&mut Session);
    let exits: [(Exit, u8); 4] = [
        (|session| session.send(b"q"), 0),
        (|session| session.send(CTRL_C), 130),
        (|session| session.signal(Signal::TERM), 143),
        (|session| session.send(b"!"), 101),
    ];
    each_at_once(exits, |(exit, status)| {
        let mut session = start_in_double_size(Session::new().env("RETRYSCOPE_FAULT", "panic"));
        exit(&mut session);
        session.assert_exit(status);
        assert_eq!(session.doubled_rows(), []);
    });
}
