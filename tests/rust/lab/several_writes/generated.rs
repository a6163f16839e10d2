//! Generated clients with several kinds of write, beside logins and searches, judged by the shop's own count.

use super::*;
use crate::lab::seeded::{Random, on_threads, seeds};

const CASES: u64 = 120;
const QUICK_CASES: u64 = 2;
const FAULTS: [&str; 6] = ["lost-ack", "lost-ack", "error-after", "gateway-503", "redelivery", "lost-request"];

#[derive(Debug)]
struct Case {
    seed: u64,
    fault: &'static str,
    has_fault_free_run: bool,
    steps: Vec<Step<'static>>,
}

impl Case {
    fn generate(seed: u64) -> Self {
        let mut random = Random::new(seed);
        let mut steps = Vec::new();
        for _ in 0..random.pick(&[2, 2, 3, 4]) {
            let side_request = random.pick(&[None, None, Some(LOGIN), Some(SEARCH), Some(UPDATE)]);
            steps.extend(side_request.map(|step| step.or(random.pick(&[AfterFailure::Retry, AfterFailure::Stop]))));
            steps.push(Step {
                key: random.pick(&[Key::Pinned, Key::Pinned, Key::Pinned, Key::None, Key::None, Key::NewEachTime]),
                after_failure: random.pick(&[AfterFailure::Retry, AfterFailure::Retry, AfterFailure::GoOn]),
                ..random.pick(&[ORDER, ORDER, PAYMENT, CREDIT])
            });
        }
        steps.extend(random.pick(&[None, Some(SEARCH.or(AfterFailure::Stop))]));
        Self { seed, fault: random.pick(&FAULTS), has_fault_free_run: random.pick(&[true, false]), steps }
    }

    /// The last run, and the effects of each step in it.
    fn run(&self, steps: &[Step<'_>], has_fault_free_run: bool, options: &[&str]) -> (LastRun, Vec<usize>) {
        let faults = if has_fault_free_run { format!("none,{}", self.fault) } else { self.fault.to_owned() };
        let shop = Shop::open();
        let run = LastRun::in_front_of(&shop, &[&["--faults", &faults], options].concat(), steps);
        (run, shop.last_run(steps.len()).iter().map(|step| step.effects).collect())
    }

    /// How often a write takes effect if it is the only request, and gets the fault.
    fn effects_alone(&self, write: Step<'_>) -> usize {
        let has_fault_free_run = false;
        self.run(&[write], has_fault_free_run, &["--match", write.route]).1[0]
    }

    /// Whether the documented rules leave this step untested in a run that passes.
    fn may_stay_untested(&self, number: usize) -> bool {
        let step = self.steps[number];
        let has_key = |step: &Step<'_>| step.key != Key::None;
        let earlier = &self.steps[..number];

        let follows_same_kind = earlier.iter().any(|it| it.route == step.route && has_key(it) == has_key(&step));
        let is_counted_post = |step: &Step<'_>| Shop::is_counted(step.route) && step.route.starts_with("POST");
        let is_first_post = is_counted_post(&step) && !earlier.iter().any(is_counted_post);
        follows_same_kind || (!self.has_fault_free_run && has_key(&step) && !is_first_post)
    }

    fn violation(&self) -> Option<&'static str> {
        let (run, effects) = self.run(&self.steps, self.has_fault_free_run, &[]);
        let writes = self.steps.iter().enumerate().filter(|(_, step)| Shop::is_counted(step.route));
        let alone: Vec<_> = writes.map(|(number, write)| (number, self.effects_alone(*write))).collect();

        if !run.has_passed {
            let is_correct = alone.iter().all(|(_, effects)| *effects == 1);
            return if is_correct { self.violation_for_correct_client(&run) } else { None };
        }
        if alone.iter().any(|(number, _)| effects[*number] != 1) {
            return Some("passes with a wrong number of effects");
        }
        let mut harmful = alone.iter().filter(|(_, effects)| *effects > 1).map(|(number, _)| *number);
        if harmful.clone().any(|number| !self.may_stay_untested(number)) {
            return Some("passes although a write duplicates");
        }
        (harmful.next().is_some() && !run.warns("No fault touched")).then_some("does not name the untested write")
    }

    fn violation_for_correct_client(&self, failed: &LastRun) -> Option<&'static str> {
        if self.has_fault_free_run {
            return Some("fails a correct client");
        }
        let has_fault_free_run = true;
        let does_advice_work = failed.advises_none() && self.run(&self.steps, has_fault_free_run, &[]).0.has_passed;
        (!does_advice_work).then_some("the advice does not work")
    }
}

#[test]
fn no_client_passes_with_a_write_that_duplicates_and_correct_clients_pass() {
    let seeds = seeds(if effort::is_thorough() { CASES } else { QUICK_CASES });

    let results = on_threads(&seeds, |seed| {
        let case = Case::generate(seed);
        case.violation().map(|violation| format!("{violation}, with seed {}: {case:?}", case.seed))
    });

    let violations: Vec<_> = results.into_iter().flatten().collect();
    assert!(violations.is_empty(), "{}", violations.join("\n\n"));
}
