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
//! Of a long run, only a part is laid out. Its diagram then has `earlier` rows missing, or `continues` after its end.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::{Payload, Trace};

use super::builder::Builder;
use super::fit::events_around;
use super::spacing::{Spacing, longest_pause};
use super::{AgentActivities, AgentEntry, Arrow, Diagram, LayoutInput, Row, RowKind, RowOptions};
use crate::runs::clock::event_count_until;

/// Side by side, most events get a row of their own, so this many events per row are enough to fill the height.
const EVENTS_PER_ROW: usize = 2;

pub(in crate::stage::sequence) struct Aligned {
    /// The times and the waits, without any entries.
    pub(in crate::stage::sequence) axis: Diagram,
    pub(in crate::stage::sequence) runs: Vec<Diagram>,
}

/// The most rows that any run needs at each instant.
type RowsPerInstant = BTreeMap<Time, usize>;

/// Which rows are kept. The least important are left out before the runs have to scroll.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Detail {
    All,
    /// Without the quick responses that arrive after the agent has stopped waiting.
    WithoutUnread,
    /// Also without the row in which the model rewords. The next row still says which words are sent.
    WithoutUnreadOrRewording,
}

impl Aligned {
    /// The most spacious diagrams that fit in `height` rows. Of long runs, only the part around `now` is laid out.
    pub(in crate::stage::sequence) fn fitted(runs: &[(&Trace, RowOptions)], height: usize, now: Time) -> Self {
        let traces: Vec<&Trace> = runs.iter().map(|(trace, _)| *trace).collect();
        let separate: Vec<Diagram> =
            runs.iter().map(|(trace, options)| lay_out_alone(trace, *options, height, now)).collect();
        let period = common_period(&separate);
        // Any longer interval between two instants is drawn as a wait.
        let longest_pause = traces.iter().map(|trace| longest_pause(trace)).max().unwrap_or_default();
        let covers_whole_runs = separate.iter().all(|diagram| diagram.earlier.is_none() && !diagram.continues);

        if covers_whole_runs {
            // Take the most detail that fits in compact spacing, and then spread its rows over the height.
            for detail in [Detail::All, Detail::WithoutUnread, Detail::WithoutUnreadOrRewording] {
                let shown = shown_rows(&traces, &separate, &period, detail);
                let instants = rows_per_instant(&separate, &shown);
                let axis_with = |spacing| axis_rows(&instants, spacing, longest_pause);
                if axis_with(Spacing::COMPACT).len() <= height {
                    let longest_wait = longest_interval(&instants).filter(|interval| *interval > longest_pause);
                    let spacing = Spacing::filling(height, longest_wait, |spacing| axis_with(spacing).len());
                    return Self::new(separate, &shown, axis_with(spacing), spacing);
                }
            }
        }

        // The runs have to scroll.
        let shown = shown_rows(&traces, &separate, &period, Detail::WithoutUnreadOrRewording);
        let axis_rows = axis_rows(&rows_per_instant(&separate, &shown), Spacing::COMPACT, longest_pause);
        Self::new(separate, &shown, axis_rows, Spacing::COMPACT)
    }

    /// Puts the `shown` rows of each run's own diagram on one axis.
    fn new(separate: Vec<Diagram>, shown: &[Vec<usize>], axis_rows: Vec<Row>, spacing: Spacing) -> Self {
        let period = common_period(&separate);
        let axis = Diagram {
            rows: axis_rows,
            spacing,
            earlier: separate.iter().find_map(|diagram| diagram.earlier),
            continues: separate.iter().any(|diagram| diagram.continues),
            ..Diagram::default()
        };
        let runs =
            separate.into_iter().zip(shown).map(|(diagram, shown)| move_onto_axis(diagram, shown, &axis, &period));
        Self { runs: runs.collect(), axis }
    }
}

