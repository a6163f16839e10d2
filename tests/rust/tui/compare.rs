//! The Compare screen.

mod fairness;
mod truth;

use insta::assert_snapshot;
use retryscope::model::strategy::Attempts;
use retryscope::model::{Fault, Scenario, Strategy, Text};
use retryscope::trace::Observed;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::theme::Appearance;

use crate::tui::paint::{self, at_end, open_at, paint, press, screen, secs, text};

#[test]
fn four_strategies_under_one_fault_at_the_same_clock() {
    let mut app = open_at("verify-then-retry", "late-commit", 37);
    press(&mut app, "c");
    assert_snapshot!("compare_midway", screen(&app));
    press(&mut app, "End");
    assert_snapshot!("compare_strategies", screen(&app));
    assert_snapshot!("compare_low", text(&paint(&app, (60, 18))));
    press(&mut app, "c");
    assert_snapshot!("compare_faults", screen(&app));
}

#[test]
fn every_comparison_of_the_16_runs_fits_whole() {
    for scenario in Scenario::presets() {
        let mut app = at_end(&scenario);
        for _ in ["by strategy", "by fault"] {
            press(&mut app, "c");
            let shown = screen(&app);
            assert!(shown.lines().any(|row| row.starts_with(" 00:00 ")), "{shown}");
            assert_eq!(shown.matches("Agent   Ledger").count(), 4, "{shown}");
        }
    }
}

#[test]
fn the_headline_names_the_runs_that_differ() {
    for (fault, keys, headline) in [
        ("none", "c", "Without a fault, all 4 runs end with exactly one charge."),
        ("lost-ack", "c", "Under lost-ack, only runs 2 and 4 end with exactly one charge."),
        ("late-commit", "c", r#"Under late-commit, only "pinned key" ends with exactly one charge."#),
        ("none", "c c", "This strategy goes wrong under lost-ack, late-commit and redelivery."),
        ("none", "4 c c", "All 4 runs end with exactly one charge."),
        ("late-commit", "c Home", "No run has a duplicate so far."),
        ("lost-ack", "c [", "2 of the 4 runs have a duplicate so far."),
    ] {
        let mut app = open_at("naive-retry", fault, 0);
        press(&mut app, keys);
        assert!(screen(&app).contains(headline), "{}", screen(&app));
    }
}

#[test]
fn compare_cycles_the_fault_and_opens_a_run() {
    let mut app = open_at("naive-retry", "lost-ack", 33);
    press(&mut app, "c ↓ ↓ f");
    let compare = app.comparison().expect("runs");
    assert_eq!((compare.runs.row, compare.base().fault), (2, 2), "the next fault keeps the selected run");
    press(&mut app, "4 Enter");
    assert_eq!((app.drawn_screen(), secs(&app)), (Screen::Run, 33));
    assert_eq!(app.trace().scenario().strategy.name.to_string(), "pinned-intent-key");
    assert_eq!(app.trace().scenario().fault.name.to_string(), "late-commit");
}

#[test]
fn a_recorded_run_is_compared_with_simulated_ones() {
    let mut trace = open_at("naive-retry", "lost-ack", 0).trace().clone();
    trace.observe(Observed::whole(Text::new("a file")));
    let mut app = App::showing(trace, LessonState::built_in(), Appearance::default());
    press(&mut app, "c");
    assert!(screen(&app).contains("4 strategies under lost-ack"), "{}", screen(&app));
    press(&mut app, "2 Enter");
    assert_eq!((app.drawn_screen(), app.is_observed()), (Screen::Run, false), "the simulated one of the same strategy");
    press(&mut app, "0");
    assert!(app.is_observed(), "and back");
}

#[test]
fn from_the_start_it_opens_at_the_end_and_esc_restores_the_clock() {
    // Faults end at 92 s, the strategies without a fault at 4 s.
    let mut app = open_at("naive-retry", "none", 0);
    for (keys, expected) in [("c", 4), ("c", 92), ("c", 4), ("Esc", 0), ("c c 3 Enter", 92), ("F F", 0)] {
        press(&mut app, keys);
        assert_eq!(secs(&app), expected, "{keys}");
    }
}

#[test]
fn playing_goes_to_the_end_of_the_longest_run() {
    let mut app = open_at("naive-retry", "none", 1);
    press(&mut app, "c c space");
    for _ in 0..2_000 {
        app.advance(std::time::Duration::from_millis(100));
    }
    assert!(!app.player().playing);
    assert_eq!(secs(&app), 92, "the end of the late commit, although the open run ends at 4 s");
    press(&mut app, "s");
    assert_eq!((app.drawn_screen(), secs(&app)), (Screen::Summary, 4));
}

#[test]
fn compare_scrolls_to_the_selected_run_and_counts_those_that_do_not_fit() {
    let strategy = Strategy { max_attempts: Attempts::new(7), ..Strategy::presets()[0].clone() };
    let mut app = paint::open(&Scenario::new(strategy, Fault::presets()[2].clone()), Appearance::default());
    press(&mut app, "c");
    let shown = text(&paint(&app, (60, 18)));
    assert!(shown.contains("[5 own") && shown.contains("Compare 4 of 5"), "{shown}");
    press(&mut app, "1");
    assert!(text(&paint(&app, (60, 18))).contains("[1 naive]"));
}

#[test]
fn the_divergence_is_not_mentioned_before_it_happens() {
    let mut app = open_at("verify-then-retry", "late-commit", 10);
    press(&mut app, "c");
    let shown = screen(&app);
    assert!(shown.contains("identical so far.") && !shown.contains("00:31"), "{shown}");
    press(&mut app, "End");
    assert!(screen(&app).contains("identical until 00:31."), "{}", screen(&app));
}
