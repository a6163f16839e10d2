//! The Timeline, read back from the screen and compared with the trace.

use std::time::Duration;

use ratatui::buffer::Buffer;
use ratatui::style::Color;
use retryscope::model::{AgentId, Scenario, Time};
use retryscope::trace::world::Activity;
use retryscope::trace::{Payload, Snapshot};
use retryscope::tui::app::App;
use retryscope::tui::theme::{Appearance, StyleRole, Theme};
use retryscope_screen::internal::{page_schedule, show_position};
use serde_json::{Value, json};

use crate::tui::lesson::{forward, lesson, present};
use crate::tui::paint::{
    SIZE, at_end, find, open, open_at, open_file, paint, part_of_row, presets_and_cases, press, row, sampled, text,
};
use crate::tui::stage::Stage;

const LARGE: (u16, u16) = (120, 40);
/// Too small for lanes.
const SMALL: (u16, u16) = (60, 18);
/// The columns before time zero, and those after the end of the scale.
const BEFORE: u16 = 11;
const AFTER: u16 = 12;

/// The rows of the Timeline, from the column of time zero.
#[derive(Debug, PartialEq)]
struct Timeline {
    top: u16,
    playhead: usize,
    ruler: String,
    lanes: Vec<String>,
}

impl Timeline {
    fn of(app: &App, size: (u16, u16)) -> Self {
        Self::on(&paint(app, size))
    }

    fn on(buffer: &Buffer) -> Self {
        let title = find(&text(buffer), " Timeline ");
        let columns = title.x + BEFORE..buffer.area.width;
        let read = |y| part_of_row(buffer, y, columns.clone()).trim_end().to_owned();
        let last = (title.y..buffer.area.height).find(|y| row(buffer, *y).trim_start().starts_with("Ledger "));
        // Only the playhead has the style of the row's title.
        let playhead =
            columns.clone().position(|x| buffer[(x, title.y)].style() == buffer[(title.x + 1, title.y)].style());
        Self {
            top: title.y,
            playhead: playhead.expect("a playhead"),
            ruler: read(title.y),
            lanes: (title.y + 1..=last.unwrap_or_default()).map(read).collect(),
        }
    }

    fn agent(&self) -> &str {
        &self.lanes[0]
    }

    fn in_flight(&self) -> &[String] {
        &self.lanes[1..self.lanes.len() - 1]
    }

    fn ledger(&self) -> &str {
        &self.lanes[self.lanes.len() - 1]
    }

    fn marks(&self) -> String {
        self.ruler.matches(['●', '◷', '$', '✓']).collect()
    }
}

fn ticks(app: &App) -> impl Iterator<Item = Time> + use<> {
    (0..=app.trace().end().as_ms()).step_by(1_000).map(Time::from_ms)
}

fn has_request_in_flight(world: &Snapshot<'_>) -> bool {
    world.wire.iter().any(|in_flight| matches!(in_flight.message.payload, Payload::Request { .. }))
}

fn colour_of_status(buffer: &Buffer) -> Color {
    buffer[find(&text(buffer), "Ledger: ")].fg
}

fn colour(role: StyleRole) -> Color {
    Appearance::default().style(role).fg.expect("a colour")
}

