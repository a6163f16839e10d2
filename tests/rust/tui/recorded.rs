//! Recorded and live runs: the screen never claims more than was observed.

use std::time::Duration;

use insta::assert_snapshot;
use ratatui::style::Color;
use retryscope::model::task::Args;
use retryscope::model::{AgentId, Fault, Scenario, Strategy, Time};
use retryscope::sim::live::{FaultSchedule, LiveSimulator, Outgoing, UpstreamOutcome};
use retryscope::trace::{Report, Trace};
use retryscope_screen::app::{App, Screen};
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::runs::live_feed::Feed;
use retryscope_screen::theme::Appearance;
use retryscope_tools::import::{Importer, Options};

use crate::support::effort::sampled;
use crate::tui::paint::{find, open, paint, press, press_in_vain, press_unchecked, row, text};
use crate::tui::stage::Stage;

/// A HAR file with one abandoned request and no data from the service.
const BROWSER: &str = r#"{"log":{"entries":[{"startedDateTime":"2026-01-01T10:00:00Z","time":30000,
    "request":{"method":"POST","url":"https://shop.example/orders"},"response":{"status":0}}]}}"#;

fn imported(file: &str) -> App {
    let mut importer = Importer::new(Options::default());
    importer.read("a file", file.as_bytes()).expect("a known format");
    let trace = importer.finish().run(0).expect("a task").trace;
    App::showing(trace, LessonState::built_in(), Appearance::default())
}

/// Two calls for one task that both committed and timed out.
pub(super) fn charged_twice() -> App {
    charged(2)
}

fn charged(times: u64) -> App {
    let call = |n| {
        let at = n * 1_000;
        let call = n;
        let line = |at, event| format!("{{\"event\":\"{event}\",\"at\":{at},\"call\":\"{call}\",\"task\":\"a\"}}\n");
        [line(at, "sent"), line(at + 20, "effect"), line(at + 900, "timed-out")].concat()
    };
    imported(&(0..times).map(call).collect::<String>())
}

/// The lab's screen, without further traffic.
pub(super) fn in_the_lab() -> App {
    let mut app = charged_twice();
    app.go_live(Box::new(Lab(Vec::new())));
    app
}

/// A feed that starts a new run at each poll, until it has none left.
#[derive(Debug)]
struct Lab(Vec<Trace>);

impl Feed for Lab {
    fn catch_up(&mut self, trace: &mut Trace, run: &mut u32) -> Time {
        if let Some(next) = self.0.pop() {
            (*trace, *run) = (next, run.wrapping_add(1));
        }
        Time::from_ms(60_000)
    }

    fn arm(&mut self, _: &Fault) {}

    fn begin_anew(&mut self) {}

    fn says(&self) -> String {
        String::new()
    }
}

#[test]
fn an_unobserved_ledger_is_not_called_empty() {
    for (keys, right) in [
        ("End", "unknown: the ledger was not observed"),
        ("End w", "The outcome is unknown, because the ledger was not observed."),
        ("End c", "unknown"),
        ("End d", "Not known, the ledger was not observed."),
        // An unknown contract and missing arguments are not invented either.
        ("End d", "Service   How it handles idempotency keys is unknown."),
        ("End d", "Task      an effect (seen, tool POST /orders). Goal: exactly once."),
        ("End g", "unknown: the ledger"),
    ] {
        let mut app = imported(BROWSER);
        press(&mut app, keys);
        let said = text(&paint(&app, (120, 40)));
        assert!(said.contains(right), "{keys}\n{said}");
        assert!(!said.contains("empty") && !said.contains("Messages can arrive"), "{keys}\n{said}");
    }
    // The large view says so too.
    let mut app = imported(BROWSER);
    press(&mut app, "End g");
    let screen = paint(&app, (120, 40));
    let top = find(&text(&screen), "unknown: the ledger").y;
    assert_snapshot!("unknown-ledger-large", (top..=top + 5).map(|y| row(&screen, y) + "\n").collect::<String>());
}

