//! Reads how a write ended, from its result and its arguments.
//!
//! A *definite* rejection is certain, like a status of 400. An *apparent* rejection is inferred from an error message,
//! and may be revised if the same call then succeeds.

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
        // A shell command has one output for all its steps. The write's place among those steps decides whether the
        // write caused an error in that output.
        if let Some(place_in_command) = &self.place_in_command {
            // An agent may poll a long command for more output, and a poll's result lacks what was printed before. So
            // only the first result is whole. `end` is unset until that result has been read.
            let is_first_result = self.call.end.is_none();
            return place_in_command.outcome(ShellOutput { is_whole: is_first_result, ..result.as_command_output() });
        }

        let classify = |text: &str, arguments: Option<&Value>| {
            let call = CallInfo { tool: Some(&self.tool_name), arguments };
            reader::classify(RawResponse::Logged { text, is_error: result.is_error }, call)
        };

        // First read the text alone. That is cheap, and is enough to recognise a success.
        match classify(&result.text, None).kind {
            ResponseKind::Success => return CallOutcome::SUCCESS,
            // For a tool such as `deployment_status`, "running" is a complete answer.
            ResponseKind::Pending if access::reports_status(&self.tool_name) => return CallOutcome::SUCCESS,
            _ => {}
        }

        // Otherwise read it again, ignoring words that it quotes from the arguments. The error words may be the call's
        // own, such as the title of a bug report.
        let arguments = self.call.arguments.as_ref().map(|arguments| Value::from(arguments.to_shown_map()));
        let reading = classify(&result.text, arguments.as_ref());
        let first_sentence = result.text.split(". ").next().unwrap_or_default();
        match reading.reason {
            // An SQL statement fails as a whole, whatever words its error quotes from the data.
            Reason::OtherError | Reason::PartialFailure if self.tool_kind == ToolKind::Sql => {
                CallOutcome::ApparentRejection
            }
            // If the first sentence is a refusal, the rest is only advice to the model. That advice may mention the
            // server or its response, which makes the whole text look like another kind of error.
            Reason::OtherError
                if classify(first_sentence, arguments.as_ref()).reason == Reason::RefusalAfterPossibleEffect =>
            {
                CallOutcome::ApparentRejection
            }
            _ => failure::to_outcome(reading),
        }
    }
}
