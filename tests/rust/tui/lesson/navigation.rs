//! Getting around the lesson: pages, chapters, the menu, and the ways out and back.

use retryscope_screen::app::{App, Screen};
use retryscope_screen::keys::Context;
use retryscope_screen::lesson::state::{LessonState, PageKind};
use retryscope_screen::theme::Appearance;
use serde_json::json;

use super::{
    EXPLORE, first_question, forward, lesson, page, page_named, page_where, present, right, start, turn_until,
};
use crate::tui::paint::{SIZE, opened, paint, press, press_in_vain, press_unchecked, sampled, screen, text};

#[test]
fn turning_back_retraces_every_page() {
    // Only the key bar changes once a question has been revealed.
    let picture = |app: &App| screen(app).lines().take(23).collect::<Vec<_>>().join("\n");
    let mut app = lesson();
    let mut pictures = vec![picture(&app)];
    while !app.lesson_state().is_at_end() {
        forward(&mut app);
        pictures.push(picture(&app));
    }
    let last = pictures.len() - 1;
    press_in_vain(&mut app, "PgDn");
    assert!(screen(&app).contains("This is the last page."), "{}", screen(&app));
    for before in pictures[..last].iter().rev() {
        press(&mut app, "PgUp");
        assert_eq!(&picture(&app), before);
    }
    press_in_vain(&mut app, "PgUp");
    assert!(screen(&app).contains("This is the first page."), "{}", screen(&app));
}

#[test]
fn screens_opened_over_a_page_return_to_it() {
    let mut app = page_where(|lesson| lesson.page().kind == PageKind::Answer);
    let before = screen(&app);
    for keys in sampled(
        [
            "s",
            "d",
            "?",
            "e",
            "o",
            "j",
            "y",
            "s Enter ] Esc",
            "o Enter ] s s Esc",
            "j Enter Esc",
            "s o j Esc Esc",
            "y y o",
        ],
        7,
    ) {
        press(&mut app, keys);
        assert!(screen(&app) != before, "{keys}");
        // Otherwise Esc would stop the search instead.
        app.finish_tasks();
        press(&mut app, "Esc");
        assert_eq!(screen(&app), before, "{keys}");
    }
}

#[test]
fn explore_opens_the_same_run_and_f5_resumes_the_page() {
    let mut app = page_named("Naive retry");
    let page_before = page(&app);
    let at = app.clock_time();
    let before = screen(&app);
    press(&mut app, EXPLORE);
    assert_eq!((app.active_key_context(), app.clock_time()), (Context::Run, at), "the same run at the same clock");
    press(&mut app, "4 f End");
    press(&mut app, "F5");
    assert_eq!((page(&app), app.clock_time(), screen(&app)), (page_before, at, before.clone()));
    // A clicker sends F5 to start a presentation.
    press_in_vain(&mut app, "F5");
}

/// A clicker sends only page up, page down, F5, Esc and the key that blanks the screen.
#[test]
fn a_clicker_alone_gives_the_whole_lesson() {
    let mut app = lesson();
    while !app.lesson_state().is_at_end() {
        let before = page(&app);
        press_unchecked(&mut app, "F5 Esc . . Esc F5 Esc");
        forward(&mut app);
        assert_eq!(page(&app), before + 1);
    }
    let shown = screen(&app);
    assert!(shown.contains("Pin the key") && !shown.contains("You got"), "nobody was asked to predict: {shown}");
}

#[test]
fn braces_move_by_chapter() {
    let mut app = lesson();
    press(&mut app, "}");
    assert_eq!(app.lesson_state().beat().chapter, 1);
    press(&mut app, "} }");
    assert_eq!(app.lesson_state().beat().chapter, 3);
    press(&mut app, "{");
    assert_eq!(app.lesson_state().beat().chapter, 2);
}

#[test]
fn home_and_end_reach_the_first_page_and_the_summary_from_any_page() {
    let (_, pages) = lesson().lesson_state().page_number_and_count();
    for (key, expected) in [("Home", 1), ("End", pages)] {
        for from in sampled(1..=pages, 4) {
            let mut app = lesson();
            // The page is still animating.
            while page(&app) < from {
                press_unchecked(&mut app, "→");
            }
            press_unchecked(&mut app, key);
            assert_eq!((page(&app), app.time_to_next_advance()), (expected, None), "{key} on page {from}");
            assert_eq!(app.drawn_screen() == Screen::Summary, key == "End");
        }
    }
    let mut app = page_where(LessonState::is_advanced);
    press(&mut app, "End");
    assert!(app.drawn_screen() == Screen::Summary && !app.lesson_state().is_advanced());
    press(&mut app, "Home");
    assert!(app.lesson_state().is_first_page());
}

