//! The axis, the band, the bars and the progress bar, read back from the screen and compared with the trace.

use std::time::Duration;

use proptest::prelude::*;
use proptest::sample::{Index, select};
use ratatui::buffer::Buffer;
use ratatui::style::{Color, Modifier};
use retryscope::model::{AgentId, Scenario, Time};
use retryscope::trace::world::Activity;
use retryscope::trace::{Payload, Snapshot};
use retryscope_screen::app::App;
use retryscope_screen::theme::{Appearance, StyleRole, Theme};
use serde_json::{Value, json};

use crate::support::generators::{sensible, times};
use crate::tui::lesson::{forward, lesson, present};
use crate::tui::paint::{
    SIZE, at_end, find, open, open_at, open_file, paint, part_of_row, presets_and_cases, press, row, sampled, text,
};
use crate::tui::stage::{Row, Stage, stops};

const LARGE: (u16, u16) = (120, 40);
const SMALL: (u16, u16) = (60, 18);

/// The cells of the progress bar.
fn progress_bar(buffer: &Buffer) -> String {
    let is_in_bar = |symbol: &char| "━─●◷■×".contains(*symbol);
    let rows = (Stage::on(buffer).bottom + 1..buffer.area.height).map(|y| row(buffer, y));
    let parts = rows.flat_map(|row| row.split(' ').map(str::to_owned).collect::<Vec<_>>());
    parts.filter(|part| part.chars().all(|symbol| is_in_bar(&symbol))).max_by_key(String::len).unwrap_or_default()
}

fn marks(buffer: &Buffer) -> String {
    progress_bar(buffer).replace(['━', '─'], "")
}

fn ticks(app: &App) -> impl Iterator<Item = Time> + use<> {
    (0..=app.trace().end().as_ms()).step_by(1_000).map(Time::from_ms)
}

fn colour_of_count(buffer: &Buffer) -> Color {
    let stage = Stage::on(buffer);
    let has_count = |y: &u16| part_of_row(buffer, *y, stage.borders[2]..stage.borders[3]).contains("charge");
    let y = (stage.bottom + 1..buffer.area.height).find(has_count).expect("a status");
    buffer[(stage.borders[3] - 3, y)].fg
}

fn colour(role: StyleRole) -> Color {
    Appearance::default().style(role).fg.expect("a colour")
}

/// Checks that there is one clock and one band until the run ends, and returns the index of the band's row. The clock is
/// in that row, or directly below it if the row has an earlier event.
fn assert_marks_the_present(app: &App, buffer: &Buffer, stage: &Stage) -> Option<usize> {
    let screen = &stage.screen;
    let marked: Vec<usize> = (0..stage.rows.len()).filter(|index| stage.rows[*index].is_now).collect();
    assert_eq!(marked.len(), usize::from(app.clock_time() < app.trace().end()), "{screen}");

    assert!(stage.rows.iter().all(|row| (row.axis == "●") == row.is_now), "{screen}");

    // The default theme paints no background, so its band is an underline.
    let has_band = |y: &u16| {
        (stage.borders[0]..=stage.borders[3]).all(|x| buffer[(x, *y)].modifier.contains(Modifier::UNDERLINED))
    };
    let bands: Vec<u16> = (stage.top + 1..stage.bottom).filter(has_band).collect();
    assert_eq!(bands.len(), marked.len(), "{screen}");

    let clock = *marked.first()?;
    let present = usize::from(bands[0] - stage.top - 1);
    let has_earlier_event =
        stage.rows[present].axis == "┃" && stage.rows[present].at().is_none_or(|at| at < app.clock_time());
    assert_eq!(clock, present + usize::from(has_earlier_event), "{screen}");
    assert_eq!(stage.rows[clock].at().map(|at| at.as_ms() / 1_000), Some(app.clock_time().as_ms() / 1_000), "{screen}");
    Some(present)
}

