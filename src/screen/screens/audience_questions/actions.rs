//! Actions in the list of questions from the audience. Its state is the selected row.
//!
//! Each question is the title of a *prepared answer*: an advanced chapter, which follows the main talk.

use crate::frame::input::StatusMessage;
use crate::keys::Action;
use crate::keys::step::wrapping_step;
use crate::lesson::state::LessonState;
use crate::screens::reply::{Reply, Target};

pub(crate) fn act(selected: &mut usize, action: Action, lesson: &LessonState) -> Reply {
    let chapters = lesson.advanced_chapters();
    match action {
        Action::Nth(index) if index >= chapters.len() => {
            Reply::Message(StatusMessage::no_such_entry(index, chapters.len()))
        }
        Action::Nth(index) => Reply::Go(Target::PreparedAnswer(chapters.start + index)),
        Action::Open | Action::PageForward => Reply::Go(Target::PreparedAnswer(chapters.start + *selected)),
        Action::Move(direction) => {
            *selected = wrapping_step(*selected, chapters.len(), direction.way());
            Reply::Handled
        }
        // This opens the first answer, and the others follow in order.
        Action::Chapter(_) => Reply::Go(Target::AllPreparedAnswers),
        Action::Close | Action::PageBack | Action::Summary | Action::Lesson => Reply::Close,
        // The app handles these while the list stays open.
        Action::Help | Action::Theme | Action::Blank | Action::Notes | Action::LargeType => Reply::Ignored,
        _ => {
            if action.move_selection(selected, chapters.len()) {
                Reply::Handled
            } else {
                Reply::CloseAndPassOn
            }
        }
    }
}
