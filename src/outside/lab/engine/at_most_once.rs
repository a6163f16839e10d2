//! `--at-most-once`: a task may stay undone, but none may take effect twice, and the client's report must be true.

use retryscope_core::trace::{Report, Verdict};

use super::state::State;
use crate::evidence::{Assessment, Ledger, Source};
use crate::lab::config::options::Options;

/// Why `--at-most-once` fails a run that shows no duplicate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Violation {
    /// The effects were only inferred from responses.
    Uncounted,
    /// A login or a query may have been counted as an effect.
    SeveralKinds,
    NoReport,
    CompletedWithoutEffect,
    FailedWithEffect,
    /// The client may have given up a task, so two effects may belong to one task.
    UnnamedTasks,
    /// The client may have given up before its write, for example at a login.
    WriteNotIdentified,
    /// A delay ended before the client had to decide whether to resend.
    NothingProvoked,
}

impl Violation {
    pub(crate) const fn reason(self) -> &'static str {
        match self {
            Self::Uncounted => "the effects were not counted, so the report cannot be checked",
            Self::SeveralKinds => "a login or a query may have been counted as an effect",
            Self::NoReport => "the client reported no status",
            Self::CompletedWithoutEffect => "the client reported completed, but a task had no effect",
            Self::FailedWithEffect => "the client reported failed, but a task took effect",
            Self::UnnamedTasks => "two of the effects may belong to one task",
            Self::WriteNotIdentified => "nothing shows that the fault hit the write, and not a login or a query",
            Self::NothingProvoked => "the delay was too short to test the client",
        }
    }
}

impl State {
    /// `None` if the run satisfies `--at-most-once`, or already fails because its verdict is a duplicate or unknown.
    pub(super) fn violation(&self, assessment: &Assessment, options: &Options) -> Option<Violation> {
        let ledger = &self.evidence.as_ref()?.ledger;
        let is_missing = match assessment.verdict? {
            Verdict::Duplicate => return None,
            verdict => verdict == Verdict::Missing,
        };
        if assessment.effects == Source::Inferred {
            return Some(Violation::Uncounted);
        }
        // For example, `POST /login` and `POST /orders` were both taken for writes, and `--match` named neither.
        if self.current.undeclared_kinds.len() > 1 {
            return Some(Violation::SeveralKinds);
        }
        let Some((_, report)) = self.live.report_so_far() else { return Some(Violation::NoReport) };
        match report {
            Report::Completed if is_missing => Some(Violation::CompletedWithoutEffect),
            Report::Failed | Report::FailedBecause(_) if !self.live.charges().is_empty() => {
                Some(Violation::FailedWithEffect)
            }
            _ if !ledger.rules_out_duplicates() => Some(Violation::UnnamedTasks),
            Report::Completed => None,
            _ if !self.has_faulted_write(assessment, ledger, options) => Some(Violation::WriteNotIdentified),
            _ => None,
        }
    }

    /// A client that gives up at a login has no effect and a true report, but its write was not tested.
    fn has_faulted_write(&self, assessment: &Assessment, ledger: &Ledger, options: &Options) -> bool {
        // A real service proves the write by its count. A mock knows its own routes, or needs `--match`.
        let is_proven = if self.upstream.is_some() {
            assessment.has_tested_effect
        } else {
            !self.is_any_path || !options.any_path_writes.is_empty()
        };
        let wrote_without_fault = |call: u32| {
            let kind = ledger.kind_of_call(call as usize - 1);
            self.current.baseline.as_ref().is_some_and(|baseline| baseline.write_kinds.contains(&kind))
        };
        self.live.faulted_calls().any(|call| is_proven || wrote_without_fault(call))
    }
}
