//! Why the run of a question ends as it does.
//!
//! Each question has sentences for its usual outcomes. A sentence is used only if the simulated run has the facts that
//! it states. Any other run gets the explanation that Why gives.

use retryscope_core::internal::circumstance::{Obstacle, Question};

use crate::model::strategy::{KeyPolicy, Verify};
use crate::model::{AgentId, SimDuration};
use crate::trace::{EventKind, Message, OutcomeKind, Payload, Refusal, Report, Response, Snapshot, Trace};
use crate::tui::causes::History;
use crate::tui::key_kind::{is_hashed, is_pinned};

pub(super) fn of_run(question: Question, original: &Trace, changed: &Trace) -> String {
    let before = Facts(original);
    let after = Facts(changed);
    let sentence = match question {
        Question::Restart => restart(after),
        Question::IgnoredKeys => ignored_keys(before, after),
        Question::SlowService => slow_service(after),
        Question::Rewording => rewording(after),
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

pub(super) fn of_obstacle(question: Question, obstacle: Obstacle, run: &Trace) -> String {
    let noun = Facts(run).noun();
    match obstacle {
        Obstacle::AlreadySo if question == Question::Rewording => {
            "In this run, the model already changes its retry.".to_owned()
        }
        Obstacle::AlreadySo => "That is already the case in this run.".to_owned(),
        Obstacle::NoStoredKeys => "This service stores no keys, so none can expire.".to_owned(),
        Obstacle::HashIncludesId => format!(
            "Equal arguments give an equal hash, so the second {noun} would be lost. \
             The simulated hash includes the operation ID, so it cannot show that."
        ),
        Obstacle::TooLarge => "The changed run would have too many events, faults or agents to simulate.".to_owned(),
        Obstacle::Contradiction => "That change contradicts another setting of this run.".to_owned(),
    }
}

/// How a strategy's key differs from one request to the next.
#[derive(Clone, Copy, PartialEq, Eq)]
enum KeyKind {
    None,
    NewPerAttempt,
    Hashed,
    Pinned,
    /// The sentences below do not cover it.
    Other,
}

/// What can be said about a finished run. The agent is the first one.
#[derive(Clone, Copy)]
struct Facts<'a>(&'a Trace);

impl<'a> Facts<'a> {
    fn key(self) -> KeyKind {
        let strategy = &self.0.scenario().strategy;
        let sdk_drops_key = strategy.transport.as_ref().is_some_and(|sdk| !sdk.repeats_key);
        match strategy.key {
            KeyPolicy::None => KeyKind::None,
            _ if sdk_drops_key => KeyKind::Other,
            KeyPolicy::PerAttempt => KeyKind::NewPerAttempt,
            _ if is_hashed(strategy) => KeyKind::Hashed,
            _ if is_pinned(strategy) => KeyKind::Pinned,
            _ => KeyKind::Other,
        }
    }

    fn noun(self) -> &'a str {
        &self.0.scenario().task.effect().noun
    }

    /// The effects of the agent's operation.
    fn effects(self) -> u16 {
        self.0.tally().by_task[0]
    }

    fn is_duplicate(self) -> bool {
        self.effects() > 1
    }

    fn kind(self) -> OutcomeKind {
        self.0.kinds()[0]
    }

    fn ends_like(self, other: Self) -> bool {
        (self.effects(), self.kind()) == (other.effects(), other.kind())
    }

    /// The requests that the agent sent, without the network's copies.
    fn requests(self) -> impl Iterator<Item = &'a Message> {
        self.0.messages().filter(|message| {
            message.agent == AgentId::default() && matches!(message.payload, Payload::Request { copy_of: None, .. })
        })
    }

    fn has_retry(self) -> bool {
        self.requests().nth(1).is_some()
    }

    /// The agent's attempts that took effect, in the order of the ledger.
    fn effective_attempts(self) -> Vec<u32> {
        let own = self.0.ledger().iter().filter(|effect| effect.agent == AgentId::default());
        let requests = own.filter_map(|effect| Some(self.0.message(effect.request?).payload));
        requests
            .filter_map(|sent| if let Payload::Request { attempt, .. } = sent { Some(attempt) } else { None })
            .collect()
    }

    /// Whether a retry caused a duplicate, and not only a copy or another agent.
    fn is_duplicated_by_retry(self) -> bool {
        let attempts = self.effective_attempts();
        attempts.iter().any(|attempt| *attempt != attempts[0])
    }

    fn has_event(self, is_wanted: impl Fn(EventKind) -> bool) -> bool {
        self.0.events().iter().any(|event| is_wanted(event.what))
    }

    fn has_replay(self) -> bool {
        self.0.tally().replays > 0
    }

    fn has_timeout(self) -> bool {
        self.0.tally().timeouts > 0
    }

    /// Whether an agent received such a response while it waited.
    fn has_received(self, is_wanted: impl Fn(Response) -> bool) -> bool {
        self.has_event(|event| {
            let EventKind::Arrived(id) = event else { return false };
            matches!(self.0.message(id).payload, Payload::Response { answer, .. } if is_wanted(answer))
        })
    }

    /// The longest time that a message or the service took.
    fn longest_delay(self) -> SimDuration {
        let delays = self.0.messages().filter_map(|message| Some(message.arrives_at()?.since(message.sent_at)));
        delays.fold(self.0.scenario().contract.processing, SimDuration::max)
    }

    fn explanation(self) -> String {
        let world = Snapshot::at(self.0, self.0.end());
        let explanation = History { trace: self.0, world: &world }.explain();
        format!("{} {}", explanation.headline, explanation.detail).trim_end().to_owned()
    }
}

