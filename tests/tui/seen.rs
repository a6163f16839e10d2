//! Runs that were seen and not simulated: what nobody saw of them is told nowhere.

use std::time::Duration;

use insta::assert_snapshot;
use ratatui::style::Color;
use retryscope::import;
use retryscope::model::task::Args;
use retryscope::model::{AgentId, Fault, Scenario, Strategy, Text, Time};
use retryscope::sim::live::{Live, Outgoing, Served, When};
use retryscope::trace::{Report, Trace};
use retryscope::tui::app::{App, Screen};
use retryscope::tui::lesson::LessonState;
use retryscope::tui::live::Feed;
use retryscope::tui::theme::Look;

use crate::paint::{open, paint, press, row, text};

/// A browser's log: a call that was given up, and its service out of sight.
const BROWSER: &str = r#"{"log":{"entries":[{"startedDateTime":"2026-01-01T10:00:00Z","time":30000,
    "request":{"method":"POST","url":"https://shop.example/orders"},"response":{"status":0}}]}}"#;

fn imported(file: &str) -> App {
    let kept = import::read(file.as_bytes(), &import::Asked::default(), &|_| {}).expect("a form that is known");
    let task = import::gather(&kept).expect("a task");
    let trace = import::trace(&task, import::propose(&task, None).scenario, Text::new("a file"));
    App::showing(trace, LessonState::built_in(), Look::default())
}

