//! A seat without its server, and the host's list of challenges.

mod applied_fix;
mod recipe;

use std::sync::Arc;
use std::time::Duration;

use insta::assert_snapshot;
use parking_lot::Mutex;
use proptest::prelude::*;
use proptest::test_runner::{RngAlgorithm, TestRng};
use regex_lite::Regex;
use retryscope_core::challenge::Challenge;
use retryscope_screen::app::seat::{Seat, SeatButton, SeatFrame, SeatInput, SeatTemplate};
use retryscope_screen::app::{App, Overlay, Screen};
use retryscope_screen::keys::ControlFlow;
use retryscope_screen::runs::task::{Job, Spawner};
use retryscope_screen::screens::challenges::audience::{Audience, Standing};
use retryscope_screen::screens::challenges::state::{Challenges, Progress};
use retryscope_screen::theme::{Appearance, Theme};

use crate::support::effort;
use crate::tui::game::play;
use crate::tui::paint::{app, find, paint, press_unchecked, screen, text, words};

/// A small phone and a usual one upright, and a phone sideways.
const PHONES: [(u16, u16); 3] = [(48, 25), (53, 32), (80, 22)];

/// The captions of the buttons that solve each level at par.
const SOLUTIONS: [&str; 14] = [
    "Enter,1,Enter",
    "2,],3",
    "Enter,1,8",
    "Idempotency key,Enter",
    "Enter,6,1",
    "Assumed lifetime,Assumed lifetime,Assumed lifetime,Enter",
    "Enter,6,Enter",
    "Idempotency key,Idempotency key,Idempotency key,If all fail,Enter",
    "2,Enter,3,Enter",
    "1,Enter,1,Enter,Enter",
    "Enter,9,],]",
    "2,Enter,Enter,Enter,3,Enter",
    "7,2,Enter,Enter,Enter,Enter,3",
    "Enter,1,Enter,8,Enter,Enter,=",
];

/// A seat whose searches wait until the test runs them.
struct Phone {
    seat: Seat,
    size: (u16, u16),
    jobs: Arc<Mutex<Vec<Job>>>,
}

impl Phone {
    fn new(template: &SeatTemplate, size: (u16, u16)) -> Self {
        let jobs = Arc::new(Mutex::new(Vec::new()));
        let queue = Arc::clone(&jobs);
        Self {
            seat: Seat::resumed(
                template,
                &Standing::default(),
                Theme::Dark,
                Spawner::new(move |job| queue.lock().push(job)),
            ),
            size,
            jobs,
        }
    }

    fn upright() -> Self {
        Self::new(&SeatTemplate::new(&Challenges::default()), PHONES[1])
    }

    fn frame(&mut self) -> SeatFrame {
        self.seat.frame(self.size.0, self.size.1)
    }

    fn text(&mut self) -> String {
        self.frame().picture.text()
    }

    fn keys(&mut self, names: &str) {
        names.split(' ').for_each(|name| self.seat.handle_input(&SeatInput::Key(name.to_owned())));
    }

    #[track_caller]
    fn press(&mut self, caption: &str) {
        let frame = self.frame();
        let button = frame.buttons.iter().find(|button| button.caption == caption && button.is_enabled);
        let button = button.unwrap_or_else(|| panic!("no button {caption}:\n{}", frame.picture.text()));
        self.seat.handle_input(&button.input);
    }

    /// Taps the first cell of a text.
    #[track_caller]
    fn tap(&mut self, needle: &str) {
        let cell = find(&self.text(), needle);
        self.seat.handle_input(&SeatInput::Tap(cell.x, cell.y));
    }

    /// Runs the searches that are due, and returns their number.
    fn search(&mut self) -> usize {
        let jobs = std::mem::take(&mut *self.jobs.lock());
        let count = jobs.len();
        jobs.into_iter().for_each(Job::run);
        self.seat.advance(Duration::ZERO);
        count
    }
}

