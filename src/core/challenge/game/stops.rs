//! Runs the game's clock from [stop](crate::challenge#terms) to stop, until the player has another choice or the game
//! is over.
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
use crate::challenge::rules::Goal;
use crate::model::Time;
use crate::sim::TooManyEvents;
use crate::trace::event::any_event;
use crate::trace::steps::{self, HarnessStep, StepKind};
use crate::trace::{Event, EventKind, Message};

#[derive(Clone, Copy)]
struct TimedStop {
    at: Time,
    reason: StopReason,
}

#[derive(PartialEq, Eq)]
enum StopOutcome {
    Paused,
    Passed,
}

impl Game {
    /// Moves on to the next stop that offers more than one move, or to the end of the game.
    pub(super) fn advance_to_next_choice(&mut self) -> Result<(), TooManyEvents> {
        loop {
            let next = self.next_stop();
            // The game ends early if the player wins by the time of the next stop.
            if let Some(won_at) = self.winning_duplicate_at()
                && next.is_none_or(|next| won_at <= next.at)
            {
                return self.finish_from(won_at);
            }
            let Some(stop) = next else { return self.idle_or_finish() };

            self.now = self.now.max(stop.at);
            self.stop_reason = stop.reason;
            if self.pause_or_pass_stop() == StopOutcome::Paused {
                return Ok(());
            }
        }
    }

    /// Pauses at the current stop if the player has a choice. Otherwise lets the run proceed without asking.
    ///
    /// For example, if the player spends the last trick on losing response 1, the retry can only be delivered. So the
    /// game passes that stop without asking, and ends when the retry charges again.
    fn pause_or_pass_stop(&mut self) -> StopOutcome {
        // The player is not asked about a response for which the agent no longer waits.
        if self.is_stopped_at_abandoned_response() {
            self.deliver_stopped_message();

            // A player who holds a message must still get the chance to release it now. If another message causes a
            // stop at this same instant, that stop gives the chance.
            let must_offer_release = self.held_messages().next().is_some() && !self.has_message_stop_now();
            if !must_offer_release {
                return StopOutcome::Passed;
            }
            self.stop_reason = StopReason::BetweenMessages;
        }

        let has_choice = self.legal_moves().len() > 1;
        if has_choice {
            return StopOutcome::Paused;
        }
        // Make the only legal move on the player's behalf, which is to let the run proceed.
        self.record_proceed();
        StopOutcome::Passed
    }

    /// Whether the stopped message is a response for which its agent no longer waits, as after a timeout.
    fn is_stopped_at_abandoned_response(&self) -> bool {
        let StopReason::MessageInFlight(id) = self.stop_reason else { return false };
        let message = self.trace.message(id);
        let Some(answered_request) = message.answers() else { return false };

        // Look for an event, between sending the request and now, with which the agent stopped waiting.
        let past = self.trace.during(Time::ZERO, self.now).iter();
        let mut since_request =
            past.skip_while(|event| !matches!(event.what, EventKind::Sent(sent) if sent.id == answered_request));
        since_request.any(|event| {
            event.agent == message.agent
                && matches!(event.what, any_event!(TimedOut | LookupTimedOut | Resending | HarnessCrashed | Reported))
        })
    }

    fn has_message_stop_now(&self) -> bool {
        self.next_message_stop().is_some_and(|next| next.at <= self.now)
    }

    /// Moves to the run's last event when no stop is left, and ends the game. But a held request or lookup could still
    /// change the outcome. If the player holds one, the game stays *idle* until its release.
    fn idle_or_finish(&mut self) -> Result<(), TooManyEvents> {
        // `Ended` only marks the end of the simulation, so it does not count as the last event.
        let last_event = self.trace.events().iter().rfind(|event| !matches!(event.what, EventKind::Ended { .. }));
        self.now = self.now.max(last_event.map_or(Time::ZERO, |event| event.at));

        let holds_request_or_lookup = self.held_messages().any(Message::is_outbound);
        if holds_request_or_lookup {
            self.stop_reason = StopReason::Idle;
            return Ok(());
        }
        self.finish_from(self.now)
    }

    /// Releases all held messages at `release_at`, and skips to the end, so that the verdict is that of a complete run.
    fn finish_from(&mut self, release_at: Time) -> Result<(), TooManyEvents> {
        self.now = self.now.max(release_at);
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
            self.challenge.kind == Kind::Break && self.challenge.rules().goal != Some(Goal::FalseSuccess);
        if !duplicate_wins {
            return None;
        }
        self.trace.ledger().iter().find(|charge| charge.nth > 1).map(|duplicate| duplicate.at)
    }

    // ── Finding the next stop ────────────────────────────────────────────────────────────────────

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

        // Stop at an expiry only if a message still has time to arrive between that expiry and the end of the run.
        let until = self.trace.end().back(self.latency());
        let key_and_lock_expiries = self.trace.expiries(until).iter().map(|(at, _)| *at);
        events.map(|event| event.at).chain(key_and_lock_expiries)
    }

    /// In a `read` challenge, the player reproduces a target run. If request 1 arrives at 01:30 in the target run,
    /// the player must release that request at 01:29. So the game must stop at 01:29, even if nothing else happens.
    fn release_time_matching_target(&self, held: &Message) -> Option<Time> {
        if self.challenge.kind != Kind::Read {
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
