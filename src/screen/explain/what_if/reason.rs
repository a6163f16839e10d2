//! The reason for each answer on the What if screen, whose questions each change a run: "What if the agent restarts?"
//!
//! Each question has sentences for its usual outcomes. A sentence is used only if the simulated run has the facts that
//! it states. One that credits or blames a key, a retry or a restart also needs the run without that to end otherwise.
//! Any other run gets the explanation that the Why screen gives.
//!
//! Each question has a function, which returns `None` if none of its sentences fits. In those, `before` is the original
//! run, and `after` or `run` is the changed one. Their field `.0` is the trace.
//!
//! Checks such as `key_prevents_effect` and `retry_adds_effect` simulate the run without that cause. `lacks_one_key`
//! means that one key for all requests would have made fewer effects. An *effective* attempt is one that took effect.

use retryscope_core::internal::caveat::Caveat;
use retryscope_core::internal::names;
use retryscope_core::internal::spec::{HasSpec as _, Pin};
use retryscope_core::internal::steps::StepKind;
use retryscope_core::internal::what_if::{Obstacle, Question, has_restart};
use retryscope_core::model::AgentId;
use retryscope_core::model::strategy::Verify;
use retryscope_core::trace::{EventKind, OutcomeKind, Refusal, Report, Response, Trace};

use super::counterfactual::TrueLifetime;
use super::facts::Facts;
use crate::explain::causes::initiator::Initiator;

pub(crate) fn of_run(question: Question, original: &Trace, changed: &Trace) -> String {
    let before = Facts(original);
    let after = Facts(changed);
    // The usual sentences know nothing of a person, and would call their request a retry.
    let has_person = changed.spec().person_waits().is_some();
    if has_person && after.has_request_by(Initiator::Person) && question != Question::SecondOperation {
        return after.explanation();
    }

    let sentence = match question {
        Question::Restart => restart(before, after),
        Question::IgnoredKeys => ignored_keys(before, after),
        Question::SlowService => slow_service(after),
        Question::Rewording => rewording(before, after),
        Question::KeyExpiry => key_expiry(before, after),
        Question::SecondOperation => second_operation(after),
        Question::SecondWorker => second_worker(after),
        Question::ErrorAfterEffect => error_after_effect(after),
        Question::LongerTimeout => longer_timeout(before, after),
        Question::NoRetry => no_retry(before, after),
        Question::NoResponses => no_responses(after),
        Question::LostRequest => lost_request(after),
    };
    sentence.unwrap_or_else(|| after.explanation())
}

/// Why an outcome that looks right cannot be trusted, as when a request is still in flight.
pub(crate) fn of_caveat(caveat: Caveat, changed: &Trace) -> String {
    let [statement, detail] = caveat.sentences(changed);
    match caveat {
        // The headline has made the statement.
        Caveat::OtherArguments(_) => detail,
        Caveat::LateRequest(_) | Caveat::LeftOut => format!("{statement} {detail}"),
    }
}

/// Why a question has no changed run to show.
pub(crate) fn of_obstacle(obstacle: Obstacle) -> String {
    match obstacle {
        Obstacle::AlreadySo => "This run already assumes that.".to_owned(),
        Obstacle::NoStoredKeys => "This service stores no keys, so none can expire.".to_owned(),
        Obstacle::UndecidedKey => {
            "The key per-intent could be pinned or hashed. Set the key to \"pinned\" or \"hashed\" to find out."
                .to_owned()
        }
        Obstacle::TooLarge => "The changed run would have too many events, faults or agents to simulate.".to_owned(),
        Obstacle::Contradiction => "That change contradicts another setting of this run.".to_owned(),
    }
}

