//! The background search of the [Advice screen](super), and the fix that it finds.
//!
//! Finding a fix is slow, so the search runs in two stages. For example, with a client that retries without a key:
//!
//! 1. After each changed answer, the search judges the client: a lost response causes a duplicate.
//! 2. When the user asks what to change, the search starts again and finds a fix, such as sending a key.
//!
//! The user can then save the fix as a checklist, or preview it by applying it to their answers.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use retryscope_core::advise::limits::describe_refusal;
use retryscope_core::advise::ticket::Ticket;
use retryscope_core::advise::{Advice, TOO_LONG};
use retryscope_core::model::spec::RunSpec;

use super::{AdviceState, Assessment, OwnAdvice, Page};
use crate::runs::task::{Spawner, Task};

/// A background task publishes each result with its completed and total units of work. This search is a single unit.
const ALL_WORK_DONE: (usize, usize) = (1, 1);

impl AdviceState {
    /// Starts the search if it is due, as it is after the user has changed an answer or asked for a fix.
    pub(crate) fn start_search_with(&mut self, spawner: &Spawner) {
        if !self.search.is_due() {
            return;
        }
        let run_from_answers = self.run_from_answers.clone();
        let stage_one_advice = self.latest_advice().map(|advice| self.advice_on_answers(advice));
        let needs_fix = self.is_fix_requested;
        self.simulated_runs = Arc::default();
        let run_counter = Arc::clone(&self.simulated_runs);
        self.ticket = Arc::default();
        let ticket = Arc::clone(&self.ticket);
        self.refusal = Arc::default();
        let refusal = Arc::clone(&self.refusal);
        let given = self.given.clone();
        let run_to_judge = given.run_to_judge(&run_from_answers);

        let result_to_show_meanwhile = self.search.latest.clone();
        self.search.start_with(spawner, result_to_show_meanwhile, move |publisher| {
            // A search that would take too long ends without a result, which the screen shows as "Not checked".
            if !Advice::is_affordable(&run_to_judge) {
                refusal.get_or_init(|| describe_refusal(&run_to_judge));
                return;
            }

            // Stage 1, unless an earlier search has already judged these answers.
            let mut advice = stage_one_advice
                .unwrap_or_else(|| Advice::judge_with_progress(&run_to_judge, &publisher.stop, &run_counter));
            // Stage 2.
            if needs_fix {
                advice = advice.with_fix(&publisher.stop, &run_counter).with_answers(run_from_answers, given);
                if !publisher.is_stopped() {
                    ticket.get_or_init(|| advice.ticket());
                }
            }

            let result = Assessment::of(advice);
            if !publisher.is_stopped() {
                publisher.publish(result, ALL_WORK_DONE);
            }
        });
    }

    /// The advice that the search has found so far. Changing an answer discards it.
    fn latest_advice(&self) -> Option<&Advice> {
        self.search.latest.as_ref().map(|result| &result.advice)
    }

    /// The number of runs that the background search has simulated so far.
    pub(crate) fn simulated_runs(&self) -> u64 {
        self.simulated_runs.load(Ordering::Relaxed)
    }

    /// `advice` in the words of the current answers. Confirming an answer changes them without a new search.
    pub(crate) fn advice_on_answers(&self, advice: &Advice) -> Advice {
        advice
            .for_equivalent_run(self.given.run_to_judge(&self.run_from_answers))
            .with_answers(self.run_from_answers.clone(), self.given.clone())
    }

    /// [`Self::completed_advice`], in the words of the current answers.
    pub(crate) fn completed_advice_on_answers(&self) -> Option<Advice> {
        self.completed_advice().map(|advice| self.advice_on_answers(advice))
    }

    /// Why the search has ended without a result, and which change would help.
    pub(crate) fn refusal(&self) -> &str {
        self.refusal.get().map_or(TOO_LONG, String::as_str)
    }

    /// The ticket for the answers on screen, once the search has ended.
    pub(crate) fn ticket(&self) -> Option<&Ticket> {
        let advice = self.completed_advice()?;
        // A search that was stopped has written none.
        Some(self.ticket.get_or_init(|| self.advice_on_answers(advice).ticket()))
    }

    /// The ticket for the user's own answers, even during the preview of its fix.
    pub(crate) fn ticket_for_real_client(&self) -> Option<&Ticket> {
        self.advice_before_fix.as_ref().map(|own| &own.ticket).or_else(|| self.ticket())
    }

