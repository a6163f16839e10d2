//! Estimates the size of a search: how many *plans*, or choices of faults, its bounds allow.
//!
//! For example, take 2 calls that can each fail in 3 ways. With at most 1 fault there are 7 plans: one without a
//! fault, and 2 × 3 with one.

use super::{Bounds, Delays};

impl Bounds {
    /// An upper bound on the number of plans for a run with this many `calls` and `lookups`. `critical_delays` is the
    /// number of delays that [`Delays::Critical`] tries for one late message. Saturates at `u64::MAX`.
    pub fn at_most(&self, calls: u32, lookups: u32, critical_delays: u64) -> u64 {
        let delays = match &self.delays {
            Delays::Critical => critical_delays,
            Delays::Listed(delays) => delays.len() as u64,
        };

        // Count the ways in which one message can fail. A kind with a delay counts once for each delay.
        let mut ways_per_call: u64 = 0;
        let mut ways_per_lookup: u64 = 0;
        for kind in &self.kinds {
            let ways = if kind.is_late() { delays } else { 1 };
            if kind.is_of_lookup() {
                ways_per_lookup += ways;
            } else {
                ways_per_call += ways;
            }
        }

        // An outage lasts from one arrival to the same or a later one. Assume that each message may arrive twice.
        let arrivals = 2 * u64::from(calls.saturating_add(lookups));
        let outage_periods = arrivals * (arrivals + 1) / 2;
        let possible_outages = outage_periods.saturating_mul(self.outages.len() as u64);

        // Split each number of faults between calls and lookups. Choose the messages that fail, and how each fails.
        let mut total: u64 = 0;
        for faults in 0..=self.faults {
            for on_calls in 0..=faults {
                let on_lookups = faults - on_calls;
                let plans = choose(calls, on_calls)
                    .saturating_mul(choose(lookups, on_lookups))
                    .saturating_mul(ways_per_call.saturating_pow(on_calls))
                    .saturating_mul(ways_per_lookup.saturating_pow(on_lookups));
                total = total.saturating_add(plans);
                // An outage counts as one more fault.
                if faults < self.faults {
                    total = total.saturating_add(plans.saturating_mul(possible_outages));
                }
            }
        }
        total
    }
}

/// The binomial coefficient.
fn choose(n: u32, k: u32) -> u64 {
    if k > n {
        return 0;
    }
    (0..u64::from(k)).fold(1_u64, |chosen, i| chosen.saturating_mul(u64::from(n) - i) / (i + 1))
}