fn restart(before: Facts<'_>, run: Facts<'_>) -> Option<String> {
    if !has_restart(run.0) {
        return Some("The agent has finished before the time of the restart.".to_owned());
    }

    let noun = run.noun();
    let attempts = run.effective_attempts();
    let is_resent = run.first_initiator() == Some(Initiator::Restart);
    let is_repeated = is_resent && attempts.contains(&1) && attempts.contains(&2);
    // The original run has at least as many effects, so the restart alone cannot be blamed.
    if is_repeated && run.effects() <= before.effects() {
        let is_retried = before.is_duplicated_by_retry() && before.first_initiator() == Some(Initiator::Agent);
        let other_cause = if is_retried { "its retry does the same" } else { "there is a duplicate too" };
        return Some(format!("The restarted agent sends request 1 again. Without the restart, {other_cause}."));
    }

    let verifies = run.0.scenario().strategy.verify != Verify::None;
    let is_prevented = || is_resent && run.effects() == 1 && run.key_prevents_effect();
    let is_blocked = run.all_requests() == 1 && run.has_step(|step| step == StepKind::Blocks);
    let sentence = if run.has_no_key() && is_repeated && verifies {
        "The restarted agent has forgotten request 1, and it makes no lookup before a first attempt.".to_owned()
    } else if run.has_no_key() && is_repeated {
        format!("The restarted agent has forgotten request 1 and sends it again, which {} another {noun}.", run.verb())
    } else if run.has_key_per_attempt() && is_repeated && run.lacks_one_key() {
        "The restarted agent has forgotten request 1, and sends it again with a new key.".to_owned()
    } else if run.has_hashed_key() && is_repeated && run.has_effects_with_different_keys() && run.lacks_one_key() {
        "The restarted model writes the call in other words, so it gets a new hash.".to_owned()
    } else if run.has_hashed_key() && run.0.spec().rewording().is_none() && is_prevented() {
        "The hash survives only because the restarted agent uses the same words as before.".to_owned()
    } else if run.pin().is_some() && is_prevented() {
        "The key was saved before request 1, so the restarted agent sends the same key, and the service acts once."
            .to_owned()
    } else if is_blocked && run.record_prevents_request() {
        "The call was saved before request 1, so the restarted harness finds it, sends nothing and asks a person."
            .to_owned()
    } else {
        return None;
    };
    Some(sentence)
}

/// The fix for a pinned key that the service does not keep, if a simulation confirms it.
fn fix_of_harness(run: Facts<'_>) -> Option<String> {
    let TrueLifetime { sends_once, asks_person } = run.with_true_lifetime()?;
    let limit = if sends_once { "send once" } else { "stop in time" };
    let person = if asks_person { " and ask a person" } else { "" };
    Some(format!("tell the harness to {limit}{person}"))
}

fn ignored_keys(before: Facts<'_>, after: Facts<'_>) -> Option<String> {
    // A service that required a key stops doing so once it ignores keys, which affects even a strategy without one.
    if before.has_received(|response| response == Response::Refused(Refusal::KeyMissing)) {
        return Some(format!("The service no longer refuses a request without a key. {}", after.explanation()));
    }
    if after.has_no_key() {
        return after
            .ends_like(before)
            .then(|| "This strategy sends no key, so the service has none to ignore.".to_owned());
    }
    let is_ignored =
        after.is_duplicated_by_retry() && after.has_effects_with_same_key() && after.effects() > before.effects();
    if is_ignored && after.pin().is_some() {
        let fix = fix_of_harness(after).map(|fix| format!(" Fix: {fix}.")).unwrap_or_default();
        return Some(format!("The harness resends its key, but the service ignores it and acts again.{fix}"));
    }

    let sentence = if after.effects() == 1 && after.arrivals().count() == 1 && after.ends_like(before) {
        "Only one request reaches the service, so the key has nothing to prevent in this run."
    } else if after.is_duplicated_by_retry() && after.ends_like(before) && !after.has_effects_with_same_key() {
        "The retry has a new key, so it makes no difference whether the service honours keys."
    } else if is_ignored {
        "The retry has the same key, but a key helps only if the service honours it."
    } else if after.is_duplicated_by_copy() && !after.has_retry() && after.0.agents().len() == 1 {
        "The network delivers the request twice, and only a service that honours keys can stop that."
    } else {
        return None;
    };
    Some(sentence.to_owned())
}

