//! The settings of a fix, one in each row.

use ratatui::Frame;
use ratatui::layout::Rect;

use super::open::ChallengeInput;
use crate::frame::annotations::Topic;
use crate::keys::Action;
use crate::screens::challenges::settings::{Setting, Value};
use crate::theme::StyleRole;
use crate::widgets::geometry::split;
use crate::widgets::lines::{LineBuilder, capped_u16, write};
use crate::widgets::list;

const VALUE_COLUMN: usize = 18;

/// Draws as many settings around the selected one as fit.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>) {
    let settings = Setting::offered_by(input.challenges.chosen_spec());
    for (row, area) in list::window(input.challenges.fix_it_row, settings.len(), area.height).zip(area.rows()) {
        draw_setting(frame, area, input, row, settings[row]);
    }
}

/// Draws a setting with all its values, or with only the current one if they do not fit.
fn draw_setting(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>, row: usize, setting: Setting) {
    let columns = usize::from(area.width);
    let appearance = input.view.appearance;
    let is_selected = setting == input.challenges.fix_it_setting();
    let current = setting.value_in(input.challenges.chosen_spec(), input.edit.spec());
    let values = setting.values(input.challenges.chosen_spec(), input.edit.spec());
    let fits_with = |label: fn(Value) -> String| {
        VALUE_COLUMN + values.iter().map(|value| label(*value).len() + 2).sum::<usize>() <= columns
    };
    let fits = fits_with(Value::short_label);
    let label = if fits && !fits_with(Value::label) { Value::short_label } else { Value::label };
    let mut line =
        LineBuilder::list_row(appearance, is_selected).text(StyleRole::Text, setting.name()).pad_to(VALUE_COLUMN);
    for (index, value) in values.iter().enumerate() {
        let [_, start] = split(area, capped_u16(line.width()));
        if fits {
            let [place, _] = split(start, capped_u16(label(*value).len() + 2));
            input.view.add_target(place, Action::Value { row, index });
        }
        if *value == current {
            let style = if is_selected { appearance.filled(StyleRole::Key) } else { appearance.style(StyleRole::Key) };
            let position = if fits { String::new() } else { format!(" {} of {}", index + 1, values.len()) };
            line = line.styled_text(format!("[{}]", label(*value)), style).text(StyleRole::Dim, position);
        } else if fits {
            line = line.text(StyleRole::Text, format!(" {} ", label(*value)));
        }
    }
    if !fits {
        input.view.add_target(area, Action::NextValue(row));
    }
    if is_selected {
        input.view.announce(Topic::Prompt, &format!("{}: {}.", setting.name(), current.label()));
    }
    write(frame, area, &line.line());
}
