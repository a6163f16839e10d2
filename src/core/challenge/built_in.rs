//! The built-in challenges. They are ordinary files, with no rule that a user's file could not state.

use serde_json::{Value, json};

use super::Challenge;
use crate::lesson::retelling::retell_for_effect;
use crate::model::gallery::files;
use crate::model::spec::RunSpec;
use crate::model::strategy::KeySource;
use crate::model::{Scenario, Task};

/// The name and the JSON text of each file.
const FILES: [(&str, &str); 14] = files! { "challenges":
    "01-naive-retry" "02-lookup" "03-hashed-key" "04-fix-a-rewording" "05-short-memory"
    "06-fix-a-pinned-key" "07-one-attempt" "08-fix-without-keys" "09-person" "10-hidden-retries"
    "11-missing-charge" "12-lock" "13-careful-agent" "14-pinned-key"
};

/// The headings of the list, each with the index of its first challenge.
pub const HEADINGS: [(usize, &str); 2] = [(0, "Start here"), (5, "More challenges")];

impl Challenge {
    /// The built-in challenges, adapted to the user's `task`, such as sending an email.
    ///
    /// A challenge keeps the task of its file if `task` is the default one, or would make the challenge invalid.
    pub fn built_in(task: &Task) -> Vec<Self> {
        FILES.iter().map(|(_name, text)| read_built_in(text, task)).collect()
    }
}

fn read_built_in(text: &str, task: &Task) -> Challenge {
    let original = Challenge::from_json(text).expect("a shipped challenge");
    if *task == Task::default() || *task == original.spec.base_scenario().task {
        return original;
    }
    read_with_task(text, &original.spec, task).unwrap_or(original)
}

/// Replaces the task in the JSON and parses it again, because the parser derives the reworded retry from the task.
fn read_with_task(text: &str, original_run: &RunSpec, task: &Task) -> Option<Challenge> {
    let mut file: Value = serde_json::from_str(text).ok()?;
    file["scenario"]["task"] = json!(task);
    if let KeySource::Pinned(_) = original_run.key_source() {
        // The material arguments must be those of the new task. Pinning the key again chooses them.
        let pinned = original_run.edited(|scenario| scenario.task = task.clone()).edited(Scenario::pin_key);
        file["scenario"]["strategy"]["material"] = json!(pinned.key_source().pin_options()?.material);
    }

    let mut retold = Challenge::from_json(&file.to_string()).ok()?;
    retell_for_effect(retold.texts_mut(), task.effect());
    Some(retold)
}
