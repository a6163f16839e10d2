//! Throughput of runs, maps and searches, with a straightforward simulator as the baseline.

use std::time::{Duration, Instant};

use divan::Bencher;
use divan::counter::ItemsCount;
use rayon::prelude::*;
use retryscope::model::spec::RunSpec;
use retryscope::model::{Fault, FaultPlan, Participants, Scenario, Strategy};
use retryscope::search::explore::Exploration;
use retryscope::search::map::{Axis, Map, PARAMETERS};
use retryscope::search::table::{PLANS, plan};
use retryscope::search::{Bounds, Chances, Forbid, odds};
use retryscope::sim::Simulator;

#[path = "search/plain.rs"]
mod plain;

#[global_allocator]
static ALLOCATIONS: divan::AllocProfiler = divan::AllocProfiler::system();

fn main() {
    plain::agrees();
    divan::main();
}

fn threads(count: usize) -> rayon::ThreadPool {
    rayon::ThreadPoolBuilder::new().num_threads(count).build().expect("threads")
}

/// One item is one of the 16 runs, counted; nothing is allocated.
#[divan::bench]
fn runs_counting_one_core(bencher: Bencher) {
    let scenarios: Vec<Scenario> = Scenario::presets().collect();
    let specs: Vec<RunSpec> = Scenario::presets().map(RunSpec::from_scenario).collect();
    let prepared: Vec<Participants<'_>> = specs.iter().map(RunSpec::participants).collect();
    let mut simulator = Simulator::default();
    bencher.counter(ItemsCount::new(scenarios.len())).bench_local(|| {
        for (prepared, scenario) in prepared.iter().zip(&scenarios) {
            divan::black_box(simulator.count_under(divan::black_box(prepared), &scenario.fault.plan, 0)).ok();
        }
    });
}

/// One item is one of the same 16 runs in the baseline simulator.
#[divan::bench]
fn runs_plain_one_core(bencher: Bencher) {
    let scenarios: Vec<Scenario> = Scenario::presets().collect();
    bencher.counter(ItemsCount::new(scenarios.len())).bench_local(|| {
        for scenario in &scenarios {
            divan::black_box(plain::run(divan::black_box(scenario)));
        }
    });
}

/// One item is one run: the 16 runs a thousand times over, on all cores.
#[divan::bench]
fn runs_counting_all_cores(bencher: Bencher) {
    let scenarios: Vec<Scenario> = Scenario::presets().collect();
    let specs: Vec<RunSpec> = Scenario::presets().map(RunSpec::from_scenario).collect();
    let prepared: Vec<Participants<'_>> = specs.iter().map(RunSpec::participants).collect();
    let pool = threads(0);
    bencher.counter(ItemsCount::new(1_000 * scenarios.len())).bench_local(|| {
        pool.install(|| {
            (0..1_000_u32)
                .into_par_iter()
                .map_init(Simulator::default, |simulator, _| {
                    let runs = prepared.iter().zip(&scenarios);
                    runs.map(|(p, s)| simulator.count_under(p, &s.fault.plan, 0).map_or(0, |tally| tally.charges))
                        .sum::<u32>()
                })
                .sum::<u32>()
        })
    });
}

/// One item is one of the 1,296 plans of the table, counted, for the default strategy.
#[divan::bench]
fn plans_of_the_table_one_core(bencher: Bencher) {
    let spec = RunSpec::from_scenario(scenario());
    let prepared = spec.participants();
    let plans: Vec<FaultPlan> = (0..PLANS).map(plan).collect();
    let mut simulator = Simulator::default();
    bencher.counter(ItemsCount::new(plans.len())).bench_local(|| {
        for plan in &plans {
            divan::black_box(simulator.count_under(&prepared, divan::black_box(plan), 0)).ok();
        }
    });
}

/// One item is one cell: client timeout by commit delay, 60 by 60.
#[divan::bench]
fn map_60_by_60_one_core(bencher: Bencher) {
    let axis = |name: &str, to: u64| {
        let parameter = PARAMETERS.into_iter().find(|parameter| parameter.name == name).expect("a parameter");
        Axis { parameter, values: (0..60).map(|n| 1_000 + n * (to - 1_000) / 59).collect() }
    };
    bencher.counter(ItemsCount::new(3_600_usize)).bench_local(|| {
        let mut map = Map::new(scenario(), axis("timeout", 60_000), axis("lateness", 120_000));
        map.advance(3_600);
        map
    });
}

