//! A task that needs attention, with the evidence for it.
//!
//! A task with two effects is a *duplicate*. If a call without a key timed out and its retry succeeded, the log may
//! allow one effect or two, which is a *possible duplicate*. A success that had no effect is a *missing effect*.
//!
//! The evidence has two halves: how many effects there were, and why the calls are one task. Each call after the first
//! has a [`LinkReason`], which says why it belongs to the task, such as a shared idempotency key.

mod advice;
mod changes;

use std::collections::HashSet;

use retryscope_core::model::Text;
use retryscope_core::model::number::counted;
use retryscope_core::model::text::fit;
use retryscope_core::trace::Report;
use serde::Serialize;
use serde_json::Value;

use super::task::{Call, CallOutcome, Found, LoggedKey, Task};
use crate::evidence::access::Access;
use crate::evidence::history::LinkReason;
use crate::evidence::{Outcome, Source};

/// How many calls, changed arguments and lookups a finding lists.
pub(super) const ITEMS_PER_FINDING_MAX: usize = 20;
pub(super) const TOOL_NAME_WIDTH_MAX: usize = 200;

/// The least severe first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
pub enum FindingKind {
    /// The client saw or reported a success, but the task had no effect.
    #[strum(to_string = "missing effect")]
    Missing,
    /// The log allows both one effect and several.
    #[strum(to_string = "possible duplicate")]
    PossibleDuplicate,
    #[strum(to_string = "duplicate")]
    Duplicate,
}

/// How the idempotency key behaved across a task's calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
pub enum KeyBehavior {
    #[strum(to_string = "no key")]
    None,
    #[strum(to_string = "same key")]
    Same,
    /// The calls have different keys, or only some have one.
    #[strum(to_string = "key changed")]
    Changed,
    /// Redacted or not recorded.
    #[strum(to_string = "key not recorded")]
    Unknown,
}

/// A duplicate, a possible duplicate or a missing effect. All its text is safe to print.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Finding {
    pub kind: FindingKind,
    pub file: Text,
    /// The line of the first call.
    pub line: Option<usize>,
    /// The ID to pass to `--trace` to select this trace, conversation, task or agent.
    pub trace: Option<Text>,
    pub format: String,
    /// The tool, or the method and route.
    pub tool: Text,
    /// The number of calls, without the transport retries that an HTTP library or a proxy made.
    pub attempts: usize,
    pub key: KeyBehavior,
    /// Bounds on the number of effects. The lower bound counts only effects that the log shows.
    pub effects_min: usize,
    pub effects_max: usize,
    /// Whether the log states that the calls are one task, or the importer inferred that.
    pub identity_source: Source,
    /// How the effects were counted. `None` if the log shows none.
    pub effect_source: Option<Source>,
    /// The reasons for the finding, in sentences.
    pub evidence: Text,
    /// What would settle a possible duplicate.
    pub remedy: Option<Text>,
    /// How to prevent it. `None` for a missing effect.
    #[serde(skip)]
    pub(super) prevention: Option<String>,
    /// The number of calls, including transport retries and the calls that `calls` leaves out.
    #[serde(skip)]
    pub(super) call_count: usize,
    /// The first 20 calls.
    pub calls: Vec<FindingCall>,
    pub changed_arguments: Vec<ChangedArgument>,
    /// The lookups that the client made after its first call.
    pub checks: Vec<Text>,
    /// The agent's last message to the user, or else the status that the client reported.
    pub reported: Option<Text>,
}

#[derive(Clone, Debug, Serialize)]
pub struct FindingCall {
    pub line: Option<usize>,
    pub key: Option<Text>,
    /// An object, or null if the log has no arguments. Strings in it are not escaped.
    pub arguments: Value,
    /// How it ended for the client, such as `timed out`.
    pub outcome: String,
    /// The start of its result or error message.
    pub result: Option<Text>,
    /// Which write in its command line or code the call is.
    #[serde(skip)]
    pub(super) index_in_source: Option<u8>,
}

/// An argument that differs between a call and the one before it. A long value is cut to the part that differs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ChangedArgument {
    pub path: Text,
    pub before: Option<Text>,
    pub after: Option<Text>,
}

impl FindingKind {
    /// `None` if the task needs no attention.
    pub(super) fn of(task: &Task) -> Option<Self> {
        let effects = task.effect_count();
        if effects > 1 {
            return Some(Self::Duplicate);
        }

        // An uncertain effect is one that the log neither shows nor rules out, as after a timeout.
        let may_have_several_effects = effects + task.uncertain_effects > 1;
        if may_have_several_effects && has_sign_of_duplicate(task) {
            return Some(Self::PossibleDuplicate);
        }

        let claims_success =
            task.calls.iter().any(Call::succeeded) || task.reported_status() == Some(Report::Completed);
        let surely_had_no_effect = effects == 0 && task.effect_visibility.is_conclusive();
        if claims_success && surely_had_no_effect {
            return Some(Self::Missing);
        }
        None
    }
}

