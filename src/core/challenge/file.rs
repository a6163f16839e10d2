//! Reads a challenge file, such as `assets/challenges/01-naive-retry.json`, into a [`Challenge`].
//!
//! The file's `scenario` describes a run. Its `rules` say what the player may add to the run. They can
//! [offer](crate::challenge#terms) faults and circumstances.
//!
//! If the challenge's kind is `read`, the scenario is also the *solution*: the player sees its result, and has to find
//! the cause. Such a scenario needs at least one fault or offered circumstance, and no more faults than the player may
//! inject. The scenario of any other kind needs no fault.

mod rules;

use std::sync::Arc;

use serde::Deserialize;

use super::rules::ChallengeRules;
use super::{Challenge, Kind};
use crate::model::by_name::present;
use crate::model::json::{self, Errors};
use crate::model::number::WholeNumber;
use crate::model::spec::file::SpecFile;
use crate::model::{Task, Text};
use rules::RulesFile;

/// An exercise: break a strategy, fix one, or reproduce an incident.
#[derive(Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "Challenge"))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct ChallengeFile {
    /// The title. Progress is saved under it.
    name: Text,
    /// The kind of exercise.
    kind: Kind,
    /// The instructions, in one or two sentences.
    ask: Text,
    /// The maximum number of faults.
    #[serde(default = "default_faults")]
    faults: WholeNumber<1, 3>,
    /// Hints, shown one at a time.
    #[serde(default)]
    hints: Vec<Text>,
    /// Facts about the agent and the service, which are shown beside the code.
    #[serde(default)]
    #[cfg_attr(feature = "schema", schemars(skip_serializing_if = "Vec::is_empty"))]
    notes: Vec<Text>,
    /// One sentence that is shown after a win.
    #[serde(default, deserialize_with = "present")]
    #[cfg_attr(feature = "schema", schemars(with = "Text", skip_serializing_if = "Option::is_none"))]
    moral: Option<Text>,
    /// The goal, and the player's moves.
    #[serde(default, deserialize_with = "present")]
    #[cfg_attr(feature = "schema", schemars(with = "RulesFile"))]
    rules: Option<RulesFile>,
    /// The starting scenario. In a `read` challenge, its fault is the solution.
    #[cfg_attr(feature = "schema", schemars(with = "crate::model::Scenario"))]
    scenario: SpecFile,
}

const fn default_faults() -> WholeNumber<1, 3> {
    WholeNumber::new(2)
}

impl Challenge {
    /// Parses and validates a challenge file.
    pub fn from_json(text: &str) -> Result<Self, Errors> {
        json::Document::parse_authored(text)?.convert(ChallengeFile::resolve)
    }

    /// The JSON Schema of a challenge file. A test writes it to `assets`.
    #[cfg(feature = "schema")]
    pub fn schema() -> schemars::Schema {
        crate::model::spec::schema::schema_of_file::<ChallengeFile>()
    }
}

impl ChallengeFile {
    /// The challenge with the default rules, and the result of validating its scenario.
    pub(super) fn with_default_rules(&self) -> (Challenge, Result<(), Errors>) {
        let (spec, scenario_validity) = self.scenario.resolve(&Task::default());
        let challenge = Challenge {
            name: self.name.clone(),
            kind: self.kind,
            ask: self.ask.clone(),
            faults: self.faults,
            hints: self.hints.clone(),
            spec,
            rules: ChallengeRules { move_limit: self.faults.get(), ..ChallengeRules::default() },
            notes: self.notes.clone(),
            moral: self.moral.clone(),
            monitor: Arc::default(),
        };
        (challenge, scenario_validity)
    }

    /// Validates the file, and fills in the defaults.
    fn resolve(self) -> Result<Challenge, Errors> {
        // An error in `name` or `ask` is reported before those of the scenario.
        let (challenge, scenario_validity) = self.with_default_rules();
        challenge.check_texts()?;
        scenario_validity.map_err(|errors| errors.under("scenario"))?;

        // A file in the format of earlier releases has no rules, circumstances, or pinned or hashed keys.
        // `with_earlier_rules` recognises the challenges that were shipped in that format, and adds their rules. For
        // example, it forbids copied requests in `02-verify-then-retry`.
        let spec = &challenge.spec;
        let fits_earlier_format = self.rules.is_none() && spec.is_bare_scenario();
        if fits_earlier_format {
            let circumstances_to_find = 0;
            challenge.check_solution_if_kind_is_read(circumstances_to_find)?;
            return Ok(challenge.with_earlier_rules());
        }

        let rules = self.rules.unwrap_or_default().resolve(&challenge, spec).map_err(|errors| errors.under("rules"))?;
        let circumstances_to_find = spec.circumstances().iter().filter(|in_scenario| rules.offers(in_scenario)).count();
        challenge.check_solution_if_kind_is_read(circumstances_to_find)?;

        // `pinned-intent-key` has no record, but a rewording needs one. If the player may add a rewording, add the
        // record now. Adding it in the middle of a game would change events that the player has already seen.
        let spec = spec.with_record_if_needed_by(&rules.offered_circumstances);
        Ok(Challenge { spec, rules, ..challenge })
    }
}