#[test]
fn the_lanes_and_the_status_agree_with_the_trace_at_every_tick() {
    let runs = [SIZE, LARGE].into_iter().flat_map(|size| Scenario::presets().map(move |run| (run, size)));
    for (scenario, size) in sampled(runs, 5) {
        let mut app = open(&scenario, Appearance::default());
        for at in ticks(&app) {
            app.set_clock(at);
            let world = Snapshot::at(app.trace(), at);
            let buffer = paint(&app, size);
            let screen = text(&buffer);
            let timeline = Timeline::on(&buffer);

            let count = ["no charge", "1 charge", "2 charges"][world.charged()];
            let ledger = timeline.ledger().trim_end_matches([' ', '▏']).trim_end_matches("(the agent does not know)");
            assert!(ledger.trim_end_matches([' ', '▏']).ends_with(count), "{screen}");

            let doing = match world.doing_of(AgentId::default()) {
                Activity::Attempting(1) => "waits",
                Activity::Attempting(_) => "retries",
                Activity::LookingUp(_) => "checks",
                Activity::Reported => "completed",
                _ => "timed out",
            };
            let agent = timeline.agent().trim_end_matches("◷ timeout");
            assert!(agent.trim_end_matches([' ', '▏', '╌']).ends_with(doing), "{screen}");

            let tips = timeline.in_flight().iter().flat_map(|lane| lane.chars().enumerate());
            let front = tips.filter(|(_, symbol)| *symbol == '▶').map(|(column, _)| column).max().expect(&screen);
            assert!(front <= timeline.playhead + 1, "an arrow is ahead of the clock\n{screen}");
            assert!(!has_request_in_flight(&world) || front + 1 >= timeline.playhead, "{screen}");

            let is_final = world.report.is_some() && !has_request_in_flight(&world);
            let is_green = colour_of_status(&buffer) == colour(StyleRole::Good);
            assert_eq!(is_green, is_final && world.charged() == 1, "{screen}");
        }
    }
}

#[test]
fn bars_start_at_their_times() {
    let timeline = Timeline::of(&open_at("verify-then-retry", "late-commit", 92), LARGE);
    let column = |second: u16| second * (LARGE.0 - BEFORE - AFTER) / 92;
    assert_eq!(find(&timeline.ruler, "▏00:30").x, column(30));
    assert_eq!(find(timeline.agent(), "◷ retries").x, column(30));
    assert!(timeline.in_flight()[1].contains("lookup 1"), "{:?}", timeline.lanes);
    assert_eq!(find(timeline.agent(), "▏completed").x, column(39));
    assert_eq!(find(timeline.ledger(), "▏1 charge").x, column(37));
    assert_eq!(find(timeline.ledger(), " 2 charges").x, column(90));
    assert_eq!(find(&timeline.in_flight()[0], "▶").x + 1, column(90));
}

