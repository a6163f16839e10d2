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
    Copy,
}

impl FaultKind {
    pub(in crate::lab) const ALL: [Self; 4] = [Self::Timeout, Self::Reset, Self::ErrorAfterEffect, Self::Copy];

    pub(in crate::lab) const fn name(self) -> &'static str {
        match self {
            Self::Timeout => "a timeout after the effect",
            Self::Reset => "a reset after the effect",
            Self::ErrorAfterEffect => "a 5xx after the effect",
            Self::Copy => "a copy of the request",
        }
    }

    /// A fault that tries this kind.
    pub(in crate::lab) const fn fault(self) -> &'static str {
        match self {
            Self::Timeout | Self::Reset => "lost-ack",
            Self::ErrorAfterEffect => "gateway-503",
            Self::Copy => "redelivery",
        }
    }

    /// The option that this fault needs.
    pub(in crate::lab) const fn loss(self) -> Option<&'static str> {
        match self {
            Self::Timeout => Some("--lost hold"),
            Self::Reset => Some("--lost reset"),
            Self::ErrorAfterEffect | Self::Copy => None,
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
    pub(super) fn coverage(&self, may_use_keys: bool) -> Coverage {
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
            }
            if let RequestDelivery::Copied { apart, .. } = fault.request {
                coverage.tried.insert(FaultKind::Copy);
                coverage.has_sent_burst_to_real_service |= is_real_service && apart.is_zero();
            }
        }
        coverage
    }
}
