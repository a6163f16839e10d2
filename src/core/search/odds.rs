//! The probability of each outcome, by weighted enumeration.
//!
//! Messages are decided in the order in which they are sent. With all decided that the run sends, its outcome counts with
//! the product of their probabilities. A delay from a continuous tail is split into the stretches over which the run keeps
//! its shape ([`instants`](super::instants)), each with its probability in closed form, and split again as the run goes on:
//! so that one tail costs no accuracy. So is a pause that is left to chance. What is not exact is stated: [`Odds::error`]
//! bounds, for every probability, what was too unlikely to follow, and what has two such spans at once, of which the second
//! is exact only for one length of the first.

use std::sync::atomic::{AtomicBool, Ordering};

use super::bounds::FaultKind;
use super::chances::{Chances, Lateness};
use super::instants::{Stretch, Sweep, add_end_of_pause};
use super::walk::{Place, set};
use crate::model::fault::{Call, FaultPlan, Pause};
use crate::model::{Participants, Scenario, Span, Time};
use crate::sim::{DrawnPause, Simulator, TooManyEvents};
use crate::trace::{Event, Kind, Report, Tally};

/// How likely each outcome is, and what it costs.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Odds<T = f64> {
    /// The probability of each outcome name, in the order of [`Kind::ALL`]. With more than one agent, of the worst.
    pub kinds: [T; Kind::ALL.len()],
    /// The probability of each verdict on the first agent's task.
    pub verdicts: [T; 3],
    /// How far each probability, [`Odds::escalations`] too, can be off: the probability of all that was not followed
    /// exactly. Rounding comes on top, below 10⁻¹².
    pub error: T,
    /// The mean time until the first agent reports, in milliseconds.
    pub reported_after_ms: T,
    /// The mean number of calls.
    pub calls: T,
    /// The mean number of lookups.
    pub lookups: T,
    /// The probability that the first agent escalates.
    pub escalations: T,
    pub runs: u64,
    /// How many events those runs had together: how much work it was.
    pub events: u64,
}

impl Odds {
    pub const fn of(&self, kind: Kind) -> f64 {
        self.kinds[kind as usize]
    }
}

/// What is less likely than this is not followed further, unless something else is asked for.
pub const USUAL_CUT: f64 = 1e-12;

/// The odds of a scenario, whatever its own fault plan is.
///
/// `cut`: what is less likely than this is not followed further; its probability is in the error.
pub fn odds(scenario: &Scenario, chances: &Chances, cut: f64) -> Result<Odds, TooManyEvents> {
    odds_until(scenario, chances, cut, &AtomicBool::new(false)).unwrap_or(Err(TooManyEvents))
}

/// The same, but where so much can go wrong that there would be no end to it, less is followed, and [`Odds::error`] is larger.
/// `stop` ends it with what is known by then; none where nothing is.
pub fn odds_in_time(
    scenario: &Scenario,
    chances: &Chances,
    cut: f64,
    stop: &AtomicBool,
) -> Option<Result<Odds, TooManyEvents>> {
    let mut known = None;
    for cut in [1e-4, 1e-6, 1e-8, 1e-10].map(|rough| cut.max(rough)).into_iter().chain([cut]) {
        let Some(odds) = odds_until(scenario, chances, cut, stop) else { break };
        let is_slow = odds.as_ref().map_or(true, |odds| odds.events > EVENTS_TO_REFINE);
        known = Some(odds);
        if is_slow {
            break;
        }
    }
    known
}

/// The most events after which it is tried to be more exact, which takes some ten times as many. A usual run has 20.
const EVENTS_TO_REFINE: u64 = 4_000_000;

/// All of it, until a flag is raised: none where that came first.
fn odds_until(
    scenario: &Scenario,
    chances: &Chances,
    cut: f64,
    stop: &AtomicBool,
) -> Option<Result<Odds, TooManyEvents>> {
    let scenario = scenario.reaching(chances.lateness.longest());
    let prepared = Participants::new(&scenario);
    let mut tree = Tree {
        prepared: &prepared,
        chances,
        cut,
        simulator: Simulator::default(),
        sweep: Sweep::default(),
        sums: Odds::default(),
        events: Vec::new(),
        problem: None,
        stop,
    };
    tree.follow(&mut FaultPlan::default(), [0; 2], None, (1.0, true));
    // What was not followed is missing in the sums.
    let whole = !stop.load(Ordering::Relaxed);
    whole.then(|| tree.problem.map_or_else(|| Ok(tree.sums.odds()), Err))
}

