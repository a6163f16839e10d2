//! `--page` continues a talk, and quitting names the page for it.

use std::num::NonZero;
use std::time::Duration;

use retryscope_core::lesson::{Lesson, quizzes};
use retryscope_screen::app::App;
use retryscope_screen::keys::ControlFlow;
use retryscope_screen::lesson::state::{LessonState, PageKind};

use super::{EXPLORE, forward, is_question, page, start};
use crate::tui::paint::{built_in_lesson, press_unchecked, sampled, screen, words};

fn continued(lesson: LessonState, number: usize) -> App {
    let mut app = start(lesson);
    app.continue_talk_at(NonZero::new(number).unwrap());
    app.enable_animation();
    app
}

#[test]
fn a_page_plays_as_it_does_when_the_speaker_turns_to_it() {
    for lesson in [built_in_lesson(), LessonState::built_in_short()] {
        for number in sampled(2..=lesson.main_page_count(), 4) {
            let mut turned = start(lesson.clone());
            (2..number).for_each(|_| _ = turned.turn_page());
            press_unchecked(&mut turned, "PgDn");
            if turned.lesson_state().page().kind == PageKind::Answer {
                continue;
            }

            let mut app = continued(lesson.clone(), number);

            assert_eq!(screen(&app), screen(&turned), "the start of page {number}");
            for app in [&mut app, &mut turned] {
                app.advance(Duration::from_secs(600));
            }
            assert_eq!(screen(&app), screen(&turned), "the stop or the end of page {number}");
        }
    }
}

#[test]
fn a_page_waits_at_its_stop() {
    let mut app = continued(built_in_lesson(), 5);

    app.advance(Duration::from_secs(600));

    assert!(app.is_page_unfinished() && !app.is_animating(), "{}", screen(&app));
}

#[test]
fn the_number_of_an_answer_opens_its_question_and_no_question_is_answered() {
    let mut pages = built_in_lesson();
    while pages.turn_to_next_page() {
        if pages.page().kind != PageKind::Answer {
            continue;
        }
        let (number, _) = pages.page_number_and_count();

        let app = continued(built_in_lesson(), number);

        assert!(is_question(app.lesson_state()));
        assert_eq!(page(&app), number - 1);
        assert!(app.lesson_state().questions_with_polls().all(|(.., poll)| !poll.is_closed && poll.picked.is_none()));
    }
}

#[test]
fn the_timer_starts_at_the_planned_time_of_the_page() {
    let mut app = continued(built_in_lesson(), 27);
    let planned_s = app.presenter_notes().talked_s;

    app.advance(Duration::from_secs(5));
    press_unchecked(&mut app, "n");

    // The talk has 25 minutes, of which its first page takes an untimed share, and the summary 45 s.
    assert!((23 * 60..24 * 60).contains(&planned_s), "{planned_s}");
    assert_eq!(app.presenter_notes().talked_s, planned_s + 5);
    assert!(words(&screen(&app)).contains("Note: "), "neither ahead nor behind\n{}", screen(&app));
    assert!(!continued(built_in_lesson(), 1).is_talk_timer_running());
}

#[test]
fn quitting_names_the_page_of_the_talk_from_any_screen() {
    for keys in ["", "w", "s", "?", "j", EXPLORE, "A Enter", "A Enter w", "Ctrl-L"] {
        for quit in ["Ctrl-C", "q q"] {
            if (keys, quit) == ("Ctrl-L", "q q") {
                continue;
            }
            let mut app = continued(built_in_lesson(), 10);
            press_unchecked(&mut app, keys);
            assert_eq!(app.page_number_of_abandoned_talk(), None, "{keys}");

            assert_ne!(press_unchecked(&mut app, quit), ControlFlow::Continue, "{keys} {quit}");

            assert_eq!(app.page_number_of_abandoned_talk(), Some(10), "{keys} {quit}");
        }
    }
}

#[test]
fn quitting_names_no_page_at_either_end_of_the_talk() {
    for (number, keys) in [(1, "Ctrl-C"), (1, "A Enter Ctrl-C"), (27, "Ctrl-C"), (27, "A Enter Ctrl-C")] {
        let mut app = continued(built_in_lesson(), number);

        press_unchecked(&mut app, keys);

        assert_eq!(app.page_number_of_abandoned_talk(), None, "{number}: {keys}");
    }
}

#[test]
fn quitting_a_quiz_alone_names_no_page() {
    let mut quiz = start(LessonState::quiz(Lesson::from_json(quizzes()[0]).unwrap()));
    forward(&mut quiz);

    press_unchecked(&mut quiz, "Ctrl-C");

    assert_eq!(quiz.page_number_of_abandoned_talk(), None);
}

#[test]
fn the_prompt_to_quit_does_not_claim_that_the_place_is_lost() {
    let mut app = super::lesson();
    app.continue_talk_at(NonZero::new(10).unwrap());

    press_unchecked(&mut app, "q");

    assert_eq!(app.status_message().unwrap().text(), "Press q again to quit.");
}
