//! Finds the fix for one run that went wrong.
//!
//! [`Changes`] recommends every part of the recipe that the client lacks, and improvements to the service. One run
//! seldom needs them all, so [`find`] simulates the run again to learn which changes *correct* it. A run is corrected
//! if it ends with one effect and a report of "completed" (it is *right*), or with no duplicate and a report of
//! "unknown" (an *honest unknown*).
//!
//! For example, a client retries after a lost response, and its service ignores keys. The client also has a cache that
//! mistakes equal arguments for the same operation.
//!
//! 1. The client's changes are applied: it sends once, and drops its cache.
//! 2. That corrects the run, so the service's change (to honour keys) is postponed. Otherwise it would be applied too.
//! 3. The applied changes are divided. Sending once is needed for this run. Dropping the cache is only a precaution.

mod changes;
pub(crate) mod client;
mod guess;
mod lease;
mod person;
mod send_once;
pub(crate) mod service;
mod trial;
mod undone;

use crate::model::spec::RunSpec;
use crate::model::{SimDuration, Time};
use crate::trace::OutcomeKind;
pub(crate) use changes::with_client_following_recipe;
pub use changes::{AdviceLine, Changes};
use client::ClientChange;
pub use lease::longer_lease_advice;
pub(crate) use person::longest_request_time;
pub use send_once::guessed_retention_warning;
pub(crate) use send_once::{SendOnceReason, resends_key, retention_request};
use trial::{FixChange, ends_no_worse_than, is_corrected_by, with_fix, without};
pub use undone::{STORED_ERROR_ADVICE, fails_because_of_key, fails_because_of_stored_error};

/// Changes after which a run is right, or ends in an honest unknown.
#[derive(Clone, Debug)]
pub struct RunFix {
    /// The same task, faults and circumstances, with only `needed_changes` and `precautionary_changes` applied.
    pub spec: RunSpec,
    /// The changes that correct this run, as sentences. It is empty only if nothing has to change.
    pub needed_changes: Vec<String>,
    /// The other changes in `spec`. This run does not need them, but other faults would.
    pub precautionary_changes: Vec<String>,
    /// A closing remark. For a fix of the client alone, it is about keys: "The service already honours keys." If the
    /// service has to change, it names a stopgap for the client, or says "The client cannot fix this alone."
    pub closing_remark: &'static str,
    /// The changes that `spec` leaves out, because the client corrects this run alone. For example, the client sends
    /// once for now. Later, the service can store keys, and then the client can resend.
    pub postponed_changes: Vec<String>,
    /// Whether the service has to change, because the client's recommended changes do not correct this run.
    pub changes_service: bool,
    /// Whether the fix pins the key, and has no change that the preset `pinned-key` does not show. A key lifetime, a
    /// longer timeout or a change to an SDK would be such a change.
    pub is_shown_by_preset: bool,
}

/// Prefers a fix that the client can make alone. `None` if no fix could be confirmed by simulation.
pub fn find(run: &RunSpec) -> Option<RunFix> {
    // This is the whole recipe. The run's fault decides only details, such as how long a person has to wait.
    let recommended = Changes::for_stated_fault(run);
    let client_steps: Vec<FixChange> = recommended.client_steps().collect();
    let client_is_enough = is_corrected_by(run, &client_steps);
    let later_steps: Vec<FixChange> = recommended.service_steps_then_resend().collect();

    let (applied, postponed) =
        if client_is_enough { (client_steps, later_steps) } else { ([client_steps, later_steps].concat(), Vec::new()) };
    let is_corrected = client_is_enough || is_corrected_by(run, &applied);
    if !is_corrected {
        return None;
    }

    let (needed, precautionary) = split_by_need(run, &applied);
    let is_shown_by_preset = applied.contains(&FixChange::Client(ClientChange::PinKey))
        && applied.iter().all(|change| matches!(change, FixChange::Client(change) if change.is_part_of_preset()));
    let closing_remark =
        if client_is_enough { remark_for_client_fix(&recommended) } else { remark_for_service_fix(run, &recommended) };
    let sentences = |changes: Vec<FixChange>| changes.into_iter().map(|change| change.sentence(run)).collect();
    Some(RunFix {
        needed_changes: sentences(needed),
        precautionary_changes: sentences(precautionary),
        closing_remark,
        postponed_changes: sentences(postponed),
        changes_service: !client_is_enough,
        is_shown_by_preset,
        spec: with_fix(run, &applied),
    })
}

/// Separates the changes without which the run stays wrong from the others. If there are any changes, at least one
/// counts as needed.
fn split_by_need(run: &RunSpec, changes: &[FixChange]) -> (Vec<FixChange>, Vec<FixChange>) {
    let (mut needed, mut precautionary): (Vec<FixChange>, Vec<FixChange>) =
        changes.iter().partition(|change| !is_corrected_by(run, &without(changes, **change)));
    // The run went wrong, so it needs at least one change. But if two changes each correct it alone, the test above
    // finds neither of them necessary. Pick one in that case.
    if needed.is_empty() && !precautionary.is_empty() {
        // If only combinations correct the run, no change stands out, so arbitrarily take the first.
        let index = best_single_change(run, &precautionary).unwrap_or(0);
        needed.push(precautionary.remove(index));
    }
    (needed, precautionary)
}

/// The index of a change that corrects the run on its own.
fn best_single_change(run: &RunSpec, changes: &[FixChange]) -> Option<usize> {
    let is_enough = |change: &FixChange| is_corrected_by(run, &[*change]);
    // A client that sends one key on every attempt lacks only the record of a pinned key. Adding a record is more work
    // than the other changes, so try the others first.
    if client::sends_stable_keys(run) {
        let add_record = FixChange::Client(ClientChange::PinKey);
        if let Some(index) = changes.iter().position(|change| *change != add_record && is_enough(change)) {
            return Some(index);
        }
    }
    changes.iter().position(is_enough)
}

/// Says whether the service's keys allow a retry.
fn remark_for_client_fix(recommended: &Changes) -> &'static str {
    match recommended.reason_to_send_once() {
        Some(SendOnceReason::NoKeys) => "Without keys, no retry is safe.",
        Some(SendOnceReason::ShortRetention) => "Keys expire too soon for a safe retry.",
        Some(SendOnceReason::OverlappingRequests) => "No retry is safe unless a lock outlasts the work.",
        Some(SendOnceReason::GuessedRetention) => "Resend only once you know how long keys are kept.",
        None => "The service already honours keys.",
    }
}

/// Looks for a stopgap beyond the client's recommended changes, which were not enough.
///
/// For example, a service stores keys, so the client is told to resend. But the service crashes before it
/// saves the key, and the resend charges again. The client can avoid that by sending once.
fn remark_for_service_fix(run: &RunSpec, recommended: &Changes) -> &'static str {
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
