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
//!
//! Two instants that are further apart than the *wait threshold* get the rows of a wait between them.
//!
//! Of a long run, only the part near the playback position, `now`, is laid out. Its diagram may therefore start or end
//! *midway*. The axis covers only the *common period* of the diagrams. If one covers 01:00 to 05:00 and another 02:00
//! to 06:00, the rows from 02:00 to 05:00 are shown.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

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

/// Which rows are kept. If the runs do not fit, leaving out unimportant rows is better than scrolling.
///
/// A response can be left out only if it is *quick*, which means that its whole arrow is in a single row.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Detail {
    /// Every row, except for the quick response to a lookup. The Ledger column already shows what the lookup found.
    Usual,
    /// Also without quick responses that are *unread*, because they arrive after the agent has stopped waiting.
    WithoutUnread,
    /// Also without the row in which the model rewords. The next row still says which words are sent.
    WithoutUnreadOrRewording,
}

impl AlignedDiagrams {
    /// The most spacious diagrams that fit in `height` rows. Of long runs, only the part around `now` is laid out.
    pub(in crate::stage::sequence) fn fitted(runs: &[(&Trace, RowOptions)], height: usize, now: Time) -> Self {
        let traces: Vec<&Trace> = runs.iter().map(|(trace, _)| *trace).collect();
        let unaligned: Vec<Diagram> =
            runs.iter().map(|(trace, options)| lay_out_alone(trace, *options, height, now)).collect();
        let period = common_period(&unaligned);
        // A run's threshold is normally its network latency, so that a punctual message is not drawn as a wait.
        let wait_threshold = traces.iter().map(|trace| wait_threshold(trace)).max().unwrap_or_default();
        let covers_whole_runs = unaligned.iter().all(|diagram| !diagram.starts_midway && !diagram.ends_midway);

        if covers_whole_runs {
            // Take the most detail that fits in compact spacing, and then spread its rows over the height.
            for detail in [Detail::Usual, Detail::WithoutUnread, Detail::WithoutUnreadOrRewording] {
                let shown = shown_rows(&traces, &unaligned, &period, detail);
                let instants = rows_per_instant(&unaligned, &shown);
                let axis_with = |spacing| axis_rows(&instants, spacing, wait_threshold);
                if axis_with(Spacing::COMPACT).len() <= height {
                    let longest_wait = longest_interval(&instants).filter(|interval| *interval > wait_threshold);
                    let spacing = Spacing::best_for_height(height, longest_wait, |spacing| axis_with(spacing).len());
                    return Self::new(unaligned, &shown, axis_with(spacing), spacing);
                }
            }
        }

        // The runs have to scroll.
        let shown = shown_rows(&traces, &unaligned, &period, Detail::WithoutUnreadOrRewording);
        let rows = axis_rows(&rows_per_instant(&unaligned, &shown), Spacing::COMPACT, wait_threshold);
        Self::new(unaligned, &shown, rows, Spacing::COMPACT)
    }

    /// Puts the `shown` rows of each run's own diagram on one axis.
    fn new(unaligned: Vec<Diagram>, shown: &[Vec<usize>], rows: Vec<Row>, spacing: Spacing) -> Self {
        let period = common_period(&unaligned);
        let axis = Diagram {
            rows,
            spacing,
            starts_midway: unaligned.iter().any(|diagram| diagram.starts_midway),
            ends_midway: unaligned.iter().any(|diagram| diagram.ends_midway),
            ..Diagram::default()
        };
        let runs =
            unaligned.into_iter().zip(shown).map(|(diagram, shown)| move_onto_axis(diagram, shown, &axis, &period));
        Self { runs: runs.collect(), axis }
    }
}

/// Lays out a short run in full, and a long run only near `now`.
fn lay_out_alone(trace: &Trace, options: RowOptions, height: usize, now: Time) -> Diagram {
    let input = LayoutInput { trace, until: trace.end(), options, hidden_panes: &[], is_side_by_side: true };
    let event_count = trace.event_count();
    let screenful = EVENTS_PER_ROW * height.max(1);
    if event_count <= WHOLE_RUN_SCREENFULS_MAX * screenful {
        return DiagramBuilder::build(input, 0..event_count);
    }

    // Start with at least a screenful of events before `now`, and a screenful after it.
    let around_now = events_around(trace, event_count, screenful, now);

    // Events after `now` are not drawn yet. A few of them are enough to place the next rows, so end the range early.
    let lookahead_events = screenful / 8 + 1;
    let end = around_now.end.min(event_count_until(trace, now) + lookahead_events);
    DiagramBuilder::build(input, around_now.start..end)
}

