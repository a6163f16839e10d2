//! The rows (the *band*) above the stage: a caption or a lesson page's text, with any code beside it or below it.

use ratatui::Frame;
use ratatui::layout::{Margin, Rect, Size};
use ratatui::text::Line;
use retryscope_core::internal::lesson::FOLDED_LINES_MAX;

use super::layout::{Band, Bands, Minimums};
use super::{RunInput, narration};
use crate::explain::code::CodeView;
use crate::frame::annotations::Topic;
use crate::lesson::page;
use crate::stage::scene::Scene;
use crate::widgets::code;
use crate::widgets::geometry::{content, split};
use crate::widgets::lines::{capped_u16, columns_in, paragraph, skip_rows, write_all};
use crate::widgets::text_block::TextBlock;

/// The columns that the text keeps if code stands beside it.
const TEXT_COLUMNS_MIN: u16 = 62;
const CODE_COLUMNS_USUAL: u16 = 78;

pub(super) struct Text {
    block: TextBlock,
    columns: usize,
    code: Option<CodeView>,
    code_size: Size,
    is_code_beside: bool,
    /// The line about voting, which stands above the headline.
    voting: Option<Line<'static>>,
    /// Whether that line gets a row even in a small window, because an audience votes and not a single user.
    is_voting_required: bool,
}

impl Text {
    /// `usual_rows` is the height of the band if the text does not exceed it.
    pub(super) fn new(screen: Rect, input: &RunInput<'_>, scene: &Scene<'_>, usual_rows: u16) -> Self {
        let is_page = input.view.is_lesson_page();
        let code = code_to_show(screen, input, scene);
        // Outside a lesson, code is generated from the settings. It gets a minimum width, so that the text beside it
        // stays in place when the strategy changes.
        let is_generated = !is_page;
        let code_size = code.as_ref().map_or(Size::ZERO, |code| code::size(code, is_generated));

        // A page's short listing goes below the text, even if it would fit beside it.
        let short_rows_max = if is_page { FOLDED_LINES_MAX } else { 0 };
        let is_short = usize::from(code_size.height) <= short_rows_max;
        let is_code_beside = !is_short && TEXT_COLUMNS_MIN + code_size.width <= content(screen).width;
        let beside = if is_code_beside { code_size.width + 1 } else { 0 };
        let columns = content(screen).width.saturating_sub(beside + 2).into();

        let rows = if is_code_beside { usual_rows.max(code_size.height) } else { usual_rows };
        let block = narration::text(input, scene, narration::Room { columns, rows, screen });

        let voting = if input.page.open_lesson().is_some() { page::voting_line(input.page, columns) } else { None };
        let has_audience = input.page.lesson.room;
        let is_voting_required = voting.is_some() && has_audience;
        Self { block, columns, code, code_size, is_code_beside, voting, is_voting_required }
    }

    /// Adds the text's minimum heights to those of the other bands. They are for the text that a page shows after its
    /// run has played, so that the stage does not move then.
    pub(super) fn added_to(&self, others: Minimums) -> Minimums {
        let text = capped_u16(self.block.required_rows());
        let code = self.code_size.height;
        let text_with_code = if self.is_code_beside { text.max(code) } else { text + code };
        Minimums { text, text_with_code, above_text: others.above_text.max(self.is_voting_required.into()), ..others }
    }

    pub(super) fn draw(mut self, frame: &mut Frame<'_>, bands: &Bands, input: &RunInput<'_>, scene: &Scene<'_>) {
        let band = bands.area(Band::Text);
        // While a page's run plays, a stand-in text is shown. The page's own words and code appear at the end.
        if let Some(interim) = page::interim_text(self.block.is_tall, input.page, scene, self.columns) {
            self.block = interim;
            self.code = None;
            self.voting = None;
        }

        let code_rows = if self.code.is_some() && !self.is_code_beside { self.code_size.height } else { 0 };
        // A blank row above the stage matters more than one below the headline.
        let gap = u16::from(bands.area(Band::BelowText).is_empty() && code_rows == 0);
        self.block.fit(band.height.saturating_sub(code_rows + gap));
        let [text_area, beside] = split(band, capped_u16(self.columns) + 2);
        let text_area = text_area.inner(Margin::new(1, 0));
        write_all(frame, text_area, self.block.lines());
        input.view.add_buttons(text_area, &self.block);
        input.view.announce_lines(Topic::Prompt, self.block.lines().chain(&self.voting));
        paragraph(frame, bands.area(Band::AboveText), self.voting.as_slice());

        if let Some(code) = &self.code {
            let area = if self.is_code_beside { beside } else { skip_rows(text_area, self.block.rows().into()) };
            // `code::draw` shows the listing's title only if it gets a row more than the code needs. Without that row,
            // it may put a count of hidden lines at the right edge, so limit the width to keep that near the code.
            let height = area.height.min(self.code_size.height + 1);
            let width = area.width.min(self.code_size.width.max(CODE_COLUMNS_USUAL));
            code::draw(frame, Rect { height, width, ..area }, scene.appearance, code);
        }
    }
}

/// The code listing, if one is asked for. In a lesson page's short listing, long lines are folded to fit the window.
fn code_to_show(screen: Rect, input: &RunInput<'_>, scene: &Scene<'_>) -> Option<CodeView> {
    if !input.page.shows_code || input.page.is_playing_answer {
        return None;
    }

    let mut code = input.state.code(input.page.open_lesson(), input.view.grid, &scene.world)?;
    if input.view.is_lesson_page() && code.lines.len() <= FOLDED_LINES_MAX {
        let columns = columns_in(content(screen)).saturating_sub(code::MARKER_COLUMNS);
        code.lines = code.lines.iter().flat_map(|line| code::fold(line, columns)).collect();
    }
    Some(code)
}
