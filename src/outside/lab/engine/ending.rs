//! Ends a run: waits for delayed requests, then for the upstream's responses, then for the final count.
//!
//! A simulator, `state.live`, holds each delayed request until it is due. The lab either waits for that moment in real
//! time, or skips the simulator's clock ahead.
//!
//! These methods block, so they must not be called on the server's thread.
//!
//! The *upstream* is the real service behind the proxy. A request has *landed* once the service has handled it. The
//! *horizon* is the scenario's limit on how long to wait, so a request that is due after it never lands.

use std::sync::mpsc::{TryRecvError, channel};
use std::time::{Duration, Instant};

use retryscope_core::model::number::counted;
use retryscope_core::model::{SimDuration, Time};

use super::Engine;
use super::state::State;
use super::upstream::{IN_FLIGHT_TIMEOUT, UNANSWERED_QUIET_PERIOD};
use crate::count::settle_limit;

/// How long the upstream may take to respond and be counted after the user has asked to exit.
const INTERRUPT_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(2);

impl Engine {
    /// Ends `run`, if it is the current run. New calls are refused at once, and the run is judged once everything in
    /// flight has landed.
    pub fn finish(&self, run: u32) {
        self.update_run(run, |state| state.current.is_closed = true);
        let Some(end_time) = self.drain(run) else { return };
        self.update_run(run, |state| {
            state.conclude(end_time, self.options());
            // No request can be delivered any more, so free the callbacks that hold them for forwarding.
            state.current.forwarders.clear();
        });
    }

    /// Waits until everything in flight has landed, without ending the run. Returns the run's elapsed time when the
    /// wait began.
    pub(in crate::lab) fn wait_for_requests_in_flight(&self) -> Duration {
        let elapsed = Duration::from_millis(self.lock().now().as_ms());
        self.drain(self.run_number());
        elapsed
    }

    /// Shortens all waiting because the program has been asked to exit.
    pub fn hurry(&self) {
        self.lock().is_interrupted = true;
    }

    /// The time left until a delayed request arrives, while the end of the run is waiting for one.
    pub fn countdown(&self) -> Option<SimDuration> {
        let state = self.lock();
        state.current.awaited_arrival.map(|at| at.since(state.now()))
    }

    /// Asks the proxy to count the upstream's effects, and waits until that count has stopped changing. The lab also
    /// calls this at startup, to check that counting works.
    pub fn count_upstream(&self) {
        let (done, finished) = channel();
        let run = self.run_number();
        match &self.lock().upstream {
            Some(upstream) => _ = upstream.count_request_sender.send(done),
            // Closing the channel ends the wait below.
            None => drop(done),
        }

        let has_finished =
            self.wait_until(|| self.final_count_timeout(), || finished.try_recv() != Err(TryRecvError::Empty));
        if !has_finished {
            self.update_run(run, |state| state.record_fatal_error("the final count did not finish".to_owned()));
        }
    }

    /// How long to wait for the final count.
    ///
    /// A count is final once it has stayed unchanged for a *quiet period*. The timeout must allow for the longest quiet
    /// period that the lab may choose.
    fn final_count_timeout(&self) -> Duration {
        // The user can set the period with `--settle`. The longest default is the one after an unanswered request.
        let base_period = self.options().settle.unwrap_or(UNANSWERED_QUIET_PERIOD);

        // The *lag* is the longest time that an effect has taken to appear in the count. The lab may extend the period
        // to 1.5 times the lag, so twice the lag is a safe bound.
        let lag = self.lock().upstream.as_ref().map_or(Duration::ZERO, |upstream| upstream.lag);
        let quiet_period_max = base_period.max(lag * 2);

        // Each change of the count restarts the quiet period, so `settle_limit` allows for several periods.
        let time_to_settle = settle_limit(quiet_period_max);
        time_to_settle + IN_FLIGHT_TIMEOUT
    }

