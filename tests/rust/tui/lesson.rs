//! The lesson in the TUI: questions, scoring and presenting.
//!
//! Tests find a page by its name, its kind, its run or its staging, so that pages can be added and reworded.

mod adapted_pictures;
mod banners;
mod double_press;
mod drawn_point;
mod final_pane;
mod last_pages;
mod late_skip;
mod mid_play;
mod navigation;
mod own_talk;
mod pages;
mod person;
mod place;
mod playback;
mod prepared_answers;
mod released;
mod reload;
mod schedule;
mod slides;
mod small_windows;
mod start_page;
mod stepping;
mod story;
mod stray_keys;
mod true_pictures;
mod words_and_colours;

use std::time::Duration;

use regex_lite::Regex;
use retryscope_core::lesson::{Lesson, ResolvedQuestion};
use retryscope_screen::app::App;
use retryscope_screen::keys::ControlFlow;
use retryscope_screen::keys::{Action, Context};
use retryscope_screen::lesson::state::{LessonState, PageKind};
use retryscope_screen::terminal::Program;
use retryscope_screen::terminal::notes_files::Publication;
use retryscope_screen::terminal::notes_files::{NotesFolder, Presenter};
use retryscope_screen::terminal::notes_window::NotesView;
use retryscope_screen::theme::Appearance;
use serde_json::{Value, json};

use crate::tui::paint::{
    SIZE, built_in_lesson, drawn, find, paint, press, press_in_vain, press_unchecked, row, screen, text, words,
};
use crate::tui::paint::{act, skip_animation};

/// Opens the page's run from the menu, which also works at a question.
pub(crate) const EXPLORE: &str = "m ↓ Enter";

pub(crate) fn lesson() -> App {
    start(built_in_lesson())
}

fn start(state: LessonState) -> App {
    App::with_lesson(state, Appearance::default()).expect("short runs")
}

/// Opens a lesson that has one chapter with these beats.
pub(crate) fn present(beats: &Value, appearance: Appearance) -> App {
    let file = json!({ "title": "Mine", "about": "A talk.", "chapters": [{ "title": "All", "beats": beats }] });
    let talk = Lesson::from_json(&file.to_string()).expect("a valid lesson");
    App::with_lesson(LessonState::new(talk), appearance).expect("short runs")
}

/// Turns the page and lets its animation finish.
#[track_caller]
pub(crate) fn forward(app: &mut App) {
    let before = app.lesson_state().page();
    press_unchecked(app, "PgDn");
    assert_ne!(app.lesson_state().page(), before, "the page does not turn");
    play_out(app);
}

/// Lets the page play to its end, past any stop.
pub(crate) fn play_out(app: &mut App) {
    app.advance(Duration::from_secs(60));
    skip_animation(app);
}

/// Goes to the next page, in the advanced chapters if need be. Returns whether there is one.
fn next_page(app: &mut App) -> bool {
    let before = app.lesson_state().page();
    if app.lesson_state().is_at_end() {
        press_unchecked(app, "}");
        // The list of the advanced chapters is open, and the same key starts on all of them in order.
        if app.active_key_context() == Context::PreparedAnswers {
            press_unchecked(app, "}");
            play_out(app);
        }
    } else {
        forward(app);
    }
    app.lesson_state().page() != before
}

/// Visits every page, including the advanced chapters.
pub(crate) fn each_page(mut app: App, mut visit: impl FnMut(&mut App)) {
    visit(&mut app);
    while next_page(&mut app) {
        visit(&mut app);
    }
}

/// Turns pages until one meets the condition.
#[track_caller]
pub(crate) fn turn_until(app: &mut App, is_wanted: impl Fn(&LessonState) -> bool) {
    while !is_wanted(app.lesson_state()) {
        assert!(next_page(app), "there is no such page");
    }
}

/// The first page of the built-in lesson that meets the condition.
#[track_caller]
pub(crate) fn page_where(is_wanted: impl Fn(&LessonState) -> bool) -> App {
    let mut app = lesson();
    turn_until(&mut app, is_wanted);
    app
}

/// The first page of the built-in lesson with this name in its title bar, finished.
#[track_caller]
pub(crate) fn page_named(name: &str) -> App {
    page_where(|lesson| &*lesson.beat().title == name)
}

