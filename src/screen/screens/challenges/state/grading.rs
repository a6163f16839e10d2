//! The searches of the open challenge, which run in the background: for its par, and for the grade of a submission.
//!
//! A *submission* is a player's fix, or their claim that no faults can break the strategy.

use std::sync::Arc;

use retryscope_core::challenge::Kind;
use retryscope_core::internal::challenge::{ChallengeSpec, Monitor, Submission};
use retryscope_core::internal::spec::RunSpec;

use super::results::{Results, Slot};
use crate::runs::task::{AnyTask as _, Spawner, Task};

/// A cache of the searches' results, so that an equal challenge or submission is not searched again.
#[derive(Debug, Default)]
pub(crate) struct Grades {
    pars: Results<ChallengeSpec, Option<usize>>,
    submissions: Results<(ChallengeSpec, RunSpec), Submission>,
}

#[derive(Debug, Default)]
pub(crate) struct Grading {
    /// `None` until the search has ended, and if it finds no solution.
    pub(crate) par: Option<usize>,
    par_search: Option<Search<Option<usize>>>,
    submission: Option<Search<Submission>>,
}

/// A search that has ended.
pub(crate) enum Finished {
    Par,
    Submission(Box<Submission>),
}

impl Grading {
    /// Starts the search for the par, unless the challenge's file states it, or asks for a fix (`Kind::Mend`).
    pub(super) fn of(challenge: &ChallengeSpec, grades: &Grades, spawner: &Spawner) -> Self {
        let par = challenge.rules().par;
        let needs_search = par.is_none() && challenge.challenge().kind != Kind::Mend;
        let par_search = needs_search.then(|| {
            Search::start(challenge, grades.pars.slot(challenge.clone()), spawner, ChallengeSpec::fewest_tricks)
        });
        Self { par, par_search, submission: None }
    }

    pub(super) fn submit(&mut self, challenge: &ChallengeSpec, run: RunSpec, grades: &Grades, spawner: &Spawner) {
        let slot = grades.submissions.slot((challenge.clone(), run.clone()));
        self.submission = Some(Search::start(challenge, slot, spawner, move |challenge| challenge.judge_all(&run)));
    }

    pub(crate) fn cancel_submission(&mut self) {
        self.submission = None;
    }

    /// The number of runs so far, while a submission is being graded.
    pub(crate) fn runs(&self) -> Option<u64> {
        Some(self.submission.as_ref()?.monitor.runs())
    }

    pub(crate) const fn awaits_par(&self) -> bool {
        self.par_search.is_some()
    }

    /// Like [`Self::awaits_par`], but false as soon as the search has ended, even if nobody has taken its result.
    pub(crate) fn is_searching_for_par(&mut self) -> bool {
        self.par_search.as_mut().is_some_and(|search| {
            search.task.poll();
            search.task.is_running()
        })
    }

    pub(crate) const fn is_running(&self) -> bool {
        self.par_search.is_some() || self.submission.is_some()
    }

    /// Blocks until both searches have ended.
    pub(crate) fn wait(&mut self) {
        if let Some(search) = &mut self.par_search {
            search.task.finish();
        }
        if let Some(search) = &mut self.submission {
            search.task.finish();
        }
    }

    /// Takes the result of a search that has ended.
    pub(crate) fn poll(&mut self) -> Option<Finished> {
        if let Some(par) = Search::take_result(&mut self.par_search) {
            self.par = par;
            return Some(Finished::Par);
        }
        Search::take_result(&mut self.submission).map(|submission| Finished::Submission(Box::new(submission)))
    }
}

/// Dropping it cancels the search.
#[derive(Debug)]
struct Search<T> {
    task: Task<T>,
    monitor: Arc<Monitor>,
}

impl<T: Clone + Send + 'static> Search<T> {
    /// Takes the result from `slot`, or else searches for it and leaves it there.
    fn start(
        challenge: &ChallengeSpec,
        slot: Slot<T>,
        spawner: &Spawner,
        search: impl FnOnce(&ChallengeSpec) -> T + Send + 'static,
    ) -> Self {
        let monitor = Arc::new(Monitor::default());
        if let Some(known) = slot.try_lock().and_then(|known| known.clone()) {
            return Self { task: Task::done(known), monitor };
        }

        let watched = challenge.watched_by(Arc::clone(&monitor));
        let own_monitor = Arc::clone(&monitor);
        let mut task = Task::default();
        // Equal searches share a slot, so its address tells the spawner which jobs have the same result.
        task.start_with(&spawner.about(Arc::as_ptr(&slot).addr()), None, move |publisher| {
            let mut known = slot.lock();
            let result = known.clone().unwrap_or_else(|| search(&watched));
            // A cancelled search has an incomplete result, which could pass a wrong fix.
            if !own_monitor.is_cancelled() {
                *known = Some(result.clone());
                publisher.publish(result, (1, 1));
            }
        });
        Self { task, monitor }
    }

    /// Removes a search that has ended. It has no result if no thread could be started for it.
    fn take_result(search: &mut Option<Self>) -> Option<T> {
        search.as_mut()?.task.poll();
        search.take_if(|search| search.task.is_over())?.task.latest.take()
    }
}

impl<T> Drop for Search<T> {
    fn drop(&mut self) {
        self.monitor.cancel();
    }
}
