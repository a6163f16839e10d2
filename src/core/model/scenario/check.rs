//! Validation across fields: errors for contradictions, and warnings for valid but risky settings.
//!
//! The [parent module](super) explains how agents are numbered.

use super::{Expect, Scenario, agent_path};
use crate::model::Task;
use crate::model::by_name::Preset;
use crate::model::contract::{Contract, Keys, ReadPath};
use crate::model::json::{Error, Errors, quote};
use crate::model::participants::AgentId;
use crate::model::strategy::{KeySource, Reaction, Strategy, Verify};
use crate::model::task::Args;

impl Scenario {
    /// The part of [`Scenario::check`] that ignores the circumstances.
    pub(in crate::model) fn check_fields(&self) -> Result<(), Errors> {
        let mut errors = Vec::new();
        let mut refuse = |path: &str, message: String| errors.push(Error::at_path(path, message));

        let has_too_many_agents = 1 + self.others.len() > Self::AGENTS_MAX;
        if has_too_many_agents {
            refuse("others", format!("found {}, allowed: at most {}", self.others.len(), Self::AGENTS_MAX - 1));
        }
        let prior = self.contract.ledger.len();
        if prior > Contract::LEDGER_MAX {
            refuse("contract.ledger", format!("found {prior} charges, allowed: at most {}", Contract::LEDGER_MAX));
        }

        // Skip agents beyond the limit, because comparing each agent with all earlier ones takes quadratic time.
        for agent in (0..=self.others.len()).take(Self::AGENTS_MAX) {
            self.check_agent(&mut refuse, agent);
        }
        if let Some(expect) = &self.expect
            && !has_too_many_agents
        {
            self.check_expect(&mut refuse, expect);
        }
        if errors.is_empty() { Ok(()) } else { Err(errors.into()) }
    }

    fn check_expect(&self, refuse: &mut impl FnMut(&str, String), expect: &Expect) {
        let outcomes = expect.agents.len();
        let agents = 1 + self.others.len();
        // An empty list means that the file states no outcomes for individual agents.
        if outcomes != 0 && outcomes != agents {
            refuse("expect.agents", format!("found {outcomes} outcomes, allowed: {agents}, one for each agent"));
        }

        let ids: Vec<&str> = self.tasks().iter().map(|task| &*task.id).collect();
        for unknown_id in expect.tasks.keys().filter(|id| !ids.contains(&id.as_str())) {
            let known: Vec<String> = ids.iter().map(|id| quote(id)).collect();
            refuse(
                "expect.tasks",
                format!("found {}, allowed: a task of this file: {}", quote(unknown_id), known.join(", ")),
            );
        }
    }

    fn check_agent(&self, refuse: &mut impl FnMut(&str, String), agent: usize) {
        let (task, strategy, starts_at) = self.agent_settings(agent);

        // Report an error in an inherited `verify` only once, for the first agent.
        let has_own_strategy = agent == 0 || self.others[agent - 1].strategy.is_some();
        if strategy.verify == Verify::ByKey && has_own_strategy {
            let path = agent_path(agent, "strategy.verify");
            if !self.contract.stores_keys() {
                let found = "found by-key, but the service does not store idempotency keys";
                refuse(&path, format!("{found}; allowed: none, look-alike, look-alike-since"));
            }
            if strategy.key == KeySource::None {
                let found = "found by-key, but the strategy sends no idempotency key";
                refuse(&path, format!("{found}; allowed: a key, or look-alike"));
            }
        }

        if let Some(crash) = &strategy.crash
            && crash.at < starts_at
        {
            let found = format!("found {}, before the start; allowed: at least {starts_at}", crash.at);
            refuse(&agent_path(agent, "strategy.crash.at"), found);
        }
        if let Some(drift) = &strategy.drift
            && let Some(invalid) = Args::first_invalid(&drift.args)
        {
            refuse(&agent_path(agent, &format!("strategy.drift.args.{}", invalid.name)), invalid.problem);
        }

        let mut earlier_tasks = self.all_agent_settings().take(agent).map(|(earlier, ..)| earlier);
        if earlier_tasks.any(|earlier| earlier.id == task.id && earlier != task) {
            let found = format!("found the id {} with a different tool or arguments", task.id);
            refuse(&agent_path(agent, "task"), found + ", allowed: the same task, or another id");
        }
    }

    /// One sentence for each setting that is valid but probably a mistake. A warning that applies to only some agents
    /// starts with their numbers, such as `[agents 1, 3]`. Text for users counts agents from 1.
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings: Vec<(String, Vec<AgentId>)> = Vec::new();
        for ((task, strategy, _), agent) in self.all_agent_settings().zip((0..).map(AgentId)) {
            for warning in self.warnings_about(task, strategy) {
                match warnings.iter_mut().find(|(known, _)| *known == warning) {
                    Some((_, agents)) => agents.push(agent),
                    None => warnings.push((warning, vec![agent])),
                }
            }
        }

        let agent_warnings = warnings.into_iter().map(|(warning, agents)| {
            let applies_to_all = agents.len() == 1 + self.others.len();
            if applies_to_all { warning } else { format!("[{}] {warning}", AgentId::named(&agents)) }
        });
        agent_warnings.chain(misleading_name_warning("contract", &self.contract)).collect()
    }

    fn warnings_about(&self, task: &Task, strategy: &Strategy) -> Vec<String> {
        let keyless = strategy.key == KeySource::None;
        let verifies = strategy.verify != Verify::None;
        let Contract { keys, reads, .. } = self.contract;
        let has_look_alike = self.contract.ledger.iter().any(|prior| prior.looks_like(&task.args, task.effect()));

        let checks = [
            (!keyless && keys == Keys::Ignored, "The strategy sends an idempotency key, but the service ignores it."),
            (!keyless && keys == Keys::Refused, "The service refuses every request that has an idempotency key."),
            (keyless && keys == Keys::Required, "The service refuses every request without an idempotency key."),
            (verifies && reads.path == ReadPath::None, "The strategy verifies, but the service has no lookup."),
            (verifies && reads.path == ReadPath::Fails, "The strategy verifies, but every lookup fails."),
            (
                strategy.verify == Verify::ByKey && !reads.by_key,
                "The strategy verifies by key, but the contract has no way of finding a charge by its key: each lookup fails.",
            ),
            (
                strategy.verify == Verify::LookAlike && has_look_alike,
                "A charge that is already in the ledger looks like this task's, so verification mistakes it for the agent's own.",
            ),
            (
                strategy.on_timeout == Reaction::Completed,
                "The strategy reports a timeout as completed, but a timeout does not prove success.",
            ),
            (
                strategy.backoff.cap < strategy.backoff.first,
                "The backoff cap is below the first delay, so every delay is cut to the cap.",
            ),
            (
                strategy.max_attempts.get() == 1 && strategy.drift.is_some(),
                "The arguments change on a later attempt, but only one attempt is allowed.",
            ),
        ];

        let warnings = checks
            .into_iter()
            .filter(|(applies, _)| *applies)
            .map(|(_, warning)| task.effect().substitute_nouns(warning));
        warnings.chain(misleading_name_warning("strategy", strategy)).collect()
    }
}

/// Warns if a value has a preset's name but different contents.
fn misleading_name_warning<T: Preset>(what: &str, value: &T) -> Option<String> {
    let name = value.name();
    value.is_changed_preset().then(|| format!("The {what} is called {name}, but differs from the preset of that name."))
}