pub(crate) fn is_question(lesson: &LessonState) -> bool {
    lesson.page().kind == PageKind::Question
}

pub(crate) fn first_question() -> App {
    page_where(is_question)
}

fn question(app: &App) -> &ResolvedQuestion {
    app.lesson_state().beat().question.as_ref().expect("a question")
}

/// The key of the right option.
fn right(app: &App) -> String {
    (question(app).right + 1).to_string()
}

/// The key of a wrong option.
fn wrong(app: &App) -> String {
    if question(app).right == 0 { "2" } else { "1" }.to_owned()
}

fn page(app: &App) -> usize {
    app.lesson_state().page_number_and_count().0
}

/// A screen for a snapshot. The rule in its title bar grows to make up for the page number.
fn without_page_number(screen: &str) -> String {
    let pattern = Regex::new(r"\d+/\d+ ").expect("a pattern");
    let number = pattern.find(screen).expect("a page number");
    let (title, rest) = screen[number.end()..].split_once('─').expect("a rule");
    format!("{}{title}{}{rest}", &screen[..number.start()], "─".repeat(number.len() + 1))
}

/// The rows between the title bar and the stage.
fn text_area(app: &App) -> String {
    screen(app).lines().skip(1).take_while(|row| !row.contains('╭')).collect::<Vec<_>>().join("\n")
}

/// The last page of the main lesson, after answering the first `count` questions correctly.
fn finish_with_answers(count: usize) -> App {
    let mut app = lesson();
    for _ in 0..count {
        turn_until(&mut app, is_question);
        let key = right(&app);
        press(&mut app, &key);
        forward(&mut app);
    }
    turn_until(&mut app, LessonState::is_at_end);
    app
}

/// The number of questions before the advanced chapters.
fn question_count() -> usize {
    let score = page_where(LessonState::is_at_end).lesson_state().score();
    score.answered + score.skipped
}

#[test]
fn a_revealed_question_accepts_hands_but_no_new_pick() {
    let mut app = first_question();
    press(&mut app, "2");
    forward(&mut app);
    press(&mut app, "PgUp");
    assert!(screen(&app).contains("→ next") && !screen(&app).contains("1-3 answer"), "{}", screen(&app));
    press_in_vain(&mut app, "1");
    assert_eq!(app.lesson_state().poll().picked, Some(1));
    assert!(screen(&app).contains("Already revealed."), "{}", screen(&app));
    press(&mut app, "d");
    assert!(screen(&app).contains("↓ "), "the details still scroll\n{}", screen(&app));
    press(&mut app, "Esc v 3 3");
    assert_eq!(app.lesson_state().poll().hands[2], [2, 0]);
}

#[test]
fn an_unavailable_key_explains_itself_and_is_not_in_the_footer() {
    let mut app = first_question();
    let asked = text_area(&app);
    for (key, message) in [("5", "There is no 5 here: the last is 3."), ("z", "z does nothing here")] {
        press_in_vain(&mut app, key);
        assert!(screen(&app).contains(message), "{}", screen(&app));
        assert_eq!(text_area(&app), asked, "the question stays in place");
    }
    turn_until(&mut app, LessonState::is_at_end);
    assert!(!screen(&app).contains("→ next"), "{}", screen(&app));
    press(&mut app, "A End Enter");
    press_in_vain(&mut app, "}");
    assert!(screen(&app).contains("This is the last chapter."), "{}", screen(&app));
}

#[test]
fn a_wrong_answer_is_explained_and_cannot_be_changed_afterwards() {
    let mut app = first_question();
    let (right, wrong) = (right(&app), wrong(&app));
    press(&mut app, &wrong);
    insta::assert_snapshot!("question-picked", text_area(&app));
    forward(&mut app);
    insta::assert_snapshot!("wrong-answer", without_page_number(&screen(&app)));
    assert_eq!((app.lesson_state().score().answered, app.lesson_state().score().right), (1, 0));
    press(&mut app, "PgUp");
    press_in_vain(&mut app, &right);
    forward(&mut app);
    let score = app.lesson_state().score();
    assert_eq!((score.answered, score.right, score.skipped), (1, 0, 0), "a revealed answer is final");
    // Only two consecutive presses of Home clear the answers.
    for keys in ["Home", "→ Home", "→ . . s l Home"] {
        press(&mut app, keys);
        assert_eq!((page(&app), app.lesson_state().score().answered), (1, 1), "one press clears nothing");
    }
    press_unchecked(&mut app, "Home");
    assert_eq!(app.lesson_state().score().answered, 0, "the second press clears the answers");
}

