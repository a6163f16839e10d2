//! The run screen is a stack of horizontal *bands*. This file draws the band above the stage. It holds a caption or a
//! lesson page's text, and a code listing if one is asked for.
//!
//! ```text
//!  Code beside the text          Code below the text
//!  headline     code             headline
//!  sentences    code             sentences
//!               code             code
//! ```

use ratatui::Frame;
use ratatui::layout::{Margin, Rect, Size};
use ratatui::text::Line;
use retryscope_core::internal::lesson::SNIPPET_LINES_MAX;

use super::layout::{Band, BandAreas, MinimumHeights};
use super::{RunInput, narration};
use crate::explain::code::CodeView;
use crate::frame::annotations::AnnouncementTopic;
use crate::lesson::page;
use crate::stage::scene::Scene;
use crate::widgets::code;
use crate::widgets::geometry::{content_area, split_at_column};
use crate::widgets::lines::{capped_u16, skip_rows, write_all, write_paragraph};
use crate::widgets::text_block::TextBlock;

/// The columns that the text keeps if code stands beside it.
const TEXT_COLUMNS_MIN: u16 = 62;
const CODE_COLUMNS_USUAL: u16 = 78;
/// The blank columns on each side of the text.
const TEXT_MARGIN: u16 = 1;
/// The blank columns between the text's margin and the code.
const CODE_GAP: u16 = 1;

pub(super) struct TextBand {
    block: TextBlock,
    text_columns: usize,
    listing: Option<Listing>,
    /// On a page with a question, the line above the headline that says how to vote.
    voting_line: Option<Line<'static>>,
    /// If an audience votes, and not a single user, the voting line gets a row even in a small window.
    is_voting_line_required: bool,
}

struct Listing {
    code: CodeView,
    size: Size,
    placement: Placement,
}

#[derive(Clone, Copy)]
enum Placement {
    BesideText,
    BelowText,
}

impl TextBand {
    /// `usual_rows` is the height that the layout offers. A longer text asks for more in [`Self::reserve_rows`].
    pub(super) fn new(screen: Rect, input: &RunInput<'_>, scene: &Scene<'_>, usual_rows: u16) -> Self {
        let band_columns = content_area(screen).width;
        let listing = Listing::lay_out(input, scene, band_columns);

        let side_listing_size = match listing {
            Some(Listing { placement: Placement::BesideText, size, .. }) => {
                Size::new(size.width + CODE_GAP, size.height)
            }
            _ => Size::ZERO,
        };
        let columns = band_columns.saturating_sub(side_listing_size.width + 2 * TEXT_MARGIN).into();
        let rows = usual_rows.max(side_listing_size.height);
        let block = narration::text(input, scene, narration::TextSpace { columns, rows, screen });

        let voting_line =
            if input.page.lesson_on_screen().is_some() { page::voting_line(input.page, columns) } else { None };
        let has_audience = input.page.lesson.room;
        let is_voting_line_required = voting_line.is_some() && has_audience;
        Self { block, text_columns: columns, listing, voting_line, is_voting_line_required }
    }

    /// Adds this band's minimum heights to those of the other bands.
    pub(super) fn reserve_rows(&self, others: MinimumHeights) -> MinimumHeights {
        let text = capped_u16(self.block.required_rows());
        let text_with_code = match self.listing {
            Some(Listing { placement: Placement::BesideText, size, .. }) => text.max(size.height),
            Some(Listing { placement: Placement::BelowText, size, .. }) => text + size.height,
            None => text,
        };
        let voting_rows = u16::from(self.is_voting_line_required);
        MinimumHeights { text, text_with_code, above_text: others.above_text.max(voting_rows), ..others }
    }

    pub(super) fn draw(mut self, frame: &mut Frame<'_>, bands: &BandAreas, input: &RunInput<'_>, scene: &Scene<'_>) {
        // While a lesson page's run plays, an interim text replaces the page's final text and code. The rows were
        // reserved for the final text, so the stage does not move when that text appears.
        let allows_tall_headline = self.block.allows_tall_headline;
        if let Some(interim) = page::text_while_playing(allows_tall_headline, input.page, scene, self.text_columns) {
            self.block = interim;
            self.listing = None;
            self.voting_line = None;
        }

        let band = bands.area(Band::Text);
        let code_rows_below = match self.listing {
            Some(Listing { placement: Placement::BelowText, size, .. }) => size.height,
            _ => 0,
        };
        let would_touch_stage = bands.area(Band::GapBelowText).is_empty() && code_rows_below == 0;
        let blank_rows = u16::from(would_touch_stage);
        self.block.fit_to_height(band.height.saturating_sub(code_rows_below + blank_rows));

        let [text_area, side_area] = split_at_column(band, capped_u16(self.text_columns) + 2 * TEXT_MARGIN);
        let text_area = text_area.inner(Margin::new(TEXT_MARGIN, 0));
        write_all(frame, text_area, self.block.lines());
        input.view.add_buttons(text_area, &self.block);
        let spoken_lines = self.block.lines().chain(&self.voting_line);
        input.view.announce_lines_to_screen_reader(AnnouncementTopic::Prompt, spoken_lines);
        write_paragraph(frame, bands.area(Band::AboveText), self.voting_line.as_slice());

        if let Some(Listing { code, size, placement }) = &self.listing {
            let area = match placement {
                Placement::BesideText => side_area,
                Placement::BelowText => skip_rows(text_area, self.block.row_count().into()),
            };
            // No row is reserved for the listing's title. It gets one only if the area has a row to spare.
            let height = area.height.min(size.height + 1);
            // A listing that is cut off shows the number of hidden lines at its right edge. Limit the width, so that
            // this number stays near the code in a wide window.
            let width = area.width.min(size.width.max(CODE_COLUMNS_USUAL));
            code::draw(frame, Rect { height, width, ..area }, scene.appearance, code);
        }
    }
}

impl Listing {
    /// The code to show, with its size and placement. `None` if no code is to be shown.
    fn lay_out(input: &RunInput<'_>, scene: &Scene<'_>, band_columns: u16) -> Option<Self> {
        // While the answer to a question plays, its code stays hidden, and no rows are reserved for it.
        if !input.page.shows_code || input.page.is_playing_answer {
            return None;
        }
        let mut code = input.state.code(input.page.lesson_on_screen(), input.view.grid, &scene.snapshot)?;
        let is_lesson_page = input.view.is_lesson_page();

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
        Some(Self { code, size, placement })
    }
}
