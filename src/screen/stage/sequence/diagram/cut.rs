//! Cuts a diagram between two events of one instant, at the *stop* where a lesson page waits for the speaker.
//!
//! For example, the model rewords its call and the harness sends it, both at 00:31. A page can stop between the two.
//! The events after the stop are *pending*, and `event_limit` counts those before it.
//!
//! The clock reveals rows by their time, so everything after the cut is dated a millisecond later. No row moves, and
//! the cut starts at the first pending entry. The model's words above it match no event, so they stay visible.

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::EventKind;

use super::{AgentEntry, Cell, Diagram, LedgerEntry, Row};
use crate::stage::scene::Scene;

impl Diagram {
    pub(in crate::stage::sequence) fn cut_at_stop(&mut self, scene: &Scene<'_>) {
        let Some(event_limit) = scene.event_limit else { return };
        let now = scene.snapshot.at;

        let mut is_past_cut = false;
        for index in 0..self.rows.len() {
            let row = self.rows[index];
            let is_agent_pending = row.agent.is_some_and(|cell| is_pending_in_agent(scene, cell, event_limit));
            let is_ledger_pending = row.ledger.is_some_and(|cell| is_pending_in_ledger(scene, cell));
            let is_message_pending = row.at == now && self.has_unsent_message(scene, &row);
            let has_pending_part = is_agent_pending || is_ledger_pending || is_message_pending;

            // The cut can divide a row: its request has arrived, but the resulting charge is pending. Such a row keeps
            // its time, and only its pending entry is postponed.
            let has_visible_message = row.arrow.is_some() && !is_message_pending;
            let has_visible_agent_entry = row.agent.is_some() && !is_agent_pending;
            let is_whole_row_pending = has_pending_part && !has_visible_message && !has_visible_agent_entry;

            let row = &mut self.rows[index];
            if is_past_cut || is_whole_row_pending {
                postpone_if_now(&mut row.at, now);
                postpone_if_now(&mut row.until, now);
            }
            if let Some(cell) = &mut row.agent
                && (is_past_cut || is_agent_pending)
            {
                postpone_if_now(&mut cell.at, now);
            }
            if let Some(cell) = &mut row.ledger
                && (is_past_cut || is_ledger_pending)
            {
                postpone_if_now(&mut cell.at, now);
            }
            is_past_cut |= has_pending_part;
        }
    }

    fn has_unsent_message(&self, scene: &Scene<'_>, row: &Row) -> bool {
        self.message_in(row).is_some_and(|id| !scene.shows_departure(scene.trace.message(id)))
    }
}

fn postpone_if_now(at: &mut Time, now: Time) {
    if *at == now {
        *at = now + SimDuration::ms(1);
    }
}

fn is_pending_in_agent(scene: &Scene<'_>, cell: Cell<AgentEntry>, event_limit: usize) -> bool {
    if cell.at != scene.snapshot.at {
        return false;
    }
    // A step of the harness is not an event of the trace. `after_events` is the number of events before the step.
    if let AgentEntry::Step(step) | AgentEntry::PersonDecides { step, .. } = cell.entry {
        return step.after_events as usize >= event_limit;
    }

    let mut pending_events = scene.pending_events().filter(|event| event.agent == cell.agent);
    pending_events.any(|event| match (cell.entry, event.what) {
        (AgentEntry::Attempt { number, .. }, EventKind::AttemptStarted { attempt, .. }) => number == attempt,
        (AgentEntry::Sent(id), EventKind::Sent(message)) => id == message.id,
        (AgentEntry::Received(id), EventKind::Arrived(arrived)) => id == arrived,
        (entry, what) => entry == AgentEntry::Event(what),
    })
}

fn is_pending_in_ledger(scene: &Scene<'_>, cell: Cell<LedgerEntry>) -> bool {
    scene.pending_events().any(|event| event.at == cell.at && cell.entry == LedgerEntry::Event(event.what))
}
