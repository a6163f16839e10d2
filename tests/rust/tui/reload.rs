//! Reloading the scenario file when it is saved.

use std::time::Duration;

use ratatui::Terminal;
use ratatui::backend::TestBackend;
use retryscope::model::spec::RunSpec;
use retryscope::model::{Scenario, Text};
use retryscope_screen::app::Screen;
use retryscope_screen::terminal::Program;
use retryscope_screen::terminal::runtime::Runtime;
use retryscope_screen::theme::Appearance;

use crate::tui::paint::{key, open, press, screen, text};

use crate::tui::paint::case;

#[test]
fn an_invalid_reload_keeps_the_last_valid_run() {
    let mut app = open(&case("plain-retry"), Appearance::default());
    press(&mut app, "]");
    let at = app.clock_time();
    let mut typos = case("plain-retry").to_expanded_json();
    let policy = typos["strategy"].as_object_mut().expect("an object");
    policy.extend([("maxAttemps".to_owned(), 3.into()), ("onRefuse".to_owned(), "retry".into())]);
    app.reload_spec(RunSpec::from_json(&typos.to_string()).map_err(|errors| errors.to_string()));
    let shown = screen(&app);
    for hint in ["Not shown: strategy.", "(did you mean \"maxAttempts\"?)", "(did you mean \"onRefused\"?)"] {
        assert!(shown.contains(hint), "{hint}: {shown}");
    }
    assert_eq!(app.trace().scenario(), &case("plain-retry"));
    // The error disappears, but every screen keeps a reminder.
    for keys in ["]", "c", "e", "s", "o"] {
        press(&mut app, keys);
        let shown = screen(&app);
        assert!(shown.contains("saved file not shown") && !shown.contains("Not shown"), "{shown}");
    }
    press(&mut app, "Esc");
    app.set_clock(at);
    app.reload_spec(Ok(RunSpec::from_scenario(case("stored-failure"))));
    assert_eq!((app.trace().scenario(), app.clock_time()), (&case("stored-failure"), at));
    assert!(!screen(&app).to_lowercase().contains("not shown"));
}

/// Editing a policy in a file updates the open analysis.
#[test]
fn reloading_keeps_the_current_screen() {
    let mut app = open(&case("plain-retry"), Appearance::default());
    for (key, before) in [
        ("c", Screen::Compare),
        ("w", Screen::Why),
        ("x", Screen::WhatIf),
        ("s", Screen::Summary),
        ("i", Screen::Editor),
    ] {
        press(&mut app, key);
        for file in ["stored-failure", "plain-retry"] {
            app.reload_spec(Ok(RunSpec::from_scenario(case(file))));
            assert_eq!((app.drawn_screen(), app.trace().scenario()), (before, &case(file)));
        }
        // An invalid file is reported in full there too.
        for over in ["", "d"] {
            press(&mut app, over);
            let error = "strategy.maxAttempts: found 0, allowed: a whole number from 1 to 1000 (line 4, column 20)";
            app.reload_spec(Err(error.to_owned()));
            let shown = screen(&app).replace('\n', "");
            assert!(shown.contains("Not shown: strategy") && shown.contains("1000 (line 4, column 20)"), "{shown}");
        }
        press(&mut app, "Esc Esc");
    }
}

/// In the editor a reload can be undone. A lesson or challenge ignores it.
#[test]
fn reloading_preserves_edits_lessons_and_challenges() {
    let mut app = open(&case("plain-retry"), Appearance::default());
    press(&mut app, "i ↓ →");
    let own = app.trace().scenario().clone();
    app.reload_spec(Ok(RunSpec::from_scenario(case("stored-failure"))));
    assert_eq!(
        (app.trace().scenario(), app.editor_state().expect("open").spec().base_scenario()),
        (&case("stored-failure"), &case("stored-failure"))
    );
    press(&mut app, "u");
    assert_eq!((app.trace().scenario(), app.editor_state().expect("open").spec().base_scenario()), (&own, &own));
    // It can also be undone if the editor was closed.
    press(&mut app, "Esc");
    app.reload_spec(Ok(RunSpec::from_scenario(case("stored-failure"))));
    assert_eq!(app.trace().scenario(), &case("stored-failure"));
    press(&mut app, "i u");
    assert_eq!(app.trace().scenario(), &own);
    for (into, out) in [("Esc l", "Esc"), ("j Enter", "Esc")] {
        assert!(app.follows_file());
        press(&mut app, into);
        assert!(!app.follows_file(), "{into}");
        press(&mut app, out);
    }
    assert!(app.follows_file());
}

/// Leaving the lesson does not load the file either, so a clicker can still return to the page.
#[test]
fn a_file_saved_during_a_lesson_is_announced_but_not_loaded() {
    let file = std::env::temp_dir().join(format!("retryscope-tui-saved-{}.json", std::process::id()));
    let save = |name: &str| std::fs::write(&file, case(name).to_expanded_json().to_string()).expect("a file");
    save("plain-retry");
    let mut runtime = Runtime::new(open(&case("plain-retry"), Appearance::default()), |_, _| Ok(String::new()))
        .with_watched_file(&file, |file| {
            RunSpec::from_json(&std::fs::read_to_string(file).expect("a file")).map_err(|error| error.to_string())
        });
    let mut press = |names: &str| {
        runtime.advance(Duration::ZERO);
        for name in names.split_whitespace() {
            runtime.key(key(name), None);
            runtime.advance(Duration::ZERO);
        }
        let mut terminal = Terminal::new(TestBackend::new(80, 24)).expect("a buffer");
        terminal.draw(|frame| _ = runtime.draw(frame)).expect("a buffer");
        text(terminal.backend().buffer())
    };
    press("l → .");
    press(".");
    save("stored-failure");
    let left = press("Esc");
    assert!(left.contains("The scenario file was saved meanwhile."), "{left}");
    let back = press("F5");
    assert!(back.contains("─ 2/"), "{back}");
    press("Esc");
    save("pressed-again");
    assert!(press("").contains(&*case("pressed-again").name));
    std::fs::remove_file(&file).expect("a file");
}

#[test]
fn reloading_removes_a_deleted_strategy_from_the_grid() {
    let preset = Scenario::presets().next().expect("a preset");
    let mut own = preset.clone();
    own.strategy.name = Text::new("mine");
    let mut app = open(&own, Appearance::default());
    assert_eq!(app.grid().strategies.len(), 5);
    app.reload_spec(Ok(RunSpec::from_scenario(preset)));
    assert_eq!(app.grid().strategies.len(), 4);
}

#[test]
fn a_reloaded_file_is_not_an_edit_that_esc_would_discard() {
    let mut app = open(&case("plain-retry"), Appearance::default());
    app.show_matrix(retryscope_screen::runs::grid::Sets::default());
    press(&mut app, "Enter");
    app.reload_spec(Ok(RunSpec::from_scenario(case("stored-failure"))));
    press(&mut app, "Esc");
    assert_eq!(app.drawn_screen(), Screen::Summary, "{}", screen(&app));
}
