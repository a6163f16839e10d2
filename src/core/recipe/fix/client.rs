//! The changes that bring a retry policy in line with the recipe. Each is a sentence of advice and an edit.
//!
//! [`recipe()`] lists every change that could apply, makes each in turn, and keeps those that altered the policy. For
//! example, `DropLookAlike` is kept for `verify-then-retry`, but not for `naive-retry`, which has no lookup to drop.
//!
//! The harness saves a pinned key in a *record*, and may resend it during the key's *lifetime*. The service decides
//! which form of the recipe is possible. With a timeout of 30 s:
//!
//! | The service keeps keys | Lifetime | The client |
//! |---|---|---|
//! | for 5 min | 270 s | resends the key, and reports unknown after the lifetime |
//! | for 20 s, or not at all | 0 s | sends once, because a resend could take effect again |
//!
//! A *material* argument, such as the amount, makes a call another operation if it changes. A strategy's `drift` lists
//! the arguments that change in a retry, and its `transport` is an SDK that resends on its own.

use serde_json::Value;

use super::guess::GuessCorrection;
use super::person;
use crate::model::circumstance::Rewording;
use crate::model::spec::{KeySource, Parts, Pin, RunSpec};
use crate::model::strategy::{KeyPolicy, OnExhausted, Reaction, SuccessCache, Survival, Verify};
use crate::model::{SimDuration, Strategy, Task};
use crate::recipe::{self, lifetime};

/// The least timeout that is advised for a service which is too slow for the client's own.
const LONG_TIMEOUT: SimDuration = SimDuration::secs(120);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ClientChange {
    PinKey,
    /// Pins the key with a lifetime of zero.
    SendOnce,
    /// Shortens the lifetime to this, so that the last resend arrives before the service forgets the key.
    ShortenLifetime(SimDuration),
    /// Ends [`Self::SendOnce`] with this lifetime, once the service has changed.
    Resend(SimDuration),
    /// Raises the timeout to this, because even a request without faults outlasts the current one.
    RaiseTimeout(SimDuration),
    /// Stops a retry from changing a material argument. A pinned key is not enough: if a call for $49 cannot connect,
    /// nothing has taken effect, so the record accepts a retry for $99 as a correction.
    KeepArguments,
    /// Takes the model's own words, such as a description, out of the material arguments of a key that is pinned.
    StateMaterial,
    RepeatKeyInSdk,
    TurnOffSdk,
    DropArgumentCache,
    /// Removes a lookup that compares arguments, because it can find another task's effect.
    DropLookAlike,
    DropLookupByKey,
    /// Replaces a report that guesses the outcome of an unsettled attempt.
    StopGuessing(GuessCorrection),
    /// To *escalate* is to report unknown and ask a person.
    EscalateFailedLookup,
    /// Reports "failed" instead of retrying, if the service refuses the key or the arguments.
    StopIfRefused,
    /// Reports "failed" instead of "completed" after such a refusal.
    ReportRefusal,
    EscalateAtEnd,
    /// Makes a person wait this long, because they now read the ledger before the slowest request has taken effect.
    LetPersonWait(SimDuration),
}

/// The parts of the recipe that any agent lacks, for the service as it is.
pub(crate) fn recipe(run: &RunSpec) -> Vec<ClientChange> {
    let timeout_change = needed_timeout(run).map(ClientChange::RaiseTimeout);
    // Raise the timeout first, because the lifetime must end at least one timeout before the service forgets the key.
    let with_timeout = with_changes(run, timeout_change.as_slice());

    let mut changes = match lifetime::longest(&with_timeout) {
        Some(SimDuration::ZERO) => recipe_for_sending_once(run),
        longest => recipe_for_resending(&with_timeout, longest),
    };
    changes.extend(timeout_change);

    if run.person_waits().is_some() {
        let changed_run = with_changes(run, &changes);
        changes.extend(person::needed_wait(&changed_run).map(ClientChange::LetPersonWait));
    }
    changes
}

/// [`recipe()`], plus two changes for the safety check, which tries many faults besides the file's own:
///
/// - The check makes a first request fail, after which a retry could charge another amount: `KeepArguments`.
/// - The check has slower requests than the file, so its `LetPersonWait` replaces the one for the file's fault.
pub(super) fn recipe_for_check(run: &RunSpec) -> Vec<ClientChange> {
    let mut changes = recipe(run);
    changes.extend(without_no_ops(run, vec![ClientChange::KeepArguments]));
    let changed_run = with_changes(run, &changes);
    if let Some(wait) = person::wait_for_check(&changed_run) {
        changes.retain(|change| !matches!(change, ClientChange::LetPersonWait(_)));
        changes.push(ClientChange::LetPersonWait(wait));
    }
    changes
}

