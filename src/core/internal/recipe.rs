//! The one fix that retryscope recommends, "pin the key", in the words that every screen and report uses.

use std::sync::LazyLock;

use crate::lesson::{Code, Listing, Talk};
use crate::model::Text;

/// The recipe in full.
pub const STEPS: [&str; 4] = [
    "Take an operation ID from your own data.",
    "Pin the key: save it and the first arguments under that ID, before sending.",
    "Resend exactly those, however the model rewords its call.",
    "If no response settles the outcome, report unknown and let a person decide.",
];

/// The second and third step in one sentence, which fits a row of 80 columns after a short label.
pub const SUMMARY: &str = "Pin the key: save it and the first arguments, and resend those.";

/// The command that writes an implementation of the recipe.
pub const COMMAND: &str = "retryscope starter";

/// The sentence that ends a piece of advice.
pub const NEXT_STEP: &str = "`retryscope starter` writes tested code for this recipe.";

/// The recipe as code, from its page in the built-in lesson. It is an outline, which leaves out much of the starter's
/// `once`.
pub fn outline() -> &'static Listing {
    static OUTLINE: LazyLock<Listing> = LazyLock::new(|| {
        let is_recipe = |listing: &Listing| listing.steps.iter().map(|step| step.text.as_str()).eq(STEPS);
        let listing = Talk::built_in().staging.into_iter().find_map(|beat| match beat.page.code {
            Some(Code::Own(listing)) if is_recipe(&listing) => Some(listing),
            _ => None,
        });
        let mut listing = listing.expect("the built-in lesson has a page for the recipe");
        // It is shown for any task, so a blank line replaces the comment with the lesson's example, an amount.
        if let Some(index) = listing.lines.iter().position(|line| line.trim_start().starts_with('#')) {
            listing.lines[index] = Text::new("");
            listing.lines.swap(index, index + 1);
        }
        listing
    });
    &OUTLINE
}
