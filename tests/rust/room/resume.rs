//! The real program is ended in the middle of a workshop, and started again with the same command.

mod clearing;
mod edits;
mod ending;
mod sequences;
mod upgrades;

use std::collections::HashMap;
use std::fs::{self, File};
use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use proptest::prelude::RngExt as _;
use proptest::test_runner::{RngAlgorithm, TestRng};
use rustix::process::Signal;
use serde_json::{Value, json};
use tokio::net::TcpSocket;

use super::Phone;
use super::seats::Browser;
use crate::support::effort;
use crate::terminal::session::{CTRL_C, CTRL_S, Session, TIMEOUT, assert_exits};

/// After at least this long, a new question takes the forward keys, and a repeated key confirms its prompt.
const PAUSE: Duration = Duration::from_millis(700);
const QUIZ_BEFORE: &str = "m\x1b[H\r";
const LEVELS: &str = "m\x1b[H\x1b[B\x1b[B\r";
const QUIZ_AFTER: &str = "m\x1b[H\x1b[B\x1b[B\x1b[B\r";
/// Each turns the page, and then presses an unbound key, so that the next turn does not count as a held key.
const FORWARD: &str = "\x1b[C\x1b[3~";
const BACK: &str = "\x1b[D\x1b[3~";
const NEXT_CHAPTER: &str = "}\x1b[3~";
const END: &str = "\x1b[F";
const OWN_LESSON: &[&str] = &["--lesson", "../lesson.json"];

/// The program with its own current folder and state folder. Its lesson is short, because a room exports it at the
/// start.
struct Host {
    session: Session,
    home: PathBuf,
    address: SocketAddr,
    /// Keeps other tests from being given the port between two starts. It does not listen, so the program can.
    _reservation: TcpSocket,
}

impl Host {
    fn new(name: &str) -> Self {
        Self::prepared(name, |_| {})
    }

    fn prepared(name: &str, prepare: impl FnOnce(&PathBuf)) -> Self {
        let home = std::env::temp_dir().join(format!("retryscope-room-{}-{name}", std::process::id()));
        fs::create_dir_all(home.join("work")).unwrap();
        write_lesson(&home);
        prepare(&home);

        let reservation = TcpSocket::new_v4().unwrap();
        reservation.set_reuseaddr(true).unwrap();
        reservation.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let address = reservation.local_addr().unwrap();
        Self { session: start(&home, address.port(), OWN_LESSON), home, address, _reservation: reservation }
    }

    fn end_by(&self, signal: Signal) {
        self.session.signal(signal);
        assert_exits(self.session.program);
    }

    fn start_again(&mut self) {
        self.start_with(OWN_LESSON);
    }

    fn start_with(&mut self, options: &[&str]) {
        self.session = start(&self.home, self.address.port(), options);
    }

    fn press(&mut self, keys: &str) {
        // A new question refuses the forward keys.
        if keys == FORWARD && self.session.title_bar().contains(" Question ") {
            thread::sleep(PAUSE);
        }
        self.session.send(keys.as_bytes());
    }

    /// A message may be wrapped beside the QR code, so its words only have to appear in order.
    #[track_caller]
    fn wait_for(&self, text: &str) {
        let is_shown = |screen: &str| {
            let mut shown = screen.split_whitespace();
            text.split(' ').all(|word| shown.any(|other| other == word))
        };
        let deadline = Instant::now() + TIMEOUT;
        while !is_shown(&self.session.screen()) {
            assert!(Instant::now() < deadline, "{text}\n{}", self.session.screen());
            thread::sleep(Duration::from_millis(10));
        }
    }

    fn turn_to(&mut self, keys: &str, question: usize) {
        self.press(keys);
        self.wait_for(&format!("Question {question}/6"));
    }

    /// Goes on to `question` from the one before it. Each question of a quiz is a chapter, and a jump to the next
    /// chapter needs no [`PAUSE`], so only a thorough run turns the page.
    fn go_on_to(&mut self, question: usize) {
        self.turn_to(effort::either(FORWARD, NEXT_CHAPTER), question);
    }

