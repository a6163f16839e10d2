//! The idempotency keys on the arrows of requests. A lesson page that compares calls draws attention to them.
//!
//! ```text
//! ├─── req 1  6E9C ────▶│
//! │   a different key   │
//! ├─── req 2  5180 ────▶│
//! ```
//!
//! This file decides which keys such a page shows, and what the Agent column says about them.

mod arrow_label;
mod chip;
mod drawing;

use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::lesson::Pane;
use retryscope_core::trace::{Key, Message, Payload};

use super::Stage;
use super::diagram::Highlight;
use crate::runs::schedule::FRAME_INTERVAL;

/// A row that has the arrow of a request with a key. A slow request has two: its departure and its arrival.
#[derive(Clone, Copy)]
struct KeyRow<'a> {
    row_index: usize,
    message: &'a Message,
    key: Key,
}

impl Stage<'_> {
    /// Whether the lesson page compares calls, by their keys or by their arguments.
    pub(super) fn compares_calls(&self) -> bool {
        match self.highlight {
            // Each comparison puts the keys on the arrows, so it needs the In flight column.
            Highlight::Keys | Highlight::LargeKeys | Highlight::Arguments => self.shows(Pane::Wire),
            Highlight::None => false,
        }
    }

    /// The key of a request on a page that compares calls.
    fn compared_key(&self, message: &Message) -> Option<Key> {
        match message.payload {
            Payload::Request { key, .. } if self.compares_calls() => key,
            _ => None,
        }
    }

    /// Whether to draw a request's key as `[ key ? ]`, because the audience is being asked to predict it.
    pub(super) fn is_key_withheld(&self, message: &Message) -> bool {
        if !self.scene.is_question {
            return false;
        }
        // The page plays the run, and stops just as the request in question leaves. Earlier requests leave while
        // playback is still going, and their keys stay visible.
        let playback_time_left = self.scene.playback_position.map(|playback| playback.remaining);
        let is_still_playing = playback_time_left.is_some_and(|time_left| time_left >= FRAME_INTERVAL);
        let is_leaving_now = message.sent_at == self.scene.revealed_until();
        !is_still_playing && is_leaving_now && self.compared_key(message).is_some()
    }

    pub(super) fn hides_key_for_question(&self) -> bool {
        self.compares_calls() && self.key_rows().any(|row| self.is_key_withheld(row.message))
    }

    /// Alternative texts for how the harness makes an attempt's key, longest first. On a page that compares calls, the
    /// Agent column says this, because the key itself is on the arrow.
    pub(super) fn key_source_forms(&self, attempt: u32, key: Option<Key>) -> Option<&'static [&'static str]> {
        if !self.compares_calls() {
            return None;
        }
        let is_hashed = self.scene.trace.spec().key_source().is_hashed();
        match key? {
            Key::Attempt(..) if attempt == 1 => Some(&["makes a key", "new key"]),
            Key::Attempt(..) => Some(&["makes a new key", "new key"]),
            Key::Intent(_) | Key::Given(_) if is_hashed => Some(&["hashes the call", "hashed key"]),
            // Any other key is reused between attempts, or comes from a real client.
            _ => None,
        }
    }

    /// The rows in view that have a compared key, from the top.
    fn key_rows(&self) -> impl Iterator<Item = KeyRow<'_>> {
        self.rows_in_view().filter_map(|(row_index, row)| {
            let message = self.scene.trace.message(self.diagram.message_in(row)?);
            Some(KeyRow { row_index, message, key: self.compared_key(message)? })
        })
    }
}
