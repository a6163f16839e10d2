//! The fix that the Why screen describes and plays.
//!
//! A fix is a changed run and three lines of text: the change that is needed, further changes, and the condition under
//! which they work.

use retryscope_core::internal::recipe::{self, fix};
use retryscope_core::internal::spec::{HasSpec as _, Policy, RunSpec};
use retryscope_core::model::{Contract, Scenario, Strategy, Text};
use retryscope_core::trace::OutcomeKind;
use retryscope_core::trace::world::Charge;

use super::causes::History;

pub(crate) struct Fix {
    /// The three lines, joined by newlines. The second may be empty.
    pub(crate) text: String,
    /// The inputs of the run, with the fix applied.
    pub(crate) spec: RunSpec,
}

pub(crate) fn find(history: History<'_>, duplicate: Option<&Charge>) -> Option<Fix> {
    if history.trace.observed().is_some() {
        return for_recording(history, duplicate);
    }
    let fix = fix::find(history.trace.spec())?;
    // A small window leaves out the condition, so the second line has every remaining change.
    let mut rest = fix.further;
    if !fix.later.is_empty() {
        rest.push("A risk remains.".to_owned());
        rest.extend(fix.later);
    }
    let text = [&fix.needed.join(" "), &rest.join(" "), fix.condition].join("\n");
    Some(Fix { text, spec: fix.spec })
}

/// A real client's settings are unknown, so it gets the recipe itself, and a simulated client plays that.
fn for_recording(history: History<'_>, duplicate: Option<&Charge>) -> Option<Fix> {
    let recorded = history.trace.scenario();
    let pinned = Policy::recipe().strategy.clone();
    let own = &recorded.strategy;
    let strategy = Strategy { max_attempts: own.max_attempts, timeout: own.timeout, backoff: own.backoff, ..pinned };
    let fix = fix::find(&RunSpec::of(Scenario { strategy, ..recorded.clone() }).with_record())?;

    let had_one_key = duplicate.is_some_and(|duplicate| {
        duplicate.key.is_some() && history.original_of(duplicate).is_some_and(|original| original.key == duplicate.key)
    });
    let changes = [fix.needed, fix.further].concat().join(" ");
    // The simulated service stands in for one about which a recording may prove nothing.
    let condition = if history.trace.knows_contract() { fix.condition } else { "The service must honour the key." };

    let [_name, _pin, _resend, ask_a_person] = recipe::STEPS;
    let mut spec = fix.spec;
    let [action, rest, condition] = if !recorded.contract.stores_keys() && !fix.changes_service {
        ["Send once.", ask_a_person, fix.condition]
    } else if !changes.is_empty() {
        [changes.as_str(), if had_one_key { "" } else { recipe::SUMMARY }, condition]
    } else if had_one_key {
        // Both effects had the same key, so the service is at fault. The fix plays against the default service.
        let own = &spec.plain().contract;
        let standard = Contract { processing: own.processing, ledger: own.ledger.clone(), ..Contract::default() };
        let name = if standard == Contract::default() { standard.name.clone() } else { Text::new("fixed") };
        spec = spec.with(|parts| parts.plain.contract = Contract { name, ..standard });
        [
            "The service must save each key atomically with its effect, and keep it.",
            "",
            "The client had one key already.",
        ]
    } else if history.trace.worst() == OutcomeKind::FalseFailure {
        [recipe::REPORT_UNKNOWN, "", "Retry only with a pinned key."]
    } else {
        [recipe::SUMMARY, ask_a_person, condition]
    };
    Some(Fix { text: [action, rest, condition].join("\n"), spec })
}
