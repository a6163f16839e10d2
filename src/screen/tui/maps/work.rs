//! Work that goes on beside the screen, on a thread of its own: no key ever waits for it.
//!
//! The thread tells how far it is, and is told to stop by a flag that it looks at between pieces. What it tells is
//! always a whole picture, so that only the last is kept.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use parking_lot::Mutex;

pub const POLL_EVERY: Duration = Duration::from_millis(20);

/// Work, and what it has told so far. Dropping it stops it.
#[derive(Debug)]
pub struct Task<T> {
    /// What was told last.
    pub latest: Option<T>,
    /// How many pieces were done by then, and of how many.
    pub progress: (usize, usize),
    state: State<T>,
    /// How often it was looked at while it was under way.
    looks: usize,
    /// The last thread that was started. It may go on for a while after it was let go.
    thread: Option<JoinHandle<()>>,
}

#[derive(Debug)]
enum State<T> {
    /// To be started as soon as it is looked at.
    Due,
    /// With what is shared with the thread.
    UnderWay(Arc<Publisher<T>>),
    Stopped,
    Done,
}

pub trait AnyTask {
    /// Takes note of what was told since the last look.
    fn poll(&mut self);
    /// Waits until it is done. For those who have no screen to keep alive.
    fn finish(&mut self);
    /// Ends it for now, and keeps what was told.
    fn leave(&mut self);
    /// Ends it until it is asked for again, and keeps what was told. Whether there was anything to end.
    fn stop(&mut self) -> bool;
    fn is_running(&self) -> bool;
    /// How far it is, in words.
    fn says(&self) -> String;
}

impl<T> Default for Task<T> {
    fn default() -> Self {
        Self { latest: None, progress: (0, 1), state: State::Due, looks: 0, thread: None }
    }
}

impl<T: Send + 'static> Task<T> {
    /// Starts from the beginning, in place of what is under way. Where no thread can be started, it is over at once.
    pub fn start(&mut self, at_first: Option<T>, job: impl FnOnce(&Publisher<T>) + Send + 'static) {
        self.let_go(State::Due);
        let work = Arc::new(Publisher { told: Mutex::default(), stop: AtomicBool::default() });
        let publisher = Arc::clone(&work);
        let before = self.thread.take();
        let started = thread::Builder::new().name("evidence".to_owned()).spawn(move || {
            // Two never work at once. The one before was told to stop; how it ended does not matter.
            before.map(JoinHandle::join);
            if !publisher.is_stopped() {
                job(&publisher);
            }
        });
        let state = State::UnderWay(work);
        *self = Self { latest: at_first, progress: (0, 1), state, looks: 0, thread: started.ok() };
    }
}

impl<T> Task<T> {
    /// Whether it should be started: it was not worked out to its end, and nobody stopped it.
    pub const fn is_due(&self) -> bool {
        matches!(self.state, State::Due)
    }

    /// Whether it was worked out to its end.
    pub const fn is_over(&self) -> bool {
        matches!(self.state, State::Done)
    }

    /// The end of a sentence that moves while it is under way: the sign of life of work that cannot tell how far it is.
    pub fn dots(&self) -> &'static str {
        &"..."[..=self.looks / 25 % 3]
    }

    /// Has it started anew when it is next looked at.
    pub fn renew(&mut self) {
        self.let_go(State::Due);
        self.state = State::Due;
    }

    /// Whether all is told.
    pub const fn is_whole(&self) -> bool {
        self.progress.0 == self.progress.1
    }

    /// Tells what is under way to stop, and how it stands then. Whether there was anything.
    fn let_go(&mut self, then: State<T>) -> bool {
        let State::UnderWay(work) = &self.state else { return false };
        work.stop.store(true, Ordering::Relaxed);
        self.state = then;
        true
    }
}

impl<T> Drop for Task<T> {
    fn drop(&mut self) {
        self.let_go(State::Done);
    }
}

impl<T: Send + 'static> AnyTask for Task<T> {
    fn poll(&mut self) {
        let State::UnderWay(work) = &self.state else { return };
        self.looks += 1;
        // Asked first, since what it has told by its end is the last.
        let is_over = self.thread.as_ref().is_none_or(JoinHandle::is_finished);
        if let Some((latest, progress)) = work.told.lock().take() {
            (self.latest, self.progress) = (Some(latest), progress);
        }
        if is_over {
            self.state = State::Done;
        }
    }

    fn finish(&mut self) {
        if self.is_running() {
            self.thread.take().map(JoinHandle::join);
            self.poll();
        }
    }

    fn leave(&mut self) {
        self.poll();
        self.let_go(State::Due);
    }

    fn stop(&mut self) -> bool {
        self.poll();
        self.let_go(State::Stopped)
    }

    fn is_running(&self) -> bool {
        matches!(self.state, State::UnderWay(_))
    }

    fn says(&self) -> String {
        let percent = (self.progress.0 * 100).checked_div(self.progress.1).unwrap_or(0);
        match self.state {
            State::UnderWay(_) => format!("{percent} %, Esc stops"),
            State::Stopped if !self.is_whole() => format!("stopped at {percent} %"),
            State::Due | State::Stopped | State::Done => "done".to_owned(),
        }
    }
}

/// Work as its thread sees it.
#[derive(Debug)]
pub struct Publisher<T> {
    told: Mutex<Option<(T, (usize, usize))>>,
    /// For work that looks at it by itself.
    pub stop: AtomicBool,
}

impl<T> Publisher<T> {
    /// Tells how things stand, and how many pieces are done of how many. Whether to go on.
    pub fn publish(&self, latest: T, progress: (usize, usize)) -> bool {
        *self.told.lock() = Some((latest, progress));
        !self.is_stopped()
    }

    /// Whether to go no further.
    pub fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_never_work_at_once_and_the_last_that_was_asked_for_is_done() {
        let working = Arc::new(AtomicBool::new(false));
        let mut task = Task::default();
        for n in 0..200 {
            let working = Arc::clone(&working);
            task.start(None, move |publisher| {
                assert!(!working.swap(true, Ordering::SeqCst), "two at once");
                for _ in 0..50 {
                    thread::yield_now();
                }
                assert!(working.swap(false, Ordering::SeqCst));
                publisher.publish(-n, (0, 1));
                publisher.publish(n, (1, 1));
            });
            if n % 7 == 0 {
                task.stop();
            }
        }
        task.finish();
        assert_eq!((task.latest, task.is_running()), (Some(199), false));
    }

    #[test]
    fn work_that_is_let_go_ends() {
        let (ended, end) = std::sync::mpsc::channel();
        let mut task = Task::default();
        task.start(None, move |publisher| {
            while publisher.publish((), (0, 1)) {
                thread::yield_now();
            }
            ended.send(()).unwrap();
        });
        drop(task);
        // It may be let go before it has begun, which closes the line.
        assert_ne!(end.recv_timeout(Duration::from_secs(10)), Err(std::sync::mpsc::RecvTimeoutError::Timeout));
    }
}
