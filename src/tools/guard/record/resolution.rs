//! A person has checked whether a call took effect, and so [resolves](crate::guard) it in the guard's journal.
//!
//! For example, the server dies while call 7 is sending an email, so the guard refuses to repeat the call. A person
//! finds no email, and runs `retryscope guard resolve 7 --not-applied`. The next repeat is then sent.

use super::{Record, State};

/// What a person found out about a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Resolution {
    /// It took effect.
    Applied,
    /// It had no effect, and will have none.
    NotApplied,
}

impl Record {
    pub(super) fn resolve(&mut self, resolution: Resolution) {
        // If the server or a person has confirmed the effect before, `Applied` tells the client nothing new. Any other
        // finding replaces the call's result, and the client has not seen the new one.
        let confirms_known_success = resolution == Resolution::Applied && self.state.has_confirmed_effect();
        if !confirms_known_success {
            self.mark_result_unseen_by_client();
        }

        // The call is settled. No request counts as waiting for it, and the period in which repeats get a warning ends.
        self.close_request();
        self.warning_period_ends_at = None;
        self.state = match resolution {
            Resolution::Applied => State::Applied,
            Resolution::NotApplied => State::NotApplied,
        };
    }
}