/// Checks that each effect's bar runs from its entry down to the present. A narrow pane has room for two.
fn assert_effect_bars(world: &Snapshot<'_>, stage: &Stage, present: usize) {
    let screen = &stage.screen;
    assert_eq!(stage.rows[present].effect_bars.min(2), world.charged().min(2), "{screen}");
    assert!(stage.rows.iter().skip(present + 2).all(|row| row.effect_bars == 0), "a bar is ahead\n{screen}");
    if stage.has_scrolled() {
        return;
    }

    let earlier = world.ledger.len() - world.charged();
    let mut entries = 0_usize;
    for row in &stage.rows[..=present] {
        entries += usize::from(row.ledger.trim_start_matches("× ").starts_with("ch_"));
        assert_eq!(row.effect_bars.min(2), entries.saturating_sub(earlier).min(2), "{}\n{screen}", row.ledger);
    }
}

/// Checks the bar and the deadline of a single agent between two events.
fn assert_wait_bar(app: &App, world: &Snapshot<'_>, stage: &Stage, present: usize) {
    let screen = &stage.screen;
    let doing = world.doing_of(AgentId::default());
    let row = &stage.rows[present];
    let is_waiting = matches!(doing, Activity::Attempting(_) | Activity::LookingUp(_));
    assert!(is_waiting || !row.has_wait_bar, "{screen}");
    // While an SDK backs off, the attempt goes on, but no response is awaited.
    let has_sdk = app.trace().scenario().strategy.transport.is_some();
    assert!(
        !is_waiting || has_sdk || row.has_wait_bar || !row.agent.is_empty() || row.in_flight.contains(['─', '━', '◀']),
        "{screen}"
    );

    let deadline = stage.rows[present..].iter().find(|row| row.agent == "◷ timeout");
    if let Some(row) = deadline {
        let expected = world.last_attempt_of(AgentId::default()).and_then(|attempt| attempt.times_out_at);
        let second = |at: Option<Time>| at.map(|at| at.as_ms() / 1_000);
        assert!(is_waiting && (row.time.is_empty() || second(row.at()) == second(expected)), "{screen}");
    }
}

fn assert_agrees_with_the_trace(app: &App, size: (u16, u16)) {
    let buffer = paint(app, size);
    let stage = Stage::on(&buffer);
    let world = Snapshot::at(app.trace(), app.clock_time());
    let Some(present) = assert_marks_the_present(app, &buffer, &stage) else { return };
    assert_effect_bars(&world, &stage, present);
    if app.trace().agents().len() == 1 && app.trace().events_at(app.clock_time()).is_empty() {
        assert_wait_bar(app, &world, &stage, present);
    }
}

proptest! {
    #![proptest_config(times(200))]

    #[test]
    fn the_band_and_the_bars_of_any_run_agree_with_its_trace(
        scenario in sensible().boxed(),
        start in any::<Index>(),
        size in select(vec![SMALL, SIZE, (100, 36), LARGE]),
    ) {
        let mut app = open(&scenario, Appearance::default());
        let stops = [stops(&app), vec![app.trace().end()]].concat();
        for at in stops.iter().skip(start.index(stops.len())).take(4) {
            app.set_clock(*at);
            assert_agrees_with_the_trace(&app, size);
        }
    }
}

#[test]
fn the_picture_and_the_status_of_the_16_runs_agree_with_the_trace_at_every_tick() {
    let runs = [SIZE, LARGE].into_iter().flat_map(|size| Scenario::presets().map(move |run| (run, size)));
    for (scenario, size) in sampled(runs, 5) {
        let mut app = open(&scenario, Appearance::default());
        for at in sampled(ticks(&app), 9) {
            app.set_clock(at);
            assert_agrees_with_the_trace(&app, size);

            let world = Snapshot::at(app.trace(), at);
            let buffer = paint(&app, size);
            let screen = text(&buffer);
            let status = screen.lines().find(|row| row.contains("Reported: ")).expect("a status");
            assert!(status.contains(["no charge", "1 charge", "2 charges"][world.charged()]), "{screen}");

            let is_request = |payload| matches!(payload, Payload::Request { .. });
            let is_final = world.report.is_some() && !world.wire.iter().any(|it| is_request(it.message.payload));
            let is_green = colour_of_count(&buffer) == colour(StyleRole::Good);
            assert_eq!(is_green, is_final && world.charged() == 1, "{screen}");
        }
    }
}

