//! Finds the errors in a run's input, such as a circumstance that is listed twice.
//!
//! [`SpecParts`] hold what the user wrote: the *base scenario*, the circumstances, and any pinned or hashed keys.
//! If the user wrote only a scenario, `parts()` is `None`. `settings()` is the scenario with the circumstances applied.

use super::file::short_strategy_json;
use super::{PinOptions, RunSpec, SpecParts};
use crate::model::Scenario;
use crate::model::circumstance::{Circumstance, Rewording};
use crate::model::json::{Error, Errors, one_of, quote};
use crate::model::scenario::agent_path;

/// The maximum number of argument names that an error suggests.
const NAMES_LISTED: usize = 8;

impl RunSpec {
    /// Rejects contradictory settings and exceeded limits. Errors name fields as a scenario file does.
    pub fn check(&self) -> Result<(), Errors> {
        let Some(parts) = self.parts() else { return self.settings().check() };
        // `expect` holds the outcomes that the file expects. It may list an agent that a circumstance adds, and that
        // the base scenario lacks. So `expect` is checked only at the end, as part of the settings.
        Scenario { expect: None, ..parts.base_scenario.clone() }.check()?;

        let mut errors = parts.circumstance_errors();
        errors.extend(parts.material_errors(self.settings()));
        if !errors.is_empty() {
            return Err(errors.into());
        }

        self.check_settings()
    }

    /// Checks the scenario with the circumstances applied.
    fn check_settings(&self) -> Result<(), Errors> {
        let agents_in_file = 1 + self.base_scenario().others.len();
        let agents_in_run = 1 + self.settings().others.len();

        // `Scenario::check` requires `expect.agents` to list an outcome for every agent, or for none. But a file need
        // not list an agent that a circumstance adds, such as a second worker. The check then gets an empty list.
        let mut copy = Scenario::clone(self.settings());
        if let Some(expect) = &mut copy.expect {
            let lacks_only_added_agents = (agents_in_file..agents_in_run).contains(&expect.agents.len());
            if lacks_only_added_agents {
                expect.agents.clear();
            }
        }
        copy.check()
    }
}

impl SpecParts {
    fn circumstance_errors(&self) -> Vec<Error> {
        let mut errors = Vec::new();
        for (index, circumstance) in self.circumstances.iter().enumerate() {
            let kind = circumstance.kind();
            // For example: "found agent-restarts again, allowed: each circumstance once".
            let error =
                |problem: &str| Error::at_path(format!("whatIf[{index}]"), format!("found {} {problem}", kind.name()));

            let is_repeated = self.circumstances[..index].iter().any(|earlier| earlier.kind() == kind);
            if is_repeated {
                errors.push(error("again, allowed: each circumstance once"));
            } else if let Circumstance::Rewording(rewording) = circumstance
                && let Some(problem) = self.problem_with_rewording(rewording)
            {
                errors.push(error(&problem));
            }
        }
        errors
    }

    /// The end of the sentence "found model-rewords …", or `None` if the rewording is valid.
    fn problem_with_rewording(&self, rewording: &Rewording) -> Option<String> {
        if rewording.retry_arguments().is_empty() {
            return Some("without new words, allowed: at least one argument in retry".to_owned());
        }
        if let Some(error) = self.base_scenario.tasks().into_iter().find_map(|task| rewording.check(&task.args).err()) {
            return Some(format!("with an invalid argument: {error}"));
        }

        // The key `per-intent` is ambiguous: the harness could resend its first key, or compute one from the new words.
        for agent in 0..=self.base_scenario.others.len() {
            let strategy = self.strategy_of(agent);
            let has_ambiguous_key = !self.key_source_of(agent).is_known_after_rewording(strategy);
            if has_ambiguous_key {
                return Some(format!(
                    "with the key per-intent of the strategy {}, which does not say what becomes of new words; \
                     allowed: a strategy with the key \"pinned\" or \"hashed\". To pin its key, write \"strategy\": {}",
                    quote(&strategy.name),
                    short_strategy_json(strategy, PinOptions::recommended_for(self)),
                ));
            }
        }
        None
    }

    /// Refuses a name in `material`, the list of arguments that must not change, if no task has that argument.
    ///
    /// A misspelt name would let a changed amount pass for a retry, so `once` refuses it too.
    fn material_errors(&self, settings: &Scenario) -> Vec<Error> {
        let tasks = settings.tasks();
        let mut names: Vec<&str> = tasks.iter().flat_map(|task| task.args.names()).collect();
        names.sort_unstable();
        names.dedup();

        let mut errors = Vec::new();
        for agent in self.agents_with_own_policy() {
            let Some(PinOptions { material: Some(material), .. }) = self.key_source_of(agent).pin_options() else {
                continue;
            };
            let Some(unknown) = material.iter().find(|name| names.binary_search(&name.as_str()).is_err()) else {
                continue;
            };

            let quoted: Vec<String> = names.iter().take(NAMES_LISTED).map(|name| quote(name)).collect();
            let listed = one_of(&quoted.iter().map(String::as_str).collect::<Vec<_>>());
            let example = if names.is_empty() { String::new() } else { format!(", such as {listed}") };
            let message = format!("found {}, allowed: the name of an argument of the task{example}", quote(unknown));
            errors.push(Error::at_path(agent_path(agent, "strategy.material"), message));
        }
        errors
    }
}
