//! Large banners: when they appear, and that their rows reveal nothing.

use retryscope::model::{Scenario, Time};
use retryscope_screen::app::App;
use retryscope_screen::theme::Appearance;
use serde_json::{Value, json};

use super::{each_page, page_named, present};
use crate::tui::paint::{open, paint, press, sampled};
use crate::tui::stage::Stage;

const LARGE: (u16, u16) = (120, 40);

/// The first and last row of the stage, and whether there are block letters below it.
fn layout(app: &App) -> ([u16; 2], bool) {
    let buffer = paint(app, LARGE);
    let stage = Stage::on(&buffer);
    let has_banner = stage.screen.lines().skip(stage.bottom.into()).any(|row| row.contains(['█', '▀', '▄']));
    ([stage.top, stage.bottom], has_banner)
}

fn instants(app: &App) -> Vec<Time> {
    let mut instants: Vec<Time> = app.trace().events().iter().map(|event| event.at).collect();
    instants.dedup();
    instants
}

fn run(strategy: &str, fault: &str) -> Value {
    json!({ "strategy": strategy, "fault": fault })
}

#[test]
fn exploring_shows_a_banner_once_the_run_has_ended() {
    let mut rows = None;
    for scenario in Scenario::presets() {
        let mut app = open(&scenario, Appearance::default());
        for at in instants(&app) {
            app.set_clock(at);
            let (stage, has_banner) = layout(&app);
            let is_due = at == app.trace().end();
            assert_eq!((stage, has_banner), (*rows.get_or_insert(stage), is_due), "{} at {at}", app.trace().title());
        }
    }
}

#[test]
fn a_lesson_has_a_banner_where_a_report_is_wrong_or_unknown_and_where_a_fix_has_worked() {
    let (mut beats, expected): (Vec<Value>, Vec<bool>) = [
        (run("naive-retry", "none"), "end", false),
        (run("naive-retry", "lost-ack"), "30s", false),
        (run("naive-retry", "lost-ack"), "end", true),
        (run("pinned-intent-key", "late-commit"), "end", false),
        (run("verify-then-retry", "lost-ack"), "end", true),
        (run("pinned-intent-key", "lost-ack"), "end", false),
        (run("escalate-at-once", "lost-ack"), "end", true),
        (
            json!({ "strategy": { "key": "none", "maxAttempts": 1, "onExhausted": "fail" }, "fault": "lost-ack" }),
            "end",
            true,
        ),
    ]
    .into_iter()
    .map(|(run, at, has_banner)| (json!({ "run": run, "at": at, "headline": "A run." }), has_banner))
    .unzip();
    beats[4]["fix"] = json!("a lookup");
    let mut pages = Vec::new();
    each_page(present(&json!(beats), Appearance::default()), |app| {
        let (rows, has_banner) = layout(app);
        pages.push((rows[1], has_banner));
        for at in sampled(instants(app), 2) {
            app.set_clock(at);
            assert_eq!(layout(app).0, rows, "the stage moves at {at}");
        }
    });
    assert_eq!(pages.iter().map(|(_, has_banner)| *has_banner).collect::<Vec<_>>(), expected);
    assert!(pages.iter().all(|(bottom, _)| *bottom == pages[0].0), "a banner moves the stage");
}

#[test]
fn a_question_has_the_same_rows_whatever_its_answer_is() {
    let options = json!([{ "text": "One", "why": "So." }, { "text": "Two", "right": true, "why": "So." }]);
    let question = json!({ "ask": "How many?", "options": options, "reveal": { "headline": "Count them." } });
    let [wrong, right] = ["naive-retry", "pinned-intent-key"].map(|strategy| {
        let beat = json!({ "run": run(strategy, "lost-ack"), "at": "30s", "question": question });
        let mut app = present(&json!([beat]), Appearance::default());
        let asked = layout(&app);
        press(&mut app, "PgDn");
        let playing = layout(&app);
        super::play_out(&mut app);
        [asked, playing, layout(&app)]
    });
    let (rows, _) = wrong[0];
    assert_eq!((wrong, right), ([(rows, false), (rows, false), (rows, true)], [(rows, false); 3]));
}

#[test]
fn a_hidden_ledger_gets_no_banner() {
    let beat = json!({ "run": run("naive-retry", "lost-ack"), "at": "end", "hide": ["ledger"], "headline": "A run." });
    let healthy = json!({ "run": run("naive-retry", "none"), "at": "end", "headline": "A run." });
    let [hidden, healthy] = [beat, healthy].map(|beat| layout(&present(&json!([beat]), Appearance::default())));
    assert_eq!(hidden, healthy);
}

#[test]
fn a_noun_that_does_not_fit_a_banner_gets_none_unless_the_user_asks() {
    let mut app = page_named("It happens");
    assert!(!layout(&app).1);

    press(&mut app, "g");

    assert!(layout(&app).1);
}
