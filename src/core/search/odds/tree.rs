//! Enumerates the runs of a policy under random faults, each with its probability.
//!
//! The [parent module](super) describes the tree and its approximations.
//!
//! A random delay has too many lengths to try each, so it is split into ranges with the same order of events. If a late
//! request takes 40 s to 2 h, and a lookup comes at 60 s:
//!
//! ```text
//! request 1 is late
//! ├─ by 40 s to 60 s     the lookup finds the charge
//! └─ by 60 s to 2 h      the lookup misses it
//! ```
//!
//! Each range is a branch with its own probability, and is simulated at its mean length. A fault further down the tree
//! may add an event, such as a timeout at 90 s. The range that contains 90 s is then split again.

use std::sync::atomic::{AtomicBool, Ordering};

use super::delay::{DelaySource, RandomDelay};
use super::{CompensatedSum, Odds};
use crate::model::fault::FaultPlan;
use crate::model::spec::RunSpec;
use crate::model::{Participants, SimDuration};
use crate::search::bounds::FaultKind;
use crate::search::chances::{Chances, Lateness};
use crate::search::instants::{Sweep as RangeSplitter, TimeRange, simulate_for_sweep};
use crate::search::walk::Target;
use crate::sim::{JitteredPause, Simulator, TooManyEvents};
use crate::trace::Event;

/// How one pass over the tree ended.
pub(super) enum Enumeration {
    Complete(Odds),
    Failed(TooManyEvents),
    Cancelled,
}

pub(super) fn enumerate_runs(spec: &RunSpec, chances: &Chances, prune_below: f64, stop: &AtomicBool) -> Enumeration {
    // Let each run last until even the slowest message can arrive.
    let spec = spec.with_horizon_for(chances.longest_delay());
    let participants = spec.participants();
    let mut tree = Tree {
        participants: &participants,
        chances,
        prune_below,
        simulator: Simulator::default(),
        range_splitter: RangeSplitter::default(),
        sums: Odds::default(),
        last_run: Vec::new(),
        problem: None,
        stop,
    };
    let root =
        Branch { decided_calls: 0, decided_lookups: 0, delay: None, probability_of_fixed_choices: 1.0, is_exact: true };
    tree.visit(&mut FaultPlan::default(), root);

    // A cancelled enumeration has incomplete sums.
    if stop.load(Ordering::Relaxed) {
        return Enumeration::Cancelled;
    }
    match tree.problem {
        Some(problem) => Enumeration::Failed(problem),
        None => Enumeration::Complete(tree.sums.totals()),
    }
}

/// A position in the tree. The faults that lead to it are in a [`FaultPlan`], which all branches share and modify.
#[derive(Clone, Copy)]
struct Branch {
    /// If this is 2, the branch has chosen what happens to calls 1 and 2. Later calls have no fault for now.
    decided_calls: u32,
    decided_lookups: u32,
    /// The latest random delay, whose range may still be split. `None` if the branch has had no random delay.
    delay: Option<RandomDelay>,
    /// The product of the probabilities of all choices so far, such as 0.1 for "request 1 is late". The range of
    /// `delay` may still shrink, so it is left out here. [`Branch::probability`] includes it.
    probability_of_fixed_choices: f64,
    /// False once an approximation was made. All leaves below then add to [`Odds::error`].
    is_exact: bool,
}

impl Branch {
    /// This branch after a further choice that has the given probability.
    fn scaled(self, probability: f64) -> Self {
        Self { probability_of_fixed_choices: self.probability_of_fixed_choices * probability, ..self }
    }

    const fn approximated(self) -> Self {
        Self { is_exact: false, ..self }
    }

    /// The probability of the whole branch. If 10 % of requests are late, and the range of `delay` covers half of
    /// those, it is 0.05.
    fn probability(self, chances: &Chances) -> f64 {
        self.probability_of_fixed_choices * self.delay.map_or(1.0, |delay| delay.probability(&chances.lateness))
    }

    const fn has_decided(self, target: Target) -> bool {
        match target {
            Target::Call(number) => number <= self.decided_calls,
            Target::Lookup(number) => number <= self.decided_lookups,
        }
    }
}

/// A random choice, at which a branch divides.
#[derive(Clone, Copy)]
enum Choice {
    /// Which fault a [target](crate::search#terms) gets, if any.
    FaultOf(Target),
    LengthOf(JitteredPause),
}

