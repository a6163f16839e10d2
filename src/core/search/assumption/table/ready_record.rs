//! What an agent with a pinned key has to assume about refused connections. `explore` states such an assumption in its
//! verdict: "Safe, if …".
//!
//! A refused connection proves that a request had no effect, so the record becomes *ready*: anyone may send the
//! operation as if it were new. An agent that *sends once*, because its service takes no keys, resends only from a
//! ready record. That agent also takes a 429 as such proof, so that it can retry after a rate limit.
//!
//! Each rule is named after an assumption, and returns it as a [`Row`] if the agent is safe only under that condition.

use super::Row;
use super::reports::{Occasion, occasions_for};
use crate::model::spec::Pin;
use crate::model::strategy::Reaction;
use crate::model::strategy::habit::Setback;
use crate::search::assumption::AssumptionKind;
use crate::search::assumption::profile::Profile;

/// After refused connections, a report of "failed" is correct, and the record stays ready. If a second worker then
/// sends the operation and succeeds, that report becomes false.
pub(super) fn failed_is_final(agent: &Profile) -> Option<Row> {
    let clause = "no other worker runs the operation after a report of \"failed\"";
    reports_failed_while_ready(agent).then(|| Row::new(AssumptionKind::FailedIsFinal, clause))
}

/// Suppose that an SDK's first request charges, the response is lost, and the SDK's own resend cannot connect. The
/// record sees only that last error, and becomes ready although the customer was charged.
pub(super) fn sdk_resends_are_never_refused(agent: &Profile) -> Option<Row> {
    let pin = agent.pin()?;
    let is_needed = agent.client.sdk?.may_resend_after_effect && is_harmed_if_wrongly_ready(agent, pin);

    let errors = if agent.sends_once() { "a refused connection or a 429" } else { "a refused connection" };
    is_needed.then(|| Row::new(AssumptionKind::ResendsConnect, format!("no resend by the SDK meets {errors}")))
}

/// Whether a record that is ready despite a charge can lead to a duplicate or a false report.
fn is_harmed_if_wrongly_ready(agent: &Profile, pin: &Pin) -> bool {
    // If the next call changes a material argument, a ready record pins a new key, which charges again.
    if agent.changes_material_argument(pin) || is_wording_material(agent, pin) {
        return true;
    }
    // A ready record counts its key's age from zero again. The service does not, so it may forget the key first.
    if agent.uses_keys() && agent.service.retention.is_some() {
        return true;
    }
    reports_failed_while_ready(agent)
}

/// Whether new words would change a material argument. A model may reword a retry even if the scenario does not say so.
fn is_wording_material(agent: &Profile, pin: &Pin) -> bool {
    agent.rewording_or_default().retry().iter().any(|(argument, _new_value)| pin.is_material(argument))
}

/// Whether the agent has a record, and can report "failed" while that record is ready.
fn reports_failed_while_ready(agent: &Profile) -> bool {
    if agent.pin().is_none() {
        return false;
    }
    occasions_for(agent, Reaction::Fail).any(|occasion| match occasion {
        // Each of these can be, or follow, a refused connection, which leaves the record ready.
        Occasion::After(Setback::ConnectionError | Setback::InconclusiveLookup) | Occasion::OutOfAttempts => true,
        // `Unavailable` includes a 429.
        Occasion::After(Setback::Unavailable) => agent.sends_once(),
        // None of these leaves the record ready. `Refusal` is the service's response to a bad key or bad arguments.
        Occasion::After(Setback::Refusal | Setback::Timeout | Setback::ServerError | Setback::Conflict) => false,
    })
}
