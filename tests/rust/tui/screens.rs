//! Snapshots of each fault at its key moment, at three sizes, with styles.
//!
//! Read a changed snapshot before accepting it, with `cargo insta review` or by comparing the `.snap.new` file.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use ratatui::buffer::{Buffer, Cell};
use ratatui::layout::Size;
use ratatui::style::{Color, Modifier};
use retryscope::model::{Scenario, Time};
use retryscope_screen::app::App;
use retryscope_screen::theme::rgb::rgb;
use retryscope_screen::theme::{Appearance, Theme};

use crate::tui::paint::{app, contrast, find, open, paint, press, sampled, screen, text};

/// Small, standard and large.
pub(crate) const SIZES: [(u16, u16); 3] = [(60, 18), (80, 24), (120, 40)];

/// The key moment of each fault: strategy, fault, second.
const KEY_MOMENTS: [(&str, &str, u64); 4] = [
    // The response is in flight.
    ("naive-retry", "none", 3),
    // The second attempt charges again, and the agent cannot know.
    ("naive-retry", "lost-ack", 33),
    // The lookup has found nothing, and the late request is still on its way.
    ("verify-then-retry", "late-commit", 37),
    // The copy arrives and is deduplicated.
    ("pinned-intent-key", "redelivery", 3),
];

fn at(strategy: &str, fault: &str, second: u64, theme: Theme) -> App {
    let mut app = app(strategy, fault, Appearance { theme, ..Appearance::default() });
    app.set_clock(Time::from_ms(second * 1_000));
    app
}

/// The text, a map with one letter per style, and its legend. A dot is plain text and a space is empty.
fn with_styles(buffer: &Buffer, appearance: Appearance) -> String {
    let ground = appearance.background();
    let fg = ground.fg.unwrap_or(Color::Reset);
    let bg = ground.bg.unwrap_or(Color::Reset);
    let mut legend: Vec<String> = Vec::new();
    let mut map = String::new();
    for y in 0..buffer.area.height {
        let letters: String = (0..buffer.area.width).map(|x| letter(&buffer[(x, y)], (fg, bg), &mut legend)).collect();
        writeln!(map, "{}", letters.trim_end()).expect("a string");
    }
    let mut page = format!("{}\n\n{map}\nground: {fg:?} on {bg:?}\n", text(buffer));
    for (letter, style) in ('a'..).zip(&legend) {
        writeln!(page, "{letter} {style}").expect("a string");
    }
    page
}

fn letter(cell: &Cell, ground: (Color, Color), legend: &mut Vec<String>) -> char {
    let shows = Modifier::REVERSED | Modifier::UNDERLINED;
    if cell.symbol().trim().is_empty() && cell.bg == ground.1 && !cell.modifier.intersects(shows) {
        return ' ';
    }
    if (cell.fg, cell.bg) == ground && cell.modifier.is_empty() {
        return '.';
    }
    let mut style = String::new();
    if cell.fg != ground.0 {
        write!(style, "{:?} ", cell.fg).expect("a string");
    }
    if cell.bg != ground.1 {
        write!(style, "on {:?} ", cell.bg).expect("a string");
    }
    write!(style, "{}", cell.modifier.iter_names().map(|(name, _)| name).collect::<Vec<_>>().join(" "))
        .expect("a string");
    let style = style.trim().to_lowercase();
    let index = legend.iter().position(|known| *known == style).unwrap_or_else(|| {
        legend.push(style);
        legend.len() - 1
    });
    ('a'..).nth(index).expect("fewer styles than letters")
}

#[test]
fn each_fault_at_its_key_moment() {
    for (strategy, fault, second) in KEY_MOMENTS {
        let app = at(strategy, fault, second, Theme::Light);
        for (columns, rows) in SIZES {
            let name = format!("{fault}-{second}s-{columns}x{rows}-light");
            insta::assert_snapshot!(name, with_styles(&paint(&app, (columns, rows)), app.appearance()));
        }
    }
}

