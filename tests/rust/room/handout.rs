//! The lesson as a file: when the room offers it, what it holds, and many downloads during a vote.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::sync::Barrier;
use std::thread;
use std::time::Duration;

use retryscope::export::page;
use retryscope::room::Room;
use retryscope::room::handout::offer_lesson;
use retryscope::room::quiz::number_questions;
use retryscope_core::lesson::Lesson;
use retryscope_screen::app::App;
use retryscope_screen::keys::Action;
use retryscope_screen::keys::step::StepDirection;
use retryscope_screen::lesson::state::{LessonState, PageKind};
use retryscope_screen::lesson::voting::{Ballot as _, Phones};
use retryscope_screen::theme::Appearance;
use serde_json::{Value, json};

use super::{Phone, Response, room};
use crate::tui::paint::{act, skip_animation};

const PATH: &str = "/lesson.html";

/// A talk on its first page, and one person who follows it.
struct Session {
    app: App,
    room: Room,
    phone: Phone,
}

impl Session {
    fn new(lesson: LessonState) -> Self {
        let room = room();
        let mut app = App::with_lesson(lesson, Appearance::default()).expect("short runs");
        let mut phones = Phones::new(room.clone(), format!("http://{}", room.address()), "");
        offer_lesson(&room, &mut phones, app.lesson_state()).expect("a thread");
        number_questions(&room, app.lesson_state());
        app.open_room(phones);
        // The first key closes the join screen.
        act(&mut app, Action::PageForward);
        Self { app, phone: Phone::joined(room.address()), room }
    }

    fn press(&mut self, action: Action) {
        act(&mut self.app, action);
        if self.app.lesson_state().page().kind == PageKind::Question {
            self.app.advance(Duration::from_secs(60));
        }
    }

    fn state(&mut self) -> Value {
        serde_json::from_str(&self.phone.ask("GET", "/question", "", "").body).expect("JSON")
    }

    fn assert_nothing_is_offered(&mut self) {
        let place = self.app.lesson_state().title();
        assert_eq!(self.state().get("lesson"), None, "{place}");
        assert_eq!(self.phone.ask("GET", PATH, "", "").status, 404, "{place}");
    }

    /// Waits for the export, as the voting page does.
    fn download(&mut self) -> Response {
        while self.state()["lesson"] == "preparing" {
            thread::sleep(Duration::from_millis(50));
        }
        assert_eq!(self.state()["lesson"], "ready");
        let response = self.phone.ask("GET", PATH, "", "");
        assert_eq!(response.status, 200);
        response
    }
}

/// A speaker's own lesson with these pages, and one more in an advanced chapter.
fn own_lesson(main: &[Value]) -> LessonState {
    let chapters = json!([
        { "title": "One", "beats": main },
        { "title": "Two", "advanced": true, "beats": [text_page("More")] },
    ]);
    let file = json!({ "title": "My \"talk\"\r\n", "about": "A test.", "chapters": chapters });
    LessonState::new(Lesson::from_json(&file.to_string()).expect("a lesson"))
}

fn text_page(title: &str) -> Value {
    json!({ "screen": "text", "title": title, "note": "Only for the speaker." })
}

#[test]
#[ignore = "slow: it exports a summary page, which has all 16 runs"]
fn the_lesson_is_offered_from_its_summary_on_until_the_talk_starts_again() {
    let summary = json!({ "run": { "strategy": "naive-retry", "fault": "none" }, "at": "end", "screen": "summary",
        "say": ["All runs."] });
    let mut session = Session::new(own_lesson(&[text_page("Hello"), summary, text_page("Thank you")]));
    session.assert_nothing_is_offered();
    session.press(Action::PageForward);
    let file = session.download().body;
    for action in [Action::PageForward, Action::Chapter(StepDirection::Forward), Action::FirstPage] {
        session.press(action);
        assert!(session.download().body == file, "after {action:?}");
    }
    // The second press clears all answers for the next audience.
    session.press(Action::FirstPage);
    session.assert_nothing_is_offered();
    session.press(Action::End);
    assert_eq!(session.download().body, file);
}

