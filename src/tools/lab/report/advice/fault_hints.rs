//! Hints for a failed run of the lab, on how to aim and time the fault.
//!
//! For example, the fault hit `POST /login` instead of `POST /orders`. The option `--match` selects the requests that
//! count as writes, so the hint is to pass that option, or to narrow it if the user has passed it already.
//!
//! A hint that does not apply is empty, and is left out of the advice.

use retryscope_core::model::SimDuration;

use super::context::{AdviceContext, ServiceKind};
use super::paragraph;
use crate::lab::engine::{LossMode, TestShortfall};

const INCLUDE_NONE: &str = "Use --faults and include none, so that the lab learns which request writes.";

impl AdviceContext<'_> {
    /// For a run in which no request counted as a write.
    pub(super) const fn no_write_matched_hint(&self) -> &'static str {
        if matches!(self.service, ServiceKind::PaymentMock) {
            return "";
        }
        if self.options.has_match_option() {
            "Check --match."
        } else {
            "If the write is not a POST, select it with --match."
        }
    }

    /// For a run in which another request, such as a login, may have been taken for the write. The hint includes the
    /// options without which the next run may fail too.
    pub(super) fn side_request_hint(&self) -> String {
        paragraph(&[
            &self.narrow_match_hint(),
            self.renumbering_hint(),
            if self.is_counted { "" } else { self.missing_count_option_hint() },
            self.fault_free_run_hint(),
        ])
    }

    /// In front of a real service, a run without a fault shows which request writes, and how many effects to expect.
    pub(super) fn fault_free_run_hint(&self) -> &'static str {
        let is_needed = self.service == ServiceKind::Upstream && self.has_fault && !self.has_fault_free_run;
        if is_needed { INCLUDE_NONE } else { "" }
    }

    /// For a client that gave up. A request that never reached the service may just as well have been a login.
    pub(super) fn lost_side_request_hint(&self) -> &'static str {
        let can_count_tell = self.is_counted && !self.options.has_match_option() && !self.has_custom_fault_schedule;
        if can_count_tell && !self.fault_free_run_hint().is_empty() {
            "If the failed request is a login or a query, use --faults and include none, so that the fault skips it."
        } else {
            ""
        }
    }

    /// With `--match`, the write may become request 1, which a fault for a later request would miss.
    const fn renumbering_hint(&self) -> &'static str {
        if self.has_custom_fault_schedule {
            "If the client makes only one such write, leave out --every and --probability."
        } else if self.has_fault_for_later_call {
            "In the scenario, number only the calls that --match selects."
        } else {
            ""
        }
    }

    fn narrow_match_hint(&self) -> String {
        let step = if self.options.has_match_option() {
            "Narrow --match to the write, by its path or by text in its body."
        } else {
            "Select the write with --match."
        };
        if self.routes.len() < 2 {
            return step.to_owned();
        }

        // Between backticks, a route stays text in a Markdown report.
        let routes: Vec<_> = self.routes.iter().map(|route| format!("`{route}`")).collect();
        format!("{step} The client's routes include {}.", routes.join(", "))
    }

    /// How to show the lab which request writes. The lab can learn that from a run without a fault, which the user gets
    /// by including `none` in `--faults`.
    pub(super) fn identify_write_hint(&self) -> String {
        if self.has_fault_free_run {
            // That run has not helped, so only `--match` is left.
            self.narrow_match_hint()
        } else if self.options.has_match_option() {
            INCLUDE_NONE.to_owned()
        } else {
            format!("{INCLUDE_NONE} Or select the write with --match.")
        }
    }

    /// For a fault that hit an attempt with an expired token. With a count, a run without a fault shows the lab how
    /// many attempts to skip.
    pub(super) const fn skip_unauthorized_attempt_hint(&self) -> &'static str {
        if self.is_counted && !self.has_fault_free_run && !self.has_custom_fault_schedule {
            "Use --faults and include none, so that the fault skips that attempt. Or start the client with a valid \
             token."
        } else {
            "Start the client with a valid token."
        }
    }

    /// For a run that ended before the request that was to get the fault.
    pub(super) const fn inject_sooner_hint(&self) -> &'static str {
        if self.options.has_match_option() {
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

        // `--time-scale 0.1` makes every fault a tenth as long.
        let are_faults_shortened = self.time_scale < 1.0;
        let is_undone_task_allowed = self.options.at_most_once;
        if are_faults_shortened && is_undone_task_allowed {
            // The client may give up and still pass, so faults of full length do no harm.
            format!("Use --time-scale 1, so that the delay has its full length. Or {shorten}.")
        } else {
            // Suggest no more than this delay needs, because longer faults can make the client give up.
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
