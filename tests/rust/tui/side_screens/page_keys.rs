//! A page key never sticks: from every place within three keys of the talk, `PgUp` alone or `PgDn` alone leads back.

use std::collections::HashSet;
use std::time::Duration;

use ratatui::layout::Size;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::keys::Context;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::theme::Appearance;

use crate::support::effort;
use crate::tui::lesson::{first_question, lesson, page_named, turn_until};
use crate::tui::paint::{SIZE, key, press, press_unchecked, screen};
use crate::tui::sample::staggered;

/// The keys that open a screen or a popup, and those that move or change something there.
const KEYS: &str = "2 f c x w s m A d e o j y i ? . Enter Tab → ↓ Home End z";
/// More than the events of any run, and than the pages of any list.
const PRESSES_MAX: usize = 60;
const PAUSE: Duration = Duration::from_secs(1);

/// A page of the talk, and the keys that bring it into the state from which the trips start.
struct Start {
    lesson: LessonState,
    keys: &'static str,
}

impl Start {
    fn on(page: &App, keys: &'static str) -> Self {
        Self { lesson: page.lesson_state().clone(), keys }
    }

    fn open(&self, path: &str) -> App {
        let mut app = App::with_lesson(self.lesson.clone(), Appearance::default()).expect("short runs");
        app.set_terminal_size(Size::new(SIZE.0, SIZE.1));
        press_unchecked(&mut app, self.keys);
        for name in path.split_whitespace() {
            press_to_open(&mut app, name);
        }
        app
    }

    /// The keys to each place above the talk. Paths through the same screens count once if they end on the same picture.
    fn paths(&self, round: usize) -> Vec<String> {
        let mut seen = HashSet::new();
        let mut paths = Vec::new();
        let mut frontier = vec![(String::new(), Vec::new())];
        for depth in 1..=3 {
            // A sample may lead to no further place.
            if frontier.is_empty() {
                break;
            }
            let candidates: Vec<_> =
                frontier.iter().flat_map(|from| KEYS.split(' ').map(move |name| (from.clone(), name))).collect();
            frontier.clear();
            // The step shares no factor with the number of keys, so a sample has each of them.
            let step = [3, 22, 22][depth - 1];
            for ((path, mut route), name) in staggered(candidates, step, round) {
                let path = format!("{path} {name}");
                let mut app = self.open(&path);
                app.clear_message();
                route.push(format!("{:?} {:?}", app.drawn_screen(), app.active_key_context()));
                route.dedup();
                if !is_on_talk(&app) && seen.insert((route.clone(), screen(&app))) {
                    paths.push(path.clone());
                    frontier.push((path, route));
                }
            }
        }
        paths
    }
}

/// During a vote, a key that leaves the question must be pressed twice.
fn press_to_open(app: &mut App, name: &str) {
    press_unchecked(app, name);
    if says(app, "That may show the answer.") {
        press_unchecked(app, name);
    }
}

fn says(app: &App, words: &str) -> bool {
    format!("{:?}", app.status_message()).contains(words)
}

fn is_on_talk(app: &App) -> bool {
    let has_list = app.active_key_context() == Context::PreparedAnswers;
    app.lesson().is_some_and(|lesson| !lesson.is_advanced()) && app.overlay().is_none() && !has_list
}

/// A text field or a challenge. No quiz is within three keys of these pages.
fn keeps_its_keys(app: &App) -> bool {
    let is_in_challenge = matches!(app.drawn_screen(), Screen::Game | Screen::Fix);
    app.overlay().is_none() && (is_in_challenge || app.active_key_context() == Context::Typing)
}

/// Whether a key of the path has changed the run in the editor.
fn has_edit(start: &Start, path: &str) -> bool {
    let mut app = start.open("");
    path.split_whitespace().any(|name| {
        let run_before =
            (app.drawn_screen() == Screen::Editor && !keeps_its_keys(&app)).then(|| app.trace().scenario().clone());
        press_to_open(&mut app, name);
        app.drawn_screen() == Screen::Editor && run_before.is_some_and(|before| before != *app.trace().scenario())
    })
}

fn assert_page_keys_lead_back(start: &Start, round: usize) {
    let page = start.open("");
    let paths = start.paths(round);
    let mut returns = 0;
    for (path, name) in paths.iter().flat_map(|path| ["PgUp", "PgDn"].map(|name| (path, name))) {
        let mut app = start.open(path);

        let mut has_asked = false;
        for _ in 0..PRESSES_MAX {
            if is_on_talk(&app) || keeps_its_keys(&app) {
                break;
            }
            app.timed_key(key(name), Some(PAUSE));
            has_asked |= says(&app, "discard your edits");
        }

        if keeps_its_keys(&app) {
            continue;
        }
        let trip = format!("{path}, then {name}");
        assert!(is_on_talk(&app), "{trip} sticks\n{}", screen(&app));
        assert_eq!(app.lesson_state().page(), page.lesson_state().page(), "{trip} turns the page");
        assert_eq!(app.lesson_state().poll(), page.lesson_state().poll(), "{trip} closes a vote or changes it");
        assert_eq!(has_asked, has_edit(start, path), "{trip} must ask exactly if it discards an edit");
        returns += 1;
    }
    assert!(
        returns > paths.len() && paths.len() > effort::either(50, 0),
        "{returns} trips from {} places",
        paths.len()
    );
}

#[test]
fn from_every_place_near_a_page_with_a_run() {
    assert_page_keys_lead_back(&Start::on(&page_named("Naive retry"), ""), 0);
}

