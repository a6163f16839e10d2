//! Chooses the arguments and the key of an attempt, in a run with circumstances or with a pinned or hashed key.
//!
//! For example, the model first writes "March invoice", and rewords its retry as "Invoice for March". A hashed key
//! then changes. A harness that pins its key consults its record instead, which holds the first key and arguments.

use crate::model::participants::rules::RunRules;
use crate::model::spec::KeySource;
use crate::sim::Run;
use crate::trace::steps::StepKind;
use crate::trace::{Key, KeyId, Recorder};

impl<'a, R: Recorder> Run<'a, R> {
    /// The model writes a call, and the harness gives it a key.
    #[cold]
    pub(in crate::sim) fn start_attempt_with_rules(&mut self, rules: &'a RunRules<'a>) {
        let agent_rules = rules.for_agent(self.agent_id);

        // The model may reword any call that repeats the operation. The attempt number cannot show a repeat, because an
        // agent that has lost its memory in a restart counts from 1 again.
        let is_repeat = std::mem::replace(&mut self.operation_mut().has_been_called, true);
        let next_attempt = self.agent.remembered_attempts() + 1;
        self.agent.args = agent_rules.args_for_attempt(next_attempt, is_repeat);
        self.log_step(StepKind::Called(self.agent.args));
        if self.try_report_cached_success() {
            return;
        }

        match agent_rules.key_source {
            KeySource::Pinned(_) => self.consult_record(),
            KeySource::Hashed => self.send_attempt(Some(self.hash_of_tool_and_args())),
            // The fields of a `Strategy` fully describe these keys. That includes `HashedWithId`, a hash with the
            // operation ID, which a strategy states as a `per-intent` key that follows the arguments.
            KeySource::None
            | KeySource::PerAttempt
            | KeySource::PerIntent
            | KeySource::PerRun
            | KeySource::AfterFirst
            | KeySource::HashedWithId => self.send_attempt(self.key_of_strategy()),
        }
    }

    /// Nothing is really hashed here. The table `args_classes` gives one number to all calls with the same tool and
    /// arguments, and the trace stores the text of their key under that number.
    fn hash_of_tool_and_args(&self) -> Key {
        Key::Given(KeyId(self.args_classes.of(self.agent.args).fingerprint))
    }
}
