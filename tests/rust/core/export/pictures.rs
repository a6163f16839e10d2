//! Images and recordings.

mod named_parts;

use std::time::Duration;

use clap::ValueEnum as _;
use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use regex_lite::Regex;
use retryscope::export::screen::Screen;
use retryscope::export::{cast, svg};
use retryscope::model::Time;
use retryscope::model::spec::RunSpec;
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::{LessonState, PageKind};
use retryscope_screen::theme::{Appearance, Theme};
use retryscope_screen::widgets::picture::Picture;
use serde_json::Value;

use self::named_parts::Part;
use super::{SIZE, run, scenario, screen};

fn rows(terminal: &vt100::Parser) -> Vec<String> {
    terminal.screen().rows(0, SIZE.0).take(SIZE.1.into()).map(|row| row.trim_end().to_owned()).collect()
}

/// The screen after each update of a recording.
fn recorded_screens(strategy: &str, fault: &str) -> Vec<Vec<String>> {
    let cast =
        cast::cast(&mut screen(&scenario(strategy, fault), Some(Time::ZERO)), SIZE, "a run").expect("few instants");
    let mut lines = cast.lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON a line"));
    let header = lines.next().expect("a header");
    assert_eq!((&header["version"], &header["width"], &header["height"]), (&2.into(), &80.into(), &24.into()));
    let mut terminal = emulator(SIZE.0, SIZE.1);
    let mut last = 0.0;
    let screens = lines.map(|line| {
        let at = line[0].as_f64().expect("a time");
        assert!(at >= last && line[1] == "o");
        last = at;
        terminal.process(line[2].as_str().expect("the output").as_bytes());
        rows(&terminal)
    });
    screens.collect()
}

#[test]
fn a_recording_moves_and_ends_on_the_final_screen() {
    let screens = recorded_screens("verify-then-retry", "late-commit");
    let last = Picture::of(&screen(&scenario("verify-then-retry", "late-commit"), None), SIZE).text();
    assert_eq!(screens.last().expect("a screen").join("\n") + "\n", last);

    let arrows = screens.iter().flatten().filter(|row| row.contains(" lookup "));
    let mut tips: Vec<usize> = arrows.filter_map(|row| row.chars().position(|symbol| symbol == '▶')).collect();
    tips.dedup();
    assert!(tips.len() > 3 && tips.is_sorted(), "the arrow grows between its three ticks: {tips:?}");
    let mut heads: Vec<usize> =
        screens.iter().filter_map(|rows| rows.iter().position(|row| row.contains('▼'))).collect();
    heads.dedup();
    assert!(heads.len() >= 5 && heads.is_sorted(), "the delayed request creeps down: {heads:?}");
}

fn emulator(columns: u16, rows: u16) -> vt100::Parser {
    vt100::Parser::new(rows.try_into().expect("a row"), columns.try_into().expect("a column"), 0)
}

#[test]
fn ansi_output_matches_the_plain_text() {
    let picture = Picture::of(&screen(&scenario("naive-retry", "lost-ack"), None), SIZE);
    let mut terminal = emulator(SIZE.0, SIZE.1 + 1);
    terminal.process(picture.ansi().replace('\n', "\r\n").as_bytes());
    assert_eq!(rows(&terminal).join("\n") + "\n", picture.text());
    assert!(picture.ansi().contains("\u{1b}[38;5;"), "with colours, whatever NO_COLOR says");
}

#[test]
fn an_image_has_every_word_of_its_screen_and_leaves_no_line_or_block_to_a_font() {
    let label = Regex::new("<text [^>]*>([^<]*)</text>").expect("a pattern");
    let letters = |text: &str| -> String { text.chars().filter(|symbol| symbol.is_alphanumeric()).collect() };
    // A map takes long, and `the_pictures_are_up_to_date` has one.
    for name in Screen::value_variants().iter().filter(|name| !matches!(name, Screen::Map | Screen::Search)) {
        let mut app = name.open(run(&scenario("verify-then-retry", "late-commit")), None, Appearance::default());
        let image = svg::picture(&mut app, (120, 40), None, "a run");
        let labels: String = label.captures_iter(&image).map(|found| found[1].to_owned()).collect();
        let labels = Regex::new("&[#a-z0-9]+;").expect("a pattern").replace_all(&labels, "");
        assert_eq!(letters(&labels), letters(&Picture::of(&app, (120, 40)).text()), "{name:?}");
        assert!(!image.contains(|symbol| ('\u{2500}'..='\u{259f}').contains(&symbol)), "{name:?}: {labels}");
    }
}

/// The lesson's first question on a late request, after a show of hands.
fn question_with_votes() -> App {
    let mut app = App::with_lesson(LessonState::built_in(), Appearance::default()).expect("short runs");
    let press = |app: &mut App, code| _ = app.key(KeyEvent::new(code, KeyModifiers::NONE));
    let is_wanted = |app: &App| {
        let lesson = app.lesson_state();
        lesson.page().kind == PageKind::Question && &*app.trace().scenario().fault.name == "late-commit"
    };
    for _ in 0..100 {
        if !is_wanted(&app) {
            press(&mut app, KeyCode::PageDown);
        }
    }
    assert!(is_wanted(&app));
    app.advance(Duration::from_secs(600));
    for key in ["v", &"1".repeat(4), &"2".repeat(21), &"3".repeat(9)].concat().chars() {
        press(&mut app, KeyCode::Char(key));
    }
    app
}

