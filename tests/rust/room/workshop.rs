//! A whole workshop in one room: what phones get at each step, and what the host keeps.

use std::cell::Cell;
use std::thread;
use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use retryscope::room::handout::offer_lesson;
use retryscope::room::workshop::open_workshop;
use retryscope_core::lesson::Lesson;
use retryscope_screen::app::App;
use retryscope_screen::keys::ControlFlow;
use retryscope_screen::lesson::state::{LessonState, PageKind};
use retryscope_screen::lesson::voting::Phones;
use retryscope_screen::screens::challenges::audience::Audience;
use retryscope_screen::screens::reply::SaveRequest;
use retryscope_screen::terminal::Program as _;
use retryscope_screen::terminal::runtime::Runtime;
use retryscope_screen::theme::Appearance;
use serde_json::{Value, json};

use super::seats::Browser;
use super::{Phone, room, screen};

/// The rows of the menu.
#[derive(Clone, Copy)]
enum Part {
    QuizBefore,
    Lesson,
    Levels,
    QuizAfter,
}

/// A host on the join screen, and one phone.
struct Workshop {
    app: App,
    phone: Phone,
}

impl Workshop {
    fn new(lesson: LessonState) -> Self {
        let room = room();
        let mut app = App::with_lesson(lesson, Appearance::default()).unwrap();
        let mut phones = Phones::new(room.clone(), format!("http://{}", room.address()), "");
        // Exporting the built-in lesson would take seconds.
        offer_lesson(&room, &mut phones, &two_slides()).unwrap();
        open_workshop(&room, phones, &mut app).unwrap();
        app.enable_animation();
        Self { app, phone: Phone::joined(room.address()) }
    }

    fn press(&mut self, key: KeyCode) {
        self.app.key(key.into());
    }

    fn open(&mut self, part: Part) {
        self.press(KeyCode::Char('m'));
        // This selects the first row.
        self.press(KeyCode::Left);
        (0..part as usize).for_each(|_| self.press(KeyCode::Down));
        self.press(KeyCode::Enter);
    }

    fn get(&mut self, path: &str) -> Value {
        serde_json::from_str(&self.phone.ask("GET", path, "", "").body).unwrap()
    }

    /// Waits until the projector's still has been drawn.
    fn still(&mut self) -> Value {
        // This limit of ten minutes only turns a hang into a failure.
        for _ in 0..30_000 {
            match self.get("/page") {
                Value::Null => thread::sleep(Duration::from_millis(20)),
                still => return still,
            }
        }
        panic!("no still for {}", self.app.lesson_state().title());
    }

    /// Votes on the next questions, right or wrong, and turns the page after each.
    fn answer(&mut self, answers: &[bool]) {
        for is_right in answers {
            let round = self.get("/question")["question"].as_u64().unwrap().try_into().unwrap();
            let right = self.app.lesson_state().beat().question.as_ref().unwrap().right;
            // A test votes faster than a device may.
            while self.phone.vote(round, (right + usize::from(!is_right)) % 4) == 429 {
                thread::sleep(Duration::from_millis(100));
            }
            self.app.advance(Duration::from_secs(1));
            self.press(KeyCode::PageDown);
        }
    }

    fn assert_shows(&self, text: &str) {
        for (columns, rows) in [(60, 18), (80, 24), (120, 40)] {
            let screen = screen(&self.app, columns, rows);
            assert!(screen.contains(text), "{text}\n{screen}");
        }
    }

    fn is_lesson_offered(&mut self) -> bool {
        let is_served = self.phone.ask("HEAD", "/lesson.html", "", "").status != 404;
        assert_eq!(is_served, !self.get("/room")["lesson"].is_null());
        is_served
    }
}

fn two_slides() -> LessonState {
    let beats = ["Hello", "Thank you"].map(|title| json!({ "screen": "text", "title": title }));
    let file = json!({ "title": "Mine", "about": "A test.", "chapters": [{ "title": "One", "beats": beats }] });
    LessonState::new(Lesson::from_json(&file.to_string()).unwrap())
}

