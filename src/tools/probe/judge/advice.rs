//! The defects that `retryscope probe` finds in a service, with their usual causes and their fixes.
//!
//! For example, the `concurrent` check may find the defect `Duplicate`, with the cause `ClaimNotAtomic`.

use crate::probe::Check;

/// The harm that a check has observed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
#[cfg_attr(test, derive(strum::VariantArray))]
#[strum(serialize_all = "kebab-case")]
pub(in crate::probe) enum Defect {
    /// One key had several effects.
    Duplicate,
    /// A retry never got a result, because its key stayed locked.
    StuckKey,
    /// The retry of a completed request got an error.
    RetryFails,
    /// A retry succeeded without the original result.
    OtherResult,
    /// A separate operation got a stored response.
    WrongReplay,
    /// A success had no effect.
    LostWrite,
    /// The service responded with an error, but made the write all the same.
    RefusedWrite,
}

/// The mistake that the evidence points to. [`Cause::description`] explains each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::probe) enum Cause {
    KeyIgnored,
    LockedButNotStored,
    /// Several workers behind one URL each have their own keys.
    SeparateStores,
    KeysEvicted,
    HandlerRunsOnReplay,
    ReplayDeletesKey,
    ResponseNeverStored,
    ResponseIncomplete,
    StatusNotStored,
    RetryTakenForChange,
    ClaimNotAtomic,
    ClaimNotAtomicOrRefusalFreesKey,
    GapInLock,
    RefusalFreesOrOverwritesKey,
    HangUpReleasesKey,
    LockNotReleased,
    IncompleteBody,
    RecordedBeforeCommit,
    HandlerRunsOnRefusal,
    VolatileFingerprint,
    RawFingerprint,
    PayloadNotCompared,
    KeyedByPayload,
    SharedEmptyKey,
    SharedByUsers,
    SharedByRoutes,
    SharedState,
    LostUpdate,
    ErrorReleasesKey,
    ShortRetention,
    /// A restarted or second instance does not know the keys.
    KeysHeldInMemory,
    Unidentified,
}

impl Cause {
    /// The cause that follows from the defect and the check alone.
    /// The first arm that fits decides, so a lost write in `user-scope` is not blamed on shared keys.
    pub(in crate::probe) const fn usual_for(defect: Defect, check: Check) -> Self {
        match (defect, check) {
            (_, Check::SecondInstance) => Self::KeysHeldInMemory,
            (Defect::StuckKey, Check::Replay) => Self::ResponseNeverStored,
            (Defect::StuckKey, Check::Disconnect | Check::AfterError) => Self::LockNotReleased,
            (Defect::StuckKey, Check::Concurrent) => Self::RefusalFreesOrOverwritesKey,
            (Defect::LostWrite, _) => Self::RecordedBeforeCommit,
            (Defect::RefusedWrite, _) => Self::HandlerRunsOnRefusal,

            // These checks change one part of the request, so the handling of that part is to blame.
            (_, Check::VolatileHeaders) => Self::VolatileFingerprint,
            (_, Check::ReorderedJson) => Self::RawFingerprint,
            (_, Check::UserScope) => Self::SharedByUsers,
            (_, Check::RouteScope) => Self::SharedByRoutes,

            (Defect::OtherResult | Defect::RetryFails, _) => Self::ResponseIncomplete,
            // `history` mixes retries, copies and hang-ups, so its failure points to no single mistake.
            (Defect::StuckKey, _) | (_, Check::History) => Self::Unidentified,

            // Only a duplicate or a wrong replay is left. Its cause is the mistake that the check was made to find.
            (_, Check::Concurrent) => Self::ClaimNotAtomic,
            (_, Check::Disconnect) => Self::HangUpReleasesKey,
            (_, Check::ChangedBody) => Self::PayloadNotCompared,
            (_, Check::NewKey) => Self::KeyedByPayload,
            (_, Check::AfterError) => Self::ErrorReleasesKey,
            (_, Check::Retention) => Self::ShortRetention,
            (_, Check::Restart) => Self::KeysHeldInMemory,
            (_, Check::MissingKey) => Self::SharedEmptyKey,
            (_, Check::Replay) => Self::KeyIgnored,
        }
    }

