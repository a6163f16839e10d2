//! Decides whether an earlier call is a reason to *withhold* a new one: to answer with a warning instead of sending it.
//!
//! For example, call 7 emails "Hello" to Ada, and its client times out. A new call that emails "Hi" may be a reworded
//! retry. It gets a warning that describes call 7, and is sent if the model then tries again.
//!
//! A *repeat* has the same arguments as the earlier call, so it is more suspect. By default:
//!
//! | The earlier call's client | A repeat | Other arguments |
//! |---|---|---|
//! | was left without the outcome, which is then *in doubt* | Withheld | Withheld |
//! | is still waiting, and has not timed out | Withheld | Sent |
//! | has just seen an error, such as "disk full" | Withheld | Sent |
//! | has seen a success in time | Sent | Sent |
//!
//! A repeat gets here only if the guard could not answer it with the earlier call's result.
//!
//! Guards in several working directories share their calls. A repeat from another directory follows the last column. A
//! [`Case`] is the new call with its client and options.

use super::{Case, EarlierCall, Relation};
use crate::guard::record::{CallId, Record, State};

/// A reason to withhold the new call: it may be a retry of `call`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct WithholdReason {
    pub(in crate::guard) call: CallId,
    pub(in crate::guard) relation: Relation,
    pub(in crate::guard) withheld_until: WithheldUntil,
}

/// The event after which a withheld call is sent, if the client repeats it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) enum WithheldUntil {
    /// The client has had one warning.
    Warned,
    /// The client has had two warnings. This file never chooses this variant. The code that builds the reply uses it in
    /// place of `Warned` if the client has presumably timed out, and so may never read the first warning.
    WarnedAgain,
    /// The earlier call has ended.
    CallEnds,
    /// A person has *resolved* the earlier call, by saying whether it took effect.
    Resolved,
    /// The call is never sent. The operation may run only once, and a person has confirmed that it did.
    Forever,
}

impl Case<'_> {
    pub(super) fn reason_to_withhold(&self, earlier: &EarlierCall) -> Option<WithholdReason> {
        if !earlier.state.may_have_effect() {
            return None;
        }
        // Some calls are unrelated, such as one with other arguments from another directory.
        let relation = self.relation(earlier)?;
        let withheld_until = self.withheld_until(earlier, relation)?;
        Some(WithholdReason { call: earlier.record.id, relation, withheld_until })
    }

    /// What must happen before the new call is sent, if anything. The strictest rule comes first.
    fn withheld_until(&self, earlier: &EarlierCall, relation: Relation) -> Option<WithheldUntil> {
        let record = &earlier.record;
        let has_person_confirmed_effect = earlier.state == State::Applied;

        // With `--identity`, the user has said that each operation may run only once. A repeat is then sent only if a
        // person finds that the earlier call had no effect.
        if relation.is_repeat() && self.call.may_run_only_once() {
            return Some(if has_person_confirmed_effect { WithheldUntil::Forever } else { WithheldUntil::Resolved });
        }

        // With `--strict`, a warning is not enough: a person must check a call whose outcome is in doubt.
        let is_in_doubt = self.is_outcome_in_doubt(earlier, relation);
        if self.safety.is_strict && is_in_doubt && !has_person_confirmed_effect {
            return Some(WithheldUntil::Resolved);
        }

        let is_repeat_in_same_directory = relation == Relation::SameOperation;
        if is_repeat_in_same_directory && earlier.is_server_still_working(self.call.arrived_at) {
            return Some(WithheldUntil::CallEnds);
        }

        let needs_warning = is_in_doubt || (is_repeat_in_same_directory && self.repeat_needs_warning(record));
        if needs_warning && !record.has_warned(self.client, relation.is_repeat(), self.call.arrived_at) {
            return Some(WithheldUntil::Warned);
        }
        None
    }

    /// Whether the client was left without the outcome of `earlier`, as after a timeout, and so may be retrying it.
    fn is_outcome_in_doubt(&self, earlier: &EarlierCall, relation: Relation) -> bool {
        let record = &earlier.record;
        // A call that a person has stopped may have taken effect first.
        if matches!(earlier.state, State::Unknown | State::Stopped) {
            return true;
        }

        // A vague reply, such as "Error executing tool send", may hide a timeout.
        if earlier.state.may_hide_timeout() {
            // A repeat may be a retry, however late it comes.
            if relation.is_repeat() {
                return true;
            }
            // Other arguments count as a possible rewording only until the end of the *warning period*: the 10 minutes
            // after the reply has reached the client.
            let has_period_started = record.warn_until.is_some();
            return !has_period_started || self.is_in_warning_period(record);
        }

        if let Some(seen_at) = record.seen_at {
            // The client has the result now. But it may have given up, and made the new call, before the result came.
            return record.client_may_have_given_up && self.call.arrived_at < seen_at;
        }
        if record.client_may_have_given_up {
            return true;
        }
        // There is no sign of a timeout. The outcome is in doubt only if nobody is left to receive the result, as after
        // a guard's crash. The new call itself does not count as a receiver.
        !self.has_other_waiter(earlier)
    }

    /// Whether a repeat needs a warning, even if the earlier call's outcome is not in doubt.
    fn repeat_needs_warning(&self, earlier: &Record) -> bool {
        if self.saw_result_before_new_call(earlier) {
            // Only a reply that invites a retry, such as an error, starts a warning period.
            return self.is_in_warning_period(earlier);
        }
        // The repeat came before the client had the first result, so it may be an early retry. But if the two calls
        // were made with different environment variables, the guard assumes two clients, each of which wants its own
        // write.
        !self.is_from_other_environment(earlier)
    }
}
