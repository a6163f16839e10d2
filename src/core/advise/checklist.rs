//! The checklist of `retryscope advise`: the steps of the fix, then the precautions for the
//! [recommended](Advice::recommended) policy.
//!
//! A precaution is listed only if it concerns this client and service. For example, "Treat a 409 for a repeated key as
//! 'already done'" needs a service that responds in that way, and a client that can send one key twice.

use super::Advice;
use super::spec::SpecAdvice;
use crate::model::contract::{InProgress, ReadPath, Repeat, StoredOutcomes};
use crate::model::spec::{HasSpec as _, PinOptions, RunSpec};
use crate::model::strategy::{KeyPolicy, Verify};
use crate::model::{Contract, Scenario};
use crate::recipe::fix::client::ClientChange;
use crate::recipe::fix::{AdviceLine, STORED_ERROR};
use crate::recipe::{self, lifetime};

/// The released form of `SpecAdvice::checklist`.
pub fn of(advice: &Advice) -> Vec<String> {
    SpecAdvice::from(advice).checklist()
}

impl SpecAdvice {
    /// The steps of the fix, followed by the precautions.
    pub fn checklist(&self) -> Vec<String> {
        let Some(changes) = self.changes() else { return self.precautions() };
        let lines = changes.client_lines().into_iter().chain(changes.service_lines());
        let steps = lines.filter_map(|line| if let AdviceLine::Step(step) = line { Some(step) } else { None });
        steps.chain(self.precautions()).collect()
    }

    /// [`Self::client_precautions`], for a user who also gets the recommended scenario as a file.
    pub fn precautions(&self) -> Vec<String> {
        let mut items = self.client_precautions();
        items.push("Commit the scenario file with the client's code, and check it in CI.".into());
        items
    }

    /// General precautions that apply to the recommended run, and that the fix does not already state.
    pub fn client_precautions(&self) -> Vec<String> {
        let run = self.recommended_spec();
        let scenario: &Scenario = run.settings();
        let Scenario { contract, strategy, .. } = scenario;
        let uses_key = uses_key(scenario);
        let mut items = record_precautions(&run);

        // These precautions apply if the same key can reach the service twice.
        let sdk_resends_key = strategy.transport.as_ref().is_some_and(|sdk| sdk.repeats_key);
        if uses_key && (sdk_resends_key || harness_may_resend_key(&run)) {
            if !self.fix_states_key_lifetime() {
                items.push(key_expiry_precaution(&run));
            }
            items.extend(repeated_key_precautions(contract).into_iter().map(String::from));
        }

        // Lookups.
        let lag = contract.reads.lag;
        if strategy.verify != Verify::None && !lag.is_zero() {
            items.push(format!("Wait {} before a lookup, because reads can be that stale.", lag.human()));
        }
        if strategy.verify == Verify::LookAlike {
            items.push("Match on more than a charge of the same customer and amount: two tasks can look alike.".into());
        }

        // Retries from outside the harness.
        let had_sdk_before_fix = self.spec().settings().strategy.transport.is_some();
        match &strategy.transport {
            Some(sdk) if sdk.repeats_key => items.push("Include SDK retries in your attempt limit and timeout.".into()),
            Some(_) => items.push("Turn off SDK and proxy retries, or make them send the same key.".into()),
            // A step of the fix already turns off the SDK's retries.
            None if had_sdk_before_fix => {}
            None => items.push("Check that no SDK or proxy retries on its own.".into()),
        }
        if needs_operation_id(&run) && is_task_given_to_another_agent(scenario) {
            let advice = "Pass the operation ID down from the caller, so that a restarted task gets the same key.";
            items.push(advice.into());
        }

        let may_ask_person = self.results().recommended_results().escalations > 0;
        if may_ask_person {
            // After a report of "unknown", a person searches the ledger, and needs to know what to look for.
            let sought_charge = "a charge of the same customer and amount since the first request";
            let key_suffix = if uses_key { ", and its key" } else { "" };
            items.push(format!("Tell the person who decides what to look for: {sought_charge}{key_suffix}."));
        }

        items.iter().map(|item| scenario.task.effect().substitute_nouns(item)).collect()
    }

