//! What a client has to [assume](super) about the arguments of its calls, such as that no retry changes them.

use super::AssumptionRow;
use crate::model::Text;
use crate::model::strategy::habit::Setback;
use crate::model::strategy::{KeySource, Reaction};
use crate::model::text::truncated_name;
use crate::search::assumption::AssumptionKind;
use crate::search::assumption::profile::AgentProfile;

/// The assumption that every retry has exactly the arguments of the first call. A client needs it if a changed retry
/// runs either of two risks:
///
/// - The retry gets a new key, and charges again.
/// - The retry keeps its key, the service refuses the new arguments, and the client falsely reports "failed".
pub(super) fn same_arguments(profile: &AgentProfile) -> Option<AssumptionRow> {
    // Without a key that the service stores, a changed retry is no worse than an exact one.
    if !profile.uses_keys() {
        return None;
    }
    #[expect(clippy::match_same_arms, reason = "each arm has its own reason")]
    let is_needed = match profile.key_source() {
        // The attempts share no key, so changing the arguments makes nothing worse.
        KeySource::None | KeySource::PerAttempt => false,
        // The harness resends the saved arguments, even if the model rewords its call.
        KeySource::Pinned(_) => false,
        // Changed arguments give a new key, which charges again.
        KeySource::Hashed => true,
        // This key is meant to stay the same, but it is not saved. After a restart, a real client has to compute it
        // again, and may do so from the changed arguments.
        KeySource::PerIntent => true,
        // The agent picks one random key when it starts. A changed retry keeps that key, so the only risk is that the
        // service refuses the retry.
        KeySource::PerRun => reports_changed_retry_as_failed(profile),
        // Only the retries carry a key. It may or may not be computed from the arguments, so check both risks.
        KeySource::AfterFirst => profile.key_follows_arguments() || reports_changed_retry_as_failed(profile),
    };
    let clause = "every retry has the first call's exact arguments, also after a restart";
    is_needed.then(|| AssumptionRow::new(AssumptionKind::SameArguments, clause))
}

/// Whether the service refuses a known key with changed arguments, and the client then reports "failed". That report
/// is false if an earlier request has charged.
fn reports_changed_retry_as_failed(profile: &AgentProfile) -> bool {
    profile.service.refuses_changed_arguments
        && profile.client.reactions.contains(&(Setback::Rejection, Reaction::Fail))
}

/// The assumption that a changed retry is what the user wants. If request 1 is lost and the retry has another amount,
/// the only charge has that other amount.
pub(super) fn change_intended(profile: &AgentProfile) -> Option<AssumptionRow> {
    // Only a change that alters the effect matters here. A new amount does, and a new description does not.
    let changed = profile.arguments_changed_beyond_wording();
    if changed.is_empty() {
        return None;
    }
    if !can_send_changed_arguments(profile) {
        return None;
    }

    let names: Vec<&str> = changed.into_iter().map(String::as_str).collect();
    let names = truncated_name(&Text::new(&names.join(", ")));
    Some(AssumptionRow::new(AssumptionKind::ChangeIntended, format!("a retry that changes {names} is meant to do so")))
}

/// Whether a retry's new arguments can ever reach the service.
fn can_send_changed_arguments(profile: &AgentProfile) -> bool {
    // Without a pinned key, the harness sends whatever the model writes.
    let Some(pin) = profile.pin_options() else { return true };

    // With a pinned key, it depends on whether the user has declared the changed argument material:
    //
    // - If not, the harness discards the change, and resends the saved arguments.
    // - If so, the harness normally asks a person. But if every earlier request certainly failed, no duplicate is
    //   possible, so it sends the new arguments. A call for $49 that cannot connect may be followed by one for $99.
    profile.changes_material_argument(pin)
}

/// The assumption that no other operation has the same arguments. A client needs it if its lookup, cache or key
/// identifies an operation by the arguments alone. That client would mistake a second, equal order for a repeat.
pub(super) fn unique_arguments(profile: &AgentProfile) -> Option<AssumptionRow> {
    let key_hashes_only_arguments = *profile.key_source() == KeySource::Hashed && profile.uses_keys();
    (profile.client.compares_arguments || key_hashes_only_arguments)
        .then(|| AssumptionRow::new(AssumptionKind::UniqueArguments, "no other operation has the same arguments"))
}
