//! Divides the area below a fix-it challenge's goal among the settings, a message, the agent's code and the run.
//!
//! A short window keeps room for the run by giving up the other parts, one after another. For example, these are the
//! rows of each part in a terminal of 80 columns, with four settings and an optional message of two rows:
//!
//! | Height of the area | Settings | Message | Code | Run |
//! |---|--:|--:|--:|--:|
//! | 36, of which 2 are gaps | 4 | 2 | 11 | 17 |
//! | 20, as in an 80x24 window | 4 | 2 | | 14 |
//! | 15 | 4 | | | 11 |
//! | 10 | 2 | | | 8 |
//!
//! The [view](super) has a sketch of these parts.

use ratatui::layout::Constraint::{Fill, Length};
use ratatui::layout::{Layout, Rect};

use crate::screens::game::view::HEIGHT_MIN_FOR_GAPS;
use crate::widgets::code::GENERATED_COLUMNS;
use crate::widgets::lines::{skip_rows, width_inside_margins, without_left_margin};

/// First, the code is dropped if it would leave fewer rows than this for the run.
const RUN_ROWS_COMFORTABLE: u16 = 17;
/// Next, an optional message is dropped if it would leave fewer than this.
const RUN_ROWS_BELOW_MESSAGE: u16 = 10;
/// Last, the list of settings shrinks to leave this many.
const RUN_ROWS_MIN: u16 = 8;

/// The code keeps this height whatever its length, so that the stage stays in place.
const CODE_ROWS: u16 = 11;
const WIDTH_MIN_FOR_CODE_BESIDE_SETTINGS: u16 = 116;

#[derive(Clone, Copy)]
pub(super) struct Content {
    pub(super) setting_count: u16,
    pub(super) message_rows: u16,
    pub(super) is_message_optional: bool,
    pub(super) is_seat: bool,
}

pub(super) struct Areas {
    pub(super) settings: Rect,
    pub(super) message: Rect,
    pub(super) code: Option<Rect>,
    /// The stage and its heading.
    pub(super) run: Rect,
}

impl Areas {
    /// Puts the code beside the settings, or else below the message, or else nowhere.
    pub(super) fn new(area: Rect, content: Content) -> Self {
        if let Some([left, right]) = split_for_code_beside_settings(area) {
            let [settings, message, _] = stack_settings_and_message(left, content);
            let code = Rect { height: CODE_ROWS, ..right };
            return Self { settings, message, code: Some(code), run: skip_rows(area, CODE_ROWS.into()) };
        }

        let [settings, message, below_message] = stack_settings_and_message(area, content);
        if has_rows_for_code_and_run(below_message) {
            let code = Rect { height: CODE_ROWS, ..without_left_margin(below_message) };
            return Self { settings, message, code: Some(code), run: skip_rows(below_message, CODE_ROWS.into()) };
        }

        Self { settings, message, code: None, run: below_message }
    }
}

/// The width at which to wrap the message.
pub(super) fn message_columns(area: Rect) -> usize {
    match split_for_code_beside_settings(area) {
        Some([left, _]) => width_inside_margins(left),
        None => width_inside_margins(area),
    }
}

/// A left side for the settings and the message, and a right side for the code. `None` if the area is too small.
fn split_for_code_beside_settings(area: Rect) -> Option<[Rect; 2]> {
    let fits = area.width >= WIDTH_MIN_FOR_CODE_BESIDE_SETTINGS && has_rows_for_code_and_run(area);
    fits.then(|| Layout::horizontal([Fill(1), Length(GENERATED_COLUMNS)]).areas(area))
}

const fn has_rows_for_code_and_run(area: Rect) -> bool {
    area.height >= CODE_ROWS + RUN_ROWS_COMFORTABLE
}

/// The areas of the settings, the message and the remaining rows.
fn stack_settings_and_message(area: Rect, content: Content) -> [Rect; 3] {
    let Content { setting_count, message_rows, is_message_optional, is_seat } = content;

    // A seat keeps its message and shrinks the list sooner, because its browser also shows the settings as buttons.
    let can_drop_message = is_message_optional && !is_seat;
    let run_rows = if is_seat { RUN_ROWS_COMFORTABLE } else { RUN_ROWS_MIN };

    let crowds_out_run = setting_count + message_rows + RUN_ROWS_BELOW_MESSAGE > area.height;
    let message_rows = if can_drop_message && crowds_out_run { 0 } else { message_rows };
    let setting_rows = area.height.saturating_sub(run_rows + message_rows).clamp(1, setting_count);

    let gap = u16::from(area.height >= HEIGHT_MIN_FOR_GAPS);
    Layout::vertical([Length(setting_rows), Length(message_rows), Fill(1)]).spacing(gap).areas(area)
}