#[test]
fn a_lesson_without_a_summary_is_offered_on_its_last_page_as_export_writes_it() {
    let lesson = own_lesson(&[text_page("Hello"), text_page("Thank you")]);
    let mut session = Session::new(lesson.clone());
    // The first press lists the advanced chapters.
    session.press(Action::Chapter(StepDirection::Forward));
    session.press(Action::Chapter(StepDirection::Forward));
    assert!(session.app.lesson_state().is_advanced() && session.app.lesson_state().is_at_end());
    session.assert_nothing_is_offered();
    session.press(Action::PageBack);
    session.press(Action::PageForward);
    let Response { headers, body, .. } = session.download();
    assert_eq!(body, page::lesson(&lesson, false).expect("short runs"));
    assert!(body.contains("Thank you") && !body.contains("Only for the speaker."));
    for header in [
        "content-type: text/html; charset=utf-8",
        "content-disposition: inline; filename=\"retryscope-lesson.html\"",
        "x-content-type-options: nosniff",
        &format!("content-length: {}", body.len()),
    ] {
        assert!(headers.iter().any(|found| found == header), "{header}: {headers:?}");
    }
    let head = session.phone.ask("HEAD", PATH, "", "");
    assert_eq!((head.status, head.body.as_str()), (200, ""));
    assert_eq!(session.phone.ask("POST", PATH, "", "").status, 405);
    // A download manager may not send the cookie.
    assert_eq!(Phone::new(session.room.address()).ask("GET", PATH, "", "").body, body);
}

#[test]
fn a_quiz_offers_nothing_on_any_page() {
    let mut session = Session::new(LessonState::quiz(LessonState::built_in().lesson));
    while session.app.lesson_state().is_quiz_hiding_answers() || !session.app.lesson_state().is_at_end() {
        session.assert_nothing_is_offered();
        session.press(Action::PageForward);
    }
    assert_eq!(session.app.lesson_state().page().kind, PageKind::Answer);
    session.assert_nothing_is_offered();
}

/// No download is read beyond its first bytes until every vote is counted, so the test ends only if none of them
/// holds up the server or the speaker.
#[test]
#[ignore = "slow: it exports the lesson, and downloads it 200 times"]
fn two_hundred_downloads_lose_no_vote_and_do_not_stall_the_talk() {
    const DOWNLOADS: usize = 200;
    const VOTERS: usize = 100;
    let mut session = Session::new(LessonState::built_in());
    while !session.app.lesson_state().is_at_end() {
        session.assert_nothing_is_offered();
        session.press(Action::PageForward);
    }
    let file = session.download().body;
    session.press(Action::FirstPage);
    while session.app.lesson_state().page().kind != PageKind::Question {
        session.press(Action::PageForward);
    }
    let state = session.state();
    assert_eq!(state.get("lesson"), None, "an open question does not point at its answer");
    assert_eq!(state["quiz"], Value::Null, "only a quiz numbers its questions");
    let question = u32::try_from(state["question"].as_u64().expect("a question")).expect("a small number");

    let address = session.room.address();
    let start = Barrier::new(DOWNLOADS + VOTERS);
    let download = || {
        start.wait();
        let mut stream = TcpStream::connect(address).expect("a connection");
        write!(stream, "GET {PATH} HTTP/1.1\r\nHost: here\r\n\r\n").expect("a connection");
        let mut status = [0; 12];
        stream.read_exact(&mut status).expect("a response");
        assert_eq!(&status, b"HTTP/1.1 200");
        stream
    };
    let vote = |option: usize| {
        start.wait();
        let mut phone = Phone::joined(address);
        assert_eq!((phone.vote(question, 1 - option), phone.vote(question, option)), (200, 200));
    };
    let streams: Vec<TcpStream> = thread::scope(|scope| {
        let downloads: Vec<_> = (0..DOWNLOADS).map(|_| scope.spawn(download)).collect();
        for voter in 0..VOTERS {
            scope.spawn(move || vote(voter % 2));
        }
        downloads.into_iter().map(|download| download.join().expect("a download")).collect()
    });
    assert_eq!(session.phone.vote(question, 0), 200);
    session.press(Action::PageForward);
    assert_eq!(session.app.lesson_state().page().kind, PageKind::Answer);
    assert_eq!(session.room.votes(question, 2), [51, 50]);
    assert_eq!(usize::try_from(session.app.lesson_state().poll().turnout_this_round()), Ok(VOTERS + 1));

    for mut stream in streams {
        let mut rest = String::new();
        stream.read_to_string(&mut rest).expect("the whole file");
        assert!(rest.split_once("\r\n\r\n").is_some_and(|(_, body)| body == file));
    }
}

