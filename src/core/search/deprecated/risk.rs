//! Duplicate risk along a run: the share of possible continuations that end in a duplicate. For example, after 1 s,
//! 3 of 10 continuations may charge twice.
//!
//! A fault plan whose run first differs from this run at 30 s is a *continuation* of every moment before 30 s. Only
//! differences that the client or the service can see count. So a message that is in flight at some moment may arrive
//! in one continuation, and be lost or copied in another.
//!
//! Each plan counts once. For probabilities, see [`odds`](crate::search::odds).

use crate::model::{Participants, Scenario, Time};
use crate::search::bounds::Bounds;
use crate::search::explore::Counts;
use crate::search::walk::{NodeResult, PlanNode, PlanWalk};
use crate::sim::{Simulator, TooManyEvents};
use crate::trace::divergence::{ObservableEvent, first_difference, observable};
use crate::trace::{Event, EventKind, Payload, Tally};

/// The continuations from one point in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Moment {
    /// The time of an event in the run.
    pub at: Time,
    /// Continuations per outcome, including the run itself.
    pub ends: Counts,
}

/// An incremental computation of the risk along one run.
#[derive(Debug)]
pub struct Risk {
    scenario: Scenario,
    bounds: Bounds,
    /// What the client and the service see of the run itself.
    original_events: Vec<(Time, ObservableEvent)>,
    moments: Vec<Moment>,
    /// The plans that are still to be searched.
    stack: Vec<PlanNode>,
    walked: u64,
}

impl Risk {
    /// Simulates the scenario under its own fault plan and prepares the search.
    ///
    /// # Errors
    ///
    /// That run exceeds the event limit.
    pub fn new(scenario: Scenario, bounds: Bounds) -> Result<Self, TooManyEvents> {
        let mut events = Vec::new();
        Simulator::default().run(&scenario, &mut events)?;

        // The run itself is a continuation of each of its moments.
        let mut ends = Counts::default();
        ends.add(Tally::of(&events).worst(&Participants::new(&scenario)));
        let before_end = events.iter().filter(|event| !matches!(event.what, EventKind::Ended { .. }));
        let mut moments: Vec<Moment> = before_end.map(|event| Moment { at: event.at, ends }).collect();
        moments.dedup_by_key(|moment| moment.at);
        let original_events = all_observable(&events).collect();

        // Keep the run's own backoff delays. `pauses: 0` stops the search from varying them.
        let mut root = PlanNode::default();
        root.plan.pauses.clone_from(&scenario.fault.plan.pauses);
        Ok(Self {
            scenario,
            bounds: Bounds { pauses: 0, ..bounds },
            original_events,
            moments,
            stack: vec![root],
            walked: 0,
        })
    }

    /// Takes up to `steps` search steps, polling `stopped` before each, and returns whether work remains.
    pub fn advance(&mut self, steps: u64, stopped: impl Fn() -> bool) -> bool {
        let participants = Participants::new(&self.scenario);
        let never_stop_within_step = || false;
        let mut walk = PlanWalk::new(&participants, &self.bounds, &never_stop_within_step);
        for _ in 0..steps {
            if stopped() {
                break;
            }
            let Some((_, result)) = walk.visit_top_of(&mut self.stack) else { return false };
            // Count a plan if each of its faults matters (`Distinct`), and if it differs from the run itself, which is
            // already counted.
            if let NodeResult::Distinct(tally) = result
                && let Some(diverges_at) =
                    first_difference(self.original_events.iter().copied(), all_observable(&walk.node_events))
            {
                let outcome = tally.worst(&participants);
                for moment in self.moments.iter_mut().take_while(|moment| moment.at < diverges_at) {
                    moment.ends.add(outcome);
                }
            }
            self.walked += 1;
        }
        !self.stack.is_empty()
    }

    /// Runs the search to the end.
    pub fn finish(mut self) -> Vec<Moment> {
        self.advance(u64::MAX, || false);
        self.moments
    }

    /// Whether every plan has been visited.
    pub const fn is_done(&self) -> bool {
        self.stack.is_empty()
    }

    /// The number of search steps taken.
    pub const fn walked(&self) -> u64 {
        self.walked
    }

    /// The results so far, one per distinct event time, in order.
    pub fn moments(&self) -> &[Moment] {
        &self.moments
    }
}

/// The events as the client or the service sees them. They do not reveal whether a message in flight will be lost,
/// delayed or copied.
fn all_observable(events: &[Event]) -> impl Iterator<Item = (Time, ObservableEvent)> {
    let mut sent: Vec<Payload> = Vec::new();
    events.iter().filter_map(move |event| {
        if let EventKind::Sent(message) = event.what {
            sent.push(message.payload);
        }
        Some((event.at, observable(event, |id| sent[id.index()])?))
    })
}
