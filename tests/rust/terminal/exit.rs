//! Every exit path restores the terminal exactly once.

use std::thread;
use std::time::{Duration, Instant};

use rustix::process::{Signal, kill_process};

use crate::terminal::process::{is_gone, parent, pid};
use crate::terminal::session::{CTRL_C, SPACE, Session, TIMEOUT, assert_exits, each_at_once, wait_for};

#[test]
fn q_and_ctrl_c_restore_the_terminal() {
    each_at_once([(&b"q"[..], 0), (CTRL_C, 130)], |(key, status)| {
        let mut session = Session::new().start();
        session.send(key);
        session.assert_exit(status);
    });
}

#[test]
fn termination_signals_restore_the_terminal() {
    let cases = [(Signal::TERM, 143), (Signal::HUP, 129), (Signal::INT, 130), (Signal::QUIT, 131), (Signal::USR1, 138)];
    each_at_once(cases, |(signal, status)| {
        let session = Session::new().start();
        session.signal(signal);
        session.assert_exit(status);
    });
}

#[test]
#[cfg_attr(not(debug_assertions), ignore = "injecting this fault needs debug assertions, which `cargo thorough` has")]
fn a_signal_ends_it_even_while_the_loop_is_stuck() {
    let mut session = Session::new().start_with_fault("hang");
    let idle = session.cpu_ticks();
    session.send(b"!");
    wait_for("the loop to spin", || session.cpu_ticks() > idle + 3);
    session.signal(Signal::TERM);
    session.assert_exit(143);
}

#[test]
fn a_signal_ends_it_even_while_a_write_is_blocked() {
    let session = Session::new().start();
    session.fill_terminal();
    session.signal(Signal::TERM);
    assert_exits(session.program);
    assert_eq!(session.mode(), session.mode_before, "raw mode is off");
    session.pause_reading(false);
    wait_for("its exit status", || session.status() == Some(143));
}

#[test]
fn it_exits_when_the_terminal_closes() {
    let mut session = Session::new().start();
    let program = session.close_terminal();
    assert_exits(program);
}

#[test]
fn it_exits_when_the_terminal_closes_even_if_hangups_are_ignored() {
    let mut session = Session::new().prelude("trap '' HUP;").start();
    session.signal(Signal::HUP);
    session.step();
    let program = session.close_terminal();
    assert_exits(program);
}

#[test]
fn it_exits_when_the_terminal_closes_even_while_it_plays() {
    let mut session = Session::new().prelude("trap '' HUP;").start();
    session.send(SPACE);
    let program = session.close_terminal();
    assert_exits(program);
}

#[test]
#[cfg_attr(not(debug_assertions), ignore = "injecting this fault needs debug assertions, which `cargo thorough` has")]
fn a_panic_message_stays_visible() {
    let mut session = Session::new().start_with_fault("panic");
    session.send(b"!");
    session.assert_exit(101);
    let screen = session.screen();
    assert!(screen.contains("asks for a panic"), "{screen}");
}

/// Otherwise a slow terminal's reply would appear at the shell prompt.
#[test]
fn an_early_quit_waits_for_query_replies() {
    let shell = Session::new();
    let began = Instant::now();
    let mut session = shell.start();
    session.send(b"q");
    session.assert_exit(0);
    assert!(began.elapsed() >= Duration::from_millis(300), "{:?}", began.elapsed());
}

#[test]
fn it_exits_when_orphaned_in_the_background() {
    // A shell with job control runs an inner shell, which runs the program and is then killed.
    let script = "sh -c '\"$0\"; true' \"$0\"; while read -r line; do :; done; exit;";
    let mut session = Session::new().prelude(script).shell("bash", &["-m"]).start();
    let program = session.program;
    kill_process(pid(parent(program)), Signal::KILL).expect("the inner shell to be killed");
    // The shell and the program race to read each key.
    let start = Instant::now();
    while !is_gone(program) {
        assert!(start.elapsed() < TIMEOUT, "the program is still running");
        session.send(b"x\r");
        thread::sleep(Duration::from_millis(2));
    }
}

#[test]
fn the_program_needs_little_of_the_main_threads_stack() {
    const SMALL_STACK: &str = "ulimit -s 256;";
    for arguments in ["--version", "lab --help"] {
        let script = format!("{SMALL_STACK} exec \"$0\" {arguments}");
        let output = std::process::Command::new("sh").args(["-c", &script, crate::support::PROGRAM]).output().unwrap();
        assert!(output.status.success(), "{arguments}: {output:?}");
    }

    let mut session = Session::new().prelude(SMALL_STACK).start();
    assert!(session.title_bar().contains("1/27"), "{}", session.screen());
    session.send(b"q");
    session.assert_exit(0);
}
