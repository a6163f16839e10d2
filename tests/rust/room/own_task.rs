//! A trainer's room keeps to its own domain. Only the incidents and the vendors' contracts may mention payments.

use std::collections::BTreeSet;
use std::sync::LazyLock;
use std::time::Duration;

use proptest::prelude::RngExt as _;
use proptest::test_runner::{RngAlgorithm, TestRng};
use regex_lite::Regex;
use retryscope::model::Task;
use retryscope_core::advise::questionnaire::questions_on_screen;
use retryscope_core::lesson::Lesson;
use retryscope_core::lesson::template::full_text_with_rewording;
use retryscope_screen::app::App;
use retryscope_screen::app::seat::{Seat, SeatInput, SeatTemplate};
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::lesson::voting::Phones;
use retryscope_screen::runs::task::{Job, Spawner};
use retryscope_screen::screens::challenges::audience::Standing;
use retryscope_screen::terminal::notes_window;
use retryscope_screen::theme::{Appearance, Theme};
use serde_json::{Value, json};

use super::gate::NoServer;
use super::screen;
use crate::support::effort;
use crate::tui::lesson::{each_page, forward};
use crate::tui::paint::{press, press_unchecked, words};

const QUIZ_BEFORE: &str = "m Home Enter";
const LEVELS: &str = "m Home ↓ ↓ Enter";
const QUIZ_AFTER: &str = "m Home ↓ ↓ ↓ Enter";
const REWORDED_NOTE: &str = "Antibiotics for a bad chest";

static PAYMENT_WORD: LazyLock<Regex> = LazyLock::new(|| {
    let stems = "acme|amount|bill|bought|buy|card|cents|charg|ch_|customer|declin|invoice|money|paid|pay|price|purchas|\
                 refund|subscription";
    // `paypal` is the name of a vendor's contract.
    Regex::new(&format!(r"(?i)\b(paypal|payload)|(\b({stems})|\$\d)")).unwrap()
});

/// The lines with a payment word, over all the screens of a test.
#[derive(Default)]
struct Mentions(BTreeSet<String>);

impl Mentions {
    fn read(&mut self, text: &str) {
        let has_word = |line: &&str| PAYMENT_WORD.captures_iter(line).any(|found| found.get(2).is_some());
        self.0.extend(text.lines().filter(has_word).map(words));
    }

    fn read_projector(&mut self, app: &mut App) {
        app.finish_tasks();
        self.read(&screen(app, 160, 50));
    }

    /// Returns the inputs that the phone's buttons offer.
    fn read_phone(&mut self, seat: &mut Seat) -> Vec<SeatInput> {
        seat.advance(Duration::from_secs(60));
        let frame = seat.frame(80, 48);
        self.read(&frame.picture.text());
        self.read(&format!("{:#?}", frame.announcement));
        self.read(&seat.advice_text().unwrap_or_default());
        frame.buttons.iter().for_each(|button| self.read(&button.label));
        frame.buttons.into_iter().filter(|button| button.is_enabled).map(|button| button.input).collect()
    }

    #[track_caller]
    fn assert_none(self) {
        assert!(self.0.is_empty(), "{:#?}", self.0);
    }
}

fn prescription() -> Value {
    let effect = json!({ "noun": "prescription", "plural": "prescriptions", "verb": "dispenses", "done": "dispensed" });
    let args = json!({ "patient": "P-1", "tablets": 21, "note": "Course for a chest infection" });
    json!({ "id": "rx-1", "tool": "dispense", "args": args, "effect": effect })
}

/// The built-in talk, as `lesson new --full --scenario` adapts it.
fn adapted_talk() -> Lesson {
    let task: Task = serde_json::from_value(prescription()).unwrap();
    let retry = serde_json::Map::from_iter([("note".to_owned(), REWORDED_NOTE.into())]);
    Lesson::from_json(&full_text_with_rewording(&task, &retry).text).unwrap()
}

/// It states its task only in a run, after a slide.
fn short_talk() -> Lesson {
    let run = json!({ "task": prescription(), "strategy": "naive-retry", "fault": "lost-ack" });
    let beats = json!([{ "screen": "text", "title": "Hello" }, { "run": run, "say": "A run." }]);
    let file = json!({ "title": "Mine", "about": "A test.", "chapters": [{ "title": "One", "beats": beats }] });
    Lesson::from_json(&file.to_string()).unwrap()
}

fn host(talk: Lesson) -> App {
    let mut app = App::with_lesson(LessonState::new(talk), Appearance::default()).unwrap();
    app.open_room(Phones::new(NoServer, String::new(), ""));
    app.host_workshop(NoServer);
    press(&mut app, "Esc");
    app
}

fn seat_template() -> SeatTemplate {
    let mut app = host(short_talk());
    press_unchecked(&mut app, LEVELS);
    SeatTemplate::new(app.challenges())
}

fn seat_at_level(template: &SeatTemplate, level: usize) -> Seat {
    let standing = Standing { open: Some(level), marks: Vec::new() };
    Seat::resumed(template, &standing, Theme::Dark, Spawner::new(Job::run))
}