#[test]
fn the_workshop_leads_from_the_first_quiz_to_the_comparison() {
    let mut room = Workshop::new(two_slides());
    room.open(Part::QuizBefore);
    assert_eq!(room.get("/question")["quiz"], json!({ "number": 1, "of": 6 }));
    room.answer(&[true, false, false, true, false, false]);
    room.assert_shows("The room got 33 % right.");
    assert!(room.get("/question")["scores"].is_null() && room.app.take_save().is_none());

    room.press(KeyCode::PageDown);
    assert_eq!(room.still()["id"], "1-end", "the first quiz shows no answers");
    assert!(!room.is_lesson_offered() && !room.app.is_talk_timer_running());
    room.press(KeyCode::PageDown);
    assert!(room.is_lesson_offered());

    assert_eq!(room.phone.ask("POST", "/seat", "", "").status, 404);
    room.open(Part::Levels);
    assert_eq!(room.get("/room")["activity"], "levels");
    let mut player = Browser::seated(room.phone.address);
    player.keys("Enter");
    room.open(Part::Lesson);
    assert_eq!(room.get("/room")["activity"], "talk");

    room.open(Part::QuizAfter);
    room.answer(&[true; 5]);
    assert!(!room.is_lesson_offered() && room.get("/page").is_null() && room.get("/question")["scores"].is_null());
    room.answer(&[false]);
    let scores = room.get("/question")["scores"].take();
    assert_eq!([&scores["before"]["right"], &scores["after"]["right"]], [2, 5]);
    for number in 1..=6 {
        room.press(KeyCode::PageDown);
        room.app.advance(Duration::from_secs(60));
        room.assert_shows(&format!("Answer {number}/6"));
        assert_eq!(room.get("/question")["result"]["quiz"]["number"], number);
    }
    room.press(KeyCode::PageDown);
    room.assert_shows("The room got 33 % right before, and 83 % now.");
    assert!(room.app.lesson_state().is_at_end() && room.is_lesson_offered());

    player.reload();
    assert!(player.spoken("prompt").contains("response 1"));
}

#[test]
fn the_answer_of_a_quiz_judges_the_first_vote_as_the_score_does() {
    let mut room = Workshop::new(two_slides());
    room.open(Part::QuizAfter);
    let question = room.app.lesson_state().beat().question.clone().unwrap();
    let wrong = (question.right + 1) % 4;
    let first_round = room.get("/question")["question"].as_u64().unwrap().try_into().unwrap();
    assert_eq!(room.phone.vote(first_round, wrong), 200);
    room.press(KeyCode::Tab);
    room.answer(&[true, false, false, false, false, false]);
    assert_eq!(room.get("/question")["scores"]["after"]["right"], 0);

    room.press(KeyCode::PageDown);
    room.app.advance(Duration::from_secs(60));

    let shown = room.get("/question");
    assert_eq!(shown["result"]["mine"], wrong);
    assert_eq!(shown["result"]["uncounted"], question.right);
    assert_eq!(shown["result"]["why"], question.options[wrong].why.as_str());
}

#[test]
fn each_part_keeps_its_own_place_and_votes() {
    let mut room = Workshop::new(two_slides());
    room.open(Part::QuizBefore);
    room.answer(&[true, true]);
    for (part, activity) in [(Part::Levels, "levels"), (Part::Lesson, "talk"), (Part::QuizAfter, "vote")] {
        room.open(part);
        // The menu opens on the current part.
        room.press(KeyCode::Char('m'));
        room.press(KeyCode::Enter);
        assert_eq!(room.get("/room")["activity"], activity);
        assert!(room.get("/question")["mine"].is_null());
        room.press(KeyCode::Home);
        room.press(KeyCode::Home);
        room.open(Part::QuizBefore);
        room.assert_shows("Question 3/6");
        assert_eq!(room.app.unsaved_quizzes().len(), 1);
    }
    room.press(KeyCode::Home);
    room.press(KeyCode::Home);
    room.assert_shows("first save it with Ctrl-S");
    assert_eq!(room.app.unsaved_quizzes().len(), 1);

    let mut runtime = Runtime::new(room.app, |_, _| Ok("Saved.".to_owned()));
    runtime.key(KeyEvent::new(KeyCode::Char('s'), KeyModifiers::CONTROL), None);
    for is_cleared in [false, true] {
        runtime.key(KeyCode::Home.into(), None);
        assert_eq!(room.phone.ask("GET", "/question", "", "").body.contains("\"mine\":null"), is_cleared);
    }
}