#[test]
#[ignore = "slow: it plays every level"]
fn every_level_can_be_won_at_par_with_buttons_and_nothing_is_cut() {
    let template = SeatTemplate::new(&Challenges::default());
    for size in effort::sampled(PHONES, 3) {
        let mut phone = Phone::new(&template, size);
        for (index, solution) in SOLUTIONS.iter().enumerate() {
            assert_eq!(phone.seat.standing().open, Some(index));
            let mut last_tap = None;
            for caption in solution.split(',') {
                let frame = phone.frame();
                last_tap = frame.buttons.iter().position(|button| button.caption == caption && button.is_main);
                let spoken = frame.announcement;
                let ask = phone.seat.app().challenges().selected_challenge().ask.to_string();
                assert!(
                    spoken.goal.contains(&ask) && words(&frame.picture.text()).contains(&ask),
                    "{size:?} {spoken:?}"
                );
                assert!(!(spoken.prompt + &spoken.result).trim().is_empty(), "{}", frame.picture.text());
                let main = frame.buttons.iter().filter(|button| button.is_main).count();
                assert!(main <= 6 && frame.buttons.len() - main <= 6, "{:?}", frame.buttons);
                phone.press(caption);
                phone.search();
            }

            let frame = phone.frame();
            let shown = frame.picture.text();
            assert_eq!(phone.seat.standing().marks[index], Some(true), "{shown}");
            let under_finger = last_tap.and_then(|index| frame.buttons.get(index));
            assert!(under_finger.is_none_or(|button| !button.is_main || !button.is_enabled), "{:?}", frame.buttons);
            assert_ne!(frame.buttons[0].label, "next");
            assert!(frame.announcement.result.contains("Solved") && shown.contains("✓ Solved"), "{shown}");
            phone.press("→");
        }
        assert!(phone.text().contains("You have solved them all"));
    }
}

#[test]
fn after_a_win_next_stands_out_and_the_fix_only_plays() {
    let labels = |phone: &mut Phone, is_wanted: fn(&SeatButton) -> bool| -> Vec<String> {
        phone.frame().buttons.into_iter().filter(is_wanted).map(|button| button.label).collect()
    };
    let mut phone = Phone::upright();
    phone.keys("Enter 1 Enter");
    assert_eq!(labels(&mut phone, |button| button.is_suggested), ["next"]);

    phone.press("space");
    assert_eq!(labels(&mut phone, |_| true), ["pause", "back"]);
    phone.press("Esc");
    assert!(phone.text().contains("Solved"));
}

#[test]
fn the_first_level_on_a_phone() {
    let mut phone = Phone::upright();
    phone.press("Enter");
    let frame = phone.frame();
    let buttons: Vec<_> = frame.buttons.iter().map(|button| format!("{} {}", button.caption, button.label)).collect();
    assert_snapshot!(format!("{}{buttons:?}\n{:#?}", frame.picture.text(), frame.announcement));
}

#[test]
fn a_phone_shows_the_facts_and_the_deadlines_that_a_level_depends_on() {
    // These are a phone of 740x360 that is held sideways, with and without the row of links.
    for size in PHONES.into_iter().chain([(70, 20), (70, 22)]) {
        let mut phone = Phone::new(&SeatTemplate::new(&Challenges::default()), size);
        phone.keys("Esc 5 Enter Enter");
        let shown = words(&phone.text());
        let parts =
            ["keeps it for 60 s.", "A restart takes 27 s.", "00:30 the agent times out", "01:02 the key expires"];
        assert!(parts.iter().all(|part| shown.contains(part)), "{}", phone.text());
    }
}

#[test]
fn a_narrow_stage_shows_both_hashed_keys_and_who_sent_them() {
    for columns in 44..=53 {
        let mut phone = Phone::new(&SeatTemplate::new(&Challenges::default()), (columns, 25));
        phone.keys("Esc 3 Enter Enter");
        assert!(phone.text().contains("\"March"), "{}", phone.text());
        phone.keys("1 8");
        let shown = words(&phone.text());
        let keys: Vec<_> =
            shown.split("┃ harness ").skip(1).map(|rest| &rest.trim_start_matches("key ")[..4]).collect();
        assert!(keys.len() == 2 && keys[0] != keys[1] && shown.contains("\"Bill for"), "{}", phone.text());
    }
}

