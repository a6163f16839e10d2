//! Helpers that press keys by name and render to a buffer.

use std::sync::LazyLock;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::backend::TestBackend;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Color;
use ratatui::{Terminal, TerminalOptions, Viewport};
use retryscope::lesson::Lesson;
use retryscope::model::text::width;
use retryscope::model::{Fault, Scenario, Strategy, Time, gallery};
use retryscope::tui::app::App;
use retryscope::tui::lesson::LessonState;
use retryscope::tui::theme::rgb::{Rgb, rgb};
use retryscope::tui::theme::{Appearance, Theme};
use retryscope::tui::{ControlFlow, view};

/// Opens the run of a preset strategy and fault.
pub(crate) fn app(strategy: &str, fault: &str, appearance: Appearance) -> App {
    let strategy = Strategy::preset(strategy).expect("a strategy");
    let fault = Fault::preset(fault).expect("a fault");
    open(&Scenario::new(strategy, fault), appearance)
}

/// Opens verify then retry under a late commit.
pub(crate) fn opened() -> App {
    app("verify-then-retry", "late-commit", Appearance::default())
}

/// Opens a scenario.
pub(crate) fn open(scenario: &Scenario, appearance: Appearance) -> App {
    // Parsed once, because the tests create thousands of apps.
    static LESSON: LazyLock<Lesson> = LazyLock::new(Lesson::built_in);
    App::new(scenario, LessonState::new(LESSON.clone()), appearance).expect("a short run")
}

pub(crate) fn case(number: &str) -> Scenario {
    gallery::cases().find(|(name, _)| name.starts_with(number)).expect("a case").1
}

pub(crate) fn at_end(scenario: &Scenario) -> App {
    let mut app = open(scenario, Appearance::default());
    press(&mut app, "End");
    app
}

pub(crate) fn open_at(strategy: &str, fault: &str, secs: u64) -> App {
    let mut app = app(strategy, fault, Appearance::default());
    app.set_clock(Time::from_ms(secs * 1_000));
    app
}

pub(crate) fn secs(app: &App) -> u64 {
    app.at().as_ms() / 1_000
}

/// Presses space-separated keys and returns the control flow of the last.
pub(crate) fn press(app: &mut App, names: &str) -> ControlFlow {
    names.split_whitespace().fold(ControlFlow::Continue, |_, name| app.key(key(name)))
}

pub(crate) fn key(name: &str) -> KeyEvent {
    if let Some(letter) = name.strip_prefix("Ctrl-") {
        return KeyEvent::new(KeyCode::Char(char_of(&letter.to_lowercase())), KeyModifiers::CONTROL);
    }
    let code = match name {
        "→" => KeyCode::Right,
        "←" => KeyCode::Left,
        "↑" => KeyCode::Up,
        "↓" => KeyCode::Down,
        "PgUp" => KeyCode::PageUp,
        "PgDn" => KeyCode::PageDown,
        "Home" => KeyCode::Home,
        "End" => KeyCode::End,
        "Enter" => KeyCode::Enter,
        "Esc" => KeyCode::Esc,
        "Tab" => KeyCode::Tab,
        "BackTab" => KeyCode::BackTab,
        "Del" => KeyCode::Delete,
        "Back" => KeyCode::Backspace,
        "space" => KeyCode::Char(' '),
        name => match name.strip_prefix('F').map(str::parse) {
            Some(Ok(n)) => KeyCode::F(n),
            _ => KeyCode::Char(char_of(name)),
        },
    };
    KeyEvent::new(code, KeyModifiers::NONE)
}

fn char_of(name: &str) -> char {
    name.parse().unwrap_or_else(|_| panic!("no key is called {name}"))
}

/// Renders the app and checks the invariants of every screen.
pub(crate) fn paint(app: &App, (columns, rows): (u16, u16)) -> Buffer {
    // Only the frame's buffer is used, so the backend can be empty.
    let viewport = Viewport::Fixed(Rect::new(0, 0, columns, rows));
    let mut terminal = Terminal::with_options(TestBackend::new(0, 0), TerminalOptions { viewport }).expect("a buffer");
    view::draw(&mut terminal.get_frame(), app);
    let buffer = std::mem::take(terminal.current_buffer_mut());
    assert_sound(&buffer, app.look);
    buffer
}

