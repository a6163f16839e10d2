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
    /// The guard's working directory. `None` in a journal of format version 1.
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

    /// A model that reads "Still running" may poll by repeating its call. Each poll has a new record, and would cause a
    /// new warning. So this new record, which `client` has just made, inherits the previous poll's warnings.
    pub(in crate::guard) fn inherit_repeat_warnings(&mut self, previous_poll: &Self, client: Client) {
        let repeat_warnings = previous_poll.warnings_to(client).filter(|warning| warning.is_repeat);
        // The warned client has made this call itself, so it has this call's environment.
        self.warnings = repeat_warnings.map(|warning| Warning { is_foreign: false, ..warning }).collect();
    }

    /// Whether `client` had been warned about this call when its new request, which may be a repeat, arrived.
    pub(in crate::guard) fn has_warned(&self, client: Client, is_repeat: bool, arrived_at: Timestamp) -> bool {
        let mut warnings = self.warnings_to(client).filter(|warning| warning.at <= arrived_at);
        if is_repeat {
            // An email to Ada is stopped, and one to Bob gets a warning, which the model rightly dismisses. If that
            // warning counted, a second email to Ada would go out unquestioned. So a repeat needs its own warning.
            warnings.any(|warning| warning.is_repeat)
        } else {
            // A warning from before this call was inherited, and is meant only to let further polls through.
            warnings.any(|warning| warning.at >= self.started_at)
        }
    }

    /// Makes the next repeat get a new warning, because the earlier warnings did not describe the current state.
    pub(super) fn forget_repeat_warnings(&mut self) {
        self.warnings.retain(|warning| !warning.is_repeat);
    }

    fn warnings_to(&self, client: Client) -> impl Iterator<Item = Warning> {
        self.warnings.iter().copied().filter(move |warning| self.counts_for(warning, client))
    }

    /// Whether `warning` is taken to have gone to `client`. This is a heuristic, because clients have no ID.
    ///
    /// Suppose that call 7 came through guard process 1, in the directory `/a`, with the variable `SESSION=x`:
    ///
    /// | `client` now comes through | It seems to | So a warning counts if it was given |
    /// |---|---|---|
    /// | process 1 | keep one guard running | by process 1 |
    /// | a new process in `/a`, with `SESSION=x` | restart its guard | in `/a`, with `SESSION=x` |
    /// | a new process in `/a`, with `SESSION=y` | also change a variable at each restart | in `/a` |
    ///
    /// If only a warning by the same process counted, a client that restarts for each request would never get through.
    fn counts_for(&self, warning: &Warning, client: Client) -> bool {
        let is_same_directory = warning.directory.is_none_or(|directory| directory == client.directory);
        if client.process == self.latest_attempt_process {
            warning.process == client.process
        } else if self.has_environment(&client.environment) {
            is_same_directory && !warning.is_foreign
        } else {
            is_same_directory
        }
    }
}