#[test]
fn the_advice_wraps_its_options_and_its_answers_on_a_phone() {
    for size in effort::sampled([(44, 28), PHONES[0], PHONES[1]], 3) {
        let mut phone = Phone::new(&SeatTemplate::new(&Challenges::default()), size);
        phone.keys("Esc y");
        // Each of the ten questions has at most six options.
        for key in ["→ → → → → ↓"; 10].join(" ").split(' ').take(effort::either(60, 12)) {
            let shown = phone.text();
            let (_title_bar, body) = shown.split_once('\n').expect("a title bar");
            assert!(!body.contains('…'), "{shown}");
            phone.keys(key);
        }
    }
}

#[test]
#[ignore = "slow: it judges a client"]
fn the_advice_wraps_its_recipe_on_a_phone() {
    for size in [(44, 28), PHONES[0], PHONES[1]] {
        let mut phone = Phone::new(&SeatTemplate::new(&Challenges::default()), size);
        phone.keys("Esc y = ← → =");
        phone.search();
        for _ in 0..20 {
            if !phone.text().contains("save_outcome") {
                phone.keys("Enter");
            }
        }
        let shown = phone.text();
        for part in ["key_lifetime):", "op.args):", "op.attempts == 1", "else ask_person(op))", "return op.outcome"] {
            assert!(words(&shown).contains(part) && !shown.contains('…'), "{part}\n{shown}");
        }
    }
}

#[test]
fn a_tap_on_the_second_row_of_an_option_chooses_it() {
    let mut phone = Phone::new(&SeatTemplate::new(&Challenges::default()), (44, 28));
    phone.keys("Esc y ↓ ↓ ↓ ↓ ↓ ↓ ↓ ↓");

    let first_row = find(&phone.text(), "10 s, 2 SDK or proxy");
    phone.seat.handle_input(&SeatInput::Tap(first_row.x, first_row.y + 1));

    assert!(words(&phone.text()).contains("(x) 10 s, 2 SDK or proxy retries without a key"), "{}", phone.text());
}

#[test]
fn every_screen_is_drawn_in_the_width_of_a_small_phone() {
    let mut phone = Phone::new(&SeatTemplate::new(&Challenges::default()), (44, 28));
    for (keys, part) in [
        ("Esc s End", "pinned"),
        ("Enter x", "╭ What if"),
        ("Esc c", "Ledger"),
        ("Esc y = ← → =", "pin the key"),
        ("Enter", "Your client sends no key."),
        ("Enter Enter Enter Enter Enter", "op.save_outcome(\"completed\")"),
    ] {
        phone.keys(keys);
        phone.search();
        let shown = phone.text();
        assert!(shown.contains(part) && shown.lines().all(|line| line.chars().count() <= 44), "{shown}");
    }
}

#[test]
fn long_advice_goes_on_over_several_pages_of_a_phone() {
    let mut phone = Phone::new(&SeatTemplate::new(&Challenges::default()), (44, 16));
    phone.keys("Esc y → → =");
    phone.search();
    let text = phone.seat.advice_text().unwrap();

    let mut pages = Vec::new();
    while phone.text().contains("\"next page\" shows") {
        pages.push(words(&phone.text()));
        assert!(pages.len() < 10, "{pages:#?}");
        phone.press("Enter");
    }
    assert!(pages.len() > 1);
    for change in text.split("\n\n").skip(2).flat_map(str::lines) {
        assert!(pages.iter().any(|page| page.contains(change)), "{change}\n{pages:#?}");
    }
}

#[test]
fn the_advice_on_screen_can_be_taken_as_text() {
    let mut phone = Phone::upright();
    phone.keys("Esc y = ← → =");
    assert_eq!(phone.seat.advice_text(), None, "the search has not ended");
    phone.search();
    let text = phone.seat.advice_text().unwrap();
    let parts = ["(pin the key):\n1. Before sending", "\n2. Waits", "\n- Service: keys are optional"];
    assert!(text.starts_with("Your service") && parts.iter().all(|part| text.contains(part)), "{text}");
    phone.keys("j");
    assert_eq!(phone.seat.advice_text(), None);
}

