//! The journal shows that someone was warned about a call. Was that the client that is now making a request?
//!
//! The guard must guess, because clients have no ID, and may restart their guard between two requests. For example,
//! guard process A has handled the call, with the environment variable `DB=staging`:
//!
//! | The client now uses | A warning was its own if it was given |
//! |---|---|
//! | Process A | By process A |
//! | Another process, with `DB=staging` | In the client's working directory, with `DB=staging` |
//! | Another process, with other variables | In the client's working directory |

use super::Warning;
use crate::guard::record::{Client, Record};

impl Warning {
    pub(super) fn was_given_to(&self, client: Client, call: &Record) -> bool {
        // The call's latest request is the original one, or a later one that has asked for the same result. A client
        // that still uses that request's guard has not restarted it, so only that guard can have warned the client.
        if client.process == call.latest_request_process {
            return self.process == client.process;
        }

        // If the client works in `/shop`, a warning in `/blog` was someone else's.
        if self.directory.is_some_and(|directory| directory != client.directory) {
            return false;
        }

        // Between two requests with `DB=staging`, a warning with `DB=production` was someone else's.
        if call.has_environment(&client.environment) {
            return !self.has_other_environment;
        }

        // Some clients change a variable at each start: they call with `SESSION=x`, are warned with `y`, and try again
        // with `z`. They can get through only if a warning from any environment counts.
        true
    }
}
