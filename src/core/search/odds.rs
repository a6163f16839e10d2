//! Outcome probabilities by weighted enumeration.
//!
//! The search branches on the fault of each message in sending order, and weights each finished run by the product
//! of its probabilities. A continuous delay or jittered backoff is split into ranges with the same order of events
//! ([`instants`](super::instants)), each with a closed-form probability, so one such delay is exact.
//!
//! [`Odds::error`] bounds the rest: branches pruned as too unlikely, and runs with two continuous delays, in which
//! the first is fixed at its mean.

use std::sync::atomic::{AtomicBool, Ordering};

use super::bounds::FaultKind;
use super::chances::{Chances, Lateness};
use super::instants::{Sweep, TimeRange, add_end_of_pause};
use super::walk::{Target, set};
use crate::model::fault::{Call, FaultPlan, Pause};
use crate::model::spec::RunSpec;
use crate::model::{Participants, Scenario, SimDuration, Time};
use crate::sim::{DrawnPause, Simulator, TooManyEvents};
use crate::trace::{Event, OutcomeKind, Report, Tally};

/// Outcome probabilities and mean costs.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Odds<T = f64> {
    /// The probability of each outcome, indexed like [`OutcomeKind::ALL`]. With several agents, the worst outcome
    /// counts.
    pub kinds: [T; OutcomeKind::ALL.len()],
    /// The probability of each verdict on the first agent's task.
    pub verdicts: [T; 3],
    /// The absolute error bound of every probability here: the total weight of the approximated branches. Rounding
    /// adds less than 10⁻¹².
    pub error: T,
    /// The mean time until the first agent reports, in milliseconds.
    pub reported_after_ms: T,
    /// The mean number of calls.
    pub calls: T,
    /// The mean number of lookups.
    pub lookups: T,
    /// The probability that the first agent escalates.
    pub escalations: T,
    /// The number of runs enumerated.
    pub runs: u64,
    /// Total events in those runs, as a measure of work.
    pub events: u64,
}

impl Odds {
    /// The probability of an outcome, 0 to 1.
    pub const fn of(&self, kind: OutcomeKind) -> f64 {
        self.kinds[kind as usize]
    }
}

/// The default pruning threshold.
pub const USUAL_CUT: f64 = 1e-12;

/// Computes outcome probabilities, ignoring the scenario's own fault plan. Branches less likely than `cut` are
/// pruned and added to [`Odds::error`].
///
/// # Errors
///
/// A run exceeds the event limit.
pub fn odds(scenario: &Scenario, chances: &Chances, cut: f64) -> Result<Odds, TooManyEvents> {
    odds_until(&RunSpec::of(scenario.clone()), chances, cut, &AtomicBool::new(false)).unwrap_or(Err(TooManyEvents))
}

/// Like [`odds`], but lowers the threshold towards `cut` in steps and ends early, with a larger error, if the work
/// grows too large. If `stop` is set, returns the last complete step, if any.
pub fn odds_in_time(
    scenario: &Scenario,
    chances: &Chances,
    cut: f64,
    stop: &AtomicBool,
) -> Option<Result<Odds, TooManyEvents>> {
    odds_of_spec(&RunSpec::of(scenario.clone()), chances, cut, stop)
}

pub(super) fn odds_of_spec(
    spec: &RunSpec,
    chances: &Chances,
    cut: f64,
    stop: &AtomicBool,
) -> Option<Result<Odds, TooManyEvents>> {
    let mut known = None;
    for cut in [1e-4, 1e-6, 1e-8, 1e-10].map(|rough| cut.max(rough)).into_iter().chain([cut]) {
        let Some(odds) = odds_until(spec, chances, cut, stop) else { break };
        let is_slow = odds.as_ref().map_or(true, |odds| odds.events > EVENTS_TO_REFINE);
        known = Some(odds);
        if is_slow {
            break;
        }
    }
    known
}

/// Refinement stops above this many events, since the next step costs about ten times more. A typical run has 20.
const EVENTS_TO_REFINE: u64 = 4_000_000;

