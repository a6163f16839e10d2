//! The one judgement of a run. Every screen and report takes it from here.
//!
//! Start at [`outcome_of_run`]. [`caveat`] finds the reasons not to call a run right.
//!
//! For example, a run that charged once and reported "failed" has the outcome `FalseFailure`. It is judged `Wrong`,
//! and a screen says "done, but reported failed".

pub mod caveat;

use crate::trace::judgement::AgentResult;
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
    pub const fn of_outcome(kind: OutcomeKind) -> Self {
        if matches!(kind, OutcomeKind::Right) {
            Self::Right
        } else if kind.is_honest() {
            Self::Honest
        } else {
            Self::Wrong
        }
    }
}

/// The worst outcome of any agent. `None` if a recording shows too little to judge the run, or if the run has a
/// [`caveat`], such as a request that is still in flight and would change the verdict.
pub fn outcome_of_run(trace: &Trace) -> Option<OutcomeKind> {
    let lacks_ledger_or_report = trace.incomplete_outcome().is_some();
    if lacks_ledger_or_report {
        // A duplicate is wrong, whatever the client reported. It is "quiet" only after a known report of "completed".
        // Any other duplicate, like this one, is called "loud".
        return if trace.verdict() == Verdict::Duplicate { Some(OutcomeKind::LoudDuplicate) } else { None };
    }
    if caveat::of_run(trace).is_some() {
        return None;
    }
    Some(trace.worst())
}

/// Each agent's result, as an output states it. No agent is right in a run with a [`caveat`], so such an agent has no
/// outcome.
pub fn agent_results(trace: &Trace) -> Vec<AgentResult<'_>> {
    let mut agents = trace.agent_results();
    if caveat::of_run(trace).is_some() {
        for agent in &mut agents {
            agent.kind.take_if(|kind| *kind == OutcomeKind::Right);
        }
    }
    agents
}
