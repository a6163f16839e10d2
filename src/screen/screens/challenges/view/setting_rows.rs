//! The settings with which the player repairs a strategy, one in each row. The current value is in brackets.
//!
//! ```text
//! ▸Lookup   [no lookup] by arguments    If all values fit, a click on a value selects it.
//! ▸Lookup   [no lookup] 1 of 2          Otherwise, a click on the row selects the next value.
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;

use super::open::ChallengeInput;
use crate::frame::annotations::AnnouncementTopic;
use crate::keys::Action;
use crate::screens::challenges::settings::{FixSetting, SettingValue};
use crate::theme::StyleRole;
use crate::widgets::geometry::split_at_column;
use crate::widgets::lines::{LineBuilder, capped_u16, write_line};
use crate::widgets::list;

const VALUE_COLUMN: usize = 18;
/// The brackets or spaces around a label.
const LABEL_PADDING: usize = 2;

/// Draws as many settings around the selected one as fit.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>) {
    let settings = FixSetting::offered_by(input.challenges.selected_spec());
    let visible = list::visible_range(input.challenges.selected_setting_index, settings.len(), area.height);
    for (row, row_area) in visible.zip(area.rows()) {
        draw_setting(frame, row_area, input, row, settings[row]);
    }
}

/// Draws a setting with all its values, or with only the current one if they do not fit.
fn draw_setting(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>, row: usize, setting: FixSetting) {
    let appearance = input.view.appearance;
    let is_selected = setting == input.challenges.selected_setting();
    let level = input.challenges.selected_spec();
    let edited_run = input.editor.spec();
    let current = setting.value_in(level, edited_run);
    let values = setting.values(level, edited_run);
    let current_style =
        if is_selected { appearance.filled(StyleRole::HIGHLIGHT) } else { appearance.style(StyleRole::HIGHLIGHT) };

    let mut line =
        LineBuilder::list_row(appearance, is_selected).text(StyleRole::Text, setting.name()).pad_to(VALUE_COLUMN);
    if let Some(labels) = labels_that_fit(&values, area.width.into()) {
        for (index, label) in labels.iter().enumerate() {
            let [_, free_area] = split_at_column(area, capped_u16(line.width()));
            let [label_area, _] = split_at_column(free_area, capped_u16(label.len() + LABEL_PADDING));
            input.view.add_click_target(label_area, Action::Value { row, index });
            line = if values[index] == current {
                line.styled_text(format!("[{label}]"), current_style)
            } else {
                line.text(StyleRole::Text, format!(" {label} "))
            };
        }
    } else {
        input.view.add_click_target(area, Action::NextValue(row));
        if let Some(index) = values.iter().position(|value| *value == current) {
            let position = format!(" {} of {}", index + 1, values.len());
            line = line.styled_text(format!("[{}]", current.label()), current_style).text(StyleRole::Dim, position);
        }
    }

    if is_selected {
        let text = format!("{}: {}.", setting.name(), current.label());
        input.view.announce_to_screen_reader(AnnouncementTopic::Prompt, &text);
    }
    write_line(frame, area, &line.into_line());
}

/// The full labels of all values if they fit in a row of `columns`, or else the short labels if those fit.
fn labels_that_fit(values: &[SettingValue], columns: usize) -> Option<Vec<String>> {
    for label_of in [SettingValue::label, SettingValue::short_label] {
        let labels: Vec<String> = values.iter().copied().map(label_of).collect();
        let width: usize = labels.iter().map(|label| label.len() + LABEL_PADDING).sum();
        if VALUE_COLUMN + width <= columns {
            return Some(labels);
        }
    }
    None
}
