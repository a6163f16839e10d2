//! How the reports of a run compare with its ledger at one moment.

use retryscope_core::model::Time;
use retryscope_core::trace::{Report, Snapshot, Trace};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Agreement {
    /// Every agent has reported "completed", and every task took effect once.
    Agree,
    /// The ledger contradicts a report: "completed" with a duplicate or no effect, or "failed" with an effect.
    Disagree,
    /// Every agent has reported, and one has said that the outcome is unknown.
    Unknown,
    /// There is no report yet, or an honest one of a failure.
    Open,
}

impl Agreement {
    /// With several agents, `Disagree` takes precedence over `Open`, `Open` over `Unknown`, and that over `Agree`.
    pub(super) fn at(trace: &Trace, at: Time) -> Self {
        if trace.unknown_verdict_reason().is_some() {
            return Self::Open;
        }

        let world = Snapshot::at(trace, at);
        let mut agreement = Self::Agree;
        for agent in trace.agents() {
            let report = world.report_of(agent).map(|(_, report)| report);
            match (report, world.charged_for(agent)) {
                (Some(Report::Completed), 0) | (Some(Report::Failed | Report::FailedBecause(_)), 1..) => {
                    return Self::Disagree;
                }
                (Some(Report::Completed), 2..) if world.is_duplicate() => return Self::Disagree,
                (Some(Report::Completed), _) => {}
                (Some(Report::UnknownEscalate), _) if agreement != Self::Open => agreement = Self::Unknown,
                _ => agreement = Self::Open,
            }
        }
        agreement
    }
}
