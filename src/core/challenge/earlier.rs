//! The reader of challenges that have no `rules`.
//!
//! Version 0.1.1 shipped 17 files whose rules were in the program. So that they are graded as before, this module
//! recognises them by their name, limit and scenario. No other module does that.

use std::sync::LazyLock;

use super::rules::{ChallengeRules, Exclusion};
use super::spec::ChallengeSpec;
use super::{Challenge, Kind};
use crate::lesson::retelling::retell;
use crate::model::Task;
use crate::model::circumstance::CircumstanceKind;
use crate::model::gallery::files;
use crate::model::spec::RunSpec;

const FILES: [(&str, &str); 17] = files! { "earlier-challenges":
    "01-naive-retry" "02-verify-then-retry" "03-new-key-each-time" "04-hashed-key"
    "05-fix-a-rewording" "06-fix-without-keys" "07-after-the-report" "08-one-key"
    "09-fix-naive-retry" "10-one-success" "11-crash" "12-stale-reads"
    "13-key-expiry" "14-hidden-retries" "15-no-retries" "16-two-agents"
    "17-survive-two-faults"
};

pub(super) static ALL: LazyLock<Vec<Challenge>> =
    LazyLock::new(|| FILES.iter().map(|(_, text)| Challenge::from_json(text).expect("a shipped challenge")).collect());

impl ChallengeSpec {
    /// A challenge that states no `rules`. It has the default rules, unless it is one of the 17.
    pub fn of(challenge: Challenge) -> Self {
        let mut spec = RunSpec::of(challenge.scenario.clone());
        let mut rules = ChallengeRules { moves: challenge.faults.get(), ..ChallengeRules::default() };
        let Some(number) = number_of(&challenge) else { return Self::new(challenge, spec, rules) };

        let rewording = CircumstanceKind::Rewording.usual(&challenge.scenario);
        let late_or_copied = vec![Exclusion::LateRequests, Exclusion::Copies];
        // These are the numbers in `FILES`: 1 is `01-naive-retry`. Faults in `without` do not count as a solution, and
        // those in `best_without` do not earn the best mark.
        match number {
            1 => rules.best_without = late_or_copied,
            2 => rules.without = vec![Exclusion::Copies],
            3 | 16 => rules.without = late_or_copied,
            4 => rules = ChallengeRules { moves: 2, circumstances: vec![rewording.clone()], ..rules },
            6 => rules = ChallengeRules { without: vec![Exclusion::Copies], best_has_no_lookup: true, ..rules },
            _ => {}
        }
        // A fix must also survive a reworded retry. The key `per-intent` does not say whether new words change it, so
        // it becomes a pinned key with a record.
        if challenge.kind == Kind::Mend {
            spec = spec.with(|parts| parts.add(rewording));
            if !spec.key().decides_rewording(&challenge.scenario.strategy) {
                spec = spec.with_record();
            }
        }
        Self::new(challenge, spec, rules)
    }
}

/// The number of the challenge among the 17, whatever its task, instructions and hints.
fn number_of(challenge: &Challenge) -> Option<usize> {
    let is_same = |known: &Challenge| {
        if known.scenario.strategy != challenge.scenario.strategy {
            return false;
        }
        let known = about(known.clone(), &challenge.scenario.task);
        Challenge { ask: challenge.ask.clone(), hints: challenge.hints.clone(), ..known } == *challenge
    };
    ALL.iter().position(is_same).map(|index| index + 1)
}

/// The challenge with `task` in its scenario and its texts. The default task changes nothing.
fn about(mut challenge: Challenge, task: &Task) -> Challenge {
    if *task != challenge.scenario.task && *task != Task::default() {
        challenge.scenario.task = task.clone();
        retell(challenge.texts_mut(), task.effect());
    }
    challenge
}