fn restart(run: Facts<'_>) -> Option<String> {
    let noun = run.noun();
    let attempts = run.effective_attempts();
    let is_repeated = attempts.contains(&1) && attempts.contains(&2);
    let verifies = run.0.scenario().strategy.verify != Verify::None;
    let is_prevented = run.effects() == 1 && run.has_replay();
    Some(match run.key() {
        KeyKind::None if is_repeated && verifies => {
            "The restarted agent has forgotten request 1, and it makes no lookup before a first attempt.".to_owned()
        }
        KeyKind::None if is_repeated => {
            format!("The restarted agent has forgotten request 1 and sends it again, which makes another {noun}.")
        }
        KeyKind::NewPerAttempt if is_repeated => {
            "The restarted agent has forgotten request 1, and sends it again with a new key.".to_owned()
        }
        KeyKind::Pinned if is_prevented => {
            "The key was saved before request 1, so the restarted agent sends the same key, and the service acts once."
                .to_owned()
        }
        KeyKind::Hashed if is_prevented => {
            "The hash survives only because the restarted agent uses the same words as before.".to_owned()
        }
        _ => return None,
    })
}

fn ignored_keys(before: Facts<'_>, after: Facts<'_>) -> Option<String> {
    let sentence = match after.key() {
        KeyKind::None => "This strategy sends no key, so the service has none to ignore.",
        _ if after.effects() == 1 && after.ends_like(before) => {
            "Only one request reaches the service, so the key has nothing to prevent in this run."
        }
        KeyKind::NewPerAttempt | KeyKind::Hashed if after.is_duplicated_by_retry() && after.ends_like(before) => {
            "The retry has a new key, so it makes no difference whether the service honours keys."
        }
        KeyKind::Pinned | KeyKind::Hashed if after.is_duplicated_by_retry() => {
            "A key helps only if the service honours it. This agent retries anyway, \
             but the full recipe sends once and asks a person."
        }
        _ if after.is_duplicate() && !after.has_retry() && after.0.agents().len() == 1 => {
            "The network delivers the request twice, and only a service that honours keys can stop that."
        }
        _ => return None,
    };
    let is_true = after.key() == KeyKind::None || after.is_duplicate() || !before.has_replay();
    is_true.then(|| sentence.to_owned())
}

fn slow_service(run: Facts<'_>) -> Option<String> {
    let scenario = run.0.scenario();
    let processing = scenario.contract.processing.human();
    let timeout = scenario.strategy.timeout.human();
    let noun = run.noun();
    let has_conflict = run.has_received(|response| response == Response::Refused(Refusal::InProgress));

    if run.is_duplicated_by_retry() && run.has_timeout() {
        let has_lookup = run.has_event(|event| matches!(event, EventKind::Read { found: None, .. }));
        let lookup = if has_lookup { ", and that a lookup cannot see" } else { "" };
        return Some(format!(
            "The service needs {processing} and the agent waits {timeout}, so it repeats work that is still running{lookup}."
        ));
    }
    (has_conflict && run.kind() == OutcomeKind::HonestUnknown).then(|| {
        format!(
            "The service needs {processing}, and answers a retry in that time with 409 instead of a second {noun}, \
             so a person decides."
        )
    })
}

