//! Verdicts, and the counts they are based on.
//!
//! A [`Tally`] counts a run's events. Two charges for one task give the [`Verdict`] `Duplicate`. Together with a report
//! of "completed", that gives the [`OutcomeKind`] `QuietDuplicate`.

mod tally;

use serde::Serialize;
use strum::IntoStaticStr;

#[allow(deprecated, reason = "kept at its released path")]
pub use super::deprecated::Outcome;
use super::event::Report;
// `Kind` is the former name of `OutcomeKind`.
pub use crate::model::kind::Kind;
pub use crate::model::kind::OutcomeKind;
pub use tally::Tally;

/// How often a task took effect, ordered from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, IntoStaticStr, Serialize, strum::VariantNames)]
#[strum(serialize_all = "kebab-case")]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// Once.
    ExactlyOnce,
    /// Never.
    Missing,
    /// More than once.
    Duplicate,
}

impl OutcomeKind {
    /// Combines a verdict and a report. A missing report counts as unknown.
    pub const fn of(verdict: Verdict, report: Option<Report>) -> Self {
        match (verdict, report) {
            (Verdict::ExactlyOnce, Some(Report::Completed)) => Self::Right,
            (Verdict::ExactlyOnce, Some(Report::Failed | Report::FailedBecause(_))) => Self::FalseFailure,
            (Verdict::Missing, Some(Report::Failed | Report::FailedBecause(_))) => Self::HonestFailure,
            (Verdict::Missing, Some(Report::Completed)) => Self::FalseSuccess,
            (Verdict::Duplicate, Some(Report::Completed)) => Self::QuietDuplicate,
            (Verdict::Duplicate, _) => Self::LoudDuplicate,
            (Verdict::ExactlyOnce | Verdict::Missing, Some(Report::UnknownEscalate) | None) => Self::HonestUnknown,
        }
    }
}

impl Verdict {
    /// The same as [`Verdict::name`].
    pub const fn into_str(&self) -> &'static str {
        <Self as strum::VariantNames>::VARIANTS[*self as usize]
    }

    /// The verdict for a task with this many charges.
    pub const fn of(charges: u32) -> Self {
        match charges {
            0 => Self::Missing,
            1 => Self::ExactlyOnce,
            _ => Self::Duplicate,
        }
    }

    /// The machine-readable name, such as `exactly-once`.
    pub const fn name(self) -> &'static str {
        self.into_str()
    }

    /// The label in tables: `ok`, `DUPLICATE` or `MISSING`.
    pub const fn word(self) -> &'static str {
        match self {
            Self::ExactlyOnce => "ok",
            Self::Duplicate => "DUPLICATE",
            Self::Missing => "MISSING",
        }
    }
}
