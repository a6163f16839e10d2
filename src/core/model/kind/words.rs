//! The words for the seven outcomes. Every screen and report takes them from here.

use super::OutcomeKind;

/// The ways to say one outcome.
#[derive(Clone, Copy, Debug)]
pub struct Words {
    /// The term in files and reports, such as `quiet duplicate`.
    pub term: &'static str,
    /// The definition of that term, for the built-in task.
    pub meaning: &'static str,
    /// What happened and what the agent reported, for any task.
    pub phrase: &'static str,
    /// The label beside a count, and a shorter form of it.
    pub labels: [&'static str; 2],
    /// The end of the sentence "It can …".
    pub action: &'static str,
    /// The end of the sentence "It ends in …".
    pub result: &'static str,
}

pub const fn words(kind: OutcomeKind) -> Words {
    match kind {
        OutcomeKind::Right => Words {
            term: "right",
            meaning: "One charge, and the agent reports success.",
            phrase: "done exactly once",
            labels: ["exactly once", "ok"],
            action: "take effect exactly once",
            result: "exactly one effect",
        },
        OutcomeKind::HonestUnknown => Words {
            term: "honest unknown",
            meaning: "The agent reports that it does not know, which is correct.",
            phrase: "unknown, asks a person",
            labels: ["asks a person", "unknown"],
            action: "report unknown and ask a person",
            result: "an honest \"unknown\"",
        },
        OutcomeKind::HonestFailure => Words {
            term: "honest failure",
            meaning: "No charge, and the agent reports failure.",
            phrase: "not done, reported failed",
            labels: ["MISSING", "MISSING"],
            action: "fail and report that",
            result: "an honest \"failed\"",
        },
        OutcomeKind::FalseFailure => Words {
            term: "false failure",
            meaning: "One charge, but the agent reports failure.",
            phrase: "done, but reported failed",
            labels: ["FALSE FAILURE", "FALSE"],
            action: "report \"failed\" although the task took effect",
            result: "a false \"failed\"",
        },
        OutcomeKind::LoudDuplicate => Words {
            term: "loud duplicate",
            meaning: "More than one charge, but the agent does not claim success.",
            phrase: "duplicate, reported a problem",
            labels: ["DUPLICATE", "DUPLICATE"],
            action: "cause a duplicate",
            result: "a duplicate",
        },
        OutcomeKind::FalseSuccess => Words {
            term: "false success",
            meaning: "No charge, but the agent reports success.",
            phrase: "not done, reported completed",
            labels: ["FALSE SUCCESS", "MISSING"],
            action: "report \"completed\" although nothing took effect",
            result: "a false \"completed\"",
        },
        OutcomeKind::QuietDuplicate => Words {
            term: "quiet duplicate",
            meaning: "More than one charge, but the agent reports success.",
            phrase: "duplicate, reported completed",
            labels: ["DUPLICATE", "DUPLICATE"],
            action: "cause a duplicate and report \"completed\"",
            result: "a duplicate, reported as completed",
        },
    }
}