#[test]
fn from_every_place_near_a_paused_page() {
    assert_page_keys_lead_back(&Start::on(&page_named("Naive retry"), "[ [ <"), 1);
}

#[test]
fn from_every_place_near_a_slide() {
    assert_page_keys_lead_back(&Start::on(&page_named("The recipe"), ""), 2);
}

#[test]
fn from_every_place_near_a_question() {
    assert_page_keys_lead_back(&Start::on(&first_question(), ""), 5);
}

#[test]
fn from_every_place_near_a_question_with_counted_hands() {
    assert_page_keys_lead_back(&Start::on(&first_question(), "v 3 3 1"), 3);
}

#[test]
fn from_every_place_near_the_summary() {
    let mut summary = lesson();
    press(&mut summary, "End");

    assert_page_keys_lead_back(&Start::on(&summary, ""), 4);
}

#[test]
fn an_edit_is_discarded_only_by_a_second_press() {
    for name in ["PgUp", "PgDn"] {
        let mut app = page_named("Naive retry");
        press(&mut app, "m i ↓ →");

        press_unchecked(&mut app, name);
        assert!(
            screen(&app).contains(&format!("Press {name} again to leave and discard your edits.")),
            "{}",
            screen(&app)
        );

        press(&mut app, name);
        assert!(is_on_talk(&app));
    }
}

#[test]
fn a_page_key_does_its_own_job_before_it_returns() {
    for (opens, name) in [("x Enter", "PgDn"), ("x Enter End", "PgUp"), ("c", "PgUp"), ("s o", "PgDn"), ("2 d", "PgDn")]
    {
        let mut app = page_named("Naive retry");
        press(&mut app, opens);
        let place = (app.drawn_screen(), app.active_key_context());

        press(&mut app, name);

        assert_eq!((app.drawn_screen(), app.active_key_context()), place, "{opens}, then {name}");
    }
}

#[test]
fn what_if_why_and_an_explored_run_return_at_once() {
    for (round, opens) in ["x", "w", "2", "f", "2 x", "2 w", "s x", "o", "j", "y", "e"].into_iter().enumerate() {
        for name in staggered(["PgUp", "PgDn", "Ctrl-U", "Ctrl-D"], 4, round) {
            let mut app = page_named("Naive retry");
            press(&mut app, opens);

            press(&mut app, name);

            assert!(is_on_talk(&app), "{opens}, then {name}");
        }
    }
}

#[test]
fn a_screen_over_a_challenge_leads_back_to_that_challenge_which_keeps_its_keys() {
    let mut app = page_named("Naive retry");
    press(&mut app, "j Enter");
    let challenge = screen(&app);
    press(&mut app, "o");

    press_unchecked(&mut app, "PgUp PgUp PgUp");

    assert_eq!(screen(&app), challenge);
}

#[test]
fn f5_returns_to_the_talk_from_the_help_and_from_a_list() {
    for opens in ["?", "x ?", "m ?", "2 m ?", "x A", "2 d"] {
        let mut app = page_named("Naive retry");
        let page = screen(&app);
        press(&mut app, opens);

        press(&mut app, "F5");

        assert_eq!(screen(&app), page, "{opens}");
    }
}

#[test]
fn the_message_and_the_help_name_the_page_key_that_returns() {
    let mut app = page_named("Naive retry");
    press(&mut app, "x Enter");

    press_unchecked(&mut app, "←");
    assert!(screen(&app).contains("PgUp returns to the lesson."), "{}", screen(&app));

    press(&mut app, "?");
    let help: String = (0..4).map(|_| (press(&mut app, "→"), screen(&app)).1).collect();
    assert!(help.contains("PgUp same as l") && !help.contains("PgUp same as ["), "{help}");
    assert!(help.contains("PgDn same as ]"), "{help}");
}

/// Presses `PgUp` at a speaker's steady pace, which is too quick to count as a pause.
fn click_back_steadily(app: &mut App, presses: usize) {
    for _ in 0..presses {
        app.timed_key(key("PgUp"), Some(Duration::from_millis(400)));
    }
}

#[test]
fn going_back_needs_a_pause_only_until_the_answer_has_been_shown() {
    let mut app = first_question();
    let question = app.lesson_state().page();
    press(&mut app, "v 3");

    click_back_steadily(&mut app, 3);
    assert_eq!(app.lesson_state().page(), question);

    // The answer is reached by a page turn, and then again from the end of the talk.
    for (keys, presses) in [("PgDn PgDn", 3), ("End End", 30)] {
        let mut app = first_question();
        press(&mut app, "v 3");
        press_unchecked(&mut app, keys);

        click_back_steadily(&mut app, presses);

        assert!(app.lesson_state().page().beat < question.beat, "{keys}\n{}", screen(&app));
    }
}

#[test]
fn the_last_of_all_prepared_answers_leads_back_to_the_talk() {
    let mut app = page_named("Naive retry");
    let page = app.lesson_state().page();
    press(&mut app, "A }");
    turn_until(&mut app, LessonState::is_at_end);

    press(&mut app, "PgDn");

    assert_eq!(app.lesson().map(LessonState::page), Some(page));
}

#[test]
fn the_key_for_the_lesson_leaves_a_prepared_answer() {
    for keys in ["A Enter F5", "A Enter l", "A } } F5", "x A Enter l", "A Enter m F5", "A Enter Ctrl-L F5"] {
        let mut app = page_named("Naive retry");
        let page = app.lesson_state().page();

        press(&mut app, keys);

        assert_eq!(app.lesson().map(LessonState::page), Some(page), "{keys}");
    }
}
