//! The pages that draw their point: keys on arrows, equal arguments, and the fixes tried so far.

use std::collections::BTreeSet;

use retryscope_screen::app::App;
use retryscope_screen::theme::Appearance;
use serde_json::{Value, json};

use super::{each_page, forward, is_question, lesson, page_where, present};
use crate::tui::paint::{SIZE, open_file, paint, press, screen, text};
use crate::tui::stage::Stage;

const SIZES: [(u16, u16); 4] = [(60, 18), SIZE, (120, 40), (200, 55)];

fn page_that_compares(what: &str, run: &Value) -> App {
    present(&json!([{ "run": run, "at": "end", "compare": what, "headline": "Look." }]), Appearance::default())
}

fn title_row(app: &App, size: (u16, u16)) -> String {
    text(&paint(app, size)).lines().next().expect("a row").to_owned()
}

#[test]
fn the_statement_between_two_keys_follows_from_the_keys_in_the_ledger() {
    let runs = [
        json!({ "strategy": "new-key-per-attempt", "fault": "lost-ack" }),
        json!({ "strategy": { "key": "hashed" }, "fault": "lost-ack" }),
        json!({ "strategy": { "key": "hashed" }, "fault": "lost-ack", "whatIf": ["model-rewords"] }),
        // A duplicate does not mean that the keys differ.
        json!({ "strategy": { "key": "hashed" }, "fault": "lost-ack", "whatIf": ["keys-ignored"] }),
    ];
    for run in runs {
        let app = page_that_compares("keys", &run);
        let keys: BTreeSet<String> =
            app.trace().ledger().iter().filter_map(|charge| Some(app.trace().key_text(charge.key?))).collect();
        for size in SIZES {
            let shown = text(&paint(&app, size));
            let says_different = shown.contains("different key") || shown.contains("other key");
            assert_eq!((shown.contains("same key"), says_different), (keys.len() == 1, keys.len() == 2), "{shown}");
        }
    }
}

#[test]
fn the_question_about_the_reworded_retry_draws_the_call_and_withholds_its_key() {
    let mut app = page_where(|lesson| is_question(lesson) && lesson.title().contains("A reworded retry"));
    for size in [SIZE, (120, 40), (200, 55)] {
        let shown = text(&paint(&app, size));
        assert!(shown.contains("Bill for March") && shown.contains("about to be sent"), "{shown}");
        assert!(!shown.contains("6471") && !shown.contains("different") && !shown.contains("× hash"), "{shown}");
    }
    forward(&mut app);
    assert!(screen(&app).contains("key 6471"), "{}", screen(&app));
}

#[test]
fn the_page_about_equal_arguments_shows_them_twice() {
    let app = page_where(|lesson| lesson.title().contains("Two equal invoices"));
    for size in [SIZE, (120, 40), (200, 55)] {
        let shown = text(&paint(&app, size));
        let calls = shown.lines().filter(|row| row.contains("invoice-") && row.contains("  acme $49.00"));
        assert_eq!(calls.count(), 2, "{shown}");
        assert!(shown.contains("the same arguments") && shown.contains("same key"), "{shown}");
    }
}

#[test]
fn the_trail_shows_only_what_the_room_has_seen() {
    let mut trails: Vec<String> = Vec::new();
    each_page(lesson(), |app| {
        let row = title_row(app, (200, 55));
        trails.extend(row.find("× naive").map(|start| row[start..].trim_end_matches([' ', '─']).to_owned()));
    });
    trails.dedup();
    let latest: Vec<&str> = trails.iter().filter_map(|trail| trail.rsplit("  now: ").next()).collect();
    let expected = [
        "× naive retry",
        "✓ verify then retry",
        "▸ verify then retry",
        "× verify then retry",
        "× new key per attempt",
        "✓ hashed key",
        "▸ hashed key",
        "× hashed key",
        "✓ pinned key",
    ];
    assert_eq!(latest, expected);
    let whole = "× naive retry  × verify then retry  × new key per attempt  × hashed key  now: ✓ pinned key";
    assert_eq!(trails[trails.len() - 1], whole);
}

#[test]
fn the_title_row_sets_earlier_fixes_apart_from_the_pages_own() {
    let app = page_where(|lesson| lesson.title().contains("A late request again"));

    let row = title_row(&app, SIZE);

    assert!(row.contains("earlier: × hashed key  now: ✓ pinned key"), "{row}");
}

#[test]
fn a_lost_request_and_a_lost_response_have_identical_agent_columns() {
    let app = page_where(|lesson| lesson.staging().versus.is_some());

    for size in SIZES.into_iter().chain((25..40).map(|rows| (100, rows))) {
        let buffer = paint(&app, size);
        let upper = Stage::on(&buffer);
        let lower = Stage::below(&buffer, upper.bottom).expect("a second stage");
        let [upper_cells, lower_cells] = [&upper, &lower].map(|stage| {
            let positions = (stage.top..stage.bottom).flat_map(|y| (0..stage.borders[1]).map(move |x| (x, y)));
            positions.map(|position| &buffer[position]).collect::<Vec<_>>()
        });
        assert!(upper_cells.iter().eq(&lower_cells), "{}", upper.screen);
    }
}

#[test]
fn a_narrow_title_row_drops_the_oldest_fixes() {
    let row = title_row(&page_where(|lesson| lesson.title().contains("A late request again")), (60, 18));
    assert!(row.contains("✓ pin") && row.contains("A late request again") && !row.contains("naive"), "{row}");
}

#[test]
fn a_value_that_means_nothing_alone_has_its_name() {
    let task = json!({ "id": "order-7", "tool": "ship", "args": { "sku": "LAPTOP-14", "quantity": 1 } });
    let mut app = open_file(&json!({ "task": task, "strategy": "naive-retry", "fault": "none" }).to_string());
    press(&mut app, "End");
    let wide = text(&paint(&app, (200, 55)));
    assert!(wide.contains("quantity 1 LAPTOP-14"), "{wide}");
    assert!(!screen(&app).contains("ef_1 1"), "{}", screen(&app));
}

#[test]
fn a_key_that_expires_during_a_restart_does_not_shorten_the_downtime() {
    let what_if = json!(["agent-restarts", { "key-expires": { "retention": "5s" } }]);
    let mut app =
        open_file(&json!({ "strategy": { "key": "pinned" }, "fault": "lost-ack", "whatIf": what_if }).to_string());
    press(&mut app, "End");
    let shown = text(&paint(&app, (120, 40)));
    assert_eq!((shown.matches("down for ").count(), shown.matches("down for 5 s").count()), (1, 1), "{shown}");
}
