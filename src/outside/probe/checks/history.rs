//! Carries out a planned history, audits it, and shrinks it if it fails.
//!
//! A *history* interleaves the requests of several operations, each under its own key: send A, hang up on B, retry A,
//! retry B. A *trial* holds the requests and responses of one such run. To *shrink* a history is to find a shorter one
//! with the same defect.

use std::time::{Duration, Instant};

use tokio::time::sleep;

use crate::probe::Check;
use crate::probe::catalog::RETRIES;
use crate::probe::history::{self, Action, OPERATIONS, Percent, Step};
use crate::probe::judge::{self, Defect};
use crate::probe::runner::{Runner, Scheduled};
use crate::probe::template::{Operation, Template};
use crate::probe::transport::Delivery;
use crate::probe::trial::{Exchange, Role, Trial};

/// Timers are no more precise than this, so a faster handler is treated as taking this long.
const HANDLER_TIME_MIN: Duration = Duration::from_millis(4);
/// The time for shrinking, to which [`SHRINK_LATENCIES`] response times are added.
const SHRINK_TIME: Duration = Duration::from_secs(4);
const SHRINK_LATENCIES: u32 = 20;
/// How often a duplicated operation is run alone. A busy machine can reorder its requests, and so hide the duplicate.
const ISOLATION_TRIES: usize = 3;

impl<'a> Runner<'a> {
    pub(super) async fn history(&mut self) {
        self.run_history(&self.plan()).await;
    }

    /// Replaces a failing history by shorter ones that fail in the same way, while time and requests last.
    pub(super) async fn shrink_history(&mut self) {
        let check = Check::History;
        let Some(defect) = judge::check(check, &self.observations).defect else { return };
        if judge::has_general_cause(defect, &self.observations) {
            return;
        }

        let mut others = self.observations.trials.keys().filter(|other| **other != check);
        let is_known = others.any(|other| judge::check(*other, &self.observations).defect == Some(defect));
        let is_new_duplicate = defect == Defect::Duplicate && !is_known;
        let is_new_mix_up = matches!(defect, Defect::OtherResult | Defect::WrongReplay) && !is_known;
        if (is_new_duplicate || is_new_mix_up) && self.fails_in_turn(defect).await {
            return;
        }

        // If another check has shown this defect already, a short history adds less.
        let budget = SHRINK_TIME + SHRINK_LATENCIES * self.observations.latency;
        let deadline = Instant::now() + if is_known { budget / 2 } else { budget };
        let failed = &self.observations.of(check)[0];
        let mut last_run = failed.last().ended.saturating_sub(failed.first().sent);

        let mut steps = self.plan();
        // Keys appear in a trial in the order in which the plan first uses its operations.
        let position = judge::suspect_operation(failed, &self.observations);
        let suspect = position.and_then(|position| history::operations(&steps).get(position).copied());

        // The report can name a cause only for a single operation, so a stall must not use up the time for this step.
        if is_new_duplicate && let Some(suspect) = suspect {
            let alone: Vec<Step> = steps.iter().copied().filter(|step| step.operation == suspect).collect();
            for _ in 0..ISOLATION_TRIES {
                if self.can_afford_history(&alone) && self.replace_history_if_failing(&alone, defect).await {
                    steps = alone;
                    break;
                }
            }
        }

        let mut candidates = history::reductions(&steps, suspect).into_iter();
        while let Some(candidate) = candidates.next() {
            let start = Instant::now();
            if start + last_run > deadline || !self.can_afford_history(&candidate) {
                return;
            }
            if self.replace_history_if_failing(&candidate, defect).await {
                candidates = history::reductions(&candidate, suspect).into_iter();
            }
            last_run = start.elapsed();
        }
    }

    fn can_afford_history(&self, steps: &[Step]) -> bool {
        self.can_afford(steps.len() + history::operations(steps).len() * RETRIES + 1)
    }

    /// Runs `steps`, and returns whether they show `defect` too. If so, they become the check's trial.
    async fn replace_history_if_failing(&mut self, steps: &[Step], defect: Defect) -> bool {
        let check = Check::History;
        let longer = self.observations.trials.remove(&check).unwrap_or_default();
        self.run_history(steps).await;
        self.keep_failing_history(longer, defect)
    }

