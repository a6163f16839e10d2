//! Search and Map: snapshots, key handling, and results that do not depend on chunk size.

use std::sync::Arc;
use std::time::Duration;

use insta::assert_snapshot;
use parking_lot::Mutex;
use ratatui::buffer::Buffer;
use ratatui::layout::Size;
use retryscope::model::by_name::Preset;
use retryscope::model::spec::RunSpec;
use retryscope::model::strategy::{Attempts, OnExhausted};
use retryscope::model::{Contract, Fault, Scenario, SimDuration, Strategy, Time};
use retryscope::search::explore::Exploration;
use retryscope::search::map::{Axis, Map, PARAMETERS};
use retryscope::search::{Bounds, Forbid};
use retryscope::sim::simulate;
use retryscope::trace::OutcomeKind;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::frame::window::SIZE_MIN;
use retryscope_screen::keys::Tab;
use retryscope_screen::runs::task::{AnyTask, Job, Spawner};
use retryscope_screen::screens::reply::SaveRequest;
use retryscope_screen::screens::search_map::state::heat::current_cell;
use retryscope_screen::theme::Appearance;

use crate::support::effort::count;
use crate::support::finished;
use crate::tui::paint::{self, app, key, open, opened, paint, row, sampled, screen, text};
use crate::tui::screens::SIZES;

/// Presses keys, and after each waits for the work that it starts.
fn press(app: &mut App, names: &str) {
    for name in names.split_whitespace() {
        app.key(key(name));
        app.finish_tasks();
    }
}

/// Like [`opened`], but its searches wait until the test runs them.
fn with_waiting_searches() -> (App, Arc<Mutex<Vec<Job>>>) {
    let jobs = Arc::new(Mutex::new(Vec::new()));
    let queue = Arc::clone(&jobs);
    let spawner = Spawner::new(move |job| queue.lock().push(job));
    (App::with_spawner(opened().trace().clone(), paint::built_in_lesson(), Appearance::default(), spawner), jobs)
}

/// Opens the Map tab, without waiting for the search of the first tab.
fn on_map() -> App {
    let mut app = opened();
    app.key(key("e"));
    press(&mut app, "2");
    app
}

/// Resizes the app and renders it.
fn at(app: &mut App, (columns, rows): (u16, u16)) -> Buffer {
    app.set_terminal_size(Size::new(columns, rows));
    app.finish_tasks();
    paint(app, (columns, rows))
}

/// The screen rows that contain `part`.
fn rows_with(app: &mut App, part: &str) -> String {
    let screen = at(app, (80, 24));
    let rows = (0..24).map(|y| row(&screen, y)).filter(|row| row.contains(part));
    rows.map(|row| row.trim().to_owned()).collect::<Vec<_>>().join("\n")
}

#[test]
fn each_tab_matches_its_snapshots() {
    let mut app = opened();
    press(&mut app, "e");
    for tab in [Tab::Search, Tab::Map] {
        for size in sampled(SIZES, 8) {
            let screen = at(&mut app, size);
            assert_snapshot!(format!("{tab:?}-{}x{}", size.0, size.1).to_lowercase(), text(&screen));
        }
        press(&mut app, "Tab");
    }
    assert_eq!(app.search_screen().tab, Tab::Search, "the tabs wrap around");
}

#[test]
#[ignore = "slow: it waits for a search or a map"]
fn in_ascii() {
    let mut app = app("naive-retry", "late-commit", Appearance { ascii: true, ..Appearance::default() });
    press(&mut app, "e 2");
    assert_snapshot!("map-80x24-ascii", text(&at(&mut app, (80, 24))));
}