    fn fix_states_key_lifetime(&self) -> bool {
        let Some(changes) = self.changes() else { return false };
        changes.client_changes().iter().any(|change| matches!(change, ClientChange::ShortenKeyLifetime(_)))
    }
}

/// Whether the client sends a key, and the service stores it.
fn uses_key(scenario: &Scenario) -> bool {
    scenario.contract.stores_keys() && scenario.strategy.key != KeyPolicy::None
}

/// A key that belongs to the whole operation, not to one attempt, needs an ID for that operation.
fn needs_operation_id(run: &RunSpec) -> bool {
    let scenario = run.settings();
    run.key_source().pin_options().is_some() || (uses_key(scenario) && scenario.strategy.key != KeyPolicy::PerAttempt)
}

/// How to set up the record that pins the key.
fn record_precautions(run: &RunSpec) -> Vec<String> {
    let [name_the_operation, pin_the_key, ..] = recipe::STEPS;
    match run.key_source().pin_options() {
        // If the user lists no material arguments, all are material, even a description that the model rewords.
        Some(PinOptions { material: None, .. }) if harness_may_resend_key(run) => vec![
            name_the_operation.into(),
            "State the material arguments, or every reworded retry goes to a person.".into(),
        ],
        // The key is already pinned, so that step is left out. A run cannot show where the real ID comes from, so the
        // naming step stays.
        Some(_) => vec![name_the_operation.into()],
        None if needs_operation_id(run) => vec![name_the_operation.into(), pin_the_key.into()],
        // The service stores no key that spans attempts, so neither step applies.
        None => Vec::new(),
    }
}

/// Whether the harness can send the operation again without making a new key for each attempt.
fn harness_may_resend_key(run: &RunSpec) -> bool {
    let strategy = &run.settings().strategy;
    if strategy.key == KeyPolicy::PerAttempt {
        return false;
    }
    // If a pinned key is set to be sent only once, its record blocks a resend after a timeout.
    if run.key_source().pin_options().is_some_and(PinOptions::sends_once) {
        return false;
    }

    let retries = strategy.max_attempts.get() > 1;
    let restarts_after_crash = strategy.crash.is_some();
    retries || restarts_after_crash || is_task_given_to_another_agent(run.settings())
}

/// A queue or a workflow that starts a task again appears in a scenario as several agents with the same task.
fn is_task_given_to_another_agent(scenario: &Scenario) -> bool {
    let distinct_tasks = scenario.tasks();
    !scenario.others.is_empty() && distinct_tasks.len() == 1
}

/// When to stop resending. If the service keeps keys for 24 h, that is after 23 h, so that the last request has an hour
/// to arrive. If a pinned key's own time limit for resends (`key_lifetime`) is shorter, that applies instead.
fn key_expiry_precaution(run: &RunSpec) -> String {
    let Some(longest_safe) = lifetime::longest_safe_resend_period(run) else {
        // The scenario keeps keys forever, which few real services do.
        return "Find out how long the service keeps a key, and stop resending well before it expires.".to_owned();
    };
    let lifetime = match run.key_source().pin_options() {
        Some(pin) => pin.key_lifetime.min(longest_safe),
        None => longest_safe,
    };
    if lifetime.is_zero() {
        return "Do not resend: the key can expire before the request arrives.".to_owned();
    }
    format!("Stop resending {} after the first request, before the key expires.", lifetime.human())
}

/// How to handle this service's reactions to a key that it has seen before.
fn repeated_key_precautions(contract: &Contract) -> Vec<&'static str> {
    let mut items = Vec::new();
    if contract.in_progress == InProgress::Conflict {
        items.push("Treat a 409 during the first request as \"in progress\", not as a failure.");
    }
    if contract.in_progress == InProgress::BothRun {
        items.push("Do not retry while the first request may still be running: the service would process both.");
    }
    if contract.repeat == Repeat::Conflict {
        items.push(if contract.reads.path == ReadPath::Works {
            "Treat a 409 for a repeated key as \"already done\", and look the charge up."
        } else {
            "Treat a 409 for a repeated key as \"already done\"."
        });
    }
    if contract.stores == StoredOutcomes::Everything {
        // The service replays errors too, so a resend cannot recover from an error.
        items.push(STORED_ERROR);
    }
    items
}
