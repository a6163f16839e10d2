//! The pages of a lesson that show no run: text, charts, code, the recipe and the checklist.

mod chart;
mod checklist;
mod recipe;
mod text;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::internal::lesson::{Bar, bars, decisions, steps};
use retryscope_core::lesson::Slide;
use retryscope_core::trace::Snapshot;
pub(crate) use text::link_lines;

use super::page;
use crate::frame::{chrome, titles};
use crate::lesson::input::PageInput;
use crate::widgets::geometry;
use crate::widgets::lines::{capped_u16, columns_in, cut, paragraph, skip_rows};
use crate::widgets::listing::Listing;
use crate::widgets::text_block::{Priority, TextBlock};

/// The width of a slide in a wide terminal.
const COLUMNS_MAX: u16 = 140;
/// The most rows of a status message.
const NOTICE_ROWS: usize = 3;
/// The rows that a last page keeps if the score is shown below it.
const SLIDE_MIN: u16 = 12;

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, input: &PageInput<'_>, slide: &Slide) {
    let status = title_bar_status(input, slide, area.width);
    let body = chrome::page(frame, area, input.view, &input.lesson.title(), &status);
    let body = geometry::centered_columns(body, COLUMNS_MAX);
    let body = page::notes_below(frame, body, input, page::NOTE_ROWS);
    let body = draw_below(frame, body, &footnotes(input, body));

    match slide {
        Slide::Text { title, link } => {
            let bars = bars(input.lesson.staging());
            let mut heading = TextBlock::for_screen(area.height);
            heading.add(Priority::Low, [Line::default()]);
            page::add_headline(&mut heading, input, columns_in(body));
            heading.fit(body.height / if bars.is_empty() { 9 } else { 7 });
            let rest = draw_text(frame, body, &heading);
            if bars.is_empty() {
                text::draw(frame, rest, input, title.as_deref(), link.as_deref());
            } else {
                chart::draw(frame, rest, input, bars, title.as_deref(), link.as_deref());
            }
        }
        Slide::Diagram(roles) => {
            let area = draw_narration(frame, body, input, body.height * 3 / 4);
            checklist::draw(frame, Rect { height: body.bottom() - area.y, ..area }, input.view.appearance, roles);
        }
        _ => draw_code(frame, body, input),
    }
}

/// The text beside the page's title. It repeats any large type, which a screen reader cannot read.
fn title_bar_status(input: &PageInput<'_>, slide: &Slide, columns: u16) -> String {
    if input.is_kiosk {
        return titles::playback(input.view);
    }
    let bars = bars(input.lesson.staging());
    if !bars.is_empty() {
        return bars.iter().map(Bar::value).collect::<Vec<_>>().join(", ");
    }
    match slide {
        Slide::Text { title: Some(title), .. } => cut(input.view.appearance, title, usize::from(columns / 2)),
        _ => String::new(),
    }
}

/// Draws the page's listing. A recipe shows its steps instead, until the speaker asks for the code.
fn draw_code(frame: &mut Frame<'_>, body: Rect, input: &PageInput<'_>) {
    let trace = input.view.trace();
    let Some(code) = input.lesson.code(trace, &Snapshot::at(trace, input.view.clock.at)) else { return };
    let steps = input.lesson.staging().code.as_ref().map(steps).unwrap_or_default();
    if input.lesson.is_on_recipe() && !input.shows_code {
        return recipe::draw(frame, body, input, steps, decisions(input.lesson.staging()));
    }

    let listing = Listing::new(input.view.appearance, &code, steps, body.width);
    // Steps need a blank row between them and the key bar.
    let area = draw_narration(frame, body, input, listing.boxed_rows() + u16::from(!steps.is_empty()));
    listing.draw(frame, area);
}

/// A status message, or on the last page the score and the link to the advanced chapters.
fn footnotes(input: &PageInput<'_>, body: Rect) -> Vec<Line<'static>> {
    chrome::notice(input.view, columns_in(body), NOTICE_ROWS).unwrap_or_else(|| {
        let mut text = TextBlock::default();
        page::ending(&mut text, input, columns_in(body), Priority::Low);
        text.fit(body.height.saturating_sub(SLIDE_MIN).min(3));
        text.lines().cloned().collect()
    })
}

/// Draws lines at the bottom of an area and returns the rest.
fn draw_below(frame: &mut Frame<'_>, area: Rect, lines: &[Line<'_>]) -> Rect {
    let height = area.height.saturating_sub(capped_u16(lines.len()));
    paragraph(frame, skip_rows(area, height.into()), lines);
    Rect { height, ..area }
}

fn draw_text(frame: &mut Frame<'_>, area: Rect, text: &TextBlock) -> Rect {
    paragraph(frame, area, &text.lines().cloned().collect::<Vec<_>>())
}

/// Draws the page's headline and sentences, and returns the area of the figure below them.
fn draw_narration(frame: &mut Frame<'_>, area: Rect, input: &PageInput<'_>, figure_rows: u16) -> Rect {
    // The audience has just read a recipe's headline, so its code gets those rows if it needs them.
    if input.lesson.is_on_recipe() && figure_rows > area.height {
        return area;
    }
    let mut text = TextBlock::for_screen(frame.area().height);
    text.add_space();
    if input.lesson.is_on_recipe() || input.lesson.narration().is_empty() {
        page::add_headline(&mut text, input, columns_in(area));
    } else {
        page::narration(&mut text, input, columns_in(area));
        text.add_space();
    }
    text.fit(area.height.saturating_sub(figure_rows));
    draw_text(frame, area, &text)
}
