//! Reads the `rules` of a challenge file, and fills in their defaults. It refuses them if a field would be ignored, or
//! if the challenge could not be played.
//!
//! A file offers [moves](crate::challenge#terms) in one of two styles:
//!
//! ```text
//! { "tricks": ["lose", "crash"] }           The player may lose a message, and chooses when the agent crashes.
//! { "circumstances": ["agent-restarts"] }   The player may inject faults, and switch the restart on before the run.
//! ```

use serde::Deserialize;

use crate::challenge::game::LATENCY_MIN;
use crate::challenge::rules::{ChallengeRules, Exclusion, Goal};
use crate::challenge::trick::{BUTTONS_MAX, Trick, count_buttons};
use crate::challenge::{Challenge, Kind};
use crate::model::SimDuration;
use crate::model::circumstance::{Circumstance, WhatIfEntry};
use crate::model::json::{Error, Errors};
use crate::model::number::WholeNumber;
use crate::model::spec::RunSpec;

/// The most moves in one run. With a fourth, grading could take minutes.
const MOVES_MAX: u32 = 3;

/// The most entries in each list other than `tricks`. Grading tries every combination of circumstances and lifetimes.
const CHOICES_MAX: usize = 6;

/// The goal, and the player's moves. A move adds a fault or a circumstance, such as a restart, to the run.
#[derive(Default, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "Rules"))]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub(super) struct RulesFile {
    /// The outcome that solves a `break` challenge. By default, a duplicate or a false report of "completed" does.
    goal: Option<Goal>,
    /// The maximum number of moves in one run. By default, one more than the top-level field `faults`, up to 3.
    moves: Option<WholeNumber<1, MOVES_MAX>>,
    /// The moves that the player can make during the run, such as `lose` or `crash`. A file with `tricks` cannot have
    /// `circumstances`, `without` or `bestWithout`.
    tricks: Vec<Trick>,
    /// How long the agent is down after the trick `crash`. By default, two and a half times the latency.
    restart_after: Option<SimDuration>,
    /// The fewest tricks that win, which `challenge check` verifies. By default, a search finds this number each
    /// time that the challenge is opened.
    par: Option<WholeNumber<1, MOVES_MAX>>,
    /// The circumstances that the player can switch on before the run, such as `agent-restarts`. A `mend` challenge
    /// tests the player's fix with them.
    circumstances: Vec<WhatIfEntry>,
    /// The faults that a solution must not use. A `mend` challenge does not test the player's fix with them.
    #[serde(rename = "without")]
    forbidden_faults: Vec<Exclusion>,
    /// The faults that cost the best mark in a `break` challenge. A run that uses one still counts as a solution.
    #[serde(rename = "bestWithout")]
    discouraged_faults: Vec<Exclusion>,
    /// The choices that a `mend` challenge offers for a pinned key's lifetime: how long the key may be resent.
    key_lifetimes: Vec<SimDuration>,
}

impl RulesFile {
    pub(super) fn resolve(self, challenge: &Challenge, spec: &RunSpec) -> Result<ChallengeRules, Errors> {
        self.check_fields(challenge.kind)?;
        self.check_tricks(challenge.kind, spec)?;

        // `restart_after` becomes part of the offered restart, so the rules need no field for it.
        let offered_circumstances = self.offered_circumstances(challenge.kind, spec)?;
        let forbidden_faults = self.stated_or_implied_exclusions();
        let available_faults =
            if forbidden_faults.contains(&Exclusion::AllFaults) { 0 } else { challenge.faults.get() };
        let move_limit = self.move_limit(challenge, available_faults, offered_circumstances.len())?;

        let mut key_lifetimes = self.key_lifetimes;
        key_lifetimes.sort_unstable();
        key_lifetimes.dedup();

        Ok(ChallengeRules {
            goal: self.goal,
            move_limit,
            tricks: self.tricks,
            par: self.par.map(|par| par.get() as usize),
            offered_circumstances,
            forbidden_faults,
            discouraged_faults: self.discouraged_faults,
            key_lifetimes,
            // A file cannot state this rule. Only the older challenge `06-fix-without-keys` gets it.
            reference_fix_avoids_lookup_by_arguments: false,
        })
    }

    /// The circumstances that the player can add, from `circumstances` or from `tricks`.
    fn offered_circumstances(&self, kind: Kind, spec: &RunSpec) -> Result<Vec<Circumstance>, Error> {
        let mut offered = Vec::new();
        for (index, entry) in self.circumstances.iter().enumerate() {
            let checked = check_offer(entry.resolve(spec.base_scenario()), &offered, kind, spec);
            offered.push(checked.map_err(|message| Error::at_path(format!("circumstances[{index}]"), message))?);
        }
        for (index, trick) in self.tricks.iter().enumerate() {
            // A trick such as `crash` is played as a circumstance. A fault, such as `lose`, has none.
            let Some(circumstance) = trick.default_circumstance(spec.base_scenario(), self.restart_after) else {
                continue;
            };
            let checked = check_offer(circumstance, &offered, kind, spec);
            offered.push(checked.map_err(|message| Error::at_path(format!("tricks[{index}]"), message))?);
        }
        Ok(offered)
    }

