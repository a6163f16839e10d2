//! The list of the [advanced chapters](crate::lesson#terms).
//!
//! ```text
//!  Questions from the audience
//!
//!  ▸ 1  What is the ID in a chat?
//!    2  What if the harness crashes?
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;

use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::keys;
use crate::lesson::state::LessonState;
use crate::theme::StyleRole;
use crate::widgets::lines::{LineBuilder, capped_u16, width_inside_margins, without_left_margin, write_paragraph};
use crate::widgets::text_block::TextBlock;
use crate::widgets::{geometry, headline, list};

/// The width of the list, which holds a title of the usual length.
const COLUMNS: u16 = 56;
/// A title, and up to two blank rows below it.
const ROWS_PER_TITLE_MAX: u16 = 3;

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, lesson: &LessonState, selected: usize, input: &ViewInput<'_>) {
    let appearance = input.appearance;
    let chapters = &lesson.lesson.chapters[lesson.advanced_chapters()];
    let no_status = "";
    let body = chrome::draw_title_and_footer(frame, area, input, lesson.advanced_label(), no_status);
    let body = geometry::centered_columns(body, COLUMNS);

    let mut heading = TextBlock::for_screen(area.height);
    heading.add_optional_space();
    headline::add(&mut heading, appearance, lesson.advanced_heading(), width_inside_margins(body));
    heading.add_optional_space();
    // Leave one row for each chapter's title.
    heading.fit_to_height(body.height.saturating_sub(capped_u16(chapters.len())));
    let body = write_paragraph(frame, body, &heading.lines().cloned().collect::<Vec<_>>());

    let row = |index: usize, columns: usize| {
        let key = format!(" {}  ", keys::digit_for_index(index));
        LineBuilder::new(appearance).text(StyleRole::Highlight, key).truncated_text(
            StyleRole::Title,
            &chapters[index].title,
            columns,
        )
    };
    let list_area = without_left_margin(body);
    let rows_per_title = (body.height / capped_u16(chapters.len())).min(ROWS_PER_TITLE_MAX);
    if rows_per_title < 2 {
        list::draw(frame, list_area, appearance, selected, chapters.len(), row);
        return;
    }

    // There is room to spread the list out, which makes it easier to read from a distance. Each title is drawn as
    // a list of one row.
    for (index, area) in list_area.rows().step_by(rows_per_title.into()).enumerate().take(chapters.len()) {
        let selection = (index == selected).then_some(0);
        list::draw_with_optional_selection(frame, area, appearance, selection, 1, |_, columns| row(index, columns));
    }
}
