//! Suspending and resuming.

use rustix::process::Signal;

use crate::terminal::session::{CTRL_Z, Session, wait_for};

#[test]
fn ctrl_z_restores_the_terminal_until_it_is_continued() {
    let mut session = Session::new().job_control().start();
    session.send(CTRL_Z);
    session.wait_until_suspended();
    session.resize(100, 30);
    session.resume();
    session.wait_for_full_frame();
    session.step();
    session.send(b"q");
    session.assert_exit_and_restores(0, 2);
}

#[test]
fn a_resize_while_suspended_applies_on_resume() {
    // The resolution of the map reveals the size that the program knows.
    let mut session =
        Session::new().job_control().arg("--strategy").arg("naive-retry").arg("--fault").arg("late-commit").start();
    session.send(b"e2");
    session.send(CTRL_Z);
    session.wait_until_suspended();
    session.resize(120, 40);
    session.resume();
    session.wait_for_full_frame();
    wait_for("the map", || session.screen().lines().next().is_some_and(|bar| bar.contains("done")));
    let wide = session.screen();
    session.resize(80, 24);
    session.resize(120, 40);
    // An ordinary resize gives the same map.
    wait_for("the same map", || session.screen() == wide);
    session.send(b"q");
    session.assert_exit_and_restores(0, 2);
}

#[test]
fn sigtstp_restores_the_terminal_until_it_is_continued() {
    let mut session = Session::new().job_control().start();
    let before = session.screen();
    session.signal(Signal::TSTP);
    session.wait_until_suspended();
    session.resume();
    wait_for("the same screen", || session.screen() == before);
    session.send(CTRL_Z);
    session.wait_until_suspended();
    session.resume();
    wait_for("the same screen", || session.screen() == before);
    session.send(b"q");
    session.assert_exit_and_restores(0, 3);
}

/// Without job control, as in `ssh host retryscope`, nothing could resume it.
#[test]
fn it_does_not_suspend_without_job_control() {
    let mut session = Session::new().start();
    session.send(CTRL_Z);
    session.step();
    session.signal(Signal::TSTP);
    session.step();
    session.send(b"q");
    session.assert_exit(0);
}

#[test]
fn it_redraws_after_sigstop_and_sigcont() {
    let mut session = Session::new().start();
    let before = session.screen();
    session.signal(Signal::STOP);
    wait_for("it to stop", || session.state() == Some('T'));
    session.write_foreign_output("a shell wrote this");
    session.signal(Signal::CONT);
    wait_for("the same screen", || session.screen() == before);
    session.send(b"q");
    session.assert_exit(0);
}
