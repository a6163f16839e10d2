//! The agents of a trace: their tasks, strategies and names.

use super::{Belief, Trace};
use crate::model::task::Args;
use crate::model::{AgentId, Effect, Scenario, Strategy, Task, TaskId};

impl Trace {
    /// The ids of all agents.
    pub fn agents(&self) -> impl ExactSizeIterator<Item = AgentId> {
        let agents = (1 + self.scenario().others.len()).min(Scenario::AGENTS_MAX);
        (0..u8::try_from(agents).unwrap_or(u8::MAX)).map(AgentId)
    }

    /// The id of an agent's task.
    pub fn task_id_of(&self, agent: AgentId) -> TaskId {
        self.id_tables().task_by_agent[agent.index()]
    }

    /// An agent's task.
    pub fn task_of(&self, agent: AgentId) -> &Task {
        let (task, ..) = self.scenario().agent_settings(agent.index());
        task
    }

    /// An agent's retry strategy.
    pub fn strategy_of(&self, agent: AgentId) -> &Strategy {
        let (_, strategy, _) = self.scenario().agent_settings(agent.index());
        strategy
    }

    /// The first agent's strategy name, or the source of an observed run.
    pub fn client_name(&self) -> String {
        self.observed().map_or_else(|| self.scenario().strategy.title(), |observed| observed.source.to_string())
    }

    /// The tool and arguments of an agent's task or, in an observed run, of its first request.
    pub fn tool_call_of(&self, agent: AgentId) -> (String, &Args) {
        let task = self.task_of(agent);
        if self.observed().is_some()
            && let Some(first) = self.timeline().attempts.iter().find(|attempt| attempt.agent == agent)
            && let Some(id) = first.args
        {
            // Observed runs store the tool's name among the arguments. `Effect::whole` prints one argument in full.
            let args = self.args(id);
            let tool_name = match args.map().get("tool") {
                Some(value) => Effect::whole("tool", value),
                None => task.tool.to_string(),
            };
            return (tool_name, args);
        }
        (task.tool.to_string(), &task.args)
    }

    /// What an agent believes after a success: `one charge`, `one charge each` or `more than one charge`.
    pub fn believed_done(&self, agent: AgentId, belief: Belief) -> String {
        let has_several_tasks = self.has_more_tasks();
        let each = if has_several_tasks { " each" } else { "" };
        let more = if belief == Belief::Several { "more than " } else { "" };
        format!("{more}one {}{each}", self.task_of(agent).effect().noun)
    }
}
