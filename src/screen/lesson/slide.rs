//! Draws the [slides](retryscope_core::lesson) of a lesson.
//!
//! The page's staging decides the layout:
//!
//! | Slide | Drawn as |
//! |---|---|
//! | `Text` | Centred text, or a chart if the page has bars |
//! | `Diagram` | A checklist of what each party to an operation must provide |
//! | `Code` | A listing of code, or a recipe |
//!
//! The module [`recipe`] shows what a recipe looks like.

mod chart;
mod recipe;
pub mod text;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::lesson::Code;
use retryscope_core::lesson::staging::Bar;
use retryscope_core::lesson::{Roles, Slide};
use retryscope_core::trace::Snapshot;

use super::input::PageInput;
use super::page::{self, LinkStyle};
use crate::frame::chrome;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::geometry;
use crate::widgets::geometry::split_at_column;
use crate::widgets::lines::{
    LineBuilder, capped_u16, skip_rows, truncate, width_inside_margins, write_all, write_line, write_paragraph,
};
use crate::widgets::listing::Listing;
use crate::widgets::text_block::{SectionPriority, TextBlock, wrap_prose};
pub(crate) use text::link_lines;

/// The width of a slide in a wide terminal.
const COLUMNS_MAX: u16 = 140;
const STATUS_MESSAGE_ROWS_MAX: usize = 3;
/// The rows for the score and the link below a lesson's last slide.
const ENDING_ROWS: u16 = 3;
/// The link is dropped if it would leave the slide fewer rows than this.
const SLIDE_ROWS_MIN: u16 = 12;

/// The columns of a name, with its checkbox.
const NAME_COLUMNS: u16 = 14;
const GAP_ROWS_MAX: usize = 2;

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, input: &PageInput<'_>, slide: &Slide) {
    let status = title_bar_status(input, slide, area.width);
    let body = chrome::draw_title_and_footer(frame, area, input.view, &input.lesson.title(), &status);
    let body = geometry::centered_columns(body, COLUMNS_MAX);
    let body = page::draw_notes_below(frame, body, input, page::NOTE_ROWS);
    let body = draw_at_bottom(frame, body, &footnotes(input, body));

    match slide {
        Slide::Text { title, link } => {
            let bars = &input.lesson.staging().bars;
            // The headline and its padding may take a ninth of the height, or a seventh above a chart. If they need
            // more, `fit_to_height` drops the padding. It never drops the headline itself.
            let headline_rows = if bars.is_empty() { body.height / 9 } else { body.height / 7 };
            let mut headline = TextBlock::for_screen(area.height);
            headline.add(SectionPriority::Low, [Line::default()]);
            page::add_headline(&mut headline, input, width_inside_margins(body));
            headline.fit_to_height(headline_rows);
            let below_headline = draw_at_top(frame, body, &headline);

            if bars.is_empty() {
                text::draw(frame, below_headline, input, title.as_deref(), link.as_deref());
            } else {
                chart::draw(frame, below_headline, input, bars, title.as_deref(), link.as_deref());
            }
        }
        Slide::Diagram(parties) => {
            let checklist_rows = body.height * 3 / 4;
            let area = draw_narration(frame, body, input, checklist_rows);
            draw_checklist(frame, area, input.view.appearance, parties);
        }
        Slide::Code => draw_code(frame, body, input),
    }
}

/// The text beside the page's title. It repeats the slide's large type, which is made of block characters that a screen
/// reader cannot read.
fn title_bar_status(input: &PageInput<'_>, slide: &Slide, columns: u16) -> String {
    let bars = &input.lesson.staging().bars;
    if !bars.is_empty() {
        return bars.iter().map(Bar::value_text).collect::<Vec<_>>().join(", ");
    }
    match slide {
        Slide::Text { title: Some(title), .. } => truncate(input.view.appearance, title, usize::from(columns / 2)),
        _ => String::new(),
    }
}

