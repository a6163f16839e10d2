//! That long work lives: a line on standard error, where that is a terminal, and gone when the work is done.

use std::io::{IsTerminal, Write, stderr};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use rayon::{ThreadBuilder, ThreadPoolBuilder};

use crate::model::text::cause;

const EVERY: Duration = Duration::from_millis(200);

const COLUMNS: usize = 30;

#[derive(Debug, Default)]
pub struct Progress {
    done: AtomicUsize,
    of: AtomicUsize,
}

impl Progress {
    /// So many pieces are done, and of how many.
    pub fn say(&self, (done, of): (usize, usize)) {
        self.done.store(done, Ordering::Relaxed);
        self.of.store(of, Ordering::Relaxed);
    }

    /// `explore [######------] 20 %, 3 s`; without a bar where it is not known how much there is.
    fn line(&self, what: &str, secs: u64) -> String {
        let done = self.done.load(Ordering::Relaxed);
        let of = self.of.load(Ordering::Relaxed);
        let Some(percent) = (done * 100).checked_div(of) else { return format!("{what}, {secs} s") };
        let full = (done * COLUMNS / of).min(COLUMNS);
        format!("{what} [{}{}] {percent} %, {secs} s", "#".repeat(full), "-".repeat(COLUMNS - full))
    }
}

/// Starts the threads that share long work: `jobs`, or as many as there are cores. The first is needed; the others take work
/// off it, where the system gives them.
pub fn share(jobs: Option<u16>) -> Result<(), String> {
    let start = |thread: ThreadBuilder| {
        let is_first = thread.index() == 0;
        let started = thread::Builder::new().spawn(|| thread.run());
        started.map(drop).or_else(|error| if is_first { Err(error) } else { Ok(()) })
    };
    let pool = ThreadPoolBuilder::new().num_threads(jobs.map_or(0, usize::from)).spawn_handler(start);
    pool.build_global().map_err(|error| format!("the threads cannot be started: {}", cause(&error)))
}

/// Does work that may take long, and shows meanwhile that it goes on. `what`: its name.
pub fn shown<T>(what: &str, work: impl FnOnce(&Progress) -> T) -> T {
    let progress = Progress::default();
    if !stderr().is_terminal() {
        return work(&progress);
    }
    thread::scope(|scope| {
        let (working, over) = mpsc::channel::<()>();
        let progress = &progress;
        // Who cannot be shown it is not stopped by it.
        _ = thread::Builder::new().spawn_scoped(scope, move || {
            let started = Instant::now();
            let mut wide = 0;
            while over.recv_timeout(EVERY) == Err(RecvTimeoutError::Timeout) {
                let line = progress.line(what, started.elapsed().as_secs());
                write!(stderr(), "\r{line:<wide$}").and_then(|()| stderr().flush()).ok();
                wide = line.len();
            }
            if wide > 0 {
                write!(stderr(), "\r{:<wide$}\r", "").and_then(|()| stderr().flush()).ok();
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
    fn a_line_says_how_far_it_is_as_far_as_that_is_known() {
        let progress = Progress::default();
        assert_eq!(progress.line("study", 2), "study, 2 s");
        progress.say((8, 12));
        assert_eq!(progress.line("explore", 3), "explore [####################----------] 66 %, 3 s");
        progress.say((12, 12));
        assert_eq!(progress.line("explore", 4), format!("explore [{}] 100 %, 4 s", "#".repeat(30)));
    }
}
