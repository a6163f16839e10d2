//! The retry that `retryscope advise` simulates if a user says that their key is "a hash of the model's arguments".

use serde_json::Map;

use crate::model::number::WholeNumber;
use crate::model::strategy::Drift;

/// The model changes a free-text argument from the second attempt on, and a hashed key changes with it.
pub(super) fn drift_of_hashed_answer() -> Drift {
    let args = Map::from_iter([("description".to_owned(), "reworded by the model".into())]);
    Drift { from_attempt: WholeNumber::new(2), args, key_follows: true }
}
