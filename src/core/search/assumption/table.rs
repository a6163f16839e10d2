//! Which values of a strategy and a contract need which assumption. `docs/reference/explore.md` has the same table.
//!
//! Each rule reads the profile of one agent, and returns a row if that agent is safe only under a condition. For
//! example, an agent without keys needs "the network never delivers a request twice".
//!
//! A *retry* is a new attempt by the harness. An SDK below the harness may also *resend* a request within one attempt.
//! An agent *sends once* if it knows that the service takes no keys, so that its record blocks a retry after a timeout.
//! Only an agent with a pinned key has a record, and `agent.pin()` holds that key's options.
//!
//! The agent's `key_scope` says which repeats the service recognises:
//!
//! | Scope | A copy of any request (`covers_copies`) | Any retry (`covers_all_attempts`) | A second worker |
//! |---|---|---|---|
//! | `Keyless`, `AfterFirstAttempt` | no | no | no |
//! | `Attempt` | yes | no | no |
//! | `Run` | yes | yes | no |
//! | `Operation` | yes | yes | yes |

use super::AssumptionKind;
use super::profile::{KeyScope, Locking, Profile};
use super::witness::Witness;
use crate::model::spec::{KeySource, Pin};
use crate::model::strategy::Reaction;
use crate::model::strategy::habit::Setback;
use crate::model::text::truncated_name;
use crate::model::{SimDuration, Text};

/// An assumption of one agent.
pub(super) struct Row {
    pub(super) kind: AssumptionKind,
    pub(super) clause: String,
    /// The duration that the clause states, if it states one.
    pub(super) limit: Option<SimDuration>,
}

impl Row {
    fn new(kind: AssumptionKind, clause: impl Into<String>) -> Self {
        Self { kind, clause: clause.into(), limit: None }
    }

    fn with_limit(kind: AssumptionKind, limit: SimDuration, clause: String) -> Self {
        Self { kind, clause, limit: Some(limit) }
    }
}

/// Each of these gives its assumption, if the agent needs it.
const RULES: [fn(&Profile) -> Option<Row>; 15] = [
    no_hidden_effect,
    started_once,
    no_copies,
    same_arguments,
    change_intended,
    unique_arguments,
    completed_is_true,
    failed_is_true,
    resends_connect,
    failed_is_final,
    one_key_source,
    person_waits,
    key_retention,
    locking,
    no_service_crash,
];

pub(super) fn rows(agent: &Profile) -> Vec<Row> {
    // If the service requires a key and the client sends none, nothing takes effect, so no other assumption matters.
    let run_without_faults = Witness::of(agent).run_unbounded();
    if run_without_faults.is_some_and(|run| run.has_no_effect()) {
        return vec![Row::new(AssumptionKind::RequestsAccepted, "the service accepts this client's requests")];
    }
    RULES.iter().filter_map(|rule| rule(agent)).collect()
}

fn no_hidden_effect(agent: &Profile) -> Option<Row> {
    // A repeat that the service cannot recognise duplicates any effect that the client has missed.
    let retries = agent.client.attempts > 1 && !agent.sends_once();
    let has_unrecognised_retry = retries && !agent.key_scope.covers_all_attempts();
    let has_unrecognised_resend =
        agent.client.sdk.is_some_and(|sdk| !sdk.repeats_key || !agent.key_scope.covers_copies());

    let is_needed = has_unrecognised_retry || has_unrecognised_resend;
    is_needed.then(|| Row::new(AssumptionKind::NoHiddenEffect, "a request without a clear response had no effect"))
}

fn started_once(agent: &Profile) -> Option<Row> {
    // A second start is harmless if it sends the same key, or if the record of a client that sends once blocks it.
    if agent.key_scope == KeyScope::Operation || agent.sends_once() {
        return None;
    }
    let clause = "no second worker, repeated turn or restart without saved state starts the operation again";
    Some(Row::new(AssumptionKind::StartedOnce, clause))
}

fn no_copies(agent: &Profile) -> Option<Row> {
    let service_recognises_copies = agent.key_scope.covers_copies();
    if service_recognises_copies {
        return None;
    }
    Some(Row::new(AssumptionKind::NoCopies, "the network never delivers a request twice"))
}

