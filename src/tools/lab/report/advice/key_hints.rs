//! Hints for a failed run of the lab, on where to find the client's operation IDs and idempotency keys.
//!
//! The hints depend on the [`ServiceKind`] that answered the client:
//!
//! - `PaymentMock` is the lab's default, a mock payment API.
//! - `AnyPath` is the mock that `--any-path` selects. It accepts any request, and so stands in for the user's real API.
//! - `Upstream` is the user's real service.
//!
//! They suggest two options. `--key NAME` names a *place*: a header or field that holds the operation ID or the
//! idempotency key. Adding `--contract keyed` makes the `AnyPath` mock deduplicate by that place, whatever its name.
//! `has_default_contract` means that the user has not chosen a contract yet.
//!
//! A hint that does not apply is empty or `None`, and is left out of the advice.

use super::PIN_KEY;
use super::context::{AdviceContext, Pinning, ServiceKind};
use crate::evidence::Surplus;
use crate::lab::config::contract::KEYED_ANY_BODY;
use crate::lab::engine::key::Protocol;
use crate::lab::report::problem::Problem;

const DEDUPLICATES: &str = "If the real API deduplicates by it";
const ACCEPTS_CHANGES: &str = "If the real API deduplicates by that value even if other values change";

impl AdviceContext<'_> {
    /// The part of pinning the key that the client's requests do not already show.
    pub(super) const fn pin_key_hint(&self) -> &'static str {
        match self.pinning {
            Pinning::Absent => PIN_KEY,
            Pinning::Untested => "Send the same key and arguments with every retry.",
            Pinning::Shown => "",
        }
    }

    /// For an extra write on a route that the client uses anyway. It may be a repeat with other values.
    pub(super) const fn earlier_write_hint(&self) -> &'static str {
        match self.surplus {
            Some((Surplus::AddedWrite { is_on_known_endpoint: true, .. }, _)) => {
                "If the extra write repeats an earlier one, pin its key and its arguments."
            }
            _ => "",
        }
    }

    /// For a run in which the lab could not tell a retry from a second task.
    pub(super) const fn name_tasks_hint(&self) -> &'static str {
        if self.options.key.is_some() {
            "Change --key to a field that every request has, and that differs between tasks."
        } else {
            "Pass --key with a field that names the task."
        }
    }

    /// For a request that looks like a retry with a field missing, but that may be a second task.
    pub(super) const fn separate_tasks_hint(&self) -> &'static str {
        if self.options.key.is_some() {
            ""
        } else {
            "If the two requests are different tasks, pass --key with a header or query parameter that names the task."
        }
    }

    /// For a duplicate that the real API might have prevented, by recognising the operation ID.
    pub(super) fn deduplicate_by_operation_id_hint(&self) -> String {
        if matches!(self.service, ServiceKind::AnyPath) && self.options.has_default_contract {
            if self.has_changed_retry {
                format!("{ACCEPTS_CHANGES}, pass --contract {KEYED_ANY_BODY}.")
            } else {
                "If the real API does deduplicate by that field, pass --contract keyed.".to_owned()
            }
        } else {
            String::new()
        }
    }

    /// For a changed retry that the mock refused, because it had the same ID in the place that `--key` names.
    pub(super) fn accept_changed_retry_hint(&self) -> String {
        let is_contract_assumed = self.service == ServiceKind::AnyPath && !self.has_vendor_contract;
        if is_contract_assumed && self.has_changed_retry && self.options.key.is_some() {
            format!("The retry repeated the ID that --key names. {ACCEPTS_CHANGES}, use --contract {KEYED_ANY_BODY}.")
        } else {
            String::new()
        }
    }

    /// Says where a misplaced key was and where it belongs, as in "The key in X does not count. Send the key in Y."
    pub(super) fn move_key_hint(&self) -> &str {
        self.misplaced_key_advice.as_deref().unwrap_or_default()
    }

    /// For a duplicate whose idempotency key was in the wrong header or field.
    pub(super) fn misplaced_key_hints(&self) -> [&str; 3] {
        // If the user chose the expected place with `--key`, that option may be wrong instead of the client. But the
        // mock payment API and a vendor's contract, such as `square`, have their own rules for where the key belongs.
        let has_own_rule = self.has_vendor_contract || matches!(self.service, ServiceKind::PaymentMock);
        let may_option_be_wrong = self.options.key.is_some() && !has_own_rule;
        [
            self.move_key_hint(),
            "If an SDK puts it there, check its version and how you pass the key.",
            if may_option_be_wrong {
                "If the API does read it there, change --key to the name of that place."
            } else {
                ""
            },
        ]
    }

    /// For a retry or a copy that has no key, but repeats an ID, as in the field `$insert_id`. That field may be an
    /// idempotency key that the lab does not know, so the hint suggests passing its name to `--key`.
    pub(super) fn repeated_id_hint(&self, problem: Problem) -> Option<String> {
        let place = self.repeated_id_places.first()?;
        if !self.could_unknown_key_help(problem) {
            return None;
        }
        // There is nothing to suggest if the user has already passed this name, or the contract names the key.
        let is_name_passed = self.options.key.as_ref().is_some_and(|name| name.eq_ignore_ascii_case(place.name()));
        if is_name_passed || self.has_vendor_contract {
            return None;
        }

        let key = key_option(place.name());
        let (condition, contract) = if self.has_changed_retry {
            (ACCEPTS_CHANGES, format!(" --contract {KEYED_ANY_BODY}"))
        } else if self.options.has_default_contract {
            (DEDUPLICATES, " --contract keyed".to_owned())
        } else {
            (DEDUPLICATES, String::new())
        };
        let remedy = match self.service {
            ServiceKind::AnyPath => format!("{condition}, use {key}{contract}"),
            ServiceKind::PaymentMock => format!("{condition}, use --any-path {key}{contract}"),
            ServiceKind::Upstream => {
                format!("If the service should deduplicate by it, test that with `retryscope probe` and {key}")
            }
        };
        let repeat = if self.is_duplicate_a_copy { "copy" } else { "retry" };
        Some(format!("The {repeat} repeated an ID in {}. {remedy}.", place.describe(Protocol::Http)))
    }

    /// Whether the problem might go away if the repeated ID were treated as an idempotency key.
    const fn could_unknown_key_help(&self, problem: Problem) -> bool {
        match problem {
            // The lab saw no idempotency key. At most it saw an operation ID such as `order_id`, which is not a key.
            Problem::NoKey | Problem::CopiedWithoutKey | Problem::SameOperationId | Problem::NewOperationId => true,
            // The mock supported no keys. Unless the user chose that contract, the real API may still support them.
            Problem::KeylessApi | Problem::CopiedToKeylessApi => self.options.has_default_contract,
            _ => false,
        }
    }
}

pub(super) fn key_option(name: &str) -> String {
    // A shell would expand a name such as `$insert_id`.
    let quote = if name.contains('$') { "'" } else { "" };
    format!("--key {quote}{name}{quote}")
}
