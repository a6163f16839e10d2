//! Runs with several operations, in which a total or a replay could hide an error.

use proptest::prelude::*;
use ratatui::style::Color;
use retryscope::model::Time;
use retryscope_screen::app::App;
use retryscope_screen::theme::{Appearance, StyleRole};
use serde_json::{Value, json};

use crate::support::generators::times;
use crate::tui::paint::{SIZE, at_end, find, open_at, open_file, paint, press, screen, text};

fn second_invoice() -> Value {
    let args = json!({"customer": "acme", "amountCents": 4_900});
    json!([{"startsAt": "60s", "task": {"id": "invoice-8", "tool": "create_charge", "args": args}}])
}

fn colour_of(app: &App, words: &str) -> Color {
    let buffer = paint(app, SIZE);
    let shown = text(&buffer);
    // The caption may have the same words.
    let stage: Vec<&str> = shown.lines().map(|row| if row.contains('│') { row } else { "" }).collect();
    buffer[find(&stage.join("\n"), words)].fg
}

#[test]
fn a_replay_is_red_at_once_if_it_swallows_another_operation() {
    let file = json!({"strategy": {"key": "hashed"}, "fault": "none", "others": second_invoice()});
    let mut swallowed = open_file(&file.to_string());
    swallowed.set_clock(Time::from_ms(62_000));
    let mut retried = open_at("pinned-intent-key", "lost-ack", 35);

    for (app, role) in [(&mut swallowed, StyleRole::Bad), (&mut retried, StyleRole::Good)] {
        let expected = Appearance::default().style(role).fg.expect("a colour");
        assert_eq!([colour_of(app, "seen before"), colour_of(app, "no new charge")], [expected; 2]);
        press(app, "c");
        assert_eq!(colour_of(app, "seen"), expected, "{}", screen(app));
    }
}

#[test]
fn what_if_names_both_a_duplicate_and_a_missing_effect() {
    let (_, incident) = retryscope::model::gallery::cases().find(|(file, _)| file.starts_with("19-")).expect("a case");
    let mut app = at_end(&incident);
    press(&mut app, "x");
    let shown = text(&paint(&app, (120, 40)));
    assert!(shown.contains("too many, and 1 missing") && !shown.contains("2 for 2"), "{shown}");
    for neighbour in ["1 the agent restarts", "1 for 2 operations"] {
        assert!(shown.lines().any(|row| row.contains(neighbour) && row.contains("1 extra, 1 missing")), "{shown}");
    }
}

proptest! {
    #![proptest_config(times(100))]

    #[test]
    fn a_duplicate_never_makes_up_for_a_missing_effect(copies in 2..5_usize, size in (60..200_u16, 18..50_u16)) {
        let fault = json!([{"call": 1, "request": {"copies": copies, "apart": "1s"}}, {"call": 2, "request": "lose"}]);
        let file = json!({"strategy": {"key": "none", "maxAttempts": 1}, "fault": fault, "others": second_invoice()});
        let mut app = open_file(&file.to_string());
        let effects = app.trace().ledger().len();
        let forms = [", 1 missing".to_owned(), format!("{effects} / 0"), format!("{effects}/0")];

        for keys in ["End", "c"] {
            press(&mut app, keys);
            let shown = text(&paint(&app, size));
            prop_assert!(forms.iter().any(|form| shown.contains(form)), "{}", shown);
        }
    }
}

#[test]
fn the_status_names_the_operation_whose_report_differs_from_another() {
    let mut app =
        open_file(&json!({"strategy": "pinned-key", "fault": "none", "others": second_invoice()}).to_string());
    app.set_clock(Time::from_ms(61_000));
    let shown = screen(&app);
    let status = shown.lines().find(|row| row.contains("1 charge so far")).expect(&shown);
    assert!(status.contains("task-42 completed"), "{shown}");
}
