//! A contract as the pseudocode of a request handler, and the line that the latest request has reached.
//!
//! For example, here is a service that honours keys, with the [`ServiceLineId`] of each line:
//!
//! ```text
//! seen = keys.claim(key)  # atomic                 FindKey
//! if seen with other args: return 422              Mismatch
//! if seen.running: return 409                      InProgress
//! if seen.done: return seen.response  # replay     Replay
//! in one transaction:                              Transaction
//!   response = ledger.add(args)                    Effect
//!   keys.save(key, response)                       Save
//! return response                                  Respond
//! ```

use retryscope_core::model::contract::{
    InProgress, KeyRecording, Keys, Mismatch, Repeat, StoredOutcomes, UnfinishedKey,
};
use retryscope_core::model::{Contract, SimDuration, Time};
use retryscope_core::trace::event::{agent_event, any_event, attempt_event, wire_event};
use retryscope_core::trace::split::Survivor;
use retryscope_core::trace::{EventKind, Refusal, Trace};

use super::Statement;

/// How many of the service's latest actions are read, which keeps the cost of a frame independent of the run's length.
const ACTIONS_SEARCHED: usize = 16;

/// The role of a line, in the order of the listing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ServiceLineId {
    /// Refuses a request for having a key, or for having none.
    Validate,
    FindKey,
    Mismatch,
    InProgress,
    Replay,
    /// Saves the key in a commit of its own, before the effect.
    SaveFirst,
    Transaction,
    Effect,
    Save,
    Respond,
}

pub(super) fn listing(contract: &Contract) -> Vec<Statement<ServiceLineId>> {
    let mut lines = Vec::new();
    match contract.keys {
        Keys::Required => lines.push(line(ServiceLineId::Validate, "if not key: return 400")),
        Keys::Refused => lines.push(line(ServiceLineId::Validate, "if key: return 400")),
        Keys::Stored | Keys::Ignored => {}
    }
    if contract.stores_keys() {
        lines.extend(key_checks(contract));
        lines.extend(effect_and_key(contract));
    } else {
        lines.push(line(ServiceLineId::Effect, &effect_statement(contract)));
    }
    lines.push(line(ServiceLineId::Respond, "return response"));
    lines
}

fn line(id: ServiceLineId, text: &str) -> Statement<ServiceLineId> {
    Statement { id, text: text.to_owned(), flaw: None, is_hidden_first: false }
}

/// An optional argument, such as `, ttl=24h`.
fn duration_argument(name: &str, limit: Option<SimDuration>) -> String {
    limit.map_or_default(|limit| format!(", {name}={}", limit.human().replace(' ', "")))
}

/// The lines that recognise a repeat.
fn key_checks(contract: &Contract) -> Vec<Statement<ServiceLineId>> {
    let ttl = duration_argument("ttl", contract.retention.limit());
    let lock = duration_argument("lock", contract.lock.limit());
    let mut lines = vec![if contract.locks_keys() {
        line(ServiceLineId::FindKey, &format!("seen = keys.claim(key{ttl}{lock})  # atomic"))
    } else {
        line(ServiceLineId::FindKey, &format!("seen = keys.get(key{ttl})"))
    }];
    if contract.mismatch == Mismatch::Refuse {
        lines.push(line(ServiceLineId::Mismatch, "if seen with other args: return 422"));
    }
    match contract.in_progress {
        InProgress::Conflict => lines.push(line(ServiceLineId::InProgress, "if seen.running: return 409")),
        InProgress::Wait => lines.push(line(ServiceLineId::InProgress, "if seen.running: seen.wait()")),
        InProgress::BothRun => {}
    }
    lines.push(match contract.repeat {
        Repeat::Replay => line(ServiceLineId::Replay, "if seen.done: return seen.response  # replay"),
        Repeat::Conflict => line(ServiceLineId::Replay, "if seen.done: return 409"),
    });
    lines
}

fn effect_statement(contract: &Contract) -> String {
    let duration =
        if contract.processing.is_zero() { String::new() } else { format!("  # {}", contract.processing.human()) };
    format!("response = ledger.add(args){duration}")
}

