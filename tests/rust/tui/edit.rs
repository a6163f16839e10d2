//! The scenario editor: every field is present, every edit is validated, and everything can be undone.

use std::collections::BTreeSet;

use insta::assert_snapshot;
use proptest::prelude::*;
use retryscope::model::spec::RunSpec;
use retryscope::model::{Scenario, SimDuration, Text, Time, gallery};
use retryscope::trace::observed::Observed;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::frame::input::StatusMessage;
use retryscope_screen::keys::ControlFlow;
use retryscope_screen::keys::step::StepDirection;
use retryscope_screen::screens::editor::state::{Edit, RowKind, ValueKind, rows};
use retryscope_screen::screens::reply::SaveRequest;
use retryscope_screen::theme::Appearance;
use serde_json::{Value, json};

use crate::support::generators::times;
use crate::support::spec_of;
use crate::tui::lesson::first_question;
use crate::tui::paint::{app, paint, press, press_in_vain, press_unchecked, screen, text};

fn edited(app: &App) -> &Edit {
    app.editor_state().expect("the editor is open")
}

/// The chosen row's label, and its value as JSON.
fn row(app: &App) -> (String, Value) {
    let row = edited(app).selected_row();
    (row.label.clone(), row.value.clone().or_else(|| row.default.clone()).unwrap_or_default())
}

/// Moves to the first row with this label.
fn go_to(app: &mut App, label: &str) {
    let at = edited(app).rows().iter().position(|row| row.label == label).unwrap_or_else(|| panic!("a row {label}"));
    press_unchecked(app, &format!("Home {}", "↓ ".repeat(at)));
    assert_eq!(row(app).0, label);
}

fn open(strategy: &str, fault: &str) -> App {
    let mut app = app(strategy, fault, Appearance::default());
    press(&mut app, "End i");
    assert_eq!(app.drawn_screen(), Screen::Editor);
    app
}

#[test]
fn an_edit_applies_immediately_and_can_be_undone() {
    let mut app = open("naive-retry", "lost-ack");
    let before = (app.clock_time(), app.trace().scenario().clone());
    go_to(&mut app, "key");
    press(&mut app, "→ →");
    assert_eq!(row(&app), ("key".to_owned(), "per-intent".into()));
    assert_eq!((app.trace().tally().charges, app.clock_time()), (1, before.0), "the run changes and the clock stays");
    assert_eq!(&*app.trace().scenario().strategy.name, "naive-retry-edited");
    assert_snapshot!("edited-120x40", text(&paint(&app, (120, 40))));
    assert_snapshot!("edited-60x18", text(&paint(&app, (60, 18))));
    press(&mut app, "u u u");
    assert_eq!(*app.trace().scenario(), before.1, "the undo restores the name");
    press(&mut app, "U U Esc");
    assert_eq!((app.drawn_screen(), app.trace().tally().charges), (Screen::Run, 1), "it stays as it is now");
    press(&mut app, "i u");
    assert_eq!(app.trace().tally().charges, 2, "the edits can still be undone");
}

#[test]
fn tab_moves_between_sections() {
    let mut app = open("naive-retry", "lost-ack");
    let parts = edited(&app).rows().iter().filter(|row| row.depth == 0).map(|row| row.label.clone());
    let parts: Vec<String> = parts.collect();
    let forward = parts[1..].iter().chain(&parts[..1]);
    let back = parts.iter().rev();
    for (key, part) in forward.map(|part| ("Tab", part)).chain(back.map(|part| ("BackTab", part))) {
        press(&mut app, key);
        assert_eq!(row(&app).0, *part, "{key}");
    }
}

#[test]
fn an_invalid_typed_value_is_rejected_with_the_allowed_range() {
    let mut app = open("naive-retry", "lost-ack");
    go_to(&mut app, "timeout");
    press(&mut app, "4 5 s Enter");
    assert_eq!(row(&app).1, "45s");
    for (typed, shown) in
        [("0 s", "at least 1ms"), ("7", "a whole number and a unit"), ("9 9 9 9 9 h", "at most 8784h")]
    {
        press(&mut app, typed);
        press(&mut app, "Enter");
        let refused = edited(&app).refused.clone().unwrap_or_default();
        assert!(refused.contains(shown), "{refused}");
        assert!(text(&paint(&app, (120, 40))).contains("strategy.timeout"), "the screen explains it");
        press(&mut app, "Esc");
        assert_eq!((row(&app).1, &edited(&app).refused), ("45s".into(), &None), "the old value is kept");
    }
    // Letters are text while typing, and commands again afterwards.
    go_to(&mut app, "name");
    press(&mut app, "Enter q s Enter");
    assert_eq!((row(&app).1, app.drawn_screen()), ("qs".into(), Screen::Editor));
}

