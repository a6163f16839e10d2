//! Actions in the menu. Its state is the selected row, which counts the screens first and then the lesson's chapters.

use super::contents::MenuContents;
use crate::keys::{Action, Direction};
use crate::screens::reply::{NavigationTarget, ScreenReply};

pub(crate) fn act(selected: &mut usize, action: Action, contents: &MenuContents<'_>) -> ScreenReply {
    let entry_count = contents.entry_count();
    match action {
        // The screens are listed on the left, and the chapters on the right.
        Action::Move(Direction::Left) => *selected = 0,
        Action::Move(Direction::Right) => {
            if let Some(lesson) = contents.lesson {
                let current_chapter = lesson.beat().chapter;
                *selected = entry_count + current_chapter;
            }
        }
        Action::Open if *selected >= entry_count => {
            return ScreenReply::Go(NavigationTarget::Chapter(*selected - entry_count));
        }
        Action::Open => return ScreenReply::Go(NavigationTarget::Screen(contents.entries[*selected].action)),
        Action::Close | Action::Menu => return ScreenReply::Close,
        // The app handles these while the menu stays open.
        Action::Help | Action::Theme | Action::Blank => return ScreenReply::Ignored,
        _ => {
            let chapter_count = contents.lesson.map_or(0, |lesson| lesson.lesson.chapters.len());
            let is_movement = action.move_selection(selected, entry_count + chapter_count);
            if !is_movement {
                // Any other key is a shortcut, such as `s` for the summary.
                return ScreenReply::Go(NavigationTarget::Screen(action));
            }
        }
    }
    ScreenReply::Handled
}
