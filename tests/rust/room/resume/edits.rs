//! A workshop resumes after its questions were edited.

mod lessons;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::{fs, thread};

use lessons::{Beat, Lesson, Page};
use proptest::prelude::RngExt as _;
use proptest::test_runner::{RngAlgorithm, TestRng};
use retryscope_screen::lesson::state::{LessonEdit, QuestionBeats, QuestionIdentity};
use retryscope_screen::lesson::workshop::Checkpoint;
use rustix::process::Signal;
use serde_json::{Value, json};

use super::{
    BACK, Browser, END, FORWARD, Host, LEVELS, PAUSE, Phone, QUIZ_AFTER, QUIZ_BEFORE, first_option, round_of, send,
    state,
};
use crate::support::{effort, folders};
use crate::terminal::session::wait_for;

const LESSON: &str = "m\x1b[H\x1b[B\r";

/// The words of the option that the phone chose, by the ID of the question.
type Votes = BTreeMap<usize, String>;

/// A room with one phone, which has solved a level and voted in both quizzes.
struct Workshop {
    host: Host,
    player: Browser,
    lesson: Lesson,
    votes: Votes,
}

impl Workshop {
    /// The phone votes on the first `asked` questions of the lesson. The program is killed at the last of them.
    fn killed(name: &str, lesson: Lesson, asked: usize) -> Self {
        let mut host = Host::prepared(name, |home| fs::write(home.join("lesson.json"), lesson.to_json()).unwrap());
        let mut player = Browser { phone: Phone::joined(host.address), reply: Value::Null };
        for (quiz, option) in [(QUIZ_BEFORE, 2), (QUIZ_AFTER, 3)] {
            host.turn_to(quiz, 1);
            let round = round_of(&state(&mut player.phone));
            assert_eq!(player.phone.vote(round, option), 200);
            host.press(LEVELS);
            host.wait_for("Playing");
        }
        player.reload();
        player.keys("Enter 1 Enter →");
        host.press(LESSON);

        let mut votes = Votes::new();
        let mut open_page = 0;
        let mut last_round = 0;
        for (page, question) in lesson.question_pages().take(asked) {
            while open_page < page {
                if matches!(lesson.pages()[open_page], Page::Question(_)) {
                    // A new question refuses the forward keys.
                    thread::sleep(PAUSE);
                }
                host.press(FORWARD);
                open_page += 1;
                wait_for("the next page", || shows_page(&host, &lesson, open_page));
            }
            let option = question.id % question.options.len();
            last_round = round_of(&state(&mut player.phone));
            assert_eq!(player.phone.vote(last_round, option), 200);
            votes.insert(question.id, question.options[option].clone());
        }

        let has_last_vote = |text: &String| text.contains(&format!("\"{last_round}\":{{"));
        wait_for("the saved vote", || saved_files(&host).values().any(has_last_vote));
        host.end_by(Signal::KILL);
        Self { host, player, lesson, votes }
    }

    fn start_with(&mut self, lesson: &Lesson) {
        fs::write(self.host.home.join("lesson.json"), lesson.to_json()).unwrap();
        self.lesson = lesson.clone();
        self.host.start_again();
    }

    /// Closes the first screen, turns back through the whole lesson, and asks the phone for its vote on each question.
    fn votes_on_phone(&mut self) -> Votes {
        let mut votes = Votes::new();
        // On a question, `End` would ask first.
        self.host.press(&format!("{LESSON}{}{END}", BACK.repeat(self.lesson.pages().len())));
        for (index, page) in self.lesson.pages().into_iter().enumerate().rev() {
            // The way back skips the answer to a question that the room has not been asked.
            let is_skipped = || matches!(page, Page::Answer(_)) && shows_page(&self.host, &self.lesson, index - 1);
            wait_for("the page", || shows_page(&self.host, &self.lesson, index) || is_skipped());
            if is_skipped() {
                continue;
            }
            if let Page::Question(id) = page {
                let asked = state(&mut self.player.phone);
                if let Some(option) = asked["mine"].as_u64() {
                    let words = &asked["options"][usize::try_from(option).unwrap()];
                    votes.insert(id, words.as_str().unwrap().to_owned());
                }
            }
            self.host.press(BACK);
        }
        votes
    }

    fn assert_quizzes_and_levels_are_kept(&mut self) {
        self.player.reload();
        assert!(self.player.spoken("goal").starts_with("2 Break the lookup"));
        for (quiz, option) in [(QUIZ_BEFORE, 2), (QUIZ_AFTER, 3)] {
            self.host.turn_to(quiz, 1);
            assert_eq!(state(&mut self.player.phone)["mine"], option);
            self.host.press(LEVELS);
            self.host.wait_for("Playing");
        }
        self.host.press(LESSON);
    }
}

