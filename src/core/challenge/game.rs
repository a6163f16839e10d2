//! "You are the network": a run that stops wherever the player has a choice.
//!
//! At each [stop](crate::challenge#terms), the player makes a [`Move`]: a trick, releasing a held message, or letting
//! the run proceed. [`moves`] lists and applies those, and [`stops`] finds the next stop.
//!
//! After each move, the whole run is simulated again, and shown up to the next stop. For example, request 1 is sent at
//! 00:00 with a latency of 2 s. Holding it at 00:01 delays it beyond the end of the run. If released at 00:36, it needs
//! 1 s more, so the delay becomes 37 s. No move changes an event that the player has already seen.

pub mod deadlines;
mod moves;
pub mod search;
mod slot;
mod stops;

use std::collections::BTreeMap;
use std::sync::Arc;

use slot::{MessageFate, PlanSlot};

use super::Challenge;
use super::trick::Trick;
use crate::model::circumstance::Circumstance;
use crate::model::spec::RunSpec;
use crate::model::{AgentId, Scenario, SimDuration, Text, Time};
use crate::sim::TooManyEvents;
use crate::trace::{Message, MessageId, Trace};

/// The player has this many *hands*, and can hold one message in each.
const HANDS: usize = 2;
/// A game pauses each message halfway. Time passes in whole milliseconds, so a faster message has no halfway point.
pub(super) const LATENCY_MIN: SimDuration = SimDuration::ms(2);

