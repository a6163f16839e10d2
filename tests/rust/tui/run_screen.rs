//! The run screen's guarantees: visible controls, the code, and the summary.

use ratatui::layout::Size;
use retryscope::model::{Scenario, Time};
use retryscope_screen::app::Screen;
use retryscope_screen::terminal::Program;
use retryscope_screen::terminal::runtime::Runtime;
use retryscope_screen::theme::Appearance;

use crate::tui::paint::{
    SIZE, at_end, case, drawn, find, key, open, opened, paint, press, press_unchecked, row, sampled, screen, text,
    words,
};
use crate::tui::stage::Stage;

const SIZES: [(u16, u16); 5] = [(80, 24), (100, 30), (120, 40), (160, 50), (200, 55)];

#[test]
fn block_letters_appear_on_request_or_if_there_is_room_and_keep_the_stage() {
    for size in SIZES {
        let mut app = opened();
        press(&mut app, "End");
        assert_eq!(text(&paint(&app, size)).contains('█'), size.1 >= 36, "{size:?}");
        press(&mut app, "g");
        let shown = Stage::of(&app, size).screen;
        for part in ["█", "ch_2", "Timeline", "Reported: completed"] {
            assert!(shown.contains(part), "{part}\n{shown}");
        }
    }
}

#[test]
fn the_key_for_large_type_switches_it_off_if_it_is_on_by_default() {
    let mut app = opened();
    app.set_terminal_size((120, 50).into());
    press_unchecked(&mut app, "End g");
    assert!(!text(&paint(&app, (120, 50))).contains('█'));
    press(&mut app, "g");
    assert!(text(&paint(&app, (120, 50))).contains('█'));
}

#[test]
fn a_run_opens_with_its_job_its_fault_and_its_strategy() {
    let shown = words(&screen(&opened()));
    let opening = "The job is one charge: acme $49.00. The first request will take 90 s. \
        After a timeout, the agent looks for the charge before it retries.";
    assert!(shown.contains(opening), "{shown}");
}

#[test]
fn the_key_that_is_offered_after_a_duplicate_shows_a_run_without_one() {
    for scenario in Scenario::presets() {
        let mut app = at_end(&scenario);
        let key_bar = row(&paint(&app, SIZE), SIZE.1 - 1);
        let key = key_bar.split_once(" see the fix").and_then(|(before, _)| before.rsplit(' ').next());
        assert_eq!(key.is_some(), app.trace().ledger().len() > 1, "{key_bar}");
        if let Some(key) = key {
            press(&mut app, key);
            assert_eq!((app.trace().ledger().len(), &app.trace().scenario().fault), (1, &scenario.fault));
        }
    }
}

#[test]
fn the_core_controls_are_visible_at_every_width() {
    let app = opened();
    for columns in sampled(60..=200, 5) {
        let buffer = paint(&app, (columns, 18));
        let footer = row(&buffer, 17);
        for label in ["tick", "play", "x what if", "c compare", "? help", "q quit"] {
            assert!(footer.contains(label), "{columns}: {footer}");
        }
        assert_eq!(footer.contains("s summary"), columns >= 70, "{footer}");
        let strategies = row(&buffer, 0);
        assert!(strategies.contains("[2 verify then retry]") && strategies.contains("4 pin"), "{strategies}");
        assert!(row(&buffer, 1).contains("Fault  f  none  lost-ack [late-commit] redelivery"));
    }
}

#[test]
fn the_highlighted_line_follows_the_clock() {
    let mut app = opened();
    press(&mut app, "C");
    for expected in ["send(", "sleep", "lookup", "lookup", "send(", "send(", "if success"] {
        let shown = text(&paint(&app, (120, 40)));
        let current = shown.lines().find_map(|row| Some(row.split_once("│▸")?.1));
        assert!(current.is_some_and(|line| line.contains(expected)), "{expected}\n{shown}");
        press(&mut app, "]");
    }
}

#[test]
fn stepping_past_the_end_opens_the_summary_and_esc_leads_back() {
    for step in ["→", "PgDn"] {
        let mut app = opened();
        press(&mut app, &format!("End {step}"));
        assert_eq!((app.drawn_screen(), app.grid().choice), (Screen::Summary, app.grid().chosen));
        assert!(screen(&app).contains("Pin the key"));
        press(&mut app, "→ Enter");
        assert_eq!((app.drawn_screen(), app.clock_time(), app.grid().chosen.strategy), (Screen::Run, Time::ZERO, 2));
        press(&mut app, "Esc");
        assert_eq!(app.drawn_screen(), Screen::Summary);
        press(&mut app, "Esc");
        press_unchecked(&mut app, "Esc");
        assert_eq!(app.drawn_screen(), Screen::Run, "Esc does not go round");
    }
}

#[test]
fn a_caption_with_room_names_the_way_back_to_the_summary() {
    let mut app = opened();
    press(&mut app, "s ↑ ↑ Enter →");
    assert!(screen(&app).contains("Esc returns to the summary"), "{}", screen(&app));
}

#[test]
fn the_key_is_not_called_the_fix_if_the_service_ignores_it() {
    let mut app = opened();
    press(&mut app, "s P P");
    assert!(!app.grid().base.contract.stores_keys());
    assert!(!text(&paint(&app, (200, 55))).contains("Pin the key"));
}

#[test]
fn selectors_and_cells_are_clickable() {
    for (columns, rows) in SIZES {
        let mut runtime = Runtime::new(opened(), |_, _| Ok(String::new()));
        runtime.resized(Size::new(columns, rows));
        let click = |runtime: &mut Runtime, target: &str, expected: &str| {
            let shown = |runtime: &Runtime| text(&drawn((columns, rows), |frame| _ = runtime.draw(frame)));
            assert!(runtime.wants_mouse());
            runtime.click(find(&shown(runtime), target));
            assert!(shown(runtime).contains(expected), "{}", shown(runtime));
        };
        click(&mut runtime, "4 pinned", "[4 pinned key]");
        click(&mut runtime, "redelivery", "[redelivery]");
        runtime.key(key("s"), None);
        click(&mut runtime, "CHARGES", "[lost-ack]");
        runtime.key(key("o"), None);
        assert!(!runtime.wants_mouse(), "the sources of the cases can be selected and copied");
    }
}

#[test]
fn warnings_are_plain() {
    let app = open(&case("key-silently-ignored"), Appearance::default());
    assert!(
        screen(&app).contains(" Warning: The strategy sends an idempotency key, but the service ignores it."),
        "{}",
        screen(&app)
    );
}
