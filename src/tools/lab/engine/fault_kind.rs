//! The kinds of fault to which real clients react differently. One resends only after a reset, and another only after a
//! 503, so a pass under one kind says nothing about the others.

use std::collections::BTreeSet;

use retryscope_core::model::fault::{MessageDelivery, RequestDelivery, ServiceOutcome};

use super::state::EngineState;
use super::{LossMode, is_mock};
use crate::lab::config::faults::{self, LostResponseSubstitute::GatewayError};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum FaultKind {
    Timeout,
    Reset,
    ErrorAfterEffect,
    /// One status of a gateway. These matter only while the client has not resent after any 5xx.
    Gateway502,
    Gateway503,
    Gateway504,
    Copy,
}

impl FaultKind {
    pub(in crate::lab) const ALL: [Self; 7] = [
        Self::Timeout,
        Self::Reset,
        Self::ErrorAfterEffect,
        Self::Gateway502,
        Self::Gateway503,
        Self::Gateway504,
        Self::Copy,
    ];
    pub(in crate::lab) const GATEWAY_STATUSES: [Self; 3] = [Self::Gateway502, Self::Gateway503, Self::Gateway504];

    pub(in crate::lab) const fn name(self) -> &'static str {
        match self {
            Self::Timeout => "a timeout after the effect",
            Self::Reset => "a reset after the effect",
            Self::ErrorAfterEffect => "a 5xx after the effect",
            Self::Gateway502 => "a 502 after the effect",
            Self::Gateway503 => "a 503 after the effect",
            Self::Gateway504 => "a 504 after the effect",
            Self::Copy => "a copy of the request",
        }
    }

    /// A fault that tries this kind.
    pub(in crate::lab) const fn fault(self) -> &'static str {
        match self {
            Self::Timeout | Self::Reset => "lost-ack",
            Self::Gateway502 => "gateway-502",
            Self::ErrorAfterEffect | Self::Gateway503 => "gateway-503",
            Self::Gateway504 => "gateway-504",
            Self::Copy => "redelivery",
        }
    }

    /// The option that this fault needs.
    pub(in crate::lab) const fn loss(self) -> Option<&'static str> {
        match self {
            Self::Timeout => Some("--lost hold"),
            Self::Reset => Some("--lost reset"),
            Self::ErrorAfterEffect | Self::Gateway502 | Self::Gateway503 | Self::Gateway504 | Self::Copy => None,
        }
    }
}

/// What a run has tried, and what it could have tried.
#[derive(Clone, Debug, Default)]
pub(crate) struct Coverage {
    /// A fault that was only planned does not count.
    pub tried: BTreeSet<FaultKind>,
    /// Without keys, no client can make a copy of its request harmless.
    pub can_survive_copy: bool,
    pub has_sent_burst_to_real_service: bool,
}

impl EngineState {
    pub(super) fn coverage(&self, may_use_keys: bool, has_resent_task: bool) -> Coverage {
        let scenario = self.simulator.trace().scenario();
        let is_real_service = !is_mock(&self.simulator);
        let has_keys = may_use_keys && self.simulator.calls_keyed() == self.simulator.calls();
        let can_survive_copy = has_keys && (is_real_service || scenario.contract.stores_keys());
        let mut coverage = Coverage { can_survive_copy, ..Coverage::default() };

        let substitute = faults::lost_response_substitute(&scenario.fault);
        for call in self.simulator.faulted_calls() {
            let Some(fault) = scenario.fault.plan.call(call) else { continue };
            // Any client can safely resend a request that never arrived.
            if fault.request == RequestDelivery::Once(MessageDelivery::Lost) {
                continue;
            }
            let resets = matches!(self.setup.lost, LossMode::Reset | LossMode::Session);
            if resets && substitute.is_none() && faults::loses_message(fault) {
                coverage.tried.insert(FaultKind::Reset);
            } else if self.current_run.abandoned_calls.contains(&call) {
                coverage.tried.insert(FaultKind::Timeout);
            }
            if matches!(substitute, Some(GatewayError(_))) || fault.service == ServiceOutcome::ErrorAfter {
                coverage.tried.insert(FaultKind::ErrorAfterEffect);
                // A client that gives up at one status may still resend after another. One that has resent has shown
                // what its retry does.
                let is_tried = |kind: &FaultKind| has_resent_task || kind.fault() == scenario.fault.name.as_str();
                coverage.tried.extend(FaultKind::GATEWAY_STATUSES.into_iter().filter(is_tried));
            }
            if let RequestDelivery::Copied { apart, .. } = fault.request {
                coverage.tried.insert(FaultKind::Copy);
                coverage.has_sent_burst_to_real_service |= is_real_service && apart.is_zero();
            }
        }
        coverage
    }
}
