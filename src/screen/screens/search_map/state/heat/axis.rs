//! Chooses the values along one axis of the map, such as the timeouts 5 s, 10 s, 15 s and so on.
//!
//! The values are round, except for that of the [current run](crate::runs#terms). If its timeout is 11 s, that axis
//! becomes 5 s, 11 s, 15 s.

use retryscope_core::model::Scenario;
use retryscope_core::search::map::{Axis, Parameter};

use crate::runs::clock::ROUND;

/// An axis of round values that includes the scenario's exact value, so that the current run's cell shows its real
/// outcome.
pub(super) fn axis_through(scenario: &Scenario, parameter: Parameter, cells: usize) -> Axis {
    let current_value = parameter.get(scenario);
    let mut axis = Axis { parameter, values: values(&parameter, current_value.unwrap_or(0), cells) };
    if let Some(value) = current_value
        && let Some(index) = nearest_index(&axis, value)
    {
        axis.values[index] = value;
    }
    axis
}

/// At most `cells` evenly spaced round values, starting from the parameter's minimum. The axis aims to reach the
/// parameter's default end, or a third beyond `current_value` if that is more. Rounding can take it further.
///
/// For example, the timeout's default end is 120 s. So a timeout of 30 s and 25 cells give
/// 5 s, 10 s, and so on up to 125 s.
pub(super) fn values(parameter: &Parameter, current_value: u64, cells: usize) -> Vec<u64> {
    const HOUR_MS: u64 = 3_600_000;
    let cells = cells.max(2) as u64;
    let (minimum, maximum) = parameter.range;
    let is_duration = parameter.is_span;

    let default_end = default_axis_end(parameter);
    // An extreme value stays off the scale, because it would push everything of interest into the first cell.
    let is_extreme = current_value > default_end * 100;
    let end = if is_extreme { default_end } else { default_end.max(current_value + current_value / 3) };

    let smallest_step = end.div_ceil(cells - 1);
    let step = if is_duration {
        let round_step = ROUND.into_iter().find(|step| *step >= smallest_step);
        round_step.unwrap_or_else(|| smallest_step.next_multiple_of(HOUR_MS))
    } else {
        smallest_step.max(1)
    };

    // A duration that cannot be zero starts at the first round value.
    let first = if is_duration && minimum > 0 { step } else { minimum };
    (0..cells).map(|index| first + index * step).take_while(|value| *value <= maximum).collect()
}

/// The default end of an axis. Durations are in milliseconds.
fn default_axis_end(parameter: &Parameter) -> u64 {
    match parameter.name {
        "timeout" => 120_000,
        "lateness" | "answer-lateness" | "verify-after" => 150_000,
        "latency" => 40_000,
        "horizon" => 7_200_000,
        _ if parameter.is_span => 60_000,
        // A count has no end to aim for. This value gives it steps of 1, unless its current value needs larger ones.
        _ => 1,
    }
}

/// The index of the nearest axis value, unless it is more than a step away.
pub(super) fn nearest_index(axis: &Axis, value: u64) -> Option<usize> {
    let step = axis.values.windows(2).map(|pair| pair[0].abs_diff(pair[1])).max().unwrap_or(1);
    let distances = axis.values.iter().map(|candidate| candidate.abs_diff(value));
    let (index, distance) = distances.enumerate().min_by_key(|(_, distance)| *distance)?;
    (distance <= step).then_some(index)
}
