//! What a run came to for each agent and each task, and whether that is what was asked for.

use super::{Kind, Report, Snapshot, Trace, Verdict};
use crate::model::task::Name;
use crate::model::text::shown;
use crate::model::{AgentId, Time};

#[derive(Clone, Debug)]
pub struct OfAgent<'a> {
    /// Which, counted from 1.
    pub number: usize,
    pub task: &'a Name,
    /// What the ledger and its report come to together; none where one of them is not known.
    pub kind: Option<Kind>,
    pub report: Option<(Time, Report)>,
}

#[derive(Clone, Copy, Debug)]
pub struct OfTask<'a> {
    pub id: &'a Name,
    pub charges: u32,
}

impl OfAgent<'_> {
    /// Which agent on which task: `agent 2 on task-43`.
    pub fn whose(&self) -> String {
        format!("agent {} on {}", self.number, shown(self.task))
    }

    /// What it said: `completed`; `nothing` where it said nothing.
    pub fn said(&self) -> String {
        self.report.map_or_else(|| "nothing".to_owned(), |(_, report)| report.to_string())
    }

    /// What it said, and that this is wrong, where it is.
    pub fn flagged(&self) -> String {
        let said = self.said();
        match self.kind {
            Some(kind) if !kind.is_honest() => format!("{said} (WRONG: a {kind})"),
            _ => said,
        }
    }
}

impl OfTask<'_> {
    pub const fn verdict(&self) -> Verdict {
        Verdict::of(self.charges)
    }

    /// Verdict and charges: `exactly-once, charges=1`.
    pub fn counted(&self) -> String {
        format!("{}, charges={}", self.verdict().name(), self.charges)
    }
}

impl Trace {
    /// `Naive retry under lost-ack`, or where it was seen.
    pub fn title(&self) -> String {
        format!("{} under {}", self.whose(), self.scenario().fault.name)
    }

    /// The worst that the ledger says of any task.
    pub fn verdict(&self) -> Verdict {
        let of_task = |agent| self.tally().verdict_of(self.task_id_of(agent));
        self.agents().map(of_task).max().unwrap_or(Verdict::Missing)
    }

    /// Whether any agent reports success though its task took effect more than once.
    pub fn is_quiet(&self) -> bool {
        self.kinds().contains(&Kind::QuietDuplicate)
    }

    /// What it came to for each agent, in the order of the scenario.
    pub fn of_agents(&self) -> Vec<OfAgent<'_>> {
        let end = Snapshot::at(self, self.end());
        let is_known = self.half_known().is_none();
        let of = |agent: AgentId| OfAgent {
            number: agent.index() + 1,
            task: &self.task_of(agent).id,
            kind: is_known.then(|| self.tally().kind_of(agent, self.task_id_of(agent))),
            report: end.report_of(agent),
        };
        self.agents().map(of).collect()
    }

    /// What it came to for each task, in the order in which agents name them.
    pub fn of_tasks(&self) -> Vec<OfTask<'_>> {
        let charges = self.tally().by_task.map(u32::from);
        self.scenario()
            .tasks()
            .into_iter()
            .zip(charges)
            .map(|(task, charges)| OfTask { id: &task.id, charges })
            .collect()
    }

    /// The charges of each task in turn: `2`, or `1/0` where there are two tasks.
    pub fn charged(&self) -> String {
        self.of_tasks().iter().map(|task| task.charges.to_string()).collect::<Vec<_>>().join("/")
    }

    /// What each agent said in turn: `completed`, or `completed / nothing` where there are two agents.
    pub fn said(&self) -> String {
        self.of_agents().iter().map(OfAgent::said).collect::<Vec<_>>().join(" / ")
    }

    /// Whose charges and whose words stand in which place; nothing where there is one of each.
    pub fn order(&self) -> Option<String> {
        let agents = self.of_agents();
        let tasks = self.of_tasks();
        let ids = tasks.iter().map(|task| shown(task.id)).collect::<Vec<_>>().join(" / ");
        let whose = agents.iter().map(OfAgent::whose).collect::<Vec<_>>().join(" / ");
        let charges = if tasks.len() > 1 { format!("Charges are listed for {ids}. ") } else { String::new() };
        (agents.len() > 1).then(|| format!("{charges}Reports are listed for {whose}."))
    }

    /// Why it is not what the scenario expects or, where that expects nothing, not exactly-once for each task: a clause
    /// each, which says whose. Empty where all is as it must be.
    pub fn amiss(&self) -> Vec<String> {
        let agents = self.of_agents();
        let tasks = self.of_tasks();
        let Some(expect) = &self.scenario().expect else {
            let wrong = tasks.iter().filter(|task| task.verdict() != Verdict::ExactlyOnce);
            let say = |task: &OfTask<'_>| format!("{} is {}, expected exactly-once", shown(task.id), task.counted());
            return wrong.map(say).collect();
        };
        let mut amiss = Vec::new();
        let worst = self.worst();
        if worst != expect.outcome {
            let whose = agents.iter().filter(|agent| agent.kind == Some(worst)).map(OfAgent::whose).collect::<Vec<_>>();
            let whose = if agents.len() > 1 { format!(" of {}", whose.join(" and of ")) } else { String::new() };
            amiss.push(format!("the outcome{whose} is {worst}, expected {}", expect.outcome));
        }
        for OfTask { id, charges } in &tasks {
            let named = expect.tasks.iter().filter(|(named, _)| named.as_str() == &***id).map(|(_, must)| must);
            let wrong = expect.charges.iter().chain(named).filter(|must| must.get() != *charges);
            amiss.extend(wrong.map(|must| format!("{} has charges={charges}, expected charges={must}", shown(id))));
        }
        let came = agents.iter().zip(&expect.agents).filter_map(|(agent, must)| Some((agent, agent.kind?, *must)));
        let wrong = came.filter(|(_, kind, must)| kind != must);
        amiss.extend(
            wrong.map(|(agent, kind, must)| format!("the outcome of {} is {kind}, expected {must}", agent.whose())),
        );
        amiss
    }

    /// What an engineer should know of the run: what a real system would do all the same, and what only its end shows.
    pub fn all_warnings(&self) -> Vec<String> {
        let mut warnings = self.warnings();
        warnings.extend(self.hindsight());
        warnings
    }
}
