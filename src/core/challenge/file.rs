//! The format of a challenge file, which adds `rules` and a full scenario file to that of the public [`Challenge`].

use serde::Deserialize;

use super::rules::{ChallengeRules, Exclusion, Goal, LATENCY_MIN, TRICKS_MAX};
use super::spec::ChallengeSpec;
use super::trick::Trick;
use super::{Challenge, Kind, default_faults};
use crate::model::by_name::present;
use crate::model::circumstance::{Circumstance, WhatIfEntry};
use crate::model::json::{self, Error, Errors};
use crate::model::number::WholeNumber;
use crate::model::spec::RunSpec;
use crate::model::spec::file::SpecFile;
use crate::model::{SimDuration, Task, Text};

/// The most circumstances, and the most key lifetimes. Grading tries all their combinations.
const CHOICES_MAX: usize = 6;
/// The most moves in one run. With a fourth, grading could take minutes.
const MOVES_MAX: u32 = 3;

/// Mirrors [`Challenge`].
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct ChallengeFile {
    name: Text,
    kind: Kind,
    ask: Text,
    #[serde(default = "default_faults")]
    faults: WholeNumber<1, 3>,
    #[serde(default)]
    hints: Vec<Text>,
    #[serde(default)]
    notes: Vec<Text>,
    #[serde(default, deserialize_with = "present")]
    moral: Option<Text>,
    #[serde(default, deserialize_with = "present")]
    rules: Option<RulesFile>,
    scenario: SpecFile,
}

/// The goal, and the moves that the player has. A move is a fault or a circumstance.
#[derive(Default, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "Rules"))]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct RulesFile {
    /// The harm that solves a `break` challenge. By default, either one does.
    goal: Option<Goal>,
    /// The most faults and circumstances in one run. By default, one more than `faults`, up to 3.
    moves: Option<WholeNumber<1, MOVES_MAX>>,
    /// The tricks that the player can make at any stop. They replace `circumstances`, `without` and `bestWithout`.
    tricks: Vec<Trick>,
    /// How long the agent is down after the trick `crash`. By default, two and a half times the latency.
    restart_after: Option<SimDuration>,
    /// The fewest tricks that win, which `challenge check` verifies. By default, it is searched for at every start.
    par: Option<WholeNumber<1, MOVES_MAX>>,
    /// The circumstances that the player can choose, or with which a fix is tested.
    circumstances: Vec<WhatIfEntry>,
    /// The faults that do not count, and with which a fix is not tested.
    without: Vec<Exclusion>,
    /// The faults that solve a `break` challenge, but not for the best mark.
    best_without: Vec<Exclusion>,
    /// The lifetimes that a `mend` challenge offers for a pinned key.
    key_lifetimes: Vec<SimDuration>,
}

impl ChallengeSpec {
    /// Parses and validates a challenge file.
    pub fn from_json(text: &str) -> Result<Self, Errors> {
        json::converted(text, ChallengeFile::resolve)
    }

    /// The JSON Schema of a challenge file. A test writes it to `assets`.
    #[cfg(feature = "schema")]
    pub fn schema() -> schemars::Schema {
        let mut generator = schemars::SchemaGenerator::default();
        let rules = generator.subschema_for::<RulesFile>();
        let mut notes = generator.subschema_for::<Vec<Text>>().to_value();
        notes["description"] = "Facts about the agent and the service, which are shown beside the code.".into();
        let mut moral = generator.subschema_for::<Text>().to_value();
        moral["description"] = "One sentence that is shown after a win.".into();
        let mut schema = crate::model::spec::schema::schema_with::<Challenge>(generator).to_value();
        schema["properties"]["rules"] = rules.to_value();
        schema["properties"]["notes"] = notes;
        schema["properties"]["moral"] = moral;
        schema.try_into().expect("an object")
    }
}

impl ChallengeFile {
    fn resolve(self) -> Result<ChallengeSpec, Errors> {
        let Self { name, kind, ask, faults, hints, notes, moral, rules, scenario } = self;
        let (spec, checked) = scenario.resolve(&Task::default());
        let challenge = Challenge { name, kind, ask, faults, hints, scenario: spec.to_scenario() };
        challenge.check_texts()?;
        checked.map_err(|errors| errors.under("scenario"))?;

        // Without rules, circumstances, or a pinned or hashed key, this may be a file of an earlier release.
        if rules.is_none() && spec.is_plain() {
            let circumstances = 0;
            challenge.check_solution(circumstances)?;
            return Ok(ChallengeSpec { notes, moral, ..ChallengeSpec::of(challenge) });
        }
        let rules = rules.unwrap_or_default().resolve(&challenge, &spec).map_err(|errors| errors.under("rules"))?;
        challenge.check_solution(rules.chosen_in(&spec).count())?;

        // Adding a rewording turns `pinned-intent-key` into a pinned key with a record. In the middle of a game, that
        // would change what the player has already seen. So add every offered circumstance now, and remove them again:
        // the record stays.
        let with_every_move = spec.with(|parts| parts.circumstances.extend(rules.circumstances.iter().cloned()));
        let spec = with_every_move.with(|parts| parts.circumstances = spec.circumstances().to_vec());
        Ok(ChallengeSpec { notes, moral, ..ChallengeSpec::new(challenge, spec, rules) })
    }
}

