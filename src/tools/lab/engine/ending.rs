//! Ends a run, once the requests in flight have had their chance to take effect. Such a request is either *delayed*
//! in the simulator, or delivered but still *unanswered*.
//!
//! Suppose that a fault delays a request by 90 s, and the client exits after 5 s. The request can still cause a
//! duplicate, so the lab takes three steps before it judges the run:
//!
//! 1. It delivers the request, which the simulator holds until it is due. The lab either waits the remaining 85 s and
//!    shows a countdown, or skips the simulator's clock ahead.
//! 2. It waits for the upstream's response.
//! 3. It counts the upstream's effects.
//!
//! Step 1 has a *deadline*, which is the time at which that step begins plus the scenario's horizon. A request that is
//! due after the deadline is not waited for.
//!
//! A test can reset the lab during any step, which starts another run. So the methods take the number of their run, and
//! stop if it is no longer the current one.
//!
//! The engine's methods in this file block, so they must not be called on the server's thread.

use std::sync::mpsc::{TryRecvError, channel};
use std::time::{Duration, Instant};

use retryscope_core::model::number::counted;
use retryscope_core::model::{SimDuration, Time};

use super::Engine;
use super::quiet_period::LONGEST_DEFAULT_QUIET_PERIOD;
use super::state::EngineState;
use crate::count::settle_limit;

/// How long the upstream may take to respond and be counted after the user has asked to exit.
const INTERRUPT_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// How the lab passes the time until a delayed request is due.
#[derive(Clone, Copy)]
enum DelayHandling {
    /// Sleep until then. The `lab` command does this in front of a real service.
    WaitInRealTime,
    /// Move the simulator's clock forward. This is for a mock, or if `Options::real_time` is off.
    SkipAhead,
}

impl DelayHandling {
    /// The time up to which the simulator plays its remaining events, such as a delayed response, after step 3.
    fn simulate_until(self, now: Time, deadline: Time) -> Time {
        match self {
            // The simulator's clock follows the real one, so it must not run into the future.
            Self::WaitInRealTime => now,
            // Skipping takes no time, so play the whole horizon. The clock may already be past the deadline, because it
            // kept running during steps 2 and 3.
            Self::SkipAhead => deadline.max(now),
        }
    }
}

/// A reset has replaced the run that the lab was waiting for.
struct AnotherRunStarted;

impl Engine {
    /// Ends a run, if it is the current one. New calls are refused at once, and the run is judged once the service has
    /// handled the requests in flight.
    pub fn finish(&self, run_number: u32) {
        self.update_if_current_run(run_number, |state| state.current_run.is_closed = true);
        let Some(simulate_until) = self.complete_requests_in_flight(run_number) else { return };
        self.update_if_current_run(run_number, |state| {
            state.conclude(simulate_until, self.options());
            // No request can be delivered any more, so free the callbacks that hold them for forwarding.
            state.current_run.forwarders.clear();
        });
    }

    /// Waits until the service has handled the requests in flight, without ending the run. Returns the run's duration
    /// for the report, which does not include this wait.
    pub(in crate::lab) fn wait_for_requests_in_flight(&self) -> Duration {
        let elapsed = Duration::from_millis(self.lock().now().as_ms());
        self.complete_requests_in_flight(self.run_number());
        elapsed
    }

    /// Shortens all waiting because the program has been asked to exit.
    pub fn hurry(&self) {
        self.lock().is_interrupted = true;
    }

    /// The time left until a delayed request arrives, while the end of the run is waiting for one.
    pub fn countdown(&self) -> Option<SimDuration> {
        let state = self.lock();
        state.current_run.awaited_arrival.map(|at| at.since(state.now()))
    }

    /// Takes the three steps: delivers the delayed requests, waits for the responses, and counts the effects.
    ///
    /// Returns the time up to which the remaining events should be simulated, or `None` if another run has started.
    fn complete_requests_in_flight(&self, run_number: u32) -> Option<Time> {
        let deadline =
            self.update_if_current_run(run_number, |state| state.simulator.now() + state.setup.scenario.horizon)?;
        let delay_handling = if self.options().real_time && self.lock().upstream.is_some() {
            DelayHandling::WaitInRealTime
        } else {
            DelayHandling::SkipAhead
        };

        loop {
            self.deliver_delayed_requests(run_number, deadline, delay_handling).ok()?;
            // If the wait times out, it records an error that makes the verdict unknown, so the lab stops waiting.
            let has_responded = self.await_responses(run_number);
            if !has_responded {
                break;
            }
            // Some faults redeliver a request if the service is slow to respond, which makes a new delayed request.
            let has_new_delayed_request = self.advance_and_check_for_delayed_request(run_number, deadline).ok()?;
            if !has_new_delayed_request {
                break;
            }
        }
        self.count_upstream();

        self.update_if_current_run(run_number, |state| {
            state.record_connection_and_count_errors();
            // A real service must get every request. A mock need not, because its verdict only covers the time up to
            // the horizon.
            if state.upstream.is_some() {
                state.mark_unknown_if_undelivered(deadline);
            }
            delay_handling.simulate_until(state.simulator.now(), deadline)
        })
    }

