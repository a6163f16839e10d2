//! A progress bar on standard error, shown only on a terminal and erased afterwards.

use std::io::{IsTerminal, Write, stderr};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use rayon::{ThreadBuilder, ThreadPoolBuilder};
use retryscope_core::model::text::cause;

const REFRESH_INTERVAL: Duration = Duration::from_millis(200);

const COLUMNS: usize = 30;

#[derive(Debug, Default)]
pub struct Progress {
    done: AtomicUsize,
    of: AtomicUsize,
}

impl Progress {
    /// Sets the number of finished items and the total.
    pub fn say(&self, (done, of): (usize, usize)) {
        self.done.store(done, Ordering::Relaxed);
        self.of.store(of, Ordering::Relaxed);
    }

    /// `explore [######------] 20 %, 3 s`. The bar is omitted if the total is unknown.
    fn line(&self, label: &str, secs: u64) -> String {
        let done = self.done.load(Ordering::Relaxed);
        let of = self.of.load(Ordering::Relaxed);
        let Some(percent) = (done * 100).checked_div(of) else { return format!("{label}, {secs} s") };
        let full = (done * COLUMNS / of).min(COLUMNS);
        format!("{label} [{}{}] {percent} %, {secs} s", "#".repeat(full), "-".repeat(COLUMNS - full))
    }
}

/// Starts the global thread pool with `jobs` threads (default: one per core). Only the first must start successfully.
pub fn share(jobs: Option<u16>) -> Result<(), String> {
    let start = |thread: ThreadBuilder| {
        let is_first = thread.index() == 0;
        let started = thread::Builder::new().spawn(|| thread.run());
        started.map(drop).or_else(|error| if is_first { Err(error) } else { Ok(()) })
    };
    let pool = ThreadPoolBuilder::new().num_threads(jobs.map_or(0, usize::from)).spawn_handler(start);
    pool.build_global().map_err(|error| format!("the threads cannot be started: {}", cause(&error)))
}

/// Runs `work` while showing its progress under `label`.
pub fn shown<T>(label: &str, work: impl FnOnce(&Progress) -> T) -> T {
    let progress = Progress::default();
    if !stderr().is_terminal() {
        return work(&progress);
    }
    thread::scope(|scope| {
        let (working, over) = mpsc::channel::<()>();
        let progress = &progress;
        // If the thread cannot start, the work runs without a progress bar.
        _ = thread::Builder::new().spawn_scoped(scope, move || {
            let started = Instant::now();
            let mut width = 0;
            while over.recv_timeout(REFRESH_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                let line = progress.line(label, started.elapsed().as_secs());
                write!(stderr(), "\r{line:<width$}").and_then(|()| stderr().flush()).ok();
                width = line.len();
            }
            if width > 0 {
                write!(stderr(), "\r{:<width$}\r", "").and_then(|()| stderr().flush()).ok();
            }
        });
        let result = work(progress);
        drop(working);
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
        progress.say((8, 12));
        assert_eq!(progress.line("explore", 3), "explore [####################----------] 66 %, 3 s");
        progress.say((12, 12));
        assert_eq!(progress.line("explore", 4), format!("explore [{}] 100 %, 4 s", "#".repeat(30)));
    }
}
