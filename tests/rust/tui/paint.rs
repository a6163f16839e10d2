//! Helpers that press keys by name and render to a buffer.

use std::ops::Range;
use std::sync::LazyLock;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::backend::TestBackend;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Color;
use ratatui::{Frame, Terminal, TerminalOptions, Viewport};
use retryscope::model::spec::RunSpec;
use retryscope::model::text::width;
use retryscope::model::{Fault, Scenario, Strategy, Time, gallery};
use retryscope_screen::app::App;
use retryscope_screen::app::draw;
use retryscope_screen::keys::Action;
use retryscope_screen::keys::ControlFlow;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::runs::clock::Player;
use retryscope_screen::theme::rgb::{Rgb, rgb};
use retryscope_screen::theme::{Appearance, Theme};

pub(crate) use crate::support::effort::sampled;

/// Opens the run of a preset strategy and fault, as `--strategy` and `--fault` do.
pub(crate) fn app(strategy: &str, fault: &str, appearance: Appearance) -> App {
    let strategy = Strategy::preset(strategy).expect("a strategy");
    let fault = Fault::preset(fault).expect("a fault");
    let run = RunSpec::from_scenario(Scenario::new(strategy.clone(), fault)).with_strategy_adding_record(&strategy);
    if run.is_bare_scenario() {
        let scenario = run.base_scenario();
        return open(scenario, appearance);
    }
    App::showing(run.simulate().expect("a short run"), built_in_lesson(), appearance)
}

/// Opens verify then retry under a late commit.
pub(crate) fn opened() -> App {
    app("verify-then-retry", "late-commit", Appearance::default())
}

/// Opens a scenario.
pub(crate) fn open(scenario: &Scenario, appearance: Appearance) -> App {
    App::new(scenario, built_in_lesson(), appearance).expect("a short run")
}

/// Opens a run that may have a record, a hash or circumstances.
pub(crate) fn open_spec(spec: &RunSpec) -> App {
    App::showing(spec.simulate().expect("a short run"), built_in_lesson(), Appearance::default())
}

/// Opens the run of a scenario file.
pub(crate) fn open_file(text: &str) -> App {
    open_spec(&RunSpec::from_json(text).expect("a scenario"))
}

pub(crate) fn built_in_lesson() -> LessonState {
    // Parsed once, because the tests create thousands of apps.
    static LESSON: LazyLock<LessonState> = LazyLock::new(LessonState::built_in);
    LESSON.clone()
}

/// The 16 runs and the incidents.
pub(crate) fn presets_and_cases() -> impl Iterator<Item = Scenario> {
    Scenario::presets().chain(gallery::cases().map(|(_, case)| case))
}

/// A built-in case, by the name of its file without the number: `plain-retry` is `03-plain-retry.json`.
pub(crate) fn case(name: &str) -> Scenario {
    gallery::cases().find(|(file, _)| file.split_once('-').is_some_and(|(_, rest)| rest == name)).expect("a case").1
}

pub(crate) fn at_end(scenario: &Scenario) -> App {
    let mut app = open(scenario, Appearance::default());
    app.set_clock(app.end_of_run());
    app
}

pub(crate) fn open_at(strategy: &str, fault: &str, secs: u64) -> App {
    let mut app = app(strategy, fault, Appearance::default());
    app.set_clock(Time::from_ms(secs * 1_000));
    app
}

pub(crate) fn secs(app: &App) -> u64 {
    app.clock_time().as_ms() / 1_000
}

/// Presses space-separated keys and returns the control flow of the last. Fails on a key that does nothing.
#[track_caller]
pub(crate) fn press(app: &mut App, names: &str) -> ControlFlow {
    press_expecting(app, names, true)
}

/// Presses keys that must do nothing, except perhaps show a message.
#[track_caller]
pub(crate) fn press_in_vain(app: &mut App, names: &str) {
    press_expecting(app, names, false);
}

/// Presses keys whether or not they do anything. This is for tests that try every key, or that measure one.
pub(crate) fn press_unchecked(app: &mut App, names: &str) -> ControlFlow {
    names.split_whitespace().fold(ControlFlow::Continue, |_, name| app.key(key(name)))
}

