//! The requests of the checks in which a request is a separate operation.
//!
//! A *trial* is one experiment of a check, such as a request and its retry. A *variant* is the user's request with
//! another body, user or URL. A *control* sends the changed request under a fresh key, to show that the service accepts
//! it at all.

use tokio::time::sleep;

use super::STORE_WAIT;
use crate::probe::Check;
use crate::probe::runner::Runner;
use crate::probe::trial::{Exchange, Role};

impl Runner<'_> {
    pub(super) async fn new_key(&mut self) {
        let template = &self.target.template;
        let request = template.new_request();
        if self.begin(&request).await {
            // The very first request may have included the service's warm-up.
            self.observations.latency = self.observations.latency.min(self.trial.first().duration());
            self.send(Role::NewKey, &template.request(&template.with_same_payload(&request.operation))).await;
        }
        let expected = self.trial.successes().count() as u64;
        self.finish_trial(Check::NewKey, expected).await;
    }

    /// If a request without a key is accepted, sends `--other-data` without one too, and then under a fresh key as a
    /// control.
    pub(super) async fn missing_key(&mut self) {
        let template = &self.target.template;
        self.send(Role::First, &template.request(&template.new_operation().without_key())).await;
        let other_data = self.target.variants.get(&Check::ChangedBody);
        let (Some(_), Some(other_data)) = (self.trial.first().success(), other_data) else {
            return self.finish(Check::MissingKey).await;
        };

        self.await_effects(1).await;
        sleep(STORE_WAIT).await;
        self.send(Role::OtherBody, &other_data.request(&other_data.new_operation().without_key())).await;
        let expected = self.trial.successes().count() as u64;
        self.finish_trial(Check::MissingKey, expected).await;

        self.send(Role::Control, &other_data.new_request()).await;
        self.finish(Check::MissingKey).await;
    }

    /// Reuses a key for a changed request, then sends that request under a fresh key as a control.
    pub(super) async fn reuse_key(&mut self, check: Check, role: Role) {
        let variant = &self.target.variants[&check];
        let request = self.target.template.new_request();
        if !self.begin(&request).await {
            return self.finish(check).await;
        }
        sleep(STORE_WAIT).await;
        let baseline = self.count_as_variant(role).await;
        // A changed body should be refused, so it is sent once. Another user or URL may have to wait for a lock.
        let is_final = |exchange: &Exchange| role == Role::OtherBody || !exchange.is_temporary();
        self.repeat(role, &variant.request(&request.operation), self.lock_wait(), is_final).await;
        let expected = self.trial.successes().filter(|reply| !reply.is_marked_replay).count() as u64;
        let baseline = self.finish_variant(check, role, expected, baseline).await;

        self.send(Role::Control, &variant.new_request()).await;
        let expected = self.trial.successes().count() as u64;
        self.finish_variant(check, role, expected, baseline).await;
    }

    /// A count may show each user only their own effects.
    async fn count_as_variant(&self, role: Role) -> Option<u64> {
        if role == Role::OtherUser { self.count_as_other_user().await } else { None }
    }

    /// Finishes a trial, and notes how the other user's count rose from `baseline`. Returns the next baseline.
    async fn finish_variant(&mut self, check: Check, role: Role, expected: u64, baseline: Option<u64>) -> Option<u64> {
        self.await_effects(expected).await;
        let increase =
            self.count_as_variant(role).await.zip(baseline).and_then(|(after, before)| after.checked_sub(before));
        self.trial.counted_as_other_user = increase;
        let is_short = self.effects().is_some_and(|effects| effects < expected);
        self.finish_trial(check, 0).await;
        if is_short {
            self.verify_count().await;
        }
        self.count_as_variant(role).await
    }
}
