//! The one fix that retryscope recommends, "pin the key", in the words that every screen and report uses.

pub mod fix;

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