fn shows_page(host: &Host, lesson: &Lesson, index: usize) -> bool {
    host.session.title_bar().contains(&format!(" {}/{} ", index + 1, lesson.pages().len()))
}

/// The saved workshops and their copies.
fn saved_files(host: &Host) -> BTreeMap<PathBuf, String> {
    let paths = folders::entries(host.home.join("retryscope/rooms")).into_iter();
    let files = paths.filter(|path| path.extension().is_some_and(|extension| extension == "json"));
    files.filter_map(|path| Some((path.clone(), fs::read_to_string(path).ok()?))).collect()
}

fn copies(host: &Host) -> Vec<String> {
    let files = saved_files(host).into_iter();
    files.filter(|(path, _)| path.to_string_lossy().contains(".set-aside")).map(|(_, text)| text).collect()
}

fn random(seed: u16) -> TestRng {
    TestRng::from_seed(RngAlgorithm::ChaCha, &seed.to_le_bytes().repeat(16))
}

#[test]
#[ignore = "slow: it starts a room several times, and each start exports the lesson"]
fn generated_edits_and_kills_keep_the_unchanged_votes_the_quizzes_and_the_levels() {
    let mut workshop = Workshop::killed("generated-edits", Lesson::with_twins(), 4);
    let (first_lesson, first_votes) = (workshop.lesson.clone(), workshop.votes.clone());
    let first_files = saved_files(&workshop.host);

    for seed in 0..30_u16 {
        let mut random = random(seed);
        for path in saved_files(&workshop.host).keys() {
            fs::remove_file(path).unwrap();
        }
        for (path, text) in &first_files {
            fs::write(path, text).unwrap();
        }
        let (mut lesson, mut votes) = (first_lesson.clone(), first_votes.clone());

        // The first start is killed on its first screen.
        for is_last_start in [false, true] {
            let edited = lesson.randomly_edited(&mut random);
            let count_before = votes.len();
            votes.retain(|id, _| lesson.keeps_votes_in(&edited, *id));
            lesson = edited;

            workshop.start_with(&lesson);
            workshop.host.wait_for("has resumed.");
            match count_before - votes.len() {
                0 => assert!(!workshop.host.session.screen().contains("aside"), "seed {seed}"),
                1 => workshop.host.wait_for("edited, so 1 vote on 1 question"),
                lost => workshop.host.wait_for(&format!("edited, so {lost} votes on {lost} questions")),
            }
            if is_last_start {
                assert_eq!(workshop.votes_on_phone(), votes, "seed {seed}");
                workshop.assert_quizzes_and_levels_are_kept();
            }
            workshop.host.end_by(Signal::KILL);
        }
        let copy_count = copies(&workshop.host).len();
        assert!(copy_count > 0 || votes == first_votes, "seed {seed}");
        assert_eq!(saved_files(&workshop.host).len(), copy_count + 1, "seed {seed}");
    }
}

/// The host is on `page`. Every earlier question is closed, although a jump may have skipped its answer.
fn checkpoint_on(lesson: &Lesson, page: usize) -> Checkpoint {
    let poll = |(question_page, question): (usize, &lessons::Question)| {
        let hands = vec![[0, 0]; question.options.len()];
        json!({ "isClosed": question_page < page, "isSecondRound": false, "isShown": false, "hands": hands })
    };
    let polls: Vec<Value> = lesson.question_pages().map(poll).collect();
    let saved =
        json!({ "page": page, "showsAnswers": false, "hasReachedEnding": true, "isLocked": false, "polls": polls });
    let host = json!({ "part": "lesson", "lesson": saved, "quizzes": [null, null], "hasSeats": false, "talkedS": 0 });
    serde_json::from_value(host).unwrap()
}

