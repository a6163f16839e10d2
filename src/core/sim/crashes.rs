//! Crashes an agent, and resumes it after its downtime.
//!
//! An agent can crash twice: by the `crash` field of its strategy, and by the circumstance `agent-restarts`. The two
//! downtimes never overlap, because overlapping crashes are merged before the run.
//!
//! An agent's *progress* is its memory of its attempts and its report. For example, an agent reports at 00:04 and
//! crashes at 00:10. If that crash loses its progress, the agent runs the operation again.
//!
//! The simulator works on one *current* agent at a time, `self.agent`, and *parks* the others in a list. `self.rules`
//! holds the run's circumstances, and its pinned or hashed keys. It is `None` if there are none.

use super::Run;
use super::agent::{Agent, Phase};
use crate::model::strategy::{Crash, KeyPolicy, Survival};
use crate::model::{AgentId, Time};
use crate::trace::steps::StepKind;
use crate::trace::{EventKind, Recorder};

impl<'a, R: Recorder> Run<'a, R> {
    #[cold]
    pub(super) fn crash_harness(&mut self) {
        let Some(crash) = self.current_crash() else { return };
        let until = self.now + crash.resume_after;
        self.agent.crashes_at = self.first_crash_after_now();
        self.agent.enter_phase(Phase::Down, until);
        // A crash ends the agent's *invocation*, its execution of the tool. Runs without `rules` track no invocations.
        if self.rules.is_some() {
            self.end_invocation_and_log(StepKind::Restarts);
        }
        self.log_event(self.agent_id, EventKind::HarnessCrashed { until });
    }

    #[cold]
    pub(super) fn resume(&mut self) {
        let Some(crash) = self.current_crash() else { return };
        // Only a `per-run` key can be lost. A key that is computed from the operation is simply computed again.
        let key_kept = crash.key == Survival::Kept || self.agent_spec.strategy.key != KeyPolicy::PerRun;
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

    /// The crash that the current agent is having, or resuming from.
    fn current_crash(&self) -> Option<&'a Crash> {
        if let Some(crash) = self.additional_crash(self.agent_id) {
            let downtime = Time::ZERO + crash.at..=Time::ZERO + crash.restarts_at();
            if downtime.contains(&self.now) {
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

// These methods maintain `Agent::crashes_at`, the time of the agent's next crash, or `Agent::NEVER`.
impl<R: Recorder> Run<'_, R> {
    /// A new agent has only its strategy's crash scheduled. If the circumstance's crash is earlier, that goes first.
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
        self.refresh_parked_timer();
    }

    /// Called when the agent reports. A later crash that keeps its progress is harmless, because the agent still knows
    /// that it has finished. So only a crash that loses its progress stays scheduled.
    #[cold]
    pub(super) fn skip_harmless_crashes(&mut self) {
        // Messages are handled before crashes. So if the agent reports at 00:04, a crash at 00:04 is still to come.
        let is_due_now = self.agent.crashes_at <= self.now;
        let is_harmful_crash_due = is_due_now && self.current_crash().is_some_and(loses_progress);
        if !is_harmful_crash_due {
            self.agent.crashes_at = self.first_crash_after_now_that(loses_progress);
        }
    }

    /// Called when an agent that has reported gets work again. All its later crashes matter once more.
    pub(super) fn reschedule_crashes(&mut self) {
        // A crash at this very instant is left as it is: `min` keeps it if it is scheduled, and a skipped one stays
        // skipped.
        self.agent.crashes_at = self.agent.crashes_at.min(self.first_crash_after_now());
    }

    /// [`Agent::NEVER`] if the current agent has no crash ahead.
    #[cold]
    pub(super) fn first_crash_after_now(&self) -> Time {
        self.first_crash_after_now_that(|_| true)
    }

    #[cold]
    fn first_crash_after_now_that(&self, is_relevant: fn(&Crash) -> bool) -> Time {
        let crashes = self.agent_spec.strategy.crash.iter().chain(self.additional_crash(self.agent_id));
        let times = crashes.filter(|crash| is_relevant(crash)).map(|crash| Time::ZERO + crash.at);
        times.filter(|at| *at > self.now).min().unwrap_or(Agent::NEVER)
    }
}

fn loses_progress(crash: &Crash) -> bool {
    crash.progress == Survival::Lost
}
