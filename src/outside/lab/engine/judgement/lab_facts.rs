//! The lab's `Ledger` has grouped a run's requests into tasks, and counted their effects. This file adds what the lab
//! saw of the client's requests. [`Judgement`] documents each of the resulting fields.
//!
//! For example, an order gets an injected error, and the client retries with an empty body: a *defective retry*. The
//! ledger counts one effect, and says `ExactlyOnce`. But that effect is not the order that the client intended. So this
//! step withdraws the verdict, and records the defect. The report later fails the run because of the defect.

use retryscope_core::trace::Verdict;

use super::Judgement;
use super::ledger_facts::LedgerFacts;
use crate::lab::config::options::Options;
use crate::lab::engine::key::Protocol;
use crate::lab::engine::state::EngineState;
use crate::lab::engine::{RetryDifference, TestShortfall};

impl EngineState {
    pub(super) fn judge(&self, ledger: LedgerFacts, options: &Options) -> Judgement {
        let run = &self.current_run;
        let protocol = if run.has_tool_call { Protocol::Mcp } else { Protocol::Http };

        // A retry is defective if it has lost, garbled or repeated a part of its first attempt, such as a field or the
        // key. A request that may be for another task counts as defective only if the run's effects suggest harm.
        let effects = ledger.run_effects(&self.simulator);
        let retry_difference = run.http_requests.retry_difference(effects);
        let has_defective_retry = matches!(retry_difference, Some(RetryDifference::Defective(_)));

        // The ledger may not recognise a retry that is defective, or that went to another path.
        let has_path_change = run.http_requests.path_change.is_some();
        let has_unrecognised_retry = has_defective_retry || has_path_change;

        // The report warns if the lab had to assume that several kinds of request all write, such as `POST /login` and
        // `POST /orders`. An unrecognised retry only looks like a second kind.
        let has_several_request_kinds = !has_unrecognised_retry && run.request_kinds_taken_for_writes.len() > 1;
        // Likewise, a client whose retry was not recognised only seems to have given up.
        let has_stopped_at_injected_error = !has_unrecognised_retry && self.stopped_at_injected_http_error();

        // A *shortfall* is a reason why the run tested too little, such as a fault that only hit a login.
        let shortfall = match self.shortfall(&ledger.assessment, options) {
            // `FaultMissedWrite` says that no fault hit a task that took effect. After a defective retry, that is
            // misleading: the fault hit the first attempt, and the ledger mistook the retry for a separate task.
            Some(TestShortfall::FaultMissedWrite { .. }) if has_defective_retry => None,
            shortfall => shortfall,
        };

        // `--at-most-once` has further rules, such as that the client's report must be true. A defective retry already
        // fails the run, so those rules need no check then.
        let at_most_once_violation = if options.at_most_once && !has_defective_retry {
            self.at_most_once_violation(&ledger.assessment, shortfall, options)
        } else {
            None
        };

        // After a defective retry, the number of effects may be right although one of them is not the intended one.
        let mut assessment = ledger.assessment;
        if has_defective_retry && assessment.verdict == Some(Verdict::ExactlyOnce) {
            assessment.verdict = None;
        }

        // If the client failed, and has never run without a fault, nothing has checked that it can complete at all.
        let has_client_failed_without_baseline = self.has_client_failed() && run.earlier_baseline.is_none();

        let is_last_call = |number: u32| number as usize == self.simulator.calls();
        let mut judgement = Judgement {
            // Decided above.
            assessment,
            at_most_once_violation,
            has_client_failed_without_baseline,
            shortfall,
            protocol,
            retry_difference,
            has_path_change,
            has_unrecognised_retry,
            has_several_request_kinds,
            has_stopped_at_injected_error,

            // Copied from the ledger.
            expectation: ledger.expectation,
            warnings: ledger.warnings,
            repeated_effect: ledger.repeated_effect,
            untested_tasks: ledger.untested_tasks,
            uncounted_tasks: ledger.uncounted_tasks,
            count_stuck_at_page_size: ledger.count_stuck_at_page_size,
            has_resent_task: ledger.has_resent_task,
            has_possible_retry: ledger.has_possible_retry,
            has_reused_completed_key: ledger.has_reused_completed_key,
            has_success_for_every_task: ledger.has_success_for_every_task,

            // Recorded by the lab during the run, and passed on for the report's advice.
            baseline_for_later_runs: self.baseline_for_later_runs(),
            has_unmatched_request: self.has_unmatched_request(),
            has_skipped_write: self.has_skipped_write(),
            has_repeated_put_with_query: self.has_repeated_put_with_query(),
            harmful_count_delay: run.diagnostics.harmful_count_delay,
            key_places: run.key_places.clone(),
            repeated_id_places: run.http_requests.repeated_id_places.clone(),
            key_refusal: run.key_refusal,
            last_response_was_error: run.last_error_call.is_some_and(is_last_call),
            gave_up_before_response_was_due: run.call_abandoned_before_response_was_due.is_some_and(is_last_call),
        };
        self.update_warnings(&mut judgement, options);
        judgement
    }
}
