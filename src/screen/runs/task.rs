//! Cancellable background tasks, so that input never waits for a computation.
//!
//! A worker publishes complete snapshots of its result, and only the latest is kept.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::{Condvar, Mutex};

pub const POLL_EVERY: Duration = Duration::from_millis(20);

/// Runs a job in the background, or drops it if it cannot. The host of the app supplies it, so that no screen starts
/// a thread.
#[derive(Clone)]
pub struct Spawner(Arc<dyn Fn(Job) + Send + Sync>);

impl Spawner {
    pub fn new(spawn: impl Fn(Job) + Send + Sync + 'static) -> Self {
        Self(Arc::new(spawn))
    }

    /// The same spawner, for jobs with this [`Job::subject`].
    pub(crate) fn about(&self, subject: usize) -> Self {
        let spawn = Arc::clone(&self.0);
        Self::new(move |job| spawn(Job { subject: Some(subject), ..job }))
    }
}

impl fmt::Debug for Spawner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Spawner")
    }
}

/// The work of a [`Task`]. Dropping it ends the task without a result.
pub struct Job {
    /// Jobs with the same subject share one result, so the first one does the work of all.
    pub subject: Option<usize>,
    work: Box<dyn FnOnce() + Send>,
    is_cancelled: Box<dyn Fn() -> bool + Send>,
}

impl Job {
    pub fn run(self) {
        (self.work)();
    }

    /// Whether nobody waits for its result any more.
    pub fn is_cancelled(&self) -> bool {
        (self.is_cancelled)()
    }
}

/// A background computation and its latest result. Dropping it cancels the work.
#[derive(Debug)]
pub struct Task<T> {
    /// The latest published result.
    pub latest: Option<T>,
    /// Completed and total units of work.
    pub progress: (usize, usize),
    state: State<T>,
    /// Polls since the start; drives the activity indicator.
    polls: usize,
    /// The latest worker. It may run briefly after cancellation.
    worker: Option<Arc<Completion>>,
}

#[derive(Debug)]
enum State<T> {
    /// Starts when it is next shown.
    Due,
    /// Holds the state shared with the worker.
    Running(Arc<Publisher<T>>),
    Stopped,
    Done,
}

/// The end of a worker.
#[derive(Debug, Default)]
struct Completion {
    is_done: Mutex<bool>,
    changed: Condvar,
}

impl Completion {
    fn wait(&self) {
        self.changed.wait_while(&mut self.is_done.lock(), |is_done| !*is_done);
    }
}

/// Reports the end of a worker, also if its job panics or never runs.
struct CompleteOnDrop(Arc<Completion>);

impl Drop for CompleteOnDrop {
    fn drop(&mut self) {
        *self.0.is_done.lock() = true;
        self.0.changed.notify_all();
    }
}

/// The operations of a [`Task`] that do not depend on its result type.
pub trait AnyTask {
    /// Fetches the latest published result.
    fn poll(&mut self);
    /// Blocks until the task is done. For headless use.
    fn finish(&mut self);
    /// Cancels the task until it is next shown, keeping its result.
    fn leave(&mut self);
    /// Cancels the task until the user restarts it, keeping its result. Returns whether it was running.
    fn stop(&mut self) -> bool;
    fn is_running(&self) -> bool;
    /// The progress as text.
    fn says(&self) -> String;
}

impl<T> Default for Task<T> {
    fn default() -> Self {
        Self { latest: None, progress: (0, 1), state: State::Due, polls: 0, worker: None }
    }
}

impl<T: Send + 'static> Task<T> {
    /// Replaces any running job. If the spawner cannot run it, the task ends at once.
    pub(crate) fn start_with(
        &mut self,
        spawner: &Spawner,
        initial: Option<T>,
        job: impl FnOnce(&Publisher<T>) + Send + 'static,
    ) {
        self.cancel(State::Due);
        let work = Arc::new(Publisher { published: Mutex::default(), stop: AtomicBool::default() });
        let publisher = Arc::clone(&work);
        let worker = Arc::new(Completion::default());
        let completes = CompleteOnDrop(Arc::clone(&worker));
        let before = self.worker.take();
        let watched = Arc::clone(&work);
        let run = Box::new(move || {
            let _completes = completes;
            // Wait for the cancelled worker, so that two never run at once.
            if let Some(worker) = before {
                worker.wait();
            }
            if !publisher.is_stopped() {
                job(&publisher);
            }
        });
        (spawner.0)(Job { subject: None, work: run, is_cancelled: Box::new(move || watched.is_stopped()) });
        *self = Self { latest: initial, progress: (0, 1), state: State::Running(work), polls: 0, worker: Some(worker) };
    }
}

