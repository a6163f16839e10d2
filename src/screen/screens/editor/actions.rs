//! Actions in the editor, and typing a value.
//!
//! The left and right arrows step through a field's values. Enter (`Action::Open`) starts typing in a field that takes
//! a number, a duration or text, and steps forward in any other.

use crossterm::event::{KeyEvent, KeyModifiers};
use retryscope_core::model::text::is_hidden;

use super::state::{Edit, Row, RowKind, ValueKind};
use crate::keys::step::StepDirection;
use crate::keys::{self, Action, Context, Direction, latin_equivalent};
use crate::screens::reply::{SaveRequest, ScreenReply};

/// The limit on typed text, equal to the longest allowed name.
const TYPED_MAX: usize = 200;

pub(crate) fn act(edit: &mut Edit, action: Action) -> ScreenReply {
    let before = edit.spec().clone();
    let row_count = edit.rows().len();
    match action {
        Action::Move(direction @ (Direction::Left | Direction::Right)) => edit.step_value(direction.way()),
        Action::Open if is_typable(edit.selected_row()) => edit.start_typing(),
        Action::Open => edit.step_value(StepDirection::Forward),
        Action::Remove => edit.remove(),
        Action::Undo => _ = edit.undo(),
        Action::Redo => _ = edit.redo(),
        Action::Tab(way) => edit.move_to_part(way),
        Action::Save => return ScreenReply::Save(SaveRequest::Scenario),
        _ => return ScreenReply::handled_if(action.move_selection(&mut edit.cursor, row_count)),
    }
    if *edit.spec() == before { ScreenReply::Handled } else { ScreenReply::RunEdited }
}

/// Selects the key bindings, which differ while a value is being typed.
pub(crate) const fn key_context(edit: &Edit) -> Context {
    if edit.typed.is_some() { Context::Typing } else { Context::Edit }
}

/// Handles a key as text input. `Ignored` means that the key is not used for typing.
///
/// | Typing | Key | Result |
/// |---|---|---|
/// | No | A digit, in a field for a number or a duration | Starts typing |
/// | No | Any other | `Ignored` |
/// | Yes | A character | Inserts it |
/// | Yes | Enter (`Open`) | Applies the text, if it is valid |
/// | Yes | Esc (`Close`) | Discards the text |
/// | Yes | Backspace (`Remove`) | Deletes the last character |
/// | Yes | A key with any other action | `Ignored` |
/// | Yes | A key without an action | `Handled`, with no effect |
pub(crate) fn type_key(edit: &mut Edit, key: &KeyEvent) -> ScreenReply {
    let is_shortcut = key.modifiers.intersects(KeyModifiers::CONTROL | KeyModifiers::ALT | KeyModifiers::SUPER);
    let character = if is_shortcut { None } else { key.code.as_char() };
    let Some(typed) = &mut edit.typed else {
        edit.is_text_selected = false;
        if let Some(digit @ '0'..='9') = character
            && takes_digits(edit.selected_row())
        {
            edit.typed = Some(digit.to_string());
            return ScreenReply::Handled;
        }
        return ScreenReply::Ignored;
    };
    if let Some(character) = character {
        insert_text(edit, character.encode_utf8(&mut [0; 4]));
        return ScreenReply::Handled;
    }

    match keys::action(Context::Typing, key) {
        Some(Action::Open) => {
            let is_valid = edit.apply_typed_text();
            return if is_valid { ScreenReply::RunEdited } else { ScreenReply::Handled };
        }
        Some(Action::Close) => {
            edit.typed = None;
            edit.refused = None;
        }
        Some(Action::Remove) => {
            typed.pop();
            edit.is_text_selected = false;
        }
        Some(_) => return ScreenReply::Ignored,
        None => {}
    }
    ScreenReply::Handled
}

/// Adds to the value being typed, up to the limit. If the old value is still selected, `text` replaces it.
pub(crate) fn insert_text(edit: &mut Edit, text: &str) {
    let takes_free_text = edit.selected_row().accepts.contains(&ValueKind::Text);
    let Some(typed) = &mut edit.typed else { return };
    if std::mem::take(&mut edit.is_text_selected) {
        typed.clear();
    }
    for c in text.chars().filter(|c| !is_hidden(*c)) {
        if typed.len() < TYPED_MAX {
            // Units such as the `s` of `30s` must work in any keyboard layout.
            typed.push(if takes_free_text { c } else { latin_equivalent(c) });
        }
    }
}

fn takes_digits(row: &Row) -> bool {
    row.accepts.iter().any(|kind| matches!(kind, ValueKind::Number(..) | ValueKind::Span))
}

fn is_typable(row: &Row) -> bool {
    row.kind != RowKind::Addition && (takes_digits(row) || row.accepts.contains(&ValueKind::Text))
}