fn same_arguments(agent: &Profile) -> Option<Row> {
    if !agent.uses_keys() {
        return None;
    }
    // The service refuses the changed retry, and the client takes that for a failure of the whole operation.
    let trusts_refusal =
        agent.service.refuses_other_arguments && agent.client.reactions.contains(&(Setback::Refusal, Reaction::Fail));
    let is_needed = match agent.key_source() {
        // `None` and `PerAttempt` share no key between attempts anyway, and `Pinned` resends the first arguments.
        KeySource::None | KeySource::PerAttempt | KeySource::Pinned(_) => false,
        // Without a record, `per-intent` may be computed from the arguments.
        KeySource::PerIntent | KeySource::Hashed | KeySource::HashedWithId => true,
        // A changed retry does harm if its old key leads to a false "failed", or if it gets a new key.
        KeySource::PerRun | KeySource::AfterFirst => trusts_refusal || agent.key_follows_arguments(),
    };
    let clause = "every retry has the first call's exact arguments, also after a restart";
    is_needed.then(|| Row::new(AssumptionKind::SameArguments, clause))
}

/// If request 1 is lost and the retry has another amount, the only charge has that other amount.
fn change_intended(agent: &Profile) -> Option<Row> {
    let changed = agent.changes_beyond_wording();
    // A record resends its first arguments if no material one has changed.
    let record_discards_change = agent.pin().is_some_and(|pin| !changes_material_argument(agent, pin));
    if changed.is_empty() || record_discards_change {
        return None;
    }
    let names: Vec<&str> = changed.into_iter().map(String::as_str).collect();
    let names = truncated_name(&Text::new(&names.join(", ")));
    Some(Row::new(AssumptionKind::ChangeIntended, format!("a retry that changes {names} is meant to do so")))
}

fn changes_material_argument(agent: &Profile, pin: &Pin) -> bool {
    agent.changed_arguments().into_iter().any(|name| pin.is_material(name))
}

/// A lookup, a cache or a key that goes by the arguments alone mistakes a second, equal order for a repeat.
fn unique_arguments(agent: &Profile) -> Option<Row> {
    let key_is_arguments = *agent.key_source() == KeySource::Hashed && agent.uses_keys();
    (agent.client.compares_arguments || key_is_arguments)
        .then(|| Row::new(AssumptionKind::UniqueArguments, "no other operation has the same arguments"))
}

fn completed_is_true(agent: &Profile) -> Option<Row> {
    let occasions = describe_if_any(occasions_for(agent, Reaction::Completed))?;
    Some(Row::new(AssumptionKind::CompletedIsTrue, format!("the operation has taken effect after {occasions}")))
}

fn failed_is_true(agent: &Profile) -> Option<Row> {
    // A record turns "failed" into unknown if an effect is possible.
    if agent.pin().is_some() {
        return None;
    }
    // `same_arguments` covers a false "failed" after the service has refused a retry.
    let refusal = Occasion::After(Setback::Refusal);
    let occasions = describe_if_any(occasions_for(agent, Reaction::Fail).filter(|occasion| *occasion != refusal))?;
    Some(Row::new(AssumptionKind::FailedIsTrue, format!("nothing has taken effect after {occasions}")))
}

/// A pinned key's record is *ready* if nothing seems to have taken effect, as after a refused connection. Anyone may
/// then send the operation afresh.
///
/// Suppose that an SDK's first request takes effect, its response is lost, and the resend cannot connect. The record
/// sees only that last error, and wrongly becomes ready.
fn resends_connect(agent: &Profile) -> Option<Row> {
    let pin = agent.pin()?;
    let sdk = agent.client.sdk?;
    // An SDK that resends only after a 429 hides nothing, because that request had no effect.
    if !sdk.hides_effects {
        return None;
    }

    // That mistake can do harm in three ways. A ready record pins a new key if a material argument changes.
    let may_pin_new_key = changes_material_argument(agent, pin)
        || agent.rewording_or_default().retry().keys().any(|name| pin.is_material(name));
    // A ready record also starts its key's lifetime again, although the service's retention is already running.
    let may_send_expired_key = agent.uses_keys() && agent.service.retention.is_some();
    // And a ready record lets the agent report "failed", although the first request has taken effect.
    let is_needed = may_pin_new_key || may_send_expired_key || reports_failed_while_ready(agent);

    let refusal = if agent.sends_once() { "a refused connection or a 429" } else { "a refused connection" };
    is_needed.then(|| Row::new(AssumptionKind::ResendsConnect, format!("no resend by the SDK meets {refusal}")))
}

/// After refused connections, "failed" is true, and the record stays ready. If a second worker then sends the operation
/// and succeeds, that report becomes false.
fn failed_is_final(agent: &Profile) -> Option<Row> {
    let clause = "no other worker runs the operation after a report of \"failed\"";
    reports_failed_while_ready(agent).then(|| Row::new(AssumptionKind::FailedIsFinal, clause))
}

