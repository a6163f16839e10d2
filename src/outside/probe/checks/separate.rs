//! Sends pairs of requests that a service must not mistake for a request and its retry.
//!
//! For example, one user sends an order, and another user sends an order under the same key. The second user must not
//! get the first one's response. A *control* then sends the second request under a fresh key, to show that the service
//! accepts it at all. The pair and the control are each one *trial*, whose effects are counted separately.
//!
//! A service may store its response only just after sending it. The pause `STORE_WAIT` leaves time for that.

use tokio::time::sleep;

use super::STORE_WAIT;
use crate::probe::Check;
use crate::probe::runner::Runner;
use crate::probe::trial::{Exchange, Role};

impl Runner<'_> {
    /// Sends one payload under two keys, which should have two effects.
    pub(super) async fn new_key(&mut self) {
        let template = &self.target.template;
        let request = template.new_request();
        if self.send_first_request(&request).await {
            // An earlier check measured the latency while the service may have been warming up. Keep the shorter time.
            self.observations.latency = self.observations.latency.min(self.trial.first().duration());
            let under_new_key = template.new_operation_with_payload_of(&request.operation);
            self.send(Role::NewKey, &template.request(&under_new_key)).await;
        }
        let expected_effects = self.trial.successes().count() as u64;
        self.finish_trial(Check::NewKey, expected_effects).await;
    }

    /// Sends a request without a key. If that is accepted, sends `--other-data` without one too, because a service may
    /// store both under one empty key, and lose the second.
    pub(super) async fn missing_key(&mut self) {
        let template = &self.target.template;
        self.send(Role::First, &template.request(&template.new_operation().without_key())).await;
        if self.trial.first().success().is_none() {
            return self.finish_single_operation_trial(Check::MissingKey).await;
        }
        let Some(other_data) = self.target.variants.get(&Check::ChangedBody) else {
            return self.finish_single_operation_trial(Check::MissingKey).await;
        };

        self.count_until_effects_reach(1).await;
        sleep(STORE_WAIT).await;
        self.send(Role::OtherBody, &other_data.request(&other_data.new_operation().without_key())).await;
        let expected_effects = self.trial.successes().count() as u64;
        self.finish_trial(Check::MissingKey, expected_effects).await;

        self.send(Role::Control, &other_data.new_request()).await;
        self.finish_single_operation_trial(Check::MissingKey).await;
    }

    /// Reuses a key for a *variant*, which is the same request with another body, user or URL. Then sends the control.
    /// `role` says which of the three differs.
    pub(super) async fn reuse_key(&mut self, check: Check, role: Role) {
        let variant = &self.target.variants[&check];
        let request = self.target.template.new_request();
        if !self.send_first_request(&request).await {
            return self.finish_single_operation_trial(check).await;
        }
        sleep(STORE_WAIT).await;

        // A service may show each user only their own orders. A variant with another user therefore needs a second
        // count, which is read as that user. Its *baseline* is the value from which a trial's increase is measured.
        let mut other_user_baseline = self.other_user_count(role).await;

        // For another body, a refusal is the correct response, so the probe does not retry. For another user or URL,
        // it retries while the service says "come back later", to see how the request is handled in the end.
        let should_stop = |exchange: &Exchange| role == Role::OtherBody || !exchange.is_temporary_error();
        self.retry_within(role, &variant.request(&request.operation), self.lock_wait(), should_stop).await;
        let expected_effects = self.trial.successes().filter(|reply| !reply.is_marked_replay).count() as u64;
        self.finish_variant_trial(check, role, expected_effects, &mut other_user_baseline).await;

        self.send(Role::Control, &variant.new_request()).await;
        let expected_effects = self.trial.successes().count() as u64;
        self.finish_variant_trial(check, role, expected_effects, &mut other_user_baseline).await;
    }

    /// `None` if the variant does not change the user, or if the other user's count is unavailable.
    async fn other_user_count(&self, role: Role) -> Option<u64> {
        if role == Role::OtherUser { self.count_as_other_user().await } else { None }
    }

    /// Stores the trial with the increase of the other user's count, and resets the baseline for the next trial.
    async fn finish_variant_trial(
        &mut self,
        check: Check,
        role: Role,
        expected_effects: u64,
        other_user_baseline: &mut Option<u64>,
    ) {
        self.count_until_effects_reach(expected_effects).await;
        self.trial.other_users_count_increase = match (*other_user_baseline, self.other_user_count(role).await) {
            (Some(before), Some(after)) => after.checked_sub(before),
            _ => None,
        };
        let is_effect_missing = self.effects().is_some_and(|effects| effects < expected_effects);

        // The effects were awaited above, so a missing one is not waited for again.
        let effects_to_await = 0;
        self.finish_trial(check, effects_to_await).await;
        if is_effect_missing {
            // The count itself may have stopped working. Test it by sending one more order.
            self.verify_count_rises().await;
        }
        *other_user_baseline = self.other_user_count(role).await;
    }
}