/// One enumeration; `None` if cancelled.
fn odds_until(spec: &RunSpec, chances: &Chances, cut: f64, stop: &AtomicBool) -> Option<Result<Odds, TooManyEvents>> {
    let spec = spec.with_horizon_for(chances.lateness.longest());
    let participants = spec.participants();
    let mut tree = Tree {
        participants: &participants,
        chances,
        cut,
        simulator: Simulator::default(),
        sweep: Sweep::default(),
        sums: Odds::default(),
        events: Vec::new(),
        problem: None,
        stop,
    };
    tree.follow(&mut FaultPlan::default(), [0; 2], None, Weight { probability: 1.0, exact: true });
    // A cancelled enumeration has incomplete sums.
    if stop.load(Ordering::Relaxed) {
        return None;
    }
    match tree.problem {
        Some(problem) => Some(Err(problem)),
        None => Some(Ok(tree.sums.odds())),
    }
}

/// A random delay, narrowed to a range.
#[derive(Clone, Copy)]
struct RandomDelay {
    of: DelaySource,
    within: TimeRange,
}

#[derive(Clone, Copy)]
enum DelaySource {
    /// A late message's log-uniform delay.
    Delay(Target, FaultKind),
    /// The first jittered backoff, and its start time.
    Pause(DrawnPause, Time),
}

impl DelaySource {
    fn set(self, plan: &mut FaultPlan, to: Time) {
        let span = to.since(Time::ZERO);
        match self {
            Self::Delay(target, kind) => set(plan, target, kind, span),
            Self::Pause(..) => plan.pauses = vec![Pause { pause: Call::new(1), lasts: span }],
        }
    }
}

impl RandomDelay {
    /// Fixes the delay at its mean, which keeps the mean time to report correct.
    #[expect(
        clippy::cast_precision_loss,
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "spans are below 2^53 ms, and the mean lies between them"
    )]
    fn fix_at_mean(self, plan: &mut FaultPlan) {
        let first = self.within.first.as_ms();
        let last = self.within.last.as_ms();
        let mean = match self.of {
            DelaySource::Pause(..) => first.midpoint(last),
            DelaySource::Delay(..) => ((last + 1 - first) as f64 / libm::log((last + 1) as f64 / first as f64)) as u64,
        };
        self.of.set(plan, Time::from_ms(mean.clamp(first, last)));
    }
}

/// The weight of a branch.
#[derive(Clone, Copy)]
struct Weight {
    /// The product of the choices so far. The current random delay's range is left out, because it may still be split.
    probability: f64,
    exact: bool,
}

/// The state of the enumeration. A branch less likely than `cut` is not divided further.
struct Tree<'a> {
    participants: &'a Participants<'a>,
    chances: &'a Chances,
    cut: f64,
    simulator: Simulator,
    sweep: Sweep,
    sums: Odds<Sum>,
    /// The last run.
    events: Vec<Event>,
    problem: Option<TooManyEvents>,
    stop: &'a AtomicBool,
}

