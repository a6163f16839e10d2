//! Which rows does a run show if it is one of several side by side?
//!
//! A long run gets rows only for the events near the clock. Of those rows, a [`Detail`] leaves out the least important,
//! such as a response that arrives at 01:32, long after the agent has reported "completed".

use std::ops::{Range, RangeInclusive};

use retryscope_core::model::Time;
use retryscope_core::trace::{Payload, Trace};

use crate::runs::clock::event_count_until;
use crate::stage::sequence::diagram::builder::DiagramBuilder;
use crate::stage::sequence::diagram::fit::events_around;
use crate::stage::sequence::diagram::{AgentEntry, Arrow, Diagram, LayoutInput, Row, RowOptions};

/// An estimate. Side by side, a row usually has one or two events, such as an arrival and its charge.
const EVENTS_PER_ROW: usize = 2;
/// A run with up to this many screenfuls of events is laid out in full.
const WHOLE_RUN_SCREENFULS_MAX: usize = 2;

/// A run that is not yet on the shared time axis.
pub(super) struct UnalignedRun<'a> {
    pub(super) trace: &'a Trace,
    /// Only the rows of events. The shared axis supplies the waits and the blank rows.
    pub(super) diagram: Diagram,
    /// The indices of the rows to show, as [`Self::select_rows`] last chose them.
    pub(super) selected_rows: Vec<usize>,
}

/// Which rows are kept. If the runs do not fit, leaving out unimportant rows is better than scrolling.
///
/// A response can be left out only if it is *quick*, which means that its whole arrow is in a single row.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Detail {
    /// Every row, except for the quick response to a lookup. The Ledger column already shows what the lookup found.
    Usual,
    /// Also without quick responses that are *unread*, because they arrive after the agent has stopped waiting.
    WithoutUnread,
    /// Also without the row in which the model rewords. The next row still says which words are sent.
    WithoutUnreadOrRewording,
}

impl Detail {
    pub(super) const LEAST: Self = Self::WithoutUnreadOrRewording;
    pub(super) const MOST_TO_LEAST: [Self; 3] = [Self::Usual, Self::WithoutUnread, Self::LEAST];
}

impl<'a> UnalignedRun<'a> {
    pub(super) fn new(trace: &'a Trace, options: RowOptions, height: usize, now: Time) -> Self {
        let input = LayoutInput {
            trace,
            until: trace.end(),
            options,
            hidden_panes: &[],
            is_side_by_side: true,
            versus_run: None,
        };
        let diagram = DiagramBuilder::build(input, events_to_lay_out(trace, height, now));
        Self { trace, diagram, selected_rows: Vec::new() }
    }

    pub(super) fn select_rows(&mut self, period: &RangeInclusive<Time>, detail: Detail) {
        let rows = &self.diagram.rows;
        let in_period = (0..rows.len()).filter(|index| period.contains(&rows[*index].at));
        self.selected_rows = in_period.filter(|index| self.is_kept(&rows[*index], detail)).collect();
    }

    fn is_kept(&self, row: &Row, detail: Detail) -> bool {
        match (row.agent_entry(), row.arrow) {
            // This is the row that reads "model rewords".
            (Some(AgentEntry::CallHeading { .. }), _) => detail != Detail::WithoutUnreadOrRewording,
            // The agent reads a quick response.
            (Some(AgentEntry::Received(id)), Some(Arrow::SingleRow(_))) => {
                !matches!(self.trace.message(id).payload, Payload::Finding { .. })
            }
            // A quick response arrives unread.
            (None, Some(Arrow::SingleRow(id))) if self.diagram.unread_messages.contains(&id) => detail == Detail::Usual,
            _ => true,
        }
    }
}

/// The indices of all events of a short run, or of a long run's events near `now`.
fn events_to_lay_out(trace: &Trace, height: usize, now: Time) -> Range<usize> {
    let event_count = trace.event_count();
    let screenful = EVENTS_PER_ROW * height.max(1);
    if event_count <= WHOLE_RUN_SCREENFULS_MAX * screenful {
        return 0..event_count;
    }

    // The events before `now` must fill the screen. Later events are not drawn yet, so a few of them are enough to
    // place the next rows.
    let start = events_around(trace, event_count, screenful, now).start;
    let lookahead_events = screenful / 8 + 1;
    start..event_count.min(event_count_until(trace, now) + lookahead_events)
}
