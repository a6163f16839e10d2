//! The code listing above the stage of the run screen: its size, and whether it goes beside the text or below it.
//!
//! The listing shares a [band](crate::screens::run::view) with the text. For example, in a band of 120 columns, a
//! strategy's code of 50 columns goes beside the text. In a band of 80, it would leave the text too narrow, so it goes
//! below.

use ratatui::Frame;
use ratatui::layout::{Rect, Size};
use retryscope_core::internal::lesson::SNIPPET_LINES_MAX;

use super::TEXT_MARGIN;
use crate::explain::code::CodeView;
use crate::theme::Appearance;
use crate::widgets::code;

/// The columns that the text keeps if code stands beside it.
const TEXT_COLUMNS_MIN: u16 = 62;
const CODE_COLUMNS_USUAL: u16 = 78;
/// The blank columns between the text's margin and the code.
const CODE_GAP: u16 = 1;

pub(super) struct Listing {
    code: CodeView,
    size: Size,
    pub(super) placement: Placement,
}

#[derive(Clone, Copy)]
pub(super) enum Placement {
    BesideText,
    BelowText,
}

impl Listing {
    pub(super) fn lay_out(mut code: CodeView, band_columns: u16, is_lesson_page: bool) -> Self {
        // A lesson page wraps wide lines, but only in a short listing. A long one would leave no rows for the stage.
        if is_lesson_page && code.lines.len() <= SNIPPET_LINES_MAX {
            let columns =
                usize::from(band_columns.saturating_sub(2 * TEXT_MARGIN)).saturating_sub(code::MARKER_COLUMNS);
            code.lines = code.lines.iter().flat_map(|line| code::break_wide_line(line, columns)).collect();
        }

        // Outside a lesson, the code changes whenever the user picks another strategy. A minimum width keeps the text
        // beside the code from moving each time.
        let has_minimum_width = !is_lesson_page;
        let size = code::size(&code, has_minimum_width);

        // On a lesson page, a listing that is still short after wrapping goes below the text. Any other listing goes
        // beside the text if it fits there.
        let prefers_below = is_lesson_page && usize::from(size.height) <= SNIPPET_LINES_MAX;
        let fits_beside = size.height > 0 && TEXT_COLUMNS_MIN + size.width <= band_columns;
        let placement = if prefers_below || !fits_beside { Placement::BelowText } else { Placement::BesideText };
        Self { code, size, placement }
    }

    pub(super) const fn space_beside_text(&self) -> Size {
        match self.placement {
            Placement::BesideText => Size::new(self.size.width + CODE_GAP, self.size.height),
            Placement::BelowText => Size::ZERO,
        }
    }

    pub(super) const fn rows_below_text(&self) -> u16 {
        match self.placement {
            Placement::BesideText => 0,
            Placement::BelowText => self.size.height,
        }
    }

    pub(super) fn rows_together_with_text(&self, text_rows: u16) -> u16 {
        match self.placement {
            Placement::BesideText => text_rows.max(self.size.height),
            Placement::BelowText => text_rows + self.size.height,
        }
    }

    pub(super) fn draw(&self, frame: &mut Frame<'_>, area: Rect, appearance: Appearance) {
        // No row is reserved for the listing's title. It gets one only if the area has a row to spare.
        let height = area.height.min(self.size.height + 1);
        // A listing that is cut off shows the number of hidden lines at its right edge. Limit the width, so that
        // this number stays near the code in a wide window.
        let width = area.width.min(self.size.width.max(CODE_COLUMNS_USUAL));
        code::draw(frame, Rect { height, width, ..area }, appearance, &self.code);
    }
}
