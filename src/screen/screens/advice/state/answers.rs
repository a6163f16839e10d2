//! Changes the answers of the Advice screen's questionnaire, singly or by picking a preset contract for the service.
//!
//! The answers are stored as one run, `self.run_from_answers`, and choosing an answer changes that run's settings. If
//! the run would become invalid, the answer contradicts the others, and is refused.

use retryscope_core::advise;
use retryscope_core::advise::questionnaire::{
    answer_index_in, default_task, is_relevant, questions_on_screen, retention_answer, spec_with_answers,
};
use retryscope_core::model::spec::RunSpec;

use super::{AdviceState, RetentionStatus};
use crate::keys::step::{StepDirection, wrapping_step};
use crate::runs::grid::named_contracts;

const TYPED_RETENTION_BYTES_MAX: usize = 12;

impl AdviceState {
    /// Selects the next or previous valid answer to the current question.
    pub(crate) fn cycle_answer(&mut self, direction: StepDirection) {
        let question = self.question();
        let count = question.answers.len();
        let current = answer_index_in(question, &self.run_from_answers);
        let next = current.map_or(0, |index| wrapping_step(index, count, direction));
        let candidates = std::iter::successors(Some(next), |index| Some(wrapping_step(*index, count, direction)));
        self.choose_first_valid(candidates.take(count));
    }

    /// Selects an answer to the current question, unless it contradicts the others.
    pub(crate) fn choose_answer(&mut self, index: usize) {
        let is_checked = answer_index_in(self.question(), &self.run_from_answers) == Some(index);
        if is_checked && self.answers_include_fix() {
            return;
        }
        self.choose_first_valid([index]);
    }

    /// Selects the first of these answers that contradicts no other answer. An error message names the first
    /// contradictory answer that was tried, if there was one.
    fn choose_first_valid(&mut self, indices: impl IntoIterator<Item = usize>) {
        let question = self.question().clone();
        let mut refusal_message = None;
        for answer in indices.into_iter().filter_map(|index| question.answers.get(index)) {
            let Ok(new_run) = spec_with_answers(self.own_answers(), &[answer]) else {
                // An answer's text says "charge". If the task sends an e-mail, the message must say "e-mail".
                let answer_text = self.run_from_answers.settings().task.effect().substitute_nouns(&answer.say);
                refusal_message
                    .get_or_insert(format!("Skipped \"{answer_text}\", because it contradicts your other answers."));
                continue;
            };
            self.given.add(&question);
            self.has_described_client |= self.asks_about_client();
            self.set_answers(&new_run);
            break;
        }
        self.refused = refusal_message;
    }

    /// Replaces the answers about the service with those of the next or previous preset contract.
    pub(crate) fn cycle_contract(&mut self, direction: StepDirection) {
        let contract = &self.run_from_answers.settings().contract;
        let presets = named_contracts(contract);
        let current = presets.iter().position(|preset| preset.name == contract.name);
        self.choose_contract(current.map_or(0, |index| wrapping_step(index, presets.len(), direction)));
    }

    /// Replaces the answers about the service with those of a preset contract, if one has this index.
    pub(crate) fn choose_contract(&mut self, index: usize) {
        let presets = named_contracts(&self.run_from_answers.settings().contract);
        let Some(next) = presets.get(index) else { return };

        // A circumstance such as `key-expires` would override the new contract. So turn it into a setting of the old
        // contract first, which is then replaced.
        let new_run = self.own_answers().with_circumstances_inlined().edited(|scenario| {
            scenario.contract.clone_from(next);
            if self.may_replace_task() {
                scenario.task = default_task(next);
            }
        });

        self.chosen_contract.clone_from(next);
        self.given.forget_service();
        self.set_answers(&new_run);
        // The preset says how long keys are kept, but the user has yet to confirm that time.
        self.retention_status = RetentionStatus::Assumed;
    }

    /// Whether the task may change along with the contract. Each contract has a default task: most charge a customer,
    /// but `aws-ec2` launches a server.
    fn may_replace_task(&self) -> bool {
        // A circumstance, or a pinned or hashed key, may depend on the task's arguments. For example, a pinned key can
        // list `amountCents` as material, and launching a server has no such argument.
        let may_depend_on_arguments = !self.own_answers().is_bare_scenario();
        if may_depend_on_arguments {
            return false;
        }
        // Replace only the old contract's default task. Any other task is the user's own.
        self.own_answers().settings().task == default_task(&self.chosen_contract)
    }

    /// Replaces the answers. This returns to the questions, and discards the advice and any typed text.
    pub(super) fn set_answers(&mut self, new_run: &RunSpec) {
        // The user may change an answer about the service and then change it back. The answers then describe the
        // selected contract again, so restore its name.
        let new_run = new_run.edited(|scenario| {
            if advise::is_same_service(&scenario.contract, &self.chosen_contract) {
                scenario.contract.name.clone_from(&self.chosen_contract.name);
            }
        });

        // The current question stays in the list, even if its own answer has made it irrelevant.
        let current_id = self.question().id.clone();
        let mut questions = questions_on_screen();
        questions.retain(|question| question.id == current_id || is_relevant(question, &new_run));

        *self = Self {
            cursor: questions.iter().position(|question| question.id == current_id).unwrap_or(0),
            questions,
            run_expected_on_return: self.run_expected_on_return.clone(),
            chosen_contract: self.chosen_contract.clone(),
            given: self.given.clone(),
            retention_status: self.retention_status,
            has_described_client: self.has_described_client,
            has_left_preview: self.answers_include_fix(),
            ..Self::prefilled_from(&new_run)
        };
    }
}

// The question on key retention lists only a few times, so the user can also type one, such as `90s`.
impl AdviceState {
    /// The retention that the user is typing.
    pub(crate) fn typed_retention(&self) -> Option<&str> {
        self.typed_retention.as_deref()
    }

    /// Opens the question on key retention, to type a duration as its answer.
    pub(crate) fn start_typing(&mut self) {
        self.show_questions();
        match self.retention_question_index() {
            Some(index) => {
                self.cursor = index;
                self.typed_retention = Some(String::new());
            }
            None => self.refused = Some("This service takes no keys, so it has no retention to enter.".to_owned()),
        }
    }

    pub(crate) fn type_character(&mut self, character: char) {
        if let Some(typed) = &mut self.typed_retention
            && typed.len() < TYPED_RETENTION_BYTES_MAX
        {
            typed.push(character);
        }
        self.refused = None;
    }

    pub(crate) fn delete_character(&mut self) {
        if let Some(typed) = &mut self.typed_retention {
            typed.pop();
        }
        self.refused = None;
    }

    pub(crate) fn cancel_typing(&mut self) {
        self.typed_retention = None;
        self.refused = None;
    }

    /// Takes the typed duration as the answer. Invalid text stays for correction.
    pub(crate) fn apply_typed(&mut self) {
        let answer = self.typed_retention().and_then(|typed| retention_answer(typed).ok());
        let changed_run = answer.and_then(|answer| spec_with_answers(self.own_answers(), &[&answer]).ok());
        match changed_run {
            // This also closes the text field.
            Some(changed) => {
                self.given.add(&self.question().clone());
                self.set_answers(&changed);
            }
            None => {
                self.refused = Some("Type a whole number and a unit, such as 90s, 5m or 7d, up to 366d.".to_owned());
            }
        }
    }
}
