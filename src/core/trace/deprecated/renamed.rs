//! The earlier names of renamed methods.

use crate::model::task::Args;
use crate::model::{AgentId, Scenario, Time};
use crate::trace::judgement::{AgentResult, TaskResult};
use crate::trace::{Action, Event, LedgerStatus, MessageId, Report, Tally, Trace};

impl Trace {
    /// See [`Self::report_text`].
    #[deprecated(note = "renamed to `report_text`")]
    pub fn said(&self) -> String {
        self.report_text()
    }

    /// See [`Self::charge_counts_text`].
    #[deprecated(note = "renamed to `charge_counts_text`")]
    pub fn charged(&self) -> String {
        self.charge_counts_text()
    }

    /// See [`Self::unmet_expectations`].
    #[deprecated(note = "renamed to `unmet_expectations`")]
    pub fn amiss(&self) -> Vec<String> {
        self.unmet_expectations()
    }

    /// See [`Self::incomplete_outcome`].
    #[deprecated(note = "renamed to `incomplete_outcome`")]
    pub fn half_known(&self) -> Option<String> {
        self.incomplete_outcome()
    }

    /// See [`Self::unknown_verdict_reason`].
    #[deprecated(note = "renamed to `unknown_verdict_reason`")]
    pub fn unseen_ledger(&self) -> Option<&'static str> {
        self.unknown_verdict_reason()
    }

    /// See [`Self::knows_contract`].
    #[deprecated(note = "renamed to `knows_contract`")]
    pub fn knows_promise(&self) -> bool {
        self.knows_contract()
    }

    /// See [`Self::service_actions`].
    #[deprecated(note = "renamed to `service_actions`")]
    pub fn deeds(&self, until: Time) -> &[Action] {
        self.service_actions(until)
    }

    /// See [`Self::agent_actions`].
    #[deprecated(note = "renamed to `agent_actions`")]
    pub fn acts(&self, agent: AgentId, until: Time) -> &[Action] {
        self.agent_actions(agent, until)
    }

    /// See [`Self::ledger_statuses`].
    #[deprecated(note = "renamed to `ledger_statuses`")]
    pub fn books(&self, until: Time) -> &[(Time, LedgerStatus)] {
        self.ledger_statuses(until)
    }

    /// See [`Self::agent_results`].
    #[deprecated(note = "renamed to `agent_results`")]
    pub fn of_agents(&self) -> Vec<AgentResult<'_>> {
        self.agent_results()
    }

    /// See [`Self::task_results`].
    #[deprecated(note = "renamed to `task_results`")]
    pub fn of_tasks(&self) -> Vec<TaskResult<'_>> {
        self.task_results()
    }

    /// See [`Self::tool_call_of`].
    #[deprecated(note = "renamed to `tool_call_of`")]
    pub fn asked_of(&self, agent: AgentId) -> (String, &Args) {
        self.tool_call_of(agent)
    }

    /// See [`Self::legend`].
    #[deprecated(note = "renamed to `legend`")]
    pub fn order(&self) -> Option<String> {
        self.legend()
    }

    /// See [`Self::events_at`].
    #[deprecated(note = "renamed to `events_at`")]
    pub fn happening(&self, at: Time) -> &[Event] {
        self.events_at(at)
    }

    /// See [`Self::run_warnings`].
    #[deprecated(note = "renamed to `run_warnings`")]
    pub fn hindsight(&self) -> Vec<String> {
        self.run_warnings()
    }

    /// See [`Self::irregular_messages`].
    #[deprecated(note = "renamed to `irregular_messages`")]
    pub fn odd_messages(&self) -> &[MessageId] {
        self.irregular_messages()
    }

    /// See [`Self::event_count`].
    #[deprecated(note = "renamed to `event_count`")]
    pub const fn recorded(&self) -> usize {
        self.event_count()
    }

    /// See [`Self::client_name`].
    #[deprecated(note = "renamed to `client_name`")]
    pub fn whose(&self) -> String {
        self.client_name()
    }
}

impl AgentResult<'_> {
    /// See [`Self::report_text`].
    #[deprecated(note = "renamed to `report_text`")]
    pub fn said(&self) -> String {
        self.report_text()
    }
}

impl Tally {
    /// See [`Self::reports_per_agent`].
    #[deprecated(note = "renamed to `reports_per_agent`")]
    pub fn said(&self, scenario: &Scenario) -> Vec<Option<Report>> {
        self.reports_per_agent(scenario)
    }
}
