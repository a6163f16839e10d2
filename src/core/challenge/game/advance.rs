//! Runs the game's clock after a move, until the player has another choice or the game is over.
//!
//! `self.trace` already contains the whole run, as it goes on if the player makes no further trick. `self.now` is the
//! player's position in that run, and moves forward from stop to stop.
//!
//! A *stop* is an instant at which the game can pause, as when a message is halfway to its receiver. The player may
//! then deliver that message, lose it, or *hold* it and *release* it at a later stop.
//!
//! Not every stop offers a choice. For example, if the player spends the last trick on losing response 1, the retry can
//! only be delivered. So the game passes that stop without asking, and ends when the retry charges again.

use super::{Game, StopReason};
use crate::challenge::Kind;
use crate::challenge::rules::Goal;
use crate::model::Time;
use crate::sim::TooManyEvents;
use crate::trace::event::any_event;
use crate::trace::{EventKind, Message};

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
            self.challenge.kind() == Kind::Break && self.challenge.rules().goal != Some(Goal::FalseSuccess);
        if !duplicate_wins {
            return None;
        }
        self.trace.ledger().iter().find(|charge| charge.nth > 1).map(|duplicate| duplicate.at)
    }
}