#[test]
fn end_stops_at_the_summary_before_a_closing_slide_or_else_at_the_last_page() {
    let run = json!({ "run": { "strategy": "naive-retry", "fault": "lost-ack" }, "say": ["A run."] });
    let summary = json!({ "screen": "summary", "say": ["All runs."] });
    let closing = json!({ "screen": "text", "title": "Thanks" });
    for (beats, expected) in [(json!([run, summary, closing]), 2), (json!([run, run, closing]), 3)] {
        let mut app = present(&beats, Appearance::default());
        press(&mut app, "End");
        assert_eq!(page(&app), expected);
    }
}

#[test]
fn paging_stops_on_the_summary_which_links_to_the_advanced_chapters() {
    for state in [LessonState::built_in(), LessonState::built_in_short()] {
        let mut app = start(state);
        let (_, pages) = app.lesson_state().page_number_and_count();
        press_unchecked(&mut app, &"→ ".repeat(4 * pages));
        assert_eq!((app.drawn_screen(), page(&app)), (Screen::Summary, pages));
        let link = app.lesson_state().links()[0];
        press(&mut app, &format!("{} Enter", link.key));
        assert!(app.lesson_state().is_advanced() && app.lesson_state().page_number_and_count().0 == 1);
        press(&mut app, "←");
        assert_eq!((app.drawn_screen(), page(&app)), (Screen::Summary, pages));
    }
}

#[test]
fn closing_the_summary_shows_the_selected_run() {
    let mut app = opened();
    press(&mut app, "s s");
    assert_eq!((app.drawn_screen(), app.grid().chosen), (Screen::Run, app.grid().choice));
    press(&mut app, "s Enter s s");
    assert_eq!(app.drawn_screen(), Screen::Run);
}

#[test]
fn the_menu_lists_and_opens_every_chapter() {
    let chapters = lesson().lesson_state().lesson.chapters.clone();
    let mut first_pages = Vec::new();
    let mut app = lesson();
    for index in 0..chapters.len() {
        turn_until(&mut app, |lesson| lesson.beat().chapter == index);
        first_pages.push(app.lesson_state().page());
    }
    // The menu works before the lesson has begun, too.
    let mut app = opened();
    for (index, chapter) in chapters.iter().enumerate() {
        press(&mut app, if index == 0 { "m →" } else { "m → ↓" });
        for size in [(60, 18), SIZE] {
            let shown = text(&paint(&app, size));
            assert!(shown.lines().any(|row| row.contains('▸') && row.contains(&*chapter.title)), "{shown}");
        }
        press(&mut app, "Enter");
        assert_eq!(app.lesson().map(LessonState::page), Some(first_pages[index]), "{}", chapter.title);
    }
    assert_eq!(app.lesson_state().score().skipped, 0, "the earlier questions stay open");
}

/// The keys that open the quiz.
pub(super) const QUIZ: &str = "m ↓ ↓ ↓ ↓ ↓ ↓ ↓ Enter";

/// Presses a key that has to ask first, and then again.
#[track_caller]
fn confirm(app: &mut App, key: &str) {
    press_in_vain(app, key);
    press(app, key);
}

#[test]
fn the_quiz_in_the_menu_leaves_the_lesson_as_it_was() {
    let mut app = first_question();
    let key = right(&app);
    press(&mut app, &key);
    let before = screen(&app);
    press(&mut app, QUIZ);
    assert!(app.lesson_state().is_quiz_hiding_answers() && screen(&app).contains("Question 1/"), "{}", screen(&app));
    assert!(screen(&app).contains("Esc back"), "{}", screen(&app));
    press(&mut app, "1 →");
    confirm(&mut app, "Esc");
    assert_eq!(screen(&app), before, "it can be abandoned");

    press(&mut app, QUIZ);
    assert_eq!(app.lesson_state().poll().picked, None, "it starts afresh");
    let questions = app.lesson_state().questions_with_polls().count();
    for _ in 0..questions {
        let key = right(&app);
        press(&mut app, &format!("{key} →"));
    }
    assert!(screen(&app).contains(&format!("You got {questions} of {questions} right.")), "{}", screen(&app));
    forward(&mut app);
    confirm(&mut app, "l");
    assert_eq!(screen(&app), before);
}

#[test]
fn esc_leads_from_the_quiz_back_to_the_run_that_it_was_opened_from() {
    let mut app = opened();
    press(&mut app, "] ]");
    let before = screen(&app);
    press(&mut app, &format!("{QUIZ} 1 →"));
    confirm(&mut app, "Esc");
    assert_eq!(screen(&app), before);
}