/// The period that all the diagrams cover. Only a diagram that was cut short limits the period. A run that really ends
/// sooner than the others does not.
fn common_period(diagrams: &[Diagram]) -> RangeInclusive<Time> {
    let first_rows = diagrams.iter().filter(|diagram| diagram.starts_midway).filter_map(|diagram| diagram.rows.first());
    let last_rows = diagrams.iter().filter(|diagram| diagram.ends_midway).filter_map(|diagram| diagram.rows.last());
    let end_of_time = Time::from_ms(u64::MAX);
    let start = first_rows.map(|row| row.at).max().unwrap_or(Time::ZERO);
    let end = last_rows.map(|row| row.at).min().unwrap_or(end_of_time);
    start..=end
}

/// For each run, the indices of the rows that it shows.
fn shown_rows(
    traces: &[&Trace],
    diagrams: &[Diagram],
    period: &RangeInclusive<Time>,
    detail: Detail,
) -> Vec<Vec<usize>> {
    let mut shown = Vec::new();
    for (trace, diagram) in traces.iter().zip(diagrams) {
        let in_period = (0..diagram.rows.len()).filter(|index| period.contains(&diagram.rows[*index].at));
        shown.push(in_period.filter(|index| is_kept(trace, diagram, &diagram.rows[*index], detail)).collect());
    }
    shown
}

fn is_kept(trace: &Trace, diagram: &Diagram, row: &Row, detail: Detail) -> bool {
    match (row.agent_entry(), row.arrow) {
        // This is the row that reads "model rewords".
        (Some(AgentEntry::CallHeading { .. }), _) => detail != Detail::WithoutUnreadOrRewording,
        // The agent reads a quick response.
        (Some(AgentEntry::Received(id)), Some(Arrow::SingleRow(_))) => {
            !matches!(trace.message(id).payload, Payload::Finding { .. })
        }
        // A quick response arrives unread.
        (None, Some(Arrow::SingleRow(id))) if diagram.unread_messages.contains(&id) => detail == Detail::Usual,
        _ => true,
    }
}

/// The longest time between two successive instants.
fn longest_interval(instants: &RowsPerInstant) -> Option<SimDuration> {
    instants.keys().zip(instants.keys().skip(1)).map(|(from, until)| until.since(*from)).max()
}

fn rows_per_instant(diagrams: &[Diagram], shown: &[Vec<usize>]) -> RowsPerInstant {
    let mut instants = RowsPerInstant::new();
    for (diagram, shown) in diagrams.iter().zip(shown) {
        for rows in shown.chunk_by(|one, next| diagram.rows[*one].at == diagram.rows[*next].at) {
            let most = instants.entry(diagram.rows[rows[0]].at).or_default();
            *most = rows.len().max(*most);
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
            Some(from) if at.since(from) > wait_threshold => rows.extend(spacing.rows_for_wait(from, at)),
            Some(from) => rows.extend([Row::empty(from, RowKind::Filler)].repeat(spacing.before_event)),
        }
        rows.extend([Row::empty(at, RowKind::Event)].repeat(row_count));
        previous = Some(at);
    }
    rows
}

/// What the agents of a run are doing once all events up to `at` have happened.
///
/// Each row stores what the agents did just before that row. So the answer is stored in the first row after `at`.
fn activities_at(diagram: &Diagram, at: Time) -> AgentActivities {
    let next = diagram.rows.get(diagram.rows.partition_point(|row| row.at <= at));
    next.map_or(diagram.activities_at_end, |row| row.activities_before)
}

/// Moves the `shown` rows of a diagram to their places on the axis.
fn move_onto_axis(mut diagram: Diagram, shown: &[usize], axis: &Diagram, period: &RangeInclusive<Time>) -> Diagram {
    let mut rows = axis.rows.clone();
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

    // The rows that were copied from the axis do not say whether this run's agents are waiting. Every row without an
    // entry in the Agent column gets that information from the run's own diagram.
    for row in rows.iter_mut().filter(|row| row.agent_cell.is_none()) {
        row.activities_before = activities_at(&diagram, row.at);
    }

    // A *lane* is the vertical line of a slow message. An end whose row is not shown becomes `None`, which means that
    // the lane enters at the top edge (`departure_row`) or runs on to the bottom edge (`landing_row`).
    let below_last_row = rows.len();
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

    // The rows before the period are gone, but the stage still needs to know how many attempts and effects they had.
    let totals_before_start = diagram.totals_above_row(diagram.rows.partition_point(|row| row.at < *period.start()));
    Diagram { rows, spacing: axis.spacing, starts_midway: axis.starts_midway, totals_before_start, ..diagram }
}

fn is_outside_period(lane: &Lane, rows: &[Row], period: &RangeInclusive<Time>) -> bool {
    let lands_before_period = lane.landing_row.is_some_and(|index| rows[index].at < *period.start());
    let departs_after_period = lane.departure_row.is_some_and(|index| rows[index].at > *period.end());
    lands_before_period || departs_after_period
}
