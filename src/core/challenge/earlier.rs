//! Gives rules to a challenge whose file has no `rules` field.
//!
//! Most such files get the defaults. But version 0.1.1 shipped 17 files whose rules were in the program. For example, a
//! copied request did not solve `02-verify-then-retry`. So that a user's copy of such a file is graded as before, this
//! module recognises it by its name, kind, fault limit and scenario.

use std::sync::LazyLock;

use super::exclusion::Exclusion;
use super::rules::ChallengeRules;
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
        let mut spec = RunSpec::from_scenario(challenge.scenario.clone());
        let mut rules = ChallengeRules { move_limit: challenge.faults.get(), ..ChallengeRules::default() };
        let Some(file_name) = shipped_file_name(&challenge) else { return Self::new(challenge, spec, rules) };

        let rewording = CircumstanceKind::Rewording.with_default_options(&challenge.scenario);
        let late_or_copied = vec![Exclusion::LateRequests, Exclusion::Copies];
        // Faults in `without` do not count as a solution, and those in `discouraged_faults` do not earn the best mark.
        match file_name {
            "01-naive-retry" => rules.discouraged_faults = late_or_copied,
            "02-verify-then-retry" => rules.without = vec![Exclusion::Copies],
            "03-new-key-each-time" | "16-two-agents" => rules.without = late_or_copied,
            "04-hashed-key" => {
                rules.move_limit = 2;
                rules.circumstances = vec![rewording.clone()];
            }
            "06-fix-without-keys" => {
                rules.without = vec![Exclusion::Copies];
                rules.best_has_no_lookup = true;
            }
            _ => {}
        }

        // In each of the 17 that asks for a fix, that fix must also survive a reworded retry.
        if challenge.kind == Kind::Mend {
            spec = spec.with(|parts| parts.add(rewording));
            // The old key `per-intent` does not say whether a reworded retry keeps the key. Treat it as pinned.
            if !spec.key().defines_reworded_retry(&challenge.scenario.strategy) {
                spec = spec.with_intent_key_pinned();
            }
        }
        Self::new(challenge, spec, rules)
    }
}

/// The name in [`FILES`] of the file that this challenge is a copy of, if any.
fn shipped_file_name(challenge: &Challenge) -> Option<&'static str> {
    let index = ALL.iter().position(|shipped| is_copy_of(challenge, shipped))?;
    let (name, _text) = FILES[index];
    Some(name)
}

/// Whether the two are equal apart from their task, instructions and hints.
fn is_copy_of(challenge: &Challenge, shipped: &Challenge) -> bool {
    // A shortcut, which saves copying and retelling most files.
    if shipped.scenario.strategy != challenge.scenario.strategy {
        return false;
    }
    let shipped = with_task(shipped.clone(), &challenge.scenario.task);
    Challenge { ask: challenge.ask.clone(), hints: challenge.hints.clone(), ..shipped } == *challenge
}

/// The challenge with `task` in its scenario and its texts. The default task changes nothing.
fn with_task(mut challenge: Challenge, task: &Task) -> Challenge {
    if *task != challenge.scenario.task && *task != Task::default() {
        challenge.scenario.task = task.clone();
        retell(challenge.texts_mut(), task.effect());
    }
    challenge
}