/// Lays out a run of up to two screenfuls of events in full, and a longer run only around `now`.
fn lay_out_alone(trace: &Trace, options: RowOptions, height: usize, now: Time) -> Diagram {
    let input = LayoutInput { trace, until: trace.end(), options, hidden_panes: &[], is_side_by_side: true };
    let event_count = trace.event_count();
    let screenful = EVENTS_PER_ROW * height.max(1);
    if event_count <= 2 * screenful {
        return Builder::build(input, 0..event_count);
    }

    // Nothing after the clock is drawn, so a few later events are enough to place the next rows.
    let events_ahead = screenful / 8 + 1;
    let around = events_around(trace, event_count, screenful, now);
    Builder::build(input, around.start..around.end.min(event_count_until(trace, now) + events_ahead))
}

/// The period that the diagram of every run covers.
fn common_period(diagrams: &[Diagram]) -> RangeInclusive<Time> {
    let starts = diagrams.iter().filter(|diagram| diagram.earlier.is_some()).filter_map(|diagram| diagram.rows.first());
    let ends = diagrams.iter().filter(|diagram| diagram.continues).filter_map(|diagram| diagram.rows.last());
    let start = starts.map(|row| row.at).max().unwrap_or(Time::ZERO);
    start..=ends.map(|row| row.at).min().unwrap_or(Time::from_ms(u64::MAX))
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
        (Some(AgentEntry::Call { .. }), _) => detail != Detail::WithoutUnreadOrRewording,
        // The arrival of a lookup's result needs no row, because the service's entry has already shown that result.
        (Some(AgentEntry::Received(id)), Some(Arrow::Whole(_))) => {
            !matches!(trace.message(id).payload, Payload::Finding { .. })
        }
        (None, Some(Arrow::Whole(id))) if diagram.unread_messages.contains(&id) => detail == Detail::All,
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
fn axis_rows(instants: &RowsPerInstant, spacing: Spacing, longest_pause: SimDuration) -> Vec<Row> {
    let mut rows = Vec::new();
    let mut previous: Option<Time> = None;
    for (&at, &row_count) in instants {
        match previous {
            None => rows.extend([Row::empty(at, RowKind::Filler)].repeat(spacing.margin)),
            Some(from) if at.since(from) > longest_pause => rows.extend(spacing.wait(from, at)),
            Some(from) => rows.extend([Row::empty(from, RowKind::Filler)].repeat(spacing.before_event)),
        }
        rows.extend([Row::empty(at, RowKind::Event)].repeat(row_count));
        previous = Some(at);
    }
    rows
}

/// What the agents of a run do after its events at this time.
fn agents_after(diagram: &Diagram, at: Time) -> AgentActivities {
    let next = diagram.rows.get(diagram.rows.partition_point(|row| row.at <= at));
    next.map_or(diagram.agents_at_end, |row| row.activities)
}

/// Moves the `shown` rows of a diagram to their places on the axis.
fn move_onto_axis(mut diagram: Diagram, shown: &[usize], axis: &Diagram, period: &RangeInclusive<Time>) -> Diagram {
    // Each row takes the first free event row of the axis that has its time.
    let mut rows = axis.rows.clone();
    let mut new_indices: Vec<Option<usize>> = vec![None; diagram.rows.len()];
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

    // The rows of the axis do not say whether this run's agents are waiting, so fill that in.
    for row in rows.iter_mut().filter(|row| row.agent.is_none()) {
        row.activities = agents_after(&diagram, row.at);
    }

    // A lane is the vertical line of a slow message.
    for lane in &mut diagram.lanes {
        let has_landed = lane.landing_row.is_some_and(|bottom| diagram.rows[bottom].at < *period.start());
        let has_not_left = lane.departure_row.is_some_and(|top| diagram.rows[top].at > *period.end());
        // A lane outside the period starts below the last row, and so is never drawn.
        lane.departure_row = if has_landed || has_not_left {
            Some(rows.len())
        } else {
            lane.departure_row.and_then(|top| new_indices[top])
        };
        lane.landing_row = lane.landing_row.and_then(|bottom| new_indices[bottom]);
    }

    let earlier = diagram.earlier_than(diagram.rows.partition_point(|row| row.at < *period.start()));
    Diagram { rows, spacing: axis.spacing, earlier, ..diagram }
}
