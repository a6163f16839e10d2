//! The background search of the Advice screen. On that screen, the user answers questions about their client and
//! service. The answers are stored as a run, and the search checks whether that run is safe.
//!
//! The search runs in two stages. For example, with a client that retries without a key:
//!
//! 1. After each changed answer, the search judges the client: a lost response causes a duplicate.
//! 2. When the user asks what to change, the search starts again and finds a *fix*, such as sending a key.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use retryscope_core::advise::Advice;
use retryscope_core::internal::advise::SpecAdvice;

use super::{AdviceState, Assessment};
use crate::runs::task::Spawner;

/// A background task publishes each result with its completed and total units of work. This search is a single unit.
const ALL_WORK_DONE: (usize, usize) = (1, 1);

impl AdviceState {
    /// Starts the search if it is due, as it is after the user has changed an answer or asked for a fix.
    pub(crate) fn start_search_with(&mut self, spawner: &Spawner) {
        if !self.search().is_due() {
            return;
        }
        let run_from_answers = self.run_from_answers.clone();
        let stage_one_advice = self.latest_advice().map(|advice| self.spec_advice(advice));
        let needs_fix = self.is_fix_requested();
        self.simulated_runs = Arc::default();
        let run_counter = Arc::clone(&self.simulated_runs);

        let result_to_show_meanwhile = self.search().latest.clone();
        self.search_mut().start_with(spawner, result_to_show_meanwhile, move |publisher| {
            // A search that would take too long ends without a result, which the screen shows as "Not checked".
            if !SpecAdvice::is_affordable(&run_from_answers) {
                return;
            }

            // Stage 1, unless an earlier search has already judged these answers.
            let mut advice = stage_one_advice
                .unwrap_or_else(|| SpecAdvice::judge_with_progress(&run_from_answers, &publisher.stop, &run_counter));
            // Stage 2.
            if needs_fix {
                advice = advice.with_fix(&publisher.stop, &run_counter);
            }

            let result = Assessment::of(advice);
            if !publisher.is_stopped() {
                publisher.publish(result, ALL_WORK_DONE);
            }
        });
    }

    /// The advice that the search has found so far. Changing an answer discards it.
    fn latest_advice(&self) -> Option<&Advice> {
        self.search().latest.as_ref().map(|result| &result.advice)
    }

    /// The number of runs that the background search has simulated so far.
    pub(crate) fn simulated_runs(&self) -> u64 {
        self.simulated_runs.load(Ordering::Relaxed)
    }

    /// Pairs `advice` with the run that the answers describe.
    pub(crate) fn spec_advice(&self, advice: &Advice) -> SpecAdvice {
        SpecAdvice::new(self.run_from_answers.clone(), advice.clone())
    }

    /// [`Self::completed_advice`], paired with the run that the answers describe.
    pub(crate) fn completed_spec_advice(&self) -> Option<SpecAdvice> {
        self.completed_advice().map(|advice| self.spec_advice(advice))
    }

    /// The advice including its fix, once the search has ended.
    pub fn completed_advice(&self) -> Option<&Advice> {
        if !self.is_fix_requested() || !self.search().has_worker_finished() {
            return None;
        }
        self.latest_advice()
    }
}

impl Assessment {
    /// The result that the screen shows: the advice, and an example run to draw.
    fn of(spec_advice: SpecAdvice) -> Self {
        let example_trace = spec_advice.example_run().simulate().ok();
        Self { advice: spec_advice.into_advice(), shown: example_trace }
    }
}