/// Checks for control characters, overflow at the right edge, and violations of the theme.
fn assert_sound(buffer: &Buffer, appearance: Appearance) {
    let painted = appearance.background().bg.is_some();
    for (n, cell) in buffer.content.iter().enumerate() {
        let symbol = cell.symbol();
        if !matches!(symbol.as_bytes(), [b' '..=b'~']) {
            let (x, y) = buffer.pos_of(n);
            assert!(!symbol.contains(char::is_control), "{symbol:?} at {x},{y}");
            assert!(usize::from(x) + width(symbol) <= usize::from(buffer.area.width), "{symbol:?} at {x},{y}");
            assert!(!appearance.ascii || symbol.is_ascii(), "{symbol:?} at {x},{y}\n{}", text(buffer));
        }
        assert!(
            appearance.theme != Theme::Mono || (cell.fg, cell.bg) == (Color::Reset, Color::Reset),
            "{}",
            text(buffer)
        );
        assert!(!painted || cell.bg != Color::Reset, "{:?}\n{}", appearance.theme, text(buffer));
    }
    // A half block shows two colours, not text.
    let cells = buffer.content.iter().filter(|cell| cell.symbol() != "▀");
    let mut colours: Vec<_> = cells.map(|cell| (cell.fg, cell.bg)).collect();
    colours.dedup();
    for (fg, bg) in colours {
        let least = rgb(fg).zip(rgb(bg)).map_or(f64::MAX, |(text, ground)| contrast(text, ground));
        assert!(!painted || least >= 4.5, "{:?}: {fg} on {bg}: {least}", appearance.theme);
    }
}

/// The WCAG 2 contrast ratio. Text needs 4.5.
pub(crate) fn contrast(one: Rgb, other: Rgb) -> f64 {
    let [one, other] = [one, other].map(|Rgb(parts)| {
        let [r, g, b] = parts
            .map(|part| f64::from(part) / 255.0)
            .map(|part| if part <= 0.040_45 { part / 12.92 } else { ((part + 0.055) / 1.055).powf(2.4) });
        0.2126 * r + 0.7152 * g + 0.0722 * b + 0.05
    });
    one.max(other) / one.min(other)
}

/// A row's text without trailing spaces.
pub(crate) fn row(buffer: &Buffer, y: u16) -> String {
    let mut text = String::new();
    let mut x = 0;
    while x < buffer.area.width {
        let symbol = buffer[(x, y)].symbol();
        text.push_str(symbol);
        x += u16::try_from(width(symbol)).unwrap_or(1).max(1);
    }
    text.truncate(text.trim_end().len());
    text
}

/// The standard terminal size.
pub(crate) const SIZE: (u16, u16) = (80, 24);

/// The text of the screen at the standard size.
pub(crate) fn screen(app: &App) -> String {
    text(&paint(app, SIZE))
}

/// All rows.
pub(crate) fn text(buffer: &Buffer) -> String {
    let rows: Vec<String> = (0..buffer.area.height).map(|y| row(buffer, y)).collect();
    rows.join("\n")
}

/// The position of the first occurrence of `needle` in a screen's text.
pub(crate) fn find(screen: &str, needle: &str) -> Position {
    let in_row = |(line, y): (&str, u16)| Some(Position::new(width(&line[..line.find(needle)?]).try_into().ok()?, y));
    screen.lines().zip(0..).find_map(in_row).unwrap_or_else(|| panic!("no {needle:?} in\n{screen}"))
}

/// The rows inside the pane with this title.
pub(crate) fn pane(buffer: &Buffer, title: &str) -> Vec<String> {
    let corner = find(&text(buffer), &format!("╭ {title}"));
    let columns = (corner.x + 1..buffer.area.width).take_while(|x| buffer[(*x, corner.y)].symbol() != "╮");
    let rows = (corner.y + 1..buffer.area.height).take_while(|y| buffer[(corner.x, *y)].symbol() == "│");
    rows.map(|y| columns.clone().map(|x| buffer[(x, y)].symbol()).collect::<String>().trim_end().to_owned()).collect()
}
