//! The reasons why a run of the lab can fail. The report names one of them, and gives advice for it.
//!
//! [`precedence`] chooses that reason. It leaves a run with too many effects to [`duplicate`], and a run with too few
//! to [`missing_effect`]. [`side_requests`] replaces a reason that a login or a log line may explain.
//!
//! Two options matter here. `--at-most-once` lets a task stay undone if the client's report is true. `--any-path`
//! replaces the mock payment API with a mock that accepts any request.

mod duplicate;
mod missing_effect;
mod precedence;
mod side_requests;

use retryscope_core::model::fault::CallFault;
use retryscope_core::sim::live::LiveSimulator;
use retryscope_core::trace::Refusal;

use crate::evidence::Doubt;
use crate::lab::engine::{AtMostOnceViolation, DefectKind, TestShortfall};

/// What the evidence of a failed run points to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Problem {
    // There are too many effects.
    /// The client repeated a request without an idempotency key.
    NoKey,
    /// The retry has another key than the first attempt.
    NewKey,
    /// The network copied a request that has no key.
    CopiedWithoutKey,
    /// The mock's contract takes no keys.
    KeylessApi,
    /// The network copied a request, and the mock's contract supports no keys.
    CopiedToKeylessApi,
    /// The client resent the same key, but the mock ignored it, as it does under `--any-path --at-most-once`.
    KeysTurnedOff,
    /// The network copied a request with a key, and the mock ignored that key for the same reason.
    CopiedWithKeysTurnedOff,
    /// The requests have no idempotency key, and the same operation ID: the `--key` field, such as an order number.
    SameOperationId,
    /// The retry has a new operation ID, and no idempotency key.
    NewOperationId,
    /// The retry has the same key or operation ID, but other credentials.
    CallerChanged,
    /// The key is not where the service reads it, such as in the body instead of a header.
    MisplacedKey,
    /// Simultaneous copies with the same key all took effect.
    KeyNotLocked,
    /// The service failed after the effect, and did not keep the key.
    KeyReleased,
    /// Two requests with the same key both took effect.
    KeyIgnored,
    /// The mock counted a PUT twice because its URL has a query. The real service may simply overwrite.
    PutWithQuery,
    /// A login or a query may have been counted as an effect.
    SeveralRequestKinds,
    /// After the fault, the client sent a write that it does not send otherwise, such as a cancellation.
    AddedWrite,
    /// There are too many effects, and no retry or copy is known to have caused them.
    UnexplainedEffects,

    // There are too few effects.
    /// Two tasks have the same key, so one received the other's response.
    SharedKey,
    /// The client reused a completed operation's key for a new operation.
    ReusedCompletedKey,
    /// Every write succeeded, but the client sent fewer than expected.
    TooFewWrites,
    /// The service confirmed every write, and one has no effect.
    SuccessWithoutEffect,
    /// The client reported completed, although a request failed and its task has no effect.
    ErrorIgnored,
    /// The task is missing although no fault was injected.
    RejectedWithoutFault,
    /// The service replays an error to every retry.
    StoredError,
    /// The client sends keys, but stopped retrying before its task took effect.
    GaveUp,
    /// The client stopped before its task took effect, and has no key that would make a retry safe.
    GaveUpWithoutKey,
    /// The client has writes with keys, and one without a key that it does not resend. No one command suits both.
    SendsOneWriteOnce,

    // The client's retry or report is wrong.
    /// A retry lacks something that the first attempt had.
    DefectiveRetry(DefectKind),
    /// A retry went to another path.
    PathChanged,
    /// A real service refused a retry that has the key of its first attempt, but another body.
    ChangedRetryRefused,
    /// The client reported a failure, although it had received a success for every task.
    SuccessIgnored,
    /// The task took effect, but the client reported a failure.
    SuccessUnseen,
    AtMostOnceViolation(AtMostOnceViolation),

    // The write was not properly tested.
    /// The lab stopped the client, as at the time limit or when the user quit, while a write had no response.
    StoppedDuringWrite,
    /// The lab stopped a client that had its responses, but had neither exited nor reported.
    StillRunning,
    /// The client gave up before the scenario's latency allowed any response.
    TimeoutBelowLatency,
    /// The lab itself refused a write, as invalid or beyond its limits.
    RefusedByLab,
    /// The mock's contract refused the key, or its absence.
    KeyRefused(Refusal),
    /// The count seems stuck, as when `--count` reads a list that shows 100 rows at most.
    CountStuckAtPageSize,
    /// The client sent its write in an earlier run, and not in this one.
    WriteSkipped,
    /// Under `--any-path`, the client stopped short after a success, probably because it could not use the mock's body.
    UnusableMockResponse,
    /// No valid write reached the mock payment API or the proxy.
    NoWrite,
    /// Under `--any-path`, no request arrived.
    NoRequest,
    /// Under `--any-path`, requests arrived, but none was a write.
    NoMatchingRequest,
    /// The lab had to guess which route raised the count.
    GuessedRoute,
    /// The run fails over a request whose route never raised the count, such as a log line.
    UncountedRoute,
    /// No fault touched one of the tasks.
    UntestedTask,
    /// The run tested too little, for example because the fault hit only a login.
    Shortfall(TestShortfall),
    /// The evidence allows more than one verdict, and the `Doubt` says why.
    Inconclusive(Doubt),
    /// There is no verdict, because the lab missed a part of the run.
    PartlyObserved,
}

impl Problem {
    /// Whether this is the reason why a request took effect twice, and its repeat came from the client.
    pub(super) const fn explains_repeat(self) -> bool {
        matches!(
            self,
            Self::NoKey
                | Self::NewKey
                | Self::KeylessApi
                | Self::KeysTurnedOff
                | Self::SameOperationId
                | Self::NewOperationId
                | Self::CallerChanged
                | Self::MisplacedKey
                | Self::KeyReleased
                | Self::KeyIgnored
        )
    }
}

fn fault_of(simulator: &LiveSimulator, call: u32) -> Option<&CallFault> {
    simulator.trace().scenario().fault.plan.call(call)
}
