//! The narrow stages of generated scenarios, read back from the screen and compared with their traces.

use proptest::prelude::*;
use proptest::sample::{Index, select};
use ratatui::buffer::Buffer;
use retryscope::model::Time;
use retryscope::trace::{EventKind, Trace};
use retryscope_screen::app::App;
use retryscope_screen::theme::Appearance;
use serde_json::json;

use crate::support::generators::{sensible, times};
use crate::tui::paint::{open, open_file, paint, part_of_row, press_unchecked, row, text};
use crate::tui::stage::time_in;

/// The rows of one narrow stage, each with the second that the axis gives it. A view may begin with rows that have
/// none.
type Rows = Vec<(Option<u64>, String)>;

fn second(at: Time) -> u64 {
    at.as_ms() / 1_000
}

/// Reads each run's rows, and checks its borders.
fn read(buffer: &Buffer) -> Vec<Rows> {
    let Some(top) = (0..buffer.area.height).find(|y| row(buffer, *y).contains('╭')) else { return Vec::new() };
    let columns_of = |symbol| (0..buffer.area.width).filter(move |x| buffer[(*x, top)].symbol() == symbol);
    let boxes: Vec<(u16, u16)> = columns_of("╭").zip(columns_of("╮")).collect();
    let first = boxes[0].0;
    let mut runs = vec![Rows::new(); boxes.len()];
    let mut time = None;
    for y in (top + 2..).take_while(|y| buffer[(first, *y)].symbol() != "╰") {
        let axis = part_of_row(buffer, y, first.saturating_sub(16)..first);
        let shown = axis.split([' ', '│']).rfind(|word| !word.is_empty());
        time = shown.and_then(time_in).map(second).or(time);
        for (rows, (left, right)) in runs.iter_mut().zip(&boxes) {
            // The first border is the axis.
            let is_border = |x: u16| if x == first { "│┃┊●" } else { "│" }.contains(buffer[(x, y)].symbol());
            assert!(is_border(*left) && is_border(*right), "{}", text(buffer));
            rows.push((time, part_of_row(buffer, y, left + 1..*right).replace('▌', " ")));
        }
    }
    runs
}

fn assert_true(rows: &Rows, trace: &Trace, now: Time, screen: &str) {
    for (time, words) in rows {
        let Some(time) = time else { continue };
        assert!(*time <= second(now), "{screen}");
        let mut events = trace.during(Time::from_ms(time * 1_000), Time::from_ms(time * 1_000 + 999).min(now)).iter();
        let entry = words.split_whitespace().find(|word| word.starts_with("ch_")).filter(|_| !words.contains("finds"));
        if let Some(id) = entry.filter(|id| !id.ends_with('…')) {
            let is_commit = |what| match what {
                EventKind::Committed { charge, .. } | EventKind::ChargeExisted { charge } => {
                    trace.effect_id(charge) == id
                }
                _ => false,
            };
            assert!(events.any(|event| is_commit(event.what)), "{id} at {time} s\n{screen}");
        } else if words.contains("timed out") {
            let is_timeout = |what| matches!(what, EventKind::TimedOut { .. } | EventKind::LookupTimedOut { .. });
            assert!(events.any(|event| is_timeout(event.what)), "{words} at {time} s\n{screen}");
        } else if words.contains("completed") {
            assert!(events.any(|event| matches!(event.what, EventKind::Reported(_))), "{words} at {time} s\n{screen}");
        }
    }
}

/// Checks that every narrow stage has words or a message in flight. The bar of an effect alone is not enough.
fn assert_no_empty_column(app: &App, size: (u16, u16)) {
    let buffer = paint(app, size);
    for rows in read(&buffer) {
        assert!(rows.iter().any(|(_, words)| !words.trim().is_empty()), "{}", text(&buffer));
    }
}

#[test]
fn a_run_that_has_scrolled_out_of_view_says_when_it_ended() {
    for attempts in [8, 100] {
        let strategy = json!({"key": "none", "maxAttempts": attempts});
        let file = json!({"strategy": strategy, "fault": "none", "contract": {"processing": "40s"}});
        let mut app = open_file(&file.to_string());
        press_unchecked(&mut app, "c End");
        for size in [(60, 18), (80, 24), (120, 24)] {
            assert_no_empty_column(&app, size);
        }

        let shown = text(&paint(&app, (120, 24)));
        let note = shown.lines().find(|row| row.contains("▲ ended at")).expect("a note");
        assert!(note.matches('▌').count() >= 4, "the bars of the effects stay\n{shown}");
        assert!(shown.contains(&format!(" {} ", app.visible_runs()[0].end())), "{shown}");
    }
}

proptest! {
    #![proptest_config(times(200))]

    #[test]
    fn no_finished_column_is_empty(
        scenario in sensible().boxed(),
        keys in select(vec!["c End", "c c End", "x"]),
        size in prop_oneof![Just((80, 24)), (60..170_u16, 18..40_u16)],
    ) {
        let mut app = open(&scenario, Appearance::default());
        press_unchecked(&mut app, keys);
        assert_no_empty_column(&app, size);
    }

    #[test]
    fn every_entry_is_on_the_row_of_its_time(
        scenario in sensible().boxed(),
        keys in select(vec!["c", "c c", "x"]),
        steps in any::<Index>(),
        size in prop_oneof![Just((80, 24)), Just((120, 40)), (85..170_u16, 18..50_u16)],
    ) {
        let mut app = open(&scenario, Appearance::default());
        press_unchecked(&mut app, keys);
        press_unchecked(&mut app, &"[ ".repeat(steps.index(12)));
        let buffer = paint(&app, size);
        let runs = read(&buffer);
        let traces = app.visible_runs();
        // What if may show only its list. Such a case is replaced, and does not count.
        prop_assume!(keys != "x" || !runs.is_empty());
        // If it has room for one run, that is the changed run, which comes last.
        prop_assert!(keys == "x" || (traces.len() > 1 && runs.len() == traces.len()), "{}", text(&buffer));
        for (rows, trace) in runs.iter().rev().zip(traces.into_iter().rev()) {
            assert_true(rows, trace, app.clock_time(), &text(&buffer));
        }
    }
}

#[test]
fn every_effect_of_the_16_runs_is_drawn_once() {
    for scenario in retryscope::model::Scenario::presets() {
        let mut app = open(&scenario, Appearance::default());
        for _ in ["by strategy", "by fault"] {
            press_unchecked(&mut app, "c");
            let buffer = paint(&app, (80, 24));
            let runs = read(&buffer);
            assert_eq!(runs.len(), 4);
            for (rows, trace) in runs.iter().zip(app.visible_runs()) {
                assert_true(rows, trace, app.clock_time(), &text(&buffer));
                let drawn = rows.iter().filter(|(_, words)| words.contains("▶ ch_")).count();
                assert_eq!(drawn, trace.ledger().len(), "{}", text(&buffer));
            }
        }
    }
}
