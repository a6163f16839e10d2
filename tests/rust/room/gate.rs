//! The gate for input: no sequence of keys gives an answer away, or discards votes or edits, without asking.

use std::time::Duration;

use proptest::prelude::*;
use proptest::sample::{Index, select};
use retryscope_screen::app::workshop::WorkshopServer;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::keys::ControlFlow;
use retryscope_screen::lesson::state::{LessonState, Page, PageKind};
use retryscope_screen::lesson::voting::{Ballot, Phones, Question};
use retryscope_screen::lesson::workshop::Broadcast;
use retryscope_screen::screens::challenges::audience::Audience;
use retryscope_screen::theme::Appearance;

use super::screen;
use crate::support::effort;
use crate::tui::paint::{built_in_lesson, key};

const NAMED: &str = "→ ← ↑ ↓ PgUp PgDn Home End Enter Esc Tab BackTab Del Back space F1 F2 F3 F4 F5 F6 F8 F9 F10 F12 \
                     Ctrl-A Ctrl-B Ctrl-D Ctrl-E Ctrl-F Ctrl-L Ctrl-S Ctrl-U";
const PAGE_KEYS: [&str; 9] = ["→", "←", "PgDn", "PgUp", "Enter", "Back", "space", "Ctrl-D", "Ctrl-U"];
/// They turn the page while a run plays, and select an answer afterwards.
const ARROWS: [&str; 2] = ["↓", "↑"];
const LIST_HEADLINES: [&str; 3] =
    ["Open a part of the workshop", "Jump to a chapter of the lesson", "Questions from the audience"];

const TAP: Duration = Duration::from_millis(800);
const BURST: Duration = Duration::from_millis(120);
/// The delay before the first repeat of a held key, and between the others, on macOS, GNOME and X11. The last
/// three are short delays that a user may have set.
const KEY_REPEATS_MS: [(u64, u64); 6] = [(500, 83), (500, 30), (660, 40), (350, 30), (250, 30), (200, 15)];

/// A room without a server, in which nobody has a phone. The host adds hands instead.
#[derive(Debug)]
pub(crate) struct NoServer;

impl Ballot for NoServer {
    fn ask(&mut self, _: Option<Question>) {}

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

impl WorkshopServer for NoServer {
    fn publish(&mut self, _: Broadcast) {}

    fn forget_rounds(&mut self, _: std::ops::Range<u32>) {}

    fn open_seats(
        &mut self,
        _: &retryscope_screen::screens::challenges::state::Challenges,
    ) -> Result<Audience, String> {
        Ok(Audience::new(String::new(), "", Vec::new))
    }
}

/// The app with a keyboard that keeps time, as the terminal does.
struct Host {
    app: App,
    last_key: String,
}

impl Host {
    fn alone() -> Self {
        let mut app = App::with_lesson(built_in_lesson(), Appearance::default()).unwrap();
        app.enable_animation();
        Self { app, last_key: String::new() }
    }

    fn of_workshop() -> Self {
        let mut host = Self::alone();
        host.app.open_room(Phones::new(NoServer, String::new(), ""));
        host.app.host_workshop(NoServer);
        host.tap("Enter");
        host
    }

    fn press(&mut self, name: &str, after: Duration) -> ControlFlow {
        self.app.advance(after);
        let repeated_after = (self.last_key == name).then_some(after);
        name.clone_into(&mut self.last_key);
        self.app.timed_key(key(name), repeated_after)
    }

    fn tap(&mut self, names: &str) -> ControlFlow {
        names.split_whitespace().fold(ControlFlow::Continue, |_, name| self.press(name, TAP))
    }

    fn stroke(&mut self, name: &str, timing: Timing) -> ControlFlow {
        timing.pauses().into_iter().fold(ControlFlow::Continue, |_, pause| self.press(name, pause))
    }

    fn shows(&self, text: &str) -> bool {
        screen(&self.app, 120, 40).contains(text)
    }

