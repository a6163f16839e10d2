//! Generated sequences of starts, options, votes, quits and kills, compared with a plain list of the votes.

use std::fs;

use proptest::prelude::RngExt as _;
use proptest::test_runner::{RngAlgorithm, TestRng};
use rustix::process::Signal;

use super::{Host, Phone, QUIZ_BEFORE, round_of, state};
use crate::support::{data, effort};
use crate::terminal::session::{CTRL_C, assert_exits, wait_for};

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