/// Whether a task that may have had several effects is worth reporting.
fn has_sign_of_duplicate(task: &Task) -> bool {
    // Repeating a request such as a `PUT` does no harm.
    if task.access == Access::Idempotent {
        return false;
    }
    // A shared key should prevent a duplicate. Report the task only if the service seems to have ignored that key.
    if task.has_shared_key() {
        return responses_suggest_two_objects(task);
    }
    // If the log shows what the service did, and a second effect is still possible, a person should check.
    let shows_what_service_did = task.deliveries().next().is_some();
    if shows_what_service_did {
        return true;
    }
    // The log has only the client's side. A repeat alone is not enough, because clients also repeat calls on purpose.
    task.calls.iter().any(suggests_unwanted_repeat) || responses_suggest_two_objects(task)
}

fn suggests_unwanted_repeat(call: &Call) -> bool {
    // After a failure such as a timeout, the client may retry a call that has already taken effect.
    if call.client_view().outcome == Outcome::Ambiguous {
        return true;
    }
    match call.link_reason {
        // This is the task's first call, so it repeats nothing.
        None => false,
        // If `POST /sync` gets 200 twice, the repeat is presumed to be intended. But "201 Created" says that the repeat
        // made a new object.
        Some(LinkReason::SamePayloadWithoutFailure) => call.status() == Some(201),
        // The call looks like a retry, for example because it followed a failure.
        Some(_) => true,
    }
}

/// Whether two successful responses in a row share one id, but differ in another.
///
/// For example, `{"authorId": 7, "commentId": 1}` is followed by `{"authorId": 7, "commentId": 2}`. The importer cannot
/// be sure which id names the created object, so this suggests two comments without proving them.
fn responses_suggest_two_objects(task: &Task) -> bool {
    let responses = task.calls.iter().filter_map(|call| call.response.as_deref());
    let successes: Vec<_> = responses.filter(|response| response.evidence.outcome == Outcome::Success).collect();
    successes.windows(2).any(|pair| {
        let (earlier, later) = (pair[0], pair[1]);
        // A change from `paymentId: null` to `paymentId: 5` does not count, because it only updates the same object.
        earlier.evidence.suggests_second_object(&later.evidence) && !earlier.is_only_filled_in_by(later)
    })
}

impl KeyBehavior {
    fn of(calls: &[Call]) -> Self {
        let first = &calls[0].key;
        if calls.iter().any(|call| call.key == LoggedKey::Unknown) {
            Self::Unknown
        } else if calls.iter().any(|call| call.key != *first) {
            Self::Changed
        } else if *first == LoggedKey::Absent {
            Self::None
        } else {
            Self::Same
        }
    }
}

impl Finding {
    pub(super) fn new(kind: FindingKind, task: &Task, file: &Text) -> Self {
        // The finding cites the weakest reason why its calls are one task. Weaker reasons sort later, so `max` finds
        // it.
        let weakest_link = task.calls.iter().filter_map(|call| call.link_reason).max();
        let calls: Vec<FindingCall> =
            task.calls.iter().take(ITEMS_PER_FINDING_MAX).map(|call| FindingCall::new(call, task)).collect();
        let key = KeyBehavior::of(&task.calls);
        let evidence = format!("{} {}", effect_evidence(kind, task), link_evidence(weakest_link));
        // Here, `operation` is the name of what was called, such as `pay` or `POST /charges`.
        let tool_name = Text::new(&task.operation);
        let reported = match &task.last_message {
            Some(message) => Some(Text::new(message)),
            None => task.reported_status().map(|status| Text::new(&status.to_string())),
        };

        Self {
            kind,
            file: file.clone(),
            line: calls[0].line,
            trace: task.trace_or_session_id.as_deref().map(Text::new),
            format: task.format.to_string(),
            tool: Text::new(&fit(&tool_name, TOOL_NAME_WIDTH_MAX, "...")),
            attempts: task.attempts().len(),
            key,
            effects_min: task.effect_count(),
            effects_max: task.effect_count() + task.uncertain_effects,
            identity_source: weakest_link.map_or(Source::Observed, LinkReason::source),
            effect_source: task.effect_source,
            evidence: Text::new(evidence.trim_end()),
            remedy: advice::how_to_settle(kind, task, weakest_link).as_deref().map(Text::new),
            prevention: advice::how_to_prevent(kind, task, key, &calls),
            changed_arguments: changes::between_consecutive(&calls),
            call_count: task.calls.len(),
            calls,
            checks: distinct_lookups(task),
            reported,
        }
    }
}

