//! The user's answers in two lines, from which the reader of a [ticket](super) can tell whether it applies to them.

use std::collections::BTreeMap;

use super::harm::flaw_of_key;
use super::procedure::Lookup;
use crate::advise::Advice;
use crate::advise::given::Certainty;
use crate::advise::questionnaire::{
    ATTEMPTS, CLIENT_KEY, CONCURRENT, KEY_SUPPORT, LOOKUP, LOOKUP_SUPPORT, REPEAT, RESTARTS, RETENTION, TIMEOUT,
    all_questions, answer_index_in, answer_text_in, described_scenario, is_relevant,
};
use crate::advise::{Question, is_same_service};
use crate::model::contract::{InProgress, Keys, ReadPath, Repeat};
use crate::model::number::counted;
use crate::model::spec::RunSpec;
use crate::model::strategy::OnExhausted;
use crate::model::{Contract, SimDuration, Strategy};
use crate::recipe::vendor::{self, Vendor};

/// For example, `Stripe (v1)`, `Stripe (v1), edited` or `Your service (keys kept 5 minutes)`.
pub fn service_title(contract: &Contract) -> String {
    if let Some(vendor) = Vendor::of(contract) {
        let api = vendor.api.as_ref().map_or_default(|api| format!(" ({api})"));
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
    advice: &'a Advice,
    contract: &'a Contract,
    /// By the ID of each question.
    certainties: BTreeMap<String, Certainty>,
}

impl<'a> AnswerSummary<'a> {
    pub(super) fn new(advice: &'a Advice) -> Self {
        let certainties = all_questions().into_iter().map(|question| {
            let certainty = advice.given_answers().certainty(&question, advice.answered_spec());
            (question.id, certainty)
        });
        Self { advice, contract: &advice.spec().settings().contract, certainties: certainties.collect() }
    }

    pub(super) fn lookup(&self) -> Lookup {
        let reads = &self.contract.reads;
        if reads.path != ReadPath::Works {
            return Lookup::None;
        }
        // A contract has no lag by default, so only an answer can state that there is none.
        if !reads.lag.is_zero() || self.advice.given_answers().contains(LOOKUP_SUPPORT) {
            return Lookup::Lag(reads.lag);
        }
        Vendor::of(self.contract).and_then(|vendor| vendor.lookup_lag).map_or(Lookup::UnknownLag, Lookup::Lag)
    }

    fn mark(&self, question_id: &str) -> &'static str {
        self.certainties[question_id].mark()
    }

    /// For example, `Service: no keys, or not sure. Charges can be found by customer and amount (assumed).`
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
            sentences.push(format!("They are kept {}{}", describe_retention(contract), self.mark(RETENTION)));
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
        let when = match self.lookup() {
            Lookup::None => return "Charges cannot be looked up".to_owned(),
            Lookup::UnknownLag => String::new(),
            Lookup::Lag(SimDuration::ZERO) => " at once".to_owned(),
            Lookup::Lag(lag) => format!(" after {}", lag.in_words()),
        };
        let criterion = if self.contract.reads.by_key { "key" } else { "customer and amount" };
        format!("Charges can be found{when} by {criterion}{}", self.mark(LOOKUP_SUPPORT))
    }

    /// For example, `Client: no lookup; 3 attempts, then "failed"; 30-second timeout, no SDK retries; restarted only by
    /// hand (assumed).`
    pub(super) fn client_line(&self) -> String {
        let run = self.advice.answered_spec();
        let strategy = described_scenario(run).strategy;
        // The ticket begins with a flawed key, so that key is repeated only to mark it as assumed.
        let names_key = flaw_of_key(self.advice).is_none() || self.certainties[CLIENT_KEY] == Certainty::Assumed;

        let mut parts = Vec::new();
        for question in all_questions() {
            let answer = || answer_text_in(&question, run);
            let part = match question.id.as_str() {
                CLIENT_KEY if names_key && is_relevant(&question, run) => format!("key: {}", answer()),
                ATTEMPTS => describe_attempts(&strategy),
                TIMEOUT => format!("{}, {}", describe_timeout(strategy.timeout), describe_sdk(&strategy)),
                RESTARTS => describe_restarts(&question, run),
                LOOKUP => answer(),
                _ => continue,
            };
            parts.push(part + self.mark(&question.id));
        }
        format!("Client: {}.", parts.join("; "))
    }
}

/// A listed answer and a crash complete "restarted …". Any other description is a clause of its own.
fn describe_restarts(question: &Question, run: &RunSpec) -> String {
    let answer = answer_text_in(question, run);
    let is_listed = answer_index_in(question, run).is_some_and(|index| answer == *question.answers[index].say);
    if is_listed || run.settings().strategy.crash.is_some() { format!("restarted {answer}") } else { answer }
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
