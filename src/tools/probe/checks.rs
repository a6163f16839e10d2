//! Runs the checks in order. The submodules hold their requests, and `judge` interprets the results.
//!
//! The [probe](crate::probe) defines checks, trials and findings.
//!
//! If a check finds a duplicate, a *diagnosis* follows. It repeats a request in further patterns, such as in bursts and
//! one retry at a time, to tell the possible causes apart.

mod diagnosis;
mod disconnect;
mod history;
mod repeat;
mod restart;
mod separate;

use std::time::Duration;

use serde_json::Value;

use super::judge::{self, Defect, Finding, Status};
use super::observations::Observations;
use super::progress::ProgressTracker;
use super::runner::Runner;
use super::target::Target;
use super::template::Request;
use super::transport::Transport;
use super::trial::Role;
use super::{Check, Error, Options};
use crate::evidence::fields;

/// How long some checks, such as `changed-body`, pause before they reuse a key. A service may store its response only
/// just after sending it.
const TIME_TO_STORE_RESPONSE: Duration = Duration::from_millis(100);
/// How often a check is rerun to confirm its failure. Once is not enough, because a race does not happen on every try.
const CONFIRMATIONS_MAX: usize = 2;
const UNCONFIRMED: &str = "the count was off once, but not on another try, so it may include a late effect of an earlier \
                           request; pass --settle with the longest delay of an effect";

pub(super) async fn run(target: &Target, progress: &ProgressTracker<'_>) -> Result<Observations, Error> {
    let mut transport = Transport::new(target.options.server.clone(), target.timeout());
    // Connect to the main URL, and to the second instance if there is one.
    for template in [&target.template].into_iter().chain(target.variants.get(&Check::SecondInstance)) {
        if let Err(error) = transport.connect(&template.new_request()).await {
            return Err(Error::Unreachable { target: target.describe(template), problem: error.to_string() });
        }
    }

    let keyed_target = with_declared_key(target, &mut transport).await?;
    let target = keyed_target.as_ref().unwrap_or(target);

    let mut runner = Runner::start(target, transport).await?;
    for check in target.checks() {
        progress.begin(check, target, runner.pace());
        runner.add_request_budget_for(check);
        runner.run_check(check).await?;
        runner.rule_out_general_error(check).await;
        runner.confirm_failure(check).await?;
        if check == Check::History {
            // A history is a long, random sequence of requests. If it fails, `shrink_history` searches for a shorter
            // sequence that fails too. Diagnose first, because the search is skipped if the diagnosis explains the
            // failure.
            runner.diagnose_duplicates().await;
            runner.shrink_history().await;
        }
    }

    // This does nothing if the diagnosis has already run.
    runner.diagnose_duplicates().await;
    runner.diagnose_race().await;

    // The count is evidence only if it stays still without writes, and rises with one more write.
    runner.verify_count_stays_still().await;
    if let Err(problem) = runner.verify_count_rises().await
        && let Some(last_check) = target.checks().last()
        && !runner.has_failed_or_is_unknown(last_check)
    {
        // No later effect shows that the count was still rising when the last check ended.
        runner.observations.spoil_latest_trial(last_check, problem);
    }
    Ok(runner.observations)
}

/// Looks up the MCP tool that `--tool` names. The tool's schema may declare an argument for an idempotency key. If so,
/// and if the user has not said where the key goes, this returns a new target that uses that argument.
async fn with_declared_key(target: &Target, transport: &mut Transport) -> Result<Option<Target>, Error> {
    let Some(name) = &target.options.tool else { return Ok(None) };
    let Some(tools) = transport.list_tools(&target.template.new_request()).await else { return Ok(None) };
    let Some(tool) = tools.iter().find(|tool| tool["name"] == name.as_str()) else {
        let names = tools.iter().filter_map(|tool| tool["name"].as_str()).collect::<Vec<_>>().join(", ");
        let problem = target.redactor.redact_text(&format!("no such tool; the server has: {names}"));
        return Err(Error::invalid("--tool", problem));
    };
    let properties = tool.pointer("/inputSchema/properties").and_then(Value::as_object);
    match properties.and_then(|properties| properties.keys().find(|name| fields::is_key(name))) {
        Some(key) if target.template.key_location.is_fallback() => {
            Target::new(Options { key: Some(key.clone()), ..target.options.clone() }).map(Some)
        }
        _ => Ok(None),
    }
}

