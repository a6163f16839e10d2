//! The requests of each check. `judge` interprets the results.

use std::process::Stdio;
use std::time::{Duration, Instant};

use tokio::time::sleep;

use super::catalog::ROUNDS;
use super::runner::{POLL_INTERVAL, Runner};
use super::target::{Target, duration};
use super::template::{Operation, Request};
use super::trial::{Exchange, Observations, Role, Trial};
use super::wire::Delivery;
use super::{Check, Error, judge, key};

/// How long to retry a completed request. A service may store its response just after sending it.
const REPLAY_WAIT: Duration = Duration::from_millis(750);
/// The pause before a single reuse of a key, for the same reason.
const STORE_WAIT: Duration = Duration::from_millis(100);
/// The idle time at the end, which reveals late effects and other writers.
const FINAL_WAIT: Duration = Duration::from_millis(750);
const RESTART_TIMEOUT: Duration = Duration::from_secs(120);

pub(super) async fn run(target: &Target, mut progress: impl FnMut(Check)) -> Result<Observations, Error> {
    let mut runner = Runner::start(target).await?;
    for check in target.checks() {
        progress(check);
        match check {
            Check::Replay => runner.replay().await?,
            Check::NewKey => runner.new_key().await,
            Check::Concurrent => runner.concurrent().await,
            Check::Disconnect => runner.disconnect().await,
            Check::ChangedBody => runner.reuse_key(check, Role::OtherBody).await,
            Check::UserScope => runner.reuse_key(check, Role::OtherUser).await,
            Check::RouteScope => runner.reuse_key(check, Role::OtherUrl).await,
            Check::VolatileHeaders => runner.volatile_headers().await,
            Check::MissingKey => runner.missing_key().await,
            Check::AfterError => runner.after_error().await,
            Check::Retention => runner.retention().await,
            Check::Restart => runner.restart().await,
        }
    }
    if runner.is_counting() {
        runner.expect_idle(FINAL_WAIT).await;
    }
    Ok(runner.observations)
}

