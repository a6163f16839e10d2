//! Replaces a failing history by a shorter one with the same defect, so that the report can name a cause.
//!
//! A *history* interleaves the requests of several operations, each under its own key. Its plan is a list of *steps*,
//! and a *trial* holds the requests and responses of one run of it. For example, "send A, hang up on B, retry A, retry
//! B" may shrink to "hang up on B, retry B", which shows that the hang-up causes the duplicate.
//!
//! Each `reproduce_*` method runs a new trial. If that trial shows the defect too, it replaces the stored trial.

use std::iter::repeat_n;
use std::time::Duration;

use tokio::time::Instant;

use crate::probe::Check;
use crate::probe::catalog::LOCKED_RETRIES_MAX;
use crate::probe::history::{self, Action, OPERATION_COUNT, Step};
use crate::probe::judge::{self, Defect};
use crate::probe::runner::Runner;
use crate::probe::trial::{Role, Trial};

/// The general search for a shorter history may take 4 s plus 20 of the service's response times.
const SHRINK_TIME: Duration = Duration::from_secs(4);
const SHRINK_RESPONSE_TIMES: u32 = 20;
/// How often the steps of a likely cause are run alone. A busy machine can reorder them, and so hide the defect.
const ISOLATION_TRIES: usize = 3;

/// The starting point of a search for a shorter history.
struct Search {
    failing_steps: Vec<Step>,
    /// The number of an operation whose responses were wrong.
    suspect: Option<usize>,
    /// How long the next trial is expected to take.
    trial_time: Duration,
}

impl Search {
    /// Plans that each have only the steps of a likely cause, in the order in which to try them.
    fn plans_of_likely_causes(&self, defect: Defect, seed: u64) -> Vec<Vec<Step>> {
        match defect {
            // A duplicate may need only copies, or only the steps of the suspect. The copies come first, because a retry
            // after a hang-up is a copy too, and the hang-up would get the blame for a gap in the lock.
            Defect::Duplicate => {
                let copies = (0..ISOLATION_TRIES as u64).map(|index| history::plan_of_copies(seed.wrapping_add(index)));
                let of_suspect = self.suspect.map(|suspect| history::steps_of(&self.failing_steps, suspect));
                copies.chain(repeat_n(of_suspect, ISOLATION_TRIES).flatten()).collect()
            }
            // A lost write may need only new operations that overlap.
            Defect::LostWrite => {
                let at_once = (0..OPERATION_COUNT).map(|operation| Step { operation, at: 0, action: Action::Send });
                vec![at_once.collect(); ISOLATION_TRIES]
            }
            _ => Vec::new(),
        }
    }
}

