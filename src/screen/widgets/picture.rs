//! Off-screen rendering. Exporters read the result cell by cell, without depending on ratatui.

use ratatui::backend::{Backend, CrosstermBackend, TestBackend};
use ratatui::buffer::{Buffer, Cell};
use ratatui::layout::Rect;
use ratatui::style::Modifier;
use ratatui::{Frame, Terminal, TerminalOptions, Viewport};
use retryscope_core::model::text::width;

use crate::theme::rgb::{DEFAULT_BACKGROUND, DEFAULT_TEXT, Rgb, rgb};

/// One rendered frame.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Picture(Buffer);

/// A cell's final style, with dim and reverse applied to the colours.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ResolvedStyle {
    pub text: Rgb,
    /// The background colour.
    pub ground: Rgb,
    pub bold: bool,
    pub underlined: bool,
}

const DIM_OPACITY_PERCENT: u16 = 60;

impl Picture {
    /// Renders at a size in columns and rows.
    pub(crate) fn painted(size: (u16, u16), paint: impl FnOnce(&mut Frame<'_>)) -> Self {
        let mut canvas = Canvas::new(size);
        canvas.paint(paint);
        canvas.latest_frame
    }

    pub const fn size(&self) -> (u16, u16) {
        (self.0.area.width, self.0.area.height)
    }

    /// The symbol, width and style of each cell in a row.
    pub fn row(&self, y: u16) -> impl Iterator<Item = (&str, u16, ResolvedStyle)> {
        // Most cells have the same style as their neighbour.
        let mut previous: Option<(&Cell, ResolvedStyle)> = None;
        self.cells(y).map(move |(columns, cell)| {
            let style = match previous {
                Some((neighbour, style)) if has_same_style(neighbour, cell) => style,
                _ => resolve_style(cell),
            };
            previous = Some((cell, style));
            (cell.symbol(), columns, style)
        })
    }

    /// The width and the content of each cell in a row, skipping those covered by a wide character.
    fn cells(&self, y: u16) -> impl Iterator<Item = (u16, &Cell)> {
        let row_width = usize::from(self.0.area.width);
        let row = &self.0.content[usize::from(y) * row_width..][..row_width];
        let mut x = 0;
        std::iter::from_fn(move || {
            let cell = row.get(x)?;
            let columns = u16::try_from(width(cell.symbol())).unwrap_or(1).max(1);
            x += usize::from(columns);
            Some((columns, cell))
        })
    }

    /// Plain text without trailing spaces.
    pub fn text(&self) -> String {
        let row = |y| self.row(y).map(|(symbol, ..)| symbol).collect::<String>();
        (0..self.0.area.height).map(|y| row(y).trim_end().to_owned() + "\n").collect()
    }

    /// Text with ANSI colours.
    pub fn ansi(&self) -> String {
        (0..self.0.area.height).map(|y| self.ansi_row(y)).collect()
    }

    fn ansi_row(&self, y: u16) -> String {
        // The text must not move the cursor. The cells are given consecutive positions on row 0, so that the backend
        // emits only one move, `HOME`, which is then stripped.
        let encoded = encode((0..).zip(self.cells(y)).map(|(x, (_, cell))| (x, 0, cell)));
        encoded.strip_prefix(HOME).unwrap_or(&encoded).to_owned() + "\n"
    }

    /// Whether a cell is struck out.
    pub fn is_struck_out(&self, x: u16, y: u16) -> bool {
        self.0[(x, y)].modifier.contains(Modifier::CROSSED_OUT)
    }
}

/// A reusable render target. Allocating a buffer would cost more than rendering a frame.
pub struct Canvas {
    terminal: Terminal<TestBackend>,
    latest_frame: Picture,
    needs_clear: bool,
}

impl Canvas {
    pub fn new((columns, rows): (u16, u16)) -> Self {
        // Only the frame's buffer is used, so the backend can be empty.
        let area = Rect::new(0, 0, columns, rows);
        let options = TerminalOptions { viewport: Viewport::Fixed(area) };
        let terminal = Terminal::with_options(TestBackend::new(0, 0), options).expect("a buffer");
        Self { terminal, latest_frame: Picture(Buffer::empty(area)), needs_clear: true }
    }

    pub const fn size(&self) -> (u16, u16) {
        self.latest_frame.size()
    }

    /// Renders into `latest_frame`, and leaves the previous frame in the terminal's buffer.
    fn paint(&mut self, paint: impl FnOnce(&mut Frame<'_>)) {
        paint(&mut self.terminal.get_frame());
        std::mem::swap(&mut self.latest_frame.0, self.terminal.current_buffer_mut());
    }

    /// Renders a frame and returns the escape sequences that update the previous one.
    pub fn update(&mut self, paint: impl FnOnce(&mut Frame<'_>)) -> String {
        self.paint(paint);
        let previous_frame = self.terminal.current_buffer_mut();
        let changed = previous_frame.diff(&self.latest_frame.0);
        let mut update = if std::mem::take(&mut self.needs_clear) { CLEAR_SCREEN.to_owned() } else { String::new() };
        if !changed.is_empty() {
            update += &encode(changed.into_iter());
        }
        // The next frame is painted into this buffer.
        previous_frame.reset();
        update
    }

    /// The escape sequences that write every cell of the last frame again, without erasing the screen first.
    ///
    /// `doubled_row` is the upper of two rows that the terminal shows in double size. Only the left half of those rows
    /// is written, because the rest would wrap.
    pub(crate) fn escapes_for_full_redraw(&self, doubled_row: Option<u16>) -> String {
        let (columns, rows) = self.size();
        let cells = (0..rows).flat_map(|y| {
            let is_doubled = doubled_row.is_some_and(|upper| (upper..=upper + 1).contains(&y));
            let end = if is_doubled { columns / 2 } else { columns };
            let mut next_x = 0;
            let placed = self.latest_frame.cells(y).map(move |(width, cell)| {
                let x = next_x;
                next_x += width;
                (x, y, cell)
            });
            placed.take_while(move |(x, ..)| *x < end)
        });
        encode(cells)
    }
}

const CLEAR_SCREEN: &str = "\u{1b}[2J";
/// Moves the cursor to the top left.
const HOME: &str = "\u{1b}[1;1H";

/// Encodes cells with the backend that the real terminal uses.
fn encode<'a>(cells: impl Iterator<Item = (u16, u16, &'a Cell)>) -> String {
    // Under `NO_COLOR`, crossterm would drop reverse and bold along with the colours. The theme handles that variable.
    crossterm::style::force_color_output(true);
    let mut bytes = Vec::new();
    CrosstermBackend::new(&mut bytes).draw(cells).expect("writing to a Vec cannot fail");
    String::from_utf8(bytes).expect("the backend writes UTF-8")
}

fn has_same_style(a: &Cell, b: &Cell) -> bool {
    (a.fg, a.bg, a.modifier) == (b.fg, b.bg, b.modifier)
}

fn resolve_style(cell: &Cell) -> ResolvedStyle {
    let ground = rgb(cell.bg).unwrap_or(DEFAULT_BACKGROUND);
    let text = rgb(cell.fg).unwrap_or(DEFAULT_TEXT);
    let has = |modifier| cell.modifier.contains(modifier);
    let text = if has(Modifier::DIM) { text.blended_over(ground, DIM_OPACITY_PERCENT) } else { text };
    let (text, ground) = if has(Modifier::REVERSED) { (ground, text) } else { (text, ground) };
    ResolvedStyle { text, ground, bold: has(Modifier::BOLD), underlined: has(Modifier::UNDERLINED) }
}
