//! The join screen: the address of the voting page, as a QR code and as text.

use qrcode::{EcLevel, QrCode};
use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::style::Style;
use ratatui::text::{Line, Span, Text};

use super::chrome;
use super::lines::{extent, lower, wrapped};
use crate::tui::app::App;
use crate::tui::ballot::Phones;
use crate::tui::theme::{Appearance, Glyph, StyleRole};

/// The margin around the code, in modules: the standard width, then the least that phones can read.
const QUIET_ZONES: [usize; 2] = [4, 2];

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) {
    let Some(phones) = &app.analysis.phones else { return };
    let appearance = app.appearance();
    let joined = format!("{} joined", phones.ballot.joined());
    let [top, body] = Layout::vertical([Constraint::Length(1), Constraint::Fill(1)]).areas(area);
    chrome::bar(frame, top, appearance, "Vote with your phone", &joined);
    let text_below = instructions(appearance, phones, body.width);
    // Use the largest code that fits, with the text below it or, on a short screen, beside it.
    let codes =
        QUIET_ZONES.into_iter().flat_map(|quiet| [true, false].map(|large| code(appearance, phones, quiet, large)));
    for code in codes.flatten() {
        let width = extent(code[0].width());
        if width <= body.width && extent(code.len() + text_below.len()) <= body.height {
            return draw_centered(frame, body, [code, text_below].concat());
        }
        if width.saturating_add(extent(phones.address.len())) <= body.width && extent(code.len()) <= body.height {
            let [left, right] = Layout::horizontal([Constraint::Length(width), Constraint::Fill(1)]).areas(body);
            draw_centered(frame, left, code);
            return draw_centered(frame, right, instructions(appearance, phones, right.width));
        }
    }
    draw_centered(frame, body, text_below);
}

/// The address is plain text on one line, so that it can be copied or clicked.
fn instructions(appearance: Appearance, phones: &Phones, columns: u16) -> Vec<Line<'static>> {
    let mut lines = vec![Line::styled(phones.address.clone(), appearance.style(StyleRole::Key))];
    let columns = usize::from(columns.saturating_sub(2));
    lines.extend(wrapped(appearance, StyleRole::Text, phones.reach, columns));
    lines.extend(wrapped(appearance, StyleRole::Dim, "Press any key to continue.", columns));
    lines
}

fn draw_centered(frame: &mut Frame<'_>, area: Rect, lines: Vec<Line<'static>>) {
    let margin = usize::from(area.height).saturating_sub(lines.len()) / 2;
    frame.render_widget(Text::from(lines).centered(), lower(area, margin));
}

/// The QR code. A module is half a cell, or two cells if `large`. `None` if the address is too long, or if half cells
/// are needed in ASCII mode.
fn code(appearance: Appearance, phones: &Phones, quiet: usize, large: bool) -> Option<Vec<Line<'static>>> {
    if appearance.ascii && !large {
        return None;
    }
    let code = QrCode::with_error_correction_level(&phones.address, EcLevel::L).ok()?;
    let side = code.width();
    let colours = code.to_colors();
    let is_dark = |x: usize, y: usize| {
        let x = x.checked_sub(quiet);
        let y = y.checked_sub(quiet);
        x.zip(y).is_some_and(|(x, y)| x < side && y < side && colours[y * side + x].select(true, false))
    };
    let whole = side + 2 * quiet;
    let paper = Appearance::qr_code(phones.has_colours);
    if large {
        // Set the background too, so that a module is solid with any glyph.
        let ink = Style { bg: paper.fg, ..paper };
        let dark = Span::styled(appearance.glyph(Glyph::Bar).repeat(2), ink);
        let module = |x, y| if is_dark(x, y) { dark.clone() } else { Span::styled("  ", paper) };
        return Some((0..whole).map(|y| (0..whole).map(|x| module(x, y)).collect()).collect());
    }
    // Bits 0 and 1 are the upper half of a cell, bits 2 and 3 the lower half.
    let module = |x, y| appearance.quarters(u8::from(is_dark(x, y)) * 3 + u8::from(is_dark(x, y + 1)) * 12);
    let row = |y| Line::from(Span::styled((0..whole).map(|x| module(x, y)).collect::<String>(), paper));
    Some((0..whole).step_by(2).map(row).collect())
}
