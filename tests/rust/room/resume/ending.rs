//! After the second quiz, a workshop resumes only if the levels were open, or someone has voted or solved a level since.

use std::{fs, thread};

use rustix::process::Signal;
use serde_json::Value;

use super::{
    BACK, Browser, END, FORWARD, Host, LEVELS, OWN_LESSON, PAUSE, Phone, QUIZ_AFTER, QUIZ_BEFORE, first_option,
    round_of, saved_ago, send, state,
};
use crate::support::{data, folders};
use crate::terminal::session::{CTRL_C, CTRL_S};

const LESSON: &str = "m\x1b[H\x1b[B\r";
const HOME: &str = "\x1b[H";
const WIN_FIRST_LEVEL: &str = "Enter 1 Enter →";
const RESUMED: &str = "has resumed.";
const QUITTING_ENDS: &str = "Quitting ends the workshop.";
const AFRESH: &str = "has started afresh, because the last workshop ended";

/// A host whose lesson has questions, and one phone.
fn workshop(name: &str) -> (Host, Browser) {
    let host = Host::prepared(name, |home| _ = fs::copy(data("rooms/lesson.json"), home.join("lesson.json")).unwrap());
    let player = Browser { phone: Phone::joined(host.address), reply: Value::Null };
    (host, player)
}

fn finish_second_quiz(host: &mut Host, phone: &mut Phone) {
    host.take_quiz(QUIZ_AFTER, phone);
    host.press(FORWARD);
    host.wait_for("Answer 1/6");
    host.press(END);
    host.wait_for("The room got");
}

fn open_levels(host: &mut Host, player: &mut Browser) {
    host.press(LEVELS);
    host.wait_for("Playing");
    player.reload();
}

fn open_question_of_lesson(host: &mut Host) {
    host.press(LESSON);
    host.wait_for("1/7");
    host.press(FORWARD);
    host.wait_for("How many charges are there?");
}

fn interrupt_and_start_again(host: &mut Host) {
    host.session.send(CTRL_C);
    host.session.assert_exit(130);
    host.start_again();
}

#[test]
#[ignore = "slow: it takes a quiz and restarts the room, and each start exports the lesson"]
fn a_level_that_is_solved_after_the_second_quiz_outlasts_every_restart() {
    let (mut host, mut player) = workshop("level-after");
    finish_second_quiz(&mut host, &mut player.phone);
    let scores = state(&mut player.phone)["scores"].take();
    open_levels(&mut host, &mut player);
    player.keys(WIN_FIRST_LEVEL);

    for _ in 0..2 {
        interrupt_and_start_again(&mut host);
        host.wait_for(RESUMED);
    }

    assert_eq!(state(&mut player.phone)["scores"], scores);
    host.press(FORWARD);
    host.wait_for("Break naive retry 0 1 1");
}

#[test]
fn a_vote_after_the_second_quiz_outlasts_a_restart() {
    let (mut host, mut player) = workshop("vote-after");
    finish_second_quiz(&mut host, &mut player.phone);
    open_question_of_lesson(&mut host);
    let round = round_of(&state(&mut player.phone));
    assert_eq!(player.phone.vote(round, 1), 200);

    interrupt_and_start_again(&mut host);

    host.wait_for(RESUMED);
    assert_eq!(state(&mut player.phone)["mine"], 1);
}

#[test]
fn a_hand_that_is_counted_after_the_second_quiz_outlasts_a_restart() {
    let (mut host, mut player) = workshop("hand-after");
    finish_second_quiz(&mut host, &mut player.phone);
    open_question_of_lesson(&mut host);
    host.press("1+");
    host.wait_for("1 voted;");

    interrupt_and_start_again(&mut host);

    host.wait_for(RESUMED);
}

