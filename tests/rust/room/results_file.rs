//! `quiz --out` keeps its answers, and replaces only the files that it has written itself.

use std::fs;
use std::path::Path;

use retryscope_core::lesson::{Lesson, quizzes};
use rustix::process::Signal;
use serde_json::Value;

use crate::support::folders;
use crate::terminal::session::{CTRL_C, Session, assert_exits, each_at_once, wait_for};

fn start_quiz(folder: &Path, form: &str) -> Session {
    let session = Session::new().prelude(&format!("cd '{}';", folder.display()));
    let session = session.env("XDG_STATE_HOME", folder.with_extension("state").to_str().unwrap());
    ["quiz", "--form", form, "--out", "q.json"].into_iter().fold(session, Session::arg).start()
}

/// Picks an option, and presses `q` once, which saves the quiz. Esc then dismisses the prompt.
fn answer_and_save(quiz: &mut Session, option: u8) {
    quiz.send(&[option, b'q']);
    wait_for("the save", || quiz.screen().contains("are saved"));
    quiz.send(b"\x1b");
    wait_for("the key bar", || !quiz.screen().contains("are saved"));
}

fn results(path: impl AsRef<Path>) -> Value {
    serde_json::from_slice(&fs::read(path).unwrap()).unwrap()
}

#[test]
fn a_quiz_saves_beside_the_file_of_another_and_says_so_however_it_is_quit() {
    for (quit, status) in [(CTRL_C, 130), (&b"qq"[..], 0)] {
        let folder = tempfile::tempdir().unwrap();
        let [mut first, mut second] = ["a", "b"].map(|form| start_quiz(folder.path(), form));
        answer_and_save(&mut first, b'1');
        let of_first = results(folder.path().join("q.json"));

        answer_and_save(&mut second, b'1');
        second.send(quit);
        second.assert_exit(status);

        assert_eq!(results(folder.path().join("q.json")), of_first);
        assert_ne!(results(folder.path().join("q-2.json"))["title"], of_first["title"]);
        assert_eq!(folders::entries(folder.path()).len(), 2);
        assert!(second.screen().contains("Saved to q-2.json, because q.json is taken."), "{}", second.screen());
    }
}

#[test]
fn a_quiz_updates_its_own_file_until_something_else_replaces_it() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("q.json");
    let mut quiz = start_quiz(folder.path(), "a");
    let form = Lesson::from_json(quizzes()[0]).unwrap();
    let right = form.beats[0].question.as_ref().unwrap().right;
    let [right, wrong] = [right, (right + 1) % 4].map(|index| b"1234"[index]);

    for (option, score) in [(wrong, 0), (right, 1)] {
        answer_and_save(&mut quiz, option);
        assert_eq!(results(&file)["items"][0]["right"], score);
    }
    assert_eq!(folders::entries(folder.path()).len(), 1);

    fs::write(&file, "other results").unwrap();
    answer_and_save(&mut quiz, wrong);

    assert_eq!(fs::read_to_string(&file).unwrap(), "other results");
    assert_eq!(results(folder.path().join("q-2.json"))["items"][0]["answered"], 1);
}

#[test]
fn a_signal_saves_the_answers_although_the_terminal_has_stalled() {
    // In the first stall, a frame is stuck. In the second, only restoring the terminal is. In the third, both are.
    let stalls: [fn(&Session); 3] = [Session::fill_terminal, Session::stop_output, |quiz| {
        quiz.stop_output();
        quiz.fill_terminal();
    }];
    each_at_once(stalls, |stall| {
        let folder = tempfile::tempdir().unwrap();
        let mut quiz = start_quiz(folder.path(), "a");
        let unanswered = quiz.screen();
        quiz.send(b"1");
        quiz.wait_for_change(&unanswered);
        stall(&quiz);

        quiz.signal(Signal::TERM);

        assert_exits(quiz.program);
        assert_eq!(results(folder.path().join("q.json"))["items"][0]["answered"], 1);
        assert_eq!(quiz.mode(), quiz.mode_before, "raw mode is off");
    });
}

#[test]
fn a_quiz_whose_folder_is_gone_keeps_one_file_in_the_state_folder_and_says_so() {
    // `None` is SIGTERM.
    each_at_once([(Some(CTRL_C), 130), (Some(&b"qq"[..]), 0), (None, 143)], |(keys, status)| {
        let home = tempfile::tempdir().unwrap();
        let folder = home.path().join("stick");
        fs::create_dir(&folder).unwrap();
        let mut quiz = start_quiz(&folder, "a");
        fs::remove_dir(&folder).unwrap();

        answer_and_save(&mut quiz, b'1');
        answer_and_save(&mut quiz, b'3');
        match keys {
            Some(keys) => quiz.send(keys),
            None => quiz.signal(Signal::TERM),
        }

        quiz.assert_exit(status);
        let state_folder = home.path().join("stick.state/retryscope");
        let file = state_folder.join("quiz-results.json");
        assert_eq!(results(&file)["items"][0]["answered"], 1);
        assert_eq!(folders::entries(&state_folder).len(), 1);
        let message = format!("Saved to {}, because q.json cannot be written", file.display());
        let without_spaces = |text: &str| text.split_whitespace().collect::<String>();
        assert!(without_spaces(&quiz.screen()).contains(&without_spaces(&message)), "{}", quiz.screen());
    });
}
