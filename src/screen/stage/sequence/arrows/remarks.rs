//! The *remark* beside the vertical line (the *lane*) of a delayed message, which says how long it has been in flight.
//!
//! ```text
//! ┝━━┓ req 1 no key   │   the departure
//! │  ┃ 90 s in flight │   the remark
//! │  ┗━━ request 1 ━━▶│   the lane turns to the receiver
//! ```
//!
//! In a game, the player delays a message by holding it back. The remark then goes through three states:
//!
//! 1. `held for 30 s`, while the player holds the message.
//! 2. `released`, once the player has let go, while the message is still in its lane.
//! 3. `was held`, once the lane has turned to the receiver.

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
        let duration_text = precise_duration(duration);

        let texts_longest_first = if self.scene.held_messages.contains(&message.id) {
            if duration.is_zero() {
                vec!["held".to_owned()]
            } else {
                vec![format!("held for {duration_text}"), "held".to_owned()]
            }
        } else if self.scene.is_game {
            vec![if visible.has_turned_to_receiver { "was held" } else { "released" }.to_owned()]
        } else if duration.is_zero() {
            // The message has only just left, so there is no delay to report.
            return None;
        } else {
            vec![format!("{duration_text} in flight"), duration_text]
        };
        Some(self.empty_label().with_required(StyleRole::Late, texts_longest_first))
    }

    /// The lane whose remark is in this row.
    ///
    /// Each delayed lane in turn takes the first row below its departure that has neither an arrow nor another remark:
    ///
    /// ```text
    /// ┝━━┓ req 1            │
    /// ┝━━┃━┓ req 2          │
    /// │  ┃ ┃ 40 s in flight │   request 1 takes the first free row,
    /// │  ┃ ┃ 10 s in flight │   so request 2 takes the next
    /// ```
    fn lane_with_remark<'t>(&self, row_index: usize, passing: &[&'t VisibleLane<'t>]) -> Option<&'t VisibleLane<'t>> {
        let mut taken_rows = Vec::new();
        let mut departure_times = Vec::new();
        for visible in passing.iter().filter(|visible| visible.lane.is_delayed) {
            // Messages that left together, such as a request and its copy, share one remark. In a game, each needs its
            // own, because the player may hold one and release the other.
            let sent_at = self.scene.trace.message(visible.lane.message).sent_at;
            if departure_times.contains(&sent_at) && !self.scene.is_game {
                continue;
            }
            departure_times.push(sent_at);

            // If the departure has scrolled out of view, the search starts at the top of the view.
            let first_candidate = visible.lane.row_below_departure().max(self.first_row_in_view);
            let free_row = (first_candidate..=row_index).find(|candidate| {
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
