//! The errors and warnings of a run spec, beyond those of its scenario.

use super::{Parts, RunSpec};
use crate::model::circumstance::{Circumstance, Rewording};
use crate::model::json::{Error, Errors, one_of, quote};
use crate::model::strategy::KeyPolicy;
use crate::model::{Scenario, Text};

impl RunSpec {
    /// Rejects contradictory settings and exceeded limits. The paths are those of a file.
    pub fn check(&self) -> Result<(), Errors> {
        let Some(parts) = self.parts() else { return self.nearest().check() };
        // The expectation is about the run in its circumstances, which can add agents.
        Scenario { expect: None, ..parts.plain.clone() }.check()?;

        let mut errors = parts.circumstance_errors(self.nearest());
        errors.extend(parts.material_errors(self.nearest()));
        if errors.is_empty() { self.nearest().check() } else { Err(errors.into()) }
    }

    /// One sentence for each setting that is valid but probably a mistake. A circumstance is never one.
    pub fn warnings(&self) -> Vec<String> {
        let Some(parts) = self.parts() else { return self.nearest().warnings() };
        let mut stated = parts.clone();
        if !stated.plain.contract.stores_keys() {
            // A harness that knows of this sends no key.
            for (strategy, _) in stated.policies_mut().filter(|(_, key)| key.pin().is_some_and(super::Pin::sends_once))
            {
                strategy.key = KeyPolicy::None;
                strategy.name = Text::default();
            }
        }
        stated.plain.warnings()
    }
}

impl Parts {
    fn circumstance_errors(&self, nearest: &Scenario) -> Vec<Error> {
        let problems = self.circumstances.iter().enumerate().filter_map(|(index, circumstance)| {
            let is_repeated = self.circumstances[..index].iter().any(|earlier| earlier.kind() == circumstance.kind());
            let problem = if is_repeated {
                "again, allowed: each circumstance once".to_owned()
            } else {
                self.problem_with(circumstance, nearest)?
            };
            Some(Error::at_path(format!("whatIf[{index}]"), format!("found {} {problem}", circumstance.kind().name())))
        });
        problems.collect()
    }

    /// The end of the sentence "found model-rewords …".
    fn problem_with(&self, circumstance: &Circumstance, nearest: &Scenario) -> Option<String> {
        match circumstance {
            Circumstance::SecondWorker(_) | Circumstance::SecondOperation(_) => {
                let has_too_many = nearest.others.len() >= Scenario::AGENTS_MAX;
                has_too_many.then(|| format!("beside too many others, allowed: {} agents in all", Scenario::AGENTS_MAX))
            }
            Circumstance::Rewording(rewording) => self.problem_with_rewording(rewording),
            Circumstance::LongerTimeout(_)
            | Circumstance::NoRetry
            | Circumstance::IgnoredKeys
            | Circumstance::KeyExpiry(_)
            | Circumstance::SlowService(_)
            | Circumstance::Restart { .. }
            | Circumstance::TurnRepeats(_)
            | Circumstance::ErrorAfterEffect
            | Circumstance::Rejected
            | Circumstance::NoResponses => None,
        }
    }

    fn problem_with_rewording(&self, rewording: &Rewording) -> Option<String> {
        if rewording.retry().is_empty() {
            return Some("without new words, allowed: at least one argument in retry".to_owned());
        }
        if let Some(error) = self.plain.tasks().into_iter().find_map(|task| rewording.check(&task.args).err()) {
            return Some(format!("with an invalid argument: {error}"));
        }
        let is_decided = |agent: usize| self.key_of(agent).decides_rewording(self.strategy_of(agent));
        let undecided = (0..=self.plain.others.len()).find(|agent| !is_decided(*agent))?;
        Some(format!(
            "with the key per-intent of the strategy {}, which does not say what becomes of new words; allowed: a \
             strategy with the key \"pinned\" or \"hashed\"",
            quote(&self.strategy_of(undecided).name)
        ))
    }

    /// A misspelt name would let a changed amount pass for a retry, so `once` refuses it too.
    fn material_errors(&self, nearest: &Scenario) -> Vec<Error> {
        let tasks = nearest.tasks();
        let mut names: Vec<&str> = tasks.iter().flat_map(|task| task.args.names()).collect();
        names.sort_unstable();
        names.dedup();

        let own_strategies =
            (0..=self.plain.others.len()).filter(|agent| *agent == 0 || self.own_index(*agent).is_some());
        let errors = own_strategies.filter_map(|agent| {
            let material = self.key_of(agent).pin()?.material.as_ref()?;
            let unknown = material.iter().find(|name| names.binary_search(&name.as_str()).is_err())?;
            let place = agent.checked_sub(1).map_or_else(String::new, |index| format!("others[{index}]."));
            let listed: Vec<String> = names.iter().take(NAMES_LISTED).map(|name| quote(name)).collect();
            let listed = one_of(&listed.iter().map(String::as_str).collect::<Vec<_>>());
            let example = if names.is_empty() { String::new() } else { format!(", such as {listed}") };
            let message = format!("found {}, allowed: the name of an argument of the task{example}", quote(unknown));
            Some(Error::at_path(format!("{place}strategy.material"), message))
        });
        errors.collect()
    }
}

/// The most names of arguments in an error.
const NAMES_LISTED: usize = 8;