impl RulesFile {
    fn resolve(self, challenge: &Challenge, spec: &RunSpec) -> Result<ChallengeRules, Errors> {
        self.check_fields(challenge.kind)?;
        self.check_tricks(challenge.kind, spec)?;

        let mut circumstances: Vec<Circumstance> = Vec::new();
        for (index, entry) in self.circumstances.iter().enumerate() {
            let offered = offered(entry.resolve(spec.plain()), &circumstances, challenge.kind, spec);
            circumstances.push(offered.map_err(|message| Error::at_path(format!("circumstances[{index}]"), message))?);
        }
        for (index, trick) in self.tricks.iter().enumerate() {
            // A trick such as `crash` is played as a circumstance. A fault, such as `lose`, has none.
            let Some(usual) = trick.usual(spec.plain(), self.restart_after) else { continue };
            let offered = offered(usual, &circumstances, challenge.kind, spec);
            circumstances.push(offered.map_err(|message| Error::at_path(format!("tricks[{index}]"), message))?);
        }

        let Self { goal, moves, tricks, par, mut without, best_without, mut key_lifetimes, .. } = self;
        if !tricks.is_empty() && !tricks.iter().any(|trick| trick.is_fault()) {
            without.push(Exclusion::Faults);
        }
        let par = par.map(|par| par.get() as usize);
        key_lifetimes.sort_unstable();
        key_lifetimes.dedup();
        let mut rules = ChallengeRules {
            goal,
            tricks,
            par,
            circumstances,
            without,
            best_without,
            key_lifetimes,
            ..ChallengeRules::default()
        };

        let faults = if rules.allows_faults() { challenge.faults.get() } else { 0 };
        let available = faults + u32::try_from(rules.circumstances.len()).unwrap_or(0);
        if available == 0 {
            let message = "without faults, the player has no move; add rules.circumstances";
            return Err(Error::at_path("without", message).into());
        }
        rules.moves = moves.map_or(challenge.faults.get() + 1, WholeNumber::get).min(available).min(MOVES_MAX);
        Ok(rules)
    }

    /// Refuses tricks that cannot be played, and a field that does not go with them or without them.
    fn check_tricks(&self, kind: Kind, spec: &RunSpec) -> Result<(), Error> {
        let refuse = |path: &str, message: &str| Err(Error::at_path(path.to_owned(), message.to_owned()));
        if self.restart_after.is_some() && !self.tricks.contains(&Trick::Crash) {
            return refuse("restartAfter", "this rule only applies if rules.tricks has \"crash\"");
        }
        if self.tricks.is_empty() {
            if self.par.is_some() {
                return refuse("par", "this rule only applies beside rules.tricks");
            }
            return Ok(());
        }

        if kind == Kind::Mend {
            return refuse("tricks", "this rule only applies if kind is \"break\" or \"read\"");
        }
        let replaced = [
            ("circumstances", self.circumstances.len()),
            ("without", self.without.len()),
            ("bestWithout", self.best_without.len()),
        ];
        if let Some((path, _)) = replaced.into_iter().find(|(_, length)| *length > 0) {
            return refuse(
                path,
                "this rule does not apply beside rules.tricks, which lists all that the player can do",
            );
        }

        for (index, trick) in self.tricks.iter().enumerate() {
            if self.tricks[..index].contains(trick) {
                return refuse(&format!("tricks[{index}]"), "found this trick again, allowed: each trick once");
            }
        }
        let buttons = ChallengeRules { tricks: self.tricks.clone(), ..ChallengeRules::default() }.trick_buttons();
        if buttons > TRICKS_MAX {
            return refuse("tricks", &format!("found {buttons} tricks, allowed: at most {TRICKS_MAX}, and \"reword\""));
        }

        let latency = spec.settings().network.latency;
        if latency < LATENCY_MIN {
            let message =
                format!("found a latency of {latency}, allowed: at least {LATENCY_MIN}, so that messages can stop");
            return refuse("tricks", &message);
        }
        Ok(())
    }

    /// Refuses a list that is too long, and a field that this kind of challenge would ignore.
    fn check_fields(&self, kind: Kind) -> Result<(), Error> {
        let lengths = [
            ("circumstances", self.circumstances.len()),
            ("keyLifetimes", self.key_lifetimes.len()),
            ("without", self.without.len()),
            ("bestWithout", self.best_without.len()),
        ];
        if let Some((path, length)) = lengths.into_iter().find(|(_, length)| *length > CHOICES_MAX) {
            return Err(Error::at_path(path, format!("found {length} entries, allowed: at most {CHOICES_MAX}")));
        }

        let misplaced = |path, needed| Error::at_path(path, format!("this rule only applies if kind is \"{needed}\""));
        if kind != Kind::Break && self.goal.is_some() {
            return Err(misplaced("goal", "break"));
        }
        if kind != Kind::Break && !self.best_without.is_empty() {
            return Err(misplaced("bestWithout", "break"));
        }
        if kind != Kind::Mend && !self.key_lifetimes.is_empty() {
            return Err(misplaced("keyLifetimes", "mend"));
        }
        Ok(())
    }
}

/// Checks that a circumstance can be a move beside the `earlier` ones.
///
/// The scenario of a `read` challenge holds its solution, so it may have this circumstance. Its times then apply.
fn offered(entry: Circumstance, earlier: &[Circumstance], kind: Kind, spec: &RunSpec) -> Result<Circumstance, String> {
    let name = entry.kind().name();
    if earlier.iter().any(|other| other.kind() == entry.kind()) {
        return Err(format!("found {name} again, allowed: each circumstance once"));
    }
    let in_scenario = spec.circumstances().iter().find(|own| own.kind() == entry.kind());
    if in_scenario.is_some() && kind != Kind::Read {
        return Err(format!("found {name}, which scenario.whatIf has too, allowed: in one of the two lists"));
    }

    let offered = in_scenario.cloned().unwrap_or(entry);
    let with_all = spec.with(|parts| earlier.iter().chain([&offered]).for_each(|one| parts.add(one.clone())));
    match with_all.check() {
        Ok(()) => Ok(offered),
        Err(errors) => Err(errors.into_iter().map(|error| error.message).collect::<Vec<_>>().join("; ")),
    }
}
