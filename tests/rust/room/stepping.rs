//! The rules of a page's keys hold after any sequence of keys and waits: on every page, in a quiz and in a room.

mod labels;

use std::cell::{OnceCell, RefCell};
use std::ops::Range;
use std::rc::Rc;
use std::sync::LazyLock;
use std::time::Duration;

use proptest::prelude::RngExt as _;
use proptest::test_runner::{RngAlgorithm, TestRng};
use retryscope_screen::app::workshop::WorkshopServer;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::lesson::state::{LessonState, Page, PageKind};
use retryscope_screen::lesson::voting::{Ballot, Phones, Question, Reveal};
use retryscope_screen::lesson::workshop::Broadcast;
use retryscope_screen::screens::challenges::audience::Audience;
use retryscope_screen::screens::challenges::state::Challenges;
use retryscope_screen::theme::Appearance;

use crate::support::effort;
use crate::tui::lesson::{each_page, lesson};
use crate::tui::paint::{built_in_lesson, key, screen};

const TIME_KEYS: [&str; 6] = ["→", "←", "]", "[", ">", "<"];
const OTHER_KEYS: [&str; 12] = ["}", "{", "space", "space", "r", "r", "PgDn", "PgUp", "↓", "F5", "C", "Del"];
/// The times between two presses: none, a held key, a burst, either side of a rest, and time for a run to play.
const WAITS_MS: [u64; 8] = [0, 30, 200, 699, 700, 1_000, 2_500, 20_000];
const REST_MS: u64 = 700;
/// The keys that open another screen or a popup, or that jump.
const VISITS: [&str; 14] = ["c", "x", "w", "s", "d", "m", "?", ".", "o", "f", "2", "A 2", "End", "Home"];

/// What the room's server has been told to show on phones.
#[derive(Clone, Debug, Default)]
struct PhoneView {
    answer: Rc<RefCell<Option<Reveal>>>,
    broadcast: Rc<RefCell<Broadcast>>,
}

impl Ballot for PhoneView {
    fn ask(&mut self, _: Option<Question>) {}

    fn reveal(&mut self, answer: Option<Reveal>) {
        self.answer.replace(answer);
    }

    fn votes(&self, _: u32, options: usize) -> Vec<u16> {
        vec![0; options]
    }

    fn most_of_one_address(&self, _: u32) -> usize {
        0
    }

    fn forget(&mut self) {}

    fn joined(&self) -> usize {
        0
    }
}

impl WorkshopServer for PhoneView {
    fn publish(&mut self, broadcast: Broadcast) {
        self.broadcast.replace(broadcast);
    }

    fn forget_rounds(&mut self, _: Range<u32>) {}

    fn open_seats(&mut self, _: &Challenges) -> Result<Audience, String> {
        Ok(Audience::new(String::new(), "", Vec::new))
    }
}

#[derive(Clone, Copy, Debug)]
enum Start {
    /// An index into [`PAGES`].
    Page(usize),
    /// The menu's quiz, or a room's second quiz, after this many page turns.
    Quiz(usize),
}

/// The lesson on each of its pages, including the prepared answers.
static PAGES: LazyLock<Vec<LessonState>> = LazyLock::new(|| {
    let mut pages = Vec::new();
    each_page(lesson(), |app| pages.push(app.lesson_state().clone()));
    pages
});

impl Start {
    fn all() -> impl Iterator<Item = Self> {
        // A quiz has six questions, its results and six answers.
        (0..PAGES.len()).map(Self::Page).chain((0..13).map(Self::Quiz))
    }

    fn is_question(self) -> bool {
        match self {
            Self::Page(index) => PAGES[index].page().kind == PageKind::Question,
            Self::Quiz(turns) => turns < 6,
        }
    }
}

struct Speaker {
    app: App,
    /// The screen after the latest key. Drawing takes most of the time of these tests.
    shown: OnceCell<String>,
    phone: PhoneView,
    random: TestRng,
    last_key: String,
    since_last_key: Duration,
    /// The start, and every wait and key since, so that a failure can be repeated.
    history: Vec<String>,
}