    /// Opens a quiz, lets a phone choose the first option of every question, and stops at the results.
    fn take_quiz(&mut self, quiz: &str, phone: &mut Phone) {
        for question in 1..=6 {
            if question == 1 {
                self.turn_to(quiz, 1);
            } else {
                self.go_on_to(question);
            }
            // If the question was on screen already, the menu may still be open over it.
            let mut round = None;
            crate::terminal::session::wait_for("a question", || {
                round = state(phone)["question"].as_u64();
                round.is_some()
            });
            let round = round.unwrap().try_into().unwrap();
            while phone.vote(round, 0) == 429 {
                thread::sleep(Duration::from_millis(200));
            }
        }
        self.press(FORWARD);
        self.wait_for("The room got");
    }

    /// The ID is that of a lesson without questions. If it changes, the workshops of earlier releases do not resume.
    fn state_file(&self) -> PathBuf {
        self.home.join(format!("retryscope/rooms/{}-fe4c07f571f9e056.json", self.address.port()))
    }

    fn wait_until_saved(&self, is_complete: impl Fn(&str) -> bool) {
        let is_saved = || fs::read_to_string(self.state_file()).is_ok_and(|text| is_complete(&text));
        crate::terminal::session::wait_for("the state file", is_saved);
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        _ = fs::remove_dir_all(&self.home);
    }
}

fn write_lesson(home: &std::path::Path) {
    let beats = ["First page", "Second page", "Last page"].map(|title| json!({ "screen": "text", "title": title }));
    let lesson = json!({ "title": "Mine", "about": "A test.", "chapters": [{ "title": "One", "beats": beats }] });
    fs::write(home.join("lesson.json"), lesson.to_string()).unwrap();
}

fn start(home: &std::path::Path, port: u16, options: &[&str]) -> Session {
    let home = home.to_str().unwrap();
    let session = Session::new().prelude(&format!("cd '{home}/work';"));
    let session = session.env("XDG_STATE_HOME", home).env("XDG_RUNTIME_DIR", home);
    let arguments = ["--room", "--port", &port.to_string()];
    arguments.iter().chain(options).copied().fold(session, Session::arg).start()
}

fn state(phone: &mut Phone) -> Value {
    let response = phone.ask("GET", "/question", "", "");
    assert_eq!(response.status, 200, "the room must know the phone's cookie");
    serde_json::from_str(&response.body).unwrap()
}

fn round_of(state: &Value) -> u32 {
    state["question"].as_u64().unwrap().try_into().unwrap()
}

/// The vote for the first option of the open question, as a phone sends it.
fn first_option(phone: &mut Phone) -> Value {
    let asked = state(phone);
    json!({ "question": asked["question"], "wording": asked["wording"], "option": 0 })
}

fn send(phone: &mut Phone, vote: &Value) -> u16 {
    phone.ask("POST", "/vote", "Content-Type: application/json\r\n", &vote.to_string()).status
}

/// The sequence numbers and the options of one phone's acknowledged votes on one question, oldest first.
type History = Vec<(u64, u64)>;

/// Checks that the room has the phone's last vote up to the one that was seen on disk, or a later one. That vote then is
/// the whole history.
fn settle(history: &mut History, kept: Option<u64>, saved_sequence: u64) {
    let due = history.iter().rposition(|(sequence, _)| *sequence <= saved_sequence);
    let is_allowed = match kept {
        Some(kept) => history[due.unwrap_or(0)..].iter().any(|(_, option)| *option == kept),
        None => due.is_none(),
    };
    assert!(is_allowed, "{kept:?} of {history:?}, saved up to {saved_sequence}");
    history.retain(|(_, option)| Some(*option) == kept);
}