fn slow_service(run: Facts<'_>) -> Option<String> {
    let scenario = run.0.scenario();
    let processing = scenario.contract.processing.human();
    let timeout = scenario.strategy.timeout.human();
    let noun = run.noun();
    let has_conflict = run.has_received(|response| response == Response::Refused(Refusal::InProgress));

    let is_too_slow = scenario.contract.processing > scenario.strategy.timeout;
    if run.is_duplicated_by_retry() && is_too_slow && run.retries_during_work() && run.retry_adds_effect() {
        let has_lookup = run.has_event(|event| matches!(event, EventKind::Read { found: None, .. }));
        let lookup = if has_lookup { ", and that a lookup cannot see" } else { "" };
        return Some(format!(
            "The service needs {processing} and the agent waits {timeout}, so it repeats work that is still running{lookup}."
        ));
    }
    (has_conflict && run.kind() == OutcomeKind::HonestUnknown && run.key_prevents_effect()).then(|| {
        format!(
            "The service needs {processing}, and answers a retry in that time with 409 instead of a second {noun}, \
             so a person decides."
        )
    })
}

fn rewording(before: Facts<'_>, run: Facts<'_>) -> Option<String> {
    const TO_COMPARE: &str = "New words break a hashed key: open the run, and compare.";
    let task = &run.0.scenario().task;
    if !run.has_changed_call() {
        return Some("The model writes no retry in this run, so it has nothing to reword.".to_owned());
    }
    // The original retry already has other arguments, such as another amount. The sentences below would blame the new
    // words for the result of that.
    if before.has_changed_call() {
        let is_same = run.ends_like(before);
        return is_same.then(|| "The retry changes its arguments anyway, so new words make no difference.".to_owned());
    }

    let has_new_words =
        run.is_duplicated_by_retry() && run.0.ledger().iter().any(|effect| *run.0.args_of(effect) != task.args);
    let sentence = if run.has_step(|step| matches!(step, StepKind::Refuses(_))) {
        "This harness counts those words as material, so it asks a person. State `material` to let it resend."
            .to_owned()
    } else if run.has_resent_first_words() && run.record_prevents_effect() {
        "The harness resends the saved key with the first arguments, so the new words are never sent.".to_owned()
    } else if run.has_resent_first_words() {
        format!("The new words are never sent. {}", run.explanation())
    } else if run.record_prevents_request() {
        "The harness finds the call by its operation ID, whatever its words, and sends nothing more.".to_owned()
    } else if run.has_hashed_key() && run.has_effects_with_different_keys() && run.lacks_one_key() {
        "New words make a new hash, so the service sees a new key.".to_owned()
    } else if run.has_no_key() && has_new_words && run.lacks_one_key() {
        format!("Without a key, a retry looks new in any words. {TO_COMPARE}")
    } else if run.has_key_per_attempt() && has_new_words && run.lacks_one_key() {
        format!("With a new key, a retry looks new in any words. {TO_COMPARE}")
    } else {
        return None;
    };
    Some(sentence)
}

fn key_expiry(before: Facts<'_>, after: Facts<'_>) -> Option<String> {
    let retention = after.0.scenario().contract.retention.limit()?.human();
    let is_same = after.ends_like(before);
    if after.has_no_key() {
        return is_same.then(|| "This strategy sends no key, so none can expire.".to_owned());
    }
    if is_same && !after.has_retry() {
        return Some(if after.has_replay() {
            format!(
                "The agent does not retry, and the repeat arrives within the {retention} for which the key is kept."
            )
        } else {
            "The agent does not retry, so no retry can be too late.".to_owned()
        });
    }
    if !after.is_duplicated_by_retry() {
        return None;
    }
    if is_same && !after.has_effects_with_same_key() {
        return Some("The retry has a new key, so it makes no difference how long the first key is kept.".to_owned());
    }
    // The expiry is to blame only if the duplicate is new, and the service acted twice on the same key.
    if before.is_duplicate() || !after.has_effects_with_same_key() {
        return None;
    }

    // Request 1 was so slow that it took effect after its retry.
    let is_overtaken = after.effective_attempts().last() == Some(&1);
    let repeat = if is_overtaken { "the late request 1" } else { "the retry" };
    let forgets = format!("The service forgets the key after {retention}, so {repeat} looks new.");
    // The original run kept its keys longer, and had no duplicate.
    let alternative = fix_of_harness(after).map(|fix| format!(", or {fix}")).unwrap_or_default();
    Some(format!("{forgets} Fix: keep keys longer{alternative}."))
}

