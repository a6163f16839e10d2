//! Generated sequences of starts, options, votes, quits and kills, compared with a plain account of the votes and of
//! the group that cast them.

use std::fs;

use proptest::prelude::RngExt as _;
use proptest::test_runner::{RngAlgorithm, TestRng};
use rustix::process::Signal;
use serde_json::Value;

use super::{FORWARD, Host, Phone, QUIZ_AFTER, QUIZ_BEFORE, round_of, state};
use crate::support::{data, effort};
use crate::terminal::session::{CTRL_C, CTRL_S, assert_exits, wait_for};

/// Each of these has its own workshop.
const COMMANDS: [&[&str]; 3] =
    [&["--lesson", "../lesson.json"], &["--lesson", "../lesson.json", "--short"], &["--lesson", "../other.json"]];
const PHONES: usize = 3;

/// Each phone's vote on the first question of the first quiz.
type Votes = [Option<usize>; PHONES];

#[test]
fn every_command_finds_its_votes_until_the_host_starts_afresh() {
    let (seeds, starts) = if effort::is_thorough() { (8, 12) } else { (1, 4) };
    for seed in 0..seeds {
        let mut random = TestRng::from_seed(RngAlgorithm::ChaCha, &[seed; 32]);
        let mut host = Host::new(&format!("sequence-{seed}"));
        fs::copy(data("rooms/lesson.json"), host.home.join("other.json")).unwrap();
        let mut phones = [(); PHONES].map(|()| Phone::joined(host.address));
        let mut expected: [Option<Votes>; 3] = [None; 3];
        let mut command = 0;

        for start in 0..starts {
            // The vote of a resumed workshop is open behind the join screen.
            if let Some(votes) = expected[command] {
                assert_eq!(votes_of(&mut phones), votes, "seed {seed}, start {start}");
                if random.random_ratio(1, 4) {
                    host.press("rr");
                    host.wait_for("has started afresh.");
                    expected[command] = None;
                }
            }
            if expected[command].is_none() {
                host.turn_to(QUIZ_BEFORE, 1);
            }

            let votes = expected[command].get_or_insert_default();
            let phone = random.random_range(0..PHONES);
            let option = random.random_range(0..4);
            let round = round_of(&state(&mut phones[phone]));
            assert_eq!(phones[phone].vote(round, option), 200);
            votes[phone] = Some(option);
            assert_eq!(votes_of(&mut phones), *votes, "seed {seed}, start {start}");

            match random.random_range(0..5) {
                0 => host.press("qq"),
                1 => host.session.send(CTRL_C),
                2 => host.session.signal(Signal::HUP),
                3 => host.session.signal(Signal::TERM),
                _ => {
                    wait_until_all_are_saved(&host, &phones, &expected);
                    host.session.signal(Signal::KILL);
                }
            }
            assert_exits(host.session.program);

            command = random.random_range(0..COMMANDS.len());
            let bind: &[&str] = if random.random() { &["--bind", "127.0.0.1"] } else { &[] };
            host.start_with(&[COMMANDS[command], bind].concat());
        }
    }
}

fn votes_of(phones: &mut [Phone; PHONES]) -> Votes {
    phones.each_mut().map(|phone| serde_json::from_value(state(phone)["mine"].take()).unwrap())
}

