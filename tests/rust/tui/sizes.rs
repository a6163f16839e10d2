//! Screens across sizes, themes and unusual names: no panic, overflow or broken border. `paint` checks the invariants.

use ratatui::buffer::Buffer;
use retryscope::model::task::{Args, Name};
use retryscope::model::text::{Text, width};
use retryscope::model::{Fault, Scenario, Strategy, TICK, Task, Time};
use retryscope_screen::app::App;
use retryscope_screen::frame::window::SIZE_MIN;
use retryscope_screen::theme::{Appearance, Theme};

use crate::support::effort;
use crate::tui::paint::{self, opened, paint, presets_and_cases, press, press_unchecked, sampled, text};
use crate::tui::stage::Stage;

/// The keys that open each screen from a run.
const SCREENS: [&str; 46] = [
    "3 4 C",
    "s g",
    "l n",
    "l g n",
    "l } } → 2 → n",
    "l End n",
    "Home",
    "?",
    "? →",
    "space",
    ".",
    "g",
    "g End",
    "m End",
    "d",
    "d ↓ ↓ ↓",
    "s",
    "s ?",
    "s z Z",
    "s p",
    "o",
    "o PgDn",
    "o Tab Tab",
    "w",
    "w ↓ ↓ ↓ Enter",
    "w ?",
    "x",
    "x Tab ↓",
    "x ↓ Home",
    "c",
    "c c ↓",
    "c c End",
    "c ?",
    "e",
    "e 2",
    "e 2 + → →",
    "e ?",
    "i",
    "i ?",
    "j",
    "j Enter",
    "j 2 Enter 2 Enter",
    "j Enter Enter 1 Enter",
    "j 6 Enter",
    "j 6 Enter Enter",
    "y",
];

/// Large sizes with extreme shapes.
const ODD: [(u16, u16); 8] = [(1, 200), (500, 3), (300, 100), (44, 200), (500, 16), (43, 100), (200, 15), (200, 60)];

/// Each size that the screens are designed for.
pub(crate) const SIZES: [(u16, u16); 5] = [SIZE_MIN, (60, 18), (80, 24), (120, 40), (200, 60)];

/// Each theme, and ASCII with colours and without.
pub(crate) const APPEARANCES: [Appearance; 7] = [
    Appearance { theme: Theme::Default, ascii: false, on_light: false },
    Appearance { theme: Theme::Default, ascii: true, on_light: true },
    Appearance { theme: Theme::Light, ascii: false, on_light: true },
    Appearance { theme: Theme::Dark, ascii: false, on_light: false },
    Appearance { theme: Theme::HighContrast, ascii: false, on_light: false },
    Appearance { theme: Theme::Mono, ascii: false, on_light: false },
    Appearance { theme: Theme::Mono, ascii: true, on_light: false },
];

fn seconds(app: &mut App, secs: u64) {
    app.set_clock(Time::from_ms(secs * 1_000));
}

/// Each screen is rendered at a different part of the sizes, in rotating themes.
#[test]
fn every_screen_renders_at_sampled_sizes_and_in_every_theme() {
    let sizes = (0..=60).flat_map(|columns| (0..=40).map(move |rows| (columns, rows)));
    let sizes: Vec<(u16, u16)> = sampled(sizes, 47).chain(sampled(ODD, 3)).collect();
    for (n, keys) in sampled(SCREENS.iter().enumerate(), 19) {
        let mut app = opened();
        app.set_terminal_size(paint::SIZE.into());
        seconds(&mut app, 37);
        for key in keys.split(' ') {
            press(&mut app, key);
            app.finish_tasks();
        }
        for (m, size) in sizes.iter().enumerate() {
            // Below the minimum, all screens show the same message.
            let small = size.0 < SIZE_MIN.0 || size.1 < SIZE_MIN.1;
            if (n + m).is_multiple_of(if small { SCREENS.len() } else { 10 }) {
                *app.appearance_mut() = APPEARANCES[m % APPEARANCES.len()];
                paint(&app, *size);
            }
        }
        for appearance in sampled(APPEARANCES.into_iter().cycle().skip(n).take(APPEARANCES.len()), 7) {
            *app.appearance_mut() = appearance;
            paint(&app, (80, 24));
        }
    }
}

