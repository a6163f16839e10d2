//! The built-in quiz and challenges about a speaker's own task.
//!
//! The quiz has the placeholders of the built-in lesson. The challenges are about a payment, in words that
//! [`Effect::reword`] can exchange.

use super::template::filled;
use super::{Talk, quizzes};
use crate::model::{Effect, Task, Text};

/// Phrases that only suit a payment, and their general forms.
const PAYMENT_PHRASES: [(&str, &str); 5] = [
    ("Make the customer, acme, pay twice", "Cause a second charge"),
    ("acme paid twice", "there were two charges"),
    ("Make acme pay twice", "Cause a second charge"),
    ("make acme pay twice", "cause a second charge"),
    ("acme still pay twice", "there still be two charges"),
];

/// The quiz that the menu opens, with `task` in every run and sentence. A task that is too large for a lesson gets the
/// default one.
pub fn quiz_about(task: &Task) -> Talk {
    let [pre_test, _] = quizzes();
    Talk::from_json(&filled(pre_test, task)).or_else(|_| Talk::from_json(pre_test)).expect("the built-in quiz is valid")
}

/// Rewrites texts about a payment for another effect. "Make acme pay twice" first becomes "Cause a second charge", and
/// then "charge" becomes the effect's noun.
pub(crate) fn retell<'a>(texts: impl IntoIterator<Item = &'a mut Text>, effect: &Effect) {
    for text in texts {
        let mut general = text.to_string();
        for (payment, other) in PAYMENT_PHRASES {
            general = general.replace(payment, other);
        }
        *text = Text::new(&effect.reword(&general));
    }
}
