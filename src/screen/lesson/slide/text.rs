//! A text slide: a title, paragraphs and a link, centred on the screen. The title is in large type if it fits, and a
//! web address gets a QR code.
//!
//! ```text
//!   T H A N K   Y O U         █▀▀▀█ ▄ █▀▀▀█
//!                             █▄▄▄█ ▀ █▄▄▄█
//!      A paragraph.           █▀▀▀█ ▄▀ ▄ ▀▄
//!    example.com/talk         █▄▄▄█ ▀▄▀ ▄▄▀
//! ```

use ratatui::Frame;
use ratatui::layout::{Rect, Size};
use ratatui::style::Modifier;
use ratatui::text::{Line, Span};
use retryscope_core::lesson::staging::{LIST_MARKER, list_item};
use retryscope_core::model::Text;
use retryscope_core::model::text::{fit, width};

use crate::lesson::input::PageInput;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::letters::{self, FULL_LETTER_SIZE, QUARTER_LETTER_SIZE};
use crate::widgets::lines::{capped_u16, skip_rows, wrap, write_all, write_line};
use crate::widgets::text_block::{SectionPriority, TextBlock, wrap_prose};
use crate::widgets::{geometry, headline, qr_code};

/// The length of a line that is still easy to read.
const COLUMNS_MAX: u16 = 76;
const TEXT_COLUMNS_MIN_BESIDE_QR: u16 = 40;
/// The most lines of a title in large type.
const BANNER_LINES_MAX: usize = 3;

/// A title in large type.
struct Banner {
    /// In cells.
    letter_size: Size,
    lines: Vec<String>,
}

impl Banner {
    /// The title in the largest font that fits in `space`. `None` if no font fits, or if that font would split a word.
    fn fitting(title: &str, appearance: Appearance, space: Size) -> Option<Self> {
        if !letters::is_supported(title) {
            return None;
        }

        // The smaller font, `QUARTER_LETTER_SIZE`, is drawn with quadrant characters, which ASCII lacks.
        let fonts: &[Size] =
            if appearance.ascii { &[FULL_LETTER_SIZE] } else { &[FULL_LETTER_SIZE, QUARTER_LETTER_SIZE] };
        let mut banners = fonts.iter().map(|&letter_size| Self {
            letter_size,
            lines: wrap(title, usize::from(space.width / letter_size.width).max(1)),
        });
        let banner = banners.find(|banner| banner.fits(space))?;
        let has_whole_words = banner.lines.join(" ") == title;
        has_whole_words.then_some(banner)
    }

    fn fits(&self, space: Size) -> bool {
        let is_narrow_enough =
            self.lines.iter().all(|line| capped_u16(width(line)) * self.letter_size.width <= space.width);
        is_narrow_enough && self.lines.len() <= BANNER_LINES_MAX && self.rows() <= space.height
    }

    /// The height, including a blank row below.
    fn rows(&self) -> u16 {
        capped_u16(self.lines.len()) * self.letter_size.height + 1
    }
}

pub(super) fn draw(frame: &mut Frame<'_>, page: Rect, input: &PageInput<'_>, title: Option<&str>, link: Option<&str>) {
    let appearance = input.view.appearance;
    let area = match link.and_then(|link| largest_qr_code(page, input, title, link)) {
        Some(qr_code) => {
            let [text_area, qr_area] = split_for_qr_code(page, &qr_code);
            let top_margin = (usize::from(page.height) - qr_code.len()) / 2;
            write_all(frame, skip_rows(qr_area, top_margin), qr_code);
            text_area
        }
        None => page,
    };

    // The title becomes a banner if that fits above the other text, with a row to spare. Otherwise it joins the text.
    let text_area = centered_text_area(area);
    let untitled_text = text_block(input, None, link, text_area.width);
    let free_rows = area.height.saturating_sub(capped_u16(untitled_text.required_rows()) + 1);
    let banner = title.and_then(|title| Banner::fitting(title, appearance, Size::new(area.width, free_rows)));

    let banner_rows = banner.as_ref().map_or(0, Banner::rows);
    let mut text = if banner.is_some() { untitled_text } else { text_block(input, title, link, text_area.width) };
    text.fit_to_height(area.height - banner_rows);

    let top = usize::from(area.height.saturating_sub(text.row_count() + banner_rows) / 2);
    if let Some(Banner { letter_size, lines }) = banner {
        for (index, line) in lines.iter().enumerate() {
            let row = skip_rows(area, top + index * usize::from(letter_size.height));
            letters::draw_centered(frame, row, appearance, letter_size, line, appearance.style(StyleRole::Title));
        }
    }

    let below_banner = skip_rows(text_area, top + usize::from(banner_rows));
    if text.row_count() > below_banner.height {
        // Text that is too tall is aligned left, and ends with an ellipsis.
        return write_all(frame, below_banner, text.lines());
    }
    for (line, row) in text.lines().zip(below_banner.rows()) {
        write_line(frame, geometry::centered_columns(row, capped_u16(line.width())), line);
    }
}

