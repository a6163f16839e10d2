//! Infers circumstances from a strategy's own `crash` and `drift`, so that they can be applied to other strategies.

use serde_json::Value;

use crate::model::Scenario;
use crate::model::circumstance::{Circumstance, Rewording};
use crate::model::number::WholeNumber;
use crate::model::strategy::Drift;
use crate::model::wording::is_free_text;

/// The number of the attempt that is the first retry.
const FIRST_RETRY: u32 = 2;

impl Scenario {
    /// The rewording and the restart in a scenario's strategy, as circumstances that can be applied to other strategies.
    pub fn crash_and_rewording_of_strategy(&self) -> Vec<Circumstance> {
        let rewording = self.rewording_of_strategy().map(Circumstance::Rewording);
        let restart = self.strategy.crash.clone().map(|crash| Circumstance::Restart { crash, all_agents: true });
        rewording.into_iter().chain(restart).collect()
    }

    /// Reads the strategy's `drift` as a rewording. Returns `None` unless the drift starts with the first retry and changes
    /// only prose. For example, a new amount or a new timestamp is not a rewording.
    pub fn rewording_of_strategy(&self) -> Option<Rewording> {
        let drift = self.strategy.drift.as_ref()?;
        let is_rewording = drift.from_attempt.get() == FIRST_RETRY && drift.changes_only_prose();
        is_rewording.then(|| Rewording::with_retry_args(&self.task, drift.args.clone()))
    }
}

impl Drift {
    /// Whether the drift says the same in other words.
    pub fn changes_only_prose(&self) -> bool {
        let is_prose = |(name, value): (&String, &Value)| {
            let Some(text) = value.as_str() else { return false };
            // The argument's name usually shows that it holds prose, as `description` does.
            if is_free_text(name, text) {
                return true;
            }
            // A file with a hashed key was probably written to show a rewording. In such a file, any text of several words
            // counts as prose, such as `"item": "two chairs"`. The exception is a customer's name, such as "Acme Ltd".
            let has_hashed_key = self.key_follows;
            has_hashed_key && text.contains(' ') && name != "customer"
        };
        !self.args.is_empty() && self.args.iter().all(is_prose)
    }

    /// A drift that changes neither the arguments nor the key. Callers fill in the fields that they need.
    pub(crate) fn unchanged() -> Self {
        Self { from_attempt: WholeNumber::new(FIRST_RETRY), args: serde_json::Map::new(), key_follows: false }
    }
}
