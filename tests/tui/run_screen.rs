//! The run screen's guarantees: a stable layout, visible controls, a labelled timeline, the code, and the summary.

use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::layout::Size;
use retryscope::model::{Scenario, Time, gallery};
use retryscope::tui::Program;
use retryscope::tui::app::{App, Screen};
use retryscope::tui::lesson::LessonState;
use retryscope::tui::runtime::Runtime;
use retryscope::tui::theme::Appearance;

use crate::paint::{SIZE, app, find, key, open, opened, paint, pane, press, row, screen, text};

const SIZES: [(u16, u16); 5] = [(80, 24), (100, 30), (120, 40), (160, 50), (200, 55)];

fn lesson() -> App {
    App::with_lesson(LessonState::built_in(), Appearance::default()).expect("a valid lesson")
}

fn pane_rows(app: &App, size: (u16, u16)) -> [u16; 4] {
    let shown = text(&paint(app, size)).replace("╭ ▸ ", "╭ ");

    ["╭ Agent", "╭ In flight", "╭ Ledger", "Reported: "].map(|title| find(&shown, title).y)
}

#[test]
fn the_panes_are_in_the_same_rows_on_every_page_and_in_every_run() {
    let expected = SIZES.map(|size| pane_rows(&opened(), size));
    let check = |app: &App| assert_eq!(SIZES.map(|size| pane_rows(app, size)), expected, "{}", screen(app));
    let mut app = lesson();
    while !app.lesson_state().is_at_end() {
        if app.screen == Screen::Run && app.slide().is_none() {
            check(&app);
        }
        press(&mut app, "→");
    }
    for scenario in Scenario::presets().chain(gallery::cases().map(|(_, case)| case)) {
        let mut app = open(&scenario, Appearance::default());
        press(&mut app, "End");
        check(&app);
    }
}

#[test]
fn block_letters_appear_only_on_request_and_keep_the_panes() {
    for size in SIZES {
        let mut app = lesson();
        assert!(!text(&paint(&app, size)).contains(['█', '▀', '▄']));
        press(&mut app, "] ] ] g");
        let shown = text(&paint(&app, size));
        for part in ["█", "Agent", "In flight", "╭ Ledger", "Timeline", "Clock", "Reported: completed"] {
            assert!(shown.contains(part), "{part}\n{shown}");
        }
    }
}

#[test]
fn the_core_controls_are_visible_at_every_width() {
    let app = opened();
    for columns in 60..=200 {
        let buffer = paint(&app, (columns, 18));
        let footer = row(&buffer, 17);
        for label in ["tick", "play", "1-4 strategy", "f fault", "s summary", "? help", "q quit"] {
            assert!(footer.contains(label), "{columns}: {footer}");
        }
        let strategies = row(&buffer, 1);
        assert!(strategies.contains("[2 verify then retry]") && strategies.contains("4 pin"), "{strategies}");
        assert!(row(&buffer, 2).contains("none  lost-ack [late-commit] redelivery"));
    }
}

#[test]
fn every_message_of_the_16_runs_has_an_arrowhead_and_the_first_attempts_have_labels() {
    for scenario in Scenario::presets() {
        let mut app = open(&scenario, Appearance::default());
        press(&mut app, "End");
        for size in SIZES {
            let timeline = pane(&paint(&app, size), "Timeline").join("\n");
            let delivered = app.trace().messages().filter(|message| message.arrives_at().is_some());
            assert_eq!(timeline.matches(['▲', '▼']).count(), delivered.count(), "{timeline}");
            assert_eq!(timeline.contains("delayed"), &*scenario.fault.name == "late-commit", "{timeline}");
            let labels: &[&str] = match (&*scenario.fault.name, &*scenario.strategy.name) {
                ("late-commit", "verify-then-retry") => &["timeout", "lookup", "no match", "response 2"],
                ("late-commit", _) => &["timeout", "request 2"],
                ("lost-ack", _) => &["timeout", "response lost"],
                ("redelivery", _) => &["copy"],
                _ => &["response 1"],
            };
            for label in labels.iter().chain(&["request 1", "completed"]) {
                assert!(timeline.contains(label), "{label}\n{timeline}");
            }
        }
    }
}

#[test]
fn every_message_of_the_late_commit_has_a_label() {
    let mut app = app("verify-then-retry", "late-commit", Appearance::default());
    press(&mut app, "End");
    for size in [(80, 24), (100, 30), (120, 40), (200, 55)] {
        let rows = pane(&paint(&app, size), "Timeline");
        let arrows = rows[1..rows.len() - 1].join("\n");
        // In a narrow terminal, the two long waits need the room.
        let request = if size.0 < 100 { "req 2" } else { "request 2" };
        let response = if size.0 < 120 { "resp 1" } else { "response 1" };
        for label in ["request 1 delayed", "lookup", "no match", request, "response 2", response] {
            assert!(arrows.contains(label), "{label}\n{arrows}");
        }
        assert!(!arrows.contains('┼'), "crossing lines must not look joined\n{arrows}");
    }
}

