//! Lists the moves that the player has at a [stop](crate::challenge#terms), and applies the chosen one.
//!
//! For example, with a latency of 2 s, request 1 is sent at 00:00 and stops halfway at 00:01. The player can let it
//! proceed, or use a trick to lose, hold or copy it. A held message occupies one of the player's two *hands*, and later
//! stops offer to release it.
//!
//! A move changes the simulator's input, but must not change an event that the player has already seen:
//!
//! | Move | Effect |
//! |---|---|
//! | `Trick(Hold)` at 00:01 | `fates` maps `PlanSlot::Request(1)` to `Held`. The request is in the player's hand 0. |
//! | `Release(0)` at 00:36 | The hand is free again. The request needs 1 s more, so its fate is a delay of 37 s. |
//! | `Trick(Crash)` at 00:01 | `circumstances` gains a restart at that time. |

use super::slot::{MessageFate, PlanSlot};
use super::{Game, HANDS, LATENCY_MIN, Move, PlayedMove, StopReason};
use crate::challenge::rules::Exclusion;
use crate::challenge::trick::{Trick, held_messages_max};
use crate::model::circumstance::Circumstance;
use crate::model::{AgentId, Time};
use crate::sim::TooManyEvents;
use crate::trace::{EventKind, Message, steps};

impl Game {
    /// The moves at this stop. [`Move::Proceed`] comes first, if it is allowed.
    pub fn legal_moves(&self) -> Vec<Move> {
        let proceed = std::iter::once(Move::Proceed);
        match self.stop_reason {
            // A message is halfway, or something else has just happened, such as a timeout.
            StopReason::MessageInFlight(_) | StopReason::BetweenMessages => {
                proceed.chain(self.tricks_and_releases()).collect()
            }
            // Nothing else happens until a held message is released, so the player cannot just proceed.
            StopReason::Idle => self.tricks_and_releases().collect(),
            // A challenge that lists no tricks lets the player choose its circumstances before the run.
            StopReason::Opening => proceed.chain(self.toggles()).collect(),
            StopReason::BeforeSecondCall(_) => vec![Move::Proceed, Move::Trick(Trick::Reword)],
            StopReason::End => Vec::new(),
        }
    }

    fn tricks_and_releases(&self) -> impl Iterator<Item = Move> {
        let releases = (0..HANDS).filter(|hand| self.may_release(*hand)).map(Move::Release);
        let other_tricks =
            self.possible_tricks(&[Trick::Copy, Trick::Crash, Trick::SecondWorker, Trick::SecondOperation]);
        self.possible_tricks(&[Trick::Lose, Trick::Hold]).chain(releases).chain(other_tricks)
    }

    /// The moves that turn a circumstance on or off before the run. Once no trick is left, they can only turn one off.
    fn toggles(&self) -> impl Iterator<Item = Move> {
        let rules = self.challenge.rules();
        let can_turn_on = self.trick_count() < rules.trick_limit();
        (0..rules.offered_circumstances.len())
            .map(Move::ToggleCircumstance)
            .filter(move |toggle| can_turn_on || self.has_played(*toggle))
    }

    fn possible_tricks(&self, tricks: &[Trick]) -> impl Iterator<Item = Move> {
        tricks.iter().copied().filter(|trick| self.fits_stop(*trick) && self.has_trick_left(*trick)).map(Move::Trick)
    }

    pub(super) fn may_reword(&self) -> bool {
        !self.has_decided_rewording && self.has_trick_left(Trick::Reword)
    }

    /// Whether the rules offer a trick, and the player has one left.
    fn has_trick_left(&self, trick: Trick) -> bool {
        let rules = self.challenge.rules();
        if !rules.offers_trick(trick) || self.trick_count() >= rules.trick_limit() {
            return false;
        }
        // A trick that adds a circumstance, such as a crash, can be played once.
        if !trick.is_fault() {
            return !self.has_played(Move::Trick(trick));
        }
        // With less latency, a message has no halfway point at which the game could stop for a fault.
        if self.latency() < LATENCY_MIN {
            return false;
        }

        // Faults also have a limit of their own. With limits of two tricks and one fault, the player may lose a message
        // and crash the agent, but may not lose two messages.
        let fault_limit = self.challenge.fault_limit() as usize;
        let moves = self.played_moves.iter().map(|played| played.player_move);
        let faults = moves.filter(|played| matches!(played, Move::Trick(earlier) if earlier.is_fault()));
        faults.count() < fault_limit
    }