    /// The page on screen, if no other place covers it.
    fn page(&self) -> Option<Page> {
        self.app.lesson().map(LessonState::page)
    }

    fn is_on_question(&self) -> bool {
        self.page().is_some_and(|page| page.kind == PageKind::Question)
    }

    fn turn_to_question(&mut self) {
        for _ in 0..200 {
            self.tap("PgDn");
            if self.is_on_question() {
                self.app.advance(Duration::from_secs(600));
                if !self.shows("play on") {
                    return;
                }
            }
        }
        panic!("no question follows");
    }

    fn is_asking(&self) -> bool {
        let message = format!("{:?}", self.app.status_message());
        message.contains(" again ") || message.contains("and q quits")
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Timing {
    Tap,
    Burst(usize),
    /// For a little more than a second.
    Held((u64, u64)),
}

impl Timing {
    /// The time before each press.
    fn pauses(self) -> Vec<Duration> {
        let repeats = match self {
            Self::Tap => Vec::new(),
            Self::Burst(presses) => vec![BURST; presses - 1],
            Self::Held((delay, interval)) => {
                [vec![Duration::from_millis(delay)], vec![Duration::from_millis(interval); 8]].concat()
            }
        };
        [vec![TAP], repeats].concat()
    }
}

fn all_keys() -> Vec<String> {
    NAMED.split_whitespace().map(str::to_owned).chain(('!'..='~').map(String::from)).collect()
}

fn strokes() -> impl Strategy<Value = Vec<(String, Timing)>> {
    // These open a list or move in it, or come from a clicker. Without more weight, few sequences would get far.
    let common = ["m", "A", "d", "↓", "Enter", "Esc", "F5"].map(str::to_owned).to_vec();
    let name = prop_oneof![3 => select(all_keys()), 2 => select(common)];
    let timing = prop_oneof![
        3 => Just(Timing::Tap),
        1 => (2..7_usize).prop_map(Timing::Burst),
        1 => select(KEY_REPEATS_MS.to_vec()).prop_map(Timing::Held),
    ];
    prop::collection::vec((name, timing), 1..12)
}

#[derive(Clone, Copy, Debug)]
enum Start {
    /// The questions before this one have been passed.
    Talk(usize),
    /// The row of the quiz in the menu, and the questions that have been passed.
    Quiz(usize, usize),
}

impl Start {
    fn all() -> Vec<Self> {
        let mut lesson = built_in_lesson();
        let mut questions = 0;
        while lesson.turn_to_next_page() {
            questions += usize::from(lesson.page().kind == PageKind::Question);
        }
        let quizzes = [0, 3].into_iter().flat_map(|row| (0..6).map(move |passed| Self::Quiz(row, passed)));
        (0..questions).map(Self::Talk).chain(quizzes).collect()
    }

    /// A host at this question, with one vote on it.
    fn open(self) -> Host {
        let mut host = Host::of_workshop();
        match self {
            Self::Talk(passed) => (0..=passed).for_each(|_| host.turn_to_question()),
            Self::Quiz(row, passed) => {
                _ = host.tap(&format!("m Home {} Enter {}", "↓ ".repeat(row), "→ ".repeat(passed)));
            }
        }
        host.tap("+");
        assert!(host.is_on_question() && host.app.lesson_state().poll().turnout_this_round() == 1, "{self:?}");
        host
    }
}

/// Presses keys until the question is left in a permitted way, and fails if it is left in any other.
///
/// Its answer can only be shown by another page or place, by its own clock, or by the speaker's note.
fn check_question_is_kept(start: Start, strokes: &[(String, Timing)]) {
    let mut host = start.open();
    let question = host.page();
    let moment = host.app.clock_time();
    let title = host.app.lesson_state().lesson.title.clone();
    let is_quiz = matches!(start, Start::Quiz(..));

    for (name, timing) in strokes {
        for (index, pause) in timing.pauses().into_iter().enumerate() {
            let was_asked = host.is_asking() && name != "F5";
            let shown = screen(&host.app, 120, 40);
            let was_in_list = LIST_HEADLINES.iter().any(|headline| shown.contains(headline));
            let turns_page = !was_in_list
                && (PAGE_KEYS.contains(&name.as_str())
                    || ARROWS.contains(&name.as_str())
                    || (is_quiz && ["}", "{"].contains(&name.as_str())));
            let flow = host.press(name, pause);

            let app = &host.app;
            let is_same_part = app.lesson_state().lesson.title == title;
            let is_kept = flow == ControlFlow::Continue
                && is_same_part
                && host.page() == question
                && app.clock_time() <= moment
                && !app.is_autoplaying()
                && !(app.shows_notes() && app.presenter_notes().note.is_some());
            if is_kept {
                continue;
            }
            // Another part of the workshop shows none of this one's runs.
            let chose_other_part = was_in_list && !is_same_part;
            let is_confirmed = was_asked && (index == 0 || matches!(timing, Timing::Burst(_)));
            assert!(
                turns_page || chose_other_part || is_confirmed,
                "{start:?} {strokes:?}: at press {index} of {name}"
            );
            return;
        }
    }
}

/// Presses all keys, and fails if the program quits or clears the answers without having asked.
fn check_votes_are_kept(start: Start, strokes: &[(String, Timing)]) {
    let mut host = start.open();
    let title = host.app.lesson_state().lesson.title.clone();
    // These two keys exist to correct a count.
    for (name, timing) in strokes.iter().filter(|(name, _)| !["-", "V"].contains(&name.as_str())) {
        for (index, pause) in timing.pauses().into_iter().enumerate() {
            let may_confirm = host.is_asking() && (index == 0 || matches!(timing, Timing::Burst(_)));
            let has_quit = host.press(name, pause) != ControlFlow::Continue;
            let lesson = host.app.lesson_state();
            let is_cleared =
                lesson.lesson.title == title && lesson.questions_with_polls().all(|(.., poll)| poll.is_unanswered());
            if has_quit || is_cleared {
                return assert!(may_confirm, "{start:?} {strokes:?}: at press {index} of {name}");
            }
        }
    }
}

#[test]
fn no_single_key_leaves_a_question_except_by_turning_the_page() {
    for start in [Start::Talk(0), Start::Quiz(0, 1)] {
        for name in effort::sampled(all_keys(), 36) {
            for timing in effort::sampled([Timing::Held(KEY_REPEATS_MS[2]), Timing::Tap, Timing::Burst(6)], 3) {
                check_question_is_kept(start, &[(name.clone(), timing)]);
            }
        }
    }
}

#[test]
fn in_a_room_going_back_opens_a_question_that_was_never_asked() {
    // Both jumps reach the chapter after the first question. The last `}` confirms the one before it.
    for (jump, back) in [("m → ↓ ↓ ↓ Enter", "PgUp"), ("} } } }", "←")] {
        let mut host = Host::of_workshop();
        host.tap(jump);

        host.tap(back);

        assert!(host.is_on_question() && !host.app.lesson_state().poll().is_closed, "{jump}");
        host.tap("PgDn");
        assert_eq!(host.page().map(|page| page.kind), Some(PageKind::Answer), "{jump}");
    }
}

#[test]
fn in_a_room_quick_presses_go_back_past_questions_that_were_never_asked() {
    let mut host = Host::of_workshop();
    let first_page = host.page();
    host.tap("End");
    assert_ne!(host.page(), first_page);

    // The talk has fewer pages than this.
    for _ in 0..40 {
        _ = host.press("PgUp", Duration::from_millis(250));
    }

    assert_eq!(host.page(), first_page);
}

#[test]
fn going_back_shows_the_answer_without_a_room_or_after_the_question() {
    let mut without_room = Host::alone();
    without_room.tap("} } }");
    let mut without_votes = Host::of_workshop();
    without_votes.turn_to_question();
    while without_votes.page().is_some_and(|page| page.kind != PageKind::Text) {
        without_votes.tap("PgDn");
    }
    let mut with_vote = Start::Talk(0).open();
    with_vote.tap("} }");

    for host in [&mut without_room, &mut without_votes, &mut with_vote] {
        host.tap("PgUp");

        assert_eq!(host.page().map(|page| page.kind), Some(PageKind::Answer));
    }
}

fn config() -> ProptestConfig {
    let cases = effort::either(1_000, 5);
    ProptestConfig { cases, failure_persistence: None, ..ProptestConfig::default() }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn generated_keys_neither_show_an_answer_nor_discard_a_vote_without_asking(start: Index, strokes in strokes()) {
        let start = *start.get(&Start::all());
        check_question_is_kept(start, &strokes);
        check_votes_are_kept(start, &strokes);
    }

    #[test]
    fn generated_keys_discard_no_edit_without_asking(strokes in strokes()) {
        let mut host = edited_run();
        for (name, timing) in &strokes {
            for pause in timing.pauses() {
                prop_assert_eq!(host.press(name, pause), ControlFlow::Continue);
                // In the editor, a key may change the edit itself.
                if host.is_asking() || host.app.drawn_screen() == Screen::Editor {
                    return Ok(());
                }
            }
        }

        // Esc leads back through every place, so it must meet the edited run.
        let meets_edit = (0..60).any(|_| {
            host.tap("Esc");
            host.is_asking() && host.shows("discard your edits")
        });
        prop_assert!(meets_edit);
    }
}

/// The run of the lesson's first page, after an edit.
fn edited_run() -> Host {
    let mut host = Host::alone();
    host.tap("m ↓ Enter i");
    let before = host.app.trace().scenario().clone();
    host.tap("↓ ↓ → Esc");
    assert!(host.app.drawn_screen() == Screen::Run && *host.app.trace().scenario() != before);
    host
}

#[test]
fn leaving_an_edited_run_or_an_answered_quiz_takes_a_second_press() {
    for name in ["l", "Esc"] {
        let mut host = edited_run();
        host.tap(name);
        assert!(host.shows(&format!("Press {name} again to leave and discard your edits.")));
        host.tap(name);
        assert!(host.app.lesson().is_some());

        let mut host = Host::alone();
        host.tap(&format!("m {} Enter 1 {name}", "↓ ".repeat(7)));
        assert!(
            host.shows("leave the quiz and discard its answers") && host.app.lesson_state().is_quiz_hiding_answers()
        );
        host.tap(name);
        assert!(!host.app.lesson_state().is_quiz_hiding_answers());
    }
}

#[test]
fn a_forward_key_stops_at_a_question_however_it_is_pressed() {
    let timings = KEY_REPEATS_MS.map(Timing::Held).into_iter().chain([Timing::Burst(6)]);
    let strokes = timings.flat_map(|timing| ["→", "PgDn", "Enter", "space", "}"].map(|name| (timing, name)));
    for (timing, name) in effort::sampled(strokes, 4) {
        let mut quiz = Start::Quiz(0, 0).open();
        quiz.stroke(name, timing);
        assert!(quiz.shows("Question 2/6"), "{name} {timing:?}");
        if name == "}" {
            continue;
        }

        let mut talk = Start::Talk(0).open();
        let question = talk.page();
        talk.tap("←");
        talk.stroke(name, timing);
        assert_eq!(talk.page(), question, "{name} {timing:?}");
    }
}

#[test]
fn a_clickers_start_button_neither_closes_a_vote_nor_leaves_a_quiz() {
    let question_results_and_answer = [0, 6, 7].map(|turns| (Start::Quiz(3, 0), turns));
    for (start, turns) in question_results_and_answer.into_iter().chain([(Start::Talk(0), 0)]) {
        let mut host = start.open();
        host.tap(&"→ ".repeat(turns));
        let title = host.app.lesson_state().title();
        for name in "Esc F5 Esc F5 F5 F5 Esc F5 Esc".split(' ') {
            host.tap(name);
            assert_eq!(host.app.lesson().map(LessonState::title).as_ref(), Some(&title), "{start:?} {turns} {name}");
        }
    }
}

#[test]
fn a_confirmation_names_its_key_and_needs_a_pause() {
    let mut host = Start::Talk(0).open();
    host.stroke("s", Timing::Burst(3));
    assert!(host.is_on_question() && host.shows("That may show the answer. Press s again to go on."));
    host.tap("s");
    assert_eq!(host.page(), None);
}

#[test]
fn a_held_key_confirms_nothing_and_the_prompt_says_why_once() {
    for (name, repeats) in
        KEY_REPEATS_MS.into_iter().flat_map(|repeats| ["q", "End", "Home"].map(|name| (name, repeats)))
    {
        let mut host = Start::Talk(0).open();
        for (index, pause) in Timing::Held(repeats).pauses().into_iter().enumerate() {
            assert_eq!(host.press(name, pause), ControlFlow::Continue);
            let reasons = screen(&host.app, 60, 18).matches("came too soon").count();
            assert_eq!(reasons, usize::from(index > 0), "press {index} of {name}");
            assert!(host.is_asking() && host.is_on_question());
        }
        assert!(host.tap(name) != ControlFlow::Continue || !host.is_on_question(), "{name}");
    }
}

#[test]
fn a_held_key_does_not_confirm_a_prompt_that_one_of_its_repeats_has_opened() {
    for repeats in KEY_REPEATS_MS {
        let mut host = edited_run();
        host.tap("?");

        // The press closes the help, and the first repeat asks.
        host.stroke("Esc", Timing::Held(repeats));

        assert!(host.shows("discard your edits"), "{repeats:?}");
    }
}

#[test]
fn a_double_press_quits_while_hands_are_counted() {
    let mut host = Start::Talk(0).open();

    assert_eq!(host.stroke("q", Timing::Burst(2)), ControlFlow::Quit(0));
}

#[test]
fn under_the_lock_the_vertical_arrows_turn_a_question_and_keep_its_votes() {
    for (arrow, back) in [("↓", "↑"), ("↑", "↓")] {
        let mut host = Start::Talk(0).open();
        let question = host.page();

        host.tap(&format!("Ctrl-L {arrow}"));
        assert_ne!(host.page(), question, "{arrow}");

        host.tap(back);
        assert_eq!(host.page(), question, "{arrow}");
        assert_eq!(host.app.lesson_state().poll().turnout_this_round(), 1, "{arrow}");
    }
}

#[test]
fn the_results_of_a_quiz_ask_before_they_reopen_the_vote_or_show_an_answer() {
    let mut host = Start::Quiz(0, 5).open();
    host.tap("→");
    for name in ["w", "s", "e", "{", "←"] {
        host.tap(name);
        assert!(host.is_asking() && host.shows("The room got"), "{name}");
    }
    host.tap("←");
    assert!(host.shows("Question 6/6"));
}

#[test]
fn the_chapter_keys_move_between_the_answers_of_a_quiz() {
    let mut host = Start::Quiz(3, 5).open();
    host.tap("→ →");
    for (keys, title) in [("}", "Answer 2/6"), ("} } } }", "Answer 6/6"), ("{", "Answer 5/6")] {
        host.tap(keys);
        assert!(host.shows(title), "{keys}");
    }
}

#[test]
fn someone_who_reads_alone_goes_anywhere_at_one_key() {
    for name in ["s", "e", "o", "j", "y", "End", "Home", "}", "{"] {
        let mut host = Host::alone();
        host.turn_to_question();
        let question = host.page();
        host.tap(name);
        assert_ne!(host.page(), question, "{name}");
    }
}

#[test]
fn a_clicker_with_arrows_leaves_why_and_what_if() {
    for keys in ["w ←", "w →", "x →", "x ← → →", "j ←", "o →"] {
        let mut host = Host::alone();
        host.tap("→");
        host.app.advance(Duration::from_secs(600));
        let page = host.page();
        host.tap(keys);
        assert_eq!(host.page(), page, "{keys}");
    }
}
