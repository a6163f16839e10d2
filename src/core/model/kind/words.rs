//! The words for the seven outcomes.

use super::OutcomeKind;

/// The ways to say one outcome.
#[derive(Clone, Copy, Debug)]
pub struct OutcomeWords {
    /// The term in files and reports, such as `quiet duplicate`.
    pub term: &'static str,
    /// The definition of that term, for the built-in task.
    pub meaning: &'static str,
    /// A short definition that fits any task, because it does not mention a charge.
    pub short_meaning: &'static str,
    /// The label beside a count.
    pub label: &'static str,
    /// The label for a narrow space.
    pub short_label: &'static str,
    /// The end of the sentence "It can …".
    pub verb_phrase: &'static str,
    /// The end of the sentence "It ends in …".
    pub noun_phrase: &'static str,
}

pub const fn outcome_words(kind: OutcomeKind) -> OutcomeWords {
    match kind {
        OutcomeKind::Right => OutcomeWords {
            term: "right",
            meaning: "One charge, and the agent reports success.",
            short_meaning: "done exactly once",
            label: "exactly once",
            short_label: "ok",
            verb_phrase: "take effect exactly once",
            noun_phrase: "exactly one effect",
        },
        OutcomeKind::HonestUnknown => OutcomeWords {
            term: "honest unknown",
            meaning: "The agent reports that it does not know, which is correct.",
            short_meaning: "unknown, asks a person",
            label: "asks a person",
            short_label: "unknown",
            verb_phrase: "report unknown and ask a person",
            noun_phrase: "an honest \"unknown\"",
        },
        OutcomeKind::HonestFailure => OutcomeWords {
            term: "honest failure",
            meaning: "No charge, and the agent reports failure.",
            short_meaning: "not done, reported failed",
            label: "MISSING",
            short_label: "MISSING",
            verb_phrase: "fail and report that",
            noun_phrase: "an honest \"failed\"",
        },
        OutcomeKind::FalseFailure => OutcomeWords {
            term: "false failure",
            meaning: "One charge, but the agent reports failure.",
            short_meaning: "done, but reported failed",
            label: "FALSE FAILURE",
            short_label: "FALSE",
            verb_phrase: "report \"failed\" although the task took effect",
            noun_phrase: "a false \"failed\"",
        },
        OutcomeKind::LoudDuplicate => OutcomeWords {
            term: "loud duplicate",
            meaning: "More than one charge, but the agent does not claim success.",
            short_meaning: "duplicate, reported a problem",
            label: "DUPLICATE",
            short_label: "DUPLICATE",
            verb_phrase: "cause a duplicate",
            noun_phrase: "a duplicate",
        },
        OutcomeKind::FalseSuccess => OutcomeWords {
            term: "false success",
            meaning: "The intended charge is missing, but the agent reports success.",
            short_meaning: "not as asked, reported completed",
            label: "FALSE SUCCESS",
            short_label: "WRONG",
            verb_phrase: "report \"completed\" although the intended effect is missing",
            noun_phrase: "a false \"completed\"",
        },
        OutcomeKind::QuietDuplicate => OutcomeWords {
            term: "quiet duplicate",
            meaning: "More than one charge, but the agent reports success.",
            short_meaning: "duplicate, reported completed",
            label: "DUPLICATE",
            short_label: "DUPLICATE",
            verb_phrase: "cause a duplicate and report \"completed\"",
            noun_phrase: "a duplicate, reported as completed",
        },
    }
}