fn rewording(run: Facts<'_>) -> Option<String> {
    const TO_COMPARE: &str = "New words break a hashed key: press Enter and then c.";
    let strategy = &run.0.scenario().strategy;
    // The attempts before and after a restart are both first attempts, in the first words.
    let first_attempts = 1 + u32::from(strategy.crash.is_some());
    let is_retried =
        run.requests().any(|sent| matches!(sent.payload, Payload::Request { attempt, .. } if attempt > first_attempts));
    Some(match run.key() {
        _ if !is_retried => "The model writes no retry in this run, so it has nothing to reword.".to_owned(),
        KeyKind::Pinned => {
            "The harness resends the saved key with the first arguments, so the new words are never sent.".to_owned()
        }
        KeyKind::Hashed if run.is_duplicated_by_retry() => {
            "New words make a new hash, so the service sees a new key.".to_owned()
        }
        KeyKind::None if run.is_duplicated_by_retry() => {
            format!("Without a key, a retry looks new in any words. {TO_COMPARE}")
        }
        KeyKind::NewPerAttempt if run.is_duplicated_by_retry() => {
            format!("With a new key, a retry looks new in any words. {TO_COMPARE}")
        }
        _ => return None,
    })
}

fn key_expiry(before: Facts<'_>, after: Facts<'_>) -> Option<String> {
    let retention = after.0.scenario().contract.retention.limit()?.human();
    let is_same = after.ends_like(before);
    Some(match after.key() {
        KeyKind::None => "This strategy sends no key, so none can expire.".to_owned(),
        _ if is_same && !after.has_retry() && after.has_replay() => {
            format!(
                "The agent does not retry, and the repeat arrives within the {retention} for which the key is kept."
            )
        }
        _ if is_same && !after.has_retry() => "The agent does not retry, so no retry can be too late.".to_owned(),
        KeyKind::NewPerAttempt | KeyKind::Hashed if is_same && after.is_duplicated_by_retry() => {
            "The retry has a new key, so it makes no difference how long the first key is kept.".to_owned()
        }
        KeyKind::Pinned | KeyKind::Hashed if after.is_duplicated_by_retry() && !before.is_duplicate() => {
            let is_overtaken = after.effective_attempts().last() == Some(&1);
            let repeat = if is_overtaken { "the late request 1" } else { "the retry" };
            format!(
                "The service forgets the key after {retention}, so {repeat} looks new. \
                 Unlike this agent, the full recipe stops in time and asks a person."
            )
        }
        _ => return None,
    })
}

fn second_operation(run: Facts<'_>) -> Option<String> {
    let noun = run.noun();
    let second = run.0.agents().last()?;
    let id = &run.0.task_of(second).id;
    let first_id = &run.0.scenario().task.id;
    if run.0.kinds()[second.index()] != OutcomeKind::Right {
        return None;
    }
    Some(if run.key() == KeyKind::Pinned {
        format!(
            "{id} has its own operation ID, so it gets its own key and its own {noun}, although the arguments are equal."
        )
    } else if run.is_duplicate() {
        format!(
            "{id} is a new operation, so its {noun} is right. The service cannot tell it from the repeat of {first_id}."
        )
    } else {
        format!("{id} is a new operation and not a retry, so its {noun} is right, although the arguments are equal.")
    })
}

fn second_worker(run: Facts<'_>) -> Option<String> {
    let worker = run.0.agents().last()?;
    let has_effect = |agent| run.0.ledger().iter().any(|effect| effect.agent == agent && effect.request.is_some());
    let both_have_effect = has_effect(AgentId::default()) && has_effect(worker);
    let sentence = match run.key() {
        KeyKind::None if both_have_effect => {
            "Neither worker knows of the other, and without a key, the service acts for both."
        }
        KeyKind::NewPerAttempt if both_have_effect => "Each worker makes its own keys, so the service acts for both.",
        KeyKind::Pinned if run.effects() == 1 => {
            "Both workers find the same key under the operation ID, so the service acts only once."
        }
        KeyKind::Hashed if run.effects() == 1 => {
            "The two hashes are equal only because both workers use exactly the same words."
        }
        _ => return None,
    };
    Some(sentence.to_owned())
}

