//! Compares the lab's verdict with the service's own count, over generated services and clients.

mod case;
mod client;
mod service;
mod side_requests;

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::num::NonZeroU32;
use std::sync::atomic::AtomicUsize;

use retryscope::trace::Report;
use retryscope_tools::lab::engine::Write;
use retryscope_tools::lab::summary::test_each_write;

use self::case::{Case, Change, Defect, Habit, Intent, KeyPolicy, Sides, Worker};
use self::service::Service;
use super::at_most_once::keeps_promise;
use super::*;
use crate::lab::seeded::{on_threads, seeds};
use crate::support::effort;

const DEFAULT_CASES: u64 = 800;
const QUICK_CASES: u64 = 60;
/// Rare combinations beyond the quick sample, for which a simpler rule gives a wrong verdict or useless advice.
const HARD_SEEDS: [u64; 46] = [
    3_547, 3_792, 4_056, 5_368, 5_694, 6_061, 6_081, 6_642, 6_974, 7_541, 7_569, 13_708, 13_733, 16_192, 16_459,
    16_491, 18_284, 20_805, 101_046, 104_733, 108_632, 109_079, 112_632, 114_838, 114_861, 115_385, 116_790, 116_793,
    210_648, 219_101, 220_309, 300_397, 306_164, 306_829, 311_733, 314_020, 319_122, 323_575, 336_194, 343_454,
    366_149, 368_345, 385_804, 594_858, 7_300_903, 7_303_742,
];

struct Comparison {
    case: Case,
    /// The service's own count for each task.
    effects: Vec<u32>,
    summary: RunSummary,
    has_fault_hit_order: bool,
}

impl Comparison {
    fn run(seed: u64) -> Self {
        Self::with_fault_free_run(&Case::generate(seed))
    }

    /// Runs the case, after a run without a fault if its expectation comes from one.
    fn with_fault_free_run(case: &Case) -> Self {
        let fault_free = (case.intent == Intent::FaultFreeRun).then(|| Self::of(&Case { fault: "none", ..*case }));
        match fault_free {
            // The table fails with this run, so it is the one to check.
            Some(first) if first.summary.result.verdict != Some(Verdict::ExactlyOnce) => {
                Self { case: Case { intent: Intent::Inferred, ..first.case }, ..first }
            }
            Some(first) => Self::of_each_write(case, &first.summary, None).pop().expect("a run"),
            None => Self::of(case),
        }
    }

    /// The runs that `lab --faults` gives a fault after a fault-free run. Only the last can be its failure.
    fn of_each_write(case: &Case, fault_free: &RunSummary, report: Option<Report>) -> Vec<Self> {
        let is_aimed = Setup { when: case.schedule, ..setup(case.fault) }.has_aimed_fault();
        let writes = if is_aimed { fault_free.writes_to_test().expect("a few writes") } else { &[] };

        let mut runs = Vec::new();
        let Ok(_) = test_each_write(writes, |run| {
            if run.is_repeat {
                runs.pop();
            }
            let comparison = Self::with_report(case, Some(fault_free), Some(run.write), report);
            Ok::<_, Infallible>(runs.push_mut(comparison).summary.clone())
        });
        if runs.is_empty() {
            runs.push(Self::with_report(case, Some(fault_free), None, report));
        }
        runs
    }

    fn of(case: &Case) -> Self {
        Self::with_report(case, None, None, None)
    }

