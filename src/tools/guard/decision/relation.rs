//! Could a new request be a retry of an earlier call to the same tool? All guards of a user share one journal, so the
//! call may even come from another working directory, and belong to another project.
//!
//! For example, the earlier call has emailed "Hello" from the directory `/shop`:
//!
//! | The new request | From `/shop` | From `/blog` |
//! |---|---|---|
//! | "Hello" | `RepeatInSameDirectory` | `RepeatInOtherDirectory` |
//! | "Hi" | `OtherArguments` | Unrelated |
//! | "Hello", through another server command | `RepeatOnOtherServer` | `RepeatOnOtherServer` |

use super::{DecisionInput, EarlierCall, NewRequest};
use crate::guard::record::{Record, State};

/// What the new request has in common with an earlier call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) enum RelationToEarlierCall {
    /// The same operation, from the same working directory.
    RepeatInSameDirectory,
    /// The same operation, from another working directory.
    RepeatInOtherDirectory,
    /// The same tool and arguments, for a server with another command line.
    RepeatOnOtherServer,
    /// Other arguments, which may be a rewording, from the same working directory.
    OtherArguments,
}

impl RelationToEarlierCall {
    pub(in crate::guard) const fn is_repeat(self) -> bool {
        !matches!(self, Self::OtherArguments)
    }

    /// Whether the earlier call may belong to another project, so that nothing of it may be quoted.
    pub(in crate::guard) const fn is_from_elsewhere(self) -> bool {
        matches!(self, Self::RepeatInOtherDirectory | Self::RepeatOnOtherServer)
    }
}

impl DecisionInput<'_> {
    /// Returns `None` if the new request cannot be a retry of `earlier`.
    pub(super) fn relation(&self, earlier: &EarlierCall) -> Option<RelationToEarlierCall> {
        let record = &earlier.record;
        if earlier.is_on_other_server {
            let has_same_arguments = self.new_request.arguments_digest == record.arguments_digest;
            return has_same_arguments.then_some(RelationToEarlierCall::RepeatOnOtherServer);
        }

        // Two clients may each make the same write, unless `--identity` allows it only once.
        let may_each_client_write = !self.new_request.may_run_only_once();
        if may_each_client_write && self.is_from_someone_else(earlier) {
            return None;
        }

        let is_same_directory = record.is_from_directory(self.client.directory);
        if self.new_request.is_same_operation(record) {
            return Some(if is_same_directory {
                RelationToEarlierCall::RepeatInSameDirectory
            } else {
                RelationToEarlierCall::RepeatInOtherDirectory
            });
        }

        // The arguments differ. If both calls have an `--identity`, such as invoices 1 and 2, they are certainly two
        // operations. Otherwise the new request may be a rewording.
        let both_have_identity = self.new_request.identity_digest.is_some() && record.identity_digest.is_some();
        let may_be_rewording = is_same_directory && !both_have_identity;
        if may_be_rewording { Some(RelationToEarlierCall::OtherArguments) } else { None }
    }

    /// Whether `earlier` is certainly another client's call. Other environment variables alone do not prove that,
    /// because a client may restart with new ones. But a client that still waits for its call has not restarted, so a
    /// request with other variables must come from another client.
    fn is_from_someone_else(&self, earlier: &EarlierCall) -> bool {
        let earlier_client_still_waits =
            earlier.is_awaited_by_client && matches!(earlier.current_state, State::Running | State::BackgroundTask);
        earlier_client_still_waits && self.is_from_other_environment(&earlier.record)
    }
}

impl NewRequest {
    /// Two calls are the same operation if their arguments are equal, apart from the idempotency key. With
    /// `--identity charge=invoice`, an equal `invoice` is enough.
    pub(in crate::guard) fn is_same_operation(&self, earlier: &Record) -> bool {
        let has_same_identity = self.identity_digest.is_some() && self.identity_digest == earlier.identity_digest;
        // Equal arguments always count, because the user may have changed `--identity` between the two calls.
        has_same_identity || self.arguments_digest == earlier.arguments_digest
    }
}
