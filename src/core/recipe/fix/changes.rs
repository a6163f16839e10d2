//! The one fix of a run: an ordered list of steps. `check`, `explore`, `advise` and the "Why" screen all print this list,
//! in this order:
//!
//! 1. The client gets every part of the recipe that it lacks, set up for today's service. A smaller change might fix
//!    only the file's own fault. For example, a retry without a key would fix a lost request, but charge twice after
//!    a lost response.
//! 2. A queue gets a longer lease. If that alone corrects the run, it comes before the client's steps.
//! 3. The service fixes each weakness through which that client could still cause a duplicate or a false report.
//! 4. If the client was told to send only once, the service's changes may now allow it to resend.
//!
//! For example, with a service that ignores keys, the client sends once, then the service starts to honour keys, and
//! only then does the client resend its pinned key.

mod agents;
mod text;

pub use text::AdviceLine;
pub(crate) use text::listed_material_arguments;

use super::client::{self, ClientChange};
use super::lease::correcting_lease;
use super::send_once::SendOnceReason;
use super::service::{self, ServiceChange};
use super::trial::{FixStep, ends_no_worse_than, is_corrected_by, with_fix, without};
use crate::model::spec::{PinOptions, RunSpec};
use crate::recipe::lifetime;
use crate::search::assumption::resends_key;
use crate::trace::OutcomeKind;

/// Everything that has to change in a file's client, queue and service.
#[derive(Clone, Debug)]
pub struct Changes {
    /// The run that the file describes, before any change.
    run: RunSpec,
    steps: Vec<FixStep>,
}

impl Changes {
    /// The steps after which the file passes the safety check, which tries many faults besides the one in the file.
    pub fn for_run(run: &RunSpec) -> Self {
        let mut changes = Self::of_client(run, client::recipe_for_all_faults(run));
        let run_with_fixed_client = changes.spec_with_client_changes();

        if let Some(lease) = correcting_lease(run) {
            changes.steps.insert(0, FixStep::Lease(lease));
        } else if let Some(lease) = correcting_lease(&run_with_fixed_client) {
            changes.steps.push(FixStep::Lease(lease));
        }

        let needed = changes.needed_service_changes(&run_with_fixed_client);
        changes.with_service_changes(needed)
    }

    /// The changes with which a client that passes the safety check does what the advice says, if it needs any. For
    /// example, the check takes a guessed retention at its word, but the advice is to send once.
    pub(crate) fn precautions_for_safe_client(run: &RunSpec) -> Option<Self> {
        let client = if resends_key(run) && SendOnceReason::of(run).is_some() {
            client::recipe_for_all_faults(run)
        } else {
            client::limits_on_resending(run)
        };
        (!client.is_empty()).then(|| Self::of_client(run, client))
    }

    fn of_client(run: &RunSpec, changes: Vec<ClientChange>) -> Self {
        Self { run: run.clone(), steps: changes.into_iter().map(FixStep::Client).collect() }
    }

    /// The missing guarantees that still matter after the steps so far.
    fn needed_service_changes(&self, run_with_fixed_client: &RunSpec) -> Vec<ServiceChange> {
        let mut missing: Vec<ServiceChange> = service::missing_guarantees(&self.run).collect();
        let all = self.clone().with_service_changes(missing.clone()).steps;

        missing.retain(|change| {
            if change.is_needed_under_ordinary_faults(run_with_fixed_client) {
                return true;
            }
            // The file may state an extreme fault, such as a request that is days late. Keep the change if the file's
            // run goes wrong without it, and ends well with it.
            let goes_wrong_without_it = !is_corrected_by(&self.run, &without(&all, FixStep::Service(*change)));
            goes_wrong_without_it && is_corrected_by(&self.run, &all)
        });
        missing
    }

    /// Appends the service's changes. If they make resending safe for a client that sends once, that step follows.
    fn with_service_changes(mut self, guarantees: Vec<ServiceChange>) -> Self {
        self.steps.extend(guarantees.into_iter().map(FixStep::Service));
        let changed = self.spec_with_all_changes();

        if self.reason_to_send_once().is_some() && SendOnceReason::of(&changed).is_none() {
            let longest = lifetime::longest_safe_resend_period(&changed);
            self.steps.push(FixStep::Resend(longest.map(|period| period.min(PinOptions::DEFAULT_KEY_LIFETIME))));
        }
        self
    }

