//! The background search of the Advice screen, which checks the client and service that the user has described.
//!
//! The search runs in two stages. For example, with a client that retries without a key:
//!
//! 1. After each changed answer, it judges the client: a lost response causes a duplicate.
//! 2. When the user asks for the advice, it restarts from that judgement and finds a *fix*, such as sending a key.
//!
//! An `Advice` holds the results. A `SpecAdvice` joins them to the run that the answers describe, `self.described_run`.
//! The search delivers an `Assessment`, which is an `Advice` with an example run to draw.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use retryscope_core::advise::Advice;
use retryscope_core::internal::advise::SpecAdvice;

use super::{AdviceState, Assessment};
use crate::runs::task::Spawner;

impl AdviceState {
    /// Starts the search if one is due.
    pub(crate) fn start_search_with(&mut self, spawner: &Spawner) {
        if !self.search().is_due() {
            return;
        }
        let needs_fix = self.is_fix_requested();
        self.simulated_runs = Arc::default();
        let progress = Arc::clone(&self.simulated_runs);
        let answered = self.described_run.clone();

        // In stage 2, the result of stage 1 may be here. It is still valid, because changing an answer discards it.
        // The screen keeps showing that result, and the worker reuses its judgement.
        let shown_meanwhile = self.search_mut().latest.take();
        let earlier_judgement = shown_meanwhile.as_ref().map(|assessment| self.advice_with_answers(&assessment.advice));

        self.search_mut().start_with(spawner, shown_meanwhile, move |publisher| {
            // A search that would take too long ends without a result, which the screen shows as "Not checked".
            if !SpecAdvice::is_affordable(&answered) {
                return;
            }
            let stop = &publisher.stop;
            let judgement =
                earlier_judgement.unwrap_or_else(|| SpecAdvice::judge_with_progress(&answered, stop, &progress));
            let advice = if needs_fix { judgement.with_fix(stop, &progress) } else { judgement };
            let assessment = Assessment::of(advice);
            if !publisher.is_stopped() {
                let done_and_total = (1, 1);
                publisher.publish(assessment, done_and_total);
            }
        });
    }

    /// The number of runs that the background search has simulated so far.
    pub(crate) fn simulated_runs(&self) -> u64 {
        self.simulated_runs.load(Ordering::Relaxed)
    }

    /// Joins results of the background search to the answers that they are about.
    pub(crate) fn advice_with_answers(&self, results: &Advice) -> SpecAdvice {
        SpecAdvice::new(self.described_run.clone(), results.clone())
    }

    /// [`Self::completed_advice`], joined to the answers.
    pub(crate) fn completed_advice_with_answers(&self) -> Option<SpecAdvice> {
        self.completed_advice().map(|results| self.advice_with_answers(results))
    }

    /// The advice including its fix, once the search has ended.
    pub fn completed_advice(&self) -> Option<&Advice> {
        if !self.is_fix_requested() || !self.search().has_worker_finished() {
            return None;
        }
        self.search().latest.as_ref().map(|assessment| &assessment.advice)
    }
}

impl Assessment {
    fn of(advice: SpecAdvice) -> Self {
        let shown = advice.example_run().simulate().ok();
        Self { advice: advice.into_advice(), shown }
    }
}
