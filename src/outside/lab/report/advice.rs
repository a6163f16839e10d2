//! The usual cause and fix of a failed run.

use serde::Serialize;

use super::result::KeyUse;
use super::summary::RunSummary;
use crate::evidence::{Assessment, Doubt, Remark};
use crate::model::fault::ServiceOutcome;
use crate::model::text::wrap;
use crate::sim::live::Live;
use crate::trace::{OutcomeKind, Verdict};

const GUIDE: &str = "See docs/fix.md.";
const GUARD: &str = "If you cannot change the agent, put `retryscope guard` in front of the server; see docs/guard.md.";
const LABEL_COLUMNS: usize = 13;
const TEXT_COLUMNS: usize = 80 - LABEL_COLUMNS;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Advice {
    cause: &'static str,
    fix: String,
}

/// What the evidence of a failed run points to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Problem {
    NoKey,
    /// The requests have the field that `--key` names, and no idempotency key.
    OnlyName,
    NewKey,
    KeyNotLocked,
    KeyReleased,
    KeyIgnored,
    SharedKey,
    ErrorIgnored,
    GaveUp,
    NoWrite,
    Refused,
    /// The task took effect, but the client reported a failure.
    FalseFailure,
    Untested,
    CutOff,
    Unknown(Option<Doubt>),
}

impl Problem {
    /// `None` if the run has no problem, even under `--strict`.
    pub(super) fn of(summary: &RunSummary, assessment: &Assessment, live: &Live) -> Option<Self> {
        let result = &summary.result;
        Some(match (result.verdict, result.outcome) {
            (Some(Verdict::Duplicate), _) => Self::of_duplicate(result.key_use, live, assessment),
            _ if result.cut_off => Self::CutOff,
            _ if result.attempts == 0 => Self::NoWrite,
            (None, _) if summary.doubts == [Doubt::Refused] => Self::Refused,
            (None, _) => Self::Unknown(summary.doubts.first().copied()),
            (Some(Verdict::Missing), _) if assessment.remarks.contains(&Remark::ForeignReplay) => Self::SharedKey,
            (Some(Verdict::Missing), _) if result.refused.requests > 0 => Self::Refused,
            (Some(Verdict::Missing), Some(OutcomeKind::FalseSuccess)) => Self::ErrorIgnored,
            (Some(Verdict::Missing), _) => Self::GaveUp,
            _ if !summary.untested_tasks.is_empty() => Self::Untested,
            (_, Some(OutcomeKind::FalseFailure)) => Self::FalseFailure,
            _ => return None,
        })
    }

    fn of_duplicate(key_use: KeyUse, live: &Live, assessment: &Assessment) -> Self {
        // The trace shows the value of `--key` as the key.
        if assessment.has_only_names {
            return Self::OnlyName;
        }
        let mut repeats = live.charges().iter().filter(|entry| live.charged_each()[entry.task.index()] > 1);
        let first = repeats.next();
        let second = repeats.find(|entry| Some(entry.task) == first.map(|first| first.task));
        let scenario = live.trace().scenario();
        let faults = || scenario.fault.plan.calls.iter();
        let are_copies = first.zip(second).is_some_and(|(first, second)| first.call == second.call);
        let were_simultaneous = are_copies && live.longest_request_delay() <= scenario.network.latency;
        match first.zip(second).map(|(first, second)| (first.key, second.key)) {
            Some((None, _) | (_, None)) => Self::NoKey,
            Some((first, second)) if first != second => Self::NewKey,
            None if key_use == KeyUse::None => Self::NoKey,
            None if key_use != KeyUse::Same => Self::NewKey,
            _ if were_simultaneous => Self::KeyNotLocked,
            _ if live.trace().knows_contract() && faults().any(|fault| fault.service != ServiceOutcome::Works) => {
                Self::KeyReleased
            }
            _ => Self::KeyIgnored,
        }
    }

    /// `is_mcp` says whether the requests were MCP tool calls.
    pub(super) fn advice(self, is_mcp: bool) -> Advice {
        let (cause, fix) = self.cause_and_fix();
        let fix = match self {
            Self::NoKey | Self::OnlyName | Self::NewKey | Self::KeyNotLocked | Self::KeyReleased | Self::KeyIgnored
                if is_mcp =>
            {
                format!("{fix} {GUIDE} {GUARD}")
            }
            Self::NoWrite | Self::Refused | Self::Untested | Self::CutOff | Self::Unknown(_) => {
                format!("{fix} See docs/lab.md.")
            }
            _ => format!("{fix} {GUIDE}"),
        };
        Advice { cause, fix }
    }

