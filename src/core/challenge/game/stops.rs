//! Finds the game's next *stop*: an instant at which the player may want to make a move.
//!
//! `self.trace` already holds the whole run, as it goes on if the player makes no further trick. So the next stop is
//! found by looking ahead in that trace. For example, with a latency of 2 s and a timeout of 30 s:
//!
//! | Time | Stop | Reason |
//! |---|---|---|
//! | 00:01 | `MessageInFlight` | Request 1 is halfway. The player holds it there. |
//! | 00:30 | `BetweenMessages` | The agent has timed out. If the player releases the request, it arrives at 00:31. |
//! | Before the retry | `BeforeSecondCall` | The player can let the model reword its call, if the challenge has that trick. |
//!
//! A message travels for `time_to_halfway()` before its stop, and for `time_from_halfway()` after it. Together they
//! equal the latency.

use super::slot::PlanSlot;
use super::{Game, StopReason};
use crate::challenge::Kind;
use crate::model::Time;
use crate::model::spec::HasSpec as _;
use crate::trace::event::any_event;
use crate::trace::steps::{self, HarnessStep, StepKind};
use crate::trace::{Event, EventKind, Message};

#[derive(Clone, Copy)]
pub(super) struct TimedStop {
    pub(super) at: Time,
    pub(super) reason: StopReason,
}

impl Game {
    /// The earliest stop to come. If several are at the same instant, the first in this list wins.
    pub(super) fn next_stop(&self) -> Option<TimedStop> {
        let stops = [self.next_message_stop(), self.next_stop_between_messages(), self.rewording_stop()];
        stops.into_iter().flatten().min_by_key(|stop| stop.at)
    }

    pub(super) fn next_message_stop(&self) -> Option<TimedStop> {
        // Skip a message that a circumstance has already lost, because the player has no choice about it.
        let message = self
            .trace
            .messages()
            .find(|message| !self.has_player_decided_on(message) && message.arrives_at().is_some())?;
        Some(TimedStop {
            at: message.sent_at + self.time_to_halfway(),
            reason: StopReason::MessageInFlight(message.id),
        })
    }

    fn next_stop_between_messages(&self) -> Option<TimedStop> {
        let release_times = self.held_messages().filter_map(|held| self.release_time_matching_target(held));
        let at = self.state_change_times().chain(release_times).filter(|at| *at > self.now).min()?;
        Some(TimedStop { at, reason: StopReason::BetweenMessages })
    }

    /// The stop shortly before an operation's second call, if the player can still reword that call.
    fn rewording_stop(&self) -> Option<TimedStop> {
        if !self.may_reword() {
            return None;
        }
        let call = self.first_repeated_call()?;
        if call.at <= self.now {
            return None;
        }
        // The screen shows every event up to the stop, so a stop at `call.at` would already show the call's words.
        // Stop a little earlier instead.
        let half_latency = self.time_from_halfway();
        let at = call.at.back(half_latency).max(self.now);
        Some(TimedStop { at, reason: StopReason::BeforeSecondCall(call.agent) })
    }

    /// The first tool call for an operation that some agent has called before.
    fn first_repeated_call(&self) -> Option<&HarnessStep> {
        let mut called_tasks = Vec::new();
        for call in steps::all(&self.trace).iter().filter(|step| matches!(step.kind, StepKind::Called(_))) {
            let task = self.trace.task_id_of(call.agent);
            if called_tasks.contains(&task) {
                return Some(call);
            }
            called_tasks.push(task);
        }
        None
    }

    /// The instants at which an agent or the service changes state, so that a move may have a new result. For example,
    /// a held request charges again if it is released after its key has expired.
    pub(super) fn state_change_times(&self) -> impl Iterator<Item = Time> {
        let is_service_slow = !self.trace.scenario().contract.processing.is_zero();
        let events = self.trace.events().iter().filter(move |event| deserves_stop(event, is_service_slow));

        // Stop at an expiry only if a message still has time to arrive between that expiry and the end of the run.
        let until = self.trace.end().back(self.latency());
        let key_and_lock_expiries = self.trace.expiries(until).iter().map(|(at, _)| *at);
        events.map(|event| event.at).chain(key_and_lock_expiries)
    }

    /// In a `read` challenge, the player reproduces a target run. If request 1 arrives at 01:30 in the target run,
    /// the player must release that request at 01:29. So the game must stop at 01:29, even if nothing else happens.
    fn release_time_matching_target(&self, held: &Message) -> Option<Time> {
        if self.challenge.kind() != Kind::Read {
            return None;
        }
        let target_plan = &self.challenge.spec().base_scenario().fault.plan;
        let slot = PlanSlot::of_message(held, &self.trace)?;
        let target_arrival = held.sent_at + slot.delay_in(target_plan, self.latency())?;
        Some(target_arrival.back(self.time_from_halfway()))
    }
}

/// Whether the game stops at this event.
const fn deserves_stop(event: &Event, is_service_slow: bool) -> bool {
    match event.what {
        // An agent stops waiting or reports, or a slow service begins its work. A fast service never logs `Began`.
        any_event!(TimedOut | LookupTimedOut | Resending | Reported | Began) => true,
        // A fast service commits as the request arrives, and that request has had its own stop.
        EventKind::Committed { .. } => is_service_slow,
        _ => false,
    }
}
