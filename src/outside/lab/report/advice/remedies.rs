//! A run of the lab has failed, and the report suggests a fix. This file has the sentences that depend on the run's
//! [`AdviceContext`]: the user's options, and a few facts about the run.
//!
//! Each `*_hint` method returns the sentence that fits the run. If the user has already passed an option, the hint says
//! what to change instead: `settle_hint` is "Pass --settle TIME." without that option, and "Raise --settle." with it. A
//! hint that does not apply is empty or `None`, and is left out of the advice.
//!
//! The client talks to one of three kinds of service:
//!
//! - `PaymentMock`: the lab's mock payment API, which is the default.
//! - `AnyPath`: the mock of `--any-path`, which accepts any request, and so can stand in for a vendor's API.
//! - `Upstream`: a real service behind the lab's proxy.
//!
//! A hint must work: any option that it names is allowed in this set-up, and comes with the options that it needs.

use retryscope_core::model::SimDuration;

use super::context::{AdviceContext, ServiceKind};
use crate::lab::config::options::MatchOption;
use crate::lab::engine::key::Protocol;
use crate::lab::engine::{LossMode, TestShortfall};
use crate::lab::report::problem::Problem;

/// Connecting the client to the service. The proxy replaces the client's `Host` header, unless `--keep-host` is set.
impl AdviceContext<'_> {
    /// For a client that fails for a reason other than the injected fault.
    pub(super) const fn check_client_hint(&self) -> &'static str {
        match self.service {
            ServiceKind::Upstream if self.options.keep_host => "Check that the client works without the lab.",
            ServiceKind::Upstream => {
                "Check that the client works without the lab. If the service checks the Host header, pass --keep-host."
            }
            ServiceKind::PaymentMock | ServiceKind::AnyPath => {
                "Check that the client works without the lab. If it cannot use the mock's responses, run a test \
                 instance of the service, and pass its URL to --upstream."
            }
        }
    }

    /// For a client whose write never reached the service.
    pub(super) const fn reach_service_hint(&self) -> &'static str {
        match self.service {
            ServiceKind::PaymentMock => "For a vendor's SDK, pass --any-path. For your own service, pass --upstream.",
            ServiceKind::Upstream if !self.options.keep_host => {
                "If the client follows absolute URLs from the service, pass --keep-host."
            }
            ServiceKind::Upstream | ServiceKind::AnyPath => "",
        }
    }

    /// For a write that the lab refused. The mock payment API may have refused it only because the client was written
    /// for another API.
    pub(super) fn replace_mock_hint(&self) -> &'static str {
        if self.service == ServiceKind::PaymentMock && self.protocol == Protocol::Http {
            self.reach_service_hint()
        } else {
            ""
        }
    }

    /// How to give an SDK a response that it accepts, under `--any-path`.
    pub(super) fn response_body_hint(&self) -> &'static str {
        // The value is empty if the user passed `--any-path` without a response body.
        let has_no_response_body = self.options.any_path.as_deref() == Some("");
        if has_no_response_body {
            "Save a response body that the SDK accepts in a file, and pass it: --any-path \"@response.json\". Every \
             request gets that body, so include the fields of the login too. If the SDK needs more, run a test instance \
             of the service, and use --upstream with its URL instead of --any-path."
        } else {
            "The mock sends your response body to every request, with status 200 and no header of the vendor's. If the \
             SDK needs more, run a test instance of the service, and use --upstream with its URL instead of --any-path."
        }
    }

    /// For a client that stopped at an injected error, and so gave up or wrongly reported a failure. Its SDK may have
    /// failed to parse that error. The mock payment API needs no such hint, because its errors already have that API's
    /// format.
    pub(super) fn error_body_hint(&self, problem: Problem) -> Option<&'static str> {
        if self.service == ServiceKind::PaymentMock || !self.may_not_understand_error(problem) {
            return None;
        }
        Some(if self.options.error_body.is_some() {
            "If the client failed to parse the error, compare your error body with one from the real service."
        } else {
            "If the client failed to parse the error, save an error body in the service's format, with {status} for its \
             status code, and pass it: --error-body \"@error.json\"."
        })
    }
}

