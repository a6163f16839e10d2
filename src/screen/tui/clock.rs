//! The clock's stops: every whole tick and the time of every event.
//!
//! Both directions use the same stops, so a step back exactly undoes a step forward.

use std::time::Duration;

use super::choice::{StepDirection, clamped_step};
use crate::model::{TICK, Time};
use crate::trace::Trace;

/// Round durations for axis labels, in milliseconds.
pub const ROUND: [u64; 20] = [
    100, 200, 500, 1_000, 2_000, 5_000, 10_000, 15_000, 30_000, 60_000, 120_000, 300_000, 600_000, 900_000, 1_800_000,
    3_600_000, 7_200_000, 14_400_000, 43_200_000, 86_400_000,
];

pub fn end(runs: &[&Trace]) -> Time {
    runs.iter().map(|trace| trace.end()).max().unwrap_or_default()
}

pub fn next_event(runs: &[&Trace], at: Time) -> Option<Time> {
    runs.iter().filter_map(|trace| trace.next_event(at)).min()
}

pub fn event_before(runs: &[&Trace], at: Time) -> Option<Time> {
    runs.iter().filter_map(|trace| trace.event_before(at)).max()
}

/// The stop after `at`: the next tick, an event if one comes sooner, the end at the latest.
pub fn next_stop(runs: &[&Trace], at: Time) -> Time {
    let tick = Time::from_ms((at.as_ms() / TICK.as_ms() + 1) * TICK.as_ms());
    let end = end(runs);
    next_event(runs, at).unwrap_or(end).min(tick).min(end).max(at.min(end))
}

/// The stop before `at`: the tick before, or an event if one comes later.
pub fn stop_before(runs: &[&Trace], at: Time) -> Time {
    let tick = Time::from_ms(at.as_ms().saturating_sub(1) / TICK.as_ms() * TICK.as_ms());
    event_before(runs, at).unwrap_or(Time::ZERO).max(tick)
}

/// Converts wall time into clock steps during playback.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Player {
    pub playing: bool,
    speed: usize,
    accumulated: Duration,
    autoplay: Option<Autoplay>,
}

/// Automatic playback up to a given time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Autoplay {
    until: Time,
    /// In ticks per second.
    speed: u32,
    /// The pause at each event.
    event_pause: Duration,
    left: Duration,
}

impl Default for Player {
    /// Paused, at 4 ticks per second.
    fn default() -> Self {
        Self { playing: false, speed: 2, accumulated: Duration::ZERO, autoplay: None }
    }
}

impl Player {
    /// The speeds, in ticks per second.
    pub const SPEEDS: [u32; 6] = [1, 2, 4, 8, 16, 32];

    pub fn speed(&self) -> u32 {
        self.autoplay.map_or(Self::SPEEDS[self.speed], |autoplay| autoplay.speed)
    }

    /// The time at which automatic playback stops.
    pub fn until(&self) -> Option<Time> {
        self.autoplay.map(|autoplay| autoplay.until)
    }

    /// Plays up to `until` at the given speed, but at least 4 ticks per second, pausing for `dwells` at each event.
    pub fn play_until(&mut self, until: Time, ticks_a_second: u64, event_pause: Duration) {
        let speed = u32::try_from(ticks_a_second).unwrap_or(u32::MAX).max(4);
        let autoplay = Some(Autoplay { until, speed, event_pause, left: Duration::ZERO });
        *self = Self { playing: true, accumulated: Duration::ZERO, autoplay, ..*self };
    }

    /// Starts the pause at an event. Returns false in normal playback, which does not pause.
    pub fn dwell(&mut self) -> bool {
        self.autoplay.iter_mut().for_each(|autoplay| autoplay.left = autoplay.event_pause);
        self.autoplay.is_some()
    }

    pub fn turn_speed(&mut self, way: StepDirection) {
        self.speed = clamped_step(self.speed, Self::SPEEDS.len(), way);
    }

    pub fn toggle(&mut self) {
        *self = Self { playing: !self.playing, accumulated: Duration::ZERO, autoplay: None, ..*self };
    }

    pub fn pause(&mut self) {
        *self = Self { playing: false, accumulated: Duration::ZERO, autoplay: None, ..*self };
    }

    pub fn wait(&self) -> Option<Duration> {
        let left = self.autoplay.map_or(Duration::ZERO, |autoplay| autoplay.left);
        self.playing.then(|| left + self.step().saturating_sub(self.accumulated))
    }

    /// Adds elapsed wall time and returns the number of steps due.
    pub fn pass(&mut self, elapsed: Duration) -> u32 {
        if !self.playing {
            return 0;
        }
        self.accumulated += elapsed;
        if let Some(autoplay) = &mut self.autoplay {
            let paused = elapsed.min(autoplay.left);
            autoplay.left -= paused;
            self.accumulated -= paused;
        }
        let mut due = 0;
        while self.accumulated >= self.step() {
            self.accumulated -= self.step();
            due += 1;
        }
        due
    }

    fn step(&self) -> Duration {
        Duration::from_secs(1) / self.speed()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{Scenario, SimDuration};
    use crate::sim::simulate;

    fn traces() -> Vec<Trace> {
        let odd = |mut scenario: Scenario| {
            scenario.network.latency = SimDuration::ms(730);
            simulate(&scenario).unwrap()
        };
        Scenario::presets().map(|scenario| simulate(&scenario).unwrap()).chain(Scenario::presets().map(odd)).collect()
    }

    #[test]
    fn every_step_forward_is_undone_by_a_step_back_and_steps_over_no_event() {
        for trace in traces() {
            let next = |at: &Time| Some(next_stop(&[&trace], *at)).filter(|next| next > at);
            let stops: Vec<Time> = std::iter::successors(Some(Time::ZERO), next).collect();
            for pair in stops.windows(2) {
                assert!(pair[1] - pair[0] <= TICK);
                assert_eq!(stop_before(&[&trace], pair[1]), pair[0], "back from {}", pair[1]);
            }
            assert_eq!((stop_before(&[&trace], Time::ZERO), stops.last()), (Time::ZERO, Some(&trace.end())));
            assert!(trace.events().iter().all(|event| stops.contains(&event.at)));
        }
    }

    #[test]
    fn playing_owes_a_step_for_each_part_of_a_second() {
        let mut player = Player::default();
        player.toggle();
        assert_eq!(player.wait(), Some(Duration::from_millis(250)));
        assert_eq!(player.pass(Duration::from_millis(200)), 0);
        assert_eq!(player.wait(), Some(Duration::from_millis(50)));
        assert_eq!(player.pass(Duration::from_millis(300)), 2);
        player.pause();
        assert_eq!((player.pass(Duration::from_secs(9)), player.wait()), (0, None));
    }
}