/// `None` if every agent waits long enough for a request without faults.
fn needed_timeout(run: &RunSpec) -> Option<SimDuration> {
    let processing = run.settings().contract.processing;
    let latency = run.settings().network.latency;
    let round_trip = processing + latency + latency;
    // A file cannot state a timeout above `MAX`, so no timeout would help with a longer round trip.
    if round_trip > SimDuration::MAX {
        return None;
    }

    let times_out = strategies(run).any(|strategy| {
        strategy.timeout < round_trip || strategy.transport.as_ref().is_some_and(|sdk| sdk.timeout < round_trip)
    });
    if !times_out {
        return None;
    }

    // With a short latency, 45 s of work gets a timeout of 120 s, and 100 s of work gets 200 s.
    let twice_the_work = processing + processing;
    let advised = LONG_TIMEOUT.max(twice_the_work).max(round_trip);
    Some(advised.min(SimDuration::MAX))
}

/// The recipe for a service that keeps keys long enough for a resend. `lifetime` is `None` if they never expire.
fn recipe_for_resending(run: &RunSpec, lifetime: Option<SimDuration>) -> Vec<ClientChange> {
    use ClientChange::{EscalateAtEnd, PinKey, RepeatKeyInSdk, ShortenLifetime, StateMaterial, StopIfRefused};
    let mut changes = vec![PinKey];
    changes.extend(lifetime.map(ShortenLifetime));
    changes.extend([StateMaterial, RepeatKeyInSdk]);

    let pinned = with_changes(run, &changes);
    changes.extend(changes_for_honest_reports(&pinned));
    // Resending a refused request does no harm, so a client that has its key already may go on doing that.
    if !sends_stable_keys(run) {
        changes.push(StopIfRefused);
    }
    changes.push(EscalateAtEnd);
    without_no_ops(run, changes)
}

/// The recipe for a service that takes no keys, or forgets them too soon.
pub(super) fn recipe_for_sending_once(run: &RunSpec) -> Vec<ClientChange> {
    let changes = [vec![ClientChange::SendOnce], safeguards_for_sending_once(run), vec![ClientChange::EscalateAtEnd]];
    without_no_ops(run, changes.concat())
}

/// The changes without which a client that sends once could still repeat a request, or report falsely.
fn safeguards_for_sending_once(run: &RunSpec) -> Vec<ClientChange> {
    use ClientChange::{DropLookupByKey, EscalateFailedLookup, TurnOffSdk};
    let mut changes = vec![TurnOffSdk, DropLookupByKey];
    let pinned = run.with(|parts| ClientChange::SendOnce.apply(parts));
    // `EscalateFailedLookup` applies only to a lookup by key, which `DropLookupByKey` has removed.
    changes.extend(changes_for_honest_reports(&pinned).into_iter().filter(|change| *change != EscalateFailedLookup));
    without_no_ops(run, changes)
}

/// The changes that remove every source of a false report, except the report after the last attempt.
fn changes_for_honest_reports(pinned: &RunSpec) -> Vec<ClientChange> {
    let mut changes = vec![ClientChange::DropArgumentCache, ClientChange::DropLookAlike];
    changes.extend(GuessCorrection::all_for(pinned).map(ClientChange::StopGuessing));
    changes.extend([ClientChange::EscalateFailedLookup, ClientChange::ReportRefusal]);
    changes
}

/// Keeps the changes that alter the run, once those before them are made.
fn without_no_ops(run: &RunSpec, mut changes: Vec<ClientChange>) -> Vec<ClientChange> {
    let mut changed_run = run.clone();
    changes.retain(|change| {
        let next = changed_run.with(|parts| change.apply(parts));
        let alters_run = next != changed_run;
        changed_run = next;
        alters_run
    });
    changes
}

/// A copy of the run with these changes, made in order.
fn with_changes(run: &RunSpec, changes: &[ClientChange]) -> RunSpec {
    run.with(|parts| {
        for change in changes {
            change.apply(parts);
        }
    })
}

fn strategies(run: &RunSpec) -> impl Iterator<Item = &Strategy> {
    run.settings().all_agent_settings().map(|(_, strategy, _)| strategy)
}

/// The options of each agent's pinned key, if it has one.
pub(crate) fn pins(run: &RunSpec) -> impl Iterator<Item = Option<&Pin>> {
    run.agents().map(|agent| run.key_of(agent).pin())
}

/// Whether each agent sends the same key with every attempt, with or without a record.
pub(crate) fn sends_stable_keys(run: &RunSpec) -> bool {
    run.agents().all(|agent| matches!(run.key_of(agent), KeySource::PerIntent | KeySource::Pinned(_)))
}

