//! The second step in judging a run: adds what only the lab knows to the verdict of the *ledger*, which counts effects.
//!
//! For example, an order gets an injected error, and the client retries with an empty body: a *defective retry*. If the
//! ledger finds the right number of effects, it says `ExactlyOnce`. This step makes that verdict `None`, or unknown.
//!
//! A *call* is one write request, numbered from 1. A *shortfall* is a reason why the run tested too little, such as a
//! fault that only hit a login. A *baseline* is what the same client did in a run without a fault.

use retryscope_core::model::text::capital;
use retryscope_core::trace::Verdict;

use super::Judgement;
use super::warnings::untested_warning;
use crate::lab::config::options::Options;
use crate::lab::engine::key::Protocol;
use crate::lab::engine::retry::{PathChange, RetryBody};
use crate::lab::engine::state::State;
use crate::lab::engine::{Shortfall, Violation};

impl State {
    /// Adds what the ledger does not know: how the fault and the lab itself behaved.
    pub(super) fn with_lab_facts(&self, mut judgement: Judgement, options: &Options) -> Judgement {
        // What the client sent.
        judgement.protocol = if self.current.has_tool_call { Protocol::Mcp } else { Protocol::Http };
        judgement.retry_body = self.current.attempts.retry_body(&judgement, &self.live);
        judgement.has_path_change = self.current.attempts.path_change.is_some();
        judgement.has_skipped_write = self.has_skipped_write();
        judgement.has_unmatched_request = self.has_unmatched_request();
        // An unrecognised retry looks like a second kind of request, although the client has only one.
        judgement.has_several_request_kinds =
            !judgement.has_unrecognised_retry() && self.current.undeclared_kinds.len() > 1;
        judgement.has_repeated_put_with_query = self.has_repeated_put_with_query();

        // The client's keys.
        judgement.key_places = self.current.key_places.clone();
        judgement.repeated_ids.clone_from(&self.current.attempts.repeated_ids);
        judgement.key_refusal = self.current.key_refusal;

        // How the client ended.
        let is_last_call = |call: u32| call as usize == self.live.calls();
        judgement.has_ended_with_error = self.current.last_error_call.is_some_and(is_last_call);
        judgement.has_ended_within_latency = self.current.abandoned_within_latency.is_some_and(is_last_call);
        judgement.has_stopped_at_injected_error = judgement.protocol == Protocol::Http
            && !judgement.has_unrecognised_retry()
            && self.stopped_at_injected_error();
        judgement.count_delay = self.current.diagnostics.count_delay;

        // What the run has tested.
        judgement.baseline = self.as_baseline();
        judgement.lacks_fault_free_run = self.has_client_failed() && self.current.baseline.is_none();
        judgement.shortfall = match self.shortfall(&judgement.assessment, options) {
            // A retry that has lost its fields looks like another kind of request, but the fault did hit the write.
            Some(Shortfall::MissedWrite { .. }) if judgement.has_defective_retry() => None,
            shortfall => shortfall,
        };

        // `--at-most-once` adds its own reason to fail only if the run has made a valid test.
        let fails_anyway = judgement.is_untested() || judgement.has_defective_retry() || self.live.calls() == 0;
        if options.at_most_once && !fails_anyway {
            judgement.violation = match (self.violation(&judgement.assessment, options), judgement.shortfall) {
                // The client waited out the delay, so the run does not show whether it resends after a timeout.
                (None, Some(Shortfall::DelayOutlasted(_))) => Some(Violation::NothingProvoked),
                (violation, _) => violation,
            };
        }

        self.update_warnings(&mut judgement, options);

        // After a defective retry, the right number of effects is no pass: one may not be what the client intended.
        if judgement.has_defective_retry() && judgement.assessment.verdict == Some(Verdict::ExactlyOnce) {
            judgement.assessment.verdict = None;
        }
        judgement
    }

    /// Corrects the ledger's warnings by the lab's facts, and appends the lab's own.
    fn update_warnings(&self, judgement: &mut Judgement, options: &Options) {
        // The ledger may take a retry on another path for a task of its own, and warn that no fault touched it.
        if judgement.has_path_change {
            let untested = untested_warning(&judgement.untested_tasks, &self.setup, options);
            judgement.warnings.retain(|warning| Some(warning) != untested.as_ref());
        }

        let mut warnings = self.lab_warnings(judgement, options);
        warnings.extend(judgement.key_places.misplacement(judgement.protocol));
        warnings.extend(self.unused_key_option_warning(options));
        if options.any_path.is_some() && self.live.replays() > 0 {
            let places = judgement.key_places.describe(Protocol::Http).join(" and ");
            warnings.push(format!(
                "The mock deduplicated by the idempotency key in {places}. Check that the real API honours that key there."
            ));
        }
        warnings.extend(self.overwrite_warning());
        warnings.extend(self.current.attempts.path_change.as_ref().map(PathChange::warning));
        if let Some(RetryBody::Defective(defect)) = &judgement.retry_body {
            warnings.push(format!("{}.", capital(&defect.reason())));
        }
        judgement.warnings.extend(warnings);
    }
}
