//! Finds the settings without which a run would have had no duplicate or false report.
//!
//! For example, a client reports "failed" after a lookup that missed its charge. It wrongly assumes that nothing has
//! taken effect, but it would have found the charge if lookups did not lag behind the ledger.

use strum::VariantArray;

use crate::model::contract::{KeyRecording, Keys, ReadPath, Repeat, StoredOutcomes};
use crate::model::fault::LookupOutcome;
use crate::model::spec::HasSpec as _;
use crate::model::{Scenario, SimDuration};
use crate::trace::{EventKind, Trace};

/// A clause for each setting whose removal alone gives a wrong, simulated run an honest outcome.
pub fn decisive_settings(run: &Trace) -> Vec<String> {
    let spec = run.spec().with_circumstances_inlined();
    let decisive = Weakness::VARIANTS.iter().filter(|weakness| {
        let without = spec.edited(|parts| weakness.remove(&mut parts.base_scenario));
        without != spec && without.simulate().is_ok_and(|run| run.worst().is_honest())
    });
    decisive.map(|weakness| weakness.clause(run)).collect()
}

#[derive(Clone, Copy, VariantArray)]
enum Weakness {
    StaleLookups,
    NoWorkingLookup,
    IgnoredKeys,
    ConflictForRepeat,
    StoredErrors,
    EffectBeforeKey,
    SdkDropsKey,
}

impl Weakness {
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
            Self::EffectBeforeKey => {
                if contract.recorded == KeyRecording::After {
                    contract.recorded = KeyRecording::WithEffect;
                }
            }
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
            Self::EffectBeforeKey => {
                "a crash of the service leaves the effect, but no record of its request".to_owned()
            }
            Self::SdkDropsKey => "the SDK resends without the key".to_owned(),
        }
    }
}

/// A fault can give one lookup another lag than the contract's.
fn longest_lag(run: &Trace) -> SimDuration {
    let lags = run.events().iter().filter_map(|event| match event.what {
        EventKind::Read { lag, .. } if !lag.is_zero() => Some(lag),
        _ => None,
    });
    lags.max().unwrap_or(run.scenario().contract.reads.lag)
}