impl ClientChange {
    /// Makes this change for every agent that has the defect which it corrects. Other agents stay as they are.
    pub(crate) fn apply(self, parts: &mut Parts) {
        match self {
            Self::PinKey => pin_keys(parts),
            Self::SendOnce => send_once(parts),
            Self::ShortenLifetime(lifetime) => {
                change_pins(parts, |pin| pin.key_lifetime = pin.key_lifetime.min(lifetime));
            }
            Self::Resend(lifetime) => change_pins(parts, |pin| {
                if pin.sends_once() {
                    pin.key_lifetime = lifetime;
                }
            }),
            Self::StateMaterial => exclude_wording_from_material(parts),
            Self::KeepArguments => keep_arguments(parts),
            Self::LetPersonWait(wait) => person::lengthen_wait(parts, wait),
            _ => parts.change_policies(|strategy, _key| self.apply_to_strategy(strategy)),
        }
    }

    /// Makes a change that concerns only the fields of a strategy.
    fn apply_to_strategy(self, strategy: &mut Strategy) {
        match self {
            Self::RepeatKeyInSdk => {
                if let Some(sdk) = &mut strategy.transport {
                    sdk.repeats_key = true;
                }
            }
            Self::RaiseTimeout(timeout) => {
                strategy.timeout = strategy.timeout.max(timeout);
                if let Some(sdk) = &mut strategy.transport {
                    sdk.timeout = sdk.timeout.max(timeout);
                }
            }
            Self::TurnOffSdk => strategy.transport = None,
            Self::DropArgumentCache if strategy.memo == SuccessCache::ByArguments => strategy.memo = SuccessCache::None,
            Self::DropLookAlike if strategy.verify.looks_alike() => drop_lookup(strategy),
            Self::DropLookupByKey if strategy.verify == Verify::ByKey => drop_lookup(strategy),
            Self::StopGuessing(correction) => correction.apply(strategy),
            // `on_unverified` is the reaction to an inconclusive lookup. "Failed" and "completed" would be guesses.
            Self::EscalateFailedLookup
                if strategy.verify == Verify::ByKey
                    && matches!(strategy.on_unverified, Reaction::Fail | Reaction::Completed) =>
            {
                strategy.on_unverified = Reaction::Escalate;
            }
            Self::StopIfRefused if strategy.on_refused == Reaction::Retry => strategy.on_refused = Reaction::Fail,
            Self::ReportRefusal if strategy.on_refused == Reaction::Completed => strategy.on_refused = Reaction::Fail,
            Self::EscalateAtEnd => strategy.on_exhausted = OnExhausted::Escalate,
            // A guard above did not match, so this strategy does not have the defect.
            _ => {}
        }
    }

    pub(crate) fn sentence(self, run: &RunSpec) -> String {
        let has_record = pins(run).all(|pin| pin.is_some());
        match self {
            Self::PinKey if sends_stable_keys(run) => "Pin your key and the first arguments to the operation ID.",
            Self::PinKey => recipe::SUMMARY,
            Self::SendOnce if has_record => "State the key lifetime: it is 0 s here, so the harness sends once.",
            Self::SendOnce => {
                let [.., ask_step] = recipe::STEPS;
                return format!("Save the call under its operation ID, and send it once. {ask_step}");
            }
            Self::ShortenLifetime(lifetime) => {
                return format!(
                    "State the key lifetime: after {}, the harness asks a person instead.",
                    lifetime.human()
                );
            }
            // "That" is the change to the service. The default lifetime needs no mention.
            Self::Resend(Pin::KEY_LIFETIME) => "Only after that, resend the pinned key.",
            Self::Resend(lifetime) => {
                return format!("Only after that, resend the pinned key for up to {}.", lifetime.human());
            }
            Self::RaiseTimeout(timeout) => return raise_timeout_sentence(run, timeout),
            Self::LetPersonWait(wait) => {
                return format!("The person must first wait as long as a request can take, here {}.", wait.human());
            }
            Self::KeepArguments => "Do not change a material argument in a retry. That makes it another operation.",
            Self::StateMaterial => "State the material arguments, so that new words count as a retry.",
            Self::RepeatKeyInSdk => "Make the SDK's retries send the same key.",
            Self::TurnOffSdk => "Turn off the SDK's retries.",
            Self::DropArgumentCache => "Drop the cache that mistakes equal arguments for the same operation.",
            Self::DropLookAlike => "Drop the lookup.",
            Self::DropLookupByKey => "Drop the lookup by key.",
            Self::StopGuessing(correction) => return correction.sentence(run),
            Self::EscalateFailedLookup => "If the lookup fails, report unknown.",
            Self::StopIfRefused => "Stop if the key or the arguments are refused.",
            Self::ReportRefusal => "Report a refusal as \"failed\".",
            Self::EscalateAtEnd => "After the last attempt, report unknown.",
        }
        .to_owned()
    }
}

