//! Waits for the count of the upstream's effects by which a run is judged.
//!
//! A service may answer "202 Accepted", and store the order a second later. So a count is final only once it has stayed
//! unchanged for a *quiet period*. The proxy does the counting, while the calling thread blocks.

use std::sync::mpsc::{TryRecvError, channel};
use std::time::Duration;

use crate::count::settle_limit;
use crate::lab::engine::Engine;
use crate::lab::engine::quiet_period::LONGEST_DEFAULT_QUIET_PERIOD;
use crate::lab::engine::upstream::IN_FLIGHT_TIMEOUT;

impl Engine {
    /// Asks the proxy to count the upstream's effects, and waits until that count has stopped changing. The lab also
    /// calls this at startup, to check that counting works.
    pub fn count_upstream(&self) {
        let (done, finished) = channel();
        let run_number = self.run_number();
        match &self.lock().upstream {
            Some(upstream) => _ = upstream.count_request_sender.send(done),
            // A mock has nothing to count. Closing the channel ends the wait below at once.
            None => drop(done),
        }

        let is_done_or_closed = || matches!(finished.try_recv(), Ok(()) | Err(TryRecvError::Disconnected));
        let has_finished = self.wait_until(|| self.final_count_timeout(), is_done_or_closed);
        if !has_finished {
            self.update_if_current_run(run_number, |state| {
                state.record_fatal_error("the final count did not finish".to_owned());
            });
        }
    }

    /// The timeout must allow for the longest quiet period that the lab may choose.
    fn final_count_timeout(&self) -> Duration {
        // The user can set the period with `--settle`.
        let base_period = self.options().settle.unwrap_or(LONGEST_DEFAULT_QUIET_PERIOD);

        // The *lag* is how long an effect took to appear in the count. The lab extends the period for a slow service,
        // but never beyond twice the longest lag.
        let lag = self.lock().upstream.as_ref().map_or(Duration::ZERO, |upstream| upstream.longest_effect_lag);
        let quiet_period_max = base_period.max(lag * 2);

        // Each change of the count restarts the quiet period, so `settle_limit` allows for several periods.
        let time_to_settle = settle_limit(quiet_period_max);
        time_to_settle + IN_FLIGHT_TIMEOUT
    }
}
