//! Reduces a service's contract to the facts that matter for safety.
//!
//! For example, a service that saves a key only after the effect `is_hurt_by_crash`: if it crashes between the two, a
//! retry charges again.
//!
//! The patterns here name every field and variant on purpose, so that a new setting does not compile until someone has
//! decided whether it matters for safety. If a pattern ignores a setting, the comment above it says why.

use crate::model::contract::{
    InProgress, KeyRecording, Mismatch, ReadPath, Reads, Repeat, StoredOutcomes, UnfinishedKey,
};
use crate::model::{Contract, SimDuration};

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub(super) struct ServiceProfile {
    /// How long the service keeps a key. `None` if keys never expire.
    pub(super) retention: Option<SimDuration>,
    pub(super) locking: KeyLocking,
    pub(super) refuses_changed_arguments: bool,
    /// Whether a crash can leave an effect without its key, or a key that replays a success although it has no effect.
    pub(super) is_hurt_by_crash: bool,
    /// Whether a server error can do the same.
    pub(super) is_hurt_by_error: bool,
    pub(super) processing: SimDuration,
    pub(super) lookups_work: bool,
    pub(super) read_lag: SimDuration,
}

/// How the service protects a key while its request runs.
#[derive(Clone, Copy, Debug)]
pub(super) enum KeyLocking {
    Never,
    For(SimDuration),
    /// For as long as it keeps the key.
    Always,
}

impl ServiceProfile {
    pub(super) fn of(contract: &Contract) -> Self {
        let Contract {
            name: _,
            // `keys` is ignored here, because `KeyScope::of` reads it.
            keys: _,
            retention,
            mismatch,
            in_progress,
            lock,
            unfinished: key_without_effect_counts_as,
            stores,
            repeat: response_to_repeated_success,
            recorded,
            processing,
            // `by_key` is harmless, because a lookup by key finds only the operation's own effect.
            reads: Reads { path, lag, by_key: _ },
            // `ledger` holds the effects from before the run. It is ignored, because the client's profile already says
            // whether the client could mistake such an effect for its own.
            ledger: _,
            source: _,
        } = contract;

        let lock_expiry_while_key_is_kept = lock.limit().filter(|expiry| retention.holds(*expiry));
        let locking = match (in_progress, lock_expiry_while_key_is_kept) {
            (InProgress::BothRun, _) => KeyLocking::Never,
            (InProgress::Conflict | InProgress::Wait, Some(expiry)) => KeyLocking::For(expiry),
            (InProgress::Conflict | InProgress::Wait, None) => KeyLocking::Always,
        };

        let is_hurt_by_crash = match recorded {
            KeyRecording::WithEffect => false,
            // A crash leaves an effect without its key, so a retry takes effect again.
            KeyRecording::After => true,
            // A crash leaves a key without its effect. That does harm only if the service takes the key for a success,
            // and replays that success to a retry instead of answering with a conflict (409).
            KeyRecording::Before => match (key_without_effect_counts_as, response_to_repeated_success) {
                (UnfinishedKey::Success, Repeat::Replay) => true,
                (UnfinishedKey::Success, Repeat::Conflict) | (UnfinishedKey::InProgress, _) => false,
            },
        };
        let is_hurt_by_error = match stores {
            StoredOutcomes::Successes => is_hurt_by_crash,
            // A stored error can leave a task undone, but the client is told of the error.
            StoredOutcomes::Everything => false,
        };
        Self {
            retention: retention.limit(),
            locking,
            refuses_changed_arguments: match mismatch {
                Mismatch::Refuse => true,
                Mismatch::Answer => false,
            },
            is_hurt_by_crash,
            is_hurt_by_error,
            processing: *processing,
            lookups_work: match path {
                ReadPath::Works => true,
                ReadPath::Fails | ReadPath::None => false,
            },
            read_lag: *lag,
        }
    }
}
