//! Chooses the sentence that ends the fix for a run that went wrong.
//!
//! If the client can fix the run alone, the sentence says whether the service's keys allow a retry. If the service has
//! to change, it says what the client can do until then.
//!
//! A run is *right* if it has one effect and reports "completed". To count as *corrected*, it may also report
//! "unknown", provided that it has no duplicate.

use super::changes::{Changes, SendOnceReason};
use super::client;
use super::trial::{FixChange, ends_no_worse_than, is_corrected_by};
use crate::model::spec::RunSpec;
use crate::model::{SimDuration, Time};
use crate::trace::OutcomeKind;

pub(super) fn for_client_fix(recommended: &Changes) -> &'static str {
    match recommended.reason_to_send_once() {
        Some(SendOnceReason::NoKeys) => "Without keys, no retry is safe.",
        Some(SendOnceReason::ShortRetention) => "Keys expire too soon for a safe retry.",
        None => "The service already honours keys.",
    }
}

/// Looks for a stopgap beyond the client's recommended changes, which were not enough.
///
/// For example, a service stores keys, so the client is told to resend. But the service does not lock a key, and a
/// resend that overlaps the first request charges again. The client can avoid that by waiting longer or sending once.
pub(super) fn for_service_fix(run: &RunSpec, recommended: &Changes) -> &'static str {
    let sending_once: Vec<FixChange> =
        client::recipe_for_sending_once(run).into_iter().map(FixChange::Client).collect();
    if longer_timeout_is_enough(run, recommended) {
        "A longer timeout helps only until a request is slower still."
    } else if is_corrected_by(run, &sending_once) {
        "Until then, the client is safe only if it sends once."
    } else {
        "The client cannot fix this alone."
    }
}

/// Whether the run would be right if the client waited longer, with or without the client's recommended changes.
fn longer_timeout_is_enough(run: &RunSpec, recommended: &Changes) -> bool {
    let Ok(run_duration) = run.simulate().map(|trace| trace.end().since(Time::ZERO)) else { return false };
    let timeout = run.settings().strategy.timeout;

    // Try twice the timeout, and then a timeout as long as the whole original run.
    [timeout + timeout, run_duration].into_iter().any(|longer| {
        // A sum can exceed `MAX`, which is only the longest time that a scenario may state.
        let longer = longer.min(SimDuration::MAX);
        is_right_with_timeout(run, longer) || is_right_with_timeout(&recommended.spec_with_client_changes(), longer)
    })
}

/// Whether the run is right if every agent waits at least `timeout` for a response.
fn is_right_with_timeout(run: &RunSpec, timeout: SimDuration) -> bool {
    let changed = run.edited(|parts| {
        for strategy in parts.base_scenario.strategies_mut() {
            strategy.timeout = strategy.timeout.max(timeout);
        }
    });
    ends_no_worse_than(&changed, OutcomeKind::Right)
}
