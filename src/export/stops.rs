//! Chooses the clock times that become frames of an animated export.
//!
//! Those times are the *stops*. A *tick* is a whole simulated second. Events at 0.5 s and 3 s give stops at 0, 0.5, 1,
//! 2 and 3 s.

use retryscope_core::model::{TICK, Time};
use retryscope_core::trace::Trace;

pub const STOPS_MAX: usize = 2_000;
/// The most frames between two events. A longer wait is sampled evenly.
const TICKS_PER_WAIT_MAX: usize = 60;

/// The start, every instant at which something happens, and the ticks between, in order.
pub fn stops(trace: &Trace) -> Result<Vec<Time>, String> {
    let mut instants: Vec<Time> = std::iter::once(Time::ZERO).chain(trace.events().iter().map(|e| e.at)).collect();
    instants.dedup();
    if instants.len() > STOPS_MAX {
        let found = instants.len();
        return Err(format!("the run has events at {found} instants; an animated export allows at most {STOPS_MAX}"));
    }

    Ok(with_ticks(&instants, TICKS_PER_WAIT_MAX))
}

/// Adds the ticks between `instants`, which are in order and start at zero.
pub(super) fn with_ticks(instants: &[Time], ticks_per_wait_max: usize) -> Vec<Time> {
    // Each instant takes one stop. The remaining stops are shared equally among the waits between the instants.
    let spare_stops = STOPS_MAX.saturating_sub(instants.len());
    let ticks_per_wait = (spare_stops / instants.len()).min(ticks_per_wait_max);
    let mut stops = vec![Time::ZERO];
    for (&from, &to) in instants.iter().zip(&instants[1..]) {
        stops.extend(ticks_between(from, to, ticks_per_wait));
        stops.push(to);
    }
    stops
}

/// At most `limit` evenly spaced ticks that lie strictly between two instants. From 0 s to 9 s, a limit of 3 gives 2, 5
/// and 8 s.
fn ticks_between(from: Time, to: Time, limit: usize) -> Vec<Time> {
    let tick_ms = TICK.as_ms();
    let first_tick = from.as_ms() / tick_ms + 1;
    let end_tick = to.as_ms().div_ceil(tick_ms).max(first_tick);
    let tick_count = end_tick - first_tick;
    if limit == 0 || tick_count == 0 {
        return Vec::new();
    }
    let stride = usize::try_from(tick_count.div_ceil(limit as u64)).unwrap_or(usize::MAX);

    // Sample backwards, so that the last tick before `to` is kept.
    let backwards = (first_tick..end_tick).rev().step_by(stride).take(limit);
    let mut ticks: Vec<Time> = backwards.map(|tick| Time::from_ms(tick * tick_ms)).collect();
    ticks.reverse();
    ticks
}

#[cfg(test)]
mod tests {
    use retryscope_core::model::{Scenario, gallery};
    use retryscope_core::sim::simulate;
    use retryscope_screen::runs::clock::next_stop;

    use super::*;

    #[test]
    fn the_sixteen_runs_stop_wherever_the_terminal_program_stops() {
        for scenario in Scenario::presets() {
            let trace = simulate(&scenario).unwrap();
            let walk = std::iter::successors(Some(Time::ZERO), |at| Some(next_stop(&[&trace], *at)).filter(|n| n > at));
            assert_eq!(stops(&trace).unwrap(), walk.collect::<Vec<_>>(), "{}", scenario.fault.name);
        }
    }

    #[test]
    fn a_day_of_waiting_is_passed_in_few_steps_and_no_event_is_left_out() {
        for (name, scenario) in gallery::cases() {
            let trace = simulate(&scenario).unwrap();
            let stops = stops(&trace).unwrap();
            assert!(stops.is_sorted_by(|a, b| a < b), "{name}");
            assert!(stops.len() <= STOPS_MAX, "{name}: {}", stops.len());
            assert!(trace.events().iter().all(|event| stops.contains(&event.at)), "{name}");
        }
        assert_eq!(ticks_between(Time::ZERO, Time::from_ms(86_400_000), 60).len(), 60);
        assert_eq!(ticks_between(Time::ZERO, Time::from_ms(86_400_000), 0).len(), 0);
    }
}