    /// Lets the requests in flight land, and counts their effects. Returns the run's end time on the simulator's clock,
    /// or `None` if another run has started in the meantime.
    fn drain(&self, run: u32) -> Option<Time> {
        let deadline = self.update_run(run, |state| state.live.now() + state.setup.scenario.horizon)?;
        let is_real_time = self.options().real_time && self.lock().upstream.is_some();
        loop {
            if is_real_time {
                while self.update_run(run, |state| state.poll_delayed_request(deadline))? {
                    std::thread::sleep(POLL_INTERVAL);
                }
            } else {
                self.update_run(run, |state| state.fast_forward(deadline))?;
            }

            let has_responded = self.await_responses(run);
            if !has_responded {
                break;
            }
            // Some faults deliver a request again if the service is slow to handle it. Such a copy may have been
            // scheduled during the wait for responses, so check once more.
            let is_request_due = self.update_run(run, |state| state.poll_delayed_request(deadline))?;
            if !is_request_due {
                break;
            }
        }

        self.count_upstream();
        self.update_run(run, |state| {
            state.record_connection_and_count_errors();
            if is_real_time {
                state.mark_unknown_if_undelivered(deadline);
                // The clock must not skip ahead, so the run ends now.
                state.live.now()
            } else {
                // The clock may skip ahead to the remaining events, such as delayed responses.
                deadline.max(state.live.now())
            }
        })
    }

    /// Returns whether the upstream responded to everything in time.
    fn await_responses(&self, run: u32) -> bool {
        let limit = self.lock().upstream.as_ref().map_or(Duration::ZERO, |upstream| upstream.in_flight_timeout);
        let in_flight =
            || self.inspect_run(|current_run, live, _| if current_run == run { live.upstream_in_flight() } else { 0 });
        let has_responded = self.wait_until(|| limit, || in_flight() == 0);
        if !has_responded {
            let error =
                format!("the service had not responded to {} when the run ended", counted(in_flight(), "request"));
            self.update_run(run, |state| state.record_fatal_error(error));
        }
        has_responded
    }

    /// Returns whether the condition became true in time.
    fn wait_until(&self, limit: impl Fn() -> Duration, condition: impl Fn() -> bool) -> bool {
        let started = Instant::now();
        while !condition() {
            let limit = limit();
            let limit = if self.lock().is_interrupted { limit.min(INTERRUPT_TIMEOUT) } else { limit };
            if started.elapsed() > limit {
                return false;
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        true
    }
}

impl State {
    /// Updates the countdown, and returns whether to keep waiting for a delayed request.
    fn poll_delayed_request(&mut self, deadline: Time) -> bool {
        self.current.awaited_arrival = self.arrival_to_wait_for(deadline);
        self.current.awaited_arrival.is_some()
    }

    /// When the last delayed request is due. `None` if there is no such request, or the lab should stop waiting.
    fn arrival_to_wait_for(&self, deadline: Time) -> Option<Time> {
        if self.is_interrupted {
            return None;
        }
        // Keep waiting as long as anything is due by the deadline, even if the last request will come too late.
        let next_event = self.live.next_wake()?;
        if next_event <= deadline { self.live.last_request_due() } else { None }
    }

    /// A delayed request that never reached the upstream might have caused a duplicate.
    fn mark_unknown_if_undelivered(&mut self, deadline: Time) {
        let Some(due) = self.live.last_request_due() else { return };
        let remedy = if due > deadline { "Raise the scenario's horizon" } else { "Let the lab wait" };
        let has_default_time_scale = (self.setup.time_scale - 1.0).abs() < f64::EPSILON;
        let shorten_delay = if has_default_time_scale { "pass --time-scale" } else { "lower --time-scale" };
        self.live.warn(&format!(
            "A delayed request was never delivered, so its effect is unknown. {remedy}, or {shorten_delay}."
        ));
        self.live.mark_unknown();
    }

    /// Skips the clock ahead to deliver delayed requests now. The mock runs on this clock, so it behaves as after the
    /// full delay. A real service gets the requests early.
    fn fast_forward(&mut self, deadline: Time) {
        let now = self.live.now();
        if let Some(due) = self.live.last_request_due().filter(|due| *due <= deadline) {
            let warning = if self.upstream.is_some() {
                format!("A request logged at {due} was really delivered at {now}, so the full delay was not tested.")
            } else {
                "The mock's clock skipped ahead to deliver a delayed request.".to_owned()
            };
            self.live.warn(&warning);
        }
        self.live.land(deadline);
    }
}
