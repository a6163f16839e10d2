//! After the second quiz, a workshop resumes only if the levels were open, or someone has voted or solved a level since.

use std::{fs, thread};

use rustix::process::Signal;
use serde_json::Value;

use super::{BACK, Browser, END, FORWARD, Host, LEVELS, PAUSE_ON_NEW_QUESTION, Phone, QUIZ_AFTER, round_of, state};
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
fn earlier_levels_and_hands_and_a_game_that_is_not_won_let_the_next_group_start_afresh() {
    let (mut host, mut player) = workshop("nothing-after");
    open_question_of_lesson(&mut host);
    host.press("1+");
    host.wait_for("1 voted;");
    // While the question is open, the levels would ask for a confirmation.
    thread::sleep(PAUSE_ON_NEW_QUESTION);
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
fn a_second_quiz_that_is_cleared_and_taken_again_ends_the_workshop() {
    let (mut host, mut player) = workshop("retaken");
    finish_second_quiz(&mut host, &mut player.phone);
    host.session.send(CTRL_S);
    host.wait_for("Saved");
    host.press(HOME);
    host.wait_for("Home again");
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

    thread::sleep(PAUSE_ON_NEW_QUESTION);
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
    host.end_by(Signal::TERM);
    let files = folders::entries(host.home.join("retryscope/rooms"));
    let copy = files.iter().filter_map(|file| file.to_str()).find(|name| name.ends_with(".set-aside.json")).unwrap();
    fs::rename(copy, copy.replace(".set-aside", "")).unwrap();
    host.start_again();

    assert!(prompt.contains(QUITTING_ENDS), "{prompt}");
    host.wait_for(RESUMED);
    assert_eq!(state(&mut player.phone)["scores"], scores);
}
