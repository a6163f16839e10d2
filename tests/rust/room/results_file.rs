//! `quiz --out` replaces only the file that it has written itself.

use std::fs;
use std::path::Path;

use retryscope_core::lesson::{Lesson, quizzes};
use serde_json::Value;

use crate::support::folders;
use crate::terminal::session::{CTRL_C, Session, wait_for};

fn start_quiz(folder: &Path, form: &str) -> Session {
    let session = Session::new().prelude(&format!("cd '{}';", folder.display()));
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