/// Whether the agent has a record, and can report "failed" while that record is ready.
fn reports_failed_while_ready(agent: &Profile) -> bool {
    if agent.pin().is_none() {
        return false;
    }
    occasions_for(agent, Reaction::Fail).any(|occasion| match occasion {
        // Each of these can follow a refused connection, which a record takes as proof of no effect.
        Occasion::After(Setback::ConnectionError | Setback::InconclusiveLookup) | Occasion::OutOfAttempts => true,
        // A record that sends once also takes a 429 as such proof.
        Occasion::After(Setback::Unavailable) => agent.sends_once(),
        Occasion::After(Setback::Refusal | Setback::Timeout | Setback::ServerError | Setback::Conflict) => false,
    })
}

fn one_key_source(agent: &Profile) -> Option<Row> {
    let clause = "workers that make their keys differently never run the same operation";
    agent.has_rival_key.then(|| Row::new(AssumptionKind::OneKeySource, clause))
}

fn person_waits(agent: &Profile) -> Option<Row> {
    let wait = agent.person_waits?;
    let clause = format!("every request arrives and ends within the {} that a person waits", wait.human());
    Some(Row::with_limit(AssumptionKind::PersonWaits, wait, clause))
}

fn key_retention(agent: &Profile) -> Option<Row> {
    if !agent.uses_keys() {
        return None;
    }
    let retention = agent.service.retention?;
    let kept = retention.human();
    let Some(margin) = time_from_last_resend_to_expiry(agent, retention) else {
        let clause = format!("every retry arrives within the {kept} for which keys are kept");
        return Some(Row::with_limit(AssumptionKind::KeyRetention, retention, clause));
    };
    let clause = format!("no request takes more than {} to arrive and end, because keys last {kept}", margin.human());
    Some(Row::with_limit(AssumptionKind::RequestTime, margin, clause))
}

/// The time from the last resend of a pinned key until the service forgets it: 1 h for a lifetime of 23 h and a
/// retention of 24 h. `None` if the agent resends no pinned key, or if it may resend until the key has expired.
fn time_from_last_resend_to_expiry(agent: &Profile, retention: SimDuration) -> Option<SimDuration> {
    let lifetime = agent.pin().filter(|pin| !pin.sends_once())?.key_lifetime;
    // An SDK can resend until the attempt's timeout.
    let last_resend = if agent.client.sdk.is_some() { lifetime + agent.client.timeout } else { lifetime };
    (last_resend < retention).then(|| SimDuration::ms(retention.as_ms() - last_resend.as_ms()))
}

fn locking(agent: &Profile) -> Option<Row> {
    if !agent.uses_keys() {
        return None;
    }
    match agent.service.locking {
        Locking::Always => None,
        Locking::Never => Some(Row::new(AssumptionKind::NoOverlap, "two requests with one key never overlap")),
        Locking::For(lock) => {
            let clause = format!("the service's work never outlasts its {} lock", lock.human());
            Some(Row::with_limit(AssumptionKind::LockHolds, lock, clause))
        }
    }
}

fn no_service_crash(agent: &Profile) -> Option<Row> {
    let clause = "the service never crashes between storing the key and the effect";
    (agent.service.is_hurt_by_crash && agent.uses_keys()).then(|| Row::new(AssumptionKind::NoServiceCrash, clause))
}

/// A moment at which an agent may report a status without having seen a success.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Occasion {
    After(Setback),
    OutOfAttempts,
}

/// The occasions on which the agent makes this report.
fn occasions_for(agent: &Profile, report: Reaction) -> impl Iterator<Item = Occasion> {
    let after_setbacks = agent.client.reactions.iter().map(|&(setback, reaction)| (Occasion::After(setback), reaction));
    let all = after_setbacks.chain([(Occasion::OutOfAttempts, agent.client.on_exhausted)]);
    all.filter(move |(_, reaction)| *reaction == report).map(|(occasion, _)| occasion)
}

/// A phrase such as `a timeout, or an unsuccessful last attempt`. `None` if there are no occasions.
fn describe_if_any(occasions: impl Iterator<Item = Occasion>) -> Option<String> {
    let names: Vec<String> = occasions
        .map(|occasion| match occasion {
            Occasion::After(setback) => setback.subject().to_lowercase(),
            Occasion::OutOfAttempts => "an unsuccessful last attempt".to_owned(),
        })
        .collect();
    if names.is_empty() { None } else { Some(names.join(", or ")) }
}
