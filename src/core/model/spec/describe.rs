//! Describes a run's keys, service, strategies and circumstances in words.

use serde::Serialize;

use super::RunSpec;
use crate::model::circumstance::Circumstance;
use crate::model::contract::{KeyRecording, Keys};
use crate::model::{Contract, Scenario};

/// A run's key, service and circumstances. Every report and screen takes these words from [`RunSpec::describe_setup`].
///
/// It displays as one list, without `left_out`: `pinned key; the service keeps keys for 24 h; the agent restarts`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SetupDescription {
    /// The first agent's key, followed by each agent that has a different one: `pinned key, agent 2: hashed key`.
    pub key: String,
    /// What the service does with a key, as a clause.
    pub service: String,
    /// One clause for each simulated circumstance, with the value that was used.
    pub circumstances: Vec<String>,
    /// One clause for each circumstance that is not simulated, because it would add an agent to a run that already
    /// has the most agents allowed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub left_out: Vec<String>,
}

impl std::fmt::Display for SetupDescription {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}; {}", self.key, self.service)?;
        // Under `keys-ignored`, "the service ignores keys" would otherwise appear twice.
        let mut others = self.circumstances.iter().filter(|clause| **clause != self.service);
        others.try_for_each(|clause| write!(f, "; {clause}"))
    }
}

impl RunSpec {
    /// The run's key, service and circumstances.
    pub fn describe_setup(&self) -> SetupDescription {
        let settings = self.settings();
        let first = &settings.strategy;
        let other_keys: Vec<String> = self
            .agent_ids()
            .map(|agent| (agent, self.strategy_of(agent)))
            .filter(|(_, strategy)| {
                strategy.key != first.key || strategy.hashes_arguments() != first.hashes_arguments()
            })
            .map(|(agent, strategy)| format!(", {agent}: {}", strategy.key_phrase_with_lifetime()))
            .collect();

        let left_out = self.unsimulated_circumstances();
        let simulated = self.circumstances().iter().filter(|circumstance| !left_out.contains(circumstance));
        SetupDescription {
            key: first.key_phrase_with_lifetime() + &other_keys.concat(),
            service: describe_service(&settings.contract),
            circumstances: simulated.map(|circumstance| circumstance.describe_in(settings)).collect(),
            left_out: left_out.iter().copied().map(describe_left_out).collect(),
        }
    }

    /// A clause for each circumstance that is simulated, such as "we wait 2 min".
    pub(crate) fn describe_circumstances(&self) -> Vec<String> {
        self.describe_setup().circumstances
    }
}

fn describe_left_out(circumstance: &Circumstance) -> String {
    let name = circumstance.kind().name();
    format!("the circumstance {name} is left out, because a run has at most {} agents", Scenario::AGENTS_MAX)
}

fn describe_service(contract: &Contract) -> String {
    let recording = match contract.recorded {
        KeyRecording::WithEffect => "",
        KeyRecording::Before => ", and stores each before its effect",
        KeyRecording::After => ", and stores each after its effect",
    };
    match (contract.keys, contract.retention.limit()) {
        (Keys::Ignored, _) => "the service ignores keys".to_owned(),
        (Keys::Refused, _) => "the service refuses keys".to_owned(),
        (Keys::Stored | Keys::Required, None) => format!("the service honours keys{recording}"),
        (Keys::Stored | Keys::Required, Some(retention)) => {
            format!("the service keeps keys for {}{recording}", retention.readable())
        }
    }
}
