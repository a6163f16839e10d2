//! Sends typed and pasted text to the field that has the keyboard focus.
//!
//! Three screens have such fields: Advice, a lesson's question (for the counts of raised hands), and the editor.

use crossterm::event::KeyEvent;

use super::{App, Layer, PlaceView};
use crate::keys::Context;
use crate::screens::advice::actions as advice;
use crate::screens::editor::actions as editor;
use crate::screens::editor::state::Edit;
use crate::screens::reply::ScreenReply;

impl App {
    /// Returns whether a field has taken the key, which then triggers no action.
    pub(super) fn type_into_field(&mut self, key: &KeyEvent) -> bool {
        if self.is_advice_on_top()
            && self.analysis.advising.as_mut().is_some_and(|advising| advice::type_key(advising, key))
        {
            return true;
        }
        if self.lesson_or_quiz.type_into_hand_count(key) {
            return true;
        }
        match self.focused_editor().map(|edit| editor::type_key(edit, key)) {
            None | Some(ScreenReply::Ignored) => false,
            Some(ScreenReply::RunEdited) => {
                self.show_run_from_editor();
                true
            }
            Some(_) => true,
        }
    }

    /// Pastes into the value that is being typed in the editor, if there is one.
    pub fn paste(&mut self, text: &str) {
        if let Some(edit) = self.focused_editor() {
            editor::insert_text(edit, text);
        }
    }

    fn is_advice_on_top(&self) -> bool {
        self.top_layer() == Layer::Screen(PlaceView::Advice)
    }

    /// The editor, if it has the keyboard focus.
    fn focused_editor(&mut self) -> Option<&mut Edit> {
        // Advice also has the context `Typing`, but for a field of its own.
        let has_fields =
            matches!(self.active_key_context(), Context::Edit | Context::Typing) && !self.is_advice_on_top();
        if has_fields && !self.has_popup() { self.analysis.edit.as_mut() } else { None }
    }
}
