//! What an agent with a pinned key has to assume about refused connections. `explore` states such an assumption in its
//! verdict: "Safe, if …".
//!
//! After an unsuccessful first attempt, the key's record is in one of three states:
//!
//! | Result of the attempt | State | Meaning |
//! |---|---|---|
//! | A timeout, or an error such as a 500 | *unknown* | The request may have had an effect. |
//! | The service rejects the key or the arguments | *failed* | It had no effect, and repeating it would not help. |
//! | The connection is refused | *ready* | It had no effect, and any worker may send it again as if it were new. |
//!
//! The record's state is separate from the agent's report. An agent may report "failed" while its record is ready.
//!
//! An agent *sends once* if it knows that its service takes no keys. It cannot retry from an unknown record, so every
//! rate limit would need a person. To avoid that, this agent also marks the record as ready after a 429.
//!
//! The first two functions are each named after an assumption, and return it as a [`Row`] if the agent needs it.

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
    let sdk = agent.client.sdk?;
    let is_needed = sdk.may_resend_after_effect && is_harmed_if_wrongly_ready(agent, pin);

    let errors = if agent.sends_once() { "a refused connection or a 429" } else { "a refused connection" };
    is_needed.then(|| Row::new(AssumptionKind::ResendsConnect, format!("no resend by the SDK meets {errors}")))
}

/// Whether a record that is ready despite a charge can lead to a duplicate or a false report.
fn is_harmed_if_wrongly_ready(agent: &Profile, pin: &Pin) -> bool {
    // If the next call changes a material argument, a ready record pins a new key, which charges again.
    if agent.changes_material_argument(pin) || is_wording_material(agent, pin) {
        return true;
    }
    // The harness stops resending a key before the service's `retention` of that key ends. But a ready record counts
    // the key's age from zero again, so the harness may resend a key that the service has forgotten.
    if agent.uses_keys() && agent.service.retention.is_some() {
        return true;
    }
    reports_failed_while_ready(agent)
}

/// Whether new words would change a material argument. A model may reword a retry even if the scenario does not say so.
fn is_wording_material(agent: &Profile, pin: &Pin) -> bool {
    agent.rewording_or_default().retry_arguments().iter().any(|(argument, _new_value)| pin.is_material(argument))
}

/// Whether the agent has a record, and can report "failed" while that record is ready.
fn reports_failed_while_ready(agent: &Profile) -> bool {
    if agent.pin().is_none() {
        return false;
    }
    // A strategy says on which *occasions* the agent reports "failed": after a certain kind of bad result (a
    // `Setback`), or when no attempts are left. Can the record be ready on any of those occasions?
    #[expect(clippy::match_same_arms, reason = "each arm has its own reason")]
    occasions_for(agent, Reaction::Fail).any(|occasion| match occasion {
        // This includes a refused connection.
        Occasion::After(Setback::ConnectionError) => true,
        // The agent may look for the effect after a refused connection. An unanswered lookup does not change the
        // record.
        Occasion::After(Setback::InconclusiveLookup) => true,
        // The connection may have been refused in every attempt.
        Occasion::OutOfAttempts => true,
        // This includes a 429.
        Occasion::After(Setback::Unavailable) => agent.sends_once(),
        // Here the connection worked, and the service rejected the request. That never makes a record ready.
        Occasion::After(Setback::Refusal) => false,
        // The record becomes unknown.
        Occasion::After(Setback::Timeout | Setback::ServerError | Setback::Conflict) => false,
    })
}
