//! The state of the What if screen: the audience's questions, and the faults that could affect one message.
//!
//! An *alternative* is one way to deliver the selected message, such as losing or delaying it. The *present*
//! alternative is the one that the run already has.

use std::sync::Arc;

use retryscope_core::model::Time;
use retryscope_core::sim::alternatives::{Alternative, AlternativesError, alternatives};
use retryscope_core::trace::{Message, MessageId, Payload, Snapshot, Tally, Trace};

use super::side_by_side::{Row, Runs};
use crate::keys::step::{StepDirection, clamped_step, wrapping_step};
use crate::keys::{Action, Direction};

/// Messages, with the selected message and alternative.
#[derive(Clone, Debug)]
pub struct WhatIf {
    /// The clock before the screen was opened.
    pub asked_at: Time,
    /// The time up to which the messages were sent.
    pub opened_at: Time,
    pub messages: Vec<Message>,
    pub message: usize,
    /// The selected message's alternatives, or the reason why it has none.
    pub alternatives: Result<Vec<Alternative>, AlternativesError>,
    pub alternative: usize,
    /// The original run and the changed one. `None` after [`WhatIf::of_all`].
    pub runs: Option<Runs>,
}

impl WhatIf {
    /// Lists every message of the run. `None` if there is none.
    ///
    /// It selects the oldest message that is in flight at `asked_at`, or else the first that a fault hit, or else the
    /// first.
    pub fn new(trace: &Arc<Trace>, asked_at: Time) -> Option<Self> {
        let messages: Vec<Message> = trace.messages().copied().collect();
        let world = Snapshot::at(trace, asked_at);
        let in_flight = if world.ended { None } else { world.wire.first().map(|sent| sent.message.id) };
        let faulty = trace.irregular_messages().first().copied();
        let selected = in_flight.or(faulty).or(messages.first().map(|message| message.id))?;
        let mut what_if = Self { asked_at, ..Self::of(trace, trace.end(), messages, selected.index()) };
        what_if.rank(trace);
        what_if.show(trace);
        Some(what_if)
    }

    /// Drops the delivery that the run already has, and puts those that change its outcome first.
    fn rank(&mut self, trace: &Trace) {
        if let Ok(alternatives) = &mut self.alternatives {
            alternatives.retain(|alternative| !alternative.is_present());
            alternatives.sort_by_key(|alternative| !changes_outcome(trace, alternative));
        }
        self.alternative = 0;
    }

    fn of(trace: &Trace, opened_at: Time, messages: Vec<Message>, message: usize) -> Self {
        let mut what_if = Self {
            asked_at: opened_at,
            opened_at,
            messages,
            message,
            alternatives: Ok(Vec::new()),
            alternative: 0,
            runs: None,
        };
        what_if.choose_message(trace, message);
        what_if
    }

    /// Lists all messages except copies, and selects `chosen` or the last one before it.
    pub fn of_all(trace: &Trace, chosen: MessageId) -> Self {
        let is_copy = |message: &&Message| matches!(message.payload, Payload::Request { copy_of: Some(_), .. });
        let messages: Vec<Message> = trace.messages().filter(|message| !is_copy(message)).copied().collect();
        let index = messages.partition_point(|message| message.id <= chosen).saturating_sub(1);
        let mut what_if = Self::of(trace, trace.end(), messages, index);
        what_if.choose_first(true);
        what_if
    }

    /// Selects the message's actual delivery if `is_present`, and otherwise the first different one.
    pub fn choose_first(&mut self, is_present: bool) {
        let found = self.alternatives.iter().flatten().position(|one| one.is_present() == is_present);
        self.alternative = found.unwrap_or(0);
    }

    /// The selected message.
    pub fn in_flight(&self) -> Option<&Message> {
        self.messages.get(self.message)
    }

    pub fn chosen(&self) -> Option<&Alternative> {
        self.alternatives.as_ref().ok()?.get(self.alternative)
    }

    pub fn listed(&self) -> usize {
        self.alternatives.as_ref().map_or(0, Vec::len)
    }

    /// Compares the selected alternative with the original run.
    pub fn show(&mut self, present: &Arc<Trace>) {
        let changed = self.chosen().and_then(|chosen| chosen.run.as_ref());
        let changed = changed.map(|run| Row::of("what if", "the changed run", run));
        let row = usize::from(changed.is_some());
        self.runs = Some(Runs::new(
            [Row::of("original", "the original run", present)].into_iter().chain(changed).collect(),
            row,
        ));
    }

    /// Moves the selection. Returns whether the action was handled.
    pub(crate) fn move_selection(&mut self, trace: &Trace, action: Action) -> bool {
        match action {
            Action::Tab(way) => self.step_message(trace, way),
            Action::Move(direction @ (Direction::Left | Direction::Right)) => self.step_message(trace, direction.way()),
            Action::Move(direction) => {
                self.alternative = clamped_step(self.alternative, self.listed(), direction.way());
            }
            Action::Nth(alternative) => self.alternative = alternative,
            _ => return false,
        }
        true
    }

    fn step_message(&mut self, trace: &Trace, way: StepDirection) {
        self.choose_message(trace, wrapping_step(self.message, self.messages.len(), way));
    }

    /// Selects a message and its first alternative that differs from the original.
    fn choose_message(&mut self, trace: &Trace, message: usize) {
        self.message = message;
        self.alternatives = self.in_flight().map_or(Ok(Vec::new()), |message| alternatives(trace, message.id));
        self.choose_first(false);
        // A list from `of_all` keeps the present delivery.
        if self.runs.is_some() {
            self.rank(trace);
        }
    }
}

/// Whether an alternative ends with another count or another report than the run.
pub(crate) fn changes_outcome(trace: &Trace, alternative: &Alternative) -> bool {
    let scenario = trace.scenario();
    let outcome = |tally: Tally| (tally.charged_each(scenario), tally.said(scenario));
    outcome(alternative.tally) != outcome(trace.tally())
}
