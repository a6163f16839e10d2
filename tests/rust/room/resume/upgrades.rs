//! A workshop resumes although the program or the lesson's file has changed.
//!
//! 6a7b9910 saved the first format, 8bba9724 and 4dd6dff7 the second, and 5bb2a00f the third, which 563d978f, a3f025d90
//! and aefa62ed9 extended. 53ded694e saved it too. In the workshop of 8bba9724, three phones have voted on the whole
//! first quiz, the lesson's first question and half of the second quiz. Ctrl-C then saved the two files of results. In
//! the others, they have voted on the first question of the first quiz, and on every question that the lesson has asked.

use std::fs;

use rustix::process::Signal;
use serde_json::{Value, json};

use super::{BACK, FORWARD, Host, OWN_LESSON, Phone, QUIZ_BEFORE, round_of, saved_ago, send, state};
use crate::support::{data, effort};
use crate::terminal::session::CTRL_C;

const CTRL_L: &str = "\x0c";

fn fixture(name: &str) -> String {
    fs::read_to_string(data(format!("rooms/{name}.json"))).unwrap()
}

/// A host whose program has ended and left this workshop, and a phone that always chose the second option in it.
fn upgraded(test: &str, workshop: &str) -> (Host, Phone) {
    upgraded_with(test, &fixture(workshop))
}

fn upgraded_with(test: &str, saved_file: &str) -> (Host, Phone) {
    let host = Host::new(test);
    host.end_by(Signal::KILL);
    let port = host.address.port();
    let contents = saved_ago(saved_file, 60);
    let saved: Value = serde_json::from_str(&contents).unwrap();
    let name = saved["lesson"]["id"].as_str().map_or_else(|| port.to_string(), |id| format!("{port}-{id}"));
    fs::write(host.home.join(format!("retryscope/rooms/{name}.json")), contents).unwrap();

    let votes = saved["state"]["votes"]["1000000"].as_object().unwrap();
    let device: u128 = votes.iter().find(|(_, option)| **option == 1).unwrap().0.parse().unwrap();
    let phone = Phone { address: host.address, cookie: format!("Cookie: device-{port}={device:032x}\r\n") };
    (host, phone)
}

/// The workshop that the program has saved in place of `saved`.
fn resaved(host: &Host, saved: &Value) -> Value {
    let name = format!("{}-{}.json", host.address.port(), saved["lesson"]["id"].as_str().unwrap());
    serde_json::from_str(&fs::read_to_string(host.home.join("retryscope/rooms").join(name)).unwrap()).unwrap()
}

fn write_edited_lesson(host: &Host, edit: impl FnOnce(&mut Vec<Value>)) {
    let mut lesson: Value = serde_json::from_str(&fixture("lesson")).unwrap();
    edit(lesson["chapters"][0]["beats"].as_array_mut().unwrap());
    fs::write(host.home.join("lesson.json"), lesson.to_string()).unwrap();
}

fn interrupt(host: &mut Host) {
    host.session.send(CTRL_C);
    host.session.assert_exit(130);
}

#[test]
fn a_workshop_of_8bba9724_resumes_in_its_second_quiz_with_every_vote() {
    let (mut host, mut phone) = upgraded("second-quiz", "8bba9724-second-quiz");

    host.start_with(&[]);
    host.wait_for("has resumed. It was at question 3 of the second quiz, and 3 had joined.");
    assert_eq!(state(&mut phone)["mine"], 1);

    for question in 3..=6 {
        host.turn_to(FORWARD, question);
    }
    host.press(FORWARD);
    host.wait_for("22 % right before,");
    let scores = state(&mut phone)["scores"].take();
    assert_eq!([&scores["before"]["answered"], &scores["after"]["answered"]], [6, 3]);
}

#[test]
fn an_unfinished_quiz_of_8bba9724_is_compared_on_its_answered_questions() {
    let files = ["before", "after-unfinished"].map(|name| data(format!("rooms/8bba9724-quiz-{name}.json")));

    let output = crate::support::program().args(["quiz", "compare"]).args(files).output().unwrap();

    let printed = crate::tui::paint::words(&String::from_utf8(output.stdout).unwrap());
    assert!(printed.starts_with("The second quiz is unfinished, with answers to 3 of its 6 questions."), "{printed}");
    assert!(printed.contains("Total 22 % 22 %"), "{printed}");
}

