//! The status message, which is shown until the next key press. A new message replaces the previous one.
//!
//! The field `App::told` and the variant `StatusMessage::Elsewhere` keep their names because they are library API.

use super::App;
use crate::frame::input::StatusMessage;

/// A message that replaces the key bar, such as "This is the last page."
pub(super) fn key_bar_message(text: impl Into<String>) -> StatusMessage {
    StatusMessage::Elsewhere(text.into())
}

/// A message that replaces the run's caption.
pub(super) fn caption_message(text: impl Into<String>) -> StatusMessage {
    StatusMessage::News(text.into())
}

impl App {
    pub(super) const fn status_message(&self) -> Option<&StatusMessage> {
        self.told.as_ref()
    }

    pub(super) fn show_message(&mut self, message: StatusMessage) {
        self.told = Some(message);
    }

    pub(super) fn clear_message(&mut self) {
        self.told = None;
    }

    pub(super) fn show_in_key_bar(&mut self, text: impl Into<String>) {
        self.show_message(key_bar_message(text));
    }

    /// Shows a confirmation in place of the run's caption. Without a caption, it replaces the key bar.
    pub(crate) fn show_in_caption(&mut self, text: impl Into<String>) {
        self.show_message(caption_message(text));
    }

    /// Shows an error in place of the run's caption. Without a caption, it replaces the key bar.
    pub(super) fn show_problem(&mut self, text: impl Into<String>) {
        self.show_message(StatusMessage::Problem(text.into()));
    }
}
