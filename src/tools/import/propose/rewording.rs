//! Carries a reworded retry from the log into the scenario, as the strategy's `drift`.
//!
//! For example, a refund's `reason` changes from "damaged" to "arrived broken". Without the drift, the advice would
//! make `reason` material, and a harness that followed it would refuse the very retry that the log shows.
//!
//! Only free text counts, because a call with a new recipient is another operation.

use retryscope_core::model::contract::Mismatch;
use retryscope_core::model::number::WholeNumber;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::strategy::Drift;
use retryscope_core::trace::{Payload, Refusal, Response};
use serde_json::{Map, Value};

use super::{Certainty, Proposal};
use crate::evidence::fields;
use crate::import::task::{Call, Task};

impl Proposal {
    /// A strategy has only one drift. It starts at the first reworded attempt, and has each argument's first new text.
    pub(super) fn infer_rewording(&mut self, task: &Task) {
        let first_arguments = self.scenario.task.args.map();
        let mut first_reworded_attempt = None;
        let mut new_words = Map::new();
        for (index, attempt) in task.attempts().iter().enumerate().skip(1) {
            for (name, value) in attempt[0].argument_map() {
                if first_arguments.get(&name).is_some_and(|first| is_reworded(&name, first, &value)) {
                    first_reworded_attempt.get_or_insert(index + 1);
                    new_words.entry(name).or_insert(value);
                }
            }
        }
        let Some(attempt) = first_reworded_attempt else { return };

        let names: Vec<&str> = new_words.keys().map(String::as_str).collect();
        let value = format!("new {} from attempt {attempt}", names.join(", "));
        self.explain("strategy.drift", value, Certainty::Observed, "a retry has other words");
        self.scenario.strategy.drift = Some(drift(attempt, new_words));
    }

    /// The default service refuses a used key with other arguments. If the simulation has that refusal, although the
    /// logged retry succeeded, the real service does not compare them.
    pub(super) fn infer_mismatch(&mut self, task: &Task) {
        let Some(drift) = &self.scenario.strategy.drift else { return };
        let attempts = task.attempts();
        let mut reworded_attempts = attempts.iter().skip(drift.from_attempt.get() as usize - 1);
        let was_refused = task.calls.iter().any(|call| call.status() == Some(422));
        if was_refused || !reworded_attempts.any(|attempt| attempt.iter().any(Call::succeeded)) {
            return;
        }

        let Ok(trace) = RunSpec::from_scenario(self.scenario.clone()).simulate() else { return };
        let is_refused_in_simulation = trace.messages().any(|message| {
            matches!(message.payload, Payload::Response { answer: Response::Refused(Refusal::KeyReused), .. })
        });
        if is_refused_in_simulation {
            self.mark_contract_inferred();
            self.scenario.contract.mismatch = Mismatch::Answer;
            self.explain("contract.mismatch", "answer", Certainty::Inferred, "a used key succeeded with other words");
        }
    }
}

/// Whether an argument holds free text in both calls, and that text differs.
fn is_reworded(name: &str, first: &Value, retry: &Value) -> bool {
    if first == retry || !first.is_string() || !retry.is_string() {
        return false;
    }
    // A remark, such as a `reason`, may be a single word. A `title` or a `body` must read as prose in either call.
    let is_prose = |text: &Value| drift(2, Map::from_iter([(name.to_owned(), text.clone())])).changes_only_prose();
    fields::is_free_text(name) || is_prose(first) || is_prose(retry)
}

fn drift(from_attempt: usize, args: Map<String, Value>) -> Drift {
    Drift { from_attempt: WholeNumber::nearest(from_attempt), args, key_follows: false }
}
