//! The pace of playback, as a pure function of runs and playing time.

use std::time::Duration;

use proptest::prelude::*;
use proptest::sample::{Index, select};
use retryscope::model::strategy::Attempts;
use retryscope::model::{Fault, Scenario, SimDuration, Strategy, Time};
use retryscope::trace::{EventKind, Trace};
use retryscope_screen::runs::pace::Pace;
use retryscope_screen::runs::schedule::{
    FRAME_INTERVAL, PlaybackPosition, PlaybackRange, PlaybackSchedule, SpeakerStop,
};

use crate::support::generators::{run, sensible, times};

/// Each pace, with the most that a run may take.
const LIMITS_MS: [(Pace, u64); 5] =
    [(Pace::RUN, 60_000), (Pace::PAGE, 14_000), (Pace::CHAT, 2_300), (Pace::SUMMARY, 7_500), (Pace::MOVE, 999)];

const fn ms(milliseconds: u64) -> Duration {
    Duration::from_millis(milliseconds)
}

const fn second(seconds: u64) -> Time {
    Time::from_ms(seconds * 1_000)
}

fn preset(strategy: &str, fault: &str) -> Scenario {
    Scenario::new(Strategy::preset(strategy).unwrap(), Fault::preset(fault).unwrap())
}

fn whole(trace: &Trace, pace: Pace) -> PlaybackSchedule {
    PlaybackSchedule::new(&[trace], pace, PlaybackRange::between(Time::ZERO, trace.end()))
}

/// What a player draws if it wakes only when the schedule tells it to.
fn drawn(schedule: &PlaybackSchedule) -> Vec<PlaybackPosition> {
    let times = std::iter::successors(Some(Duration::ZERO), |played| Some(*played + schedule.next_change(*played)?));
    times.map(|played| schedule.position(played)).collect()
}

/// The positions at which the caption changes, each of which must stay for a second.
fn readable_captions(schedule: &PlaybackSchedule) -> Vec<PlaybackPosition> {
    let mut changes = drawn(schedule);
    changes.dedup_by_key(|position| position.caption_event_time);
    // A run may start with a short pause before its first event.
    changes.retain(|position| position.caption_event_time.is_some() || !position.played.is_zero());
    assert!(changes.is_sorted_by(|one, next| one.played + ms(1_000) <= next.played), "{changes:?}");
    assert!(
        changes.iter().all(|position| position.caption_event_time <= Some(position.clock_time)),
        "a caption reveals the future"
    );
    changes
}

proptest! {
    #![proptest_config(times(200))]

    #[test]
    fn playback_shows_every_event_in_order_within_its_limit(scenario in sensible(), limit in select(LIMITS_MS.to_vec())) {
        let (pace, limit_ms) = limit;
        let trace = run(&scenario);
        let schedule = whole(&trace, pace);
        let positions = drawn(&schedule);

        prop_assert!(schedule.duration() <= ms(limit_ms));
        prop_assert!(positions.is_sorted_by_key(|position| (position.clock_time, position.exact_time)));
        prop_assert_eq!(schedule.position(Duration::MAX).clock_time, trace.end());
        for event in trace.events() {
            prop_assert!(positions.binary_search_by_key(&event.at, |position| position.clock_time).is_ok());
        }
        for pair in positions.windows(2) {
            prop_assert!(pair[0].exact_time == pair[1].exact_time || pair[1].played <= pair[0].played + FRAME_INTERVAL);
        }
    }

    #[test]
    fn a_caption_stays_for_a_second(scenario in sensible()) {
        readable_captions(&whole(&run(&scenario), Pace::RUN));
    }

    #[test]
    fn seeking_finds_the_first_playing_time_that_reaches_a_time(scenario in sensible(), thousandths in 0..=1_000_u64) {
        let trace = run(&scenario);
        let schedule = whole(&trace, Pace::RUN);
        let time = Time::from_ms(trace.end().as_ms() * thousandths / 1_000);
        let played = schedule.playing_time(time);
        prop_assert!(schedule.position(played).exact_time >= time);
        let earlier = played.checked_sub(Duration::from_nanos(1));
        prop_assert!(earlier.is_none_or(|earlier| schedule.position(earlier).exact_time < time));
    }

    #[test]
    fn nothing_beyond_a_stop_is_shown_until_it_is_passed(scenario in sensible(), index in any::<Index>()) {
        let trace = run(&scenario);
        let event = index.index(trace.event_count());
        let stop = SpeakerStop { at: trace.events()[event].at, event_limit: Some(event) };
        let span = PlaybackRange { stop: Some(stop), ..PlaybackRange::between(Time::ZERO, trace.end()) };
        let schedule = PlaybackSchedule::new(&[&trace], Pace::PAGE, span);
        let stop_playing_time = schedule.stop_playing_time().unwrap();

        prop_assert!(stop_playing_time < schedule.duration());
        prop_assert_eq!(schedule.position(stop_playing_time).clock_time, stop.at);
        for position in drawn(&schedule) {
            let is_held_back = position.exact_time < stop.at || position.event_limit == Some(event);
            prop_assert_eq!(is_held_back, position.played <= stop_playing_time);
        }
    }
}