/// A span that is known only to be within a stretch.
#[derive(Clone, Copy)]
struct Loose {
    of: Of,
    within: Stretch,
}

#[derive(Clone, Copy)]
enum Of {
    /// A delay from the tail.
    Delay(Place, FaultKind),
    /// The first pause that is left to chance, which begins then.
    Pause(DrawnPause, Time),
}

impl Of {
    fn set(self, plan: &mut FaultPlan, to: Time) {
        let span = to.since(Time::ZERO);
        match self {
            Self::Delay(place, kind) => set(plan, place, kind, span),
            Self::Pause(..) => plan.pauses = vec![Pause { pause: Call::new(1), lasts: span }],
        }
    }
}

impl Loose {
    /// Holds it at its mean length, which stands for the others: the report may be as much later as it is longer.
    #[expect(
        clippy::cast_precision_loss,
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "spans are below 2^53 ms, and the mean lies between them"
    )]
    fn hold(self, plan: &mut FaultPlan) {
        let first = self.within.first.as_ms();
        let last = self.within.last.as_ms();
        let mean = match self.of {
            Of::Pause(..) => first.midpoint(last),
            Of::Delay(..) => ((last + 1 - first) as f64 / libm::log((last + 1) as f64 / first as f64)) as u64,
        };
        self.of.set(plan, Time::from_ms(mean.clamp(first, last)));
    }
}

