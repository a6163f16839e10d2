//! The stage as a whole: what fits on it, and what it says about the rest.

mod entries;
mod labels;
mod motion;
mod names;
mod operations;
mod properties;
mod reader;
mod record;
mod seeking;
mod truth;
mod unseen;

pub(crate) use motion::stops;
pub(crate) use reader::{Row, Stage, time_in};
use retryscope::model::strategy::Attempts;
use retryscope::model::{Fault, Scenario, SimDuration, Strategy, Time};
use retryscope::trace::Snapshot;
use retryscope_screen::app::App;
use retryscope_screen::theme::Appearance;
use serde_json::json;

use crate::tui::lesson::{forward, present};
use crate::tui::paint::{SIZE, at_end, case, open, open_at, press};

/// Checks that a finished run is in view from its first attempt to its last message.
#[track_caller]
fn assert_whole(app: &App, size: (u16, u16)) {
    let stage = Stage::of(app, size);
    let trace = app.trace();
    let screen = &stage.screen;
    assert!(!stage.has_scrolled() && !stage.goes_on_below(), "{screen}");
    let agent = stage.agent();
    let attempts = Snapshot::at(trace, trace.end()).attempts().len();
    assert_eq!(agent.iter().filter(|entry| entry.starts_with("attempt ")).count(), attempts, "{screen}");
    assert!(agent.iter().any(|entry| entry.contains("completed")), "{screen}");
    for charge in trace.ledger() {
        let id = trace.effect_id(charge.id);
        assert_eq!(stage.ledger().iter().filter(|entry| entry.starts_with(&id)).count(), 1, "{id}\n{screen}");
    }
    let arrows = stage.in_flight().concat();
    let delivered = trace.messages().filter(|message| message.arrives_at().is_some()).count();
    assert_eq!(arrows.matches(['▶', '◀', 'ø']).count(), delivered, "{screen}");
    assert_eq!(arrows.matches('×').count(), trace.messages().count() - delivered, "{screen}");
}

#[test]
fn all_16_runs_fit_whole() {
    for scenario in Scenario::presets() {
        for size in [SIZE, (100, 30), (120, 40), (200, 55)] {
            assert_whole(&at_end(&scenario), size);
        }
    }
}

#[test]
fn all_16_runs_fit_whole_under_a_question_and_under_a_wrong_answer() {
    for scenario in Scenario::presets() {
        let option = |text: &str| json!({ "text": text, "right": text == "Two", "why": "Count the entries." });
        let question = json!({
            "ask": "How many charges are there?",
            "options": [option("None"), option("One"), option("Two")],
            "reveal": { "at": "end", "headline": "The ledger has the answer.", "say": ["The agent does not."] },
        });
        let run = json!({ "strategy": scenario.strategy.name, "fault": scenario.fault.name });
        let mut app = present(&json!([{ "run": run, "at": "end", "question": question }]), Appearance::default());
        assert_whole(&app, SIZE);
        press(&mut app, "1");
        forward(&mut app);
        assert_whole(&app, SIZE);
    }
}

#[test]
fn a_larger_terminal_spaces_the_same_rows_further_apart() {
    let app = open_at("verify-then-retry", "late-commit", 92);
    let [small, large] = [SIZE, (200, 55)].map(|size| {
        let rows = Stage::of(&app, size).rows.into_iter().enumerate();
        rows.filter(|(_, row)| row.axis == "┃" && row.at().is_some())
            .map(|(index, row)| (index, row.time))
            .collect::<Vec<_>>()
    });
    assert!(small.iter().map(|(_, time)| time).eq(large.iter().map(|(_, time)| time)), "{small:?}\n{large:?}");
    let span = |rows: &[(usize, String)]| rows[rows.len() - 1].0 - rows[0].0;
    assert!(span(&large) >= 2 * span(&small), "{small:?}\n{large:?}");
}

#[test]
fn a_delayed_request_runs_down_past_the_lookup_and_the_retry() {
    let app = open_at("verify-then-retry", "late-commit", 92);
    for size in [SIZE, (120, 40), (200, 55)] {
        let stage = Stage::of(&app, size);
        let row_with = |symbol| stage.rows.iter().position(|row| row.in_flight.contains(symbol)).expect("a corner");
        let passed = &stage.rows[row_with('┓') + 1..row_with('┗')];
        assert!(passed.iter().all(|row| row.in_flight.contains('┃')), "{}", stage.screen);
        for label in ["lookup 1", " 2 no key"] {
            assert!(passed.iter().any(|row| row.in_flight.contains(label)), "{label}\n{}", stage.screen);
        }
        assert!(!stage.screen.contains(['┼', '╂']), "crossing lines must not look joined\n{}", stage.screen);
    }
}

#[test]
fn lanes_that_share_a_track_stay_joined() {
    let stage = Stage::of(&at_end(&case("webhook-and-checkout-race")), (60, 20));
    let track: String = stage.in_flight().concat().matches(['╮', '┤', '├', '╰']).collect();
    assert_eq!(track, "╮┤├╰", "{}", stage.screen);
}

/// The first number after each `▲` on the top border.
fn counted_above(stage: &Stage) -> Vec<usize> {
    let notes = stage.heading.split('▲').skip(1);
    notes.filter_map(|note| note.split_whitespace().next()?.replace(',', "").parse().ok()).collect()
}

#[test]
fn a_long_run_counts_the_attempts_and_the_effects_that_are_out_of_view() {
    let mut strategy = Strategy::preset("naive-retry").expect("a preset");
    strategy.max_attempts = Attempts::new(1_000);
    strategy.timeout = SimDuration::secs(1);
    let mut app = open(&Scenario::new(strategy, Fault::preset("none").expect("a preset")), Appearance::default());
    assert!(!Stage::of(&app, SIZE).has_scrolled());
    for seconds in [61, 62, 777, 1_998, 2_010] {
        app.set_clock(Time::from_ms(seconds * 1_000));
        let world = Snapshot::at(app.trace(), app.clock_time());
        for size in [(60, 18), SIZE, (120, 40)] {
            let stage = Stage::of(&app, size);
            let attempts = stage
                .agent()
                .iter()
                .filter(|entry| ["attempt ", "try "].iter().any(|start| entry.starts_with(start)))
                .count();
            let effects = stage.ledger().iter().filter(|entry| entry.contains("ch_")).count();
            let expected = [world.attempts().len() - attempts, world.charged() - effects];
            assert_eq!(counted_above(&stage), expected, "{}", stage.screen);
        }
    }
}

#[test]
fn the_columns_of_a_long_run_stay_in_place_when_its_clock_passes_an_hour() {
    let file = r#"{"strategy": {"key": "none", "maxAttempts": 200}, "fault": [{"down": {"from": "0s", "until": "2h", "sees": "nothing"}}]}"#;
    let mut app = open(&Scenario::from_json(file).expect("a scenario"), Appearance::default());
    let at_start = Stage::of(&app, SIZE).borders;
    press(&mut app, "End");
    assert!(app.clock_time() > Time::from_ms(3_600_000));
    assert_eq!(Stage::of(&app, SIZE).borders, at_start);
}

#[test]
fn a_run_that_is_too_long_for_a_small_screen_scrolls_with_the_clock() {
    let mut app = open_at("verify-then-retry", "late-commit", 0);
    assert!(!Stage::of(&app, (60, 18)).has_scrolled());
    press(&mut app, "End");
    let stage = Stage::of(&app, (60, 18));
    assert_eq!(counted_above(&stage), [1], "{}", stage.screen);
    assert!(stage.ledger().iter().any(|entry| entry.starts_with("ch_2")), "{}", stage.screen);
}
