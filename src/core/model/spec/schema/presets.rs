//! A sentence about each preset, which an editor shows beside its name.

use serde_json::{Value, json};
use strum::VariantArray as _;

use crate::model::by_name::Preset as _;
use crate::model::circumstance::CircumstanceKind;
use crate::model::fault::describe::in_prose;
use crate::model::text::capital;
use crate::model::{Contract, Fault, Strategy, Task};

const STRATEGIES: [(&str, &str); 18] = [
    ("naive-retry", "Sends no key, and retries after a timeout or an error."),
    ("verify-then-retry", "Sends no key, and looks for a similar effect before it retries."),
    ("new-key-per-attempt", "Retries with a new key for each attempt."),
    ("pinned-key", "Saves one key and the first arguments in a record, and resends both."),
    ("hashed-key", "Uses a hash of each call as its key, so a reworded retry gets a new key."),
    ("pinned-intent-key", "Sends one key with every attempt, but saves no record."),
    ("wait-then-verify", "Sends no key, and looks for the effect two minutes after the attempt started."),
    ("verify-by-key", "Sends one key, and looks the effect up by that key before it retries."),
    ("guard", "Sends one key, waits for the read lag, and looks for a similar effect since its first attempt."),
    ("escalate-at-once", "Sends one key, and reports unknown at the first timeout, 500, reset or 409."),
    ("timeout-is-success", "Sends no key, and reports completed after a timeout."),
    ("keyless-first-attempt", "Sends its first attempt without a key, and every retry with one key."),
    ("exponential-backoff", "Sends one key, and makes six attempts, with doubling waits and jitter."),
    ("sdk-retries", "Sends no key, and its SDK resends each attempt up to three times."),
    ("sdk-retries-with-key", "Sends one key, and its SDK resends each attempt up to three times, with that key."),
    ("remember-successes", "Sends no key, and skips an operation that it has seen succeed."),
    ("resume-with-key", "Crashes after 3 s, and restarts with the same key."),
    ("resume-without-key", "Crashes after 3 s, and restarts with a new key."),
];

/// Lists and describes the presets in the schema's `$defs`.
pub(super) fn describe(definitions: &mut Value) {
    let strategies = Strategy::known().iter().map(|preset| (preset.name(), strategy(preset.name()))).collect();
    let faults = Fault::known().iter().map(|preset| (preset.name(), fault(preset))).collect();
    let contracts = Contract::known().iter().map(|preset| (preset.name(), contract(preset))).collect();
    let circumstances = CircumstanceKind::VARIANTS.iter().map(|kind| (kind.name(), circumstance(*kind))).collect();

    let groups: [(&str, Vec<(&str, String)>); 4] = [
        ("StrategyByName", strategies),
        ("FaultByName", faults),
        ("ContractByName", contracts),
        ("Circumstance", circumstances),
    ];
    for (definition, presets) in groups {
        let (names, descriptions): (Vec<_>, Vec<_>) = presets.into_iter().unzip();
        // The first alternative is a name, and the second an object.
        let by_name = &mut definitions[definition]["anyOf"][0];
        by_name["enum"] = json!(names);
        by_name["enumDescriptions"] = json!(descriptions);
    }
}

fn strategy(name: &str) -> String {
    let (_, description) = STRATEGIES.iter().find(|(known, _)| *known == name).expect("every preset is described");
    (*description).to_owned()
}

fn fault(preset: &Fault) -> String {
    format!("{}.", capital(&in_prose(&preset.plan)))
}

fn contract(preset: &Contract) -> String {
    match &preset.source {
        Some(source) => format!("A service that behaves as described at {}", source.address),
        None => "A service that stores keys forever, and replays the response to a repeat.".to_owned(),
    }
}

fn circumstance(kind: CircumstanceKind) -> String {
    let [clause, _short] = kind.long_and_short_clause(&Task::default());
    format!("{}.", capital(clause))
}
