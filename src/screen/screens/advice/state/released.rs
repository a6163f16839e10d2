//! The released API of [`AdviceState`], the state of the Advice screen.
//!
//! On that screen, the user answers questions about their client and service. A background search then looks for a run
//! in which the client fails. On request, the search also proposes a *fix*, such as sending a key.
//!
//! The released methods use the types `Scenario` and `Advice`, which cannot hold circumstances, or a pinned or hashed
//! key. The app uses the richer `RunSpec` and `SpecAdvice` instead, so the public methods here convert between the two.

use retryscope_core::advise::Advice;
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::Scenario;

use super::{AdviceState, Assessment};
use crate::runs::task::Task as BackgroundTask;

impl AdviceState {
    /// Prefills the answers from a scenario.
    pub fn new(scenario: Scenario) -> Self {
        Self::prefilled_from(&RunSpec::from_scenario(scenario))
    }

    /// The client and the service that the answers describe.
    pub const fn scenario(&self) -> &Scenario {
        &self.scenario
    }

    /// The advice to save as a checklist. `None` until the search for a fix has ended.
    pub fn advice_to_save(&self) -> Option<&Advice> {
        // The user can preview the fix, which changes the answers to those of a fixed client. Their real client still
        // needs the fix, so save the advice from before the preview.
        if let Some(original_advice) = &self.advice_before_fix {
            return Some(original_advice.results());
        }
        self.completed_advice()
    }

    /// Whether the answers should be kept if the user reopens the screen while watching `run`. They are kept if `run`
    /// is the latest result of [`Self::open`] or, before that, the run given to [`Self::new`]. The comparison ignores
    /// faults.
    pub fn is_about(&self, run: &Scenario) -> bool {
        self.keeps_answers_for(&RunSpec::from_scenario(run.clone()))
    }

    /// Returns an example run for the user to watch. The answers are kept when the user comes back from watching it.
    ///
    /// | The search has found | The example is |
    /// |---|---|
    /// | A failing run | That run |
    /// | That the client is safe | A lost response, which the client survives |
    /// | Neither | A run without a fault |
    pub fn open(&mut self) -> Scenario {
        self.leave_for_example_run().to_scenario()
    }
}

// Clearer names for public fields that cannot be renamed.
impl AdviceState {
    /// The background search. Its result, an `Assessment`, holds the advice and the example run.
    pub(crate) const fn search(&self) -> &BackgroundTask<Assessment> {
        &self.told
    }

    pub(crate) const fn search_mut(&mut self) -> &mut BackgroundTask<Assessment> {
        &mut self.told
    }

    pub(crate) const fn is_fix_requested(&self) -> bool {
        self.mended
    }

    pub(super) const fn mark_fix_requested(&mut self) {
        self.mended = true;
    }

    pub(crate) const fn is_save_requested(&self) -> bool {
        self.saves
    }

    pub(super) const fn is_save_requested_mut(&mut self) -> &mut bool {
        &mut self.saves
    }
}
