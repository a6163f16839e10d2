//! Reads a scenario file into a [`RunSpec`]. A file is a [`Scenario`] plus a `whatIf` list, and pinned or hashed keys:
//!
//! ```json
//! { "strategy": { "key": "pinned", "material": ["amountCents"] }, "fault": "lost-ack", "whatIf": ["agent-restarts"] }
//! ```
//!
//! [`SpecFile::resolve`] collects the spec's [`SpecParts`] in three steps:
//!
//! 1. The *base scenario*, which is all that a `Scenario` can hold: here, the fault and the retry settings.
//! 2. The circumstances in `whatIf`: here, the restart.
//! 3. Each agent's exact key: here, `pinned`, which the base scenario can only hold as `per-intent`.
//!
//! Agent 0 has the top-level `task` and `strategy`. The entries of `others` are agents 1, 2 and so on.
//!
//! The structs here repeat the fields of [`Scenario`] and [`Agent`]. With `#[serde(flatten)]`, errors would lose their
//! positions and their suggestions.
//!
//! A field that is read with `present` may be omitted, but must not be `null`.

mod policy;
mod write;

use serde::Deserialize;
use strum::VariantArray;

use policy::ParsedPolicy;
pub(super) use policy::built_in_policy;
pub(crate) use write::short_strategy_json;

use super::{RunSpec, SpecParts};
use crate::model::by_name::{self, present};
use crate::model::circumstance::{CircumstanceKind, WhatIfEntry};
use crate::model::json::{self, Error, Errors};
use crate::model::scenario::{About, Agent, Expect, Network, agent_path, default_horizon};
use crate::model::{Contract, Fault, Scenario, SimDuration, Task, Text};

/// How many entries of `whatIf` are resolved: one more than there are kinds of circumstance. A list that long must
/// repeat a kind, so validation fails even if the remaining entries are ignored.
const WHAT_IF_ENTRIES_MAX: usize = CircumstanceKind::VARIANTS.len() + 1;

impl RunSpec {
    /// Parses a scenario file and [validates](RunSpec::check) it.
    pub fn from_json(text: &str) -> Result<Self, Errors> {
        json::parse_and_convert(text, |file: SpecFile| {
            let (spec, checked) = file.resolve(&Task::default());
            checked.map(|()| spec)
        })
    }
}

/// A scenario as it is written, before its check.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct SpecFile {
    #[serde(default)]
    name: Text,
    #[serde(default, deserialize_with = "present")]
    task: Option<Task>,
    strategy: ParsedPolicy,
    fault: Fault,
    #[serde(default, with = "by_name")]
    contract: Contract,
    #[serde(default)]
    network: Network,
    #[serde(default = "default_horizon")]
    horizon: SimDuration,
    #[serde(default)]
    seed: u32,
    #[serde(default)]
    others: Vec<AgentFile>,
    #[serde(default)]
    what_if: Vec<WhatIfEntry>,
    #[serde(default, deserialize_with = "present")]
    about: Option<About>,
    #[serde(default, deserialize_with = "present")]
    expect: Option<Expect>,
}

/// An entry of `others`. Without a task or a strategy, it has that of agent 0.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct AgentFile {
    #[serde(default)]
    starts_at: SimDuration,
    #[serde(default, deserialize_with = "present")]
    task: Option<Task>,
    #[serde(default, deserialize_with = "present")]
    strategy: Option<ParsedPolicy>,
}

impl SpecFile {
    /// Builds the spec, with `default_task` if the file has no task. Returns it even if it is invalid, together with
    /// the result of its validation.
    pub(crate) fn resolve(&self, default_task: &Task) -> (RunSpec, Result<(), Errors>) {
        let mut parts = SpecParts::from_scenario(self.base_scenario(default_task));

        // A file with too many agents or entries is refused anyway, and resolving all of it could take long.
        let agent_count = 1 + self.others.len();
        if agent_count <= Scenario::AGENTS_MAX {
            let entries = self.what_if.iter().take(WHAT_IF_ENTRIES_MAX);
            parts.circumstances = entries.map(|entry| entry.resolve(&parts.base_scenario)).collect();
        }

        // The keys come last, because a preset's pinned key depends on the circumstances. If `model-rewords` gives a
        // retry another `description`, that argument is left out of `material`, the arguments that must not change.
        parts.set_key_source_of(0, self.strategy.key_source_in(&parts));
        for (agent, other) in (1..Scenario::AGENTS_MAX).zip(&self.others) {
            if let Some(strategy) = &other.strategy {
                parts.set_key_source_of(agent, strategy.key_source_in(&parts));
            }
        }

        let spec = RunSpec::of_parts(parts);
        let checked = self.check_pin_options().and_then(|()| spec.check());
        (spec, checked)
    }

    fn base_scenario(&self, default_task: &Task) -> Scenario {
        let Self { name, task, strategy, fault, contract, network, horizon, seed, others, what_if: _, about, expect } =
            self.clone();
        let others = others.into_iter().map(|other| Agent {
            starts_at: other.starts_at,
            task: other.task,
            strategy: other.strategy.map(|parsed| parsed.policy.strategy),
        });
        Scenario {
            name,
            task: task.unwrap_or_else(|| default_task.clone()),
            strategy: strategy.policy.strategy,
            fault,
            contract,
            network,
            horizon,
            seed,
            others: others.collect(),
            about,
            expect,
        }
    }

    /// Refuses an option that needs a pinned key, as in `{"key": "none", "keyLifetime": "1h"}`.
    fn check_pin_options(&self) -> Result<(), Errors> {
        let others = self.others.iter().map(|other| other.strategy.as_ref());
        for (agent, policy) in std::iter::once(Some(&self.strategy)).chain(others).enumerate() {
            if let Some(ParsedPolicy { misplaced_pin_option: Some(name), .. }) = policy {
                let message = format!("found {name} with another key, allowed: if key is \"pinned\"");
                return Err(Error::at_path(agent_path(agent, &format!("strategy.{name}")), message).into());
            }
        }
        Ok(())
    }
}
