//! The changes that bring a retry policy in line with the recipe. Each has one sentence and one effect.
//!
//! A pinned key is saved in a *record*, with the first arguments. Its *lifetime* is how long the harness resends it. A
//! *material* argument, such as the amount, makes a retry another operation if it changes.
//!
//! The lifetime ends a *margin* before the service forgets the key, so that the last resend has time to arrive. In a
//! strategy, `transport` is an SDK that retries on its own, and `drift` lists the arguments that change in a retry.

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
    /// Shortens the lifetime to this, because the current one leaves too little margin.
    StateLifetime(SimDuration),
    /// Ends [`Self::SendOnce`] with this lifetime, once the service has changed.
    Resend(SimDuration),
    /// Even a request without faults outlasts the timeout.
    RaiseTimeout(SimDuration),
    /// Stops a retry from changing a material argument. A record is not enough: if the first attempt cannot connect, it
    /// had no effect, so the record accepts a retry for another amount as a correction.
    KeepArguments,
    /// The key is pinned already, but the model's words count as material.
    StateMaterial,
    RepeatKeyInSdk,
    TurnOffSdk,
    DropArgumentCache,
    /// A lookup that compares arguments can find another task's effect.
    DropLookAlike,
    DropLookupByKey,
    /// Replaces a report that guesses the outcome of an unsettled attempt.
    StopGuessing(GuessCorrection),
    EscalateFailedLookup,
    StopIfRefused,
    ReportRefusal,
    EscalateAtEnd,
    /// Makes a person wait this long, because they now read the ledger before the slowest request has taken effect.
    LetPersonWait(SimDuration),
}

/// The parts of the recipe that any agent lacks, for the service as it is.
pub(crate) fn recipe(run: &RunSpec) -> Vec<ClientChange> {
    let patience = needed_timeout(run).map(ClientChange::RaiseTimeout);
    // The margin is at least one timeout, so it depends on the raised one.
    let patient = with_changes(run, patience.as_slice());

    let mut changes = match lifetime::longest(&patient) {
        Some(SimDuration::ZERO) => sending_once(run),
        longest => with_keys(&patient, longest),
    };
    changes.extend(patience);
    if run.person_waits().is_some() {
        let so_far = with_changes(run, &changes);
        changes.extend(person::needed_wait(&so_far).map(ClientChange::LetPersonWait));
    }
    changes
}

