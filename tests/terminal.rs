//! Runs the program in a pseudo-terminal, and checks that every exit path restores the terminal exactly once.
//!
//! A shell leads the session and prints the exit status. Without it, the kernel would reset the terminal when the
//! program exits and hide any mistake. Process state is read from `/proc`, so these tests only run on Linux.
#![cfg(target_os = "linux")]

use std::fmt::Debug;
use std::fs;
use std::io::{Read, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use portable_pty::{Child, CommandBuilder, MasterPty, PtySize, SlavePty, native_pty_system};
use rustix::process::{Pid, Signal, kill_process};

const END: &[u8] = b"\x1b[F";
const RIGHT: &[u8] = b"\x1b[C";
const CTRL_C: &[u8] = b"\x03";
const CTRL_S: &[u8] = b"\x13";
const CTRL_Z: &[u8] = b"\x1a";
const SPACE: &[u8] = b" ";

const LEAVES_ALTERNATE_SCREEN: &[u8] = b"\x1b[?1049l";
const FRAME: &[u8] = b"\x1b[?2026h";
const FRAME_END: &[u8] = b"\x1b[?2026l";

/// How long anything may take on a busy machine before a test fails.
const PATIENCE: Duration = Duration::from_secs(20);

/// What the shell says after the program, before the exit status.
const LEFT_WITH: &str = "left with ";

#[test]
fn q_restores_the_terminal() {
    let mut user = User::at_shell().starts();
    user.types(b"q");
    user.sees_it_leave_with(0);
}

#[test]
fn the_portable_reader_handles_keys_releases_pastes_and_resizes() {
    let mut user = User::at_shell().env("RETRYSCOPE_INPUT", "crossterm").with("--fault=lost-ack").starts();
    assert_eq!(user.count(b"\x1b[6n"), 0, "the portable reader sends no queries");
    // Neither a pasted `q` nor the release of `q` quits.
    user.types(b"\x1b[200~q\x1b[201~\x1b[113;1:3u");
    user.steps();
    wait_for("one tick", || user.screen().contains("00:01"));
    user.resizes(100, 30);
    user.sees_it_painted_to_the_last_row();
    user.types(CTRL_C);
    user.sees_it_leave_with(130);
}

#[test]
fn a_click_selects_a_fault_with_either_reader() {
    for reader in ["native", "crossterm"] {
        let mut user = User::at_shell().env("RETRYSCOPE_INPUT", reader).with("--fault=lost-ack").starts();
        assert_eq!(user.lock().terminal.screen().mouse_protocol_mode(), vt100::MouseProtocolMode::PressRelease);
        let screen = user.screen();
        let (row, line) = screen.lines().enumerate().find(|(_, line)| line.contains("redelivery")).unwrap();
        let column = line[..line.find("redelivery").unwrap()].chars().count();
        user.types(format!("\x1b[<0;{};{}M", column + 2, row + 1).as_bytes());
        wait_for("the selection", || user.screen().contains("[redelivery]"));
        user.types(b"q");
        user.sees_it_leave_with(0);
    }
}

#[test]
fn ctrl_c_restores_the_terminal() {
    let mut user = User::at_shell().starts();
    user.types(CTRL_C);
    user.sees_it_leave_with(130);
}

#[test]
fn ending_signals_restore_the_terminal() {
    for (signal, status) in
        [(Signal::TERM, 143), (Signal::HUP, 129), (Signal::INT, 130), (Signal::QUIT, 131), (Signal::USR1, 138)]
    {
        let user = User::at_shell().starts();
        user.sends(signal);
        user.sees_it_leave_with(status);
    }
}

#[test]
#[cfg_attr(not(debug_assertions), ignore = "only debug builds can inject this fault")]
fn a_signal_ends_it_even_while_the_loop_is_stuck() {
    let mut user = User::at_shell().starts_with_fault("hang");
    let idle = user.cpu_ticks();
    user.types(b"!");
    wait_for("the loop to spin", || user.cpu_ticks() > idle + 3);
    user.sends(Signal::TERM);
    user.sees_it_leave_with(143);
}

#[test]
fn a_signal_ends_it_even_while_nobody_reads_what_it_writes() {
    let user = User::at_shell().starts();
    user.pauses_reading(true);
    wait_for("a write to block", || {
        let before = user.written();
        for columns in [200, 150] {
            user.resizes(columns, 50);
            thread::sleep(Duration::from_millis(30));
        }
        user.written() == before
    });
    user.sends(Signal::TERM);
    user.sees_it_gone_within(Duration::from_secs(3));
    assert_eq!(user.mode(), user.mode_before, "raw mode is left");
    user.pauses_reading(false);
    wait_for("its exit status", || user.status() == Some(143));
}

#[test]
fn it_exits_when_the_terminal_closes() {
    let mut user = User::at_shell().starts();
    let program = user.closes_the_window();
    assert_gone_within(program, Duration::from_secs(1));
}

#[test]
fn it_exits_when_the_terminal_closes_even_if_hangups_are_ignored() {
    let mut user = User::at_shell().before("trap '' HUP;").starts();
    user.sends(Signal::HUP);
    user.steps();
    let program = user.closes_the_window();
    assert_gone_within(program, Duration::from_secs(1));
}

#[test]
fn it_exits_when_the_terminal_closes_even_while_it_plays() {
    let mut user = User::at_shell().before("trap '' HUP;").starts();
    user.types(SPACE);
    let program = user.closes_the_window();
    assert_gone_within(program, Duration::from_secs(1));
}

#[test]
fn ctrl_z_restores_the_terminal_until_it_is_continued() {
    let mut user = User::at_shell().with_jobs().starts();
    user.types(CTRL_Z);
    user.sees_it_stopped();
    user.resizes(100, 30);
    user.brings_it_back();
    user.sees_it_painted_to_the_last_row();
    user.steps();
    user.types(b"q");
    user.sees_it_leave(0, 2);
}

#[test]
fn a_resize_while_suspended_applies_on_resume() {
    // The map has as many points as the screen shows: it is worked out for the size that the program was told.
    let mut user = User::at_shell()
        .with_jobs()
        .with("--strategy")
        .with("naive-retry")
        .with("--fault")
        .with("late-commit")
        .starts();
    user.types(b"e2");
    user.types(CTRL_Z);
    user.sees_it_stopped();
    user.resizes(120, 40);
    user.brings_it_back();
    user.sees_it_painted_to_the_last_row();
    wait_for("the map to be worked out", || user.screen().lines().next().is_some_and(|bar| bar.contains("done")));
    let wide = user.screen();
    user.resizes(80, 24);
    user.resizes(120, 40);
    // It was no coarser than a resize makes it.
    wait_for("the map that was there after the stop", || user.screen() == wide);
    user.types(b"q");
    user.sees_it_leave(0, 2);
}

#[test]
fn a_stop_from_outside_restores_the_terminal_until_it_is_continued() {
    let mut user = User::at_shell().with_jobs().starts();
    let before = user.screen();
    user.sends(Signal::TSTP);
    user.sees_it_stopped();
    user.brings_it_back();
    wait_for("the same screen", || user.screen() == before);
    user.types(CTRL_Z);
    user.sees_it_stopped();
    user.brings_it_back();
    wait_for("the same screen", || user.screen() == before);
    user.types(b"q");
    user.sees_it_leave(0, 3);
}

/// As in a window that was opened for it alone, or over `ssh`: no shell could ever continue it.
#[test]
fn it_does_not_suspend_without_job_control() {
    let mut user = User::at_shell().starts();
    user.types(CTRL_Z);
    user.steps();
    user.sends(Signal::TSTP);
    user.steps();
    user.types(b"q");
    user.sees_it_leave_with(0);
}

#[test]
fn it_redraws_after_sigstop_and_sigcont() {
    let mut user = User::at_shell().starts();
    let before = user.screen();
    user.sends(Signal::STOP);
    wait_for("it to stop", || user.state() == Some('T'));
    user.scribbles("a shell wrote this");
    user.sends(Signal::CONT);
    wait_for("the same screen", || user.screen() == before);
    user.types(b"q");
    user.sees_it_leave_with(0);
}

#[test]
#[cfg_attr(not(debug_assertions), ignore = "only debug builds can inject this fault")]
fn a_panic_can_be_read_afterwards() {
    let mut user = User::at_shell().starts_with_fault("panic");
    user.types(b"!");
    user.sees_it_leave_with(101);
    let screen = user.screen();
    assert!(screen.contains("asks for a panic"), "{screen}");
}

#[test]
fn without_colours_reverse_and_bold_stay() {
    let user = User::at_shell().env("NO_COLOR", "1").starts();
    let attributes = user.attributes();
    assert!(attributes.bold && attributes.inverse, "{attributes:?}");
    assert!(!attributes.colours, "{attributes:?}");
    // What crossterm writes in place of a colour that it leaves out: it ends reverse and bold as well.
    assert_eq!(user.count(b"\x1b[m") + user.count(b"\x1b[;m"), 0);
}

#[test]
fn an_empty_no_color_counts_as_unset() {
    let with = |user: User| {
        let user = user.starts();
        user.attributes()
    };
    let unset = with(User::at_shell());
    assert_eq!(with(User::at_shell().env("NO_COLOR", "")), unset);
    assert!(unset.colours, "{unset:?}");
}

#[test]
fn wide_ambiguous_characters_select_ascii() {
    // The cursor position reply, after a narrow or a wide test character.
    for (place, is_wide) in [(b"\x1b[1;2R", false), (b"\x1b[1;3R", true)] {
        let mut user = User::at_shell().starts();
        assert_eq!(user.count("\r·\x1b[6n".as_bytes()), 1);
        user.types(place);
        user.steps();
        wait_for("signs that it has", || user.screen().is_ascii() == is_wide);
    }
}

#[test]
fn the_linux_console_is_shown_ascii_from_the_start() {
    assert!(User::at_shell().env("TERM", "linux").starts().screen().is_ascii());
}

#[test]
fn on_a_light_background_the_colours_are_dark() {
    let mut user = User::at_shell().starts();
    assert_eq!(user.count(b"\x1b]11;?\x1b\\"), 1);
    let [own, dark, ground] = [&b"38;5;2;"[..], b"38;5;28;", b"48;5;"];
    assert_eq!((user.count(own) > 0, user.count(dark)), (true, 0));
    user.types(b"\x1b]11;rgb:ffff/ffff/ffff\x07");
    wait_for("a colour that can be read", || user.count(dark) > 0);
    assert_eq!(user.count(ground), 0, "the background stays the terminal's");
}

/// Otherwise a slow terminal's reply would appear at the shell prompt.
#[test]
fn an_early_quit_waits_for_query_replies() {
    let shell = User::at_shell();
    let began = Instant::now();
    let mut user = shell.starts();
    user.types(b"q");
    user.sees_it_leave_with(0);
    assert!(began.elapsed() >= Duration::from_millis(300), "{:?}", began.elapsed());
}

#[test]
fn a_burst_of_resizes_is_drawn_once() {
    let mut user = User::at_shell().starts();
    user.sends(Signal::STOP);
    wait_for("it to stop", || user.state() == Some('T'));
    let frames = user.count(FRAME);
    for step in 0..30 {
        user.resizes(60 + step, 20 + step / 3);
    }
    user.resizes(100, 30);
    user.sends(Signal::CONT);
    user.sees_it_painted_to_the_last_row();
    user.steps();
    // The continuing and the resizing may come in two turns of the loop, and the key was drawn as well.
    let drawn = user.count(FRAME) - frames;
    assert!((2..=3).contains(&drawn), "{drawn} frames");
    user.types(b"q");
    user.sees_it_leave_with(0);
}

#[test]
fn any_size_is_survived() {
    let mut user = User::at_shell().starts();
    for (columns, rows) in [(0, 0), (1, 0), (0, 1), (1, 1), (2, 1), (1, 50), (9, 3)] {
        let frames = user.count(FRAME_END);
        let before = user.received();
        user.resizes(columns, rows);
        user.types(RIGHT);
        // However small it is, it is cleared.
        wait_for("a frame", || user.count(FRAME_END) > frames);
        if (columns, rows) == (0, 0) {
            wait_for("a usual size where nobody has set one", || user.received() - before > 1_000);
        }
    }
    let before = user.received();
    user.resizes(u16::MAX, u16::MAX);
    user.sees_it_painted_to_the_last_row();
    let frame = user.received() - before;
    assert!(frame < 500 * 200 * 8, "{frame} bytes for one frame");
    user.resizes(80, 24);
    user.sees_it_painted_to_the_last_row();
    user.types(b"q");
    user.sees_it_leave_with(0);
}

#[test]
fn paused_it_costs_nothing() {
    let mut user = User::at_shell().starts();
    user.steps();
    let before = (user.cpu_ticks(), user.received());
    thread::sleep(Duration::from_millis(800));
    assert_eq!(user.received(), before.1, "nothing is written");
    let spent = user.cpu_ticks() - before.0;
    assert!(spent <= 1, "{spent} ticks of processor time");
}

#[test]
fn what_changes_nothing_writes_nothing() {
    let mut user = User::at_shell().starts();
    let frames = user.count(FRAME);
    user.types(b"\x1b[24~");
    user.types(b"\x1b[200~q\x1b[C1 \x03!\x1b[201~");
    user.types(b"\x1b[200~");
    user.types(&[b'q'; 5000]);
    user.types(b"\x1b[201~");
    user.steps();
    assert_eq!(user.count(FRAME), frames + 1, "{}", user.screen());
}

#[test]
fn a_burst_of_keys_is_read_completely() {
    // More at once than crossterm reads at once.
    let mut user = User::at_shell().starts();
    let mut keys = b"\x1b[24~".repeat(600);
    keys.push(b'q');
    user.types(&keys);
    user.sees_it_leave_with(0);
}

#[test]
fn nothing_that_a_terminal_sends_ends_it() {
    // Sequences split across reads, with `q` wherever a byte could be mistaken for a key.
    let cut_after_escape = [&b"\x1b[24~".repeat(204), &b"\x1bOz\x1b]11;q;q\x07"[..]].concat();
    let shapes: &[&[&[u8]]] = &[
        &[b"\x1b[<0;0;0M"],
        &[b"\x1b]11;rgb:ffff/", b"q;ffff\x1b", b"\\"],
        &[&cut_after_escape],
        &[b"\x1bP>|q;", b"XTerm(q)\x1b\\"],
        &[b"\x1b[200~q;", b"\x03q\x1b[201~"],
        // No sign quits, on any keyboard.
        &[b"!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~"],
        &["\u{37e}\u{387}\u{60c}\u{61b}\u{5be}\u{a3}".as_bytes()],
    ];
    let mut user = User::at_shell().starts();
    for (shape, part) in shapes.iter().flat_map(|shape| shape.iter().map(move |part| (shape, part))) {
        user.types(part);
        user.is_read();
        assert_eq!(user.status(), None, "{shape:?}");
    }
    // An earlier quit would have given a different status.
    user.types(CTRL_C);
    user.sees_it_leave_with(130);
}

#[test]
fn playing_moves_and_can_be_paused() {
    let mut user = User::at_shell().with("--strategy=naive-retry").with("--fault=late-commit").starts();
    let before = user.screen();
    user.types(SPACE);
    user.sees_change_from(&before);
    user.types(SPACE);
    wait_for("the pause", || user.screen().contains("paused"));
    let before = user.screen();
    thread::sleep(Duration::from_millis(1_200));
    assert_eq!(user.screen(), before, "a step takes a second");
    user.types(SPACE);
    user.sees_change_from(&before);
}

#[test]
fn left_in_the_background_by_a_killed_shell_it_ends() {
    // A shell with job control runs another one, which runs the program, and is killed.
    let script = "sh -c '\"$0\"; true' \"$0\"; while read -r line; do :; done; exit;";
    let mut user = User::at_shell().before(script).by("bash", &["-m"]).starts();
    let program = user.program;
    kill_process(pid(parent(program)), Signal::KILL).expect("the inner shell to be killed");
    // The shell and the program race to read each key.
    let start = Instant::now();
    while !is_gone(program) {
        assert!(start.elapsed() < PATIENCE, "it stays");
        user.types(b"x\r");
        thread::sleep(Duration::from_millis(2));
    }
}

#[test]
fn the_open_file_reloads_when_saved() {
    let file = std::env::temp_dir().join(format!("retryscope-saved-{}.json", std::process::id()));
    let save = |fault: &str| {
        // As editors do it: a whole file takes the place of the other.
        let new = file.with_extension("new");
        fs::write(&new, format!(r#"{{"strategy": "naive-retry", "fault": "{fault}"}}"#)).expect("to write");
        fs::rename(&new, &file).expect("to save");
    };
    save("lost-ack");
    let mut user = User::at_shell().with("--scenario").with(&file.to_string_lossy()).starts();
    wait_for("the run", || user.screen().contains("naive retry × lost-ack"));
    save("redelivery");
    wait_for("the saved run", || user.screen().contains("naive retry × redelivery"));
    save("redelivry");
    wait_for("what is wrong", || user.screen().contains("Not shown: "));
    assert!(user.screen().contains("naive retry × redelivery"), "the last good run stays");
    assert!(user.screen().contains("fault: found"), "{}", user.screen());
    save("late-commit");
    wait_for("the mended run", || user.screen().contains("naive retry × late-commit"));
    user.types(b"q");
    user.sees_it_leave_with(0);
    fs::remove_file(&file).expect("to tidy up");
}

#[test]
fn one_key_makes_a_page_of_the_run_and_never_writes_over_another() {
    let folder = std::env::temp_dir().join(format!("retryscope-export-{}", std::process::id()));
    fs::create_dir_all(&folder).expect("a folder");
    let page = folder.join("retryscope-naive-retry-lost-ack.html");
    fs::write(&page, "mine").expect("to write");
    let start = format!("cd '{}';", folder.display());
    let mut user = User::at_shell().before(&start).with("--strategy=naive-retry").with("--fault=lost-ack").starts();
    user.types(CTRL_S);
    wait_for("where it is", || user.screen().contains("retryscope-naive-retry-lost-ack-2.html"));
    user.types(b"@");
    wait_for("where the next is", || user.screen().contains("retryscope-naive-retry-lost-ack-3.html"));
    user.types(b"q");
    user.sees_it_leave_with(0);
    assert_eq!(fs::read_to_string(&page).expect("the first file"), "mine");
    let made = fs::read_to_string(folder.join("retryscope-naive-retry-lost-ack-2.html")).expect("the page");
    assert!(made.starts_with("<!doctype html>") && made.trim_end().ends_with("</html>"));
    fs::remove_dir_all(&folder).expect("to tidy up");
}

#[test]
fn the_lab_view_follows_pauses_and_resets() {
    let user = &mut User::at_shell().with("lab").with("--port=0").starts();
    let address = user.sees_the_lab_serve();
    pays(&address);
    wait_for("the charge", || user.screen().contains("ch_1 acme"));
    user.types(SPACE);
    wait_for("it to be held", || user.screen().contains("held"));
    pays(&address);
    // The view is paused, but later events are still recorded.
    user.types(END);
    wait_for("the second charge", || user.screen().contains("2 charges: DUPLICATE"));
    user.types(b"w");
    wait_for("the reason", || user.screen().contains("carried no key"));
    user.types(b"w");
    wait_for("the run again", || user.screen().contains("DUPLICATE"));
    user.types(b"f");
    wait_for("what is armed", || user.screen().contains("The next call is struck by"));
    user.types(b"s");
    wait_for("what is not here", || user.screen().contains("The lab is open"));
    user.types(b"r");
    wait_for("a fresh ledger", || {
        user.screen().contains("waits for the first call") && !user.screen().contains("ch_1")
    });
    user.types(b"q");
    user.sees_it_leave_with(0);
    assert!(user.screen().contains("Charges: 0"), "{}", user.screen());
}

#[test]
fn a_fresh_ledger_has_the_client_run_again() {
    let file = std::env::temp_dir().join(format!("retryscope-runs-{}", std::process::id()));
    let client = format!("echo ran >> '{}'", file.display());
    let arguments = ["lab", "--port=0", "--", "sh", "-c", &client];
    let user = &mut arguments.into_iter().fold(User::at_shell(), User::with).starts();
    let runs = || fs::read_to_string(&file).unwrap_or_default().lines().count();
    wait_for("the client's report", || user.screen().contains("report completed"));
    assert_eq!(runs(), 1);
    user.types(b"r");
    wait_for("the client to run again", || runs() == 2);
    wait_for("its report", || user.screen().contains("report completed"));
    user.types(b"q");
    user.sees_it_leave_with(1);
    fs::remove_file(&file).expect("to tidy up");
}

#[test]
fn a_terminated_lab_ends_its_client_too() {
    // One that takes no notice is ended as well.
    for (signal, status, ignored_signal) in
        [(Signal::TERM, 143, "TERM"), (Signal::HUP, 129, "USR1"), (Signal::INT, 130, "USR1")]
    {
        let (user, client) = with_a_client(&format!("told-{status}"), ignored_signal);
        user.sends(signal);
        user.sees_it_leave_with(status);
        wait_for("the client to be gone", || is_gone(client));
    }
}

#[test]
fn a_lab_whose_terminal_vanishes_ends_its_client_too() {
    let (mut user, client) = with_a_client("vanished", "USR1");
    let program = user.closes_the_window();
    assert_gone_within(program, Duration::from_secs(2));
    wait_for("the client to be gone", || is_gone(client));
}

#[test]
fn a_terminated_lab_before_it_has_its_screen_ends_its_client_too() {
    let file = std::env::temp_dir().join(format!("retryscope-client-early-{}", std::process::id()));
    let client = format!("echo $$ > '{}'; kill -TERM $PPID; exec sleep 600", file.display());
    let arguments = ["lab", "--port=0", "--", "sh", "-c", &client];
    let user = arguments.into_iter().fold(User::at_shell(), User::with).begins();
    user.sees_it_leave_with(143);
    let client = fs::read_to_string(&file).expect("its number").trim().parse().expect("a number");
    wait_for("the client to be gone", || is_gone(client));
    fs::remove_file(&file).expect("to tidy up");
}

/// Starts the lab's TUI with a long-running client, and returns the client's process ID.
fn with_a_client(name: &str, ignored_signal: &str) -> (User, i32) {
    let file = std::env::temp_dir().join(format!("retryscope-client-{name}-{}", std::process::id()));
    let client = format!("trap '' {ignored_signal}; echo $$ > '{}'; echo hello; exec sleep 600", file.display());
    let arguments = ["lab", "--port=0", "--", "sh", "-c", &client];
    let user = arguments.into_iter().fold(User::at_shell(), User::with).starts();
    user.sees_the_lab_serve();
    wait_for("what the client says", || user.screen().contains("client: hello"));
    let client = fs::read_to_string(&file).expect("its number").trim().parse().expect("a number");
    fs::remove_file(&file).expect("to tidy up");
    (user, client)
}

#[test]
fn upstream_errors_appear_on_screen() {
    // A service that makes charges, and cannot count them.
    let upstream = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = format!("http://{}", upstream.local_addr().expect("its address"));
    std::thread::spawn(move || {
        for stream in upstream.incoming().map_while(Result::ok) {
            let mut asked = [0; 4_096];
            _ = std::io::Read::read(&mut &stream, &mut asked);
            let (status, body) = if asked.starts_with(b"GET") { ("500 no", "") } else { ("201 Created", "{}") };
            let head = "content-type: application/json\r\nconnection: close\r\ncontent-length";
            _ = write!(&mut &stream, "HTTP/1.1 {status}\r\n{head}: {}\r\n\r\n{body}", body.len());
        }
    });
    let arguments = [
        "lab",
        "--port=0",
        "--upstream",
        &address,
        "--match",
        "POST /charges",
        "--count",
        "GET /charges",
        "--pointer",
        "/data",
    ];
    let user = &mut arguments.into_iter().fold(User::at_shell(), User::with).starts();
    let lab = user.sees_the_lab_serve();
    pays(&lab);
    wait_for("the trouble", || user.screen().contains("GET /charges: "));
    user.types(b"q");
    user.sees_it_leave_with(2);
    assert!(user.screen().contains("error: GET /charges: "), "{}", user.screen());
}

#[test]
fn a_terminated_lab_reports_pending_upstream_requests() {
    let upstream = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = format!("http://{}", upstream.local_addr().expect("its address"));
    let user = ["lab", "--port=0", "--upstream", &address].into_iter().fold(User::at_shell(), User::with).starts();
    let lab = user.sees_the_lab_serve();
    let _waits = asks(&lab);
    wait_for("the request", || !user.screen().contains("waits for the first call"));
    user.sends(Signal::TERM);
    user.sees_it_leave_with(143);
    assert!(user.screen().contains("Upstream still worked on 1 request"), "{}", user.screen());
}

/// Asks a lab for a charge, and waits for the answer.
fn pays(address: &str) {
    let mut answer = String::new();
    asks(address).read_to_string(&mut answer).expect("an answer");
    assert!(answer.starts_with("HTTP/1.1 201"), "{answer}");
}

fn asks(address: &str) -> std::net::TcpStream {
    let body = r#"{"customer":"acme","amountCents":4900}"#;
    let mut lab = std::net::TcpStream::connect(address).expect("the lab");
    let head = "POST /charges HTTP/1.1\r\nhost: lab\r\nconnection: close\r\ncontent-type: application/json";
    write!(lab, "{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len()).expect("to ask");
    lab
}

/// Someone with a terminal, a shell in it, and the program.
struct User {
    before_program: String,
    shell: (String, Vec<String>),
    env: Vec<(String, String)>,
    arguments: Vec<String>,
    master: Option<Box<dyn MasterPty + Send>>,
    slave: Option<Box<dyn SlavePty + Send>>,
    keyboard: Option<Box<dyn Write + Send>>,
    child: Option<Box<dyn Child + Send + Sync>>,
    program: i32,
    received: Arc<Mutex<Received>>,
    pauses_reading: Arc<AtomicBool>,
    closes: Arc<AtomicBool>,
    mode_before: String,
}

/// The program's output, and the emulated screen.
struct Received {
    bytes: Vec<u8>,
    /// How many of them the terminal shows.
    shown: usize,
    terminal: vt100::Parser,
}

impl Received {
    /// As terminals do it: a frame is seen whole or not at all.
    fn takes(&mut self, bytes: &[u8]) {
        self.bytes.extend(bytes);
        let last = |mark: &[u8]| self.bytes.windows(mark.len()).rposition(|window| window == mark);
        let begun = last(FRAME).filter(|begun| last(FRAME_END) < Some(*begun));
        let whole = begun.unwrap_or(self.bytes.len()).max(self.shown);
        self.terminal.process(&self.bytes[self.shown..whole]);
        self.shown = whole;
    }
}

/// The text attributes in use on the screen.
#[derive(Debug, PartialEq, Eq)]
struct TextAttributes {
    bold: bool,
    inverse: bool,
    colours: bool,
}

impl User {
    fn at_shell() -> Self {
        let pair = native_pty_system().openpty(size(80, 24)).expect("a pseudo-terminal");
        let mut user = Self {
            before_program: String::new(),
            shell: ("sh".to_owned(), Vec::new()),
            env: Vec::new(),
            arguments: Vec::new(),
            keyboard: Some(pair.master.take_writer().expect("a keyboard")),
            master: Some(pair.master),
            slave: Some(pair.slave),
            child: None,
            program: 0,
            received: Arc::new(Mutex::new(Received {
                bytes: Vec::new(),
                shown: 0,
                terminal: vt100::Parser::new(24, 80, 0),
            })),
            pauses_reading: Arc::default(),
            closes: Arc::default(),
            mode_before: String::new(),
        };
        user.mode_before = user.mode();
        user
    }

    /// Has the shell do something first.
    fn before(mut self, script: &str) -> Self {
        script.clone_into(&mut self.before_program);
        self
    }

    /// Uses a shell with job control, in which Enter brings a program that was stopped back.
    fn with_jobs(self) -> Self {
        self.by("bash", &["-m"])
    }

    /// Uses another shell.
    fn by(mut self, shell: &str, options: &[&str]) -> Self {
        let options = options.iter().map(|&option| option.to_owned()).collect();
        self.shell = (shell.to_owned(), options);
        self
    }

    fn env(mut self, name: &str, value: &str) -> Self {
        self.env.push((name.to_owned(), value.to_owned()));
        self
    }

    /// Gives the program an argument.
    fn with(mut self, argument: &str) -> Self {
        self.arguments.push(argument.to_owned());
        self
    }

    /// Starts a debug build with an injected fault.
    fn starts_with_fault(self, fault: &str) -> Self {
        self.env("RETRYSCOPE_FAULT", fault).starts()
    }

    /// Starts the program and waits until it has drawn something.
    fn starts(self) -> Self {
        let mut user = self.begins();
        let shell = user.child.as_ref().and_then(|shell| shell.process_id()).expect("a process");
        // Whole: a test compares with it later.
        wait_for("the program's first frame", || user.count(FRAME_END) > 0);
        user.program = program_below(i32::try_from(shell).expect("a process id"));
        assert!(user.lock().terminal.screen().hide_cursor());
        assert!(user.lock().terminal.screen().bracketed_paste());
        assert_ne!(user.mode(), user.mode_before, "raw mode is taken");
        user
    }

    /// Starts the program.
    fn begins(mut self) -> Self {
        // 147 is a program that was stopped.
        let script = format!(
            "{} \"$0\" \"$@\"; left=$?; while [ $left = 147 ]; do read -r line; fg >/dev/null; left=$?; done
             echo '{LEFT_WITH}'$left.; read -r line",
            self.before_program
        );
        let mut command = CommandBuilder::new(&self.shell.0);
        command.args(&self.shell.1);
        command.args(["-c", &script, env!("CARGO_BIN_EXE_retryscope")]);
        command.args(&self.arguments);
        command.env("TERM", "xterm-256color");
        command.env("RUST_BACKTRACE", "0");
        command.env_remove("NO_COLOR");
        for (name, value) in &self.env {
            command.env(name, value);
        }
        self.reads();
        let slave = self.slave.as_ref().expect("a terminal");
        self.child = Some(slave.spawn_command(command).expect("a shell"));
        self
    }

    /// Reads what the terminal shows, in a thread of its own.
    fn reads(&self) {
        let master = self.master.as_ref().expect("an open window");
        let mut reader = master.try_clone_reader().expect("a reader");
        let received = Arc::clone(&self.received);
        let pauses_reading = Arc::clone(&self.pauses_reading);
        let closes = Arc::clone(&self.closes);
        thread::spawn(move || {
            let mut buffer = [0; 4096];
            while !closes.load(Ordering::SeqCst) {
                if pauses_reading.load(Ordering::SeqCst) {
                    thread::sleep(Duration::from_millis(5));
                    continue;
                }
                let Ok(count @ 1..) = reader.read(&mut buffer) else {
                    return;
                };
                received.lock().unwrap_or_else(PoisonError::into_inner).takes(&buffer[..count]);
            }
        });
    }

    fn types(&mut self, keys: &[u8]) {
        let keyboard = self.keyboard.as_mut().expect("an open window");
        keyboard.write_all(keys).expect("keys to be taken");
    }

    /// Waits until the program has read all that was typed.
    fn is_read(&self) {
        let terminal = fs::File::open(format!("/proc/{}/fd/0", self.program)).expect("its terminal");
        wait_for("the keys to be read", || rustix::io::ioctl_fionread(&terminal).expect("a terminal") == 0);
    }

    fn sends(&self, signal: Signal) {
        kill_process(pid(self.program), signal).expect("the signal to be sent");
    }

    fn pauses_reading(&self, away: bool) {
        self.pauses_reading.store(away, Ordering::SeqCst);
    }

    fn resizes(&self, columns: u16, rows: u16) {
        // The emulated terminal fails at tiny sizes, and needs no more memory than it deserves.
        let width = columns.clamp(80, 500);
        let height = rows.clamp(24, 200);
        self.lock().terminal.screen_mut().set_size(height, width);
        let master = self.master.as_ref().expect("an open window");
        master.resize(size(columns, rows)).expect("a resize");
    }

    /// Another program writes to the terminal.
    fn scribbles(&self, text: &str) {
        self.lock().terminal.process(text.as_bytes());
    }

    /// Closes the terminal's window. Gives the program's process id.
    fn closes_the_window(&mut self) -> i32 {
        self.closes.store(true, Ordering::SeqCst);
        // It may wait for something to read.
        self.types(RIGHT);
        wait_for("the reader to end", || Arc::strong_count(&self.closes) == 1);
        // A keyboard types an end of file when it is dropped.
        self.keyboard = None;
        self.slave = None;
        self.master = None;
        self.program
    }

    fn lock(&self) -> MutexGuard<'_, Received> {
        self.received.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The screen as it is read: blanks at the end of a line are not seen.
    fn screen(&self) -> String {
        self.lock().terminal.screen().contents().lines().map(str::trim_end).collect::<Vec<_>>().join("\n")
    }

    fn received(&self) -> usize {
        self.lock().bytes.len()
    }

    fn count(&self, sequence: &[u8]) -> usize {
        let bytes = &self.lock().bytes;
        bytes.windows(sequence.len()).filter(|window| *window == sequence).count()
    }

    fn attributes(&self) -> TextAttributes {
        let received = self.lock();
        let screen = received.terminal.screen();
        let (rows, columns) = screen.size();
        let mut attributes = TextAttributes { bold: false, inverse: false, colours: false };
        for (row, column) in (0..rows).flat_map(|row| (0..columns).map(move |c| (row, c))) {
            let Some(cell) = screen.cell(row, column) else {
                continue;
            };
            attributes.bold |= cell.bold();
            attributes.inverse |= cell.inverse();
            attributes.colours |= cell.fgcolor() != vt100::Color::Default;
            attributes.colours |= cell.bgcolor() != vt100::Color::Default;
        }
        attributes
    }

    /// The terminal's mode, as text to compare.
    fn mode(&self) -> String {
        let master = self.master.as_ref().expect("an open window");
        debug(&master.get_termios().expect("the terminal's mode"))
    }

    /// The exit status that the shell shows, once it does.
    fn status(&self) -> Option<u8> {
        let screen = self.screen();
        let (_, rest) = screen.split_once(LEFT_WITH)?;
        rest.split_once('.')?.0.parse().ok()
    }

    fn state(&self) -> Option<char> {
        stat(self.program)?.first()?.chars().next()
    }

    /// Processor time spent, in ticks of 10 ms.
    fn cpu_ticks(&self) -> u64 {
        let stat = stat(self.program).expect("a running program");
        [11, 12].map(|field| stat[field].parse::<u64>().expect("ticks")).iter().sum()
    }

    /// Bytes that the program has asked to write.
    fn written(&self) -> String {
        let io = fs::read_to_string(format!("/proc/{}/io", self.program)).expect("a program");
        let line = io.lines().find(|line| line.starts_with("wchar"));
        line.expect("a count of what is written").to_owned()
    }

    /// Steps once and waits for the redraw, which proves that earlier input was handled.
    fn steps(&mut self) {
        let before = self.screen();
        self.types(RIGHT);
        self.sees_change_from(&before);
    }

    fn sees_change_from(&self, before: &str) {
        wait_for("the screen to change", || self.screen() != before);
    }

    fn sees_it_painted_to_the_last_row(&self) {
        wait_for("the last row to be painted", || {
            let received = self.lock();
            let screen = received.terminal.screen();
            let columns = screen.size().1;
            let last = screen.rows(0, columns).last();
            screen.alternate_screen() && last.is_some_and(|row| !row.trim().is_empty())
        });
    }

    fn sees_it_stopped(&self) {
        wait_for("it to stop", || self.state() == Some('T'));
        wait_for("the terminal", || !self.lock().terminal.screen().alternate_screen());
        self.has_the_terminal_back();
    }

    fn brings_it_back(&mut self) {
        self.types(b"\r");
    }

    fn sees_it_gone_within(&self, limit: Duration) {
        assert_gone_within(self.program, limit);
    }

    fn sees_it_leave_with(&self, status: u8) {
        self.sees_it_leave(status, 1);
    }

    fn sees_it_leave(&self, status: u8, times_given_back: usize) {
        wait_for("its exit status", || self.status().is_some());
        assert_eq!(self.status(), Some(status), "{}", self.screen());
        self.has_the_terminal_back();
        let times = self.count(LEAVES_ALTERNATE_SCREEN);
        assert_eq!(times, times_given_back, "times given back");
    }

    fn has_the_terminal_back(&self) {
        let received = self.lock();
        let screen = received.terminal.screen();
        assert!(!screen.alternate_screen(), "the alternate screen is left");
        assert!(!screen.hide_cursor(), "the cursor is shown");
        assert_eq!(screen.mouse_protocol_mode(), vt100::MouseProtocolMode::None);
        assert!(!screen.bracketed_paste(), "pastes are plain");
        assert_eq!(self.mode(), self.mode_before, "raw mode is left");
    }

    /// The address of the lab that is on the screen.
    fn sees_the_lab_serve(&self) -> String {
        let told = || self.screen().split_once("The lab serves on http://").map(|(_, rest)| rest.to_owned());
        wait_for("the address", || told().is_some());
        told().unwrap_or_default().split_whitespace().next().unwrap_or_default().to_owned()
    }
}

impl Drop for User {
    fn drop(&mut self) {
        if self.program > 0 {
            let _ = kill_process(pid(self.program), Signal::KILL);
        }
        if let Some(child) = &mut self.child {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

fn size(cols: u16, rows: u16) -> PtySize {
    PtySize { rows, cols, pixel_width: 0, pixel_height: 0 }
}

fn debug(value: &impl Debug) -> String {
    format!("{value:?}")
}

fn pid(number: i32) -> Pid {
    Pid::from_raw(number).expect("a process id")
}

/// The fields of `/proc/PID/stat` after the name: the first is the state, the second the parent.
fn stat(process: i32) -> Option<Vec<String>> {
    let stat = fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
    let (_, fields) = stat.rsplit_once(") ")?;
    Some(fields.split_whitespace().map(str::to_owned).collect())
}

fn parent(process: i32) -> i32 {
    let stat = stat(process).expect("a running process");
    stat[1].parse().expect("a process id")
}

/// The program that this shell, or a shell below it, has started.
fn program_below(shell: i32) -> i32 {
    let name = |process| fs::read_to_string(format!("/proc/{process}/comm")).unwrap_or_default();
    fs::read_dir("/proc")
        .expect("a list of processes")
        .filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok())
        .filter(|&process| name(process).trim() == "retryscope")
        .find(|&process| {
            let above = stat(process).map_or(0, |stat| stat[1].parse().unwrap_or(0));
            above == shell || stat(above).is_some_and(|stat| stat[1] == shell.to_string())
        })
        .expect("the program to run")
}

fn is_gone(process: i32) -> bool {
    // An orphan may remain as a zombie.
    stat(process).is_none_or(|stat| stat[0] == "Z")
}

fn assert_gone_within(process: i32, limit: Duration) {
    let start = Instant::now();
    wait_for("it to go", || is_gone(process));
    let took = start.elapsed();
    assert!(took < limit, "it took {took:?} to go");
}

fn wait_for(what: &str, condition: impl Fn() -> bool) {
    let start = Instant::now();
    while !condition() {
        assert!(start.elapsed() < PATIENCE, "timed out waiting for {what}");
        thread::sleep(Duration::from_millis(5));
    }
}
