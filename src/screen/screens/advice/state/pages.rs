//! Moves through the Advice screen. Enter leads through each question, then through the pages Advice, Details and
//! Recipe, and then back to the first question.
//!
//! The user can also skip to the advice, which leaves the remaining answers as they were prefilled. One of those may be
//! that the service keeps keys forever. That is rarely true, and could make an unsafe client look safe. So in that
//! case, the question on key retention is asked first.

use retryscope_core::advise::questionnaire::RETENTION;
use retryscope_core::model::Contract;
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::contract::Retention;

use super::{AdviceState, Page};

/// Whether the user has answered the question on key retention.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RetentionStatus {
    /// The answer is prefilled, and the user has not confirmed it.
    Assumed,
    /// The user asked for the advice, and was sent to this question first. The advice follows once it is answered.
    Awaited,
    Given,
}

impl AdviceState {
    /// Whether the advice is waiting for the answer to the current question, on key retention.
    pub(crate) fn is_advice_waiting_for_retention(&self) -> bool {
        self.retention_status == RetentionStatus::Awaited && self.question().id == RETENTION
    }

    /// Accepts the current answer, and moves to the next question or page.
    pub(crate) fn advance(&mut self) {
        let is_last_question = self.cursor + 1 >= self.questions.len();
        match self.page {
            Page::Questions if is_last_question || self.is_advice_waiting_for_retention() => self.show_advice(),
            Page::Questions => {
                self.accept_answer();
                self.cursor += 1;
            }
            Page::Advice => {
                self.page = Page::Details;
                self.details_scroll_stack.clear();
            }
            Page::Details => {
                self.page = Page::Recipe;
                self.recipe_screenful = 0;
            }
            Page::Recipe => {
                self.page = Page::Questions;
                self.cursor = 0;
            }
        }
    }

    /// Returns to the questions, and clears the error message about a refused answer.
    pub(crate) fn show_questions(&mut self) {
        self.page = Page::Questions;
        self.is_choosing_service = false;
        self.refused = None;
    }

    pub(crate) const fn show_services(&mut self) {
        self.page = Page::Questions;
        self.is_choosing_service = true;
    }

    pub(crate) const fn is_choosing_service(&self) -> bool {
        self.is_choosing_service
    }

    /// The number of services or questions that a digit or a tap can select.
    pub(crate) fn listed_items(&self) -> usize {
        if self.is_choosing_service { Contract::known().len() } else { self.questions.len() }
    }

    /// The index of the sentence at the top of the Details page.
    pub(crate) fn first_visible_detail(&self) -> usize {
        self.details_scroll_stack.last().copied().unwrap_or(0)
    }

    /// Scrolls down. The stack remembers the top sentence of each screenful, so that the user can go back.
    pub(crate) fn show_details_from(&mut self, sentence_index: usize) {
        self.details_scroll_stack.push(sentence_index);
    }

    pub(crate) const fn recipe_screenful(&self) -> usize {
        self.recipe_screenful
    }

    pub(crate) const fn show_next_screenful_of_recipe(&mut self) {
        self.recipe_screenful += 1;
    }

    pub(crate) fn limit_recipe_screenful(&mut self, last: usize) {
        self.recipe_screenful = self.recipe_screenful.min(last);
    }

    /// Returns to the previous screenful of the page, or else to the previous page. The page before the preview of
    /// a fix is the user's own advice.
    pub(crate) fn go_back(&mut self) {
        if self.page == Page::Advice && self.answers_include_fix() {
            self.end_preview();
            return;
        }
        if self.page == Page::Details && !self.details_scroll_stack.is_empty() {
            self.details_scroll_stack.pop();
            return;
        }
        if self.page == Page::Recipe && self.recipe_screenful > 0 {
            self.recipe_screenful -= 1;
            return;
        }
        self.page = match self.page {
            Page::Questions | Page::Advice => Page::Questions,
            Page::Details => Page::Advice,
            Page::Recipe => Page::Details,
        };
    }

    /// Shows the advice, or first the question on key retention if the advice would rely on an assumed answer.
    pub(crate) fn show_advice(&mut self) {
        // The list of services hides the current question, so its answer has not been confirmed.
        if !self.is_choosing_service {
            self.accept_answer();
        }
        self.is_choosing_service = false;

        let contract = &self.run_from_answers.settings().contract;
        let keeps_keys_forever = contract.stores_keys() && contract.retention == Retention::Forever;
        let needs_confirmation = keeps_keys_forever && self.retention_status != RetentionStatus::Given;
        if needs_confirmation && let Some(index) = self.retention_question_index() {
            self.cursor = index;
            self.retention_status = RetentionStatus::Awaited;
        } else {
            // This also opens the Advice page.
            self.request_fix();
        }
    }

    pub(super) fn retention_question_index(&self) -> Option<usize> {
        self.questions.iter().position(|question| question.id == RETENTION)
    }

    /// Treats the current answer as the user's own, even if it was prefilled, and clears any error message.
    fn accept_answer(&mut self) {
        self.refused = None;
        // The screen shows no verdict until the user has described their client.
        self.has_described_client |= self.asks_about_client();
        if self.question().id == RETENTION {
            self.retention_status = RetentionStatus::Given;
        }
    }
}
