//! Actions in the editor, and typing a value.

use crossterm::event::{KeyEvent, KeyModifiers};
use retryscope_core::model::text::is_hidden;

use super::state::{Edit, Row, RowKind, ValueKind};
use crate::keys::step::StepDirection;
use crate::keys::{self, Action, Context, Direction, latin};
use crate::screens::reply::{Reply, SaveRequest};

/// The limit on typed text, equal to the longest allowed name.
const TYPED_MAX: usize = 200;

pub(crate) fn act(edit: &mut Edit, action: Action) -> Reply {
    let before = edit.spec().clone();
    let rows = edit.rows().len();
    match action {
        Action::Move(direction @ (Direction::Left | Direction::Right)) => edit.step(direction.way()),
        Action::Open if edit.row().kind == RowKind::Addition || !takes_text(edit.row()) => {
            edit.step(StepDirection::Forward);
        }
        Action::Open => edit.start_typing(),
        Action::Remove => edit.remove(),
        Action::Undo => _ = edit.undo(),
        Action::Redo => _ = edit.redo(),
        Action::Tab(way) => edit.move_to_part(way),
        Action::Export => return Reply::Save(SaveRequest::Scenario),
        _ => return Reply::handled_if(action.move_selection(&mut edit.cursor, rows)),
    }
    if *edit.spec() == before { Reply::Handled } else { Reply::Edited }
}

/// The context of the next key press.
pub(crate) const fn context(edit: &Edit) -> Context {
    if edit.typed.is_some() { Context::Typing } else { Context::Edit }
}

/// Handles a key as text input. A digit starts typing in a field that takes numbers.
pub(crate) fn type_key(edit: &mut Edit, key: &KeyEvent) -> Reply {
    let is_plain = !key.modifiers.intersects(KeyModifiers::CONTROL | KeyModifiers::ALT | KeyModifiers::SUPER);
    let character = if is_plain { key.code.as_char() } else { None };
    let takes_digits = takes_digits(edit.row());
    let Some(typed) = &mut edit.typed else {
        edit.is_selected = false;
        edit.typed = character.filter(|digit| digit.is_ascii_digit() && takes_digits).map(String::from);
        return Reply::handled_if(edit.typed.is_some());
    };
    if let Some(character) = character {
        paste(edit, character.encode_utf8(&mut [0; 4]));
        return Reply::Handled;
    }

    match keys::action(Context::Typing, key) {
        Some(Action::Open) => return if edit.enter() { Reply::Edited } else { Reply::Handled },
        Some(Action::Close) => {
            edit.typed = None;
            edit.refused = None;
        }
        Some(Action::Remove) => {
            typed.pop();
            edit.is_selected = false;
        }
        Some(_) => return Reply::Ignored,
        None => {}
    }
    Reply::Handled
}

/// Adds to the value being typed, up to the limit, or replaces the old value.
pub(crate) fn paste(edit: &mut Edit, text: &str) {
    let takes_any = edit.row().accepts.contains(&ValueKind::Text);
    let Some(typed) = &mut edit.typed else { return };
    if std::mem::take(&mut edit.is_selected) {
        typed.clear();
    }
    for c in text.chars().filter(|c| !is_hidden(*c)) {
        if typed.len() < TYPED_MAX {
            typed.push(if takes_any { c } else { latin(c) });
        }
    }
}

fn takes_digits(row: &Row) -> bool {
    row.accepts.iter().any(|way| matches!(way, ValueKind::Number(..) | ValueKind::Span))
}

fn takes_text(row: &Row) -> bool {
    takes_digits(row) || row.accepts.contains(&ValueKind::Text)
}