#[test]
fn undoing_a_jump_to_the_end_takes_the_lessons_file_back() {
    let mut room = Workshop::new(two_slides());
    for (key, is_offered) in [
        (KeyCode::Enter, false),
        (KeyCode::End, true),
        (KeyCode::Esc, false),
        (KeyCode::End, true),
        (KeyCode::Home, true),
        (KeyCode::Home, false),
    ] {
        room.press(key);
        assert_eq!(room.is_lesson_offered(), is_offered, "{key}");
    }
}

#[test]
fn quitting_asks_until_the_results_are_saved() {
    type Export = fn(&App, SaveRequest) -> Result<String, String>;
    let succeeds: Export = |app, request| Ok(format!("{request:?} {}", app.unsaved_quizzes().len()));
    let fails: Export = |_, _| Err("The disk is full.".to_owned());
    let quit = KeyEvent::from(KeyCode::Char('q'));
    let save = KeyEvent::new(KeyCode::Char('s'), KeyModifiers::CONTROL);

    let outcomes = [(succeeds, "Quiz 1", "are saved"), (fails, "disk is full", "not saved")];
    let parts = [Part::QuizBefore, Part::Lesson, Part::Levels];
    for (part, (export, outcome, prompt)) in parts.into_iter().flat_map(|part| outcomes.map(|outcome| (part, outcome)))
    {
        let mut room = Workshop::new(two_slides());
        room.open(Part::QuizBefore);
        room.answer(&[true]);
        room.open(part);
        let mut runtime = Runtime::new(room.app, export);
        for (key, text) in [(quit, "Ctrl-S saves it, and q quits."), (save, outcome), (quit, prompt)] {
            assert_eq!(runtime.key(key, None), ControlFlow::Continue);
            let mut terminal = ratatui::Terminal::new(ratatui::backend::TestBackend::new(60, 18)).unwrap();
            terminal.draw(|frame| _ = runtime.draw(frame)).unwrap();
            assert!(terminal.backend().to_string().contains(text), "{text}\n{}", terminal.backend());
        }
        assert_eq!(runtime.key(quit, None), ControlFlow::Quit(0));
    }
}

/// The letters and digits of a text, without its tags and entities.
fn letters(markup: &str) -> String {
    let without = |text: &str, open: char, close: char| -> String {
        text.split(open)
            .enumerate()
            .map(|(index, part)| part.split_once(close).filter(|_| index > 0).map_or(part, |(_, rest)| rest))
            .collect()
    };
    without(&without(markup, '<', '>'), '&', ';').chars().filter(char::is_ascii_alphanumeric).collect()
}

