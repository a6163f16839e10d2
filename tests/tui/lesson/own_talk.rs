//! A speaker's own talk: the built-in lesson about their task, and text and code pages.

use std::time::Duration;

use retryscope::lesson::{Talk, full_text};
use retryscope::model::Scenario;
use retryscope::tui::app::App;
use retryscope::tui::lesson::{LessonState, PageKind};
use retryscope::tui::notes_view;
use retryscope::tui::theme::Appearance;
use serde_json::{Value, json};

use super::pages::each_page;
use super::{forward, words};
use crate::paint::{SIZE, paint, press, screen, text};
use crate::sizes::APPEARANCES;

const EMAIL: &str = include_str!("../../../assets/scenario-email.json");
const TICKET: &str = r#"{
    "task": {
        "id": "case-9", "tool": "create_ticket", "args": { "title": "Printer is jammed", "priority": 2 },
        "effect": { "noun": "support ticket", "plural": "support tickets", "verb": "opens", "done": "opened" }
    },
    "strategy": "naive-retry", "fault": "lost-ack"
}"#;

/// Opens a scenario as the command line does, and presses `l`.
fn lesson_from(scenario: &Scenario, state: LessonState) -> App {
    let mut app = App::new(scenario, state, Appearance::default()).expect("a short run");
    press(&mut app, "l");
    app
}

fn assert_no_payment(app: &App, size: (u16, u16)) {
    let notes = notes_view::lines(Some(&app.presenter_notes()), 200);
    let notes: Vec<String> = notes.into_iter().map(|(_, line)| line).collect();
    let shown = format!("{}\n{}", text(&paint(app, size)), notes.join("\n")).to_lowercase();
    for word in ["acme", "charg", "ch_", "$49", "task-42", "{{"] {
        assert!(!shown.contains(word), "{word}\n{shown}");
    }
}

#[test]
fn no_page_about_another_task_mentions_the_payment() {
    for file in [EMAIL, TICKET] {
        let scenario = Scenario::from_json(file).expect("a scenario");
        let mut all = String::new();
        each_page(lesson_from(&scenario, LessonState::built_in()), |app| {
            all += &screen(app);
            for size in [SIZE, (120, 40), (200, 55)] {
                assert_no_payment(app, size);
            }
            if app.lesson_state().page().kind == PageKind::Question {
                press(app, "1 PgDn");
                while let Some(wait) = app.wake() {
                    assert_no_payment(app, SIZE);
                    app.advance(wait.max(Duration::from_millis(500)));
                }
                press(app, "PgUp");
            }
        });
        let task = &scenario.task;
        for part in [&*task.tool, &*task.id, &*task.effect().plural, &task.effect().id(2), "Advanced 16/16"] {
            assert!(all.contains(part), "{part}");
        }
    }
}

#[test]
fn the_printed_lesson_is_the_one_that_l_opens() {
    let scenario = Scenario::from_json(EMAIL).expect("a scenario");
    let printed = Talk::from_json(&full_text(&scenario.task)).expect("a valid lesson");
    for (state, talk) in [(LessonState::built_in(), printed.clone()), (LessonState::built_in_short(), printed.short())]
    {
        let opened = lesson_from(&scenario, state);
        assert_eq!(opened.lesson_state().lesson, talk.lesson);
        let from_file = App::with_lesson(LessonState::of_talk(talk), Appearance::default()).expect("short runs");
        assert_eq!(screen(&opened), screen(&from_file));
    }
}

#[test]
fn a_lesson_file_keeps_its_own_task() {
    let scenario = Scenario::from_json(EMAIL).expect("a scenario");
    let app = lesson_from(&scenario, LessonState::of_talk(Talk::built_in()));
    assert!(screen(&app).contains("acme"));
}

fn present(beats: &Value, appearance: Appearance) -> App {
    let file = json!({ "title": "Mine", "about": "A talk.", "chapters": [{ "title": "All", "beats": beats }] });
    let talk = Talk::from_json(&file.to_string()).expect("a valid lesson");
    App::with_lesson(LessonState::of_talk(talk), appearance).expect("short runs")
}

fn slides() -> Value {
    let code = ["func retry() {\r\n\tsend(key) // same key\r\n}\r\n"];
    json!([
        { "screen": "text", "title": "Retries at work" },
        { "screen": "code", "code": { "title": "retry.go", "language": "Go", "lines": code, "highlight": [2] } },
        { "run": { "strategy": "naive-retry", "fault": "lost-ack" }, "code": { "lines": ["send()"] }, "say": ["A run."] },
        { "screen": "text", "say": ["Thank you."], "link": format!("https://example.com/{}end", "long/".repeat(15)) },
    ])
}

#[test]
fn text_and_code_pages_appear_on_screen_and_in_the_notes() {
    let mut app = present(&slides(), Appearance::default());
    let next = |app: &App| app.presenter_notes().next.iter().map(ToString::to_string).collect::<Vec<_>>();
    assert!(screen(&app).contains("Retries at work") && !screen(&app).contains("Ledger"), "{}", screen(&app));
    assert_eq!(&*app.presenter_notes().say[0], "Retries at work");
    assert_eq!(next(&app), ["retry.go"]);
    press(&mut app, "PgDn");
    assert!(!app.is_animating());
    insta::assert_snapshot!("code-page", screen(&app));
    forward(&mut app);
    assert!(screen(&app).contains("send()") && screen(&app).contains("Ledger"), "{}", screen(&app));
    assert!(next(&app)[1].starts_with("https://example.com/"));
    forward(&mut app);
    for size in [(60, 18), SIZE, (120, 40)] {
        let shown = text(&paint(&app, size)).replace([' ', '\n'], "");
        assert!(shown.contains(&format!("Thankyou.https://example.com/{}end", "long/".repeat(15))), "{shown}");
    }
    press(&mut app, "Esc");
    assert!(screen(&app).contains("naive retry × lost-ack"), "{}", screen(&app));
}

#[test]
fn a_long_listing_shows_its_highlighted_line_and_counts_the_hidden_ones() {
    let lines: Vec<String> = (1..=100).map(|n| format!("statement_{n}();")).collect();
    let app =
        present(&json!([{ "screen": "code", "code": { "lines": lines, "highlight": [70] } }]), Appearance::default());
    let shown = screen(&app);
    let count = shown.matches("statement_").count();
    assert!(shown.contains("▸ statement_70();") && shown.contains(&format!("{} lines hidden", 100 - count)), "{shown}");
}

#[test]
fn slides_with_any_text_fit_every_size_and_theme() {
    for word in ["lengthy ", "w", "漢字", "\u{1b}[2J", "`"] {
        let long = word.repeat(150);
        let roles = json!({ "model": long, "harness": long, "service": long, "ledger": long, "person": long });
        let beats = json!([
            { "screen": "text", "title": long, "say": [long, long], "link": long },
            { "screen": "code", "code": { "title": long, "lines": vec![&long; 40] }, "say": [long] },
            { "screen": "diagram", "roles": roles, "say": [long] },
            {
                "run": { "strategy": "naive-retry", "fault": "lost-ack" }, "at": "end", "say": [long],
                "chat": { "user": long, "agent": long, "records": long },
            },
        ]);
        for appearance in
            APPEARANCES.into_iter().filter(|appearance| word.is_ascii() || *appearance == Appearance::default())
        {
            each_page(present(&beats, appearance), |app| {
                for size in [(44, 16), (60, 18), (76, 19), SIZE, (120, 40), (200, 55)] {
                    assert!(words(&text(&paint(app, size))).contains("quit"));
                }
                press(app, "n g");
            });
        }
    }
}
