//! The released step timer of [`Player`], which only users of the library start. At speed 4, one step of the clock is
//! due every 250 ms. The program itself plays a [schedule](crate::runs::schedule).

use std::time::Duration;

use retryscope_core::model::Time;

use super::Player;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct StepTimer {
    /// Wall time that has passed since the last step.
    since_step: Duration,
    animation: Option<Animation>,
}

impl StepTimer {
    pub(super) fn animation_speed(&self) -> Option<u32> {
        self.animation.map(|animation| animation.ticks_per_second)
    }
}

/// Playback up to a given time, with its own speed and a pause at each event. Only a user of the library starts an
/// animation, by calling [`Player::play_until`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Animation {
    until: Time,
    ticks_per_second: u32,
    event_pause: Duration,
    /// What is left of the current pause.
    pause_left: Duration,
}

impl Player {
    /// The lowest speed of an animation, in ticks per second.
    const ANIMATION_SPEED_MIN: u32 = 4;

    /// The time at which the current animation stops.
    pub(crate) fn animation_end(&self) -> Option<Time> {
        self.timer.animation.map(|animation| animation.until)
    }

    /// Starts an animation up to `until`, of at least 4 ticks per second, that waits for `event_pause` at each event.
    pub fn play_until(&mut self, until: Time, ticks_a_second: u64, event_pause: Duration) {
        let ticks_per_second = u32::try_from(ticks_a_second).unwrap_or(u32::MAX).max(Self::ANIMATION_SPEED_MIN);
        self.timer = StepTimer::default();
        self.playing = true;
        self.timer.animation = Some(Animation { until, ticks_per_second, event_pause, pause_left: Duration::ZERO });
    }

    /// Starts an animation's pause at an event. Returns `false` in normal playback, which does not pause.
    pub fn dwell(&mut self) -> bool {
        let Some(animation) = &mut self.timer.animation else { return false };
        animation.pause_left = animation.event_pause;
        true
    }

    /// The wall time until the next step is due. `None` while paused.
    pub fn wait(&self) -> Option<Duration> {
        let pause_left = self.timer.animation.map_or(Duration::ZERO, |animation| animation.pause_left);
        self.playing.then(|| pause_left + self.step_interval().saturating_sub(self.timer.since_step))
    }

    /// Adds elapsed wall time and returns the number of steps that are due.
    pub fn pass(&mut self, mut elapsed: Duration) -> u32 {
        if !self.playing {
            return 0;
        }
        // Time that an animation spends pausing at an event does not count towards the next step.
        if let Some(animation) = &mut self.timer.animation {
            let paused = elapsed.min(animation.pause_left);
            animation.pause_left -= paused;
            elapsed -= paused;
        }
        self.timer.since_step += elapsed;
        let mut steps = 0;
        while self.timer.since_step >= self.step_interval() {
            self.timer.since_step -= self.step_interval();
            steps += 1;
        }
        steps
    }

    fn step_interval(&self) -> Duration {
        Duration::from_secs(1) / self.speed()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn playback_takes_one_step_per_interval() {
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