fn press_on_phone(seat: &mut Seat, keys: &str) {
    keys.split_whitespace().for_each(|key| seat.handle_input(&SeatInput::Key(key.to_owned())));
}

#[test]
fn the_first_quiz_has_the_rewording_of_the_lesson() {
    let mut app = host(adapted_talk());

    press_unchecked(&mut app, QUIZ_BEFORE);

    let questions = format!("{:?}", app.lesson_state().lesson.beats);
    assert!(questions.contains(REWORDED_NOTE), "{questions}");
}

#[test]
fn no_page_or_note_mentions_payments() {
    let mut mentions = Mentions::default();
    each_page(host(adapted_talk()), |app| {
        let is_incident = app.lesson_state().staging().source.is_some();
        if is_incident {
            return;
        }
        mentions.read_projector(app);
        for (_, line) in notes_window::lines(Some(&app.presenter_notes()), 200) {
            mentions.read(&line);
        }
        // Each phone gets the feedback on its own choice.
        for option in app.lesson_state().beat().question.iter().flat_map(|question| &question.options) {
            mentions.read(&option.why);
        }
    });
    mentions.assert_none();
}

#[test]
fn no_quiz_mentions_payments() {
    let mut mentions = Mentions::default();
    for quiz in [QUIZ_BEFORE, QUIZ_AFTER] {
        let mut app = host(short_talk());
        press_unchecked(&mut app, quiz);
        for question in app.lesson_state().lesson.beats.iter().filter_map(|beat| beat.question.as_ref()) {
            question.options.iter().for_each(|option| mentions.read(&option.why));
        }
        // Six questions, and in the second quiz also its results and six answers.
        let pages = if quiz == QUIZ_AFTER { 13 } else { 6 };
        for _ in 0..pages {
            mentions.read_projector(&mut app);
            app.advance(Duration::from_secs(1));
            forward(&mut app);
        }
    }
    mentions.assert_none();
}

#[test]
fn no_screen_that_the_host_opens_mentions_payments() {
    let what_if = format!("x {} Tab ↓ Tab ↓", "↓ ".repeat(11));
    let editor = format!("m End ↑ ↑ Enter {}", "↓ ".repeat(60));
    let levels = format!("{LEVELS} {}", "↓ ".repeat(13));
    let advice_from_quiz = format!("{QUIZ_BEFORE} y y ↓ ↓ ↓ ↓ ↓");
    let tours = ["w Enter End", "c End c End", "d End", "s Enter End C ? → → →", "e ↓ → Tab X Y", "y = Enter Enter"];

    let mut mentions = Mentions::default();
    for tour in effort::sampled([&*advice_from_quiz, &editor, &what_if, &levels].into_iter().chain(tours), 3) {
        let mut app = host(short_talk());
        forward(&mut app);
        for key in tour.split_whitespace() {
            press_unchecked(&mut app, key);
            mentions.read_projector(&mut app);
        }
    }
    mentions.assert_none();
}

#[test]
fn no_level_mentions_payments() {
    let template = seat_template();
    let mut mentions = Mentions::default();
    for level in effort::sampled(0..14, 4) {
        let mut seat = seat_at_level(&template, level);
        for keys in ["", "!", "!", "!", "d"] {
            press_on_phone(&mut seat, keys);
            mentions.read_phone(&mut seat);
        }
    }
    mentions.assert_none();
}

#[test]
fn no_buttons_lead_a_phone_to_a_payment_word() {
    let template = seat_template();
    let mut mentions = Mentions::default();
    for level in effort::sampled(0..14_u8, 7) {
        let mut random = TestRng::from_seed(RngAlgorithm::ChaCha, &[level; 32]);
        let mut seat = seat_at_level(&template, level.into());
        for _ in 0..effort::either(200, 10) {
            let inputs = mentions.read_phone(&mut seat);
            seat.handle_input(&inputs[random.random_range(0..inputs.len())]);
        }
    }
    mentions.assert_none();
}

#[test]
#[ignore = "slow: it judges a client"]
fn no_advice_on_a_phone_mentions_payments() {
    let template = seat_template();
    let mut mentions = Mentions::default();
    let questions = questions_on_screen().into_iter().enumerate();
    let choices = questions.flat_map(|(row, question)| (0..question.answers.len()).map(move |steps| (row, steps)));
    // The third answer about key support leads to the other procedure, "send once".
    for (row, steps) in effort::sampled(choices, 100).chain([(0, 2)]) {
        let mut seat = seat_at_level(&template, 0);
        let mut tickets = String::new();
        let keys = format!("j y {} {} = Enter Enter Enter Enter", "↓ ".repeat(row), "→ ".repeat(steps));
        for key in keys.split_whitespace() {
            press_on_phone(&mut seat, key);
            mentions.read_phone(&mut seat);
            tickets.extend(seat.advice_text());
        }
        assert!(tickets.contains("prescription"), "{keys}\n{tickets}");
    }
    mentions.assert_none();
}
