//! The diagrams of several runs on one time axis. A row has the same time in all of them.
//!
//! Each run is first laid out alone. The shared *axis* then gives each instant as many rows as the busiest run needs,
//! and every run's rows move to their places on it:
//!
//! ```text
//! axis    run 1           run 2
//! 00:30   timed out       timed out
//! 00:31   model rewords   attempt 2
//! 00:31   attempt 2                     run 2 needs only one row at 00:31, so this one is blank
//! ```

use std::collections::BTreeMap;
use std::ops::{Range, RangeInclusive};

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::{Payload, Trace};

use super::builder::DiagramBuilder;
use super::fit::events_around;
use super::spacing::{Spacing, wait_threshold};
use super::{AgentActivities, AgentEntry, Arrow, Diagram, Lane, LayoutInput, Row, RowKind, RowOptions};
use crate::runs::clock::event_count_until;

/// An estimate. Side by side, a row usually has one or two events, such as an arrival and its charge.
const EVENTS_PER_ROW: usize = 2;
/// A run with up to this many screenfuls of events is laid out in full.
const WHOLE_RUN_SCREENFULS_MAX: usize = 2;

pub(in crate::stage::sequence) struct AlignedDiagrams {
    /// The times and the waits, without any entries.
    pub(in crate::stage::sequence) axis: Diagram,
    pub(in crate::stage::sequence) runs: Vec<Diagram>,
}

/// The most rows that any run needs at each instant.
type RowsPerInstant = BTreeMap<Time, usize>;

impl AlignedDiagrams {
    /// The most spacious diagrams that fit in `height` rows. Of long runs, only the part around `now` is laid out.
    pub(in crate::stage::sequence) fn fitted(runs: &[(&Trace, RowOptions)], height: usize, now: Time) -> Self {
        let mut runs: Vec<UnalignedRun<'_>> =
            runs.iter().map(|(trace, options)| UnalignedRun::new(trace, *options, height, now)).collect();
        let period = common_period(&runs);
        // Only a longer pause is drawn as a wait. A run's threshold is normally its network latency.
        let wait_threshold = runs.iter().map(|run| wait_threshold(run.trace)).max().unwrap_or_default();

        let covers_whole_runs = runs.iter().all(|run| !run.diagram.starts_midway && !run.diagram.ends_midway);
        if covers_whole_runs {
            // Take the most detail that fits in compact spacing, and then spread its rows over the height.
            for detail in Detail::MOST_TO_LEAST {
                let instants = select_and_count_rows(&mut runs, &period, detail);
                let axis_with = |spacing| axis_rows(&instants, spacing, wait_threshold);
                if axis_with(Spacing::COMPACT).len() <= height {
                    let longest_wait = longest_interval(&instants).filter(|interval| *interval > wait_threshold);
                    let spacing = Spacing::best_for_height(height, longest_wait, |spacing| axis_with(spacing).len());
                    return Self::on_axis(runs, &period, axis_with(spacing), spacing);
                }
            }
        }

        // The runs have to scroll.
        let instants = select_and_count_rows(&mut runs, &period, Detail::LEAST);
        Self::on_axis(runs, &period, axis_rows(&instants, Spacing::COMPACT, wait_threshold), Spacing::COMPACT)
    }

    fn on_axis(runs: Vec<UnalignedRun<'_>>, period: &RangeInclusive<Time>, rows: Vec<Row>, spacing: Spacing) -> Self {
        let axis = Diagram {
            rows,
            spacing,
            starts_midway: runs.iter().any(|run| run.diagram.starts_midway),
            ends_midway: runs.iter().any(|run| run.diagram.ends_midway),
            ..Diagram::default()
        };
        let runs = runs.into_iter().map(|run| move_onto_axis(run.diagram, &run.selected_rows, &axis, period)).collect();
        Self { axis, runs }
    }
}

