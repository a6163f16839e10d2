//! Chooses the warning for a possible retry, from the [kind of its tool](ToolKind) and the state of the earlier call.
//! `docs/reference/guard.md` has the same table.

use crate::guard::record::WarningLevel::{self, Once, Repeated, Short};
use crate::guard::tool_kind::ToolKind::{self, Creates, Other, Protected, Reads, Takes};

/// Why a new request may be a retry of an earlier call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Suspicion {
    /// The call has taken effect, and its client has not seen that.
    UnseenEffect,
    /// The call's error hides its cause, or an SDK has cancelled the call. Both often stand for a timeout.
    HiddenCauseOrSdkCancellation,
    /// The request is a [copy](crate::guard) of the call.
    Copy,
    /// The call's error is vague, or its success was slow or late. Both only sometimes stand for a timeout.
    VagueErrorOrLateSuccess,
    /// The call is unknown, and went to another server whose guard still runs. The two servers may be unrelated.
    UnknownOnLiveServer,
    /// The same, but that guard has exited, so this server may be its next release.
    UnknownOnReplacedServer,
    /// Any other reason, such as an ordinary error, or arguments that may be a rewording.
    Ordinary,
}

/// `None` if the request needs no warning.
#[rustfmt::skip]
#[expect(clippy::match_same_arms, reason = "the table has one row for each suspicion")]
pub(super) const fn warning_for(tool_kind: ToolKind, suspicion: Suspicion) -> Option<WarningLevel> {
    let [protected, creates, takes, reads, other] = match suspicion {
        //                                          Protected       Creates         Takes           Reads       Other
        Suspicion::UnseenEffect                 => [Some(Repeated), Some(Repeated), Some(Repeated), Some(Once), Some(Repeated)],
        Suspicion::HiddenCauseOrSdkCancellation => [Some(Repeated), Some(Repeated), Some(Repeated), Some(Once), Some(Repeated)],
        // A tool that reads has no copies, because its identical calls share one result.
        Suspicion::Copy                         => [Some(Repeated), Some(Repeated), Some(Once),     None,       Some(Short)],
        Suspicion::VagueErrorOrLateSuccess      => [Some(Short),    Some(Short),    Some(Once),     Some(Once), Some(Once)],
        Suspicion::UnknownOnLiveServer          => [Some(Repeated), Some(Once),     Some(Once),     None,       Some(Once)],
        Suspicion::UnknownOnReplacedServer      => [Some(Repeated), Some(Repeated), Some(Repeated), None,       Some(Repeated)],
        Suspicion::Ordinary                     => [Some(Once),     Some(Once),     Some(Once),     Some(Once), Some(Once)],
    };
    match tool_kind {
        Protected => protected,
        Creates => creates,
        Takes => takes,
        Reads => reads,
        Other => other,
    }
}