/// Like [`recipe`], for the *safety check*, which tries the policy under many faults besides the file's own. There, a
/// changed retry may be the first to take effect, and a slower request may need a person to wait longer.
pub(super) fn recipe_for_check(run: &RunSpec) -> Vec<ClientChange> {
    let mut changes = recipe(run);
    changes.extend(lacking(run, vec![ClientChange::KeepArguments]));
    let so_far = with_changes(run, &changes);
    if let Some(wait) = person::wait_for_check(&so_far) {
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
    let is_impatient = |strategy: &Strategy| {
        strategy.timeout < round_trip || strategy.transport.as_ref().is_some_and(|sdk| sdk.timeout < round_trip)
    };

    let timeout = LONG_TIMEOUT.max(processing + processing).max(round_trip);
    // A file cannot state a timeout above `MAX`, so none would help with a longer round trip.
    let is_needed = round_trip <= SimDuration::MAX && strategies(run).any(is_impatient);
    is_needed.then(|| timeout.min(SimDuration::MAX))
}

/// The recipe for a service that keeps keys long enough for a resend. `lifetime` is `None` if they never expire.
fn with_keys(run: &RunSpec, lifetime: Option<SimDuration>) -> Vec<ClientChange> {
    use ClientChange::{EscalateAtEnd, PinKey, RepeatKeyInSdk, StateLifetime, StateMaterial, StopIfRefused};
    let mut changes = vec![PinKey];
    changes.extend(lifetime.map(StateLifetime));
    changes.extend([StateMaterial, RepeatKeyInSdk]);

    let pinned = with_changes(run, &changes);
    changes.extend(honest_reports(&pinned));
    // Resending a refused request does no harm, so a client that has its key already may go on doing that.
    if !has_keys(run) {
        changes.push(StopIfRefused);
    }
    changes.push(EscalateAtEnd);
    lacking(run, changes)
}

/// The recipe for a service that takes no keys, or forgets them too soon.
pub(super) fn sending_once(run: &RunSpec) -> Vec<ClientChange> {
    let changes = [vec![ClientChange::SendOnce], beside_sending_once(run), vec![ClientChange::EscalateAtEnd]];
    lacking(run, changes.concat())
}

/// The changes without which a client that sends once could still repeat a request, or report falsely.
fn beside_sending_once(run: &RunSpec) -> Vec<ClientChange> {
    use ClientChange::{DropLookupByKey, EscalateFailedLookup, TurnOffSdk};
    let mut changes = vec![TurnOffSdk, DropLookupByKey];
    let pinned = run.with(|parts| ClientChange::SendOnce.apply(parts));
    // `EscalateFailedLookup` applies only to a lookup by key, which `DropLookupByKey` has removed.
    changes.extend(honest_reports(&pinned).into_iter().filter(|change| *change != EscalateFailedLookup));
    lacking(run, changes)
}

/// The changes that remove every source of a false report, except the report after the last attempt.
fn honest_reports(pinned: &RunSpec) -> Vec<ClientChange> {
    let mut changes = vec![ClientChange::DropArgumentCache, ClientChange::DropLookAlike];
    changes.extend(GuessCorrection::all_for(pinned).map(ClientChange::StopGuessing));
    changes.extend([ClientChange::EscalateFailedLookup, ClientChange::ReportRefusal]);
    changes
}

/// Keeps the changes that alter the run, once those before them are made.
fn lacking(run: &RunSpec, mut changes: Vec<ClientChange>) -> Vec<ClientChange> {
    let mut so_far = run.clone();
    changes.retain(|change| {
        let next = so_far.with(|parts| change.apply(parts));
        let alters_run = next != so_far;
        so_far = next;
        alters_run
    });
    changes
}

fn strategies(run: &RunSpec) -> impl Iterator<Item = &Strategy> {
    run.settings().all_agent_settings().map(|(_, strategy, _)| strategy)
}

/// The options of each agent's pinned key, if it has one.
pub(crate) fn pins(run: &RunSpec) -> impl Iterator<Item = Option<&Pin>> {
    run.agents().map(|agent| run.key_of(agent).pin())
}

/// Whether each agent sends the same key with every attempt, with or without a record.
pub(crate) fn has_keys(run: &RunSpec) -> bool {
    run.agents().all(|agent| matches!(run.key_of(agent), KeySource::PerIntent | KeySource::Pinned(_)))
}

impl ClientChange {
    /// Leaves an agent as it is if it does not have the defect that this change corrects.
    pub(crate) fn apply(self, parts: &mut Parts) {
        match self {
            Self::LetPersonWait(wait) => person::lengthen_wait(parts, wait),
            Self::KeepArguments => keep_arguments(parts),
            _ => self.change_each_agent(parts),
        }
    }

    fn change_each_agent(self, parts: &mut Parts) {
        let advised_pin = Pin::for_run(parts);
        // The arguments that hold only the model's words, such as a description. An amount is never among them.
        let mut wording = reworded_arguments(parts);
        wording.retain(|name| !advised_pin.is_material(name));

        parts.change_policies(|strategy, key| {
            if matches!(self, Self::PinKey | Self::SendOnce) && key.pin().is_none() {
                pin_key(strategy);
                // The sentence of `SendOnce` already says to ask a person, so that is part of this change.
                if self == Self::SendOnce {
                    strategy.on_exhausted = OnExhausted::Escalate;
                }
                *key = KeySource::Pinned(advised_pin.clone());
            }
            match (self, key) {
                (Self::SendOnce, KeySource::Pinned(pin)) => pin.key_lifetime = SimDuration::ZERO,
                (Self::Resend(lifetime), KeySource::Pinned(pin)) if pin.sends_once() => pin.key_lifetime = lifetime,
                (Self::StateLifetime(lifetime), KeySource::Pinned(pin)) => {
                    pin.key_lifetime = pin.key_lifetime.min(lifetime);
                }
                (Self::StateMaterial, KeySource::Pinned(pin)) if wording.iter().any(|name| pin.is_material(name)) => {
                    match &mut pin.material {
                        Some(names) => names.retain(|name| !wording.contains(name)),
                        // Without a list, every argument is material, including the model's words.
                        None => pin.material.clone_from(&advised_pin.material),
                    }
                }
                _ => self.change_retries(strategy),
            }
        });
    }

    fn change_retries(self, strategy: &mut Strategy) {
        match self {
            Self::RepeatKeyInSdk => {
                if let Some(transport) = &mut strategy.transport {
                    transport.repeats_key = true;
                }
            }
            Self::RaiseTimeout(timeout) => {
                strategy.timeout = strategy.timeout.max(timeout);
                if let Some(transport) = &mut strategy.transport {
                    transport.timeout = transport.timeout.max(timeout);
                }
            }
            Self::TurnOffSdk => strategy.transport = None,
            Self::DropArgumentCache if strategy.memo == SuccessCache::ByArguments => strategy.memo = SuccessCache::None,
            Self::DropLookAlike if strategy.verify.looks_alike() => drop_lookup(strategy),
            Self::DropLookupByKey if strategy.verify == Verify::ByKey => drop_lookup(strategy),
            Self::StopGuessing(correction) => correction.apply(strategy),
            Self::EscalateFailedLookup
                if strategy.verify == Verify::ByKey
                    && matches!(strategy.on_unverified, Reaction::Fail | Reaction::Completed) =>
            {
                strategy.on_unverified = Reaction::Escalate;
            }
            Self::StopIfRefused if strategy.on_refused == Reaction::Retry => strategy.on_refused = Reaction::Fail,
            Self::ReportRefusal if strategy.on_refused == Reaction::Completed => strategy.on_refused = Reaction::Fail,
            Self::EscalateAtEnd => strategy.on_exhausted = OnExhausted::Escalate,
            _ => {}
        }
    }

    pub(crate) fn sentence(self, run: &RunSpec) -> String {
        let has_record = pins(run).all(|pin| pin.is_some());
        match self {
            Self::PinKey if has_keys(run) => "Pin your key and the first arguments to the operation ID.",
            Self::PinKey => recipe::SUMMARY,
            Self::SendOnce if has_record => "State the key lifetime: it is 0 s here, so the harness sends once.",
            Self::SendOnce => {
                let [.., ask_step] = recipe::STEPS;
                return format!("Save the call under its operation ID, and send it once. {ask_step}");
            }
            Self::StateLifetime(lifetime) => {
                return format!(
                    "State the key lifetime: after {}, the harness asks a person instead.",
                    lifetime.human()
                );
            }
            Self::Resend(Pin::KEY_LIFETIME) => "Only after that, resend the pinned key.",
            Self::Resend(lifetime) => {
                return format!("Only after that, resend the pinned key for up to {}.", lifetime.human());
            }
            Self::RaiseTimeout(timeout) => return raise_timeout(run, timeout),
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

/// The names of the arguments that a retry may reword.
fn reworded_arguments(parts: &Parts) -> Vec<String> {
    let mut names = Vec::new();
    if let Some(own) = parts.rewording() {
        names.extend(own.retry().keys().cloned());
    }
    // Suppose that a request charges, its response is lost, and the SDK's resend cannot connect. The record sees only
    // that last error, and concludes that nothing has happened. If the model's words are material, a reworded retry
    // then gets a new key and charges again. So with an SDK, allow for a rewording even if the file has none.
    if parts.policies().any(|(strategy, _)| strategy.transport.is_some()) {
        names.extend(Rewording::of(&parts.plain.task).retry().keys().cloned());
    }
    names
}

/// A copy of the run with these changes, made in order.
fn with_changes(run: &RunSpec, changes: &[ClientChange]) -> RunSpec {
    run.with(|parts| {
        for change in changes {
            change.apply(parts);
        }
    })
}

/// Prepares a strategy for a record. The model may still change the arguments, but the key no longer follows them.
fn pin_key(strategy: &mut Strategy) {
    strategy.key = KeyPolicy::PerIntent;
    // A drift without arguments serves only to say that the key is hashed, which it no longer is.
    strategy.drift.take_if(|drift| drift.args.is_empty());
    if let Some(drift) = &mut strategy.drift {
        drift.key_follows = false;
    }
    if let Some(crash) = &mut strategy.crash {
        crash.key = Survival::Kept;
    }
}

/// Removes every material argument from the drift of each strategy.
fn keep_arguments(parts: &mut Parts) {
    let tasks: Vec<Task> = parts.plain.tasks().into_iter().cloned().collect();
    let is_material_change = |name: &str, value: &Value| {
        tasks.iter().any(|task| task.is_material(name) && task.args.map().get(name).is_some_and(|own| own != value))
    };
    for strategy in parts.plain.strategies_mut() {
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

fn raise_timeout(run: &RunSpec, timeout: SimDuration) -> String {
    let processing = run.settings().contract.processing;
    let latency = run.settings().network.latency;
    let reason = if processing.is_zero() {
        format!("a response takes {}", (latency + latency).human())
    } else {
        format!("the service needs {}", processing.human())
    };
    format!("Raise the timeout to {}, because {reason}.", timeout.human())
}