    /// Whether this cause blames a race, a hang-up, an error, a restart or an incidental change to the request.
    pub(super) const fn blames_special_event(self) -> bool {
        matches!(
            self,
            Self::ClaimNotAtomic
                | Self::ClaimNotAtomicOrRefusalFreesKey
                | Self::GapInLock
                | Self::HangUpReleasesKey
                | Self::IncompleteBody
                | Self::ErrorReleasesKey
                | Self::VolatileFingerprint
                | Self::RawFingerprint
                | Self::KeysHeldInMemory
                | Self::RefusalFreesOrOverwritesKey
        )
    }

    pub(in crate::probe) const fn description(self) -> &'static str {
        match self {
            Self::KeyIgnored => {
                "The endpoint ignores the idempotency key, or expects it under another name (see --key)."
            }
            Self::LockedButNotStored => {
                "The key is locked while the handler runs, and then released without a stored response."
            }
            Self::SeparateStores => "The service runs in several workers or instances, and each has its own key store.",
            Self::KeysEvicted => {
                "A key is evicted or overwritten when other keys arrive, or it expires within seconds."
            }
            Self::HandlerRunsOnReplay => "The stored response is returned, but the handler runs as well.",
            Self::ReplayDeletesKey => "The key is forgotten after it has been replayed.",
            Self::ResponseNeverStored => "The key is locked, but the response is never stored in place of the lock.",
            Self::ResponseIncomplete => "The service detects the repeat, but has not stored the whole response.",
            Self::StatusNotStored => "A response is stored without its status, so an error is replayed as a success.",
            Self::RetryTakenForChange => {
                "The payload's fingerprint includes a value that changes, such as a time or a generated id, or every \
                 repeat is refused without a comparison."
            }
            Self::ClaimNotAtomic => {
                "The key is checked and claimed in separate steps, so simultaneous requests all pass the check."
            }
            Self::ClaimNotAtomicOrRefusalFreesKey => {
                "Either the claim of the key is not atomic, or a refused copy releases it. The probe could not tell which."
            }
            Self::GapInLock => "For a part of the handler's time, the key is neither locked nor stored.",
            Self::RefusalFreesOrOverwritesKey => {
                "A refused request releases or overwrites a key that belongs to another request."
            }
            Self::HangUpReleasesKey => {
                "The key is not held while the handler runs, or is dropped when the client hangs up or cancels."
            }
            Self::LockNotReleased => {
                "The key is marked as in progress, and an error or a cancellation skips the cleanup."
            }
            Self::IncompleteBody => "An incomplete body is allowed to claim the key, or to bind it to a payload.",
            Self::RecordedBeforeCommit => "The key is recorded as done before the effect is committed.",
            Self::HandlerRunsOnRefusal => "The handler runs although the key check has failed.",
            Self::VolatileFingerprint => {
                "The key's scope or fingerprint includes headers, metadata or a session that change between attempts."
            }
            Self::RawFingerprint => "The raw bytes of the body are part of the key.",
            Self::PayloadNotCompared => "The payload is not compared with the one that first used the key.",
            Self::KeyedByPayload => "Requests are deduplicated by payload, so a second, intended operation is dropped.",
            Self::SharedEmptyKey => "All requests without a key are stored under the same empty key.",
            Self::SharedByUsers => "All users share one key space.",
            Self::SharedByRoutes => "Stored responses are found by key alone.",
            Self::SharedState => "A request for one key overwrites the state of another key.",
            Self::LostUpdate => {
                "A write is lost because overlapping requests with different keys overwrite each other's data."
            }
            Self::ErrorReleasesKey => "The handler commits and then fails, and the failure releases the key.",
            Self::ShortRetention => "Keys expire or are evicted before the tested time.",
            Self::KeysHeldInMemory => "Keys or locks are held in the memory of one process.",
            Self::Unidentified => "The evidence does not point to a single cause.",
        }
    }

    pub(in crate::probe) const fn fix(self) -> &'static str {
        match self {
            Self::KeyIgnored => {
                "Store each key with its response, and return that response instead of running the handler again."
            }
            Self::HandlerRunsOnReplay => "Return the stored response without calling the handler.",
            Self::ReplayDeletesKey => "Keep the key until it expires, and run no cleanup on the path that replays.",
            Self::ResponseNeverStored | Self::LockedButNotStored => {
                "Store the response under the key when the handler ends, and replay it."
            }
            Self::KeysEvicted => {
                "Keep a record for every key until no client can retry it, not in a small cache or one variable."
            }
            Self::ResponseIncomplete => {
                "Store the status, body and Location with the key, and return them to every retry."
            }
            Self::StatusNotStored => "Store the status (in MCP, isError) with the body, and replay both.",
            Self::RetryTakenForChange => {
                "Fingerprint the body as it arrived, and return the stored response if the fingerprints are equal."
            }
            Self::ClaimNotAtomic => {
                "Claim the key atomically before the handler (a unique index, or SET NX) in a store that all workers \
                 share, and refuse copies while it is held."
            }
            Self::ClaimNotAtomicOrRefusalFreesKey => {
                "Claim the key atomically (a unique index, or SET NX), and let only the request that claimed it release it."
            }
            Self::GapInLock => "Hold the key from before the handler until its response is stored.",
            Self::RefusalFreesOrOverwritesKey => {
                "Let only the request that claimed a key release it or store its response."
            }
            Self::HangUpReleasesKey => {
                "Hold the key until the handler ends, and store the response even if the client has gone."
            }
            Self::LockNotReleased => {
                "In a finally block, release the key only if nothing took effect. Otherwise store the error or the \
                 response, and replay it. If your lock expires by itself, raise --lock-wait."
            }
            Self::IncompleteBody => {
                "Read the whole body before claiming the key, and store nothing if it is incomplete."
            }
            Self::RecordedBeforeCommit => "Commit the key, the effect and the response in one transaction.",
            Self::HandlerRunsOnRefusal => "Check the key first, and return without calling the handler.",
            Self::VolatileFingerprint => "Fingerprint only the caller, method, path and body.",
            Self::RawFingerprint => "Find requests by key, and compare a hash of the parsed, canonical JSON.",
            Self::PayloadNotCompared => {
                "Store a hash of the payload beside the key, not as part of it, and refuse with 422 if it differs."
            }
            Self::KeyedByPayload => {
                "Deduplicate by key. If a payload field is meant to be the key, name it with --key."
            }
            Self::SharedEmptyKey => "Refuse a request without a key with 400, or run it without using the key store.",
            Self::SharedByUsers => "Authenticate first, and store responses under the user and the key together.",
            Self::SharedByRoutes => "Include the method and path in the key's scope or in the request fingerprint.",
            Self::SharedState => "Keep a separate record for each key, and no request state in shared variables.",
            Self::LostUpdate => {
                "Add each effect in one atomic step, such as an INSERT, or hold one lock from reading shared data \
                 until it is saved. Idempotency keys cannot prevent this."
            }
            Self::ErrorReleasesKey => "Roll back the effect with the key, or store the error and replay it.",
            Self::ShortRetention => "Keep keys for longer than any client or queue can retry.",
            Self::KeysHeldInMemory | Self::SeparateStores => {
                "Store and claim keys in the database that holds the effects."
            }
            Self::Unidentified => "Fix any other cause first, then follow these requests through the service.",
        }
    }
}
