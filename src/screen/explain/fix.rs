//! The fix that the Why screen describes and plays.
//!
//! A fix is a changed run and three lines of text: the change that is needed, further changes, and a closing remark.
//! The core finds the changes by simulation. For example, a recorded client without a key may get:
//!
//! ```text
//! Pin the key: save it and the first arguments, and resend those.
//! Ask a person if no response settles the outcome.
//! The service must honour the key.
//! ```

use retryscope_core::internal::recipe::{self, fix};
use retryscope_core::internal::spec::{HasSpec as _, Policy, RunSpec};
use retryscope_core::model::{Contract, Scenario, Strategy, Text};
use retryscope_core::trace::OutcomeKind;
use retryscope_core::trace::world::Charge;

use super::causes::{History, have_same_key};

pub(crate) struct Fix {
    /// The three lines, joined by newlines. The second may be empty.
    pub(crate) text: String,
    /// The inputs of the run, with the fix applied.
    pub(crate) spec: RunSpec,
}

impl Fix {
    fn new(spec: RunSpec, needed: &str, further: &str, closing_remark: &str) -> Self {
        Self { text: [needed, further, closing_remark].join("\n"), spec }
    }
}

/// `None` if no fix could be confirmed by simulation.
pub(crate) fn find(history: History<'_>, duplicate: Option<&Charge>) -> Option<Fix> {
    if history.trace.observed().is_some() {
        return for_recording(history, duplicate);
    }
    let simulated = fix::find(history.trace.spec())?;

    // The service may need more changes to withstand other faults. That warning goes in the second line, because a
    // small window leaves out the third.
    let mut further = simulated.further;
    if !simulated.postponed.is_empty() {
        further.push("A risk remains.".to_owned());
        further.extend(simulated.postponed);
    }
    Some(Fix::new(simulated.spec, &simulated.needed_changes.join(" "), &further.join(" "), simulated.closing_remark))
}

/// The fix for a real client, whose code is unknown. It starts from a simulated client that follows the recipe, with
/// the recorded timing, and finds the changes that even such a client would need.
fn for_recording(history: History<'_>, duplicate: Option<&Charge>) -> Option<Fix> {
    let recorded = history.trace.scenario();
    let Strategy { max_attempts, timeout, backoff, .. } = recorded.strategy;
    let strategy = Strategy { max_attempts, timeout, backoff, ..Policy::recipe().strategy.clone() };
    let simulated = fix::find(&RunSpec::from_scenario(Scenario { strategy, ..recorded.clone() }).with_record())?;

    let [_name, _pin, _resend, ask_a_person] = recipe::STEPS;

    // If the service keeps no keys, and the fix does not change that, the client must never resend.
    if !recorded.contract.stores_keys() && !simulated.changes_service {
        return Some(Fix::new(simulated.spec, "Send once.", ask_a_person, simulated.closing_remark));
    }

    let has_reused_key = duplicate.is_some_and(|duplicate| {
        history.original_of(duplicate).is_some_and(|original| have_same_key(original, duplicate))
    });
    // A recording may not show whether the real service honours keys.
    let closing_remark =
        if history.trace.knows_contract() { simulated.closing_remark } else { "The service must honour the key." };

    // If even the recipe is not enough, the other changes come first.
    let changes_beyond_recipe = [simulated.needed_changes, simulated.further].concat().join(" ");
    if !changes_beyond_recipe.is_empty() {
        let pin_the_key = if has_reused_key { "" } else { recipe::SUMMARY };
        return Some(Fix::new(simulated.spec, &changes_beyond_recipe, pin_the_key, closing_remark));
    }

    // The recipe is enough in simulation. So if both real effects had the same key, the real service is at fault.
    if has_reused_key {
        let needed = "The service must save each key atomically with its effect, and keep it.";
        return Some(Fix::new(with_standard_service(&simulated.spec), needed, "", "The client had one key already."));
    }
    // The client reported "failed", although its request took effect.
    if history.trace.worst() == OutcomeKind::FalseFailure {
        return Some(Fix::new(simulated.spec, recipe::REPORT_UNKNOWN, "", "Retry only with a pinned key."));
    }
    Some(Fix::new(simulated.spec, recipe::SUMMARY, ask_a_person, closing_remark))
}

/// The same run against the default service, which honours keys. The processing time and the initial ledger are kept.
fn with_standard_service(spec: &RunSpec) -> RunSpec {
    let recorded = &spec.base_scenario().contract;
    let standard = Contract { processing: recorded.processing, ledger: recorded.ledger.clone(), ..Contract::default() };
    let name = if standard == Contract::default() { standard.name.clone() } else { Text::new("fixed") };
    spec.with(|parts| parts.base_scenario.contract = Contract { name, ..standard })
}
