//! How the reports of a run compare with its ledger at one moment.

use retryscope_core::model::Time;
use retryscope_core::trace::{Report, Snapshot, Trace};

/// The order matters: a run with several agents gets the last variant that applies to any of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Agreement {
    /// The agent has reported "completed", and its task took effect once.
    Agree,
    /// The agent has reported that it does not know the outcome.
    ReportedUnknown,
    /// The agent has not reported yet, or has truthfully reported a failure.
    Undecided,
    /// The ledger contradicts the report: "completed" with a duplicate or no effect, or "failed" with an effect.
    Disagree,
}

impl Agreement {
    /// The agreement of the whole run at one time.
    pub(super) fn at(trace: &Trace, at: Time) -> Self {
        // The recording of a real client may lack the ledger, so its reports cannot be checked.
        if trace.unknown_verdict_reason().is_some() {
            return Self::Undecided;
        }

        let snapshot = Snapshot::at(trace, at);
        let by_agent = trace.agents().map(|agent| {
            let report = snapshot.report_of(agent).map(|(_, report)| report);
            Self::between(report, snapshot.charged_for(agent))
        });
        by_agent.max().unwrap_or(Self::Agree)
    }

    /// Compares one agent's report with the number of effects that its task has in the ledger.
    const fn between(report: Option<Report>, effects: u32) -> Self {
        match report {
            Some(Report::Completed) if effects == 1 => Self::Agree,
            Some(Report::Completed) => Self::Disagree,
            Some(Report::Failed | Report::FailedBecause(_)) if effects > 0 => Self::Disagree,
            Some(Report::UnknownEscalate) => Self::ReportedUnknown,
            _ => Self::Undecided,
        }
    }
}
