//! How long a person must wait before they read the ledger.
//!
//! After a report of unknown, a person looks for the effect, and has the operation run again if there is none. A
//! request that is still in flight then causes a duplicate, so the wait has to outlast the slowest request.

use crate::judgement::caveat;
use crate::model::circumstance::Circumstance;
use crate::model::spec::RunSpec;
use crate::model::{Scenario, SimDuration};
use crate::search::extra::ordinary::{late_message_delay, slow_processing_time};
use crate::trace::steps::{self, StepKind};
use crate::trace::{Message, Payload, Trace};

/// The wait that this run needs, which is the time that its slowest request takes. `None` if the person already waits
/// that long, if nobody has the operation run again, if no request arrives, or if the run has too many events.
pub(super) fn wait_time_for_this_run(run: &RunSpec) -> Option<SimDuration> {
    let current_wait = run.person_wait_time()?;
    let trace = run.simulate().ok()?;
    // The operation runs again only if its record accepts the person's decision. For example, the record refuses while
    // the harness is still waiting for a response.
    let person_finds_no_effect = steps::all(&trace)
        .iter()
        .any(|step| matches!(step.kind, StepKind::PersonDecides { found: None, is_accepted: true }));
    if !person_finds_no_effect {
        return None;
    }

    slowest_request_of_own_fault(run).filter(|needed| *needed > current_wait)
}

/// How long the slowest request of the run takes to arrive and end, even if that is after the horizon.
fn slowest_request_of_own_fault(run: &RunSpec) -> Option<SimDuration> {
    let trace = caveat::whole_run(run).simulate().ok()?;
    let longest_transit = trace.messages().filter_map(|message| request_transit_time(&trace, message)).max()?;
    // `MAX` is the longest wait that a scenario file can state.
    Some((longest_transit + run.settings().contract.processing).min(SimDuration::MAX))
}

/// The time from sending a request until it arrives. `None` if the message is not a request, or never arrives.
fn request_transit_time(trace: &Trace, message: &Message) -> Option<SimDuration> {
    let Payload::Request { copy_of, .. } = message.payload else { return None };
    // A copy counts from the time at which the client sent its original.
    let sent_at = copy_of.map_or(message.sent_at, |original| trace.message(original).sent_at);
    Some(message.arrives_at()?.since(sent_at))
}

/// The wait that passes the safety check of `explore`, which tries many faults besides the run's own. `None` if the
/// person already waits that long, or if no person decides.
pub(super) fn wait_time_for_all_faults(run: &RunSpec) -> Option<SimDuration> {
    let longest = longest_request_time(run);
    (longest > run.person_wait_time()?).then_some(longest)
}

/// How long the slowest request of the safety check, or of the run itself, takes to arrive and end.
pub(crate) fn longest_request_time(run: &RunSpec) -> SimDuration {
    let settings = run.settings();
    // The longest delay that `explore` tries is the horizon.
    let most_delayed = settings.horizon + settings.contract.processing;
    // It also combines a delay (usually 3 timeouts) with slow work (1.5 timeouts), which can take longer.
    let late_request_to_slow_service = late_message_delay(settings) + slow_processing_time(settings);
    let own = slowest_request_of_own_fault(run).unwrap_or_default();
    most_delayed.max(late_request_to_slow_service).max(own).min(SimDuration::MAX)
}

pub(super) fn lengthen_wait(scenario: &mut Scenario, minimum: SimDuration) {
    for circumstance in &mut scenario.circumstances {
        if let Circumstance::PersonDecides(wait) = circumstance {
            *wait = minimum.max(*wait);
        }
    }
}