/// Visits the tree depth first. Each level of the tree is one round of this recursion:
///
/// ```text
/// visit                        splits the branch's random delay into ranges, and for each range calls:
/// └─ simulate_and_descend      runs the plan, finds the next random choice, and calls one of:
///    ├─ add_leaf               if no choice is left, or the branch is pruned
///    ├─ visit_with_pause       calls `visit` with a pause as the random delay
///    └─ visit_each_fault       calls `visit` with no fault for a message, and for each kind of fault calls:
///       └─ visit_with_fault    calls `visit` with that fault
/// ```
///
/// To avoid copies, all levels share one plan. Each level adds its fault or pause, and removes it before it returns.
struct Tree<'a> {
    participants: &'a Participants<'a>,
    chances: &'a Chances,
    prune_below: f64,
    simulator: Simulator,
    /// Splits the lengths of a delay into ranges with one order of events each.
    range_splitter: RangeSplitter,
    sums: Odds<CompensatedSum>,
    last_run: Vec<Event>,
    problem: Option<TooManyEvents>,
    stop: &'a AtomicBool,
}

impl Tree<'_> {
    /// Adds every leaf below `branch` to the sums.
    fn visit(&mut self, plan: &mut FaultPlan, branch: Branch) {
        if self.problem.is_some() || self.stop.load(Ordering::Relaxed) {
            return;
        }
        let Some(delay) = branch.delay else { return self.simulate_and_descend(plan, branch) };
        if branch.probability(self.chances) < self.prune_below {
            // `simulate_and_descend` would prune every range, so save the work of splitting.
            return self.simulate_and_descend(plan, branch.approximated());
        }

        for range in self.split_by_event_order(plan, delay) {
            let narrowed = RandomDelay { range, ..delay };
            self.simulate_and_descend(plan, Branch { delay: Some(narrowed), ..branch });
        }
    }

    fn simulate_and_descend(&mut self, plan: &mut FaultPlan, branch: Branch) {
        if let Some(delay) = branch.delay {
            delay.write_mean_into(plan);
        }
        self.last_run.clear();
        let seed = self.participants.scenario.seed;
        if let Err(problem) = self.simulator.run_under(self.participants, plan, seed, &mut self.last_run) {
            self.problem = Some(problem);
            return;
        }

        let probability = branch.probability(self.chances);
        let Some(choice) = self.next_choice(branch) else {
            // The plan lists a pause only if it was split. If the run had more pauses, the simulator drew their
            // lengths.
            let has_drawn_pause = self.simulator.jittered_pauses().len() > plan.pauses.len();
            let leaf = if has_drawn_pause { branch.approximated() } else { branch };
            return self.add_leaf(leaf, probability);
        };

        let is_worth_following = probability >= self.prune_below;
        if !is_worth_following {
            return self.add_leaf(branch.approximated(), probability);
        }
        match choice {
            Choice::LengthOf(pause) => self.visit_with_pause(plan, branch, pause),
            Choice::FaultOf(target) => self.visit_each_fault(plan, branch, target),
        }
    }

    /// Adds the last run to the sums.
    fn add_leaf(&mut self, leaf: Branch, probability: f64) {
        if !leaf.is_exact {
            self.sums.error.add(probability);
        }
        self.sums.add_run(&self.last_run, self.participants, probability);
    }

    /// The earliest choice in the last run that `branch` has not made yet.
    fn next_choice(&self, branch: Branch) -> Option<Choice> {
        // A pause is split only if it is the run's first random delay.
        let has_random_delay = branch.delay.is_some();
        let pause = if has_random_delay { None } else { self.simulator.jittered_pauses().first().copied() };

        // Choices are made in time order, so an undecided message comes first only if it is sent before the pause.
        let events_before_pause = pause.map_or(self.last_run.len(), |pause| pause.event_index as usize);
        let mut sent = self.last_run.iter().take(events_before_pause).filter_map(Target::sent_in);
        match sent.find(|&target| !branch.has_decided(target) && can_have_fault(target, self.chances)) {
            Some(target) => Some(Choice::FaultOf(target)),
            None => pause.map(Choice::LengthOf),
        }
    }

    fn visit_with_pause(&mut self, plan: &mut FaultPlan, branch: Branch, pause: JitteredPause) {
        let source = DelaySource::FirstPause { pause };
        self.visit_with_new_delay(plan, branch, source, pause.shortest, pause.longest);
        // Remove that pause again. The plan has no other.
        plan.pauses.clear();
    }

    /// Visits the branch in which `target` has no fault, and one for each fault that it can have.
    fn visit_each_fault(&mut self, plan: &mut FaultPlan, mut branch: Branch, target: Target) {
        match target {
            Target::Call(number) => branch.decided_calls = number,
            Target::Lookup(number) => branch.decided_lookups = number,
        }
        let chances = self.chances;
        let earlier_call_faults = plan.calls.len();
        let earlier_lookup_faults = plan.lookups.len();

        let chance_of_any_fault: f64 = possible_faults(target, chances).map(|(_, probability)| probability).sum();
        let no_fault = (1.0 - chance_of_any_fault).max(0.0);
        if no_fault > 0.0 {
            self.visit(plan, branch.scaled(no_fault));
        }

        for (kind, probability) in possible_faults(target, chances) {
            self.visit_with_fault(plan, branch.scaled(probability), target, kind);
            plan.calls.truncate(earlier_call_faults);
            plan.lookups.truncate(earlier_lookup_faults);
        }
    }

    /// Gives `target` a fault of this kind, and visits each delay that the fault can have.
    fn visit_with_fault(&mut self, plan: &mut FaultPlan, branch: Branch, target: Target, kind: FaultKind) {
        let chances = self.chances;
        if kind == FaultKind::Copied {
            // A copy follows its original after a fixed time, so it has no random delay.
            target.set_fault(plan, kind, chances.copies_apart);
            return self.visit(plan, branch);
        }
        if !kind.is_late() {
            target.set_fault(plan, kind, SimDuration::ZERO);
            return self.visit(plan, branch);
        }

        match &chances.lateness {
            Lateness::Listed(delays) => {
                for &(delay, probability) in delays {
                    target.set_fault(plan, kind, delay);
                    self.visit(plan, branch.scaled(probability));
                }
            }
            // The delay can have any length between these limits, such as 40 s and 2 h.
            Lateness::Tail { from, to } => {
                self.visit_with_new_delay(plan, branch, DelaySource::LateMessage(target, kind), *from, *to);
            }
        }
    }

    /// Adds a pause or a late message to the plan, and visits the branch that has it as its random delay.
    fn visit_with_new_delay(
        &mut self,
        plan: &mut FaultPlan,
        mut branch: Branch,
        source: DelaySource,
        shortest: SimDuration,
        longest: SimDuration,
    ) {
        // Any length will do for now, because each simulation first sets the length that it needs.
        source.set_length(plan, shortest);

        // Only one random delay is split at a time. If request 2 is late as well as request 1, the delay of request 1
        // becomes a fixed choice: it stays at the mean of its range from here on. That is an approximation.
        if let Some(earlier) = branch.delay {
            earlier.write_mean_into(plan);
            branch = branch.scaled(earlier.probability(&self.chances.lateness)).approximated();
        }
        self.visit(plan, Branch { delay: Some(RandomDelay::new(source, shortest, longest)), ..branch });
    }

    /// Splits a delay into ranges with the same order of events.
    fn split_by_event_order(&mut self, plan: &FaultPlan, delay: RandomDelay) -> Vec<TimeRange> {
        let participants = self.participants;
        let mut trial_plan = plan.clone();
        let simulate_length = |length: SimDuration, events: &mut Vec<Event>| {
            // After a cancellation, leave `events` empty, so that the splitter finds nothing more to split.
            if self.stop.load(Ordering::Relaxed) {
                return;
            }
            delay.source.set_length(&mut trial_plan, length);
            simulate_for_sweep(&mut self.simulator, participants, &trial_plan, events);
        };

        let (ranges, is_complete) = self.range_splitter.split_lengths(participants, plan, delay.range, simulate_length);
        // The splitter gave up, so the ranges may omit some lengths, and the probabilities would not add up to 1.
        if !is_complete {
            self.problem = Some(TooManyEvents);
        }
        ranges
    }
}

/// The faults whose probability for `target` is above zero, each with its probability.
fn possible_faults(target: Target, chances: &Chances) -> impl Iterator<Item = (FaultKind, f64)> {
    chances.likely(target.is_lookup())
}

fn can_have_fault(target: Target, chances: &Chances) -> bool {
    // The user limits how many messages can have a fault. A limit of 4 means calls 1 to 4, and lookups 1 to 4.
    let limit = chances.calls;
    let is_within_limit = target.number() <= limit;
    is_within_limit && possible_faults(target, chances).next().is_some()
}
