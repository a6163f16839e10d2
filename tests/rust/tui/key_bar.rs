//! The key bar says what a key will do now, and keeps its distance from the text above it.

use std::time::Duration;

use retryscope_screen::app::{App, Screen};
use retryscope_screen::theme::Appearance;
use serde_json::json;

use crate::tui::lesson::{forward, lesson, play_out, present};
use crate::tui::paint::{SIZE, find, opened, paint, press, row, sampled, screen};

fn bar(app: &App) -> String {
    row(&paint(app, SIZE), SIZE.1 - 1)
}

/// A talk that has just turned to a run with a stop. A listing follows.
fn playing_page() -> App {
    let text = json!({"screen": "text", "say": ["Some words."]});
    let run = json!({
        "run": {"strategy": "naive-retry", "fault": "lost-ack"},
        "at": "end",
        "setup": "The response is lost.",
        "stop": {"at": "30s", "say": "What now?"},
        "headline": "It charges twice.",
        "code": {"title": "My loop", "lines": ["for attempt in attempts:", "  send(args)"]},
    });
    let steps = [1, 2, 3].map(|line| json!({"line": line, "text": "It sends."}));
    let listing =
        json!({"screen": "code", "headline": "In code.", "code": {"lines": vec!["send()"; 9], "steps": steps}});
    let mut app = present(&json!([text, run, listing, text]), Appearance::default());
    press(&mut app, "PgDn");
    app.advance(Duration::from_secs(1));
    app
}

#[test]
fn a_page_offers_to_step_in_every_phase() {
    let mut app = playing_page();
    assert!(bar(&app).contains("<> tick"), "{}", bar(&app));
    for (state, keys, hint) in
        [("paused", ">", "←→ tick"), ("stopped", "PgDn PgDn", "<> tick"), ("finished", "PgDn PgDn", "<[ step back")]
    {
        press(&mut app, keys);
        assert!(bar(&app).contains(&format!(" {hint}  ")), "{state}: {}", bar(&app));
    }
}

#[test]
fn the_notes_quote_what_the_room_sees() {
    let mut app = playing_page();
    for (keys, words) in [("", "The response is lost."), ("PgDn", "What now?"), ("PgDn PgDn", "It charges twice.")] {
        press(&mut app, keys);
        assert_eq!(&*app.presenter_notes().say[0], words);
        assert!(screen(&app).contains(words), "{}", screen(&app));
    }
}

#[test]
fn the_title_of_a_listing_is_above_its_code_or_absent() {
    let mut app = playing_page();
    press(&mut app, "PgDn PgDn PgDn");
    let mut titles = 0;
    for rows in 24..=40 {
        let buffer = paint(&app, (80, rows));
        for y in (0..rows).filter(|y| row(&buffer, *y).contains("My loop")) {
            assert_eq!(row(&buffer, y).trim(), "│ My loop");
            assert!(row(&buffer, y + 1).contains("for attempt in attempts:"), "{rows} rows");
            titles += 1;
        }
    }
    assert!(titles > 0);
}

#[test]
fn a_listing_has_a_blank_row_below_it_and_no_key_that_a_run_lacks() {
    let mut app = playing_page();
    press(&mut app, "PgDn PgDn PgDn");
    forward(&mut app);
    assert_eq!(bar(&app), " → next  ← page  x what if  m menu  ? help");
    for rows in 21..=40 {
        assert_eq!(row(&paint(&app, (80, rows)), rows - 2), "", "{rows}");
    }
}

#[test]
fn at_the_end_of_a_run_the_arrow_names_where_it_leads() {
    let mut app = opened();
    press(&mut app, "End");
    assert!(bar(&app).starts_with(" → summary  ") && !bar(&app).contains("s summary"), "{}", bar(&app));
    press(&mut app, "→");
    assert_eq!(app.drawn_screen(), Screen::Summary);

    let mut talk = playing_page();
    press(&mut talk, "PgDn PgDn PgDn m ↓ Enter");
    assert!(bar(&talk).starts_with(" → lesson  "), "{}", bar(&talk));
    press(&mut talk, "→");
    assert!(talk.lesson().is_some());
}

#[test]
fn a_hint_is_dropped_before_the_gaps_narrow() {
    let mut app = lesson();
    press(&mut app, "2 ↓ End");
    for columns in sampled(60..=100, 4) {
        let bar = row(&paint(&app, (columns, 24)), 23);
        assert!(bar.starts_with(" → summary  4 see the fix  ") && bar.ends_with("  ? help  q quit"), "{bar}");
    }
}

#[test]
fn the_text_of_the_summary_touches_neither_the_table_nor_the_bar() {
    for (app, key) in [(&mut opened(), "s"), (&mut lesson(), "End")] {
        press(app, key);
        play_out(app);
        let headings = find(&screen(app), "verify then").y;
        let buffer = paint(app, SIZE);
        assert_eq!([row(&buffer, headings - 1), row(&buffer, SIZE.1 - 2)], ["", ""], "{}", screen(app));
    }
}
