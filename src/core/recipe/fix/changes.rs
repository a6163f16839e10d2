//! The changes that `check`, `explore` and the "Why" screen list for a scenario file, and that `advise` spells out.
//!
//! The changes come in the order in which they can be made:
//!
//! 1. The client gets every part of the recipe that it lacks, set up for today's service. A smaller change might fix
//!    only the file's own fault. For example, a retry without a key would fix a lost request, but charge twice after
//!    a lost response.
//! 2. The service fixes each weakness through which that client could still cause a duplicate or a false report.
//! 3. If the client was told to send only once, the service's changes may now allow it to resend.
//!
//! For example, with a service that ignores keys, the client sends once, then the service starts to honour keys, and
//! only then does the client resend its pinned key.

mod text;

pub use text::AdviceLine;

use super::client::{self, ClientChange};
use super::send_once::{SendOnceReason, resends_key};
use super::service::{self, ServiceChange};
use super::trial::{FixChange, is_corrected_by, with_fix, without};
use crate::model::spec::{PinOptions, RunSpec};
use crate::recipe::lifetime;

/// Everything that has to change in a file's client and service.
#[derive(Clone, Debug)]
pub struct Changes {
    /// The run that the file describes, before any change.
    run: RunSpec,
    client: Vec<ClientChange>,
    service: Vec<ServiceChange>,
}

impl Changes {
    /// The whole recipe for this file. The fault that the file states decides only details, such as how long a
    /// person waits before looking in the ledger.
    pub fn for_stated_fault(run: &RunSpec) -> Self {
        let mut changes = Self {
            run: run.clone(),
            client: client::missing_recipe_parts(run),
            service: service::missing_guarantees(run).collect(),
        };
        changes.drop_needless_service_changes();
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

    /// The changes with which a client that passes the safety check does what the advice says, if it needs any. For
    /// example, the check takes a guessed retention at its word, but the advice is to send once.
    pub(crate) fn precautions_for_safe_client(run: &RunSpec) -> Option<Self> {
        let client = if resends_key(run) && SendOnceReason::of(run).is_some() {
            client::recipe_for_all_faults(run)
        } else {
            client::limits_on_resending(run)
        };
        (!client.is_empty()).then(|| Self { run: run.clone(), client, service: Vec::new() })
    }

    /// Asks the service only for the changes that still matter once the client is fixed.
    fn drop_needless_service_changes(&mut self) {
        let run_with_fixed_client = self.spec_with_client_changes();
        let all: Vec<FixChange> = self.all().collect();

        self.service.retain(|change| {
            if change.is_needed_under_ordinary_faults(&run_with_fixed_client) {
                return true;
            }
            // The file may state an extreme fault, such as a request that is days late. Keep the change if the file's
            // run goes wrong without it, and ends well with it.
            let other_changes = without(&all, FixChange::Service(*change));
            let goes_wrong_without_it = !is_corrected_by(&self.run, &other_changes);
            goes_wrong_without_it && is_corrected_by(&self.run, &all)
        });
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

    /// `None` if the fixed client can resend to today's service.
    pub(crate) fn reason_to_send_once(&self) -> Option<SendOnceReason> {
        SendOnceReason::of(&self.spec_with_client_changes())
    }

    pub(crate) fn client_changes(&self) -> &[ClientChange] {
        &self.client
    }

    pub(crate) fn service_changes(&self) -> &[ServiceChange] {
        &self.service
    }

    /// [`Self::client_changes`] as *steps*. A step is a change to either side, so one list can hold both kinds.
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
        if SendOnceReason::of(&changed).is_some() {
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

/// The run with the client's changes of [`Changes::to_pass_safety_check`]. This skips the simulations that choose the
/// service's changes.
pub(crate) fn with_client_following_recipe(run: &RunSpec) -> RunSpec {
    with_fix(run, &client::recipe_for_all_faults(run).into_iter().map(FixChange::Client).collect::<Vec<_>>())
}
