//! The stretches of a run in which nothing happens, as far as a picture of it may fold them.

use super::event::Event;
use crate::model::Time;

/// The longest idle stretches of one run, or of several at the same clock.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Idle {
    /// In time order.
    stretches: Vec<(Time, Time)>,
    last: Time,
}

/// How many stretches are surely kept: more than any screen has room to fold.
const KEPT: usize = 256;

impl Idle {
    /// Those between instants, which are in order.
    pub fn between(instants: impl IntoIterator<Item = Time>) -> Self {
        let mut idle = Self::default();
        instants.into_iter().for_each(|at| idle.until(at));
        idle
    }

    /// Those of several runs at the same clock.
    pub fn of_all<'a>(runs: impl IntoIterator<Item = &'a [Event]>) -> Self {
        let mut instants: Vec<Time> = Vec::new();
        for event in runs.into_iter().flatten() {
            if instants.last() != Some(&event.at) {
                instants.push(event.at);
            }
        }
        // The stable sort sees that each run's instants are in order, and only merges.
        instants.sort();
        Self::between(instants)
    }

    /// Something happens, at an instant that is not before the last one.
    pub fn until(&mut self, at: Time) {
        if at <= self.last {
            return;
        }
        self.stretches.push((self.last, at));
        self.last = at;
        if self.stretches.len() > 2 * KEPT {
            let mut ranks: Vec<_> = self.stretches.iter().map(rank).collect();
            let shorter = ranks.len() - KEPT;
            let (_, least, _) = ranks.select_nth_unstable(shorter);
            self.stretches.retain(|stretch| rank(stretch) >= *least);
        }
    }

    pub const fn last(&self) -> Time {
        self.last
    }

    /// The stretches, the longest first; of two that are alike, the later one.
    pub fn longest_first(&self) -> Vec<(Time, Time)> {
        let mut longest = self.stretches.clone();
        longest.sort_unstable_by_key(|stretch| std::cmp::Reverse(rank(stretch)));
        longest
    }
}

fn rank(stretch: &(Time, Time)) -> (crate::model::Span, Time) {
    (stretch.1 - stretch.0, stretch.0)
}