impl Runner<'_> {
    async fn run_check(&mut self, check: Check) -> Result<(), Error> {
        match check {
            Check::Replay => self.replay().await?,
            Check::NewKey => self.new_key().await,
            Check::Concurrent => self.concurrent().await,
            Check::Disconnect => self.disconnect().await,
            Check::ChangedBody => self.reuse_key(check, Role::OtherBody).await,
            Check::UserScope => self.reuse_key(check, Role::OtherUser).await,
            Check::RouteScope => self.reuse_key(check, Role::OtherUrl).await,
            Check::VolatileHeaders => self.volatile_headers().await,
            Check::MissingKey => self.missing_key().await,
            Check::AfterError => self.after_error().await,
            Check::Retention => self.retention().await,
            Check::Restart => self.restart().await,
            Check::ReorderedJson => self.reordered_json().await,
            Check::SecondInstance => self.second_instance().await,
            Check::History => self.history().await,
        }
        Ok(())
    }

    /// A rate limiter may answer 503, as nginx's does. So a 5xx counts against a key only if a new key fares better.
    async fn rule_out_general_error(&mut self, check: Check) {
        let finding = judge::worst_finding(check, &self.observations);
        if !matches!(finding.status, Status::Warn | Status::Fail) || finding.defect == Some(Defect::Duplicate) {
            return;
        }
        let last = self.observations.trials_of(check)[finding.trial_index].last();
        let Some(status) = last.status().filter(|status| *status >= 500) else { return };

        self.send(Role::Control, &self.target.template.new_request()).await;
        let control = self.take_settled_trial(self.current_trial.first_request_succeeded().into()).await;
        if control.last().status() == Some(status) {
            let problem =
                format!("a new key got {status} too; lift any rate limit for the probe, or raise --lock-wait");
            let trials = self.observations.trials.get_mut(&check).into_iter().flatten();
            for trial in trials.skip(finding.trial_index).filter(|trial| trial.last().status() == Some(status)) {
                trial.problem.get_or_insert(problem.clone());
            }
        }
        self.observations.unjudged_trials.push(control);
    }

    /// Reruns a failed check, if the failure may be a false alarm.
    ///
    /// An effect of an earlier trial can appear late, and look like a duplicate in this check. So the failure stands
    /// only if the check fails again. Otherwise the check's result becomes unknown.
    async fn confirm_failure(&mut self, check: Check) -> Result<(), Error> {
        let finding = judge::finding_of(check, &self.observations);
        if finding.status != Status::Fail || !self.may_be_late_effect(check, &finding) {
            return Ok(());
        }

        self.verify_count_stays_still().await;
        if !self.has_reliable_count() {
            // A rerun could confirm nothing, for example because the count has just changed while nothing was sent.
            return Ok(());
        }

        // `judge` decides a check's result from `observations.trials`, so that map must hold only one run of the check.
        let mut original_trials = self.observations.trials.remove(&check).unwrap_or_default();
        let mut problem = UNCONFIRMED;
        for _ in 0..CONFIRMATIONS_MAX {
            if !self.has_request_budget_for(check.requests_max()) {
                break;
            }
            Box::pin(self.run_check(check)).await?;
            if judge::finding_of(check, &self.observations).status == Status::Fail {
                self.observations.unjudged_trials.extend(original_trials);
                return Ok(());
            }
            let rerun = self.observations.trials.remove(&check).unwrap_or_default();
            if rerun.iter().any(|trial| trial.last().is_rate_limited()) {
                problem = judge::RATE_LIMITED;
            }
            self.observations.unjudged_trials.extend(rerun);
        }

        // No rerun failed. Put the original trials back, with a problem that makes the result unknown.
        original_trials[finding.trial_index].problem = Some(problem.to_owned());
        self.observations.trials.insert(check, original_trials);
        Ok(())
    }

    /// Whether a late effect of an earlier trial could explain a check's failure.
    fn may_be_late_effect(&self, check: Check, failure: &Finding) -> bool {
        // `replay` runs first, so there is no earlier trial. `retention` and `restart` wait for late effects before
        // they retry. With `--settle`, every check waits for its own late effects.
        let is_isolated = matches!(check, Check::Replay | Check::Retention | Check::Restart);
        if is_isolated || self.target.options.settle.is_some() {
            return false;
        }

        let is_shown_by_responses = judge::fails_without_count(check, &self.observations);
        let replay_check_found_same_defect =
            judge::finding_of(Check::Replay, &self.observations).defect == failure.defect;
        !is_shown_by_responses && !replay_check_found_same_defect
    }
}

/// Steps that the checks in the submodules share.
impl Runner<'_> {
    /// Sends a trial's first request. If the request succeeds, waits for its effect.
    async fn send_first_and_await_effect(&mut self, request: &Request) {
        self.send(Role::First, request).await;
        if self.current_trial.first_request_succeeded() {
            self.await_effect_or_distrust_count().await;
        }
    }

    /// Waits for one effect if a request has succeeded. Then stores the trial, and starts an empty one.
    async fn finish_single_operation_trial(&mut self, check: Check) {
        let succeeded = self.current_trial.successes().next().is_some();
        let expected_effects = u64::from(succeeded);
        self.finish_trial(check, expected_effects).await;
    }

    /// Reads the count without waiting for an effect to appear. Any new effects are credited to the latest request.
    async fn count_now(&mut self) {
        let effects_to_wait_for = 0;
        self.count_until_effects_reach(effects_to_wait_for).await;
    }

    fn has_failed_or_is_unknown(&self, check: Check) -> bool {
        judge::worst_finding(check, &self.observations).status.is_fail_or_unknown()
    }
}
