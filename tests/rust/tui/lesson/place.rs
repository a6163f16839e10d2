//! A speaker never loses the talk: the summary is the same however it is reached, and one key cannot quit.

use retryscope::model::strategy::KeySource;
use retryscope::model::{Fault, Strategy, Task};
use retryscope_core::lesson::{Lesson, full_text};
use retryscope_screen::app::{App, Screen};
use retryscope_screen::keys::ControlFlow;
use retryscope_screen::lesson::state::{LessonState, PageKind};
use serde_json::{Value, json};

use super::{each_page, first_question, lesson, page_where, start};
use crate::support::effort;
use crate::tui::paint::{press, press_in_vain, press_unchecked, screen};

/// A page whose run has a strategy of its own, and a rewording.
fn mid_talk() -> App {
    page_where(|lesson| lesson.page().kind == PageKind::Answer && lesson.beat().run.rewording().is_some())
}

fn with_closing_page() -> App {
    let mut file: Value = serde_json::from_str(&full_text(&Task::default())).expect("JSON");
    let closing = json!({"title": "Closing", "beats": [{"screen": "text", "title": "Goodbye"}]});
    file["chapters"].as_array_mut().expect("chapters").push(closing);
    start(LessonState::new(Lesson::from_json(&file.to_string()).expect("a lesson")))
}

#[track_caller]
fn assert_shows_the_16_runs(app: &App) {
    let shown = screen(app);
    assert_eq!(app.drawn_screen(), Screen::Summary, "{shown}");
    assert_eq!((&app.grid().strategies[..], &app.grid().faults[..]), (&Strategy::presets()[..], &Fault::presets()[..]));
    assert!(shown.contains("7 end in a duplicate") && shown.contains("A questions"), "{shown}");
}

#[test]
fn the_summary_has_the_talks_runs_and_questions_however_it_is_reached() {
    let ways = [
        "s",
        "End",
        "m ↓ Enter s",
        "m ↓ Enter 1 End s",
        "m ↓ Enter p p s",
        "x 2 Enter s",
        "x s",
        "m ↓ Enter c s",
        "m o s",
        "End Enter p Esc Esc",
    ];
    for (keys, has_closing_page) in effort::sampled(ways.into_iter().flat_map(|keys| [(keys, false), (keys, true)]), 3)
    {
        let mut app = if has_closing_page { with_closing_page() } else { lesson() };
        while app.lesson_state().beat().run.key_source() != &KeySource::Hashed {
            super::forward(&mut app);
        }
        press(&mut app, keys);
        assert_shows_the_16_runs(&app);
        press(&mut app, "A");
        assert!(screen(&app).contains("What is the ID in a chat?"), "{keys}\n{}", screen(&app));
    }
}

#[test]
fn esc_returns_from_the_summary_to_the_page_or_the_explored_run() {
    for keys in ["", "m ↓ Enter", "m ↓ Enter p", "x 2 Enter"] {
        let mut app = mid_talk();
        press(&mut app, keys);
        let before = (app.lesson().is_some(), app.trace().scenario().clone(), app.clock_time());
        press(&mut app, "s Esc");
        assert_eq!((app.lesson().is_some(), app.trace().scenario().clone(), app.clock_time()), before, "{keys}");
    }
}

#[test]
fn a_prepared_question_in_the_middle_of_the_talk_keeps_the_place() {
    for back in ["→", "←", "s", "Esc", "x Esc Esc"] {
        let mut app = mid_talk();
        let page = screen(&app);
        press(&mut app, "s A 2");
        super::play_out(&mut app);
        press(&mut app, back);
        assert_shows_the_16_runs(&app);
        press(&mut app, "Esc");
        assert_eq!(screen(&app), page, "{back}");
    }
}

#[test]
fn q_asks_first_after_the_first_page() {
    for open in effort::sampled([lesson, with_closing_page], 2) {
        each_page(open(), |app| {
            let (page, _) = app.lesson_state().page_number_and_count();
            if !effort::is_thorough() && page % 4 != 1 {
                return;
            }
            if app.lesson_state().is_advanced() || page > 1 {
                press_in_vain(app, "q");
                assert!(screen(app).contains("Press q again to quit"), "{}", screen(app));
            }
            assert_eq!(press_unchecked(app, "q"), ControlFlow::Quit(0), "page {page}");
        });
    }
    for keys in effort::sampled(["s", "End", "End A", "End Enter", "End x"], 2) {
        let mut app = lesson();
        press(&mut app, keys);
        assert_eq!(press_unchecked(&mut app, "q"), ControlFlow::Continue, "{keys}");
        assert_eq!(press_unchecked(&mut app, "q"), ControlFlow::Quit(0), "{keys}");
    }
    let mut app = mid_talk();
    assert_eq!(press_unchecked(&mut app, "q → q"), ControlFlow::Continue, "another key withdraws the question");
    assert_eq!(press_unchecked(&mut app, "Ctrl-C"), ControlFlow::Quit(130));
}

#[test]
fn the_vertical_arrows_turn_every_page_except_an_open_question() {
    let mut app = lesson();
    let page = |app: &App| app.lesson_state().page_number_and_count().0;
    press(&mut app, "↓");
    assert_eq!(page(&app), 2);
    press(&mut app, "↑");
    assert_eq!(page(&app), 1);

    let mut app = first_question();
    let question = page(&app);
    press(&mut app, "↓ ↓ ↑");
    assert_eq!(page(&app), question);
    super::forward(&mut app);
    press(&mut app, "↑ ↑");
    assert_eq!(page(&app), question - 1, "an answered question is an ordinary page");
}
