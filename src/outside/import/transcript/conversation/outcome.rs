//! Reads how a write ended, from its result and from what was asked.

use serde_json::Value;

use super::Write;
use crate::evidence::reader::{self, Call, Input, Kind, Rule};
use crate::import::failure::command::Output;
use crate::import::task::Outcome;
use crate::import::tool_kind::ToolKind;
use crate::import::transcript::ToolResult;
use crate::import::{access, failure};

impl Write {
    pub(super) fn outcome(&self, result: &ToolResult) -> Outcome {
        if result.was_declined {
            return Outcome::REJECTED;
        }
        if let Some(step) = &self.command {
            return step.outcome(Output { is_whole: self.call.end.is_none(), ..result.output() });
        }
        let read = |text: &str, arguments: Option<&Value>| {
            let call = Call { tool: Some(&self.operation), arguments };
            reader::read(Input::Logged { text, is_error: result.is_error }, call)
        };
        match read(&result.text, None).kind {
            Kind::Success => return Outcome::SUCCESS,
            // "Running" is the answer that the tool was asked for.
            Kind::Pending if access::reports_status(&self.operation) => return Outcome::SUCCESS,
            _ => {}
        }
        // The error words may be the call's own, such as the title of a bug report.
        let arguments = self.call.arguments.as_ref().map(|arguments| Value::from(arguments.to_map()));
        let reading = read(&result.text, arguments.as_ref());
        let first_sentence = result.text.split(". ").next().unwrap_or_default();
        match reading.rule {
            // A statement fails as a whole, whatever words its error quotes from the data.
            Rule::OtherError | Rule::PartialFailure if self.kind == ToolKind::Sql => Outcome::Declined,
            // What follows a refusal is advice to the model, which may mention the server or its response.
            Rule::OtherError if read(first_sentence, arguments.as_ref()).rule == Rule::WordedRefusal => {
                Outcome::Declined
            }
            _ => failure::to_outcome(reading),
        }
    }
}
