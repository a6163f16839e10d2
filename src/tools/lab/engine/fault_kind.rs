//! The kinds of fault to which real clients react differently. One resends only after a reset, and another only after a
//! 503, so a pass under one kind says nothing about the others.

use std::collections::BTreeSet;

use retryscope_core::model::fault::{RequestDelivery, ServiceOutcome};

use super::LossMode;
use super::state::EngineState;
use crate::lab::config::faults::{self, LostResponseSubstitute};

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
            Self::Timeout => "a timeout",
            Self::Reset => "a reset",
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

impl EngineState {
    /// The kinds that have reached the client or the service. A fault that was only planned does not count.
    pub(super) fn injected_fault_kinds(&self) -> BTreeSet<FaultKind> {
        let fault = &self.simulator.trace().scenario().fault;
        let substitute = faults::lost_response_substitute(fault);
        let mut kinds = BTreeSet::new();
        for call in self.simulator.faulted_calls() {
            let Some(injected) = fault.plan.call(call) else { continue };
            let is_reset = faults::loses_message(injected) && substitute.is_none() && self.setup.lost != LossMode::Hold;
            let is_gateway_error = matches!(substitute, Some(LostResponseSubstitute::GatewayError(_)));
            let seen = [
                (FaultKind::Timeout, !is_reset && self.current_run.abandoned_calls.contains(&call)),
                (FaultKind::Reset, is_reset),
                (FaultKind::ErrorAfterEffect, is_gateway_error || injected.service == ServiceOutcome::ErrorAfter),
                (FaultKind::Copy, matches!(injected.request, RequestDelivery::Copied { .. })),
            ];
            kinds.extend(seen.into_iter().filter_map(|(kind, has_happened)| has_happened.then_some(kind)));
        }
        kinds
    }
}
