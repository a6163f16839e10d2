//! The reason for each answer on the "What if" screen. Each question changes a run: "What if the agent restarts?"
//!
//! Each question has a function with sentences for its usual outcomes. The function returns a sentence only if that
//! sentence is true of the changed run. For example, it says "The key prevents a second charge" only if the run has one
//! charge, and would have more without keys. If no sentence fits, the reason is the general explanation that the Why
//! screen gives.
//!
//! In those functions, `before` or `original` is the run as it was, and `after` or `changed` has the question's change.
//! A check that [simulates the run again](super::facts) comes last in its condition.

mod agents;
mod keys;
mod responses;
mod rewording;
mod second_operation;

use retryscope_core::judgement::caveat::Caveat;
use retryscope_core::trace::{OutcomeKind, Trace};
use retryscope_core::what_if::{NoRunReason, WhatIfQuestion};

use super::facts::RunFacts;
use crate::explain::causes::initiator::RetryInitiator;

pub(crate) fn of_run(question: WhatIfQuestion, original: &Trace, changed: &Trace) -> String {
    let before = RunFacts { trace: original };
    let after = RunFacts { trace: changed };
    let reason = sentence_for_question(question, before, after).unwrap_or_else(|| after.general_explanation());

    if question == WhatIfQuestion::LostRequest
        && changed.worst() == OutcomeKind::Right
        && let Some(fault) = after.harmful_look_alike()
    {
        return format!("{reason} That is luck: {fault} looks the same.");
    }
    reason
}

fn sentence_for_question(question: WhatIfQuestion, before: RunFacts<'_>, after: RunFacts<'_>) -> Option<String> {
    // The sentences describe one operation, as in "the retry makes the only charge".
    if before.trace.scenario().tasks().len() > 1 {
        return None;
    }

    // After a report of "unknown", a person may run the operation again. The usual sentences would wrongly call that
    // request a retry, so give the general explanation instead.
    let person_ran_it_again =
        after.trace.spec().person_wait_time().is_some() && after.has_request_by(RetryInitiator::Person);
    // `SecondOperation` is exempt, because its sentences describe the added operation, and so stay true.
    let is_about_first_operation = question != WhatIfQuestion::SecondOperation;
    if person_ran_it_again && is_about_first_operation {
        return None;
    }

    match question {
        WhatIfQuestion::Restart => agents::restart_reason(before, after),
        WhatIfQuestion::IgnoredKeys => keys::ignored_keys(before, after),
        WhatIfQuestion::SlowService => responses::slow_service(after),
        WhatIfQuestion::Rewording => rewording::reason(before, after),
        WhatIfQuestion::KeyExpiry => keys::key_expiry(before, after),
        WhatIfQuestion::SecondOperation => second_operation::reason(after),
        WhatIfQuestion::SecondWorker => agents::second_worker_reason(after),
        WhatIfQuestion::ErrorAfterEffect => responses::error_after_effect(after),
        WhatIfQuestion::LongerTimeout => responses::longer_timeout(before, after),
        WhatIfQuestion::NoRetry => responses::no_retry(before, after),
        WhatIfQuestion::NoResponses => responses::no_responses(after),
        WhatIfQuestion::LostRequest => responses::lost_request(after),
    }
}

/// Why an outcome that looks right cannot be trusted, as when a request is still in flight.
pub(crate) fn of_caveat(caveat: Caveat, changed: &Trace) -> String {
    let [statement, detail] = caveat.sentences(changed);
    match caveat {
        // The headline above the reason already says that the effect is not the intended one.
        Caveat::OtherArguments(_) => detail,
        Caveat::LateRequest(_) | Caveat::CircumstanceNotSimulated => format!("{statement} {detail}"),
    }
}

/// Why a question has no changed run to show.
pub(crate) fn of_missing_run(reason: NoRunReason) -> String {
    match reason {
        NoRunReason::AlreadyTrue => "The run already assumes that.".to_owned(),
        NoRunReason::NoRetryToReword => "Only a retry would be reworded.".to_owned(),
        NoRunReason::NoStoredKeys => "This service stores no keys, so none can expire.".to_owned(),
        NoRunReason::KeyUnknownAfterRewording => {
            "The key per-intent could be pinned or hashed. Set the key to \"pinned\" or \"hashed\" to find out."
                .to_owned()
        }
        NoRunReason::TooLarge => "The changed run would have too many events, faults or agents to simulate.".to_owned(),
        NoRunReason::Contradiction => "That change contradicts another setting of this run.".to_owned(),
    }
}
