//! Reads a challenge file, such as `assets/challenges/01-naive-retry.json`, into a [`ChallengeSpec`].
//!
//! The file's `scenario` describes a run. Its `rules` say what the player may add to the run. They can
//! [offer](crate::challenge#terms) faults and circumstances.
//!
//! If the challenge's kind is `read`, the scenario is also the *solution*: the player sees its result, and has to find
//! the cause. Such a scenario needs at least one fault or offered circumstance, and no more faults than the player may
//! inject. The scenario of any other kind needs no fault.

mod rules;

use serde::Deserialize;

use super::spec::ChallengeSpec;
use super::{Challenge, Kind, default_faults};
use crate::model::by_name::present;
use crate::model::json::{self, Errors};
use crate::model::number::WholeNumber;
use crate::model::spec::file::SpecFile;
use crate::model::{Task, Text};
use rules::RulesFile;

/// A challenge as its file states it. The older type [`Challenge`] has the same fields, except for `notes`, `moral`
/// and `rules`.
///
/// A field that is read with `present` may be omitted, but must not be `null`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct ChallengeFile {
    name: Text,
    kind: Kind,
    /// The instructions that the player reads.
    ask: Text,
    /// The most faults in one run.
    #[serde(default = "default_faults")]
    faults: WholeNumber<1, 3>,
    #[serde(default)]
    hints: Vec<Text>,
    // Facts about the agent and the service, which are shown beside the agent's code.
    #[serde(default)]
    notes: Vec<Text>,
    // One sentence that is shown after a win.
    #[serde(default, deserialize_with = "present")]
    moral: Option<Text>,
    #[serde(default, deserialize_with = "present")]
    rules: Option<RulesFile>,
    scenario: SpecFile,
}

impl ChallengeSpec {
    /// Parses and validates a challenge file.
    pub fn from_json(text: &str) -> Result<Self, Errors> {
        json::Document::parse_authored(text)?.convert(ChallengeFile::resolve)
    }

    /// The JSON Schema of a challenge file. A test writes it to `assets`.
    #[cfg(feature = "schema")]
    pub fn schema() -> schemars::Schema {
        let mut generator = schemars::SchemaGenerator::default();
        let mut rules = generator.subschema_for::<RulesFile>().to_value();
        rules["description"] = "The goal, and the player's moves.".into();
        let mut notes = generator.subschema_for::<Vec<Text>>().to_value();
        notes["description"] = "Facts about the agent and the service, which are shown beside the code.".into();
        let mut moral = generator.subschema_for::<Text>().to_value();
        moral["description"] = "One sentence that is shown after a win.".into();

        // Start from the schema of `Challenge`, and add the three fields that it lacks.
        let mut schema = crate::model::spec::schema::schema_with::<Challenge>(generator);
        schema["properties"]["rules"] = rules;
        schema["properties"]["notes"] = notes;
        schema["properties"]["moral"] = moral;
        crate::model::spec::schema::for_editors(schema)
    }
}

impl ChallengeFile {
    /// Validates the file, and fills in the defaults.
    fn resolve(self) -> Result<ChallengeSpec, Errors> {
        let Self { name, kind, ask, faults, hints, notes, moral, rules, scenario } = self;

        // `scenario.resolve` returns a spec even if the scenario is invalid. The scenario's errors are held back, so
        // that an error in `name` or `ask` is reported first.
        let (spec, scenario_validity) = scenario.resolve(&Task::default());
        let challenge = Challenge { name, kind, ask, faults, hints, scenario: spec.to_scenario() };
        challenge.check_texts()?;
        scenario_validity.map_err(|errors| errors.under("scenario"))?;

        // A file in the format of earlier releases has no rules, circumstances, or pinned or hashed keys.
        // `from_challenge` recognises the challenges that were shipped in that format, and adds their rules. For
        // example, it forbids copied requests in `02-verify-then-retry`.
        let fits_earlier_format = rules.is_none() && spec.is_bare_scenario();
        if fits_earlier_format {
            let circumstances_to_find = 0;
            challenge.check_solution_if_kind_is_read(circumstances_to_find)?;
            return Ok(ChallengeSpec { notes, moral, ..ChallengeSpec::from_challenge(challenge) });
        }

        let rules = rules.unwrap_or_default().resolve(&challenge, &spec).map_err(|errors| errors.under("rules"))?;
        let circumstances_to_find = spec.circumstances().iter().filter(|in_scenario| rules.offers(in_scenario)).count();
        challenge.check_solution_if_kind_is_read(circumstances_to_find)?;

        // `pinned-intent-key` has no record, but a rewording needs one. If the player may add a rewording, add the
        // record now. Adding it in the middle of a game would change events that the player has already seen.
        let spec = spec.with_record_if_needed_by(&rules.offered_circumstances);
        Ok(ChallengeSpec { notes, moral, ..ChallengeSpec::new(challenge, spec, rules) })
    }
}