    /// The text that a workshop's player can copy, while the advice or the preview of its fix is on screen.
    pub(crate) fn clipboard_text(&self) -> Option<String> {
        if self.page == Page::Questions && !self.answers_include_fix() {
            return None;
        }
        self.ticket_for_real_client().map(Ticket::text)
    }

    /// The advice including its fix, once the search has ended.
    pub(crate) fn completed_advice(&self) -> Option<&Advice> {
        if !self.is_fix_requested || !self.search.has_worker_finished() {
            return None;
        }
        self.latest_advice()
    }

    /// Makes the background search look for a fix. If the questions are on screen, this also opens the Advice page.
    pub(crate) fn request_fix(&mut self) {
        // Asking for a fix confirms the prefilled answers about the client.
        self.has_described_client = true;
        if self.page == Page::Questions {
            self.page = Page::Advice;
        }
        // Only the first request restarts the search, which then looks for a fix too.
        if !self.is_fix_requested {
            self.is_fix_requested = true;
            self.search.mark_for_restart();
        }
    }

    /// Applies the recommended policy to the answers.
    pub fn apply_fix(&mut self) {
        let Some(advice) = self.advice_for_real_client() else { return };
        let Some(changes) = advice.changes() else { return };
        let Some(ticket) = self.ticket_for_real_client().cloned() else { return };

        // Unlike the recommended run, this keeps the user's own fault, and has none of the search's test conditions.
        let fixed_run = changes.spec_with_client_changes();
        self.set_answers(&fixed_run);
        self.advice_before_fix = Some(OwnAdvice { advice, ticket });
    }

    /// Whether the advice has a fix that is not being previewed yet.
    pub(crate) fn can_preview(&self) -> bool {
        let has_fix = self.completed_advice().is_some_and(Advice::proposes_changes);
        has_fix && !self.answers_include_fix()
    }

    /// Shows the verdict on the fixed client.
    pub(crate) fn start_preview(&mut self) {
        if self.can_preview() {
            self.apply_fix();
            self.request_fix();
        }
    }

    /// Restores the user's own answers, and shows their advice without searching again.
    pub(super) fn end_preview(&mut self) {
        let Some(own) = self.advice_before_fix.take() else { return };

        self.set_answers(own.advice.answered_spec());
        self.request_fix();
        self.ticket = Arc::new(own.ticket.into());
        self.search = Task::from_result(Assessment::of(own.advice));
    }

    pub(crate) const fn answers_include_fix(&self) -> bool {
        self.advice_before_fix.is_some()
    }

    /// Says whose client the verdict is about, during the preview of a fix and just after it.
    pub(crate) fn preview_notice(&self) -> Option<&'static str> {
        let Some(OwnAdvice { advice, .. }) = &self.advice_before_fix else {
            return self.has_left_preview.then_some("These answers no longer include the fix.");
        };
        if advice.is_recommendation_safe() {
            Some("These answers include the fix.")
        } else {
            Some("These answers include the fix for the client.")
        }
    }

    /// The user's answers without the fix. Every change to an answer starts from these, and so ends the preview.
    /// Otherwise the fixed client would pass for the user's own, and the advice would ask for no change.
    pub(super) fn own_answers(&self) -> &RunSpec {
        match &self.advice_before_fix {
            Some(own) => own.advice.answered_spec(),
            None => &self.run_from_answers,
        }
    }

    /// The advice for the checklist, once the search has found it.
    ///
    /// After [`Self::apply_fix`], the answers describe a client that needs no changes. The user's real client still
    /// needs them, so the checklist uses the advice from before.
    pub(crate) fn advice_for_real_client(&self) -> Option<Advice> {
        self.advice_before_fix.as_ref().map(|own| own.advice.clone()).or_else(|| self.completed_advice_on_answers())
    }

    /// Requests that the checklist be saved as soon as it is ready.
    pub(crate) fn request_save(&mut self) {
        if !self.answers_include_fix() {
            self.request_fix();
        }
        self.is_save_requested = true;
    }

    /// If a save was requested and the checklist is ready, clears that request and returns `true`.
    pub fn take_save(&mut self) -> bool {
        // This tests whether `advice_for_real_client` has a result, without copying it.
        let is_ready = self.answers_include_fix() || self.completed_advice().is_some();
        is_ready && std::mem::take(&mut self.is_save_requested)
    }
}

impl Assessment {
    /// The result that the screen shows: the advice, and an example run to draw.
    fn of(advice: Advice) -> Self {
        Self { example: advice.example_run().simulate().ok(), advice }
    }
}
