//! How long a person must wait before they read the ledger.
//!
//! After a report of unknown, a person looks for the effect, and has the operation run again if there is none. A
//! request that is still in flight then causes a duplicate, so the wait has to outlast the slowest request.

use crate::model::SimDuration;
use crate::model::circumstance::Circumstance;
use crate::model::spec::{Parts, RunSpec};
use crate::search::extra::ordinary::{slow_processing, usual_delay};
use crate::trace::steps::{self, StepKind};
use crate::trace::{Message, Payload};

/// The time that the run's slowest request takes. `None` unless a person chooses "failed" after a shorter wait.
pub(super) fn needed_wait(run: &RunSpec) -> Option<SimDuration> {
    let wait = run.person_waits()?;
    let trace = run.simulate().ok()?;
    let chooses_failed = steps::all(&trace)
        .iter()
        .any(|step| matches!(step.what, StepKind::PersonDecides { found: None, is_accepted: true }));
    let duration = |message: &Message| {
        let Payload::Request { copy_of, .. } = message.payload else { return None };
        // A copy counts from the time at which the client sent its original.
        let sent_at = copy_of.map_or(message.sent_at, |original| trace.message(original).sent_at);
        Some(message.arrives_at()?.since(sent_at) + run.settings().contract.processing)
    };
    let longest = trace.messages().filter_map(duration).max()?.min(SimDuration::MAX);
    (chooses_failed && longest > wait).then_some(longest)
}

/// The time that the slowest request of the safety check takes. `None` unless a person decides after a shorter wait.
pub(super) fn wait_for_check(run: &RunSpec) -> Option<SimDuration> {
    let settings = run.settings();
    // The search delays a request by up to the `horizon`. The check's fixed list of everyday faults, its "ordinary
    // events", also sends a late request to a slow service.
    let in_search = settings.horizon + settings.contract.processing;
    let in_ordinary_events = usual_delay(settings) + slow_processing(settings);
    let longest = in_search.max(in_ordinary_events).min(SimDuration::MAX);
    (longest > run.person_waits()?).then_some(longest)
}

pub(super) fn lengthen_wait(parts: &mut Parts, least: SimDuration) {
    for circumstance in &mut parts.circumstances {
        if let Circumstance::PersonDecides(wait) = circumstance {
            *wait = least.max(*wait);
        }
    }
}
