//! The verdict on an observed run, its sources, and the reasons why it may be unknown. A *call* is a write request.

use std::collections::BTreeSet;

use retryscope_core::trace::Verdict;
use serde::Serialize;
use strum::Display;

use super::ledger::InterveningEffect;

/// How the lab knows which requests are one task, or how many effects there were. The stronger source sorts first.
#[derive(Clone, Copy, Debug, Display, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum Source {
    /// For tasks: requests were matched by the task field, or because key, caller, route and payload were all equal.
    ///
    /// For effects: they were read from a ledger or a count.
    Observed,
    /// For tasks: requests were matched because they look alike or follow a failure.
    ///
    /// For effects: they were deduced from the responses.
    Inferred,
}

/// A reason why the evidence allows more than one verdict. Its message names the remedy.
#[derive(Clone, Copy, Debug, Display, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Doubt {
    #[strum(to_string = "The responses do not show how many writes happened. Pass --count, --count-command or, for \
        MCP, --count-tool.")]
    Uncounted,
    #[strum(to_string = "A request failed for the client and a different one followed, which may be a retry or a new \
        task. Pass --expect with the number of effects that the client intends.")]
    PossibleRetry,
    #[strum(to_string = "A repeated request changed its payload and had no effect of its own, so a different \
        order may have been dropped. Pass --expect with the number of effects that the client intends.")]
    ChangedPayload,
    #[strum(to_string = "The service accepted a request, but its effect has not been counted. Pass --settle with the \
        longest time that its worker needs.")]
    Unsettled,
    #[strum(to_string = "The responses report more writes than were counted. Check that --count covers every row; if \
        the service writes in the background, pass --settle.")]
    CountIncomplete,
    #[strum(to_string = "The count fell during the run. Pass a --count that only grows.")]
    CountFell,
    #[strum(to_string = "The service replayed a response from before this run, so nothing was tested. Include \
        RETRYSCOPE_RUN in the client's idempotency keys.")]
    StaleKey,
    #[strum(to_string = "A counted effect may belong to either of two tasks. Pass --expect with the number of \
        effects that the client intends, or run one task at a time.")]
    Attribution,
    #[strum(
        to_string = "A request resembles one that had succeeded, so it may be a repeat or a new task. Pass --expect \
        with the number of effects that the client intends."
    )]
    PossibleRepeat,
    #[strum(to_string = "One request had several effects, as a bulk request does. Pass --expect with the number of \
        effects that the client intends.")]
    SeveralEffects,
    #[strum(to_string = "A write that never changed the count may have been lost or repeated. Pass a --count that \
        covers it, or exclude it with --match.")]
    UncountedWrite,
    #[strum(to_string = "The lab refused a write itself, so a task may be missing. Send a request that it can take, \
        or pass --expect with the number of effects that the other requests should have.")]
    Refused,
    #[strum(to_string = "The number of effects differs from the fault-free run's. Pass --expect with the number that \
        the client intends.")]
    CountDiffers,
    #[strum(to_string = "The total is as expected, but one task may have taken effect twice while another is \
        missing. Pass --key with a field that tells the tasks apart.")]
    IdenticalTasks,
    #[strum(
        to_string = "The lab's counting delayed a response until the client gave up. Use a faster count, or raise \
        the client's timeout."
    )]
    SlowCount,
    #[strum(
        to_string = "The service rejected a signed request whose Host header the lab had replaced. Pass --keep-host."
    )]
    HostRewritten,
    #[strum(to_string = "The total is as expected, but one write did not change the count, and a repeat of \
        another may have made up for it. Test one task per run.")]
    HiddenLoss,
    #[strum(to_string = "Requests to several routes may have raised the count. Select only the write with --match.")]
    GuessedRoute,
}

/// An assumption or explanation that leaves the verdict known.
#[derive(Clone, Copy, Debug, Display, PartialEq, Eq, PartialOrd, Ord)]
pub enum Remark {
    #[strum(to_string = "The service replayed a response from before this run. The earlier effect is counted.")]
    EarlierEffect,
    #[strum(to_string = "The count grew while no request was pending. Writes by other clients are counted too.")]
    UnexplainedEffect,
    #[strum(to_string = "A task received the response to another task and never took effect.")]
    ForeignReplay,
    #[strum(to_string = "A request that followed a success was treated as a repeat of the same task. If it is a \
        separate task, pass --expect with the number of effects that the client intends.")]
    RepeatAfterSuccess,
    #[strum(to_string = "Routes that never changed the count were not judged. Count their effects too, or exclude \
        them with --match.")]
    ReadOnlyRoute,
    #[strum(
        to_string = "Tasks overlapped, so only their total was checked. A duplicate of one would hide the loss of \
        another."
    )]
    OnlyTotalChecked,
    #[strum(to_string = "The total is as expected, but one task never took effect, so another took effect twice.")]
    OffsettingEffects,
    #[strum(
        to_string = "The responses to one task had different ids, but the count shows no further effect. Check that \
        the ids are only receipts, and that the count covers every row."
    )]
    SurplusIds,
}

/// How many effects a run should have, if that is known without reading its requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Expectation {
    /// The number that the user gave with `--expect`.
    Stated(usize),
    /// The count of a fault-free run that passed.
    FaultFree(usize),
    /// The count of a fault-free run that did not pass. A run with another count cannot pass, but an equal count proves
    /// nothing.
    FromFailedFaultFreeRun(usize),
}

impl Expectation {
    pub(crate) const fn effects(self) -> usize {
        let (Self::Stated(effects) | Self::FaultFree(effects) | Self::FromFailedFaultFreeRun(effects)) = self;
        effects
    }
}

/// How a login, a search or a log line may have misled the lab.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SideRequestSigns {
    /// Whether the lab had to guess which route raised the count.
    pub has_guessed_route: bool,
    /// Whether a failure of the run may be due to such a request.
    pub may_spoil_run: bool,
    /// Whether the fault may have hit only such requests, although they were credited with effects.
    pub may_have_taken_fault: bool,
}

/// The evidence about a whole run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assessment {
    /// The worst verdict of any task. `None` if it is unknown.
    pub verdict: Option<Verdict>,
    /// The number of tasks with at least one effect.
    pub effective: usize,
    /// The number of tasks known to have none.
    pub missing: usize,
    /// The index of the first call of each task that no fault touched.
    pub untested: Vec<usize>,
    /// Whether a fault touched any task that took effect.
    pub(crate) has_fault_hit_task_with_effect: bool,
    pub(crate) side_requests: SideRequestSigns,
    /// The index of the first call of each task whose route never changed the count.
    pub(crate) uncounted_first_calls: Vec<usize>,
    /// Whether a field named the tasks, as with `--key order_id`, and no call had an idempotency key.
    pub(crate) has_operation_ids_but_no_keys: bool,
    /// An effect that a pass takes for another task's, although it could come from a reworded retry.
    pub(crate) assumed_separate_task: Option<InterveningEffect>,
    /// How it is known which requests are the same task.
    pub identity: Source,
    /// How the effects are known.
    pub effects: Source,
    pub doubts: BTreeSet<Doubt>,
    pub remarks: BTreeSet<Remark>,
}