#[track_caller]
fn press_expecting(app: &mut App, names: &str, expects_effect: bool) -> ControlFlow {
    let mut flow = ControlFlow::Continue;
    let mut before = Observation::of(app);
    for (name, number) in names.split_whitespace().zip(1..) {
        let had_message = app.status_message().is_some();
        flow = app.key(key(name));
        let after = Observation::of(app);
        let has_effect =
            flow != ControlFlow::Continue || after != before || (expects_effect && name == "Esc" && had_message);
        let problem = if has_effect { "has an effect" } else { "does nothing" };
        assert!(has_effect == expects_effect, "{name}, key {number} of {names:?}, {problem}\n{}", screen(app));
        before = after;
    }
    flow
}

/// What a key can change. Status messages are left out, because a refused key shows one too. That stops the timer of a
/// brief message, so a test of that timer needs [`press_unchecked`].
#[derive(PartialEq)]
struct Observation {
    clock: Time,
    player: Player,
    screen: Buffer,
}

impl Observation {
    fn of(app: &mut App) -> Self {
        let message = app.status_message().cloned();
        app.clear_message();
        let screen = render(app, SIZE);
        if let Some(message) = message {
            app.show_message(message);
        }
        Self { clock: app.clock_time(), player: app.player(), screen }
    }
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
pub(crate) fn paint(app: &App, size: (u16, u16)) -> Buffer {
    let buffer = render(app, size);
    assert_sound(&buffer, app.appearance());
    buffer
}

fn render(app: &App, size: (u16, u16)) -> Buffer {
    drawn(size, |frame| draw::draw(frame, app))
}

pub(crate) fn drawn((columns, rows): (u16, u16), draw: impl FnOnce(&mut Frame<'_>)) -> Buffer {
    // Only the frame's buffer is used, so the backend can be empty.
    let viewport = Viewport::Fixed(Rect::new(0, 0, columns, rows));
    let mut terminal = Terminal::with_options(TestBackend::new(0, 0), TerminalOptions { viewport }).expect("a buffer");
    draw(&mut terminal.get_frame());
    std::mem::take(terminal.current_buffer_mut())
}

/// The borders of the dark and the light theme. WCAG asks a contrast of 3 for lines.
const BORDER_COLOURS: [Color; 2] = [Color::Indexed(242), Color::Indexed(245)];

/// Checks for control characters, overflow at the right edge, overlapping characters, and violations of the theme.
fn assert_sound(buffer: &Buffer, appearance: Appearance) {
    let mut colours = None;
    let mut covered = 0;
    for (n, cell) in buffer.content.iter().enumerate() {
        let symbol = cell.symbol();
        if covered > 0 {
            assert_eq!(symbol, " ", "under a wide character at {:?}\n{}", buffer.pos_of(n), text(buffer));
            covered -= 1;
            continue;
        }
        if !matches!(symbol.as_bytes(), [b' '..=b'~']) {
            let (x, y) = buffer.pos_of(n);
            assert!(!symbol.contains(char::is_control), "{symbol:?} at {x},{y}");
            covered = width(symbol).saturating_sub(1);
            assert!(usize::from(x) + covered < usize::from(buffer.area.width), "{symbol:?} at {x},{y}");
            assert!(!appearance.ascii || symbol.is_ascii(), "{symbol:?} at {x},{y}\n{}", text(buffer));
        }
        if colours == Some((cell.fg, cell.bg)) {
            continue;
        }
        let (fg, bg) = (cell.fg, cell.bg);
        // A QR code has to be black on white, or it does not scan.
        let is_qr_code = [fg, bg].iter().all(|colour| matches!(colour, Color::Indexed(16 | 231)));
        let is_plain = (fg, bg) == (Color::Reset, Color::Reset);
        assert!(appearance.theme != Theme::Mono || is_plain || is_qr_code, "{}", text(buffer));
        let is_painted = appearance.background().bg.is_some();
        assert!(!is_painted || bg != Color::Reset, "{:?}\n{}", appearance.theme, text(buffer));
        // A block shows colours, not text.
        if !["▀", "█"].contains(&symbol) && !is_top_margin_of_chip(buffer, n) {
            let least = rgb(fg).zip(rgb(bg)).map_or(f64::MAX, |(text, ground)| contrast(text, ground));
            let is_border = BORDER_COLOURS.contains(&fg) && !symbol.contains(char::is_alphanumeric);
            let needed = if is_border { 3.0 } else { 4.5 };
            assert!(!is_painted || least >= needed, "{:?}: {fg} on {bg}: {least}", appearance.theme);
            colours = (!is_border).then_some((fg, bg));
        }
    }
}

/// Whether a cell is a half block that continues the background of the chip below it. That colour only has to contrast
/// with the chip's own text.
fn is_top_margin_of_chip(buffer: &Buffer, index: usize) -> bool {
    let cell = &buffer.content[index];
    let below = buffer.content.get(index + usize::from(buffer.area.width));
    cell.symbol() == "▄" && below.is_some_and(|chip| chip.bg == cell.fg && !["▀", "▄"].contains(&chip.symbol()))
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
    let mut text = part_of_row(buffer, y, 0..buffer.area.width);
    text.truncate(text.trim_end().len());
    text
}

pub(crate) fn part_of_row(buffer: &Buffer, y: u16, columns: Range<u16>) -> String {
    let cells = &buffer.content[usize::from(y) * usize::from(buffer.area.width)..];
    let mut text = String::with_capacity(columns.len());
    let mut x = usize::from(columns.start);
    while x < usize::from(columns.end) {
        let symbol = cells[x].symbol();
        text.push_str(symbol);
        x += if symbol.len() == 1 { 1 } else { width(symbol).max(1) };
    }
    text
}

/// The standard terminal size.
pub(crate) const SIZE: (u16, u16) = (80, 24);

/// The text of the screen at the standard size.
pub(crate) fn screen(app: &App) -> String {
    text(&paint(app, SIZE))
}

/// All rows.
/// The strategy and the fault that the run screen's selectors mark, such as `naive retry × lost-ack`.
pub(crate) fn selected_run(app: &App) -> String {
    let screen = screen(app);
    let marked = screen.lines().filter_map(|row| Some(row.split_once('[')?.1.split_once(']')?.0));
    let names = marked.take(2).map(|name| name.trim_start_matches(|c: char| c.is_ascii_digit()).trim_start());
    names.collect::<Vec<_>>().join(" × ")
}

pub(crate) fn text(buffer: &Buffer) -> String {
    let rows: Vec<String> = (0..buffer.area.height).map(|y| row(buffer, y)).collect();
    rows.join("\n")
}

/// The position of the first occurrence of `needle` in a screen's text.
pub(crate) fn find(screen: &str, needle: &str) -> Position {
    let in_row = |(line, y): (&str, u16)| Some(Position::new(width(&line[..line.find(needle)?]).try_into().ok()?, y));
    screen.lines().zip(0..).find_map(in_row).unwrap_or_else(|| panic!("no {needle:?} in\n{screen}"))
}

/// Normalizes whitespace, so that text matches across line breaks.
pub(crate) fn words(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Ends the animation of a lesson's page, unless a popup hides that page.
fn finish_page(app: &mut App) {
    if app.is_page_unfinished() && !app.has_popup() {
        app.finish_playback();
    }
}

/// Ends the page's animation, and presses a key that is not bound, so that the app tells a room what it now shows.
pub(crate) fn skip_animation(app: &mut App) {
    finish_page(app);
    app.key(KeyCode::Insert.into());
}

/// Performs an action without its key. No animation is left to skip, so `PageForward` always turns the page.
pub(crate) fn act(app: &mut App, action: Action) -> ControlFlow {
    if action == Action::PageForward {
        finish_page(app);
    }
    let flow = app.perform(action);
    if matches!(action, Action::Chapter(_)) {
        finish_page(app);
    }
    flow
}