/// The lines that commit the effect and save the key. Their order matters if the service crashes or fails.
fn effect_and_key(contract: &Contract) -> Vec<Statement<ServiceLineId>> {
    let effect = effect_statement(contract);
    let save = match contract.stores {
        StoredOutcomes::Successes => "keys.save(key, response)",
        StoredOutcomes::Everything => "keys.save(key, response or error)",
    };
    match contract.recorded {
        KeyRecording::WithEffect => vec![
            line(ServiceLineId::Transaction, "in one transaction:"),
            line(ServiceLineId::Effect, &format!("  {effect}")),
            line(ServiceLineId::Save, &format!("  {save}")),
        ],
        KeyRecording::After => vec![line(ServiceLineId::Effect, &effect), line(ServiceLineId::Save, save)],
        KeyRecording::Before => {
            let early = match contract.unfinished {
                UnfinishedKey::InProgress => "keys.save(key, running)",
                UnfinishedKey::Success => "keys.save(key, done)",
            };
            vec![
                line(ServiceLineId::SaveFirst, early),
                line(ServiceLineId::Effect, &effect),
                line(ServiceLineId::Save, save),
            ]
        }
    }
}

/// The line that decided the latest request, or at which that request waits. `None` if the request did not reach the
/// handler.
pub(super) fn current_line(trace: &Trace, now: Time) -> Option<ServiceLineId> {
    let actions = trace.service_actions(now).iter().rev().take(ACTIONS_SEARCHED);
    let mut events = actions.filter_map(|action| action.event(trace));
    // Lookups do not run this handler.
    let latest = events.find(|event| !matches!(event.what, any_event!(Read | ReadFailed)))?;

    // If the service stops between the effect and the key, point at the missed save.
    if trace.split_by(latest).is_some_and(|split| split.survivor == Survivor::Effect) {
        return Some(ServiceLineId::Save);
    }
    match latest.what {
        EventKind::Refused { refusal: Refusal::KeyMissing | Refusal::KeysUnsupported, .. } => {
            Some(ServiceLineId::Validate)
        }
        EventKind::Refused { refusal: Refusal::KeyReused, .. } => Some(ServiceLineId::Mismatch),
        EventKind::Refused { refusal: Refusal::InProgress, .. } | EventKind::Held { .. } => {
            Some(ServiceLineId::InProgress)
        }
        EventKind::Refused { refusal: Refusal::AlreadyUsed, .. }
        | EventKind::Replayed { .. }
        | EventKind::Failed { replayed: true, .. } => Some(ServiceLineId::Replay),
        any_event!(Began | Committed | Failed | ServiceCrashed) => Some(ServiceLineId::Effect),
        // The listing has no line for any other refusal or event.
        any_event!(Refused | DroppedInOutage | Read | ReadFailed | ChargeExisted | Ended)
        | attempt_event!()
        | agent_event!()
        | wire_event!() => None,
    }
}

#[cfg(test)]
mod tests {
    use retryscope_core::model::by_name::Preset as _;
    use retryscope_core::model::{Fault, Scenario, Strategy, json};
    use retryscope_core::sim::simulate;

    use super::*;

    #[test]
    fn the_highlighted_line_does_what_the_simulator_did() {
        let custom = [
            r#"{"inProgress": "both-run", "processing": "40s"}"#,
            r#"{"inProgress": "wait", "processing": "40s", "lock": "35s"}"#,
            r#"{"processing": "40s"}"#,
            r#"{"recorded": "after"}"#,
            r#"{"recorded": "before"}"#,
            r#"{"recorded": "before", "unfinished": "success"}"#,
            r#"{"keys": "refused"}"#,
        ];
        let mut checked = 0;
        for contract in Contract::all().into_iter().chain(custom.map(|text| json::from_str(text).unwrap())) {
            let lines = listing(&contract);
            assert!(lines.is_sorted_by(|a, b| a.id < b.id), "{lines:?}");
            let runs = Fault::all()
                .into_iter()
                .flat_map(|fault| Strategy::presets().map(|strategy| (strategy, fault.clone())));
            for (strategy, fault) in runs {
                let trace =
                    simulate(&Scenario { contract: contract.clone(), ..Scenario::new(strategy, fault) }).unwrap();
                let actions = trace.service_actions(trace.end());
                // Check the last action of each instant.
                for action in actions.chunk_by(|a, b| a.at == b.at).filter_map(<[_]>::last) {
                    let expected = match action.event(&trace).unwrap().what {
                        any_event!(Committed | Began) => "ledger.add",
                        EventKind::Replayed { .. } => "return seen.response",
                        EventKind::Held { .. } => "wait()",
                        EventKind::Refused { refusal: Refusal::InProgress | Refusal::AlreadyUsed, .. } => "return 409",
                        EventKind::Refused { refusal: Refusal::KeyMissing | Refusal::KeysUnsupported, .. } => {
                            "return 400"
                        }
                        _ => continue,
                    };
                    let line = lines.iter().find(|line| Some(line.id) == current_line(&trace, action.at)).unwrap();
                    assert!(line.text.contains(expected), "{line:?} under {contract:?}");
                    checked += 1;
                }
            }
        }
        assert!(checked > 1_000, "{checked}");
    }
}
