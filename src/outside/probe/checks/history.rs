//! Sends the requests of the `history` check.
//!
//! A *history* interleaves the requests of several operations, each under its own key: send A, hang up on B, retry A,
//! retry B. A *trial* holds the requests and responses of one such run.

mod shrink;

use std::time::Duration;

use tokio::time::sleep;

use crate::probe::Check;
use crate::probe::history::{self, Action, Bodies, OPERATIONS, Percent, Step};
use crate::probe::runner::{Runner, Scheduled};
use crate::probe::template::{Operation, Template};
use crate::probe::transport::Delivery;
use crate::probe::trial::{Exchange, Role};

/// Timers are no more precise than this, so a faster handler is treated as taking this long.
const HANDLER_TIME_MIN: Duration = Duration::from_millis(4);

impl<'a> Runner<'a> {
    pub(super) async fn history(&mut self) {
        self.run_history(&self.planned_history()).await;
    }

    fn planned_history(&self) -> Vec<Step> {
        let bodies = if self.refused_other_data().is_some() { Bodies::SomeChanged } else { Bodies::Unchanged };
        history::plan(self.observations.seed, bodies)
    }

    /// The request with `--other-data`, if `changed-body` has shown that the service refuses it under a used key.
    fn refused_other_data(&self) -> Option<&'a Template> {
        let trial = self.observations.trials_of(Check::ChangedBody).first()?;
        let is_refused = trial.last().role == Role::OtherBody && trial.last().is_refused();
        if !is_refused || self.has_failed_or_is_unknown(Check::ChangedBody) {
            return None;
        }
        Some(&self.target.variants[&Check::ChangedBody])
    }

    /// Sends each step at its time, and then retries each operation to see that its key is not stuck.
    async fn run_history(&mut self, steps: &[Step]) {
        let original = &self.target.template;
        let changed = self.refused_other_data().unwrap_or(original);
        let operations: [_; OPERATIONS] = std::array::from_fn(|_| original.new_operation());
        let handler_time = self.observations.latency.max(HANDLER_TIME_MIN);

        let batch = steps.iter().map(|step| {
            let (role, template, delivery) = match step.action {
                // `assign_roles` corrects this role afterwards.
                Action::Send => (Role::Retry, original, Delivery::Whole),
                Action::HangUp { after } => {
                    (Role::Abandoned, original, Delivery::Abandon(percent_of(handler_time, after)))
                }
                Action::ChangeBody => (Role::OtherBody, changed, Delivery::Whole),
            };
            let request = template.request(&operations[step.operation]);
            Scheduled { role, request, delivery, delay: percent_of(handler_time, step.at - steps[0].at) }
        });
        self.send_batch(batch.collect()).await;
        assign_roles(&mut self.trial.exchanges);

        // An abandoned handler may still be running.
        sleep(handler_time).await;
        self.count_now().await;

        let used_operations = history::operations(steps);
        for operation in used_operations.iter().map(|index| &operations[*index]) {
            let template = if self.changed_body_claimed_key(operation) { changed } else { original };
            self.retry_until_final(&template.request(operation)).await;
            if !self.observations.got_final_answer(self.trial.last()) {
                // The key is stuck, which ends the history.
                let effects_to_await = 0;
                return self.finish_trial(Check::History, effects_to_await).await;
            }
        }
        self.finish_trial(Check::History, used_operations.len() as u64).await;
    }

    /// Whether the changed body claimed the key first, which makes it the operation's payload.
    fn changed_body_claimed_key(&self, operation: &Operation) -> bool {
        let with_key = self.trial.exchanges.iter().filter(|exchange| exchange.key == operation.key);
        let mut successes = with_key.filter(|exchange| exchange.success().is_some());
        successes.next().is_some_and(|first| first.role == Role::OtherBody)
    }
}

fn percent_of(time: Duration, percent: Percent) -> Duration {
    time * percent / 100
}

/// Corrects the role of each request that was scheduled as `Retry`. It is `First` if its key was unused when it left,
/// and `Copy` if another request with that key was still waiting for a response.
fn assign_roles(exchanges: &mut [Exchange]) {
    for index in 0..exchanges.len() {
        let exchange = &exchanges[index];
        if exchange.role != Role::Retry {
            continue;
        }

        let mut earlier_with_key = exchanges[..index].iter().filter(|other| other.key == exchange.key).peekable();
        if earlier_with_key.peek().is_none() {
            exchanges[index].role = Role::First;
        } else if earlier_with_key.any(|other| other.role != Role::Abandoned && other.ended > exchange.sent) {
            exchanges[index].role = Role::Copy;
        }
    }
}
