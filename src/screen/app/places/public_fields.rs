//! Saves the state that belongs to one place, but is stored in public fields of [`App`] for API compatibility.
//!
//! All places share those fields. In the stack `Compare, Run, Compare`, the second comparison overwrites the first.
//! So the fields are saved when a place is covered, and restored when Esc returns to it.

use super::PlaceView;
use crate::app::App;
use crate::runs::message_faults::WhatIf as MessageFaults;
use crate::screens::compare::state::Compare;
use crate::screens::editor::state::Edit;
use crate::screens::why::state::Why;

#[derive(Debug)]
pub(super) struct SavedPublicFields {
    /// Whether to draw the events that the clock has not reached yet.
    wants_future_events: bool,
    why: Option<Why>,
    /// The "What if" screen's list of faults for one message, if that list is open.
    message_faults: Option<MessageFaults>,
    compare: Option<Compare>,
    /// The player's unfinished edit. It is saved only if the covered place is a challenge.
    challenge_edit: Option<Edit>,
}

impl App {
    /// Called before the top place is covered.
    pub(super) fn save_public_fields(&mut self) -> SavedPublicFields {
        let is_challenge = matches!(self.place.view, PlaceView::Game | PlaceView::Fix);
        SavedPublicFields {
            // The new screen inherits these fields, so they are copied.
            wants_future_events: self.wants_future_events(),
            message_faults: self.message_faults().cloned(),
            compare: self.analysis.compare.clone(),
            // The new screen starts without these fields, so they are taken.
            why: self.analysis.why.take(),
            challenge_edit: if is_challenge { self.analysis.edit.take() } else { None },
        }
    }

    /// Called once the covered place is on top again.
    pub(super) fn restore_public_fields(&mut self, saved: SavedPublicFields) {
        self.set_wants_future_events(saved.wants_future_events);
        self.analysis.why = saved.why;
        self.set_message_faults(saved.message_faults);
        self.analysis.compare = saved.compare;

        if saved.challenge_edit.is_some() {
            self.analysis.edit = saved.challenge_edit;
        } else if self.place.view == PlaceView::Editor {
            // A challenge that was opened over the editor may have overwritten `analysis.edit`, which both use. The
            // editor then starts again from this place's run, which has the user's changes, but no undo history.
            self.prepare_editor();
        }
    }
}