#[test]
fn a_recorded_run_offers_only_available_keys() {
    let mut app = imported(BROWSER);
    for keys in ["", "?"] {
        press(&mut app, keys);
        let said = text(&paint(&app, (120, 40)));
        assert!(said.contains("compare"), "{said}");
        assert!(!said.contains("evidence"), "{said}");
    }
    for keys in ["Esc", "s"] {
        press(&mut app, keys);
        press_in_vain(&mut app, "e");
        let said = text(&paint(&app, (120, 40)));
        assert!(said.contains("This run was recorded"), "who knows the key is told why\n{said}");
    }
}

/// Visiting a case, a challenge or a counterexample preserves the current run and its clock.
#[test]
fn esc_restores_the_previous_run() {
    let own =
        r#"{"name": "mine", "strategy": "naive-retry", "fault": [{"call": 1, "response": "lose"}], "horizon": "2h"}"#;
    let own = Scenario::from_json(own).expect("a scenario");
    let routes = [
        "o Enter ] Esc Esc",
        "j Enter Enter 1 Enter Esc Esc",
        "e Enter ] Esc Esc",
        // Also with the screens' own keys, and nested.
        "o Enter o Esc",
        "j Enter j Esc",
        "o Enter e Enter Esc Esc Esc Esc",
        "j Enter o Enter Esc Esc Esc Esc",
        // The lesson has runs of its own.
        "l } } Esc Esc",
        "o Enter l Esc Esc Esc",
    ];
    for keys in sampled(routes, 4) {
        let mut app = open(&own, Appearance::default());
        // Move to another cell of the grid.
        press(&mut app, "f ] ]");
        let open = |app: &App| {
            (app.trace().scenario().clone(), app.clock_time(), app.grid().faults.clone(), app.shows_future())
        };
        let before = open(&app);
        for key in keys.split(' ') {
            press(&mut app, key);
            app.finish_tasks();
        }
        assert_eq!((app.drawn_screen(), open(&app)), (Screen::Run, before), "{keys}");
    }
    for keys in ["] o Enter ] Esc Esc", "s p Esc", "s z Esc"] {
        let mut app = imported(BROWSER);
        press(&mut app, keys);
        assert!(app.is_observed() && app.drawn_screen() == Screen::Run, "{keys}");
    }
}

/// Another terminal can reset the ledger, and the new run may grow before the next poll.
#[test]
fn resetting_the_lab_closes_why() {
    let is_in = |fresh: &App, charges| {
        let mut app = charged_twice();
        app.go_live(Box::new(Lab(vec![fresh.trace().clone(), app.trace().clone()])));
        press(&mut app, "w");
        app.advance(Duration::ZERO);
        press(&mut app, "→");
        assert_eq!((app.drawn_screen(), app.trace().ledger().len()), (Screen::Run, charges));
    };
    is_in(&imported(BROWSER), 0);
    is_in(&charged(3), 3);
}

/// The ledger may still change.
#[test]
fn a_live_run_is_not_drawn_beyond_the_clock() {
    let scenario = Scenario::new(Strategy::presets()[0].clone(), Fault::presets()[1].clone());
    let mut live = LiveSimulator::new(scenario, FaultSchedule::AsPlanned, 100);
    live.advance(Time::ZERO).request(AgentId::default(), None, Args::of("acme", 4_900), false).expect("there is room");
    live.advance(Time::from_ms(9_000));
    let mut app = App::showing(live.trace().clone(), LessonState::built_in(), Appearance::default());
    app.go_live(Box::new(Lab(Vec::new())));
    let stage = Stage::of(&app, (120, 40));
    let now = stage.rows.iter().position(|row| row.is_now).expect(&stage.screen);
    assert!(stage.rows[..now].iter().any(|row| row.ledger.starts_with("ch_1")), "{}", stage.screen);
    assert!(
        stage.rows[now + 1..].iter().all(|row| row.in_flight.is_empty() && row.ledger.is_empty()),
        "{}",
        stage.screen
    );
}

