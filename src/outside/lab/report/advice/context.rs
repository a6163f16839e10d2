//! The sentences of advice that depend on the lab's options.
//!
//! Advice must work: an option that it names is allowed in this set-up, and comes with any other option that it needs.
//! Advice never blames an option that the user did not give.

use retryscope_core::model::SimDuration;
use retryscope_core::sim::live::FaultSchedule;

use crate::evidence::Source;
use crate::lab::config::options::Options;
use crate::lab::engine::key::{KeyPlace, VendorRule};
use crate::lab::engine::{Engine, Judgement, LossMode, Shortfall, Violation};
use crate::lab::report::problem::Problem;

const UNREAD_ERROR: &str = "The client stopped at an error that the lab injected, and may not have understood that error's \
    body, whose format can differ from the real service's. Its output shows whether it failed to parse the body.";

/// What answers the client's requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Service {
    PaymentMock,
    AnyPath,
    Upstream,
}

/// How a run was set up.
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(in crate::lab::report) struct Context<'a> {
    /// Whether the requests were MCP tool calls.
    pub(super) is_mcp: bool,
    pub(super) options: &'a Options,
    pub(super) service: Service,
    pub(super) is_counted: bool,
    /// Whether the fault is injected as planned, and not by `--every` or `--probability`.
    pub(super) is_planned: bool,
    pub(super) lost: LossMode,
    pub(super) has_vendor_contract: bool,
    /// Whether the lab has seen the client without a fault.
    pub(super) has_baseline: bool,
    pub(super) repeated_ids: Vec<KeyPlace>,
    has_stopped_at_injected_error: bool,
    time_scale: f64,
    shortfall: Option<Shortfall>,
    /// Why the lab could not read the last request that it refused.
    refusal_reason: String,
    misplacement: Option<String>,
    full_page: Option<u64>,
}

impl<'a> Context<'a> {
    pub(in crate::lab::report) fn of(engine: &'a Engine, judgement: &Judgement) -> Self {
        let options = engine.options();
        let service = if options.any_path.is_some() {
            Service::AnyPath
        } else if engine.inspect(|live, _| live.trace().knows_contract()) {
            Service::PaymentMock
        } else {
            Service::Upstream
        };
        let setup = engine.setup();
        Self {
            is_mcp: judgement.is_mcp,
            options,
            service,
            is_counted: judgement.assessment.effects == Source::Observed,
            is_planned: setup.when == FaultSchedule::AsPlanned,
            lost: setup.lost,
            has_vendor_contract: VendorRule::of(&setup.scenario.contract).is_some(),
            has_baseline: engine.has_baseline(),
            has_stopped_at_injected_error: judgement.has_stopped_at_injected_error,
            repeated_ids: judgement.repeated_ids.clone(),
            time_scale: setup.time_scale,
            shortfall: judgement.shortfall,
            refusal_reason: engine.refused().why,
            misplacement: judgement.key_places.misplacement(judgement.is_mcp),
            full_page: judgement.full_page,
        }
    }

    /// What this run adds to the usual cause of a problem.
    pub(super) fn detail(&self, problem: Problem) -> String {
        match (problem, self.full_page) {
            (Problem::Refused, _) if !self.refusal_reason.is_empty() => {
                format!("Its reason: {}.", self.refusal_reason.trim_end_matches('.'))
            }
            (Problem::KeyRefused(refusal), _) => format!("Its reason: {refusal}."),
            (Problem::FullPage, Some(rows)) => format!("The count stayed at {rows}, which may be one full page."),
            _ if self.may_not_understand_error(problem) => UNREAD_ERROR.to_owned(),
            _ => String::new(),
        }
    }

    const fn may_not_understand_error(&self, problem: Problem) -> bool {
        self.has_stopped_at_injected_error
            && matches!(
                problem,
                Problem::GaveUp
                    | Problem::GaveUpWithoutKey
                    | Problem::SuccessUnseen
                    | Problem::Shortfall(Shortfall::WriteNotIdentified)
                    | Problem::Violation(Violation::FailedWithEffect)
            )
    }

