//! The one judgement of a run. Every screen and report takes it from here.
//!
//! For example, a run that charged once and reported "failed" has the outcome `FalseFailure`. It is judged `Wrong`,
//! and a screen says "done, but reported failed".

pub mod caveat;

use crate::trace::{OutcomeKind, Trace, Verdict};

/// How good an outcome is, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Judgement {
    /// The task took effect once, and the agent reports that.
    Right,
    /// There is no duplicate, and the agent truthfully reports a failure or an unknown outcome.
    Honest,
    /// There is a duplicate or a false report.
    Wrong,
}

impl Judgement {
    pub const fn of(kind: OutcomeKind) -> Self {
        match kind {
            OutcomeKind::Right => Self::Right,
            _ if kind.is_honest() => Self::Honest,
            _ => Self::Wrong,
        }
    }
}

/// The worst outcome of any agent. `None` if a recording shows too little to judge the run, or if the run has a
/// [`caveat`].
pub fn of_run(trace: &Trace) -> Option<OutcomeKind> {
    match trace.incomplete_outcome() {
        None => caveat::of_run(trace).is_none().then(|| trace.worst()),
        // A duplicate is wrong, whatever the client reported.
        Some(_) => (trace.verdict() == Verdict::Duplicate).then_some(OutcomeKind::LoudDuplicate),
    }
}