/// Aiming and timing the fault. `--match` selects the requests that count as writes.
///
/// `--every` and `--probability` repeat the fault, for example on every third write.
impl AdviceContext<'_> {
    /// For a run in which no request counted as a write.
    pub(super) const fn no_write_matched_hint(&self) -> &'static str {
        if matches!(self.service, ServiceKind::PaymentMock) {
            return "";
        }
        match self.options.match_option {
            MatchOption::Omitted => "If the write is not a POST, select it with --match.",
            // `NoCommandLine` means that the lab is used as a library, whose caller may also have selected requests.
            MatchOption::Passed | MatchOption::NoCommandLine => "Check --match.",
        }
    }

    /// For a run in which another request, such as a login, may have been taken for the write.
    pub(super) const fn narrow_match_hint(&self) -> &'static str {
        if self.options.match_option.is_passed() {
            "Narrow --match to the write, by its path or by text in its body."
        } else {
            "Select the write with --match."
        }
    }

    /// How to show the lab which request writes. The lab can learn that from a run without a fault, which the user gets
    /// by including `none` in `--faults`.
    pub(super) const fn identify_write_hint(&self) -> &'static str {
        if self.has_fault_free_run {
            // That run has not helped, so only `--match` is left.
            self.narrow_match_hint()
        } else if self.options.match_option.is_passed() {
            "Use --faults and include none, so that the lab learns which request writes."
        } else {
            "Use --faults and include none, so that the lab learns which request writes. Or select the write with \
             --match."
        }
    }

    /// For a run in which no fault touched one of the tasks.
    pub(super) const fn reach_other_tasks_hint(&self) -> &'static str {
        if self.has_custom_fault_schedule {
            "Inject the fault more often: lower --every, or raise --probability."
        } else if self.options.match_option.is_passed() {
            "Narrow --match to one task, or repeat the fault with --every."
        } else {
            "Exclude other requests with --match, or repeat the fault with --every."
        }
    }

    /// For a run that ended before the request that was to get the fault.
    pub(super) const fn inject_sooner_hint(&self) -> &'static str {
        if self.options.match_option.is_passed() {
            "Lower --every or the scenario's call number, raise --probability, or check that --match fits the write."
        } else {
            "Lower --every or the scenario's call number, raise --probability, or select the write with --match."
        }
    }

    /// For a client that waited until an injected delay was over, and so never retried.
    pub(super) fn lengthen_delay_hint(&self) -> String {
        let Some(TestShortfall::ClientOutlastedDelay(delay)) = self.shortfall else { return String::new() };

        // Suggest about half the delay as a timeout: 4 s for a delay of 9 s, or 450 ms for one of 900 ms.
        let half_ms = delay.as_ms() / 2;
        let limit_ms = if half_ms >= 1_000 { half_ms - half_ms % 1_000 } else { half_ms.max(1) };
        let limit = SimDuration::ms(limit_ms).human();
        let shorten = format!("make the client give up within {limit} in the test, for example with a shorter timeout");

        // `--time-scale 1` restores the full length of every fault under test, including any outage. Most clients run
        // out of retries during a full outage. So suggest that value only under `--at-most-once`, which allows a task
        // to stay undone.
        let are_faults_shortened = self.time_scale < 1.0;
        let is_undone_task_allowed = self.options.at_most_once;
        if are_faults_shortened && is_undone_task_allowed {
            format!("Use --time-scale 1, so that the delay has its full length. Or {shorten}.")
        } else {
            format!("Raise --time-scale until the delay is longer than the client waits. Or {shorten}.")
        }
    }

    /// For a client that was still running at the time limit, which `--for` sets.
    pub(super) const fn timeout_hint(&self) -> &'static str {
        match self.loss_mode {
            // After a lost message, the lab holds the connection open. A reset would end the client's wait.
            LossMode::Hold => "Give its requests a timeout, raise --for, or pass --lost reset.",
            LossMode::Reset | LossMode::Session | LossMode::Resume => "Give its requests a timeout, or raise --for.",
        }
    }
}

/// Keys and operation IDs.
///
/// `--key NAME` has two uses:
///
/// - `--key order_id` names the task field, which holds the operation ID, and so tells tasks apart.
/// - If the name suggests an idempotency key, as in `--key idempotency_key`, the lab may also read the key from there.
///
/// `--contract` says how a mock treats keys. With `--contract keyed`, the `AnyPath` mock honours keys, and also
/// deduplicates by the operation ID. A *vendor's contract*, such as `square`, reads the key where that vendor's API
/// does.
impl AdviceContext<'_> {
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
    pub(super) const fn deduplicate_by_operation_id_hint(&self) -> &'static str {
        if matches!(self.service, ServiceKind::AnyPath) && self.options.has_default_contract {
            "If the real API does deduplicate by that field, pass --contract keyed."
        } else {
            ""
        }
    }

    /// For an idempotency key in the wrong header or field. Says where the key was, and where it belongs.
    pub(super) fn move_key_hint(&self) -> &str {
        self.misplaced_key_advice.as_deref().unwrap_or_default()
    }

    /// Follows `move_key_hint`, such as "The key in X does not count. Send the key in Y." If the user chose Y with
    /// `--key`, then that option may be wrong instead of the client. The word "there" in this hint means X.
    ///
    /// Changing `--key` cannot help with the mock payment API or with a vendor's contract, because each has its own
    /// rule for where the key belongs.
    pub(super) const fn other_key_place_hint(&self) -> &'static str {
        let has_own_rule = self.has_vendor_contract || matches!(self.service, ServiceKind::PaymentMock);
        if self.options.key.is_some() && !has_own_rule {
            "If the API does read it there, change --key to the name of that place."
        } else {
            ""
        }
    }

    /// For a retry that has no key, but repeats an ID, such as in the field `$insert_id`. That field may be an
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

        // A shell would expand a name such as `$insert_id`.
        let quote = if place.name().contains('$') { "'" } else { "" };
        let key = format!("--key {quote}{}{quote}", place.name());
        let contract = if self.options.has_default_contract { " --contract keyed" } else { "" };
        let remedy = match self.service {
            ServiceKind::AnyPath => format!("If the real API deduplicates by it, use {key}{contract}"),
            ServiceKind::PaymentMock => format!("If the real API deduplicates by it, use --any-path {key}{contract}"),
            ServiceKind::Upstream => {
                format!("If the service should deduplicate by it, test that with `retryscope probe` and {key}")
            }
        };
        Some(format!("The retry repeated an ID in {}. {remedy}.", place.describe(Protocol::Http)))
    }

    /// Whether the problem might go away if the repeated ID were treated as an idempotency key.
    const fn could_unknown_key_help(&self, problem: Problem) -> bool {
        match problem {
            // The lab saw no idempotency key. At most it saw an operation ID such as `order_id`, which is not a key.
            Problem::NoKey | Problem::SameOperationId | Problem::NewOperationId => true,
            // If the user passed no `--contract`, the lab has only assumed that the real API has no keys.
            Problem::KeylessApi => self.options.has_default_contract,
            _ => false,
        }
    }
}