#[test]
fn every_vote_is_saved_by_itself_and_a_kill_at_a_seeded_moment_loses_no_saved_vote_and_counts_none_twice() {
    for seed in 0..effort::count(10_u8) {
        let mut random = TestRng::from_seed(RngAlgorithm::ChaCha, &[seed; 32]);
        let mut host = Host::new(&format!("kill-{seed}"));
        let mut phones: Vec<Phone> = (0..5).map(|_| Phone::joined(host.address)).collect();
        let mut histories: HashMap<(usize, usize), History> = HashMap::new();
        // No other number in the file is this large.
        let mut sequence = 7_000_000_000_000;
        let mut saved_sequence = 0;
        host.turn_to(QUIZ_BEFORE, 1);

        for reached in effort::sampled([2, 4, 6], 3) {
            for question in [reached - 1, reached] {
                if question > 1 {
                    host.turn_to(FORWARD, question);
                }
                let vote_count = random.random_range(6..14);
                let awaited_vote = random.random_range(0..vote_count);
                for vote in 0..vote_count {
                    let (index, option) = (random.random_range(0..phones.len()), random.random_range(0..4));
                    let round = round_of(&state(&mut phones[index]));
                    sequence += 1;
                    while phones[index].vote_in_sequence(round, option, sequence) == 429 {
                        thread::sleep(Duration::from_millis(200));
                    }
                    histories.entry((question, index)).or_default().push((sequence, option as u64));
                    if vote == awaited_vote {
                        host.wait_until_saved(|text| text.contains(&format!(":{sequence}")));
                        saved_sequence = sequence;
                    }
                    // The pauses only vary the moment of the kill between two saves.
                    thread::sleep(Duration::from_millis(random.random_range(0..100)));
                }
            }
            host.end_by(Signal::KILL);

            host.start_again();
            host.wait_for("has resumed.");
            // The last page turn may not have been saved, so the quiz is walked from its start.
            host.turn_to(&format!("{FORWARD}{}", BACK.repeat(reached)), 1);
            for question in 1..=reached {
                if question > 1 {
                    host.go_on_to(question);
                }
                let mut voted = 0;
                for (index, phone) in phones.iter_mut().enumerate() {
                    let kept = state(phone)["mine"].as_u64();
                    settle(histories.entry((question, index)).or_default(), kept, saved_sequence);
                    voted += usize::from(kept.is_some());
                }
                assert!(host.session.screen().contains(&format!(" {voted} voted")), "{}", host.session.screen());
            }
        }
    }
}

#[test]
fn the_page_the_scores_and_the_solved_levels_outlast_a_closed_terminal_and_a_shutdown() {
    let mut host = Host::new("whole");
    let mut player = Browser { phone: Phone::joined(host.address), reply: Value::Null };
    host.take_quiz(QUIZ_BEFORE, &mut player.phone);
    host.press(&FORWARD.repeat(2));
    host.wait_for("2/3");
    host.press(LEVELS);
    host.wait_for("Playing");
    player.reload();
    player.keys("Enter 1 Enter →");
    host.end_by(Signal::HUP);

    let saved = fs::read_to_string(host.state_file()).unwrap();
    assert!(!saved.contains("127.0.0.1"), "{saved}");
    assert_eq!(fs::metadata(host.state_file()).unwrap().permissions().mode() & 0o777, 0o600);
    host.start_again();
    host.wait_for("at the levels, and 1 had joined.");
    assert_eq!(player.keys(""), 200, "its page has not been reloaded");
    assert!(player.spoken("goal").starts_with("2 Break the lookup"));
    crate::terminal::session::wait_for("the returned player", || host.session.screen().contains("1 joined"));
    host.press(FORWARD);
    host.wait_for("Break naive retry 0 1 1");
    host.press("l");
    host.wait_for("2/3");

    host.take_quiz(QUIZ_AFTER, &mut player.phone);
    let scores = state(&mut player.phone)["scores"].take();
    assert_eq!([&scores["before"]["answered"], &scores["after"]["answered"]], [6, 6]);
    host.end_by(Signal::TERM);
    host.start_again();
    assert_eq!(state(&mut player.phone)["scores"], scores);
    host.press(FORWARD);
    host.wait_for("right before, and");

    host.press("q");
    host.wait_for("The quiz is not saved.");
    host.session.send(CTRL_S);
    host.wait_for("Saved quiz-before.json and quiz-after.json");
    host.press("\x1b[3~");
    host.press(FORWARD);
    host.wait_for("Answer 1/6");
    host.press(END);
    host.wait_for("right before, and");
    host.press("qq");
    host.session.assert_exit(0);
    assert!(!host.state_file().exists() && host.home.join("work/quiz-after.json").exists());
}

#[test]
fn a_vote_that_was_overtaken_before_a_restart_is_refused_after_it() {
    let mut host = Host::new("overtaken");
    let mut phone = Phone::joined(host.address);
    host.turn_to(QUIZ_BEFORE, 1);
    let round = round_of(&state(&mut phone));
    assert_eq!(phone.vote_in_sequence(round, 2, 8), 200);

    host.end_by(Signal::TERM);
    host.start_again();

    assert_eq!(phone.vote_in_sequence(round, 1, 7), 409);
    assert_eq!(state(&mut phone)["mine"], 2);
    assert_eq!(state(&mut phone)["sequence"], 8);
    assert_eq!(phone.vote_in_sequence(round, 3, 9), 200);
}

