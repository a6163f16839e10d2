//! A progress bar on standard error, shown only on a terminal and erased afterwards.
//!
//! This module also starts the thread pool on which long computations run.

use std::io::{IsTerminal, Write, stderr};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use rayon::{ThreadBuilder, ThreadPoolBuilder};
use retryscope_core::model::text::cause;

const REFRESH_INTERVAL: Duration = Duration::from_millis(200);

const BAR_COLUMNS: usize = 30;

/// The default `jobs` of [`start_thread_pool`].
pub(super) const ONE_THREAD_PER_CORE: Option<u16> = None;

#[derive(Debug, Default)]
pub struct Progress {
    done: AtomicUsize,
    total: AtomicUsize,
}

impl Progress {
    /// Sets the number of finished items and the total.
    pub(super) fn set(&self, done: usize, total: usize) {
        self.done.store(done, Ordering::Relaxed);
        self.total.store(total, Ordering::Relaxed);
    }

    /// `explore [######------] 20 %, 3 s`. The bar is omitted if the total is unknown.
    fn line(&self, label: &str, secs: u64) -> String {
        let done = self.done.load(Ordering::Relaxed);
        let total = self.total.load(Ordering::Relaxed);
        let Some(percent) = (done * 100).checked_div(total) else { return format!("{label}, {secs} s") };
        let filled = (done * BAR_COLUMNS / total).min(BAR_COLUMNS);
        format!("{label} [{}{}] {percent} %, {secs} s", "#".repeat(filled), "-".repeat(BAR_COLUMNS - filled))
    }
}

/// Starts the global thread pool with `jobs` threads (default: one per core).
///
/// It fails only if the first thread cannot start. If a later thread cannot, the pool works without it.
pub(super) fn start_thread_pool(jobs: Option<u16>) -> Result<(), String> {
    let start = |thread: ThreadBuilder| {
        let is_first = thread.index() == 0;
        match thread::Builder::new().spawn(|| thread.run()) {
            Err(error) if is_first => Err(error),
            _ => Ok(()),
        }
    };
    let pool = ThreadPoolBuilder::new().num_threads(jobs.map_or(0, usize::from)).spawn_handler(start);
    pool.build_global().map_err(|error| format!("the threads cannot be started: {}", cause(&error)))
}

/// Runs `work` while showing its progress under `label`.
pub(super) fn with_bar<T>(label: &str, work: impl FnOnce(&Progress) -> T) -> T {
    let progress = Progress::default();
    if !stderr().is_terminal() {
        return work(&progress);
    }
    thread::scope(|scope| {
        // Nothing is sent. Dropping the sender wakes the drawing thread and ends it.
        let (stop_sender, stop_receiver) = mpsc::channel::<()>();
        let progress = &progress;
        // If the thread cannot start, the work runs without a progress bar.
        _ = thread::Builder::new().spawn_scoped(scope, move || {
            let started = Instant::now();
            let mut width = 0;
            while stop_receiver.recv_timeout(REFRESH_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                let line = progress.line(label, started.elapsed().as_secs());
                write!(stderr(), "\r{line:<width$}").and_then(|()| stderr().flush()).ok();
                width = line.len();
            }
            if width > 0 {
                write!(stderr(), "\r{:<width$}\r", "").and_then(|()| stderr().flush()).ok();
            }
        });
        let result = work(progress);
        drop(stop_sender);
        result
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bar_appears_once_the_total_is_known() {
        let progress = Progress::default();
        assert_eq!(progress.line("study", 2), "study, 2 s");
        progress.set(8, 12);
        assert_eq!(progress.line("explore", 3), "explore [####################----------] 66 %, 3 s");
        progress.set(12, 12);
        assert_eq!(progress.line("explore", 4), format!("explore [{}] 100 %, 4 s", "#".repeat(30)));
    }
}