/// One item is one plan under the default bounds, including the sweeps for its delays.
#[divan::bench(args = [1, 0])]
fn search(bencher: Bencher, cores: usize) {
    let scenario = scenario();
    let pool = threads(cores);
    let find = || Exploration::new(&scenario, Bounds::default(), Forbid::USUAL.to_vec()).finish();
    bencher.counter(ItemsCount::new(find().plans())).bench_local(|| pool.install(find));
}

/// The ordinary events alone. It also prints how much they add to a default `explore` on all cores, from timings that
/// alternate between the two.
#[divan::bench(args = ["verify-then-retry", "pinned-intent-key"])]
fn ordinary_events(bencher: Bencher, strategy: &str) {
    const ROUNDS: usize = 21;
    let spec =
        RunSpec::from_scenario(Scenario { strategy: Strategy::preset(strategy).expect("a preset"), ..scenario() });
    let events = || spec.run_ordinary_events(&Bounds::default());
    let whole_check = || {
        let search = spec.exploration(Bounds::default(), Forbid::USUAL.to_vec());
        divan::black_box(search.extra_runs());
        search.finish()
    };

    let mut ratios = [(); ROUNDS].map(|()| {
        let whole = duration_of(whole_check);
        whole.div_duration_f64(whole.saturating_sub(duration_of(events)))
    });
    ratios.sort_by(f64::total_cmp);
    let (median, worst) = (ratios[ROUNDS / 2], ratios[ROUNDS - 1]);
    eprintln!("\n{strategy}: explore with / without the ordinary events = {median:.3} (median), {worst:.3} (worst)");
    bencher.bench_local(events);
}

/// All extra runs. It also prints an upper limit of what the witnesses add to a default `explore` on all cores. That
/// limit includes the crashes and the runs in which every attempt fails.
#[divan::bench(args = ["verify-then-retry", "pinned-intent-key", "guard"])]
fn witnesses(bencher: Bencher, strategy: &str) {
    const ROUNDS: usize = 21;
    let spec =
        RunSpec::from_scenario(Scenario { strategy: Strategy::preset(strategy).expect("a preset"), ..scenario() });
    let search = || spec.exploration(Bounds::default(), Forbid::USUAL.to_vec());
    let extra_runs = || search().extra_runs().is_partial();

    let mut ratios = [(); ROUNDS].map(|()| {
        let plans = duration_of(|| search().finish());
        (plans + duration_of(extra_runs))
            .div_duration_f64(plans + duration_of(|| spec.run_ordinary_events(&Bounds::default())))
    });
    ratios.sort_by(f64::total_cmp);
    eprintln!("\n{strategy}: explore with / without the witnesses <= {:.3} (median)", ratios[ROUNDS / 2]);
    bencher.bench_local(extra_runs);
}

fn duration_of<T>(work: impl Fn() -> T) -> Duration {
    let start = Instant::now();
    divan::black_box(work());
    start.elapsed()
}

/// The odds of the default strategy.
#[divan::bench]
fn odds_of_the_default(bencher: Bencher) {
    let scenario = scenario();
    let chances = Chances::default();
    bencher.bench_local(|| odds::odds(&scenario, &chances, odds::USUAL_CUT));
}

/// One item is one sampled run, on all cores.
#[divan::bench]
fn sampled_all_cores(bencher: Bencher) {
    let scenario = scenario();
    let chances = Chances::default();
    let pool = threads(0);
    let never = std::sync::atomic::AtomicBool::new(false);
    bencher
        .counter(ItemsCount::new(100_000_usize))
        .bench_local(|| pool.install(|| RunSpec::from_scenario(scenario.clone()).sample(&chances, 100_000, 0, &never)));
}

fn scenario() -> Scenario {
    let strategy = Strategy::preset("verify-then-retry").expect("a preset");
    Scenario::new(strategy, Fault::preset("late-commit").expect("a preset"))
}
