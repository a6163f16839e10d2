//! Cuts a diagram between two events of one instant, at the *stop* where a lesson page waits for the speaker.
//!
//! For example, the model rewords its call and the harness sends it, both at 00:31. A page can stop between the two.
//! The events after the stop are *pending*, and `event_limit` counts those before it.
//!
//! The stage shows everything whose time the clock has reached. So the cut hides the first pending entry, and
//! everything below it, by adding a millisecond to their times:
//!
//! ```text
//! 00:31.000   model retries in other words   visible while the clock is at 00:31
//! 00:31.001   harness sends it               hidden
//! ```

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::EventKind;

use super::{AgentEntry, Cell, Diagram, LedgerEntry, Row};
use crate::stage::scene::Scene;

/// Which parts of a row come after the stop.
#[expect(clippy::struct_excessive_bools, reason = "each flag answers a separate question about the row")]
struct PendingParts {
    agent_entry: bool,
    ledger_entry: bool,
    /// Whether an entry or the row's message is pending.
    any: bool,
    /// Whether the row has nothing to show before the stop.
    whole_row: bool,
}

impl Diagram {
    pub(in crate::stage::sequence) fn cut_at_stop(&mut self, scene: &Scene<'_>) {
        let Some(event_limit) = scene.event_limit else { return };
        let now = scene.snapshot.at;

        let mut is_past_cut = false;
        for index in 0..self.rows.len() {
            let pending = self.pending_parts(scene, &self.rows[index], event_limit);
            let row = &mut self.rows[index];
            if is_past_cut || pending.whole_row {
                postpone_if_now(&mut row.at, now);
                postpone_if_now(&mut row.until, now);
            }
            if let Some(cell) = &mut row.agent_cell
                && (is_past_cut || pending.agent_entry)
            {
                postpone_if_now(&mut cell.at, now);
            }
            if let Some(cell) = &mut row.ledger
                && (is_past_cut || pending.ledger_entry)
            {
                postpone_if_now(&mut cell.at, now);
            }
            is_past_cut |= pending.any;
        }
    }

    fn pending_parts(&self, scene: &Scene<'_>, row: &Row, event_limit: usize) -> PendingParts {
        let agent_entry = row.agent_cell.is_some_and(|cell| is_pending_in_agent(scene, cell, event_limit));
        let ledger_entry = row.ledger.is_some_and(|cell| is_pending_in_ledger(scene, cell));
        let is_message_pending = row.at == scene.snapshot.at && self.has_unsent_message(scene, row);
        let any = agent_entry || ledger_entry || is_message_pending;

        // The stop can divide a row: its request has arrived, but the resulting charge is pending. Such a row stays
        // visible. The ledger's entry happens last in a row, so only the other two parts can keep the row visible.
        let has_visible_message = row.arrow.is_some() && !is_message_pending;
        let has_visible_agent_entry = row.agent_cell.is_some() && !agent_entry;
        let whole_row = any && !has_visible_message && !has_visible_agent_entry;
        PendingParts { agent_entry, ledger_entry, any, whole_row }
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
    // A step of the harness is not an event of the trace.
    if let AgentEntry::Step(step) | AgentEntry::PersonDecides { step, .. } = cell.entry {
        return step.events_before as usize >= event_limit;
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
