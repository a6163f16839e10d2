//! The background search of the Advice screen. On that screen, the user answers questions about their client and
//! service. The answers are stored as a run, `self.described_run`, and the search checks whether that run is safe.
//!
//! The search runs in two stages. For example, with a client that retries without a key:
//!
//! 1. After each changed answer, the search judges the client: a lost response causes a duplicate.
//! 2. When the user asks what to change, the search starts again and finds a *fix*, such as sending a key.
//!
//! Both stages produce an `Advice`. Two other types wrap it:
//!
//! - A `SpecAdvice` adds the `RunSpec` that the advice is about. The search works on this type.
//! - An `Assessment` adds an example run to draw. The search hands this type to the screen.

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
        let described_run = self.described_run.clone();

        // Stage 1 may have finished already. Its assessment is then still valid, because a changed answer would have
        // discarded it. The search goes straight to stage 2. `start_with` puts the assessment back as the initial
        // result, so the screen keeps showing it.
        let earlier_assessment = self.search_mut().latest.take();
        let earlier_spec_advice = earlier_assessment.as_ref().map(|assessment| self.spec_advice(&assessment.advice));

        self.search_mut().start_with(spawner, earlier_assessment, move |publisher| {
            // A search that would take too long ends without a result, which the screen shows as "Not checked".
            if !SpecAdvice::is_affordable(&described_run) {
                return;
            }
            let stop = &publisher.stop;
            let mut spec_advice =
                earlier_spec_advice.unwrap_or_else(|| SpecAdvice::judge_with_progress(&described_run, stop, &progress));
            if needs_fix {
                spec_advice = spec_advice.with_fix(stop, &progress);
            }
            let assessment = Assessment::of(spec_advice);
            if !publisher.is_stopped() {
                let full_progress = (1, 1);
                publisher.publish(assessment, full_progress);
            }
        });
    }

    /// The number of runs that the background search has simulated so far.
    pub(crate) fn simulated_runs(&self) -> u64 {
        self.simulated_runs.load(Ordering::Relaxed)
    }

    /// Pairs `advice` with the run that the answers describe.
    pub(crate) fn spec_advice(&self, advice: &Advice) -> SpecAdvice {
        SpecAdvice::new(self.described_run.clone(), advice.clone())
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
        self.search().latest.as_ref().map(|assessment| &assessment.advice)
    }
}

impl Assessment {
    fn of(spec_advice: SpecAdvice) -> Self {
        let example_trace = spec_advice.example_run().simulate().ok();
        Self { advice: spec_advice.into_advice(), shown: example_trace }
    }
}