#[test]
fn the_charge_exists_while_the_agent_waits_for_its_deadline() {
    let stage = Stage::of(&open_at("naive-retry", "lost-ack", 12), SIZE);
    let present = stage.rows.iter().position(|row| row.is_now).expect("a clock");
    let row = &stage.rows[present];
    assert_eq!((&*row.time, row.has_wait_bar, row.effect_bars), ("00:12", true, 1), "{}", stage.screen);
    let ahead: Vec<_> = stage.rows[present + 1..].iter().map(|row| (&*row.time, &*row.agent)).collect();
    assert!(ahead.contains(&("00:20", "")) && ahead.contains(&("00:30", "◷ timeout")), "{}", stage.screen);
}

#[test]
fn all_waits_have_one_scale_and_another_stroke_than_events() {
    for size in [SIZE, (100, 30), LARGE, (200, 55)] {
        let stage = Stage::of(&open_at("verify-then-retry", "late-commit", 92), size);
        let waits = stage.rows.chunk_by(|one, next| one.axis == next.axis).filter(|rows| rows[0].axis == "┊");
        let [timeout, delay] = waits.map(<[_]>::len).collect::<Vec<_>>()[..] else { panic!("{}", stage.screen) };
        // They last for 30 s and for 51 s. The row of the event that ends a wait counts too.
        assert!(((timeout + 1) * 51).div_ceil(30).abs_diff(delay + 1) <= 1, "{}", stage.screen);
    }
}

#[test]
fn a_run_that_will_go_wrong_looks_like_one_that_will_not() {
    for (fault, seconds) in [("late-commit", [30, 35, 89]), ("lost-ack", [2, 31, 32]), ("redelivery", [0, 1, 2])] {
        for (second, size) in seconds.into_iter().flat_map(|second| [SMALL, LARGE].map(|size| (second, size))) {
            let [wrong, right] = ["naive-retry", "pinned-intent-key"].map(|strategy| {
                let buffer = paint(&open_at(strategy, fault, second), size);
                let status = find(&text(&buffer), "Reported: ").y;
                buffer.content[buffer.index_of(0, status)..buffer.index_of(0, size.1 - 1)].to_vec()
            });
            assert!(wrong == right, "{fault} at {second} s in {size:?}");
        }
    }
}

#[test]
fn a_painted_theme_gives_the_band_its_own_background() {
    for theme in [Theme::Dark, Theme::Light, Theme::HighContrast] {
        let mut app = crate::tui::paint::app("naive-retry", "lost-ack", Appearance { theme, ..Appearance::default() });
        app.set_clock(Time::from_ms(12_000));
        let buffer = paint(&app, SIZE);
        let stage = Stage::on(&buffer);
        for (row, y) in stage.rows.iter().zip(stage.top + 1..) {
            let has_band =
                (stage.borders[0]..=stage.borders[3]).all(|x| buffer[(x, y)].bg != buffer[(0, stage.bottom)].bg);
            assert_eq!(has_band, row.is_now, "{theme:?}, row {y}\n{}", stage.screen);
        }
    }
}

#[test]
fn without_colours_the_present_is_still_marked() {
    let mut app = crate::tui::paint::app(
        "naive-retry",
        "lost-ack",
        Appearance { theme: Theme::Mono, ascii: true, on_light: false },
    );
    app.set_clock(Time::from_ms(12_000));
    let stage = Stage::of(&app, SIZE);
    let marked: Vec<_> = stage.rows.iter().filter(|row| row.is_now).map(|row| (&*row.time, &*row.axis)).collect();
    assert_eq!(marked, [("00:12", "O")], "{}", stage.screen);
}