    /// How to give an SDK an error that it can parse. The mock payment API has formats of its own.
    pub(super) fn supply_error_body(&self, problem: Problem) -> Option<&'static str> {
        if self.service == Service::PaymentMock || !self.may_not_understand_error(problem) {
            return None;
        }
        Some(if self.options.error_body.is_some() {
            "If the client failed to parse the error, compare your error body with one from the real service."
        } else {
            "If the client failed to parse the error, save an error body in the service's format, with {status} for its \
             status code, and pass it: --error-body \"@error.json\"."
        })
    }

    pub(super) fn move_key(&self) -> &str {
        self.misplacement.as_deref().unwrap_or_default()
    }

    pub(super) fn check_count(&self) -> &'static str {
        if self.service == Service::Upstream && self.is_counted { "Check that the count covers every row." } else { "" }
    }

    /// The mock payment API also refuses requests that another API would take.
    pub(super) fn replace_mock(&self) -> &'static str {
        if self.service == Service::PaymentMock && !self.is_mcp { self.reach_service() } else { "" }
    }

    /// `--at-most-once` with the count that it needs. `None` if the user has given it.
    const fn at_most_once(&self) -> Option<&'static str> {
        if self.options.at_most_once {
            None
        } else if self.is_counted {
            Some("--at-most-once")
        } else {
            Some("--at-most-once and a count (--count, --count-command or --count-tool)")
        }
    }

    pub(super) fn without_keys(&self) -> String {
        let test = self.at_most_once().map(|options| format!(", and test with {options}")).unwrap_or_default();
        format!("If the API has no keys, do not resend: report unknown{test}.")
    }

    pub(super) fn test_without_keys(&self) -> String {
        self.at_most_once().map(|options| format!("Test that with {options}.")).unwrap_or_default()
    }

    /// How a client that uses keys passes with a report of unknown.
    pub(super) fn accept_unknown(&self) -> String {
        let turns_keys_off = self.service == Service::AnyPath && self.options.has_default_contract;
        let contract = if turns_keys_off { " --contract keyed" } else { "" };
        self.at_most_once()
            .map(|options| format!("To accept that report, pass {options}{contract}."))
            .unwrap_or_default()
    }

    pub(super) const fn check_client(&self) -> &'static str {
        match self.service {
            Service::Upstream if self.options.keep_host => "Check that the client works without the lab.",
            Service::Upstream => {
                "Check that the client works without the lab. If the service checks the Host header, pass --keep-host."
            }
            Service::PaymentMock | Service::AnyPath => {
                "Check that the client works without the lab. If it cannot use the mock's responses, run a test \
                 instance of the service, and pass its URL to --upstream."
            }
        }
    }

    pub(super) const fn select_writes(&self) -> &'static str {
        match (self.service, self.options.has_default_match) {
            (Service::PaymentMock, _) => "",
            (_, true) => "If the write is not a POST, select it with --match.",
            (_, false) => "Check --match.",
        }
    }

    pub(super) const fn reach_service(&self) -> &'static str {
        match self.service {
            Service::PaymentMock => "For a vendor's SDK, pass --any-path. For your own service, pass --upstream.",
            Service::Upstream if !self.options.keep_host => {
                "If the client follows absolute URLs from the service, pass --keep-host."
            }
            Service::Upstream | Service::AnyPath => "",
        }
    }

    /// How to give an SDK a response that it accepts, under `--any-path`.
    pub(super) fn supply_response(&self) -> &'static str {
        if self.options.any_path.as_deref() == Some("") {
            "Save a response body that the SDK accepts in a file, and pass it: --any-path \"@response.json\". Every \
             request gets that body, so include the fields of the login too. If the SDK needs more, run a test instance \
             of the service, and use --upstream with its URL instead of --any-path."
        } else {
            "The mock sends your response body to every request, with status 200 and no header of the vendor's. If the \
             SDK needs more, run a test instance of the service, and use --upstream with its URL instead of --any-path."
        }
    }

    /// How to make the delay that the client outlasted provoke it.
    pub(super) fn lengthen_delay(&self) -> String {
        let Some(Shortfall::DelayOutlasted(delay)) = self.shortfall else { return String::new() };
        let half_ms = delay.as_ms() / 2;
        let limit = SimDuration::ms(if half_ms >= 1_000 { half_ms - half_ms % 1_000 } else { half_ms.max(1) }).human();
        let shorten = format!("make the client give up within {limit} in the test, for example with a shorter timeout");
        // Advise full-length delays only with `--at-most-once`, which lets a client give up. Without it, the full
        // length of an outage would fail most clients.
        if self.options.at_most_once && self.time_scale < 1.0 {
            format!("Use --time-scale 1, so that the delay has its full length. Or {shorten}.")
        } else {
            format!("Raise --time-scale until the delay is longer than the client waits. Or {shorten}.")
        }
    }
}