/// Sizes and themes rotate.
#[test]
fn every_run_renders_at_and_after_each_event() {
    for (n, scenario) in sampled(presets_and_cases().enumerate(), 3) {
        let mut app = paint::open(&scenario, Appearance::default());
        let mut instants: Vec<Time> =
            app.trace().events().iter().flat_map(|event| [event.at, event.at + TICK]).collect();
        instants.dedup();
        for (m, at) in sampled(instants.into_iter().enumerate(), 8) {
            app.set_clock(at);
            for k in sampled([0, 2], 2) {
                *app.appearance_mut() = APPEARANCES[(n + m + k) % APPEARANCES.len()];
                paint(&app, SIZES[(n + m + k) % SIZES.len()]);
            }
        }
    }
}

/// The Compare screen shows the settings that distinguish the strategies.
#[test]
fn compare_shows_every_strategy_with_its_key_and_its_count_at_every_width() {
    let mut app = opened();
    let sizes = (60..=130).flat_map(|columns| [18, 24, 40].map(|rows| (columns, rows)));
    press(&mut app, "c");
    for size in sampled(sizes, 11) {
        let shown = text(&paint(&app, size));
        for part in ["1 naive", "2 verify", "3 new key", "4 pinned", "no key", "3A56", "CBA0", "✓ 1 charge"] {
            assert!(shown.contains(part), "{part}\n{shown}");
        }
        assert_eq!((shown.matches("8DAA").count(), shown.matches("× 2 charges").count()), (2, 3), "{shown}");
    }
}

/// A truncated time would be misread.
#[test]
fn a_countdown_is_never_truncated() {
    let file = r#"{"strategy": {"key": "none", "timeout": "30s", "backoff": "100s"}, "fault": "lost-ack"}"#;
    let mut app = paint::open(&Scenario::from_json(file).expect("a scenario"), Appearance::default());
    for (second, left) in [(12, "18 s"), (45, "85 s")] {
        seconds(&mut app, second);
        for columns in sampled(SIZE_MIN.0..=100, 4) {
            let stage = Stage::of(&app, (columns, 24));
            assert!(stage.agent().iter().any(|entry| entry.contains(left)), "{}", stage.screen);
        }
    }
}

#[test]
fn the_16_runs_have_whole_labels_at_the_smallest_size() {
    for scenario in Scenario::presets() {
        let stage = Stage::of(&paint::at_end(&scenario), (SIZE_MIN.0, 30));
        assert!(
            ![stage.agent(), stage.in_flight(), stage.ledger()].concat().concat().contains('…'),
            "{}",
            stage.screen
        );
    }
}

#[test]
fn text_that_runs_out_of_rows_ends_with_an_ellipsis() {
    let mut app = opened();
    press(&mut app, "o End");
    let shown = text(&paint(&app, SIZE_MIN));
    let last = shown.lines().rev().nth(1).expect("a row");
    assert!(last.ends_with('…'), "{shown}");
}

#[test]
fn a_small_terminal_shows_the_required_size() {
    let app = opened();
    for (columns, rows) in [(43, 16), (44, 15), (20, 5), (500, 3), (19, 200)] {
        let shown = text(&paint(&app, (columns, rows)));
        assert!(shown.starts_with(&format!("Too small: {columns}x{rows}.")), "{shown}");
        assert!(shown.contains("Needs 44x16.") && shown.contains("q quits."), "{shown}");
    }
    assert!(!text(&paint(&app, SIZE_MIN)).contains("Too small"));
}

/// A run that uses this text for every name.
fn named(name: &str) -> App {
    let strategy = Strategy { name: Text::new(name), ..Strategy::presets()[1].clone() };
    let fault = Fault { name: Text::new(name), ..Fault::presets()[2].clone() };
    let args = [("customer", name.into()), ("amountCents", 4_900.into())];
    let args = Args::new(args.map(|(key, value)| (key.to_owned(), value)).into_iter().collect()).expect("arguments");
    // A task's name has a length limit, which applies after escaping.
    let short: String = Text::new(if name.is_empty() { "x" } else { name }).chars().take(Name::LONGEST).collect();
    let task = Task { id: Name::new(&short).unwrap(), tool: Name::new(&short).unwrap(), args, effect: None };
    let scenario = Scenario { name: Text::new(name), task, ..Scenario::new(strategy, fault) };
    paint::open(&scenario, Appearance::default())
}

