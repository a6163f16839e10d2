//! The background searches of all seats, which share a few threads. The seat that has searched least goes first.
//!
//! A search simulates many combinations of faults, to grade a player's submission or to give advice.

use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};
use retryscope_platform::process::lower_thread_priority;
use retryscope_screen::internal::{Job, Spawner, contain_panic};

use super::spawn_isolated;

/// The longest that one search may run, alone and while another seat waits. Its time in the queue does not count.
const SEARCH_MAX: Duration = Duration::from_secs(60);
const CONTESTED_SEARCH_MAX: Duration = Duration::from_secs(15);

/// The searches of one seat.
#[derive(Debug, Default)]
pub(super) struct Account {
    used: Duration,
    /// The start of its running search. It has one at most, so that no seat can take all threads.
    running_since: Option<Instant>,
    /// The [`Job::subject`] of that search. Searches with the same subject share one result.
    subject: Option<usize>,
    /// The message of a search that has panicked.
    pub(super) panic: Option<String>,
}

impl Account {
    fn start(&mut self, job: &Job) {
        self.running_since = Some(Instant::now());
        self.subject = job.subject;
    }
}

struct Waiting {
    job: Job,
    account: Arc<Mutex<Account>>,
}

#[derive(Default)]
pub(super) struct Searches {
    /// Oldest first.
    queue: Mutex<Vec<Waiting>>,
    changed: Condvar,
}

impl Searches {
    pub(super) fn start(threads: usize) -> io::Result<Arc<Self>> {
        let searches = Arc::new(Self::default());
        for _ in 0..threads {
            let searches = Arc::clone(&searches);
            spawn_isolated("seat search", move || {
                // The host's keys and the seats' moves go first.
                lower_thread_priority();
                loop {
                    searches.run_next();
                }
            })?;
        }
        Ok(searches)
    }

    /// Queues a seat's jobs. A seat cancels a search before it starts another of its kind, so that bounds the queue.
    pub(super) fn spawner(self: &Arc<Self>, account: &Arc<Mutex<Account>>) -> Spawner {
        let searches = Arc::clone(self);
        let account = Arc::clone(account);
        Spawner::new(move |job| {
            let mut queue = searches.queue.lock();
            queue.retain(|waiting| !waiting.job.is_cancelled());
            queue.push(Waiting { job, account: Arc::clone(&account) });
            searches.changed.notify_one();
        })
    }

    /// Whether a seat's running search has had its time.
    pub(super) fn is_overdue(&self, account: &Arc<Mutex<Account>>, now: Instant) -> bool {
        let Account { running_since: Some(since), subject, .. } = *account.lock() else { return false };
        // Another waiting seat shortens the limit, unless it needs the same result, as for an equal submission.
        // Stopping this search would only make that seat start it again.
        let is_rival = |waiting: &Waiting| {
            let has_same_subject = subject.is_some() && waiting.job.subject == subject;
            !has_same_subject && !Arc::ptr_eq(&waiting.account, account) && !waiting.job.is_cancelled()
        };
        let limit = if self.queue.lock().iter().any(is_rival) { CONTESTED_SEARCH_MAX } else { SEARCH_MAX };
        now.saturating_duration_since(since) > limit
    }

    fn run_next(&self) {
        let Waiting { job, account } = self.take_next();
        let panic = contain_panic(|| job.run()).err();

        let mut account = account.lock();
        let time = account.running_since.take().map(|since| since.elapsed()).unwrap_or_default();
        account.used += time;
        account.panic = account.panic.take().or(panic);
    }

    fn take_next(&self) -> Waiting {
        let mut queue = self.queue.lock();
        loop {
            let ready = queue.iter().enumerate().filter_map(|(index, waiting)| {
                let account = waiting.account.lock();
                account.running_since.is_none().then_some((account.used, index))
            });
            if let Some((_, index)) = ready.min() {
                let next = queue.remove(index);
                next.account.lock().start(&next.job);
                return next;
            }
            self.changed.wait(&mut queue);
        }
    }
}

#[cfg(test)]
mod tests {
    use retryscope_screen::internal::{Seat, SeatInput, SeatTemplate};

    use super::*;
    use crate::tui::challenges::Challenges;
    use crate::tui::theme::Theme;

    /// A seat that has submitted a challenge three times. The queue has no threads, so the search waits.
    fn submitter(
        searches: &Arc<Searches>,
        template: &SeatTemplate,
        level: &str,
        used: u64,
    ) -> (Seat, Arc<Mutex<Account>>) {
        let account = Arc::new(Mutex::new(Account { used: Duration::from_secs(used), ..Account::default() }));
        let mut seat = Seat::new(template, Theme::Dark, searches.spawner(&account));
        for key in ["Esc", level, "Enter", "Enter", "Enter", "Enter"] {
            seat.input(&SeatInput::Key(key.to_owned()));
        }
        (seat, account)
    }

    #[test]
    fn the_seat_that_has_searched_least_goes_first_and_has_less_time_while_a_different_search_waits() {
        let searches = Arc::new(Searches::default());
        let template = SeatTemplate::new(&Challenges::default());
        let (rival, _) = submitter(&searches, &template, "6", 9);
        let _equal = submitter(&searches, &template, "4", 5);
        let (_seat, modest) = submitter(&searches, &template, "4", 1);
        assert_eq!(searches.queue.lock().len(), 3, "a search that was replaced leaves the queue");
        assert!(Arc::ptr_eq(&searches.take_next().account, &modest));

        let since = modest.lock().running_since.unwrap();
        let overdue = || [15, 16, 61].map(|secs| searches.is_overdue(&modest, since + Duration::from_secs(secs)));
        assert_eq!(overdue(), [false, true, true]);
        drop(rival);
        assert_eq!(overdue(), [false, false, true]);
    }
}
