//! Remembers which clients have been warned about a call.
//!
//! Suppose that call 7 sends an email, and a person stops it. The next request may be its retry, so the guard does not
//! send that request, but answers with a *warning*: "Call 7 may have taken effect". Call 7's record keeps a
//! [`Warning`], so that the client gets through if it tries again.
//!
//! A *repeat* is a request with the same arguments as the call. Other requests get warnings too, because they may be
//! reworded retries.

use serde::{Deserialize, Serialize};

use super::{Client, DirectoryId, ProcessId, Record, Timestamp};

/// A record keeps warnings per guard process, and some clients start a process for each call. Dropping the oldest
/// warning at worst warns a client twice.
const WARNINGS_MAX: usize = 16;

/// Who was warned, and when. The journal stores this as JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::guard) struct Warning {
    pub(in crate::guard) process: ProcessId,
    /// `None` in a call from format version 1.
    pub(in crate::guard) directory: Option<DirectoryId>,
    /// Whether the warned request was a repeat.
    pub(in crate::guard) is_repeat: bool,
    /// Whether the warned client had other environment variables than the call. Earlier releases did not store this.
    #[serde(default)]
    pub(in crate::guard) is_foreign: bool,
    pub(in crate::guard) at: Timestamp,
}

impl Record {
    pub(super) fn add_warning(&mut self, client: Client, is_repeat: bool, at: Timestamp) {
        if self.warnings.iter().any(|earlier| earlier.process == client.process && earlier.is_repeat == is_repeat) {
            return;
        }
        if self.warnings.len() == WARNINGS_MAX {
            self.warnings.remove(0);
        }
        let is_foreign = !self.has_environment(&client.environment);
        self.warnings.push(Warning {
            process: client.process,
            directory: Some(client.directory),
            is_repeat,
            is_foreign,
            at,
        });
    }

    /// Whether `client` had been warned about this call when its new request, which may be a repeat, arrived.
    pub(in crate::guard) fn has_warned(&self, client: Client, is_repeat: bool, arrived_at: Timestamp) -> bool {
        let mut warnings = self.warnings_to(client).filter(|warning| warning.at <= arrived_at);
        if is_repeat {
            // An email to Ada is stopped, and one to Bob gets a warning, which the model rightly dismisses. If that
            // warning counted, a second email to Ada would go out unquestioned. So a repeat needs its own warning.
            warnings.any(|warning| warning.is_repeat)
        } else {
            // A warning that is older than this call was copied from an identical call before it, and serves only
            // repeats.
            warnings.any(|warning| warning.at >= self.started_at)
        }
    }

    /// A model that reads "Still running" may poll by repeating its call. Each poll has a new record, and would cause a
    /// new warning. So the new record, which `client` has just made, starts with the previous poll's warnings.
    pub(in crate::guard) fn inherit_repeat_warnings(&mut self, previous_poll: &Self, client: Client) {
        let repeat_warnings = previous_poll.warnings_to(client).filter(|warning| warning.is_repeat);
        // `client` is now both the warned client and the caller, so the environments are equal.
        self.warnings = repeat_warnings.map(|warning| Warning { is_foreign: false, ..warning }).collect();
    }

    /// Makes the next repeat get a new warning, because the earlier warnings did not describe the current state.
    pub(super) fn forget_repeat_warnings(&mut self) {
        self.warnings.retain(|warning| !warning.is_repeat);
    }

    fn warnings_to(&self, client: Client) -> impl Iterator<Item = Warning> {
        self.warnings.iter().copied().filter(move |warning| self.is_recipient(client, warning))
    }

    /// Guesses whether a warning went to `client`. Clients have no ID, and some start a new guard process for each
    /// request, even with new environment variables. So a client is recognised by whatever it has kept since this call:
    /// its guard process, or else its environment and directory, or else only its directory.
    fn is_recipient(&self, client: Client, warning: &Warning) -> bool {
        // `waiter` is the guard through which the latest request for this call came.
        let has_kept_its_guard = client.process == self.waiter;
        if has_kept_its_guard {
            return warning.process == client.process;
        }

        let has_kept_its_environment = self.has_environment(&client.environment);
        if has_kept_its_environment && warning.is_foreign {
            return false;
        }
        warning.directory.is_none_or(|directory| directory == client.directory)
    }
}
