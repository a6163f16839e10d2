//! Which values of a strategy and a contract need which assumption. `docs/reference/explore.md` has the same table.
//!
//! Each rule reads the profile of one agent, and returns a row if that agent is safe only under a condition. For
//! example, an agent without keys needs "the network never delivers a request twice". Key scopes are ordered from
//! narrow to wide, so `agent.key < KeyScope::Run` means that one key does not cover all attempts of a run.

use super::AssumptionKind;
use super::profile::{KeyScope, Locking, Profile};
use super::witness::Witness;
use crate::model::spec::{KeySource, Pin};
use crate::model::strategy::Reaction;
use crate::model::strategy::habit::Setback;
use crate::model::text::shown;
use crate::model::{SimDuration, Text};

/// An assumption of one agent.
pub(super) struct Row {
    pub(super) kind: AssumptionKind,
    pub(super) clause: String,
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
    // Nothing else matters for a client that never takes effect.
    if Witness::of(agent).run_unbounded().is_some_and(|run| run.has_no_effect()) {
        return vec![Row::new(AssumptionKind::RequestsAccepted, "the service accepts this client's requests")];
    }
    RULES.iter().filter_map(|rule| rule(agent)).collect()
}

fn no_hidden_effect(agent: &Profile) -> Option<Row> {
    // A repeat is *new* if the service cannot recognise it, so it duplicates an effect that the client has missed.
    let retry_is_new = agent.client.attempts > 1 && !agent.sends_once() && agent.key < KeyScope::Run;
    let resend_is_new = agent.client.sdk.is_some_and(|sdk| !sdk.repeats_key || agent.key < KeyScope::Attempt);
    (retry_is_new || resend_is_new)
        .then(|| Row::new(AssumptionKind::NoHiddenEffect, "a request without a clear response had no effect"))
}

fn started_once(agent: &Profile) -> Option<Row> {
    // A client that sends once needs no key for this, because its record blocks the second start.
    let clause = "no second worker, repeated turn or restart without saved state starts the operation again";
    (agent.key < KeyScope::Operation && !agent.sends_once()).then(|| Row::new(AssumptionKind::StartedOnce, clause))
}

fn no_copies(agent: &Profile) -> Option<Row> {
    (agent.key < KeyScope::Attempt)
        .then(|| Row::new(AssumptionKind::NoCopies, "the network never delivers a request twice"))
}

fn same_arguments(agent: &Profile) -> Option<Row> {
    // The service refuses the changed retry, and the client takes that for a failure of the whole operation.
    let trusts_refusal =
        agent.service.refuses_other_arguments && agent.client.reactions.contains(&(Setback::Refusal, Reaction::Fail));
    let is_needed = match agent.source() {
        // The first two share no key between attempts anyway, and a record resends the first arguments.
        KeySource::None | KeySource::PerAttempt | KeySource::Pinned(_) => false,
        // Without a record, `per-intent` may be computed from the arguments.
        KeySource::PerIntent | KeySource::Hashed | KeySource::HashedWithId => true,
        KeySource::PerRun | KeySource::AfterFirst => trusts_refusal || agent.key_follows_arguments(),
    };
    let clause = "every retry has the first call's exact arguments, also after a restart";
    (is_needed && agent.key != KeyScope::Keyless).then(|| Row::new(AssumptionKind::SameArguments, clause))
}

fn change_intended(agent: &Profile) -> Option<Row> {
    let changed = agent.changes_beyond_wording();
    // A record resends its first arguments if no material one has changed.
    let is_ignored = agent.pin().is_some_and(|pin| !changes_material_argument(agent, pin));
    if changed.is_empty() || is_ignored {
        return None;
    }
    let names: Vec<&str> = changed.into_iter().map(String::as_str).collect();
    let names = shown(&Text::new(&names.join(", ")));
    Some(Row::new(AssumptionKind::ChangeIntended, format!("a retry that changes {names} is meant to do so")))
}

fn changes_material_argument(agent: &Profile, pin: &Pin) -> bool {
    agent.changed_arguments().into_iter().any(|name| pin.is_material(name))
}

fn unique_arguments(agent: &Profile) -> Option<Row> {
    let key_is_arguments = *agent.source() == KeySource::Hashed && agent.key != KeyScope::Keyless;
    (agent.client.compares_arguments || key_is_arguments)
        .then(|| Row::new(AssumptionKind::UniqueArguments, "no other operation has the same arguments"))
}

