//! Which of an agent's requests does the service recognise as repeats of each other?
//!
//! That depends on both sides. A pinned key covers the whole operation if the service stores keys, and covers nothing
//! if the service ignores them.

use crate::model::contract::Keys;
use crate::model::spec::PinOptions;
use crate::model::strategy::KeySource;

/// The requests that the service recognises as repeats of each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum KeyScope {
    /// None: the client sends no key, or the service stores none.
    Keyless,
    /// All but the first attempt, which has no key.
    AfterFirstAttempt,
    /// The requests of one attempt.
    Attempt,
    /// The requests of all attempts of one worker.
    Worker,
    /// All requests of the operation.
    Operation,
}

impl KeyScope {
    /// Whether every attempt has a key, by which the service recognises a copy of its request.
    pub(super) const fn covers_copies(self) -> bool {
        matches!(self, Self::Attempt | Self::Worker | Self::Operation)
    }

    /// Whether all attempts of one worker have the same key.
    pub(super) const fn covers_all_attempts(self) -> bool {
        matches!(self, Self::Worker | Self::Operation)
    }

    pub(super) const fn of(source: &KeySource, keys: Keys) -> Self {
        match (keys, source) {
            (Keys::Ignored | Keys::Refused, _) => Self::Keyless,
            // The service rejects the first attempt for having no key. All later attempts have the operation's key.
            (Keys::Required, KeySource::AfterFirst) => Self::Operation,
            (Keys::Stored | Keys::Required, _) => Self::if_service_stores_keys(source),
        }
    }

    const fn if_service_stores_keys(source: &KeySource) -> Self {
        match source {
            KeySource::None => Self::Keyless,
            KeySource::AfterFirst => Self::AfterFirstAttempt,
            KeySource::PerAttempt => Self::Attempt,
            KeySource::PerRun => Self::Worker,
            // A pinned key's options do not affect its scope. They are named so that a new option has to be considered.
            KeySource::Pinned(PinOptions { key_lifetime: _, material: _ })
            | KeySource::PerIntent
            | KeySource::Hashed => Self::Operation,
        }
    }
}