fn error_after_effect(run: Facts<'_>) -> Option<String> {
    let noun = run.noun();
    let has_error = run.has_received(|response| matches!(response, Response::Error { .. }));
    let has_replayed_error = run.has_received(|response| response == Response::Error { replayed: true });
    let is_found = run.has_event(|event| matches!(event, EventKind::Read { found: Some(_), .. }));

    if !has_error {
        return Some(format!("The 500 never reaches the agent in time. {}", run.explanation()));
    }
    if has_replayed_error && run.kind() == OutcomeKind::HonestUnknown {
        return Some(format!(
            "The service replays its stored 500 for the same key, so there is no second {noun}, and a person decides."
        ));
    }
    if is_found && run.kind() == OutcomeKind::Right {
        return Some(format!("A 500 does not mean that nothing happened, and the lookup finds the {noun}."));
    }
    let is_repeated = run.is_duplicated_by_retry() && !is_found;
    is_repeated
        .then(|| format!("A 500 does not mean that nothing happened: the {noun} exists, and the retry makes another."))
}

fn longer_timeout(before: Facts<'_>, after: Facts<'_>) -> Option<String> {
    let timeout = after.0.scenario().strategy.timeout.human();
    let delay = after.longest_delay().human();
    let has_waited_in_vain =
        |run: Facts<'_>| run.has_timeout() || run.has_event(|event| matches!(event, EventKind::Resending { .. }));
    let lost = after.0.messages().find(|message| message.arrives_at().is_none());

    Some(if !has_waited_in_vain(before) {
        "Nothing times out in this run, so the length of the timeout does not matter.".to_owned()
    } else if !has_waited_in_vain(after) {
        format!("Waiting {timeout} avoids the retry only because this delay is {delay}. Another delay can be longer.")
    } else if let Some(lost) = lost.filter(|_| after.ends_like(before)) {
        format!("A lost {} never arrives, however long the agent waits.", lost.word())
    } else if after.has_timeout() && after.longest_delay() > after.0.scenario().strategy.timeout {
        format!("The delay of {delay} is still longer than the timeout of {timeout}.")
    } else if after.ends_like(before) {
        return None;
    } else {
        format!("That depends on the times of this run: another delay can outlast {timeout}. {}", after.explanation())
    })
}

fn no_retry(before: Facts<'_>, after: Facts<'_>) -> Option<String> {
    let noun = after.noun();
    let is_alone = after.0.agents().len() == 1;
    if !before.has_retry() && after.ends_like(before) {
        let copy = if after.is_duplicate() && is_alone { ", and it is the network that repeats it" } else { "" };
        return Some(format!("The agent sends only one request anyway{copy}."));
    }
    (after.kind() == OutcomeKind::HonestUnknown && !after.has_retry()).then(|| {
        format!("Without a retry there is no second {noun}, but the agent cannot know the outcome, so a person has to check.")
    })
}

fn no_responses(run: Facts<'_>) -> Option<String> {
    let noun = run.noun();
    let has_failed = matches!(run.0.tally().reports[0], Some(Report::Failed));
    if has_failed && run.is_duplicated_by_retry() {
        return Some(
            "The requests take effect, but the agent takes silence for failure and keeps retrying.".to_owned(),
        );
    }
    (run.kind() == OutcomeKind::HonestUnknown && run.effects() == 1 && run.has_replay())
        .then(|| format!("The key prevents a second {noun}, but no response proves the first, so a person decides."))
}

fn lost_request(run: Facts<'_>) -> Option<String> {
    if run.kind() != OutcomeKind::Right || run.effective_attempts() != [2] {
        return None;
    }
    let retry = format!("Request 1 never arrives, so the retry makes the only {}.", run.noun());
    let verifies = run.0.scenario().strategy.verify != Verify::None;
    Some(match run.key() {
        KeyKind::None if verifies => format!("{retry} But to the lookup, a late request looks the same."),
        KeyKind::None | KeyKind::NewPerAttempt => format!("{retry} That is luck: a lost response looks the same."),
        _ => retry,
    })
}
