//! Explains the answers to the "What if" questions about late, lost and failed responses, and how the agent reacts.
//!
//! The [parent module](super) has the rules for these functions.

use retryscope_core::model::AgentId;
use retryscope_core::trace::steps::StepKind;
use retryscope_core::trace::{EventKind, OutcomeKind, Report, Response, names};
use retryscope_core::what_if::has_restart;

use crate::explain::causes::initiator::RetryInitiator;
use crate::explain::what_if::facts::RunFacts;

/// What if the service is slow?
pub(super) fn slow_service(after: RunFacts<'_>) -> Option<String> {
    let scenario = after.trace.scenario();
    let processing = scenario.contract.processing.human();
    let timeout = scenario.strategy.timeout.human();

    let is_too_slow = scenario.contract.processing > scenario.strategy.timeout;
    // After a crash, or within an SDK, it is not the agent's timeout that leads to the retry.
    let agent_gives_up =
        !has_restart(after.trace) && after.initiator_of_second_request() == Some(RetryInitiator::Agent);
    if is_too_slow
        && agent_gives_up
        && after.is_duplicated_by_retry()
        && after.repeats_running_work()
        && after.retry_adds_effect()
    {
        let lookup_finds_nothing = after.has_event(|event| matches!(event, EventKind::Read { found: None, .. }));
        let lookup = if lookup_finds_nothing { ", and that a lookup cannot see" } else { "" };
        return Some(format!(
            "The service needs {processing} and the agent waits {timeout}, so it repeats work that is still running{lookup}."
        ));
    }

    if after.outcome() == OutcomeKind::HonestUnknown && after.runs_out_of_attempts_during_work() {
        return Some(format!(
            "The service needs {processing}, and the attempts run out first, so a person decides. \
             A conflict (409) only says that it is still working."
        ));
    }
    None
}

/// What if the service charges, then returns 500?
pub(super) fn error_after_effect(after: RunFacts<'_>) -> Option<String> {
    let noun = after.effect_noun();
    let has_received_error = after.has_received(|response| matches!(response, Response::Error { .. }));
    let lookup_finds_effect = after.has_event(|event| matches!(event, EventKind::Read { found: Some(_), .. }));

    // The ledger is empty, or holds only effects from before the run, which have no request.
    if after.trace.ledger().iter().all(|effect| effect.request.is_none()) {
        return Some(format!(
            "No request takes effect in this run, so no 500 follows {}.",
            after.trace.scenario().task.effect().noun_with_article()
        ));
    }
    if !has_received_error {
        return Some(format!("The 500 never reaches the agent in time. {}", after.general_explanation()));
    }
    if after.has_replayed_error() && after.outcome() == OutcomeKind::HonestUnknown && after.key_prevents_duplicate() {
        return Some(format!(
            "This service stores the 500 under the key, and replays it. So there is no second {noun}, and a person decides."
        ));
    }
    if lookup_finds_effect && after.outcome() == OutcomeKind::Right {
        return Some(format!("A 500 does not mean that nothing happened, and the lookup finds the {noun}."));
    }
    let retry_duplicates = after.is_duplicated_by_retry() && after.has_effect_after_error();
    if !lookup_finds_effect && retry_duplicates && after.retry_adds_effect() {
        let verb = after.effect_verb();
        return Some(format!(
            "A 500 does not mean that nothing happened: the {noun} exists, and the retry {verb} another."
        ));
    }
    None
}

