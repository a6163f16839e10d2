//! The moves at a stop, and what each of them changes.
//!
//! A *stop* is an instant at which the player has a choice, and a *trick* is a move that a healthy system would not
//! make. For example, the trick `Hold` at request 1 gives that message's *slot* in the fault plan the *fate* `Held`,
//! and fills one of the player's *hands* until they release it.

use super::slot::{Fate, Slot};
use super::{Game, HANDS, Move, Played, Stop};
use crate::challenge::rules::{Exclusion, LATENCY_MIN};
use crate::challenge::trick::Trick;
use crate::model::circumstance::Circumstance;
use crate::model::{AgentId, Time};
use crate::sim::TooManyEvents;
use crate::trace::{EventKind, Message, steps};

impl Game {
    /// The moves at this stop. [`Move::Proceed`] comes first, if it is one.
    pub fn moves(&self) -> Vec<Move> {
        let mut moves = match self.stop {
            Stop::End => return Vec::new(),
            Stop::Opening => return [Move::Proceed].into_iter().chain(self.switches()).collect(),
            Stop::Call(_) => return vec![Move::Proceed, Move::Trick(Trick::Reword)],
            Stop::Idle => Vec::new(),
            Stop::Message(_) | Stop::Timer => vec![Move::Proceed],
        };
        let possible = |tricks: &[Trick]| -> Vec<Move> {
            tricks.iter().copied().filter(|trick| self.is_possible(*trick)).map(Move::Trick).collect()
        };
        moves.extend(possible(&[Trick::Lose, Trick::Hold]));
        moves.extend((0..HANDS).filter(|hand| self.may_release(*hand)).map(Move::Release));
        moves.extend(possible(&[Trick::Copy, Trick::Crash, Trick::SecondWorker, Trick::SecondOperation]));
        moves
    }

    /// The next stop after one of [`Game::moves`].
    pub fn after(&self, made: Move) -> Result<Self, TooManyEvents> {
        let mut game = Self { since: self.now, ..self.clone() };
        match made {
            Move::Proceed => game.proceed(),
            Move::Trick(trick) => game.make_trick(trick),
            Move::Release(hand) => {
                game.played.push(Played { at: game.now, made, slot: game.hands[hand] });
                game.release(hand);
            }
            Move::Switch(index) => game.switch(index),
        }
        game.simulate()?;
        if !matches!(made, Move::Switch(_)) {
            game.advance()?;
        }
        Ok(game)
    }

    /// Proceeds until a timer has fired or an agent has reported.
    pub fn after_running_on(&self) -> Result<Self, TooManyEvents> {
        let mut game = self.clone();
        while game.moves().first() == Some(&Move::Proceed) {
            game = Self { since: self.now, ..game.after(Move::Proceed)? };
            if game.timers().any(|at| self.now < at && at <= game.now) {
                break;
            }
        }
        Ok(game)
    }

    /// The moves that turn a circumstance on or off before the run. Turning one off needs no trick.
    fn switches(&self) -> impl Iterator<Item = Move> {
        let rules = self.challenge.rules();
        let can_turn_on = self.tricks() < rules.moves as usize;
        (0..rules.circumstances.len()).map(Move::Switch).filter(move |switch| can_turn_on || self.has_played(*switch))
    }

    /// Whether the rules offer a trick, and the player has one left.
    pub(super) fn has_left(&self, trick: Trick) -> bool {
        let rules = self.challenge.rules();
        if !rules.offers_trick(trick) || self.tricks() >= rules.moves as usize {
            return false;
        }
        if !trick.is_fault() {
            return !self.has_played(Move::Trick(trick));
        }
        let is_fault = |played: &&Played| matches!(played.made, Move::Trick(trick) if trick.is_fault());
        let faults = self.played.iter().filter(is_fault).count();
        // With less latency, a message has no halfway point at which the game could stop for a fault.
        faults < self.challenge.challenge().faults.get() as usize && self.latency() >= LATENCY_MIN
    }

    fn is_possible(&self, trick: Trick) -> bool {
        let slot = self.slot_at_stop();
        let is_busy = |agent: AgentId| !self.has_reported(agent);
        let has_chance = match trick {
            Trick::Lose => slot.is_some(),
            Trick::Hold => self.free_hand().is_some() && slot.is_some_and(|slot| self.may_hold(slot)),
            Trick::Copy => self.free_hand().is_some() && matches!(slot, Some(Slot::Request(_))),
            Trick::Crash => is_busy(AgentId::default()),
            // The simulator numbers a second worker before the agent of a second operation. If that agent is already on
            // screen as agent 2, a new worker would turn it into agent 3.
            Trick::SecondWorker => {
                self.trace.agents().any(is_busy) && !self.has_played(Move::Trick(Trick::SecondOperation))
            }
            Trick::Reword => matches!(self.stop, Stop::Call(_)),
            Trick::SecondOperation => self.stop != Stop::Idle,
        };
        has_chance && self.has_left(trick)
    }

