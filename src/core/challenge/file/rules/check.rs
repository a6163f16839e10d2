//! Refuses the `rules` of a challenge file if a field would be ignored, or if the challenge could not be played.
//!
//! For example, `"goal": "duplicate"` suits a `break` challenge, in which the player causes harm. It is an error in a
//! `mend` challenge (fix the strategy) or a `read` challenge (reproduce a given run).

use super::RulesFile;
use crate::challenge::Kind;
use crate::challenge::buttons::{BUTTONS_MAX, count_buttons};
use crate::challenge::game::LATENCY_MIN;
use crate::challenge::trick::Trick;
use crate::model::json::Error;
use crate::model::spec::RunSpec;

/// The most entries in each list other than `tricks`. Grading tries every combination of circumstances and lifetimes.
const CHOICES_MAX: usize = 6;

impl RulesFile {
    /// Refuses a list that is too long, and a field that this kind of challenge would ignore.
    pub(super) fn check_fields(&self, kind: Kind) -> Result<(), Error> {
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
        if kind != Kind::Mend && !self.key_lifetimes.is_empty() {
            return Err(misplaced("keyLifetimes", "mend"));
        }
        Ok(())
    }

    /// Refuses a field that needs `tricks` or conflicts with it, and a list of tricks that cannot be played.
    pub(super) fn check_tricks(&self, kind: Kind, spec: &RunSpec) -> Result<(), Error> {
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
