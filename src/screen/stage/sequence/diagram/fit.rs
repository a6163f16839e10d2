//! Lays out a run for a stage of a given height.
//!
//! First each event gets a row. Then the rows are [spread](super::spread), as a [`Spacing`] says.
//!
//! For example, if a run has 6 event rows and the stage has 20 rows, the spacing may add up to 14. If even
//! [`Spacing::COMPACT`] adds too many, the stage scrolls.
//!
//! Events get rows up to `input.until`, which is usually the end of the run.

use std::ops::Range;

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::Trace;

use super::builder::DiagramBuilder;
use super::{Diagram, LayoutInput, Row, Spacing, WaitRow};
use crate::runs::clock::event_count_until;

/// No row holds more events than this, so `EVENTS_PER_ROW_MAX * height` events always fill the stage.
const EVENTS_PER_ROW_MAX: usize = 6;

/// Which part of the run must fit on the stage.
#[derive(Clone, Copy)]
pub(in crate::stage::sequence) enum PartToFit<'a> {
    /// The part that a lesson page plays. Later events get rows too, but those rows need not fit.
    PageEndingAt(Time),
    /// The whole run. These other runs must fit with the same spacing, so that the pictures can be compared.
    SharedWith(&'a [&'a Trace]),
    /// The length is not known yet, as in a game or a live run. The spacing is chosen in advance, so that the rows stay
    /// in place as events are added.
    Growing,
}

impl Diagram {
    /// The diagram of the run that fills `height` rows best, or the most compact one if none fits.
    ///
    /// Of a long run, only the events around `now` are laid out, so the cost does not grow with the run.
    pub(in crate::stage::sequence) fn fitted(
        input: LayoutInput<'_>,
        part_to_fit: PartToFit<'_>,
        height: usize,
        now: Time,
    ) -> Self {
        let Some(unspread) = Self::with_event_rows_only(input, height) else {
            // The run is too long to lay out whole.
            let event_count = event_count_until(input.trace, input.until);
            let range = events_around(input.trace, event_count, EVENTS_PER_ROW_MAX * height.max(1), now);
            return DiagramBuilder::build(input, range).spread(input, Spacing::COMPACT);
        };

        let spacing = match part_to_fit {
            PartToFit::Growing => {
                let fixed_spacing = Spacing::for_growing_run(input.trace, height);
                // When a simulated run outgrows the stage, it switches to compact spacing, which moves its rows. A real
                // client's live run keeps its spacing and scrolls instead, so that the picture does not jump.
                let is_real_client = input.trace.observed().is_some();
                let keeps_spacing = is_real_client || unspread.height_with(input, fixed_spacing) <= height;
                if keeps_spacing { fixed_spacing } else { Spacing::COMPACT }
            }
            PartToFit::PageEndingAt(end) => {
                Spacing::best_for_height(height, unspread.longest_wait(input, end), |spacing| {
                    unspread.spread(input, spacing).height_needed_at(end)
                })
            }
            PartToFit::SharedWith(others) => unspread.shared_spacing(input, others, height),
        };
        unspread.spread(input, spacing)
    }

    /// The spacing with which the tallest of this run and the `others` fills `height` rows best.
    fn shared_spacing(&self, input: LayoutInput<'_>, others: &[&Trace], height: usize) -> Spacing {
        let mut other_diagrams = Vec::new();
        let mut longest_wait = self.longest_wait(input, input.until);
        for trace in others {
            let other = LayoutInput { trace, until: trace.end(), ..input };
            // A run that has to scroll anyway must not squeeze the others.
            if let Some(diagram) = Self::with_event_rows_only(other, height)
                && diagram.height_with(other, Spacing::COMPACT) <= height
            {
                longest_wait = longest_wait.max(diagram.longest_wait(other, other.until));
                other_diagrams.push((diagram, other));
            }
        }

        Spacing::best_for_height(height, longest_wait, |spacing| {
            let other_heights = other_diagrams.iter().map(|(diagram, other)| diagram.height_with(*other, spacing));
            other_heights.fold(self.height_with(input, spacing), usize::max)
        })
    }

    fn height_with(&self, input: LayoutInput<'_>, spacing: Spacing) -> usize {
        self.spread(input, spacing).rows.len()
    }

    /// The most compact diagram of the whole run. `None` if it has far too many events for `height` rows.
    pub(in crate::stage::sequence) fn compact(input: LayoutInput<'_>, height: usize) -> Option<Self> {
        Some(Self::with_event_rows_only(input, height)?.spread(input, Spacing::COMPACT))
    }

    /// The rows of the events alone. `None` if there are far too many for `height` rows.
    fn with_event_rows_only(input: LayoutInput<'_>, height: usize) -> Option<Self> {
        let event_count = event_count_until(input.trace, input.until);
        let events_per_stage = EVENTS_PER_ROW_MAX * height.max(1);
        // With more events than fill two stages, `fitted` lays out only the events around the clock.
        if event_count > 2 * events_per_stage {
            return None;
        }

        let mut diagram = DiagramBuilder::build(input, 0..event_count);
        if let Some(trace) = input.versus_run
            && let Some(other) = Self::with_event_rows_only(LayoutInput { trace, versus_run: None, ..input }, height)
        {
            diagram.match_rows_of(&other);
        }
        Some(diagram)
    }

    /// The longest of the waits that begin before `end`.
    pub(super) fn longest_wait(&self, input: LayoutInput<'_>, end: Time) -> Option<SimDuration> {
        let compact = self.spread(input, Spacing::COMPACT);
        compact.rows.iter().filter_map(Row::wait).filter(|wait| wait.from < end).map(WaitRow::duration).max()
    }
}

/// The indices of the events around `now`, with at least `each_side` of them on either side if the run has that many.
///
/// The start moves in steps of `each_side`, so that the vertical lines of slow messages keep their positions from one
/// tick to the next. With 100 on each side, the range is 100..350 at event 250, and 100..399 at event 299.
pub(super) fn events_around(trace: &Trace, event_count: usize, each_side: usize, now: Time) -> Range<usize> {
    let current = event_count_until(trace, now).min(event_count);
    let rounded_start = (current / each_side).saturating_sub(1) * each_side;

    // The builder cannot start between two events that have the same time, so go back to the first of them.
    let start_time = trace.event(rounded_start).map_or(Time::ZERO, |event| event.at);
    first_event_index_at(trace, start_time)..event_count.min(current + each_side)
}

/// The index of the first event at a time. That index equals the number of earlier events.
fn first_event_index_at(trace: &Trace, at: Time) -> usize {
    if at == Time::ZERO { 0 } else { event_count_until(trace, at.back(SimDuration::ms(1))) }
}
