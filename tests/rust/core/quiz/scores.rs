//! Scores when people come late, leave early or skip a question.

use crossterm::event::KeyCode;
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::theme::Appearance;
use retryscope_screen::widgets::picture::Picture;
use serde_json::json;

use super::{form, question, retryscope};

/// The output of `quiz compare`, with single spaces. Each question is given as `[right, answered]`.
fn compared(before: &[[u32; 2]], after: &[[u32; 2]]) -> String {
    let name = format!("retryscope-scores-{}-{:?}", std::process::id(), std::thread::current().id());
    let folder = std::env::temp_dir().join(name);
    std::fs::create_dir_all(&folder).expect("a folder");
    let [before, after] = [("before.json", before), ("after.json", after)].map(|(name, questions)| {
        let items: Vec<_> = (1..)
            .zip(questions)
            .map(|(n, [right, answered])| json!({ "about": format!("Q{n}"), "answered": answered, "right": right }))
            .collect();
        let path = folder.join(name);
        std::fs::write(&path, json!({ "title": "A quiz", "items": items }).to_string()).expect("a file");
        path.to_string_lossy().into_owned()
    });
    let (output, errors, status) = retryscope(&["quiz", "compare", &before, &after]);
    std::fs::remove_dir_all(&folder).expect("the folder");
    assert_eq!(status, Some(0), "{errors}");
    output.lines().map(single_spaced).collect::<Vec<_>>().join("\n")
}

fn single_spaced(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn a_change_in_turnout_is_not_a_change_in_the_score() {
    // The hard question has few votes in one quiz, so a total over all votes would differ too.
    let filling = [[2, 10], [32, 40]];
    let full = [[8, 40], [32, 40]];
    insta::assert_snapshot!(compared(&filling, &full), @r"
    before after answered before answered after
    Q1 20 % 20 % 10 40
    Q2 80 % 80 % 40 40
    Total 50 % 50 %

    The score did not change.
    ");
    assert!(compared(&full, &filling).ends_with("The score did not change."));
}

#[test]
fn a_question_without_votes_is_left_out_of_both_totals() {
    insta::assert_snapshot!(compared(&[[0, 0], [10, 20]], &[[20, 20], [15, 20]]), @r"
    before after answered before answered after
    Q1 - 100 % 0 20
    Q2 50 % 75 % 20 20
    Total 50 % 75 %

    The share of wrong answers fell by 50 % (normalized gain).
    The totals include only the questions that were answered both times.
    ");
    assert!(compared(&[[0, 0], [0, 0]], &[[1, 2], [1, 2]]).ends_with("No question has answers in both quizzes."));
}

#[test]
fn one_person_cannot_raise_a_score_by_skipping_questions() {
    insta::assert_snapshot!(compared(&[[1, 1], [0, 1]], &[[1, 1], [0, 0]]), @r"
    before after answered before answered after
    Q1 100 % 100 % 1 1
    Q2 0 % 0 % 1 0
    Total 50 % 50 %

    The score did not change.
    In a quiz that one person took alone, an unanswered question counts as wrong.
    ");
}

#[test]
fn a_perfect_first_score_can_only_stay_or_go_down() {
    assert!(compared(&[[5, 5]], &[[9, 9]]).ends_with("Every answer was already correct the first time."));
    assert!(compared(&[[5, 5]], &[[8, 9]]).ends_with("The score went down."));
}

#[test]
fn different_quizzes_are_scored_in_the_same_way() {
    let output = compared(&[[2, 10], [32, 40]], &[[1, 4]]);
    assert!(output.contains("before answered\nQ1 20 % 10\nQ2 80 % 40\nTotal 50 %"), "{output}");
}

#[test]
fn the_results_page_scores_a_room_as_the_comparison_does() {
    let mut app = App::with_lesson(LessonState::quiz(form(0)), Appearance::default()).expect("short runs");
    app.key(KeyCode::Char('v').into());
    let hands = [[1, 1], [0, 0], [8, 0], [1, 3], [2, 2], [3, 1]];
    for (beat, [right, wrong]) in form(0).beats.iter().zip(hands) {
        let keys = ['1', '2', '3', '4'];
        let option = question(beat).right;
        for key in [[keys[option]].repeat(right), [keys[(option + 1) % 4]].repeat(wrong)].concat() {
            app.key(KeyCode::Char(key).into());
        }
        app.key(KeyCode::Right.into());
    }
    let page = single_spaced(&Picture::of(&app, (60, 18)).text());
    for part in ["The room got 60 % right.", "1 of 2 right", "A retry with a key no votes", "8 of 8 right"] {
        assert!(page.contains(part), "{part}: {page}");
    }
}