fn centered_text_area(area: Rect) -> Rect {
    geometry::centered_columns(area, COLUMNS_MAX.min(area.width.saturating_sub(2)))
}

fn text_block(input: &PageInput<'_>, title: Option<&str>, link: Option<&str>, columns: u16) -> TextBlock {
    let appearance = input.view.appearance;
    let columns = usize::from(columns);
    let mut text = TextBlock::default();
    text.add(SectionPriority::Required, title.map_or_default(|title| headline::lines(appearance, title, columns)));
    for (index, paragraph) in paragraph_lines(appearance, input.lesson.narration(), columns).into_iter().enumerate() {
        if index > 0 || title.is_some() {
            text.add_optional_space();
        }
        text.add(SectionPriority::Required, paragraph);
    }
    if let Some(link) = link {
        text.add_optional_space();
        text.add(SectionPriority::Required, link_lines(appearance, link, columns));
    }
    text
}

/// The lines of each paragraph. Those of list items all have one width, so that centring gives them one left edge.
fn paragraph_lines(appearance: Appearance, paragraphs: &[Text], columns: usize) -> Vec<Vec<Line<'static>>> {
    let wrap_item = |item| wrap_prose(appearance, StyleRole::Title, item, columns.saturating_sub(LIST_MARKER.len()));
    let item_lines = paragraphs.iter().filter_map(list_item).flat_map(wrap_item);
    let item_columns = item_lines.map(|line| line.width()).max().unwrap_or(0);

    let mut all = Vec::new();
    for paragraph in paragraphs {
        let Some(item) = list_item(paragraph) else {
            all.push(wrap_prose(appearance, StyleRole::Title, paragraph, columns));
            continue;
        };
        let mut lines = wrap_item(item);
        for (index, line) in lines.iter_mut().enumerate() {
            line.push_span(" ".repeat(item_columns - line.width()));
            let margin = if index == 0 { LIST_MARKER } else { "  " };
            line.spans.insert(0, Span::styled(margin, appearance.style(StyleRole::Title)));
        }
        all.push(lines);
    }
    all
}

/// The lines of the largest QR code that leaves space for the text. `None` if the link is not a web address, or
/// if even the smallest code is too large.
fn largest_qr_code(area: Rect, input: &PageInput<'_>, title: Option<&str>, link: &str) -> Option<Vec<Line<'static>>> {
    if !is_web_address(link) {
        return None;
    }
    qr_code::renderings(input.view.appearance, link).into_iter().find(|qr_code| {
        let [text_area, _] = split_for_qr_code(area, qr_code);
        let is_too_tall = capped_u16(qr_code.len()) > area.height;
        let is_too_wide = text_area.width < TEXT_COLUMNS_MIN_BESIDE_QR.max(area.width / 2);
        if is_too_tall || is_too_wide {
            return false;
        }
        let text = text_block(input, title, Some(link), centered_text_area(text_area).width);
        text.required_rows() <= area.height.into()
    })
}

/// `https://example.com` and `example.com/talk` are web addresses. `docs/talk.md` and `./talk` are paths. Only a web
/// address gets a QR code, here and in an exported lesson.
pub fn is_web_address(link: &str) -> bool {
    let host = link.split('/').next().unwrap_or_default();
    let starts_with_domain = host.contains('.') && !host.starts_with('.');
    !link.contains(' ') && (link.contains("://") || starts_with_domain)
}

/// The text's area on the left, and the QR code's on the right, with a margin of one column.
fn split_for_qr_code(area: Rect, qr_code: &[Line<'_>]) -> [Rect; 2] {
    let qr_columns = capped_u16(qr_code[0].width());
    geometry::split_at_column(area, area.width.saturating_sub(qr_columns + 1))
}

/// People copy a link, so it is never cut. If it is too long, it loses its `https://`, which a browser adds again. If
/// that is not enough, it stays whole, and continues on the next line.
pub(crate) fn link_lines(appearance: Appearance, link: &str, columns: usize) -> Vec<Line<'static>> {
    let style = appearance.style(StyleRole::Highlight).add_modifier(Modifier::UNDERLINED);
    let mut lines = Vec::new();
    let mut remaining = match link.strip_prefix("https://") {
        Some(short) if width(link) > columns && width(short) <= columns => short,
        _ => link,
    };
    loop {
        let part = fit(remaining, columns, "");
        if part.is_empty() {
            return lines;
        }
        remaining = &remaining[part.len()..];
        lines.push(Line::styled(part, style));
    }
}