/// The period that all the diagrams cover. The diagram of a long run can start or end *midway* through that run. If one
/// covers 01:00 to 05:00 and another 02:00 to 06:00, the period is 02:00 to 05:00. A run that really ends sooner than
/// the others does not limit the period.
fn common_period(runs: &[UnalignedRun<'_>]) -> RangeInclusive<Time> {
    let first_rows = runs.iter().filter(|run| run.diagram.starts_midway).filter_map(|run| run.diagram.rows.first());
    let last_rows = runs.iter().filter(|run| run.diagram.ends_midway).filter_map(|run| run.diagram.rows.last());
    let end_of_time = Time::from_ms(u64::MAX);
    let start = first_rows.map(|row| row.at).max().unwrap_or(Time::ZERO);
    let end = last_rows.map(|row| row.at).min().unwrap_or(end_of_time);
    start..=end
}

/// The longest time between two successive instants.
fn longest_interval(instants: &RowsPerInstant) -> Option<SimDuration> {
    instants.keys().zip(instants.keys().skip(1)).map(|(from, until)| until.since(*from)).max()
}

fn select_and_count_rows(
    runs: &mut [UnalignedRun<'_>],
    period: &RangeInclusive<Time>,
    detail: Detail,
) -> RowsPerInstant {
    let mut instants = RowsPerInstant::new();
    for run in runs {
        run.select_rows(period, detail);

        let rows = &run.diagram.rows;
        for at_one_instant in run.selected_rows.chunk_by(|one, next| rows[*one].at == rows[*next].at) {
            let most = instants.entry(rows[at_one_instant[0]].at).or_default();
            *most = at_one_instant.len().max(*most);
        }
    }
    instants
}

/// Empty rows for the instants, with the waits and the spacing between them.
fn axis_rows(instants: &RowsPerInstant, spacing: Spacing, wait_threshold: SimDuration) -> Vec<Row> {
    let mut rows = Vec::new();
    let mut previous: Option<Time> = None;
    for (&at, &row_count) in instants {
        match previous {
            None => rows.extend([Row::empty(at, RowKind::Filler)].repeat(spacing.margin)),
            Some(from) if at.since(from) > wait_threshold => rows.extend(spacing.scale.rows_for_wait(from, at)),
            Some(from) => rows.extend([Row::empty(from, RowKind::Filler)].repeat(spacing.before_event)),
        }
        rows.extend([Row::empty(at, RowKind::Event)].repeat(row_count));
        previous = Some(at);
    }
    rows
}

/// A run that is not yet on the shared time axis.
struct UnalignedRun<'a> {
    trace: &'a Trace,
    /// Only the rows of events. The shared axis supplies the waits and the blank rows.
    diagram: Diagram,
    /// The indices of the rows to show, as [`Self::select_rows`] last chose them.
    selected_rows: Vec<usize>,
}

/// Which rows are kept. If the runs do not fit, leaving out unimportant rows is better than scrolling.
///
/// A response can be left out only if it is *quick*, which means that its whole arrow is in a single row.
///
/// An example of an unimportant row is a response that arrives at 01:32, long after the agent has reported "completed".
#[derive(Clone, Copy, PartialEq, Eq)]
enum Detail {
    /// Every row, except for the quick response to a lookup. The Ledger column already shows what the lookup found.
    Usual,
    /// Also without quick responses that are *unread*, because they arrive after the agent has stopped waiting.
    WithoutUnread,
    /// Also without the row in which the model rewords. The next row still says which words are sent.
    WithoutUnreadOrRewording,
}

impl Detail {
    const LEAST: Self = Self::WithoutUnreadOrRewording;
    const MOST_TO_LEAST: [Self; 3] = [Self::Usual, Self::WithoutUnread, Self::LEAST];
}

impl<'a> UnalignedRun<'a> {
    fn new(trace: &'a Trace, options: RowOptions, height: usize, now: Time) -> Self {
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

    fn select_rows(&mut self, period: &RangeInclusive<Time>, detail: Detail) {
        let rows = &self.diagram.rows;
        let in_period = (0..rows.len()).filter(|index| period.contains(&rows[*index].at));
        self.selected_rows = in_period.filter(|index| self.is_kept(&rows[*index], detail)).collect();
    }

    fn is_kept(&self, row: &Row, detail: Detail) -> bool {
        match (row.agent_entry(), row.arrow) {
            // This is the row that reads "model rewords".
            (Some(AgentEntry::CallHeading { .. }), _) => detail != Detail::WithoutUnreadOrRewording,
            (Some(AgentEntry::Received(id)), Some(Arrow::SingleRow(_))) => {
                !matches!(self.trace.message(id).payload, Payload::LookupResult { .. })
            }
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

/// `shown` has the indices of the rows to move, and `period` is the time that the axis covers.
fn move_onto_axis(mut diagram: Diagram, shown: &[usize], axis: &Diagram, period: &RangeInclusive<Time>) -> Diagram {
    // The axis does not say whether this run's agents are waiting. In its top margin, nothing has happened yet.
    let mut rows = axis.rows.clone();
    for row in rows.iter_mut().skip(axis.spacing.margin) {
        row.activities_before = activities_at(&diagram, row.at);
    }

    // For each old row, its index on the axis, or `None` if it is not shown.
    let mut new_indices: Vec<Option<usize>> = vec![None; diagram.rows.len()];

    // Each row takes the first free event row that has its time. The axis was sized for the busiest run, so one exists.
    let mut axis_index = 0;
    for &index in shown {
        let row = diagram.rows[index];
        while rows[axis_index].kind != RowKind::Event || rows[axis_index].at < row.at {
            axis_index += 1;
        }
        rows[axis_index] = row;
        new_indices[index] = Some(axis_index);
        axis_index += 1;
    }

    move_lanes(&mut diagram, &new_indices, rows.len(), period);

    // The rows before the period are gone, but the stage still needs to know how many attempts and effects they had.
    let totals_before_start = diagram.totals_above_row(diagram.rows.partition_point(|row| row.at < *period.start()));
    Diagram { rows, spacing: axis.spacing, starts_midway: axis.starts_midway, totals_before_start, ..diagram }
}

/// What the agents of a run are doing once all events up to `at` have happened.
///
/// Each row stores what the agents did just before that row. So the answer is stored in the first row after `at`.
fn activities_at(diagram: &Diagram, at: Time) -> AgentActivities {
    let next = diagram.rows.get(diagram.rows.partition_point(|row| row.at <= at));
    next.map_or(diagram.activities_at_end, |row| row.activities_before)
}

/// Updates the ends of each [`Lane`]. An end whose row is not shown becomes `None`, so that the lane enters at the top
/// edge (`departure_row`) or runs on to the bottom edge (`landing_row`).
fn move_lanes(
    diagram: &mut Diagram,
    new_indices: &[Option<usize>],
    below_last_row: usize,
    period: &RangeInclusive<Time>,
) {
    for lane in &mut diagram.lanes {
        lane.departure_row = if is_outside_period(lane, &diagram.rows, period) {
            // With `None` at both ends, this lane would be drawn from edge to edge. It cannot be removed either,
            // because arrows refer to lanes by index. So it is moved out of sight.
            Some(below_last_row)
        } else {
            lane.departure_row.and_then(|old_index| new_indices[old_index])
        };
        lane.landing_row = lane.landing_row.and_then(|old_index| new_indices[old_index]);
    }
}

fn is_outside_period(lane: &Lane, rows: &[Row], period: &RangeInclusive<Time>) -> bool {
    let lands_before_period = lane.landing_row.is_some_and(|index| rows[index].at < *period.start());
    let departs_after_period = lane.departure_row.is_some_and(|index| rows[index].at > *period.end());
    lands_before_period || departs_after_period
}