#[test]
fn the_charge_exists_while_the_agent_waits_for_its_deadline() {
    let timeline = Timeline::of(&open_at("naive-retry", "lost-ack", 26), SIZE);
    assert!(timeline.agent().ends_with("╌◷ timeout"), "{timeline:#?}");
    assert!(timeline.ledger().contains("1 charge (the agent does not know)"), "{timeline:#?}");

    let informed = Timeline::of(&open_at("pinned-intent-key", "lost-ack", 35), SIZE);
    assert!(informed.ledger().ends_with("▏1 charge"), "{informed:#?}");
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
fn all_16_runs_have_one_shape_and_show_their_retry() {
    for size in sampled([SIZE, (100, 30), LARGE, (200, 55)], 2) {
        let mut shapes = Vec::new();
        for scenario in Scenario::presets() {
            let app = at_end(&scenario);
            let buffer = paint(&app, size);
            let timeline = Timeline::on(&buffer);
            let has_retried = Snapshot::at(app.trace(), app.at()).attempts().len() > 1;
            let shows_retry = timeline.agent().contains("retry") || timeline.agent().contains("retries");
            assert_eq!(shows_retry, has_retried, "{}", text(&buffer));
            shapes.push((Stage::on(&buffer).top, timeline.top, timeline.lanes.len()));
        }
        shapes.dedup();
        assert_eq!(shapes.len(), 1, "{size:?}: {shapes:?}");
    }
}

#[test]
fn a_retry_interrupts_the_late_request_if_they_share_a_row() {
    let timeline = Timeline::of(&open_at("naive-retry", "late-commit", 92), SIZE);
    assert!(timeline.in_flight()[0].starts_with("━━ request 1 ━━━━ 2▶ ━━━"), "{timeline:#?}");
}

#[test]
fn the_agent_lane_shows_that_a_person_has_resolved_an_unknown_outcome() {
    let mut app = open_file(
        r#"{"strategy": {"key": "pinned"}, "fault": "lost-ack", "whatIf": ["no-responses", "person-decides"]}"#,
    );
    press(&mut app, "End");
    let timeline = Timeline::of(&app, LARGE);
    assert!(timeline.agent().ends_with("resolved by a person"), "{timeline:#?}");
}

#[test]
fn a_mark_never_hides_another_kind() {
    for size in [(44, 16), SMALL, (79, 24)] {
        assert_eq!(Timeline::of(&open_at("naive-retry", "late-commit", 92), size).marks(), "●◷●$✓$");
    }
    for (second, marks) in [(0, "●"), (29, "●"), (30, "●◷"), (32, "●◷●"), (89, "●◷●$✓")] {
        assert_eq!(Timeline::of(&open_at("naive-retry", "late-commit", second), SMALL).marks(), marks);
    }
}

#[test]
fn a_long_run_gets_the_ruler_with_every_kind_of_mark() {
    let mut app = open_file(r#"{"strategy": {"key": "none", "maxAttempts": 500, "timeout": "1s"}, "fault": "none"}"#);
    press(&mut app, "End");
    let timeline = Timeline::of(&app, LARGE);
    assert!(timeline.lanes.is_empty());
    assert!(['●', '◷', '$'].iter().all(|mark| timeline.ruler.matches(*mark).count() > 10), "{timeline:?}");
}

fn page(beat: &Value) -> App {
    let mut app = present(&json!([beat]), Appearance::default());
    app.advance(Duration::from_secs(60));
    app
}

#[test]
fn a_hidden_pane_leaves_no_trace_on_the_timeline() {
    let [charged, late] = ["lost-ack", "late-commit"].map(|fault| {
        let run = json!({ "strategy": "naive-retry", "fault": fault });
        let beat = json!({ "run": run, "at": "30s", "say": ["Well?"], "hide": ["wire", "ledger"], "lanes": true });
        Timeline::of(&page(&beat), LARGE)
    });
    assert_eq!(charged, late);
    assert_eq!(charged.marks(), "●◷");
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
        assert!(!text(&asked).contains("so far") && !text(&asked).contains("01:00"), "{}", text(&asked));
        assert_eq!(colour_of_status(&asked), colour(StyleRole::Title));
        assert!(Timeline::on(&asked).lanes.is_empty());

        forward(&mut app);
        let [before, after] = [Stage::on(&asked), Stage::of(&app, size)];
        assert_eq!((before.top, before.bottom), (after.top, after.bottom));
        assert!(Timeline::of(&app, size).ledger().ends_with("2 charges"));
    }
}

#[test]
fn the_lanes_use_the_words_of_the_task() {
    let mut app = open_file(
        r#"{"strategy": "naive-retry", "fault": "late-commit", "task": {"id": "vm-7", "tool": "create_vm",
        "args": {"name": "gpu"}, "effect": {"noun": "VM", "plural": "VMs", "verb": "creates", "done": "created"}}}"#,
    );
    press(&mut app, "End");
    assert_eq!(crate::tui::paint::words(Timeline::of(&app, SIZE).ledger()), "no VM ▏1 VM 2 VMs");
}

/// `paint` checks the contrast and the character set.
#[test]
fn every_theme_has_the_same_words() {
    let words = |scenario: &Scenario, appearance| {
        let mut app = open(scenario, appearance);
        app.set_clock(app.trace().end());
        let lanes = Timeline::of(&app, LARGE).lanes.join(" ");
        lanes.split(|symbol: char| !symbol.is_ascii_alphabetic()).filter(|word| word.len() > 4).count()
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
    let schedule = page_schedule(app.lesson_state(), &runs);
    for size in [SMALL, SIZE, LARGE] {
        show_position(&mut app, None);
        let last_row = find(&text(&paint(&app, size)), "redelivery");
        for (second, completed, duplicates, open) in [(0, 0, 0, 0), (4, 8, 2, 0), (39, 16, 4, 4), (90, 16, 7, 0)] {
            let played = schedule.playing_time(Time::from_ms(second * 1_000));
            show_position(&mut app, Some(schedule.position(played)));
            let screen = text(&paint(&app, size));
            let totals = format!("Completed: {completed:<2}   Duplicates: {duplicates}");
            assert!(screen.contains(&totals) && screen.contains("Timeline"), "{screen}");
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
