//! Periods without events, which a timeline can collapse.

#[expect(deprecated, reason = "kept at its released path")]
pub use super::deprecated::Idle;
use super::event::Event;
use crate::model::Time;

/// The longest idle periods of one run, or of several runs on a shared clock.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IdlePeriods {
    /// In time order.
    stretches: Vec<(Time, Time)>,
    last: Time,
}

/// At least this many of the longest periods are kept, which is more than any screen can show.
const KEPT: usize = 256;

impl IdlePeriods {
    /// The periods between sorted instants.
    pub fn between(instants: impl IntoIterator<Item = Time>) -> Self {
        let mut idle = Self::default();
        instants.into_iter().for_each(|at| idle.until(at));
        idle
    }

    /// The periods in which all runs are idle.
    pub fn of_all<'a>(runs: impl IntoIterator<Item = &'a [Event]>) -> Self {
        let mut instants: Vec<Time> = Vec::new();
        for event in runs.into_iter().flatten() {
            if instants.last() != Some(&event.at) {
                instants.push(event.at);
            }
        }
        // The stable sort detects the presorted runs and merges them.
        instants.sort();
        Self::between(instants)
    }

    /// Records activity at `at`. Ignored unless it is later than [`IdlePeriods::last`].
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

    /// The time of the latest activity.
    pub const fn last(&self) -> Time {
        self.last
    }

    /// The periods as `(start, end)`, longest first. Among equals, the latest comes first.
    pub fn longest_first(&self) -> Vec<(Time, Time)> {
        let mut longest = self.stretches.clone();
        longest.sort_unstable_by_key(|stretch| std::cmp::Reverse(rank(stretch)));
        longest
    }
}

fn rank(stretch: &(Time, Time)) -> (crate::model::SimDuration, Time) {
    (stretch.1 - stretch.0, stretch.0)
}
