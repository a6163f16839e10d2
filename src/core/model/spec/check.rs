//! Finds the errors in a run's input, such as a circumstance that is listed twice.
//!
//! It also warns about input that is valid, but probably not what its author meant. For example, a file adds the
//! circumstance `person-decides`, but no agent has a record for that person to resolve.

use super::file::short_strategy_json;
use super::{PinOptions, RunSpec};
use crate::model::circumstance::{Circumstance, Rewording};
use crate::model::json::{Error, Errors, one_of, quote};
use crate::model::scenario::agent_path;
use crate::model::strategy::KeySource;
use crate::model::text::capital;
use crate::model::{Scenario, Text};

/// The maximum number of argument names that an error suggests.
const NAMES_LISTED: usize = 8;

const NO_RECORD_TO_RESOLVE: &str =
    "The circumstance person-decides has no effect: only the key \"pinned\" has a record for a person to resolve.";

impl RunSpec {
    /// Rejects contradictory settings and exceeded limits. Errors name fields as a scenario file does.
    pub fn check(&self) -> Result<(), Errors> {
        let scenario = self.base_scenario();
        if scenario.is_bare() {
            return scenario.check_fields();
        }
        // `expect` holds the outcomes that the file expects. It may list an agent that a circumstance adds, and that
        // the base scenario lacks. So `expect` is checked only at the end, as part of the settings.
        Scenario { expect: None, ..scenario.clone() }.check_fields()?;

        let mut errors = scenario.circumstance_errors();
        errors.extend(scenario.material_errors(self.settings()));
        if !errors.is_empty() {
            return Err(errors.into());
        }

        self.check_settings()
    }

    /// Checks the scenario with the circumstances applied.
    fn check_settings(&self) -> Result<(), Errors> {
        let agents_in_file = 1 + self.base_scenario().others.len();
        let agents_in_run = 1 + self.settings().others.len();

        // `Scenario::check_fields` requires `expect.agents` to list an outcome for every agent, or for none. But a file need
        // not list an agent that a circumstance adds, such as a second worker. The check then gets an empty list.
        let mut copy = self.settings().clone();
        if let Some(expect) = &mut copy.expect {
            let lacks_only_added_agents = (agents_in_file..agents_in_run).contains(&expect.agents.len());
            if lacks_only_added_agents {
                expect.agents.clear();
            }
        }
        copy.check_fields()
    }

    /// One sentence for each setting that is valid but probably a mistake, and for each circumstance that is not
    /// simulated because the run already has the maximum number of agents.
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = self.base_scenario().without_unsent_keys().warnings();
        let unsimulated_circumstances = self.describe_setup().left_out;
        warnings.extend(unsimulated_circumstances.iter().map(|clause| capital(clause) + "."));

        let has_person_decides = self.person_wait_time().is_some();
        if has_person_decides && !self.participants().can_person_decide() {
            warnings.push(NO_RECORD_TO_RESOLVE.to_owned());
        }
        warnings
    }
}

impl Scenario {
    /// Rejects contradictory settings and exceeded limits.
    pub fn check(&self) -> Result<(), Errors> {
        RunSpec::from_scenario(self.clone()).check()
    }

    fn circumstance_errors(&self) -> Vec<Error> {
        let mut errors = Vec::new();
        for (index, circumstance) in self.circumstances.iter().enumerate() {
            let kind = circumstance.kind();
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
        if let Some(error) = self.tasks().into_iter().find_map(|task| rewording.check(&task.args).err()) {
            return Some(format!("with an invalid argument: {error}"));
        }

        // The key `per-intent` is ambiguous: the harness could resend its first key, or compute one from the new words.
        for strategy in self.strategies() {
            if !strategy.is_key_known_after_rewording() {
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
    fn material_errors(&self, settings: &Self) -> Vec<Error> {
        let tasks = settings.tasks();
        let mut names: Vec<&str> = tasks.iter().flat_map(|task| task.args.names()).collect();
        names.sort_unstable();
        names.dedup();

        let mut errors = Vec::new();
        let others = self.others.iter().map(|other| other.strategy.as_ref());
        for (agent, strategy) in std::iter::once(Some(&self.strategy)).chain(others).enumerate() {
            let Some(material) = strategy.and_then(|strategy| strategy.key.listed_material()) else { continue };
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

    /// A copy of the scenario in which a strategy has no key if its harness never sends that key.
    ///
    /// A harness with a pinned key can be configured to send each call only once. If the service stores no keys, such
    /// a harness leaves the key out of its request. It must not get the warning "The strategy sends an idempotency key,
    /// but the service ignores it."
    fn without_unsent_keys(&self) -> Self {
        if self.contract.stores_keys() {
            return self.clone();
        }

        let mut copy = self.clone();
        for strategy in copy.strategies_mut() {
            if strategy.key.pin_options().is_some_and(PinOptions::sends_once) {
                // Without its key, a strategy that is named after a preset would get a warning that it differs from it.
                strategy.name = Text::default();
                strategy.key = KeySource::None;
            }
        }
        copy
    }
}
