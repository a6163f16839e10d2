//! Chooses the clock times that become frames of an animated export.
//!
//! Those times are the *stops*. A *tick* is a whole simulated second. Events at 0.5 s and 3 s give stops at 0, 0.5, 1,
//! 2 and 3 s.

use retryscope_core::model::{TICK, Time};
use retryscope_core::trace::Trace;

pub const STOPS_MAX: usize = 2_000;
/// The most frames between two events. A longer wait is sampled evenly.
const BETWEEN_MAX: usize = 60;

/// The start, every instant at which something happens, and the ticks between, in order.
pub fn stops(trace: &Trace) -> Result<Vec<Time>, String> {
    let mut instants: Vec<Time> = std::iter::once(Time::ZERO).chain(trace.events().iter().map(|e| e.at)).collect();
    instants.dedup();
    if instants.len() > STOPS_MAX {
        let found = instants.len();
        return Err(format!("the run has events at {found} instants; an animated export allows at most {STOPS_MAX}"));
    }
    // The frames that the events leave over are shared among the waits between them.
    let most = ((STOPS_MAX - instants.len()) / instants.len()).min(BETWEEN_MAX);
    let mut stops = vec![Time::ZERO];
    for pair in instants.windows(2) {
        stops.extend(ticks(pair[0], pair[1], most));
        stops.push(pair[1]);
    }
    Ok(stops)
}

/// The ticks between two instants, sampled evenly down to `most`.
fn ticks(from: Time, to: Time, most: usize) -> Vec<Time> {
    let tick = TICK.as_ms();
    let first = from.as_ms() / tick + 1;
    let end = to.as_ms().div_ceil(tick).max(first);
    let stride = usize::try_from((end - first).div_ceil(most.max(1) as u64)).unwrap_or(usize::MAX).max(1);
    // Sample backwards, so that any shorter step comes first.
    let backwards = (first..end).rev().step_by(stride).take(most).map(|n| Time::from_ms(n * tick));
    let mut ticks: Vec<Time> = backwards.collect();
    ticks.reverse();
    ticks
}

#[cfg(test)]
mod tests {
    use retryscope_core::model::{Scenario, gallery};
    use retryscope_core::sim::simulate;

    use super::*;
    use crate::tui::clock::next_stop;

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
        assert_eq!(ticks(Time::ZERO, Time::from_ms(86_400_000), 60).len(), 60);
        assert_eq!(ticks(Time::ZERO, Time::from_ms(86_400_000), 0).len(), 0);
    }
}
