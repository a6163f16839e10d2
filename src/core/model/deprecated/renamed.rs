//! The earlier names of renamed methods.

use serde_json::Value;

use crate::model::task::Args;
use crate::model::{Effect, Scenario, SimDuration, Strategy, Task};

impl Scenario {
    /// See [`Self::agent_settings`].
    #[deprecated(note = "renamed to `agent_settings`")]
    pub fn player(&self, n: usize) -> (&Task, &Strategy, SimDuration) {
        self.agent_settings(n)
    }

    /// See [`Self::all_agent_settings`].
    #[deprecated(note = "renamed to `all_agent_settings`")]
    pub fn players(&self) -> impl Iterator<Item = (&Task, &Strategy, SimDuration)> {
        self.all_agent_settings()
    }

    /// See [`Self::with_horizon_for`].
    #[deprecated(note = "renamed to `with_horizon_for`")]
    pub fn reaching(&self, latest: SimDuration) -> Self {
        self.with_horizon_for(latest)
    }

    /// See [`Self::to_expanded_json`].
    #[deprecated(note = "renamed to `to_expanded_json`")]
    pub fn written_out(&self) -> Value {
        self.to_expanded_json()
    }
}

impl Effect {
    /// See [`Self::substitute_nouns`].
    #[deprecated(note = "renamed to `substitute_nouns`")]
    pub fn reword(&self, sentence: &str) -> String {
        self.substitute_nouns(sentence)
    }

    /// See [`Self::argument_texts`].
    #[deprecated(note = "renamed to `argument_texts`")]
    pub fn shown(&self, args: &Args) -> Vec<String> {
        self.argument_texts(args)
    }

    /// See [`Self::action_phrase`].
    #[deprecated(note = "renamed to `action_phrase`")]
    pub fn does(&self, args: &Args) -> String {
        self.action_phrase(args)
    }

    /// See [`Self::noun_with_article`].
    #[deprecated(note = "renamed to `noun_with_article`")]
    pub fn one(&self) -> String {
        self.noun_with_article()
    }

    /// See [`Self::default_for`].
    #[deprecated(note = "renamed to `default_for`")]
    pub fn usual(args: &Args) -> &'static Self {
        Self::default_for(args)
    }

    /// See [`Self::args_suffix`].
    #[deprecated(note = "renamed to `args_suffix`")]
    pub fn in_detail(&self, args: &Args) -> String {
        self.args_suffix(args)
    }

    /// See [`Self::substitute_nouns`].
    #[deprecated(note = "renamed to `substitute_nouns`")]
    pub fn say(&self, sentence: &str) -> String {
        self.substitute_nouns(sentence)
    }
}