/// The screen's text as one line.
fn flat(app: &mut App, size: (u16, u16)) -> String {
    text(&at(app, size)).split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn a_passing_search_says_what_it_left_out() {
    let mut app = app("pinned-intent-key", "none", Appearance::default());
    paint::press(&mut app, "e ← ← ↓ →");
    for size in SIZES {
        let shown = flat(&mut app, size);
        for expected in [
            "✓ None of 26 fault combinations ends in a duplicate or a false report.",
            "Not tested: more faults, other crashes, reworded retries, outages, a queue's redelivery,",
            "other combinations, delays over 1 hour.",
            "Tried: up to 1 fault in 5 calls",
        ] {
            assert!(shown.contains(expected), "{expected}\n{shown}");
        }
    }
    assert!(!screen(&app).contains("Enter open"), "there is no run to open");
}

#[test]
fn a_search_without_duplicates_is_no_pass_if_reports_are_false() {
    let mut scenario = scenario("pinned-intent-key", "none");
    scenario.strategy.max_attempts = Attempts::new(1);
    scenario.strategy.on_exhausted = OnExhausted::Failed;
    let mut app = open(&scenario, Appearance::default());
    // The search looks only for duplicates.
    press(&mut app, "e ↓ ↓ →");
    let shown = flat(&mut app, (60, 18));
    assert!(shown.contains(": done, but reported failed.") && !shown.contains("✓ None"), "{shown}");
    // Looking for false reports makes one of them the example.
    press(&mut app, "← Enter");
    assert_eq!(app.trace().worst(), OutcomeKind::FalseFailure);
}

#[test]
fn a_key_that_a_crash_loses_fails_the_search_and_the_advice_at_every_size() {
    let policy = r#"{"strategy": {"key": "per-run", "maxAttempts": 5, "onExhausted": "escalate"}, "fault": "none"}"#;
    let search = ["× An agent crash ends in a duplicate", r#""key": "kept", "progress": "lost"}"#];
    for (keys, parts, play) in sampled([("y", &["Not safe"][..], "space"), ("e", &search[..], "Enter")], 2) {
        let mut app = open(&Scenario::from_json(policy).expect("a scenario"), Appearance::default());
        press(&mut app, keys);
        for size in SIZES {
            let shown = flat(&mut app, size);
            for expected in parts.iter().chain(&["restarts with a new key"]) {
                assert!(shown.contains(expected), "{expected}\n{shown}");
            }
        }
        press(&mut app, play);
        assert_eq!(app.trace().worst(), OutcomeKind::QuietDuplicate);
    }
}

#[test]
#[ignore = "slow: it waits for a search or a map"]
fn a_search_finds_a_false_report_that_only_exhaustion_reaches() {
    let policy = r#"{"strategy": {"key": "per-intent", "maxAttempts": 5}, "fault": "none"}"#;
    let mut app = open(&Scenario::from_json(policy).expect("a scenario"), Appearance::default());
    press(&mut app, "e");
    let shown = flat(&mut app, (60, 18));
    assert!(shown.contains("× If every attempt fails, the run ends in a duplicate or a false report."), "{shown}");
    // A search that looks only for duplicates still mentions it.
    press(&mut app, "↓ ↓ →");
    let shown = flat(&mut app, (60, 18));
    assert!(
        shown.contains("But if every attempt fails: done, but reported failed.") && !shown.contains("✓ None"),
        "{shown}"
    );
}

#[test]
fn a_map_with_one_outcome_is_a_sentence() {
    for (strategy, outcome) in
        sampled([("naive-retry", "duplicate"), ("escalate-at-once", "unknown, asks a person")], 2)
    {
        let mut app = app(strategy, "lost-ack", Appearance::default());
        press(&mut app, "e 2");
        for size in sampled(SIZES, 8) {
            let shown = flat(&mut app, size);
            assert!(shown.contains(&format!("runs end the same way: {outcome}")), "{shown}");
            assert!(shown.contains("Press X or Y") && !shown.contains("××") && !shown.contains("→ move"), "{shown}");
        }
        let scenario = app.trace().scenario().clone();
        press(&mut app, "→ Enter");
        assert_eq!((app.drawn_screen(), app.trace().scenario()), (Screen::Run, &scenario));
    }
}

#[test]
#[ignore = "slow: it waits for a search or a map"]
fn the_counterexample_opens_as_a_run_and_is_still_there_on_return() {
    let mut app = opened();
    app.set_clock(Time::from_ms(37_000));
    press(&mut app, "e");
    let found =
        app.search_screen().search.failing_run().map(RunSpec::base_scenario).cloned().expect("a counterexample");
    press(&mut app, "Enter");
    assert_eq!((app.drawn_screen(), app.clock_time()), (Screen::Run, Time::ZERO));
    assert_eq!(app.trace().scenario(), &found);
    assert_eq!(app.trace().worst(), OutcomeKind::QuietDuplicate);
    assert!(app.grid().faults.contains(&found.fault), "the grid is built around it");
    // The same strategy, contract and network: nothing is searched again.
    app.key(key("e"));
    assert!(!app.search_screen().search.task.is_running());
    assert_eq!(app.search_screen().search.failing_run().map(RunSpec::base_scenario).cloned(), Some(found));
    press(&mut app, "Esc");
    assert_eq!(app.drawn_screen(), Screen::Run);
}

#[test]
fn esc_stops_a_search_first_and_then_goes_back() {
    let (mut app, _jobs) = with_waiting_searches();
    app.key(key("e"));
    // Input does not wait for the search.
    app.key(key("→"));
    app.key(key("→"));
    assert!(app.search_screen().is_running() && app.time_to_next_advance().is_some());
    app.key(key("Esc"));
    assert_eq!(app.drawn_screen(), Screen::Search);
    assert!(!app.search_screen().is_running() && app.time_to_next_advance().is_none());
    let screen = screen(&app);
    assert!(screen.contains("stopped at") && screen.contains("Stopped "), "{screen}");
    assert!(!screen.contains(" of 0 plans") && !screen.contains('✓'), "a partial search proves nothing\n{screen}");
    // A stopped search stays stopped until it is restarted.
    app.key(key("?"));
    app.key(key("?"));
    assert!(!app.search_screen().is_running());
    app.key(key("space"));
    assert!(app.search_screen().is_running());
    app.key(key("space"));
    assert!(!app.search_screen().is_running());
    app.key(key("Esc"));
    assert_eq!(app.drawn_screen(), Screen::Run);
}

#[test]
fn leaving_the_screen_stops_the_work() {
    for leave in ["s", "e", "2", "l"] {
        let (mut app, _jobs) = with_waiting_searches();
        app.key(key("e"));
        app.key(key("→"));
        assert!(app.search_screen().search.task.is_running());
        app.key(key(leave));
        assert!(!app.search_screen().search.task.is_running(), "{leave}");
        assert!(
            app.search_screen().search.task.is_due(),
            "{leave}: nobody stopped it, so it goes on when it is opened again"
        );
    }
}

#[test]
fn an_oversized_search_is_refused() {
    let mut app = open(&scenario("exponential-backoff", "none"), Appearance::default());
    paint::press(&mut app, "e");
    app.search_screen_mut().search.bounds = Bounds { calls: 9, faults: 5, ..Bounds::default() };
    press(&mut app, "→");
    let screen = screen(&app);
    assert!(screen.contains("This search may need more than"), "{screen}");
    assert!(app.search_screen().search.failing_run().is_none(), "{screen}");
}

#[test]
fn a_policy_too_large_to_search_is_not_judged() {
    let mut scenario = scenario("pinned-intent-key", "none");
    scenario.contract = Contract::preset("stripe-v1").expect("a preset");
    scenario.strategy.max_attempts = Attempts::new(1_000);
    let mut app = open(&scenario, Appearance::default());
    press(&mut app, "y");
    assert!(rows_with(&mut app, "Not checked").contains("too long to search"));
}

#[test]
fn saving_advice_waits_for_the_search() {
    let (mut app, jobs) = with_waiting_searches();
    paint::press(&mut app, "y Ctrl-S");
    let shown = text(&paint(&app, (60, 18)));
    assert!(shown.contains("Simulating faults, then saving: "), "{shown}");
    assert_eq!(app.take_save(), None);
    jobs.lock().drain(..).for_each(Job::run);
    app.advance(Duration::ZERO);
    assert_eq!(app.take_save(), Some(SaveRequest::Advice));
}

#[test]
fn a_suggested_fix_can_be_applied() {
    let mut app = opened();
    let is_safe = |app: &App| app.advice_state()?.search.latest.as_ref().map(|shown| shown.advice.is_safe());
    let mut after = |keys| {
        press(&mut app, keys);
        is_safe(&app)
    };
    assert_eq!(["y", "= Enter", "="].map(&mut after), [Some(false), Some(false), Some(true)]);
}

#[test]
#[ignore = "slow: it waits for a search or a map"]
fn the_cursor_moves_over_the_map_and_enter_opens_its_run() {
    let mut app = opened();
    app.set_terminal_size(Size::new(80, 24));
    press(&mut app, "e 2");
    let selected = |app: &mut App| {
        let result = rows_with(app, "the agent reports");
        format!("{}: {}", rows_with(app, "Selected: "), result.split([',', ';']).next().expect("a count"))
    };
    let mut story = vec![selected(&mut app)];
    for keys in ["↓ ↓ ↓", "→ → → → → → → → →", "↓", "↓ ↓ ↓ ↓ ↓ ↓", "Home"] {
        press(&mut app, keys);
        story.push(selected(&mut app));
    }
    assert_snapshot!(story.join("\n"), @r"
    Selected: client timeout 30 s, commit delay 90 s: × 2 charges
    Selected: client timeout 30 s, commit delay 45 s: × 2 charges
    Selected: client timeout 48 s, commit delay 45 s: ✓ 1 charge
    Selected: client timeout 48 s, commit delay 30 s: ✓ 1 charge
    Selected: client timeout 48 s, commit delay 0 s: ✓ 1 charge
    Selected: client timeout 30 s, commit delay 90 s: × 2 charges
    ");
    press(&mut app, "Enter");
    assert_eq!((app.drawn_screen(), app.clock_time()), (Screen::Run, Time::ZERO));
    assert!(app.trace().scenario().name.is_empty(), "the marked cell opens the current run");
    press(&mut app, "e ↓ ↓ → Enter");
    assert_eq!(app.trace().scenario().name.as_str(), "client timeout 32 s, commit delay 60 s");
    assert_eq!(app.trace().scenario().strategy.timeout.as_ms(), 32_000);
    // On return the cursor is on the newly opened run.
    press(&mut app, "e");
    assert_eq!(selected(&mut app), "Selected: client timeout 32 s, commit delay 60 s: × 2 charges");
}

#[test]
#[ignore = "slow: it computes a map for each parameter"]
fn changing_an_axis_recomputes_the_map() {
    let mut app = opened();
    press(&mut app, "e 2 X");
    let first = app.search_screen().heat.parameters;
    assert_snapshot!(rows_with(&mut app, "Across"), @r"Each cell is one run. Up: commit delay. Across: response delay.");
    press(&mut app, "X");
    assert_ne!(app.search_screen().heat.parameters, first);
    for _ in 0..PARAMETERS.len() {
        press(&mut app, "Y");
        let [x, y] = app.search_screen().heat.parameters;
        assert_ne!(x, y, "the axes have different parameters");
        let chart = app.search_screen().heat.task.latest.as_ref().expect("a map");
        let trace = simulate(&app.search_screen().heat.scenario_at_cursor().expect("a run")).expect("a short run");
        let (column, row) = app.search_screen().heat.cursor;
        assert_eq!(chart.cell(column, row).map(|cell| cell.kind), Some(trace.worst()), "{}", PARAMETERS[y].name);
    }
}

#[test]
#[ignore = "slow: it waits for a search or a map"]
fn half_cells_double_the_rows_if_colour_is_available() {
    let mut app = on_map();
    let rows = |app: &App| app.search_screen().heat.task.latest.as_ref().map_or(0, |chart| chart.y.values.len());
    at(&mut app, (200, 60));
    let whole = rows(&app);
    press(&mut app, "+");
    assert!(rows(&app) >= 60 && rows(&app) > whole, "{whole} {}", rows(&app));
    assert!(text(&paint(&app, (200, 60))).contains("▀▀▀"));
    app.appearance_mut().ascii = true;
    press(&mut app, "Home");
    assert_eq!(rows(&app), whole);
}

/// Prior charges describe the situation, so switching the contract keeps them.
#[test]
#[ignore = "slow: it waits for a search or a map"]
fn prior_charges_are_kept_under_every_contract() {
    let scenario = r#"{"strategy": "guard", "fault": "none",
        "contract": {"name": "own", "ledger": [{"customer": "acme", "amountCents": 4900}]}}"#;
    let mut app = open(&Scenario::from_json(scenario).expect("a scenario"), Appearance::default());
    let before = app.trace().scenario().contract.ledger.clone();
    assert_eq!(before.len(), 1);
    paint::press(&mut app, "y");
    for _ in sampled(Contract::all(), 4) {
        paint::press(&mut app, "p");
        assert_eq!(app.advice_state().expect("the questions").spec().base_scenario().contract.ledger, before);
    }
}

/// The marked cell must reproduce the current run, including other faults on its first call.
#[test]
fn the_marked_cell_has_the_outcome_of_the_current_run() {
    let mut marked = 0;
    let pairs = Strategy::plain_presets()
        .cloned()
        .flat_map(|strategy| Fault::all().into_iter().map(move |fault| (strategy.clone(), fault)));
    for (strategy, fault) in sampled(pairs, 7) {
        let scenario = Scenario::new(strategy, fault);
        let known = PARAMETERS.map(|parameter| parameter.get(&scenario).map(|at| Axis { parameter, values: vec![at] }));
        let known: Vec<Axis> = known.into_iter().flatten().collect();
        let worst = simulate(&scenario).expect("a short run").worst();
        for (n, x) in known.iter().enumerate() {
            for y in &known[..n] {
                let map = finished(Map::new(scenario.clone(), x.clone(), y.clone()));
                let label =
                    (scenario.strategy.title(), scenario.fault.name.clone(), x.parameter.name, y.parameter.name);
                assert_eq!(map.cell(0, 0).map(|cell| cell.kind), Some(worst), "{label:?}");
                marked += 1;
            }
        }
    }
    assert!(marked > count(5_000), "{marked}");
    let mut app = app("naive-retry", "redelivery", Appearance::default());
    app.key(key("e"));
    press(&mut app, "2");
    assert!(text(&at(&mut app, (80, 24))).contains("current run: off the map"));
    // This also holds for values between the round ones.
    for timeout in sampled([33, 4, 1], 3) {
        let mut scenario = scenario("naive-retry", "late-commit");
        (scenario.strategy.timeout, scenario.network.latency) = (SimDuration::secs(timeout), SimDuration::ms(2_500));
        let mut app = open(&scenario, Appearance::default());
        app.key(key("e"));
        press(&mut app, "2");
        at(&mut app, (100, 30));
        let map = app.search_screen().heat.task.latest.as_ref().expect("a map");
        let (column, row) = current_cell(map).expect("on the map");
        assert_eq!(map.cell(column, row).map(|cell| cell.kind), Some(app.trace().worst()), "{timeout}");
    }
}

#[test]
#[ignore = "slow: it computes several maps"]
fn finer_cells_need_colours() {
    for (appearance, offered) in
        [(Appearance::default(), true), (Appearance { ascii: true, ..Appearance::default() }, false)]
    {
        let mut app = app("naive-retry", "late-commit", appearance);
        press(&mut app, "e 2");
        assert_eq!(text(&at(&mut app, (80, 24))).contains("+ finer"), offered);
        press(&mut app, "+");
        assert_eq!(text(&at(&mut app, (80, 24))).contains("needs colours"), !offered);
    }
}

#[test]
fn the_lesson_resumes_after_the_explore_screen() {
    let mut app = opened();
    press(&mut app, "l → →");
    let page = app.lesson_state().page_number_and_count();
    // It does not matter whether the search has finished.
    app.key(key("e"));
    app.key(key("2"));
    assert_eq!(app.drawn_screen(), Screen::Search);
    press(&mut app, "l");
    assert!(app.lesson().is_some());
    assert_eq!(app.lesson_state().page_number_and_count(), page);
}

/// The most consecutive empty rows allowed on a large screen.
const GAP_MAX: usize = 6;
/// The same on a screen of 60 rows, on which the summary and the preview of a run have stopped growing.
const HUGE_GAP_MAX: usize = 30;

fn gap(screen: &Buffer) -> usize {
    // A divider does not fill a row. The stage's four borders do, because its spacing stands for time.
    let is_empty = |y| {
        let row = row(screen, y);
        row.chars().all(|symbol| " │".contains(symbol)) && row.matches('│').count() < 4
    };
    let rows: Vec<bool> = (0..screen.area.height).map(is_empty).collect();
    rows.split(|empty| !empty).map(<[bool]>::len).max().unwrap_or(0)
}

#[test]
fn a_large_screen_is_used() {
    let mut empty = Vec::new();
    for keys in sampled(["Home", "s", "w", "x", "x Enter", "c", "i", "y", "d", "e"], 2) {
        let mut app = opened();
        press(&mut app, "] ]");
        press(&mut app, keys);
        for (size, gap_max) in [((120, 40), GAP_MAX), ((200, 60), HUGE_GAP_MAX)] {
            let screen = paint(&app, size);
            if gap(&screen) > gap_max {
                empty.push(format!("{keys} {size:?}\n{}", text(&screen)));
            }
        }
    }
    assert!(empty.is_empty(), "{}", empty.join("\n"));
}

/// The number of cells follows the screen size.
#[test]
fn a_map_fits_every_screen() {
    let mut app = on_map();
    let small = (0..=60).step_by(3).flat_map(|columns| (0..=40).step_by(3).map(move |rows| (columns, rows)));
    let large = [(300, 100), (44, 200), (500, 16), (200, 60), SIZE_MIN, (45, 17), (76, 20), (100, 24)];
    for size in sampled(small, 11).chain(sampled(large.into_iter().rev(), 3)) {
        at(&mut app, size);
    }
}

// ── The work behind the tabs ───────────────────────────────────────────────────────────────────

fn scenario(strategy: &str, fault: &str) -> Scenario {
    Scenario::new(Strategy::preset(strategy).expect("a strategy"), Fault::preset(fault).expect("a fault"))
}

#[test]
fn findings_do_not_depend_on_chunk_size() {
    for strategy in ["verify-then-retry", "guard", "pinned-intent-key"] {
        let scenario = scenario(strategy, "none");
        let bounds = Bounds { calls: 3, faults: 2, ..Bounds::default() };
        let new = || Exploration::new(&scenario, bounds.clone(), Forbid::USUAL.to_vec());
        let whole = new().finish();
        for pieces in [1, 3, 64] {
            let mut search = new();
            while search.advance(pieces, || false) {}
            assert_eq!(search.findings(), &whole, "{strategy} by {pieces}");
        }
    }
}
