//! The menu: the screens by purpose, and the lesson's chapters. Only a wide terminal shows both lists at once.
//!
//! ```text
//! ─ Menu ─────────────────────────────────────────────────────────
//!  Follow the lesson, or explore on your own.
//!
//!  Learn     ▸ l  Lesson: continue where you left it
//!                 Explore: pick a strategy and a fault
//!
//!  This run    w  Why: the causes of its outcome, and the fix
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;

use super::contents::MenuContents;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::keys::menu::MenuEntry;
use crate::keys::{self, Action, Tab};
use crate::lesson::state::LessonState;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::geometry::split_at_column;
use crate::widgets::lines::{
    LineBuilder, capped_u16, skip_rows, width_inside_margins, without_left_margin, wrap_styled, write_line,
    write_paragraph,
};
use crate::widgets::list;

/// The width of the groups' names, with the margin.
const GROUP_COLUMNS: u16 = 10;
/// Where the name of an entry starts, after the selection's marker and the key.
const NAME_COLUMN: usize = 5;
const SCREEN_LIST_COLUMNS: u16 = 66;
const CHAPTER_LIST_COLUMNS: u16 = 54;
/// The rows below the chapters that describe the selected one.
const PREVIEW_ROWS: u16 = 3;
const PREVIEW_COLUMNS_MAX: u16 = 66;

pub(crate) struct MenuInput<'a> {
    pub(crate) view: &'a ViewInput<'a>,
    pub(crate) contents: MenuContents<'a>,
    /// Whether the current run can be opened in an entry's screen.
    pub(crate) is_available: &'a dyn Fn(Action) -> bool,
}

/// A row of the list of screens.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Row {
    /// An index into the entries.
    Entry(usize),
    Blank,
    /// Names the key that shows the chapters.
    ChaptersHint,
}

/// One `cursor` moves through both lists. With 12 screens, 11 is the last screen, and 12 is the first chapter.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, cursor: usize, input: &MenuInput<'_>) {
    let body = chrome::draw_title_and_footer(frame, area, input.view, "Menu", "");
    let appearance = input.view.appearance;
    let screen_count = input.contents.entry_count();
    let selected_screen = (cursor < screen_count).then_some(cursor);
    let selected_chapter = cursor.checked_sub(screen_count);

    let Some(lesson) = input.contents.lesson else {
        let rows_needed_below = screen_count;
        let body = chrome::draw_headline(frame, body, appearance, input.contents.headline, rows_needed_below);
        return draw_screens(frame, body, input, selected_screen, &[]);
    };

    let headline =
        if selected_chapter.is_some() { "Jump to a chapter of the lesson." } else { input.contents.headline };
    // One more row is kept for `Row::ChaptersHint`.
    let rows_needed_below = screen_count + 1;
    let body = chrome::draw_headline(frame, body, appearance, headline, rows_needed_below);

    let both_lists_fit = body.width >= SCREEN_LIST_COLUMNS + CHAPTER_LIST_COLUMNS;
    if both_lists_fit {
        let [screens_area, right] = split_at_column(body, SCREEN_LIST_COLUMNS);
        let chapters_area = Rect { width: right.width.min(PREVIEW_COLUMNS_MAX), ..right };
        draw_screens(frame, screens_area, input, selected_screen, &[]);
        draw_chapters(frame, chapters_area, appearance, lesson, selected_chapter);
    } else if selected_chapter.is_some() {
        draw_chapters(frame, body, appearance, lesson, selected_chapter);
    } else {
        draw_screens(frame, body, input, selected_screen, &[Row::Blank, Row::ChaptersHint]);
    }
}