#[test]
fn the_open_vote_on_the_old_page_15_resumes_at_its_question() {
    let (mut host, mut phone) = upgraded("page-15", "6a7b9910-page-15");
    host.start_with(OWN_LESSON);
    host.wait_for("with another lesson is still saved,");
    interrupt(&mut host);

    host.start_with(&[]);
    host.wait_for("has resumed. 3 had joined. An earlier version saved it.");
    let asked = state(&mut phone);
    assert_eq!(asked["ask"], "The model rewords its retry. What does the service do?");
    assert!(asked["mine"] == 1 && asked["result"].is_null(), "{asked}");
    host.press(FORWARD);
    host.wait_for("3 voted;");
    host.turn_to(QUIZ_BEFORE, 1);
    assert_eq!(state(&mut phone)["mine"], 1);
}

/// The workshop of 5bb2a00f as it was on an earlier page, counted from 1.
fn workshop_of_5bb2a00f_on(page: usize) -> Value {
    let mut saved: Value = serde_json::from_str(&fixture("5bb2a00f-summary")).unwrap();
    let lesson = &mut saved["state"]["host"]["lesson"];
    lesson["page"] = json!(page - 1);
    lesson["hasReachedEnding"] = json!(page == 27);
    for (index, (question_page, round)) in QUESTIONS_OF_5BB2A00F.into_iter().enumerate() {
        saved["state"]["host"]["lesson"]["polls"][index]["isClosed"] = json!(page > question_page);
        if page < question_page {
            saved["state"]["votes"].as_object_mut().unwrap().remove(round);
        }
    }
    saved
}

/// The page of each question, and the number under which its votes are saved.
const QUESTIONS_OF_5BB2A00F: [(usize, &str); 4] = [(3, "4"), (8, "12"), (14, "22"), (23, "38")];

/// That release had the two equal invoices on page 21 instead of page 16. The sample has that page and an open question.
#[test]
fn a_workshop_of_5bb2a00f_resumes_on_every_page_with_its_votes() {
    let pages = if effort::is_thorough() { (1..=27).collect() } else { vec![21, 23] };
    for page in pages {
        let saved = workshop_of_5bb2a00f_on(page);
        let (mut host, mut phone) = upgraded_with(&format!("moved-invoices-{page}"), &saved.to_string());

        host.start_with(&[]);
        host.wait_for(&format!("has resumed. It was at page {page} of the lesson, and 3 had joined."));
        let shown = state(&mut phone);
        // The lock is a change, so the program saves the workshop again, with the votes that it has restored.
        host.press(&format!("{FORWARD}{CTRL_L}"));
        host.wait_for(&format!("{page}/27"));
        interrupt(&mut host);

        if QUESTIONS_OF_5BB2A00F.iter().any(|(question_page, _)| *question_page == page) {
            assert!(shown["mine"] == 1 && shown["result"].is_null(), "page {page}: {shown}");
        }
        let resaved = resaved(&host, &saved);
        assert_eq!(resaved["state"]["host"]["lesson"]["isLocked"], true, "page {page}");
        assert_eq!(resaved["state"]["votes"], saved["state"]["votes"], "page {page}");
    }
}

/// The lesson has gained a prepared answer since. In this workshop, the host has jumped from the first answer to the
/// summary, and has opened a prepared answer there. So three questions are still unasked, and must not pull the room back.
#[test]
fn a_workshop_of_53ded694e_resumes_on_its_page_with_its_votes() {
    let (mut host, mut phone) = upgraded("new-answer", "53ded694e-skipped-questions");
    let saved: Value = serde_json::from_str(&fixture("53ded694e-skipped-questions")).unwrap();

    host.start_with(&[]);
    host.wait_for("has resumed. It was at page 27 of the lesson, and 3 had joined.");
    host.turn_to(QUIZ_BEFORE, 1);
    let asked = state(&mut phone);
    interrupt(&mut host);

    assert_eq!(asked["mine"], 1);
    // A tap that was unsent during the upgrade names the question by its hash alone, which has 12 digits.
    assert_eq!(asked["wording"].as_str().map(str::len), Some(12));
    let resaved = resaved(&host, &saved);
    assert_ne!(resaved["lesson"]["beats"], saved["lesson"]["beats"]);
    assert_eq!(resaved["state"]["host"]["lesson"], saved["state"]["host"]["lesson"]);
    assert_eq!(resaved["state"]["votes"], saved["state"]["votes"]);
}

