//! Actions in the fix-it view, in which the player fixes an agent by changing a short list of settings.
//!
//! Up and Down select a setting, Left and Right change its value, and Enter (`Open`) submits the fix. `edit` holds the
//! run with the player's settings.

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::strategy::Verify;

use super::submission::submit;
use crate::keys::{Action, Direction};
use crate::runs::task::Spawner;
use crate::screens::challenges::settings::FixSetting;
use crate::screens::challenges::state::Challenges;
use crate::screens::editor::actions as editor;
use crate::screens::editor::state::Edit;
use crate::screens::reply::ScreenReply;

pub(super) fn act(challenges: &mut Challenges, edit: &mut Edit, action: Action, spawner: &Spawner) -> ScreenReply {
    match action {
        // After a win, Home (`Start`) or an arrow closes the banner, so that the player can change the settings again.
        Action::Start | Action::Move(_) if challenges.shows_solved_fix() => {
            challenges.clear_feedback();
            ScreenReply::Handled
        }
        Action::Open => submit(challenges, edit, spawner),
        _ => act_on_settings(challenges, edit, action),
    }
}

fn act_on_settings(challenges: &mut Challenges, edit: &mut Edit, action: Action) -> ScreenReply {
    let row_count = FixSetting::offered_by(challenges.selected_spec()).len();
    // A click on a value also selects its row.
    if let Action::Value { row, .. } | Action::NextValue(row) = action {
        challenges.selected_setting_index = row.min(row_count - 1);
    }

    let setting = challenges.selected_setting();
    let level = challenges.selected_spec();
    let new_spec = match action {
        // An arrow stops at the first or last value.
        Action::Move(direction @ (Direction::Left | Direction::Right)) => {
            setting.run_with_adjacent_value(level, edit.spec(), direction.way())
        }
        Action::Value { index, .. } => setting.run_with_value_at(level, edit.spec(), index),
        // A click on the row wraps around after the last value.
        Action::NextValue(_) => setting.run_with_next_valid_value(level, edit.spec()),
        _ => {
            let has_moved = action.move_selection(&mut challenges.selected_setting_index, row_count);
            // The editor handles the remaining actions, such as undo.
            return if has_moved { ScreenReply::Handled } else { editor::act(edit, action) };
        }
    };
    new_spec.map_or(ScreenReply::Handled, |new_spec| change_setting(edit, new_spec))
}

/// Applies a changed setting or, if that makes the run invalid, shows the reason.
fn change_setting(edit: &mut Edit, new_spec: RunSpec) -> ScreenReply {
    if let Err(errors) = new_spec.check() {
        // A lookup by key is valid only if other settings match it. So if the run has one, assume that it is the cause.
        edit.refused = Some(if new_spec.base_scenario().strategy.verify == Verify::ByKey {
            "A lookup by key needs a key, and a service that supports it.".to_owned()
        } else {
            errors.without_lines().to_string()
        });
        return ScreenReply::Handled;
    }
    edit.replace_spec(new_spec);
    ScreenReply::RunEdited
}
