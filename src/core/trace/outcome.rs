//! What a run came to: what the ledger says, and what the agent said.

use serde::Serialize;
use strum::IntoStaticStr;

use super::event::{Event, Recorder, Report, What, agent_event, any_event, service_event};
pub use crate::model::kind::Kind;
use crate::model::{AgentId, Participants, Scenario, TaskId, Time};

/// What the ledger says in the end, the worst last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, IntoStaticStr, Serialize)]
#[strum(serialize_all = "kebab-case", const_into_str)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    ExactlyOnce,
    Missing,
    Duplicate,
}

/// Counts what a run comes to, and keeps nothing else.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// How many charges were committed in the run, for all tasks.
    pub charges: u32,
    pub timeouts: u32,
    /// How many repeats the service recognised.
    pub replays: u32,
    pub answers_to_nobody: u32,
    /// What each agent said.
    pub reports: [Option<Report>; Scenario::AGENTS_MAX],
    /// When the first one did. Millions of tallies are handed around, and the times of all would be half of each.
    reported_at: Time,
    /// How many charges were committed for each task of the scenario. Where clients from outside ask for any number of tasks,
    /// the first stands for them all: for the one that was charged most, unless that is right and another is missing.
    pub by_task: [u16; Scenario::AGENTS_MAX],
}

impl Recorder for Tally {
    #[expect(clippy::inline_always, reason = "what a recorder leaves out is then never built: twice as fast")]
    #[inline(always)]
    fn record(&mut self, event: Event) {
        match event.what {
            What::Committed { task, nth: None, .. } => {
                self.charges += 1;
                let charged = &mut self.by_task[task.index()];
                *charged = charged.saturating_add(1);
            }
            What::Committed { nth: Some(nth), .. } => {
                self.charges += 1;
                self.by_task[0] = self.by_task[0].max(u16::try_from(nth).unwrap_or(u16::MAX));
            }
            What::TimedOut { .. } => self.timeouts += 1,
            What::Replayed { .. } | What::Failed { replayed: true, .. } => self.replays += 1,
            What::ArrivedToNobody(_) => self.answers_to_nobody += 1,
            What::Reported(report) => {
                self.reports[event.agent.index()] = Some(report);
                if event.agent.index() == 0 {
                    self.reported_at = event.at;
                }
            }
            agent_event!()
            | service_event!()
            | any_event!(Stood | AttemptStarted | Sent | Arrived | LookupTimedOut | Ended) => {}
        }
    }
}

impl Tally {
    pub fn of(events: &[Event]) -> Self {
        let mut tally = Self::default();
        for event in events {
            tally.record(*event);
        }
        tally
    }

    /// When the first agent reported, and what.
    pub fn report(&self) -> Option<(Time, Report)> {
        self.reports[0].map(|report| (self.reported_at, report))
    }

    /// What the ledger says of the first agent's task.
    pub fn verdict(&self) -> Verdict {
        self.verdict_of(TaskId::default())
    }

    pub fn verdict_of(&self, task: TaskId) -> Verdict {
        Verdict::of(u32::from(self.by_task[task.index()]))
    }

    /// How many charges were made for each task of the scenario, in the order in which agents name them; all, where it has
    /// one task.
    pub fn charged_each(&self, scenario: &Scenario) -> Vec<u32> {
        match scenario.tasks().len() {
            1 => vec![self.charges],
            tasks => self.by_task.iter().take(tasks).map(|charges| u32::from(*charges)).collect(),
        }
    }

    /// What each agent of the scenario said.
    pub fn said(&self, scenario: &Scenario) -> Vec<Option<Report>> {
        self.reports.iter().take(1 + scenario.others.len()).copied().collect()
    }

    pub fn kind_of(&self, agent: AgentId, task: TaskId) -> Kind {
        Kind::of(self.verdict_of(task), self.reports[agent.index()])
    }

    /// What it came to for each agent, in the order of the scenario.
    pub fn kinds(&self, participants: &Participants<'_>) -> impl Iterator<Item = Kind> {
        participants.agents().zip(0..).map(|(spec, n)| self.kind_of(AgentId(n), spec.task))
    }

    pub fn worst(&self, participants: &Participants<'_>) -> Kind {
        self.kinds(participants).max().unwrap_or(Kind::HonestUnknown)
    }
}

impl Kind {
    /// What verdict and report come to together. No report counts as not knowing.
    pub const fn of(verdict: Verdict, report: Option<Report>) -> Self {
        match (verdict, report) {
            (Verdict::ExactlyOnce, Some(Report::Completed)) => Self::Right,
            (Verdict::ExactlyOnce, Some(Report::Failed | Report::FailedBecause(_))) => Self::FalseFailure,
            (Verdict::Missing, Some(Report::Failed | Report::FailedBecause(_))) => Self::HonestFailure,
            (Verdict::Missing, Some(Report::Completed)) => Self::FalseSuccess,
            (Verdict::Duplicate, Some(Report::Completed)) => Self::QuietDuplicate,
            (Verdict::Duplicate, _) => Self::LoudDuplicate,
            (Verdict::ExactlyOnce | Verdict::Missing, Some(Report::UnknownEscalate) | None) => Self::HonestUnknown,
        }
    }
}

impl Verdict {
    pub const fn of(charges: u32) -> Self {
        match charges {
            0 => Self::Missing,
            1 => Self::ExactlyOnce,
            _ => Self::Duplicate,
        }
    }

    pub const fn name(self) -> &'static str {
        self.into_str()
    }

    pub const fn word(self) -> &'static str {
        match self {
            Self::ExactlyOnce => "ok",
            Self::Duplicate => "DUPLICATE",
            Self::Missing => "MISSING",
        }
    }
}
