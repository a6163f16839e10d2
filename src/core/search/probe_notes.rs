//! Finds what the simulation of a probed service does not cover.
//!
//! The probe describes a service as a [`Contract`], and lists in its [notes](Note) what no field can express. For example,
//! a duplicate in `history` shows that a key does not always prevent a second effect, although every simulated resend is
//! harmless. So no search can approve a resend.

use super::assumption::resends_key;
use crate::model::Contract;
use crate::model::contract::{KeyRecording, Note, ProbeFinding, StoredOutcomes};
use crate::model::spec::RunSpec;

/// The probe's check that makes the service's handler fail, and then retries.
const AFTER_ERROR: &str = "after-error";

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
    probe_request(run).filter(|_| can_resend(run))
}

/// The checks whose failure the simulation does not cover.
pub(crate) fn unsimulated_checks(contract: &Contract) -> Vec<&str> {
    contract.notes().iter().filter_map(|note| unsimulated_check(note, contract)).collect()
}

fn unsimulated_check<'a>(note: &'a Note, contract: &Contract) -> Option<&'a str> {
    let Note::Probe { check, finding } = note else { return None };
    let is_unsimulated = match *finding {
        ProbeFinding::Inexpressible | ProbeFinding::StillLocked | ProbeFinding::Expired(None) => true,
        ProbeFinding::Expired(Some(wait)) => {
            contract.stores_keys() && contract.retention.limit().is_none_or(|retention| retention > wait)
        }
        ProbeFinding::LikeCrash | ProbeFinding::AssumedToPass => false,
    };
    is_unsimulated.then_some(check)
}

/// The notes that still hold after a simulated change to the service, because only a new probe can remove them.
pub(crate) fn lasting_notes(contract: &Contract) -> Vec<Note> {
    let is_lasting = |note: &&Note| unsimulated_check(note, contract).is_some() || leaves_error_unmeasured(note);
    contract.notes().iter().filter(is_lasting).cloned().collect()
}

/// Whether the client relies on the service to keep a key if an error follows the effect. The simulation assumes that of
/// a service that claims a key first, and of one at which the probe has not measured it.
pub(crate) fn relies_on_key_after_error(run: &RunSpec) -> bool {
    let contract = &run.settings().contract;
    let is_claimed_first = contract.recorded == KeyRecording::Before && contract.stores == StoredOutcomes::Successes;
    (contract.stores_keys() && is_claimed_first && resends_key(run)) || resends_after_unmeasured_error(run)
}

/// Whether the client resends to a probed service, although the probe has seen no error after an effect there.
pub(crate) fn resends_after_unmeasured_error(run: &RunSpec) -> bool {
    let contract = &run.settings().contract;
    // A service that records its keys after the effect is simulated as one that frees them.
    let is_assumed_to_keep_key = contract.stores_keys() && contract.recorded != KeyRecording::After;
    is_assumed_to_keep_key && contract.notes().iter().any(leaves_error_unmeasured) && can_resend(run)
}

fn leaves_error_unmeasured(note: &Note) -> bool {
    matches!(note, Note::Probe { check, finding: ProbeFinding::AssumedToPass } if check.as_str() == AFTER_ERROR)
}

fn can_resend(run: &RunSpec) -> bool {
    let mut agents = run.settings().all_agent_settings();
    agents.any(|(_, strategy, _)| strategy.transport.is_some()) || resends_key(run)
}
