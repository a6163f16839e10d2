//! The fix for one run: the file's [`Changes`], sorted by whether this run needs them, and the run with those changes.
//!
//! The circumstances stay in force, and every claim is simulated. For example, take a client that has a pinned key, but
//! reports a timeout as "completed". Its fix is the one change `After a timeout, retry instead of reporting
//! "completed".`

mod changes;
pub(crate) mod client;
mod guess;
mod person;
pub(crate) mod service;
mod trial;

pub(crate) use changes::SendOnceReason;
pub use changes::{Changes, FixLine};
use client::ClientChange;
use trial::{FixChange, applied, corrects, is_at_worst, without};

use crate::model::contract::StoredOutcomes;
use crate::model::spec::{HasSpec as _, RunSpec};
use crate::model::{SimDuration, Time};
use crate::trace::{Event, EventKind, OutcomeKind, Refusal, Trace};

/// The two ways out of a stored error. It causes no duplicate and no false report, so it is not among the [`Changes`].
pub const STORED_ERROR: &str = "The service stores errors under the key, so every resend gets the stored error. Either \
                                it stores only successes, or a person decides whether to start again with a new key.";

/// Changes after which a run is right, or ends in an honest unknown.
#[derive(Clone, Debug)]
pub struct RunFix {
    /// The changes that correct this run, as sentences. It is empty only if nothing has to change.
    pub needed: Vec<String>,
    /// The other changes that `spec` has, which other faults would need.
    pub further: Vec<String>,
    /// The sentence that says what the fix depends on.
    pub condition: &'static str,
    /// If the client corrects this run alone: the changes to the service that other faults would need.
    pub later: Vec<String>,
    pub changes_service: bool,
    /// The same task, faults and circumstances, with the `needed` and `further` changes and no other.
    pub spec: RunSpec,
}

/// Prefers a fix that the client can make alone. `None` if no fix could be confirmed by simulation.
pub fn find(run: &RunSpec) -> Option<RunFix> {
    let changes = Changes::of(run);
    let changes_service = !changes.client_corrects(run);
    let (made, later): (Vec<FixChange>, Vec<FixChange>) = if changes_service {
        (changes.all().collect(), Vec::new())
    } else {
        (changes.of_client().collect(), changes.beyond_client().collect())
    };
    if changes_service && !corrects(run, &made) {
        return None;
    }

    let (needed, further) = by_need(run, &made);
    let sentences = |changes: Vec<FixChange>| changes.into_iter().map(|change| change.sentence(run)).collect();
    Some(RunFix {
        needed: sentences(needed),
        further: sentences(further),
        condition: if changes_service { limit_of_client(run, &changes) } else { condition_of_recipe(&changes) },
        later: sentences(later),
        changes_service,
        spec: applied(run, &made),
    })
}

/// The client of [`Changes::for_check`], without the simulations that find the changes to the service.
pub(crate) fn client_only(run: &RunSpec) -> RunSpec {
    applied(run, &client::recipe_for_check(run).into_iter().map(FixChange::Client).collect::<Vec<_>>())
}

/// Whether a run failed, truthfully, only because the service insists on a key or takes none. That has a fix too.
pub fn fails_over_key(trace: &Trace) -> bool {
    let is_about_key = |event: &Event| {
        matches!(event.what, EventKind::Refused { refusal: Refusal::KeyMissing | Refusal::KeyNotTaken, .. })
    };
    trace.worst() == OutcomeKind::HonestFailure && trace.events().iter().any(is_about_key)
}

/// Whether a task is left undone only because the service replays a stored error.
pub fn fails_over_stored_error(trace: &Trace) -> bool {
    let forgetful = trace.spec().with(|parts| parts.plain.contract.stores = StoredOutcomes::Successes);
    let is_simulated = trace.observed().is_none();
    is_simulated && trace.worst() != OutcomeKind::Right && is_at_worst(&forgetful, OutcomeKind::Right)
}

/// Separates the changes without which the run stays wrong from the others.
fn by_need(run: &RunSpec, changes: &[FixChange]) -> (Vec<FixChange>, Vec<FixChange>) {
    let (mut needed, mut further): (Vec<FixChange>, Vec<FixChange>) =
        changes.iter().partition(|change| !corrects(run, &without(changes, **change)));
    // If either of two changes corrects the run, neither is missed when it alone is left out. So pick one.
    if needed.is_empty() && !further.is_empty() {
        let is_enough = |change: &FixChange| corrects(run, &[*change]);
        // If the client already sends one key on every attempt, adding a record is the most work, so prefer the others.
        let is_small =
            |change: &FixChange| *change != FixChange::Client(ClientChange::PinKey) || !client::has_keys(run);
        let small = further.iter().position(|change| is_small(change) && is_enough(change));
        let enough = small.or_else(|| further.iter().position(is_enough));
        needed.push(further.remove(enough.unwrap_or(0)));
    }
    (needed, further)
}

fn condition_of_recipe(changes: &Changes) -> &'static str {
    match changes.reason_to_send_once() {
        Some(SendOnceReason::NoKeys) => "Without keys, no retry is safe.",
        Some(SendOnceReason::ShortRetention) => "Keys expire too soon for a safe retry.",
        None => "The service already honours keys.",
    }
}

/// What the client could do without the changes to the service.
fn limit_of_client(run: &RunSpec, changes: &Changes) -> &'static str {
    let sending_once: Vec<FixChange> = client::sending_once(run).into_iter().map(FixChange::Client).collect();
    if patience_is_enough(run, changes) {
        "A longer timeout helps only until a request is slower still."
    } else if corrects(run, &sending_once) {
        "Until then, the client is safe only if it sends once."
    } else {
        "The client cannot fix this alone."
    }
}

/// Whether the run would be right if the client waited longer, with or without the client's part of `changes`.
fn patience_is_enough(run: &RunSpec, changes: &Changes) -> bool {
    let Ok(duration) = run.simulate().map(|run| run.end().since(Time::ZERO)) else { return false };
    let with_timeout = |spec: &RunSpec, timeout: SimDuration| {
        spec.with(|parts| {
            parts.plain.strategies_mut().for_each(|strategy| strategy.timeout = strategy.timeout.max(timeout));
        })
    };

    let timeout = run.settings().strategy.timeout;
    let timeouts = [timeout + timeout, duration].map(|timeout| timeout.min(SimDuration::MAX));
    let mut patient = timeouts
        .into_iter()
        .flat_map(|timeout| [with_timeout(run, timeout), with_timeout(&changes.client_only(), timeout)]);
    patient.any(|spec| is_at_worst(&spec, OutcomeKind::Right))
}