impl Tree<'_> {
    /// Splits the random delay, if any, into ranges and branches on each. `decided` is `[calls, lookups]`: `[2, 0]`
    /// means that the faults of calls 1 and 2 are chosen, and that of no lookup.
    fn follow(&mut self, plan: &mut FaultPlan, decided: [u32; 2], random: Option<RandomDelay>, weight: Weight) {
        if self.problem.is_some() || self.stop.load(Ordering::Relaxed) {
            return;
        }
        let Some(random) = random else { return self.branch(plan, decided, None, weight) };
        if weight.probability * self.within(Some(random)) < self.cut {
            // This branch will be pruned, so splitting it is wasted work.
            random.fix_at_mean(plan);
            return self.branch(plan, decided, Some(random), Weight { exact: false, ..weight });
        }
        for within in self.parts(plan, random) {
            let part = RandomDelay { within, ..random };
            part.fix_at_mean(plan);
            self.branch(plan, decided, Some(part), weight);
        }
    }

    /// Splits a delay into ranges with the same order of events.
    fn parts(&mut self, plan: &FaultPlan, RandomDelay { of, within }: RandomDelay) -> Vec<TimeRange> {
        let simulator = &mut self.simulator;
        let participants = self.participants;
        let seed = self.participants.scenario.seed;
        let stop = self.stop;
        let mut under = plan.clone();
        let run = |span: Time, events: &mut Vec<Event>| {
            // Runs without events are all alike, which ends the sweep.
            if stop.load(Ordering::Relaxed) {
                return;
            }
            of.set(&mut under, span);
            simulator.run_under(participants, &under, seed, events).ok();
            if let DelaySource::Pause(_, begins) = of {
                add_end_of_pause(events, begins + span.since(Time::ZERO));
            }
        };
        let (parts, all) = self.sweep.stretches(participants, plan, (within.first, within.last), run);
        if !all {
            self.problem = Some(TooManyEvents);
        }
        parts
    }

    /// The probability that the delay is in its range.
    #[expect(clippy::cast_precision_loss, reason = "spans are below 2^53 ms")]
    fn within(&self, random: Option<RandomDelay>) -> f64 {
        let Some(RandomDelay { of, within: TimeRange { first, last } }) = random else { return 1.0 };
        match (of, &self.chances.lateness) {
            (DelaySource::Pause(DrawnPause { shortest, longest, .. }, _), _) => {
                let lengths = |first: u64, last: u64| (last - first + 1) as f64;
                lengths(first.as_ms(), last.as_ms()) / lengths(shortest.as_ms(), longest.as_ms())
            }
            (_, Lateness::Tail { from, to }) => Lateness::tail_within((*from, *to), first, last),
            _ => 1.0,
        }
    }

    /// Simulates the plan, then records its outcome or branches on the next random choice.
    fn branch(
        &mut self,
        plan: &mut FaultPlan,
        decided: [u32; 2],
        random: Option<RandomDelay>,
        Weight { probability: weight, exact }: Weight,
    ) {
        self.events.clear();
        let seed = self.participants.scenario.seed;
        if let Err(problem) = self.simulator.run_under(self.participants, plan, seed, &mut self.events) {
            self.problem = Some(problem);
            return;
        }
        let all = weight * self.within(random);
        let next = next(&self.events, decided, self.chances);
        let drawn = self.simulator.drawn();

        // The first jittered backoff is the next random choice, unless an undecided message is sent before it.
        if let Some(pause) = drawn.first()
            && random.is_none()
            && plan.pauses.is_empty()
            && all >= self.cut
            && next.is_none_or(|(event, _)| pause.event as usize <= event)
        {
            let of = DelaySource::Pause(*pause, self.events[pause.event as usize].at);
            let within = TimeRange { first: Time::ZERO + pause.shortest, last: Time::ZERO + pause.longest };
            self.follow(plan, decided, Some(RandomDelay { of, within }), Weight { probability: weight, exact });
            plan.pauses.clear();
            return;
        }
        if let Some((_, target)) = next
            && all >= self.cut
        {
            self.branch_on_fault(target, plan, decided, random, Weight { probability: weight, exact });
            return;
        }

        // The branch ends here. Its result is approximate if it was pruned, or took a jittered delay from the seed.
        let tally = Tally::of(&self.events);
        let exact = exact && next.is_none() && drawn.len() <= plan.pauses.len();
        self.sums.add(&tally, &self.events, tally.worst(self.participants), Weight { probability: all, exact });
    }

    /// Follows the branch in which `target` has no fault, and one for each fault that it can have.
    fn branch_on_fault(
        &mut self,
        target: Target,
        plan: &mut FaultPlan,
        mut decided: [u32; 2],
        random: Option<RandomDelay>,
        Weight { probability: weight, exact }: Weight,
    ) {
        let of_lookup = target.of_lookup;
        decided[usize::from(of_lookup)] = target.number;
        let no_fault = (1.0 - self.chances.sum(of_lookup)).max(0.0);
        let call_faults = plan.calls.len();
        let lookup_faults = plan.lookups.len();
        if no_fault > 0.0 {
            self.follow(plan, decided, random, Weight { probability: weight * no_fault, exact });
        }

        let chances = self.chances;
        for (kind, probability) in chances.likely(of_lookup) {
            let weight = weight * probability;
            // The recursion may have changed the delay in the plan.
            if let Some(random) = random {
                random.fix_at_mean(plan);
            }
            let delays: &[(SimDuration, f64)] = match &chances.lateness {
                _ if kind == FaultKind::Copied => &[(chances.copies_apart, 1.0)],
                _ if !kind.is_late() => &[(SimDuration::ZERO, 1.0)],
                Lateness::Listed(delays) => delays,
                Lateness::Tail { from, to } => {
                    let within = TimeRange { first: Time::ZERO + *from, last: Time::ZERO + *to };
                    // With two continuous delays the first stays at its mean, which is approximate.
                    let weight = Weight { probability: weight * self.within(random), exact: exact && random.is_none() };
                    self.follow(
                        plan,
                        decided,
                        Some(RandomDelay { of: DelaySource::Delay(target, kind), within }),
                        weight,
                    );
                    &[]
                }
            };
            for (delay, share) in delays {
                set(plan, target, kind, *delay);
                self.follow(plan, decided, random, Weight { probability: weight * share, exact });
            }
            plan.calls.truncate(call_faults);
            plan.lookups.truncate(lookup_faults);
        }
    }
}