fn second_operation(run: Facts<'_>) -> Option<String> {
    let noun = run.noun();
    let second = run.0.agents().last()?;
    let id = &run.0.task_of(second).id;
    let first_id = &run.0.scenario().task.id;
    // An effect without a request was in the ledger before the run.
    let effects = run.0.ledger().iter().filter(|effect| effect.agent == second && effect.request.is_some()).count();
    if run.has_hashed_key() && run.key_swallows_effect_of(second) {
        return Some(format!(
            "Equal arguments give an equal hash, so the service takes {id} for a retry of {first_id}, and its {noun} is lost."
        ));
    }
    if effects != 1 {
        return None;
    }
    if run.0.task_of(second).args != run.0.scenario().task.args {
        return Some(format!(
            "{id} is a new operation with its own ID in its arguments, so its {noun} is no duplicate."
        ));
    }

    // A key earns no credit if none is sent, or if the service ignores it.
    let ignores_keys = !run.0.scenario().contract.stores_keys();
    Some(if run.pin().is_some_and(Pin::sends_once) || (ignores_keys && run.record_saves_effect_of(second)) {
        format!("{id} has its own operation ID, so the harness sends it, although the arguments are equal.")
    } else if run.record_saves_effect_of(second) {
        format!(
            "{id} has its own operation ID, so it gets its own key and its own {noun}, although the arguments are equal."
        )
    } else if run.is_duplicate() {
        format!(
            "{id} is a new operation, so its {noun} is no duplicate. The service cannot tell it from the repeat of {first_id}."
        )
    } else {
        format!("{id} is a new operation, so its {noun} is no duplicate, although the arguments are equal.")
    })
}

fn second_worker(run: Facts<'_>) -> Option<String> {
    let worker = run.0.agents().last()?;
    let both_have_effect = run.has_effect_of(AgentId::default()) && run.has_effect_of(worker);
    let has_waited = run.all_requests() == 1 && run.has_step(|step| matches!(step, StepKind::Waits(_)));
    let is_prevented = || run.effects() == 1 && run.has_sent(worker) && run.key_prevents_effect();
    let sentence = if run.has_no_key() && both_have_effect && run.lacks_one_key() {
        "Neither worker knows of the other, and without a key, the service acts for both."
    } else if run.has_key_per_attempt() && both_have_effect && run.lacks_one_key() {
        "Each worker makes its own keys, so the service acts for both."
    } else if run.has_hashed_key() && both_have_effect && run.has_effects_with_different_keys() && run.lacks_one_key() {
        "Each worker's model has its own words, so the two hashes differ, and the service acts for both."
    } else if run.has_hashed_key() && run.0.spec().rewording().is_none() && is_prevented() {
        "The two hashes are equal only because both workers use exactly the same words."
    } else if has_waited && run.record_prevents_request() {
        "The second worker finds the first one's request in the record, so it waits and sends nothing."
    } else if run.pin().is_some() && is_prevented() {
        "Both workers find the same key under the operation ID, so the service acts only once."
    } else {
        return None;
    };
    Some(sentence.to_owned())
}

fn error_after_effect(run: Facts<'_>) -> Option<String> {
    let noun = run.noun();
    let has_error = run.has_received(|response| matches!(response, Response::Error { .. }));
    let is_found = run.has_event(|event| matches!(event, EventKind::Read { found: Some(_), .. }));

    // The ledger is empty, or holds only effects from before the run, which have no request.
    if run.0.ledger().iter().all(|effect| effect.request.is_none()) {
        return Some(format!(
            "No request takes effect in this run, so no 500 follows {}.",
            run.0.scenario().task.effect().one()
        ));
    }
    if !has_error {
        return Some(format!("The 500 never reaches the agent in time. {}", run.explanation()));
    }
    if run.has_replayed_error() && run.kind() == OutcomeKind::HonestUnknown && run.key_prevents_effect() {
        return Some(format!(
            "This service stores the 500 under the key, and replays it. So there is no second {noun}, and a person decides."
        ));
    }
    if is_found && run.kind() == OutcomeKind::Right {
        return Some(format!("A 500 does not mean that nothing happened, and the lookup finds the {noun}."));
    }
    let is_repeated = run.is_duplicated_by_retry() && !is_found && run.retry_adds_effect();
    is_repeated.then(|| {
        format!("A 500 does not mean that nothing happened: the {noun} exists, and the retry {} another.", run.verb())
    })
}

