//! The configuration of one run of the lab.

use clap::ValueEnum;
use retryscope_core::model::Scenario;
use retryscope_core::sim::live::FaultSchedule;

use super::mcp::{Annotations, Errors};

/// How a lost response appears to the client.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum LossMode {
    /// Keep the connection open until the client times out
    #[default]
    Hold,
    /// Reset the connection
    Reset,
    /// Reset the connection and end the MCP session
    Session,
    /// Close the SSE stream and send the response when the client resumes; without a stream, reset
    Resume,
}

#[derive(Clone, Debug)]
pub struct Setup {
    pub scenario: Scenario,
    /// Which requests get the fault.
    pub when: FaultSchedule,
    pub lost: LossMode,
    /// Whether the MCP mock describes its tools accurately.
    pub annotations: Annotations,
    /// How an MCP client is told that a tool call failed.
    pub errors: Errors,
    /// The factor for the delays of a fault that is added while the lab runs, as when a test sends `POST
    /// /retryscope/fault`. The scenario's own delays are already scaled.
    pub time_scale: f64,
}

impl Setup {
    /// Injects the scenario's faults as planned, and holds the connection when a response is lost.
    pub fn new(scenario: Scenario) -> Self {
        Self {
            scenario,
            when: FaultSchedule::default(),
            lost: LossMode::default(),
            annotations: Annotations::default(),
            errors: Errors::default(),
            time_scale: 1.0,
        }
    }

    /// The lab aims only a single fault that is planned for call 1, or a single outage that starts at time 0. Any other
    /// plan, such as one for calls 2 and 3, is followed as written.
    pub fn has_aimed_fault(&self) -> bool {
        let plan = &self.scenario.fault.plan;
        let starts_at_once = plan.call(1).is_some() || plan.outages.iter().any(|outage| outage.from.is_zero());
        self.when == FaultSchedule::AsPlanned && plan.len() == 1 && starts_at_once
    }
}