    /// Whether a trick can be carried out at this stop. For example, `Lose` needs a message.
    fn fits_stop(&self, trick: Trick) -> bool {
        let slot = self.slot_at_stop();
        let first_agent = AgentId::default();
        match trick {
            Trick::Lose => slot.is_some(),
            Trick::Hold => self.free_hand().is_some() && slot.is_some_and(|slot| self.may_hold(slot)),
            // A copy starts out held, so it needs a hand.
            Trick::Copy => self.free_hand().is_some() && matches!(slot, Some(PlanSlot::Request(_))),
            Trick::Crash => !self.has_reported(first_agent),
            Trick::SecondWorker => {
                let is_any_agent_busy = self.trace.agents().any(|agent| !self.has_reported(agent));
                // The simulator numbers a second worker before the agent of a second operation. If that agent is
                // already on screen as agent 2, a new worker would turn it into agent 3.
                let would_renumber_agents = self.has_played(Move::Trick(Trick::SecondOperation));
                is_any_agent_busy && !would_renumber_agents
            }
            Trick::Reword => matches!(self.stop_reason, StopReason::BeforeSecondCall(_)),
            Trick::SecondOperation => self.stop_reason != StopReason::Idle,
        }
    }

    /// Holding a request makes it late, which a level can forbid.
    fn may_hold(&self, slot: PlanSlot) -> bool {
        match slot {
            PlanSlot::Request(_) => !self.challenge.rules().forbidden_faults.contains(&Exclusion::LateRequests),
            // A fault plan has one delay for the responses to a request and to its copy, so the player could not
            // release them separately.
            PlanSlot::Response(call) => {
                let was_request_copied = self.fates.contains_key(&PlanSlot::Copy(call));
                !was_request_copied
            }
            PlanSlot::Copy(_) | PlanSlot::Lookup(_) | PlanSlot::LookupResult(_) => true,
        }
    }

    fn may_release(&self, hand: usize) -> bool {
        let Some(held) = self.message_in_hand(hand) else { return false };
        // Without a release, an idle game could not go on.
        if self.stop_reason == StopReason::Idle {
            return true;
        }
        // Some time must pass before a release. Otherwise the message would arrive on time, as if it was never held.
        let held_at = held.sent_at + self.time_to_halfway();
        if self.now <= held_at {
            return false;
        }

        // Messages must arrive in the order in which the player lets them through.
        !self.would_overtake_delivered_message(held)
    }

    /// Whether `held`, if released now, would arrive before a message that the player has already let through.
    ///
    /// If two messages arrive at the same instant, the simulator delivers the older one first. Suppose that the player
    /// lets request 2 through at 00:33, and then releases request 1, still at 00:33. Both requests would arrive at
    /// 00:34, with request 1 in front.
    fn would_overtake_delivered_message(&self, held: &Message) -> bool {
        let arrival = self.now + self.time_from_halfway();
        let mut sent_later = self.trace.messages().filter(|other| other.id > held.id);
        sent_later.any(|other| other.arrives_at() == Some(arrival) && self.has_player_decided_on(other))
    }

    fn has_reported(&self, agent: AgentId) -> bool {
        let mut past = self.trace.during(Time::ZERO, self.now).iter();
        past.any(|event| event.agent == agent && matches!(event.what, EventKind::Reported(_)))
    }

    /// Whether the player has nothing more to decide about a message. A message without a slot, such as an MCP
    /// notification, needs no decision.
    pub(super) fn has_player_decided_on(&self, message: &Message) -> bool {
        PlanSlot::of_message(message, &self.trace).is_none_or(|slot| self.fates.contains_key(&slot))
    }

    /// The message that is halfway at this stop, if there is one.
    fn slot_at_stop(&self) -> Option<PlanSlot> {
        let StopReason::MessageInFlight(id) = self.stop_reason else { return None };
        PlanSlot::of_message(self.trace.message(id), &self.trace)
    }

    fn free_hand(&self) -> Option<usize> {
        let usable_hands = held_messages_max(&self.challenge.rules().tricks);
        self.hands[..usable_hands].iter().position(Option::is_none)
    }

    // ── Applying a move ──────────────────────────────────────────────────────────────────────────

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