impl<T> Task<T> {
    /// A task whose result is already known.
    pub(crate) const fn done(result: T) -> Self {
        Self { latest: Some(result), progress: (1, 1), state: State::Done, polls: 0, worker: None }
    }

    /// Whether the task should be started: it is unfinished and the user has not stopped it.
    pub const fn is_due(&self) -> bool {
        matches!(self.state, State::Due)
    }

    /// Whether the worker has finished.
    pub const fn is_over(&self) -> bool {
        matches!(self.state, State::Done)
    }

    /// An animated ellipsis, for work that cannot measure its progress.
    pub fn dots(&self) -> &'static str {
        &"..."[..=self.polls / 25 % 3]
    }

    /// Marks the task for a restart.
    pub fn renew(&mut self) {
        self.cancel(State::Due);
        self.state = State::Due;
    }

    /// Whether the latest result is complete.
    pub const fn is_whole(&self) -> bool {
        self.progress.0 == self.progress.1
    }

    /// Cancels a running worker and enters state `then`. Returns whether one was running.
    fn cancel(&mut self, then: State<T>) -> bool {
        let State::Running(work) = &self.state else { return false };
        work.stop.store(true, Ordering::Relaxed);
        self.state = then;
        true
    }
}

impl<T> Drop for Task<T> {
    fn drop(&mut self) {
        self.cancel(State::Done);
    }
}

impl<T: Send + 'static> AnyTask for Task<T> {
    fn poll(&mut self) {
        let State::Running(work) = &self.state else { return };
        self.polls += 1;
        // Check this before reading, so that the final result cannot be missed.
        let is_over = self.worker.as_ref().is_none_or(|worker| *worker.is_done.lock());
        if let Some((latest, progress)) = work.published.lock().take() {
            self.latest = Some(latest);
            self.progress = progress;
        }
        if is_over {
            self.state = State::Done;
        }
    }

    fn finish(&mut self) {
        if self.is_running() {
            self.worker.iter().for_each(|worker| worker.wait());
            self.poll();
        }
    }

    fn leave(&mut self) {
        self.poll();
        self.cancel(State::Due);
    }

    fn stop(&mut self) -> bool {
        self.poll();
        self.cancel(State::Stopped)
    }

    fn is_running(&self) -> bool {
        matches!(self.state, State::Running(_))
    }

    fn says(&self) -> String {
        let percent = (self.progress.0 * 100).checked_div(self.progress.1).unwrap_or(0);
        match self.state {
            State::Running(_) => format!("{percent} %, Esc stops"),
            State::Stopped if !self.is_whole() => format!("stopped at {percent} %"),
            State::Due | State::Stopped | State::Done => "done".to_owned(),
        }
    }
}

/// The worker's side of a [`Task`].
#[derive(Debug)]
pub struct Publisher<T> {
    published: Mutex<Option<(T, (usize, usize))>>,
    /// The cancellation flag, for functions that poll it directly.
    pub stop: AtomicBool,
}

impl<T> Publisher<T> {
    /// Publishes a result with completed and total units of work. Returns whether to continue.
    pub fn publish(&self, latest: T, progress: (usize, usize)) -> bool {
        *self.published.lock() = Some((latest, progress));
        !self.is_stopped()
    }

    /// Whether the task was cancelled.
    pub fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use std::thread;

    use super::*;

    #[test]
    fn jobs_never_overlap_and_the_last_one_finishes() {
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
    fn a_job_that_cannot_be_spawned_ends_at_once() {
        let mut task = Task::default();
        task.start_with(&Spawner::new(drop), Some(1), |publisher| _ = publisher.publish(2, (1, 1)));
        task.finish();
        assert_eq!((task.latest, task.is_over()), (Some(1), true));
    }

    #[test]
    fn dropping_a_task_cancels_it() {
        let (ended, end) = std::sync::mpsc::channel();
        let mut task = Task::default();
        task.start(None, move |publisher| {
            while publisher.publish((), (0, 1)) {
                thread::yield_now();
            }
            ended.send(()).unwrap();
        });
        drop(task);
        // Cancelling before the job starts closes the channel instead.
        assert_ne!(end.recv_timeout(Duration::from_secs(60)), Err(std::sync::mpsc::RecvTimeoutError::Timeout));
    }
}
