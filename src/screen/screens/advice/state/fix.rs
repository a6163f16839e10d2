//! On the Advice screen, the user answers questions about their client and service. The *fix* is the set of changes
//! that make that client safe, such as sending a key.
//!
//! Finding a fix is slow, so the background search does it only on request. The user can then save the fix as a
//! checklist, or preview it by applying it to their answers.

use retryscope_core::internal::advise::SpecAdvice;
use retryscope_core::internal::circumstance::CircumstanceKind;

use super::{AdviceState, Page};

impl AdviceState {
    /// Makes the background search look for a fix. If the questions are on screen, this also opens the Advice page.
    pub fn request_fix(&mut self) {
        // Asking for a fix confirms the prefilled answers about the client.
        self.has_described_client = true;
        if self.page == Page::Questions {
            self.page = Page::Advice;
        }
        // Only the first request restarts the search, which then looks for a fix too.
        if !self.is_fix_requested() {
            self.mark_fix_requested();
            self.search_mut().mark_for_restart();
        }
    }

    /// Applies the recommended policy to the answers.
    pub fn apply_fix(&mut self) {
        let Some(advice) = self.advice_for_real_client() else { return };
        if advice.results().is_safe() {
            return;
        }

        let answers_have_rewording = self.run_from_answers.rewording().is_some();
        // The recommended run includes test conditions that the search added: a reworded retry, and a processing time
        // in the contract. They are not the user's answers, so take them out again.
        let fixed_run = advice.recommended_spec().edited(|parts| {
            parts.base_scenario.contract.clone_from(&self.run_from_answers.base_scenario().contract);
            if !answers_have_rewording {
                parts.circumstances.retain(|circumstance| circumstance.kind() != CircumstanceKind::Rewording);
            }
        });
        self.set_answers(&fixed_run);
        self.advice_before_fix = Some(advice);
    }

    pub(crate) const fn answers_include_fix(&self) -> bool {
        self.advice_before_fix.is_some()
    }

    /// The advice for the checklist, once the search has found it.
    ///
    /// After [`Self::apply_fix`], the answers describe a client that needs no changes. The user's real client still
    /// needs them, so the checklist uses the advice from before.
    pub(crate) fn advice_for_real_client(&self) -> Option<SpecAdvice> {
        self.advice_before_fix.clone().or_else(|| self.completed_spec_advice())
    }

    /// Requests that the checklist be saved as soon as it is ready.
    pub(crate) fn request_save(&mut self) {
        if !self.answers_include_fix() {
            self.request_fix();
        }
        *self.is_save_requested_mut() = true;
    }

    /// If a save was requested and the checklist is ready, clears that request and returns `true`.
    pub fn take_save(&mut self) -> bool {
        // This tests whether `advice_for_real_client` has a result, without copying it.
        let is_ready = self.answers_include_fix() || self.completed_advice().is_some();
        is_ready && std::mem::take(self.is_save_requested_mut())
    }
}
