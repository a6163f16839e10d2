//! A text page: a title, paragraphs and a link, centred on the screen. The title is in large type if it fits, and a
//! web address gets a QR code.

use ratatui::Frame;
use ratatui::layout::{Rect, Size};
use ratatui::style::Modifier;
use ratatui::text::Line;
use retryscope_core::model::text::{fit, width};

use crate::lesson::input::PageInput;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::letters::{self, FULL, QUARTER};
use crate::widgets::lines::{capped_u16, skip_rows, wrap, write, write_all};
use crate::widgets::text_block::{Priority, TextBlock, prose};
use crate::widgets::{geometry, headline, qr_code};

/// The length of a line that is still easy to read.
const COLUMNS_MAX: u16 = 76;
/// The columns that the text keeps beside a QR code.
const COLUMNS_MIN: u16 = 40;
/// The most lines of a title in large type.
const BANNER_LINES_MAX: usize = 3;

/// A title in large type.
struct Banner {
    font: Size,
    lines: Vec<String>,
}

impl Banner {
    /// The largest form that fits in `room`.
    fn fitting(title: &str, appearance: Appearance, room: Size) -> Option<Self> {
        if !letters::is_supported(title) {
            return None;
        }

        // ASCII has no quadrants for the smaller font.
        let fonts: &[Size] = if appearance.ascii { &[FULL] } else { &[FULL, QUARTER] };
        let mut banners =
            fonts.iter().map(|&font| Self { font, lines: wrap(title, usize::from(room.width / font.width).max(1)) });
        let banner = banners.find(|banner| banner.fits(room))?;
        let has_whole_words = banner.lines.join(" ") == title;
        has_whole_words.then_some(banner)
    }

    fn fits(&self, room: Size) -> bool {
        let is_narrow_enough = self.lines.iter().all(|line| capped_u16(width(line)) * self.font.width <= room.width);
        is_narrow_enough && self.lines.len() <= BANNER_LINES_MAX && self.rows() <= room.height
    }

    /// With a blank row below.
    fn rows(&self) -> u16 {
        capped_u16(self.lines.len()) * self.font.height + 1
    }
}

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &PageInput<'_>, title: Option<&str>, link: Option<&str>) {
    let appearance = input.view.appearance;
    let mut area = area;
    if let Some(code) = link.and_then(|link| qr_code_beside(area, input, title, link)) {
        let code_area;
        [area, code_area] = geometry::split(area, area.width - capped_u16(code[0].width()) - 1);
        write_all(frame, skip_rows(code_area, (usize::from(area.height) - code.len()) / 2), code);
    }

    let column = text_column(area);
    let mut text = text(input, None, link, column.width);
    let room = Size::new(area.width, area.height.saturating_sub(capped_u16(text.required_rows()) + 1));
    let banner = title.and_then(|title| Banner::fitting(title, appearance, room));
    let banner_rows = banner.as_ref().map_or(0, Banner::rows);
    if banner.is_none() {
        text = self::text(input, title, link, column.width);
    }
    text.fit(area.height - banner_rows);

    let top = usize::from(area.height.saturating_sub(text.rows() + banner_rows) / 2);
    if let Some(Banner { font, lines }) = banner {
        for (index, line) in lines.iter().enumerate() {
            let row = skip_rows(area, top + index * usize::from(font.height));
            letters::draw_centered(frame, row, appearance, font, line, appearance.style(StyleRole::Title));
        }
    }
    let column = skip_rows(column, top + usize::from(banner_rows));
    if text.rows() > column.height {
        return write_all(frame, column, text.lines());
    }
    for (line, row) in text.lines().zip(column.rows()) {
        write(frame, geometry::centered_columns(row, capped_u16(line.width())), line);
    }
}

fn text_column(area: Rect) -> Rect {
    geometry::centered_columns(area, COLUMNS_MAX.min(area.width.saturating_sub(2)))
}

fn text(input: &PageInput<'_>, title: Option<&str>, link: Option<&str>, columns: u16) -> TextBlock {
    let appearance = input.view.appearance;
    let columns = usize::from(columns);
    let mut text = TextBlock::default();
    text.add(Priority::Required, title.map(|title| headline::lines(appearance, title, columns)).unwrap_or_default());
    for (index, paragraph) in input.lesson.narration().iter().enumerate() {
        if index > 0 || title.is_some() {
            text.add_space();
        }
        text.add(Priority::Required, prose(appearance, StyleRole::Title, paragraph, columns));
    }
    if let Some(link) = link {
        text.add_space();
        text.add(Priority::Required, link_lines(appearance, link, columns));
    }
    text
}

/// The largest QR code that leaves room for the text. `None` if the link is no web address.
fn qr_code_beside(area: Rect, input: &PageInput<'_>, title: Option<&str>, link: &str) -> Option<Vec<Line<'static>>> {
    let host = link.split('/').next().unwrap_or_default();
    let is_web_address = link.contains("://") || (host.contains('.') && !host.starts_with('.'));
    if link.contains(' ') || !is_web_address {
        return None;
    }
    let appearance = input.view.appearance;
    qr_code::sizes(appearance, link).into_iter().find(|code| {
        let [rest, _] = geometry::split(area, area.width.saturating_sub(capped_u16(code[0].width()) + 1));
        let fits_text =
            || text(input, title, Some(link), text_column(rest).width).required_rows() <= area.height.into();
        capped_u16(code.len()) <= area.height && rest.width >= COLUMNS_MIN.max(area.width / 2) && fits_text()
    })
}

/// People copy a link, so a long one continues on the next line instead of being cut.
pub(crate) fn link_lines(appearance: Appearance, link: &str, columns: usize) -> Vec<Line<'static>> {
    let style = appearance.style(StyleRole::Key).add_modifier(Modifier::UNDERLINED);
    let mut rest = link;
    let next_part = || {
        let part = fit(rest, columns, "");
        rest = &rest[part.len()..];
        (!part.is_empty()).then(|| Line::styled(part, style))
    };
    std::iter::from_fn(next_part).collect()
}