#[test]
fn the_keys_of_a_lab_do_what_they_say() {
    let mut app = charged_twice();
    app.go_live(Box::new(Lab(Vec::new())));
    press(&mut app, "w ↓");
    press_in_vain(&mut app, "Enter");
    app.advance(Duration::from_millis(50));
    assert!(
        app.drawn_screen() == Screen::Why && app.is_observed(),
        "the fixed run would disconnect the view from the lab"
    );
    press(&mut app, "Esc Esc");
    press_unchecked(&mut app, "F2 f");
    let said = text(&paint(&app, (80, 24)));
    assert!(said.contains("gets the fault none"), "previous and next cancel out\n{said}");
}

/// Behind a reverse proxy, one run can contain any number of tasks.
#[test]
fn a_charge_for_each_of_two_tasks_is_not_called_wrong() {
    let scenario = Scenario::new(Strategy::presets()[0].clone(), Fault::presets()[0].clone());
    let mut live = LiveSimulator::new(scenario, FaultSchedule::AsPlanned, 100).with_upstream();
    for (customer, secs) in [("acme", 0), ("bolt", 20)] {
        let at = |more: u64| Time::from_ms((secs + more) * 1_000);
        let call = live.advance(at(0)).request(AgentId::default(), Some(customer), Args::of(customer, 4_900), false);
        let call = call.expect("there is room");
        live.advance(at(2));
        let request = std::iter::from_fn(|| live.take_outgoing()).find_map(|told| match told {
            Outgoing::Work { request, .. } => Some(request),
            _ => None,
        });
        let request = request.expect("work");
        live.commit_upstream(request, call, false);
        assert!(live.respond_upstream(request, UpstreamOutcome::Done));
        live.advance(at(9));
    }
    let mut app = App::showing(live.trace().clone(), LessonState::built_in(), Appearance::default());
    for keys in ["End", "g"] {
        press(&mut app, keys);
        let screen = paint(&app, (120, 40));
        assert!(screen.content.iter().all(|cell| cell.fg != Color::Red), "{}", text(&screen));
    }
}

/// The mock service treats each customer as one task.
#[test]
fn each_customer_counts_as_a_task() {
    let lost_first = r#"{"strategy": "naive-retry", "fault": [{"call": 1, "request": "lose"}]}"#;
    for (keys, says, advice) in [
        (
            &[("acme", "a"), ("acme", "a"), ("bolt", "b")][..],
            ["2 charges for 2 operations", "There is one charge for each operation."],
            "There is one charge for each operation.",
        ),
        (
            &[("bolt", "b"), ("acme", "a"), ("bolt", "c"), ("bolt", "d")],
            ["3 charges for 2 operations, DUPLICATE", "the service could not spot the repeat"],
            "The retry had a new key",
        ),
        (
            &[("acme", "a"), ("bolt", "b")],
            ["1 charge, $49.00, MISSING", "but there is no charge for one operation."],
            "Pin the key",
        ),
    ] {
        let mut live =
            LiveSimulator::new(Scenario::from_json(lost_first).expect("a scenario"), FaultSchedule::AsPlanned, 100);
        for ((customer, key), secs) in keys.iter().zip(0..) {
            let live = live.advance(Time::from_ms(secs * 9_000));
            live.request(AgentId::default(), Some(key), Args::of(customer, 4_900), false).expect("there is room");
        }
        live.advance(Time::from_ms(60_000)).report(AgentId::default(), Report::Completed);
        live.finish(Time::from_ms(70_000));
        let mut app = App::showing(live.trace().clone(), LessonState::built_in(), Appearance::default());
        press(&mut app, "End");
        let said = text(&paint(&app, (120, 40)));
        assert!(says.iter().all(|words| said.contains(words)), "{says:?}\n{said}");
        press(&mut app, "w");
        let said = text(&paint(&app, (160, 40)));
        assert!(said.contains(advice), "{advice}\n{said}");
    }
}

#[test]
fn a_duplicate_without_an_observed_report_is_neither_quiet_nor_loud() {
    let mut app = charged_twice();
    press(&mut app, "End");
    let said = text(&paint(&app, (160, 40)));
    for right in ["Request 1 got no response, so the agent retried.", "Reported: not observed", "meant 1, got 2"] {
        assert!(said.contains(right), "{right}\n{said}");
    }
}
