//! Actions in the list of questions from the audience. Its state is the selected row.
//!
//! Each question is the title of a [prepared answer](crate::lesson#terms).

use crate::frame::input::StatusMessage;
use crate::keys::Action;
use crate::keys::step::wrapping_step;
use crate::lesson::state::LessonState;
use crate::screens::reply::{NavigationTarget, ScreenReply};

pub(crate) fn act(selected: &mut usize, action: Action, lesson: &LessonState) -> ScreenReply {
    // If the answers are chapters `6..9`, the list has three rows, and row 0 opens chapter 6.
    let chapter_range = lesson.advanced_chapters();
    let first_chapter = chapter_range.start;
    let row_count = chapter_range.len();

    match action {
        Action::Nth(index) if index >= row_count => {
            ScreenReply::Message(StatusMessage::no_such_entry(index, row_count))
        }
        Action::Nth(index) => ScreenReply::Go(NavigationTarget::PreparedAnswer(first_chapter + index)),
        Action::Open | Action::PageForward => {
            ScreenReply::Go(NavigationTarget::PreparedAnswer(first_chapter + *selected))
        }
        Action::Move(direction) => {
            *selected = wrapping_step(*selected, row_count, direction.way());
            ScreenReply::Handled
        }
        // This opens the first answer, and the others follow in order.
        Action::Chapter(_) => ScreenReply::Go(NavigationTarget::AllPreparedAnswers),
        Action::Close | Action::PageBack | Action::Summary => ScreenReply::Close,
        // The app handles these while the list stays open.
        Action::Help | Action::Theme | Action::Blank | Action::Notes | Action::LargeType => ScreenReply::Ignored,
        _ => {
            // Other movements stay in the list. Any remaining action is meant for the screen underneath.
            let is_movement = action.move_selection(selected, row_count);
            if is_movement { ScreenReply::Handled } else { ScreenReply::CloseAndPassOn }
        }
    }
}
