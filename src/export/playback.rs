//! Samples a schedule into the frames of an export, which therefore has the same pace as the terminal.
//!
//! A `PlaybackSchedule` maps *playing time*, the real time since playback began, to simulated time. Messages cross
//! slowly, and waits are fast-forwarded.
//!
//! There is a frame at each of the schedule's *boundaries*, where a movement, a wait or a caption starts. More frames
//! fill the gaps evenly. If a message moves from 0 to 200 ms of playing time, the frames are at 0, 67, 133 and 200 ms.

use std::time::Duration;

use retryscope_core::model::Time;
use retryscope_core::trace::Trace;
use retryscope_screen::app::App;
use retryscope_screen::runs::pace::Pace;
use retryscope_screen::runs::schedule::{PlaybackPosition, PlaybackRange, PlaybackSchedule, event_times};
use retryscope_screen::theme::StyleRole;

use super::stops::{STOPS_MAX as REQUIRED_FRAMES_MAX, stops as event_and_tick_times, with_ticks};

/// The longest time between two frames while a message moves. Every frame adds to the file's size.
const INTERVAL: Duration = Duration::from_millis(75);
/// The longest time between two frames during a wait, in which little moves.
const FAST_FORWARD_INTERVAL: Duration = Duration::from_millis(170);
/// A lesson page has a frame for each tick of a wait of up to two minutes. A longer wait is sampled evenly.
const PAGE_TICKS_PER_WAIT_MAX: usize = 120;

#[derive(Clone, Copy, Debug)]
pub(super) struct Frame {
    pub(super) position: PlaybackPosition,
    /// Whether stepping skips the frame. A step lands on the first frame that shows all that happens at an event or a
    /// [tick](super::stops).
    pub(super) is_between_ticks: bool,
    /// Whether a lesson page waits here for the speaker.
    pub(super) waits_for_speaker: bool,
    /// Whether a step by event lands here, on a lesson page.
    pub(super) is_page_event: bool,
    /// Only for a frame before its page's start: the playing time that remains until that start.
    pub(super) before_start: Option<Duration>,
}

impl Frame {
    /// The playing time at which the frame appears.
    pub(super) fn start_ms(self) -> u32 {
        u32::try_from(self.position.played.as_millis()).unwrap_or(u32::MAX)
    }

    pub(super) const fn is_last(self) -> bool {
        self.position.remaining.is_zero()
    }

    /// Makes the app draw this frame. The last frame ends playback, and shows the finished run.
    pub(super) fn show(self, app: &mut App) {
        if self.is_last() {
            app.show_position(None);
            app.set_clock(self.position.clock_time);
        } else {
            app.show_position(Some(self.position));
        }
    }
}

/// Moves the app's clock to `at`, and returns the caption of a run that is paused there.
pub(super) fn caption_at(app: &mut App, at: Time) -> (StyleRole, String) {
    app.show_position(None);
    app.set_clock(at);
    app.caption_text()
}

/// Which ticks of a wait get a frame.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Ticks {
    /// Each tick of a short wait, and some of a long one, so that a reader can step through the run.
    ForStepping,
    /// Only as many as smooth playback needs.
    ForPlayback,
}

/// The frames of a whole run, at the pace of the run screen. Fails if the run has too many events.
pub(super) fn run_frames(trace: &Trace, ticks: Ticks) -> Result<Vec<Frame>, String> {
    // This also checks the number of events, so it is needed for `Ticks::ForPlayback` too.
    let clock_times = event_and_tick_times(trace)?;
    let schedule = PlaybackSchedule::new(&[trace], Pace::RUN, PlaybackRange::between(Time::ZERO, trace.end()));
    let mut required: Vec<Duration> = schedule.boundaries().collect();
    if ticks == Ticks::ForStepping {
        required.extend(clock_times.into_iter().map(|at| schedule.playing_time(at)));
    }
    Ok(sample(&schedule, required))
}

