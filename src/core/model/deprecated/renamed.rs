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

    /// See [`Self::reword`].
    #[deprecated(note = "renamed to `reword`")]
    pub fn say(&self, sentence: &str) -> String {
        self.reword(sentence)
    }
}