struct Tree<'a> {
    prepared: &'a Participants<'a>,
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
    /// Follows what is decided so far; `weight` is its probability, but for that of the tail, and whether it is exact.
    fn follow(&mut self, plan: &mut FaultPlan, decided: [u32; 2], loose: Option<Loose>, weight: (f64, bool)) {
        if self.problem.is_some() || self.stop.load(Ordering::Relaxed) {
            return;
        }
        let Some(loose) = loose else { return self.go_on(plan, decided, None, weight) };
        if weight.0 * self.within(Some(loose)) < self.cut {
            // It will not be followed further: then what it changes is not looked for either.
            loose.hold(plan);
            return self.go_on(plan, decided, Some(loose), (weight.0, false));
        }
        for within in self.parts(plan, loose) {
            let part = Loose { within, ..loose };
            part.hold(plan);
            self.go_on(plan, decided, Some(part), weight);
        }
    }

    /// The stretches of a span over which the run keeps its shape.
    fn parts(&mut self, plan: &FaultPlan, Loose { of, within }: Loose) -> Vec<Stretch> {
        let simulator = &mut self.simulator;
        let prepared = self.prepared;
        let seed = self.prepared.scenario.seed;
        let stop = self.stop;
        let mut under = plan.clone();
        let run = |span: Time, events: &mut Vec<Event>| {
            // Runs without events are all alike, which ends the sweep.
            if stop.load(Ordering::Relaxed) {
                return;
            }
            of.set(&mut under, span);
            simulator.run_under(prepared, &under, seed, events).ok();
            if let Of::Pause(_, begins) = of {
                add_end_of_pause(events, begins + span.since(Time::ZERO));
            }
        };
        let (parts, all) = self.sweep.stretches(prepared, plan, (within.first, within.last), run);
        if !all {
            self.problem = Some(TooManyEvents);
        }
        parts
    }

    /// How likely it is that a span is within its stretch.
    #[expect(clippy::cast_precision_loss, reason = "spans are below 2^53 ms")]
    fn within(&self, loose: Option<Loose>) -> f64 {
        let Some(Loose { of, within: Stretch { first, last } }) = loose else { return 1.0 };
        match (of, &self.chances.lateness) {
            (Of::Pause(DrawnPause { shortest, longest, .. }, _), _) => {
                let lengths = |first: u64, last: u64| (last - first + 1) as f64;
                lengths(first.as_ms(), last.as_ms()) / lengths(shortest.as_ms(), longest.as_ms())
            }
            (_, Lateness::Tail { from, to }) => Lateness::tail_within((*from, *to), first, last),
            _ => 1.0,
        }
    }

    fn go_on(
        &mut self,
        plan: &mut FaultPlan,
        mut decided: [u32; 2],
        loose: Option<Loose>,
        (weight, exact): (f64, bool),
    ) {
        self.events.clear();
        let seed = self.prepared.scenario.seed;
        if let Err(problem) = self.simulator.run_under(self.prepared, plan, seed, &mut self.events) {
            self.problem = Some(problem);
            return;
        }
        let all = weight * self.within(loose);
        let next = next(&self.events, decided, self.chances);
        let drawn = self.simulator.drawn();
        if let ([pause, ..], None, []) = (drawn, loose, &*plan.pauses)
            && all >= self.cut
            && next.is_none_or(|(event, _)| pause.event as usize <= event)
        {
            let of = Of::Pause(*pause, self.events[pause.event as usize].at);
            let within = Stretch { first: Time::ZERO + pause.shortest, last: Time::ZERO + pause.longest };
            self.follow(plan, decided, Some(Loose { of, within }), (weight, exact));
            return plan.pauses.clear();
        }
        let (Some((_, place)), true) = (next, all >= self.cut) else {
            // Of any further pause that is left to chance, others would do as well.
            let tally = Tally::of(&self.events);
            let exact = exact && next.is_none() && drawn.len() <= plan.pauses.len();
            return self.sums.add(&tally, &self.events, tally.worst(self.prepared), (all, exact));
        };
        let of_lookup = place.of_lookup;
        decided[usize::from(of_lookup)] = place.number;
        let well = (1.0 - self.chances.sum(of_lookup)).max(0.0);
        let mark = (plan.calls.len(), plan.lookups.len());
        if well > 0.0 {
            self.follow(plan, decided, loose, (weight * well, exact));
        }
        let chances = self.chances;
        for (kind, probability) in chances.likely(of_lookup) {
            let weight = weight * probability;
            // What is held may have been moved further down.
            if let Some(loose) = loose {
                loose.hold(plan);
            }
            let delays: &[(Span, f64)] = match &chances.lateness {
                _ if kind == FaultKind::Copied => &[(chances.copies_apart, 1.0)],
                _ if !kind.is_late() => &[(Span::ZERO, 1.0)],
                Lateness::Listed(delays) => delays,
                Lateness::Tail { from, to } => {
                    let within = Stretch { first: Time::ZERO + *from, last: Time::ZERO + *to };
                    // A second one: the first is held at one length, and that is not exact.
                    let weight = (weight * self.within(loose), exact && loose.is_none());
                    self.follow(plan, decided, Some(Loose { of: Of::Delay(place, kind), within }), weight);
                    &[]
                }
            };
            for (delay, share) in delays {
                set(plan, place, kind, *delay);
                self.follow(plan, decided, loose, (weight * share, exact));
            }
            plan.calls.truncate(mark.0);
            plan.lookups.truncate(mark.1);
        }
    }
}

/// The first message that a kind can strike and that is not decided, as so many calls and lookups are; and the event with
/// which it is sent.
fn next(events: &[Event], decided: [u32; 2], chances: &Chances) -> Option<(usize, Place)> {
    let mut sent = events.iter().enumerate().filter_map(|(n, event)| Some((n, Place::sent(event)?)));
    sent.find(|(_, Place { of_lookup, number })| {
        let undecided = decided[usize::from(*of_lookup)] + 1..=chances.calls;
        undecided.contains(number) && chances.likely(*of_lookup).next().is_some()
    })
}

/// A sum that loses nothing to the order of what is small and what is large (Neumaier 1974).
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
    fn add(&mut self, tally: &Tally, events: &[Event], kind: Kind, (weight, exact): (f64, bool)) {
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
        let places = || events.iter().filter_map(Place::sent);
        self.calls.add(weight * places().filter(|place| !place.of_lookup).count() as f64);
        self.lookups.add(weight * places().filter(|place| place.of_lookup).count() as f64);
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
