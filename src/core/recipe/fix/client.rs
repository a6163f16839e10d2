//! The changes that bring a retry policy in line with the recipe. Each has one sentence and one effect.

use crate::model::contract::Keys;
use crate::model::number::counted;
use crate::model::strategy::{Attempts, Backoff, KeyPolicy, OnExhausted, Reaction, SuccessCache, Survival, Verify};
use crate::model::{Scenario, SimDuration, Strategy};
use crate::recipe;

const SHORT_BACKOFF: SimDuration = SimDuration::secs(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ClientChange {
    PinKey,
    /// The key is the same already, but the arguments are not.
    ResendArguments,
    RepeatKeyInSdk,
    RetrySooner,
    /// Allows only this many attempts, because the key could expire before another arrives.
    StopBeforeExpiry(Attempts),
    DropKey,
    SendOnce,
    TurnOffSdk,
    RecordCall,
    DropArgumentCache,
    /// A lookup that compares arguments can find another task's effect.
    DropLookAlike,
    DropLookupByKey,
    /// Replaces a report that guesses the outcome of an unsettled attempt.
    StopGuessing {
        guess: Reaction,
        instead: Reaction,
    },
    EscalateFailedLookup,
    StopIfRefused,
    ReportRefusal,
    EscalateAtEnd,
}

/// The parts of the recipe that any agent lacks, for a service that honours keys.
pub(super) fn with_keys(run: &Scenario) -> Vec<ClientChange> {
    use ClientChange::{PinKey, RepeatKeyInSdk, ResendArguments, StopIfRefused};
    let can_retry = strategies(run).all(|strategy| strategy.max_attempts.get() > 1);
    let mut changes = vec![PinKey, ResendArguments, RepeatKeyInSdk];
    changes.extend(honest_reports(if can_retry { Reaction::Retry } else { Reaction::Escalate }));
    // Resending a refused request does no harm, so a client that has its key already may go on doing that.
    if strategies(run).any(|strategy| PinKey.alters(strategy)) {
        changes.push(StopIfRefused);
    }
    changes.push(ClientChange::EscalateAtEnd);
    lacking(run, changes)
}

/// The same for a service that takes no keys.
pub(super) fn without_keys(run: &Scenario) -> Vec<ClientChange> {
    use ClientChange::{
        DropKey, DropLookupByKey, EscalateAtEnd, EscalateFailedLookup, RecordCall, SendOnce, TurnOffSdk,
    };
    let mut changes = vec![SendOnce, TurnOffSdk, RecordCall, DropLookupByKey];
    changes.extend((run.contract.keys == Keys::Refused).then_some(DropKey));
    changes.extend(honest_reports(Reaction::Escalate).into_iter().filter(|change| *change != EscalateFailedLookup));
    // Sending once includes the report.
    if !strategies(run).any(|strategy| strategy.max_attempts.get() > 1) {
        changes[0] = EscalateAtEnd;
    }
    lacking(run, changes)
}

/// The same as [`with_keys`], with every attempt inside the lifetime of the key, even if each one times out.
pub(super) fn with_expiring_keys(run: &Scenario, retention: SimDuration) -> Vec<ClientChange> {
    let Strategy { timeout, backoff, max_attempts, .. } = run.strategy;
    let mut elapsed = SimDuration::ZERO;
    let is_in_time = |retry: &u32| {
        elapsed = elapsed + timeout + backoff.pause(*retry, |_, longest| longest);
        elapsed < retention
    };
    let retries = (0..max_attempts.get() - 1).take_while(is_in_time).count();
    let stop = ClientChange::StopBeforeExpiry(Attempts::nearest(1 + retries));

    let mut stopped = run.clone();
    stop.apply(&mut stopped.strategy);
    [with_keys(&stopped), vec![stop]].concat()
}

/// The changes that remove every source of a false report, except the report after the last attempt.
const fn honest_reports(instead: Reaction) -> [ClientChange; 6] {
    [
        ClientChange::DropArgumentCache,
        ClientChange::DropLookAlike,
        ClientChange::StopGuessing { guess: Reaction::Completed, instead },
        ClientChange::StopGuessing { guess: Reaction::Fail, instead },
        ClientChange::EscalateFailedLookup,
        ClientChange::ReportRefusal,
    ]
}

fn lacking(run: &Scenario, mut changes: Vec<ClientChange>) -> Vec<ClientChange> {
    changes.retain(|change| strategies(run).any(|strategy| change.alters(strategy)));
    changes
}

fn strategies(run: &Scenario) -> impl Iterator<Item = &Strategy> {
    run.all_agent_settings().map(|(_, strategy, _)| strategy)
}

/// The events after which a request may have taken effect, each with the strategy's reaction.
const fn unsettled(strategy: &mut Strategy) -> [(&'static str, &mut Reaction); 5] {
    [
        ("a timeout", &mut strategy.on_timeout),
        ("a server error", &mut strategy.on_server_error),
        ("a broken connection", &mut strategy.on_reset),
        ("a conflict", &mut strategy.on_conflict),
        ("a 503 or 429", &mut strategy.on_unavailable),
    ]
}

impl ClientChange {
    fn alters(self, strategy: &Strategy) -> bool {
        let mut changed = strategy.clone();
        self.apply(&mut changed);
        changed != *strategy
    }

    /// Leaves a strategy as it is if it does not have the fault that this change corrects.
    pub(super) fn apply(self, strategy: &mut Strategy) {
        let is_hashed = strategy.drift.as_ref().is_some_and(|drift| drift.key_follows);
        let has_one_key = strategy.key == KeyPolicy::PerIntent && !is_hashed;
        match self {
            Self::PinKey if !has_one_key => {
                // A pinned key behaves like the intent key, and pinned arguments never drift.
                strategy.key = KeyPolicy::PerIntent;
                strategy.drift = None;
                if let Some(crash) = &mut strategy.crash {
                    crash.key = Survival::Kept;
                }
            }
            Self::ResendArguments if has_one_key => strategy.drift = None,
            Self::RepeatKeyInSdk => {
                if let Some(transport) = &mut strategy.transport {
                    transport.repeats_key = true;
                }
            }
            Self::RetrySooner => strategy.backoff = Backoff::fixed(SHORT_BACKOFF),
            Self::StopBeforeExpiry(attempts) => {
                strategy.max_attempts = strategy.max_attempts.min(attempts);
                strategy.on_exhausted = OnExhausted::Escalate;
            }
            Self::DropKey => strategy.key = KeyPolicy::None,
            Self::SendOnce => {
                strategy.max_attempts = Attempts::new(1);
                strategy.on_exhausted = OnExhausted::Escalate;
                // There is no later attempt whose arguments could change.
                strategy.drift = None;
            }
            Self::TurnOffSdk => strategy.transport = None,
            Self::RecordCall => {
                if let Some(crash) = &mut strategy.crash {
                    crash.progress = Survival::Kept;
                }
            }
            Self::DropArgumentCache if strategy.memo == SuccessCache::ByArguments => strategy.memo = SuccessCache::None,
            Self::DropLookAlike if strategy.verify.looks_alike() => drop_lookup(strategy),
            Self::DropLookupByKey if strategy.verify == Verify::ByKey => drop_lookup(strategy),
            Self::StopGuessing { guess, instead } => {
                for (_, reaction) in unsettled(strategy).into_iter().filter(|(_, reaction)| **reaction == guess) {
                    *reaction = instead;
                }
            }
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

    pub(super) fn sentence(self, run: &Scenario) -> String {
        match self {
            Self::PinKey => recipe::SUMMARY,
            Self::ResendArguments => "Pin the first arguments with the key, and resend exactly those.",
            Self::RepeatKeyInSdk => "Make the SDK's retries send the same key.",
            Self::RetrySooner => {
                return format!("Back off for only {}, so that the key has not expired.", SHORT_BACKOFF.human());
            }
            Self::StopBeforeExpiry(attempts) => {
                let attempts = counted(attempts.get(), "attempt");
                return format!("Stop after {attempts}, before the key expires, and let a person decide.");
            }
            Self::DropKey => "Send no key, because this service refuses it.",
            Self::SendOnce => return format!("Send once. {}", recipe::STEPS[3]),
            Self::TurnOffSdk => "Turn off the SDK's retries.",
            Self::RecordCall => "Record the call before sending, so that a restart does not repeat it.",
            Self::DropArgumentCache => "Drop the cache that mistakes equal arguments for the same operation.",
            Self::DropLookAlike => "Drop the lookup.",
            Self::DropLookupByKey => "Drop the lookup by key.",
            Self::StopGuessing { guess, instead } => return stop_guessing(run, guess, instead),
            Self::EscalateFailedLookup => "If the lookup fails, report unknown.",
            Self::StopIfRefused => "Stop if the key or the arguments are refused.",
            Self::ReportRefusal => "Report a refusal as \"failed\".",
            Self::EscalateAtEnd => "After the last attempt, report unknown.",
        }
        .to_owned()
    }
}

fn drop_lookup(strategy: &mut Strategy) {
    strategy.verify = Verify::None;
    strategy.verify_after = SimDuration::ZERO;
    strategy.verify_knows_lag = false;
    strategy.on_unverified = Reaction::default();
}

fn stop_guessing(run: &Scenario, guess: Reaction, instead: Reaction) -> String {
    let mut events = Vec::new();
    for mut strategy in strategies(run).cloned() {
        for (event, reaction) in unsettled(&mut strategy) {
            if *reaction == guess && !events.contains(&event) {
                events.push(event);
            }
        }
    }
    let action = if instead == Reaction::Retry { "retry instead of reporting" } else { "report unknown instead of" };
    let report = if guess == Reaction::Completed { "completed" } else { "failed" };
    format!("After {}, {action} \"{report}\".", events.join(" or "))
}