#[test]
fn each_of_the_sixteen_runs_waits_for_the_captions_of_its_turning_points() {
    for trace in Scenario::presets().map(|scenario| run(&scenario)) {
        let schedule = whole(&trace, Pace::RUN);
        assert!(
            (ms(2_400)..=ms(24_000)).contains(&schedule.duration()),
            "{}: {:?}",
            trace.title(),
            schedule.duration()
        );
        let captions = readable_captions(&schedule);
        let is_turning_point = |what| {
            matches!(what, EventKind::AttemptStarted { .. } | EventKind::TimedOut { .. } | EventKind::Replayed { .. })
        };
        for event in trace.events().iter().filter(|event| is_turning_point(event.what)) {
            let is_shown =
                |shown: &PlaybackPosition| shown.caption_event_time == Some(event.at) && shown.exact_time == event.at;
            assert!(captions.iter().any(is_shown), "{}: {event:?}", trace.title());
            let held = schedule.next_change(schedule.playing_time(event.at));
            assert!(held >= Some(ms(1_700)), "{}: {event:?} is held for {held:?}", trace.title());
        }
    }
}

#[test]
fn a_late_request_leaves_and_lands_slowly_and_its_wait_is_eased() {
    let schedule = whole(&run(&preset("verify-then-retry", "late-commit")), Pace::RUN);
    let reaches = |seconds| schedule.playing_time(second(seconds));
    let takes = |from, to| reaches(to).saturating_sub(reaches(from));

    assert_eq!([takes(1, 2), takes(2, 30), takes(88, 90)], [ms(400), ms(2_400), ms(800)]);
    assert!(takes(2, 3) > takes(15, 16) * 2 && takes(29, 30) > takes(15, 16) * 2);
    let is_fast_forwarding = [1, 15, 32, 60, 89].map(|seconds| schedule.position(reaches(seconds)).is_fast_forwarding);
    assert_eq!(is_fast_forwarding, [false, true, false, true, false]);
    assert_eq!(schedule.next_change(reaches(90)), Some(ms(1_700)), "the duplicate is held, without any frames");
}

#[test]
fn the_rhythm_does_not_give_away_a_hidden_pane() {
    let until_timeout = |fault, holds_only_at_agent_events| {
        let span = PlaybackRange { holds_only_at_agent_events, ..PlaybackRange::between(Time::ZERO, second(30)) };
        drawn(&PlaybackSchedule::new(&[&run(&preset("naive-retry", fault))], Pace::PAGE, span))
    };
    for fault in ["lost-request", "late-commit"] {
        assert_eq!(until_timeout(fault, true), until_timeout("lost-ack", true));
        assert_ne!(until_timeout(fault, false), until_timeout("lost-ack", false));
    }
}

#[test]
fn a_thousand_attempts_take_a_minute_and_skip_captions() {
    let mut scenario = preset("naive-retry", "none");
    scenario.strategy.max_attempts = Attempts::new(1_000);
    scenario.strategy.timeout = SimDuration::secs(1);
    let schedule = whole(&run(&scenario), Pace::RUN);
    assert!((ms(59_999)..=ms(60_000)).contains(&schedule.duration()));
    assert!(readable_captions(&schedule).len() > 50);
}

#[test]
fn the_opening_page_and_the_summary_take_their_planned_time() {
    let opening = whole(&run(&preset("naive-retry", "lost-ack")), Pace::CHAT);
    assert!(opening.duration().abs_diff(ms(2_300)) < ms(1), "{:?}", opening.duration());

    let runs: Vec<Trace> = Scenario::presets().map(|scenario| run(&scenario)).collect();
    let summary =
        PlaybackSchedule::new(&Vec::from_iter(&runs), Pace::SUMMARY, PlaybackRange::between(Time::ZERO, second(92)));
    assert!(summary.duration().abs_diff(ms(7_500)) < ms(1), "{:?}", summary.duration());
}