fn longer_timeout(before: Facts<'_>, after: Facts<'_>) -> Option<String> {
    let is_same = after.ends_like(before);
    if !has_waited_in_vain(before) {
        if is_same {
            return Some("Nothing times out in this run, so the length of the timeout does not matter.".to_owned());
        }
        // Nothing timed out, but the timeout also sets how long a harness waits for another attempt in its record.
        if after.has_step(|step| matches!(step, StepKind::Waits(_))) {
            return Some(format!("The harness now waits longer for an attempt in flight. {}", after.explanation()));
        }
        return None;
    }

    let timeout = after.0.scenario().strategy.timeout.human();
    let delay = after.longest_delay().human();
    if !has_waited_in_vain(after) {
        return Some(format!(
            "Waiting {timeout} avoids the timeout only because this delay is {delay}. Another delay can be longer."
        ));
    }
    if is_same && let Some(lost) = after.0.messages().find(|message| message.arrives_at().is_none()) {
        return Some(format!(
            "A lost {} never arrives, however long the agent waits.",
            names::noun(lost.payload).short
        ));
    }
    if after.has_timeout() && after.longest_delay() > after.0.scenario().strategy.timeout {
        return Some(format!("The delay of {delay} is still longer than the timeout of {timeout}."));
    }
    if is_same {
        return None;
    }
    Some(format!("That depends on the times of this run: another delay can outlast {timeout}. {}", after.explanation()))
}

/// Whether an agent timed out, or its SDK sent a request again.
fn has_waited_in_vain(run: Facts<'_>) -> bool {
    run.has_timeout() || run.has_event(|event| matches!(event, EventKind::Resending { .. }))
}

fn no_retry(before: Facts<'_>, after: Facts<'_>) -> Option<String> {
    let noun = after.noun();
    let is_alone = after.0.agents().len() == 1;
    if !before.has_retry() && after.ends_like(before) {
        let copy =
            if after.is_duplicated_by_copy() && is_alone { ", and it is the network that repeats it" } else { "" };
        return Some(format!("The agent sends only one request anyway{copy}."));
    }
    if after.kind() != OutcomeKind::HonestUnknown || after.has_retry() {
        return None;
    }

    if before.is_duplicate() {
        return Some(format!(
            "Without a retry there is no second {noun}, but the agent cannot know the outcome, so a person has to check."
        ));
    }
    (before.kind() != after.kind())
        .then(|| "Without a retry, the agent cannot learn the outcome, so a person has to check.".to_owned())
}

fn no_responses(run: Facts<'_>) -> Option<String> {
    let noun = run.noun();
    let has_failed = matches!(run.0.tally().reports[0], Some(Report::Failed));
    if has_failed && run.has_request_by(Initiator::Agent) && run.is_duplicated_by_retry() && run.retry_adds_effect() {
        return Some(
            "The requests take effect, but the agent takes silence for failure and keeps retrying.".to_owned(),
        );
    }
    (run.kind() == OutcomeKind::HonestUnknown && run.effects() == 1 && run.key_prevents_effect())
        .then(|| format!("The key prevents a second {noun}, but no response proves the first, so a person decides."))
}

fn lost_request(run: Facts<'_>) -> Option<String> {
    if run.kind() != OutcomeKind::Right || run.effective_attempts() != [2] || !run.retry_adds_effect() {
        return None;
    }
    let retry = format!("Request 1 never arrives, so the retry {} the only {}.", run.verb(), run.noun());
    let verifies = run.0.scenario().strategy.verify != Verify::None;
    // Add a warning if the service could not have recognised the retry, had request 1 arrived: the retry has no key, a
    // new key, or the hash of other words.
    Some(if run.has_no_key() && verifies {
        format!("{retry} But to the lookup, a late request looks the same.")
    } else if run.has_no_key()
        || run.has_key_per_attempt()
        || (run.has_hashed_key() && run.0.spec().rewording().is_some())
    {
        format!("{retry} That is luck: a lost response looks the same.")
    } else {
        retry
    })
}