    /// Keeps the latest trial if it shows `defect`, and otherwise restores `longer`. Returns whether it kept the
    /// latest.
    fn keep_failing_history(&mut self, longer: Vec<Trial>, defect: Defect) -> bool {
        let check = Check::History;
        let fails = judge::check(check, &self.observations).defect == Some(defect);
        let unused = if fails { Some(longer) } else { self.observations.trials.insert(check, longer) };
        self.observations.auxiliary.extend(unused.unwrap_or_default());
        fails
    }

    /// Tests whether keys evict or overwrite one another: completes the operations one after another, and retries the
    /// first. If that shows `defect` too, it replaces the failing history.
    async fn fails_in_turn(&mut self, defect: Defect) -> bool {
        let check = Check::History;
        if !self.can_afford(OPERATIONS + RETRIES) {
            return false;
        }
        let longer = self.observations.trials.remove(&check).unwrap_or_default();
        let requests = [(); OPERATIONS].map(|()| self.target.template.new_request());
        for request in &requests {
            self.send(Role::First, request).await;
        }
        self.await_effects(OPERATIONS as u64).await;
        self.retry(&requests[0]).await;
        self.finish_trial(check, OPERATIONS as u64).await;
        self.keep_failing_history(longer, defect)
    }

    fn plan(&self) -> Vec<Step> {
        history::plan(self.observations.seed, self.refused_variant().is_some())
    }

    /// The changed request, if `changed-body` has shown that the service refuses it.
    fn refused_variant(&self) -> Option<&'a Template> {
        let trial = self.observations.of(Check::ChangedBody).first()?;
        let is_refused = trial.last().role == Role::OtherBody && trial.last().is_refused();
        (is_refused && !self.has_failed(Check::ChangedBody)).then(|| &self.target.variants[&Check::ChangedBody])
    }

    async fn run_history(&mut self, steps: &[Step]) {
        let original = &self.target.template;
        let changed = self.refused_variant().unwrap_or(original);
        let operations = [(); OPERATIONS].map(|()| original.new_operation());
        let handler_time = self.observations.latency.max(HANDLER_TIME_MIN);
        let time = |percent: Percent| handler_time * percent / 100;
        let schedule = |step: &Step| {
            let (role, template, delivery) = match step.action {
                Action::Send => (Role::Retry, original, Delivery::Whole),
                Action::HangUp { after } => (Role::Abandoned, original, Delivery::Abandon(time(after))),
                Action::ChangeBody => (Role::OtherBody, changed, Delivery::Whole),
            };
            let request = template.request(&operations[step.operation]);
            Scheduled { role, request, delivery, delay: time(step.at - steps[0].at) }
        };

        self.send_batch(steps.iter().map(schedule).collect()).await;
        assign_roles(&mut self.trial.exchanges);
        // An abandoned handler may still be running.
        sleep(handler_time).await;
        self.await_effects(0).await;

        let used = history::operations(steps);
        for operation in used.iter().map(|index| &operations[*index]) {
            let template = if self.has_changed_for_good(operation) { changed } else { original };
            self.retry(&template.request(operation)).await;
            if !self.observations.is_answered(self.trial.last()) {
                return self.finish_trial(Check::History, 0).await;
            }
        }
        self.finish_trial(Check::History, used.len() as u64).await;
    }

    /// Whether the changed body claimed the key first, which makes it the operation's payload.
    fn has_changed_for_good(&self, operation: &Operation) -> bool {
        let own = self.trial.exchanges.iter().filter(|exchange| exchange.key == operation.key);
        let mut successes = own.filter(|exchange| exchange.success().is_some());
        successes.next().is_some_and(|first| first.role == Role::OtherBody)
    }
}

/// Corrects the role of each request that was scheduled as `Retry`. It is `First` if its key was unused when it left,
/// and `Copy` if another request with that key was still waiting for a response.
fn assign_roles(exchanges: &mut [Exchange]) {
    for index in 0..exchanges.len() {
        let (before, [exchange, ..]) = exchanges.split_at_mut(index) else { continue };
        let mut earlier = before.iter().filter(|other| other.key == exchange.key).peekable();
        if exchange.role != Role::Retry {
            continue;
        }
        if earlier.peek().is_none() {
            exchange.role = Role::First;
        } else if earlier.any(|other| other.role != Role::Abandoned && other.ended > exchange.sent) {
            exchange.role = Role::Copy;
        }
    }
}
