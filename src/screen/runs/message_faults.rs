//! The part of the "What if" screen in which the user picks one message of a run, and a fault for that message.
//!
//! An *alternative* is one way to deliver the selected message, such as losing or delaying it. The *present*
//! alternative is the one that the run already has. For example, if response 1 was lost, the user can pick its normal
//! delivery instead, and sees both runs side by side.
//!
//! A key press takes two calls, and the caller must make both. [`MessageFaults::move_selection`] changes only the selection,
//! so `runs` still shows the previous choice until [`MessageFaults::update_comparison`] rebuilds it.

use std::sync::Arc;

use retryscope_core::model::Time;
use retryscope_core::sim::alternatives::{Alternative, AlternativesError, alternatives};
use retryscope_core::trace::{Message, Snapshot, Tally, Trace};

use super::side_by_side::{Row, Runs};
use crate::keys::step::{StepDirection, clamped_step, wrapping_step};
use crate::keys::{Action, Direction};

/// Messages, with the selected message and alternative.
#[derive(Clone, Debug)]
pub struct MessageFaults {
    pub messages: Vec<Message>,
    /// The index of the selected message.
    pub message: usize,
    /// The selected message's alternatives, or the reason why it has none.
    pub alternatives: Result<Vec<Alternative>, AlternativesError>,
    /// The index of the selected alternative.
    pub alternative: usize,
    /// The original run and the changed one, side by side.
    pub runs: Runs,
}

impl MessageFaults {
    /// Lists every message of the run. `None` if there is none.
    ///
    /// It selects the oldest message that is in flight at `asked_at`, or else the first that a fault hit, or else the
    /// first.
    pub fn new(trace: &Arc<Trace>, asked_at: Time) -> Option<Self> {
        let messages: Vec<Message> = trace.messages().copied().collect();
        let snapshot = Snapshot::at(trace, asked_at);
        // `wire` lists the messages in flight.
        let in_flight = if snapshot.ended { None } else { snapshot.wire.first().map(|sent| sent.message.id) };
        let first_faulty = trace.irregular_messages().first().copied();
        let selected = in_flight.or(first_faulty).or(messages.first().map(|message| message.id))?;

        // `messages` is complete, so a message's ID is also its index in the list.
        let message = selected.index();
        let alternatives = alternatives_for(trace, messages.get(message));
        let mut what_if = Self { messages, message, alternatives, alternative: 0, runs: Runs::new(Vec::new(), 0) };
        what_if.keep_changes_sorted_by_impact(trace);
        what_if.update_comparison(trace);
        Some(what_if)
    }

    /// Drops the present alternative, moves those that change the run's outcome to the top, and selects the first.
    fn keep_changes_sorted_by_impact(&mut self, trace: &Trace) {
        if let Ok(alternatives) = &mut self.alternatives {
            alternatives.retain(|alternative| !alternative.is_present());
            // `false` sorts first.
            alternatives.sort_by_key(|alternative| !changes_outcome(trace, alternative));
        }
        self.alternative = 0;
    }

    pub(crate) fn selected_message(&self) -> Option<&Message> {
        self.messages.get(self.message)
    }

    pub(crate) fn selected_alternative(&self) -> Option<&Alternative> {
        self.alternatives.as_ref().ok()?.get(self.alternative)
    }

    pub(crate) fn alternative_count(&self) -> usize {
        self.alternatives.as_ref().map_or(0, Vec::len)
    }

    /// Rebuilds `runs` from the original run and, if the selected alternative has one, the changed run.
    pub(crate) fn update_comparison(&mut self, original: &Arc<Trace>) {
        let mut rows = vec![Row::of("original", "the original run", original)];
        if let Some(changed) = self.selected_alternative().and_then(|chosen| chosen.run.as_ref()) {
            rows.push(Row::of("what if", "the changed run", changed));
        }
        let selected_row = rows.len() - 1;
        self.runs = Runs::new(rows, selected_row);
    }

    /// Tab, `←` and `→` select a message. `↑`, `↓` and the digits select an alternative. Returns whether the action
    /// was one of these, in which case the screen must call [`Self::update_comparison`] next.
    pub(crate) fn move_selection(&mut self, trace: &Trace, action: Action) -> bool {
        match action {
            Action::Tab(way) => self.step_message(trace, way),
            Action::Move(direction @ (Direction::Left | Direction::Right)) => self.step_message(trace, direction.way()),
            Action::Move(direction @ (Direction::Up | Direction::Down)) => {
                self.alternative = clamped_step(self.alternative, self.alternative_count(), direction.way());
            }
            // The app has already refused a digit beyond the end of the list.
            Action::Nth(alternative) => self.alternative = alternative,
            _ => return false,
        }
        true
    }

    /// Selects the next or the previous message, and the first alternative that changes its delivery.
    fn step_message(&mut self, trace: &Trace, way: StepDirection) {
        self.message = wrapping_step(self.message, self.messages.len(), way);
        self.alternatives = alternatives_for(trace, self.messages.get(self.message));
        self.keep_changes_sorted_by_impact(trace);
    }
}

fn alternatives_for(trace: &Trace, message: Option<&Message>) -> Result<Vec<Alternative>, AlternativesError> {
    match message {
        Some(message) => alternatives(trace, message.id),
        None => Ok(Vec::new()),
    }
}

/// Whether an alternative ends with other effects, or a different report, than the run.
pub(crate) fn changes_outcome(trace: &Trace, alternative: &Alternative) -> bool {
    let scenario = trace.scenario();
    let outcome = |tally: Tally| (tally.charged_each(scenario), tally.reports_per_agent(scenario));
    outcome(alternative.tally) != outcome(trace.tally())
        || has_unintended_effect(trace, &alternative.tally) != has_unintended_effect(trace, &trace.tally())
}

/// `tally` is that of the run, or of one of its alternatives.
pub(crate) fn has_unintended_effect(trace: &Trace, tally: &Tally) -> bool {
    trace.agents().any(|agent| tally.is_only_charge_unintended(trace.task_id_of(agent)))
}
