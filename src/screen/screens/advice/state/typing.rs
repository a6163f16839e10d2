//! The text field in which the user types how long their service keeps an idempotency key.
//!
//! The question on key retention offers only a few answers. A user whose service keeps keys for 90 seconds types `90s`,
//! and [`AdviceState::apply_typed`] makes that the answer. For invalid text, it puts an error message in `refused`.

use retryscope_core::internal::advise::{retention_answer, spec_with_answers};

use super::AdviceState;

const TYPED_RETENTION_BYTES_MAX: usize = 12;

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
            Some(changed) => self.set_answers(&changed),
            None => {
                self.refused = Some("Type a whole number and a unit, such as 90s, 5m or 7d, up to 366d.".to_owned());
            }
        }
    }
}