#[test]
fn no_generated_edit_leads_from_any_page_to_an_unseen_answer() {
    let old = Lesson::with_twins();
    let old_state = old.state();
    for seed in 0..effort::either(2_000, 50) {
        let mut random = random(seed);
        let new = old.randomly_edited(&mut random);
        let new_state = new.state();
        let edit = LessonEdit {
            lesson: &new_state,
            old_beat_count: Some(old.beats.len()),
            old_beats: QuestionBeats::of(&old_state),
            matches: QuestionIdentity::matches(
                &QuestionIdentity::all_of(&old_state),
                &QuestionIdentity::all_of(&new_state),
            ),
        };
        let is_unchanged = |id: usize| old.keeps_votes_in(&new, id);
        let old_page = random.random_range(0..old.pages().len());

        let moved = json!(edit.moved_checkpoint(&checkpoint_on(&old, old_page)).unwrap())["lesson"].take();

        let page = usize::try_from(moved["page"].as_u64().unwrap()).unwrap();
        if let Page::Answer(id) = new.pages()[page] {
            assert!(old.pages()[old_page] == Page::Answer(id) && is_unchanged(id), "seed {seed}");
        }
        if new.pages().len() != old.pages().len() {
            let was_revealed = |id| is_unchanged(id) && old.pages()[..=old_page].contains(&Page::Answer(id));
            let mut earlier_questions = new.question_pages().filter(|(question_page, _)| *question_page < page);
            assert!(earlier_questions.all(|(_, question)| was_revealed(question.id)), "seed {seed}");
        }
        let offers_lesson = new.question_pages().all(|(_, question)| is_unchanged(question.id));
        assert_eq!(moved["hasReachedEnding"], offers_lesson, "seed {seed}");
    }
}

#[test]
#[ignore = "slow: it starts a room several times, and each start exports the lesson"]
fn each_corrected_option_keeps_the_page_and_gets_its_own_copy_of_the_earlier_state() {
    let first = Lesson::with_twins();
    let mut workshop = Workshop::killed("copies", first.clone(), 2);
    let mut earlier_states = Vec::new();

    for (lesson, remark) in [
        (first.with_other_option(1), "so 1 vote on 1 question had to be set aside."),
        (first.clone(), "every vote is kept."),
        (first.with_other_option(1), "every vote is kept."),
    ] {
        let mut files = saved_files(&workshop.host).into_iter();
        earlier_states.extend(files.find(|(path, _)| !path.to_string_lossy().contains("aside")).map(|(_, text)| text));
        workshop.start_with(&lesson);
        workshop.host.wait_for(&format!("at page 5 of the lesson, {remark}"));
        workshop.host.end_by(Signal::KILL);
    }

    let mut copies = copies(&workshop.host);
    copies.sort();
    earlier_states.sort();
    assert_eq!(copies, earlier_states);
}

#[test]
#[ignore = "slow: it starts a room several times, and each start exports the lesson"]
fn nothing_is_dropped_if_the_earlier_state_cannot_be_set_aside() {
    let first = Lesson::with_twins();
    let mut workshop = Workshop::killed("no-copy", first.clone(), 2);
    // A file name has at most 255 bytes, so there is no space for the suffix of a copy.
    let (file, _) = saved_files(&workshop.host).pop_first().unwrap();
    let long_name = format!("{:x<250}.json", format!("{}-", workshop.host.address.port()));
    fs::rename(&file, file.with_file_name(long_name)).unwrap();
    let files = saved_files(&workshop.host);

    workshop.start_with(&first.with_other_option(1));
    workshop.host.wait_for("cannot be set aside: It stays as it is,");
    workshop.host.press(FORWARD);
    workshop.host.wait_for("workshop cannot be saved");
    workshop.host.end_by(Signal::TERM);

    assert_eq!(saved_files(&workshop.host), files);
    workshop.start_with(&first);
    assert_eq!(workshop.votes_on_phone(), workshop.votes);
}

#[test]
#[ignore = "slow: it starts a room several times, and each start exports the lesson"]
fn an_unrelated_lesson_at_the_same_path_inherits_nothing_and_discards_nothing() {
    let first = Lesson::with_twins();
    let mut workshop = Workshop::killed("unrelated", first.clone(), 2);
    let mut unrelated = (1..=5).fold(first.clone(), |lesson, id| lesson.reworded(id));
    "Another talk".clone_into(&mut unrelated.title);

    workshop.start_with(&unrelated);
    workshop.host.wait_for("with another lesson is still saved,");
    assert_eq!(state(&mut workshop.player.phone)["room"]["hasSeats"], false);
    assert_eq!(workshop.votes_on_phone(), Votes::new());
    workshop.host.turn_to(QUIZ_BEFORE, 1);
    assert!(state(&mut workshop.player.phone)["mine"].is_null());
    workshop.host.end_by(Signal::TERM);
    workshop.host.start_again();
    workshop.host.wait_for("has resumed.");
    workshop.host.press("rr");
    workshop.host.wait_for("has started afresh.");
    workshop.host.end_by(Signal::TERM);

    workshop.start_with(&first);
    assert_eq!(workshop.votes_on_phone(), workshop.votes);
    workshop.assert_quizzes_and_levels_are_kept();
}

