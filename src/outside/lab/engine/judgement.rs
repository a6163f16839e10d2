//! A [`Judgement`] is everything that the report needs to know about a run. It is made in two steps:
//!
//! 1. `ledger_facts` asks the `Ledger`, which groups the write requests into tasks and counts each task's effects. Its
//!    [`Assessment`] has the verdict by those numbers.
//! 2. `lab_facts` adds what only the lab knows, such as whether the fault hit a write.
//!
//! When the run ends, `conclusion` writes the result into the run's trace.

mod conclusion;
mod lab_facts;
mod ledger_facts;
mod warnings;

use std::time::Duration;

use retryscope_core::sim::live::Live;
use retryscope_core::trace::Refusal;

pub(super) use self::ledger_facts::LedgerState;
pub(in crate::lab) use self::warnings::{NEVER_RETRIED, TRY_RESET};
use super::key::{KeyPlace, KeyPlaces, Protocol};
use super::state::EngineState;
use super::{AtMostOnceViolation, Baseline, Engine, RepeatedEffect, RetryDifference, TestShortfall};
use crate::evidence::{Assessment, Expectation};

/// An assessment with its explanations.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(crate) struct Judgement {
    // The result.
    pub assessment: Assessment,
    /// How many effects the run should have, from `--expect` or a run without a fault.
    pub expectation: Option<Expectation>,
    pub warnings: Vec<String>,
    /// The effects that explain a duplicate, if they are known.
    pub repeated_effect: Option<RepeatedEffect>,
    /// Why `--at-most-once` fails the run. Always `None` without that option.
    pub at_most_once_violation: Option<AtMostOnceViolation>,

    // What the run has tested.
    /// A description of each task that no fault touched. Empty if no fault was configured.
    pub untested_tasks: Vec<String>,
    /// A description of each task whose route, such as `POST /login`, never changed the number that `--count` reads.
    pub uncounted_tasks: Vec<String>,
    /// Why the run tested less than its fault promises, for example because the fault only hit a login.
    pub shortfall: Option<TestShortfall>,
    /// If this run had no fault, what it shows about the client, such as which requests write.
    pub baseline_for_later_runs: Baseline,
    /// Whether the client failed, and no run without a fault has checked that it can complete at all.
    pub has_client_failed_without_baseline: bool,
    /// Whether any request passed through because it did not match `--match`.
    pub has_unmatched_request: bool,
    /// Whether requests of several kinds, such as `POST /login` and `POST /orders`, were all taken for writes.
    pub has_several_request_kinds: bool,
    /// How long the lab's counting held up a request whose client then gave up.
    pub harmful_count_delay: Option<Duration>,
    /// The count, if it seems to be stuck at the size of a page, as when `--count` reads a list that shows 100 rows at
    /// most.
    pub count_stuck_at_page_size: Option<u64>,

    // What the client sent.
    pub protocol: Protocol,
    /// Whether the client sent some task more than once.
    pub has_resent_task: bool,
    /// Whether any request repeated a task or followed a failure.
    pub has_possible_retry: bool,
    /// How the retries differed from their first attempts. `None` if no retry over HTTP was seen.
    pub retry_difference: Option<RetryDifference>,
    /// Whether a retry went to another path.
    pub has_path_change: bool,
    /// Whether a retry was so unlike its first attempt that the ledger may have missed it, or taken it for a new task.
    has_unrecognised_retry: bool,
    /// Whether the client left out a write that it had sent in an earlier run.
    pub has_skipped_write: bool,
    /// A repeated PUT normally counts once. This is true if the mock counted one twice because its URL has a query,
    /// with which a PUT may append instead of overwriting.
    pub has_repeated_put_with_query: bool,

    // The client's keys.
    pub key_places: KeyPlaces,
    /// Where a retry without an idempotency key repeated an ID. It is only a guess that one of these is a key.
    pub repeated_id_places: Vec<KeyPlace>,
    /// The latest refusal of a key by the mock's contract.
    pub key_refusal: Option<Refusal>,
    /// Whether the client sent the key of a completed operation with its next one.
    pub has_reused_completed_key: bool,

    // How the client ended.
    /// Whether the client has received a success for every task.
    pub has_success_for_every_task: bool,
    /// Whether the client's last request was answered with an error.
    pub last_response_was_error: bool,
    /// Whether the client gave up on its last request before the scenario's latency allowed any response.
    pub gave_up_before_response_was_due: bool,
    /// Whether the client gave up at the first error, which the lab had injected.
    pub has_stopped_at_injected_error: bool,
}

impl Engine {
    /// Judges the run so far. `None` only in the deprecated mode that keeps no `Ledger`.
    pub(crate) fn judgement(&self) -> Option<Judgement> {
        let mut state = self.lock();
        let EngineState { ledger_state, simulator, setup, current_run, .. } = &mut *state;
        let ledger_facts = ledger_state.as_mut()?.facts(simulator, &current_run.http_requests, setup, self.options());
        Some(state.judge(ledger_facts, self.options()))
    }
}

/// Only a mock has a contract that the lab knows.
pub(in crate::lab) fn is_mock(simulator: &Live) -> bool {
    simulator.trace().knows_contract()
}