#[test]
fn the_agent_pane_is_the_same_in_runs_that_the_agent_cannot_tell_apart() {
    for (faults, until) in [(["lost-ack", "late-commit"], 34), (["none", "redelivery"], 4)] {
        for second in 0..=until {
            let [one, other] = faults.map(|fault| {
                let mut app = app("naive-retry", fault, Appearance::default());
                app.set_clock(Time::from_ms(second * 1_000));
                pane(&paint(&app, (120, 40)), "Agent")
            });
            assert!(one[0].contains("attempt 1"));
            assert_eq!(one, other, "{faults:?} at {second} s");
        }
    }
}

#[test]
fn the_ledger_shows_each_decision_and_the_stored_keys() {
    let drift =
        r#"{"key": "per-intent", "drift": {"fromAttempt": 2, "args": {"amountCents": 1}, "keyFollows": false}}"#;
    for (strategy, contract, expected) in [
        (r#""naive-retry""#, "{}", ["new, from request 2", "Key store: empty"]),
        (r#""new-key-per-attempt""#, "{}", ["task-42-retry1 → ch_1", "task-42-retry2 → ch_2"]),
        (r#""pinned-intent-key""#, "{}", ["request 2: replayed ch_1", "d3b53e → ch_1"]),
        (r#""pinned-intent-key""#, r#"{"keys": "ignored"}"#, ["ch_2", "Key store: none"]),
        (r#""pinned-intent-key""#, r#"{"retention": "10s"}"#, ["key expired", "d3b53e → ch_2"]),
        (drift, "{}", ["request 2: refused", "d3b53e → ch_1"]),
    ] {
        let file = format!(r#"{{"strategy": {strategy}, "fault": "lost-ack", "contract": {contract}}}"#);
        let mut app = open(&Scenario::from_json(&file).expect("a scenario"), Appearance::default());
        press(&mut app, "End");
        let ledger = pane(&paint(&app, SIZE), "Ledger").join("\n");
        assert!(expected.iter().all(|part| ledger.contains(part)), "{expected:?}\n{ledger}");
    }
}

#[test]
fn the_highlighted_line_follows_the_clock() {
    let mut app = opened();
    for expected in ["create_charge", "sleep", "lookup", "lookup", "create_charge", "create_charge", "if success"] {
        let code = pane(&paint(&app, (120, 40)), "Harness code");
        assert!(code.iter().any(|line| line.starts_with('▸') && line.contains(expected)), "{expected}: {code:#?}");
        press(&mut app, "]");
    }
}

#[test]
fn switching_strategy_shows_the_key_moving_out_of_the_loop() {
    let mut app = opened();
    press(&mut app, "3 4 C");
    for size in SIZES {
        let shown = text(&paint(&app, size));
        let rows = ["+ key = intent_key", "  for attempt", "-   key = new_key()"].map(|line| find(&shown, line).y);
        assert!(rows.is_sorted(), "{shown}");
    }
    press(&mut app, "C");
    assert!(screen(&app).contains("Timeline"));
}

#[test]
fn stepping_past_the_end_opens_the_summary_and_esc_leads_back() {
    for step in ["→", "]", "PgDn"] {
        let mut app = opened();
        press(&mut app, &format!("End {step}"));
        assert_eq!((app.screen, app.grid().choice), (Screen::Summary, app.grid().chosen));
        assert!(screen(&app).contains("The fix: send the same idempotency key"));
        press(&mut app, "→ Enter");
        assert_eq!((app.screen, app.at(), app.grid().chosen.strategy), (Screen::Run, Time::ZERO, 2));
        assert!(screen(&app).contains("Esc returns to the summary"));
        press(&mut app, "Esc");
        assert_eq!(app.screen, Screen::Summary);
        press(&mut app, "Esc Esc");
        assert_eq!(app.screen, Screen::Run);
    }
}

#[test]
fn the_key_is_not_called_the_fix_if_the_service_ignores_it() {
    let mut app = opened();
    press(&mut app, "s P P");
    assert!(!app.grid().base.contract.stores_keys());
    assert!(!text(&paint(&app, (200, 55))).contains("The fix"));
}

#[test]
fn selectors_choices_and_cells_are_clickable() {
    for (columns, rows) in SIZES {
        let mut runtime = Runtime::new(lesson(), |_, _| Ok(String::new()));
        runtime.resized(Size::new(columns, rows));
        let mut terminal = Terminal::new(TestBackend::new(columns, rows)).expect("a buffer");
        let mut click = |runtime: &mut Runtime, target: &str, expected: &str| {
            let mut shown =
                |runtime: &Runtime| text(terminal.draw(|frame| runtime.draw(frame)).expect("a buffer").buffer);
            assert!(runtime.wants_mouse());
            runtime.click(find(&shown(runtime), target));
            assert!(shown(runtime).contains(expected), "{}", shown(runtime));
        };
        click(&mut runtime, "Pick a strategy", "paused");
        click(&mut runtime, "pinned intent key", "[4 pinned intent key]");
        click(&mut runtime, "redelivery", "pinned intent key × redelivery");
        runtime.key(key("s"));
        click(&mut runtime, "2 charges", "retryscope  naive retry × lost-ack");
        runtime.key(key("o"));
        assert!(!runtime.wants_mouse(), "the sources of the cases can be selected and copied");
    }
}