/// That release added the workshop's ID, which a vote names. The host has jumped from the first answer to the summary,
/// and has opened the last prepared answer there.
#[test]
fn a_workshop_of_aefa62ed9_keeps_its_votes_and_accepts_a_tap_from_before_the_upgrade() {
    let (mut host, mut phone) = upgraded("workshop-id", "aefa62ed9-workshop-id");
    let saved: Value = serde_json::from_str(&fixture("aefa62ed9-workshop-id")).unwrap();
    let unsent_tap =
        json!({ "question": 1_000_000, "wording": "01a6c9f4f72b453eb83966511a62", "option": 1, "sequence": 2 });

    host.start_with(&[]);
    host.wait_for("has resumed. It was at page 27 of the lesson, and 3 had joined.");
    host.turn_to(QUIZ_BEFORE, 1);
    let kept_option = state(&mut phone)["mine"].take();
    let status = send(&mut phone, &unsent_tap);
    interrupt(&mut host);

    assert_eq!(kept_option, 1);
    assert_eq!(status, 200);
    let resaved = resaved(&host, &saved);
    assert_eq!(resaved["state"]["id"], saved["state"]["id"]);
    assert_eq!(resaved["state"]["host"]["lesson"], saved["state"]["host"]["lesson"]);
    assert_eq!(resaved["state"]["votes"], saved["state"]["votes"]);
}

#[test]
fn an_old_workshop_with_a_lesson_file_resumes_until_the_host_starts_afresh() {
    for deleted_pages in effort::sampled([0, 1], 2) {
        let (mut host, mut phone) = upgraded(&format!("old-file-{deleted_pages}"), "6a7b9910-lesson-file");
        write_edited_lesson(&host, |beats| _ = beats.drain(..deleted_pages));
        host.start_again();
        host.wait_for(&format!("at page {} of the lesson, An earlier version", 5 - deleted_pages));
        assert_eq!(state(&mut phone)["mine"], 1);
        host.press(&format!("{FORWARD}{}", BACK.repeat(3)));
        host.wait_for("3 voted; How many charges");
        interrupt(&mut host);

        host.start_again();
        host.wait_for(&format!("at page {} of the lesson,", 2 - deleted_pages));
        host.press("rr");
        host.wait_for("has started afresh.");
        interrupt(&mut host);
        assert_eq!(fs::read_dir(host.home.join("retryscope/rooms")).unwrap().count(), 0);
    }
}

#[test]
fn the_page_and_the_votes_follow_their_question_through_edits() {
    type Edit = fn(&mut Vec<Value>);
    let edits: [(Edit, usize); 4] = [
        (|_| {}, 5),
        (|beats| beats[3]["say"] = json!(["Other words."]), 5),
        (|beats| _ = beats.remove(2), 4),
        (|beats| beats.insert(0, beats[0].clone()), 6),
    ];
    for workshop in effort::sampled(["6a7b9910-lesson-file", "4dd6dff7-lesson-file"], 2) {
        let (mut host, mut phone) = upgraded(&format!("edits-{workshop}"), workshop);
        let mut option = 1;
        for (edit, page) in effort::sampled(edits, 2) {
            write_edited_lesson(&host, edit);
            host.start_again();
            host.wait_for(&format!("at page {page} of the lesson,"));
            let asked = state(&mut phone);
            assert!(asked["ask"] == "What does the agent report?" && asked["mine"] == option, "{asked}");
            option = (option + 1) % 3;
            assert_eq!(phone.vote(round_of(&asked), option), 200);
            interrupt(&mut host);
        }
    }
}

#[test]
fn the_second_format_resumes_after_an_edited_question_only_once_this_version_has_opened_it() {
    let (mut host, mut phone) = upgraded("second-format", "4dd6dff7-lesson-file");
    let reword = |beats: &mut Vec<Value>| beats[1]["question"]["ask"] = json!("How many are there?");
    write_edited_lesson(&host, reword);
    host.start_again();
    host.wait_for("with another lesson is still saved,");
    host.end_by(Signal::KILL);

    write_edited_lesson(&host, |beats| _ = beats.remove(2));
    host.start_again();
    host.wait_for("at page 4 of the lesson, and 3 had joined.");
    assert_eq!(state(&mut phone)["mine"], 1);
    host.end_by(Signal::KILL);

    write_edited_lesson(&host, |beats| {
        reword(beats);
        beats.remove(2);
    });
    host.start_again();
    host.wait_for("at page 4 of the lesson, A reworded question keeps its 3 votes.");
    assert_eq!(state(&mut phone)["mine"], 1);
}

