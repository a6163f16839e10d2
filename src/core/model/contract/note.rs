//! The entries of a contract's `source.unsaid`: what the contract assumes, and what none of its fields can express.
//!
//! A file holds each entry as a sentence. Some sentences affect a verdict, so they are parsed when the file is read. For
//! example, `history: failed in a way that a contract cannot express` is the probe's [`ProbeFinding::Inexpressible`] for
//! its check `history`. Saved files contain these sentences, so they must never be reworded.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Contract, KeyRecording};
use crate::model::{SimDuration, Text};

const RETENTION_GUESSED: &str = "key retention (a guess)";
const RETENTION_STATED: &str = "key retention (stated by the user)";
const INEXPRESSIBLE: &str = "failed in a way that a contract cannot express";
const LIKE_CRASH: &str = "failed; approximated as a service crash, which explore injects by default";
const STILL_LOCKED: &str = "a key was still locked when the probe stopped waiting";
/// The wait may follow, as in ` of 10m`.
const EXPIRED: &str = "keys may expire sooner than the tested wait";
const ASSUMED_TO_PASS: &str = "not measured; assumed to pass";

/// One entry of `source.unsaid`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Text", into = "Text")]
pub enum Note {
    /// Nobody has said how long the service keeps keys.
    RetentionGuessed,
    /// The user has stated a retention that the preset only guesses.
    RetentionStated,
    /// The result of one check of `retryscope probe`.
    Probe {
        /// The name of the check, such as `history`.
        check: Text,
        /// What it has found.
        finding: ProbeFinding,
    },
    /// A sentence that affects no verdict.
    Remark(Text),
}

/// What a check of the probe has found, beyond the contract's fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProbeFinding {
    /// A failure that no simulated run reproduces.
    Inexpressible,
    /// A failure that a simulated crash of the service resembles.
    LikeCrash,
    /// A lock whose end the probe has not seen. The key may be freed later, although its effect was made.
    StillLocked,
    /// A key expired within this wait. `None` if the file states the wait only as the contract's retention.
    Expired(Option<SimDuration>),
    /// The check did not run, or it tested too little.
    AssumedToPass,
}

impl ProbeFinding {
    fn parse(text: &str) -> Option<Self> {
        Some(match text {
            INEXPRESSIBLE => Self::Inexpressible,
            LIKE_CRASH => Self::LikeCrash,
            STILL_LOCKED => Self::StillLocked,
            ASSUMED_TO_PASS => Self::AssumedToPass,
            _ => Self::Expired(text.strip_prefix(EXPIRED)?.strip_prefix(" of ").and_then(|wait| wait.parse().ok())),
        })
    }

    /// The same finding in a form that depends on no field of the contract, or `None` if it has that form already.
    fn resolved(self, contract: &Contract) -> Option<Self> {
        match self {
            Self::Expired(None) => {
                Some(contract.retention.limit().map_or(Self::Inexpressible, |wait| Self::Expired(Some(wait))))
            }
            // A simulated crash leaves such a key locked for ever, which does no harm. A real lock may expire.
            Self::LikeCrash if contract.recorded == KeyRecording::Before && !contract.can_replay_missing_effect() => {
                Some(Self::Inexpressible)
            }
            _ => None,
        }
    }
}

impl Contract {
    /// The entries of `source.unsaid`.
    pub fn notes(&self) -> &[Note] {
        self.source.as_ref().map_or(&[], |source| &source.unsaid)
    }

    pub(in crate::model) fn has_unresolved_notes(&self) -> bool {
        self.notes().iter().any(|note| matches!(note, Note::Probe { finding, .. } if finding.resolved(self).is_some()))
    }

    /// Fixes the meaning of each finding that depends on the other fields, so that no later edit of those can hide it.
    pub(in crate::model) fn resolve_notes(&mut self) {
        let Some(mut source) = self.source.take() else { return };
        for note in &mut source.unsaid {
            if let Note::Probe { finding, .. } = note {
                *finding = finding.resolved(self).unwrap_or(*finding);
            }
        }
        self.source = Some(source);
    }
}

impl From<Text> for Note {
    fn from(sentence: Text) -> Self {
        if let Some((check, text)) = sentence.split_once(": ")
            && let Some(finding) = ProbeFinding::parse(text)
        {
            return Self::Probe { check: Text::new(check), finding };
        }
        match sentence.as_str() {
            RETENTION_GUESSED => Self::RetentionGuessed,
            RETENTION_STATED => Self::RetentionStated,
            _ => Self::Remark(sentence),
        }
    }
}

impl From<Note> for Text {
    fn from(note: Note) -> Self {
        Self::new(&note.to_string())
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::RetentionGuessed => f.write_str(RETENTION_GUESSED),
            Self::RetentionStated => f.write_str(RETENTION_STATED),
            Self::Probe { check, finding } => write!(f, "{check}: {finding}"),
            Self::Remark(sentence) => f.write_str(sentence),
        }
    }
}

impl fmt::Display for ProbeFinding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Inexpressible => f.write_str(INEXPRESSIBLE),
            Self::LikeCrash => f.write_str(LIKE_CRASH),
            Self::StillLocked => f.write_str(STILL_LOCKED),
            Self::Expired(None) => f.write_str(EXPIRED),
            Self::Expired(Some(wait)) => write!(f, "{EXPIRED} of {wait}"),
            Self::AssumedToPass => f.write_str(ASSUMED_TO_PASS),
        }
    }
}
