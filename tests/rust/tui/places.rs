//! Every screen opens over the current place, and Esc gives that place back.

use ratatui::layout::Size;
use retryscope_screen::app::seat::{Seat, SeatInput, SeatTemplate};
use retryscope_screen::app::{App, Screen};
use retryscope_screen::runs::task::Spawner;
use retryscope_screen::screens::challenges::audience::Standing;
use retryscope_screen::screens::challenges::state::Challenges;
use retryscope_screen::screens::why::state::Why;
use retryscope_screen::terminal::Program;
use retryscope_screen::terminal::runtime::Runtime;
use retryscope_screen::theme::Theme;

use crate::support::effort::sampled;
use crate::tui::lesson::{EXPLORE, forward, lesson};
use crate::tui::paint::{SIZE, drawn, find, opened, press, press_in_vain, press_unchecked, screen, text};
use crate::tui::sample::staggered;

const MENU: [&str; 14] = [
    "Lesson",
    "Explore",
    "Summary",
    "Why",
    "What if",
    "Compare",
    "Details",
    "Quiz",
    "Challenges",
    "Incidents",
    "Advice",
    "Editor",
    "Search",
    "Map",
];
const SEAT_MENU: [&str; 8] = ["Explore", "Summary", "Why", "What if", "Compare", "Details", "Challenges", "Advice"];

/// Opens the first level, delivers the request, loses the response, and delivers the retry.
const WIN: &str = "Enter Enter 1 Enter";

