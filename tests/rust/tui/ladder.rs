//! The released geometry of the horizontal timeline, which no screen draws any more.

use proptest::prelude::*;
use retryscope::model::{SimDuration, Time};
use retryscope::trace::{EventKind, Snapshot, Trace};
use retryscope::tui::view::ladder::axis::Axis;

use crate::support::generators::{run, sensible, times};
use crate::tui::paint::{at_end, open_at, presets_and_cases, sampled};

fn axis(trace: &Trace, columns: u16) -> Axis {
    Axis::of_runs(&[trace], trace.idle(), SimDuration::ZERO, columns)
}

/// Every gap between events, message, attempt, lookup and wait.
fn intervals(trace: &Trace) -> Vec<(Time, Time)> {
    let last = Snapshot::at(trace, trace.end());
    let gaps = trace.events().windows(2).map(|pair| (pair[0].at, pair[1].at));
    let messages = trace.messages().filter_map(|message| Some((message.sent_at, message.arrives_at()?)));
    let attempts = last.attempts().filter_map(|attempt| Some((attempt.started_at, attempt.ended?.0)));
    let lookups = last.lookups().filter_map(|lookup| Some((lookup.asked_at, lookup.ended?.0)));
    let waits = trace.events().iter().filter_map(|event| match event.what {
        EventKind::Paused { until } | EventKind::Began { until, .. } | EventKind::HarnessCrashed { until } => {
            Some((event.at, until))
        }
        _ => None,
    });
    let all = gaps.chain(messages).chain(attempts).chain(lookups).chain(waits);
    all.filter(|(_, until)| *until <= trace.end()).collect()
}

fn assert_in_order(trace: &Trace, columns: u16) {
    let axis = axis(trace, columns);
    let mut drawn: Vec<(SimDuration, u16)> = intervals(trace)
        .into_iter()
        .map(|(from, until)| (until - from, axis.column(until) - axis.column(from)))
        .collect();
    drawn.sort_unstable();
    let mut widest = (SimDuration::ZERO, 0);
    for (duration, width) in drawn {
        // Each end is rounded to a whole column.
        assert!(width + 1 >= widest.1, "in {columns} columns, {duration:?} gets {width}, but {widest:?}");
        if width > widest.1 {
            widest = (duration, width);
        }
    }
}

proptest! {
    #![proptest_config(times(300))]

    #[test]
    fn a_longer_interval_is_never_drawn_shorter(scenario in sensible(), columns in proptest::collection::vec(0..400_u16, 6)) {
        let trace = run(&scenario);
        for columns in columns.into_iter().chain([50, 70, 110]) {
            assert_in_order(&trace, columns);
        }
    }
}

#[test]
fn the_presets_and_cases_keep_these_rules() {
    for scenario in presets_and_cases() {
        let app = at_end(&scenario);
        for columns in sampled(0..200, 10) {
            assert_in_order(app.trace(), columns);
        }
    }
}

#[test]
fn the_wait_for_a_late_commit_is_the_widest_part_of_its_run() {
    let app = open_at("verify-then-retry", "late-commit", 92);
    for size in [(60, 24), (80, 24), (120, 40), (190, 55)] {
        let axis = axis(app.trace(), size.0 - 10);
        let width = |from: u64, until: u64| {
            axis.column(Time::from_ms(until * 1_000)) - axis.column(Time::from_ms(from * 1_000))
        };
        let [wait, timeout, lookup] = [width(39, 90), width(0, 30), width(31, 35)];
        assert!(wait > timeout && timeout > lookup, "{size:?}: {wait} {timeout} {lookup}");
    }
}