/// The frames that a lesson page plays, which include its ticks. If its runs have too many events, the frames are
/// evenly spaced.
pub(super) fn page_frames(runs: &[&Trace], schedule: &PlaybackSchedule) -> Vec<Frame> {
    let range = schedule.range();
    let event_times = event_times(runs, PlaybackRange { start: Time::ZERO, ..range });
    let mut required: Vec<Duration> = schedule.boundaries().collect();
    if required.len().max(event_times.len()) > REQUIRED_FRAMES_MAX {
        required.clear();
    } else {
        let clock_times = with_ticks(&event_times, PAGE_TICKS_PER_WAIT_MAX);
        required.extend(clock_times.into_iter().filter(|at| *at > range.start).map(|at| schedule.playing_time(at)));
    }

    let mut frames = sample(schedule, required);
    let mut passed_events = event_times.partition_point(|at| *at < range.start);
    for frame in frames.iter_mut().filter(|frame| !frame.is_between_ticks) {
        let reached_events = event_times.partition_point(|at| *at <= frame.position.clock_time);
        frame.is_page_event = reached_events > passed_events;
        passed_events = reached_events;
    }
    frames
}

/// The frames from 00:00 up to the start of a page that continues an earlier one. A reader reaches them only by going
/// back in time, so there are none between the ticks.
pub(super) fn frames_before_page(runs: &[&Trace], page: PlaybackRange) -> Vec<Frame> {
    let range = PlaybackRange { start: Time::ZERO, end: page.start, stop: None, ..page };
    let frames = page_frames(runs, &PlaybackSchedule::new(runs, Pace::PAGE, range));
    let ticks = frames.into_iter().filter(|frame| !frame.is_between_ticks && frame.position.clock_time < page.start);
    ticks.map(|frame| Frame { before_start: Some(frame.position.remaining), ..frame }).collect()
}

/// The frames at the `required` playing times, and enough between them for smooth motion.
fn sample(schedule: &PlaybackSchedule, mut required: Vec<Duration>) -> Vec<Frame> {
    let speaker_pause_at = schedule.stop_playing_time();
    required.extend([Duration::ZERO, schedule.duration()].into_iter().chain(speaker_pause_at));
    required.sort_unstable();
    required.dedup();
    let gaps = required.iter().zip(&required[1..]);
    let times = gaps.flat_map(|(start, end)| evenly_spaced(schedule, *start, *end));

    let mut frames: Vec<Frame> = Vec::new();
    for played in times.chain([schedule.duration()]) {
        let position = schedule.position(played);
        let previous = frames.last().map(|frame| frame.position);
        // A stop between two events of one instant shows only a part of that instant.
        let repeats_time = previous
            .is_some_and(|previous| previous.clock_time == position.clock_time && previous.event_limit.is_none());
        let frame = Frame {
            position,
            is_between_ticks: repeats_time || position.event_limit.is_some(),
            waits_for_speaker: speaker_pause_at == Some(played),
            is_page_event: false,
            before_start: None,
        };
        let is_repeat = previous.is_some_and(|previous| schedule.looks_the_same(previous, position));
        if !is_repeat || frame.waits_for_speaker || frame.is_last() {
            frames.push(frame);
        }
    }
    frames
}

/// The playing times of the frames from `start` up to, but not including, `end`.
fn evenly_spaced(schedule: &PlaybackSchedule, start: Duration, end: Duration) -> impl Iterator<Item = Duration> {
    let length = end.saturating_sub(start);
    let interval = if schedule.position(start).is_fast_forwarding { FAST_FORWARD_INTERVAL } else { INTERVAL };
    let count = u32::try_from(length.as_millis().div_ceil(interval.as_millis())).unwrap_or(u32::MAX).max(1);
    (0..count).map(move |index| start + length * index / count)
}

#[cfg(test)]
mod tests {
    use retryscope_core::model::{Scenario, gallery};
    use retryscope_core::sim::simulate;

    use super::*;

    #[test]
    fn every_event_has_a_frame_and_time_never_runs_backwards() {
        for scenario in Scenario::presets().chain(gallery::cases().map(|(_, scenario)| scenario)) {
            let trace = simulate(&scenario).unwrap();
            let frames = run_frames(&trace, Ticks::ForPlayback).unwrap();
            let times: Vec<Time> = frames.iter().map(|frame| frame.position.exact_time).collect();
            assert!(trace.events().iter().all(|event| times.contains(&event.at)), "{}", trace.title());
            assert!(times.is_sorted() && frames.is_sorted_by_key(|frame| frame.start_ms()), "{}", trace.title());
            assert!(frames.len() <= REQUIRED_FRAMES_MAX);
        }
    }
}