#[test]
fn a_save_replaces_a_link_with_a_private_file_and_leaves_nothing_else() {
    let mut host = Host::new("link");
    let target = host.home.join("public.txt");
    fs::write(&target, "untouched").unwrap();
    fs::set_permissions(&target, fs::Permissions::from_mode(0o644)).unwrap();
    std::os::unix::fs::symlink(&target, host.state_file()).unwrap();

    host.turn_to(QUIZ_BEFORE, 1);
    host.end_by(Signal::TERM);

    let saved = fs::symlink_metadata(host.state_file()).unwrap();
    assert!(saved.is_file());
    assert_eq!(saved.permissions().mode() & 0o777, 0o600);
    assert_eq!(fs::read_to_string(target).unwrap(), "untouched");
    assert_eq!(fs::read_dir(host.home.join("retryscope/rooms")).unwrap().count(), 1);
}

#[test]
fn state_that_cannot_be_used_is_set_aside_with_its_reason() {
    let mut host = Host::new("aside");
    host.turn_to(QUIZ_BEFORE, 1);
    host.end_by(Signal::TERM);
    let saved = fs::read_to_string(host.state_file()).unwrap();
    let changed = |pointer: &str, value: Value| {
        // A `Value` cannot hold the 128 bits of a device's ID, but this workshop has no device.
        let mut state: Value = serde_json::from_str(&saved).unwrap();
        *state.pointer_mut(pointer).unwrap() = value;
        state.to_string()
    };
    let long_ago = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs() - 12 * 3_600 - 60;

    let cases = [
        (saved[..saved.len() / 2].to_owned(), "damaged."),
        (changed("/state/host/lesson/page", json!(3)), "damaged."),
        (changed("/state/host/quizzes/0/polls/0/hands", json!([])), "damaged."),
        (changed("/version", json!(4)), "another version"),
        (changed("/savedAt", json!(long_ago)), "12 hours old."),
    ];
    for (text, reason) in &cases {
        fs::write(host.state_file(), text).unwrap();
        host.start_again();
        host.wait_for(&format!("set aside, {reason}"));
        host.press(FORWARD);
        host.wait_for("1/3");
        host.end_by(Signal::KILL);
    }
    for ((text, _), suffix) in cases.iter().zip(["", "-2", "-3", "-4", "-5"]) {
        let copy = host.state_file().with_extension(format!("set-aside{suffix}.json"));
        assert_eq!(fs::read_to_string(copy).unwrap(), *text);
    }
}

#[test]
fn a_state_that_cannot_be_written_is_reported_until_a_save_succeeds_and_the_workshop_goes_on() {
    let mut without_folder = Host::prepared("no-folder", |home| fs::write(home.join("retryscope"), "").unwrap());
    without_folder.wait_for("cannot resume");
    without_folder.turn_to(QUIZ_BEFORE, 1);
    without_folder.wait_for("workshop cannot be saved Question");

    let mut host = Host::new("unwritable");
    // A file cannot replace a folder.
    let obstacle = host.state_file();
    fs::create_dir(&obstacle).unwrap();
    host.turn_to(QUIZ_BEFORE, 1);
    host.wait_for("cannot resume");
    host.turn_to(FORWARD, 2);
    thread::sleep(Duration::from_secs(1));
    assert!(!host.session.screen().contains("cannot resume"));
    assert!(host.session.title_bar().contains("workshop cannot be saved"));

    fs::remove_dir(&obstacle).unwrap();
    host.wait_until_saved(|text| text.contains("\"page\":1"));
    crate::terminal::session::wait_for("no warning", || !host.session.screen().contains("cannot be saved"));

    host.turn_to(FORWARD, 3);
    host.wait_until_saved(|text| text.contains("\"page\":2"));
    // The talk's timer can cause a save between the two steps.
    crate::terminal::session::wait_for("the obstacle", || {
        fs::remove_file(&obstacle).and_then(|()| fs::create_dir(&obstacle)).is_ok()
    });
    // A vote makes the save fail. A key could also clear the message about that failure.
    let mut phone = Phone::joined(host.address);
    let round = round_of(&state(&mut phone));
    assert_eq!(phone.vote(round, 0), 200);
    host.wait_for("cannot resume");
    host.session.send(CTRL_C);
    host.session.assert_exit(130);
    host.wait_for("the latest changes to this workshop are lost,");
}