    fn may_hold(&self, slot: Slot) -> bool {
        match slot {
            Slot::Request(_) => !self.challenge.rules().without.contains(&Exclusion::LateRequests),
            // A fault plan has one delay for the responses to a request and to its copy, so the player could not
            // release them separately.
            Slot::Response(call) => !self.fates.contains_key(&Slot::Copy(call)),
            Slot::Copy(_) | Slot::Lookup(_) | Slot::LookupResult(_) => true,
        }
    }

    fn may_release(&self, hand: usize) -> bool {
        let Some(held) = self.held_in(hand) else { return false };
        let arrival = self.now + self.second_half();
        // Simultaneous messages arrive in sending order. If the player has just delivered request 2, then request 1,
        // released at the same instant, would arrive first, although it was let through second.
        let would_overtake =
            |other: &Message| other.id > held.id && other.arrives_at() == Some(arrival) && self.is_decided(other);
        // A message is held halfway. If it were released at that same instant, it would arrive on time.
        let is_late = held.sent_at + self.first_half() < self.now;
        // At `Idle`, nothing else happens until a message is released, so that must always be possible.
        self.stop == Stop::Idle || (is_late && !self.trace.messages().any(would_overtake))
    }

    fn has_reported(&self, agent: AgentId) -> bool {
        let mut past = self.trace.during(Time::ZERO, self.now).iter();
        past.any(|event| event.agent == agent && matches!(event.what, EventKind::Reported(_)))
    }

    /// Whether the player has nothing more to decide about a message.
    pub(super) fn is_decided(&self, message: &Message) -> bool {
        Slot::of(message, &self.trace).is_none_or(|slot| self.fates.contains_key(&slot))
    }

    fn slot_at_stop(&self) -> Option<Slot> {
        let Stop::Message(id) = self.stop else { return None };
        Slot::of(self.trace.message(id), &self.trace)
    }

    fn free_hand(&self) -> Option<usize> {
        self.hands[..self.challenge.rules().hands()].iter().position(Option::is_none)
    }

    pub(super) fn proceed(&mut self) {
        self.has_chosen_words |= matches!(self.stop, Stop::Call(_));
        if let Some(slot) = self.slot_at_stop() {
            self.fates.insert(slot, Fate::Delivered);
        }
    }

    fn make_trick(&mut self, trick: Trick) {
        let slot = if trick.is_fault() { self.slot_at_stop() } else { None };
        match (trick, slot) {
            (Trick::Lose, Some(slot)) => _ = self.fates.insert(slot, Fate::Lost),
            (Trick::Hold, Some(slot)) => self.hold(slot),
            (Trick::Copy, Some(Slot::Request(call))) => {
                self.proceed();
                self.hold(Slot::Copy(call));
            }
            _ => self.circumstances.extend(self.circumstance_now(trick)),
        }
        self.has_chosen_words |= trick == Trick::Reword;
        self.played.push(Played { at: self.now, made: Move::Trick(trick), slot });
    }

    /// The circumstance of a trick, as early as it can happen without changing what the player has seen.
    fn circumstance_now(&self, trick: Trick) -> Option<Circumstance> {
        let now = self.now.since(Time::ZERO);
        // `second_half` is half the latency: the time from a message's stop to its arrival.
        let soon = now + self.second_half();
        let mut circumstance = self.challenge.rules().circumstance_of(trick)?.clone();
        match &mut circumstance {
            Circumstance::Restart { crash, .. } => {
                // The simulator handles a crash first within its instant. A crash at 00:30 would thus erase a timeout
                // at 00:30 that is already on screen, so it comes a little later.
                let has_step = steps::all(&self.trace).iter().any(|step| step.at == self.now);
                let is_tied = has_step || !self.trace.events_at(self.now).is_empty();
                crash.at = if is_tied { soon } else { now };
            }
            // The worker's call may be the second one, whose words the player must be able to choose first.
            Circumstance::SecondWorker(starts_at) => *starts_at = if self.may_reword() { soon } else { now },
            Circumstance::SecondOperation(starts_at) => {
                let has_worker = self.has_played(Move::Trick(Trick::SecondWorker));
                *starts_at = if has_worker { soon } else { now };
            }
            _ => {}
        }
        Some(circumstance)
    }

    pub(super) fn may_reword(&self) -> bool {
        !self.has_chosen_words && self.has_left(Trick::Reword)
    }

    fn hold(&mut self, slot: Slot) {
        if let Some(hand) = self.free_hand() {
            self.hands[hand] = Some(slot);
            self.fates.insert(slot, Fate::Held);
        }
    }

    fn release(&mut self, hand: usize) {
        let Some(sent_at) = self.held_in(hand).map(|held| held.sent_at) else { return };
        let delay = (self.now + self.second_half()).since(sent_at);
        if let Some(slot) = self.hands[hand].take() {
            self.fates.insert(slot, Fate::Released(delay));
        }
    }

    pub(super) fn release_all(&mut self) {
        for hand in 0..HANDS {
            self.release(hand);
        }
    }

    fn switch(&mut self, index: usize) {
        let made = Move::Switch(index);
        let circumstance = self.challenge.rules().circumstances[index].clone();
        if self.has_played(made) {
            self.played.retain(|played| played.made != made);
            self.circumstances.retain(|other| *other != circumstance);
        } else {
            self.played.push(Played { at: self.now, made, slot: None });
            self.circumstances.push(circumstance);
        }
    }
}