/// The first undecided message that can have a fault, and the index of the event that sends it.
fn next(events: &[Event], decided: [u32; 2], chances: &Chances) -> Option<(usize, Target)> {
    let mut sent = events.iter().enumerate().filter_map(|(n, event)| Some((n, Target::sent(event)?)));
    sent.find(|(_, Target { of_lookup, number })| {
        let undecided = decided[usize::from(*of_lookup)] + 1..=chances.calls;
        undecided.contains(number) && chances.likely(*of_lookup).next().is_some()
    })
}

/// Compensated summation (Neumaier 1974).
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Sum {
    sum: f64,
    lost: f64,
}

impl Sum {
    pub(super) fn add(&mut self, more: f64) {
        let sum = self.sum + more;
        self.lost += if self.sum.abs() >= more.abs() { (self.sum - sum) + more } else { (more - sum) + self.sum };
        self.sum = sum;
    }

    pub(super) fn value(self) -> f64 {
        self.sum + self.lost
    }
}

impl Odds<Sum> {
    #[expect(clippy::cast_precision_loss, reason = "times are below 2^53 ms")]
    fn add(
        &mut self,
        tally: &Tally,
        events: &[Event],
        kind: OutcomeKind,
        Weight { probability: weight, exact }: Weight,
    ) {
        self.runs += 1;
        self.events += events.len() as u64;
        self.kinds[kind as usize].add(weight);
        self.verdicts[tally.verdict() as usize].add(weight);
        if !exact {
            self.error.add(weight);
        }
        if let Some((at, report)) = tally.report() {
            self.reported_after_ms.add(weight * at.as_ms() as f64);
            if report == Report::UnknownEscalate {
                self.escalations.add(weight);
            }
        }
        let targets = || events.iter().filter_map(Target::sent);
        self.calls.add(weight * targets().filter(|target| !target.of_lookup).count() as f64);
        self.lookups.add(weight * targets().filter(|target| target.of_lookup).count() as f64);
    }

    fn odds(&self) -> Odds {
        Odds {
            kinds: self.kinds.map(Sum::value),
            verdicts: self.verdicts.map(Sum::value),
            error: self.error.value(),
            reported_after_ms: self.reported_after_ms.value(),
            calls: self.calls.value(),
            lookups: self.lookups.value(),
            escalations: self.escalations.value(),
            runs: self.runs,
            events: self.events,
        }
    }
}
