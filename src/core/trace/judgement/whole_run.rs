//! Judges a run as a whole, by its worst task and its worst agent.
//!
//! For example, three tasks have 1, 2 and 1 charges, so the run's verdict is `Duplicate`. If the second task's agent
//! reports "completed", the run's worst outcome is `QuietDuplicate`.
//!
//! A run that was observed on real systems may lack its ledger or its report, which can leave the result unknown.

use crate::trace::{OutcomeKind, Trace, Verdict};

impl Trace {
    /// The worst verdict of any task. For an observed run, check [`Trace::unknown_verdict_reason`] first.
    pub fn verdict(&self) -> Verdict {
        let task_verdict = |agent| self.tally().verdict_of(self.task_id_of(agent));
        self.agents().map(task_verdict).max().unwrap_or(Verdict::Missing)
    }

    /// Why the verdict is unknown, if it is.
    pub fn unknown_verdict_reason(&self) -> Option<&'static str> {
        if self.knows_ledger() {
            return None;
        }
        // Only an observed run gets here. Its tally, which holds its counts, gives the verdict of its worst task.
        let worst_observed_verdict = self.tally().verdict();
        if worst_observed_verdict == Verdict::Duplicate {
            // Charges that were not observed cannot undo a duplicate.
            None
        } else if self.ledger().is_empty() {
            Some("the ledger was not observed")
        } else {
            Some("the ledger was only partly observed")
        }
    }

    /// Describes the outcome if the verdict or the report is unknown. `None` if both are known.
    pub fn incomplete_outcome(&self) -> Option<String> {
        if let Some(reason) = self.unknown_verdict_reason() {
            return Some(format!("not known, {reason}"));
        }
        self.misses_report().then(|| format!("{}; the report is not known", self.tally().verdict().name()))
    }

    /// Each agent's outcome. If the verdict or the report is unknown, `HonestUnknown` serves as a placeholder.
    pub fn kinds(&self) -> Vec<OutcomeKind> {
        if self.incomplete_outcome().is_some() {
            return self.agents().map(|_| OutcomeKind::HonestUnknown).collect();
        }
        let tally = self.tally();
        self.agents().map(|agent| tally.kind_of(agent, self.task_id_of(agent))).collect()
    }

    /// The worst outcome of any agent.
    pub fn worst(&self) -> OutcomeKind {
        self.kinds().into_iter().max().unwrap_or(OutcomeKind::HonestUnknown)
    }

    /// Whether any agent reports success though its task took effect more than once.
    pub fn is_quiet(&self) -> bool {
        self.kinds().contains(&OutcomeKind::QuietDuplicate)
    }

    /// A title such as `naive retry under lost-ack`.
    pub fn title(&self) -> String {
        format!("{} under {}", self.client_name(), self.scenario().fault.name)
    }

    /// The scenario's warnings, followed by those that need the finished run.
    pub fn all_warnings(&self) -> Vec<String> {
        let mut warnings = self.warnings();
        warnings.extend(self.run_warnings());
        warnings
    }
}
