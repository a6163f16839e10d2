//! The strategies beside a user's file have its timeout, and the screen says what else differs.

use proptest::prelude::*;
use retryscope::model::SimDuration;
use retryscope_screen::app::App;
use serde_json::json;

use crate::support::generators::{any_spec, times};
use crate::tui::paint::{open_file, open_spec, opened, paint, press, press_unchecked, screen, text};

/// A client that gives up on each attempt before the service has finished.
fn impatient(attempts: u32) -> String {
    let strategy = json!({"key": "none", "timeout": "3s", "maxAttempts": attempts});
    json!({"strategy": strategy, "fault": "none", "contract": {"processing": "10s"}}).to_string()
}

#[test]
fn naive_retry_does_not_look_safe_by_waiting_longer() {
    let mut app = open_file(&impatient(4));
    press(&mut app, "c");
    assert_eq!(app.visible_runs()[0].ledger().len(), 3);
    assert!(screen(&app).contains("Every timeout is 3 s. Run 5 has up to 4 attempts (not 3)."), "{}", screen(&app));

    press(&mut app, "s");
    assert!(screen(&app).contains("Every timeout is 3 s. Column 5 has up to 4 attempts"), "{}", screen(&app));
}

#[test]
fn the_timeout_and_the_record_outlast_another_service_and_a_question() {
    for keys in ["1 p", "4 p", "4 x Enter", "1 s z z Enter", "4 x 4 Enter"] {
        let mut app = open_file(&impatient(3));
        press(&mut app, keys);
        press(&mut app, "c");

        let runs = app.visible_runs();
        // A rewording adds the hashed key.
        assert_eq!(runs.len(), 5 + usize::from(runs[0].spec().rewording().is_some()), "{keys}");
        assert!(runs.iter().all(|run| run.scenario().strategy.timeout == SimDuration::secs(3)), "{keys}");
        assert!(runs[3].spec().key_source().pin_options().is_some(), "{keys}");
    }
}

#[test]
fn the_16_runs_need_no_remark() {
    for key in ["c", "s"] {
        let mut app = opened();
        press(&mut app, key);
        assert!(!screen(&app).contains("Every timeout") && !screen(&app).contains("differ"), "{}", screen(&app));
        assert!(!screen(&app).contains("second agent"), "{}", screen(&app));
    }
}

proptest! {
    #![proptest_config(times(150))]

    #[test]
    fn every_strategy_has_the_files_timeout_and_other_differences_are_named(spec in any_spec().boxed()) {
        let mut app = open_spec(&spec);
        let own = app.trace().scenario().strategy.clone();
        press_unchecked(&mut app, "c");
        for run in app.visible_runs() {
            prop_assert_eq!(run.scenario().strategy.timeout, own.timeout);
        }

        let naive = app.visible_runs()[0].scenario().strategy.clone();
        for key in ["", "s"] {
            press_unchecked(&mut app, key);
            let shown = text(&paint(&app, (80, 24))).to_lowercase();
            let remark = shown.lines().find(|row| row.contains("(not ") || row.contains(" differ")).unwrap_or_default();
            prop_assert_eq!(remark.contains("attempt"), own.max_attempts != naive.max_attempts, "{}", shown);
            prop_assert_eq!(remark.contains("backoff"), own.backoff != naive.backoff, "{}", shown);
        }
    }
}

/// The rows from the headline on.
fn below_title(app: &App, size: (u16, u16)) -> Vec<String> {
    text(&paint(app, size)).lines().skip(1).filter(|row| !row.trim().is_empty()).map(str::to_owned).collect()
}

#[test]
fn further_agents_are_named_directly_below_the_headline() {
    for (others, words) in [
        (json!([{"startsAt": "40s"}]), "a second agent"),
        (json!([{"strategy": "pinned-key"}]), "a second agent"),
        (json!([{"startsAt": "40s"}, {"startsAt": "80s"}]), "2 further agents"),
    ] {
        let file = json!({"strategy": {"key": "none", "maxAttempts": 1}, "fault": "lost-ack", "others": others});
        for keys in ["c End", "c Home", "c c End"] {
            let mut app = open_file(&file.to_string());
            press_unchecked(&mut app, keys);

            for size in [(44, 16), (60, 18), (80, 24), (120, 40)] {
                let rows = below_title(&app, size);
                let headline_rows = 1 + rows.iter().position(|row| row.trim_end().ends_with('.')).unwrap();
                let line = &rows[headline_rows];
                assert!(line.to_lowercase().contains("each run") && line.contains(words), "{keys}: {rows:#?}");
            }
        }
    }
}
