//! The start of a [ticket](super): how the user's client does harm today. Each claim comes from a failing run.

use super::{TicketVerdict, without_repeats};
use crate::advise::advice::{Advice, lost_response};
use crate::advise::text::why_it_never_completes;
use crate::model::spec::RunSpec;
use crate::model::strategy::KeySource;
use crate::search::assumption::AssumptionKind;
use crate::search::safety::assumed::{FailedAssumption, describe_harm};
use crate::trace::OutcomeKind;

pub(super) fn verdict(advice: &Advice) -> TicketVerdict {
    if advice.is_safe() {
        return TicketVerdict::Safe { conditions: advice.conditions() };
    }

    let mut failed = advice.assumptions().failed;
    // `why_it_never_completes` says why the service rejects the requests.
    failed.retain(|failed| failed.assumption.kind != AssumptionKind::RequestsAccepted);

    let mut harms = Vec::from_iter(flaw_of_key(advice).map(str::to_owned));
    if !failed.is_empty() && sdk_drops_key(advice.spec()) {
        harms.push("Your SDK retries without the key.".to_owned());
    }
    harms.extend(describe_failures(advice.spec(), &failed));
    harms.extend(why_it_never_completes(&advice.searched_spec(), &advice.current));
    if harms.is_empty() {
        harms.push(advice.negative_verdict());
    }
    TicketVerdict::NotSafe { summary: summary(advice, &failed), harms: without_repeats(harms) }
}

fn summary(advice: &Advice, failed: &[FailedAssumption]) -> String {
    let Some(failure) = advice.simulate_example_failure() else {
        let summary = match advice.current.never_works {
            Some(OutcomeKind::HonestUnknown) => "your client cannot finish its task without a person",
            Some(_) => "your client never completes its task",
            None => "it is unknown whether your client is safe",
        };
        return summary.to_owned();
    };
    if !matches!(failure.counterexample.kind, OutcomeKind::QuietDuplicate | OutcomeKind::LoudDuplicate) {
        return format!("your client can {}", describe_harm(&failure));
    }

    let culprit = match failed.first().map(|first| first.assumption.kind) {
        Some(AssumptionKind::NoCopies) => "one request",
        _ => "retries",
    };
    let effect = advice.spec().settings().task.effect();
    if effect.is_charge() {
        format!("{culprit} can charge a customer twice")
    } else {
        format!("{culprit} can {} {} twice", effect.infinitive_before_noun(), effect.noun_with_article())
    }
}

/// Why the service cannot recognise this client's repeats, if its key is to blame.
pub(super) fn flaw_of_key(advice: &Advice) -> Option<&'static str> {
    let does_harm = advice.current.example_failure().is_some();
    if !does_harm || !advice.spec().settings().contract.stores_keys() {
        return None;
    }
    match advice.spec().key_source() {
        KeySource::None => Some("Your client sends no key."),
        KeySource::PerAttempt if *advice.answered_spec().key_source() == KeySource::None => {
            Some("Your client passes no key, so your SDK makes a new one for each call.")
        }
        KeySource::PerAttempt => Some("Your client sends a new key with each attempt."),
        KeySource::AfterFirst => Some("Your client sends no key with its first attempt."),
        KeySource::PerRun => Some("Your client makes a new key each time that it starts the task."),
        KeySource::PerIntent if advice.spec().settings().strategy.repeats_intent_key() => None,
        KeySource::PerIntent | KeySource::Hashed => Some("Your client computes its key from the model's arguments."),
        KeySource::Pinned(_) => None,
    }
}

fn sdk_drops_key(run: &RunSpec) -> bool {
    let settings = run.settings();
    let uses_key = settings.contract.stores_keys() && *run.key_source() != KeySource::None;
    uses_key && settings.strategy.transport.as_ref().is_some_and(|sdk| !sdk.repeats_key)
}

/// One sentence for each harm. If the first is a retry that charges again, the other repeats share a sentence.
fn describe_failures(run: &RunSpec, failed: &[FailedAssumption]) -> Vec<String> {
    let effect = run.settings().task.effect();
    let Some(retry) = failed.first().filter(|first| first.assumption.kind == AssumptionKind::NoHiddenEffect) else {
        return failed.iter().map(|failed| failed.assumption.harm(effect)).collect();
    };

    let has_failed = |kind| failed.iter().any(|failed| failed.assumption.kind == kind);
    // No client can stop a copy from reaching a service without keys, so that is listed as the remaining risk.
    let can_prevent_copies = has_failed(AssumptionKind::NoCopies) && run.settings().contract.stores_keys();
    let other_repeats = match (has_failed(AssumptionKind::StartedOnce), can_prevent_copies) {
        (true, true) => Some("A restart, a second worker or a request delivered twice"),
        (true, false) => Some("A restart or a second worker"),
        (false, true) => Some("A request delivered twice"),
        (false, false) => None,
    };

    let mut sentences = vec![describe_retry(run, retry)];
    sentences.extend(other_repeats.map(|repeats| format!("{repeats} can do the same.")));
    for FailedAssumption { assumption, .. } in failed {
        match assumption.kind {
            AssumptionKind::NoHiddenEffect | AssumptionKind::StartedOnce | AssumptionKind::NoCopies => {}
            AssumptionKind::FailedIsTrue => {
                sentences
                    .push(effect.substitute_words("It can also report \"failed\" for a charge that went through."));
            }
            _ => sentences.push(assumption.harm(effect)),
        }
    }
    sentences
}

fn describe_retry(run: &RunSpec, retry: &FailedAssumption) -> String {
    let effect = run.settings().task.effect();
    let example = &retry.failure.counterexample;
    // A client with a lookup survives a lost response, and needs another fault to charge twice.
    if example.plan != lost_response().plan || example.kind != OutcomeKind::QuietDuplicate {
        return retry.assumption.harm(effect);
    }

    // Without keys, no earlier sentence has named the client.
    let retry =
        if run.settings().contract.stores_keys() || !effect.is_charge() { "the retry" } else { "your client retries," };
    let sentence = format!("If a response is lost, {retry} charges again and reports \"completed\".");
    effect.substitute_words(&sentence)
}
