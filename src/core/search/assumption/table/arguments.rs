//! What an agent has to assume about the arguments of its calls, such as that no retry changes them.
//!
//! The verdict of `explore` names the conditions under which the user's agent is safe: "Safe, if …". Each rule here
//! returns one such condition as a [`Row`], if this agent needs it.
//!
//! A [`Profile`] holds the settings of one agent and its service. `agent.pin()` is `None` unless the key is pinned.

use super::Row;
use crate::model::Text;
use crate::model::spec::KeySource;
use crate::model::strategy::Reaction;
use crate::model::strategy::habit::Setback;
use crate::model::text::truncated_name;
use crate::search::assumption::AssumptionKind;
use crate::search::assumption::profile::Profile;

/// The assumption that every retry has exactly the arguments of the first call.
pub(super) fn same_arguments(agent: &Profile) -> Option<Row> {
    if !agent.uses_keys() {
        return None;
    }
    #[expect(clippy::match_same_arms, reason = "each arm has its own reason")]
    let is_needed = match agent.key_source() {
        // The attempts share no key, so changing the arguments makes nothing worse.
        KeySource::None | KeySource::PerAttempt => false,
        // The harness resends the saved arguments, even if the model rewords its call.
        KeySource::Pinned(_) => false,
        // Changed arguments give a new key, which charges again.
        KeySource::Hashed | KeySource::HashedWithId => true,
        // This client means to send one key on all attempts, but has no record. After a restart, it must compute the
        // key again. A real client may do that from the arguments, and would then get a new key if they have changed.
        KeySource::PerIntent => true,
        // `PerRun` is a random key, made when the agent starts. `AfterFirst` sends no key until attempt 2, and
        // `key_follows_arguments` says whether changed arguments then get a new key.
        KeySource::PerRun | KeySource::AfterFirst => {
            // Even if the key stays the same, the service may refuse a known key with changed arguments. A client that
            // then reports "failed" is wrong if its earlier request has charged.
            let reports_failed_after_change = agent.service.refuses_other_arguments
                && agent.client.reactions.contains(&(Setback::Rejection, Reaction::Fail));
            reports_failed_after_change || agent.key_follows_arguments()
        }
    };
    let clause = "every retry has the first call's exact arguments, also after a restart";
    is_needed.then(|| Row::new(AssumptionKind::SameArguments, clause))
}

/// The assumption that a changed retry is what the user wants. If request 1 is lost and the retry has another amount,
/// the only charge has that other amount.
pub(super) fn change_intended(agent: &Profile) -> Option<Row> {
    let changed = agent.changes_beyond_wording();
    if changed.is_empty() {
        return None;
    }
    // With a pinned key, the user declares which arguments are material. A change to any other argument is never sent,
    // because the harness resends the saved value.
    //
    // A material change does need the assumption. It normally goes to a person, but the harness sends it if all earlier
    // requests are known to have had no effect.
    if agent.pin().is_some_and(|pin| !agent.changes_material_argument(pin)) {
        return None;
    }

    let names: Vec<&str> = changed.into_iter().map(String::as_str).collect();
    let names = truncated_name(&Text::new(&names.join(", ")));
    Some(Row::new(AssumptionKind::ChangeIntended, format!("a retry that changes {names} is meant to do so")))
}

/// The assumption that no other operation has the same arguments. An agent needs it if its lookup, cache or key
/// identifies an operation by the arguments alone. That agent would mistake a second, equal order for a repeat.
pub(super) fn unique_arguments(agent: &Profile) -> Option<Row> {
    let key_is_arguments = *agent.key_source() == KeySource::Hashed && agent.uses_keys();
    (agent.client.compares_arguments || key_is_arguments)
        .then(|| Row::new(AssumptionKind::UniqueArguments, "no other operation has the same arguments"))
}
