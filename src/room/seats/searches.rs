//! The background searches of all seats, which share a few threads. The seat that has searched least goes first.

use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};
use retryscope_screen::internal::{Job, Spawner, contain_panic};

use super::spawn_isolated;

/// The longest that one search may run. Its time in the queue does not count.
const SEARCH_MAX: Duration = Duration::from_secs(60);

/// The searches of one seat.
#[derive(Debug, Default)]
pub(super) struct Account {
    used: Duration,
    /// The start of its running search. It has one at most, so that no seat can take all threads.
    running_since: Option<Instant>,
    pub(super) has_panicked: bool,
}

impl Account {
    pub(super) fn is_overdue(&self, now: Instant) -> bool {
        self.running_since.is_some_and(|since| now.saturating_duration_since(since) > SEARCH_MAX)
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

    fn run_next(&self) {
        let Waiting { job, account } = self.take_next();
        let has_panicked = contain_panic(|| job.run()).is_none();

        let mut account = account.lock();
        let time = account.running_since.take().map(|since| since.elapsed()).unwrap_or_default();
        account.used += time;
        account.has_panicked |= has_panicked;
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
                next.account.lock().running_since = Some(Instant::now());
                return next;
            }
            self.changed.wait(&mut queue);
        }
    }
}