#[test]
#[ignore = "slow: it takes a quiz and restarts the room, and each start exports the lesson"]
fn a_level_counts_even_if_the_host_had_turned_back_to_an_answer_and_restarted() {
    let (mut host, mut player) = workshop("turned-back");
    finish_second_quiz(&mut host, &mut player.phone);
    host.press(BACK);
    host.wait_for("Answer 6/6");
    interrupt_and_start_again(&mut host);
    open_levels(&mut host, &mut player);
    player.keys(WIN_FIRST_LEVEL);
    host.press(&format!("{QUIZ_AFTER}{END}"));
    host.wait_for("The room got");

    interrupt_and_start_again(&mut host);

    host.wait_for(RESUMED);
}

#[test]
#[ignore = "slow: it takes a quiz and restarts the room, and each start exports the lesson"]
fn earlier_levels_and_hands_and_a_game_that_is_not_won_let_the_next_group_start_afresh() {
    let (mut host, mut player) = workshop("nothing-after");
    open_question_of_lesson(&mut host);
    host.press("1+");
    host.wait_for("1 voted;");
    // While the question is open, the levels would ask for a confirmation.
    thread::sleep(PAUSE);
    host.press(FORWARD);
    host.wait_for("3/7");
    open_levels(&mut host, &mut player);
    player.keys(WIN_FIRST_LEVEL);
    finish_second_quiz(&mut host, &mut player.phone);
    // What a resumed workshop restores is not new either.
    host.end_by(Signal::TERM);
    host.start_again();
    host.wait_for(RESUMED);
    open_levels(&mut host, &mut player);
    assert_eq!(player.keys("Enter"), 200);
    host.press(LESSON);
    host.wait_for("3/7");

    interrupt_and_start_again(&mut host);

    host.wait_for(AFRESH);
}

#[test]
#[ignore = "slow: it takes a quiz and restarts the room, and each start exports the lesson"]
fn a_second_quiz_that_is_cleared_and_taken_again_ends_the_workshop() {
    let (mut host, mut player) = workshop("retaken");
    finish_second_quiz(&mut host, &mut player.phone);
    host.session.send(CTRL_S);
    host.wait_for("Saved");
    host.press(HOME);
    host.wait_for("Home again");
    thread::sleep(PAUSE);
    host.turn_to(HOME, 1);
    finish_second_quiz(&mut host, &mut player.phone);

    interrupt_and_start_again(&mut host);

    host.wait_for(AFRESH);
}

/// Saves the results, presses `q` twice, and returns the screen with the prompt.
fn save_and_quit(host: &mut Host) -> String {
    host.session.send(b"q");
    host.wait_for("Ctrl-S saves it,");
    host.session.send(CTRL_S);
    host.wait_for("Saved");
    host.session.send(b"q");
    host.wait_for("Press q again");
    let prompt = host.session.screen();

    thread::sleep(PAUSE);
    host.session.send(b"q");
    host.session.assert_exit(0);
    prompt
}

#[test]
fn a_workshop_that_is_quit_in_the_levels_resumes_although_nobody_has_solved_one() {
    let (mut host, mut player) = workshop("quit-in-levels");
    finish_second_quiz(&mut host, &mut player.phone);
    let scores = state(&mut player.phone)["scores"].take();
    open_levels(&mut host, &mut player);
    assert_eq!(player.keys("Enter"), 200);

    let prompt = save_and_quit(&mut host);
    host.start_again();

    assert!(!prompt.contains(QUITTING_ENDS), "{prompt}");
    host.wait_for("has resumed. It was at the levels,");
    assert_eq!(state(&mut player.phone)["scores"], scores);
}

#[test]
#[ignore = "slow: it takes a quiz and restarts the room, and each start exports the lesson"]
fn the_prompt_does_not_announce_the_end_of_a_workshop_that_has_continued() {
    let (mut host, mut player) = workshop("continued-prompt");
    finish_second_quiz(&mut host, &mut player.phone);
    open_levels(&mut host, &mut player);
    player.keys(WIN_FIRST_LEVEL);
    host.press(LESSON);
    host.wait_for("1/7");

    let prompt = save_and_quit(&mut host);
    host.start_again();

    assert!(!prompt.contains(QUITTING_ENDS), "{prompt}");
    host.wait_for(RESUMED);
}

