//! Which answers the user has given, and which were only prefilled. A run cannot hold that.

use std::collections::BTreeSet;

use super::questionnaire::{CLIENT_KEY, TIMEOUT, all_questions, answer_index_in};
use super::{Answer, Question, default_scenario};
use crate::model::Contract;
use crate::model::spec::{KeySource, RunSpec};

#[derive(Clone, Debug, Default)]
pub struct GivenAnswers {
    question_ids: BTreeSet<String>,
    /// False if the answers about the client were prefilled from the user's own scenario.
    starts_from_built_in_client: bool,
}

impl GivenAnswers {
    pub fn for_built_in_client() -> Self {
        Self { starts_from_built_in_client: true, ..Self::default() }
    }

    pub fn add(&mut self, question: &Question) {
        self.question_ids.insert(question.id.clone());
    }

    /// Call this when a preset replaces the answers about the service.
    pub fn forget_service(&mut self) {
        for question in all_questions().iter().filter(|question| is_about_service(question)) {
            self.question_ids.remove(&question.id);
        }
    }

    /// The run that the user means by the answers in `answered`.
    ///
    /// If a client passes no key, but its SDK retries "with the same key", that SDK makes a new key for each call, as
    /// Stripe's does. A file that no such answer has changed is taken literally, as `check` takes it.
    pub fn run_to_judge(&self, answered: &RunSpec) -> RunSpec {
        let settings = answered.settings();
        let sdk_makes_key = [CLIENT_KEY, TIMEOUT].iter().any(|id| self.question_ids.contains(*id))
            && *answered.key_source() == KeySource::None
            && settings.strategy.transport.as_ref().is_some_and(|sdk| sdk.repeats_key)
            && settings.contract.stores_keys();
        if sdk_makes_key {
            answered.edited(|parts| parts.set_key_source(KeySource::PerAttempt))
        } else {
            answered.clone()
        }
    }

    /// The IDs of the questions that have their default answer in `answered`, although the user did not choose it.
    pub(super) fn assumed_in(&self, answered: &RunSpec) -> BTreeSet<String> {
        let defaults = RunSpec::from_scenario(default_scenario(Contract::default()));
        all_questions()
            .into_iter()
            .filter(|question| !self.question_ids.contains(&question.id))
            .filter(|question| self.starts_from_built_in_client || is_about_service(question))
            .filter(|question| answer_index_in(question, answered) == answer_index_in(question, &defaults))
            .map(|question| question.id)
            .collect()
    }
}

fn is_about_service(question: &Question) -> bool {
    question.answers.iter().any(Answer::is_of_service)
}
