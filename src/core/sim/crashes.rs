//! Crashes an agent, and resumes it after its downtime.
//!
//! An agent can crash twice. Its strategy can have a `crash` field, and the circumstance `agent-restarts` can give it
//! an *additional* crash. The two downtimes never overlap, because overlapping crashes are merged before the run.
//!
//! A crash can lose the agent's [progress](crate::model#terms). For example, an agent reports at 00:04 and crashes at
//! 00:10. If that crash loses its progress, the agent runs the operation again.
//!
//! Only the next crash is *scheduled*, in `Agent::crashes_at`:
//!
//! | When the agent | The scheduled crash becomes |
//! |---|---|
//! | is created | The earlier of its crashes |
//! | crashes | Its other crash, if that is still ahead |
//! | reports | The next crash that loses its progress. Any other crash is *harmless* to an agent that has finished. |
//! | gets work again after its report | The next crash, harmless or not |

use super::Run;
use super::agent::{Agent, Phase};
use crate::model::strategy::{Crash, KeySource, Survival};
use crate::model::{AgentId, Time};
use crate::trace::steps::StepKind;
use crate::trace::{EventKind, Recorder};

impl<'a, R: Recorder> Run<'a, R> {
    #[cold]
    pub(super) fn crash_harness(&mut self) {
        let Some(crash) = self.current_crash() else { return };
        let until = self.now + crash.resume_after;
        self.agent.crashes_at = self.first_crash_strictly_after_now();
        self.agent.enter_phase(Phase::Down, until);
        // A crash ends the agent's invocation. Runs without `rules` track no invocations.
        if self.rules.is_some() {
            self.end_invocation_and_log(StepKind::Restarts);
        }
        self.log_event(self.agent_id, EventKind::HarnessCrashed { until });
    }

    #[cold]
    pub(super) fn resume(&mut self) {
        let Some(crash) = self.current_crash() else { return };
        // A crash can lose only a `PerRun` key, which is random and held in memory.
        let key_kept = crash.key == Survival::Kept || self.agent_spec.strategy.key != KeySource::PerRun;
        let progress_kept = crash.progress == Survival::Kept;
        self.resume_with(key_kept, progress_kept);
    }

    /// Continues after a crash. An agent that has lost its progress starts again with its first attempt.
    #[cold]
    pub(super) fn resume_with(&mut self, key_kept: bool, progress_kept: bool) {
        if !key_kept {
            // A `PerRun` key is made from this number, so the next attempt gets a new key.
            self.agent.key_generation += 1;
            self.agent.key = None;
        }
        if !progress_kept {
            self.agent.forget_attempts();
        }
        self.log_event(self.agent_id, EventKind::HarnessResumed { key_kept, progress_kept });

        if self.agent.remembered_attempts() == 0 {
            self.start_attempt();
        } else {
            self.resume_waiting();
        }
    }

    /// The crash that the current agent is having, or resuming from. That is the additional crash during its downtime,
    /// and otherwise the strategy's crash.
    fn current_crash(&self) -> Option<&'a Crash> {
        if let Some(crash) = self.additional_crash(self.agent_id) {
            let crashes_at = Time::ZERO + crash.at;
            let restarts_at = Time::ZERO + crash.restarts_at();
            if (crashes_at..=restarts_at).contains(&self.now) {
                return Some(crash);
            }
        }
        self.agent_spec.strategy.crash.as_ref()
    }

    /// The crash that `agent-restarts` adds to the one in the agent's strategy. Either can come first.
    fn additional_crash(&self, agent: AgentId) -> Option<&'a Crash> {
        self.rules?.for_agent(agent).additional_restart
    }
}

impl<R: Recorder> Run<'_, R> {
    /// A new agent has only its strategy's crash scheduled. If the additional crash is earlier, that goes first.
    #[cold]
    pub(super) fn schedule_additional_crashes(&mut self) {
        let agent_count = 1 + self.participants.others().len();
        for id in (0..=u8::MAX).map(AgentId).take(agent_count) {
            let Some(crash) = self.additional_crash(id) else { continue };
            let agent = if id == self.agent_id { &mut self.agent } else { &mut self.state.agents[id.index()] };
            agent.crashes_at = agent.crashes_at.min(Time::ZERO + crash.at);
            // The agent's timer must fire in time for the crash.
            agent.wakes_at = agent.wakes_at.min(agent.crashes_at);
        }
        // The event loop caches the earliest `wakes_at` of the parked agents, which may have changed.
        self.refresh_parked_timer();
    }

    /// Schedules the next crash that loses the agent's progress. Call this when the agent reports.
    #[cold]
    pub(super) fn skip_harmless_crashes(&mut self) {
        // Keep such a crash if it is due now. If the agent reports at 00:04, a crash at 00:04 follows the report.
        let is_crash_due_now = self.agent.crashes_at <= self.now;
        if is_crash_due_now && self.current_crash().is_some_and(loses_progress) {
            return;
        }
        self.agent.crashes_at = self.first_crash_strictly_after_now_that(loses_progress);
    }

    /// Schedules the next crash, even if it was skipped as harmless. Call this when the agent gets work again.
    pub(super) fn reschedule_crashes(&mut self) {
        // The crash that is already scheduled may be due now, and then it still comes first.
        self.agent.crashes_at = self.agent.crashes_at.min(self.first_crash_strictly_after_now());
    }

    /// [`Agent::NEVER`] if the current agent has no crash ahead. A crash at this very instant is excluded, because it
    /// may have happened already.
    #[cold]
    pub(super) fn first_crash_strictly_after_now(&self) -> Time {
        self.first_crash_strictly_after_now_that(|_| true)
    }

    #[cold]
    fn first_crash_strictly_after_now_that(&self, is_relevant: fn(&Crash) -> bool) -> Time {
        let crashes = self.agent_spec.strategy.crash.iter().chain(self.additional_crash(self.agent_id));
        let times = crashes.filter(|crash| is_relevant(crash)).map(|crash| Time::ZERO + crash.at);
        times.filter(|at| *at > self.now).min().unwrap_or(Agent::NEVER)
    }
}

fn loses_progress(crash: &Crash) -> bool {
    crash.progress == Survival::Lost
}