#[test]
fn typing_replaces_the_old_value_and_backspace_edits_it() {
    for (keys, value) in [("Enter 1 2 0 s", "2m"), ("1 2 0 s", "2m"), ("Enter Back m", "30m"), ("Enter", "30s")] {
        let mut app = crate::tui::paint::app("naive-retry", "late-commit", Appearance::default());
        press(&mut app, "i");
        go_to(&mut app, "timeout");
        press(&mut app, &format!("{keys} Enter"));
        assert_eq!(app.trace().scenario().strategy.timeout, value.parse().expect("a duration"), "{keys}");
    }
}

#[test]
fn typing_stops_at_the_length_limit() {
    let mut app = open("naive-retry", "lost-ack");
    go_to(&mut app, "name");
    press(&mut app, "Enter");
    for _ in 0..300 {
        assert_eq!(press_unchecked(&mut app, "q"), ControlFlow::Continue, "it does not quit");
    }
    assert_eq!(edited(&app).typed.as_ref().map(String::len), Some(200));
}

#[test]
fn faults_and_optional_fields_can_be_added_and_removed() {
    let mut app = open("naive-retry", "none");
    for _ in 0..2 {
        go_to(&mut app, "add: call 1");
        press(&mut app, "Enter");
    }
    assert_eq!(row(&app).0, "call 2", "the cursor moves to the new item");
    let calls: Vec<u32> = app.trace().scenario().fault.plan.calls.iter().map(|fault| fault.call.get()).collect();
    assert_eq!(calls, [1, 2], "the first call that has no fault yet");
    go_to(&mut app, "response");
    press(&mut app, "→");
    assert_eq!((row(&app).1, app.trace().tally().charges), ("lose".into(), 2));
    go_to(&mut app, "call 2");
    press(&mut app, "Del");
    assert_eq!(app.trace().scenario().fault.plan.calls.len(), 1);
    go_to(&mut app, "transport");
    press(&mut app, "→");
    assert!(app.trace().scenario().strategy.transport.is_some());
    go_to(&mut app, "409");
    press(&mut app, "→");
    let transport = app.trace().scenario().strategy.transport.clone().expect("it has one");
    assert_eq!(
        transport.retry_on.each().map(|trouble| trouble.into_str()).collect::<Vec<_>>(),
        ["timeout", "reset", "429", "5xx"]
    );
    go_to(&mut app, "transport");
    press(&mut app, "←");
    assert!(app.trace().scenario().strategy.transport.is_none());
    go_to(&mut app, "add: an agent");
    press(&mut app, "Enter");
    assert_eq!(app.trace().agents().len(), 2);
    // Switch to another preset and back.
    go_to(&mut app, "contract");
    press(&mut app, "→");
    assert_eq!(&*app.trace().scenario().contract.name, "stripe-v1");
    press(&mut app, "←");
    assert_eq!(&*app.trace().scenario().contract.name, "keyed");
}

#[test]
fn edits_can_be_saved_and_a_recorded_run_cannot_be_edited() {
    let mut app = open("naive-retry", "lost-ack");
    press(&mut app, "↓ →");
    press_unchecked(&mut app, "Ctrl-S");
    assert_eq!(app.take_save(), Some(SaveRequest::Scenario));
    assert_eq!(
        Scenario::from_json(&json!(edited(&app).spec().base_scenario()).to_string()).expect("it can be read"),
        *app.trace().scenario()
    );
    let mut trace = app.trace().clone();
    trace.observe(Observed::whole(Text::new("a file")));
    let lesson = retryscope_screen::lesson::state::LessonState::built_in();
    let mut app = App::showing(trace, lesson, Appearance::default());
    press_in_vain(&mut app, "i");
    assert!(matches!(app.status_message(), Some(StatusMessage::News(news)) if news.contains("was recorded")));
}

/// Collects a schema's field names, except those of the metadata types.
fn named(schema: &Value, names: &mut BTreeSet<String>) {
    match schema {
        Value::Object(object) => {
            for (name, within) in object {
                if name == "properties" {
                    names.extend(within.as_object().into_iter().flat_map(|fields| fields.keys().cloned()));
                }
                if !["About", "Expect", "Source", "Kind"].contains(&name.as_str()) {
                    named(within, names);
                }
            }
        }
        Value::Array(all) => all.iter().for_each(|one| named(one, names)),
        _ => {}
    }
}

