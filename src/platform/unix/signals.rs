//! Termination signals and job control.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::thread;

use rustix::process::{getpgrp, getppid, getsid, kill_current_process_group};
use signal_hook::consts::{
    SIGABRT, SIGALRM, SIGCHLD, SIGCONT, SIGHUP, SIGINT, SIGPROF, SIGQUIT, SIGTERM, SIGTSTP, SIGUSR1, SIGUSR2,
    SIGVTALRM, SIGWINCH, SIGXCPU, SIGXFSZ,
};
use signal_hook::iterator::Signals;
use signal_hook::{flag, low_level};

use crate::Signal;

/// Installs empty handlers for two signals at start-up.
///
/// An inherited "ignore" for `SIGCHLD` would hide the exit status of children. `SIGXFSZ` would kill the process at the
/// file size limit instead of failing the write.
pub fn init() {
    for signal in [SIGCHLD, SIGXFSZ] {
        _ = flag::register(signal, Arc::default());
    }
}

/// Calls `handler` on a background thread for every signal from now on.
pub fn listen(handler: impl Fn(Signal) + Send + Sync + 'static) -> io::Result<()> {
    let mut signals = Signals::new(termination_signals().chain([SIGTSTP, SIGCONT, SIGWINCH]))?;
    thread::Builder::new().name("signals".to_owned()).spawn(move || {
        for signal in signals.forever() {
            handler(match signal {
                SIGWINCH => Signal::Resize,
                SIGTSTP => Signal::Suspend,
                SIGCONT => Signal::Resume,
                number => Signal::Terminate(number),
            });
        }
    })?;
    Ok(())
}

/// Catches termination signals. The returned value holds the number of the latest one, or 0.
pub fn record_termination() -> Arc<AtomicUsize> {
    let latest = Arc::new(AtomicUsize::new(0));
    for signal in termination_signals() {
        _ = flag::register_usize(signal, Arc::clone(&latest), signal.unsigned_abs() as usize);
    }
    latest
}

/// Returns a flag that the first Ctrl-C sets. A second Ctrl-C ends the process.
pub fn interrupt_flag() -> io::Result<Arc<AtomicBool>> {
    let interrupted = Arc::new(AtomicBool::new(false));
    // Handlers run in this order, so the flag is still clear when the first signal is checked.
    flag::register_conditional_default(SIGINT, Arc::clone(&interrupted))?;
    flag::register(SIGINT, Arc::clone(&interrupted))?;
    Ok(interrupted)
}

/// Delivers a termination signal to this process.
pub fn raise(signal: i32) {
    _ = low_level::raise(signal);
}

/// Whether a shell could resume this process. False in an orphaned process group, as under `ssh HOST retryscope`.
pub fn has_job_control() -> bool {
    let session = getsid(None).ok();
    let parent_session = getppid().and_then(|parent| getsid(Some(parent)).ok());
    // A shell with job control runs each command in the shell's own session, but in a new process group. A
    // session has the same ID as its leader's process group.
    let leader_group = session;
    let is_in_new_group = Some(getpgrp()) != leader_group;
    parent_session == session && is_in_new_group
}

/// Sends [`Signal::Suspend`] to the whole process group, as Ctrl-Z does, so that a wrapper script stops too.
pub fn request_suspend() -> io::Result<()> {
    Ok(kill_current_process_group(rustix::process::Signal::TSTP)?)
}

/// Suspends this process, and returns when it is resumed.
pub fn suspend() -> io::Result<()> {
    low_level::emulate_default_handler(SIGTSTP)
}

/// The termination signals, except those that the parent chose to ignore, as `nohup` does.
fn termination_signals() -> impl Iterator<Item = i32> {
    // Only Linux reports the ignored signals, as a hexadecimal mask whose lowest bit is signal 1.
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    let ignored = mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()).unwrap_or(0);

    let all = [SIGABRT, SIGALRM, SIGHUP, SIGINT, SIGPROF, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGVTALRM, SIGXCPU];
    all.into_iter().filter(move |signal| ignored & (1 << (signal - 1)) == 0)
}
