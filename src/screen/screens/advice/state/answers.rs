//! Changes the answers of the Advice screen's questionnaire, singly or by picking a preset service.
//!
//! The answers are stored as one run, `self.described_run`, and choosing an answer changes that run's settings. If the
//! run would become invalid, the answer contradicts the others, and is refused.

use retryscope_core::advise;
use retryscope_core::internal::advise::{all_questions, answer_index_in, answered_spec, is_relevant, usual_task};
use retryscope_core::internal::spec::RunSpec;

use super::{AdviceState, RetentionStatus};
use crate::keys::step::{StepDirection, wrapping_step};
use crate::runs::grid::named_contracts;

impl AdviceState {
    /// Selects the next or previous valid answer to the current question.
    pub fn cycle_answer(&mut self, way: StepDirection) {
        let question = self.question();
        let count = question.answers.len();
        let current = answer_index_in(question, &self.described_run);
        let first = current.map_or(0, |index| wrapping_step(index, count, way));
        let candidates = std::iter::successors(Some(first), |index| Some(wrapping_step(*index, count, way)));
        self.choose_first_valid(candidates.take(count));
    }

    /// Selects an answer to the current question, unless it contradicts the others.
    pub(crate) fn choose_answer(&mut self, index: usize) {
        self.choose_first_valid([index]);
    }

    /// Tries these answers in order. If some contradict the other answers, the message names the first of them.
    fn choose_first_valid(&mut self, indices: impl IntoIterator<Item = usize>) {
        let question = self.question();
        let mut refused = None;
        for answer in indices.into_iter().filter_map(|index| question.answers.get(index)) {
            let Ok(changed) = answered_spec(&self.described_run, &[answer]) else {
                let answer_text = self.scenario().task.effect().substitute_nouns(&answer.say);
                refused.get_or_insert(format!("Skipped \"{answer_text}\", because it contradicts your other answers."));
                continue;
            };
            // Until the user answers a question about their client, any advice would only be about a preset.
            self.has_described_client |= self.asks_about_client();
            self.set_answers(&changed);
            break;
        }
        self.refused = refused;
    }

    /// Replaces the answers about the service with those of the next or previous preset contract.
    pub fn cycle_contract(&mut self, way: StepDirection) {
        let presets = named_contracts(&self.scenario().contract);
        let current = presets.iter().position(|preset| preset.name == self.scenario().contract.name);
        let next_index = current.map_or(0, |index| wrapping_step(index, presets.len(), way));
        let next = &presets[next_index];

        // Advice about charges would make no sense for a service that takes no payments, so each preset brings its
        // usual task. A task is replaced only in a plain run: one with no extras, such as a circumstance, that still
        // has the usual task of the previous contract.
        let is_plain_run = self.described_run.is_bare_scenario()
            && self.described_run.base_scenario().task == usual_task(&self.prefilled_contract);

        // A circumstance can override the contract: `key-expires` sets a retention of 20 s. `flattened` moves such
        // values into the old contract, so that the new preset overwrites them.
        let answered = self.described_run.flattened().with(|parts| {
            parts.base_scenario.contract.clone_from(next);
            if is_plain_run {
                parts.base_scenario.task = usual_task(next);
            }
        });

        self.prefilled_contract.clone_from(next);
        self.set_answers(&answered);
        // The key retention now comes from the preset, and the user has yet to confirm it.
        self.retention_status = RetentionStatus::Assumed;
    }

    /// Replaces the answers. This returns to the questions, and discards the search, its result and any typed text.
    pub(super) fn set_answers(&mut self, answered: &RunSpec) {
        // If the user changes an answer about a preset service and then changes it back, restore the preset's name.
        let answered = answered.with(|parts| {
            if advise::is_same_service(&parts.base_scenario.contract, &self.prefilled_contract) {
                parts.base_scenario.contract.clone_from(&self.prefilled_contract);
            }
        });

        // The current question stays in the list, even if its own answer has made it irrelevant.
        let current_id = self.question().id.clone();
        let mut questions = all_questions();
        questions.retain(|question| question.id == current_id || is_relevant(question, answered.settings()));

        *self = Self {
            cursor: questions.iter().position(|question| question.id == current_id).unwrap_or(0),
            questions,
            keeps_answers_for: self.keeps_answers_for.clone(),
            prefilled_contract: self.prefilled_contract.clone(),
            retention_status: self.retention_status,
            has_described_client: self.has_described_client,
            ..Self::of(&answered)
        };
    }
}