#[test]
fn feedback_stands_under_the_wrong_answer() {
    for choice in 0..3 {
        each_page(lesson(), |app| {
            if is_question(app.lesson_state()) {
                press(app, &(choice + 1).to_string());
            }
            if app.lesson_state().page().kind != PageKind::Answer || question(app).right == choice {
                return;
            }
            let option = &question(app).options[choice];
            for size in [(60, 18), SIZE, (120, 40)] {
                let shown = text(&paint(app, size));
                let row = find(&shown, &format!("× {} {}", choice + 1, option.text)).y;
                let below = words(&shown.lines().skip(usize::from(row) + 1).collect::<Vec<_>>().join(" "));
                assert!(below.starts_with(&option.why.replace('`', "")), "{shown}");
                assert!(shown.contains(&format!("The answer is {}: ", right(app))), "{shown}");
            }
        });
    }
}

#[test]
fn there_is_no_score_unless_most_questions_were_answered() {
    let all = question_count();
    for answered in [0, 1, all / 2, all / 2 + 1] {
        let mut app = finish_with_answers(answered);
        let expected = format!("You got {answered} of {all} right, {} skipped.", all - answered);
        // The summary of free exploration has the score too.
        for keys in ["", "Home s"] {
            press(&mut app, keys);
            for size in [(60, 18), SIZE, (120, 40)].into_iter().skip(if keys.is_empty() { 0 } else { 2 }) {
                let shown = text(&paint(&app, size));
                assert_eq!(shown.contains("You got") || shown.contains("skipped"), 2 * answered > all, "{shown}");
                assert_eq!(shown.contains(&expected), 2 * answered > all, "{shown}");
            }
        }
    }
}

#[test]
fn jumping_over_a_chapter_skips_its_question() {
    let mut app = first_question();
    press(&mut app, "}");
    let score = app.lesson_state().score();
    assert_eq!((score.answered, score.skipped), (0, 1));
}

#[test]
fn home_asks_before_clearing_answers() {
    let mut app = first_question();
    press(&mut app, "v 1");
    press_in_vain(&mut app, "Home");
    assert!(screen(&app).ends_with("Press Home again to clear all answers."), "{}", screen(&app));
    press_unchecked(&mut app, "Home");
    assert!(screen(&app).ends_with("All answers cleared."), "{}", screen(&app));
    press_in_vain(&mut app, "Home Home");
    assert!(screen(&app).ends_with("q quit"), "there is nothing to clear: {}", screen(&app));
}

#[test]
fn turning_back_during_the_animation_reopens_an_unanswered_question() {
    let mut app = first_question();
    let key = right(&app);
    press(&mut app, &format!("PgDn PgUp {key}"));
    forward(&mut app);
    assert_eq!((app.lesson_state().score().right, app.lesson_state().score().skipped), (1, 0));
}

#[test]
fn both_voting_rounds_are_shown() {
    let mut app = first_question();
    press_in_vain(&mut app, "Tab");
    press(&mut app, "v + + + + + ↓ + +");
    assert_eq!(app.lesson_state().poll().hands, [[5, 0], [2, 0], [0, 0]], "counting starts with v");
    press(&mut app, "Tab 3 3 3 3 -");
    insta::assert_snapshot!("two-rounds", text_area(&app));
    forward(&mut app);
    insta::assert_snapshot!("two-rounds-revealed", text_area(&app));
    let score = app.lesson_state().score();
    let [first, second] = app.lesson_state().poll().hands[question(&app).right].map(u32::from);
    assert_eq!((score.hands, score.hands_right), ([7, 7, 3], [first, first, second]));
}