    /// With a report, the run is judged by `--at-most-once`.
    fn with_report(case: &Case, fault_free: Option<&RunSummary>, aim: Option<&Write>, report: Option<Report>) -> Self {
        let service = Arc::new(Service::new(case));
        let handler = Arc::clone(&service);
        let server = serve(move |request, stream| handler.handle(request, stream));
        let mut options = Options {
            at_most_once: report.is_some(),
            https: case.is_https,
            key: case.key_option.map(str::to_owned),
            ..Options::default()
        };
        if case.intent == Intent::Stated {
            options.expect = u32::try_from(case.tasks * case.rows).ok().and_then(NonZeroU32::new);
        }
        // The generated workers run on counts rather than on a clock, so there is nothing to wait for.
        options.settle = Some(Duration::ZERO);
        let count = case.count.map(|request| Count::new(request, "").expect("a count"));
        let pattern = if case.sides.has_match_option { "POST /*orders" } else { "POST /*" };
        let lab = open_matching_proxy(
            pattern,
            &server.url(),
            count,
            Setup { when: case.schedule, ..setup(case.fault) },
            options,
        );
        if let Some(fault_free) = fault_free {
            lab.engine.compare_with(fault_free);
        }
        if let Some(write) = aim {
            lab.engine.aim_at(write);
        }
        client::run(case, &lab, &service);
        if let Some(report) = report {
            lab.engine.report(report);
        }
        // A record keeps the credits as they were guessed, so with side requests it may show a duplicate.
        let summary = if case.intent == Intent::Inferred && case.habit != Habit::SendsSideRequests {
            finish(&lab)
        } else {
            finish_expecting(&lab)
        };
        Self {
            case: *case,
            effects: service.final_effects(),
            summary,
            has_fault_hit_order: client::has_fault_hit_order(case, &lab),
        }
    }

    fn truth(&self) -> Verdict {
        self.effects.iter().copied().map(Verdict::of).max().expect("a task")
    }

    /// Whether the evidence is known to have two readings, and the option that the lab names gives the right verdict.
    fn is_settled_by_advice(&self) -> bool {
        let Self { case, summary: RunSummary { doubts, .. }, .. } = self;
        // Without a key, these may be two tasks that share a name, of which the first was lost.
        let is_reworded =
            case.key_policy == KeyPolicy::None && matches!(case.change, Change::Field("note" | "wording"));
        // The copy of a request may still be running when the next one arrives.
        let has_copies = matches!(case.fault, "redelivery" | "concurrent");
        let has_running_copy = has_copies && doubts.contains(&Doubt::Attribution);
        // If that next request is a search, either route may have raised the count.
        let has_search_beside_copy =
            has_copies && case.habit == Habit::Searches && doubts.contains(&Doubt::GuessedRoute);
        // The service deduplicates by a field that the lab was not told about.
        let has_unknown_name = case.has_unique_orders && case.key_option.is_none() && !case.is_ordinary();
        let names = |option| doubts.iter().any(|doubt| doubt.to_string().contains(option));
        let advised = if (is_reworded || has_running_copy) && case.intent != Intent::Stated && names("--expect") {
            Case { intent: Intent::Stated, ..*case }
        } else if has_unknown_name && names("--key") {
            Case { key_option: Some("order"), ..*case }
        } else if has_search_beside_copy && !case.sides.has_match_option && names("--match") {
            Case { sides: Sides { has_match_option: true, ..case.sides }, ..*case }
        } else {
            return false;
        };
        let second = Self::of(&advised);
        second.summary.result.verdict.is_some() && second.violation().is_none()
    }

    fn advises_passed_option(&self) -> bool {
        let text = self.summary.text(None).to_lowercase().split_whitespace().collect::<Vec<_>>().join(" ");
        let is_stated = self.case.intent == Intent::Stated;
        let options = [("--settle", true), ("--key", self.case.key_option.is_some()), ("--expect", is_stated)];
        options.iter().any(|(option, is_passed)| *is_passed && text.contains(&format!("pass {option}")))
    }