/// Clients that give up and report unknown, which `--at-most-once` allows.
impl AdviceContext<'_> {
    /// Follows advice about idempotency keys, in case the API does not support them.
    pub(super) fn keyless_api_hint(&self) -> String {
        let test =
            self.missing_at_most_once_options().map(|options| format!(", and test with {options}")).unwrap_or_default();
        format!("If the API has no keys, do not resend: report unknown{test}.")
    }

    /// Follows the advice to turn off retries and report unknown, and says how to test such a client.
    pub(super) fn at_most_once_hint(&self) -> String {
        self.missing_at_most_once_options().map(|options| format!("Test that with {options}.")).unwrap_or_default()
    }

    /// For a client that sends idempotency keys and may have to report unknown. Names the options that let it pass.
    pub(super) fn accept_unknown_hint(&self) -> String {
        // Under `--at-most-once`, the `AnyPath` mock ignores keys by default. This client relies on its keys, so it
        // also needs `--contract keyed`.
        let would_mock_ignore_keys = self.service == ServiceKind::AnyPath && self.options.has_default_contract;
        let contract = if would_mock_ignore_keys { " --contract keyed" } else { "" };
        self.missing_at_most_once_options()
            .map(|options| format!("To accept that report, pass {options}{contract}."))
            .unwrap_or_default()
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

/// Counting the effects.
impl AdviceContext<'_> {
    /// Follows "The requests do not show how many effects the client intends."
    pub(super) const fn unknown_expectation_hint(&self) -> &'static str {
        if self.options.expect.is_some() {
            "Let the client carry out one task per run, and lower --expect to match."
        } else {
            "Pass --expect N with that number."
        }
    }

    /// For a run with more or fewer effects than expected.
    pub(super) const fn wrong_expectation_hint(&self) -> &'static str {
        if self.options.expect.is_some() {
            "If the client intends that many effects, change --expect."
        } else {
            "If the client intends that many effects, pass their number to --expect."
        }
    }

    /// For a run whose effects were only inferred from responses.
    pub(super) const fn missing_count_option_hint(&self) -> &'static str {
        if self.options.expect.is_some() {
            "Pass --count, --count-command or --count-tool."
        } else {
            "Pass --count, --count-command or --count-tool, and --expect N."
        }
    }

    /// For a run with too few effects.
    pub(super) fn check_count_hint(&self) -> &'static str {
        if self.service == ServiceKind::Upstream && self.is_counted {
            "Check that the count covers every row."
        } else {
            ""
        }
    }

    /// For a service that writes in the background. `--settle` sets how long the lab waits for late effects.
    pub(super) const fn settle_hint(&self) -> &'static str {
        if self.options.settle.is_some() { "Raise --settle." } else { "Pass --settle TIME." }
    }

    /// For an effect that may only be late. `--settle` applies only to a real service whose effects are counted.
    pub(super) const fn background_writes_hint(&self) -> &'static str {
        match (self.service, self.is_counted, self.options.settle) {
            (ServiceKind::Upstream, true, None) => "If the service writes in the background, pass --settle.",
            (ServiceKind::Upstream, true, Some(_)) => "If the service writes in the background, raise --settle.",
            _ => "",
        }
    }

    /// For a run in which the count seems to have missed a write.
    pub(super) const fn complete_count_hint(&self) -> &'static str {
        match (self.options.match_option.is_passed(), self.options.settle) {
            (false, None) => "Count all rows, exclude other requests with --match, or pass --settle TIME.",
            (false, Some(_)) => "Count all rows, exclude other requests with --match, or raise --settle.",
            (true, None) => "Count all rows, narrow --match, or pass --settle TIME.",
            (true, Some(_)) => "Count all rows, narrow --match, or raise --settle.",
        }
    }

    /// For a count that seems stuck at the page size of a list. `--pointer` selects the JSON value to count.
    pub(super) const fn pagination_hint(&self) -> &'static str {
        if self.options.pointer.is_empty() {
            "If the list is paginated, select its total with --pointer, or count every row with a larger page size or a \
             filter."
        } else {
            "If the list is paginated, change --pointer to its total, or count every row with a larger page size or a \
             filter."
        }
    }
}
