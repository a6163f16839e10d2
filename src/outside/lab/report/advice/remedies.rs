//! The remedies that name an option of the test. If the user has already passed it, they say what to change instead.

use super::context::{Context, Service};
use crate::lab::engine::LossMode;
use crate::lab::report::problem::Problem;

impl Context<'_> {
    pub(super) const fn select_write(&self) -> &'static str {
        if self.options.states_match {
            "Narrow --match to the write, by its path or by text in its body."
        } else {
            "Select the write with --match."
        }
    }

    /// How to show the lab which request writes.
    pub(super) const fn identify_write(&self) -> &'static str {
        match (self.has_baseline, self.options.states_match) {
            (true, _) => self.select_write(),
            (false, true) => "Use --faults and include none, so that the lab learns which request writes.",
            (false, false) => {
                "Use --faults and include none, so that the lab learns which request writes. Or select the write with \
                 --match."
            }
        }
    }

    pub(super) const fn reach_other_tasks(&self) -> &'static str {
        match (self.is_planned, self.options.states_match) {
            (true, false) => "Exclude other requests with --match, or repeat the fault with --every.",
            (true, true) => "Narrow --match to one task, or repeat the fault with --every.",
            (false, _) => "Inject the fault more often: lower --every, or raise --probability.",
        }
    }

    pub(super) const fn inject_sooner(&self) -> &'static str {
        if self.options.states_match {
            "Lower --every or the scenario's call number, raise --probability, or check that --match fits the write."
        } else {
            "Lower --every or the scenario's call number, raise --probability, or select the write with --match."
        }
    }

    pub(super) const fn end_waiting(&self) -> &'static str {
        match self.lost {
            LossMode::Hold => "Give its requests a timeout, raise --for, or pass --lost reset.",
            LossMode::Reset | LossMode::Session | LossMode::Resume => "Give its requests a timeout, or raise --for.",
        }
    }

    pub(super) const fn name_tasks(&self) -> &'static str {
        if self.options.key.is_some() {
            "Change --key to a field that every request has, and that differs between tasks."
        } else {
            "Pass --key with a field that names the task."
        }
    }

    /// For a request that was taken for a retry.
    pub(super) const fn separate_tasks(&self) -> &'static str {
        if self.options.key.is_some() {
            ""
        } else {
            "If the two requests are different tasks, pass --key with a header or query parameter that names the task."
        }
    }

    /// For an API that deduplicates by the name of a task, such as an order number.
    pub(super) const fn honour_name(&self) -> &'static str {
        let has_other_contract = !self.options.has_default_contract;
        if matches!(self.service, Service::AnyPath) && !has_other_contract {
            "If the real API does deduplicate by that field, pass --contract keyed."
        } else {
            ""
        }
    }

    pub(super) const fn name_other_place(&self) -> &'static str {
        if self.options.key.is_some() && !self.has_vendor_contract && !matches!(self.service, Service::PaymentMock) {
            "If the API does read it there, change --key to the name of that place."
        } else {
            ""
        }
    }

    pub(super) const fn state_effects(&self) -> &'static str {
        if self.options.expect.is_some() {
            "Let the client carry out one task per run, and lower --expect to match."
        } else {
            "Pass --expect N with that number."
        }
    }

    pub(super) const fn correct_expectation(&self) -> &'static str {
        if self.options.expect.is_some() {
            "If the client intends that many effects, change --expect."
        } else {
            "If the client intends that many effects, pass their number to --expect."
        }
    }

    /// For a client that may send its key under its vendor's own name. A vendor's contract leaves no such doubt.
    pub(super) fn name_repeated_id(&self, problem: Problem) -> Option<String> {
        let place = self.repeated_ids.first()?;
        let lacks_key = matches!(problem, Problem::NoKey | Problem::OnlyName | Problem::NewName)
            || (problem == Problem::KeylessApi && self.options.has_default_contract);
        let is_named = self.options.key.as_ref().is_some_and(|name| name.eq_ignore_ascii_case(place.name()));
        if !lacks_key || is_named || self.has_vendor_contract {
            return None;
        }

        // A shell would expand a name such as `$insert_id`.
        let quote = if place.name().contains('$') { "'" } else { "" };
        let key = format!("--key {quote}{}{quote}", place.name());
        let contract = if self.options.has_default_contract { " --contract keyed" } else { "" };
        let remedy = match self.service {
            Service::AnyPath => format!("If the real API deduplicates by it, use {key}{contract}"),
            Service::PaymentMock => format!("If the real API deduplicates by it, use --any-path {key}{contract}"),
            Service::Upstream => {
                format!("If the service should deduplicate by it, test that with `retryscope probe` and {key}")
            }
        };
        Some(format!("The retry repeated an ID in {}. {remedy}.", place.describe(false)))
    }

    pub(super) const fn count_effects(&self) -> &'static str {
        if self.options.expect.is_some() {
            "Pass --count, --count-command or --count-tool."
        } else {
            "Pass --count, --count-command or --count-tool, and --expect N."
        }
    }

    pub(super) const fn settle(&self) -> &'static str {
        if self.options.settle.is_some() { "Raise --settle." } else { "Pass --settle TIME." }
    }

    /// Only a real service with a count takes `--settle`.
    pub(super) const fn wait_for_background_writes(&self) -> &'static str {
        match (self.service, self.is_counted, self.options.settle) {
            (Service::Upstream, true, None) => "If the service writes in the background, pass --settle.",
            (Service::Upstream, true, Some(_)) => "If the service writes in the background, raise --settle.",
            _ => "",
        }
    }

    pub(super) const fn complete_count(&self) -> &'static str {
        match (self.options.states_match, self.options.settle) {
            (false, None) => "Count all rows, exclude other requests with --match, or pass --settle TIME.",
            (false, Some(_)) => "Count all rows, exclude other requests with --match, or raise --settle.",
            (true, None) => "Count all rows, narrow --match, or pass --settle TIME.",
            (true, Some(_)) => "Count all rows, narrow --match, or raise --settle.",
        }
    }

    pub(super) const fn count_all_pages(&self) -> &'static str {
        if self.options.pointer.is_empty() {
            "If the list is paginated, select its total with --pointer, or count every row with a larger page size or a \
             filter."
        } else {
            "If the list is paginated, change --pointer to its total, or count every row with a larger page size or a \
             filter."
        }
    }
}
