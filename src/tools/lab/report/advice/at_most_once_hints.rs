//! Hints for a failed run of the lab, on how to test a client that gives up and reports unknown.
//!
//! For example, a request is lost, and the client rightly does not resend it to an API without keys. Its task stays
//! undone, which fails the run unless the user passes `--at-most-once`.
//!
//! A hint that does not apply is empty, and is left out of the advice.

use super::CHECK_RESENDERS;
use super::context::{AdviceContext, ServiceKind};

impl AdviceContext<'_> {
    /// Follows advice about idempotency keys, in case the API does not support them.
    pub(super) fn keyless_api_hint(&self) -> String {
        if self.is_duplicate_a_copy {
            return format!("Only the service can stop a copy. If the API has no keys, {CHECK_RESENDERS}.");
        }
        let test = self.missing_at_most_once_options().map_or_default(|options| format!(", and test with {options}"));
        format!("If the API has no keys, do not resend: report unknown{test}.")
    }

    /// Follows the advice to turn off retries and report unknown, and says how to test such a client.
    pub(super) fn at_most_once_hint(&self) -> String {
        self.missing_at_most_once_options().map_or_default(|options| format!("Test that with {options}."))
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
        self.missing_at_most_once_options()
            .map_or_default(|options| format!("To accept that report, pass {options}{contract}.{copies}"))
    }

    /// The options to add for a test with `--at-most-once`. Such a test also needs a count of the effects. `None` if
    /// the user has already passed `--at-most-once`.
    const fn missing_at_most_once_options(&self) -> Option<&'static str> {
        if self.options.at_most_once {
            None
        } else if self.is_counted {
            Some("--at-most-once")
        } else {
            Some("--at-most-once and a count (--count, --count-command or --count-tool)")
        }
    }
}
