//! Labels what the agent does while time passes, as in `waits 30 s` or `backs off 4 s`.
//!
//! An *activity*, such as waiting for a response, usually lasts from one [entry](super) to the next.
//!
//! An event in another column can divide an activity. The agent cannot see that event, so the activity still gets only
//! one label, in its last part:
//!
//! ```text
//! row              Agent column   Ledger column
//! event at 00:00   attempt 1
//! wait row
//! event at 00:10                  a charge
//! wait row         waits 30 s
//! event at 00:30   timed out
//! ```
//!
//! An entry in the middle of an activity, such as a progress notification, can give it a second label.
//!
//! A run with several agents has none of these labels, because its rows always give the activity as `Idle`.

use retryscope_core::model::Time;

use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::{AgentActivity, wait_threshold};
use crate::stage::sequence::label::Label;
use crate::theme::StyleRole;
use crate::widgets::lines::{precise_duration, short_duration};

/// What comes first below a wait row.
enum NextBelow {
    /// The agent has its next entry, or starts to back off, at this time.
    EndOfLabelledPart(Time),
    /// A later part of the same activity, which gets the label instead.
    LaterPart,
    /// The diagram ends before the activity does, so the duration is unknown.
    EndOfDiagram,
}

impl Stage<'_> {
    /// The label for the wait row at `index`, if that row gets a label.
    pub(super) fn wait_label(&self, index: usize) -> Option<Label> {
        let (verb, since) = match self.diagram.rows[index].sole_agent_activity() {
            AgentActivity::Idle => return None,
            AgentActivity::Waiting { since } => ("waits", since),
            AgentActivity::BackingOff { since } => ("backs off", since),
            AgentActivity::Down { since } => ("is down for", since),
        };
        let NextBelow::EndOfLabelledPart(until) = self.next_below(index) else { return None };
        // The duration appears only once the activity is over.
        if until > self.scene.revealed_until() {
            return None;
        }
        let previous_entry = self.diagram.rows[..index].iter().rev().find_map(|row| row.agent_cell)?;

        // The agent keeps waiting after some entries, such as a progress notification. The labels then read
        // `waits 10 s` above the entry, and `waits 20 s more` below it. If the entry comes within `wait_threshold` of
        // the start, there is no wait row above it, so one label gives the whole time.
        let is_continued = previous_entry.at > since + wait_threshold(self.scene.trace);
        let (from, more) = if is_continued { (previous_entry.at, " more") } else { (since, "") };
        let duration = until.since(from);
        let rounded = short_duration(duration);
        let forms = [
            format!("{verb} {}{more}", precise_duration(duration)),
            format!("{verb} {rounded}{more}"),
            // In a narrow column, every activity falls back to the shortest verb.
            format!("waits {rounded}{more}"),
        ];
        // If none of the texts fits, the label is left out instead of being cut.
        Some(self.empty_label().with_required(StyleRole::Text, forms).with_all_fields_optional())
    }

    /// Searches downwards from the wait row at `index`.
    fn next_below(&self, index: usize) -> NextBelow {
        let activity = self.diagram.rows[index].sole_agent_activity();
        for row in &self.diagram.rows[index + 1..] {
            // A backoff can start without an entry.
            if let AgentActivity::BackingOff { since } = row.sole_agent_activity()
                && row.sole_agent_activity() != activity
            {
                return NextBelow::EndOfLabelledPart(since);
            }
            if let Some(entry) = row.agent_cell {
                return NextBelow::EndOfLabelledPart(entry.at);
            }
            if row.can_show_wait_duration() {
                return NextBelow::LaterPart;
            }
        }
        NextBelow::EndOfDiagram
    }
}