/// A place: the root, the keys that lead there, and the exceptions. An exception is an entry that is open already, so
/// that choosing it returns to it.
type Route = (fn() -> App, &'static str, &'static [&'static str]);

const ROUTES: [Route; 23] = [
    (lesson, "", &["Lesson"]),
    (mid_talk, "", &["Lesson"]),
    (mid_talk, EXPLORE, &["Lesson", "Explore"]),
    (mid_talk, "s", &["Lesson", "Summary"]),
    (mid_talk, "x 2 Enter", &["Lesson", "Explore"]),
    // The summary replaces a prepared answer.
    (mid_talk, "A 2", &["Lesson", "Summary"]),
    // F5 ends the offer to undo the jump. Some entries of the menu would end it too, which changes the hints.
    (lesson, "End F5 ↓", &["Lesson", "Summary"]),
    (opened, "→ → →", &["Explore"]),
    (opened, "s ↓", &["Summary"]),
    (opened, "s ↓ Enter ]", &["Summary", "Explore"]),
    (opened, "o ↓", &["Incidents"]),
    (opened, "w ↓", &["Why", "Explore"]),
    (opened, "x ↓", &["What if", "Explore"]),
    (opened, "x Tab", &["What if", "Explore"]),
    (opened, "c ↓ ←", &["Compare"]),
    (opened, "e", &["Search", "Map", "Explore"]),
    (opened, "i ↓", &["Editor", "Explore"]),
    (opened, "y ↓ →", &["Advice", "Explore"]),
    (opened, "j ↓", &["Challenges", "Explore"]),
    (levels, "↓", &["Challenges"]),
    (levels, "Enter Enter", &["Challenges"]),
    (levels, WIN, &["Challenges"]),
    (levels, "4 Enter →", &["Challenges"]),
];

fn mid_talk() -> App {
    let mut app = lesson();
    (1..5).for_each(|_| forward(&mut app));
    app
}

fn levels() -> App {
    let mut app = opened();
    app.show_challenges(Challenges::default());
    app
}

/// The screen once its searches have ended and its motion has stopped.
fn settled(app: &mut App) -> String {
    app.finish_tasks();
    app.advance(std::time::Duration::from_secs(60));
    screen(app)
}

#[test]
#[ignore = "slow: it waits for a search or a map"]
fn esc_returns_to_every_place_from_every_entry_of_the_menu() {
    for (root, keys, exceptions) in ROUTES {
        let mut app = root();
        // The map has a run for each cell.
        app.set_terminal_size(Size::new(48, 16));
        press(&mut app, keys);
        let before = settled(&mut app);
        let entries = MENU.iter().enumerate().filter(|(_, entry)| !exceptions.contains(entry));
        for (row, entry) in entries {
            press_unchecked(&mut app, &format!("m {}", "↓ ".repeat(row)));
            assert!(screen(&app).lines().any(|line| line.contains('▸') && line.contains(entry)), "{entry}");
            press_unchecked(&mut app, "Enter");
            assert_ne!(settled(&mut app), before, "{keys}: {entry}");
            press_unchecked(&mut app, "Esc");
            assert_eq!(settled(&mut app), before, "{keys}: {entry}");
        }
    }
}

#[test]
fn esc_returns_to_every_place_of_a_seat_from_every_entry_of_its_menu() {
    let template = SeatTemplate::new(&Challenges::default());
    let routes: [(&str, &[&str]); 10] = [
        ("", &[]),
        ("Enter Enter", &[]),
        (WIN, &[]),
        ("4 Enter →", &[]),
        ("y ↓", &["Advice"]),
        ("s ↓", &["Summary"]),
        ("m Enter →", &["Explore"]),
        ("m Enter w", &["Explore", "Why"]),
        ("m Enter x ↓", &["Explore", "What if"]),
        ("m Enter c ↓", &["Compare"]),
    ];
    for (round, (keys, exceptions)) in sampled(routes, 3).enumerate() {
        let mut seat = Seat::resumed(&template, &Standing::default(), Theme::Dark, Spawner::new(drop));
        let mut after = |keys: &str| {
            keys.split_whitespace().for_each(|key| seat.handle_input(&SeatInput::Key(key.to_owned())));
            seat.advance(std::time::Duration::from_secs(60));
            seat.frame(SIZE.0, SIZE.1).picture.text()
        };
        let before = after(&format!("Esc {keys}"));
        // The challenges are the root, so they are always open.
        let is_closed = |entry: &str| entry != "Challenges" && !exceptions.contains(&entry);
        let entries = SEAT_MENU.iter().enumerate().filter(|(_, entry)| is_closed(entry));
        for (row, entry) in staggered(entries, 3, round) {
            assert_ne!(after(&format!("m {} Enter", "↓ ".repeat(row))), before, "{keys}: {entry}");
            assert_eq!(after("Esc"), before, "{keys}: {entry}");
        }
    }
}

#[test]
fn the_root_is_never_closed_and_the_stack_is_bounded() {
    press_in_vain(&mut levels(), "Esc j");
    press_in_vain(&mut opened(), "Esc");

    let mut app = levels();
    press_unchecked(&mut app, &"y s o ".repeat(20));
    press_unchecked(&mut app, "Esc Esc Esc");
    assert_eq!(app.drawn_screen(), Screen::Levels);

    let mut app = opened();
    let root = screen(&app);
    press_unchecked(&mut app, &"c Tab f Enter p ".repeat(40));
    press_unchecked(&mut app, &"Esc ".repeat(31));
    assert_eq!(screen(&app), root);
}

#[test]
fn the_screens_of_a_finished_game_are_about_the_run_that_was_played() {
    for (key, opens) in [("w", Screen::Why), ("x", Screen::WhatIf), ("c", Screen::Compare)] {
        let mut app = levels();
        press(&mut app, &format!("{WIN} m {key}"));
        assert_eq!(app.drawn_screen(), opens);
        assert_eq!(Why::new(app.trace(), app.trace().end()).charges.len(), 2, "{key}");

        let mut app = levels();
        press(&mut app, "Enter Enter m");
        press_in_vain(&mut app, key);
        assert!(screen(&app).contains("It opens after the game."), "{}", screen(&app));
    }
}

#[test]
fn esc_first_dismisses_a_prompt_a_message_or_the_notes() {
    for keys in ["q Esc", "z Esc", "n Esc", "n q Esc Esc", "Esc Esc"] {
        let mut app = mid_talk();
        let page = screen(&app);
        press_unchecked(&mut app, keys);
        assert_eq!(screen(&app), page, "{keys}");
    }
}

#[test]
fn a_locked_talk_still_takes_questions_and_keeps_its_page() {
    for keys in ["x Esc", "x PgDn", "A Esc", "A 2 Esc", "A Enter ←", "x A 2 Esc Esc"] {
        let mut app = mid_talk();
        press(&mut app, "Ctrl-L");
        let page = screen(&app);
        press(&mut app, keys);
        assert_eq!(screen(&app), page, "{keys}");
    }
}

#[test]
fn the_mouse_picks_a_level() {
    let mut runtime = Runtime::new(levels(), |_, _| Ok(String::new()));
    runtime.resized(Size::new(SIZE.0, SIZE.1));
    let shown = |runtime: &Runtime| text(&drawn(SIZE, |frame| _ = runtime.draw(frame)));
    let level = find(&shown(&runtime), "Break the lookup");
    assert!(runtime.wants_mouse());
    runtime.click(level);
    runtime.click(level);
    assert!(shown(&runtime).starts_with("─ 2 Break the lookup"), "{}", shown(&runtime));
}

#[test]
fn editing_another_run_keeps_ones_own_and_esc_asks_before_it_discards_the_edit() {
    let mut app = opened();
    press(&mut app, "i → Esc");
    let own = screen(&app);
    press(&mut app, "o Enter i ↓ → Esc");
    let edited = screen(&app);
    press(&mut app, "s Esc o Esc");
    assert_eq!(screen(&app), edited);

    press_in_vain(&mut app, "Esc");
    assert!(screen(&app).contains("discard your edits"), "{}", screen(&app));
    press(&mut app, "Esc Esc");
    assert_eq!(screen(&app), own);
}

#[test]
fn a_jump_out_of_a_prepared_answer_does_not_lose_the_talk() {
    let mut app = mid_talk();
    let page = screen(&app);
    press(&mut app, "A 1 Home Esc");
    assert_eq!(screen(&app), page);
}

#[test]
fn no_screen_about_the_run_answers_an_open_question() {
    for way in ["m", crate::tui::lesson::EXPLORE] {
        let mut app = crate::tui::lesson::first_question();
        press(&mut app, way);
        press_in_vain(&mut app, "w x c");
    }
}
