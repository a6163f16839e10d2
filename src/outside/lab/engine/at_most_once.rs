//! `--at-most-once`: a task may stay undone, but none may take effect twice, and the client's report must be true.
//!
//! The option is for services without idempotency keys. After a timeout, a client that reports "unknown" passes with
//! one effect or with none. A client that reports "failed" although its request took effect does not pass.

use retryscope_core::trace::{Report, Verdict};

use super::state::State;
use super::{Shortfall, call_index};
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
    /// No `--key` tells the tasks apart, so two effects may be two tasks, or one task and its reworded retry.
    UnnamedTasks,
    /// The client may have given up before its write, for example at a login.
    WriteNotIdentified,
    /// A delay ended before the client had to decide whether to resend.
    DelayProvokedNoRetry,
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
            Self::DelayProvokedNoRetry => "the delay was too short to test the client",
        }
    }
}

impl State {
    /// `shortfall` is the reason, if any, why the run tested less than its fault promises.
    pub(super) fn at_most_once_violation(
        &self,
        assessment: &Assessment,
        shortfall: Option<Shortfall>,
        options: &Options,
    ) -> Option<Violation> {
        // A run that has tested nothing fails anyway.
        if shortfall.is_some_and(Shortfall::may_have_missed_write) || self.live.calls() == 0 {
            return None;
        }
        match (self.violation_in_result(assessment, options), shortfall) {
            // The client waited out the delay, so the run does not show whether it resends after a timeout.
            (None, Some(Shortfall::DelayOutlasted(_))) => Some(Violation::DelayProvokedNoRetry),
            (violation, _) => violation,
        }
    }

    /// `None` if the run satisfies `--at-most-once`, or already fails because its verdict is a duplicate or unknown.
    fn violation_in_result(&self, assessment: &Assessment, options: &Options) -> Option<Violation> {
        let ledger = &self.evidence.as_ref()?.ledger;
        let verdict = assessment.verdict?;
        if verdict == Verdict::Duplicate {
            return None;
        }

        // The number of effects must be reliable.
        if assessment.effects == Source::Inferred {
            return Some(Violation::Uncounted);
        }
        // For example, `POST /login` and `POST /orders` were both taken for writes, and `--match` named neither.
        if self.current.assumed_write_kinds.len() > 1 {
            return Some(Violation::SeveralKinds);
        }

        // The report must agree with the effects.
        let Some((_, report)) = self.live.report_so_far() else { return Some(Violation::NoReport) };
        if report == Report::Completed && verdict == Verdict::Missing {
            return Some(Violation::CompletedWithoutEffect);
        }
        if matches!(report, Report::Failed | Report::FailedBecause(_)) && !self.live.charges().is_empty() {
            return Some(Violation::FailedWithEffect);
        }

        // A duplicate can still be hidden. Unless `--key` names each task, two tasks may really be one and its retry.
        if !ledger.rules_out_duplicates() {
            return Some(Violation::UnnamedTasks);
        }
        // A client that gives up at a login has no effect and a true report, but its write was not tested.
        if report != Report::Completed && !self.has_fault_hit_write(assessment, ledger, options) {
            return Some(Violation::WriteNotIdentified);
        }
        None
    }

    fn has_fault_hit_write(&self, assessment: &Assessment, ledger: &Ledger, options: &Options) -> bool {
        let are_faulted_calls_writes = if self.upstream.is_some() {
            // A real service proves a write by its count.
            assessment.has_fault_hit_task_with_effect
        } else if self.is_any_path {
            // The mock of `--any-path` knows only the writes that `--match` names.
            !options.any_path_writes.is_empty()
        } else {
            // Every call to the mock payment API is a write.
            true
        };
        self.live.faulted_calls().any(|call| are_faulted_calls_writes || self.wrote_in_fault_free_run(call, ledger))
    }

    /// Whether a request of the same kind as `call` had an effect in the *baseline*, the earlier run without a fault.
    fn wrote_in_fault_free_run(&self, call: u32, ledger: &Ledger) -> bool {
        let kind = ledger.kind_of_call(call_index(call));
        self.current.earlier_baseline.as_ref().is_some_and(|baseline| baseline.write_kinds.contains(&kind))
    }
}