#[test]
#[ignore = "slow: it exports a still of every stop of the talk"]
fn a_phone_gets_a_still_of_every_stop_and_nothing_before_the_projector() {
    let mut room = Workshop::new(LessonState::built_in());
    assert!(room.get("/page").is_null(), "the join screen covers the first page");
    room.press(KeyCode::Enter);
    let mut stops = 0;
    loop {
        let still = room.still();
        let state = room.get("/question");
        let id = still["id"].as_str().unwrap();
        assert_eq!(state["page"], id);
        let lesson = room.app.lesson_state();
        let sent = letters(still["section"].as_str().unwrap());
        let is_finished = id.ends_with("end");
        assert!(id.starts_with(&format!("{}-", lesson.page_number_and_count().0)));
        assert!(room.app.presenter_notes().note.is_none_or(|note| !sent.contains(&letters(&note))), "{id}");
        assert_eq!(state["result"].is_object(), is_finished && lesson.page().kind == PageKind::Answer, "{id}");

        let projected: String = screen(&room.app, 200, 55).chars().filter(char::is_ascii_alphanumeric).collect();
        for words in lesson.staging().headline.iter().chain(lesson.narration()).map(|words| letters(words)) {
            if !is_finished {
                assert!(projected.contains(&words) || !sent.contains(&words), "{id} leaks {words}");
            } else if lesson.page().kind != PageKind::Question && lesson.staging().code.is_none() {
                assert!(sent.contains(&words), "{id} lacks {words}");
            }
        }
        let shows_duplicate = |text: &str| text.to_lowercase().contains("duplicate");
        assert!(
            is_finished && state["question"].is_null()
                || shows_duplicate(&projected)
                || !shows_duplicate(&still["film"].to_string()),
            "{id}"
        );
        if lesson.is_at_end() {
            // Three of the seven duplicates come from requests that are still in flight at the stop.
            let duplicates = still["section"].as_str().unwrap().matches("\"bad\"").count();
            assert_eq!(duplicates, if is_finished { 7 } else { 4 * usize::from(id.ends_with("stop")) });
            if is_finished {
                break;
            }
        }

        stops += usize::from(id.ends_with("stop"));
        let is_playing = room.app.is_animating();
        room.app.advance(Duration::from_secs(600));
        if !is_playing {
            room.press(KeyCode::PageDown);
        }
    }
    assert!(stops > 4, "{stops}");
}

#[test]
fn the_host_learns_of_a_seats_error_on_the_list_of_levels() {
    let mut app = App::with_lesson(two_slides(), Appearance::default()).unwrap();
    let error = Cell::new(Some("overflow".to_owned()));
    app.start_hosting(Audience::new(String::new(), "", Vec::new).with_errors(move || error.take()));
    app.advance(Duration::ZERO);
    assert!(app.status_message().is_none());
    app.key(KeyCode::Char('j').into());
    app.advance(Duration::ZERO);
    assert!(screen(&app, 60, 18).contains("A seat has ended with an error: overflow"));
}

#[test]
fn a_quiz_with_a_file_saves_when_it_is_abandoned() {
    let interrupt = KeyEvent::new(KeyCode::Char('c'), KeyModifiers::CONTROL);
    for (answer, request) in [('1', Some(SaveRequest::Quiz)), ('t', None)] {
        for quit in [KeyCode::Char('q').into(), interrupt] {
            let form = retryscope_core::lesson::Lesson::from_json(retryscope_core::lesson::quizzes()[0]).unwrap();
            let mut app = App::with_lesson(LessonState::quiz(form), Appearance::default()).unwrap();
            app.set_quiz_results_path(Some("results.json".into()));
            app.key(KeyCode::Char(answer).into());
            app.key(quit);
            assert_eq!(app.take_save(), request);
        }
    }
}

#[test]
fn an_interrupt_saves_a_workshop_that_has_votes() {
    for (answers, request) in [(&[][..], None), (&[true], Some(SaveRequest::Quiz))] {
        let mut room = Workshop::new(two_slides());
        room.open(Part::QuizBefore);
        room.answer(answers);
        let flow = room.app.key(KeyEvent::new(KeyCode::Char('c'), KeyModifiers::CONTROL));
        assert_eq!((flow, room.app.take_save()), (ControlFlow::Quit(130), request));
    }
}

#[test]
fn a_phone_gets_the_question_but_no_result_while_the_host_steps() {
    let mut room = Workshop::new(LessonState::built_in_short());
    while room.app.lesson_state().page().kind != PageKind::Question {
        room.press(KeyCode::PageDown);
    }
    room.press(KeyCode::Char(' '));
    assert!(room.get("/question")["question"].is_null());

    (0..20).for_each(|_| room.press(KeyCode::Char(']')));

    for step in [KeyCode::Right, KeyCode::Char('['), KeyCode::Left] {
        room.press(step);
        let shown = room.get("/question");
        assert!(shown["question"].is_number(), "{step}: {shown}");
        assert!(shown["result"].is_null(), "{step}: {shown}");
    }
}
