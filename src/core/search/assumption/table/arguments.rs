//! What a client has to assume about the arguments of its calls, such as that no retry changes them.
//!
//! The verdict of `explore` names the conditions under which the user's client is safe: "Safe, if …". Each rule here
//! returns one such condition as an [`AssumptionRow`], if this client needs it.

use super::AssumptionRow;
use crate::model::Text;
use crate::model::spec::KeySource;
use crate::model::strategy::Reaction;
use crate::model::strategy::habit::Setback;
use crate::model::text::truncated_name;
use crate::search::assumption::AssumptionKind;
use crate::search::assumption::profile::AgentProfile;

/// The assumption that every retry has exactly the arguments of the first call.
pub(super) fn same_arguments(profile: &AgentProfile) -> Option<AssumptionRow> {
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
        KeySource::Hashed | KeySource::HashedWithId => true,
        // No record holds this key, so a restarted client must compute it again, perhaps from the changed arguments.
        KeySource::PerIntent => true,
        // This key is random, so the arguments cannot affect it. But the service may refuse the changed retry.
        KeySource::PerRun => reports_changed_retry_as_failed(profile),
        // This key is sent from attempt 2 on. The strategy says whether changed arguments give a new key.
        KeySource::AfterFirst => profile.key_follows_arguments() || reports_changed_retry_as_failed(profile),
    };
    let clause = "every retry has the first call's exact arguments, also after a restart";
    is_needed.then(|| AssumptionRow::new(AssumptionKind::SameArguments, clause))
}

/// Whether the service refuses a known key with changed arguments, and the client then reports "failed". That report
/// is false if an earlier request has charged.
fn reports_changed_retry_as_failed(profile: &AgentProfile) -> bool {
    profile.service.refuses_other_arguments && profile.client.reactions.contains(&(Setback::Rejection, Reaction::Fail))
}

/// The assumption that a changed retry is what the user wants. If request 1 is lost and the retry has another amount,
/// the only charge has that other amount.
pub(super) fn change_intended(profile: &AgentProfile) -> Option<AssumptionRow> {
    // The user's scenario says which arguments its retries change.
    let changed = profile.arguments_changed_beyond_wording();
    if changed.is_empty() {
        return None;
    }
    // If no material argument changes, a pinned key resends the saved arguments, so the change is never sent.
    // A material change normally goes to a person, but it is sent if every earlier request certainly failed.
    if profile.pin_options().is_some_and(|pin| !profile.changes_material_argument(pin)) {
        return None;
    }

    let names: Vec<&str> = changed.into_iter().map(String::as_str).collect();
    let names = truncated_name(&Text::new(&names.join(", ")));
    Some(AssumptionRow::new(AssumptionKind::ChangeIntended, format!("a retry that changes {names} is meant to do so")))
}

/// The assumption that no other operation has the same arguments. A client needs it if its lookup, cache or key
/// identifies an operation by the arguments alone. That client would mistake a second, equal order for a repeat.
pub(super) fn unique_arguments(profile: &AgentProfile) -> Option<AssumptionRow> {
    let key_is_arguments = *profile.key_source() == KeySource::Hashed && profile.uses_keys();
    (profile.client.compares_arguments || key_is_arguments)
        .then(|| AssumptionRow::new(AssumptionKind::UniqueArguments, "no other operation has the same arguments"))
}