#[test]
fn the_monochrome_theme_uses_bold_and_reverse() {
    let app = at("verify-then-retry", "late-commit", 90, Theme::Mono);
    insta::assert_snapshot!("late-commit-90s-80x24-mono", with_styles(&paint(&app, (80, 24)), app.appearance()));
}

/// WCAG 2 requires a contrast of 4.5 for text.
#[test]
fn the_status_band_is_filled_and_legible() {
    for theme in [Theme::Light, Theme::Dark, Theme::HighContrast] {
        let buffer = paint(&at("naive-retry", "lost-ack", 35, theme), (80, 24));
        let [report, ledger] = ["Reported: completed", "2 charges"].map(|status| find(&text(&buffer), status));
        assert_eq!(report.y, ledger.y);
        assert!(buffer[report].modifier.contains(Modifier::REVERSED));
        assert_eq!(rgb(buffer[ledger].bg).unwrap().to_string(), "#d70000");
        for cell in [&buffer[report], &buffer[ledger]] {
            assert!(cell.modifier.contains(Modifier::BOLD));
            assert!(contrast(rgb(cell.fg).unwrap(), rgb(cell.bg).unwrap()) >= 4.5, "{theme:?}");
        }
    }
}

#[test]
fn the_late_commit_from_start_to_end() {
    for second in [0, 39, 92] {
        let app = at("verify-then-retry", "late-commit", second, Theme::Default);
        insta::assert_snapshot!(format!("late-commit-{second}s-80x24"), screen(&app));
    }
}

#[test]
fn in_ascii() {
    let mut app = at("verify-then-retry", "late-commit", 37, Theme::Default);
    app.appearance_mut().ascii = true;
    insta::assert_snapshot!("late-commit-37s-80x24-ascii", screen(&app));
    // This text is shared with the command line and does not come from the theme.
    let mut app = crate::tui::paint::app("exponential-backoff", "none", app.appearance());
    press(&mut app, "d");
    assert!(crate::tui::paint::words(&screen(&app)).contains("x2 up to"));
}

#[test]
fn the_summary_and_the_help() {
    let mut app = at("verify-then-retry", "late-commit", 37, Theme::Default);
    for (columns, rows) in SIZES {
        press(&mut app, "?");
        insta::assert_snapshot!(format!("help-{columns}x{rows}"), text(&paint(&app, (columns, rows))));
        press(&mut app, "Esc s");
        insta::assert_snapshot!(format!("summary-{columns}x{rows}"), text(&paint(&app, (columns, rows))));
        press(&mut app, "Esc");
    }
}

/// An email scenario never mentions payments.
#[test]
fn every_screen_uses_the_effect_noun_of_the_scenario() {
    let email = Scenario::from_json(include_str!("../../../assets/scenario-email.json")).expect("a scenario");
    let mut wrong = BTreeSet::new();
    let at_an_instant = ["g d", "? →", "s g", "w ↓", "x Enter", "c f", "i"];
    let moments = ["] ] ]", "End"].into_iter();
    let stories = moments.flat_map(|moment| at_an_instant.map(|keys| format!("{moment} {keys}")));
    for keys in
        sampled(stories.chain(["e Tab Tab Tab", "y = Enter Enter", "y ↓ ↓ ↓ ↓ → = Enter"].map(str::to_owned)), 9)
    {
        let mut app = open(&email, Appearance::default());
        app.set_terminal_size(Size::new(160, 60));
        for name in keys.split_whitespace() {
            press(&mut app, name);
            app.finish_tasks();
            let shown = text(&paint(&app, (160, 60)));
            let of_money = |line: &&str| {
                ["charg", "pays", "paid", "customer", "amount"].iter().any(|word| line.to_lowercase().contains(word))
            };
            wrong.extend(shown.lines().filter(of_money).map(|line| format!("{keys} at {name}: {}", line.trim())));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}
