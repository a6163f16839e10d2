//! Reads from a scenario file how the language model rewords its call, for `lesson new --full --scenario`. For example,
//! the first call says "March invoice", and the retry "Invoice for March".
//!
//! Two fields can describe a rewording. `strategy.drift` changes only the retry. `model-rewords`, in the list `whatIf`,
//! can also change the first call. If a file has both fields, `model-rewords` wins.
//!
//! The file may be an incomplete scenario, so only these two fields are read.

use retryscope_core::model::Task;
use retryscope_core::model::json::{Document, Errors};
use retryscope_core::model::wording::drift_changes_operation;
use serde::Deserialize;
use serde_json::{Map, Value};

const DRIFT_PATH: &str = "strategy.drift.args";

pub(super) struct Rewording {
    /// The arguments to add or replace in the first call.
    pub(super) first_call: Map<String, Value>,
    /// The arguments to add or replace in a retry.
    pub(super) retry: Map<String, Value>,
    /// The path of `retry` in the file, such as `strategy.drift.args`.
    retry_path: String,
    /// If the file has both fields, the paths of the arguments in `strategy.drift`, which have no effect.
    overridden_paths: Vec<String>,
}

#[derive(Deserialize)]
struct Drift {
    args: Map<String, Value>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ModelRewords {
    #[serde(default)]
    first: Map<String, Value>,
    retry: Map<String, Value>,
}

impl Rewording {
    pub(super) fn read(text: &str) -> Result<Self, Errors> {
        let document = Document::parse(text)?;
        let file: Value = document.read()?;
        let has_drift = file.pointer("/strategy/drift").is_some_and(|drift| !drift.is_null());
        let drift = if has_drift { document.read_at::<Drift>("strategy.drift")?.args } else { Map::new() };

        let mut circumstances = file.get("whatIf").and_then(Value::as_array).into_iter().flatten();
        let Some(index) = circumstances.position(|entry| entry.get("model-rewords").is_some()) else {
            let retry_path = DRIFT_PATH.to_owned();
            return Ok(Self { first_call: Map::new(), retry: drift, retry_path, overridden_paths: Vec::new() });
        };

        let path = format!("whatIf[{index}].model-rewords");
        let ModelRewords { first, retry } = document.read_at(&path)?;
        let overridden_paths = drift.keys().map(|name| format!("{DRIFT_PATH}.{name}")).collect();
        Ok(Self { first_call: first, retry, retry_path: path + ".retry", overridden_paths })
    }

    /// The retry's arguments that may reword `task`. A drift can also ask for another operation, as with a new recipient.
    pub(super) fn rewording_of(&self, task: &Task) -> Map<String, Value> {
        let mut retry = self.retry.clone();
        if self.retry_path == DRIFT_PATH {
            retry.retain(|name, value| !drift_changes_operation(task, None, name, value));
        }
        retry
    }

    /// The paths of the fields that have no effect on the lesson: every argument of the retry but the `reworded` one,
    /// and any overridden drift. For example, an unused `memo` gives `strategy.drift.args.memo`.
    pub(super) fn ignored_paths(&self, reworded: Option<&str>) -> Vec<String> {
        let unused_arguments = self.retry.keys().filter(|name| Some(name.as_str()) != reworded);
        let unused_paths = unused_arguments.map(|name| format!("{}.{name}", self.retry_path));
        unused_paths.chain(self.overridden_paths.iter().cloned()).collect()
    }
}
