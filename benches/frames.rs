//! The cost of rendering and encoding one frame, at three sizes. The budget is 1 ms.
//!
//! It ends with the cost of each key in a long run; `cargo bench --bench frames -- keys` prints only that.

#[path = "frames/keys.rs"]
mod keys;

use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use divan::Bencher;
use ratatui::layout::Size;
use retryscope::model::strategy::Attempts;
use retryscope::model::{Fault, Scenario, SimDuration, Strategy, Time};
use retryscope::trace::{Snapshot, Trace};
use retryscope_screen::app::draw;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::keys::Action;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::runs::pace::Pace;
use retryscope_screen::runs::schedule::{FRAME_INTERVAL, PlaybackRange, PlaybackSchedule};
use retryscope_screen::theme::Appearance;
use retryscope_screen::widgets::picture::Canvas;

#[global_allocator]
static ALLOCATIONS: divan::AllocProfiler = divan::AllocProfiler::system();

const SIZES: [(u16, u16); 3] = [(80, 24), (120, 40), (200, 60)];

fn main() {
    let filters: Vec<String> = std::env::args().skip(1).filter(|argument| !argument.starts_with('-')).collect();
    divan::main();
    if filters.is_empty() || filters.iter().any(|filter| filter == "keys") {
        keys::report();
    }
}

/// Verify then retry under a late commit, at 00:37.
fn app() -> App {
    let strategy = Strategy::preset("verify-then-retry").expect("a preset");
    let fault = Fault::preset("late-commit").expect("a preset");
    let mut app =
        App::new(&Scenario::new(strategy, fault), LessonState::built_in(), Appearance::default()).expect("a short run");
    app.set_clock(Time::from_ms(37_000));
    app
}

fn draw(bencher: Bencher, app: &App, size: (u16, u16)) {
    let mut canvas = Canvas::new(size);
    bencher.bench_local(|| canvas.update(|frame| draw::draw(frame, app)));
}

/// The run screen.
#[divan::bench(args = SIZES)]
fn run(bencher: Bencher, size: (u16, u16)) {
    draw(bencher, &app(), size);
}

/// The first page of the lesson's sixth chapter.
#[divan::bench(args = SIZES)]
fn lesson(bencher: Bencher, size: (u16, u16)) {
    let mut app = App::with_lesson(LessonState::built_in(), Appearance::default()).expect("short runs");
    press(&mut app, "]]]]]");
    draw(bencher, &app, size);
}

/// A run whose attempts all time out and all commit, half way through. A file allows up to 1,000.
fn timing_out(attempts: u32) -> App {
    let mut strategy = Strategy::preset("naive-retry").expect("a preset");
    strategy.max_attempts = Attempts::new(attempts);
    strategy.timeout = SimDuration::secs(1);
    let mut app = App::new(
        &Scenario::new(strategy, Fault::preset("none").expect("a preset")),
        LessonState::built_in(),
        Appearance::default(),
    )
    .expect("a run below the cap");
    app.set_clock(Time::from_ms(app.trace().end().as_ms() / 2 + 500));
    app
}

fn press(app: &mut App, keys: &str) {
    for key in keys.chars() {
        let code = match key {
            '>' => KeyCode::Right,
            'v' => KeyCode::Down,
            '\t' => KeyCode::Tab,
            '\n' => KeyCode::Enter,
            key => KeyCode::Char(key),
        };
        app.key(KeyEvent::new(code, KeyModifiers::NONE));
    }
}

/// The run screen of the longest run.
#[divan::bench(args = SIZES)]
fn longest(bencher: Bencher, size: (u16, u16)) {
    draw(bencher, &timing_out(1_000), size);
}

/// One move of a game and the next frame. The levels have a held message, two agents, and a win with its fix.
#[divan::bench(args = [("jv\n", "2"), ("j9vvvv\n7", "2"), ("j\n\n1", "\n")])]
fn game_move(bencher: Bencher, (opening, key): (&str, &str)) {
    let mut canvas = Canvas::new((120, 40));
    let mut app = app();
    press(&mut app, opening);
    bencher.bench_local(|| {
        press(&mut app, key);
        canvas.update(|frame| draw::draw(frame, &app));
        press(&mut app, "u");
    });
}

/// The summary.
#[divan::bench(args = SIZES)]
fn summary(bencher: Bencher, size: (u16, u16)) {
    let mut app = app();
    app.perform(Action::Summary);
    draw(bencher, &app, size);
}

/// Draws the frames of a schedule in a loop, at 120x40.
fn play(bencher: Bencher, app: &mut App, schedule: &PlaybackSchedule) {
    let mut canvas = Canvas::new((120, 40));
    let mut played = Duration::ZERO;
    bencher.bench_local(|| {
        played = if played + FRAME_INTERVAL < schedule.duration() { played + FRAME_INTERVAL } else { Duration::ZERO };
        app.show_position(Some(schedule.position(played)));
        canvas.update(|frame| draw::draw(frame, app))
    });
}

fn first_page_with(is_wanted: impl Fn(&App) -> bool) -> App {
    let mut app = App::with_lesson(LessonState::built_in(), Appearance::default()).expect("short runs");
    while !is_wanted(&app) {
        assert!(app.turn_page(), "the lesson has no such page");
    }
    app
}

/// A frame of the run screen during playback.
#[divan::bench(sample_count = 1_000)]
fn playback_run(bencher: Bencher) {
    let mut app = app();
    let schedule =
        PlaybackSchedule::new(&[app.trace()], Pace::RUN, PlaybackRange::between(Time::ZERO, app.trace().end()));
    play(bencher, &mut app, &schedule);
}

/// A frame of a lesson page that plays a run.
#[divan::bench(sample_count = 1_000)]
fn playback_page(bencher: Bencher) {
    let mut app = first_page_with(|app| app.lesson_state().title().contains("Naive retry"));
    let schedule = app.lesson_state().page_schedule(&[app.trace()]);
    play(bencher, &mut app, &schedule);
}

/// A frame of the summary, while its 16 runs play.
#[divan::bench(sample_count = 1_000)]
fn playback_summary(bencher: Bencher) {
    let mut app = first_page_with(|app| app.drawn_screen() == Screen::Summary);
    let runs: Vec<&Trace> = app.grid().cells().filter_map(|cell| app.grid().run(cell)).map(|run| &**run).collect();
    let schedule = app.lesson_state().page_schedule(&runs);
    play(bencher, &mut app, &schedule);
}

/// The Explore tabs, after their computation has finished.
#[divan::bench(args = SIZES, consts = [0, 1])]
fn explore<const TAB: usize>(bencher: Bencher, size: (u16, u16)) {
    let mut app = app();
    app.set_terminal_size(Size::new(size.0, size.1));
    app.perform(Action::SearchAndMap);
    app.perform(Action::Nth(TAB));
    app.finish_tasks();
    draw(bencher, &app, size);
}

/// An empty frame, as the baseline.
#[divan::bench(args = SIZES)]
fn nothing(bencher: Bencher, size: (u16, u16)) {
    let mut canvas = Canvas::new(size);
    bencher.bench_local(|| canvas.update(|_| {}));
}

/// Looking up the state at the end of the run.
#[divan::bench]
fn snapshot(bencher: Bencher) {
    let app = app();
    bencher.bench_local(|| Snapshot::at(divan::black_box(app.trace()), app.trace().end()));
}