    fn violation(&self) -> Option<&'static str> {
        let Self { case, effects, summary: RunSummary { result, doubts, .. }, .. } = self;
        let is_synchronous = case.count.is_some() && case.worker == Worker::Synchronous;
        let is_named = case.key_option.is_some()
            && case.defect == Defect::None
            && case.rows == 1
            && !(case.key_policy == KeyPolicy::Constant && case.is_concurrent)
            && matches!(case.habit, Habit::None | Habit::Searches)
            && !matches!(case.change, Change::SessionCookie | Change::Route)
            && !(case.key_policy == KeyPolicy::PerAttempt && matches!(case.change, Change::Clock | Change::Field(_)));
        // The total is right, so the lab may only be able to doubt it. The run fails either way.
        let has_offsetting_effects = effects.contains(&0) && effects.iter().sum::<u32>() as usize == case.tasks;
        // A task that the lab refused is nobody's failure.
        let is_refused = doubts.contains(&Doubt::Refused) && case.habit == Habit::SendsOversized;
        // Under a key that concurrent tasks share, a rejected retry in new words looks like a lost task of its own.
        let may_be_lost_task = case.is_concurrent
            && case.key_policy == KeyPolicy::Constant
            && case.change != Change::Nothing
            && matches!(case.defect, Defect::FailsAfterWrite(_))
            && case.key_option.is_none()
            && doubts == &[Doubt::IdenticalTasks];
        let is_decidable = is_synchronous
            && !may_be_lost_task
            && !is_refused
            && !has_offsetting_effects
            && (case.intent == Intent::Stated || is_named || case.is_ordinary());
        match result.verdict {
            _ if result.trouble.is_some() => Some("error"),
            _ if self.advises_passed_option() => Some("advises an option that was passed"),
            _ if json!(self.summary)["retryBody"] == "lost" => Some("needless alarm about a retry"),
            Some(Verdict::ExactlyOnce) if self.truth() != Verdict::ExactlyOnce => Some("false pass"),
            Some(Verdict::Duplicate) if self.truth() != Verdict::Duplicate => Some("false duplicate"),
            Some(Verdict::Missing) if !effects.contains(&0) => Some("false missing"),
            None if is_decidable && !self.is_settled_by_advice() => Some("needless unknown"),
            // The fault of an ordinary client must reach its write.
            Some(Verdict::ExactlyOnce)
                if is_synchronous
                    && case.is_ordinary()
                    && case.schedule == FaultSchedule::AsPlanned
                    && self.summary.failure(None).is_some() =>
            {
                Some("needlessly untested")
            }
            None if doubts.is_empty() => Some("unknown without a remedy"),
            _ if case.count.is_some() && result.charges > effects.iter().sum::<u32>() as usize * case.rows => {
                Some("overcount")
            }
            _ => None,
        }
    }
}

#[test]
fn verdicts_agree_with_the_services_own_count() {
    let seeds = seeds(if effort::is_thorough() { DEFAULT_CASES } else { QUICK_CASES });
    let comparisons = on_threads(&seeds, Comparison::run);
    let mut matrix = BTreeMap::<_, u32>::new();
    let mut violations = BTreeMap::<_, u32>::new();
    for comparison in &comparisons {
        let Comparison { case, effects, summary, .. } = comparison;
        *matrix
            .entry((case.intent == Intent::Stated && case.count.is_some(), comparison.truth(), summary.result.verdict))
            .or_default() += 1;
        if let Some(violation) = comparison.violation() {
            *violations.entry(violation).or_default() += 1;
            println!("{violation}: effects {effects:?}, {case:?}\n  {}", summary.result.line());
        }
    }
    for ((has_both, truth, verdict), count) in &matrix {
        let options = if *has_both { "--count and --expect" } else { "other options" };
        println!(
            "{options:<20}  service {:<12} lab {:<12} {count:>5}",
            truth.name(),
            verdict.map_or("unknown", Verdict::name)
        );
    }
    assert!(violations.is_empty(), "violations: {violations:?}");
    for verdict in [Verdict::ExactlyOnce, Verdict::Missing, Verdict::Duplicate] {
        assert!(
            (comparisons.len() as u64) < QUICK_CASES || matrix.contains_key(&(false, verdict, Some(verdict))),
            "no case was {verdict:?}"
        );
    }
}

#[test]
#[ignore = "slow: it runs each client twice, once with TLS"]
fn generated_clients_get_the_same_verdicts_over_both_schemes() {
    let seeds = seeds(DEFAULT_CASES / 4);

    let pairs = on_threads(&seeds, |seed| {
        // The order of overlapping requests varies from run to run, and the verdict with it.
        let case = Case { is_concurrent: false, ..Case::generate(seed) };
        [false, true].map(|is_https| Comparison::with_fault_free_run(&Case { is_https, ..case }))
    });

    let mut verdicts = BTreeSet::new();
    for [plain, secure] in &pairs {
        let context = format!("{:?}\n{}\n{}", plain.case, plain.summary.text(None), secure.summary.text(None));
        assert_eq!(secure.violation(), None, "{context}");
        // The network's copies overlap too.
        if matches!(plain.case.fault, "redelivery" | "concurrent") {
            continue;
        }
        assert_eq!(secure.effects, plain.effects, "{context}");
        assert_eq!(secure.summary.result.verdict, plain.summary.result.verdict, "{context}");
        assert_eq!(secure.summary.doubts, plain.summary.doubts, "{context}");
        assert_eq!(secure.summary.failure(None), plain.summary.failure(None), "{context}");
        verdicts.insert(secure.summary.result.verdict);
    }
    assert!((pairs.len() as u64) < QUICK_CASES || verdicts.len() == 4, "only {verdicts:?}");
}

