//! Shares a few background threads fairly between the searches of all players' seats.
//!
//! A *search* simulates many combinations of faults, to grade a player's submission or to give advice. Each seat has an
//! *account* of the time that its searches have used. A free thread serves the seat that has used the least,
//! so a seat that has searched for 1 s goes before one that has searched for 9 s, whichever asked first.
//!
//! A seat queues each search as a *job*, through [`Searches::spawner`]. A thread runs it, and adds its time to the
//! account. The thread that handles the seat's input polls [`Searches::is_overdue`], and stops an overlong search.

use std::sync::Arc;
use std::time::{Duration, Instant};
use std::{fmt, io};

use parking_lot::{Condvar, Mutex};
use retryscope_platform::process::lower_thread_priority;
use retryscope_screen::runs::task::{Job, Spawner};
use retryscope_screen::terminal::panics::contain_panic;

use super::spawn_isolated;

/// The longest that one search may run. Its time in the queue does not count.
const SEARCH_MAX: Duration = Duration::from_secs(60);
/// The shorter limit that applies while another seat is waiting for a thread.
const CONTESTED_SEARCH_MAX: Duration = Duration::from_secs(15);

/// The searches of one seat.
#[derive(Debug, Default)]
pub(super) struct SearchAccount {
    time_used: Duration,
    /// A seat runs at most one search at a time, so that it cannot take all threads.
    running: Option<RunningSearch>,
    /// The message of the first search that has panicked.
    pub(super) panic_message: Option<String>,
}

#[derive(Clone, Copy, Debug)]
struct RunningSearch {
    started_at: Instant,
    /// If two players submit the same fix, their jobs have the same ID. A job with `None` shares no result.
    shared_result_id: Option<usize>,
}

struct QueuedJob {
    job: Job,
    account: Arc<Mutex<SearchAccount>>,
}

#[derive(Default)]
pub(super) struct Searches {
    queue: Mutex<Queue>,
    /// Notified when a job is added, or the queue closes.
    queue_changed: Condvar,
}

#[derive(Default)]
struct Queue {
    /// Oldest first.
    jobs: Vec<QueuedJob>,
    is_closed: bool,
}

/// Owns the threads. Once it is dropped, each thread ends after its current job.
pub(super) struct SearchThreads {
    pub(super) searches: Arc<Searches>,
}

impl fmt::Debug for SearchThreads {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SearchThreads").finish_non_exhaustive()
    }
}

impl Drop for SearchThreads {
    fn drop(&mut self) {
        let mut queue = self.searches.queue.lock();
        queue.is_closed = true;
        self.searches.queue_changed.notify_all();
    }
}

impl Searches {
    pub(super) fn start(threads: usize) -> io::Result<SearchThreads> {
        let owner = SearchThreads { searches: Arc::default() };
        for _ in 0..threads {
            let searches = Arc::clone(&owner.searches);
            spawn_isolated("seat search", move || {
                // Searches must not delay the host's key presses or the players' moves.
                lower_thread_priority();
                while let Some(next) = searches.take_next() {
                    Self::run(next);
                }
            })?;
        }
        Ok(owner)
    }

    /// Returns the handle through which one seat queues its jobs.
    pub(super) fn spawner(self: &Arc<Self>, account: &Arc<Mutex<SearchAccount>>) -> Spawner {
        let searches = Arc::clone(self);
        let account = Arc::clone(account);
        Spawner::new(move |job| {
            let mut queue = searches.queue.lock();
            // A seat cancels a search before it starts another of the same kind, so this keeps the queue short.
            queue.jobs.retain(|queued| !queued.job.is_cancelled());
            queue.jobs.push(QueuedJob { job, account: Arc::clone(&account) });
            searches.queue_changed.notify_one();
        })
    }

    /// Whether a seat's running search has exceeded its time limit. The caller then stops the search.
    pub(super) fn is_overdue(&self, account: &Arc<Mutex<SearchAccount>>, now: Instant) -> bool {
        let Some(running) = account.lock().running else { return false };
        let is_contested = self.queue.lock().jobs.iter().any(|queued| {
            let is_other_seat = !Arc::ptr_eq(&queued.account, account);
            // A seat that needs the same result gains nothing if this search stops, because it would start it again.
            let needs_same_result =
                running.shared_result_id.is_some() && queued.job.result_id == running.shared_result_id;
            is_other_seat && !needs_same_result && !queued.job.is_cancelled()
        });
        let limit = if is_contested { CONTESTED_SEARCH_MAX } else { SEARCH_MAX };
        now.saturating_duration_since(running.started_at) > limit
    }

