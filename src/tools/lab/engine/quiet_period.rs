//! How long must a real service's count of effects stay unchanged before it is final? That time is the *quiet period*.
//!
//! Suppose that the service responds with "202 Accepted", and its count rises 1 s later. That second is the effect's
//! *lag*. A count that was taken at once would miss the effect, so the lab waits for a quiet period of 2 s.

use std::time::Duration;

use super::Engine;
use super::upstream::UpstreamLink;
use crate::evidence::Ledger;

const SHORT_DEFAULT_QUIET_PERIOD: Duration = Duration::from_secs(2);
pub(super) const LONGEST_DEFAULT_QUIET_PERIOD: Duration = Duration::from_secs(10);

impl Engine {
    /// `None` if `run_number` is no longer the current run.
    pub(crate) fn quiet_period(&self, run_number: u32) -> Option<Duration> {
        self.update_if_current_run(run_number, |state| {
            let longest_lag = state.upstream.as_ref().map_or(Duration::ZERO, |link| link.longest_effect_lag);
            let ledger = state.ledger();
            let period = self.options().settle.unwrap_or_else(|| default_quiet_period(ledger));

            // Whatever its response was, a delivery without an effect may still get one. If an earlier effect took 4 s
            // to appear in the count, wait at least 6 s.
            if ledger.has_delivery_without_effect() { period.max(longest_lag * 3 / 2) } else { period }
        })
    }
}

/// Applies unless the user has set the period with `--settle`.
fn default_quiet_period(ledger: &Ledger) -> Duration {
    if ledger.has_unanswered_work() {
        // A delivery timed out or got no response, and has had no effect yet. Its handler may still be running.
        LONGEST_DEFAULT_QUIET_PERIOD
    } else if ledger.may_grow() {
        // There is another sign that an effect may still follow, such as a "202 Accepted".
        SHORT_DEFAULT_QUIET_PERIOD
    } else {
        Duration::ZERO
    }
}

impl UpstreamLink {
    /// Limits the lag that is remembered for the next run. The quiet period grows with the lag, so one overestimate
    /// would slow every later run.
    pub(super) fn cap_effect_lag(&mut self) {
        self.longest_effect_lag = self.longest_effect_lag.min(LONGEST_DEFAULT_QUIET_PERIOD);
    }
}
