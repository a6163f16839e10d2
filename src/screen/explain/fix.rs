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

use super::causes::{RunHistory, have_same_key};

pub(crate) struct Fix {
    /// The three lines, joined by newlines. The second may be empty.
    pub(crate) text: String,
    /// The inputs of the run, with the fix applied.
    pub(crate) spec: RunSpec,
}

/// The three lines of a fix.
#[derive(Clone, Copy)]
struct FixText<'a> {
    needed_change: &'a str,
    further_changes: &'a str,
    closing_remark: &'a str,
}

impl Fix {
    fn new(spec: RunSpec, text: FixText<'_>) -> Self {
        Self { text: [text.needed_change, text.further_changes, text.closing_remark].join("\n"), spec }
    }
}

/// `None` if no fix could be confirmed by simulation.
pub(crate) fn find(history: RunHistory<'_>, duplicate: Option<&Charge>) -> Option<Fix> {
    if history.trace.observed().is_some() {
        return for_recording(history, duplicate);
    }
    let simulated = fix::find(history.trace.spec())?;

    // If changing the client is enough for this run, changes to the service are *postponed*. The service may still need
    // them to withstand other faults. That warning goes in the second line, because a small window leaves out the
    // third.
    let mut further = simulated.precautionary_changes;
    if !simulated.postponed_changes.is_empty() {
        further.push("A risk remains.".to_owned());
        further.extend(simulated.postponed_changes);
    }
    let text = FixText {
        needed_change: &simulated.needed_changes.join(" "),
        further_changes: &further.join(" "),
        closing_remark: simulated.closing_remark,
    };
    Some(Fix::new(simulated.spec, text))
}

/// The fix for a real client, whose code is unknown. It starts from a simulated client that follows the recipe, with
/// the recorded timing, and finds the changes that even such a client would need.
///
/// | First case that applies | Needed change |
/// |---|---|
/// | The service stores no keys, and the fix leaves the service alone. | Send once. |
/// | Even the simulated client needs changes. | Those changes |
/// | The duplicate had the same key as the original. | The service must save each key with its effect. |
/// | The outcome is a false failure. | Report "unknown". |
/// | Otherwise | Pin the key. |
fn for_recording(history: RunHistory<'_>, duplicate: Option<&Charge>) -> Option<Fix> {
    let recorded = history.trace.scenario();
    let Strategy { max_attempts, timeout, backoff, .. } = recorded.strategy;
    let strategy = Strategy { max_attempts, timeout, backoff, ..Policy::pinned_key_preset().strategy.clone() };
    // A `Scenario` cannot say that its key is pinned.
    let run_with_recipe = RunSpec::from_scenario(Scenario { strategy, ..recorded.clone() }).with_pinned_key();
    let simulated = fix::find(&run_with_recipe)?;

    let pin_the_key = recipe::PINNING_SUMMARY;
    let [.., ask_a_person] = recipe::STEPS;

    // If the service keeps no keys, and the fix does not change that, the client must never resend.
    if !recorded.contract.stores_keys() && !simulated.changes_service {
        let text = FixText {
            needed_change: "Send once.",
            further_changes: ask_a_person,
            closing_remark: simulated.closing_remark,
        };
        return Some(Fix::new(simulated.spec, text));
    }

    let both_effects_had_same_key = duplicate.is_some_and(|duplicate| {
        history.earlier_effect_to_compare(duplicate).is_some_and(|original| have_same_key(original, duplicate))
    });
    // A recording may not show whether the real service honours keys.
    let closing_remark =
        if history.trace.knows_contract() { simulated.closing_remark } else { "The service must honour the key." };

    // If even the recipe is not enough, the other changes come first.
    let changes_beyond_recipe = [simulated.needed_changes, simulated.precautionary_changes].concat().join(" ");
    if !changes_beyond_recipe.is_empty() {
        // A client that already resends its key need not be told to pin it.
        let further_changes = if both_effects_had_same_key { "" } else { pin_the_key };
        let text = FixText { needed_change: &changes_beyond_recipe, further_changes, closing_remark };
        return Some(Fix::new(simulated.spec, text));
    }

    // In the simulation, resending the key prevents the duplicate. If the real client resent its key and still got a
    // duplicate, the real service is at fault.
    if both_effects_had_same_key {
        let text = FixText {
            needed_change: "The service must save each key atomically with its effect, and keep it.",
            further_changes: "",
            closing_remark: "The client had one key already.",
        };
        return Some(Fix::new(with_standard_service(&simulated.spec), text));
    }

    let text = if history.trace.worst() == OutcomeKind::FalseFailure {
        // The client reported "failed", although its request took effect.
        FixText {
            needed_change: recipe::REPORT_UNKNOWN,
            further_changes: "",
            closing_remark: "Retry only with a pinned key.",
        }
    } else {
        FixText { needed_change: pin_the_key, further_changes: ask_a_person, closing_remark }
    };
    Some(Fix::new(simulated.spec, text))
}

/// The same run against the default service, which honours keys. The processing time and the initial ledger are kept.
fn with_standard_service(spec: &RunSpec) -> RunSpec {
    let recorded = &spec.base_scenario().contract;
    let standard = Contract { processing: recorded.processing, ledger: recorded.ledger.clone(), ..Contract::default() };
    let name = if standard == Contract::default() { standard.name.clone() } else { Text::new("fixed") };
    spec.edited(|parts| parts.base_scenario.contract = Contract { name, ..standard })
}
