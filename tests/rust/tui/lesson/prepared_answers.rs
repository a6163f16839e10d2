//! The points and the figures of single prepared answers.

use retryscope::model::Task;
use retryscope_core::lesson::Lesson;
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::LessonState;

use super::{forward, start};
use crate::tui::paint::{built_in_lesson, paint, press_unchecked, text, words};

const SMS: &str = r#"{ "id": "parcel-7", "tool": "send_sms", "args": { "to": "+15550100", "text": "Your parcel is here" },
    "effect": { "noun": "text", "plural": "texts", "verb": "sends", "done": "sent" } }"#;

fn lesson_about_texts() -> LessonState {
    LessonState::new(Lesson::about(&serde_json::from_str::<Task>(SMS).unwrap()).unwrap())
}

/// The first page of a prepared answer, finished.
fn prepared_answer(lesson: LessonState, title: &str) -> App {
    let chapters = &lesson.lesson.chapters[lesson.lesson.main_chapters..];
    let row = chapters.iter().position(|chapter| &*chapter.title == title).expect("a prepared answer");
    let mut app = start(lesson);
    press_unchecked(&mut app, &format!("A {} Enter", "↓ ".repeat(row)));
    app.finish_playback();
    app
}

#[test]
fn giving_up_ends_on_the_duplicate_of_someone_who_asks_again() {
    for (lesson, harm, count) in
        [(built_in_lesson(), "acme pays twice", "2 charges"), (lesson_about_texts(), "there are two texts", "2 texts")]
    {
        let mut app = prepared_answer(lesson, "Why not just give up?");
        assert_eq!(app.trace().ledger().len(), 1);

        forward(&mut app);

        assert_eq!(app.trace().ledger().len(), 2);
        for size in [(60, 18), (80, 24)] {
            let shown = words(&text(&paint(&app, size)));
            assert!([" 2/2 ", harm, count].iter().all(|part| shown.contains(part)), "{shown}");
        }
    }
}

#[test]
fn the_notes_have_the_figures_on_retention_and_hidden_retries_in_any_domain() {
    for lesson in [built_in_lesson(), lesson_about_texts()] {
        for (title, figure) in [
            ("How long must keys last?", "Stripe's v1 API keeps keys for 24 hours"),
            ("Does my SDK retry?", "revised figures, hidden retries lowered the exactly-once rate from 77% to 51%"),
        ] {
            let mut app = prepared_answer(lesson.clone(), title);

            press_unchecked(&mut app, "n");

            let shown = words(&text(&paint(&app, (60, 18))));
            assert!(shown.contains(figure), "{shown}");
        }
    }
}
