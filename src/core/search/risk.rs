//! The point of no return: along a run, which share of what may still happen ends in a duplicate.
//!
//! The continuations from an instant are the fault plans within bounds whose runs, up to and including it, look the same to
//! whoever can see both ends of the wire: what is still under way may yet land, be lost or be doubled. Each plan counts
//! once; how likely it is, is another question ([`odds`](super::odds)).

use super::bounds::Bounds;
use super::explore::Counts;
use super::walk::{Node, Step, Walk};
use crate::model::{Participants, Scenario, Time};
use crate::sim::{Simulator, TooManyEvents};
use crate::trace::divergence::{Seen, first_difference, seen};
use crate::trace::{Event, Payload, Tally, What};

/// What may still happen at an instant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Moment {
    /// When something happened in the run.
    pub at: Time,
    /// How many continuations come to what; at least the run itself.
    pub ends: Counts,
}

#[derive(Debug)]
pub struct Risk {
    scenario: Scenario,
    bounds: Bounds,
    seen: Vec<(Time, Seen)>,
    moments: Vec<Moment>,
    to_do: Vec<Node>,
    walked: u64,
}

impl Risk {
    /// The run of a scenario, under its own plan, and nothing yet of what else may happen.
    pub fn new(scenario: Scenario, bounds: Bounds) -> Result<Self, TooManyEvents> {
        let mut events = Vec::new();
        Simulator::default().run(&scenario, &mut events)?;
        let mut ends = Counts::default();
        ends.add(Tally::of(&events).worst(&Participants::new(&scenario)));
        let happens = events.iter().filter(|event| !matches!(event.what, What::Ended { .. }));
        let mut moments: Vec<Moment> = happens.map(|event| Moment { at: event.at, ends }).collect();
        moments.dedup_by_key(|moment| moment.at);
        let seen = all_seen(&events).collect();
        // The pauses of the run itself.
        let mut root = Node::default();
        root.plan.pauses.clone_from(&scenario.fault.plan.pauses);
        Ok(Self { scenario, bounds: Bounds { pauses: 0, ..bounds }, seen, moments, to_do: vec![root], walked: 0 })
    }

    /// Looks at so many more steps of the walk over all plans, asking before each whether to stop. Whether there are more.
    pub fn advance(&mut self, steps: u64, stopped: impl Fn() -> bool) -> bool {
        let prepared = Participants::new(&self.scenario);
        let mut walk = Walk::new(&prepared, &self.bounds, &|| false);
        for _ in 0..steps {
            if stopped() {
                break;
            }
            let Some((_, step)) = walk.next(&mut self.to_do) else { return false };
            if let Step::Distinct(tally) = step
                // None where both are alike to the end: it is the very run, which is counted already.
                && let Some(parts) = first_difference(self.seen.iter().copied(), all_seen(&walk.events))
            {
                let kind = tally.worst(&prepared);
                self.moments.iter_mut().take_while(|moment| moment.at < parts).for_each(|moment| moment.ends.add(kind));
            }
            self.walked += 1;
        }
        !self.to_do.is_empty()
    }

    pub fn finish(mut self) -> Vec<Moment> {
        self.advance(u64::MAX, || false);
        self.moments
    }

    pub const fn walked(&self) -> u64 {
        self.walked
    }

    /// One moment for each instant at which something happened, in time order; as far as is known.
    pub fn moments(&self) -> &[Moment] {
        &self.moments
    }
}

/// What can be seen of a run as it happens: not what will become of a message, nor that a copy is under way.
fn all_seen(events: &[Event]) -> impl Iterator<Item = (Time, Seen)> {
    let mut sent: Vec<Payload> = Vec::new();
    events.iter().filter_map(move |event| {
        if let What::Sent(message) = event.what {
            sent.push(message.payload);
        }
        Some((event.at, seen(event, |id| sent[id.index()])?))
    })
}
