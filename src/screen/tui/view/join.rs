//! How people join the room: the address, as a picture that phones read and in words.

use qrcode::{EcLevel, QrCode};
use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect, Size};
use ratatui::style::Style;
use ratatui::text::{Line, Span, Text};

use super::chrome;
use super::letters::{self, FULL, HALF_WIDTH, QUARTER};
use super::lines::{extent, lower, wrapped};
use crate::tui::app::App;
use crate::tui::ballot::Phones;
use crate::tui::theme::{Glyph, Look, StyleRole};

/// How many light modules stand around the code: as many as the standard asks for, and what phones need at the least.
const QUIET: [usize; 2] = [4, 2];
const WORDS_MIN: u16 = 26;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) {
    let Some(phones) = &app.analysis.phones else { return };
    let look = app.look;
    let joined = match phones.ballot.joined() {
        1 => "1 has joined".to_owned(),
        n => format!("{n} have joined"),
    };
    let [top, body] = Layout::vertical([Constraint::Length(1), Constraint::Fill(1)]).areas(area);
    chrome::bar(frame, top, look, "vote with your phone", &joined);
    // As large as it fits, for the back row. A low screen has the words beside the code.
    let codes = QUIET.into_iter().flat_map(|quiet| [true, false].map(|large| (quiet, large)));
    let words = Words::new(look, phones, body.width, None).height();
    let code = codes.filter_map(|(quiet, large)| code(look, phones, quiet, large)).find_map(|code| {
        let wide = extent(code.first()?.width());
        let high = extent(code.len());
        let is_above = high + words <= body.height;
        let is_beside = high <= body.height && wide + WORDS_MIN <= body.width;
        ((is_above && wide <= body.width) || is_beside).then_some((code, wide, is_above))
    });
    // Without the code the address is typed: it is as large as it can be.
    let Some((code, wide, is_above)) = code else { return Words::largest(look, phones, body, 3).draw(frame, body) };
    let [left, right] = Layout::horizontal([Constraint::Length(wide), Constraint::Fill(1)]).areas(body);
    let beside = Words::largest(look, phones, right, 3);
    let below = lower(body, code.len());
    let words = Words::largest(look, phones, below, 1);
    let high = extent(code.len());
    if !is_above || (words.address.is_empty() && !beside.address.is_empty()) {
        frame.render_widget(Text::from(code).centered(), middle(left, high));
        return beside.draw(frame, right);
    }
    let both = middle(body, high + words.height());
    frame.render_widget(Text::from(code).centered(), both);
    words.draw(frame, lower(both, high.into()));
}

/// The address, and below it who can join.
struct Words<'a> {
    look: Look,
    /// The address in pieces, large, or none where it stands among the words.
    address: Vec<&'a str>,
    size: Size,
    below: Vec<Line<'static>>,
}

impl<'a> Words<'a> {
    fn new(look: Look, phones: &'a Phones, columns: u16, large: Option<Size>) -> Self {
        let columns = columns.saturating_sub(2);
        let say = |role, text| wrapped(look, role, text, columns.into());
        let pieces = |size: Size| pieces(&phones.address, usize::from(columns / size.width).max(1));
        // Large letters made of ASCII alone are coarse: the small ones stay.
        let is_small = large.is_none() || look.ascii;
        let small = if is_small { say(StyleRole::Title, &phones.address) } else { Vec::new() };
        let below = [small, say(StyleRole::Dim, phones.reach), say(StyleRole::Dim, "Any key goes on.")].concat();
        Self { look, address: large.map_or_else(Vec::new, pieces), size: large.unwrap_or(QUARTER), below }
    }

    /// With the address in the largest letters in which it takes at most so many lines.
    fn largest(look: Look, phones: &'a Phones, area: Rect, lines: usize) -> Self {
        // The smallest cannot be read in ASCII.
        let sizes = [FULL, HALF_WIDTH, QUARTER].into_iter().take(if look.ascii { 2 } else { 3 });
        let mut large = sizes.map(|size| Self::new(look, phones, area.width, Some(size)));
        let fits = |words: &Self| words.address.len() <= lines && words.height() <= area.height;
        large.find(fits).unwrap_or_else(|| Self::new(look, phones, area.width, None))
    }

    fn height(&self) -> u16 {
        let lines = extent(self.address.len());
        // A row apart from what is told below.
        lines * self.size.height + lines.min(1) + extent(self.below.len())
    }

    fn draw(self, frame: &mut Frame<'_>, area: Rect) {
        let mut rest = middle(area, self.height());
        for piece in &self.address {
            let wide = self.size.width * extent(piece.len());
            let x = rest.x + rest.width.saturating_sub(wide) / 2;
            let line = Rect { x, width: wide.min(rest.width), height: self.size.height.min(rest.height), ..rest };
            letters::draw(frame, line, self.look, self.size, piece, StyleRole::Title);
            rest = lower(rest, self.size.height.into());
        }
        frame.render_widget(Text::from(self.below).centered(), lower(rest, self.address.len().min(1)));
    }
}

/// An address in pieces of at most so many signs, each ending where one may pause: after `//`, a dot or a colon.
fn pieces(address: &str, each: usize) -> Vec<&str> {
    let mut pieces = Vec::new();
    let mut rest = address;
    while rest.len() > each {
        let scheme = rest.find("//").map(|at| at + 2);
        let pause = scheme.or_else(|| Some(rest.get(..each)?.rfind(['.', ':'])? + 1));
        let (piece, left) = rest.split_at_checked(pause.unwrap_or(each)).unwrap_or((rest, ""));
        pieces.push(piece);
        rest = left;
    }
    pieces.push(rest);
    pieces
}

fn middle(area: Rect, rows: u16) -> Rect {
    lower(area, usize::from(area.height.saturating_sub(rows) / 2))
}

/// The code, two modules a row; `large`, one a row and two columns wide. None where the address is too long, or where nothing
/// but ASCII can draw it so small.
fn code(look: Look, phones: &Phones, quiet: usize, large: bool) -> Option<Vec<Line<'static>>> {
    let code =
        QrCode::with_error_correction_level(&phones.address, EcLevel::L).ok().filter(|_| large || !look.ascii)?;
    let side = code.width();
    let colours = code.to_colors();
    let is_dark = |x: usize, y: usize| {
        let x = x.checked_sub(quiet);
        let y = y.checked_sub(quiet);
        x.zip(y).is_some_and(|(x, y)| x < side && y < side && colours[y * side + x].select(true, false))
    };
    let whole = side + 2 * quiet;
    let paper = Look::paper(phones.has_colours);
    if large {
        // A dark module fills its cells, whatever sign stands in them.
        let ink = Style { bg: paper.fg, ..paper };
        let dark = Span::styled(look.glyph(Glyph::Bar).repeat(2), ink);
        let module = |x, y| if is_dark(x, y) { dark.clone() } else { Span::styled("  ", paper) };
        return Some((0..whole).map(|y| (0..whole).map(|x| module(x, y)).collect()).collect());
    }
    // The upper half of a cell are its first two quarters, the lower its last.
    let module = |x, y| look.quarters(u8::from(is_dark(x, y)) * 3 + u8::from(is_dark(x, y + 1)) * 12);
    let row = |y| Line::from(Span::styled((0..whole).map(|x| module(x, y)).collect::<String>(), paper));
    Some((0..whole).step_by(2).map(row).collect())
}