const PREPARING: &str = "is being prepared as a file";
const OFFERED: &str = "offers this lesson as a file";

/// The notice about the file that the projector shows, which must be the same at every size.
fn notice(app: &App) -> Option<&'static str> {
    let [small, medium, large] = [(60, 18), (80, 24), (120, 40)].map(|(columns, rows)| {
        let screen = super::screen(app, columns, rows);
        [PREPARING, OFFERED].into_iter().find(|notice| screen.contains(notice))
    });
    assert_eq!((small, medium), (large, large));
    large
}

#[test]
fn the_page_that_ends_a_talk_announces_the_file_only_once_it_is_ready() {
    for lesson in [LessonState::built_in(), own_lesson(&[text_page("Hello"), text_page("Thanks")])] {
        for (is_ready, last_notice) in [(true, Some(OFFERED)), (false, None)] {
            let mut app = App::with_lesson(lesson.clone(), Appearance::default()).expect("short runs");
            let mut phones = Phones::new(room(), String::new(), "");
            let export = phones.announce_handout();
            app.open_room(phones);
            act(&mut app, Action::PageForward);
            assert_eq!(notice(&app), None);
            act(&mut app, Action::End);
            assert_eq!(notice(&app), Some(PREPARING));

            // The page changes without a key press, and then the program is idle.
            export.set(is_ready).expect("the first result");
            app.advance(app.time_to_next_advance().expect("a timer"));
            assert_eq!((notice(&app), app.time_to_next_advance()), (last_notice, None));
        }
    }
}

#[test]
fn phones_can_get_the_file_as_soon_as_the_projector_announces_it() {
    let mut session = Session::new(own_lesson(&[text_page("Hello"), text_page("Thanks")]));
    session.press(Action::End);
    while let Some(wait) = session.app.time_to_next_advance() {
        thread::sleep(wait);
        session.app.advance(wait);
    }
    assert_eq!((notice(&session.app), &session.state()["lesson"]), (Some(OFFERED), &json!("ready")));
}

#[test]
fn a_phone_gets_the_number_and_the_premise_of_each_quiz_question_and_its_result() {
    let quiz = retryscope_core::lesson::Lesson::from_json(retryscope_core::lesson::quizzes()[0]).expect("a quiz");
    let mut session = Session::new(LessonState::quiz(quiz.clone()));
    for (beat, number) in quiz.beats.iter().zip(1..) {
        assert_eq!(session.state()["premise"], json!(beat.say));
        assert_eq!(session.state()["quiz"], json!({ "number": number, "of": 6 }));
        session.press(Action::PageForward);
    }
    assert_eq!(session.state(), json!({ "question": null }));
    for (beat, number) in quiz.beats.iter().zip(1..) {
        session.press(Action::PageForward);
        skip_animation(&mut session.app);
        assert_eq!(session.state()["result"]["premise"], json!(beat.say));
        assert_eq!(session.state()["result"]["quiz"], json!({ "number": number, "of": 6 }));
    }
}
