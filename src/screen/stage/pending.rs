//! Why the count in a ledger is not final yet.
//!
//! For example, the agent has reported "completed" and the ledger holds one charge, but a late request is still in
//! flight. The status then reads "1 charge so far".
//!
//! The answer uses only the events up to the time on screen. A request is pending even if the service will recognise
//! its key, because calling the count final would tell the audience that the request is harmless.

use retryscope_core::model::AgentId;
use retryscope_core::trace::steps::{self, StepKind};
use retryscope_core::trace::world::Activity;
use retryscope_core::trace::{Belief, EventKind, MessageId, Payload, Snapshot, Trace};

use super::scene::Scene;
use crate::runs::clock::event_count_until;

/// Only this many of the latest events, and of the harness's latest decisions (`steps`), are read. This bounds the cost
/// of a frame. Work or a wait that began before them is overlooked, so it does not make the count pending.
const RECENT_ITEMS_MAX: usize = 48;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pending {
    /// This request has yet to reach the service.
    Request(MessageId),
    /// An agent, a person or the service is still working on an operation.
    Operation,
}

impl Pending {
    /// Like [`Self::in_run`], but a lesson page can also stop between two events of one instant. The
    /// later event is then still to come, so the count is not final.
    pub(crate) fn in_scene(scene: &Scene<'_>) -> Option<Self> {
        let pending = Self::in_run(scene.trace, &scene.snapshot);
        if pending.is_none() && scene.is_stopped_within_instant() { Some(Self::Operation) } else { pending }
    }

    /// `None` if the count is final in `snapshot`, the state of the run at the clock's time.
    pub(crate) fn in_run(trace: &Trace, snapshot: &Snapshot<'_>) -> Option<Self> {
        if snapshot.ended {
            return None;
        }
        if let Some(request) = requests_in_flight(snapshot).next() {
            return Some(Self::Request(request));
        }
        let is_anyone_working = trace.agents().any(|agent| is_agent_working(trace, snapshot, agent))
            || is_service_processing(trace, snapshot)
            || awaits_person(trace, snapshot);
        is_anyone_working.then_some(Self::Operation)
    }
}

/// The requests that are on their way, without the lost ones.
pub fn requests_in_flight(snapshot: &Snapshot<'_>) -> impl Iterator<Item = MessageId> {
    let messages = snapshot.wire.iter().map(|in_flight| &in_flight.message);
    messages
        .filter(|message| matches!(message.payload, Payload::Request { .. }) && message.arrives_at().is_some())
        .map(|message| message.id)
}

fn is_agent_working(trace: &Trace, snapshot: &Snapshot<'_>, agent: AgentId) -> bool {
    match snapshot.doing_of(agent) {
        Activity::Reported => false,
        Activity::Nothing if snapshot.report_of(agent).is_some() => false,
        // A real client may never report, so an idle one counts as working only while it does not know the result.
        Activity::Nothing if trace.observed().is_some() => snapshot.belief_of(agent) == Belief::Unknown,
        _ => true,
    }
}

fn is_service_processing(trace: &Trace, snapshot: &Snapshot<'_>) -> bool {
    let mut recent =
        (0..event_count_until(trace, snapshot.at)).rev().take(RECENT_ITEMS_MAX).filter_map(|index| trace.event(index));
    recent.any(|event| matches!(event.what, EventKind::Began { until, .. } if until > snapshot.at))
}

fn awaits_person(trace: &Trace, snapshot: &Snapshot<'_>) -> bool {
    let steps = steps::all(trace);
    let mut recent = steps[..steps.partition_point(|step| step.at <= snapshot.at)].iter().rev().take(RECENT_ITEMS_MAX);
    recent.any(|step| matches!(step.kind, StepKind::WaitsForPerson(until) if until > snapshot.at))
}
