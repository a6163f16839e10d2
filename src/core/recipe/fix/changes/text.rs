//! Presents the recommended [`Changes`] to the user, as lines of advice or as JSON to paste into a scenario file.
//!
//! ```text
//! Your service takes no keys, so send once:                      `client_lines`
//! - Save the call under its operation ID, and send it once. …
//! Only the service can remove the remaining risk:                `service_lines`
//! - The service must honour idempotency keys.
//! - Only after that, resend the pinned key.
//! ```

use serde_json::{Value, json};

use super::{Changes, SendOnceReason};
use crate::model::Text;
use crate::model::number::counted;
use crate::model::spec::file::short_strategy_json;
use crate::model::text::truncated_name;
use crate::recipe::fix::client::ClientChange;
use crate::recipe::fix::retention_request;
use crate::recipe::fix::trial::FixChange;

/// A line of a fix.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdviceLine {
    /// It introduces the steps below it, and has no final punctuation.
    Heading(String),
    Step(String),
    /// The evidence, or a limit of the fix.
    Remark(String),
}

impl AdviceLine {
    /// The line as plain text, with `bullet` before a step.
    pub fn into_text(self, bullet: &str) -> String {
        match self {
            Self::Heading(heading) => heading + ":",
            Self::Step(step) => format!("{bullet}{step}"),
            Self::Remark(remark) => remark,
        }
    }
}

impl Changes {
    /// A heading such as "Your client needs 2 changes", and a step for each change that the client can make today. A
    /// client that needs no change gets a single remark instead.
    pub fn client_lines(&self) -> Vec<AdviceLine> {
        if self.client.is_empty() {
            return vec![AdviceLine::Remark("Your client already follows the recipe.".to_owned())];
        }
        // The only flaw may be that a person reads the ledger too soon, such as after 1 min if a request takes 90 s.
        if let [ClientChange::LetPersonWait(_)] = self.client[..] {
            return self.lines("A person decides too early".to_owned(), self.client_steps());
        }
        let heading = match self.reason_to_send_once() {
            Some(SendOnceReason::NoKeys) => "Your service takes no keys, so send once".to_owned(),
            Some(SendOnceReason::ShortRetention) => "Keys expire too soon for a safe retry, so send once".to_owned(),
            Some(SendOnceReason::OverlappingRequests) => {
                "Two requests with one key can both run, so send once".to_owned()
            }
            Some(SendOnceReason::GuessedRetention) => "The key retention is a guess, so send once".to_owned(),
            None => format!("Your client needs {}", counted(self.client.len(), "change")),
        };
        self.lines(heading, self.client_steps())
    }

    /// A heading, and the service's changes, after which the client may resend. Empty if the service needs none.
    pub fn service_lines(&self) -> Vec<AdviceLine> {
        if self.service.is_empty() {
            return Vec::new();
        }
        self.lines("Only the service can remove the remaining risk".to_owned(), self.service_steps_then_resend())
    }

    /// A sentence that asks for the key retention, if that is a guess.
    pub fn retention_line(&self) -> Option<AdviceLine> {
        retention_request(&self.run).map(AdviceLine::Remark)
    }

    fn lines(&self, heading: String, changes: impl Iterator<Item = FixChange>) -> Vec<AdviceLine> {
        let steps = changes.map(|change| AdviceLine::Step(change.sentence(&self.run)));
        std::iter::once(AdviceLine::Heading(heading)).chain(steps).collect()
    }

    /// A sentence on the material arguments, if the client is told to pin its key.
    pub fn material_arguments_line(&self) -> Option<AdviceLine> {
        if !self.client.contains(&ClientChange::PinKey) {
            return None;
        }
        let fixed_client = self.spec_with_client_changes();
        let pin = fixed_client.key_source().pin_options()?;
        // `None` makes every argument material, and an empty list makes none material. Neither has names to print.
        let names = Vec::from_iter(pin.material.clone()?);
        if names.is_empty() {
            return None;
        }
        let listed = truncated_name(&Text::new(&names.join(", ")));
        Some(AdviceLine::Remark(format!("The material arguments, which a retry must not change, are {listed}.")))
    }

    /// The top-level fields of the file that the client's changes replace, with their new values.
    pub fn changed_fields(&self) -> Vec<(&'static str, Value)> {
        let fixed = self.spec_with_client_changes();
        let before = json!(self.run);
        let mut after = json!(fixed);
        let mut names = vec!["strategy", "others", "whatIf"];
        names.retain(|name| before[name] != after[name]);

        // The user pastes this strategy, so leave out its name and the fields that have their default.
        if let Some(pin) = fixed.key_source().pin_options() {
            after["strategy"] = short_strategy_json(&fixed.base_scenario().strategy, pin.clone());
        }
        names.into_iter().map(|name| (name, after[name].take())).collect()
    }
}