#[test]
fn counts_of_hands_can_be_typed_and_corrected() {
    let mut app = first_question();
    press(&mut app, "V 1 2 0 Enter 4 6 Back 5");
    assert!(screen(&app).contains("Hands for answer 2: 45."), "{}", screen(&app));
    press(&mut app, "Enter 8 Enter 3");
    assert_eq!(app.lesson_state().poll().hands, [[120, 0], [45, 0], [9, 0]]);

    press_unchecked(&mut app, "V Enter 7 Esc Tab V 9 8 7 6 5");
    forward(&mut app);
    assert_eq!(app.lesson_state().poll().hands, [[120, 9876], [7, 0], [9, 0]]);
}

#[test]
fn only_questions_with_two_rounds_are_compared() {
    let mut app = first_question();
    let count_hands = |app: &mut App, right_hands: usize, wrong_hands: usize| {
        let keys = [vec![right(app); right_hands], vec![wrong(app); wrong_hands]].concat();
        press(app, &keys.join(" "));
    };
    press(&mut app, "v");
    // One question is skipped, and the one before it is discussed.
    let single_rounds = question_count() - 2;
    for _ in 0..single_rounds {
        count_hands(&mut app, 0, 2);
        forward(&mut app);
        turn_until(&mut app, is_question);
    }
    count_hands(&mut app, 1, 1);
    press(&mut app, "Tab");
    count_hands(&mut app, 3, 1);
    turn_until(&mut app, LessonState::is_at_end);
    let overall = format!("The room got {} % right, 1 skipped.", 100 / (2 * single_rounds + 2));
    for size in [(60, 18), SIZE] {
        let shown = text(&paint(&app, size));
        assert!(shown.contains(&overall) && shown.contains("50 % right before, 75 % after"), "{shown}");
    }
}

#[test]
fn the_last_page_shows_the_score_the_recipe_and_the_way_to_the_questions() {
    let all = question_count();
    let app = finish_with_answers(all);
    let score = format!("You got {all} of {all} right.");
    for size in [(60, 18), SIZE, (200, 60)] {
        let shown = text(&paint(&app, size));
        for part in ["A questions", "Pin the key. ", &score] {
            assert!(shown.contains(part), "{part}\n{shown}");
        }
    }
}

#[test]
fn loop_mode_repeats_until_a_key_is_pressed() {
    let mut app = lesson();
    act(&mut app, Action::Autoplay);
    let bar = row(&paint(&app, SIZE), 0);
    assert!(bar.contains("auto") && !bar.contains("paused"), "{bar}");
    let (_, pages) = app.lesson_state().page_number_and_count();
    let mut visited = vec![];
    for _ in 0..500 * pages {
        let wait = app.time_to_next_advance().expect("playback continues");
        app.advance(wait);
        visited.push(page(&app));
    }
    visited.dedup();
    assert!(visited.iter().copied().take(pages + 1).eq((1..=pages).chain([1])), "{visited:?}");
    let before = page(&app);
    assert_eq!(press(&mut app, "q"), ControlFlow::Quit(0), "but q quits");
    act(&mut app, Action::Autoplay);
    press(&mut app, "PgDn");
    assert!(!app.is_autoplaying() && page(&app) == before, "the key that stops it does nothing else");
}

#[test]
fn status_messages_are_visible_on_a_question_page() {
    let mut app = first_question();
    for size in [SIZE, (200, 60)] {
        let before = paint(&app, size);
        press_in_vain(&mut app, "k");
        assert!(paint(&app, size) != before, "no room is open: {size:?}");
        press(&mut app, "v v");
    }
}

#[test]
fn a_locked_lesson_ignores_all_but_the_presentation_keys() {
    let mut app = first_question();
    let asked = text_area(&app);
    press(&mut app, "Ctrl-L");
    let before = page(&app);
    press_in_vain(&mut app, "Esc F5 Home End q s m ?");
    let shown = screen(&app);
    assert!(shown.contains("Ctrl-L unlock") && !shown.contains("q quit"), "only the footer changes: {shown}");
    assert_eq!(text_area(&app), asked, "the question is unchanged");
    press(&mut app, "2 . .");
    forward(&mut app);
    assert_eq!((page(&app), app.lesson_state().score().answered), (before + 1, 1));
    let chapter = app.lesson_state().beat().chapter;
    press(&mut app, "}");
    press_in_vain(&mut app, "4 f");
    assert_eq!(app.lesson().expect("the lesson").beat().chapter, chapter + 1);
    press(&mut app, &"{ ".repeat(chapter + 1));
    assert_eq!(page(&app), 1);
    assert!(!screen(&app).contains("Esc"), "the title page offers no disabled key: {}", screen(&app));
    press(&mut app, "Ctrl-L 2");
    assert_eq!(app.active_key_context(), Context::Run);
}

