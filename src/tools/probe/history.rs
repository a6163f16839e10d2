//! Plans the `history` check, a seeded schedule of interleaved requests, and shortens a failing plan. No clock or I/O.
//!
//! A plan has six operations, each with its own key and a [`Pattern`] of requests. All times are in percent of the
//! service's response time, so a request that is sent at 40 gets its response at about 140. A plan might start:
//!
//! ```text
//! at 40  operation 1  Send
//! at 45  operation 2  HangUp { after: 30 }
//! at 52  operation 1  Send                   (a *copy*, because the first request is still running)
//! ```

use std::collections::BTreeSet;
use std::ops::Range;

use retryscope_core::model::draw::{self, Stream};

/// Times are in percent of the service's response time, so that a plan fits any service.
pub(super) type Percent = u32;

pub(super) const OPERATION_COUNT: usize = PATTERNS.len();
/// The longest pattern is `Copies`, with a first request, its copies and a retry.
pub(super) const STEPS_PER_OPERATION_MAX: usize = COPIES as usize + 2;
const COPIES: u32 = 8;
/// Copies continue until shortly after the response is sent, because a service may store the response only then.
const COPY_SPAN: Percent = 128;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Send,
    HangUp {
        after: Percent,
    },
    /// Sends `--other-data` under the operation's key.
    SendOtherBody,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Step {
    pub(super) operation: usize,
    pub(super) at: Percent,
    pub(super) action: Action,
}

/// The ways to disturb one operation. Every plan has all of them, so that no seed is much weaker than another.
#[derive(Clone, Copy)]
enum Pattern {
    Copies,
    HangUps,
    Retries,
    ChangedBodies,
}

const PATTERNS: [Pattern; 6] =
    [Pattern::Retries, Pattern::Copies, Pattern::HangUps, Pattern::ChangedBodies, Pattern::Copies, Pattern::HangUps];

#[derive(Clone, Copy)]
pub(super) enum Bodies {
    SomeChanged,
    /// Ordinary retries take the place of the changed bodies.
    Unchanged,
}

/// The steps in time order.
pub(super) fn plan(seed: u64, bodies: Bodies) -> Vec<Step> {
    let mut planner = Planner::new(seed);
    for (operation, pattern) in PATTERNS.into_iter().enumerate() {
        planner.operation = operation;
        // Spread the starts over three response times.
        planner.now = planner.random_in(0..300);
        match pattern {
            Pattern::Copies => planner.copies(),
            Pattern::HangUps => planner.hang_ups(),
            Pattern::Retries => planner.retries(),
            Pattern::ChangedBodies => planner.changed_bodies(bodies),
        }
    }
    planner.steps.sort_by_key(|step| step.at);
    planner.steps
}

/// One operation with copies throughout the time of its handler, and with no other disturbance.
pub(super) fn plan_of_copies(seed: u64) -> Vec<Step> {
    let mut planner = Planner::new(seed);
    planner.copies();
    planner.steps
}

struct Planner {
    seed: u64,
    draws: u64,
    operation: usize,
    now: Percent,
    steps: Vec<Step>,
}

impl Planner {
    const fn new(seed: u64) -> Self {
        Self { seed, draws: 0, operation: 0, now: 0, steps: Vec::new() }
    }

    fn random_in(&mut self, range: Range<Percent>) -> Percent {
        self.draws += 1;
        let bits = draw::bits(self.seed, Stream::Sample, self.draws);
        let offset = bits % u64::from(range.end - range.start);
        range.start + Percent::try_from(offset).expect("a remainder is below its divisor")
    }

    fn push(&mut self, action: Action) {
        self.steps.push(Step { operation: self.operation, at: self.now, action });
    }

    /// Adds a step after a random pause.
    fn push_after(&mut self, pause: Range<Percent>, action: Action) {
        self.now += self.random_in(pause);
        self.push(action);
    }

    /// A request, its copies and a retry. `COPY_SPAN` is divided into equal slices, and each slice gets one copy at a
    /// random time. Fully random times could leave a part of the handler's work untested.
    fn copies(&mut self) {
        let start = self.now;
        let slice = COPY_SPAN / COPIES;
        self.push(Action::Send);
        for index in 0..COPIES {
            self.now = start + index * slice;
            self.push_after(0..slice, Action::Send);
        }
        self.push_after(100..200, Action::Send);
    }

