//! The run screen is a stack of horizontal *bands*. This file draws the band above the stage. It holds a caption or a
//! lesson page's text, and a code listing if one is asked for.
//!
//! ```text
//!  Code beside the text          Code below the text
//!  headline     code             headline
//!  sentences    code             sentences
//!               code             code
//! ```

mod listing;

use listing::{Listing, Placement};
use ratatui::Frame;
use ratatui::layout::{Margin, Rect, Size};
use ratatui::text::Line;

use super::layout::{Band, BandAreas, MinimumHeights};
use super::{RunInput, narration};
use crate::explain::code::CodeView;
use crate::frame::annotations::AnnouncementTopic;
use crate::lesson::page;
use crate::stage::scene::Scene;
use crate::widgets::geometry::{content_area, split_at_column};
use crate::widgets::lines::{capped_u16, skip_rows, write_all, write_paragraph};
use crate::widgets::text_block::TextBlock;

/// The blank columns on each side of the text.
const TEXT_MARGIN: u16 = 1;

pub(super) struct TextBand {
    block: TextBlock,
    text_columns: usize,
    listing: Option<Listing>,
    /// On a page with a question, the line above the headline that says how to vote.
    voting_line: Option<Line<'static>>,
    /// If an audience votes, and not a single user, the voting line gets a row even in a small window.
    is_voting_line_required: bool,
}

impl TextBand {
    /// `usual_rows` is the height that the layout offers. A longer text asks for more in [`Self::reserve_rows`].
    pub(super) fn new(screen: Rect, input: &RunInput<'_>, scene: &Scene<'_>, usual_rows: u16) -> Self {
        let band_columns = content_area(screen).width;
        let listing =
            code_to_show(input, scene).map(|code| Listing::lay_out(code, band_columns, input.view.is_lesson_page()));

        let side_listing_size = listing.as_ref().map_or(Size::ZERO, Listing::space_beside_text);
        let columns = band_columns.saturating_sub(side_listing_size.width + 2 * TEXT_MARGIN).into();
        let rows = usual_rows.max(side_listing_size.height);
        let block = narration::text(input, scene, narration::TextSpace { columns, rows, screen });

        let voting_line =
            if input.page.lesson_on_screen().is_some() { page::voting_line(input.page, columns) } else { None };
        let is_voting_line_required = voting_line.is_some() && input.page.lesson.has_voting_audience();
        Self { block, text_columns: columns, listing, voting_line, is_voting_line_required }
    }

    /// Adds this band's minimum heights to those of the other bands.
    ///
    /// The band gets `text` rows before the stage gets any. It grows to `text_with_code` only after the stage has its
    /// own minimum, so a short window cuts the code before the text.
    pub(super) fn reserve_rows(&self, others: MinimumHeights) -> MinimumHeights {
        let text = capped_u16(self.block.required_rows());
        let text_with_code = self.listing.as_ref().map_or(text, |listing| listing.rows_together_with_text(text));
        let voting_rows = u16::from(self.is_voting_line_required);
        MinimumHeights { text, text_with_code, above_text: others.above_text.max(voting_rows), ..others }
    }

    pub(super) fn draw(mut self, frame: &mut Frame<'_>, bands: &BandAreas, input: &RunInput<'_>, scene: &Scene<'_>) {
        // While a lesson page's run plays, an interim sentence may stand in for the band's content. It is swapped in
        // only now, after the rows were reserved, so that the swap does not move the stage.
        let allows_tall_headline = self.block.allows_tall_headline;
        if let Some(interim) = page::text_while_playing(allows_tall_headline, input.page, scene, self.text_columns) {
            self.block = interim;
            self.listing = None;
            self.voting_line = None;
        }

        let band = bands.area(Band::Text);
        let code_rows_below = self.listing.as_ref().map_or(0, Listing::rows_below_text);
        // If nothing separates the text from the stage, drop optional lines to keep the band's last row blank.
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

        if let Some(listing) = &self.listing {
            let area = match listing.placement {
                Placement::BesideText => side_area,
                Placement::BelowText => skip_rows(text_area, self.block.row_count().into()),
            };
            listing.draw(frame, area, scene.appearance);
        }
    }
}

fn code_to_show(input: &RunInput<'_>, scene: &Scene<'_>) -> Option<CodeView> {
    // While the run that answers a question plays, the band still shows the question. The answer's code gets its rows
    // only when the answer is revealed, so the stage may move at that moment.
    if !input.page.shows_code || input.page.is_playing_answer {
        return None;
    }
    input.state.code(input.page.lesson_on_screen(), input.view.grid, &scene.snapshot)
}
