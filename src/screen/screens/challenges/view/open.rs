//! Draws the challenge that the player has opened, in one of three views:
//!
//! - In the [`game`], the player makes one move at a time.
//! - In [`fix_it`], the player fixes an agent by choosing a few settings.
//! - In the [`field_editor`], which Tab opens, the player changes the fields of the scenario directly.

mod field_editor;

use ratatui::Frame;
use ratatui::layout::Rect;

use super::{fix_it, messages};
use crate::frame::input::ViewInput;
use crate::screens::challenges::state::Challenges;
use crate::screens::editor::state::Edit;
use crate::screens::game::view::{self as game, GameInput};

pub(crate) struct ChallengeInput<'a> {
    pub(crate) view: &'a ViewInput<'a>,
    pub(crate) challenges: &'a Challenges,
    /// The run as the player has changed it.
    pub(crate) editor: &'a Edit,
}

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>) {
    let ChallengeInput { view, challenges, .. } = *input;
    let Some((challenge, open)) = challenges.opened() else { return };
    if let Some(state) = challenges.game_on_screen() {
        let input = GameInput {
            view,
            state,
            title: messages::title(challenges),
            par: challenges.grading.par,
            grade: open.grade(),
            result_to_reproduce: messages::result_to_reproduce_text(challenges.selected_spec()),
            notice: messages::grading_progress(view, challenges).or_else(|| messages::hint(challenge, open)),
        };
        return game::draw(frame, area, &input);
    }
    if challenges.shows_fix_it_view() {
        return fix_it::draw(frame, area, input);
    }
    field_editor::draw(frame, area, input, challenge, open);
}