impl Speaker {
    /// Arrives by a page turn if there is one, so that the page plays for the first time.
    fn new(start: Start, is_in_room: bool, seed: usize) -> Self {
        let (state, turns) = match start {
            Start::Page(index) if index == 0 || PAGES[index - 1].is_at_end() => (PAGES[index].clone(), 0),
            Start::Page(index) => (PAGES[index - 1].clone(), 1),
            Start::Quiz(turns) => (built_in_lesson(), turns),
        };
        let mut speaker = Self {
            app: App::with_lesson(state, Appearance::default()).unwrap(),
            shown: OnceCell::new(),
            phone: PhoneView::default(),
            random: TestRng::from_seed(RngAlgorithm::ChaCha, &(seed as u64).to_le_bytes().repeat(4)),
            last_key: String::new(),
            since_last_key: Duration::ZERO,
            history: vec![format!("{start:?}, in a room: {is_in_room}")],
        };
        speaker.app.enable_animation();
        if is_in_room {
            speaker.app.open_room(Phones::new(speaker.phone.clone(), String::new(), ""));
            speaker.app.host_workshop(speaker.phone.clone());
            speaker.press_after(0, "Enter");
        }
        if let Start::Quiz(_) = start {
            let menu_row = if is_in_room { 3 } else { 7 };
            speaker.press_after(0, &format!("m Home {} Enter", "↓ ".repeat(menu_row)));
            assert!(speaker.screen().contains("Question 1/6"), "{}", speaker.report());
        }
        for _ in 0..turns {
            speaker.press_after(60_000, "PgDn");
        }
        speaker
    }

    fn wait(&mut self, ms: u64) {
        self.app.advance(Duration::from_millis(ms));
        self.since_last_key += Duration::from_millis(ms);
        self.shown.take();
        self.history.push(format!("@{ms}"));
    }

    fn wait_for_random_time(&mut self) {
        let ms = self.pick(&WAITS_MS);
        self.wait(ms);
    }

    /// Waits before each of these keys.
    fn press_after(&mut self, wait_ms: u64, names: &str) {
        for name in names.split_whitespace() {
            self.wait(wait_ms);
            let gap = std::mem::take(&mut self.since_last_key);
            self.app.timed_key(key(name), (self.last_key == name).then_some(gap));
            name.clone_into(&mut self.last_key);
            self.history.push(name.to_owned());
        }
    }

    fn pick<T: Copy>(&mut self, items: &[T]) -> T {
        items[self.random.random_range(0..items.len())]
    }

    /// Presses up to `most` of these keys, after random waits. Closes any list that they open.
    fn wander(&mut self, most: usize, keys: &[&str]) {
        for _ in 0..self.random.random_range(0..=most) {
            let wait = self.pick(&WAITS_MS);
            let name = self.pick(keys);
            self.press_after(wait, name);
            if name == "}" && self.screen().contains("Questions from the audience") {
                self.press_after(0, "Esc");
            }
        }
    }

    fn wander_anywhere(&mut self) {
        self.wander(4, &[&TIME_KEYS[..], &OTHER_KEYS].concat());
    }

    fn screen(&self) -> &str {
        self.shown.get_or_init(|| screen(&self.app))
    }

    fn says_paused(&self) -> bool {
        self.screen().lines().next().unwrap().contains("paused")
    }

    fn page(&self) -> Option<Page> {
        self.app.lesson().map(LessonState::page)
    }

    /// A summary has no clock but that of its progress bar.
    fn clock(&self) -> String {
        if self.app.drawn_screen() != Screen::Summary {
            return format!("{:?}", self.app.clock_time());
        }
        let progress_bar = self.screen().lines().rfind(|line| line.contains('●'));
        progress_bar.and_then(|bar| bar.split_whitespace().next()).unwrap_or_default().to_owned()
    }

