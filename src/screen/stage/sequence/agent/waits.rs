//! Labels the time between two entries of the Agent column, as in `waits 30 s` or `backs off 4 s`.
//!
//! An `index` is that of a row of the diagram. A [`Label`] has alternative texts, and shows the longest that fits.

use retryscope_core::model::Time;

use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::{Activity, wait_threshold};
use crate::stage::sequence::label::Label;
use crate::theme::StyleRole;
use crate::widgets::lines::{precise_duration, short_duration};

impl Stage<'_> {
    /// `waits 30 s`: what the agent did between two of its entries. `None` until that period is over.
    ///
    /// A charge splits a wait into two in the diagram. The agent cannot see the charge, so both parts share one label.
    ///
    /// ```text
    /// row                  activity before it    label
    /// 00:00  attempt 1
    ///        wait of 10 s  Waiting since 00:00   none: another wait comes before the agent's next entry
    /// 00:10  a charge      Waiting since 00:00
    ///        wait of 20 s  Waiting since 00:00   `waits 30 s`, once the clock reaches 00:30
    /// 00:30  timed out     Waiting since 00:00
    /// ```
    pub(super) fn wait_label(&self, index: usize) -> Option<Label> {
        let (verb, since) = match self.diagram.rows[index].activities_before.of_sole_agent {
            Activity::Idle => return None,
            Activity::Waiting { since } => ("waits", since),
            Activity::BackingOff { since } => ("backs off", since),
            Activity::Down { since } => ("is down for", since),
        };
        let until = self.end_of_activity(index).filter(|until| *until <= self.scene.revealed_until())?;
        let previous_entry = self.diagram.rows[..index].iter().rev().find_map(|row| row.agent)?;

        // If an entry such as a progress notification divides a wait, the second part reads `waits 20 s more`.
        // A first part of up to `wait_threshold` is too short to be drawn, and does not count.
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
        Some(self.empty_label().with(StyleRole::Text, forms).whole_or_nothing())
    }

    /// The time of the agent's next entry or backoff after a row. `None` if there is none, or if another wait comes
    /// first, because that wait then gets the label.
    fn end_of_activity(&self, index: usize) -> Option<Time> {
        let activity = self.diagram.rows[index].activities_before.of_sole_agent;
        for row in &self.diagram.rows[index + 1..] {
            // A backoff can start without an entry.
            if let Activity::BackingOff { since } = row.activities_before.of_sole_agent
                && row.activities_before.of_sole_agent != activity
            {
                return Some(since);
            }
            if let Some(entry) = row.agent {
                return Some(entry.at);
            }
            if row.can_show_wait_duration() {
                return None;
            }
        }
        None
    }
}
