//! The errors and warnings of a `RunSpec`: a scenario plus its circumstances and its pinned or hashed keys.
//! `parts.plain` is the scenario as its file states it, and `settings()` has the circumstances applied.

use super::file::short_strategy_json;
use super::{KeySource, Parts, Pin, RunSpec};
use crate::model::circumstance::{Circumstance, Rewording};
use crate::model::json::{Error, Errors, one_of, quote};
use crate::model::scenario::agent_path;
use crate::model::text::capital;
use crate::model::{Scenario, Text};

const NO_RECORD_TO_RESOLVE: &str =
    "The circumstance person-decides has no effect: only the key \"pinned\" has a record for a person to resolve.";

impl RunSpec {
    /// Rejects contradictory settings and exceeded limits. The paths are those of a file.
    pub fn check(&self) -> Result<(), Errors> {
        let Some(parts) = self.parts() else { return self.settings().check() };
        // `expect` may list agents that a circumstance adds, so it is checked only below, with the settings.
        Scenario { expect: None, ..parts.plain.clone() }.check()?;

        let mut errors = parts.circumstance_errors();
        errors.extend(parts.material_errors(self.settings()));
        if !errors.is_empty() {
            return Err(errors.into());
        }

        // A file with one agent and `second-worker` may expect one outcome or two. The scenario's check would insist on
        // two, so it does not get to see the shorter list.
        let mut settings = Scenario::clone(self.settings());
        let lengths = 1 + parts.plain.others.len()..=settings.others.len();
        if let Some(expect) = settings.expect.as_mut().filter(|expect| lengths.contains(&expect.agents.len())) {
            expect.agents.clear();
        }
        settings.check()
    }

    /// One sentence for each setting that is valid but probably a mistake, and for each circumstance that is left out.
    pub fn warnings(&self) -> Vec<String> {
        let Some(parts) = self.parts() else { return self.settings().warnings() };
        let mut stated = parts.clone();
        if !stated.plain.contract.stores_keys() {
            // A pinned key with a lifetime of zero is never sent to such a service, so no warning may say that it is.
            // The name goes too, or the changed strategy could get a warning for differing from its preset.
            stated.change_policies(|strategy, key| {
                if key.pin().is_some_and(Pin::sends_once) {
                    *key = KeySource::None;
                    strategy.name = Text::default();
                }
            });
        }

        let mut warnings = stated.plain.warnings();
        warnings.extend(self.setup().left_out.iter().map(|clause| capital(clause) + "."));
        if self.person_waits().is_some() && !self.participants().has_person() {
            warnings.push(NO_RECORD_TO_RESOLVE.to_owned());
        }
        warnings
    }
}

impl Parts {
    fn circumstance_errors(&self) -> Vec<Error> {
        let mut errors = Vec::new();
        for (index, circumstance) in self.circumstances.iter().enumerate() {
            let kind = circumstance.kind();
            let error =
                |problem: &str| Error::at_path(format!("whatIf[{index}]"), format!("found {} {problem}", kind.name()));

            if self.circumstances[..index].iter().any(|earlier| earlier.kind() == kind) {
                errors.push(error("again, allowed: each circumstance once"));
            } else if let Circumstance::Rewording(rewording) = circumstance
                && let Some(problem) = self.problem_with_rewording(rewording)
            {
                errors.push(error(&problem));
            }
        }
        errors
    }

    /// The end of the sentence "found model-rewords …".
    fn problem_with_rewording(&self, rewording: &Rewording) -> Option<String> {
        if rewording.retry().is_empty() {
            return Some("without new words, allowed: at least one argument in retry".to_owned());
        }
        if let Some(error) = self.plain.tasks().into_iter().find_map(|task| rewording.check(&task.args).err()) {
            return Some(format!("with an invalid argument: {error}"));
        }
        let is_decided = |agent: usize| self.key_of(agent).decides_rewording(self.strategy_of(agent));
        let undecided = (0..=self.plain.others.len()).find(|agent| !is_decided(*agent))?;
        let strategy = self.strategy_of(undecided);
        Some(format!(
            "with the key per-intent of the strategy {}, which does not say what becomes of new words; allowed: a \
             strategy with the key \"pinned\" or \"hashed\". To pin its key, write \"strategy\": {}",
            quote(&strategy.name),
            short_strategy_json(strategy, Pin::for_run(self)),
        ))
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
        for agent in self.owners() {
            let Some(Pin { material: Some(material), .. }) = self.key_of(agent).pin() else { continue };
            let Some(unknown) = material.iter().find(|name| names.binary_search(&name.as_str()).is_err()) else {
                continue;
            };

            let listed: Vec<String> = names.iter().take(NAMES_LISTED).map(|name| quote(name)).collect();
            let listed = one_of(&listed.iter().map(String::as_str).collect::<Vec<_>>());
            let example = if names.is_empty() { String::new() } else { format!(", such as {listed}") };
            let message = format!("found {}, allowed: the name of an argument of the task{example}", quote(unknown));
            errors.push(Error::at_path(agent_path(agent, "strategy.material"), message));
        }
        errors
    }
}

/// The most names of arguments in an error.
const NAMES_LISTED: usize = 8;
