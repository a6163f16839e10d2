//! The stage while the clock runs: something moves at every tick, the past stays in place, and the future is hidden.

use std::sync::LazyLock;
use std::time::Duration;

use regex_lite::Regex;
use retryscope::model::{Scenario, TICK, Time};
use retryscope::trace::world::Activity;
use retryscope::trace::{EventKind, Snapshot};
use retryscope_screen::app::App;
use retryscope_screen::runs::clock::next_stop;
use retryscope_screen::theme::Appearance;

use super::Stage;
use super::reader::Row;
use crate::tui::paint::{SIZE, open, open_at, presets_and_cases, press, sampled};

/// The stage at a stop of the clock, and at the next.
pub(super) struct Step {
    pub(super) from: Time,
    pub(super) before: Stage,
    pub(super) after: Stage,
}

impl Step {
    pub(super) fn new(app: &mut App, from: Time, size: (u16, u16)) -> Self {
        app.set_clock(from);
        let before = Stage::of(app, size);
        app.set_clock(next_stop(&[app.trace()], from));
        Self { from, before, after: Stage::of(app, size) }
    }

    fn assert_changes_something(&self) {
        let content = |stage: &Stage| {
            stage
                .rows
                .iter()
                .map(|row| [&row.agent, &row.in_flight, &row.ledger].map(String::clone))
                .collect::<Vec<_>>()
        };
        assert_ne!(content(&self.before), content(&self.after), "{}\n{}", self.before.screen, self.after.screen);
    }

    /// Checks that the rows above the clock keep their entries, and move only if the stage scrolls, all together.
    pub(super) fn assert_keeps_the_past(&self) {
        let Self { before, after, .. } = self;
        let past = &before.rows[..before.rows.iter().position(|row| row.is_now).unwrap_or(0)];
        let keeps = |old: &Row, new: &Row| {
            let entries = [(&old.agent, &new.agent), (&old.ledger, &new.ledger)];
            (old.at().is_none() || old.time == new.time)
                && entries.iter().all(|(old, new)| {
                    old.chars().all(|c| c == '┃') || old == new || (has_counter(old) && !new.is_empty())
                })
        };
        let has_moved_by = |rows: usize| past[rows..].iter().zip(&after.rows).all(|(old, new)| keeps(old, new));
        let mut distances = if after.has_scrolled() { 0..=past.len() } else { 0..=0 };
        assert!(distances.any(has_moved_by), "{}\n{}", before.screen, after.screen);
        assert_eq!(before.borders, after.borders, "{}\n{}", before.screen, after.screen);
    }
}

/// Whether an entry ends in a countdown, or in the time that the service has worked so far. Both change in place.
fn has_counter(entry: &str) -> bool {
    static COUNTER: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"\d (ms|s|min|h|days?)( left| so far)?$").expect("a pattern"));
    COUNTER.is_match(entry) && !["waits", "backs", "is down"].iter().any(|start| entry.starts_with(start))
}

/// The stops before the end of a run. Of a long wait, only the start, the middle and the end are included.
pub(crate) fn stops(app: &App) -> Vec<Time> {
    let trace = app.trace();
    let mut stops = Vec::new();
    for pair in trace.events().windows(2).filter(|pair| pair[0].at < pair[1].at) {
        let ticks = pair[0].at.as_ms() / TICK.as_ms() + 1..pair[1].at.as_ms().div_ceil(TICK.as_ms());
        let middle = ticks.start.midpoint(ticks.end);
        let chosen = [ticks.start, middle, ticks.end - 1].into_iter().filter(|tick| ticks.contains(tick));
        stops.push(pair[0].at);
        stops.extend(chosen.map(|tick| Time::from_ms(tick * TICK.as_ms())));
    }
    stops.dedup();
    stops
}

/// Checks that no time is later than the clock, except on the way to a deadline, and that no effect or report is early.
pub(super) fn assert_hides_the_future(app: &App, now: Time, stage: &Stage) {
    let trace = app.trace();
    let screen = &stage.screen;
    let world = Snapshot::at(trace, now);
    let deadlines: Vec<Time> = world.attempts().filter_map(|attempt| attempt.times_out_at).collect();
    for (at, row) in stage.rows.iter().filter_map(|row| Some((row.at()?, row))).filter(|(at, _)| *at > now) {
        // The second line of an entry can reach into that part of the axis.
        let has_entry = !row.ledger.is_empty() && row.effect_bars == 0;
        assert!(deadlines.iter().any(|deadline| at <= *deadline) && !has_entry, "{at} at {now}\n{screen}");
    }
    let entries = [stage.agent(), stage.in_flight(), stage.ledger()].concat().join(" ");
    for charge in &trace.ledger()[world.ledger.len()..] {
        let id = trace.effect_id(charge.id);
        assert!(entries.split(' ').all(|word| word != id), "{id} at {now}\n{screen}");
    }
    let has_reported = trace.during(Time::ZERO, now).iter().any(|event| matches!(event.what, EventKind::Reported(_)));
    assert!(has_reported || !entries.contains("completed"), "{screen}");
    assert!(!stage.goes_on_below(), "{screen}");
}

