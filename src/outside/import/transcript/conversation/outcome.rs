//! Reads how a write ended, from its result and its arguments.
//!
//! A *definite* rejection is certain, like a status of 400. An *apparent* rejection is inferred from an error message,
//! such as "Template not found". Both count as no effect. But if the same call later succeeds, the error may not have
//! been a real rejection, so a later pass turns it into a possible effect.

use serde_json::Value;

use super::Write;
use crate::evidence::reader::{self, CallInfo, RawResponse, Reason, ResponseKind};
use crate::import::failure::command::ShellOutput;
use crate::import::task::CallOutcome;
use crate::import::tool_kind::ToolKind;
use crate::import::transcript::ToolResult;
use crate::import::{access, failure};

impl Write {
    pub(super) fn outcome(&self, result: &ToolResult) -> CallOutcome {
        if result.was_denied_by_user {
            return CallOutcome::DEFINITE_REJECTION;
        }
        // A line such as `curl URL; make` has one output for all its commands. The write's place among them decides
        // whether the write caused an error in that output.
        if let Some(place_in_command) = &self.place_in_command {
            // A long command has several results if the agent polls it. Only the first has the whole output so far,
            // because each later result leaves out what was printed before. `end` is unset until the first result.
            let is_first_result = self.call.end.is_none();
            return place_in_command.outcome(ShellOutput { is_whole: is_first_result, ..result.as_command_output() });
        }

        let classify = |text: &str, arguments: Option<&Value>| {
            let call = CallInfo { tool: Some(&self.tool_name), arguments };
            reader::classify(RawResponse::Logged { text, is_error: result.is_error }, call)
        };

        // First classify the text alone. That is cheap, and is enough to recognise a success.
        match classify(&result.text, None).kind {
            ResponseKind::Success => return CallOutcome::SUCCESS,
            // For a tool such as `deployment_status`, "running" is a complete answer.
            ResponseKind::Pending if access::reports_status(&self.tool_name) => return CallOutcome::SUCCESS,
            _ => {}
        }

        // A successful result may look like an error because it echoes an argument, such as the title "Login failed".
        // So classify it again with the arguments, which makes the classifier ignore the echoed words.
        let arguments = self.call.arguments.as_ref().map(|arguments| Value::from(arguments.to_shown_map()));
        let classification = classify(&result.text, arguments.as_ref());
        let is_unrecognised_error = classification.reason == Reason::OtherError;
        let sounds_partly_done = classification.reason == Reason::PartialFailure;

        // An SQL statement fails as a whole, so it had no effect even if its error sounds as if a part was done.
        if self.tool_kind == ToolKind::Sql && (is_unrecognised_error || sounds_partly_done) {
            return CallOutcome::ApparentRejection;
        }

        // Advice can hide a rejection. In "Template not found. Pick another to avoid an invalid response",
        // the words "invalid response" mislead the classifier. So try the first sentence alone.
        if is_unrecognised_error {
            let first_sentence = result.text.split(". ").next().unwrap_or_default();
            if classify(first_sentence, arguments.as_ref()).reason == Reason::LooksLikeRefusal {
                return CallOutcome::ApparentRejection;
            }
        }
        failure::to_outcome(classification)
    }
}