#[test]
fn at_most_once_never_passes_a_duplicate_or_a_false_report() {
    let cases = effort::either(DEFAULT_CASES / 4, 8);
    let passes = AtomicUsize::new(0);
    in_parallel([Report::Completed, Report::Failed, Report::UnknownEscalate], |report| {
        for case in seeds(cases).map(Case::generate) {
            let fault_free =
                Comparison::with_report(&Case { fault: "none", ..case }, None, None, Some(Report::Completed));
            // The run must not pass even if the run without a fault has already failed the table.
            let runs = Comparison::of_each_write(&case, &fault_free.summary, Some(report));
            for Comparison { effects, summary, .. } in runs.iter().filter(|run| run.summary.failure(None).is_none()) {
                let counts: Vec<usize> = effects.iter().map(|effects| *effects as usize).collect();
                assert!(keeps_promise(&counts, Some(report)), "{effects:?}, {case:?}\n{}", summary.text(None));
                passes.fetch_add(1, Ordering::Relaxed);
            }
        }
    });
    assert!(passes.into_inner() > 0);
}

#[test]
fn rare_combinations_agree_too() {
    for seed in effort::sampled(HARD_SEEDS, 4) {
        let comparison = Comparison::run(seed);
        assert_eq!(comparison.violation(), None, "{:?}\n{}", comparison.case, comparison.summary.result.line());
    }
}

/// Whether the search overlaps with a copy varies from run to run.
#[test]
fn a_search_beside_a_running_copy_is_right_or_settled_by_the_advised_option() {
    for seed in [7_300_902, 7_302_444] {
        for _ in 0..effort::count(40) {
            let comparison = Comparison::run(seed);
            assert_eq!(comparison.violation(), None, "{}", comparison.summary.text(None));
        }
    }
}

/// Concurrent tasks share a key, and one fails after its write. The order of their requests varies from run to run.
#[test]
fn a_rejected_retry_of_a_concurrent_task_is_right_or_names_the_option_that_settles_it() {
    let case = Case::generate(810_389);
    for _ in 0..effort::either(100, 3) {
        let plain = Comparison::of(&case);
        let names_key = plain.summary.doubts.iter().any(|doubt| doubt.to_string().contains("Pass --key"));
        assert_eq!(plain.violation(), None, "{}", plain.summary.text(None));
        assert!(plain.summary.result.verdict.is_some() || names_key, "{}", plain.summary.text(None));

        let named = Comparison::of(&Case { key_option: Some("order"), ..case });
        assert_eq!(named.violation(), None, "{}", named.summary.text(None));
        assert!(named.summary.result.verdict.is_some(), "{:?}\n{}", named.effects, named.summary.text(None));
    }
}

/// The same tasks in one fixed order. The second takes effect twice and the first is rejected, so the total is right.
#[test]
fn a_duplicate_does_not_make_up_for_the_rejected_task_that_it_overtook() {
    let case = Case { is_overtaken: true, ..Case::generate(810_389) };
    let plain = Comparison::of(&case);
    assert_eq!(plain.effects, [0, 2]);
    assert_eq!(plain.summary.result.verdict, None, "{}", plain.summary.text(None));
    assert_eq!(plain.summary.doubts, [Doubt::IdenticalTasks]);

    let named = Comparison::of(&Case { key_option: Some("order"), ..case });
    assert_eq!(named.effects, [0, 2]);
    assert_eq!(named.summary.result.verdict, Some(Verdict::Missing), "{}", named.summary.text(None));
}
