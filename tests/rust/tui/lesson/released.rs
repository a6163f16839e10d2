//! Lessons that were written for earlier releases.

use ratatui::style::Modifier;
use retryscope_core::lesson::{Lesson, Pane};
use retryscope_screen::app::{App, Screen};
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::theme::Appearance;
use serde_json::json;

use super::{EXPLORE, each_page, present, start, turn_until};
use crate::support;
use crate::tui::paint::{SIZE, find, paint, press, sampled, text, words};
use crate::tui::sizes::APPEARANCES;

const TITLES: [(Pane, &str); 4] =
    [(Pane::Agent, "Agent "), (Pane::InFlight, "In flight"), (Pane::Ledger, "Ledger "), (Pane::Timeline, "Timeline")];

/// The parts of the run screen whose titles are highlighted.
fn highlighted(app: &App) -> Vec<Pane> {
    let buffer = paint(app, SIZE);
    let shown = text(&buffer);
    // The page's own words can contain a title.
    let top = shown.lines().position(|row| row.contains("In flight") && row.contains("Ledger ")).expect(&shown);
    let stage = "\n".repeat(top) + &shown.lines().skip(top).collect::<Vec<_>>().join("\n");
    let is_highlighted =
        |title: &str| stage.contains(title) && buffer[find(&stage, title)].modifier.contains(Modifier::REVERSED);
    TITLES.into_iter().filter(|(_, title)| is_highlighted(title)).map(|(pane, _)| pane).collect()
}

#[test]
#[ignore = "slow: it visits every page of every released lesson"]
fn every_page_of_a_released_lesson_shows_its_words_and_its_focus() {
    let mut focused = 0;
    let releases = sampled(support::releases::all(), 3);
    for (release, name) in releases.flat_map(|release| [(release, "lesson"), (release, "lesson-starter")]) {
        let file = support::repository(format!("tests/data/releases/{release}/files/{name}.json"));
        let talk = Lesson::from_json(&std::fs::read_to_string(file).expect("a fixture")).expect("a valid lesson");
        each_page(start(LessonState::new(talk)), |app| {
            let lesson = app.lesson_state();
            for size in sampled([SIZE, (60, 18), (120, 40)], 3) {
                let shown = text(&paint(app, size));
                let flowing = words(&shown.replace(['█', '▀', '▄'], " "));
                // Code can stand beside the text.
                let sentences =
                    lesson.narration().iter().filter(|_| size.0 <= SIZE.0 || lesson.staging().code.is_none());
                for sentence in sentences {
                    assert!(flowing.contains(&sentence.replace('`', "")), "{release}: {sentence}\n{shown}");
                }
            }
            // A chat has no Timeline row.
            if app.drawn_screen() == Screen::Run && app.slide().is_none() && lesson.staging().chat.is_none() {
                let highlighted = highlighted(app);
                for (pane, title) in TITLES {
                    let is_focused = lesson.staging().focus.contains(&pane) || lesson.evidence_pane() == Some(pane);
                    assert_eq!(highlighted.contains(&pane), is_focused, "{release}, {}: {title}", lesson.title());
                }
                focused += lesson.staging().focus.len();
            }
        });
    }
    assert!(focused > 20, "{focused}");
}

#[test]
fn focus_highlights_its_column_in_every_theme() {
    let run = json!({ "strategy": "naive-retry", "fault": "lost-ack" });
    for (name, (pane, _)) in ["agent", "wire", "ledger", "ladder"].into_iter().zip(TITLES) {
        let mut app =
            present(&json!([{ "run": run, "at": "end", "focus": [name], "say": ["Look."] }]), Appearance::default());
        for appearance in APPEARANCES {
            *app.appearance_mut() = appearance;
            assert_eq!(highlighted(&app), [pane], "{appearance:?}");
        }
        press(&mut app, EXPLORE);
        assert_eq!(highlighted(&app), [], "exploring highlights nothing");
    }
}

/// The built-in lesson has neither on a page with a run.
#[test]
fn a_released_lesson_keeps_its_progress_bar_and_the_code_above_its_run() {
    let file = support::repository("tests/data/releases/2d0c0110/files/lesson.json");
    let talk = Lesson::from_json(&std::fs::read_to_string(file).expect("a fixture")).expect("a valid lesson");
    let mut app = start(LessonState::new(talk));

    turn_until(&mut app, |lesson| lesson.staging().has_progress_bar);
    let shown = text(&paint(&app, (120, 40)));
    assert!(shown.contains("━◷━"), "{shown}");

    turn_until(&mut app, |lesson| lesson.staging().code.is_some());
    let shown = text(&paint(&app, SIZE));
    let code = app.code().expect("the page's code");
    assert!(shown.contains("In flight") && code.lines.iter().all(|line| shown.contains(&line.text)), "{shown}");
}