#[test]
fn the_progress_bar_marks_what_has_happened_and_never_hides_its_playhead() {
    let expected = [(0, "●"), (29, "●"), (30, "◷●"), (33, "◷■●"), (89, "◷■●"), (90, "◷■×●"), (92, "◷■×")];
    for (second, expected) in expected {
        for size in [SMALL, SIZE, LARGE] {
            let buffer = paint(&open_at("naive-retry", "late-commit", second), size);
            assert_eq!(marks(&buffer), expected, "{}", text(&buffer));
        }
    }

    let bar: Vec<char> =
        progress_bar(&paint(&open_at("verify-then-retry", "late-commit", 92), LARGE)).chars().collect();
    let columns = ['◷', '■', '×'].map(|mark| bar.iter().position(|symbol| *symbol == mark));
    assert_eq!(columns, [30, 37, 90].map(|second| Some(second * (bar.len() - 1) / 92)));
}

#[test]
fn a_long_run_has_marks_along_the_whole_progress_bar() {
    let mut app = open_file(r#"{"strategy": {"key": "none", "maxAttempts": 500, "timeout": "1s"}, "fault": "none"}"#);
    press(&mut app, "End");
    let bar = progress_bar(&paint(&app, LARGE));
    assert!(bar.matches('×').count() > 80, "{bar}");
}

fn page(beat: &Value) -> App {
    let mut app = present(&json!([beat]), Appearance::default());
    app.advance(Duration::from_secs(60));
    app
}

#[test]
fn a_hidden_pane_leaves_no_trace_in_the_picture() {
    for size in [SMALL, SIZE, LARGE] {
        let [charged, late, lost] = ["lost-ack", "late-commit", "lost-request"].map(|fault| {
            let run = json!({ "strategy": "naive-retry", "fault": fault });
            let beat = json!({ "run": run, "at": "30s", "say": ["Well?"], "hide": ["wire", "ledger"], "lanes": true });
            let mut app = page(&beat);
            [30, 0, 2, 3, 17].map(|second| {
                app.set_clock(Time::from_ms(second * 1_000));
                paint(&app, size)
            })
        });
        for (charged, other) in charged.iter().zip(&late).chain(charged.iter().zip(&lost)) {
            assert!(charged == other, "{}\n{}", text(charged), text(other));
        }
        assert_eq!(marks(&charged[0]), if size == LARGE { "◷" } else { "" });
    }
}

#[test]
fn a_question_gives_no_hint_and_keeps_its_stage_where_the_answer_has_it() {
    let option = |text: &str| json!({ "text": text, "right": text == "Two", "why": "Count the entries." });
    let reveal = json!({ "at": "end", "say": ["It lands."], "lanes": true });
    let question = json!({ "ask": "How many?", "options": [option("One"), option("Two")], "reveal": reveal });
    let run = json!({ "strategy": "verify-then-retry", "fault": "late-commit" });
    for size in [(100, 30), LARGE] {
        let mut app = page(&json!({ "run": run, "at": "39s", "question": question }));
        let asked = paint(&app, size);
        let before = Stage::on(&asked);
        assert!(["so far", "meant", "01:"].iter().all(|hint| !before.screen.contains(hint)), "{}", before.screen);
        assert_eq!(before.rows.iter().filter_map(Row::at).max(), Some(app.clock_time()), "{}", before.screen);
        assert_eq!(colour_of_count(&asked), colour(StyleRole::Title));

        forward(&mut app);
        let after = Stage::of(&app, size);
        assert_eq!((before.top, before.bottom), (after.top, after.bottom));
        assert_eq!(marks(&paint(&app, size)), "◷■×");
    }
}

/// `paint` checks the contrast and the character set.
#[test]
fn every_theme_has_the_same_words() {
    let words = |scenario: &Scenario, appearance| {
        let mut app = open(scenario, appearance);
        app.set_clock(app.trace().end());
        let stage = Stage::of(&app, (120, 34));
        let entries = [stage.agent(), stage.ledger()].concat().join(" ");
        entries.split(|symbol: char| !symbol.is_ascii_lowercase()).filter(|word| word.len() > 4).count()
    };
    for scenario in sampled(presets_and_cases(), 9) {
        let expected = words(&scenario, Appearance::default());
        for (theme, ascii) in [(Theme::Dark, false), (Theme::Light, false), (Theme::Mono, true)] {
            assert_eq!(words(&scenario, Appearance { theme, ascii, on_light: false }), expected, "{theme:?}");
        }
    }
}

#[test]
fn the_playing_summary_counts_what_its_runs_hold_and_keeps_its_table_in_place() {
    let apps: Vec<App> = Scenario::presets().map(|scenario| at_end(&scenario)).collect();
    let runs: Vec<_> = apps.iter().map(App::trace).collect();
    let mut app = lesson();
    press(&mut app, "End");
    let schedule = app.lesson_state().page_schedule(&runs);
    for size in [SMALL, SIZE, LARGE] {
        app.show_position(None);
        let last_row = find(&text(&paint(&app, size)), "redelivery");
        for (second, completed, duplicates, open) in [(0, 0, 0, 0), (4, 8, 2, 0), (39, 16, 4, 4), (90, 16, 7, 0)] {
            let played = schedule.playing_time(Time::from_ms(second * 1_000));
            app.show_position(Some(schedule.position(played)));
            let screen = text(&paint(&app, size));
            let totals = format!("Completed: {completed:<2}   Duplicates: {duplicates}");
            assert!(screen.contains(&totals) && screen.contains("01:32"), "{screen}");
            assert_eq!(screen.matches("CHARGES").count(), duplicates, "{screen}");
            assert_eq!(screen.matches("so far").count(), open, "{screen}");
            assert_eq!(find(&screen, "redelivery"), last_row, "{screen}");
            assert!(!screen.contains("survives"), "{screen}");
        }
    }
}

#[test]
fn large_type_leaves_neither_banner_empty() {
    for (second, size) in [(30, SIZE), (35, SIZE), (35, (60, 24)), (35, (44, 24))] {
        let mut app = open_at("naive-retry", "lost-ack", second);
        press(&mut app, "g");
        let buffer = paint(&app, size);
        let top = Stage::on(&buffer).bottom + 2;
        for half in [0..size.0 / 2, size.0 / 2..size.0] {
            let letters: String = (top..top + 4).map(|y| part_of_row(&buffer, y, half.clone())).collect();
            assert!(!letters.trim().is_empty(), "{}", text(&buffer));
        }
    }
}

#[test]
fn an_attempt_keeps_its_own_time_while_its_request_travels() {
    for (attempt, now, sent_at) in [(1, 1, "00:00"), (2, 32, "00:31"), (2, 33, "00:31")] {
        let app = open_at("naive-retry", "lost-ack", now);

        for size in [SIZE, LARGE] {
            let stage = Stage::of(&app, size);
            let row = stage.rows.iter().find(|row| row.agent.starts_with(&format!("attempt {attempt}")));
            assert_eq!(row.expect(&stage.screen).time, sent_at, "{}", stage.screen);
        }
    }
}

#[test]
fn the_bar_of_a_wait_passes_the_events_of_the_run_beside_it() {
    let mut app = open_at("new-key-per-attempt", "late-commit", 92);

    press(&mut app, "x");

    let buffer = paint(&app, LARGE);
    let shown = text(&buffer);
    let start = find(&shown, "●━┓");
    let timeout = find(&shown, "◷");
    assert!((start.y..timeout.y).contains(&find(&shown, "crashes").y), "{shown}");
    assert!((start.y + 1..timeout.y).all(|y| buffer[(start.x, y)].symbol() == "┃"), "{shown}");
}
