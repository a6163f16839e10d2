//! The searches of the open challenge, which run in the background: for its par, and for the grade of a submission.
//!
//! A *submission* is a player's [fix or claim](retryscope_core::challenge#terms). [`Grading::start`] begins the search
//! for the par, and [`Grading::submit`] begins the search that grades a submission.
//!
//! A search first *runs* on a worker thread, which a [`Spawner`] provides. When it has *ended*, its result waits until
//! [`Grading::poll`] *collects* it, which also removes the search.
//!
//! All players in a workshop share a cache, which has one *slot* for each distinct search. If two players submit the
//! same fix, the first search locks the slot and fills it. The second waits for the lock, and takes that result.

use std::collections::VecDeque;
use std::sync::Arc;

use parking_lot::Mutex;
use retryscope_core::challenge::judge::GradedSubmission;
use retryscope_core::challenge::monitor::SearchMonitor;
use retryscope_core::challenge::{Challenge, Kind};
use retryscope_core::model::spec::RunSpec;

use crate::runs::task::{AnyTask as _, Spawner, Task};

/// The number of results that are kept. The least recently used one is dropped first.
const CAPACITY: usize = 256;

/// A cache of the searches' results, so that an equal challenge or submission is not searched again.
#[derive(Debug, Default)]
pub(crate) struct GradeCache {
    pars: ResultCache<Challenge, Option<usize>>,
    submissions: ResultCache<(Challenge, RunSpec), GradedSubmission>,
}

#[derive(Debug, Default)]
pub(crate) struct Grading {
    /// `None` until the search has ended, and if it finds no solution.
    pub(crate) par: Option<usize>,
    par_search: Option<Search<Option<usize>>>,
    submission_search: Option<Search<GradedSubmission>>,
}

pub(crate) enum FinishedSearch {
    Par,
    Submission(Box<GradedSubmission>),
}

impl Grading {
    /// Starts the search for the par. No search is needed if the challenge's file states the par, or if the player has
    /// to fix an agent (`Kind::Fix`) instead of playing tricks.
    pub(super) fn start(challenge: &Challenge, cache: &GradeCache, spawner: &Spawner) -> Self {
        let par = challenge.rules().par;
        if par.is_some() || challenge.kind == Kind::Fix {
            return Self { par, ..Self::default() };
        }
        let slot = cache.pars.slot(challenge.clone());
        let search = Search::start(challenge, slot, spawner, Challenge::fewest_tricks);
        Self { par_search: Some(search), ..Self::default() }
    }

    /// Starts grading a submission. For a fix, `run` has the repaired strategy. For a claim, it has the player's moves
    /// so far.
    pub(super) fn submit(&mut self, challenge: &Challenge, run: RunSpec, cache: &GradeCache, spawner: &Spawner) {
        let slot = cache.submissions.slot((challenge.clone(), run.clone()));
        self.submission_search =
            Some(Search::start(challenge, slot, spawner, move |challenge| challenge.judge_fix_or_claim(&run)));
    }

    pub(crate) fn cancel_submission(&mut self) {
        self.submission_search = None;
    }

    /// How many runs the search has simulated for the submission. `None` if no submission is being graded.
    pub(crate) fn runs_graded_so_far(&self) -> Option<u64> {
        Some(self.submission_search.as_ref()?.monitor.run_count())
    }

    /// Whether [`Self::poll`] has yet to collect the par. Until it has, no game is graded as optimal.
    pub(crate) const fn awaits_par(&self) -> bool {
        self.par_search.is_some()
    }

    /// Whether the search for the par is still running. Unlike [`Self::awaits_par`], this is false as soon as the
    /// search ends, even if its result has not been collected.
    pub(crate) fn is_searching_for_par(&mut self) -> bool {
        self.par_search.as_mut().is_some_and(|search| !search.has_ended())
    }

    /// Whether [`Self::poll`] has yet to collect the par or a submission's grade.
    pub(crate) const fn awaits_result(&self) -> bool {
        self.par_search.is_some() || self.submission_search.is_some()
    }

    /// Blocks until both searches have ended.
    pub(crate) fn wait(&mut self) {
        if let Some(search) = &mut self.par_search {
            search.task.finish();
        }
        if let Some(search) = &mut self.submission_search {
            search.task.finish();
        }
    }