/// Two calls of one task that were both charged, and given up.
fn charged_twice() -> App {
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

/// A lab that is in another run at each look, as long as there are any.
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
fn a_ledger_that_nobody_saw_is_not_called_empty() {
    for (keys, right) in [
        ("End", "not known: nobody saw the ledger"),
        ("End w", "Nobody saw the ledger. What stands in it is not known"),
        ("End c", "as it was seen                                   ? ledger not known"),
        ("End d", "Not known, nobody saw the ledger."),
        // Nor is a promise of the service told that nobody has read, or a task with a blank for what it does not ask.
        ("End d", "Service    What it promises is not known."),
        ("End d", "Task       an effect, exactly once (seen, tool POST /orders)."),
        ("End", "contract not known"),
        ("End g", "The truth: not known, nobody saw the ledger."),
    ] {
        let mut app = imported(BROWSER);
        press(&mut app, keys);
        let said = text(&paint(&app, (120, 40)));
        assert!(said.contains(right), "{keys}\n{said}");
        assert!(!said.contains("empty") && !said.contains("The world goes on"), "{keys}\n{said}");
    }
    // In large letters as well, beside the time.
    let mut app = imported(BROWSER);
    press(&mut app, "End g");
    let screen = paint(&app, (120, 40));
    let figure = |y| row(&screen, y).chars().skip(47).collect::<String>() + "\n";
    assert_snapshot!((2..9).map(figure).collect::<String>(), @r"
                       █            ███
                      ██             ██
    █████    ████    █████           ██  ██ █████    ████   ██   ██ █████
    ██  ██  ██  ██    ██             ██ ██  ██  ██  ██  ██  ██ █ ██ ██  ██
    ██  ██  ██  ██    ██             ████   ██  ██  ██  ██  ███████ ██  ██
    ██  ██  ██  ██    ██ █           ██ ██  ██  ██  ██  ██  ███████ ██  ██
    ██  ██   ████      ██           ███  ██ ██  ██   ████    ██ ██  ██  ██
    ");
}

#[test]
fn the_keys_of_a_run_that_was_seen_are_those_that_do_something() {
    let mut app = imported(BROWSER);
    for keys in ["", "?"] {
        press(&mut app, keys);
        let said = text(&paint(&app, (120, 40)));
        assert!(said.contains("compare") || said.contains("beside simulated runs"), "{said}");
        assert!(!said.contains("evidence"), "{said}");
    }
    for keys in ["Esc e", "s e"] {
        press(&mut app, keys);
        let said = text(&paint(&app, (120, 40)));
        assert!(said.contains("This run was seen, not simulated"), "who knows the key is told why\n{said}");
    }
}

/// A look at a case, at a challenge or at what the search found costs nobody the run that was open, nor its instant.
#[test]
fn the_run_that_was_open_is_there_again() {
    let own =
        r#"{"name": "mine", "strategy": "naive-retry", "fault": [{"call": 1, "response": "lose"}], "horizon": "2h"}"#;
    let own = Scenario::from_json(own).expect("a scenario");
    for keys in [
        "o Enter ] Esc Esc",
        "j Enter → ↓ Enter Esc Esc",
        "e Enter ] Esc Esc",
        // Also by the keys that open them, and one look from within another.
        "o Enter o Esc",
        "j Enter j Esc",
        "o Enter e Enter Esc Esc Esc Esc",
        "j Enter o Enter Esc Esc Esc Esc",
        // The lesson has runs of its own.
        "l → Esc Esc",
        "o Enter l Esc Esc Esc",
    ] {
        let mut app = open(&own, Look::default());
        // Another of the runs that one's own can be compared with.
        press(&mut app, "f ] ] ]");
        let open = |app: &App| (app.trace().scenario().clone(), app.at(), app.grid().faults.clone(), app.future);
        let before = open(&app);
        for key in keys.split(' ') {
            press(&mut app, key);
            app.settle();
        }
        assert_eq!((app.screen, open(&app)), (Screen::Run, before), "{keys}");
    }
    for keys in ["] o Enter ] Esc Esc", "s p Esc", "s m Esc"] {
        let mut app = imported(BROWSER);
        press(&mut app, keys);
        assert!(app.is_observed() && app.screen == Screen::Run, "{keys}");
    }
}

/// Another terminal can begin a fresh ledger at any time, and more may have happened in that by the next look.
#[test]
fn why_is_asked_of_the_run_that_the_lab_is_in() {
    let is_in = |fresh: &App, charges| {
        let mut app = charged_twice();
        app.go_live(Box::new(Lab(vec![fresh.trace().clone(), app.trace().clone()])));
        press(&mut app, "w");
        app.advance(Duration::ZERO);
        press(&mut app, "→");
        assert_eq!((app.screen, app.trace().ledger().len()), (Screen::Run, charges));
    };
    is_in(&imported(BROWSER), 0);
    is_in(&charged(3), 3);
}

/// What the ledger holds by now may not hold any more when more has happened.
#[test]
fn of_a_run_that_goes_on_nothing_is_drawn_beyond_the_clock() {
    let scenario = Scenario::new(Strategy::presets()[0].clone(), Fault::presets()[1].clone());
    let mut live = Live::new(scenario, When::AsPlanned, 100);
    live.advance(Time::ZERO).request(AgentId::default(), None, Args::of("acme", 4_900), false).expect("there is room");
    live.advance(Time::from_ms(9_000));
    let mut app = App::showing(live.trace().clone(), LessonState::built_in(), Look::default());
    app.go_live(Box::new(Lab(Vec::new())));
    let said = text(&paint(&app, (120, 40)));
    let column = |sign| said.lines().find_map(|row| row.chars().position(|c| c == sign)).expect("a clock");
    let lane = |name| said.lines().find(|row| row.starts_with(name)).expect("a lane").chars().count();
    assert!(said.contains("ch_1") && lane(" ledger").max(lane(" belief w")) <= column('▴') + 1, "{said}");
}

#[test]
fn the_keys_of_a_lab_do_what_they_say() {
    let mut app = charged_twice();
    app.go_live(Box::new(Lab(Vec::new())));
    press(&mut app, "w ↓ Enter");
    let at = app.at();
    app.advance(Duration::from_millis(50));
    assert!(at < Time::from_ms(60_000) && app.at() == at, "the clock stays at the instant of the link");
    press(&mut app, "Esc F2 f");
    let said = text(&paint(&app, (80, 24)));
    assert!(said.contains("struck by none"), "back and on again is where one was\n{said}");
}

/// In front of a service elsewhere, real clients may ask for any number of tasks in one run.
#[test]
fn a_charge_for_each_of_two_tasks_is_not_called_wrong() {
    let scenario = Scenario::new(Strategy::presets()[0].clone(), Fault::presets()[0].clone());
    let mut live = Live::new(scenario, When::AsPlanned, 100).served_elsewhere(true);
    for (customer, secs) in [("acme", 0), ("bolt", 20)] {
        let at = |more: u64| Time::from_ms((secs + more) * 1_000);
        let call = live.advance(at(0)).request(AgentId::default(), Some(customer), Args::of(customer, 4_900), false);
        call.expect("there is room");
        live.advance(at(2));
        let request = std::iter::from_fn(|| live.take_outgoing()).find_map(|told| match told {
            Outgoing::Work { request, .. } => Some(request),
            _ => None,
        });
        assert!(live.served(request.expect("work"), Some(1), Served::Done));
        live.advance(at(9));
    }
    let mut app = App::showing(live.trace().clone(), LessonState::built_in(), Look::default());
    for keys in ["End", "g"] {
        press(&mut app, keys);
        let screen = paint(&app, (120, 40));
        assert!(screen.content.iter().all(|cell| cell.fg != Color::Red), "{}", text(&screen));
    }
}

/// What the lab's own service comes to for several customers, each of whom is one task.
#[test]
fn the_screen_speaks_of_each_customer_as_a_task() {
    let lost_first = r#"{"strategy": "naive-retry", "fault": [{"call": 1, "request": "lose"}]}"#;
    for (keys, says, advice) in [
        (
            &[("acme", "a"), ("acme", "a"), ("bolt", "b")][..],
            ["2 charges for 2 tasks", "Each of its tasks: right."],
            "Nothing is wrong",
        ),
        (
            &[("bolt", "b"), ("acme", "a"), ("bolt", "c"), ("bolt", "d")],
            ["3 charges: DUPLICATE", "The worst of its tasks: quiet"],
            "The calls carried 3 different keys.",
        ),
        (
            &[("acme", "a"), ("bolt", "b")],
            ["1 charge: MISSING", "The worst of its tasks: false success."],
            "Outcome: false success.",
        ),
    ] {
        let mut live = Live::new(Scenario::from_json(lost_first).expect("a scenario"), When::AsPlanned, 100);
        for ((customer, key), secs) in keys.iter().zip(0..) {
            let live = live.advance(Time::from_ms(secs * 9_000));
            live.request(AgentId::default(), Some(key), Args::of(customer, 4_900), false).expect("there is room");
        }
        live.advance(Time::from_ms(60_000)).report(AgentId::default(), Report::Completed);
        live.finish(Time::from_ms(70_000));
        let mut app = App::showing(live.trace().clone(), LessonState::built_in(), Look::default());
        press(&mut app, "End");
        let said = text(&paint(&app, (120, 40)));
        assert!(says.iter().all(|words| said.contains(words)), "{says:?}\n{said}");
        press(&mut app, "w");
        let said = text(&paint(&app, (160, 40)));
        // The key of the other customer is none of them.
        assert!(said.contains(advice), "{advice}\n{said}");
    }
}

#[test]
fn a_duplicate_whose_report_nobody_heard_is_neither_quiet_nor_loud() {
    let mut app = charged_twice();
    press(&mut app, "End");
    let said = text(&paint(&app, (160, 40)));
    for right in ["Outcome: duplicate; the report is not known.", "report not known", "2 effects: DUPLICATE"] {
        assert!(said.contains(right), "{right}\n{said}");
    }
}
