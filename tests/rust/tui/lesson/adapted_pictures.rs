//! The pictures of a talk about another task show that task's values, and show them alike.

use retryscope::model::Task;
use retryscope_core::lesson::Lesson;
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::LessonState;

use super::{forward, start, turn_until};
use crate::tui::paint::{SIZE, paint, press, screen, text, words};
use crate::tui::stage::Stage;

const SIZES: [(u16, u16); 3] = [SIZE, (120, 40), (200, 55)];
const PICKUP: &str = r#"{ "address": "12 Dock Road", "date": "2027-01-08", "parcels": 3,
    "instructions": "Ring the bell at the loading bay" }"#;

/// The first page of a chapter, in a talk about a courier pickup with these arguments.
fn chapter(title: &str, args: &str) -> App {
    let effect = r#"{ "noun": "courier pickup", "plural": "courier pickups", "verb": "books", "done": "booked" }"#;
    let task = format!(r#"{{ "id": "shipment-4812", "tool": "book_pickup", "args": {args}, "effect": {effect} }}"#);
    let task: Task = serde_json::from_str(&task).expect("a task");

    let mut app = start(LessonState::new(Lesson::about(&task).expect("a lesson")));
    turn_until(&mut app, |lesson| &*lesson.beat().title == title);
    app
}

#[test]
fn a_long_call_takes_the_spare_rows() {
    let app = chapter("Model, harness and ledger", PICKUP);

    for size in SIZES {
        let agent = Stage::of(&app, size).agent().join(" ");
        let call =
            r#"book_pickup(12 Dock Road, 2027-01-08, parcels 3, instructions: "Ring the bell at the loading bay")"#;
        assert!(agent.contains(call), "{agent}");
    }
}

#[test]
fn a_long_call_is_cut_if_the_stage_would_scroll() {
    let app = chapter("Model, harness and ledger", PICKUP);

    let stage = Stage::of(&app, (60, 18));

    assert!(!stage.has_scrolled() && !stage.goes_on_below(), "{}", stage.screen);
}

#[test]
fn the_time_of_a_duplicate_does_not_continue_its_value() {
    let app = chapter("Naive retry", r#"{ "date": "2027-01-08" }"#);

    let ledger = Stage::of(&app, SIZE).ledger();

    assert_eq!(ledger.last().expect("an entry"), "2027-01-08 00:33");
}

#[test]
fn the_record_and_the_ledger_begin_with_the_same_value() {
    for (args, first_letters) in [
        (PICKUP, "12 D"),
        (r#"{ "parcels": 3, "depot": "Leeds", "note": "Ring the bell" }"#, "Leeds"),
        (r#"{ "note": "Ring the bell", "depot": "Leeds" }"#, "Leeds"),
        (r#"{ "note": "Ring the bell", "parcels": 3 }"#, "Ring"),
    ] {
        let app = chapter("Pin the key", args);

        for size in SIZES {
            let stage = Stage::of(&app, size);
            let agent = stage.agent();
            let mut saved = agent.iter().filter_map(|row| row.strip_prefix("┃ "));
            let record = saved.find(|row| !row.starts_with("key ")).expect("a record").trim_start_matches("args ");
            let ledger = stage.ledger();
            let (_id, entry) = ledger[0].split_once(' ').expect("an entry with values");
            assert!(record.trim_start_matches('"').starts_with(first_letters), "{}", stage.screen);
            assert!(entry.starts_with(first_letters), "{}", stage.screen);
        }
    }
}

#[test]
fn the_record_shows_every_saved_argument_or_an_ellipsis() {
    for (args, values) in [
        (PICKUP, &["12 Dock Road", "2027-01-08", "3", "Ring the bell at the loading bay"][..]),
        (r#"{ "parcels": 3, "depot": "Leeds", "note": "Ring the bell" }"#, &["3", "Leeds", "Ring the bell"]),
        (r#"{ "note": "Ring the bell at the loading bay", "parcels": 3 }"#, &["3", "loading bay"]),
        (r#"{ "a": "Ann", "b": "Bob", "c": "Cid", "d": "Dee", "e": "Eve", "note": "Ring" }"#, &["Eve", "Ring"]),
        (r#"{ "depot": "Leeds", "note": "Ring it" }"#, &["Leeds", "Ring it"]),
    ] {
        let mut app = chapter("Pin the key", args);
        for _page in 0..2 {
            for size in [(60, 18), SIZE, (100, 30), (120, 40)] {
                let stage = Stage::of(&app, size);
                let agent = stage.agent();
                let rows = agent.iter().filter_map(|row| row.strip_prefix("┃ ")?.strip_suffix('┃'));
                let record = words(&rows.filter(|row| !row.starts_with("key ")).collect::<String>());

                let is_whole = values.iter().all(|value| record.contains(value));
                assert!(record.is_empty() || is_whole != record.contains('…'), "{record}\n{}", stage.screen);
            }
            forward(&mut app);
        }
    }
}

#[test]
fn what_if_speaks_of_both_runs_only_if_it_draws_both() {
    let mut app = chapter("Pin the key", PICKUP);
    forward(&mut app);

    press(&mut app, "x 7");

    for size in [(60, 18), SIZE, (120, 40), (200, 55)] {
        let shown = text(&paint(&app, size));
        assert_eq!(shown.contains("In both runs"), shown.contains("╭ This run"), "{shown}");
    }
}

#[test]
fn every_cell_of_the_summary_has_a_noun() {
    let app = chapter("Summary", PICKUP);

    let shown = screen(&app);

    assert_eq!(shown.matches("2 PICKUPS").count() + shown.matches("✓ 1 pickup").count(), 16, "{shown}");
}

#[test]
fn the_ninth_answer_shows_the_key_that_the_fourth_column_sends() {
    let mut answer = chapter("Summary", PICKUP);
    let mut fourth_column = chapter("Summary", PICKUP);

    press(&mut answer, "A 9");
    press(&mut fourth_column, "Enter");

    let run = fourth_column.trace();
    let key = run.key_text(run.ledger()[0].key.expect("a key"));
    assert!(screen(&answer).contains(&format!("# {key} ")), "{key}\n{}", screen(&answer));
}