#[test]
fn every_schema_field_has_a_row() {
    let schema: Value = serde_json::from_str(Scenario::SCHEMA).unwrap();
    let mut names = BTreeSet::new();
    named(&schema, &mut names);
    // Insert every possible object, to reach its nested rows.
    let first = Edit::from_spec(&spec_of(&Scenario::presets().next().expect("a run")), "");
    let pinned = json!({"strategy": {"key": "pinned"}, "fault": "none"});
    // The editor adds a circumstance as a word. Its details have rows if the file states them.
    let detailed = json!({"whatIf": [
        {"agent-restarts": {"at": "3s", "resumeAfter": "5s"}},
        {"model-rewords": {"retry": {"description": "Bill for March"}}},
        {"person-decides": {"after": "10s"}},
    ]});
    let mut open: Vec<Value> = vec![json!(first.spec().base_scenario()), pinned, detailed];
    let mut had = BTreeSet::new();
    for depth in 0..5 {
        let mut next = Vec::new();
        for document in &open {
            for row in rows(document) {
                let fresh = had.insert((row.label.clone(), row.pointer.clone()));
                let kinds = if fresh || depth == 0 { &row.accepts[..] } else { &[] };
                for way in kinds {
                    let ValueKind::Composite(sample) = way else { continue };
                    let mut changed = document.clone();
                    let pointer = row.pointer.trim_start_matches('/').split('/').collect::<Vec<_>>();
                    let mut target = &mut changed;
                    for step in pointer {
                        target = match target {
                            Value::Array(list) => &mut list[step.parse::<usize>().expect("a place")],
                            target => &mut target[step],
                        };
                    }
                    if row.kind == RowKind::Addition {
                        let list = target.as_array().cloned().unwrap_or_default();
                        *target = Value::Array(list.into_iter().chain([sample.clone()]).collect());
                    } else {
                        *target = sample.clone();
                    }
                    next.push(changed);
                }
            }
        }
        open = next;
    }
    let labels: BTreeSet<String> = had.into_iter().map(|(label, _)| label).collect();
    let about: BTreeSet<String> = ["$schema", "about", "expect", "source"].map(str::to_owned).into();
    let missing: Vec<_> = names.difference(&labels).filter(|name| !about.contains(*name)).collect();
    assert!(missing.is_empty(), "{missing:?}");
    assert!(names.len() > 60, "{}", names.len());
}

proptest! {
    #![proptest_config(times(60))]

    /// After any edits, the scenario round-trips through JSON, and undo and redo restore every state.
    #[test]
    fn any_edits_round_trip_and_can_be_undone(
        case in 0_usize..25, edits in proptest::collection::vec((0_u8..6, any::<prop::sample::Index>()), 1..25),
    ) {
        let first = gallery::cases().nth(case).expect("a case").1;
        let mut edit = Edit::from_spec(&spec_of(&first), "");
        for (deed, target) in edits {
            edit.move_to(target.index(edit.rows().len()));
            match deed {
                0 | 1 => edit.step_value(StepDirection::Forward),
                2 => edit.step_value(StepDirection::Back),
                3 => edit.remove(),
                4 => _ = if target.index(2) == 1 { edit.redo() } else { edit.undo() },
                _ => {
                    edit.typed = Some("3".to_owned());
                    edit.apply_typed_text();
                    edit.typed = None;
                }
            }
            prop_assert_eq!(&Scenario::from_json(&json!(edit.spec().base_scenario()).to_string()).expect("it can be read"), edit.spec().base_scenario());
        }
        let last = edit.spec().base_scenario().clone();
        while edit.undo() {}
        prop_assert_eq!(edit.spec().base_scenario(), &first);
        prop_assert!(edit.rows().iter().all(|row| edit.original_value(row).is_none()), "nothing is marked as changed");
        // Redo must reach the last state.
        prop_assert_eq!(edit.change_count(), 0);
        while edit.spec().base_scenario() != &last {
            prop_assert!(edit.redo(), "it is lost");
        }
    }
}

#[test]
fn typing_clears_the_status_message_and_accepts_pastes() {
    let mut app = open("naive-retry", "lost-ack");
    go_to(&mut app, "timeout");
    app.show_save_result(Ok("Saved as a scenario.".to_owned()));
    press(&mut app, "4");
    assert!(!screen(&app).contains("Saved as"));
    press(&mut app, "Back");
    press(&mut app, "F1");
    app.paste("beneath the help");
    press(&mut app, "Esc");
    app.paste("45s\n");
    press(&mut app, "Enter");
    assert_eq!(app.trace().scenario().strategy.timeout, SimDuration::secs(45));
    // Outside text input, a paste is ignored.
    app.paste("q");
    assert_eq!(app.editor_state().expect("open").typed, None);
}

