//! Writes to the terminal on a thread of its own, so that the event loop can stop waiting for a write.
//!
//! A write blocks for as long as the terminal does not read, as over a stalled SSH link, and no system can be relied on to
//! interrupt it. If a signal then asks the program to end, the signal thread *abandons* the terminal. The event loop
//! skips all further output, reaches that signal, and lets the program save its work.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::time::Duration;
use std::{io, thread};

/// How often a caller of [`Writer::run`] checks whether the terminal has been abandoned.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

static IS_ABANDONED: AtomicBool = AtomicBool::new(false);

/// Ends the wait for the current write, and skips all later ones. The process must exit soon afterwards.
pub(super) fn abandon_terminal() {
    IS_ABANDONED.store(true, Ordering::SeqCst);
}

pub(super) fn is_terminal_abandoned() -> bool {
    IS_ABANDONED.load(Ordering::SeqCst)
}

/// A handle to the thread, which ends when this is dropped.
pub(super) struct Writer {
    jobs: Sender<Box<dyn FnOnce() + Send>>,
}

impl Writer {
    pub(super) fn start() -> io::Result<Self> {
        let (jobs, queue) = mpsc::channel::<Box<dyn FnOnce() + Send>>();
        thread::Builder::new().name("output".to_owned()).spawn(move || {
            for job in queue {
                job();
            }
        })?;
        Ok(Self { jobs })
    }

    /// Runs `write` on the thread, and waits for its result. Once the terminal is abandoned, this returns `Ok` instead.
    pub(super) fn run(&self, write: impl FnOnce() -> io::Result<()> + Send + 'static) -> io::Result<()> {
        if is_terminal_abandoned() {
            return Ok(());
        }
        let (result_sender, result) = mpsc::channel();
        // If the thread has ended, the job is dropped with its sender, which the wait below reports.
        _ = self.jobs.send(Box::new(move || _ = result_sender.send(write())));

        while !is_terminal_abandoned() {
            match result.recv_timeout(CHECK_INTERVAL) {
                Ok(result) => return result,
                Err(RecvTimeoutError::Timeout) => {}
                Err(error @ RecvTimeoutError::Disconnected) => return Err(io::Error::other(error)),
            }
        }
        Ok(())
    }
}