/// Draws the entries in their groups, followed by `extra_rows`. Blank rows are dropped unless everything fits.
fn draw_screens(frame: &mut Frame<'_>, area: Rect, input: &MenuInput<'_>, selected: Option<usize>, extra_rows: &[Row]) {
    let appearance = input.view.appearance;
    let entries = &input.contents.entries;
    let starts_group = |index: usize| index == 0 || entries[index - 1].group != entries[index].group;
    let mut rows = Vec::new();
    for index in 0..entries.len() {
        if index > 0 && starts_group(index) {
            rows.push(Row::Blank);
        }
        rows.push(Row::Entry(index));
    }
    rows.extend(extra_rows);
    if capped_u16(rows.len()) > area.height {
        rows.retain(|row| *row != Row::Blank);
    }

    let is_selected = |row: &Row| Some(*row) == selected.map(Row::Entry);
    let selected_row = rows.iter().position(is_selected).unwrap_or(0);
    let area = Rect { width: area.width.min(SCREEN_LIST_COLUMNS), ..area };
    let visible_rows = &rows[list::visible_range(selected_row, rows.len(), area.height)];
    for (row, row_area) in visible_rows.iter().zip(area.rows()) {
        let [group_area, row_area] = split_at_column(row_area, GROUP_COLUMNS);
        let columns = usize::from(row_area.width);
        let (group, line) = match *row {
            Row::Blank => continue,
            Row::ChaptersHint => ("Chapters", chapters_hint(appearance)),
            Row::Entry(index) => {
                input.view.add_click_target(row_area, entries[index].action);
                let group = if starts_group(index) { entries[index].group } else { "" };
                (group, entry_row(input, entries[index], is_selected(row), columns))
            }
        };

        let group_name = LineBuilder::new(appearance).text(StyleRole::Dim, group).into_line();
        write_line(frame, without_left_margin(group_area), &group_name);
        write_line(frame, row_area, &line.into_line());
        if is_selected(row) {
            frame.buffer_mut().set_style(without_left_margin(row_area), appearance.filled(StyleRole::Highlight));
        }
    }
}

/// The description is left out if `columns` has no room for it.
fn entry_row(input: &MenuInput<'_>, entry: &MenuEntry, is_selected: bool, columns: usize) -> LineBuilder {
    let is_available = (input.is_available)(entry.action);
    let dim_if_unavailable = |role| if is_available { role } else { StyleRole::Dim };
    let description = if is_available { entry.description } else { "not available for this run" };
    // Search and Map are two tabs with one key, bound to `Action::SearchAndMap`. Show it beside Search, the first tab.
    let action = if entry.action == Action::SearchAndMapTab(Tab::Search) { Action::SearchAndMap } else { entry.action };
    // A seat may be a phone, which has no keys.
    let key = if input.view.is_seat() { None } else { keys::key_of(action) };
    LineBuilder::list_row(input.view.appearance, is_selected)
        .text(dim_if_unavailable(StyleRole::Highlight), format!(" {}", key.unwrap_or_default()))
        .pad_to(NAME_COLUMN)
        .text(dim_if_unavailable(StyleRole::Title), entry.name)
        .text_if_fits(dim_if_unavailable(StyleRole::Text), format!(": {description}"), columns)
}

fn chapters_hint(appearance: Appearance) -> LineBuilder {
    LineBuilder::new(appearance)
        .text(StyleRole::Highlight, format!("  {}", appearance.right_arrow()))
        .pad_to(NAME_COLUMN)
        .text(StyleRole::Text, "Jump to a part of the lesson")
}

fn draw_chapters(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    lesson: &LessonState,
    selected: Option<usize>,
) {
    let chapters = &lesson.lesson.chapters;
    let height = capped_u16(chapters.len()).min(area.height.saturating_sub(PREVIEW_ROWS));
    let list_area = Rect { height, width: area.width.min(CHAPTER_LIST_COLUMNS), ..area };
    list::draw_with_optional_selection(frame, list_area, appearance, selected, chapters.len(), |index, columns| {
        // For example, `page 7` or `advanced`, aligned to the right.
        let position = format!("{:>9}  ", lesson.chapter_position(index));
        let line = LineBuilder::new(appearance).text(StyleRole::Dim, position);
        line.truncated_text(StyleRole::Text, &chapters[index].title, columns)
    });
    if let Some(chapter) = selected {
        let first_words = lesson.first_words_of_chapter(chapter);
        let preview = wrap_styled(appearance, StyleRole::Title, &first_words, width_inside_margins(area));
        write_paragraph(frame, skip_rows(area, usize::from(height) + 1), &preview);
    }
}