    fn key_bar_says(&self, words: &str) -> bool {
        self.screen().lines().last().unwrap().contains(words)
    }

    /// Whether the key bar says that this key's steps have reached their end.
    fn says_limit(&self, name: &str) -> bool {
        self.key_bar_says(if matches!(name, "→" | "]" | ">") { " end" } else { "the start of the run" })
    }

    fn report(&self) -> String {
        format!("{}\n{}", self.history.join(" "), self.screen())
    }
}

/// A speaker alone and one in a room, for each start and round. A quick run takes every `step`-th, which must be odd.
fn speakers(starts: impl Iterator<Item = Start>, rounds: usize, step: usize) -> impl Iterator<Item = Speaker> {
    let cases = starts.flat_map(move |start| [(start, false), (start, true)].repeat(rounds));
    effort::sampled(cases.enumerate(), step).map(|(seed, (start, is_in_room))| Speaker::new(start, is_in_room, seed))
}

#[test]
fn a_step_stays_on_its_page_and_pauses_it_or_says_why_not() {
    for mut speaker in speakers(Start::all(), 2, 47) {
        for _ in 0..12 {
            let Some(page) = speaker.page() else { break };
            let name = speaker.pick(&["<", ">", "[", "]"]);
            speaker.wait_for_random_time();
            let clock = speaker.clock();

            speaker.press_after(0, name);

            let has_stepped = speaker.clock() != clock && speaker.says_paused();
            assert_eq!(speaker.page(), Some(page), "{}", speaker.report());
            assert!(
                has_stepped || speaker.says_limit(name) || speaker.key_bar_says("no clock"),
                "{}",
                speaker.report()
            );
            speaker.wander_anywhere();
        }
    }
}

#[test]
fn a_held_key_never_turns_a_page_forward() {
    for mut speaker in speakers(Start::all(), 1, 7) {
        let name = speaker.pick(&["→", "PgDn", "↓", "space", "}"]);
        speaker.wander_anywhere();
        speaker.press_after(REST_MS, name);
        if name == "}" && speaker.screen().contains("Questions from the audience") {
            continue;
        }
        let page = speaker.page();

        for _ in 0..200 {
            speaker.press_after(100, name);
        }

        assert_eq!(speaker.page(), page, "{}", speaker.report());
    }
}

#[test]
fn a_new_question_of_a_room_refuses_every_forward_key_for_a_moment() {
    let first_question = Start::all().find(|start| start.is_question()).unwrap();
    for name in ["→", "Enter", "space"] {
        let mut speaker = Speaker::new(first_question, true, 0);
        let question = speaker.page();
        speaker.press_after(REST_MS, "PgDn");

        speaker.press_after(REST_MS - 1, name);
        assert_eq!(speaker.page(), question, "{}", speaker.report());
        assert!(speaker.key_bar_says("too soon"), "{}", speaker.report());

        speaker.press_after(1, "PgDn");
        assert_ne!(speaker.page(), question, "{}", speaker.report());
    }
}

