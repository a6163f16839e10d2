//! The changes that a fix can ask of a client, and the sentence of advice for each, in
//! [the recipe's terms](crate::recipe#terms).

use super::sends_stable_keys;
use crate::model::SimDuration;
use crate::model::contract::Keys;
use crate::model::spec::{PinOptions, RunSpec};
use crate::model::strategy::KeySource;
use crate::recipe;
use crate::recipe::fix::guess::GuessedReportFix;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ClientChange {
    /// Saves a key and the first arguments in a record, and resends those for this long. If the lifetime can matter,
    /// it is unlimited here, so that only the step which states it has its effect.
    PinKey(SimDuration),
    /// Pins the key with a lifetime of zero.
    SendOnce,
    /// Shortens the lifetime to this, so that the last resend arrives before the service forgets the key.
    ShortenKeyLifetime(SimDuration),
    /// Raises the timeout to this, because even a request without faults outlasts the current one.
    RaiseTimeout(SimDuration),
    /// Stops a retry from changing a material argument, such as the amount from $49 to $99.
    ///
    /// A pinned key does not always stop such a retry. If the first call cannot connect, the record knows that nothing
    /// was charged, and accepts new arguments. The retry then charges $99 in place of the $49.
    KeepArguments,
    /// Stops treating free text, such as a description, as material.
    TreatRewordingAsRetry,
    /// Stops an SDK from retrying on its own.
    TurnOffSdkRetries,
    /// Does the same, and gives those attempts to a harness that may resend its key.
    MoveSdkRetriesToHarness,
    /// Removes a cache of successful calls, which mistakes a second operation with equal arguments for a repeat.
    DropArgumentCache,
    /// Removes a lookup that compares arguments, because it can find another task's effect.
    DropLookupByArguments,
    /// Removes a lookup by key from a client that sends once. Its service may not have kept the key, and the lookup
    /// would then miss the effect.
    DropLookupByKey,
    /// Replaces a guessed report, such as "completed" after a timeout.
    StopGuessing(GuessedReportFix),
    /// Reports unknown and asks a person, if a lookup fails.
    EscalateFailedLookup,
    /// Reports "failed" instead of retrying, if the service refuses the key or the arguments.
    StopRetryingRefusal,
    /// Reports "failed" instead of "completed" after such a refusal.
    ReportRefusalAsFailed,
    /// Reports unknown and asks a person, if the last attempt does not succeed.
    EscalateAfterLastAttempt,
    /// Makes a person wait this long, so that they read the ledger only after the slowest request has taken effect.
    LetPersonWait(SimDuration),
}

impl ClientChange {
    pub(crate) const fn pins_key(self) -> bool {
        matches!(self, Self::PinKey(_))
    }

    /// Whether the preset `pinned-key` behaves as this change asks.
    pub(crate) const fn is_part_of_preset(self) -> bool {
        match self {
            Self::PinKey(_)
            | Self::ShortenKeyLifetime(PinOptions::DEFAULT_KEY_LIFETIME)
            | Self::TreatRewordingAsRetry
            | Self::DropArgumentCache
            | Self::DropLookupByArguments
            | Self::StopGuessing(_)
            | Self::StopRetryingRefusal
            | Self::ReportRefusalAsFailed
            | Self::EscalateAfterLastAttempt => true,
            Self::SendOnce
            | Self::ShortenKeyLifetime(_)
            | Self::RaiseTimeout(_)
            | Self::KeepArguments
            | Self::TurnOffSdkRetries
            | Self::MoveSdkRetriesToHarness
            | Self::DropLookupByKey
            | Self::EscalateFailedLookup
            | Self::LetPersonWait(_) => false,
        }
    }

    pub(crate) fn sentence(self, run: &RunSpec) -> String {
        match self {
            Self::PinKey(_) => format!("{}{}", pinning_sentence(run), shared_record_suffix(run)),
            Self::SendOnce => send_once_sentence(run),
            Self::ShortenKeyLifetime(lifetime) => {
                format!("State the key lifetime: after {}, the harness asks a person instead.", lifetime.readable())
            }
            Self::RaiseTimeout(timeout) => raise_timeout_sentence(run, timeout),
            Self::LetPersonWait(wait) => {
                format!("The person must first wait as long as a request can take, here {}.", wait.readable())
            }
            Self::KeepArguments => {
                "Do not change a material argument in a retry. That makes it another operation.".into()
            }
            Self::TreatRewordingAsRetry => "State the material arguments, so that new words count as a retry.".into(),
            Self::TurnOffSdkRetries => "Turn off the SDK's retries.".into(),
            Self::MoveSdkRetriesToHarness => {
                "Turn off the SDK's retries, and give those attempts to the harness.".into()
            }
            Self::DropArgumentCache => "Drop the cache that mistakes equal arguments for the same operation.".into(),
            Self::DropLookupByArguments => "Drop the lookup.".into(),
            Self::DropLookupByKey => "Drop the lookup by key.".into(),
            Self::StopGuessing(correction) => correction.sentence(run),
            Self::EscalateFailedLookup => "If the lookup fails, report unknown.".into(),
            Self::StopRetryingRefusal => "Stop if the key or the arguments are refused.".into(),
            Self::ReportRefusalAsFailed => "Report a refusal as \"failed\".".into(),
            Self::EscalateAfterLastAttempt => "After the last attempt, report unknown.".into(),
        }
    }
}

fn pinning_sentence(run: &RunSpec) -> &'static str {
    if has_hashed_key(run) {
        // Two operations with equal arguments would still share a saved hash.
        "Pin the key: make it from the operation ID, not from a hash. Save it and the first arguments, and resend \
         those."
    } else if sends_stable_keys(run) {
        // This client already resends one key, and lacks only the record.
        "Pin your key and the first arguments to the operation ID."
    } else {
        recipe::PINNING_SUMMARY
    }
}

fn send_once_sentence(run: &RunSpec) -> String {
    let key = match run.settings().contract.keys {
        Keys::Refused => ", without a key",
        Keys::Ignored => "",
        _ if has_hashed_key(run) => ", with a key made from that ID",
        _ => ", with a key",
    };
    let has_record = run.agent_ids().all(|agent| run.key_source_of(agent).pin_options().is_some());
    if has_record {
        // A client with a record has a key already.
        let key = if run.settings().contract.stores_keys() { "" } else { key };
        return format!("Send once{key}: tell the harness not to resend.");
    }

    let [.., ask_step] = recipe::STEPS;
    format!("Save the call under its operation ID, and send it once{key}.{} {ask_step}", shared_record_suffix(run))
}

fn has_hashed_key(run: &RunSpec) -> bool {
    run.agent_ids().any(|agent| *run.key_source_of(agent) == KeySource::Hashed)
}

/// With a record each, two agents that run one operation would both send it.
fn shared_record_suffix(run: &RunSpec) -> &'static str {
    let settings = run.settings();
    let agents_share_operation = settings.tasks().len() <= settings.others.len();
    if agents_share_operation { " All agents must share one record." } else { "" }
}

fn raise_timeout_sentence(run: &RunSpec, timeout: SimDuration) -> String {
    let processing = run.settings().contract.processing;
    let latency = run.settings().network.latency;
    let reason = if processing.is_zero() {
        format!("a response takes {}", (latency + latency).in_words())
    } else {
        format!("the service needs {}", processing.in_words())
    };
    format!("Raise the timeout to {}, because {reason}.", timeout.in_words())
}