impl Runner<'_> {
    /// If [`Check::History`] has failed, tries shorter histories while time and requests last.
    pub(in crate::probe::checks) async fn shrink_history(&mut self) {
        let Some(defect) = judge::finding_of(Check::History, &self.observations).defect else { return };
        // Shrinking explains nothing if any history would show the defect, as when even a plain retry duplicates.
        if judge::has_general_cause(defect, &self.observations) {
            return;
        }

        let time_limit = SHRINK_TIME + SHRINK_RESPONSE_TIMES * self.observations.shortest_response_time;
        if self.other_check_found(defect) {
            // For example, plain retries work, but the check with concurrent requests has found a duplicate too. A
            // short history then adds less, so it gets half the time.
            self.try_shorter_plans(self.start_search(), defect, time_limit / 2).await;
        } else {
            self.shrink_new_defect(defect, time_limit).await;
        }
    }

    /// Only the history has shown this defect, so its likely causes are tested before the general search.
    async fn shrink_new_defect(&mut self, defect: Defect, time_limit: Duration) {
        // If one key overwrites another, a retry may run again, or get another operation's response.
        let may_be_key_clash = matches!(defect, Defect::Duplicate | Defect::OtherResult | Defect::WrongReplay);
        if may_be_key_clash && self.reproduce_without_overlap(defect).await {
            return;
        }

        let mut search = self.start_search();
        // These tries have no time limit, because the report can name a cause only if no other steps are left.
        for steps in search.plans_of_likely_causes(defect, self.observations.seed) {
            if self.has_budget_for_history(&steps) && self.reproduce_with(&steps, defect).await {
                search.failing_steps = steps;
                break;
            }
        }

        self.try_shorter_plans(search, defect, time_limit).await;
    }

    fn start_search(&self) -> Search {
        let failed_trial = &self.observations.trials_of(Check::History)[0];
        let trial_time = failed_trial.last().ended_at.saturating_sub(failed_trial.first().sent_at);
        let failing_steps = self.planned_history();
        let suspect = self.suspect_operation(failed_trial, &failing_steps);
        Search { failing_steps, suspect, trial_time }
    }

    /// Tries shorter versions of the failing steps in turn. Whenever a plan fails too, goes on with the shorter
    /// versions of that plan. Stops if another trial as long as the latest would miss the deadline.
    async fn try_shorter_plans(&mut self, search: Search, defect: Defect, time_limit: Duration) {
        let deadline = Instant::now() + time_limit;
        let Search { failing_steps, suspect, mut trial_time } = search;
        let mut candidates = history::shorter_plans(&failing_steps, suspect).into_iter();
        while let Some(candidate) = candidates.next() {
            let start = Instant::now();
            if start + trial_time > deadline || !self.has_budget_for_history(&candidate) {
                return;
            }
            if self.reproduce_with(&candidate, defect).await {
                candidates = history::shorter_plans(&candidate, suspect).into_iter();
            }
            trial_time = start.elapsed();
        }
    }

    fn other_check_found(&self, defect: Defect) -> bool {
        let mut other_checks = self.observations.trials.keys().filter(|check| **check != Check::History);
        other_checks.any(|check| judge::finding_of(*check, &self.observations).defect == Some(defect))
    }

    fn suspect_operation(&self, trial: &Trial, steps: &[Step]) -> Option<usize> {
        // Keys appear in a trial in the order in which the plan first uses its operations.
        let position = judge::suspect_key_position(trial, &self.observations)?;
        history::operations(steps).get(position).copied()
    }

    fn has_budget_for_history(&self, steps: &[Step]) -> bool {
        // Each operation ends with a retry, which is repeated while its key is locked.
        let final_retries = history::operations(steps).len() * LOCKED_RETRIES_MAX;
        // If an effect is missing, one more request tests whether effects are still being counted.
        self.has_request_budget_for(steps.len() + final_retries + 1)
    }

    /// Runs `steps`, and returns whether they show `defect` too. If so, they replace the failing history.
    async fn reproduce_with(&mut self, steps: &[Step], defect: Defect) -> bool {
        let previous = self.observations.trials.remove(&Check::History).unwrap_or_default();
        self.run_history(steps).await;
        self.keep_if_reproduced(previous, defect)
    }

    /// Tests whether keys evict or overwrite one another: completes the operations one after another, and retries the
    /// first. Returns whether that shows `defect` too. If so, it replaces the failing history.
    async fn reproduce_without_overlap(&mut self, defect: Defect) -> bool {
        if !self.has_request_budget_for(OPERATION_COUNT + LOCKED_RETRIES_MAX) {
            return false;
        }

        let previous = self.observations.trials.remove(&Check::History).unwrap_or_default();
        let requests: [_; OPERATION_COUNT] = std::array::from_fn(|_| self.target.template.new_request());
        for request in &requests {
            self.send(Role::First, request).await;
        }
        self.count_until_effects_reach(OPERATION_COUNT as u64).await;
        self.retry_until_final_answer(&requests[0]).await;
        self.finish_trial(Check::History, OPERATION_COUNT as u64).await;
        self.keep_if_reproduced(previous, defect)
    }

    /// Returns whether the history that has just run shows `defect`. If not, `previous` takes its place again. The
    /// discarded trial goes to `unjudged_trials`, so that the report's totals still include its requests.
    fn keep_if_reproduced(&mut self, previous: Vec<Trial>, defect: Defect) -> bool {
        let is_reproduced = judge::finding_of(Check::History, &self.observations).defect == Some(defect);
        if is_reproduced {
            self.observations.unjudged_trials.extend(previous);
        } else {
            let latest = self.observations.trials.insert(Check::History, previous).unwrap_or_default();
            self.observations.unjudged_trials.extend(latest);
        }
        is_reproduced
    }
}
