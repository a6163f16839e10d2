//! The steps of a run's harnesses as JSON: `harnessSteps`.
//!
//! With a pinned key, the harness keeps a record of each operation. A *step* is an action around that record, such as
//! saving the key, resending the saved arguments, or a person's decision. `state` is the state of the record.

use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use super::merge_non_null;
use crate::trace::steps::{self, HarnessStep, StepKind};
use crate::trace::{Refusal, Response, Trace};

/// A run's steps, converted one at a time. Some repeat the task's arguments, which may be large.
pub(super) struct Steps<'a>(&'a Trace);

impl<'a> Steps<'a> {
    /// `None` if the run has no steps.
    pub(super) fn of(run: &'a Trace) -> Option<Self> {
        (!steps::all(run).is_empty()).then_some(Self(run))
    }
}

impl Serialize for Steps<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(steps::all(self.0).iter().map(|step| step_json(self.0, step)))
    }
}

fn step_json(run: &Trace, step: &HarnessStep) -> Value {
    let common = json!({ "atMs": step.at, "agent": step.agent.index() + 1, "kind": <&str>::from(step.kind) });
    let details = match step.kind {
        StepKind::Called(args) | StepKind::BlocksChangedCall(args) => json!({ "args": run.args(args) }),
        StepKind::Saves(key) => json!({ "key": run.key_text(key) }),
        StepKind::Sends(key, args) => json!({ "key": run.key_text(key), "args": run.args(args) }),
        StepKind::Waits(until) | StepKind::WaitsForPerson(until) => json!({ "untilMs": until }),
        StepKind::ReturnsStoredResult(state) => json!({ "state": state }),
        StepKind::Stores(response, state) => {
            let is_unsent = matches!(response, Some(Response::Broken { refused: true }));
            json!({ "status": response.and_then(status), "notSent": is_unsent.then_some(true), "state": state })
        }
        StepKind::PersonDecides { found: effect_in_ledger, is_accepted } => {
            let outcome = if effect_in_ledger.is_some() { "completed" } else { "failed" };
            // The record may refuse the decision. For example, it refuses "failed" while an attempt is in flight.
            json!({ "outcome": outcome, "accepted": is_accepted })
        }
        StepKind::BlocksRepeat
        | StepKind::Confirms
        | StepKind::Restarts
        | StepKind::RepeatsTurn
        | StepKind::RunsAgain => Value::Null,
    };
    merge_non_null([common, details])
}

/// The HTTP status of a response. A broken connection has none.
const fn status(response: Response) -> Option<u16> {
    Some(match response {
        Response::Success { .. } => 200,
        Response::Error { .. } => 500,
        Response::Broken { .. } => return None,
        Response::Refused(Refusal::KeyMissing | Refusal::KeysUnsupported) => 400,
        Response::Refused(Refusal::InProgress | Refusal::AlreadyUsed) => 409,
        // The key was first used with other arguments.
        Response::Refused(Refusal::KeyReused) => 422,
        Response::Refused(Refusal::RateLimited { .. }) => 429,
        Response::Refused(Refusal::Unavailable) => 503,
        Response::Refused(Refusal::Status { status }) => status,
    })
}