impl Runner<'_> {
    fn new_request(&self) -> Request {
        self.target.template.request(&Operation::new())
    }

    /// Sends a trial's first request and waits for its effect. Returns whether it succeeded.
    async fn begin(&mut self, request: &Request) -> bool {
        self.send(Role::First, request, Delivery::Whole).await;
        let succeeded = self.trial.first().success().is_some();
        self.await_effects(succeeded.into()).await;
        succeeded
    }

    /// Finishes a trial that should have one effect if any request succeeded.
    async fn finish(&mut self, check: Check) {
        let succeeded = self.trial.successes().next().is_some();
        self.finish_trial(check, succeeded.into()).await;
    }

    async fn replay(&mut self) -> Result<(), Error> {
        let request = self.new_request();
        self.send(Role::First, &request, Delivery::Whole).await;
        let first = self.trial.first().clone();
        let rejected = || Error::FirstRequest { response: first.ending.to_string() };
        let original = first.success().ok_or_else(rejected)?;
        self.observations.latency = first.ended.saturating_sub(first.sent);
        self.calibrate_count().await;
        // A redirect may lead to the result or to a login page. Only a counted effect shows which.
        if matches!(original.status, 301 | 302) && !self.is_counting() {
            return Err(rejected());
        }
        let has_result = |retry: &Exchange| retry.reply().is_some_and(|reply| reply.has_same_content(original));
        self.retry(&request, REPLAY_WAIT, has_result).await;
        self.finish(Check::Replay).await;
        Ok(())
    }

    async fn new_key(&mut self) {
        let request = self.new_request();
        if self.begin(&request).await {
            // The very first request may have included the service's warm-up.
            let first = self.trial.first();
            self.observations.latency = self.observations.latency.min(first.ended.saturating_sub(first.sent));
            let again = self.target.template.request(&request.operation.with_key(Some(key::uuid())));
            self.send(Role::NewKey, &again, Delivery::Whole).await;
        }
        let expected = self.trial.successes().count() as u64;
        self.finish_trial(Check::NewKey, expected).await;
    }

    async fn concurrent(&mut self) {
        for _ in 0..ROUNDS {
            let request = self.new_request();
            self.send_copies(&request).await;
            // A refused copy may have released the lock or overwritten the stored response.
            self.retry(&request, self.lock_wait(), |_| false).await;
            self.finish(Check::Concurrent).await;
            if judge::check(Check::Concurrent, &self.observations).status.fails() {
                return;
            }
        }
    }

    async fn disconnect(&mut self) {
        let latency = self.observations.latency;
        let hang_ups = [
            (Role::Abandoned, Delivery::Abandon(latency / 2)),
            (Role::Abandoned, Delivery::Abandon(Duration::ZERO)),
            (Role::Truncated, Delivery::Truncate(POLL_INTERVAL)),
        ];
        for (role, delivery) in hang_ups {
            let request = self.new_request();
            self.send(role, &request, delivery).await;
            // Long enough for the service to notice the hang-up, and short enough to overlap its handler.
            sleep((latency / 8).min(Duration::from_millis(5))).await;
            self.retry(&request, self.lock_wait(), |_| false).await;
            // The abandoned handler may still be running.
            sleep(latency).await;
            self.finish_trial(Check::Disconnect, 1).await;
            if self.observations.of(Check::Disconnect).last().and_then(Trial::counted) == Some(0) {
                // A control tells a lost write from a count that has stopped rising.
                self.send(Role::Control, &self.new_request(), Delivery::Whole).await;
                return self.finish(Check::Disconnect).await;
            }
            if judge::check(Check::Disconnect, &self.observations).status.fails() {
                return;
            }
        }
    }

    /// Reuses a key for a changed request, then sends that request under a fresh key as a control.
    async fn reuse_key(&mut self, check: Check, role: Role) {
        let variant = &self.target.variants[&check];
        let request = self.new_request();
        if !self.begin(&request).await {
            return self.finish(check).await;
        }
        sleep(STORE_WAIT).await;
        self.send(role, &variant.request(&request.operation), Delivery::Whole).await;
        let expected = self.trial.successes().filter(|reply| !reply.is_marked_replay).count() as u64;
        self.finish_trial(check, expected).await;

        self.send(Role::Control, &variant.request(&Operation::new()), Delivery::Whole).await;
        self.finish(check).await;
    }

    async fn volatile_headers(&mut self) {
        let template = &self.target.template;
        let operation = Operation::new();
        if self.begin(&template.traced_request(&operation)).await {
            self.retry(&template.traced_request(&operation), REPLAY_WAIT, |_| false).await;
        }
        self.finish(Check::VolatileHeaders).await;
    }

    async fn missing_key(&mut self) {
        self.send(Role::First, &self.target.template.request(&Operation::new().with_key(None)), Delivery::Whole).await;
        self.finish(Check::MissingKey).await;
    }

    async fn after_error(&mut self) {
        let request = self.target.variants[&Check::AfterError].request(&Operation::new());
        if !self.begin(&request).await {
            self.settle().await;
            let status = self.trial.first().status();
            self.retry(&request, self.lock_wait(), |retry| retry.status() == status).await;
        }
        self.finish(Check::AfterError).await;
    }

    async fn retention(&mut self) {
        let request = self.new_request();
        if self.begin(&request).await {
            self.expect_idle(duration(self.target.options.retention.unwrap_or_default())).await;
            self.retry(&request, REPLAY_WAIT, |_| false).await;
        }
        self.finish(Check::Retention).await;
    }

    async fn restart(&mut self) {
        let request = self.new_request();
        if self.begin(&request).await {
            // The restart resets the baseline, which would hide late effects of earlier checks.
            self.expect_idle(FINAL_WAIT).await;
            match self.restart_service().await {
                Ok(()) => self.retry(&request, self.target.timeout(), Exchange::is_refused).await,
                Err(problem) => self.trial.problem = Some(format!("--restart-command {problem}")),
            }
        }
        self.finish(Check::Restart).await;
    }

    async fn restart_service(&mut self) -> Result<(), String> {
        run_command(self.target.options.restart_command.as_deref().unwrap_or_default()).await?;
        let deadline = Instant::now() + self.target.timeout();
        // An in-memory ledger starts again from zero.
        while self.target.template.client.connect().await.is_err() || self.reset_count().await.is_err() {
            if Instant::now() > deadline {
                return Err("ran, but the service was not back within --timeout".to_owned());
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }
}

/// Runs a shell command. Its background children keep running, since the restarted service may be one of them.
async fn run_command(command: &str) -> Result<(), String> {
    let mut shell = retryscope_platform::process::shell(command);
    // A service that inherited our output would keep the caller's pipe open.
    shell.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    let mut child = shell.spawn().map_err(|error| format!("could not start: {error}"))?;
    let deadline = Instant::now() + RESTART_TIMEOUT;
    while Instant::now() < deadline {
        match child.try_wait().map_err(|error| format!("failed: {error}"))? {
            Some(status) if status.success() => return Ok(()),
            Some(status) => return Err(format!("failed ({status})")),
            None => sleep(POLL_INTERVAL).await,
        }
    }
    _ = child.kill();
    _ = child.wait();
    Err(format!("did not exit within {} s; start the service in the background", RESTART_TIMEOUT.as_secs()))
}