#[test]
#[ignore = "slow: it starts a room several times, and each start exports the lesson"]
fn a_lesson_is_the_same_by_all_its_questions_or_by_its_path_with_its_title_or_one_question() {
    let first = Lesson::with_twins();
    let mut workshop = Workshop::killed("identity", first.clone(), 1);
    let files = saved_files(&workshop.host);
    let renamed = |lesson: Lesson| Lesson { title: "Renamed".to_owned(), ..lesson };
    let all_reworded = (1..=5).fold(first.clone(), |lesson, id| lesson.reworded(id));
    let mut reordered = first.clone();
    reordered.beats.swap(1, 3);

    for (lesson, options, resumes) in [
        (renamed(reordered), &["../moved.json"][..], true),
        (first.reworded(1), &["../moved.json"], false),
        (first.reworded(1), &["../lesson.json", "--short"], false),
        (renamed(first.reworded(1)), &["../work/../lesson.json"], true),
        (all_reworded, &["../lesson.json"], true),
    ] {
        for path in saved_files(&workshop.host).keys() {
            fs::remove_file(path).unwrap();
        }
        for (path, text) in &files {
            fs::write(path, text).unwrap();
        }
        fs::write(workshop.host.home.join("work").join(options[0]), lesson.to_json()).unwrap();

        workshop.host.start_with(options);

        workshop.host.wait_for(if resumes { "has resumed." } else { "is still saved," });
        workshop.host.end_by(Signal::KILL);
    }
}

#[test]
#[ignore = "slow: it starts a room several times, and each start exports the lesson"]
fn a_match_by_questions_wins_over_a_newer_one_by_path() {
    let first = Lesson::with_twins();
    let mut workshop = Workshop::killed("best-match", first.clone(), 1);
    let other = first.reworded(2);
    fs::write(workshop.host.home.join("other.json"), other.to_json()).unwrap();
    workshop.host.start_with(&["../other.json"]);
    workshop.host.turn_to(QUIZ_AFTER, 1);
    workshop.host.end_by(Signal::TERM);

    fs::write(workshop.host.home.join("other.json"), first.to_json()).unwrap();
    workshop.host.start_with(&["../other.json"]);

    workshop.host.wait_for("at page 2 of the lesson, Another workshop of this lesson was set aside.");
    assert_eq!(workshop.votes_on_phone(), workshop.votes);
}

#[test]
#[ignore = "slow: it starts a room several times, and each start exports the lesson"]
fn a_workshop_that_was_abandoned_for_its_copy_never_resumes_again() {
    let first = Lesson::with_twins();
    let mut workshop = Workshop::killed("abandoned", first.clone(), 2);
    workshop.start_with(&first.with_other_option(1));
    workshop.host.end_by(Signal::TERM);
    let copy = saved_files(&workshop.host).into_keys().find(|path| path.to_string_lossy().contains("aside")).unwrap();
    fs::rename(&copy, copy.to_string_lossy().replace(".set-aside", "")).unwrap();
    workshop.start_with(&first);
    workshop.host.turn_to(QUIZ_AFTER, 1);
    workshop.host.end_by(Signal::TERM);

    workshop.start_with(&first.with_other_option(1));

    workshop.host.wait_for("It was at question 1 of the second quiz,");
}

#[test]
fn a_reworded_question_keeps_its_votes_if_nothing_else_has_changed_and_no_other_fits() {
    struct Case {
        name: &'static str,
        old: Lesson,
        new: Lesson,
        /// The new index of each of the first two questions.
        matches: [Option<usize>; 2],
    }
    let first = Lesson::with_twins();
    let reworded = first.reworded(1);
    let options = first.question(1).unwrap().options.clone();
    let like_first = |lesson: &Lesson| lesson.with_edited(2, |question| question.options.clone_from(&options));
    let alike = like_first(&first);
    let mut moved = reworded.clone();
    moved.beats.swap(1, 3);
    let edit = |name, new, matches| Case { name, old: first.clone(), new, matches };
    let mut one_of_two_deleted = alike.reworded(1);
    one_of_two_deleted.beats.remove(3);

    for Case { name, old, new, matches } in [
        edit("reworded", reworded.clone(), [Some(0), Some(1)]),
        edit("and moved", moved, [Some(1), Some(0)]),
        edit("another option", reworded.with_other_option(1), [None, Some(1)]),
        edit("another order", reworded.with_edited(1, |question| question.options.swap(1, 2)), [None, Some(1)]),
        edit("another answer", reworded.with_edited(1, |question| question.right = 1), [None, Some(1)]),
        edit("another run", reworded.with_edited(1, |question| question.fault = "lost-ack"), [None, Some(1)]),
        edit("two new ones fit", like_first(&reworded), [None, None]),
        Case { name: "two old ones fit", old: alike.clone(), new: one_of_two_deleted, matches: [None, None] },
        Case {
            name: "the other is unchanged",
            old: alike.clone(),
            new: alike.reworded(1),
            matches: [Some(0), Some(1)],
        },
    ] {
        let [old, new] = [old, new].map(|lesson| QuestionIdentity::all_of(&lesson.state()));

        assert_eq!(QuestionIdentity::matches(&old, &new)[..2], matches, "{name}");
    }
}