#[test]
fn a_workshop_of_563d978f_keeps_the_first_wording_of_its_reworded_question() {
    let (mut host, mut phone) = upgraded("first-wording", "563d978f-reworded");
    write_edited_lesson(&host, |beats| beats[3]["question"]["ask"] = json!("Which status does the agent report?"));
    let saved: Value = serde_json::from_str(&fixture("563d978f-reworded")).unwrap();

    host.start_again();
    host.wait_for("at page 5 of the lesson, and 3 had joined.");

    let asked = state(&mut phone);
    assert_eq!(asked["mine"], 1);
    assert_eq!(asked["wording"], saved["state"]["firstWordings"][round_of(&asked).to_string()]);
}

/// A reworded question is recognised by the hash of its run, so the JSON of a run must not change.
#[test]
fn a_workshop_of_c728acd9_recognises_a_run_with_a_pinned_key_and_circumstances() {
    let (mut host, mut phone) = upgraded("pinned-key", "c728acd9-pinned-key");
    fs::write(host.home.join("lesson.json"), fixture("pinned-lesson")).unwrap();
    let saved: Value = serde_json::from_str(&fixture("c728acd9-pinned-key")).unwrap();

    host.start_again();
    host.wait_for("at page 5 of the lesson, and 3 had joined.");
    let asked = state(&mut phone);
    // The lock is a change, so the program saves the workshop again, with its own hashes.
    host.press(&format!("{FORWARD}{CTRL_L}"));
    host.wait_for("5/7");
    interrupt(&mut host);

    let resaved = resaved(&host, &saved);
    assert_eq!(asked["mine"], 1);
    assert_eq!(resaved["state"]["host"]["lesson"]["isLocked"], true);
    assert_eq!(resaved["lesson"]["identity"]["questions"], saved["lesson"]["identity"]["questions"]);
    assert_eq!(resaved["state"]["votes"], saved["state"]["votes"]);
}

/// That release hashed a lesson's texts with their joiners escaped, and the arguments of its runs as they are.
#[test]
fn a_persian_workshop_of_c728acd9_keeps_its_votes_and_shows_its_joiners() {
    let (mut host, mut phone) = upgraded("persian", "c728acd9-persian");
    fs::write(host.home.join("lesson.json"), fixture("persian-lesson")).unwrap();
    let saved: Value = serde_json::from_str(&fixture("c728acd9-persian")).unwrap();

    host.start_again();
    host.wait_for("has resumed. It was at page 6 of the lesson, and 3 had joined.");
    let asked = state(&mut phone);
    // The lock is a change, so the program saves the workshop again.
    host.press(&format!("{FORWARD}{CTRL_L}"));
    host.wait_for("6/8");
    interrupt(&mut host);

    assert_eq!(asked["options"], json!(["ශ්\u{200d}රී", "انجام\u{200c}شده"]));
    assert_eq!(asked["mine"], 1);
    let resaved = resaved(&host, &saved);
    assert_eq!(resaved["state"]["host"]["lesson"]["isLocked"], true);
    assert_eq!(resaved["state"]["votes"], saved["state"]["votes"]);
    for hashes in ["titleHash", "questions"] {
        assert_eq!(resaved["lesson"]["identity"][hashes], saved["lesson"]["identity"][hashes]);
    }
}

/// Its second quiz has ended and is saved, and the phones have since voted on the lesson's first question.
#[test]
fn a_workshop_of_a3f025d90_keeps_its_sequence_numbers_and_outlasts_a_further_restart() {
    let (mut host, mut phone) = upgraded("continued", "a3f025d90-continued");
    write_edited_lesson(&host, |_| {});

    host.start_again();
    host.wait_for("has resumed. It was at page 2 of the lesson, and 3 had joined.");
    interrupt(&mut host);
    host.start_again();
    host.wait_for("has resumed.");

    let asked = state(&mut phone);
    assert_eq!([&asked["mine"], &asked["sequence"]], [1, 108]);
}

#[test]
fn moved_pages_never_lead_past_a_hidden_answer() {
    let mut host = Host::new("hidden");
    host.end_by(Signal::KILL);
    write_edited_lesson(&host, |beats| *beats = [&beats[..1], &beats[..1], &beats[..]].concat());
    host.start_again();
    host.press(&FORWARD.repeat(3));
    host.wait_for("3/9");
    interrupt(&mut host);

    write_edited_lesson(&host, |_| {});
    host.start_again();
    host.wait_for("at page 2 of the lesson,");
}
