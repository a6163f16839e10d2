//! Hints for a failed run of the lab, on how to test a client that gives up and reports unknown.
//!
//! For example, a request is lost, and the client rightly does not resend it to an API without keys. Its task stays
//! undone, which fails the run unless the user passes `--at-most-once`.
//!
//! A hint that does not apply is empty, and is left out of the advice.

use std::fmt::Write as _;

use super::CHECK_RESENDERS;
use super::context::{AdviceContext, Pinning, ServiceKind};
use super::key_hints::key_option;
use crate::lab::engine::TaskNaming;

impl AdviceContext<'_> {
    /// Follows advice about idempotency keys, in case the API does not support them.
    pub(super) fn keyless_api_hint(&self) -> String {
        if self.is_duplicate_a_copy {
            return format!("Only the service can stop a copy. If the API has no keys, {CHECK_RESENDERS}.");
        }
        let test = self.missing_at_most_once_options("").map_or_default(|options| format!(", and test with {options}"));
        format!("If the API has no keys, do not resend: report unknown{test}.")
    }

    /// Follows the advice to turn off retries and report unknown, and says how to test such a client.
    pub(super) fn at_most_once_hint(&self) -> String {
        self.missing_at_most_once_options("").map_or_default(|options| format!("Test that with {options}."))
    }

    /// For a client that sends idempotency keys and may have to report unknown. Names the options that let it pass.
    pub(super) fn accept_unknown_hint(&self) -> String {
        // Under `--at-most-once`, the `AnyPath` mock ignores keys by default. This client relies on its keys, so it
        // also needs `--contract keyed`.
        let would_mock_ignore_keys = self.service == ServiceKind::AnyPath && self.options.has_default_contract;
        let contract = if would_mock_ignore_keys { " --contract keyed" } else { "" };
        // `--at-most-once` also removes the copies from `--faults all`, and this client's keys can make them harmless.
        let copies = match self.options.copies_in_all_faults.join(",") {
            names if names.is_empty() => names,
            names => format!(" Keep the copies with --faults all,{names}."),
        };
        // Only a run without a fault can show that a request without an effect was the write.
        let has_to_find_write = match self.service {
            ServiceKind::PaymentMock => false,
            ServiceKind::AnyPath => !self.options.has_match_option(),
            ServiceKind::Upstream => true,
        };
        let none = if has_to_find_write && !self.has_fault_free_run { " Use --faults and include none." } else { "" };
        self.missing_at_most_once_options(contract)
            .map_or_default(|options| format!("To accept that report, pass {options}.{none}{copies}"))
    }

    /// `--at-most-once`, with `further_options` and all others that it needs here. Sentences follow for the options whose
    /// values only the user knows, without a final full stop. `None` if the user has passed `--at-most-once`.
    fn missing_at_most_once_options(&self, further_options: &str) -> Option<String> {
        if self.options.at_most_once {
            return None;
        }
        let mut options = format!("--at-most-once{further_options}");
        let mut further_steps = String::new();
        match &self.task_naming {
            TaskNaming::NotNeeded => {}
            // A key that changes with each attempt would make a retry look like another task.
            TaskNaming::ByKey(name) if self.pinning != Pinning::Absent => _ = write!(options, " {}", key_option(name)),
            TaskNaming::ByKey(_) | TaskNaming::Unknown => {
                further_steps += ". Also pass --key with a field that names the task in every write, or test one write \
                    at a time";
            }
        }
        // Otherwise a login may be taken for an effect, which that option does not allow.
        if self.service == ServiceKind::AnyPath && !self.options.has_match_option() {
            let may_have_unseen_route = !self.has_fault_free_run && self.task_naming != TaskNaming::NotNeeded;
            if self.has_confirmed_routes {
                for route in &self.routes {
                    _ = write!(options, " --match \"{route}\"");
                }
            } else if self.routes.len() > 1 || may_have_unseen_route {
                further_steps += ". Select each write with --match";
            }
        }
        if !self.is_counted {
            options += " and a count (--count, --count-command or --count-tool)";
        }
        Some(options + &further_steps)
    }
}
