//! The user's answers in two lines, from which the reader of a [ticket](super) can tell whether it applies to them.

use std::collections::BTreeSet;

use super::harm::flaw_of_key;
use crate::advise::is_same_service;
use crate::advise::questionnaire::{
    ATTEMPTS, CLIENT_KEY, CONCURRENT, KEY_SUPPORT, LOOKUP, LOOKUP_SUPPORT, REPEAT, RESTARTS, RETENTION, TIMEOUT,
    all_questions, answer_index_in, answer_text_in, described_scenario, is_relevant,
};
use crate::advise::spec::SpecAdvice;
use crate::model::contract::{InProgress, Keys, ReadPath, Repeat};
use crate::model::number::counted;
use crate::model::spec::HasSpec as _;
use crate::model::strategy::OnExhausted;
use crate::model::{Contract, SimDuration, Strategy};
use crate::recipe::vendor::{self, Vendor};

/// For example, `Stripe (v1)`, `Stripe (v1), edited` or `Your service (keys kept 5 minutes)`.
pub fn service_title(contract: &Contract) -> String {
    if let Some(vendor) = Vendor::of(contract) {
        let api = vendor.api.as_ref().map(|api| format!(" ({api})")).unwrap_or_default();
        let edited = if is_unedited_preset(contract) { "" } else { ", edited" };
        format!("{}{api}{edited}", vendor.name)
    } else if !contract.stores_keys() {
        "Your service (no idempotency keys)".to_owned()
    } else if vendor::is_retention_guessed(contract) {
        "Your service (key retention unknown)".to_owned()
    } else {
        format!("Your service (keys kept {})", describe_retention(contract))
    }
}

fn is_unedited_preset(contract: &Contract) -> bool {
    // The ledger holds earlier charges, which say nothing about the service's rules.
    vendor::cited_preset(contract)
        .is_some_and(|preset| is_same_service(preset, &Contract { ledger: preset.ledger.clone(), ..contract.clone() }))
}

fn describe_retention(contract: &Contract) -> String {
    contract.retention.limit().map_or("forever".to_owned(), SimDuration::in_words)
}

pub(super) struct AnswerSummary<'a> {
    advice: &'a SpecAdvice,
    contract: &'a Contract,
    /// The IDs of the questions whose answer comes from neither the user nor a vendor's documentation.
    assumed: BTreeSet<String>,
}

impl<'a> AnswerSummary<'a> {
    pub(super) fn new(advice: &'a SpecAdvice) -> Self {
        let contract = &advice.spec().settings().contract;
        let mut assumed = advice.assumed_answers();
        if let Some(vendor) = Vendor::of(contract) {
            assumed.retain(|id| match id.as_str() {
                KEY_SUPPORT | RETENTION | REPEAT => false,
                CONCURRENT => vendor.is_concurrency_assumed,
                _ => true,
            });
        }
        Self { advice, contract, assumed }
    }

    /// How late an effect can appear in a lookup. `None` if the service has no lookup.
    pub(super) fn lookup_lag(&self) -> Option<SimDuration> {
        if self.contract.reads.path != ReadPath::Works {
            return None;
        }
        match Vendor::of(self.contract).and_then(|vendor| vendor.lookup_lag) {
            Some(documented) if self.assumed.contains(LOOKUP_SUPPORT) => Some(documented),
            _ => Some(self.contract.reads.lag),
        }
    }

