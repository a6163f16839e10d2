//! Checks that hold for every page of the lesson.

use retryscope::lesson::{Lesson, paragraph};
use retryscope::model::Text;
use retryscope::tui::app::{App, Screen};
use retryscope::tui::lesson::{LessonState, PageKind};
use retryscope::tui::theme::Appearance;

use super::{forward, lesson, page, words};
use crate::paint::{SIZE, paint, press, screen, text};
use crate::sizes::APPEARANCES;

/// Visits every page, including the advanced chapters.
pub(super) fn each_page(mut app: App, mut visit: impl FnMut(&mut App)) {
    loop {
        visit(&mut app);
        if !app.lesson_state().is_at_end() {
            forward(&mut app);
            continue;
        }
        let last = app.lesson_state().page();
        press(&mut app, "]");
        if app.lesson_state().page() == last {
            return;
        }
    }
}

#[test]
fn every_page_matches_its_snapshot() {
    each_page(lesson(), |app| {
        let part = if app.lesson_state().is_advanced() { "advanced" } else { "page" };
        insta::assert_snapshot!(format!("{part}-{:02}", page(app)), screen(app));
    });
}

#[test]
fn no_text_is_truncated_on_small_screens() {
    each_page(lesson(), |app| {
        let lesson = app.lesson_state();
        let mut expected = vec![paragraph(lesson.narration()).replace('`', "")];
        match (&lesson.beat().question, lesson.page().kind) {
            (Some(question), PageKind::Question) => {
                expected.push(question.ask.to_string());
                expected.extend(question.options.iter().map(|option| option.text.to_string()));
            }
            (Some(question), _) => expected.push(question.options[question.right].why.to_string()),
            (None, _) => {}
        }
        for size in [(60, 18), SIZE] {
            let shown = text(&paint(app, size));
            for part in &expected {
                assert!(words(&shown).contains(part), "{part}\n{shown}");
            }
            assert!(app.screen != Screen::Summary || shown.matches("2 charges").count() == 7, "{shown}");
        }
    });
}

#[test]
fn the_panes_stay_in_place_whatever_is_answered() {
    for size in [SIZE, (120, 40), (200, 55)] {
        let positions = |app: &App| {
            let shown = text(&paint(app, size));
            let border = |title| shown.lines().position(|row| row.contains('╭') && row.contains(title));
            let status = shown.lines().position(|row| row.contains("Reported: "));
            [border("Agent "), border("In flight "), border("Ledger "), status].map(|row| row.expect(&shown))
        };
        let expected = positions(&lesson());
        for answer in ["1", "2", "3"] {
            each_page(lesson(), |app| {
                if app.lesson_state().page().kind == PageKind::Question {
                    press(app, answer);
                }
                if app.screen == Screen::Run && app.slide().is_none() {
                    assert_eq!(positions(app), expected, "{}", text(&paint(app, size)));
                }
            });
        }
    }
}

#[test]
fn the_large_view_appears_only_on_request_and_keeps_the_panes() {
    for appearance in APPEARANCES {
        let mut app = App::with_lesson(LessonState::built_in(), appearance).expect("short runs");
        assert!(!app.is_large_on((200, 55).into()));
        press(&mut app, "g");
        each_page(app, |app| {
            for size in [(60, 18), SIZE, (200, 55)] {
                let shown = text(&paint(app, size));
                assert!(app.is_large_on(size.into()));
                assert!(app.screen != Screen::Run || app.slide().is_some() || shown.contains("In flight"), "{shown}");
            }
        });
    }
}

#[test]
fn a_lesson_without_staging_shows_changes_only_for_a_new_strategy() {
    let mut introduced = Vec::new();
    let mut diffs = 0;
    each_page(
        App::with_lesson(LessonState::new(Lesson::built_in()), Appearance::default()).expect("short runs"),
        |app| {
            if app.screen != Screen::Run {
                return;
            }
            let buffer = paint(app, (120, 40));
            let strategy = &app.trace().scenario().strategy;
            if !introduced.contains(strategy) {
                introduced.push(strategy.clone());
            }
            let is_new = introduced.len() > 1 && introduced.last() == Some(strategy);
            let shows_changes = text(&buffer).contains("code: changes from");
            assert!(is_new || !shows_changes, "{}", text(&buffer));
            diffs += usize::from(shows_changes);
        },
    );
    assert!(diffs > 3);
}

#[test]
fn every_page_can_show_its_note() {
    for keys in ["n", "n g"] {
        let mut app = lesson();
        press(&mut app, keys);
        each_page(app, |app| {
            let note = app.lesson_state().beat().note.as_ref().expect("a note");
            for size in [SIZE, (60, 18), (120, 40)] {
                let shown = text(&paint(app, size));
                assert!(shown.contains(&format!("Note: {}", &note[..15])), "{shown}");
            }
        });
    }
}

/// Some questions ask what the agent can conclude, which its pane normally states.
#[test]
fn the_agent_pane_does_not_answer_an_open_question() {
    let states_belief = |app: &App| ["Believes:", "Outcome:"].iter().any(|label| screen(app).contains(label));
    let mut app = lesson();
    press(&mut app, "] ] ]");
    assert!(states_belief(&app));
    each_page(lesson(), |app| {
        assert!(app.lesson_state().page().kind != PageKind::Question || !states_belief(app), "{}", screen(app));
    });
}

#[test]
fn a_lesson_with_overlong_text_can_still_be_presented() {
    let long = Text::new(&"lengthy ".repeat(240));
    let mut lesson = Lesson::advanced();
    lesson.title = long.clone();
    for beat in &mut lesson.beats {
        beat.say = vec![long.clone()];
        for option in beat.question.iter_mut().flat_map(|question| &mut question.options) {
            option.text = long.clone();
            option.why = long.clone();
        }
    }
    let mut state = LessonState::new(lesson);
    state.room = true;
    each_page(App::with_lesson(state, Appearance::default()).expect("short runs"), |app| {
        for size in [(44, 16), SIZE, (120, 40)] {
            let shown = text(&paint(app, size));
            assert!(shown.contains("lengthy") && shown.contains("quit"), "{shown}");
        }
    });
}