fn hostile() -> Vec<String> {
    let long = |text: &str| text.repeat(10_000 / text.chars().count());
    vec![
        String::new(),
        " ".to_owned(),
        "\u{1b}[2J\u{1b}[31mred\u{7}\u{9b}1m".to_owned(),
        "a\r\nb\tc\u{8}\u{8}\u{85}\u{2028}".to_owned(),
        "\u{202e}abc\u{2066}def\u{200f}\u{61c}".to_owned(),
        "\u{200b}\u{200d}\u{2060}\u{feff}\u{ad}".to_owned(),
        format!("Z{}", "\u{300}\u{316}".repeat(50)),
        "東京都千代田区永田町一丁目七番一号".to_owned(),
        "👩‍👩‍👧‍👦🇩🇪👍🏽☕️1️⃣ﷺ꧅".to_owned(),
        "नमस्ते שלום مرحبا กำ".to_owned(),
        long("x"),
        long("word "),
        long("界"),
        long("👩‍👩‍👧‍👦"),
        long("│─┬┴"),
    ]
}

/// The positions of the verdict glyphs in the summary.
fn verdicts(buffer: &Buffer) -> Vec<(u16, u16)> {
    let cells = (0..buffer.area.height).flat_map(|y| (0..buffer.area.width).map(move |x| (x, y)));
    cells.filter(|at| ["✓", "×"].contains(&buffer[*at].symbol())).collect()
}

#[test]
fn no_name_breaks_a_border() {
    let mut plain = named("mine");
    press(&mut plain, "s");
    for (n, name) in sampled(hostile().iter().enumerate(), 4) {
        let mut app = named(name);
        let moments = [0, 2, 37, 39, 90, 92].into_iter().flat_map(|secs| SIZES.map(|size| (secs, size)));
        for (secs, size) in sampled(moments.cycle().skip(n).take(30), 17) {
            seconds(&mut app, secs);
            let drawn = paint(&app, size);
            Stage::on(&drawn).assert_borders_intact(&drawn);
        }
        press(&mut app, "s");
        for size in sampled([(80, 24), SIZE_MIN, (60, 18), (120, 40)], 4) {
            let drawn = paint(&app, size);
            let right = paint(&plain, size);
            assert_eq!(verdicts(&drawn), verdicts(&right), "named {:?}\n{}", cut(name), text(&drawn));
        }
    }
}

#[test]
fn every_name_is_on_every_screen_that_shows_a_plain_name() {
    // A name may be cut or escaped, so it is recognised by its start.
    const START: &str = "Zq";
    let shown = |name: &str, keys: &str, size| {
        let mut app = named(name);
        seconds(&mut app, 37);
        press_unchecked(&mut app, keys);
        text(&paint(&app, size))
    };

    let mut screens_with_name = 0;
    for (n, name) in sampled(hostile().iter().enumerate(), 9) {
        for (m, keys) in sampled(SCREENS.iter().enumerate().cycle().skip(n).take(SCREENS.len()), 15) {
            let size = SIZES[(n + m) % SIZES.len()];
            // `paint` checks the screen, also for a name that is empty or invisible.
            shown(name, keys, size);
            // A title leaves out a name that does not fit, so the plain name is just as wide.
            let plain = START.to_owned() + &"x".repeat(width(&Text::new(name)));
            if shown(&plain, keys, size).contains(START) {
                let screen = shown(&format!("{START}{name}"), keys, size);
                assert!(screen.contains(START), "{:?} after {keys}\n{screen}", cut(name));
                screens_with_name += 1;
            }
        }
    }
    assert!(screens_with_name >= effort::either(10, 2), "{screens_with_name}");
}

fn cut(name: &str) -> String {
    name.chars().take(30).collect()
}
