//! Finds the failures of a probed service that no simulated run reproduces.
//!
//! The probe describes a service as a [`Contract`], and lists in `source.unsaid` what no field can express. Such a *note*
//! is a check's name, a colon and one of the texts below. For example, a duplicate in `history` shows that a key does not
//! always prevent a second effect, although every simulated resend is harmless. So no search can approve a resend.

use super::assumption::resends_key;
use crate::model::contract::KeyRecording;
use crate::model::spec::RunSpec;
use crate::model::{Contract, SimDuration, Text};

// Saved files contain these texts, so they must never be reworded.
/// A failure for which a contract has no field.
pub const INEXPRESSIBLE: &str = "failed in a way that a contract cannot express";
/// A failure that a simulated crash of the service resembles.
pub const LIKE_CRASH: &str = "failed; approximated as a service crash, which explore injects by default";
/// A lock whose end the probe has not seen. The key may be freed later, although its effect was made.
pub const STILL_LOCKED: &str = "a key was still locked when the probe stopped waiting";
/// The wait follows, as in ` of 10m`. If it does not, the contract's retention is that wait.
const EXPIRED: &str = "keys may expire sooner than the tested wait";

/// The text for a key that has expired within this time.
pub fn expired_within(wait: SimDuration) -> String {
    format!("{EXPIRED} of {wait}")
}

/// The sentence that names the probe's findings, if the simulation does not cover them.
pub(crate) fn probe_request(run: &RunSpec) -> Option<String> {
    let checks = match unsimulated_checks(&run.settings().contract).as_slice() {
        [] => return None,
        [check] => format!("check {check}"),
        checks => format!("checks {}", checks.join(", ")),
    };
    Some(format!(
        "The simulation does not cover what the probe found in its {checks}. Send once until a new probe passes there."
    ))
}

/// The same, if the client or its SDK can resend a key. No search can then approve the client.
pub fn doubt_from_probe(run: &RunSpec) -> Option<String> {
    let mut agents = run.settings().all_agent_settings();
    let sdk_resends = agents.any(|(_, strategy, _)| strategy.transport.is_some());
    probe_request(run).filter(|_| sdk_resends || resends_key(run))
}

/// The checks whose failure the simulation does not cover.
pub(crate) fn unsimulated_checks(contract: &Contract) -> Vec<&str> {
    let notes = contract.source.iter().flat_map(|source| &source.unsaid);
    let notes = notes.filter_map(|note| note.split_once(": "));
    notes.filter(|(_, text)| is_unsimulated(text, contract)).map(|(check, _)| check).collect()
}

fn is_unsimulated(text: &str, contract: &Contract) -> bool {
    match text {
        INEXPRESSIBLE | STILL_LOCKED => true,
        // A simulated crash leaves such a key locked for ever, which does no harm. A real lock may expire.
        LIKE_CRASH => contract.recorded == KeyRecording::Before && !contract.can_replay_missing_effect(),
        _ => text.strip_prefix(EXPIRED).is_some_and(|wait| contract.stores_keys() && outlasts(contract, wait)),
    }
}

/// Whether the contract keeps keys for longer than the probe has seen one last. `wait` is the end of the note.
fn outlasts(contract: &Contract, wait: &str) -> bool {
    let Some(retention) = contract.retention.limit() else { return true };
    let wait = wait.strip_prefix(" of ").and_then(|wait| wait.parse::<SimDuration>().ok());
    wait.is_some_and(|wait| retention > wait)
}

/// Rewrites the notes whose meaning depends on a field of `before`, so that no answer can hide them.
pub(crate) fn keep_despite_answer(answered: &mut Contract, before: &Contract) {
    for note in answered.source.iter_mut().flat_map(|source| &mut source.unsaid) {
        let Some((check, text)) = note.split_once(": ") else { continue };
        let lasting_text = match (text, before.retention.limit()) {
            (EXPIRED, Some(wait)) => expired_within(wait),
            (EXPIRED | LIKE_CRASH, _) if is_unsimulated(text, before) => INEXPRESSIBLE.to_owned(),
            _ => continue,
        };
        *note = Text::new(&format!("{check}: {lasting_text}"));
    }
}
