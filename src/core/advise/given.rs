//! Which answers the user has given, and which were only prefilled. A run cannot hold that.

use std::collections::BTreeSet;

use super::questionnaire::{
    CLIENT_KEY, CONCURRENT, CUSTOM_SERVICE_NAME, KEY_SUPPORT, REPEAT, RESTARTS, RETENTION, TIMEOUT, all_questions,
    answer_index_in, unlisted_restarts,
};
use super::{Answer, Question, default_scenario};
use crate::model::contract::Retention;
use crate::model::spec::RunSpec;
use crate::model::strategy::KeySource;
use crate::model::{Contract, Text};
use crate::recipe::vendor::{self, Vendor};

#[derive(Clone, Debug, Default)]
pub struct GivenAnswers {
    question_ids: BTreeSet<String>,
    /// False if the answers about the client were prefilled from the user's own scenario.
    starts_from_built_in_client: bool,
    /// Whether the answers about the service were prefilled from neither a file nor a preset that the user chose.
    starts_from_built_in_service: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Certainty {
    /// The answer comes from the user, their file, a probe or a vendor's documentation.
    Stated,
    /// It is a default that nobody has confirmed.
    Assumed,
    /// It is a retention that nobody has stated.
    Guessed,
}

impl Certainty {
    /// The words to append to an answer.
    pub const fn mark(self) -> &'static str {
        match self {
            Self::Stated => "",
            Self::Assumed => " (assumed)",
            Self::Guessed => " (a guess)",
        }
    }
}

impl GivenAnswers {
    pub fn for_built_in_client() -> Self {
        Self { starts_from_built_in_client: true, ..Self::default() }
    }

    /// Says that nobody has described the service. Its retention is then a guess until the user states it.
    #[must_use]
    pub fn with_built_in_service(self) -> Self {
        Self { starts_from_built_in_service: true, ..self }
    }

    pub fn add(&mut self, question: &Question) {
        self.question_ids.insert(question.id.clone());
    }

    /// Call this when a preset replaces the answers about the service.
    pub fn forget_service(&mut self) {
        self.starts_from_built_in_service = false;
        for question in all_questions().iter().filter(|question| is_about_service(question)) {
            self.question_ids.remove(&question.id);
        }
    }

    /// The run that the user means by the answers in `answered`. An unanswered retention is marked as a guess.
    ///
    /// If a client passes no key, but its SDK retries "with the same key", that SDK makes a new key for each call, as
    /// Stripe's does. A file that no such answer has changed is taken literally, as `check` takes it.
    pub fn run_to_judge(&self, answered: &RunSpec) -> RunSpec {
        let settings = answered.settings();
        let sdk_makes_key = [CLIENT_KEY, TIMEOUT].iter().any(|id| self.question_ids.contains(*id))
            && *answered.key_source() == KeySource::None
            && settings.strategy.transport.as_ref().is_some_and(|sdk| sdk.repeats_key)
            && settings.contract.stores_keys();
        answered.edited(|scenario| {
            if sdk_makes_key {
                scenario.strategy.key = KeySource::PerAttempt;
            }
            if self.lacks_retention(&settings.contract) {
                let contract = &mut scenario.contract;
                vendor::mark_retention_as_guessed(contract);
                // With that mark, it is no longer the preset whose name it has.
                contract.name = Text::new(CUSTOM_SERVICE_NAME);
            }
        })
    }

    /// Whether the service keeps keys forever only because that is the default.
    fn lacks_retention(&self, contract: &Contract) -> bool {
        let is_unanswered = self.starts_from_built_in_service && !self.contains(RETENTION);
        is_unanswered && contract.stores_keys() && contract.retention == Retention::Forever
    }

    pub(super) fn contains(&self, question_id: &str) -> bool {
        self.question_ids.contains(question_id)
    }

    /// How far the answer that `answered` gives to a question can be trusted.
    pub fn certainty(&self, question: &Question, answered: &RunSpec) -> Certainty {
        let contract = &answered.settings().contract;
        if question.id == RETENTION && (vendor::is_retention_guessed(contract) || self.lacks_retention(contract)) {
            return Certainty::Guessed;
        }

        let vendor = Vendor::of(contract);
        let has_source = vendor.is_some() || vendor::cites_own_source(contract);
        let is_stated_elsewhere = match question.id.as_str() {
            KEY_SUPPORT | RETENTION | REPEAT => has_source,
            CONCURRENT => has_source && !vendor.is_some_and(|vendor| vendor.is_concurrency_assumed),
            // A file without a restart does not say that there is none.
            RESTARTS => !unlisted_restarts(answered).is_empty(),
            _ => !self.starts_from_built_in_client && !is_about_service(question),
        };
        if is_stated_elsewhere || self.contains(&question.id) {
            return Certainty::Stated;
        }

        let defaults = RunSpec::from_scenario(default_scenario(Contract::default()));
        let is_default = answer_index_in(question, answered) == answer_index_in(question, &defaults);
        if is_default { Certainty::Assumed } else { Certainty::Stated }
    }
}

fn is_about_service(question: &Question) -> bool {
    question.answers.iter().any(Answer::is_of_service)
}