#[test]
fn ctrl_c_names_its_file_and_falls_back_on_the_state_folder() {
    for (is_folder_gone, file) in [(false, "work/quiz-before.json"), (true, "retryscope/quiz-before.json")] {
        let mut host = Host::new(&format!("interrupt-{is_folder_gone}"));
        host.take_quiz(QUIZ_BEFORE, &mut Phone::joined(host.address));
        host.wait_until_saved(|_| true);
        if is_folder_gone {
            fs::remove_dir(host.home.join("work")).unwrap();
        }
        host.session.send(CTRL_C);
        host.session.assert_exit(130);

        let printed = host.session.screen().replace('\n', "");
        let folder = host.home.join(file).parent().unwrap().display().to_string();
        assert!(["Saved ", "quiz-before.json", &folder].iter().all(|part| printed.contains(part)), "{printed}");
        assert!(host.home.join(file).exists() && host.state_file().exists());
    }
}

#[test]
fn without_a_first_quiz_the_second_is_compared_with_the_newest_recent_file() {
    let write_results = |home: &PathBuf, name: &str, right: u32, hours_old: u64| {
        let quiz = retryscope_core::lesson::Lesson::from_json(retryscope_core::lesson::quizzes()[0]).unwrap();
        let items: Vec<_> =
            quiz.beats.iter().map(|beat| json!({ "about": beat.title, "answered": 10, "right": right })).collect();
        let path = home.join("work").join(name);
        fs::write(&path, json!({ "title": "Quiz", "items": items }).to_string()).unwrap();
        File::open(path).unwrap().set_modified(SystemTime::now() - Duration::from_secs(hours_old * 3_600)).unwrap();
    };

    let mut host = Host::prepared("recent", |home| {
        write_results(home, "quiz-before.json", 1, 3);
        write_results(home, "quiz-before-2.json", 7, 2);
        fs::write(home.join("work/quiz-before-3.json"), "{").unwrap();
    });
    host.take_quiz(QUIZ_AFTER, &mut Phone::joined(host.address));
    host.wait_for("70 % right before, The first quiz is from quiz-before-2.json.");

    let mut host = Host::prepared("old", |home| write_results(home, "quiz-before.json", 1, 13));
    host.take_quiz(QUIZ_AFTER, &mut Phone::joined(host.address));
    assert!(!host.session.screen().contains("before"), "{}", host.session.screen());
}

#[test]
fn results_that_were_saved_before_a_restart_say_so() {
    let mut host = Host::new("saved-results");
    host.take_quiz(QUIZ_BEFORE, &mut Phone::joined(host.address));
    host.wait_for("Ctrl-S saves the results.");
    host.session.send(CTRL_C);
    host.session.assert_exit(130);

    host.start_again();
    host.wait_for("has resumed.");
    host.press(FORWARD);

    host.wait_for("The results are saved.");
}

#[test]
fn a_host_notices_a_rehearsal_and_gets_a_clean_room_from_the_first_screen() {
    let mut host = Host::new("rehearsal");
    let mut phone = Phone::joined(host.address);
    host.press(LEVELS);
    host.wait_for("Playing");
    host.turn_to(QUIZ_BEFORE, 1);
    let round = round_of(&state(&mut phone));
    assert_eq!(phone.vote(round, 2), 200);
    host.session.send(CTRL_C);
    host.session.assert_exit(130);
    fs::write(host.state_file(), saved_ago(&fs::read_to_string(host.state_file()).unwrap(), 3_600)).unwrap();

    host.start_again();
    host.wait_for("from 1 hour ago has resumed. It was at question 1 of the first quiz, and 1 had joined.");
    host.press("r");
    host.wait_for("Press r again to discard");
    host.press("\x1b");
    host.wait_for("r to start afresh.");
    assert_eq!(state(&mut phone)["mine"], 2);

    host.press("rr");
    host.wait_for("has started afresh.");
    assert_eq!(state(&mut phone)["room"]["hasSeats"], false);
    assert_eq!(phone.vote(round, 2), 409);
    crate::terminal::session::wait_for("the removal of the file", || !host.state_file().exists());
    host.turn_to(QUIZ_BEFORE, 1);
    assert!(state(&mut phone)["mine"].is_null());
    host.press(LEVELS);
    host.wait_for("Playing");
}