/// The answer to the lesson's question on a reworded retry.
fn different_keys() -> App {
    let mut app = App::with_lesson(LessonState::built_in(), Appearance::default()).expect("short runs");
    let is_wanted = |app: &App| {
        app.lesson_state().page().kind != PageKind::Question && app.lesson_state().title().contains("A reworded retry")
    };
    for _ in 0..100 {
        if !is_wanted(&app) {
            app.key(KeyCode::PageDown.into());
        }
    }
    assert!(is_wanted(&app));
    app.advance(Duration::from_secs(600));
    app
}

fn what_if_list() -> App {
    let pinned = RunSpec::from_json(r#"{"strategy": "pinned-key", "fault": "lost-ack"}"#).unwrap();
    let mut app = Screen::Run.open(pinned.simulate().unwrap(), None, Appearance::default());
    for key in ['x', '2'] {
        app.key(KeyCode::Char(key).into());
    }
    app
}

/// The second level, at the moment that decides it.
fn held_request() -> App {
    let mut app = screen(&scenario("naive-retry", "none"), None);
    let [j, two] = ['j', '2'].map(KeyCode::Char);
    for key in [j, two, KeyCode::Enter, two, KeyCode::Enter, KeyCode::Enter] {
        app.key(key.into());
    }
    app
}

/// The page that the guide to the talk describes, at its stop.
fn parts_of_a_page() -> String {
    let mut app = App::with_lesson(LessonState::built_in(), Appearance::default()).expect("short runs");
    for _ in 0..100 {
        if !app.lesson_state().title().contains("Naive retry") {
            app.key(KeyCode::PageDown.into());
        }
    }
    app.advance(Duration::from_secs(600));
    let parts = [
        Part { name: "Title row", row_with: "5/27" },
        Part { name: "Caption", row_with: "the agent does not know" },
        Part { name: "Stage", row_with: "In flight" },
        Part { name: "Time axis", row_with: "00:15" },
        Part { name: "Clock", row_with: "00:30" },
        Part { name: "Status", row_with: "Reported:" },
        Part { name: "Key bar", row_with: "→ play on" },
    ];
    named_parts::picture(app, "The parts of a lesson page", &parts)
}

fn parts_of_the_run_screen() -> String {
    let parts = [
        Part { name: "Selectors", row_with: "Strategy" },
        Part { name: "Caption", row_with: "The lookup ran" },
        Part { name: "Stage", row_with: "In flight" },
        Part { name: "Time axis", row_with: "00:30" },
        Part { name: "Status", row_with: "Reported:" },
        Part { name: "Progress bar", row_with: "■ end" },
        Part { name: "Key bar", row_with: "? help" },
    ];
    let app = screen(&scenario("verify-then-retry", "late-commit"), None);
    named_parts::picture(app, "The parts of the run screen", &parts)
}

#[test]
#[ignore = "slow: it draws every picture of the docs"]
fn the_pictures_are_up_to_date() {
    let open =
        |screen: Screen| screen.open(run(&scenario("verify-then-retry", "late-commit")), None, Appearance::default());
    let title = "verify then retry under late-commit";
    let animation = svg::animation(&mut open(Screen::Run), (100, 34), None, title).expect("few instants");
    assert!(animation.len() < 128_000, "{} bytes", animation.len());
    let still = |mut app: App, size, title| svg::picture(&mut app, size, None, title);
    let pictures = [
        ("late-commit", animation),
        ("map", still(open(Screen::Map), SIZE, title)),
        ("game", still(held_request(), (100, 26), "You are the network")),
        ("summary", still(open(Screen::Summary), (100, 24), "The 16 runs")),
        ("what-if", still(what_if_list(), (120, 24), "Twelve questions about one run")),
        ("keys", still(different_keys(), (120, 40), "A reworded retry has a different key")),
        ("question", still(question_with_votes(), (100, 30), "A question with votes")),
        ("page-parts", parts_of_a_page()),
        ("run-parts", parts_of_the_run_screen()),
    ];
    for (name, right) in &pictures {
        let file = format!("{}/assets/pictures/{name}.svg", env!("CARGO_MANIFEST_DIR"));
        if std::env::var_os("RETRYSCOPE_REGENERATE").is_some() {
            std::fs::write(&file, right).expect("to write the picture");
        }
        let found = std::fs::read_to_string(&file).expect("the picture").replace("\r\n", "\n");
        assert!(found == *right, "{name} has changed: run .ci/regenerate pictures");
    }
}

#[test]
fn an_explicit_theme_disables_the_color_scheme_query() {
    let mut app = screen(&scenario("naive-retry", "lost-ack"), None);
    for theme in Theme::value_variants().iter().copied() {
        let svg = svg::picture(&mut app, SIZE, Some(theme), "a run");
        assert!(!svg.contains("prefers-color-scheme"), "{theme:?}");
    }
    assert!(svg::picture(&mut app, SIZE, None, "a run").contains("@media(prefers-color-scheme:light)"));
}
