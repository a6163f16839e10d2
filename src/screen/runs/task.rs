//! Cancellable background tasks, so that input never waits for a computation. They are unrelated to the `task` of a
//! scenario.
//!
//! A screen owns a [`Task`]. Starting the task hands a [`Job`] to the [`Spawner`], which runs it on another thread, the
//! *worker*. The worker gives snapshots of its result to a [`Publisher`], and the app polls the task for the latest
//! snapshot. To cancel, the task sets the publisher's `stop` flag, which the worker checks.
//!
//! There are two ways to cancel. If the user leaves the screen, the task becomes *due*, and starts again when they
//! return. If they press Esc, it is *stopped* until they restart it. The worker sees the same flag in both cases.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::{Condvar, Mutex};

pub(crate) const POLL_EVERY: Duration = Duration::from_millis(20);
/// The animated ellipsis gains a dot every half second.
const POLLS_PER_DOT: usize = 25;

/// Runs a job in the background, or drops it if it cannot. The host of the app supplies it, so that no screen starts
/// a thread.
#[derive(Clone)]
pub struct Spawner(Arc<dyn Fn(Job) + Send + Sync>);

impl Spawner {
    pub fn new(spawn: impl Fn(Job) + Send + Sync + 'static) -> Self {
        Self(Arc::new(spawn))
    }

    /// The same spawner, for jobs with this [`Job::result_id`].
    pub(crate) fn with_result_id(&self, result_id: usize) -> Self {
        let spawn = Arc::clone(&self.0);
        Self::new(move |job| spawn(Job { result_id: Some(result_id), ..job }))
    }
}

impl fmt::Debug for Spawner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Spawner")
    }
}

/// The work of a [`Task`]. Dropping it ends the task without a result.
pub struct Job {
    /// Jobs with the same ID compute the same result, as when two players submit the same fix.
    ///
    /// A workshop's queue can interrupt a job to give another its turn. It does not if both have the same ID, because
    /// that would only start the same work again.
    pub result_id: Option<usize>,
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
    /// Tells when the latest worker has ended. A worker may run on briefly after it is cancelled.
    completion: Option<Arc<Completion>>,
}

#[derive(Debug)]
enum State<T> {
    /// The task should start when its screen is next shown.
    Due,
    /// Holds the state shared with the worker.
    Running(Arc<Publisher<T>>),
    /// The user has cancelled the task, so it does not restart by itself.
    Stopped,
    Done,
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
    /// The progress as text, such as "40 %, Esc stops".
    fn progress_text(&self) -> String;
}

impl<T> Default for Task<T> {
    fn default() -> Self {
        Self { latest: None, progress: (0, 1), state: State::Due, polls: 0, completion: None }
    }
}

impl<T: Send + 'static> Task<T> {
    /// Starts `compute` in place of any running job. `initial` is the result until `compute` publishes its own. If the
    /// spawner cannot run the job, the task ends at once.
    pub(crate) fn start_with(
        &mut self,
        spawner: &Spawner,
        initial: Option<T>,
        compute: impl FnOnce(&Publisher<T>) + Send + 'static,
    ) {
        self.cancel_if_running(State::Due);
        let previous_completion = self.completion.take();
        let completion = Arc::new(Completion::default());
        let publisher = Arc::new(Publisher { published: Mutex::default(), stop: AtomicBool::default() });

        let work = {
            let publisher = Arc::clone(&publisher);
            let completion_guard = CompleteOnDrop(Arc::clone(&completion));
            Box::new(move || {
                // The closure owns the guard, so the task also ends if the spawner drops the job without running it.
                let _completion_guard = completion_guard;
                // Wait for the cancelled worker, so that two never run at once.
                if let Some(previous) = previous_completion {
                    previous.wait();
                }
                if !publisher.is_stopped() {
                    compute(&publisher);
                }
            })
        };
        let is_cancelled = {
            let publisher = Arc::clone(&publisher);
            Box::new(move || publisher.is_stopped())
        };
        let Spawner(spawn) = spawner;
        spawn(Job { result_id: None, work, is_cancelled });

        let state = State::Running(publisher);
        *self = Self { latest: initial, progress: (0, 1), state, polls: 0, completion: Some(completion) };
    }
}

