//! The player of `retryscope challenge` has made a move, such as holding a request. This file runs the clock to the
//! next *stop*: an instant at which the game waits for another move.
//!
//! `self.trace` already holds the whole run, as it goes on if the player makes no further trick. So the next stop is
//! found by looking ahead in that trace. For example, with a latency of 2 s and a timeout of 30 s:
//!
//! | Time | Stop | Reason |
//! |---|---|---|
//! | 00:01 | `MessageInFlight` | Request 1 is halfway. The player holds it. |
//! | 00:30 | `BetweenMessages` | The agent has timed out, so the player may want to release the request. |
//! | Before the retry | `BeforeSecondCall` | The player can let the model reword its call, if the challenge has that trick. |
//! | After the last event | `Idle` | Nothing else happens until the player releases the request. |
//!
//! A held message waits halfway, so it arrives `time_from_halfway()` after its release. If request 1 is released at
//! 00:30, it arrives at 00:31.
//!
//! If a duplicate wins the challenge, the game ends at the first duplicate, and skips all later stops.

use super::slot::PlanSlot;
use super::{Game, StopReason};
use crate::challenge::Kind;
use crate::challenge::rules::Goal;
use crate::model::Time;
use crate::model::spec::HasSpec as _;
use crate::sim::TooManyEvents;
use crate::trace::event::any_event;
use crate::trace::steps::{self, HarnessStep, StepKind};
use crate::trace::{Event, EventKind, Message};

#[derive(Clone, Copy)]
struct TimedStop {
    at: Time,
    reason: StopReason,
}

impl Game {
    /// Moves on to the next stop that offers more than one move, or to the end of the game.
    pub(super) fn advance_to_next_choice(&mut self) -> Result<(), TooManyEvents> {
        loop {
            let next = self.next_stop();
            if let Some(won_at) = self.winning_duplicate_at()
                && next.is_none_or(|next| won_at <= next.at)
            {
                self.now = self.now.max(won_at);
                return self.finish();
            }
            let Some(TimedStop { at, reason }) = next else { return self.idle_or_finish() };

            self.now = self.now.max(at);
            self.stop_reason = reason;
            if self.is_stopped_at_abandoned_response() {
                // The agent no longer waits for this response, so deliver it without asking the player.
                self.deliver_stopped_message();
                if !self.needs_stop_for_release() {
                    continue;
                }
                // The player holds another message, and may want to release it now. So stop here after all.
                self.stop_reason = StopReason::BetweenMessages;
            }

            let has_choice = self.legal_moves().len() > 1;
            if has_choice {
                return Ok(());
            }
            // The player could only let the run proceed, so do that without asking.
            self.record_proceed();
        }
    }

    /// Whether the stopped message is a response for which its agent no longer waits, as after a timeout.
    fn is_stopped_at_abandoned_response(&self) -> bool {
        let StopReason::MessageInFlight(id) = self.stop_reason else { return false };
        let message = self.trace.message(id);
        let Some(request) = message.answers() else { return false };

        let past = self.trace.during(Time::ZERO, self.now).iter();
        let mut since_request =
            past.skip_while(|event| !matches!(event.what, EventKind::Sent(sent) if sent.id == request));
        since_request.any(|event| {
            event.agent == message.agent
                && matches!(event.what, any_event!(TimedOut | LookupTimedOut | Resending | HarnessCrashed | Reported))
        })
    }

    /// Whether the game needs an extra stop now, so that the player can release a held message. No extra stop is needed
    /// if another message is halfway now, because the player can make the release at that message's stop.
    fn needs_stop_for_release(&self) -> bool {
        let is_holding = self.held_messages().next().is_some();
        let stops_now_anyway = self.next_message_stop().is_some_and(|next| next.at <= self.now);
        is_holding && !stops_now_anyway
    }

    /// After the last event, only a held request or lookup can still change anything.
    fn idle_or_finish(&mut self) -> Result<(), TooManyEvents> {
        let last_event = self.trace.events().iter().rfind(|event| !matches!(event.what, EventKind::Ended { .. }));
        self.now = self.now.max(last_event.map_or(Time::ZERO, |event| event.at));
        if self.held_messages().any(Message::is_outbound) {
            self.stop_reason = StopReason::Idle;
            return Ok(());
        }
        self.finish()
    }

    /// Delivers everything that is left, so that the verdict is that of a complete run.
    fn finish(&mut self) -> Result<(), TooManyEvents> {
        self.release_all();
        self.update_trace()?;
        self.now = self.trace.end();
        self.stop_reason = StopReason::End;
        Ok(())
    }

    /// The time of the first duplicate, if a duplicate wins this challenge. Nothing can undo it, so the game ends then.
    fn winning_duplicate_at(&self) -> Option<Time> {
        // In a `break` challenge, the player must cause a duplicate, unless its goal is a false report of success.
        let duplicate_wins =
            self.challenge.kind() == Kind::Break && self.challenge.rules().goal != Some(Goal::FalseSuccess);
        if !duplicate_wins {
            return None;
        }
        self.trace.ledger().iter().find(|charge| charge.nth > 1).map(|duplicate| duplicate.at)
    }

    /// The earliest stop to come. If several are at the same instant, the first in this list wins.
    fn next_stop(&self) -> Option<TimedStop> {
        let stops = [self.next_message_stop(), self.next_stop_between_messages(), self.rewording_stop()];
        stops.into_iter().flatten().min_by_key(|stop| stop.at)
    }

    fn next_message_stop(&self) -> Option<TimedStop> {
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

        // Ignore expiries in the last moments of the run, when less than one latency is left.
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
