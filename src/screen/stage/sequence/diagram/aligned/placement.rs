//! Moves the rows of one run onto a time axis that several runs share.
//!
//! The axis has empty rows, with enough of them at each instant for the busiest run. For example, if rows 5 and 6 of
//! the axis are for 00:31, and this run has only `attempt 2` then, the attempt moves to row 5 and row 6 stays blank.

use std::ops::RangeInclusive;

use retryscope_core::model::Time;

use crate::stage::sequence::diagram::{AgentActivities, Diagram, Lane, Row, RowKind};

/// `shown` has the indices of the rows to move, and `period` is the time that the axis covers.
pub(super) fn move_onto_axis(
    mut diagram: Diagram,
    shown: &[usize],
    axis: &Diagram,
    period: &RangeInclusive<Time>,
) -> Diagram {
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

/// Updates the ends of each *lane*, which is the vertical line of a slow message. An end whose row is not shown becomes
/// `None`, so that the lane enters at the top edge (`departure_row`) or runs on to the bottom edge (`landing_row`).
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
