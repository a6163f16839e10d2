//! Simulation throughput over the 16 preset runs, and the cost of drawing.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use divan::Bencher;
use divan::counter::ItemsCount;
use retryscope::model::spec::RunSpec;
use retryscope::model::{Fault, Scenario, Strategy, Time};
use retryscope::sim::{Simulator, simulate};
use retryscope_screen::app::App;
use retryscope_screen::app::draw;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::theme::Appearance;
use retryscope_screen::widgets::picture::Canvas;

#[global_allocator]
static ALLOCATIONS: divan::AllocProfiler = divan::AllocProfiler::system();

fn main() {
    divan::main();
}

/// Counts outcomes without recording events. This does not allocate.
#[divan::bench]
fn counting(bencher: Bencher) {
    let specs: Vec<RunSpec> = Scenario::presets().map(RunSpec::from_scenario).collect();
    let mut simulator = Simulator::default();
    bencher.counter(ItemsCount::new(specs.len())).bench_local(|| {
        for spec in &specs {
            divan::black_box(divan::black_box(spec).outcome_with(&mut simulator)).ok();
        }
    });
}

/// Like [`counting`], but the fourth column has its record, as on screen.
#[divan::bench]
fn counting_with_records(bencher: Bencher) {
    let specs: Vec<RunSpec> =
        Scenario::presets().map(|scenario| RunSpec::from_scenario(scenario).with_pinned_key()).collect();
    let mut simulator = Simulator::default();
    bencher.counter(ItemsCount::new(specs.len())).bench_local(|| {
        for spec in &specs {
            divan::black_box(divan::black_box(spec).outcome_with(&mut simulator)).ok();
        }
    });
}

/// One item is one frame of a screen, at 200 columns by 60 rows.
#[divan::bench(args = ["c", "w", "x", ""])]
fn frames(bencher: Bencher, keys: &str) {
    let scenario = Scenario::new(Strategy::presets()[1].clone(), Fault::presets()[2].clone());
    let mut app = App::new(&scenario, LessonState::built_in(), Appearance::default()).expect("a short run");
    app.set_clock(Time::from_ms(if keys == "x" { 10_000 } else { 92_000 }));
    for key in keys.chars() {
        app.key(KeyEvent::new(KeyCode::Char(key), KeyModifiers::NONE));
    }
    let mut canvas = Canvas::new((200, 60));
    bencher.counter(ItemsCount::new(1_usize)).bench_local(|| canvas.update(|frame| draw::draw(frame, &app)));
}

/// Records full traces, reusing one simulator.
#[divan::bench]
fn full_traces(bencher: Bencher) {
    let specs: Vec<RunSpec> = Scenario::presets().map(RunSpec::from_scenario).collect();
    let mut simulator = Simulator::default();
    bencher.counter(ItemsCount::new(specs.len())).bench_local(|| {
        for spec in &specs {
            divan::black_box(divan::black_box(spec).simulate_with(&mut simulator)).ok();
        }
    });
}

/// Records full traces with a new simulator for each run.
#[divan::bench]
fn full_traces_alone(bencher: Bencher) {
    let scenarios: Vec<Scenario> = Scenario::presets().collect();
    bencher.counter(ItemsCount::new(scenarios.len())).bench_local(|| {
        for scenario in &scenarios {
            divan::black_box(simulate(divan::black_box(scenario))).ok();
        }
    });
}
