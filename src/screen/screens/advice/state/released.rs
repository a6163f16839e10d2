//! Compatibility with the released API of [`AdviceState`], the state of the Advice screen's questionnaire.
//!
//! The public types `Scenario` and `Advice` cannot hold circumstances, or a pinned or hashed key. The app therefore
//! uses `RunSpec` and `SpecAdvice`. The public methods here convert between the public types and the app's types.

use retryscope_core::advise::Advice;
use retryscope_core::internal::advise::SpecAdvice;
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::Scenario;

use super::{AdviceState, Assessment};
use crate::runs::task::Task;

impl AdviceState {
    pub fn new(scenario: Scenario) -> Self {
        Self::of(&RunSpec::from_scenario(scenario))
    }

    pub const fn scenario(&self) -> &Scenario {
        &self.scenario
    }

    /// The advice to save as a checklist. If the user has applied the fix to their answers, this is still the advice on
    /// the original answers.
    pub fn advice_to_save(&self) -> Option<&Advice> {
        self.advice_before_fix.as_ref().map(SpecAdvice::results).or_else(|| self.completed_advice())
    }

    /// Whether this questionnaire belongs to `run`, whatever its fault.
    pub fn is_about(&self, run: &Scenario) -> bool {
        self.is_about_run(&RunSpec::from_scenario(run.clone()))
    }

    /// The run to play: the counterexample if there is one.
    pub fn open(&mut self) -> Scenario {
        self.adopt_example_run().to_scenario()
    }
}

// Clearer names for public fields that cannot be renamed.
impl AdviceState {
    /// The background search.
    pub(crate) const fn search(&self) -> &Task<Assessment> {
        &self.told
    }

    pub(crate) const fn search_mut(&mut self) -> &mut Task<Assessment> {
        &mut self.told
    }

    /// Whether the user asked for a fix.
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