#[test]
fn questions_that_were_saved_without_their_choices_match_only_by_their_words() {
    let first = Lesson::with_twins().with_edited(4, |twin| twin.fault = "none");
    let identities = |lesson: &Lesson| QuestionIdentity::all_of(&lesson.state());
    let mut saved = json!(identities(&first));
    for question in saved.as_array_mut().unwrap() {
        question.as_object_mut().unwrap().remove("choices").unwrap();
    }
    let saved: Vec<QuestionIdentity> = serde_json::from_value(saved).unwrap();

    assert_eq!(QuestionIdentity::matches(&saved, &identities(&first)), [0, 1, 2, 3, 4].map(Some));
    assert_eq!(QuestionIdentity::matches(&saved, &identities(&first.reworded(1)))[..2], [None, Some(1)]);
}

#[test]
fn the_first_screen_counts_the_votes_that_reworded_questions_keep() {
    let first = Lesson::with_twins();
    let mut workshop = Workshop::killed("reworded", first.clone(), 2);

    workshop.start_with(&first.reworded(1).reworded(2).reworded(5));

    workshop.host.wait_for("at page 5 of the lesson, 2 reworded questions keep their 2 votes.");
    assert_eq!(workshop.votes_on_phone(), workshop.votes);
}

#[test]
#[ignore = "slow: it starts a room several times, and each start exports the lesson"]
fn twins_with_the_same_run_keep_their_votes_only_until_a_question_is_edited() {
    let mut first = Lesson::with_twins();
    let twin = lessons::Question { id: 2, ..first.question(1).unwrap().clone() };
    first.beats = vec![first.beats[0].clone(), first.beats[1].clone(), Beat::Question(twin), Beat::Text(9)];
    let mut workshop = Workshop::killed("twins", first.clone(), 2);

    workshop.start_with(&first);
    assert_eq!(workshop.votes_on_phone(), workshop.votes);
    workshop.host.end_by(Signal::TERM);

    first.beats.remove(1);
    workshop.start_with(&first);
    workshop.host.wait_for("2 votes on 2 questions");
    assert_eq!(workshop.votes_on_phone(), Votes::new());
}

#[test]
#[ignore = "slow: it starts a room several times, and each start exports the lesson"]
fn a_vote_that_is_resent_across_an_edit_of_an_option_is_refused() {
    let first = Lesson::with_twins();
    let mut workshop = Workshop::killed("resent", first.clone(), 1);
    workshop.start_with(&first);
    let late_vote = first_option(&mut workshop.player.phone);
    workshop.host.end_by(Signal::KILL);

    workshop.start_with(&first.with_other_option(1));
    let phone = &mut workshop.player.phone;
    let new_vote = first_option(phone);

    assert_eq!(new_vote["question"], late_vote["question"]);
    assert_eq!([send(phone, &late_vote), send(phone, &new_vote)], [409, 200]);
}

#[test]
#[ignore = "slow: it starts a room several times, and each start exports the lesson"]
fn a_vote_that_is_resent_across_rewordings_counts_once_until_an_option_changes() {
    let first = Lesson::with_twins();
    let mut workshop = Workshop::killed("resent-reworded", first.clone(), 1);
    workshop.start_with(&first);
    let late_vote = first_option(&mut workshop.player.phone);
    let reworded_again = first.with_edited(1, |question| "Which one?".clone_into(&mut question.ask));

    for lesson in [first.reworded(1), first.reworded(1), reworded_again.clone()] {
        workshop.host.end_by(Signal::KILL);
        workshop.start_with(&lesson);

        assert_eq!(send(&mut workshop.player.phone, &late_vote), 200);
        assert_eq!(state(&mut workshop.player.phone)["mine"], 0);
        workshop.host.press(FORWARD);
        workshop.host.wait_for("1 voted;");
    }

    workshop.host.end_by(Signal::KILL);
    workshop.start_with(&reworded_again.with_other_option(1));
    assert_eq!(send(&mut workshop.player.phone, &late_vote), 409);
}
