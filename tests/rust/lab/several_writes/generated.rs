//! Generated clients with several kinds of write, beside logins and searches, under every aimed fault.
//!
//! The shop's own count says whether a write is safe: the test sends it alone, under the same fault. That also judges
//! the runs against the mocks, whose own count is the lab's.

use retryscope_tools::lab::faults;

use super::*;
use crate::lab::seeded::{Random, on_threads, seeds};

const SERVICES: [Service; 5] =
    [Service::Shop, Service::McpShop, Service::PaymentMock, Service::McpMock, Service::AnyPathMock];
/// How often a thorough run pairs each fault with each service.
const ROUNDS: usize = 2;
const QUICK_CASES: u64 = 1;

fn aimed_faults() -> Vec<&'static str> {
    faults::names().filter(|name| crate::lab::sockets::setup(name).has_aimed_fault()).collect()
}

#[derive(Debug)]
struct Case {
    fault: &'static str,
    service: Service,
    steps: Vec<Step<'static>>,
}

impl Case {
    /// Consecutive seeds go through every pair of a fault and a service.
    fn generate(seed: u64) -> Self {
        let faults = aimed_faults();
        let index = usize::try_from(seed).expect("a small seed");
        let service = SERVICES[index / faults.len() % SERVICES.len()];

        // A mock takes every request for a write, unless `--match` leaves it out. The payment mock has no such option.
        let (side_requests, writes): (&[_], &[_]) = match service {
            Service::Shop => (&[LOGIN, SEARCH, UPDATE], &[ORDER, ORDER, PAYMENT, CREDIT, UPLOAD]),
            Service::McpShop | Service::AnyPathMock => (&[LOGIN, SEARCH], &[ORDER, ORDER, PAYMENT, CREDIT]),
            Service::PaymentMock | Service::McpMock => (&[], &[ORDER, ORDER, PAYMENT]),
        };
        let mut random = Random::new(seed);
        let mut steps = Vec::new();
        for _ in 0..random.pick(&[2, 2, 3, 4]) {
            if !side_requests.is_empty() && random.pick(&[true, false]) {
                steps.push(random.pick(side_requests).or(random.pick(&[AfterFailure::Retry, AfterFailure::Stop])));
            }
            steps.push(Step {
                key: random.pick(&[Key::Pinned, Key::Pinned, Key::Pinned, Key::Pinned, Key::None, Key::NewEachTime]),
                after_failure: random.pick(&[
                    AfterFailure::Retry,
                    AfterFailure::Retry,
                    AfterFailure::Retry,
                    AfterFailure::GoOn,
                ]),
                ..random.pick(writes)
            });
        }
        Self { fault: faults[index % faults.len()], service, steps }
    }

    fn run(&self, faults: &str) -> Report {
        let test = Test::new(&["--faults", faults], &self.steps).on(self.service);
        if self.service != Service::AnyPathMock {
            return test.run();
        }
        let patterns: Vec<_> = self.writes().flat_map(|(_, write)| ["--match", write.route]).collect();
        test.with(&patterns).run()
    }

    fn writes(&self) -> impl Iterator<Item = (usize, Step<'static>)> {
        self.steps.iter().copied().enumerate().filter(|(_, step)| Shop::is_counted(step.route))
    }

    /// How often a write takes effect in the shop if it is the only request, and gets the fault.
    fn effects_alone(&self, write: Step<'_>) -> usize {
        // A mock crashes before its commit. The shop cannot, so there the same effect takes a lost request.
        let is_mock = !matches!(self.service, Service::Shop | Service::McpShop);
        let fault = if is_mock && self.fault == "service-crash" { "lost-request" } else { self.fault };
        let report = Test::new(&["--faults", fault, "--match", write.route], &[write]).run();
        report.effects.first().map_or(0, |run| run[0])
    }

    /// Whether there is a write of this step's kind among `steps`.
    fn has_kind_in(&self, number: usize, steps: &[Step<'_>]) -> bool {
        let kind = |step: &Step<'_>| (step.noun().to_owned(), step.key == Key::None);
        steps.iter().any(|step| kind(step) == kind(&self.steps[number]))
    }

    fn violation(&self) -> Option<String> {
        let alone: Vec<_> = self.writes().map(|(number, write)| (number, self.effects_alone(write))).collect();
        let is_correct = alone.iter().all(|(_, effects)| *effects == 1);
        let duplicating: Vec<_> = alone.iter().filter(|(_, effects)| *effects > 1).map(|(number, _)| *number).collect();
        let follows_its_kind = |number: &usize| self.has_kind_in(*number, &self.steps[..*number]);

        let with_none = self.run(&format!("none,{}", self.fault));
        let without_none = self.run(self.fault);
        let is_excused = [duplicating.is_empty(), duplicating.iter().all(follows_its_kind)];
        let passes = [&with_none, &without_none].into_iter().zip(is_excused).filter(|(report, _)| report.has_passed());
        for (report, may_all_stay_untested) in passes {
            let has_wrong_effects = report.effects.iter().any(|run| self.writes().any(|(number, _)| run[number] != 1));
            let violation = if has_wrong_effects {
                "passes with a wrong number of effects"
            } else if !may_all_stay_untested {
                "passes although a write duplicates"
            } else if !duplicating.is_empty() && !report.warns("No fault touched") {
                "does not name the untested write"
            } else {
                continue;
            };
            return Some(format!("{violation}\n{}", report.text));
        }

        if is_correct && !with_none.has_passed() {
            return Some(format!("fails a correct client\n{}", with_none.text));
        }
        if is_correct && !without_none.has_passed() && !without_none.advises_none() {
            return Some(format!("does not advise none\n{}", without_none.text));
        }
        self.wrong_name(&with_none, &duplicating)
    }

    /// A duplicate must be blamed on a route whose write duplicates when it is tested alone.
    fn wrong_name(&self, report: &Report, duplicating: &[usize]) -> Option<String> {
        let has_one_route = matches!(self.service, Service::PaymentMock | Service::McpMock);
        if has_one_route || report.result()["verdict"] != "duplicate" {
            return None;
        }
        let name = report.result()["faultedWrites"].to_string();
        let is_guilty = duplicating.iter().any(|number| name.contains(self.steps[*number].noun()));
        (!is_guilty).then(|| format!("blames another write\n{}", report.text))
    }
}

#[test]
fn no_client_passes_with_a_write_that_duplicates_and_correct_clients_pass() {
    let all = aimed_faults().len() * SERVICES.len() * ROUNDS;
    let seeds = seeds(if effort::is_thorough() { all as u64 } else { QUICK_CASES });

    let results = on_threads(&seeds, |seed| {
        let case = Case::generate(seed);
        case.violation().map(|violation| format!("Seed {seed}, {case:?}: {violation}"))
    });

    let violations: Vec<_> = results.into_iter().flatten().collect();
    assert!(violations.is_empty(), "{}", violations.join("\n\n"));
}

#[test]
fn every_named_fault_is_aimed() {
    assert_eq!(aimed_faults(), faults::names().filter(|name| *name != "none").collect::<Vec<_>>());
}