#[test]
fn esc_restores_the_page_the_clock_and_the_pause_after_a_visit() {
    let mut paused_visits = 0;
    for mut speaker in speakers(Start::all(), 2, 47) {
        for _ in 0..6 {
            let visit = speaker.pick(&VISITS);
            speaker.press_after(300, "Del");
            let page = speaker.page();
            let clock = speaker.clock();
            let was_moving = speaker.app.is_animating();
            let before = speaker.screen().to_owned();
            // The opening page comes back finished from a run.
            if was_moving && speaker.app.lesson_state().is_title_page() {
                speaker.press_after(0, "space");
                continue;
            }
            // A key that closes a prepared answer is no visit.
            let leaves_answer =
                speaker.app.lesson_state().is_advanced() && matches!(visit, "s" | "A 2" | "End" | "Home");
            let is_vote = visit == "2" && page.is_some_and(|page| page.kind == PageKind::Question);
            if is_vote || leaves_answer {
                continue;
            }

            let (first_key, other_keys) = visit.split_once(' ').unwrap_or((visit, ""));
            speaker.press_after(0, first_key);
            if speaker.app.status_message().is_none() {
                speaker.press_after(0, other_keys);
            }
            let is_refused = speaker.app.status_message().is_some();
            let has_only_selected = visit == "2" && speaker.page().is_some();
            if is_refused || has_only_selected || speaker.screen() == before {
                break;
            }
            let wait = speaker.pick(&WAITS_MS);
            speaker.press_after(wait, "Esc");

            assert_eq!(speaker.page(), page, "{}", speaker.report());
            assert_eq!(speaker.clock(), clock, "{}", speaker.report());
            if was_moving {
                assert!(speaker.app.is_animating() || speaker.says_paused(), "{}", speaker.report());
            } else {
                // A visit ends the offer to undo a jump, which changes the hints in the last row.
                let rows = before.lines().count() - usize::from(before.contains("Esc back"));
                let is_restored = speaker.screen().lines().take(rows).eq(before.lines().take(rows));
                assert!(is_restored, "{}\n{before}", speaker.report());
            }
            paused_visits += usize::from(speaker.says_paused());
            speaker.wander_anywhere();
        }
    }
    assert!(paused_visits > 0);
}

#[test]
fn no_step_shows_an_answer_on_the_projector_or_on_a_phone() {
    for mut speaker in speakers(Start::all().filter(|start| start.is_question()), 3, 13) {
        let question = speaker.page();
        let page_index = speaker.app.current_still_id().page;
        let asked_at = speaker.app.lesson_state().beat().at;
        assert_eq!(question.unwrap().kind, PageKind::Question, "{}", speaker.report());

        for _ in 0..30 {
            let steps: &[&str] = if speaker.says_paused() {
                &["→", "→", "]", "]", "]", ">", "←", "["]
            } else {
                &["<", ">", "[", "]"]
            };
            let name = speaker.pick(steps);
            let wait = speaker.pick(&WAITS_MS);

            speaker.press_after(wait, name);

            assert_eq!(speaker.page(), question, "{}", speaker.report());
            assert!(speaker.app.clock_time() <= asked_at, "{}", speaker.report());
            assert!(!speaker.app.shows_future(), "{}", speaker.report());
            assert!(!speaker.screen().contains("The answer is"), "{}", speaker.report());
            assert_eq!(*speaker.phone.answer.borrow(), None, "{}", speaker.report());
            let broadcast = speaker.phone.broadcast.borrow();
            assert!(broadcast.still_id.is_none_or(|still| still.page == page_index), "{}", speaker.report());
            assert!(broadcast.correct_answers.is_none(), "{}", speaker.report());
        }
    }
}

#[test]
fn one_forward_key_reaches_the_last_page_of_the_lesson_or_the_quiz() {
    for name in ["→", "PgDn"] {
        for mut speaker in speakers(Start::all(), 1, 23) {
            speaker.wander(5, &["<", ">", "[", "]", "r", "space"]);
            let start = speaker.page();
            let is_paused_question = speaker.says_paused() && start.is_some_and(|page| page.kind == PageKind::Question);

            // On a paused page, `→` steps one second, and one run of the quiz lasts for an hour.
            let has_arrived = (0..5_000).any(|_| {
                let wait = speaker.pick(&WAITS_MS).max(REST_MS + 1);
                speaker.press_after(wait, name);
                speaker.app.status_message().is_some_and(|message| format!("{message:?}").contains("last page"))
                    || (speaker.app.drawn_screen() == Screen::Summary && speaker.app.lesson_state().is_at_end())
            });

            if name == "→" && is_paused_question {
                assert_eq!(speaker.page(), start, "{}", speaker.report());
            } else {
                assert!(has_arrived && speaker.app.lesson_state().is_at_end(), "{}", speaker.report());
            }
        }
    }
}