#[test]
fn a_tap_selects_an_item_of_a_list_and_a_second_one_opens_it() {
    let mut phone = Phone::upright();
    phone.press("Esc");
    phone.tap("Fix a reworded retry");
    assert_eq!((phone.seat.standing().open, phone.seat.app().challenges().choice), (None, 3));
    phone.tap("Fix a reworded retry");
    phone.tap("report failed");
    phone.tap("Idempotency key");
    let shown = phone.text();
    assert!(shown.contains("[report failed]") && shown.contains("[pinned key] 4 of 4"), "{shown}");

    phone.press("Esc");
    phone.tap("more below");
    assert!(phone.text().contains("The missing charge"), "{}", phone.text());
    phone.press("m");
    phone.tap("Advice");
    phone.tap("no, or not sure");
    assert!(phone.text().contains("(x) no, or not sure"), "{}", phone.text());
    phone.tap("Client lookup");
    assert_eq!(phone.seat.app().advice_state().unwrap().question().label.as_str(), "Client lookup");
}

#[test]
fn a_phone_reaches_each_of_the_16_runs_and_asks_what_if() {
    let mut phone = Phone::upright();
    phone.press("Esc");
    phone.press("s");
    assert!(phone.text().contains("Summary of the 16 runs") && !phone.text().contains("of 4"), "{}", phone.text());
    phone.press("Enter");
    let mut runs = std::collections::BTreeSet::new();
    for index in 0..16 {
        phone.press(if index % 4 == 0 { "Tab" } else { "f" });
        phone.press("]");
        assert!(phone.seat.app().clock_time().as_ms() > 0 && !phone.frame().announcement.prompt.is_empty());
        phone.keys("Home");
        let cell = phone.seat.app().grid().chosen;
        runs.insert((cell.strategy, cell.fault));
    }
    assert_eq!(runs.len(), 16);

    phone.press("x");
    phone.tap("the service is slow");
    assert!(phone.text().contains("╭ What if") && phone.frame().announcement.goal.starts_with("If the service"));
    phone.tap("3 the service is slow");
    assert_eq!(phone.seat.app().drawn_screen(), Screen::Run);
}

#[test]
fn a_setting_skips_a_value_that_is_invalid_on_its_way_round() {
    let file = r#"{"name": "Own", "kind": "mend", "ask": "Prevent it.", "scenario":
        {"strategy": "naive-retry", "fault": "lost-ack", "contract": {"reads": {"byKey": true}}}}"#;
    let own = Challenges::new(vec![Challenge::from_json(file).unwrap()], Progress::default());
    let mut phone = Phone::new(&SeatTemplate::new(&own), PHONES[1]);
    let mut labels = Vec::new();
    for _ in 0..3 {
        phone.press("Lookup");
        labels.push(phone.frame().buttons[1].label.clone());
    }
    assert_eq!(labels, ["by arguments", "no lookup", "by arguments"], "a lookup by key needs a key");
}

#[test]
fn a_seat_starts_without_the_hosts_progress() {
    let progress = Progress::from([("One answer too few".to_owned(), true)]);
    let phone = Phone::new(&SeatTemplate::new(&Challenges::new(Vec::new(), progress)), PHONES[0]);
    assert_eq!(phone.seat.standing(), Standing { open: Some(0), marks: vec![None; 14] });
}

#[test]
fn no_screen_of_a_seat_offers_what_it_cannot_do() {
    let mut phone = Phone::new(&SeatTemplate::new(&Challenges::default()), (120, 40));
    for keys in ["Enter", "?", "→", "Esc Esc", "m", "Esc s", "Enter", "? →", "Esc w", "Esc y", "= =", "Enter", "Esc ="]
    {
        phone.keys(keys);
        phone.search();
        let shown = phone.text();
        assert!(
            ["Ctrl-S", "esson", "Quiz", "Search", "quit", "Editor"].iter().all(|word| !shown.contains(word)),
            "{shown}"
        );
    }
    for key in ["q", "l", "e", "n", "o"] {
        phone.keys(key);
        assert_eq!(phone.frame().announcement.prompt, "That works only in the installed program.", "{key}");
    }
}

#[test]
fn equal_submissions_are_graded_once_and_a_cancelled_one_never_counts() {
    let template = SeatTemplate::new(&Challenges::default());
    let [mut first, mut second, mut third] = [(); 3].map(|()| Phone::new(&template, PHONES[1]));
    first.keys("Esc 4 Enter Enter");
    first.seat.stop_searches();
    assert_eq!(first.search(), 1);
    assert!(words(&first.text()).contains("The search was stopped") && first.seat.time_until_change().is_none());

    second.keys("Esc 4 Enter Enter");
    assert_eq!((second.frame().announcement.result.as_str(), second.search()), ("", 1));
    third.keys("Esc 4 Enter Enter");
    let result = third.frame().announcement.result;
    assert!(result.starts_with("Not solved.") && result == second.frame().announcement.result, "{result}");
    assert_eq!(third.search(), 0);

    third.keys("→ Enter");
    assert_eq!((third.search(), third.seat.standing().marks[3].is_some()), (1, true));
    assert_eq!(second.seat.standing().marks[3], None);
}

