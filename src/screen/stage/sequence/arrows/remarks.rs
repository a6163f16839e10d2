//! The *remark* beside the vertical line (the *lane*) of a delayed message, which says how long it has been in flight.
//!
//! ```text
//! ┝━━┓ req 1 no key   │   the departure
//! │  ┃ 90 s in flight │   the remark
//! ```
//!
//! In a game, the remark says whether the player holds the message back, as in `held for 30 s`.

use super::VisibleLane;
use crate::stage::sequence::Stage;
use crate::stage::sequence::label::Label;
use crate::theme::StyleRole;
use crate::widgets::lines::precise_duration;

impl Stage<'_> {
    /// The remark in a row, if it has one. `passing` are the lanes that pass this row.
    pub(super) fn remark(&self, row_index: usize, passing: &[&VisibleLane<'_>]) -> Option<Label> {
        let visible = self.lane_with_remark(row_index, passing)?;
        let message = self.scene.trace.message(visible.lane.message);
        // The duration counts up with each step of playback, and stops when the message arrives.
        let now = self.scene.revealed_until();
        let duration = message.arrives_at().map_or(now, |arrival| arrival.min(now)).since(message.sent_at);
        let age = precise_duration(duration);

        // In a game, the player can hold a message back. Any other slow message there has been released.
        let texts_longest_first = if self.scene.held_messages.contains(&message.id) {
            if duration.is_zero() {
                vec!["held".to_owned()]
            } else {
                vec![format!("held for {age}"), "held".to_owned()]
            }
        } else if self.scene.is_game {
            vec![if visible.has_turned_to_receiver { "was held" } else { "released" }.to_owned()]
        } else if duration.is_zero() {
            return None;
        } else {
            vec![format!("{age} in flight"), age]
        };
        Some(self.empty_label().with_required(StyleRole::Late, texts_longest_first))
    }

    /// The lane whose remark is in this row.
    ///
    /// The delayed lanes choose their rows in turn. Each takes the first row below its departure that has neither an
    /// arrow nor an earlier remark. Only the lanes that pass `row_index` take part, so the choices are made anew for
    /// each row.
    fn lane_with_remark<'t>(&self, row_index: usize, passing: &[&'t VisibleLane<'t>]) -> Option<&'t VisibleLane<'t>> {
        let mut taken_rows = Vec::new();
        let mut departure_times = Vec::new();
        for visible in passing.iter().filter(|visible| visible.lane.is_delayed) {
            // Copies that left together share one remark, except in a game.
            let sent_at = self.scene.trace.message(visible.lane.message).sent_at;
            if departure_times.contains(&sent_at) && !self.scene.is_game {
                continue;
            }
            departure_times.push(sent_at);

            let below_departure = visible.lane.row_below_departure().max(self.first_row_in_view);
            let free_row = (below_departure..=row_index).find(|candidate| {
                let has_arrow = self.diagram.rows.get(*candidate).is_some_and(|row| row.arrow.is_some());
                !has_arrow && !taken_rows.contains(candidate)
            });
            if free_row == Some(row_index) {
                return Some(visible);
            }
            taken_rows.extend(free_row);
        }
        None
    }
}
