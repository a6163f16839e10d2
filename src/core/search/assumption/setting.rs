//! Finds the settings without which a run would have had no duplicate or false report.
//!
//! For example, a client reports "failed" after a lookup that missed its charge. It wrongly assumes that nothing has
//! taken effect, but it would have found the charge if lookups did not lag behind the ledger.

use std::collections::BTreeMap;

use strum::VariantArray;

use crate::model::contract::{KeyRecording, Keys, ReadPath, Repeat, StoredOutcomes};
use crate::model::fault::LookupOutcome;
use crate::model::strategy::KeySource;
use crate::model::{Scenario, SimDuration};
use crate::trace::split::Interruption;
use crate::trace::{EventKind, Payload, Trace};

/// A clause for each setting whose removal alone gives a wrong, simulated run an honest outcome.
pub(crate) fn decisive_settings(run: &Trace) -> Vec<String> {
    let spec = run.spec().with_circumstances_inlined();
    let mut decisive = Weakness::VARIANTS.to_vec();
    decisive.retain(|weakness| {
        let without = spec.edited(|scenario| weakness.remove(scenario));
        without != spec && weakness.shows_in(run) && without.simulate().is_ok_and(|run| run.worst().is_honest())
    });

    // The clause about a dropped key already says that the SDK resends.
    if decisive.contains(&Weakness::SdkDropsKey) {
        decisive.retain(|weakness| *weakness != Weakness::SdkResends);
    }
    decisive.iter().map(|weakness| weakness.clause(run)).collect()
}

#[derive(Clone, Copy, PartialEq, Eq, VariantArray)]
enum Weakness {
    StaleLookups,
    NoWorkingLookup,
    IgnoredKeys,
    ConflictForRepeat,
    StoredErrors,
    KeyApartFromEffect,
    SharedHash,
    SdkDropsKey,
    SdkResends,
}

impl Weakness {
    /// False if removing the weakness could help only by a side effect. For example, a harness that sends once adds a
    /// key as soon as its service honours keys.
    fn shows_in(self, run: &Trace) -> bool {
        match self {
            Self::IgnoredKeys => {
                run.messages().any(|message| matches!(message.payload, Payload::Request { key: Some(_), .. }))
            }
            // Without a transaction, a crash leaves its effect even if the request has no key.
            Self::KeyApartFromEffect => run
                .events()
                .iter()
                .any(|event| matches!(event.what, EventKind::ServiceCrashed { .. }) || run.split_by(event).is_some()),
            Self::SharedHash => has_key_of_two_operations(run),
            Self::SdkResends => run.events().iter().any(|event| matches!(event.what, EventKind::Resending { .. })),
            Self::StaleLookups
            | Self::NoWorkingLookup
            | Self::ConflictForRepeat
            | Self::StoredErrors
            | Self::SdkDropsKey => true,
        }
    }

    fn remove(self, scenario: &mut Scenario) {
        let contract = &mut scenario.contract;
        match self {
            Self::StaleLookups => {
                contract.reads.lag = SimDuration::ZERO;
                for fault in &mut scenario.fault.plan.lookups {
                    if matches!(fault.service, LookupOutcome::Lag(_)) {
                        fault.service = LookupOutcome::Works;
                    }
                }
            }
            Self::NoWorkingLookup => contract.reads.path = ReadPath::Works,
            Self::IgnoredKeys => {
                if contract.keys == Keys::Ignored {
                    contract.keys = Keys::Stored;
                }
            }
            Self::ConflictForRepeat => contract.repeat = Repeat::Replay,
            Self::StoredErrors => contract.stores = StoredOutcomes::Successes,
            Self::KeyApartFromEffect => contract.recorded = KeyRecording::WithEffect,
            Self::SharedHash => scenario.change_strategies(|strategy| {
                if strategy.key == KeySource::Hashed {
                    strategy.set_key(KeySource::PerIntent);
                }
            }),
            Self::SdkResends => scenario.strategies_mut().for_each(|strategy| strategy.transport = None),
            Self::SdkDropsKey => {
                for sdk in scenario.strategies_mut().filter_map(|strategy| strategy.transport.as_mut()) {
                    sdk.repeats_key = true;
                }
            }
        }
    }

    fn clause(self, run: &Trace) -> String {
        match self {
            Self::StaleLookups => format!("lookups lag {} behind the ledger", longest_lag(run).readable()),
            Self::NoWorkingLookup => "the service has no working lookup".to_owned(),
            Self::IgnoredKeys => "the service ignores keys".to_owned(),
            Self::ConflictForRepeat => "a repeated key gets a conflict instead of the first response".to_owned(),
            Self::StoredErrors => "the service stores errors under the key".to_owned(),
            Self::KeyApartFromEffect => describe_split(run),
            Self::SharedHash => "two operations get the same key, which is a hash of their arguments".to_owned(),
            Self::SdkDropsKey => "the SDK resends without the key".to_owned(),
            Self::SdkResends => "the SDK resends on its own".to_owned(),
        }
    }
}

fn describe_split(run: &Trace) -> String {
    let has_split = run.events().iter().any(|event| run.split_by(event).is_some());
    let only_interruption = if has_split { run.only_interruption() } else { Some(Interruption::Crash) };
    let interruption = match only_interruption {
        Some(Interruption::Crash) => "a crash of the service",
        Some(Interruption::Error) => "a server error",
        None => "a crash or an error of the service",
    };
    if run.scenario().contract.recorded == KeyRecording::After {
        format!("{interruption} leaves the effect, but no record of its request")
    } else {
        format!("{interruption} leaves the key without its effect")
    }
}

fn has_key_of_two_operations(run: &Trace) -> bool {
    let mut first_operation_of_key = BTreeMap::new();
    run.messages().any(|message| {
        let Payload::Request { key: Some(key), .. } = message.payload else { return false };
        let operation = run.task_id_of(message.agent);
        *first_operation_of_key.entry(run.key_text(key)).or_insert(operation) != operation
    })
}

/// A fault can give one lookup another lag than the contract's.
fn longest_lag(run: &Trace) -> SimDuration {
    let lags = run.events().iter().filter_map(|event| match event.what {
        EventKind::Read { lag, .. } if !lag.is_zero() => Some(lag),
        _ => None,
    });
    lags.max().unwrap_or(run.scenario().contract.reads.lag)
}