    fn run(QueuedJob { job, account }: QueuedJob) {
        let result = contain_panic(|| job.run());

        let mut account = account.lock();
        if let Some(finished) = account.running.take() {
            account.time_used += finished.started_at.elapsed();
        }
        if let Err(message) = result {
            account.panic_message.get_or_insert(message);
        }
    }

    /// Blocks until there is a job whose seat has no running search, and marks that job as running.
    /// Returns `None` once the threads must end.
    fn take_next(&self) -> Option<QueuedJob> {
        let mut queue = self.queue.lock();
        while !queue.is_closed {
            let ready = queue.jobs.iter().enumerate().filter_map(|(index, queued)| {
                let account = queued.account.lock();
                account.running.is_none().then_some((index, account.time_used))
            });
            // In a tie, the oldest job wins.
            if let Some((index, _)) = ready.min_by_key(|(_, time_used)| *time_used) {
                let next = queue.jobs.remove(index);
                next.account.lock().running =
                    Some(RunningSearch { started_at: Instant::now(), shared_result_id: next.job.result_id });
                return Some(next);
            }
            self.queue_changed.wait(&mut queue);
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use retryscope_screen::app::seat::{Seat, SeatInput, SeatTemplate};
    use retryscope_screen::screens::challenges::state::Challenges;
    use retryscope_screen::theme::Theme;

    use retryscope_screen::screens::challenges::audience::Standing;

    use super::*;

    /// A seat that has submitted a challenge three times. The queue has no threads, so the search waits.
    fn submitter(
        searches: &Arc<Searches>,
        template: &SeatTemplate,
        level: &str,
        used_secs: u64,
    ) -> (Seat, Arc<Mutex<SearchAccount>>) {
        let account = Arc::new(Mutex::new(SearchAccount {
            time_used: Duration::from_secs(used_secs),
            ..SearchAccount::default()
        }));
        let mut seat = Seat::resumed(template, &Standing::default(), Theme::Dark, searches.spawner(&account));
        // The first Enter opens the level, and each further one submits it.
        for key in ["Esc", level, "Enter", "Enter", "Enter", "Enter"] {
            seat.handle_input(&SeatInput::Key(key.to_owned()));
        }
        (seat, account)
    }

    #[test]
    fn the_threads_end_with_their_owner() {
        let threads = Searches::start(2).unwrap();
        let searches = Arc::downgrade(&threads.searches);
        drop(threads);

        let watchdog = Instant::now() + Duration::from_mins(2);
        while searches.strong_count() > 0 {
            assert!(Instant::now() < watchdog, "a thread still holds the queue");
            std::thread::sleep(Duration::from_millis(5));
        }
    }

    #[test]
    fn the_seat_that_has_searched_least_goes_first_and_has_less_time_while_a_different_search_waits() {
        let searches = Arc::new(Searches::default());
        let template = SeatTemplate::new(&Challenges::default());
        // One seat plays level 6, and two play level 4. They have already searched for 9 s, 5 s and 1 s.
        let (on_other_level, _) = submitter(&searches, &template, "6", 9);
        let _on_same_level = submitter(&searches, &template, "4", 5);
        let (_seat, least_used) = submitter(&searches, &template, "4", 1);
        assert_eq!(searches.queue.lock().jobs.len(), 3, "a search that was replaced leaves the queue");
        assert!(Arc::ptr_eq(&searches.take_next().unwrap().account, &least_used));

        let since = least_used.lock().running.unwrap().started_at;
        let overdue = || [15, 16, 61].map(|secs| searches.is_overdue(&least_used, since + Duration::from_secs(secs)));
        assert_eq!(overdue(), [false, true, true]);
        // Dropping a seat cancels its job.
        drop(on_other_level);
        assert_eq!(overdue(), [false, false, true]);
    }
}
