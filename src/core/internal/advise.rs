//! The parts of the advice that the screen and the reports share.

use crate::advise::Advice;
pub use crate::advise::questionnaire::is_relevant;

/// The condition that goes before the recipe, if following it today would resend to a service without keys.
pub fn recipe_condition(advice: &Advice) -> Option<&'static str> {
    advice.sends_once().then_some("Send once for now. Pin the key only once the service takes keys.")
}
