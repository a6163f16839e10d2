//! What a phone that was offline or asleep finds after the host has restarted, started afresh or cleared votes.

use std::thread;

use retryscope_core::lesson::{Lesson, quizzes};
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::lesson::voting::Phones;
use retryscope_screen::theme::Appearance;
use rustix::process::Signal;
use serde_json::Value;

use super::{FORWARD, Host, LEVELS, PAUSE, QUIZ_AFTER, QUIZ_BEFORE, first_option, send, state};
use crate::room::seats::Browser;
use crate::room::{Phone, room};
use crate::terminal::session::{CTRL_S, wait_for};
use crate::tui::paint::press_unchecked;

const HOME: &str = "\x1b[H";

impl Host {
    fn resume(&mut self) {
        self.end_by(Signal::TERM);
        self.start_again();
        self.wait_for("has resumed.");
    }

    /// Presses a key, and confirms its prompt.
    fn confirm(&mut self, key: &str) {
        self.press(key);
        self.wait_for("again");
        thread::sleep(PAUSE);
        self.press(key);
    }

    fn restart_and_discard(&mut self) {
        self.resume();
        self.confirm("r");
        self.wait_for("started afresh.");
    }
}

#[test]
fn a_tap_outlasts_a_restart_but_not_a_fresh_start() {
    let mut host = Host::new("tap-afresh");
    let mut phone = Phone::joined(host.address);
    host.turn_to(QUIZ_BEFORE, 1);
    let tap = first_option(&mut phone);
    let epoch = state(&mut phone)["epoch"].take();
    host.resume();
    assert_eq!(send(&mut phone, &tap), 200);
    assert_eq!(state(&mut phone)["epoch"], epoch);

    host.restart_and_discard();
    host.turn_to(QUIZ_BEFORE, 1);

    assert_eq!(send(&mut phone, &tap), 409);
    assert_ne!(state(&mut phone)["epoch"], epoch);
    let new_tap = first_option(&mut phone);
    assert_eq!(send(&mut phone, &new_tap), 200);
}

#[test]
fn clearing_a_quiz_voids_earlier_taps_for_good_and_keeps_other_votes_and_seats() {
    let mut host = Host::new("tap-cleared");
    let mut player = Browser { phone: Phone::joined(host.address), reply: Value::Null };
    host.press(LEVELS);
    host.wait_for("Playing");
    player.reload();
    player.keys("Enter 1 Enter →");
    let phone = &mut player.phone;
    let mut tap = Value::Null;
    for (quiz, name) in [(QUIZ_BEFORE, "before"), (QUIZ_AFTER, "after")] {
        host.press(quiz);
        wait_for(name, || state(phone)["question"].as_u64() > tap["question"].as_u64());
        tap = first_option(phone);
        assert_eq!(send(phone, &tap), 200);
    }

    // A quiz must be saved before it can be cleared.
    host.session.send(CTRL_S);
    host.wait_for("Saved");
    host.confirm(HOME);
    host.wait_for("All answers cleared.");

    assert_eq!(send(phone, &tap), 409);
    let new_tap = first_option(phone);
    host.resume();
    assert_eq!([send(phone, &tap), send(phone, &new_tap)], [409, 200]);
    host.press(QUIZ_BEFORE);
    wait_for("the first quiz", || state(phone)["question"].as_u64().is_some_and(|round| tap["question"] != round));
    assert_eq!(state(phone)["mine"], 0);
    player.reload();
    assert!(player.spoken("goal").starts_with("2 Break the lookup"));
}

#[test]
fn clearing_a_quiz_on_its_own_voids_earlier_taps() {
    let room = room();
    let quiz = LessonState::quiz(Lesson::from_json(quizzes()[0]).unwrap());
    let mut app = App::with_lesson(quiz, Appearance::default()).unwrap();
    app.open_room(Phones::new(room.clone(), String::new(), ""));
    press_unchecked(&mut app, "Enter");
    let mut phone = Phone::joined(room.address());

    for _ in 0..2 {
        let tap = first_option(&mut phone);
        assert_eq!(send(&mut phone, &tap), 200);

        press_unchecked(&mut app, "Home Home");

        assert_eq!(send(&mut phone, &tap), 409);
        assert_eq!(state(&mut phone)["mine"], Value::Null);
    }
}

#[test]
fn a_phone_that_has_slept_in_its_seat_takes_a_new_one_and_makes_no_move_there() {
    let mut host = Host::new("seat-afresh");
    host.press(LEVELS);
    host.wait_for("Playing");
    let [mut watcher, mut player] = [(); 2].map(|()| Browser::seated(host.address));

    host.restart_and_discard();
    host.press(LEVELS);
    host.wait_for("Playing");

    assert_eq!([watcher.keys(""), player.keys("Enter")], [200, 200]);
    assert_eq!(player.spoken("prompt"), watcher.spoken("prompt"));

    // The room now has no saved player either, but this time it resumes.
    host.restart_and_discard();
    host.press(&FORWARD.repeat(2));
    host.wait_for("2/3");
    host.resume();
    host.press(LEVELS);
    host.wait_for("Playing");

    assert_eq!(watcher.keys(""), 200);
}
