//! Describes a run's keys, service, strategies and circumstances in words.
//!
//! Each [`Habit`] of a strategy becomes a sentence. A `Strategy` cannot say that its key is pinned or hashed, so this
//! file corrects those sentences from the [`KeySource`], which is the kind of key that the agent really sends.

use serde::Serialize;

use super::{KeySource, PinOptions, RunSpec};
use crate::model::circumstance::Circumstance;
use crate::model::contract::{KeyRecording, Keys};
use crate::model::strategy::habit::Habit;
use crate::model::text::truncated_name;
use crate::model::{AgentId, Contract, Scenario, Strategy, Text};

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
        let agents_with_other_keys = self.agent_ids().filter(|agent| self.key_source_of(*agent) != self.key_source());
        let other_keys: Vec<String> = agents_with_other_keys
            .map(|agent| format!(", {agent}: {}", self.key_source_of(agent).phrase_with_lifetime()))
            .collect();

        let left_out = self.unsimulated_circumstances();
        let simulated = self.circumstances().iter().filter(|circumstance| !left_out.contains(circumstance));
        SetupDescription {
            key: self.key_source().phrase_with_lifetime() + &other_keys.concat(),
            service: describe_service(&settings.contract),
            circumstances: simulated.map(|circumstance| circumstance.describe_in(settings)).collect(),
            left_out: left_out.iter().copied().map(describe_left_out).collect(),
        }
    }

    /// A clause for each circumstance that is simulated, such as "we wait 2 min".
    pub(crate) fn describe_circumstances(&self) -> Vec<String> {
        self.describe_setup().circumstances
    }

    /// An agent's strategy in its circumstances, in sentences.
    pub fn describe_strategy(&self, agent: AgentId) -> String {
        self.describe_habits(agent, Strategy::habits)
    }

    /// Like [`RunSpec::describe_strategy`], without the number of attempts, the timeout and the backoff.
    pub fn describe_without_timing(&self, agent: AgentId) -> String {
        self.describe_habits(agent, Strategy::habits_without_timing)
    }

    fn describe_habits(&self, agent: AgentId, habits_of: fn(&Strategy) -> Vec<Habit>) -> String {
        let (_task, strategy, _starts_at) = self.settings().agent_settings(agent.index());
        let key = self.key_source_of(agent);
        let strategy = with_drift_corrected_for_key(strategy, key);

        let sentences: Vec<String> = habits_of(&strategy).into_iter().map(|habit| describe_habit(habit, key)).collect();
        sentences.join(" ")
    }
}

/// A copy of `strategy` whose drift says correctly whether `key` changes with the arguments.
///
/// A drift is described as "The arguments change from attempt 2 on". Its field `key_follows` chooses how that sentence
/// ends: "the key changes with them" or "the key stays the same".
fn with_drift_corrected_for_key(strategy: &Strategy, key: &KeySource) -> Strategy {
    let mut strategy = strategy.clone();
    if let Some(drift) = &mut strategy.drift {
        match key {
            KeySource::Hashed => drift.key_follows = true,
            KeySource::Pinned(_) => drift.key_follows = false,
            // For every other key, the field is right already. `HashedWithId` is itself derived from this field.
            _ => {}
        }
    }
    strategy
}

fn describe_habit(habit: Habit, key: &KeySource) -> String {
    if matches!(habit, Habit::Key(_)) {
        return key.describe();
    }
    // A pinned key's record changes only the sentences about reporting "failed". They gain the condition "if no attempt
    // can have taken effect".
    let has_record = key.pin_options().is_some();
    if has_record { habit.sentence_with_record() } else { habit.sentence() }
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

impl KeySource {
    /// Its name in a list of settings, such as `pinned key`.
    pub const fn phrase(&self) -> &'static str {
        match self {
            // Both keys hash the arguments of each call. `HashedWithId` also contains the operation ID.
            Self::Hashed | Self::HashedWithId => "hashed key",
            Self::Pinned(_) => "pinned key",
            Self::None | Self::PerAttempt | Self::PerIntent | Self::PerRun | Self::AfterFirst => {
                self.to_key_policy().words()
            }
        }
    }

    fn phrase_with_lifetime(&self) -> String {
        match self.pin_options() {
            Some(pin) if pin.sends_once() => format!("{}, sent once", self.phrase()),
            Some(pin) if pin.key_lifetime != PinOptions::DEFAULT_KEY_LIFETIME => {
                format!("{}, resent for up to {}", self.phrase(), pin.key_lifetime.readable())
            }
            _ => self.phrase().to_owned(),
        }
    }

    /// How the key is made, in sentences.
    fn describe(&self) -> String {
        match self {
            Self::Hashed => "The idempotency key is a hash of the tool and the arguments of each call.".to_owned(),
            Self::Pinned(pin) => pin.describe(),
            // These keys use the sentence for the strategy's own `key` field, which is a `KeyPolicy`.
            Self::None | Self::PerAttempt | Self::PerIntent | Self::PerRun | Self::AfterFirst | Self::HashedWithId => {
                self.to_key_policy().describe().to_owned()
            }
        }
    }
}

impl PinOptions {
    fn describe(&self) -> String {
        let resending = if self.sends_once() {
            "The harness saves the call under its operation ID, and sends it only once.".to_owned()
        } else {
            format!("The key is pinned, and the harness resends it for up to {}.", self.key_lifetime.readable())
        };
        let material = match &self.material {
            None => "Every argument is material.".to_owned(),
            Some(names) if names.is_empty() => "No argument is material.".to_owned(),
            Some(names) => {
                let names: Vec<&str> = names.iter().map(String::as_str).collect();
                format!("Material arguments: {}.", truncated_name(&Text::new(&names.join(", "))))
            }
        };
        format!("{resending} {material}")
    }
}