/// The reload goes through the editor's history even if the editor is closed.
#[test]
fn reloading_a_run_over_the_event_limit_is_reported() {
    let mut app = open("naive-retry", "lost-ack");
    let before = app.trace().scenario().clone();
    let long = r#"{"strategy": {"key": "none", "verify": "none", "maxAttempts": 1000, "timeout": "1s", "backoff": "0s"},
        "fault": [{"down": {"from": "0s", "until": "1h", "sees": "nothing"}}], "others": [{}, {}, {}, {}, {}]}"#;
    for keys in ["", "Esc Esc"] {
        press(&mut app, keys);
        app.reload_spec(Ok(RunSpec::from_scenario(Scenario::from_json(long).expect("a scenario"))));
        assert!(app.is_file_invalid() && screen(&app).contains("Not shown: "), "{}", screen(&app));
        assert_eq!(app.trace().scenario(), &before);
    }
    app.reload_spec(Ok(RunSpec::from_scenario(before.clone())));
    assert!(!app.is_file_invalid());
}

/// A question hides the future, but the editor must not.
#[test]
fn the_editor_shows_the_future_after_a_question() {
    let mut app = first_question();
    assert!(!app.shows_future());
    press(&mut app, crate::tui::lesson::EXPLORE);
    assert!(!app.shows_future());
    press(&mut app, "i");
    assert!(app.shows_future());
}

#[test]
fn an_edit_keeps_the_clock_or_clamps_it() {
    let mut app = open("verify-then-retry", "late-commit");
    let end = app.clock_time();
    assert_eq!(end, app.trace().end());
    go_to(&mut app, "request");
    press(&mut app, "← ← ← ←");
    assert!(app.clock_time() <= app.trace().end() && app.clock_time() > Time::ZERO);
    press(&mut app, "[ [");
    assert!(app.clock_time() < app.trace().end());
}

/// The selector is the only way back to a custom strategy.
#[test]
fn a_custom_strategy_stays_listed_while_a_preset_is_edited() {
    let file = r#"{"strategy": {"name": "mine", "key": "none"}, "fault": "lost-ack", "contract": {"name": "ours", "keys": "ignored"}}"#;
    let mine = Scenario::from_json(file).expect("a scenario");
    let mut app = app("naive-retry", "lost-ack", Appearance::default());
    app.reload_spec(Ok(RunSpec::from_scenario(mine.clone())));
    press(&mut app, "1 i");
    go_to(&mut app, "timeout");
    let names = |app: &App| app.grid().strategies[4..].iter().map(|one| one.name.to_string()).collect::<Vec<_>>();
    press(&mut app, "→");
    assert_eq!(names(&app), ["mine", "naive-retry-edited"]);
    press(&mut app, "Esc 1 P 0");
    assert_eq!(names(&app), ["mine", "naive-retry-edited"], "switching the contract keeps both");
    press(&mut app, "6 i u");
    assert_eq!(names(&app), ["mine"]);
    press(&mut app, "Esc 5");
    assert_eq!(*app.trace().scenario(), mine);
}

/// A custom value stays among the field's options.
#[test]
fn cycling_through_presets_returns_to_a_custom_value() {
    let file = r#"{"strategy": {"name": "mine", "key": "none", "maxAttempts": 7},
        "fault": [{"call": 1, "request": {"delay": "77s"}}], "contract": {"name": "ours", "keys": "ignored"}}"#;
    let mine = Scenario::from_json(file).expect("a scenario");
    let mut app = app("naive-retry", "lost-ack", Appearance::default());
    app.reload_spec(Ok(RunSpec::from_scenario(mine.clone())));
    press(&mut app, "i");
    for field in ["strategy", "fault", "contract", "request"] {
        go_to(&mut app, field);
        press(&mut app, "← ←");
        assert_ne!(*app.trace().scenario(), mine, "{field}");
        press(&mut app, "→ →");
        assert_eq!(*app.trace().scenario(), mine, "{field}");
    }
    go_to(&mut app, "strategy");
    press(&mut app, "→");
    assert_eq!(*app.trace().scenario(), mine);
    assert!(screen(&app).contains("No more values in this direction."), "{}", screen(&app));
    // An edited preset becomes another custom value.
    press(&mut app, "←");
    let preset = row(&app).1["name"].as_str().expect("a name").to_owned();
    go_to(&mut app, "maxAttempts");
    press(&mut app, "→");
    go_to(&mut app, "strategy");
    let mut names = Vec::new();
    for key in ["←", "←", "→", "→"] {
        press(&mut app, key);
        names.push(row(&app).1["name"].as_str().expect("a name").to_owned());
    }
    assert_eq!(names, ["mine", &preset, "mine", &format!("{preset}-edited")]);
}
