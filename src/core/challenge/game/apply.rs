//! Applies the move that the player has chosen at a *stop*, an instant at which the game pauses.
//!
//! A move changes the simulator's input, and the run is simulated again. So no move may change an event that the player
//! has already seen. For example, with a latency of 2 s, request 1 is sent at 00:00 and stops halfway at 00:01:
//!
//! | Move | Effect |
//! |---|---|
//! | `Trick(Hold)` at 00:01 | `fates` maps `PlanSlot::Request(1)` to `Held`. The request is in the player's hand 0. |
//! | `Release(0)` at 00:36 | The hand is free again. The request needs 1 s more, so its fate is a delay of 37 s. |
//! | `Trick(Crash)` at 00:01 | `circumstances` gains a restart at that time. |

use super::slot::{MessageFate, PlanSlot};
use super::{Game, HANDS, Move, PlayedMove, StopReason};
use crate::challenge::trick::Trick;
use crate::model::Time;
use crate::model::circumstance::Circumstance;
use crate::sim::TooManyEvents;
use crate::trace::steps;

impl Game {
    /// The game at its next stop, after the player has made one of [`Game::legal_moves`].
    pub fn after_move(&self, player_move: Move) -> Result<Self, TooManyEvents> {
        let mut game = Self { previous_stop_at: self.now, ..self.clone() };
        match player_move {
            Move::Proceed => game.record_proceed(),
            Move::Trick(trick) => game.make_trick(trick),
            Move::Release(hand) => {
                game.played_moves.push(PlayedMove { at: game.now, player_move, slot: game.hands[hand] });
                game.release(hand);
            }
            Move::ToggleCircumstance(index) => game.toggle_circumstance(index),
        }
        game.update_trace()?;

        // After a toggle, the game stays at the opening, so that the player can toggle other circumstances too.
        if !matches!(player_move, Move::ToggleCircumstance(_)) {
            game.advance_to_next_choice()?;
        }
        Ok(game)
    }

    /// Proceeds until an agent or the service changes state, as at a timeout, a report or the expiry of a key.
    pub fn after_skipping_to_timer(&self) -> Result<Self, TooManyEvents> {
        let mut game = self.clone();
        while game.legal_moves().first() == Some(&Move::Proceed) {
            game = game.after_move(Move::Proceed)?;
            // The player has not seen the stops in between.
            game.previous_stop_at = self.now;
            if game.state_change_times().any(|at| self.now < at && at <= game.now) {
                break;
            }
        }
        Ok(game)
    }

    /// Records that the player makes no trick at this stop, so that the game does not ask again. The clock stays put.
    pub(super) fn record_proceed(&mut self) {
        match self.stop_reason {
            StopReason::MessageInFlight(_) => self.deliver_stopped_message(),
            StopReason::BeforeSecondCall(_) => self.has_decided_rewording = true,
            StopReason::Opening | StopReason::BetweenMessages | StopReason::Idle | StopReason::End => {}
        }
    }

    pub(super) fn deliver_stopped_message(&mut self) {
        if let Some(slot) = self.slot_at_stop() {
            self.fates.insert(slot, MessageFate::Delivered);
        }
    }

    fn make_trick(&mut self, trick: Trick) {
        let slot = if trick.is_fault() { self.slot_at_stop() } else { None };
        match (trick, slot) {
            (Trick::Lose, Some(slot)) => {
                self.fates.insert(slot, MessageFate::Lost);
            }
            (Trick::Hold, Some(slot)) => self.hold(slot),
            // The original goes on, and the player holds the copy.
            (Trick::Copy, Some(PlanSlot::Request(call))) => {
                self.fates.insert(PlanSlot::Request(call), MessageFate::Delivered);
                self.hold(PlanSlot::Copy(call));
            }
            _ => self.circumstances.extend(self.circumstance_starting_now(trick)),
        }
        self.has_decided_rewording |= trick == Trick::Reword;
        self.played_moves.push(PlayedMove { at: self.now, player_move: Move::Trick(trick), slot });
    }

    /// The circumstance of a trick, as early as it can happen without changing what the player has seen.
    fn circumstance_starting_now(&self, trick: Trick) -> Option<Circumstance> {
        let now = self.now.since(Time::ZERO);
        let half_latency_later = now + self.time_from_halfway();
        let mut circumstance = self.challenge.rules().circumstance_of(trick)?.clone();
        match &mut circumstance {
            Circumstance::Restart { crash, .. } => {
                // The simulator handles a crash before anything else at the same instant. A crash at 00:30 would erase
                // a timeout at 00:30 that the player has already seen. In that case, the crash must come later.
                //
                // The player sees events, such as that timeout, and steps inside the harness, such as saving a key.
                let has_harness_step = steps::all(&self.trace).iter().any(|step| step.at == self.now);
                let has_shown_something_now = has_harness_step || !self.trace.events_at(self.now).is_empty();
                crash.at = if has_shown_something_now { half_latency_later } else { now };
            }
            // The player may still want to reword the new worker's call. That takes a stop before the call, so the
            // worker must then start a little later.
            Circumstance::SecondWorker(starts_at) => {
                *starts_at = if self.may_reword() { half_latency_later } else { now }
            }
            // Agents must start in the order in which the player added them. If an earlier move added a worker, that
            // worker may start as late as half a latency from now.
            Circumstance::SecondOperation(starts_at) => {
                let has_worker = self.has_played(Move::Trick(Trick::SecondWorker));
                *starts_at = if has_worker { half_latency_later } else { now };
            }
            _ => {}
        }
        Some(circumstance)
    }

    fn hold(&mut self, slot: PlanSlot) {
        if let Some(hand) = self.free_hand() {
            self.hands[hand] = Some(slot);
            self.fates.insert(slot, MessageFate::Held);
        }
    }

    fn release(&mut self, hand: usize) {
        let Some(sent_at) = self.message_in_hand(hand).map(|held| held.sent_at) else { return };
        let delay = (self.now + self.time_from_halfway()).since(sent_at);
        if let Some(slot) = self.hands[hand].take() {
            self.fates.insert(slot, MessageFate::Released(delay));
        }
    }

    pub(super) fn release_all(&mut self) {
        for hand in 0..HANDS {
            self.release(hand);
        }
    }

    /// Turns one of the offered circumstances on or off, before the run starts.
    fn toggle_circumstance(&mut self, index: usize) {
        let player_move = Move::ToggleCircumstance(index);
        let circumstance = self.challenge.rules().offered_circumstances[index].clone();
        if self.has_played(player_move) {
            self.played_moves.retain(|played| played.player_move != player_move);
            self.circumstances.retain(|other| *other != circumstance);
        } else {
            self.played_moves.push(PlayedMove { at: self.now, player_move, slot: None });
            self.circumstances.push(circumstance);
        }
    }
}