    const fn cause_and_fix(self) -> (&'static str, &'static str) {
        match self {
            Self::NoKey => (
                "The request has no idempotency key, so the service cannot tell a repeat from a new task.",
                "Derive one key from the task before the first attempt, and send it with every attempt.",
            ),
            Self::OnlyName => (
                "The request has no idempotency key, and the service does not deduplicate by the --key field.",
                "Send one idempotency key per task, or make that field unique in the service.",
            ),
            Self::NewKey => (
                "Each attempt gets a new idempotency key, so the service takes a retry for a new task.",
                "Create the key once per task, outside the retry loop, and send it with every attempt.",
            ),
            Self::KeyNotLocked => (
                "The service stores the key only after the handler, or ignores it, so simultaneous copies all run.",
                "Claim the key atomically before the handler, and respond with 409 while it is held.",
            ),
            Self::KeyReleased => (
                "The service failed after the effect, and did not keep the key.",
                "Commit the key and the effect in one transaction.",
            ),
            Self::KeyIgnored => (
                "The key was the same, but the service ignores it, was still handling it, or had forgotten it.",
                "Store each key with its effect for longer than any retry. `retryscope probe` finds the defect.",
            ),
            Self::SharedKey => (
                "Two tasks share an idempotency key, so one received the other's response.",
                "Use one key per task. In the service, scope keys by user and refuse a changed payload.",
            ),
            Self::ErrorIgnored => (
                "The client ignores a failed request, or the service reports success without a counted effect.",
                "Retry under the same key, and report a failure if no attempt succeeds. If the service writes in the \
                 background, pass --settle.",
            ),
            Self::GaveUp => (
                "The client does not retry this failure, or gives up too soon.",
                "Retry timeouts, resets, 429 and 5xx under the same idempotency key, with backoff.",
            ),
            Self::FalseFailure => (
                "The client takes a lost response or a 409 for a failure, although the task took effect.",
                "Retry under the same key until there is a result, and otherwise report unknown.",
            ),
            Self::NoWrite => (
                "The client does not use the lab's URL, or none of its requests is a valid, matching write.",
                "Send requests to $RETRYSCOPE_URL, and check --match.",
            ),
            Self::Refused => ("A write was invalid, or exceeded one of the lab's limits.", "Correct that request."),
            Self::Untested => (
                "A named fault applies only to the first write.",
                "Exclude other requests with --match, or repeat the fault with --every.",
            ),
            Self::CutOff => (
                "The client has no timeout, or a longer one than the run.",
                "Give its requests a timeout, raise --for, or pass --lost reset.",
            ),
            Self::Unknown(doubt) => unknown(doubt),
        }
    }
}

const fn unknown(doubt: Option<Doubt>) -> (&'static str, &'static str) {
    match doubt {
        Some(Doubt::Uncounted) => (
            "Responses alone do not show how many effects there were.",
            "Pass --count, --count-command or --count-tool, and --expect N.",
        ),
        Some(Doubt::Unsettled) => ("The service writes in the background.", "Pass --settle TIME."),
        Some(Doubt::CountIncomplete | Doubt::CountFell | Doubt::UncountedWrite) => (
            "The count does not cover every write, or the service writes in the background.",
            "Count all rows, exclude other requests with --match, or pass --settle TIME.",
        ),
        Some(Doubt::IdenticalTasks) => {
            ("A repeated request may be a retry or an identical task.", "Pass --key with a field that names the task.")
        }
        Some(Doubt::StaleKey) => {
            ("The service remembers the request from an earlier run.", "Include $RETRYSCOPE_RUN in keys and ids.")
        }
        Some(
            Doubt::PossibleRetry
            | Doubt::PossibleRepeat
            | Doubt::ChangedPayload
            | Doubt::Attribution
            | Doubt::SeveralEffects
            | Doubt::Refused
            | Doubt::CountDiffers,
        ) => ("The requests do not show how many effects the client intends.", "Pass --expect N with that number."),
        None => ("The lab could not observe the whole run.", "Resolve the warning above."),
    }
}

impl Advice {
    /// The two labelled lines, wrapped to 80 columns.
    pub(super) fn text(&self) -> String {
        let hanging = |label: &str, text: &str| {
            let indent = format!("\n{:LABEL_COLUMNS$}", "");
            format!("{label:<LABEL_COLUMNS$}{}\n", wrap(text, TEXT_COLUMNS).join(&indent))
        };
        hanging("Usual cause:", self.cause) + &hanging("Fix:", &self.fix)
    }

    pub(super) fn markdown(&self) -> String {
        format!("- Usual cause: {}\n- Fix: {}\n", self.cause, self.fix)
    }
}