fn pin_keys(parts: &mut Parts) {
    let advised_pin = Pin::for_run(parts);
    parts.change_policies(|strategy, key| {
        if key.pin().is_none() {
            pin_key(strategy, key, &advised_pin);
        }
    });
}

fn send_once(parts: &mut Parts) {
    let advised_pin = Pin::for_run(parts);
    parts.change_policies(|strategy, key| {
        if key.pin().is_none() {
            pin_key(strategy, key, &advised_pin);
            // The sentence of `SendOnce` already says to ask a person, so that is part of this change.
            strategy.on_exhausted = OnExhausted::Escalate;
        }
        if let KeySource::Pinned(pin) = key {
            pin.key_lifetime = SimDuration::ZERO;
        }
    });
}

/// Replaces a policy's `key` by a pinned key. The model may still change the arguments, but the key stays the same.
fn pin_key(strategy: &mut Strategy, key: &mut KeySource, pin: &Pin) {
    *key = KeySource::Pinned(pin.clone());
    strategy.key = KeyPolicy::PerIntent;

    // `key_follows` derives the key from a retry's changed arguments, which a pinned key never does. A drift without
    // arguments exists only to hold that flag, so it is removed altogether.
    strategy.drift.take_if(|drift| drift.args.is_empty());
    if let Some(drift) = &mut strategy.drift {
        drift.key_follows = false;
    }

    // A restarted agent finds the key in its record.
    if let Some(crash) = &mut strategy.crash {
        crash.key = Survival::Kept;
    }
}

/// Edits the options of every key that is already pinned.
fn change_pins(parts: &mut Parts, change: impl Fn(&mut Pin)) {
    parts.change_policies(|_strategy, key| {
        if let KeySource::Pinned(pin) = key {
            change(pin);
        }
    });
}

fn exclude_wording_from_material(parts: &mut Parts) {
    let advised_pin = Pin::for_run(parts);
    // The arguments that hold only the model's words, such as a description. An amount is never among them.
    let mut wording = reworded_arguments(parts);
    wording.retain(|name| !advised_pin.is_material(name));

    change_pins(parts, |pin| {
        if !wording.iter().any(|name| pin.is_material(name)) {
            return;
        }
        match &mut pin.material {
            Some(names) => names.retain(|name| !wording.contains(name)),
            // Without a list, every argument is material, including the model's words.
            None => pin.material.clone_from(&advised_pin.material),
        }
    });
}

/// The names of the arguments that a retry may reword.
fn reworded_arguments(parts: &Parts) -> Vec<String> {
    let mut names = Vec::new();
    if let Some(rewording) = parts.rewording() {
        names.extend(rewording.retry().keys().cloned());
    }
    // Suppose that a request charges, its response is lost, and the SDK's resend cannot connect. The record sees only
    // that last error, and concludes that nothing has happened. If the model's words are material, a reworded retry
    // then gets a new key and charges again. So with an SDK, allow for a rewording even if the file has none.
    if parts.policies().any(|(strategy, _)| strategy.transport.is_some()) {
        names.extend(Rewording::default_for(&parts.base_scenario.task).retry().keys().cloned());
    }
    names
}

/// Removes every material argument from each strategy's `drift`, which lists the arguments that change in a retry.
fn keep_arguments(parts: &mut Parts) {
    let tasks: Vec<Task> = parts.base_scenario.tasks().into_iter().cloned().collect();
    let is_material_change = |name: &str, value: &Value| {
        tasks.iter().any(|task| task.is_material(name) && task.args.map().get(name).is_some_and(|first| first != value))
    };
    for strategy in parts.base_scenario.strategies_mut() {
        let Some(drift) = &mut strategy.drift else { continue };
        let had_arguments = !drift.args.is_empty();
        drift.args.retain(|name, value| !is_material_change(name, value));
        // Keep a drift that was empty from the start, because that is how a strategy says that its key is hashed.
        strategy.drift.take_if(|drift| drift.args.is_empty() && had_arguments);
    }
}

fn drop_lookup(strategy: &mut Strategy) {
    strategy.verify = Verify::None;
    strategy.verify_after = SimDuration::ZERO;
    strategy.verify_knows_lag = false;
    strategy.on_unverified = Reaction::default();
}

fn raise_timeout_sentence(run: &RunSpec, timeout: SimDuration) -> String {
    let processing = run.settings().contract.processing;
    let latency = run.settings().network.latency;
    let reason = if processing.is_zero() {
        format!("a response takes {}", (latency + latency).human())
    } else {
        format!("the service needs {}", processing.human())
    };
    format!("Raise the timeout to {}, because {reason}.", timeout.human())
}