#[test]
fn work_on_one_level_is_never_graded_as_another_and_survives_other_screens() {
    let mut phone = Phone::upright();
    phone.keys("Esc 4 Enter → s ← ↑ Enter Esc Esc Esc");
    assert_eq!((phone.seat.app().drawn_screen(), phone.seat.standing().open), (Screen::Levels, None));
    phone.keys("8 j j Enter Enter");
    phone.search();
    assert_eq!(phone.seat.standing().marks, [None; 14], "{}", phone.text());

    // Advice plays a run about another kind of task.
    phone.keys("Esc y p p p p p space j 4 Enter");
    assert!(phone.text().contains("[pinned key]") && phone.text().contains("acme"), "{}", phone.text());
}

#[test]
fn a_screen_reader_hears_of_grading_once_and_only_in_its_challenge() {
    let mut phone = Phone::upright();
    phone.keys("Esc 4 Enter Enter");
    assert_eq!(phone.frame().announcement.prompt, "Grading.");
    phone.keys("s Enter");
    assert!(phone.frame().announcement.prompt.starts_with("The job is"), "{:?}", phone.frame().announcement);
}

#[test]
fn a_seat_keeps_30_steps_of_undo() {
    let mut phone = Phone::upright();
    phone.keys("Esc 4 Enter");
    (0..50).for_each(|_| phone.press("Attempts"));
    let mut undone = 0;
    while phone.seat.app().editor_state().unwrap().refused.is_none() {
        phone.keys("u");
        undone += 1;
    }
    assert_eq!(undone - 1, 30);
}

/// Opens every level, the summary and Advice, and presses their buttons in a seeded order.
#[test]
fn buttons_lead_to_no_sentence_that_names_a_key_or_a_missing_button() {
    let key = Regex::new(concat!(
        r"\b(Enter|Esc|Tab|Space|Ctrl|PgUp|PgDn|F5)\b|[Pp]ress \S[ .]",
        r"| [b-z=!?\[\]←→] (shows|opens|adds|skips|plays|returns)",
    ))
    .unwrap();
    let button = Regex::new(r#"[Pp]ress "([a-z ]+)"|"([a-z ]+)" (?:shows|tests|selects)"#).unwrap();
    let template = SeatTemplate::new(&Challenges::default());
    let mut random = TestRng::deterministic_rng(RngAlgorithm::ChaCha);

    let levels = (0..SOLUTIONS.len()).map(|level| format!("Esc {}Enter", "↓ ".repeat(level)));
    let screens = ["Esc s", "Esc s Enter End", "Esc s Enter x", "Esc s Enter c", "Esc y =", "Esc y → → =", "Esc y p"];
    for start in effort::sampled(levels, 14).chain(effort::sampled(screens, 7).map(str::to_owned)) {
        let mut phone = Phone::new(&template, PHONES[2]);
        phone.keys(&start);
        phone.search();
        for _ in 0..if effort::is_thorough() { 40 } else { 2 } {
            let frame = phone.frame();
            let shown = words(&format!("{} {}", frame.picture.text(), frame.announcement.prompt));
            assert_eq!(key.find(&shown).map(|found| found.as_str()), None, "{}", frame.picture.text());
            for named in button.captures_iter(&shown) {
                let label = named.get(1).or(named.get(2)).unwrap().as_str();
                assert!(frame.buttons.iter().any(|button| button.label == label), "{label}: {shown}");
            }

            phone.search();
            let enabled: Vec<_> = frame.buttons.iter().filter(|button| button.is_enabled).collect();
            phone.seat.handle_input(&enabled[random.random_range(0..enabled.len())].input);
        }
    }
}

fn any_input() -> impl Strategy<Value = SeatInput> {
    let named =
        ["Enter", "Esc", "Tab", "space", "←", "→", "↑", "↓", "Home", "End", "PgUp", "PgDn", "Backspace", "m", "s", "j"];
    prop_oneof![
        4 => prop::sample::select(named.to_vec()).prop_map(|name| SeatInput::Key(name.to_owned())),
        4 => prop::char::range(' ', '~').prop_map(|typed| SeatInput::Key(typed.to_string())),
        1 => ".{0,3}".prop_map(SeatInput::Key),
        2 => (0..70_u16, 0..40_u16).prop_map(|(column, row)| SeatInput::Tap(column, row)),
        1 => any::<(u16, u16)>().prop_map(|(column, row)| SeatInput::Tap(column, row)),
        1 => prop_oneof![0..6_usize, any::<usize>()].prop_map(SeatInput::Setting),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(effort::either(60, 2)))]

    #[test]
    fn no_input_leads_a_seat_beyond_its_screens(inputs in prop::collection::vec(any_input(), effort::either(150, 30))) {
        let mut phone = Phone::upright();
        for input in inputs {
            phone.seat.handle_input(&input);
            phone.frame();
            let app = phone.seat.app();
            prop_assert!(app.lesson().is_none() && !app.lesson_state().is_quiz_hiding_answers() && !app.shows_notes());
            prop_assert!(!matches!(app.drawn_screen(), Screen::Search | Screen::Incidents), "{:?}", app.drawn_screen());
            prop_assert!(app.drawn_screen() != Screen::Editor);
            prop_assert!(app.drawn_screen() != Screen::Levels || app.challenges().open.is_none());
            prop_assert!(!matches!(app.overlay(), Some(Overlay::Join | Overlay::Blank)));
        }
    }
}

