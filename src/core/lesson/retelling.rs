//! Adapts the built-in quiz and challenges to a speaker's own task, such as sending an e-mail.
//!
//! The quiz file has placeholders such as `{{noun}}`, which are filled in. The challenges are written about a payment,
//! so words such as "charge" are replaced instead.

use super::template::fill_built_in;
use super::{Lesson, quizzes};
use crate::model::circumstance::Rewording;
use crate::model::{Effect, Task, Text};

/// Phrases that only suit a payment, and their general forms.
const PAYMENT_PHRASES: [(&str, &str); 5] = [
    ("Make the customer, acme, pay twice", "Cause a second charge"),
    ("acme paid twice", "there were two charges"),
    ("Make acme pay twice", "Cause a second charge"),
    ("make acme pay twice", "cause a second charge"),
    ("acme still pay twice", "there still be two charges"),
];

/// The quiz that the menu opens, with `task` in every run and sentence. If `task` is too large for a lesson file, the
/// quiz is about the default task. Without the lesson's `rewording`, one is generated.
pub fn quiz_about(task: &Task, rewording: Option<&Rewording>) -> Lesson {
    let [pre_test, _post_test] = quizzes();
    let wordings = rewording.and_then(|rewording| rewording.wordings_for(task));
    Lesson::from_json(&fill_built_in(pre_test, task, wordings))
        // `from_json` fills any remaining placeholders from the default task.
        .or_else(|_| Lesson::from_json(pre_test))
        .expect("the built-in quiz is valid")
}

/// Rewrites texts about a payment for another effect. "Make acme pay twice" first becomes "Cause a second charge", and
/// then "charge" becomes the effect's noun.
pub(crate) fn retell_for_effect<'a>(texts: impl IntoIterator<Item = &'a mut Text>, effect: &Effect) {
    for text in texts {
        let mut general = text.to_string();
        for (payment_phrase, general_phrase) in PAYMENT_PHRASES {
            general = general.replace(payment_phrase, general_phrase);
        }
        *text = Text::new(&effect.substitute_nouns(&general));
    }
}