/// What if we wait longer?
pub(super) fn longer_timeout(before: RunFacts<'_>, after: RunFacts<'_>) -> Option<String> {
    if !has_timeout_or_sdk_retry(before) {
        return longer_timeout_if_nothing_timed_out(before, after);
    }

    let timeout = after.trace.scenario().strategy.timeout.human();
    let delay = after.longest_delay().human();
    if !has_timeout_or_sdk_retry(after) {
        return Some(format!(
            "Waiting {timeout} avoids the timeout only because this delay is {delay}. Another delay can be longer."
        ));
    }

    // Even with the longer wait, an agent times out or its SDK retries.
    let ends_as_before = after.has_same_counts_and_outcomes_as(before);
    if ends_as_before && let Some(lost) = after.trace.messages().find(|message| message.arrives_at().is_none()) {
        return Some(format!(
            "A lost {} never arrives, however long the agent waits.",
            names::of_message_kind(lost.payload).short
        ));
    }
    if after.has_timeout() && after.longest_delay() > after.trace.scenario().strategy.timeout {
        return Some(format!("The delay of {delay} is still longer than the timeout of {timeout}."));
    }
    if ends_as_before {
        return None;
    }
    // "That" is the new outcome, which the headline above this sentence states.
    Some(format!(
        "That depends on the times of this run: another delay can outlast {timeout}. {}",
        after.general_explanation()
    ))
}

fn longer_timeout_if_nothing_timed_out(before: RunFacts<'_>, after: RunFacts<'_>) -> Option<String> {
    if after.has_same_counts_and_outcomes_as(before) {
        return Some("Nothing times out in this run, so the length of the timeout does not matter.".to_owned());
    }
    // Nothing timed out, but the timeout also sets how long a harness waits for an attempt already in flight.
    if after.has_harness_step(|step| matches!(step, StepKind::Waits(_))) {
        return Some(format!("The harness now waits longer for an attempt in flight. {}", after.general_explanation()));
    }
    None
}

fn has_timeout_or_sdk_retry(run: RunFacts<'_>) -> bool {
    run.has_timeout() || run.has_event(|event| matches!(event, EventKind::Resending { .. }))
}

/// What if we never retry?
pub(super) fn no_retry(before: RunFacts<'_>, after: RunFacts<'_>) -> Option<String> {
    let noun = after.effect_noun();
    if before.total_request_count() == 1 && after.has_same_counts_and_outcomes_as(before) {
        let copy = if after.is_duplicated_by_copy() { ", and it is the network that repeats it" } else { "" };
        return Some(format!("The agent sends only one request anyway{copy}."));
    }
    // Both sentences below say that there was no retry and that a person has to check, so both facts must hold.
    if after.outcome() != OutcomeKind::HonestUnknown || after.has_retry() {
        return None;
    }

    if before.has_duplicate() {
        return Some(format!(
            "Without a retry there is no second {noun}, but the agent cannot know the outcome, so a person has to check."
        ));
    }
    // If the original run was unknown even with its retries, their absence is not the cause.
    if before.outcome() != OutcomeKind::HonestUnknown {
        return Some("Without a retry, the agent cannot learn the outcome, so a person has to check.".to_owned());
    }
    None
}

/// What if no response ever comes?
pub(super) fn no_responses(after: RunFacts<'_>) -> Option<String> {
    let noun = after.effect_noun();
    let first_agent = AgentId::default();
    let report = after.trace.tally().reports[first_agent.index()];
    let retries_and_gives_up = report == Some(Report::Failed) && after.has_request_by(RetryInitiator::Agent);
    if retries_and_gives_up && after.is_duplicated_by_retry() && after.retry_adds_effect() {
        return Some(
            "The requests take effect, but the agent takes silence for failure and keeps retrying.".to_owned(),
        );
    }
    if after.outcome() == OutcomeKind::HonestUnknown && after.effect_count() == 1 && after.key_prevents_duplicate() {
        return Some(format!(
            "The key prevents a second {noun}, but no response proves the first, so a person decides."
        ));
    }
    None
}

/// What if the request is lost instead?
pub(super) fn lost_request(after: RunFacts<'_>) -> Option<String> {
    let succeeds_on_attempt_2 = after.outcome() == OutcomeKind::Right && after.attempts_that_took_effect() == [2];
    // For example, "... the retry makes the only charge."
    (succeeds_on_attempt_2 && after.retry_adds_effect()).then(|| {
        format!("Request 1 never arrives, so the retry {} the only {}.", after.effect_verb(), after.effect_noun())
    })
}
