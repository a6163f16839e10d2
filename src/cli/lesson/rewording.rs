//! How the model of a scenario file rewords its call, for `lesson new --full --scenario`. For example, the first call
//! says "March invoice", and the retry "Invoice for March".
//!
//! A file can state that in two fields: `model-rewords` in `whatIf`, which wins, or `strategy.drift`, which changes
//! only the retry. The rest of the file may be missing.

use retryscope_core::model::json::{Document, Errors};
use serde::Deserialize;
use serde_json::{Map, Value};

#[derive(Default)]
pub(super) struct Rewording {
    /// The arguments to add or replace in the first call.
    pub(super) first: Map<String, Value>,
    /// The arguments to add or replace in a retry.
    pub(super) retry: Map<String, Value>,
    /// The path of `retry` in the file, such as `strategy.drift.args`.
    path: String,
    /// The fields of a `drift` that `model-rewords` overrides.
    overridden: Vec<String>,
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
        let mut drift = Self::default();
        if file.pointer("/strategy/drift").is_some_and(|drift| !drift.is_null()) {
            drift.retry = document.read_at::<Drift>("strategy.drift")?.args;
            "strategy.drift.args".clone_into(&mut drift.path);
        }

        let mut entries = file.get("whatIf").and_then(Value::as_array).into_iter().flatten();
        let Some(index) = entries.position(|entry| entry.get("model-rewords").is_some()) else { return Ok(drift) };
        let path = format!("whatIf[{index}].model-rewords");
        let ModelRewords { first, retry } = document.read_at(&path)?;
        let overridden = drift.unused_fields(&drift.retry.keys().cloned().collect::<Vec<_>>());
        Ok(Self { first, retry, path: path + ".retry", overridden })
    }

    /// The paths to warn about: those of the retry's `unused` arguments, and any overridden ones. For example, `memo`
    /// gives `strategy.drift.args.memo`.
    pub(super) fn unused_fields(&self, unused: &[String]) -> Vec<String> {
        unused.iter().map(|name| format!("{}.{name}", self.path)).chain(self.overridden.iter().cloned()).collect()
    }
}
