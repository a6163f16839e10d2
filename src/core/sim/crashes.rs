//! Crashes and resumes an agent. It can crash twice: by the `crash` field of its strategy, and by the circumstance
//! `agent-restarts`. The latter is called the *second crash*, even if it comes earlier. The two never overlap, because
//! overlapping crashes are merged before the run.

use super::Run;
use super::agent::{Agent, Phase};
use crate::model::strategy::{Crash, KeyPolicy, Survival};
use crate::model::{AgentId, Time};
use crate::trace::steps::StepKind;
use crate::trace::{EventKind, Recorder};

impl<'a, R: Recorder> Run<'a, R> {
    fn second_crash(&self, agent: AgentId) -> Option<&'a Crash> {
        self.rules?.of(agent).second_crash
    }

    /// Brings forward the crash of each agent whose restart comes before the crash of its strategy.
    #[cold]
    pub(super) fn schedule_second_crashes(&mut self) {
        for id in (0..=u8::MAX).map(AgentId).take(1 + self.participants.others().len()) {
            let Some(crash) = self.second_crash(id) else { continue };
            let agent = if id == self.id { &mut self.agent } else { &mut self.state.agents[id.index()] };
            agent.crashes_at = agent.crashes_at.min(Time::ZERO + crash.at);
            agent.wakes_at = agent.wakes_at.min(agent.crashes_at);
        }
        self.others_wake = self.timer_of_others();
    }

    /// The crash that the current agent is having, or resuming from.
    fn current_crash(&self) -> Option<&'a Crash> {
        let is_now = |crash: &&Crash| (Time::ZERO + crash.at..=Time::ZERO + crash.ends_at()).contains(&self.now);
        self.second_crash(self.id).filter(is_now).or(self.spec.strategy.crash.as_ref())
    }

    /// The time of the current agent's next crash, among those that `counts` accepts.
    #[cold]
    pub(super) fn next_crash(&self, counts: fn(&Crash) -> bool) -> Time {
        let crashes = self.spec.strategy.crash.iter().chain(self.second_crash(self.id));
        let times = crashes.filter(|crash| counts(crash)).map(|crash| Time::ZERO + crash.at);
        times.filter(|at| *at > self.now).min().unwrap_or(Agent::NEVER)
    }

    /// Called when the agent reports. A later crash that keeps its progress is harmless, because the agent still knows
    /// that it has finished. So only a crash that loses its progress stays scheduled.
    #[cold]
    pub(super) fn skip_harmless_crashes(&mut self) {
        let loses_progress = |crash: &Crash| crash.progress == Survival::Lost;
        // At one instant, a response arrives before a crash, which is then still due.
        let is_due = self.agent.crashes_at <= self.now && self.current_crash().is_some_and(loses_progress);
        if !is_due {
            self.agent.crashes_at = self.next_crash(loses_progress);
        }
    }

    #[cold]
    pub(super) fn crash_harness(&mut self) {
        let Some(crash) = self.current_crash() else { return };
        let until = self.now + crash.resume_after;
        self.agent.crashes_at = self.next_crash(|_| true);
        self.agent.wait(Phase::Down, until);
        if self.rules.is_some() {
            self.end_call(StepKind::Restarts);
        }
        self.record(self.id, EventKind::HarnessCrashed { until });
    }

    #[cold]
    pub(super) fn resume(&mut self) {
        let Some(crash) = self.current_crash() else { return };
        // Only a `per-run` key can be lost. A key that is computed from the operation is simply computed again.
        let key_kept = crash.key == Survival::Kept || self.spec.strategy.key != KeyPolicy::PerRun;
        self.resume_with(key_kept, crash.progress == Survival::Kept);
    }
}