fn completed_is_true(agent: &Profile) -> Option<Row> {
    let occasions = occasions(agent, Reaction::Completed, |_| true)?;
    Some(Row::new(AssumptionKind::CompletedIsTrue, format!("the operation has taken effect after {occasions}")))
}

fn failed_is_true(agent: &Profile) -> Option<Row> {
    // A record turns "failed" into unknown if an effect is possible.
    if agent.pin().is_some() {
        return None;
    }
    let occasions = occasions(agent, Reaction::Fail, |setback| setback != Setback::Refusal)?;
    Some(Row::new(AssumptionKind::FailedIsTrue, format!("nothing has taken effect after {occasions}")))
}

/// The counted setbacks with this reaction, and the last attempt if it has it too, in words. `None` if there are none.
fn occasions(agent: &Profile, reaction: Reaction, counts: impl Fn(Setback) -> bool) -> Option<String> {
    let setbacks = agent.client.reactions.iter().filter(|(setback, own)| *own == reaction && counts(*setback));
    let mut names: Vec<String> = setbacks.map(|(setback, _)| setback.subject().to_lowercase()).collect();
    if agent.client.at_end == reaction {
        names.push("an unsuccessful last attempt".to_owned());
    }
    (!names.is_empty()).then(|| names.join(", or "))
}

/// Whether the agent can report "failed" while its record is *ready*: the record holds that nothing has taken effect,
/// so anyone may send the operation afresh. A record takes a refused connection as proof that the whole attempt had no
/// effect, and also a 429 if it sends once.
fn fails_while_ready(agent: &Profile) -> bool {
    let leaves_ready = |setback| match setback {
        Setback::ConnectionError | Setback::InconclusiveLookup => true,
        Setback::Unavailable => agent.sends_once(),
        Setback::Refusal | Setback::Timeout | Setback::ServerError | Setback::Conflict => false,
    };
    agent.pin().is_some() && occasions(agent, Reaction::Fail, leaves_ready).is_some()
}

/// An SDK's first request takes effect, its response is lost, and the resend cannot connect. The record sees only that
/// last error, and wrongly concludes that nothing has happened.
fn resends_connect(agent: &Profile) -> Option<Row> {
    let pin = agent.pin()?;
    // A record that is ready pins a new key for other material arguments, and starts its key's lifetime again.
    let may_pin_again =
        changes_material_argument(agent, pin) || agent.any_rewording().retry().keys().any(|name| pin.is_material(name));
    let key_expires = agent.key != KeyScope::Keyless && agent.service.retention.is_some();

    let hides_effects = agent.client.sdk.is_some_and(|sdk| sdk.hides_effects);
    let refusal = if agent.sends_once() { "a refused connection or a 429" } else { "a refused connection" };
    (hides_effects && (may_pin_again || key_expires || fails_while_ready(agent)))
        .then(|| Row::new(AssumptionKind::ResendsConnect, format!("no resend by the SDK meets {refusal}")))
}

fn failed_is_final(agent: &Profile) -> Option<Row> {
    let clause = "no other worker runs the operation after a report of \"failed\"";
    fails_while_ready(agent).then(|| Row::new(AssumptionKind::FailedIsFinal, clause))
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
    if agent.key == KeyScope::Keyless {
        return None;
    }
    let retention = agent.service.retention?;
    let kept = retention.human();
    let Some(margin) = margin(agent, retention) else {
        let clause = format!("every retry arrives within the {kept} for which keys are kept");
        return Some(Row::with_limit(AssumptionKind::KeyRetention, retention, clause));
    };
    let clause = format!("no request takes more than {} to arrive and end, because keys last {kept}", margin.human());
    Some(Row::with_limit(AssumptionKind::RequestTime, margin, clause))
}

/// The time from the last resend of a pinned key until the service forgets it. `None` if nothing ensures such a time.
fn margin(agent: &Profile, retention: SimDuration) -> Option<SimDuration> {
    let lifetime = agent.pin().filter(|pin| !pin.sends_once())?.key_lifetime;
    // An SDK can resend until the attempt's timeout.
    let last_resend = if agent.client.sdk.is_some() { lifetime + agent.client.timeout } else { lifetime };
    (last_resend < retention).then(|| SimDuration::ms(retention.as_ms() - last_resend.as_ms()))
}

fn locking(agent: &Profile) -> Option<Row> {
    if agent.key == KeyScope::Keyless {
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
    (agent.service.is_hurt_by_crash && agent.key != KeyScope::Keyless)
        .then(|| Row::new(AssumptionKind::NoServiceCrash, clause))
}