    /// The shortest leading group of steps that corrects `failing`, and the steps after it. The group never ends before
    /// or among the client's steps, unless the queue's step precedes them.
    ///
    /// `failing` is a run of the file, which may have another fault or a crash.
    pub(super) fn split_after_correction(&self, failing: &RunSpec) -> Option<(&[FixStep], &[FixStep])> {
        let is_for_client = |step: &FixStep| step.client_change().is_some();
        (0..=self.steps.len()).map(|count| self.steps.split_at(count)).find(|(leading, later)| {
            let divides_client = leading.last().is_none_or(is_for_client) && later.first().is_some_and(is_for_client);
            !divides_client && is_corrected_by(failing, leading)
        })
    }

    /// The file with the client's changes, against today's service.
    pub fn spec_with_client_changes(&self) -> RunSpec {
        with_fix(&self.run, &self.client_steps())
    }

    /// The file with the changes of its client and its queue, against today's service.
    pub fn spec_with_own_changes(&self) -> RunSpec {
        with_fix(&self.run, self.split_before_service().0)
    }

    /// The steps for the client and the queue, and those that begin with the service's.
    fn split_before_service(&self) -> (&[FixStep], &[FixStep]) {
        let service_start = self.steps.iter().position(|step| step.service_change().is_some());
        self.steps.split_at(service_start.unwrap_or(self.steps.len()))
    }

    /// The file with all changes.
    pub fn spec_with_all_changes(&self) -> RunSpec {
        with_fix(&self.run, &self.steps)
    }

    /// Whether the client's changes are enough for a run of the file, which may have another fault or a crash.
    pub(crate) fn fixed_client_survives(&self, failing: &RunSpec) -> bool {
        is_corrected_by(failing, &self.client_steps())
    }

    /// What the client can do about a `failing` run of the file, which only the service's steps correct.
    ///
    /// For example, a service stores keys, so the client is told to resend. But a resend is so late that the key
    /// has expired, and it charges again. The client can avoid that by sending once.
    pub(super) fn stopgap_remark(&self, failing: &RunSpec) -> Option<&'static str> {
        let is_honest = |run: &RunSpec| ends_no_worse_than(run, OutcomeKind::HonestFailure);
        let fixed = with_fix(failing, &self.client_steps());
        let sending_once = Self::of_client(&fixed, client::recipe_for_sending_once(&fixed)).spec_with_client_changes();

        if is_honest(&sending_once) {
            Some("Until then, the client can avoid this by sending once.")
        } else if is_honest(&with_client_following_recipe(&sending_once)) {
            // Sending once takes a further change, such as a person who waits longer, so neither remark is true.
            None
        } else {
            Some("The client cannot fix this alone, even by sending once.")
        }
    }

    /// `None` if the fixed client can resend to today's service.
    pub(crate) fn reason_to_send_once(&self) -> Option<SendOnceReason> {
        SendOnceReason::of(&self.spec_with_client_changes())
    }

    pub(crate) fn steps(&self) -> &[FixStep] {
        &self.steps
    }

    pub fn changes_client(&self) -> bool {
        !self.client_changes().is_empty()
    }

    pub fn changes_service(&self) -> bool {
        !self.service_changes().is_empty()
    }

    pub(crate) fn client_changes(&self) -> Vec<ClientChange> {
        self.steps.iter().filter_map(|step| step.client_change()).collect()
    }

    pub(crate) fn service_changes(&self) -> Vec<ServiceChange> {
        self.steps.iter().filter_map(|step| step.service_change()).collect()
    }

    fn client_steps(&self) -> Vec<FixStep> {
        self.client_changes().into_iter().map(FixStep::Client).collect()
    }
}

/// The run with the client's changes of [`Changes::for_run`]. This skips the simulations that choose the other steps.
pub(crate) fn with_client_following_recipe(run: &RunSpec) -> RunSpec {
    Changes::of_client(run, client::recipe_for_all_faults(run)).spec_with_client_changes()
}