    fn mark(&self, question_id: &str) -> &'static str {
        if self.assumed.contains(question_id) { " (assumed)" } else { "" }
    }

    /// For example, `Service: no keys, or not sure. Charges can be found at once by customer and amount (assumed).`
    pub(super) fn service_line(&self) -> String {
        let contract = self.contract;
        let keys = match contract.keys {
            Keys::Stored => "keys are optional",
            Keys::Required => "keys are required",
            Keys::Refused => "keys are rejected",
            Keys::Ignored if is_unedited_preset(contract) => "no keys",
            Keys::Ignored => "no keys, or not sure",
        };

        let mut sentences = vec![format!("{keys}{}", self.mark(KEY_SUPPORT))];
        if contract.stores_keys() {
            let mark = if vendor::is_retention_guessed(contract) { " (a guess)" } else { self.mark(RETENTION) };
            sentences.push(format!("They are kept {}{mark}", describe_retention(contract)));
            sentences.push(self.describe_repeat());
        }
        sentences.push(self.describe_lookup());
        self.advice.spec().settings().task.effect().substitute_words(&format!("Service: {}.", sentences.join(". ")))
    }

    fn describe_repeat(&self) -> String {
        let response = match self.contract.repeat {
            Repeat::Replay => "the first response",
            Repeat::Conflict => "409 \"already done\" after the first request",
        };
        let meanwhile = match self.contract.in_progress {
            InProgress::Conflict if self.contract.repeat == Repeat::Conflict => "or 409 \"in progress\"",
            InProgress::Conflict => "or 409",
            InProgress::Wait => "and waits",
            InProgress::BothRun => "but may run too",
        };
        format!(
            "A repeat gets {response}{}, {meanwhile} while that request runs{}",
            self.mark(REPEAT),
            self.mark(CONCURRENT)
        )
    }

    fn describe_lookup(&self) -> String {
        let Some(lag) = self.lookup_lag() else { return "Charges cannot be looked up".to_owned() };
        let when = if lag.is_zero() { "at once".to_owned() } else { format!("after {}", lag.in_words()) };
        let criterion = if self.contract.reads.by_key { "key" } else { "customer and amount" };
        format!("Charges can be found {when} by {criterion}{}", self.mark(LOOKUP_SUPPORT))
    }

    /// For example, `Client: no lookup; 3 attempts, then "failed"; 30-second timeout, no SDK retries; restarted only by
    /// hand.`
    pub(super) fn client_line(&self) -> String {
        let run = self.advice.answered_spec();
        let strategy = described_scenario(run).strategy;
        // The ticket begins with a flawed key, so that key is repeated only to mark it as assumed.
        let names_key = flaw_of_key(self.advice).is_none() || self.assumed.contains(CLIENT_KEY);

        let mut parts = Vec::new();
        for question in all_questions() {
            let answer = || answer_text_in(&question, run);
            let part = match question.id.as_str() {
                CLIENT_KEY if names_key && is_relevant(&question, run) => format!("key: {}", answer()),
                ATTEMPTS => describe_attempts(&strategy),
                TIMEOUT => format!("{}, {}", describe_timeout(strategy.timeout), describe_sdk(&strategy)),
                RESTARTS if strategy.crash.is_some() || answer_index_in(&question, run).is_some() => {
                    format!("restarted {}", answer())
                }
                LOOKUP | RESTARTS => answer(),
                _ => continue,
            };
            parts.push(part + self.mark(&question.id));
        }
        format!("Client: {}.", parts.join("; "))
    }
}

fn describe_attempts(strategy: &Strategy) -> String {
    let last_resort = match strategy.on_exhausted {
        OnExhausted::Failed => "\"failed\"",
        OnExhausted::Escalate => "ask a person",
        OnExhausted::Completed => "\"completed\"",
    };
    format!("{}, then {last_resort}", counted(strategy.max_attempts.get(), "attempt"))
}

fn describe_timeout(timeout: SimDuration) -> String {
    let seconds = timeout.as_ms() / 1_000;
    if seconds < 60 && timeout == SimDuration::secs(seconds) {
        format!("{seconds}-second timeout")
    } else {
        format!("timeout of {}", timeout.in_words())
    }
}

fn describe_sdk(strategy: &Strategy) -> String {
    let Some(sdk) = &strategy.transport else { return "no SDK retries".to_owned() };
    let retries = if sdk.retries.get() == 1 { "retry" } else { "retries" };
    let key = if sdk.repeats_key { "with the same key" } else { "without a key" };
    format!("{} SDK {retries} {key}, each after {}", sdk.retries, sdk.timeout.in_words())
}