/// A kill may lose a vote that has not reached the disk.
fn wait_until_all_are_saved(host: &Host, phones: &[Phone; PHONES], expected: &[Option<Votes>]) {
    let devices = phones.each_ref().map(|phone| {
        let (_, id) = phone.cookie.trim().split_once('=').unwrap();
        u128::from_str_radix(id, 16).unwrap().to_string()
    });
    let mut expected: Vec<Votes> = expected.iter().flatten().copied().collect();
    expected.sort_unstable();

    wait_for("the saved votes", || {
        let mut saved: Vec<Votes> = Vec::new();
        for file in fs::read_dir(host.home.join("retryscope/rooms")).unwrap().map(|entry| entry.unwrap().path()) {
            if file.extension().is_some_and(|extension| extension == "json") {
                let text = fs::read_to_string(file).unwrap_or_default();
                let vote_of = |device: &String| text.split_once(&format!("\"{device}\":"))?.1[..1].parse().ok();
                saved.push(devices.each_ref().map(vote_of));
            }
        }
        saved.sort_unstable();
        saved == expected
    });
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Quit {
    Key,
    CtrlC,
    ClosedTerminal,
    Kill,
}

impl Quit {
    const ALL: [Self; 4] = [Self::CtrlC, Self::Key, Self::ClosedTerminal, Self::Kill];

    fn random(random: &mut TestRng) -> Self {
        Self::ALL[random.random_range(0..Self::ALL.len())]
    }
}

/// A kill loses the changes that have not reached the disk, so the caller waits for those that matter.
fn restart(host: &mut Host, quit: Quit, command: &[&str]) {
    match quit {
        Quit::Key => host.press("qq"),
        Quit::CtrlC => host.session.send(CTRL_C),
        Quit::ClosedTerminal => host.session.signal(Signal::HUP),
        Quit::Kill => host.session.signal(Signal::KILL),
    }
    assert_exits(host.session.program);
    host.start_with(command);
}

/// A new group takes the second quiz. Returns whether its results are compared with a first quiz.
fn is_second_quiz_compared(host: &mut Host) -> bool {
    host.take_quiz(QUIZ_AFTER, &mut Phone::joined(host.address));
    host.session.screen().contains("right before")
}

fn host_after_first_quiz(name: &str) -> Host {
    let mut host = Host::new(name);
    fs::copy(data("rooms/lesson.json"), host.home.join("other.json")).unwrap();
    host.take_quiz(QUIZ_BEFORE, &mut Phone::joined(host.address));
    host
}

fn start_afresh(host: &mut Host) {
    host.wait_for("has resumed.");
    host.press("rr");
    host.wait_for("has started afresh.");
}

/// `page` counts the pages of the second quiz's review, and is `None` on the results before it.
fn wait_until_second_quiz_is_saved_at(host: &Host, page: Option<usize>) {
    host.wait_until_saved(|text| {
        let saved: Value = serde_json::from_str(text).unwrap();
        let quiz = &saved["state"]["host"]["quizzes"][1];
        !quiz["saved"].is_null() && page.is_none_or(|page| quiz["showsAnswers"] == true && quiz["page"] == page)
    });
}

#[test]
#[ignore = "slow: it restarts a room on every page of the review"]
fn a_workshop_ends_only_if_the_host_quits_after_its_last_answer() {
    for (seed, last_quit) in (0..).zip(Quit::ALL) {
        let mut random = TestRng::from_seed(RngAlgorithm::ChaCha, &[seed; 32]);
        let mut host = host_after_first_quiz(&format!("ending-{seed}"));
        assert!(is_second_quiz_compared(&mut host));
        host.session.send(CTRL_S);
        host.wait_for("Saved");

        let mut page = None;
        let next_pages = (1..=6).map(|number| format!("Answer {number}/6")).chain(["right before,".to_owned()]);
        for (next_page, index) in next_pages.zip(1..) {
            let quit = if random.random() { last_quit } else { Quit::random(&mut random) };
            if quit == Quit::Kill {
                wait_until_second_quiz_is_saved_at(&host, page);
            }
            restart(&mut host, quit, COMMANDS[0]);
            host.wait_for("has resumed. the second quiz,");
            // The first press closes the join screen.
            host.press(&FORWARD.repeat(2));
            host.wait_for(&next_page);
            page = Some(index);
        }
        if last_quit == Quit::Kill {
            wait_until_second_quiz_is_saved_at(&host, page);
        }
        restart(&mut host, last_quit, COMMANDS[0]);

        if matches!(last_quit, Quit::Key | Quit::CtrlC) {
            host.wait_for("has started afresh, because the last workshop ended");
            restart(&mut host, Quit::random(&mut random), COMMANDS[random.random_range(0..COMMANDS.len())]);
            assert!(!is_second_quiz_compared(&mut host), "seed {seed}");
        } else {
            host.wait_for("has resumed. It was at the results of the second quiz,");
        }
    }
}

#[test]
fn no_restart_brings_back_the_quiz_from_before_a_fresh_start() {
    for seed in 0..effort::count(10_u8) {
        let mut random = TestRng::from_seed(RngAlgorithm::ChaCha, &[seed; 32]);
        let mut host = host_after_first_quiz(&format!("afresh-{seed}"));
        restart(&mut host, Quit::CtrlC, COMMANDS[0]);
        assert!(host.home.join("work/quiz-before.json").exists());
        start_afresh(&mut host);

        for _ in 0..random.random_range(1..4) {
            // A room in which nothing has happened saves no workshop.
            if random.random() {
                host.turn_to(QUIZ_AFTER, 1);
            }
            let quit = Quit::random(&mut random);
            if quit == Quit::Kill {
                wait_for("the fresh start", || host.home.join("retryscope/fresh-start").exists());
                let has_first_quiz = |text: String| text.contains(r#""quizzes":[{"#);
                wait_for("the old state to go", || !fs::read_to_string(host.state_file()).is_ok_and(has_first_quiz));
            }
            restart(&mut host, quit, COMMANDS[random.random_range(0..COMMANDS.len())]);
        }

        assert!(!is_second_quiz_compared(&mut host), "seed {seed}");
    }
}

#[test]
#[ignore = "slow: it takes two quizzes, and starts a room five times"]
fn a_quiz_that_an_earlier_group_saves_only_after_the_fresh_start_is_ignored_too() {
    let [rehearsal, workshop, _] = COMMANDS;
    let mut host = host_after_first_quiz("late-save");
    restart(&mut host, Quit::ClosedTerminal, workshop);
    host.turn_to(QUIZ_AFTER, 1);
    restart(&mut host, Quit::CtrlC, workshop);
    start_afresh(&mut host);

    restart(&mut host, Quit::CtrlC, rehearsal);
    restart(&mut host, Quit::CtrlC, workshop);

    assert!(host.home.join("work/quiz-before.json").exists());
    assert!(!is_second_quiz_compared(&mut host));
}

#[test]
fn a_quiz_that_is_taken_after_a_fresh_start_is_still_found_by_another_command() {
    let mut host = host_after_first_quiz("own-quiz");
    restart(&mut host, Quit::CtrlC, COMMANDS[0]);
    start_afresh(&mut host);
    wait_for("the removal of the file", || !host.state_file().exists());

    host.take_quiz(QUIZ_BEFORE, &mut Phone::joined(host.address));
    restart(&mut host, Quit::CtrlC, COMMANDS[1]);

    assert!(is_second_quiz_compared(&mut host));
    host.wait_for("The first quiz is from quiz-before-2.json.");
}
