//! The record of a pinned key, wherever the model rewords.

use retryscope::model::by_name::Preset as _;
use retryscope::model::{Fault, Time};
use retryscope::trace::Snapshot;
use retryscope_screen::app::App;
use retryscope_screen::theme::Appearance;
use serde_json::{Value, json};

use super::Stage;
use crate::support::effort;
use crate::tui::lesson::present;
use crate::tui::paint::{SIZE, paint};

const WORDS: [&str; 2] = ["subject: \"Chairs for Berlin\"", "subject: \"Berlin: chairs\""];

fn page(strategy: &Value, fault: &str) -> App {
    let task = json!({ "id": "po-31", "tool": "order", "args": { "quantity": 40, "subject": "Chairs for Berlin" } });
    let run = json!({ "task": task, "strategy": strategy, "fault": fault });
    let mut beat = json!({ "run": run, "at": "end", "headline": "A page." });
    if strategy["key"] == "pinned" {
        beat["run"]["whatIf"] = json!([{ "model-rewords": { "retry": { "subject": "Berlin: chairs" } } }]);
    } else {
        // Earlier lessons state the words only in a script.
        beat["model"] = json!(WORDS);
    }
    present(&json!([beat]), Appearance::default())
}

fn count(entries: &[String], part: &str) -> usize {
    entries.iter().filter(|entry| entry.contains(part)).count()
}

#[test]
fn any_strategy_that_pins_its_key_saves_once_and_resends_the_first_words_under_any_fault() {
    let own = json!({ "name": "mine", "key": "pinned", "material": ["quantity"], "maxAttempts": 2 });
    for fault in Fault::all() {
        let app = page(&own, &fault.name);
        let retries = usize::from(Snapshot::at(app.trace(), app.clock_time()).attempts().len() > 1);
        let stage = Stage::of(&app, (160, 70));
        let agent = stage.agent();
        let screen = &stage.screen;
        assert_eq!([count(&agent, "harness saves"), count(&agent, "harness loads po-31")], [1, retries], "{screen}");
        assert_eq!(count(&agent, "quantity 40 \"Chairs for Berlin\""), 1, "{screen}");
        assert_eq!(count(&agent, "resends \"Chairs for Berlin\""), retries, "{screen}");
        assert_eq!(count(&agent, "your database: po-31"), 1, "{screen}");
        let unsent: Vec<_> = stage.rows.iter().filter(|row| row.agent.contains("ignored")).collect();
        assert_eq!(unsent.len(), retries, "{screen}");
        assert!(unsent.iter().all(|row| row.agent.contains("Berlin: chairs")), "{screen}");
    }
}

#[test]
fn no_other_key_has_a_record() {
    let drift = json!({ "args": { "subject": "Berlin: chairs" }, "fromAttempt": 2, "keyFollows": true });
    for key in ["none", "per-attempt", "per-run", "per-intent"] {
        let stage = Stage::of(&page(&json!({ "key": key, "drift": drift }), "lost-ack"), (120, 40));
        assert!(!stage.screen.contains("harness saves") && !stage.screen.contains("ignored"), "{}", stage.screen);
    }
}

#[test]
fn the_record_is_whole_from_the_start_and_does_not_give_away_the_retry() {
    let mut app = page(&json!("pinned-intent-key"), "lost-ack");
    for secs in [0, 1, 2, 15, 30] {
        app.set_clock(Time::from_ms(secs * 1_000));
        let stage = Stage::of(&app, SIZE);
        assert_eq!(["┏", "┃ ", "┗"].map(|edge| count(&stage.agent(), edge)), [1, 2, 1], "{}", stage.screen);
        assert!(!stage.screen.contains("Berlin: chairs") && !stage.screen.contains("ignored"), "{}", stage.screen);
    }
}

#[test]
fn the_record_stays_inside_its_column_at_any_size() {
    let app = page(&json!("pinned-intent-key"), "late-commit");
    for columns in (44..=130).step_by(3) {
        for rows in effort::sampled([16, 18, 24, 40], 3) {
            let buffer = paint(&app, (columns, rows));
            let stage = Stage::on(&buffer);
            stage.assert_borders_intact(&buffer);
            let edges = [['┏', '┓'], ['┗', '┛']];
            let is_closed =
                |entry: &String| edges.iter().all(|[left, right]| entry.contains(*left) == entry.contains(*right));
            assert!(
                stage.agent().iter().all(is_closed) && (rows < 40 || count(&stage.agent(), "┛") == 1),
                "{}",
                stage.screen
            );
        }
    }
}
