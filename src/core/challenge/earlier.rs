//! Gives rules to a challenge whose file has no `rules` field.
//!
//! Most such files get the default rules. The exceptions are the 17 files that version 0.1.1 shipped, whose rules were
//! written into the program. For example, delivering a request twice did not solve `02-verify-then-retry`.
//!
//! A user may still have a copy of one of those files. This module recognises the copy, and gives it the old rules, so
//! that it is graded as before. The copy may have other instructions and hints. It may also have been adapted to the
//! user's own task, such as sending an e-mail instead of charging a card.

use std::sync::LazyLock;

use super::file::ChallengeFile;
use super::rules::Exclusion;
use super::{Challenge, Kind};
use crate::lesson::retelling::retell_for_effect;
use crate::model::circumstance::{Circumstance, CircumstanceKind};
use crate::model::gallery::files;
use crate::model::spec::RunSpec;
use crate::model::{Scenario, Task, json};

const FILES: [(&str, &str); 17] = files! { "earlier-challenges":
    "01-naive-retry" "02-verify-then-retry" "03-new-key-each-time" "04-hashed-key"
    "05-fix-a-rewording" "06-fix-without-keys" "07-after-the-report" "08-one-key"
    "09-fix-naive-retry" "10-one-success" "11-crash" "12-stale-reads"
    "13-key-expiry" "14-hidden-retries" "15-no-retries" "16-two-agents"
    "17-survive-two-faults"
};

static ALL: LazyLock<Vec<Challenge>> = LazyLock::new(|| {
    let files = FILES.iter().map(|(_, text)| json::from_str::<ChallengeFile>(text).expect("a shipped challenge"));
    files.map(|file| file.with_default_rules().0).collect()
});

impl Challenge {
    /// Adds the old rules if this is one of the 17.
    pub(super) fn with_earlier_rules(mut self) -> Self {
        let Some(file_name) = shipped_file_name(&self) else { return self };

        let rules = &mut self.rules;
        let rewording = CircumstanceKind::Rewording.with_default_options(self.spec.base_scenario());
        let late_or_copied = vec![Exclusion::LateRequests, Exclusion::Copies];
        // A solution may not use `forbidden_faults`. It may use `discouraged_faults`, but then gets a lower grade.
        match file_name {
            "01-naive-retry" => rules.discouraged_faults = late_or_copied,
            "02-verify-then-retry" => rules.forbidden_faults = vec![Exclusion::Copies],
            "03-new-key-each-time" | "16-two-agents" => rules.forbidden_faults = late_or_copied,
            "04-hashed-key" => {
                rules.move_limit = 2;
                rules.offered_circumstances = vec![rewording.clone()];
            }
            "06-fix-without-keys" => {
                rules.forbidden_faults = vec![Exclusion::Copies];
                // For the top grade, a player's fix must do as well as a reference fix, which the program searches for.
                // A lookup by arguments can find another task's charge, so the top grade must not require one.
                rules.reference_fix_avoids_lookup_by_arguments = true;
            }
            _ => {}
        }

        // A `Fix` challenge asks the player to fix a strategy. In the 17 files, the fix must survive a reworded retry.
        if self.kind == Kind::Fix {
            self.spec = with_reworded_retry(&self.spec, rewording);
        }
        self
    }
}

fn with_reworded_retry(spec: &RunSpec, rewording: Circumstance) -> RunSpec {
    let reworded = spec.edited(|scenario| scenario.add_circumstance(rewording));

    // Read a plain `per-intent` key as pinned. It does not say whether the key changes with the words, so a rewording
    // could not be simulated otherwise. Any other strategy, including one without a key, stays as it is.
    let is_ambiguous_per_intent_key = !spec.base_scenario().strategy.is_key_known_after_rewording();
    if is_ambiguous_per_intent_key { reworded.edited(Scenario::pin_key) } else { reworded }
}

/// The name in [`FILES`] of the file that this challenge is a copy of, if any.
fn shipped_file_name(challenge: &Challenge) -> Option<&'static str> {
    let index = ALL.iter().position(|shipped| is_copy_of(challenge, shipped))?;
    let (name, _text) = FILES[index];
    Some(name)
}

/// Whether `challenge` is a copy of `shipped`, with only the changes that a copy may have.
fn is_copy_of(challenge: &Challenge, shipped: &Challenge) -> bool {
    // This comparison is cheap, and rules out most files.
    if shipped.spec.base_scenario().strategy != challenge.spec.base_scenario().strategy {
        return false;
    }

    let mut expected = shipped.clone();
    let task = &challenge.spec.base_scenario().task;
    // Challenges are adapted only to a task that the user supplied, and never to the program's default task.
    let has_users_task = *task != shipped.spec.base_scenario().task && *task != Task::default();
    if has_users_task {
        expected.spec = shipped.spec.edited(|scenario| scenario.task = task.clone());
        // Adapting a challenge can also change its name: "One try, two charges" becomes "One try, two e-mails".
        retell_for_effect(expected.texts_mut(), task.effect());
    }

    // The other texts may differ.
    (&expected.name, expected.kind, expected.faults, &expected.spec)
        == (&challenge.name, challenge.kind, challenge.faults, &challenge.spec)
}
