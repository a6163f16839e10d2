//! Sends the requests that tell the causes of a duplicate apart. They change no check's status.
//!
//! For example, a retry may run again because the service ignores keys, or because each of its workers has its own key
//! store. Many more repeats show which: either all of them run, or only one for each worker.

use std::sync::Arc;

use crate::probe::Check;
use crate::probe::catalog::{
    COPIES_PER_ROUND, DIAGNOSIS_BURSTS, DIAGNOSIS_RETRIES, STAGGERED_START_PERCENTS, STAGGERED_TRIALS_MAX,
};
use crate::probe::judge::{self, Defect};
use crate::probe::runner::{Runner, ScheduledRequest};
use crate::probe::template::Request;
use crate::probe::transport::{SendMode, SyncPoint};
use crate::probe::trial::Role;

impl Runner<'_> {
    /// After a duplicate, sends a new request and waits for its response. Then repeats that request: first in bursts,
    /// which reach several workers, and then one retry at a time.
    pub(super) async fn diagnose_duplicates(&mut self) {
        let requests = 1 + DIAGNOSIS_BURSTS * COPIES_PER_ROUND + DIAGNOSIS_RETRIES;
        if !self.has_undiagnosed_duplicate() || !self.has_request_budget_for(requests) {
            return;
        }

        let request = self.target.template.new_request();
        self.send_first_and_await_effect(&request).await;
        if self.current_trial.first_request_succeeded() {
            tokio::time::sleep(super::TIME_TO_STORE_RESPONSE).await;
            for _ in 0..DIAGNOSIS_BURSTS {
                self.send_burst(&request).await;
                // Count now, to tell the effects of this burst from those of later requests.
                self.count_until_steady().await;
            }
            for _ in 0..DIAGNOSIS_RETRIES {
                self.send(Role::Retry, &request).await;
            }
        }

        // `send_first_and_await_effect` has already waited for the only effect that is due.
        let effects_to_await = 0;
        self.observations.diagnosis_trial = Some(self.take_settled_trial(effects_to_await).await);
    }

    fn has_undiagnosed_duplicate(&self) -> bool {
        let observations = &self.observations;
        if observations.diagnosis_trial.is_some() {
            return false;
        }
        // If the checks have already shown that the service ignores keys, there is nothing left to find out.
        let mut findings = observations.trials.keys().map(|check| judge::finding_of(*check, observations));
        findings.any(|finding| finding.defect == Some(Defect::Duplicate)) && !judge::ignores_keys(observations)
    }

    async fn send_burst(&mut self, request: &Request) {
        // The user may have skipped `concurrent` because the service takes one connection at a time.
        if self.target.options.skip.contains(&Check::Concurrent) {
            for _ in 0..COPIES_PER_ROUND {
                self.send(Role::Copy, request).await;
            }
        } else {
            // The copies wait for each other before sending their first byte.
            self.send_copies(vec![request.clone(); COPIES_PER_ROUND], SyncPoint::FirstByte).await;
        }
    }

    /// Finds out why some simultaneous copies ran although others were refused.
    ///
    /// Sends a request, and then two copies in turn while that request is running. If the first copy is refused and the
    /// second runs, the service has a bug: it frees the key when it refuses a copy.
    ///
    /// In this *staggered* trial, the copies start at 25 % and 55 % of the response time, but the second also waits for
    /// the response to the first. The trial is repeated if the requests do not overlap as planned.
    pub(super) async fn diagnose_race(&mut self) {
        for _ in 0..STAGGERED_TRIALS_MAX {
            if !judge::needs_staggered_trial(&self.observations)
                || !self.has_request_budget_for(STAGGERED_START_PERCENTS.len())
            {
                return;
            }
            let request = self.target.template.new_request();
            let in_turn = SendMode::InTurn(Arc::default());
            // The request and its two copies are identical, so all three get `Role::Copy`.
            let schedule = |percent| ScheduledRequest {
                role: Role::Copy,
                request: request.clone(),
                send_mode: if percent == 0 { SendMode::AwaitResponse } else { in_turn.clone() },
                delay: self.observations.shortest_response_time * percent / 100,
            };
            self.send_batch(STAGGERED_START_PERCENTS.map(schedule).into()).await;

            let effects_to_await = 1;
            let trial = self.take_settled_trial(effects_to_await).await;
            self.observations.staggered_trials.push(trial);
        }
    }
}
