//! The changes to one message.

use insta::assert_snapshot;
use retryscope::model::Scenario;
use retryscope_screen::app::Screen;
use retryscope_screen::theme::Appearance;

use crate::tui::paint::{self, at_end, open_at, paint, press, press_unchecked, screen, secs, text};

#[test]
fn the_selected_option_is_shown_beside_the_original_run() {
    let mut app = open_at("verify-then-retry", "late-commit", 10);
    press(&mut app, "x Tab");
    assert_snapshot!("what_if", screen(&app));
    press(&mut app, "↓");
    assert_snapshot!("what_if_changed", screen(&app));
    assert_snapshot!("what_if_low", text(&paint(&app, (60, 18))));
}

#[test]
fn options_that_change_the_outcome_come_first_and_their_absence_is_stated() {
    for scenario in Scenario::presets() {
        let mut app = at_end(&scenario);
        press(&mut app, "x Tab");
        let messages = app.trace().messages().len();
        for _ in 0..messages {
            let own = app.trace().tally();
            let options = app.message_faults().expect("it is open").alternatives.as_ref().expect("options");
            let is_same: Vec<bool> = options
                .iter()
                .map(|option| {
                    option.tally.charges == own.charges
                        && option.tally.reports_per_agent(&scenario) == own.reports_per_agent(&scenario)
                })
                .collect();
            let shown = screen(&app);
            assert!(is_same.is_sorted(), "{shown}");
            assert_eq!(shown.contains("None of these options for"), !is_same.contains(&false), "{shown}");
            press_unchecked(&mut app, "Tab");
        }
    }
}

#[test]
fn at_the_end_it_starts_with_the_message_that_the_fault_hit() {
    for (fault, message) in [("late-commit", "request 1"), ("lost-ack", "response 1"), ("none", "request 1")] {
        let mut app = open_at("naive-retry", fault, 92);
        press(&mut app, "x Tab");
        assert!(screen(&app).contains(&format!("What if {message}…")), "{}", screen(&app));
    }
}

#[test]
fn an_option_can_be_opened_and_closed() {
    let mut app = open_at("naive-retry", "late-commit", 32);
    press(&mut app, "x Tab Tab");
    let asked = screen(&app);
    press(&mut app, "Enter");
    assert_eq!((secs(&app), app.drawn_screen(), app.trace().tally().charges), (0, Screen::Run, 3));
    // A nested What if does not replace the outer one.
    press(&mut app, "x Tab ↓ Enter Esc Esc Esc");
    assert_eq!((screen(&app), app.trace().tally().charges), (asked, 2));
    press(&mut app, "Esc");
    assert_eq!((secs(&app), app.drawn_screen()), (32, Screen::Run));
}

#[test]
fn the_original_and_the_changed_run_share_the_clock() {
    let mut app = open_at("verify-then-retry", "late-commit", 1);
    press(&mut app, "x Tab Home → →");
    assert_eq!(secs(&app), 2);
    assert!(screen(&app).contains("the runs are identical until 00:02."), "{}", screen(&app));
    // The clock stops at the events of both runs: a response at 4 s and a timeout at 30 s.
    press(&mut app, "]");
    assert_eq!(secs(&app), 4);
    press(&mut app, "]");
    assert_eq!(secs(&app), 30);
    press(&mut app, "[ Esc");
    assert_eq!((secs(&app), app.drawn_screen()), (1, Screen::Run), "the run keeps its own clock");
}

#[test]
fn what_if_covers_lookups_and_leaves_the_clock_as_it_was() {
    let mut app = open_at("verify-then-retry", "lost-ack", 32);
    press(&mut app, "x Tab");
    let text = screen(&app);
    assert!(text.contains("What if lookup 1") && text.contains("loses its response"), "{text}");
    for keys in ["Esc", "x x", "x Tab Enter Esc Esc", "x s s Esc"] {
        press(&mut app, keys);
        assert_eq!((secs(&app), app.drawn_screen()), (32, Screen::Run), "{keys}: as if it had not been asked");
    }
}

#[test]
fn tab_reaches_every_message_at_any_time_and_then_returns_to_the_questions() {
    for (start, key) in [(0, "Tab"), (0, "BackTab"), (31, "Tab"), (35, "BackTab")] {
        let mut app = open_at("pinned-intent-key", "lost-ack", start);
        press(&mut app, "x");
        let list = screen(&app);
        let mut reached = Vec::new();
        for _ in 0..4 {
            press(&mut app, key);
            reached.push(app.message_faults().expect("a message").message);
        }
        reached.sort_unstable();
        assert_eq!(reached, [0, 1, 2, 3], "{key} at {start} s");
        press(&mut app, key);
        assert_eq!(screen(&app), list);
    }
}

#[test]
fn what_if_works_without_latency() {
    let file = r#"{"strategy": "naive-retry", "fault": "none", "network": {"latency": "0s"}}"#;
    let mut app = paint::open(&Scenario::from_json(file).expect("a scenario"), Appearance::default());
    press(&mut app, "x Tab");
    assert!(screen(&app).contains("the ledger holds 2 charges instead of 1"), "{}", screen(&app));
}