    /// Collects the result of a search that has ended.
    pub(crate) fn poll(&mut self) -> Option<FinishedSearch> {
        if let Some(par) = Search::take_result(&mut self.par_search) {
            self.par = par;
            return Some(FinishedSearch::Par);
        }
        Search::take_result(&mut self.submission_search)
            .map(|submission| FinishedSearch::Submission(Box::new(submission)))
    }
}

/// One background search. Dropping it cancels the search.
#[derive(Debug)]
struct Search<T> {
    task: Task<T>,
    /// Counts the simulated runs, and tells the search when it is cancelled.
    monitor: Arc<SearchMonitor>,
}

impl<T: Clone + Send + 'static> Search<T> {
    /// Takes the result from `slot`, or else searches for it and leaves it there.
    fn start(
        challenge: &Challenge,
        slot: ResultSlot<T>,
        spawner: &Spawner,
        search: impl FnOnce(&Challenge) -> T + Send + 'static,
    ) -> Self {
        let monitor = Arc::new(SearchMonitor::default());
        // A cached result needs no worker. This thread must not block, so it only tries the lock.
        if let Some(cached) = slot.try_lock().and_then(|cached| cached.clone()) {
            return Self { task: Task::from_result(cached), monitor };
        }

        let monitored_challenge = challenge.with_monitor(Arc::clone(&monitor));
        let worker_monitor = Arc::clone(&monitor);

        // In a workshop, the spawner may interrupt a long search to give another player a turn. That is pointless if
        // both searches are equal, so equal searches get the same ID: the address of the slot that they share.
        let search_id = Arc::as_ptr(&slot).addr();
        let mut task = Task::default();
        let initial_result = None;
        task.start_with(&spawner.with_result_id(search_id), initial_result, move |publisher| {
            // An equal search may fill the slot while this worker waits for the lock.
            let mut cached = slot.lock();
            let result = cached.clone().unwrap_or_else(|| search(&monitored_challenge));
            // A cancelled search may have missed the run that breaks a fix, so its result must not be used.
            if !worker_monitor.is_cancelled() {
                *cached = Some(result.clone());
                let steps_done_and_total = (1, 1);
                publisher.publish(result, steps_done_and_total);
            }
        });
        Self { task, monitor }
    }

    /// Fetches the worker's latest status, and returns whether it has finished.
    fn has_ended(&mut self) -> bool {
        self.task.poll();
        self.task.has_worker_finished()
    }

    /// If the search has ended, removes it and returns its result. A search whose thread could not be started ends
    /// without a result.
    fn take_result(search: &mut Option<Self>) -> Option<T> {
        let mut ended = search.take_if(Self::has_ended)?;
        ended.task.latest.take()
    }
}

impl<T> Drop for Search<T> {
    fn drop(&mut self) {
        self.monitor.cancel();
    }
}

/// The place of one result. A search holds its lock, so an equal search waits for the result instead of repeating the
/// work.
type ResultSlot<T> = Arc<Mutex<Option<T>>>;

#[derive(Debug)]
struct ResultCache<K, T>(Mutex<VecDeque<(K, ResultSlot<T>)>>);

impl<K, T> Default for ResultCache<K, T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: PartialEq, T> ResultCache<K, T> {
    /// Finds or creates the slot for `key`, and moves it to the front as the most recently used.
    fn slot(&self, key: K) -> ResultSlot<T> {
        let mut entries = self.0.lock();
        let earlier = entries.iter().position(|(other, _)| *other == key).and_then(|index| entries.remove(index));
        let slot = earlier.map_or_default(|(_, slot)| slot);
        entries.truncate(CAPACITY - 1);
        entries.push_front((key, Arc::clone(&slot)));
        slot
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_result_stays_while_it_is_among_the_latest() {
        let results = ResultCache::default();
        for key in 0..=CAPACITY {
            *results.slot(key).lock() = Some(key);
            // Key 0 is used again each time, so key 1 is the one that is dropped.
            results.slot(0);
        }
        assert_eq!([0, 2, CAPACITY, 1].map(|key| *results.slot(key).lock()), [Some(0), Some(2), Some(CAPACITY), None]);
    }
}
