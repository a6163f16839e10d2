//! Draws the text of the Agent column, which shows only what the agent can know.
//!
//! ```text
//! attempt 1  key 25D8    an *entry*: something that the agent does or sees
//! ┃ waits 30 s           a row without an entry can have text beside the bar of a wait
//! ◷ timed out            another entry
//! ```
//!
//! This file chooses what each row shows. Other modules word it as a [`Label`], a text that shortens itself to fit.
//!
//! The Why screen numbers the causes of the outcome. An entry that shows a cause gets that *cause number*.

mod events;
mod sending;
mod waits;

pub(super) use events::repeated_turn_words;
use ratatui::Frame;
use retryscope_core::lesson::Pane;
use retryscope_core::trace::Payload;

use super::Stage;
use super::diagram::{AgentEntry, Cell, Row};
use super::label::Label;
use crate::widgets::lines::write_line;

impl Stage<'_> {
    pub(super) fn draw_agent(&self, frame: &mut Frame<'_>) {
        let column = self.columns.agent_text();
        for (row_index, row) in self.rows_in_view() {
            if let Some(label) = self.agent_label(row_index, row) {
                let label = self.grey_unless_in_focus(label, row_index);
                // The rows of a pinned key's saved record are drawn inside a box.
                let is_drawn_in_box = self.try_draw_record_row(frame, row_index, row, &label);
                if !is_drawn_in_box {
                    let label = self.with_cause_numbers(label, row_index, Pane::Agent);
                    let label = self.with_countdown(label, row_index, column.width);
                    write_line(frame, self.row_area(column, row_index), &label.into_line());
                }
            } else if let Some(label) = self.label_beside_wait_bar(row_index, row) {
                let area = self.beside_wait_bars(row_index);
                write_line(frame, area, &label.fit_to_width(area.width).into_line());
            }
        }
    }

    /// The label of a row's entry, if the clock has reached the entry and it is worth showing.
    fn agent_label(&self, row_index: usize, row: &Row) -> Option<Label> {
        let cell = row.agent_cell.filter(|cell| cell.at <= self.scene.revealed_until())?;
        // An entry with a cause number is always shown.
        let is_numbered = self.lowest_cause_number_in(row_index, Pane::Agent).is_some();
        if self.only_repeats_arrow(cell) && !is_numbered { None } else { self.entry_label(row, cell) }
    }

    /// Whether an entry would only repeat the label of the arrow beside it, such as the result of a lookup.
    fn only_repeats_arrow(&self, cell: Cell<AgentEntry>) -> bool {
        let AgentEntry::Received(id) = cell.entry else { return false };
        let trace = self.scene.trace;
        // A `Notice` is a one-way notification. If a lookup found several effects, `more` is set. The entry then adds
        // `and more`, which the arrow does not say.
        let arrow_says_all =
            matches!(trace.message(id).payload, Payload::Notice { .. } | Payload::Finding { more: false, .. });
        // With several agents, the entry also says who receives the message.
        let is_only_agent = trace.agents().len() == 1;
        let shows_in_flight_column = self.shows(Pane::Wire);
        arrow_says_all && is_only_agent && shows_in_flight_column
    }

    /// The label beside a wait's bar: the saved arguments that the attempt above resends, or the length of the wait.
    fn label_beside_wait_bar(&self, row_index: usize, row: &Row) -> Option<Label> {
        let above = self.diagram.rows.get(row_index.checked_sub(1)?)?;
        if let Some(attempt) = above.agent_cell
            && let Some(args) = above.resent_arguments()
        {
            if attempt.at > self.scene.revealed_until() {
                return None;
            }
            return Some(self.grey_unless_in_focus(self.saved_arguments_label(attempt.agent, args), row_index - 1));
        }
        if !row.can_show_wait_duration() {
            return None;
        }
        Some(self.wait_label(row_index)?.faded())
    }

    pub(super) fn has_agent_text(&self, row_index: usize) -> bool {
        let row = self.diagram.rows.get(row_index);
        row.is_some_and(|row| {
            self.agent_label(row_index, row).is_some() || self.label_beside_wait_bar(row_index, row).is_some()
        })
    }

    /// Words an entry. Each arm has a sample of its text.
    fn entry_label(&self, row: &Row, Cell { at, agent, entry }: Cell<AgentEntry>) -> Option<Label> {
        // `agent 2:`, or nothing in a run with one agent
        let prefix = self.label_with_agent_name(agent);

        Some(match entry {
            // A real client's call: `create_charge`
            AgentEntry::CallHeading { call, previous } if self.scene.is_real_client() => {
                self.client_call_label(prefix, agent, call.args, previous)
            }
            // `acme $49.00`
            AgentEntry::Arguments { args, previous } => self.client_arguments_label(agent, args, previous),

            // A simulated model's call: `model retries in other words`
            AgentEntry::CallHeading { call, .. } => self.call_heading_label(prefix, agent, call),
            // `description: "Invoice for March"`
            AgentEntry::CallWording(call) | AgentEntry::SentArguments(call) => self.wording_label(agent, call),
            // A later row of a long call
            AgentEntry::RestOfCall(index) => self.rest_of_call_label(agent, index)?,
            // `model asks again`
            AgentEntry::UnquotedCall { is_repeat } => self.asking_label(prefix, agent, is_repeat),

            // `harness BLOCKS the repeat`
            AgentEntry::HarnessWithholds(step) => self.step_label(prefix, &step),
            // `harness saves`
            AgentEntry::Record(record_row) => self.record_label(agent, at, record_row),
            // `invoice-8 acme $49.00`, on a lesson page that compares operations. An operation that the agent skips as
            // a repeat gets this row too.
            AgentEntry::Attempt { .. } if self.introduces_operation(entry) => self.operation_label(agent, entry),
            AgentEntry::SkippedOperation => self.operation_label(agent, entry),
            // `attempt 1  key 25D8`
            AgentEntry::Attempt { number, key, text } => self.attempt_label(prefix, row, agent, number, key, text),
            // `looks for the charge`
            AgentEntry::Sent(id) => self.sent_label(prefix, id, row),

            // The name of a response, after a symbol for success or failure
            AgentEntry::Received(id) => self.received_label(prefix, id),
            // `◷ timed out`
            AgentEntry::Event(event) => self.event_label(prefix, agent, at, event),
            // `person finds ch_1`
            AgentEntry::PersonLooks(_) | AgentEntry::PersonDecides { .. } => self.person_in_agent_column(entry)?,
        })
    }
}