/// Each different lookup of a task with its result, such as `GET /orders (found nothing)`.
fn distinct_lookups(task: &Task) -> Vec<Text> {
    let lookups = task.lookups.iter().map(|lookup| {
        let result = match lookup.found {
            Found::Unknown => "",
            Found::Something => " (found it)",
            Found::Nothing => " (found nothing)",
            Found::Failed | Found::Lost => " (failed)",
        };
        Text::new(&format!("{}{result}", lookup.operation))
    });
    let mut seen = HashSet::new();
    lookups.filter(|lookup| seen.insert(lookup.clone())).take(ITEMS_PER_FINDING_MAX).collect()
}

impl FindingCall {
    pub(super) fn new(call: &Call, task: &Task) -> Self {
        // The import makes up a status for a tool's result, such as 200 for a success. Such a status is not shown.
        let is_status_real = task.has_logged_statuses();
        let outcome = match call.outcome() {
            None if call.is_logged_by_client => "no result logged".to_owned(),
            None => "seen only at the service".to_owned(),
            Some(CallOutcome::TimedOut) => "timed out".to_owned(),
            Some(CallOutcome::ConnectionReset) => "connection reset".to_owned(),
            Some(CallOutcome::ApparentRejection) => "rejected".to_owned(),
            Some(CallOutcome::UnexplainedError | CallOutcome::AmbiguousError) => "failed".to_owned(),
            Some(CallOutcome::Unconfirmed) => "not confirmed".to_owned(),
            Some(CallOutcome::HiddenFailure) => "may have hidden a failed try".to_owned(),
            Some(CallOutcome::NotSent) => "never sent".to_owned(),
            Some(CallOutcome::Status(status)) => {
                // The client's view interprets the logged status as a success, a rejection or an ambiguous failure.
                let word = match call.client_view().outcome {
                    Outcome::Rejected => "rejected",
                    Outcome::Ambiguous if is_status_real && status >= 500 => "server error",
                    Outcome::Ambiguous => "failed",
                    _ => "succeeded",
                };
                if is_status_real { format!("{word} ({status})") } else { word.to_owned() }
            }
        };
        // Avoid printing "timed out: timed out".
        let result = call.result_excerpt.as_deref().filter(|result| *result != outcome).map(Text::new);
        Self {
            // Lines count from 1, so 0 means that the line is unknown.
            line: (call.line > 0).then_some(call.line),
            key: call.key.text().map(Text::new),
            arguments: call.arguments.as_ref().map_or(Value::Null, |arguments| arguments.to_shown_map().into()),
            outcome,
            result,
            index_in_source: call.index_in_source,
        }
    }
}

fn effect_evidence(kind: FindingKind, task: &Task) -> String {
    let effects = counted(task.effect_count(), "effect");
    let most = task.effect_count() + task.uncertain_effects;
    match (kind, task.effect_source) {
        (FindingKind::Missing, _) => "The client saw or reported a success, but the log shows no effect.".to_owned(),
        (FindingKind::Duplicate, Some(Source::Observed)) => format!("The log shows {effects}."),
        (FindingKind::Duplicate, _) if task.calls.iter().any(|call| call.is_confirmed_by_guard) => {
            format!("The guard saw a call succeed whose client got no result. With its repeat, that makes {effects}.")
        }
        // The service logged nothing, so the import made up a *synthetic* delivery for each id in the responses.
        (FindingKind::Duplicate, _) if task.deliveries().all(|delivery| delivery.is_synthetic) => {
            format!("The same request succeeded {} times, with different ids.", task.effect_count())
        }
        (FindingKind::Duplicate, _) => format!("The service's responses imply {effects}."),
        (FindingKind::PossibleDuplicate, None) => {
            format!("{most} calls may have taken effect; the log has only the client's side.")
        }
        (FindingKind::PossibleDuplicate, Some(_)) => {
            format!("There were between {} and {most} effects.", task.effect_count())
        }
    }
}

/// The sentence that says why the calls are one task.
const fn link_evidence(link: Option<LinkReason>) -> &'static str {
    match link {
        None => "",
        Some(LinkReason::SameOperationId) => "The calls belong to one named task.",
        Some(LinkReason::SameKey) => "The calls share an idempotency key.",
        Some(LinkReason::JobRerun) => "The job that makes the call ran again.",
        Some(LinkReason::SamePayloadAfterFailure) => "A failed call was repeated.",
        Some(LinkReason::SamePayloadWithoutFailure) => "The same arguments were sent again without a failure.",
        Some(LinkReason::NextCallAfterFailure) => "A failed call was followed by an indistinguishable one.",
        Some(LinkReason::NewMadeUpId) => {
            "A failed call was repeated with a new value for an ID that the caller seems to make up."
        }
        Some(LinkReason::Reworded) => "A failed call was followed by one with reworded arguments.",
        Some(LinkReason::PossibleRetry) => "The later call may be a retry or a separate task.",
    }
}
