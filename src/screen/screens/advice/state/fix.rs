//! On the Advice screen, the user answers questions about their client and service. The *fix* is the set of changes
//! that make that client safe, such as sending a key.
//!
//! Finding a fix is slow, so the background search does it only on request. The user can then save the fix as a
//! checklist, or preview it by applying it to their answers.

use retryscope_core::internal::advise::SpecAdvice;
use retryscope_core::internal::spec::{HasSpec as _, RunSpec};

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
        let Some(changes) = advice.changes() else { return };

        // Unlike the recommended run, this keeps the user's own fault, and has none of the search's test conditions.
        let fixed_run = changes.spec_with_client_changes();
        self.set_answers(&fixed_run);
        self.advice_before_fix = Some(advice);
    }

    pub(crate) const fn answers_include_fix(&self) -> bool {
        self.advice_before_fix.is_some()
    }

    /// Says whose client the verdict is about, during the preview of a fix and just after it.
    pub(crate) fn preview_notice(&self) -> Option<&'static str> {
        let Some(advice) = &self.advice_before_fix else {
            return self.has_left_preview.then_some("These answers no longer include the fix.");
        };
        if advice.results().is_recommendation_safe() {
            Some("These answers include the fix.")
        } else {
            Some("These answers include the fix for the client.")
        }
    }

    /// The user's answers without the fix. Every change to an answer starts from these, and so ends the preview.
    /// Otherwise the fixed client would pass for the user's own, and the advice would be "No changes are needed."
    pub(super) fn own_answers(&self) -> &RunSpec {
        match &self.advice_before_fix {
            Some(advice) => advice.spec(),
            None => &self.run_from_answers,
        }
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
