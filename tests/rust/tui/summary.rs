//! The summary and the contract selector.

use std::collections::BTreeSet;

use insta::assert_snapshot;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::{Color, Modifier};
use retryscope::model::by_name::Preset;
use retryscope::model::{Contract, Strategy, Time, json};
use retryscope::trace::OutcomeKind;
use retryscope_core::recipe;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::theme::Appearance;

use crate::tui::paint::{SIZE, app, open, opened, paint, press, press_unchecked, row, sampled, screen, text, words};
use crate::tui::sizes::SIZES;

/// The summary's rows from the contract down.
fn contract_rows(app: &App) -> String {
    let screen = paint(app, SIZE);
    let from = (0..SIZE.1).find(|y| row(&screen, *y).contains("Service ")).expect("a contract");
    (from..SIZE.1 - 1).map(|y| row(&screen, y)).collect::<Vec<_>>().join("\n")
}

#[test]
fn one_key_switches_to_a_service_that_ignores_keys() {
    let mut app = opened();
    press(&mut app, "s P P");
    assert_snapshot!(screen(&app));
    assert_eq!(app.trace().scenario().contract.name.as_str(), "github-create-issue");
    press(&mut app, "0");
    assert!(app.grid().has_own_contract());
    press(&mut app, "p");
    assert_snapshot!(contract_rows(&app), @r"
    Service 2 of 14: stripe-v1. A known idempotency key is replayed, or refused if
    arguments differ; keys are kept for 24 h; errors are stored too.
    Retrieved 2026-12-25 from https://docs.stripe.com/api/idempotent_requests
    Not documented: how soon after 24 h a key is pruned (assumed: immediately).
    The same idempotency key reused for another amount: refused, idempotency key
    reused with different parameters.
    ");
}

/// The last line describes how each contract handles a reused key.
#[test]
fn contracts_cycle_in_both_directions() {
    let mut app = opened();
    press(&mut app, "s");
    let mut names = Vec::new();
    let mut expected = BTreeSet::new();
    for _ in 0..Contract::names().len() {
        names.push(app.grid().base.contract.name.to_string());
        let shown = text(&paint(&app, (120, 40)));
        let reuse = shown.lines().find(|row| row.starts_with(" The same idempotency key"));
        assert_eq!(reuse.is_none(), app.grid().has_own_contract(), "{shown}");
        expected.extend(reuse.map(str::to_owned));
        press(&mut app, "p");
    }
    assert_eq!(names, Contract::names());
    assert!(app.grid().has_own_contract());
    for name in names.iter().rev() {
        press(&mut app, "P");
        assert_eq!(app.grid().base.contract.name.as_str(), name);
    }
    let does = [
        "the first response is replayed, and nothing is charged.",
        "charged again.",
        "refused, idempotency key reused with different parameters.",
    ];
    assert_eq!(
        expected,
        does.map(|does| format!(" The same idempotency key reused for another amount: {does}")).into()
    );
}

#[test]
fn switching_contract_keeps_the_clock() {
    let mut app = app("pinned-intent-key", "lost-ack", Appearance::default());
    app.set_clock(Time::from_ms(33_000));
    press(&mut app, "P P");
    assert_eq!(app.clock_time(), Time::from_ms(33_000));
    let shown = screen(&app);
    assert!(shown.contains("Service 13 of 14, github-create-issue: Idempotency keys are ignored"), "{shown}");
    assert!(
        shown.contains("2 charges, $98.00") && shown.contains("Warning: The strategy sends an idempotency key"),
        "{shown}"
    );
    press(&mut app, "0");
    assert!(screen(&app).contains("1 charge") && app.grid().has_own_contract());
    press(&mut app, "]");
    assert!(!screen(&app).contains("Service 1 of"), "the message appears once");
}

#[test]
fn all_named_strategies_and_faults_scroll_with_the_choice() {
    let mut app = opened();
    press(&mut app, "s z Z");
    assert_eq!(app.grid().strategies.len(), Strategy::plain_presets().count());
    for _ in 0..9 {
        press(&mut app, "→ ↓");
    }
    assert_snapshot!(screen(&app));
    // The selection is highlighted at any scroll position.
    for size in SIZES {
        let shown = paint(&app, size);
        let body = shown.content.iter().skip(usize::from(size.0));
        let reversed = body.filter(|cell| cell.modifier.contains(Modifier::REVERSED));
        assert!(reversed.count() > 0, "{size:?}\n{}", text(&shown));
    }
    let chosen = app.grid().scenario(app.grid().choice);
    press(&mut app, "z Z");
    assert_eq!((app.grid().strategies.len(), app.grid().faults.len()), (4, 4));
    press(&mut app, "z Z");
    assert_eq!(app.grid().strategies.len(), Strategy::plain_presets().count());
    assert_eq!(chosen.contract, app.grid().scenario(app.grid().choice).contract);
}

#[test]
fn the_lesson_summary_always_has_16_runs() {
    let mut app = opened();
    press(&mut app, "s z Z p");
    assert!(app.grid().cells().count() > 16 && !app.grid().has_own_contract());
    press(&mut app, "l End");
    let shown = screen(&app);
    assert_eq!((app.drawn_screen(), app.grid().cells().count()), (Screen::Summary, 16));
    assert_eq!((shown.matches("2 CHARGES").count(), shown.matches("✓ 1 charge").count()), (7 + 1, 9 + 1), "{shown}");
}

/// The areas that are filled red, as rectangles.
fn red_areas(buffer: &Buffer) -> Vec<Rect> {
    let is_red = |at: Position| buffer.cell(at).is_some_and(|cell| cell.bg == Color::Red);
    let is_corner = |at: &Position| {
        is_red(*at)
            && !is_red(Position::new(at.x.wrapping_sub(1), at.y))
            && !is_red(Position::new(at.x, at.y.wrapping_sub(1)))
    };
    let area = |corner: Position| {
        let right = (corner.x..=buffer.area.width).find(|x| !is_red(Position::new(*x, corner.y))).expect("an edge");
        let bottom = (corner.y..=buffer.area.height).find(|y| !is_red(Position::new(corner.x, *y))).expect("an edge");
        let area = Rect::new(corner.x, corner.y, right - corner.x, bottom - corner.y);
        assert!(area.positions().all(is_red), "{area} has a hole\n{}", text(buffer));
        area
    };
    buffer.area.positions().filter(is_corner).map(area).collect()
}

#[test]
fn the_cells_of_duplicates_are_filled_red_at_every_size() {
    let others = (44..=200).step_by(12).flat_map(|columns| (16..=60).step_by(4).map(move |rows| (columns, rows)));
    let sizes: Vec<(u16, u16)> = SIZES.into_iter().chain(sampled(others, 41)).collect();
    // A run that is not a duplicate is selected, so that the selection hides none.
    for keys in ["4 s", "4 s g", "l End"] {
        let mut app = opened();
        press_unchecked(&mut app, keys);
        for size in &sizes {
            let buffer = paint(&app, *size);
            let shown = text(&buffer);
            let areas = red_areas(&buffer);
            let cells = || buffer.area.positions();
            let is_filled = |at: Position| areas.iter().any(|area| area.contains(at));
            // Below the table, a sentence has a count too.
            let footnotes = shown.lines().position(|line| line.contains("eword")).unwrap_or(usize::from(size.1));
            let footnotes = u16::try_from(footnotes).expect("a row");
            let is_duplicate = |at: Position| {
                let rest = (at.x..size.0).take(7).map(|x| buffer[(x, at.y)].symbol());
                rest.collect::<String>() == "CHARGES"
            };
            let duplicates: Vec<Position> = cells().filter(|at| at.y < footnotes && is_duplicate(*at)).collect();
            assert!(!duplicates.is_empty() && duplicates.into_iter().all(is_filled), "{keys}\n{shown}");
            assert!(!cells().filter(|at| buffer[*at].symbol() == "✓").any(is_filled), "{keys}\n{shown}");
            assert!(size.0 < 60 || size.1 < 18 || shown.matches("CHARGES").count() == 7 + 1, "{keys}\n{shown}");
        }
    }
}

/// One agent charges twice while another reports a false success.
#[test]
fn a_duplicate_counts_even_if_another_agent_has_a_worse_outcome() {
    let scenario = r#"{
        "strategy": { "key": "none", "maxAttempts": 2, "onExhausted": "escalate" },
        "fault": [{ "call": 1, "response": "lose" }, { "call": 2, "request": "lose" }, { "call": 3, "response": "lose" }],
        "others": [{
            "task": { "id": "task-43", "tool": "create_charge", "args": { "customer": "bolt", "amountCents": 1200 } },
            "startsAt": "5s",
            "strategy": "timeout-is-success"
        }]
    }"#;
    let mut app = open(&json::from_str(scenario).expect("a scenario"), Appearance::default());
    assert_eq!(app.trace().tally().charged_each(app.trace().scenario()), [2, 0]);
    assert_eq!(app.trace().worst(), OutcomeKind::FalseSuccess, "the worst outcome is not the duplicate");
    let several = app.grid().cells().filter(|cell| {
        let each = app.grid().outcome(*cell).expect("few events").0.charged_each(&app.grid().scenario(*cell));
        each.iter().any(|charges| *charges > 1)
    });
    let right = format!("{} of {} runs end in a duplicate", several.count(), app.grid().cells().count());
    press(&mut app, "s");
    assert!(screen(&app).contains(&right), "{right}\n{}", screen(&app));
}

#[test]
fn the_summary_leads_to_the_recipe_if_the_service_stores_keys() {
    let mut app = opened();
    press(&mut app, "s");
    for size in [(60, 18), SIZE, (120, 40)] {
        let shown = words(&text(&paint(&app, size)));
        assert!(shown.contains("Pin the key."), "{shown}");
        // At the standard size, the blank rows around the table need that row.
        assert_eq!(shown.contains(recipe::COMMAND), size != SIZE, "{shown}");
    }
    press(&mut app, "P P");
    let shown = words(&text(&paint(&app, (120, 40))));
    assert!(shown.contains("a key alone does not prevent") && !shown.contains("Pin the key"), "{shown}");
}
