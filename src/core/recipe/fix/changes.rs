//! The changes that `check`, `explore`, `advise` and the "Why" screen recommend for a scenario file.
//!
//! The changes come in the order in which they can be made:
//!
//! 1. The client gets every part of the recipe that it lacks, set up for today's service. A smaller change might fix
//!    only the file's own fault. For example, a retry without a key would fix a lost request, but charge twice after
//!    a lost response.
//! 2. The service fixes each weakness through which that client could still cause a duplicate or a false report.
//! 3. If step 1 forbade the client to resend, it may now resend.
//!
//! For example, with a service that ignores keys, the client sends once, then the service starts to honour keys, and
//! only then does the client resend its pinned key.

use serde_json::{Value, json};

use super::client::{self, ClientChange};
use super::service::{self, ServiceChange};
use super::trial::{FixChange, is_corrected_by, with_fix, without};
use crate::model::Text;
use crate::model::number::counted;
use crate::model::spec::file::short_strategy_json;
use crate::model::spec::{PinOptions, RunSpec};
use crate::model::text::truncated_name;
use crate::recipe::lifetime;

/// Everything that has to change in a file's client and service.
#[derive(Clone, Debug)]
pub struct Changes {
    run: RunSpec,
    client: Vec<ClientChange>,
    service: Vec<ServiceChange>,
}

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
    /// The changes for the file as it is written, with the fault that it states.
    pub fn for_stated_fault(run: &RunSpec) -> Self {
        let mut changes = Self {
            run: run.clone(),
            client: client::recipe_for_this_run(run),
            service: service::missing_guarantees(run).collect(),
        };
        let run_with_fixed_client = changes.spec_with_client_changes();
        let all: Vec<FixChange> = changes.all().collect();

        // Ask the service only for the changes that still matter once the client is fixed.
        changes.service.retain(|change| {
            if change.removes_a_risk(&run_with_fixed_client) {
                return true;
            }
            // Ordinary faults do not call for this change, but the file may state an extreme fault, such as a request
            // that is days late. Keep the change if the file's run goes wrong without it, and ends well with it.
            let other_changes = without(&all, FixChange::Service(*change));
            let goes_wrong_without_it = !is_corrected_by(run, &other_changes);
            goes_wrong_without_it && is_corrected_by(run, &all)
        });
        changes
    }

    /// The changes after which the file passes the safety check. The check tries many faults besides the one in the
    /// file, so this may add two changes to [`Self::for_stated_fault`]:
    ///
    /// - After an "unknown", a person waits longer before looking in the ledger.
    /// - No retry changes a material argument.
    pub fn to_pass_safety_check(run: &RunSpec) -> Self {
        Self { client: client::recipe_for_all_faults(run), ..Self::for_stated_fault(run) }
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

    /// A sentence on the material arguments, if the client is told to pin its key.
    pub fn material_arguments_line(&self) -> Option<AdviceLine> {
        if !self.client.contains(&ClientChange::PinKey) {
            return None;
        }
        let fixed_client = self.spec_with_client_changes();
        let pin = fixed_client.key_source().pin_options()?;
        // A pin without a list treats every argument as material, so there is nothing to name.
        let names = Vec::from_iter(pin.material.clone()?);
        if names.is_empty() {
            return None;
        }
        let listed = truncated_name(&Text::new(&names.join(", ")));
        Some(AdviceLine::Remark(format!("The material arguments, which a retry must not change, are {listed}.")))
    }

    /// The file with the client's changes, against today's service.
    pub fn spec_with_client_changes(&self) -> RunSpec {
        with_fix(&self.run, &self.client_steps().collect::<Vec<_>>())
    }

    /// The file with all changes.
    pub fn spec_with_all_changes(&self) -> RunSpec {
        with_fix(&self.run, &self.all().collect::<Vec<_>>())
    }

    /// Whether the client's changes are enough for a run of the file, which may have another fault or a crash.
    pub fn fixed_client_survives(&self, failing: &RunSpec) -> bool {
        is_corrected_by(failing, &self.client_steps().collect::<Vec<_>>())
    }

    /// A heading such as "Your client needs 2 changes", and a step for each change that the client can make today. A
    /// client that needs no change gets a single remark instead.
    pub fn client_lines(&self) -> Vec<AdviceLine> {
        if self.client.is_empty() {
            return vec![AdviceLine::Remark("Your client already follows the recipe.".to_owned())];
        }
        if let [ClientChange::LetPersonWait(_)] = self.client[..] {
            return self.lines("A person decides too early".to_owned(), self.client_steps());
        }
        let heading = match self.reason_to_send_once() {
            Some(SendOnceReason::NoKeys) => "Your service takes no keys, so send once".to_owned(),
            Some(SendOnceReason::ShortRetention) => "Keys expire too soon for a safe retry, so send once".to_owned(),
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

    fn lines(&self, heading: String, changes: impl Iterator<Item = FixChange>) -> Vec<AdviceLine> {
        let steps = changes.map(|change| AdviceLine::Step(change.sentence(&self.run)));
        std::iter::once(AdviceLine::Heading(heading)).chain(steps).collect()
    }

    /// `None` if the client can resend to today's service. That needs a service which keeps keys for longer than the
    /// fixed client's timeout.
    pub(crate) fn reason_to_send_once(&self) -> Option<SendOnceReason> {
        if !self.run.settings().contract.stores_keys() {
            return Some(SendOnceReason::NoKeys);
        }
        lifetime::must_send_once(&self.spec_with_client_changes()).then_some(SendOnceReason::ShortRetention)
    }

    pub(crate) fn client_changes(&self) -> &[ClientChange] {
        &self.client
    }

    pub(crate) fn service_changes(&self) -> &[ServiceChange] {
        &self.service
    }

    /// [`Self::client_changes`] as steps of a fix, which can be chained with the service's steps.
    pub(super) fn client_steps(&self) -> impl Iterator<Item = FixChange> {
        self.client.iter().copied().map(FixChange::Client)
    }

    /// The changes to the service, and then the change that lets a client resend after them.
    pub(super) fn service_steps_then_resend(&self) -> impl Iterator<Item = FixChange> {
        let service = self.service.iter().copied().map(FixChange::Service);
        service.chain(self.resend_after_service_changes())
    }

    /// Lifts the rule to send once. `None` if the client has no such rule, or if resending is unsafe even after the
    /// service's changes.
    fn resend_after_service_changes(&self) -> Option<FixChange> {
        let may_already_resend = self.reason_to_send_once().is_none();
        if may_already_resend {
            return None;
        }

        let service = self.service.iter().copied().map(FixChange::Service);
        let changed = with_fix(&self.run, &self.client_steps().chain(service).collect::<Vec<_>>());
        if lifetime::must_send_once(&changed) {
            return None;
        }

        let resend_period = match lifetime::longest_safe_resend_period(&changed) {
            Some(safe_period) => safe_period.min(PinOptions::DEFAULT_KEY_LIFETIME),
            // The service's keys never expire.
            None => PinOptions::DEFAULT_KEY_LIFETIME,
        };
        Some(FixChange::Client(ClientChange::AllowResendsFor(resend_period)))
    }

    fn all(&self) -> impl Iterator<Item = FixChange> {
        self.client_steps().chain(self.service_steps_then_resend())
    }
}

/// Why a client cannot safely resend to its service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SendOnceReason {
    NoKeys,
    /// A key expires so soon that no resend is sure to arrive in time, as with keys kept for 20 s and a 30 s timeout.
    ShortRetention,
}