/// Draws the page's listing. A recipe shows its steps instead, until the speaker asks for the code.
fn draw_code(frame: &mut Frame<'_>, body: Rect, input: &PageInput<'_>) {
    // A slide does not draw its run, but its code may be generated from that run.
    let trace = input.view.trace();
    let Some(code) = input.lesson.page_code(trace, &Snapshot::at(trace, input.view.clock.at)) else { return };
    let recipe_steps = input.lesson.staging().code.as_ref().map_or_default(Code::steps);
    if input.lesson.is_on_recipe() && !input.shows_code {
        return recipe::draw(frame, body, input, recipe_steps, input.lesson.staging().recipe_decisions());
    }

    let listing = Listing::new(input.view.appearance, &code, recipe_steps, body.width);
    // Steps need a blank row between them and the key bar.
    let listing_rows = if recipe_steps.is_empty() { listing.boxed_rows() } else { listing.boxed_rows() + 1 };
    let area = draw_narration(frame, body, input, listing_rows);
    listing.draw(frame, area);
}

/// A status message, or on the last page the score and the link to the advanced chapters.
fn footnotes(input: &PageInput<'_>, body: Rect) -> Vec<Line<'static>> {
    if let Some(status_message) =
        chrome::message_in_caption(input.view, width_inside_margins(body), STATUS_MESSAGE_ROWS_MAX)
    {
        return status_message;
    }
    let mut text = TextBlock::default();
    page::add_score_and_links(&mut text, input, width_inside_margins(body), LinkStyle::OptionalText);
    text.fit_to_height(body.height.saturating_sub(SLIDE_ROWS_MIN).min(ENDING_ROWS));
    text.lines().cloned().collect()
}

/// Draws lines at the bottom of an area and returns the rest.
fn draw_at_bottom(frame: &mut Frame<'_>, area: Rect, lines: &[Line<'_>]) -> Rect {
    let height = area.height.saturating_sub(capped_u16(lines.len()));
    write_paragraph(frame, skip_rows(area, height.into()), lines);
    Rect { height, ..area }
}

/// Draws text at the top of an area and returns the rest.
fn draw_at_top(frame: &mut Frame<'_>, area: Rect, text: &TextBlock) -> Rect {
    write_paragraph(frame, area, &text.lines().cloned().collect::<Vec<_>>())
}

/// Draws the page's headline and sentences, and returns the area below them. Optional lines are dropped to leave
/// `figure_rows` for the checklist or the listing.
fn draw_narration(frame: &mut Frame<'_>, area: Rect, input: &PageInput<'_>, figure_rows: u16) -> Rect {
    // The audience has seen a recipe's headline before the speaker opens the code, so a short screen can drop it.
    if input.lesson.is_on_recipe() && figure_rows > area.height {
        return area;
    }
    let mut text = TextBlock::for_screen(frame.area().height);
    text.add_optional_space();
    if input.lesson.is_on_recipe() || input.lesson.narration().is_empty() {
        page::add_headline(&mut text, input, width_inside_margins(area));
    } else {
        page::add_narration(&mut text, input, width_inside_margins(area));
        text.add_optional_space();
    }
    text.fit_to_height(area.height.saturating_sub(figure_rows));
    draw_at_top(frame, area, &text)
}

/// The five parties to an operation, and what each must provide. The first two look like this:
///
/// ```text
///  □  Model     proposes the call
///  □  Harness   pins the key, and resends the same call
/// ```
fn draw_checklist(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, roles: &Roles) {
    let columns = area.width.saturating_sub(NAME_COLUMNS + 1);
    let entries =
        roles.each().map(|(name, text)| (name, wrap_prose(appearance, StyleRole::Title, text, columns.into())));

    // The spare rows are shared evenly among the entries. The top margin is at most one row.
    let text_rows: usize = entries.iter().map(|(_, lines)| lines.len()).sum();
    let gap = (usize::from(area.height).saturating_sub(text_rows) / entries.len()).min(GAP_ROWS_MAX);
    let mut rest = skip_rows(area, gap.min(1));

    for (name, lines) in entries {
        let [name_area, text_area] = split_at_column(rest, NAME_COLUMNS);
        let checkbox = LineBuilder::new(appearance).text(StyleRole::Title, format!(" {} ", appearance.checkbox()));
        let label = checkbox.styled_text(format!(" {name:<7} "), appearance.filled(StyleRole::Highlight));
        write_line(frame, name_area, &label.into_line());
        write_all(frame, text_area, &lines);
        rest = skip_rows(rest, lines.len() + gap);
    }
}
