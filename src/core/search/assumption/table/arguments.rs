//! What an agent has to assume about the arguments of its calls, such as that no retry changes them.
//!
//! The verdict of `explore` names the conditions under which the user's agent is safe: "Safe, if …". Each rule here
//! returns one such condition as a [`Row`], if this agent needs it.
//! Only an agent with a pinned key has a record, and `agent.pin()` holds that key's options.

use super::Row;
use crate::model::Text;
use crate::model::spec::KeySource;
use crate::model::strategy::Reaction;
use crate::model::strategy::habit::Setback;
use crate::model::text::truncated_name;
use crate::search::assumption::AssumptionKind;
use crate::search::assumption::profile::Profile;

pub(super) fn same_arguments(agent: &Profile) -> Option<Row> {
    if !agent.uses_keys() {
        return None;
    }
    // The service refuses the changed retry, and the client takes that for a failure of the whole operation.
    let trusts_refusal =
        agent.service.refuses_other_arguments && agent.client.reactions.contains(&(Setback::Refusal, Reaction::Fail));
    let is_needed = match agent.key_source() {
        // `None` and `PerAttempt` share no key between attempts anyway, and `Pinned` resends the first arguments.
        KeySource::None | KeySource::PerAttempt | KeySource::Pinned(_) => false,
        // A `per-intent` key has no record, so the user's real client may compute it from each call's arguments.
        KeySource::PerIntent | KeySource::Hashed | KeySource::HashedWithId => true,
        // A changed retry does harm if its old key leads to a false "failed", or if it gets a new key.
        KeySource::PerRun | KeySource::AfterFirst => trusts_refusal || agent.key_follows_arguments(),
    };
    let clause = "every retry has the first call's exact arguments, also after a restart";
    is_needed.then(|| Row::new(AssumptionKind::SameArguments, clause))
}

/// The assumption that a changed retry is what the user wants. If request 1 is lost and the retry has another amount,
/// the only charge has that other amount.
pub(super) fn change_intended(agent: &Profile) -> Option<Row> {
    let changed = agent.changes_beyond_wording();
    let can_send_change = match agent.pin() {
        // A record sends new arguments only after a material change, once it knows that the first ones had no effect.
        Some(pin) => agent.changes_material_argument(pin),
        None => true,
    };
    if changed.is_empty() || !can_send_change {
        return None;
    }
    let names: Vec<&str> = changed.into_iter().map(String::as_str).collect();
    let names = truncated_name(&Text::new(&names.join(", ")));
    Some(Row::new(AssumptionKind::ChangeIntended, format!("a retry that changes {names} is meant to do so")))
}

/// A lookup, a cache or a key that goes by the arguments alone mistakes a second, equal order for a repeat.
pub(super) fn unique_arguments(agent: &Profile) -> Option<Row> {
    let key_is_arguments = *agent.key_source() == KeySource::Hashed && agent.uses_keys();
    (agent.client.compares_arguments || key_is_arguments)
        .then(|| Row::new(AssumptionKind::UniqueArguments, "no other operation has the same arguments"))
}