impl<T> Task<T> {
    pub(crate) const fn from_result(result: T) -> Self {
        Self { latest: Some(result), progress: (1, 1), state: State::Done, polls: 0, completion: None }
    }

    /// Whether the task should be started: it is unfinished and the user has not stopped it.
    pub const fn is_due(&self) -> bool {
        matches!(self.state, State::Due)
    }

    /// Whether the worker has ended without being cancelled. Its result may still be partial.
    pub(crate) const fn has_worker_finished(&self) -> bool {
        matches!(self.state, State::Done)
    }

    /// An animated ellipsis, for work that cannot measure its progress.
    pub(crate) fn dots(&self) -> &'static str {
        const FRAMES: [&str; 3] = [".", "..", "..."];
        FRAMES[self.polls / POLLS_PER_DOT % FRAMES.len()]
    }

    /// Marks the task for a restart, even if it is stopped or done.
    pub(crate) fn mark_for_restart(&mut self) {
        self.cancel_worker();
        self.state = State::Due;
    }

    /// Whether the latest result covers all units of work, even if the worker has not ended yet.
    pub const fn is_result_complete(&self) -> bool {
        let (completed, total) = self.progress;
        completed == total
    }

    /// Cancels a running worker and enters state `then`. Returns whether one was running.
    fn cancel_if_running(&mut self, then: State<T>) -> bool {
        let was_running = self.cancel_worker();
        if was_running {
            self.state = then;
        }
        was_running
    }

    /// Tells a running worker to stop. Returns whether one was running.
    fn cancel_worker(&self) -> bool {
        let State::Running(publisher) = &self.state else { return false };
        publisher.stop.store(true, Ordering::Relaxed);
        true
    }
}

impl<T> Drop for Task<T> {
    fn drop(&mut self) {
        self.cancel_if_running(State::Done);
    }
}

impl<T: Send + 'static> AnyTask for Task<T> {
    fn poll(&mut self) {
        let State::Running(publisher) = &self.state else { return };
        self.polls += 1;
        // Check this before reading, so that the final result cannot be missed.
        let has_worker_finished = self.completion.as_ref().is_none_or(|completion| *completion.is_done.lock());
        if let Some((latest, progress)) = publisher.published.lock().take() {
            self.latest = Some(latest);
            self.progress = progress;
        }
        if has_worker_finished {
            self.state = State::Done;
        }
    }

    fn finish(&mut self) {
        if self.is_running() {
            if let Some(completion) = &self.completion {
                completion.wait();
            }
            self.poll();
        }
    }

    fn leave(&mut self) {
        self.poll();
        self.cancel_if_running(State::Due);
    }

    fn stop(&mut self) -> bool {
        self.poll();
        self.cancel_if_running(State::Stopped)
    }

    fn is_running(&self) -> bool {
        matches!(self.state, State::Running(_))
    }

    fn progress_text(&self) -> String {
        let (completed, total) = self.progress;
        let percent = (completed * 100).checked_div(total).unwrap_or(0);
        match self.state {
            State::Running(_) => format!("{percent} %, Esc stops"),
            State::Stopped if !self.is_result_complete() => format!("stopped at {percent} %"),
            // `Due` has no text of its own, because a screen starts a due task when it opens.
            State::Due | State::Stopped | State::Done => "done".to_owned(),
        }
    }
}

/// The worker's side of a [`Task`].
#[derive(Debug)]
pub struct Publisher<T> {
    /// The result and progress that the task has not yet fetched.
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

/// A signal that a worker has ended.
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

#[cfg(test)]
mod tests {
    use std::thread;

    use super::*;

    fn threads() -> Spawner {
        Spawner::new(|job| _ = thread::spawn(|| job.run()))
    }

    #[test]
    fn jobs_never_overlap_and_the_last_one_finishes() {
        let working = Arc::new(AtomicBool::new(false));
        let mut task = Task::default();
        for n in 0..200 {
            let working = Arc::clone(&working);
            task.start_with(&threads(), None, move |publisher| {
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
        assert_eq!((task.latest, task.has_worker_finished()), (Some(1), true));
    }

    #[test]
    fn dropping_a_task_cancels_it() {
        let (ended, end) = std::sync::mpsc::channel();
        let mut task = Task::default();
        task.start_with(&threads(), None, move |publisher| {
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
