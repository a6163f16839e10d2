//! Actions in the menu. Its state is the selected row, which counts the screens first and then the lesson's chapters.

use super::contents::Contents;
use crate::keys::{Action, Direction};
use crate::screens::reply::{Reply, Target};

pub(crate) fn act(selected: &mut usize, action: Action, contents: &Contents<'_>) -> Reply {
    let screens = contents.screens();
    match action {
        Action::Move(Direction::Left) => *selected = 0,
        Action::Move(Direction::Right) => {
            // Jump to the chapter of the lesson's current step (its `beat`).
            *selected = contents.lesson.map_or(*selected, |lesson| screens + lesson.beat().chapter);
        }
        Action::Open if *selected >= screens => return Reply::Go(Target::Chapter(*selected - screens)),
        Action::Open => return Reply::Go(Target::Screen(contents.entries[*selected].action)),
        Action::Close | Action::Menu => return Reply::Close,
        Action::Help | Action::Theme | Action::Blank => return Reply::Ignored,
        _ => {
            let chapters = contents.lesson.map_or(0, |lesson| lesson.lesson.chapters.len());
            if !action.move_selection(selected, screens + chapters) {
                return Reply::Go(Target::Screen(action));
            }
        }
    }
    Reply::Handled
}