#[test]
fn a_second_terminal_shows_the_notes_and_the_next_page() {
    let folder = std::env::temp_dir().join(format!("retryscope-notes-{}", std::process::id()));
    let position = NotesFolder(folder.clone());
    let mut notes_view = NotesView::new(position.clone(), Appearance::default());
    let picture = |notes_view: &NotesView| text(&drawn((60, 18), |frame| _ = notes_view.draw(frame)));
    insta::assert_snapshot!("notes-waiting", picture(&notes_view));

    let mut presenter = Presenter::register(position).expect("nobody else presents");
    let mut app = first_question();
    press(&mut app, "v + +");
    app.advance(Duration::from_secs(754 - app.presenter_notes().talked_s));
    presenter.publish(Publication { notes: app.presenter_notes(), slot: None }).expect("the folder is ours");
    notes_view.advance(Duration::ZERO);
    insta::assert_snapshot!("notes-at-a-question", without_page_number(&picture(&notes_view)));
    // While the answer plays, its narration is listed as "Next".
    press(&mut app, "PgDn");
    let notes = app.presenter_notes();
    assert_eq!((notes.say, notes.next), (Vec::new(), app.lesson_state().page_text()));
    press(&mut app, "PgUp");
    // The notes say so if the audience cannot see the page.
    for (keys, message) in [(".", "The screen is blank."), (". s s", "F5 goes back to this page.")] {
        press_unchecked(&mut app, keys);
        presenter.publish(Publication { notes: app.presenter_notes(), slot: None }).expect("the folder is ours");
        notes_view.advance(Duration::ZERO);
        assert!(picture(&notes_view).contains(message), "{}", picture(&notes_view));
    }
    // The timer resets only when the answers are cleared.
    for (keys, talked) in [("F5 Home", "talking 12:34"), ("Home", "talking 00:00")] {
        press_unchecked(&mut app, keys);
        presenter.publish(Publication { notes: app.presenter_notes(), slot: None }).expect("the folder is ours");
        notes_view.advance(Duration::ZERO);
        assert!(picture(&notes_view).contains(talked), "{}", picture(&notes_view));
    }
    drop(presenter);
    notes_view.advance(Duration::ZERO);
    assert!(picture(&notes_view).contains("No presenter yet."));
    std::fs::remove_dir_all(folder).expect("it is ours");
}

#[test]
fn the_notes_announce_every_page_including_a_question() {
    let mut announced = None;
    each_page(lesson(), |app| {
        if let Some(next) = announced.take().filter(|_| is_question(app.lesson_state())) {
            assert_eq!(next, question(app).ask);
        }
        announced = app.presenter_notes().next.pop();
        // The last prepared answer leads back to the talk.
        let is_last_page = app.lesson_state().is_at_end() && !app.lesson_state().is_advanced();
        assert_eq!(announced.is_none(), is_last_page, "{}", screen(app));
    });
}

#[test]
fn two_rounds_of_votes_have_a_label_above_each_bar() {
    let mut app = first_question();
    press(&mut app, "v 1");
    assert!(!screen(&app).contains("1st"), "{}", screen(&app));

    press(&mut app, "Tab 1");

    for kind in [PageKind::Question, PageKind::Answer] {
        assert_eq!(app.lesson_state().page().kind, kind);
        let picture = paint(&app, SIZE);
        for label in ["1st vote", "2nd vote"] {
            let at = find(&text(&picture), label);
            let start_of_bar = [at.x - 1, at.x].map(|x| picture[(x, at.y + 1)].symbol());
            assert_eq!(start_of_bar, [" ", "█"], "{}", text(&picture));
        }
        forward(&mut app);
    }
}