fn projector() -> App {
    let seat = |open, marks: &[Option<bool>]| Standing { open, marks: marks.to_vec() };
    let seats = vec![
        seat(Some(0), &[]),
        seat(Some(1), &[Some(true)]),
        seat(Some(1), &[Some(false)]),
        seat(Some(3), &[Some(true), Some(true), Some(false)]),
        seat(None, &[Some(true)]),
    ];
    let mut app = app("naive-retry", "none", Appearance::default());
    app.show_challenges(Challenges::default());
    app.start_hosting(Audience::new("http://192.168.100.100:4243".to_owned(), "Join the same network.", move || {
        seats.clone()
    }));
    app
}

#[test]
fn the_projector_shows_the_address_and_counts_the_seats_of_each_level() {
    assert_snapshot!(screen(&projector()));
    for size in [(44, 16), (60, 18), (80, 24), (120, 40), (200, 55)] {
        let shown = words(&text(&paint(&projector(), size)));
        let parts = ["5 seats", "http://192.168.100.100:4243", "Playing Solved Par", " 1 4 3 ", "lookup 2 1 1"];
        assert!(parts.iter().all(|part| shown.contains(part)), "{size:?} {shown}");
    }
}

#[test]
fn the_host_plays_a_level_and_no_single_key_closes_the_room() {
    let mut app = projector();
    let board = screen(&app);
    play(&mut app, "Enter Enter");
    assert!(words(&screen(&app)).contains("What happens to response 1?"));
    play(&mut app, "Esc");
    press_unchecked(&mut app, "Esc");
    assert_eq!(screen(&app), board);

    assert_eq!(press_unchecked(&mut app, "q"), ControlFlow::Continue);
    assert!(screen(&app).contains("Press q again to quit and close the room."));
    assert_eq!(press_unchecked(&mut app, "q"), ControlFlow::Quit(0));
}

#[test]
fn the_button_for_the_levels_works_while_a_message_is_shown() {
    let mut phone = Phone::upright();
    phone.keys("q");
    phone.press("Esc");
    assert_eq!(phone.seat.app().drawn_screen(), Screen::Levels);
}

#[test]
fn a_seat_plays_the_run_of_a_changed_fix_and_then_rests() {
    let mut phone = Phone::upright();
    phone.keys("Esc 4 Enter");
    phone.press("Idempotency key");
    assert!(phone.seat.time_until_change().is_some() && !phone.text().contains("ch_1"), "{}", phone.text());
    phone.seat.advance(Duration::from_secs(4));
    assert!(phone.seat.time_until_change().is_none() && phone.text().contains("1 charge"), "{}", phone.text());
}