#[test]
fn a_workshop_that_has_ended_says_so_and_resumes_from_the_file_that_was_set_aside() {
    let (mut host, mut player) = workshop("set-aside");
    finish_second_quiz(&mut host, &mut player.phone);
    let scores = state(&mut player.phone)["scores"].take();

    let prompt = save_and_quit(&mut host);
    host.start_again();
    host.wait_for(AFRESH);
    // The phone's page is still open. It would get a new cookie if the room refused this one.
    let in_fresh_room = state(&mut player.phone);
    resume_file_that_was_set_aside(&mut host);

    assert!(prompt.contains(QUITTING_ENDS), "{prompt}");
    assert_eq!(in_fresh_room["scores"], Value::Null);
    assert_eq!(state(&mut player.phone)["scores"], scores);
}

fn resume_file_that_was_set_aside(host: &mut Host) {
    host.end_by(Signal::TERM);
    let copy = file_that_was_set_aside(host);
    fs::rename(&copy, copy.replace(".set-aside", "")).unwrap();
    host.start_again();
    host.wait_for(RESUMED);
}

fn file_that_was_set_aside(host: &Host) -> String {
    let files = folders::entries(host.home.join("retryscope/rooms"));
    let mut names = files.iter().filter_map(|file| file.to_str());
    names.find(|name| name.ends_with(".set-aside.json")).unwrap().to_owned()
}

#[test]
#[ignore = "slow: it takes a quiz and restarts the room, and each start exports the lesson"]
fn the_next_workshop_knows_the_phones_but_has_none_of_their_votes_seats_or_unsent_taps() {
    let (mut host, mut player) = workshop("next-group");
    host.turn_to(QUIZ_BEFORE, 1);
    let unsent_tap = first_option(&mut player.phone);
    assert_eq!(player.phone.vote(round_of(&unsent_tap), 2), 200);
    open_levels(&mut host, &mut player);
    player.keys(WIN_FIRST_LEVEL);
    finish_second_quiz(&mut host, &mut player.phone);

    interrupt_and_start_again(&mut host);
    host.turn_to(QUIZ_BEFORE, 1);

    assert_eq!(send(&mut player.phone, &unsent_tap), 409);
    let fresh = state(&mut player.phone);
    assert!(fresh["mine"].is_null() && fresh["room"]["hasSeats"] == false, "{fresh}");
    let new_tap = first_option(&mut player.phone);
    assert_eq!(send(&mut player.phone, &new_tap), 200);

    resume_file_that_was_set_aside(&mut host);
    host.turn_to(QUIZ_BEFORE, 1);
    assert_eq!(state(&mut player.phone)["mine"], 2);
    assert_eq!([new_tap, unsent_tap].map(|tap| send(&mut player.phone, &tap)), [409, 200]);
}

#[test]
#[ignore = "slow: it takes a quiz and restarts the room, and each start exports the lesson"]
fn a_fresh_room_takes_the_cookies_of_an_ended_workshop_of_any_lesson_for_twelve_hours() {
    let (mut host, mut player) = workshop("cookie-age");
    finish_second_quiz(&mut host, &mut player.phone);
    host.session.send(CTRL_C);
    host.session.assert_exit(130);
    let file = file_that_was_set_aside(&host);
    let saved = fs::read_to_string(&file).unwrap();

    for (hours, status) in [(11, 200), (13, 403)] {
        fs::write(&file, saved_ago(&saved, hours * 3_600)).unwrap();
        host.start_with(&[OWN_LESSON, &["--short"]].concat());

        assert_eq!(player.phone.ask("GET", "/question", "", "").status, status, "{hours} h");
        host.end_by(Signal::KILL);
    }
}
