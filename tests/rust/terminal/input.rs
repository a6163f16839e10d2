//! Keys, mouse clicks, pastes and terminal reports.

use crate::support::effort;
use crate::terminal::session::{CTRL_C, END, FRAME, RIGHT, Session, each_at_once, wait_for};

#[test]
fn the_portable_reader_handles_keys_releases_pastes_and_resizes() {
    let mut session = Session::new().env("RETRYSCOPE_INPUT", "crossterm").arg("--fault=lost-ack").start();
    assert_eq!(session.count(b"\x1b[6n"), 0, "the portable reader cannot read the reply");
    // Neither a pasted `q` nor the release of `q` quits.
    session.send(b"\x1b[200~q\x1b[201~\x1b[113;1:3u");
    session.send(RIGHT);
    wait_for("one tick", || session.screen().contains("00:01"));
    session.resize(100, 30);
    session.wait_for_full_frame();

    // If a key and a resize wake crossterm's Unix reader together, the key stays unread until more input arrives. Key
    // releases supply that input, and have no other effect.
    session.send(RIGHT);
    wait_for("a second tick", || {
        session.send(b"\x1b[113;1:3u");
        session.screen().contains("00:02")
    });
    session.send(CTRL_C);
    session.assert_exit(130);
}

/// Windows delivers pasted text and replies as key presses, as this reader does if they are not marked.
#[test]
fn unmarked_text_cannot_quit_a_talk() {
    let mut session = Session::new().env("RETRYSCOPE_INPUT", "crossterm").start();
    for text in ["quit\r", "qq", "\x03q", "\x1b]11;rgb:0c0c/0c0c/0c0c\x1b\\"] {
        let before = session.screen();
        session.send(text.as_bytes());
        // An arrow key ends the paste.
        session.send(RIGHT);
        session.wait_for_change(&before);
        // A quicker arrow would count as held.
        std::thread::sleep(std::time::Duration::from_millis(200));
    }
    session.quit_and_confirm();
    session.assert_exit(0);
}

#[test]
fn a_click_selects_a_fault_with_either_reader() {
    each_at_once(["native", "crossterm"], |reader| {
        let mut session = Session::new().env("RETRYSCOPE_INPUT", reader).arg("--fault=lost-ack").start();
        assert_eq!(session.lock().terminal.screen().mouse_protocol_mode(), vt100::MouseProtocolMode::PressRelease);
        let screen = session.screen();
        let (row, line) = screen.lines().enumerate().find(|(_, line)| line.contains("redelivery")).unwrap();
        let column = line[..line.find("redelivery").unwrap()].chars().count();
        session.send(format!("\x1b[<0;{};{}M", column + 2, row + 1).as_bytes());
        wait_for("the selection", || session.screen().contains("[redelivery]"));
        session.send(b"q");
        session.assert_exit(0);
    });
}

#[test]
fn ignored_input_draws_no_frame() {
    let mut session = Session::new().start();
    let frames = session.count(FRAME);
    // F11 has no binding.
    session.send(b"\x1b[23~");
    session.send(b"\x1b[200~q\x1b[C1 \x03!\x1b[201~");
    session.send(b"\x1b[200~");
    session.send(&[b'q'; 5000]);
    session.send(b"\x1b[201~");
    session.step();
    assert_eq!(session.count(FRAME), frames + 1, "{}", session.screen());
}

#[test]
fn a_burst_of_keys_is_read_completely() {
    // More bytes than crossterm's read buffer holds.
    let mut session = Session::new().start();
    let mut keys = b"\x1b[24~".repeat(effort::either(600, 250));
    keys.push(b'q');
    session.send(&keys);
    session.assert_exit(0);
}

#[test]
fn terminal_reports_are_not_read_as_keys() {
    // Each sequence has `q` wherever a byte could be mistaken for a key, and is split across two reads.
    let cases: &[[&[u8]; 2]] = &[
        [b"\x1b[<0;0;0M", b""],
        [b"\x1b]11;rgb:ffff/", b"q;ffff\x1b\\"],
        [b"\x1b]11;rgb:ffff/q;ffff\x1b", b"\\"],
        [b"\x1bOz\x1b", b"]11;q;q\x07"],
        [b"\x1bP>|q;", b"XTerm(q)\x1b\\"],
        [b"\x1b[200~q;", b"\x03q\x1b[201~"],
        // No punctuation quits, on any keyboard layout.
        [b"!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~", b""],
        ["\u{37e}\u{387}\u{60c}\u{61b}\u{5be}\u{a3}".as_bytes(), b""],
    ];
    let mut session = Session::new().start();
    for [first_read, second_read] in cases {
        // The program reads 1,024 bytes at once. Pasted text fills the first read, so that no pause is needed to end it.
        let padding = format!("\x1b[200~{}\x1b[201~", " ".repeat(1_024 - 12 - first_read.len()));
        session.send(&[padding.as_bytes(), first_read, second_read].concat());
        session.wait_until_read();
        assert_eq!(session.status(), None, "{first_read:?}");
    }
    // An earlier quit would have given a different status.
    session.send(CTRL_C);
    session.assert_exit(130);
}

#[test]
fn a_clicker_returns_from_compare_and_what_if() {
    const PAGE_DOWN: &[u8] = b"\x1b[6~";
    let mut session = Session::new().start();
    session.send(PAGE_DOWN);
    wait_for("the second page", || session.title_bar().contains("Model, harness and ledger"));

    for (key, title) in [(b"c", "Compare"), (b"x", "What if")] {
        session.send(key);
        wait_for(title, || session.title_bar().contains(title));
        session.send(END);
        session.send(PAGE_DOWN);
        wait_for("the page again", || session.title_bar().contains("Model, harness and ledger"));
    }

    session.send(CTRL_C);
    session.assert_exit(130);
}