/// One position of a game. A move gives a new one, so undoing is returning to the old.
#[derive(Clone, Debug)]
pub struct Game {
    challenge: Arc<Challenge>,
    /// The run without any move.
    start: RunSpec,
    /// The player's decision about each message so far. For example, `Response(1)` is the response to call 1, and its
    /// fate may be `Lost`.
    fates: BTreeMap<PlanSlot, MessageFate>,
    /// The held messages.
    hands: [Option<PlanSlot>; HANDS],
    /// The circumstances that the moves have added.
    circumstances: Vec<Circumstance>,
    /// Whether the player has already decided if the model rewords its second call.
    has_decided_rewording: bool,
    /// The moves so far. Switching a circumstance off removes the move that switched it on.
    played_moves: Vec<PlayedMove>,
    now: Time,
    /// The time of the stop that the player saw before this one.
    previous_stop_at: Time,
    stop_reason: StopReason,
    /// The whole run, if the player keeps holding and makes no further trick.
    trace: Arc<Trace>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StopReason {
    /// Before the run, the player switches circumstances on or off. A challenge that lists its tricks skips this stop,
    /// because its player adds circumstances during the run, with tricks such as `crash`.
    Opening,
    /// This message is halfway.
    MessageInFlight(MessageId),
    /// This agent's model is about to write the second call for its operation.
    BeforeSecondCall(AgentId),
    /// A chance to move between messages, as after a timeout, a report, an expiry, or the start or end of slow work.
    BetweenMessages,
    /// Nothing else happens until the player releases a message.
    Idle,
    End,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Move {
    /// Delivers the message, lets the model repeat its call unchanged, or lets time pass. Held messages stay held.
    Proceed,
    Trick(Trick),
    /// Releases the message in the hand with this index.
    Release(usize),
    /// Switches the offered circumstance with this index on or off.
    ToggleCircumstance(usize),
}

/// A move other than [`Move::Proceed`], as the player has made it.
#[derive(Clone, Copy, Debug)]
pub struct PlayedMove {
    pub at: Time,
    pub player_move: Move,
    /// The message, such as `Request(2)`. A [`MessageId`] would go stale, because redelivering a request renumbers the
    /// later messages.
    slot: Option<PlanSlot>,
}

impl Game {
    /// The first stop of a challenge in which the player breaks a strategy or reproduces a run.
    pub fn new(challenge: &Challenge) -> Result<Self, TooManyEvents> {
        let mut start = challenge.initial_run();
        let rules = challenge.rules();
        // A rewording sets the words of both calls: "March invoice" first, and "Bill for March" in the retry. Adding it
        // in the middle of a game would change the first call, which the player has already seen. So start with a
        // placeholder that says "March invoice" both times. The trick `Reword` then changes only the retry.
        if let Some(Circumstance::Rewording(rewording)) = rules.circumstance_of(Trick::Reword) {
            let placeholder = Circumstance::Rewording(rewording.with_same_words());
            start = start.edited(|scenario| scenario.add_circumstance(placeholder));
        }

        let mut game = Self {
            challenge: Arc::new(challenge.clone()),
            trace: Arc::new(start.edited(rename_fault_if_empty).simulate()?),
            start,
            fates: BTreeMap::new(),
            hands: [None; HANDS],
            circumstances: Vec::new(),
            has_decided_rewording: false,
            played_moves: Vec::new(),
            now: Time::ZERO,
            previous_stop_at: Time::ZERO,
            stop_reason: StopReason::Opening,
        };

        let has_opening_stop = !rules.lists_tricks() && !rules.offered_circumstances.is_empty();
        if !has_opening_stop {
            game.advance_to_next_choice()?;
        }
        Ok(game)
    }

    pub fn level(&self) -> &Challenge {
        &self.challenge
    }

    pub const fn now(&self) -> Time {
        self.now
    }

    pub const fn stop_reason(&self) -> StopReason {
        self.stop_reason
    }

    pub fn is_over(&self) -> bool {
        self.stop_reason == StopReason::End
    }

    /// The run. Until the game is over, it may be shown only up to [`Game::now`].
    pub fn trace(&self) -> &Trace {
        &self.trace
    }

    pub fn played_moves(&self) -> &[PlayedMove] {
        &self.played_moves
    }

    /// The number of tricks so far. A circumstance that is switched on counts as one.
    pub fn trick_count(&self) -> usize {
        self.played_moves
            .iter()
            .filter(|played| matches!(played.player_move, Move::Trick(_) | Move::ToggleCircumstance(_)))
            .count()
    }

    /// Whether the player has made this move. For `ToggleCircumstance`: whether the circumstance is on.
    pub fn has_played(&self, player_move: Move) -> bool {
        self.played_moves.iter().any(|played| played.player_move == player_move)
    }

    /// The message that a move was about.
    pub fn message_of(&self, played: &PlayedMove) -> Option<&Message> {
        played.slot?.message_in(&self.trace)
    }

    pub fn message_in_hand(&self, hand: usize) -> Option<&Message> {
        let slot = self.hands.get(hand).copied().flatten()?;
        slot.message_in(&self.trace)
    }

    pub fn held_messages(&self) -> impl Iterator<Item = &Message> {
        (0..HANDS).filter_map(|hand| self.message_in_hand(hand))
    }

    /// The spec that replays the moves. In an unfinished game, the held messages are released now.
    pub fn to_spec(&self) -> RunSpec {
        let mut released = self.clone();
        released.release_all();
        released.spec_with_moves()
    }

    /// The run from which the screen generates its listing of the agent's code.
    pub fn run_for_code_listing(&self) -> RunSpec {
        if !self.challenge.rules().lists_tricks() {
            // The circumstances are chosen before the run, so the current run already has them all.
            return self.trace.spec().clone();
        }
        // A trick can add a circumstance later. Include them all now, so that the listing stays the same when the
        // player crashes the agent, for example.
        let circumstances = self.challenge.possible_circumstances();
        self.start.edited(|scenario| scenario.circumstances = circumstances)
    }

    fn spec_with_moves(&self) -> RunSpec {
        let latency = self.latency();
        self.start.edited(|scenario| {
            for (slot, fate) in &self.fates {
                slot.write_fate(*fate, latency, &mut scenario.fault.plan);
            }
            for circumstance in &self.circumstances {
                scenario.add_circumstance(circumstance.clone());
            }
            rename_fault_if_empty(scenario);
        })
    }

    fn update_trace(&mut self) -> Result<(), TooManyEvents> {
        let spec = self.spec_with_moves();
        if spec != *self.trace.spec() {
            self.trace = Arc::new(spec.simulate()?);
        }
        Ok(())
    }

    fn latency(&self) -> SimDuration {
        self.start.settings().network.latency
    }

    /// The time from a message's departure to its stop.
    fn time_to_halfway(&self) -> SimDuration {
        SimDuration::ms(self.latency().as_ms() / 2)
    }

    /// The time from a message's stop, or from its release, to its arrival.
    fn time_from_halfway(&self) -> SimDuration {
        SimDuration::ms(self.latency().as_ms().div_ceil(2))
    }
}

/// A challenge names the player's fault plan "yours". While that plan is empty, "none" is more accurate.
fn rename_fault_if_empty(scenario: &mut Scenario) {
    if scenario.fault.plan.is_empty() {
        scenario.fault.name = Text::new("none");
    }
}