fn assert_steps(app: &mut App, stops: impl Iterator<Item = Time>, size: (u16, u16)) {
    for at in stops {
        let step = Step::new(app, at, size);
        // Between two operations, only the clock moves.
        let world = Snapshot::at(app.trace(), at);
        let is_idle = |agent| matches!(world.doing_of(agent), Activity::Nothing | Activity::Reported);
        if !world.wire.is_empty() || !app.trace().agents().all(is_idle) {
            step.assert_changes_something();
        }
        step.assert_keeps_the_past();
        assert_hides_the_future(app, step.from, &step.before);
    }
}

#[test]
fn every_tick_of_the_16_runs_changes_the_picture_keeps_the_past_and_hides_the_future() {
    for scenario in sampled(Scenario::presets(), 5) {
        let mut app = open(&scenario, Appearance::default());
        let ticks = (0..app.trace().end().as_ms()).step_by(1_000).map(Time::from_ms);
        let mut stops: Vec<Time> = stops(&app).into_iter().chain(sampled(ticks, 50)).collect();
        stops.sort_unstable();
        stops.dedup();
        for size in sampled([SIZE, (60, 18), (120, 40)], 3) {
            assert_steps(&mut app, stops.iter().copied(), size);
        }
    }
}

#[test]
fn so_does_every_step_of_an_incident() {
    for scenario in sampled(presets_and_cases().skip(16), 3) {
        let mut app = open(&scenario, Appearance::default());
        let stops = stops(&app);
        for size in sampled([SIZE, (60, 18), (120, 40)], 3) {
            assert_steps(&mut app, sampled(stops.iter().copied(), 3), size);
        }
    }
}

#[test]
fn a_timer_counts_down_to_its_deadline() {
    for (seconds, countdown) in [(0, "▰▰▰▰▰▰ 30 s"), (12, "▰▰▰▰▱▱ 18 s"), (29, "▰▱▱▱▱▱ 1 s"), (33, "▰▰▰▰▰▰ 28 s")]
    {
        let stage = Stage::of(&open_at("naive-retry", "lost-ack", seconds), SIZE);
        let attempt = stage.agent().into_iter().rfind(|entry| entry.starts_with("attempt "));
        assert!(attempt.is_some_and(|entry| entry.ends_with(countdown)), "{}", stage.screen);
    }
}

#[test]
fn a_delayed_message_creeps_down_its_lane() {
    let heads = [0, 15, 29, 40, 60, 85].map(|seconds| {
        let stage = Stage::of(&open_at("naive-retry", "late-commit", seconds), (120, 40));
        stage.rows.iter().position(|row| row.in_flight.contains('▼')).expect(&stage.screen)
    });
    assert!(heads.is_sorted_by(|upper, lower| upper < lower), "{heads:?}");
}

#[test]
fn arrows_grow_between_ticks_during_playback() {
    for (seconds, head) in [(0, '▶'), (1, '▶'), (2, '◀'), (3, '◀')] {
        let mut app = open_at("naive-retry", "none", seconds);
        let tick = app.clock_time();
        press(&mut app, "space");
        let mut lengths = Vec::new();
        while app.clock_time() == tick {
            let wait = app.time_to_next_advance().expect("playback");
            assert!(wait <= Duration::from_millis(50), "{wait:?} between frames");
            let arrow = Stage::of(&app, (120, 40)).rows.into_iter().find(|row| row.in_flight.contains(head));
            lengths.extend(arrow.map(|row| row.in_flight.chars().count()));
            app.advance(wait);
        }
        assert!(lengths.is_sorted(), "{lengths:?}");
        lengths.dedup();
        assert!(lengths.len() >= 4, "at {seconds} s: {lengths:?}");
    }
}

#[test]
fn a_message_that_is_called_lost_has_no_arrowhead() {
    let stage = Stage::of(&open_at("naive-retry", "lost-ack", 2), (120, 40));
    let row = stage.rows.iter().find(|row| row.in_flight.contains("lost")).expect("the response");
    assert!(row.in_flight.contains('×') && !row.in_flight.contains('◀'), "{}", stage.screen);
}

#[test]
fn the_agent_column_is_the_same_in_runs_that_the_agent_cannot_tell_apart() {
    for (faults, until) in
        [(["lost-ack", "late-commit"], 34), (["lost-ack", "lost-request"], 34), (["none", "redelivery"], 4)]
    {
        for second in sampled((0..=until).rev(), 2) {
            let [one, other] = faults.map(|fault| Stage::of(&open_at("naive-retry", fault, second), SIZE));
            assert!(one.agent()[0].contains("attempt 1"));
            // The deadline appears once the clock has left the rows of the events. A key may be on its arrow.
            let known = |stage: &Stage| {
                stage
                    .agent()
                    .into_iter()
                    .filter(|entry| entry != "◷ timeout")
                    .map(|entry| entry.replace(" no key", "").replace(['▰', '▱'], "").replace("  ", " "))
                    .collect::<Vec<_>>()
            };
            assert_eq!(known(&one), known(&other), "{}\n{}", one.screen, other.screen);
        }
    }
}
