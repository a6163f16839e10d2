//! Finds the simulated times at which something happens in any of the runs, so that playback can pause there.
//!
//! Events with the same time merge into one [`PlaybackInstant`]. For example, if a request arrives and makes a charge
//! at 00:02, playback pauses once, for as long as the [`Pace`] allows for an effect.

use std::time::Duration;

use retryscope_core::model::Time;
use retryscope_core::trace::event::{agent_event, any_event, attempt_event, ledger_event, service_event};
use retryscope_core::trace::steps::{self, StepKind};
use retryscope_core::trace::{Event, EventKind, Payload, Trace};

use super::PlaybackRange;
use crate::runs::pace::Pace;

#[derive(Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub(super) struct PlaybackInstant {
    pub(super) at: Time,
    /// False if nothing happens, as when playback starts in the middle of a wait.
    pub(super) has_event_or_step: bool,
    /// How long playback holds the clock still for the events.
    pub(super) hold_duration: Duration,
    pub(super) has_caption: bool,
    /// Whether a message leaves. Its arrow starts at normal speed, even if the wait after it is fast-forwarded.
    pub(super) has_departure: bool,
    /// Whether a message arrives. Playback returns to normal speed just before, for the end of its arrow.
    pub(super) has_arrival: bool,
    /// Whether a request with a key reaches the service. Playback may pause just before, so that people can read the
    /// key.
    pub(super) keyed_request_arrives: bool,
}

/// The instants in time order. `range` is the part of the runs that plays. Its start and end are always included, and
/// so is its [stop](crate::lesson#terms).
pub(super) fn in_range(runs: &[&Trace], pace: &Pace, range: PlaybackRange) -> Vec<PlaybackInstant> {
    let mut instants = vec![PlaybackInstant::empty(range.start), PlaybackInstant::empty(range.end)];
    instants.extend(range.stop.map(|stop| PlaybackInstant::empty(stop.at)));

    for run in runs {
        for event in run.during(range.start, range.end) {
            // A page that hides the ledger sets this flag, because a hold at a charge would give that charge away.
            if range.holds_only_at_agent_events && !is_seen_by_agent(run, event) {
                continue;
            }
            instants.push(PlaybackInstant::of_event(run, event, pace));
        }

        // A step of the harness or of a person can happen at a time that has no event.
        for step in steps::all(run).iter().filter(|step| (range.start..=range.end).contains(&step.at)) {
            let is_decision = matches!(step.kind, StepKind::PersonDecides { .. });
            let hold_duration = if is_decision { pace.turning_point_hold } else { Duration::ZERO };
            let harness_blocks_call = matches!(step.kind, StepKind::BlocksRepeat | StepKind::BlocksChangedCall(_));
            instants.push(PlaybackInstant {
                has_event_or_step: true,
                hold_duration,
                has_caption: is_decision || harness_blocks_call,
                ..PlaybackInstant::empty(step.at)
            });
        }
    }

    instants.sort_by_key(|instant| instant.at);
    let groups = instants.chunk_by(|one, other| one.at == other.at);
    groups.filter_map(|group| group.iter().copied().reduce(PlaybackInstant::merged)).collect()
}

impl PlaybackInstant {
    const fn empty(at: Time) -> Self {
        Self {
            at,
            has_event_or_step: false,
            hold_duration: Duration::ZERO,
            has_caption: false,
            has_departure: false,
            has_arrival: false,
            keyed_request_arrives: false,
        }
    }

    fn of_event(run: &Trace, event: &Event, pace: &Pace) -> Self {
        let is_duplicate = |index: usize| run.ledger().get(index).is_some_and(|effect| effect.nth > 1);
        let hold_duration = match event.what {
            EventKind::Committed { charge, .. } if is_duplicate(charge.index()) => pace.duplicate_hold,
            any_event!(Committed | Replayed) => pace.effect_hold,
            any_event!(TimedOut | LookupTimedOut | Reported) => pace.turning_point_hold,
            _ => Duration::ZERO,
        };
        Self {
            at: event.at,
            has_event_or_step: true,
            hold_duration,
            has_caption: has_caption(event),
            keyed_request_arrives: is_arrival_of_key(run, event),
            has_departure: matches!(event.what, EventKind::Sent(_)),
            has_arrival: matches!(event.what, any_event!(Arrived | ArrivedToNobody)),
        }
    }

    fn merged(self, other: Self) -> Self {
        Self {
            at: self.at,
            has_event_or_step: self.has_event_or_step || other.has_event_or_step,
            hold_duration: self.hold_duration.max(other.hold_duration),
            has_caption: self.has_caption || other.has_caption,
            keyed_request_arrives: self.keyed_request_arrives || other.keyed_request_arrives,
            has_departure: self.has_departure || other.has_departure,
            has_arrival: self.has_arrival || other.has_arrival,
        }
    }
}

fn is_arrival_of_key(run: &Trace, event: &Event) -> bool {
    let EventKind::Arrived(id) = event.what else { return false };
    matches!(run.message(id).payload, Payload::Request { key: Some(_), .. })
}

/// Whether an event is news, and so deserves a caption.
fn has_caption(event: &Event) -> bool {
    match event.what {
        EventKind::Sent(message) => {
            let is_lost = message.arrives_at().is_none();
            let is_lookup = matches!(message.payload, Payload::Lookup { .. });
            is_lost || is_lookup
        }
        // These are routine: a message arrives, the agent backs off (`Paused`), or the service reads its ledger.
        // An effect from before the run is no news either, and nor is the end of the run.
        any_event!(Arrived | ArrivedToNobody | Paused | Read | ChargeExisted | Ended) => false,

        // All the rest are news.
        // The agent tries, times out or reports.
        any_event!(AttemptStarted | Resending | TimedOut | LookupTimedOut | Reported)
        // The agent skips a lookup or a request, or it crashes and restarts.
        | any_event!(LookupImpossible | FoundInCache | HarnessCrashed | HarnessResumed)
        // The service starts work on a request, makes it wait, or decides it.
        | any_event!(Began | Held | Committed | Replayed | Refused)
        // The service fails, or is down.
        | any_event!(Failed | ReadFailed | ServiceCrashed | DroppedInOutage) => true,
    }
}

/// An *outbound* message goes from the agent to the service, so the agent sees it leave but does not see it arrive.
fn is_seen_by_agent(run: &Trace, event: &Event) -> bool {
    match event.what {
        // These two groups hold the agent's own events, such as a timeout or a crash.
        attempt_event!() | agent_event!() => true,
        EventKind::Sent(message) => {
            let is_copied_by_network = matches!(message.payload, Payload::Request { copy_of: Some(_), .. });
            message.is_outbound() && !is_copied_by_network
        }
        EventKind::Arrived(id) => !run.message(id).is_outbound(),
        // The agent sees nothing inside the service, and no response for which it has stopped waiting.
        any_event!(ArrivedToNobody | Ended) | ledger_event!() | service_event!() => false,
    }
}
