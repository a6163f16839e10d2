//! Lists the assumptions under which an agent is safe. `docs/reference/explore.md` shows the same rules as a table.
//!
//! Each rule reads an [`AgentProfile`], and returns an [`AssumptionRow`] if that agent is safe only under a condition.
//! For example, an agent without keys needs "the network never delivers a request twice".
//!
//! The rules about time and about the service are in this file. Each other subject has a module.

mod arguments;
mod ready_record;
mod repeats;
mod reports;

use super::AssumptionKind;
use super::profile::AgentProfile;
use super::service_profile::KeyLocking;
use super::witness::has_no_effect_without_faults;
use crate::model::SimDuration;

/// An assumption of one agent.
pub(super) struct AssumptionRow {
    pub(super) kind: AssumptionKind,
    /// The condition in words, which completes the verdict "Safe, if …".
    pub(super) clause: String,
    /// The duration that the clause states, if it states one.
    pub(super) time_limit: Option<SimDuration>,
}

impl AssumptionRow {
    fn new(kind: AssumptionKind, clause: impl Into<String>) -> Self {
        Self { kind, clause: clause.into(), time_limit: None }
    }

    fn with_time_limit(kind: AssumptionKind, limit: SimDuration, clause: String) -> Self {
        Self { kind, clause, time_limit: Some(limit) }
    }
}

/// Each of these gives its assumption, if the agent needs it.
const RULES: [fn(&AgentProfile) -> Option<AssumptionRow>; 15] = [
    repeats::no_hidden_effect,
    repeats::started_once,
    repeats::no_copies,
    arguments::same_arguments,
    arguments::change_intended,
    arguments::unique_arguments,
    reports::assumption_for_completed,
    reports::assumption_for_failed,
    ready_record::resends_connect,
    ready_record::failed_is_final,
    repeats::one_key_source,
    person_waits_long_enough,
    key_retention,
    locking,
    no_service_crash,
];

pub(super) fn rows(agent: &AgentProfile) -> Vec<AssumptionRow> {
    // If the service requires a key and the client sends none, nothing takes effect, so no other assumption matters.
    if has_no_effect_without_faults(agent) {
        let clause = "the service accepts this client's requests";
        return vec![AssumptionRow::new(AssumptionKind::RequestsAccepted, clause)];
    }
    rows_of_settings(agent)
}

/// The assumptions that the agent's settings need, whether or not the service accepts its requests.
pub(super) fn rows_of_settings(agent: &AgentProfile) -> Vec<AssumptionRow> {
    RULES.iter().filter_map(|rule| rule(agent)).collect()
}

/// After a report of "unknown", a person waits, and has the operation run again if the ledger shows no effect.
fn person_waits_long_enough(agent: &AgentProfile) -> Option<AssumptionRow> {
    let wait = agent.person_wait_time?;
    let clause = format!("every request arrives and ends within the {} that a person waits", wait.in_words());
    Some(AssumptionRow::with_time_limit(AssumptionKind::PersonWaits, wait, clause))
}

/// If the agent stops resending before its key expires, only a slow request can do harm. Otherwise any late retry can.
///
/// For a service that keeps keys for 24 h:
///
/// | The agent | Assumes that |
/// |---|---|
/// | Resends a pinned key for 23 h | "every request finishes within 1 hour" |
/// | Resends a pinned key for 24 h or more, or does not pin its key | "every retry arrives within the 24 hours …" |
///
/// `None` if no keys are used, or if they never expire.
fn key_retention(agent: &AgentProfile) -> Option<AssumptionRow> {
    if !agent.uses_keys() {
        return None;
    }
    let retention = agent.service.retention?;
    let kept = retention.in_words();
    let Some(margin) = time_from_last_resend_to_expiry(agent, retention) else {
        let clause = format!("every retry arrives within the {kept} for which keys are kept");
        return Some(AssumptionRow::with_time_limit(AssumptionKind::KeyRetention, retention, clause));
    };
    let clause = format!("every request finishes within {}", margin.in_words());
    Some(AssumptionRow::with_time_limit(AssumptionKind::RequestTime, margin, clause))
}

/// The time from the last resend of a pinned key until the service forgets the key. If the harness resends for 23 h
/// (`key_lifetime`) and the service keeps keys for 24 h (`retention`), that is 1 h.
///
/// `None` if the agent resends no pinned key, or if it may resend until the key has expired.
fn time_from_last_resend_to_expiry(agent: &AgentProfile, retention: SimDuration) -> Option<SimDuration> {
    if agent.sends_once() {
        return None;
    }
    let lifetime = agent.pin_options()?.key_lifetime;
    // An SDK can resend until the attempt's timeout.
    let last_resend = if agent.client.sdk.is_some() { lifetime + agent.client.timeout } else { lifetime };
    (last_resend < retention).then(|| SimDuration::ms(retention.as_ms() - last_resend.as_ms()))
}

fn locking(agent: &AgentProfile) -> Option<AssumptionRow> {
    if !agent.uses_keys() {
        return None;
    }
    match agent.service.locking {
        KeyLocking::Always => None,
        KeyLocking::Never => {
            Some(AssumptionRow::new(AssumptionKind::NoOverlap, "two requests with one key never overlap"))
        }
        KeyLocking::For(lock) => {
            let clause = format!("the service's work never outlasts its lock of {}", lock.in_words());
            Some(AssumptionRow::with_time_limit(AssumptionKind::LockHolds, lock, clause))
        }
    }
}

fn no_service_crash(agent: &AgentProfile) -> Option<AssumptionRow> {
    let verb = if agent.service.is_hurt_by_error { "crashes or fails" } else { "crashes" };
    let clause = format!("the service never {verb} between storing the key and the effect");
    (agent.service.is_hurt_by_crash && agent.uses_keys())
        .then(|| AssumptionRow::new(AssumptionKind::NoServiceCrash, clause))
}