    /// The faults that a solution must not use.
    ///
    /// A file with `tricks` states no forbidden faults, because its list already limits the player. But a list without
    /// any fault, such as `["crash"]`, implies `AllFaults`, so that the move limit and the grader leave no room for
    /// faults.
    fn stated_or_implied_exclusions(&self) -> Vec<Exclusion> {
        let lists_tricks_but_no_fault = !self.tricks.is_empty() && !self.tricks.iter().any(|trick| trick.is_fault());
        if lists_tricks_but_no_fault { vec![Exclusion::AllFaults] } else { self.forbidden_faults.clone() }
    }

    /// The most moves in one run: the number that the file asks for, limited to the available moves and `MOVES_MAX`.
    fn move_limit(
        &self,
        challenge: &Challenge,
        available_faults: u32,
        circumstance_count: usize,
    ) -> Result<u32, Error> {
        // Each circumstance can be added once.
        let available_moves = available_faults + u32::try_from(circumstance_count).unwrap_or(0);
        if available_moves == 0 {
            return Err(Error::at_path("without", "without faults, the player has no move; add rules.circumstances"));
        }

        // The default leaves room for one circumstance besides the faults.
        let requested = self.moves.map_or(challenge.faults.get() + 1, WholeNumber::get);
        Ok(requested.min(available_moves).min(MOVES_MAX))
    }

    /// Refuses a list that is too long, and a field that this kind of challenge would ignore.
    fn check_fields(&self, kind: Kind) -> Result<(), Error> {
        let lengths = [
            ("circumstances", self.circumstances.len()),
            ("keyLifetimes", self.key_lifetimes.len()),
            ("without", self.forbidden_faults.len()),
            ("bestWithout", self.discouraged_faults.len()),
        ];
        if let Some((path, length)) = lengths.into_iter().find(|(_, length)| *length > CHOICES_MAX) {
            return Err(Error::at_path(path, format!("found {length} entries, allowed: at most {CHOICES_MAX}")));
        }

        let misplaced = |path, needed| Error::at_path(path, format!("this rule only applies if kind is \"{needed}\""));
        if kind != Kind::Break && self.goal.is_some() {
            return Err(misplaced("goal", "break"));
        }
        if kind != Kind::Break && !self.discouraged_faults.is_empty() {
            return Err(misplaced("bestWithout", "break"));
        }
        if kind != Kind::Fix && !self.key_lifetimes.is_empty() {
            return Err(misplaced("keyLifetimes", "mend"));
        }
        Ok(())
    }

    /// Refuses a field that needs `tricks` or conflicts with it, and a list of tricks that cannot be played.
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

        if kind == Kind::Fix {
            return refuse("tricks", "this rule only applies if kind is \"break\" or \"read\"");
        }
        let replaced_by_tricks = [
            ("circumstances", self.circumstances.len()),
            ("without", self.forbidden_faults.len()),
            ("bestWithout", self.discouraged_faults.len()),
        ];
        if let Some((path, _)) = replaced_by_tricks.into_iter().find(|(_, length)| *length > 0) {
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
        // The screen offers the tricks in one row of buttons. `reword` is offered separately, so it does not count.
        let buttons = count_buttons(&self.tricks);
        if buttons > BUTTONS_MAX {
            return refuse(
                "tricks",
                &format!("found {buttons} tricks, allowed: at most {BUTTONS_MAX}, and \"reword\""),
            );
        }

        // The game stops each message halfway, so that the player can make a trick. Time passes in whole milliseconds,
        // so a message that takes 1 ms has no halfway point.
        let latency = spec.settings().network.latency;
        if latency < LATENCY_MIN {
            let message =
                format!("found a latency of {latency}, allowed: at least {LATENCY_MIN}, so that messages can stop");
            return refuse("tricks", &message);
        }
        Ok(())
    }
}

/// Checks that a circumstance can be offered together with the `earlier` ones, and returns the version to offer.
fn check_offer(
    entry: Circumstance,
    earlier: &[Circumstance],
    kind: Kind,
    spec: &RunSpec,
) -> Result<Circumstance, String> {
    let name = entry.kind().name();
    if earlier.iter().any(|other| other.kind() == entry.kind()) {
        return Err(format!("found {name} again, allowed: each circumstance once"));
    }

    // A circumstance in the scenario normally applies to every run, so the player cannot add it as a move. A `read`
    // challenge is different: its scenario is the run to reproduce, and the player has to add the circumstance.
    let in_scenario = spec.circumstances().iter().find(|given| given.kind() == entry.kind());
    if in_scenario.is_some() && kind != Kind::Read {
        return Err(format!("found {name}, which scenario.whatIf has too, allowed: in one of the two lists"));
    }

    // To reproduce a run with a restart at 3 s, the player needs that very restart. So prefer the scenario's version.
    let offered = in_scenario.cloned().unwrap_or(entry);

    // The player may combine circumstances, so they must be valid together.
    let combined = spec.edited(|scenario| {
        for circumstance in earlier {
            scenario.add_circumstance(circumstance.clone());
        }
        scenario.add_circumstance(offered.clone());
    });
    match combined.check() {
        Ok(()) => Ok(offered),
        Err(errors) => Err(errors.into_iter().map(|error| error.message).collect::<Vec<_>>().join("; ")),
    }
}