/// The text of a saved workshop, with another age.
fn saved_ago(saved: &str, seconds: u64) -> String {
    let time = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs() - seconds;
    regex_lite::Regex::new(r#""savedAt":\d+"#).unwrap().replace(saved, format!("\"savedAt\":{time}")).into_owned()
}

#[test]
fn the_first_screen_names_a_forgotten_option() {
    let mut host = Host::new("options");
    host.end_by(Signal::KILL);
    host.start_with(&[OWN_LESSON, &["--short", "--bind", "127.0.0.1"]].concat());
    host.turn_to(QUIZ_BEFORE, 1);
    host.session.send(CTRL_C);
    host.session.assert_exit(130);

    host.start_again();
    host.wait_for("A workshop with --short is still saved,");
    host.end_by(Signal::KILL);
    host.start_with(&[OWN_LESSON, &["--short"]].concat());
    host.wait_for("has resumed. It ran with --bind 127.0.0.1.");
}

#[test]
fn the_first_quiz_is_about_the_task_of_the_lesson_even_after_a_restart() {
    let mut host = Host::prepared("quiz-task", |home| {
        let path = home.join("lesson.json");
        let mut lesson: Value = serde_json::from_str(&fs::read_to_string(&path).unwrap()).unwrap();
        let effect = json!({ "noun": "postcard", "plural": "postcards", "verb": "sends", "done": "sent" });
        lesson["task"] = json!({ "id": "trip-7", "tool": "send_card", "args": { "to": "Lisbon" }, "effect": effect });
        fs::write(path, lesson.to_string()).unwrap();
    });
    let mut phone = Phone::joined(host.address);

    host.turn_to(QUIZ_AFTER, 1);
    assert!(!state(&mut phone)["premise"].to_string().contains("postcard"));
    host.turn_to(FORWARD, 2);
    host.turn_to(QUIZ_BEFORE, 1);
    assert!(state(&mut phone)["premise"].to_string().contains("postcard"));
    host.end_by(Signal::TERM);
    host.start_again();

    assert!(state(&mut phone)["premise"].to_string().contains("postcard"));
}

#[test]
fn states_are_deleted_after_a_week() {
    let file = |home: &PathBuf, days: u64| home.join(format!("retryscope/rooms/{days}.json"));
    let host = Host::prepared("week", |home| {
        fs::create_dir_all(home.join("retryscope/rooms")).unwrap();
        for days in [6, 8] {
            let modified = SystemTime::now() - Duration::from_secs(days * 24 * 3_600);
            File::create(file(home, days)).unwrap().set_modified(modified).unwrap();
        }
    });
    assert_eq!([6, 8].map(|days| file(&host.home, days).exists()), [true, false]);
}

#[test]
fn an_unfinished_quiz_says_so_everywhere_and_counts_only_what_was_asked() {
    let mut host = Host::new("unfinished");
    let mut phone = Phone::joined(host.address);
    let quiz = retryscope_core::lesson::Lesson::from_json(retryscope_core::lesson::quizzes()[0]).unwrap();
    host.turn_to(QUIZ_BEFORE, 1);
    let round = round_of(&state(&mut phone));
    assert_eq!(phone.vote(round, quiz.beats[0].question.as_ref().unwrap().right), 200);

    host.press("m\x1b[H\x1b[B\r");
    host.wait_for("1/3");
    host.take_quiz(QUIZ_AFTER, &mut phone);
    host.wait_for("100 % right before, The first quiz is unfinished.");
    assert_eq!(state(&mut phone)["scores"]["before"], json!({ "right": 1, "answered": 1, "of": 1 }));
    host.session.send(CTRL_C);
    host.session.assert_exit(130);

    let mut compare = crate::support::program();
    compare.args(["quiz", "compare", "quiz-before-unfinished.json", "quiz-after.json"]);
    let output = compare.current_dir(host.home.join("work")).output().unwrap();
    let printed = crate::tui::paint::words(&String::from_utf8(output.stdout).unwrap());
    assert!(printed.starts_with("The first quiz is unfinished, with answers to 1 of its 6 questions."), "{printed}");
    assert!(printed.contains("Total 100 %") && !printed.contains("counts as wrong"), "{printed}");
}
