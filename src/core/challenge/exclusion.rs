//! Groups of faults that a challenge can rule out, as in `"without": ["copies"]`.

use serde::Deserialize;

use crate::model::FaultPlan;
use crate::model::fault::{MessageDelivery, RequestDelivery};
use crate::search::bounds::FaultKind;

/// A group of faults that a challenge leaves out, because they would bypass the cause that it teaches.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Exclusion {
    /// Every fault, so the network is perfect.
    #[serde(rename = "faults")]
    AllFaults,
    /// Requests that arrive late.
    LateRequests,
    /// Requests that are delivered more than once.
    Copies,
}

impl Exclusion {
    /// The faults that a solution may not use, in words: `a late request or a copy`.
    pub fn describe(exclusions: &[Self]) -> String {
        let noun = |exclusion: &Self| match exclusion {
            Self::AllFaults => "a fault",
            Self::LateRequests => "a late request",
            Self::Copies => "a copy",
        };
        exclusions.iter().map(noun).collect::<Vec<_>>().join(" or ")
    }

    /// Its name in a sentence such as "Not tested: late requests, redelivery."
    pub(super) const fn name_in_untested_list(self) -> &'static str {
        match self {
            Self::AllFaults => "faults",
            Self::LateRequests => "late requests",
            Self::Copies => "redelivery",
        }
    }

    pub(super) fn covers(self, kind: FaultKind) -> bool {
        match self {
            Self::AllFaults => true,
            Self::LateRequests => kind == FaultKind::RequestLate,
            // `Leased` makes copies too: a queue redelivers the request when its lease expires without a response.
            Self::Copies => matches!(kind, FaultKind::Copied | FaultKind::Leased),
        }
    }

    pub(super) fn occurs_in(self, plan: &FaultPlan) -> bool {
        let mut requests = plan.calls.iter().map(|call| call.request);
        match self {
            Self::AllFaults => !plan.is_empty(),
            // `Delayed` has a fixed delay, and `Drawn` has a random one.
            Self::LateRequests => requests.any(|request| {
                matches!(request, RequestDelivery::Once(MessageDelivery::Delayed(_) | MessageDelivery::Drawn { .. }))
            }),
            Self::Copies => requests
                .any(|request| matches!(request, RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. })),
        }
    }
}