    fn deliver_delayed_requests(
        &self,
        run_number: u32,
        deadline: Time,
        delay_handling: DelayHandling,
    ) -> Result<(), AnotherRunStarted> {
        match delay_handling {
            DelayHandling::WaitInRealTime => {
                while self.advance_and_check_for_delayed_request(run_number, deadline)? {
                    std::thread::sleep(POLL_INTERVAL);
                }
                Ok(())
            }
            DelayHandling::SkipAhead => {
                self.update_if_current_run(run_number, |state| state.skip_ahead(deadline)).ok_or(AnotherRunStarted)
            }
        }
    }

    /// Delivers the requests that are due by now, and returns whether the lab should wait for another delayed request.
    fn advance_and_check_for_delayed_request(
        &self,
        run_number: u32,
        deadline: Time,
    ) -> Result<bool, AnotherRunStarted> {
        // `update_if_current_run` does the delivering, because it always advances the simulator to the present.
        self.update_if_current_run(run_number, |state| {
            let should_wait = state.should_wait_for_delayed_request(deadline);
            state.current_run.awaited_arrival = if should_wait { state.simulator.last_request_due() } else { None };
            should_wait
        })
        .ok_or(AnotherRunStarted)
    }

    /// Returns whether the upstream responded to everything in time.
    fn await_responses(&self, run_number: u32) -> bool {
        let limit = self.lock().upstream.as_ref().map_or(Duration::ZERO, |upstream| upstream.in_flight_timeout);
        let unanswered = || {
            self.inspect_run(
                |current, simulator, _| if current == run_number { simulator.upstream_in_flight() } else { 0 },
            )
        };
        let has_responded = self.wait_until(|| limit, || unanswered() == 0);
        if !has_responded {
            let error =
                format!("the service had not responded to {} when the run ended", counted(unanswered(), "request"));
            self.update_if_current_run(run_number, |state| state.record_fatal_error(error));
        }
        has_responded
    }

    /// Returns whether the condition became true in time. `limit` is read again at each poll, so that a caller can
    /// extend it during the wait.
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

    /// Asks the proxy to count the upstream's effects, and waits until that count has stopped changing. The lab also
    /// calls this at startup, to check that counting works.
    ///
    /// A service may store an order after it has responded, so the count is final only after a quiet
    /// period. The proxy does the counting, while the calling thread blocks.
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
        let base_period = self.options().settle.unwrap_or(LONGEST_DEFAULT_QUIET_PERIOD);

        // The *lag* is how long an effect took to appear in the count. The lab extends the period for a slow service,
        // but never beyond twice the longest lag.
        let lag = self.lock().upstream.as_ref().map_or(Duration::ZERO, |upstream| upstream.longest_effect_lag);
        let quiet_period_max = base_period.max(lag * 2);

        // Each change of the count restarts the quiet period, so `settle_limit` allows for several periods.
        let time_to_settle = settle_limit(quiet_period_max);
        time_to_settle + self.options().time_limits.in_flight
    }
}

impl EngineState {
    /// Whether the simulator still holds a delayed request, and has an event that is due by the deadline.
    ///
    /// The simulator does not say when its next request is due, so the time of its next event is used instead.
    fn should_wait_for_delayed_request(&self, deadline: Time) -> bool {
        if self.is_interrupted {
            return false;
        }
        let has_delayed_request = self.simulator.last_request_due().is_some();
        let is_event_due_by_deadline = self.simulator.next_wake().is_some_and(|event_time| event_time <= deadline);
        has_delayed_request && is_event_due_by_deadline
    }

    /// Makes the verdict unknown if a delayed request never reached the upstream, because that request might have
    /// caused a duplicate.
    fn mark_unknown_if_undelivered(&mut self, deadline: Time) {
        let Some(due) = self.simulator.last_request_due() else { return };
        let remedy = if due > deadline { "Raise the scenario's horizon" } else { "Let the lab wait" };
        // `--time-scale` multiplies the delays by a factor, such as 0.1.
        let has_default_time_scale = (self.setup.time_scale - 1.0).abs() < f64::EPSILON;
        let shorten_delay = if has_default_time_scale { "pass --time-scale" } else { "lower --time-scale" };
        self.simulator.warn(&format!(
            "A delayed request was never delivered, so its effect is unknown. {remedy}, or {shorten_delay}."
        ));
        self.simulator.mark_unknown();
    }

    /// Skips the clock ahead to deliver delayed requests now. The mock runs on this clock, so it behaves as after the
    /// full delay. A real service gets the requests early.
    fn skip_ahead(&mut self, deadline: Time) {
        let now = self.simulator.now();
        // The warning is about the last request only. If that request is due after the deadline, there is no warning
        // here, even if an earlier request is delivered early.
        if let Some(due) = self.simulator.last_request_due().filter(|due| *due <= deadline) {
            let warning = if self.upstream.is_some() {
                format!("A request logged at {due} was really delivered at {now}, so the full delay was not tested.")
            } else {
                "The mock's clock skipped ahead to deliver a delayed request.".to_owned()
            };
            self.simulator.warn(&warning);
        }
        // Deliver every message that is due by the deadline.
        self.simulator.land(deadline);
    }
}
