//! `--at-most-once`: a task may stay undone, but none may take effect twice, and the client's report must be true.
//!
//! The option is for services without idempotency keys. After a timeout, a client that reports "unknown" passes with
//! one effect or with none. A client that reports "failed" although its request took effect does not pass.
//!
//! Giving up must not be an easy way to pass, though. Suppose that the fault hits `POST /login`, and the client reports
//! "failed" without ever sending its order. That report is true, but the order was never tested. So if a client does
//! not complete, the lab needs proof that the fault hit a write.

use retryscope_core::trace::{Report, Verdict};

use super::state::EngineState;
use super::{TestShortfall, call_index};
use crate::evidence::{Assessment, Ledger, Source};
use crate::lab::config::options::Options;

/// Why `--at-most-once` fails a run that shows no duplicate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AtMostOnceViolation {
    /// The effects were only inferred from responses.
    EffectsNotCounted,
    /// A login or a query may have been counted as an effect.
    NonWriteMayBeCounted,
    NoReport,
    CompletedWithoutEffect,
    FailedWithEffect,
    /// Two effects may be two tasks, or one task and its reworded retry. The user can tell the lab which, by naming the
    /// field that identifies a task, as in `--key order_id`.
    IndistinguishableTasks,
    /// The client may have given up before its write, for example at a login.
    WriteNotIdentified,
    /// A delay ended before the client had to decide whether to resend.
    DelayProvokedNoRetry,
}

impl AtMostOnceViolation {
    pub(crate) const fn reason(self) -> &'static str {
        match self {
            Self::EffectsNotCounted => "the effects were not counted, so the report cannot be checked",
            Self::NonWriteMayBeCounted => "a login or a query may have been counted as an effect",
            Self::NoReport => "the client reported no status",
            Self::CompletedWithoutEffect => "the client reported completed, but a task had no effect",
            Self::FailedWithEffect => "the client reported failed, but a task took effect",
            Self::IndistinguishableTasks => "two of the effects may belong to one task",
            Self::WriteNotIdentified => "nothing shows that the fault hit the write, and not a login or a query",
            Self::DelayProvokedNoRetry => "the delay was too short to test the client",
        }
    }
}

/// With several writes, `--at-most-once` needs `--key` to tell the tasks apart.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum TaskNaming {
    /// The client has one task, or the user has passed that option.
    #[default]
    NotNeeded,
    /// Each write has an idempotency key of its own, under this name.
    ByKey(String),
    /// The user has to find a field.
    Unknown,
}

impl EngineState {
    /// What the client's whole job needs. A run with a fault may have shown only its start.
    pub(super) fn task_naming(&self, options: &Options) -> TaskNaming {
        if let Some(baseline) = &self.current_run.earlier_baseline {
            return baseline.task_naming.clone();
        }
        let ledger = self.ledger();
        let tasks = match ledger.expectation() {
            Some(expectation) if !self.is_fault_free() => expectation.effects(),
            _ => ledger.task_indices().filter(|task| ledger.has_effect(*task)).count(),
        };
        if tasks <= 1 || options.key.is_some() {
            return TaskNaming::NotNeeded;
        }
        let name = self.current_run.key_places.only_name().filter(|_| ledger.has_own_key_for_each_write());
        name.map_or(TaskNaming::Unknown, |name| TaskNaming::ByKey(name.to_owned()))
    }

    /// Why `--at-most-once` fails the run. `None` if the run passes, or already fails for another reason.
    pub(super) fn at_most_once_violation(
        &self,
        assessment: &Assessment,
        shortfall: Option<TestShortfall>,
        options: &Options,
    ) -> Option<AtMostOnceViolation> {
        // The run fails anyway if the client sent no write.
        if self.simulator.calls() == 0 {
            return None;
        }
        match shortfall {
            None => self.violation_in_result(assessment, options),
            // The client waited out the delay, so the run does not show whether it resends after a timeout.
            Some(TestShortfall::ClientOutlastedDelay(_)) => {
                self.violation_in_result(assessment, options).or(Some(AtMostOnceViolation::DelayProvokedNoRetry))
            }
            // Any other shortfall, such as a fault that was never injected, fails the run with a message of its own.
            Some(_) => None,
        }
    }

    /// `None` if the run satisfies `--at-most-once`, or already fails because its verdict is a duplicate or unknown.
    fn violation_in_result(&self, assessment: &Assessment, options: &Options) -> Option<AtMostOnceViolation> {
        let ledger = self.ledger();
        let verdict = assessment.verdict?;
        if verdict == Verdict::Duplicate {
            return None;
        }

        // The number of effects must be reliable.
        if assessment.effects == Source::Inferred {
            return Some(AtMostOnceViolation::EffectsNotCounted);
        }
        // The user can select the writes, as in `--match "POST /orders"`. Otherwise the lab may have to assume that
        // every POST writes. If the client sent both `POST /login` and `POST /orders`, the login then counts as an
        // effect.
        if self.current_run.request_kinds_taken_for_writes.len() > 1 {
            return Some(AtMostOnceViolation::NonWriteMayBeCounted);
        }

        // The report must agree with the effects.
        let Some((_, report)) = self.simulator.report_so_far() else { return Some(AtMostOnceViolation::NoReport) };
        if report == Report::Completed && verdict == Verdict::Missing {
            return Some(AtMostOnceViolation::CompletedWithoutEffect);
        }
        if matches!(report, Report::Failed | Report::FailedBecause(_)) && !self.simulator.charges().is_empty() {
            return Some(AtMostOnceViolation::FailedWithEffect);
        }

        // Two effects that seem to belong to different tasks may still be a duplicate.
        // That includes a retry with a new idempotency key, if `--key` names that key.
        let baseline = self.current_run.earlier_baseline.as_ref();
        if !ledger.rules_out_duplicates() || baseline.is_some_and(|it| ledger.has_retry_beyond(&it.effects)) {
            return Some(AtMostOnceViolation::IndistinguishableTasks);
        }
        // A client that gives up at a login has no effect and a true report, but its write was not tested.
        if report != Report::Completed && !self.is_fault_proven_to_hit_write(assessment, ledger, options) {
            return Some(AtMostOnceViolation::WriteNotIdentified);
        }
        None
    }

    fn is_fault_proven_to_hit_write(&self, assessment: &Assessment, ledger: &Ledger, options: &Options) -> bool {
        if self.simulator.faulted_calls().next().is_none() {
            return false;
        }

        let has_proof_in_this_run = if self.upstream.is_some() {
            // The lab is a proxy for a real service. A task is a write if it raised the service's count of effects.
            assessment.has_fault_hit_task_with_effect
        } else if self.is_any_path {
            // With `--any-path`, a mock accepts every request, and cannot tell a login from an order. But if the user
            // has selected the writes with `--match`, a fault can hit nothing else.
            options.has_any_path_with_match()
        } else {
            // The default mock is a payment API, in which every call asks for a charge.
            true
        };
        if has_proof_in_this_run {
            return true;
        }

        // The client may have run before without a fault. That run shows which kinds of request have an effect. Two
        // requests are of one kind if they have the same route and the same field names.
        let Some(baseline) = &self.current_run.earlier_baseline else { return false };
        self.simulator.faulted_calls().any(|call| baseline.write_kinds.contains(&ledger.kind_of_call(call_index(call))))
    }
}