    /// Hangs up on the first request and on its retry, and lets the next complete. Then hangs up on a replay, and
    /// retries.
    fn hang_ups(&mut self) {
        self.hang_up_then_pause_for(0..60);
        self.hang_up_then_pause_for(0..120);
        self.push(Action::Send);

        // Let that request complete, so that the next one is a replay.
        self.now += 130;
        self.hang_up_then_pause_for(50..100);
        self.push(Action::Send);
    }

    fn hang_up_then_pause_for(&mut self, pause: Range<Percent>) {
        let after = self.random_in(5..100);
        self.push(Action::HangUp { after });
        self.now += after + self.random_in(pause);
    }

    /// A request, and five retries after it has completed.
    fn retries(&mut self) {
        self.push(Action::Send);
        self.now += 100;
        for _ in 0..5 {
            self.push_after(30..100, Action::Send);
        }
    }

    /// Sends a changed body while the first request runs, and again afterwards. A normal retry follows each.
    fn changed_bodies(&mut self, bodies: Bodies) {
        let change = match bodies {
            Bodies::SomeChanged => Action::SendOtherBody,
            Bodies::Unchanged => Action::Send,
        };
        self.push(Action::Send);
        self.push_after(25..45, change);
        self.push_after(15..35, Action::Send);
        self.push_after(120..180, change);
        self.push_after(50..100, Action::Send);
    }
}

/// The distinct operations of some steps, in order of first use.
pub(super) fn operations(steps: &[Step]) -> Vec<usize> {
    first_steps(steps).iter().map(|step| step.operation).collect()
}

/// Shorter versions of a failing plan, the most promising first. `suspect` is an operation whose responses were wrong.
pub(super) fn shorter_plans(steps: &[Step], suspect: Option<usize>) -> Vec<Vec<Step>> {
    let mut operations = operations(steps);
    // Put the suspect first, so that it is the first to run alone and the last to be left out.
    operations.sort_by_key(|operation| Some(*operation) != suspect);

    // Try each operation alone, then only each operation's first step, and then the plan without each operation.
    let mut candidates: Vec<Vec<Step>> = Vec::new();
    for &kept in &operations {
        candidates.push(steps_of(steps, kept));
    }
    candidates.push(first_steps(steps));
    for &dropped in operations.iter().rev() {
        candidates.push(steps.iter().copied().filter(|step| step.operation != dropped).collect());
    }

    // Cut out each half of the steps, then each quarter, and so on.
    let mut size = steps.len() / 2;
    while size > 0 {
        // Later steps are cut first, because the earliest one usually makes the service store the key.
        for end in (1..=steps.len()).rev().step_by(size) {
            let start = end.saturating_sub(size);
            candidates.push([&steps[..start], &steps[end..]].concat());
        }
        size /= 2;
    }

    candidates.retain(|candidate| !candidate.is_empty() && candidate.len() < steps.len());
    candidates
}

pub(super) fn steps_of(steps: &[Step], operation: usize) -> Vec<Step> {
    steps.iter().copied().filter(|step| step.operation == operation).collect()
}

/// The first request of each operation. These are enough to show that operations disturb one another.
fn first_steps(steps: &[Step]) -> Vec<Step> {
    let mut seen = BTreeSet::new();
    steps.iter().copied().filter(|step| seen.insert(step.operation)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_determines_a_bounded_plan() {
        assert_ne!(plan(1, Bodies::SomeChanged), plan(2, Bodies::SomeChanged));
        for seed in 0..100 {
            let steps = plan(seed, Bodies::SomeChanged);
            assert_eq!(steps, plan(seed, Bodies::SomeChanged));
            assert_eq!(operations(&steps).len(), OPERATION_COUNT);
            assert!(steps.len() <= OPERATION_COUNT * STEPS_PER_OPERATION_MAX);
            assert!(steps.iter().any(|step| step.action == Action::SendOtherBody));
            assert!(plan(seed, Bodies::Unchanged).iter().all(|step| step.action != Action::SendOtherBody));
        }
    }

    #[test]
    fn shorter_plans_lead_to_a_minimal_failure() {
        // Fails if a changed body follows a request of its operation.
        let fails = |steps: &[Step]| {
            let follows = |index: usize| steps[..index].iter().any(|step| step.operation == steps[index].operation);
            (0..steps.len()).any(|index| steps[index].action == Action::SendOtherBody && follows(index))
        };
        let mut steps = plan(1, Bodies::SomeChanged);
        while let Some(shorter) = shorter_plans(&steps, None).into_iter().find(|candidate| fails(candidate)) {
            steps = shorter;
        }
        assert_eq!(steps.iter().map(|step| step.action).collect::<Vec<_>>(), [Action::Send, Action::SendOtherBody]);
    }
}
