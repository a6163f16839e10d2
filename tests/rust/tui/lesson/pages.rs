//! Checks that hold for every page of the lesson.

use retryscope::model::Text;
use retryscope_core::lesson::BeatStaging;
use retryscope_core::lesson::Lesson;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::lesson::state::{LessonState, PageKind};

use super::{each_page, is_question, lesson, start, without_page_number};
use crate::support::folders;
use crate::support::main_lesson;
use crate::tui::paint::{SIZE, built_in_lesson, paint, press, press_unchecked, sampled, screen, text, words};
use crate::tui::sizes::APPEARANCES;
use crate::tui::stage::Stage;

/// A snapshot is named after its chapter and its place in it, so a new page leaves the other chapters' snapshots alone.
#[test]
fn every_page_matches_its_snapshot() {
    let mut chapters: Vec<String> = Vec::new();
    each_page(lesson(), |app| {
        let chapter = chapter_slug(app.lesson_state());
        chapters.push(chapter.clone());
        let place = chapters.iter().filter(|earlier| **earlier == chapter).count();
        let shown = if app.lesson_state().is_advanced() { screen(app) } else { without_page_number(&screen(app)) };
        insta::assert_snapshot!(format!("{chapter}-{place}"), shown);
    });
    let files = folders::entries(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/rust/tui/lesson/snapshots"));
    let names = files.iter().map(|file| file.file_name().expect("a name").to_string_lossy());
    let snapshots = names.filter(|name| name.contains("__pages__") && !name.contains(".snap.")).count();
    assert_eq!(snapshots, chapters.len(), "delete the snapshots of removed pages");
}

/// `naive-retry`, or `advanced-races`.
fn chapter_slug(lesson: &LessonState) -> String {
    let part = if lesson.is_advanced() { "advanced" } else { "" };
    let title = format!("{part} {}", lesson.beat().title).to_lowercase().replace('\'', "");
    title.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect::<Vec<_>>().join("-")
}

#[test]
fn the_title_bar_counts_the_main_pages_and_names_a_question_from_the_audience() {
    let (_, pages) = lesson().lesson_state().page_number_and_count();
    let mut number = 0;
    each_page(lesson(), |app| {
        number += 1;
        let place = if number > pages { "Q&A:".to_owned() } else { format!("{number}/{pages}") };
        let expected = format!("─ {place} {}", app.lesson_state().beat().title);
        assert!(screen(app).starts_with(&expected), "{}", screen(app));
    });
    assert!(number > pages);
}

#[test]
fn no_text_is_truncated_on_small_screens() {
    each_page(lesson(), |app| {
        let lesson = app.lesson_state();
        let staging = lesson.staging();
        let mut expected: Vec<&Text> = staging.headline.iter().chain(lesson.narration()).collect();
        match (&lesson.beat().question, lesson.page().kind) {
            (Some(question), PageKind::Question) => {
                expected.push(&question.ask);
                expected.extend(question.options.iter().map(|option| &option.text));
            }
            (Some(question), _) => expected.push(&question.options[question.right].text),
            (None, _) => {}
        }
        for size in [(60, 18), SIZE] {
            let shown = text(&paint(app, size));
            // A QR code can stand beside the text.
            let flowing = words(&shown.replace(['█', '▀', '▄'], " "));
            for part in &expected {
                assert!(flowing.contains(&part.replace('`', "")), "{part}\n{shown}");
            }
            // A long link loses its scheme, so that it stays on one row.
            assert!(staging.source.iter().all(|link| shown.contains(link.trim_start_matches("https://"))), "{shown}");
            assert!(app.drawn_screen() != Screen::Summary || shown.matches("2 CHARGES").count() == 7 + 1, "{shown}");
        }
    });
}

#[test]
fn every_run_of_the_main_lesson_is_shown_whole_at_80x24() {
    each_page(lesson(), |app| {
        let lesson = app.lesson_state();
        if shows_run(app) && !lesson.is_advanced() {
            let stage = Stage::of(app, SIZE);
            assert!(!stage.has_scrolled() && !stage.goes_on_below(), "{}", stage.screen);
        }
    });
}

fn shows_run(app: &App) -> bool {
    app.drawn_screen() == Screen::Run && app.slide().is_none()
}

/// Only code, or a second run, may move the stage down, and only large keys may move it up. Its bottom
/// is the same for a question and for its answer.
#[test]
fn the_stage_stays_in_place_whatever_is_answered() {
    let stages = |app: &App| -> Vec<Stage> {
        sampled([SIZE, (120, 40), (200, 55)], 3).map(|size| Stage::of(app, size)).collect()
    };
    let first = stages(&lesson());
    for answer in sampled(["1", "2", "3"], 3) {
        let mut bottoms_of_question = None;
        each_page(lesson(), |app| {
            let asked = bottoms_of_question.take();
            if is_question(app.lesson_state()) {
                press(app, answer);
            }
            let lesson = app.lesson_state();
            if shows_run(app) && lesson.staging().code.is_none() && lesson.staging().versus.is_none() {
                let stages = stages(app);
                for (stage, first) in stages.iter().zip(&first) {
                    let may_rise = lesson.beat().question.is_none() && stage.screen.contains("key of request");
                    assert!(stage.top == first.top || (may_rise && stage.top < first.top), "{}", stage.screen);
                }
                let bottoms: Vec<_> = stages.iter().map(|stage| stage.bottom).collect();
                assert!(asked.is_none_or(|asked| asked == bottoms), "{}", stages[0].screen);
                bottoms_of_question = is_question(lesson).then_some(bottoms);
            }
        });
    }
}

#[test]
fn the_large_view_keeps_the_stage() {
    for appearance in sampled(APPEARANCES, 6) {
        let mut app = App::with_lesson(built_in_lesson(), appearance).expect("short runs");
        assert!(!app.wants_large_type());
        press_unchecked(&mut app, "g");
        each_page(app, |app| {
            for size in sampled([(60, 18), SIZE, (200, 55)], 3) {
                let buffer = paint(app, size);
                assert!(app.wants_large_type());
                assert!(!shows_run(app) || Stage::below(&buffer, 0).is_some(), "{}", text(&buffer));
            }
        });
    }
}

#[test]
fn a_lesson_without_staging_shows_changes_only_for_a_new_strategy() {
    let mut introduced = Vec::new();
    let mut diffs = 0;
    each_page(start(LessonState::new(main_lesson())), |app| {
        if app.drawn_screen() != Screen::Run {
            return;
        }
        let strategy = &app.trace().scenario().strategy;
        if !introduced.contains(strategy) {
            introduced.push(strategy.clone());
        }
        let is_new = introduced.len() > 1 && introduced.last() == Some(strategy);
        let shows_changes = app.code().is_some_and(|code| code.subtitle.starts_with("changes from"));
        assert!(is_new || !shows_changes, "{}", screen(app));
        diffs += usize::from(shows_changes);
    });
    assert!(diffs > 3);
}

#[test]
fn every_page_can_show_its_note() {
    for keys in ["n", "n g"] {
        let mut app = lesson();
        press(&mut app, keys);
        each_page(app, |app| {
            let note = app.presenter_notes().note.expect("a note");
            for size in sampled([(60, 18), SIZE, (120, 40)], 3) {
                let shown = text(&paint(app, size));
                assert!(shown.contains(" Note") && shown.contains(&format!(": {}", &note[..15])), "{shown}");
            }
        });
    }
}

/// Some questions ask what the agent can conclude, which its column normally states.
#[test]
fn the_agent_column_does_not_answer_an_open_question() {
    let mut stated = 0;
    each_page(lesson(), |app| {
        if shows_run(app) {
            let stage = Stage::of(app, SIZE);
            let agent = stage.agent().concat();
            let states_belief = agent.contains("believes") || agent.contains("unknown");
            assert!(!(states_belief && is_question(app.lesson_state())), "{}", stage.screen);
            stated += usize::from(states_belief);
        }
    });
    assert!(stated > 10, "{stated}");
}

#[test]
fn a_lesson_with_overlong_text_can_still_be_presented() {
    let long = Text::new(&"lengthy ".repeat(240));
    let mut lesson = Lesson::built_in();
    lesson.title = long.clone();
    for beat in &mut lesson.beats {
        // Every page shows its sentences if none is a slide.
        beat.staging = BeatStaging::default();
        beat.say = vec![long.clone()];
        for option in beat.question.iter_mut().flat_map(|question| &mut question.options) {
            option.text = long.clone();
            option.why = long.clone();
        }
    }
    let mut state = LessonState::new(lesson);
    state.room = true;
    each_page(start(state), |app| {
        for size in sampled([(44, 16), SIZE, (120, 40)], 3) {
            let shown = text(&paint(app, size));
            assert!(shown.contains("lengthy") && shown.contains("help"), "{shown}");
        }
    });
}
