//! Sends the requests that tell the causes of a duplicate apart. They change no check's status.

use crate::probe::Check;
use crate::probe::catalog::{COPIES, DIAGNOSIS_BURSTS, DIAGNOSIS_RETRIES, STAGGERED_STARTS, STAGGERED_TRIALS_MAX};
use crate::probe::judge::{self, Defect};
use crate::probe::runner::{Runner, Scheduled};
use crate::probe::transport::{Delivery, Release};
use crate::probe::trial::Role;

impl Runner<'_> {
    /// After a duplicate, repeats one completed request in bursts, which reach several workers, and then one at a time.
    pub(super) async fn diagnose_duplicates(&mut self) {
        let observations = &self.observations;
        let is_duplicate = |check: &Check| judge::check(*check, observations).defect == Some(Defect::Duplicate);
        if observations.diagnosis.is_some()
            || !observations.trials.keys().any(is_duplicate)
            || judge::ignores_keys(observations)
            || !self.can_afford(1 + DIAGNOSIS_BURSTS * COPIES + DIAGNOSIS_RETRIES)
        {
            return;
        }
        let request = self.target.template.new_request();
        if self.begin(&request).await {
            tokio::time::sleep(super::STORE_WAIT).await;
            for _ in 0..DIAGNOSIS_BURSTS {
                // The user may have skipped `concurrent` because the service takes one connection at a time.
                if self.target.options.skip.contains(&Check::Concurrent) {
                    for _ in 0..COPIES {
                        self.send(Role::Copy, &request).await;
                    }
                } else {
                    self.send_copies(vec![request.clone(); COPIES], Release::FirstByte).await;
                }
            }
            self.settle().await;
            for _ in 0..DIAGNOSIS_RETRIES {
                self.send(Role::Retry, &request).await;
            }
        }
        let effects_to_await = 0;
        self.observations.diagnosis = Some(self.close_trial(effects_to_await).await);
    }

    /// If some simultaneous copies ran and others were refused, sends two copies in turn while a request runs.
    pub(super) async fn diagnose_race(&mut self) {
        for _ in 0..STAGGERED_TRIALS_MAX {
            if !judge::needs_staggered_trial(&self.observations) || !self.can_afford(STAGGERED_STARTS.len()) {
                return;
            }
            let request = self.target.template.new_request();
            let schedule = |percent| Scheduled {
                role: Role::Copy,
                request: request.clone(),
                delivery: Delivery::Whole,
                delay: self.observations.latency * percent / 100,
            };
            self.send_batch(STAGGERED_STARTS.map(schedule).into()).await;
            let trial = self.close_trial(1).await;
            self.observations.staggered.push(trial);
        }
    }
}
